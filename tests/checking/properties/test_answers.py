"""Which answers count as checked, and which are reported as wrong."""

import pytest
from msgspec.structs import replace
from tests.checking.properties.scripts import check, events_of, new_context, node, store

from ringscope.checking.properties.answers import AnswerTracker, WorkloadConsistency
from ringscope.checking.properties.key_histories import KeyHistoryBuilder
from ringscope.checking.properties.linearizability import LinearizabilityMonitor
from ringscope.checking.properties.single_copy import REFUSED, Call, apply_call
from ringscope.checking.properties.store import describe_quorum_gap
from ringscope.checking.properties.wrong_answers import MAX_WRONG_ANSWERS, check_answers
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.workloads.checker import TooHardError
from ringscope.workloads.declared import DeclaredWorkload, WorkloadError
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.shipped import GCounter, LinKv

REGISTER = node(workload=DeclaredWorkload(LinKv, ["read", "write", "cas"]))
COUNTER = node(workload=DeclaredWorkload(GCounter, ["add", "read"]))


@pytest.mark.parametrize(
    ("before", "kind", "value", "outcome", "after"),
    [
        (None, "create", "a", "success", "a"),
        ("a", "create", "b", "success", REFUSED),
        ("a", "create", "b", "failure", "a"),
        (None, "create", "a", "failure", REFUSED),
        ("a", "read", "a", "success", "a"),
        ("a", "read", "b", "success", REFUSED),
        (None, "read", None, "failure", None),
        ("a", "update", "b", "timeout", "b"),
        (None, "update", "b", "success", REFUSED),
        ("a", "delete", "a", "success", None),
    ],
)
def test_single_copy_allows_only_the_outcomes_of_a_variable(before, kind, value, outcome, after):
    assert apply_call(before, Call(1, 1, kind, value, 0, 1, outcome)) == after


@pytest.mark.parametrize(
    ("script", "checked"),
    [
        ("1-2 read k failure; 3-4 update k a failure; 5-6 create k a", 0),
        ("1-2 create k a timeout; 3-4 read k a", 0),
        ("1-2 create k a; 3-4 read j failure; 5-6 read k timeout", 0),
        ("1-2 create k a; 3-4 read k a; 5-6 create k b failure; 7-8 delete k", 3),
    ],
)
def test_only_answers_after_a_confirmed_write_of_their_key_count_as_checked(script, checked):
    verdict = check("consistency", script).last
    assert (verdict.standing, verdict.checked) == ("holds" if checked else "open", checked)
    key = histories(script, store(), 100).keys[0]
    assert (key.standing, key.checked) == (verdict.standing, checked)


def test_first_wrong_answer_stays_the_violation_and_names_the_faults_of_its_time():
    script = (
        "1 begin PAUSE 1; 10 end; 10-12 create k a; 15 begin PAUSE 2; 16 end; "
        "20-22 read k failure via 3; 30-32 read j a"
    )
    checked = check("consistency", script)
    assert (checked.violated_at, checked.subject) == (22, ("wrong-answer", "k", (3,), 2))
    assert checked.last.text.endswith(". PAUSE 2 was active during that time.")
    assert [(m.why, m.key, m.transaction) for m in checked.marks] == [("operation=2", "k", 2)]


@pytest.mark.parametrize(
    ("read", "write", "may_miss"), [(2, 3, False), (1, 4, False), (1, 3, True), (3, 2, True)]
)
def test_quorums_of_four_replicas_must_overlap_for_reads_and_for_writes(read, write, may_miss):
    settings = f"REPLICAS: 4\nREAD_QUORUM: {read}\nWRITE_QUORUM: {write}"
    assert bool(describe_quorum_gap(store(peers=4, settings=settings))) == may_miss


def test_key_that_is_too_hard_to_check_does_not_hide_a_wrong_answer_about_another(monkeypatch):
    contradiction = LinearizabilityMonitor.contradiction

    def give_up_once(monitor):
        if len(monitor.order()) == 3:
            raise TooHardError
        return contradiction(monitor)

    monkeypatch.setattr(LinearizabilityMonitor, "contradiction", give_up_once)
    script = "1-2 create k a; 3-4 read k a; 5-6 read k a; 7-8 read k b; 9-10 read j b"
    checked = check("consistency", script)
    assert checked.statuses == {0: "unchecked", 4: "holds", 6: "open", 10: "violated"}
    assert (checked.at(6).kind, checked.last.key) == ("too-hard", "j")


def calls_of(*steps):
    """Return a call for each (kind, value, outcome). Call n lasts from tick 10 n to 10 n + 2."""
    return [
        Call(number, 1, kind, value, 10 * number, 10 * number + 2, outcome)
        for number, (kind, value, outcome) in enumerate(steps, start=1)
    ]


CREATE = ("create", "a", "success")
READ = ("read", "a", "success")
MISS = ("read", None, "failure")


