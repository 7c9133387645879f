"""Decide which violations of properties count as bugs, and which are due to extreme faults.

The built-in store guarantees the following:

- A write that is reported as failed has no effect.
- All operations are linearizable, provided that quorums overlap, no live member is taken for dead,
  and the newest copy survives. If the whole group crashes, a copy on a disk is enough.
- An operation gets an answer if its quorum is reachable.
- After the faults end, member lists and copies recover in time.

A violation outside these conditions has an *exemption* (`Violation.excuse`), and does not count. A
user's node is exempt if the faults are worse than it has to survive; see `lost_state`.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import closing

from ringscope.actions.operations import OPERATIONS
from ringscope.events import AnyEvent, MembersRemoved, OperationEnded, OperationStarted
from ringscope.history.breaches import BreachTracker
from ringscope.history.properties import (
    NODE_PROPERTIES,
    PropertyMonitor,
    PropertySummary,
    assumptions,
    faults,
    monitor_events,
    new_monitor,
    properties_of,
    summarize_properties,
)
from ringscope.history.properties.store import Consistency
from ringscope.hunting.arguments import Names, read_names
from ringscope.hunting.checks import TOO_HARD, RunCheck
from ringscope.hunting.excuses.evidence import Evidence
from ringscope.hunting.excuses.table import (
    EXCUSES,
    LOST_STATE,
    OUTSIDE,
    STORE_PROPERTIES,
    unexcused_removals,
    with_excuse,
)
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.violation import Violation
from ringscope.scenario import Scenario, ScenarioError
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.play import EventDispatcher, deferred_gc, play

#: The properties of users' nodes whose violations count even if they have an exemption.
ALWAYS_COUNTED = tuple(prop.name for prop in NODE_PROPERTIES)
#: The properties that count as unchecked while the nodes are idle and change no variable.
_NEED_ACTIVITY = ("code", "invariant", "eventually")
#: The properties whose verdict is about one key, and the maximum number of exempted keys that are
#: skipped in search of a violation that counts.
_PER_KEY_PROPERTIES, _MAX_EXCUSED_KEYS = ("consistency", "durability", "replicas"), 10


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
    names, known = read_names("promise", promise), [prop.name for prop in properties_of(scenario)]
    if unknown := [name for name in names if name not in known]:
        of = f" of {scenario.capabilities.name}" if scenario.node else ""
        raise ScenarioError(
            f"there is no property {unknown[0]!r}{of}; the properties are {', '.join(known)}"
        )
    return names


def play_unwatched(cluster: Cluster, observers: EventDispatcher) -> None:
    """Run `cluster` to the end, skipping the work that is only needed for display."""
    cluster.hosting.is_watched = False
    play(cluster, observers)


def first_violation(
    scenario: Scenario,
    seed: int,
    chosen: Collection[str] = (),
    drive: Callable[[Cluster, EventDispatcher], object] = play_unwatched,
    on_unjudged: Callable[[], object] | None = None,
    on_excused: Callable[[Sequence[Violation]], object] | None = None,
    on_unchecked: Callable[[Sequence[str]], object] | None = None,
    is_lean: bool = False,
    on_checked: Callable[[Iterable[RunCheck]], object] | None = None,
) -> Violation | None:
    """Run `scenario` and return the earliest violation that breaks a guarantee, or None.

    A violation is ignored if the property recovers by the end of the run. It is also ignored if it
    is *exempt*: the peers are not to blame, for example because all replicas had crashed.

    Args:
        chosen: The properties whose violations count even if they are exempt.
        drive: Advances the cluster to the end of the run.
        on_unjudged: Called if the history was too complex for the consistency checker.
        on_excused: Called with the violations if there are some and all are exempt.
        on_unchecked: Called with names of properties that are known to have had nothing to check.
        is_lean: Whether to allow a faster network. Confirm any violation in a normal run then.
        on_checked: Called with a `RunCheck` for each property.
    """
    with deferred_gc():
        events = _record(Cluster(scenario, seed=seed, trace=False, is_lean=is_lean), drive)
        monitor = monitor_events(scenario, events)
    verdicts = summarize_properties(monitor.changes)
    if on_unjudged and any(verdict.kind == "too-hard" for verdict in verdicts):
        on_unjudged()
    if on_unchecked:
        # An unwatched run does not show whether variables change, so its nodes may only seem idle.
        unknown = {*ALWAYS_COUNTED, faults.NAME} - {*scenario.capabilities.flawed_claims}
        on_unchecked(
            [
                verdict.name
                for verdict in verdicts
                if verdict.is_unchecked and verdict.name not in unknown
            ]
        )
    run, never_exempt = Evidence(scenario, events), {*chosen, *ALWAYS_COUNTED}
    excuses, counted, excused = profile_of(scenario).excuses, list[Violation](), list[Violation]()
    for first in _violations(verdicts):
        if first.property in never_exempt:
            counted.append(with_excuse(first, run, excuses))
        else:
            for violation in _with_hidden_violations(first, run, excuses):
                (excused if violation.excuse else counted).append(violation)
    dirty_read = _DirtyReads(events).first if Consistency in properties_of(scenario) else None
    if dirty_read and not _is_outside(run, dirty_read.tick):
        counted.append(dirty_read)
    if any(verdict.kind == "outside" and verdict.name != assumptions.NAME for verdict in verdicts):
        excused.append(Violation(assumptions.NAME, 0, "", excuse_name=OUTSIDE))
    if on_excused and excused and not counted:
        on_excused(excused)
    if on_checked:
        on_checked(_checks_of(run, verdicts, monitor, counted, excused, chosen))
    return min(counted, key=lambda violation: violation.tick, default=None)


def _checks_of(
    run: Evidence,
    verdicts: Sequence[PropertySummary],
    monitor: PropertyMonitor,
    violations: Sequence[Violation],
    excused: Sequence[Violation],
    chosen: Collection[str],
) -> Iterator[RunCheck]:
    """Yield a `RunCheck` for each property, which says whether the run has really tested it.

    `chosen` names the properties that must hold even under extreme faults.
    """
    scenario, violated = run.scenario, {violation.property for violation in violations}
    is_outside = any(verdict.name == assumptions.NAME for verdict in verdicts)
    reasons = {violation.property: violation.excuse_name for violation in reversed(excused)}
    lost_at = run.excess_loss if LOST_STATE in profile_of(scenario).excuses else None
    due_records = monitor.due_records()
    for verdict in verdicts:
        name, due = verdict.name, due_records.get(verdict.name)
        if name in (assumptions.NAME, faults.NAME):
            continue
        # An unwatched run does not show whether variables change, so its nodes may only seem idle.
        may_seem_idle = name in _NEED_ACTIVITY and name not in scenario.capabilities.flawed_claims
        if name in violated:
            yield RunCheck(name, is_checked=True, is_violated=True, due=due)
        elif is_outside:
            yield RunCheck(name, skipped_for=OUTSIDE, due=due)
        elif lost_at is not None and name in STORE_PROPERTIES and name not in chosen:
            # Answers after the loss prove nothing, because wrong ones would have been exempted.
            earlier = (
                change
                for change in monitor.changes
                if change.name == name and change.tick <= lost_at
            )
            has_held = any(change.standing == "holds" for change in earlier)
            yield RunCheck(name, is_checked=has_held, skipped_for=LOST_STATE)
        elif name in reasons:
            yield RunCheck(name, skipped_for=reasons[name], due=due)
        elif verdict.kind == "too-hard":
            yield RunCheck(name, skipped_for=TOO_HARD)
        elif verdict.is_unchecked and not may_seem_idle:
            yield RunCheck(name, lack=verdict.text, due=due)
        elif due is not None:
            yield RunCheck(name, is_checked=due.was_due, due=due)
        else:
            yield RunCheck(name, is_checked=verdict.standing == "holds" or may_seem_idle)


def _is_outside(run: Evidence, tick: int) -> bool:
    """Return whether the run has violated one of the peers' assumptions by `tick`."""
    return bool(
        run.show(BreachTracker(run.scenario.assumptions, run.scenario.peers), tick).breaches
    )


