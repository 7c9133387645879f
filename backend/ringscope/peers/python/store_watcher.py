"""Turn a node's use of its `store` into events, so that the user does not have to emit any."""

from collections.abc import Callable
from typing import Any, Literal

from ringscope.actions.operations import OPERATIONS
from ringscope.events import CopyDropped, CopyStored, ReplicaAnswered
from ringscope.peers.python.clients import ClientCall, NodeClients
from ringscope.peers.python.values import as_text
from ringscope.peers.store.messages import Copy
from ringscope.peers.store.node import Emit


class WatchedStore(dict[Any, Any]):
    """A dict that records accesses. `touched` maps each used key to whether it was written."""

    def __init__(self) -> None:
        self.touched: dict[Any, bool] = {}

    def __reduce__(self) -> tuple[Any, ...]:
        return dict, (dict(dict.items(self)),)


def _watch_key(plain: Callable[..., Any], writes: bool) -> Callable[..., Any]:
    def method(store: WatchedStore, key: Any, *more: Any) -> Any:
        store.touched[key] = writes or store.touched.get(key, False)
        return plain(store, key, *more)

    return method


def _watch_all(plain: Callable[..., Any]) -> Callable[..., Any]:
    def method(store: WatchedStore, /, *arguments: Any, **named: Any) -> Any:
        before = dict(store.items())
        result = plain(store, *arguments, **named)
        for key in before | store:
            if before.get(key) is not dict.get(store, key):
                store.touched[key] = True
        return result

    return method


for _name in ("__getitem__", "__contains__", "get", "setdefault"):
    setattr(WatchedStore, _name, _watch_key(getattr(dict, _name), writes=False))
for _name in ("__setitem__", "__delitem__", "pop"):
    setattr(WatchedStore, _name, _watch_key(getattr(dict, _name), writes=True))
for _name in ("update", "clear", "popitem", "__ior__"):
    setattr(WatchedStore, _name, _watch_all(getattr(dict, _name)))


def _is_refused(call: ClientCall, current: str | None) -> bool:
    """Return whether the operation `call` must fail on a peer that holds `current` for its key.

    For example, an update fails if `current` is None, which means that the key is missing.
    """
    op = call.started
    return not op.request and not OPERATIONS[op.kind].allows(current, op.operands)


class StoreWatcher:
    """Turns one node's reads and writes of its `store` into events, such as `CopyStored`.

    `copies` holds the contents as last reported.
    """

    def __init__(self, peer: int, clients: NodeClients, emit: Emit) -> None:
        self.store = WatchedStore()
        self.copies: dict[str, Copy] = {}
        self._peer = peer
        self._clients = clients
        self._emit = emit

    def replace(self, content: Any) -> None:
        """Copy `content`, which the node has assigned to `self.store`, into the watched store."""
        if type(content) not in (dict, WatchedStore):
            raise TypeError(f"self.store must be a plain dict, found a {type(content).__name__}")
        self.store.clear()
        self.store.update(content)

    def report(self, now: int, transaction: int) -> None:
        """Emit events for the keys that were read or written since the last call.

        `transaction` is the client operation that the node was handling, or 0 if there was none.
        """
        touched = self.store.touched
        self.store.touched = {}
        for used, is_written in touched.items():
            key = as_text(used)
            old = self.copies[key].value if key in self.copies else None
            new = self._value(key, dict.get(self.store, used))
            call = self._clients.recent.get(transaction)
            if call is not None and call.started.key != key:
                call = None
            # `writer` is the operation that wrote the new value. It need not be `call`, because a
            # write may arrive through a replicated log, in a message that belongs to no operation.
            writer = self._clients.writes.get((key, new))
            call_writes = call is not None and call.started.writes
            if call and call_writes and (call.value == new or writer is None):
                writer = call
            is_write = writer is not None and writer.started.transaction in self._clients.recent
            # A client may write the value that the key already has.
            has_effect = new != old or (is_written and writer is call and new)
            if writer and is_write and has_effect:
                self._answer(now, writer, ok=True, value=writer.value)
            elif call and _is_refused(call, old):
                self._answer(now, call, ok=False, value=call.value)
            elif call and not call_writes:
                self._answer(now, call, ok=True, value=old)
            if new != old:
                self._change(now, key, new, writer, is_write)

    def _value(self, key: str, entry: object) -> str | None:
        """Return the value that a client wrote, from a store entry such as `(version, value)`.

        Returns None if the key is missing or deleted, and the entry as text if it is not
        recognised.
        """
        if entry is None or type(entry) is str:
            return entry
        fields = getattr(entry, "__dict__", None) or entry
        parts = list(fields.values()) if isinstance(fields, dict) else fields
        if not isinstance(parts, list | tuple):
            return as_text(entry)
        for part in parts:
            if isinstance(part, str) and (key, part) in self._clients.writes:
                return part
        is_deleted = any(part is None for part in parts)
        return None if is_deleted else as_text(entry)

    def _answer(self, now: int, call: ClientCall, ok: bool, value: str | None) -> None:
        if call.answers.get(self._peer) not in (True, ok):
            call.answers[self._peer] = ok
            op = call.started
            self._emit(ReplicaAnswered(now, op.transaction, op.kind, op.key, value, self._peer, ok))

    def _change(
        self, now: int, key: str, value: str | None, writer: ClientCall | None, is_write: bool
    ) -> None:
        if value is None and not is_write:
            del self.copies[key]
            self._emit(CopyDropped(now, self._peer, key))
            return
        version = writer.version if writer else (now, 0, self._peer)
        self.copies[key] = Copy(version, value)
        cause: Literal["write", "stabilisation"] = "write" if is_write else "stabilisation"
        self._emit(CopyStored(now, self._peer, key, value, version, cause))
