"""Lay out a grade and the properties of a run for a notebook. A grade leads with the result."""

__lazy_modules__ = ["ringscope.notebook.advice"]

from collections import Counter
from collections.abc import Sequence

from ringscope.checking.course.official import grading_note
from ringscope.checking.course.report import Check, Report
from ringscope.checking.course.subject import describe_tested
from ringscope.checking.properties import PropertySummary
from ringscope.checking.result.run_verdict import RunVerdict
from ringscope.checking.result.text import WORDS, ResultLine, describe_check, describe_result
from ringscope.checking.result.verdict import all_checks, verdict_of, worst_of
from ringscope.notebook.advice import advise
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import verb
from ringscope.support.summary import Summary

_DOES_NOT_APPLY = "does not apply"
#: The word for each value of `Check.passed`. Capitals make a failure easy to find without colour.
_RESULTS = {True: "passed", False: "FAILED", None: "not decided"}
#: A result's cause and advice stay directly below its headline.
_LEADING_PARAGRAPHS = 2


def summarize_grade(
    scenario: Scenario, checks: Sequence[Check], verdict: RunVerdict | None
) -> Summary:
    """Summarize the course's `checks` of one run. `verdict` is None if it cannot be computed."""
    if not checks:
        advice = "See run.verdict and run.properties for the result of this run."
        return Summary("No points to earn", [f"{grading_note(scenario)} {advice}"])
    if verdict is None:
        lead = Summary(f"{_points_of(checks)} points", [describe_tested([scenario])])
    else:
        lead = verdict._summarize()
    paragraphs = [*lead.paragraphs, grading_note(scenario)]
    rows = [
        (check.id, _points_of([check]), _result_of(check), f"{check.title}: {_reason_of(check)}")
        for check in checks
    ]
    return Summary(lead.headline, paragraphs, ("Check", "Points", "Result", "Reason"), rows)


def summarize_grading(result: ResultLine, runs: Sequence[tuple[str, Sequence[Report]]]) -> Summary:
    """Summarize `rs.grade`. `runs` has each scenario's name, with its report for each seed."""
    paragraphs = [result.detail, result.advice, *result.parts]
    rows = [_scenario_row(name, reports) for name, reports in runs]
    return Summary(result.headline, paragraphs, ("Scenario", "Points", "Result", "Reason"), rows)


def with_advice(summary: Summary, losing: Sequence[RunInputs]) -> Summary:
    """Return `summary` with *Fix next* below its cause, if a user's code has `losing` runs."""
    if not any(run.scenario.code for run in losing):
        return summary
    paragraphs = list(summary.paragraphs)
    paragraphs.insert(_LEADING_PARAGRAPHS, "\n".join(advise(losing)))
    return summary._replace(paragraphs=paragraphs)


def _scenario_row(name: str, reports: Sequence[Report]) -> tuple[str, ...]:
    worst = worst_of(reports)
    outcome = verdict_of(reports)
    # Beside a failure, an undecided check would look like another failure.
    deciding = False if outcome == "failed" else None
    reasons = []
    if outcome != "passed" and len(reports) > 1:
        reasons.append(f"{describe_result(reports).headline}:")
    for check in all_checks(worst):
        if check.changed_premise:
            reasons.append(f"{check.title}: {_reason_of(check)}")
        elif check.applies and check.passed is deciding:
            reasons.append(describe_check(worst, check))
    word = _RESULTS[False] if outcome == "failed" else WORDS[outcome].lower()
    return name, _points_of(all_checks(worst)) or "none", word, "\n".join(reasons)


def summarize_property_results(
    properties: Sequence[PropertySummary], exempt: Sequence[str]
) -> Summary:
    """Summarize `properties`. `exempt` names the properties that do not apply in this run."""
    rows = []
    others = Counter[str]()
    for summary in properties:
        status = "never exercised" if summary.is_unchecked and summary.unchanged else summary.status
        reason = summary.text_with_count
        if summary.violated_at is not None:
            reason += f" It was first violated at tick {summary.violated_at}."
        if status == "violated" and summary.name in exempt:
            status = _DOES_NOT_APPLY
            reason += " This counts neither for nor against the code; see run.verdict."
        if status != "holds":
            others[status] += 1
        rows.append((summary.name, "VIOLATED" if status == "violated" else status, reason))
    held = len(rows) - others.total()
    noun = verb(len(rows), "property", "properties")
    counts = [f"{held} of {len(rows)} {noun} {verb(held, 'holds', 'hold')}"]
    for status, number in others.items():
        words = verb(number, status, "do not apply") if status == _DOES_NOT_APPLY else status
        counts.append(f"{number} {words}")
    return Summary(", ".join(counts), (), ("Property", "Status", "Reason"), rows)


def _points_of(checks: Sequence[Check]) -> str:
    most = sum(check.max for check in checks)
    return f"{sum(check.points for check in checks)} of {most}" if most else ""


def _result_of(check: Check) -> str:
    return _DOES_NOT_APPLY if check.changed_premise else _RESULTS[check.passed]


def _reason_of(check: Check) -> str:
    if check.changed_premise:
        return f"This check {check.changed_premise}. {check.reason}"
    return check.reason
