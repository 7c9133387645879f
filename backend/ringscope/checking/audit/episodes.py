"""Group the faults that a user has added into episodes, each of which gets one answer.

An episode begins with an added fault, and takes in all faults that are added before it closes. It
closes when its faults have ended and the peers have recovered, or when their time for that is over.
"""

from bisect import bisect_right
from collections.abc import Collection, Sequence
from math import inf
from typing import NamedTuple

from ringscope.checking.audit.assignment import follows_assignment
from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.record import count_before, track_fault
from ringscope.checking.history.incidents import Incident
from ringscope.checking.properties import PropertySummary
from ringscope.checking.properties.fault_free import find_fault_free_start, recovery_ticks
from ringscope.checking.properties.property import Disturbances, recovery_limits
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.peers import Crash

#: With a user's code, each episode costs a replay from tick 0, and each answer is sent with every
#: grade of a live run. So the last episode stays open, and takes in all later faults.
MAX_EPISODES = 50
#: The properties that describe the current state of the peers, and so can recover.
STATE_PROPERTIES = (
    "completeness",
    "agreement",
    "replicas",
    "convergence",
    "eventually",
    "detection",
)
#: The peers must look recovered for this long, because the last copies may be on their way.
_STABLE_TICKS = 3


class Episode(NamedTuple):
    """Overlapping added faults, as of `tick`.

    Attributes:
        is_settled: Whether the effects of the faults had shown by `tick`, so that an audit is due.
        is_closed: Whether the episode is settled, and none of its faults is still active.
    """

    faults: tuple[Fault, ...]
    tick: int
    is_settled: bool = False
    is_closed: bool = False

    @property
    def began(self) -> int:
        """The tick of the first fault."""
        return self.faults[0].tick


def list_incidents(run: Disturbances, faults: Collection[Fault] | None = None) -> list[Incident]:
    """Return the effects of `faults`, or of all faults of the run if that is None."""
    effects = [
        incident
        for incident in run.incidents.all
        if incident.action is not None and incident.action not in run.unstruck
    ]
    if faults is None:
        return effects
    wanted = set(faults)
    # The course's driver merges the crashes of a tick, so they may name another crash's line.
    unnamed = wanted.difference(incident.action for incident in effects)
    merged = {(fault.tick, "crashed") for fault in unnamed if isinstance(fault, Crash)}
    return [
        incident
        for incident in effects
        if incident.action in wanted or (incident.began, incident.kind) in merged
    ]


def _in_tick[T](records: Sequence[T], tick: int) -> Sequence[T]:
    return records[count_before(records, tick) : count_before(records, tick + 1)]


