"""Decide the one result of a run or a grading: passed, failed or undecided, and its cause.

Every reason for a result other than "passed" is a check in the `Report`. So a stored report keeps
its result, and a table of the checks agrees with it. There are two steps:

1. `apply_ending` compares the checks of one run with what was measured at its end. It marks the
   guarantees that do not apply, and adds the check "survival" for a problem that no other one has.
2. `Result.of` takes the worst check of the worst seed, and names the cause.

An unchanged test of the course keeps its points, but full points do not hide a bug. The same rule
applies to a scenario with expectations: they give the points, and only a bug or a crash adds a
failure.
`text` puts a result into words.
"""

from collections.abc import Collection, Sequence
from typing import Literal, NamedTuple

from msgspec.structs import replace

from ringscope.checking.audit.ending import FinalDoubt, FinalHarm
from ringscope.checking.course.report import Check, Report, RunFacts
from ringscope.checking.result.verdict import (
    GradingVerdict,
    deciding_check,
    list_applying_checks,
    verdict_of,
    with_properties,
    worst_of,
)

#: Raise this when a release decides differently. A server then checks its stored grades again.
REVISION = 1

#: The causes of a pass:
#: - "course": An unchanged test of the course has given full points.
#: - "missed-harm": It has, but the member lists stay wrong, in a way that is no proven bug.
#: - "no-fault": All checks hold in a run without faults.
#: - "survived": The faults have harmed nothing.
#: - "excused": The faults have only cost what they must cost, such as an answer without a quorum.
#: - "expected": All expectations of the scenario hold.
#: The causes of a failure:
#: - "build": The C++ does not build as it is submitted.
#: - "code": The code has crashed, or was stopped.
#: - "bug": The faults do not explain some harm.
#: - "data", "unreadable", "wrong-answer", "lists": That harm has occurred, but is no proven bug.
#: - "points": A check of the course that applies has failed.
#: - "expectation": An expectation of the scenario does not hold.
#: - "guarantee": A guarantee is violated. If the faults explain this, the user has asked for it.
#: The causes of an undecided result:
#: - "unconfirmed": The course may give other points for the C++, or our limits have stopped it.
#: - "too-early": A fault is still active, the peers still have time to recover, or the course's
#:   test has not ended.
#: - "unevaluated": The run cannot show whether an expectation holds.
#: - "no-evidence": Other evidence is missing.
ResultCause = Literal[
    "course", "missed-harm", "no-fault", "survived", "excused", "expected",
    "build", "code", "bug", "data", "unreadable", "wrong-answer", "lists", "points", "guarantee",
    "expectation", "unconfirmed", "too-early", "unevaluated", "no-evidence",
]  # fmt: skip

#: The harm that fails a run even if the faults explain it, the most important first.
_FAILING_HARM: tuple[ResultCause, ...] = "data", "unreadable", "wrong-answer", "lists"
_HARM_BY_IMPORTANCE = "code", *_FAILING_HARM, "guarantee", "timeout"
_PASSES_BY_INTEREST: tuple[ResultCause, ...] = (
    "missed-harm", "excused", "survived", "expected", "no-fault", "course",
)  # fmt: skip


# --- one run --------------------------------------------------------------------------------------


def list_failing_harm(facts: RunFacts) -> list[FinalHarm]:
    """Return the harm that fails a run. Bugs come first, and then damaged data."""
    ending = facts.ending
    # No protocol has correct member lists during a split, so they count only after its end. The
    # course's test of message loss allows a detector to remove a live peer.
    is_blocked = any(doubt.kind == "active-fault" for doubt in ending.doubts)
    needs_lists = not (is_blocked or facts.is_plain_test)
    kinds = [kind for kind in _FAILING_HARM if kind != "lists" or needs_lists]
    if facts.is_stated_test:  # Its author has said which damage is allowed.
        kinds = []
    failing = [harm for harm in ending.harms if harm.is_bug or harm.kind in kinds]
    return sorted(failing, key=lambda harm: (not harm.is_bug, _HARM_BY_IMPORTANCE.index(harm.kind)))


