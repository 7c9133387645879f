"""Give one episode of added faults its own answer, from the harm while it was open."""

from collections.abc import Sequence

from msgspec.structs import asdict, replace

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.audit.answers import report_harm, report_untested
from ringscope.checking.audit.attribution import Harm, attribute
from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.episodes import Episode, list_incidents
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.key_audit import Audit
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.audit.report import Blame, FaultAnswer, ToleranceReport
from ringscope.checking.audit.survival import Survival
from ringscope.checking.audit.wording import name_faults
from ringscope.checking.history.incidents import Incident
from ringscope.events import OperationEnded, OperationStarted
from ringscope.simulation.faults.peers import Churn
from ringscope.support.phrasing import join_words, pluralize


class EpisodeAnswer:
    """The answer for `episode` after `tick` ticks. That of a closed episode does not change.

    Attributes:
        harms: All harm in the episode, the worst first.
        planned: The transactions in the episode whose timeout the course's test has anyway.
        recovered: The keys that were lost or unanswered until a restart in the episode.
    """

    def __init__(self, run: CheckedRun, episode: Episode, tick: int) -> None:
        self.episode = episode
        if episode.is_closed:
            tick = episode.tick
        self.incidents = list_incidents(run.record.faults_before(tick), episode.faults)
        self._is_cut_short = tick >= run.scenario.ticks and not episode.is_closed
        audit = self._find_audit(run, tick)
        self.period = Period(run, episode.began, tick, audit)
        harms = attribute(self.period, episode.faults) if self.incidents else []
        self.harms = [harm for harm in harms if not harm.is_planned]
        self.planned = {
            timeout.operation.transaction
            for harm in harms
            if harm.is_planned
            for timeout in harm.finding.timeouts
        }
        restarts = _list_last_restarts(self.incidents)
        self.recovered = _list_recovered_keys(self.period, restarts)
        self.report = self._with_restoration(self._report(), restarts)
        if audit and audit.keys.total:
            self.report = replace(self.report, keys=audit.keys)

    def publish(self) -> FaultAnswer:
        """Return the answer in the form that the verdict has."""
        fields = asdict(self.report)
        del fields["faults"], fields["misread"], fields["ending"]
        return FaultAnswer(
            **fields,
            lines=tuple(map(str, self.episode.faults)),
            began=self.episode.began,
            closed=self.episode.tick - 1 if self.episode.is_closed else None,
            name=name_faults(self.incidents) if self.incidents else "",
        )

    def has_harm(self, kind: str, blame: Blame) -> bool:
        """Return whether the episode has harm of this `kind`, with this `blame`."""
        return any(harm.finding.kind == kind and harm.blame == blame for harm in self.harms)

    def is_undone_by(self, later: "Sequence[EpisodeAnswer]") -> bool:
        """Return whether restarts in `later` episodes have brought all damaged keys back."""
        audit = self.period.audit
        if audit is None or not audit.damaged or self.report.result == "broken":
            return False
        return {key for answer in later for key in answer.recovered}.issuperset(audit.damaged)

    def _find_audit(self, run: CheckedRun, tick: int) -> Audit | None:
        if not self.incidents:
            return None
        if self._is_cut_short:
            return run.audit(tick)
        if self.episode.is_settled:
            return run.audit(self.episode.tick)
        return None

    def _report(self) -> ToleranceReport:
        if not self.incidents:
            lines = join_words((fault.text for fault in self.episode.faults), 3)
            return report_untested(f"{lines} had no effect.")
        relevant = [harm for harm in self.harms if not _is_unrelated(harm)]
        if relevant:
            worst = relevant[0]
            added = next((harm for harm in relevant if harm.blame == "added"), None)
            other = None if added is worst else added
            return report_harm(self.period, worst, self.incidents, is_added=True, other=other)
        report = self._report_survival()
        if self.harms:
            return report.with_sentence(self.harms[0].text)
        return report

    def _report_survival(self) -> ToleranceReport:
        period = self.period
        settled = None
        if self.episode.is_settled and not self._is_cut_short:
            settled = Period(period.run, period.since, self.episode.tick, period.audit)
        survival = Survival(period, self.incidents, settled)
        doubt = next(survival.list_doubts(), None)
        return survival.report(f"your {name_faults(self.incidents)}", doubt)

    def _with_restoration(
        self, report: ToleranceReport, restarts: Sequence[Incident]
    ) -> ToleranceReport:
        keys = self.recovered
        if keys and (audit := self.period.audit):
            # A deleted key gets the right answer again, but it has not come back.
            keys = keys - _list_deleted_keys(self.period.run.record, audit.tick)
        if not keys:
            return report
        headline = f"Your {name_faults(restarts)} brought {pluralize(len(keys), 'key')} back"
        report = replace(report, restored=len(keys))
        is_only_fix = report.result == "beyond_limits" and report.blame == "other"
        if report.result == "survived" or is_only_fix:
            return replace(report, headline=headline)
        return report.with_sentence(f"{headline}.")


def _is_unrelated(harm: Harm) -> bool:
    """Return whether `harm` has only hit single operations, as it does without the user's fault."""
    finding = harm.finding
    is_over = bool(finding.timeouts) or finding.kind in ("consistency", "progress")
    return is_over and harm.blame == "other" and finding.result != "broken"


def _list_recovered_keys(period: Period, restarts: Sequence[Incident]) -> set[str]:
    """Compare the audit of `period` with one before the `restarts`, and with one without them."""
    audit = period.audit
    if not restarts or audit is None or audit.keys.unchecked:
        return set()
    tick = restarts[0].began
    before = period.run.audit(tick).damaged
    keys = {key for key, state in before.items() if state in ("lost", "unanswered")}
    keys -= audit.damaged.keys()
    if keys:
        actions = [restart.action for restart in restarts if restart.action]
        keys &= period.run.control(actions, audit.tick).audit(audit.tick).damaged.keys()
    # A key that a client has created again is intact, but the restart has not brought it back.
    return keys - _list_created_keys(period.run.record, tick, audit.tick)


def _list_last_restarts(incidents: Sequence[Incident]) -> list[Incident]:
    """Return the last series of restarts that no crash interrupts."""
    restarts: list[Incident] = []
    has_crashed_since = False
    for incident in incidents:
        if incident.kind == "crashed":
            has_crashed_since = True
        elif incident.kind == "returned" and not isinstance(incident.action, Churn):
            if has_crashed_since:
                restarts.clear()
            restarts.append(incident)
            has_crashed_since = False
    return restarts


def _list_deleted_keys(record: RunRecord, tick: int) -> set[str]:
    """Return the keys whose last confirmed write before `tick` has deleted them."""
    deleted: set[str] = set()
    for event in record.operations[: count_before(record.operations, tick)]:
        if type(event) is not OperationEnded or event.outcome != "success":
            continue
        if OPERATIONS[event.kind].deletes:
            deleted.add(event.key)
        elif OPERATIONS[event.kind].writes:
            deleted.discard(event.key)
    return deleted


def _list_created_keys(record: RunRecord, since: int, until: int) -> set[str]:
    first = count_before(record.operations, since)
    operations = record.operations[first : count_before(record.operations, until)]
    writes = (op for op in operations if type(op) is OperationStarted and op.writes)
    return {write.key for write in writes if write.kind not in ("update", "delete")}
