"""Properties: the rules, such as durability, that every run is checked against after each tick.

Each property is a subclass of `Property`, and the built-in store has those in `PROPERTIES`.
`PropertyMonitor` passes events to the properties and records their verdicts. Begin with the module
`property`, or with `judge_run` to check a whole run.

A violated safety property stays violated. A liveness property may be false for a while, because
failure detection and stabilisation only guarantee a result *eventually*. Since a run is finite, its
status is "open" until a deadline, and "violated" after that.
"""

import builtins
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cache
from math import inf
from typing import Any, get_args

import msgspec

from ringscope.actions.action import Action
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.marks import Mark, new_mark, why_removed
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.waits import Cure
from ringscope.checking.properties import assumptions, faults, node_progress, read_back, relapses
from ringscope.checking.properties.activity import ActivityWatcher
from ringscope.checking.properties.answers import WorkloadConsistency
from ringscope.checking.properties.convergence import Convergence
from ringscope.checking.properties.detection import Detection
from ringscope.checking.properties.membership import Accuracy, Agreement, Completeness
from ringscope.checking.properties.nodes import Code, Eventually, Invariant
from ringscope.checking.properties.progress import Progress
from ringscope.checking.properties.property import (
    DISTURBANCES,
    DueRecord,
    Property,
    PropertyContext,
    PropertyStatus,
    Verdict,
    VerdictKind,
)
from ringscope.checking.properties.store import Consistency, Durability, Replicas
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    AnyEvent,
    NodeFailed,
    RunStarted,
    TickEnded,
)
from ringscope.simulation.faults.peers import cuts_power
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventDispatcher, EventObserver, deferred_gc
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.rules import rules_of
from ringscope.simulation.scenario.scenario import check_is_scenario
from ringscope.support.phrasing import first_paragraph, were_checked, with_seconds

__all__ = [
    "PROPERTIES", "Property", "PropertyChange", "PropertyMonitor", "PropertyStatus",
    "PropertySummary", "Verdict", "judge_run", "properties_of", "summarize_properties",
]  # fmt: skip

PROPERTIES: tuple[type[Property], ...] = (
    Replicas,
    Durability,
    Consistency,
    Completeness,
    Accuracy,
    Agreement,
    Progress,
)
#: The properties that only runs of a user's node have.
NODE_PROPERTIES: tuple[type[Property], ...] = (Code, Invariant, Eventually, Detection)
#: Liveness properties for a user's node. They add to `PROPERTIES`, or replace an entry by name.
NODE_LIVENESS: tuple[type[Property], ...] = (node_progress.Progress, Convergence)
#: These replace the properties of the same name if the node has to stay recovered (`is_strict`).
_STAYING_TRUE = (relapses.Replicas, relapses.Completeness, relapses.Agreement)
#: These do the same, but only for a node without a workload, because they interpret its answers.
_READ_BACK = (read_back.Durability, read_back.Convergence)
_UNITS = {prop.name: prop.unit for prop in PROPERTIES + NODE_PROPERTIES + NODE_LIVENESS}


def properties_of(
    scenario: Scenario, required: Collection[str] | None = None
) -> tuple[type[Property], ...]:
    """Return the property classes that a run of `scenario` is checked against.

    `required` replaces the node's own choice. Names that do not exist for this code are ignored.

    Raises `ScenarioError` if a user's node names an unknown property.
    """
    capabilities = scenario.capabilities
    known = {prop.name: prop for prop in PROPERTIES}
    if capabilities.needs_fault_free_period:
        known |= {prop.name: prop for prop in NODE_LIVENESS}
    if capabilities.workload:
        known["consistency"] = WorkloadConsistency
    elif capabilities.recovery.is_strict:
        known |= {prop.name: prop for prop in _READ_BACK}
    if capabilities.recovery.is_strict:
        known |= {prop.name: prop for prop in _STAYING_TRUE}
    names = known if capabilities.properties is None else capabilities.properties
    if unknown := [name for name in names if name not in known]:
        raise ScenarioError(
            f"{capabilities.name}: there is no property {unknown[0]!r}; "
            f"choose from {', '.join(known)}"
        )
    of_code = [Code] if capabilities.may_crash else []
    conditions = {
        Invariant: capabilities.invariants,
        Eventually: capabilities.eventualities,
        Detection: capabilities.detects_within,
    }
    of_author = [
        prop
        for prop, made in conditions.items()
        if made or prop.name in capabilities.flawed_conditions
    ]
    if required is not None:
        possible: list[type[Property]] = [Code, *of_author, *known.values()]
        return tuple(prop for prop in possible if prop.name in required)
    return *of_code, *of_author, *(prop for name, prop in known.items() if name in names)


