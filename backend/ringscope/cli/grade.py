"""The commands `ringscope grade`, which applies the course's rules, and `ringscope lesson`."""

__lazy_modules__ = [
    "ringscope.analysis.lessons.conditions",
    "ringscope.analysis.lessons.lesson_file",
    "ringscope.analysis.lessons.old_rules",
    "ringscope.analysis.lessons.resolve",
    "ringscope.analysis.search.schedules",
    "ringscope.analysis.search.search",
    "ringscope.checking.audit.report",
    "ringscope.checking.result.campaign",
    "ringscope.checking.result.junit",
    "ringscope.cli.advice",
    "ringscope.cli.grade_suite",
    "ringscope.cli.nearby_solution",
    "ringscope.grading.submissions.current_grade",
    "ringscope.grading.submissions.official_runs.grading",
    "ringscope.grading.submissions.parallel_grading",
    "ringscope.peers.cpp.compiler_errors",
    "ringscope.simulation.run_name",
    "ringscope.simulation.scenario",
    "ringscope.simulation.scenario.run_id",
    "ringscope.support.system.shell",
]

from collections import Counter
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from textwrap import shorten
from typing import Any

import click
import msgspec

from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.lesson_file import read_lesson
from ringscope.analysis.lessons.old_rules import NOTE_PREFIX
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.report import Check, Report, Section
from ringscope.checking.result.campaign import grade_seed, list_runs_to_grade, needs_confirmation
from ringscope.checking.result.decision import Result
from ringscope.checking.result.junit import grading_as_junit
from ringscope.checking.result.text import describe_result, summary_of
from ringscope.checking.result.verdict import verdict_of, worst_of
from ringscope.cli import grade_report
from ringscope.cli.advice import AdvicePrinter
from ringscope.cli.grade_report import (
    confirmation_progress,
    print_report,
    print_result,
    print_scenarios,
)
from ringscope.cli.grade_suite import grade_suite
from ringscope.cli.group import MAX_SEED, BadInput, exit_with_result, jobs_option, main
from ringscope.cli.nearby_solution import find_solution
from ringscope.cli.parallel import dask_option, open_executor, progress
from ringscope.cli.scenarios import (
    announce,
    load,
    mark_as_reported,
    print_code_warnings,
    takes_runs,
)
from ringscope.grading.submissions.current_grade import Standing
from ringscope.grading.submissions.official_runs.grading import (
    as_interrupted,
    decide_grading,
    folders_of,
)
from ringscope.grading.submissions.parallel_grading import grade_at_once
from ringscope.peers.cpp.compiler_errors import BuildError
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.run_id import run_id
from ringscope.support.intake.values import UnreadableError, read_range
from ringscope.support.parallel.map import map_parallel
from ringscope.support.parallel.start import usable_cores
from ringscope.support.phrasing import escape_unprintable, pluralize
from ringscope.support.system.shell import command_line
from ringscope.support.testcases import COURSE_SCENARIOS, is_suite, shipped_scenario

MAX_SEEDS = 1_000_000
#: With fewer runs than this, starting worker processes costs more time than it saves.
WORTH_PROCESSES = 40


