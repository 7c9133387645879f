"""Name the limit that explains why an operation got no answer.

This module exempts nothing: the property "progress" decides whether the peers are to blame. But a
client without an answer was harmed in any case, so the run has not simply survived.
"""

from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import NamedTuple

from ringscope.actions.action import Action
from ringscope.checking.history.incidents import ABSENCES, Incident
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.obstacles import Obstacle
from ringscope.checking.properties.property import Disturbances, recovery_limits
from ringscope.events import LoggedEnd, OperationEnded, OperationStarted
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import peer_set, verb


class Limit(NamedTuple):
    """A limit that faults have exceeded: its stable `name`, and a clause that says how."""

    name: str
    clause: str


#: The built-in store may time out soon after a fault. Its events do not show the exact reason.
RECENT_FAULT = Limit("recovery-time", "the store was still in its time to recover from a fault")


class Unanswered(NamedTuple):
    """An operation that ended in `tick` without an answer.

    Attributes:
        limit: The limit that explains this, or None if no limit is known to be exceeded.
        is_scripted: Whether this is an operation of the course's test, and the test's own faults
            explain the timeout.
        is_due_to_added: Whether the faults that the user added explain it on their own.
        is_due_to_scenario: Whether the other faults explain it on their own.
        logged: What C++ has logged in place of an answer. See `OperationEnded`.
        line: A logged result that may be the answer, but could not be matched to the operation.
    """

    tick: int
    operation: OperationStarted
    limit: Limit | None
    is_scripted: bool
    is_due_to_added: bool = False
    is_due_to_scenario: bool = False
    logged: LoggedEnd = ""
    line: str = ""


def explain_unanswered(
    started: OperationStarted,
    ended: OperationEnded,
    faults: Disturbances,
    awaited: Collection[int],
    is_scripted: Callable[[Action | None], bool],
    added: Collection[Action | None] = (),
) -> Unanswered:
    """Find the limit that explains a timeout or a lost operation, in the tick in which it ends.

    `awaited` has the peers whose data the built-in store is waiting for. `added` has the faults
    that the user has added.
    """
    causes = partial(_Causes, started, ended, faults, awaited)
    of_all = causes(lambda incident: True)
    of_script = causes(lambda incident: is_scripted(incident.action)).find_direct_limit()
    limit = of_script or of_all.find_direct_limit() or of_all.find_recovery_limit()
    unanswered = Unanswered(
        ended.tick,
        started,
        limit,
        is_scripted=of_script is not None,
        logged=ended.logged,
        line=ended.line,
    )
    if not added:
        return unanswered._replace(is_due_to_scenario=limit is not None)
    of_added = causes(lambda incident: incident.action in added).find_direct_limit()
    of_others = causes(lambda incident: incident.action not in added).find_direct_limit()
    return unanswered._replace(
        limit=of_added or limit,
        is_due_to_added=of_added is not None,
        is_due_to_scenario=of_others is not None,
    )


class _Causes(NamedTuple):
    """The possible causes of a missing answer: the incidents for which `counts` is true."""

    started: OperationStarted
    ended: OperationEnded
    faults: Disturbances
    awaited: Collection[int]
    counts: Callable[[Incident], bool]

    def find_direct_limit(self) -> Limit | None:
        started = self.started
        coordinator = self.started.coordinator
        if self._was_down(coordinator):
            return Limit("coordinator-down", f"its coordinator, peer {coordinator}, went down")
        obstacles = [
            obstacle
            for obstacle in self.faults.obstacles
            if obstacle.cleared > started.tick and self.counts(obstacle.incident)
        ]
        if any(obstacle.incident.peer == coordinator for obstacle in obstacles):
            clause = f"its coordinator, peer {coordinator}, was paused, slow or cut off"
            return Limit("coordinator-down", clause)
        return self._find_missing_quorum(obstacles)

    def _find_missing_quorum(self, obstacles: Sequence[Obstacle]) -> Limit | None:
        started = self.started
        total = len(started.replicas)
        # Without the introducer, the other peers may not find each other.
        if 0 < total < started.quorum and (obstacles or self._was_down(INTRODUCER)):
            clause = (
                f"a quorum is {started.quorum} replicas, but the coordinator found only {total}"
            )
            return Limit("no-quorum", clause)
        down = {peer for peer in started.replicas if self._was_down(peer)}
        hindered = {
            peer
            for peer in set(started.replicas) - down
            if any(obstacle.is_between(started.coordinator, peer) for obstacle in obstacles)
        }
        missing = down | hindered
        if not missing or total - len(missing) >= started.quorum:
            return None
        states = []
        if down:
            states.append("down")
        if hindered:
            states.append(f"not reliably reachable for the coordinator, peer {started.coordinator}")
        quorum = f"a quorum is {started.quorum} of {total} replicas, but"
        if total < self.faults.scenario.replicas:
            quorum = f"a quorum is {started.quorum} replicas, but the key had only {total}, and"
        return Limit(
            "no-quorum",
            f"{quorum} {peer_set(missing)} {verb(len(missing), 'was', 'were')} "
            f"{' or '.join(states)}",
        )

    def find_recovery_limit(self) -> Limit | None:
        started = self.started
        faults = self.faults
        scenario = self.faults.scenario
        running = len(faults.presence.running)
        if running < started.quorum and any(map(self._was_down, faults.presence.down)):
            clause = f"a quorum is {started.quorum} replicas, but the group had shrunk to {running}"
            return Limit("no-quorum", clause)
        if self.awaited:
            clause = f"the store waits for {peer_set(self.awaited)}, which may have newer data"
            return Limit("awaited-peers", clause)
        if not scenario.code:
            limits = recovery_limits(scenario)
            is_recent = self._has_recent_fault(limits.members + limits.handover)
            return RECENT_FAULT if is_recent else None
        # A user's store on the ring could reach a quorum, so a recent fault explains nothing.
        if started.replicas:
            return None
        if faults.too_many_down() and any(map(self._was_down, faults.presence.down)):
            most = scenario.capabilities.recovery.may_be_down(len(faults.presence.incarnations))
            down = len(faults.presence.down)
            clause = f"{down:,} {verb(down, 'peer was', 'peers were')} down"
            return Limit("too-many-down", f"{clause}, and the node tolerates {most:,}")
        ticks = recovery_ticks(scenario)
        clause = f"the node has to answer only after {ticks:,} ticks without a fault"
        return Limit("recovery-time", clause) if self._has_recent_fault(ticks) else None

    def _was_down(self, peer: int) -> bool:
        first = self.started.tick
        last = self.ended.tick
        absence = self.faults.incidents.last(peer, last, *ABSENCES)
        return absence is not None and absence.is_active(first, last) and self.counts(absence)

    def _has_recent_fault(self, ticks: int) -> bool:
        first = self.started.tick - ticks
        recent = [
            obstacle.incident for obstacle in self.faults.obstacles if obstacle.cleared > first
        ]
        for incident in reversed(self.faults.incidents.all):
            if incident.began < first:
                break
            if incident.kind not in ("started", "fault"):
                recent.append(incident)
        return any(map(self.counts, recent))
