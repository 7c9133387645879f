"""Parse the lines of a dbg.log from any C++ solution into records.

The format is that of the course's framework. The parser tolerates differences in spaces, case and
ports, short addresses such as `4:0`, control characters at the end of a line, and a missing
`address [tick]` prefix or time. Other lines, such as debug output or truncated lines, are counted,
and the first few are kept. No input raises an error, and parsing takes linear time.

A peer is identified by a number, which consists of the four bytes of its address, lowest first. The
bytes may be printed signed or unsigned.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from heapq import merge
from operator import attrgetter
from typing import Literal

import msgspec

from ringscope.actions.operations import OperationKind
from ringscope.checking.course.debug_log import MAGIC, LogLine
from ringscope.support.lazy import lazy_pattern
from ringscope.support.phrasing import clip, join_words, verb

#: The peer number for a line without an address, such as the first record of a log.
UNNAMED = 0
#: How many unrecognised lines `Records` keeps as samples.
SAMPLES = 5


class Record(msgspec.Struct, frozen=True, gc=False):
    """The base class for a parsed line of a dbg.log.

    Attributes:
        line: The line's number, tick and text. The tick is taken from the brackets at the start of
            the line, or from the message if there are no brackets.
        peer: The peer that logged the line.
    """

    line: LogLine
    peer: int

    @property
    def tick(self) -> int:
        """The tick in which the line was logged."""
        return self.line.tick


class CreatedRecord(Record, frozen=True, gc=False):
    """An `APP` line, which the framework logs when it creates a peer.

    `store` is true if the line is `APP MP2`, which comes from the key-value store assignment.
    """

    store: bool


class StartedRecord(Record, frozen=True, gc=False):
    """`peer` started. `starts_group` is true for the introducer, and false for joining peers."""

    starts_group: bool


class JoinedRecord(Record, frozen=True, gc=False):
    """`peer` added `member` to its member list."""

    member: int


class RemovedRecord(Record, frozen=True, gc=False):
    """`peer` removed `member` from its member list."""

    member: int


class FailedRecord(Record, frozen=True, gc=False):
    """A log line which says that `peer` crashed.

    `group` is true if several peers crashed together. The course's framework then writes
    "Node failed at time = 100", and otherwise "Node failed at time=100" without the spaces.
    """

    group: bool


class LeftRecord(Record, frozen=True, gc=False):
    """`peer` announced that it is leaving the group. Only Ringscope writes this line."""


class OperationRecord(Record, frozen=True, gc=False):
    """A client sent an operation to the coordinator `peer`. `value` is None if none is logged."""

    kind: OperationKind
    key: str
    value: str | None


class ResultRecord(Record, frozen=True, gc=False):
    """The result of an operation, logged by a replica (role "server") or by the coordinator.

    `transaction` and `value` are None if the line does not contain them.
    """

    role: Literal["server", "coordinator"]
    kind: OperationKind
    ok: bool
    transaction: int | None
    key: str
    value: str | None


class TimeRecord(Record, frozen=True, gc=False):
    """A line such as `@@time=500`, which peer 1 logs. It proves that the run reached that tick."""

    time: int


class AbortRecord(Record, frozen=True, gc=False):
    """The framework's driver or a peer aborted with `message`."""

    message: str


class Records:
    """The parsed records of a log, grouped by type and kept in file order.

    Attributes:
        lines: The number of lines.
        unknown: The number of non-empty lines that could not be parsed.
        samples: The first few of those lines.
        magic: Whether the first line is `131`, which the course's logger always writes.
        last: The last non-empty line, or None if there is none.
    """

    def __init__(self, lines: Iterable[LogLine]) -> None:
        self.lines = 0
        self.unknown = 0
        self.samples: list[LogLine] = []
        self.magic = False
        self.last: LogLine | None = None
        self._by_type: dict[type, list[Record]] = {}
        for line in lines:
            self._add(line)

    def _add(self, line: LogLine) -> None:
        self.lines += 1
        record = parse_line(line)
        if record is not None:
            self._by_type.setdefault(type(record), []).append(record)
            self.last = record.line
        elif text := line.text.strip():
            self.last = line
            if text == MAGIC and line.number == 1:
                self.magic = True
                return
            self.unknown += 1
            if len(self.samples) < SAMPLES:
                self.samples.append(line)

    def of[R: Record](self, record_type: type[R]) -> list[R]:
        """Return all records of one type, in the order of the file."""
        return self._by_type.get(record_type, [])  # type: ignore[return-value]

    def __iter__(self) -> Iterator[Record]:
        """Iterate over all records in the order of the file."""
        return merge(*self._by_type.values(), key=attrgetter("line"))

    @property
    def last_tick(self) -> int:
        """The tick of the last non-empty line, or 0 for an empty log."""
        return self.last.tick if self.last is not None else 0


