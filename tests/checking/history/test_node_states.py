"""Which attributes of a node count as its state, and when that state changes."""

import pytest
from tests.checking.history.made_up import exception, feed, start

from ringscope.checking.history.node_states import NodeStateTracker, StateChange
from ringscope.events import InvariantViolated, NodeChanged, NodeSaid


def track(*events):
    events = sorted([start(0, 1), start(0, 2), *events], key=lambda event: event.tick)
    return feed([NodeStateTracker()], events)


def sets(tick, peer=1, **attributes):
    return NodeChanged(tick, peer, attributes)


def series(name, values, every=10):
    return [sets(index * every, **{name: value}) for index, value in enumerate(values)]


@pytest.mark.parametrize(
    ("events", "states"),
    [
        (series("mode", "ab"), ["mode"]),
        (series("mode", "aa"), []),
        (series("mode", "abcdef"), ["mode"]),
        (series("mode", "abcdefg"), []),
        (series("mode", "ababab", every=1), ["mode"]),
        (series("mode", [None, "a", None, "a"], every=1), ["mode"]),
        ([sets(0, 1, mode="a"), sets(0, 2, mode="b")], []),
        (series("len(log)", [1, 2]), []),
        (series("leader", [1, 2, 1], every=8), ["leader"]),
        (series("leader", [1, 2, 1], every=7), []),
        (series("leader", [1, 2], every=1), ["leader"]),
        ([*series("leader", [1, 2]), *series("mode", "ab")], ["mode"]),
        ([sets(0, x="a", y="a", z="a"), sets(9, x="b", y="b", z="b")], ["x", "y"]),
        ([sets(0, x=1, y=1, z=1), sets(9, x=2, y=2, z=2)], ["x", "y"]),
        ([*series("mode", "ab"), *series("role", "ab"), NodeSaid(3, 1, "Hi.")], ["role"]),
    ],
)
def test_state_is_an_attribute_that_switches_among_a_few_values(events, states):
    assert track(*events).states == states


def test_value_holds_from_the_end_of_its_tick_until_the_peer_restarts():
    tracker = track(sets(3, term=1), sets(5, term=2), start(7, 1), start(9, 1), sets(9, term=0))
    values = [tracker.value("term", 1, time) for time in range(3, 11)]
    assert values == [None, 1, 1, 2, 2, None, None, 0]
    assert tracker.value("term", 2, 5) is None


@pytest.mark.parametrize(
    ("events", "changes"),
    [
        ([sets(20, role="b")], [(21, "b", 21, ["a"])]),
        ([sets(20, role="b"), sets(27, role="c")], [(28, "c", 21, ["a", "b"])]),
        ([sets(20, role="b"), sets(28, role="c")], [(21, "b", 21, ["a"]), (29, "c", 29, ["b"])]),
        ([sets(20, role="b"), sets(22, role="a")], []),
        ([sets(20, role="b"), start(22, 1), sets(22, role="a")], [(21, "b", 21, ["a"])]),
        ([start(20, 1), sets(20, role="b"), sets(23, role="c")], [(24, "c", 24, ["b"])]),
    ],
)
def test_short_lived_values_and_restarts_are_no_changes_of_state(events, changes):
    expected = [StateChange(time, 1, "role", *rest) for time, *rest in changes]
    assert track(sets(0, role="a"), *events).changes() == expected


def test_changes_of_several_peers_are_in_order_of_time():
    tracker = track(*series("role", "ab", every=30), sets(0, 2, role="a"), sets(20, 2, role="b"))
    assert [(change.time, change.peer) for change in tracker.changes()] == [(21, 2), (31, 1)]


def test_attributes_that_changed_with_a_state_end_with_those_that_name_the_peer():
    tracker = track(
        sets(0, role="follower", vote=0, term=3, size=5, timer=9),
        sets(19, size=6),
        sets(20, role="candidate", vote=1, term=4, timer=None),
        sets(22, role="leader"),
        sets(23, term=5),
    )
    [change] = tracker.changes()
    assert list(tracker.changed_with(change).items()) == [("term", 4), ("vote", 1)]


def test_errors_violations_and_sentences_are_collected():
    error = exception(4, 2)
    violation = InvariantViolated(5, "One leader")
    sentence = NodeSaid(6, 1, "Hi.")
    tracker = track(error, violation, sentence)
    assert tracker.errors == {(4, 2): error}
    assert (tracker.violations, tracker.narrations) == ([violation], [sentence])
