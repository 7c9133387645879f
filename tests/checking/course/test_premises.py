"""Which added action makes a check "not apply". The events and actions are written by hand."""

from functools import cache
from unittest.mock import Mock

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import added, effects_of, operation

import ringscope as rs
from ringscope.checking.course.changed_premises import (
    AddedActions,
    membership_premise,
    store_premise,
)
from ringscope.checking.course.premises import list_operation_premises, list_premises, premises_of
from ringscope.checking.course.tested_operations import OperationBatches
from ringscope.checking.course.timetable import plan_checks
from ringscope.checking.properties import PropertyChange
from ringscope.events import ActionRejected, ReplicaAnswered

load = cache(rs.load)
SCENARIOS = {"single": "singlefailure", "multi": "multifailure", "drop": "msgdropsinglefailure"}


def plan_of(check_id):
    test = check_id.partition(".")[0]
    scenario = load(SCENARIOS.get(test, test))
    [plan] = [plan for plan in plan_checks(scenario) if plan.id == check_id]
    return scenario, plan


def observed(observer, *parts):
    for event in sorted((event for part in parts for event in part), key=lambda event: event.tick):
        observer.on_event(event)
    return observer


def actions_of(scenario, lines):
    return observed(AddedActions(scenario), *map(added, lines)).until(scenario.ticks)


@pytest.mark.parametrize(
    ("check_id", "starts_at", "closes_at", "prepared_at", "uses_missing_key", "needs_success"),
    [
        ("single.join", 0, 699, 0, False, True),
        ("multi.accuracy", 100, 699, 100, False, True),
        ("create.1", 100, 699, 100, False, True),
        ("delete.1", 150, 699, 150, False, True),
        ("delete.2", 150, 699, 150, True, False),
        ("read.1", 150, 174, 150, False, True),
        ("read.2", 175, 224, 175, False, True),
        ("read.3.1", 225, 274, 225, False, False),
        ("update.3.2", 275, 284, 225, False, True),
        ("update.4", 285, 699, 225, False, True),
        ("update.5", 285, 699, 225, True, False),
    ],
)
def test_the_timetable_is_that_of_the_course(
    check_id, starts_at, closes_at, prepared_at, uses_missing_key, needs_success
):
    _, plan = plan_of(check_id)
    assert plan[2:] == (starts_at, closes_at, prepared_at, uses_missing_key, needs_success)


@pytest.mark.parametrize(
    ("name", "start"), [("singlefailure", 100), ("create", 100), ("delete", 150), ("read", 150)]
)
def test_the_tests_of_a_large_group_start_later(name, start):
    scenario = rs.load(name, peers=400)
    assert scenario.schedule_delay > 0
    starts = [plan.starts_at for plan in plan_checks(scenario) if plan.subject != "join"]
    assert starts[0] == start + scenario.schedule_delay


@pytest.mark.parametrize(
    ("check_id", "kind", "premise"),
    [
        ("single.join", "crash", "expects no crash while peers join"),
        ("single.join", "join", "expects exactly 10 peers"),
        ("single.accuracy", "crash", "expects exactly one crash"),
        ("single.accuracy", "join", None),
        ("single.accuracy", "clock", "expects correct clocks"),
        ("single.accuracy", "network", "expects a reliable network"),
        ("drop.completeness", "network", "expects no extra network fault"),
        ("multi.accuracy", "crash", "expects exactly 5 crashes"),
        ("multi.accuracy", "join", "expects exactly 10 peers"),
        ("create.1", "crash", "expects no crash"),
        ("read.1", "crash", "expects no extra crash"),
        ("read.1", "clock", "expects correct clocks"),
    ],
)
def test_each_check_has_its_premises(check_id, kind, premise):
    scenario, plan = plan_of(check_id)
    assert premises_of(plan, scenario).get(kind) == premise


