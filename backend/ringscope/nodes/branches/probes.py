"""Puts probes into the syntax tree of a user's file; a probe records the number of its branch.

There is one at the start of each function, two on each operand of a condition, and one wherever
else control can arrive in several ways.  Which statements were executed follows from these.  Probes
add no line, no variable and no call of Python, so tracebacks and `locals()` stay what they are.
"""

import ast
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import NamedTuple, TypeAlias

from ringscope.randomness import stream_key

#: The constant that a probe calls `add` of.  It is replaced in the compiled code.
PLACEHOLDER = "<the recorder of branches>"

#: Control gets to some place only after one of these branches.
Ways: TypeAlias = tuple[int, ...]
_Function: TypeAlias = ast.FunctionDef | ast.AsyncFunctionDef
_JUMPS = ast.Return, ast.Raise, ast.Break, ast.Continue


class Statement(NamedTuple):
    """lines: its own, without those of the statements inside it; text: the first one."""

    lines: range
    text: str
    ways: Ways


class Condition(NamedTuple):
    """An operand of `and`, `or` and `not` in a test, or a whole test; with its two branches."""

    line: int
    text: str
    if_true: int
    if_false: int


@dataclass(eq=False)
class Function:
    """A function or method with all that is nested in it.

    name: with its classes, as in `Raft.on_vote`; lines: from its first decorator on.
    mentions: the names of the variables and attributes in it, and in the globals that it uses.
    """

    file: str
    name: str
    lines: range
    mentions: frozenset[str]
    statements: list[Statement] = field(default_factory=list)
    conditions: list[Condition] = field(default_factory=list)


def add_probes(tree: ast.Module, file: str, text: str, names: Counter[str]) -> list[Function]:
    """Put probes into all functions of `tree`, which was parsed from `text`, and return these.

    names: counts the functions of each name in all files.  The numbers of branches follow from
    that, and not from lines: a class of a notebook is the same node after a change of a comment.
    """
    functions, lines = [], text.encode().splitlines()
    assigned = _assigned_globals(tree)
    for name, node in _functions(tree, ""):
        own = _mentions(node)
        mentions = own.union(*(assigned.get(one, ()) for one in own))
        first = min(one.lineno for one in (node, *node.decorator_list))
        function = Function(file, name, range(first, _end(node)), mentions)
        names[name] += 1
        _Prober(function, lines, stream_key(names[name], name) << 20).enter(node.body)
        functions.append(function)
    ast.fix_missing_locations(tree)
    return functions


def _assigned_globals(tree: ast.Module) -> dict[str, frozenset[str]]:
    """Return by global variable what its value mentions, as a table mentions its functions."""
    return {
        target.id: _mentions(one)
        for one in tree.body
        if isinstance(one, ast.Assign | ast.AnnAssign)
        for target in ast.iter_child_nodes(one)
        if isinstance(target, ast.Name) and isinstance(target.ctx, ast.Store)
    }


def _mentions(node: ast.AST) -> frozenset[str]:
    named = (one for one in ast.walk(node) if isinstance(one, ast.Name | ast.Attribute))
    return frozenset(one.id if isinstance(one, ast.Name) else one.attr for one in named)


def _functions(node: ast.AST, prefix: str) -> Iterator[tuple[str, _Function]]:
    for one in ast.iter_child_nodes(node):
        if isinstance(one, _Function):
            yield prefix + one.name, one
        elif not isinstance(one, ast.expr):
            inner = f"{prefix}{one.name}." if isinstance(one, ast.ClassDef) else prefix
            yield from _functions(one, inner)


