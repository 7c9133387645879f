"""Whether an invariant was ever at stake: whether anything that it reads of a peer has changed.

It is put to stand-ins, which show each peer as it was after its first turn and note what is read.
While these places keep their values and the peers stay the same, it reads nothing else, so later
ticks only compare them.  Where that cannot be told, the invariant counts as at stake.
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
from typing import Any, TypeAlias, cast

from ringscope.nodes.claims import Claim
from ringscope.nodes.inspection.own_code import is_own
from ringscope.nodes.loading.code import NodeCode
from ringscope.nodes.loading.loop_guard import nested_code
from ringscope.nodes.node import Node
from ringscope.nodes.runner import NodeRunner
from ringscope.user_classes import closure_values
from ringscope.workloads.model_states import identity_of

#: The way from a node to a value: functions like `getattr`, each with its second argument.
_Place: TypeAlias = tuple[tuple[Callable[[Any, Any, Any], Any], Any], ...]

_MISSING = object()
_CONSTANTS = frozenset({int, bool, float, str, bytes, type(None)})
_DICTS = frozenset({dict, defaultdict, Counter, OrderedDict})
#: These change as time passes and peers start, whatever the code does.
_GIVEN = "id", "now", "peers"


class Stakes:
    """Watches the invariants of one run until their first change.

    at_stake: gets the number of each that has had one; those in it are not watched.
    unchanged: what each of the others reads, by its number; None: that has to be found out.
    """

    def __init__(self, code: NodeCode, at_stake: set[int]) -> None:
        self._code, self._at_stake = code, at_stake
        numbers = [number for number in range(len(code.invariants)) if number not in at_stake]
        self._external = {n: _external_state(code.invariants[n].function) for n in numbers}
        at_stake.update(number for number in numbers if self._external[number] is None)
        self.unchanged: dict[int, _Reads | None] = {n: None for n in numbers if n not in at_stake}
        self._firsts: dict[int, Node] = {}  # by peer
        self._running: list[NodeRunner] = []
        self._crashes = 0

    def check(
        self, running: list[NodeRunner], paused: Collection[int], crashed: Sequence[Node]
    ) -> bool:
        """Look at the nodes after a tick; return whether it is the first, or has changed any."""
        if not self.unchanged:
            return False
        is_first = not self._firsts
        if running != self._running or len(crashed) != self._crashes:
            self._running, self._crashes = running, len(crashed)
            self.unchanged = dict.fromkeys(self.unchanged)
            for node in (*(one.node for one in running), *crashed):
                if node.id not in self._firsts:
                    self._firsts[node.id] = _copy_of(node, self._code.class_state)
        changed = []
        for number, reads in self.unchanged.items():
            # This comes first, since an invariant that keeps a history must not be called again.
            first = self._external[number]
            if first and _external_state(self._code.invariants[number].function) != first:
                changed.append(number)
                continue
            if (
                reads is None
                or not reads.lasts
                or (reads.paused is not None and reads.paused != {*paused})
            ):
                reads = self.unchanged[number] = _Reads(self._firsts)
                nodes = [one.node for one in running]
                reads.learn(self._code.invariants[number], nodes, paused, crashed)
            if reads.have_changed():
                changed.append(number)
        for number in changed:
            del self.unchanged[number]
            self._at_stake.add(number)
        return is_first or bool(changed)


class _Changed(BaseException):
    """Ends a claim before it goes on with a value that the node no longer has."""


class _Reads:
    """What one invariant reads.  firsts: by peer, a copy of its node after its first turn.

    lasts: it reads no clock, and so the same in later ticks.
    paused: the peers that it was told are paused; None if it does not ask.
    """

    def __init__(self, firsts: dict[int, Node]) -> None:
        self.lasts, self._firsts, self._is_changed = True, firsts, False
        self.paused: set[int] | None = None
        #: By the id of a node and a place: that node, that place, and its first value.
        self._places: dict[tuple[int, _Place], tuple[Node, _Place, object]] = {}

    def learn(
        self, claim: Claim, nodes: list[Node], paused: Collection[int], crashed: Sequence[Node]
    ) -> None:
        """Put a claim to stand-ins of the nodes."""
        if not (nodes or claim.sees_crashes):
            return
        extras = claim.extras(paused, self._stand_ins(crashed))
        self.paused = {*paused} if claim.sees_pauses else None
        try:
            # What it prints was printed by the real call.  Threads would restore each other's None.
            with redirect_stdout(None) if sys.stdout else nullcontext():
                result = claim.function(self._stand_ins(nodes), **extras)
            self._is_changed |= not (result is None or result)
        except (Exception, SystemExit, _Changed):
            self._is_changed = True

    def _stand_ins(self, nodes: Iterable[Node]) -> list[Any]:
        return [_StandIn(self, node, (), self._firsts[node.id]) for node in nodes]

    def note(self, node: Node, place: _Place, first: object) -> None:
        """Watch a place from now on; raises `_Changed` unless it has its `first` value."""
        if (key := (id(node), place)) not in self._places:
            self._places[key] = node, place, first
            if _any_changed([self._places[key]]):
                raise _Changed

    def show(self, node: Node, place: _Place, first: object) -> object:
        """Return the value of a place, or a stand-in if a part of it may be all that is read."""
        stand_in = _stand_in_for(cast(type, type(first)))
        if stand_in is None:
            self.note(node, place, first)
            return first
        self.note(node, (*place, (_type_of, None)), type(first))
        return stand_in(self, node, place, first)

    def have_changed(self) -> bool:
        """Return whether a place has another value than at first."""
        return self._is_changed or _any_changed(self._places.values())


def _any_changed(places: Iterable[tuple[Any, _Place, object]]) -> bool:
    try:
        for value, place, first in places:
            for get, name in place:
                value = get(value, name, _MISSING)
            is_equal = value is first or (value == first) is True
            if not is_equal and identity_of(value) != identity_of(first):
                return True
    except Exception:  # a place may now lie within something else, and a value may be anything
        return True
    return False


def _type_of(value: object, *_: object) -> type:
    return type(value)


class _StandIn:
    """Stands for a node, or for an object at a `place` of it, whose `first` state it shows."""

    __slots__ = ("_of_",)

    def __init__(self, reads: _Reads, node: Node, place: _Place, first: Any) -> None:
        self._of_ = reads, node, place, first

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return type(self._of_[3])

    def __getattr__(self, name: str) -> Any:
        reads, node, place, first = self._of_
        if not place and name in _GIVEN:
            reads.lasts &= name != "now"
            return getattr(node, name)
        member = getattr(type(first), name, None)
        if isinstance(member, FunctionType | property) and _is_bound(first, name):
            return member.__get__(self, type(first))
        value = reads.show(node, (*place, (getattr, name)), getattr(first, name, _MISSING))
        if value is _MISSING:
            raise AttributeError(name)
        return value


def _is_bound(value: object, name: str) -> bool:
    """Return whether a function of its class is no static method, and no attribute hides it."""
    return getattr_static(value, name) is getattr(type(value), name)


class _Value(_StandIn):
    """Stands for an object within a node; an operator reads all of it."""

    __slots__ = ()

    def _whole_(self) -> Any:
        reads, node, place, first = self._of_
        reads.note(node, place, first)
        return first


def _of_whole(function: Callable[..., Any]) -> Callable[..., Any]:
    return lambda *some: function(
        *(one._whole_() if isinstance(one, _Value) else one for one in some)
    )


for _one in (bool, len, iter, hash, repr, str, format, reversed):
    setattr(_Value, f"__{_one.__name__}__", _of_whole(_one))
for _name in ("eq", "ne", "lt", "le", "gt", "ge", "or"):
    setattr(_Value, f"__{_name}__", _of_whole(getattr(operator, f"__{_name}__")))


class _Dict(_Value):
    """Stands for a dict, such as the disk, of which a claim may read only some keys."""

    __slots__ = ()

    def get(self, key: object, default: object = None) -> object:
        reads, node, place, first = self._of_
        value = reads.show(node, (*place, (dict.get, key)), first.get(key, _MISSING))
        return default if value is _MISSING else value

    def __getitem__(self, key: object) -> object:
        return self.get(key, self._of_[3][key])

    def __contains__(self, key: object) -> bool:
        return self.get(key, _MISSING) is not _MISSING

    def __getattr__(self, name: str) -> Any:
        return getattr(self._whole_(), name)


@lru_cache(maxsize=256)
def _stand_in_for(cls: type) -> type[_Value] | None:
    if issubclass(cls, Node):
        raise TypeError("what is read of a real node cannot be seen")
    if cls in _DICTS:
        return _Dict
    is_record = is_own(cls.__module__) and not issubclass(cls, Enum | Sized | Number | type)
    return _Value if is_record or cls is SimpleNamespace else None


def _copy_of(node: Node, class_state: Iterable[str]) -> Node:
    """Return a node with copies of the values of `node`; one that has none is like no other."""
    twin = object.__new__(type(node))
    for name in (*class_state, *vars(node), "disk", "members", "store"):
        if type(value := getattr(node, name, _MISSING)) not in _CONSTANTS:
            try:
                value = deepcopy(value, {id(node): node}) if value is not _MISSING else value
            except Exception:  # a node may hold anything, such as a generator
                value = object()
        if name in Node.__slots__:
            object.__setattr__(twin, name, value)
        else:
            vars(twin)[name] = value
    return twin


def _external_state(function: Any) -> list[object] | None:
    """Return the contents of the containers outside the nodes that an invariant uses.

    An invariant may keep a history in one, but most are constants.  The result can be compared with
    a later one.  It is None if the containers cannot be found or compared.
    """
    if not isinstance(function := unwrap(getattr(function, "__func__", function)), FunctionType):
        return None
    global_names, all_names = _names_in(function.__code__)
    values = [function.__globals__.get(name) for name in global_names]
    values += closure_values(function)
    values += [vars(cls).get(name) for cls in values if isinstance(cls, type) for name in all_names]
    values += function.__defaults__ or ()
    containers = [value for value in values if isinstance(value, list | dict | set | deque)]
    try:
        return [identity_of(container) for container in containers]
    except Exception:  # A container may hold anything.
        return None


@lru_cache(maxsize=64)
def _names_in(function: CodeType) -> tuple[list[str], list[str]]:
    """Return the global names that a function reads, and all its names, including attributes."""
    codes = [*nested_code(function)]
    instructions = (instruction for code in codes for instruction in get_instructions(code))
    global_names = {step.argval for step in instructions if step.opname == "LOAD_GLOBAL"}
    return sorted(global_names), sorted({name for code in codes for name in code.co_names})
