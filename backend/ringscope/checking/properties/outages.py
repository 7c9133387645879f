"""Decide whether the store is allowed to wait for crashed peers after the whole group was down.

Waiting is right if the crashed peers may have newer data, because they were enough to form a
quorum. Peers that have lost their disks count towards that quorum. docs/reference/outages.md lists
the conditions. They are derived from the events alone, not from the store's own state.

Version 9 of the store's rules (`old_rules.store9`) also lets it wait if too few *witnesses* are
running. A witness is a peer that the group has admitted and that has kept its disk.
"""

from collections.abc import Callable, Collection
from itertools import islice

import numpy as np

from ringscope.checking.history.presence import Incarnation
from ringscope.checking.properties.property import PropertyContext
from ringscope.events import ActionApplied, AnyEvent, PeerFailed, PeerLeft, PeerStarted
from ringscope.simulation.faults.peers import Forget
from ringscope.simulation.hosts.store_host import FOUNDERS
from ringscope.simulation.scenario.rules import TERMS, WITNESSES


class Outages:
    """Decides whether the store is allowed to wait for crashed peers after all peers were down.

    It tracks the crashes and lost disks since the store last worked normally.

    Args:
        had_time: `had_time(since, tick, peers)` returns whether `peers` had enough time, from tick
            `since` to `tick`, to move keys to their new replicas.

    Attributes:
        has_happened: Whether the whole group, apart from new peers, may have been down at once.
    """

    def __init__(
        self,
        context: PropertyContext,
        had_time: Callable[[int | None, int, Collection[int]], bool],
    ) -> None:
        self.has_happened = False
        self._context = context
        self._peers = context.presence
        self._had_time = had_time
        self._quorum = min(context.scenario.read_quorum, context.scenario.write_quorum)
        self._stopped = 0  # The number of crashes and departures so far.
        self._has_terms = context.scenario.rules >= TERMS
        self._needs_witnesses = context.scenario.rules == WITNESSES
        # The peers that have lost their disks, until the store has served with them again.
        self._wiped: set[int] = set()
        # If the rules need witnesses, these are the new or wiped peers that the group may not have
        # admitted yet. All other peers are witnesses.
        self._unadmitted: set[int] = set()
        self._known: set[int] = set()  # The peers that have ever started.
        # Whether a change of the roster may have left keys with too few copies. Suppose that peer 3
        # of three leaves at tick 40 and peer 4 joins at 41. Until the hand-over ends, only peers 1
        # and 2 may have a key. After an outage at 42, a single missing peer can then be the one
        # that has the key, although one peer is not a quorum.
        self._is_thinned = False
        self._was_ever_thinned = False
        # The tick of the first operation, if the group was still forming at that time.
        self._founded: int | None = None
        self._founding: Founding | None = None

    @property
    def has_doubts(self) -> bool:
        """Whether an outage, a lost disk or a change of the group is still on record.

        `on_recovery` clears these records once the store works normally again.
        """
        return self.has_happened or self._is_thinned or bool(self._wiped or self._unadmitted)

    @property
    def may_wait(self) -> bool:
        """Whether the store is allowed to wait for crashed peers instead of answering."""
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
        """Return whether `running` has enough admitted members with intact disks to form a quorum.

        The result is True if the scenario's version of the store does not need such peers.
        """
        witnesses = len(running) - len(self._unadmitted & running)
        return not self._needs_witnesses or witnesses >= self._smallest_group

    def on_founding(self, now: int) -> None:
        """Record that clients began in tick `now`, if the peers had no time to form a group yet.

        In such a young group, a few crashes can already count as an outage.
        """
        scenario = self._context.scenario
        has_formed = self._had_time(scenario.start_tick(scenario.peers), now, self._peers.running)
        self._founded = None if has_formed else now
        if self._has_terms:  # Older stores do not wait for founders.
            self._founding = Founding(self._context, now)

    def follow_founding(self, now: int) -> None:
        if self._founding:
            self._founding.update(now)

    def awaited_founders(self, tick: int) -> bool:
        """Return whether the store was still waiting for its founders at the end of `tick`."""
        if self._founding is None:
            return False
        return self._founding.ended is None or tick < self._founding.ended

    def on_recovery(self) -> None:
        """Clear the recorded outage, because the store works normally again.

        Call this when a client gets an answer while no keys are moving to new replicas.
        """
        self.has_happened = False
        self._founded = None
        self._wiped -= self._peers.running
        self._unadmitted -= self._peers.running
        self._is_thinned &= bool(self._peers.crashed)

    def on_event(self, event: AnyEvent) -> None:
        """Record a peer's start, crash or departure, or a `FORGET` action. Ignore other events."""
        match event:
            case PeerStarted(peer=peer):
                self._on_start(peer, self._peers.incarnations[peer])
            case PeerFailed() | PeerLeft():
                self._on_stop(event)
            case ActionApplied(action=Forget()):
                self._is_thinned = True
        self._was_ever_thinned |= self._is_thinned

    def _on_start(self, peer: int, incarnation: Incarnation) -> None:
        is_new = incarnation.origin == "new"
        self._is_thinned |= is_new and len(self._peers.roster) <= self._quorum
        # A peer that has left comes back without a disk, so it has no record of what it did.
        has_rejoined = self._has_terms and is_new and peer in self._known
        if incarnation.has_lost_disk or (has_rejoined and not incarnation.has_disk):
            self._wiped.add(peer)
        if self._needs_witnesses and (is_new or incarnation.has_lost_disk):
            self._unadmitted.add(peer)
        self._known.add(peer)

    def _on_stop(self, event: PeerFailed | PeerLeft) -> None:
        now = event.tick
        incarnation = self._peers.incarnations.get(event.peer)
        running = self._peers.running
        if (
            incarnation and not incarnation.is_leaving
        ):  # The peer has taken part in hand-overs until now.
            running = running | {event.peer}
        self._admit_settled_peers(now, running)
        oldest = self._list_oldest_admitted()
        is_settled = incarnation is None or self._is_settled(incarnation, now, running)
        if not is_settled:
            # Fewer peers than a quorum cannot know what a peer that they never met has done.
            has_quorum = len(oldest) >= self._quorum and self._is_settled(oldest[-1], now, running)
            self.has_happened |= not has_quorum
        # A peer that stops during its hand-over cannot prove that it has a forgotten peer's keys.
        if incarnation and self._has_terms and self._was_ever_thinned:
            self._is_thinned |= event.peer in self._unadmitted or not is_settled
        self._stopped += 1
        self._is_thinned |= isinstance(event, PeerLeft)
        if self._founded is not None and not self._had_time(self._founded, now, running):
            self._on_stop_in_young_group(now)
        else:
            # There is no outage if some remaining peer certainly knows the group.
            self.has_happened |= not (oldest and self._is_settled(oldest[0], now, running))

    def _is_settled(self, incarnation: Incarnation, now: int, running: set[int]) -> bool:
        """Return whether a peer started with the group, or has had time to get its keys."""
        return incarnation.origin == "first" or self._had_time(incarnation.started, now, running)

    def _admit_settled_peers(self, now: int, running: set[int]) -> None:
        if self.has_happened or not self._has_witnesses(running):
            return
        for peer in self._unadmitted & running:
            if self._is_settled(self._peers.incarnations[peer], now, running):
                self._unadmitted.remove(peer)

    def _list_oldest_admitted(self) -> list[Incarnation]:
        """Return up to a quorum of the admitted peers that are up, the oldest first."""
        admitted = (
            incarnation
            for peer, incarnation in self._peers.up.items()
            if peer not in self._unadmitted
        )
        return list(islice(admitted, self._quorum))

    def _on_stop_in_young_group(self, now: int) -> None:
        self.has_happened |= self._stopped >= min(FOUNDERS, self._context.scenario.peers)
        self.follow_founding(now)
        if self._founding and self._founding.few_founders:
            self.has_happened |= self._founding.few_founders.isdisjoint(self._peers.running)


