"""Put the result of a run or a grading into words, once for the shell, REST, notebook and page.

The text has one word, its cause, and advice on what to do next:

    Failed. 7 of 100 keys are lost (see key tea) and 93 are intact.
    This is a bug in your code, because the faults do not explain it. Fix it: ...

The advice accuses a user's code only if the faults do not explain the harm, and never acquits it.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Literal

import msgspec

from ringscope.checking.audit.ending import DoubtKind, FinalHarm
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.report import Check, Report, RunFacts
from ringscope.checking.course.subject import Subject, describe_subjects, is_correct_store
from ringscope.checking.result.decision import Result, is_missing_run, list_failing_harm
from ringscope.checking.result.verdict import (
    GradingVerdict,
    list_applying_checks,
    unexercised_invariants,
    verdict_of,
)
from ringscope.support.phrasing import capitalize, join_words, pluralize, quoted, verb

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
_USE_MILDER_FAULTS = "use fewer or milder faults"
_NO_CHANGE = "This run gives no reason to change the code."
#: How to get the missing evidence, for each kind of doubt.
_ADVICE_ON_DOUBTS: dict[DoubtKind, str] = {
    "no-effect": f"{_NO_CHANGE} Change the fault so that it takes effect, and run again.",
    "active-fault": (
        f"{_NO_CHANGE} End the fault earlier, with UNTIL or HEAL, and leave time to recover."
    ),
    "too-early": f"{_NO_CHANGE} Raise TICKS, so that the peers have time to recover.",
    "too-many-down": f"{_NO_CHANGE} Crash fewer peers, or restart them before the run ends.",
    "timeout": (
        "It is not known whether the code has to change. To find out, examine this operation with "
        "`ringscope why`, or “Why?” in the dashboard. If it is only slow, raise OPERATION_TIMEOUT."
    ),
    "removal": (
        "It is not known whether the code has to change. To find out, replace the fault with a "
        "pause of a few ticks, which no detector may take for a crash."
    ),
    "suspicion": (
        "It is not known whether the code has to change. To find out, run `ringscope hunt`, which "
        "looks for faults that make a client see the problem."
    ),
    "values": "Fix the code if it should return the written value. Otherwise give it a workload.",
    "outside": f"{_NO_CHANGE} Use only faults that the node's assumptions allow.",
    "too-large": "It is not known whether the code has to change. Use fewer peers or keys.",
    "unchecked": f"{_NO_CHANGE} Extend the scenario so that it tests this, and run again.",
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
        advice: Whether the code has to change, and what to do next. It is empty for a detail, and
            for the result of unchanged tests, whose `detail` has everything.
    """

    label: Literal["", "Faults", "Course points", "Guarantees"]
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


def describe_result(reports: Sequence[Report]) -> ResultLine:
    """Return the result of `reports`, which has one report for each seed."""
    result = Result.of(reports)
    report = result.report
    headline = _name_outcome(result, reports)
    cause = " ".join(filter(None, [_describe_cause(result), *list_notes(reports, result)]))
    advice = _advise(result)
    tested = name_subjects(reports)
    if not has_only_course_tests(report):
        parts = [*_list_details(result), *tested]
        return ResultLine("", headline, cause, tuple(parts), advice=advice)
    graded = [*report.mp1.checks, *report.mp2.checks]
    brief = ""
    if graded:
        brief = _count_passed_checks(graded) if headline == WORDS["passed"] else headline
        headline = _with_points(headline, result)
    if result.cause == "missed-harm":
        return ResultLine("", headline, cause, tuple(tested), brief, advice)
    return ResultLine("", headline, " ".join(filter(None, [cause, advice, *tested])), brief=brief)


def list_answers(reports: Sequence[Report]) -> list[ResultLine]:
    """Return the result of `reports`, followed by its details on the faults and on the checks."""
    result = Result.of(reports)
    lines = [describe_result(reports)]
    if result.facts and result.facts.tolerance and result.facts.ending.faults:
        lines.append(describe_faults(result.facts.tolerance))
    elif result.report.tolerance:
        lines.append(describe_faults(next(iter(result.report.tolerance.values()))))
    if not has_only_course_tests(result.report):
        lines.append(_describe_checks(result.report))
    return lines


def summary_of(reports: Sequence[Report]) -> str:
    """Return the result of `reports` in one line, with the first word that programs expect."""
    line = describe_result(reports)
    word = "Not confirmed" if Result.of(reports).cause == "unconfirmed" else "Undecided"
    headline = line.headline.replace(WORDS["undecided"], word, 1)
    return " ".join(filter(None, [f"{headline}.", line.detail, line.advice, *line.parts]))


def has_only_course_tests(report: Report) -> bool:
    """Return whether the course's points alone decide all runs of `report`."""
    return all(facts.is_course_test and not facts.requires_all for facts in report.facts)


def name_subjects(reports: Sequence[Report]) -> list[str]:
    """Return the text that names the tested code, or nothing for reports of an older release."""
    first = reports[0]
    text = describe_subjects(first.subjects, first.changed_scenarios, first.replaced_scenarios)
    return [text] if text else []


