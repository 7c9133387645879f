"""An operation knows which replicas have sent an answer, whatever they did with their copies."""

import pytest

import ringscope as rs
from ringscope.peers.python.loading.code import from_source

STORE = """
from ringscope import Node

class Store(Node):
    def create(self, client, key, value):
        self.send(self.replicas(key), "put", client=client, key=key, value=value)

    def on_ack(self, sender, client):
        self.reply(client)

    def on_put(self, sender, client, key, value):
        {}
"""


def first_operation(*lines, node=None):
    head = ["MAX_NNB: 5", "TICKS: 80", "SEED: 1", *([f"NODE: {node}"] if node else [])]
    return rs.run("\n".join([*head, *lines])).history.operations[0]


def replies(operation):
    return {reply.source: reply.target for reply in operation.replies}


@pytest.mark.parametrize(
    ("handler", "stored", "target"),
    [
        ('self.send(sender, "ack", client=client)', set(), 1),
        ("self.store[key] = value", {2, 4, 5}, None),
        ('self.store[key] = value; self.send(sender, "ack", client=client)', {2, 4, 5}, 1),
    ],
)
def test_storing_and_answering_are_independent(handler, stored, target):
    node = from_source("mine", STORE.format(handler)).reference
    operation = first_operation("AT 40 CREATE tea hot VIA 1", node=node)
    assert {answer.peer for answer in operation.answers} == stored
    assert replies(operation) == (dict.fromkeys((2, 4, 5), target) if target else {})


def test_replica_may_answer_the_client_directly():
    node = from_source("mine", STORE.format("self.reply(client)")).reference
    assert replies(first_operation("AT 40 CREATE tea hot VIA 1", node=node)) == {2: 0}


def test_coordinators_request_to_itself_does_not_count_as_a_reply():
    node = from_source("mine", STORE.format("pass")).reference
    assert replies(first_operation("AT 40 CREATE tea hot VIA 2", node=node)) == {}


def test_the_first_round_of_a_write_is_answered_before_anything_is_stored():
    operation = first_operation("AT 39 FAIL 4", "AT 39 FAIL 5", "AT 40 CREATE tea hot VIA 2")
    assert (operation.outcome, operation.answers) == ("timeout", ())
    assert replies(operation) == {2: 2}
