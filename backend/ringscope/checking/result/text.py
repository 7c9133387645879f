"""Put the result of a run or a grading into words, once for the shell, REST, notebook and page.

The text has one word, the facts that it rests on, and advice on what to do next:

    Failed. 7 of 100 keys are lost (see key tea) and 93 are intact.
    This is a bug in your code. To see what happened, use ...

One run cannot show that code is right, so the text never acquits it. `tests/facts` checks each kind
of sentence against the events of the run, and fails for a kind that it does not know.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Literal

import msgspec

from ringscope.checking.audit.ending import DoubtKind, FinalHarm
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.report import Check, Report, RunFacts, Score
from ringscope.checking.course.subject import Subject, describe_subjects
from ringscope.checking.result.decision import Result, explain_pass_of_run, is_missing_run
from ringscope.checking.result.verdict import GradingVerdict, list_applying_checks, verdict_of
from ringscope.support.phrasing import capitalize, join_words, pluralize, verb

WORDS: dict[GradingVerdict, str] = {
    "passed": "Passed",
    "failed": "Failed",
    "undecided": "Not decided",
}
#: The note on a pass of a node that has no property other than "code".
ONLY_CODE_CHECKED = "No exception was raised, and no assert failed. Nothing else was checked."

_ASK_WHY = "To see what happened, use `ringscope why`, or “Why?” in the dashboard."
_FROM_OFFICIAL_RUN = (
    "This result is from a run with the course's driver, which Ringscope cannot show tick by tick."
)
#: How to get the missing evidence, for each kind of doubt.
_ADVICE_ON_DOUBTS: dict[DoubtKind, str] = {
    "no-effect": "Change the tick or the target of the fault, and run again.",
    "active-fault": "End the fault earlier, with UNTIL or HEAL, and leave time to recover.",
    "too-early": "Raise TICKS, or move the fault to an earlier tick.",
    "too-many-down": "Keep more peers running until the run ends.",
    "timeout": _ASK_WHY,
    "removal": "To test the detector, replace the fault with a pause of a few ticks.",
    "suspicion": "To look for faults that make a client see this, run `ringscope hunt`.",
    "values": "Fix the code if it should return the written value. Otherwise give it a workload.",
    "outside": "Use only faults that the node's assumptions allow.",
    "too-large": "Use fewer peers or keys.",
    "unmatched": "Change the code to log each result with its own kind, key and transID.",
    "unsupported": "Change or remove this operation, and run again.",
    "unchecked": "Extend the scenario to test this, and run again.",
}
_BUILT_IN_OUTCOMES: dict[GradingVerdict | None, str] = {
    "passed": "The built-in store passes the same scenario.",
    "failed": "The built-in store fails the same scenario, too.",
    "undecided": "For the built-in store, the same scenario is not decided.",
    None: "",
}


class ResultLine(msgspec.Struct, frozen=True):
    """The result of a run or a grading, or one of its details.

    Attributes:
        label: What a detail is about. It is empty for the result itself.
        headline: A few words without a full stop. Those of the result begin with "Passed",
            "Failed" or "Not decided".
        detail: The cause or the evidence.
        parts: Further lines, such as the answer for each added fault, and the tested code.
        brief: The headline without the points, for a page that shows them elsewhere. It is empty
            if `headline` has no points.
        advice: Whether the harm is a bug, and what to do next. It is empty for a detail, and for
            the result of unchanged tests without harm, whose `detail` has everything.
    """

    label: Literal["", "Faults", "Course points", "Guarantees", "Expectations"]
    headline: str
    detail: str = ""
    parts: tuple[str, ...] = ()
    brief: str = ""
    advice: str = ""

    @property
    def title(self) -> str:
        """The label and the headline."""
        return f"{self.label}: {self.headline}" if self.label else self.headline

    @property
    def text(self) -> str:
        """The whole text. The advice has a line of its own, and each part an indented line."""
        lines = [f"{self.title}. {self.detail}".rstrip(), self.advice]
        lines += (f"  {part}" for part in self.parts)
        return "\n".join(filter(None, lines))

    @property
    def summary(self) -> str:
        """The whole text in one line."""
        return _join(f"{self.title}.", self.detail, self.advice, *self.parts)


def describe_result(reports: Sequence[Report]) -> ResultLine:
    """Return the result of `reports`, which has one report for each seed."""
    result = Result.of(reports)
    report = result.report
    headline = _name_outcome(result, reports)
    cause = _join(_describe_cause(result), *_list_notes(result))
    advice = _advise(result)
    parts = list(_list_details(result))
    graded = [*report.mp1.checks, *report.mp2.checks]
    has_full_points = bool(graded) and all(check.passed for check in graded)
    # The course gives nothing if `make` fails, whatever the live runs have earned.
    has_failed_make = result.check is not None and result.check.kind == "build"
    has_void_points = has_failed_make and any(check.points for check in graded)
    is_course_grade = report.is_course_grade and not has_void_points
    is_failed_grade = is_course_grade and result.outcome == "failed"
    brief = ""
    if score := _find_stated_score(report):
        points = f"{score.points:,} of {pluralize(score.max, 'point')}"
        if score.points and score.points == score.max and result.outcome == "failed":
            headline += f", although the expectations give {points}"
        else:
            brief = headline
            headline += f" ({points})"
        if graded:
            parts.append(_describe_checks(report).text)
    elif has_full_points and (is_failed_grade or result.cause in ("bug", "code")):
        headline += f", although the tests give {_count_points(report)}"
    elif is_course_grade:
        brief = _count_passed_checks(graded) if headline == WORDS["passed"] else headline
        headline += f" ({_count_points(report)})"
    elif graded and not has_void_points:
        parts.append(_describe_checks(report).text)
    parts += _name_subjects(reports)
    parts += _describe_official_runs(report, cause)
    if report.is_course_grade and not (result.harm or result.doubt):
        return ResultLine("", headline, _join(cause, advice, *parts), brief=brief)
    return ResultLine("", headline, cause, tuple(parts), brief, advice)


def list_answers(reports: Sequence[Report]) -> list[ResultLine]:
    """Return the result of `reports`, followed by its details on the faults and on the checks."""
    result = Result.of(reports)
    lines = [describe_result(reports)]
    if result.facts and result.facts.tolerance and result.facts.ending.faults:
        lines.append(describe_faults(result.facts.tolerance))
    elif result.report.tolerance:
        lines.append(describe_faults(next(iter(result.report.tolerance.values()))))
    if not result.report.is_course_grade:
        lines.append(_describe_checks(result.report))
    return lines


def summary_of(reports: Sequence[Report]) -> str:
    """Return the result of `reports` in one line."""
    return describe_result(reports).summary


def _describe_official_runs(report: Report, cause: str) -> Iterator[str]:
    names = {subject.reference: subject.name for subject in report.subjects}
    for reference, text in report.official_runs.items():
        if text not in cause:
            yield f"{names[reference]}: {text}" if len(names) > 1 else text


def _name_subjects(reports: Sequence[Report]) -> list[str]:
    """Return the text that names the tested code, or nothing for reports of an older release."""
    first = reports[0]
    text = describe_subjects(first.subjects, first.changed_scenarios, first.replaced_scenarios)
    return [text] if text else []


def _join(*sentences: str) -> str:
    return " ".join(filter(None, sentences))


# --- the headline ---------------------------------------------------------------------------------


def _name_outcome(result: Result, reports: Sequence[Report]) -> str:
    text = WORDS[result.outcome]
    if len(reports) > 1:
        alike = sum(verdict_of([report]) == result.outcome for report in reports)
        text += f" with {alike:,} of {pluralize(len(reports), 'seed')}"
        if result.outcome != "passed":
            text += f", for example seed {result.report.seed}"
    return text


def _find_stated_score(report: Report) -> Score | None:
    """Return the sum of the points for expectations, or None if no scenario sets `POINTS`."""
    if not any(facts.has_stated_points for facts in report.facts):
        return None
    scores = [facts.score for facts in report.facts if facts.score]
    return Score(sum(score.points for score in scores), sum(score.max for score in scores))


def _count_points(report: Report) -> str:
    sections = [section for section in (report.mp1, report.mp2) if section.checks]
    earned = " + ".join(str(section.total) for section in sections)
    maximum = " + ".join(str(section.max) for section in sections)
    return f"{earned} of {maximum} points"


def _count_passed_checks(checks: Sequence[Check]) -> str:
    passed = sum(check.passed is True for check in checks)
    if passed == len(checks):
        return "Passed the check" if passed == 1 else f"Passed all {passed:,} checks"
    clauses = [
        f"{passed:,} of {pluralize(len(checks), 'check')} passed",
        *count_lost_checks(checks),
    ]
    return ", ".join(clauses)


# --- the cause ------------------------------------------------------------------------------------


def _is_pass_of_several(result: Result) -> bool:
    is_plain_pass = result.cause in ("survived", "excused", "expected", "no-fault")
    return is_plain_pass and result.facts is not None and result.facts.is_one_of_several


def _describe_cause(result: Result) -> str:
    if _is_pass_of_several(result):
        return "All checks hold in every scenario."
    facts = result.facts
    if facts and (text := _describe_run(result)):
        return f"In {facts.scenario}: {text}" if facts.is_one_of_several else text
    if result.outcome == "passed":
        return ""
    return describe_check(result.report, result.check) if result.check else "No check applies."


def _describe_run(result: Result) -> str:
    """Return what was measured in the run of `result`, or "" if a check says everything."""
    assert result.facts is not None
    ending = result.facts.ending
    if result.cause == "expected":
        return _join(_count_expectations(result.report, result.facts), _describe_damage(result))
    if result.check and result.cause in ("expectation", "unevaluated"):
        return describe_check(result.report, result.check)
    if result.cause == "no-fault":
        return "All checks hold, and the run had no fault."
    if result.cause in ("survived", "excused"):
        code = capitalize(_name_code(result.facts.subject))
        text = f"{code} survived {ending.faults}. {capitalize(ending.evidence)}"
        if result.harm and result.harm.limit:
            return f"{text} {result.harm.text} This is allowed: {result.harm.limit}."
        return text
    if result.doubt and result.doubt.kind == "too-early":
        return f"The run has ended too early. {result.doubt.text}"
    problem = result.worst_harm or result.doubt
    return problem.text if problem else ""


def _count_expectations(report: Report, facts: RunFacts | None = None) -> str:
    """Return a sentence on the expectations of one run, or of all runs if `facts` is None."""
    checks = [check for check in report.properties if check.expectation]
    if facts:
        checks = [check for check in checks if check.id.startswith(f"{facts.scenario}.")]
    held = sum(check.passed is True for check in checks)
    if held < len(checks):
        return f"{held:,} of {pluralize(len(checks), 'expectation')} {verb(held, 'holds', 'hold')}."
    if held == 1:
        return "The expectation holds."
    return "Both expectations hold." if held == 2 else f"All {held:,} expectations hold."


def _describe_damage(result: Result) -> str:
    if result.harm is None:
        return ""
    if result.harm.limit:
        return f"{result.harm.text} This fails nothing: {result.harm.limit}."
    return f"{result.harm.text} This fails nothing, because it is no proven bug."


def _name_code(subject: Subject) -> str:
    if subject.kind == "example":
        return f"the example {subject.name}"
    return "your code" if subject.kind == "user" else subject.text


def describe_check(report: Report, check: Check) -> str:
    """Return the title of a `check` of `report` that has not passed, with the reason."""
    if check.expectation:
        return f"Line {check.expectation.line}, `{check.title}`. {check.reason}"
    # In a grade that release 0.13 stored, the three membership tests share their titles.
    is_ambiguous = any(c.title == check.title and c.id != check.id for c in report.mp1.checks)
    name = f"{check.title} ({check.id})" if is_ambiguous else check.title
    if check.changed_premise:
        return f"{name}: This check does not apply. It {check.changed_premise}."
    reason = check.reason.rstrip()
    return f"{name}: {reason}" if reason.endswith((".", "?", "!")) else f"{name}: {reason}."


def _list_notes(result: Result) -> Iterator[str]:
    """Yield sentences on what a pass has not tested. There are none for other outcomes."""
    if result.outcome != "passed":
        return
    report = result.report
    tolerance = result.facts.tolerance if result.facts else None
    is_audited = bool(tolerance and tolerance.keys and result.cause in ("survived", "excused"))
    if not is_audited and all(check.kind == "code" for check in list_applying_checks(report)):
        yield ONLY_CODE_CHECKED
    # Official runs of C++ give only a log, so they can show nothing but the points.
    missing = [check for check in report.properties if is_missing_run(check)]
    if missing:
        names = dict.fromkeys(check.id.removesuffix(".code") for check in missing)
        unchecked = "damaged keys or other bugs" if report.mp2.checks else "other bugs"
        yield (
            f"In {join_words(names)}, only the course's checks were made. Ringscope has not "
            f"looked for {unchecked} there."
        )
    idle_faults = [c for c in report.properties if c.guarantee == "faults" and c.passed is None]
    if idle_faults:
        yield idle_faults[0].reason
    yield from dict.fromkeys(facts.warning for facts in report.facts if facts.warning)


# --- the advice -----------------------------------------------------------------------------------


def _advise(result: Result) -> str:
    facts = result.facts
    if result.cause in ("code", "points") and (change := _find_framework_change(result.report)):
        return f"The run has used your changed framework. {change}"
    match result.cause:
        case "course" | "expected":
            return ""
        case "expectation" if result.check and result.check.expectation:
            option = f"--check line-{result.check.expectation.line}"
            return _ASK_WHY.replace("`ringscope why`", f"`ringscope why {option}`")
        case "unevaluated":
            return "An expectation passes only with evidence. Change the test or the code."
        case "no-fault":
            return "To test fault tolerance, add a fault, such as a crash."
        case "survived" | "excused":
            return "To test more, try other faults or seeds."
        # Only an obstacle to submission is something to fix.
        case "unconfirmed" if result.check and not result.check.id.endswith(".hand-in"):
            return ""
        case "build" | "unconfirmed":
            return "Fix this, and grade again."
        case "code" if result.harm is None:
            return "This is a bug under any faults. Fix the code, and run again."
        case "points":
            return _advise_on_points(result)
        case "too-early" if result.doubt is None:
            return "Raise TICKS, or remove it."
    if facts and result.harm:
        return _advise_on_harm(result, result.harm, facts)
    if result.doubt:
        return _ADVICE_ON_DOUBTS[result.doubt.kind]
    if facts is None or result.check is None:
        return ""
    return _advise_on_guarantee(result.check, facts)


def _advise_on_points(result: Result) -> str:
    how_to_see = _FROM_OFFICIAL_RUN if result.check and result.check.owner else _ASK_WHY
    runs = result.report.facts
    changed = dict.fromkeys(name for facts in runs for name in facts.changed_settings)
    if not changed:
        return how_to_see
    values = verb(len(changed), "another value", "other values")
    return (
        f"The course's test has {values} for {join_words(changed)}. Also try the course's "
        f"settings. {how_to_see}"
    )


def _find_framework_change(report: Report) -> str | None:
    """Describe the changes to the course's framework that the live runs have used, if any."""
    changes = [
        check for check in report.properties if check.kind == "hand-in" and check.explanation
    ]
    changed = {check.owner for check in changes}
    # Otherwise the failure may belong to a solution with the course's framework.
    if changes and all(subject.reference in changed for subject in report.subjects):
        return changes[0].reason
    return None


