"""Each old store differs from the next as its docstring says, even where few runs show it."""

import pytest
from msgspec.structs import replace

from ringscope.peers.old_rules import store6, store7, store8, store10
from ringscope.peers.old_rules.stores import OLD_STORES
from ringscope.peers.ranges import FULL_CIRCLE, NOWHERE, Ranges
from ringscope.peers.ring import Positions, Ring
from ringscope.peers.store.coordinator import NEVER, StoreConfig
from ringscope.peers.store.decommission import Decommission
from ringscope.peers.store.hand_over import State
from ringscope.peers.store.messages import (
    Copy,
    GroupView,
    HandOverReply,
    HandOverRequest,
    LeaveReply,
    LeaveTransfer,
    Promise,
    QueryRequest,
    Reply,
    SavedMembers,
    WriteRequest,
    declining,
)
from ringscope.peers.store.node import LateStart
from ringscope.peers.store.recovery import OutageWait
from ringscope.peers.store.replica import LEASE_TICKS
from ringscope.peers.store.roster import PeerRoster

OLD, NEW, NEWER = (10, 1, 1), (20, 2, 1), (30, 3, 1)
OLD_COPY = Copy(OLD, "old")
EVERYWHERE = Ranges((0, FULL_CIRCLE))
PATIENCE = StoreConfig().t_cleanup


def ring(*peers):
    """Return a ring on which the replicas of every key are the peers with the lowest numbers."""
    return Ring(peers, 3, 1, Positions(lambda peer, _: (peer,)))


def query(kind, version=NEW, **fields):
    return QueryRequest(kind, version[1], "k", "v", version, (1, 2, 3), 100, **fields)


def holding(replica_class, copy=OLD_COPY):
    replica = replica_class()
    replica.store("k", copy)
    return replica


# --- replicas ---


@pytest.mark.parametrize(
    ("request_", "held", "promise"),
    [
        (query("create"), "old", Promise(NEW, NEW)),
        (query("update"), None, Promise(NEW)),
        (query("read"), None, None),
        (query("create", (5, 4, 1)), "old", None),
        (replace(query("create", repairs=True), deadline=0), "old", None),
    ],
)
def test_rules_10_promise_even_to_a_write_that_is_refused(request_, held, promise):
    replica = holding(store10.Replica10, Copy(OLD, held))
    reply = replica.on_request(9, request_, 21, {})
    assert (reply.is_promise, reply.is_preempted) == (False, False)
    assert replica.promises.get("k") == promise


def test_rules_10_keep_a_newer_promise_when_they_refuse_an_older_update():
    replica = store10.Replica10()
    for version in NEWER, NEW:
        replica.on_request(9, query("update", version), 31, {})
    assert replica.promises["k"] == Promise(NEWER)


def test_rules_10_decline_a_repair_that_waited_for_a_write():
    replica = holding(store10.Replica10)
    replica.on_request(9, query("update"), 21, {})
    repair = query("read", NEWER, repairs=True)
    assert replica.on_request(9, repair, 21, {}) is None
    replica.store("k", Copy(NEW, "v"))
    replica.release_lease("k", 22)
    assert replica.on_request(9, repair, 23, {}).asked == declining(NEWER)


@pytest.mark.parametrize(
    ("replica_class", "was_known", "promise", "is_contested"),
    [
        (store10.Replica10, False, Promise(NEW, NEW), True),
        (store10.Replica10, True, Promise(NEW, NEW), False),
        (store10.Replica10, False, Promise(NEW), False),
        (store7.Replica7, True, Promise(NEW, NEW), True),
    ],
)
def test_inherited_promise_contests_an_older_copy_if_it_is_new_or_under_rules_7(
    replica_class, was_known, promise, is_contested
):
    replica = holding(replica_class)
    if was_known:
        replica.promises["k"] = promise
    replica.inherit("k", promise, uncontested=OLD_COPY)
    replica.inherit("absent", promise)
    assert replica.contested == ({"k"} if is_contested else set())
    assert replica.promises == {"k": promise, "absent": promise}


@pytest.mark.parametrize(
    ("now", "second", "asked"),
    [
        (20 + LEASE_TICKS, query("update", NEWER), None),
        (21 + LEASE_TICKS, query("update", NEWER), NEWER),
        (22, query("update"), NEW),
        (22, query("update", (15, 4, 1)), NEW),
        (22, query("read", (15, 4, 1)), (15, 4, 1)),
    ],
)
def test_rules_6_reserve_a_key_for_one_writer_even_after_its_deadline(now, second, asked):
    replica = holding(store6.Replica6)
    replica.on_request(9, replace(query("update"), deadline=0), 21, {})
    reply = replica.on_request(8, second, now, {})
    assert reply == (asked and Reply(second.transaction, asked, OLD_COPY))
    assert replica.release_lease("k", now) == ([] if asked else [(8, second)])


