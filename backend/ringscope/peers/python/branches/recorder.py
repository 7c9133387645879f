"""Temporarily replace a node's functions with versions that record the branches they take.

Only each function's `__code__` is swapped, so the user's files are not executed again.
"""

import ast
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from functools import lru_cache
from types import CodeType, FunctionType

from ringscope.peers.python.branches.probes import PLACEHOLDER, Function, add_probes
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.frozen_class import is_compiled_from
from ringscope.peers.python.loading.loop_guard import compile_guarded, nested_code
from ringscope.support.parallel.locks import USERS_CODE


class _Recorder:
    """Receives the branches that a node takes. The instrumented code calls `add(branch)`.

    `add` must return None.
    """

    __slots__ = ("add",)

    def __init__(self) -> None:
        self.add: Callable[[int], None] = set[int]().add

    def __reduce__(self) -> str:
        return "RECORDER"


RECORDER = _Recorder()


class ProbedCode:
    """A node's functions, recompiled with calls that record the branches taken (probes).

    Lambdas, invariants, liveness conditions and functions without a known source are skipped.

    Attributes:
        functions: All functions that the instrumented files define.
        replacements: Maps each instrumented function to its new code object.
        locations: The file and first line of each function in `replacements`.
    """

    def __init__(self, code: NodeCode) -> None:
        self.functions: list[Function] = []
        self.replacements: dict[FunctionType, CodeType] = {}
        self.locations: set[tuple[str, int]] = set()
        names = Counter[str]()
        conditions = [condition.function for condition in (*code.invariants, *code.eventualities)]
        # Skip invariants and liveness conditions, which run in every tick. Skip lambdas too,
        # because two on the same line cannot be told apart.
        named = (func for func in code.functions if func.__code__.co_name != "<lambda>")
        files = {func: _file_of(func.__code__, code) for func in named if func not in conditions}
        for file, text in sorted(code.texts.items()):
            if originals := [func for func in files if files[func] == file]:
                with suppress(SyntaxError, RecursionError):
                    self._add_file(file, text, originals, names)

    def _add_file(
        self, file: str, text: str, originals: list[FunctionType], names: Counter[str]
    ) -> None:
        tree = ast.parse(text)
        functions = add_probes(tree, file, text, names)
        probed = {_key(inner): inner for inner in nested_code(compile_guarded(tree, file))}
        for function in originals:
            plain = function.__code__
            self.replacements[function] = _with_recorder(probed[_key(plain)], plain.co_filename)
            self.locations.add((file, plain.co_firstlineno))
        self.functions += functions


@lru_cache(maxsize=8)
def probed_code(code: NodeCode) -> ProbedCode:
    """Return the node's functions, recompiled to record their branches. The result is cached."""
    return ProbedCode(code)


def exclusively(code: NodeCode | None) -> AbstractContextManager[object]:
    """Return the lock to hold while running `code`.

    The lock is needed because `probing` in another thread temporarily replaces the node's
    functions. If `code` has no Python functions, the result is a context manager that does nothing.
    """
    return USERS_CODE if code and code.functions else nullcontext()


@contextmanager
def probing(code: NodeCode) -> Iterator[None]:
    """Make the node report the branches that it takes to `RECORDER` inside this block.

    The node's caches and other shared objects are first reset to their state after loading, so that
    the branches do not depend on earlier runs in this process.
    """
    with exclusively(code), code.shared.as_loaded():
        replacements = probed_code(code).replacements
        before = {function: function.__code__ for function in replacements}
        try:
            for function, probed in replacements.items():
                function.__code__ = probed
            yield
        finally:
            for function, plain in before.items():
                function.__code__ = plain


def _file_of(function: CodeType, code: NodeCode) -> str | None:
    """Return the key in `code.texts` of the source that defines `function`, or None if unsure.

    A class loses its file names when it is sent to a worker, so its functions are matched by
    content.
    """
    files = (file for file in code.texts if not code.sources or file == function.co_filename)
    found = [file for file in files if is_compiled_from(function, code.texts[file])]
    return found[0] if len(found) == 1 else None


def _key(code: CodeType) -> tuple[str, int]:
    return code.co_qualname, code.co_firstlineno


def _with_recorder(code: CodeType, filename: str) -> CodeType:
    """Return a copy of `code` whose inserted calls report their branches to the real recorder.

    The compiler accepts no object as a constant, so the code has a placeholder string until now.
    """

    def replaced(constant: object) -> object:
        if isinstance(constant, CodeType):
            return _with_recorder(constant, filename)
        return RECORDER if type(constant) is str and constant == PLACEHOLDER else constant

    return code.replace(co_consts=tuple(map(replaced, code.co_consts)), co_filename=filename)
