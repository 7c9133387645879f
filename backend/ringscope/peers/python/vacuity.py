"""Detect invariants that hold vacuously, because nothing they read ever changes.

For example, "there is at most one leader" proves nothing in a run where no peer ever changes its
role. Reports give such an invariant the status `never at stake`. An invariant is *exercised* once
any value that it reads from a node has changed.

1. Each node is copied after its first turn. This copy is its *baseline*.
2. The invariant is called an extra time, with proxies instead of nodes. The proxies return baseline
   values and record which paths were read, such as `node.disk["term"]`.
3. After each tick, the recorded paths are compared with the live nodes. As long as they are equal,
   the invariant would read the same paths again, so step 2 does not have to be repeated.

When in doubt, for example if the invariant does something that the proxies do not support, it
counts as exercised. So does an invariant whose name says that something never happens.
"""

import operator
import sys
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Collection, Iterable, Sequence, Sized
from contextlib import nullcontext, redirect_stdout
from copy import deepcopy
from dis import get_instructions
from enum import Enum
from functools import lru_cache
from inspect import getattr_static, unwrap
from numbers import Number
from types import CodeType, FunctionType, SimpleNamespace
from typing import Any, cast

from ringscope.peers.python.conditions import NodeCondition
from ringscope.peers.python.inspection.own_code import is_own
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.loop_guard import nested_code
from ringscope.peers.python.node import Node
from ringscope.peers.python.runner import NodeRunner
from ringscope.support.user_classes import closure_values
from ringscope.workloads.model_states import identity_of

#: The steps from a node to one of its values. Each is applied as `getter(value, key, default)`. For
#: example, `node.disk["term"]` is `((getattr, "disk"), (dict.get, "term"))`.
type _Path = tuple[tuple[Callable[[Any, Any, Any], Any], Any], ...]

_MISSING = object()
_IMMUTABLE_TYPES = frozenset({int, bool, float, str, bytes, type(None)})
_DICT_TYPES = frozenset({dict, defaultdict, Counter, OrderedDict})
#: The simulator sets these attributes, so a change in them says nothing about the user's code.
_SIMULATOR_ATTRIBUTES = "id", "now", "peers"


class VacuityTracker:
    """Finds the invariants that prove nothing in a run, because the values they read never change.

    An invariant is *exercised* once such a value changes. Invariants are identified by their index
    in `code.invariants`.

    Args:
        exercised: Indexes of the exercised invariants. The tracker adds to this set and skips the
            invariants already in it, so a failure search can share one set between runs.

    Attributes:
        unchanged: Maps each invariant that is not exercised yet to a record of what it reads, or to
            None if that has to be recorded at the next `check`.
    """

    def __init__(self, code: NodeCode, exercised: set[int]) -> None:
        self._code = code
        self._exercised = exercised
        exercised.update(
            index for index, invariant in enumerate(code.invariants) if invariant.never_happens
        )
        indexes = [index for index in range(len(code.invariants)) if index not in exercised]
        self._external = {n: _external_state(code.invariants[n].function) for n in indexes}
        exercised.update(index for index in indexes if self._external[index] is None)
        self.unchanged: dict[int, _ReadSet | None] = {
            n: None for n in indexes if n not in exercised
        }
        self._baselines: dict[int, Node] = {}  # Keyed by peer number.
        self._running: list[NodeRunner] = []
        self._crash_count = 0

    def check(
        self, running: list[NodeRunner], paused: Collection[int], crashed: Sequence[Node]
    ) -> bool:
        """Find the invariants for which a value that they read has changed. Call this every tick.

        They are removed from `self.unchanged`. Returns whether that dict should be reported: on the
        first call and after a removal, unless it was already empty.
        """
        if not self.unchanged:
            return False
        is_first_call = not self._baselines
        if running != self._running or len(crashed) != self._crash_count:
            self._on_peers_changed(running, crashed)
        newly_exercised = []
        for index, reads in self.unchanged.items():
            # This comes first, since an invariant that keeps a history must not be called again.
            baseline = self._external[index]
            if baseline and _external_state(self._code.invariants[index].function) != baseline:
                newly_exercised.append(index)
                continue
            has_other_pauses = reads and reads.paused is not None and reads.paused != set(paused)
            if reads is None or not reads.is_reusable or has_other_pauses:
                reads = self.unchanged[index] = _ReadSet(self._baselines)
                nodes = [runner.node for runner in running]
                reads.record(self._code.invariants[index], nodes, paused, crashed)
            if reads.has_changed():
                newly_exercised.append(index)
        for index in newly_exercised:
            del self.unchanged[index]
            self._exercised.add(index)
        return is_first_call or bool(newly_exercised)

    def _on_peers_changed(self, running: list[NodeRunner], crashed: Sequence[Node]) -> None:
        # A peer has started or stopped. The invariants get different arguments, so their read sets
        # are out of date. A restarted peer keeps its original baseline.
        self._running = running
        self._crash_count = len(crashed)
        self.unchanged = dict.fromkeys(self.unchanged)
        nodes = [runner.node for runner in running]
        for node in (*nodes, *crashed):
            if node.id not in self._baselines:
                self._baselines[node.id] = _copy_node(node, self._code.class_state)


