"""Find the branch in a trace that kept a statement from running, or that let it run.

For a statement that did not run, the search goes outwards until it meets code that did:

1. An earlier statement of the same block ran. Then a jump inside of it has left the block.
2. The enclosing `if` or loop ran. Then its condition never chose this way.
3. The function was not entered. Then the search goes on at each statement that calls it.
"""

import re
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from ringscope.grader.causes.branches.trace import CallGraph, Evaluation, Trace
from ringscope.nodes.cpp.statements import Statement

#: The search follows calls and flags this many steps.
_MAX_DEPTH = 5
#: The statements before a line that are searched for the conditions that led to it.
_MAX_LOOK_BACK = 400


class Branch(NamedTuple):
    """A decision of the student's code.

    Attributes:
        statement: An `if`, a loop or a `switch`. It is the same as `jump` for a jump without a
            condition.
        outcome: The value that the condition had.
        evaluations: Those that led to the decision.
        jump: The `break`, `continue` or `return` that the condition led to, if any.
    """

    statement: Statement
    outcome: bool = False
    evaluations: Sequence[Evaluation] = ()
    jump: Statement | None = None


class ControlFlow:
    """Answers questions about one trace."""

    def __init__(self, trace: Trace, calls: CallGraph) -> None:
        self._trace, self._calls = trace, calls

    def has_run(self, statement: Statement) -> bool:
        """Return whether a statement ran. A block that begins with a label has no record."""
        return any(self._trace.counts[inner] for inner in statement.walk())

    def find_blockers(
        self, target: Statement, functions: set[str], depth: int = _MAX_DEPTH
    ) -> Iterator[Branch]:
        """Yield each branch that kept `target` from running.

        Args:
            functions: Calls from other functions than these are ignored.
        """
        for skipped in (target, *target.ancestors()):
            if (parent := skipped.parent) is None:
                break
            if earlier := next(filter(self.has_run, _earlier_siblings(skipped)), None):
                if jumps := [*self._jumps_out_of(earlier)]:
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
        """Return a jump that ended the loop around `guard`, so that it missed later elements."""
        loop = next((outer for outer in guard.ancestors() if outer.kind == "loop"), None)
        if loop is None:
            return None
        exits = (jump for jump in self._jumps_out_of(loop.children[0]) if _leaves_loop(jump, loop))
        return next(map(self._jump_branch, exits), None)

    def find_filter(self, guard: Statement) -> Branch | None:
        """Return the nearest condition that in some cases kept `guard` from being tested."""
        inside_loop = takewhile(lambda outer: outer.kind != "loop", (guard, *guard.ancestors()))
        for inner in inside_loop:
            for earlier in _earlier_siblings(inner):
                if jump := next(self._jumps_out_of(earlier), None):
                    return self._jump_branch(jump)
            parent, counts = inner.parent, self._trace.counts
            if parent and parent.kind == "if" and counts[parent] > counts[inner]:
                return self._branch(parent, outcome=inner is not parent.children[0])
        return None

    def find_assignment(self, guard: Statement) -> Statement | None:
        """Return the nearest statement before `guard` that sets the first variable that it tests.

        For a test such as `found != list.end()`, the decision was really made there.
        """
        if variable := re.match(r"if\s*\([\s!(]*(\w+)\s*[!=)]", guard.code):
            sets_it = re.compile(rf"\b{variable[1]}\s*=(?!=)(?!\s*(?:true|false)\b)").search
            before = (earlier for earlier in _earlier_siblings(guard) if earlier.kind == "simple")
            return next((earlier for earlier in before if sets_it(earlier.code)), None)
        return None

    def find_enablers(self, target: Statement) -> Iterator[Branch]:
        """Yield the conditions that let `target` run for the first time, the innermost first.

        After those in its own function come those in the functions that called it.
        """
        order = self._trace.order
        position = next((at for at, (_, ran) in enumerate(order) if ran is target), None)
        if position is None:
            return
        index, statement = order[position][0], target
        history = [ran for _, ran in order[max(0, position - _MAX_LOOK_BACK) : position]][::-1]
        for _ in range(_MAX_DEPTH):
            for guard, outcome in _guards_of(statement):
                if evaluations := self._last_evaluations(guard, index):
                    yield Branch(guard, outcome, evaluations)
            callers = self._calls.callers[statement.function]
            if (caller := next((ran for ran in history if ran in callers), None)) is None:
                return
            statement = caller

    def _branch(self, statement: Statement, outcome: bool) -> Branch:
        evaluations = self._trace.evaluations[statement]
        deciding = [tested for tested in evaluations if tested.outcome == outcome]
        # In `a && b`, a part that never had the other outcome is the one to show.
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
        """Yield the jumps that ran inside of `statement`, and that skip what follows it."""
        inside = {*statement.walk()}
        for jump in statement.walk():
            if jump.kind == "jump" and self._trace.counts[jump] and _target_of(jump) not in inside:
                yield jump

    def _behind_flag(self, branch: Branch, functions: set[str], depth: int) -> list[Branch]:
        """For a false `if (changed)`, return what kept `changed = true` from running."""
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
        """Return the parts of the last evaluation of a condition before a position in the trace."""
        starts = (index for index, ran in self._trace.order if ran is guard and index < before)
        start, evaluations = max(starts, default=before), self._trace.evaluations[guard]
        first, end = (
            bisect_left(evaluations, at, key=lambda e: e.position) for at in (start, before)
        )
        return evaluations[first:end]


def _earlier_siblings(statement: Statement) -> list[Statement]:
    """Return the statements before it in its block or its `case`, the nearest first."""
    if statement.parent is None or statement.parent.kind != "block":
        return []
    siblings = statement.parent.children
    before = reversed(siblings[: siblings.index(statement)])
    return [*takewhile(lambda sibling: sibling.kind != "label", before)]


def _target_of(jump: Statement) -> Statement | None:
    """Return the loop or `switch` of a `break` or `continue`, and None for any other jump."""
    kinds = {"break": ("loop", "switch"), "continue": ("loop",)}.get(jump.code.strip("; \n\t"), ())
    return next((outer for outer in jump.ancestors() if outer.kind in kinds), None)


def _leaves_loop(jump: Statement, loop: Statement) -> bool:
    target = _target_of(jump)
    return target is None or (target is loop and jump.code.startswith("break"))


def _guards_of(statement: Statement) -> Iterator[tuple[Statement, bool]]:
    """Yield each `if` in its function that decides whether it runs, with the outcome it needs."""
    for inner in (statement, *statement.ancestors()):
        for earlier in _earlier_siblings(inner):
            if earlier.kind == "if" and [*earlier.children[0].walk()][-1].kind == "jump":
                yield earlier, False
        if inner.parent and inner.parent.kind == "if":
            yield inner.parent, inner is inner.parent.children[0]
