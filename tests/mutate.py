"""Find the one-line bugs that the quick tests miss.

    python -m tests.mutate checking/audit --count 100 --seed 1 > missed.txt
    python -m tests.mutate checking/audit --retry missed.txt  # after you have added tests
    python -m tests.mutate peers simulation checking --count 40 --tests tests

The arguments are packages or modules of `ringscope`. The quick tests first run unchanged, to record
the lines that each test reaches. Each mutant then replaces one function in a forked process, so no
file changes. That needs Linux or macOS.

Constants outside functions are not mutated. A surviving mutant may be harmless. It may also be
caught by a test that was not selected, or by one that runs the code in another process.
"""

import argparse
import ast
import gc
import os
import signal
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from random import Random
from sys import monitoring
from types import CodeType, FunctionType
from typing import NamedTuple

import pytest
from _pytest.runner import runtestprotocol
from _pytest.warnings import catch_warnings_for_item
from hypothesis import Phase, settings

from ringscope.benchmarks.bugs import _edits

ROOT = Path(__file__).parents[1]
SOURCE = ROOT / "backend" / "ringscope"
SWAPS = {"min": "max", "max": "min", "any": "all", "all": "any"}
#: The result of a mutant by the exit code of its process.
OUTCOMES = {0: "survived", 1: "killed", -signal.SIGALRM: "hung"}


class Mutant(NamedTuple):
    path: Path
    old: ast.expr | ast.stmt
    new: str

    @property
    def line(self) -> tuple[str, int]:
        """The file and the number of the mutated line."""
        return str(self.path), self.old.lineno

    def __str__(self) -> str:
        location = f"{self.path.relative_to(SOURCE)}:{self.old.lineno}"
        return f"{location}: {ast.unparse(self.old)}  ->  {self.new}"

    def apply(self, functions: list[FunctionType]) -> None:
        """Give those of `functions` that come from the mutated file their new code."""
        lines, old = self.path.read_bytes().splitlines(keepends=True), self.old
        first, last = old.lineno - 1, old.end_lineno - 1
        new = f"({self.new}" + "\n" * (last - first) + ")"  # Later lines keep their numbers.
        edited = lines[first][: old.col_offset], new.encode(), lines[last][old.end_col_offset :]
        source = b"".join([*lines[:first], *edited, *lines[last + 1 :]])
        codes = [compile(source, str(self.path), "exec")]
        for code in codes:
            codes += (inner for inner in code.co_consts if isinstance(inner, CodeType))
        by_location = {locate(code): code for code in codes if "<" not in code.co_qualname}
        for function in functions:
            function.__code__ = by_location.get(locate(function.__code__), function.__code__)


def locate(code: CodeType) -> tuple[str, str, int]:
    return code.co_filename, code.co_qualname, code.co_firstlineno


def is_kernel(function: ast.FunctionDef) -> bool:
    return "kernel" in map(ast.unparse, function.decorator_list)


def list_mutants(path: Path, *, in_kernels: bool) -> Iterator[Mutant]:
    for function in ast.walk(ast.parse(path.read_bytes())):
        if not isinstance(function, ast.FunctionDef) or is_kernel(function) != in_kernels:
            continue
        nodes = list(function.body)
        for node in nodes:
            if isinstance(node, ast.JoinedStr | ast.Assert | ast.FunctionDef):
                continue
            nodes += ast.iter_child_nodes(node)
            for _, old, new in _edits(node, function):
                yield Mutant(path, old, "None" if new == "pass" else new)
            match node:
                case ast.Constant(value=bool(value)):
                    yield Mutant(path, node, str(not value))
                case ast.Name(id=name) if name in SWAPS:
                    yield Mutant(path, node, SWAPS[name])
                case ast.BinOp(left=kept, op=ast.Add() | ast.Sub()) | ast.IfExp(body=kept):
                    yield Mutant(path, node, ast.unparse(kept))
                case ast.Expr(ast.Call()) | ast.Assign([ast.Attribute() | ast.Subscript()]):
                    yield Mutant(path, node, "None")
                case ast.AugAssign() | ast.Delete() | ast.Continue() | ast.Break() | ast.Raise():
                    yield Mutant(path, node, "None")


def run_test(
    test: pytest.Item, following: pytest.Item | None, *, log: bool
) -> list[pytest.TestReport]:
    """Run `test` with its own `filterwarnings` marks, which `runtestprotocol` does not apply."""
    with catch_warnings_for_item(test.config, test.ihook, "runtest", test):
        return runtestprotocol(test, log, following)


