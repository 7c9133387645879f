"""`ringscope grade-log`: grades the logs of students."""

import errno
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, TextIO

import click

from ringscope.cli.group import (
    FAILED,
    PASSED,
    BadInput,
    edition_option,
    jobs_option,
    main,
)
from ringscope.cli.parallel import open_executor, progress
from ringscope.cli.scenarios import load
from ringscope.cli.staff_options import print_account, staff_choices, staff_options
from ringscope.course.editions import EDITION_OF_LOGS, EditionName
from ringscope.course.official import TESTS, Assignment
from ringscope.output import check_output
from ringscope.parallel.map import map_parallel
from ringscope.parallel.start import usable_cores
from ringscope.phrasing import escape_unprintable
from ringscope.system.files import move_over

if TYPE_CHECKING:
    from ringscope.grader import (
        GradedLogSet,
        LogSet,
        Rubric,
    )
    from ringscope.scenario import Scenario

    Writer = Callable[[Iterable[GradedLogSet], TextIO], None]

BAD_INPUT = BadInput.exit_code
#: From this number of log sets, or bytes of logs, on, more processes are worth starting.
WORTH_PROCESSES = 40
WORTH_PROCESSES_BYTES = 50_000_000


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
    type=click.Choice(
        [
            "text",
            "json",
            "csv",
            "excel",
            "canvas",
            "moodle",
            "junit",
            "gradescope",
            "markdown",
            "html",
        ]
    ),
    default="text",
    show_default=True,
    help="Output format.",
)
@click.option("--out", type=click.Path(path_type=Path), help="Output file, or folder.")
@click.option("--conf", metavar="NAME|FILE", help="Scenario of logs that do not tell it.")
@click.option(
    "--kind",
    type=click.Choice(["mp1", "mp2", "both", "auto"]),
    default="auto",
    help="Assignment for a platform's table; auto: what most students have handed in.",
)
@staff_options
@edition_option(EDITION_OF_LOGS)
@jobs_option
@click.pass_context
def grade_log(
    context: click.Context,
    paths: Sequence[Path],
    rubric: "Rubric",
    form: str,
    out: Path | None,
    conf: str | None,
    kind: str,
    roster: Path | None,
    columns: Sequence[str],
    corrections: Path | None,
    edition: EditionName,
    jobs: int | None,
) -> None:
    """Grade logs that any program wrote, of one submission or of a class.

    PATH is a log, or a folder or archive with logs, such as the download of a class.  The name or
    the content of a log tells its scenario.
    """
    from ringscope.grader import IntakeError, grade_log_set, scenario_assignment

    scenario = load([conf])[0] if conf is not None else None
    try:
        if scenario is not None:
            scenario_assignment(scenario)
        kinds = [one for one in TESTS if kind in (one, "both")]
        class_ = _Class(paths, scenario, roster, corrections, kinds, columns)
        found = class_.sets
        write = _destination(form, class_.writer(form), out, len({one.path for one in found}))
    except IntakeError as error:
        raise BadInput(str(error)) from None
    tally = _Tally()
    if any(one.problem is None for one in found):
        with progress("grading", len(found), shown=len(found) > 1) as advance:
            work = partial(grade_log_set, rubric=rubric, edition=edition)
            processes, batch = shares(found, jobs or usable_cores())
            with open_executor(processes) as executor:
                grades = tally.seen(map_parallel(work, found, executor, batch), advance)
                try:
                    write(class_.corrected(grades, form))
                except IntakeError as error:
                    raise BadInput(str(error)) from None
    else:
        list(tally.seen(map(grade_log_set, found), lambda: None))
    tally.problems = [one for one in tally.problems if one[0] not in class_.decided]
    for path, problem in tally.problems:
        click.echo(f"Error: {escape_unprintable(path)}: {escape_unprintable(problem)}", err=True)
    print_account(class_.remarks, class_.problems)
    context.exit(BAD_INPUT if class_.problems else tally.exit_code)


class _Class:
    """The log sets at all paths, whose they are, and what staff have to know; see `Inventory`.

    decided: the paths of the sets that staff have corrected.
    """

    def __init__(
        self,
        paths: Sequence[Path],
        scenario: "Scenario | None",
        roster: Path | None,
        corrections: Path | None,
        kinds: Sequence[Assignment],
        columns: Sequence[str],
    ) -> None:
        from ringscope.grader import LogClass, MarkSheet, find_log_class
        from ringscope.intake import read_roster

        whole = LogClass.of([find_log_class(one, scenario, roster, corrections) for one in paths])
        enrolled = read_roster(roster) if roster else None
        self.sets, (self._inventory, self._students) = whole.sets, whole.call_roll(enrolled)
        choices = staff_choices(kinds, columns, enrolled, corrections)
        self._sheet = MarkSheet((), {}, enrolled, choices)
        self.remarks = self._inventory.remarks if self._inventory.is_notable else []
        self.problems = self._inventory.problems
        self.decided: set[str] = set()

    def writer(self, form: str) -> "Writer":
        """Return the function that writes a format; raises `IntakeError`."""
        from ringscope.cli.formats import FORMATS
        from ringscope.grader import IMPORTERS, check_importable, write_platform_table

        if form not in IMPORTERS:
            return FORMATS[form]
        people = (who for one in self._students for who in one.people)
        check_importable(people, form, self._sheet.roster)
        return lambda _, out: write_platform_table(self._sheet, form, out)

    def corrected(self, grades: "Iterable[GradedLogSet]", form: str) -> "Iterable[GradedLogSet]":
        """Return the grades with the corrections; raises `IntakeError` if `form` could do harm."""
        from ringscope.grader import IMPORTERS, IntakeError, MarkSheet, platform_tables

        roster, choices = self._sheet.roster, self._sheet.choices
        if form not in IMPORTERS and not choices.corrections:
            return grades  # each can be written as soon as it is known
        graded = [*grades]
        owned = zip(self._students, graded, strict=True)
        sheet = self._sheet = MarkSheet.of_logs(owned, roster, choices, self._inventory)
        self.decided = {one.path for one in graded if sheet.correction_of(one.path, one.kind)}
        self.remarks += sheet.remarks
        self.problems = sheet.problems
        for table in platform_tables(sheet):
            if table.form == form and table.problem:
                raise IntakeError(table.problem)
            self.remarks += table.account if table.form == form else ()
        print_account(self.remarks, [])  # what an import will do, before there is a table for it
        self.remarks = []
        return map(sheet.corrected, graded)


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
    form: str, write: "Writer", out: Path | None, submissions: int
) -> "Callable[[Iterable[GradedLogSet]], None]":
    """Return the function that writes the grades to the chosen output."""
    from ringscope.grader import GRADESCOPE_FILE, write_gradescope_folders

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
    place = file if special else file.with_name(f"{file.name}.{os.getpid()}.unfinished")

    def write_file(grades: "Iterable[GradedLogSet]") -> None:
        # To a temporary file first: the output may be one of the logs, or an older report.
        with open(place, "w", encoding="utf-8", newline="\n") as stream:
            write(grades, stream)
        if not special:
            move_over(place, file)

    return write_file
