"""The optimised build makes runs only while it agrees with the official build."""

import math
from concurrent.futures import Future

import pytest
from tests.grading.submissions.programs.submission_examples import run_of

from ringscope.grading.submissions.official_runs import seed_runner
from ringscope.grading.submissions.official_runs.seed_runner import SeedRunner
from ringscope.grading.submissions.programs.seeded_program import OFFICIAL_BUILD, OPTIMISED_BUILD

pytestmark = pytest.mark.posix("C++")
SEEDS = 1, 2, 3


class MadeUpProgram:
    """Passes each run, except for the pairs of a build and a seed in `failing`."""

    jobs = 1
    build_seconds = 0
    map = staticmethod(map)

    def __init__(self, sandbox, failing=(), optimised_counts="usual"):
        (sandbox / "work").mkdir()
        self.sandbox = sandbox
        self.failing = failing
        self.counts = {OFFICIAL_BUILD: "usual", OPTIMISED_BUILD: optimised_counts}
        self.seeds = {OFFICIAL_BUILD: [], OPTIMISED_BUILD: []}

    def start_optimised_build(self):
        building = Future()
        building.set_result(True)
        return building

    def run(self, name, seed, *, build_name, on_end):
        self.seeds[build_name].append(seed)
        (self.sandbox / "work/msgcount.log").write_text(self.counts[build_name])
        on_end(self.sandbox)
        points = 0 if (build_name, seed) in self.failing else 10
        return run_of(points, digest=f"log with {points} points")


@pytest.fixture(autouse=True)
def find_optimising_worthwhile(monkeypatch):
    monkeypatch.setattr(seed_runner, "_WORTH_OPTIMISING_SECONDS", -math.inf)


def run_seeds(program, *, may_optimise=True):
    """Return the points of each seed, and whether the optimised build was refuted."""
    runner = SeedRunner(program, len(SEEDS), lambda: may_optimise)
    runs = runner.run_all([("read", seed) for seed in SEEDS])
    return [run.section.total for run in runs], runner.is_refuted


def test_optimised_build_takes_over_after_it_has_repeated_the_first_run(tmp_path):
    program = MadeUpProgram(tmp_path)
    assert run_seeds(program) == ([10, 10, 10], False)
    assert program.seeds == {OFFICIAL_BUILD: [1], OPTIMISED_BUILD: [1, 2, 3]}


@pytest.mark.parametrize(("failing", "may_optimise"), [([], False), ([(OFFICIAL_BUILD, 1)], True)])
def test_suspicious_or_failing_code_is_not_optimised(tmp_path, failing, may_optimise):
    program = MadeUpProgram(tmp_path, failing)
    run_seeds(program, may_optimise=may_optimise)
    assert program.seeds == {OFFICIAL_BUILD: [1, 2, 3], OPTIMISED_BUILD: []}


def test_optimised_build_that_sends_other_messages_cannot_hide_a_failure(tmp_path):
    program = MadeUpProgram(tmp_path, [(OFFICIAL_BUILD, 3)], optimised_counts="one more")
    assert run_seeds(program) == ([10, 10, 0], False)
    assert program.seeds[OPTIMISED_BUILD] == [1]


def test_failure_of_the_optimised_build_is_repeated_officially(tmp_path):
    program = MadeUpProgram(tmp_path, [(OFFICIAL_BUILD, 2), (OPTIMISED_BUILD, 2)])
    assert run_seeds(program) == ([10, 0, 10], False)
    assert program.seeds[OFFICIAL_BUILD] == [1, 2]


def test_failure_of_only_the_optimised_build_costs_no_points_and_refutes_the_build(tmp_path):
    program = MadeUpProgram(tmp_path, [(OPTIMISED_BUILD, 2)])
    assert run_seeds(program) == ([10, 10, 10], True)
    assert program.seeds == {OFFICIAL_BUILD: [1, 2, 3], OPTIMISED_BUILD: [1, 2]}


def test_program_is_repeatable_only_if_a_second_run_gives_the_same_logs(tmp_path):
    program = MadeUpProgram(tmp_path)
    runner = SeedRunner(program, 1, lambda: False)
    list(runner.run_all([("read", 1)]))
    assert runner.is_repeatable()
    program.counts[OFFICIAL_BUILD] = "one more"
    assert not runner.is_repeatable()
