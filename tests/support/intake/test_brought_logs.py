"""Logs as people copy, join, name and pack them get the points of the clean ones."""

import csv
import gzip
import io
import quopri
import random
from collections.abc import Mapping
from pathlib import Path

import pytest
from tests.support.intake.forms import (
    COPIES,
    ENCODINGS,
    LOG_COPIES,
    folded,
    golden,
    tarred,
    written,
    zipped,
)

from ringscope.checking.course.official import TESTS
from ringscope.grading.dbg_log import log_runs
from ringscope.grading.submissions.logs.grade import GradedLogSet, grade_log_set
from ringscope.grading.submissions.logs.log_sets import find_log_class, uploaded_log_class
from ringscope.simulation.scenario import load_scenario, shipped
from ringscope.support.intake.log_copies import restore_log
from ringscope.support.intake.recognition import is_log

Files = Mapping[str, str | bytes]
MP1, MP2 = TESTS["mp1"], TESTS["mp2"]
#: Still full marks, in a tenth of the lines.
READ = "\n".join(
    line
    for line in golden("read").split("\n")
    if "create" not in line.lower() and "joined" not in line
)


def graded(folder: Path, files: Files, conf: str | None = None) -> list[GradedLogSet]:
    """Return the grades of an upload, which are those of the same files on the disk."""
    scenario = load_scenario(shipped()[conf]) if conf else None
    paths = {name: folder / name for name in files}
    written(folder, files)
    on_disk = find_log_class(folder if len(files) > 1 else folder.joinpath(*files), scenario).sets
    uploaded = uploaded_log_class(paths, scenario).sets
    for local, other in zip(on_disk, uploaded, strict=True):
        assert (local.logs, [*local.evidence], local.notes) == (
            other.logs,
            [*other.evidence],
            other.notes,
        )
    return [*map(grade_log_set, uploaded)]


def points(grades: list[GradedLogSet]) -> list[str]:
    return [grade.problem or f"{grade.section.total}/{grade.section.max}" for grade in grades]


def records(log: str) -> list[str]:
    return [line for line in log.splitlines() if "] " in line]


@pytest.mark.slow
@pytest.mark.parametrize("copy", LOG_COPIES)
def test_pasted_log_has_the_records_and_points_of_the_original(copy: str, tmp_path: Path) -> None:
    for log in (READ, golden("multifailure")):
        assert records(restore_log(LOG_COPIES[copy](log)).text) == records(log)
    data = LOG_COPIES[copy](READ).encode(random.Random(copy).choice(ENCODINGS))
    assert is_log(data)
    assert points(graded(tmp_path, {"pasted.txt": data})) == ["40/40"]


@pytest.mark.slow
def test_log_wrapped_at_any_terminal_width_is_restored() -> None:
    for width in range(30, 100):
        assert restore_log(folded(width)(READ)).text == READ, width


def test_notes_give_the_points_of_both_the_restored_and_the_unchanged_log(tmp_path: Path) -> None:
    [grade] = graded(tmp_path, {"read.log": COPIES["colours"](READ)})
    assert grade.notes == (
        "read: the log was read without its colour codes",
        "read: the log that Ringscope recovered from the file earns 40 of 40 points; "
        "the course's script would give 0 "
        "for the unchanged file",
    )


def test_pasted_log_that_cannot_be_restored_gets_a_note(tmp_path: Path) -> None:
    [grade] = graded(tmp_path, {"read.log": READ.replace(" ", "+")})
    assert "if you copied this text from a log, use the original dbg.log" in grade.notes[0]


@pytest.mark.parametrize("sign", ",;")
def test_log_split_into_spreadsheet_cells_is_restored(sign: str) -> None:
    saved = io.StringIO()
    csv.writer(saved, delimiter=sign).writerows(line.split(" ") for line in READ.split("\n"))
    assert records(restore_log(saved.getvalue()).text) == records(READ)


@pytest.mark.parametrize(
    "copy",
    [quopri.encodestring(READ.encode()).decode(), READ.replace("[", r"\[").replace("]", r"\]")],
    ids=["mail", "Markdown"],
)
def test_mail_and_markdown_escapes_are_removed_from_a_log(copy: str) -> None:
    assert restore_log(copy).text == READ


@pytest.mark.slow
def test_garbage_logged_by_the_program_is_not_repaired() -> None:
    chance = random.Random(1)
    garbage = ["\t", "  ", "\r", "\udca0", "\0", '"', "\n\udc9d", "\n 1.0.0.0:0 [9] \x1b[31ma\n  b"]
    for _ in range(40):
        lines = READ.split("\n")
        log = "\n".join(line + chance.choice(garbage) * ("key=" in line) for line in lines)
        assert restore_log(log) == (log, ())


