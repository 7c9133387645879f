"""Apply the search's exemptions to the violations of a single run, at any of its ticks.

The page asks for each tick that it shows, and an exemption replays the run's events. So we keep
each result until an event occurs that can change it.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.audit.assignment import (
    examine_missing_copies,
    exempt_outdated_answer,
    follows_assignment,
)
from ringscope.checking.audit.blame import ALWAYS_COUNTED, find_dirty_read, with_hidden_violations
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import (
    HOLDERS_OF_KEY,
    LOST_STATE,
    RACE,
    RECOVERING_PROPERTIES,
    SPLIT_OF_KEY,
    STATE_OF_KEY,
    STORE_PROPERTIES,
    WRITE_OF_KEY,
    exemptions_of,
    non_exempt_removals,
    with_exemption,
)
from ringscope.checking.audit.invented import InventedReadFinder
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.audit.violation import Violation
from ringscope.checking.audit.wording import as_clause
from ringscope.checking.properties import PropertySummary, check_events
from ringscope.checking.properties.property import recovery_limits
from ringscope.events import MembersRemoved
from ringscope.simulation.scenario import Scenario


class _Examined(NamedTuple):
    """The `violations` of a property, which stay valid while the other fields are the same."""

    violation: Violation
    is_final: bool
    history: object
    violations: list[Violation]


def list_exemptions(record: RunRecord, tick: int) -> list[str]:
    """Return the exemptions for a single run after `tick` ticks, in the order to try them.

    The search keeps its schedules within the crashes that a node tolerates. A user may crash any
    peers, so here the crashes count only if they have hit the harmed key.
    """
    scenario = record.scenario
    names = exemptions_of(scenario)
    if scenario.code is None:
        return list(names)
    others = [name for name in names if name not in (LOST_STATE, "lost-holders")]
    others.append(HOLDERS_OF_KEY)
    if scenario.capabilities.uses_ring:
        # As in the built-in store, each side of a split has a ring of its own.
        others.append(SPLIT_OF_KEY)
    # The course's test crashes more peers at once than a Python node tolerates by default.
    if not follows_assignment(record) or record.has_unscripted_stop(tick):
        others.append(STATE_OF_KEY)
    # A missed write is only a possibility, so the reasons that are certain come first.
    if _has_design_of_assignment(scenario):
        others += WRITE_OF_KEY, RACE
    return others


def _has_design_of_assignment(scenario: Scenario) -> bool:
    """Return whether the peers are a user's store on the ring that promises nothing more."""
    capabilities = scenario.capabilities
    is_users_store = scenario.code is not None and capabilities.uses_ring
    return is_users_store and not capabilities.listed_properties


