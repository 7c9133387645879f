"""Hash the code that computes a run's statistics, to detect stored results that are outdated."""

__lazy_modules__ = [
    "ringscope.peers.python.loading.code",
    "ringscope.support.parallel.pickling",
    "ringscope.support.scratch",
]

import dis
import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import cached_property, partial
from hashlib import blake2b
from pathlib import Path
from secrets import token_hex
from types import CodeType, FunctionType, ModuleType
from typing import Any

from ringscope.checking.history.measures import REVISIONS, Measure
from ringscope.notebook.measuring import get_module, get_name, is_shipped
from ringscope.peers.python.loading.code import NodeCode
from ringscope.support.parallel.pickling import CACHED_FUNCTION
from ringscope.support.scratch import spare_root
from ringscope.support.user_classes import closure_values, with_stored_paths

#: Attributes of a class that do not change what it computes.
_IGNORED = ("__doc__", "__firstlineno__", "__module__", "__slotnames__")


def fingerprint(measure: Any) -> str:
    """Return the name of `measure` with a version suffix, for detecting outdated stored results.

    A built-in measure gets its revision number and its arguments, if it has any. A user's measure
    gets a hash of its code and of the user's functions, classes and values that it refers to. The
    hash is computed from objects in memory, because code in a notebook has no source file.
    """
    name = get_name(measure)
    if is_shipped(measure):
        if isinstance(measure, partial):
            return f"{fingerprint(measure.func)}{measure.keywords}"
        return f"{name}@{REVISIONS[measure]}" if measure in REVISIONS else name
    described = (measure, vars(measure)) if isinstance(measure, FunctionType) else measure
    try:
        description = with_stored_paths(_Describer(get_module(measure)).describe(described))
    # The measure can refer to any object. If in doubt, treat the measure as changed.
    except Exception:
        description = token_hex()
    return f"{name}@{blake2b(description.encode(), digest_size=8).hexdigest()}"


def fingerprint_of_node(code: NodeCode) -> str:
    """Return a hash of the values that a Python node refers to. For other peers, the reference."""
    if code.language != NodeCode.language:
        return code.reference
    package = code.cls.__module__.partition(".")[0]
    try:
        description = _Describer(_module_of(code.cls)).describe(code.cls)
    except Exception:  # As for a measure.
        description = token_hex()
    if code.sources:
        # These differ between processes, and between the copies of a node.
        description = description.replace(package, "").replace(spare_root().name, "")
    return blake2b(description.encode(), digest_size=8).hexdigest()


def clear_caches(owner: object) -> None:
    """Empty the `functools` caches that a node or a measure uses, so that it reads files again."""
    describer = _Describer(_module_of(owner))
    with suppress(Exception):  # Then its fingerprint matches no stored result.
        describer.describe(owner)
    for _, value in describer._seen.values():
        if type(value) is CACHED_FUNCTION and not describer._is_library(value.__module__):
            value.cache_clear()


def _module_of(owner: object) -> str:
    """Return the user's module that defines `owner`, or the class that Ringscope has frozen."""
    modules = map(get_module, getattr(owner, "__mro__", [owner]))
    return next((name for name in modules if name.partition(".")[0] != "ringscope"), "")


class _Describer:
    """Converts a value to a string for hashing, avoiding details that differ between processes.

    The user's code is described by its bytecode, and library code only by its name.
    """

    def __init__(self, module: str) -> None:
        self._module = module
        # Keeping a reference to each value prevents its `id` from being reused.
        self._seen: dict[int, tuple[int, Any]] = {}

    def describe(self, value: object) -> str:
        if isinstance(value, int | float | str | bytes | None):
            return repr(value)
        if isinstance(value, set | frozenset):  # The order of a set differs between processes.
            return repr(sorted(map(self.describe, value)))
        if not isinstance(value, tuple):
            if id(value) in self._seen:
                return f"#{self._seen[id(value)][0]}"
            self._seen[id(value)] = len(self._seen), value
        return f"{type(value).__name__}({','.join(map(self.describe, self._parts(value)))})"

    def _parts(self, value: Any) -> list[object]:
        match value:
            case list() | tuple():
                return list(value)
            case dict():
                return list(value.items())
            case ModuleType():
                return [value.__name__]
            case type() if value in REVISIONS:
                return [fingerprint(value)]
            case type() | FunctionType() if self._is_library(value.__module__):
                return [value.__module__, value.__qualname__]
            case type():
                return [*value.__bases__, *_attributes_to_hash(value).items()]
            case FunctionType():
                cells = closure_values(value)
                global_values = self._globals(value.__code__, value.__globals__)
                return [
                    value.__code__,
                    value.__defaults__,
                    value.__kwdefaults__,
                    *cells,
                    *global_values,
                ]
            case CodeType():
                return [value.co_code, value.co_consts, value.co_names]
            case property(fget=inner) | cached_property(func=inner) | object(__wrapped__=inner):
                return [inner]
        try:
            state = value.__reduce_ex__(4)
        except Exception:  # An open file or a lock cannot be pickled, so only its type counts.
            return []
        return [list(part) if isinstance(part, Iterator) else part for part in state]

    def _globals(self, code: CodeType, namespace: dict[str, Any]) -> Iterator[object]:
        """Yield the values of the globals in `namespace` that `code` reads.

        For `helpers.LIMIT`, where `helpers` is a module of the user, this includes `LIMIT`.
        """
        value = None
        for instruction in dis.get_instructions(code):
            if instruction.opname == "LOAD_GLOBAL":
                value = namespace.get(instruction.argval)
                yield value
            elif isinstance(instruction.argval, CodeType):
                yield from self._globals(instruction.argval, namespace)
            elif isinstance(value, ModuleType) and not self._is_library(value.__name__):
                value = vars(value).get(instruction.argval)
                yield value

    def _is_library(self, module: str | None) -> bool:
        package = (module or "").partition(".")[0]
        if package == self._module.partition(".")[0]:
            return False
        folders = Path(getattr(sys.modules.get(package), "__file__", None) or "").parts
        is_installed = "site-packages" in folders or "dist-packages" in folders
        return is_installed or package == "ringscope" or package in sys.stdlib_module_names


def _attributes_to_hash(cls: type) -> dict[str, object]:
    attributes = {name: value for name, value in vars(cls).items() if name not in _IGNORED}
    if issubclass(cls, Measure):
        # The fingerprints in stored sweeps include `on_event` under two names, even if it is
        # inherited, and have `__new__` after them. Any other list would make a sweep start over.
        attributes.setdefault("see", cls.on_event)
        attributes.setdefault("on_event", cls.on_event)
        if "__new__" in attributes:
            attributes["__new__"] = attributes.pop("__new__")
    return attributes
