"""The shrinker keeps to its budget and repeats its rounds. Stubs decide which variants fail."""

import pickle

import pytest

import ringscope as rs
from ringscope.hunting import Violation
from ringscope.hunting._examination import _NotRepeatedError
from ringscope.hunting.shrink import ENOUGH_RUNS, MOST_RUNS, ShrinkState, _cut_links, shrink

SEEN = Violation("consistency", 30, "A stub reports this.")


def load(*lines):
    return rs.load("\n".join(["MAX_NNB: 3", "TICKS: 40", *lines, ""]))


def always_fails(scenario, seed):
    return SEEN


def finish(state):
    while state.steps:
        state.take_step()


@pytest.mark.parametrize(("runs", "fanout"), [(0, 3), (ENOUGH_RUNS, 5)])
def test_no_round_of_shrinking_starts_after_enough_runs(runs, fanout):
    state = ShrinkState(load("FANOUT: 5"), 1, SEEN, always_fails)
    state.runs = runs
    finish(state)
    assert state.scenario.fanout == fanout


def test_second_round_removes_a_line_that_the_first_round_has_made_unnecessary():
    def judge(scenario, seed):
        return SEEN if scenario.timeline or scenario.fanout == 3 else None

    assert shrink(load("FANOUT: 5", "AT 20 FAIL 1"), 1, SEEN, judge).actions == ()


def test_only_the_merging_of_faults_runs_after_the_budget_is_spent():
    clogs = "AT 5 CLOG FROM 1 TO 2 UNTIL 15", "AT 15 CLOG FROM 1 TO 2 UNTIL 25"
    state = ShrinkState(load(*clogs), 1, SEEN, always_fails)
    state.runs = MOST_RUNS
    finish(state)
    assert [(clog.tick, clog.until) for clog in state.actions] == [(5, 25)]
    assert state.runs == MOST_RUNS + 1


def test_runs_of_a_discarded_trial_count_towards_the_budget():
    scenario = load("AT 20 DROP 0.5 UNTIL 25")
    state = ShrinkState(scenario, 1, SEEN, lambda *_: None)
    _cut_links(state)
    assert (state.scenario, state.runs) == (scenario, 1)


def test_shrinking_gives_the_same_result_if_the_state_is_pickled_between_steps():
    scenario = load("FANOUT: 5", "AT 20 FAIL 1")
    state = ShrinkState(scenario, 1, SEEN, always_fails)
    while state.steps:
        state.take_step()
        state = pickle.loads(pickle.dumps(state))
    expected = shrink(scenario, 1, SEEN, always_fails)
    assert (state.scenario.text, state.runs) == (expected.scenario.text, expected.runs)


def test_error_about_an_unrepeated_violation_keeps_its_fields_when_pickled():
    error = pickle.loads(pickle.dumps(_NotRepeatedError("run", "caveat")))
    assert (error.run, error.caveat) == ("run", "caveat")


def test_try_change_still_accepts_settings_under_the_keyword_rules():
    state = ShrinkState(load(), 1, SEEN, always_fails)
    assert state.try_change(rules={"ticks": 35})
    assert state.scenario.ticks == 35
