"""Answer the question "Did the system survive?" for one run, at any of its ticks.

The first of these rules that applies gives the result:

1. A violation has no exemption: "broken".
2. A client or data was harmed, and a limit explains it: "beyond_limits".
3. Something is not explained, not checked or not recovered yet: "unchecked".
4. Otherwise: "survived".

The course's tests leave some clients without an answer on purpose. That does not count as harm.

The answer is "unchecked" in these cases:

- No fault has taken effect.
- A split, cut or pause is still active, or the peers still have time to recover.
- The run has not checked enough. For example, no client has used the store since the fault.
- An operation got no answer. No guarantee forbids this, but no limit explains it either.
- A key has vanished from the store without a crash or a delete.
- A store keeps its keys where we cannot see them, so they may be lost.
- A student's peers do not recover after one of them has started while the introducer was down.
- A live peer was removed during a fault that did not cut it off for `T_CLEANUP` ticks, such as
  message loss. The detector may be too hasty, or only unlucky.
- A guarantee is violated in a run with more than `MAX_EVENTS` events.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property

from msgspec.structs import replace

from ringscope.faults.peers import Crash
from ringscope.history.incidents import Incident
from ringscope.history.properties import PropertySummary, assumptions
from ringscope.phrasing import join_words, peer_set, verb
from ringscope.scenario import Scenario
from ringscope.tolerance.assignment import find_required_replicas, find_start_without_introducer
from ringscope.tolerance.excuses.table import OUTSIDE, REASONS, RECOVERING_PROPERTIES
from ringscope.tolerance.record import MAX_EVENTS, RunRecord, count_before
from ringscope.tolerance.recovery import Doubt, find_early_removal, list_doubts
from ringscope.tolerance.report import ToleranceReport
from ringscope.tolerance.run_blame import RunBlame
from ringscope.tolerance.unanswered import Limit, Unanswered
from ringscope.tolerance.violation import Violation
from ringscope.tolerance.wording import as_clause, describe_survival, name_faults

#: What an exempt violation of each property means for the user. `{key}` is its key.
_HARM = {
    "consistency": "a client got a wrong answer about {key}",
    "durability": "a write to {key} was lost",
    "replicas": "some copies of {key} are not restored",
    "progress": "an operation on {key} did not succeed",
    "completeness": "the member lists stay wrong",
    "agreement": "the member lists stay different",
}
#: These exemptions only postpone the recovery: a fault can still end, and a group can form again.
_TEMPORARY = ("active-fault", "no-member")


class ToleranceJudge:
    """Decides whether the peers of a run have survived. Pass `observers` to the run."""

    def __init__(self, scenario: Scenario, *, is_course_test: bool) -> None:
        self._record = RunRecord(scenario, is_course_test=is_course_test)
        self.observers = self._record.observers
        self._blame = RunBlame(self._record)

    def has_added_fault(self, tick: int) -> bool:
        """Return whether a user has added a fault to the scenario's own before `tick`."""
        return count_before(self._record.added, tick) > 0

    def report(self, properties: Sequence[PropertySummary], tick: int) -> ToleranceReport:
        """Return the answer after `tick` ticks, given the state of the `properties` then."""
        if replicas := find_required_replicas(self._record, tick):
            properties = [*properties, replicas]
        return _Assessment(self._record, self._blame, properties, tick).report()


