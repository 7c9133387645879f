"""Which limit explains an operation without an answer. See "Limits" in fault-tolerance.md."""

import pytest
from tests.checking.audit.made_up import MadeUpRun, OffRing, OnRing, added, operation, timeout

from ringscope.events import WaitChanged
from ringscope.simulation.faults.registry import parse_line


def explain(*parts, **options):
    [unanswered] = MadeUpRun(*parts, **options).record.unanswered
    return unanswered


def limit_of(*parts, **options):
    limit = explain(*parts, **options).limit
    return limit.name if limit else None


@pytest.mark.parametrize(
    ("faults", "limit"),
    [
        ([], None),
        (["AT 40 FAIL 2"], None),  # Two of three replicas are a quorum.
        (["AT 40 FAIL 2", "AT 40 FAIL 5"], None),
        (["AT 40 FAIL 2", "AT 40 FAIL 3"], "no-quorum"),
        (["AT 40 FAIL 2", "AT 40 LEAVE 3"], "no-quorum"),
        (["AT 40 FAIL 2", "AT 40 FAIL 3", "AT 50 RESTART 3"], None),
        (["AT 40 FAIL 2", "AT 40 FAIL 3", "AT 51 RESTART 3"], "no-quorum"),
        (["AT 40 FAIL 2", "AT 40 CUT BETWEEN 1 AND 3"], "no-quorum"),
        (["AT 40 FAIL 2", "AT 40 CUT BETWEEN 1 AND 2"], None),
        (["AT 40 FAIL 2", "AT 40 CUT BETWEEN 3 AND 4"], None),
        (["AT 40 PAUSE 2", "AT 40 PAUSE 3"], "no-quorum"),
        (["AT 60 FAIL 1"], "coordinator-down"),
        (["AT 61 FAIL 1"], None),
        (["AT 40 PAUSE 1 UNTIL 51"], "coordinator-down"),
        (["AT 40 PAUSE 1 UNTIL 50"], None),
    ],
)
def test_a_read_from_tick_50_to_60_needs_its_coordinator_and_a_quorum(faults, limit):
    assert limit_of(*faults, timeout(50), node=OnRing) == limit


@pytest.mark.parametrize(
    ("faults", "replicas", "limit"),
    [
        (["AT 40 CUT BETWEEN 3 AND 4"], (5,), "no-quorum"),
        (["AT 40 FAIL 1"], (5,), "no-quorum"),  # Peer 1 is the introducer.
        (["AT 40 FAIL 2"], (5,), None),
        (["AT 40 FAIL 1"], (4, 5), None),
    ],
)
def test_a_coordinator_that_knows_too_few_replicas_needs_a_fault_as_the_reason(
    faults, replicas, limit
):
    assert limit_of(*faults, timeout(50, via=5, replicas=replicas), node=OnRing) == limit


@pytest.mark.parametrize(("down", "limit"), [((2, 3, 4, 5), "no-quorum"), ((3, 4, 5), None)])
def test_a_group_that_is_smaller_than_a_quorum_cannot_answer(down, limit):
    crashes = [f"AT 40 FAIL {peer}" for peer in down]
    assert limit_of(*crashes, timeout(50, replicas=(1,)), node=OnRing) == limit


@pytest.mark.parametrize(
    ("peer", "later", "limit"),
    [
        (1, [], "awaited-peers"),
        (2, [], "awaited-peers"),
        (5, [], None),  # It is neither the coordinator nor a replica.
        (2, [[WaitChanged(20, 2, (), "outage")]], None),
        (2, ["AT 20 FAIL 2"], None),
        (2, ["AT 20 FAIL 2", "AT 30 RESTART 2"], None),
        (
            2,
            ["AT 20 FAIL 2", "AT 30 RESTART 2", [WaitChanged(30, 2, (4,), "outage")]],
            "awaited-peers",
        ),
    ],
)
def test_a_wait_counts_if_a_peer_of_the_operation_is_still_in_it(peer, later, limit):
    assert limit_of([WaitChanged(10, peer, (4,), "outage")], *later, timeout(150)) == limit


