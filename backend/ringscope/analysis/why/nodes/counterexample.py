"""Find a small set of peers and values that makes a user's condition false.

A `NodeCondition` is an invariant or a liveness condition. It is arbitrary code, so we can
only observe it:

1. It is called with proxies instead of nodes, which record the attributes that it reads.
2. For an invariant, we hide peers, dict keys, set elements and fields while it stays false.
3. Hiding can itself break an invariant, such as one that counts a majority. To rule that out, we
   hide the same things one tick earlier, and check that the invariant is still true there.

A liveness condition may never have been true. Then we look for a large group of peers for which it
is true, and blame the others.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from inspect import ismethod
from types import MethodType
from typing import Any, NamedTuple, cast

from ringscope.analysis.why.causes import merge_facts
from ringscope.analysis.why.facts.code import ValuesHeld
from ringscope.analysis.why.minimal_causes import fewest
from ringscope.analysis.why.nodes.state import fields_of
from ringscope.peers.python.attributes import attributes_of
from ringscope.peers.python.conditions import NodeCondition
from ringscope.peers.python.inspection.own_code import is_own
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import SHOWN_CHARACTERS, describe, shorten
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.node_conditions import refute, without_overdue
from ringscope.simulation.hosts.node_host import NodeHost
from ringscope.simulation.rerun import Rerun, RerunCache

#: Displayed values by variable or entry, such as `role`, `chosen['x']` or `log[4:]`.
type Values = Mapping[str, str]
#: The dict keys and set elements that stay visible. None means that nothing is hidden.
type _Kept = Collection[object] | None

#: Keys are hidden in dicts that are nested up to this many levels deep.
_DEPTH = 4
#: If there are more peers or keys than this, none are hidden, because it would take too long.
_MAX_TRIED = 500
#: The most peers, or groups of peers with equal values, that an explanation shows.
_NAMED = 6


class ValueChange(NamedTuple):
    """A change of the variables of `peer` that a user's invariant or liveness condition reads.

    `old` and `new` map labels such as `role` to values. `old` is None if the peer had just started.
    `sets` gives the set that a label refers to, as in `{"3 in votes": "votes"}`.
    """

    tick: int
    peer: int
    old: Values | None
    new: Values
    sets: Mapping[str, str]

    def as_fact(self) -> ValuesHeld:
        """Describe the change for the user: the peer's new values, and the entries it lost."""
        old = self.old or {}
        new = {name: value for name, value in self.new.items() if old.get(name) != value}
        return ValuesHeld(
            self.tick, (self.peer,), new, [label for label in old if label not in self.new]
        )


class Counterexample(NamedTuple):
    """The peers and values for which an invariant or liveness condition is false after `tick`.

    Attributes:
        values: The relevant values of running peers, by peer.
        changes: The changes that led to these values, in order of time.
        remains: A (peer, values at the crash) pair for each crash that is relevant.
    """

    tick: int
    values: Mapping[int, Values]
    changes: Sequence[ValueChange]
    remains: Sequence[tuple[int, Values]] = ()

    @property
    def peers(self) -> list[int]:
        """All peers in the counterexample, whether they are running or have crashed."""
        return list(dict.fromkeys([*self.values, *(peer for peer, _ in self.remains)]))

    def held(self) -> list[ValuesHeld]:
        """Describe the variables that make the condition false, in at most `_NAMED` items.

        Each item covers one peer, or several peers with equal values.
        """
        at_crash = [(peer, values, True) for peer, values in self.remains]
        running = [(peer, values, False) for peer, values in self.values.items()]
        every = at_crash + running
        labels = dict.fromkeys(label for _, values, _ in every for label in values)
        if not labels:
            return []
        facts = []
        for peer, values, is_at_crash in every:
            missing = [label for label in labels if label not in values]
            facts.append(ValuesHeld(self.tick, (peer,), values, missing, is_at_crash))
        return merge_facts(facts)[:_NAMED]

    def last_changes(self, most: int) -> list[ValueChange]:
        """Return the last `most` variable changes of each of `self.peers[:_NAMED]`, by tick."""
        last = []
        for peer in self.peers[:_NAMED]:
            last += [change for change in self.changes if change.peer == peer][-most:]
        return sorted(last, key=lambda change: (change.tick, change.peer))


