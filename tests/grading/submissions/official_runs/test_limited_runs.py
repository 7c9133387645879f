"""An official run that reaches a limit of the sandbox counts only if it would never have ended."""

from types import SimpleNamespace

import pytest
from tests.grading.submissions.programs.submission_examples import run_of

from ringscope.grading.submissions.official_runs import limits
from ringscope.grading.submissions.official_runs.runs import OfficialRuns
from ringscope.simulation.scenario import parse_scenario

SCENARIO = parse_scenario("MAX_NNB: 4", "read")
TIMED_OUT = run_of(0, ended="stopped: time", stopped=True, ended_well=False)
TOO_LOUD = TIMED_OUT._replace(ended="stopped: output")
CRASHED = run_of(0, ended="SIGSEGV", crashed=True, ended_well=False)
CRASHED_WITH_POINTS = run_of(10, ended="SIGSEGV", crashed=True, ended_well=False)


def live_error(limit=None, *, is_endless=False, tick=5):
    return SimpleNamespace(limit=limit, is_endless=is_endless, tick=tick, peer=1)


LOOP = live_error(is_endless=True)


@pytest.fixture
def examine(monkeypatch):
    """Return a function that gives the limit that removes a run, and whether a loop was found.

    `limited` and `unlimited` are the first errors of a live run with and without its limits.
    """

    def examine(
        run, limited=None, unlimited=None, *, printed=0, lacks_memory=False, has_real_time=False
    ):
        def run_live(inputs, *, has_limits):
            return limited if has_limits else unlimited, printed

        monkeypatch.setattr(limits, "_run_until_error", run_live)
        program = SimpleNamespace(has_real_time=has_real_time, lacks_memory=lambda *_: lacks_memory)
        official = OfficialRuns()
        official.runs["read"] = {1: run_of(10), 2: run}
        found = limits.remove_limited_runs(official, {"read": SCENARIO}, program, 1)
        assert official.list_seeds() == ([1] if found.limited else [1, 2])
        return found.limited and found.limited.limit, found.endless is not None

    return examine


def test_timeout_counts_if_the_live_run_is_quick(examine):
    assert examine(TIMED_OUT) == (None, False)


@pytest.mark.parametrize(
    "excuse", [{"limited": live_error("time")}, {"printed": 5_000_000}, {"has_real_time": True}]
)
def test_timeout_of_code_that_is_slow_prints_much_or_may_sleep_does_not_count(examine, excuse):
    assert examine(TIMED_OUT, **excuse) == ("time", False)


def test_too_much_output_does_not_count(examine):
    assert examine(TOO_LOUD) == ("output", False)


@pytest.mark.parametrize("limited", [LOOP, live_error("messages", tick=2)])
def test_loop_that_goes_on_without_limits_counts(examine, limited):
    assert examine(TIMED_OUT, limited, LOOP) == (None, True)


def test_slow_call_that_returns_without_limits_is_no_loop(examine):
    assert examine(TOO_LOUD, LOOP, None) == ("output", False)


def test_crash_counts_unless_the_limit_on_memory_has_caused_it(examine):
    assert examine(CRASHED) == (None, False)
    assert examine(CRASHED, lacks_memory=True) == ("memory", False)


@pytest.mark.parametrize(("tick", "expected"), [(5, (None, True)), (6, ("memory", False))])
def test_lack_of_memory_counts_only_if_one_call_uses_up_any_amount(examine, tick, expected):
    errors = live_error("memory"), live_error(tick=tick)
    assert examine(CRASHED, *errors, lacks_memory=True) == expected


def test_loop_that_uses_up_the_memory_after_full_points_is_neither_failure_nor_pass(examine):
    assert examine(CRASHED_WITH_POINTS, LOOP, LOOP, lacks_memory=True) == ("memory", False)
