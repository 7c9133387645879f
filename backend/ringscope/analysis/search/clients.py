"""Generate client operations during a run of the failure search, in reaction to the run.

Operations come from four sources:

- Random bursts provide the background load.
- An *errand* is a client that retries its operations, until enough of them have succeeded.
- Follow-up reads check a result through other peers as soon as it is confirmed.
- Final operations check the data and the progress of the peers after the faults have ended.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Any

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.actions.request import Request
from ringscope.analysis.search.node_schedules import writes_numbers
from ringscope.analysis.search.parts import Tactic, Triggers
from ringscope.analysis.search.values import Dice
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import describe
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario
from ringscope.workloads.draws import Draws

#: The kinds of writes that follow the first write of a key, repeated to weight the random choice.
#: Each schedule uses one of these mixes.
_MIXES: Sequence[Sequence[type[ClientOperation]]] = (
    (Update,), (Update,), (Update, Update, Update, Create), (Update, Update, Create, Delete),
)  # fmt: skip
#: How many operations are drawn from a workload, at most, in order to get a suitable write.
_MAX_DRAWS = 12
#: The maximum number of reads that the audit adds at the end of a run.
_MAX_AUDIT_READS = 6
#: A key that only `Clients.last_writes` uses.
UNUSED_KEY = "last"


def _numbers_in(request: Request) -> set[int]:
    """Return the integers in the arguments of `request`, since they may be peer numbers."""
    return set(map(int, re.findall("[0-9]{1,9}", " ".join(request.operands))))


@dataclass
class _Errand:
    """A client that keeps retrying through `peers` until its operations are complete.

    Attributes:
        writes: How many more writes have to be confirmed.
        is_reading: Whether a read has to be answered before the writes begin.
        due: The tick of the next attempt.
        after: The last transaction that started before the errand. Only later answers count.
        new_leader: A peer that is just becoming leader, and gets the next attempt.
    """

    peers: Sequence[int]
    writes: int
    is_reading: bool
    due: int
    after: int
    has_written: bool = False
    new_leader: int | None = None


class Clients:
    """Injects random client operations into a running cluster, in reaction to the run.

    Args:
        scenario: The scenario that the search started from.
        actions: The list to which each injected operation is appended.
        operations: The maximum number of operations to inject.

    Attributes:
        absent: For each peer that was crashed or paused, the tick at which it is back.
        cut_off: For each peer whose links were blocked, the tick at which the block ends.
        leaders: The peers that currently seem to lead, or None if no leader role is known.
        servers: The peers with a fixed special job, such as a configuration master.
        asked: The peers that received an operation in the last tick.
        served: `[peer]` if the client of `send_errand` has just finished at `peer`, else empty.
    """

    def __init__(
        self,
        scenario: Scenario,
        cluster: Cluster,
        actions: list[Action],
        dice: Dice,
        operations: int,
    ) -> None:
        self._cluster = cluster
        self._actions = actions
        self._dice = dice
        capabilities = cluster.capabilities
        self.absent: dict[int, int] = {}
        self.cut_off: dict[int, int] = {}
        self.leaders: Sequence[int] | None = None
        self._peers = list(range(1, cluster.size + 1))  # The candidates for coordinator.
        self._last_peers = list(self._peers)
        self._left = operations if capabilities.has_clients else 0
        # Operations reserved for `close`.
        self._closing = min(max(cluster.size, 4), 6, self._left // 2)
        self._workload = workload = capabilities.workload
        self._draws = Draws(workload, dice.randbelow(1 << 30)) if workload else None
        writes = [kind for kind in dice.choose(_MIXES) if capabilities.handles(kind.kind)]
        self._writes = writes or [Create]
        # If a key can be written only once, as in Paxos, only its first few operations matter.
        is_once = capabilities.handles("create") and not capabilities.handles("update")
        self._per_key = dice.choose((2, 3, 3, 4) if is_once else (3, 6, 1000, 1000))
        self._reads = dice.choose((0, 20, 40) if is_once else (20, 50, 50, 75))  # percent
        self._burst = self._per_key if is_once else dice.choose((1, 2, 3, 4))
        self._apart = dice.ticks(0, 2, 4, 6)  # The maximum gap within a burst, in ticks.
        self._every = 0  # The mean number of ticks between bursts, or 0 for no bursts.
        self._checks = self._eager = 0
        self._retry = dice.ticks(10, 14)
        self._is_hasty = dice.chance(50)
        # Some bugs need several writes of one kind in a row, such as changes of the group.
        # This percentage of the writes repeats `_favourite`.
        self._same_kind_percent = dice.choose((0, 70, 70, 70, 70))
        self._favourite: str | None = None  # The kind of the first write.
        self._prefix = "" if writes_numbers(scenario) else "v"
        self._keys: list[str] = []
        self._count = 0
        # Maps a tick to the (peer, must write) pairs that `plan` has scheduled for it.
        self._planned: dict[int, list[tuple[int, bool]]] = defaultdict(list)
        self._errand: _Errand | None = None
        self.served: list[int] = []
        self.asked: list[int] = []
        self.servers: Sequence[int] = ()
        self._audits = False
        self._regroups = 0
        self._regrouping: Sequence[str] = ()
        self._is_once = is_once
        self._transaction = -1  # The latest transaction that has started.
        self._writing: set[int] = set()  # The transactions that are writes.
        self._confirmed: dict[str, None] = {}  # Keys, ordered by their last confirmed write.
        self._missing: set[str] = set()  # Keys that the peers reported as absent.

    def apply_tactic(self, tactic: Tactic, triggers: Triggers, until: int) -> None:
        """Configure the clients, and spread their random operations over the ticks up to `until`.

        `tactic` is the plan for this run. `triggers` describes the protocol under test.
        """
        self._checks = tactic.checks
        self._eager = tactic.eager
        self._audits = tactic.audits
        self._regroups = tactic.regroups
        self.servers = [self._last_peers[index] for index in triggers.servers]
        self._regrouping = triggers.regrouping
        if tactic.fresh_keys and not self._is_once:
            self._per_key = 1
        if wanted := (self._left - self._closing) * tactic.load // 8:
            self._every = max(1, (until - self._cluster.tick) * self._burst // wanted)

    def avoid(self, peer: int | None) -> None:
        """Stop choosing `peer` as a random coordinator, unless it is the only peer."""
        self._peers = [other for other in self._peers if other != peer] or self._peers

    def give_up_on(self, peer: int) -> None:
        """Exclude `peer`, which will not restart, from the operations at the end of the run."""
        self._last_peers = [other for other in self._last_peers if other != peer]

    def is_available(self, peer: int) -> bool:
        """Return whether `peer` is running and not paused."""
        cluster = self._cluster
        return self.absent.get(peer, 0) <= cluster.tick and cluster.state_of(peer) == "member"

    def plan(self, tick: int, peer: int, writes: bool = False) -> None:
        """Schedule a random operation through `peer` for `tick`. `writes` asks for a write.

        It is skipped if the peer is unavailable then, or if the run has used up its operations.
        """
        self._planned[tick].append((peer, writes))

    def probe_early(self, peer: int, has_restarted: bool = False) -> None:
        """Try to send an operation to a new leader or a restarted peer before it is ready.

        `Tactic.eager` is the chance of a new operation. If none is sent, a client that is retrying
        an operation may be redirected to the new leader.
        """
        now = self._cluster.tick
        errand = self._errand
        if self._eager and self._dice.chance(self._eager):
            tick = now + 1 if has_restarted else now
            self.plan(tick, peer, writes=self._dice.chance(50))
        elif errand and not has_restarted and peer in errand.peers:
            errand.due = now
            errand.new_leader = peer

    def probe_returning(self, peer: int) -> None:
        """Schedule two operations through a peer that is catching up after being unreachable.

        This does nothing if the setting `Tactic.eager` is 0.
        """
        if not self._eager:
            return
        for _ in range(2):
            delay = 1 + self._dice.randbelow(self._dice.ticks(12))
            self.plan(self._cluster.tick + delay, peer)

    def send_errand(self, peers: Sequence[int], writes: int, reads_first: bool) -> None:
        """Start a client that keeps sending writes to any of `peers`, until `writes` succeed.

        With `reads_first`, it first repeats a read until that is answered. Only one such client
        exists at a time, so this call stops the previous one.
        """
        reads_first = reads_first and bool(self._keys)
        errand = _Errand(peers, writes, reads_first, self._cluster.tick, self._transaction)
        self._errand = errand if writes or reads_first else None

    @property
    def has_errand(self) -> bool:
        """Whether the client started by `send_errand` is unfinished and has operations left."""
        return self._errand is not None and self._left > self._closing

    def inject_due(self) -> None:
        """Inject the operations that are due in the next tick."""
        dice = self._dice
        now = self._cluster.tick
        if self._every and not dice.randbelow(self._every):
            tick = now
            for _ in range(self._burst):
                self.plan(tick, dice.choose(self._peers))
                tick += dice.randbelow(self._apart + 1)
        self.served = []
        if self._errand and self._errand.due <= now and self._left > self._closing:
            self._retry_errand(self._errand)
        for peer, writes in self._planned.pop(now, ()):
            if self._left > self._closing and self.is_available(peer):
                self.inject_at(peer, writes)

    def _retry_errand(self, errand: _Errand) -> None:
        peers = list(filter(self.is_available, errand.peers))
        if not peers:
            return
        leaders = peers
        if self.leaders is not None:
            leaders = [peer for peer in peers if peer in self.leaders]
        now = self._cluster.tick
        has_leader = leaders or errand.new_leader
        if not has_leader and now < errand.due + 2 * self._retry:
            return  # Operations are limited, so wait a while for a leader.
        peer = self._draw_coordinator(peers, leaders)
        if errand.new_leader in peers:
            peer = errand.new_leader
        errand.new_leader = None
        errand.due = now + self._retry
        self._attempt_errand(errand, peer)

    def _draw_coordinator(self, peers: Sequence[int], leaders: Sequence[int]) -> int:
        """Choose one of `peers`, preferably a leader. Servers are chosen rarely."""
        replicas = [peer for peer in peers if peer not in self.servers]
        preferred = [peer for peer in leaders if peer in replicas] or replicas
        if preferred and self._dice.chance(75):
            return self._dice.choose(preferred)
        return self._dice.choose(peers)

    def _attempt_errand(self, errand: _Errand, peer: int) -> None:
        """Send the next read or write of `errand` through `peer`."""
        if errand.is_reading:
            keys = list(self._confirmed or self._keys)
            if read := self._read(keys[-1], peer):
                self._inject(read)
                return
        self.inject_at(peer, writes=True)
        if self._is_hasty and not errand.has_written:
            # A hasty client sends its other writes without waiting for an answer.
            for later in range(1, errand.writes):
                self.plan(self._cluster.tick + later, peer, writes=True)
        errand.has_written = True

    def observe(self, events: Sequence[AnyEvent]) -> None:
        """React to the answers in the last tick's `events` with follow-up reads and retries."""
        self.asked = []
        for event in events:
            if type(event) is OperationStarted:
                self.asked.append(event.coordinator)
                self._transaction = event.transaction
                if event.writes:
                    self._writing.add(event.transaction)
            elif type(event) is OperationEnded and event.outcome in ("success", "failure"):
                self._on_answer(event)

    def _on_answer(self, event: OperationEnded) -> None:
        is_success = event.outcome == "success"
        was_read = event.transaction not in self._writing
        if is_success:
            if not was_read:
                # Move the key to the end of the order.
                self._confirmed.pop(event.key, None)
                self._confirmed[event.key] = None
            check_percent = self._checks // 2 if was_read else self._checks
            if self._dice.chance(check_percent):
                self._check_through_others(event)
        else:
            if event.kind == self._favourite:
                self._favourite = None
            if event.kind != "create":
                self._missing.add(event.key)
        errand = self._errand
        if errand and event.transaction > errand.after and event.coordinator in errand.peers:
            self._advance_errand(errand, event)

    def _check_through_others(self, event: OperationEnded) -> None:
        """Read the key of a successful operation through one or two peers, cut-off peers first."""
        others = [peer for peer in self._peers if peer != event.coordinator]
        candidates = self._cut_off() + self._dice.sample(others, 2)
        peers = list(dict.fromkeys(candidates or self._peers))
        count = 1 + self._dice.randbelow(2)
        self._read_back(event.key, peers[:count])

    def _advance_errand(self, errand: _Errand, event: OperationEnded) -> None:
        """Update `errand` with an answer, and check the result if that was its last one."""
        was_write = event.transaction in self._writing
        is_confirmed_write = was_write and event.outcome == "success"
        # A hasty client has already planned its next write.
        is_next_planned = is_confirmed_write and self._is_hasty
        if errand.is_reading or (was_write and not is_next_planned):
            errand.due = self._cluster.tick
        errand.is_reading = False
        if is_confirmed_write:
            errand.writes -= 1
        if errand.writes > 0:
            return

        self._errand = None
        self.served = [event.coordinator]
        if was_write:
            self._read_back(event.key, self._cut_off_leaders_first()[:1])
        earlier_keys = list(reversed(self._confirmed))[1:]
        for key, peer in self._doubts(earlier_keys, self.served, 1):
            self._read_back(key, [peer])

    def _doubts(
        self, keys: Sequence[str], peers: Sequence[int], most: int
    ) -> list[tuple[str, int]]:
        nodes = self._cluster.hosting.running_nodes()
        replicas = [peer for peer in peers if peer not in self.servers]
        limit = most if self._audits else 0
        return list(islice(doubtful_reads(nodes, keys, replicas), limit))

    def _cut_off_leaders_first(self) -> list[int]:
        """Return the peers with blocked links. Leaders come first, as they may give stale reads."""
        return sorted(self._cut_off(), key=lambda peer: peer not in (self.leaders or ()))

    def _cut_off(self) -> list[int]:
        return [peer for peer, until in self.cut_off.items() if until > self._cluster.tick]

    def _read_back(self, key: str, peers: Sequence[int]) -> None:
        """Read `key` through each of `peers`, to detect a value older than a confirmed result."""
        for peer in filter(self.is_available, peers):
            if self._left > self._closing:
                self._inject(self._read(key, peer))

    def inject_at(self, peer: int, writes: bool = False) -> None:
        """Inject a random operation through `peer`. If `writes` is true, try to make it a write."""
        dice = self._dice
        now = self._cluster.tick
        is_first = self._count % self._per_key == 0
        if is_first:
            self._keys.append(f"k{dice.randbelow(1000)}")
        self._count += 1
        key = self._keys[-1]
        if self._draws and writes:
            self._inject(self._draw_write(self._draws, key, peer))
        elif self._draws:  # A workload draws reads too, so we add only a few.
            reads = not is_first and dice.chance(2 * (self._reads - 50))
            read = self._read(key, peer) if reads else None
            self._inject(read or self._draws.draw(now, peer, key))
        elif not (is_first or writes) and dice.chance(self._reads):
            self._inject(self._read(key, peer))
        else:
            kind = Create if is_first or key in self._missing else dice.choose(self._writes)
            self._missing.discard(key)
            value = f"{self._prefix}{self._count}" if kind.stores else None
            self._inject(kind(now, key, value, peer))

    def _draw_write(self, draws: Draws, key: str, peer: int) -> ClientOperation:
        regroups = self._regroups and self._dice.chance(self._regroups)
        if regroups and (change := self._draw_change(draws, key, peer)):
            return change
        wanted = self._favourite if self._dice.chance(self._same_kind_percent) else None
        for _ in range(_MAX_DRAWS):
            drawn = draws.draw(self._cluster.tick, peer, key)
            if drawn.writes and wanted in (None, drawn.kind):
                self._favourite = self._favourite or drawn.kind
                break
        return drawn

    def _draw_change(self, draws: Draws, key: str, peer: int) -> Request | None:
        """Return a random request through `peer` that may add or remove a group member.

        It usually names a peer that is cut off from `peer`, because two quorums can form if both
        sides remove each other. Returns None if several random tries give no such request.
        """
        cut_off = set(self._cut_off())
        group = set(self._last_peers)
        other_side = group - cut_off if peer in cut_off else cut_off
        named = other_side if other_side and self._dice.chance(75) else group
        for _ in range(2 * _MAX_DRAWS):
            drawn = draws.draw(self._cluster.tick, peer, key)
            if drawn.kind in self._regrouping and _numbers_in(drawn) & named:
                return drawn
        return None

    def _sample(self, count: int) -> list[Request]:
        """Return `count` random requests of the kinds that the user has defined, or [] if none."""
        if not self._draws:
            return []
        key = self._keys[-1] if self._keys else "k0"
        return [self._draws.draw(0, self._dice.choose(self._last_peers), key) for _ in range(count)]

    def kinds_that_name_peers(self) -> list[str]:
        """Guess which kinds of the workload's writes change the group's membership.

        A kind is returned if, in a random sample, its arguments always contain peer numbers and no
        other numbers. If all kinds look like this, the guess is useless and the result is empty.
        """
        writes = [request for request in self._sample(100) if request.writes]
        group = set(self._last_peers)
        others = set()
        for request in writes:
            numbers = _numbers_in(request)
            if not numbers or not numbers <= group:
                others.add(request.kind)
        if not others:
            return []
        return sorted({request.kind for request in writes} - others)

    def probes(self) -> list[ClientOperation]:
        """Return random operations, one of each kind, to check that the peers still answer.

        This is for nodes that have no read operation. The list is empty if they have one, or if the
        limit on operations would be exceeded. Run the operations one at a time, because concurrent
        writes may abort each other.
        """
        if self._read("k0", 1) or not self._last_peers:
            return []
        by_kind = {request.kind: request for request in self._sample(30)}
        probes: list[ClientOperation] = list(by_kind.values())
        return probes if len(probes) <= self._left else []

    def last_writes(self, most: int) -> list[ClientOperation]:
        """Return one write through each running peer, to check that the peers still accept writes.

        One key is chosen for all these writes. It is either new, to expose peers that refuse
        everything, or old, to expose a lock that was never released.

        In some protocols only one peer answers, so the check needs all peers. The list is empty if
        that would take more than `most` writes, or exceed the limit on operations.
        """
        dice = self._dice
        peers = list(filter(self.is_available, self._last_peers))
        if not 0 < len(peers) <= min(most, self._left):
            return []
        is_new = not self._keys or self._is_once or dice.chance(50)
        key = UNUSED_KEY if is_new else dice.choose(self._keys)
        kind = Create if is_new else self._writes[0]
        writes: list[ClientOperation] = []
        for peer in dice.sample(peers, len(peers)):
            self._count += 1
            if self._draws:
                writes.append(self._draw_write(self._draws, key, peer))
            else:
                value = f"{self._prefix}{self._count}" if kind.stores else None
                writes.append(kind(self._cluster.tick, key, value, peer))
        return writes

    def probe(self, operation: ClientOperation) -> None:
        """Inject `operation` in the current tick, unless its coordinator is down or paused."""
        if operation.via and self.is_available(operation.via):
            self._inject(operation.replace(tick=self._cluster.tick))

    def close(self, is_due: bool = True) -> None:
        """Inject the final reads of the run through several peers.

        If the peers support no reads, random other operations are injected instead.

        Args:
            is_due: Whether the peers have had enough time to recover. If so, all reads use the same
                key, because repeated timeouts on one key can prove a lack of progress.
        """
        peers = self._dice.sample(self._last_peers, self._closing)
        doubts = self._doubts(list(self._confirmed), peers, _MAX_AUDIT_READS)
        if is_due:
            keys = self._dice.sample([key for key, _ in doubts] or self._keys, 1) or ["k0"]
        else:
            keys = self._dice.sample(self._keys, self._closing) or ["k0"]
            for key, peer in doubts:
                self._inject(self._read(key, peer))
        if not peers:
            return
        for index in range(max(len(peers), len(keys))):
            peer = peers[index % len(peers)]
            if read := self._read(keys[index % len(keys)], peer):
                self._inject(read)
            else:
                self.inject_at(peer)

    def _read(self, key: str, peer: int) -> ClientOperation | None:
        cluster = self._cluster
        workload = self._workload
        if workload:
            key = key if workload.has_keys else workload.subject
            return workload.final_read(cluster.tick, key, peer)
        return Read(cluster.tick, key, None, peer) if cluster.capabilities.handles("read") else None

    def _inject(self, operation: ClientOperation | None) -> None:
        if operation and self._left and self._cluster.capabilities.handles(operation.kind):
            self._left -= 1
            self._actions.append(self._cluster.inject(operation))