def apply_ending(report: Report, facts: RunFacts, required: Collection[str] = ()) -> Report:
    """Return `report`, the checks of one run, with the harm and the doubts at the run's end.

    `required` has the guarantees that the user has asked for. They apply under any faults.
    """
    ending = facts.ending
    if ending.doubts and ending.doubts[0].kind == "unsupported":
        return _with_survival_check(_without_run_checks(report), facts, None, ending.doubts[0].text)
    harm = next(iter(list_failing_harm(facts)), None)
    # The course's script, or the author of the expectations, says how much evidence is enough.
    has_own_rules = facts.is_course_test or facts.is_stated_test
    doubt = ending.doubts[0] if ending.doubts and not has_own_rules else None
    is_only_slow = doubt is not None and doubt.kind == "timeout"
    # Without any harm, progress is exempt only for a late answer that the course's test accepts.
    exempt = facts.tolerance.exempt if facts.tolerance else ()
    is_accepted_late = "progress" in exempt and not ending.harms
    if ending.faults or is_only_slow or is_accepted_late:
        checks = [
            check if check.guarantee in required else _with_exemption(check, facts, harm, doubt)
            for check in report.properties
        ]
        report = with_properties(report, checks)
    # Lost points do not stand for the harm, because official runs of C++ may replace them.
    # Neither does a failed expectation, which may be about something else.
    has_failed = any(
        check.passed is False and check.owner == facts.run and check.applies
        for check in report.properties
        if check.kind != "expectation"
    )
    if harm and not has_failed:
        return _with_survival_check(report, facts, False, harm.text)
    # If no check applies at all, the result is undecided too, but no check says why.
    if doubt and deciding_check(report) is None:
        return _with_survival_check(report, facts, None, doubt.text)
    return report


def _without_run_checks(report: Report) -> Report:
    """Return the `report` of one run, in which only the checks of the submitted files apply."""

    def exempt(checks: Sequence[Check]) -> list[Check]:
        return [
            check if check.kind in ("build", "hand-in") else replace(check, applies=False)
            for check in checks
        ]

    return replace(
        with_properties(report, exempt(report.properties)),
        facts=[_without_points(facts) for facts in report.facts],
        mp1=replace(report.mp1, checks=exempt(report.mp1.checks)),
        mp2=replace(report.mp2, checks=exempt(report.mp2.checks)),
    )


def _without_points(facts: RunFacts) -> RunFacts:
    return replace(facts, score=replace(facts.score, points=0)) if facts.score else facts


def _with_exemption(
    check: Check, facts: RunFacts, harm: FinalHarm | None, doubt: FinalDoubt | None
) -> Check:
    if check.passed or check.kind != "guarantee":
        return check
    assert facts.tolerance is not None
    if check.passed is None:
        # Without a doubt, the audit has given the evidence that this guarantee lacks.
        is_exempt = harm is None and doubt is None
    elif harm:
        is_exempt = check.guarantee in facts.tolerance.exempt and check.guarantee != harm.guarantee
    else:
        # After a doubt, it is not known whether the faults explain the violation.
        is_exempt = check.guarantee in facts.tolerance.exempt or doubt is not None
    return replace(check, applies=False) if is_exempt else check


def _with_survival_check(
    report: Report, facts: RunFacts, passed: bool | None, reason: str
) -> Report:
    assert facts.tolerance is not None
    name = facts.scenario
    check = Check(
        f"{name}.survival", f"Survival in {name}", 0, 0, passed, reason,
        tick=facts.tolerance.tick, kind="survival", owner=facts.run,
    )  # fmt: skip
    return replace(report, properties=[*report.properties, check])


# --- all runs -------------------------------------------------------------------------------------


class Result(NamedTuple):
    """The result of one run, or of all runs of a grading.

    Attributes:
        report: The report of the worst seed. The remaining fields are about this seed.
        check: The check that shows the cause, or None after a pass.
        facts: The run that shows the cause, or None if the checks say everything.
        harm: The harm that is the cause, if any.
        doubt: The doubt that is the cause, if any.
    """

    outcome: GradingVerdict
    cause: ResultCause
    report: Report
    check: Check | None = None
    facts: RunFacts | None = None
    harm: FinalHarm | None = None
    doubt: FinalDoubt | None = None

    @property
    def worst_harm(self) -> FinalHarm | None:
        """The harm to name first. Damaged keys matter more than a bug that has other effects."""
        if self.cause == "bug" and self.facts:
            for harm in list_failing_harm(self.facts):
                if harm.kind in ("code", "data", "unreadable"):
                    return harm
        return self.harm

    @classmethod
    def of(cls, reports: Sequence[Report]) -> "Result":
        """Return the result of `reports`, which has one report for each seed."""
        report = worst_of(reports)
        match verdict_of([report]):
            case "passed":
                return _explain_pass(report)
            case "failed":
                return _explain_failure(report)
        return _explain_doubt(report)


