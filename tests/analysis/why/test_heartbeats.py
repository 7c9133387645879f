"""How heartbeats spread."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from tests.checking.history.runs import run_of, scenarios

from ringscope.analysis.why.detection import HeartbeatHistory
from ringscope.checking.history.message_tracker import MessageTracker, TracedMessage, on_layer
from ringscope.peers.membership.registry import PROTOCOLS


@pytest.mark.slow
@settings(max_examples=10)
@given(text=scenarios, member=st.integers(1, 6), seed=st.integers(0, 99))
def test_every_known_heartbeat_has_a_route_of_messages(text: str, member: int, seed: int) -> None:
    rerun = run_of(text, seed)
    heartbeats = HeartbeatHistory(member, PROTOCOLS[rerun.scenario.membership])
    tracker = MessageTracker(on_layer("membership"))
    messages: list[TracedMessage] = []
    for tick in rerun.ticks(traced=range(rerun.until)):
        heartbeats.on_tick(tick)
        messages += tracker.on_tick(tick).sent
    for tick in range(40, rerun.until, 23):
        for observer in range(1, heartbeats.peers(tick) + 1):
            value = heartbeats.known(observer, tick)
            if observer == member or value < 0:
                continue
            route = heartbeats.route(messages, observer, tick)
            assert route, f"peer {observer} knows {value} at tick {tick} from no message"
            assert route[0].source == member
            assert route[-1].target == observer
            for message, after in zip(route, [*route[1:], None], strict=True):
                assert heartbeats.carried(message) == value
                assert message.arrival is not None
                assert heartbeats.known(message.target, message.arrival) == value
                if after is not None:
                    assert after.source == message.target
                    assert after.tick >= message.arrival


def test_the_heartbeat_of_a_suspected_member_is_not_sent() -> None:
    rerun = run_of("MAX_NNB: 4\nTICKS: 60\nSTARTS_PER_TICK: 4\nAT 20 FAIL 2\n")
    heartbeats = HeartbeatHistory(2, PROTOCOLS["GOSSIP"])
    for tick in rerun.ticks():
        heartbeats.on_tick(tick)
    since = heartbeats.known_since(1, 40)
    assert heartbeats.reported(1, since + 10) == heartbeats.known(1, 40)
    assert heartbeats.reported(1, since + 11) < 0
