"""Build the marks on the dashboard's timeline, such as "Peer 3 crashes." at tick 120.

To keep the timeline readable, many similar changes in one tick share a mark, and only the first
suspicion of a peer since its last start gets a mark.
"""

from collections import defaultdict
from collections.abc import Mapping
from typing import Any, Literal

import msgspec
import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from ringscope.checking.history import Tracker
from ringscope.checking.history.incidents import Incident, IncidentTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    FaultBegan,
    FaultEnded,
    MembersRemoved,
    MembersSuspected,
    NodeFailed,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerStarted,
    RunStarted,
    TickEnded,
)
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.peers import Forget
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.capabilities import STORE_CAPABILITIES, PeerWords

#: If a tick has more operations of one kind than this, they share a mark.
FEW = 3
#: If more peers than this are suspected or removed in one tick, they share a mark. This limit is
#: higher because each peer matters.
_MAX_PEER_MARKS = 100
#: A lane of the timeline. `unserved` shows operations that did not succeed. `role`, `error` and
#: `said` are used only for users' nodes.
Lane = Literal[
    "failure", "detection", "operation", "unserved", "network", "peer", "property", "role", "error",
    "said",
]  # fmt: skip

#: The kind of event that a mark shows. `wrongly-` means that the peer is alive, and `removed` means
#: removed by all live members.
MarkKind = Literal[
    "", "crashed", "restarted", "restarted-with-disk", "joined", "leaving", "forgotten",
    "suspected", "wrongly-suspected", "removed", "wrongly-removed", "fault-began", "fault-ended",
    "started", "failure", "timeout", "lost", "rejected", "exception", "role", "said",
    "said-no-more", "wait", "violated", "never-struck", "outside",
]  # fmt: skip

#: The lane and the sentence template of each kind of mark. A placeholder is a field of the mark,
#: `words` (the run's `PeerWords`), or `phrase` (a ready-made text from a fault, event or verdict).
SENTENCES: Mapping[MarkKind, tuple[Lane, str]] = {
    "crashed": ("failure", "Peer {peer} crashes."),
    "restarted": ("peer", "Peer {peer} {words.returns_without_disk}."),
    "restarted-with-disk": ("peer", "Peer {peer} {words.returns_with_disk}."),
    "joined": ("peer", "Peer {peer} is new and {words.joins}."),
    "leaving": ("peer", "Peer {peer} {words.leaves}."),
    "forgotten": ("peer", "The store continues without peer {peer}."),
    "suspected": ("detection", "Peer {by} is the first to suspect peer {peer}."),
    "wrongly-suspected": ("detection", "Peer {by} is the first to wrongly suspect peer {peer}."),
    "removed": ("detection", "All live members have removed peer {peer} from their lists."),
    "wrongly-removed": (
        "detection",
        "All live members have removed peer {peer} from their lists, although it is alive.",
    ),
    "fault-began": ("network", "From now on, {phrase}."),
    "fault-ended": ("network", "{phrase}"),
    "started": ("operation", "A client asks peer {peer} to {detail} key {key}."),
    "failure": ("unserved", "The {detail} of key {key} through peer {peer} {phrase}."),
    "timeout": ("unserved", "The {detail} of key {key} through peer {peer} {phrase}."),
    "lost": ("unserved", "The {detail} of key {key} through peer {peer} {phrase}."),
    "rejected": ("peer", "Rejected: {detail}. {phrase}"),
    "exception": ("error", "{phrase}"),
    "role": ("role", "Peer {peer} becomes {detail}."),
    "said": ("said", "{phrase}"),
    "said-no-more": (
        "said",
        "The peers have reported {count:,} sentences. Later sentences are not shown.",
    ),
    "outside": ("network", "{phrase}"),
    "never-struck": ("network", "{phrase}"),
    "wait": ("peer", "{phrase}"),
    "violated": ("property", "{name} is violated. {phrase}"),
}  # fmt: skip

#: The templates that are used instead for the operations of a workload.
_OF_REQUESTS: Mapping[MarkKind, str] = {
    "started": "A client sends “{request}” to peer {peer}.",
    "failure": "The request “{request}” through peer {peer} {phrase}.",
    "timeout": "The request “{request}” through peer {peer} {phrase}.",
    "lost": "The request “{request}” through peer {peer} {phrase}.",
}

#: The templates that are used instead if one mark represents many peers or operations.
_OF_MANY: Mapping[MarkKind, str] = {
    "suspected": "{count} peers are suspected for the first time.",
    "removed": "{count} peers are no longer listed by any live member.",
    "started": "{count} {detail}s start in this tick.",
    "failure": "{count} {detail}s fail in this tick.",
    "timeout": "{count} {detail}s time out in this tick.",
    "lost": "{count} {detail}s are lost in this tick.",
    "role": "{count} peers become {detail}.",
}


