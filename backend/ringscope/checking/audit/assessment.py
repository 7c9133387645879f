"""Answer the question "Did the system survive?" for one run, at any of its ticks.

The first of these rules that applies gives the result:

1. A violation or a damaged key has no exemption: "broken".
2. A client or data was harmed, and a limit explains it: "beyond_limits".
3. Something is not explained, not checked or not recovered yet: "unchecked".
4. Otherwise: "survived".

The faults that a user adds get their own answers (`episode_answer`). At the end, the answer for the
whole run rests on the same harm and doubts as its `Ending`, from which the result is decided.
"""

from collections.abc import Iterator, Sequence
from contextlib import closing
from functools import cached_property
from itertools import product

from msgspec.structs import replace

from ringscope.checking.audit.answers import report_harm, report_untested
from ringscope.checking.audit.assignment import SMALL_RING
from ringscope.checking.audit.attribution import Harm, attribute
from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.ending import Ending, FinalDoubt, FinalHarm, HarmKind
from ringscope.checking.audit.episode_answer import EpisodeAnswer
from ringscope.checking.audit.episodes import EpisodeTracker, list_incidents
from ringscope.checking.audit.exemptions.table import RECOVERING_PROPERTIES
from ringscope.checking.audit.experiments import Experiments
from ringscope.checking.audit.final_reads import lengthen
from ringscope.checking.audit.finding import (
    AUDIT_ERROR,
    DAMAGED_KEYS,
    TEST_TIMEOUTS,
    TIMEOUTS,
    UNHELD_KEYS,
    Finding,
)
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.key_audit import Audit, list_misread_keys
from ringscope.checking.audit.record import RunRecord, count_before, is_users_ring_store
from ringscope.checking.audit.recovery import Doubt
from ringscope.checking.audit.report import Blame, ToleranceReport, rank_of
from ringscope.checking.audit.survival import Survival
from ringscope.checking.audit.unsupported import describe_unsupported
from ringscope.checking.audit.wording import (
    as_clause,
    describe_limit,
    describe_missing_answer,
    name_faults,
    name_harm,
)
from ringscope.checking.properties import PropertySummary, faults, new_monitor, summarize_properties
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import (
    EventDispatcher,
    EventObserver,
    deferred_gc,
    run_with_observers,
)
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import capitalize
from ringscope.support.yielding import yield_hook

_HARM_KINDS: dict[str, HarmKind] = {
    "code": "code",
    AUDIT_ERROR: "code",
    DAMAGED_KEYS: "data",
    UNHELD_KEYS: "data",
    "durability": "data",
    "consistency": "wrong-answer",
    "completeness": "lists",
    "agreement": "lists",
    TIMEOUTS: "timeout",
    TEST_TIMEOUTS: "timeout",
}
#: A node owes these only while no more peers are down than it tolerates.
_NEED_ENOUGH_PEERS = ("progress", "convergence", "eventually")
_BLAMES_OF_USER: tuple[Blame, ...] = "added", "uncertain"


