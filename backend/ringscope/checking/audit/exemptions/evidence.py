"""Derive facts from a finished run, to decide whether the peers are to blame for a violation."""

from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from itertools import takewhile
from typing import Any

from ringscope.checking.audit.lost_state import find_excess_loss
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties.missing_writes import find_lost_write
from ringscope.checking.properties.property import DISTURBANCES, Disturbances
from ringscope.events import (
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
)
from ringscope.peers.ring import Ring
from ringscope.simulation.observed_run import EventDispatcher, EventObserver
from ringscope.simulation.scenario import Scenario


class Evidence:
    """The events of a finished run, with queries on whether extreme faults explain a violation."""

    def __init__(self, scenario: Scenario, events: Sequence[AnyEvent]) -> None:
        self.scenario = scenario
        self.events = events

    def show[Observer: EventObserver](
        self, observer: Observer, until: int | None = None
    ) -> Observer:
        """Pass the events up to and including tick `until` to `observer`, and return the observer.

        If `until` is None, all events are passed.
        """
        last = self.scenario.ticks if until is None else until
        EventDispatcher([observer]).dispatch(
            takewhile(lambda event: event.tick <= last, self.events)
        )
        return observer

    @cached_property
    def disturbances(self) -> Disturbances:
        """The record of all faults, starts and stops in the run."""
        found = Disturbances(self.scenario)
        for event in self.events:
            if type(event) in DISTURBANCES:
                found.on_disturbance(event)
        return found

    @cached_property
    def excess_loss(self) -> int | None:
        """The first tick at which more peers had lost their state than is allowed, or None."""
        return find_excess_loss(self.scenario, self.events)

    @cached_property
    def invented_reads(self) -> dict[int | None, Violation]:
        """The reads of values that nobody wrote, by transaction."""
        from ringscope.checking.audit.invented import list_invented_reads

        return {read.transaction: read for read in list_invented_reads(self.scenario, self.events)}

    @cached_property
    def group(self) -> "Group":
        """The membership of the group at the end of the run."""
        return self.show(Group(self.scenario))

    def critical_ticks(self, broken: Violation) -> tuple[int, int]:
        """Return the first and last tick of the period in which the violation `broken` arose.

        For a wrong answer, it is the time during which the client waited. For a lost write, it
        lasts from about when no running peer has the write until no disk has it. The fault behind
        the violation may be earlier.
        """
        if broken.kind == "lost-write" and broken.key:
            lost = find_lost_write(self.scenario, self.events, broken.key)
            return self._operation_start(broken.key, lost.since), lost.gone or lost.since
        return self._operation_start(broken.key, broken.tick), broken.tick

    def _operation_start(self, key: str | None, tick: int) -> int:
        """Return the start tick of the oldest operation on `key` that ended in `tick`.

        If there is no such operation, return `tick`.
        """
        ended = {
            event.transaction
            for event in self.events
            if type(event) is OperationEnded and (event.tick, event.key) == (tick, key)
        }
        starts = (event for event in self.events if type(event) is OperationStarted)
        return next((start.tick for start in starts if start.transaction in ended), tick)