def find_counterexample(
    rerun: Rerun, condition: NodeCondition, tick: int, was_true: bool
) -> Counterexample:
    """Return the peers and values for which `condition` is false after `tick`.

    Set `was_true` for an invariant, which was still true after the previous tick. Then the result
    is narrowed down to the peers and keys that turn it false.
    """
    after = _Scene(condition, _cluster_after(rerun, tick), tick, was_true)
    peers = list(after.nodes)
    kept = None
    error = after.refute(peers, kept)
    # The condition behaves differently with proxies, so show all attributes of all peers.
    if error is None or (error and error != after.refute_directly()):
        names = after.all_attributes()
    else:
        if was_true and tick > 0:
            before = _Scene(condition, _cluster_after(rerun, tick - 1), tick - 1, was_true)
            peers, kept = _narrow(before, after, error)
        elif not was_true:
            peers = _find_unsatisfied(after)
        # What a liveness condition reads of all peers is shown, since it may compare them.
        after.refute(peers if was_true else list(after.nodes), kept)
        names = after.attributes_to_show()
    view = _View(names, kept, [after.nodes[peer] for peer in peers])
    values = {peer: view.values(after.nodes[peer]) for peer in peers if peer > 0}
    remains = [(after.nodes[peer].id, view.values(after.nodes[peer])) for peer in peers if peer < 0]
    found = Counterexample(tick, values, (), remains)
    return found._replace(changes=list(_changes(rerun, view, found.peers[:_NAMED], tick)))


class _Scene:
    """The nodes after one tick, on which a user's invariant or liveness condition can be tested.

    Attributes:
        nodes: The running nodes, by peer. If the condition also takes crashed nodes, they are
            included with the keys -1, -2 and so on.
        read: The node attributes that the condition read when `refute` last tested it, by name.
    """

    def __init__(
        self, condition: NodeCondition, cluster: Cluster, tick: int, is_invariant: bool
    ) -> None:
        host = _host(cluster)
        self._condition = condition
        self._code = host.code
        self._is_invariant = is_invariant
        paused = self._paused = cluster.active_faults.paused_or_slowed_peers(tick)
        running = [runner for runner in host.nodes if runner.is_running]
        if is_invariant and not condition.sees_pauses:
            running = without_overdue(tick, running, paused)
        self.nodes = {runner.node.id: runner.node for runner in running}
        if condition.sees_crashes:
            self.nodes |= {
                -number: node for number, node in enumerate(host.condition_checker.crashed, 1)
            }
        self.read: dict[str, list[object]] = {}

    def refute_directly(self) -> str | None:
        """Test the user's condition on the real nodes. Return None if true, else "" or an error."""
        return self._evaluate(self.nodes)

    def refute(self, peers: Sequence[int], kept: _Kept) -> str | None:
        """Test the user's invariant or liveness condition on the nodes of `peers` only.

        In their dicts and sets it sees only the keys in `kept`, or all keys if that is None.
        Returns None if the condition holds. Otherwise returns an error message, or "" if it is
        simply false.
        """
        self.read = defaultdict(list)
        visible = (peer for peer in sorted(peers, key=abs) if peer in self.nodes)
        return self._evaluate(
            {peer: _NodeProxy(self.nodes[peer], kept, self.read) for peer in visible}
        )

    def all_attributes(self) -> list[str]:
        names = (name for node in self.nodes.values() for name in attributes_of(node))
        return list(dict.fromkeys(names))

    def attributes_to_show(self) -> list[str]:
        """Return the attributes in `read`, but private ones only if there are no others."""
        names = [name for name in self.read if name != "id"]
        public = [name for name in names if not name.startswith("_")]
        return public or names

    def _evaluate(self, nodes: Mapping[int, Any]) -> str | None:
        running = [node for peer, node in nodes.items() if peer > 0]
        extras = self._condition.extras(self._paused, (nodes[peer] for peer in nodes if peer < 0))
        return refute(self._code, self._condition, running, extras, self._is_invariant)


class _NodeProxy:
    """A proxy that logs reads of a node's attributes, and limits dicts and sets to `kept` keys."""

    def __init__(self, node: Node, kept: _Kept, read: dict[str, list[object]]) -> None:
        self.__node = node
        self.__kept = kept
        self.__read = read

    def __getattr__(self, name: str) -> object:
        value = getattr(self.__node, name)
        if ismethod(value) and value.__self__ is self.__node:
            return MethodType(value.__func__, self)
        if not callable(value):
            self.__read[name].append(value)
        return value if self.__kept is None else _hide_other_keys(value, self.__kept)