# Follow the start of the built-in store, which answers nobody until it has its founders. The
# conditions are those of "Founding" in docs/explanation/protocol.md. They are derived from the
# events alone, not from the store's own state.


class Founding:
    """The wait for the founders, from the first client operation in tick `since` on.

    Attributes:
        ended: The tick in which the store started, or None while it waits.
        few_founders: All founders if the store gave up waiting for more, and else an empty set.
    """

    def __init__(self, context: PropertyContext, since: int) -> None:
        self.ended: int | None = None
        self.few_founders: set[int] = set()
        self._context = context
        self._deadline = since + context.scenario.t_cleanup
        self._ready: set[int] = set()

    def update(self, now: int) -> None:
        """Look at the member lists in tick `now`. Call this whenever they have changed."""
        if self.ended is not None:
            return
        if now > self._deadline and self._ready:
            self.ended = self._deadline
            self.few_founders = self._ready
            return
        presence = self._context.presence
        self._ready = self._list_ready_peers()
        if len(self._ready) >= min(FOUNDERS, len(presence.roster - presence.crashed)):
            self.ended = now

    def _list_ready_peers(self) -> set[int]:
        """Return the oldest member, and the members that it lists and that list it."""
        membership = self._context.membership
        is_live = membership.live_members()
        for oldest in self._context.presence.up:
            if is_live[oldest - 1]:
                is_mutual = membership.listed[oldest - 1] & membership.listed[:, oldest - 1]
                return {oldest, *(np.flatnonzero(is_mutual & is_live) + 1).tolist()}
        return set()