def _explain_pass(report: Report) -> Result:
    runs = [facts for facts in report.facts if facts.has_points or not report.is_course_grade]
    results = [explain_pass_of_run(report, facts) for facts in runs]
    results.append(Result("passed", "course", report))
    return min(results, key=lambda result: _PASSES_BY_INTEREST.index(result.cause))


def explain_pass_of_run(report: Report, facts: RunFacts) -> Result:
    """Return the result of one run of a `report` that has passed."""
    ending = facts.ending
    if facts.score:
        # The expectations cover the answers that matter, so we do not report a timeout.
        damage = next((harm for harm in ending.harms if harm.kind != "timeout"), None)
        return Result("passed", "expected", report, None, facts, damage)
    if facts.is_course_test:
        harms = (harm for harm in ending.harms if harm.is_bug or harm.kind in _FAILING_HARM)
        harm = next(harms, None)
        return Result("passed", "missed-harm" if harm else "course", report, None, facts, harm)
    if not ending.faults:
        return Result("passed", "no-fault", report, None, facts)
    harm = next(iter(ending.harms), None)
    return Result("passed", "excused" if harm else "survived", report, None, facts, harm)


def _explain_failure(report: Report) -> Result:
    failed = [check for check in list_applying_checks(report) if check.passed is False]
    for check in failed:
        if check.kind in ("build", "hand-in"):
            return Result("failed", "build", report, check)
    for check in failed:
        if check.kind == "code":
            facts = _find_facts(report, check)
            return Result("failed", "code", report, check, facts, _find_excused_harm(facts, "code"))
    for check in failed:
        if check.kind == "expectation":
            return Result("failed", "expectation", report, check, _find_facts(report, check))
    if report.is_course_grade and failed[0].max:
        return Result("failed", "points", report, failed[0])
    harmed = sorted(_list_harmed_runs(report, failed[0]), key=lambda found: found.cause != "bug")
    # Wrong member lists are not required in every situation, but the course's checks are.
    if harmed and not (harmed[0].cause == "lists" and failed[0].max):
        return harmed[0]
    cause: ResultCause = "points" if failed[0].max else "guarantee"
    facts = _find_facts(report, failed[0])
    # Without a fault, only the settings can be beyond the limits, such as a group of two peers.
    is_of_settings = facts and not (facts.ending.faults or facts.requires_all or facts.listed)
    harm = _find_excused_harm(facts, failed[0].guarantee) if is_of_settings else None
    return Result("failed", cause, report, failed[0], facts, harm)


def _find_excused_harm(facts: RunFacts | None, guarantee: str) -> FinalHarm | None:
    """Return the violation of `guarantee` if it has happened beyond the limits."""
    if facts is None or not guarantee:
        return None
    for harm in facts.ending.harms:
        if harm.guarantee == guarantee and harm.limit:
            return harm
    return None


def _list_harmed_runs(report: Report, check: Check) -> list[Result]:
    """Return a result for each run with failing harm. `check` is the first failed check."""
    results = []
    for facts in report.facts:
        harm = next(iter(list_failing_harm(facts)), None)
        if harm is None:
            continue
        cause: ResultCause = "bug"
        if not harm.is_bug:
            cause = next(kind for kind in _FAILING_HARM if kind == harm.kind)
        results.append(Result("failed", cause, report, check, facts, harm))
    return results


def _explain_doubt(report: Report) -> Result:
    # These come first, because they are the reason why other checks are undecided.
    for other in list_applying_checks(report):
        if other.kind == "hand-in" or is_missing_run(other):
            return Result("undecided", "unconfirmed", report, other)
    check = deciding_check(report)
    if check is None:  # No check applies.
        return Result("undecided", "no-evidence", report)
    if check.max:
        return Result("undecided", "too-early", report, check)
    facts = _find_facts(report, check)
    if check.kind == "expectation":
        return Result("undecided", "unevaluated", report, check, facts)
    doubt = next(iter(facts.ending.doubts), None) if facts else None
    is_early = doubt is not None and doubt.kind in ("active-fault", "too-early")
    cause: ResultCause = "too-early" if is_early else "no-evidence"
    return Result("undecided", cause, report, check, facts, doubt=doubt)


def is_missing_run(check: Check) -> bool:
    """Return whether `check` says that Ringscope has stopped or refused a run of C++."""
    return check.kind == "code" and check.passed is None and check.explanation is not None


def _find_facts(report: Report, check: Check) -> RunFacts | None:
    # Two tests that differ only in their expectations have the same run.
    runs = [facts for facts in report.facts if facts.run == check.owner]
    return max(runs, key=lambda facts: check.id.startswith(f"{facts.scenario}."), default=None)
