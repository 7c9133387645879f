"""The task that builds, runs and grades uploaded programs."""

import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Literal

import msgspec
from msgspec.structs import replace

from ringscope.course.editions import EditionName
from ringscope.course.official import TESTS, Assignment
from ringscope.grader import (
    AssignmentSettings,
    Batch,
    BatchOptions,
    CountedAttempt,
    CountedRun,
    FoundClass,
    GradeBook,
    GradedLogSet,
    GraderError,
    IntakeError,
    Janitor,
    Language,
    LogSet,
    OwnTests,
    StaffChoices,
    class_in,
    counting_logs,
    find_script_edition,
    log_path,
    name_with_staff_mp1,
    read_own_tests,
    read_skeleton,
)
from ringscope.intake import (
    DiskFile,
    FileTree,
    clean_name,
    is_of_the_machine,
    uploaded_tree,
)
from ringscope.phrasing import join_words
from ringscope.server.jobs._class_edition import with_edition
from ringscope.server.jobs.log_grader import UploadArchiver, zip_limits
from ringscope.server.jobs.staff_choices import uploaded_tables
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import conflict, invalid
from ringscope.server.storage.class_storage import no_class_capacity
from ringscope.server.storage.log_storage import ArchivedLog, GradedUpload

#: How many file names stand for a skeleton that was uploaded as separate files.
_MAX_NAMES = 3


class ProgramRules(msgspec.Struct, frozen=True):
    """The options of `ringscope grade-program` that a client may set for an upload."""

    kind: Literal["mp1", "mp2", "both"] | None
    runs: int | None
    count: CountedRun
    edition: EditionName | None
    student: str | None
    language: Language = "auto"
    logs: bool | None = None
    column: str | None = None
    attempt: CountedAttempt = "last"


class ProgramUpload(msgspec.Struct, frozen=True):
    """Uploaded programs and the options for grading them, as passed to the worker process.

    Attributes:
        folder: The temporary folder in which the grading works.
        files: For each form field, the saved paths by uploaded file name.
        most: The maximum number of submissions that the upload may contain.
        secrets: Files and folders of the server that the programs must not be able to read.
        can_add_class: Whether there is space for a class. If not, it is refused before grading.
        classes: The stored content of the uploader's classes, newest first.
    """

    id: str
    created: str
    folder: str
    files: Mapping[str, Mapping[str, str]]
    rules: ProgramRules
    most: int
    secrets: Sequence[str] = ()
    can_add_class: bool = True
    classes: Sequence[bytes] = ()


class GradedSoFar(msgspec.Struct, frozen=True, tag=True):
    """A progress report: `done` of `total` submissions have been graded."""

    done: int
    total: int


