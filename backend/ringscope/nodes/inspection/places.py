"""Objects that can change: how to see that one has changed, and how to put it back."""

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


class Label(NamedTuple):
    """What messages call an object, and where to look for its definition.

    module, word: the file, and the identifier in it; near: a line of its function, if it has one.
    """

    name: str
    module: str = ""
    word: str = ""
    near: int = 0


class MutableObject:
    """The state of `holder`.  Contents are shallow, so that comparing them is quick.

    is_endless: it cannot be written, but never repeats itself, so a second play shows its effect.
    """

    can_be_written, is_endless = True, False

    def __init__(self, holder: Any, label: Label) -> None:
        self.holder, self.label = holder, label

    def read(self) -> Any:
        """Return its content."""
        raise NotImplementedError

    def write(self, content: Any) -> None:
        """Give it an earlier content."""

    def differs(self, content: Any) -> bool:
        """Return whether it no longer has this content."""
        try:
            return bool(self.read() != content)
        except Exception:  # only what has been replaced is compared, by its own `__eq__`
            return True

    def label_of_change(self, content: Any) -> Label:
        """Return the label of the part that has changed since it had this content."""
        return self.label


class _Container(MutableObject):
    """A list, set, dict or the like."""

    def read(self) -> list[Any]:
        return [*self.holder, *self.holder.values()] if self._is_dict else [*self.holder]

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
        if isinstance(self.holder, set):  # writing may give it another order
            return self.holder != {*content}
        return super().differs(content)

    @property
    def _is_dict(self) -> bool:
        return isinstance(self.holder, dict)


class Namespace(MutableObject):
    """The variables of a module, as a dict, or the attributes of a class or an object.

    only: the names that count; None: all.
    """

    def __init__(self, holder: Any, label: Label, only: Collection[str] | None = None) -> None:
        super().__init__(holder, label)
        self._only, self._is_dict = only, type(holder) is dict
        self._is_class = isinstance(holder, type)
        members = () if self._is_dict or self._is_class else _slots(type(holder))
        self._slots = {one.__name__: one for one in members}

    def read(self) -> dict[str, Any]:
        """See `MutableObject.read`."""
        found = self.holder if self._is_dict else getattr(self.holder, "__dict__", {})
        if self._only is not None:
            return {name: found[name] for name in self._only if name in found}
        content = {n: one for n, one in found.items() if n not in _KEPT_BY_PYTHON}
        for name, slot in self._slots.items():
            with suppress(AttributeError):
                content[name] = slot.__get__(self.holder)
        return content

    def write(self, content: dict[str, Any]) -> None:
        """See `MutableObject.write`."""
        holder, now = self.holder, self.read()
        for name in (name for name in now if name not in content):
            if self._is_class:
                type.__delattr__(holder, name)
            elif name in self._slots:
                self._slots[name].__delete__(holder)
            else:
                del (holder if self._is_dict else vars(holder))[name]
        for name, value in content.items():
            if now.get(name, self) is value:
                continue
            if self._is_class:
                type.__setattr__(holder, name, value)
            elif name in self._slots:
                self._slots[name].__set__(holder, value)
            else:
                (holder if self._is_dict else vars(holder))[name] = value

    def label_of(self, name: str) -> Label:
        """Return the label of an entry."""
        whole = f"{self.label.name}.{name}".lstrip(".")
        if self._is_dict or self._is_class:
            return Label(whole, self.label.module, name)
        return self.label._replace(name=whole)

    def label_of_change(self, content: dict[str, Any]) -> Label:
        """See `MutableObject.label_of_change`."""
        now = self.read()
        changed = (one for one in now | content if now.get(one, now) is not content.get(one, now))
        return next(map(self.label_of, changed), self.label)


class LibraryNamespace(Namespace):
    """The data in a module of a library; modules and functions come there when they are needed."""

    def read(self) -> dict[str, Any]:
        """See `MutableObject.read`."""
        found = super().read().items()
        return {n: one for n, one in found if not (callable(one) or isinstance(one, ModuleType))}


class _Cell(MutableObject):
    """A variable of a closure."""

    def read(self) -> list[Any]:
        return gc.get_referents(self.holder)

    def write(self, content: list[Any]) -> None:
        if content:
            self.holder.cell_contents = content[0]
        else:
            del self.holder.cell_contents


class _Generator(MutableObject):
    """A `random.Random`."""

    def read(self) -> object:
        return self.holder.getstate()

    def write(self, content: object) -> None:
        self.holder.setstate(content)


class _Cache(MutableObject):
    """That of `functools.cache`; it can only be emptied."""

    def read(self) -> int:
        return int(self.holder.cache_info().currsize)

    def write(self, content: int) -> None:
        self.holder.cache_clear()


class _Numbers(MutableObject):
    """An array or a generator of numpy."""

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
        self.can_be_written, self.is_endless = False, isinstance(holder, count)

    def read(self) -> tuple[object, ...]:
        parts = [self.holder, *gc.get_referents(self.holder)]
        step = getattr(getattr(self.holder, "gi_frame", None), "f_lasti", None)
        sizes = [length_hint(one, -1) for one in parts if not isinstance(one, type)]
        return parts, sizes, step, repr(self.holder)


#: Python adds or changes these by itself.
_KEPT_BY_PYTHON = frozenset({
    "__annotate_func__", "__annotations__", "__annotations_cache__", "__builtins__", "__loader__",
    "__orig_class__", "__slotnames__", "__spec__", "__warningregistry__", "_abc_impl",
    "_value2member_map_",
})  # fmt: skip


def places_of(value: Any, label: Label) -> Iterable[MutableObject]:
    """Yield the places of an object that is neither a module nor a class."""
    kind, names = type(value), {base.__name__ for base in type(value).__mro__}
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
    members = (one for base in bases for one in base.values())
    return (one for one in members if type(one) is MemberDescriptorType)


#: Its name in release 0.9.
Place = MutableObject
