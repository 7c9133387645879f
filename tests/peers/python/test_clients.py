"""Client operations at a user's node, and the events that its use of `store` causes."""

from collections import defaultdict
from types import SimpleNamespace

import pytest

from ringscope.events import (
    CopyDropped,
    CopyStored,
    OperationAnsweredLate,
    OperationEnded,
    OperationStarted,
    ReplicaAnswered,
)
from ringscope.peers.python.clients import NodeClients
from ringscope.peers.python.store_watcher import StoreWatcher, WatchedStore
from ringscope.peers.python.values import NodeMessage, pack

TIMEOUT = 10
COORDINATOR = 4
PEER = 2


class Bench:
    """The clients of a run and the store of one peer."""

    def __init__(self, waiting=(), **held):
        self.events = []
        self.clients = NodeClients(TIMEOUT, self.events.append, waiting)
        self.watcher = StoreWatcher(PEER, self.clients, self.events.append)
        self.store = self.watcher.store
        self.store.update(held)
        self.watcher.report(0, 0)
        self.events.clear()

    def start(self, kind, value=None, tick=3, via=COORDINATOR, **fields):
        number = self.clients.count + 1
        started = OperationStarted(tick, number, kind, "k", value, via, (), 0, **fields)
        self.clients.start(started, value)
        assert self.events.pop() == started

    def report(self, transaction):
        self.events.clear()
        self.watcher.report(5, transaction)
        return self.events


@pytest.mark.parametrize(("kind", "value", "shown"), [("update", "v", "v"), ("read", None, "got")])
def test_operation_ends_once_with_its_value_and_the_answers_of_the_replicas(kind, value, shown):
    bench = Bench()
    bench.start(kind, value)
    bench.clients.pending[1].answers.update({1: True, 2: False, 3: True})
    bench.clients.end(6, 1, "success", "got")
    bench.clients.end(7, 1, "failure")
    assert bench.events == [OperationEnded(6, 1, kind, "k", shown, COORDINATOR, "success", 2, 3)]


def test_write_of_a_workload_ends_with_its_answer():
    bench = Bench()
    bench.start("add", "5", request="add 5")
    bench.clients.end(6, 1, "success", "12")
    assert [event.value for event in bench.events] == ["12"]


def test_operation_times_out_exactly_after_the_timeout():
    bench = Bench()
    for tick in 3, 3, 4:
        bench.start("read", tick=tick)
    bench.clients.expire(2 + TIMEOUT)
    assert bench.events == []
    bench.clients.expire(3 + TIMEOUT)
    assert [(event.transaction, event.outcome) for event in bench.events] == [
        (1, "timeout"), (2, "timeout"),
    ]  # fmt: skip
    assert [*bench.clients.pending] == [*bench.clients.recent] == [3]


def test_clients_wait_at_their_coordinator_until_they_are_answered():
    bench = Bench()
    for via in 1, 2, 1, 1:
        bench.start("read", via=via)
    bench.clients.end(5, 3, "success")
    assert bench.clients.waiting_at(1) == [1, 4]


@pytest.mark.parametrize(
    ("kind", "outcome", "late"),
    [("lock", "timeout", [1]), ("lock", "lost", []), ("unlock", "timeout", [])],
)
def test_only_a_waiting_operation_that_timed_out_can_be_answered_late(kind, outcome, late):
    bench = Bench(waiting={"lock"})
    bench.start(kind, request=kind)
    bench.clients.end(5, 1, outcome)
    assert [*bench.clients.late] == late


@pytest.mark.parametrize(
    ("reads", "value", "outcome", "text"),
    [(True, None, "failure", "null"), (True, 3, "success", "3"), (False, None, "success", "null")],
)
def test_late_answer_fails_only_if_it_is_an_empty_read(reads, value, outcome, text):
    bench = Bench(waiting={"take"})
    bench.start("take", request="take", reads=reads)
    bench.clients.end(13, 1, "timeout")
    bench.clients.answer_late(20, 1, "success", value)
    assert bench.events[1:] == [OperationAnsweredLate(20, 1, outcome, text)]
    assert not bench.clients.late


def test_cause_of_a_call_is_its_message_or_else_its_operation():
    bench = Bench()
    bench.start("read")
    bench.start("add", request="add 5")
    envelope = 3, 1, NodeMessage("vote", (), 1, pack("vote", {"term": 2}))
    describe_cause = bench.clients.describe_cause
    assert describe_cause(envelope, 1) == "vote(term=2) from peer 3"
    assert [describe_cause(None, number) for number in range(3)] == [
        "", "operation 1, a read of k", "operation 2, add 5",
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("use", "touched"),
    [
        (lambda store: store["a"], {"a": False}),
        (lambda store: "c" in store, {"c": False}),
        (lambda store: store.get("c", 0), {"c": False}),
        (lambda store: (store.pop("a"), store.get("a")), {"a": True}),
        (lambda store: store.update(a="1", c="3"), {"c": True}),
        (lambda store: store.clear(), {"a": True, "b": True}),
        (lambda store: store.popitem(), {"b": True}),
    ],
)
def test_store_records_which_keys_were_read_or_written(use, touched):
    store = WatchedStore()
    dict.update(store, a="1", b="2")
    use(store)
    assert store.touched == touched


