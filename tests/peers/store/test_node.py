"""The key-value node: one door for messages, one for clients."""

import pytest

from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    ReplicaAnswered,
)
from ringscope.peers.ring import Ring
from ringscope.peers.store.buggy_stores import STORES
from ringscope.peers.store.coordinator import RESEND_TICKS, StoreConfig
from ringscope.peers.store.messages import (
    Copy,
    LeaveReply,
    LeaveTransfer,
    Promise,
    QueryRequest,
    Relay,
    Reply,
    StoreEnvelope,
    StoreMessage,
    TermNotice,
    WriteRequest,
    make_repair_version,
)
from ringscope.peers.store.node import LateStart
from ringscope.peers.store.roster import PeerRoster
from ringscope.peers.store.stabilisation import NEVER

RING = Ring(range(1, 6), 3)
KEY = "key"
REPLICAS = RING.replicas(KEY)
CREATE = QueryRequest("create", 1, KEY, "value", (50, 1, 9), REPLICAS, 60)
KNOWN = dict.fromkeys(REPLICAS, 0)
COPY = Copy(CREATE.version, "value")
WRITE = WriteRequest(1, KEY, COPY, "create", dict.fromkeys(REPLICAS[:2], 0))


class Bench:
    """One node, what it sends and what it reports."""

    def __init__(self, peer: int = 9, is_late: bool = False, store: str = "SOUND") -> None:
        self.peer = peer
        self.sent: list[tuple[int, StoreMessage]] = []
        self.events: list[AnyEvent] = []
        late = LateStart(50) if is_late else None
        roster = PeerRoster(5, StoreConfig())
        roster.is_founded = True
        make_node = STORES[store]
        self.node = make_node(peer, StoreConfig(), roster, self.post, self.events.append, late)
        if not is_late:
            self.node.hand_over.found(RING, RING)

    def post(self, envelope: StoreEnvelope) -> None:
        _, target, message = envelope
        self.sent.append((target, message))

    def turn(self, now: int, *inbox: tuple[int, StoreMessage]) -> int:
        self.sent.clear()
        self.events.clear()
        envelopes = [(source, self.peer, message) for source, message in inbox]
        return self.node.turn(now, envelopes, RING)

    def begin(self, request: QueryRequest, now: int) -> None:
        self.node.start_operation(now, request, request.value, RING, 2)


def test_a_client_s_request_goes_to_the_replica_set() -> None:
    bench = Bench()
    bench.begin(CREATE, 50)
    assert bench.sent == [(replica, CREATE) for replica in REPLICAS]
    assert bench.events == [
        OperationStarted(50, 1, "create", KEY, "value", 9, REPLICAS, 2),
    ]


def test_a_replica_replies_to_a_query_and_reports_a_repeated_write_only_once() -> None:
    bench = Bench(REPLICAS[0])
    bench.turn(51, (9, CREATE))
    assert bench.sent == [(9, Reply(1, CREATE.version, None, KNOWN, is_promise=True))]
    assert bench.events == []
    bench.turn(53, (9, WRITE))
    assert bench.sent[0] == (9, Reply(1, CREATE.version, COPY, KNOWN))
    assert bench.events == [
        ReplicaAnswered(53, 1, "create", KEY, "value", REPLICAS[0], True),
        CopyStored(53, REPLICAS[0], KEY, "value", CREATE.version, "write"),
    ]
    bench.turn(56, (9, WRITE))
    assert bench.sent[0] == (9, Reply(1, CREATE.version, COPY, KNOWN))
    assert bench.events == []


def test_a_refusal_is_reported_once_for_a_repeated_query() -> None:
    bench = Bench(REPLICAS[0])
    update = QueryRequest("update", 2, KEY, "other", (60, 2, 9), REPLICAS)
    bench.turn(61, (9, update))
    assert bench.events == [ReplicaAnswered(61, 2, "update", KEY, "other", REPLICAS[0], False)]
    bench.turn(64, (9, update))
    assert bench.sent == [(9, Reply(2, update.version, None, KNOWN))]
    assert bench.events == []


def test_a_read_is_reported_with_the_value_found() -> None:
    bench = Bench(REPLICAS[0])
    bench.turn(53, (9, WRITE))
    bench.turn(61, (9, QueryRequest("read", 2, KEY, None, (60, 2, 9), REPLICAS)))
    assert bench.events == [ReplicaAnswered(61, 2, "read", KEY, "value", REPLICAS[0], True)]