def _narrow(before: _Scene, after: _Scene, error: str) -> tuple[list[int], _Kept]:
    """Find a few peers, and a few keys of their dicts and sets, that suffice to break an invariant.

    If it sees nothing else, the invariant must still hold in `before` and fail with `error` in
    `after`. Returns (peers, keys), where None instead of the keys means no restriction.
    """

    def shows(peers: Sequence[int], kept: _Kept) -> bool:
        return after.refute(peers, kept) == error and before.refute(peers, kept) is None

    peers = list(after.nodes)
    if len(peers) <= _MAX_TRIED:
        peers = fewest(lambda group: bool(group) and shows(group, None), peers) or peers
    after.refute(peers, None)
    read_values = [value for group in after.read.values() for value in group]
    keys = list(dict.fromkeys(key for value in read_values for key in _keys(value)))
    if not keys or len(keys) > _MAX_TRIED or shows(peers, ()):
        return peers, None
    needed = fewest(lambda group: shows(peers, set(group)), keys)
    return peers, set(needed) if needed else None


def _find_unsatisfied(scene: _Scene) -> list[int]:
    """Return the peers to blame for a false liveness condition, or all peers if that is unclear.

    The condition takes a list of nodes. We start with the peers that satisfy it alone, add the
    others one by one, and blame those that make it false. This works for "every peer has had its
    turn", but not for "there is a leader", which may be true for no peer.
    """
    everyone = list(scene.nodes)
    if len(everyone) > _MAX_TRIED:
        return everyone
    running = [peer for peer in everyone if peer > 0]
    crashed = [peer for peer in everyone if peer < 0]

    def is_true_for(peers: Sequence[int]) -> bool:
        return scene.refute([*peers, *crashed], None) is None

    satisfied = [peer for peer in running if is_true_for([peer])]
    if not (satisfied and is_true_for(satisfied)):
        return everyone
    unsatisfied: list[int] = []
    for peer in [peer for peer in running if peer not in satisfied]:
        # In "all follow one leader", a follower is right only together with its leader.
        if is_true_for([*satisfied, peer]):
            satisfied.append(peer)
        else:
            unsatisfied.append(peer)
    return [*unsatisfied, *crashed]


class _Field(NamedTuple):
    """The name of an object's field, which can be hidden like a key of a dict."""

    name: str


def _holds_containers(value: object) -> bool:
    """Return whether `value` is a plain object of the user's that groups dicts, lists or sets."""
    classes = type(value).__mro__[:-1]  # The last one is `object`.
    if not all(is_own(cls.__module__) for cls in classes):
        return False
    return any(isinstance(field, dict | list | set) for field in fields_of(value).values())


def _keys(value: object, depth: int = _DEPTH) -> Iterator[object]:
    if isinstance(value, set | frozenset):
        yield from sorted(value, key=describe)
    elif isinstance(value, dict) and depth:
        for key, item in value.items():
            yield from (key, *_keys(item, depth - 1))
    elif depth and _holds_containers(value):
        for name, item in fields_of(value).items():
            yield from (_Field(name), *_keys(item, depth - 1))


def _hide_other_keys(value: Any, kept: Collection[object], depth: int = _DEPTH) -> object:
    if isinstance(value, set | frozenset):
        return value.intersection(kept)
    if depth and _holds_containers(value):
        part = object.__new__(type(value))
        for name, item in fields_of(value).items():
            if _Field(name) in kept:
                object.__setattr__(part, name, _hide_other_keys(item, kept, depth - 1))
        return part
    if not (isinstance(value, dict) and depth):
        return value
    smaller = copy(value)  # Copy and clear, so that a defaultdict stays a defaultdict.
    smaller.clear()
    for key, item in value.items():
        if key in kept:
            smaller[key] = _hide_other_keys(item, kept, depth - 1)
    return smaller


