"""The marks, incidents, operations and updates of a history, on made-up events."""

import pytest
from tests.checking.history.made_up import (
    answer,
    applied,
    began,
    crash,
    exception,
    feed,
    group,
    healed,
    request,
    scenario_of,
    start,
    with_ticks,
    write,
)

from ringscope.checking.history import marks as marks_module
from ringscope.checking.history.incidents import IncidentTracker
from ringscope.checking.history.marks import MarkBuilder
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.operations import OperationTracker
from ringscope.checking.history.presence import Incarnation, Presence
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.events import (
    Hop,
    Interruption,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    NodeChanged,
    NodePrinted,
    OperationForwarded,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    TickEnded,
    _RepliesChanged,
)

WITHIN = Interruption("tick", "node.py:7", "ping", [1])
PLANNED_CRASH = "4 FAIL AFTER SENDING ping FROM 2"


def marks_of(events, outcome_texts=None):
    matrix = MembershipMatrix()
    incidents = IncidentTracker()
    builder = MarkBuilder(matrix, incidents, outcome_texts)
    return feed([matrix, incidents, builder], with_ticks([*group(), *events], 20)).marks


REMOVED = [MembersSuspected(6, [1], [3]), MembersRemoved(7, [1, 2], [3, 3])]
LISTED = MembersJoined(8, [1, 2], [3, 3])
REMOVED_AGAIN = [MembersSuspected(10, [2], [3]), MembersRemoved(11, [1, 2], [3, 3])]


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([PeerLeaving(5, 2), PeerLeft(6, 2)], "5 leaving"),
        ([crash(5, 2), applied("6 FORGET 2")], "5 crashed, 6 forgotten"),
        ([crash(5, 2), start(6, 2, keeps_store=True)], "5 crashed, 6 restarted-with-disk"),
        ([*REMOVED, LISTED, *REMOVED_AGAIN], "6 wrongly-suspected, 7 wrongly-removed"),
        ([crash(5, 3), *REMOVED, start(8, 3), LISTED, crash(9, 3), *REMOVED_AGAIN],
         "5 crashed, 6 suspected, 7 removed, 8 restarted, 9 crashed, 10 suspected, 11 removed"),
        ([crash(5, 2), *REMOVED, start(8, 2), LISTED, *REMOVED_AGAIN],
         "5 crashed, 6 wrongly-suspected, 7 wrongly-removed, 8 restarted"),
        ([began("4 DROP 0.1"), healed(6, "4 DROP 0.1"), began("6 DROP 0.2")],
         "4 fault-began, 6 fault-began"),
        ([began("4 DROP 0.1"), healed(6, "4 DROP 0.1"), began("7 DROP 0.2")],
         "4 fault-began, 6 fault-ended, 7 fault-began"),
        ([began("4 DROP 0.1"), healed(6, "4 DROP 0.1"), began("6 PAUSE 2")],
         "4 fault-began, 6 fault-ended, 6 fault-began"),
        ([began("4 DROP 0.1"), healed(6, "4 DROP 0.1"), crash(6, 2), began("6 DROP 0.2")],
         "4 fault-began, 6 fault-ended, 6 crashed, 6 fault-began"),
        ([began(PLANNED_CRASH), healed(6, PLANNED_CRASH)], "4 fault-began, 6 fault-ended"),
        ([began(PLANNED_CRASH), PeerFailed(6, 2, False, WITHIN), healed(6, PLANNED_CRASH)],
         "4 fault-began, 6 crashed"),
        ([exception(5, 1), exception(6, 2)], "5 exception, 6 exception"),
        ([exception(5, 1, limit="log"), exception(5, 2, limit="log")], "5 exception"),
        ([request(5, number, "read") for number in (1, 2, 3)], "5 started, 5 started, 5 started"),
        ([request(5, number, "read") for number in (1, 2, 3, 4)], "5 started"),
    ],
)  # fmt: skip
def test_timeline_has_one_mark_for_each_notable_change(events, expected):
    assert ", ".join(f"{mark.tick} {mark.kind}" for mark in marks_of(events)) == expected


def test_mark_of_a_detection_asks_why_about_the_state_after_its_tick():
    suspicions = MembersSuspected(6, [2, 1, 1], [3, 3, 2])
    removals = MembersRemoved(7, [3, 2, 1], [1, 3, 3])
    assert [(mark.peer, mark.by, mark.why) for mark in marks_of([suspicions, removals])] == [
        (3, 2, "suspect=3&by=2&tick=7"),
        (2, 1, "suspect=2&by=1&tick=7"),
        (3, 2, "removed=3&by=2&tick=8"),
    ]


