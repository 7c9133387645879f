"""`ringscope grade-log` and `ringscope grade-program`: grade logs and programs of students."""

import errno
import os
import shutil
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from functools import partial
from itertools import product
from pathlib import Path
from typing import IO, TYPE_CHECKING

import click
import msgspec
from rich.console import Console
from rich.markup import escape
from rich.table import Table

from ringscope.cli.grade import Rate
from ringscope.cli.group import FAILED, PASSED, BadInput, jobs_option, main
from ringscope.cli.parallel import map_parallel, progress
from ringscope.cli.scenarios import load
from ringscope.output import check_output
from ringscope.phrasing import escape_unprintable, pluralize

if TYPE_CHECKING:
    from ringscope.course.official import Assignment
    from ringscope.grader import (
        CheckRate,
        GradedLogSet,
        LogSet,
        ProgramGrade,
        Rubric,
        ScenarioRates,
        Spread,
    )

BAD_INPUT = BadInput.exit_code
#: From this number of log sets, or bytes of logs, on, more processes are worth starting.
WORTH_PROCESSES = 40
WORTH_PROCESSES_BYTES = 50_000_000
COLOURS = {"pass": "green", "fail": "red", "lucky": "yellow"}


# --- logs -----------------------------------------------------------------------------------------


@main.command("grade-log")
@click.argument(
    "paths", metavar="PATH...", nargs=-1, required=True, type=click.Path(path_type=Path)
)
@click.option(
    "--rubric",
    type=click.Choice(["official", "strict", "both"]),
    default="official",
    show_default=True,
    help="Official checks, strict ones, or both.",
)
@click.option(
    "--format",
    "form",
    type=click.Choice(["text", "json", "csv", "junit", "gradescope", "markdown", "html"]),
    default="text",
    show_default=True,
    help="Output format.",
)
@click.option("--out", type=click.Path(path_type=Path), help="Output file, or folder.")
@click.option("--conf", metavar="NAME|FILE", help="Scenario of a file named dbg.log, such as read.")
@jobs_option
@click.pass_context
def grade_log(
    context: click.Context,
    paths: Sequence[Path],
    rubric: "Rubric",
    form: str,
    out: Path | None,
    conf: str | None,
    jobs: int,
) -> None:
    """Grade logs that any program wrote, of one submission or of a class.

    PATH is a folder with logs named after the course's scenarios, such as create.log; a folder that
    ringscope run wrote; one dbg.log; or a folder or zip of many of these.
    """
    from ringscope.grader import CannotGradeError, find_log_sets, grade_log_set, scenario_assignment

    scenario = load([conf])[0] if conf is not None else None
    try:
        if scenario is not None:
            scenario_assignment(scenario)
        found = [one for path in paths for one in find_log_sets(path, scenario)]
        write = _destination(form, out, len({one.path for one in found}))
    except CannotGradeError as error:
        raise BadInput(str(error)) from None
    tally = _Tally()
    if any(one.problem is None for one in found):
        with progress("grading", len(found), shown=len(found) > 1) as advance:
            work = partial(grade_log_set, rubric=rubric)
            with closing(map_parallel(work, found, *shares(found, jobs))) as grades:
                write(tally.seen(grades, advance))
    else:
        list(tally.seen(map(grade_log_set, found), lambda: None))
    for path, problem in tally.problems:
        click.echo(f"Error: {escape_unprintable(path)}: {escape_unprintable(problem)}", err=True)
    context.exit(tally.exit_code)


class _Tally:
    """Counts what decides the exit code, while grades go by."""

    def __init__(self) -> None:
        self.problems: list[tuple[str, str]] = []
        self._lost = 0

    def seen(
        self, grades: "Iterable[GradedLogSet]", advance: Callable[[], object]
    ) -> "Iterator[GradedLogSet]":
        """Pass grades on."""
        for grade in grades:
            advance()
            if grade.problem is not None:
                self.problems.append((grade.path, grade.problem))
            self._lost += not grade.full_marks
            yield grade

    @property
    def exit_code(self) -> int:
        """Bad input outweighs lost points."""
        if self.problems:
            return BAD_INPUT
        return FAILED if self._lost else PASSED


