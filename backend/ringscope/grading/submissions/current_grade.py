"""Compute the current grade of a student's code, and choose one defect to fix next.

The result is called a `Standing`. Begin reading at `current_grade_of`, which has three steps:

1. Run the code in each of the course's scenarios, and grade the logs.
2. Repeat the first run that raised an error or lost points, this time recording the details that
   are needed to find the cause.
3. For C++, add the errors and warnings from a build with the student's Makefile.

A build error has the highest priority. Otherwise the advice is the earliest thing that was seen to
go wrong: a broken step, a memory error, or the crash. A later crash is only a note on it. Memory
errors are added during the confirmation, by `official_runs.explanation`.
"""

from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import redirect_stdout
from typing import TYPE_CHECKING, NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.course.editions import NEWEST_EDITION
from ringscope.checking.course.official import course_test, grade_run
from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.checking.course.report import Cause, Check, Report, Section
from ringscope.checking.course.stopped_run import (
    REFUSED,
    cause_of_stop,
    explain_refusal,
    is_our_limit,
)
from ringscope.checking.course.subject import Subject, subject_of
from ringscope.checking.result.campaign import (
    GradedScenario,
    grade_seed,
    merge_reports,
    needs_confirmation,
    report_without_run,
    runs_to_grade,
    split_report,
)
from ringscope.checking.result.decision import Result, ResultCause
from ringscope.checking.result.run_verdict import list_costly_settings
from ringscope.checking.result.text import ResultLine, describe_result
from ringscope.checking.result.verdict import GradingVerdict
from ringscope.events import InvariantViolated, NodeFailed
from ringscope.grading.advice import defects
from ringscope.grading.advice.crash_notes import find_crash_text, with_crash_note
from ringscope.grading.advice.explain import explain_crash, explain_section
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.summary import in_fixing_order, list_defects_to_fix, scenario_of_check
from ringscope.grading.submissions.logs.official_grade import MAX_EXPLAINED, grade_official
from ringscope.grading.submissions.official_runs.result import Confirmation, ConfirmationState
from ringscope.grading.submissions.parallel_grading import grade_at_once
from ringscope.peers.python.loading.code import NodeCode
from ringscope.simulation.determinism import find_nondeterminism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.run_id import run_id
from ringscope.simulation.scenario.with_node import course_scenarios
from ringscope.support.testcases import CPP_STORE

if TYPE_CHECKING:
    from ringscope.peers.cpp.compiler_errors import Diagnostic
    from ringscope.peers.cpp.review import Review

#: The maximum number of warnings shown. More would distract from the advice.
_MAX_WARNINGS = 3
_MP1_FILE_PREFIX = "MP1Node."
#: The ids of the detectors that have seen a broken step in a live run.
_STEP_DETECTORS = "heartbeat", "operation"
#: The ticks from the start of an operation until its coordinator has the replies.
_OPERATION_TICKS = 2
_STATES: dict[GradingVerdict, ConfirmationState] = {
    "passed": "passed",
    "failed": "failed",
    "undecided": "unconfirmed",
}


class GradingResult(msgspec.Struct, frozen=True):
    """The result of one or more scenarios, as `ringscope grade` gives it."""

    outcome: GradingVerdict
    cause: ResultCause
    line: ResultLine

    @classmethod
    def of(cls, report: Report) -> "GradingResult":
        """Return the result of `report`, with its words."""
        result = Result.of([report])
        return cls(result.outcome, result.cause, describe_result([report]))


class ScenarioPoints(msgspec.Struct, frozen=True):
    """The points that a student's code earned in one scenario.

    Attributes:
        max: The most points that the scenario can give. It is 0 for a node's own `SCENARIO`.
        text: The text of the scenario, with which the run can be repeated on the same code.
        checks: The checks that have given the points. For C++, the official runs count.
        result: The result of this scenario alone. It is null while the points are provisional.
    """

    name: str
    points: int
    max: int
    text: str
    checks: Sequence[Check] = ()
    result: GradingResult | None = None


