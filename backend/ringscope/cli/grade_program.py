"""The commands `ringscope grade-program` and `ringscope autograder`.

The first builds, runs and grades submissions. The second packages it for a grading platform.
"""

import os
import shutil
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from itertools import product
from pathlib import Path
from typing import TYPE_CHECKING, Any, TextIO

import click
import msgspec
from click.core import ParameterSource

from ringscope.cli.group import (
    BadInput,
    edition_option,
    jobs_option,
    main,
)
from ringscope.cli.parallel import progress
from ringscope.cli.program_tables import print_grade, print_summary
from ringscope.cli.staff_options import (
    exit_after_grading,
    print_heading,
    print_notes_and_errors,
    staff_options,
    warn_of_unbound,
)
from ringscope.course.editions import NEWEST_EDITION
from ringscope.output import REPORT_MARKER, check_output
from ringscope.parallel.start import usable_cores
from ringscope.phrasing import join_words, pluralize
from ringscope.system import missing_posix

if TYPE_CHECKING:
    from ringscope.cli.grading_plan import GradingPlan
    from ringscope.grader import BatchOptions, BookFolder, GradeBook, Submission

#: Output formats that can hold the grade of only one student.
_SINGLE_STUDENT_FORMATS = ("gradescope", "prairielearn", "github")
_GRADING_OPTIONS = (
    click.option(
        "--kind",
        type=click.Choice(["mp1", "mp2", "both", "auto"]),
        default="auto",
        help=(
            'Choose the assignment to grade. With "auto", Ringscope detects the assignment from '
            "the starter code in --skeleton. If there is no --skeleton, Ringscope detects the "
            "assignment from each submission."
        ),
    ),
    click.option(
        "--language",
        type=click.Choice(["cpp", "python", "any", "auto"]),
        default="auto",
        help=(
            "Choose the programming language that students may use. If you pass --skeleton, "
            '"auto" means cpp, except when your --tests file has a test for Python nodes.'
        ),
    ),
    click.option(
        "--skeleton",
        type=click.Path(exists=True, path_type=Path),
        help=(
            "Build with the assignment's starter code at this path. Only MP1Node and MP2Node "
            "(.cpp and .h) are then taken from the student."
        ),
    ),
    click.option(
        "--staff-mp1",
        type=click.Path(exists=True, path_type=Path),
        help=(
            "Use your own finished MP1 as a fallback. If a student's store loses points, it is "
            "also run with this MP1, and the better result counts."
        ),
    ),
    click.option(
        "--tests",
        type=click.Path(exists=True, dir_okay=False, path_type=Path),
        help="Read your course's own scenarios and their points from this TOML file.",
    ),
    edition_option(NEWEST_EDITION),
    click.option(
        "--runs",
        type=click.IntRange(1, 1000),
        default=5,
        help=(
            "Run each scenario this many times. If you leave out this option and write a grade "
            "book for a class, Ringscope skips the runs that cannot change the points."
        ),
    ),
    click.option(
        "--count",
        type=click.Choice(["median", "worst", "best"]),
        default="median",
        help="Choose which run of each scenario counts for the grade.",
    ),
    click.option(
        "--time",
        "seconds",
        type=click.FloatRange(0.1),
        default=30,
        help="Limit each process to this many seconds of CPU time.",
    ),
    click.option(
        "--memory",
        type=click.IntRange(0),
        default=1024,
        help="Limit each process to this many MB of memory. Use 0 for no limit.",
    ),
    click.option(
        "--output",
        type=click.IntRange(1),
        default=64,
        help="Limit each file that a run writes to this many MB.",
    ),
    click.option(
        "--processes",
        type=click.IntRange(1),
        default=32,
        help="Limit each run to this many processes at the same time.",
    ),
)


def _grading_options(command: Callable[..., None]) -> Callable[..., None]:
    """Decorate a command with the options that affect the points, such as --runs and --time."""
    for option in reversed(_GRADING_OPTIONS):
        command = option(command)
    return command