@pytest.mark.parametrize(
    ("faults", "limit"),
    [
        ([], None),
        (["AT 57 FAIL 5"], "recovery-time"),
        (["AT 56 FAIL 5"], None),
        (["AT 40 PAUSE 5 UNTIL 58"], "recovery-time"),
        (["AT 40 PAUSE 5 UNTIL 57"], None),
        (["AT 140 DUPLICATE 0.5"], None),
    ],
)
def test_the_built_in_store_has_93_ticks_for_its_lists_and_hand_overs(faults, limit):
    assert limit_of(*faults, timeout(150)) == limit


def test_the_start_of_the_group_is_no_fault():
    assert limit_of(timeout(20)) is None


@pytest.mark.parametrize(
    ("faults", "limit"),
    [
        (["AT 10 FAIL 5"], "too-many-down"),
        (["AT 10 FAIL 5", "AT 100 RESTART 5"], "recovery-time"),
        (["AT 10 FAIL 5", "AT 99 RESTART 5"], None),
        (["AT 140 PAUSE 5"], "recovery-time"),
    ],
)
def test_a_node_off_the_ring_must_answer_50_ticks_after_all_peers_are_back(faults, limit):
    assert limit_of(*faults, timeout(150, replicas=()), node=OffRing) == limit


@pytest.mark.parametrize(
    ("outcome", "is_unanswered"),
    [("success", False), ("failure", False), ("timeout", True), ("lost", True)],
)
def test_a_refusal_is_an_answer(outcome, is_unanswered):
    record = MadeUpRun(operation(50, "read", outcome=outcome)).record
    assert bool(record.unanswered) == is_unanswered
    assert record.busy_ticks == {50, 51}


TWO_DOWN = ["AT 40 FAIL 2", "AT 40 FAIL 3"]


@pytest.mark.parametrize(
    ("faults", "limit", "is_due_to_added", "is_due_to_scenario"),
    [
        ([], None, False, False),
        (TWO_DOWN, "no-quorum", False, True),
        ([*TWO_DOWN, added("AT 40 FAIL 5")], "no-quorum", False, True),
        ([*TWO_DOWN, added("AT 55 FAIL 1")], "coordinator-down", True, True),
        (["AT 55 FAIL 1", *map(added, TWO_DOWN)], "no-quorum", True, True),
        (list(map(added, TWO_DOWN)), "no-quorum", True, False),
        (["AT 40 FAIL 2", added("AT 40 FAIL 3")], "no-quorum", False, False),
        (["AT 40 PAUSE 1", added("AT 40 FAIL 5")], "coordinator-down", False, True),
    ],
)
def test_a_timeout_is_due_to_the_faults_that_explain_it_on_their_own(
    faults, limit, is_due_to_added, is_due_to_scenario
):
    found = explain(*faults, timeout(50), node=OnRing)
    assert (found.limit and found.limit.name) == limit
    assert found.is_due_to_added == is_due_to_added
    assert found.is_due_to_scenario == is_due_to_scenario


@pytest.mark.parametrize(
    ("parts", "settings", "is_planned"),
    [
        (TWO_DOWN, "", True),
        (["AT 40 FAIL 2", added("AT 40 FAIL 3")], "", False),
        (TWO_DOWN, "AT 40 FAIL 3", False),
        (TWO_DOWN, "AT 50 READ tea", False),
        ([*TWO_DOWN, added("AT 50 READ tea")], "", False),
        ([*TWO_DOWN, added("AT 50 READ jam")], "", True),
    ],
)
def test_only_the_tests_own_operations_may_time_out_after_its_own_crashes(
    parts, settings, is_planned
):
    found = explain(*parts, timeout(50), settings=settings, is_course_test=True)
    assert found.is_scripted == is_planned


def test_no_fault_is_scripted_outside_the_tests_of_the_course():
    assert not MadeUpRun().record.is_scripted(parse_line("AT 40 FAIL 2"))
