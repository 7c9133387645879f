"""`ReplyWatcher` reports for each replica whether its reply is underway, has arrived or is lost."""

from types import SimpleNamespace
from typing import NamedTuple

import numpy as np
import pytest

from ringscope.events import (
    Hop,
    OperationEnded,
    OperationStarted,
    ReplicaAnswered,
    ReplyTally,
    _OperationMessagesSent,
    _RepliesChanged,
)
from ringscope.peers.store.coordinator import PendingOperation
from ringscope.peers.store.messages import Copy, QueryRequest, Reply, WriteRequest, declining
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.replies import ReplyWatcher
from simulation.tiny_runs import advance, only, tiny


class Message(NamedTuple):
    kind: str
    transaction: int = 1


def started(tick=0, transaction=1, replicas=(2, 3)):
    return OperationStarted(tick, transaction, "read", "k", None, 1, replicas, 2)


def ended(tick, outcome="success", transaction=1):
    return OperationEnded(tick, transaction, "read", "k", None, 1, outcome, 0, 0)


class Watch:
    """Shows made-up ticks to a watcher. Peer 1 coordinates operation 1."""

    def __init__(self, node=None):
        store = SimpleNamespace(held=np.empty(0))
        self.network = SimpleNamespace(store=store, store_sent=[], store_in_flight=[])
        self.watcher = ReplyWatcher(self.network, [node])
        self.now = 0
        self.hops = self.tallies = ()

    def tick(self, *events, sends=(), receives=(), loses=()):
        """Finish a tick, and return the states that are shown after it."""
        self.network.store_sent = sends
        flying = [*self.network.store_in_flight, *sends]
        gone = set(map(id, (*receives, *loses)))
        self.network.store_in_flight = [sent for sent in flying if id(sent) not in gone]
        if receives:
            inboxes = {peer: [got for got in receives if got[1] == peer] for peer in (1, 2, 3, 4)}
            self.watcher.inboxes = self.now, inboxes
        self.reported = self.watcher.end_tick(self.now, events)
        for event in self.reported:
            _, self.hops, self.tallies = event.operations[0]
        self.now += 1
        return " ".join(self.tallies[-1].states) if self.tallies else "none"


# --- a user's code --------------------------------------------------------------------------------

ASK_2, ASK_3 = (1, 2, Message("get")), (1, 3, Message("get"))
REPLY_2, REPLY_3 = (2, 1, Message("got")), (3, 1, Message("got"))


@pytest.fixture
def asked():
    """Return a watch of an operation whose requests went to the replicas 2 and 3 in tick 0."""
    watch = Watch()
    watch.tick(started(), sends=[ASK_2, ASK_3])
    return watch


def test_an_operation_is_reported_at_its_start_and_then_only_when_it_changes(asked):
    assert asked.reported == [_RepliesChanged(0, [(1, (), ())])]
    asked.tick()
    assert asked.reported == []
    asked.tick(sends=[REPLY_2])
    tally = ReplyTally(2, ("underway", "unsent"))
    assert asked.reported == [_RepliesChanged(2, [(1, (Hop(2, 2, 1),), (tally,))])]
    asked.tick()
    assert asked.reported == []


def test_a_reply_arrives_or_is_lost(asked):
    assert asked.tick(sends=[REPLY_2, REPLY_3]) == "underway underway"
    assert asked.tick(receives=[REPLY_2], loses=[REPLY_3]) == "arrived lost"


def test_a_reply_is_in_time_in_the_last_tick_of_its_operation_and_late_after_it(asked):
    asked.tick(sends=[REPLY_2, REPLY_3])
    assert asked.tick(ended(2), receives=[REPLY_2]) == "arrived underway"
    assert asked.tick(receives=[REPLY_3]) == "arrived late"
    assert asked.watcher.active == {}


@pytest.mark.parametrize(
    ("events", "resent", "received"),
    [([], "arrived underway", "arrived arrived"), ([ended(2)], "arrived lost", "arrived lost")],
)
def test_a_repeated_reply_hides_a_loss_only_while_the_operation_runs(
    asked, events, resent, received
):
    asked.tick(sends=[REPLY_2, REPLY_3], loses=[REPLY_3])
    asked.tick(*events, receives=[REPLY_2])
    assert asked.tick(sends=[REPLY_2, REPLY_3]) == resent
    assert asked.tick(receives=[REPLY_3], loses=[REPLY_2]) == received
    assert asked.hops == (Hop(1, 2, 1), Hop(1, 3, 1))


def test_messages_of_another_operation_or_of_a_non_replica_are_no_replies(asked):
    assert asked.tick(sends=[(2, 1, Message("got", 7)), (4, 1, Message("got"))]) == "none"


@pytest.mark.parametrize(("kind", "states"), [("ack", "unsent underway"), ("copy", "none")])
def test_a_message_back_to_a_forwarding_peer_is_a_reply_if_it_has_another_kind(asked, kind, states):
    assert asked.tick(sends=[(2, 3, Message("copy"))]) == "none"
    assert asked.tick(sends=[(3, 2, Message(kind))]) == states


