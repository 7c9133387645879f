"""Work out what every correct store must do in a test's timeline.

A *correct store* is one that meets the course's specification: three replicas, quorums of two, and
repair after crashes. It need not have versions, survive a partition, or get a new peer into the
group without the introducer. The model here follows the timeline, and knows only what is true for
all such stores, ring positions and seeds. Wherever it is unsure, nothing is expected.
"""

from collections import Counter
from dataclasses import dataclass, field

from ringscope.actions.operations import ClientOperation, Create
from ringscope.analysis.exports.as_test.steps import QUORUM, REPLICAS, SETTLE_TICKS, Step, list_kept
from ringscope.analysis.exports.as_test.words import NO_SUCCESS, quote, value_answer
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.network import Delay, Drop, Duplicate, Reorder
from ringscope.simulation.faults.peers import (
    Fail,
    FailBystander,
    FailHalf,
    FailReplicas,
    Join,
    Leave,
    Restart,
    Skew,
)
from ringscope.simulation.scenario.course_driver import INTRODUCER

#: The loss in the course's test of membership.
_MILD_LOSS = 0.1
#: A longer delay may make a store remove a live peer.
_MILD_DELAY_TICKS = 2
_GARBLING = (Delay, Duplicate, Reorder, Skew)
_ALL_LISTED = "all list each other"


@dataclass
class _Key:
    """What is known about a key.

    Attributes:
        values: The values of which the key has one. None stands for a missing key. The list is
            empty if nothing is known, for example because the replicas may disagree.
        is_created: Whether the key was created, and has not certainly been deleted since.
        has_strays: Whether peers that are no longer replicas may have kept copies.
        has_old_strays: Whether such copies may be outdated.
    """

    values: list[str | None]
    is_created: bool = False
    has_strays: bool = False
    has_old_strays: bool = False


@dataclass
class _Outage:
    """Crashes that the store has had no time to repair.

    Attributes:
        steps: The steps that crashed peers.
        peers: The number of crashed peers.
        replicas: For each key, how many of these peers are known to be its replicas.
        bystanders: For each key, how many of these peers are known not to be its replicas.
    """

    steps: list[Step] = field(default_factory=list)
    peers: int = 0
    replicas: Counter[str] = field(default_factory=Counter)
    bystanders: Counter[str] = field(default_factory=Counter)

    def most_down(self, key: str) -> int:
        """Return the highest number of replicas of `key` that may have crashed."""
        return self.peers - self.bystanders[key]


def add_promises(steps: list[Step], peers: int) -> None:
    """Set the `answers` and `conditions` of the scheduled `steps`, or add a note that says why not.

    Steps that some stores cannot run are left out.
    """
    model = _Model(peers)
    for step in list_kept(steps):
        model.take(step)
    model.end_outage()


def _is_mild(fault: LastingFault) -> bool:
    """Return whether every correct store keeps its member lists right during `fault`."""
    match fault:
        case Drop():
            return fault.probability <= _MILD_LOSS
        case Delay():
            return max(fault.ticks) <= _MILD_DELAY_TICKS
    return isinstance(fault, Duplicate | Reorder | Skew)


