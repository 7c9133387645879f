"""`rs.grade`: grade scenarios, or a suite of tests on several stores, and return a table."""

__lazy_modules__ = [
    "ringscope.grading.submissions.official_runs.grading",
    "ringscope.grading.submissions.programs.own_test_files",
]

from collections.abc import Iterable, Sequence
from concurrent.futures import Executor
from contextlib import closing
from functools import partial
from os import PathLike
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from ringscope.checking.course.report import Check, Report
from ringscope.checking.course.subject import subject_of
from ringscope.checking.result.campaign import (
    GradedScenario,
    list_scenarios_to_grade,
    merge_reports,
)
from ringscope.checking.result.suite import SuiteTable, grade_run, list_runs
from ringscope.checking.result.text import WORDS, describe_result
from ringscope.checking.result.verdict import all_checks, verdict_of, worst_of
from ringscope.grading.submissions.official_runs.grading import as_interrupted, confirm_runs
from ringscope.grading.submissions.programs.own_test_files import check_file_has_no_tables
from ringscope.notebook.errors import check_executor
from ringscope.notebook.run import CHECKS, ScenarioSource, as_points_check, check_row, load
from ringscope.notebook.summaries import summarize_grading, with_advice
from ringscope.notebook.sweep import interrupt_with_table, map_on, read_seeds
from ringscope.notebook.tables import table, with_result, with_summary
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import refuse_empty_name
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario, ScenarioError, shipped
from ringscope.support.intake.files import IntakeError
from ringscope.support.summary import Summary
from ringscope.support.testcases import BUILT_IN, is_suite, list_settings_files, list_tests, look_up

type StoreSource = PathLike[str] | str | type

_COLUMNS = ("scenario", "seed", *CHECKS, "subject")


def grade(
    *scenarios: ScenarioSource,
    node: StoreSource | Sequence[StoreSource] | None = None,
    seeds: Iterable[int] | str | None = None,
    executor: Executor | None = None,
) -> Any:
    """Grade scenarios by their `EXPECT` lines, or by the course's official rules.

    `rs.grade("tests/", node=["built-in", "store.py"])` is displayed as a table of tests by stores.

    If a scenario without expectations contains more than the course's test, such as extra faults,
    its properties are included as checks without points. C++ also runs the course's tests with the
    course's driver, which gives the points.

    Args:
        *scenarios: Scenarios or nodes, in any form that `load` accepts, or folders of tests. The
            word "suite" stands for the tests that come with Ringscope. The default is the seven
            scenarios of the course. A node is graded on the scenarios of the assignments that it
            implements. Your own node also runs each of the other scenarios that names no code.
        node: Your own code to run in the `scenarios`, as in `run`, or a list of stores to compare.
            "built-in" is Ringscope's store. Without scenarios, a node is graded on those of its
            assignments.
        seeds: The seeds, as numbers or as a string such as `"1-20"`. None uses each scenario's own
            seed.
        executor: A `concurrent.futures` executor. None uses all cores of this machine, unless there
            are only a few runs.

    Returns:
        A table with one row per scenario, seed and check, with the points and the reason. The
        column `subject` names the code that ran. The table's attribute `has_passed` is true only
        if all runs have passed. A check that does not apply has None in the column `passed`. The
        points for expectations are in a row of their own, `NAME.points`. An undecided run gets the
        row `NAME.verdict`, so `passed.all()` is false for it. The attribute `suite` has the results
        by test and store, with the same fields as `ringscope grade --json`.

    Raises:
        ScenarioError: If a scenario or a seed is invalid.
        KeyboardInterrupt: After Ctrl-C. Its `table` attribute has the rows of the finished runs.
    """
    refuse_empty_name(*(scenario for scenario in scenarios if isinstance(scenario, str)))
    check_executor(executor)
    sources = [test for scenario in scenarios for test in _expand_folder(scenario)]
    stores = list(node) if isinstance(node, list | tuple) else [node]
    if not stores:
        raise ScenarioError("the argument node= has no store; pass at least one, or leave it out")
    chosen = [None] if seeds is None else read_seeds(seeds)
    runs: list[RunInputs] = []
    reports: list[Report] = []
    try:
        loaded = [scenario for store in stores for scenario in _load_for_store(sources, store)]
        is_table = len(stores) > 1 or any(scenario.expectations for scenario in loaded)
        if is_table:
            runs = list_runs(loaded, chosen)
        else:
            runs = [RunInputs.of(scenario, seed) for scenario in loaded for seed in chosen]
        with closing(map_on(executor, grade_run, runs)) as results:
            reports.extend(results)
        reports = confirm_runs(runs, reports)
    except KeyboardInterrupt:
        finished = [
            as_interrupted([run.scenario], report)
            for run, report in zip(runs, reports, strict=False)
        ]
        raise interrupt_with_table(_COLUMNS, _list_graded_rows(runs, finished)) from None
    suite = SuiteTable.of(runs, reports)
    summarize = partial(summarize_reports, loaded, reports)
    if is_table and runs:
        summarize = partial(_summarize_suite, suite)
    summarized = with_summary(table(_COLUMNS, _list_graded_rows(runs, reports)), summarize)
    return with_result(summarized, has_passed=verdict_of(reports) == "passed", suite=suite)


