"""Track one peer of a C++ solution, and turn the records that the driver reports into events."""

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
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.lines import ADVANCES_INVALID_ITERATOR
from ringscope.peers.cpp.messages import CppMessage
from ringscope.peers.cpp.results import LoggedClients
from ringscope.peers.cpp.wire import text_of
from ringscope.peers.python.store_watcher import StoreWatcher
from ringscope.peers.ring import Ring
from ringscope.peers.store.messages import QueryRequest
from ringscope.support.private_code import quote_code

#: The driver reports this, followed by the condition.
_ASSERTION = "fails the assertion "


class CppEnvironment(Protocol):
    """The state and services that all C++ peers of a run share. `CppHost` implements this."""

    code: CppCode
    clients: LoggedClients
    clock: Callable[[int], int]
    is_watched: bool
    reports_prints: bool
    #: The client calls that are waiting to be made, each with the number of its operation.
    requests: list[tuple[wire.Call, int]]

    def emit(self, event: AnyEvent) -> None:
        """Report an event."""

    def take_members(self, now: int, peer: int, members: set[int], has_joined: bool) -> None:
        """Record `members` as the current member list of `peer`."""

    def on_error(self, error: NodeFailed) -> None:
        """Report that a peer's code has crashed."""


class CppPeer(StoreWatcher):
    """Ringscope's view of one C++ peer, from a start to the next stop. Implements `HostedNode`.

    The host calls the C++ code, and passes the resulting records to `on_record`.

    Attributes:
        transaction: The client operation that the current call belongs to, or 0 for none.
        handled: The message that the peer is handling, if any.
        table: A copy of the peer's `hashTable`, with the entries as the student's code wrote them.
    """

    may_say_goodbye = True

    def __init__(self, host: CppEnvironment, peer: int) -> None:
        super().__init__(peer, host.clients, host.emit)
        self._host = host
        self.is_new = True
        self.is_leaving = False
        self.keeps_keys = False
        self._has_joined = False
        self.members: set[int] = set()
        self.now = self.step = self.transaction = 0
        self.handled: Envelope[CppMessage] | None = None
        self.table: dict[str, str] = {}
        self._line = ""  # Printed text that has no newline yet.
        self._refused: set[bytes] = set()

    # --- for the host -----------------------------------------------------------------------

    @property
    def disk(self) -> dict[str, Any]:
        """The values in the peer's hash table, by key.

        They survive a crash if the scenario restarts the peer with the option `KEEP`.
        """
        return {key: copy.value for key, copy in self.copies.items()}

    @property
    def is_idle(self) -> bool:
        """Always True, because the course's peers have no work left after `finishUpThisNode`."""
        return True

    def state_for_hash(self) -> object:
        """Return the members and stored values. The C++ objects themselves are not included."""
        return sorted(self.members), self.disk

    def restore_from_disk(self, now: int, disk: dict[str, Any]) -> None:
        """Make the peer start with the hash table that it had when it crashed.

        `disk` is ignored, because the C++ process keeps its own copy of the table.
        """
        self.keeps_keys = True

    def start_operation(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        """Start a client operation by queuing a call such as `clientCreate`.

        `shown` is the value for the operation's log line. Returns `now`, because the call is due in
        this tick.
        """
        number = request.transaction
        kind = request.kind
        key = request.key
        value = request.value
        replicas = ring.replicas(key)
        started = OperationStarted(now, number, kind, key, shown, self._peer, replicas, quorum)
        self._host.clients.start(started, value)
        step = wire.CLIENT_CREATE + wire.KINDS.index(kind)
        clock = self._host.clock(self._peer)
        arguments = wire.argument(key), wire.argument(value or "")
        self._host.requests.append(((step, self._peer, clock, arguments), number))
        return now

    def leave(self, now: int, deadline: int) -> None:
        """Make the peer call `finishUpThisNode` in its next turn."""
        self.is_leaving = True

    def abort_pending(self, now: int) -> None:
        """End all operations that this peer coordinates with the outcome "lost"."""
        self._host.clients.abort(now, self._peer)

    def end_line(self) -> None:
        """Report any printed text that is still waiting for a newline."""
        if self._line:
            self._on_printed(b"\n")

    # --- records ----------------------------------------------------------------------------

    def on_record(self, record: wire.Record) -> None:
        """Handle one record from the driver, such as a log line or a crash, and emit its events."""
        _HANDLERS[record[0]](self, *record[1:])

    def _log(self, address: bytes, text: str) -> None:
        self._emit(PeerLogged(self.now, self._peer, _address(address), " ".join(text.splitlines())))

    def _on_text(self, address: bytes, raw: bytes, _stack: bytes) -> None:
        text = text_of(raw)
        if not text.startswith("#STATSLOG#"):  # The course writes these lines to stats.log.
            self._log(address, text)
        if self._host.reports_prints:
            self._emit(NodePrinted(self.now, self._peer, " ".join(text.split())))

    def _on_printed(self, raw: bytes) -> None:
        *lines, self._line = (self._line + raw.decode(errors="replace")).split("\n")
        for line in filter(str.strip, lines):
            self._emit(NodePrinted(self.now, self._peer, line.rstrip()))

    def _on_member(self, address: bytes, member: bytes, is_added: int, _stack: bytes) -> None:
        """Handle a call of `logNodeAdd` or `logNodeRemove`, and write its log line.

        If the solution uses both functions, these calls also define the peer's member list, as they
        do for the course's grader.
        """
        verb = "joined" if is_added else "removed"
        self._log(address, f"Node {_address(member)} {verb} at time {self._host.clock(self._peer)}")
        if self._host.code.logs_members:
            number = {int.from_bytes(member[:4], "little")}
            self._on_listed(self.members | number if is_added else self.members - number)

    def _on_listed(self, members: Sequence[int] | set[int]) -> None:
        self.members = set(members)
        self._host.take_members(self.now, self._peer, self.members, self._has_joined)

    def _on_joined(self) -> None:
        self._has_joined = True
        self._on_listed(self.members)

    def _on_result(
        self, address: bytes, number: int, ok: int, is_coordinator: int, student_id: int,
        raw_key: bytes, raw_value: bytes, _stack: bytes,
    ) -> None:  # fmt: skip
        kind = wire.KINDS[number]
        key = text_of(raw_key)
        logged = text_of(raw_value)
        has_value = kind in ("create", "update") or bool(ok and kind == "read")
        role = "coordinator" if is_coordinator else "server"
        outcome = "success" if ok else "fail"
        time = self._host.clock(self._peer)
        text = f"{role}: {kind} {outcome} at time {time}, transID={student_id}, key={key}"
        if has_value:
            text += f", value={logged}"
        self._log(address, text)
        clients = self._host.clients
        value = clients.value_in(key, logged) if has_value else None
        answer = ReplicaAnswered(self.now, self.transaction, kind, key, value, self._peer, bool(ok))
        if is_coordinator:
            clients.on_coordinator(answer, student_id, text)
        else:
            clients.on_replica(answer, student_id)

    def _on_stored(self, raw_key: bytes, entry: bytes | None = None) -> None:
        key = text_of(raw_key)
        clients = self._host.clients
        clients.sees_copies = True
        if entry is None:
            self.table.pop(key, None)
            value = None
        else:
            self.table[key] = text_of(entry)
            value = clients.value_in(key, self.table[key])
        old_value = self.copies[key].value if key in self.copies else None
        if value == old_value:
            return
        writer = clients.writes.get((key, value))
        number = writer.started.transaction if writer else -1
        # A change after the last message belongs to no message, so any recent write may explain it.
        is_late = self.step == wire.CHECK_MESSAGES and self.handled is None
        is_write = number == self.transaction or (is_late and number in clients.recent)
        self._change(self.now, key, value, writer, is_write)

    def _on_refused(self, target: int, size: int, stack: bytes) -> None:
        if not self._host.is_watched or stack in self._refused:
            return
        self._refused.add(stack)
        if 0 <= size <= wire.MAX_PAYLOAD:
            why = "was sent to an address that does not belong to any peer"
        else:
            why = (
                f"has {size:,} bytes, but the course's network accepts at most "
                f"{wire.MAX_PAYLOAD:,} bytes"
            )
        locations = self._host.code.lines.of(stack)
        where = f" sent at {locations[0]}" if locations else ""
        self._emit(NodeSaid(self.now, self._peer, f"The message{where} is lost: it {why}."))

    def _on_crashed(self, reason: bytes, stacks: Sequence[bytes]) -> None:
        lines = self._host.code.lines
        locations = lines.of(stacks[-1]) if stacks else []
        if reason:
            location = locations[0] if locations else None
            problem = text_of(reason)
            if problem.startswith(_ASSERTION):
                problem = _ASSERTION + quote_code(problem.removeprefix(_ASSERTION))
            if stacks and lines.is_advancing_iterator(stacks[-1]):
                problem = ADVANCES_INVALID_ITERATOR
        else:
            location = lines.endless_loop(stacks)
            problem = "never ends, or takes far too long"
        file, line, function = location or (self._host.code.name, 0, wire.FUNCTIONS[self.step])
        subject = lines.quote(location) if location else function
        error = f"{subject} {problem}"
        self.end_line()
        outer = dropwhile(lambda frame: frame.function != function, locations)
        callers = [Caller(*frame) for frame in dict.fromkeys(outer)][1:]
        if reason and (end := self._host.code.missing_return(locations)):
            error += f". The cause may be that {end.function} can end without `return` ({end})"
        where = self.now, self._peer, file, line, function
        cause = self._clients.describe_cause(self.handled, self.transaction)
        self._host.on_error(NodeFailed(*where, cause, error, callers, is_endless=not reason))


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
    """A call of `logNodeAdd` or `logNodeRemove`. Use `CppCode.lines` to decode its `stack`."""

    member: int
    is_added: bool
    stack: bytes


def logged_members(records: Sequence[wire.Record]) -> list[LoggedMember]:
    """Return the logged joins and removals among the driver's `records`, in order."""
    return [
        LoggedMember(int.from_bytes(record[2][:4], "little"), bool(record[3]), record[4])
        for record in records
        if record[0] == wire.MEMBER
    ]


def _address(raw: bytes) -> str:
    """Format the six bytes of a C++ `Address` as in the course's log, such as `3.0.0.0:0`."""
    port = int.from_bytes(raw[4:], "little", signed=True)
    return f"{raw[0]}.{raw[1]}.{raw[2]}.{raw[3]}:{port}"