# Choose the reads that are most likely to reveal a lost write. A test run has too few operations to
# read every key at every peer. So we look into the dicts in each node's attributes, and choose
# reads where a key is missing or has different values.


def doubtful_reads(
    nodes: Iterable[Node], keys: Iterable[str], peers: Sequence[int]
) -> Iterator[tuple[str, int]]:
    """Yield the (key, peer) pairs at which a read may return a missing or stale value.

    If some of `peers` lack a key, the first peer that lacks it is yielded. Otherwise, if the peers
    have different values for the key, one peer is yielded for each value.
    """
    tables = {node.id: _tables(node) for node in nodes if node.id in peers}
    for key in keys:
        peer_by_value: dict[str | None, int] = {}
        for peer in peers:
            # We call the methods of `dict` directly, so that a node's `store` records no access.
            entries = (
                dict.get(table, key) for table in tables.get(peer, ()) if key in dict.keys(table)
            )
            peer_by_value.setdefault(next(map(describe, entries), None), peer)
        if None in peer_by_value:
            yield key, peer_by_value[None]
        elif len(peer_by_value) > 1:
            yield from ((key, peer) for peer in peer_by_value.values())


def _tables(node: Node) -> list[dict[Any, Any]]:
    candidates = node.store, *vars(node).values(), node.disk, *dict.values(node.disk)
    return [value for value in candidates if isinstance(value, dict)]