@main.command()
@takes_runs(
    several=True,
    default=lambda: map(shipped_scenario, COURSE_SCENARIOS),
    gives_verdict=True,
    several_nodes=True,
)
@click.option(
    "--seeds",
    metavar="A-B",
    multiple=True,
    help="Grade with each seed from A to B, and print a summary.",
)
@click.option(
    "--format",
    "form",
    type=click.Choice(["text", "json", "junit", "jenkins"]),
    default="text",
    help="Print the result in this format. CI systems read junit.",
)
@click.option(
    "--json", "as_json", is_flag=True, help="Print one JSON object per seed, or one for a suite."
)
@click.option("--table", "shows_table", is_flag=True, help="Also print a table of all checks.")
@jobs_option
@dask_option
@click.pass_context
def grade(
    context: click.Context,
    names: list[RunName],
    seeds: tuple[str, ...],
    form: str,
    as_json: bool,
    shows_table: bool,
    jobs: int | None,
    dask: str | None,
) -> None:
    """Grade scenarios by their EXPECT lines or the course's rules.

    CONF may be a folder of tests, and the word `suite` stands for the tests that come with
    Ringscope. The result is then a table of tests by stores, with points.

    Without CONF, this grades the course's seven scenarios. Each assignment is worth 90 points. A
    node is graded only on the assignments that it implements. If you name your code and scenarios,
    these run with your code, too.

    The result is Passed, Failed or Not decided. If you add faults, it also says whether the keys
    and the guarantees have survived them.

    A C++ folder is also built as it would be submitted, and its Application is run with many seeds.
    These official runs give the points.
    """
    seed = names[0].seed
    if seed is not None and seeds:
        raise click.UsageError("give either --seed or --seeds, not both")
    if as_json and form not in ("text", "json"):
        raise click.UsageError("give either --json or --format, not both")
    if as_json:
        form = "json"
    as_json = form == "json"
    with advice_if_unbuilt(is_shown=form == "text"), _point_to_other_solutions(names):
        is_table = _is_suite(names, context.params)
        load(names, examined=False, reviewed=not is_table)
    runs = list_runs_to_grade(names)
    scenarios = [run.scenario for run in runs]
    if is_table:
        tried: Sequence[int | None] = join_seeds(seeds) if seeds else [seed]
        count = len(scenarios) * len(tried)
        processes = min(jobs or usable_cores(), count) if count >= WORTH_PROCESSES else 1
        announce(scenarios, processes)
        verdict = grade_suite(runs, tried, processes, dask, form=form, shows_checks=shows_table)
        exit_with_result(context, verdict)
    if seed is None and not seeds:
        seed = common_seed(scenarios)
    chosen = join_seeds(seeds or [str(seed)])
    announce(scenarios, processes_for(scenarios, chosen, jobs), graded=True)
    reports: list[Report] = []
    # The official runs of C++ may still change a report, so its JSON has to wait for them.
    has_cpp = any(map(needs_confirmation, scenarios))
    advice = AdvicePrinter(runs)
    try:
        with (
            progress("grading", len(chosen), shown=len(chosen) > 1) as advance,
            closing(grade_seeds(scenarios, chosen, jobs, dask)) as graded,
        ):
            for report in graded:
                advance()
                reports.append(report)
                if as_json and not has_cpp:
                    click.echo(report_json(report, run_ids(scenarios, report.seed)))
        decided, current_grades = _confirm_with_official_runs(
            runs, reports, jobs, advice if form == "text" else None
        )
    except KeyboardInterrupt:
        _print_interrupted(scenarios, reports, as_json, has_cpp)
        raise
    if as_json:
        _print_json(runs, decided if has_cpp else [], current_grades)
        _print_cause(decided)
    elif form != "text":
        click.echo(grading_as_junit(decided, for_jenkins=form == "jenkins").encode(), nl=False)
    else:
        # After a list of scenarios, readers look for the result at the end.
        is_result_first = len(runs) == 1 and not decided[0].is_course_grade
        if is_result_first:
            print_result(describe_result(decided).text)
            click.echo()
        _print_advice(advice, runs, current_grades)
        _print_text(names, runs, decided, reports[0], current_grades, shows_table)
        if not is_result_first:
            print_result(describe_result(decided).text)
    # Whoever names a scenario or a node has chosen what to grade.
    if not (context.params["confs"] or context.params["node"]):
        _point_to_ungraded_solution(decided[0], err=form != "text")
    exit_with_result(context, verdict_of(decided))


def _is_suite(names: Sequence[RunName], params: Mapping[str, Any]) -> bool:
    """Return whether the command's result is a table of tests by stores."""
    if len(set(params["node"])) > 1 or any(is_suite(Path(conf)) for conf in params["confs"]):
        return True
    return any(name.scenario.expectations and not name.is_node for name in names)


@contextmanager
def _point_to_other_solutions(names: Sequence[RunName]) -> Iterator[None]:
    """If the `with` block fails to build one of several solutions, say how to grade the others."""
    try:
        yield
    except BuildError as error:
        for name in names:
            if name.is_node and name._code.name != error.name:
                word = name.words()[0]
                hint = f"{word} was not graded. To grade it alone, run: {name.command('grade')}"
                click.secho(escape_unprintable(hint), fg="yellow", err=True)
        raise


