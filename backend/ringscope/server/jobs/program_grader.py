"""The task that builds, runs and grades uploaded programs."""

# Only a worker process builds programs, so the server starts without these modules.
__lazy_modules__ = [
    "ringscope.grading.books.logs_in_book",
    "ringscope.grading.submissions.programs.batch",
    "ringscope.grading.submissions.programs.own_test_files",
    "ringscope.grading.submissions.programs.own_test_trial",
    "ringscope.grading.submissions.programs.saved_logs",
    "ringscope.grading.submissions.programs.script_edition",
    "ringscope.grading.submissions.programs.staff_mp1",
]

import tempfile
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Literal

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.editions import NEWEST_EDITION, EditionName
from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.logs_in_book import counting_logs
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.submissions.assignment import AssignmentSettings, CountedAttempt, Language
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.discovery import class_in, read_skeleton
from ringscope.grading.submissions.programs.janitor import Janitor
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.grading.submissions.programs.own_test_files import read_uploaded_tests
from ringscope.grading.submissions.programs.own_test_trial import list_test_warnings
from ringscope.grading.submissions.programs.own_tests import OwnTests
from ringscope.grading.submissions.programs.program_grade import CountedRun
from ringscope.grading.submissions.programs.saved_logs import log_path
from ringscope.grading.submissions.programs.script_edition import find_script_edition
from ringscope.grading.submissions.programs.staff_mp1 import name_with_staff_mp1
from ringscope.grading.submissions.programs.submission import FoundClass
from ringscope.server.jobs.class_book import ClassBook
from ringscope.server.jobs.log_grader import UploadArchiver, zip_limits
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import conflict, invalid
from ringscope.server.storage.class_storage import no_class_capacity
from ringscope.server.storage.log_storage import ArchivedLog, ContinuedClass, GradedUpload, KeptBook
from ringscope.support.intake.files import DiskFile, IntakeError, is_of_the_machine
from ringscope.support.intake.recognition import clean_name
from ringscope.support.intake.trees import FileTree, uploaded_tree
from ringscope.support.phrasing import join_words
from ringscope.support.testcases import is_toml_name

#: How many file names stand for a skeleton or tests that were uploaded as separate files.
_MAX_NAMES = 3
_DEFAULT_RUNS = 5
_Kind = Literal["mp1", "mp2", "both"]


class ProgramRules(msgspec.Struct, frozen=True):
    """The options of `ringscope grade-program` that a client may set for an upload.

    An option that is None has the value of the class that is continued, or else its default.
    """

    kind: _Kind | None
    runs: int | None
    count: CountedRun | None
    edition: EditionName | None
    student: str | None
    language: Language | None = None
    logs: bool | None = None
    column: str | None = None
    attempt: CountedAttempt | None = None


class ProgramUpload(msgspec.Struct, frozen=True):
    """Uploaded programs and the options for grading them, as passed to the worker process.

    Attributes:
        folder: The temporary folder in which the grading works.
        files: For each form field, the saved paths by uploaded file name.
        most: The maximum number of submissions that the upload may contain.
        secrets: Files and folders of the server that the programs must not be able to read.
        can_add_class: Whether there is space for a class. If not, it is refused before grading.
        continued: The class that the upload continues, or None.
    """

    id: str
    created: str
    folder: str
    files: Mapping[str, Mapping[str, str]]
    rules: ProgramRules
    most: int
    secrets: Sequence[str] = ()
    can_add_class: bool = True
    continued: ContinuedClass | None = None


class GradedSoFar(msgspec.Struct, frozen=True, tag=True):
    """A progress report: `done` of `total` submissions have been graded.

    `warnings` are about the staff's tests. Only the first report has them.
    """

    done: int
    total: int
    warnings: Sequence[str] = ()


@task("programs")
def grade_programs(
    context: TaskContext, upload: ProgramUpload, limits: ServerLimits
) -> Iterator[GradedSoFar | ArchivedLog | KeptBook | GradedUpload]:
    """Build, run and grade uploaded programs.

    Yields progress reports, then the logs of the runs that count for the grade, the book of a
    class, and then the grades.
    """
    folder = Path(upload.folder)
    tempfile.tempdir = upload.folder
    try:
        # The janitor removes the folder even if the server is killed.
        with closing(Janitor(folder)):
            yield from _graded(context, upload, limits)
    except IntakeError as error:
        raise invalid(str(error)) from None
    except (GraderError, OSError) as error:
        if isinstance(error, OSError) and not is_of_the_machine(error):
            raise
        reason = getattr(error, "strerror", None) or str(error).replace(upload.folder, "the server")
        raise conflict(f"nobody was graded: {reason}", "not-computable") from None