@pytest.mark.parametrize(("limit", "counts"), [(2, [1, 1, 1, 1]), (1, [2, 2])])
def test_detections_share_a_mark_only_beyond_the_limit(monkeypatch, limit, counts):
    monkeypatch.setattr(marks_module, "_MAX_PEER_MARKS", limit)
    pairs = [1, 3, 1, 2], [2, 2, 3, 3]
    marks = marks_of([MembersSuspected(6, *pairs), MembersRemoved(7, *pairs)])
    assert [mark.count for mark in marks] == counts
    assert marks[0].why == "suspect=2&by=1&tick=7"
    assert marks[len(marks) // 2].why == "removed=2&by=1&tick=8"


def test_fault_of_a_peer_is_in_the_lane_of_peers():
    marks = marks_of([began("4 PAUSE 2"), began("5 DROP 0.1")])
    assert [(mark.lane, mark.peer, mark.detail, mark.why) for mark in marks] == [
        ("peer", 2, "PAUSE", "incident=4"), ("network", None, "DROP", "incident=5"),
    ]  # fmt: skip


def test_only_the_change_that_an_injected_action_made_is_marked_as_injected():
    events = [crash(5, 1), applied("5 FAIL 1"), PeerLeaving(5, 3), crash(5, 2)]
    events += [applied("5 FAIL 2", injected=True), applied("6 FORGET 2", injected=True)]
    assert [mark.injected for mark in marks_of(events)] == [False, False, True, True]


def test_mark_of_an_error_or_an_interrupted_handler_names_the_code():
    stop = exception(7, 3, limit="log")
    error, crashed, stopped = marks_of([exception(5, 1), PeerFailed(6, 2, False, WITHIN), stop])
    assert (error.file, error.line, error.detail) == ("node.py", 7, "tick")
    assert (crashed.detail, crashed.text) == ("tick", f"Peer 2 crashes {WITHIN.clause}.")
    assert stopped.brief == stop.brief


def test_outcome_is_marked_only_if_it_has_a_phrase_and_quotes_the_request():
    events = [request(5, 1, "add", request="add 3"), request(5, 2, "read")]
    events += [answer(7, 1, "add", "timeout"), answer(7, 2, "read", "failure")]
    marks = marks_of(events, {"timeout": "hangs"})
    assert [(mark.kind, mark.transaction, "add 3" in mark.text) for mark in marks] == [
        ("started", 1, True), ("started", 2, False), ("timeout", 1, True),
    ]  # fmt: skip
    assert marks[-1].text.endswith(" hangs.")


def incidents_of(*events):
    return feed([IncidentTracker()], [*group(), *events])


@pytest.mark.parametrize(
    ("events", "line", "first_absent"),
    [
        ([crash(6, 2)], None, 6),
        ([crash(6, 2), applied("6 FAIL 2")], "6 FAIL 2", 6),
        ([crash(6, 2), applied("6 LEAVE 1")], None, 6),
        ([crash(6, 2), applied("7 FAIL 1")], None, 6),
        ([applied("6 FAIL 1"), applied("6 FAIL 2"), crash(6, 2)], "6 FAIL 2", 6),
        ([applied("6 FAIL RANDOM"), applied("6 FAIL 2"), crash(6, 2)], "6 FAIL 2", 6),
        ([applied("6 FAIL 1"), applied("6 FAIL RANDOM"), crash(6, 2)], "6 FAIL RANDOM", 6),
        ([crash(6, 1), applied("6 FAIL RANDOM"), crash(6, 2)], None, 6),
        ([crash(5, 1), applied("6 FAIL RANDOM"), crash(6, 2)], "6 FAIL RANDOM", 6),
        ([applied("5 FAIL RANDOM"), crash(6, 2)], None, 6),
        ([began("4 CHURN EVERY 20"), exception(6, 2), crash(6, 2)], None, 7),
        ([began("4 CHURN EVERY 20"), healed(5, "4 CHURN EVERY 20"), crash(6, 2)], None, 6),
        ([exception(6, 2, peer_goes_on=True), crash(6, 2)], None, 6),
        ([began(PLANNED_CRASH), crash(6, 2)], None, 6),
        ([began("3 DROP 0.1"), began("3 FAIL AFTER SENDING ping FROM 1"), began(PLANNED_CRASH),
          PeerFailed(6, 2, False, WITHIN)], PLANNED_CRASH, 7),
    ],
)  # fmt: skip
def test_crash_names_its_line_and_a_crash_in_a_turn_keeps_that_turn(events, line, first_absent):
    incidents = incidents_of(*events)
    incident = incidents.last(2, 6, "crashed")
    assert incident.action == (line and applied(line).action)
    absences = [incidents.absence(2, tick) for tick in (first_absent - 1, first_absent)]
    assert absences == [None, incident]


def test_queries_of_incidents_include_their_last_tick():
    incidents = incidents_of(crash(5, 2), began("6 DROP 0.1"))
    assert [len(incidents.until(tick)) for tick in (4, 5, 6)] == [3, 4, 5]
    assert [incidents.last(2, tick, "started", "crashed").began for tick in (4, 5)] == [0, 5]


def test_incarnations_record_how_and_when_each_peer_started_and_stopped():
    presence = feed([Presence(scenario_of())], group())
    first = presence.incarnations[2]
    changes = crash(5, 2), start(6, 2), PeerLeaving(7, 3), PeerLeft(8, 3), start(9, 3)
    for event in changes:
        assert feed([presence], [event]).changed == event.tick
    assert first == Incarnation(0, "first", False, 0, stopped=5)
    assert list(presence.up.items())[1:] == [
        (2, Incarnation(6, "back", False, 6)), (3, Incarnation(9, "new", False, 9)),
    ]  # fmt: skip
    assert [peer for peer in (1, 2, 3) if presence.up[peer].has_lost_disk] == [2]
    assert (presence.roster, presence.down, presence.crashed) == ({1, 2, 3}, set(), set())
    assert [presence.remembers(2, tick) for tick in (5, 6)] == [False, True]


@pytest.mark.parametrize(("uses_disk", "since"), [(True, 0), (False, 6)])
def test_peer_remembers_through_a_restart_only_if_its_code_uses_the_disk(uses_disk, since):
    events = [*group(), crash(5, 2), start(6, 2, keeps_store=True)]
    incarnation = feed([Presence(scenario_of(uses_disk=uses_disk))], events).up[2]
    assert (incarnation.remembers_since, incarnation.has_lost_disk) == (since, False)


def test_path_of_an_operation_has_its_first_200_messages():
    hops = [OperationForwarded(tick, 1, 2, 3) for tick in range(201)]
    tracker = feed([OperationTracker()], [OperationForwarded(0, 9, 1, 2), request(0, 1, "read")])
    tracker.changed.clear()
    assert list(feed([tracker], hops).changed) == [1]
    assert tracker.take(1).path == tuple(Hop(tick, 2, 3) for tick in range(200))
    assert (tracker.operations, tracker.changed) == ({}, {})


def test_updates_of_a_history_add_up_to_all_its_lists():
    events = [*group(), *write(1, 1, "v", (2,)), crash(5, 2), NodePrinted(2, 1, "a")]
    events += [NodeChanged(tick, 1, {"term": tick}) for tick in (1, 2, 7)]
    builder = HistoryBuilder()
    assert builder.last_mark is None
    updates = []
    for event in with_ticks(events, 9):
        builder.on_event(event)
        if isinstance(event, TickEnded):
            updates.append(builder.changes())
    full = builder.full()
    for name in "marks", "attributes", "output", "damage":
        parts = tuple(item for update in updates for item in getattr(update, name))
        assert parts == getattr(full, name) != ()
    assert [update.series.start for update in updates] == list(range(9))
    assert builder.last_mark == full.marks[-1].tick


def test_series_counts_lost_messages_as_sent_and_starts_at_the_first_tick():
    series = feed([HistoryBuilder()], [TickEnded(7, sent=6, received=5, lost=1)]).full().series
    assert (series.start, series.sent, series.received, series.lost) == (7, (7,), (5,), (1,))


def periods_of(*events):
    history = feed([HistoryBuilder()], with_ticks([*group(), *events], 12)).full()
    return [(each.kind, each.began, each.ended, each.ending) for each in history.faults]


@pytest.mark.parametrize(
    ("events", "first", "ending"),
    [
        ([healed(8, "4 DROP 0.1 UNTIL 8"), began("8 DROP 0.2")], "4 DROP 0.1 UNTIL 8", "over"),
        ([healed(8, "4 DROP 0.1"), began("8 DROP 0.2")], "4 DROP 0.1", "replaced"),
        ([healed(8, "4 DROP 0.1"), began("8 PAUSE 1"), began("8 DROP 0.2")],
         "4 DROP 0.1", "replaced"),
        ([healed(8, "4 DROP 0.1"), began("8 PAUSE 1")], "4 DROP 0.1", "over"),
        ([healed(8, "8 DROP 0.1")], "8 DROP 0.1", "over"),
        ([crash(8, 2), healed(8, "4 PAUSE 2")], "4 PAUSE 2", "crashed"),
        ([crash(8, 3), healed(8, "4 PAUSE 2")], "4 PAUSE 2", "over"),
        ([crash(8, 2), healed(8, "4 SKEW 2 BY 3")], "4 SKEW 2 BY 3", "over"),
    ],
)  # fmt: skip
def test_period_of_a_lasting_fault_says_what_ended_it(events, first, ending):
    assert periods_of(began(first), *events)[0] == ("lasting", began(first).tick, 8, ending)


def test_reported_replies_change_an_operation():
    tracker = feed([OperationTracker()], [request(0, 1, "read")])
    tracker.changed.clear()
    replies = (Hop(1, 2, 1),)
    feed([tracker], [_RepliesChanged(1, [(1, replies, ()), (9, (), ())])])
    assert (list(tracker.changed), tracker.operations[1].replies) == ([1], replies)