@contextmanager
def _errors_as_bad_input() -> Iterator[None]:
    from ringscope.grader import GraderError, IntakeError

    try:
        yield
    except (IntakeError, GraderError) as error:
        raise BadInput(str(error)) from None


@main.command("grade-program")
@click.argument(
    "folders",
    metavar="DIR...",
    nargs=-1,
    required=True,
    type=click.Path(exists=True, path_type=Path),
)
@_grading_options
@jobs_option
@click.option(
    "--rubric",
    type=click.Choice(["official"]),
    default="official",
    expose_value=False,
    help="Choose the rubric. This command supports only the official rubric.",
)
@click.option(
    "--student",
    metavar="NAME",
    help="Treat everything in DIR as the work of this student.",
)
@click.option(
    "--logs/--no-logs",
    default=None,
    help=(
        "If a student submitted no program, grade the student's logs instead. If you pass "
        "neither option, that student's grade is in doubt."
    ),
)
@staff_options
@click.option(
    "--book",
    type=click.Path(file_okay=False, path_type=Path),
    help=(
        "Write the grade book to this folder. When you grade a class without --format or --out, "
        "the default folder is DIR-grades. A book keeps its options, its roster and its "
        "students' work for later commands."
    ),
)
@click.option(
    "--regrade",
    is_flag=True,
    help="Run all submissions in the grade book again, even if they have not changed.",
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
            "html",
            "junit",
            "markdown",
            *_SINGLE_STUDENT_FORMATS,
        ]
    ),
    help="Choose the output format (default: text).",
)
@click.option(
    "--out", type=click.Path(dir_okay=False, path_type=Path), help="Write the output to this file."
)
@click.option(
    "--keep",
    type=click.Path(file_okay=False, path_type=Path),
    help=(
        "Save the log of each scenario's worst run in this folder. This overwrites logs that are "
        "already there."
    ),
)
@click.pass_context
def grade_program(
    context: click.Context,
    /,
    folders: Sequence[Path],
    jobs: int | None,
    student: str | None,
    logs: bool | None,
    roster: Path | None,
    columns: Sequence[str],
    corrections: Path | None,
    language: Any,
    book: Path | None,
    regrade: bool,
    form: str | None,
    out: Path | None,
    **rules: Any,
) -> None:
    """Build submissions, run each scenario several times, and explain every lost point.

    DIR contains one submission, or the submissions of a whole class. It can be a folder, an
    archive, or a download from a learning platform.

    Each program runs in a copy of its folder, with resource limits. Ringscope isolates the
    program as much as this machine allows. This does not protect against an attacker.
    """
    if refusal := missing_posix("the sandbox of grade-program"):
        raise BadInput(refusal)
    if shutil.which("make") is None:
        raise click.UsageError(
            "make is not installed on this machine; install make and a C++ compiler"
        )
    from ringscope.cli.grading_plan import GradingPlan
    from ringscope.grader import IMPORTERS, BookFolder, check_importable

    rules |= {
        "student": student, "logs": logs, "roster": roster, "columns": columns,
        "corrections": corrections, "language": language, "book": book, "regrade": regrade,
    }  # fmt: skip
    given = [n for n in rules if context.get_parameter_source(n) is not ParameterSource.DEFAULT]
    with _errors_as_bad_input():
        plan = GradingPlan(folders, rules, given)
        found, options = plan.found, plan.options
        submissions, students = found.submissions, plan.students
        if form in IMPORTERS:
            people = (who for submission in submissions for who in submission.student.people)
            check_importable(people, form, found.roster)
        if form in _SINGLE_STUDENT_FORMATS and students > 1:
            raise BadInput(
                f"--format {form} is for one student, but there are {students} students; use "
                "--book FOLDER for a class, or --student NAME if all files belong to one student"
            )
        if plan.book and not (form or out) and os.access(".", os.W_OK):
            book = plan.book.folder
        # An export reuses the book's runs, so that both have the same points.
        if plan.book and (book or (plan.book.results.is_dir() and not regrade)):
            all_runs = found.students == 1 or plan.has_fixed_runs
            options = options._replace(results=plan.book.results, all_runs=all_runs)
        _check_kept_logs(submissions, options)
        tables = plan.rules["roster"], plan.rules["corrections"]
        staff_files = *tables, plan.book and plan.book.folder, out
        secrets = filter(None, (*options.secrets, *folders, *staff_files))
        options, form = options._replace(secrets=tuple(secrets)), form or "text"
        with ExitStack() as stack:
            folder = stack.enter_context(closing(BookFolder(book))) if book else None
            if folder and regrade:
                folder.forget()
            file = stack.enter_context(_open_output(out, form))
            jobs = jobs or usable_cores()
            graded = _grade(plan, options, jobs, folder, form, file)
    exit_after_grading(context, graded.sets, has_problems=bool(graded.problems))