class _Model:
    def __init__(self, peers: int) -> None:
        self._live = peers
        self._keys: dict[str, _Key] = {}
        self._outage = _Outage()
        self._faults: list[LastingFault] = []  # The active ones.
        self._has_introducer = True
        self._has_new_keys = True  # Whether a key that no step has used yet is certain to work.
        self._broken_by = ""  # The action after which nothing is certain.

    def take(self, step: Step) -> None:
        """Add the promises for `step`, and apply its effects."""
        action = step.action
        self._faults = [
            fault for fault in self._faults if not fault.end_tick or fault.end_tick > action.tick
        ]
        last_crash = self._outage.steps[-1].action.tick if self._outage.steps else None
        if last_crash is not None and action.tick >= last_crash + SETTLE_TICKS:
            self.end_outage()
        if isinstance(action, ClientOperation):
            self._operate(step, action)
        elif isinstance(action, LastingFault):
            self._begin_fault(action)
        elif isinstance(action, Restart | Join):
            self._add_peer(step)
        else:
            self._remove_peers(step)

    # --- faults --------------------------------------------------------------------------------

    def _break(self, cause: str) -> None:
        """Promise nothing from now on, not even the repair of the latest crashes."""
        self._broken_by = self._broken_by or cause
        for step in self._outage.steps:
            step.conditions.clear()

    def _begin_fault(self, fault: LastingFault) -> None:
        self._faults.append(fault)
        if not _is_mild(fault):
            self._break(fault.verb())

    def _add_peer(self, step: Step) -> None:
        self._live += 1
        if self._faults or self._outage.steps or not self._has_introducer:
            self._break(f"this {step.action.verb()}")
        self._change_ring()
        for key in self._keys.values():
            key.has_strays = True
        if not self._broken_by:
            step.conditions.append(_ALL_LISTED)

    def _remove_peers(self, step: Step) -> None:
        action = step.action
        count = self._count_victims(step)
        if not count:
            step.leave_out("too few peers are left")
            return
        outage = self._outage
        if isinstance(action, FailReplicas) and not outage.most_down(action.key):
            outage.replicas[action.key] += count
        elif isinstance(action, FailBystander):
            outage.bystanders[action.key] += count
        outage.steps.append(step)
        outage.peers += count
        self._live -= count
        if not isinstance(action, Fail | Leave) or action.peer == INTRODUCER:
            self._has_introducer = False
        self._change_ring()
        if self._broken_by or self._live < 2:
            return
        if isinstance(action, Fail | Leave):
            step.conditions.append(f"peer {action.peer} removed by all")
        elif not self._faults:
            for earlier in outage.steps:  # The condition for the last crash covers them too.
                earlier.conditions = [text for text in earlier.conditions if text != _ALL_LISTED]
            step.conditions.append(_ALL_LISTED)

    def _count_victims(self, step: Step) -> int:
        """Return how many peers the step takes from the group, or 0 if that is not certain."""
        match step.action:
            case FailHalf():
                return self._live // 2
            case FailBystander():
                return 1 if self._live > REPLICAS else 0
            case FailReplicas(count=count):
                return min(count, self._live - 1) if self._live >= REPLICAS else 0
            case Fail() | Leave():
                return 1
        return min(1, self._live)

    def _change_ring(self) -> None:
        """Forget the values that the repair after a change of the ring may lose or replace."""
        for key in self._keys.values():
            if self._faults or key.has_old_strays:
                key.values = []

    def end_outage(self) -> None:
        """Apply the repair after the latest crashes, and expect its result."""
        outage = self._outage
        self._outage = _Outage()
        for name, key in self._keys.items():
            if outage.most_down(name) >= REPLICAS:
                key.values = []
        if outage.peers >= REPLICAS:
            self._has_new_keys = False  # A store may refuse a part of the ring whose data is lost.
        if self._live < REPLICAS:
            self._break("so many crashes")
        if self._broken_by:
            return
        for name in outage.replicas:
            values = self._keys[name].values if name in self._keys else []
            if len(values) == 1 and values[0] is not None:
                condition = f"key {quote(name)} has at least {REPLICAS} copies"
                outage.steps[-1].conditions.append(condition)

    # --- operations ----------------------------------------------------------------------------

    def _operate(self, step: Step, operation: ClientOperation) -> None:
        key = self._keys.setdefault(operation.key, _Key([None] if self._has_new_keys else []))
        # These faults lose no message, so a write that they garble would count as the store's bug.
        garbling = [fault for fault in self._faults if isinstance(fault, _GARBLING)]
        if operation.writes and garbling:
            step.leave_out(f"during {garbling[0].verb()}, it may damage a store without versions")
            key.values = []
            return
        if isinstance(operation, Create):
            if key.is_created:
                step.leave_out("C++ cannot create a key that may exist")
                return
            key.is_created = True
        doubt = self._find_doubt(step, operation.key)
        if not doubt and self._outage.replicas[operation.key] >= QUORUM:
            step.answers = (NO_SUCCESS,)
            self._write_without_quorum(key, operation)
            return
        allowed = {operation.allows(value, operation.operands) for value in key.values}
        if not doubt and len(allowed) != 1:
            doubt = "the earlier faults may have changed or lost this key"
        if doubt:
            step.notes.append(f"No expectation: {doubt}.")
            if operation.writes:
                key.values = []
        elif allowed == {True}:
            self._succeed(step, key, operation)
        elif self._outage.most_down(operation.key):
            step.answers = (NO_SUCCESS,)  # A store may wait for the crashed replica.
        else:
            step.answers = ("failure",)

    def _find_doubt(self, step: Step, key: str) -> str:
        """Return why correct stores may differ on an operation now, or "" if they do not."""
        outage = self._outage
        if self._broken_by:
            return f"after {self._broken_by}, correct stores differ"
        if self._faults:
            return f"during {self._faults[0].verb()}, the answer depends on luck"
        if self._live + outage.peers < REPLICAS:
            return f"a store may need {REPLICAS} peers"
        if outage.steps and not step.is_early:
            return "some stores are still repairing their copies"
        if outage.replicas[key] < QUORUM <= outage.most_down(key):
            return "the answer depends on where the replicas of this key are"
        return ""

    def _succeed(self, step: Step, key: _Key, operation: ClientOperation) -> None:
        if not operation.writes:
            step.answers = tuple(value_answer(value) for value in key.values if value is not None)
            return
        step.answers = ("success",)
        key.values = [operation.result]
        key.is_created = operation.result is not None
        key.has_old_strays = key.has_strays

    def _write_without_quorum(self, key: _Key, operation: ClientOperation) -> None:
        """Note that the last replica may have carried out `operation`, and may pass it on."""
        is_possible = any(operation.allows(value, operation.operands) for value in key.values)
        if operation.writes and is_possible and operation.result not in key.values:
            key.values.append(operation.result)
            key.has_old_strays = key.has_strays
