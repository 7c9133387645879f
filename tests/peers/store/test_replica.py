"""What one replica answers, who has to wait, and which copy wins."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from models.invariants import allows
from ringscope.actions.operations import OPERATIONS, OperationKind
from ringscope.peers.store.messages import Copy, Promise, QueryRequest, Reply, Version
from ringscope.peers.store.replica import LEASE_TICKS, Replica

OLD, NEW, NEWER = (10, 1, 1), (20, 2, 1), (30, 3, 1)


def request(kind: OperationKind, version: Version = NEW) -> QueryRequest:
    return QueryRequest(kind, version[1], "key", "value", version, (), 100)


def replica(held: Copy | None = None) -> Replica:
    subject = Replica()
    if held is not None:
        subject.store("key", held)
    return subject


@pytest.mark.parametrize("held", [None, Copy(OLD, "old"), Copy(OLD, None)])
@pytest.mark.parametrize("kind", ["create", "read", "update", "delete"])
def test_a_query_returns_the_held_copy_and_does_not_change_the_copies(
    held: Copy | None, kind: OperationKind
) -> None:
    subject = replica(held)
    is_promise = allows(kind, held)
    assert subject.on_request(9, request(kind), 21, {}) == Reply(
        2, NEW, held, is_promise=is_promise
    )
    assert bool(subject.promises) == is_promise
    assert subject.copies.get("key") == held


@pytest.mark.parametrize(
    ("held", "allowed"),
    [
        (None, {"create"}),
        (Copy(OLD, None), {"create"}),
        (Copy(OLD, ""), {"read", "update", "delete"}),
    ],
)
def test_create_requires_an_absent_key_and_other_operations_an_existing_key(
    held: Copy | None, allowed: set[str]
) -> None:
    kinds: list[OperationKind] = ["create", "read", "update", "delete"]
    current = held.value if held else None
    assert {kind for kind in kinds if OPERATIONS[kind].allows(current, ())} == allowed


# --- leases ---


def test_a_second_writer_waits_until_the_lease_is_released() -> None:
    subject = replica(Copy(OLD, "old"))
    assert subject.on_request(9, request("update"), 21, {}) is not None
    second = request("delete", NEWER)
    assert subject.on_request(8, second, 21, {}) is None
    assert subject.store("key", Copy(NEW, "value"))
    assert subject.release_lease("key", 23) == [(8, second)]
    assert subject.on_request(8, second, 23, {}) == Reply(
        3, NEWER, Copy(NEW, "value"), is_promise=True
    )


def test_a_lease_expires_after_lease_ticks() -> None:
    subject = replica(Copy(OLD, "old"))
    subject.on_request(9, request("update"), 21, {})
    assert subject.on_request(8, request("delete", NEWER), 21 + LEASE_TICKS - 1, {}) is None
    assert subject.on_request(8, request("delete", NEWER), 21 + LEASE_TICKS, {}) is not None


def test_a_writer_is_shown_the_promise_to_a_rival_but_not_its_own() -> None:
    subject, second = replica(Copy(OLD, "old")), request("update", NEWER)
    queries = [request("update"), second, second]
    replies = [subject.on_request(9, query, 21, {}) for query in queries]
    assert [reply and reply.promise for reply in replies] == [None, Promise(NEW), None]


def test_an_insisting_query_ends_the_lease_of_an_older_writer_only() -> None:
    subject, latest = replica(Copy(OLD, "old")), request("delete", (40, 4, 1))
    subject.on_request(9, request("delete"), 21, {})
    assert subject.on_request(8, replace(request("delete", NEWER), insists=True), 22, {})
    assert subject.rejects("key", Copy(NEW, None))
    preempted = subject.on_request(9, replace(request("delete"), insists=True), 23, {})
    assert preempted is not None
    assert preempted.asked == NEWER
    assert subject.on_request(7, latest, 23, {}) is None


def test_a_query_waiting_longer_than_a_lease_is_dropped() -> None:
    subject = replica(Copy(OLD, "old"))
    subject.on_request(9, request("update"), 21, {})
    subject.on_request(8, request("delete", NEWER), 21, {})
    assert subject.release_lease("key", 21 + LEASE_TICKS) == []


def test_a_disallowed_write_takes_no_lease_and_reads_never_wait() -> None:
    subject = replica(Copy(OLD, "old"))
    subject.on_request(9, request("create"), 21, {})
    assert subject.on_request(8, request("delete", NEWER), 21, {}) is not None
    assert subject.on_request(7, request("read", (31, 4, 1)), 22, {}) is not None


def test_a_query_after_a_newer_writer_is_preempted_with_the_newer_version() -> None:
    subject = replica()
    subject.on_request(9, request("create", NEWER), 21, {})
    assert subject.on_request(8, request("create"), 21, {}) == Reply(
        2, NEWER, None, is_superseded=True, promise=Promise(NEWER, NEWER), is_preempted=True
    )


def test_a_query_older_than_the_copy_is_preempted_with_the_version_of_the_copy() -> None:
    held = Copy(NEWER, "from a clock that is ahead")
    assert replica(held).on_request(8, request("update"), 21, {}) == Reply(
        2, NEWER, held, is_preempted=True
    )


def test_a_promise_outlasts_its_lease() -> None:
    subject, late = replica(), Copy(OLD, "late")
    subject.on_request(9, request("create"), 21, {})
    subject.expire_leases(1000)
    assert subject.rejects("key", late)
    assert subject.store("key", late), "stabilisation still brings it"
    assert subject.is_contested("key")


def test_updates_share_a_lease_and_reject_only_older_tombstones() -> None:
    subject = replica(Copy(OLD, "old"))
    for version in (NEW, NEWER):
        assert subject.on_request(9, request("update", version), 21, {}).asked == version
    assert not subject.rejects("key", Copy(NEW, "value"))
    assert subject.rejects("key", Copy(NEW, None))


def test_a_writer_too_close_to_its_deadline_does_not_block_other_writers() -> None:
    subject = replica()
    subject.on_request(9, request("create"), 98, {})
    assert subject.on_request(8, request("create", NEWER), 98, {}) is not None


def test_a_stale_replica_promises_if_the_query_has_needs_promise() -> None:
    assert (
        replica().on_request(9, replace(request("update"), needs_promise=True), 21, {}).is_promise
    )


@pytest.mark.parametrize(
    ("told", "is_contested"), [(Copy(NEW, "new"), False), (Copy(OLD, "old"), True), (None, True)]
)
def test_an_inherited_promise_contests_a_copy_unknown_to_its_writer(told, is_contested):
    subject = replica(Copy(NEW, "new"))
    subject.inherit("key", Promise(NEWER, NEWER), told)
    assert subject.is_contested("key") == is_contested
    assert subject.rejects("key", Copy(NEW, "other"))


def test_is_first_answer_is_true_once_per_answer_until_the_record_expires() -> None:
    subject = replica()
    assert [subject.is_first_answer(7, ok) for ok in (False, False, True, True)] == [
        True,
        False,
        True,
        False,
    ]
    subject.expire_leases(0)
    assert not subject.is_first_answer(7, True)
    subject.expire_leases(0)
    subject.expire_leases(0)
    assert subject.is_first_answer(7, True)


# --- copies ---

copies = st.builds(
    Copy, st.tuples(st.integers(0, 3), st.integers(1, 3), st.integers(1, 9)), st.just("v")
)


@pytest.mark.slow
@given(arrivals=st.lists(copies, min_size=1))
def test_the_newest_version_wins_in_whatever_order_copies_arrive(arrivals: list[Copy]) -> None:
    subject = Replica()
    for copy in arrivals:
        subject.store("key", copy)
    assert subject.copies["key"].version == max(copy.version for copy in arrivals)


def test_storing_the_same_or_an_older_copy_changes_nothing() -> None:
    subject = Replica()
    assert subject.store("key", Copy(OLD, "old"))
    assert not subject.store("key", Copy(OLD, "old"))
    assert not subject.store("key", Copy((5, 9, 9), "older"))


def test_changed_records_the_version_before_the_first_change() -> None:
    subject = replica(Copy(OLD, "old"))
    subject.changed.clear()
    subject.store("key", Copy(NEW, "new"))
    subject.drop("key")
    assert subject.changed == {"key": OLD}


@pytest.mark.parametrize(("tick", "holder"), [(21, 2), (22, 0)])
def test_only_leases_from_before_the_given_tick_are_forgotten(tick: int, holder: int) -> None:
    subject = replica()
    subject.on_request(9, request("create"), 21, {})
    subject.expire_leases(tick)
    assert subject.lease_holder("key") == holder


def test_a_dropped_copy_is_no_longer_contested() -> None:
    subject = replica(Copy(OLD, "old"))
    subject.inherit("key", Promise(NEW, NEW))
    subject.drop("key")
    assert not subject.is_contested("key")


def test_a_promise_is_inherited_for_a_key_without_a_copy() -> None:
    subject, older = replica(), Copy(OLD, "old")
    subject.inherit("key", Promise(NEW, NEW), older)
    assert (subject.rejects("key", older), subject.is_contested("key")) == (True, False)