def _point_to_ungraded_solution(report: Report, *, err: bool) -> None:
    """Say how to grade the solution in the current folder, if `report` has no code of the user."""
    if any(subject.kind == "user" for subject in report.subjects):
        return
    if solution := find_solution():
        command = command_line(["ringscope", "grade", solution])
        hint = f"Your code in this folder was not graded. To grade it, run: {command}"
        click.secho(escape_unprintable(hint), fg="yellow", err=err)


def _confirm_with_official_runs(
    runs: Sequence[RunName],
    reports: list[Report],
    jobs: int | None,
    advice: AdvicePrinter | None,
) -> tuple[list[Report], list[Standing]]:
    """Confirm the provisional grades of C++ solutions by running the course's own program on them.

    Returns the final reports, and the current grade (`Standing`) of each student's solution. If
    `advice` is given, the likely causes of lost points are worked out, and printed early.
    """
    scenarios = [run.scenario for run in runs]
    if not any(scenario.code for scenario in scenarios):
        return reports, []
    shown = confirmation_progress(advice.print_provisional) if advice else confirmation_progress()
    with shown as show:
        return decide_grading(
            scenarios,
            reports,
            folders_of(runs),
            explains=advice is not None,
            jobs=jobs,
            on_progress=show,
        )


def _pick_one_per_code(scenarios: Sequence[Scenario]) -> list[Scenario]:
    """Return the first scenario of each solution. The solution that is used last comes first."""
    return list({scenario.code: scenario for scenario in reversed(scenarios)}.values())


def _print_advice(
    advice: AdvicePrinter, runs: Sequence[RunName], current_grades: Sequence[Standing]
) -> None:
    by_reference = {current_grade._reference: current_grade for current_grade in current_grades}
    for code in dict.fromkeys(run.scenario.code for run in runs if run.scenario.code):
        first = next(run for run in runs if run.scenario.code is code)
        advice.print_final(by_reference.get(code.reference), first)


def _print_text(
    names: Sequence[RunName],
    runs: Sequence[RunName],
    reports: Sequence[Report],
    live_report: Report,
    current_grades: Sequence[Standing],
    shows_table: bool,
) -> None:
    scenarios = [run.scenario for run in runs]
    if shows_table and len(reports) == 1:
        print_report(reports[0])
    elif shows_table:
        grade_report.print_summary(reports)
    print_scenarios(
        scenarios, reports, live_report, any(current_grade.next for current_grade in current_grades)
    )
    if len(reports) > 1 and verdict_of(reports) != "passed":
        command = replace(names[0], seed=worst_of(reports).seed).command("grade", others=names[1:])
        click.echo(f"See it again: {command}")


def _print_json(
    runs: Sequence[RunName], reports: Sequence[Report], current_grades: Sequence[Standing]
) -> None:
    scenarios = [run.scenario for run in runs]
    for report in reports:
        click.echo(report_json(report, run_ids(scenarios, report.seed)))
    for current_grade in current_grades:
        # `_print_cause` prints the obstacle.
        causes = [current_grade.next, *current_grade.warnings]
        obstacles = [cause for cause in causes if cause and cause.kind == "build"]
        mark_as_reported(msgspec.structs.replace(current_grade, next=None, warnings=obstacles))
    for scenario in _pick_one_per_code(scenarios):
        print_code_warnings(scenario)


def _print_cause(reports: Sequence[Report]) -> None:
    """Print the result to stderr if it has facts that the points in the JSON do not show."""
    worst = worst_of(reports)
    if any(check.applies and not check.passed for check in worst.properties):
        click.secho(escape_unprintable(summary_of(reports)), fg="red", err=True)
    elif worst.official_runs:
        click.echo(escape_unprintable(summary_of(reports)), err=True)


