"""Run and grade several scenarios with the same seed, and combine the results in one report.

`scenarios_to_grade` chooses the scenarios, and `grade_seed` runs them. Its report lists the checks
in the order of the course's grading scripts, as users see them, and not by scenario. To show or to
replace the points of one scenario, use `sections_by_scenario` and `with_sections`.
"""

__lazy_modules__ = ["ringscope.checking.course.stopped_run"]

import dataclasses
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing
from functools import partial
from typing import Any, NamedTuple

from msgspec.structs import replace

from ringscope.checking.audit.report import ToleranceReport, rank_of
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import (
    EMPTY,
    GRADED_PEERS,
    combine,
    course_test,
    evaluate_rules,
    grade_run,
)
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.report import Check, Report, Section
from ringscope.checking.course.stopped_run import explain_refusal
from ringscope.checking.course.subject import is_correct_store, list_changed_settings, subject_of
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.result.run_verdict import (
    RunChecker,
    as_incomplete,
    counts_properties,
    list_costly_settings,
    run_report,
)
from ringscope.checking.result.verdict import with_properties
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventDispatcher, deferred_gc
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.run_id import run_id
from ringscope.simulation.scenario.settings import ScenarioSettings
from ringscope.support.yielding import yielding


class GradedScenario(NamedTuple):
    """A scenario with the report on its own run."""

    scenario: Scenario
    report: Report


def grade_seed(
    scenarios: Sequence[Scenario],
    seed: int,
    each: Callable[..., Iterable[Report]] = map,
    yield_now: Callable[[], object] = lambda: None,
) -> Report:
    """Run all `scenarios` with `seed`, and return one report with all their checks.

    Args:
        each: A function like `map`. Pass a parallel one to run the course's tests at the same time.
        yield_now: A hook for pausing or cancelling the work. It is called regularly, but only
            during the course's standard tests.
    """
    tested = [scenario for scenario in scenarios if has_test(scenario)]
    untested = [scenario for scenario in scenarios if not has_test(scenario)]
    run_scenario = partial(_run_and_report, seed=seed, yield_now=yield_now)
    reports = [*each(run_scenario, tested), *map(run_scenario, untested)]
    return merge_reports(
        list(map(GradedScenario, [*tested, *untested], reports, strict=False)), seed
    )


# --- running one scenario -------------------------------------------------------------------------


def needs_confirmation(scenario: Scenario) -> bool:
    """Return whether `scenario` is a test with which the course would grade a student's C++.

    Ringscope runs that code with its own main loop, so the points are provisional. They must be
    confirmed with the main program that the course supplies, `Application`. That program cannot
    run added actions, other settings, a built-in membership protocol, or the other assignment.
    """
    test = course_test(scenario)
    code = scenario.code
    if code is None or test is None or scenario.capabilities.kind != "C++":
        return False
    if scenario.membership != "NODE" or scenario.timeline or scenario.expectations:
        return False
    if list_changed_settings(scenario, test):
        return False
    return (test in MEMBERSHIP_TESTS) != bool(code.operations)


def find_refusal(scenario: Scenario) -> str:
    """Return why only the course's driver can run the course test `scenario`, or else "".

    The course's driver runs no other scenarios. For those, the refusal stays an error of the run.
    """
    code = scenario.code
    return code._find_refusal() if code and needs_confirmation(scenario) else ""


def report_without_run(scenario: Scenario, seed: int, reason: str) -> Report:
    """Return the report on a test of C++ that has no live run, for the given `reason`."""
    run = RunInputs.of(scenario, seed)
    # After no ticks, no check has points. An empty log would earn some.
    report = run_report(run, grade_run(scenario, [], tick=0), [], NodeErrors())
    return as_incomplete(report, run, explain_refusal(reason))


def has_test(scenario: Scenario) -> bool:
    """Return whether one of the course's tests applies to `scenario`."""
    return course_test(scenario) is not None


def _run_and_report(scenario: Scenario, seed: int, yield_now: Callable[[], object]) -> Report:
    """Run `scenario` with only the observers that its report needs, because each one costs time.

    A plain test is a course test without added actions or message loss.
    """
    if refusal := find_refusal(scenario):
        return report_without_run(scenario, seed, refusal)
    run = RunInputs.of(scenario, seed)
    is_plain_test = not counts_properties(run)
    is_built_in = is_correct_store(subject_of(scenario))
    with deferred_gc():
        # An audit would double the time, and our test suite already makes it for this store.
        if is_plain_test and is_built_in and not list_costly_settings(scenario):
            return _grade_log(run, yield_now)
        if is_plain_test and scenario.peers <= GRADED_PEERS:
            return _audit_test(run, yield_now)
        return _check_everything(run)


