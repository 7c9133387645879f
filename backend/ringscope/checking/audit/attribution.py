"""Decide whether the user's faults have caused some harm, by comparing the run with its control.

We compare counts, not single operations or keys. Any change shifts the random draws of a run, so
under message loss even a harmless fault makes other operations time out.
"""

from collections.abc import Sequence
from math import sqrt
from typing import NamedTuple

from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.report import Blame, rank_of
from ringscope.checking.audit.wording import describe_damage
from ringscope.simulation.faults.fault import Fault
from ringscope.support.phrasing import verb

#: Two counts may differ by chance if they are within this many standard deviations.
_CHANCE_DEVIATIONS = 2


class Harm(NamedTuple):
    """A finding, with its cause.

    Attributes:
        is_planned: Whether these are timeouts that the course's test has anyway, and so no harm.
        comparison: A sentence on the same kind of harm in the control, or "".
    """

    finding: Finding
    blame: Blame = ""
    is_planned: bool = False
    comparison: str = ""

    @property
    def text(self) -> str:
        """The harm, directly followed by its comparison with the control."""
        return f"{self.finding.text} {self.comparison}".rstrip()


def attribute(period: Period, faults: Sequence[Fault]) -> list[Harm]:
    """Return the harm in `period`, the worst first, and say whether `faults` have caused it."""
    # Code that was stopped for taking too long would take as long in the control.
    if not period.findings or period.run.record.was_stopped(period.tick):
        return [Harm(finding, is_planned=finding.is_planned) for finding in period.findings]
    baseline = period.without(faults)
    harms = []
    for finding in period.findings:
        harm = _compare(finding, baseline)
        if clause := _describe_control(finding, baseline):
            comparison = f"Without your {verb(len(faults), 'fault', 'faults')}, {clause}."
            harm = harm._replace(comparison=comparison)
        harms.append(harm)
    return sorted(harms, key=lambda harm: (rank_of(harm.finding.result), harm.blame != "added"))


def _describe_control(finding: Finding, baseline: Period) -> str:
    """Return a clause on the harm of the kind of `finding` in `baseline`, or else ""."""
    if finding.kind == DAMAGED_KEYS:
        audit = baseline.audit
        return describe_damage(audit.keys) if audit and audit.keys.total else ""
    if finding.timeouts:
        return baseline.count_missing_answers() if baseline.unanswered else ""
    for summary in baseline.properties:
        if summary.name != finding.kind:
            continue
        is_code = summary.name == "code"
        guarantee = f"the guarantee “{summary.name}”"
        if any(other.kind == finding.kind for other in baseline.findings):
            return "the code has an error too" if is_code else f"{guarantee} is violated too"
        if summary.standing == "holds":
            return "the code has no error" if is_code else f"{guarantee} holds"
    return ""


def _compare(finding: Finding, baseline: Period) -> Harm:
    alike = [other for other in baseline.findings if other.kind == finding.kind]
    if finding.result == "broken":
        alike = [other for other in alike if other.result == "broken"]
    cases_without = max((other.cases for other in alike), default=0)
    excess = finding.cases - cases_without
    if excess <= 0:
        # If the user has crashed one of the test's victims first, the test alone no longer explains
        # its timeout. The control shows that it is still the planned one.
        is_planned = finding.is_planned or all(other.is_planned for other in alike)
        return Harm(finding, "other", is_planned)
    is_small = excess <= _CHANCE_DEVIATIONS * sqrt(finding.cases + cases_without)
    if is_small and _may_be_chance(finding, baseline, cases_without):
        return Harm(finding, "uncertain", finding.is_planned)
    return Harm(finding, "added")


def _may_be_chance(finding: Finding, baseline: Period, cases_without: int) -> bool:
    """Return whether the scenario's own faults can do this harm, given other random draws."""
    if finding.timeouts:
        return all(op.is_due_to_scenario and not op.is_due_to_added for op in finding.timeouts)
    if finding.kind != DAMAGED_KEYS or not cases_without:
        return False
    obstacles = baseline.run.record.faults_before(baseline.tick).obstacles
    return any(entry.loss and entry.cleared > (baseline.since or 0) for entry in obstacles)