def shares(found: "Sequence[LogSet]", jobs: int) -> tuple[int, int]:
    """Return how many of up to `jobs` processes are worth starting, and the batch size of each."""
    size = sum(one.size for one in found)
    if len(found) < 2 or (len(found) < WORTH_PROCESSES and size < WORTH_PROCESSES_BYTES):
        return 1, 1
    return min(jobs, len(found)), max(1, min(8, len(found) // (8 * jobs)))


def _destination(
    form: str, out: Path | None, submissions: int
) -> "Callable[[Iterable[GradedLogSet]], None]":
    """Return the function that writes the grades to the chosen output."""
    from ringscope.cli.formats import FORMATS, GRADESCOPE_FILE, write_gradescope_folders

    write = FORMATS[form]
    if form == "gradescope":
        if out is not None and submissions > 1:
            return lambda grades: write_gradescope_folders(grades, out)
        if submissions > 1:
            raise BadInput(
                f"--format gradescope writes a {GRADESCOPE_FILE} for each of these {submissions} "
                "submissions; name a folder for them with --out"
            )
        if out is not None and out.suffix != ".json":
            out.mkdir(parents=True, exist_ok=True)
            out /= GRADESCOPE_FILE
    if out is None:
        return lambda grades: write(grades, sys.stdout)
    file = out
    if file.is_dir():
        raise BadInput(f"--out {file} is a folder; name a file in it")
    if not file.parent.is_dir():
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), str(file))
    check_output(file, form)
    special = file.exists() and not file.is_file()  # such as /dev/stdout
    place = file if special else file.with_name(f"{file.name}.unfinished")

    def write_file(grades: "Iterable[GradedLogSet]") -> None:
        # To a temporary file first: the output may be one of the logs, or an older report.
        with open(place, "w", encoding="utf-8", newline="\n") as stream:
            write(grades, stream)
        if not special:
            place.replace(file)

    return write_file


# --- programs -------------------------------------------------------------------------------------


@main.command("grade-program")
@click.argument(
    "folders",
    metavar="DIR...",
    nargs=-1,
    required=True,
    type=click.Path(exists=True, path_type=Path),
)
@click.option(
    "--kind", type=click.Choice(["mp1", "mp2", "auto"]), default="auto", help="Assignment."
)
@click.option("--runs", type=click.IntRange(1, 1000), default=5, help="Runs per scenario.")
@jobs_option
@click.option(
    "--skeleton",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help="The assignment's own folder; only MP1Node and MP2Node (.cpp, .h) come from DIR.",
)
@click.option(
    "--rubric",
    type=click.Choice(["official"]),
    default="official",
    expose_value=False,
    help="Rubric.",
)
@click.option(
    "--format", "form", type=click.Choice(["text", "json"]), default="text", help="Output format."
)
@click.option("--out", type=click.Path(dir_okay=False, path_type=Path), help="Output file.")
@click.option(
    "--time",
    "seconds",
    type=click.FloatRange(0.1),
    default=30,
    help="Processor seconds per process.",
)
@click.option("--memory", type=click.IntRange(0), default=1024, help="MB per process; 0: no limit.")
@click.option("--output", type=click.IntRange(1), default=64, help="MB per file of a run.")
@click.option(
    "--processes", type=click.IntRange(1), default=32, help="Concurrent processes per run."
)
@click.option(
    "--keep",
    type=click.Path(file_okay=False, path_type=Path),
    help="Folder for the log of each scenario's worst run; replaces logs in it.",
)
@click.pass_context
def grade_program(
    context: click.Context,
    folders: Sequence[Path],
    kind: str,
    runs: int,
    jobs: int,
    skeleton: Path | None,
    form: str,
    out: Path | None,
    seconds: float,
    memory: int,
    output: int,
    processes: int,
    keep: Path | None,
) -> None:
    """Build C++ submissions, run each scenario several times, and report how often checks pass.

    DIR is a submission, its zip, or a folder of submissions.  Programs run in copies, with limits
    and isolated as far as this machine can; that is no protection from an attacker.
    """
    if sys.platform == "win32":
        raise BadInput("grade-program needs make and limits that Windows has not; use WSL or Linux")
    if shutil.which("make") is None:
        raise click.UsageError("there is no make on this machine; install make and a C++ compiler")
    from ringscope.grader import Batch, BatchOptions, CannotGradeError, find_submissions
    from ringscope.scenario import COURSE_SCENARIOS

    kinds: dict[str, Assignment] = {"mp1": "mp1", "mp2": "mp2"}
    plan = BatchOptions.of(
        kinds.get(kind), runs, skeleton, keep,
        seconds=seconds, memory=memory, output=output, processes=processes,
    )  # fmt: skip
    show = _show_json if form == "json" else _show_text
    try:
        submissions = find_submissions(folders, skeleton)
        if keep is not None:
            keep.mkdir(parents=True, exist_ok=True)
            for submission, scenario in product(submissions, COURSE_SCENARIOS):
                check_output(keep / submission.name / f"{scenario}.log", "log")
        batch = Batch(submissions, plan, jobs)
    except CannotGradeError as error:
        raise BadInput(str(error)) from None
    with (
        _opened(out, form) as file,
        progress("grading", len(submissions)) as advance,
        closing(batch.grades()) as grades,  # in any case, so that no program outlives this command
    ):

        def counted() -> "Iterator[ProgramGrade]":
            for grade in grades:
                yield grade
                advance()

        passed = show(counted(), file)
    context.exit(PASSED if passed else FAILED)


