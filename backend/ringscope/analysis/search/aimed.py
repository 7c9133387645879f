"""Generate test schedules that target one key while its copies move to new replicas.

Faults at random peers and ticks rarely hit the few messages that decide such a move (a hand-over).
Each fault class in this module therefore changes the group in one specific way while clients use
the key. To add a class, write a function that takes an `AimedBuilder`, and list it in `AIMED`.

The classes are:

- `crowd`: Many clients write the key at the same time.
- `haste`: Replicas crash and restart during writes, usually with a short `OPERATION_TIMEOUT`.
- `rejoin`: Replicas leave or crash, miss a write, and come back.
- `exodus`: Several peers leave at almost the same time.
- `growth`: Up to twelve new peers join at almost the same time.
- `turnover`: Peers leave, crash and join, often faster than the key can move to its new replicas.
- `founding`: Peers crash in the first ticks, while the group is still forming.
- `stranded`: Up to three peers restart while they are cut off from the others.
- `severed`: One link of a replica stays cut after a crash, or a replica restarts while a link is
  cut for a long time.
- `survivor`: One replica is unreachable while all other peers restart and accept a write. It then
  returns with an old copy.
- `blackout`: All peers crash in the same tick and restart, usually with their disks.
- `startup`: From tick 0 on, the first peers crash, and the network may lose messages or be split.
  Clients compete to create the key.
- `collapse`: All but two to four peers crash. Usually a long cut then makes the survivors remove
  each other.
- `outage`: Most or all peers crash, and some may never come back.
"""

from collections.abc import Callable, Sequence

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.actions.param_types import LinkSet
from ringscope.analysis.search.values import GenerationContext, RandBelow
from ringscope.peers.ring import Ring
from ringscope.simulation.faults.network import Clog, Cut, Delay, Drop
from ringscope.simulation.faults.peers import Fail, Forget, Join, Leave, Pause, Restart, Slow
from ringscope.simulation.scenario import Scenario

type Kinds = Sequence[type[ClientOperation]]

#: Kinds of operations, repeated to weight the random choice. Probes are mostly reads, because a
#: write would hide a stale copy.
_WRITES: Kinds = (*(Update,) * 6, Delete, Create)
_PROBES: Kinds = (*(Read,) * 24, Create, *_WRITES)
_CROWDS: Sequence[Kinds] = ((Update,), _WRITES, (*_WRITES, Read, Read))


