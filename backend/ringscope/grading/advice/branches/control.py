"""Find the branch in a trace that kept a statement from running, or that let it run.

For a statement that did not run, the search goes outwards until it meets code that did:

1. If an earlier statement of the same block ran, then a jump inside it left the block.
2. If the enclosing `if` or loop ran, then its condition never selected this path.
3. If the function was not entered, the search continues at each statement that calls it.
"""

import re
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from ringscope.grading.advice.branches.trace import CallGraph, Evaluation, Trace
from ringscope.peers.cpp.statements import Statement

#: The maximum number of calls that the search follows outwards.
_MAX_DEPTH = 5


class Branch(NamedTuple):
    """A decision that the student's code made in a traced run.

    Attributes:
        statement: An `if`, a loop or a `switch`. For an unconditional jump, it is the jump itself.
        outcome: The value that the condition had.
        evaluations: The evaluations of the condition that led to the decision.
        jump: The `break`, `continue` or `return` that the condition led to, if any.
    """

    statement: Statement
    outcome: bool = False
    evaluations: Sequence[Evaluation] = ()
    jump: Statement | None = None


class ControlFlow:
    """Searches a trace for the reasons why a C++ statement did or did not run."""

    def __init__(self, trace: Trace, calls: CallGraph) -> None:
        self._trace = trace
        self._calls = calls

    def has_run(self, statement: Statement) -> bool:
        """Return whether `statement` or any statement nested in it ran.

        Nested statements count because a block that begins with a label is not recorded itself.
        """
        return any(self._trace.counts[inner] for inner in statement.walk())

    def find_blockers(
        self, target: Statement, functions: set[str], depth: int = _MAX_DEPTH
    ) -> Iterator[Branch]:
        """Yield the branches that kept `target` from running.

        If the function of `target` was never entered, the search continues in its callers.

        Args:
            functions: The names of the callers that may be searched.
            depth: The maximum number of levels of callers to search.
        """
        for skipped in (target, *target.ancestors()):
            if (parent := skipped.parent) is None:
                break
            ran_earlier = (other for other in _earlier_siblings(skipped) if self.has_run(other))
            if earlier := next(ran_earlier, None):
                if jumps := list(self._jumps_out_of(earlier)):
                    yield self._jump_branch(max(jumps, key=self._trace.counts.__getitem__))
                return
            if parent.kind in ("if", "loop", "switch") and self._trace.counts[parent]:
                branch = self._branch(parent, outcome=skipped is not parent.children[0])
                yield from self._behind_flag(branch, functions, depth) or [branch]
                return
        if depth and not self.has_run(skipped):
            callers = self._calls.callers[target.function]
            for caller in callers:
                if caller.function in functions and not self._trace.counts[caller]:
                    yield from self.find_blockers(caller, functions, depth - 1)

    def find_early_exit(self, guard: Statement) -> Branch | None:
        """Return a `break` or `return` that was taken in the loop containing `guard`, or None."""
        loop = next((outer for outer in guard.ancestors() if outer.kind == "loop"), None)
        if loop is None:
            return None
        exits = (jump for jump in self._jumps_out_of(loop.children[0]) if _leaves_loop(jump, loop))
        return next(map(self._jump_branch, exits), None)

    def find_filter(self, guard: Statement) -> Branch | None:
        """Return an earlier or outer condition that made the traced run skip `guard`, or None."""
        inside_loop = takewhile(lambda outer: outer.kind != "loop", (guard, *guard.ancestors()))
        for inner in inside_loop:
            for earlier in _earlier_siblings(inner):
                if jump := next(self._jumps_out_of(earlier), None):
                    return self._jump_branch(jump)
            parent = inner.parent
            counts = self._trace.counts
            if parent and parent.kind == "if" and counts[parent] > counts[inner]:
                return self._branch(parent, outcome=inner is not parent.children[0])
        return None

    def find_assignment(self, guard: Statement) -> Statement | None:
        """Return the statement that computes the value which the `if` statement `guard` tests.

        For `if (found != list.end())`, this is the nearest earlier assignment to `found`. Returns
        None if the same block has no such statement.
        """
        if variable := re.match(r"if\s*\([\s!(]*(\w+)\s*[!=)]", guard.code):
            assigns = re.compile(rf"\b{variable[1]}\s*=(?!=)(?!\s*(?:true|false)\b)").search
            before = (earlier for earlier in _earlier_siblings(guard) if earlier.kind == "simple")
            return next((earlier for earlier in before if assigns(earlier.code)), None)
        return None

    def find_enablers(self, target: Statement, step: int | None = None) -> Iterator[Branch]:
        """Yield the `if` conditions that led to an execution of `target`.

        The innermost condition comes first, and those in the calling functions come last.

        Args:
            step: The index of the execution in `Trace.order`. By default, it is the earliest one.
        """
        order = self._trace.order
        if step is None:
            step = next((at for at, (_, ran) in enumerate(order) if ran is target), None)
        for _ in range(_MAX_DEPTH):
            if step is None:
                return
            position, statement = order[step]
            for guard, outcome in _guards_of(statement):
                evaluations = self._last_evaluations(guard, position)
                # The last part that was evaluated has the value of the whole condition.
                if evaluations and evaluations[-1].outcome == outcome:
                    deciding = [tested for tested in evaluations if tested.outcome == outcome]
                    yield Branch(guard, outcome, deciding)
            step = self._trace.find_call(step)

    def _branch(self, statement: Statement, outcome: bool) -> Branch:
        evaluations = self._trace.evaluations[statement]
        deciding = [tested for tested in evaluations if tested.outcome == outcome]
        # For `a && b`, prefer to show an operand that always had this outcome.
        varying = {tested.test for tested in evaluations if tested.outcome != outcome}
        constant = [tested for tested in deciding if tested.test not in varying]
        return Branch(statement, outcome, constant or deciding)

    def _jump_branch(self, jump: Statement) -> Branch:
        for inner in (jump, *jump.ancestors()):
            if (parent := inner.parent) is None or parent.kind in ("loop", "switch"):
                break
            if parent.kind == "if":
                return self._branch(parent, inner is parent.children[0])._replace(jump=jump)
        return Branch(jump, jump=jump)

    def _jumps_out_of(self, statement: Statement) -> Iterator[Statement]:
        """Yield the jumps that ran inside `statement` and skipped the code after it."""
        inside = set(statement.walk())
        for jump in statement.walk():
            if jump.kind == "jump" and self._trace.counts[jump] and _target_of(jump) not in inside:
                yield jump

    def _behind_flag(self, branch: Branch, functions: set[str], depth: int) -> list[Branch]:
        """Explain a false `if (flag)` by the branches that kept `flag = true` from running.

        The list is empty if `branch` is another kind of condition, or if the flag was set.
        """
        flag = re.fullmatch(r"if\s*\(\s*(\w+)\s*(?:==\s*true\s*)?\)", branch.statement.code)
        if flag is None or branch.outcome or not depth:
            return []
        setters = [
            statement
            for statement in self._trace.code.statements
            if statement.function == branch.statement.function
            and re.search(rf"\b{flag[1]}\s*=\s*true\b", statement.code)
        ]
        if any(self._trace.counts[setter] for setter in setters):
            return []
        return [found for setter in setters for found in self.find_blockers(setter, functions, 0)]

    def _last_evaluations(self, guard: Statement, before: int) -> list[Evaluation]:
        """Return how the condition of `guard` was evaluated the last time that it ran.

        Only the part of the trace up to the position `before` is considered.
        """
        starts = (index for index, ran in self._trace.order if ran is guard and index < before)
        start = max(starts, default=before)
        evaluations = self._trace.evaluations[guard]
        first = bisect_left(evaluations, start, key=lambda tested: tested.position)
        end = bisect_left(evaluations, before, key=lambda tested: tested.position)
        return evaluations[first:end]


