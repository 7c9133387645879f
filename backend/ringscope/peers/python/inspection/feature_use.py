"""Detect whether a node uses `members`, `replicas` and `disk`. This decides which checks apply.

The class may declare its use. Otherwise a few peers are observed in a short trial run. A feature
also counts as used if its name occurs in code that the trial did not reach, because another
scenario may reach that code.
"""

import warnings
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from copy import deepcopy
from inspect import getattr_static, iscoroutine, signature
from random import Random
from types import FrameType
from typing import Any, NamedTuple

from ringscope.peers.python.inspection.mentions import Mentions
from ringscope.peers.python.inspection.tracing import silence, tracing
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import kind_name
from ringscope.support.user_classes import own_copies

_PEERS = range(1, 6)
_TICKS = 40
#: Maps each tick with client operations to the value to write. A workload may need either type.
_VALUES = {1: "1", 30: "1", 35: 1}
#: The trial ends after this many messages and handler calls, or after this many exceptions.
_MAX_CALLS = 3_000
_MAX_ERRORS = 10

#: The sender, target, kind and fields of a message in the trial.
type _Message = tuple[int, int, str, dict[str, Any]]


class FeatureUse(NamedTuple):
    """Which features of `Node` a class uses.

    Attributes:
        keeps_members: The node assigns `members` itself.
        uses_members: The node depends on `members`, directly or through `replicas`.
        uses_ring: The node calls `replicas`.
        uses_disk: The node reads or assigns `disk`.
        are_observed: False if the features were only guessed from names in the code.
        leaves_suspicion: The node only notes when it last heard from each member. Ringscope then
            shows a member as suspected after `T_FAIL` silent ticks.
        has_fixed_ring: The node has chosen that `replicas` uses all peers instead of `members`.
    """

    keeps_members: bool
    uses_members: bool
    uses_ring: bool
    uses_disk: bool
    are_observed: bool = True
    leaves_suspicion: bool = False
    has_fixed_ring: bool = False

    @classmethod
    def of(cls, uses: Iterable[str], are_observed: bool = True) -> "FeatureUse":
        """Create an instance from the names of the features that a node uses.

        The names are "members" (read), "members=" (assigned), "replicas", "disk" and "ages". The
        last means that the node notes when it last heard from each member, but sets no `suspects`.
        """
        found = set(uses)
        return cls(
            keeps_members="members=" in found,
            uses_members="members" in found or "replicas" in found,
            uses_ring="replicas" in found,
            uses_disk="disk" in found,
            are_observed=are_observed,
            leaves_suspicion="ages" in found,
        )


def features_of(
    cls: type[Node], members: Mapping[str, Any], operations: Iterable[str], mentions: Mentions
) -> FeatureUse:
    """Detect which features of `Node` the class `cls` uses, by running a few peers briefly.

    `members` has the attributes and methods of the class. A declaration among them, such as
    `uses_disk = True`, takes precedence. The user's code is executed, so it may modify shared
    state.
    """
    # If the node's own code uses such a name, it is not a declaration. Nodes for release 0.8 may do
    # so.
    names = [name for name in FeatureUse._fields[:4] if not mentions.has_name(name)]
    declared = {name: members[name] for name in names if type(members.get(name)) is bool}
    keeps = declared.get("keeps_members", "members=" in mentions.uses())

    def observe(keeps: bool) -> set[str]:
        trial = _Trial(members, operations, keeps)
        with silence(), suppress(Exception):  # A real run will report the error.
            trial.run(cls)
        return trial.uses

    seen = observe(keeps)
    if "members=" in seen and not keeps:
        keeps = True
        seen |= observe(keeps)
    executed: set[tuple[object, int]] = set()
    if not seen.issuperset(mentions.uses()):

        def on_line(frame: FrameType) -> None:
            executed.add((frame.f_code, frame.f_lineno))

        with tracing(mentions.is_in, on_line):
            observe(keeps)
    features = FeatureUse.of(seen | mentions.uses(executed))._replace(**declared)
    if not features.uses_ring:
        return features
    is_fixed = declared.get("uses_members") is False and not features.keeps_members
    return features._replace(uses_members=not is_fixed, has_fixed_ring=is_fixed)


