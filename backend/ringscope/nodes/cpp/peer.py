"""One peer of a solution, as far as Ringscope knows it: turns the driver's records into events."""

from collections.abc import Callable, Sequence
from itertools import dropwhile
from typing import Any, NamedTuple, Protocol

from ringscope.emulnet.message import Envelope
from ringscope.events import (
    AnyEvent,
    Caller,
    NodeFailed,
    NodePrinted,
    NodeSaid,
    OperationStarted,
    PeerLogged,
    ReplicaAnswered,
)
from ringscope.nodes.cpp import wire
from ringscope.nodes.cpp.code import CppCode
from ringscope.nodes.cpp.messages import CppMessage
from ringscope.nodes.cpp.results import LoggedClients
from ringscope.nodes.cpp.wire import text_of
from ringscope.nodes.store_watcher import StoreWatcher
from ringscope.protocol.ring import Ring
from ringscope.protocol.store.messages import QueryRequest


class CppEnvironment(Protocol):
    """What the peers of a run share; see `simulation.hosts.cpp_host`."""

    code: CppCode
    clients: LoggedClients
    clock: Callable[[int], int]
    is_watched: bool
    reports_prints: bool
    #: The calls of clients in this tick, each with its operation.
    requests: list[tuple[wire.Call, int]]

    def emit(self, event: AnyEvent) -> None:
        """Report an event."""

    def take_members(self, now: int, peer: int, members: set[int], has_joined: bool) -> None:
        """Take over the member list of a peer."""

    def on_error(self, error: NodeFailed) -> None:
        """Report a crash."""


