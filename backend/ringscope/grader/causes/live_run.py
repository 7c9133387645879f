"""What a run of the student's own code shows beyond its log: messages, lists, tables and lines."""

import re
from collections.abc import Mapping, Sequence
from contextlib import closing
from functools import cached_property
from typing import TYPE_CHECKING, ClassVar, NamedTuple

from ringscope.course.official import course_test
from ringscope.course.report import LogEvidence, Task
from ringscope.events import (
    AnyEvent,
    CopyStored,
    InvariantViolated,
    MessagesSent,
    NodeFailed,
    OperationStarted,
)
from ringscope.exports.debug_log import DebugLog
from ringscope.grader.causes.wording import OF_A_NODE
from ringscope.grader.logs.course_log import CourseLog, RunConditions
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs

if TYPE_CHECKING:
    from ringscope.nodes.cpp.variables import ListEntry, PeerVariables

#: Calls, messages and variables are kept for this many ticks after the course's first crash.  By
#: then each of its tests has made its last step.
OBSERVED_TICKS = 260


class Sent(NamedTuple):
    """A message.  `transaction`: the client's operation that it is for; 0: none."""

    tick: int
    source: int
    target: int
    kind: str
    transaction: int = 0

    @property
    def name(self) -> str:
        """Its kind for a sentence."""
        return name_of(self.kind)


class Refused(NamedTuple):
    """A message that the course's network did not take, for its size or else its address."""

    tick: int
    source: int
    size: int
    place: str
    is_too_large: bool


class Function(NamedTuple):
    """A function of the student.  `place`: its first line, as `file:line`; "": it is missing."""

    name: str
    place: str = ""
    is_empty: bool = False


class LiveRun:
    """A run of a node in Python, played once when it is made.

    gossip, of_store: the messages of the two layers.  A node in Python may use either for both.
    has_introducer: peers join by the course's JOINREQ and JOINREP.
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
        self.end = min(conditions.crash_tick + OBSERVED_TICKS, scenario.ticks - 1)
        self.gossip: list[Sent] = []
        self.of_store: list[Sent] = []
        self.refused: list[Refused] = []
        self.operations: list[OperationStarted] = []
        self.copies: list[CopyStored] = []
        self.errors: list[NodeFailed | InvariantViolated] = []
        written = DebugLog(store=scenario.crud_test is not None)
        with closing(inputs.cluster(trace=True)) as cluster:
            self._watch(cluster)
            while not (cluster.finished or written.has_ended):
                cluster.trace = cluster.tick <= self.end
                for event in cluster.step():
                    written.on_event(event)
                    self._on_event(event)
        self.log = CourseLog(str(course_test(scenario)), written.lines, conditions)

    def _watch(self, cluster: Cluster) -> None:
        """Prepare to see what only this kind of peer tells."""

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
                self.copies.append(event)
            case NodeFailed() | InvariantViolated():
                self.errors.append(event)

    @property
    def of_membership(self) -> Sequence[Sent]:
        """The messages by which peers may learn of each other."""
        return sorted([*self.gossip, *self.of_store])

    def function(self, task: Task | str) -> Function:
        """Return the student's function for a task, or that of a name."""
        name = self._FUNCTIONS.get(task, (task,))[0]
        modules = self.code.sources.modules if self.code.sources else {}
        for file, text in modules.items():
            if found := re.search(rf"(?m)^[ \t]+def {re.escape(name)}\(", text):
                return Function(name, place_of(file, text, found.start()))
        return Function(name)

    def handler(self, task: Task, message: Sent) -> Function:
        """Return the function that handles a message."""
        return self.function(f"on_{message.kind}")

    def origin(self, line: LogEvidence) -> tuple[str, str]:
        """Return the place of the code that logged a line, and a sentence on what it was doing."""
        return "", ""

    @cached_property
    def looks(self) -> "Looks":
        """The variables of the peers; none of a node, whose log shows them as they are."""
        return Looks({}, {})


class Looks(NamedTuple):
    """The variables of C++ peers at the end of a tick, by tick and peer.

    A store's are there only at its operations, and just before the first.

    replicas: by tick with an operation, what `findNodes` of its coordinator returns for its key.
    """

    variables: Mapping[tuple[int, int], "PeerVariables"]
    replicas: Mapping[int, Sequence[int]]

    def members(self, tick: int, peer: int) -> set[int]:
        """Return the other peers in the `memberList` of a peer."""
        own = self.variables.get((tick, peer))
        return {entry.id for entry in own.members} - {peer} if own else set()

    def entries(self, tick: int, peer: int, member: int) -> list["ListEntry"]:
        """Return the entries of a member in the `memberList` of a peer; there should be one."""
        own = self.variables.get((tick, peer))
        return [entry for entry in own.members if entry.id == member] if own else []

    def history(self, ticks: range, peer: int, member: int) -> dict[int, "ListEntry"]:
        """Return the entry of a member by tick, for those of `ticks` in which there is one."""
        return {tick: own[0] for tick in ticks if (own := self.entries(tick, peer, member))}


def name_of(kind: str) -> str:
    """Return the kind of a message for a sentence, in quotes if it could be taken for a word."""
    if kind in ("MP1", "MP2"):  # C++ whose kind cannot be told
        return "a message"
    return kind if kind.isupper() else f'"{kind}"'


def place_of(file: str, text: str, offset: int) -> str:
    """Return `file:line` for an offset in the text of a file."""
    return f"{file}:{text.count(chr(10), 0, offset) + 1}"
