"""Compile the user's files with hooks that make a program run in simulated time and repeatably.

- Simulated time passes only while threads wait, so a busy loop would stop the clock. Each `while`
  loop therefore calls a hook. If the hook finds that the loop neither waits nor changes its
  variables, the loop is *polling*, and its thread sleeps until something may have changed.
- The default hash depends on memory addresses, which would change the order of sets between runs.
  The user's classes therefore get serial numbers as hashes.
- Each `except` clause calls a hook, which warns if the error came from an unsupported feature.
"""

import ast
import builtins
import marshal
import os
import sys
import warnings
import weakref
from collections import deque
from functools import cache
from hashlib import sha256
from itertools import count
from types import CodeType, FrameType, ModuleType
from typing import Any

from greenlet import getcurrent

from .journal import OWN_FILES, observe
from .threads import SCHEDULER

#: The iterations after which a loop is checked for polling: at first, and once it is known to poll.
_CHECK_INTERVAL = 1_000
_POLLING_CHECK_INTERVAL = 3
#: The iterations that a loop which is not polling may run in one tick.
_MAX_ITERATIONS_PER_TICK = 100_000
_SIZED = (list, dict, set, deque, bytearray)

_polling: set[str] = set()
_numbers: dict[int, int] = {}  # The serial numbers that serve as hashes, by object id.
_serial = count(1)
_urandom = os.urandom  # Saved before `system.install` replaces it.


def locals_of(frame: FrameType) -> dict[str, Any]:
    """Return a copy of the local variables of `frame`.

    Up to Python 3.12, reading `f_locals` leaves a snapshot in the frame. It is cleared here,
    because it would keep the objects alive.
    """
    names = frame.f_locals
    found = dict(names)
    if type(names) is dict and frame.f_code.co_flags & 1:  # This flag marks a function's frame.
        names.clear()
    return found


def is_own(value: Any) -> bool:
    """Return whether `value` is a module of the user, or an instance of a user's class."""
    kind: Any = type(value)
    return bool(vars(value).get("_is_own_")) if kind is ModuleType else _is_own_class(kind)


@cache
def _is_own_class(kind: Any) -> bool:
    return bool(kind.__dictoffset__) and is_own(sys.modules.get(kind.__module__))


@cache
def _change_indicator(kind: Any) -> str:
    """Return what to compare to see whether a value of the type `kind` has changed.

    The result is "value", "rounded", "length", "variables", "module", or "" to ignore the value.
    """
    if kind in (int, str, bytes, bool, float, ModuleType):
        return {float: "rounded", ModuleType: "module"}.get(kind, "value")
    if issubclass(kind, _SIZED):
        return "length"
    return "variables" if kind.__module__ == "queue" or _is_own_class(kind) else ""


def _state(values: Any, depth: int) -> list[object]:
    """Return a cheap summary of `values`, which is compared to detect a loop without progress."""
    found: list[object] = []
    for value in values:
        kind: Any = type(value)
        if not (part := _change_indicator(kind)):
            continue
        if part == "value":
            found.append(value)
        elif part == "length":
            found.append(len(value))
        elif part == "rounded":  # Ignore the tiny steps between clock readings.
            found.append(round(value, 2))
        elif depth and (part == "variables" or is_own(value)):
            found += _state(getattr(value, "__dict__", {}).values(), depth - 1)
    return found


def _on_entry(where: str) -> None:
    if loops := getattr(getcurrent(), "loops", None):
        loops.pop(where, None)


def _on_round(where: str) -> None:
    if (loops := getattr(getcurrent(), "loops", None)) is None:
        return
    if (loop := loops.get(where)) is None:
        loop = loops[where] = [0, None]
    rounds = loop[0] = loop[0] + 1
    if where in _polling and rounds < _CHECK_INTERVAL:
        every = _POLLING_CHECK_INTERVAL
    else:
        every = _CHECK_INTERVAL
    if rounds < every or rounds % every > 1:
        return
    frame = sys._getframe(1)
    named = map(frame.f_globals.get, frame.f_code.co_names)
    state = _state([*locals_of(frame).values(), *named], 2)
    if rounds % every == 0:
        loop[1] = state
    elif state == loop[1]:
        _polling.add(where)
        observe(
            "polling",
            "This loop keeps checking a condition without waiting, so it keeps a processor core "
            "busy.",
            where,
        )
        loop[0] = 1
        SCHEDULER.doze()
    elif rounds > _MAX_ITERATIONS_PER_TICK:
        SCHEDULER.wait(None, SCHEDULER.until - SCHEDULER.now + 1e-3)