class _Trial:
    """A short run that shows which features of `Node` a class uses.

    The network has no faults. Clients try each operation, and one peer crashes. `uses` collects the
    names of the features, in the form that `FeatureUse.of` takes.
    """

    def __init__(self, members: Mapping[str, Any], operations: Iterable[str], keeps: bool) -> None:
        self.uses: set[str] = set()
        self.members = members
        self._operations = operations
        self._keeps = keeps
        self.now = self.calls = self._errors = 0
        self.sent: list[_Message] = []

    def run(self, cls: type[Node]) -> None:
        watched = {name: self._watched(name) for name in ("members", "disk")}
        overrides = {name: prop for name, prop in watched.items() if name not in self.members}
        subclass = type(cls)(cls.__name__, (cls,), overrides)  # type: ignore[misc]
        peers = {peer: _TrialRunner(self, subclass, peer, self._keeps) for peer in _PEERS}
        for self.now in range(_TICKS):
            arrived = self.sent
            self.sent = []
            if self.now == _TICKS // 4:
                del peers[max(peers)]
            for peer, runner in peers.items():
                self._turn(peer, runner, arrived)
            if self._keeps and self._leaves_suspicion(peers[1].node):
                self.uses.add("ages")
        self._call(peers[1].handler("leave"))

    def _turn(self, peer: int, runner: "_TrialRunner", arrived: list[_Message]) -> None:
        runner.node.now = self.now
        if self.now == 0:
            self._call(runner.handler("__init__"))
            self._call(runner.handler("start"))
        elif self.now == _TICKS // 2:
            self._call(runner.handler("members_changed"))
        for sender, target, kind, fields in arrived:
            if target == peer:
                self._call(runner.handler(f"on_{kind}"), sender, **fields)
        if self.now in _VALUES and peer < 3:
            for name in self._operations:
                self._call_operation(runner.handler(name))
        for method, arguments in runner.due():
            self._call(method, *arguments)
        self._call(runner.handler("tick"))

    def _leaves_suspicion(self, node: Node) -> bool:
        """Return whether the node seems to store a tick for each member, but sets no `suspects`.

        Attributes are read directly, so that no user code runs and no use of `members` is recorded.
        """
        is_own = "members" in self.members
        members = getattr_static(node, "members") if is_own else vars(Node)["members"].__get__(node)
        has_ticks = isinstance(members, dict) and int in map(type, dict.values(members))
        may_have_ticks = has_ticks or isinstance(members, property)
        return may_have_ticks and getattr_static(node, "suspects", None) is None

    def _watched(self, name: str) -> property:
        slot = vars(Node)[name]

        def read(node: Node) -> object:
            self.uses.add(name)
            return slot.__get__(node)

        def write(node: Node, value: object) -> None:
            self.uses.add("members=" if name == "members" else name)
            slot.__set__(node, value)

        return property(read, write)

    def _call_operation(self, handler: Callable[..., object]) -> None:
        values = [_VALUES[self.now]] * len(signature(handler).parameters)
        self._call(handler, self.calls, *values[1:])

    def _call(self, handler: Callable[..., object] | None, /, *given: Any, **fields: Any) -> None:
        if handler and self.calls < _MAX_CALLS and self._errors < _MAX_ERRORS:
            self.calls += 1
            try:
                if iscoroutine(result := handler(*given, **fields)):
                    # A real run reports it.  We must not close it, as the node may have kept it.
                    with warnings.catch_warnings(action="ignore"):
                        del result
            except Exception, SystemExit:
                self._errors += 1


class _TrialRunner:
    """Runs one node in the short test run that shows which features its class uses."""

    def __init__(self, trial: _Trial, cls: type[Node], peer: int, keeps: bool) -> None:
        self._trial = trial
        self._peer = peer
        self._timers: dict[object, tuple[int, Any, tuple[Any, ...]]] = {}
        self.node = node = object.__new__(cls)
        given = {"_runner": self, "id": peer, "peers": list(_PEERS), "random": Random(peer)}
        given |= {"store": {}, "disk": {}, "members": {} if keeps else list(_PEERS)}
        for name, value in given.items():
            vars(Node)[name].__set__(node, value)
        for name, value in own_copies(trial.members).items():
            setattr(node, name, value)

    def __getattr__(self, name: str) -> Callable[..., None]:
        """Make every other runner method, such as `answer`, do nothing."""
        return lambda *arguments: None

    def handler(self, name: str) -> Any:
        member = self._trial.members.get(name)
        return member.__get__(self.node) if callable(member) else None

    def due(self) -> list[tuple[Any, tuple[Any, ...]]]:
        keys = [key for key, timer in self._timers.items() if timer[0] <= self._trial.now]
        return [self._timers.pop(key)[1:] for key in keys]

    def send(self, to: Any, kind: Any, fields: dict[str, Any]) -> None:
        trial = self._trial
        targets = sorted(to) if isinstance(to, Iterable) else [to]
        for peer in targets:
            trial.calls += 1
            if trial.calls > _MAX_CALLS:
                raise RuntimeError("the trial is over")
            trial.sent.append((self._peer, peer, kind_name(kind, trial.members), deepcopy(fields)))

    def set_timer(self, ticks: int, method: Any, arguments: tuple[Any, ...]) -> None:
        self._timers[method, repr(arguments)] = self._trial.now + ticks, method, arguments

    def cancel_timer(self, method: Any, arguments: tuple[Any, ...]) -> None:
        self._timers.pop((method, repr(arguments)), None)

    def replicas(self, key: str) -> Iterable[int]:
        self._trial.uses.add("replicas")
        return _PEERS[:3]