def _violations(verdicts: Sequence[PropertySummary]) -> list[Violation]:
    violated = (verdict for verdict in verdicts if not verdict.kept)
    return [
        Violation.of(verdict, verdict.violated_at)
        for verdict in violated
        if verdict.violated_at is not None
    ]


def _with_hidden_violations(
    broken: Violation, run: Evidence, excuses: Collection[str]
) -> Iterator[Violation]:
    """Yield the violation `broken`, and later violations of its property that it may be hiding.

    A violation that is due to extreme faults is yielded with that reason in its `excuse`. It may
    hide a real bug, so where possible we drop its events and check the run again.
    """
    name, events = broken.property, run.events
    for _ in range(_MAX_EXCUSED_KEYS):
        yield (broken := with_excuse(broken, run, excuses))
        if not broken.excuse:
            return
        if name == "accuracy":
            shown = [
                unexcused_removals(event, run, excuses) if type(event) is MembersRemoved else event
                for event in events
            ]
            later = (event for event in shown if event.tick >= broken.tick)
            has_more = any(type(event) is MembersRemoved and event.members for event in later)
        elif name in _PER_KEY_PROPERTIES and broken.key and EXCUSES[broken.excuse_name].is_of_key:
            shown = events = [
                event for event in events if getattr(event, "key", None) != broken.key
            ]
            has_more = any(type(event) is OperationStarted for event in shown)
        else:
            return
        again = _check_again(run.scenario, events, shown) if has_more else ()
        if not (hidden := [violation for violation in again if violation.property == name]):
            return
        [broken] = hidden