class Standing(msgspec.Struct, frozen=True):
    """The current grade of a student's Python node or C++ folder, with advice on what to fix.

    Attributes:
        source: The name of the student's code, for messages.
        seed: The seed of all runs.
        next: The defect to fix next, or None if there is nothing to fix.
        scenario: The name of the scenario that shows this defect. It is empty if there is none, as
            for a build error.
        warnings: Warnings of the compiler or a memory checker about the student's code. They are
            shown before the advice.
        confirmation: The state of running C++ with the course's own driver. It is None for a
            Python node, and for C++ on a built-in membership protocol.
        subject: Whose code was graded, and its version.
        result: The result of all scenarios. It is None while the points are provisional.
        report: The checks from which the points and the result come.
    """

    source: str
    seed: int
    scenarios: Sequence[ScenarioPoints]
    next: Cause | None = None
    scenario: str = ""
    warnings: Sequence[Cause] = ()
    confirmation: Confirmation | None = None
    subject: Subject | None = None
    result: GradingResult | None = None
    report: Report | None = None

    @classmethod
    def without_runs(cls, code: NodeCode, reason: str) -> "Standing":
        """Return a provisional grade without points, for C++ whose live runs are missing."""
        scenarios = course_scenarios(code)
        seed = scenarios[0].seed
        graded = [
            GradedScenario(test, report_without_run(test, seed, reason)) for test in scenarios
        ]
        points = points_of(scenarios, merge_reports(graded, seed))
        return as_pending(replace(points, next=explain_refusal(reason).defects[0]))

    @property
    def _reference(self) -> str:
        """Identifies the code. Unlike `source`, it differs for two files with the same name."""
        if self.subject and self.subject.reference:
            return self.subject.reference
        return self.source

    @property
    def heading(self) -> str:
        """A one-line summary of the total points and the points in each scenario."""
        points = sum(scenario.points for scenario in self.scenarios)
        maximum = sum(scenario.max for scenario in self.scenarios)
        total = f"{points} of {maximum} points"
        details = ", ".join(
            f"{test.name} {test.points}/{test.max}" for test in self.scenarios if test.max
        )
        cause = self.next
        is_official = bool(self.confirmation and self.confirmation.done)
        is_official &= not (self.confirmation and self.confirmation.limit)
        if cause and cause.kind == "start":
            return f"{self.source} is still at an early stage ({details})."
        if any(found and found.id == REFUSED for found in (cause, *self.warnings)):
            return f"{self.source} has no points from live runs."
        if self.subject and self.subject.membership:
            return f"On the built-in membership protocol, {self.source} gets {total} ({details})."
        if self.confirmation and not (self.result and is_official):
            return f"{self.source} has {total} in live runs ({details})."
        return f"{self.source} earns {total} ({details})."

    def lines(self) -> Iterator[str]:
        """Yield lines of text for the student: the points earned, and then what to fix next."""
        yield self.heading
        yield from self.advice()
        if self.result and self.result.outcome != "passed" and not (self.next or self.confirmation):
            yield from self.result.line.text.splitlines()

    def advice(self) -> Iterator[str]:
        """Yield the warnings and the advice, as lines of text."""
        for warning in self.warnings:
            yield f"{warning.heading}: {warning.finding}"
        cause = self.next
        if cause is None:
            return
        label = "First step" if cause.kind == "start" else "Fix next"
        state = self.confirmation.state if self.confirmation else None
        if state == "passed":
            label = "In a live run"
        # Only the official runs can show that such code has to change.
        elif state in ("pending", "unconfirmed") and is_our_limit(cause):
            label = "No complete live run"
        where = f"In {self.scenario}: " if self.scenario else ""
        yield f"{label}: {cause.heading}"
        yield f"  {where}{cause.finding}"
        if len(cause.reasons) == 1:
            yield f"  Cause: {cause.reasons[0]}."
        elif cause.reasons:
            yield "  The cause is uncertain. Possible causes include:"
            yield from (f"  - {reason}" for reason in cause.reasons)


