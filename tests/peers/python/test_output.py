"""What a node says and prints, and how it reaches the page."""

import pytest

from ringscope import events
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.history import node_output
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.determinism import find_nondeterminism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import parse_with_node

TALKER = """
from ringscope import Node
class Talker(Node):
    def start(self):
        self.say("I am up.")
        self.after(self.id, self.speak)
    def speak(self):
        self.say(f"My timer\\n of {self.id} is due.")
        print("two\\nlines", self.id, end="")
"""


def scenario(source, peers=2):
    text = f"MAX_NNB: {peers}\nSTARTS_PER_TICK: {peers}\nTICKS: 10\n"
    return parse_with_node(text, "mine", "mine.conf", from_source("mine", source))


def on_the_page(source, peers=2):
    engine = RunEngine(RunInputs.of(scenario(source, peers)), "run")
    engine.report_prints()
    engine.finish()
    return engine.history()


def sentences(history):
    return [(mark.tick, mark.peer, mark.text) for mark in history.marks if mark.lane == "said"]


def test_peers_that_say_the_same_in_a_tick_share_a_mark():
    assert sentences(on_the_page(TALKER)) == [
        (0, None, "Peers 1 and 2: I am up."),
        (1, 1, "Peer 1: My timer of 1 is due."),
        (2, 2, "Peer 2: My timer of 2 is due."),
    ]


def test_printed_lines_reach_both_the_page_and_the_terminal(capsys):
    lines = [(line.tick, line.peer, line.text) for line in on_the_page(TALKER).output]
    assert lines == [(1, 1, "two"), (1, 1, "lines 1"), (2, 2, "two"), (2, 2, "lines 2")]
    assert capsys.readouterr().out == "two\nlines 1two\nlines 2"


def test_printed_output_affects_neither_determinism_nor_events():
    source = TALKER.replace('self.id, end=""', "object()")
    assert find_nondeterminism(scenario(source)) is None
    assert not any(type(event) is events.NodePrinted for event in simulated(source))


def simulated(source):
    ticks = RunInputs.of(scenario(source)).rerun().ticks()
    return [event for tick in ticks for event in tick.events]


def test_a_line_printed_before_an_exception_is_kept():
    source = TALKER.replace('end="")', 'end=""); 1 / 0')
    assert on_the_page(source, 1).output[-1].text == "lines 1"


def test_too_much_output_is_cut_off_with_a_note(monkeypatch):
    monkeypatch.setattr(node_output, "MAX_LINES", 3)
    monkeypatch.setattr(node_output, "MAX_SENTENCES", 1)
    history = on_the_page(TALKER)
    assert [line.peer for line in history.output] == [1, 1, 2, None]
    assert sentences(history)[1:] == [
        (1, None, "The peers have reported 1 sentences. Later sentences are not shown.")
    ]


def test_long_output_is_truncated_and_control_characters_are_replaced(capfd):
    source = TALKER.replace('print("two', 'print("\\x1b" + "x" * 20_000 + "two')
    first, second = on_the_page(source, 1).output
    assert first.text == " " + "x" * (node_output.MAX_WIDTH - 2) + "…"
    assert second.text == "… and more in this tick"


@pytest.mark.parametrize(
    ("bases", "body"),
    [
        ("Node", "def say(self, a, b): self.heard = a + b"),
        ("Node", "def __init__(self): self.say = lambda a, b: setattr(self, 'heard', a + b)"),
        ("Node, Mixin", "pass"),
        ("Mixin, Node", "pass"),
    ],
)
def test_a_node_can_override_say(bases, body):
    found = simulated(f"""
from ringscope import Node
class Mixin:
    def say(self, a, b): self.heard = a + b
class Old({bases}):
    {body}
    def start(self): self.say(1, 2)
""")
    assert [event.attributes["heard"] for event in found if type(event) is events.NodeChanged] == [
        3,
        3,
    ]
