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
        for node in ast.walk(method):
            for kind, old, new in _edits(node, method):
                yield Mutant(kind, old.lineno, _replace_node(lines, old, new))


def _replace_node(lines: Sequence[bytes], old: ast.expr | ast.stmt, new: str) -> str:
    """Return the source with the text `new` in place of `old`. Later lines keep their numbers."""
    first = old.lineno - 1
    last = (old.end_lineno or old.lineno) - 1
    edited = lines[first][: old.col_offset] + new.encode() + lines[last][old.end_col_offset :]
    padding = b"\n" * (last - first)
    return b"".join([*lines[:first], edited, padding, *lines[last + 1 :]]).decode()


def _methods(module: ast.Module) -> Iterator[ast.FunctionDef]:
    for cls in module.body:
        if isinstance(cls, ast.ClassDef) and any("Node" in ast.unparse(base) for base in cls.bases):
            for method in cls.body:
                if isinstance(method, ast.FunctionDef):
                    if not method.name.startswith(_UNMUTATED_PREFIXES):
                        yield method


def _edits(
    node: ast.AST, method: ast.FunctionDef
) -> Iterator[tuple[str, ast.expr | ast.stmt, str]]:
    """Yield each possible mutation of an AST node as (kind, node to replace, new source text)."""
    show = ast.unparse
    is_start = method.name == "start"
    match node:
        case ast.Compare(left=left, ops=[operator], comparators=[right]):
            for replacement in _FLIPS.get(type(operator), ()):
                yield "flipped comparison", node, f"({show(left)}) {replacement} ({show(right)})"
        case ast.BoolOp(op=connective, values=values):
            for dropped in values:
                rest = ast.BoolOp(connective, [value for value in values if value is not dropped])
                yield "dropped guard", node, f"({show(rest)})"
        case ast.If(test=test, body=body):
            is_early_return = len(body) == 1 and isinstance(body[0], ast.Return)
            yield "dropped guard", test, "False" if is_early_return else "True"
        case ast.BinOp(op=ast.Add() | ast.Sub() | ast.FloorDiv(), right=ast.Constant(value=int())):
            for sign in "+-":
                yield "off by one", node, f"({show(node)} {sign} 1)"
        case ast.Assign() | ast.AugAssign() | ast.Expr() if not is_start:
            if show(node).startswith("self.") and not show(node).startswith("self.say"):
                yield "dropped statement", node, "pass"
        case ast.Call(args=[key, _]) if is_start and show(node.func) == "self.disk.setdefault":
            yield "not on the disk", node, f"(self.disk.pop({show(key)}, None), {show(node)})[1]"
        case _:
            pass