def is_for_the_course(code: NodeCode) -> bool:
    """Return whether the code looks like a solution of the course, so that its grade is shown.

    At least one of the course's scenarios must apply to it. A node that declares its own invariants
    or liveness conditions is assumed to have another purpose.
    """
    try:
        course_scenarios(code)
    except ScenarioError:
        return False
    return not (code.invariants or code.eventualities)


def current_grade_of(
    code: NodeCode,
    membership: str | None = None,
    *,
    has_own_scenario: bool = False,
) -> Standing:
    """Run a student's code in the course's scenarios, and return its grade with advice.

    For C++, the points are provisional. Call `confirm_current_grade` afterwards to confirm them
    with the course's own test driver, and to get more precise advice.

    Args:
        membership: The name of a built-in membership protocol to use instead of the student's.
        has_own_scenario: Whether to run the node's own `SCENARIO` too, as `ringscope grade` does.

    Raises:
        ScenarioError: None of the course's scenarios applies to the code.
    """
    name = RunName(code, membership=membership)
    tests = [run.scenario for run in name.course_tests()]
    first = tests[0]
    if first.capabilities.kind == "C++":
        # The review takes as long as the runs, so it is computed and cached at the same time.
        with ThreadPoolExecutor(1) as compiler:
            compiler.submit(_review, code)
            graded = _grade_from_report(tests, grade_at_once(tests, first.seed))
        graded = _with_review(graded, code)
        return as_pending(graded) if needs_confirmation(first) else graded
    scenarios = list(tests)
    if has_own_scenario:
        scenarios += (run.scenario for run in runs_to_grade(name) if run.scenario not in tests)
    with redirect_stdout(None):  # Hide whatever the student's code prints.
        report = grade_seed(scenarios, first.seed)
        flaw = find_nondeterminism(first)
    current_grade = current_grade_in(tests, restrict_report(tests, scenarios, report))
    current_grade = with_result(current_grade, scenarios, report)
    if flaw:
        cause = defects.NOT_SEPARATE.cause(flaw, kind="build")
        return replace(current_grade, next=cause, scenario="")
    return current_grade


def points_of(scenarios: Sequence[Scenario], report: Report) -> Standing:
    """Return the points and the result of the `report` on `scenarios`, without any advice."""
    first = scenarios[0]
    empty = Standing(first.capabilities.words.source, report.seed, [], subject=subject_of(first))
    return with_result(empty, scenarios, report)


def with_result(current_grade: Standing, scenarios: Sequence[Scenario], report: Report) -> Standing:
    """Return `current_grade` with the points and the result of the `report` on `scenarios`."""
    points = []
    for scenario, part in zip(scenarios, split_report(scenarios, report), strict=True):
        section = part.mp1 if part.mp1.checks else part.mp2
        # The dashboard opens this scenario to show the advice, which may be for another seed.
        if scenario.seed != current_grade.seed:
            scenario = scenario.with_(seed=current_grade.seed)
        total = int(section.total)
        result = GradingResult.of(part)
        points.append(
            ScenarioPoints(scenario.name, total, section.max, scenario.text, section.checks, result)
        )
    result = GradingResult.of(report)
    if confirmation := current_grade.confirmation:
        summary = " ".join(report.official_runs.values())
        confirmation = replace(confirmation, state=_STATES[result.outcome], summary=summary)
    return replace(
        current_grade, scenarios=points, confirmation=confirmation, result=result, report=report
    )


def as_pending(current_grade: Standing, done: int = 0, total: int = 0) -> Standing:
    """Return the grade of C++ without its results, which have to wait for the official runs."""
    return replace(
        current_grade,
        scenarios=[replace(points, result=None) for points in current_grade.scenarios],
        confirmation=Confirmation("pending", done=done, total=total),
        result=None,
    )


