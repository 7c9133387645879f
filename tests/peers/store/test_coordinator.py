"""Ask first, then write: an operation ends exactly once, and a quorum holds what it tells of."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from models.invariants import allows
from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import (
    RESEND_TICKS,
    Coordinator,
    OperationResult,
    StoreConfig,
    effective_quorum,
)
from ringscope.peers.store.messages import (
    Copy,
    Promise,
    QueryRequest,
    Reply,
    StoreMessage,
    Version,
    WriteRequest,
    declining,
    get_repair_tick,
    make_repair_version,
)

RING = Ring(range(1, 6), 3)
REPLICAS = A, B, C = RING.replicas("key")
ASKED = (100, 7, 9)
READ = QueryRequest("read", 7, "key", None, ASKED, REPLICAS)
CREATE = QueryRequest("create", 7, "key", "new", ASKED, REPLICAS)
UPDATE = QueryRequest("update", 7, "key", "new", ASKED, REPLICAS)
DELETE = QueryRequest("delete", 7, "key", None, ASKED, REPLICAS)
V1, V2 = Copy((10, 1, 1), "one"), Copy((20, 1, 2), "two")
GONE = Copy((30, 1, 3), None)
NEW = Copy(ASKED, "new")


class Bench:
    """One coordinator with one operation, and what it sends."""

    def __init__(self, request: QueryRequest) -> None:
        self.sent: list[tuple[int, StoreMessage]] = []
        self.subject = Coordinator(
            9, StoreConfig(), lambda target, message: self.sent.append((target, message))
        )
        self.subject.start(request, quorum=2, now=100)

    def hear(self, peer: int, copy: Copy | None, asked: Version = ASKED) -> OperationResult | None:
        """Reply as a replica with this copy would.  Another writer's `asked` preempts."""
        self.sent.clear()
        request = self.subject.pending[7].request if self.subject.pending else READ
        is_allowed = allows(request.kind, copy)
        reply = Reply(
            7, asked, copy, dict.fromkeys(REPLICAS, 0),
            is_promise=is_allowed or request.repairs or request.needs_promise,
            is_preempted=asked[1] not in (0, 7),
        )  # fmt: skip
        return self.subject.on_reply(peer, reply, 102)

    def end_tick(self) -> list[StoreMessage]:
        """Return the messages that it sends at the end of the tick, each once."""
        self.sent.clear()
        self.subject.retry(102, RING)
        return [*dict.fromkeys(message for _, message in self.sent)]


def writes(copy: Copy, *targets: int, does: str | None) -> list[tuple[int, WriteRequest]]:
    voters = {A: 0, B: 0} if copy.version == ASKED else {}
    return [(target, WriteRequest(7, "key", copy, does, voters)) for target in targets]  # type: ignore[arg-type]


def test_an_operation_starts_by_querying_all_replicas() -> None:
    assert Bench(UPDATE).sent == [(replica, UPDATE) for replica in REPLICAS]


def test_a_read_ends_when_a_quorum_holds_the_same_copy() -> None:
    bench = Bench(READ)
    assert bench.hear(A, V1) is None
    ended = bench.hear(B, V1)
    assert ended is not None
    assert (ended.outcome, ended.value) == ("success", "one")
    assert bench.sent == []


def test_a_declined_repair_ends_if_a_quorum_holds_the_same_copy() -> None:
    bench = Bench(replace(READ, repairs=True))
    assert bench.hear(A, V1, declining(ASKED)) is None
    ended = bench.hear(B, V1)
    assert ended is not None
    assert (ended.outcome, ended.value) == ("success", "one")


@pytest.mark.parametrize(("query", "other"), [(READ, V2), (UPDATE, V1), (DELETE, V1)])
def test_a_declined_repair_queries_again_instead_of_writing(
    query: QueryRequest, other: Copy
) -> None:
    bench = Bench(replace(query, repairs=True))
    bench.hear(A, V1, declining(ASKED))
    assert bench.hear(B, other) is None
    assert bench.sent == [(replica, replace(query, version=(102, 7, 9))) for replica in REPLICAS]


