"""The member lists that a user's code keeps are copied, and their changes become events."""

from types import SimpleNamespace

import pytest

from ringscope.events import MembersJoined, MembersRemoved, MembersSuspected, MembersTrusted
from ringscope.peers.membership.lists import ABSENT, JOINING, LEAVING, MEMBER, REMOVED
from ringscope.simulation.hosts.node_lists import LoggedLists, NodeLists
from simulation.tiny_runs import new_node, tiny

KEEPING = tiny(
    "T_FAIL: 5", peers=4, code=new_node("def start(self):\n    self.members = {self.id}")
)


@pytest.fixture
def lists():
    """Return the lists of four peers, of which peer 2 is joining. `T_FAIL` is 5."""
    lists = NodeLists(4, KEEPING, 40, seed=1)
    lists.start(1, 0, founder=False)
    return lists


def take(lists, now, members, clock=None, **attributes):
    node = SimpleNamespace(now=now if clock is None else clock, members=members, **attributes)
    return list(lists.take(now, 2, node))


def test_a_peer_becomes_a_member_when_it_lists_another_peer(lists):
    assert (take(lists, 20, {2}), lists.state[1], lists.ring(1)) == ([], JOINING, None)
    assert take(lists, 21, {4, 2, 1}) == [MembersJoined(21, [2, 2], [1, 4])]
    assert (lists.state[1], lists.ring(1).listed) == (MEMBER, {1, 2, 4})
    assert (lists.last_seen[1].tolist(), lists.last_turn[1]) == ([21, 21, ABSENT, 21], 21)


@pytest.mark.parametrize(
    ("members", "attributes", "events", "row"),
    [
        ({1: 19, 3: 15}, {}, [], [19, 20, 15]),
        ({1: 19, 2: 0, 3: 20}, {}, [], [19, 20, 20]),
        ({1: 19, 3: 14}, {}, [MembersSuspected(20, [2], [3])], [19, 20, 14]),
        ({1: 19, 3: 25}, {}, [], [19, 20, 20]),
        ({1: 19, 3: "alive"}, {}, [], [19, 20, 20]),
        ({1: 19, 3: 18}, {"clock": 22}, [], [17, 20, 16]),
        ({1: 19, 3: 2}, {"suspects": set()}, [], [19, 20, 15]),
        ({1: 19, 3: 19}, {"suspects": {3, 4}}, [MembersSuspected(20, [2], [3])], [19, 20, 14]),
        ({1: 19, 3: -9}, {}, [MembersSuspected(20, [2], [3])], [19, 20, 0]),
        ({1: 19, 2: 20}, {}, [MembersRemoved(20, [2], [3])], [19, 20, ABSENT]),
        ({1: 19, 3: 19, 4: 19}, {}, [MembersJoined(20, [2], [4])], [19, 20, 19]),
        (
            {1: 19, 4: 19},
            {},
            [MembersJoined(20, [2], [4]), MembersRemoved(20, [2], [3])],
            [19, 20, ABSENT],
        ),
    ],
)
def test_suspicion_and_ages_follow_the_ticks_unless_the_node_names_its_suspects(
    lists, members, attributes, events, row
):
    take(lists, 19, {1, 3})
    assert take(lists, 20, members, **attributes) == events
    assert lists.last_seen[1, :3].tolist() == row


@pytest.mark.parametrize(
    ("members", "events"),
    [
        ({3: 21}, [MembersTrusted(21, [2], [3])]),
        ({}, [MembersRemoved(21, [2], [3])]),
        ({3: 1}, []),
    ],
)
def test_a_suspect_is_trusted_again_or_removed_but_not_suspected_twice(lists, members, events):
    take(lists, 20, {3: 1})
    assert take(lists, 21, members) == events


@pytest.mark.parametrize("stranger", [0, 5, "1"])
def test_a_member_that_is_no_peer_is_an_error(lists, stranger):
    with pytest.raises(ValueError, match=f"contains {stranger!r}, but"):
        take(lists, 20, {1, stranger})


def test_a_new_peer_can_be_listed_after_the_lists_have_grown(lists):
    lists.grow(5)
    assert take(lists, 20, {5}) == [MembersJoined(20, [2], [5])]


def test_a_restarted_peer_reports_its_members_again(lists):
    take(lists, 20, {1})
    lists.start(1, 25, founder=False)
    assert take(lists, 26, {1}) == [MembersJoined(26, [2], [1])]


def test_a_leaving_peer_stays_out_of_its_own_list(lists):
    lists.leave(1)
    take(lists, 20, {1, 2})
    assert (lists.state[1], lists.last_seen[1, 1]) == (LEAVING, REMOVED)


def test_without_member_lists_the_ring_has_all_peers():
    lists = NodeLists(3, tiny(code=new_node("pass")), 40, seed=1)
    lists.start(1, 0, founder=False)
    assert (lists.state[1], lists.ring(1).listed) == (MEMBER, {1, 2, 3})


@pytest.mark.parametrize(
    ("members", "has_joined", "events", "state"),
    [
        ([0, 1, 2, 4, 5], True, [MembersJoined(9, [2, 2], [1, 4])], MEMBER),
        ([2], True, [MembersJoined(9, [2], [2])], MEMBER),
        ([2], False, [], JOINING),
    ],
)
def test_a_cpp_peer_joins_with_its_first_member_or_its_flag(members, has_joined, events, state):
    lists = LoggedLists(4, KEEPING, 40, seed=1)
    lists.start(1, 0, founder=False)
    assert lists.members() == []
    assert lists.take_listed(9, 2, members, has_joined) == events
    assert (lists.state[1], lists.members()) == (state, [2] if state == MEMBER else [])
    assert [tick == 9 for tick in lists.last_seen[1]] == [peer in members for peer in (1, 2, 3, 4)]