def _check_kept_logs(submissions: "Sequence[Submission]", options: "BatchOptions") -> None:
    from ringscope.grader import name_with_staff_mp1
    from ringscope.scenario import COURSE_SCENARIOS

    if options.keep is not None:
        options.keep.mkdir(parents=True, exist_ok=True)
        scenarios = [*COURSE_SCENARIOS, *(test.name for test in options.tests.test)]
        names = [submission.name for submission in submissions]
        if options.staff_mp1:
            names += [name_with_staff_mp1(name) for name in names]
        for name, scenario in product(names, scenarios):
            check_output(options.keep / name / f"{scenario}.log", "log")


def _grade(
    plan: "GradingPlan",
    options: "BatchOptions",
    jobs: int,
    folder: "BookFolder | None",
    form: str,
    file: TextIO,
) -> "GradeBook":
    """Grade the submissions of `plan`, write the grades to `file`, and return the grade book.

    `form` is the output format. For text, and usually for JSON, each grade is written as soon as it
    is known. If there is a `folder`, the grade book is also saved there.
    """
    from ringscope.grader import BOOK_FORMATS, IMPORTERS, Batch, GradeBook, counting_logs

    found, choices, submissions = plan.found, plan.choices, plan.found.submissions
    is_notable = found.roster or choices.corrections or found.inventory.is_notable
    if is_notable or form != "json":
        print_heading(plan.heading, file if form == "text" else None)
    batch = Batch(submissions, options, jobs)
    if not batch.is_isolated and (exposed := _exposed_secrets(options)):
        click.echo(
            f"Without bubblewrap, the students' programs can read {join_words(exposed, 5)}. "
            "Install bubblewrap, or put these files in a folder with mode 700 and grade as root.",
            err=True,
        )
    # A grade can be streamed as JSON only if no correction or second submission can change it.
    people = [who.key for submission in submissions for who in submission.student.people]
    is_streamed = form == "json" and not choices.corrections and len({*people}) == len(people)
    grades = []
    with (
        progress("grading", len(submissions)) as advance,
        # Always close the generator, so that no student's program outlives this command.
        closing(batch.grades()) as coming,
    ):
        for grade in counting_logs(coming, submissions, options, plan.settings.logs):
            grades.append(grade)
            if form == "text":
                print_grade(grade, file, in_detail=folder is None or len(submissions) <= 3)
            elif is_streamed:
                print(msgspec.json.encode(grade).decode(), file=file, flush=True)
            advance()
    book = GradeBook.of(grades, submissions, options, plan.settings).of_class(found, choices)
    book = plan.complete(book)
    if form == "text":
        print_summary(book, file)
        if not file.isatty():
            print(REPORT_MARKER, file=file)
    print_notes_and_errors([], book.problems)
    if is_notable or form in ("text", *IMPORTERS):
        # Describe the effect of an import before writing the table that would be imported.
        print_notes_and_errors(book.account, [])
    elif book.inventory:
        print_notes_and_errors(book.sheet.list_notes(book.notes, book.routine), [])
    else:
        print_notes_and_errors(book.remarks, [])
    if folder:
        folder.write(book)
        plan.save(book.sheet, book.grades)
        kept = (
            f"; reused the runs of {pluralize(len(batch.unchanged), 'unchanged submission')}"
            if batch.unchanged
            else ""
        )
        click.echo(f"Grade book: {folder.folder / 'index.html'}{kept}", err=True)
    else:
        warn_of_unbound(book.sheet)
        plan.save_receipt(book.sheet, is_export=form in IMPORTERS)
    if form != "text" and not is_streamed:
        BOOK_FORMATS[form](book, file)
    return book