def promised_by(bench: Bench, *peers: int, has_rival: bool = True) -> list[object]:
    """Return what the coordinator sends in a tick in which these replicas reply."""
    bench.sent.clear()
    for peer in peers:
        rival = Promise(V2.version) if has_rival else None
        reply = Reply(7, ASKED, V1, dict.fromkeys(REPLICAS, 0), promise=rival, is_promise=True)
        bench.subject.on_reply(peer, reply, 102)
    if bench.subject.due <= 102:
        bench.subject.retry(102, RING)
    return [*bench.sent]


@pytest.mark.parametrize("query", [UPDATE, DELETE, replace(READ, repairs=True)])
def test_a_writer_with_a_rival_and_too_few_promises_sends_a_single_insisting_round(query) -> None:
    bench, insisting = Bench(query), replace(query, insists=True)
    assert promised_by(bench, A) == [(replica, insisting) for replica in REPLICAS]
    assert promised_by(bench, A) == []
    bench.subject.retry(102 + RESEND_TICKS, RING)
    assert [target for target, _ in bench.sent] == [B, C]


def test_no_insisting_query_is_sent_with_a_quorum_without_a_rival_or_for_a_read() -> None:
    assert promised_by(Bench(UPDATE), A, B) == writes(NEW, *REPLICAS, does="update")
    assert promised_by(Bench(UPDATE), A, has_rival=False) == []
    assert promised_by(Bench(READ), A) == []


def test_a_read_with_differing_replies_writes_back_the_newest_copy_before_ending() -> None:
    bench = Bench(READ)
    bench.hear(A, V1)
    assert bench.hear(B, V2) is None
    assert bench.sent == writes(V2, A, C, does=None)
    ended = bench.hear(A, V2)
    assert ended is not None
    assert (ended.outcome, ended.value) == ("success", "two")


def test_a_newer_tombstone_wins_over_older_copies() -> None:
    bench = Bench(READ)
    bench.hear(A, GONE)
    bench.hear(B, V1)
    ended = bench.hear(C, GONE)
    assert ended is not None
    assert (ended.outcome, ended.value) == ("failure", None)


@pytest.mark.parametrize(
    ("request_", "held", "written"),
    [
        (CREATE, None, NEW),
        (CREATE, GONE, NEW),
        (UPDATE, V1, NEW),
        (DELETE, V1, Copy(ASKED, None)),
    ],
)
def test_an_allowed_write_succeeds_once_a_quorum_has_stored_the_copy(
    request_: QueryRequest, held: Copy | None, written: Copy
) -> None:
    bench = Bench(request_)
    assert bench.hear(A, held) is None
    assert bench.hear(B, held) is None
    assert bench.sent == writes(written, A, B, C, does=request_.kind)
    assert bench.hear(C, written) is None
    ended = bench.hear(A, written)
    assert ended is not None
    assert ended.outcome == "success"


@pytest.mark.parametrize(
    ("request_", "held"), [(CREATE, V1), (UPDATE, None), (UPDATE, GONE), (DELETE, None)]
)
def test_a_disallowed_write_fails_and_writes_nothing(
    request_: QueryRequest, held: Copy | None
) -> None:
    bench = Bench(request_)
    bench.hear(A, held)
    ended = bench.hear(B, held)
    assert ended is not None
    assert ended.outcome == "failure"
    assert bench.sent == []
    assert not bench.subject.pending


def test_a_refused_write_brings_the_newest_copy_to_a_quorum_with_its_old_version() -> None:
    bench = Bench(CREATE)
    bench.hear(A, V1)
    assert bench.hear(B, V2) is None
    assert bench.sent == writes(V2, A, C, does=None)
    ended = bench.hear(A, V2)
    assert ended is not None
    assert ended.outcome == "failure"