@pytest.mark.parametrize(
    "entry", ["v", (7, "v"), ["x", "v", None], {"value": "v"}, SimpleNamespace(at=7, value="v")]
)
@pytest.mark.parametrize("transaction", [1, 0], ids=["for the client", "through a log"])
def test_written_value_is_found_in_its_entry_and_traced_to_its_operation(entry, transaction):
    bench = Bench()
    bench.start("create", "v")
    bench.store["k"] = entry
    assert bench.report(transaction) == [
        ReplicaAnswered(5, 1, "create", "k", "v", PEER, True),
        CopyStored(5, PEER, "k", "v", (3, 1, COORDINATOR), "write"),
    ]
    assert bench.report(transaction) == []


@pytest.mark.parametrize(("entry", "text"), [(7, "7"), ((7, "x"), "(7, 'x')")])
def test_entry_that_no_client_wrote_is_stored_as_text(entry, text):
    bench = Bench()
    bench.store["k"] = entry
    assert bench.report(0) == [CopyStored(5, PEER, "k", text, (5, 0, PEER), "stabilisation")]


def test_copy_of_an_old_write_keeps_its_version_but_is_no_answer():
    bench = Bench()
    bench.start("create", "v")
    bench.clients.expire(3 + TIMEOUT)
    bench.store["k"] = "v"
    assert bench.report(0) == [CopyStored(5, PEER, "k", "v", (3, 1, COORDINATOR), "stabilisation")]


@pytest.mark.parametrize(
    "delete", [lambda store: store.pop("k"), lambda store: store.update(k=(7, None))]
)
def test_removed_key_is_a_tombstone_for_a_delete_and_otherwise_a_dropped_copy(delete):
    bench = Bench(k="old")
    delete(bench.store)
    assert bench.report(0) == [CopyDropped(5, PEER, "k")]
    assert bench.watcher.copies == {}

    bench = Bench(k="old")
    bench.start("delete")
    delete(bench.store)
    assert bench.report(1) == [
        ReplicaAnswered(5, 1, "delete", "k", None, PEER, True),
        CopyStored(5, PEER, "k", None, (3, 1, COORDINATOR), "write"),
    ]


@pytest.mark.parametrize(
    ("kind", "value", "held", "answers"),
    [
        ("read", None, {"k": "old"}, [("old", True)]),
        ("read", None, {}, [(None, False)]),
        ("create", "v", {"k": "old"}, [("v", False)]),
        ("create", "v", {"k": "v"}, [("v", False)]),
        ("update", "v", {}, [("v", False)]),
        ("update", "v", {"k": "old"}, []),
        ("delete", None, {}, [(None, False)]),
    ],
)
def test_looking_up_a_key_answers_a_read_or_refuses_an_impossible_write(kind, value, held, answers):
    bench = Bench(**held)
    bench.start(kind, value)
    bench.store.get("other")
    bench.store.get("k")
    assert [(event.value, event.ok) for event in bench.report(1)] == answers


def test_deleting_a_missing_key_is_a_refusal():
    bench = Bench()
    bench.start("delete")
    bench.store.pop("k", None)
    assert bench.report(1) == [ReplicaAnswered(5, 1, "delete", "k", None, PEER, False)]


def test_writing_the_same_value_again_answers_the_operation_that_is_handled():
    bench = Bench(k="v")
    bench.start("update", "v")
    bench.start("update", "v")
    bench.store["k"] = "v"
    assert bench.report(0) == []
    bench.store["k"] = "v"
    assert bench.report(1) == [ReplicaAnswered(5, 1, "update", "k", "v", PEER, True)]


def test_value_of_another_write_is_credited_to_that_write_and_an_unknown_one_to_the_handled():
    bench = Bench(k="old")
    bench.start("update", "first")
    bench.start("update", "second")
    bench.store["k"] = "first"
    assert bench.report(2)[1].version == (3, 1, COORDINATOR)
    bench.store["k"] = "changed"
    assert bench.report(2)[1].version == (3, 2, COORDINATOR)


def test_replica_may_change_a_refusal_to_a_success_but_not_back():
    bench = Bench()
    bench.start("update", "v")
    answers = []
    for entry in None, None, "v", None, None:
        bench.store["k"] = entry
        answers.append([event.ok for event in bench.report(1) if type(event) is ReplicaAnswered])
    assert answers == [[False], [], [True], [], []]


def test_assigned_store_replaces_the_contents_and_must_be_a_plain_dict():
    bench = Bench(a="1")
    bench.watcher.replace({"b": "2"})
    assert [(type(event), event.key) for event in bench.report(0)] == [
        (CopyDropped, "a"), (CopyStored, "b"),
    ]  # fmt: skip
    with pytest.raises(TypeError, match="defaultdict"):
        bench.watcher.replace(defaultdict(str))