class _Assessment:
    """The state of a run after `tick` ticks, from which `report` computes the answer."""

    def __init__(
        self, record: RunRecord, blame: RunBlame, properties: Sequence[PropertySummary], tick: int
    ) -> None:
        self._record, self._blame, self._properties, self._tick = record, blame, properties, tick
        self._faults, self._copies = record.faults_before(tick), record.copies_before(tick)
        self._added = record.added[: count_before(record.added, tick)]
        unanswered = record.unanswered[: count_before(record.unanswered, tick)]
        self._unanswered = [entry for entry in unanswered if not entry.is_scripted]
        violations = sorted(blame.violations(properties, tick), key=lambda found: found.tick)
        self._bugs = [violation for violation in violations if not violation.excuse]
        self._exempt = [violation for violation in violations if violation.excuse]
        self._exempt_names = {violation.property for violation in self._exempt}
        violated = {summary.name for summary in properties if not summary.kept}
        # This is the case if a student's C++ only keeps spare copies, which harm nobody.
        if record.is_complete(tick) and "replicas" in violated - {v.property for v in violations}:
            self._exempt_names.add("replicas")
            self._properties = [summary for summary in properties if summary.name != "replicas"]

    def report(self) -> ToleranceReport:
        """Return whether the peers have survived so far, with the evidence."""
        names = self._exempt_names - {bug.property for bug in self._bugs}
        report = (
            self._find_bug()
            or self._find_unexamined()
            or next(self._list_harm(), None)
            or self._find_unexplained()
            or next(map(self._unchecked, self._list_doubts()), None)
            or self._survived()
        )
        # These were violated for a while, but only as long as a fault explained it.
        names |= {
            summary.name
            for summary in self._properties
            if summary.kept and self._blame.was_first_exempt(summary)
        }
        return replace(report, exempt=tuple(sorted(names)))

    # --- the faults that the answer is about ------------------------------------------------------

    @cached_property
    def _incidents(self) -> list[Incident]:
        """The effects of the faults that the user added, or of all faults if there are none."""
        added, faults = {*self._added}, self._faults
        # The course's driver merges the crashes of a tick, so they may name another crash's line.
        named = {incident.action for incident in faults.incidents.all}
        merged = {fault.tick for fault in added - named if isinstance(fault, Crash)}
        return [
            incident
            for incident in faults.incidents.all
            if incident.action is not None and incident.action not in faults.unstruck
            if not added or incident.action in added or incident.began in merged
        ]

    def _name_faults(self) -> str:
        return f"{'your' if self._added else 'the'} {name_faults(self._incidents)}"

    def _headline(self, words: str, tick: int | None = None) -> str:
        """Return `words` with the faults. `tick` is the time of a problem, which may be earlier."""
        if not self._incidents:
            return words
        is_earlier = tick is not None and tick < self._incidents[0].began
        return f"{words} {'before' if is_earlier else 'after'} {self._name_faults()}"

    # --- broken -----------------------------------------------------------------------------------

    def _find_bug(self) -> ToleranceReport | None:
        if not self._bugs:
            return None
        bug = self._bugs[0]
        if start := find_start_without_introducer(self._record, self._tick):
            may_follow = (*RECOVERING_PROPERTIES, "progress")
            others = [b for b in self._bugs if b.tick < start.began or b.property not in may_follow]
            if not others:
                text = (
                    f"{bug.property} is violated, but that may be no bug. The introducer was down "
                    f"when peer {start.peer} tried to join, and the assignment does not require "
                    "you to handle this."
                )
                return _about(bug, self._unchecked(Doubt(text)))
            bug = others[0]
        evidence = f"this is a bug, because the faults were within the limits. {bug.text}"
        return _about(bug, ToleranceReport("broken", self._headline("Broken", bug.tick), evidence))

    # --- beyond the limits ------------------------------------------------------------------------

    def _list_harm(self) -> Iterator[ToleranceReport]:
        for violation in sorted(self._exempt, key=lambda found: found.key is None):
            if violation.property in _HARM and violation.excuse_name not in _TEMPORARY:
                key = f"key {violation.key}" if violation.key else "the data"
                limit = Limit(violation.excuse_name, REASONS[violation.excuse_name])
                harm = _HARM[violation.property].format(key=key)
                yield _about(violation, self._beyond(harm, limit, violation.tick))
        # A write that is on fewer disks may have been confirmed too early.
        quorum = self._record.scenario.write_quorum
        by_name = {summary.name: summary for summary in self._properties}
        for summary in self._properties:
            if summary.kind == "outside" and summary.name != assumptions.NAME:
                limit = Limit(OUTSIDE, as_clause(by_name[assumptions.NAME].text).rstrip("."))
                report = self._beyond(f"the guarantee “{summary.name}” does not hold", limit)
            elif summary.kind == "missing-write" and len(summary.peers) >= quorum:
                crashed = f"{peer_set(summary.peers)} {verb(len(summary.peers), 'is', 'are')} down"
                limit = Limit("lost-replicas", f"{REASONS['lost-replicas']} ({crashed})")
                report = self._beyond(f"no running peer has key {summary.key}", limit)
            else:
                continue
            yield replace(report, guarantee=summary.name, key=summary.key)
        if self._copies.lost and self._copies.is_lost_in_crash:
            limit = Limit("lost-holders", REASONS["lost-holders"])
            report = self._beyond(f"no running peer has key {self._copies.lost}", limit)
            yield replace(report, key=self._copies.lost)
        for entry in self._unanswered:
            if entry.limit:
                harm = self._describe_unanswered(entry)
                yield _about_operation(entry, self._beyond(harm, entry.limit, entry.tick))

    def _beyond(self, harm: str, limit: Limit, tick: int | None = None) -> ToleranceReport:
        headline = self._headline("Beyond the limits", tick)
        evidence = f"{harm}. This is expected, because {limit.clause}."
        if (
            limit.name == "left-or-returned"
        ):  # Correct stabilisation usually handles this case, too.
            evidence = (
                f"{harm}. This may be a bug, but the assignment does not require you to handle a "
                "peer that leaves, joins or comes back."
            )
        return ToleranceReport("beyond_limits", headline, evidence, limit.name)

    def _describe_unanswered(self, entry: Unanswered) -> str:
        asked, peer = entry.operation.asked, entry.operation.coordinator
        text = f"“{asked}” through peer {peer} got no answer at tick {entry.tick}"
        count = len(self._unanswered)
        return f"{text} (one of {count:,} such operations)" if count > 1 else text

    # --- unchecked --------------------------------------------------------------------------------

    def _find_unexamined(self) -> ToleranceReport | None:
        if self._record.is_complete(self._tick):
            return None
        for summary in self._properties:
            if not summary.kept:
                text = (
                    f"{summary.name} is violated, but the run is too large to find out whether the "
                    f"faults explain it (over {MAX_EVENTS:,} events). Use fewer peers or keys."
                )
                return self._unchecked(Doubt(text, summary.name))
        return None

    def _find_unexplained(self) -> ToleranceReport | None:
        if not self._unanswered:
            return None
        entry = self._unanswered[0]
        text = f"{self._describe_unanswered(entry)}, for no known reason."
        if self._record.scenario.code and entry.operation.replicas:
            text += " This may be a bug, because a quorum of its replicas was reachable."
            text += " If your code only answers later, raise OPERATION_TIMEOUT in the scenario."
        return _about_operation(entry, self._unchecked(Doubt(text), entry.tick))

    def _list_doubts(self) -> Iterator[Doubt]:
        if not self._incidents:
            lines = join_words((fault.text for fault in self._added), 3)
            yield Doubt(f"{lines} had no effect." if lines else "no fault has taken effect.")
        if key := self._copies.lost:
            yield Doubt(f"key {key} is in no peer's store any more. This may be a bug.")
        yield from list_doubts(self._record, self._properties, self._tick)
        removals = (found for found in self._exempt if found.property == "accuracy")
        yield from filter(None, (find_early_removal(found, self._faults) for found in removals))
        if self._copies.is_hidden:
            table = "ht" if self._record.scenario.capabilities.kind == "C++" else "self.store"
            yield Doubt(
                f"Ringscope cannot tell whether keys were lost, because they are not in {table}.",
                "replicas",
            )

    def _unchecked(self, doubt: Doubt, tick: int | None = None) -> ToleranceReport:
        is_open = doubt.is_recovering and self._tick < self._record.scenario.ticks
        headline = self._headline("Not decided yet" if is_open else "Not decided", tick)
        if not self._incidents:
            headline = "Fault tolerance was not tested"
        is_cut_short = doubt.is_recovering and not is_open
        return ToleranceReport(
            "unchecked",
            headline,
            f"the run has ended, but {doubt.text}" if is_cut_short else doubt.text,
            guarantee=doubt.guarantee,
            is_recovering=doubt.is_recovering,
        )

    # --- survived ---------------------------------------------------------------------------------

    def _survived(self) -> ToleranceReport:
        properties, exempt = self._properties, self._exempt_names
        clauses = describe_survival(self._record, self._incidents, properties, exempt, self._tick)
        evidence = f"{', '.join(clauses) or 'all checked guarantees hold'}."
        if late := next(filter(None, map(self._blame.find_missed_deadline, properties)), None):
            evidence += f" But recovery was slow: {late.property} was due by tick {late.tick - 1}."
        is_active = any(entry.fault and entry.ended is None for entry in self._incidents)
        headline = f"Survived {self._name_faults()}{' so far' if is_active else ''}"
        return ToleranceReport("survived", headline, evidence)


def _about(violation: Violation, report: ToleranceReport) -> ToleranceReport:
    return replace(
        report,
        guarantee=violation.property,
        tick=violation.tick,
        key=violation.key,
        transaction=violation.transaction,
    )


def _about_operation(entry: Unanswered, report: ToleranceReport) -> ToleranceReport:
    operation = entry.operation
    return replace(report, tick=entry.tick, key=operation.key, transaction=operation.transaction)
