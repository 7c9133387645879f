"""Put the result of a run or a grading into words, once for the shell, REST, notebook and page.

A plain test has one answer, such as "Passed (40 of 40 points)". After a fault, one word would
mislead: correct code can lose points, and wrong code can keep them. So there are two answers then,
one for the faults and one for the course's points.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Literal

import msgspec

from ringscope.course.report import Check, Report
from ringscope.course.verdict import (
    GradingVerdict,
    all_checks,
    deciding_check,
    describe_check,
    describe_outcome,
    find_worst_tolerance,
    list_notes,
    name_subjects,
    needs_two_answers,
    worst_of,
)
from ringscope.phrasing import join_words, pluralize, verb
from ringscope.tolerance.report import ToleranceReport


class ResultLine(msgspec.Struct, frozen=True):
    """One answer in the result of a run or a grading.

    Attributes:
        label: What the answer is about. It is empty for a plain verdict, such as "Passed".
        headline: The answer in a few words, without a full stop.
        detail: The evidence or the reason. It names the tested code, except for faults.
        parts: Further lines, such as the answer for each added fault.
        brief: The headline without the points, for a page that shows them elsewhere. It is empty
            if `headline` has no points.
    """

    label: Literal["", "Faults", "Course points", "Guarantees"]
    headline: str
    detail: str = ""
    parts: tuple[str, ...] = ()
    brief: str = ""

    @property
    def title(self) -> str:
        """The label and the headline."""
        return f"{self.label}: {self.headline}" if self.label else self.headline

    @property
    def text(self) -> str:
        """The whole answer, with each of its parts on an indented line."""
        return "\n  ".join([f"{self.title}. {self.detail}".rstrip(), *self.parts])


def describe_result(reports: Sequence[Report]) -> list[ResultLine]:
    """Return the answers for `reports` (one per seed), the most important first."""
    worst = worst_of(reports)
    faults = []
    if find_worst_tolerance(reports):
        faults.append(_describe_faults_of(reports))
    if needs_two_answers(reports) or any(check.changed_premise for check in all_checks(worst)):
        return [*faults, _with_subjects(_describe_checks(reports), reports)]
    check = deciding_check(worst)
    detail = describe_check(worst, check) if check else " ".join(list_notes(reports))
    line = ResultLine("", describe_outcome(reports), detail, brief=_describe_briefly(reports))
    return [_with_subjects(line, reports), *faults]


def _describe_briefly(reports: Sequence[Report]) -> str:
    worst = worst_of(reports)
    graded = [*worst.mp1.checks, *worst.mp2.checks]
    if not graded:
        return ""
    outcome = describe_outcome(reports, with_points=False)
    return _count_passed_checks(graded) if outcome == "Passed" else outcome


def _count_passed_checks(checks: Sequence[Check]) -> str:
    passed = sum(check.passed is True for check in checks)
    if passed == len(checks):
        return "Passed the check" if passed == 1 else f"Passed all {passed} checks"
    clauses = [f"{passed} of {pluralize(len(checks), 'check')} passed", *count_lost_checks(checks)]
    return ", ".join(clauses)


def _with_subjects(line: ResultLine, reports: Sequence[Report]) -> ResultLine:
    detail = " ".join([line.detail, *name_subjects(reports)]).lstrip()
    return msgspec.structs.replace(line, detail=detail)


def describe_faults(tolerance: ToleranceReport) -> ResultLine:
    """Return the answer for all faults of a run, with those for single faults if they differ."""
    answers = tolerance.faults
    if len(answers) == 1 and answers[0].headline == tolerance.headline:
        answers = ()
    parts = tuple(f"Tick {answer.began}: {answer.text}" for answer in answers)
    evidence = tolerance.evidence
    return ResultLine("Faults", tolerance.headline, evidence[:1].upper() + evidence[1:], parts)


def _describe_faults_of(reports: Sequence[Report]) -> ResultLine:
    worst = find_worst_tolerance(reports)
    assert worst is not None
    line = describe_faults(worst.tolerance)
    results = Counter(found.result for report in reports for found in report.tolerance.values())
    if results.total() == 1:
        return line
    counts = ", ".join(f"{count:,} {name.replace('_', ' ')}" for name, count in results.items())
    source = f"This is {worst.scenario} with seed {worst.seed}. Of all runs with faults: {counts}."
    return msgspec.structs.replace(line, detail=f"{line.detail} {source}")


def _describe_checks(reports: Sequence[Report]) -> ResultLine:
    """Describe the points of the worst seed, or its guarantees if there are no points."""
    report = min([worst_of(reports), *reports], key=lambda seed: seed.mp1.total + seed.mp2.total)
    graded = [*report.mp1.checks, *report.mp2.checks]
    seed = f" with seed {report.seed}, the worst of {len(reports):,}" if len(reports) > 1 else ""
    failed = [describe_check(report, check) for check in _list_unexplained(report)]
    if not graded:
        detail = failed[:1] if deciding_check(report) else list_notes(reports)
        return ResultLine("Guarantees", _count_guarantees(report) + seed, " ".join(detail))
    points = f"{sum(check.points for check in graded)} of {sum(check.max for check in graded)}"
    headline = ", ".join([points + seed, *count_lost_checks(graded)])
    reasons = " ".join([explain_premises(graded), *failed[:1]]).strip()
    return ResultLine("Course points", headline, reasons, brief=_count_passed_checks(graded))


def _list_unexplained(report: Report) -> Iterator[Check]:
    """Yield the lost checks that neither a changed premise nor the answer on faults covers."""
    covered = set(report.unchecked)
    for scenario, tolerance in report.tolerance.items():
        names = *tolerance.exempt, tolerance.guarantee, "survival"
        covered.update(f"{scenario}.{name}" for name in names)
    for check in all_checks(report):
        if not (check.passed or check.changed_premise or check.id in covered):
            yield check


def _count_guarantees(report: Report) -> str:
    checks = [check for check in report.properties if check.id not in report.unchecked]
    held = sum(check.passed is True for check in checks)
    clauses = [f"{held} of {len(checks)} {verb(held, 'holds', 'hold')}"]
    for passed, state in (False, "violated"), (None, "not decided"):
        if names := _name_guarantees([check for check in checks if check.passed is passed]):
            clauses.append(f"{join_words(names, 3)} {verb(len(names), 'is', 'are')} {state}")
    return ", ".join(clauses)


def _name_guarantees(checks: Sequence[Check]) -> list[str]:
    return list(dict.fromkeys(check.id.rpartition(".")[2] for check in checks))


def count_lost_checks(checks: Sequence[Check]) -> Iterator[str]:
    """Yield clauses such as "1 check failed" and "2 checks do not apply"."""
    results = Counter(check.passed for check in checks if not check.changed_premise)
    for passed, state in (False, "failed"), (None, "undecided"):
        if results[passed]:
            yield f"{pluralize(results[passed], 'check')} {state}"
    if changed := len(checks) - results.total():
        yield f"{pluralize(changed, 'check')} {verb(changed, 'does', 'do')} not apply"


def explain_premises(checks: Sequence[Check]) -> str:
    """Say why some of `checks` do not apply, or return "" if all of them do."""
    changed = [check for check in checks if check.changed_premise]
    if not changed:
        return ""
    premises = join_words(dict.fromkeys(check.changed_premise for check in changed))
    lost = pluralize(sum(check.max - check.points for check in changed), "point")
    return (
        f"The course's test {premises}. The added actions have changed that. To see whether the "
        f"code earns the missing {lost}, grade it without them."
    )


def explain_outcome(
    outcome: GradingVerdict, tolerance: ToleranceReport, lost: Sequence[Check]
) -> str:
    """Return a clause on why the checks give `outcome`, or "" if `tolerance` suggests the same.

    `lost` has the checks that count for `outcome`, and have not passed.
    """
    if (outcome, tolerance.result) in (("passed", "survived"), ("failed", "broken")):
        return ""
    if outcome == "passed":
        return "no check has failed, and the faults have shown no bug"
    deciding = [check for check in lost if check.passed is False] or lost
    graded = [check for check in deciding if check.max]
    if graded and all(check.changed_premise for check in graded):
        return "the course's checks count for the exit code even if they do not apply"
    if graded:
        return "points were lost in the course's test"
    names = _name_guarantees(deciding)
    subject = f"{verb(len(names), 'the check', 'the checks')} of {join_words(names, 3)}"
    if outcome == "undecided":
        return f"{subject} {verb(len(names), 'is', 'are')} not decided"
    if set(names) <= set(tolerance.exempt):
        return f"{subject} failed, which counts although the faults explain it"
    return f"{subject} failed"
