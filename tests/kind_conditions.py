"""Lists the conditions on the kind of peer: ``python tests/kind_conditions.py [PACKAGE]``.

One counts wherever a decision rests on whether the peers are the store, Python or C++, or on
whether their operations are a workload's.  Their `Capabilities`, host and search profile answer
such questions instead.
"""

import ast
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

PACKAGE = Path(__file__).parents[1] / "backend" / "ringscope"

#: These exist only to tell kinds apart, so each use counts.
_FLAGS = {"follows_course", "uses_quorums", "has_nodes", "_has_nodes"}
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


def conditions(package: Path = PACKAGE) -> Iterator[tuple[str, int]]:
    """Yield the file and the line of each condition."""
    for path in sorted(package.rglob("*.py")):
        if (name := path.relative_to(package).as_posix()).startswith(_ELSEWHERE):
            continue
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            yield from ((name, one.lineno) for one in _tested(node) if _asks_kind(one))
            match node:
                case ast.Attribute(ctx=ast.Load()) if node.attr in _FLAGS:
                    yield name, node.lineno
                case ast.Call(func=ast.Name(id="isinstance"), args=[_, ast.Name(id=cls)]):
                    yield from [(name, node.lineno)] if cls in _CLASSES else []


def by_package(package: Path = PACKAGE) -> Counter[str]:
    """Return the number of conditions in each package."""
    return Counter(name.partition("/")[0] for name, _ in conditions(package))


if __name__ == "__main__":
    top = Path(sys.argv[1]) if sys.argv[1:] else PACKAGE
    found = sorted(conditions(top))
    for file, line in found:
        print(f"{file}:{line}: {(top / file).read_text('utf-8').splitlines()[line - 1].strip()}")
    print(dict(by_package(top)))
    print(f"{len(found)} conditions in {len({file for file, _ in found})} files")
