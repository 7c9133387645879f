"""Record when each fault began and ended, so that a client need not infer that from the marks.

The marks are written for people, and omit an end that another mark implies. For example, a loss
that is replaced by a greater loss has no mark for its end.
"""

from collections.abc import Iterable
from typing import Any

from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.checking.history import Tracker
from ringscope.checking.history.incidents import Incident, IncidentTracker
from ringscope.checking.history.marks import FaultPeriod, PeriodEnding, PeriodKind
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.events import ActionApplied, PeerFailed, PeerStarted, TickEnded
from ringscope.simulation.faults.fault import SpeedFault
from ringscope.simulation.faults.peers import Churn, Forget
from ringscope.simulation.faults.steps import StepCrash

#: The kind of period for each kind of incident that has one.
_KINDS: dict[str, PeriodKind] = {
    "fault": "lasting",
    "crashed": "crash",
    "leaving": "leave",
    "returned": "restart",
    "joined": "join",
}


class FaultPeriodTracker(Tracker):
    """Builds the `periods` of a run's faults at the end of each tick.

    `membership` and `incidents` must receive each event before this tracker does.

    Args:
        added: The lines of the scenario that a user has added. Injected faults count as added, too.
    """

    def __init__(
        self, membership: MembershipMatrix, incidents: IncidentTracker, added: Iterable[Action]
    ) -> None:
        self.periods: list[FaultPeriod] = []
        self._added = set(added)
        self._changed: set[int] = set()
        self._membership = membership
        self._incidents = incidents
        self._seen_incidents = 0
        self._active: dict[int, Incident] = {}  # The incident of each active period, by number.
        self._first_causes: dict[Incident, Action | None] = {}  # For this tick's incidents.
        self._forgets: list[Forget] = []  # Those of this tick.
        self._has_lists = False
        self._seen_changes = 0  # The value of `membership.changes` at the last check of crashes.
        self.handlers = {
            PeerFailed: self._peer_changed,
            PeerStarted: self._peer_changed,
            ActionApplied: self._action_applied,
            TickEnded: self._tick_ended,
        }

    def take_changed(self) -> list[FaultPeriod]:
        """Return the periods that are new or have changed since the last call, sorted by number."""
        changed = [self.periods[number] for number in sorted(self._changed)]
        self._changed.clear()
        return changed

    def _peer_changed(self, event: PeerFailed | PeerStarted) -> None:
        incident = self._incidents.all[-1]
        self._first_causes[incident] = incident.action

    def _action_applied(self, event: ActionApplied) -> None:
        if event.injected:
            self._added.add(event.action)
        if isinstance(event.action, Forget):
            self._forgets.append(event.action)

    def _tick_ended(self, event: TickEnded) -> None:
        # An action is reported after its effects, so the causes of incidents are known only now.
        new = self._incidents.all[self._seen_incidents :]
        self._seen_incidents += len(new)
        for incident in new:
            if incident.kind in _KINDS:
                self._begin(incident)
        for forget in self._forgets:
            period = self._append("forget", forget.peer, forget, event.tick)
            self._update(period.number, ended=event.tick, ending="over")
        self._forgets.clear()
        self._first_causes.clear()

        for number, incident in list(self._active.items()):
            if incident.ended is not None:
                self._end(number, event.tick, _get_ending(incident, new))
        if self._seen_changes != self._membership.changes:
            self._seen_changes = self._membership.changes
            self._check_crashes(event.tick)

    def _begin(self, incident: Incident) -> None:
        cause = self._find_cause(incident)
        if incident.kind == "returned" and isinstance(cause, Churn):
            return
        period = self._append(_KINDS[incident.kind], incident.peer, cause, incident.began)
        self._active[period.number] = incident
        if fault := incident.fault:
            self._update(period.number, verb=fault.verb(), text=fault.format_sentence(fault.says))

    def _find_cause(self, incident: Incident) -> Action | None:
        cause = incident.action
        # A churn acts before the lines of its tick, so its incidents may name one of those lines.
        if getattr(cause, "peer", incident.peer) != incident.peer:
            cause = self._first_causes.get(incident)
        # The last peer that a churn has crashed restarts after the end of the churn.
        if cause is None and incident.kind == "returned" and incident.peer is not None:
            crash = self._incidents.last(incident.peer, incident.began, "crashed")
            if crash and isinstance(crash.action, Churn):
                return crash.action
        return cause

    def _append(
        self, kind: PeriodKind, peer: int | None, cause: Action | None, tick: int
    ) -> FaultPeriod:
        period = FaultPeriod(len(self.periods), kind, peer, cause in self._added, tick)
        self.periods.append(period)
        self._changed.add(period.number)
        return period

    def _check_crashes(self, tick: int) -> None:
        """Record the first suspicion of each crashed peer, and end its period if it is removed."""
        membership = self._membership
        live_count, listed_count, _ = membership.counts()
        self._has_lists = self._has_lists or listed_count > 0
        # If the peers keep no member lists, or all are down, then nobody has removed anybody.
        if not (self._has_lists and live_count):
            return
        for number in list(self._active):
            period = self.periods[number]
            if period.kind != "crash" or period.peer is None:
                continue
            if period.suspected is None and membership.suspected[:, period.peer - 1].any():
                self._update(number, suspected=tick)
            if not membership.listed[:, period.peer - 1].any():
                self._end(number, tick, "removed")

    def _end(self, number: int, tick: int, ending: PeriodEnding) -> None:
        del self._active[number]
        self._update(number, ended=tick, ending=ending)

    def _update(self, number: int, **fields: Any) -> None:
        self.periods[number] = replace(self.periods[number], **fields)
        self._changed.add(number)


def _get_ending(incident: Incident, new: list[Incident]) -> PeriodEnding:
    """Return why `incident` has ended, given the `new` incidents of the tick in which it did."""
    if incident.kind == "crashed":
        return "restarted"
    fault = incident.fault
    if fault and fault.end_tick == incident.ended:
        return "over"
    if incident.kind == "leaving" or isinstance(fault, SpeedFault | StepCrash):
        crashed_peers = (other.peer for other in new if other.kind == "crashed")
        if incident.peer in crashed_peers:
            return "crashed"
    if fault and fault.exclusion_key is not None:
        new_faults = (other.fault for other in new if other.fault and other is not incident)
        if any(new_fault.replaces(fault) for new_fault in new_faults):
            return "replaced"
    return "over"