class PropertyChange(msgspec.Struct, frozen=True, gc=False):
    """A new verdict on a property, which is valid once `tick` ticks have been run.

    Attributes:
        standing: The status of the property: "holds", "open" (undecided) or "violated".
        text: A sentence that gives the reason.
        key: The key in the store that is affected, if any.
        cures: Suggested fixes, if the store is waiting for peers.
        kind: The type of the problem, or empty if there is none.
        peers: The peers that the verdict is about.
        transaction: The number of the operation that the verdict is about.
        claim: The user's invariant or liveness condition that is false.
        place: The `file:line` of an exception.
        brief: A short version of `text`, without exception details or advice. It may be empty.
        advice: What the user can do, for example `cures` or `needed_timeout` as a sentence.
        checked: How many cases, such as keys or answers, were checked. Null if not counted.
        needed_timeout: The `OPERATION_TIMEOUT` to set, if operations had too little time.
        unchanged: The user's invariants that are untested, as the variables in them never changed.
        deadline: The tick by which an undecided property must hold again, or null for no limit.
    """

    tick: int
    name: str
    standing: PropertyStatus
    text: str
    key: str | None = None
    cures: tuple[Cure, ...] = ()
    kind: VerdictKind = ""
    peers: tuple[int, ...] = ()
    transaction: int | None = None
    claim: str = ""
    place: str = ""
    brief: str = ""
    advice: str = ""
    checked: int | None = None
    needed_timeout: int | None = None
    unchanged: tuple[str, ...] = ()
    deadline: int | None = None


#: A growing count of checked cases is recorded once it has grown by 1/200. Otherwise a long run
#: would record a change in every tick.
_COUNT_STEPS = 200


@cache  # mypy takes a tuple of classes for unhashable, so it objects to each call.
def _receivers(properties: Sequence[type[Property]]) -> Mapping[type[Any], Sequence[int]]:
    """Map each event type to the indexes of the `properties` that subscribe to it."""
    kinds = {
        kind: [index for index, prop in enumerate(properties) if issubclass(kind, prop.events)]
        for kind in get_args(AnyEvent)
    }
    return {kind: indexes for kind, indexes in kinds.items() if indexes}


