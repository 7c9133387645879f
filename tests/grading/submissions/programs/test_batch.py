"""Batches of submissions, in which no program can stop the grading of the others."""

import shutil
import time
from pathlib import Path

import pytest
from tests.grading.submissions.programs.conftest import LIMITS, MAKEFILE, PERFECT, MakeSubmission
from tests.waiting import ENDLESS_SECONDS

from ringscope.grading.submissions.programs.batch import Batch, wait_for_next_second
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.program_grade import CountedRun, ProgramGrade
from ringscope.grading.submissions.programs.sandbox import MEGABYTE
from shortcuts import find_submissions

OPTIONS = BatchOptions(kind=None, runs=2, limits=LIMITS, build_limits=LIMITS)

#: Programs that must not stop a batch, and their points.
DISRUPTIVE = {
    "background": (PERFECT + "(trap '' HUP TERM; sleep 600) &\n", 90),
    "crash": (PERFECT + "kill -SEGV $$\n", 90),
    "fifo": ("mkfifo dbg.log\n", 0),
    "flood": ("exec yes > dbg.log\n", 0),
    "loud": (PERFECT + "head -c 9000000 /dev/zero; head -c 2000000 /dev/zero >&2\n", 90),
    "nothing": ("", 0),
    "reads": (PERFECT + "cat\n", 90),
    "vandal": (PERFECT + "rm -f Application; chmod 000 testcases golden\n", 90),
    "zoe": (PERFECT, 90),
}
#: Programs that never end.
ENDLESS = {
    "forks": "i=0; while [ $i -lt 99 ]; do i=$((i+1)); sleep 600 & done; wait\n",
    "hang": PERFECT + "trap '' TERM; sleep 600\n",
}


def grade(
    *folders: Path, options: BatchOptions = OPTIONS, jobs: int = 1
) -> dict[str, ProgramGrade]:
    batch = Batch(find_submissions(folders, options.skeleton), options, jobs, wait=lambda _: None)
    grades = {result.name: result for result in batch.grades()}
    assert not batch.base.exists()
    return grades


@pytest.mark.slow
@pytest.mark.parametrize(("source", "kind", "scenarios"), [
    ("MP1Node.cpp", "mp1", 3),
    ("MP2Node.cpp", "mp2", 4),
])  # fmt: skip
def test_a_perfect_program_has_full_marks_in_all_runs(
    submission: MakeSubmission, source: str, kind: str, scenarios: int
) -> None:
    [found] = grade(submission("ann", source=source)).values()
    assert (found.kind, found.built, found.passed, found.verdict) == (kind, True, True, "pass")
    assert (found.totals, found.max) == ((90, 90), 90)
    assert [scenario.ended for scenario in found.scenarios] == [{"exit code 0": 2}] * scenarios
    assert {scenario.distinct_logs for scenario in found.scenarios} == {1}
    assert "network" in found.protections


@pytest.mark.slow
def test_disruptive_programs_do_not_stop_the_batch(
    submission: MakeSubmission, tmp_path: Path
) -> None:
    for name, (script, _) in DISRUPTIVE.items():
        submission(name, script)
    submission("compiles-not", makefile="all:\n\tfalse\nclean:\n")
    grades = grade(tmp_path / "class", options=OPTIONS._replace(runs=1), jobs=3)
    assert list(grades) == sorted([*DISRUPTIVE, "compiles-not"])
    assert not grades.pop("compiles-not").built
    points = {name: result.total.median for name, result in grades.items()}
    assert points == {name: points for name, (_, points) in DISRUPTIVE.items()}
    assert ended(grades["flood"]) == {"stopped: output"}


@pytest.mark.slow
def test_endless_programs_are_stopped(submission: MakeSubmission, tmp_path: Path) -> None:
    for name, script in ENDLESS.items():
        submission(name, script)
    options = OPTIONS._replace(runs=1, limits=LIMITS._replace(wall=0.3))
    grades = grade(tmp_path / "class", options=options, jobs=2)
    assert [result.total.max for result in grades.values()] == [0, 0]
    assert ended(grades["hang"]) == {"stopped: time"}


def ended(grade: ProgramGrade) -> set[str]:
    return {how for scenario in grade.scenarios for how in scenario.ended}


@pytest.mark.slow
def test_program_that_passes_only_some_runs_gets_the_verdict_lucky(
    submission: MakeSubmission,
) -> None:
    folder = submission("lucky", 'test ! -s "bad-luck-${1##*/}" || exit 1\n' + PERFECT)

    def wait(scenario: str) -> None:
        """Let every second run fail.  The file stays, since other runs may be copying it."""
        [work] = batch.base.glob("*/build/work")
        luck = work / f"bad-luck-{scenario}.conf"
        luck.write_text("" if luck.exists() and luck.read_text() else "yes")

    batch = Batch(find_submissions([folder], None), OPTIONS._replace(runs=4), 1, wait=wait)
    [found] = batch.grades()
    assert found.verdict == "lucky", found.reason
    assert {check.verdict for scenario in found.scenarios for check in scenario.checks} == {"lucky"}
    assert (found.total.min, found.total.max) == (0, 90)


