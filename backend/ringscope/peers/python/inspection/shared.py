"""Find objects that the peers of a node could share, by following references from its class.

All peers run in one process, so they could bypass the network through module variables, attributes
of classes and functions, closures, default arguments, or anything inside these. Most such objects
are constants that never change.
"""

import builtins
import gc
import sys
from collections import defaultdict, deque
from collections.abc import Collection, Iterable, Iterator, MappingView, Sized
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dis import get_instructions, opmap
from functools import partial
from operator import itemgetter, methodcaller
from string.templatelib import Interpolation, Template
from types import (
    BuiltinMethodType,
    CodeType,
    FunctionType,
    GeneratorType,
    GetSetDescriptorType,
    MappingProxyType,
    MemberDescriptorType,
    MethodType,
    MethodWrapperType,
    ModuleType,
)
from typing import Any

from ringscope.peers.python.inspection.containers import (
    Label,
    LibraryNamespace,
    MutableObject,
    Namespace,
    mutable_parts_of,
)
from ringscope.peers.python.inspection.outside import global_generator
from ringscope.peers.python.inspection.own_code import (
    PURE_LIBRARIES,
    is_of_file,
    is_own,
    library_of,
)
from ringscope.peers.python.loading.loop_guard import nested_code

#: The maximum number of objects to visit. The search is breadth-first.
MAX_OBJECTS = 50_000
_CONSTANTS = frozenset({
    str, int, float, bool, bytes, complex, range, type(None), CodeType, GetSetDescriptorType,
    MemberDescriptorType,
})  # fmt: skip
#: Objects from these libraries only receive output, describe types or keep caches.
_HARMLESS = {"dataclasses", "io", "logging", "pandas", "pathlib", "re", "threading", "typing"}
#: It is safe to follow the internal references of these types. The internal lists and dicts of
#: other types must not be touched.
_TRANSPARENT = (
    tuple, frozenset, defaultdict, partial, property, staticmethod, classmethod, MethodType,
    BuiltinMethodType, MethodWrapperType, MappingProxyType, GeneratorType, MappingView, slice,
    BaseException, ContextVar, Template, Interpolation, itemgetter, methodcaller,
    getattr(builtins, "frozendict", tuple),  # The static site has Python 3.14, which lacks it.
)  # fmt: skip
_OF_THE_INTERPRETER = {"argv", "modules", "path", "stderr", "stdin", "stdout"}
_IMPORT_NAME = opmap["IMPORT_NAME"]
_IMPORTING = {"__import__", "eval", "exec"}


