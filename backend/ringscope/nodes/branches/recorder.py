"""Lets the functions of a node record their branches for a while.

Only their `__code__` is exchanged, so the node is not executed a second time, and all other runs
have no probes.
"""

import ast
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from functools import lru_cache
from types import CodeType, FunctionType

from ringscope.nodes.branches.probes import PLACEHOLDER, Function, add_probes
from ringscope.nodes.loading.code import NodeCode
from ringscope.nodes.loading.frozen_class import is_compiled_from
from ringscope.nodes.loading.loop_guard import compile_guarded, nested_code
from ringscope.parallel.locks import USERS_CODE


class _Recorder:
    """What probes call: `add` takes the number of a branch, and returns None."""

    __slots__ = ("add",)

    def __init__(self) -> None:
        self.add: Callable[[int], None] = set[int]().add

    def __reduce__(self) -> str:
        return "RECORDER"


RECORDER = _Recorder()


class ProbedCode:
    """The code of a node with probes.  A function whose text is unknown gets none.

    functions: all that the texts define; replacements: by function of the node, its probed code.
    places: file and first line of each function with a replacement.
    """

    def __init__(self, code: NodeCode) -> None:
        self.functions: list[Function] = []
        self.replacements: dict[FunctionType, CodeType] = {}
        self.places: set[tuple[str, int]] = set()
        names = Counter[str]()
        claims = [one.function for one in (*code.invariants, *code.eventualities)]
        # Claims run in every tick, and two lambdas in one line cannot be told apart.
        named = (one for one in code.functions if one.__code__.co_name != "<lambda>")
        files = {one: _file_of(one.__code__, code) for one in named if one not in claims}
        for file, text in sorted(code.texts.items()):
            if own := [one for one in files if files[one] == file]:
                with suppress(SyntaxError, RecursionError):
                    self._add_file(file, text, own, names)

    def _add_file(self, file: str, text: str, own: list[FunctionType], names: Counter[str]) -> None:
        functions = add_probes(tree := ast.parse(text), file, text, names)
        probed = {_key(one): one for one in nested_code(compile_guarded(tree, file))}
        for function in own:
            plain = function.__code__
            self.replacements[function] = _connected(probed[_key(plain)], plain.co_filename)
            self.places.add((file, plain.co_firstlineno))
        self.functions += functions


@lru_cache(maxsize=8)
def probed_code(code: NodeCode) -> ProbedCode:
    """Return the one `ProbedCode` of a node."""
    return ProbedCode(code)


def exclusively(code: NodeCode | None) -> AbstractContextManager[object]:
    """Return the context in which a thread may play a node while another one is `probing` it."""
    return USERS_CODE if code and code.functions else nullcontext()


@contextmanager
def probing(code: NodeCode) -> Iterator[None]:
    """Let the node call the `RECORDER` in this block.

    The block begins with the node's caches and other shared objects as they were loaded, so that
    its branches do not depend on what the process has played before.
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
    """Return the key of the one text that has a function; None if that is not certain.

    A class loses the names of its files on its way to a worker, so its functions go by content.
    """
    files = (one for one in code.texts if not code.sources or one == function.co_filename)
    found = [one for one in files if is_compiled_from(function, code.texts[one])]
    return found[0] if len(found) == 1 else None


def _key(code: CodeType) -> tuple[str, int]:
    return code.co_qualname, code.co_firstlineno


def _connected(code: CodeType, filename: str) -> CodeType:
    """Return `code` with the `RECORDER` in place of the placeholder."""

    def replaced(constant: object) -> object:
        if isinstance(constant, CodeType):
            return _connected(constant, filename)
        return RECORDER if type(constant) is str and constant == PLACEHOLDER else constant

    return code.replace(co_consts=tuple(map(replaced, code.co_consts)), co_filename=filename)
