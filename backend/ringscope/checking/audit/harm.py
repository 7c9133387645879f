"""Collect the harm that a run shows in a period: violations, damaged keys and missing answers."""

from collections.abc import Container, Iterator, Sequence
from functools import cached_property

from ringscope.checking.audit.assignment import (
    find_required_replicas,
    find_small_ring,
    find_start_without_introducer,
    follows_assignment,
)
from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.computed_values import may_compute_values
from ringscope.checking.audit.episodes import STATE_PROPERTIES
from ringscope.checking.audit.exemptions.table import OUTSIDE, RECOVERING_PROPERTIES
from ringscope.checking.audit.finding import (
    AUDIT_ERROR,
    DAMAGED_KEYS,
    HARM,
    TEST_TIMEOUTS,
    TIMEOUTS,
    UNHELD_KEYS,
    Finding,
    describe_harm,
    limit_of,
)
from ringscope.checking.audit.key_audit import Audit
from ringscope.checking.audit.record import MAX_EVENTS, count_before
from ringscope.checking.audit.report import rank_of
from ringscope.checking.audit.unanswered import RECENT_FAULT, Limit, Unanswered
from ringscope.checking.audit.violation import Violation
from ringscope.checking.audit.wording import (
    as_clause,
    count_missing_answers,
    describe_damage,
    describe_missing_answer,
)
from ringscope.checking.history.damage import list_damaged_keys
from ringscope.checking.properties import PropertySummary, assumptions
from ringscope.events import NodeFailed, OperationStarted
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import as_sentence, peer_set, pluralize, verb

#: These exemptions only postpone the recovery: a fault can still end, and a group can form again.
_TEMPORARY = ("active-fault", "no-member")
#: With these exemptions, the member lists of a student's peers may stay wrong for good.
_DIVIDING = ("removed-for-good", "left-or-returned")
#: The limits that are situations outside the course's assignment.
_OUTSIDE_ASSIGNMENT = (
    "split", "missed-write", "racing-clients",
    "replicas-disagree", "removed-for-good", "left-or-returned",
    "no-introducer", "lost-holders",
)  # fmt: skip
#: The kinds of harm that a store cannot avoid if its ring is too small.
_NEED_FULL_RING = (
    DAMAGED_KEYS, AUDIT_ERROR, "code", "consistency", "durability", "progress", "replicas",
)  # fmt: skip


