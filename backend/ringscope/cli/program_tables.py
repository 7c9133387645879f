"""Print the results of `ringscope grade-program` as text tables."""

from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING, TextIO

import msgspec
from rich.console import Console
from rich.markup import escape
from rich.table import Table

from ringscope.cli.formats import print_fixes, report_console
from ringscope.cli.grade_report import Rate
from ringscope.grading.advice.summary import list_defects_to_fix
from ringscope.support.phrasing import escape_unprintable, pluralize

if TYPE_CHECKING:
    from ringscope.grading.books.grade_book import GradeBook
    from ringscope.grading.submissions.programs.program_grade import (
        CheckRate,
        ProgramGrade,
        ScenarioRates,
        Spread,
    )

COLOURS = {"pass": "green", "fail": "red", "lucky": "yellow"}
#: The maximum number of pairs of similar submissions to print. The grade book lists all of them.
_MAX_SIMILAR_PAIRS = 10


def print_summary(book: "GradeBook", file: TextIO) -> None:
    """Print the closing part of `ringscope grade-program` to `file`.

    It has a table of the class, the pairs of similar submissions, the rules for counting points,
    and how the students' programs were sandboxed.
    """
    console = report_console(file)
    if len(book.grades) > 1:
        _show_class(console, book)
    for pair in book.similar[:_MAX_SIMILAR_PAIRS]:
        console.print(escape(f"Similar ({pair.share:.0%}): {pair.first} and {pair.second}"))
    if more := book.similar[_MAX_SIMILAR_PAIRS:]:
        console.print(
            f"The HTML report lists {pluralize(len(more), 'more pair')} of similar submissions."
        )
    console.print(book.rules)
    words = "; ".join(
        f"{protection}: {method}" for protection, method in book.grades[0].protections.items()
    )
    console.print(
        f"How the programs were isolated: {escape(words)}. This does not protect against an "
        "attacker."
    )


def print_grade(grade: "ProgramGrade", file: TextIO, in_detail: bool) -> None:
    """Print a line with one submission's verdict and points.

    With `in_detail`, also print what to fix and the tables of scenarios and checks.
    """
    console = report_console(file)
    kind = f" ({grade.kind.upper()})" if grade.kind else ""
    console.print(f"[bold]{escape(grade.name)}[/bold]{kind}: {_verdict(grade)}")
    if not in_detail:
        if grade.error:
            console.print(f"    {escape(grade.error)}", soft_wrap=True)
        return
    if not grade.built:
        for line in grade.compiler:
            console.print(f"    {escape(line)}", soft_wrap=True)
        console.print()
        return
    print_fixes(console, list_defects_to_fix(grade.checks))
    if len(grade.totals) == 1 and grade.scenarios:
        console.print(_table_of_one_run(grade.scenarios))
    elif grade.scenarios:  # There are no scenarios if the student handed in logs.
        console.print(_scenario_table(grade.scenarios))
        console.print(
            _check_table([check for scenario in grade.scenarios for check in scenario.checks])
        )
    for scenario in grade.scenarios:
        if scenario.said:
            console.print(
                f"  last output in the worst run of {scenario.name}: {escape(scenario.said[-1])}"
            )
    for line in grade.notes:
        console.print(f"  {escape(escape_unprintable(line))}", soft_wrap=True)
    console.print()


def _verdict(grade: "ProgramGrade") -> str:
    if grade.doubt:
        return f"[yellow]in doubt[/yellow]: {escape(grade.doubt)}"
    if not grade.built:
        return f"[red]not graded[/red]: {escape(grade.reason)}"
    colour = COLOURS[grade.verdict]
    points = f"{_points(grade)} of {grade.max} points"
    runs = pluralize(len(grade.totals), "run") if grade.scenarios else "the logs"
    text = f"[{colour}]{grade.verdict}[/{colour}], {points} in {runs}"
    if grade.staff_mp1:
        return f"{text}, with the staff's MP1"
    if grade.lacks_mp1:
        return f"{text}, without an MP1"
    return text