def test_each_wrong_answer_is_found_with_the_calls_that_it_contradicts():
    calls = calls_of(CREATE, MISS, READ, ("read", "b", "success"), ("read", None, "timeout"))
    answers = check_answers(calls)
    found = {number: (wrong.others, wrong.found_at) for number, wrong in answers.wrong.items()}
    assert (found, answers.unchecked) == ({2: ([calls[0]], 22), 4: ([], 42)}, None)
    assert list(map(answers.is_right, calls)) == [True, False, True, False, False]
    assert check_answers(calls, [answers.wrong[2]]) == answers


def test_write_with_a_wrong_answer_may_still_explain_a_later_read():
    calls = calls_of(CREATE, ("delete", None, "failure"), READ)
    assert list(check_answers(calls).wrong) == [2]
    calls = calls_of(("create", "b", "failure"), ("read", "b", "success"))
    assert list(check_answers(calls).wrong) == [1]


def test_answers_after_too_many_wrong_ones_are_unchecked():
    calls = calls_of(CREATE, *[MISS] * MAX_WRONG_ANSWERS, READ, MISS, READ)
    answers = check_answers(calls)
    assert (len(answers.wrong), answers.unchecked) == (MAX_WRONG_ANSWERS, calls[-2].ended)
    assert list(map(answers.is_right, calls[-3:])) == [True, False, False]


@pytest.mark.parametrize(
    ("steps", "contradiction"),
    [
        ([READ], "no client had written that value."),
        ([("delete", None, "success")], "no client had created the key."),
        ([CREATE, MISS], "'a' had been confirmed at tick 12."),
        ([CREATE, CREATE], "the key existed. 'a' had been confirmed at tick 12."),
        ([CREATE, ("delete", None, "success"), READ], "a delete had been confirmed at tick 22."),
        ([("create", "a", "timeout"), READ, MISS], "a client had read 'a' at tick 22."),
        ([("update", "a", "failure"), READ], "the update with 'a' was refused at tick 12."),
    ],
)
def test_wrong_answer_says_what_it_contradicts(steps, contradiction):
    [wrong] = check_answers(calls_of(*steps)).wrong.values()
    assert wrong.describe("'") == f"That is wrong: {contradiction}"


# --- workloads ------------------------------------------------------------------------------------

REGISTER_SCRIPT = "10-12 write 1; 20-22 read = 1; 30-32 read = 2 via 3; 40-42 read = 3"


def test_first_answer_that_the_workload_forbids_stays_the_violation():
    checked = check("consistency", REGISTER_SCRIPT, REGISTER)
    assert checked.statuses == {0: "unchecked", 22: "holds", 32: "violated"}
    assert (checked.subject, checked.last.checked) == (("wrong-answer", "object", (3,), 3), 2)


@pytest.mark.parametrize(
    ("script", "status"),
    [
        ("31-32 read = 0 via 2", "unchecked"),
        ("33-34 read = 0 via 2", "violated"),
        ("33-34 read = 5 via 2", "holds"),
        ("20 begin PAUSE 3; 60-61 read = 0 via 2", "unchecked"),
        ("20 crash 3; 60-61 read = 0 via 2", "unchecked"),
        ("20 crash 3; 50 start 3; 69-70 read = 0 via 2", "unchecked"),
        ("20 begin DELAY 5; 45 end; 69-70 read = 0 via 2", "unchecked"),
        ("20 begin DELAY 5; 45 end; 71-72 read = 0 via 2", "violated"),
    ],
)
def test_convergent_read_must_show_a_write_after_the_fault_free_recovery_time(script, status):
    script = f"10-12 add 5; {script}"
    assert check("consistency", script, COUNTER).status == status
    tracker = AnswerTracker(COUNTER)
    EventDispatcher([tracker]).dispatch(events_of(script, COUNTER))
    assert bool(tracker.objects["object"].mistakes) == (status == "violated")


def objects_after(script):
    tracker = AnswerTracker(REGISTER)
    EventDispatcher([tracker]).dispatch(events_of(script, REGISTER))
    return tracker.objects


@pytest.mark.parametrize(("value", "order"), [(1, [2, 1, 3]), (2, [1, 2, 3])])
def test_overlapping_writes_are_put_in_the_order_that_explains_a_later_read(value, order):
    objects = objects_after(f"10-20 write 1; 11-19 write 2; 30-32 read = {value}")
    assert list(objects["object"].order()) == order


@pytest.mark.parametrize(
    ("error", "status", "kind"),
    [(TooHardError(), "open", "too-hard"), (WorkloadError("No"), "violated", "workload-error")],
)
def test_consistency_of_a_workload_no_longer_holds_once_its_check_has_stopped(
    error, status, kind, monkeypatch
):
    end = Linearizable.end

    def stop_at_third(checker, operation, conditions):
        if operation.number == 3:
            raise error
        return end(checker, operation, conditions)

    monkeypatch.setattr(Linearizable, "end", stop_at_third)
    checked = check("consistency", REGISTER_SCRIPT, REGISTER)
    assert checked.statuses == {0: "unchecked", 22: "holds", 32: status}
    assert (checked.last.kind, checked.last.key) == (kind, "object")
    history = objects_after(REGISTER_SCRIPT)["object"]
    assert (history.unchecked, history.checked_by, history.mistakes) == (32, [22], {})