_BYTE = r"-?\d{1,3}"
_ADDRESS = rf"(?:{_BYTE}\.{_BYTE}\.{_BYTE}\.{_BYTE}(?::\d{{1,5}})?|-?\d{{1,9}}:\d{{1,5}})"
_HEAD = lazy_pattern(rf"\s*(?:({_ADDRESS})\s*)?(?:\[\s*(\d{{1,9}})\s*\]\s*)?(@@|[A-Za-z]*)")
_AT_TIME = r"\s+at\s+time(?:\s*[:=])?\s*(\d{1,9})"
_END = r"[\s\x00-\x20\x7f-\x9f]*\Z"
_I = re.IGNORECASE
_MEMBER = lazy_pattern(rf"Node\s+({_ADDRESS})\s+(joined|removed)(?:{_AT_TIME})?{_END}", _I)
_FAILED = lazy_pattern(rf"Node\s+failed\s+at\s+time(\s*)=\s*(\d{{1,9}}){_END}", _I)
_APP = lazy_pattern(rf"APP(\s+MP2)?{_END}", _I)
_START = lazy_pattern(rf"(?:(Starting\s+up\s+group)|Trying\s+to\s+join)\.*{_END}", _I)
_LEAVING = lazy_pattern(rf"Leaving\s+the\s+group\.*{_END}", _I)
_TIME = lazy_pattern(rf"@@\s*time\s*=\s*(\d{{1,9}}){_END}", _I)
_ABORT = lazy_pattern(
    r"(?:Could not (?:find at least quorum|fail )|init_thisnode failed|Unable to join self)", _I
)
_OPERATION = lazy_pattern(r"(create|read|update|delete)\s+operation\s+key\s*:", _I)
_VALUE = lazy_pattern(r"\svalue\s*:", _I)
_RESULT = lazy_pattern(
    r"(server|coordinator)(?:\s*:)?\s*(create|read|update|delete)\s+(success|fail)(?:ed|ure)?"
    rf"(?:{_AT_TIME})?\s*,(?:\s*transID\s*=\s*(-?\d{{1,20}})\s*,)?\s*key\s*=",
    _I,
)
_RESULT_VALUE = lazy_pattern(r",\s*value\s*=", _I)
#: The characters that are stripped from both ends of a key or value.
_TRIM = "".join(map(chr, range(33))) + "\x7f"


def parse_line(line: LogLine) -> Record | None:
    """Parse one line of a dbg.log into a record, or return None if the line is not recognised."""
    head = _HEAD.match(line.text)
    if head is None:
        return None
    parse = _PARSERS.get(head[3].lower())
    if parse is None:
        return None
    if head[2] is None:
        line = _with_tick_of_text(line)
    elif int(head[2]) != line.tick:
        line = line._replace(tick=int(head[2]))
    return parse(line, parse_address(head[1]), line.text[head.start(3) :])


@lru_cache(maxsize=65_536)
def parse_address(address: str | None) -> int:
    """Return the peer number for an address such as `4.0.0.0:0`, `4.0.0.0` or `4:0`.

    Returns `UNNAMED` if `address` is None.
    """
    if address is None:
        return UNNAMED
    host, _, _ = address.partition(":")
    parts = host.split(".")
    if len(parts) == 1:
        return int(host) if int(host) >= 0 else int(host) & 255
    return sum((int(part) & 255) << 8 * index for index, part in enumerate(parts))


_TEXT_TIME = lazy_pattern(rf"{_AT_TIME}|time\s*=\s*(\d{{1,9}})", _I)


