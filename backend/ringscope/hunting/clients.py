"""The clients of a swarm schedule: their pace, their mix of operations, and their keys."""

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import islice

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.actions.request import Request
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.hunting.audit import doubtful_reads
from ringscope.hunting.node_schedules import writes_numbers
from ringscope.hunting.parts import Tactic, Triggers
from ringscope.hunting.values import Dice
from ringscope.scenario import Scenario
from ringscope.simulation.cluster import Cluster
from ringscope.workloads.draws import Draws

#: Writes after the first one of a key, weighted by repetition; a schedule has one of these mixes.
_MIXES: Sequence[Sequence[type[ClientOperation]]] = (
    (Update,), (Update,), (Update, Update, Update, Create), (Update, Update, Create, Delete),
)  # fmt: skip
#: Draws of a workload among which a write is looked for.
_ATTEMPTS = 12
#: The most reads that the audit adds in the end.
_AUDITS = 6
#: The key of `last_writes` that no other operation has.
UNUSED_KEY = "last"


def _numbers_in(request: Request) -> set[int]:
    """Return the small numbers in the arguments of `request`, which may be those of peers."""
    return {*map(int, re.findall("[0-9]{1,9}", " ".join(request.operands)))}


@dataclass
class _Errand:
    """A client that asks one of `peers` again and again, until it has got what it wants.

    That is an answer to a read if it `is_reading`, and then so many confirmed `writes`.
    due: the tick of its next attempt; after: the last transaction before it began.
    new_leader: the peer that it asks next, before that has settled in its role.
    """

    peers: Sequence[int]
    writes: int
    is_reading: bool
    due: int
    after: int
    has_written: bool = False
    new_leader: int | None = None