def _expand_folder(source: ScenarioSource) -> Sequence[ScenarioSource]:
    if isinstance(source, PathLike | str) and "\n" not in str(source):
        folder = look_up(source).path
        if is_suite(folder):
            _refuse_tables(folder)
            return list_tests(folder)
    return [source]


def _refuse_tables(folder: Path) -> None:
    for path in list_settings_files(folder):
        try:
            check_file_has_no_tables(path)
        except IntakeError as error:
            raise ScenarioError(str(error)) from None


def _load_for_store(sources: Sequence[ScenarioSource], store: Any) -> list[Scenario]:
    """Return the scenarios to grade with `store`. With None, each keeps the code that it names."""
    if not sources:
        is_built_in = store is None or store == BUILT_IN
        given = [shipped()[name] for name in COURSE_SCENARIOS] if is_built_in else [store]
        return list_scenarios_to_grade(list(map(load, given)))
    if store is None:
        return list_scenarios_to_grade(list(map(load, sources)))
    return list_scenarios_to_grade([load(source, node=store) for source in sources])


def _list_graded_rows(
    runs: Sequence[RunInputs], reports: Sequence[Report]
) -> list[tuple[object, ...]]:
    return [
        (run.name, run.seed, *check_row(check), subject_of(run.scenario).text)
        for run, report in zip(runs, reports, strict=False)
        for check in list_rows(report, run.name)
    ]


def _summarize_suite(suite: SuiteTable) -> Summary:
    header, *rows = suite.as_text_rows()
    reasons: dict[str, list[str]] = {test.name: [] for test in suite.tests}
    for cell in suite.cells:
        if cell.outcome != "passed":
            reasons[cell.test].append(f"{cell.store}: {cell.summary}")
    texts = [*("\n".join(lines) for lines in reasons.values()), ""]
    return Summary(
        WORDS[suite.verdict],
        [suite.summary.partition(". ")[2]],
        [*header, "reason"],
        [[*row, text] for row, text in zip(rows, texts, strict=True)],
        has_text_heading=True,
    )


def list_rows(report: Report, name: str) -> list[Check]:
    """Return the checks of a run, such that the column `passed` is all true only after a pass.

    pandas skips None. So a check that does not apply gets None, and an undecided run gets a row.
    """
    checks = [
        check if check.applies else replace(check, passed=None) for check in all_checks(report)
    ]
    checks += (as_points_check(name, facts.score) for facts in report.facts if facts.score)
    if verdict_of([report]) == "undecided":
        line = describe_result([report])
        reason = f"{line.headline}. {line.detail}"
        checks.append(Check(f"{name}.verdict", f"Result of {name}", 0, 0, False, reason))
    return checks


def summarize_reports(scenarios: Sequence[Scenario], reports: Sequence[Report]) -> Summary:
    """Summarize `reports`, which has equally many consecutive runs for each of the `scenarios`."""
    seeds = len(reports) // len(scenarios)
    if not seeds:
        return Summary("Not decided", ["Nothing was graded. The argument seeds= has no seeds."])
    by_scenario = [reports[first : first + seeds] for first in range(0, len(reports), seeds)]
    by_seed = []
    for index in range(seeds):
        graded = list(map(GradedScenario, scenarios, reports[index::seeds], strict=False))
        by_seed.append(merge_reports(graded, reports[index].seed))
    names = [scenario.name for scenario in scenarios]
    summary = summarize_grading(
        describe_result(by_seed), list(zip(names, by_scenario, strict=True))
    )
    losing = [
        RunInputs.of(scenario, worst_of(runs).seed)
        for scenario, runs in zip(scenarios, by_scenario, strict=True)
        if verdict_of(runs) != "passed"
    ]
    return with_advice(summary, losing)