class ToleranceChecker:
    """Decides whether the peers of a run have survived. Pass `observers` to the run."""

    def __init__(self, scenario: Scenario, *, is_course_test: bool) -> None:
        self._record = RunRecord(scenario, is_course_test=is_course_test)
        self.observers = self._record.observers
        self._experiments = Experiments(scenario)
        self._run = CheckedRun(self._record, self._experiments)
        self._episodes = EpisodeTracker(self._run, self._record.added)
        self._closed: dict[int, EpisodeAnswer] = {}  # by the first tick of the episode

    def has_added_fault(self, tick: int) -> bool:
        """Return whether a user has added a fault to the scenario's own before `tick`."""
        return count_before(self._record.added, tick) > 0

    def report(self, properties: Sequence[PropertySummary], tick: int) -> ToleranceReport:
        """Return the answer after `tick` ticks, given the state of the `properties` then.

        This may compute copies of the run. Their results are kept for later calls.
        """
        has_ended = tick >= self._run.scenario.ticks
        if reason := describe_unsupported(self._record, tick):
            # Such an operation can corrupt any state of the peers, so no harm is evidence.
            ending = Ending("", doubts=(FinalDoubt("unsupported", reason),))
            return replace(report_untested(reason), ending=ending if has_ended else None)
        answers = list(self._answer_episodes(tick))
        needs_audit = self._may_hide_damage(tick) and (has_ended or not answers)
        audit = self._run.audit(tick) if needs_audit else None
        planned = {transaction for answer in answers for transaction in answer.planned}
        period = Period(self._run, None, tick, audit, properties, planned)
        earlier_bug = self._find_earlier_bug(properties) if has_ended else None
        whole = _WholeRun(period, answers, earlier_bug)
        latest = _find_last_with_keys([*(answer.period.audit for answer in answers), audit])
        return replace(
            whole.report() if has_ended or not answers else whole.report_so_far(),
            exempt=tuple(sorted(period.exempt_names)),
            keys=latest.keys if latest else None,
            misread=tuple(list_misread_keys(latest, self._record)) if latest else (),
            restored=sum(answer.report.restored for answer in answers),
            faults=tuple(answer.publish() for answer in answers),
            ending=whole.conclude() if has_ended else None,
        )

    def _find_earlier_bug(self, properties: Sequence[PropertySummary]) -> Finding | None:
        # A node's own liveness may come late, unless the node declares `recovers_within`.
        watched = (summary for summary in properties if summary.name in RECOVERING_PROPERTIES)
        recovered = [
            summary.name
            for summary in watched
            if summary.violated_at is not None and summary.standing == "holds"
        ]
        if not (recovered or is_users_ring_store(self._run.scenario)):
            return None
        from ringscope.checking.audit.earlier_bugs import find_earlier_bug

        return find_earlier_bug(self._run, recovered)

    def _may_hide_damage(self, tick: int) -> bool:
        """Return whether only an audit can show that all keys are intact after `tick` ticks.

        Without faults, the properties are enough for the built-in store, whose copies they see.
        """
        has_faults = bool(list_incidents(self._record.faults_before(tick)))
        return has_faults or self._run.scenario.code is not None

    def _simulate(
        self, run: RunInputs, observers: Sequence[EventObserver]
    ) -> list[PropertySummary]:
        """Compute `run` for `observers`, which include ours, and return its properties.

        Nobody needs the cluster afterwards, so the last audit continues it in place of a copy.
        """
        monitor, needed = new_monitor(run.scenario)
        self._run.changes = monitor.changes
        dispatcher = EventDispatcher([*needed, *observers])
        cluster = Cluster(lengthen(run.scenario), seed=run.seed, actions=run.actions, trace=False)
        with deferred_gc(), closing(cluster):
            started, *others = cluster.step()
            dispatcher.dispatch([replace(started, ticks=run.ticks), *others])
            run_with_observers(cluster, dispatcher, run.ticks, yield_hook.get(None))
            if self._may_hide_damage(run.ticks):
                self._run.audit(run.ticks, cluster)
        monitor.record_counts()
        return summarize_properties(monitor.changes)

    def _answer_episodes(self, tick: int) -> Iterator[EpisodeAnswer]:
        if not self.has_added_fault(tick):
            return
        for episode in self._episodes.list_episodes(tick):
            if not episode.is_closed:
                yield EpisodeAnswer(self._run, episode, tick)
                continue
            if episode.began not in self._closed:
                self._closed[episode.began] = EpisodeAnswer(self._run, episode, tick)
            yield self._closed[episode.began]


def _find_last_with_keys(audits: Sequence[Audit | None]) -> Audit | None:
    for audit in reversed(audits):
        if audit and audit.keys.total:
            return audit
    return None


