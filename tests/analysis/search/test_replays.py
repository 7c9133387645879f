"""A replay is decided when it arrives, and is a line from the tick of its original afterwards."""

import pytest

import ringscope as rs
from ringscope.analysis.search.parts import End, Phase, Start, Tactic, Target, Weather
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher, run_with_observers
from ringscope.simulation.scenario import parse_scenario


class Scribe(rs.Node):
    """It writes down all that it hears; two letters share each tick and link."""

    SCENARIO = "MAX_NNB: 3\nTICKS: 80"

    def tick(self):
        for page in (1, 2) if self.now % 7 == self.id else ():
            self.send(self.peers, "letter", text=(self.now, page))

    def on_letter(self, sender, text):
        self.disk.setdefault("heard", []).append((self.now, sender, text))


def simulated(node, fault, weather, monkeypatch):
    phase = Phase(Start(patience=9), Target("any"), fault, End(40, "next"))
    tactic = Tactic(50, [phase], weather._replace(replays=100))
    monkeypatch.setattr("ringscope.analysis.search.swarm.draw_tactic", lambda *_: tactic)
    swarm = RandomSchedules(rs.load(node), faults=["swarm"]).draw(1)
    cluster = Cluster(swarm.scenario, seed=1, trace=False, is_lean=True)
    swarm.run(cluster, EventDispatcher(()))
    return swarm, [peer.disk for peer in cluster.nodes]


@pytest.mark.slow
@pytest.mark.parametrize("weather", [Weather(), Weather(late=100, twice=100, jitter=3, loss=10)])
@pytest.mark.parametrize("fault", ["isolate", "stall", "lag", "pause", "crash"])
def test_scenario_line_of_a_message_replay_reproduces_the_same_deliveries(
    fault, weather, monkeypatch
):
    swarm, heard = simulated(Scribe, fault, weather, monkeypatch)
    assert {replay.number for replay in swarm.replayed} == {1, 2}
    again = Cluster(parse_scenario(swarm.as_scenario.text, "again"), seed=1)
    run_with_observers(again, EventDispatcher(()))
    assert [peer.disk for peer in again.nodes] == heard


@pytest.mark.parametrize(
    ("assumed", "has_replays"),
    [
        ({"loss": False}, True),
        ({"duplication": False}, False),
        ({"reordering": False}, False),
        ({"delay": 5}, False),
    ],
)
def test_messages_are_replayed_only_if_the_assumptions_allow(assumed, has_replays, monkeypatch):
    class Assuming(Scribe):
        assumes = rs.Assumptions(**assumed)

    swarm, _ = simulated(Assuming, "isolate", Weather(), monkeypatch)
    assert bool(swarm.replayed) == has_replays
