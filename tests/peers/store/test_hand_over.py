"""A new replica serves a range only after all peers that may have served it have handed it over."""

import pytest
from msgspec.structs import replace
from tests.peers.store.test_recovery import PATIENCE, founded

from ringscope.events import WaitChanged
from ringscope.peers.ranges import FULL_CIRCLE, NOWHERE, Ranges
from ringscope.peers.ring import Positions, Ring
from ringscope.peers.store.coordinator import NEVER
from ringscope.peers.store.hand_over import HandOver, State
from ringscope.peers.store.messages import (
    GroupView,
    HandOverReply,
    HandOverRequest,
    Relay,
    TermNotice,
)
from ringscope.peers.store.recovery import OutageRecovery

KEY = "key"
EVERYWHERE = Ranges((0, FULL_CIRCLE))


def ring(*peers):
    """Return a ring on which the two replicas of `KEY` are the peers with the lowest numbers."""
    return Ring(peers, 2, 1, Positions(lambda peer, _: (peer,)))


class Peer(HandOver):
    """A founder of the store or, if it has a `disk`, a peer that restarts in tick 50."""

    def __init__(self, number, members, disk=None, size=5):
        self.number, self.events, self.sent = number, [], []
        recovery = OutageRecovery(number, disk, founded(size), PATIENCE)
        super().__init__(number, 50 if disk else 0, recovery, self.events.append)
        if disk:
            self.set_ring(50, members)
        else:
            self.found(members, members)

    def turn(self, now):
        """Return the messages of this tick by target, without those for relays."""
        self.sent = []
        self.due = self.run_due(now, lambda *message: self.sent.append(message))
        return {target: message for target, message in self.sent if not isinstance(message, Relay)}

    def fetch(self, now, *others):
        """Exchange requests and replies with `others`, until no more of them is contacted."""
        while (sent := self.turn(now)).keys() & {other.number for other in others}:
            for other in others:
                if other.number in sent and (
                    reply := other.on_request(now, self.number, sent[other.number])
                ):
                    self.on_reply(now, other.number, reply)


def newcomer(members, size=5):
    return Peer(1, members, GroupView(), size)


def test_a_newcomer_also_waits_for_the_replica_that_it_displaces():
    members = ring(1, 2, 3, 4)
    new, (stays, displaced, last) = (
        newcomer(members),
        [Peer(peer, ring(2, 3, 4)) for peer in (2, 3, 4)],
    )
    new.fetch(50, stays)
    assert (new.state, new.awaited(KEY), new.missing()) == (State.SEEKING, [2], []), (
        "their rings differ"
    )
    for peer in stays, displaced, last:
        peer.set_ring(52, members)
    new.fetch(53, stays, last)
    assert (new.state, new.awaited(KEY), new.replica_set(KEY)) == (State.TAKING_OVER, [3], {})
    assert stays.view(54).met == {1: 53}
    assert [peer.view(54).whole_at for peer in (new, stays)] == [-1, 54]
    new.fetch(56, stays, displaced)
    assert (new.state, new.due, displaced.replica_set(KEY)) == (State.SERVING, NEVER, {})
    assert new.replica_set(KEY) == stays.replica_set(KEY) == {1: 50, 2: 0}


def test_a_range_is_withheld_from_a_peer_that_does_not_list_its_displaced_replica():
    new, stays = newcomer(ring(1, 2, 4)), Peer(2, ring(2, 3, 4))
    stays.set_ring(50, ring(1, 2, 3, 4))
    new.fetch(50, stays)
    assert new.awaited(KEY) == [2]
    stays.set_ring(52, new.ring)
    new.fetch(53, stays)
    assert new.replica_set(KEY)


def test_a_founder_does_not_serve_keys_with_other_replicas_on_the_founding_ring():
    peer = Peer(1, ring(1, 3))
    peer.found(ring(1, 3), ring(1, 2, 3))
    assert peer.replica_set(KEY) == {}


def test_no_range_is_requested_before_the_store_is_founded():
    new = newcomer(ring(1, 2))
    new.recovery.roster.is_founded = False
    assert (new.turn(50), new.due) == ({}, 51)


@pytest.mark.parametrize(("before", "serves"), [((1,), False), ((1, 3), True)])
def test_a_peer_that_listed_less_than_a_quorum_fetches_its_data_again(before, serves):
    peer = Peer(1, ring(*before))
    peer.set_ring(50, ring(1, 2, 3))
    assert bool(peer.replica_set(KEY)) == serves


REPLY = HandOverReply(50, 0, EVERYWHERE, EVERYWHERE, {}, knows_more=False, saved=None)


@pytest.mark.parametrize(
    ("source", "fields", "counts", "round_"),
    [
        (2, {}, True, 50),
        (2, {"incarnation": 50}, True, 50),
        (2, {"round": 49}, False, 50),
        (3, {"incarnation": 51}, False, 50),  # It was not asked.
        (2, {"incarnation": 51}, False, 52),
        (2, {"displaced": {9: EVERYWHERE}}, False, 52),
    ],
)
def test_a_restart_or_an_unlisted_holder_begins_a_new_round_of_requests(
    source, fields, counts, round_
):
    new = newcomer(ring(1, 2, 3, 4))
    new.turn(50)
    assert new.on_reply(52, source, replace(REPLY, **fields)) == counts
    assert new.turn(53)[4].round == round_


