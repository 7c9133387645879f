"""The functions with which `ringscope grade` printed its result in release 0.11."""

from collections.abc import Sequence
from dataclasses import replace

import click

from ringscope.cli import grade_report
from ringscope.cli.group import BadInput
from ringscope.course.campaign import has_test
from ringscope.course.report import Report
from ringscope.course.verdict import verdict_of, worst_of
from ringscope.grader import Standing, comparison_of, standing_in
from ringscope.phrasing import escape_unprintable
from ringscope.simulation.run_name import RunName

BAD_INPUT = BadInput.exit_code
_Standings = list[tuple[Standing, list[RunName]]]


def print_summary(reports: Sequence[Report], names: Sequence[RunName] = ()) -> None:
    """Print how often each check passed, and a command that repeats the worst seed of `names`."""
    grade_report.print_summary(reports)
    if names and verdict_of(reports) != "passed":
        worst = replace(names[0], seed=worst_of(reports).seed)
        click.echo(f"Worst seed: {worst.seed}")
        click.echo(f"See it again: {worst.command('grade', others=names[1:])}")


def print_standing(runs: Sequence[RunName], report: Report) -> _Standings:
    """Print the grade of each solution that ran the course's tests, and return it with its runs."""
    standings = []
    for code in dict.fromkeys(run.scenario.code for run in runs if run.scenario.code):
        code_runs = [run for run in runs if run.scenario.code is code]
        scenarios = [run.scenario for run in code_runs]
        if all(map(has_test, scenarios)):
            standing = standing_in(scenarios, report)
            click.echo("".join(f"{escape_unprintable(line)}\n" for line in standing.lines()))
            standings.append((standing, code_runs))
    return standings


def print_comparisons(standings: _Standings, reports: Sequence[Report]) -> None:
    """Print whether C++ that has lost points also loses them with the course's driver."""
    for standing, runs in standings:
        for line in comparison_of(standing, runs, reports):
            click.echo(escape_unprintable(line))