class AimedBuilder:
    """Collects the faults and client operations of a schedule that targets one key.

    Attributes:
        now: The tick at which the next fault is added. `wait` advances it.
        faults_end: The tick by which faults should be over.
        members: The peers that are up after the actions added so far.
    """

    def __init__(self, scenario: Scenario, randbelow: RandBelow, at: GenerationContext) -> None:
        self.scenario = scenario
        self.randbelow = randbelow
        self.now = at.tick
        self.faults_end = at.ticks
        self.key = at.keys[0]
        self.members = list(range(1, scenario.peers + 1))
        self.faults: list[Action] = []
        self.operations: list[Action] = []
        self._size = scenario.peers
        # Maps each absent peer to the action that brings it back.
        self._returns: dict[int, Action] = {}

    def choose[T](self, items: Sequence[T]) -> T:
        """Return a random element of `items`."""
        return items[self.randbelow(len(items))]

    def sample[T](self, peers: Sequence[T], count: int) -> list[T]:
        """Return `count` distinct random elements of `peers`, or all if there are fewer."""
        rest = list(peers)
        return [rest.pop(self.randbelow(len(rest))) for _ in range(min(count, len(rest)))]

    def wait(self, least: int, most: int) -> None:
        """Advance `now` by a random `least` to `most` ticks, but keep it before `faults_end`."""
        wanted = self.now + self.choose(range(least, most + 1))
        self.now = max(self.now, min(wanted, self.faults_end - 1))

    # --- peers ------------------------------------------------------------------------------------

    @property
    def replicas(self) -> Sequence[int]:
        """The current members that are replicas of the targeted key."""
        return Ring(self.members, *self.scenario.placement).replicas(self.key)

    def choose_victims(self, count: int) -> list[int]:
        """Choose up to `count` members to stop, but never all of them.

        Three times out of four, the replicas of `self.key` are chosen before other members.
        """
        first = self.sample(self.replicas, count) if self.randbelow(4) else []
        chosen = dict.fromkeys(first + self.sample(self.members, count))
        return list(chosen)[: min(count, len(self.members) - 1)]

    def leave(self, peer: int) -> None:
        """Make `peer` leave the group at the current tick."""
        self.members.remove(peer)
        self.faults.append(Leave(self.now, peer))
        self._returns[peer] = Join(self.now, peer)

    def crash(self, peer: int, keep: bool | None = None) -> None:
        """Crash `peer` at the current tick.

        `keep` says whether the peer keeps its disk when it restarts. If None, that is random.
        """
        self.members.remove(peer)
        self.faults.append(Fail(self.now, peer))
        keep = self.choose((False, True)) if keep is None else keep
        self._returns[peer] = Restart(self.now, peer, keep)

    @property
    def crashed(self) -> list[int]:
        """The peers that have crashed and have not restarted."""
        return [peer for peer, back in self._returns.items() if isinstance(back, Restart)]

    @property
    def newcomer(self) -> int:
        """The number that the next new peer will get."""
        return self._size + 1

    def start(self, peer: int | None = None) -> None:
        """Start `peer` at the current tick.

        By default, start a random peer that has crashed or left, or a new peer if none is absent.
        """
        peer = peer or self.choose(list(self._returns) or [self.newcomer])
        self._size = max(self._size, peer)
        self.members.append(peer)
        self.faults.append(self._returns.pop(peer, Join(self.now, peer)).at(self.now))

    # --- messages ---------------------------------------------------------------------------------

    def until(self, least: int, most: int) -> int:
        """Return a random end tick for a fault that begins now and lasts `least` to `most` ticks.

        The fault is shortened to end by tick `faults_end`, but it lasts at least one tick.
        """
        wanted = self.now + self.choose(range(least, most + 1))
        return max(self.now + 1, min(wanted, self.faults_end))

    def block_briefly(self, source: int, targets: Sequence[int]) -> None:
        """Block or delay the messages from `source` to `targets` for up to 12 ticks."""
        if others := tuple(sorted(peer for peer in targets if peer != source)):
            links = LinkSet((source,), others, both=self.randbelow(4) == 0)
            until = self.until(3, 12)
            cut = Cut(self.now, links, until)
            late = Delay(self.now, (2, 8), links, until)
            self.faults.append(self.choose((cut, cut, late, Clog(self.now, links, until))))

    def hide(self, peer: int, until: int) -> None:
        """Make `peer` unreachable until tick `until`, by pausing or slowing it or its links."""
        outward = LinkSet((peer,), None, others="targets")
        inward = LinkSet(None, (peer,), others="sources")
        links = self.choose((outward, inward, outward._replace(both=True)))
        late = until - self.now
        pause = Pause(self.now, peer, until)
        faults = (
            pause,
            pause,
            Slow(self.now, peer, max(2, late), until),
            Cut(self.now, links, until),
            Clog(self.now, links, until),
            Delay(self.now, (late, late), links, until),
        )
        self.faults.append(self.choose(faults))

    def disturb(self, before: Sequence[int]) -> None:
        """Add random network faults that hinder the move of `self.key` to its new replicas.

        They affect all links, or some links between the old replicas (`before`) and the current
        replicas. Sometimes no fault is added.
        """
        match self.randbelow(6):
            case 0:
                loss = self.choose((0.05, 0.1, 0.2, 0.3))
                self.faults.append(Drop(self.now, loss, None, self.until(5, 40)))
            case 1 | 2:
                ticks = self.choose(((1, 1), (2, 2), (3, 3), (3, 3), (0, 3), (1, 4)))
                self.faults.append(Delay(self.now, ticks, None, self.until(10, 50)))
            case 3 | 4:
                for peer in self.sample(before, 1 + self.randbelow(len(before))):
                    self.block_briefly(peer, self.sample(self.replicas, 1 + self.randbelow(5)))
            case _:
                pass

    # --- clients ----------------------------------------------------------------------------------

    def add_operation(self, kind: type[ClientOperation], tick: int, via: int | None = None) -> None:
        """Add a client operation on the targeted key, unless `tick` is outside the run.

        `via` is the coordinator. If it is None, any live member coordinates.
        """
        value = f"v{len(self.operations) + 1}" if kind.stores else None
        if 0 <= tick < self.scenario.ticks:
            self.operations.append(kind(tick, self.key, value, via))

    def write_narrowly(self) -> list[int]:
        """Add a write that reaches just enough replicas for a quorum, and return those replicas."""
        via = self.choose(self.members)
        replicas = self.replicas
        spare = max(0, len(replicas) - self.scenario.write_quorum)
        missed = self.sample([peer for peer in replicas if peer != via], spare)
        self.block_briefly(via, missed)
        self.add_operation(self.choose(_WRITES), self.now, via)
        return [peer for peer in replicas if peer not in missed]

    def probe(
        self, count: int, ticks: int, via: Sequence[int | None] = (None,), kinds: Kinds = _PROBES
    ) -> None:
        """Spread `count` client operations on `self.key` over the next `ticks` ticks.

        Each has a random coordinator from `via` and a random kind from `kinds`. Once the period for
        faults is over, only reads are added.
        """
        for index in range(count):
            tick = self.now + 1 + (index * ticks + self.randbelow(ticks)) // count
            kind = self.choose(kinds) if tick < self.faults_end else Read
            self.add_operation(kind, tick, self.choose(via))


