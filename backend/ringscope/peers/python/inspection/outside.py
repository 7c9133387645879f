"""Detect when a node reads the real clock or uses unseeded randomness.

A profiler hook sees the calls themselves, so it does not matter how the functions were imported.
"""

import ast
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from inspect import CO_OPTIMIZED
from types import FrameType, ModuleType
from typing import Any, NamedTuple

from ringscope.peers.python.inspection.own_code import is_own, library_of
from ringscope.support.user_classes import parse_or_empty

#: A call from one of these libraries is blamed on the library's caller. Others, such as `logging`,
#: read the clock for their own purposes.
_WRAPPER_LIBRARIES = {"datetime", "pydatetime", "numpy", "random", "secrets", "timeit", "uuid"}
_DRAWS = {"random", "getrandbits"}
_NO_CLOCKS = {"sleep", "mktime", "strptime", "tzset", "get_clock_info"}
_OUTPUT = {"print", "pprint", "debug", "info", "warning", "error", "exception", "critical", "log"}
#: A function that the user has named `log` may also write to a file.
_OUTPUT_OR_WRITE = {*_OUTPUT, "write"}


class OutsideCall(NamedTuple):
    """A line of the user's code that reads the real clock or uses unseeded randomness.

    `clock` is the call that reads the clock, such as "time.time()", or "" for randomness.
    """

    file: str
    line: int
    clock: str


class OutsideWatch:
    """Records uses of the real clock and of unseeded randomness. It is too slow for real runs.

    Pass `is_loading=True` while the user's files are imported. Only in that mode does a call like
    `random.seed(1)` make later uses of the `random` module count as seeded.

    Attributes:
        calls: The recorded calls, in order.
        entered: The file and first line of each function that was called while loading.
    """

    def __init__(self, is_loading: bool = False) -> None:
        self.calls: dict[OutsideCall, None] = {}
        self.entered: set[tuple[str, int]] = set()
        self._is_loading = is_loading
        self._is_seeded = False

    @contextmanager
    def watching(self, is_on: bool = True) -> Iterator[None]:
        """Record uses of the real clock and of unseeded randomness inside the `with` block.

        If `is_on` is False, suspend the recording inside the block instead.
        """
        before: Any = sys.getprofile()
        sys.setprofile(self._on_event if is_on else None)
        try:
            yield
        finally:
            if hasattr(before, "enable"):  # The profiler of `cProfile` is not a function.
                sys.setprofile(None)
                before.enable()
            else:
                sys.setprofile(before)

    def _on_event(self, frame: FrameType, event: str, called: Any) -> None:
        if event == "c_call":
            owner = called.__self__
            name = called.__name__
            if type(owner) is ModuleType:
                if owner.__name__ == "time" and name not in _NO_CLOCKS:
                    self._note(frame, f"time.{name}()")
                elif owner.__name__ in ("posix", "nt") and name in ("urandom", "getrandom"):
                    self._note(frame, "")
            elif name in ("now", "utcnow", "today") and hasattr(owner, "fromordinal"):
                self._note(frame, f"{owner.__name__}.{name}()")
            elif name in _DRAWS and owner is global_generator() and not self._is_seeded:
                self._note(frame, "")
        elif event == "call" and frame.f_code.co_qualname == "Random.seed":
            self._on_seed(frame)
        elif event == "call" and self._is_loading and frame.f_code.co_flags & CO_OPTIMIZED:
            self.entered.add((frame.f_code.co_filename, frame.f_code.co_firstlineno))

    def _on_seed(self, frame: FrameType) -> None:
        given = frame.f_locals
        caller = frame.f_back
        if given.get("self") is global_generator():
            self._is_seeded = self._is_loading and given.get("a") is not None
        elif given.get("a") is None and caller:
            self._note(caller, "")

    def _note(self, frame: FrameType | None, clock: str) -> None:
        while frame and library_of(_module_of(frame)) in _WRAPPER_LIBRARIES:
            frame = frame.f_back
        while frame and is_own(_module_of(frame)):
            # Skip generated code, such as the `__init__` of a dataclass.
            if frame.f_code.co_filename != "<string>":
                self.calls[OutsideCall(frame.f_code.co_filename, frame.f_lineno, clock)] = None
                return
            frame = frame.f_back


def global_generator() -> object:
    """Return the hidden `Random` instance that the functions of the `random` module use."""
    return getattr(sys.modules.get("random"), "_inst", None)


