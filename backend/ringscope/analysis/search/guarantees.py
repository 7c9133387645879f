"""Run one schedule of a search, and return its first violation of a guarantee."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import closing

from ringscope.analysis.search.arguments import Names, read_names
from ringscope.analysis.search.checks import NEED_ACTIVITY, TOO_HARD, RunCheck
from ringscope.analysis.search.coverage import Reached
from ringscope.analysis.search.profiles import profile_of
from ringscope.checking.audit.blame import ALWAYS_COUNTED, find_late_lists, sort_violations
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import LOST_STATE, OUTSIDE, STORE_PROPERTIES
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import (
    PropertyMonitor,
    PropertySummary,
    assumptions,
    faults,
    monitor_events,
    properties_of,
    summarize_properties,
)
from ringscope.checking.properties.activity import ActivityWatcher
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
    *,
    is_lean: bool = False,
    reached: Reached | None = None,
    on_checked: Callable[[Iterable[RunCheck]], object] | None = None,
) -> Violation | None:
    """Run `scenario` and return the earliest violation that breaks a guarantee, or None.

    A violation is ignored if the property recovers by the end of the run, unless the member lists
    of the built-in store have missed their deadline. It is also ignored if it is *exempt*: the
    peers are not to blame, for example because all replicas had crashed.

    Args:
        chosen: The properties whose violations count even if they are exempt.
        drive: Advances the cluster to the end of the run.
        is_lean: Whether to allow a faster network. Confirm any violation in a normal run then.
        reached: If given, counts the run if it could not be checked completely.
        on_checked: Called with a `RunCheck` for each property.
    """
    with deferred_gc():
        events = _record(Cluster(scenario, seed=seed, trace=False, is_lean=is_lean), drive)
        monitor = monitor_events(scenario, events)
    verdicts = summarize_properties(monitor.changes)
    run = Evidence(scenario, events)
    profile = profile_of(scenario)
    counted, exempt = sort_violations(run, verdicts, profile.exemptions, chosen)
    if profile.reports_late_lists:
        late = find_late_lists(run, monitor.changes, profile.exemptions)
        if late:
            counted.insert(0, late)
    if reached:
        if any(verdict.kind == "too-hard" for verdict in verdicts):
            reached.unjudged += 1
        reached.unchecked.update(_unchecked_names(scenario, verdicts))
        if exempt and not counted:
            reached.add_exempt(exempt)
    if on_checked:
        results = _RunResults(run, verdicts, monitor, counted, exempt, chosen)
        on_checked(results.checks())
    return min(counted, key=lambda violation: violation.tick, default=None)


def _unchecked_names(scenario: Scenario, verdicts: Sequence[PropertySummary]) -> list[str]:
    """Return the names of the properties that are known to have had nothing to check."""
    # An unwatched run does not show whether variables change, so its nodes may only seem idle.
    unknown = {*ALWAYS_COUNTED, faults.NAME} - set(scenario.capabilities.flawed_conditions)
    return [
        verdict.name for verdict in verdicts if verdict.is_unchecked and verdict.name not in unknown
    ]


class _RunResults:
    """Decides for each property whether a finished run has really tested it.

    Args:
        violations: The violations that the peers are to blame for.
        exempt: The other violations.
        chosen: The names of the properties that must hold even under extreme faults.
    """

    def __init__(
        self,
        run: Evidence,
        verdicts: Sequence[PropertySummary],
        monitor: PropertyMonitor,
        violations: Sequence[Violation],
        exempt: Sequence[Violation],
        chosen: Collection[str],
    ) -> None:
        self._verdicts = verdicts
        self._monitor = monitor
        self._chosen = chosen
        self._violated = {violation.property for violation in violations}
        self._due_records = monitor.due_records()
        self._flawed_conditions = run.scenario.capabilities.flawed_conditions
        # The verdict that says that the run broke the node's assumptions, if it did.
        self._outside = next((v for v in verdicts if v.name == assumptions.NAME), None)
        # For each property with an exempt violation, the name of the first exemption.
        self._exemptions = {v.property: v.excuse_name for v in reversed(exempt)}
        # The tick at which too many peers had lost their state, if that matters to these peers.
        is_loss_exempt = LOST_STATE in profile_of(run.scenario).exemptions
        self._lost_at = run.excess_loss if is_loss_exempt else None

    def checks(self) -> Iterator[RunCheck]:
        """Yield a `RunCheck` for each property."""
        for verdict in self._verdicts:
            if verdict.name not in (assumptions.NAME, faults.NAME):
                yield self._check_of(verdict)

    def _check_of(self, verdict: PropertySummary) -> RunCheck:
        """Return whether the run has tested the property of `verdict`, and with what result."""
        name = verdict.name
        due = self._due_records.get(name)
        # An unwatched run does not show whether variables change, so its nodes may only seem idle.
        may_seem_idle = name in NEED_ACTIVITY and name not in self._flawed_conditions
        had_nothing_to_check = verdict.is_unchecked and not may_seem_idle
        is_open = verdict.standing == "open" and not verdict.is_unchecked

        is_checked = False
        skipped_for = lack = ""
        if name in self._violated:
            is_checked = True
        elif self._outside:
            skipped_for = OUTSIDE
        elif self._stops_at_lost_state(name):
            is_checked = self._held_before_lost_state(name)
            skipped_for = LOST_STATE
            due = None
        elif name in self._exemptions:
            skipped_for = self._exemptions[name]
        elif verdict.kind == "too-hard":
            skipped_for = TOO_HARD
        elif had_nothing_to_check:
            lack = verdict.text
        elif due:
            is_checked = due.was_due
        else:
            is_checked = verdict.standing == "holds" or may_seem_idle

        open_reason = ""
        if self._outside:
            open_reason = self._outside.text
        elif is_open:
            open_reason = verdict.text
        return RunCheck(
            name,
            is_checked=is_checked,
            is_violated=name in self._violated,
            skipped_for=skipped_for,
            lack=lack,
            due=due,
            is_decided=not is_open and not had_nothing_to_check,
            open_reason=open_reason,
            seems_idle=self._monitor.seems_idle,
        )

    def _stops_at_lost_state(self, name: str) -> bool:
        return self._lost_at is not None and name in STORE_PROPERTIES and name not in self._chosen

    def _held_before_lost_state(self, name: str) -> bool:
        # Answers after the loss prove nothing, because wrong ones would have been exempted.
        assert self._lost_at is not None
        return any(
            change.name == name and change.tick <= self._lost_at and change.standing == "holds"
            for change in self._monitor.changes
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
