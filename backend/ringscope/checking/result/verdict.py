"""Combine checks into a verdict: passed, failed or undecided.

The verdict is that of the worst check that applies, in a single run and in a grading over many
seeds. `decision` decides which checks apply.
"""

from collections.abc import Iterable, Sequence
from typing import Literal

from msgspec.structs import replace

from ringscope.checking.course.report import Check, Report

#: `undecided`, which is shown as "Not decided", means that the evidence for a pass is missing.
GradingVerdict = Literal["passed", "failed", "undecided"]
#: Maps `Check.passed` to a verdict, ordered from worst to best.
_OUTCOMES: dict[bool | None, GradingVerdict] = {False: "failed", None: "undecided", True: "passed"}
_WORST_FIRST = list(_OUTCOMES.values())


def all_checks(report: Report) -> list[Check]:
    """Return the checks of MP1, of MP2 and of the properties, in that order."""
    return [*report.mp1.checks, *report.mp2.checks, *report.properties]


def with_properties(report: Report, checks: Sequence[Check]) -> Report:
    """Return `report` with `checks` as its properties, and with the `unchecked` ones among them."""
    # Several solutions may run the same scenario. One's result must not hide another's failure.
    lost = {check.id for check in checks if check.applies and not check.passed}
    unchecked = [check.id for check in checks if not check.applies and check.id not in lost]
    return replace(report, properties=checks, unchecked=unchecked)


def list_applying_checks(report: Report) -> list[Check]:
    """Return the checks on which the verdict of `report` rests."""
    # In a report that release 0.14 or an earlier one has stored, only `unchecked` says this.
    checks = all_checks(report)
    return [check for check in checks if check.applies and check.id not in report.unchecked]


def verdict_of(reports: Sequence[Report]) -> GradingVerdict:
    """Return the worst outcome among the checks that apply in all `reports`."""
    results = {check.passed for report in reports for check in list_applying_checks(report)}
    return worst_outcome(_OUTCOMES[passed] for passed in results)


def worst_outcome(outcomes: Iterable[GradingVerdict]) -> GradingVerdict:
    """Return the worst of `outcomes`, or "undecided" if there are none.

    "failed" is worse than "undecided", which is worse than "passed".
    """
    return min(outcomes, key=_WORST_FIRST.index, default="undecided")


def deciding_check(report: Report) -> Check | None:
    """Return the first failed check that applies, or else the first undecided one, or None."""
    checks = list_applying_checks(report)
    for wanted in False, None:
        for check in checks:
            if check.passed is wanted:
                return check
    return None


def worst_of(reports: Sequence[Report]) -> Report:
    """Return the report of the worst seed.

    Among the reports with the worst verdict, a bug comes first, and then the fewest points.
    """

    def rank(report: Report) -> tuple[int, bool, float]:
        has_bug = any(found.result == "broken" for found in report.tolerance.values())
        points = report.mp1.total + report.mp2.total
        return _WORST_FIRST.index(verdict_of([report])), not has_bug, points

    return min(reports, key=rank)
