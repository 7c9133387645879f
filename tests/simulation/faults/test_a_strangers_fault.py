"""A fault that somebody else defines, here, works everywhere without touching another file."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.server.conftest import application

from models.scenarios import scenario_of
from ringscope.actions.param_types import LinkSet, Peer, Until
from ringscope.analysis.why.detection import WhyDetection
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.emulnet.effect import CUT, Effect
from ringscope.events import AnyEvent, FaultBegan, FaultEnded
from ringscope.server.web.factory import Config
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import NetworkFault, Peers
from ringscope.simulation.faults.registry import VERBS, register
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.scenario import conf_words


class Mute(NetworkFault):
    """Nobody hears the peer, and it hears everybody. It simulates a broken transmitter."""

    peer: Peer
    until: Until = None

    title = "Mute peer"
    says, ended = "nobody hears peer {peer}", "Peer {peer} is heard again."

    def effect(self, peers: Peers) -> Effect:
        return Effect(outcome=CUT, links=LinkSet((self.peer,), None))


LINE = "AT 60 MUTE 3 UNTIL 90"


@pytest.fixture(autouse=True)
def registered() -> Iterator[None]:
    register(Mute)
    yield
    del VERBS[Mute.verb()]


def events() -> list[AnyEvent]:
    cluster = Cluster(parse_scenario(f"MAX_NNB: 6\nTICKS: 120\n{LINE}\n", "mute"))
    found = []
    while not cluster.finished:
        found += cluster.step()
    return found


def test_custom_fault_is_parsed_from_a_conf_and_printed_back() -> None:
    [fault] = parse_scenario(f"MAX_NNB: 6\n{LINE.lower().replace('at', 'AT')}\n", "x").timeline
    assert fault == Mute(60, 3, until=90)
    assert str(fault) == LINE


def test_invalid_line_of_a_custom_fault_is_explained() -> None:
    with pytest.raises(ScenarioError, match="MUTE needs a peer from 1 to 6, found '7'; write MUTE"):
        parse_scenario("MAX_NNB: 6\nAT 60 MUTE 7\n", "x")


@pytest.mark.slow
def test_custom_fault_appears_in_the_palette_and_in_editor_completion(tmp_path: Path) -> None:
    with application(Config(tmp_path)) as client:
        faults = client.get("/api/faults").json
    assert faults is not None
    [form] = [entry for entry in faults if entry["words"] == "MUTE"]
    assert (form["title"], form["does"], form["ends"]) == ("Mute peer", "cuts", "HEAL")
    assert [field["kind"] for field in form["fields"]] == ["peer", "until"]
    assert form["paragraph"].startswith("Nobody hears the peer")
    [word] = [word for word in conf_words() if word.word == "MUTE"]
    assert word.example == "MUTE 3 or MUTE 3 UNTIL 200"


def test_custom_fault_begins_and_ends_at_its_ticks() -> None:
    reported = [event for event in events() if isinstance(event, FaultBegan | FaultEnded)]
    assert [(event.tick, event.fault) for event in reported] == [
        (60, Mute(60, 3, 90)),
        (90, Mute(60, 3, 90)),
    ]


def test_custom_fault_appears_in_snapshots_and_on_the_timeline() -> None:
    cluster = Cluster(scenario_of(6), actions=[Mute(60, 3)])
    while cluster.tick <= 60:
        cluster.step()
    [view] = cluster.snapshot().faults
    assert (view.title, view.says, view.does) == ("Mute peer", "nobody hears peer 3", "cuts")
    assert [(links.sources, links.targets) for links in view.links] == [([3], [])]
    historian = HistoryBuilder()
    for event in events():
        historian.on_event(event)
    texts = [mark.text for mark in historian.full().marks]
    assert "From now on, nobody hears peer 3." in texts
    assert "Peer 3 is heard again." in texts


def test_why_names_a_custom_fault_as_the_cause() -> None:
    scenario = parse_scenario(f"MAX_NNB: 6\nTICKS: 120\n{LINE}\n", "mute")
    reported = WhyDetection("suspect", 1, 3).answer(RunInputs.of(scenario).rerun(120))
    assert LINE in reported.answer
    assert f"Starting at tick 60, nobody hears peer 3 ({LINE})." in [
        step.text for step in reported.steps
    ]
