"""Histories of keys: contradictions first, as known before any tick, with disturbances."""

import pytest

from ringscope.actions.operations import OperationKind
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.checking.properties.key_histories import (
    DISTURBANCES_LISTED,
    KeyHistories,
    KeyHistoryBuilder,
)
from ringscope.events import (
    AnyEvent,
    FaultBegan,
    FaultEnded,
    OperationEnded,
    OperationStarted,
    Outcome,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
)
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario import load_scenario
from shortcuts import run


class Operations:
    """Client operations at peer 1."""

    def __init__(self) -> None:
        self.events: list[OperationStarted | OperationEnded] = []

    def add(
        self,
        start: int,
        end: int,
        kind: OperationKind,
        key: str,
        value: str | None = None,
        outcome: Outcome = "success",
    ) -> None:
        """Add an operation from `start` to `end`."""
        transaction, written = len(self.events) // 2 + 1, None if kind == "read" else value
        self.events += (
            OperationStarted(start, transaction, kind, key, written, 1, (1, 2, 3), 2),
            OperationEnded(end, transaction, kind, key, value, 1, outcome, 3, 3),
        )

    def histories(self, key: str | None, tick: int, most: int = 50) -> KeyHistories:
        """Return the histories of its keys."""
        builder = KeyHistoryBuilder()
        for event in sorted(self.events, key=lambda event: event.tick):
            builder.on_event(event)
        return builder.histories(key, tick, most)


@pytest.fixture
def operations() -> Operations:
    """A read of key b returned an old value at tick 32; key a is linearizable."""
    operations = Operations()
    operations.add(10, 12, "create", "a", "one")
    operations.add(13, 14, "read", "a", "one")
    operations.add(15, 16, "read", "a", "one")
    operations.add(10, 12, "create", "b", "old")
    operations.add(20, 22, "update", "b", "new")
    operations.add(30, 32, "read", "b", "old")
    operations.add(40, 42, "read", "b", "new")
    return operations


def test_a_key_with_a_contradiction_comes_first(operations: Operations) -> None:
    b, a = operations.histories(None, 50).keys
    assert (b.key, b.operations, b.standing, b.since) == ("b", 4, "violated", 32)
    assert b.misplaced == (5, 6)
    assert b.text.startswith("Peer 1 read 'old' at tick 32")
    assert b.order == (4, 5)
    assert (a.key, a.standing, a.since, a.misplaced) == ("a", "holds", None, ())
    assert a.order == (1, 2, 3)


def test_the_requested_key_comes_first(operations: Operations) -> None:
    histories = operations.histories("a", 50, most=1)
    assert [history.key for history in histories.keys] == ["a"]
    assert histories.more_keys == 1
    assert operations.histories("unknown", 50).keys[0].key == "b"


def test_contradiction_does_not_appear_before_the_contradicting_result(
    operations: Operations,
) -> None:
    a, b = operations.histories(None, 32).keys
    assert (a.key, b.key) == ("a", "b")  # more operations come first
    assert (b.operations, b.standing, b.order) == (3, "holds", (4, 5))
    assert operations.histories(None, 10).keys == []


def test_later_operations_do_not_change_a_contradiction(operations: Operations) -> None:
    then = operations.histories(None, 33).keys[0]
    operations.add(60, 62, "delete", "b")
    operations.add(64, 66, "read", "b", "new")
    now = operations.histories(None, 70).keys[0]
    assert (now.text, now.since, now.misplaced) == (then.text, then.since, then.misplaced)
    assert now.operations == 6


def test_a_running_operation_may_explain_a_result() -> None:
    operations = Operations()
    operations.add(10, 12, "create", "a", "one")
    operations.add(20, 30, "delete", "a", outcome="failure")
    operations.add(22, 24, "read", "a", outcome="failure")
    [before], [after] = (operations.histories(None, tick).keys for tick in (30, 31))
    assert (before.standing, before.since) == ("holds", None)
    assert (after.standing, after.since) == ("violated", 30)


def test_key_history_reports_the_same_contradiction_as_the_consistency_property() -> None:
    scenario = load_scenario("testcases/partition.conf")
    history, keys = HistoryBuilder(scenario.placement), KeyHistoryBuilder()
    run(scenario, observers=[history, keys], trace=False)
    first = next(
        change
        for change in history.full().properties
        if (change.name, change.standing) == ("consistency", "violated")
    )
    worst = keys.histories(None, scenario.ticks).keys[0]
    assert (worst.key, worst.since) == (first.key, first.tick - 1)
    assert worst.text in first.text


# --- disturbances ---------------------------------------------------------------------------------


def disturb(*events: AnyEvent, tick: int = 100) -> KeyHistories:
    builder = KeyHistoryBuilder()
    for event in (RunStarted(0, "x", "", 1, 3, 100, ""), *events):
        builder.on_event(event)
    return builder.histories(None, tick)


def test_a_fault_is_a_disturbance_from_its_begin_to_its_end() -> None:
    fault = parse_line("AT 20 PARTITION 1 | 2,3 UNTIL 40")
    events = FaultBegan(20, fault, (1, 2, 3)), FaultEnded(40, fault)
    [found] = disturb(*events).disturbances
    assert (found.since, found.until, found.does, found.peer) == (20, 40, "cuts", None)
    assert found.says == "the network is split: 1 | 2,3"
    [found] = disturb(*events, tick=30).disturbances
    assert found.until is None
    assert disturb(*events, tick=20).disturbances == []


def test_disturbance_of_a_single_peer_names_the_peer() -> None:
    [found] = disturb(FaultBegan(20, parse_line("AT 20 PAUSE 3"), (1, 2, 3))).disturbances
    assert (found.does, found.peer, found.until) == ("stops", 3, None)


def test_crashes_leaves_and_joins_are_disturbances_but_not_the_first_starts() -> None:
    found = disturb(
        *(PeerStarted(peer, peer, peer == 1) for peer in (1, 2, 3)),
        PeerFailed(20, 2, False),
        PeerStarted(30, 2, False),
        PeerLeaving(40, 3),
        PeerLeft(44, 3),
        PeerStarted(50, 4, False),
    ).disturbances
    assert [(outage.says, outage.since, outage.until) for outage in found] == [
        ("peer 2 is down", 20, 30),
        ("peer 2 comes back", 30, 31),
        ("peer 3 leaves", 40, 45),
        ("peer 4 joins", 50, 51),
    ]


def test_only_the_last_disturbances_are_listed() -> None:
    crashes = [PeerFailed(tick, tick, False) for tick in range(1, DISTURBANCES_LISTED + 9)]
    found = disturb(*crashes, tick=1000).disturbances
    assert len(found) == DISTURBANCES_LISTED
    assert found[-1].since == crashes[-1].tick