@task("programs")
def grade_programs(
    context: TaskContext, upload: ProgramUpload, limits: ServerLimits
) -> Iterator[GradedSoFar | ArchivedLog | GradedUpload]:
    """Build, run and grade uploaded programs.

    Yields progress reports, then the logs of the runs that count for the grade, and then the
    grades.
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
) -> Iterator[GradedSoFar | ArchivedLog | GradedUpload]:
    logs = Path(tempfile.mkdtemp())
    found_class, options, choices, settings = _read(upload, limits)
    options = options._replace(logs=logs)
    submissions = found_class.submissions
    is_class = found_class.students > 1 or found_class.roster or choices.corrections
    if is_class and not upload.can_add_class:
        raise no_class_capacity()
    # The parent folder is hidden too, because it contains the other uploads.
    secrets = Path(upload.folder).parent, *map(Path, upload.secrets)
    batch = Batch(submissions, options._replace(secrets=secrets), limits.program_cores)
    if limits.program_isolation and not batch.is_isolated:
        raise invalid(
            "this server only runs programs in the bubblewrap sandbox, but bubblewrap does not "
            "work on the server's machine"
        )
    yield GradedSoFar(0, len(submissions))
    grades = []
    with closing(batch.grades()) as pending:
        for grade in counting_logs(pending, submissions, options, upload.rules.logs):
            grades.append(grade)
            yield GradedSoFar(len({graded.name for graded in grades}), len(submissions))
    book = GradeBook.of(grades, submissions, options, settings).of_class(found_class, choices)
    archiver = UploadArchiver(upload.id, upload.created, limits, context.now)
    sheet = book.sheet if book.inventory else None
    yield from archiver.results(list(_counted_runs(book, logs)), book, sheet)


def _read(
    upload: ProgramUpload, limits: ServerLimits
) -> tuple[FoundClass, BatchOptions, StaffChoices, AssignmentSettings]:
    def tree(field: str) -> FileTree:
        files = {name: Path(path) for name, path in upload.files[field].items()}
        return uploaded_tree(files, zip_limits(limits))

    private = Path(tempfile.mkdtemp())
    for field in "skeleton", "staff_mp1", "tests":
        tree(field).write(private / field)
    skeleton = private / "skeleton" if upload.files["skeleton"] else None
    name, *more = upload.files["file"]
    origin = Path("upload" if more else clean_name(name.removesuffix(".zip")))
    tests = _tests(private / "tests") if upload.files["tests"] else OwnTests()
    rules = upload.rules
    language = tests.language if rules.language == "auto" else rules.language
    given = read_skeleton(skeleton)
    settings = AssignmentSettings(
        "programs",
        _choose_assignments(rules, [kind for kind in given if kind]),
        skeleton=join_words(list(upload.files["skeleton"]), _MAX_NAMES) if skeleton else "",
        tests=next((path.name for path in (private / "tests").rglob("*.toml")), ""),
        attempt=rules.attempt,
        language=language,
        logs=rules.logs,
        edition=rules.edition,
        script_edition=find_script_edition(given),
        count=rules.count,
        has_staff_mp1=bool(upload.files["staff_mp1"]),
    )
    chosen = StaffChoices(settings.kinds, [rules.column] if rules.column else [])
    roster, choices = uploaded_tables(upload.files, chosen)
    found = class_in(tree("file"), origin, given, rules.student, language, roster)
    _check_class_size(len(found.submissions), upload.most)

    settings = with_edition(settings, found, upload.classes)
    assert settings.edition is not None
    only_kind = None if rules.kind == "both" else rules.kind
    options = BatchOptions.of(only_kind, rules.runs or 5, skeleton, None)
    all_runs = rules.runs is not None or found.students == 1
    if upload.files["staff_mp1"]:
        options = options._replace(staff_mp1=private / "staff_mp1")
    options = options._replace(
        counted=rules.count, edition=settings.edition, tests=tests, all_runs=all_runs
    )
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


def _tests(folder: Path) -> OwnTests:
    """Read the uploaded test definitions, which may only refer to files uploaded with them."""
    files = {path.resolve() for path in folder.rglob("*")}
    tables = [path for path in files if path.suffix == ".toml"]
    if len(tables) != 1:
        raise invalid(
            "the field `tests` must contain exactly one .toml file and its scenarios, but it "
            f"contains {len(tables)} .toml files"
        )

    def find(conf: str) -> Path:
        if (path := tables[0].parent / conf) not in files:
            raise invalid(f"{conf[:100]} is missing from the files uploaded as `tests`")
        return path

    return read_own_tests(tables[0], find)


def _counted_runs(book: GradeBook, logs: Path) -> Iterator[tuple[LogSet, GradedLogSet]]:
    # The sets are stored without corrections, so that staff can undo a correction later.
    for row in replace(book, choices=replace(book.choices, corrections=())).without_secrets().rows:
        for grade, graded in zip(row.grades.values(), row.sets, strict=True):
            tests = TESTS[grade.kind] if grade.kind else ()
            name = name_with_staff_mp1(grade.name) if grade.staff_mp1 else grade.name
            paths = {test: log_path(logs, name, test, grade.counted_run) for test in tests}
            files = {test: DiskFile(path) for test, path in paths.items() if path.exists()}
            yield LogSet(graded.path, grade.kind).with_logs(files), graded
