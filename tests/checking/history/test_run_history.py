"""The history of a run, built from events."""

from collections.abc import Iterable

import numpy as np
import pytest
from msgspec import structs

from ringscope.checking.history.marks import Mark
from ringscope.checking.history.operations import ReplicaAnswer
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.events import (
    ActionRejected,
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    ReplicaAnswered,
    RunStarted,
    TickEnded,
)
from ringscope.simulation.inputs import RunInputs


def build(*events: AnyEvent, builder: HistoryBuilder | None = None) -> HistoryBuilder:
    builder = builder or HistoryBuilder()
    for event in events:
        builder.on_event(event)
    return builder


def group_of(peers: int) -> list[AnyEvent]:
    """Tick 0: all peers up, all list each other."""
    everyone = range(1, peers + 1)
    pairs = [(a, b) for a in everyone for b in everyone]
    return [
        RunStarted(0, "test", "", 1, peers, 700, "0"),
        *(PeerStarted(0, peer, peer == 1) for peer in everyone),
        MembersJoined(0, [a for a, _ in pairs], [b for _, b in pairs]),
        tick(0),
    ]


def tick(number: int) -> TickEnded:
    return TickEnded(number, sent=6, received=5, lost=1)


def read(transaction: int, at: int = 4) -> OperationStarted:
    return OperationStarted(at, transaction, "read", "k", None, 2, [1, 2, 3], 2)


def texts(marks: Iterable[Mark]) -> list[str]:
    return [mark.text for mark in marks]


# --- operations ----------------------------------------------------------------------------------


def test_an_operation_has_its_answers_and_its_outcome() -> None:
    builder = build(
        *group_of(3),
        read(1),
        ReplicaAnswered(5, 1, "read", "k", "v", 3, True),
        ReplicaAnswered(6, 1, "read", "k", None, 1, False),
        OperationEnded(7, 1, "read", "k", "v", 2, "success", 1, 2),
    )
    (operation,) = builder.full().operations
    assert operation.answers == (ReplicaAnswer(5, 3, True), ReplicaAnswer(6, 1, False))
    assert (operation.started, operation.ended, operation.outcome) == (4, 7, "success")
    assert operation.value == "v"


def test_replica_answer_after_the_timeout_is_added_to_the_operation() -> None:
    builder = build(read(1), OperationEnded(9, 1, "read", "k", None, 2, "timeout", 0, 0))
    build(ReplicaAnswered(11, 1, "read", "k", "v", 3, True), builder=builder)
    assert builder.full().operations[0].answers == (ReplicaAnswer(11, 3, True),)


# --- changes -------------------------------------------------------------------------------------


def test_changes_are_returned_once() -> None:
    builder = build(*group_of(3), PeerFailed(1, 3, False), tick(1), read(1))
    first = builder.changes()
    assert (len(first.operations), texts(first.marks)) == (1, ["Peer 3 crashes."])
    assert (first.series.start, len(first.series.sent)) == (0, 2)

    nothing = builder.changes()
    assert (nothing.operations, nothing.marks) == ((), ())
    assert (nothing.series.start, nothing.series.sent) == (2, ())


def test_a_changed_operation_is_returned_again() -> None:
    builder = build(*group_of(3), read(1), read(2))
    builder.changes()
    build(ReplicaAnswered(5, 2, "read", "k", "v", 3, True), builder=builder)
    assert [operation.transaction for operation in builder.changes().operations] == [2]


def test_changes_add_up_to_the_complete_history() -> None:
    builder = HistoryBuilder()
    marks: list[Mark] = []
    sent: list[int] = []
    for event in [*group_of(3), PeerFailed(1, 2, False), tick(1), PeerStarted(2, 2, False)]:
        build(event, builder=builder)
        changes = builder.changes()
        marks += changes.marks
        sent += changes.series.sent
    complete = builder.full()
    assert (tuple(marks), tuple(sent)) == (complete.marks, complete.series.sent)


