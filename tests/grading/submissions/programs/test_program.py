"""Building, running and grading the program of a submission."""

import os
from collections.abc import Sequence
from pathlib import Path

import pytest
from tests.grading.submissions.programs.conftest import GOLDEN, LIMITS, MAKEFILE
from tests.waiting import ENDLESS_SECONDS

from ringscope.checking.course.editions import EditionName
from ringscope.grading.dbg_log import log_file
from ringscope.grading.submissions.programs.program import (
    Build,
    ProgramRun,
    build,
    describe_exit,
    last_lines,
    log_of,
    run_scenario,
)
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.grading.submissions.programs.sandbox import (
    CommandResult,
    Sandboxes,
    SandboxLimits,
    new_sandbox,
)
from ringscope.simulation.scenario import load_scenario, shipped
from ringscope.support.phrasing import blank_unprintable

# --- building -------------------------------------------------------------------------------------


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    folder = tmp_path / "base" / "sandbox"
    new_sandbox(folder)
    return folder


def built(sandboxes: Sandboxes, folder: Path, makefile: str, **limits: float) -> Build:
    work = folder / "work"
    (work / "Makefile").write_text(makefile)
    (work / "program.sh").write_text("#!/bin/sh\n")
    changed = LIMITS._replace(**limits)  # type: ignore[arg-type]
    return build(folder, sandboxes.run, changed)


@pytest.mark.slow
@pytest.mark.parametrize("product", ["obj/node.o", "build/deep/main"])
def test_products_of_an_earlier_build_are_built_again(sandboxes, folder, product) -> None:
    work = folder / "work"
    (work / "node.cpp").write_text("new\n")
    (work / "node.h.gch").write_bytes(b"old\0")
    (work / "vendor.a").write_bytes(b"kept\0")
    (work / product).parent.mkdir(parents=True, exist_ok=True)
    (work / product).write_bytes(b"old\0")
    makefile = (
        f"Application: {product} vendor.a\n\tcat $^ $(wildcard *.gch) > $@\n\tchmod +x $@\n"
        f"{product}: node.cpp\n\tcp $< $@\n"
    )
    assert built(sandboxes, folder, makefile).built
    assert (work / "Application").read_bytes() == b"new\nkept\0"


@pytest.mark.slow
@pytest.mark.parametrize(
    "error", ["MP1Node.cpp:7:2: error: expected ;", "MP1Node.cpp:9: undefined reference to f"]
)
def test_the_first_error_is_found_among_warnings(
    sandboxes: Sandboxes, folder: Path, error: str
) -> None:
    warnings = 'a.cpp:1: warning: unused\n    1 | puts("error: none");\n' * 20
    (folder / "work" / "said").write_text(f"{warnings}{error}\n{warnings}b.cpp:1: error: later\n")
    result = built(sandboxes, folder, "all:\n\t@cat said; exit 1\nclean:\n")
    assert result.reason == "make failed with exit code 2"
    assert result.error == result.last_lines[0] == error


@pytest.mark.slow
def test_a_build_that_never_ends_is_stopped(sandboxes: Sandboxes, folder: Path) -> None:
    result = built(sandboxes, folder, f"all:\n\tsleep {ENDLESS_SECONDS}\nclean:\n", wall=0.3)
    assert (result.built, result.reason) == (False, "make was stopped: too much time")


@pytest.mark.slow
def test_a_make_clean_that_never_ends_is_stopped(sandboxes: Sandboxes, folder: Path) -> None:
    result = built(
        sandboxes, folder, f"all:\n\ttrue\nclean:\n\tsleep {ENDLESS_SECONDS}\n", wall=0.3
    )
    assert result.reason == "make was stopped: too much time"


@pytest.mark.slow
def test_a_build_without_a_program_fails(sandboxes: Sandboxes, folder: Path) -> None:
    (folder / "work" / "Application").write_text("from another platform")
    result = built(sandboxes, folder, "all:\n\ttrue\n")
    assert result.reason == "make did not create a file called Application"


@pytest.mark.slow
def test_a_link_instead_of_a_program_fails(sandboxes: Sandboxes, folder: Path) -> None:
    assert not built(sandboxes, folder, "all:\n\tln -s /bin/true Application\nclean:\n").built


@pytest.mark.slow
def test_files_of_earlier_builds_and_runs_are_deleted(sandboxes: Sandboxes, folder: Path) -> None:
    for name in ("dbg.log", "Log.o"):
        (folder / "work" / name).write_text("old")
    result = built(sandboxes, folder, MAKEFILE)
    assert (result.built, result.reason, result.last_lines) == (True, "", ())
    assert {path.name for path in (folder / "work").iterdir()} == {
        "Makefile",
        "program.sh",
        "Application",
    }


# --- running --------------------------------------------------------------------------------------

FINE = CommandResult(0, "", 0.1)
CRASHED = CommandResult(-11, "", 0.1)


def run_as(
    tmp_path: Path,
    outcome: CommandResult,
    log: bytes | None,
    scenario: str = "read",
    output: str = "",
    edition: EditionName = "2023",
) -> ProgramRun:
    """Run a program that writes `log`, prints `output` and ends with `outcome`."""
    built = tmp_path / "built"
    built.mkdir()
    for name in ("Application", "data", "Log.o", "Log.cpp"):
        (built / name).write_text(name)

    def run(
        command: Sequence[str], sandbox: Path, limits: SandboxLimits, printed: Path
    ) -> CommandResult:
        work = sandbox / "work"
        assert command[-2:] == ["./Application", f"testcases/{scenario}.conf"]
        assert {path.name for path in work.iterdir()} == {"Application", "data", "testcases"}
        assert (work / command[-1]).read_bytes() == shipped()[scenario].read_bytes()
        printed.write_text(output)
        if log is not None:
            (work / "dbg.log").write_bytes(log)
        return outcome

    test = ProgramTest(load_scenario(shipped()[scenario]), edition)
    return run_scenario(test, built, tmp_path / "run", run, LIMITS)


