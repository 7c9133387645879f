"""Apply the search's exemptions to the violations of a single run, at any of its ticks.

The page asks for each tick that it shows, and an exemption replays the run's events. So we keep
each result until an event occurs that can change it.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import islice

from msgspec.structs import replace

from ringscope.events import CopyStored, OperationEnded, OperationStarted
from ringscope.history.copies import CopyTracker
from ringscope.history.membership_matrix import MembershipMatrix
from ringscope.history.properties import PropertySummary, judge_events
from ringscope.simulation.play import EventDispatcher
from ringscope.tolerance.blame import ALWAYS_COUNTED, find_dirty_read, with_hidden_violations
from ringscope.tolerance.excuses.evidence import Evidence
from ringscope.tolerance.excuses.table import (
    LOST_STATE,
    RECOVERING_PROPERTIES,
    STORE_PROPERTIES,
    excuses_of,
    with_excuse,
)
from ringscope.tolerance.record import RunRecord, count_before
from ringscope.tolerance.violation import Violation


class RunBlame:
    """Finds the violations of a recorded run, each with its exemption if it has one."""

    def __init__(self, record: RunRecord) -> None:
        self._record, self._scenario = record, record.scenario
        # By property, what the last result depended on, and that result.
        self._latest: dict[str, tuple[object, list[Violation]]] = {}
        self._first_violations: dict[str, Violation | None] = {}
        self._complete_copies: dict[int, bool] = {}

    def violations(self, properties: Sequence[PropertySummary], tick: int) -> Iterator[Violation]:
        """Yield the violations after `tick` ticks, given the state of the `properties` then.

        If the run is too large to be recorded, those that may be exempt are left out.
        """
        is_recorded = self._record.is_complete(tick)
        for summary in properties:
            if summary.standing == "holds" or summary.kind == "workload-error":
                continue
            if summary.name in ALWAYS_COUNTED:
                if summary.violated_at is not None and not summary.kept:
                    yield Violation.of(summary, summary.violated_at)
            elif is_recorded:
                yield from self._violations_of(summary, tick)
        is_final = is_recorded and tick >= self._scenario.ticks
        if is_final and (dirty_read := find_dirty_read(self._evidence(tick))):
            yield dirty_read

    def find_missed_deadline(self, summary: PropertySummary) -> Violation | None:
        """Return the first violation of a property that can recover, unless it was exempt then."""
        first = self._find_first(summary)
        return first if first and not first.excuse else None

    def was_first_exempt(self, summary: PropertySummary) -> bool:
        """Return whether a property that can recover had an exemption at its first violation."""
        first = self._find_first(summary)
        return bool(first and first.excuse)

    def are_copies_complete(self, tick: int) -> bool:
        """Return whether each replica has the newest value of its keys after `tick` ticks.

        Unlike the property "replicas", this allows spare copies on other peers.
        """
        changes = count_before(self._record.events, tick) - tick  # without the ends of ticks
        if changes not in self._complete_copies:
            self._complete_copies = {changes: _are_copies_complete(self._evidence(tick))}
        return self._complete_copies[changes]

    def _find_first(self, summary: PropertySummary) -> Violation | None:
        name, first = summary.name, summary.violated_at
        if first is None or name not in RECOVERING_PROPERTIES:
            return None
        if name not in self._first_violations:
            run = self._evidence(first + 1)
            found = (
                with_excuse(Violation.of(earlier, first), run, excuses_of(self._scenario))
                for earlier in judge_events(self._scenario, run.events)
                if earlier.name == name and not earlier.kept
            )
            self._first_violations[name] = next(found, None)
        return self._first_violations[name]

    def _violations_of(self, summary: PropertySummary, tick: int) -> list[Violation]:
        # A new fault moves the deadline, but it must not hide that the last one was missed.
        if missed := self.find_missed_deadline(summary):
            return [missed]
        if summary.kept or summary.violated_at is None:
            return []
        violation, record = Violation.of(summary, summary.violated_at), self._record
        is_final = tick >= self._scenario.ticks
        changes = count_before(record.outline, tick), bisect_left(record.removals, tick)
        inputs = violation, is_final, summary.name in STORE_PROPERTIES or changes
        if summary.name not in self._latest or self._latest[summary.name][0] != inputs:
            run = self._evidence(tick)
            found = with_hidden_violations(violation, run, self._excuses_for(violation, run))
            # Looking behind an exempt key takes many replays, so it waits for the end. Until then
            # the exempt key itself keeps the result from being "survived".
            most = None if is_final or summary.name == "accuracy" else 1
            examined = [_with_assignment_limits(entry, run) for entry in islice(found, most)]
            self._latest[summary.name] = inputs, examined
        return self._latest[summary.name][1]

    def _excuses_for(self, violation: Violation, run: Evidence) -> Sequence[str]:
        """Return the exemptions to try, without one that the course's test would always satisfy.

        The test crashes more peers than a Python node tolerates by default, but a store has to
        survive that. So lost state counts only if an added fault has crashed a holder of the key.
        """
        names, record = excuses_of(self._scenario), self._record
        if LOST_STATE not in names or not record.is_course_test:
            return names
        copies = (event for event in run.events if type(event) is CopyStored)
        holders = {copy.peer for copy in copies if copy.key == violation.key}
        crashed = {
            incident.peer
            for incident in record.faults_before(violation.tick + 1).incidents.all
            if incident.kind == "crashed" and not record.is_scripted(incident.action)
        }
        if not holders or holders & crashed:
            return names
        return ["lost-holders" if name == LOST_STATE else name for name in names]

    def _evidence(self, tick: int) -> Evidence:
        events = self._record.events
        return Evidence(self._scenario, events[: count_before(events, tick)])


def _are_copies_complete(run: Evidence) -> bool:
    membership = MembershipMatrix()
    copies = CopyTracker(membership, run.scenario.placement)
    EventDispatcher([membership, copies]).dispatch(run.events)
    values = {(copy.key, copy.peer): copy.value for copy in run.events if type(copy) is CopyStored}
    for key, held in copies.held.items():
        newest = values[key, max(held, key=held.__getitem__)]
        found = {values[key, peer] if peer in held else None for peer in copies.replica_set(key)}
        if found != {newest}:
            return False
    return True


def _with_assignment_limits(violation: Violation, run: Evidence) -> Violation:
    """Exempt an outdated answer of a student's C++ if its replicas were allowed to disagree.

    The assignment's design has no versions. The search reports such an answer, and adds that the
    assignment allows it. A value that no client wrote to the key is never allowed.
    """
    excuses = excuses_of(run.scenario)
    if violation.excuse or violation.kind != "wrong-answer" or "replicas-disagree" not in excuses:
        return violation
    of_key = [event for event in run.events if getattr(event, "key", None) == violation.key]
    written = {event.value for event in of_key if type(event) is OperationStarted and event.writes}
    reads = (event for event in of_key if type(event) is OperationEnded and event.kind == "read")
    if any(read.outcome == "success" and read.value not in written for read in reads):
        return violation
    exempt = with_excuse(replace(violation, property="progress"), run, excuses)
    return replace(exempt, property=violation.property)