def test_a_refused_write_repairs_just_above_the_promise_of_a_stale_replica() -> None:
    bench = Bench(CREATE)
    bench.hear(A, None)
    bench.hear(B, V1)
    version = make_repair_version(ASKED, 102, 7)
    assert ASKED < version < (100, 8, 1)
    assert bench.end_tick() == [replace(CREATE, version=version, repairs=True)]


def test_a_repair_takes_its_rank_from_the_blocking_promise_and_ignores_late_replies() -> None:
    bench, promise = Bench(READ), Promise((15, 2, 3), (15, 2, 3))
    known = dict.fromkeys(REPLICAS, 0)
    bench.subject.on_reply(A, Reply(7, ASKED, V1, known, True, True, promise), 102)
    bench.hear(B, V1)
    [query] = bench.end_tick()
    assert query.version[:2] == (15, 2)
    assert bench.hear(C, V1, ASKED) is None  # it repeats the read's version, which is higher
    assert bench.sent == []
    bench.hear(A, V1, query.version)
    bench.hear(B, V1, query.version)
    bench.subject.retry(102, RING)
    assert {message.copy for _, message in bench.sent} == {Copy(query.version, "one")}


def test_a_write_queries_again_if_a_stale_replica_has_given_no_promise() -> None:
    bench = Bench(UPDATE)
    bench.hear(A, None)
    bench.hear(B, V1)
    assert bench.sent == []
    assert bench.end_tick() == [replace(UPDATE, version=(102, 7, 9), needs_promise=True)]


def test_a_write_lists_only_promising_replicas_as_voters() -> None:
    bench = Bench(UPDATE)
    bench.hear(C, None)
    bench.hear(A, V1)
    bench.hear(B, V1)
    assert bench.sent == writes(NEW, A, B, C, does="update")


def test_a_preempted_write_queries_again_with_a_newer_version() -> None:
    bench = Bench(UPDATE)
    assert bench.hear(A, V1, asked=(105, 8, 3)) is None
    assert {message.version for _, message in bench.sent if isinstance(message, QueryRequest)} == {
        (106, 7, 9)
    }
    assert bench.hear(B, V1) is None, "an answer to what was asked before does not count"
    assert not bench.subject.pending[7].held


def test_late_duplicate_and_unknown_replies_change_nothing() -> None:
    bench = Bench(READ)
    bench.hear(A, V1)
    assert bench.hear(A, V1) is None
    assert bench.hear(99, V1) is None, "it was never asked"
    assert bench.subject.on_reply(B, Reply(99, ASKED, V1), 102) is None
    assert bench.hear(B, V1) is not None
    assert bench.hear(C, V1) is None


def test_an_operation_times_out_exactly_at_its_deadline() -> None:
    subject = Bench(UPDATE).subject
    assert list(subject.expire(109)) == []
    assert [ended.outcome for ended in subject.expire(110)] == ["timeout"]
    assert list(subject.expire(111)) == []


def test_a_query_is_resent_only_to_silent_replicas() -> None:
    bench = Bench(UPDATE)
    bench.hear(B, V1)
    asked: dict[int, list[tuple[int, StoreMessage]]] = {}
    for now in range(100, 110):
        bench.sent.clear()
        bench.subject.retry(now, RING)
        asked[now] = list(bench.sent)
    assert asked[100 + RESEND_TICKS] == [(A, UPDATE), (C, UPDATE)]
    assert {now for now, sent in asked.items() if sent} == {103, 106, 109}


def test_query_and_write_retries_go_to_the_replicas_of_the_new_ring() -> None:
    other = Ring(set(range(1, 6)) - {A}, 3)
    asking, writing = Bench(UPDATE), Bench(UPDATE)
    writing.hear(A, V1)
    writing.hear(B, V1)
    for bench in (asking, writing):
        bench.sent.clear()
        bench.subject.retry(110, other)
    assert [target for target, _ in asking.sent] == list(other.replicas("key"))
    assert [target for target, _ in writing.sent] == list(other.replicas("key"))


