"""Save, compare and restore the contents of mutable objects, with one class for each kind."""

import gc
import pickle
from array import array
from collections import deque
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from itertools import count
from operator import length_hint
from types import CellType, MemberDescriptorType, ModuleType
from typing import Any, NamedTuple

_MISSING = object()


class Label(NamedTuple):
    """The `name` that error messages use for a variable that peers share, and where to find it.

    Attributes:
        module: The module that defines the variable.
        word: The identifier to search for in that module.
        near: A line of the enclosing function, or 0 if there is none.
    """

    name: str
    module: str = ""
    word: str = ""
    near: int = 0


class MutableObject:
    """Saves and restores the contents of the object `holder`. Snapshots are shallow, for speed.

    Attributes:
        can_be_written: Whether `write` can restore the object.
        is_endless: Whether the object keeps producing new values and cannot be restored, like
            `itertools.count`. If such an object affects a run, a second run gives a different
            result.
    """

    can_be_written = True
    is_endless = False

    def __init__(self, holder: Any, label: Label) -> None:
        self.holder = holder
        self.label = label

    def read(self) -> Any:
        """Return a shallow snapshot of the object's contents."""
        raise NotImplementedError

    def write(self, content: Any) -> None:
        """Restore a snapshot that `read` returned earlier. The default does nothing."""

    def differs(self, content: Any) -> bool:
        """Return whether the object has changed since the snapshot `content` was taken."""
        try:
            return bool(self.read() != content)
        except Exception:  # Only replaced values reach `__eq__`, so an exception implies a change.
            return True

    def label_of_change(self, content: Any) -> Label:
        """Return the name that an error message gives to a change since the snapshot `content`."""
        return self.label


