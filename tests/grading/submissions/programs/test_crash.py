"""A second build, with sanitizers, names the student's line."""

import shutil
from io import BytesIO
from pathlib import Path

import pytest

from ringscope.grading.submissions.programs.crash import (
    CrashReport,
    FaultyLine,
    find_crash,
    read_crash,
)
from ringscope.grading.submissions.programs.program import last_tick
from ringscope.grading.submissions.programs.sandbox import Sandboxes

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
@pytest.mark.release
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


CODE = {"MP2Node.cpp": b"send(text);\nstoi(text);\nfree(text);\n"}
LOG = b"131\n 1.0.0.0:0 [5] joined\n 1.0.0.0:0 [100] create\n 1.0.0.0:0 [500] time"
ABORT = "ERROR: AddressSanitizer: ABRT\n@/a/MP2Node.cpp@2@receive()\n"
READS_FREED = (
    "ERROR: AddressSanitizer: heap-use-after-free\nREAD of size 4\n@/a/MP2Node.cpp@1@send()\n\n"
    "0x10 is located 0 bytes inside of 32-byte region\nfreed by\n@/a/MP2Node.cpp@3@send()\n\n"
)
OVERFLOWS = (
    "ERROR: AddressSanitizer: heap-buffer-overflow\nWRITE of size {}\n@/a/MP2Node.cpp@1@send()\n\n"
    "0x1e is located 0 bytes to the right of 30-byte region [0x00,0x1e)\n\n"
)


@pytest.mark.parametrize(
    ("error", "after", "crash", "is_blamed"),
    [
        pytest.param(READS_FREED, b"create", ABORT, True, id="freed just before the crash"),
        pytest.param(READS_FREED, b"joined", "", False, id="a read that was long survived"),
        pytest.param(READS_FREED, b"time", "", False, id="after the crash"),
        pytest.param(OVERFLOWS.format(90), b"joined", "", True, id="the crash is gone"),
        pytest.param(OVERFLOWS.format(90), b"joined", ABORT, False, id="the crash stays"),
        pytest.param(OVERFLOWS.format(31), b"create", "", False, id="within the padding"),
    ],
)
def test_memory_error_is_blamed_only_with_evidence(error, after, crash, is_blamed) -> None:
    size = LOG.index(after) + len(after)
    report = read_crash(f"{error}log size {size}\n{crash}", CODE, LOG, crashes=[100])
    assert bool(report and report.find_culprit()) == is_blamed


LOOPS = """#include <map>
#include <vector>
struct Entry { long time; void operator=(const Entry &other) { time = other.time; } };
std::map<int, int> table = {{1, 1}, {2, 2}, {3, 3}};
void drop(int key) { table.erase(key); }
void by_helper() {
    for (auto &pair : table)
        drop(pair.first);
}
void of_vector() {
    std::vector<Entry> list = {{1}, {2}};
    int passes = 0;
    for (auto it = list.begin(); it != list.end() && passes++ < 3; ++it)
        if (it->time == 2)
            list.erase(it);
}
int main(int, char **words) { words[1][10] == 'h' ? by_helper() : of_vector(); }
"""


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("g++"), reason="g++ is not installed")
@pytest.mark.parametrize("sandboxes", ["by limits only"], indirect=True)
def test_sanitizer_names_the_erase_inside_a_loop(sandboxes: Sandboxes, tmp_path: Path) -> None:
    (sources := tmp_path / "sources").mkdir()
    (sources / "Makefile").write_text("all:\n\tg++ -o Application MP1Node.cpp\nclean:\n")
    (sources / "MP1Node.cpp").write_text(LOOPS)
    confs = {"helper": [-1], "vector": [-1]}
    found = find_crash(sources, tmp_path / "base" / "second", confs, sandboxes.run, LIMITS, LIMITS)
    erasures = {conf: report.find_culprit().freed_at for conf, report in found.items()}
    assert erasures == {"helper": "MP1Node.cpp:8", "vector": "MP1Node.cpp:15"}


def test_a_crash_in_an_implicit_constructor_is_placed_at_its_caller():
    code = {"Node.h": b"typedef struct Entry {", "Node.cpp": b"\nEntry copy = found->second;"}
    stack = "@Node.h@1@Entry::Entry(Entry const&)\n@Node.cpp@2@Node::reply()\n"
    report = read_crash(f"ERROR: AddressSanitizer: SEGV on unknown address\n{stack}\n", code)
    assert (report.fatal.location, report.fatal.function) == ("Node.cpp:2", "Node::reply")