class PropertyMonitor:
    """Checks the properties of a run after each tick, and collects new verdicts in `changes`.

    Args:
        membership: Tracks the member lists. It must receive each event before the monitor.
        copies: Tracks which peers store which keys. It must also receive each event first.
        marks: The entries of the dashboard's timeline. The monitor adds some, such as violations.
        scenario: Defaults to the scenario in the `RunStarted` event. Logs of other programs have no
            scenario and too little information, so they get no verdicts.
        counts_along: Whether to report progress, such as "500 answers checked", during the run.
        only: The name of the only property to check, or None to check all.
        postpones: Whether to save time by skipping intermediate verdicts. Violations and
            recoveries are still recorded at once.
        required: The properties that a test asks for. They replace those of the node, and the
            node's assumptions excuse no violation.
    """

    def __init__(
        self,
        membership: MembershipMatrix,
        copies: CopyTracker,
        marks: list[Mark],
        scenario: Scenario | None = None,
        counts_along: bool = True,
        only: str | None = None,
        postpones: bool = False,
        required: Collection[str] | None = None,
    ) -> None:
        self._required = required
        self.changes: list[PropertyChange] = []
        self._only = only
        self._postpones = postpones
        self._postponed: set[Property] = set()
        self._membership = membership
        self._copies = copies
        self._marks = marks
        self._context: PropertyContext | None = None
        self._properties: list[Property] = []
        self._receivers: dict[type[Any], Sequence[Property]] = {}  # by type of event
        self._due: set[Property] = set()  # These have received an event in this tick.
        self._open: dict[Property, int] = {}  # Each is checked again after this tick.
        self._last: dict[str, Verdict] = {}
        self._first_violations: dict[str, int] = {}  # The tick, by the name of the property.
        self._interrupted: set[str] = set()  # The properties whose first violation has ended.
        self._counts_along = counts_along
        self._uncounted: dict[str, Verdict] = {}  # Unrecorded verdicts with only a new count.
        self._activity: ActivityWatcher | None = None  # Set until the user's code has acted.
        self._assumed: assumptions.AssumptionWatcher | None = None  # None without assumptions.
        self._were_empty = False  # The value of `answers_are_empty` at the last check.
        self._power_cut = ""  # A sentence about the last power cut, if the peers could notice it.
        self._rejected: list[ActionRejected] = []
        self._now = 0
        self._last_tick = inf
        self._seed = 0
        self.handlers = dict.fromkeys(
            (
                RunStarted,
                ActionRejected,
                *_receivers(PROPERTIES + NODE_PROPERTIES + NODE_LIVENESS),  # type: ignore[arg-type]
                *ActivityWatcher.events,
            ),
            self.on_event,
        )
        if scenario is not None:
            self._begin(scenario)

    def on_event(self, event: AnyEvent) -> None:
        """Pass `event` to the properties that subscribe to it, and check them when a tick ends."""
        kind = type(event)
        if self._activity and self._activity.shows_activity(event):
            assert self._context is not None
            self._context.have_acted = True
            self._activity = None
            self._due.update(self._properties)
        if kind is TickEnded:
            self._now = event.tick
            if self._assumed and (outside := self._assumed.new_verdict()):
                self._record(event.tick, assumptions.NAME, outside, ())
                self._marks.append(new_mark(event.tick, "outside", phrase=outside.text))
            if self._due or self._open:
                self._check(event.tick)
            if event.tick == self._last_tick:
                self._end()
        elif (receivers := self._receivers.get(kind)) is not None:
            assert self._context is not None
            if self._assumed:
                self._assumed.on_event(event)
            if kind in DISTURBANCES:
                self._context.on_disturbance(event)
            elif kind is ActionApplied:
                self._context.presence.on_event(event)
                self._note_power_cut(event)
            for prop in receivers:
                prop.on_event(event)
            self._due.update(receivers)
        elif isinstance(event, ActionRejected):
            self._rejected.append(event)
        elif isinstance(event, RunStarted):
            self._on_run_started(event)

    def _on_run_started(self, event: RunStarted) -> None:
        self._seed = event.seed or 0
        if self._context is None and event.scenario:
            # The text of a stored run may not name its rules.
            rules = rules_of(event.engine)
            self._begin(parse_scenario(event.scenario, event.name, rules=rules))

    def rule_of(self, name: str) -> str:
        """Return a sentence that states what the property called `name` requires."""
        doc = next(prop.__doc__ or "" for prop in self._properties if prop.name == name)
        return first_paragraph(doc)

    def find_verdict(self, name: str) -> Verdict | None:
        """Return the latest verdict on the property `name`, or None if it has none yet."""
        return self._last.get(name)

    def status(self, name: str) -> PropertyStatus | None:
        """Return the latest status of the property `name`, or None if it has no verdict yet.

        A user's invariant that is true only because its variables never changed counts as "holds".
        """
        last = self._last.get(name)
        if last is None:
            return None
        return "holds" if last.unchanged else last.standing

    @builtins.property
    def seems_idle(self) -> bool:
        """Whether the peers run a user's code, and no event has shown that it does anything."""
        return self._activity is not None

    def due_records(self) -> dict[str, DueRecord]:
        """Return, by property name, whether the run was long enough to test the property.

        This covers the properties that give a user's node some time to recover after a fault.
        """
        records = {prop.name: prop.due_record(self._now) for prop in self._properties}
        return {name: record for name, record in records.items() if record is not None}

    def record_counts(self) -> None:
        """Bring `changes` up to date, by adding the updates that were held back to save time."""
        if self._postponed:
            self._due = self._due | self._postponed
            self._postponed = set()
            self._check_due(self._now)
        for name, verdict in list(self._uncounted.items()):
            self._record(self._now, name, verdict, ())

    def _note_power_cut(self, event: AnyEvent) -> None:
        if self._context and isinstance(event, ActionApplied) and cuts_power(event.action):
            words = self._context.scenario.capabilities.words
            self._power_cut = words.power_cut.format(line=event.action.text)

    def _end(self) -> None:
        assert self._context is not None
        self.record_counts()
        if verdict := faults.check_faults(self._context, self._rejected, self._seed):
            self._record(self._now, faults.NAME, verdict, ())
            self._marks.append(new_mark(self._now, "never-struck", phrase=verdict.text))

    def _begin(self, scenario: Scenario) -> None:
        self._last_tick = scenario.ticks - 1
        if scenario.capabilities.may_crash:
            self._activity = ActivityWatcher(scenario)
        if scenario.assumptions.declared and self._required is None:
            self._assumed = assumptions.AssumptionWatcher(scenario)
        self._context = PropertyContext(scenario, self._membership, self._copies)
        known = properties_of(scenario, self._required)
        properties = tuple(prop for prop in known if self._only in (None, prop.name))
        self._properties = [kind(self._context) for kind in properties]
        # The context and the assumption watcher need these events, even if no property does.
        self._receivers = dict.fromkeys((*DISTURBANCES, ActionApplied, NodeFailed), ())
        self._receivers |= {
            kind: [self._properties[index] for index in indexes]
            for kind, indexes in _receivers(properties).items()  # type: ignore[arg-type]
        }
        self._open = dict.fromkeys(self._properties, -1)

    def _check(self, now: int) -> None:
        """Check the properties whose verdict may have changed in tick `now`."""
        due = self._due
        for prop, until in self._open.items():
            if until < now:
                due.add(prop)
        if self._postpones and now:
            self._postpone()
        if due:
            self._check_due(now)

    def _postpone(self) -> None:
        for prop in [prop for prop in self._due if prop.can_wait()]:
            if prop not in self._postponed:
                last = self._last[prop.name]
                if last.standing == "violated" or last.kind == "outside":
                    continue
                self._postponed.add(prop)
                self._open.pop(prop, None)
            self._due.remove(prop)

    def _check_due(self, now: int) -> None:
        assert self._context is not None
        due = self._due
        self._postponed -= due
        self._context.changed_keys = self._copies.changes()
        for prop in self._properties:
            if prop in due:
                verdict = prop.check(now)
                last = self._last.get(prop.name)
                if self._assumed:
                    verdict = self._assumed.exempt_after_breach(verdict, last)
                if verdict.checked is None:
                    verdict = _with_count(verdict, last, prop.cases(now))
                if verdict == last:
                    self._uncounted.pop(prop.name, None)
                elif last and self._is_minor_count_update(last, verdict):
                    self._uncounted[prop.name] = verdict
                else:
                    self._record(now, prop.name, verdict, prop.suggested_fixes)
                self._open.pop(prop, None)
                if prop.looks_again or (verdict.standing == "open" and verdict.kind != "unchecked"):
                    self._open[prop] = prop.open_until
        due.clear()
        if self._context.answers_are_empty != self._were_empty:
            self._were_empty = not self._were_empty
            due.update(prop for prop in self._properties if prop.needs_sense)
            self._check_due(now)

    def _is_minor_count_update(self, last: Verdict, verdict: Verdict) -> bool:
        """Return whether recording `verdict` can wait, because it is no real change from `last`.

        The property must still hold. With `counts_along`, `checked` must have grown by under 0.5%.
        """
        if not (last.checked and verdict.checked and last.standing == verdict.standing == "holds"):
            return False
        if last.advice != verdict.advice or last.unchanged != verdict.unchanged:
            return False
        if not self._counts_along:
            return True
        return 0 < (verdict.checked - last.checked) * _COUNT_STEPS < last.checked

    def _record(
        self, tick: int, name: str, verdict: Verdict, suggested_fixes: tuple[Cure, ...]
    ) -> None:
        self._last[name] = verdict
        self._uncounted.pop(name, None)
        # Reports show this text beside the tick of the first violation, which it may not be about.
        if verdict.standing == "violated" and name in self._interrupted:
            earlier = f"An earlier violation began at tick {self._first_violations[name]}."
            verdict = verdict._replace(text=f"{verdict.text} {earlier}")
        elif verdict.standing != "violated" and name in self._first_violations:
            self._interrupted.add(name)
        # After a plain kill, the peers would have run other code. So the power cut is also
        # mentioned in the verdict that no handler has raised an exception.
        is_problem = verdict.standing != "holds" and verdict.kind not in ("unchecked", "outside")
        if self._power_cut and (is_problem or name == Code.name):
            verdict = verdict._replace(text=f"{verdict.text} {self._power_cut}")
        if self._context and (tick_ms := self._context.scenario.capabilities.tick_ms):
            verdict = verdict._replace(text=with_seconds(verdict.text, tick_ms))
        self.changes.append(
            PropertyChange(tick + 1, name, cures=suggested_fixes, **verdict._asdict())
        )
        if suggested_fixes and verdict.standing == "open":
            mark = new_mark(tick, "wait", phrase=verdict.text, detail=name, brief=verdict.brief)
            self._marks.append(mark)
        if verdict.standing == "violated" and name not in self._first_violations:
            self._first_violations[name] = tick
            self._marks.append(_violation_mark(tick, name, verdict))