class MutationLoop:
    """A pytest plugin that runs the collected tests once for each mutant."""

    def __init__(self, mutants: list[Mutant]) -> None:
        self.mutants = mutants
        #: For the line of each mutant, the tests that reach it.
        self.reached: dict[tuple[str, int], set[pytest.Item]] = {m.line: set() for m in mutants}
        self.seconds: dict[pytest.Item, float] = {}
        self.functions: list[FunctionType] = []

    def pytest_sessionstart(self) -> None:
        settings.register_profile("no shrinking", settings(), phases=[Phase.generate])
        settings.load_profile("no shrinking")

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        self.run_unchanged(session.items)
        self.find_functions_and_clear_caches()
        selected = {test for mutant in self.mutants for test in self.select_tests(mutant)}
        tests = [test for test in session.items if test in selected]
        if session.testsfailed or self.run_forked(tests, None) != "survived":
            pytest.exit("The tests fail without a mutant.", 2)
        print()
        outcomes = []
        for mutant in self.mutants:
            outcomes.append(self.run_forked(self.select_tests(mutant), mutant))
            if outcomes[-1] != "killed":
                print(outcomes[-1], mutant, flush=True)
        print(", ".join(f"{outcomes.count(name)} {name}" for name in sorted(set(outcomes))))
        return True

    def run_unchanged(self, tests: list[pytest.Item]) -> None:
        """Run the tests, and record their durations and the mutated lines that they reach."""

        def on_line(code: CodeType, number: int) -> object:
            if (code.co_filename, number) not in self.reached:
                return monitoring.DISABLE
            self.reached[code.co_filename, number].add(test)
            return None

        test = tests[0]
        monitoring.use_tool_id(monitoring.COVERAGE_ID, "mutate")
        monitoring.register_callback(monitoring.COVERAGE_ID, monitoring.events.LINE, on_line)
        monitoring.set_events(monitoring.COVERAGE_ID, monitoring.events.LINE)
        for test, following in zip(tests, [*tests[1:], None], strict=True):
            reports = run_test(test, following, log=True)
            self.seconds[test] = sum(report.duration for report in reports)
        monitoring.free_tool_id(monitoring.COVERAGE_ID)

    def find_functions_and_clear_caches(self) -> None:
        """Find the functions of the mutated files, and drop all results of the original code."""
        files = {file for file, _ in self.reached}
        cached_function_type = type(cache(print))
        gc.unfreeze()
        for value in gc.get_objects():
            if type(value) is FunctionType and value.__code__.co_filename in files:
                self.functions.append(value)
            elif type(value) is cached_function_type:
                value.cache_clear()
        gc.freeze()

    def select_tests(self, mutant: Mutant) -> list[pytest.Item]:
        """Return the tests that reach the mutant, fastest first, and then the rest of their files.

        The rest may use a result that one of these tests has computed, as in a shared fixture.
        """
        reaching = self.reached[mutant.line]
        files = {test.path for test in reaching}
        others = [test for test in self.seconds if test.path in files and test not in reaching]
        return sorted(reaching, key=self.seconds.__getitem__) + others

    def run_forked(self, tests: list[pytest.Item], mutant: Mutant | None) -> str:
        if child := os.fork():
            return OUTCOMES.get(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), "invalid")
        try:
            if mutant:
                mutant.apply(self.functions)
            for test, following in zip(tests, [*tests[1:], None], strict=False):
                signal.alarm(30 + int(5 * self.seconds[test]))
                if any(report.failed for report in run_test(test, following, log=False)):
                    if mutant is None:
                        os.write(2, f"{test.nodeid} fails when it is repeated.\n".encode())
                    os._exit(1)
            os._exit(0)
        finally:
            os._exit(2)


def find_modules(name: str) -> list[Path]:
    """Return the source files of a package or a module, such as `peers/store` or `peers/ring`."""
    path = SOURCE / name
    return sorted(path.rglob("*.py")) if path.is_dir() else [path.with_suffix(".py")]


def find_test_folder(name: str) -> Path:
    """Return the innermost folder of tests that mirrors the package or module `name`."""
    folder = ROOT / "tests" / name
    while not folder.is_dir():
        folder = folder.parent
    return folder


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("sources", nargs="+", help="Packages or modules, such as peers/store.")
    parser.add_argument("--tests", nargs="+", help="Run these tests instead of the package's own.")
    parser.add_argument("--count", type=int, default=100, help="Try at most this many mutants.")
    parser.add_argument("--seed", type=int, default=1, help="Choose the sample of mutants.")
    parser.add_argument("--retry", type=Path, help="Try only the survivors in this earlier output.")
    parser.add_argument(
        "--kernels",
        action="store_true",
        help="Mutate the kernels instead of the other functions. The tests then run much slower.",
    )
    return parser.parse_args()


def main() -> int:
    options = parse_arguments()
    if options.kernels:
        # Machine code would ignore a replaced function, so the kernels run uncompiled.
        assert "ringscope.support.kernel" not in sys.modules, (
            "It reads the variable when it is imported."
        )
        os.environ["NUMBA_DISABLE_JIT"] = "1"
    by_text = {
        str(mutant): mutant
        for name in options.sources
        for path in find_modules(name)
        for mutant in list_mutants(path, in_kernels=options.kernels)
    }
    mutants = list(by_text.values())
    if options.retry:
        lines = options.retry.read_text(encoding="utf-8").splitlines()
        mutants = [mutant for mutant in mutants if f"survived {mutant}" in lines]
    sample = Random(options.seed).sample(mutants, min(options.count, len(mutants)))
    print(f"Trying {len(sample)} of {len(mutants)} mutants.")
    tests = options.tests or sorted({str(find_test_folder(name)) for name in options.sources})
    arguments = ["--disable-plugin-autoload", "--assert=plain", "--tb=native"]
    arguments += ["-m", "not slow and not release", *tests]
    return pytest.main(arguments, [MutationLoop(sample)])


if __name__ == "__main__":
    sys.exit(main())
