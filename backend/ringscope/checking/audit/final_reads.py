"""Read every key in a discarded copy of a run, to find damage that no client has noticed.

The reads must not happen in the real run, because a read can repair the key that it reads.

1. Let the pending operations end, and then end all faults. Crashed peers stay down.
2. Give the peers their time to recover.
3. Look at the copies of each key, as far as the peers show them.
4. Read each key. Repeat the read through other peers if it gets no answer, or if the answer may
   depend on the peer.
5. Repeat a few reads that only some peers have answered, to see whether a peer stays silent.
"""

from collections import defaultdict
from collections.abc import Sequence

from ringscope.actions.action import Action
from ringscope.actions.operations import Read
from ringscope.checking.audit.experiments import Steps, advance, as_part
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.properties.fault_free import find_fault_free_start, recovery_ticks
from ringscope.checking.properties.property import DISTURBANCES, Disturbances
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import Heal
from ringscope.simulation.scenario import Scenario

#: The course's test starts as many operations in one tick, so a solution can handle this load.
_READS_PER_TICK = 100
#: A key is read through at least this many peers before it counts as unanswered.
_TRIES = 3
#: If there is no answer, or it may depend on the peer, a key is read through up to this many peers.
_MAX_COORDINATORS = 10
#: Such repeated reads end after this many in total.
_MAX_EXTRA_READS = 2_000
#: In a user's store with at most this many keys, it is cheap to repeat the reads of all keys.
_FEW_KEYS = 30
#: The ticks that a copy gets for its reads and for delayed messages, besides the time to recover.
_SPARE_TICKS = 5_000


def lengthen(scenario: Scenario) -> Scenario:
    """Return `scenario` with enough additional ticks to read all keys after its end."""
    rounds = 2 * _MAX_COORDINATORS * scenario.operation_timeout
    extra = 2 * recovery_ticks(scenario) + rounds + _SPARE_TICKS
    return scenario._with_attributes(ticks=scenario.ticks + extra)


def find_read(scenario: Scenario, key: str, via: int | None = None) -> Action | None:
    """Return a read of `key` through the peer `via`, or None if the peers have no read."""
    if workload := scenario.workload:
        return workload.final_read(0, key, via)
    return Read(0, key, None, via) if scenario.capabilities.handles("read") else None


