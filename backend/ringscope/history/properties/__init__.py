"""Properties: rules that every run is checked against after each tick.

A property is a class, and its name in `PROPERTIES`.  Safety properties stay violated once they are.
Liveness properties are open until a deadline before they are violated: failure detection and
stabilisation only guarantee a result *eventually*, but a run ends.
"""

import builtins
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import closing
from functools import cache
from math import inf
from typing import Any, get_args

import msgspec

from ringscope.actions.action import Action
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    AnyEvent,
    NodeFailed,
    RunStarted,
    TickEnded,
)
from ringscope.faults.peers import cuts_power
from ringscope.history.copies import CopyTracker
from ringscope.history.marks import Mark, new_mark, why_removed
from ringscope.history.membership_matrix import MembershipMatrix
from ringscope.history.properties import assumptions, faults, node_progress, read_back, relapses
from ringscope.history.properties.activity import ActivityWatcher
from ringscope.history.properties.answers import WorkloadConsistency
from ringscope.history.properties.convergence import Convergence
from ringscope.history.properties.detection import Detection
from ringscope.history.properties.membership import Accuracy, Agreement, Completeness
from ringscope.history.properties.nodes import Code, Eventually, Invariant
from ringscope.history.properties.progress import Progress
from ringscope.history.properties.property import (
    DISTURBANCES,
    DueRecord,
    Property,
    PropertyContext,
    PropertyStatus,
    Verdict,
    VerdictKind,
)
from ringscope.history.properties.store import Consistency, Durability, Replicas
from ringscope.history.waits import Cure
from ringscope.phrasing import were_checked, with_seconds
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.scenario.rules import rules_of
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import EventDispatcher, EventObserver, deferred_gc, play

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
#: Those that only runs of users' nodes have.
NODE_PROPERTIES: tuple[type[Property], ...] = (Code, Invariant, Eventually, Detection)
#: Those that a node can choose besides `PROPERTIES`, or gets instead of one with the same name.
NODE_LIVENESS: tuple[type[Property], ...] = (node_progress.Progress, Convergence)
#: Those that a node gets instead of one with the same name, if its `Recovery.is_strict`.
_STAYING_TRUE = (relapses.Replicas, relapses.Completeness, relapses.Agreement)
#: Likewise, but only without a workload, since only its model knows what an answer means.
_READ_BACK = (read_back.Durability, read_back.Convergence)
_UNITS = {one.name: one.unit for one in PROPERTIES + NODE_PROPERTIES + NODE_LIVENESS}


def properties_of(scenario: Scenario) -> tuple[type[Property], ...]:
    """Return the properties that the peers of `scenario` are meant to have.

    Raises `ScenarioError` if a user's node names an unknown one.
    """
    offered, known = scenario.capabilities, {one.name: one for one in PROPERTIES}
    if offered.needs_calm:
        known |= {one.name: one for one in NODE_LIVENESS}
    if offered.workload:
        known["consistency"] = WorkloadConsistency
    elif offered.recovery.is_strict:
        known |= {one.name: one for one in _READ_BACK}
    if offered.recovery.is_strict:
        known |= {one.name: one for one in _STAYING_TRUE}
    names = known if offered.properties is None else offered.properties
    if unknown := [name for name in names if name not in known]:
        raise ScenarioError(
            f"{offered.name}: there is no property {unknown[0]!r}; choose from {', '.join(known)}"
        )
    of_code = [Code] if offered.may_crash else []
    claims = {
        Invariant: offered.invariants,
        Eventually: offered.eventualities,
        Detection: offered.detects_within,
    }
    of_author = [one for one, made in claims.items() if made or one.name in offered.flawed_claims]
    return *of_code, *of_author, *(one for name, one in known.items() if name in names)


