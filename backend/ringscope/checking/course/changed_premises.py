"""Decide whether an added action has changed the premise of a failed check.

`premises` lists the kinds of action that can do so. An action counts only if it took effect before
the check failed, and close enough to the check's test in time and on the ring.
"""

from collections.abc import Sequence
from itertools import chain

from ringscope.actions.operations import ClientOperation
from ringscope.checking.course.added_actions import AddedAction
from ringscope.checking.course.premises import is_certain, premises_of
from ringscope.checking.course.tested_operations import OperationBatches
from ringscope.checking.course.timetable import CheckPlan
from ringscope.checking.properties import PropertyChange
from ringscope.peers.ring import Ring
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.scenario import INSERT_TICK

_INTRODUCER = 1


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
        if added.kind not in ("pause", "network"):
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
        if added.kind == "restart" and _INTRODUCER in added.peers and scenario.membership == "NODE":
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
