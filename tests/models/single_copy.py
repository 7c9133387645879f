"""Check that a history of one key is linearizable, while the history grows event by event.

A history is linearizable if a store with a single copy could have given the same answers. In that
store, each operation takes effect at one moment between its start and its end. An *explanation* is
a state in which that store can be after the history so far. The history is linearizable as long as
it has an explanation.

Two histories with the same explanations have the same future, so a search needs to keep only the
explanations. This module imports nothing from Ringscope, so that a mistake in the product cannot
hide itself.
"""

from functools import cache
from typing import NamedTuple


class Call(NamedTuple):
    """A client's operation. `value` is the value to write, or None for a read or a delete."""

    transaction: int
    kind: str
    value: str | None = None


class Answer(NamedTuple):
    """The result that a client gets.

    Attributes:
        outcome: "success" or "failure".
        value: The value that a successful read has found. Otherwise the value of the call.
    """

    outcome: str
    value: str | None


class Explanation(NamedTuple):
    """A state of the store with a single copy.

    Attributes:
        value: The value of the key, or None if the key is missing.
        waiting: The running calls that have not taken effect yet.
        applied: The running calls that have taken effect, each with the answer that it must get.
    """

    value: str | None
    waiting: frozenset[Call] = frozenset()
    applied: frozenset[tuple[Call, Answer]] = frozenset()


type Explanations = frozenset[Explanation]


def explain_empty_history(value: str | None) -> Explanations:
    """Return the explanations before the first call, for a key that has `value`."""
    return frozenset({Explanation(value)})


@cache
def explain_start(explanations: Explanations, call: Call) -> Explanations:
    """Return the explanations after `call` has started.

    Any of the waiting calls may then take effect, in any order.
    """
    unvisited = [old._replace(waiting=old.waiting | {call}) for old in explanations]
    found = set(unvisited)
    while unvisited:
        explanation = unvisited.pop()
        following = {_apply(explanation, waiting) for waiting in explanation.waiting}
        unvisited += following - found
        found |= following
    return frozenset(found)


@cache
def explain_end(explanations: Explanations, call: Call, answer: Answer) -> Explanations:
    """Return the explanations after `call` has ended with `answer`.

    The result is empty if the history is no longer linearizable.
    """
    return frozenset(
        old._replace(applied=old.applied - {(call, answer)})
        for old in explanations
        if (call, answer) in old.applied
    )


def _apply(explanation: Explanation, call: Call) -> Explanation:
    value = explanation.value
    is_allowed = value is None if call.kind == "create" else value is not None
    if is_allowed and call.kind != "read":
        value = call.value
    answer = Answer("success", value) if is_allowed else Answer("failure", call.value)
    return Explanation(value, explanation.waiting - {call}, explanation.applied | {(call, answer)})