class Period:
    """The ticks of a run from `since` to just before `tick`.

    Args:
        since: The first tick of an episode, or None for the whole run.
        audit: The latest audit of the period, or None if there is none yet.
        properties: The state of the properties at the end of the period, if the caller has it.
        planned: The transactions of the course's test that also time out without the user's faults.
    """

    def __init__(
        self,
        run: CheckedRun,
        since: int | None,
        tick: int,
        audit: Audit | None,
        properties: Sequence[PropertySummary] | None = None,
        planned: Container[int] = (),
    ) -> None:
        self._planned = planned
        self.run = run
        self.since = since
        self.tick = tick
        self.audit = audit
        self.properties = list(run.properties_at(tick) if properties is None else properties)
        if replicas := find_required_replicas(run.record, tick):
            self.properties.append(replicas)

    @cached_property
    def violations(self) -> list[Violation]:
        """The violations in the whole run so far, with their exemptions, in order of time."""
        violations = self.run.blame.violations(self.properties, self.tick)
        return sorted(violations, key=lambda violation: violation.tick)

    @cached_property
    def exempt_names(self) -> set[str]:
        """The violated properties for which the peers are not to blame, in the whole run so far."""
        names = {violation.property for violation in self.violations if violation.excuse}
        for summary in self.properties:
            # Such a property was violated for a while, but only as long as a fault explained it.
            if summary.kept and self.run.blame.was_first_exempt(summary):
                names.add(summary.name)
            # Without a violation, a student's C++ only keeps spare copies, which harm nobody.
            is_misplaced = summary.name == "replicas" and not summary.kept
            if is_misplaced and self.run.record.is_complete(self.tick):
                names.add(summary.name)
        # Only the findings tell which violations without an exemption are outside the assignment.
        names.update(found.property for found in self.violations if found.property != "code")
        counted = (found for found in self.findings if found.result != "beyond_limits")
        return names - {found.guarantee for found in counted if not found.timeouts}

    @cached_property
    def findings(self) -> list[Finding]:
        """All harm, the worst first. A bug counts even if it has shown before the period."""
        findings = [
            *self._list_violations(),
            *self._list_damage(),
            *self._list_unexamined(),
            *self._list_outside(),
            *self._list_unheld_keys(),
            *self._list_timeouts(),
        ]
        findings = [self._allow_for_assignment(finding) for finding in findings]
        findings = [finding for finding in findings if not self._is_slow_in_test(finding)]
        findings = [self._name_assignment(self._test_limit(finding)) for finding in findings]
        return sorted(findings, key=lambda finding: rank_of(finding.result))

    @cached_property
    def unanswered(self) -> list[Unanswered]:
        """All operations that have ended without an answer in the period, even the planned ones."""
        entries = self.run.record.unanswered
        return entries[count_before(entries, self.since or 0) : count_before(entries, self.tick)]

    def count_missing_answers(self) -> str:
        """Return a clause that counts the `unanswered` operations. There must be some."""
        return count_missing_answers(self.unanswered, self.since or 0, self.tick - 1)

    def find_exact_limit(self, finding: Finding) -> Limit | None:
        """Return the limit of `finding`. That of a timeout may need a replay."""
        if finding.limit == RECENT_FAULT and finding.timeouts:
            return self.run.measure_limit(finding.timeouts[0]) or finding.limit
        return finding.limit

    def without(self, faults: Sequence[Fault]) -> "Period":
        """Return the same period of the run without `faults`."""
        control = self.run.control(faults, self.tick)
        audit = None
        if self.audit and (self.audit.damage or self.audit.wrong_answers or self.audit.error):
            audit = control.audit(self.audit.tick)
        return Period(control, self.since, self.tick, audit)

    def includes(self, tick: int) -> bool:
        """Return whether `tick` is not before the period."""
        return tick >= (self.since or 0)

    def _list_violations(self) -> Iterator[Finding]:
        yield from (Finding.of(found) for found in self.violations if not found.excuse)
        exempt = [violation for violation in self.violations if violation.excuse]
        if self.audit and self.since is not None:
            # A property reports only its first wrong answer, which may be before this period.
            exempt += [answer for answer in self.audit.wrong_answers if answer.excuse]
        for violation in sorted(exempt, key=lambda found: found.key is None):
            is_current = violation.property in STATE_PROPERTIES or self.includes(violation.tick)
            is_harm = violation.property in HARM and violation.excuse_name not in _TEMPORARY
            if is_current and is_harm:
                yield Finding.of(violation)

    def _list_damage(self) -> Iterator[Finding]:
        audit = self.audit
        if audit is None:
            return
        if may_compute_values(self.run.scenario):
            # No property checks this node's answers, so the audit has listed the invented ones.
            yield from map(Finding.of, audit.wrong_answers[:1])
        if audit.error:
            text = (
                f"The code had an error while a copy of the run read all keys. {audit.error.text}"
            )
            yield Finding(AUDIT_ERROR, "broken", text, guarantee="code", tick=audit.tick - 1)
        damage = audit.damage
        if damage is None:
            return
        outside = self._find_outside_limit()
        if outside and not damage.is_invented:
            damage = damage._replace(result="beyond_limits", limit=outside)
        counts = describe_damage(audit.keys, damage.key, audit.damaged.get(damage.key or "", ""))
        text = f"{counts}. {damage.text}".rstrip()
        cases = len(audit.damaged)
        is_unreadable = audit.keys.unanswered == cases
        yield damage._replace(
            text=text, tick=audit.tick - 1, cases=cases, is_unreadable=is_unreadable
        )

    def _list_unexamined(self) -> Iterator[Finding]:
        if self.run.record.is_complete(self.tick):
            return
        for summary in self.properties:
            if not summary.kept:
                text = (
                    f"The guarantee “{summary.name}” is violated. The run has over "
                    f"{MAX_EVENTS:,} events, which is too many to find out whether it applies."
                )
                yield Finding(summary.name, "unchecked", text, guarantee=summary.name)

    def _find_outside_limit(self) -> Limit | None:
        for summary in self.properties:
            if summary.name == assumptions.NAME:
                return Limit(OUTSIDE, as_clause(summary.text).rstrip("."))
        return None

    def _list_outside(self) -> Iterator[Finding]:
        for summary in self.properties:
            name = summary.name
            if summary.kind == "outside" and name != assumptions.NAME:
                text = f"The guarantee “{name}” does not hold."
                limit = self._find_outside_limit()
                yield Finding(name, "beyond_limits", text, limit, name, key=summary.key)

    def _list_unheld_keys(self) -> Iterator[Finding]:
        """Report keys that went down with their peers. That shows at once, before any audit."""
        if self.audit and self.audit.tick == self.tick and self.audit.is_clean:
            return
        # A write that is on fewer disks may have been confirmed too early.
        quorum = self.run.scenario.write_quorum
        for summary in self.properties:
            if summary.kind == "missing-write" and len(summary.peers) >= quorum:
                crashed = f"{peer_set(summary.peers)} {verb(len(summary.peers), 'is', 'are')} down"
                limit = Limit(
                    "lost-replicas", f"{limit_of('lost-replicas', summary.key).clause} ({crashed})"
                )
                yield self._describe_unheld(summary.key, limit)._replace(guarantee=summary.name)
        copies = self.run.record.copies_before(self.tick)
        if copies.lost and copies.is_lost_in_crash:
            yield self._describe_unheld(copies.lost, limit_of("lost-holders", copies.lost))

    def _describe_unheld(self, key: str | None, limit: Limit) -> Finding:
        changes = self.run.record.damage_before(self.tick)
        kind = list_damaged_keys(changes, self.tick).get(key or "")
        text = f"No running peer has the last write to key {key}."
        if kind == "unheld":
            last = next(change for change in reversed(changes) if change.kind == kind)
            keys = f"{last.count:,} of {pluralize(last.total, 'key')}"
            text = f"{keys} {verb(last.count, 'is', 'are')} on no running peer (see key {key})."
        return Finding(UNHELD_KEYS, "beyond_limits", text, limit, key=key)

    def _list_timeouts(self) -> Iterator[Finding]:
        record = self.run.record
        timeouts = self.unanswered
        if self.since is None:
            # An episode keeps these, to see whether its faults have increased their number.
            timeouts = [
                entry for entry in timeouts if entry.is_due_to_added or not entry.is_scripted
            ]
            timeouts = [
                entry for entry in timeouts if entry.operation.transaction not in self._planned
            ]
        timeouts = [entry for entry in timeouts if not _is_lost_in_test_crash(entry)]
        timeouts = [self._with_ring_limit(entry) for entry in timeouts]
        timeouts = [
            entry for entry in timeouts if entry.limit or not self._is_late_in_test(entry.operation)
        ]
        by_kind: dict[str, list[Unanswered]] = {}
        for entry in sorted(timeouts, key=_rank_as_example):
            kind = TEST_TIMEOUTS if record.is_of_test(entry.operation) else TIMEOUTS
            by_kind.setdefault(kind, []).append(entry)
        for kind, entries in by_kind.items():
            yield self.describe_timeouts(kind, entries)

    def _with_ring_limit(self, entry: Unanswered) -> Unanswered:
        if entry.limit:
            return entry
        return entry._replace(limit=find_small_ring(self.run.record, entry.tick, entry.operation))

    def _find_late_tick(self, operation: OperationStarted) -> int | None:
        tick = self.run.record.late_answers.get(operation.transaction)
        return tick if tick is not None and tick < self.tick else None

    def _is_late_in_test(self, operation: OperationStarted) -> bool:
        """Return whether the test's own `operation` is answered late, also without added faults.

        The course's rules check such an answer, as they do in the unchanged test.
        """
        record = self.run.record
        if not record.is_of_test(operation) or self._find_late_tick(operation) is None:
            return False
        added = self.run.list_removable_faults(self.tick)
        control = self.run.control(added, self.tick).record if added else record
        identity = operation.tick, operation.kind, operation.key
        others = (entry.operation for entry in control.unanswered)
        return any(
            (other.tick, other.kind, other.key) == identity
            for other in others
            if other.transaction in control.late_answers
        )

    def describe_timeouts(self, kind: str, entries: Sequence[Unanswered]) -> Finding:
        """Return one finding for all `entries`, with the first of them as its example."""
        example = entries[0]
        operation = example.operation
        text = describe_missing_answer(example, self._find_late_tick(operation))
        if len(entries) > 1:
            text += f" {as_sentence(self.count_missing_answers())}"
        return Finding(
            kind,
            "beyond_limits" if example.limit else "unchecked",
            text,
            example.limit,
            tick=example.tick,
            key=operation.key,
            transaction=operation.transaction,
            cases=len(entries),
            timeouts=tuple(entries),
        )

    def _test_limit(self, finding: Finding) -> Finding:
        """Call `finding` a bug despite its limit, if a simpler run has as much harm from a bug.

        A limit says only that the faults may have done the harm.
        """
        may_be_bug = finding.result == "beyond_limits" and self.run.scenario.code is not None
        if not may_be_bug or finding.timeouts or not finding.is_measured:
            return finding
        for other in self._bugs_with_fewer_faults:
            if other.kind == finding.kind and other.cases >= finding.cases:
                return finding._replace(result="broken", limit=None, guarantee=other.guarantee)
        return finding

    @cached_property
    def _bugs_with_fewer_faults(self) -> list[Finding]:
        faults = self.run.list_removable_faults(self.tick)
        # Code that was stopped for taking too long would take as long in the control.
        if not faults or self.run.record.was_stopped(self.tick):
            return []
        return [found for found in self.without(faults).findings if found.result == "broken"]

    def _allow_for_assignment(self, finding: Finding) -> Finding:
        """Do not call it a bug if it follows a situation that the assignment does not have."""
        if finding.result != "broken":
            return finding
        limit = (
            self._find_small_ring(finding)
            or self._find_missing_introducer(finding)
            or self._find_divided_group(finding)
            or self._find_restarted_member(finding)
        )
        if limit is None:
            return self._allow_for_late_answer(finding)
        text = finding.text
        if finding.kind in (*RECOVERING_PROPERTIES, "progress"):
            # The property's own text says what the peers should have done.
            text = f"The guarantee “{finding.kind}” is violated."
            if finding.kind in HARM:
                text = describe_harm(finding.kind, finding.key)
        return finding._replace(result="beyond_limits", text=text, limit=limit)

    def _name_assignment(self, finding: Finding) -> Finding:
        limit = finding.limit
        if limit and limit.name in _OUTSIDE_ASSIGNMENT and follows_assignment(self.run.record):
            clause = f"{limit.clause}, which the assignment does not require you to handle"
            return finding._replace(limit=Limit(limit.name, clause))
        return finding

    def _allow_for_late_answer(self, finding: Finding) -> Finding:
        """Do not call it a bug if C++ has missed our timeout, but answers within the course's."""
        entry = self._find_unanswered(finding)
        if entry is None or entry.logged or self.run.scenario.capabilities.kind != "C++":
            return finding
        late = self.run.find_late_answer(entry.operation.transaction, entry.tick)
        if late is None:
            return finding
        text = describe_missing_answer(entry._replace(line=late.line), late.tick)
        return finding._replace(result="unchecked", text=text, is_only_slow=True)

    def _is_slow_in_test(self, finding: Finding) -> bool:
        entry = self._find_unanswered(finding) if finding.is_only_slow else None
        return entry is not None and self._is_late_in_test(entry.operation)

    def _find_unanswered(self, finding: Finding) -> Unanswered | None:
        """Return the operation that a violation of progress names, if `finding` is one."""
        if finding.kind == "progress":
            for entry in self.run.record.unanswered:
                if entry.operation.transaction == finding.transaction:
                    return entry
        return None

    def _find_small_ring(self, finding: Finding) -> Limit | None:
        if finding.kind not in _NEED_FULL_RING or finding.is_invented or finding.tick is None:
            return None
        record = self.run.record
        if finding.kind == "code":
            error = self._first_error
            # The membership protocol has to work in a group of any size.
            if error is None or error.limit or error.file.startswith("MP1Node"):
                return None
            return find_small_ring(record, error.tick, error)
        if finding.kind == AUDIT_ERROR and self.audit:
            return self.audit.error_limit
        entry = self._find_unanswered(finding)
        return find_small_ring(record, finding.tick, entry.operation if entry else None)

    def _find_missing_introducer(self, finding: Finding) -> Limit | None:
        needs_group = finding.guarantee in (*RECOVERING_PROPERTIES, "progress")
        if not (needs_group or finding.kind == AUDIT_ERROR):
            return None
        start = find_start_without_introducer(self.run.record, self.tick)
        if start is None or (finding.tick or 0) < start.began:
            return None
        if start.peer == INTRODUCER:
            return Limit("no-introducer", "the introducer had restarted")
        return Limit("no-introducer", f"the introducer was down when peer {start.peer} started")

    def _find_divided_group(self, finding: Finding) -> Limit | None:
        if finding.kind not in ("accuracy", AUDIT_ERROR):
            return None
        exempt = [violation for violation in self.violations if violation.excuse]
        is_divided = any(
            violation.property == "completeness" and violation.excuse_name in _DIVIDING
            for violation in exempt
        )
        removals = (violation.tick for violation in exempt if violation.property == "accuracy")
        is_later = finding.kind == AUDIT_ERROR or any(t < (finding.tick or 0) for t in removals)
        if is_divided and is_later:
            return limit_of("removed-for-good")
        return None

    def _find_restarted_member(self, finding: Finding) -> Limit | None:
        # The assignment has no restart. A restarted peer counts its heartbeats from zero, so the
        # others may ignore it, and it may then remove them. Its store starts without any ring.
        record = self.run.record
        if not follows_assignment(record):
            return None
        incidents = record.faults_before(self.tick).incidents
        for peer in self._list_peers_of(finding):
            if incidents.last(peer, finding.tick or 0, "returned"):
                return Limit("left-or-returned", f"peer {peer} had restarted")
        return None

    def _list_peers_of(self, finding: Finding) -> Iterator[int]:
        """Yield the peers that a crash of the code, or a wrong member list, is about."""
        record = self.run.record
        if finding.kind == "code" and (error := self._first_error):
            yield error.peer
        elif finding.kind == "agreement":  # The lists may differ about any peer.
            yield from range(1, record.scenario.peers + 1)
        elif finding.kind in ("accuracy", "completeness"):
            for violation in self.violations:
                if violation.property == finding.kind and not violation.excuse:
                    yield from violation.peers

    @property
    def _first_error(self) -> NodeFailed | None:
        return next((event for event in self.run.record.outline if type(event) is NodeFailed), None)


def _is_lost_in_test_crash(timeout: Unanswered) -> bool:
    """Return whether the test crashed the coordinator of its own operation.

    The number of such operations is random, so it says nothing about the user's faults.
    """
    is_coordinator_down = timeout.limit is not None and timeout.limit.name == "coordinator-down"
    return is_coordinator_down and timeout.is_scripted and not timeout.is_due_to_added


def _rank_as_example(timeout: Unanswered) -> tuple[bool, ...]:
    """Prefer a timeout that the user's faults explain, then an unplanned one with a reason."""
    has_no_reason = timeout.limit is None
    return (
        not timeout.is_due_to_added,
        timeout.is_scripted,
        has_no_reason,
        timeout.is_due_to_scenario,
    )