def _grade_log(run: RunInputs, yield_now: Callable[[], object]) -> Report:
    """Return the report on a plain test of the built-in store, which has only its points."""
    log = DebugLog(store=run.scenario.crud_test is not None)
    observers = EventDispatcher([log])
    with closing(run.cluster()) as cluster:
        while not cluster.finished:
            observers.dispatch(cluster.advance(cluster.ticks))
            yield_now()
    return run_report(run, grade_run(run.scenario, log.lines), [], NodeErrors())


class _LogEndedError(Exception):
    """A student's C++ has crashed, or the run has hit a limit."""


def _audit_test(run: RunInputs, yield_now: Callable[[], object]) -> Report:
    """Return the report on a plain test, with an audit unless its log ends early."""
    checker = RunChecker(run)

    def stop_after_crash() -> None:
        if checker.log.has_ended:
            raise _LogEndedError
        yield_now()

    try:
        with yielding(stop_after_crash):
            properties = checker.run()
    except _LogEndedError:  # The test has failed, so the remaining ticks would only cost time.
        return run_report(run, checker.points(checker.results()), [], checker.errors)
    return checker.report(properties, checker.results())


def _check_everything(run: RunInputs) -> Report:
    """Return the report on a run, with any points, its properties and its answer on faults."""
    scenario = run.scenario
    checker = RunChecker(run)
    if has_test(scenario) and scenario.peers > GRADED_PEERS:
        # The checker's own log has no joins and removals for such a large group.
        log = DebugLog(store=scenario.crud_test is not None)
        properties = checker.run([log])
        results = evaluate_rules(scenario, log.lines)
    else:
        properties = checker.run()
        results = checker.results()
    return checker.report(properties, results)


# --- merging reports ------------------------------------------------------------------------------


def merge_reports(graded: Sequence[GradedScenario], seed: int) -> Report:
    """Return one report with everything in the reports on single scenarios."""
    reports = [_with_evidence_of_other_runs(run, graded) for run in graded]
    # Every run has the checks of its code as a whole, such as its build. We keep only one of each.
    checks = (check for report in reports for check in report.properties)
    properties = {_identify(check): check for check in checks}.values()
    subjects = dict.fromkeys(subject for report in reports for subject in report.subjects)
    facts = [found for report in reports for found in report.facts]
    if len(reports) > 1:
        facts = [replace(found, is_one_of_several=True) for found in facts]
    return replace(
        with_properties(combine(seed, _list_grades(graded)), list(properties)),
        facts=facts,
        unchanged=list(dict.fromkeys(name for report in reports for name in report.unchanged)),
        tolerance=_worst_tolerance_by_name(reports),
        subjects=list(subjects),
        official_runs=dict(pair for report in reports for pair in report.official_runs.items()),
        changed_scenarios=[name for report in reports for name in report.changed_scenarios],
    )


def _identify(check: Check) -> tuple[object, ...]:
    """Return a key for `check`, which is not hashable if it has been decoded from JSON."""
    return check.id, check.owner, check.passed, check.applies, check.reason


def _with_evidence_of_other_runs(run: GradedScenario, graded: Sequence[GradedScenario]) -> Report:
    """Return the report of `run`, without its undecided invariants if others have exercised them.

    This holds only for a test of the course, because the user cannot extend its scenario.
    """
    scenario, report = run
    if not (report.unchanged and has_test(scenario)):
        return report
    subjects = report.subjects
    of_same_code = [other.report for other in graded if other.report.subjects == subjects]
    if set(report.unchanged).intersection(*(other.unchanged for other in of_same_code)):
        return report
    checks = [check for check in report.properties if check.guarantee != "invariant"]
    return replace(report, properties=checks, unchanged=())


