"""Decide whether an added action has changed the premise of a failed check.

`premises` lists the kinds of action that can do so. An action counts only if it took effect before
the check failed, and close enough to the check's test in time and on the ring.
"""

from collections.abc import Sequence

from ringscope.actions.operations import ClientOperation
from ringscope.course.added_actions import AddedAction
from ringscope.course.premises import is_certain, premises_of
from ringscope.course.tested_operations import OperationBatches
from ringscope.course.timetable import CheckPlan
from ringscope.history.properties import PropertyChange
from ringscope.scenario import Scenario
from ringscope.scenario.scenario import INSERT_TICK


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
    violations = [change for change in changes if change.standing == "violated"]
    # The course sets no deadline, so a list that became right too late is no defect.
    right_at = max(
        (c.tick for c in changes if (c.name, c.standing) == ("completeness", "holds")), default=0
    )
    wrong_list = next(
        (c for c in violations if c.name == "completeness" and c.tick > right_at), None
    )
    false_removal = next((change for change in violations if change.name == "accuracy"), None)
    is_unnoticed = wrong_list is not None and wrong_list.kind == "still-listed"
    if plan.subject == "completeness" and is_unnoticed and is_final:
        return ""  # The peers had time to remove a crashed peer, and did not.
    if plan.subject == "join" and is_unnoticed:
        wrong_list = None
    defects = [wrong_list, false_removal if plan.subject == "accuracy" else None]

    def has_touched(added: AddedAction) -> bool:
        if any(defect and defect.tick <= (added.began_at or 0) for defect in defects):
            return False  # The check was lost before, although the grader had not yet decided it.
        if is_certain(plan, added.kind):
            return True
        if added.kind not in ("pause", "network"):
            return wrong_list is None
        mistake = wrong_list if plan.subject == "join" else false_removal or wrong_list
        return mistake is None or _is_felt_at(scenario, added, mistake.tick)

    return _first_premise(scenario, plan, [*filter(has_touched, actions)])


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
    tested = batches.by_check[plan.id].operations
    keys = {operation.key for operation in tested if operation.tick <= failed_at}
    counted_keys = {operation.key for operation in batches.by_kind[plan.subject]}
    related = [
        operation
        for operations in batches.by_kind.values()
        for operation in operations
        if operation.key in keys and operation.tick <= failed_at
    ]
    involved = {peer for op in related for peer in (op.coordinator, *op.replicas)}
    knows_peers = bool(related) and all(operation.replicas for operation in related)
    stopped = {
        peer for added in actions if added.kind in ("crash", "leave") for peer in added.peers
    }
    # A lost copy or write stays lost, so every step counts since the key was last seen intact.
    created_at = min([plan.starts_at, *(operation.tick for operation in related)])
    since = max(created_at, min(plan.prepared_at, intact_at or 0))
    formed_at = scenario.peers // scenario.starts_per_tick + scenario.t_fail

    def has_touched(added: AddedAction) -> bool:
        if isinstance(action := added.action, ClientOperation):
            is_counted = action.kind == plan.subject and action.key in counted_keys
            return is_counted or (action.writes and action.key in keys)
        if len(stopped) > 1 and added.peers & stopped:
            return True  # Together with the test's own crashes, too few peers may be left.
        if added.kind in ("crash", "leave") and added.action.tick <= formed_at:
            return True  # The group may never have formed.
        if added.kind == "pause" and added.action.tick <= INSERT_TICK + scenario.schedule_delay:
            return _is_felt_at(scenario, added, since)  # A store may wait for all first members.
        is_near = not (knows_peers and added.peers) or not involved.isdisjoint(added.peers)
        return is_near and _is_felt_at(scenario, added, since)

    return _first_premise(scenario, plan, [*filter(has_touched, actions)])


def _is_felt_at(scenario: Scenario, added: AddedAction, tick: int) -> bool:
    # The peers need up to T_CLEANUP ticks to notice a change, and about as long to repair it.
    return added.ended_at is None or tick <= added.ended_at + 2 * scenario.t_cleanup


def _first_premise(scenario: Scenario, plan: CheckPlan, actions: Sequence[AddedAction]) -> str:
    """Return the premise that `actions` changed. A certain change comes first, then the latest."""
    premises = premises_of(plan, scenario)
    ranked = sorted(actions, key=lambda added: (is_certain(plan, added.kind), added.began_at))
    return next((premises[added.kind] for added in reversed(ranked) if added.kind in premises), "")
