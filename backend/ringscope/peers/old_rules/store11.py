"""Version 11 of the store protocol ("rules 11"), written as overrides of the current store.

Do not change its behaviour, because stored runs must stay reproducible. It differs in one point: a
coordinator stops sending a write as soon as a quorum has confirmed it. A replica that has missed
the write gets it only from stabilisation, about 20 ticks later.
"""
# ruff: noqa: D102 (the base classes say what these methods do)

from ringscope.peers.store.catch_up import CatchUp
from ringscope.peers.store.coordinator import PendingOperation
from ringscope.peers.store.messages import Copy
from ringscope.peers.store.node import KeyValueNode


class CatchUp11(CatchUp):
    """Follows no write, as in protocol version 11."""

    __slots__ = ()

    def add(self, operation: PendingOperation, copy: Copy) -> None:
        pass


class KeyValueNode11(KeyValueNode):
    """One peer of the key-value store under protocol version 11."""

    make_catch_up: type[CatchUp] = CatchUp11

    __slots__ = ()
