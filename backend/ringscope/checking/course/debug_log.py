"""Write dbg.log in the same format as the course's program.

The file begins with the line `131`, the sum of the characters of "CS425" in hexadecimal. Each
record consists of a newline, a space, a peer's address, the tick in brackets, and a message. So
line 2 is empty, and the last line has no newline. The first record has no address, because the
course's program begins that way and its graders rely on it.

A student's C++ writes its own lines about members and results, so that its logging mistakes stay
visible. Its log ends at its first crash, as it would in the course's program. Any log ends when the
run is stopped for exceeding a limit.

The course's graders count the lines with words such as `read success`, whatever their key. So the
lines of an operation that a user adds to a test get a mark between these words, as in
`read (added) success`. If the user's key or value has such words, the line is left out.

Unlike the course's program, we print the bytes of an address as unsigned numbers. That program
prints peer 128 as `-128.0.0.0:0` on most machines.
"""

import re
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator
from itertools import accumulate, chain, count
from operator import add
from typing import NamedTuple, TextIO, cast

import numpy as np

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.history import Tracker
from ringscope.events import (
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
#: The peer that logs the current time, and the number of ticks between those lines.
TIME_KEEPER = 1
TIME_LINE_INTERVAL = 500

#: The words by which the course's graders find their lines.
_GRADED_WORDS = re.compile(
    r"(?i:create|read|update|delete) (?i:operation|success|fail)|joined|removed|Node failed at time"
)
#: A result that a student's C++ has logged through the course's class `Log`.
_LOGGED_RESULT = re.compile(
    r"(?:server|coordinator): (?P<kind>\w+) \w+ at time \S+ transID=\S+ key=(?P<key>.*?)"
    r"(?:, value=.*)?"
)


class LogLine(NamedTuple):
    """One line of a log, with its line number in the file (from 1), its tick and its full text."""

    number: int
    tick: int
    text: str


class _Addresses(dict[int, str]):
    def __missing__(self, peer: int) -> str:
        bytes_of = (peer & 255, peer >> 8 & 255, peer >> 16 & 255, peer >> 24 & 255)
        found = self[peer] = f"{'.'.join(map(str, bytes_of))}:0"
        return found


#: The address of each peer in logs: the four bytes of its number, lowest first, and port 0.
ADDRESSES = _Addresses()
address = ADDRESSES.__getitem__


class DebugLog(Tracker):
    """An event observer that produces the course's dbg.log.

    Args:
        store: Whether the scenario tests the key-value store. Each peer then also logs "APP MP2".
        file: If given, the log is written to this file after each tick and not kept in memory.
        members: If false, joins and removals are left out, because their number grows with the
            square of the peers. The other lines keep their line numbers.
    """

    def __init__(self, store: bool, file: TextIO | None = None, *, members: bool = True) -> None:
        self._store = store
        self._file = file
        self._members = members
        self._left_out = Counter[int]()  # The number of omitted lines before each index.
        self._lines: list[str] = []
        self._ticks: list[int] = []  # The tick of each line, for finished ticks only.
        self._is_time_keeper_up = self._peers_log = False
        self._end: int | None = None  # The number of lines to keep after a C++ crash or a stop.
        self._time_line_due: int | None = None
        self._uncounted: set[tuple[str, str]] = set()  # The kinds and keys of added operations.
        self.handlers = {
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
        """The log lines that are in memory, without the file's two header lines."""
        unfinished = (_tick(line) for line in self._lines[len(self._ticks) :])
        numbers: Iterator[int] = count(3)
        if self._left_out:
            numbers = map(
                add, numbers, accumulate(self._left_out[index] for index in count()), strict=False
            )
        records = zip(numbers, chain(self._ticks, unfinished), self._lines, strict=False)
        return list(map(LogLine._make, records))

    @property
    def has_ended(self) -> bool:
        """Whether the log is complete, because a student's C++ crashed or the run hit a limit."""
        return self._end is not None

    def count_before(self, tick: int) -> int:
        """Return how many of `lines` are before `tick`. All earlier ticks must have ended."""
        return bisect_left(self._ticks, tick)

    def find_lines(self, word: str, start: int, stop: int) -> list[LogLine]:
        """Return those of `lines[start:stop]` that contain the lower-case `word`, in any case.

        The ticks of these lines must have ended.
        """
        gaps = sorted(self._left_out)
        offsets = list(accumulate((self._left_out[gap] for gap in gaps), initial=3))
        return [
            LogLine(index + offsets[bisect_right(gaps, index)], self._ticks[index], text)
            for index, text in enumerate(self._lines[start:stop], start)
            if word in text.lower()
        ]

    def text(self) -> str:
        """Return the content of dbg.log, provided that the log is kept in memory."""
        return "\n".join([MAGIC, "", *self._lines]) if self._lines else ""

    def _record(self, peer: int, tick: int, message: str) -> None:
        self._lines.append(f" {address(peer)} [{tick}] {message}")

    def _peer_logged(self, event: PeerLogged) -> None:
        self._lines.append(f" {event.address} [{event.tick}] {event.text}")
        if self._uncounted and (result := _LOGGED_RESULT.fullmatch(event.text)):
            self._mark_if_uncounted(result["kind"], result["key"])

    def _mark_if_uncounted(self, kind: str, key: str) -> None:
        """Keep the graders from counting the last line, if it is about an added operation."""
        if (kind, key) not in self._uncounted:
            return
        line = self._lines.pop()
        marked = re.sub(rf"(?i) {re.escape(kind)} ", r"\g<0>(added) ", line, count=1)
        if not _GRADED_WORDS.search(marked):
            self._lines.append(marked)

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
        peer = event.peer
        tick = event.tick
        self._is_time_keeper_up |= peer == TIME_KEEPER
        if self._peers_log:
            return
        self._record(peer, tick, f"Node {address(peer)} joined at time {tick}")
        self._record(
            peer, tick, "Starting up group..." if event.starts_group else "Trying to join..."
        )

    def _peer_failed(self, event: PeerFailed) -> None:
        self._is_time_keeper_up &= event.peer != TIME_KEEPER
        equals = " = " if event.group_failure else "="
        self._record(event.peer, event.tick, f"Node failed at time{equals}{event.tick}")

    def _peer_leaving(self, event: PeerLeaving) -> None:
        self._record(event.peer, event.tick, "Leaving the group...")

    def _peer_left(self, event: PeerLeft) -> None:
        self._is_time_keeper_up &= event.peer != TIME_KEEPER

    def _members_joined(self, event: MembersJoined) -> None:
        self._members_changed(event, "joined")

    def _members_removed(self, event: MembersRemoved) -> None:
        self._members_changed(event, "removed")

    def _members_changed(self, event: MembersJoined | MembersRemoved, verb: str) -> None:
        if self._peers_log:
            return
        if not self._members:
            others = np.not_equal(event.observers, event.members)
            self._left_out[len(self._lines)] += int(np.count_nonzero(others))
            return
        middle = f" [{event.tick}] Node "
        end = f" {verb} at time {event.tick}"
        observers = map(address, _as_int_list(event.observers))
        members = map(address, _as_int_list(event.members))
        self._lines += [
            f" {observer}{middle}{member}{end}"
            for observer, member in zip(observers, members, strict=True)
            if observer != member  # A peer's own join is logged when it starts.
        ]

    def _operation_started(self, event: OperationStarted) -> None:
        tick = event.tick
        if tick % TIME_LINE_INTERVAL == 0:
            self._log_time(tick)
        value = "" if event.value is None else f" VALUE: {event.value}"
        if event.request and event.operands:
            value = f" VALUE: {' '.join(event.operands)}"
        self._lines.append(
            f" {address(event.coordinator)} [{tick}] {event.kind.upper()} OPERATION "
            f"KEY: {event.key}{value} at time: {tick}"
        )
        if event.is_uncounted:
            self._uncounted.add((event.kind, event.key))
            self._mark_if_uncounted(event.kind, event.key)

    def _replica_answered(self, event: ReplicaAnswered) -> None:
        if event.tick % TIME_LINE_INTERVAL == 0:
            self._log_time(event.tick)
        if not self._peers_log:
            self._lines.append(format_result(event.peer, "server", event, event.ok))
            if self._uncounted:
                self._mark_if_uncounted(event.kind, event.key)

    def _operation_ended(self, event: OperationEnded) -> None:
        if event.tick % TIME_LINE_INTERVAL == 0:
            self._log_time(event.tick)
        if not self._peers_log and event.outcome != "lost":
            ok = event.outcome == "success"
            self._lines.append(format_result(event.coordinator, "coordinator", event, ok))
            if self._uncounted:
                self._mark_if_uncounted(event.kind, event.key)

    def _tick_ended(self, event: TickEnded) -> None:
        if event.tick % TIME_LINE_INTERVAL == 0:
            self._log_time(event.tick)
        if self._end is not None:
            del self._lines[self._end :]
            if self._file:
                self._end = 0  # The kept lines go to the file now.
        if self._file is None:
            self._ticks += [event.tick] * (len(self._lines) - len(self._ticks))
        elif self._lines:
            self._file.write("\n" + "\n".join(self._lines))
            self._lines.clear()

    def _log_time(self, tick: int) -> None:
        """Write the line `@@time=<tick>` for peer 1, if that peer is up and has not yet written it.

        The course's program writes this line after a tick's membership lines and before its store
        lines.
        """
        if tick > 0 and tick != self._time_line_due:
            self._time_line_due = tick
            if self._is_time_keeper_up:
                self._record(TIME_KEEPER, tick, f"@@time={tick}")


def format_result(peer: int, role: str, event: ReplicaAnswered | OperationEnded, ok: bool) -> str:
    """Return the dbg.log line that reports the success or failure of an operation at `peer`.

    `role` is "server" for a replica's answer, and "coordinator" for the end of the operation.
    """
    tick = str(event.tick)
    kind = event.kind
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


def _as_int_list(column: object) -> list[int]:
    """Return a column as a list of Python integers, which are the fastest to format."""
    tolist = getattr(column, "tolist", None)
    return cast(list[int], column if tolist is None else tolist())