class EpisodeTracker:
    """Follows the episodes of `faults`. It looks at each tick once, when it is first needed.

    `faults` are in order of time. The list may grow while the run goes on.
    """

    def __init__(self, run: CheckedRun, faults: Sequence[Fault]) -> None:
        self._run = run
        self._followed = faults
        self._record = run.record
        self._versions: list[list[Episode]] = []  # For each episode, its states in order of time.
        self._tick = 0
        self._stable_ticks = 0
        self._faults = Disturbances(run.scenario)
        # These describe the open episode. They change only with the faults of the run.
        self._has_effect = False
        self._is_active = False
        self._effects_due = inf

    def list_episodes(self, tick: int) -> list[Episode]:
        """Return the episodes as they were after `tick` ticks."""
        while self._tick < tick:
            self._update(self._tick + 1)
            self._tick += 1
        episodes = []
        for versions in self._versions:
            if known := bisect_right(versions, tick, key=lambda episode: episode.tick):
                episodes.append(versions[known - 1])
        return episodes

    def _update(self, tick: int) -> None:
        events = _in_tick(self._record.outline, tick - 1)
        for event in events:
            track_fault(self._faults, event)
        new = tuple(_in_tick(self._followed, tick - 1))
        if not self._versions or self._versions[-1][-1].is_closed:
            if not new:
                return
            self._versions.append([Episode(new, tick)])
        elif new:
            self._versions[-1].append(Episode(self._versions[-1][-1].faults + new, tick))
        episode = self._versions[-1][-1]
        if events:
            incidents = list_incidents(self._faults, episode.faults)
            active = {fault.action for fault in self._faults.incidents.faults_during(tick, tick)}
            self._has_effect = bool(incidents)
            self._is_active = not active.isdisjoint(episode.faults)
            self._effects_due = self._find_effects_due(incidents)
        if len(self._versions) < MAX_EPISODES and (changed := self._advance(episode, tick)):
            self._versions[-1].append(changed)

    def _advance(self, episode: Episode, tick: int) -> Episode | None:
        """Return the state of the open `episode` after `tick` ticks, or None if it is the same."""
        if tick <= self._effects_due:
            self._stable_ticks = 0
            return Episode(episode.faults, tick) if episode.is_settled else None
        if episode.is_settled and self._is_active:
            return None
        if self._has_effect and not self._is_over(tick):
            return None
        return Episode(episode.faults, tick, is_settled=True, is_closed=not self._is_active)

    def _find_effects_due(self, incidents: Sequence[Incident]) -> float:
        """Return the tick by which the harm of `incidents` shows, or infinity during a block."""
        scenario = self._run.scenario
        # Member lists show when a recovery is over. Without them, the peers get their full time.
        patience = recovery_ticks(scenario)
        if self._record.shows_lists:
            patience = max(scenario.operation_timeout, scenario.t_fail)
        due = [incident.began + patience for incident in incidents]
        for incident in incidents:
            if incident.kind == "returned" and scenario.membership == "NODE":
                # If the others ignore the new heartbeats, that shows only after their timeout.
                due.append(incident.began + recovery_limits(scenario).members)
            if incident.kind not in ("fault", "leaving"):
                continue
            if incident.ended is None:
                due.append(incident.began + recovery_limits(scenario).members)
            else:
                due.append(incident.ended + patience)
        for obstacle in self._faults.obstacles:
            if obstacle.incident not in incidents:
                continue
            if obstacle.incident.ended is not None:
                due.append(int(obstacle.cleared))
            elif obstacle.loss or obstacle.delay:
                due.append(obstacle.began + patience)
            else:
                return inf
        return max(due, default=0)

    def _is_over(self, tick: int) -> bool:
        """Return whether the peers have recovered, or have missed all deadlines for that."""
        scenario = self._run.scenario
        faults = self._faults
        properties = self._run.properties_at(tick)
        if self._awaits_first_client(properties, tick):
            return False
        if not self._has_recovered(properties, tick):
            self._stable_ticks = 0
            is_hindered = any(obstacle.cleared > tick for obstacle in faults.obstacles)
            return not is_hindered and tick > find_fault_free_start(faults) + 2 * recovery_ticks(
                scenario
            )
        self._stable_ticks += 1
        if tick - 1 in self._record.busy_ticks:  # The faults may still cost a client its answer.
            return self._stable_ticks > _STABLE_TICKS + scenario.operation_timeout
        return self._stable_ticks >= _STABLE_TICKS

    def _awaits_first_client(self, properties: Sequence[PropertySummary], tick: int) -> bool:
        """Return whether the code is only a store, which shows nothing before it is used."""
        has_lists = any(summary.name == "completeness" for summary in properties)
        is_used = count_before(self._record.operations, tick) > 0
        return self._run.scenario.capabilities.has_clients and not (has_lists or is_used)

    def _has_recovered(self, properties: Sequence[PropertySummary], tick: int) -> bool:
        unsettled = {
            summary.name
            for summary in properties
            if summary.standing != "holds" and not summary.is_unchecked
        }
        copies = self._record.copies_before(tick)
        if copies.has_keys and follows_assignment(self._record):
            if copies.incomplete:
                return False
            unsettled.discard("replicas")  # The assignment allows spare copies.
        return unsettled.isdisjoint(STATE_PROPERTIES) and not self._record.has_wrong_ring(tick)
