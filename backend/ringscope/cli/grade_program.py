"""The commands `ringscope grade-program` and `ringscope autograder`.

The first builds, runs and grades submissions. The second packages it for a grading platform.
"""

__lazy_modules__ = [
    "ringscope.grading.autograder",
    "ringscope.grading.autograder.options",
    "ringscope.grading.books.book_choice",
    "ringscope.grading.books.book_folder",
    "ringscope.grading.books.command_options",
    "ringscope.grading.books.grade_book",
    "ringscope.grading.books.grading_plan",
    "ringscope.grading.books.logs_in_book",
    "ringscope.grading.books.platform_columns",
    "ringscope.grading.books.platform_tables",
    "ringscope.grading.submissions.programs.batch",
    "ringscope.grading.submissions.programs.batch_options",
    "ringscope.grading.submissions.programs.machine_failures",
    "ringscope.grading.submissions.programs.own_test_trial",
    "ringscope.support.intake.files",
]

import io
import os
import shlex
import shutil
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any, TextIO

import click
import msgspec
from click.core import ParameterSource

from ringscope.checking.course.editions import NEWEST_EDITION
from ringscope.cli.disposable import disposable_option
from ringscope.cli.group import MAX_SEED, BadInput, edition_option, jobs_option, main
from ringscope.cli.option_types import TYPED_ARGUMENTS
from ringscope.cli.parallel import progress
from ringscope.cli.program_tables import print_grade, print_summary
from ringscope.cli.staff_options import (
    exit_after_grading,
    print_heading,
    print_notes_and_errors,
    staff_options,
    warn_of_unbound,
)
from ringscope.grading.autograder import PLATFORMS
from ringscope.grading.autograder.options import make_autograder
from ringscope.grading.books.book_choice import UnclearBookError
from ringscope.grading.books.book_folder import BookFolder
from ringscope.grading.books.command_options import CommandOptions, OptionConflictError
from ringscope.grading.books.grade_book import BOOK_FORMATS, GradeBook
from ringscope.grading.books.grading_plan import GradingPlan
from ringscope.grading.books.logs_in_book import counting_logs
from ringscope.grading.books.platform_columns import IMPORTERS
from ringscope.grading.books.platform_tables import check_importable
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.grading.submissions.programs.own_test_trial import list_test_warnings
from ringscope.support.intake.files import IntakeError
from ringscope.support.output import REPORT_MARKER, check_output
from ringscope.support.parallel.start import usable_cores
from ringscope.support.phrasing import pluralize
from ringscope.support.system import missing_posix
from ringscope.support.testcases import SUITE_DIR

#: Output formats that can hold the grade of only one student.
_SINGLE_STUDENT_FORMATS = ("gradescope", "prairielearn", "github")
#: For more submissions than this, the details of each grade are only in the grade book.
_MAX_DETAILED_SUBMISSIONS = 3
#: A larger --time, such as "inf", means no limit. `ulimit` and JSON need a finite number.
_MAX_SECONDS = 1e9


def _find_tests(context: click.Context, option: click.Parameter, path: Path | None) -> Path | None:
    """Return the path of --tests. The word `suite` names the shipped suite, unless it is a file."""
    if path is None:
        return None
    if path == Path("suite") and not path.exists():
        return SUITE_DIR
    click.Path(exists=True).convert(path, option, context)
    return path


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
        type=click.Path(path_type=Path),
        callback=_find_tests,
        help=(
            "Add your own tests to the course's: a folder or zip of .conf files with EXPECT and "
            'POINTS, one such file, a TOML file that lists tests, or "suite" for the shipped suite.'
        ),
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
        "--seed",
        type=click.IntRange(0, MAX_SEED),
        default=1,
        help="Give the first run of each scenario this seed, and each further run the next number.",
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
        callback=lambda _context, _option, seconds: min(seconds, _MAX_SECONDS),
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
    try:
        yield
    except UnclearBookError as error:
        typed = click.get_current_context().meta[TYPED_ARGUMENTS]
        raise BadInput(error.describe(["ringscope", "grade-program", *typed])) from None
    except (IntakeError, GraderError, OptionConflictError) as error:
        raise BadInput(str(error)) from None


def _list_given(context: click.Context, names: Iterable[str]) -> list[str]:
    """Return those of the parameters `names` that the user has passed."""
    default = ParameterSource.DEFAULT
    return [name for name in names if context.get_parameter_source(name) is not default]


