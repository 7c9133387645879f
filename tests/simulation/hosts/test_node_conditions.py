"""Invariants and liveness conditions are checked after each tick, on the running nodes."""

from types import SimpleNamespace

import numpy as np
import pytest

import ringscope as rs
from ringscope.events import EventuallyChanged, InvariantViolated
from ringscope.peers.python.conditions import NodeCondition
from ringscope.simulation.hosts.node_conditions import ConditionChecker, refute


def code_with(invariants=(), eventualities=()):
    return SimpleNamespace(
        invariants=[NodeCondition(f"safe {n}", check) for n, check in enumerate(invariants)],
        eventualities=[NodeCondition("live", check) for check in eventualities],
        locate=lambda error, function: ("tiny.py", 7),
    )


def runner(peer, is_overdue=False):
    node = rs.Node()
    node.id = peer
    return SimpleNamespace(node=node, is_overdue=lambda now: is_overdue, forget_reads=lambda: None)


@pytest.mark.parametrize(
    ("result", "as_invariant", "as_liveness"),
    [
        (True, None, None),
        (np.True_, None, None),
        (False, "", ""),
        (np.False_, "", ""),
        (None, None, ""),
        ([], "returned []", ""),
        (runner(4).node, "returned the node of peer 4", None),
        ("two leaders", "returned 'two leaders'", "returned 'two leaders'"),
        ((n for n in ()), "returned a generator", "returned a generator"),
    ],
)
def test_only_an_unambiguous_result_counts_as_true_or_false(result, as_invariant, as_liveness):
    condition = NodeCondition("text", lambda nodes: result)
    for is_invariant, expected in (True, as_invariant), (False, as_liveness):
        found = refute(code_with(), condition, [], None, is_invariant)
        assert expected in found if expected else found == expected


def test_a_condition_that_only_asserts_holds_unless_it_raises():
    def only_asserts(nodes):
        assert nodes

    condition = NodeCondition("text", only_asserts)
    assert refute(code_with(), condition, [1], None, False) is None
    assert refute(code_with(), condition, [], None, False).startswith("tiny.py:7: ")


def test_each_invariant_is_reported_only_at_its_first_violation():
    checker = ConditionChecker(
        code_with([lambda nodes: len(nodes) < 2, lambda nodes: len(nodes) < 3])
    )
    running = [runner(peer) for peer in (1, 2, 3)]
    assert [checker.check(size, running[:size], ()) for size in (1, 2, 3)] == [
        [], [InvariantViolated(2, "safe 0")], [InvariantViolated(3, "safe 1")],
    ]  # fmt: skip
    assert not checker


def test_a_liveness_condition_is_reported_at_first_and_at_each_change():
    checker = ConditionChecker(code_with([], [lambda nodes: True, lambda nodes: len(nodes) == 2]))
    one, two = [runner(1)], [runner(1), runner(2)]
    assert [checker.check(now, running, ()) for now, running in enumerate([one, one, two, []])] == [
        [EventuallyChanged(0, 0, True), EventuallyChanged(0, 1, False)],
        [],
        [EventuallyChanged(2, 1, True)],
        [],
    ]
    assert checker
    checker.forget()
    assert not checker


def test_without_running_nodes_only_an_invariant_about_crashed_nodes_is_checked():
    checker = ConditionChecker(code_with([lambda nodes: False, lambda nodes, crashed: False]))
    assert checker.check(5, [], ()) == [InvariantViolated(5, "safe 1")]


def test_a_condition_cannot_change_the_list_of_nodes_for_the_next_one():
    checker = ConditionChecker(code_with([lambda nodes: nodes.clear(), lambda nodes: bool(nodes)]))
    assert checker.check(5, [runner(1)], ()) == []


@pytest.mark.parametrize(
    ("invariant", "overdue", "paused", "is_exempt"),
    [
        (lambda nodes: len(nodes) < 2, [2], [2], True),
        (lambda nodes: len(nodes) < 2, [2], [], False),
        (lambda nodes: len(nodes) < 2, [], [2], False),
        (lambda nodes: len(nodes) < 2, [1], [2], False),
        (lambda nodes: False, [2], [2], False),
        (lambda nodes: False, [1, 2], [1, 2], True),
        (lambda nodes, paused: len(nodes) < 2 or paused != {2}, [2], [2], False),
    ],
)
def test_a_violation_is_exempt_if_it_needs_a_paused_peer_with_an_overdue_timer(
    invariant, overdue, paused, is_exempt
):
    checker = ConditionChecker(code_with([invariant]))
    events = checker.check(5, [runner(peer, peer in overdue) for peer in (1, 2)], paused)
    assert events == ([] if is_exempt else [InvariantViolated(5, "safe 0")])
    assert checker.has_exempted_pause == is_exempt