def consistency_after(**scripts):
    """Return the property after the operations of each key, one key after the other."""
    consistency = WorkloadConsistency(new_context(REGISTER))
    for key, script in scripts.items():
        for event in events_of(script, REGISTER):
            if hasattr(event, "transaction"):
                consistency.on_event(replace(event, key=key))
    return consistency


@pytest.mark.parametrize(
    ("script", "has_shown", "has_missed"),
    [
        ("10- write 1", False, False),
        ("10-12 write 1; 20-22 read = 1", True, False),
        ("10-12 write 1; 20-22 read failure", False, True),
        ("10-12 write 1; 20-22 read failure; 30-32 read = 1", True, True),
    ],
)
def test_answers_of_a_workload_tell_whether_the_node_keeps_writes(script, has_shown, has_missed):
    context = consistency_after(a=script, b="40-42 write 1").context
    assert (context.has_shown_write, context.has_missed_write) == (has_shown, has_missed)


def test_object_that_is_too_hard_to_check_does_not_hide_a_wrong_answer_about_another(monkeypatch):
    end = Linearizable.end

    def give_up_early(checker, operation, conditions):
        if operation.started < 10:
            raise TooHardError
        return end(checker, operation, conditions)

    monkeypatch.setattr(Linearizable, "end", give_up_early)
    verdict = consistency_after(a="1-2 write 1", b=REGISTER_SCRIPT).check(50)
    assert (verdict.standing, verdict.kind, verdict.key) == ("violated", "wrong-answer", "b")


@pytest.mark.parametrize(
    ("script", "is_current", "reason"),
    [
        ("", True, "at least 20 fault-free ticks"),
        ("20 begin PAUSE 3", True, "while AT 20 PAUSE 3 is active"),
        ("20 begin PAUSE 3", False, "at least 20 fault-free ticks"),
        ("20 crash 3", True, "Reads may miss a write while"),
        ("20 crash 3", False, "at least 20 fault-free ticks"),
    ],
)
def test_unchecked_convergent_workload_says_why_no_read_had_to_show_a_write(
    script, is_current, reason
):
    tracker = AnswerTracker(COUNTER)
    EventDispatcher([tracker]).dispatch(events_of(f"10-12 add 5; {script}", COUNTER))
    verdict = tracker.verdict_on(0, is_current)
    assert verdict.kind == "unchecked"
    assert reason in verdict.text


def test_check_of_an_object_stops_at_the_limit_of_wrong_answers():
    ticks = range(20, 20 + 2 * (MAX_WRONG_ANSWERS + 1), 2)
    reads = "; ".join(f"{tick}-{tick + 1} read = 2" for tick in ticks)
    history = objects_after(f"10-12 write 1; {reads}")["object"]
    assert (len(history.mistakes), history.unchecked) == (MAX_WRONG_ANSWERS, ticks[-2] + 1)
    assert (history.has_missed_write, history.has_shown_write) == (True, False)


def histories(script, scenario, tick):
    builder = KeyHistoryBuilder(scenario)
    EventDispatcher([builder]).dispatch(events_of(script, scenario))
    return builder.histories(None, tick)


@pytest.mark.parametrize(
    "scenario", [pytest.param(REGISTER, id="workload"), pytest.param(store(), id="store")]
)
@pytest.mark.parametrize(
    ("tick", "expected"),
    [
        (10, []),
        (22, [(2, "open", None, [], 0)]),
        (23, [(2, "holds", None, [], 1)]),
        (32, [(3, "holds", None, [], 1)]),
        (33, [(3, "violated", 32, [3], None)]),
        (43, [(4, "violated", 32, [3, 4], None)]),
    ],
)
def test_history_of_a_key_shows_only_what_was_known_before_a_tick(scenario, tick, expected):
    script = "10-12 create k 1; 20-22 read k 1; 30-32 read k 2; 40-42 read k 3"
    if scenario is REGISTER:
        script = REGISTER_SCRIPT
    keys = histories(script, scenario, tick).keys
    assert [(k.operations, k.standing, k.since, list(k.wrong), k.checked) for k in keys] == expected


@pytest.mark.parametrize(("tick", "periods"), [(10, []), (11, [(10, None)]), (21, [(10, 20)])])
def test_history_shows_the_faults_that_began_before_a_tick(tick, periods):
    found = histories("10 begin PAUSE 1; 20 end", store(), tick).disturbances
    assert [(d.since, d.until) for d in found if d.does != "starts"] == periods


def test_call_of_a_workload_has_the_answer_as_its_value_even_if_it_writes():
    run = events_of("10-12 write 1 = 7", REGISTER)
    start, end = (event for event in run if hasattr(event, "transaction"))
    call = Call.from_event(start).completed(end)
    assert (call.value, call.started, call.ended, call.observes) == ("7", 10, 12, False)
