"""Lists the conditions on the kind of peer: ``python tests/kind_conditions.py [PACKAGE]``.

One counts wherever a decision rests on whether the peers are the store, Python or C++, or on
whether their operations are a workload's.  Their `Capabilities`, host and search profile answer
such questions instead.  A flag of `Capabilities` can be the kind under another name, so the
conditions on these are a second figure.
"""

import ast
import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

from ringscope.scenario.capabilities import Capabilities

PACKAGE = Path(__file__).parents[1] / "backend" / "ringscope"

#: These exist only to tell kinds apart, so each use counts.
_KIND_FLAGS = {"follows_course", "uses_quorums", "has_nodes", "_has_nodes"}
#: The fields of `Capabilities` that are true or false, and its property of that type.
_FLAGS = {name for name, hint in Capabilities.__annotations__.items() if hint is bool}
_FLAGS |= {"has_clients"}
#: These have other uses, so they count only where they are tested.
_TESTED = {"code", "workload", "_workload", "request", "language", "host", "_host", "_course_net"}
_CLASSES = {"CppCode", "CppHost", "NodeHost", "StoreHost", "KeyValueNode", "Request"}
#: In these the words mean something else: HTTP, a student's program, a message of the store.
_ELSEWHERE = (
    "server/web/", "server/lectures", "server/jobs/", "grader/", "cli/grade_program", "protocol/",
    "workloads/", "site/", "benchmarks/", "intake/", "kernel/",
)  # fmt: skip


def _tested(node: ast.AST) -> list[ast.expr]:
    """Return what `node` tests for truth, or compares with None or a text."""
    match node:
        case ast.If() | ast.IfExp() | ast.While() | ast.Assert():
            return [node.test]
        case ast.BoolOp():
            return node.values
        case ast.UnaryOp(op=ast.Not()):
            return [node.operand]
        case ast.comprehension():
            return node.ifs
        case ast.match_case(guard=ast.expr() as guard):
            return [guard]
        case ast.Compare(comparators=[ast.Constant(value=None | str())]):
            return [node.left]
        case ast.Call(func=ast.Name(id="bool")):
            return node.args
    return []


def _asks_kind(tested: ast.expr) -> bool:
    match tested:
        case ast.NamedExpr():
            return _asks_kind(tested.value)
        case ast.Attribute(attr="kind", value=owner):
            return ast.unparse(owner).endswith(("capabilities", "offered"))
        case ast.Attribute():
            return tested.attr in _TESTED
        case ast.Name():
            return tested.id in ("code", "workload")
    return False


def _asks_flag(tested: ast.expr) -> bool:
    if isinstance(tested, ast.NamedExpr):
        return _asks_flag(tested.value)
    return isinstance(tested, ast.Attribute) and tested.attr in _FLAGS


def _nodes(package: Path) -> Iterator[tuple[str, ast.AST]]:
    for path in sorted(package.rglob("*.py")):
        name = path.relative_to(package).as_posix()
        yield from ((name, node) for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))))


def conditions(package: Path = PACKAGE) -> Iterator[tuple[str, int]]:
    """Yield the file and the line of each condition on the kind."""
    for name, node in _nodes(package):
        if name.startswith(_ELSEWHERE):
            continue
        yield from ((name, tested.lineno) for tested in _tested(node) if _asks_kind(tested))
        match node:
            case ast.Attribute(ctx=ast.Load()) if node.attr in _KIND_FLAGS:
                yield name, node.lineno
            case ast.Call(func=ast.Name(id="isinstance"), args=[_, ast.Name(id=cls)]):
                yield from [(name, node.lineno)] if cls in _CLASSES else []


def flag_conditions(package: Path = PACKAGE) -> Iterator[tuple[str, int]]:
    """Yield the file and the line of each condition on a flag of `Capabilities`."""
    for name, node in _nodes(package):
        yield from ((name, tested.lineno) for tested in _tested(node) if _asks_flag(tested))


def by_package(found: Iterable[tuple[str, int]]) -> Counter[str]:
    """Return the number of these conditions in each package."""
    return Counter(name.partition("/")[0] for name, _ in found)


if __name__ == "__main__":
    top = Path(sys.argv[1]) if sys.argv[1:] else PACKAGE
    both = {"the kind": sorted(conditions(top)), "flags": sorted(flag_conditions(top))}
    for file, line in (location for found in both.values() for location in found):
        print(f"{file}:{line}: {(top / file).read_text('utf-8').splitlines()[line - 1].strip()}")
    for what, found in both.items():
        print(dict(by_package(found)))
        print(f"{len(found)} conditions on {what} in {len({file for file, _ in found})} files")
