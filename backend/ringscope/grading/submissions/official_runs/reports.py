"""Put the evidence from a C++ solution's official runs into the reports on its live runs.

The official runs replace the points. They remove nothing else: a crash or lost keys in a live run
stay, unless Ringscope's own limits or driver may have caused them.
"""

from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from ringscope.checking.course.official import course_test
from ringscope.checking.course.report import Check, LostPoints, Report, Section
from ringscope.checking.course.stopped_run import with_undecided_losses
from ringscope.checking.result.campaign import (
    needs_confirmation,
    sections_by_scenario,
    with_sections,
)
from ringscope.checking.result.decision import is_missing_run
from ringscope.checking.result.verdict import with_properties
from ringscope.grading.submissions.official_runs.evidence import Evidence, describe_missing_runs
from ringscope.peers.cpp.review import Review
from ringscope.peers.python.loading.code import NodeCode
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.run_id import run_id

#: A check with this explanation says that a live run is incomplete, and accuses nobody.
_STOPPED = LostPoints("A run must end.", "a complete run", "a stopped run")


def with_evidence(
    reports: Sequence[Report], scenarios: Sequence[Scenario], code: NodeCode, evidence: Evidence
) -> list[Report]:
    """Return the `reports` on `scenarios`, one for each seed, with the `evidence` on `code`.

    Each report gets the official runs of its own seed. The last one also covers the seeds that no
    report has, and gets the worst of those results.
    """
    tests = {
        index: str(course_test(scenario))
        for index, scenario in enumerate(scenarios)
        if scenario.code is code and needs_confirmation(scenario)
    }
    if not tests:
        return list(reports)
    given = {report.seed for report in reports}
    further = [seed for seed in evidence.official.list_seeds() if seed not in given]
    completed = []
    for report in reports:
        seeds = [report.seed, *further] if report is reports[-1] else [report.seed]
        report = _with_runs(report, scenarios, tests, evidence, seeds)
        completed.append(_with_submission(report, code, evidence))
    return completed


def as_unconfirmed(report: Report, code: NodeCode, reason: str) -> Report:
    """Return `report` on `code` without any official runs. `reason` is the end of a sentence."""
    return _with_summary(report, code, describe_missing_runs(reason), is_confirmed=False)


def _with_submission(report: Report, code: NodeCode, evidence: Evidence) -> Report:
    """Return `report` with the checks of the solution as a whole, such as its build."""
    obstacles = _check_submission(code, evidence.review)
    report = replace(report, properties=[*obstacles, *report.properties])
    # An obstacle already keeps the solution from passing.
    is_confirmed = evidence.is_complete or bool(obstacles)
    return _with_summary(report, code, evidence.describe(), is_confirmed=is_confirmed)


def _check_submission(code: NodeCode, review: Review) -> list[Check]:
    """Return a check for what prevents submitting the solution, if anything does.

    The check has failed if the obstacle is proven, and is undecided if it is only suspected.
    """
    name = code.name
    owner = code.reference
    if review.errors:
        reason = f"`make` fails, so the course gives no points. {review.errors[0]}"
        title = f"Build of {name}"
        return [Check(f"{name}.make", title, 0, 0, False, reason, kind="build", owner=owner)]
    if (obstacle := review.main_obstacle) is None:
        return []
    passed = False if obstacle.is_proven else None
    check = Check(
        f"{name}.hand-in", f"Submission of {name}", 0, 0, passed, str(obstacle.diagnostic),
        kind="hand-in", owner=owner,
    )  # fmt: skip
    if review.is_used_by_live_runs(obstacle):
        rule = "The course builds the submitted files with its own framework."
        explanation = LostPoints(rule, "the course's framework", "a changed framework")
        check = replace(check, explanation=explanation)
    return [check]


def _with_summary(report: Report, code: NodeCode, summary: str, *, is_confirmed: bool) -> Report:
    if summary:
        report = replace(report, official_runs={**report.official_runs, code.reference: summary})
    if is_confirmed:
        return report
    check = Check(
        f"{code.name}.official", f"Official runs of {code.name}", 0, 0, None, summary,
        kind="hand-in", owner=code.reference,
    )  # fmt: skip
    return replace(report, properties=[check, *report.properties])


