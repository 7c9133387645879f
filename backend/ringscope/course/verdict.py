"""The one verdict on a whole grading, which the shell, JSON and JUnit all give."""

from collections.abc import Sequence
from typing import Literal

from ringscope.course.report import Check, Report
from ringscope.phrasing import join_words, pluralize

#: `undecided`: nothing has failed, but a run ended without showing that a property holds.
GradingVerdict = Literal["passed", "failed", "undecided"]


def all_checks(report: Report) -> list[Check]:
    """Return the checks with points, then those of properties."""
    return [*report.mp1.checks, *report.mp2.checks, *report.properties]


def _deciding(report: Report) -> list[Check]:
    return [check for check in all_checks(report) if check.id not in report.unchecked]


def verdict_of(reports: Sequence[Report]) -> GradingVerdict:
    """Return `passed` only if no point is lost and the runs show that their properties hold."""
    results = {check.passed for report in reports for check in _deciding(report)}
    if False in results:
        return "failed"
    return "passed" if results == {True} else "undecided"


def summary_of(reports: Sequence[Report]) -> str:
    """Return the verdict in words, with the points of the worst seed and the first reason."""
    verdict = verdict_of(reports)
    alike = [report for report in reports if verdict_of([report]) == verdict]
    worst = min(alike, key=lambda report: report.mp1.total + report.mp2.total)
    head = verdict.capitalize()
    if len(reports) > 1:
        head += f" with {len(alike)} of {pluralize(len(reports), 'seed')}"
        head += "" if verdict == "passed" else f", such as seed {worst.seed}"
    if sections := [section for section in (worst.mp1, worst.mp2) if section.checks]:
        won = " + ".join(str(section.total) for section in sections)
        most = " + ".join(str(section.max) for section in sections)
        head += f" ({won} of {most} points)"
    wanted = False if verdict == "failed" else None
    if first := next((check for check in _deciding(worst) if check.passed is wanted), None):
        return f"{head}. {first.title}: {first.reason}"
    missed = [one for one in worst.properties if one.id.endswith(".faults")]
    unchecked = [name for name in worst.unchecked if all(name != one.id for one in missed)]
    remarks = [f"Not checked: {join_words(unchecked, 6)}."] if unchecked else []
    return " ".join([f"{head}.", *remarks, *(f"{one.title}: {one.reason}" for one in missed[:1])])
