"""What later audits and controls may take over from earlier ones."""

from functools import partial
from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import MadeUpRun, OnRing, added, operation, scenario_of

from ringscope.checking.audit import checked_run, saved_states
from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.experiments import Experiments, advance
from ringscope.checking.audit.known_answers import KnownAnswers
from ringscope.checking.audit.saved_states import SavedObservers, SavedStates
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties.single_copy import Call, CallRule
from ringscope.checking.properties.wrong_answers import check_answers
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.registry import parse_line

EARLY = parse_line("AT 1 FAIL 2")
LATE = parse_line("AT 4 FAIL 3")


def saved_at(*ticks, without=(), node=None):
    """Return the states of a copy at `ticks`. The observers of each state are just its tick."""
    states = SavedStates()
    cluster = Cluster(scenario_of(node), trace=False)
    for tick in ticks:
        while cluster.tick < tick:
            cluster.step()
        states.save(cluster, without, tick)
    return states


def found_tick(states, tick, without=()):
    state = states.find(without, tick)
    return state and state.observers.restore()


@pytest.mark.parametrize(
    ("without", "tick", "found"),
    [([EARLY], 1, None), ([EARLY], 2, 2), ([EARLY], 9, 5), ([EARLY, LATE], 9, 4), ([], 9, None)],
)
def test_a_copy_continues_from_the_latest_state_with_the_same_past(without, tick, found):
    assert found_tick(saved_at(2, 4, 5, without=[EARLY]), tick, without) == found


def test_the_state_that_was_unused_for_longest_is_dropped(monkeypatch):
    monkeypatch.setattr(saved_states, "_MAX_STATES", 2)
    states = saved_at(1, 2)
    assert found_tick(states, 1) == 1
    states.save(Cluster(scenario_of(), trace=False), (), 0)
    assert [found_tick(states, tick) for tick in (0, 2)] == [0, 1]


def test_a_users_code_is_not_saved():
    assert found_tick(saved_at(1, node=OnRing), 9) is None


def test_restored_observers_are_new_but_share_their_events():
    observer = operation(10, "read")
    restored = SavedObservers(observer).restore()
    assert restored is not observer
    assert list(map(id, restored)) == list(map(id, observer))


@pytest.mark.parametrize(
    ("code", "until", "ticks"), [(None, 10, [8, 10]), ("a", 2, [1, 2]), (None, 99, [8, 16, 20])]
)
def test_a_step_of_an_experiment_has_eight_ticks_or_one_tick_of_a_users_code(code, until, ticks):
    cluster = SimpleNamespace(tick=0, ticks=20, scenario=SimpleNamespace(code=code))
    cluster.advance = partial(setattr, cluster, "tick")
    progress = list(advance(cluster, until, lambda events: None))
    assert progress == [tick / ticks[-1] for tick in ticks]


@pytest.mark.parametrize(("tick", "kept"), [(22, []), (23, [20])])
def test_a_control_takes_over_only_the_wrong_answers_before_its_first_missing_fault(tick, kept):
    known = KnownAnswers()
    known.examined[20] = Violation("consistency", 22, "")
    assert list(known.copy_before(tick).examined) == kept


def calls_of(*operations):
    return [Call.from_event(start).completed(end) for start, end in operations]


def test_a_wrong_answer_in_an_audits_copy_is_not_remembered_for_the_run():
    known = KnownAnswers()
    created = operation(10, "create", "green")
    wrong = calls_of(created, operation(20, "read", outcome="failure"))
    assert list(known.check("tea", wrong, (), 22).wrong) == [20]
    assert not known.check("tea", calls_of(created, operation(20, "read", "green")), (), 50).wrong
    assert not known.check("tea", wrong, [10], 50).wrong


@pytest.mark.parametrize(("tick", "is_reused"), [(22, False), (23, True)])
def test_a_later_audit_or_control_does_not_search_for_a_known_wrong_answer_again(tick, is_reused):
    calls = calls_of(operation(10, "create", "green"), operation(20, "read", outcome="failure"))
    known = KnownAnswers()
    first = known.check("tea", calls, (), 50).wrong[20]
    assert (known.check("tea", calls, (), tick).wrong[20] is first) == is_reused
    assert (known.copy_before(tick).check("tea", calls, (), 50).wrong[20] is first) == is_reused


def test_remembered_answers_do_not_change_the_blame_once_a_call_is_not_plain():
    refused = operation(20, "update", "black", "failure", took=9)
    plain = calls_of(operation(10, "create", "green"), refused, operation(22, "read", "black"))
    [read] = calls_of(operation(40, "read", "green"))
    mixed = [*plain, replace(read, of_workload=CallRule(exists=True, reads=True))]
    assert check_answers(plain).wrong != check_answers(mixed).wrong
    known = KnownAnswers()
    for calls in plain, mixed, plain:
        assert known.check("tea", calls, (), 50) == check_answers(calls)


def checked(*parts, **options):
    record = MadeUpRun(*parts, **options).record
    return CheckedRun(record, Experiments(record.scenario))


def test_one_control_serves_nearby_ticks_and_only_the_latest_controls_are_kept(monkeypatch):
    monkeypatch.setattr(checked_run, "_MAX_KEPT_CONTROLS", 2)
    monkeypatch.setattr(checked_run, "_MIN_CONTROL_TICKS", 4)
    run = checked()
    first = run.control((), 1)
    second = run.control((), 5)
    assert run.control((), 4) is first is not second
    run.control((), 9)
    assert (run.control((), 4) is first, run.control((), 5) is second) == (True, False)


@pytest.mark.parametrize(
    ("tick", "is_course_test", "lines"),
    [
        (10, False, []),
        (20, False, ["AT 10 FAIL 2"]),
        (21, False, ["AT 20 FAIL 3"]),
        (10, True, []),
        (21, True, ["AT 10 FAIL 2", "AT 20 FAIL 3"]),
    ],
)
def test_a_simpler_run_lacks_the_users_faults_or_else_the_scenarios(tick, is_course_test, lines):
    parts = "AT 10 FAIL 2", added("AT 20 FAIL 3")
    run = checked(*parts, settings="AT 5 READ tea\nAT 10 FAIL 2", is_course_test=is_course_test)
    assert list(map(str, run.list_removable_faults(tick))) == lines


def test_a_control_of_a_control_lacks_the_faults_of_both():
    run = checked(str(EARLY), added(str(LATE)), settings=str(EARLY))
    control = run.control([LATE], 10)
    assert control.list_removable_faults(10) == [EARLY]
    simplest = control.control([EARLY], 10)
    assert simplest.record.faults_before(10).presence.down == set()
    assert simplest.list_removable_faults(10) == []