def _list_grades(graded: Sequence[GradedScenario]) -> list[tuple[Section, Section]]:
    """Return each report's (MP1, MP2) sections. If a test repeats, titles name the scenario."""
    ids = [check.id for _, report in graded for check in (*report.mp1.checks, *report.mp2.checks)]
    if len(set(ids)) == len(ids):
        return [(report.mp1, report.mp2) for _, report in graded]
    return [
        (_with_scenario_name(report.mp1, scenario), _with_scenario_name(report.mp2, scenario))
        for scenario, report in graded
    ]


def _with_scenario_name(section: Section, scenario: Scenario) -> Section:
    return Section.of(
        [replace(check, title=f"{check.title} in {scenario.name}") for check in section.checks]
    )


def _worst_tolerance_by_name(reports: Sequence[Report]) -> dict[str, ToleranceReport]:
    worst: dict[str, ToleranceReport] = {}
    for report in reports:
        for name, found in report.tolerance.items():
            if name not in worst or rank_of(found.result) < rank_of(worst[name].result):
                worst[name] = found
    return worst


# --- the parts of a merged report -----------------------------------------------------------------


def sections_by_scenario(scenarios: Sequence[Scenario], report: Report) -> list[Section]:
    """Split the graded checks of `report` by scenario, and return one section for each.

    `report` must be the result of `grade_seed` for `scenarios`. A scenario without a course test
    gets an empty section.
    """
    # If several scenarios have the same test, each of its ids has one check for each scenario.
    # Merging keeps these checks in the order of the scenarios, so each scenario takes the first.
    remaining: defaultdict[str, list[Check]] = defaultdict(list)
    for check in (*report.mp1.checks, *report.mp2.checks):
        remaining[check.id].append(check)
    sections = []
    for scenario in scenarios:
        taken = []
        if test := course_test(scenario):
            prefix = f"{MEMBERSHIP_TESTS.get(test, test)}."  # As in `single.join` or `read.3.1`.
            for check_id, checks in remaining.items():
                if checks and check_id.startswith(prefix):
                    taken.append(checks.pop(0))
        sections.append(Section.of(taken))
    assert not any(remaining.values()), "the report is about other scenarios"
    return sections


def with_sections(
    scenarios: Sequence[Scenario], report: Report, sections: Sequence[Section]
) -> Report:
    """Return `report` with its MP1 and MP2 checks replaced by `sections`, one per scenario.

    This is the inverse of `sections_by_scenario`.
    """
    pairs = zip(scenarios, sections, strict=True)
    combined = combine(report.seed, [_as_grade(scenario, section) for scenario, section in pairs])
    return replace(report, mp1=combined.mp1, mp2=combined.mp2)


def _as_grade(scenario: Scenario, section: Section) -> tuple[Section, Section]:
    """Return the sections (MP1, MP2), with `section` for the assignment that `scenario` tests."""
    return (EMPTY, section) if scenario.single_failure is None else (section, EMPTY)


def split_report(scenarios: Sequence[Scenario], report: Report) -> list[Report]:
    """Return a report for each of the `scenarios`, from their `report` by `grade_seed`.

    Each one has the checks of its code as a whole, too, such as its build.
    """
    parts = []
    for scenario, section in zip(scenarios, sections_by_scenario(scenarios, report), strict=True):
        part = Report(report.seed, *_as_grade(scenario, section))
        if report.properties or report.facts:  # Otherwise we save the time for the run's id.
            owners = [run_id(scenario, report.seed)]
            if scenario.code:
                owners.append(scenario.code.reference)
            # A scenario that was given twice has two equal entries.
            facts = [found for found in report.facts if found.run in owners][:1]
            part = replace(
                part,
                properties=[check for check in report.properties if check.owner in owners],
                tolerance={found.scenario: found.tolerance for found in facts if found.tolerance},
                facts=[replace(found, is_one_of_several=False) for found in facts],
            )
        parts.append(part)
    return parts


# --- choosing the scenarios -----------------------------------------------------------------------


def runs_to_grade(name: RunName) -> list[RunName]:
    """Return the runs to grade for `name`, which refers to a scenario or to a user's code.

    Code that implements a course assignment gets one run per course test, and one for its own
    `SCENARIO`. Otherwise the result is `[name]`. If `name` has other code for the peers, that code
    gets the tests.
    """
    if not name.is_node:
        return [name]
    from ringscope.simulation.scenario.with_node import can_be_graded

    scenario = name.scenario
    if name.node is not None:
        scenario = dataclasses.replace(name, node=None).scenario
    graded = _expand_to_course_tests(scenario)
    if graded == [scenario] or not can_be_graded(name.scenario):
        return [name]
    tests = name.course_tests()
    return [*tests, name] if graded[-1] is scenario and name.node is None else tests