copies = st.sampled_from([None, V1, V2, GONE, NEW, Copy(ASKED, None), Copy(ASKED, "two")])


@pytest.mark.slow
@given(
    replies=st.lists(st.tuples(st.sampled_from([A, B, C]), copies)),
    request_=st.sampled_from([READ, CREATE, UPDATE, DELETE]),
)
def test_an_operation_ends_exactly_once_and_writes_nothing_on_failure(
    replies: list[tuple[int, Copy | None]], request_: QueryRequest
) -> None:
    bench = Bench(request_)
    ended: list[OperationResult] = []
    written: list[StoreMessage] = []
    for peer, copy in replies:
        ended += filter(None, [bench.hear(peer, copy)])
        written += [m for _, m in bench.sent if isinstance(m, WriteRequest) and m.does is not None]
    ended += bench.subject.expire(110)
    assert len(ended) == 1
    assert ended[0].outcome != "failure" or not written


@pytest.mark.parametrize(
    ("quorum", "most", "expected"), [(2, 3, 2), (2, 2, 2), (2, 1, 1), (3, 2, 2), (2, 0, 1)]
)
def test_effective_quorum_is_capped_by_the_largest_group_size_so_far(
    quorum: int, most: int, expected: int
) -> None:
    assert effective_quorum(quorum, most) == expected


@pytest.mark.parametrize(
    ("write_quorum", "second", "is_superseded", "quorum"),
    [(4, V1, False, 2), (4, V2, False, 3), (4, V1, True, 3), (3, V2, False, 3), (2, V2, False, 2)],
)
def test_a_read_of_two_in_four_replicas_waits_for_a_third_during_a_write(
    write_quorum, second, is_superseded, quorum
) -> None:
    known = dict.fromkeys((1, 2, 3, 4), 0)
    subject = Coordinator(9, StoreConfig(replicas=4, write_quorum=write_quorum), lambda *_: None)
    subject.start(replace(READ, replicas=tuple(known)), quorum=2, now=100)
    operation = subject.pending[7]
    subject.on_reply(1, Reply(7, ASKED, V1, known), 102)
    subject.on_reply(2, Reply(7, ASKED, second, known, is_superseded=is_superseded), 102)
    assert (operation.quorum, operation.accepted > 0) == (quorum, True)


@pytest.mark.parametrize("by_reply", [False, True])
@pytest.mark.parametrize(
    ("query", "quorum"), [(READ, 2), (UPDATE, 3), (replace(READ, repairs=True), 3)]
)
def test_the_quorum_of_an_operation_grows_with_the_group(query, quorum, by_reply) -> None:
    subject = Coordinator(9, StoreConfig(replicas=5, write_quorum=4), lambda *_: None)
    subject.start(replace(query, replicas=(A,)), quorum=1, now=100)
    if by_reply:
        subject.on_reply(A, Reply(7, ASKED, V1, dict.fromkeys(REPLICAS, 0)), 102)
    else:
        subject.retry(103, RING)
    assert subject.pending[7].quorum == quorum


def test_a_repair_outranks_the_newest_copy_and_needs_the_write_quorum() -> None:
    subject = Coordinator(9, StoreConfig(write_quorum=3), lambda *_: None)
    subject.start(READ, quorum=2, now=100)
    for peer, copy in (A, V1), (B, V2):
        subject.on_reply(
            peer, Reply(7, ASKED, copy, dict.fromkeys(REPLICAS, 0), is_contested=peer == A), 102
        )
    subject.retry(102, RING)
    version = subject.pending[7].request.version
    assert (version[:2], get_repair_tick(version), subject.pending[7].quorum) == ((20, 1), 102, 3)


def test_a_client_write_never_takes_the_low_version_of_a_repair() -> None:
    bench = Bench(replace(UPDATE, repairs=True))
    bench.hear(A, V1)
    bench.hear(B, V1)
    assert bench.end_tick() == [replace(UPDATE, version=(102, 7, 9), needs_promise=True)]