# --- the headline ---------------------------------------------------------------------------------


def _name_outcome(result: Result, reports: Sequence[Report]) -> str:
    text = WORDS[result.outcome]
    if len(reports) > 1:
        alike = sum(verdict_of([report]) == result.outcome for report in reports)
        text += f" with {alike:,} of {pluralize(len(reports), 'seed')}"
        if result.outcome != "passed":
            text += f", for example seed {result.report.seed}"
    if result.cause == "missed-harm":
        text += " the course's test"
    return text


def _with_points(headline: str, result: Result) -> str:
    sections = [section for section in (result.report.mp1, result.report.mp2) if section.checks]
    earned = " + ".join(str(section.total) for section in sections)
    maximum = " + ".join(str(section.max) for section in sections)
    points = f"{earned} of {maximum} points"
    if result.check and result.outcome == "failed" and earned == maximum:
        return f"{headline} on the check “{result.check.title}”, although the tests give {points}"
    return f"{headline} ({points})"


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


def _describe_cause(result: Result) -> str:
    facts = result.facts
    if facts and result.cause in ("survived", "excused"):
        return _describe_survival(result, facts)
    if result.cause == "no-fault":
        return "All checks hold, and the run had no fault."
    if result.outcome == "passed" and result.harm is None:
        return ""
    problem = result.harm or result.doubt
    if problem is None or facts is None:
        if result.check is None:
            return "No check applies."
        return describe_check(result.report, result.check)
    text = problem.text
    if result.doubt and result.doubt.kind == "too-early":
        text = f"The run has ended too early. {text}"
    if facts.is_one_of_several:
        text = f"In {facts.scenario}: {text}"
    return f"But the test misses a problem. {text}" if result.cause == "missed-harm" else text


def _describe_survival(result: Result, facts: RunFacts) -> str:
    ending = facts.ending
    code = capitalize(_name_code(facts.subject))
    where = f" in {facts.scenario}" if facts.is_one_of_several else ""
    text = f"{code} survived {ending.faults}{where}. {capitalize(ending.evidence)}"
    if result.harm and result.harm.limit:
        return f"{text} {result.harm.text} That is allowed, because {result.harm.limit}."
    return text


def _name_code(subject: Subject) -> str:
    if subject.kind == "example":
        return f"the example {subject.name}"
    return "your code" if subject.kind == "user" else subject.text


def describe_check(report: Report, check: Check) -> str:
    """Return the title of a `check` of `report` that has not passed, with the reason."""
    # In a grade that release 0.13 stored, the three membership tests share their titles.
    is_ambiguous = any(c.title == check.title and c.id != check.id for c in report.mp1.checks)
    name = f"{check.title} ({check.id})" if is_ambiguous else check.title
    if check.changed_premise:
        return f"{name}: This check does not apply, because it {check.changed_premise}."
    reason = check.reason.rstrip()
    return f"{name}: {reason}" if reason.endswith((".", "?", "!")) else f"{name}: {reason}."


def list_notes(reports: Sequence[Report], result: Result) -> Iterator[str]:
    """Yield sentences on what a pass has not checked. There are none for other outcomes."""
    if result.outcome != "passed":
        return
    report = result.report
    unexercised = unexercised_invariants(reports)
    if unexercised:
        yield f"But {quoted(unexercised)} {verb(len(unexercised), 'was', 'were')} never exercised."
    # The runs with the course's driver have replaced any missing run.
    untested = [c for c in report.properties if c.passed is None and not is_missing_run(c)]
    # An audit has checked what the guarantees on keys and answers have not.
    tolerance = result.facts.tolerance if result.facts else None
    is_audited = bool(tolerance and tolerance.keys and result.cause in ("survived", "excused"))
    if not is_audited:
        named = ("faults", "invariant") if unexercised else ("faults",)
        others = [check for check in untested if check.guarantee not in named]
        # An id also names the scenario, which matters only if there are several.
        is_several = len(report.facts) != 1
        if names := [check.id if is_several else check.guarantee or check.id for check in others]:
            yield f"Not checked: {join_words(names, 6)}."
    is_only_code = all(check.kind == "code" for check in list_applying_checks(report))
    if is_only_code and not (unexercised or is_audited):
        yield ONLY_CODE_CHECKED
    yield from [check.reason for check in untested if check.guarantee == "faults"][:1]
    yield from dict.fromkeys(facts.warning for facts in report.facts if facts.warning)


# --- the advice -----------------------------------------------------------------------------------