def test_a_repair_is_stored_but_not_reported_as_a_client_write() -> None:
    bench = Bench(REPLICAS[0])
    bench.turn(63, (9, WriteRequest(2, KEY, COPY, None)))
    assert bench.events == [CopyStored(63, REPLICAS[0], KEY, "value", COPY.version, "repair")]


def test_a_peer_outside_the_replica_set_does_not_answer() -> None:
    bench = Bench(next(peer for peer in RING.members if peer not in REPLICAS))
    bench.turn(51, (9, CREATE))
    assert bench.sent == []


def restarted(*others: Bench) -> Bench:
    """Return the first replica after its restart and the hand-overs of `others`."""
    bench = Bench(REPLICAS[0], is_late=True)
    bench.turn(51)
    requests = dict(bench.sent)
    for other in others:
        other.turn(52, (bench.peer, requests[other.peer]))
    bench.turn(53, *((other.peer, other.sent[0][1]) for other in others))
    return bench


def test_a_new_replica_answers_only_after_all_old_replicas_have_handed_over() -> None:
    second, third = Bench(REPLICAS[1]), Bench(REPLICAS[2])
    third.turn(50, (9, WRITE))
    assert not restarted(third).node.can_answer(KEY, REPLICAS)
    node = restarted(second, third).node
    assert node.can_answer(KEY, REPLICAS)
    assert node.replica.copies == {KEY: COPY}


def test_a_restarted_replica_inherits_promises_and_contests_an_older_copy() -> None:
    second, third, older = Bench(REPLICAS[1]), Bench(REPLICAS[2]), Copy((49, 2, 8), "older")
    second.turn(50, (9, CREATE))
    third.turn(50, (8, WriteRequest(2, KEY, older, "create")))
    bench = restarted(second, third)
    bench.turn(54, (8, WriteRequest(2, KEY, older, "create")))
    assert dict(bench.sent)[8].is_contested


def test_a_write_based_on_the_promise_of_a_since_restarted_replica_is_not_stored() -> None:
    third = Bench(REPLICAS[2])
    restarted(third)
    third.turn(53, (9, WRITE))
    assert third.node.replica.copies == {}


def test_replies_from_before_and_after_a_restart_do_not_form_a_quorum() -> None:
    bench, (first, second, third) = Bench(), REPLICAS
    bench.begin(CREATE, 50)
    known = (KNOWN | {first: incarnation} for incarnation in (0, 51))
    before, after = (
        Reply(1, CREATE.version, None, incarnations, is_promise=True) for incarnations in known
    )
    bench.turn(52, (first, before), (second, after))
    assert bench.sent == []
    bench.turn(52, (third, before))
    assert {type(message) for _, message in bench.sent} == {WriteRequest}


def test_a_waiting_writer_is_answered_after_the_earlier_write_is_stored() -> None:
    bench = Bench(REPLICAS[0])
    second = QueryRequest("create", 2, KEY, "other", (50, 2, 8), REPLICAS, 60)
    bench.turn(51, (9, CREATE), (8, second))
    assert [target for target, _ in bench.sent] == [9]
    bench.turn(53, (9, WRITE))
    assert bench.sent[:2] == [
        (9, Reply(1, CREATE.version, COPY, KNOWN)),
        (8, Reply(2, second.version, COPY, KNOWN)),
    ]
    assert ReplicaAnswered(53, 2, "create", KEY, "other", REPLICAS[0], False) in bench.events


def test_a_write_ends_after_two_promises_and_two_stores_and_ignores_the_third() -> None:
    bench = Bench()
    bench.begin(CREATE, 50)
    promise = Reply(1, CREATE.version, None, KNOWN, is_promise=True)
    bench.turn(52, *((replica, promise) for replica in REPLICAS))
    assert bench.sent == [(replica, WRITE) for replica in REPLICAS]
    bench.turn(54, *((replica, Reply(1, CREATE.version, COPY, KNOWN)) for replica in REPLICAS))
    assert bench.events == [OperationEnded(54, 1, "create", KEY, "value", 9, "success", 2, 2)]


def test_unanswered_requests_are_resent_only_to_silent_replicas() -> None:
    bench = Bench()
    bench.begin(CREATE, 50)
    assert bench.turn(52, (REPLICAS[1], Reply(1, CREATE.version, None, KNOWN))) == 53
    bench.turn(50 + RESEND_TICKS)
    assert bench.sent == [(REPLICAS[0], CREATE), (REPLICAS[2], CREATE)]


def test_an_operation_times_out_and_then_the_node_sleeps() -> None:
    bench = Bench()
    bench.begin(CREATE, 50)
    assert bench.turn(59) == 60
    assert bench.turn(60) == NEVER
    assert bench.events == [OperationEnded(60, 1, "create", KEY, "value", 9, "timeout", 0, 0)]


