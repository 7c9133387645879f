"""A node's values as text, as attributes in events, and as the fields of messages."""

import threading
from collections import OrderedDict, deque
from enum import Enum
from types import SimpleNamespace

import pytest

import ringscope as rs
from ringscope.peers.python.attributes import AttributeWatcher, attributes_of
from ringscope.peers.python.values import (
    NodeMessage,
    SetText,
    as_text,
    describe,
    describe_error,
    kind_name,
    pack,
    short_text,
    shorten,
    targets_of,
)


class Kind(Enum):
    ASK = "request"
    VOTE = 2


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (None, "None"),
        ("a", "'a'"),
        ([], "[]"),
        ((1,), "(1)"),
        ((1, "a"), "(1, 'a')"),
        ([1, [2.5, True]], "[1, [2.5, True]]"),
        (deque([1, 2]), "[1, 2]"),
        (OrderedDict(a=1), "{'a': 1}"),
        ({"a": frozenset({10, 9})}, "{'a': {9, 10}}"),
        ({Kind.ASK: 1}, "{ASK: 1}"),
        ([Kind.ASK, Kind.VOTE], "[ASK, VOTE]"),
        ({Kind.VOTE, Kind.ASK}, "{ASK, VOTE}"),
        (SimpleNamespace(term=1, log=(2,)), "SimpleNamespace(term=1, log=(2))"),
        (object(), "<object object>"),
        (describe, "<function describe>"),
    ],
)
def test_value_is_described_like_repr_but_equally_in_every_process(value, text):
    assert describe(value) == text


def test_description_ends_after_six_levels():
    cycle = []
    cycle.append(cycle)
    assert describe(cycle) == "[" * 6 + "…" + "]" * 6
    assert describe([[1, 2], 3], depth=1) == "[…, 3]"
    assert describe({(1, (2,))}, depth=2) == "{(1, …)}"


@pytest.mark.parametrize(("max_length", "text"), [(3, "[1, 2]"), (4, "[1, 2, 3]")])
def test_description_omits_the_elements_that_the_caller_does_not_need(max_length, text):
    assert describe(list(range(1, 100)), max_length=max_length) == text


@pytest.mark.parametrize(
    "value", ["x" * 120, "x" * 121, list(range(99)), set(range(99)), dict.fromkeys(range(99))]
)
def test_short_text_is_the_first_120_characters_of_the_text(value):
    text = as_text(value)
    assert short_text(value) == (text if len(text) <= 120 else text[:119] + "…")


def test_text_of_a_large_set_follows_additions_removals_and_changed_elements():
    class Entry:
        term = None

    entry = Entry()
    text = SetText()
    large = set(range(100, 300))
    for value in large, large | {5}, large | {6}, large - {100}, {*"abc", *range(99)}, {(entry,)}:
        assert text.of(value) == shorten(describe(value))
    entry.term = 2
    assert text.of({(entry,)}) == "{(Entry(term=2))}"


@pytest.mark.parametrize(
    ("error", "text"),
    [
        (ValueError(), "ValueError"),
        (ValueError("two\n  lines"), "ValueError: two lines"),
        (KeyError(object()), "KeyError: <object object>"),
        (SyntaxError("bad", ("f.py", 1, 1, "x")), "SyntaxError: bad"),
        (ValueError("x" * 500), "ValueError: " + "x" * 400),
    ],
)
def test_exception_is_described_on_one_line(error, text):
    assert describe_error(error) == text


@pytest.mark.parametrize(
    ("kind", "handlers", "name"),
    [
        ("ping", [], "ping"),
        (Kind.ASK, ["on_ask", "on_request"], "request"),
        (Kind.ASK, ["on_ASK", "on_ask"], "ask"),
        (Kind.ASK, ["on_ASK"], "ASK"),
        (Kind.ASK, [], "request"),
        (Kind.VOTE, [], "vote"),
    ],
)
def test_enum_kind_is_named_by_its_string_value_or_else_its_name(kind, handlers, name):
    assert kind_name(kind, handlers) == name


@pytest.mark.parametrize(
    ("to", "targets"), [(2, [2]), ("12", ["12"]), ((3, 1), [3, 1]), ({8, 1}, [1, 8])]
)
def test_targets_of_a_send_keep_their_order_and_a_set_is_sorted(to, targets):
    assert list(targets_of(to)) == targets


def test_message_is_shown_as_a_call():
    message = NodeMessage("vote", (), 7, pack("vote", {"log": "x" * 200, "term": 3}))
    assert message.text() == "vote(log='" + "x" * 114 + "…)"
    assert message.details() == "vote(log='" + "x" * 118 + "…, term=3)"
    assert message.state_for_hash() == ("vote", 7, repr({"log": "x" * 200, "term": 3}))


def test_message_may_carry_a_lambda_but_not_a_lock():
    message = NodeMessage("job", (), 0, pack("job", {"work": lambda: 5}))
    assert message.fields()["work"]() == 5
    with pytest.raises(TypeError, match="field lock of the message 'job'"):
        pack("job", {"term": 1, "lock": threading.Lock()})


def node_with(disk=(), **attributes):
    node = type("Mine", (rs.Node,), {})()
    node.disk = dict(disk)
    vars(node).update(attributes)
    return node


def test_shown_attributes_are_the_public_ones_and_the_entries_of_the_disk():
    node = node_with({"term": 2, 7: "x"}, term=1, _hidden=0, LIMIT=0, store={})
    assert attributes_of(node) == {"term": 1, "disk.term": 2, "7": "x"}


@pytest.mark.parametrize(
    ("value", "changes"),
    [
        (None, {"x": None}),
        (True, {"x": True}),
        (2**53 - 1, {"x": 2**53 - 1}),
        (-(2**53), {"x": str(-(2**53))}),
        ("abc", {"x": "abc"}),
        ((1, 2), {"x": "(1, 2)"}),
        ([5, 6], {"len(x)": 2}),
        (deque([5]), {"len(x)": 1}),
    ],
)
def test_attribute_is_reported_as_a_number_a_text_or_a_size(value, changes):
    assert AttributeWatcher().changes(node_with(x=value)) == changes


def test_only_changed_attributes_are_reported():
    node = node_with({"term": 1}, role="follower", log=[], best=SimpleNamespace(id=1))
    watcher = AttributeWatcher()
    watcher.changes(node)
    assert watcher.changes(node) == {}
    node.log.append(1)
    assert watcher.changes(node) == {"len(log)": 1}
    node.best.id = 2
    assert watcher.changes(node) == {"best": "SimpleNamespace(id=2)"}
    node.disk["term"] = 2
    assert watcher.changes(node) == {"term": 2}
    del node.role
    assert watcher.changes(node) == {"role": None}
