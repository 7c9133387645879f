"""Track incidents: lasting faults, and the starts, crashes and departures of peers.

Each incident records when it began and ended, and which action caused it.
"""

from collections import defaultdict
from dataclasses import dataclass
from typing import Literal

from ringscope.actions.action import Action
from ringscope.checking.history import Tracker
from ringscope.emulnet.effect import FaultImpact
from ringscope.events import (
    ActionApplied,
    FaultBegan,
    FaultEnded,
    Interruption,
    NodeFailed,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
)
from ringscope.simulation.faults.fault import Fault, LastingFault
from ringscope.simulation.faults.steps import StepCrash

IncidentKind = Literal["fault", "started", "joined", "returned", "crashed", "leaving", "left"]

#: The ways for a peer to start: with the run, later as a new peer, or again after it was down.
STARTS: tuple[IncidentKind, ...] = ("started", "joined", "returned")
#: The kinds of incidents during which a peer is down.
ABSENCES: tuple[IncidentKind, ...] = ("crashed", "left")

#: For each kind of incident, the `Fault.does` value of the faults that can cause it.
_IMPACTS: dict[IncidentKind, FaultImpact] = {
    "crashed": "crashes",
    "leaving": "leaves",
    **dict.fromkeys(STARTS, "starts"),
}


@dataclass(eq=False, slots=True)
class Incident:
    """A lasting fault, such as a partition, or a peer's start, crash or departure.

    Attributes:
        ended: The first tick after the incident, or None while it lasts. A start lasts one tick,
            and a crash or departure lasts until the peer returns.
        peer: The affected peer, or None for a fault that is not about a single peer.
        action: The fault itself, or the action that caused the peer's change, if there is one.
        live: For a fault, the live members when it began.
        error: For a crash, the exception in a user's node that caused it.
        within: For a crash in the middle of a handler, the point at which it happened.
    """

    kind: IncidentKind
    began: int
    ended: int | None
    peer: int | None
    action: Action | None
    live: tuple[int, ...] = ()
    error: NodeFailed | None = None
    within: Interruption | None = None

    @property
    def fault(self) -> LastingFault | None:
        """The injected fault, such as a partition, or None if a peer started, crashed or left."""
        if self.kind != "fault":
            return None
        assert isinstance(self.action, LastingFault)
        return self.action

    def is_active(self, first: int, last: int) -> bool:
        """Return whether the incident lasted in any tick from `first` to `last`, inclusive."""
        return self.began <= last and (self.ended is None or first < self.ended)


