"""The exact ticks and versions at which competing writers and repairs wait, yield or go first."""

import pytest
from msgspec.structs import replace
from tests.peers.store.test_coordinator import ASKED, READ, REPLICAS, UPDATE, V1, A, B, Bench, C

from ringscope.peers.store.coordinator import PendingOperation
from ringscope.peers.store.messages import (
    NO_VERSION,
    Copy,
    Promise,
    QueryRequest,
    Reply,
    declining,
    make_repair_version,
)
from ringscope.peers.store.replica import ARRIVAL_TICKS, LEASE_TICKS, WRITE_TICKS, Replica


def query(kind, number, **fields):
    """Return the query of operation `number`. A later operation has a newer version."""
    return QueryRequest(kind, number, "key", "v", (20, number, 1), (), 100, **fields)


def repair(number):
    version = make_repair_version((20, number, 1), 20, number)
    return replace(query("read", number, repairs=True), version=version)


def replica_after(*steps):
    """Return a replica with a copy, after the queries in `steps`, given as (tick, query)."""
    replica = Replica()
    replica.store("key", V1)
    for now, request in steps:
        replica.on_request(9, request, now, {})
    return replica


UPDATING = 30, query("update", 2)
DELETING = 30, query("delete", 2)
LAST_LEASED = 29 + LEASE_TICKS


@pytest.mark.parametrize(
    ("steps", "now", "request_", "holder"),
    [
        pytest.param([DELETING], 31, query("delete", 2), 2, id="a repeated query"),
        pytest.param([DELETING], 31, query("update", 3), None, id="update after delete"),
        pytest.param([UPDATING], 31, query("delete", 3), None, id="delete after update"),
        pytest.param([UPDATING], 31, query("update", 3), 3, id="a newer update"),
        pytest.param([UPDATING], 31, query("update", 1), 2, id="an older update"),
        pytest.param([UPDATING, (31, query("delete", 3))], 32, query("update", 4), None,
                     id="no update overtakes a waiting delete"),
        pytest.param([UPDATING, (30, query("delete", 3)), (33, UPDATING[1])], 30 + LEASE_TICKS,
                     query("update", 4), 4, id="unless the delete was not sent again"),
        pytest.param([UPDATING], 29 + ARRIVAL_TICKS, repair(3), None, id="a write is in transit"),
        pytest.param([UPDATING], 30 + ARRIVAL_TICKS, repair(3), 3, id="the write is late"),
        pytest.param([(30, repair(2))], LAST_LEASED, repair(3), None, id="a second repair"),
        pytest.param([(20, repair(1)), UPDATING], 32, repair(3), 3, id="a client came between"),
        pytest.param([UPDATING, (31, repair(3))], LAST_LEASED + 1, query("delete", 4), None,
                     id="no writer overtakes a waiting repair"),
        pytest.param([UPDATING, (31, repair(3))], LAST_LEASED + 2, query("delete", 4), 4,
                     id="unless the repair was not sent again"),
        pytest.param([UPDATING, (31, repair(3))], 32, query("delete", 4, insists=True), 4,
                     id="or the writer insists"),
        pytest.param([UPDATING, (31, repair(3))], LAST_LEASED + 1, query("update", 3), 3,
                     id="or the repair is the writer's own"),
    ],
)  # fmt: skip
def test_query_waits_or_is_answered_according_to_the_lease(steps, now, request_, holder):
    replica = replica_after(*steps)
    reply = replica.on_request(9, request_, now, {})
    if holder is None:
        assert reply is None
    else:
        assert (reply.is_promise, replica.lease_holder("key")) == (True, holder)


@pytest.mark.parametrize(("ticks_left", "is_in_time"), [(WRITE_TICKS, True), (2, False)])
def test_repair_is_declined_if_it_cannot_finish_before_its_deadline(ticks_left, is_in_time):
    request = replace(repair(2), deadline=30 + ticks_left)
    replica = replica_after()
    reply = replica.on_request(9, request, 30, {})
    assert reply.asked == (request.version if is_in_time else declining(request.version))
    assert (reply.is_promise, replica.lease_holder("key") == 2) == (is_in_time, is_in_time)


def test_write_makes_the_repairs_that_waited_for_it_needless_but_no_later_one():
    replica = replica_after(UPDATING, (31, repair(4)), (31, repair(3)))
    replica.store("key", Copy(UPDATING[1].version, "v"))
    assert replica.release_lease("key", 30 + LEASE_TICKS) == [(9, repair(4)), (9, repair(3))]
    replies = [replica.on_request(9, repair(number), 34, {}) for number in (3, 4, 5)]
    assert [reply.declines_repair for reply in replies] == [True, True, False]


def test_older_write_does_not_end_the_lease_of_a_newer_writer():
    replica = replica_after(UPDATING, (31, query("delete", 3)))
    replica.store("key", Copy((20, 1, 1), "v"))
    assert replica.release_lease("key", 32) == []
    assert replica.on_request(9, query("delete", 3), 32, {}) is None


NEWER = 105, 8, 1


@pytest.mark.parametrize(
    ("request_", "stale_reply", "is_blocked", "greatest"),
    [
        (READ, {}, False, V1.version),
        (READ, {"promise": Promise(NEWER, NO_VERSION)}, False, NEWER),
        (READ, {"promise": Promise(NEWER, NEWER)}, True, NEWER),
        (UPDATE, {"is_promise": True}, True, ASKED),
        (replace(READ, repairs=True), {"is_promise": True}, False, ASKED),
    ],
)
def test_write_back_is_blocked_by_a_promise_that_rejects_the_newest_copy(
    request_, stale_reply, is_blocked, greatest
):
    replies = {A: Reply(7, ASKED, V1), B: Reply(7, ASKED, None, **stale_reply)}
    operation = PendingOperation(request_, 2, 100, 100, {A: V1, B: None}, replies=replies)
    assert operation.is_write_back_blocked == is_blocked
    assert operation.greatest_reported_version() == greatest


@pytest.mark.parametrize(
    ("copy", "repairs"),
    [(None, True), (Copy((5, 1, 1), "older"), True), (Copy(NEWER, "newer"), False)],
)
def test_preempted_write_back_becomes_a_repair_unless_a_newer_copy_has_arrived(copy, repairs):
    bench = Bench(READ)
    bench.hear(A, V1)
    bench.hear(B, None)
    bench.hear(C, copy, NEWER)
    assert [(to, request.repairs) for to, request in bench.sent] == [
        (to, repairs) for to in REPLICAS
    ]
    assert bench.sent[0][1].version > NEWER


def test_clock_of_a_preempted_operation_runs_on_from_its_new_version():
    bench = Bench(UPDATE)
    bench.hear(A, V1, (150, 8, 1))  # This reply arrives in tick 102.
    operation = bench.subject.pending[7]
    assert operation.version == (151, 7, 9)
    bench.subject.on_reply(A, Reply(7, (151, 8, 1), V1, is_preempted=True), 106)
    assert operation.version == (155, 7, 9)
