"""The numbers that follow from a node's `assumes`, `tolerates` and `recovers_within`."""

import pytest

from ringscope.peers.python.assumptions import Assumptions, Recovery, choose_crash

#: The size of a group, and the largest number of peers that is less than half of it.
MINORITIES = [(1, 0), (2, 0), (3, 1), (4, 1), (5, 2), (6, 2), (10, 4)]


@pytest.mark.parametrize(("peers", "minority"), MINORITIES)
def test_minority_is_less_than_half_of_the_group(peers, minority):
    assert Assumptions(crashes="minority").most_crashed(peers) == minority
    assert Recovery(tolerates="minority").may_be_down(peers) == minority


@pytest.mark.parametrize(("crashes", "most"), [(None, 6), (0, 0), (4, 4)])
def test_all_peers_may_crash_unless_the_node_assumes_a_number(crashes, most):
    assert Assumptions(crashes=crashes).most_crashed(6) == most


@pytest.mark.parametrize(("tolerates", "most"), [(0, 0), (2, 2), (3, 2), (9, 2)])
def test_recovery_needs_at_least_one_running_peer(tolerates, most):
    assert Recovery(tolerates=tolerates).may_be_down(3) == most


@pytest.mark.parametrize(("allowed", "wanted", "nearest"), [
    (None, 1, 1), (None, 50, 50),
    (4, 3, 4), (4, 5, 4),
    ((3, 7), 2, 3), ((3, 7), 5, 5), ((3, 7), 8, 7),
    ((3, None), 2, 3), ((3, None), 50, 50),
])  # fmt: skip
def test_group_gets_the_nearest_size_that_the_node_allows(allowed, wanted, nearest):
    assert Assumptions(peers=allowed).nearest_size(wanted) == nearest


@pytest.mark.parametrize(("assumed", "peers", "crashed"), [
    (Assumptions(), 10, 4),
    (Assumptions(), 3, 3),
    (Assumptions(reliable=[1, 4]), 10, 6),
    (Assumptions(reliable=[3]), 3, 2),
    (Assumptions(reliable=[1, 2]), 2, None),
    (Assumptions(crashes=0), 10, None),
    (Assumptions(crashes="minority"), 2, None),
])  # fmt: skip
def test_default_scenario_crashes_the_fourth_peer_that_may_crash_or_else_the_last(
    assumed, peers, crashed
):
    assert choose_crash(assumed, peers) == crashed


def test_dropping_an_assumption_keeps_the_others():
    assumed = Assumptions(loss=False, crashes=0, reliable=[2, 1, 2])
    assert assumed.declared == ["loss", "crashes", "reliable"]
    assert assumed.without(["crashes"]) == Assumptions(loss=False, reliable=[1, 2])


@pytest.mark.parametrize(("recovery", "is_hard"), [
    (Recovery(ticks=20, is_strict=True), True),
    (Recovery(ticks=20, is_strict=True, is_measured=True), False),
    (Recovery(ticks=20), False),
    (Recovery(is_strict=True), False),
])  # fmt: skip
def test_deadline_for_recovery_is_hard_only_if_it_is_declared_and_strict(recovery, is_hard):
    assert recovery.has_hard_deadline == is_hard


@pytest.mark.parametrize(("tolerates", "is_fixed"), [(0, False), (1, True), ("minority", False)])
def test_only_a_positive_number_of_tolerated_failures_fixes_the_group_size(tolerates, is_fixed):
    assert Recovery(tolerates=tolerates).is_for_one_size == is_fixed