class _Container(MutableObject):
    """Saves and restores the items of a list, dict, set, deque, bytearray or array."""

    def read(self) -> list[Any]:
        return [*self.holder, *self.holder.values()] if self._is_dict else list(self.holder)

    def write(self, content: list[Any]) -> None:
        if isinstance(self.holder, array):
            del self.holder[:]
        else:
            self.holder.clear()
        if self._is_dict:
            for key, value in zip(content, content[len(content) // 2 :], strict=False):
                self.holder[key] = value
        elif isinstance(self.holder, set):
            self.holder.update(content)
        else:
            self.holder.extend(content)

    def differs(self, content: list[Any]) -> bool:
        if isinstance(self.holder, set):  # Restoring a set may change its order.
            return self.holder != set(content)
        return super().differs(content)

    @property
    def _is_dict(self) -> bool:
        return isinstance(self.holder, dict)


class Namespace(MutableObject):
    """The globals of a module (as a dict), or the attributes of a class or an instance.

    If `only` is given, all other names are ignored.
    """

    def __init__(self, holder: Any, label: Label, only: Collection[str] | None = None) -> None:
        super().__init__(holder, label)
        self._only = only
        self._is_dict = type(holder) is dict
        self._is_class = isinstance(holder, type)
        members = () if self._is_dict or self._is_class else _slots(type(holder))
        self._slots = {slot.__name__: slot for slot in members}

    def read(self) -> dict[str, Any]:
        """Return the current variables or attributes as a new dict."""
        found = self.holder if self._is_dict else getattr(self.holder, "__dict__", {})
        if self._only is not None:
            return {name: found[name] for name in self._only if name in found}
        content = {n: value for n, value in found.items() if n not in _KEPT_BY_PYTHON}
        for name, slot in self._slots.items():
            with suppress(AttributeError):
                content[name] = slot.__get__(self.holder)
        return content

    def write(self, content: dict[str, Any]) -> None:
        """Restore the saved variables or attributes, and delete any that were added since."""
        current = self.read()
        for name in current:
            if name not in content:
                self._delete(name)
        for name, value in content.items():
            if name not in current or current[name] is not value:
                self._set(name, value)

    def _delete(self, name: str) -> None:
        if self._is_class:
            type.__delattr__(self.holder, name)
        elif name in self._slots:
            self._slots[name].__delete__(self.holder)
        elif self._is_dict:
            del self.holder[name]
        else:
            del vars(self.holder)[name]

    def _set(self, name: str, value: object) -> None:
        if self._is_class:
            type.__setattr__(self.holder, name, value)
        elif name in self._slots:
            self._slots[name].__set__(self.holder, value)
        elif self._is_dict:
            self.holder[name] = value
        else:
            vars(self.holder)[name] = value

    def label_of(self, name: str) -> Label:
        """Return the `Label` that error messages use for the variable or attribute `name`."""
        whole = f"{self.label.name}.{name}".lstrip(".")
        if self._is_dict or self._is_class:
            return Label(whole, self.label.module, name)
        return self.label._replace(name=whole)

    def label_of_change(self, content: dict[str, Any]) -> Label:
        """Return the name and location of the first variable that differs from `content`."""
        current = self.read()
        for name in current | content:
            if current.get(name, _MISSING) is not content.get(name, _MISSING):
                return self.label_of(name)
        return self.label


class LibraryNamespace(Namespace):
    """Saves and restores a library's global variables, to detect a node that changes them.

    Functions, classes and submodules are left out, because the library may add them by itself.
    """

    def read(self) -> dict[str, Any]:
        """Return the module's variables, except for callables and modules."""
        found = super().read().items()
        return {
            n: value for n, value in found if not (callable(value) or isinstance(value, ModuleType))
        }


class _Cell(MutableObject):
    """Saves and restores a variable of a closure."""

    def read(self) -> list[Any]:
        return gc.get_referents(self.holder)

    def write(self, content: list[Any]) -> None:
        if content:
            self.holder.cell_contents = content[0]
        else:
            del self.holder.cell_contents


class _Generator(MutableObject):
    """Saves and restores the state of a `random.Random`."""

    def read(self) -> object:
        return self.holder.getstate()

    def write(self, content: object) -> None:
        self.holder.setstate(content)


class _Cache(MutableObject):
    """The cache of a `functools.cache` function. It cannot be restored, only cleared."""

    def read(self) -> int:
        return int(self.holder.cache_info().currsize)

    def write(self, content: int) -> None:
        self.holder.cache_clear()


class _Numbers(MutableObject):
    """A NumPy array or a NumPy random generator."""

    def __init__(self, holder: Any, label: Label) -> None:
        super().__init__(holder, label)
        self.can_be_written = hasattr(holder, "shape")
        self.is_endless = not self.can_be_written

    def read(self) -> bytes:
        return pickle.dumps(self.holder)

    def write(self, content: bytes) -> None:
        with suppress(TypeError, ValueError):
            self.holder[...] = pickle.loads(content)


class _Opaque(MutableObject):
    """An object with hidden state, such as an iterator."""

    def __init__(self, holder: Any, label: Label) -> None:
        super().__init__(holder, label)
        self.can_be_written = False
        self.is_endless = isinstance(holder, count)

    def read(self) -> tuple[object, ...]:
        # The first use of `gi_frame` creates a frame object, which is a referent from then on.
        step = getattr(getattr(self.holder, "gi_frame", None), "f_lasti", None)
        parts = [self.holder, *gc.get_referents(self.holder)]
        sizes = [length_hint(part, -1) for part in parts if not isinstance(part, type)]
        return parts, sizes, step, repr(self.holder)


#: Attributes that Python itself adds or changes.
_KEPT_BY_PYTHON = frozenset({
    "__annotate_func__", "__annotations__", "__annotations_cache__", "__builtins__", "__loader__",
    "__orig_class__", "__slotnames__", "__spec__", "__warningregistry__", "_abc_impl",
    "_value2member_map_",
})  # fmt: skip


def mutable_parts_of(value: Any, label: Label) -> Iterable[MutableObject]:
    """Yield up to two `MutableObject`s that track `value`: for its contents and its attributes.

    Nested values are not visited. `value` must not be a module or a class.
    """
    kind = type(value)
    names = {base.__name__ for base in type(value).__mro__}
    if isinstance(value, list | dict | set | deque | bytearray | array):
        yield _Container(value, label)
    elif kind is CellType:
        yield _Cell(value, label)
    elif "_lru_cache_wrapper" in names:
        yield _Cache(value, label)
    elif "Random" in names and hasattr(kind, "getstate") and "SystemRandom" not in names:
        yield _Generator(value, label)
    elif kind.__module__.startswith("numpy.random") or ("ndarray" in names and value.dtype != "O"):
        yield _Numbers(value, label)
    elif not kind.__dictoffset__ and (isinstance(value, Iterator) or "SimpleQueue" in names):
        yield _Opaque(value, label)
    if kind.__dictoffset__ or "_local" in names or any(_slots(kind)):
        yield Namespace(value, label)


def _slots(cls: type) -> Iterator[MemberDescriptorType]:
    bases = (vars(base) for base in cls.__mro__ if "__slots__" in vars(base))
    members = (member for base in bases for member in base.values())
    return (member for member in members if type(member) is MemberDescriptorType)
