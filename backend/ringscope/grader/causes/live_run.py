"""What a run of the student's own code shows beyond its log: messages, lists, tables and lines."""

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from functools import cached_property
from operator import itemgetter
from typing import ClassVar, NamedTuple

from ringscope.course.official import course_test
from ringscope.course.report import Cause, LogEvidence, Task
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    InvariantViolated,
    MessagesSent,
    NodeFailed,
    OperationStarted,
)
from ringscope.exports.debug_log import DebugLog
from ringscope.grader.causes.wording import OF_A_NODE
from ringscope.grader.logs.course_log import CourseLog, RunConditions
from ringscope.grader.logs.records import Record
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import deferred_gc

#: Calls, messages and variables are kept for this many ticks after the course's first crash.  By
#: then each of its tests has made its last step.
OBSERVED_TICKS = 260


class Entry(NamedTuple):
    """An entry of `memberList`; a field that the student has taken out is -1."""

    heartbeat: int
    timestamp: int

    def __str__(self) -> str:
        return f"heartbeat {self.heartbeat} and timestamp {self.timestamp}"


class View:
    """The `inGroup`, `heartbeat` and `memberList` of a peer, from the driver's `VARIABLES`."""

    def __init__(self, numbers: Sequence[int] = (0, -1)) -> None:
        self._numbers = numbers
        self.in_group, self.heartbeat = bool(numbers[0]), numbers[1]
        self.ids = numbers[2::3]

    def entry(self, member: int) -> Entry | None:
        """Return the first entry of a member."""
        if member not in self.ids:
            return None
        at = 3 + 3 * self.ids.index(member)
        return Entry(self._numbers[at], self._numbers[at + 1])


#: Of a node in Python, and of a peer that has not started.
UNSEEN = View()


@dataclass(slots=True, eq=False)
class Sent:
    """A message.  Only C++ has the fields from `payload` on.

    transaction: the client's operation that it is for; 0: none.
    origin: the turn that sent it; turn: the one that handled it.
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
        """Its kind for a sentence, in quotes if it could be taken for a word."""
        if self.kind in ("MP1", "MP2"):  # C++ whose kind cannot be told
            return "a message"
        return self.kind if self.kind.isupper() else f'"{self.kind}"'

    @property
    def arrival(self) -> int:
        """The tick in which it arrives; what `updateRing` sends does so at once."""
        return self.turn.tick if self.turn else self.tick + 1

    @property
    def view(self) -> View:
        """The variables of its sender, after the turn that sent it."""
        return self.origin.after if self.origin else UNSEEN


@dataclass(slots=True, eq=False)
class Turn:
    """A call of C++, or its part that has `handled` one message, and the variables around it."""

    tick: int
    peer: int
    transaction: int
    handled: Sent | None
    before: View
    after: View
    sent: list[Sent] = field(default_factory=list)
    logged: list[Record] = field(default_factory=list)

    @property
    def doing(self) -> str:
        """When it was and what it handled, as the beginning of a sentence."""
        if one := self.handled:
            sender = "itself" if one.source == self.peer else f"peer {one.source}"
            return f"At tick {self.tick} peer {self.peer} handles {one.name} from {sender}"
        return f"At tick {self.tick} peer {self.peer} takes its turn"


class Refused(NamedTuple):
    """A message that the course's network did not take, for its size or else its address."""

    tick: int
    source: int
    target: int
    size: int
    stack: bytes
    is_too_large: bool
    origin: Turn


class Copy(NamedTuple):
    """A change of a key in the table of a peer; a `value` of None: it is gone."""

    tick: int
    peer: int
    key: str
    value: str | None


class Function(NamedTuple):
    """A function of the student.  `place`: its first line, as `file:line`; "": it is missing."""

    name: str
    place: str = ""
    is_empty: bool = False


class Line(NamedTuple):
    """A line of the student's code: its `place` as `file:line`, and its text in backticks."""

    place: str
    quote: str