class Clients:
    """Injects at most `operations` into `cluster`, and adds them to `actions`.

    scenario: the one that is searched.
    absent: by peer that the nemesis has stopped, the tick from which it can be asked again.
    cut_off: by peer whose links it has blocked, until when.
    leaders: the peers that have a prominent role; None: the protocol has none.
    servers: see `Triggers`.
    asked: the peers that got a client in the last tick; served: the one that ended an errand.
    """

    def __init__(
        self,
        scenario: Scenario,
        cluster: Cluster,
        actions: list[Action],
        dice: Dice,
        operations: int,
    ) -> None:
        self._cluster, self._actions, self._dice = cluster, actions, dice
        offered = cluster.capabilities
        self.absent: dict[int, int] = {}
        self.cut_off: dict[int, int] = {}
        self.leaders: Sequence[int] | None = None
        self._peers = [*range(1, cluster.size + 1)]  # those that clients choose
        self._last_peers = [*self._peers]
        self._left = operations if offered.has_clients else 0
        self._closing = min(max(cluster.size, 4), 6, self._left // 2)  # kept for `close`
        self._workload = workload = offered.workload
        self._draws = Draws(workload, dice.randbelow(1 << 30)) if workload else None
        writes = [kind for kind in dice.choose(_MIXES) if offered.handles(kind.kind)]
        self._writes = writes or [Create]
        # If a key can be written only once, as in Paxos, its first moments are all that counts.
        is_once = offered.handles("create") and not offered.handles("update")
        self._per_key = dice.choose((2, 3, 3, 4) if is_once else (3, 6, 1000, 1000))
        self._reads = dice.choose((0, 20, 40) if is_once else (20, 50, 50, 75))  # percent
        self._burst = self._per_key if is_once else dice.choose((1, 2, 3, 4))
        self._apart = dice.ticks(0, 2, 4, 6)  # most ticks between two operations of a burst
        self._every = 0  # mean ticks between two bursts; 0: there are none
        self._checks = self._eager = 0
        self._retry, self._is_hasty = dice.ticks(10, 14), dice.chance(50)
        # Some bugs need several writes of one kind in a row, such as changes of the group.
        self._loyalty = dice.choose((0, 70, 70, 70, 70))  # percent of the writes
        self._favourite: str | None = None  # the kind of the first one
        self._prefix = "" if writes_numbers(scenario) else "v"
        self._keys: list[str] = []
        self._count = 0
        self._planned: dict[int, list[tuple[int, bool]]] = defaultdict(list)  # see `plan`
        self._errand: _Errand | None = None
        self.served: list[int] = []
        self.asked: list[int] = []
        self.servers: Sequence[int] = ()
        self._audits = False
        self._regroups = 0
        self._regrouping: Sequence[str] = ()
        self._is_once = is_once
        self._transaction = -1  # the last one that has started
        self._writing: set[int] = set()  # the transactions that are writes
        self._confirmed: dict[str, None] = {}  # keys, in the order of their last confirmed writes
        self._missing: set[str] = set()  # keys that the peers have said they lack

    def follow(self, tactic: Tactic, triggers: Triggers, until: int) -> None:
        """Behave as `tactic` says, in the ticks before `until`."""
        self._checks, self._eager = tactic.checks, tactic.eager
        self._audits, self._regroups = tactic.audits, tactic.regroups
        self.servers = [self._last_peers[place] for place in triggers.servers]
        self._regrouping = triggers.regrouping
        if tactic.fresh_keys and not self._is_once:
            self._per_key = 1
        if wanted := (self._left - self._closing) * tactic.load // 8:
            self._every = max(1, (until - self._cluster.tick) * self._burst // wanted)

    def avoid(self, peer: int | None) -> None:
        """Ask only the others, if there are any."""
        self._peers = [other for other in self._peers if other != peer] or self._peers

    def give_up_on(self, peer: int) -> None:
        """Leave a peer that is down for good out of the last operations."""
        self._last_peers = [other for other in self._last_peers if other != peer]

    def can_ask(self, peer: int) -> bool:
        """Return whether `peer` is running and not paused."""
        cluster = self._cluster
        return self.absent.get(peer, 0) <= cluster.tick and cluster.state_of(peer) == "member"

    def plan(self, tick: int, peer: int, writes: bool = False) -> None:
        """Have a client ask `peer` in `tick`: for a write, or for anything."""
        self._planned[tick].append((peer, writes))

    def greet(self, peer: int, has_restarted: bool = False) -> None:
        """Perhaps ask a peer before it settles: it is restarting, or has become prominent."""
        now = self._cluster.tick
        if self._eager and self._dice.chance(self._eager):
            self.plan(now + has_restarted, peer, writes=self._dice.chance(50))
        elif (errand := self._errand) and not has_restarted and peer in errand.peers:
            errand.due, errand.new_leader = now, peer

    def welcome(self, peer: int) -> None:
        """Perhaps ask a peer that was out of reach a few times, while it catches up."""
        for _ in range(2 if self._eager else 0):
            self.plan(self._cluster.tick + 1 + self._dice.randbelow(self._dice.ticks(12)), peer)

    def send_errand(self, peers: Sequence[int], writes: int, reads_first: bool) -> None:
        """Replace the client that insists on answers; see `Sides`."""
        reads_first = reads_first and bool(self._keys)
        errand = _Errand(peers, writes, reads_first, self._cluster.tick, self._transaction)
        self._errand = errand if writes or reads_first else None

    @property
    def is_insisting(self) -> bool:
        """Whether that client still wants something."""
        return self._errand is not None and self._left > self._closing

    def ask(self) -> None:
        """Inject the operations of the next tick."""
        dice, now = self._dice, self._cluster.tick
        if self._every and not dice.randbelow(self._every):
            tick = now
            for _ in range(self._burst):
                self.plan(tick, dice.choose(self._peers))
                tick += dice.randbelow(self._apart + 1)
        self.served = []
        if self._errand and self._errand.due <= now and self._left > self._closing:
            self._insist(self._errand)
        for peer, writes in self._planned.pop(now, ()):
            if self._left > self._closing and self.can_ask(peer):
                self.ask_at(peer, writes)

    def _insist(self, errand: _Errand) -> None:
        if not (peers := [*filter(self.can_ask, errand.peers)]):
            return
        leaders = peers if self.leaders is None else [one for one in peers if one in self.leaders]
        now = self._cluster.tick
        if not (leaders or errand.new_leader) and now < errand.due + 2 * self._retry:
            return  # operations are scarce
        replicas = [one for one in peers if one not in self.servers]
        leaders = [one for one in leaders if one in replicas] or replicas
        peer = self._dice.choose(leaders if leaders and self._dice.chance(75) else peers)
        peer, errand.new_leader = errand.new_leader if errand.new_leader in peers else peer, None
        errand.due = now + self._retry
        if errand.is_reading and (read := self._read([*(self._confirmed or self._keys)][-1], peer)):
            self._inject(read)
            return
        self.ask_at(peer, writes=True)
        if not errand.has_written:
            errand.has_written = True
            for later in range(1, errand.writes if self._is_hasty else 0):
                self.plan(now + later, peer, writes=True)

    def observe(self, events: Sequence[AnyEvent]) -> None:
        """React to the answers of the tick that has just ended."""
        self.asked = []
        for event in events:
            if type(event) is OperationStarted:
                self.asked.append(event.coordinator)
                self._transaction = event.transaction
                if event.writes:
                    self._writing.add(event.transaction)
            elif type(event) is OperationEnded and event.outcome in ("success", "failure"):
                self._answered(event)

    def _answered(self, event: OperationEnded) -> None:
        is_success, errand = event.outcome == "success", self._errand
        was_read = event.transaction not in self._writing
        if is_success and not was_read:
            self._confirmed[event.key] = self._confirmed.pop(event.key, None)
        if not is_success and event.kind == self._favourite:
            self._favourite = None
        if not is_success and event.kind != "create":
            self._missing.add(event.key)
        if is_success and self._dice.chance(self._checks // (2 if was_read else 1)):
            others = [peer for peer in self._peers if peer != event.coordinator]
            peers = dict.fromkeys(self._cut_off() + self._dice.sample(others, 2) or self._peers)
            self._check(event.key, [*peers][: 1 + self._dice.randbelow(2)])
        if errand and event.transaction > errand.after and event.coordinator in errand.peers:
            if errand.is_reading or not (was_read or (is_success and self._is_hasty)):
                errand.due = self._cluster.tick
            errand.is_reading = False
            errand.writes -= is_success and not was_read
            if errand.writes <= 0:
                self._errand, self.served = None, [event.coordinator]
                self._check(event.key, self._deposed()[: not was_read])
                for key, peer in self._doubts([*self._confirmed][-2::-1], self.served, 1):
                    self._check(key, [peer])

    def _doubts(
        self, keys: Sequence[str], peers: Sequence[int], most: int
    ) -> list[tuple[str, int]]:
        nodes = self._cluster.hosting.running_nodes()
        replicas = [peer for peer in peers if peer not in self.servers]
        return [*islice(doubtful_reads(nodes, keys, replicas), most * self._audits)]

    def _deposed(self) -> list[int]:
        """Return the peers that are cut off, first those that may still answer on their own."""
        return sorted(self._cut_off(), key=lambda peer: peer not in (self.leaders or ()))

    def _cut_off(self) -> list[int]:
        return [peer for peer, until in self.cut_off.items() if until > self._cluster.tick]

    def _check(self, key: str, peers: Sequence[int]) -> None:
        """Read what a client has just been told: a stale answer is wrong only after that."""
        for peer in filter(self.can_ask, peers):
            if self._left > self._closing:
                self._inject(self._read(key, peer))

    def ask_at(self, peer: int, writes: bool = False) -> None:
        """Inject the next operation; with `writes` it is no read, if there are others."""
        dice, now = self._dice, self._cluster.tick
        if is_first := self._count % self._per_key == 0:
            self._keys.append(f"k{dice.randbelow(1000)}")
        self._count += 1
        key = self._keys[-1]
        if self._draws and writes:
            self._inject(self._draw_write(self._draws, key, peer))
        elif self._draws:  # the draws of a workload include reads
            reads = not is_first and dice.chance(2 * (self._reads - 50))
            self._inject((reads and self._read(key, peer)) or self._draws.draw(now, peer, key))
        elif not (is_first or writes) and dice.chance(self._reads):
            self._inject(self._read(key, peer))
        else:
            kind = Create if is_first or key in self._missing else dice.choose(self._writes)
            self._missing.discard(key)
            self._inject(
                kind(now, key, f"{self._prefix}{self._count}" if kind.stores else None, peer)
            )

    def _draw_write(self, draws: Draws, key: str, peer: int) -> ClientOperation:
        regroups = self._regroups and self._dice.chance(self._regroups)
        if regroups and (change := self._draw_change(draws, key, peer)):
            return change
        wanted = self._favourite if self._dice.chance(self._loyalty) else None
        for _ in range(_ATTEMPTS):
            drawn = draws.draw(self._cluster.tick, peer, key)
            if drawn.writes and wanted in (None, drawn.kind):
                self._favourite = self._favourite or drawn.kind
                break
        return drawn

    def _draw_change(self, draws: Draws, key: str, peer: int) -> Request | None:
        """Return a change of the group; two quorums arise if each side does without the other."""
        apart, group = {*self._cut_off()}, {*self._last_peers}
        beyond = group - apart if peer in apart else apart
        named = beyond if beyond and self._dice.chance(75) else group
        for _ in range(2 * _ATTEMPTS):
            drawn = draws.draw(self._cluster.tick, peer, key)
            if drawn.kind in self._regrouping and _numbers_in(drawn) & named:
                return drawn
        return None

    def _sample(self, count: int) -> list[Request]:
        """Return so many operations of the workload, on the last key; none without a workload."""
        draws, key, peers = self._draws, self._keys[-1] if self._keys else "k0", self._last_peers
        return [draws.draw(0, self._dice.choose(peers), key) for _ in range(count)] if draws else []

    def kinds_that_name_peers(self) -> list[str]:
        """Return the kinds of writes whose arguments always do that, if there are other writes."""
        writes, group = [one for one in self._sample(100) if one.writes], {*self._last_peers}
        others = {one.kind for one in writes if not set() < _numbers_in(one) <= group}
        return sorted({one.kind for one in writes} - others) if others else []

    def probes(self) -> list[ClientOperation]:
        """Return an operation of each kind, on one key, for a workload that has no read.

        Writers at the same time may abort each other, so only one that is alone is owed an answer.
        """
        if self._read("k0", 1) or not self._last_peers:
            return []
        probes: list[ClientOperation] = [*{one.kind: one for one in self._sample(30)}.values()]
        return probes if len(probes) <= self._left else []

    def last_writes(self, most: int) -> list[ClientOperation]:
        """Return a write to one key through each running peer, to be tried one after the other.

        A new key shows peers that refuse everything, and a used one shows a lock that was never
        released.  The list is empty unless every peer can be asked, since perhaps only one answers.
        """
        dice, peers = self._dice, [*filter(self.can_ask, self._last_peers)]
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
        """Inject one of the `probes` or of the `last_writes`."""
        if operation.via and self.can_ask(operation.via):
            self._inject(operation.replace(tick=self._cluster.tick))

    def close(self, is_due: bool = True) -> None:
        """Inject the last operations: several peers read the keys, or else write.

        is_due: the run has been calm so long that the peers owe an answer.  Then all these peers
        read the same key, since progress is violated only if none of them gets one.
        """
        peers = self._dice.sample(self._last_peers, self._closing)
        doubts = self._doubts([*self._confirmed], peers, _AUDITS)
        if is_due:
            keys = self._dice.sample([key for key, _ in doubts] or self._keys, 1) or ["k0"]
        else:
            keys = self._dice.sample(self._keys, self._closing) or ["k0"]
            for key, peer in doubts:
                self._inject(self._read(key, peer))
        for place in range(max(len(peers), len(keys)) if peers else 0):
            peer = peers[place % len(peers)]
            if read := self._read(keys[place % len(keys)], peer):
                self._inject(read)
            else:
                self.ask_at(peer)

    def _read(self, key: str, peer: int) -> ClientOperation | None:
        cluster, workload = self._cluster, self._workload
        if workload:
            key = key if workload.has_keys else workload.subject
            return workload.final_read(cluster.tick, key, peer)
        return Read(cluster.tick, key, None, peer) if cluster.capabilities.handles("read") else None

    def _inject(self, operation: ClientOperation | None) -> None:
        if operation and self._left and self._cluster.capabilities.handles(operation.kind):
            self._left -= 1
            self._actions.append(self._cluster.inject(operation))