def _advise_on_harm(result: Result, harm: FinalHarm, facts: RunFacts) -> str:
    code = _name_code(facts.subject)
    if harm.is_bug and harm == result.worst_harm:
        return f"This is a bug in {code}. {_ASK_WHY}"
    if harm.is_bug:
        return f"The run also shows a bug in {code}. {harm.text} {_ASK_WHY}"
    blame = f"This run cannot tell whether {code} has a bug."
    if harm.limit:
        subject = "The faults are" if facts.ending.faults else "The scenario is"
        blame = f"{subject} beyond the limits: {harm.limit}."
    return _join(blame, _BUILT_IN_OUTCOMES[facts.built_in_outcome], _ASK_WHY)


def _advise_on_guarantee(check: Check, facts: RunFacts) -> str:
    name = check.guarantee
    is_exempt = facts.tolerance is not None and name in facts.tolerance.exempt
    advice = _ASK_WHY if check.passed is False else "Raise TICKS, or extend the scenario."
    if check.passed is False and not is_exempt:
        return advice
    # Ringscope itself would not count this guarantee here.
    if facts.requires_all:
        request = "The option --properties asks for every guarantee, even if it does not apply."
        return f"{request} {advice}"
    if name in facts.listed:
        return f"The node lists {name} in `properties`. {advice}"
    return advice