def list_runs_to_grade(names: Sequence[RunName]) -> list[RunName]:
    """Like `list_scenarios_to_grade`, but keep the `names` that a command has got."""
    names_by_scenario = {name.scenario: name for name in names}
    runs = []
    for name in names:
        if name.is_built_in:
            runs.append(name)
            continue
        solutions = _find_solutions(name.scenario, list(names_by_scenario))
        if not solutions:
            runs += runs_to_grade(name)
        for solution in solutions:
            run = names_by_scenario[solution].with_source(name.source, name.numbers)
            if not _is_test_of(run.scenario, solution):
                runs.append(run)
    return runs


def scenarios_to_grade(given: Sequence[Scenario]) -> list[Scenario]:
    """Return the scenarios to grade for `given`, adding the course's tests where they apply.

    A user's node comes with a default scenario. If the node implements a course assignment, the
    course's tests replace that scenario, and inherit any settings that the user changed. Other
    scenarios are kept: a `SCENARIO` in the node's file, and one whose `AT` lines were changed.
    """
    return [graded for scenario in given for graded in _expand_to_course_tests(scenario)]


def list_scenarios_to_grade(given: Sequence[Scenario]) -> list[Scenario]:
    """Like `scenarios_to_grade`, but run a scenario without code with the user's given nodes."""
    graded = []
    for scenario in given:
        solutions = _find_solutions(scenario, given)
        if not solutions:
            graded += _expand_to_course_tests(scenario)
        for solution in solutions:
            with_code = RunName(scenario, solution.code).scenario
            if not _is_test_of(with_code, solution):
                graded.append(with_code)
    return graded


def is_solution(scenario: Scenario) -> bool:
    """Return whether `scenario` is the default scenario of a user's node, and so stands for it."""
    code = scenario.code
    return code is not None and scenario.name == code.name and subject_of(scenario).kind == "user"


def _find_solutions(scenario: Scenario, given: Sequence[Scenario]) -> list[Scenario]:
    """Return the user's nodes among `given` that should run `scenario`, if it names no code.

    With the built-in store, a scenario beside a user's node would pass whatever that node does.
    """
    if not is_correct_store(subject_of(scenario)):
        return []
    solutions = list(filter(is_solution, given))
    # A test of MP2 is not meant for a solution of MP1 that is graded beside the store.
    test = course_test(scenario)
    fitting = [
        solution
        for solution in solutions
        if test and test in map(course_test, _expand_to_course_tests(solution))
    ]
    return fitting or solutions


def _is_test_of(scenario: Scenario, solution: Scenario) -> bool:
    """Return whether grading `solution` already includes the run of `scenario`."""
    if scenario.expectations:
        return False
    known = {run_id(test, test.seed) for test in _expand_to_course_tests(solution)}
    return run_id(scenario, scenario.seed) in known


def _expand_to_course_tests(scenario: Scenario) -> list[Scenario]:
    code = scenario.code
    if code is None or scenario.name != code.name:
        return [scenario]
    from ringscope.simulation.scenario.with_node import course_scenarios, scenario_of

    try:
        default = scenario_of(code)
        if scenario.timeline != default.timeline or course_test(scenario) != course_test(default):
            return [scenario]
        changed = _changed_settings(scenario, default)
        tests = [test.with_(**changed) for test in course_scenarios(code)]
    except ScenarioError:  # The code implements no assignment, so only its properties are checked.
        return [scenario]
    is_new = run_id(scenario, 0) not in {run_id(test, 0) for test in tests}
    # The default scenario of C++ is Ringscope's, and not the user's.
    has_own = code.scenario and code.language != "C++"
    return [*tests, scenario] if has_own and (is_new or scenario.expectations) else tests


def _changed_settings(scenario: Scenario, default: Scenario) -> dict[str, Any]:
    values = {
        field.name: getattr(scenario, field.name) for field in dataclasses.fields(ScenarioSettings)
    }
    del values["points"]
    varied = {name: value for name, value in values.items() if value != getattr(default, name)}
    given = (pair for pair in scenario.constants if pair not in default.constants)
    return varied | {name.lower(): value for name, value in given}