def _graded(
    context: TaskContext, upload: ProgramUpload, limits: ServerLimits
) -> Iterator[GradedSoFar | ArchivedLog | KeptBook | GradedUpload]:
    logs = Path(tempfile.mkdtemp())
    class_book = ClassBook(Path(tempfile.mkdtemp()), upload.continued)
    found_class, options, choices, settings = _read(upload, limits, class_book)
    results = class_book.results
    if class_book.earlier_book and class_book.earlier_book.counted != options.counted:
        _delete_results(results, ())  # The server has only the logs of the runs that counted.
    options = options._replace(logs=logs, results=results)
    submissions = found_class.submissions
    is_class = found_class.students > 1 or found_class.roster or choices.corrections
    if (is_class or upload.continued) and upload.files["file"] and not upload.can_add_class:
        raise no_class_capacity()
    # The parent folder is hidden too, because it contains the other uploads.
    secrets = Path(upload.folder).parent, *map(Path, upload.secrets)
    protected = options._replace(secrets=secrets, needs_isolation=limits.program_isolation)
    batch = Batch(submissions, protected, limits.program_cores)
    test_warnings = list_test_warnings(options, submissions)
    yield GradedSoFar(0, len(submissions), test_warnings)
    grades = []
    with closing(batch.grades()) as pending:
        for grade in counting_logs(pending, submissions, options, settings.logs):
            grades.append(grade)
            yield GradedSoFar(len({graded.name for graded in grades}), len(submissions))
    book = GradeBook.of(grades, submissions, options, settings, class_book.store.hand_ins)
    book = replace(book.of_class(found_class, choices), notes=test_warnings)
    if upload.continued:
        book = replace(book, inventory=found_class.inventory, roster=found_class.roster)
    if reinstated := _list_reinstated(book, class_book.earlier_book, batch.unchanged):
        # Only the logs of counted work are stored. The seeds are fixed, so a run gives them again.
        works = [work for work in submissions if work.name in reinstated]
        list(Batch(works, protected._replace(results=None), limits.program_cores).grades())
    archiver = UploadArchiver(upload.id, upload.created, limits, context.now)
    sheet = book.sheet if book.inventory else None
    if sheet:
        _delete_results(results, batch.cache_files)
        class_book.store.save_programs(grades)
        archiver._keep(class_book, sheet, upload.files)
    yield from archiver.results(list(_counted_runs(book, logs)), book, sheet)


def _list_reinstated(book: GradeBook, earlier: GradeBook | None, cached: Sequence[str]) -> set[str]:
    """Return the submissions with `cached` runs that count in `book`, but did not in `earlier`."""
    if earlier is None:
        return set()
    # Logs are stored for each student, so another student's equal work does not supply them.
    had_counted = {(who, earlier.digests.get(name)) for who, name in _list_counted(earlier)}
    counted = [(who, name) for who, name in _list_counted(book) if name in cached]
    return {name for who, name in counted if (who, book.digests[name]) not in had_counted}


def _list_counted(book: GradeBook) -> list[tuple[str, str]]:
    return [(row.label, final.source[0]) for row in book.rows for final in row.finals.values()]


def _delete_results(folder: Path, needed: Collection[Path]) -> None:
    """Delete the cached runs in the book's hidden `folder` that are not `needed`."""
    for path in folder.iterdir():
        if path.is_file() and path not in needed:
            path.unlink()


def _complete_rules(rules: ProgramRules, earlier: GradeBook | None) -> ProgramRules:
    """Return `rules` with the values of the `earlier` grading in place of None."""
    if earlier is None:
        return rules
    settings = earlier.settings or AssignmentSettings("programs")
    kind: _Kind | None
    kind = "both" if len(settings.kinds) > 1 else next(iter(settings.kinds), None)
    return replace(
        rules,
        kind=rules.kind or kind,
        runs=rules.runs or (None if earlier.runs == _DEFAULT_RUNS else earlier.runs),
        count=rules.count or earlier.counted,
        edition=rules.edition or earlier.edition,
        language=rules.language or settings.language,
        logs=settings.logs if rules.logs is None else rules.logs,
        attempt=rules.attempt or settings.attempt,
    )