class Mark(msgspec.Struct, frozen=True, gc=False):
    """A notable event on the dashboard's timeline, such as a crash or a failed operation.

    `text` is a sentence for people. Programs should use the other fields instead of parsing it.

    Attributes:
        peer: The peer that the mark is about, if any.
        why: The query string for `/why` that explains the mark, or an empty string.
        by: The peer that suspects or removes `peer`.
        count: The number of peers or operations that share the mark.
        key: The key of the operation that the mark is about, or that violates a property.
        transaction: The number of that operation.
        detail: A value that depends on `kind`, such as "read" for an operation, the name of a
            violated property, a fault's keyword, a new role, or the handler that raised.
        injected: Whether a user crashed, started or removed the peer during the run.
        brief: A shorter sentence if `text` quotes an exception or gives advice, else empty.
        file: The file in which a user's code raised an exception.
        line: The line number in that file.
    """

    tick: int
    lane: Lane
    peer: int | None
    text: str
    why: str = ""
    kind: MarkKind = ""
    by: int | None = None
    count: int = 1
    key: str | None = None
    transaction: int | None = None
    detail: str = ""
    injected: bool = False
    brief: str = ""
    file: str = ""
    line: int = 0


PeriodKind = Literal["lasting", "crash", "leave", "restart", "join", "forget"]
PeriodEnding = Literal["", "over", "replaced", "crashed", "removed", "restarted"]


class FaultPeriod(msgspec.Struct, frozen=True, gc=False):
    """The ticks in which one fault was active.

    A crash lasts until no live peer lists the crashed peer, or until the peer restarts. A leave
    lasts until the peer has stopped. A restart, a join and a forget end in the tick in which they
    begin. A line that crashes several peers has one period for each peer. A churn has a period,
    and so has each of its crashes, but its restarts have none.

    Attributes:
        number: The index in the list of all periods of the run, which is sorted by `began`.
        kind: "lasting" stands for all faults that can be healed, such as a partition or a pause.
        peer: The affected peer, or None if the fault is not about a single peer.
        is_added: Whether a user added the fault, by injecting it or by writing it into a course
            test or a shipped scenario. The crashes of a churn belong to whoever added the churn.
        ended: The tick in which the fault ended, or None while it is active.
        ending: Why it ended, or "" while it is active. "replaced" means by a later fault, and
            "crashed" means by the crash of `peer`. A peer that was "removed" is still down.
        suspected: For a crash, the first of its ticks in which a live peer suspected `peer`.
        verb: For a lasting fault, the words that its line begins with, such as `PARTITION HALVES`.
        text: For a lasting fault, a clause that describes it, such as "peer 6 is paused".
    """

    number: int
    kind: PeriodKind
    peer: int | None
    is_added: bool
    began: int
    ended: int | None = None
    ending: PeriodEnding = ""
    suspected: int | None = None
    verb: str = ""
    text: str = ""


def new_mark(
    tick: int,
    kind: MarkKind,
    peer: int | None = None,
    *,
    phrase: str = "",
    request: str = "",
    words: PeerWords = STORE_CAPABILITIES.words,
    **fields: Any,
) -> Mark:
    """Create a mark for the dashboard's timeline, using the standard sentence for its `kind`.

    Args:
        phrase: Text to insert into the sentence, such as the message of an exception.
        request: The client's request, such as `write x 3`, if the user defined the operations.
        words: The wording for what peers do, such as joining. It depends on the peers' code.
        **fields: Further fields of `Mark`, which may also appear in the sentence.
    """
    lane, sentence = SENTENCES[kind]
    if "count" in fields:
        sentence = _OF_MANY.get(kind, sentence)
    elif request:
        sentence = _OF_REQUESTS[kind]
    name = fields.get("detail", "").capitalize()
    text = sentence.format(
        peer=peer, phrase=phrase, request=request, name=name, words=words, **fields
    )
    return Mark(tick, lane, peer, text, kind=kind, **fields)


def why_removed(member: int, observer: int, tick: int) -> str:
    """Return the `/why` query string that asks why `observer` removed `member` in `tick`."""
    return f"removed={member}&by={observer}&tick={tick + 1}"


