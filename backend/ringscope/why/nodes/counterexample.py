"""Counterexamples: the peers and values for which a claim of a node's author is false.

A claim is any code, so it is observed: it gets stand-ins that record what it reads.  Then peers,
and keys of dicts and sets, are hidden from it as long as it stays false.  Hiding can also make a
claim false, as one that counts a majority; so it has to stay true for the tick before, too.

A liveness condition may never have been true.  Then we look for the largest group of peers for
which it is true, and blame the others.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from inspect import ismethod
from types import MethodType
from typing import Any, NamedTuple, TypeAlias, cast

from ringscope.nodes.attributes import attributes_of
from ringscope.nodes.claims import Claim
from ringscope.nodes.node import Node
from ringscope.nodes.values import SHOWN_CHARACTERS, describe, shorten
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.node_claims import refute, without_overdue
from ringscope.simulation.hosts.node_host import NodeHost
from ringscope.simulation.rerun import Rerun, RerunCache
from ringscope.why.causes import merged
from ringscope.why.facts.code import ValuesHeld
from ringscope.why.minimal_causes import fewest

#: Texts of values by where they are, such as `role`, `chosen['x']` or `log[4:]`.
Values: TypeAlias = Mapping[str, str]
#: The keys of dicts and elements of sets that are not hidden; None: all.
_Kept: TypeAlias = Collection[object] | None

#: Levels of dicts in which keys are hidden.
_DEPTH = 4
#: With more peers or keys than these none is hidden, which would take too many tries.
_MAX_TRIED = 500
#: Peers with different values, and values of one peer, that a text names.
_NAMED = 6


class ValueChange(NamedTuple):
    """In `tick` the values of `peer` became `new`; `old` is None if it had just started.

    sets: by the place of an element, such as `3 in votes`, that of its set.
    """

    tick: int
    peer: int
    old: Values | None
    new: Values
    sets: Mapping[str, str]

    def news(self) -> ValuesHeld:
        """Return the values that are new, and the places that have none any more."""
        old = self.old or {}
        new = {name: one for name, one in self.new.items() if old.get(name) != one}
        return ValuesHeld(self.tick, (self.peer,), new, [one for one in old if one not in self.new])

    def places(self) -> list[str]:
        """Return the places whose values have changed; a set stands for its elements."""
        news = self.news()
        return [self.sets.get(one, one) for one in (*news.values, *news.missing)]


class Counterexample(NamedTuple):
    """The `values` by peer after `tick`, and all `changes` that led to them, in order of time.

    remains: each crash whose values matter, with its peer.
    """

    tick: int
    values: Mapping[int, Values]
    changes: Sequence[ValueChange]
    remains: Sequence[tuple[int, Values]] = ()

    @property
    def peers(self) -> list[int]:
        """The peers whose values matter, running or not."""
        return [*dict.fromkeys([*self.values, *(peer for peer, _ in self.remains)])]

    def held(self) -> list[ValuesHeld]:
        """Return the values as facts, one for all peers with equal ones."""
        every = [
            *((*one, True) for one in self.remains),
            *((*one, False) for one in self.values.items()),
        ]
        places = dict.fromkeys(place for _, values, _ in every for place in values)
        facts = (
            ValuesHeld(self.tick, (peer,), own, [one for one in places if one not in own], is_past)
            for peer, own, is_past in every
        )
        return merged(facts)[:_NAMED] if places else []

    def last_changes(self, most: int) -> list[ValueChange]:
        """Return the `most` last changes of each of the first peers, in order of time."""
        peers = self.peers[:_NAMED]
        last = [one for p in peers for one in [c for c in self.changes if c.peer == p][-most:]]
        return sorted(last, key=lambda one: one[:2])


def find_counterexample(rerun: Rerun, claim: Claim, tick: int, was_true: bool) -> Counterexample:
    """Return why `claim` is false after `tick`; was_true: it was true after the tick before."""
    after = _Scene(claim, _cluster_after(rerun, tick), tick, was_true)
    peers, kept = [*after.nodes], None
    error = after.refute(peers, kept)
    if error is None or (error and error != after.own_error()):  # it sees through the stand-ins
        names = [*dict.fromkeys(n for one in after.nodes.values() for n in attributes_of(one))]
    else:
        if was_true and tick > 0:
            before = _Scene(claim, _cluster_after(rerun, tick - 1), tick - 1, was_true)
            peers, kept = _narrow(before, after, error)
        elif not was_true:
            peers = _find_unsatisfied(after)
        # What a liveness condition reads of all peers is shown, since it may compare them.
        after.refute(peers if was_true else [*after.nodes], kept)
        names = [name for name in after.read if name != "id"]
        names = [name for name in names if not name.startswith("_")] or names
    view = _View(names, kept, [after.nodes[peer] for peer in peers])
    values = {peer: view.values(after.nodes[peer]) for peer in peers if peer > 0}
    remains = [(after.nodes[one].id, view.values(after.nodes[one])) for one in peers if one < 0]
    found = Counterexample(tick, values, (), remains)
    return found._replace(changes=[*_changes(rerun, view, found.peers[:_NAMED], tick)])


class _Scene:
    """The running `nodes` after a tick, by peer, to which a claim can be put.

    If the claim asks for the crashed ones, these are among them, as -1, -2 and so on.
    read: what the claim read of them the last time, by name.
    """

    def __init__(self, claim: Claim, cluster: Cluster, tick: int, is_invariant: bool) -> None:
        host = _host(cluster)
        self._claim, self._code, self._is_invariant = claim, host.code, is_invariant
        paused = self._paused = cluster.active_faults.resting_peers(tick)
        running = [one for one in host.nodes if one.is_running]
        if is_invariant and not claim.sees_pauses:
            running = without_overdue(tick, running, paused)
        self.nodes = {one.node.id: one.node for one in running}
        if claim.sees_crashes:
            self.nodes |= {-number: one for number, one in enumerate(host.claims.crashed, 1)}
        self.read: dict[str, list[object]] = {}

    def own_error(self) -> str | None:
        """Put the claim to the nodes themselves."""
        return self._ask(self.nodes)

    def refute(self, peers: Sequence[int], kept: _Kept) -> str | None:
        """Put the claim to these peers only, with only the `kept` keys."""
        self.read = defaultdict(list)
        some = (peer for peer in sorted(peers, key=abs) if peer in self.nodes)
        return self._ask({one: _StandIn(self.nodes[one], kept, self.read) for one in some})

    def _ask(self, nodes: Mapping[int, Any]) -> str | None:
        running = [node for peer, node in nodes.items() if peer > 0]
        extras = self._claim.extras(self._paused, (nodes[one] for one in nodes if one < 0))
        return refute(self._code, self._claim, running, extras, self._is_invariant)


class _StandIn:
    """Stands for a node, records what is read of it, and shows only the `kept` keys."""

    def __init__(self, node: Node, kept: _Kept, read: dict[str, list[object]]) -> None:
        self.__node, self.__kept, self.__read = node, kept, read

    def __getattr__(self, name: str) -> object:
        value = getattr(self.__node, name)
        if ismethod(value) and value.__self__ is self.__node:
            return MethodType(value.__func__, self)
        if not callable(value):
            self.__read[name].append(value)
        return value if self.__kept is None else _only(value, self.__kept)


def _narrow(before: _Scene, after: _Scene, error: str) -> tuple[list[int], _Kept]:
    """Return as few peers and keys as show the claim to turn from true to false."""

    def shows(peers: Sequence[int], kept: _Kept) -> bool:
        return after.refute(peers, kept) == error and before.refute(peers, kept) is None

    peers = [*after.nodes]
    if len(peers) <= _MAX_TRIED:
        peers = fewest(lambda some: bool(some) and shows(some, None), peers) or peers
    after.refute(peers, None)
    keys = [*dict.fromkeys(k for some in after.read.values() for one in some for k in _keys(one))]
    if not 0 < len(keys) <= _MAX_TRIED or shows(peers, ()):
        return peers, None
    return peers, {*fewest(lambda some: shows(peers, {*some}), keys)} or None


def _find_unsatisfied(scene: _Scene) -> list[int]:
    """Return the peers for which a liveness condition is false; all peers if that cannot be told.

    Take "every peer has had its turn".  It is true for each peer that has finished, and for these
    together.  Adding a peer that still waits makes it false.  A condition such as "there is a
    leader" is true for no peer, and "there is one leader" is false for two leaders together.
    """
    everyone = [*scene.nodes]
    if len(everyone) > _MAX_TRIED:
        return everyone
    running, crashed = [one for one in everyone if one > 0], [one for one in everyone if one < 0]

    def is_true_for(peers: Sequence[int]) -> bool:
        return scene.refute([*peers, *crashed], None) is None

    satisfied = [peer for peer in running if is_true_for([peer])]
    if not (satisfied and is_true_for(satisfied)):
        return everyone
    unsatisfied: list[int] = []
    for peer in [peer for peer in running if peer not in satisfied]:
        # In "all follow one leader", a follower is right only together with its leader.
        (satisfied if is_true_for([*satisfied, peer]) else unsatisfied).append(peer)
    return [*unsatisfied, *crashed]


def _keys(value: object, depth: int = _DEPTH) -> Iterator[object]:
    if isinstance(value, set | frozenset):
        yield from sorted(value, key=describe)
    elif isinstance(value, dict) and depth:
        for key, one in value.items():
            yield from (key, *_keys(one, depth - 1))


def _only(value: Any, kept: Collection[object], depth: int = _DEPTH) -> object:
    if isinstance(value, set | frozenset):
        return value.intersection(kept)
    if not (isinstance(value, dict) and depth):
        return value
    smaller = copy(value)  # a defaultdict has to stay one
    smaller.clear()
    for key, one in value.items():
        if key in kept:
            smaller[key] = _only(one, kept, depth - 1)
    return smaller


class _View:
    """Shows the attributes `names` of a node; of long lists only where those of `nodes` part.

    sets: as in `ValueChange`, for all elements that it has shown.
    """

    def __init__(self, names: Sequence[str], kept: _Kept, nodes: Sequence[Node]) -> None:
        self._names, self._kept = names, kept
        self.sets: dict[str, str] = {}
        self._starts = {name: _first_difference([_get(n, name) for n in nodes]) for name in names}

    def values(self, node: Node) -> Values:
        """Return the values of `node` as they are now."""
        found: dict[str, str] = {}
        for name in self._names:
            value, start = _get(node, name), self._starts[name]
            if start and isinstance(value, list | tuple):
                name, value = f"{name}[{start}:]", value[start:]
            if value is not _MISSING:
                found |= self._entries(name, value, _DEPTH)
        return found

    def _entries(self, name: str, value: object, depth: int) -> Iterator[tuple[str, str]]:
        kept = self._kept
        if kept is not None and isinstance(value, dict) and depth:
            for key, one in value.items():
                if key in kept:
                    yield from self._entries(f"{name}[{describe(key)}]", one, depth - 1)
        elif kept is not None and isinstance(value, set | frozenset):
            for place in sorted(f"{describe(one)} in {name}" for one in value if one in kept):
                self.sets[place] = name
                yield place, ""
        else:
            yield name, shorten(describe(value, room=SHOWN_CHARACTERS))


_MISSING = object()


def _get(node: Node, name: str) -> object:
    try:
        return getattr(node, name)
    except Exception:  # also of a property that is read too early
        return attributes_of(node).get(name, _MISSING)


def _first_difference(lists: Sequence[Any]) -> int:
    """Return the index at which lists part that are too long to compare at a glance, else 0."""
    if len(lists) < 2 or not all(isinstance(one, list | tuple) for one in lists):
        return 0
    if all(len(describe(one, room=SHOWN_CHARACTERS)) <= SHOWN_CHARACTERS // 2 for one in lists):
        return 0
    columns = enumerate(zip(*lists, strict=False))
    shortest = min(map(len, lists))
    index = next((i for i, some in columns if len({*map(describe, some)}) > 1), shortest)
    return 0 if index == max(map(len, lists)) else index


def _changes(rerun: Rerun, view: _View, peers: Sequence[int], last: int) -> Iterator[ValueChange]:
    known: dict[int, tuple[Node, Values]] = {}
    crashes = 0
    for tick in replace(rerun, cache=RerunCache()).ticks(last + 1):
        host = _host(tick.cluster)
        # A peer that crashes within a step shows its last change only among the crashed ones.
        for node in (one for one in host.claims.crashed[crashes:] if one.id in peers):
            old, new = known[node.id][1] if node.id in known else None, view.values(node)
            if new != old and (new or old):
                yield ValueChange(tick.number, node.id, old, new, view.sets)
        runners, crashes = host.nodes, len(host.claims.crashed)
        for peer in peers:
            if peer <= len(runners) and runners[peer - 1].is_running:
                node = runners[peer - 1].node
                old = known[peer][1] if peer in known and known[peer][0] is node else None
                _, new = known[peer] = node, view.values(node)
                if new != old and (new or old):
                    yield ValueChange(tick.number, peer, old, new, view.sets)


def _host(cluster: Cluster) -> NodeHost:
    """Return the host of a cluster with claims, which only a class in Python can make."""
    return cast(NodeHost, cluster.hosting)


def _cluster_after(rerun: Rerun, tick: int) -> Cluster:
    """Return the cluster as the claims find it after `tick`; they may change what they read."""
    with replace(rerun, cache=RerunCache()).cluster_at(tick) as cluster:
        _host(cluster).claims.forget()
        cluster.step()
        return cluster