def _read(
    upload: ProgramUpload, limits: ServerLimits, class_book: ClassBook
) -> tuple[FoundClass, BatchOptions, StaffChoices, AssignmentSettings]:
    upload = replace(upload, files=class_book.keep_staff_files(upload.files))

    def tree(field: str) -> FileTree:
        files = {name: Path(path) for name, path in upload.files[field].items()}
        return uploaded_tree(files, zip_limits(limits))

    private = Path(tempfile.mkdtemp())
    for field in "skeleton", "staff_mp1", "tests":
        tree(field).write(private / field)
    skeleton = private / "skeleton" if upload.files["skeleton"] else None
    tests = read_uploaded_tests(private / "tests") if upload.files["tests"] else OwnTests()
    rules = _complete_rules(upload.rules, class_book.earlier_book)
    count = rules.count or "median"
    language = rules.language or "auto"
    if language == "auto":
        language = tests.language
    given = read_skeleton(skeleton)
    script_edition = find_script_edition(given)
    edition = rules.edition or script_edition or NEWEST_EDITION
    settings = AssignmentSettings(
        "programs",
        _choose_assignments(rules, [kind for kind in given if kind]),
        skeleton=join_words(list(upload.files["skeleton"]), _MAX_NAMES) if skeleton else "",
        tests=_name_tests(private / "tests", list(upload.files["tests"])),
        attempt=rules.attempt or "last",
        language=language,
        logs=rules.logs,
        edition=edition,
        script_edition=script_edition,
        count=count,
        has_staff_mp1=bool(upload.files["staff_mp1"]),
    )
    named_kinds = _choose_assignments(upload.rules, [])
    kinds = named_kinds if upload.continued else settings.kinds
    chosen = StaffChoices(kinds, [rules.column] if rules.column else [])
    roster, choices = class_book.read_tables(upload.files, chosen)
    if names := list(upload.files["file"]):
        origin = Path("upload" if len(names) > 1 else clean_name(names[0].removesuffix(".zip")))
        uploaded = class_in(tree("file"), origin, given, rules.student, language, roster)
        _check_class_size(len(uploaded.submissions), upload.most)
        class_book.check_programs(uploaded, named_kinds)
        class_book.store.add(uploaded, names)
        class_book.check_column(choices, roster)
    # A class has one result for all of its assignments, so no work is left out.
    found = class_book.store.collect(roster).with_roster(roster)

    only_kind = None if rules.kind == "both" else rules.kind
    options = BatchOptions.of(only_kind, rules.runs or _DEFAULT_RUNS, skeleton, None)
    all_runs = rules.runs is not None or found.students == 1
    if upload.files["staff_mp1"]:
        options = options._replace(staff_mp1=private / "staff_mp1")
    options = options._replace(counted=count, edition=edition, tests=tests, all_runs=all_runs)
    return found, options, choices, settings


def _choose_assignments(rules: ProgramRules, in_skeleton: list[Assignment]) -> list[Assignment]:
    if rules.kind == "both" and len(in_skeleton) == 1:
        raise invalid("to grade both assignments, the skeleton needs a folder for each of them")
    requested = [kind for kind in TESTS if rules.kind in (kind, "both")]
    return requested or in_skeleton


def _check_class_size(programs: int, limit: int) -> None:
    if programs > limit:
        raise invalid(
            f"you can grade at most {limit} programs on this server, not {programs}; use "
            "`ringscope grade-program` to grade more",
            "too-large",
        )


def _name_tests(folder: Path, uploaded: Sequence[str]) -> str:
    """Return the name of the TOML file in `folder`, or else the names of the `uploaded` files."""
    for path in folder.rglob("*"):
        if is_toml_name(path.name):
            return path.name
    return join_words(uploaded, _MAX_NAMES) if uploaded else ""


def _counted_runs(book: GradeBook, logs: Path) -> Iterator[tuple[LogSet, GradedLogSet]]:
    # The sets are stored without corrections, so that staff can undo a correction later.
    for row in replace(book, choices=replace(book.choices, corrections=())).without_secrets().rows:
        for grade, graded in zip(row.grades.values(), row.sets, strict=True):
            tests = TESTS[grade.kind] if grade.kind else ()
            name = name_with_staff_mp1(grade.name) if grade.staff_mp1 else grade.name
            paths = {test: log_path(logs, name, test, grade.counted_run) for test in tests}
            files = {test: DiskFile(path) for test, path in paths.items() if path.exists()}
            yield LogSet(graded.path, grade.kind).with_logs(files), graded