def restrict_report(
    chosen: Sequence[Scenario], scenarios: Sequence[Scenario], report: Report
) -> Report:
    """Return the part of the `report` on `scenarios` that is about the `chosen` ones."""
    parts = map(GradedScenario, scenarios, split_report(scenarios, report), strict=True)
    kept = [part for part in parts if part.scenario in chosen]
    return merge_reports(kept, report.seed)


def current_grade_in(scenarios: Sequence[Scenario], report: Report) -> Standing:
    """Return the grade and advice for a student's code, given its `report` for `scenarios`."""
    return _with_review(_grade_from_report(scenarios, report), scenarios[0].code)


def with_named_branch(current_grade: Standing, scenarios: Sequence[Scenario]) -> Standing:
    """Add to the advice in `current_grade` which C++ branch, such as an `if`, is at fault.

    This repeats a run that lost points, which takes a few seconds. Advice on a crash or a build
    error is left unchanged.
    """
    shown = next(
        (scenario for scenario in scenarios if scenario.name == current_grade.scenario), None
    )
    if shown is None or current_grade.next is None or current_grade.next.kind:
        return current_grade
    run = _record_run(RunInputs.of(shown, current_grade.seed))
    return replace(current_grade, next=run.with_branch(current_grade.next))


def _with_review(current_grade: Standing, code: NodeCode | None) -> Standing:
    """Return `current_grade` with the build errors and compiler warnings of C++ `code` added."""
    review = _review(code)
    if review is None:
        return current_grade
    if review.errors:
        return replace(
            current_grade, next=_build_cause(defects.MAKE_FAILS, review.errors[0]), scenario=""
        )
    if current_grade.next and current_grade.next.kind != "start":
        current_grade = replace(current_grade, warnings=_warnings(review, current_grade))
    return with_obstacle(current_grade, review)


def with_obstacle(current_grade: Standing, review: "Review") -> Standing:
    """Return `current_grade` with the main obstacle in `review`, in place of any earlier obstacle.

    The obstacle does not hide another defect. If there is one, the obstacle becomes a warning.
    """
    cause = _find_obstacle_cause(review)
    if cause is None:
        return current_grade
    warnings = [warning for warning in current_grade.warnings if warning.kind != "build"]
    if current_grade.next and current_grade.next.kind != "build":
        return replace(current_grade, warnings=(cause, *warnings))
    return replace(current_grade, next=cause, scenario="", warnings=tuple(warnings))


def _find_obstacle_cause(review: "Review") -> Cause | None:
    if review.errors:
        return _build_cause(defects.MAKE_FAILS, review.errors[0])
    obstacle = review.main_obstacle
    if not obstacle:
        return None
    if obstacle.is_proven:
        return _build_cause(defects.WILL_NOT_BUILD, obstacle.diagnostic)
    suspicion = defects.MAY_NOT_BUILD if review.hand_in else defects.CHANGED_FRAMEWORK
    return _build_cause(suspicion, obstacle.diagnostic)


def _grade_from_report(scenarios: Sequence[Scenario], report: Report) -> Standing:
    """Convert `report` to a grade with advice on the first error or failed check.

    To find the cause of that failure, its run may be repeated.
    """
    tests = {course_test(scenario): scenario for scenario in scenarios}
    all_checks = [*report.mp1.checks, *report.mp2.checks]
    checks = [check for check in all_checks if scenario_of_check(check) in tests]
    current_grade = points_of(scenarios, report)
    applying = [check for check in in_fixing_order(checks) if check.applies]
    lost = [check for check in applying if check.passed is False]
    losing = [tests[scenario_of_check(check)] for check in lost]
    losing = [scenario for scenario in losing if _can_diagnose(scenario, checks)]
    advice = _choose_advice(scenarios, losing, report)
    if advice is None:
        return current_grade
    shown = "" if advice.cause.id == REFUSED else advice.scenario.name
    return replace(current_grade, next=advice.cause, scenario=shown)


