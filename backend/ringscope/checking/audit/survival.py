"""Decide whether a period without harm has enough evidence for "Survived", and list it.

The evidence is not enough in these cases:

- A split, cut or pause is still active, or the peers still have time to recover.
- The audit could not check some keys, or has seen a corrupt copy or a peer that does not answer.
- The run has not checked the guarantees that show a recovery.
- A live peer was removed during a fault that did not cut it off for `T_CLEANUP` ticks, such as
  message loss. The detector may be too hasty, or only unlucky.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from ringscope.checking.audit.assignment import follows_assignment
from ringscope.checking.audit.episodes import STATE_PROPERTIES
from ringscope.checking.audit.final_reads import find_read
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.recovery import (
    Doubt,
    find_early_removal,
    list_active_faults,
    list_doubts,
    list_missing_evidence,
    list_unsettled,
)
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.audit.wording import as_clause
from ringscope.checking.history.incidents import Incident
from ringscope.checking.properties import PropertySummary, assumptions
from ringscope.checking.properties.fault_free import find_fault_free_start
from ringscope.support.phrasing import pluralize, verb

#: The properties about what clients get. An audit and the findings give the same information.
_OF_ANSWERS = ("consistency", "progress", "durability")
#: The properties that can show that a node works, although the audit cannot check its values.
_OF_COMPUTED_VALUES = ("convergence", "invariant", "eventually")
#: What each property shows if it holds, in the order in which the evidence lists them.
_HOLDING = {
    "convergence": "all copies equal",
    "consistency": "no wrong answer",
    "invariant": "invariants hold",
    "eventually": "liveness conditions hold",
    "detection": "crashes detected in time",
}


class Survival:
    """The evidence that the peers have survived `incidents`, which happened in `period`.

    Args:
        settled: The part of `period` until its effects had shown, or None to ask whether the
            peers have recovered from all faults of the run.
    """

    def __init__(
        self, period: Period, incidents: Sequence[Incident], settled: Period | None = None
    ) -> None:
        self._period = period
        self._incidents = incidents
        self._is_settled = settled is not None
        self._record = period.run.record
        self._audit = period.audit
        state = settled or period
        self._tick = state.tick
        self._copies = self._record.copies_before(state.tick)
        self._properties = list(filter(None, map(self._update_property, state.properties)))

    def _update_property(self, summary: PropertySummary) -> PropertySummary | None:
        """Return `summary` with the audit as evidence, or None if it does not matter."""
        holding = replace(summary, standing="holds", kept=True, kind="")
        is_clean = self._audit is not None and self._audit.is_clean
        if summary.name == "replicas" and follows_assignment(self._record):
            has_all_copies = self._copies.has_keys and not self._copies.incomplete
            if has_all_copies:  # The assignment allows spare copies.
                return holding
            if self._copies.is_hidden and is_clean:
                return None
        if summary.name in STATE_PROPERTIES:
            is_of_copies = summary.name in ("replicas", "convergence")
            is_replaced_by_audit = is_clean and is_of_copies and summary.is_unchecked
            return None if is_replaced_by_audit else summary
        if summary.name not in _OF_ANSWERS or summary.standing == "holds":
            return summary
        if summary.kind in ("too-hard", "workload-error", "wait", "waiting-client"):
            return summary
        if is_clean and (summary.kept or summary.name == "progress"):
            return holding
        # In an episode, the problem is either a finding or older than the episode.
        return summary if self._period.since is None else None

    def report(self, faults: str, doubt: Doubt | None) -> ToleranceReport:
        """Return the answer for the period, given the name of its `faults` and its main `doubt`."""
        if doubt is None:
            is_active = any(found.fault and found.ended is None for found in self._incidents)
            headline = f"Survived {faults}{' so far' if is_active else ''}"
            return ToleranceReport("survived", headline, self.describe())
        words = "Too little evidence about"
        evidence = doubt.text
        if doubt.is_recovering and self._period.tick < self._record.scenario.ticks:
            words = "Still checking"
        elif doubt.is_recovering:
            evidence = f"the run has ended, but {evidence}"
        return ToleranceReport(
            "unchecked",
            f"{words} {faults}",
            evidence,
            guarantee=doubt.guarantee,
            is_recovering=doubt.is_recovering,
        )

    def list_doubts(self) -> Iterator[Doubt]:
        """Yield the reasons why the evidence is not enough, the main one first."""
        period = self._period
        faults = self._record.faults_before(period.tick)
        if self._audit and self._audit.doubt:
            yield self._audit.doubt
        if self._is_settled:
            yield from self._list_doubts_when_settled()
        else:
            for doubt in list_doubts(self._record, self._properties, period.tick):
                is_of_late_effects = doubt.kind == "too-early" and not doubt.guarantee
                if not (is_of_late_effects and self._has_audit_seen_late_effects()):
                    yield doubt
        for violation in period.violations:
            is_removal = violation.property == "accuracy" and period.includes(violation.tick)
            if is_removal and (removal := find_early_removal(violation, faults)):
                yield removal
        yield from self._list_doubts_about_keys()

    def _has_audit_seen_late_effects(self) -> bool:
        """Return whether the last audit shows what the faults would have done after the run's end.

        Its copy of the run gets the whole time to recover. But it ends all faults at once, so it
        says nothing about a fault that is still active, or that has only just happened.
        """
        record = self._record
        tick = self._period.tick
        faults = record.faults_before(tick)
        audit = self._audit
        if tick < record.scenario.ticks or audit is None:
            return False
        has_equal_values = audit.computes_values and not (audit.damaged or audit.differing)
        if not (audit.is_clean or has_equal_values):
            return False
        is_recent = tick < find_fault_free_start(faults) + record.scenario.operation_timeout
        is_repairing = record.has_wrong_ring(tick) or self._copies.incomplete > 0
        return not (is_recent or is_repairing or faults.faults_in_force(tick, tick))

    def _list_doubts_when_settled(self) -> Iterator[Doubt]:
        for summary in self._period.properties:
            if summary.name == assumptions.NAME:
                yield Doubt(as_clause(summary.text), summary.name, kind="outside")
        obstacles = self._record.faults_before(self._period.tick).obstacles
        actions = {incident.action for incident in self._incidents}
        added = [obstacle for obstacle in obstacles if obstacle.incident.action in actions]
        yield from list_active_faults(added, self._period.properties)
        for doubt in list_unsettled(self._properties):
            yield doubt._replace(is_recovering=False)
        yield from list_missing_evidence(self._record.scenario, self._properties)

    def _list_doubts_about_keys(self) -> Iterator[Doubt]:
        if self._audit is None:
            text = "the peers still have time to recover."
            yield Doubt(text, is_recovering=True, kind="too-early")
            return
        unchecked = self._audit.keys.unchecked
        if not unchecked:
            return
        holding = self._list_holding()
        if self._audit.computes_values and not holding.isdisjoint(_OF_COMPUTED_VALUES):
            return
        if find_read(self._record.scenario, "key"):
            yield Doubt(f"the value of {pluralize(unchecked, 'key')} could not be checked.")
        # A lock or a commit protocol has no data to read. Its own rules say whether it works.
        elif self._copies.lost or holding.isdisjoint({"invariant", "eventually", "consistency"}):
            yield Doubt("the keys could not be checked, because the node has no read operation.")

    def describe(self) -> str:
        """Return the evidence, as text that follows a headline, or "" for none.

        There must be no doubt. The clause on copies covers the whole period, whoever has caused the
        crashes in it.
        """
        holding = self._list_holding()
        clauses: list[str] = []
        if "completeness" in holding:
            clauses += self._describe_lists()
        data = list(self._describe_data())
        if "accuracy" in holding and not data:
            clauses.append("no live peer removed")
        clauses += data
        clauses += (clause for name, clause in _HOLDING.items() if name in holding)
        return f"{', '.join(clauses)}." if clauses else ""

    def _describe_lists(self) -> Iterator[str]:
        ticks = self._find_removal_time()
        if ticks is not None:
            yield f"removed by all in {pluralize(ticks, 'tick')}"
        if self._has_removed_live_peer():
            yield "all member lists correct again after a live peer was removed"
        elif ticks is None:
            yield "all member lists correct"

    def _find_removal_time(self) -> int | None:
        """Return the longest time from a crash to the last removal before its peer's restart.

        Returns None without a crash, and unless all peers have removed each crashed peer.
        """
        known = self._record.faults_before(self._period.tick).incidents
        times = []
        for crash in self._incidents:
            if crash.kind != "crashed" or crash.peer is None:
                continue
            # An incident from an earlier episode does not know of a later restart.
            current = known.last(crash.peer, crash.began, "crashed") or crash
            until = min(current.ended or self._tick, self._tick)
            removals = self._record.removals_of.get(crash.peer, ())
            in_time = [removed for removed in removals if crash.began <= removed < until]
            if not (in_time and self._are_lists_complete(until)):
                return None
            times.append(in_time[-1] - crash.began)
        return max(times, default=None)

    def _are_lists_complete(self, tick: int) -> bool:
        properties = self._period.run.properties_at(tick)
        return any(
            found.name == "completeness" and found.standing == "holds" for found in properties
        )

    def _list_holding(self) -> set[str]:
        return {summary.name for summary in self._properties if summary.standing == "holds"}

    def _has_removed_live_peer(self) -> bool:
        removals = (found for found in self._period.violations if found.property == "accuracy")
        return any(self._period.includes(removal.tick) for removal in removals)

    def _describe_data(self) -> Iterator[str]:
        audit = self._audit
        if audit is None or not audit.keys.total:
            return
        if audit.computes_values:
            yield "values not checked (the node computes them)"
            return
        if audit.keys.unchecked:
            yield "data not checked (the node has no read)"
            return
        when = f" at tick {audit.tick - 1}" if audit.tick < self._period.tick else ""
        yield f"{audit.keys.intact:,} of {pluralize(audit.keys.total, 'key')} intact{when}"
        if audit.differing:
            yield f"the copies of {pluralize(audit.differing, 'key')} differ"
        else:
            yield from self._describe_copies()

    def _describe_copies(self) -> Iterator[str]:
        period = self._period
        if incomplete := self._record.copies_before(period.tick).incomplete:
            yield f"{pluralize(incomplete, 'key')} {verb(incomplete, 'lacks', 'lack')} a copy"
            return
        repairs = self._record.repairs_before(period.tick)
        if repairs is None or not repairs.has_copies:
            if "convergence" not in self._list_holding():
                yield "copies not checked"
            return
        restored = sum(count for tick, count in repairs.restored.items() if period.includes(tick))
        if short := repairs.count_short_keys():
            replicas = self._record.scenario.replicas
            copies = f"{replicas} {verb(replicas, 'copy', 'copies')}"
            yield f"{pluralize(short, 'key')} {verb(short)} fewer than {copies}"
        elif restored:
            yield f"{restored:,} lost {verb(restored, 'copy', 'copies')} restored"
        elif any(map(period.includes, repairs.loss_ticks)):
            yield "repair not tested"
        else:
            yield "repair not tested (no copy was lost)"