def golden(scenario: str) -> bytes:
    return (GOLDEN / f"{scenario}.log").read_bytes()


@pytest.mark.parametrize(("scenario", "points"), [("read", 40), ("multifailure", 30)])
def test_the_log_is_graded_by_its_assignments_rules(
    tmp_path: Path, scenario: str, points: int
) -> None:
    result = run_as(tmp_path, FINE, golden(scenario), scenario)
    assert (result.section.total, result.section.max) == (points, points)
    assert (result.ended, result.stopped) == ("exit code 0", False)


@pytest.mark.parametrize(("edition", "scenario", "code", "points"), [
    ("2023", "read", -11, 0),
    ("2023", "read", 255, 0),
    ("2023", "read", 1, 40),
    ("2023", "multifailure", -11, 30),
    ("2015", "read", -11, 40),
])  # fmt: skip
def test_points_for_a_crash_after_a_complete_log_match_the_course_script(
    tmp_path: Path, edition: EditionName, scenario: str, code: int, points: int
) -> None:
    result = run_as(tmp_path, FINE._replace(code=code), golden(scenario), scenario, edition=edition)
    assert result.section.total == points


@pytest.mark.parametrize(
    ("edition", "log", "points"), [("2023", None, 0), ("2023", b"", 3), ("2015", None, 3)]
)
def test_only_the_newest_script_distinguishes_a_missing_log_from_an_empty_log(
    tmp_path: Path, edition: EditionName, log: bytes | None, points: int
) -> None:
    assert run_as(tmp_path, FINE, log, "create", edition=edition).section.total == points


def test_a_program_without_a_log_gets_no_points(tmp_path: Path) -> None:
    result = run_as(tmp_path, CRASHED, None)
    assert (result.section.total, result.digest) == (0, "")


@pytest.mark.parametrize(
    ("outcome", "limit"),
    [
        (CommandResult(-9, "time", 60), "time"),
        (CommandResult(-24, "", 5), "time"),
        (CommandResult(-9, "", LIMITS.cpu + 1), "time"),
        (CommandResult(-25, "", 1), "output"),
    ],
)
def test_a_run_that_exceeds_a_limit_has_no_points(
    tmp_path: Path, outcome: CommandResult, limit: str
) -> None:
    result = run_as(tmp_path, outcome, golden("read"))
    assert (result.section.total, result.section.max) == (0, 40)
    assert (result.ended, result.stopped) == (f"stopped: {limit}", True)
    words = {"time": "time", "output": "wrote too much to files"}
    assert words[limit] in result.section.checks[0].reason


def test_a_run_whose_log_reaches_the_limit_has_no_points(tmp_path: Path) -> None:
    log = golden("read").ljust(LIMITS.output, b"x")
    assert run_as(tmp_path, FINE, log).ended == "stopped: output"


def test_a_lack_of_memory_is_recognised(tmp_path: Path) -> None:
    output = "terminate called after throwing an instance of 'std::bad_alloc'\n  what(): it\n"
    result = run_as(tmp_path, CommandResult(-6, "", 1), golden("read"), output=output)
    assert (result.ended, result.stopped) == ("out of memory", False)


def test_bytes_that_are_not_utf_8_do_not_matter(tmp_path: Path) -> None:
    assert run_as(tmp_path, FINE, golden("read") + b"\n 1.0.0.0:0 [9] \xff\n").section.total == 40


def test_exit_codes_and_signals_have_names() -> None:
    assert [describe_exit(code) for code in (0, 3, -6, -63)] == [
        "exit code 0",
        "exit code 3",
        "SIGABRT",
        "signal 63",
    ]


@pytest.mark.parametrize("trap", ["link", "fifo", "folder", "missing"])
def test_only_a_plain_file_is_a_log(tmp_path: Path, trap: str) -> None:
    work = tmp_path / "work"
    work.mkdir()
    (tmp_path / "secret").write_text("secret")
    if trap == "link":
        (work / "dbg.log").symlink_to(tmp_path / "secret")
    elif trap == "fifo":
        os.mkfifo(work / "dbg.log")
    elif trap == "folder":
        (work / "dbg.log").mkdir()
    with log_of(tmp_path) as log:
        assert log.read() == b""


def test_log_with_too_many_lines_gets_no_points(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(log_file, "MAX_LINES", 10)
    result = run_as(tmp_path, FINE, golden("read"))
    assert (result.section.total, result.ended) == (0, "exit code 0")
    assert "The log is too long to grade" in result.section.checks[0].reason


# --- what it prints -------------------------------------------------------------------------------


def test_last_output_lines_are_kept_and_truncated(tmp_path: Path) -> None:
    file = tmp_path / "printed"
    file.write_bytes(b"".join(b"line %d\n\n" % n for n in range(100)) + b"x" * 1000 + b"\xff\n")
    lines = last_lines(file)
    assert len(lines) == 15
    assert lines[-2] == "line 99"
    assert lines[-1] == "x" * 300


def test_a_program_without_output_has_no_last_lines(tmp_path: Path) -> None:
    assert last_lines(tmp_path / "missing") == ()


def test_control_characters_are_removed_from_the_output() -> None:
    assert blank_unprintable("\x1b[31mred\x07 \udcff ok\n") == " [31mred    ok"
