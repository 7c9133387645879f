"""Compile a user's code so that an endless `for` or `while` statement raises an error.

The iterations are counted. Unlike a time limit, this stops at the same point on every machine.
"""

import ast
from collections.abc import Iterator
from traceback import walk_tb
from types import CodeType
from typing import Any

#: The maximum number of iterations of a loop, including those of its nested loops.
MAX_ROUNDS = 1_000_000
_COUNT = f"""
_rounds_ += 1
if _rounds_ > {MAX_ROUNDS}:
    raise RuntimeError(
        "this loop has not ended after {MAX_ROUNDS:,} rounds; no time passes and no message "
        "arrives until a handler returns, so wait with self.after(ticks, self.method)"
    )
"""


def compile_guarded(source: str | ast.Module, filename: str) -> CodeType:
    """Compile a module so that a loop raises `RuntimeError` after `MAX_ROUNDS` iterations.

    This covers `for` and `while` statements, but not comprehensions. May raise `SyntaxError`.
    """
    tree = _LoopGuard().visit(ast.parse(source, filename) if isinstance(source, str) else source)
    code: CodeType = compile(tree, filename, "exec", dont_inherit=True)
    return code


def is_from_guard(error: BaseException) -> bool:
    """Return whether `error` was raised because a loop exceeded `MAX_ROUNDS` iterations."""
    frames = [frame for frame, _ in walk_tb(error.__traceback__)]
    return any(frame.f_locals.get("_rounds_", 0) > MAX_ROUNDS for frame in frames[-1:])


def nested_code(code: CodeType) -> Iterator[CodeType]:
    """Yield `code` and the code objects of all functions and classes nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from nested_code(constant)


class _LoopGuard(ast.NodeTransformer):
    def __init__(self) -> None:
        self._outermost: ast.AST | None = None

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            return _LoopGuard().generic_visit(node)
        if not isinstance(node, ast.While | ast.For):
            return self.generic_visit(node)
        enclosing_loop = self._outermost
        outermost = self._outermost = enclosing_loop or node
        self.generic_visit(node)
        self._outermost = enclosing_loop
        blamed = node if isinstance(node, ast.While) else outermost
        node.body[:0] = _statements(_COUNT, blamed)
        if enclosing_loop:
            return node
        return [*_statements("_rounds_ = 0", node), node]


def _statements(source: str, line_of: ast.AST) -> list[ast.stmt]:
    module = ast.parse(source)
    for node in ast.walk(module):
        ast.copy_location(node, line_of)
    return module.body