class LiveRun:
    """A run of a node in Python, played once when it is made, up to its first error.

    gossip, of_store: the messages of the two layers.  A node in Python may use either for both.
    turns: by peer.  A node has none, since its log shows its members as they are.
    rings: by peer, each tick in which its `ring` changed, and the peers in it.
    has_introducer: peers join by the course's JOINREQ and JOINREP, and write the log themselves.
    is_plain: it has only the faults of the course's test, so that no other can break a link.
    is_calm: besides, no message is lost, but to crashed peers.
    """

    has_introducer = False
    names = OF_A_NODE
    _FUNCTIONS: ClassVar[Mapping[str, Sequence[str]]] = {
        "join": ("start",),
        "ring": ("members_changed",),
        "stabilise": ("members_changed",),
    }

    def __init__(self, inputs: RunInputs) -> None:
        scenario = inputs.scenario
        assert scenario.code is not None
        self.inputs, self.code = inputs, scenario.code
        conditions = RunConditions.of(scenario)
        self.is_plain = not (scenario.timeline or inputs.actions)
        self.is_calm = self.is_plain and conditions.is_lossless
        self.end = min(conditions.crash_tick + OBSERVED_TICKS, scenario.ticks - 1)
        self.gossip: list[Sent] = []
        self.of_store: list[Sent] = []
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
        """Prepare to see what only this kind of peer tells; return whether a trace is needed."""
        return True

    def _on_event(self, event: AnyEvent) -> None:
        match event:
            case MessagesSent() if event.tick <= self.end:
                numbers = event.transactions or [0] * len(event.kinds)
                rows = zip(event.sources, event.targets, event.kinds, numbers, strict=True)
                sent = self.of_store if event.layer == "store" else self.gossip
                sent += (Sent(event.tick, int(a), int(b), kind, n) for a, b, kind, n in rows)
            case OperationStarted():
                self.operations.append(event)
            case CopyStored():
                self.copies.append(Copy(event.tick, event.peer, event.key, event.value))
            case CopyDropped():
                self.copies.append(Copy(event.tick, event.peer, event.key, None))
            case NodeFailed() | InvariantViolated():
                self.errors.append(event)

    # --- the run ----------------------------------------------------------------------------------

    @cached_property
    def of_membership(self) -> Sequence[Sent]:
        """The messages by which peers may learn of each other."""
        return sorted([*self.gossip, *self.of_store], key=lambda one: one.tick)

    @property
    def with_mp1(self) -> "LiveRun":
        """This run with each message and turn of MP1, which a test of the store leaves out."""
        return self

    def view(self, tick: int, peer: int) -> View:
        """Return the variables of a peer at the end of a tick."""
        turns = self.turns[peer]
        taken = bisect_right(turns, tick, key=lambda turn: turn.tick)
        return turns[taken - 1].after if taken else UNSEEN

    def ring(self, tick: int, peer: int) -> Sequence[int] | None:
        """Return the `ring` of a peer at the end of a tick; None if it cannot be seen."""
        rings = self.rings[peer]
        made = bisect_right(rings, tick, key=itemgetter(0))
        return rings[made - 1][1] if made else None

    def changes(self, peer: int, member: int) -> list[Turn]:
        """Return the turns in which a peer has added, changed or erased the entry of a member."""
        turns = (one for one in self.turns[peer] if one.before is not one.after)
        return [one for one in turns if one.before.entry(member) != one.after.entry(member)]

    @cached_property
    def shows_lists(self) -> bool:
        """Whether members are in `memberList`; a student may keep them elsewhere."""
        return any({*one.after.ids} - {peer} for peer, own in self.turns.items() for one in own)

    def turn_of(self, record: Record) -> Turn | None:
        """Return the turn that has logged a line."""
        return None

    def fields_of(self, message: Sent) -> dict[str, str]:
        """Return the fields of a message, if it has the text of the course's `Message`."""
        return {}

    # --- the code ---------------------------------------------------------------------------------

    def function(self, task: Task | str) -> Function:
        """Return the student's function for a task, or that of a name."""
        name = self._FUNCTIONS.get(task, (task,))[0]
        modules = self.code.sources.modules if self.code.sources else {}
        for file, text in modules.items():
            if found := re.search(rf"(?m)^[ \t]+def {re.escape(name)}\(", text):
                return Function(name, place_of(file, text, found.start()))
        return Function(name)

    def handler(self, task: Task | str, message: Sent) -> Function:
        """Return the function that handles a message."""
        return self.function(f"on_{message.kind}")

    def sender(self, message: Sent | Refused) -> str:
        """Return the place of the code that has sent a message; "" if it is not known."""
        modules = self.code.sources.modules if self.code.sources else {}
        call = rf"""\bsend\(.*["']{re.escape(getattr(message, "kind", ""))}["']"""
        places = [
            place_of(file, text, found.start())
            for file, text in modules.items()
            for found in re.finditer(call, text)
        ]
        return places[0] if len(places) == 1 else ""

    def writer(self, message: Sent) -> str:
        """Return the place of the code that has put a message together; "" if it is not known."""
        return ""

    def logger(self, record: Record) -> str:
        """Return the place of the code that has logged a line; "" if it is not known."""
        return ""

    def decider(self, record: Record) -> str:
        """Return the place of the code that has decided on a result; "" if it is not known."""
        return ""

    def caller(self, place: str) -> str:
        """Return the only place from which a line that sends is reached; "" if there is none."""
        return ""

    def lines_with(self, pattern: str) -> Sequence[Line]:
        """Return the student's lines of C++ for this test in which `pattern` is found."""
        return []

    def with_branch(self, cause: Cause) -> Cause:
        """Return a cause with the condition or jump that explains it, if one is found."""
        return cause

    def origin(self, line: LogEvidence) -> tuple[str, str]:
        """Return the place of the code that logged a line, and a sentence on what it was doing."""
        return "", ""


def place_of(file: str, text: str, offset: int) -> str:
    """Return `file:line` for an offset in the text of a file."""
    return f"{file}:{text.count(chr(10), 0, offset) + 1}"
