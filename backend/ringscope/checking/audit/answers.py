"""Put the harm in a period, or the lack of any fault, into words, as a `ToleranceReport`."""

from collections.abc import Sequence

from ringscope.checking.audit.attribution import Harm
from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.audit.unanswered import RECENT_FAULT
from ringscope.checking.audit.wording import describe_damage, name_faults
from ringscope.checking.history.incidents import Incident
from ringscope.support.phrasing import capitalize

_WORDS = {"broken": "Broken", "beyond_limits": "Beyond the limits", "unchecked": "Not decided"}


def report_harm(
    period: Period, harm: Harm, incidents: Sequence[Incident], *, is_added: bool
) -> ToleranceReport:
    """Return the answer for `harm`. `is_added` says whether the user has added `incidents`."""
    finding = harm.finding
    if finding.limit == RECENT_FAULT and finding.timeouts:
        measured = period.run.measure_limit(finding.timeouts[0])
        finding = finding._replace(limit=measured or finding.limit)
    sentences = [_explain(finding, is_users_code=period.run.scenario.code is not None)]
    if harm.blame == "uncertain":
        sentences.append(
            f"Without your fault, the number is {harm.cases_without:,}. The difference may be "
            "chance."
        )
    elif harm.blame == "added" and harm.cases_without:
        sentences.append(
            f"Without your fault, the number is {harm.cases_without:,}, not {finding.cases:,}."
        )
    audit = period.audit
    if audit and audit.keys.total and finding.kind != DAMAGED_KEYS:
        sentences.append(f"After the time to recover, {describe_damage(audit.keys)}.")
    return ToleranceReport(
        finding.result,
        _name_result(finding) + _name_cause(harm, incidents, is_added=is_added),
        " ".join(sentences),
        finding.limit.name if finding.limit else "",
        finding.guarantee,
        finding.tick,
        finding.key,
        finding.transaction,
        blame=harm.blame,
    )


def _name_result(finding: Finding) -> str:
    # Only the reason for such harm is not decided. The run has failed in any case.
    is_lasting = finding.kind in (DAMAGED_KEYS, "consistency", "completeness", "agreement")
    return "Harmed" if finding.result == "unchecked" and is_lasting else _WORDS[finding.result]


def _name_cause(harm: Harm, incidents: Sequence[Incident], *, is_added: bool) -> str:
    if incidents and harm.blame == "other":
        return f", also without your {name_faults(incidents)}"
    if incidents and harm.blame == "uncertain":
        return f", perhaps not because of your {name_faults(incidents)}"
    tick = harm.finding.tick
    earlier = [incident for incident in incidents if tick is None or incident.began <= tick]
    if not earlier or (is_added and harm.blame != "added"):
        return ""
    return f" after {'your' if is_added else 'the'} {name_faults(earlier)}"


def _explain(finding: Finding, *, is_users_code: bool) -> str:
    if finding.result == "broken" and finding.guarantee == "code":
        return f"this is a bug under any faults. {capitalize(finding.text)}"
    if finding.result == "broken":
        return f"this is a bug, because the faults do not explain it. {capitalize(finding.text)}"
    if finding.limit is None:
        return finding.text
    if is_users_code:
        return (
            f"{finding.text} The faults can explain this, because {finding.limit.clause}. "
            "A bug is not excluded."
        )
    if finding.limit == RECENT_FAULT:
        return f"{finding.text} This is allowed so soon after a fault. Why? shows the reason."
    return f"{finding.text} This is not a bug, because {finding.limit.clause}."


def report_untested(reason: str) -> ToleranceReport:
    """Return the answer for a period in which no fault has taken effect."""
    return ToleranceReport("unchecked", "Fault tolerance was not tested", reason)
