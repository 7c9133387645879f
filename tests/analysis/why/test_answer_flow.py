"""Which calls show where an answer came from, and where an operation's value was lost.

The calls are written out and have no recorded lines, so each one reads all variables of its peer.
"""

from unittest.mock import Mock

import pytest

from ringscope.analysis.why.nodes.answer_flow import answer_trail, overlooked_calls
from ringscope.analysis.why.nodes.data_flow import DataFlow
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, Lineage, SentMessage
from ringscope.events import OperationEnded, OperationStarted


class History:
    """The handler calls during and around one operation, which is about `key`."""

    def __init__(self, key="x"):
        self.started = OperationStarted(1, 1, "op", key, None, 1, (), 0, request="op")
        self.calls = []
        self.states = {1: {"data": {}, "pending": {}}, 2: {"data": {}, "pending": {}}}

    def call(self, name, peer=1, **variables):
        """Add a call that is not part of the operation, and that assigns `variables`."""
        number = len(self.calls) + 1
        call = HandlerCall(number, peer, name, 0, None, [], [], number=number)
        call.before = self.states[peer]
        self.states[peer] = call.before | variables
        call.after = self.states[peer]
        self.calls.append(call)
        return call

    def request(self, arguments, **variables):
        """Add the call in which peer 1 gets the operation from its client."""
        call = self.call("request", **variables)
        call.transaction = 1
        call.arguments = {"client": 1} | arguments
        return call

    def receive(self, name, sender, peer, fields=(), **variables):
        """Add a call of the operation that handles a message from the call `sender`."""
        message = Mock(fields=lambda: dict(fields))
        call = self.call(name, peer, **variables)
        call.transaction = 1
        call.handled = (sender.peer, peer, message)
        call.cause = SentMessage(Mock(), message, sender, call)
        return call

    def answer(self, call, text=None):
        key = self.started.key
        call.events.append(OperationEnded(call.tick, 1, "op", key, text, 1, "success", 0, 0))
        return call

    def overlooked(self, peer=1):
        """Return the names of the calls that show why a read on `peer` now misses the operation."""
        read = self.call("read", peer)
        calls = [call for call in self.calls if call.transaction]
        answer = next((call for call in calls if call.events), None)
        found = overlooked_calls(DataFlow(self.calls), [read], self.started, Lineage(calls, answer))
        return list(dict.fromkeys(call.name for call in found if call))

    def trail(self, answer):
        return [call.name for call in answer_trail(DataFlow(self.calls), self.started, answer)]


WRITE = {"key": "x", "value": 7}


@pytest.mark.parametrize(("key", "arguments", "result"), [
    pytest.param("", {"element": 7}, None, id="only a value"),
    pytest.param("x", {"key": "x", "value": 7}, None, id="key and value"),
    pytest.param("x", {"value": 7, "key": "x"}, None, id="value and key"),
    pytest.param("x", {"key": "x", "old": 3, "new": 7}, "true", id="the last of two values"),
    pytest.param("x", {"key": "x"}, "7", id="only a key, so the result"),
    pytest.param("", {}, "7", id="no argument, so the result"),
])  # fmt: skip
def test_calls_that_stored_and_lost_the_value_of_an_operation_are_shown(key, arguments, result):
    history = History(key)
    history.answer(history.request(arguments), result)
    history.call("store_other", data={"x": 3})
    history.call("store", data={"x": 7})
    history.call("lose", data={})
    assert history.overlooked() == ["request", "store", "lose"]


def test_only_the_first_store_and_the_first_and_last_loss_are_shown():
    history = History()
    history.request(WRITE)
    for number in (1, 2, 3):
        history.call(f"store {number}", data={"x": 7})
        history.call(f"lose {number}", data={})
    assert history.overlooked() == ["store 1", "lose 1", "lose 3"]


def test_same_value_before_the_operation_or_under_another_key_is_not_shown():
    history = History()
    history.call("store_earlier", data={"x": 7})
    history.call("lose_earlier", data={})
    history.request(WRITE)
    history.call("store_elsewhere", data={"y": 7})
    history.call("lose_elsewhere", data={})
    assert history.overlooked() == []


@pytest.mark.parametrize(("is_repeated", "shown"), [
    (False, ["store"]), (True, ["request", "on_done"]),
])  # fmt: skip
def test_operation_that_deletes_its_bookkeeping_loses_nothing_unless_a_duplicate_does_it(
    is_repeated, shown
):
    history = History()
    history.request(WRITE, pending={"x": 7})
    store = history.call("store", data={"x": 7})
    history.receive("on_done", store, 1, pending={}).is_repeated = is_repeated
    assert history.overlooked(peer=2) == shown


def test_confirmation_is_shown_with_its_sender():
    history = History()
    write = history.receive("on_write", history.request(WRITE), 2)
    history.answer(history.receive("on_written", write, 1))
    assert history.overlooked() == ["on_written", "on_write"]


def test_last_call_in_which_the_reading_peer_handled_the_operation_without_storing_is_shown():
    history = History()
    prepare = history.receive("on_prepare", history.request(WRITE), 2)
    commit = history.receive("on_commit", prepare, 2)
    history.receive("on_committed", commit, 1)
    assert history.overlooked(peer=2) == ["on_commit"]


def test_operation_that_no_handler_received_shows_no_call():
    assert History().overlooked() == []


@pytest.mark.parametrize(("value", "text"), [(7, "7"), ("tea", '"tea"'), ("tea", "tea")])
def test_answer_is_followed_through_its_message_to_the_call_that_stored_the_value(value, text):
    history = History()
    history.call("store", 2, data={"x": value})
    get = history.receive("on_get", history.request({"key": "x"}), 2)
    answer = history.answer(history.receive("on_value", get, 1, {"value": value}), text)
    assert history.trail(answer) == ["on_value", "on_get", "store"]


def test_answer_is_followed_to_the_sender_of_a_message_that_does_not_contain_the_value():
    history = History()
    get = history.receive("on_get", history.request({"key": "x"}), 2)
    answer = history.answer(history.receive("on_not_found", get, 1), "null")
    assert history.trail(answer) == ["on_not_found", "on_get"]