def _print_interrupted(
    scenarios: Sequence[Scenario], reports: Sequence[Report], as_json: bool, has_cpp: bool
) -> None:
    """Print the results of the seeds that were finished before Ctrl-C.

    C++ solutions are not reported as passed, because their points are provisional until runs with
    the course's own driver confirm them.
    """
    reports = [as_interrupted(scenarios, report) for report in reports]
    if reports and not as_json:
        print_scenarios(scenarios, reports, reports[0])
        click.echo(f"Interrupted after {pluralize(len(reports), 'seed')}.")
    elif has_cpp:
        for report in reports:
            click.echo(report_json(report, run_ids(scenarios, report.seed)))


def common_seed(scenarios: Sequence[Scenario]) -> int:
    """Return the seed that all scenarios share. Raises `BadInput` if their seeds differ."""
    seeds = {scenario.seed: scenario.name for scenario in scenarios}
    if len(seeds) > 1:
        (first_seed, first), (second_seed, second) = list(seeds.items())[:2]
        raise BadInput(
            f"{first}.conf has seed {first_seed} and {second}.conf has seed {second_seed}; choose "
            "one seed with --seed"
        )
    return next(iter(seeds))


def number_range(text: str, option: str = "--seeds") -> range:
    """Parse "A-B", which includes both ends, or a single number, into a range.

    Raises `BadInput` if the text is invalid or the range is too long. The message names `option`.
    """
    try:
        first, last = read_range(text, 0, MAX_SEED)
    except UnreadableError as error:
        raise BadInput(f"{option} {error}") from None
    if last - first >= MAX_SEEDS:
        raise BadInput(
            f"the range for {option} has {last - first + 1} numbers, but at most {MAX_SEEDS} are "
            "allowed"
        )
    return range(first, last + 1)


def join_seeds(ranges: Sequence[str]) -> Sequence[int]:
    """Return the seeds of all `--seeds` options, in ascending order and each one once."""
    parsed = [number_range(text) for text in ranges]
    if len(parsed) == 1:
        return parsed[0]
    joined: set[int] = set()
    for seeds in parsed:
        joined.update(seeds)
        if len(joined) > MAX_SEEDS:
            raise BadInput(f"--seeds gives too many numbers; at most {MAX_SEEDS} are allowed")
    return sorted(joined)


def processes_for(scenarios: Sequence[Scenario], seeds: Sequence[int], jobs: int | None) -> int:
    """Return how many processes to use for running every scenario with every seed.

    The result is 1 for small amounts of work. It is at most `jobs`, or at most the number of cores
    if `jobs` is None.
    """
    if len(seeds) * len(scenarios) < WORTH_PROCESSES:
        return 1
    return min(jobs or usable_cores(), len(seeds))