@contextmanager
def _opened(out: Path | None, form: str) -> Iterator[IO[str]]:
    if out is None:
        yield sys.stdout
        return
    out.parent.mkdir(parents=True, exist_ok=True)
    check_output(out, form)
    with open(out, "w", encoding="utf-8") as file:
        yield file


def _show_json(grades: "Iterator[ProgramGrade]", file: IO[str]) -> bool:
    passed = True
    for grade in grades:
        file.write(msgspec.json.encode(grade).decode() + "\n")
        file.flush()
        passed &= grade.passed
    return passed


def _show_text(grades: "Iterator[ProgramGrade]", file: IO[str]) -> bool:
    console = Console(file=file, width=None if file.isatty() else 120, highlight=False)
    seen = []
    for grade in grades:
        _show_grade(console, grade)
        seen.append(grade)
    if len(seen) > 1:
        _show_class(console, seen)
    words = "; ".join(f"{what}: {how}" for what, how in seen[0].protections.items())
    console.print(f"Kept apart. {escape(words)}. No protection from an attacker.")
    return all(grade.passed for grade in seen)


def _show_grade(console: Console, grade: "ProgramGrade") -> None:
    kind = f" ({grade.kind.upper()})" if grade.kind else ""
    console.print(f"[bold]{escape(grade.name)}[/bold]{kind}: {_verdict(grade)}")
    if not grade.built:
        for line in grade.compiler:
            console.print(f"    {escape(line)}", soft_wrap=True)
        console.print()
        return
    console.print(_scenario_table(grade.scenarios))
    console.print(_check_table([check for one in grade.scenarios for check in one.checks]))
    for one in grade.scenarios:
        if one.said:
            console.print(f"  last words in the worst run of {one.name}: {escape(one.said[-1])}")
    console.print()


def _verdict(grade: "ProgramGrade") -> str:
    if not grade.built:
        return f"[red]not graded[/red]: {escape(grade.reason)}"
    colour = COLOURS[grade.verdict]
    points = f"{_spread(grade.total)} of {grade.max} points"
    return (
        f"[{colour}]{grade.verdict}[/{colour}], {points} in {pluralize(len(grade.totals), 'run')}"
    )


def _scenario_table(scenarios: "Sequence[ScenarioRates]") -> Table:
    table = Table("Scenario", "Runs", "Points", "Ended with", "Different logs", "Seconds")
    for one in scenarios:
        ended = ", ".join(f"{how} ({times}×)" for how, times in one.ended.items())
        points = f"{_spread(one.points)} of {one.max}"
        logs, seconds = str(one.distinct_logs), _spread(one.seconds)
        table.add_row(one.name, str(one.runs), points, escape(ended), logs, seconds)
    return table


def _check_table(checks: "Sequence[CheckRate]") -> Table:
    table = Table("Check", "Max", "Passed (95 % interval)", "", "First loss")
    for check in checks:
        colour = COLOURS[check.verdict]
        loss = f"run {check.lost_in}: {check.reason}" if check.lost_in else ""
        rate = str(Rate(check.passed, check.runs))
        verdict = f"[{colour}]{check.verdict}[/{colour}]"
        table.add_row(check.id, str(check.max), rate, verdict, escape(loss))
    return table


def _show_class(console: Console, grades: "Sequence[ProgramGrade]") -> None:
    table = Table("Submission", "Verdict", "Points", "Lucky or failed checks", title="All")
    for grade in grades:
        checks = [c for one in grade.scenarios for c in one.checks if c.verdict != "pass"]
        shown = ", ".join(f"{c.id} ({c.passed}/{c.runs})" for c in checks)
        colour = COLOURS[grade.verdict]
        verdict = grade.verdict if grade.built else "not built"
        row = f"[{colour}]{verdict}[/{colour}]", _spread(grade.total), shown or grade.reason
        table.add_row(escape(grade.name), *row[:2], escape(row[2]))
    console.print(table)
    medians = Counter(grade.total.median for grade in grades)
    spread = ", ".join(f"{points:g} ({n}×)" for points, n in sorted(medians.items(), reverse=True))
    built = sum(grade.built for grade in grades)
    console.print(f"{len(grades)} submissions, {built} of them built. Median points: {spread}")


def _spread(spread: "Spread") -> str:
    if spread.min == spread.max:
        return f"{spread.median:g}"
    return f"{spread.median:g} ({spread.min:g} to {spread.max:g})"
