"""One run, one recording: in any process, with or without a compiler, watched or not."""

import hashlib
import os
import subprocess
import sys

import msgspec
import pytest

from ringscope.actions.operations import Create, Read
from ringscope.events import (
    ActionRejected,
    AnyEvent,
    FaultBegan,
    MessagesCounted,
    MessagesHeld,
    MessagesReleased,
    MessagesSent,
    to_json_value,
)
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import (
    Clog,
    Delay,
    Drop,
    Duplicate,
    Flap,
    Partition,
    Reorder,
)
from ringscope.simulation.faults.peers import Churn, Fail, Pause, Slow
from ringscope.simulation.scenario import Scenario, load_scenario, parse_scenario, shipped

#: What a run without a trace leaves out.
MESSAGE_EVENTS = (MessagesSent, MessagesCounted, MessagesHeld, MessagesReleased)

EVENTFUL = """\
MAX_NNB: 9
DROP_MSG: 1
MSG_DROP_PROB: 0.1
CRUD_TEST: UPDATE
TICKS: 320
AT 60 PARTITION 1,2,3 | 4,5,6,7,8,9 UNTIL 80
AT 110 LEAVE 2
AT 120 FAIL 3
AT 160 RESTART 3
AT 170 JOIN 10
AT 180 DELETE absent
AT 190 DELAY 1-4 FROM 1-3 TO ALL UNTIL 260
AT 190 DUPLICATE 0.3 UNTIL 260
AT 190 REORDER 0.3 UNTIL 260
AT 195 CLOG BETWEEN 4 AND OTHERS UNTIL 215
AT 195 DROP 0.2 FROM 5 TO OTHERS UNTIL 240
AT 200 FLAP 6 DOWN 5 UP 7 UNTIL 260
AT 205 PAUSE 7 UNTIL 225
AT 210 SLOW 8 EVERY 3 UNTIL 260
AT 220 PARTITION RING UNTIL 235
AT 226 FAIL 9
AT 236 RESTART 9 KEEP
AT 240 CHURN EVERY 9 UNTIL 280
AT 266 CREATE "last one" value
"""

DIGEST_OF_A_RUN = f"""
import sys
sys.path[:0] = {sys.path!r}
from test_determinism import EVENTFUL, digest
from ringscope.simulation.scenario import parse_scenario
print(digest(parse_scenario(EVENTFUL, "eventful")))
"""


def events_of(scenario: Scenario, **options: object) -> list[AnyEvent]:
    cluster = Cluster(scenario, **options)  # type: ignore[arg-type]
    events: list[AnyEvent] = []
    while not cluster.finished:
        events += cluster.step()
    return events


def digest(scenario: Scenario) -> str:
    return hashlib.sha256(
        msgspec.json.encode(events_of(scenario), enc_hook=to_json_value)
    ).hexdigest()


@pytest.fixture(scope="module")
def scenario() -> Scenario:
    return parse_scenario(EVENTFUL, "eventful")


@pytest.mark.slow
@pytest.mark.parametrize(
    "environment",
    [{"PYTHONHASHSEED": "1"}, {"PYTHONHASHSEED": "2", "NUMBA_DISABLE_JIT": "1"}],
    ids=lambda environment: "-".join(environment),
)
def test_another_process_computes_the_same_run(
    scenario: Scenario, environment: dict[str, str]
) -> None:
    output = subprocess.run(
        [sys.executable, "-c", DIGEST_OF_A_RUN],
        env=os.environ | environment,
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    assert output.strip() == digest(scenario)


def test_sample_scenario_exercises_many_faults_and_has_no_rejected_action(
    scenario: Scenario,
) -> None:
    events = events_of(scenario)
    begun = {type(event.fault) for event in events if isinstance(event, FaultBegan)}
    assert begun >= {Churn, Clog, Delay, Drop, Duplicate, Flap, Partition, Pause, Reorder, Slow}
    assert {type(event) for event in events} >= {MessagesHeld, MessagesReleased}
    assert not any(isinstance(event, ActionRejected) for event in events)


@pytest.mark.slow
def test_seeds_make_different_runs(scenario: Scenario) -> None:
    assert events_of(scenario, seed=1) != events_of(scenario, seed=2)


@pytest.mark.slow
def test_taking_snapshots_does_not_change_the_events(scenario: Scenario) -> None:
    watched = Cluster(scenario)
    events: list[AnyEvent] = []
    while not watched.finished:
        events += watched.step()
        watched.snapshot()
    assert events == events_of(scenario)


@pytest.mark.slow
def test_without_a_trace_only_the_message_events_are_missing(scenario: Scenario) -> None:
    traced = [event for event in events_of(scenario) if not isinstance(event, MESSAGE_EVENTS)]
    assert traced == events_of(scenario, trace=False)


@pytest.mark.slow
def test_interactive_session_replays_from_its_actions(scenario: Scenario) -> None:
    live = Cluster(scenario)
    events: list[AnyEvent] = []
    done = []
    while not live.finished:
        if live.tick == 95:
            done.append(live.inject(Fail(0, 5)))
            done.append(live.inject(Create(0, "by hand", "value")))
        if live.tick == 205:
            done.append(live.inject(Read(0, "by hand")))
        events += live.step()
    assert [action.tick for action in done] == [95, 95, 205]
    assert events == events_of(scenario, actions=done)


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(set(shipped()) - {"large-group"}))
def test_advancing_many_ticks_at_once_equals_stepping_tick_by_tick(name: str) -> None:
    """Also when somebody looks in between."""
    scenario = load_scenario(shipped()[name])
    batched, other = Cluster(scenario, trace=False), Cluster(scenario, trace=False)
    while not batched.finished:
        events = batched.advance(min(batched.tick + 150, batched.ticks))
        for tick in range(other.tick, batched.tick):
            there = other.step()
            here = [event for event in events if event.tick == tick]
            assert here == there
        assert batched.snapshot() == other.snapshot()
        assert state_hash(batched) == state_hash(other)
