"""Insert probes into the syntax tree of a user's file. A probe records that its branch was taken.

There is one probe at the start of each function, two on each operand of a condition, and one at
every other point that control can reach in several ways. That is enough to tell which statements
were executed. Probes add no lines, variables or Python frames, so tracebacks and `locals()` do not
change. If a statement raises an exception, the next one may wrongly count as executed.
"""

import ast
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import NamedTuple

from ringscope.support.randomness import stream_key

#: A probe is `PLACEHOLDER.add(branch)`. After compiling, the recorder replaces this constant.
PLACEHOLDER = "<the recorder of branches>"

#: The numbers of the branches that lead to a point in the code. One of them must be taken to reach
#: it.
type Ways = tuple[int, ...]
_Function = ast.FunctionDef | ast.AsyncFunctionDef
_JUMPS = ast.Return, ast.Raise, ast.Break, ast.Continue


class Statement(NamedTuple):
    """A statement of the user's code, as listed for branch coverage.

    Attributes:
        lines: Its line numbers, without those of nested statements.
        text: The source of its first line.
        ways: The numbers of the branches that lead to it.
    """

    lines: range
    text: str
    ways: Ways


class Condition(NamedTuple):
    """A condition in the user's code. In `if a and b`, `a` and `b` are separate conditions.

    `if_true` and `if_false` are the branch numbers that are recorded for its two outcomes.
    """

    line: int
    text: str
    if_true: int
    if_false: int


@dataclass(eq=False)
class Function:
    """A function or method of the user's code, including any nested functions.

    Attributes:
        name: The qualified name, such as `Raft.on_vote`.
        lines: The line numbers, starting at the first decorator.
        mentions: The variable and attribute names in the function, and in the definitions of the
            globals that it uses.
    """

    file: str
    name: str
    lines: range
    mentions: frozenset[str]
    statements: list[Statement] = field(default_factory=list)
    conditions: list[Condition] = field(default_factory=list)


def add_probes(tree: ast.Module, file: str, text: str, names: Counter[str]) -> list[Function]:
    """Insert calls that record branches (probes) into `tree`, and return its functions.

    `text` is the source of `tree`. `names` counts the functions of each name across all files, and
    is updated here. Branch numbers are derived from the name and this count, so they stay the same
    if only a comment is edited.
    """
    functions = []
    lines = text.encode().splitlines()
    assigned = _assigned_globals(tree)
    for name, node in _functions(tree, ""):
        direct = _mentions(node)
        mentions = direct.union(*(assigned.get(used, ()) for used in direct))
        first = min(part.lineno for part in (node, *node.decorator_list))
        function = Function(file, name, range(first, _end(node)), mentions)
        names[name] += 1
        _Prober(function, lines, stream_key(names[name], name) << 20).enter(node.body)
        functions.append(function)
    ast.fix_missing_locations(tree)
    return functions


def _assigned_globals(tree: ast.Module) -> dict[str, frozenset[str]]:
    """Map each global variable to the names that occur in the statement that assigns it."""
    return {
        target.id: _mentions(stmt)
        for stmt in tree.body
        if isinstance(stmt, ast.Assign | ast.AnnAssign)
        for target in ast.iter_child_nodes(stmt)
        if isinstance(target, ast.Name) and isinstance(target.ctx, ast.Store)
    }


def _mentions(node: ast.AST) -> frozenset[str]:
    named = (part for part in ast.walk(node) if isinstance(part, ast.Name | ast.Attribute))
    return frozenset(part.id if isinstance(part, ast.Name) else part.attr for part in named)


def _functions(node: ast.AST, prefix: str) -> Iterator[tuple[str, _Function]]:
    for child in ast.iter_child_nodes(node):
        if isinstance(child, _Function):
            yield prefix + child.name, child
        elif not isinstance(child, ast.expr):
            inner = f"{prefix}{child.name}." if isinstance(child, ast.ClassDef) else prefix
            yield from _functions(child, inner)


class _Prober:
    """Inserts calls that record branches (probes) into one function.

    It also fills in the `statements` and `conditions` of that `Function`.
    """

    def __init__(self, function: Function, lines: Sequence[bytes], first_branch: int) -> None:
        self._function = function
        self._lines = lines
        self._branches = count(first_branch)

    def enter(self, body: list[ast.stmt]) -> None:
        """Insert calls into `body` that record when it starts, and which branches it takes."""
        branch = next(self._branches)
        first = body[0]
        self._block(body, (branch,))
        body.insert(_is_docstring(first), _probe_at(first, branch))

    def _block(self, body: list[ast.stmt], ways: Ways) -> Ways:
        """Insert calls that record which numbered branches are taken in the statements of `body`.

        `ways` has the numbers of the branches that enter `body`. Returns those that reach its end.
        """
        statements = list(body)
        body[:] = []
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
            elif not isinstance(statement, ast.Assert):  # An assertion is meant to be always true.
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
        """Rewrite the condition `test` so that it records its outcome as a branch number.

        Returns (new condition, numbers for true, numbers for false). `ways` lead to the condition.
        """
        match test:
            case ast.Constant():
                return test, ways, ways
            case ast.UnaryOp(op=ast.Not(), operand=ast.BoolOp()):
                test.operand, if_false, if_true = self._test(test.operand, ways)
                return test, if_true, if_false
            case ast.BoolOp():
                is_and = isinstance(test.op, ast.And)
                decided: Ways = ()
                for index, operand in enumerate(test.values):
                    test.values[index], if_true, if_false = self._test(operand, ways)
                    ways, decides = (if_true, if_false) if is_and else (if_false, if_true)
                    decided += decides
                return (test, ways, decided) if is_and else (test, decided, ways)
        true = next(self._branches)
        false = next(self._branches)
        self._function.conditions.append(Condition(test.lineno, self._text(test), true, false))
        self._expressions(test)
        probed = ast.IfExp(test, ast.UnaryOp(ast.Not(), _probe(true)), _probe(false))
        return ast.copy_location(probed, test), (true,), (false,)

    def _expressions(self, node: ast.AST) -> None:
        """Make each `a if c else b` and comprehension `if` in `node` record its outcome."""
        inner = list(ast.iter_child_nodes(node))
        if isinstance(node, ast.IfExp):
            node.test = self._test(node.test, ())[0]
            inner = [node.body, node.orelse]
        elif isinstance(node, ast.comprehension):
            node.ifs = [self._test(test, ())[0] for test in node.ifs]
            inner = [node.iter]
        for child in inner:
            self._expressions(child)

    def _text(self, node: ast.expr) -> str:
        lines = list(self._lines[node.lineno - 1 : node.end_lineno])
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
    """Return all lines of a simple statement, or the first lines of one that has a body."""
    if not _is_compound(statement):
        return range(statement.lineno, _end(statement))
    head = (child for child in ast.iter_child_nodes(statement) if isinstance(child, ast.expr))
    return range(statement.lineno, max((statement.lineno + 1, *map(_end, head))))


def _end(node: ast.stmt | ast.expr) -> int:
    return (node.end_lineno or node.lineno) + 1
