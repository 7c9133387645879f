"""Find valid reasons why a live peer seemed dead, so that removing it is not counted as a bug.

For example, the link between peers 1 and 6 is cut from tick 30 to 60. Peer 1 may then remove peer
6, until both have had time to recover. Peer 2 may not remove peer 3. For them the cut is no worse
than a crash of peer 6, which any detector has to survive.

A node with its own membership protocol may declare a maximum `delay` or `skew` (clock error). It
must then cope with delays, pauses or wrong clocks up to that size.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import fields

from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.obstacles import Obstacle
from ringscope.events import MembersRemoved, PeerFailed, PeerLeaving, PeerStarted
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.faults.breaches import effect_of
from ringscope.simulation.faults.fault import Fault, NetworkFault
from ringscope.simulation.faults.peers import Skew
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.settings import ScenarioSettings


class Silences:
    """Finds out why a peer's heartbeats may not have reached the peer that removed it.

    The cause is a fault or the random choice of gossip targets. A failure detector reacts late, so
    a cause also explains removals shortly after it has ended.
    """

    def __init__(self, run: Evidence) -> None:
        self._run = run
        self._patience = recovery_ticks(run.scenario)
        self._peers = list(run.disturbances.presence.incarnations)
        self._has_own_lists = run.scenario.membership == "NODE"
        self._assumed = run.scenario.assumptions if self._has_own_lists else Assumptions()
        self._stops: list[int] = []
        self._starts: dict[int, list[int]] = defaultdict(list)  # The start ticks of each peer.
        # For each removed member, the (tick, observer) pairs of its removals.
        self._removals: dict[int, list[tuple[int, int]]] = defaultdict(list)
        for event in run.events:
            if type(event) is PeerStarted:
                self._starts[event.peer].append(event.tick)
            elif type(event) in (PeerFailed, PeerLeaving):
                self._stops.append(event.tick)
            elif type(event) is MembersRemoved and self._has_own_lists:
                for observer, member in zip(event.observers, event.members, strict=True):
                    self._removals[member].append((event.tick, observer))

    def by_fault(self, observer: int, member: int, tick: int) -> int | None:
        """Return the start tick of a fault that explains why `observer` removed `member` at `tick`.

        Returns None if there is no such fault. In a user's protocol, `observer` may have copied the
        removal from another peer. So a fault that misled that peer counts too.
        """
        informants = (peer for removed, peer in self._removals[member] if removed <= tick)
        observers = dict.fromkeys([observer, *informants])
        return next(
            (began for peer in observers for began in self._faults(peer, member, tick)), None
        )

    def by_chance(self, observer: int, member: int, tick: int) -> int | None:
        """Check whether chance can explain why `observer` removed the live `member` at `tick`.

        Gossip may go to peers that are down or unreachable, and the first heartbeat after a restart
        may be late. Returns the tick at which the cause began, or None if there is none. Too short
        timeouts are a cause from tick 0 on. A user's own membership protocol always gets None.
        """
        scenario = self._run.scenario
        first = tick - self._patience
        if self._has_own_lists:
            return None
        if _has_tight_timing(scenario):
            return 0
        causes = self._starts[member][1:]
        # In a smaller group, each peer gossips to all others.
        if len(self._peers) > scenario.fanout + 1:
            if obstacles := self._obstacles(tick):
                return obstacles[0].began
            causes += self._stops
        return min((cause for cause in causes if first < cause <= tick), default=None)

    def _obstacles(self, tick: int) -> list[Obstacle]:
        obstacles = self._run.disturbances.obstacles
        return [
            obstacle
            for obstacle in obstacles
            if obstacle.began <= tick < obstacle.cleared + self._patience
        ]

    def _faults(self, observer: int, member: int, tick: int) -> Iterator[int]:
        obstacles = self._obstacles(tick)
        if self._is_delay_bounded(member, tick):
            obstacles = [obstacle for obstacle in obstacles if _may_lose(obstacle.incident.fault)]
        yield from (
            obstacle.began for obstacle in obstacles if obstacle.is_between(observer, member)
        )
        for incident in self._run.disturbances.faults_in_force(tick - self._patience, tick):
            is_unbounded = isinstance(incident.fault, Skew) and self._assumed.skew is None
            if is_unbounded and incident.peer in (observer, member):
                yield incident.began
        of_links = [
            obstacle for obstacle in obstacles if isinstance(obstacle.incident.fault, NetworkFault)
        ]
        yield from self._isolating(observer, of_links)
        yield from self._isolating(member, of_links)

    def _is_delay_bounded(self, member: int, tick: int) -> bool:
        """Return whether `member`'s heartbeats must arrive within the declared maximum delay.

        This is False soon after `member` has restarted, because its downtime adds to the delay.
        """
        if self._assumed.delay is None:
            return False
        first = tick - self._run.scenario.t_cleanup - self._assumed.delay
        return not any(first <= start <= tick for start in self._starts[member][1:])

    def _isolating(self, peer: int, obstacles: Sequence[Obstacle]) -> Iterator[int]:
        """Yield the start ticks of the faults in `obstacles` that may have isolated `peer`.

        Isolated means cut off from at least two peers. Earlier faults in `obstacles` add to that.
        """
        hindered: set[int] = set()
        for obstacle in obstacles:
            hindered.update(
                other for other in self._peers if other != peer and obstacle.is_between(peer, other)
            )
            if len(hindered) > 1:
                yield obstacle.began


def _may_lose(fault: Fault | None) -> bool:
    return fault is not None and bool(effect_of(fault).outcome)


def _has_tight_timing(scenario: Scenario) -> bool:
    """Return whether the timeouts or the fanout may be too low for heartbeats to arrive in time."""
    names = "t_fail", "t_cleanup", "fanout"
    timing = (field for field in fields(ScenarioSettings) if field.name in names)
    if any(getattr(scenario, field.name) < field.default for field in timing):
        return True
    return scenario.t_cleanup < PROTOCOLS[scenario.membership].spread(scenario.peers)
