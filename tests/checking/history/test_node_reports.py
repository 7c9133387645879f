"""What users' nodes print, say and raise, and the roles that they take."""

import pytest
from tests.checking.history.made_up import crash, exception, feed, start, with_ticks

from ringscope.checking.history import node_output
from ringscope.checking.history.attributes import AttributeTracker
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.history.node_output import OutputTracker, PrintedLine
from ringscope.checking.history.observations import Observations
from ringscope.events import InvariantViolated, NodeChanged, NodePrinted, NodeSaid, PeerLeft


def marks_of(tracker_class, events):
    marks = []
    feed([tracker_class(marks)], with_ticks(events))
    return [(mark.tick, mark.kind, mark.peer, mark.count, mark.detail) for mark in marks]


def test_peers_that_say_the_same_in_one_tick_share_a_mark():
    said = [(1, 2, "yes"), (1, 3, "yes"), (1, 3, "yes"), (1, 1, "no"), (2, 3, "yes")]
    assert marks_of(OutputTracker, [NodeSaid(*fields) for fields in said]) == [
        (1, "said", None, 2, "yes"), (1, "said", 1, 1, "no"), (2, "said", 3, 1, "yes"),
    ]  # fmt: skip


@pytest.mark.parametrize("ticks", [(1, 1, 1, 1), (1, 2, 3, 4)])
def test_one_note_replaces_the_sentences_beyond_the_limit(monkeypatch, ticks):
    monkeypatch.setattr(node_output, "MAX_SENTENCES", 2)
    said = [NodeSaid(tick, 1, text) for tick, text in zip(ticks, "abcd", strict=True)]
    assert [mark[1] for mark in marks_of(OutputTracker, said)] == ["said", "said", "said-no-more"]


def test_one_note_replaces_the_printed_lines_beyond_the_limit(monkeypatch):
    monkeypatch.setattr(node_output, "MAX_LINES", 2)
    lines = feed([OutputTracker([])], [NodePrinted(tick, 3, "a\tb") for tick in range(5)]).lines
    assert lines[:2] == [PrintedLine(0, 3, "a   b"), PrintedLine(1, 3, "a   b")]
    assert [(line.tick, line.peer) for line in lines[2:]] == [(2, None)]


def test_printed_line_is_visibly_shortened_beyond_300_characters():
    printed = [NodePrinted(1, 1, "x" * width) for width in (300, 301)]
    whole, shortened = feed([OutputTracker([])], printed).lines
    assert whole.text == "x" * 300
    assert len(shortened.text) <= 300
    assert not shortened.text.endswith("x")


def test_stop_of_a_run_is_one_error_although_every_peer_reports_it():
    error = exception(3, 1)
    violation = InvariantViolated(4, "One leader")
    stops = [exception(5, peer, limit="messages") for peer in (2, 3)]
    errors = feed([NodeErrors()], [error, violation, *stops])
    assert (errors.events, errors.stop) == ([error, violation, stops[0]], stops[0])
    assert errors.text.startswith(f"{error.text} 2 more errors")
    assert errors.text.endswith("tick 5.")


def test_text_of_errors_is_the_first_one_and_the_number_of_the_others():
    first, second = exception(3, 1), exception(4, 2)
    assert NodeErrors().text == ""
    assert feed([NodeErrors()], [first]).text == first.text
    assert feed([NodeErrors()], [first, second]).text == f"{first.text} 1 more error followed."


def test_notes_of_one_kind_about_one_line_are_one_observation():
    notes = [
        NodeSaid(1, 2, "Cut.", "truncated", "a.c:1"),
        NodeSaid(2, 2, "Cut.", "truncated", "a.c:2"),
        NodeSaid(3, 2, "Full.", "overflow", "a.c:1"),
        NodeSaid(4, 1, "Cut.", "truncated", "a.c:1"),
        NodeSaid(5, 2, "Cut.", "truncated", "a.c:1"),
        NodeSaid(6, 3, "The program's own sentence."),
    ]
    expected = [(notes[0], [2, 1]), (notes[1], [2]), (notes[2], [2])]
    assert feed([Observations()], notes).all == expected


def become(tick, role, peers=(1,), **attributes):
    return [NodeChanged(tick, peer, {"role": role, **attributes}) for peer in peers]


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        (become(5, "follower", term=2), []),
        (become(5, 7), []),
        (become(5, "leader"), [(1, 1, "leader")]),
        (become(5, "leader", term=2), [(1, 1, "leader in term 2")]),
        (become(5, "voter", (1, 2, 3)), [(1, 1, "voter"), (2, 1, "voter"), (3, 1, "voter")]),
        (become(5, "voter", (1, 2, 3, 4)), [(None, 4, "voter")]),
        ([crash(3, 1), start(5, 1), *become(5, "leader")], []),
    ],
)
def test_new_role_is_marked_unless_it_is_the_first_since_the_start(events, expected):
    marks = marks_of(AttributeTracker, [*become(0, "follower", (1, 2, 3, 4)), *events])
    assert marks == [(5, "role", *mark) for mark in expected]


def test_attributes_become_null_when_their_peer_leaves():
    tracker = feed([AttributeTracker([])], [*become(0, "a", (1, 2)), PeerLeft(4, 2)])
    changes = [(change.tick, change.peer, change.name, change.value) for change in tracker.changes]
    assert changes == [(0, 1, "role", "a"), (0, 2, "role", "a"), (4, 2, "role", None)]


def test_recorded_attribute_stays_recorded_once_the_limit_of_attributes_is_reached():
    many = NodeChanged(0, 1, {f"a{number}": 0 for number in range(21)})
    changes = feed([AttributeTracker([])], [many, NodeChanged(1, 1, {"a20": 1, "a0": 1})]).changes
    assert [change.name for change in changes] == [f"a{number}" for number in (*range(20), 0)]