def _earlier_siblings(statement: Statement) -> list[Statement]:
    """Return the statements before `statement` in its block or `case`, the nearest first."""
    if statement.parent is None or statement.parent.kind != "block":
        return []
    siblings = statement.parent.children
    before = reversed(siblings[: siblings.index(statement)])
    return list(takewhile(lambda sibling: sibling.kind != "label", before))


def _target_of(jump: Statement) -> Statement | None:
    """Return the loop or `switch` that a `break` or `continue` refers to, or else None."""
    kinds = {"break": ("loop", "switch"), "continue": ("loop",)}.get(jump.code.strip("; \n\t"), ())
    return next((outer for outer in jump.ancestors() if outer.kind in kinds), None)


def _leaves_loop(jump: Statement, loop: Statement) -> bool:
    target = _target_of(jump)
    return target is None or (target is loop and jump.code.startswith("break"))


def _guards_of(statement: Statement) -> Iterator[tuple[Statement, bool]]:
    """Yield each `if` that controls `statement`, with the outcome needed to reach `statement`.

    These are the enclosing `if` statements, and earlier ones whose body ends with a jump.
    """
    for inner in (statement, *statement.ancestors()):
        for earlier in _earlier_siblings(inner):
            if earlier.kind == "if" and list(earlier.children[0].walk())[-1].kind == "jump":
                yield earlier, False
        if inner.parent and inner.parent.kind == "if":
            yield inner.parent, inner is inner.parent.children[0]