class Group:
    """An observer that tracks the members and member lists of the group founded by the first peer.

    Peers that form a second, separate group do not count as members.

    Attributes:
        members: The peers of the group that are running and not leaving.
        is_split: Whether a member has removed a live member, and the lists have not fully recovered
            since.
        has_lowered_quorum: Whether a coordinator has used a smaller quorum than it is allowed to.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._faults = Disturbances(scenario)
        self.presence = self._faults.presence
        kinds: list[Any] = [
            *self.presence.handlers,
            *DISTURBANCES,
            MembersJoined,
            MembersRemoved,
            OperationStarted,
        ]
        self.handlers = dict.fromkeys(kinds, self.on_event)
        self.members: set[int] = set()
        self.is_split = self.has_lowered_quorum = False
        #: The (observer, member) pairs in which the observer removed a live member and still omits
        #: it.
        self._removed: set[tuple[int, int]] = set()
        self._lists: dict[int, set[int]] = defaultdict(set)  # The member list of each peer.
        self._scenario = scenario
        self._placement = scenario.placement
        self._outsiders: set[int] = set()  # Running peers that have not joined the group yet.
        self._ring: Ring | None = None

    @property
    def is_gone(self) -> bool:
        """Whether the group has no members left, and not all peers have come back.

        Peers that restart then wait to join, because an absent peer might still be in the group.
        """
        return not self.members and len(self.presence.running) < len(self.presence.incarnations)

    @property
    def is_deserted(self) -> bool:
        """Whether a peer is leaving, and no member is left to take its keys."""
        return not self.members and len(self.presence.running) < len(self.presence.up)

    def replicas(self, key: str) -> Sequence[int]:
        """Return the replicas of `key` on the ring of the current members."""
        if self._ring is None:
            self._ring = Ring(sorted(self.members), *self._placement)
        return self._ring.replicas(key) if self.members else ()

    def listed_by(self, observer: int) -> set[int]:
        """Return the peers in the member list of `observer`."""
        return self._lists[observer]

    def is_taken_for_dead(self, peer: int) -> bool:
        """Return whether `peer` is alive, but another member has dropped it from its member list.

        This is also true if one of the two has restarted since then, and a fault has kept them from
        finding each other again.
        """
        if not self.is_split or peer not in self.members:
            return False
        if any(peer == removed for _, removed in self._removed):
            return True
        return any(
            peer not in self._lists[observer] and self.were_separated(observer, peer)
            for observer in self.members - {peer}
        )

    def were_separated(self, first: int, second: int) -> bool:
        """Return whether a fault has separated two peers at any time since both last started."""
        since = max(self.presence.incarnations[peer].started for peer in (first, second))
        obstacles = self._faults.obstacles
        return any(fault.cleared > since and fault.is_between(first, second) for fault in obstacles)

    def _removes_live_member(self, now: int, observer: int, peer: int) -> bool:
        """Return whether it is a mistake for `observer` to remove `peer` at tick `now`.

        It is if `peer` is a live member. Soon after a restart, the removal counts as a correct
        reaction to the crash, unless a fault between the two peers may have caused it instead.
        """
        if observer in self._outsiders or peer not in self.members:
            return False
        is_settled = self.presence.incarnations[peer].started < now - self._scenario.t_cleanup
        return is_settled or self.were_separated(observer, peer)

    def on_event(self, event: AnyEvent) -> None:
        """Update the members, their member lists and the other attributes from `event`."""
        if type(event) in DISTURBANCES:
            self._faults.on_disturbance(event)
        else:
            self.presence.on_event(event)
        members = self.members
        outsiders = self._outsiders
        scenario = self._scenario
        match event:
            case PeerStarted():
                self._on_start(event)
            case PeerLeaving() | PeerLeft() | PeerFailed():
                self._on_stop(event)
            case MembersJoined():
                for observer, peer in zip(event.observers, event.members, strict=True):
                    self._lists[observer].add(peer)
                    self._removed.discard((observer, peer))
                    if observer in outsiders and (peer in members or not members):
                        outsiders.remove(observer)
                        members.add(observer)
                        self._ring = None
            case MembersRemoved():
                for observer, peer in zip(event.observers, event.members, strict=True):
                    self._lists[observer].discard(peer)
                    if self._removes_live_member(event.tick, observer, peer):
                        self._removed.add((observer, peer))
            case OperationStarted():
                quorums = scenario.read_quorum, scenario.write_quorum, len(self.presence.roster)
                self.has_lowered_quorum |= event.quorum < min(quorums)
        if self._removed:
            self.is_split = True
        elif self.is_split:
            # The split is over only when every member lists all others again.
            self.is_split = any(members - self._lists[peer] - {peer} for peer in members)

    def _on_start(self, event: PeerStarted) -> None:
        if event.starts_group and not self.members:
            self.members.add(event.peer)
        else:
            self._outsiders.add(event.peer)
        self._ring = None

    def _on_stop(self, event: PeerLeaving | PeerLeft | PeerFailed) -> None:
        peer = event.peer
        self.members.discard(peer)
        self._outsiders.discard(peer)
        self._removed = {pair for pair in self._removed if peer not in pair}
        if not isinstance(event, PeerLeaving):
            self._lists.pop(peer, None)
        self._ring = None