@pytest.mark.slow
@pytest.mark.parametrize(("counted", "runs"), [("median", 3), ("best", 1)])
def test_runs_that_cannot_change_the_points_can_be_left_out(
    submission: MakeSubmission, counted: CountedRun, runs: int
) -> None:
    options = OPTIONS._replace(runs=5, counted=counted, all_runs=False)
    [found] = grade(submission("ann"), options=options).values()
    assert (found.totals, found.points) == ((90,) * runs, 90)


@pytest.mark.slow
def test_cached_runs_are_reused_only_if_they_determine_the_points(
    submission: MakeSubmission, tmp_path: Path
) -> None:
    folder = submission("ann")
    options = OPTIONS._replace(runs=3, results=tmp_path, all_runs=False)
    in_turn = [options._replace(counted=count) for count in ("median", "best", "worst", "best")]
    runs = [len(grade(folder, options=variant)["ann"].totals) for variant in in_turn]
    assert runs == [2, 2, 3, 3]


@pytest.mark.slow
def test_a_scenario_is_not_run_again_after_two_stopped_runs(submission: MakeSubmission) -> None:
    options = OPTIONS._replace(runs=5, limits=LIMITS._replace(wall=0.1))
    [found] = grade(
        submission("ann", f"sleep {ENDLESS_SECONDS}\n"), options=options, jobs=3
    ).values()
    assert [scenario.runs for scenario in found.scenarios] == [2, 2, 2]
    assert found.totals == (0,) * 5


@pytest.mark.slow
def test_the_log_with_the_fewest_points_is_kept(submission: MakeSubmission, tmp_path: Path) -> None:
    options = OPTIONS._replace(keep=tmp_path / "kept")
    grade(submission("ann", PERFECT + "echo line >> dbg.log\n"), options=options)
    kept = sorted(path.name for path in (tmp_path / "kept" / "ann").glob("*.log"))
    assert kept == ["msgdropsinglefailure.log", "multifailure.log", "singlefailure.log"]
    assert (tmp_path / "kept" / "ann" / kept[0]).read_text().endswith("line\n")


@pytest.mark.slow
def test_submitted_files_alone_are_built_with_a_skeleton(
    submission: MakeSubmission, tmp_path: Path
) -> None:
    skeleton = submission("skeleton")
    (skeleton / "Makefile").write_text(MAKEFILE + "\tgrep student MP1Node.cpp\n")
    shutil.move(skeleton, tmp_path / "skeleton")
    (tmp_path / "class" / "ann").mkdir()
    (tmp_path / "class" / "ann" / "MP1Node.cpp").write_text("// another student's work\n")
    options = OPTIONS._replace(runs=1, skeleton=tmp_path / "skeleton")
    [found] = grade(tmp_path / "class", options=options).values()
    assert (found.name, found.kind, found.total.median) == ("ann", "mp1", 90)


@pytest.mark.slow
def test_a_submission_that_cannot_be_built_has_a_reason(
    submission: MakeSubmission, tmp_path: Path
) -> None:
    submission("ann")
    (tmp_path / "class" / "bob").mkdir()
    submission("cid", source="main.cpp")
    grades = grade(tmp_path / "class", options=OPTIONS._replace(runs=1))
    assert grades["ann"].passed
    assert "there is no Makefile" in grades["bob"].reason
    assert "--kind" in grades["cid"].reason


@pytest.mark.slow
def test_an_exception_in_the_grader_is_raised(
    submission: MakeSubmission, monkeypatch: pytest.MonkeyPatch
) -> None:
    def broken(*_: object) -> None:
        raise ZeroDivisionError

    monkeypatch.setattr("ringscope.grading.submissions.programs.batch.build", broken)
    with pytest.raises(ZeroDivisionError):
        grade(submission("ann"))


@pytest.mark.slow
def test_closing_the_grades_iterator_stops_the_remaining_programs(
    submission: MakeSubmission, tmp_path: Path
) -> None:
    submission("ann")
    submission("bob", "sleep 600\n")
    jobs = 4  # one more than the second has scenarios to hang in
    batch = Batch(find_submissions([tmp_path / "class"], None), OPTIONS, jobs, wait=lambda _: None)
    grades = batch.grades()
    assert next(grades).name == "ann"
    grades.close()
    assert not batch.base.exists()


@pytest.mark.slow
def test_the_next_run_starts_in_another_second() -> None:
    before = int(time.time())
    wait_for_next_second("read")
    assert int(time.time()) > before


def test_limits_for_builds_are_higher_than_for_runs() -> None:
    small = {"seconds": 2, "output": 1, "processes": 4}
    options = BatchOptions.of(None, 5, None, None, memory=64, **small)
    assert (options.limits.cpu, options.limits.wall) == (2, 6)
    assert options.limits.memory == 64 * MEGABYTE
    for run, building in zip(options.limits, options.build_limits, strict=True):
        assert building > run
    assert BatchOptions.of(None, 5, None, None, memory=0, **small).build_limits.memory == 0