@pytest.mark.parametrize(
    ("name", "verb", "certain", "outlasting"),
    [
        ("singlefailure", "FAIL", ["completeness", "accuracy"], ["completeness", "accuracy"]),
        ("msgdropsinglefailure", "FAIL", ["completeness"], ["completeness"]),
        ("multifailure", "FAIL", ["accuracy"], ["accuracy"]),
        ("multifailure", "JOIN", ["join"], ["join"]),
        ("singlefailure", "LEAVE", ["accuracy"], ["accuracy"]),
        ("singlefailure", "PAUSE", [], ["accuracy"]),
        ("singlefailure", "DROP", [], ["accuracy"]),
        ("singlefailure", "RESTART", [], []),
        ("read", "FAIL", [], []),
    ],
)
def test_a_warning_says_which_checks_a_fault_is_certain_to_change(name, verb, certain, outlasting):
    premises = [premise for premise in list_premises(load(name)) if verb in premise.verbs]

    def subjects(premises):
        return [check.partition(".")[2] for premise in premises for check in premise.checks]

    assert premises
    assert subjects(premise for premise in premises if premise.is_certain) == certain
    assert subjects(premise for premise in premises if premise.outlasts_test) == outlasting


def test_an_operation_of_the_tested_kind_matters_until_the_end_and_a_write_until_the_test():
    counted, writes = list_operation_premises(load("read"), 425)
    assert (counted.verbs, counted.outlasts_test, counted.is_certain) == (["READ"], True, False)
    assert (writes.outlasts_test, writes.is_certain) == (False, False)
    assert {"CREATE", "UPDATE", "DELETE"} <= set(writes.verbs)
    assert "READ" not in writes.verbs
    assert counted.keys == writes.keys == ["banut", "invalidKey"]
    assert list_operation_premises(load("singlefailure"), 425) == []


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("AT 40 FAIL 2", [("crash", 40, 40, {2})]),
        ("AT 40 LEAVE 2", [("leave", 40, 40, {2})]),
        ("AT 40 JOIN 11", [("join", 40, 40, {11})]),
        ("AT 40 PAUSE 2 UNTIL 50", [("pause", 40, 50, {2})]),
        ("AT 40 CUT BETWEEN 1 AND 2", [("network", 40, None, set())]),
        ("AT 40 READ tea VIA 2", [("operation", 40, 40, set())]),
        ("AT 40 DROP MESSAGE reply NUMBER 999", []),
        ("AT 40 HEAL", []),
        ("AT 41 FAIL 2", []),
    ],
)
def test_an_added_action_counts_from_its_first_effect(line, expected):
    of_test = effects_of("AT 40 FAIL 5")
    actions = observed(AddedActions(load("read")), of_test, added(line)).until(40)
    assert [
        (found.kind, found.began_at, found.ended_at, found.peers) for found in actions
    ] == expected


def test_an_operation_in_the_scenario_is_an_added_action_unless_it_is_rejected():
    scenario = load("read", "AT 40 READ tea")
    actions = AddedActions(scenario)
    assert len(actions.until(40)) == 1
    actions.on_event(ActionRejected(40, scenario.timeline[0], ""))
    assert actions.until(40) == []


def wrong_list(tick, kind="unlisted"):
    return PropertyChange(tick, "completeness", "violated", "", kind=kind)


def right_list(tick):
    return PropertyChange(tick, "completeness", "holds", "")


def false_removal(tick):
    return PropertyChange(tick, "accuracy", "violated", "")


CRASH, PAUSE = "AT 130 FAIL 2", "AT 130 PAUSE 2 UNTIL 140"