class SharedState:
    """The mutable objects that all instances of `cls` can reach, with their initial contents.

    Attributes:
        initial: Maps each object to a snapshot from the time when it was found.
        may_reach_outside: Whether the code uses a library that may offer a clock or randomness.
        size: Roughly the number of values in all snapshots. `changed` takes proportional time.
        modules: The names of the user's modules.
        files: Maps each of the user's modules to the file name that it was compiled with.
        functions: The user's functions.
    """

    def __init__(self, cls: type) -> None:
        self.initial: dict[MutableObject, Any] = {}
        self.may_reach_outside = False
        self.modules: set[str] = set()
        self.files: dict[str, str] = {}
        self.functions: list[FunctionType] = []
        self.size = 0
        self._cls = cls
        self._seen: dict[int, object] = {}  # Holding the objects keeps their ids unique.
        self._waiting: deque[tuple[Any, Label]] = deque()
        self._words: set[str] = set()  # All names and string literals in the user's code.
        self._libraries: list[ModuleType] = []
        self._variables: set[tuple[int, str]] = set()
        self.add(cls)

    def add(self, root: object) -> None:
        """Track the class or module `root`, and the mutable objects that are reachable from it.

        The search stops after `MAX_OBJECTS` objects in total.
        """
        self._follow([root], Label(""))
        self._explore()
        while self._libraries:
            self._add_library(self._libraries.pop())
            self._explore()

    def changed(self, ignored: Collection[MutableObject] = ()) -> list[MutableObject]:
        """Return the objects that differ from their initial contents, except the `ignored` ones."""
        found = self.initial.items()
        return [obj for obj, content in found if obj not in ignored and obj.differs(content)]

    def reset(self, mutables: Iterable[MutableObject]) -> None:
        """Restore the initial contents of `mutables`. Some, such as iterators, cannot be reset."""
        for mutable in mutables:
            if mutable.differs(self.initial[mutable]):
                mutable.write(self.initial[mutable])

    @contextmanager
    def as_loaded(self) -> Iterator[None]:
        """Reset the shared objects to their initial contents for the duration of the `with` block.

        Afterwards the previous contents are restored, because other runs may still be in progress.
        Caches are only cleared, and iterators cannot be reset.
        """
        before = {mutable: mutable.read() for mutable in self.changed()}
        self.reset(before)
        try:
            yield
        finally:
            self.reset(self.initial)
            for mutable, content in before.items():
                mutable.write(content)

    def _explore(self) -> None:
        while self._waiting and len(self._seen) < MAX_OBJECTS:
            value, label = self._waiting.popleft()
            if id(value) in self._seen:
                continue
            self._seen[id(value)] = value
            if value is global_generator():  # `OutsideWatch` gives a better message for this.
                self.may_reach_outside = True
            elif isinstance(value, ModuleType):
                self._visit_module(value)
            elif isinstance(value, type):
                self._visit_class(value)
            elif type(value) is FunctionType:
                self._visit_function(value)
            elif not _is_harmless(type(value)):
                with suppress(Exception):  # Inspecting an arbitrary object may raise anything.
                    self._visit_object(value, label)

    def _visit_module(self, module: ModuleType) -> None:
        if is_own(module.__name__):
            self._add_variables(vars(module), None)
        else:
            self._uses(module.__name__)
            self._libraries.append(module)

    def _visit_class(self, cls: type) -> None:
        is_of_node = cls in self._cls.__mro__ and cls.__module__ not in sys.stdlib_module_names
        if is_of_node or is_own(str(cls.__module__)):
            self.modules.update(filter(is_own, [str(cls.__module__)]))
            self._add(Namespace(cls, Label(cls.__name__, cls.__module__)))
            self._follow((*cls.__bases__, type(cls)), Label(cls.__name__))
        else:
            self._uses(str(cls.__module__))

    def _visit_function(self, function: FunctionType) -> None:
        code = function.__code__
        module = str(function.__globals__.get("__name__"))
        name = function.__name__
        line = code.co_firstlineno
        if is_own(module):
            self._visit_own_function(function, module)
        else:
            self._uses(module)
            # A decorator keeps the wrapped function in an attribute.
            self._follow(vars(function).values(), Label(name))
        for word, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
            self._waiting.append((cell, Label(word, module, word, line)))

    def _visit_own_function(self, function: FunctionType, module: str) -> None:
        self.functions.append(function)
        code = function.__code__
        codes = list(nested_code(code))
        names = {name for inner in codes for name in inner.co_names}
        strings = {const for inner in codes for const in inner.co_consts if type(const) is str}
        self._words |= names | strings
        if code.co_filename != "<string>":
            self.files.setdefault(module, code.co_filename)
        self.may_reach_outside |= not _IMPORTING.isdisjoint(names)
        self._add_variables(function.__globals__, None if is_of_file(module) else names)
        for imported in _imports(codes):
            self._uses(imported)
            self._follow([sys.modules.get(imported)], Label(imported))
        self._add(Namespace(function, Label(function.__name__)))
        if function.__defaults__ or function.__kwdefaults__:
            self._add_defaults(function, Label(function.__name__, module, near=code.co_firstlineno))

    def _visit_object(self, value: Any, label: Label) -> None:
        if self._is_cached_method(value):
            self._follow([value.__wrapped__], label)
            return
        for mutable in mutable_parts_of(value, label):
            self._add(mutable)
        if isinstance(value, _TRANSPARENT):
            instance_dict = getattr(value, "__dict__", None)
            self._follow(
                (ref for ref in gc.get_referents(value) if ref is not instance_dict), label
            )
        elif type(value).__name__ == "ndarray" and value.dtype == object:
            self._follow(value.flat, label)  # The garbage collector does not see these items.
        self._follow([type(value)], label)

    def _is_cached_method(self, value: Any) -> bool:
        """Return whether `value` is a method of the node with a `functools` cache.

        Such a cache is harmless. Its keys include `self`, so peers share no entries.
        """
        if not hasattr(type(value), "cache_info"):
            return False
        members = (member for base in self._cls.__mro__ for member in vars(base).values())
        return any(
            value is (member.fget if type(member) is property else member) for member in members
        )

    def _add_defaults(self, function: FunctionType, label: Label) -> None:
        code = function.__code__
        names = reversed(code.co_varnames[: code.co_argcount])
        defaults = dict(zip(names, reversed(function.__defaults__ or ()), strict=False))
        for word, value in (defaults | (function.__kwdefaults__ or {})).items():
            name = f"the default of {word} in {label.name}"
            self._follow([value], label._replace(name=name, word=word))

    def _add_variables(self, variables: dict[str, Any], only: Collection[str] | None) -> None:
        """Track the global `variables` of a module. If `only` is given, track just those names."""
        module = str(variables.get("__name__"))
        key = id(variables)
        self.modules.add(module)
        if (key, "") in self._variables:
            return
        names = [""] if only is None else only
        new = sorted(name for name in names if (key, name) not in self._variables)
        self._variables.update((key, name) for name in new)
        if is_of_file(module):
            if origin := getattr(variables.get("__spec__"), "origin", None):
                self.files[module] = origin
        if new:
            self._add(Namespace(variables, Label("", module), None if only is None else new))

    def _add_library(self, module: ModuleType) -> None:
        """Track the attributes of a library that the user's code mentions, like `os.environ`."""
        name = module.__name__
        words = sorted(self._words - _OF_THE_INTERPRETER)
        if name == "numpy" and "random" in words:  # NumPy imports this submodule lazily.
            self._follow([module.random], Label(name))
        if name == "numpy.random":
            self._follow([module.mtrand._rand], Label("the generator of numpy.random"))
        if library_of(name) not in _HARMLESS:
            self._add(LibraryNamespace(vars(module), Label(name), words))

    def _add(self, mutable: MutableObject) -> None:
        content = self.initial[mutable] = mutable.read()
        self.size += 30 + (len(content) if isinstance(content, Sized) else 0)
        if isinstance(mutable, Namespace):
            for name, value in content.items():
                self._follow([value], mutable.label_of(str(name)))
        elif type(content) is list:
            self._follow(content, mutable.label)

    def _follow(self, values: Iterable[Any], label: Label) -> None:
        self._waiting += ((value, label) for value in values if type(value) not in _CONSTANTS)

    def _uses(self, module: str) -> None:
        self.may_reach_outside |= library_of(module) not in (*PURE_LIBRARIES, "pathlib", "sys")


def _imports(codes: Iterable[CodeType]) -> Iterator[str]:
    for code in codes:
        if _IMPORT_NAME in code.co_code[::2]:  # This quick test avoids most disassembly.
            for instruction in get_instructions(code):
                if instruction.opcode == _IMPORT_NAME:
                    yield instruction.argval


def _is_harmless(cls: type) -> bool:
    bases = (base for base in cls.__mro__ if base.__name__ not in ("Generic", "Protocol"))
    return any(library_of(str(base.__module__)) in _HARMLESS for base in bases)
