"""Answer the question "Did the system survive?" for one run, at any of its ticks.

The first of these rules that applies gives the result:

1. A violation or a damaged key has no exemption: "broken".
2. A client or data was harmed, and a limit explains it: "beyond_limits".
3. Something is not explained, not checked or not recovered yet: "unchecked".
4. Otherwise: "survived".

The faults that a user adds get their own answers (`episode_answer`). The answer for the whole run
combines them with the harm between the episodes, and with an audit at the end of the run.
"""

from collections.abc import Iterator, Sequence
from contextlib import closing

from msgspec.structs import replace

from ringscope.checking.audit.answers import report_harm, report_untested
from ringscope.checking.audit.assignment import SMALL_RING
from ringscope.checking.audit.attribution import Harm, attribute, rank_harm
from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.ending import Ending, FinalDoubt, FinalHarm, HarmKind
from ringscope.checking.audit.episode_answer import EpisodeAnswer
from ringscope.checking.audit.episodes import EpisodeTracker, list_incidents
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
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.audit.recovery import Doubt
from ringscope.checking.audit.report import ToleranceReport, rank_of
from ringscope.checking.audit.survival import Survival
from ringscope.checking.audit.unsupported import describe_unsupported
from ringscope.checking.audit.wording import (
    describe_damage,
    describe_limit,
    describe_missing_answer,
    name_faults,
    survival_headline,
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


class ToleranceChecker:
    """Decides whether the peers of a run have survived. Pass `observers` to the run."""

    def __init__(self, scenario: Scenario, *, is_course_test: bool) -> None:
        self._record = RunRecord(scenario, is_course_test=is_course_test)
        self.observers = self._record.observers
        self._experiments = Experiments(scenario)
        self._run = CheckedRun(self._record, self._experiments)
        self._episodes = EpisodeTracker(self._run)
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
        report = _WholeRun(period, answers).report() if answers else _report_own_faults(period)
        latest = _find_last_with_keys([*(answer.period.audit for answer in answers), audit])
        return replace(
            report,
            exempt=tuple(sorted(period.exempt_names)),
            keys=latest.keys if latest else None,
            misread=tuple(list_misread_keys(latest, self._record)) if latest else (),
            restored=sum(answer.report.restored for answer in answers),
            faults=tuple(answer.publish() for answer in answers),
            ending=conclude(period, answers) if has_ended else None,
        )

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


def _report_own_faults(period: Period) -> ToleranceReport:
    """Return the answer for a run that has only the faults of its scenario."""
    incidents = list_incidents(period.run.record.faults_before(period.tick))
    if period.findings:
        return report_harm(period, Harm(period.findings[0]), incidents, is_added=False)
    if not incidents:
        return report_untested("no fault has taken effect.")
    return Survival(period, incidents).report("the")


def _outranks(finding: Finding, harm: Harm) -> bool:
    """Return whether a `finding` of the whole run matters more than the `harm` in an episode."""
    if finding.result == harm.finding.result:
        return harm.blame not in ("added", "uncertain")
    return rank_of(finding.result) < rank_of(harm.finding.result)


class _WholeRun:
    """Combines the `answers` for the user's faults with the rest of `period`, the run so far."""

    def __init__(self, period: Period, answers: Sequence[EpisodeAnswer]) -> None:
        self._period = period
        self._answers = answers
        self._effective = [answer for answer in answers if answer.incidents]
        self._faults = [fault for answer in answers for fault in answer.episode.faults]
        self._incidents = list_incidents(period.run.record.faults_before(period.tick), self._faults)
        self._restorations = [answer.restoration for answer in answers if answer.restoration]

    def report(self) -> ToleranceReport:
        report = self._find_harm() or self._report_without_harm()
        if not self._restorations:
            return report
        restoration = self._restorations[-1].headline
        if restoration in report.text:
            return report
        return report.with_sentence(f"{restoration}.")

    def _find_harm(self) -> ToleranceReport | None:
        findings = self._period.findings
        worst = min(self._list_lasting_harm(), key=lambda pair: rank_harm(pair[0]), default=None)
        if worst is None:
            return self._report_other_harm() if findings else None
        harm, answer = worst
        if findings and _outranks(findings[0], harm):
            return self._report_other_harm()
        report = report_harm(answer.period, harm, answer.incidents, is_added=True)
        audit = self._period.audit
        if audit and audit.keys.total and audit.keys != answer.report.keys:
            return report.with_sentence(f"At the end of the run, {describe_damage(audit.keys)}.")
        return report

    def _list_lasting_harm(self) -> Iterator[tuple[Harm, EpisodeAnswer]]:
        """Yield the harm in all episodes, except for keys that a later restart has brought back."""
        for index, answer in enumerate(self._answers):
            audit = answer.period.audit
            restored = {key for later in self._answers[index + 1 :] for key in later.recovered}
            is_undone = bool(audit and restored and restored.issuperset(audit.damaged))
            for harm in answer.harms:
                is_loss = harm.finding.kind in (DAMAGED_KEYS, UNHELD_KEYS)
                if not (is_undone and is_loss) or harm.finding.result == "broken":
                    yield harm, answer

    def _report_other_harm(self) -> ToleranceReport:
        """Report harm that no episode has caused.

        Over a whole run, a control can clear the user's faults, but it cannot convict them: even a
        harmless fault changes which peers the scenario crashes or asks later.
        """
        harm = attribute(self._period, self._faults)[0]
        if harm.blame != "other":
            harm = harm._replace(blame="")
        return report_harm(self._period, harm, self._incidents, is_added=True)

    def _report_without_harm(self) -> ToleranceReport:
        if not self._effective:
            return self._answers[-1].report
        last = self._effective[-1]
        undecided = [
            answer
            for answer in self._effective
            if answer.report.result == "unchecked" and not answer.harms
        ]
        if undecided:
            return undecided[-1].report
        if self._period.audit:
            report = Survival(self._period, self._incidents).report("your")
            if report.result != "survived":
                return report
        elif last.survival and last.report.result == "survived":
            # The evidence has to cover all faults in the headline, and the copies as they are now.
            headline = survival_headline(f"your {name_faults(self._incidents)}", self._incidents)
            evidence = last.survival.describe(self._incidents, self._period)
            report = replace(last.report, headline=headline, evidence=evidence)
        else:
            return last.report
        if self._restorations:  # "Survived your crash" would hide that keys were missing.
            return replace(report, headline=self._restorations[-1].headline)
        return report


# Collect the harm and the doubts of a finished run, as an `Ending`. The answer on faults names only
# the worst harm, which may be a timeout that a correct store has, too. The result of the run needs
# everything that such harm could hide.


def conclude(period: Period, answers: Sequence[EpisodeAnswer]) -> Ending:
    """Return the ending of `period`, which is a whole run. `answers` are for the user's faults."""
    if answers:
        incidents = [incident for answer in answers for incident in answer.incidents]
    else:
        incidents = list_incidents(period.run.record.faults_before(period.tick))
    harms = tuple(_as_final_harm(period, harm) for harm in _list_harms(period, answers))
    unmatched = _list_unmatched(period)[:1]
    if not incidents:
        return Ending("", harms, (*unmatched, *_list_doubts_without_faults(period, answers)))
    name = f"{'your' if answers else 'the'} {name_faults(incidents)}"
    survival = Survival(period, incidents)
    found = dict.fromkeys([*unmatched, *_list_doubts(period, answers, survival)])
    # A fault that is still active may be the reason for the other doubts, so it has to end first.
    doubts = tuple(sorted(found, key=lambda doubt: doubt.kind != "active-fault"))
    return Ending(name, harms, doubts, "" if doubts else survival.describe(incidents, period))


def _list_harms(period: Period, answers: Sequence[EpisodeAnswer]) -> list[Harm]:
    """Return the harm at the end, with the bugs that only the audit of an episode has seen."""
    harms = [Harm(finding) for finding in period.findings]
    # A timeout does not fail a run, so it is not worth a control.
    if answers and not all(finding.timeouts for finding in period.findings):
        faults = [fault for answer in answers for fault in answer.episode.faults]
        compared = {harm.finding: harm for harm in attribute(period, faults)}
        harms = [harm if harm.finding.timeouts else compared[harm.finding] for harm in harms]
    examples: dict[tuple[str, str], Harm] = {}
    for harm in harms:
        if harm.finding.is_measured:
            examples.setdefault((harm.finding.kind, harm.finding.result), harm)
    for finding in (harm.finding for answer in answers for harm in answer.harms):
        if finding.result != "broken":
            continue
        when = f"At tick {finding.tick}, " if finding.kind == DAMAGED_KEYS else ""
        earlier = Harm(finding._replace(text=when + finding.text))
        examples.setdefault((finding.kind, finding.result), earlier)
    # The audit counts all damaged keys, but a violation names only the first one.
    return sorted(
        examples.values(),
        key=lambda harm: (harm.finding.result != "broken", harm.finding.kind != DAMAGED_KEYS),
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


def _list_unmatched(period: Period) -> list[FinalDoubt]:
    """Return a doubt for each operation of C++ whose result we may have missed in its log."""
    entries = (entry for entry in period.run.record.unanswered if entry.line and not entry.limit)
    return [FinalDoubt("unmatched", describe_missing_answer(entry)) for entry in entries]


def _list_doubts_without_faults(
    period: Period, answers: Sequence[EpisodeAnswer]
) -> Iterator[FinalDoubt]:
    audit = period.audit
    if audit and audit.doubt and audit.doubt.kind == "values":
        yield _as_final(audit.doubt)
    for finding in period.findings:
        if finding.is_only_slow:
            yield from _list_doubts_about(period, finding)
    timeline = period.run.scenario.timeline
    if answers or any(isinstance(line, Fault) for line in timeline):
        reasons = [summary.text for summary in period.properties if summary.name == faults.NAME]
        yield FinalDoubt("no-effect", " ".join(reasons) or "No fault has taken effect.")


def _list_doubts(
    period: Period, answers: Sequence[EpisodeAnswer], survival: Survival
) -> Iterator[FinalDoubt]:
    # These guarantees will not hold again, so more time would not help. They count as harm.
    given_up = {finding.guarantee for finding in period.findings if finding.guarantee}
    run = period.run
    is_overloaded = run.scenario.code and run.record.faults_before(period.tick).too_many_down()
    doubts = list(survival.list_doubts())
    for finding in period.findings:
        # In a ring that is too small for any answer, a run cannot get the evidence that it lacks.
        if doubts and finding.timeouts and finding.limit and finding.limit.name == SMALL_RING:
            yield FinalDoubt("too-many-down", f"{finding.text} {describe_limit(finding.limit)}")
    for doubt in doubts:
        if doubt.kind == "too-early" and is_overloaded and doubt.guarantee in _NEED_ENOUGH_PEERS:
            doubt = doubt._replace(kind="too-many-down")
        if doubt.kind == "removal" or doubt.guarantee not in given_up:
            yield _as_final(doubt)
    for finding in period.findings:
        yield from _list_doubts_about(period, finding)
    yield from (_as_final(answer.doubt) for answer in answers if answer.doubt)


def _list_doubts_about(period: Period, finding: Finding) -> Iterator[FinalDoubt]:
    if finding.timeouts:
        unexplained = [timeout for timeout in finding.timeouts if timeout.limit is None]
        if unexplained:
            text = period.describe_timeouts(finding.kind, unexplained).text
            yield FinalDoubt("timeout", text)
    elif finding.is_only_slow:
        yield FinalDoubt("timeout", capitalize(finding.text))
    elif finding.result == "unchecked":
        is_examined = period.run.record.is_complete(period.tick)
        yield FinalDoubt("suspicion" if is_examined else "too-large", capitalize(finding.text))


def _as_final(doubt: Doubt) -> FinalDoubt:
    return FinalDoubt(doubt.kind, capitalize(doubt.text))