# --- series --------------------------------------------------------------------------------------


def test_listed_series_counts_only_entries_of_live_peers_about_other_peers() -> None:
    series = build(*group_of(4), PeerFailed(1, 4, False), tick(1)).full().series
    assert series.live == (4, 3)
    assert series.listed == (12, 9), "a crashed peer lists no other, but three peers still list it"


def test_suspected_entries_are_counted() -> None:
    series = (
        build(
            *group_of(3),
            MembersSuspected(1, [1, 2], [3, 3]),
            tick(1),
            MembersTrusted(2, [1], [3]),
            tick(2),
            MembersRemoved(3, [2], [3]),
            tick(3),
        )
        .full()
        .series
    )
    assert series.suspected == (0, 2, 1, 0)
    assert series.listed == (6, 6, 6, 5)


def test_peer_counts_as_live_only_after_joining() -> None:
    builder = build(RunStarted(0, "", "", 1, 2, 700, "0"), PeerStarted(0, 1, True))
    build(PeerStarted(0, 2, False), tick(0), MembersJoined(2, [2], [1]), builder=builder)
    assert build(tick(1), builder=builder).full().series.live == (1, 2)


def stored(peer: int, key: str = "k", value: str | None = "v", version: int = 1) -> CopyStored:
    return CopyStored(1, peer, key, value, (version, 1, 1), "write")


def test_copies_and_missing_copies_are_counted() -> None:
    series = (
        build(
            *group_of(4),
            *map(stored, (1, 2, 3)),
            tick(1),
            PeerFailed(2, 3, False),
            tick(2),
            stored(4),
            tick(3),
        )
        .full()
        .series
    )
    assert series.copies == (0, 3, 2, 3)
    assert series.missing == (0, 0, 1, 0)


def test_surplus_copy_of_a_key_does_not_offset_a_missing_copy_of_another_key() -> None:
    builder = build(*group_of(4), *map(stored, (1, 2, 3, 4)), stored(1, key="other"), tick(1))
    assert builder.full().series.missing == (0, 2)
    build(CopyDropped(2, 4, "k"), tick(2), builder=builder)
    assert builder.full().series.copies == (0, 5, 4)


def test_a_deleted_key_lacks_no_copies() -> None:
    series = build(*group_of(3), stored(1), stored(1, value=None, version=2), tick(1)).full()
    assert (series.series.copies, series.series.missing) == ((0, 0), (0, 0))


def test_a_small_cluster_needs_no_more_copies_than_members() -> None:
    assert build(*group_of(2), stored(1), tick(1)).full().series.missing == (0, 1)


# --- marks ---------------------------------------------------------------------------------------


def test_a_failure_its_detection_and_its_removal_are_marked_once() -> None:
    builder = build(
        *group_of(3),
        PeerFailed(1, 3, False),
        MembersSuspected(7, [2], [3]),
        MembersSuspected(8, [1], [3]),
        MembersRemoved(9, [1], [3]),
        MembersRemoved(10, [2], [3]),
    )
    assert [(mark.tick, mark.lane, mark.text) for mark in builder.full().marks] == [
        (1, "failure", "Peer 3 crashes."),
        (7, "detection", "Peer 2 is the first to suspect peer 3."),
        (10, "detection", "All live members have removed peer 3 from their lists."),
    ]


def test_false_suspicion_is_marked_as_wrong() -> None:
    marks = build(*group_of(3), MembersSuspected(7, [2], [3])).full().marks
    assert texts(marks) == ["Peer 2 is the first to wrongly suspect peer 3."]


def test_restarts_and_new_peers_are_marked_but_not_the_first_starts() -> None:
    builder = build(
        *group_of(3),
        PeerLeaving(1, 2),
        PeerLeft(2, 2),
        PeerStarted(3, 2, False),
        PeerStarted(4, 4, False),
    )
    assert texts(builder.full().marks) == [
        "Peer 2 announces that it is leaving and hands over its keys.",
        "Peer 2 starts again, with empty memory, and joins.",
        "Peer 4 is new and asks to join.",
    ]


