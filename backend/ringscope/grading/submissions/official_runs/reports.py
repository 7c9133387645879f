"""Put the result of a C++ solution's official runs into the reports on its live runs."""

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from ringscope.checking.course.official import course_test
from ringscope.checking.course.report import Check, LostPoints, Report, Section
from ringscope.checking.course.stopped_run import with_undecided_losses
from ringscope.checking.result.campaign import sections_by_scenario, with_sections
from ringscope.checking.result.decision import is_missing_run
from ringscope.grading.submissions.official_runs.runs import OfficialRuns
from ringscope.peers.python.loading.code import NodeCode
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.run_id import run_id


def with_official_points(
    reports: Sequence[Report], scenarios: Sequence[Scenario], code: object, official: OfficialRuns
) -> list[Report]:
    """Return `reports` with the points that the C++ solution `code` got in its `official` runs.

    Official runs use the course's own main program. Each report gets the result for its own seed.
    The last report also covers any higher seeds, and gets the worst of those results.
    """
    later_seeds = [seed for seed in official.list_seeds() if seed > reports[-1].seed]
    tests = [course_test(scenario) if scenario.code is code else None for scenario in scenarios]
    owner = code.reference if isinstance(code, NodeCode) else ""
    decided = []
    for report in reports:
        seeds = [report.seed]
        if report is reports[-1]:
            seeds += later_seeds
        decisive = official.worst_sections(seeds)
        pairs = zip(tests, sections_by_scenario(scenarios, report), strict=True)
        sections = [_choose_section(live, decisive.get(test or ""), owner) for test, live in pairs]
        report = with_sections(scenarios, report, sections)
        runs = _list_run_ids(scenarios, code, report.seed)
        report = _exempt_missing_runs(report, runs)
        if not official.failures:
            report = _without_crashes(report, runs)
        decided.append(report)
    return decided


def as_undecided(report: Report, scenarios: Sequence[Scenario], code: NodeCode) -> Report:
    """Return `report` for a solution `code` whose official runs have reached a limit.

    Its live runs then fail no check, because the same limit may have cost their points.
    """
    pairs = zip(scenarios, sections_by_scenario(scenarios, report), strict=True)
    sections = [
        with_undecided_losses(section) if scenario.code is code else section
        for scenario, section in pairs
    ]
    report = with_sections(scenarios, report, sections)
    report = _without_crashes(report, _list_run_ids(scenarios, code, report.seed))
    explanation = LostPoints("A run must end.", "a complete run", "a stopped run")
    check = Check(
        f"{code.name}.official", "Official runs", 0, 0, None, "Ringscope has stopped them.",
        explanation=explanation, kind="code", owner=code.reference,
    )  # fmt: skip
    return replace(report, properties=[check, *report.properties])


def _list_run_ids(scenarios: Sequence[Scenario], code: object, seed: int) -> list[str]:
    return [run_id(scenario, seed) for scenario in scenarios if scenario.code is code]


def _exempt_missing_runs(report: Report, runs: Collection[str]) -> Report:
    """Keep each check which says why one of the live `runs` is missing, but let it not apply."""
    missing = [check for check in _list_errors(report, runs) if is_missing_run(check)]
    checks = [
        replace(check, applies=False) if check in missing else check for check in report.properties
    ]
    unchecked = [*report.unchecked, *(check.id for check in missing)]
    return replace(report, properties=checks, unchecked=unchecked)


def _without_crashes(report: Report, runs: Collection[str]) -> Report:
    """Drop the crashes of `runs` in the simulator. They do not count if no official run fails."""
    errors = [check for check in _list_errors(report, runs) if not is_missing_run(check)]
    crashed = {check.owner for check in errors if not check.passed}
    return replace(
        report,
        properties=[check for check in report.properties if check not in errors],
        facts=[replace(run, tolerance=None) if run.run in crashed else run for run in report.facts],
    )


def _list_errors(report: Report, runs: Collection[str]) -> list[Check]:
    return [check for check in report.properties if check.kind == "code" and check.owner in runs]


def _choose_section(live: Section, official: Section | None, owner: str) -> Section:
    """Choose between a scenario's results in the simulator and with the course's main program.

    The latter (`official`) count if they differ. Otherwise the simulator's (`live`) are kept,
    because the user can watch that run in the dashboard. A check that only the official run loses
    gets the solution as its `owner`, because no live run can explain it.
    """
    if official is None:
        return live
    live_results = [(check.points, check.passed) for check in live.checks]
    official_results = [(check.points, check.passed) for check in official.checks]
    if live_results == official_results:
        return live
    lost_live = {check.id for check in live.checks if check.passed is False}
    checks = [
        check if check.passed or check.id in lost_live else replace(check, owner=owner)
        for check in official.checks
    ]
    return Section.of(checks)