def only_prints(
    source: str, line: int, other_files: str = "", *, trusts_names: bool = False
) -> bool:
    """Return whether the value computed on `line` of `source` seems to be only printed or logged.

    `other_files` is the text of the node's other files, which may read this file's globals.
    With `trusts_names`, a call such as `self.log(...)` counts as output whatever its code does.
    """
    module = parse_or_empty(source)
    user_code: list[ast.AST] = []
    if not trusts_names:
        user_code += ast.walk(module)
        user_code += ast.walk(parse_or_empty(other_files))
    scope = _scope_at(module, line)
    statements = [child for child in ast.walk(scope) if isinstance(child, ast.stmt)]
    outer = set(re.findall(r"\w+", other_files)) if scope is module else set()
    is_output = _output_test(statements, outer, lambda called: _is_printer(called, user_code))
    innermost = _innermost_at(statements, line)
    return bool(innermost) and all(map(is_output, innermost))


def _scope_at(module: ast.Module, line: int) -> ast.AST:
    """Return the innermost function whose body contains `line`, or else `module`."""
    scope: ast.AST = module
    for node in ast.walk(module):  # Outer functions come first, so the innermost one wins.
        if not isinstance(node, ast.FunctionDef):
            continue
        if node.body[0].lineno <= line <= (node.end_lineno or 0):
            scope = node
    return scope


def _innermost_at(statements: list[ast.stmt], line: int) -> list[ast.stmt]:
    """Return the `statements` that cover `line`, and have no nested statement that does so."""
    here = [stmt for stmt in statements if stmt.lineno <= line <= (stmt.end_lineno or 0)]
    return [stmt for stmt in here if set(here).isdisjoint(_inner_statements(stmt))]


def _name_of(called: ast.expr) -> str:
    return called.attr if isinstance(called, ast.Attribute) else getattr(called, "id", "")


def _is_printer(called: ast.expr, user_code: list[ast.AST]) -> bool:
    """Return whether `called` has a name like `log`, and `user_code` gives it no other meaning."""
    if (name := _name_of(called)) not in _OUTPUT:
        return False
    assigned = {
        ast.unparse(target): node.value
        for node in user_code
        if isinstance(node, ast.Assign)
        for target in node.targets
    }
    if isinstance(alias := assigned.get(ast.unparse(called)), ast.Attribute | ast.Name):
        called = alias
        name = _name_of(alias)
    # We find the user's functions by name only, so `logger.info` must not match a node's `info`.
    if isinstance(called, ast.Attribute):
        owner = assigned.get(ast.unparse(called.value), called.value)
        if ast.unparse(owner).startswith(("logging", "getLogger")):
            return True
    functions = [f for f in user_code if isinstance(f, ast.FunctionDef) and f.name == name]
    return all(map(_only_prints_arguments, functions)) if functions else name in _OUTPUT_OR_WRITE


def _only_prints_arguments(function: ast.FunctionDef) -> bool:
    names = {node.arg for node in ast.walk(function.args) if isinstance(node, ast.arg)} - {"self"}
    statements = _inner_statements(function)
    is_output = _output_test(statements, set(), lambda called: _name_of(called) in _OUTPUT_OR_WRITE)
    return all(is_output(stmt) for stmt in statements for name in names if _reads(stmt, name))


def _output_test(
    statements: list[ast.stmt], outer: set[str], is_printer: Callable[[ast.expr], bool]
) -> Callable[[ast.stmt], bool]:
    """Return a function that guesses whether a statement only feeds calls like `print` or `log`.

    `statements` has all statements of one function or module. `outer` names its variables that
    other code may read.
    """
    declarations = (node for node in statements if isinstance(node, ast.Global | ast.Nonlocal))
    outer = outer.union(*(node.names for node in declarations))
    begun: set[ast.stmt] = set()

    @cache
    def is_output(statement: ast.stmt) -> bool:
        if statement in begun:
            return True
        begun.add(statement)
        match statement:
            case ast.Expr(value=ast.Call(func=called)):
                return is_printer(called)
            case ast.If():
                return all(map(is_output, _inner_statements(statement)))
            case ast.Assign(targets=[ast.Name(id=name)]) if name not in outer:
                return all(is_output(reader) for reader in statements if _reads(reader, name))
        return False

    return is_output


def _inner_statements(statement: ast.stmt) -> list[ast.stmt]:
    return [child for child in ast.walk(statement) if isinstance(child, ast.stmt)][1:]


def _reads(node: ast.AST, name: str) -> bool:
    """Return whether `node` reads the variable `name`, ignoring nested statements."""
    match node:
        case ast.Name(ctx=ast.Load()):
            return node.id == name
        case ast.Attribute() if node.attr == name:
            return True
    inner = (child for child in ast.iter_child_nodes(node) if not isinstance(child, ast.stmt))
    return any(_reads(child, name) for child in inner)


def _module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))