@pytest.mark.slow
@pytest.mark.parametrize("more", ["x", "\n"], ids=["bytes", "lines"])
def test_pasted_log_too_large_to_restore_is_refused(more: str, tmp_path: Path) -> None:
    limit = log_runs.MAX_RESTORED if more == "x" else log_runs.MAX_RESTORED_LINES
    [problem] = points(graded(tmp_path, {"read.log": COPIES["cat -n"](READ) + more * limit}))
    assert "use the file that the program wrote" in problem


@pytest.mark.slow
@pytest.mark.parametrize("between", ["", "\n==> next <==\n"])
def test_concatenated_logs_are_each_graded_as_their_scenario(between: str, tmp_path: Path) -> None:
    joined = between.join(map(golden, (*MP2, *MP1)))
    assert points(graded(tmp_path, {"dbg.log": joined})) == ["90/90", "90/90"]


def test_last_of_two_concatenated_runs_of_a_scenario_counts(tmp_path: Path) -> None:
    [grade] = graded(tmp_path, {"read.log": READ.replace("success", "fail") + READ})
    assert grade.full_marks
    assert "run 2 of read.log is graded instead of run 1 of read.log" in grade.notes


@pytest.mark.parametrize(
    "name",
    [
        "{1}.log.txt",
        "ann_{1}.log",
        "dbg_{1}_10-1{0}.log",
        "{2}/dbg.log",
        "{1}/{1}.log",
        "{1}_test/output.txt",
        "dbg.{0}.log",
        "dbg ({0}).log",
    ],
)
@pytest.mark.parametrize("tests", [MP1, MP2], ids=["mp1", "mp2"])
def test_logs_may_have_any_names(name: str, tests: tuple[str, ...], tmp_path: Path) -> None:
    files = {name.format(n, test, test.upper()): golden(test) for n, test in enumerate(tests, 1)}
    assert points(graded(tmp_path, files | {"notes.txt": "read"})) == ["90/90"]


@pytest.mark.parametrize("conf", [None, "singlefailure"])
def test_each_log_of_a_class_is_graded_by_its_content(conf: str | None, tmp_path: Path) -> None:
    grades = graded(tmp_path, {"ann/dbg.log": READ, "bob/dbg.log": golden("singlefailure")}, conf)
    assert points(grades) == ["40/40", "30/30"]
    assert ("not as singlefailure" in grades[0].notes[0]) == bool(conf)


def test_single_log_is_graded_as_the_requested_scenario_with_a_note_on_a_mismatch(
    tmp_path: Path,
) -> None:
    [grade] = graded(tmp_path, {"dbg.log": READ}, "update")
    assert grade.notes[0].startswith("graded as update, as you asked, but the log looks like read")


def test_leftover_logs_of_a_submission_are_listed_but_not_graded(tmp_path: Path) -> None:
    others = ["build/dbg.log", "old_read.log", "backup.txt"]
    [grade] = graded(tmp_path, dict.fromkeys(["read.log", *others], READ) | {"create.log": ""})
    assert all(f"{name} is not" in " ".join(grade.notes) for name in others)


CLASSES: dict[str, Files] = {
    "Canvas": {"ann_1234_9876_read.log": READ, "bob_1235_9877_read-1.log": READ},
    "flat": {"ann_read.log": READ, "BobRead.txt": READ},
    "case": {"ann/read.log": READ, "bob/read.log": READ, "bob/Grader.sh": "", "bob/grader.sh": ""},
    "dots": {"./ann/read.log": READ, "./bob/read.log.gz": gzip.compress(READ.encode())},
    "nested": {
        "ann.zip": zipped({"read.log": READ}),
        "bob.tar.gz": gzip.compress(tarred({"read.log": READ})),
    },
}


@pytest.mark.parametrize("form", CLASSES)
def test_a_class_has_a_grade_for_each_student(form: str, tmp_path: Path) -> None:
    grades = graded(tmp_path, {"class.zip": zipped(CLASSES[form])})
    assert {grade.path: grade.official_of("read").total for grade in grades} == {
        "ann": 40,
        "bob": 40,
    }


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ("MAX_NNB: 10", "it is a scenario"),
        ("node   1  (   0,    0)", "it is a msgcount.log"),
        ("{\\rtf1 131}", "it is rich text"),
    ],
)
def test_file_that_is_not_a_log_is_refused_with_its_file_type(
    content: str, cause: str, tmp_path: Path
) -> None:
    assert cause in points(graded(tmp_path, {"read.log": content}))[0]