@pytest.mark.parametrize(
    ("removed", "is_admitted", "round_"), [(3, False, 52), (3, True, 50), (4, True, 52)]
)
def test_removing_a_peer_that_may_have_the_data_begins_a_new_round(removed, is_admitted, round_):
    new = newcomer(ring(1, 2, 3, 4, 5))
    new.turn(50)
    if is_admitted:
        new.on_reply(51, 2, replace(REPLY, displaced={4: EVERYWHERE}))
    new.turn(51)
    new.set_ring(52, new.ring.without([removed]))
    assert new.turn(53)[5].round == round_


def test_all_members_are_asked_for_a_range_that_no_replica_serves_once_the_list_is_complete():
    new, unserved = newcomer(ring(1, 2, 3, 4)), replace(REPLY, served=NOWHERE)
    for peer in new.turn(50):
        new.on_reply(52, peer, replace(unserved, knows_more=True))
    assert ([*new.turn(53)], new.state) == ([2, 4], State.SEEKING)
    for peer in 2, 4:
        new.on_reply(55, peer, unserved)
    assert ([*new.turn(55)], new.state) == ([3], State.TAKING_OVER)


@pytest.mark.parametrize(("listed", "knows_more"), [((1, 2, 4), False), ((1, 2, 3, 4), True)])
def test_a_reply_says_whether_its_sender_lists_more_members(listed, knows_more):
    request = newcomer(ring(1, 2, 4)).turn(50)[2]
    reply = Peer(2, ring(*listed), GroupView()).on_request(51, 1, request)
    assert (reply.knows_more, reply.served, reply.incarnation) == (knows_more, NOWHERE, 50)


def test_each_repeated_request_is_relayed_by_the_next_four_members():
    new, relays = newcomer(ring(*range(1, 11))), {}
    for now in range(50, 60):
        if new.turn(now):
            relays[now] = [
                peer for peer, sent in new.sent if isinstance(sent, Relay) and sent.target == 2
            ]
            assert new.due == now + 3
    assert relays == {50: [], 53: [3, 4, 5, 6], 56: [7, 8, 9, 10], 59: [3, 4]}


def test_a_long_silence_and_its_end_are_each_reported_once():
    new = newcomer(ring(1, 2))
    for now in range(50, 95):
        new.turn(now)
    new.fetch(95, Peer(2, new.ring))
    assert new.events == [
        WaitChanged(90, 1, [2], "hand-over", ()),
        WaitChanged(95, 1, [], "hand-over", ()),
    ]


@pytest.mark.parametrize(
    ("voters", "keeps"),
    [({1: 50, 9: 0}, True), ({1: 0, 2: 0}, False), ({2: 0, 3: 7}, True), ({2: 0, 9: 0}, False)],
)
def test_a_write_needs_this_peers_promise_or_voters_that_are_all_still_there(voters, keeps):
    assert newcomer(ring(1, 2, 3)).keeps_promises(voters) == keeps


# --- outages and terms ---------------------------------------------------------------------------


def after_outage(back, size):
    disk = GroupView(40, ring(*range(1, size + 1)), whole_at=40)
    members = ring(*range(1, back + 1))
    return [Peer(peer, members, disk, size) for peer in members.members]


def test_peers_resume_at_once_if_all_are_back():
    first, second = after_outage(back=2, size=2)
    first.fetch(50, second)
    assert first.replica_set(KEY) == {1: 50, 2: 50}


def test_peers_resume_in_a_new_term_after_waiting_for_a_single_absent_peer():
    first, second = after_outage(back=2, size=3)
    for now in 50, 69:
        first.fetch(now, second)
        assert (first.state, first.missing()) == (State.RECOVERING, [3])
    assert first.due == 70
    first.fetch(70, second)
    assert (first.replica_set(KEY), second.recovery.term) == ({1: 70, 2: 70}, 70)


def test_a_peer_polls_less_and_less_often_until_the_absent_quorum_is_forgotten():
    first, second = after_outage(back=2, size=4)
    first.fetch(50, second)
    assert [now for now in range(51, 100) if first.turn(now)] == [53, 56, 62, 74, 98]
    assert (first.due, first.events) == (146, [WaitChanged(70, 1, [3, 4], "outage", ())])
    for peer in 3, 4:
        first.recovery.roster.remove(100, peer)
    first.turn(100)
    assert first.state == State.SERVING


@pytest.mark.parametrize(
    ("back", "size", "number", "asked"),
    [(21, 23, 5, 3), (21, 23, 1, 20), (20, 23, 5, 19), (21, 22, 5, 20)],
)
def test_in_a_long_outage_of_over_twenty_members_only_the_first_asks_all(back, size, number, asked):
    peers = after_outage(back, size)
    peers[number - 1].fetch(50, *peers)
    assert sum(number in peer.view(50).met for peer in peers) == asked


