"""Outages of the whole group, after which the store may have to wait for peers that are down.

It may if these can have gone on by themselves: if they are a quorum, counting peers that have lost
their disks.  docs/reference/outages.md states these conditions.  They are worked out from the
events alone, not from what the store believes.

Under rules 9 it may also wait without an outage, if too few *witnesses* run; see `store.rules9`.
"""

from collections.abc import Callable, Collection
from itertools import islice

from ringscope.events import ActionApplied, AnyEvent, PeerFailed, PeerLeft, PeerStarted
from ringscope.faults.peers import Forget
from ringscope.history.presence import Life
from ringscope.history.properties.property import PropertyContext
from ringscope.scenario.rules import TERMS, WITNESSES
from ringscope.simulation.hosts.store_host import FOUNDERS


class Outages:
    """Tracks what has happened to the group since the store last served in calm.

    had_time(since, tick, peers): whether a hand-over among these peers had its time.
    has_happened: whether all peers that knew the group may have been down at once.
    """

    def __init__(
        self,
        context: PropertyContext,
        had_time: Callable[[int | None, int, Collection[int]], bool],
    ) -> None:
        self.has_happened = False
        self._context, self._peers, self._had_time = context, context.presence, had_time
        self._quorum = min(context.scenario.read_quorum, context.scenario.write_quorum)
        self._stopped = 0  # crashes and leaves so far
        self._has_terms = context.scenario.rules >= TERMS
        self._needs_witnesses = context.scenario.rules == WITNESSES
        # The peers that have lost their disks, until the store has served with them again.
        self._wiped: set[int] = set()
        # If witnesses are needed: the peers that are new or have lost their disks, until the group
        # is sure to have admitted them.  All others are witnesses.
        self._unadmitted: set[int] = set()
        self._known: set[int] = set()  # the peers that have ever started
        # Whether a change of the roster may have left keys with too few copies.  If peer 3 of three
        # leaves at 40 and peer 4 joins at 41, a key may be on peers 1 and 2 alone until the
        # hand-over ends; after an outage at 42, a single missing peer can then be the one that
        # has it, although one peer is no quorum.
        self._is_thinned = False
        self._was_ever_thinned = False
        self._founded: int | None = None  # the tick, if the group was still forming then

    @property
    def has_doubts(self) -> bool:
        """Whether `on_recovery` would change anything."""
        return self.has_happened or self._is_thinned or bool(self._wiped or self._unadmitted)

    @property
    def may_wait(self) -> bool:
        """Whether the store may wait for the peers that are down."""
        peers = self._peers
        lacks_witnesses = not self._has_witnesses(peers.running)
        if not peers.crashed or not (self.has_happened or lacks_witnesses):
            return False
        are_enough = len(peers.crashed | self._wiped) >= self._smallest_group
        return are_enough or self._is_thinned or (lacks_witnesses and self._was_ever_thinned)

    @property
    def _smallest_group(self) -> int:
        return min(self._quorum, len(self._peers.roster))

    def _has_witnesses(self, running: set[int]) -> bool:
        """Return whether a quorum of the `running` peers are witnesses, if the rules need any."""
        witnesses = len(running) - len(self._unadmitted & running)
        return not self._needs_witnesses or witnesses >= self._smallest_group

    def on_founding(self, now: int) -> None:
        """Record the first operation."""
        scenario = self._context.scenario
        has_formed = self._had_time(scenario.start_tick(scenario.peers), now, self._peers.running)
        self._founded = None if has_formed else now

    def on_recovery(self) -> None:
        """Record that a client got an answer when all hand-overs had had their time."""
        self.has_happened, self._founded = False, None
        self._wiped -= self._peers.running
        self._unadmitted -= self._peers.running
        self._is_thinned &= bool(self._peers.crashed)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        match event:
            case PeerStarted(peer=peer):
                self._on_start(peer, self._peers.lives[peer])
            case PeerFailed() | PeerLeft():
                self._on_stop(event)
            case ActionApplied(action=Forget()):
                self._is_thinned = True
            case _:
                pass
        self._was_ever_thinned |= self._is_thinned

    def _on_start(self, peer: int, life: Life) -> None:
        is_new = life.origin == "new"
        self._is_thinned |= is_new and len(self._peers.roster) <= self._quorum
        # A peer that has left comes back without a disk, and does not know what it has done.
        has_rejoined = self._has_terms and is_new and peer in self._known
        if life.has_lost_disk or (has_rejoined and not life.has_disk):
            self._wiped.add(peer)
        if self._needs_witnesses and (is_new or life.has_lost_disk):
            self._unadmitted.add(peer)
        self._known.add(peer)

    def _on_stop(self, event: PeerFailed | PeerLeft) -> None:
        now, life, running = event.tick, self._peers.lives.get(event.peer), self._peers.running
        if life and not life.is_leaving:  # it has taken part in hand-overs until now
            running = running | {event.peer}

        def is_settled(one: Life) -> bool:
            return one.origin == "first" or self._had_time(one.started, now, running)

        if not self.has_happened and self._has_witnesses(running):
            lives = self._peers.lives
            self._unadmitted -= {p for p in self._unadmitted & running if is_settled(lives[p])}
        admitted = (one for p, one in self._peers.up.items() if p not in self._unadmitted)
        oldest = [*islice(admitted, self._quorum)]
        # Peers that are too few for a quorum cannot know what a peer has done that they never met.
        if life and not is_settled(life):
            self.has_happened |= len(oldest) < self._quorum or not is_settled(oldest[-1])
        # A peer that stops during its hand-over cannot show that it has what a forgotten one had.
        if life and self._has_terms and self._was_ever_thinned:
            self._is_thinned |= event.peer in self._unadmitted or not is_settled(life)
        self._stopped += 1
        self._is_thinned |= isinstance(event, PeerLeft)
        # The group goes on if a peer is left that is sure to know it.
        if self._founded is not None and not self._had_time(self._founded, now, running):
            self.has_happened |= self._stopped >= min(FOUNDERS, self._context.scenario.peers)
        else:
            self.has_happened |= not (oldest and is_settled(oldest[0]))