def test_rules_6_reject_older_writes_only_until_the_reservation_is_deleted():
    replica = store6.Replica6()
    replica.on_request(9, query("create"), 21, {})
    assert not replica.store("k", OLD_COPY)
    replica.expire_leases(22)
    assert [replica.store("k", OLD_COPY) for _ in range(2)] == [True, False]


@pytest.mark.parametrize(("now", "time"), [(5, 31), (40, 60)])
def test_rules_10_stamp_a_background_repair_with_the_clock_or_above_the_promise(now, time):
    replica = store10.Replica10()
    replica.promises["k"] = Promise(NEWER, NEWER)
    replica.store("k", OLD_COPY)
    settler = store10.Settler10(1, replica)
    assert [*settler.repairs(now, ring(1))] == []
    assert [repair.version for repair in settler.repairs(now + 20, ring(1))] == [(time, 1, 1)]


# --- nodes ---


class Peer:
    """Peer 1 of `size` under old rules. With a `view`, it restarts in tick 200."""

    def __init__(self, rules, members, view=None, size=5):
        make_roster = store8.PeerRoster8 if rules <= 8 else PeerRoster
        self.roster = make_roster(size, StoreConfig())
        for peer in range(1, size + 1):
            self.roster.add(0, peer)
        self.roster.is_founded = True
        self.sent = []
        self.events = []
        late = LateStart(200, view) if view else None
        self.node = OLD_STORES["SOUND"][rules](
            1, StoreConfig(), self.roster, self.sent.append, self.events.append, late
        )
        self.hand_over = self.node.hand_over
        self.members = members
        if not view:
            self.hand_over.found(members, members)

    def turn(self, now, *inbox):
        """Return the messages that the peer sends in this tick, as (target, message)."""
        self.sent.clear()
        self.due = self.node.turn(now, [(by, 1, message) for by, message in inbox], self.members)
        return [(target, message) for _, target, message in self.sent]

    def restart_with(self, saved):
        """Take the first turn, and then get the reply of peer 2, which has also restarted."""
        self.turn(200)
        self.turn(202, (2, HandOverReply(200, 200, EVERYWHERE, NOWHERE, {}, False, saved)))


@pytest.mark.parametrize(
    ("rules", "has_repair", "version"),
    [(6, False, OLD), (7, True, (22, 2, 1)), (10, True, (22, 2, 1))],
)
def test_write_back_that_a_promise_blocks_is_repaired_with_the_clock_from_rules_7(
    rules, has_repair, version
):
    peer = Peer(rules, ring(1, 2, 3))
    peer.node.start_operation(20, query("read"), None, peer.members, 2)
    known = {1: 0, 2: 0, 3: 0}
    replies = (2, Reply(2, NEW, OLD_COPY, known, True)), (3, Reply(2, NEW, None, known))
    message = dict(peer.turn(22, *replies))[3]
    if has_repair:
        assert (message.repairs, message.version) == (True, version)
    else:
        assert message == WriteRequest(2, "k", OLD_COPY, None)


@pytest.mark.parametrize(("rules", "restarts"), [(8, True), (9, False)])
def test_rules_8_start_over_as_soon_as_one_replica_declines_a_repair(rules, restarts):
    peer = Peer(rules, ring(1, 2, 3))
    peer.node.start_operation(20, query("read", repairs=True), None, peer.members, 2)
    sent = peer.turn(22, (2, Reply(2, declining(NEW), OLD_COPY, {2: 0})))
    again = [(message.repairs, message.version) for _, message in sent]
    assert again == ([(False, (22, 2, 1))] * 3 if restarts else [])


@pytest.mark.parametrize(
    ("saved", "seen", "quorum"), [(b"", [1], 1), (b"", [1, 2], 2), (b"\xc0", [1], 2)]
)
def test_rules_7_cap_a_quorum_at_the_largest_group_seen_or_saved(saved, seen, quorum):
    peer = Peer(7, ring(*seen))
    peer.node.restore_members(SavedMembers(5, saved))
    peer.turn(10)
    peer.node.start_operation(20, query("read"), None, ring(1), 3)
    assert peer.events[-1].quorum == quorum