def test_the_others_poll_only_the_first_member_which_replies_once_it_serves():
    peers = after_outage(back=21, size=23)
    (follower := peers[4]).fetch(50, *peers)
    [(target, poll)] = follower.turn(53).items()
    assert (target, peers[0].on_request(54, 5, poll)) == (1, None)
    assert Peer(1, follower.ring).on_request(54, 5, poll).is_of_sponsor
    follower.recovery.roster.remove(54, 23)
    assert len(follower.turn(54)) > 1, "the outage no longer looks lasting"


def test_a_later_term_stops_a_peer_and_is_sent_to_requesters_with_an_earlier_term():
    peer = Peer(1, ring(1, 2))
    assert peer.on_term(60, 2, TermNotice(0)) is None
    assert peer.replica_set(KEY)
    assert peer.on_term(60, 2, TermNotice(55, wants_reply=True)) == TermNotice(55)
    assert (peer.state, peer.replica_set(KEY), peer.view(61).tick) == (State.SEEKING, {}, 60)
    assert peer.on_request(61, 2, HandOverRequest(50, 0, EVERYWHERE, peer.ring)) == TermNotice(55)
    assert peer.turn(61)[2].round == 60


def test_new_members_are_sent_the_term_until_they_confirm_it():
    peer, notice = Peer(1, ring(1, 2, 9)), TermNotice(55, wants_reply=True)
    peer.recovery.term = 55
    peer.set_ring(59, ring(1, 2, 3, 9))
    peer.set_ring(60, ring(1, 2, 3, 4, 9))
    assert peer.turn(60) == {3: notice, 4: notice}
    peer.on_term(62, 3, TermNotice(55))
    peer.on_term(62, 4, TermNotice(0))
    assert (peer.turn(62), peer.due, peer.turn(63)) == ({}, 63, {4: notice})


def test_a_waiting_peer_polls_its_neighbours() -> None:
    first, *others = after_outage(back=4, size=6)
    first.fetch(50, *others)
    assert [*first.turn(53)] == [2, 4]


def test_the_disk_shows_until_when_a_peer_had_all_its_data():
    peer = Peer(3, ring(1, 2, 3))
    peer.set_ring(60, ring(2, 3))
    assert (peer.view(65).whole_at, peer.awaited(KEY)) == (60, [])


def test_a_peer_also_waits_for_absent_peers_that_only_another_member_remembers():
    first, second = (Peer(peer, ring(1, 2), GroupView(40, ring(1, 2, peer + 2))) for peer in (1, 2))
    first.fetch(50, second)
    assert first.missing() == [3, 4]


def test_a_new_term_leaves_nobody_behind_if_the_members_change_before_all_have_it():
    first, second = after_outage(back=2, size=3)
    first.fetch(50, second)
    first.turn(70)
    first.set_ring(71, ring(1))
    first.set_ring(72, second.ring)
    first.fetch(72, second)
    assert first.outage_wait().ends_at == 72 + PATIENCE


def test_replies_name_a_restart_as_soon_as_the_restarted_peer_has_sent_a_request():
    peer = Peer(2, ring(1, 2))
    assert peer.replica_set(KEY) == {1: 0, 2: 0}
    newcomer(peer.ring).fetch(50, peer)
    assert peer.replica_set(KEY) == {1: 50, 2: 0}


def test_a_serving_replica_admits_a_newcomer_whose_list_is_incomplete():
    new = newcomer(ring(1, 2, 3, 4))
    new.turn(50)
    new.on_reply(52, 2, replace(REPLY, knows_more=True, displaced={3: EVERYWHERE}))
    assert (new.state, [*new.turn(52)], new.due) == (State.TAKING_OVER, [3], 53)
    new.set_ring(53, ring(1, 2, 4))
    assert new.turn(53)[2].round == 53, "peer 3 may have passed on its copies before it was removed"


def test_a_reported_wait_ends_when_the_range_moves_to_another_peer():
    peer = Peer(3, ring(1, 2, 3))
    peer.set_ring(50, ring(2, 3))
    for now in 50, 90:
        peer.turn(now)
    peer.set_ring(91, ring(2, 3, 4))
    peer.set_ring(92, ring(1, 2, 3))
    assert [event.tick for event in peer.events] == [90, 92]


def test_a_removed_peer_is_no_longer_reported_as_silent():
    new = newcomer(ring(1, 2, 3, 4))
    new.turn(50)
    new.set_ring(60, ring(1, 2, 3))
    new.turn(90)
    assert new.events == []


def test_a_restarted_peer_is_not_admitted_before_all_members_have_replied():
    first, second, _, fourth = after_outage(back=4, size=4)
    for now in 50, 53:
        first.fetch(now, second, fourth)
    assert (first.state, first.awaited(KEY)) == (State.SEEKING, [3])
