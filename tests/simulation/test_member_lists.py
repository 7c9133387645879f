"""`MemberLists` runs the protocol on arrays, and reports how each peer's list changes."""

import numpy as np
import pytest

from ringscope.emulnet.codes import KIND_SHIFT, PEER_BITS
from ringscope.events import MembersJoined, MembersRemoved, MembersSuspected, MembersTrusted
from ringscope.peers.membership.lists import DOWN, JOINING, MEMBER
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.member_lists import (
    JOINED,
    SUSPECTED,
    TRUSTED,
    WAS_REMOVED,
    MemberLists,
    membership_events,
    memory_needed,
)
from simulation.tiny_runs import advance, cluster_at, only, tiny

NOTHING = np.empty(0, np.int64)


def settled(peers=3):
    """Return member lists in which every peer heard from all peers in tick 10."""
    group = MemberLists(peers, tiny("T_FAIL: 3", "T_CLEANUP: 6", peers=peers), 40, seed=1)
    group.settle(10)
    return group


def fact(kind, observer, member):
    return kind << KIND_SHIFT | observer << PEER_BITS | member


def test_changes_become_one_event_for_each_tick_and_kind():
    facts = [fact(WAS_REMOVED, 0, 2), fact(JOINED, 1, 0), fact(WAS_REMOVED, 1, 2)]
    facts += fact(SUSPECTED, 2, 1), fact(TRUSTED, 0, 1)
    counts = np.array([[0, 0, 0, 3], [0, 0, 0, 3], [0, 0, 0, 5]])
    assert membership_events(7, np.array(facts), counts) == {
        7: [MembersJoined(7, [2], [1]), MembersRemoved(7, [1, 2], [3, 3])],
        9: [MembersTrusted(9, [1], [2]), MembersSuspected(9, [3], [2])],
    }


@pytest.mark.parametrize(("alert", "ticks"), [(True, 7), (False, 10)])
def test_a_batch_reports_suspicion_and_removal_and_stops_at_a_removal_on_alert(alert, ticks):
    group = settled()
    group.stop(2)
    results = group.turns(11, NOTHING, None, until=21, alert=alert)
    assert results.changes == {
        14: [MembersSuspected(14, [1, 2], [3, 3])],
        17: [MembersRemoved(17, [1, 2], [3, 3])],
    }
    assert len(results.counts) == ticks
    assert group.last_turn.tolist() == [10 + ticks, 10 + ticks, 10]


def test_each_member_sends_to_the_others_and_receives_in_the_next_tick():
    group = settled()
    assert group.turns(11, NOTHING, None, until=13).counts == [[6, 0, 0], [6, 6, 0]]
    assert (group.received(), len(group.sent)) == ([2, 2, 2], 6)
    assert group.reports(12).tolist() == [[12, 11, 11], [11, 12, 11], [11, 11, 12]]


def test_a_paused_peer_neither_sends_nor_receives_until_the_mask_is_cleared():
    group = settled()
    group.turns(11, NOTHING, None)
    group.set_paused_or_slowed(np.array([False, True, False]))
    assert group.turns(12, group.sent.copy(), None).counts == [[4, 4, 0]]
    assert group.received() == [2, 0, 2]
    group.set_paused_or_slowed(None)
    results = group.turns(13, group.sent.copy(), None)
    assert (results.counts, results.changes) == ([[6, 4, 0]], {})


def test_a_started_peer_lists_only_itself_and_has_no_ring_until_it_has_joined():
    group = settled()
    assert group.ring(1).listed == {1, 2, 3}
    group.start(1, 12, founder=False)
    group.start(2, 12, founder=True)
    assert (group.last_seen[1] >= 0).tolist() == [False, True, False]
    assert group.state.tolist() == [MEMBER, JOINING, MEMBER]
    assert (group.ring(1), group.ring(2).listed, group.members()) == (None, {3}, [1, 3])
    assert [group.has_met_others(peer) for peer in range(3)] == [True, False, False]


def test_the_only_peer_of_a_scenario_needs_to_meet_nobody():
    assert settled(peers=1).has_met_others(0)


def test_a_saved_list_says_whether_its_peer_was_alone():
    group = settled()
    group.start(2, 12, founder=True)
    group.save(1, 13)
    group.save(2, 13)
    assert (group.saved[2].tick, group.saved[2].members) == (13, [1, 2, 3])
    assert [group.was_alone(peer) for peer in range(3)] == [False, False, True]


def test_growing_keeps_the_lists_and_adds_peers_that_are_down_and_unlisted():
    group = settled(2)
    group.grow(65)
    assert group.state.tolist() == [MEMBER] * 2 + [DOWN] * 63
    assert np.argwhere(group.last_seen >= 0).tolist() == [[0, 0], [0, 1], [1, 0], [1, 1]]
    assert group.ring(64) is None


def test_cached_rings_and_members_stay_fixed_until_they_are_invalidated():
    group = settled()
    group.cache_rings()
    group.last_seen[0, 2] = -1
    group.state[2] = DOWN
    assert (group.ring(0).listed, group.members()) == ({1, 2, 3}, [1, 2, 3])
    group.invalidate_ring(0)
    assert (group.ring(0).listed, group.members()) == ({1, 2}, [1, 2])


@pytest.mark.parametrize(
    ("peers", "ticks", "size"),
    [(64, 31_999, 4 * 64 * 64 * 2), (65, 31_999, 4 * 65 * 128 * 2), (1, 32_000, 4 * 64 * 4)],
)
def test_the_lists_take_four_padded_matrices_of_two_or_four_bytes(peers, ticks, size):
    assert memory_needed(peers, ticks) == size


def test_a_delayed_message_carries_the_heartbeat_from_when_it_was_sent():
    cluster = cluster_at(tiny("AT 10 DELAY 3", "AT 10 DELAY 1 FROM 2 TO 1", peers=2), 20)
    assert cluster.group.heartbeat.tolist() == [[19, 19 - 5], [19 - 4, 19]]


def test_delayed_reports_survive_the_growth_of_the_arrays():
    cluster = Cluster(
        tiny("STARTS_PER_TICK: 64", "AT 8 DELAY 2", "AT 10 JOIN 65", peers=64), trace=False
    )
    joins = only(MembersJoined, advance(cluster, 13))
    assert {event.tick for event in joins if 65 in event.members} == {10}