@pytest.mark.parametrize(
    ("check_id", "line", "changes", "is_changed"),
    [
        ("single.accuracy", CRASH, [], True),
        ("single.accuracy", CRASH, [false_removal(131)], True),
        ("single.accuracy", CRASH, [false_removal(130)], False),  # The check was lost before.
        ("single.accuracy", CRASH, [wrong_list(130)], False),
        ("single.accuracy", CRASH, [wrong_list(160, "still-listed")], True),
        ("single.accuracy", "AT 130 JOIN 11", [], False),
        ("single.completeness", CRASH, [false_removal(120)], True),
        ("single.completeness", CRASH, [wrong_list(120), right_list(125)], True),
        ("single.completeness", CRASH, [right_list(110), wrong_list(120)], False),
        ("single.completeness", CRASH, [right_list(9), wrong_list(99), right_list(125)], True),
        ("single.completeness", CRASH, [wrong_list(160)], True),
        ("single.accuracy", CRASH, [wrong_list(120, "still-listed")], False),
        ("single.completeness", CRASH, [wrong_list(160, "still-listed")], False),
        ("multi.completeness", CRASH, [], True),
        ("multi.completeness", CRASH, [wrong_list(160)], False),
        ("single.join", CRASH, [wrong_list(120, "still-listed")], True),
        ("single.join", CRASH, [wrong_list(120)], False),
        # The effects of a pause last for twice T_CLEANUP.
        ("single.accuracy", PAUSE, [], True),
        ("single.accuracy", PAUSE, [false_removal(180)], True),
        ("single.accuracy", PAUSE, [false_removal(181)], False),
        ("single.accuracy", PAUSE, [false_removal(150), wrong_list(190)], True),
        ("single.accuracy", PAUSE, [wrong_list(181)], False),
        ("single.accuracy", "AT 130 DROP 0.5", [false_removal(600)], True),
        ("single.join", PAUSE, [false_removal(181)], True),
    ],
)
def test_a_membership_check_applies_if_the_code_has_a_defect_of_its_own(
    check_id, line, changes, is_changed
):
    scenario, plan = plan_of(check_id)
    premise = membership_premise(
        scenario, plan, actions_of(scenario, [line]), changes, is_final=True
    )
    assert bool(premise) == is_changed


def test_a_slow_detector_has_until_the_end_of_the_run():
    scenario, plan = plan_of("single.completeness")
    actions, late = actions_of(scenario, [CRASH]), [wrong_list(160, "still-listed")]
    assert membership_premise(scenario, plan, actions, late, is_final=False)


@pytest.mark.parametrize(
    ("first", "kind"), [("AT 120 FAIL 3", "crash"), ("AT 120 DROP 0.5", "pause")]
)
def test_a_certain_change_is_named_and_otherwise_the_latest(first, kind):
    scenario, plan = plan_of("single.accuracy")
    actions = actions_of(scenario, [first, PAUSE])
    premise = membership_premise(scenario, plan, actions, [], is_final=True)
    assert premise == premises_of(plan, scenario)[kind]


def is_store_premise_changed(check_id, lines, intact_at=None, replicas=(2, 3, 4)):
    """The test creates "tea" and "jam", and reads "tea" through peer 1. It fails in ten ticks."""
    scenario, plan = plan_of(check_id)
    parts = [operation(100, "create", replicas=replicas)]
    parts.append(operation(101, "create", key="jam", via=9, replicas=(7, 8, 9)))
    parts += [operation(tick, "read", replicas=replicas) for tick in (150, 175, 225, 275)]
    parts.append(operation(285, "read", key="invalidKey"))
    parts.append(operation(185, "update", via=10, replicas=replicas))
    parts.append(operation(400, "update", via=6))
    batches = observed(OperationBatches(scenario, plan_checks(scenario)), *parts)
    actions = actions_of(scenario, lines)
    return bool(store_premise(scenario, plan, plan.starts_at + 10, actions, batches, intact_at))


