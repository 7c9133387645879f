"""Generate schedules that target one key and the hand-over of its copies between replicas.

Faults at random peers and ticks rarely hit the few messages that decide a hand-over. Each fault
class in this module therefore changes the group in one specific way while clients use the key. To
add a class, write a function that takes an `AimedBuilder`, and list it in `AIMED`.
"""

from collections.abc import Callable, Sequence
from typing import TypeAlias, TypeVar

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.actions.param_types import LinkSet
from ringscope.faults.network import Clog, Cut, Delay, Drop
from ringscope.faults.peers import Fail, Forget, Join, Leave, Pause, Restart, Slow
from ringscope.hunting.values import GenerationContext, RandBelow
from ringscope.protocol.ring import Ring
from ringscope.scenario import Scenario

T = TypeVar("T")
Kinds: TypeAlias = Sequence[type[ClientOperation]]

#: Kinds of operations, repeated to weight the random choice. Probes are mostly reads, because a
#: write would hide a stale copy.
_WRITES: Kinds = (*(Update,) * 6, Delete, Create)
_PROBES: Kinds = (*(Read,) * 24, Create, *_WRITES)
_CROWDS: Sequence[Kinds] = ((Update,), _WRITES, (*_WRITES, Read, Read))


class AimedBuilder:
    """Collects the faults and client operations of a schedule that targets one key.

    Attributes:
        now: The tick at which the next fault is added. `wait` advances it.
        calm: The tick by which faults should be over.
        members: The peers that are up after the actions added so far.
    """

    def __init__(self, scenario: Scenario, randbelow: RandBelow, at: GenerationContext) -> None:
        self.scenario, self.randbelow = scenario, randbelow
        self.now, self.calm, self.key = at.tick, at.ticks, at.keys[0]
        self.members = [*range(1, scenario.peers + 1)]
        self.faults: list[Action] = []
        self.operations: list[Action] = []
        self._size = scenario.peers
        # Maps each absent peer to the action that brings it back.
        self._returns: dict[int, Action] = {}

    def choose(self, items: Sequence[T]) -> T:
        """Return a random element of `items`."""
        return items[self.randbelow(len(items))]

    def sample(self, peers: Sequence[T], count: int) -> list[T]:
        """Return `count` distinct random elements of `peers`, or all if there are fewer."""
        rest = [*peers]
        return [rest.pop(self.randbelow(len(rest))) for _ in range(min(count, len(rest)))]

    def wait(self, least: int, most: int) -> None:
        """Advance `now` by `least` to `most` ticks, but not past the last tick for faults."""
        self.now = max(self.now, min(self.now + self.choose(range(least, most + 1)), self.calm - 1))

    # --- peers ------------------------------------------------------------------------------------

    @property
    def replicas(self) -> Sequence[int]:
        """The current members that are replicas of the targeted key."""
        return Ring(self.members, *self.scenario.placement).replicas(self.key)

    def victims(self, count: int) -> list[int]:
        """Choose up to `count` members to stop, but never all of them.

        Three times out of four, the replicas of the key are chosen before other members.
        """
        first = self.sample(self.replicas, count) if self.randbelow(4) else []
        chosen = dict.fromkeys(first + self.sample(self.members, count))
        return [*chosen][: min(count, len(self.members) - 1)]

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
        peer = peer or self.choose([*self._returns] or [self.newcomer])
        self._size = max(self._size, peer)
        self.members.append(peer)
        self.faults.append(self._returns.pop(peer, Join(self.now, peer)).at(self.now))

    # --- messages ---------------------------------------------------------------------------------

    def until(self, least: int, most: int) -> int:
        """Return a random end tick for a fault that begins now and lasts `least` to `most` ticks.

        The fault is shortened to end by tick `calm`, but it lasts at least one tick.
        """
        return max(self.now + 1, min(self.now + self.choose(range(least, most + 1)), self.calm))

    def hinder(self, source: int, targets: Sequence[int]) -> None:
        """Block or delay messages from `source` to `targets`, too briefly to cause a removal."""
        if others := tuple(sorted(peer for peer in targets if peer != source)):
            links, until = LinkSet((source,), others, not self.randbelow(4)), self.until(3, 12)
            cut, late = Cut(self.now, links, until), Delay(self.now, (2, 8), links, until)
            self.faults.append(self.choose((cut, cut, late, Clog(self.now, links, until))))

    def hide(self, peer: int, until: int) -> None:
        """Make `peer` unreachable until tick `until`, by pausing or slowing it or its links."""
        outward, inward = (
            LinkSet((peer,), None, False, "targets"),
            LinkSet(None, (peer,), False, "sources"),
        )
        links = self.choose((outward, inward, outward._replace(both=True)))
        late = until - self.now
        self.faults.append(self.choose((
            Pause(self.now, peer, until), Pause(self.now, peer, until),
            Slow(self.now, peer, max(2, late), until), Cut(self.now, links, until),
            Clog(self.now, links, until), Delay(self.now, (late, late), links, until),
        )))  # fmt: skip

    def disturb(self, before: Sequence[int]) -> None:
        """Usually add a random network fault that disturbs the hand-over of the key.

        The fault affects either all links, or links from the old replicas (`before`) to the current
        replicas.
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
                    self.hinder(peer, self.sample(self.replicas, 1 + self.randbelow(5)))
            case _:
                pass

    # --- clients ----------------------------------------------------------------------------------

    def ask(self, kind: type[ClientOperation], tick: int, via: int | None = None) -> None:
        """Add a client operation on the targeted key, unless `tick` is outside the run.

        `via` is the coordinator. If it is None, any live member coordinates.
        """
        value = f"v{len(self.operations) + 1}" if kind.stores else None
        if 0 <= tick < self.scenario.ticks:
            self.operations.append(kind(tick, self.key, value, via))

    def write_narrowly(self) -> list[int]:
        """Add a write that reaches only a bare quorum, and return the replicas that it reaches."""
        via, replicas = self.choose(self.members), self.replicas
        spare = max(0, len(replicas) - self.scenario.write_quorum)
        missed = self.sample([peer for peer in replicas if peer != via], spare)
        self.hinder(via, missed)
        self.ask(self.choose(_WRITES), self.now, via)
        return [peer for peer in replicas if peer not in missed]

    def probe(
        self, count: int, ticks: int, via: Sequence[int | None] = (None,), kinds: Kinds = _PROBES
    ) -> None:
        """Spread `count` client operations on the key over the next `ticks` ticks.

        Each has a random coordinator from `via` and a random kind from `kinds`. From tick `calm`
        on, all operations are reads.
        """
        for place in range(count):
            tick = self.now + 1 + (place * ticks + self.randbelow(ticks)) // count
            self.ask(self.choose(kinds) if tick < self.calm else Read, tick, self.choose(via))


def _crowd(plan: AimedBuilder) -> None:
    """Add a burst of concurrent writes to the key, followed by a steady stream of writes."""
    homes = plan.sample(plan.members, 1 + plan.randbelow(4))
    kinds = plan.choose(_CROWDS)
    spread, apart = 1 + plan.randbelow(2), 1 + plan.randbelow(4)
    if not plan.randbelow(3):
        plan.disturb(plan.replicas)
    for _ in range(3 + plan.randbelow(10)):
        plan.ask(plan.choose(kinds), plan.now + plan.randbelow(spread), plan.choose(homes))
    for tick in range(plan.now + apart, plan.calm, apart)[:25]:
        plan.ask(plan.choose(kinds), tick, plan.choose(homes))


def _rejoin(plan: AimedBuilder) -> None:
    """Stop replicas, and bring them back just after a write that reaches only a bare quorum.

    This is repeated three times.
    """
    for _ in range(3):
        gone = plan.victims(plan.choose((1, 1, 1, 2)))
        for peer in gone:
            (plan.leave if plan.randbelow(6) else plan.crash)(peer)
        plan.ask(Create, plan.now + 2)  # A client may have deleted the key.
        plan.wait(8, 14)
        reached = plan.write_narrowly()
        plan.wait(0, plan.choose((1, 4)))
        for _ in gone:
            plan.start()
        if not plan.randbelow(3):
            plan.disturb(reached)
        plan.wait(2, 2)  # By then the peers have joined, and stabilisation begins.
        if plan.randbelow(3):
            behind = [peer for peer in plan.replicas if peer not in reached]
            for peer in reached:
                plan.hinder(peer, behind)
        plan.wait(1, 3)
        plan.probe(12, 6, (*gone, None), plan.choose((_PROBES, (Read,), (Read,))))
        plan.wait(10, 14)


def _exodus(plan: AimedBuilder) -> None:
    """Make several peers leave at almost the same time, about as many as the key has replicas."""
    before, apart = plan.replicas, plan.choose((0, 0, 2))
    for peer in plan.victims(len(before) + plan.choose((-1, 0, 0, 0, 1, 2))):
        plan.leave(peer)
        plan.wait(0, apart)
    plan.disturb(before)
    plan.probe(24, 24)


def _growth(plan: AimedBuilder) -> None:
    """Make two to twelve new peers join at almost the same time."""
    before, apart = plan.replicas, plan.choose((0, 0, 1))
    for _ in range(2 + plan.randbelow(11)):
        plan.start()
        plan.wait(0, apart)
    plan.disturb(before)
    plan.probe(24, 24)


def _turnover(plan: AimedBuilder) -> None:
    """Add waves of leaves, crashes and starts, often too close for a hand-over to complete."""
    for _ in range(2 + plan.randbelow(3)):
        before = plan.replicas
        plan.write_narrowly()
        plan.wait(0, 5)
        for peer in plan.victims(plan.randbelow(4)):
            (plan.leave if plan.randbelow(3) else plan.crash)(peer)
        for _ in range(plan.randbelow(5)):
            plan.start()
        plan.disturb(before)
        plan.probe(9, plan.choose((10, plan.scenario.t_cleanup + 15)))
        plan.wait(1, plan.choose((6, 25)))


def _stranded(plan: AimedBuilder) -> None:
    """Restart up to three peers while they are cut off, with clients on both sides of the cut."""
    peers = plan.victims(1 + plan.randbelow(3))
    if not peers:
        return
    for peer in peers:
        plan.crash(peer)
    until = plan.until(30, 200)
    plan.faults.append(Cut(plan.now, LinkSet(tuple(sorted(peers)), None, True, "targets"), until))
    plan.wait(1, plan.choose((5, 5, 30)))
    for _ in peers:
        plan.start()
    plan.probe(30, max(until - plan.now, 0) + 15, (*peers, None))


def _blackout(plan: AimedBuilder) -> None:
    """Crash all peers in the same tick and restart them, usually with their disks."""
    before, peers = plan.replicas, [*plan.members]
    keep, apart = plan.choose((True, True, True, None)), plan.choose((0, 0, 3))
    for peer in peers:
        plan.crash(peer, keep)
    plan.wait(1, 25)
    for _ in peers:
        plan.start()
        plan.wait(0, apart)
    plan.disturb(before)
    plan.probe(20, 60)


def _founding(plan: AimedBuilder) -> None:
    """Add client operations and crashes in the first ticks, while the group is still forming."""
    plan.ask(Create, plan.randbelow(4))
    plan.now = 0
    for _ in range(plan.choose((1, 1, 2, 2, 3))):
        if len(plan.members) > 1:
            peer = plan.choose((plan.members[0], plan.choose(plan.members)))
            plan.now = max(plan.now + plan.randbelow(6), plan.scenario.start_tick(peer) + 1)
            plan.crash(peer)
    plan.probe(6, 12)
    for _ in range(plan.choose((0, 0, 1, 2))):
        plan.wait(1, 30)
        plan.start()
    plan.probe(12, 80)


def _outage(plan: AimedBuilder) -> None:
    """Crash most or all peers in quick succession, then start and stop peers at random.

    Some peers may never come back.
    """
    keep, apart = plan.choose((True, True, True, None)), plan.choose((0, 0, 3, 12))
    for peer in plan.sample(plan.members, len(plan.members) - plan.choose((0, 0, 0, 1, 2))):
        plan.crash(peer, keep)
        plan.wait(0, apart)
        if apart and not plan.randbelow(4):
            plan.start()
    plan.wait(1, 10)
    for _ in range(len(plan.crashed) - plan.choose((0, 1, 1, 1, 2))):
        plan.start()
        plan.wait(0, plan.choose((0, 0, 3)))
    if plan.crashed and len(plan.members) > 1 and not plan.randbelow(4):
        plan.wait(5, 15)
        plan.leave(plan.choose(plan.members))
        plan.wait(5, 15)
        for peer in plan.crashed:
            plan.start(peer)
    for _ in range(plan.randbelow(6)):
        plan.probe(3, 12)
        plan.wait(1, plan.choose((4, 20)))
        match plan.randbelow(8):
            case 0 | 1 if len(plan.members) > 1:
                plan.leave(plan.choose(plan.members))
            case 2 | 3 if plan.members:
                plan.crash(plan.choose(plan.members), keep)
            case 4 if plan.crashed:
                plan.faults.append(Forget(plan.now, plan.choose(plan.crashed)))
            case _:
                plan.start(None if plan.randbelow(4) else plan.newcomer)
    plan.probe(12, 60)


def _severed(plan: AimedBuilder) -> None:
    """Cut a link for good while the replicas change, or restart a peer while it is cut off."""
    if len(plan.members) < 3:
        return
    if plan.randbelow(3):
        before = plan.replicas
        for peer in plan.victims(1):
            plan.crash(peer)
        if plan.randbelow(2):
            plan.start(None if plan.randbelow(2) else plan.newcomer)
        one = plan.choose([peer for peer in plan.replicas if peer not in before] or plan.replicas)
        other = plan.choose([peer for peer in (*plan.replicas, *plan.members[:2]) if peer != one])
        ends = plan.sample((one, other), 2)
        links = LinkSet((ends[0],), (ends[1],), not plan.randbelow(2))
        plan.faults.append(Cut(plan.now, links, None))
        plan.probe(16, plan.scenario.ticks - plan.now - 20, (one, other), (Read,))
        return
    peer, until = plan.choose(plan.replicas), plan.until(70, 200)
    plan.faults.append(Cut(plan.now, LinkSet((peer,), None, True, "targets"), until))
    plan.ask(Update, plan.now + 1, plan.choose([one for one in plan.members if one != peer]))
    plan.wait(plan.scenario.t_cleanup, plan.scenario.t_cleanup + 20)
    plan.crash(peer)
    plan.wait(1, 5)
    plan.start()
    plan.probe(20, max(until - plan.now, 0) + 30, (peer, peer, None))


def _haste(plan: AimedBuilder) -> None:
    """Crash and restart replicas while writes are in progress.

    Schedules of this class usually have a short operation timeout; see `schedules._vary_group`.
    """
    for _ in range(1 + plan.randbelow(3)):
        gone = plan.victims(1 + plan.randbelow(2))
        for kind in plan.sample((Create, Create, Delete, Update), 3):
            plan.ask(kind, plan.now + plan.randbelow(3))
        plan.wait(0, 3)
        for peer in gone:
            plan.crash(peer)
        plan.wait(1, 5)
        for _ in gone:
            plan.start()
        plan.wait(2, 6)


def _survivor(plan: AimedBuilder) -> None:
    """Make one replica unreachable while all other peers restart and accept a write without it.

    The replica then returns with an outdated ring and copy, and most of the next clients use it.
    """
    if len(plan.members) < 3:
        return
    peer = plan.choose(plan.replicas)
    others = [one for one in plan.members if one != peer]
    until = plan.until(10, plan.choose((30, 60, 60)))
    plan.hide(peer, until)
    plan.wait(0, plan.choose((2, 2, 8)))
    keep, apart = plan.choose((True, True, True, True, None)), plan.choose((0, 0, 2))
    for one in others:
        plan.crash(one, keep)
    plan.wait(1, 3)
    for _ in others:
        plan.start()
        plan.wait(0, apart)
    plan.probe(2, max(1, until - plan.now), others)
    plan.now = max(plan.now, until - plan.choose(range(6, 16)))
    writer = plan.choose(others)
    if plan.randbelow(4):  # Make a second replica miss the write.
        missing = plan.choose([one for one in plan.replicas if one not in (peer, writer)] or others)
        if missing != writer:
            plan.faults.append(
                Cut(plan.now, LinkSet((writer,), (missing,), True), plan.until(18, 30))
            )
    plan.ask(plan.choose(_WRITES), plan.now, writer)
    plan.now = max(plan.now, until - 1)
    plan.probe(8, 8, (peer, peer, None), plan.choose((_PROBES, (Read,))))
    plan.probe(8, 40)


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
}
#: The first version of the rules under which each of these classes is tried by default. Leaving
#: them out under older rules keeps the numbering of the schedules stable.
LATER_CLASSES = {"survivor": 9}
#: The fault classes that are specific to the protocol of the built-in store.
STORE_CLASSES = ("founding", "outage", "severed", "haste", "survivor")


def aimed_actions(
    faults: str, operations: int, scenario: Scenario, randbelow: RandBelow, at: GenerationContext
) -> list[Action]:
    """Return the actions of a schedule for `faults`, the name of a fault class in `AIMED`.

    The faults come first in the list, followed by at most `operations` client operations.
    """
    plan = AimedBuilder(scenario, randbelow, at)
    plan.ask(Create, plan.now)
    # The key must be available again at the end, long after the last fault.
    last = scenario.ticks - scenario.operation_timeout - 1
    plan.ask(Read, last - 5)
    plan.ask(Update, last)
    plan.wait(5, 12)
    if not randbelow(3):
        plan.write_narrowly()
        plan.wait(0, 6)
    AIMED[faults](plan)
    return [*plan.faults, *plan.operations[:operations]]