class _ValueChanged(BaseException):
    """Stops the recording of an invariant's reads early, since one changed value is enough.

    This is a `BaseException` so that `except Exception` in the user's code does not catch it.
    """


class _ReadSet:
    """Records which values one invariant reads from the nodes, and what they were initially.

    Attributes:
        is_reusable: False if the invariant reads `node.now`. It may then read other values in a
            later tick, so it has to be recorded again after every tick.
        paused: The invariant's `paused` argument, or None if it has no such parameter.
    """

    def __init__(self, baselines: dict[int, Node]) -> None:
        self.is_reusable = True
        self._baselines = baselines
        self._is_changed = False
        self.paused: set[int] | None = None
        #: Maps (id(node), path) to (live node, path, baseline value).
        self._paths: dict[tuple[int, _Path], tuple[Node, _Path, object]] = {}

    def record(
        self,
        invariant: NodeCondition,
        nodes: list[Node],
        paused: Collection[int],
        crashed: Sequence[Node],
    ) -> None:
        """Call `invariant` with proxies for the nodes, and record what it reads.

        If the invariant is false or raises an exception, `has_changed` returns True from then on.
        """
        if not (nodes or invariant.sees_crashes):
            return
        extras = invariant.extras(paused, self._make_proxies(crashed))
        self.paused = set(paused) if invariant.sees_pauses else None
        try:
            # Discard the output, which the real call has already printed. If stdout is None,
            # another thread is in this block; redirecting again could leave it None for good.
            with redirect_stdout(None) if sys.stdout else nullcontext():
                result = invariant.function(self._make_proxies(nodes), **extras)
            # An invariant that only uses `assert` returns None when it holds.
            if result is not None and not result:
                self._is_changed = True
        except Exception, SystemExit, _ValueChanged:
            self._is_changed = True

    def _make_proxies(self, nodes: Iterable[Node]) -> list[Any]:
        return [_Proxy(self, node, (), self._baselines[node.id]) for node in nodes]

    def add(self, node: Node, path: _Path, baseline: object) -> None:
        """Record that the value at `path` in `node` was read. Its initial value is `baseline`.

        On the first read, raise `_ValueChanged` if the current value differs from `baseline`.
        """
        if (key := (id(node), path)) not in self._paths:
            self._paths[key] = node, path, baseline
            if _any_changed([self._paths[key]]):
                raise _ValueChanged

    def read(self, node: Node, path: _Path, baseline: object) -> object:
        """Record that the invariant reads a value of `node`, and return what it should see.

        `path` locates the value, such as `disk["term"]`. The invariant sees the initial value,
        `baseline`. A dict or a user's object is wrapped, to record which of its parts are read.
        """
        proxy_class = _find_proxy_class(cast(type, type(baseline)))
        if proxy_class is None:
            self.add(node, path, baseline)
            return baseline
        self.add(node, (*path, (_get_type, None)), type(baseline))
        return proxy_class(self, node, path, baseline)

    def has_changed(self) -> bool:
        """Return whether a value that the invariant reads has changed, or recording has failed."""
        return self._is_changed or _any_changed(self._paths.values())


def _any_changed(reads: Iterable[tuple[Any, _Path, object]]) -> bool:
    try:
        for value, path, baseline in reads:
            for getter, key in path:
                value = getter(value, key, _MISSING)
            # `==` may return an array, or be false for a copy of an object without `__eq__`. In
            # both cases `identity_of`, which is slower, compares the contents.
            is_equal = value is baseline or (value == baseline) is True
            if not is_equal and identity_of(value) != identity_of(baseline):
                return True
    except Exception:  # The path may no longer exist, and the user's `__eq__` may raise anything.
        return True
    return False


def _get_type(value: object, *_: object) -> type:
    return type(value)


class _Proxy:
    """Shows an invariant the initial state of a node (or of a part), and records what it reads."""

    # One slot with an unusual name, so that it does not hide an attribute of the user's class.
    __slots__ = ("_of_",)

    def __init__(self, reads: _ReadSet, node: Node, path: _Path, baseline: Any) -> None:
        self._of_ = reads, node, path, baseline

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return type(self._of_[3])

    def __getattr__(self, name: str) -> Any:
        reads, node, path, baseline = self._of_
        if not path and name in _SIMULATOR_ATTRIBUTES:
            if name == "now":
                reads.is_reusable = False
            return getattr(node, name)
        member = getattr(type(baseline), name, None)
        if isinstance(member, FunctionType | property) and _binds_to_instance(baseline, name):
            # Bind methods and properties to the proxy, so that their reads are recorded too.
            return member.__get__(self, type(baseline))
        value = reads.read(node, (*path, (getattr, name)), getattr(baseline, name, _MISSING))
        if value is _MISSING:
            raise AttributeError(name)
        return value