class _WholeRun:
    """The harm and the doubts in `period`, the run so far.

    Args:
        answers: The answers for the user's faults.
        earlier_bug: A bug after the scenario's own faults that no longer shows, if any.
    """

    def __init__(
        self, period: Period, answers: Sequence[EpisodeAnswer], earlier_bug: Finding | None
    ) -> None:
        self._period = period
        self._answers = answers
        self._earlier_bug = earlier_bug
        if answers:
            self._incidents = [incident for answer in answers for incident in answer.incidents]
        else:
            self._incidents = list_incidents(period.run.record.faults_before(period.tick))
        self._name = ""
        if self._incidents:
            self._name = f"{'your' if answers else 'the'} {name_faults(self._incidents)}"

    def conclude(self) -> Ending:
        """Return all harm and all doubts. The worst harm alone could hide what fails the run."""
        harms = tuple(_as_final_harm(self._period, harm) for harm in self._list_harms())
        doubts = tuple(FinalDoubt(doubt.kind, capitalize(doubt.text)) for doubt in self._doubts)
        evidence = self._survival.describe() if self._incidents and not doubts else ""
        return Ending(self._name, harms, doubts, evidence)

    def report(self) -> ToleranceReport:
        """Return the answer for the worst harm, or else for the main doubt."""
        bugs = [answer.report for answer in self._answers if answer.report.result == "broken"]
        if self._earlier_bug:
            bugs.append(_report_earlier_bug(self._earlier_bug))
        findings = self._period.findings
        if findings and (findings[0].result == "broken" or not bugs):
            return self._report_worst_finding()
        if bugs:
            return bugs[0]
        if self._incidents:
            return self._survival.report(self._name, next(iter(self._doubts), None))
        if self._answers:
            return self._answers[-1].report
        return report_untested("no fault has taken effect.")

    def report_so_far(self) -> ToleranceReport:
        """Return the worst answer for a fault, unless there is worse harm between them.

        While a run plays, only the user's faults get an audit.
        """
        reports = [
            answer.report
            for index, answer in enumerate(self._answers)
            if answer.incidents and not answer.is_undone_by(self._answers[index + 1 :])
        ]
        worst = min(
            reversed(reports),
            key=lambda report: (rank_of(report.result), report.blame != "added"),
            default=self._answers[-1].report,
        )
        findings = self._period.findings
        if findings and rank_of(findings[0].result) < rank_of(worst.result):
            return self._report_worst_finding()
        if worst.result != "survived" or worst.restored:
            return worst
        # The evidence has to cover all faults, and the copies as they are now.
        audit = _find_last_with_keys([answer.period.audit for answer in self._answers])
        period = Period(self._period.run, None, self._period.tick, audit)
        return Survival(period, self._incidents).report(self._name, None)

    @cached_property
    def _survival(self) -> Survival:
        return Survival(self._period, self._incidents)

    @cached_property
    def _doubts(self) -> list[Doubt]:
        period = self._period
        # We may have missed the result of such an operation in the log of C++.
        unmatched = [entry for entry in period.unanswered if entry.line and not entry.limit]
        doubts = (
            [Doubt(describe_missing_answer(unmatched[0]), kind="unmatched")] if unmatched else []
        )
        if not self._incidents:
            return [*doubts, *_list_doubts_without_faults(period)]
        doubts += _list_doubts(period, self._survival)
        doubts += _list_earlier_suspicions(self._answers)
        distinct = {(doubt.kind, doubt.text): doubt for doubt in doubts}.values()
        # A fault that is still active may be the reason for the other doubts, so it comes first.
        return sorted(distinct, key=lambda doubt: doubt.kind != "active-fault")

    @cached_property
    def _compared(self) -> dict[Finding, Harm]:
        """Each finding, compared with the run without all of the user's faults."""
        if not self._answers:
            return {finding: Harm(finding) for finding in self._period.findings}
        faults = [fault for answer in self._answers for fault in answer.episode.faults]
        return {harm.finding: harm for harm in attribute(self._period, faults)}

    def _as_harm(self, finding: Finding) -> Harm:
        # A timeout does not fail a run, so it is not worth a control.
        return Harm(finding) if finding.timeouts else self._compared[finding]

    def _list_harms(self) -> list[Harm]:
        """Return the harm at the end, with the bugs that only the audit of an episode has seen."""
        examples: dict[tuple[str, str], Harm] = {}
        for finding in self._period.findings:
            if finding.is_measured:
                examples.setdefault((finding.kind, finding.result), self._as_harm(finding))
        earlier = [harm.finding for answer in self._answers for harm in answer.harms]
        if self._earlier_bug:
            earlier.append(self._earlier_bug)
        for finding in earlier:
            if finding.result == "broken":
                examples.setdefault((finding.kind, finding.result), Harm(_with_tick(finding)))
        # The audit counts all damaged keys, but a violation names only the first one.
        return sorted(
            examples.values(),
            key=lambda harm: (harm.finding.result != "broken", harm.finding.kind != DAMAGED_KEYS),
        )

    def _report_worst_finding(self) -> ToleranceReport:
        """Among the worst findings, prefer one that the answer for a fault blames on that fault.

        Over a whole run, a control can clear the user's faults, but it cannot convict them: even a
        harmless fault changes which peers the scenario crashes or asks later.
        """
        period = self._period
        worst = [found for found in period.findings if found.result == period.findings[0].result]
        for blame, finding in product(_BLAMES_OF_USER, worst):
            blamed = [answer for answer in self._answers if answer.has_harm(finding.kind, blame)]
            if incidents := [incident for answer in blamed for incident in answer.incidents]:
                harm = self._as_harm(finding)._replace(blame=blame)
                return report_harm(period, harm, incidents, is_added=True)
        harm = self._compared[worst[0]]
        if harm.blame != "other":
            harm = harm._replace(blame="")
        return report_harm(period, harm, self._incidents, is_added=bool(self._answers))


