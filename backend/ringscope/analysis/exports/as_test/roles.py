"""Name the peers that crash by their role for a key, because ring positions differ between stores.

If peer 7 held the key `tea`, then `FAIL 7` becomes `FAIL REPLICAS 1 tea`. After such a line, nobody
knows the number of the crashed peer, so a line such as `RESTART 7` would be a guess. A test
therefore has two parts: first peers are named by number, and from some step on only by role.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ringscope.actions.action import Action
from ringscope.actions.operations import Create
from ringscope.analysis.exports.as_test.steps import QUORUM, REPLICAS, Step, list_kept
from ringscope.peers.ring import Placement, Ring
from ringscope.simulation.faults.fault import LastingFault, SpeedFault
from ringscope.simulation.faults.network import Split
from ringscope.simulation.faults.peers import (
    Churn,
    Fail,
    FailBystander,
    FailHalf,
    FailRandom,
    FailReplicas,
    Join,
    Leave,
    Restart,
)


@dataclass
class _Crashes:
    """Crashes that follow each other so closely that they act as one.

    Attributes:
        key: The key that gives the peers their roles, or None if the run has no operations.
        replicas: The replicas of `key` in the saved run, before the crashes.
        is_probed: Whether an operation on `key` follows before the crashes are noticed.
    """

    steps: list[Step]
    key: str | None = None
    replicas: Sequence[int] = ()
    is_probed: bool = False

    @property
    def victims(self) -> list[int]:
        return [peer for step in self.steps for peer in step.seen.victims]

    @property
    def replicas_down(self) -> int:
        """The number of crashed replicas, including those of earlier crashes that are unnoticed."""
        down = {*self.steps[0].seen.unnoticed, *self.victims}
        return min(len(down.intersection(self.replicas)), REPLICAS)


def name_by_role(steps: list[Step], placement: Placement) -> list[Step]:
    """Return `steps` with new lines for the crashes, and without each `VIA` that has no purpose.

    `placement` is the ring of the saved run.
    """
    kept = list_kept(steps)
    groups = list(_group_crashes(kept, placement))
    first_by_role = _find_first_by_role(kept, groups)
    replacements: dict[int, list[Step]] = {}  # By the `id` of the old step.
    positions = {id(step): index for index, step in enumerate(kept)}
    for group in groups:
        first = group.steps[0]
        replacements.update({id(step): [] for step in group.steps})
        if positions[id(first)] >= first_by_role:
            replacements[id(first)] = _by_role(group)
        else:
            replacements[id(first)] = _by_number(group)
    for step in kept[first_by_role:]:
        if _needs_number(step):
            step.leave_out("in another store, other peers may be down by now")
    _drop_coordinators(kept, first_by_role)
    return [new for step in steps for new in replacements.get(id(step), [step])]


def _group_crashes(steps: list[Step], placement: Placement) -> Iterator[_Crashes]:
    start = 0
    while start < len(steps):
        end = start + 1
        if steps[start].is_crash:
            while end < len(steps) and steps[end].is_crash and steps[end].is_early:
                end += 1
            group = _Crashes(steps[start:end])
            ring = Ring(list(steps[start].seen.members), *placement)
            yield _with_key(group, ring, steps[:start], steps[end:])
        start = end


def _with_key(group: _Crashes, ring: Ring, before: list[Step], after: list[Step]) -> _Crashes:
    """Return `group` with the key for which the crashes matter most."""
    probed = []
    for step in after:
        if not step.is_early or step.is_crash:
            break
        if step.key is not None:
            probed.append(step.key)
    named = [step.action.key for step in group.steps if hasattr(step.action, "key")]
    stored = [step.action.key for step in reversed(before) if isinstance(step.action, Create)]
    earlier = [step.key for step in before if step.key is not None]
    later = [step.key for step in after if step.key is not None]
    # A key that was created before the crashes comes first, because it has copies to lose.
    keys = [key for key in (*probed, *named) if key in stored]
    keys = keys or [key for key in later if key in stored] or stored or [*named, *later, *earlier]
    choices = [
        _Crashes(group.steps, key, ring.replicas(key), is_probed=key in probed)
        for key in dict.fromkeys(keys)
    ]
    return max(choices, key=lambda choice: choice.replicas_down, default=group)


def _needs_number(step: Step) -> bool:
    """Return whether the action works only if a certain peer is running, or is down."""
    return isinstance(step.action, Restart | Join | Leave | SpeedFault)


def _find_first_by_role(steps: list[Step], groups: list[_Crashes]) -> int:
    """Return the index of the step from which peers have no known numbers, or `len(steps)`."""
    if all(step.key is None for step in steps):
        last_numbered = len(steps)
    else:
        needed = [index for index, step in enumerate(steps) if _needs_number(step)]
        last_numbered = max(needed, default=-1)
    by_first_step = {id(group.steps[0]): group for group in groups}
    is_disturbed = False
    for index, step in enumerate(steps):
        if isinstance(step.action, Churn):
            return index
        is_disturbed = is_disturbed or isinstance(step.action, LastingFault)
        group = by_first_step.get(id(step))
        if group is None:
            continue
        # Only roles can express a lost quorum. That is worth more than a later restart.
        tests_quorum = group.is_probed and group.replicas_down >= QUORUM and not is_disturbed
        if index > last_numbered or tests_quorum:
            return index
    return len(steps)


def _by_number(group: _Crashes) -> list[Step]:
    steps = []
    for step in group.steps:
        for index, peer in enumerate(step.seen.victims):
            is_early = step.is_early or index > 0
            steps.append(Step(Fail(step.action.tick, peer), step.seen, is_early))
    return steps


def _by_role(group: _Crashes) -> list[Step]:
    first = group.steps[0]
    if group.key is None or any(isinstance(step.action, FailHalf) for step in group.steps):
        return [_as_random(step) for step in group.steps]
    tick = first.action.tick
    bystanders = [peer for peer in group.victims if peer not in group.replicas]
    actions: list[Action] = [FailBystander(tick, group.key) for _ in bystanders]
    is_early = first.is_early
    if len(bystanders) < len(group.victims):
        # A second FAIL REPLICAS would hit the successor of a crashed replica. So we let the store
        # recover first, and then crash as many replicas as were down in the saved run.
        actions.append(FailReplicas(tick, group.replicas_down, group.key))
        is_early = False
    return [Step(action, first.seen, is_early or index > 0) for index, action in enumerate(actions)]


def _as_random(step: Step) -> Step:
    if isinstance(step.action, Fail):
        step.action = FailRandom(step.action.tick)
    return step


def _drop_coordinators(steps: list[Step], first_by_role: int) -> None:
    """Keep `VIA` only while a fault of certain peers is active, and their numbers are known."""
    faults: list[LastingFault] = []
    for index, step in enumerate(steps):
        action = step.action
        if isinstance(action, LastingFault) and (action.peers or isinstance(action, Split)):
            faults.append(action)
        if step.key is None:
            continue
        faults = [fault for fault in faults if not fault.end_tick or fault.end_tick > action.tick]
        if not faults or index >= first_by_role:
            step.action = action.replace(via=None)
