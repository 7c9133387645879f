"""How faults move the deadlines of properties, and when a run counts as free of faults."""

from math import inf

import pytest
from tests.checking.properties.scripts import STRICT, context_after, node, store

from ringscope.checking.properties.fault_free import find_fault_free_start, recovery_ticks
from ringscope.checking.properties.obstacles import last_arrival, last_duplicate_arrival
from ringscope.checking.properties.property import RecoveryLimits, Verdict, recovery_limits
from ringscope.peers.python.assumptions import Recovery


def test_recovery_limits_add_up_the_steps_of_the_protocols():
    cleanup = 30
    spread = 6  # of gossip among three peers
    two_reconnects = 2 * 10
    offers = 5 + 4 * 5
    members = cleanup + spread + two_reconnects
    assert recovery_limits(store(settings="T_CLEANUP: 30")) == RecoveryLimits(
        members, members + offers, 3 * 20 + offers, cleanup + offers, spread + 4 * 2
    )


def test_recovery_time_of_a_node_is_its_own_or_allows_for_its_member_lists():
    assert recovery_ticks(node(recovery=Recovery(ticks=7))) == 7
    assert recovery_ticks(node(recovery=Recovery(), has_member_lists=False)) == 50
    assert recovery_ticks(node(recovery=Recovery())) == recovery_limits(store()).copies


def test_problem_is_undecided_up_to_and_including_its_deadline():
    problem = Verdict("open", "A list is wrong.")
    in_time = problem.with_deadline(30, 30)
    too_late = problem.with_deadline(31, 30)
    assert (in_time.standing, in_time.deadline) == ("open", 30)
    assert (too_late.standing, too_late.deadline) == ("violated", None)
    assert in_time.text_without_deadline == too_late.text_without_deadline == problem.text


HOPS = recovery_limits(store()).hops


@pytest.mark.parametrize(
    ("script", "deadline"),
    [
        ("", 20 + 10),
        ("5 begin PARTITION 1 | 2,3", 20 + 10),
        ("5 begin DELAY 1-3", 20 + 10 + 3 * HOPS),
        ("5 begin DELAY 3; 6 begin SLOW 1 EVERY 3", 20 + 10 + 5 * HOPS),
        ("5 arm DELAY 3", 20 + 10),
        ("5 begin DELAY 3; 19 end", 22 + 10),
        ("5 begin DELAY 3; 10 end", 20 + 10),
        ("5 begin DROP 0.5; 6 begin DROP 0.1 FROM 1 TO 2", 20 + 4 * 10),
        ("5 begin DROP 0.5; 25 end", 20 + 10),
        ("5 begin DROP 1", 20 + 10),
    ],
)
def test_delay_and_loss_extend_a_deadline_but_a_block_does_not(script, deadline):
    assert context_after(script).deadline(20, 10) == deadline


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ("DELAY 1-4", [(10, 4, 0, 34)]),
        ("DROP 0.25", [(10, 0, 0.25, 30)]),
        ("CUT FROM 1 TO 2", [(10, 0, 0, 30)]),
        ("PAUSE 2", [(10, 0, 0, 30)]),
        ("SLOW 2 EVERY 4", [(10, 3, 0, 33)]),
        ("DUPLICATE 0.5", []),
        ("SKEW 2 BY 5", []),
    ],
)
def test_obstacle_has_the_delay_and_loss_of_its_fault(fault, expected):
    obstacles = context_after(f"10 begin {fault}; 30 end").obstacles
    assert [(o.began, o.delay, o.loss, o.cleared) for o in obstacles] == expected


@pytest.mark.parametrize(
    ("fault", "links"),
    [
        ("CUT FROM 3 TO 1", {(1, 3)}),
        ("PARTITION 1 | 2,3", {(1, 2), (1, 3)}),
        ("PAUSE 2", {(1, 2), (2, 3)}),
    ],
)
def test_obstacle_is_between_the_peers_of_its_links_in_either_direction(fault, links):
    [obstacle] = context_after(f"10 begin {fault}").obstacles
    for peer, other in (1, 2), (1, 3), (2, 3):
        is_affected = (peer, other) in links
        assert obstacle.is_between(peer, other) == obstacle.is_between(other, peer) == is_affected


@pytest.mark.parametrize(
    ("script", "arrival"),
    [
        ("", 21),
        ("20 begin DELAY 3", 24),
        ("21 begin DELAY 3", 21),
        ("5 begin DELAY 3; 19 end", 22),
        ("5 begin DELAY 3; 10 end", 21),
        ("5 begin DELAY 3; 5 begin DELAY MESSAGES read BY 4", 28),
        ("5 begin DUPLICATE MESSAGE read AFTER 3; 5 begin DUPLICATE MESSAGE update AFTER 4", 25),
        ("21 begin PAUSE 1", inf),
        ("22 begin PAUSE 1", 21),
        ("5 begin PAUSE 1; 40 end", 40),
        ("5 begin SLOW 1 EVERY 4", 24),
        ("5 begin SLOW 1 EVERY 4; 21 end", 21),
        ("5 begin CLOG FROM 1 TO 2; 40 end", 40),
        ("5 begin DROP 0.5", 21),
    ],
)
def test_last_arrival_of_the_messages_sent_by_tick_20(script, arrival):
    assert last_arrival(context_after(script).incidents.faults, 20) == arrival


@pytest.mark.parametrize(
    ("script", "arrival"),
    [
        ("5 begin DUPLICATE MESSAGE read AFTER 30; 10 end", 40),
        ("5 begin DUPLICATE MESSAGE read AFTER 30", 0),
        ("5 begin DELAY 30; 5 begin PAUSE 1; 10 end", 0),
    ],
)
def test_last_duplicate_arrives_after_the_end_of_its_fault(script, arrival):
    assert last_duplicate_arrival(context_after(script).incidents.faults) == arrival


@pytest.mark.parametrize(
    ("script", "usually", "if_strict"),
    [
        ("5 crash 1; 9 start 1", 9, 9),
        ("5 begin DELAY 3; 10 end", 13, 13),
        ("5 arm DELAY 3; 10 end", 0, 0),
        ("5 begin DUPLICATE MESSAGE read AFTER 30; 10 end", 10, 40),
        ("5 arm DUPLICATE MESSAGE read AFTER 30; 10 end", 0, 0),
    ],
)
def test_fault_free_period_begins_when_the_last_late_message_arrives(script, usually, if_strict):
    assert find_fault_free_start(context_after(script, node())) == usually
    assert find_fault_free_start(context_after(script, node(recovery=STRICT))) == if_strict


@pytest.mark.parametrize(
    ("script", "tolerates", "clause"),
    [
        ("", 0, ""),
        ("5 crash 2", 1, ""),
        ("5 crash 2", 0, "peer 2 is down, unless the node's class sets tolerates = 1"),
        ("5 crash 3,2", 1, "peers 2 and 3 are down"),
        ("5 crash 1,2,3", 0, "peers 1, 2 and 3 are down"),
    ],
)
def test_too_many_peers_are_down_if_the_node_does_not_tolerate_it(script, tolerates, clause):
    assert context_after(script, node(recovery=Recovery(tolerates))).too_many_down() == clause