def _crowd(builder: AimedBuilder) -> None:
    """Add a burst of concurrent writes to the key, followed by a steady stream of writes."""
    homes = builder.sample(builder.members, 1 + builder.randbelow(4))
    kinds = builder.choose(_CROWDS)
    spread = 1 + builder.randbelow(2)
    apart = 1 + builder.randbelow(4)
    if builder.randbelow(3) == 0:
        builder.disturb(builder.replicas)
    for _ in range(3 + builder.randbelow(10)):
        builder.add_operation(
            builder.choose(kinds), builder.now + builder.randbelow(spread), builder.choose(homes)
        )
    for tick in range(builder.now + apart, builder.faults_end, apart)[:25]:
        builder.add_operation(builder.choose(kinds), tick, builder.choose(homes))


def _rejoin(builder: AimedBuilder) -> None:
    """Add actions to `builder` that make replicas miss a write and then return.

    Three times over, some replicas stop, a write reaches just a quorum, and the replicas restart.
    """
    for _ in range(3):
        gone = builder.choose_victims(builder.choose((1, 1, 1, 2)))
        for peer in gone:
            if builder.randbelow(6):
                builder.leave(peer)
            else:
                builder.crash(peer)
        builder.add_operation(Create, builder.now + 2)  # A client may have deleted the key.
        builder.wait(8, 14)
        reached = builder.write_narrowly()
        builder.wait(0, builder.choose((1, 4)))
        for _ in gone:
            builder.start()
        if builder.randbelow(3) == 0:
            builder.disturb(reached)
        builder.wait(2, 2)  # By then the peers have joined, and stabilisation begins.
        if builder.randbelow(3):
            behind = [peer for peer in builder.replicas if peer not in reached]
            for peer in reached:
                builder.block_briefly(peer, behind)
        builder.wait(1, 3)
        builder.probe(12, 6, (*gone, None), builder.choose((_PROBES, (Read,), (Read,))))
        builder.wait(10, 14)


def _exodus(builder: AimedBuilder) -> None:
    """Make several peers leave at almost the same time, about as many as the key has replicas."""
    before = builder.replicas
    apart = builder.choose((0, 0, 2))
    for peer in builder.choose_victims(len(before) + builder.choose((-1, 0, 0, 0, 1, 2))):
        builder.leave(peer)
        builder.wait(0, apart)
    builder.disturb(before)
    builder.probe(24, 24)


def _growth(builder: AimedBuilder) -> None:
    """Make two to twelve new peers join at almost the same time."""
    before = builder.replicas
    apart = builder.choose((0, 0, 1))
    for _ in range(2 + builder.randbelow(11)):
        builder.start()
        builder.wait(0, apart)
    builder.disturb(before)
    builder.probe(24, 24)