class _Prober:
    """Changes the body of one function, and fills in its statements and conditions."""

    def __init__(self, function: Function, lines: Sequence[bytes], first_branch: int) -> None:
        self._function, self._lines, self._branches = function, lines, count(first_branch)

    def enter(self, body: list[ast.stmt]) -> None:
        """Put probes into a block, and one at its start."""
        branch, first = next(self._branches), body[0]
        self._block(body, (branch,))
        body.insert(_is_docstring(first), _probe_at(first, branch))

    def _block(self, body: list[ast.stmt], ways: Ways) -> Ways:
        """Put probes into a block that is reached in these `ways`; return the ways to its end."""
        statements, body[:] = [*body], []
        for statement in statements:
            body.append(statement)
            if not (_is_docstring(statement) or isinstance(statement, ast.Global | ast.Nonlocal)):
                text = self._lines[statement.lineno - 1].decode().strip()
                self._function.statements.append(Statement(_own_lines(statement), text, ways))
            if isinstance(statement, ast.If):
                statement.test, if_true, if_false = self._test(statement.test, ways)
                ways = self._block(statement.body, if_true)
                ways += self._block(statement.orelse, if_false)
            elif isinstance(statement, _Function):
                self.enter(statement.body)
            elif _is_compound(statement):
                self._compound(statement, ways)
                ways = (next(self._branches),)
                body.append(_probe_at(statement, *ways))
            elif not isinstance(statement, ast.Assert):  # whose test is meant to be always true
                self._expressions(statement)
                ways = () if isinstance(statement, _JUMPS) else ways
        return ways

    def _compound(self, statement: ast.stmt, ways: Ways) -> None:
        match statement:
            case ast.While():
                statement.test, if_true, _ = self._test(statement.test, ways)
                self._block(statement.body, if_true)
            case ast.For() | ast.AsyncFor():
                self._expressions(statement.iter)
                self.enter(statement.body)
            case ast.With() | ast.AsyncWith() | ast.ClassDef():
                self._block(statement.body, ways)
            case ast.Try() | ast.TryStar():
                self._block(statement.body, ways)
                self._block(statement.finalbody, ways)
                for handler in statement.handlers:
                    self.enter(handler.body)
            case ast.Match():
                for case in statement.cases:
                    case.guard = case.guard and self._test(case.guard, ())[0]
                    self.enter(case.body)
        if otherwise := getattr(statement, "orelse", None):
            self.enter(otherwise)

    def _test(self, test: ast.expr, ways: Ways) -> tuple[ast.expr, Ways, Ways]:
        """Return a test with probes, the ways in which it is true, and those in which it is not."""
        match test:
            case ast.Constant():
                return test, ways, ways
            case ast.UnaryOp(op=ast.Not(), operand=ast.BoolOp()):
                test.operand, if_false, if_true = self._test(test.operand, ways)
                return test, if_true, if_false
            case ast.BoolOp():
                is_and, decided = isinstance(test.op, ast.And), Ways()
                for place, operand in enumerate(test.values):
                    test.values[place], if_true, if_false = self._test(operand, ways)
                    ways, decides = (if_true, if_false) if is_and else (if_false, if_true)
                    decided += decides
                return (test, ways, decided) if is_and else (test, decided, ways)
        true, false = next(self._branches), next(self._branches)
        self._function.conditions.append(Condition(test.lineno, self._text(test), true, false))
        self._expressions(test)
        probed = ast.IfExp(test, ast.UnaryOp(ast.Not(), _probe(true)), _probe(false))
        return ast.copy_location(probed, test), (true,), (false,)

    def _expressions(self, node: ast.AST) -> None:
        """Put probes on the tests of conditional expressions and comprehensions in `node`."""
        inner = [*ast.iter_child_nodes(node)]
        if isinstance(node, ast.IfExp):
            node.test, inner = self._test(node.test, ())[0], [node.body, node.orelse]
        elif isinstance(node, ast.comprehension):
            node.ifs, inner = [self._test(one, ())[0] for one in node.ifs], [node.iter]
        for one in inner:
            self._expressions(one)

    def _text(self, node: ast.expr) -> str:
        lines = [*self._lines[node.lineno - 1 : node.end_lineno]]
        lines[-1] = lines[-1][: node.end_col_offset]
        lines[0] = lines[0][node.col_offset :]
        return " ".join(line.decode().strip() for line in lines)


def _probe(branch: int) -> ast.expr:
    add = ast.Attribute(ast.Constant(PLACEHOLDER), "add", ast.Load())
    return ast.Call(add, [ast.Constant(branch)], [])


def _probe_at(statement: ast.stmt, branch: int) -> ast.stmt:
    return ast.copy_location(ast.Expr(_probe(branch)), statement)


def _is_docstring(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)


def _is_compound(statement: ast.stmt) -> bool:
    return hasattr(statement, "body") or isinstance(statement, ast.Match)


def _own_lines(statement: ast.stmt) -> range:
    """Return the lines of a simple statement, or those of the head of a compound one."""
    if not _is_compound(statement):
        return range(statement.lineno, _end(statement))
    head = (one for one in ast.iter_child_nodes(statement) if isinstance(one, ast.expr))
    return range(statement.lineno, max((statement.lineno + 1, *map(_end, head))))


def _end(node: ast.stmt | ast.expr) -> int:
    return (node.end_lineno or node.lineno) + 1