def _with_count(verdict: Verdict, last: Verdict | None, cases: int | None) -> Verdict:
    """Return `verdict` with `checked` filled in: the old count if it repeats `last`, else `cases`.

    Keeping the old count avoids recording a change in which nothing but the count differs.
    """
    is_same = last is not None and verdict == last._replace(checked=None)
    return verdict._replace(checked=last.checked if last and is_same else cases)


def _violation_mark(tick: int, name: str, verdict: Verdict) -> Mark:
    why = brief = ""
    if verdict.kind in ("removed-alive", "unlisted"):
        why = why_removed(verdict.peers[1], verdict.peers[0], tick)
    elif verdict.transaction is not None:
        why = f"operation={verdict.transaction}"
    elif verdict.kind == "exception":
        brief = new_mark(tick, "violated", phrase=verdict.brief, detail=name).text
    else:
        why = f"violated={name}"
    return new_mark(
        tick, "violated", phrase=verdict.text, detail=name, why=why, key=verdict.key,
        transaction=verdict.transaction, brief=brief,
    )  # fmt: skip


class PropertySummary(msgspec.Struct, frozen=True):
    """The state of a property at the end of a run.

    The fields that are not listed here have the same meaning as in `PropertyChange`.

    Attributes:
        violated_at: The tick of the first violation, or None if there was none.
        kept: Whether the property is not violated at the end. The store's durability, consistency,
            accuracy and progress stay violated once they are. Its other properties may recover.
    """

    name: str
    standing: PropertyStatus
    text: str
    violated_at: int | None
    kept: bool
    kind: VerdictKind = ""
    key: str | None = None
    peers: tuple[int, ...] = ()
    transaction: int | None = None
    claim: str = ""
    place: str = ""
    checked: int | None = None
    needed_timeout: int | None = None
    unchanged: tuple[str, ...] = ()

    @builtins.property
    def passed(self) -> bool | None:
        """True if the property holds at the end, False if it is violated, None if it is undecided.

        The field `kept` differs only in being True for an undecided property.
        """
        return None if self.standing == "open" else self.kept

    @builtins.property
    def status(self) -> str:
        """The status as it is shown to users, such as "holds" or "not yet decided"."""
        if self.is_unchecked:
            return "never at stake" if self.unchanged else "not checked"
        return "not yet decided" if self.standing == "open" else self.standing

    @builtins.property
    def text_with_count(self) -> str:
        """The verdict's `text`, possibly followed by a sentence with the number of checked cases.

        That sentence is added if the status is "open" or "violated", and some case was checked.
        """
        if self.standing == "holds" or not self.checked:
            return self.text
        return f"{self.text} {were_checked(self.checked, _UNITS.get(self.name, Property.unit))}"

    @builtins.property  # In this package, `property` is the name of a module.
    def is_unchecked(self) -> bool:
        """Whether nothing in the run has tested the property, so that it is still undecided."""
        return self.kind == "unchecked"