def test_many_operations_of_a_tick_are_one_mark() -> None:
    builder = build(
        *(OperationStarted(4, n, "create", f"k{n}", "v", 1, [1], 1) for n in range(1, 101)),
        read(101),
        tick(4),
    )
    assert texts(builder.full().marks) == [
        "100 creates start in this tick.",
        "A client asks peer 2 to read key k.",
    ]


def test_an_operation_that_does_not_succeed_is_marked() -> None:
    builder = build(
        OperationEnded(5, 1, "read", "k", None, 2, "timeout", 0, 0),
        OperationEnded(5, 2, "update", "k", "v", 2, "success", 2, 2),
        tick(5),
    )
    (mark,) = builder.full().marks
    assert mark.text == "The read of key k through peer 2 times out: too few replicas answered."
    assert mark.lane == "unserved"


def test_a_rejected_action_is_marked_with_its_reason() -> None:
    marks = build(ActionRejected(5, "AT 5 FAIL 3", "Peer 3 is down already.")).full().marks
    assert texts(marks) == ["Rejected: AT 5 FAIL 3. Peer 3 is down already."]


def test_many_detections_of_a_tick_are_one_mark() -> None:
    members = list(range(2, 203))
    events = [
        *group_of(203),
        MembersSuspected(5, [1] * 201, members),
        MembersSuspected(6, [3] * 201, members),
        *(PeerFailed(7, member, False) for member in members),
        MembersRemoved(8, [1] * 201, members),
        MembersRemoved(8, [203] * 201, members),
    ]
    found = [m for m in build(*events).full().marks if m.lane == "detection"]
    assert texts(found) == [
        "201 peers are suspected for the first time.",
        "201 peers are no longer listed by any live member.",
    ]


# --- large groups --------------------------------------------------------------------------------


def test_membership_events_may_hold_numpy_arrays(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ringscope.checking.history.membership_matrix._BATCH", 3)
    facts = [
        *group_of(4),
        PeerFailed(1, 4, False),
        tick(1),
        MembersSuspected(2, [1, 2, 3, 2], [4, 4, 4, 3]),
        tick(2),
        MembersTrusted(3, [2], [3]),
        MembersRemoved(3, [1, 2, 3], [4, 4, 4]),
        tick(3),
    ]
    arrays = [
        structs.replace(fact, observers=np.array(fact.observers), members=np.array(fact.members))
        if isinstance(fact, MembersJoined | MembersSuspected | MembersTrusted | MembersRemoved)
        else fact
        for fact in facts
    ]
    assert build(*arrays).full() == build(*facts).full()
    assert len(build(*facts).full().marks) == 4


def test_an_event_without_entries_changes_nothing() -> None:
    nothing = [kind(1, [], []) for kind in (MembersJoined, MembersSuspected, MembersRemoved)]
    assert build(*group_of(3), *nothing, tick(1)).full().series.listed == (6, 6)


@pytest.mark.parametrize(("rules", "verbs"), [(7, {"RESTART"}), (8, {"RESTART", "FORGET"})])
def test_stored_run_is_checked_by_its_stored_rules_version(rules, verbs) -> None:
    text = "MAX_NNB: 3\nTICKS: 160\nAT 20 CREATE k v\nAT 30 FAIL 2\nAT 30 FAIL 3\nAT 90 READ k\n"
    inputs = RunInputs("stored", text, 1, rules=rules)
    inputs.run([builder := HistoryBuilder(inputs.scenario.placement)])
    last = [change for change in builder.monitor.changes if change.name == "progress"][-1]
    assert {line.split()[0] for fix in last.cures for line in fix.lines} == verbs