def _exposed_secrets(options: "BatchOptions") -> list[Path]:
    """Return the staff's files, such as hidden tests, that students' programs could read.

    The result is empty if the course has no hidden tests.
    """
    from ringscope.grader import is_readable_by_programs

    has_hidden = any(test.hidden for test in options.tests.test)
    return [path for path in options.secrets if has_hidden and is_readable_by_programs(path)]


@contextmanager
def _open_output(out: Path | None, form: str) -> Iterator[TextIO]:
    if out is None:
        yield sys.stdout
        return
    out.parent.mkdir(parents=True, exist_ok=True)
    check_output(out, form)
    with open(out, "w", encoding="utf-8", newline="\n") as file:
        yield file


@main.command()
@click.argument(
    "platform",
    type=click.Choice(["gradescope", "github", "classroom50", "gitlab", "prairielearn"]),
    default="gradescope",
)
@_grading_options
@click.option(
    "--out",
    type=click.Path(dir_okay=False, path_type=Path),
    default="autograder.zip",
    help="Write the output to this file.",
)
@click.pass_context
def autograder(context: click.Context, /, platform: str, out: Path, **rules: Any) -> None:
    """Create an autograder zip file for a grading platform (default: Gradescope).

    The autograder runs grade-program on each submission, with the options that you give here.
    """
    from ringscope.cli.grading_plan import list_assignments, make_batch_options
    from ringscope.grader import (
        PLATFORMS,
        autograder_zip,
        find_script_edition,
        read_skeleton,
        read_staff_mp1,
    )

    check_output(out, "autograder")
    target = PLATFORMS[platform]
    passed_on = sorted(rules.keys() - {"skeleton", "staff_mp1", "tests"})
    with _errors_as_bad_input():
        skeleton = read_skeleton(rules["skeleton"])
        if context.get_parameter_source("edition") is ParameterSource.DEFAULT:
            rules["edition"] = find_script_edition(skeleton) or rules["edition"]
        options = make_batch_options(rules)
        kinds = list_assignments(rules["kind"], options.skeleton)
        if context.get_parameter_source("seconds") is ParameterSource.DEFAULT:
            rules["seconds"] = target.time_per_run(options, kinds or ["mp1", "mp2"])
        arguments = [
            f"--{'time' if name == 'seconds' else name}={rules[name]}" for name in passed_on
        ]
        staff_mp1 = read_staff_mp1(options.staff_mp1)
        out.write_bytes(autograder_zip(target, arguments, skeleton, options.tests, staff_mp1))
    click.echo(f"Wrote {out}. {target.next_step}")
    if not kinds:
        click.echo(
            "This package accepts both MP1 and MP2. To accept only one assignment, use --kind."
        )
    if options.skeleton is None:
        click.echo(
            "Students submit their whole folder. Use --skeleton so that they cannot change the "
            "framework's files."
        )
    elif target.is_public:
        click.echo("Students can read the skeleton, so it must not contain a solution.")
    if staff_mp1 and target.is_public:
        click.secho(
            "Warning: students can read the staff's MP1 in this package. To keep that MP1 "
            "private, create the package without --staff-mp1. Then pass --staff-mp1 to "
            "grade-program when you compute the final grades.",
            fg="yellow",
            err=True,
        )