@main.command("grade-program")
@click.argument(
    "folders",
    metavar="DIR...",
    nargs=-1,
    type=click.Path(exists=True, path_type=Path),
)
@_grading_options
@jobs_option
@disposable_option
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
        "the default folder is DIR-grades. To add new work to an existing book, you must name it. "
        "A book keeps its options, its roster and its work, so you may leave out DIR."
    ),
)
@click.option(
    "--withdraw",
    metavar="NUMBER",
    type=click.IntRange(1),
    multiple=True,
    help="Take back this hand-in of the grade book, so that its work no longer counts.",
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
            "jenkins",
            "markdown",
            *_SINGLE_STUDENT_FORMATS,
        ]
    ),
    help=(
        'Choose the output format (default: text). "jenkins" is JUnit XML for the xUnit plugin of '
        "Jenkins."
    ),
)
@click.option(
    "--out", type=click.Path(dir_okay=False, path_type=Path), help="Write the output to this file."
)
@click.option(
    "--keep",
    type=click.Path(file_okay=False, path_type=Path),
    help=(
        "Save the log of each scenario's worst run in this folder. For a test with EXPECT, the "
        "file has the run's results as JSON instead. This overwrites logs that are already there."
    ),
)
@click.pass_context
def grade_program(
    context: click.Context,
    /,
    folders: Sequence[Path],
    jobs: int | None,
    form: str | None,
    out: Path | None,
    **values: Any,
) -> None:
    """Build submissions, run each scenario several times, and explain every lost point.

    DIR contains one submission, or the submissions of a whole class. It can be a folder, an
    archive, or a download from a learning platform.

    Each program runs in a copy of its folder, with resource limits. Bubblewrap shuts off the
    network and other files. Without it, a class is refused; see --disposable-machine.
    """
    if refusal := missing_posix("the sandbox of grade-program"):
        raise BadInput(refusal)
    if shutil.which("make") is None:
        raise click.UsageError(
            "make is not installed on this machine; install make and a C++ compiler"
        )
    command = CommandOptions(**values)
    if not (folders or command.book):
        raise click.UsageError("pass the submissions as DIR, or a grade book with --book")
    if command.withdraw and not command.book:
        raise click.UsageError("--withdraw needs the grade book; pass its folder with --book")
    with _errors_as_bad_input():
        plan = GradingPlan(folders, command, _list_given(context, values))
        _check_format(plan, form)
        book = command.book
        if plan.book and not (form or out) and os.access(".", os.W_OK):
            book = plan.book.folder
        options = plan.prepare_batch(out, writes_book=book is not None)
        if command.keep is not None:
            command.keep.mkdir(parents=True, exist_ok=True)
            for path in plan.list_kept_logs(command.keep):
                check_output(path, "log")
        form = form or "text"
        # This may refuse the class, so it comes before anything is written.
        batch = Batch(plan.found.submissions, options, jobs or usable_cores())
        with ExitStack() as stack:
            folder = stack.enter_context(closing(BookFolder(book))) if book else None
            file = stack.enter_context(_open_output(out, form))
            if folder and command.regrade:
                folder.forget()
            graded = _grade(plan, options, batch, folder, form, file)
        if command.keep is not None:
            _warn_of_old_logs(command.keep, graded)
    sets = graded.sheet.select_enrolled(graded.sets, has_programs=True)
    exit_after_grading(context, sets, has_problems=bool(graded.problems))


def _check_format(plan: GradingPlan, form: str | None) -> None:
    """Refuse the output format `form` before anything runs, if it cannot hold these grades."""
    if form in IMPORTERS:
        people = (who for work in plan.found.submissions for who in work.student.people)
        check_importable(people, form, plan.found.roster)
    if form in _SINGLE_STUDENT_FORMATS and plan.found.students > 1:
        raise BadInput(
            f"--format {form} is for one student, but there are {plan.found.students} students; "
            "use --book FOLDER for a class, or --student NAME if all files belong to one student"
        )


