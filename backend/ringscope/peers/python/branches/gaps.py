"""Report the lines of a node that no run reached, and the conditions that never varied."""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby
from typing import Literal

import msgspec

from ringscope.peers.python.branches.probes import Function
from ringscope.peers.python.branches.recorder import probed_code
from ringscope.peers.python.loading.code import NodeCode
from ringscope.support.phrasing import clip

#: Methods that only display a node. The failure search never calls them.
_DISPLAY_METHODS = "_look_", "__repr__", "__str__", "__format__"
#: The maximum number of characters of code that are quoted for a gap.
_MAX_QUOTED_CHARACTERS = 50


class Gap(msgspec.Struct, frozen=True):
    """Lines that were never reached, or a condition that always had the same outcome.

    Attributes:
        file: The file name. For a class from a notebook this is the class name, and line numbers
            refer to the cell that defines the function.
        text: The source of the first unreached line, or of the condition.
    """

    kind: Literal["never-reached", "always-true", "always-false"]
    file: str
    line: int
    last_line: int
    function: str
    text: str

    def __str__(self) -> str:
        lines = f"{self.line}-{self.last_line}" if self.last_line > self.line else self.line
        text = clip(self.text, _MAX_QUOTED_CHARACTERS)
        name = self.function.rpartition(".")[2]
        kind = self.kind.replace("-", " ")
        return f"{self.file}:{lines} in {name}, {kind}: {text}"


class CodeCoverage(msgspec.Struct, frozen=True):
    """How much of a node's protocol code the runs covered. All counts are 0 without its source.

    Attributes:
        lines: The number of lines on which a statement begins.
        reached_lines: How many of these lines were executed.
        conditions: The number of conditions. Each operand of `and` and `or` counts separately.
        varied_conditions: How many conditions were true at least once and false at least once.
        gaps: The code that was not covered, in source order.
    """

    lines: int = 0
    reached_lines: int = 0
    conditions: int = 0
    varied_conditions: int = 0
    gaps: Sequence[Gap] = ()

    def describe(self, most: int | None = None) -> Iterator[str]:
        """Yield the lines of a report: the counts, then up to `most` gaps (all if it is None).

        Unreached lines are listed before conditions.
        """
        if not self.lines:
            return
        lines = f"Lines reached: {self.reached_lines} of {self.lines}."
        varied = (
            f"Conditions that were both true and false: {self.varied_conditions} of "
            f"{self.conditions}."
        )
        yield f"{lines} {varied}" if self.conditions else lines
        shown = sorted(self.gaps, key=lambda gap: gap.kind != "never-reached")[:most]
        yield from (f"  {gap}" for gap in shown)
        if rest := len(self.gaps) - len(shown):
            yield f"  and {rest} more"


@lru_cache(maxsize=8)  # A search calls this after every batch, usually with the same branches.
def code_coverage(code: NodeCode, taken: frozenset[int]) -> CodeCoverage:
    """Compute the coverage of `code` from the numbers of the branches that were `taken`."""
    lines = missed = conditions = varied = 0
    gaps: tuple[Gap, ...] = ()
    for function in protocol_functions(code):
        file = function.file if code.sources else code.name
        found = [*_missed_lines(function, taken, file), *_fixed_conditions(function, taken, file)]
        gaps += tuple(sorted(found, key=lambda gap: gap.line))
        starts = {stmt.lines[0] for stmt in function.statements}
        lines += len(starts)
        missed += len(starts - _reached_lines(function, taken))
        conditions += len(function.conditions)
        varied += sum({cond.if_true, cond.if_false} <= taken for cond in function.conditions)
    return CodeCoverage(lines, lines - missed, conditions, varied, gaps)


def _reached_lines(function: Function, taken: frozenset[int]) -> set[int]:
    reached = (stmt for stmt in function.statements if not taken.isdisjoint(stmt.ways))
    return {line for stmt in reached for line in stmt.lines}


def _missed_lines(function: Function, taken: frozenset[int], file: str) -> Iterator[Gap]:
    reached = _reached_lines(function, taken)
    statements = sorted(function.statements, key=lambda stmt: stmt.lines[0])
    for is_missed, group in groupby(statements, lambda stmt: reached.isdisjoint(stmt.lines)):
        if is_missed:
            block = list(group)
            first = block[0]
            last = max(stmt.lines[-1] for stmt in block)
            yield Gap("never-reached", file, first.lines[0], last, function.name, first.text)


def _fixed_conditions(function: Function, taken: frozenset[int], file: str) -> Iterator[Gap]:
    for line, text, if_true, if_false in function.conditions:
        if if_true in taken and if_false not in taken:
            yield Gap("always-true", file, line, line, function.name, text)
        elif if_false in taken and if_true not in taken:
            yield Gap("always-false", file, line, line, function.name, text)


@lru_cache(maxsize=8)
def protocol_functions(code: NodeCode) -> Sequence[Function]:
    """Return the functions that count for coverage: the node's methods and the functions they use.

    Invariants, liveness conditions, the workload's model, `_look_` and their helpers are left out,
    because they only check or display the node. So are functions that could not be measured, for
    example because they ran at import.
    """
    probed = probed_code(code)
    functions = [
        func for func in probed.functions if (func.file, func.lines[0]) in probed.locations
    ]
    observer_names = _observer_names(code)
    observers = [func for func in probed.functions if not observer_names.isdisjoint(_names(func))]
    others = [func for func in functions if func not in observers]
    helpers = _closure(observers, others)
    classes = {cls.__name__ for cls in code.cls.__mro__}
    methods = (func for func in others if not classes.isdisjoint(_names(func)[:-1]))
    roots = [func for func in methods if func not in helpers or code.is_handler(_names(func)[-1])]
    used = _closure(roots, others)
    return [
        func
        for func in others
        if func in used and (func.file, func.lines[0]) not in code.entered_at_import
    ]


def _observer_names(code: NodeCode) -> set[str]:
    """Return the names of the functions and classes that only check or display the node."""
    names = set(_DISPLAY_METHODS)
    for condition in (*code.invariants, *code.eventualities):
        names.add(getattr(condition.function, "__name__", ""))
    names.update(cls.__name__ for cls in code.model_classes)
    return names


def _names(function: Function) -> list[str]:
    return function.name.split(".")


def _closure(roots: Iterable[Function], functions: Sequence[Function]) -> set[Function]:
    """Return `roots` and all `functions` that they use, directly or indirectly.

    A function counts as used if its name or the name of its class is mentioned.
    """
    found = set(roots)
    new = list(found)
    while new:
        mentioned = {name for func in new for name in func.mentions}
        new = [func for func in functions if func not in found and mentioned & set(_names(func))]
        found.update(new)
    return found
