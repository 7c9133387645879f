"""The replay of a log that Ringscope wrote shows the same as the run itself."""

from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import read_log
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.events import (
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerStarted,
    ReplicaAnswered,
)
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.submissions.logs.logged_run import LoggedRun, reconstruct_run
from ringscope.grading.submissions.logs.replay import Replay
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario, load_scenario
from ringscope.simulation.snapshot import NOT_LISTED, Snapshot
from shortcuts import run

TESTCASES = Path(__file__).parents[4] / "testcases"


class Events:
    """Collects all events."""

    def __init__(self) -> None:
        self.all: list[AnyEvent] = []

    def on_event(self, event: AnyEvent) -> None:
        self.all.append(event)


def course(name: str) -> Scenario:
    return load_scenario(TESTCASES / f"{name}.conf")


@cache
def run_and_reconstruct(scenario: Scenario) -> tuple[list[AnyEvent], LoggedRun, HistoryBuilder]:
    """Run a scenario; return its events, the run reconstructed from its log, and its history."""
    log, events, history = (
        DebugLog(store=scenario.crud_test is not None),
        Events(),
        HistoryBuilder(),
    )
    run(scenario, observers=[log, events, history])
    return events.all, reconstruct_run(CourseLog(scenario.name, read_log(log.text()))), history


def facts(events: list[AnyEvent]) -> Iterator[tuple[object, ...]]:
    """Yield what both must agree on; a log does not distinguish failures from timeouts."""
    for event in events:
        match event:
            case MembersJoined(tick, observers, members) | MembersRemoved(tick, observers, members):
                for pair in zip(observers, members, strict=True):
                    if pair[0] != pair[1]:
                        yield type(event).__name__, tick, *map(int, pair)
            case PeerStarted() | PeerFailed():
                yield type(event).__name__, *event.__rich_repr__()
            case OperationStarted():
                yield "asked", event.tick, event.kind, event.key, event.value, event.coordinator
            case ReplicaAnswered():
                yield "answered", event.tick, event.transaction, event.kind, event.peer, event.ok
            case OperationEnded():
                how = {"timeout": "failure"}.get(event.outcome, event.outcome)
                yield "ended", event.tick, event.transaction, event.kind, event.coordinator, how


@pytest.mark.parametrize("name", COURSE_SCENARIOS)
@pytest.mark.slow
def test_events_reconstructed_from_a_log_equal_the_simulated_events(name: str) -> None:
    events, logged, _ = run_and_reconstruct(course(name))
    assert sorted(facts(list(logged.events)), key=repr) == sorted(facts(events), key=repr)
    assert logged.peers == 10


@pytest.mark.parametrize("name", COURSE_SCENARIOS)
@pytest.mark.slow
def test_operations_have_the_transactions_of_the_log(name: str) -> None:
    _, logged, history = run_and_reconstruct(course(name))
    replayed, simulated = Replay(logged).history.operations, history.full().operations
    assert [(op.transaction, op.answers, op.ended) for op in replayed] == [
        (op.transaction, op.answers, op.ended) for op in simulated
    ]


@pytest.mark.parametrize("name", ["msgdropsinglefailure", "update"])
@pytest.mark.slow
def test_snapshots_have_the_states_and_member_lists_of_the_run(name: str) -> None:
    scenario = course(name)
    _, logged, _ = run_and_reconstruct(scenario)
    replay = Replay(logged)
    cluster = Cluster(scenario)
    while cluster.tick < replay.run.ticks:
        cluster.step()
        if cluster.tick % 10 == 0:
            then, seen = cluster.snapshot(), replay.snapshot(cluster.tick)
            assert states(seen) == states(then)
            assert lists(seen) == lists(then)


def states(snapshot: Snapshot) -> list[str]:
    return [peer.state for peer in snapshot.peers]


def lists(snapshot: Snapshot) -> list[bool]:
    assert snapshot.ages is not None
    return [age != NOT_LISTED for age in snapshot.ages]


@pytest.mark.parametrize("name", ["create", "update", "delete"])
@pytest.mark.slow
def test_snapshots_have_the_holders_of_written_keys(name: str) -> None:
    scenario = course(name)
    _, logged, _ = run_and_reconstruct(scenario)
    replay, cluster = Replay(logged), Cluster(scenario)
    while cluster.tick < 130:
        cluster.step()
    then, seen = cluster.snapshot(), replay.snapshot(130)
    assert then.keys
    assert seen.keys
    assert {key.key: (key.value, sorted(key.holders)) for key in seen.keys} == {
        key.key: (key.value, sorted(key.holders)) for key in then.keys
    }


@pytest.mark.slow
def test_snapshots_do_not_depend_on_the_order_of_requests() -> None:
    _, logged, _ = run_and_reconstruct(course("update"))
    replay, other = Replay(logged), Replay(logged)
    forward = [replay.snapshot(tick) for tick in range(0, replay.run.ticks + 1, 37)]
    back = [other.snapshot(tick) for tick in range(0, replay.run.ticks + 1, 37)[::-1]]
    assert forward == back[::-1]


def test_snapshots_list_the_fields_that_logs_cannot_provide() -> None:
    _, logged, _ = run_and_reconstruct(course("read"))
    snapshot = Replay(logged).snapshot(100)
    assert snapshot.unknown == ("messages", "ages", "positions", "keys")
    assert not snapshot.messages.kinds
    assert {peer.suspected_by for peer in snapshot.peers} == {0}
