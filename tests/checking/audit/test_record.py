"""What the judge keeps of a run, which faults are the user's, and how copies of it are computed."""

from unittest.mock import Mock

import pytest
from tests.checking.audit.made_up import (
    MadeUpRun,
    OffRing,
    OnRing,
    added,
    finish,
    operation,
    removed,
    scenario_of,
    written,
)

import ringscope as rs
from ringscope.checking.audit import record
from ringscope.checking.audit.added_lines import list_added_faults
from ringscope.checking.audit.assignment import follows_assignment
from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.episodes import list_incidents
from ringscope.checking.audit.experiments import Experiments, NotReadyError, as_part
from ringscope.checking.audit.report import KeyCounts
from ringscope.checking.audit.wording import as_clause, describe_damage, name_faults
from ringscope.events import ActionRejected, NodeFailed
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.run_id import INJECTED_COMMENT
from ringscope.support.testcases import shipped

OWN = "MAX_NNB: 5\nAT 40 FAIL 2\n"
SHIPPED = shipped()["gone-for-good"].read_text("utf-8")
EXTRA = "AT 77 PAUSE 1"


@pytest.mark.parametrize(
    ("text", "name", "is_course_test", "expected"),
    [
        (OWN, "mine", False, []),
        (OWN, "mine", True, ["AT 40 FAIL 2"]),
        (OWN, "gone-for-good", False, []),  # It shares only the name.
        (f"{OWN}{INJECTED_COMMENT}\n{EXTRA}\nAT 80 READ tea", "mine", False, [EXTRA]),
        (SHIPPED, "gone-for-good", False, []),
        (f"{SHIPPED}{EXTRA}", "upload", False, [EXTRA]),
        (SHIPPED.partition("\n")[2] + EXTRA, "gone-for-good", False, [EXTRA]),
        (SHIPPED.partition("\n")[2] + EXTRA, "upload", False, []),
    ],
    ids=range(8),
)
def test_a_line_is_the_users_if_it_is_a_click_or_extends_a_known_scenario(
    text, name, is_course_test, expected
):
    faults = list_added_faults(parse_scenario(text, name), is_course_test=is_course_test)
    assert list(map(str, faults)) == expected


def test_a_line_in_the_argument_timeline_is_the_users():
    faults = list_added_faults(rs.load(OWN, EXTRA), is_course_test=False)
    assert list(map(str, faults)) == [EXTRA]


@pytest.mark.parametrize(("settings", "count"), [("", 1), ("AT 40 FAIL 2", 0)])
def test_a_rejected_action_was_injected_unless_the_scenario_has_it(settings, count):
    run = MadeUpRun([ActionRejected(40, parse_line("AT 40 FAIL 2"), "")], settings=settings)
    assert (len(run.record.injected), len(run.record.added)) == (count, count)


def test_the_record_answers_for_the_ticks_before_a_given_one():
    run = MadeUpRun("AT 30 FAIL 2", added("AT 40 FAIL 3"), "AT 50 FAIL 4")
    down = [run.record.faults_before(tick).presence.down for tick in (30, 31, 41, 31, 51)]
    assert down == [set(), {2}, {2, 3}, {2}, {2, 3, 4}]
    assert [run.checker.has_added_fault(tick) for tick in (40, 41)] == [False, True]


@pytest.mark.parametrize(("spare", "last_tick"), [(0, 10), (-1, 9), (4, 10), (5, 11)])
def test_each_change_of_a_member_list_counts_towards_the_most_events(monkeypatch, spare, last_tick):
    # The run and five peers start, 20 members are listed, and ten ticks end.
    monkeypatch.setattr(record, "MAX_EVENTS", 1 + 5 + 20 + 10 + spare)
    run = MadeUpRun(removed(10, 5)).record
    assert (run.is_complete(last_tick), run.is_complete(last_tick + 1)) == (True, False)


@pytest.mark.parametrize(
    ("details", "tick", "was_stopped"),
    [
        ({"limit": "time"}, 51, True),
        ({"limit": "time"}, 50, False),
        ({"is_endless": True}, 51, True),
        ({}, 51, False),
    ],
)
def test_only_a_limit_or_an_endless_loop_stops_a_run(details, tick, was_stopped):
    error = NodeFailed(50, 1, "node.py", 4, "tick", "", "Error", **details)
    assert MadeUpRun([error]).record.was_stopped(tick) == was_stopped


