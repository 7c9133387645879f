"""Run a student's code and record what its log omits: messages, member lists and stored keys.

`LiveRun` does this for a Python node, and `live_cpp.LiveCppRun` for C++.
"""

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from functools import cached_property
from operator import itemgetter
from typing import ClassVar, NamedTuple

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import course_test
from ringscope.checking.course.report import Cause, LogEvidence, Task
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    InvariantViolated,
    MessagesSent,
    NodeFailed,
    OperationStarted,
)
from ringscope.grading.advice.wording import PYTHON_NAMES
from ringscope.grading.dbg_log.course_log import CourseLog, RunConditions
from ringscope.grading.dbg_log.records import Record
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc

#: Calls, messages and variables are recorded for this many ticks after the course's first crash. By
#: then, each of the course's tests has made its last step.
OBSERVED_TICKS = 260


class Entry(NamedTuple):
    """An entry in a C++ peer's `memberList`. A field is -1 if the student's class lacks it."""

    heartbeat: int
    timestamp: int

    def __str__(self) -> str:
        return f"heartbeat {self.heartbeat} and timestamp {self.timestamp}"


class View:
    """A snapshot of a C++ peer's variables `inGroup`, `heartbeat` and `memberList`.

    `numbers` holds their values as a flat list: `inGroup`, `heartbeat`, and then the id, heartbeat
    and timestamp of each entry in `memberList`.
    """

    def __init__(self, numbers: Sequence[int] = (0, -1)) -> None:
        self._numbers = numbers
        self.in_group = bool(numbers[0])
        self.heartbeat = numbers[1]
        self.ids = numbers[2::3]

    def entry(self, member: int) -> Entry | None:
        """Return the first list entry for `member`, or None if the member is not listed."""
        if member not in self.ids:
            return None
        index = 3 + 3 * self.ids.index(member)
        return Entry(self._numbers[index], self._numbers[index + 1])


#: The placeholder view of a Python node, or of a peer that has not started.
UNSEEN = View()


@dataclass(slots=True, eq=False)
class Sent:
    """A message that a peer sent in a recorded run.

    Attributes:
        transaction: The number of the client operation that the message belongs to, or 0 if none.
        payload: The message's bytes (C++ only).
        stack: The encoded call stack at the time of sending (C++ only).
        origin: The call into the sender's code that sent the message (C++ only).
        turn: The call into the receiver's code that handled it, if one was seen (C++ only).
    """

    tick: int
    source: int
    target: int
    kind: str
    transaction: int = 0
    payload: bytes = b""
    stack: bytes = b""
    origin: "Turn | None" = None
    turn: "Turn | None" = None

    @property
    def name(self) -> str:
        """The message's kind for use in a sentence, such as `JOINREQ`, `"ping"` or `a message`."""
        if self.kind in ("MP1", "MP2"):  # The kind of this C++ message is unknown.
            return "a message"
        return self.kind if self.kind.isupper() else f'"{self.kind}"'

    @property
    def arrival(self) -> int:
        """The tick in which the receiver handled the message. If unknown, the tick after sending.

        A message that the C++ function `updateRing` sends is handled in the same tick.
        """
        return self.turn.tick if self.turn else self.tick + 1

    @property
    def view(self) -> View:
        """The sender's membership variables at the end of the call that sent this message."""
        return self.origin.after if self.origin else UNSEEN


@dataclass(slots=True, eq=False)
class Turn:
    """One call into a peer's C++ code, or the part of a call that handled one message.

    Attributes:
        handled: The message that the peer handled, if any.
        before: The peer's variables at the start of the turn.
        after: The peer's variables at the end of the turn.
    """

    tick: int
    peer: int
    handled: Sent | None
    before: View
    after: View
    sent: list[Sent] = field(default_factory=list)
    logged: list[Record] = field(default_factory=list)

    @property
    def doing(self) -> str:
        """The start of a sentence about this turn, such as "At tick 7 peer 2 runs its code"."""
        if message := self.handled:
            sender = "itself" if message.source == self.peer else f"peer {message.source}"
            return f"At tick {self.tick} peer {self.peer} handles {message.name} from {sender}"
        return f"At tick {self.tick} peer {self.peer} runs its code"


class Refused(NamedTuple):
    """A message that the course's network rejected as too large or as wrongly addressed."""

    tick: int
    source: int
    target: int
    size: int
    stack: bytes
    is_too_large: bool
    origin: Turn


class Copy(NamedTuple):
    """A change to one key in a peer's hash table. `value` is None if the key was deleted."""

    tick: int
    peer: int
    key: str
    value: str | None