def _can_diagnose(scenario: Scenario, checks: Sequence[Check]) -> bool:
    """Return whether `scenario` has the course's settings, and its `checks` are all decided.

    The detectors expect a whole test. With other settings, they would blame correct code.
    """
    test = course_test(scenario)
    is_whole = all(check.passed is not None for check in checks if scenario_of_check(check) == test)
    return is_whole and not list_costly_settings(scenario)


class _Advice(NamedTuple):
    scenario: Scenario
    cause: Cause


def _choose_advice(
    scenarios: Sequence[Scenario], losing: Sequence[Scenario], report: Report
) -> _Advice | None:
    """Explain the first error or loss of points. `losing` are the scenarios with such a loss."""
    error = _find_first_error(scenarios, report)
    if error is None:
        return _explain_loss(losing[0], report.seed) if losing else None
    for scenario in losing:
        # An error costs the points of its own run, whose earlier steps are already examined.
        if _find_code_check(scenario, report) is None:
            return _choose_earlier(error, scenario, report.seed)
    return error


def _find_code_check(scenario: Scenario, report: Report) -> Check | None:
    """Return the check which says that the code crashed or was stopped in `scenario`."""
    errors = [check for check in report.properties if check.kind == "code"]
    for check in errors:
        if not check.passed and check.owner == run_id(scenario, report.seed):
            return check
    return None


def _find_first_error(scenarios: Sequence[Scenario], report: Report) -> _Advice | None:
    """Explain the first of `scenarios` in which the code crashed or was stopped, if any."""
    for scenario in scenarios:
        check = _find_code_check(scenario, report)
        if check is None:
            continue
        if check.explanation:
            return _Advice(scenario, check.explanation.defects[0])
        with redirect_stdout(None):
            run = _record_run(RunInputs.of(scenario, report.seed))
        if run.errors:
            return _Advice(scenario, _causes(run)[0])
    return None


def _explain_loss(scenario: Scenario, seed: int) -> _Advice:
    with redirect_stdout(None):
        causes = _causes(_record_run(RunInputs.of(scenario, seed)))
    if causes:
        return _Advice(scenario, causes[0])
    finding = "When the scenario was run again, the code lost no points."
    return _Advice(scenario, defects.ENDS_DIFFERENTLY.cause(finding))


def _choose_earlier(error: _Advice, losing: Scenario, seed: int) -> _Advice:
    """Return the broken step of the scenario `losing` if it precedes `error`, and else `error`.

    The course's scenarios all have the same schedule, so their ticks can be compared. An exception
    in Python always comes first, because it names the faulty line.
    """
    tick = error.cause.tick
    if tick is None or error.cause.kind == "stop" or not losing.capabilities.is_remote:
        return error
    loss = _explain_loss(losing, seed)
    step = loss.cause
    # A guess from the log alone is weaker evidence than a crash.
    if step.tick is None or step.detector not in _STEP_DETECTORS:
        return error
    # An operation that starts together with the crashing one shows its defect a little later.
    is_earlier = step.tick - _OPERATION_TICKS <= tick if losing.crud_test else step.tick < tick
    if not is_earlier:
        return error
    if crash := find_crash_text(error.cause):
        step = with_crash_note(step, crash, f"in the scenario {error.scenario.name}")
    return _Advice(losing, step)


def causes_of_check(inputs: RunInputs, check: str) -> Sequence[Cause]:
    """Repeat a run of a student's code, and return the defects that made `check` lose points.

    If the code crashes, the result has one item: the crash, or an earlier defect that may explain
    it. The result is empty if the run has no student's code or is not one of the course's tests.
    """
    if inputs.scenario.code is None or course_test(inputs.scenario) is None:
        return []
    with redirect_stdout(None):
        run = _record_run(inputs)
        causes = _causes(run, check)
        if causes:
            causes[0] = run.with_branch(causes[0])
        return causes


def _record_run(inputs: RunInputs) -> LiveRun:
    if not inputs.scenario.capabilities.is_remote:
        return LiveRun(inputs)
    # The import is local because logs must also be graded on systems that cannot run C++.
    from ringscope.grading.advice.live_cpp import LiveCppRun

    return LiveCppRun(inputs)


