"""Crash a peer in the middle of a handler, at a `send` or a reply.

Raising an exception would not work, because the handler could catch it. Instead, a copy of the node
saves its state at the crash. The handler then runs to its end on the original node, which is thrown
away. Its later sends and disk writes are only reported, as prevented by the crash.
"""

import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from copy import deepcopy
from typing import Any, NamedTuple

from ringscope.events import Interruption
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import as_text, describe, kind_name, targets_of

#: Called on each send with the peer, the message kind ("" for a reply) and the targets. Returns the
#: targets that are reached before the peer crashes, or None if it does not crash.
type CrashPoint = Callable[[int, str, Sequence[int]], Sequence[int] | None]

_MISSING = object()


class Interrupted(BaseException):
    """Ends the turn of a peer that had a simulated crash in the middle of a handler."""


class Cut(NamedTuple):
    """The send at which a crash interrupts a handler.

    Attributes:
        location: The "file:line" of the send.
        kind: The kind of the message, or "" for a reply to a client.
        recipients: The peers that the handler has sent this kind of message to, including earlier
            sends.
        missed_recipients: The targets that this send did not reach.
    """

    location: str
    kind: str
    recipients: Sequence[int]
    missed_recipients: Sequence[int]


class CrashedRunner:
    """Lets a handler run to its end after a simulated crash, without any effect on the run.

    It replaces the node's runner and discards its output. `remains` is the node as it crashed.
    """

    def __init__(self, node: Node, cut: Cut) -> None:
        self.remains = copy_at_crash(node)
        self._node = node
        self._cut = cut
        self._runner = node._runner
        # The first kind of message that the crash prevented, and the peers that missed it.
        self._unsent = cut.kind if cut.missed_recipients else ""
        self._missed_recipients = set(cut.missed_recipients)
        self._stdout = sys.stdout
        sys.stdout = None
        node._runner = self

    def end(self, handler: str) -> Interruption:
        """Return a record of what `handler` sent, and which sends and writes the crash prevented.

        Call this when the handler has returned. It also restores stdout.
        """
        # If it was None, another thread may have silenced stdout and will restore it.
        if self._stdout is not None:
            sys.stdout = self._stdout
        cut = self._cut
        missed_recipients = self._missed_recipients
        if self._unsent == cut.kind:
            missed_recipients = missed_recipients - set(cut.recipients)
        unsent = self._unsent if missed_recipients else ""
        return Interruption(
            handler,
            cut.location,
            cut.kind,
            cut.recipients,
            unsent,
            sorted(missed_recipients),
            self._unwritten(),
        )

    def _unwritten(self) -> list[str]:
        old = self.remains.disk
        new = self._node.disk
        if not (isinstance(old, dict) and isinstance(new, dict)):
            return []
        return [
            as_text(key)
            for key in {**old, **new}
            if describe(dict.get(old, key, _MISSING)) != describe(dict.get(new, key, _MISSING))
        ]

    def send(self, to: Any, kind: Any, fields: dict[str, Any]) -> None:
        """Discard a message that the node sends after its crash.

        The targets of the first lost kind of message are saved, to show the user who missed it.
        """
        name = kind_name(kind, self._runner.code.members)
        targets = list(targets_of(to))
        if targets and not self._unsent:
            self._unsent = name
        if name == self._unsent:
            self._missed_recipients.update(int(peer) for peer in targets)

    def replicas(self, key: str) -> Any:
        """Return the replicas of `key`, as the real runner does."""
        return self._runner.replicas(key)

    def _ignore(self, *_: object) -> None:
        pass

    answer = cancel_timer = say = set_timer = _ignore


def copy_at_crash(node: Node) -> Node:
    """Return a deep copy of `node`, to keep its state as it was when its peer crashed.

    The `NodeRunner` and any values that cannot be copied are shared with the original.
    """
    clone = object.__new__(type(node))
    memo: dict[int, Any] = {id(node): clone, id(node._runner): node._runner}
    for name in Node.__slots__:
        with suppress(AttributeError):  # Some slots are not set until the node starts.
            setattr(clone, name, _copy(getattr(node, name), memo))
    vars(clone).update({name: _copy(value, memo) for name, value in vars(node).items()})
    return clone


def _copy(value: Any, memo: dict[int, Any]) -> Any:
    new_memo = memo.copy()  # A failed copy must not leave partial objects in the memo.
    try:
        copied = deepcopy(value, new_memo)
    except Exception:  # A node may hold anything, such as a generator.
        if isinstance(value, dict):
            return {key: _copy(item, memo) for key, item in dict.items(value)}
        return value
    memo.update(new_memo)
    return copied