def test_a_new_kind_of_request_begins_a_round_and_a_repeated_kind_does_not(asked):
    asked.tick(sends=[REPLY_2, REPLY_3])
    assert asked.tick(receives=[REPLY_2, REPLY_3], sends=[ASK_2]) == "arrived arrived"
    put = 1, 2, Message("put")
    assert asked.tick(sends=[put]) == "unsent arrived"
    assert asked.tick(sends=[REPLY_2]) == "unsent arrived", "it has not got the new request yet"
    done = 2, 1, Message("done")
    assert asked.tick(receives=[put, REPLY_2], sends=[done]) == "underway arrived"
    assert asked.tick(ended(6), receives=[done]) == "arrived arrived"


@pytest.mark.parametrize(
    ("outcome", "states"), [("success", "arrived lost"), ("timeout", "unsent unsent")]
)
def test_requests_whose_replies_a_success_did_not_need_are_no_round(asked, outcome, states):
    asked.tick(sends=[REPLY_2, REPLY_3], loses=[REPLY_3])
    notices = [(1, peer, Message("commit")) for peer in (2, 3)]
    assert asked.tick(receives=[REPLY_2], sends=notices) == "unsent unsent"
    assert asked.tick(ended(3, outcome)) == states


def test_a_request_after_the_end_begins_no_round(asked):
    asked.tick(sends=[REPLY_2, REPLY_3])
    asked.tick(ended(2), receives=[REPLY_2])
    assert asked.tick(sends=[(1, 3, Message("repair"))]) == "arrived underway"


def answered(peer, tick=1):
    return ReplicaAnswered(tick, 1, "read", "k", "v", peer, True)


@pytest.mark.parametrize(
    ("requests", "peer", "states"),
    [([ASK_2], 1, "arrived unsent"), ([ASK_2], 2, "none"), ([(1, 1, Message("get"))], 1, "none")],
)
def test_a_coordinator_counts_its_own_copy_unless_it_has_sent_itself_a_request(
    requests, peer, states
):
    watch = Watch()
    watch.tick(started(replicas=(1, 2)), sends=requests)
    assert watch.tick(answered(peer)) == states


@pytest.mark.parametrize(
    ("events", "sends", "states"),
    [
        ([], [(1, 1, Message("got"))], "underway unsent"),
        ([], [(1, 1, Message("get"))], "none"),
        ([answered(1)], [(1, 1, Message("get"))], "underway unsent"),
        ([], [(1, 1, Message("put")), (1, 2, Message("put"))], "none"),
        ([], [(1, 1, Message("got")), ASK_2], "underway unsent"),
    ],
)
def test_a_coordinators_message_to_itself_is_a_reply_unless_it_looks_like_a_request(
    events, sends, states
):
    watch = Watch()
    watch.tick(started(replicas=(1, 2)), sends=[(1, 1, Message("get")), ASK_2])
    assert watch.tick(*events, sends=sends) == states


def test_a_replica_that_answers_the_client_itself_has_replied(asked):
    answers = _OperationMessagesSent(1, [(1, "reply", 3, 0), (1, "reply", 4, 0)])
    assert asked.tick(answers) == "unsent arrived"
    assert asked.hops == (Hop(1, 3, 0),)


def test_at_most_200_operations_with_replicas_are_followed():
    watch = Watch()
    watch.tick(started(replicas=()), *(started(0, number) for number in range(2, 210)))
    assert list(watch.watcher.active) == list(range(2, 202))


@pytest.mark.parametrize(("next_start", "states"), [(11, "underway unsent"), (12, "none")])
def test_a_reply_is_followed_for_ten_ticks_after_the_end(asked, next_start, states):
    asked.tick(ended(1))
    asked.now = next_start
    assert asked.tick(started(next_start, 2, replicas=()), sends=[REPLY_2]) == states


def test_a_running_operation_is_followed_however_old_it_is(asked):
    asked.now = 50
    assert asked.tick(started(50, 2, replicas=()), sends=[REPLY_2]) == "underway unsent"


# --- the built-in store ---------------------------------------------------------------------------

VERSION, OLD_VERSION = (5, 1, 1), (4, 1, 1)
QUERY = QueryRequest("read", 1, "k", None, VERSION, (2, 3))
PROPOSAL = Copy(VERSION, "v")
WRITE = WriteRequest(1, "k", PROPOSAL, None)


def watch_store(proposal=None):
    node = Cluster(tiny()).store_node(1)
    pending = node.coordinator.pending[1] = PendingOperation(QUERY, 2, 0, 0, proposal=proposal)
    watch = Watch(node)
    watch.tick(started())
    return watch, pending


