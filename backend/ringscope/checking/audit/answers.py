"""Put the harm in a period, or the lack of any fault, into words, as a `ToleranceReport`."""

from collections.abc import Sequence

from ringscope.checking.audit.attribution import Harm
from ringscope.checking.audit.finding import DAMAGED_KEYS
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.audit.wording import describe_damage, describe_limit, name_faults, name_harm
from ringscope.checking.history.incidents import Incident


def report_harm(
    period: Period,
    harm: Harm,
    incidents: Sequence[Incident],
    *,
    is_added: bool,
    other: Harm | None = None,
) -> ToleranceReport:
    """Return the answer for `harm`, which also states the `other` harm, if there is any.

    `is_added` says whether the user has added `incidents`.
    """
    finding = harm.finding
    limit = period.find_exact_limit(finding)
    keys = period.audit.keys if period.audit else None
    sentences = [harm.text]
    # The limit that this fault exceeds says nothing about damage that was there anyway.
    if limit and (finding.timeouts or harm.blame != "other"):
        sentences.append(describe_limit(limit))
    kinds = {finding.kind}
    if other:
        sentences.append(other.text)
        kinds.add(other.finding.kind)
    if keys and keys.total > keys.unchecked and DAMAGED_KEYS not in kinds:
        sentences.append(f"After the time to recover, {describe_damage(keys)}.")
    return ToleranceReport(
        finding.result,
        name_harm(finding, keys) + _name_earlier_faults(harm, incidents, is_added=is_added),
        " ".join(sentences),
        limit.name if limit else "",
        finding.guarantee,
        finding.tick,
        finding.key,
        finding.transaction,
        blame=harm.blame,
    )


def _name_earlier_faults(harm: Harm, incidents: Sequence[Incident], *, is_added: bool) -> str:
    if incidents and harm.blame == "other":
        return f", also without your {name_faults(incidents)}"
    tick = harm.finding.tick
    earlier = [incident for incident in incidents if tick is None or incident.began <= tick]
    if not earlier or (is_added and not harm.blame):
        return ""
    return f" after {'your' if is_added else 'the'} {name_faults(earlier)}"


def report_untested(reason: str) -> ToleranceReport:
    """Return the answer for a period in which no fault has taken effect."""
    return ToleranceReport("unchecked", "Fault tolerance was not tested", reason)