class RunBlame:
    """Finds the violations of a recorded run, each with its exemption if it has one."""

    def __init__(self, record: RunRecord) -> None:
        self._record = record
        self._scenario = record.scenario
        self._follows_assignment = follows_assignment(record)
        self._latest: dict[str, _Examined] = {}  # by property
        self._first_violations: dict[str, Violation | None] = {}
        self._first_invented: Violation | None = None
        self._invented = InventedReadFinder(record.scenario)
        self._searched_operations = 0
        # The ticks for which `_hides_no_removal` was true, in order.
        self._exempt_until = [0]

    def adopt(self, other: "RunBlame", tick: int) -> None:
        """Take over the results of `other`, whose run has the same first `tick` ticks."""
        self._exempt_until = [until for until in other._exempt_until if until <= tick]
        for name, first in other._first_violations.items():
            if first and first.tick < tick:
                self._first_violations[name] = first
        for name in STORE_PROPERTIES:
            latest = other._latest.get(name)
            # At the end of a run, there are also later violations, which the first one has hidden.
            if latest and not latest.is_final and latest.violation.tick < tick:
                self._latest[name] = latest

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
        # In the assignment's design, a replica keeps a write that the others have refused.
        forbids_dirty_reads = is_final and not _has_design_of_assignment(self._scenario)
        if forbids_dirty_reads and (dirty_read := find_dirty_read(self._evidence(tick))):
            yield dirty_read

    def find_missed_deadline(self, summary: PropertySummary) -> Violation | None:
        """Return the first violation of a property that can recover, unless it was exempt then."""
        first = self._find_first(summary)
        return first if first and not first.excuse else None

    def was_first_exempt(self, summary: PropertySummary) -> bool:
        """Return whether a property that can recover had an exemption at its first violation."""
        first = self._find_first(summary)
        return bool(first and first.excuse)

    def _find_first(self, summary: PropertySummary) -> Violation | None:
        name = summary.name
        first = summary.violated_at
        if first is None or name not in RECOVERING_PROPERTIES:
            return None
        if name not in self._first_violations:
            run = self._evidence(first + 1)
            found = (
                violation
                for earlier in check_events(self._scenario, run.events)
                if earlier.name == name and not earlier.kept
                for violation in self._examine(Violation.of(earlier, first), first + 1)
            )
            self._first_violations[name] = next(found, None)
        return self._first_violations[name]

    def _violations_of(self, summary: PropertySummary, tick: int) -> list[Violation]:
        if summary.name == "replicas" and self._has_no_missing_copy(tick):
            return []
        # A new fault moves the deadline, but it must not hide that the last one was missed.
        if missed := self.find_missed_deadline(summary):
            return [replace(missed, text=f"At tick {missed.tick}, {as_clause(missed.text)}")]
        if summary.kept or summary.violated_at is None:
            return []
        first = self._find_first(summary)
        if first and self._is_new_group_forming(first, tick):
            return [first]
        violation = Violation.of(summary, summary.violated_at)
        is_final = tick >= self._scenario.ticks
        inputs = violation, is_final, self._summarize_history(summary.name, tick)
        latest = self._latest.get(summary.name)
        if latest is None or latest[:-1] != inputs:
            found = self._examine(violation, tick)
            # Looking behind an exempt key takes many replays, so it waits for the end. Until then
            # the exempt key itself keeps the result from being "survived".
            most = None if is_final or summary.name == "accuracy" else 1
            latest = _Examined(*inputs, list(islice(found, most)))
            self._latest[summary.name] = latest
        return latest.violations

    def _has_no_missing_copy(self, tick: int) -> bool:
        """Return whether a student's store lacks no copy, as far as its peers show their copies.

        The assignment allows spare copies, and sets no deadline for a repair that is over.
        """
        copies = self._record.copies_before(tick)
        is_complete = copies.has_keys and not copies.incomplete
        return self._follows_assignment and (is_complete or copies.is_hidden)

    def _is_new_group_forming(self, first: Violation, tick: int) -> bool:
        """Return whether a deadline passed without a group, and a new group still has time."""
        if first.excuse_name != "no-member":
            return False
        earlier = max(first.tick + 1, tick - recovery_limits(self._scenario).members)
        return self._evidence(earlier).group.is_gone

    def _summarize_history(self, name: str, tick: int) -> object:
        """Return a value that changes with each event that can change an exemption for `name`."""
        record = self._record
        if name == "accuracy":
            return bisect_left(record.removals, tick)
        if name == "consistency":
            return self._has_invented_read(tick)
        if name in RECOVERING_PROPERTIES:
            return count_before(record.outline, tick), record.copies_before(tick)
        return None  # The exemption of a past answer depends only on earlier events.

    def _has_invented_read(self, tick: int) -> bool:
        operations = self._record.operations
        if self._first_invented is None:
            new = operations[self._searched_operations :]
            self._first_invented = next(self._invented.search(new), None)
            self._searched_operations = len(operations)
        return self._first_invented is not None and self._first_invented.tick < tick

    def _examine(self, violation: Violation, tick: int) -> Iterator[Violation]:
        exemptions = list_exemptions(self._record, violation.tick + 1)
        if violation.property == "accuracy":
            faults = self._evidence_on_removals(tick)
            if self._hides_no_removal(violation, faults, exemptions, tick):
                return iter([with_exemption(violation, faults, exemptions)])
        run = self._evidence(tick)
        copies = self._record.copies_before(tick)
        if violation.property == "replicas" and copies.has_keys and self._follows_assignment:
            return examine_missing_copies(violation, run, copies)
        found = with_hidden_violations(violation, run, exemptions)
        return (exempt_outdated_answer(entry, run) for entry in found)

    def _hides_no_removal(
        self, first: Violation, run: Evidence, exemptions: Sequence[str], tick: int
    ) -> bool:
        """Return whether all removals of running peers from the `first` one to `tick` are exempt.

        Later events cannot take such an exemption back, so each removal is examined once.
        """
        since = max(first.tick, self._exempt_until[bisect_right(self._exempt_until, tick) - 1])
        while_down = self._record.removals_of
        events = self._record.events
        for event in events[count_before(events, since) : count_before(events, tick)]:
            if type(event) is not MembersRemoved:
                continue
            members = non_exempt_removals(event, run, exemptions).members
            if any(event.tick not in while_down.get(member, ()) for member in members):
                return False
        insort(self._exempt_until, tick)
        return True

    def _evidence_on_removals(self, tick: int) -> Evidence:
        if self._scenario.membership == "NODE":  # Such a peer may copy the removals of others.
            return self._evidence(tick)
        outline = self._record.outline
        return Evidence(self._scenario, outline[: count_before(outline, tick)])

    def _evidence(self, tick: int) -> Evidence:
        events = self._record.events
        return Evidence(self._scenario, events[: count_before(events, tick)])
