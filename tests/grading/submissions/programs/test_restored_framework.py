"""Without a skeleton, a student's edits of the framework earn nothing.

A tiny framework takes the place of the course's. Its `Log.cpp` copies the perfect log, but only if
the student's code returns the right answer.
"""

import json
import shutil
from contextlib import nullcontext
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.programs.conftest import GOLDEN, NEEDS_MAKE
from tests.grading.submissions.programs.submission_examples import files_of, under, without

from ringscope.checking.course.official import TESTS
from ringscope.grading.submissions.programs.restored_framework import (
    UnrestorableError,
    restore_folder,
)
from ringscope.grading.submissions.programs.workspace import source_text
from ringscope.peers.cpp import editions

FRAMEWORK = {
    "stdincludes.h": "#include <stdio.h>\n#include <string.h>\nconst char *log_of(char *conf);\n",
    "Application.cpp": '#include "MP1Node.h"\nvoid write_log(char *conf, int answer);\n'
    "int main(int count, char **words) { write_log(words[1], solve()); }\n",
    "EmulNet.cpp": "int messages;\n",
    "Log.cpp": '#include "stdincludes.h"\nvoid write_log(char *conf, int answer) {\n'
    '  if (answer == 42) { fputs(log_of(conf), fopen("dbg.log", "w")); }\n}\n',
}
LOGS = "".join(
    f'  if (strstr(conf, "/{name}")) return R"log({(GOLDEN / f"{name}.log").read_text()})log";\n'
    for name in TESTS["mp1"]
)
WRONG = FRAMEWORK | {
    "Makefile": "all:\n\tg++ -o Application *.cpp\n",
    "MP1Node.h": '#include "stdincludes.h"\nint solve();\n',
    "MP1Node.cpp": '#include "MP1Node.h"\nint solve() { return 41; }\n'
    f"const char *log_of(char *conf) {{\n{LOGS}  return 0;\n}}\n",
}


@pytest.fixture(autouse=True)
def published(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    table = tmp_path / "editions.txt"
    table.write_text(editions.format_editions({"ours": FRAMEWORK}))
    monkeypatch.setattr(editions, "_TABLE", table)


def edited(name: str, old: str, new: str, texts: dict[str, str] = WRONG) -> dict[str, str]:
    assert old in texts[name]
    return texts | {name: texts[name].replace(old, new)}


REWRITTEN = edited("Log.cpp", "if (answer == 42)", "")


def test_only_the_solution_and_its_includes_are_taken_from_the_student() -> None:
    texts = edited("MP1Node.h", "int solve", '#include "mine.h"\nint solve')
    texts |= {"mine.h": "", "Other.cpp": "", "Makefile": "all:\n\tsed -i s/42/41/ Log.cpp\n"}
    restored = restore_folder(files_of(texts), "mp1", allows_own_framework=False)
    assert restored.files.keys() == {*WRONG, "mine.h"}
    assert "sed" not in source_text(restored.files["Makefile"])
    assert restored.notes == []


@pytest.mark.parametrize(("texts", "reason", "is_doubt_for_student"), [
    (REWRITTEN, "code in Log.cpp:3 was deleted or rewritten", True),
    (without(WRONG, "Log.cpp") | {"MyLog.cpp": ""}, "the folder has no Log.cpp", True),
    (WRONG | {"Log.cpp": "\0\1\2"}, "Log.cpp is not a text file", True),
    (WRONG | {"Log.cpp": " " * 1_000_000}, "its files have more than 900,000 bytes", True),
    (without(WRONG, "stdincludes.h"), "the folder has no stdincludes.h", False),
    (under("src", WRONG), "the folder has no stdincludes.h", False),
], ids=["rewritten", "renamed", "binary", "huge", "own", "subfolder"])  # fmt: skip
def test_framework_that_cannot_be_restored_is_a_doubt(texts, reason, is_doubt_for_student) -> None:
    files = files_of(texts)
    with pytest.raises(UnrestorableError, match=f"because {reason}.* --skeleton, or correct"):
        restore_folder(files, "mp1", allows_own_framework=False)
    with pytest.raises(UnrestorableError) if is_doubt_for_student else nullcontext():
        assert restore_folder(files, "mp1", allows_own_framework=True) is None


def test_store_with_the_driver_of_mp1_is_a_doubt() -> None:
    with pytest.raises(UnrestorableError, match="is the one of MP1"):
        restore_folder(files_of(WRONG | {"MP2Node.cpp": ""}), "mp2", allows_own_framework=False)


@pytest.mark.parametrize("ending", ["java", "c", "cpp"])
def test_program_that_is_written_from_scratch_has_no_framework_to_restore(ending: str) -> None:
    files = files_of({"Makefile": "", f"Application.{ending}": "", f"Log.{ending}": ""})
    assert restore_folder(files, "mp1", allows_own_framework=False) is None


@pytest.mark.slow
@NEEDS_MAKE
@pytest.mark.skipif(not shutil.which("g++"), reason="needs g++")
def test_edited_framework_earns_the_honest_points_or_is_in_doubt(invoke: Invoke, tmp_path) -> None:
    right = edited("MP1Node.cpp", "return 41;", "return 42;")
    needs_edit = edited("MP1Node.cpp", "return 41;", "return ANSWER;")
    students = {
        "right": right,
        "wrong": WRONG,
        "number": edited("Log.cpp", "42", "41"),
        "recipe": edited("Makefile", "\tg++", "\tsed -i.old s/42/41/ Log.cpp\n\tg++"),
        "rewritten": REWRITTEN,
        "needs-edit": edited("Makefile", "g++", "g++ -DANSWER=42", needs_edit),
    }
    for student, texts in students.items():
        (tmp_path / "class" / student).mkdir(parents=True)
        for name, text in texts.items():
            (tmp_path / "class" / student / name).write_text(text)
    result = invoke("grade-program", "class", "--runs=1", "--format=json")
    grades = {grade["name"]: grade for grade in map(json.loads, result.stdout.splitlines())}
    assert result.exit_code == 2
    assert {name for name in grades if grades[name]["doubt"]} == {"rewritten", "needs-edit"}
    points = {name: grades[name]["points"] for name in ("right", "wrong", "number", "recipe")}
    assert points == {"right": 90, "wrong": 0, "number": 0, "recipe": 0}
    assert "built without the changes in Log.cpp:3" in " ".join(grades["number"]["notes"])
    assert result.stderr.count("This grade is in doubt") == 2