def _with_runs(
    report: Report,
    scenarios: Sequence[Scenario],
    tests: Mapping[int, str],
    evidence: Evidence,
    seeds: Sequence[int],
) -> Report:
    """Add the official runs with `seeds`. `tests` has the test of each scenario, by its index."""
    official = evidence.official.worst_sections(seeds) if evidence.is_complete else {}
    sections = sections_by_scenario(scenarios, report)
    for index, test in tests.items():
        scenario = scenarios[index]
        assert scenario.code is not None
        run = run_id(scenario, report.seed)
        if _may_be_our_fault(report, run, test, evidence):
            report = _as_stopped(report, run)
        if test in official:
            owner = scenario.code.reference
            has_lost_only_live = sections[index].total < official[test].total
            if has_lost_only_live and test in evidence.unlike_live:
                report = _without_harm(report, run)
            sections[index] = _choose_section(sections[index], official[test], owner)
            report = _exempt_missing_run(report, run)
        # The limit that has stopped the official runs may also have cost the live points.
        elif evidence.limited and not evidence.is_complete:
            sections[index] = with_undecided_losses(sections[index])
        crashes = _check_crash(scenario, run, evidence, seeds)
        report = replace(report, properties=[*report.properties, *crashes])
    return with_sections(scenarios, report, sections)


def _may_be_our_fault(report: Report, run: str, test: str, evidence: Evidence) -> bool:
    """Return whether the live `run` has crashed in a way that the course might never see."""
    if not any(_is_crash(check, run) for check in report.properties):
        return False
    if evidence.limited and evidence.limited.limit == "memory":
        return True
    runs = evidence.official.runs.get(test, {}).values()
    return test in evidence.unlike_live and bool(runs) and all(run.ended_well for run in runs)


def _is_crash(check: Check, run: str) -> bool:
    return check.kind == "code" and check.owner == run and check.passed is False


def _as_stopped(report: Report, run: str) -> Report:
    """Turn the crash of the live `run` into a missing run, whose harm proves nothing."""
    checks = [
        replace(check, passed=None, explanation=_STOPPED) if _is_crash(check, run) else check
        for check in report.properties
    ]
    facts = [
        replace(facts, tolerance=None) if facts.run == run else facts for facts in report.facts
    ]
    return replace(report, properties=checks, facts=facts)


def _without_harm(report: Report, run: str) -> Report:
    """Drop the harm of the live `run`, because the code behaves differently with our driver."""
    checks = [c for c in report.properties if not (c.kind == "survival" and c.owner == run)]
    facts = [facts for facts in report.facts if facts.run != run]
    return replace(report, properties=checks, facts=facts)


def _exempt_missing_run(report: Report, run: str) -> Report:
    """Keep the check which says why the live `run` is missing, but let it not apply."""
    missing = [check for check in report.properties if check.owner == run and is_missing_run(check)]
    checks = [
        replace(check, applies=False) if check in missing else check for check in report.properties
    ]
    return with_properties(report, checks)


def _check_crash(
    scenario: Scenario, run: str, evidence: Evidence, seeds: Sequence[int]
) -> Iterator[Check]:
    """Yield a failed check if the submitted code has crashed with the course's driver."""
    runs = evidence.official.runs.get(str(course_test(scenario)), {})
    crashed = [seed for seed in seeds if seed in runs and runs[seed].crashed]
    if crashed and evidence.has_own_crash:
        seed = crashed[0]
        reason = (
            f"The program crashes with the course's driver and seed {seed} ({runs[seed].ended})."
        )
        name = scenario.name
        yield Check(f"{name}.crash", f"Code in {name}", 0, 0, False, reason, kind="code", owner=run)


def _choose_section(live: Section, official: Section, owner: str) -> Section:
    """Choose between a scenario's results in the simulator and with the course's main program.

    The latter (`official`) count if they differ. Otherwise the simulator's (`live`) are kept,
    because the user can watch that run in the dashboard. A check that only the official run loses
    gets the solution as its `owner`, because no live run can explain it.
    """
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