class IncidentTracker(Tracker):
    """Collects the faults, starts, crashes and departures of a run in `all`, ordered by start.

    Pass the run's events to `on_event`. Include `RunStarted`, which identifies the initial peers,
    and `ActionApplied`, which identifies the scenario line that caused a change.
    """

    def __init__(self) -> None:
        self.all: list[Incident] = []
        self.faults: list[Incident] = []
        self._active: dict[Action, list[Incident]] = {}  # The faults that have not ended.
        self._of_peer: dict[int, list[Incident]] = defaultdict(list)
        self._errors: dict[int, NodeFailed] = {}  # For peers that are about to crash.
        self._peers = 0  # The number of peers that start with the run.
        self._attributed = 0  # The index in `all` of the first incident since the last action.
        self._crashing: list[Action] = []  # Crash actions whose crash comes after the action.
        self.handlers = {
            RunStarted: self._run_started,
            FaultBegan: self._fault_began,
            FaultEnded: self._fault_ended,
            PeerStarted: self._peer_started,
            NodeFailed: self._node_failed,
            PeerFailed: self._peer_failed,
            PeerLeaving: self._peer_leaving,
            PeerLeft: self._peer_left,
            ActionApplied: self._action_applied,
        }

    # --- queries ---------------------------------------------------------------------------------

    def faults_during(self, first: int, last: int) -> list[Incident]:
        """Return the faults that were active in any tick from `first` to `last`."""
        return [fault for fault in self.faults if fault.is_active(first, last)]

    def until(self, tick: int) -> list[Incident]:
        """Return the incidents that had begun by `tick`."""
        return [incident for incident in self.all if incident.began <= tick]

    def last(self, peer: int, until: int, *kinds: IncidentKind) -> Incident | None:
        """Return the latest incident of `peer` that began by tick `until`, or None.

        Only incidents whose kind is in `kinds` are considered.
        """
        found = [i for i in self._of_peer[peer] if i.began <= until and i.kind in kinds]
        return found[-1] if found else None

    def absence(self, peer: int, tick: int) -> Incident | None:
        """Return the crash or departure because of which `peer` does not run in `tick`.

        Returns None if the peer is up, or has not started yet.
        """
        for incident in self._of_peer[peer]:
            if incident.kind in ABSENCES and incident.is_active(tick, tick):
                # A peer that leaves, or crashes in its turn, still takes its turn in that tick.
                is_late = incident.kind == "left" or incident.error or incident.within
                return None if is_late and incident.began == tick else incident
        return None

    # --- events ----------------------------------------------------------------------------------

    def _node_failed(self, event: NodeFailed) -> None:
        if not event.peer_goes_on:
            self._errors[event.peer] = event

    def _run_started(self, event: RunStarted) -> None:
        self._peers = event.peers

    def _fault_began(self, event: FaultBegan) -> None:
        peer = getattr(event.fault, "peer", None)
        fault = Incident("fault", event.tick, None, peer, event.fault, tuple(event.live))
        self.all.append(fault)
        self.faults.append(fault)
        self._active.setdefault(event.fault, []).append(fault)

    def _fault_ended(self, event: FaultEnded) -> None:
        for fault in self._active.pop(event.fault, ()):
            fault.ended = event.tick

    def _peer_started(self, event: PeerStarted) -> None:
        kind: IncidentKind = "started" if event.peer <= self._peers else "joined"
        if self.last(event.peer, event.tick, *STARTS):
            kind = "returned"
        self._begin(kind, event.tick, event.peer)
        self._of_peer[event.peer][-1].ended = event.tick + 1

    def _peer_failed(self, event: PeerFailed) -> None:
        self._begin("crashed", event.tick, event.peer)
        if error := self._errors.pop(event.peer, None):
            self.all[-1].action = None
            self.all[-1].error = error
            return
        if event.within:
            waiting = (crash for crash in self._active if isinstance(crash, StepCrash))
            line = next((crash for crash in waiting if crash.sender == event.peer), None)
            self.all[-1].action = line
            self.all[-1].within = event.within
            return
        # With the course's driver, a peer takes its turn before it crashes. The crash event then
        # comes after the action that caused it.
        due = [action for action in self._crashing if action.tick == event.tick]
        named = [action for action in due if getattr(action, "peer", None) == event.peer]
        if found := named or [action for action in due if not hasattr(action, "peer")]:
            self.all[-1].action = found[0]

    def _peer_leaving(self, event: PeerLeaving) -> None:
        self._begin("leaving", event.tick, event.peer)

    def _peer_left(self, event: PeerLeft) -> None:
        leaving = self.last(event.peer, event.tick, "leaving")
        self._begin("left", event.tick, event.peer)
        if leaving is not None:
            leaving.ended = event.tick + 1
            self.all[-1].action = leaving.action

    def _begin(self, kind: IncidentKind, tick: int, peer: int) -> None:
        """Record that `peer` starts, crashes or leaves, and end its previous record of any kind."""
        history = self._of_peer[peer]
        if history and history[-1].ended is None:
            history[-1].ended = tick
        action = None
        if tick > 0 and kind in (*STARTS, "crashed"):
            # A lasting fault that crashes peers also restarts them.
            active = (fault.action for fault in self.faults if fault.ended is None)
            general = (fault for fault in active if not isinstance(fault, StepCrash))
            action = next((fault for fault in general if _causes(fault, "crashes")), None)
        history.append(Incident(kind, tick, None, peer, action))
        self.all.append(history[-1])

    def _action_applied(self, event: ActionApplied) -> None:
        """Record the event's action as the cause of the starts, crashes or departures that it made.

        An `ActionApplied` event comes after the action's effects. So the candidates are the
        incidents that began since the previous action.
        """
        recent = self.all[self._attributed :]
        has_crashed = any(new.kind == "crashed" and new.began == event.tick for new in recent)
        is_lasting = isinstance(event.action, LastingFault)
        if _causes(event.action, "crashes") and not (has_crashed or is_lasting):
            self._crashing.append(event.action)
        for incident in recent:
            impact = _IMPACTS.get(incident.kind)
            if incident.began == event.tick and impact and _causes(event.action, impact):
                incident.action = event.action
        self._attributed = len(self.all)


def _causes(action: Action | None, impact: FaultImpact) -> bool:
    """Return whether `action` is a fault with the given `impact` on peers, such as "crashes"."""
    return isinstance(action, Fault) and action.on == "peers" and action.does == impact
