"""A crash can be injected while a peer hands over its copies."""

import pytest
from tests.server.commands.test_branches import post

from ringscope.events import ActionRejected, PeerFailed
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario

#: Peer 3 stops in tick 103.
LEAVE = "MAX_NNB: 6\nTICKS: 120\nAT 40 CREATE a 1\nAT 100 LEAVE 3\n"


@pytest.mark.parametrize(("tick", "effect"), [(101, PeerFailed), (110, ActionRejected)])
def test_an_injected_crash_takes_effect_until_the_peer_has_left(client, tick, effect):
    run = post(client, "/api/runs", {"text": LEAVE, "paused": True, "tick": tick})["id"]
    info = post(client, f"/api/runs/{run}/actions", {"line": "FAIL 3"}, 200)
    cluster = Cluster(parse_scenario(info["conf"], "exported"))
    events = [event for _ in range(120) for event in cluster.step()]
    effects = [event for event in events if isinstance(event, PeerFailed | ActionRejected)]
    assert [(event.tick, type(event)) for event in effects] == [(tick, effect)]
