"""The functions that composed a verdict's words in release 0.14. Today one module words it."""

from collections.abc import Sequence
from typing import NamedTuple

import click

from ringscope.course import _result_text
from ringscope.course._result import Result
from ringscope.course.report import Check, Report
from ringscope.course.verdict import GradingVerdict, verdict_of
from ringscope.tolerance.report import ToleranceReport, rank_of

#: The end of the id of a check whose `kind` is "hand-in".
HAND_IN = ".hand-in"
_AGREEING = ("passed", "survived"), ("failed", "broken"), ("undecided", "unchecked")


class _FoundTolerance(NamedTuple):
    scenario: str
    seed: int
    tolerance: ToleranceReport


def find_worst_tolerance(reports: Sequence[Report]) -> _FoundTolerance | None:
    """Return the worst answer on faults in `reports` with its run, or None if they have none."""
    found = (
        _FoundTolerance(name, report.seed, tolerance)
        for report in reports
        for name, tolerance in report.tolerance.items()
    )
    return min(found, key=lambda entry: rank_of(entry.tolerance.result), default=None)


def needs_two_answers(reports: Sequence[Report]) -> bool:
    """Return whether the user has added a fault, or the answer on faults adds to the verdict."""
    worst = find_worst_tolerance(reports)
    if worst is None:
        return False
    if any(found.faults for report in reports for found in report.tolerance.values()):
        return True
    return (verdict_of(reports), worst.tolerance.result) not in _AGREEING


def describe_outcome(reports: Sequence[Report], *, with_points: bool = True) -> str:
    """Return the first sentence of `summary_of`, without its full stop."""
    line = _result_text.describe_result(reports)
    headline = line.headline if with_points else line.headline.partition(" (")[0]
    return _result_text.with_released_word(headline, Result.of(reports))


def list_notes(reports: Sequence[Report]) -> list[str]:
    """Return sentences on what a pass has not checked. There are none for other verdicts."""
    return list(_result_text.list_notes(reports, Result.of(reports)))


def headline_of(reports: Sequence[Report]) -> str:
    """Return the verdict on `reports` without its cause. The tested code comes last."""
    subjects = _result_text.name_subjects(reports)
    return " ".join([f"{describe_outcome(reports)}.", *list_notes(reports), *subjects])


def explain_exit_code(
    outcome: GradingVerdict, tolerance: ToleranceReport, lost: Sequence[Check]
) -> None:
    """Print the exit code for `outcome`, unless `tolerance` suggests the same."""
    if (outcome, tolerance.result) not in _AGREEING:
        code = 0 if outcome == "passed" else 1
        click.echo(f"Exit code {code}: the result is {_result_text.WORDS[outcome]}.")