def grade_seeds(
    scenarios: Sequence[Scenario], seeds: Sequence[int], jobs: int | None, dask: str | None = None
) -> Generator[Report]:
    """Grade the scenarios with each seed, and yield one report per seed, in order.

    The work runs in up to `jobs` processes, or on the Dask cluster at the address `dask`. A caller
    that stops early must close the generator, to end the processes.
    """
    processes = processes_for(scenarios, seeds, jobs)
    batch = max(1, min(4, len(seeds) // (4 * processes)))
    grade_one = partial(grade_seed, tuple(scenarios))
    has_idle_cores = processes == 1 and jobs != 1 and not dask
    if has_idle_cores and all(scenario.capabilities.is_remote for scenario in scenarios):
        grade_one = partial(grade_at_once, scenarios)
    with open_executor(processes, dask) as executor:
        yield from map_parallel(grade_one, seeds, executor, batch)


def run_ids(scenarios: Sequence[Scenario], seed: int) -> dict[str, str]:
    """Return the run id that each scenario has with `seed`, keyed by scenario name.

    Further runs with the same name are called "NAME (2)", and so on.
    """
    ids = {}
    counts = Counter[str]()
    named = dict.fromkeys((scenario.name, run_id(scenario, seed)) for scenario in scenarios)
    for name, run in named:
        counts[name] += 1
        ids[name if counts[name] == 1 else f"{name} ({counts[name]})"] = run
    return ids


def report_json(report: Report, runs: Mapping[str, str]) -> str:
    """Return a report as one line of JSON. `runs` maps scenario names to run ids."""
    result = Result.of([report])
    value = {
        "seed": report.seed,
        "mp1": _section_fields(report.mp1),
        "mp2": _section_fields(report.mp2),
        "properties": [_check_fields(check) for check in report.properties],
        "unchecked": report.unchecked,
        "unchanged": report.unchanged,
        "runs": runs,
        "verdict": result.outcome,
        "cause": result.cause,
        "tolerance": _find_tolerance_by_run(report, runs),
        "subjects": report.subjects,
        "changed_scenarios": report.changed_scenarios,
    }
    return msgspec.json.encode(value).decode()


def _find_tolerance_by_run(report: Report, runs: Mapping[str, str]) -> dict[str, ToleranceReport]:
    """Return the answers on faults by the keys of `runs`. The report has only one for each name."""
    answers = {
        facts.run: facts.tolerance
        for facts in report.facts
        if facts.tolerance and facts.scenario in report.tolerance
    }
    return {name: answers[run] for name, run in runs.items() if run in answers}


def _section_fields(section: Section) -> dict[str, object]:
    checks = [
        {**_check_fields(check), "changed_premise": check.changed_premise}
        for check in section.checks
    ]
    return {"total": section.total, "max": section.max, "checks": checks}


def _check_fields(check: Check) -> dict[str, object]:
    return {
        "id": check.id,
        "points": check.points,
        "max": check.max,
        "passed": check.passed,
        "applies": check.applies,
        "reason": check.reason,
    }


# --- a student's code in other commands -----------------------------------------------------------


@contextmanager
def advice_if_unbuilt(is_shown: bool) -> Iterator[None]:
    """Print where the first compiler error is, if the `with` block fails to build a student's C++.

    Nothing is printed if `is_shown` is false. The exception is always re-raised.
    """
    try:
        yield
    except BuildError as error:
        if is_shown and error.errors:
            location = f"{error.errors[0].file}:{error.errors[0].line}"
            click.secho(f"{error.name}/ does not build, so it has no points yet.", bold=True)
            click.echo(escape_unprintable(f"Fix next: The first error below ({location})") + "\n")
        raise


# --- Lessons --------------------------------------------------------------------------------------


@main.command()
@click.argument(
    "files", metavar="FILE...", nargs=-1, required=True, type=click.Path(path_type=Path)
)
def lesson(files: tuple[Path, ...]) -> None:
    """Check lesson files by running them.

    Prints the tick of each step, and the correct answer to each question according to the
    simulation. If a step searches for a failure, it also prints how soon a failure is found.
    """
    for path in files:
        try:
            lesson = resolve_lesson(read_lesson(path))
        except LessonError as error:
            raise BadInput(str(error)) from None
        click.echo(f"{lesson.title}: {len(lesson.steps)} steps, about {lesson.minutes} minutes")
        for number, step in enumerate(lesson.steps, start=1):
            text, prefix, note = step.text.partition(NOTE_PREFIX)
            click.echo(f"{number:3}. tick {step.tick:4}  {shorten(text, 72, placeholder=' …')}")
            if prefix:
                click.secho(f"{path.name}, step {number}: {prefix}{note}", fg="yellow", err=True)
            for warning in step.warnings:
                click.secho(f"{path.name}, step {number}: {warning}", fg="yellow", err=True)
            if step.hunt:
                click.echo(f"              hunt: {_describe_search(step.hunt, path.name, number)}")
            if step.question:
                right = next(choice.text for choice in step.question.choices if choice.right)
                click.echo(f"               asks: {step.question.ask}")
                click.echo(f"              right: {right}")


def _describe_search(conf: str, file: str, step: int) -> str:
    """Run a failure search on the scenario text `conf`, and say how soon it finds a failure.

    Raises `BadInput` if it finds none. `file` and `step` locate the lesson step for that error.
    """
    for tried in search(RandomSchedules(parse_scenario(conf, "hunt")), findings=0):
        if tried.broken:
            first = min(numbers[0] for numbers in tried.broken.values()) + 1
            return f"a failure is found within {pluralize(first, 'schedule')}"
    raise BadInput(f"{file}: step {step}: no failure was found; change the scenario or the store")