def test_damage_is_reported_from_its_tick_on_and_only_once():
    crashes = [f"AT 40 FAIL {peer}" for peer in (2, 3, 4)]
    run = MadeUpRun(written(10), *crashes, operation(60, "read")).record
    assert [len(run.damage_before(tick)) for tick in (41, 40, 200)] == [1, 0, 1]


@pytest.mark.parametrize(
    ("lines", "name"),
    [
        (["AT 40 FAIL 2", "AT 41 FAIL 3"], "crash of peers 2 and 3"),
        (["AT 40 FAIL 2", "AT 41 RESTART 2"], "crash and restart of peer 2"),
        (["AT 40 LEAVE 2", "AT 41 DROP 0.1"], "shutdown of peer 2 and message loss"),
        (["AT 40 LEAVE 2", "AT 41 DROP 0.1", "AT 50 JOIN 6"], "3 faults"),
    ],
)
def test_faults_are_named_or_else_counted(lines, name):
    assert name_faults(list_incidents(MadeUpRun(*lines).record.faults_before(200))) == name


def test_the_counts_of_an_audit_begin_with_the_damage():
    text = describe_damage(KeyCounts(intact=85, lost=13, wrong=2))
    assert text == "13 of 100 keys are lost, 2 are wrong and 85 are intact"


# --- experiments ----------------------------------------------------------------------------------


def two_steps(result):
    yield 0.5
    return result


def test_an_experiment_runs_once_until_it_is_forgotten():
    experiments = Experiments(scenario_of())
    assert experiments.get("name", lambda: two_steps("first")) == "first"
    assert experiments.get("name", lambda: two_steps("second")) == "first"
    experiments.forget("name")
    assert experiments.get("name", lambda: two_steps("third")) == "third"


def test_a_deferred_experiment_advances_only_step_by_step():
    experiments = Experiments(scenario_of())
    for progress in 0.5, 0.0:
        with experiments.deferred(), pytest.raises(NotReadyError):
            experiments.get("name", lambda: two_steps("result"))
        assert (experiments.step(), experiments.progress) == (True, progress)
    assert not experiments.step()
    assert experiments.get("name", None) == "result"
    assert experiments.get("other", lambda: two_steps("at once")) == "at once"


def test_an_interrupted_experiment_starts_again():
    experiments = Experiments(scenario_of())
    with pytest.raises(ZeroDivisionError):
        experiments.get("name", lambda: (1 / 0 for _ in range(1)))
    assert experiments.get("name", lambda: two_steps("result")) == "result"


def test_a_part_of_an_experiment_has_its_share_of_the_progress():
    assert list(as_part(two_steps(None), 0.5, 1.0)) == [0.75]
    assert finish(as_part(two_steps("result"), 0.5, 1.0)) == "result"


def test_a_control_repeats_the_run_without_the_given_faults():
    lines = "AT 10 FAIL 1", "AT 10 FAIL 2", "AT 20 FAIL 3", "AT 20 FAIL 4"
    run = MadeUpRun(*lines[:2], *map(added, lines[2:]), settings="\n".join(lines[:2])).record
    checked = CheckedRun(run, Experiments(run.scenario))
    control = checked.control([parse_line(lines[1]), parse_line(lines[2])], 21)
    assert control.record.faults_before(21).presence.down == {1, 4}
    statuses = {summary.name: summary.standing for summary in checked.properties_at(21)}
    assert statuses["completeness"] == "open"


@pytest.mark.parametrize(
    ("sentence", "clause"),
    [("Peer 2 is down.", "peer 2 is down."), ("T_FAIL is 5.", "T_FAIL is 5.")],
)
def test_a_sentence_after_a_colon_keeps_only_the_capitals_of_a_name(sentence, clause):
    assert as_clause(sentence) == clause


def test_the_record_has_the_seed_with_which_the_run_started():
    assert MadeUpRun(settings="SEED: 7").record.seed == 1


@pytest.mark.parametrize(
    ("node", "is_course_test", "is_held"),
    [(OnRing, True, True), (OnRing, False, False), (OffRing, True, False), (None, True, False)],
)
def test_a_python_store_on_the_ring_is_held_to_the_assignment_in_a_course_test(
    node, is_course_test, is_held
):
    run = record.RunRecord(scenario_of(node), is_course_test=is_course_test)
    assert follows_assignment(run) == is_held


def test_no_operation_is_the_tests_outside_a_course_test():
    start, _ = operation(50, "read")
    assert not MadeUpRun().record.is_of_test(start)


def test_cpp_is_always_held_to_the_assignment():
    run = Mock(is_course_test=False)
    run.scenario.capabilities.kind = "C++"
    assert follows_assignment(run)