def _table_of_one_run(scenarios: "Sequence[ScenarioRates]") -> Table:
    table = Table("Check", "Points", "", "Ended with", "Failure")
    for scenario in scenarios:
        [ended] = scenario.ended
        for check in scenario.checks:
            points = f"{_spread(check.points)} of {check.max}"
            verdict = f"[{COLOURS[check.verdict]}]{check.verdict}[/]"
            table.add_row(check.id, points, verdict, escape(ended), escape(check.reason))
    return table


def _scenario_table(scenarios: "Sequence[ScenarioRates]") -> Table:
    table = Table("Scenario", "Runs", "Points", "Ended with", "Different logs", "Seconds")
    for scenario in scenarios:
        ended = ", ".join(f"{how} ({times}×)" for how, times in scenario.ended.items())
        points = f"{_spread(scenario.points)} of {scenario.max}"
        logs = str(scenario.distinct_logs)
        seconds = _spread(scenario.seconds)
        table.add_row(scenario.name, str(scenario.runs), points, escape(ended), logs, seconds)
    return table


def _check_table(checks: "Sequence[CheckRate]") -> Table:
    table = Table("Check", "Max", "Passed (95 % interval)", "", "First failure")
    for check in checks:
        colour = COLOURS[check.verdict]
        loss = f"run {check.lost_in}: {check.reason}" if check.lost_in else ""
        rate = str(Rate(check.passed, check.runs))
        verdict = f"[{colour}]{check.verdict}[/{colour}]"
        table.add_row(check.id, str(check.max), rate, verdict, escape(loss))
    return table


def _show_class(console: Console, book: "GradeBook") -> None:
    grades = book.lines
    table = Table("Submission", "Verdict", "Points", "Checks that did not always pass", title="All")
    for grade in grades:
        if grade.is_excused:
            table.add_row(escape(grade.name), _name_decision(book, grade), "-", "")
            continue
        colour = COLOURS[grade.verdict]
        table.add_row(
            escape(grade.name),
            f"[{colour}]{_name_status(grade)}[/{colour}]",
            "-" if grade.doubt else _points(grade),
            escape(_describe_loss(grade)),
        )
    console.print(table)
    counts = Counter(
        grade.points
        for grade in grades
        if not (grade.doubt or grade.is_superseded or grade.is_excused)
    )
    spread = ", ".join(f"{points:g} ({n}×)" for points, n in sorted(counts.items(), reverse=True))
    # After a correction, the table lists people, even those who have submitted nothing.
    submissions = pluralize(len(book.grades), "submission")
    built = sum(grade.built for grade in book.grades)
    counted = f" of each submission's {grades[0].counted} run" if book.runs > 1 else ""
    console.print(f"{submissions}, {built} of them built successfully. Points{counted}: {spread}")


def _name_decision(book: "GradeBook", grade: "ProgramGrade") -> str:
    """Return "excused" or "dropped" for a `grade` whose points do not count."""
    [row] = [row for row in book.rows if row.grades.get(grade.kind) is grade]
    correction = row.finals[grade.kind].correction
    assert correction is not None
    return str(correction.points)


def _name_status(grade: "ProgramGrade") -> str:
    if grade.doubt:
        return "in doubt"
    if grade.is_superseded:
        return "replaced"
    return grade.verdict if grade.built else "not built"


def _describe_loss(grade: "ProgramGrade") -> str:
    if grade.doubt:
        return grade.doubt
    failed = [
        f"{check.id} ({check.passed}/{check.runs})"
        for scenario in grade.scenarios
        for check in scenario.checks
        if check.verdict != "pass"
    ]
    return ", ".join(failed) or grade.error or grade.reason


def _points(grade: "ProgramGrade") -> str:
    return _spread(msgspec.structs.replace(grade.total, median=grade.points))


def _spread(spread: "Spread") -> str:
    if spread.min == spread.max:
        return f"{spread.median:g}"
    return f"{spread.median:g} ({spread.min:g} to {spread.max:g})"