def _with_tick_of_text(line: LogLine) -> LogLine:
    found = _TEXT_TIME.search(line.text[:200])
    return line if found is None else line._replace(tick=int(found[1] or found[2]))


def _parse_member(
    line: LogLine, peer: int, message: str
) -> JoinedRecord | RemovedRecord | FailedRecord | None:
    found = _MEMBER.match(message)
    if found is None:
        failed = _FAILED.match(message)
        return failed and FailedRecord(line, peer, bool(failed[1]))
    kind = JoinedRecord if found[2].lower() == "joined" else RemovedRecord
    return kind(line, peer, parse_address(found[1]))


def _parse_app(line: LogLine, peer: int, message: str) -> CreatedRecord | None:
    found = _APP.match(message)
    # The first record of a log has no address. It belongs to peer 1, which is created first.
    return found and CreatedRecord(line, peer or 1, found[1] is not None)


def _parse_start(line: LogLine, peer: int, message: str) -> StartedRecord | None:
    found = _START.match(message)
    return found and StartedRecord(line, peer, found[1] is not None)


def _parse_leaving(line: LogLine, peer: int, message: str) -> LeftRecord | None:
    return LeftRecord(line, peer) if _LEAVING.match(message) else None


def _parse_time(line: LogLine, peer: int, message: str) -> TimeRecord | None:
    found = _TIME.match(message)
    return found and TimeRecord(line, peer, int(found[1]))


def _parse_abort(line: LogLine, peer: int, message: str) -> AbortRecord | None:
    return AbortRecord(line, peer, message.strip(_TRIM)) if _ABORT.match(message) else None


def _parse_operation(line: LogLine, peer: int, message: str) -> OperationRecord | None:
    found = _OPERATION.match(message)
    end = message.lower().rfind(" at time")
    if found is None or end < found.end():
        return None
    payload = message[found.end() : end]
    kind: OperationKind = found[1].lower()  # type: ignore[assignment]
    value = _VALUE.search(payload)
    if value is None:
        return OperationRecord(line, peer, kind, payload.strip(_TRIM), None)
    key = payload[: value.start()]
    rest = payload[value.end() :]
    return OperationRecord(line, peer, kind, key.strip(_TRIM), rest.strip(_TRIM))


def _parse_result(line: LogLine, peer: int, message: str) -> ResultRecord | None:
    found = _RESULT.match(message)
    if found is None:
        return None
    role, kind, verdict, _, transaction = found.groups()
    payload = message[found.end() :]
    value = _RESULT_VALUE.search(payload)
    return ResultRecord(
        line,
        peer,
        role.lower(),  # type: ignore[arg-type]
        kind.lower(),  # type: ignore[arg-type]
        verdict.lower() == "success",
        None if transaction is None else int(transaction),
        (payload if value is None else payload[: value.start()]).strip(_TRIM),
        None if value is None else payload[value.end() :].strip(_TRIM),
    )


_PARSERS: dict[str, Callable[[LogLine, int, str], Record | None]] = {
    "node": _parse_member,
    "app": _parse_app,
    "starting": _parse_start,
    "trying": _parse_start,
    "leaving": _parse_leaving,
    "@@": _parse_time,
    "could": _parse_abort,
    "init": _parse_abort,
    "unable": _parse_abort,
    "server": _parse_result,
    "coordinator": _parse_result,
    "create": _parse_operation,
    "read": _parse_operation,
    "update": _parse_operation,
    "delete": _parse_operation,
}


# --- Formatting of lines in messages --------------------------------------------------------------


def at_lines(evidence: Iterable[Record | LogLine]) -> str:
    """Format the line numbers of `evidence` for a message, as in " (dbg.log, line 12)".

    A list of more than four numbers is shortened. Returns "" if there is no evidence.
    """
    lines = (item.line if isinstance(item, Record) else item for item in evidence)
    numbers = sorted({line.number for line in lines})
    if not numbers:
        return ""
    return f" (dbg.log, {verb(len(numbers), 'line', 'lines')} {join_words(numbers, 4)})"


def quote_line(line: LogLine) -> str:
    """Return a line's message in quotes, without the address and tick, cut to 80 characters."""
    text = line.text.strip().partition("] ")[2] or line.text.strip()
    return repr(clip(text, 80))