class MarkBuilder(Tracker):
    """Turns the events of a run into timeline `marks`, in chronological order.

    `membership` and `incidents` must receive each event before this builder does.

    Args:
        outcome_texts: Maps an unsuccessful outcome of an operation, such as "timeout", to the
            phrase for its mark. An outcome that is left out gets no mark. None selects the default
            phrases.
    """

    def __init__(
        self,
        membership: MembershipMatrix,
        incidents: IncidentTracker,
        outcome_texts: Mapping[str, str] | None = None,
    ) -> None:
        self.marks: list[Mark] = []
        self._is_stopped = False
        self._membership = membership
        self._incidents = incidents
        self._words = STORE_CAPABILITIES.words
        if outcome_texts is not None:
            self._words = self._words._replace(outcomes=outcome_texts)
        self._suspected = _PeerSet()
        self._gone = _PeerSet()
        #: The current tick's operations that get a mark, by kind of operation and kind of mark.
        self._operations: dict[tuple[str, MarkKind], list[OperationStarted | OperationEnded]]
        self._operations = defaultdict(list)
        self._requests: dict[int, str] = {}  # The lines of running requests, by transaction.
        self._ended_transactions: list[int] = []  # The transactions that ended in this tick.
        self._peer_incidents: dict[
            int, Incident
        ] = {}  # This tick's incidents, by index of their mark.
        self._ended: tuple[Mark, LastingFault] | None = None  # The fault that ended last.
        self.handlers = {
            RunStarted: self._run_started,
            NodeFailed: self._node_failed,
            PeerStarted: self._peer_started,
            PeerFailed: self._peer_failed,
            PeerLeaving: self._peer_leaving,
            MembersSuspected: self._members_suspected,
            MembersRemoved: self._members_removed,
            FaultBegan: self._fault_began,
            FaultEnded: self._fault_ended,
            OperationStarted: self._operation_started,
            OperationEnded: self._operation_ended,
            ActionApplied: self._action_applied,
            ActionRejected: self._action_rejected,
            TickEnded: self._tick_ended,
        }

    def _run_started(self, event: RunStarted) -> None:
        # Without a user's node, the default words apply, so we need not parse the scenario.
        if "NODE" in event.scenario.upper():
            self._words = parse_scenario(event.scenario, event.name).capabilities.words

    # --- peers -----------------------------------------------------------------------------------

    def _peer_changed(self, tick: int, kind: MarkKind, peer: int) -> None:
        self._peer_incidents[len(self.marks)] = self._incidents.all[-1]
        why = f"incident={tick}"
        self.marks.append(new_mark(tick, kind, peer, words=self._words, why=why))

    def _peer_started(self, event: PeerStarted) -> None:
        start = self._incidents.all[-1].kind
        if start == "returned":
            kind: MarkKind = "restarted-with-disk" if event.keeps_store else "restarted"
            self._peer_changed(event.tick, kind, event.peer)
        elif start == "joined":
            self._peer_changed(event.tick, "joined", event.peer)
        self._suspected.discard(event.peer)
        self._gone.discard(event.peer)

    def _peer_failed(self, event: PeerFailed) -> None:
        self._peer_changed(event.tick, "crashed", event.peer)
        if within := event.within:
            text = f"Peer {event.peer} crashes {within.clause}."
            self.marks[-1] = replace(self.marks[-1], text=text, detail=within.handler)

    def _node_failed(self, event: NodeFailed) -> None:
        brief = f"Peer {event.peer} raised an exception in {event.handler}."
        if event.limit:
            if self._is_stopped:  # All peers report the same stop, so we mark only the first.
                return
            self._is_stopped = True
            brief = event.brief
        self.marks.append(
            new_mark(
                event.tick, "exception", event.peer, phrase=event.text, detail=event.handler,
                brief=brief, file=event.file, line=event.line,
            )
        )  # fmt: skip

    def _peer_leaving(self, event: PeerLeaving) -> None:
        self._peer_changed(event.tick, "leaving", event.peer)

    def _action_applied(self, event: ActionApplied) -> None:
        action = event.action
        if isinstance(action, Forget):
            mark = new_mark(event.tick, "forgotten", action.peer, injected=event.injected)
            self.marks.append(mark)
        if event.injected:
            for index, incident in self._peer_incidents.items():
                if incident.action is action:
                    self.marks[index] = replace(self.marks[index], injected=True)
        self._peer_incidents.clear()

    # --- detection -------------------------------------------------------------------------------

    def _members_suspected(self, event: MembersSuspected) -> None:
        members = np.asarray(event.members, np.int64)
        new = np.flatnonzero(~self._suspected.contains(members))
        _, first = np.unique(members[new], return_index=True)
        indexes = new[np.sort(first)].tolist()
        self._suspected.add(members[new])
        if len(indexes) > _MAX_PEER_MARKS:
            why = _why_detected(event, indexes[0])
            self.marks.append(new_mark(event.tick, "suspected", count=len(indexes), why=why))
            return
        for index in indexes:
            is_up = self._membership.is_up(int(event.members[index]))
            self._detected(event, index, "wrongly-suspected" if is_up else "suspected")

    def _members_removed(self, event: MembersRemoved) -> None:
        removed, indexes = np.unique(np.asarray(event.members, np.int64), return_index=True)
        members = removed[~self._gone.contains(removed)]
        if not len(members):
            return
        gone = members[self._membership.unlisted_members()[members - 1]]
        self._gone.add(gone)
        first = indexes[np.searchsorted(removed, gone)].tolist()
        if len(gone) > _MAX_PEER_MARKS:
            why = _why_detected(event, first[0])
            self.marks.append(new_mark(event.tick, "removed", count=len(gone), why=why))
            return
        for member, index in zip(gone.tolist(), first, strict=True):
            is_up = self._membership.is_up(member)
            self._detected(event, index, "wrongly-removed" if is_up else "removed")

    def _detected(
        self, event: MembersSuspected | MembersRemoved, index: int, kind: MarkKind
    ) -> None:
        observer = int(event.observers[index])
        member = int(event.members[index])
        why = _why_detected(event, index)
        self.marks.append(new_mark(event.tick, kind, member, by=observer, why=why))

    # --- faults ----------------------------------------------------------------------------------

    def _fault_began(self, event: FaultBegan) -> None:
        fault = event.fault
        assert isinstance(fault, LastingFault)
        if self._ended is not None:
            mark, before = self._ended
            if mark is self.marks[-1] and mark.tick == event.tick and fault.replaces(before):
                self.marks.pop()  # The new fault replaces the old one, so one mark is enough.
        self._fault(event.tick, "fault-began", fault, fault.says)

    def _fault_ended(self, event: FaultEnded) -> None:
        fault = event.fault
        assert isinstance(fault, LastingFault)
        if isinstance(fault, StepCrash) and self._incidents.absence(fault.sender, event.tick + 1):
            return  # The crash already has a mark.
        self._fault(event.tick, "fault-ended", fault, fault.ended)
        self._ended = self.marks[-1], fault

    def _fault(self, tick: int, kind: MarkKind, fault: LastingFault, words: str) -> None:
        peer = getattr(fault, "peer", None)
        phrase = fault.format_sentence(words)
        mark = new_mark(
            tick, kind, peer, phrase=phrase, detail=fault.verb(), why=f"incident={tick}"
        )
        self.marks.append(replace(mark, lane="peer") if fault.on == "peers" else mark)

    # --- operations ------------------------------------------------------------------------------

    def _operation_started(self, event: OperationStarted) -> None:
        if event.request:
            self._requests[event.transaction] = event.request
        self._operations[event.kind, "started"].append(event)

    def _operation_ended(self, event: OperationEnded) -> None:
        if event.outcome != "success" and event.outcome in self._words.outcomes:
            self._operations[event.kind, event.outcome].append(event)
        self._ended_transactions.append(event.transaction)

    def _action_rejected(self, event: ActionRejected) -> None:
        line = str(event.action)
        self.marks.append(new_mark(event.tick, "rejected", phrase=event.reason, detail=line))

    def _tick_ended(self, event: TickEnded) -> None:
        """Add the marks for the operations of the tick, which are grouped if there are many."""
        for (detail, kind), events in self._operations.items():
            if len(events) > FEW:
                self.marks.append(new_mark(event.tick, kind, detail=detail, count=len(events)))
            else:
                self.marks += (self._operation_mark(kind, operation) for operation in events)
        for transaction in self._ended_transactions:
            self._requests.pop(transaction, None)
        self._operations.clear()
        self._peer_incidents.clear()
        self._ended_transactions.clear()

    def _operation_mark(self, kind: MarkKind, event: OperationStarted | OperationEnded) -> Mark:
        return new_mark(
            event.tick, kind, event.coordinator, phrase=self._words.outcomes.get(kind, ""),
            request=self._requests.get(event.transaction, ""), detail=event.kind, key=event.key,
            transaction=event.transaction,
        )  # fmt: skip


def _why_detected(event: MembersSuspected | MembersRemoved, index: int) -> str:
    """Return the `/why` query string for the suspicion or removal at `index` in `event`."""
    member = event.members[index]
    observer = event.observers[index]
    if isinstance(event, MembersRemoved):
        return why_removed(member, observer, event.tick)
    return f"suspect={member}&by={observer}&tick={event.tick + 1}"


class _PeerSet:
    """A set of peers with vectorized lookup."""

    def __init__(self) -> None:
        self._bits = np.zeros(0, bool)

    def contains(self, peers: NDArray[np.int64]) -> NDArray[np.bool_]:
        self._grow(peers)
        return self._bits[peers]

    def add(self, peers: NDArray[np.int64]) -> None:
        self._grow(peers)
        self._bits[peers] = True

    def discard(self, peer: int) -> None:
        self._bits[peer : peer + 1] = False

    def _grow(self, peers: NDArray[np.int64]) -> None:
        most = int(peers.max(initial=0))
        self._bits = np.pad(self._bits, (0, max(0, most + 1 - len(self._bits))))
