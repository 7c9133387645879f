"""A leaving peer passes its copies to the peers that stay."""

import pytest

from ringscope.peers.old_rules.store8 import PeerRoster8
from ringscope.peers.ring import Positions, Ring
from ringscope.peers.store.coordinator import NEVER, StoreConfig
from ringscope.peers.store.decommission import Decommission
from ringscope.peers.store.messages import Copy, LeaveReply, LeaveTransfer

#: The two replicas of every key are the members with the lowest numbers.
RING = Ring((1, 2, 3, 4), 2, 1, Positions(lambda peer, _: (peer,), lambda _: 0))
COPIES = {"key": Copy((1, 1, 1), "value")}
STORED, LEAVES_TOO = LeaveReply(50, ("key",)), LeaveReply(50, (), is_leaving=True)


@pytest.fixture
def leaving():
    return Decommission(1, COPIES, knows_group=True, now=50, deadline=70)


def sent_at(leaving, now, ring=RING):
    sent = {}
    leaving.run_due(now, ring, sent.__setitem__)
    return sent


def test_copies_are_resent_every_three_ticks_until_all_new_replicas_confirm(leaving):
    transfer = LeaveTransfer(50, (1, 2, 3, 4), tuple(COPIES.items()))
    assert sent_at(leaving, 50) == {2: transfer, 3: transfer}
    leaving.on_reply(52, 2, STORED)
    leaving.on_reply(52, 3, LeaveReply(10, ("key",)))  # It answers an earlier departure.
    assert leaving.run_due(52, RING, None) == 53
    assert sent_at(leaving, 53) == {3: transfer}
    leaving.on_reply(55, 3, STORED)
    assert (leaving.run_due(55, RING, None), leaving.is_done) == (NEVER, True)
    assert PeerRoster8(4, StoreConfig(read_quorum=2)).has_enough_heirs(leaving)
    assert not PeerRoster8(4, StoreConfig(read_quorum=3, write_quorum=3)).has_enough_heirs(leaving)
    assert sent_at(leaving, 60, RING.without([2])) == {}


@pytest.mark.parametrize(
    ("now", "confirmed", "targets"), [(69, [2], [3]), (70, [2], []), (70, [4], [2, 3])]
)
def test_one_new_replica_is_enough_from_the_deadline_on(leaving, now, confirmed, targets):
    for peer in confirmed:
        leaving.on_reply(52, peer, STORED)
    assert [*sent_at(leaving, now)] == targets


def test_a_replica_that_leaves_too_is_replaced_at_once_until_it_returns(leaving):
    sent_at(leaving, 50)
    leaving.on_reply(51, 2, LEAVES_TOO)
    assert {peer: message.keys for peer, message in sent_at(leaving, 51).items()} == {
        2: (),
        3: ("key",),
        4: ("key",),
    }
    leaving.on_reply(52, 2, LEAVES_TOO)
    assert sent_at(leaving, 52) == {}
    leaving.on_reply(53, 2, LeaveReply(50, ()))
    assert [*sent_at(leaving, 54)] == [2, 3]


def test_the_confirmation_of_a_removed_peer_no_longer_counts(leaving):
    leaving.on_reply(52, 2, STORED)
    sent_at(leaving, 53, RING.without([2]))
    assert [*sent_at(leaving, 56)] == [2, 3]


def test_an_admitted_peer_without_copies_still_needs_a_successor():
    assert Decommission(1, {}, False, 50, 70).is_done
    leaving = Decommission(1, {}, True, 50, 70)
    assert [*sent_at(leaving, 50)] == [2, 3]
    leaving.on_reply(52, 2, LeaveReply(50, ()))
    assert (sent_at(leaving, 53), leaving.is_done) == ({}, True)


def test_a_peer_that_is_not_admitted_passes_on_its_copies_but_not_its_list():
    transfer = sent_at(Decommission(1, COPIES, False, 50, 70), 50)[2]
    assert (transfer.keys, transfer.group) == (("key",), ())