def _turnover(builder: AimedBuilder) -> None:
    """Add waves of leaves, crashes and starts, often too fast for keys to reach new replicas."""
    for _ in range(2 + builder.randbelow(3)):
        before = builder.replicas
        builder.write_narrowly()
        builder.wait(0, 5)
        for peer in builder.choose_victims(builder.randbelow(4)):
            if builder.randbelow(3):
                builder.leave(peer)
            else:
                builder.crash(peer)
        for _ in range(builder.randbelow(5)):
            builder.start()
        builder.disturb(before)
        builder.probe(9, builder.choose((10, builder.scenario.t_cleanup + 15)))
        builder.wait(1, builder.choose((6, 25)))


def _stranded(builder: AimedBuilder) -> None:
    """Restart up to three peers while they are cut off, with clients on both sides of the cut."""
    peers = builder.choose_victims(1 + builder.randbelow(3))
    if not peers:
        return
    for peer in peers:
        builder.crash(peer)
    until = builder.until(30, 200)
    links = LinkSet(tuple(sorted(peers)), None, both=True, others="targets")
    builder.faults.append(Cut(builder.now, links, until))
    builder.wait(1, builder.choose((5, 5, 30)))
    for _ in peers:
        builder.start()
    builder.probe(30, max(until - builder.now, 0) + 15, (*peers, None))


def _blackout(builder: AimedBuilder) -> None:
    """Crash all peers in the same tick and restart them, usually with their disks."""
    before = builder.replicas
    peers = list(builder.members)
    keep = builder.choose((True, True, True, None))
    apart = builder.choose((0, 0, 3))
    for peer in peers:
        builder.crash(peer, keep)
    builder.wait(1, 25)
    for _ in peers:
        builder.start()
        builder.wait(0, apart)
    builder.disturb(before)
    builder.probe(20, 60)


def _founding(builder: AimedBuilder) -> None:
    """Add client operations and crashes in the first ticks, while the group is still forming."""
    builder.add_operation(Create, builder.randbelow(4))
    builder.now = 0
    for _ in range(builder.choose((1, 1, 2, 2, 3))):
        if len(builder.members) > 1:
            peer = builder.choose((builder.members[0], builder.choose(builder.members)))
            builder.now = max(
                builder.now + builder.randbelow(6), builder.scenario.start_tick(peer) + 1
            )
            builder.crash(peer)
    builder.probe(6, 12)
    for _ in range(builder.choose((0, 0, 1, 2))):
        builder.wait(1, 30)
        builder.start()
    builder.probe(12, 80)


def _outage(builder: AimedBuilder) -> None:
    """Crash most or all peers in quick succession, then start and stop peers at random.

    Some peers may never come back.
    """
    keep = builder.choose((True, True, True, None))
    apart = builder.choose((0, 0, 3, 12))
    survivors = builder.choose((0, 0, 0, 1, 2))
    for peer in builder.sample(builder.members, len(builder.members) - survivors):
        builder.crash(peer, keep)
        builder.wait(0, apart)
        if apart and builder.randbelow(4) == 0:
            builder.start()
    builder.wait(1, 10)
    for _ in range(len(builder.crashed) - builder.choose((0, 1, 1, 1, 2))):
        builder.start()
        builder.wait(0, builder.choose((0, 0, 3)))
    if builder.crashed and len(builder.members) > 1 and builder.randbelow(4) == 0:
        builder.wait(5, 15)
        builder.leave(builder.choose(builder.members))
        builder.wait(5, 15)
        for peer in builder.crashed:
            builder.start(peer)
    for _ in range(builder.randbelow(6)):
        builder.probe(3, 12)
        builder.wait(1, builder.choose((4, 20)))
        _change_one_peer(builder, keep)
    builder.probe(12, 60)


def _change_one_peer(builder: AimedBuilder, keep: bool | None) -> None:
    """Make a random peer leave, crash or start, or declare a crashed peer gone for good."""
    match builder.randbelow(8):
        case 0 | 1 if len(builder.members) > 1:
            builder.leave(builder.choose(builder.members))
        case 2 | 3 if builder.members:
            builder.crash(builder.choose(builder.members), keep)
        case 4 if builder.crashed:
            builder.faults.append(Forget(builder.now, builder.choose(builder.crashed)))
        case _:
            builder.start(None if builder.randbelow(4) else builder.newcomer)


