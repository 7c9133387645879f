"""Decide which violations of properties count as bugs, and which are due to extreme faults.

The built-in store guarantees the following:

- A write that is reported as failed has no effect.
- All operations are linearizable, provided that quorums overlap, no live member is taken for dead,
  and the newest copy survives. If the whole group crashes, a copy on a disk is enough.
- An operation gets an answer if its quorum is reachable.
- After the faults end, member lists and copies recover in time.

A violation outside these conditions has an *exemption* (`Violation.excuse`), and does not count. A
user's node is exempt if the faults are worse than it has to survive; see `lost_state`. A read of a
value that nobody wrote is never exempt.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import (
    EXEMPTIONS,
    OUTSIDE,
    non_exempt_removals,
    with_exemption,
)
from ringscope.checking.audit.violation import Violation
from ringscope.checking.history.breaches import BreachTracker
from ringscope.checking.properties import (
    NODE_PROPERTIES,
    PropertyChange,
    PropertySummary,
    assumptions,
    new_monitor,
    properties_of,
    summarize_properties,
)
from ringscope.checking.properties.membership import Agreement, Completeness
from ringscope.checking.properties.store import Consistency
from ringscope.events import AnyEvent, MembersRemoved, OperationEnded, OperationStarted
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario

#: The properties of users' nodes whose violations count even if they have an exemption.
ALWAYS_COUNTED = tuple(prop.name for prop in NODE_PROPERTIES)
#: The properties whose verdict is about one key.
_PER_KEY_PROPERTIES = ("consistency", "durability", "replicas")
#: The maximum number of exempted keys that are skipped in search of a violation that counts.
_MAX_EXEMPT_KEYS = 10
#: The properties that member lists must meet by a deadline.
LIST_PROPERTIES = Completeness.name, Agreement.name


def sort_violations(
    run: Evidence,
    verdicts: Sequence[PropertySummary],
    exemptions: Collection[str],
    chosen: Collection[str] = (),
) -> tuple[list[Violation], list[Violation]]:
    """Return the violations in `run` that count as bugs, and those that are exempt.

    Args:
        exemptions: The names of the exemptions that apply to the peers.
        chosen: The properties whose violations count even if they are exempt.
    """
    never_exempt = {*chosen, *ALWAYS_COUNTED}
    counted: list[Violation] = []
    exempt: list[Violation] = []
    for first in _violations(verdicts):
        if first.property in never_exempt:
            counted.append(with_exemption(first, run, exemptions))
        else:
            for violation in with_hidden_violations(first, run, exemptions):
                if violation.excuse:
                    exempt.append(violation)
                else:
                    counted.append(violation)
    if dirty_read := find_dirty_read(run):
        counted.append(dirty_read)
    if any(verdict.kind == "outside" and verdict.name != assumptions.NAME for verdict in verdicts):
        exempt.append(Violation(assumptions.NAME, 0, "", excuse_name=OUTSIDE))
    return counted, exempt


def find_late_lists(
    run: Evidence, changes: Iterable[PropertyChange], exemptions: Collection[str]
) -> Violation | None:
    """Return the first missed deadline of the member lists that was not exempt at that time.

    The final verdicts do not show such a violation if the lists have recovered later. `changes` are
    all verdicts of the run, in order.
    """
    was_violated = dict.fromkeys(LIST_PROPERTIES, False)
    for change in changes:
        if change.name not in was_violated:
            continue
        is_violated = change.standing == "violated"
        if is_violated and not was_violated[change.name]:
            until_then = [event for event in run.events if event.tick < change.tick]
            [missed] = _violations(summarize_properties([change]))
            if not with_exemption(missed, Evidence(run.scenario, until_then), exemptions).excuse:
                return missed
        was_violated[change.name] = is_violated
    return None


def find_dirty_read(run: Evidence) -> Violation | None:
    """Return the first read of a failed write, unless the run had broken an assumption by then."""
    if Consistency not in properties_of(run.scenario):
        return None
    read = _find_read_of_failed_write(run.events)
    if read is None or _is_outside(run, read.tick):
        return None
    text = (
        f"Key {read.key}: Peer {read.coordinator} read '{read.value}' at tick {read.tick}, "
        "although the write of this value had been reported as failed."
    )
    return Violation.of_wrong_answer(read, text)


def _is_outside(run: Evidence, tick: int) -> bool:
    """Return whether the run has violated one of the peers' assumptions by `tick`."""
    tracker = BreachTracker(run.scenario.assumptions, run.scenario.peers)
    return bool(run.show(tracker, tick).breaches)


