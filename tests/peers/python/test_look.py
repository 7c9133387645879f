"""How a node has its peers drawn, and that drawing changes nothing."""

import msgspec
import pytest

import ringscope as rs
from ringscope.analysis.stories.build import build_story
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.look_view import MAX_CELLS, MAX_DETAILED, CellView, TimerView
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import parse_with_node, scenario_of

NODE = """
from collections import defaultdict
from ringscope import Cell, Look, Node
class Mine(Node):
    def start(self):
        self.log, self.seen = [(1, "tea"), (2, "milk")], {"by": defaultdict(int)}
        self.after(10, self.wake)
        self.after(3, self.retry, "tea")
    def wake(self): self.say("I wake *up*.")
    def retry(self, key): pass
    def on_hello(self, sender): pass
"""


def scenario(methods="", peers=3, lines=""):
    text = f"MAX_NNB: {peers}\nSTARTS_PER_TICK: {peers}\nTICKS: 30\n{lines}"
    return parse_with_node(text, "mine", "mine.conf", from_source("mine", NODE + methods))


def look_of(body):
    return f"    def _look_(self): {body}\n"


def looks(*arguments, ticks=3, **settings):
    cluster = rs.Cluster(scenario(*arguments, **settings))
    for _ in range(ticks):
        cluster.step()
    return cluster.snapshot().looks


def test_without_a_look_timers_are_arcs_and_lists_are_cells():
    first, second, _ = looks(lines="AT 1 FAIL 2")
    assert (first.label, first.arc) == (None, TimerView("wake", 10, 8))
    assert first.timers == [TimerView("retry('tea')", 3, 1), first.arc]
    [log] = first.lists
    assert (log.title, log.cells[1]) == ("log", CellView(1, "2", "pink", hint="(2, 'milk')"))
    assert msgspec.json.encode(second) == b"{}"


def test_a_look_has_label_color_timer_arrows_and_cells():
    cells = '{"a": Cell(self.now, "red", hollow=True), 7: "plain"}'
    start = 'return Look(f"I am\\n{self.id}", "blue", timer=self.retry, arrow={3, 1}'
    look = looks(look_of(f"{start}, cells={cells})"))[1]
    assert (look.label, look.color, look.arrows) == (["I am", "2"], "blue", [1, 3])
    assert look.arc == TimerView("retry", 3, 1)
    assert look.row.cells == [CellView("a", "2", "red", True), CellView("7", "plain")]


def test_a_crashed_peer_keeps_only_its_cells_and_only_with_a_disk():
    methods = "    def retry(self, key): self.disk.update({key: 1} if self.id == 1 else {})\n"
    methods += look_of('return Look("up", "blue", cells=self.disk, title="Disk")')
    first, second, _ = looks(methods, lines="AT 5 FAIL 1\nAT 5 FAIL 2", ticks=7)
    assert (first.label, first.color, first.row.cells) == (None, None, [CellView("tea", "1")])
    assert msgspec.json.encode(second) == b"{}"
    blank, *_ = looks(methods, lines="AT 5 FAIL 1\nAT 6 RESTART 1", ticks=7)
    assert (blank.label, blank.row.cells) == (["up"], [])


def test_a_long_list_shows_its_end_and_a_large_group_only_labels():
    method = look_of('return Look("x" * 99, 1, cells=range(100))')
    cells = looks(method)[0].row.cells
    assert (len(cells), cells[-1]) == (MAX_CELLS, CellView(100, "99"))
    look = looks(method, peers=MAX_DETAILED + 1)[0]
    assert (look.label, look.color, look.row) == (["x" * 23 + "…"], "teal", None)


@pytest.mark.parametrize(
    ("body", "error"),
    [
        ("return 1 / 0", "ZeroDivisionError"),
        ("return 'leader'", "must return a Look, found leader"),
        ("return Look('', 'bleu')", "one of teal, blue"),
        ("return Look(timer=3)", "timer= must be a method"),
        ("return Look(arrow=4)", "cannot point at 4; the peers are numbered 1 to 3"),
        ("return Look(cells='abc')", "cells= must be a list or a dict"),
        ("self.send(1, 'hello')", "may only draw"),
        ("return Look(self.random.random())", "may only draw"),
    ],
)
def test_a_mistake_in_a_look_is_named_with_its_line(body, error):
    look = looks(look_of(body))[0]
    assert look.error.startswith("mine.py:12: ")
    assert error in look.error


def test_drawing_a_look_does_not_change_the_run():
    body = 'self.log.pop(); self.x = self.disk["x"] = 1; '
    body += 'return Look(self.seen["by"][self.store.get(1)])'
    watched, unseen = (rs.Cluster(scenario(look_of(body))) for _ in range(2))
    while not watched.finished:
        assert watched.step() == unseen.step()
        assert watched.snapshot().looks[0].label == ["0"]
    assert state_hash(watched) == state_hash(unseen)


def test_only_a_snapshot_calls_the_look(capsys):
    RunInputs.of(scenario(look_of('print("drawn")'))).run()
    assert capsys.readouterr().out == ""


def test_attributes_named_look_label_or_color_do_not_affect_drawing():
    methods = "    label = color = 'mine'\n    def look(self): raise SystemExit\n"
    assert looks(methods) == looks()


def test_a_notebook_class_can_define_a_look():
    class Mine(rs.Node):
        def _look_(self):
            return rs.Look(self.id)

    cluster = rs.Cluster(rs.run(Mine).scenario)
    cluster.step()
    assert cluster.snapshot().looks[0].label == ["1"]


def captions(scenario):
    *_, story = build_story(RunInputs.of(scenario).rerun())
    return [(step.tick, step.text.partition("\n")[0]) for step in story.steps]


def test_say_becomes_a_story_caption_without_markdown_formatting():
    assert captions(scenario())[1] == (
        11,
        "Peers 1, 2 and 3: “I wake \N{ASTERISK OPERATOR}up\N{ASTERISK OPERATOR}.”",
    )


@pytest.mark.slow
def test_the_story_of_raft_quotes_the_winners_of_both_elections():
    reported = captions(scenario_of(rs.load("raft").code))
    assert [text for _, text in reported if "I lead" in text or "crashes" in text] == [
        "Peer 5: “I have 3 votes, a majority, so I lead term 1.”",
        "Peer 5 crashes.",
        "Peer 3: “I have 3 votes, a majority, so I lead term 2.”",
    ]
    assert reported == sorted(reported, key=lambda caption: caption[0])