@pytest.mark.parametrize(
    ("lines", "is_changed"),
    [
        (["AT 160 READ tea"], True),
        (["AT 160 READ invalidKey"], True),
        (["AT 160 READ jam"], False),
        (["AT 160 UPDATE tea black"], True),
        (["AT 160 UPDATE jam black"], False),
        (["AT 160 UPDATE invalidKey black"], False),
        (["AT 160 FAIL 1"], True),
        (["AT 160 FAIL 2"], True),
        (["AT 160 FAIL 10"], True),
        (["AT 160 FAIL 6"], False),  # It coordinates an update only after the check has failed.
        (["AT 160 FAIL 9"], False),
        (["AT 160 FAIL 9", "AT 160 LEAVE 6"], True),
        (["AT 160 FAIL 9", "AT 160 PAUSE 6"], False),
        (["AT 160 PAUSE 7"], True),  # On the ring it is a replica, so it has been removed.
        (["AT 50 FAIL 7"], False),
        (["AT 12 FAIL 7"], True),  # The group forms until T_FAIL ticks after the last start.
        (["AT 13 FAIL 7"], False),
        (["AT 12 DROP 0.5 UNTIL 20"], False),
        (["AT 100 PAUSE 9"], True),
        (["AT 101 PAUSE 9"], False),
        (["AT 30 PAUSE 7 UNTIL 59"], False),
        (["AT 30 DROP 0.5 UNTIL 60"], True),  # That is twice T_CLEANUP before the create.
        (["AT 30 DROP 0.5 UNTIL 59"], False),
    ],
)
def test_a_read_check_applies_unless_an_action_touched_its_key_or_its_peers(lines, is_changed):
    assert is_store_premise_changed("read.2", lines) == is_changed


def test_any_crash_may_matter_if_the_replicas_are_not_known():
    assert is_store_premise_changed("read.2", ["AT 160 FAIL 7"], replicas=())


@pytest.mark.parametrize(
    ("check_id", "intact_at", "until", "is_changed"),
    [
        ("read.2", 150, 110, True),
        ("read.2", 150, 109, False),
        ("read.3.2", 275, 185, True),  # The repair after the crashes at tick 225 still counts.
        ("read.3.2", 275, 184, False),
    ],
)
def test_a_fault_no_longer_matters_once_a_test_has_found_the_key_intact(
    check_id, intact_at, until, is_changed
):
    lines = [f"AT 90 DROP 0.5 UNTIL {until}"]
    assert is_store_premise_changed(check_id, lines, intact_at) == is_changed


@pytest.mark.parametrize(("settings", "count"), [({"keys": 1_001}, 1), ({"rules": 12}, 1), ({}, 2)])
def test_any_key_may_matter_in_a_large_test_and_under_older_rules(settings, count):
    premises = list_operation_premises(load("read", **settings), 425)
    assert (len(premises), bool(premises[0].keys)) == (count, count == 2)


def test_any_crash_may_matter_if_the_test_has_sent_no_operation():
    scenario, plan = plan_of("read.1")
    batches = OperationBatches(scenario, plan_checks(scenario))
    assert store_premise(scenario, plan, 174, actions_of(scenario, [CRASH]), batches, None)


def replies(*peers):
    return [ReplicaAnswered(151, 150, "read", "tea", None, peer, True) for peer in peers]


def ended(outcome, logged="", replicas=(2, 3, 4)):
    start, end = operation(150, "read", outcome=outcome, replicas=replicas)
    return [start, replace(end, logged=logged)]


@pytest.mark.parametrize(
    ("parts", "writes_log", "conclusive_at"),
    [
        ([ended("success"), replies(2, 3, 4)], False, 152),
        ([ended("success"), replies(2, 3)], True, 160),
        ([ended("success", replicas=(2, 3)), replies(2, 3)], False, 152),
        ([ended("success", replicas=()), replies(2, 3)], False, 160),
        ([ended("failure")], False, 152),
        ([ended("lost")], False, 160),
        ([ended("timeout")], False, 152),
        ([ended("timeout"), replies(2)], True, None),  # C++ may have a longer timeout.
        ([ended("timeout", logged="fail")], True, 152),
        ([[replace(ended("failure")[0], is_uncounted=True), ended("failure")[1]]], False, None),
    ],
)
def test_a_test_is_conclusive_once_its_result_is_wrong_or_all_replicas_have_answered(
    parts, writes_log, conclusive_at
):
    scenario = Mock(replicas=3, operation_timeout=10, capabilities=Mock(writes_log=writes_log))
    batches = observed(OperationBatches(scenario, plan_checks(load("read"))), *parts)
    assert batches.by_check["read.1"].conclusive_at == conclusive_at
