"""Run and grade several scenarios with the same seed, and combine the results in one report."""

import dataclasses
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing, suppress
from functools import partial
from typing import Any

from msgspec.structs import replace

from ringscope.course.official import (
    EMPTY,
    GRADED_PEERS,
    combine,
    course_test,
    evaluate_rules,
    grade_run,
)
from ringscope.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.course.official_mp2 import STORE_TESTS
from ringscope.course.report import Check, Report, Section
from ringscope.course.run_verdict import RunJudge, _as_incomplete, counts_properties, run_report
from ringscope.course.stopped_run import _explain_refusal
from ringscope.course.verdict import unexercised_invariants
from ringscope.exports.debug_log import DebugLog
from ringscope.faults.fault import Fault
from ringscope.history.node_errors import NodeErrors
from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.run_id import run_id
from ringscope.scenario.settings import ScenarioSettings
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import EventDispatcher, deferred_gc
from ringscope.simulation.run_name import RunName
from ringscope.tolerance.report import ToleranceReport, rank_of
from ringscope.yielding import yielding


def grade_seed(
    scenarios: Sequence[Scenario],
    seed: int,
    each: Callable[..., Iterable[Report]] = map,
    yield_now: Callable[[], object] = lambda: None,
    *,
    audited_seed: int | None = None,
) -> Report:
    """Run all `scenarios` with `seed`, and return one report with all their checks.

    Args:
        each: A function like `map`. Pass a parallel one to run the course's tests at the same time.
        yield_now: A hook for pausing or cancelling the work. It is called regularly, but only
            during the course's standard tests.
        audited_seed: With this seed, a user's store is also audited in the course's plain tests.
            That takes longer and never changes the verdict, but finds damage that the tests miss.
    """
    tested = [scenario for scenario in scenarios if has_test(scenario)]
    untested = [scenario for scenario in scenarios if not has_test(scenario)]
    play = partial(_play_and_report, seed=seed, yield_now=yield_now, audits=seed == audited_seed)
    return _merge_reports([*tested, *untested], [*each(play, tested), *map(play, untested)], seed)


def _merge_reports(scenarios: Sequence[Scenario], reports: Sequence[Report], seed: int) -> Report:
    """Return one report with everything in `reports`, which has one for each of the `scenarios`."""
    return _with_results_of(reports, combine(seed, _list_grades(scenarios, reports)))


def _list_grades(
    scenarios: Sequence[Scenario], reports: Sequence[Report]
) -> list[tuple[Section, Section]]:
    """Return the (MP1, MP2) sections of `reports`. If a test repeats, titles name the scenario."""
    ids = [check.id for report in reports for check in (*report.mp1.checks, *report.mp2.checks)]
    if len(set(ids)) == len(ids):
        return [(report.mp1, report.mp2) for report in reports]
    return [
        (_with_scenario_name(report.mp1, scenario), _with_scenario_name(report.mp2, scenario))
        for report, scenario in zip(reports, scenarios, strict=True)
    ]


def _with_results_of(reports: Sequence[Report], points: Report) -> Report:
    """Return `points` with everything else that the `reports` on single scenarios contain."""
    # If `make` cannot build a solution, every run has the same failed check. We keep only one.
    checks = dict.fromkeys(check for report in reports for check in report.properties)
    subjects = dict.fromkeys(subject for report in reports for subject in report.subjects)
    # Several solutions may run the same scenario. One's result must not hide another's failure.
    lost = {check.id for report in reports for check in _list_lost_properties(report)}
    tolerance: dict[str, ToleranceReport] = {}
    for report in reports:
        for name, found in report.tolerance.items():
            if name not in tolerance or rank_of(found.result) < rank_of(tolerance[name].result):
                tolerance[name] = found
    facts = [found for report in reports for found in report.facts]
    if len(reports) > 1:
        facts = [replace(found, is_one_of_several=True) for found in facts]
    return replace(
        points,
        facts=facts,
        properties=list(checks),
        unchecked=[name for report in reports for name in report.unchecked if name not in lost],
        unchanged=unexercised_invariants(reports),
        tolerance=tolerance,
        subjects=list(subjects),
        changed_scenarios=[name for report in reports for name in report.changed_scenarios],
    )