def _advise(result: Result) -> str:
    facts = result.facts
    subjects = [facts.subject] if facts else result.report.subjects
    is_users_code = any(subject.kind == "user" for subject in subjects)
    if result.cause in ("code", "points") and (change := _find_framework_change(result.report)):
        return f"But the run has used your changed framework, which may be the cause. {change}"
    match result.cause:
        case "course":
            return ""
        case "no-fault":
            return "No code has to change. To test fault tolerance, add a fault, such as a crash."
        case "survived" | "excused":
            return "No code has to change. To test more, try other faults or seeds."
        case "unconfirmed" if result.check and is_missing_run(result.check):
            return "It is not known whether the code has to change."
        case "build" | "unconfirmed":
            return "Fix this, and grade again."
        case "code":
            return "This is a bug under any faults. Fix the code, and run again."
        case "points":
            return _advise_on_points(result, is_users_code=is_users_code)
        case "too-early" if result.doubt is None:
            return "It is not known whether the code has to change. Raise TICKS, or remove it."
    if facts and result.harm:
        return _advise_on_harm(result.harm, facts)
    if result.doubt:
        return _ADVICE_ON_DOUBTS[result.doubt.kind]
    if facts is None or result.check is None:
        return ""
    return _advise_on_guarantee(result.check, facts)


def _advise_on_points(result: Result, *, is_users_code: bool) -> str:
    how_to_see = _FROM_OFFICIAL_RUN if result.check and result.check.owner else _ASK_WHY
    runs = result.report.facts
    changed = dict.fromkeys(name for facts in runs for name in facts.changed_settings)
    if changed:
        return (
            f"The course's test has {verb(len(changed), 'another value', 'other values')} for "
            f"{join_words(changed)}. That can cost correct code points, too, so also try the "
            f"course's settings. {how_to_see}"
        )
    return f"Fix your code. {how_to_see}" if is_users_code else how_to_see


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


def _advise_on_harm(harm: FinalHarm, facts: RunFacts) -> str:
    subject = facts.subject
    code = _name_code(subject)
    if harm.is_bug:
        reason = "the faults do not explain it" if facts.ending.faults else "the run had no fault"
        if harm.kind == "code":
            reason = "no fault may crash the code"
        action = "Fix it. " if subject.kind == "user" else ""
        return f"This is a bug in {code}, because {reason}. {action}{_ASK_WHY}"
    if not harm.limit:
        return f"This run cannot tell whether {code} has a bug. {_ASK_WHY}"
    limits = f"The faults are beyond the limits, because {harm.limit}."
    action = _USE_MILDER_FAULTS
    if facts.changed_settings:
        action = "use the course's settings, and fewer or milder faults"
    if not facts.ending.faults:
        limits = f"The settings are beyond the limits, because {harm.limit}."
        action = "use the default settings"
    if is_correct_store(subject):
        return f"{limits} So no code has to change. To get a pass, {action}."
    if harm.kind == "lists" and subject.kind == "user":
        return (
            f"{limits} The assignment does not require this, so you need not handle it. To test "
            f"the rest of your code, {action}."
        )
    return f"{limits} So this run cannot tell whether {code} has a bug. To find out, {action}."


def _advise_on_guarantee(check: Check, facts: RunFacts) -> str:
    if check.passed is None:
        advice = f"{_NO_CHANGE} Raise TICKS, or extend the scenario so that it tests this."
        if facts.requires_all:
            return f"{advice} It counts because --properties asks for every guarantee."
        if check.guarantee in facts.listed:
            return (
                f"Your class lists {check.guarantee} in `properties`, so a pass needs evidence for "
                "it. Change the scenario or the code to give that evidence, or remove it there."
            )
        return advice
    is_exempt = facts.tolerance is not None and check.guarantee in facts.tolerance.exempt
    if not is_exempt:
        return _ASK_WHY
    if facts.requires_all:
        conditions = "under these faults" if facts.ending.faults else "with these settings"
        return (
            f"{capitalize(check.guarantee)} does not apply {conditions}, so the code may be right. "
            "It counts only because --properties asks for every guarantee. For the result without "
            "that, use `ringscope grade`."
        )
    if not facts.ending.faults:
        return "The settings can explain this. To get a pass, use the default settings."
    return (
        f"The faults can explain this, but it counts because the node lists {check.guarantee} in "
        f"`properties`. Remove it there, or {_USE_MILDER_FAULTS}."
    )


# --- the details ----------------------------------------------------------------------------------


def _list_details(result: Result) -> Iterator[str]:
    facts = result.facts
    if facts and facts.tolerance:
        # A bug comes first, but it must not hide that keys are damaged.
        for harm in list_failing_harm(facts.ending):
            if harm.kind in ("data", "unreadable"):
                if harm != result.harm:
                    yield harm.text
                break
        if len(facts.tolerance.faults) > 1:
            yield from describe_faults(facts.tolerance).parts
        elif result.outcome == "failed" and result.harm and facts.ending.faults:
            yield from _attribute_harm(result.harm, facts.tolerance, facts.ending.faults)
    checks = _describe_checks(result.report)
    if checks.label == "Course points":
        yield checks.text


def _attribute_harm(harm: FinalHarm, tolerance: ToleranceReport, faults: str) -> Iterator[str]:
    if (tolerance.result == "broken") != harm.is_bug or tolerance.guarantee != harm.guarantee:
        return  # The run without the user's faults was compared for other harm.
    if tolerance.blame == "added":
        yield f"Without {faults}, the run has less of this harm, or none."
    elif tolerance.blame == "other":
        yield f"The run has this harm without {faults}, too."
    elif tolerance.blame == "uncertain":
        yield f"Without {faults}, the run has a little less of this harm, which may be chance."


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