def _severed(builder: AimedBuilder) -> None:
    """Add a long network cut to the scenario in `builder`, in one of two ways.

    Either a peer crashes, and a link of a replica is cut for the rest of the run. Or a replica is
    cut off from all peers for a long time, and is restarted meanwhile.
    """
    if len(builder.members) < 3:
        return
    if builder.randbelow(3):
        _cut_link_after_crash(builder)
    else:
        _restart_while_cut_off(builder)


def _cut_link_after_crash(builder: AimedBuilder) -> None:
    before = builder.replicas
    for peer in builder.choose_victims(1):
        builder.crash(peer)
    if builder.randbelow(2):
        builder.start(None if builder.randbelow(2) else builder.newcomer)
    new_replicas = [peer for peer in builder.replicas if peer not in before]
    replica = builder.choose(new_replicas or builder.replicas)
    partners = [peer for peer in (*builder.replicas, *builder.members[:2]) if peer != replica]
    other = builder.choose(partners)
    source, target = builder.sample((replica, other), 2)
    links = LinkSet((source,), (target,), both=builder.randbelow(2) == 0)
    builder.faults.append(Cut(builder.now, links, None))
    builder.probe(16, builder.scenario.ticks - builder.now - 20, (replica, other), (Read,))


def _restart_while_cut_off(builder: AimedBuilder) -> None:
    peer = builder.choose(builder.replicas)
    until = builder.until(70, 200)
    links = LinkSet((peer,), None, both=True, others="targets")
    builder.faults.append(Cut(builder.now, links, until))
    writer = builder.choose([other for other in builder.members if other != peer])
    builder.add_operation(Update, builder.now + 1, writer)
    builder.wait(builder.scenario.t_cleanup, builder.scenario.t_cleanup + 20)
    builder.crash(peer)
    builder.wait(1, 5)
    builder.start()
    builder.probe(20, max(until - builder.now, 0) + 30, (peer, peer, None))


def _haste(builder: AimedBuilder) -> None:
    """Add actions to `builder` that crash and restart replicas while writes are in progress.

    These scenarios usually get a short operation timeout too; see `schedules._vary_group`.
    """
    for _ in range(1 + builder.randbelow(3)):
        gone = builder.choose_victims(1 + builder.randbelow(2))
        for kind in builder.sample((Create, Create, Delete, Update), 3):
            builder.add_operation(kind, builder.now + builder.randbelow(3))
        builder.wait(0, 3)
        for peer in gone:
            builder.crash(peer)
        builder.wait(1, 5)
        for _ in gone:
            builder.start()
        builder.wait(2, 6)


def _survivor(builder: AimedBuilder) -> None:
    """Make one replica unreachable while all other peers restart and accept a write without it.

    The replica then returns with an outdated ring and copy, and most of the next clients use it.
    """
    if len(builder.members) < 3:
        return
    peer = builder.choose(builder.replicas)
    others = [other for other in builder.members if other != peer]
    until = builder.until(10, builder.choose((30, 60, 60)))
    builder.hide(peer, until)
    builder.wait(0, builder.choose((2, 2, 8)))
    keep = builder.choose((True, True, True, True, None))
    apart = builder.choose((0, 0, 2))
    for other in others:
        builder.crash(other, keep)
    builder.wait(1, 3)
    for _ in others:
        builder.start()
        builder.wait(0, apart)
    builder.probe(2, max(1, until - builder.now), others)
    builder.now = max(builder.now, until - builder.choose(range(6, 16)))
    writer = builder.choose(others)
    if builder.randbelow(4):  # Make a second replica miss the write.
        missing = builder.choose(
            [other for other in builder.replicas if other not in (peer, writer)] or others
        )
        if missing != writer:
            builder.faults.append(
                Cut(builder.now, LinkSet((writer,), (missing,), both=True), builder.until(18, 30))
            )
    builder.add_operation(builder.choose(_WRITES), builder.now, writer)
    builder.now = max(builder.now, until - 1)
    builder.probe(8, 8, (peer, peer, None), builder.choose((_PROBES, (Read,))))
    builder.probe(8, 40)


