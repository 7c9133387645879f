"""dbg.log as the course's program writes it.

The file begins with the line `131` (the sum of the characters of CS425, in hexadecimal).  A record
is a newline, a blank, the address of a peer, its tick in brackets and a message without a newline,
so line 2 is empty and the last line has no end.  The first record has no address: the course's
program begins like this, and its graders rely on it.

A student's C++ writes the lines about members and results itself; derived ones would flatter it.
Its log ends with its first crash, as the course's program would.  Any log ends where its run is
stopped at a limit.

Deviation: the bytes of an address are printed unsigned.  The original prints signed characters
where the compiler has them, so peer 128 becomes `-128.0.0.0:0` on most machines.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Iterator
from itertools import accumulate, chain, count
from operator import add
from typing import NamedTuple, TextIO, cast

import numpy as np

from ringscope.actions.operations import OPERATIONS
from ringscope.events import (
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    NodeFailed,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerLogged,
    PeerStarted,
    ReplicaAnswered,
    RunStarted,
    TickEnded,
)

MAGIC = "131"
#: The peer that logs the time, and its interval in ticks.
TIME_KEEPER = 1
TIME_LINE_INTERVAL = 500


class LogLine(NamedTuple):
    """A record: its line number in the file (from 1), its tick, and the line as in the file."""

    number: int
    tick: int
    text: str


class _Addresses(dict[int, str]):
    def __missing__(self, peer: int) -> str:
        bytes_of = (peer & 255, peer >> 8 & 255, peer >> 16 & 255, peer >> 24 & 255)
        found = self[peer] = f"{'.'.join(map(str, bytes_of))}:0"
        return found


#: How logs call each peer: the four bytes of its number, lowest first, and port 0.
ADDRESSES = _Addresses()
address = ADDRESSES.__getitem__


class DebugLog:
    """The log of a run, in memory or written to an open `file` tick by tick.

    store: the scenario has a CRUD test, so each peer also announces its store.
    members: False leaves out joins and removals, which grow with the square of the peers; the
    other `lines` keep their numbers.
    """

    def __init__(self, store: bool, file: TextIO | None = None, *, members: bool = True) -> None:
        self._store, self._file, self._members = store, file, members
        self._left_out = Counter[int]()  # by the index of the line that follows them
        self._lines: list[str] = []
        self._ticks: list[int] = []  # of the lines of all ticks that have ended
        self._keeper_lives = self._peers_log = False
        self._end: int | None = None  # the number of lines that remain after such a crash
        self._time_line_due: int | None = None
        self.handlers: dict[type, Callable[..., None]] = {
            RunStarted: self._run_started,
            PeerStarted: self._peer_started,
            PeerFailed: self._peer_failed,
            PeerLeaving: self._peer_leaving,
            PeerLeft: self._peer_left,
            MembersJoined: self._members_joined,
            MembersRemoved: self._members_removed,
            OperationStarted: self._operation_started,
            ReplicaAnswered: self._replica_answered,
            OperationEnded: self._operation_ended,
            PeerLogged: self._peer_logged,
            NodeFailed: self._node_failed,
            TickEnded: self._tick_ended,
        }
        if file is not None:
            file.write(MAGIC + "\n")

    @property
    def lines(self) -> list[LogLine]:
        """All records so far; the first one is line 3 of the file."""
        unfinished = (_tick(line) for line in self._lines[len(self._ticks) :])
        numbers: Iterator[int] = count(3)
        if self._left_out:
            numbers = map(add, numbers, accumulate(self._left_out[index] for index in count()))
        records = zip(numbers, chain(self._ticks, unfinished), self._lines, strict=False)
        return list(map(LogLine._make, records))

    @property
    def has_ended(self) -> bool:
        """Whether C++ has crashed or the run is stopped, so that no later tick adds a record."""
        return self._end is not None

    def count_before(self, tick: int) -> int:
        """Return the number of records in the ticks before `tick`, which must have ended."""
        return bisect_left(self._ticks, tick)

    def text(self) -> str:
        """Return the content of dbg.log."""
        return "\n".join([MAGIC, "", *self._lines]) if self._lines else ""

    def on_event(self, event: AnyEvent) -> None:
        """Write the records of `event`, if any."""
        handler = self.handlers.get(type(event))
        if handler is not None:
            handler(event)

    def _record(self, peer: int, tick: int, message: str) -> None:
        self._lines.append(f" {address(peer)} [{tick}] {message}")

    def _peer_logged(self, event: PeerLogged) -> None:
        self._lines.append(f" {event.address} [{event.tick}] {event.text}")

    def _node_failed(self, event: NodeFailed) -> None:
        if (self._peers_log or event.limit) and self._end is None:
            self._end = len(self._lines)

    def _run_started(self, event: RunStarted) -> None:
        self._peers_log = event.peers_log
        for peer in range(1, event.peers + 1):
            if peer == 1:
                self._lines.append(f" [{event.tick}] APP")
            else:
                self._record(peer, event.tick, "APP")
            if self._store:
                self._record(peer, event.tick, "APP MP2")

    def _peer_started(self, event: PeerStarted) -> None:
        peer, tick = event.peer, event.tick
        self._keeper_lives |= peer == TIME_KEEPER
        if self._peers_log:
            return
        self._record(peer, tick, f"Node {address(peer)} joined at time {tick}")
        self._record(
            peer, tick, "Starting up group..." if event.starts_group else "Trying to join..."
        )

    def _peer_failed(self, event: PeerFailed) -> None:
        self._keeper_lives &= event.peer != TIME_KEEPER
        equals = " = " if event.group_failure else "="
        self._record(event.peer, event.tick, f"Node failed at time{equals}{event.tick}")

    def _peer_leaving(self, event: PeerLeaving) -> None:
        self._record(event.peer, event.tick, "Leaving the group...")

    def _peer_left(self, event: PeerLeft) -> None:
        self._keeper_lives &= event.peer != TIME_KEEPER

    def _members_joined(self, event: MembersJoined) -> None:
        self._members_changed(event, "joined")

    def _members_removed(self, event: MembersRemoved) -> None:
        self._members_changed(event, "removed")

    def _members_changed(self, event: MembersJoined | MembersRemoved, what: str) -> None:
        if self._peers_log:
            return
        if not self._members:
            others = np.not_equal(event.observers, event.members)
            self._left_out[len(self._lines)] += int(np.count_nonzero(others))
            return
        middle, end = f" [{event.tick}] Node ", f" {what} at time {event.tick}"
        observers, members = (map(address, _plain(one)) for one in (event.observers, event.members))
        self._lines += [
            f" {observer}{middle}{member}{end}"
            for observer, member in zip(observers, members, strict=True)
            if observer != member  # a peer's own line is written when it starts
        ]

    def _operation_started(self, event: OperationStarted) -> None:
        tick = event.tick
        if tick % TIME_LINE_INTERVAL == 0:
            self._keep_time(tick)
        value = "" if event.value is None else f" VALUE: {event.value}"
        if event.request and event.operands:
            value = f" VALUE: {' '.join(event.operands)}"
        self._lines.append(
            f" {address(event.coordinator)} [{tick}] {event.kind.upper()} OPERATION "
            f"KEY: {event.key}{value} at time: {tick}"
        )

    def _replica_answered(self, event: ReplicaAnswered) -> None:
        if event.tick % TIME_LINE_INTERVAL == 0:
            self._keep_time(event.tick)
        if not self._peers_log:
            self._lines.append(format_result(event.peer, "server", event, event.ok))

    def _operation_ended(self, event: OperationEnded) -> None:
        if event.tick % TIME_LINE_INTERVAL == 0:
            self._keep_time(event.tick)
        if not self._peers_log and event.outcome != "lost":
            ok = event.outcome == "success"
            self._lines.append(format_result(event.coordinator, "coordinator", event, ok))

    def _tick_ended(self, event: TickEnded) -> None:
        if event.tick % TIME_LINE_INTERVAL == 0:
            self._keep_time(event.tick)
        if self._end is not None:
            del self._lines[self._end :]
            self._end = 0 if self._file else self._end
        if self._file is None:
            self._ticks += [event.tick] * (len(self._lines) - len(self._ticks))
        elif self._lines:
            self._file.write("\n" + "\n".join(self._lines))
            self._lines.clear()

    def _keep_time(self, tick: int) -> None:
        """Write the time as peer 1 logs it, between the membership turns and the store turns."""
        if 0 < tick != self._time_line_due:
            self._time_line_due = tick
            if self._keeper_lives:
                self._record(TIME_KEEPER, tick, f"@@time={tick}")


def format_result(peer: int, role: str, event: ReplicaAnswered | OperationEnded, ok: bool) -> str:
    """Return the record of an answer or an end."""
    tick, kind = str(event.tick), event.kind
    verdict = "success" if ok else "fail"
    operation = OPERATIONS[kind]
    has_value = operation.stores or (ok and not operation.writes)
    value = f", value={event.value or ''}" if has_value else ""
    return (
        f" {address(peer)} [{tick}] {role}: {kind} {verdict} at time {tick}, "
        f"transID={event.transaction}, key={event.key}{value}"
    )


def _tick(line: str) -> int:
    return int(line[line.index("[") + 1 : line.index("]")])


def _plain(column: object) -> list[int]:
    """Return a column as a list of Python integers, which are the fastest to format."""
    tolist = getattr(column, "tolist", None)
    return cast(list[int], column if tolist is None else tolist())