def _list_lost_properties(report: Report) -> list[Check]:
    return [check for check in report.properties if check.applies and not check.passed]


def _split_report(scenarios: Sequence[Scenario], report: Report) -> list[Report]:
    """Return a report for each of the `scenarios`, from their `report` by `grade_seed`.

    Each one has the checks of its code as a whole, too, such as its build. Its graded checks are in
    its field `mp1`, whichever assignment they belong to.
    """
    reports = []
    for scenario, section in zip(scenarios, sections_by_scenario(scenarios, report), strict=True):
        if not (report.properties or report.facts):
            reports.append(Report(report.seed, section, EMPTY))
            continue
        owners = run_id(scenario, report.seed), scenario.code and scenario.code.reference
        facts = [found for found in report.facts if found.run in owners][:1]
        tolerance = {found.scenario: found.tolerance for found in facts if found.tolerance}
        checks = [check for check in report.properties if check.owner in owners]
        facts = [replace(found, is_one_of_several=False) for found in facts]
        reports.append(
            Report(report.seed, section, EMPTY, checks, tolerance=tolerance, facts=facts)
        )
    return reports


def sections_by_scenario(scenarios: Sequence[Scenario], report: Report) -> list[Section]:
    """Split the graded checks of `report` by scenario, and return one section for each.

    `report` must be the result of `grade_seed` for `scenarios`. A scenario without a course test
    gets an empty section.
    """
    tests = (course_test(scenario) or "" for scenario in scenarios)
    prefixes = [MEMBERSHIP_TESTS.get(test, test) for test in tests]
    checks: list[list[Check]] = [[] for _ in scenarios]
    seen: Counter[str] = Counter()
    for check in (*report.mp1.checks, *report.mp2.checks):
        # Scenarios with the same test have the same ids, and their checks keep their order.
        prefix = check.id.partition(".")[0]
        owners = [index for index, other in enumerate(prefixes) if other == prefix]
        checks[owners[seen[check.id]]].append(check)
        seen[check.id] += 1
    return list(map(Section.of, checks))


def with_sections(
    scenarios: Sequence[Scenario], report: Report, sections: Sequence[Section]
) -> Report:
    """Return `report` with its MP1 and MP2 checks replaced by `sections`, one per scenario.

    This is the inverse of `sections_by_scenario`.
    """
    pairs = (
        (EMPTY, section) if scenario.single_failure is None else (section, EMPTY)
        for scenario, section in zip(scenarios, sections, strict=True)
    )
    combined = combine(report.seed, pairs)
    return replace(report, mp1=combined.mp1, mp2=combined.mp2)


def runs_to_grade(name: RunName) -> list[RunName]:
    """Return the runs to grade for `name`, which refers to a scenario or to a user's code.

    Code that implements a course assignment gets one run per course test. Otherwise the result is
    `[name]`. If `name` has other code for the peers, that code gets the tests.
    """
    if not name.is_node:
        return [name]
    from ringscope.scenario.with_node import can_be_graded

    scenario = name.scenario
    if name.node is not None:
        scenario = dataclasses.replace(name, node=None).scenario
    if _expand_to_course_tests(scenario) == [scenario] or not can_be_graded(name.scenario):
        return [name]
    return name.course_tests()


def scenarios_to_grade(given: Sequence[Scenario]) -> list[Scenario]:
    """Return the scenarios to grade for `given`, adding the course's tests where they apply.

    A user's node comes with a default scenario. If the node implements a course assignment, the
    course's tests replace that scenario, and inherit any settings that the user changed. Other
    scenarios are kept, including a default scenario whose `AT` lines were changed.
    """
    return [graded for scenario in given for graded in _expand_to_course_tests(scenario)]


def _expand_to_course_tests(scenario: Scenario) -> list[Scenario]:
    code = scenario.code
    if code and not has_test(scenario) and scenario.name == code.name:
        from ringscope.scenario.with_node import course_scenarios, scenario_of

        # If the code implements no assignment, we keep the scenario and check its properties.
        with suppress(ScenarioError):
            default = scenario_of(code)
            if scenario.timeline == default.timeline:
                return [
                    test.with_(**_changed_settings(scenario, default))
                    for test in course_scenarios(code)
                ]
    return [scenario]