def _violations(verdicts: Sequence[PropertySummary]) -> list[Violation]:
    violated = (verdict for verdict in verdicts if not verdict.kept)
    return [
        Violation.of(verdict, verdict.violated_at)
        for verdict in violated
        if verdict.violated_at is not None
    ]


def with_hidden_violations(
    broken: Violation, run: Evidence, exemptions: Collection[str]
) -> Iterator[Violation]:
    """Yield the violation `broken`, and later violations of its property that it may be hiding.

    A violation that is due to extreme faults is yielded with that reason in its `excuse`. It may
    hide a real bug, so where possible we drop its events and check the run again.
    """
    name = broken.property
    if name == Consistency.name and run.invented_reads:
        first = with_exemption(broken, run, exemptions)
        first_invented = next(iter(run.invented_reads.values()))
        yield first_invented if first.excuse else first
        return
    events = run.events
    for _ in range(_MAX_EXEMPT_KEYS):
        broken = with_exemption(broken, run, exemptions)
        yield broken
        if not broken.excuse:
            return
        hidden = None
        if name == "accuracy":
            hidden = _find_non_exempt_removal(broken.tick, run, exemptions)
        elif _is_exempt_for_its_key_only(broken):
            events = [event for event in events if getattr(event, "key", None) != broken.key]
            if any(type(event) is OperationStarted for event in events):
                hidden = _check_again(name, run.scenario, events, events)
        if hidden is None:
            return
        broken = hidden


def _is_exempt_for_its_key_only(exempt: Violation) -> bool:
    if exempt.property not in _PER_KEY_PROPERTIES or not exempt.key:
        return False
    return EXEMPTIONS[exempt.excuse_name].is_of_key


def _find_non_exempt_removal(
    since: int, run: Evidence, exemptions: Collection[str]
) -> Violation | None:
    """Check accuracy without the exempt removals, if any other removal is left from `since` on."""
    shown = [
        non_exempt_removals(event, run, exemptions) if type(event) is MembersRemoved else event
        for event in run.events
    ]
    later = (event for event in shown if event.tick >= since)
    if not any(type(event) is MembersRemoved and event.members for event in later):
        return None
    return _check_again("accuracy", run.scenario, run.events, shown)


def _check_again(
    name: str, scenario: Scenario, events: Sequence[AnyEvent], shown: Sequence[AnyEvent]
) -> Violation | None:
    """Return the violation of the property `name` in `shown`, an edited copy of `events`, or None.

    Member lists and copies are still tracked from the original `events`, so that they stay correct.
    Both sequences must have the same length.
    """
    # The deadlines of "replicas" depend on the ticks in which any property is checked.
    monitor, observers = new_monitor(scenario, only=None if name == "replicas" else name)
    trackers = EventDispatcher(observers[:-1])
    properties = EventDispatcher([monitor])
    for event, seen in zip(events, shown, strict=True):
        trackers.dispatch([event])
        properties.dispatch([seen])
    for violation in _violations(summarize_properties(monitor.changes)):
        if violation.property == name:
            return violation
    return None


def _find_read_of_failed_write(events: Iterable[AnyEvent]) -> OperationEnded | None:
    """Return the first read of a value whose writes had all been reported as failed, or None."""
    # For each (key, value) pair, the number of its writes that have not failed.
    writes: dict[tuple[str, str | None], int] = {}
    for event in events:
        if type(event) is not OperationStarted and type(event) is not OperationEnded:
            continue
        kind = OPERATIONS[event.kind]
        write = (event.key, event.value)
        if isinstance(event, OperationStarted):
            if kind.stores:
                writes[write] = writes.get(write, 0) + 1
        elif event.outcome == "failure":
            # If the pair is unknown, the value is a workload's answer and was not written.
            if kind.stores and write in writes:
                writes[write] -= 1
        elif event.outcome == "success" and not kind.writes and writes.get(write) == 0:
            return event
    return None