def summarize_properties(changes: Sequence[PropertyChange]) -> list[PropertySummary]:
    """Return the final state of each property, given all verdict changes of a run in order."""
    last = {change.name: change for change in changes}
    first: dict[str, int] = {}
    for change in changes:
        if change.standing == "violated":
            first.setdefault(change.name, change.tick - 1)
    return [
        PropertySummary(
            name, change.standing, change.text, first.get(name), change.standing != "violated",
            change.kind, change.key, change.peers, change.transaction, change.claim, change.place,
            change.checked, change.needed_timeout, change.unchanged,
        )
        for name, change in last.items()
    ]  # fmt: skip


def violated_liveness(changes: Sequence[PropertyChange]) -> list[PropertySummary]:
    """Return the liveness properties that are violated at the end of a run.

    Only "progress", "convergence" and "eventually" are considered.
    """
    names = {Eventually.name, *(prop.name for prop in NODE_LIVENESS)}
    return [
        summary
        for summary in summarize_properties(changes)
        if summary.name in names and not summary.kept
    ]


def new_monitor(
    scenario: Scenario, only: str | None = None, postpones: bool = False
) -> tuple[PropertyMonitor, list[EventObserver]]:
    """Return a `PropertyMonitor` for `scenario`, and the observers to attach to the run.

    The observers include the monitor. `only` names a single property to check. `postpones` saves
    time by skipping intermediate verdicts.
    """
    membership = MembershipMatrix()
    copies = CopyTracker(membership, scenario.placement)
    monitor = PropertyMonitor(
        membership, copies, [], scenario, counts_along=False, only=only, postpones=postpones
    )
    return monitor, [membership, copies, monitor]


