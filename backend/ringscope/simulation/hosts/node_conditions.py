"""Check the invariants and liveness conditions of a user's node after each tick.

A `NodeCondition` is either of the two. Liveness conditions are called *eventualities* in the code.
"""

from collections.abc import Collection, Mapping, Sequence
from inspect import isgenerator

import numpy as np

from ringscope.events import EventuallyChanged, InvariantViolated
from ringscope.peers.python.conditions import NodeCondition
from ringscope.peers.python.interruption import copy_at_crash
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.node import Node
from ringscope.peers.python.runner import NodeRunner
from ringscope.peers.python.values import describe, describe_error, shorten

_TRUTH_VALUES = bool, np.bool_


class ConditionChecker:
    """Checks a node's invariants and liveness conditions during one run.

    The object is truthy while there is anything left to check. An invariant is dropped after its
    first violation.

    Attributes:
        crashed: A copy of each node at the time of its crash. Copies are only made if a condition
            takes the crashed nodes as an argument.
        has_exempted_pause: Whether a violation was ignored because only paused peers caused it.
    """

    def __init__(self, code: NodeCode) -> None:
        self._code = code
        self._invariants = list(code.invariants)  # The invariants that have held so far.
        #: Whether each liveness condition was true after the last tick, or None before its first
        #: check.
        self._eventualities: dict[NodeCondition, bool | None] = dict.fromkeys(code.eventualities)
        conditions = code.invariants + code.eventualities
        self._with_extras = {condition for condition in conditions if condition.extras((), ())}
        self._see_crashes = any(condition.sees_crashes for condition in conditions)
        self.crashed: list[Node] = []
        self.has_exempted_pause = False

    def __bool__(self) -> bool:
        return bool(self._invariants or self._eventualities)

    def forget(self) -> None:
        """Drop all invariants and liveness conditions, so that nothing is checked from now on."""
        self._invariants = []
        self._eventualities = {}

    def on_crash(self, node: Node) -> None:
        """Save a copy of a crashing node in `crashed`, if any condition needs crashed nodes.

        Call this only for a node whose `start` handler has finished.
        """
        if self._see_crashes:
            self.crashed.append(copy_at_crash(node))

    def check(
        self, now: int, running: Sequence[NodeRunner], paused: Collection[int]
    ) -> list[InvariantViolated | EventuallyChanged]:
        """Check the invariants and liveness conditions after tick `now`, which `paused` skipped.

        Returns an event for each newly violated invariant, and for each liveness condition whose
        value has changed.
        """
        events: list[InvariantViolated | EventuallyChanged] = []
        nodes = [runner.node for runner in running]
        for condition in self._invariants:
            if not (nodes or condition.sees_crashes):
                continue
            error = self._refute(condition, nodes, paused, is_invariant=True)
            if error is None:
                continue
            if self._is_due_to_pause(now, condition, running, paused):
                self.has_exempted_pause = True
            else:
                self._invariants = [other for other in self._invariants if other is not condition]
                events.append(InvariantViolated(now, condition.text, error))
        if nodes:
            for number, (condition, was_true) in enumerate(self._eventualities.items()):
                error = self._refute(condition, nodes, paused, is_invariant=False)
                is_true = error is None
                if is_true != was_true:
                    self._eventualities[condition] = is_true
                    events.append(EventuallyChanged(now, number, is_true, error or ""))
        for runner in running:
            runner.forget_reads()
        return events

    def _is_due_to_pause(
        self,
        now: int,
        condition: NodeCondition,
        running: Sequence[NodeRunner],
        paused: Collection[int],
    ) -> bool:
        """Return whether a violated invariant should be ignored because paused peers cause it.

        For example, a paused leader cannot step down when its timer expires. So the invariant is
        checked again without the paused peers that have an overdue timer. An invariant that takes a
        `paused` argument is never ignored.
        """
        if not paused or condition.sees_pauses:
            return False
        awake = [runner.node for runner in without_overdue(now, running, paused)]
        return not awake or self._refute(condition, awake, paused, is_invariant=True) is None

    def _refute(
        self,
        condition: NodeCondition,
        nodes: list[Node],
        paused: Collection[int],
        is_invariant: bool,
    ) -> str | None:
        has_extras = self._with_extras and condition in self._with_extras
        extras = condition.extras(paused, self.crashed) if has_extras else None
        return refute(self._code, condition, nodes.copy(), extras, is_invariant)


class WatchedConditionChecker(ConditionChecker):
    """Checks invariants and liveness conditions, and detects if one of them modifies a node.

    It is too slow for normal runs.

    Attributes:
        culprit: The first condition that modified a node, and that node's peer number, or None.
    """

    culprit: tuple[NodeCondition, int] | None = None

    def check(
        self, now: int, running: Sequence[NodeRunner], paused: Collection[int]
    ) -> list[InvariantViolated | EventuallyChanged]:
        """Do the same as `ConditionChecker.check`, and set `culprit` if a check modifies a node."""
        self._before = {} if self.culprit else {runner: runner.fingerprint() for runner in running}
        return super().check(now, running, paused)

    def _refute(
        self,
        condition: NodeCondition,
        nodes: list[Node],
        paused: Collection[int],
        is_invariant: bool,
    ) -> str | None:
        error = super()._refute(condition, nodes, paused, is_invariant)
        for runner, before in self._before.items():
            if not self.culprit and runner.fingerprint() != before:
                self.culprit = condition, runner.node.id
        return error


def without_overdue(
    now: int, running: Sequence[NodeRunner], paused: Collection[int]
) -> list[NodeRunner]:
    """Return the runners in `running`, except for paused peers that have an overdue timer."""
    return [
        runner for runner in running if runner.node.id not in paused or not runner.is_overdue(now)
    ]


def refute(
    code: NodeCode,
    condition: NodeCondition,
    nodes: list[Node],
    extras: Mapping[str, object] | None,
    is_invariant: bool,
) -> str | None:
    """Evaluate an invariant or a liveness condition, and return None if it holds.

    Returns "" if it is false. Returns a message with file and line if the user's function raises an
    exception or returns an unsuitable value. `extras` are keyword arguments for that function.
    """
    try:
        function = condition.function
        result = function(nodes, **extras) if extras else function(nodes)
        # None normally passes, but a liveness condition such as `if elected: return True` means
        # false by it.
        if result is None:
            return None if is_invariant or condition.only_asserts else ""
        if isinstance(result, _TRUTH_VALUES):
            return None if result else ""
        # A liveness condition may return the node that satisfies it. From an invariant, a node is
        # ambiguous, because it could be the violator.
        if isinstance(result, Node) and not is_invariant:
            return None
        if not (result or is_invariant):  # For example, `leaders and ...` while there is no leader.
            return ""
        # Other values are ambiguous. The string "two leaders" is truthy, and a list could hold
        # either leaders or errors.
        raise TypeError(f"the function returned {_name(result)}; return True or False")
    except (Exception, SystemExit) as error:
        file, line = code.locate(error, condition.function)
        return f"{file}:{line}: {describe_error(error)}"


def _name(result: object) -> str:
    if isinstance(result, Node):
        return f"the node of peer {result.id}"
    return "a generator" if isgenerator(result) else shorten(describe(result))
