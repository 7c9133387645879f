"""Record what is needed to decide, for any past tick, whether the peers had survived until then."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import cached_property
from operator import attrgetter
from typing import Any

import numpy as np

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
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
from ringscope.faults.fault import Fault
from ringscope.history._damage import DamageChange, DamageTracker
from ringscope.history.properties.property import DISTURBANCES, Disturbances
from ringscope.scenario import Scenario
from ringscope.scenario.course_driver import course_timeline
from ringscope.simulation.play import EventObserver
from ringscope.tolerance._added_lines import list_added_faults
from ringscope.tolerance.copies import CopiesState, CopyWatcher
from ringscope.tolerance.unanswered import Unanswered, explain_unanswered

#: The most events that are kept for the exemptions. Each change of a member list counts as one.
MAX_EVENTS = 300_000

_OTHER_EVENTS = CopyStored, CopyDropped, OperationAnsweredLate
_tick_of = attrgetter("tick")


def count_before(records: Sequence[Any], tick: int) -> int:
    """Return how many of `records`, which are sorted by their `tick`, come before `tick`."""
    return bisect_left(records, tick, key=_tick_of)


class RunRecord:
    """Keeps the faults of a run, its unanswered operations, and its main events.

    Attributes:
        observers: Pass these to the run.
        events: The events that the exemptions read. See `is_complete`.
        outline: All events about faults, and about peers that start or stop.
        added: The faults that a user added to the scenario's own, up to the current tick.
        injected: All actions that are not part of the scenario. With `seed`, they repeat the run.
        operations: The start and the end of every operation, however large the run is.
        removals: The ticks in which a peer removed a member.
        removals_of: For each peer, the ticks in which it was removed while it was down.
        busy_ticks: The ticks after which a client was waiting for an answer.
    """

    def __init__(self, scenario: Scenario, *, is_course_test: bool) -> None:
        self.scenario = scenario
        self.is_course_test = is_course_test
        self.events: list[AnyEvent] = []
        self._full_at: int | None = None  # The tick in which `MAX_EVENTS` was exceeded.
        self.outline: list[AnyEvent] = []
        self.added: list[Fault] = []
        self.injected: list[Action] = []
        self.seed = scenario.seed
        self.operations: list[OperationStarted | OperationEnded] = []
        self._added_faults = list_added_faults(scenario, is_course_test=is_course_test)
        # The tick, kind and key of the operations that the course's test does not send.
        self._other_operations = {
            (action.tick, action.kind, action.key)
            for action in scenario.timeline
            if isinstance(action, ClientOperation)
        }
        self.unanswered: list[Unanswered] = []
        self.removals: list[int] = []
        self.removals_of: dict[int, list[int]] = defaultdict(list)
        self.busy_ticks: set[int] = set()
        capabilities = scenario.capabilities
        is_users_store = scenario.code and capabilities.uses_ring and not capabilities.workload
        self._copies = CopyWatcher(scenario) if is_users_store else None
        self.observers: list[EventObserver] = [self, *filter(None, [self._copies])]
        self._size = 0
        self._damage = DamageTracker(scenario.placement)
        self._damage_events = 0  # How many of `events` that tracker has received.
        self._unscripted = {action for action in scenario.timeline if isinstance(action, Fault)}
        self._faults = Disturbances(scenario)
        self._faults_by_count: dict[int, Disturbances] = {}
        self._pending: dict[int, OperationStarted] = {}
        self._waits: dict[int, WaitChanged] = {}  # The last report of each peer.
        self._given_up: list[tuple[OperationStarted, OperationEnded]] = []  # in this tick
        self.handlers: dict[type[Any], Callable[[Any], None]] = {
            **dict.fromkeys(_OTHER_EVENTS, self._keep),
            **dict.fromkeys((NodeFailed, *DISTURBANCES), self._on_outline),
            RunStarted: self._on_start,
            **dict.fromkeys((ActionApplied, ActionRejected), self._on_action),
            MembersJoined: lambda event: self._keep(event, len(event.members)),
            MembersRemoved: self._on_removal,
            OperationStarted: self._on_request,
            OperationEnded: self._on_answer,
            WaitChanged: self._on_wait,
            TickEnded: self._on_tick,
        }

    def on_event(self, event: AnyEvent) -> None:
        """Record `event`, if it is of a kind that matters."""
        if handler := self.handlers.get(type(event)):
            handler(event)

    def is_scripted(self, action: Action | None) -> bool:
        """Return whether `action` is a fault that the course's test itself contains."""
        return self.is_course_test and action is not None and action not in self._unscripted

    def is_of_test(self, operation: OperationStarted) -> bool:
        """Return whether the course's test itself has sent `operation`."""
        identity = operation.tick, operation.kind, operation.key
        return self.is_course_test and identity not in self._other_operations

    def was_stopped(self, tick: int) -> bool:
        """Return whether the user's code has exceeded a limit of time or size before `tick`."""
        errors = (event for event in self.outline if type(event) is NodeFailed)
        return any(error.limit or error.is_endless for error in errors if error.tick < tick)

    @cached_property
    def shows_lists(self) -> bool:
        """Whether a property or `has_wrong_ring` shows when the member lists have recovered."""
        capabilities = self.scenario.capabilities
        if capabilities.properties is None or "completeness" in capabilities.properties:
            return True
        return self._copies is not None and capabilities.has_member_lists

    def has_wrong_ring(self, tick: int) -> bool:
        """Return whether a member of a user's ring store had a wrong ring after `tick` ticks."""
        return self._copies is not None and tick - 1 in self._copies._wrong_ring_ticks

    def is_complete(self, tick: int) -> bool:
        """Return whether `events` covers the first `tick` ticks."""
        return self._full_at is None or tick <= self._full_at

    def copies_before(self, tick: int) -> CopiesState:
        """Return the copies after `tick` ticks. It shows no keys except for a user's ring store."""
        states = self._copies.states if self._copies else [CopiesState()]
        return states[count_before(states, tick) - 1]

    def damage_before(self, tick: int) -> Sequence[DamageChange]:
        """Return the changes in the damaged keys before `tick`, or none unless `is_complete`."""
        if not self.is_complete(tick):
            return []
        # Few runs need this, so the events are only examined on demand.
        for event in self.events[self._damage_events :]:
            self._damage.on_event(event)
        self._damage_events = len(self.events)
        return self._damage.changes[: count_before(self._damage.changes, tick)]

    def faults_before(self, tick: int) -> Disturbances:
        """Return the faults, and the states of the peers, after `tick` ticks."""
        count = count_before(self.outline, tick)
        if count == len(self.outline):
            return self._faults
        if count not in self._faults_by_count:
            self._faults_by_count = {count: Disturbances(self.scenario)}
            for event in self.outline[:count]:
                track_fault(self._faults_by_count[count], event)
        return self._faults_by_count[count]

    def _keep(self, event: AnyEvent, size: int = 1) -> None:
        self._size += size
        if self._size <= MAX_EVENTS:
            self.events.append(event)
        elif self._full_at is None:
            self._full_at = event.tick

    def _on_outline(self, event: AnyEvent) -> None:
        self._keep(event)
        self.outline.append(event)
        track_fault(self._faults, event)

    def _on_start(self, event: RunStarted) -> None:
        self._on_outline(event)
        if event.seed is not None:
            self.seed = event.seed

    @cached_property
    def _scheduled(self) -> set[Action]:
        return {*course_timeline(self.scenario, self.seed), *self.scenario.timeline}

    def _on_action(self, event: ActionApplied | ActionRejected) -> None:
        action = event.action
        if isinstance(event, ActionApplied):
            is_injected = event.injected
        else:
            is_injected = action not in self._scheduled
        if is_injected:
            self.injected.append(action)
        if isinstance(action, ClientOperation) and is_injected:
            self._other_operations.add((action.tick, action.kind, action.key))
        if not isinstance(action, Fault):
            return
        self._on_outline(event)
        if is_injected or action in self._added_faults:
            self._unscripted.add(action)
            self._added_faults.add(action)
            if action.does != "ends":
                self.added.append(action)

    def _on_removal(self, event: MembersRemoved) -> None:
        self._keep(event, len(event.members))
        self.removals.append(event.tick)
        for peer in self._faults.presence.down.intersection(np.asarray(event.members).tolist()):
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
            self._given_up.append((started, event))

    def _on_wait(self, event: WaitChanged) -> None:
        self._keep(event)
        self._waits[event.peer] = event

    def _list_awaited(self, operation: OperationStarted) -> set[int]:
        """Return the peers for which the coordinator or a replica of `operation` is waiting."""
        up = self._faults.presence.up
        peers = self._waits.keys() & {operation.coordinator, *operation.replicas} & up.keys()
        waits = (self._waits[peer] for peer in peers if self._waits[peer].tick >= up[peer].started)
        return {peer for wait in waits for peer in wait.awaited}

    def _on_tick(self, event: TickEnded) -> None:
        self._keep(event)
        if self._pending:
            self.busy_ticks.add(event.tick)
        if self._given_up:
            # A crash is reported before its action, so its cause is known only now.
            self.unanswered += (self._explain(*operation) for operation in self._given_up)
            self._given_up.clear()

    def _explain(self, started: OperationStarted, ended: OperationEnded) -> Unanswered:
        # Only the test's own operations are meant to time out.
        is_scripted = self.is_scripted if self.is_of_test(started) else lambda action: False
        awaited = self._list_awaited(started)
        added = self._added_faults if self.added else ()
        return explain_unanswered(started, ended, self._faults, awaited, is_scripted, added)


def track_fault(faults: Disturbances, event: AnyEvent) -> None:
    """Update `faults` with an event of `RunRecord.outline`."""
    if type(event) in DISTURBANCES:
        faults.on_disturbance(event)
    else:
        faults.presence.on_event(event)
        faults.incidents.on_event(event)