@pytest.mark.parametrize(
    ("own", "others", "missing", "state"),
    [
        (SavedMembers(90, b"\xe0"), SavedMembers(95, b"\xc0"), [], State.SERVING),
        (SavedMembers(95, b"\xe0"), SavedMembers(90, b"\xc0"), [3], State.RECOVERING),
        (SavedMembers(), SavedMembers(), [], State.RECOVERING),
    ],
)
def test_rules_7_resume_once_all_members_of_the_newest_saved_list_are_back(
    own, others, missing, state
):
    peer = Peer(7, ring(1, 2), GroupView())
    peer.node.restore_members(own)
    peer.restart_with(others)
    assert (peer.hand_over.missing(), peer.hand_over.state) == (missing, state)
    [(_, reply)] = peer.turn(203, (2, HandOverRequest(200, 200, EVERYWHERE, peer.members)))
    assert reply.saved == (None if state is State.SERVING else max(own, others))


def disk(*members, **fields):
    return store8.GroupView8(100, ring(*members), **{"whole_at": 100} | fields)


@pytest.mark.parametrize(
    ("size", "others", "thinned", "wait"),
    [
        (3, disk(1, 2, 3), 79, OutageWait([3], [], 200 + PATIENCE)),
        (3, disk(1, 2, 3), 80, OutageWait([3], [])),
        (3, disk(1, 2, 3, whole_at=99), 79, OutageWait([3], [])),
        (3, store8.GroupView8(), 79, OutageWait([3], [], 200 + PATIENCE)),
        (3, disk(1, 2, 3, is_wiped=True), 0, OutageWait([3], [2])),
        (4, disk(1, 2, 3), 0, OutageWait([3], [])),
        (4, disk(1, 2, met={4: 81}), 0, OutageWait([3, 4], [])),
        (4, disk(1, 2, met={4: 80}), 0, OutageWait([3], [])),
    ],
)
def test_rules_8_give_up_on_absent_peers_only_if_no_write_can_be_missing(
    size, others, thinned, wait
):
    peer = Peer(8, ring(1, 2), disk(1, 2, 3), size)
    peer.roster.thinned = thinned
    peer.restart_with(others)
    assert peer.hand_over.outage_wait() == wait
    assert peer.due <= 205
    peer.turn(199 + PATIENCE)
    assert (peer.hand_over.state, peer.events) == (State.RECOVERING, [])
    peer.turn(200 + PATIENCE)
    if wait.ends_at:
        assert (peer.hand_over.state, peer.events) == (State.SERVING, [])
    else:
        assert [(event.tick, event.reason) for event in peer.events] == [(220, "outage")]


def test_rules_8_ask_all_members_again_after_twice_the_patience():
    peer = Peer(8, ring(1, 2), disk(1, 2, 3, 4))
    peer.restart_with(disk(1, 2, 3, 4))
    assert peer.turn(200 + 2 * PATIENCE) == []
    assert [(to, request.round) for to, request in peer.turn(241)] == [(2, 241)]


@pytest.mark.parametrize(
    ("size", "restarted_at", "rivals"), [(5, 78, [3]), (5, 77, []), (3, 78, [])]
)
def test_rules_8_let_an_isolated_peer_wait_for_absent_peers_that_have_restarted(
    size, restarted_at, rivals
):
    peer = Peer(8, ring(1, 2, 3), size=size)
    peer.members = ring(1)
    peer.turn(100)
    peer.roster.add(restarted_at, 3)
    peer.members = ring(1, 2)
    sent = peer.turn(110, (2, HandOverRequest(110, 0, EVERYWHERE, peer.members)))
    assert peer.hand_over.missing() == rivals
    assert [type(message) for _, message in sent] == (
        [] if rivals else [HandOverReply, HandOverRequest]
    )
    peer.turn(109 + PATIENCE)
    assert peer.events == []
    peer.turn(110 + PATIENCE)
    assert [event.reason for event in peer.events] == ["outage" for _ in rivals]


@pytest.mark.parametrize(
    ("members", "is_whole", "whole_at"),
    [((1, 2), True, 150), ((1, 2), False, 100), ((1,), True, 100)],
)
def test_rules_8_note_a_complete_disk_only_with_all_data_and_a_quorum(members, is_whole, whole_at):
    recovery = Peer(8, ring(1), disk(1, 2, 3, is_wiped=True)).hand_over.recovery
    recovery.note_isolation(140, ring(1, 2, 3))
    recovery.roster.add(140, 3)
    recovery.note_ring(150, ring(*members), is_whole)
    is_stale = whole_at == 100
    assert recovery.view() == store8.GroupView8(150, ring(*members), {}, whole_at, is_stale)
    assert recovery.rivals(ring(1)) == ([3] if is_stale else [])


