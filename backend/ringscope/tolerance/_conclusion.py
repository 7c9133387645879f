"""Collect the harm and the doubts of a finished run, as an `Ending`.

The answer on faults names only the worst harm, which may be a timeout that a correct store has,
too. The result of the run needs everything that such harm could hide.
"""

from collections.abc import Iterator, Sequence

from ringscope.faults.fault import Fault
from ringscope.history.properties import faults
from ringscope.phrasing import capitalize
from ringscope.tolerance._ending import Ending, FinalDoubt, FinalHarm, HarmKind
from ringscope.tolerance._episode_answer import EpisodeAnswer
from ringscope.tolerance._episodes import list_incidents
from ringscope.tolerance._finding import (
    AUDIT_ERROR,
    DAMAGED_KEYS,
    TEST_TIMEOUTS,
    TIMEOUTS,
    UNHELD_KEYS,
    Finding,
)
from ringscope.tolerance._harm import Period
from ringscope.tolerance._survival import Survival
from ringscope.tolerance.recovery import Doubt
from ringscope.tolerance.unanswered import RECENT_FAULT
from ringscope.tolerance.wording import name_faults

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


def conclude(period: Period, answers: Sequence[EpisodeAnswer]) -> Ending:
    """Return the ending of `period`, which is a whole run. `answers` are for the user's faults."""
    if answers:
        incidents = [incident for answer in answers for incident in answer.incidents]
    else:
        incidents = list_incidents(period.run.record.faults_before(period.tick))
    harms = tuple(_as_harm(period, finding) for finding in _list_findings(period, answers))
    if not incidents:
        return Ending("", harms, tuple(_list_doubts_without_faults(period, answers)))
    name = f"{'your' if answers else 'the'} {name_faults(incidents)}"
    survival = Survival(period, incidents)
    found = dict.fromkeys(_list_doubts(period, answers, survival))
    # A fault that is still active may be the reason for the other doubts, so it has to end first.
    doubts = tuple(sorted(found, key=lambda doubt: doubt.kind != "active-fault"))
    return Ending(name, harms, doubts, "" if doubts else survival.describe())


def _list_findings(period: Period, answers: Sequence[EpisodeAnswer]) -> list[Finding]:
    """Return the harm at the end, with the bugs that only the audit of an episode has seen."""
    bugs = [finding for finding in period.findings if finding.result == "broken"]
    for answer in answers:
        bugs += (harm.finding for harm in answer.harms if harm.finding.result == "broken")
    others = [finding for finding in period.findings if finding.result != "broken"]
    findings = [*bugs, *(finding for finding in others if finding.is_measured)]
    # The audit counts all damaged keys, but a violation names only the first one.
    return sorted(
        findings, key=lambda found: (found.result != "broken", found.kind != DAMAGED_KEYS)
    )


def _as_harm(period: Period, finding: Finding) -> FinalHarm:
    kind = _HARM_KINDS.get(finding.kind, "guarantee")
    if finding.is_unreadable:
        kind = "unreadable"
    limit = finding.limit
    if limit == RECENT_FAULT and finding.timeouts:
        limit = period.run.measure_limit(finding.timeouts[0]) or limit
    return FinalHarm(
        kind,
        capitalize(finding.text),
        is_bug=finding.result == "broken",
        limit=limit.clause if limit else "",
        guarantee=finding.guarantee,
    )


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
    for doubt in survival.list_doubts():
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
