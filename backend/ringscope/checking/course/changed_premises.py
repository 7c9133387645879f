"""Decide whether an added action has changed the premise of a failed check.

`premises` lists the kinds of action that can do so, and `AddedActions` records when and where they
took effect. An action counts only if it took effect before the check failed, and close enough to
the check's test in time and on the ring.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.checking.course.premises import (
    SILENCING_KINDS,
    ActionKind,
    find_kind,
    is_certain,
    premises_of,
)
from ringscope.checking.course.tested_operations import OperationBatches
from ringscope.checking.course.timetable import CheckPlan
from ringscope.checking.properties import PropertyChange
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    AnyEvent,
    FaultEnded,
    FaultStruck,
    PeerFailed,
)
from ringscope.peers.ring import Ring
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.peers import Join
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.simulation.scenario.scenario import INSERT_TICK


@dataclass
class AddedAction:
    """An injected action or an `AT` line.

    Attributes:
        began_at: The tick in which it first took effect, or None if it has had no effect.
        ended_at: The tick in which it ended, or None while it lasts.
        peers: The peers that it affected. If this is empty, it may have affected any peer.
    """

    action: Action
    kind: ActionKind
    began_at: int | None
    ended_at: int | None
    peers: frozenset[int] = frozenset()


class AddedActions:
    """An event observer that separates a user's actions from those of the course's test."""

    def __init__(self, scenario: Scenario) -> None:
        self._written = set(scenario.timeline)
        # No `ActionApplied` event reports the operations in a scenario's lines.
        self._added: dict[Action, AddedAction] = {
            action: AddedAction(action, "operation", action.tick, action.tick)
            for action in scenario.timeline
            if isinstance(action, ClientOperation)
        }
        self._crashes: list[PeerFailed] = []  # Those since the last action.
        events = ActionApplied, ActionRejected, FaultStruck, FaultEnded, PeerFailed
        self.handlers = dict.fromkeys(events, self.on_event)

    def until(self, tick: int) -> list[AddedAction]:
        """Return the added actions that took effect in `tick` or earlier."""
        actions = self._added.values()
        return [added for added in actions if added.began_at is not None and added.began_at <= tick]

    def on_event(self, event: AnyEvent) -> None:
        """Record the start, the first effect or the end of an added action."""
        match event:
            case PeerFailed():
                self._crashes.append(event)
            case ActionApplied(action=action):
                if event.injected or action in self._written:
                    self._add(action, event.tick)
                self._crashes.clear()
            case ActionRejected(action=ClientOperation() as operation):
                self._added.pop(operation, None)
            case FaultStruck(fault=fault) if fault in self._added:
                self._added[fault].began_at = event.tick
            case FaultEnded(fault=fault) if fault in self._added:
                self._added[fault].ended_at = event.tick

    def _add(self, action: Action, tick: int) -> None:
        kind = find_kind(type(action))
        if kind is None:
            return
        added = self._added.setdefault(action, AddedAction(action, kind, tick, tick))
        if isinstance(action, LastingFault):
            added.began_at = None if action.may_miss else tick
            added.ended_at = None
        elif kind == "crash":
            added.peers |= {crash.peer for crash in self._crashes if crash.tick == tick}
        if kind not in ("crash", "network", "operation"):
            added.peers = frozenset([action.peer] if isinstance(action, Join) else action.peers)


def membership_premise(
    scenario: Scenario,
    plan: CheckPlan,
    actions: Sequence[AddedAction],
    changes: Sequence[PropertyChange],
    *,
    is_final: bool,
) -> str:
    """Return the premise of a membership check that one of `actions` has changed, or "".

    `actions` took effect before the check failed. `changes` are the property changes so far.
    `is_final` says whether the run has ended.
    """
    wrong_list = _find_wrong_list(changes)
    false_removal = _find_violation(changes, "accuracy")
    is_unnoticed = wrong_list is not None and wrong_list.kind == "still-listed"
    if plan.subject == "completeness" and is_unnoticed and is_final:
        return ""  # The peers had time to remove a crashed peer, and did not.
    if plan.subject == "join" and is_unnoticed:
        wrong_list = None
    defects = [wrong_list]
    if plan.subject == "accuracy":
        defects.append(false_removal)

    def has_touched(added: AddedAction) -> bool:
        if any(defect and defect.tick <= (added.began_at or 0) for defect in defects):
            return False  # The check was lost before, although the grader had not yet decided it.
        if is_certain(plan, added.kind):
            return True
        if added.kind not in SILENCING_KINDS:
            return wrong_list is None
        mistake = wrong_list
        if false_removal and plan.subject != "join":
            mistake = false_removal
        return mistake is None or _is_felt_at(scenario, added, mistake.tick)

    return _first_premise(scenario, plan, list(filter(has_touched, actions)))


def _find_wrong_list(changes: Sequence[PropertyChange]) -> PropertyChange | None:
    """Return the first violation of completeness since the member lists were last right."""
    # The course sets no deadline, so a list that became right too late is no defect.
    of_lists = [change for change in changes if change.name == "completeness"]
    right_at = max((change.tick for change in of_lists if change.standing == "holds"), default=0)
    later = [change for change in of_lists if change.tick > right_at]
    return _find_violation(later, "completeness")


def _find_violation(changes: Sequence[PropertyChange], name: str) -> PropertyChange | None:
    for change in changes:
        if change.name == name and change.standing == "violated":
            return change
    return None


def store_premise(
    scenario: Scenario,
    plan: CheckPlan,
    failed_at: int,
    actions: Sequence[AddedAction],
    batches: OperationBatches,
    intact_at: int | None,
) -> str:
    """Return the premise of a store check that one of `actions` has changed, or "".

    `actions` took effect by the tick `failed_at`. `intact_at` is the start of the last earlier
    test that found the key intact, or None if there is no such test.
    """
    if not all(map(scenario.capabilities.handles, ("create", plan.subject))):
        return ""  # Code that lacks the test's operations fails without any action, too.
    test = _StoreTest(scenario, plan, failed_at, batches, intact_at)
    stopped: set[int] = set()
    for added in actions:
        if added.kind in ("crash", "leave"):
            stopped |= added.peers

    def has_touched(added: AddedAction) -> bool:
        if isinstance(added.action, ClientOperation):
            return test.is_touched_by_operation(added.action)
        if len(stopped) > 1 and added.peers & stopped:
            return True  # Together with the test's own crashes, too few peers may be left.
        return test.is_touched_by_fault(added)

    return _first_premise(scenario, plan, list(filter(has_touched, actions)))


class _StoreTest:
    """The keys, peers and ticks on which a failed store check depends. See `store_premise`."""

    def __init__(
        self,
        scenario: Scenario,
        plan: CheckPlan,
        failed_at: int,
        batches: OperationBatches,
        intact_at: int | None,
    ) -> None:
        self._scenario = scenario
        self._kind = plan.subject
        tested = batches.by_check[plan.id].operations
        self._keys = {operation.key for operation in tested if operation.tick <= failed_at}
        self._counted_keys = {operation.key for operation in batches.by_kind[plan.subject]}
        self._operations = [
            operation
            for operation in chain.from_iterable(batches.by_kind.values())
            if operation.key in self._keys and operation.tick <= failed_at
        ]
        self._peers = {peer for op in self._operations for peer in (op.coordinator, *op.replicas)}
        # A lost copy or write stays lost, so every step counts since the key was last seen intact.
        created_at = min([plan.starts_at, *(operation.tick for operation in self._operations)])
        self._since = max(created_at, min(plan.prepared_at, intact_at or 0))

    def is_touched_by_operation(self, operation: ClientOperation) -> bool:
        if operation.kind == self._kind and operation.key in self._counted_keys:
            return True  # The check counts its log lines.
        return operation.writes and operation.key in self._keys

    def is_touched_by_fault(self, added: AddedAction) -> bool:
        scenario = self._scenario
        formed_at = scenario.peers // scenario.starts_per_tick + scenario.t_fail
        if added.kind in ("crash", "leave") and added.action.tick <= formed_at:
            return True  # The group may never have formed.
        if added.kind == "restart" and INTRODUCER in added.peers and scenario.membership == "NODE":
            return True  # In the course's design, a restarted introducer begins a new group.
        if not _is_felt_at(scenario, added, self._since):
            return False
        if added.kind == "pause" and added.action.tick <= INSERT_TICK + scenario.schedule_delay:
            return True  # A store may wait for all first members.
        return self._may_involve(added.peers) or self._may_be_removed_replica(added.peers)

    def _may_be_removed_replica(self, peers: frozenset[int]) -> bool:
        """Return whether one of `peers` would be a replica, had the coordinator not removed it."""
        for operation in self._operations:
            ring = Ring(sorted({*operation.replicas, *peers}), *self._scenario.placement)
            if not peers.isdisjoint(ring.replicas(operation.key)):
                return True
        return False

    def _may_involve(self, peers: frozenset[int]) -> bool:
        """Return whether the test may use one of `peers`. An empty set stands for any peer."""
        if not peers or not self._operations:
            return True
        are_replicas_known = all(operation.replicas for operation in self._operations)
        return not are_replicas_known or not self._peers.isdisjoint(peers)


def _is_felt_at(scenario: Scenario, added: AddedAction, tick: int) -> bool:
    # The peers need up to T_CLEANUP ticks to notice a change, and about as long to repair it.
    return added.ended_at is None or tick <= added.ended_at + 2 * scenario.t_cleanup


def _first_premise(scenario: Scenario, plan: CheckPlan, actions: Sequence[AddedAction]) -> str:
    """Return the premise that `actions` changed. A certain change comes first, then the latest."""
    premises = premises_of(plan, scenario)
    ranked = sorted(actions, key=lambda added: (is_certain(plan, added.kind), added.began_at))
    for added in reversed(ranked):
        if added.kind in premises:
            return premises[added.kind]
    return ""
