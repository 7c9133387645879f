"""A second build, with sanitizers, names the student's line."""

import shutil
from io import BytesIO
from pathlib import Path

import pytest

from ringscope.grader.programs.crash import CrashReport, FaultyLine, find_crash, read_crash
from ringscope.grader.programs.program import last_tick
from ringscope.grader.programs.sandbox import Sandboxes

from .conftest import LIMITS

FILES = {
    "Makefile": "all:\n\tg++ -o Application Log.cpp MP1Node.cpp\nclean:\n",
    # Like the course's logger, it overruns a static buffer without harm.
    "Log.cpp": """static char text[30];
int note(int *number, int length) { text[length] = 0; return *number; }
""",
    "MP1Node.cpp": """int note(int *number, int length);
int main(int count, char **words) {
    char conf = words[1][10];
    int *entry = new int(1);
    if (conf == 'f') delete entry;
    note(entry, 30);
    if (conf == 'n') note(nullptr, 0);
    if (conf == 't') throw 7;
}
""",
}


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("g++"), reason="g++ is not installed")
def test_crash_report_names_the_students_line_and_omits_harmless_errors(
    sandboxes: Sandboxes, tmp_path: Path
) -> None:
    (sources := tmp_path / "sources").mkdir()
    for name, text in FILES.items():
        (sources / name).write_text(text)
    sandbox = tmp_path / "base" / "second"
    confs = {"null": [-1], "throw": [-1], "freed": [-1], "good": [-1], "null-later": [227]}
    found = find_crash(sources, sandbox, confs, sandboxes.run, LIMITS, LIMITS)
    assert {conf: report.text.split("sanitizers, ")[1] for conf, report in found.items()} == {
        "null": "crashed at MP1Node.cpp:7 in main: `if (conf == 'n') note(nullptr, 0);` uses a "
        "null pointer, or an element of an empty container.",
        "throw": "crashed at MP1Node.cpp:8 in main: `if (conf == 't') throw 7;` throws int, which "
        "is never caught.",
        "freed": "found memory errors that may cause the crash. MP1Node.cpp:6 in main: "
        "`note(entry, 30);` uses memory that was already freed at MP1Node.cpp:5.",
    }


@pytest.mark.parametrize("frame", ["Log.cpp@1", "MP1Node.cpp@0", "MP1Node.cpp@2"])
def test_a_crash_without_a_line_of_the_student_is_not_explained(frame: str) -> None:
    report, code = "ERROR: AddressSanitizer: FPE\n@/a/{}@f()\n", {"MP1Node.cpp": b"1 / 0;\n"}
    assert read_crash(report.format("MP1Node.cpp@1"), code) is not None
    assert read_crash(report.format(frame), code) is None


LINE = FaultyLine("MP2Node.cpp", 7, "clientCreate", "", "")


@pytest.mark.parametrize(
    ("tick", "believed"),
    [
        (217, CrashReport(LINE, [LINE])),
        (237, CrashReport(LINE, [LINE])),
        (216, None),
        (238, CrashReport(None, [LINE])),
    ],
)
def test_sanitizer_crash_counts_only_if_close_in_time_to_the_original_crash(tick, believed) -> None:
    log = BytesIO(f"131\n\n [0] APP\n 1.0.0.0:0 [{tick}] array[3] is read".encode())
    assert CrashReport(LINE, [LINE]).applicable_part(last_tick(log), [227]) == believed