def test_a_quorum_does_not_shrink_when_members_are_removed() -> None:
    bench = Bench(1)
    bench.turn(40)
    bench.node.start_operation(50, CREATE, "value", Ring([1], 3), 2)
    assert bench.events[-1] == OperationStarted(50, 1, "create", KEY, "value", 1, (1,), 2)


def test_abort_pending_ends_open_operations_as_lost() -> None:
    bench = Bench()
    bench.begin(CREATE, 50)
    bench.events.clear()
    bench.node.abort_pending(51)
    assert bench.events == [OperationEnded(51, 1, "create", KEY, "value", 9, "lost", 0, 0)]


@pytest.mark.parametrize(("kind", "is_confirmed"), [("update", True), ("create", False)])
def test_only_an_update_is_confirmed_after_a_newer_write_has_overtaken_it(
    kind, is_confirmed
) -> None:
    bench, older = Bench(REPLICAS[0]), Copy((49, 2, 8), "older")
    bench.turn(53, (9, WRITE))
    bench.turn(54, (8, WriteRequest(2, KEY, older, kind)))
    assert (dict(bench.sent)[8].copy == older) == bool(bench.events) == is_confirmed


def test_a_leaving_replica_answers_no_query_and_takes_no_copies() -> None:
    bench = Bench(REPLICAS[0])
    bench.node.leave(50, deadline=70)
    bench.turn(51, (9, CREATE), (8, LeaveTransfer(49, (), ((KEY, COPY),))))
    assert [sent for sent in bench.sent if sent[0] in (8, 9)] == [
        (8, LeaveReply(49, (), is_leaving=True))
    ]
    assert not bench.node.can_answer(KEY, REPLICAS)


def test_a_relayed_term_is_confirmed_to_its_source_on_request() -> None:
    bench = Bench(REPLICAS[0])
    bench.turn(51, (7, Relay(8, bench.peer, TermNotice(0, wants_reply=True))), (9, TermNotice(0)))
    assert bench.sent == [(8, TermNotice(0))]


# --- contested copies ----------------------------------------------------------------------------


def with_contested_copy(peer: int) -> Bench:
    bench = Bench(peer)
    bench.node.restore_from_disk(50, {KEY: COPY})
    bench.node.replica.inherit(KEY, Promise((55, 2, 8), (55, 2, 8)))
    return bench


def repairs_by_tick(bench: Bench, now: int, end: int) -> dict[int, QueryRequest]:
    """Give the node only the turns that it requests, and return its queries."""
    queries = {}
    while now < end:
        following = bench.turn(now)
        queries.update((now, sent) for _, sent in bench.sent if isinstance(sent, QueryRequest))
        assert bench.events == [], "no client is involved"
        now = following
    return queries


def test_replicas_repair_a_contested_copy_one_after_the_other() -> None:
    queries = {peer: repairs_by_tick(with_contested_copy(peer), 60, 101) for peer in RING.members}
    assert [[*queries.pop(peer)] for peer in REPLICAS] == [
        [80, 83, 86, 89, 100],
        [87, 90, 93, 96],
        [94, 97, 100],
    ]
    assert not any(queries.values())


def test_a_new_writer_postpones_the_repair_which_then_outranks_it() -> None:
    bench = with_contested_copy(REPLICAS[0])
    bench.turn(60)
    bench.node.replica.inherit(KEY, Promise((79, 3, 8)))
    [(tick, repair)] = repairs_by_tick(bench, 80, 101).items()
    assert (tick, repair.transaction, repair.repairs) == (100, CREATE.transaction, True)
    assert repair.version == make_repair_version((79, 3, 8), 100, -bench.peer)
    bench.turn(101, (bench.peer, repair))
    assert bench.events == []


def test_a_leaving_replica_requests_a_turn_to_resend_its_copies() -> None:
    bench = Bench(REPLICAS[0])
    bench.node.leave(50, deadline=70)
    assert bench.turn(50) == 53


def test_a_serving_node_sends_its_term_to_an_uninformed_member() -> None:
    bench = Bench(REPLICAS[0])
    bench.node.hand_over.uninformed[8] = 50
    assert (bench.turn(50), bench.sent) == (53, [(8, TermNotice(0, wants_reply=True))])


def test_a_contested_copy_is_still_contested_after_a_hand_over() -> None:
    assert restarted(with_contested_copy(REPLICAS[1])).node.replica.is_contested(KEY)


# --- buggy stores: each has the bug that the lesson Detective describes --------------------------

