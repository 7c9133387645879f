"""Incidents: when faults and changes of peers began and ended, and what caused them."""

from ringscope.checking.history.incidents import IncidentTracker
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    FaultBegan,
    FaultEnded,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
)
from ringscope.simulation.faults.registry import parse_line


def track(*events: AnyEvent) -> IncidentTracker:
    """Return the incidents of a run that starts with peers 1 to 3."""
    tracker = IncidentTracker()
    starts = (PeerStarted(peer, peer, peer == 1) for peer in (1, 2, 3))
    for event in (RunStarted(0, "x", "", 1, 3, 100, ""), *starts, *events):
        tracker.on_event(event)
    return tracker


def ranges(tracker: IncidentTracker, peer: int) -> list[tuple[str, int, int | None]]:
    return [
        (incident.kind, incident.began, incident.ended)
        for incident in tracker.all
        if incident.peer == peer
    ]


def test_a_crash_lasts_until_the_peer_returns() -> None:
    tracker = track(PeerFailed(20, 2, False), PeerStarted(30, 2, False), PeerFailed(40, 2, False))
    assert ranges(tracker, 2) == [
        ("started", 2, 3), ("crashed", 20, 30), ("returned", 30, 31), ("crashed", 40, None),
    ]  # fmt: skip
    absences = {tick: tracker.absence(2, tick) for tick in (1, 19, 20, 29, 30, 39, 40, 99)}
    assert [tick for tick, absence in absences.items() if absence] == [20, 29, 40, 99]


def test_leaving_peer_is_absent_only_from_the_tick_after_its_departure() -> None:
    tracker = track(PeerLeaving(20, 2), PeerLeft(24, 2))
    assert ranges(tracker, 2) == [("started", 2, 3), ("leaving", 20, 25), ("left", 24, None)]
    assert tracker.absence(2, 24) is None
    assert tracker.absence(2, 25) is tracker.all[-1]


def test_crash_ends_the_leaving_incident_of_a_peer() -> None:
    tracker = track(PeerLeaving(20, 2), PeerFailed(22, 2, False))
    assert ranges(tracker, 2)[1:] == [("leaving", 20, 22), ("crashed", 22, None)]


def test_start_of_an_additional_peer_is_recorded_as_a_join() -> None:
    assert ranges(track(PeerStarted(20, 4, False)), 4) == [("joined", 20, 21)]


def test_a_fault_is_active_from_its_first_tick_until_before_its_end() -> None:
    split, loss = parse_line("AT 20 PARTITION 1 | 2,3"), parse_line("AT 25 DROP 0.5")
    tracker = track(
        FaultBegan(20, split, (1, 2, 3)), FaultBegan(25, loss, (1, 2, 3)), FaultEnded(30, split)
    )
    active = {tick: tracker.faults_during(tick, tick) for tick in (19, 20, 25, 29, 30)}
    assert [[incident.action for incident in some] for some in active.values()] == [
        [], [split], [split, loss], [split, loss], [loss],
    ]  # fmt: skip
    assert [incident.action for incident in tracker.faults_during(10, 40)] == [split, loss]
    assert tracker.faults[0].live == (1, 2, 3)


def test_peer_change_is_attributed_to_the_next_action_in_the_same_tick() -> None:
    crash, leave = parse_line("AT 20 FAIL 2"), parse_line("AT 20 LEAVE 3")
    tracker = track(
        PeerFailed(20, 2, False),
        ActionApplied(20, crash, False),
        PeerLeaving(20, 3),
        ActionApplied(20, leave, False),
        PeerLeft(22, 3),
        PeerStarted(30, 2, False),
        ActionApplied(31, parse_line("AT 31 RESTART 2"), False),
    )
    crashed, leaving, left, returned = tracker.all[3:]
    assert crashed.action == crash
    assert leaving.action == left.action == leave
    assert returned.action is None


def test_crashes_and_restarts_during_churn_are_attributed_to_the_churn() -> None:
    churn, loss = parse_line("AT 20 CHURN EVERY 9"), parse_line("AT 25 DROP 0.5")
    tracker = track(
        FaultBegan(20, churn, (1, 2, 3)),
        PeerFailed(29, 2, False),
        ActionApplied(29, loss, False),
        PeerStarted(38, 2, False),
        FaultEnded(40, churn),
        PeerFailed(41, 2, False),
    )
    assert [incident.action for incident in tracker.all if incident.began > 20] == [
        churn,
        churn,
        None,
    ]
