"""Record what is needed to decide, for any past tick, whether the peers had survived until then.

The verdict on a run depends on which faults it had, and on who caused them. `RunRecord` observes
the run and keeps these facts. Its methods with a `tick` return the state at an earlier time.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import cached_property
from operator import attrgetter
from typing import Any, NamedTuple

import numpy as np

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.checking.audit.added_lines import list_added_faults
from ringscope.checking.audit.copies import CopiesState, CopyWatcher, RepairCounter
from ringscope.checking.audit.known_answers import KnownAnswers
from ringscope.checking.audit.unanswered import Unanswered, explain_unanswered
from ringscope.checking.history import Tracker
from ringscope.checking.history.damage import DamageChange, DamageTracker
from ringscope.checking.history.incidents import ABSENCES
from ringscope.checking.properties.property import DISTURBANCES, Disturbances
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    NodeFailed,
    OperationAnsweredLate,
    OperationEnded,
    OperationStarted,
    RunStarted,
    TickEnded,
    WaitChanged,
)
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.observed_run import EventObserver
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import course_timeline

#: The most events that are kept for the exemptions. Each change of a member list counts as one.
MAX_EVENTS = 300_000

_tick_of = attrgetter("tick")


def count_before(records: Sequence[Any], tick: int) -> int:
    """Return how many of `records`, which are sorted by their `tick`, come before `tick`."""
    return bisect_left(records, tick, key=_tick_of)


class _ActionOrigins:
    """Records where the actions of a run come from. There are three origins.

    1. The course's test generates its own faults and operations. They are called *scripted*.
    2. The scenario's timeline has `AT` lines. A user may have *added* some to the original ones.
    3. An action is *injected* while the run is going on, for example by a click.

    Attributes:
        unscripted_faults: The faults of origins 2 and 3.
        unscripted_operations: The tick, kind and key of the operations of origins 2 and 3.
        added_faults: The added faults of origin 2, even if they are not due yet, and all faults of
            origin 3.
    """

    def __init__(self, scenario: Scenario, *, is_course_test: bool) -> None:
        timeline = scenario.timeline
        self.unscripted_faults = {action for action in timeline if isinstance(action, Fault)}
        self.unscripted_operations = {
            (action.tick, action.kind, action.key)
            for action in timeline
            if isinstance(action, ClientOperation)
        }
        self.added_faults = list_added_faults(scenario, is_course_test=is_course_test)

    def note_injected(self, action: Action) -> None:
        if isinstance(action, ClientOperation):
            self.unscripted_operations.add((action.tick, action.kind, action.key))
        elif isinstance(action, Fault):
            self.unscripted_faults.add(action)
            self.added_faults.add(action)


class _FaultSnapshot(NamedTuple):
    """The state of the faults after the first `event_count` events of `RunRecord.outline`."""

    event_count: int
    faults: Disturbances


class RunRecord(Tracker):
    """Keeps the faults of a run, its unanswered operations, and its main events.

    Attributes:
        observers: Pass these to the run.
        events: The events that the exemptions read. See `is_complete`.
        outline: All events about faults, and about peers that start or stop.
        added: The faults that a user added to the scenario's own, up to the current tick.
        injected: All actions that are not part of the scenario. With `seed`, they repeat the run.
        operations: The start and the end of every operation, however large the run is.
        unanswered: The operations that timed out or were lost, with their explanations.
        late_answers: By transaction, the tick in which an operation was answered after its timeout.
        removals: The ticks in which a peer removed a member.
        removals_of: For each peer, the ticks in which it was removed while it was down.
        busy_ticks: The ticks after which a client was waiting for an answer.
        known_answers: The wrong answers that the audits of this run have found.
    """

    def __init__(self, scenario: Scenario, *, is_course_test: bool) -> None:
        self.scenario = scenario
        self.is_course_test = is_course_test
        self.seed = scenario.seed

        # The events for the exemptions, and the damage to keys that is computed from them.
        self.events: list[AnyEvent] = []
        self._event_count = 0  # It is counted as for `MAX_EVENTS`, and can exceed that limit.
        self._overflow_tick: int | None = None  # The tick in which `MAX_EVENTS` was exceeded.
        self._damage = DamageTracker(scenario.placement)
        self._next_damage_event = 0  # The index of the first event that `_damage` has not seen.
        self._repairs = RepairCounter(scenario.replicas)
        self._next_repair_event = 0  # The same for `_repairs`.

        # The faults, and who caused them.
        self.outline: list[AnyEvent] = []
        self.added: list[Fault] = []
        self.injected: list[Action] = []
        self._origins = _ActionOrigins(scenario, is_course_test=is_course_test)
        self._current_faults = Disturbances(scenario)
        self._snapshot: _FaultSnapshot | None = None  # The cache of `faults_before`.

        # The clients' operations.
        self.operations: list[OperationStarted | OperationEnded] = []
        self.unanswered: list[Unanswered] = []
        self.late_answers: dict[int, int] = {}
        self.busy_ticks: set[int] = set()
        self.known_answers = KnownAnswers()
        self._pending: dict[int, OperationStarted] = {}  # By transaction.
        self._given_up_in_this_tick: list[tuple[OperationStarted, OperationEnded]] = []
        self._last_waits: dict[int, WaitChanged] = {}  # By peer.

        # The member lists.
        self.removals: list[int] = []
        self.removals_of: dict[int, list[int]] = defaultdict(list)

        self.handlers = self._make_handlers()
        self.observers: list[EventObserver] = [self]
        self._copies: CopyWatcher | None = None
        if is_users_ring_store(scenario):
            self._copies = CopyWatcher(scenario)
            self.observers.append(self._copies)

    def _make_handlers(self) -> dict[type[Any], Callable[[Any], None]]:
        """Return the method that records each type of event."""
        return {
            CopyStored: self._keep,
            CopyDropped: self._keep,
            OperationAnsweredLate: self._on_late_answer,
            NodeFailed: self._add_to_outline,
            **dict.fromkeys(DISTURBANCES, self._add_to_outline),
            RunStarted: self._on_start,
            ActionApplied: self._on_action,
            ActionRejected: self._on_action,
            MembersJoined: self._on_join,
            MembersRemoved: self._on_removal,
            OperationStarted: self._on_request,
            OperationEnded: self._on_answer,
            WaitChanged: self._on_wait,
            TickEnded: self._on_tick,
        }

    def select_kept(self, events: Sequence[AnyEvent]) -> list[AnyEvent]:
        """Return those of `events` that are of the kinds in the attribute `events`."""
        handled = (event for event in events if type(event) in self.handlers)
        return [
            event
            for event in handled
            if not isinstance(event, ActionApplied | ActionRejected)
            or isinstance(event.action, Fault)
        ]

    def is_scripted(self, action: Action | None) -> bool:
        """Return whether `action` is a fault that the course's test itself contains."""
        if not self.is_course_test or action is None:
            return False
        return action not in self._origins.unscripted_faults

    def has_unscripted_stop(self, tick: int) -> bool:
        """Return whether a peer has stopped before `tick`, other than in the course's script."""
        incidents = self.faults_before(tick).incidents.all
        stops = (incident for incident in incidents if incident.kind in ABSENCES)
        return not all(self.is_scripted(stop.action) for stop in stops)

    def is_of_test(self, operation: OperationStarted) -> bool:
        """Return whether the course's test itself has sent `operation`."""
        identity = operation.tick, operation.kind, operation.key
        return self.is_course_test and identity not in self._origins.unscripted_operations

    def was_stopped(self, tick: int) -> bool:
        """Return whether the user's code has exceeded a limit of time or size before `tick`."""
        errors = (event for event in self.outline if type(event) is NodeFailed)
        return any(error.limit or error.is_endless for error in errors if error.tick < tick)

    @cached_property
    def shows_lists(self) -> bool:
        """Whether the run reveals when the member lists have recovered from a fault.

        The property "completeness" reveals it. For a user's ring store, `has_wrong_ring` does, too.
        """
        capabilities = self.scenario.capabilities
        if capabilities.properties is None or "completeness" in capabilities.properties:
            return True
        return self._copies is not None and capabilities.has_member_lists

    def has_wrong_ring(self, tick: int) -> bool:
        """Return whether a member of a user's ring store had a wrong ring after `tick` ticks."""
        last_tick = tick - 1
        return self._copies is not None and last_tick in self._copies.wrong_ring_ticks

    def is_complete(self, tick: int) -> bool:
        """Return whether `events` covers the first `tick` ticks."""
        return self._overflow_tick is None or tick <= self._overflow_tick

    def copies_before(self, tick: int) -> CopiesState:
        """Return the copies after `tick` ticks. It shows no keys except for a user's ring store."""
        states = self._copies.states if self._copies else [CopiesState()]
        return states[count_before(states, tick) - 1]

    def damage_before(self, tick: int) -> Sequence[DamageChange]:
        """Return the changes in the damaged keys before `tick`, or none unless `is_complete`."""
        if not self.is_complete(tick):
            return []
        # Few runs need this, so the events are only examined on demand.
        for event in self.events[self._next_damage_event :]:
            self._damage.on_event(event)
        self._next_damage_event = len(self.events)
        return self._damage.changes[: count_before(self._damage.changes, tick)]

    def repairs_before(self, tick: int) -> RepairCounter | None:
        """Return the lost and restored copies after `tick` ticks. It is valid until the next call.

        It is None unless `is_complete`, and a store on the ring shows its copies.
        """
        is_on_ring = self._copies is not None or self.scenario.code is None
        if not (is_on_ring and self.is_complete(tick)) or self.copies_before(tick).is_hidden:
            return None
        count = count_before(self.events, tick)
        if count < self._next_repair_event:
            self._repairs = RepairCounter(self.scenario.replicas)
            self._next_repair_event = 0
        for event in self.events[self._next_repair_event : count]:
            self._repairs.on_event(event)
        self._next_repair_event = count
        return self._repairs

    def faults_before(self, tick: int) -> Disturbances:
        """Return the faults, and the states of the peers, after `tick` ticks."""
        count = count_before(self.outline, tick)
        if count == len(self.outline):
            return self._current_faults
        # An earlier state has to be rebuilt from the events, so we keep the last one for reuse.
        if self._snapshot is None or self._snapshot.event_count != count:
            faults = Disturbances(self.scenario)
            for event in self.outline[:count]:
                track_fault(faults, event)
            self._snapshot = _FaultSnapshot(count, faults)
        return self._snapshot.faults

    def _keep(self, event: AnyEvent, counts_as: int = 1) -> None:
        """Append `event` to `events`, unless that would exceed `MAX_EVENTS`."""
        self._event_count += counts_as
        if self._event_count <= MAX_EVENTS:
            self.events.append(event)
        elif self._overflow_tick is None:
            self._overflow_tick = event.tick

    def _add_to_outline(self, event: AnyEvent) -> None:
        self._keep(event)
        self.outline.append(event)
        track_fault(self._current_faults, event)

    def _on_start(self, event: RunStarted) -> None:
        self._add_to_outline(event)
        if event.seed is not None:
            self.seed = event.seed

    @cached_property
    def _scheduled_actions(self) -> set[Action]:
        """The actions that are not injected: those of the course's test and of the timeline."""
        return {*course_timeline(self.scenario, self.seed), *self.scenario.timeline}

    def _on_action(self, event: ActionApplied | ActionRejected) -> None:
        """Record the origin of an action. It makes no difference whether it was rejected."""
        action = event.action
        if isinstance(event, ActionApplied):
            is_injected = event.injected
        else:  # The event of a rejection has no such field.
            is_injected = action not in self._scheduled_actions
        if is_injected:
            self.injected.append(action)
            self._origins.note_injected(action)

        if isinstance(action, Fault):
            self._add_to_outline(event)
            # An action that only ends another fault is not listed as a fault of its own.
            if action in self._origins.added_faults and action.does != "ends":
                self.added.append(action)

    def _on_join(self, event: MembersJoined) -> None:
        self._keep(event, counts_as=len(event.members))

    def _on_removal(self, event: MembersRemoved) -> None:
        self._keep(event, counts_as=len(event.members))
        self.removals.append(event.tick)
        removed_peers = np.asarray(event.members).tolist()
        for peer in self._current_faults.presence.down.intersection(removed_peers):
            self.removals_of[peer].append(event.tick)

    def _on_request(self, event: OperationStarted) -> None:
        self._keep(event)
        self.operations.append(event)
        self._pending[event.transaction] = event

    def _on_answer(self, event: OperationEnded) -> None:
        self._keep(event)
        self.operations.append(event)
        started = self._pending.pop(event.transaction, None)
        if started and event.outcome in ("timeout", "lost"):
            self._given_up_in_this_tick.append((started, event))

    def _on_late_answer(self, event: OperationAnsweredLate) -> None:
        self._keep(event)
        if event.outcome in ("success", "failure"):
            self.late_answers[event.transaction] = event.tick

    def _on_wait(self, event: WaitChanged) -> None:
        self._keep(event)
        self._last_waits[event.peer] = event

    def _on_tick(self, event: TickEnded) -> None:
        self._keep(event)
        if self._pending:
            self.busy_ticks.add(event.tick)
        if self._given_up_in_this_tick:
            # A crash is reported before its action, so its cause is known only now.
            for started, ended in self._given_up_in_this_tick:
                self.unanswered.append(self._explain(started, ended))
            self._given_up_in_this_tick.clear()

    def _explain(self, started: OperationStarted, ended: OperationEnded) -> Unanswered:
        # Only the test's own operations are meant to time out.
        is_of_test = self.is_of_test(started)

        def is_scripted(action: Action | None) -> bool:
            return is_of_test and self.is_scripted(action)

        # Until an added fault has occurred, only the scenario's own faults can be the cause.
        added = self._origins.added_faults if self.added else ()
        awaited = self._list_awaited(started)
        return explain_unanswered(started, ended, self._current_faults, awaited, is_scripted, added)

    def _list_awaited(self, operation: OperationStarted) -> set[int]:
        """Return the peers for which the coordinator or a replica of `operation` is waiting."""
        up = self._current_faults.presence.up
        awaited: set[int] = set()
        for peer in (operation.coordinator, *operation.replicas):
            wait = self._last_waits.get(peer)
            if wait is None or peer not in up:
                continue
            # A report from before the peer's last start is out of date.
            if wait.tick >= up[peer].started:
                awaited.update(wait.awaited)
        return awaited


def is_users_ring_store(scenario: Scenario) -> bool:
    """Return whether the peers run a user's store of keys on the ring."""
    capabilities = scenario.capabilities
    return bool(scenario.code) and capabilities.uses_ring and not capabilities.workload


def track_fault(faults: Disturbances, event: AnyEvent) -> None:
    """Update `faults` with an event of `RunRecord.outline`."""
    if type(event) in DISTURBANCES:
        faults.on_disturbance(event)
    else:
        faults.presence.on_event(event)
        faults.incidents.on_event(event)
