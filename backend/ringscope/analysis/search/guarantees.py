"""Run one schedule of a search, and return its first violation of a guarantee."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import closing
from typing import NamedTuple

from ringscope.analysis.search.arguments import Names, read_names
from ringscope.analysis.search.checks import NEED_ACTIVITY, TOO_HARD, RunCheck
from ringscope.analysis.search.profiles import profile_of
from ringscope.checking.audit.blame import ALWAYS_COUNTED, find_late_lists, sort_violations
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import (
    LOST_STATE,
    OUTSIDE,
    STORE_PROPERTIES,
)
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import (
    PropertyChange,
    PropertyMonitor,
    PropertySummary,
    assumptions,
    faults,
    monitor_events,
    properties_of,
    summarize_properties,
)
from ringscope.checking.properties.activity import ActivityWatcher
from ringscope.checking.properties.property import DueRecord
from ringscope.events import AnyEvent
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher, deferred_gc, run_with_observers
from ringscope.simulation.scenario import Scenario, ScenarioError


def violation_kind(broken: Violation) -> tuple[str, str, bool]:
    """Return a key that is equal for two violations if they seem to show the same bug.

    The key has the property's name, the false condition or the exception's location, and a flag.
    The flag separates two special cases from other violations of the same property:

    - No client ever got an answer. That may only mean that the group is too small to work.
    - A condition became false for a second time.
    """
    is_special = broken.kind in ("never-answered", "relapse")
    return broken.property, broken.claim or broken.place, is_special


def read_promise(promise: Names, scenario: Scenario) -> tuple[str, ...]:
    """Split the user's option `promise`, such as "consistency,progress", into property names.

    Raises `ScenarioError` if a name is not a property of `scenario`.
    """
    names = read_names("promise", promise)
    known = [prop.name for prop in properties_of(scenario)]
    if unknown := [name for name in names if name not in known]:
        of = f" of {scenario.capabilities.name}" if scenario.node else ""
        raise ScenarioError(
            f"there is no property {unknown[0]!r}{of}; the properties are {', '.join(known)}"
        )
    return names


def run_unwatched(cluster: Cluster, observers: EventDispatcher) -> None:
    """Run `cluster` to the end, skipping the work that is only needed for display."""
    cluster.hosting.is_watched = False
    run_with_observers(cluster, observers)


def first_violation(
    scenario: Scenario,
    seed: int,
    chosen: Collection[str] = (),
    drive: Callable[[Cluster, EventDispatcher], object] = run_unwatched,
    on_too_hard: Callable[[], object] | None = None,
    on_exempt: Callable[[Sequence[Violation]], object] | None = None,
    on_unchecked: Callable[[Sequence[str]], object] | None = None,
    is_lean: bool = False,
    on_checked: Callable[[Iterable[RunCheck]], object] | None = None,
) -> Violation | None:
    """Run `scenario` and return the earliest violation that breaks a guarantee, or None.

    A violation is ignored if the property recovers by the end of the run, unless the member lists
    of the built-in store have missed their deadline. It is also ignored if it is *exempt*: the
    peers are not to blame, for example because all replicas had crashed.

    Args:
        chosen: The properties whose violations count even if they are exempt.
        drive: Advances the cluster to the end of the run.
        on_too_hard: Called if the history was too complex for the consistency checker.
        on_exempt: Called with the violations if there are some and all are exempt.
        on_unchecked: Called with names of properties that are known to have had nothing to check.
        is_lean: Whether to allow a faster network. Confirm any violation in a normal run then.
        on_checked: Called with a `RunCheck` for each property.
    """
    with deferred_gc():
        events = _record(Cluster(scenario, seed=seed, trace=False, is_lean=is_lean), drive)
        monitor = monitor_events(scenario, events)
    verdicts = summarize_properties(monitor.changes)
    if on_too_hard and any(verdict.kind == "too-hard" for verdict in verdicts):
        on_too_hard()
    if on_unchecked:
        on_unchecked(_unchecked_names(scenario, verdicts))
    run = Evidence(scenario, events)
    profile = profile_of(scenario)
    counted, exempt = sort_violations(run, verdicts, profile.exemptions, chosen)
    if profile.reports_late_lists:
        late = find_late_lists(run, monitor.changes, profile.exemptions)
        if late:
            counted.insert(0, late)
    if on_exempt and exempt and not counted:
        on_exempt(exempt)
    if on_checked:
        on_checked(_checks_of(run, verdicts, monitor, counted, exempt, chosen))
    return min(counted, key=lambda violation: violation.tick, default=None)


def _unchecked_names(scenario: Scenario, verdicts: Sequence[PropertySummary]) -> list[str]:
    """Return the names of the properties that are known to have had nothing to check."""
    # An unwatched run does not show whether variables change, so its nodes may only seem idle.
    unknown = {*ALWAYS_COUNTED, faults.NAME} - set(scenario.capabilities.flawed_conditions)
    return [
        verdict.name for verdict in verdicts if verdict.is_unchecked and verdict.name not in unknown
    ]


def _checks_of(
    run: Evidence,
    verdicts: Sequence[PropertySummary],
    monitor: PropertyMonitor,
    violations: Sequence[Violation],
    exempt: Sequence[Violation],
    chosen: Collection[str],
) -> Iterator[RunCheck]:
    """Yield a `RunCheck` for each property, which says whether the run has really tested it.

    `chosen` names the properties that must hold even under extreme faults.
    """
    scenario = run.scenario
    lost_at = run.excess_loss if LOST_STATE in profile_of(scenario).exemptions else None
    results = _RunResults(
        violated={violation.property for violation in violations},
        outside=next((verdict for verdict in verdicts if verdict.name == assumptions.NAME), None),
        exemptions={violation.property: violation.excuse_name for violation in reversed(exempt)},
        lost_at=lost_at,
        chosen=chosen,
        flawed_conditions=scenario.capabilities.flawed_conditions,
        changes=monitor.changes,
        due_records=monitor.due_records(),
        seems_idle=monitor.seems_idle,
    )
    for verdict in verdicts:
        if verdict.name not in (assumptions.NAME, faults.NAME):
            yield results.check_of(verdict)


class _RunResults(NamedTuple):
    """The facts about a finished run that decide whether it has really tested a property.

    Attributes:
        violated: The names of the properties with a violation that the peers are to blame for.
        outside: The verdict that says that the run broke the node's assumptions, or None.
        exemptions: For each property with an exempt violation, the name of the first exemption.
        lost_at: The tick at which too many peers had lost their state, or None.
        chosen: The names of the properties that must hold even under extreme faults.
        flawed_conditions: The names of the properties that a mistake in the node's code disables.
    """

    violated: Collection[str]
    outside: PropertySummary | None
    exemptions: Mapping[str, str]
    lost_at: int | None
    chosen: Collection[str]
    flawed_conditions: Collection[str]
    changes: Sequence[PropertyChange]
    due_records: Mapping[str, DueRecord]
    seems_idle: bool

    def check_of(self, verdict: PropertySummary) -> RunCheck:
        """Return whether the run has tested the property of `verdict`, and with what result."""
        name = verdict.name
        due = self.due_records.get(name)
        # An unwatched run does not show whether variables change, so its nodes may only seem idle.
        may_seem_idle = name in NEED_ACTIVITY and name not in self.flawed_conditions
        had_nothing_to_check = verdict.is_unchecked and not may_seem_idle
        is_open = verdict.standing == "open" and not verdict.is_unchecked

        is_checked = False
        skipped_for = lack = ""
        if name in self.violated:
            is_checked = True
        elif self.outside:
            skipped_for = OUTSIDE
        elif self._stops_at_lost_state(name):
            is_checked = self._held_before_lost_state(name)
            skipped_for = LOST_STATE
            due = None
        elif name in self.exemptions:
            skipped_for = self.exemptions[name]
        elif verdict.kind == "too-hard":
            skipped_for = TOO_HARD
        elif had_nothing_to_check:
            lack = verdict.text
        elif due:
            is_checked = due.was_due
        else:
            is_checked = verdict.standing == "holds" or may_seem_idle

        open_reason = ""
        if self.outside:
            open_reason = self.outside.text
        elif is_open:
            open_reason = verdict.text
        return RunCheck(
            name,
            is_checked=is_checked,
            is_violated=name in self.violated,
            skipped_for=skipped_for,
            lack=lack,
            due=due,
            is_decided=not is_open and not had_nothing_to_check,
            open_reason=open_reason,
            seems_idle=self.seems_idle,
        )

    def _stops_at_lost_state(self, name: str) -> bool:
        return self.lost_at is not None and name in STORE_PROPERTIES and name not in self.chosen

    def _held_before_lost_state(self, name: str) -> bool:
        # Answers after the loss prove nothing, because wrong ones would have been exempted.
        assert self.lost_at is not None
        return any(
            change.name == name and change.tick <= self.lost_at and change.standing == "holds"
            for change in self.changes
        )


def shows_activity(scenario: Scenario, seed: int) -> bool:
    """Run `scenario` with all variables watched, and return whether the peers do anything."""
    events = _record(Cluster(scenario, seed=seed, trace=False), run_with_observers)
    return any(map(ActivityWatcher(scenario).shows_activity, events))


def _record(
    cluster: Cluster, drive: Callable[[Cluster, EventDispatcher], object]
) -> list[AnyEvent]:
    """Run `cluster` to the end by calling `drive`, close it, and return its events.

    Checking the properties from this list is faster than checking them during the run.
    """
    recorder = _Recorder()
    with closing(cluster):
        drive(cluster, recorder)
    return recorder.events


class _Recorder(EventDispatcher):
    def __init__(self) -> None:
        super().__init__(())
        self.events: list[AnyEvent] = []

    def dispatch(self, events: Iterable[AnyEvent]) -> None:
        self.events += events