class FinalReads:
    """Continues `cluster`, a lengthened copy of the run of `record`, and reads `keys` in it.

    Attributes:
        events: The events of the copy, from the tick in which it departs from the real run.
        copies: For each key, its value on each peer that shows one, just before the reads.
        reads: For each key, the ends of its reads. A key has none if no peer could be asked.
        ignored: A read that a peer has twice left without an answer although another peer has
            answered it, or None.
    """

    def __init__(self, cluster: Cluster, record: RunRecord, keys: Sequence[str]) -> None:
        self.events: list[AnyEvent] = []
        self.copies: dict[str, dict[int, str]] = defaultdict(dict)
        self.reads: dict[str, list[OperationEnded]] = {key: [] for key in keys}
        self.ignored: OperationEnded | None = None
        self._cluster = cluster
        self._scenario = cluster.scenario
        self._pending: set[int] = set()
        self._answered: set[str] = set()
        self._positions = {key: position for position, key in enumerate(keys)}
        earlier = record.operations[: count_before(record.operations, cluster.tick)]
        self._last_request = max(op.tick for op in earlier if type(op) is OperationStarted)
        self._faults = Disturbances(self._scenario)
        for event in record.outline[: count_before(record.outline, cluster.tick)]:
            if type(event) in DISTURBANCES:
                self._faults.on_disturbance(event)

    def run(self) -> Steps[None]:
        """Let the peers recover, and read the keys."""
        self._cluster.cancel_later_actions()
        yield from as_part(self._recover(), 0.0, 0.0)
        self._look_at_copies()
        self._cluster.hosting.await_slow_answers()
        yield from as_part(self._read(list(self.reads), attempt=0), 0.0, 0.9)
        yield from as_part(self._read_through_other_peers(), 0.9, 0.9)
        yield from as_part(self._read_one_by_one(), 1.0, 1.0)
        yield from as_part(self._ask_silent_peers_again(), 1.0, 1.0)

    def _recover(self) -> Steps[None]:
        cluster = self._cluster
        # The pending operations end first, so that the end of a fault cannot rescue them.
        yield from self._advance(self._last_request + self._scenario.operation_timeout + 2)
        if any(fault.ended is None for fault in self._faults.incidents.faults):
            cluster.inject(Heal(cluster.tick))
            yield from self._advance(cluster.tick + 1)
        # The deadline moves if a leaving peer stops in the meantime.
        while cluster.tick < self._recovered_at() and not cluster.finished:
            yield from self._advance(self._recovered_at())

    def _recovered_at(self) -> int:
        last_answer = self._last_request + self._scenario.operation_timeout
        return (
            max(find_fault_free_start(self._faults), last_answer)
            + recovery_ticks(self._scenario)
            + 1
        )

    def _look_at_copies(self) -> None:
        for peer in self._faults.presence.up:
            for key, copy in self._cluster.nodes[peer - 1].copies.items():
                if copy.value is not None and key in self.reads:
                    self.copies[key][peer] = copy.value

    def _read_through_other_peers(self) -> Steps[None]:
        peers = len(self._cluster.unpaused_members())
        doubtful = list(self.reads)
        if not self._has_different_rings():
            doubtful = [key for key in doubtful if self._may_depend_on_peer(key, peers)]
        extra_reads = 0
        for attempt in range(1, min(peers, _MAX_COORDINATORS)):
            repeated = [key for key in doubtful if key in self._answered]
            unanswered = self._list_unanswered()
            optional = repeated if attempt < _TRIES else unanswered + repeated
            keys = optional[: _MAX_EXTRA_READS - extra_reads]
            extra_reads += len(keys)
            if attempt < _TRIES:
                keys += unanswered
            yield from self._read(keys, attempt)

    def _has_different_rings(self) -> bool:
        """Return whether the members of a user's store would ask different replicas for a key."""
        if not self._scenario.code:
            return False
        rings = (self._cluster.group.ring(peer - 1) for peer in self._cluster.unpaused_members())
        return len({frozenset(ring.listed) for ring in rings if ring}) > 1

    def _may_depend_on_peer(self, key: str, peers: int) -> bool:
        """Return whether to ask more peers for `key`. One is enough if its replicas are equal."""
        scenario = self._scenario
        if scenario.code:
            shows_replicas = scenario.capabilities.uses_ring and bool(self.copies)
            if not shows_replicas or len(self.reads) <= _FEW_KEYS:
                return True
        if key not in self.copies:
            return False
        values = list(self.copies[key].values())
        return len(values) < min(scenario.replicas, peers) or len(set(values)) > 1

    def _read_one_by_one(self) -> Steps[None]:
        """Read the unanswered keys slowly, since many at once may overload a correct store."""
        keys = self._list_unanswered()
        if not keys:
            return
        yield from self._advance(self._cluster.tick + recovery_ticks(self._scenario))
        misses = 0
        for key in keys:
            yield from self._read([key], attempt=_TRIES)
            misses = 0 if key in self._answered else misses + 1
            if misses == _TRIES:
                return

    def _ask_silent_peers_again(self) -> Steps[None]:
        reads = (read for key in sorted(self._answered) for read in self.reads[key])
        timeouts = [read for read in reads if read.outcome == "timeout"]
        for timeout in timeouts[:_TRIES]:
            if read := find_read(self._scenario, timeout.key, timeout.coordinator):
                earlier = len(self.reads[timeout.key])
                self._cluster.inject(read)
                yield from self._await_answers()
                if any(end.outcome == "timeout" for end in self.reads[timeout.key][earlier:]):
                    self.ignored = timeout
                    return

    def _await_answers(self) -> Steps[None]:
        """Compute the next tick, and further ticks until all reads have ended."""
        while not self._cluster.finished:
            self._on_events(self._cluster.step())
            yield 1.0
            if not self._pending:
                return

    def _list_unanswered(self) -> list[str]:
        return [key for key in self.reads if key not in self._answered]

    def _read(self, keys: Sequence[str], attempt: int) -> Steps[None]:
        """Read `keys`, and wait for the answers. Each `attempt` uses other coordinators."""
        cluster = self._cluster
        for first in range(0, len(keys), _READS_PER_TICK):
            peers = cluster.unpaused_members()
            if not peers or cluster.finished:
                break
            for key in keys[first : first + _READS_PER_TICK]:
                via = peers[(self._positions[key] + attempt) % len(peers)]
                if read := find_read(self._scenario, key, via):
                    cluster.inject(read)
            self._on_events(cluster.step())
            yield first / len(keys)
        if self._pending:
            yield from self._await_answers()

    def _advance(self, until: int) -> Steps[None]:
        return advance(self._cluster, until, self._on_events)

    def _on_events(self, events: Sequence[AnyEvent]) -> None:
        self.events += events
        for event in events:
            if type(event) is OperationStarted:
                self._pending.add(event.transaction)
            elif type(event) is OperationEnded and event.transaction in self._pending:
                self._pending.remove(event.transaction)
                self.reads[event.key].append(event)
                if event.outcome in ("success", "failure"):
                    self._answered.add(event.key)
            elif type(event) in DISTURBANCES:
                self._faults.on_disturbance(event)