@pytest.mark.parametrize(
    ("proposal", "reply", "request_received", "is_of_round"),
    [
        (None, Reply(1, VERSION, None), None, True),
        (None, Reply(1, declining(VERSION), None), None, True),
        (None, Reply(1, OLD_VERSION, None), None, False),
        (None, Reply(1, OLD_VERSION, None), QUERY, True),
        (None, Reply(1, OLD_VERSION, None), WRITE, False),
        (
            None,
            Reply(1, OLD_VERSION, None),
            QueryRequest("read", 1, "k", None, OLD_VERSION, ()),
            False,
        ),
        (PROPOSAL, Reply(1, VERSION, PROPOSAL), None, True),
        (PROPOSAL, Reply(1, VERSION, PROPOSAL, is_contested=True), None, False),
        (PROPOSAL, Reply(1, VERSION, None), None, False),
        (PROPOSAL, Reply(1, VERSION, None), WRITE, True),
        (PROPOSAL, Reply(1, VERSION, None), QUERY, False),
        (
            PROPOSAL,
            Reply(1, VERSION, None),
            WriteRequest(1, "k", Copy(OLD_VERSION, "v"), None),
            False,
        ),
    ],
)
def test_a_reply_of_the_store_is_shown_if_it_fits_the_round_or_rejects_its_request(
    proposal, reply, request_received, is_of_round
):
    watch, _ = watch_store(proposal)
    receives = [(1, 2, request_received)] if request_received else []
    states = watch.tick(receives=receives, sends=[(2, 1, reply)])
    assert states.startswith("underway") == is_of_round
    assert watch.hops == (Hop(1, 2, 1),)


def test_only_a_replicas_reply_to_the_coordinator_is_shown():
    watch, _ = watch_store()
    reply = Reply(1, VERSION, None)
    sends = [(4, 1, reply), (2, 3, reply), (2, 1, QUERY)]
    assert (watch.tick(receives=[(1, 4, QUERY)], sends=sends), watch.hops) == ("none", ())


@pytest.mark.parametrize(
    ("quorum", "events", "version", "states"),
    [
        (1, [ended(2)], VERSION, "arrived arrived"),
        (1, [ended(2)], OLD_VERSION, "arrived ignored"),
        (2, [ended(2)], VERSION, "arrived ignored"),
        (1, [], VERSION, "arrived ignored"),
    ],
)
def test_an_uncounted_reply_is_ignored_unless_it_came_together_with_the_quorum(
    quorum, events, version, states
):
    watch, pending = watch_store()
    replies = [(2, 1, Reply(1, VERSION, None)), (3, 1, Reply(1, version, None))]
    watch.tick(receives=[(1, 3, QUERY)], sends=replies)
    pending.held[2] = None
    pending.quorum = quorum
    assert watch.tick(*events, receives=replies) == states
    assert watch.tallies[-1].quorum == (None if quorum == 2 else 1)


def test_a_reply_that_the_coordinator_no_longer_counts_is_ignored():
    watch, pending = watch_store()
    pending.held = {2: None}
    assert watch.tick() == "arrived unsent"
    pending.held = {3: None}
    assert watch.tick() == "ignored arrived"


def test_the_write_round_forgets_the_replies_to_the_query():
    watch, pending = watch_store()
    replies = [(peer, 1, Reply(1, VERSION, None)) for peer in (2, 3)]
    watch.tick(sends=replies, loses=replies[:1])
    pending.proposal = PROPOSAL
    watch.tick()
    assert watch.tallies == (
        ReplyTally(1, ("lost", "underway")),
        ReplyTally(2, ("unsent", "unsent"), is_write=True),
    )


def test_a_round_with_other_replicas_names_them():
    watch, pending = watch_store()
    pending.request = QueryRequest("read", 1, "k", None, VERSION, (2, 4))
    watch.tick(sends=[(4, 1, Reply(1, VERSION, None))])
    assert watch.tallies == (ReplyTally(1, ("unsent", "underway"), replicas=(2, 4)),)
    assert watch.hops == ()


@pytest.mark.parametrize(
    ("fault", "history"),
    [
        ("", [(21, "underway"), (22, "arrived")]),
        ("AT 21 DROP MESSAGE reply FROM 3 TO 1", [(21, "lost"), (22, "lost")]),
        (
            "AT 21 DELAY MESSAGE reply BY 3 FROM 3 TO 1",
            [(21, "underway"), (22, "underway"), (25, "late")],
        ),
    ],
)
def test_a_cluster_reports_the_reply_of_a_replica_under_a_fault(fault, history):
    cluster = Cluster(tiny("AT 10 CREATE k v VIA 1", "AT 20 READ k VIA 1", fault, ticks=27))
    cluster.hosting.reports_replies = True
    events = advance(cluster)
    index = only(OperationStarted, events)[-1].replicas.index(3)
    [(_, _, tallies)] = only(_RepliesChanged, events)[-1].operations
    assert [(tally.tick, tally.states[index]) for tally in tallies] == history