def _with_tick(finding: Finding) -> Finding:
    """Date an earlier `finding` on keys or copies, which may be in another state by now."""
    if finding.kind not in (DAMAGED_KEYS, "replicas") or finding.text.startswith("At tick"):
        return finding
    return finding._replace(text=f"At tick {finding.tick}, {as_clause(finding.text)}")


def _report_earlier_bug(bug: Finding) -> ToleranceReport:
    headline = "A key was damaged for a while" if bug.kind == DAMAGED_KEYS else name_harm(bug, None)
    text = _with_tick(bug).text
    return ToleranceReport(
        "broken", headline, text, guarantee=bug.guarantee, tick=bug.tick, key=bug.key
    )


def _as_final_harm(period: Period, harm: Harm) -> FinalHarm:
    finding = harm.finding
    kind = _HARM_KINDS.get(finding.kind, "guarantee")
    if finding.is_unreadable:
        kind = "unreadable"
    limit = period.find_exact_limit(finding)
    return FinalHarm(
        kind,
        capitalize(harm.text),
        is_bug=finding.result == "broken",
        limit=limit.clause if limit else "",
        guarantee=finding.guarantee,
        key=finding.key,
        tick=finding.tick,
        transaction=finding.transaction,
    )


def _list_doubts_without_faults(period: Period) -> Iterator[Doubt]:
    audit = period.audit
    if audit and audit.doubt and audit.doubt.kind == "values":
        yield audit.doubt
    for finding in period.findings:
        if finding.is_only_slow:
            yield from _list_doubts_about(period, finding)
    actions = [*period.run.scenario.timeline, *period.run.record.injected]
    if any(isinstance(action, Fault) for action in actions):
        reasons = [summary.text for summary in period.properties if summary.name == faults.NAME]
        yield Doubt(" ".join(reasons) or "No fault has taken effect.", kind="no-effect")


def _list_doubts(period: Period, survival: Survival) -> Iterator[Doubt]:
    # These guarantees will not hold again, so more time would not help. They count as harm.
    given_up = {finding.guarantee for finding in period.findings if finding.guarantee}
    run = period.run
    is_overloaded = run.scenario.code and run.record.faults_before(period.tick).too_many_down()
    doubts = list(survival.list_doubts())
    for finding in period.findings:
        # In a ring that is too small for any answer, a run cannot get the evidence that it lacks.
        if doubts and finding.timeouts and finding.limit and finding.limit.name == SMALL_RING:
            yield Doubt(f"{finding.text} {describe_limit(finding.limit)}", kind="too-many-down")
    for doubt in doubts:
        if doubt.kind == "too-early" and is_overloaded and doubt.guarantee in _NEED_ENOUGH_PEERS:
            doubt = doubt._replace(kind="too-many-down")
        if doubt.kind == "removal" or doubt.guarantee not in given_up:
            yield doubt
    for finding in period.findings:
        yield from _list_doubts_about(period, finding)


def _list_earlier_suspicions(answers: Sequence[EpisodeAnswer]) -> Iterator[Doubt]:
    # The end of a run makes up for evidence that an episode lacked, but not for a corrupt copy.
    for audit in (answer.period.audit for answer in answers):
        if audit and audit.doubt and audit.doubt.kind == "suspicion":
            yield audit.doubt._replace(text=f"at tick {audit.tick - 1}, {audit.doubt.text}")


def _list_doubts_about(period: Period, finding: Finding) -> Iterator[Doubt]:
    if finding.timeouts:
        unexplained = [timeout for timeout in finding.timeouts if timeout.limit is None]
        if unexplained:
            yield Doubt(period.describe_timeouts(finding.kind, unexplained).text, kind="timeout")
    elif finding.is_only_slow:
        yield Doubt(finding.text, kind="timeout")
    elif finding.result == "unchecked":
        is_examined = period.run.record.is_complete(period.tick)
        yield Doubt(finding.text, kind="suspicion" if is_examined else "too-large")