@pytest.mark.parametrize(
    ("group", "is_taken", "knows_group"),
    [((1, 2), True, True), ((1, 3), False, False), ((), True, False)],
)
def test_rules_8_trust_the_list_of_a_leaving_peer_if_they_list_all_its_members(
    group, is_taken, knows_group
):
    peer = Peer(8, ring(1, 2), disk(1, 2, 3))
    peer.turn(200)
    peer.turn(201, (2, LeaveTransfer(200, group, (("k", OLD_COPY),))))
    assert ("k" in peer.node.copies, peer.hand_over.knows_group) == (is_taken, knows_group)


def test_rules_8_need_a_quorum_of_heirs_for_each_copy_of_a_leaving_peer():
    roster = store8.PeerRoster8(5, StoreConfig())
    leaving = Decommission(1, {"a": OLD_COPY, "b": OLD_COPY}, True, 50, NEVER)
    has_enough = []
    for peer, keys in (2, "ab"), (3, "a"), (4, "b"):
        leaving.on_reply(52, peer, LeaveReply(50, tuple(keys)))
        has_enough.append(roster.has_enough_heirs(leaving))
    assert has_enough == [False, False, True]


NEWCOMER = GroupView(is_witness=False)


@pytest.mark.parametrize(
    ("own", "replies", "may_join"),
    [
        (GroupView(), [(None, True)], True),
        (GroupView(), [(None, False), (None, False)], False),
        (NEWCOMER, [(None, True)], False),
        (NEWCOMER, [(None, True), (GroupView(), False)], True),
        (NEWCOMER, [(None, True), (NEWCOMER, False)], False),
    ],
)
def test_rules_9_admit_a_peer_with_a_sponsor_and_a_quorum_of_witnesses(own, replies, may_join):
    recovery = Peer(9, ring(1), own).hand_over.recovery
    results = [recovery.count(peer, *reply) for peer, reply in enumerate(replies, 2)]
    assert results[-1] == may_join
    recovery.begin_round()
    assert not recovery.count(5, None, is_sponsor=own is NEWCOMER)


def test_rules_9_let_a_sponsored_peer_without_witnesses_wait_for_all_absent_peers():
    members = ring(1, 2)
    recovery = Peer(9, members, GroupView(100, ring(1, 2, 3))).hand_over.recovery
    assert (recovery.looks_lasting(members), recovery.wait(members, 200).missing) == (True, [3])
    recovery.count(2, None, is_sponsor=True)
    assert not recovery.looks_lasting(members)
    assert recovery.wait(members, 200).missing == [3, 4, 5]


@pytest.mark.parametrize(
    ("rules", "wait"), [(9, OutageWait([3], [])), (10, OutageWait([3], [], 220))]
)
def test_rules_9_need_a_quorum_with_complete_data_even_beside_a_newcomer(rules, wait):
    peer = Peer(rules, ring(1, 2), GroupView(100, ring(1, 3), whole_at=100), size=3)
    peer.roster.thinned = 50
    peer.restart_with(NEWCOMER)
    assert peer.hand_over.outage_wait() == wait


@pytest.mark.parametrize(("view", "answers"), [(None, True), (GroupView(), False)])
def test_rules_6_let_a_late_peer_confirm_writes_but_answer_only_for_keys_that_it_has(view, answers):
    peer = Peer(6, ring(1, 2, 3), view)
    reply = 9, Reply(2, NEW, None)
    assert (reply in peer.turn(200, (9, query("read")))) == answers
    sent = peer.turn(201, (9, query("read")), (8, WriteRequest(1, "k", OLD_COPY, "create")))
    assert sent[:2] == [(8, Reply(1, OLD, OLD_COPY)), (9, Reply(2, NEW, OLD_COPY))]


def test_rules_6_send_a_write_to_its_first_replicas_even_after_the_ring_has_changed():
    peer = Peer(6, ring(1, 2, 3))
    peer.node.start_operation(20, query("create"), "v", peer.members, 2)
    writes = peer.turn(22, (2, Reply(2, NEW, None)), (3, Reply(2, NEW, None)))
    peer.members = ring(1, 2, 4)
    assert [to for to, _ in writes] == [1, 2, 3]
    assert [sent for sent in peer.turn(25) if type(sent[1]) is WriteRequest] == writes


def test_rules_8_ask_nobody_before_the_store_is_founded():
    peer = Peer(8, ring(1, 2), disk(1, 2))
    peer.roster.is_founded = False
    assert (peer.turn(200), peer.due) == ([], 201)