class _View:
    """Formats the attributes `names` of a node for display.

    Unless `kept` is None, dicts and sets show only the keys in it. A long list is shown from the
    first index at which it differs between `nodes`.

    The attribute `sets` gives the set that a label refers to, as in `{"3 in votes": "votes"}`.
    """

    def __init__(self, names: Sequence[str], kept: _Kept, nodes: Sequence[Node]) -> None:
        self._names = names
        self._kept = kept
        self.sets: dict[str, str] = {}
        self._starts = {name: _first_difference([_get(n, name) for n in nodes]) for name in names}

    def values(self, node: Node) -> Values:
        """Return the current values of `node` as text, by variable or entry."""
        found: dict[str, str] = {}
        for name in self._names:
            value = _get(node, name)
            start = self._starts[name]
            if start and isinstance(value, list | tuple):
                name = f"{name}[{start}:]"
                value = value[start:]
            if value is not _MISSING:
                found |= self._entries(name, value, _DEPTH)
        return found

    def _entries(self, name: str, value: object, depth: int) -> Iterator[tuple[str, str]]:
        kept = self._kept
        if kept is not None and isinstance(value, dict) and depth:
            for key, item in value.items():
                if key in kept:
                    yield from self._entries(f"{name}[{describe(key)}]", item, depth - 1)
        elif kept is not None and depth and _holds_containers(value):
            for field, item in fields_of(value).items():
                if _Field(field) in kept:
                    yield from self._entries(f"{name}.{field}", item, depth - 1)
        elif kept is not None and isinstance(value, set | frozenset):
            names = [f"{describe(element)} in {name}" for element in value if element in kept]
            for variable in sorted(names):
                self.sets[variable] = name
                yield variable, ""
        else:
            yield name, shorten(describe(value, max_length=SHOWN_CHARACTERS))


_MISSING = object()


def _get(node: Node, name: str) -> object:
    try:
        return getattr(node, name)
    except Exception:  # A property may raise anything if it is read too early.
        return attributes_of(node).get(name, _MISSING)


def _first_difference(lists: Sequence[Any]) -> int:
    """Return the first index at which the lists differ.

    Returns 0 if they are equal, are not all lists or tuples, or are short enough to show whole.
    """
    if len(lists) < 2 or not all(isinstance(items, list | tuple) for items in lists):
        return 0
    if all(
        len(describe(items, max_length=SHOWN_CHARACTERS)) <= SHOWN_CHARACTERS // 2
        for items in lists
    ):
        return 0
    for index, column in enumerate(zip(*lists, strict=False)):
        if len(set(map(describe, column))) > 1:
            return index
    lengths = set(map(len, lists))
    return min(lengths) if len(lengths) > 1 else 0


def _changes(rerun: Rerun, view: _View, peers: Sequence[int], last: int) -> Iterator[ValueChange]:
    """Compute the run up to tick `last`, and yield each change of what `view` shows of `peers`."""
    # A restart replaces the node of a peer. Then the values of the old node no longer count.
    last_node: dict[int, Node] = {}
    last_values: dict[int, Values] = {}
    crashes = 0
    for tick in replace(rerun, cache=RerunCache()).ticks(last + 1):
        host = _host(tick.cluster)
        # If a peer crashes inside a handler, its last change is visible only in the crashed node.
        for node in host.condition_checker.crashed[crashes:]:
            if node.id in peers:
                old = last_values.get(node.id)
                new = view.values(node)
                if new != (old or {}):
                    yield ValueChange(tick.number, node.id, old, new, view.sets)
        crashes = len(host.condition_checker.crashed)
        runners = host.nodes
        for peer in peers:
            if peer <= len(runners) and runners[peer - 1].is_running:
                node = runners[peer - 1].node
                old = last_values[peer] if last_node.get(peer) is node else None
                new = view.values(node)
                last_node[peer] = node
                last_values[peer] = new
                if new != (old or {}):
                    yield ValueChange(tick.number, peer, old, new, view.sets)


def _host(cluster: Cluster) -> NodeHost:
    """Return the cluster's `NodeHost`. A run that has user-defined conditions uses this host."""
    return cast(NodeHost, cluster.hosting)


def _cluster_after(rerun: Rerun, tick: int) -> Cluster:
    """Return a fresh cluster in its state after `tick`, just before invariants are checked.

    The user's conditions are skipped in that last tick, because they may modify what they read.
    """
    with replace(rerun, cache=RerunCache()).cluster_at(tick) as cluster:
        _host(cluster).condition_checker.forget()
        cluster.step()
        return cluster