def _startup(builder: AimedBuilder) -> None:
    """Disturb the group from tick 0 on, so that several groups may form at the same time.

    The first peers may crash as they start, and the network may lose messages or be split. Clients
    compete for the key meanwhile.
    """
    builder.now = 0
    start_tick = builder.scenario.start_tick
    match builder.randbelow(4):
        case 0:
            _split_members(builder, builder.until(3, 70))
        case 1:
            loss = builder.choose((0.1, 0.3, 0.5))
            builder.faults.append(Drop(0, loss, None, builder.until(3, 40)))
        case _:
            pass
    for _ in range(4):
        tick = builder.randbelow(25)
        for via in builder.sample(builder.members, 3):
            builder.add_operation(Create, tick, via)
    count = min(builder.choose((0, 1, 1, 2, 4)), len(builder.members) - 2)
    for peer in builder.members[: max(count, 0)]:
        builder.wait(0, builder.choose((0, 0, 1, 3, 25)))
        builder.now = max(builder.now, start_tick(peer))
        builder.crash(peer)
    if builder.crashed and builder.randbelow(3) == 0:
        builder.wait(1, 30)
        builder.start()
    builder.probe(12, 80)


def _collapse(builder: AimedBuilder) -> None:
    """Crash all but two to four peers. Usually a long cut then makes them remove each other."""
    apart = builder.choose((0, 0, 2))
    for peer in builder.sample(builder.members, len(builder.members) - 2 - builder.randbelow(3)):
        builder.crash(peer)
        builder.wait(0, apart)
    if builder.randbelow(4):
        builder.wait(0, 30)
        t_cleanup = builder.scenario.t_cleanup
        _split_members(builder, builder.until(t_cleanup + 2, 2 * t_cleanup))
    builder.probe(16, 100)


def _split_members(builder: AimedBuilder, until: int) -> None:
    """Cut the links between up to half of the members and all other peers, until tick `until`."""
    if len(builder.members) < 2:
        return
    count = 1 + builder.randbelow(len(builder.members) // 2)
    side = tuple(sorted(builder.sample(builder.members, count)))
    builder.faults.append(Cut(builder.now, LinkSet(side, None, both=True, others="targets"), until))


#: Maps the name of each fault class to the function that generates its actions.
AIMED: dict[str, Callable[[AimedBuilder], None]] = {
    "crowd": _crowd,
    "rejoin": _rejoin,
    "exodus": _exodus,
    "growth": _growth,
    "turnover": _turnover,
    "stranded": _stranded,
    "blackout": _blackout,
    "founding": _founding,
    "outage": _outage,
    "severed": _severed,
    "haste": _haste,
    "survivor": _survivor,
    "startup": _startup,
    "collapse": _collapse,
}
#: The first version of the rules under which each of these classes is tried by default. Leaving
#: them out under older rules keeps the numbering of the schedules stable.
LATER_CLASSES = {"survivor": 9, "startup": 12, "collapse": 12}
#: The fault classes that are specific to the protocol of the built-in store.
STORE_CLASSES = ("founding", "outage", "severed", "haste", "survivor", "startup", "collapse")
#: The fault classes that keep the size of the group, because peers lose each other in large groups.
FULL_SIZE_CLASSES = ("startup", "collapse")


def aimed_actions(
    faults: str, operations: int, scenario: Scenario, randbelow: RandBelow, at: GenerationContext
) -> list[Action]:
    """Return random faults and client operations that target one key.

    The faults come first in the list.

    Args:
        faults: The name of a fault class in `AIMED`, such as "blackout".
        operations: The maximum number of client operations.
        at: Supplies the key, and the range of ticks for the faults.
    """
    builder = AimedBuilder(scenario, randbelow, at)
    builder.add_operation(Create, builder.now)
    # The key must be available again at the end, long after the last fault.
    last = scenario.ticks - scenario.operation_timeout - 1
    builder.add_operation(Read, last - 5)
    builder.add_operation(Update, last)
    builder.wait(5, 12)
    if randbelow(3) == 0:
        builder.write_narrowly()
        builder.wait(0, 6)
    AIMED[faults](builder)
    return [*builder.faults, *builder.operations[:operations]]