def _binds_to_instance(value: object, name: str) -> bool:
    """Return whether `value.name` is an ordinary method or property of its class.

    It is not if it is a static method, or if an instance attribute hides it.
    """
    return getattr_static(value, name) is getattr(type(value), name)


class _ObjectProxy(_Proxy):
    """Records reads of an object in a node. `==`, `len` and so on count as reading all of it."""

    __slots__ = ()

    def _read_all_(self) -> Any:
        reads, node, path, baseline = self._of_
        reads.add(node, path, baseline)
        return baseline


def _unwrap_arguments(function: Callable[..., Any]) -> Callable[..., Any]:
    return lambda *args: function(
        *(arg._read_all_() if isinstance(arg, _ObjectProxy) else arg for arg in args)
    )


# Python looks up special methods on the class, so `__getattr__` cannot forward them.
for _builtin in (bool, len, iter, hash, repr, str, format, reversed):
    setattr(_ObjectProxy, f"__{_builtin.__name__}__", _unwrap_arguments(_builtin))
for _name in ("eq", "ne", "lt", "le", "gt", "ge", "or"):
    setattr(_ObjectProxy, f"__{_name}__", _unwrap_arguments(getattr(operator, f"__{_name}__")))


class _DictProxy(_ObjectProxy):
    """A proxy for a dict. `get`, `[]` and `in` read one key, and other methods read all keys."""

    __slots__ = ()

    def get(self, key: object, default: object = None) -> object:
        reads, node, path, baseline = self._of_
        value = reads.read(node, (*path, (dict.get, key)), baseline.get(key, _MISSING))
        return default if value is _MISSING else value

    def __getitem__(self, key: object) -> object:
        # Indexing the baseline raises KeyError, or gives the default of a defaultdict or Counter.
        return self.get(key, self._of_[3][key])

    def __contains__(self, key: object) -> bool:
        return self.get(key, _MISSING) is not _MISSING

    def __getattr__(self, name: str) -> Any:
        return getattr(self._read_all_(), name)


@lru_cache(maxsize=256)
def _find_proxy_class(cls: type) -> type[_ObjectProxy] | None:
    """Return the wrapper class that records which keys or fields of a `cls` value are read.

    Returns None for types such as lists, where any read counts as a read of the whole value.
    """
    if issubclass(cls, Node):
        # `_ReadSet.record` catches this and counts the invariant as exercised.
        raise TypeError(
            "this value is a node, so Ringscope cannot record which of its attributes the "
            "invariant reads"
        )
    if cls in _DICT_TYPES:
        return _DictProxy
    is_record = is_own(cls.__module__) and not issubclass(cls, Enum | Sized | Number | type)
    return _ObjectProxy if is_record or cls is SimpleNamespace else None


def _copy_node(node: Node, class_state: Iterable[str]) -> Node:
    """Return a deep copy of `node`, including the class attributes named in `class_state`.

    A value that cannot be copied is replaced by a new object, which equals no later value.
    """
    clone = object.__new__(type(node))
    for name in (*class_state, *vars(node), "disk", "members", "store"):
        value = getattr(node, name, _MISSING)
        if value is not _MISSING and type(value) not in _IMMUTABLE_TYPES:
            try:
                value = deepcopy(value, {id(node): node})
            except Exception:  # For example, a generator cannot be copied.
                value = object()
        if name in Node.__slots__:
            object.__setattr__(clone, name, value)
        else:
            vars(clone)[name] = value
    return clone


def _external_state(function: Any) -> list[object] | None:
    """Return a snapshot of the containers outside the nodes that the invariant `function` uses.

    Comparing two snapshots shows whether it keeps a history, for example in a global list. Returns
    None if the containers cannot be found or compared.
    """
    function = unwrap(getattr(function, "__func__", function))
    if not isinstance(function, FunctionType):
        return None
    global_names, all_names = _names_in(function.__code__)
    values = [function.__globals__.get(name) for name in global_names]
    values += closure_values(function)
    values += [vars(cls).get(name) for cls in values if isinstance(cls, type) for name in all_names]
    values += function.__defaults__ or ()
    values += (function.__kwdefaults__ or {}).values()
    containers = [value for value in values if isinstance(value, list | dict | set | deque)]
    try:
        return [identity_of(container) for container in containers]
    except Exception:  # A container may hold anything.
        return None


@lru_cache(maxsize=64)
def _names_in(function: CodeType) -> tuple[list[str], list[str]]:
    """Return the global names that a function reads, and all its names, including attributes."""
    codes = list(nested_code(function))
    instructions = (instruction for code in codes for instruction in get_instructions(code))
    global_names = {step.argval for step in instructions if step.opname == "LOAD_GLOBAL"}
    return sorted(global_names), sorted({name for code in codes for name in code.co_names})