READ = QueryRequest("read", 1, KEY, None, (50, 1, 9), REPLICAS)
OLDER = Copy((40, 2, 8), "older")


def outcomes(bench: Bench) -> list[tuple[str, str | None]]:
    return [(end.outcome, end.value) for end in bench.events if isinstance(end, OperationEnded)]


@pytest.mark.parametrize(("store", "first"), [("SOUND", QueryRequest), ("CASE-1", WriteRequest)])
def test_case_1_writes_without_a_query_but_still_queries_for_a_read(store, first) -> None:
    bench = Bench(store=store)
    bench.begin(CREATE, 50)
    assert [type(message) for _, message in bench.sent] == [first] * 3
    bench = Bench(store=store)
    bench.begin(READ, 50)
    assert [type(message) for _, message in bench.sent] == [QueryRequest] * 3


@pytest.mark.parametrize(("store", "outcome"), [("SOUND", "timeout"), ("CASE-2", "failure")])
def test_case_2_reports_a_timeout_as_a_failure(store, outcome) -> None:
    bench = Bench(store=store)
    bench.begin(CREATE, 50)
    bench.turn(60)
    assert outcomes(bench) == [(outcome, "value")]


@pytest.mark.parametrize(("store", "ends"), [("SOUND", []), ("CASE-3", [("success", "older")])])
def test_case_3_ends_a_read_after_one_reply(store, ends) -> None:
    bench = Bench(store=store)
    bench.begin(READ, 50)
    bench.turn(52, (REPLICAS[0], Reply(1, READ.version, OLDER, KNOWN)))
    assert outcomes(bench) == ends


@pytest.mark.parametrize(("store", "value", "age", "is_kept"), [
    ("CASE-4", None, 20, True),
    ("CASE-4", None, 21, False),
    ("CASE-4", "value", 21, True),
    ("SOUND", None, 21, True),
])  # fmt: skip
def test_case_4_drops_only_tombstones_older_than_20_ticks(store, value, age, is_kept) -> None:
    bench = Bench(REPLICAS[0], store=store)
    bench.node.restore_from_disk(50, {KEY: Copy((50, 1, 9), value)})
    bench.turn(50 + age)
    assert (KEY in bench.node.copies) == is_kept
    assert bench.events == ([] if is_kept else [CopyDropped(50 + age, bench.peer, KEY)])


@pytest.mark.parametrize(("store", "copies"), [("SOUND", {KEY: COPY}), ("CASE-5", {})])
def test_case_5_hands_no_copy_to_a_new_replica(store, copies) -> None:
    second = Bench(REPLICAS[1], store=store)
    third = Bench(REPLICAS[2], store=store)
    third.turn(50, (9, WRITE))
    assert restarted(second, third).node.copies == copies


@pytest.mark.parametrize(("store", "ends"), [("SOUND", []), ("CASE-6", [("success", "value")])])
def test_case_6_confirms_a_write_as_soon_as_it_is_sent(store, ends) -> None:
    bench = Bench(store=store)
    bench.begin(CREATE, 50)
    promise = Reply(1, CREATE.version, None, KNOWN, is_promise=True)
    bench.turn(52, (REPLICAS[0], promise), (REPLICAS[1], promise))
    assert bench.sent == [(replica, WRITE) for replica in REPLICAS]
    assert outcomes(bench) == ends


@pytest.mark.parametrize(("store", "kept"), [("SOUND", COPY), ("CASE-7", OLDER)])
def test_case_7_keeps_the_copy_that_arrives_last(store, kept) -> None:
    replica = Bench(REPLICAS[0], store=store).node.replica
    replica.store(KEY, COPY)
    replica.store(KEY, OLDER)
    assert replica.copies == {KEY: kept}


@pytest.mark.parametrize(("store", "tick"), [("SOUND", 40), ("CASE-8", 70)])
def test_case_8_gives_a_copy_from_the_disk_the_tick_of_the_restart(store, tick) -> None:
    node = Bench(REPLICAS[0], store=store).node
    node.restore_from_disk(70, {KEY: OLDER})
    assert (node.copies[KEY].value, node.copies[KEY].version[0]) == ("older", tick)


@pytest.mark.parametrize(("store", "answers"), [("SOUND", False), ("CASE-9", True)])
def test_case_9_answers_before_the_hand_over(store, answers) -> None:
    bench = Bench(REPLICAS[0], is_late=True, store=store)
    bench.turn(51, (9, READ))
    assert (9 in dict(bench.sent)) == answers
    assert bench.node.can_answer(KEY, REPLICAS) == answers