def judge_run(
    scenario: Scenario,
    seed: int | None = None,
    actions: Iterable[Action] = (),
    observers: Iterable[EventObserver] = (),
) -> list[PropertySummary]:
    """Run `scenario` and return the final verdict on each of its properties.

    This keeps no history and writes no files, so it is suitable for many runs.

    Args:
        seed: The random seed, or None to use the scenario's seed.
        actions: Actions to inject in addition to the scenario's timeline.
        observers: Further observers of the run's events.
    """
    check_is_scenario(scenario)
    monitor, needed = new_monitor(scenario)
    with deferred_gc():
        RunInputs.of(scenario, seed, actions).run([*needed, *observers])
    monitor.record_counts()
    return summarize_properties(monitor.changes)


def check_events(scenario: Scenario, events: Iterable[AnyEvent]) -> list[PropertySummary]:
    """Return the final verdict on each property, given the recorded `events` of a run.

    Checks are postponed where possible, for speed. So the number of checked cases in an undecided
    verdict may be higher than with `judge_run`.
    """
    return summarize_properties(monitor_events(scenario, events).changes)


def monitor_events(scenario: Scenario, events: Iterable[AnyEvent]) -> PropertyMonitor:
    """Check the properties of a run from its `events`, and return the monitor with the results.

    For speed, the monitor skips some intermediate verdicts, but no violation.
    """
    monitor, needed = new_monitor(scenario, postpones=True)
    EventDispatcher(needed).dispatch(events)
    monitor.record_counts()
    return monitor
