"""The source keeps the rules for plain statements in CONTRIBUTING.md that a program can check."""

import ast
from pathlib import Path

import pytest

import ringscope

PACKAGE = Path(ringscope.__file__).parent
MAX_COMPLEXITY = 30
FUNCTIONS = ast.FunctionDef, ast.AsyncFunctionDef
DECISIONS = ast.If, ast.IfExp, ast.For, ast.While, ast.ExceptHandler, ast.Assert, ast.match_case


def count_decisions(node):
    """Count branches, loops, handlers, assertions, `and` and `or`, except in inner functions."""
    total = 0
    for child in ast.iter_child_nodes(node):
        if isinstance(child, FUNCTIONS):
            continue
        if isinstance(child, DECISIONS):
            total += 1
        elif isinstance(child, ast.BoolOp):
            total += len(child.values) - 1
        elif isinstance(child, ast.comprehension):
            total += 1 + len(child.ifs)
        total += count_decisions(child)
    return total


def find_advice(node):
    match node:
        case ast.FunctionDef() if 1 + count_decisions(node) > MAX_COMPLEXITY:
            return "write this function as named steps"
        case ast.IfExp() if sum(isinstance(part, ast.IfExp) for part in ast.walk(node)) > 1:
            return "use if statements instead of nested conditional expressions"
        case ast.For(iter=ast.IfExp()) | ast.AsyncFor(iter=ast.IfExp()):
            return "put the loop into an if statement, or name what it loops over"
        case ast.List([ast.Starred()], ast.Load()) | ast.Set([ast.Starred()]):
            return "write list(x) or set(x)"
    return None


def list_advice(source):
    for node in ast.walk(ast.parse(source)):
        if advice := find_advice(node):
            yield node.lineno, advice


@pytest.mark.slow
def test_source_has_only_plain_statements():
    found = [
        f"{path.relative_to(PACKAGE)}:{line}: {advice}"
        for path in sorted(PACKAGE.rglob("*.py"))
        for line, advice in list_advice(path.read_bytes())
    ]
    assert found == []


@pytest.mark.parametrize(
    ("source", "is_plain"),
    [
        ("def f(a):\n" + "    if a: pass\n" * 29, True),
        ("def f(a):\n" + "    if a and a: pass\n" * 15, False),
        ("x = a if b else c", True),
        ("x = a if b else f(c if d else e)", False),
        ("for x in xs if b else (): pass", False),
        ("x = [*a, b]", True),
        ("x = [*a]", False),
        ("x = {*a}", False),
    ],
)
def test_each_kind_of_compressed_statement_is_found(source, is_plain):
    assert (list(list_advice(source)) == []) == is_plain