@pytest.mark.parametrize(("store", "ends"), [("SOUND", []), ("CASE-10", [("success", "value")])])
def test_case_10_returns_a_value_that_only_one_replica_has(store, ends) -> None:
    bench = Bench(store=store)
    bench.begin(READ, 50)
    newer = Reply(1, READ.version, Copy((45, 3, 7), "value"), KNOWN)
    bench.turn(52, (REPLICAS[0], newer), (REPLICAS[1], Reply(1, READ.version, OLDER, KNOWN)))
    assert outcomes(bench) == ends


def test_an_offered_copy_moves_to_a_replica_and_is_dropped_once_all_replicas_confirm() -> None:
    outsider = Bench(next(peer for peer in RING.members if peer not in REPLICAS))
    replicas = [Bench(peer) for peer in REPLICAS]
    outsider.node.restore_from_disk(50, {KEY: COPY})
    outsider.turn(50)
    assert not outsider.node.is_idle
    for now in 51, 53:  # The replicas get the offer, and then the copy.
        for replica in replicas:
            replica.turn(now, (outsider.peer, dict(outsider.sent)[replica.peer]))
        outsider.turn(now + 1, *((each.peer, each.sent[0][1]) for each in replicas))
    for replica in replicas:
        assert replica.events == [
            CopyStored(53, replica.peer, KEY, "value", COPY.version, "stabilisation")
        ]
    assert outsider.events == [CopyDropped(54, outsider.peer, KEY)]
    assert outsider.node.is_idle


def test_a_leaving_peer_may_say_goodbye_once_the_new_replicas_have_its_copy() -> None:
    bench = Bench(REPLICAS[0])
    bench.node.restore_from_disk(50, {KEY: COPY})
    assert bench.node.may_say_goodbye
    bench.node.leave(50, 90)
    bench.turn(50)
    assert (bench.node.may_say_goodbye, bench.node.is_idle) == (False, False)
    replies = []
    for peer, transfer in bench.sent:
        heir = Bench(peer)
        heir.turn(51, (bench.peer, transfer))
        assert (heir.node.copies, heir.node.stabiliser.round) == ({KEY: COPY}, 51)
        replies.append((peer, heir.sent[0][1]))
    assert bench.turn(52, *replies) == NEVER
    assert (bench.node.may_say_goodbye, bench.node.is_idle) == (True, True)


@pytest.mark.parametrize(("wait", "is_answered"), [(RESEND_TICKS - 1, True), (RESEND_TICKS, False)])
def test_a_query_during_a_hand_over_is_answered_afterwards_unless_it_is_resent_by_then(
    wait: int, is_answered: bool
) -> None:
    bench = Bench(REPLICAS[0], is_late=True)
    bench.turn(51, (9, CREATE))
    replies = []
    for peer, request in bench.sent:
        other = Bench(peer)
        other.turn(52, (bench.peer, request))
        replies.append((peer, other.sent[0][1]))
    bench.turn(52)
    bench.turn(51 + wait, *replies)
    assert (9 in dict(bench.sent)) == is_answered


def test_queries_of_one_tick_are_answered_in_the_order_of_their_versions() -> None:
    bench = Bench(REPLICAS[0])
    older = QueryRequest("create", 2, KEY, "older", (49, 2, 8), REPLICAS, 60)
    bench.turn(51, (9, CREATE), (8, older))
    assert bench.sent == [(8, Reply(2, older.version, None, KNOWN, is_promise=True))]


def test_writes_of_one_tick_are_stored_in_the_order_of_their_versions() -> None:
    bench = Bench(REPLICAS[0])
    older = WriteRequest(2, KEY, Copy((49, 2, 8), "older"), "update")
    bench.turn(53, (9, WRITE), (8, older))
    stored = [event.value for event in bench.events if isinstance(event, CopyStored)]
    assert stored == ["older", "value"]


def test_a_relay_is_forwarded_and_its_request_is_answered_both_directly_and_back() -> None:
    first, second, third = REPLICAS
    bench = Bench(first, is_late=True)
    bench.turn(51)
    relay = Relay(first, second, dict(bench.sent)[second])
    forwarder, target = Bench(third), Bench(second)
    forwarder.turn(52, (first, relay))
    assert forwarder.sent == [(second, relay)]
    target.turn(53, (third, relay))
    reply = target.sent[0][1]
    assert target.sent == [(first, reply), (third, Relay(second, first, reply))]
    bench.turn(55, (third, Relay(second, first, reply)))
    assert bench.node.hand_over.awaited(KEY) == [third]
