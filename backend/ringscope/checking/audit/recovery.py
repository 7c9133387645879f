"""Decide whether a run without violations has really shown that the peers recover.

Just after a split, every property still holds, because no timeout has expired yet. And a run
that has checked no guarantee proves nothing. Neither has survived yet.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ringscope.checking.audit.ending import DoubtKind
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.audit.violation import Violation
from ringscope.checking.audit.wording import as_clause, describe_active_fault
from ringscope.checking.properties import PropertySummary
from ringscope.checking.properties.evidence import lacking_evidence
from ringscope.checking.properties.fault_free import find_fault_free_start, recovery_ticks
from ringscope.checking.properties.obstacles import Obstacle
from ringscope.checking.properties.property import Disturbances, recovery_limits
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation.faults.peers import Skew
from ringscope.simulation.scenario import Scenario

#: The properties that show that the peers work again after a fault.
_OF_RECOVERY = frozenset(
    {"completeness", "replicas", "progress", "convergence", "eventually", "detection"}
)
#: More time does not decide a property with such a verdict. It needs an operation or a restart.
_NEEDS_ACTION = ("timeout", "never-answered", "wait", "missing-write")
#: What is still missing while a property has time to recover.
_NOT_YET = {
    "completeness": "the member lists are not correct yet",
    "agreement": "the member lists are not correct yet",
    "replicas": "some copies are not in place yet",
}


class Doubt(NamedTuple):
    """A reason why a run has not shown that the peers survive, with the property concerned."""

    text: str
    guarantee: str = ""
    is_recovering: bool = False
    kind: DoubtKind = "unchecked"


def list_doubts(
    record: RunRecord, properties: Sequence[PropertySummary], tick: int
) -> Iterator[Doubt]:
    """Yield the reasons why the run proves too little after `tick` ticks, the main one first."""
    scenario = record.scenario
    faults = record.faults_before(tick)
    by_name = {summary.name: summary for summary in properties}
    if outside := by_name.get("assumptions"):
        yield Doubt(as_clause(outside.text), outside.name, kind="outside")
    unanswered = record.unanswered[: count_before(record.unanswered, tick)]
    scripted = {entry.operation.transaction for entry in unanswered if entry.is_scripted}
    if not faults.presence.up:
        yield Doubt("no peer is running.")
    yield from list_active_faults(faults.obstacles, properties)
    yield from list_unsettled([prop for prop in properties if prop.transaction not in scripted])
    due = _last_tick_of_effects(faults, has_lists="completeness" in by_name)
    if tick <= due:
        text = f"the effects are checked after tick {due}."
        yield Doubt(text, is_recovering=True, kind="too-early")
    is_recent = tick <= find_fault_free_start(faults) + scenario.operation_timeout
    if tick - 1 in record.busy_ticks and (is_recent or tick >= scenario.ticks):
        text = "a client is still waiting for an answer."
        yield Doubt(text, "progress", is_recovering=True, kind="too-early")
    yield from list_missing_evidence(scenario, properties)


def list_active_faults(
    obstacles: Sequence[Obstacle], properties: Sequence[PropertySummary]
) -> Iterator[Doubt]:
    """Yield a doubt for each of the `obstacles` that still keeps the peers from recovering."""
    last_violation = max((s.violated_at or 0 for s in properties if not s.kept), default=-1)
    # Peers can work through loss and delay, but not across a complete block, so that comes first.
    for obstacle in sorted(obstacles, key=lambda obstacle: bool(obstacle.loss or obstacle.delay)):
        is_tolerated = (obstacle.loss or obstacle.delay) and last_violation < obstacle.began
        if obstacle.incident.ended is None and not is_tolerated:
            text = describe_active_fault(obstacle.incident)
            yield Doubt(text, is_recovering=True, kind="active-fault")


def list_unsettled(properties: Sequence[PropertySummary]) -> Iterator[Doubt]:
    """Yield a doubt for each property that was checked, and does not hold at the moment."""
    for summary in sorted(properties, key=lambda summary: summary.name != "completeness"):
        if summary.standing == "holds" or summary.is_unchecked or summary.name == "accuracy":
            continue
        text = f"{_NOT_YET[summary.name]}." if summary.name in _NOT_YET else as_clause(summary.text)
        can_recover = summary.kind not in ("too-hard", "workload-error")
        kind: DoubtKind = "too-early"
        if not can_recover or summary.kind in _NEEDS_ACTION:
            kind = "unchecked"
        yield Doubt(text, summary.name, is_recovering=can_recover, kind=kind)


def list_missing_evidence(
    scenario: Scenario, properties: Sequence[PropertySummary]
) -> Iterator[Doubt]:
    """Yield a doubt for each property that the run must check, but has not checked."""
    lacking = lacking_evidence(scenario, properties)
    of_recovery = [summary for summary in properties if summary.name in _OF_RECOVERY]
    if all(summary.standing != "holds" for summary in of_recovery):
        lacking += of_recovery
    for summary in lacking:
        yield Doubt(f"{summary.name} was not checked. {summary.text}", summary.name)
    holding = {summary.name for summary in properties if summary.standing == "holds"}
    if not scenario.capabilities.checks_itself():
        holding.discard("code")
    if not holding:
        yield Doubt("the run has checked no guarantee.")


def _last_tick_of_effects(faults: Disturbances, *, has_lists: bool) -> int:
    """Return the tick until which a fault may still do harm that no property shows yet."""
    scenario = faults.scenario
    if not has_lists:
        return find_fault_free_start(faults) + recovery_ticks(scenario)
    # A crash makes the member lists wrong at once. A lasting fault does so only after a timeout.
    patience = recovery_limits(scenario).members
    ticks = [
        incident.began + patience if incident.ended is None else incident.ended + scenario.t_fail
        for incident in faults.faults_in_force(0, scenario.ticks)
    ]
    ended = (obstacle for obstacle in faults.obstacles if obstacle.incident.ended is not None)
    return max([faults.last_disturbance + 1, *ticks, *(int(entry.cleared) for entry in ended)])


def find_early_removal(removal: Violation, faults: Disturbances) -> Doubt | None:
    """Return a doubt if a live peer was removed although no fault had silenced it for long.

    The search does not blame a detector for that, because it does not know its timeout. But the
    removal is only known to be correct after a silence of `T_CLEANUP` ticks.
    """
    scenario = faults.scenario
    if scenario.membership != "NODE" and removal.excuse_name == "silence":
        return None  # The built-in protocols wait for exactly that long.
    first = removal.tick - recovery_ticks(scenario)
    recent = faults.faults_in_force(first, removal.tick)
    silence = sum(
        obstacle.delay or obstacle.cleared - obstacle.began
        for obstacle in faults.obstacles
        if obstacle.began <= removal.tick and first < obstacle.cleared and not obstacle.loss
    )
    # The first heartbeat after the fault needs time to spread, which adds to the silence.
    spread = PROTOCOLS[scenario.membership].spread(scenario.peers) if silence else 0
    has_wrong_clock = any(isinstance(incident.fault, Skew) for incident in recent)
    if has_wrong_clock or silence + min(spread, scenario.t_cleanup // 4) >= scenario.t_cleanup:
        return None
    observer, member = removal.peers
    return Doubt(
        f"peer {observer} removed the live peer {member} at tick {removal.tick}, without a recent "
        f"pause, split or cut of T_CLEANUP ({scenario.t_cleanup}) ticks.",
        removal.property,
        kind="removal",
    )