class PropertyChange(msgspec.Struct, frozen=True, gc=False):
    """A new verdict on a property, which counts from snapshot `tick` on.

    text: the reason in a sentence.  key: a key that shows it, if it is about keys.
    cures: if the store waits for peers, what ends that.
    kind: what is wrong or undecided.  peers, transaction: those that it is about.
    claim: the author's claim that is false.  place: the `file:line` of an exception.
    brief: a shorter sentence, if `text` quotes an exception or gives `advice`; else empty.
    advice: the `cures`, or else the `needed_timeout`, in a sentence.
    checked: how many cases it rests on; 0 if its kind is `unchecked`, None if it is no property.
    needed_timeout: the `OPERATION_TIMEOUT` for operations that had no time for their rounds.
    unchanged: the author's invariants that were never at stake: nothing that they read has changed.
    deadline: if it is open, the last tick that recovery may take; null if there is no such limit.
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


#: A count is a change once it has grown by one part in so many, or a long run would have one in
#: every tick.
_STEPS = 200


@cache
def _receivers(properties: Sequence[type[Property]]) -> Mapping[type[Any], Sequence[int]]:
    """Return the indexes of the properties that receive each type of event."""
    kinds = {
        kind: [index for index, one in enumerate(properties) if issubclass(kind, one.events)]
        for kind in get_args(AnyEvent)
    }
    return {kind: indexes for kind, indexes in kinds.items() if indexes}


class PropertyMonitor:
    """Judges all properties after each tick, and collects new verdicts in `changes`.

    membership, copies: must receive each event first.
    marks: gets a mark for the first violation of each property.
    scenario: default is the one in `RunStarted`.  Logs of other programs have none, and do not
    contain enough to judge them, so there are no verdicts.
    counts_along: a verdict that only counts more cases is a change at once, as the page needs it.
    Otherwise it becomes one after the last tick, or with `record_counts`.
    only: the name of the one property to judge; None: all.
    postpones: a property that `can_wait` is judged only in the end, so its changes lack the
    verdicts between the first and the last, except for violations and the recovery from them.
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
    ) -> None:
        self.changes: list[PropertyChange] = []
        self._only, self._postpones = only, postpones
        self._postponed: set[Property] = set()
        self._membership, self._copies, self._marks = membership, copies, marks
        self._context: PropertyContext | None = None
        self._properties: list[Property] = []
        self._receivers: dict[type[Any], Sequence[Property]] = {}  # by type of event
        self._due: set[Property] = set()  # received an event in this tick
        self._open: dict[Property, int] = {}  # until which tick
        self._last: dict[str, Verdict] = {}
        self._violated: set[str] = set()
        self._counts_along = counts_along
        self._uncounted: dict[str, Verdict] = {}  # that hold as before, and are no change yet
        self._activity: ActivityWatcher | None = None  # until users' code has acted
        self._assumed: assumptions.AssumptionWatcher | None = None  # if the peers assume anything
        self._were_empty = False  # `answers_are_empty` when the properties were last judged
        self._power_cut = ""  # the sentence on the last one, if the peers could have told
        self._rejected: list[ActionRejected] = []
        self._now, self._last_tick, self._seed = 0, inf, 0
        self.handlers = dict.fromkeys(
            (
                RunStarted,
                ActionRejected,
                *_receivers(PROPERTIES + NODE_PROPERTIES + NODE_LIVENESS),
                *ActivityWatcher.events,
            ),
            self.on_event,
        )
        if scenario is not None:
            self._begin(scenario)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`; `TickEnded` leads to new verdicts."""
        kind = type(event)
        if self._activity and self._activity.shows_activity(event):
            assert self._context is not None
            self._context.have_acted, self._activity = True, None
            self._due.update(self._properties)
        if kind is TickEnded:
            self._now = event.tick
            if self._assumed and (outside := self._assumed.new_verdict()):
                self._record(event.tick, assumptions.NAME, outside, ())
                self._marks.append(new_mark(event.tick, "outside", told=outside.text))
            if self._due or self._open:
                self._judge(event.tick)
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
            for one in receivers:
                one.on_event(event)
            self._due.update(receivers)
        elif isinstance(event, ActionRejected):
            self._rejected.append(event)
        elif isinstance(event, RunStarted):
            self._seed = event.seed or 0
            if self._context is None and event.scenario:
                # The text of a stored run may not name its rules.
                rules = rules_of(event.engine)
                self._begin(parse_scenario(event.scenario, event.name, rules=rules))

    def rule_of(self, name: str) -> str:
        """Return what a property of this run requires, in a sentence."""
        doc = next(one.__doc__ or "" for one in self._properties if one.name == name)
        return " ".join(doc.partition("\n\n")[0].split())

    def standing(self, name: str) -> PropertyStatus | None:
        """Return the current status of a property; None if it has not been judged.

        An invariant that was never at stake does as well as a lesson can ask for.
        """
        last = self._last.get(name)
        return None if last is None else "holds" if last.unchanged else last.standing

    def due_records(self) -> dict[str, DueRecord]:
        """Return by name whether each liveness property of a user's node has been due so far."""
        records = {one.name: one.due_record(self._now) for one in self._properties}
        return {name: record for name, record in records.items() if record is not None}

    def record_counts(self) -> None:
        """Add the changes that say how much has been checked by now, and those postponed."""
        if self._postponed:
            self._due, self._postponed = self._due | self._postponed, set()
            self._judge_due(self._now)
        for name, verdict in [*self._uncounted.items()]:
            self._record(self._now, name, verdict, ())

    def _note_power_cut(self, event: AnyEvent) -> None:
        if self._context and isinstance(event, ActionApplied) and cuts_power(event.action):
            words = self._context.scenario.capabilities.words
            self._power_cut = words.power_cut.format(line=event.action.text)

    def _end(self) -> None:
        assert self._context is not None
        self.record_counts()
        if verdict := faults.judge_faults(self._context, self._rejected, self._seed):
            self._record(self._now, faults.NAME, verdict, ())
            self._marks.append(new_mark(self._now, "never-struck", told=verdict.text))

    def _begin(self, scenario: Scenario) -> None:
        self._last_tick = scenario.ticks - 1
        if scenario.capabilities.may_crash:
            self._activity = ActivityWatcher(scenario)
        if scenario.assumptions.declared:
            self._assumed = assumptions.AssumptionWatcher(scenario)
        self._context = PropertyContext(scenario, self._membership, self._copies)
        properties = tuple(one for one in properties_of(scenario) if self._only in (None, one.name))
        self._properties = [kind(self._context) for kind in properties]
        # The context and the watcher of assumptions need these, whichever properties are judged.
        self._receivers = dict.fromkeys((*DISTURBANCES, ActionApplied, NodeFailed), ())
        self._receivers |= {
            kind: [self._properties[index] for index in indexes]
            for kind, indexes in _receivers(properties).items()
        }
        self._open = dict.fromkeys(self._properties, -1)

    def _judge(self, now: int) -> None:
        """Judge the properties whose verdict may be another one after this tick."""
        due = self._due
        for one, until in self._open.items():
            if until < now:
                due.add(one)
        if self._postpones and now:
            self._postpone()
        if due:
            self._judge_due(now)

    def _postpone(self) -> None:
        for one in [one for one in self._due if one.can_wait()]:
            if one not in self._postponed:
                if (last := self._last[one.name]).standing == "violated" or last.kind == "outside":
                    continue
                self._postponed.add(one)
                self._open.pop(one, None)
            self._due.remove(one)

    def _judge_due(self, now: int) -> None:
        assert self._context is not None
        due = self._due
        self._postponed -= due
        self._context.changed_keys = self._copies.changes()
        for one in self._properties:
            if one in due:
                verdict, last = one.judge(now), self._last.get(one.name)
                if self._assumed:
                    verdict = self._assumed.respecting(verdict, last)
                if verdict.checked is None:
                    verdict = _with_count(verdict, last, one.cases(now))
                if verdict == last:
                    self._uncounted.pop(one.name, None)
                elif last and self._can_wait(last, verdict):
                    self._uncounted[one.name] = verdict
                else:
                    self._record(now, one.name, verdict, one.cures)
                self._open.pop(one, None)
                if one.looks_again or (verdict.standing == "open" and verdict.kind != "unchecked"):
                    self._open[one] = one.open_until
        due.clear()
        if self._context.answers_are_empty != self._were_empty:
            self._were_empty = not self._were_empty
            due.update(one for one in self._properties if one.needs_sense)
            self._judge_due(now)

    def _can_wait(self, last: Verdict, verdict: Verdict) -> bool:
        """Return whether a verdict only counts other cases than the last, and need be no change."""
        if not (last.checked and verdict.checked and last.standing == verdict.standing == "holds"):
            return False
        return (last.advice, last.unchanged) == (verdict.advice, verdict.unchanged) and (
            not self._counts_along or 0 < (verdict.checked - last.checked) * _STEPS < last.checked
        )

    def _record(self, tick: int, name: str, verdict: Verdict, cures: tuple[Cure, ...]) -> None:
        self._last[name] = verdict
        self._uncounted.pop(name, None)
        # After a kill the peers would have run other code, so the lack of errors rests on it, too.
        is_problem = verdict.standing != "holds" and verdict.kind not in ("unchecked", "outside")
        if self._power_cut and (is_problem or name == Code.name):
            verdict = verdict._replace(text=f"{verdict.text} {self._power_cut}")
        if self._context and (tick_ms := self._context.scenario.capabilities.tick_ms):
            verdict = verdict._replace(text=with_seconds(verdict.text, tick_ms))
        self.changes.append(PropertyChange(tick + 1, name, cures=cures, **verdict._asdict()))
        if cures and verdict.standing == "open":
            mark = new_mark(tick, "wait", told=verdict.text, detail=name, brief=verdict.brief)
            self._marks.append(mark)
        if verdict.standing == "violated" and name not in self._violated:
            self._violated.add(name)
            self._marks.append(_violation_mark(tick, name, verdict))


def _with_count(verdict: Verdict, last: Verdict | None, cases: int | None) -> Verdict:
    """Return `verdict` with the `cases` that there were when it was first given."""
    is_same = last is not None and verdict == last._replace(checked=None)
    return verdict._replace(checked=last.checked if last and is_same else cases)


def _violation_mark(tick: int, name: str, verdict: Verdict) -> Mark:
    why = brief = ""
    if verdict.kind in ("removed-alive", "unlisted"):
        why = why_removed(verdict.peers[1], verdict.peers[0], tick)
    elif verdict.transaction is not None:
        why = f"operation={verdict.transaction}"
    elif verdict.kind == "exception":
        brief = new_mark(tick, "violated", told=verdict.brief, detail=name).text
    else:
        why = f"violated={name}"
    return new_mark(
        tick, "violated", told=verdict.text, detail=name, why=why, key=verdict.key,
        transaction=verdict.transaction, brief=brief,
    )  # fmt: skip


class PropertySummary(msgspec.Struct, frozen=True):
    """A property at the end of a run.

    violated_at: tick of its first violation.
    kept: whether it is not violated at the end.  Durability, consistency, accuracy and progress
    stay violated once they are; the others may recover.
    The other fields are those of `PropertyChange`.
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
        """Whether it holds at the end; None if it is open, which `kept` takes for a success."""
        return None if self.standing == "open" else self.kept

    @builtins.property
    def status(self) -> str:
        """Its standing in the words that people get."""
        if self.is_unchecked:
            return "never at stake" if self.unchanged else "not checked"
        return "not yet decided" if self.standing == "open" else self.standing

    @builtins.property
    def text_with_count(self) -> str:
        """Its `text`, which says by itself how much was checked only if the property holds."""
        if self.standing == "holds" or not self.checked:
            return self.text
        return f"{self.text} {were_checked(self.checked, _UNITS.get(self.name, Property.unit))}"

    @builtins.property  # here, `property` is the module of this package
    def is_unchecked(self) -> bool:
        """Whether it is open only because the run has not put it to the test."""
        return self.kind == "unchecked"


def summarize_properties(changes: Sequence[PropertyChange]) -> list[PropertySummary]:
    """Return a summary of each property from all changes of a run."""
    last = {change.name: change for change in changes}
    first: dict[str, int] = {}
    for change in changes:
        if change.standing == "violated":
            first.setdefault(change.name, change.tick - 1)
    return [
        PropertySummary(
            name, one.standing, one.text, first.get(name), one.standing != "violated", one.kind,
            one.key, one.peers, one.transaction, one.claim, one.place, one.checked,
            one.needed_timeout, one.unchanged,
        )
        for name, one in last.items()
    ]  # fmt: skip


def violated_liveness(changes: Sequence[PropertyChange]) -> list[PropertySummary]:
    """Return the liveness properties of users' nodes that are violated at the end of a run."""
    names = {Eventually.name, *(one.name for one in NODE_LIVENESS)}
    return [one for one in summarize_properties(changes) if one.name in names and not one.kept]


def new_monitor(
    scenario: Scenario, only: str | None = None, postpones: bool = False
) -> tuple[PropertyMonitor, list[EventObserver]]:
    """Return a monitor for a run of `scenario`, and the observers that the run needs for it."""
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
    drive: Callable[[Cluster, EventDispatcher], object] = play,
) -> list[PropertySummary]:
    """Run `scenario` and return how its properties end; arguments as for `simulation.run.run`.

    Made for many runs: it keeps no history and writes no files.
    drive: plays the cluster to its end; the failure search adds faults on the way.
    """
    monitor, needed = new_monitor(scenario)
    with deferred_gc(), closing(RunInputs.of(scenario, seed, actions).cluster()) as cluster:
        drive(cluster, EventDispatcher([*needed, *observers]))
    monitor.record_counts()
    return summarize_properties(monitor.changes)


def judge_events(scenario: Scenario, events: Iterable[AnyEvent]) -> list[PropertySummary]:
    """Do as `judge_run` does, for a run that has been played, and faster.

    An open verdict may count the cases up to the end, and not up to the tick in which it arose.
    """
    return summarize_properties(monitor_events(scenario, events).changes)


def monitor_events(scenario: Scenario, events: Iterable[AnyEvent]) -> PropertyMonitor:
    """Return the monitor behind `judge_events`, after it has processed all `events`."""
    monitor, needed = new_monitor(scenario, postpones=True)
    EventDispatcher(needed).dispatch(events)
    monitor.record_counts()
    return monitor