def _grade(
    plan: GradingPlan,
    options: BatchOptions,
    batch: Batch,
    folder: BookFolder | None,
    form: str,
    file: TextIO,
) -> GradeBook:
    """Grade the submissions of `plan`, write the grades to `file`, and return the grade book.

    `form` is the output format. For text, and usually for JSON, each grade is written as soon as it
    is known. If there is a `folder`, the grade book is also saved there.
    """
    submissions = plan.found.submissions
    if plan.is_notable or form != "json":
        print_heading(plan.heading, file if form == "text" else None)
    test_warnings = list_test_warnings(options, submissions)
    print_notes_and_errors(test_warnings, [])
    is_streamed = form == "json" and plan.is_each_grade_final
    in_detail = folder is None or len(submissions) <= _MAX_DETAILED_SUBMISSIONS
    grades = []
    with (
        progress("grading", len(submissions)) as advance,
        # Always close the generator, so that no student's program outlives this command.
        closing(batch.grades()) as coming,
    ):
        for grade in counting_logs(coming, submissions, options, plan.settings.logs):
            grades.append(grade)
            if form == "text":
                print_grade(grade, file, in_detail=in_detail)
            elif is_streamed:
                print(msgspec.json.encode(grade).decode(), file=file, flush=True)
            advance()
    book = plan.make_book(grades, options)
    _print_closing(plan, book, form, file)
    if test_warnings and plan.is_class:  # The report on one student may go to that student.
        book = msgspec.structs.replace(book, notes=[*test_warnings, *book.notes])
    if folder:
        folder.write(book)
        plan.save(book.sheet, book.grades)
        is_begun = plan.book is not None and plan.book.is_new and not plan.command.book
        _print_book_location(folder, unchanged=len(batch.unchanged), is_begun=is_begun)
    else:
        warn_of_unbound(book.sheet)
        plan.save_memory(book.sheet)
    if form != "text" and not is_streamed:
        BOOK_FORMATS[form](book, file)
    return book


def _warn_of_old_logs(folder: Path, book: GradeBook) -> None:
    for grade in book.grades:
        if not grade.built and any((folder / grade.name).glob("*.log")):
            click.echo(
                f"Warning: {grade.name} was not built, so the logs in {folder / grade.name} are "
                "from an earlier version.",
                err=True,
            )


def _print_closing(plan: GradingPlan, book: GradeBook, form: str, file: TextIO) -> None:
    """Print the summary of a text report to `file`, and the errors and notes to stderr."""
    if form == "text":
        print_summary(book, file)
        if not file.isatty():
            print(REPORT_MARKER, file=file)
    print_notes_and_errors([], book.problems)
    if plan.is_notable or form in ("text", *IMPORTERS):
        # Describe the effect of an import before writing the table that would be imported.
        print_notes_and_errors(book.account, [])
    elif book.inventory:
        print_notes_and_errors(book.sheet.list_notes(book.notes, book.routine), [])
    else:
        print_notes_and_errors(book.staff_notes, [])


def _print_book_location(folder: BookFolder, *, unchanged: int, is_begun: bool) -> None:
    line = f"Grade book: {folder.folder / 'index.html'}"
    if unchanged:
        line += f"; reused the runs of {pluralize(unchanged, 'unchanged submission')}"
    click.echo(line, err=True)
    if is_begun:
        option = shlex.join(["--book", str(folder.folder)])
        click.echo(f"This grade book is new. To add more work to it, pass {option}.", err=True)


@contextmanager
def _open_output(out: Path | None, form: str) -> Iterator[TextIO]:
    """Check that `out` may be written, and yield the stream for the report."""
    if out is None:
        yield sys.stdout
        return
    out.parent.mkdir(parents=True, exist_ok=True)
    check_output(out, form)
    # An earlier report must survive if this grading fails or is interrupted. A new file, or a
    # special one such as /dev/stdout, gets each grade as soon as it is known.
    if not out.is_file():
        with open(out, "w", encoding="utf-8", newline="\n") as file:
            yield file
        return
    with open(out, "a", encoding="utf-8", newline="\n") as file:
        report = io.StringIO()
        yield report
        file.truncate(0)
        file.write(report.getvalue())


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
def autograder(context: click.Context, /, platform: str, out: Path, **values: Any) -> None:
    """Create an autograder zip file for a grading platform (default: Gradescope).

    The autograder runs grade-program on each submission, with the options that you give here.
    """
    check_output(out, "autograder")
    target = PLATFORMS[platform]
    command = CommandOptions(**values)
    with _errors_as_bad_input():
        package = make_autograder(platform, command, _list_given(context, values))
    print_notes_and_errors(package.warnings, [])
    out.write_bytes(package.content)
    click.echo(f"Wrote {out}. {target.next_step}")
    if not package.kinds:
        click.echo(
            "This package accepts both MP1 and MP2. To accept only one assignment, use --kind."
        )
    if command.skeleton is None:
        click.echo(
            "Students submit their whole folder, and C++ is graded with the course's framework. "
            "If your course has its own framework, pass it with --skeleton."
        )
    elif target.is_public:
        click.echo("Students can read the skeleton, so it must not contain a solution.")
    if package.has_staff_mp1 and target.is_public:
        click.secho(
            "Warning: students can read the staff's MP1 in this package. To keep that MP1 "
            "private, create the package without --staff-mp1. Then pass --staff-mp1 to "
            "grade-program when you compute the final grades.",
            fg="yellow",
            err=True,
        )