def _check_again(
    scenario: Scenario, events: Sequence[AnyEvent], shown: Sequence[AnyEvent]
) -> list[Violation]:
    """Return the violations that the properties find in `shown`, an edited copy of `events`.

    Member lists and copies are still tracked from the original `events`, so that they stay correct.
    Both sequences must have the same length.
    """
    monitor, observers = new_monitor(scenario)
    trackers, properties = EventDispatcher(observers[:-1]), EventDispatcher([monitor])
    for event, seen in zip(events, shown, strict=True):
        trackers.dispatch([event])
        properties.dispatch([seen])
    return _violations(summarize_properties(monitor.changes))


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


class _DirtyReads:
    """Finds reads that returned the value of a write that had been reported as failed.

    `first` is the earliest such violation, or None.
    """

    def __init__(self, events: Iterable[AnyEvent]) -> None:
        self.first: Violation | None = None
        # For each (key, value) pair, the number of its writes that have not failed.
        self._writes: dict[tuple[str, str | None], int] = {}
        for event in events:
            if type(event) is OperationStarted or type(event) is OperationEnded:
                self._on_event(event)

    def _on_event(self, event: OperationStarted | OperationEnded) -> None:
        kind, write = OPERATIONS[event.kind], (event.key, event.value)
        if isinstance(event, OperationStarted):
            if kind.stores:
                self._writes[write] = self._writes.get(write, 0) + 1
        elif event.outcome == "failure":
            # If the pair is unknown, the value is a workload's answer and was not written.
            if kind.stores and write in self._writes:
                self._writes[write] -= 1
        elif event.outcome == "success" and not kind.writes and self._writes.get(write) == 0:
            text = f"Key {event.key}: Peer {event.coordinator} read '{event.value}' at tick "
            text += f"{event.tick}, although the write of this value had been reported as failed."
            self.first = self.first or Violation(
                "consistency", event.tick, text, kind="wrong-answer", key=event.key,
                peers=(event.coordinator,), transaction=event.transaction,
            )  # fmt: skip
