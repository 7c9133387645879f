"""Grade a suite of tests for `ringscope grade`, and print its table of tests by stores."""

from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import replace

import click
import msgspec

from ringscope.checking.course.report import Check, Report
from ringscope.checking.course.subject import subject_of
from ringscope.checking.result.campaign import has_test, is_solution, needs_confirmation
from ringscope.checking.result.suite import SuiteCell, SuiteTable, grade_run, list_runs
from ringscope.checking.result.text import WORDS, describe_result
from ringscope.checking.result.verdict import GradingVerdict
from ringscope.cli.grade_report import print_result
from ringscope.cli.parallel import late_progress, open_executor
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import RunName
from ringscope.support.parallel.map import map_parallel
from ringscope.support.phrasing import escape_unprintable, join_words, pluralize, verb

_COLOURS = {"passed": "green", "failed": "red", "undecided": "yellow"}
_OUTCOMES: dict[bool | None, GradingVerdict] = {True: "passed", False: "failed", None: "undecided"}
#: Later checks of a test often fail for the same reason as the first ones.
_MAX_SHOWN_CHECKS = 2


def grade_suite(
    names: Sequence[RunName],
    seeds: Sequence[int | None],
    processes: int,
    dask: str | None,
    *,
    form: str,
    shows_checks: bool,
) -> GradingVerdict:
    """Grade each of the `names` with each seed, print the results, and return the verdict.

    Args:
        seeds: The seeds to run. None stands for the seed of each scenario.
        form: The value of `--format`.
        shows_checks: Whether to list the checks that hold, too.
    """
    runs = list_runs([name.scenario for name in names], seeds)
    _note_tests_without_expectations(runs)
    reports = _grade_runs(runs, processes, dask)
    table = SuiteTable.of(runs, reports)
    if form == "json":
        click.echo(msgspec.json.encode(table))
    elif form != "text":
        from ringscope.checking.result.junit import suite_as_junit

        click.echo(suite_as_junit(table, for_jenkins=form == "jenkins").encode(), nl=False)
    elif len(table.cells) == 1:
        [cell] = table.cells
        _print_lines(_describe_cell(cell, names[0], shows_all=True))
        click.echo()
        print_result(describe_result(reports).text)
    else:
        _print_table(table)
        _print_details(table, names, shows_checks=shows_checks)
        print_result(table.summary.replace(" Tested code:", "\nTested code:", 1))
    return table.verdict


def _note_tests_without_expectations(runs: Sequence[RunInputs]) -> None:
    # A node's own SCENARIO is graded with it, but is not one of the user's test files.
    scenarios = (run.scenario for run in runs if not is_solution(run.scenario))
    plain = {found.name: None for found in scenarios if not (found.expectations or has_test(found))}
    if plain:
        note = (
            f"{join_words(plain, 5)} {verb(len(plain), 'has', 'have')} no EXPECT, so Ringscope "
            "checks only its own guarantees there, and gives no points."
        )
        click.secho(escape_unprintable(note), fg="yellow", err=True)


def _grade_runs(runs: Sequence[RunInputs], processes: int, dask: str | None) -> list[Report]:
    reports = []
    batch = max(1, min(8, len(runs) // (4 * processes)))
    with (
        late_progress("grading", len(runs)) as advance,
        open_executor(processes, dask) as executor,
        closing(map_parallel(grade_run, runs, executor, batch)) as graded,
    ):
        for report in graded:
            advance()
            reports.append(report)
    if not any(needs_confirmation(run.scenario) for run in runs):
        return reports
    from ringscope.grading.submissions.official_runs.grading import confirm_runs

    click.echo("Confirming the points of the course's tests with its own driver ...", err=True)
    return confirm_runs(runs, reports)


def _print_table(table: SuiteTable) -> None:
    header, *rows = table.as_text_rows()
    widths = [max(map(len, column)) for column in zip(header, *rows, strict=True)]
    outcomes = {(cell.test, cell.store): cell.outcome for cell in table.cells}
    for row in header, *rows:
        test, points, *results = map(escape_unprintable, row)
        texts = [test.ljust(widths[0]), points.rjust(widths[1])]
        for store, result, width in zip(table.stores, results, widths[2:], strict=True):
            colour = _COLOURS.get(outcomes.get((row[0], store.name), ""))
            texts.append(click.style(result, fg=colour) + " " * (width - len(result)))
        click.echo("  ".join(texts).rstrip())
    click.echo()


def _print_details(table: SuiteTable, names: Sequence[RunName], *, shows_checks: bool) -> None:
    stores = {store.subject: store.name for store in table.stores}
    by_cell = {(name.scenario.name, stores[subject_of(name.scenario)]): name for name in names}
    for cell in table.cells:
        if cell.outcome != "passed" or shows_checks:
            seed = f", seed {cell.seed}" if cell.seeds > 1 else ""
            click.secho(escape_unprintable(f"{cell.test} on {cell.store}{seed}"), bold=True)
            lines = _describe_cell(cell, by_cell[cell.test, cell.store], shows_all=shows_checks)
            _print_lines(f"  {line}" for line in lines)
            click.echo()


def _describe_cell(cell: SuiteCell, name: RunName, *, shows_all: bool) -> Iterator[str]:
    """Yield the lines for the checks of `cell`, and the command that explains the deciding one."""
    checks = list(cell.checks)
    more = 0
    if not shows_all:
        lost = [check for check in checks if not check.passed]
        lost.sort(key=lambda check: check != cell.check)
        checks = lost[:_MAX_SHOWN_CHECKS]
        more = len(lost) - len(checks)
    for check in checks:
        yield from _describe_check(check)
    if more:
        yield f"{pluralize(more, 'more check')} {verb(more, 'has', 'have')} not passed."
    if cell.outcome == "passed":
        return
    if not checks:
        yield cell.summary
    if cell.seed != name.scenario.seed:
        name = replace(name, seed=cell.seed)
    if question := _find_question(cell):
        yield f"Why: {name.command('why', *question)}"


def _find_question(cell: SuiteCell) -> tuple[str, str] | None:
    """Return the option of `ringscope why` that explains the result of `cell`, and its value."""
    check = cell.check
    harm = cell.harm
    if check and check.expectation:
        return "--check", f"line-{check.expectation.line}"
    if check and check.max:
        return "--check", check.id
    if harm and harm.key and harm.kind in ("data", "unreadable"):
        return "--key", harm.key
    if harm and harm.transaction:
        return "--operation", str(harm.transaction)
    if harm and harm.guarantee:
        return "--violated", harm.guarantee
    if check and check.guarantee and check.passed is False:
        return "--violated", check.guarantee
    return None


def _describe_check(check: Check) -> Iterator[str]:
    word = WORDS[_OUTCOMES[check.passed]].lower()
    facts = check.expectation
    if facts is None:
        yield f"{word}  {check.title}: {check.reason}"
        return
    yield f"{word}  line {facts.line}: {check.title}"
    indent = " " * len(word)
    if not check.passed:
        yield f"{indent}  expected: {facts.expected}"
    yield f"{indent}  seen at tick {check.tick}: {facts.seen}"


def _print_lines(lines: Iterator[str]) -> None:
    for line in lines:
        click.echo(escape_unprintable(line))
