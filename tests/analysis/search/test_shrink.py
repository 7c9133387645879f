"""The shrinker keeps to its budget and repeats its rounds. Stubs decide which variants fail."""

import pickle

import pytest

import ringscope as rs
from ringscope.analysis.search.examination import _NotRepeatedError
from ringscope.analysis.search.shrink import ENOUGH_RUNS, MOST_RUNS, ShrinkState, _cut_links
from ringscope.checking.audit.violation import Violation
from shortcuts import shrink

SEEN = Violation("consistency", 30, "A stub reports this.")


class Patient(rs.Node):
    PATIENCE = 4
    FANOUT = 2  # This is also the name of a built-in setting, whose default is 3.

    def tick(self):
        self.deadline = self.PATIENCE * self.FANOUT


def load(*lines, **options):
    return rs.load("\n".join(["MAX_NNB: 3", "TICKS: 40", *lines, ""]), **options)


def always_fails(scenario, seed):
    return SEEN


def finish(state):
    while state.steps:
        state.take_step()


@pytest.mark.parametrize(("runs", "fanout"), [(0, 3), (ENOUGH_RUNS, 5)])
def test_no_round_of_shrinking_starts_after_enough_runs(runs, fanout):
    state = ShrinkState(load("FANOUT: 5"), 1, SEEN, always_fails)
    state._runner.runs = runs
    finish(state)
    assert state.scenario.fanout == fanout


def test_second_round_removes_a_line_that_the_first_round_has_made_unnecessary():
    def find_violation(scenario, seed):
        return SEEN if scenario.timeline or scenario.fanout == 3 else None

    assert shrink(load("FANOUT: 5", "AT 20 FAIL 1"), 1, SEEN, find_violation).actions == ()


def test_only_the_merging_of_faults_runs_after_the_budget_is_spent():
    clogs = "AT 5 CLOG FROM 1 TO 2 UNTIL 15", "AT 15 CLOG FROM 1 TO 2 UNTIL 25"
    state = ShrinkState(load(*clogs), 1, SEEN, always_fails)
    state._runner.runs = MOST_RUNS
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


@pytest.mark.parametrize(("name", "value"), [("PATIENCE", 9), ("FANOUT", 3), ("FANOUT", 5)])
def test_shrinking_keeps_the_constants_that_the_scenario_sets_for_a_node(name, value):
    scenario = load(f"{name}: {value}", "AT 20 FAIL 1", node=Patient)
    shrunk = shrink(scenario, 1, SEEN, always_fails).scenario
    assert shrunk.timeline == ()
    assert shrunk.changed_constants == {name: value}


def test_variant_has_no_comments_no_seed_and_no_settings_with_default_values():
    scenario = load("# A remark.", "SEED: 7", "FANOUT: 3", "T_FAIL: 7", "REPLICAS: 3")
    state = ShrinkState(scenario, 7, SEEN, always_fails)
    assert state.try_change()
    assert set(state.scenario.text.splitlines()) - {""} == {"MAX_NNB: 3", "TICKS: 40", "T_FAIL: 7"}
    assert state.seed == 7


@pytest.mark.parametrize(("found", "is_kept"), [
    (Violation("consistency", 12, "It has another tick and other words."), True),
    (Violation("durability", 30, SEEN.text), False),
    (None, False),
])  # fmt: skip
def test_variant_is_kept_only_if_it_has_the_same_kind_of_violation(found, is_kept):
    state = ShrinkState(load(), 1, SEEN, lambda *_: found)
    assert state.try_change(settings={"ticks": 35}) == is_kept
    assert (state.scenario.ticks, state.broken) == ((35, found) if is_kept else (40, SEEN))


@pytest.mark.parametrize(("peers", "fewest"), [(5, 3), (2, 2)])
def test_group_that_never_answers_is_not_shrunk_below_three_peers(peers, fewest):
    silence = Violation("progress", 30, "A stub reports this.", kind="never-answered")
    scenario = rs.load(f"MAX_NNB: {peers}\nTICKS: 40\n")
    assert shrink(scenario, 1, silence, lambda *_: silence).scenario.peers == fewest
