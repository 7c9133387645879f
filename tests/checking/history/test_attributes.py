"""What the page learns of a user's node: its kinds, its attributes over time, and marks."""

import pytest

from ringscope import Node
from ringscope.analysis.runs.info import run_info
from ringscope.checking.history import attributes
from ringscope.checking.history.run_history import History, HistoryBuilder
from ringscope.peers.python.loading.code import from_class
from ringscope.simulation.inputs import RunInputs


class Heir(Node):
    """Peer 1 leads from tick 5 on; peer 2 raises in tick 8."""

    def start(self) -> None:
        self.role, self.term, self.beats = "follower", 0, 0

    def tick(self) -> None:
        self.beats += 1
        if (self.id, self.now) == (1, 5):
            self.role, self.term = "leader", 1
        assert (self.id, self.now) != (2, 8)

    def on_gossip(self, sender: int) -> None:
        pass

    def read(self, client: int, key: str) -> None:
        self.refuse(client)


def inputs(lines: str = "") -> RunInputs:
    text = f"NODE: {from_class(Heir).reference}\nMAX_NNB: 2\nSTARTS_PER_TICK: 2\nTICKS: 20\n"
    return RunInputs("heir", text + lines, 1)


def history(lines: str = "") -> History:
    """Return the whole history, which its parts must add up to."""
    builder, parts = HistoryBuilder(), []
    for _, _, events in inputs(lines).rerun(20).ticks():
        for event in events:
            builder.on_event(event)
        parts += builder.changes().attributes
    assert parts == list(builder.full().attributes)
    return builder.full()


def test_run_info_lists_the_operations_and_messages_of_a_node() -> None:
    node = run_info(inputs(), "r", 0, "paused").node
    assert node is not None
    assert (node.operations, node.messages) == (("read",), ["gossip"])
    assert (node.uses_ring, node.lists) == (False, None)
    assert run_info(RunInputs("store", "MAX_NNB: 3", 1), "r", 0, "paused").node is None


def test_attributes_of_a_peer_are_cleared_while_the_peer_is_down() -> None:
    changes = history("AT 10 FAIL 1\nAT 15 RESTART 1").attributes
    roles = [
        (change.tick, change.value)
        for change in changes
        if (change.peer, change.name) == (1, "role")
    ]
    assert roles == [(0, "follower"), (5, "leader"), (10, None), (15, "follower")]


def test_marks_of_a_node_report_roles_and_errors_without_mentioning_replicas() -> None:
    found = history("AT 10 READ tea\nAT 12 FAIL 1\nAT 14 RESTART 1 KEEP")
    marks = {mark.lane: mark for mark in found.marks}
    assert marks["role"].text == "Peer 1 becomes leader in term 1."
    assert (marks["error"].tick, marks["error"].peer) == (8, 2)
    assert marks["unserved"].text == "The read of key tea through peer 1 is refused."
    assert marks["peer"].text == "Peer 1 starts again, with its disk."


def test_change_limit_stops_recording_only_the_attribute_that_exceeds_the_limit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(attributes, "MAX_CHANGES", 6)
    found = history()
    assert found.cut_off == {"beats": 3}
    assert {change.name for change in found.attributes if change.tick >= 3} == {"role", "term"}


def test_only_the_first_attributes_are_recorded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attributes, "MAX_ATTRIBUTES", 2)
    assert {change.name for change in history().attributes} == {"role", "term"}
