"""Past states are exact: each has the hash that it had when it was live."""

import random

import pytest
from tests.server.conftest import RecordingListener, VirtualTime, session_of, stored

from ringscope.server.limits import ServerLimits
from ringscope.server.runs.session import Session
from ringscope.simulation.scenario import shipped

#: Past states that are read of each scenario.
STATES = 25
INJECTED = {60: "FAIL 4", 70: "CLOG BETWEEN 1 AND 2 UNTIL 95", 80: "PAUSE 3", 90: "RESUME 3"}


def live_hashes(
    session: Session, stride: int = 1, injected: dict[int, str] | None = None
) -> list[str]:
    """Play a session to its end; return the hash of the state after every `stride` ticks."""
    hashes = [session.state_hash()]
    while session.tick < session.ticks:
        if line := (injected or {}).get(session.tick):
            session.act(line, ServerLimits())
        session.step(min(stride, session.ticks - session.tick))
        hashes.append(session.state_hash())
    return hashes


def past_hashes(session: Session, ticks: list[int]) -> dict[int, str]:
    """Read the hashes after these ticks in a random order."""
    random.Random(7).shuffle(ticks)
    return {tick: session.state_hash(tick) for tick in ticks}


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(set(shipped()) - {"large-group"}))
def test_a_past_state_has_the_hash_it_had_when_it_was_live(
    name: str, time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(stored(shipped()[name].read_text()), time.runtime, listener)
    stride = session.ticks // STATES
    hashes = live_hashes(session, stride)
    ticks = [min(number * stride, session.ticks) for number in range(len(hashes))]
    assert past_hashes(session, list(ticks)) == dict(zip(ticks, hashes, strict=True))
    session.close()


@pytest.mark.slow
@pytest.mark.parametrize("computed", ["in the server process", "in a worker process"])
def test_every_past_state_of_a_run_with_injected_actions_matches_its_live_hash(
    computed: str, time: VirtualTime, listener: RecordingListener, monkeypatch: pytest.MonkeyPatch
) -> None:
    if computed == "in a worker process":
        monkeypatch.setattr("ringscope.server.limits.MAX_LOCAL_PEERS", 5)
    text = "MAX_NNB: 6\nTICKS: 130\nAT 40 CREATE k v\nAT 75 READ k\nAT 100 DROP 0.3\n"
    session = session_of(stored(text), time.runtime, listener)
    hashes = live_hashes(session, injected=INJECTED)
    all_ticks = list(range(len(hashes)))
    assert past_hashes(session, all_ticks) == dict(enumerate(hashes))
    assert len(set(hashes)) == len(hashes), "the states of all ticks differ"
    session.close()


def test_an_action_injected_later_does_not_change_the_past(
    time: VirtualTime, listener: RecordingListener
) -> None:
    """The checkpoints from an earlier read do not have the new action."""
    session = session_of(stored("MAX_NNB: 6\nTICKS: 130\n"), time.runtime, listener)
    session.step(60)
    before = past_hashes(session, list(range(0, 61, 5)))
    session.act("FAIL 2", ServerLimits())
    session.step(60)
    live = session.state_hash()
    assert past_hashes(session, list(before)) == before
    session.step()
    assert session.state_hash(120) == live
    session.close()
