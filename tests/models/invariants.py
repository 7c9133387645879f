"""The invariants of docs/explanation/protocol.md, checked on the peers' state after every tick.

The judge sees only what clients see.  These checks notice a broken rule even if no client happens
to ask at the wrong moment.

The tests use random faults, all sequences of two faults on three and four peers, and samples of
longer sequences. For each invariant, one test adds a bug that violates it.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import combinations

from ringscope import events
from ringscope.peers.store.messages import Copy, Promise, QueryRequest, Reply, Version
from ringscope.peers.store.node import KeyValueNode
from ringscope.simulation.cluster import Cluster

NO_PROMISE = Promise()
#: Returns whether the assumptions of the specification still hold for a key.
Assumptions = Callable[[str], bool]


def allows(kind: str, copy: Copy | None) -> bool:
    """Return whether this is a write, and `copy` lets it succeed."""
    return kind != "read" and (copy is None or copy.value is None) == (kind == "create")


class InvariantChecker:
    """Follows one run.  `violated` has the first tick in which each invariant was false."""

    def __init__(self) -> None:
        self.violated: dict[str, int] = {}
        self._nodes: dict[int, KeyValueNode] = {}  # the running ones
        self._stored: list[events.CopyStored] = []  # in this tick
        #: By running peer, as of the tick before.
        self._copies: dict[int, dict[str, Copy]] = defaultdict(dict)
        self._promises: dict[int, dict[str, Promise]] = defaultdict(dict)
        self._values: dict[tuple[str, Version], str | None] = {}
        self._kinds: dict[int, str] = {}  # of the clients' writes, by transaction
        self._ranks: set[tuple[int, int]] = set()  # the times and transactions of their queries
        self._allowed: set[int] = set()  # the writes that the copy of some replica has allowed
        self._written: dict[int, Version] = {}  # by transaction
        self._refused: set[int] = set()
        self._confirmed: dict[str, Version] = {}  # the greatest, by key
        self._keys: set[str] = set()

    def on_tick(
        self, cluster: Cluster, happened: Sequence[events.AnyEvent], assumptions: Assumptions
    ) -> None:
        """Check all invariants after the tick in which these events `happened`."""
        self._cluster, self._assumptions, self._stored = cluster, assumptions, []
        for event in happened:
            self._on_event(event)
        if not self._keys:
            return
        self._read_messages()
        self._serving = {key: dict(self._find_serving(key)) for key in self._keys}
        for name, check in INVARIANTS.items():
            if not check(self):
                self.violated.setdefault(name, cluster.tick - 1)
        for peer, node in self._nodes.items():
            self._copies[peer] = dict(node.replica.copies)
            self._promises[peer] = dict(node.replica.promises)

    def _on_event(self, event: events.AnyEvent) -> None:
        match event:
            case events.PeerFailed() | events.PeerLeft():
                for by_peer in (self._nodes, self._copies, self._promises):
                    by_peer.pop(event.peer, None)
            case events.PeerStarted():
                self._nodes[event.peer] = self._cluster.store_node(event.peer)
            case events.CopyDropped():
                self._copies[event.peer].pop(event.key, None)
            case events.CopyStored():
                self._stored.append(event)
                if event.cause == "write":
                    self._written[event.version[1]] = event.version
            case events.OperationStarted():
                self._keys.add(event.key)
            case events.OperationEnded(outcome="failure"):
                self._refused.add(event.transaction)
            case events.OperationEnded(outcome="success") if event.transaction in self._written:
                version = self._written[event.transaction]
                self._confirmed[event.key] = max(version, self._confirmed.get(event.key, version))

    def _read_messages(self) -> None:
        for _, _, message in self._cluster.network.store_sent:
            if type(message) is QueryRequest and message.kind != "read" and not message.repairs:
                self._kinds[message.transaction] = message.kind
                self._ranks.add(message.version[:2])
            elif type(message) is Reply and message.transaction in self._kinds:
                is_allowed = allows(self._kinds[message.transaction], message.copy)
                self._allowed |= {message.transaction} if is_allowed else set()

    def _find_serving(self, key: str) -> Iterator[tuple[int, Mapping[int, int]]]:
        """Yield the peers that answer queries about `key`, each with the replicas that it names."""
        for peer, node in self._nodes.items():
            if not node.decommission and (replicas := node.hand_over.replica_set(key)):
                yield peer, replicas

    # --- the invariants -------------------------------------------------------------------------

    def has_one_value(self) -> bool:
        return all(
            self._values.setdefault((stored.key, stored.version), stored.value) == stored.value
            for stored in self._stored
        )

    def has_no_step_back(self) -> bool:
        for peer, node in self._nodes.items():
            copies, promises = node.replica.copies, node.replica.promises
            for key, before in self._copies[peer].items():
                if key not in copies or copies[key].version < before.version:
                    return False
            for key, promised in self._promises[peer].items():
                now = promises.get(key, NO_PROMISE)
                if now.newest < promised.newest or now.exclusive < promised.exclusive:
                    return False
        return True

    def keeps_promises(self) -> bool:
        for stored in self._stored:
            promise = self._promises[stored.peer].get(stored.key, NO_PROMISE)
            limit = promise.newest if stored.value is None else promise.exclusive
            if stored.version < limit and stored.peer in self._nodes:
                replica = self._nodes[stored.peer].replica
                is_held = replica.copies.get(stored.key) == Copy(stored.version, stored.value)
                if is_held and stored.key not in replica.contested:
                    return False
        return True

    def has_one_replica_set(self) -> bool:
        for key in filter(self._assumptions, self._keys):
            terms = [self._nodes[peer].hand_over.recovery.term for peer in self._serving[key]]
            if any(terms.count(term) > self._cluster.scenario.replicas for term in terms):
                return False
        return True

    def has_write_in_every_quorum(self) -> bool:
        scenario = self._cluster.scenario
        size = min(scenario.read_quorum, scenario.write_quorum)
        if size + scenario.write_quorum <= scenario.replicas:
            return True
        for key in filter(self._assumptions, self._confirmed):
            stale = {
                peer: replicas
                for peer, replicas in self._serving[key].items()
                if (copy := self._nodes[peer].copies.get(key)) is None
                or copy.version < self._confirmed[key]
            }
            if stale:
                roster = self._nodes[min(stale)].hand_over.recovery.roster
                quorums = combinations(stale, min(size, len(roster.peers)))
                if any(_know_each_other(peers, stale) for peers in quorums):
                    return False
        return True

    def has_no_trace_of_refusals(self) -> bool:
        promised = {
            promise.newest[1]
            for node in self._nodes.values()
            for promise in node.replica.promises.values()
        }
        has_needless_promise = bool((promised & self._kinds.keys()) - self._allowed)
        return not has_needless_promise and self._refused.isdisjoint(self._written)

    def keeps_rank_in_repairs(self) -> bool:
        return all(stored.version[:2] in self._ranks for stored in self._stored)


def _know_each_other(peers: Sequence[int], named: Mapping[int, Mapping[int, int]]) -> bool:
    """Return whether each of `peers` names the others as replicas, and no later incarnation."""
    return all(
        other in named[peer] and named[peer][other] <= named[other][other]
        for peer in peers
        for other in peers
    )


#: By its name in the specification, the check of each invariant.
INVARIANTS: dict[str, Callable[[InvariantChecker], bool]] = {
    "one-value": InvariantChecker.has_one_value,
    "no-step-back": InvariantChecker.has_no_step_back,
    "promise-kept": InvariantChecker.keeps_promises,
    "one-replica-set": InvariantChecker.has_one_replica_set,
    "write-in-every-quorum": InvariantChecker.has_write_in_every_quorum,
    "refusal-is-a-read": InvariantChecker.has_no_trace_of_refusals,
    "repair-keeps-rank": InvariantChecker.keeps_rank_in_repairs,
}