def _causes(run: LiveRun, only: str | None = None) -> list[Cause]:
    """Return the causes of the first check that lost points, or of the check with the id `only`.

    If the code crashed, the one cause is the crash, or an earlier defect that may explain it.
    """
    if run.errors:
        error = cause_of_error(run.errors[0], is_cpp=run.names.is_cpp)
        is_cpp_crash = run.names.is_cpp and error.id == defects.CRASHES.id
        return [explain_crash(error, run, _checks(run) if is_cpp_crash else ())]
    if missing := _find_missing_handler(run.inputs.scenario):
        return [missing]
    scenario = run.inputs.scenario
    mp1, mp2 = grade_run(scenario, run.log.printed)
    if not _can_diagnose(scenario, [*mp1.checks, *mp2.checks]):
        return []
    checks = _checks(run)
    failed = [check for check in checks if check.points < check.max and only in (None, check.id)]
    lost: list[Check] = failed[:1]
    if len(run.log.lines) <= MAX_EXPLAINED:
        lost = list(explain_section(Section.of(lost), run.log, run).checks)
    causes = []
    for defect in list_defects_to_fix(lost):
        cause = defect.cause
        if cause.tick is None:
            cause = replace(cause, tick=lost[0].tick)
        causes.append(cause)
    return causes


def _find_missing_handler(scenario: Scenario) -> Cause | None:
    """Return a cause if the node cannot get the operations of its store test, which are skipped."""
    test = course_test(scenario)
    if test not in STORE_TESTS:
        return None
    for kind in "create", test:
        if not scenario.capabilities.handles(kind):
            if scenario.capabilities.kind == "C++":
                finding = f"The test sends {kind} operations, but the folder has no {CPP_STORE}."
                return defects.MISSING_HANDLER.cause(finding)
            arguments = "key, value" if OPERATIONS[kind].stores else "key"
            finding = f"The test sends {kind} operations, but the node has no method `{kind}`."
            reason = f"the class lacks `def {kind}(self, client, {arguments})`"
            return defects.MISSING_HANDLER.cause(finding, reasons=[reason])
    return None


def _checks(run: LiveRun) -> list[Check]:
    return in_fixing_order(grade_official(run.log, run.inputs.scenario, NEWEST_EDITION).checks)


def _review(code: NodeCode | None) -> "Review | None":
    """Return the build errors and warnings of C++ code, or None for a Python node."""
    return getattr(code, "review", None)


def _warnings(review: "Review", current_grade: Standing) -> list[Cause]:
    """Return the first few compiler warnings in `review` that may explain the lost points.

    For a defect in the key-value store, warnings about the membership code (MP1Node) are omitted.
    """
    cause = current_grade.next
    is_in_mp1 = cause and _MP1_FILE_PREFIX in (cause.place or cause.shows_at)
    suspects = list(review.suspects)
    if current_grade.scenario in STORE_TESTS and not is_in_mp1:
        suspects = [warning for warning in suspects if _MP1_FILE_PREFIX not in warning.file]
    return [
        defects.WARNED.cause(warning.text, place=f"{warning.file}:{warning.line}")
        for warning in suspects[:_MAX_WARNINGS]
    ]


def _build_cause(defect: defects.Defect, error: "Diagnostic") -> Cause:
    location = f"{error.file}:{error.line}" if error.line else ""
    return defect.cause(error.text, place=location, kind="build")


def cause_of_error(error: NodeFailed | InvariantViolated, *, is_cpp: bool) -> Cause:
    """Return the cause to report for a crash or a violated invariant in the user's code."""
    if isinstance(error, InvariantViolated):
        return defects.INVARIANT.cause(error.text, tick=error.tick, kind="crash")
    if error.limit or error.is_endless:
        return cause_of_stop(error, is_cpp=is_cpp)
    location = f"{error.file}:{error.line}" if error.line else ""
    return defects.CRASHES.cause(
        error.text, place=location, tick=error.tick, peer=error.peer, kind="crash"
    )