class CppPeer(StoreWatcher):
    """A peer from a start to the next stop, as a `HostedNode`; the host makes its calls.

    transaction: the operation that the current call is for; 0: none.
    handled: the message that it handles, if any.
    table: its `hashTable`, with the entries as they are.
    """

    may_say_goodbye = True

    def __init__(self, host: CppEnvironment, peer: int) -> None:
        super().__init__(peer, host.clients, host.emit)
        self._host = host
        self.is_new, self.is_leaving, self.keeps_keys, self._has_joined = True, False, False, False
        self.members: set[int] = set()
        self.now = self.step = self.transaction = 0
        self.handled: Envelope[CppMessage] | None = None
        self.table: dict[str, str] = {}
        self._line = ""  # printed, and not ended yet
        self._refused: set[bytes] = set()

    # --- for the host -----------------------------------------------------------------------

    @property
    def disk(self) -> dict[str, Any]:
        """The values in its hash table, which a restart with `KEEP` gives back."""
        return {key: copy.value for key, copy in self.copies.items()}

    @property
    def is_idle(self) -> bool:
        """Always: the course's peers do nothing after `finishUpThisNode`."""
        return True

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers; all else is in the program."""
        return sorted(self.members), self.disk

    def restore_from_disk(self, now: int, disk: dict[str, Any]) -> None:
        """Let it start with the hash table of its last crash."""
        self.keeps_keys = True

    def start_operation(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        """Queue the call of the operation's function; return the tick that makes it."""
        number, kind, key, value = request.transaction, request.kind, request.key, request.value
        replicas = ring.replicas(key)
        started = OperationStarted(now, number, kind, key, shown, self._peer, replicas, quorum)
        self._host.clients.start(started, value)
        step, clock = wire.CLIENT_CREATE + wire.KINDS.index(kind), self._host.clock(self._peer)
        arguments = wire.argument(key), wire.argument(value or "")
        self._host.requests.append(((step, self._peer, clock, arguments), number))
        return now

    def leave(self, now: int, deadline: int) -> None:
        """Let `finishUpThisNode` be its next turn."""
        self.is_leaving = True

    def abort_pending(self, now: int) -> None:
        """Report the operations that wait here as `lost`: this peer is going down."""
        for transaction in self._clients.waiting_at(self._peer):
            self._clients.end(now, transaction, "lost")

    def end_line(self) -> None:
        """Report what it has printed without a newline."""
        if self._line:
            self._on_printed(b"\n")

    # --- records ----------------------------------------------------------------------------

    def on_record(self, record: wire.Record) -> None:
        """Report what happened in the current call."""
        _HANDLERS[record[0]](self, *record[1:])

    def _log(self, address: bytes, text: str) -> None:
        self._emit(PeerLogged(self.now, self._peer, _address(address), " ".join(text.splitlines())))

    def _on_text(self, address: bytes, raw: bytes, _stack: bytes) -> None:
        text = text_of(raw)
        if not text.startswith("#STATSLOG#"):  # that goes to another file
            self._log(address, text)
        if self._host.reports_prints:
            self._emit(NodePrinted(self.now, self._peer, " ".join(text.split())))

    def _on_printed(self, raw: bytes) -> None:
        *lines, self._line = (self._line + raw.decode(errors="replace")).split("\n")
        for line in filter(str.strip, lines):
            self._emit(NodePrinted(self.now, self._peer, line.rstrip()))

    def _on_member(self, address: bytes, member: bytes, is_added: int, _stack: bytes) -> None:
        """Member lists follow the log, as the course's grader does; `memberList` may differ."""
        what = "joined" if is_added else "removed"
        self._log(address, f"Node {_address(member)} {what} at time {self._host.clock(self._peer)}")
        if self._host.code.logs_members:
            number = {int.from_bytes(member[:4], "little")}
            self._on_listed(self.members | number if is_added else self.members - number)

    def _on_listed(self, members: Sequence[int] | set[int]) -> None:
        self.members = {*members}
        self._host.take_members(self.now, self._peer, self.members, self._has_joined)

    def _on_joined(self) -> None:
        self._has_joined = True
        self._on_listed(self.members)

    def _on_result(
        self, address: bytes, number: int, ok: int, is_coordinator: int, own: int, raw_key: bytes,
        raw_value: bytes, _stack: bytes,
    ) -> None:  # fmt: skip
        kind, key, logged = wire.KINDS[number], text_of(raw_key), text_of(raw_value)
        has_value = kind in ("create", "update") or bool(ok and kind == "read")
        self._log(
            address,
            f"{'coordinator' if is_coordinator else 'server'}: {kind} {'success' if ok else 'fail'}"
            f" at time {self._host.clock(self._peer)}, transID={own}, key={key}"
            + (f", value={logged}" if has_value else ""),
        )
        clients = self._host.clients
        value = clients.value_in(key, logged) if has_value else None
        answer = ReplicaAnswered(self.now, self.transaction, kind, key, value, self._peer, bool(ok))
        (clients.on_coordinator if is_coordinator else clients.on_replica)(answer, own)

    def _on_stored(self, raw_key: bytes, entry: bytes | None = None) -> None:
        key, clients = text_of(raw_key), self._host.clients
        clients.sees_copies = True
        if entry is None:
            self.table.pop(key, None)
        else:
            self.table[key] = text_of(entry)
        value = None if entry is None else clients.value_in(key, text_of(entry))
        if value == (self.copies[key].value if key in self.copies else None):
            return
        writer = clients.writes.get((key, value))
        number = writer.started.transaction if writer else -1
        # What changes after all messages are handled belongs to none of them.
        is_late = self.step == wire.CHECK_MESSAGES and self.handled is None
        is_write = number == self.transaction or (is_late and number in clients.recent)
        self._change(self.now, key, value, writer, is_write)

    def _on_refused(self, target: int, size: int, stack: bytes) -> None:
        if not self._host.is_watched or stack in self._refused:
            return
        self._refused.add(stack)
        why = f"has {size:,} bytes, and the course's network takes up to {wire.MAX_PAYLOAD:,}"
        if 0 <= size <= wire.MAX_PAYLOAD:
            why = "has an address that no peer has"
        where = "".join(f" of {place}" for place in self._host.code.lines.of(stack)[:1])
        self._emit(NodeSaid(self.now, self._peer, f"The message{where} is lost: it {why}."))

    def _task(self) -> str:
        """Return what the current call handles, in words."""
        if self.handled is not None:
            return f"{self.handled[2].text()} from peer {self.handled[0]}"
        if call := self._clients.recent.get(self.transaction):
            return f"operation {self.transaction}, a {call.started.kind} of {call.started.key}"
        return ""

    def _on_crashed(self, reason: bytes, stacks: Sequence[bytes]) -> None:
        lines = self._host.code.lines
        places = lines.of(stacks[-1]) if stacks else []
        if reason:
            place, error = next(iter(places), None), text_of(reason)
        else:
            place, error = lines.endless_loop(stacks), "never ends"
        function = wire.FUNCTIONS[self.step]
        file, line, function = place or (self._host.code.name, 0, function)
        error = f"{lines.quote(place) if place else function} {error}"
        self.end_line()
        outer = dropwhile(lambda one: one.function != function, places)
        callers = [Caller(*one) for one in dict.fromkeys(outer)][1:]
        if reason and (end := self._host.code.missing_return(places)):
            error += f". The cause may be that {end.function} can end without `return` ({end})"
        where = self.now, self._peer, file, line, function
        self._host.on_error(NodeFailed(*where, self._task(), error, callers, is_endless=not reason))


_HANDLERS: dict[int, Callable[..., None]] = {
    wire.REFUSED: CppPeer._on_refused,
    wire.TEXT: CppPeer._on_text,
    wire.MEMBER: CppPeer._on_member,
    wire.RESULT: CppPeer._on_result,
    wire.STORED: CppPeer._on_stored,
    wire.LISTED: CppPeer._on_listed,
    wire.JOINED: CppPeer._on_joined,
    wire.PRINTED: CppPeer._on_printed,
    **dict.fromkeys((wire.ANSWER, wire.VARIABLES, wire.RING), lambda peer, numbers: None),
    wire.CRASHED: CppPeer._on_crashed,
}


class LoggedMember(NamedTuple):
    """A call of `logNodeAdd` or `logNodeRemove`; `CppCode.lines` reads its `stack`."""

    member: int
    is_added: bool
    stack: bytes


def logged_members(records: Sequence[wire.Record]) -> list[LoggedMember]:
    """Return the joins and removals that one call has logged, in order."""
    return [
        LoggedMember(int.from_bytes(one[2][:4], "little"), bool(one[3]), one[4])
        for one in records
        if one[0] == wire.MEMBER
    ]


def _address(raw: bytes) -> str:
    """Return the six bytes of an `Address` as the log has them."""
    port = int.from_bytes(raw[4:], "little", signed=True)
    return f"{raw[0]}.{raw[1]}.{raw[2]}.{raw[3]}:{port}"