def _changed_settings(scenario: Scenario, default: Scenario) -> dict[str, Any]:
    values = {
        field.name: getattr(scenario, field.name) for field in dataclasses.fields(ScenarioSettings)
    }
    varied = {name: value for name, value in values.items() if value != getattr(default, name)}
    given = (pair for pair in scenario.constants if pair not in default.constants)
    return varied | {name.lower(): value for name, value in given}


def needs_confirmation(scenario: Scenario) -> bool:
    """Return whether `scenario` is a course test that runs external code, such as a student's C++.

    Ringscope runs that code with its own main loop, so the points are provisional. They must be
    confirmed with the main program that the course supplies, `Application`.
    """
    return scenario.capabilities.is_remote and has_test(scenario)


def _find_refusal(scenario: Scenario) -> str:
    """Return why only the course's driver can run the course test `scenario`, or else "".

    The course's driver runs no other scenarios. For those, the refusal stays an error of the run.
    """
    code = scenario.code
    if code is None or not needs_confirmation(scenario) or scenario.membership != "NODE":
        return ""
    return "" if counts_properties(RunInputs.of(scenario)) else code._find_refusal()


def has_test(scenario: Scenario) -> bool:
    """Return whether one of the course's tests applies to `scenario`."""
    return course_test(scenario) is not None


def _play_and_report(
    scenario: Scenario, seed: int, yield_now: Callable[[], object], *, audits: bool
) -> Report:
    run = RunInputs.of(scenario, seed)
    errors = NodeErrors()
    if refusal := _find_refusal(scenario):
        # After no ticks, no check has points. An empty log would earn some.
        report = run_report(run, grade_run(scenario, [], tick=0), [], errors)
        return _as_incomplete(report, run, _explain_refusal(refusal))
    with deferred_gc():
        if counts_properties(run):
            return _check_run(run)
        if audits and scenario.code and course_test(scenario) in STORE_TESTS:
            return _audit_test(run, yield_now)
        log = DebugLog(store=scenario.crud_test is not None)
        observers = EventDispatcher([log, errors])
        with closing(run.cluster()) as cluster:
            while not (cluster.finished or log.has_ended):
                observers.dispatch(cluster.advance(cluster.ticks))
                yield_now()
        return run_report(run, grade_run(scenario, log.lines), [], errors)


class _LogEndedError(Exception):
    """A student's C++ has crashed, or the run has hit a limit."""


def _audit_test(run: RunInputs, yield_now: Callable[[], object]) -> Report:
    """Return the report on a plain test of a store, with an audit unless its log ends early."""
    judge = RunJudge(run)

    def stop_after_crash() -> None:
        if judge.log.has_ended:
            raise _LogEndedError
        yield_now()

    try:
        with yielding(stop_after_crash):
            properties = judge.play()
    except _LogEndedError:  # The test has failed, so the remaining ticks would only cost time.
        return run_report(run, judge.points(judge.results()), [], judge.errors)
    return judge.report(properties, judge.results())


def _check_run(run: RunInputs) -> Report:
    """Return the report on a run, with its properties and its answer on faults."""
    scenario = run.scenario
    has_faults = scenario.drop_messages or any(
        isinstance(line, Fault) for line in scenario.timeline
    )
    if not (has_faults or has_test(scenario) or scenario.code):
        from ringscope.history.properties import judge_run

        return run_report(run, (EMPTY, EMPTY), judge_run(scenario, run.seed), NodeErrors())
    judge = RunJudge(run)
    if scenario.peers <= GRADED_PEERS or not has_test(scenario):
        return judge.report(judge.play(), judge.results())
    # The judge's own log has no joins and removals for such a large group.
    log = DebugLog(store=scenario.crud_test is not None)
    return judge.report(judge.play([log]), evaluate_rules(scenario, log.lines))


def _with_scenario_name(section: Section, scenario: Scenario) -> Section:
    return Section.of(
        [replace(check, title=f"{check.title} in {scenario.name}") for check in section.checks]
    )
