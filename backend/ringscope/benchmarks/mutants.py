"""Generate mutants of a node, which are copies of its code with one small mistake each.

Mutants are generated mechanically, so the failure search cannot have been tuned to find them. Some
mutants are harmless.
"""

import ast
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

#: The operators that can replace each comparison operator.
_FLIPS: Mapping[type[ast.cmpop], Sequence[str]] = {
    ast.Lt: ("<=", ">"), ast.LtE: ("<", ">="), ast.Gt: (">=", "<"), ast.GtE: (">", "<="),
    ast.Eq: ("!=", ">=", "<="), ast.NotEq: ("==",), ast.In: ("not in",), ast.NotIn: ("in",),
}  # fmt: skip
#: Name prefixes of the methods that check or display a protocol. They are not mutated.
_UNMUTATED_PREFIXES = "invariant", "eventually", "always_eventually", "_look_"


class Mutant(NamedTuple):
    """A copy of a node's code with one small deliberate mistake.

    `source` is the changed code, `kind` is the kind of mistake, such as "off by one", and `line` is
    its line number. The unchanged lines keep their numbers.
    """

    kind: str
    line: int
    source: str


def mutants_of(source: str) -> Iterator[Mutant]:
    """Yield copies of `source` that each have one small mistake in a method of a `Node` class.

    Methods that only check or draw the protocol, such as invariants, are left unchanged.
    """
    lines = [line.encode() for line in source.splitlines(keepends=True)]  # AST columns count bytes.
    for method in _methods(ast.parse(source)):
        for kind, old, new in (edit for node in ast.walk(method) for edit in _edits(node, method)):
            first, last = old.lineno - 1, (old.end_lineno or old.lineno) - 1
            edited = lines[first][: old.col_offset], new.encode(), lines[last][old.end_col_offset :]
            text = [*lines[:first], *edited, b"\n" * (last - first), *lines[last + 1 :]]
            yield Mutant(kind, old.lineno, b"".join(text).decode())


def _methods(module: ast.Module) -> Iterator[ast.FunctionDef]:
    for cls in module.body:
        if isinstance(cls, ast.ClassDef) and any("Node" in ast.unparse(base) for base in cls.bases):
            methods = (
                statement for statement in cls.body if isinstance(statement, ast.FunctionDef)
            )
            yield from (
                method for method in methods if not method.name.startswith(_UNMUTATED_PREFIXES)
            )


def _edits(
    node: ast.AST, method: ast.FunctionDef
) -> Iterator[tuple[str, ast.expr | ast.stmt, str]]:
    """Yield each possible mutation of an AST node as (kind, node to replace, new source text)."""
    show, is_start = ast.unparse, method.name == "start"
    match node:
        case ast.Compare(left=left, ops=[operator], comparators=[right]):
            for replacement in _FLIPS.get(type(operator), ()):
                yield "flipped comparison", node, f"({show(left)}) {replacement} ({show(right)})"
        case ast.BoolOp(op=connective, values=values):
            for dropped in values:
                rest = ast.BoolOp(connective, [value for value in values if value is not dropped])
                yield "dropped guard", node, f"({show(rest)})"
        case ast.If(test=test, body=body):
            yield "dropped guard", test, str(len(body) > 1 or not isinstance(body[0], ast.Return))
        case ast.BinOp(op=ast.Add() | ast.Sub() | ast.FloorDiv(), right=ast.Constant(value=int())):
            yield from (("off by one", node, f"({show(node)} {operator} 1)") for operator in "+-")
        case ast.Assign() | ast.AugAssign() | ast.Expr() if not is_start:
            if show(node).startswith("self.") and not show(node).startswith("self.say"):
                yield "dropped statement", node, "pass"
        case ast.Call(args=[key, _]) if is_start and show(node.func) == "self.disk.setdefault":
            yield "not on the disk", node, f"(self.disk.pop({show(key)}, None), {show(node)})[1]"
        case _:
            pass
