"""Silences: why a live peer may have seemed dead to the peer that removed it.

For example, the link between peers 1 and 6 is cut from tick 30 to 60.  That excuses peer 1 for
removing peer 6, until both have had time to recover.  It does not excuse peer 2 for removing peer
3: to them the cut is no worse than a crash of peer 6, which any detector has to survive.

A node that declares `delay` or `skew` promises to cope with that much, so a delay, a pause or a
wrong clock is then no excuse for its own member lists.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import fields

from ringscope.events import MembersRemoved, PeerFailed, PeerLeaving, PeerStarted
from ringscope.faults.breaches import effect_of
from ringscope.faults.fault import Fault, NetworkFault
from ringscope.faults.peers import Skew
from ringscope.history.properties.calm import recovery_ticks
from ringscope.history.properties.obstacles import Obstacle
from ringscope.hunting.excuses.evidence import Evidence
from ringscope.nodes.assumptions import Assumptions
from ringscope.protocol.membership.registry import PROTOCOLS
from ringscope.scenario import Scenario
from ringscope.scenario.settings import ScenarioSettings


class Silences:
    """What may have kept one peer of a run from hearing of another.

    A detector notices a silence late, so each reason counts until peers have had time to recover.
    The methods return the tick in which a reason began, or None if there is none.
    """

    def __init__(self, run: Evidence) -> None:
        self._run, self._patience = run, recovery_ticks(run.scenario)
        self._peers = [*run.disturbances.presence.lives]
        self._has_own_lists = run.scenario.membership == "NODE"
        self._assumed = run.scenario.assumptions if self._has_own_lists else Assumptions()
        self._stops: list[int] = []
        self._starts: dict[int, list[int]] = defaultdict(list)  # by peer
        self._removals: dict[int, list[tuple[int, int]]] = defaultdict(list)  # ticks and observers
        for event in run.events:
            if type(event) is PeerStarted:
                self._starts[event.peer].append(event.tick)
            elif type(event) in (PeerFailed, PeerLeaving):
                self._stops.append(event.tick)
            elif type(event) is MembersRemoved and self._has_own_lists:
                for observer, member in zip(event.observers, event.members, strict=True):
                    self._removals[member].append((event.tick, observer))

    def by_fault(self, observer: int, member: int, tick: int) -> int | None:
        """Return since when a fault has hindered the two peers of a removal in `tick`.

        In a user's protocol the observer may also believe another peer that was hindered.
        """
        informants = (peer for removed, peer in self._removals[member] if removed <= tick)
        observers = dict.fromkeys([observer, *informants])
        return next((one for peer in observers for one in self._faults(peer, member, tick)), None)

    def by_chance(self, observer: int, member: int, tick: int) -> int | None:
        """Return since when Ringscope's own heartbeats may have been late for `tick` by bad luck.

        Random gossip may be wasted on peers that are down or out of reach, and the heartbeat of a
        peer that is back may arrive after the time of its last life is up.
        """
        scenario, first = self._run.scenario, tick - self._patience
        if self._has_own_lists:
            return None
        if _is_hasty(scenario):
            return 0
        causes = self._starts[member][1:]
        if len(self._peers) > scenario.fanout + 1:  # else each peer gossips to all others
            if obstacles := self._obstacles(tick):
                return obstacles[0].began
            causes += self._stops
        return min((one for one in causes if first < one <= tick), default=None)

    def _obstacles(self, tick: int) -> list[Obstacle]:
        obstacles = self._run.disturbances.obstacles
        return [one for one in obstacles if one.began <= tick < one.cleared + self._patience]

    def _faults(self, observer: int, member: int, tick: int) -> Iterator[int]:
        obstacles = self._obstacles(tick)
        if self._is_delay_bounded(member, tick):
            obstacles = [one for one in obstacles if _may_lose(one.incident.fault)]
        yield from (one.began for one in obstacles if one.is_between(observer, member))
        for one in self._run.disturbances.faults_in_force(tick - self._patience, tick):
            is_unbounded = isinstance(one.fault, Skew) and self._assumed.skew is None
            if is_unbounded and one.peer in (observer, member):
                yield one.began
        of_links = [one for one in obstacles if isinstance(one.incident.fault, NetworkFault)]
        yield from self._isolating(observer, of_links)
        yield from self._isolating(member, of_links)

    def _is_delay_bounded(self, member: int, tick: int) -> bool:
        """Return whether the declared `delay` bounds the silence of `member` before `tick`.

        It does not just after a restart, when the time that the peer was down adds to the delay.
        """
        if self._assumed.delay is None:
            return False
        first = tick - self._run.scenario.t_cleanup - self._assumed.delay
        return not any(first <= start <= tick for start in self._starts[member][1:])

    def _isolating(self, peer: int, obstacles: Sequence[Obstacle]) -> Iterator[int]:
        """Yield when obstacles began that, together, keep `peer` from more than one other peer."""
        hindered: set[int] = set()
        for one in obstacles:
            hindered.update(p for p in self._peers if p != peer and one.is_between(peer, p))
            if len(hindered) > 1:
                yield one.began


def _may_lose(fault: Fault | None) -> bool:
    return fault is not None and bool(effect_of(fault).fate)


def _is_hasty(scenario: Scenario) -> bool:
    """Return whether the settings leave heartbeats less time than they may need."""
    names = "t_fail", "t_cleanup", "fanout"
    timing = (one for one in fields(ScenarioSettings) if one.name in names)
    if any(getattr(scenario, one.name) < one.default for one in timing):
        return True
    return scenario.t_cleanup < PROTOCOLS[scenario.membership].spread(scenario.peers)