class Function(NamedTuple):
    """A function in the student's code.

    `location` is the `file:line` of its definition, or "" if no definition was found.
    """

    name: str
    location: str = ""
    is_empty: bool = False


class Line(NamedTuple):
    """A line of the student's code.

    `location` is its `file:line`, and `quote` is its text in backticks.
    """

    location: str
    quote: str


class LiveRun:
    """A recorded run of a student's Python node, and the base class for recorded C++ runs.

    The constructor runs the scenario to its end, or to the first error.

    Attributes:
        modules: The text of each of the student's files, by its name.
        end: The last tick for which messages and calls are recorded.
        gossip: The messages of the membership layer.
        store_messages: The messages of the store layer. A Python node may use either layer for
            either purpose.
        turns: For each peer, the calls into its C++ code. This is empty for a Python node.
        rings: For each peer, a (tick, peers in the ring) pair for every change of its `ring`.
        has_introducer: Whether peers join with the course's JOINREQ and JOINREP messages and write
            the log themselves. This is true for C++.
        is_plain: Whether the run has no faults apart from those of the course's test.
        is_lossless: Whether `is_plain` holds and only messages to crashed peers are lost.
    """

    has_introducer = False
    names = PYTHON_NAMES
    _FUNCTIONS: ClassVar[Mapping[str, Sequence[str]]] = {
        "join": ("start",),
        "ring": ("members_changed",),
        "stabilise": ("members_changed",),
    }

    def __init__(self, inputs: RunInputs) -> None:
        scenario = inputs.scenario
        assert scenario.code is not None
        self.inputs = inputs
        self.code = scenario.code
        self.modules = self.code.sources.modules if self.code.sources else {}
        conditions = RunConditions.of(scenario)
        self.is_plain = not (scenario.timeline or inputs.actions)
        self.is_lossless = self.is_plain and conditions.is_lossless
        self.end = min(conditions.crash_tick + OBSERVED_TICKS, scenario.ticks - 1)
        self.gossip: list[Sent] = []
        self.store_messages: list[Sent] = []
        self.refused: list[Refused] = []
        self.turns: dict[int, list[Turn]] = defaultdict(list)
        self.rings: dict[int, list[tuple[int, Sequence[int]]]] = defaultdict(list)
        self.operations: list[OperationStarted] = []
        self.copies: list[Copy] = []
        self.errors: list[NodeFailed | InvariantViolated] = []
        written = DebugLog(store=scenario.crud_test is not None)
        with deferred_gc(), closing(inputs.cluster()) as cluster:
            needs_trace = self._watch(cluster)
            while not (cluster.finished or self.errors):
                cluster.trace = needs_trace and cluster.tick <= self.end
                for event in cluster.step():
                    written.on_event(event)
                    self._on_event(event)
            self.end = min(self.end, cluster.tick - 1)
        self.log = CourseLog(str(course_test(scenario)), written.lines, conditions)

    def _watch(self, cluster: Cluster) -> bool:
        """Install any recording hooks on `cluster`, and return whether it must trace messages."""
        return True

    def _on_event(self, event: AnyEvent) -> None:
        match event:
            case MessagesSent() if event.tick <= self.end:
                numbers = event.transactions or [0] * len(event.kinds)
                rows = zip(event.sources, event.targets, event.kinds, numbers, strict=True)
                sent = self.store_messages if event.layer == "store" else self.gossip
                sent += (
                    Sent(event.tick, int(source), int(target), kind, number)
                    for source, target, kind, number in rows
                )
            case OperationStarted():
                self.operations.append(event)
            case CopyStored():
                self.copies.append(Copy(event.tick, event.peer, event.key, event.value))
            case CopyDropped():
                self.copies.append(Copy(event.tick, event.peer, event.key, None))
            case NodeFailed() | InvariantViolated():
                self.errors.append(event)

    # --- The run ----------------------------------------------------------------------------------

    @cached_property
    def membership_messages(self) -> Sequence[Sent]:
        """The messages that may carry membership updates. For a Python node, any message may."""
        return sorted([*self.gossip, *self.store_messages], key=lambda message: message.tick)

    @property
    def with_mp1(self) -> "LiveRun":
        """A version of this run in which the membership (MP1) messages are recorded.

        A Python run always records them, so this is the run itself.
        """
        return self

    def view(self, tick: int, peer: int) -> View:
        """Return the membership variables of a C++ `peer` at the end of `tick`.

        The result is the placeholder `UNSEEN` for a Python node, or if the peer has not started.
        """
        turns = self.turns[peer]
        taken = bisect_right(turns, tick, key=lambda turn: turn.tick)
        return turns[taken - 1].after if taken else UNSEEN

    def ring(self, tick: int, peer: int) -> Sequence[int] | None:
        """Return the ring of `peer` at the end of `tick`, or None if none was recorded by then."""
        rings = self.rings[peer]
        made = bisect_right(rings, tick, key=itemgetter(0))
        return rings[made - 1][1] if made else None

    def changes(self, peer: int, member: int) -> list[Turn]:
        """Return the calls in which `peer` added, changed or erased `member` in its member list."""
        turns = (turn for turn in self.turns[peer] if turn.before is not turn.after)
        return [turn for turn in turns if turn.before.entry(member) != turn.after.entry(member)]

    @cached_property
    def shows_lists(self) -> bool:
        """Whether the student's C++ keeps other peers in the template's `memberList`.

        Some students use a list of their own instead, which is not recorded.
        """
        return any(
            set(turn.after.ids) - {peer} for peer, turns in self.turns.items() for turn in turns
        )

    def turn_of(self, record: Record) -> Turn | None:
        """Return the call into the student's C++ that logged `record`. For Python, it is None."""
        return None

    def fields_of(self, message: Sent) -> dict[str, str]:
        """Return the fields of a message in the course's C++ text format. Empty for Python."""
        return {}

    # --- The code ---------------------------------------------------------------------------------

    def function(self, task: Task | str) -> Function:
        """Find the student's method for `task`, such as `start` for "join".

        `task` may also be a method's name. If the student has not defined the method, the result
        has no source location.
        """
        name = self._FUNCTIONS.get(task, (task,))[0]
        for file, text in self.modules.items():
            if found := re.search(rf"(?m)^[ \t]+def {re.escape(name)}\(", text):
                return Function(name, location_of(file, text, found.start()))
        return Function(name)

    def function_at(self, location: str) -> Function:
        """Return the function that contains `location`, a `file:line`. Its name is "" if none."""
        file, _, line = location.rpartition(":")
        text = self.modules.get(file, "")
        for number, code in reversed(list(enumerate(text.split("\n")[: int(line)], 1))):
            if found := re.match(r"\s*def (\w+)", code):
                return Function(found[1], f"{file}:{number}")
        return Function("")

    def functions_with(self, pattern: str, root: Function) -> set[str]:
        """Return the names of the C++ functions that match `pattern`. A Python node has none."""
        return set()

    def builder(self, message: Sent, *, of_type: bool) -> str:
        """Return "". For C++, this is the `file:line` that constructs `message` or its type."""
        return ""

    def handler(self, task: Task | str, message: Sent) -> Function:
        """Return the student's method that handles `message`, such as `on_ping`. Ignores `task`."""
        return self.function(f"on_{message.kind}")

    def sender(self, message: Sent | Refused) -> str:
        """Return the `file:line` of the `send` call for this kind of message, or "" if unknown.

        The location is known only if exactly one such call is in the source code.
        """
        call = rf"""\bsend\(.*["']{re.escape(getattr(message, "kind", ""))}["']"""
        locations = [
            location_of(file, text, found.start())
            for file, text in self.modules.items()
            for found in re.finditer(call, text)
        ]
        return locations[0] if len(locations) == 1 else ""

    def writer(self, message: Sent) -> str:
        """Return the `file:line` that built `message`. Only C++ runs know it, so this is ""."""
        return ""

    def logger(self, record: Record) -> str:
        """Return the `file:line` that logged `record`. Only C++ runs know it, so this is ""."""
        return ""

    def decider(self, record: Record) -> str:
        """Return "". For C++, this is the `file:line` that chose to log success or failure."""
        return ""

    def caller(self, location: str) -> str:
        """Return "". For C++, this is the `file:line` that called the function at `location`."""
        return ""

    def lines_with(self, pattern: str) -> Sequence[Line]:
        """Return the student's C++ lines that match the regex `pattern`. Empty for Python."""
        return []

    def with_branch(self, cause: Cause) -> Cause:
        """Return `cause` unchanged. For C++, this adds which `if` or jump is at fault."""
        return cause

    def origin(self, line: LogEvidence) -> tuple[str, str]:
        """Return the `file:line` that wrote a log line, and a sentence that names its callers.

        Only C++ runs know these, so both strings are empty here.
        """
        return "", ""


def location_of(file: str, text: str, offset: int) -> str:
    """Return the location `file:line` of the character at `offset` in the file's `text`."""
    return f"{file}:{text.count(chr(10), 0, offset) + 1}"