def _number(self: object) -> int:
    if (number := _numbers.get(address := id(self))) is None:
        number = _numbers[address] = next(_serial)
        weakref.finalize(self, _numbers.pop, address)
    return number


def numbered(cls: Any) -> Any:
    """Give the instances of `cls` hashes that are the same in every run, and return `cls`.

    The hash is a serial number instead of the memory address. A class is left unchanged if it has
    its own `__hash__`, or does not support weak references.
    """
    is_plain = isinstance(cls, type) and not issubclass(cls, type) and cls.__weakrefoffset__
    if is_plain and cls.__hash__ is object.__hash__:
        cls.__hash__ = _number
    return cls


class _Hooks(ast.NodeTransformer):
    def __init__(self, name: str) -> None:
        self._name = name

    def visit_While(self, node: ast.While) -> list[ast.AST]:
        where = f"{self._name}:{node.lineno}"
        calls = ast.parse(f"_on_entry_({where!r}); _on_round_({where!r})")
        for part in ast.walk(calls):
            ast.copy_location(part, node)
        self.generic_visit(node)
        node.body.insert(0, calls.body[1])
        return [calls.body[0], node]

    def visit_ExceptHandler(self, node: ast.ExceptHandler) -> ast.AST:
        is_probe = node.type is not None and "AttributeError" in ast.unparse(node.type)
        call = ast.parse(f"_on_caught_({is_probe})").body[0]
        for part in ast.walk(call):
            ast.copy_location(part, node)
        self.generic_visit(node)
        node.body.insert(0, call)
        return node

    def visit_ClassDef(self, node: ast.ClassDef) -> ast.AST:
        first = node.decorator_list[0] if node.decorator_list else node
        node.decorator_list.insert(0, ast.copy_location(ast.Name("_numbered_", ast.Load()), first))
        return self.generic_visit(node)


class Compiler:
    """Compiles the user's files, with hooks that detect busy loops and make hashes repeatable.

    `roots` lists the folders with the user's code, and `cache` is the folder for compiled files.
    """

    def __init__(self) -> None:
        self.roots: list[str] = []
        self.cache = ""
        # The key is the file's name and source.
        self._known: dict[tuple[str, bytes], CodeType] = {}
        vars(builtins).update(_on_entry_=_on_entry, _on_round_=_on_round, _numbered_=numbered)

    def name_of(self, path: str) -> str:
        """Return `path` relative to the user's folder that contains it, or "" if none does."""
        path = os.path.abspath(path)
        return next(
            (path[len(root) + 1 :] for root in self.roots if path.startswith(root + "/")), ""
        )

    def code_of(self, path: str) -> CodeType:
        """Return the compiled code of the user's file `path`, and add its name to `OWN_FILES`."""
        OWN_FILES.add(name := self.name_of(path))
        with open(path, "rb") as file:
            source = file.read()
        if (name, source) not in self._known:
            kept = os.path.join(self.cache, sha256(name.encode() + b"\0" + source).hexdigest())
            # Only the first peer compiles the file, so only that peer would print the warnings.
            with warnings.catch_warnings(action="ignore"):
                if not os.path.exists(kept):
                    tree = _Hooks(name).visit(ast.parse(source, name))
                    with open(draft := f"{kept}.{_urandom(8).hex()}", "wb") as file:
                        marshal.dump(compile(tree, name, "exec", dont_inherit=True), file)
                    os.replace(draft, kept)
            with open(kept, "rb") as file:
                self._known[name, source] = marshal.loads(file.read())
        return self._known[name, source]


COMPILER = Compiler()
