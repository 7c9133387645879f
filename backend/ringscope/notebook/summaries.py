"""Choose the words with which a notebook shows a verdict, a grade and the properties of a run.

The course's checks expect one fixed script, so correct code can lose points after an added fault.
Like the dashboard, these summaries then say whether the peers survived, and which checks do not
apply.
"""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from ringscope.course._result import count_lost_checks, describe_faults, explain_premises
from ringscope.course._subject import describe_tested
from ringscope.course.official import grading_note
from ringscope.course.report import Check
from ringscope.course.run_verdict import PROVISIONAL, RunVerdict
from ringscope.course.verdict import HAND_IN, GradingVerdict
from ringscope.history.properties import PropertySummary
from ringscope.phrasing import pluralize, verb
from ringscope.scenario import Scenario
from ringscope.simulation.inputs import RunInputs
from ringscope.summary import Summary
from ringscope.tolerance.report import ToleranceReport

#: The word for each value of `Check.passed`. Capitals make a failure easy to find without colour.
_RESULTS = {True: "passed", False: "FAILED", None: "undecided"}


class ScenarioGrade(NamedTuple):
    """The result of grading one scenario with one or more seeds.

    Attributes:
        outcomes: The outcome for each seed.
        seed: The seed with the worst result. The remaining fields are about this seed.
        checks: The checks that count for the outcome.
        tolerance: Whether the peers survived, or None if the scenario adds no fault.
    """

    name: str
    outcomes: Sequence[GradingVerdict]
    seed: int
    checks: Sequence[Check]
    tolerance: ToleranceReport | None


def summarize_grade(
    scenario: Scenario, checks: Sequence[Check], verdict: RunVerdict | None
) -> Summary:
    """Summarize the course's `checks` of one run. `verdict` adds what the points do not show."""
    if not checks:
        advice = "See run.verdict and run.properties for the result of this run."
        return Summary("No points to earn", [f"{grading_note(scenario)} {advice}"])
    paragraphs = [describe_tested([scenario]), explain_premises(checks), grading_note(scenario)]
    if scenario.capabilities.is_remote:
        paragraphs.append(PROVISIONAL)
    lead = _describe_beyond_points(verdict) if verdict else None
    if lead is not None:
        paragraphs.insert(0, lead)
    rows = [
        (
            check.id,
            f"{check.points} of {check.max}",
            _result_of(check),
            f"{check.title}: {_reason_of(check)}",
        )
        for check in checks
    ]
    columns = "Check", "Points", "Result", "Reason"
    return Summary(_describe_total(checks), paragraphs, columns, rows)


def _describe_beyond_points(verdict: RunVerdict) -> str | None:
    """Return the most important result that the points of a run do not show, if there is one."""
    if verdict.answers and verdict.answers[0].label == "Faults":
        return verdict.answers[0].text
    if verdict.tolerance and verdict.fault_tolerance == "broken":
        return describe_faults(verdict.tolerance).text
    if verdict.check and not verdict.check.max:  # For example, `make` has failed.
        return _describe_loss(verdict.check)
    return None


def summarize_grading(grades: Sequence[ScenarioGrade], *, is_provisional: bool = False) -> Summary:
    """Summarize the result of `rs.grade`, with one row for each scenario.

    `is_provisional` says that the points are from live runs of C++.
    """
    if not grades:
        return Summary("Nothing was graded", ["The argument seeds= has no seeds."])
    checks = [check for grade in grades for check in grade.checks]
    paragraphs = [explain_premises(checks)]
    if not any(check.max for check in checks):
        paragraphs.append("The course has no test here, so only the properties were checked.")
    seeds = len(grades[0].outcomes)
    if seeds > 1:
        paragraphs.append(f"Each scenario counts with the worst of its {seeds:,} seeds.")
    columns = ("Scenario", "Points", "Result", "Reason")
    rows = list(map(_scenario_row, grades))
    # Every scenario has the same check for an obstacle to submission, so we give its reason once.
    paragraphs += dict.fromkeys(_describe_loss(c) for c in checks if c.id.endswith(HAND_IN))
    headline = _describe_total(checks)
    if is_provisional:
        return Summary(f"{headline} (not confirmed)", [*paragraphs, PROVISIONAL], columns, rows)
    return Summary(headline, paragraphs, columns, rows)


def with_advice(summary: Summary, losing: Sequence[RunInputs]) -> Summary:
    """Return `summary` with *Fix next* below its headline, if a user's code has `losing` runs."""
    if not any(run.scenario.code for run in losing):
        return summary
    from ringscope.notebook._advice import advise  # Importing the grader is slow.

    return summary._replace(paragraphs=["\n".join(advise(losing)), *summary.paragraphs])


def _scenario_row(grade: ScenarioGrade) -> tuple[str, ...]:
    lost = [check for check in grade.checks if not check.passed]
    results = sorted(set(map(_result_of, lost)))
    result = ", ".join(results) or "passed"
    if grade.tolerance and grade.tolerance.result == "broken":
        result = "BROKEN"
    reasons = [describe_faults(grade.tolerance).text] if grade.tolerance else []
    reasons += (_describe_loss(check) for check in lost if not check.id.endswith(HAND_IN))
    seeds = len(grade.outcomes)
    if lost and seeds > 1:
        passed = grade.outcomes.count("passed")
        reasons.insert(0, f"Passed with {passed:,} of {seeds:,} seeds. With seed {grade.seed}:")
    return grade.name, _points_of(grade.checks) or "none", result, "\n".join(reasons)


def summarize_property_results(
    properties: Sequence[PropertySummary], exempt: Sequence[str]
) -> Summary:
    """Summarize `properties`. The peers are not to blame for violating those named in `exempt`."""
    rows = []
    others = Counter[str]()
    for summary in properties:
        status = "never exercised" if summary.is_unchecked and summary.unchanged else summary.status
        reason = summary.text_with_count
        if summary.violated_at is not None:
            reason += f" It was first violated at tick {summary.violated_at}."
        if status == "violated" and summary.name in exempt:
            status = "violated but exempt"
            reason += " This does not count as a bug; see run.verdict."
        if status != "holds":
            others[status] += 1
        rows.append((summary.name, "VIOLATED" if status == "violated" else status, reason))
    held = len(rows) - others.total()
    noun = verb(len(rows), "property", "properties")
    counts = [f"{held} of {len(rows)} {noun} {verb(held, 'holds', 'hold')}"]
    counts += [f"{number} {status}" for status, number in others.items()]
    return Summary(", ".join(counts), (), ("Property", "Status", "Reason"), rows)


def _points_of(checks: Sequence[Check]) -> str:
    most = sum(check.max for check in checks)
    return f"{sum(check.points for check in checks)} of {most}" if most else ""


def _describe_total(checks: Sequence[Check]) -> str:
    total = f"{pluralize(sum(check.passed is True for check in checks), 'check')} passed"
    if points := _points_of(checks):
        total = f"{points} points"
    return ", ".join([total, *count_lost_checks(checks)])


def _result_of(check: Check) -> str:
    return "does not apply" if check.changed_premise else _RESULTS[check.passed]


def _reason_of(check: Check) -> str:
    if check.changed_premise:
        return f"This check {check.changed_premise}. {check.reason}"
    return check.reason


def _describe_loss(check: Check) -> str:
    return f"{check.title}: {_reason_of(check)}"