# --- the details ----------------------------------------------------------------------------------


def _list_details(result: Result) -> Iterator[str]:
    """Yield a line for each scenario of a pass, or else for each of several added faults."""
    report = result.report
    if _is_pass_of_several(result):
        for facts in report.facts:
            if text := _describe_run(explain_pass_of_run(report, facts)):
                yield f"In {facts.scenario}: {text}"
    elif result.facts and result.facts.tolerance and len(result.facts.tolerance.faults) > 1:
        yield from describe_faults(result.facts.tolerance).parts


def describe_faults(tolerance: ToleranceReport) -> ResultLine:
    """Return the answer for all faults of a run, with those for single faults if they differ."""
    answers = tolerance.faults
    if len(answers) == 1 and answers[0].headline == tolerance.headline:
        answers = ()
    parts = tuple(f"Tick {answer.began}: {answer.text}" for answer in answers)
    return ResultLine("Faults", tolerance.headline, capitalize(tolerance.evidence), parts)


def _describe_checks(report: Report) -> ResultLine:
    """Count the points of `report`, or its guarantees if there are no points."""
    graded = [*report.mp1.checks, *report.mp2.checks]
    if not graded and any(facts.is_stated_test for facts in report.facts):
        return ResultLine("Expectations", _count_expectations(report).removesuffix("."))
    if not graded:
        return ResultLine("Guarantees", _count_guarantees(report))
    points = f"{sum(check.points for check in graded)} of {sum(check.max for check in graded)}"
    headline = ", ".join([points, *count_lost_checks(graded)])
    brief = _count_passed_checks(graded)
    return ResultLine("Course points", headline, explain_premises(graded), brief=brief)


def _count_guarantees(report: Report) -> str:
    checks = list_applying_checks(report)
    held = sum(check.passed is True for check in checks)
    clauses = [f"{held} of {len(checks)} {verb(held, 'holds', 'hold')}"]
    for passed, state in (False, "violated"), (None, "not decided"):
        names = list(dict.fromkeys(c.guarantee or c.kind for c in checks if c.passed is passed))
        if names:
            clauses.append(f"{join_words(names, 3)} {verb(len(names), 'is', 'are')} {state}")
    return ", ".join(clauses)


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
    explanation = f"The course's test {premises}. The added actions have changed that."
    lost = sum(check.max - check.points for check in changed)
    if not lost:
        return explanation
    return (
        f"{explanation} To see whether the code earns the missing {pluralize(lost, 'point')}, "
        "grade it without them."
    )
