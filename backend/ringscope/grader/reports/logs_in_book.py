"""Grade the students who submitted logs instead of a program."""

import shutil
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from posixpath import basename

from msgspec.structs import replace

from ringscope.grader.logs.grade import grade_log_set
from ringscope.grader.logs.log_sets import NO_LOGS, LogSet, log_sets_among
from ringscope.grader.programs.batch import BatchOptions, log_path
from ringscope.grader.programs.program_grade import ProgramGrade, Spread
from ringscope.grader.programs.submissions import MAKEFILES, SOLUTION, Submission, is_whole_class
from ringscope.intake import UserFile

_BY_LOGS = "The grade is based on the submitted logs. No program was run."
_UNDECIDED = (
    "the submission has logs but no program; use --logs to grade the logs, or --no-logs to ignore "
    "them"
)


def counting_logs(
    grades: Iterable[ProgramGrade],
    submissions: Sequence[Submission],
    options: BatchOptions,
    logs: bool | None = None,
) -> Iterator[ProgramGrade]:
    """Yield `grades`, with new grades for the students who submitted logs instead of a program.

    `logs` says whether such logs earn points. They never do if the course has added its own tests.

    Anyone can copy a log. So in a class, None leaves these grades for staff to decide.
    """
    by_name = {submission.name: submission for submission in submissions}
    with_program = {submission.student for submission in submissions if _has_program(submission)}
    is_class = is_whole_class(submissions)
    # The files of each attempt, from all of its folders.
    files: dict[object, dict[str, UserFile]] = defaultdict(dict)
    for item in submissions:
        files[item.student] |= {f"{item.name}/{path}": file for path, file in item.files.items()}
    may_count = (is_class if logs is None else logs) and not options.tests.test
    for grade in grades:
        submission, sets = by_name[grade.name], []
        if may_count and submission.student not in with_program:
            only_kind = options.kind or (submission.kind if options.skeleton else None)
            student_files = files.pop(submission.student, {})
            found = (
                log_set
                for log_set in log_sets_among(
                    student_files, submission.name if is_class else "", only_kind
                )
                if log_set.problem != NO_LOGS
            )
            sets = [log_set for log_set in found if only_kind in (None, log_set.kind or only_kind)]
        if _has_unused_sources(grade, submission):
            # Every run leaves one log behind, which the student did not mean to submit.
            sets = [log_set for log_set in sets if len(log_set.logs) > 1]
        if not sets:
            yield grade
        elif logs is None:
            yield replace(grade, doubt="; ".join(filter(None, (grade.doubt, _UNDECIDED))))
        else:
            for log_set in sets:
                yield _grade_by_logs(grade, submission, log_set, options)


def _has_program(submission: Submission) -> bool:
    sources = *MAKEFILES, *SOLUTION.values()
    return submission.is_node or any(basename(path) in sources for path in submission.files)


def _has_unused_sources(grade: ProgramGrade, submission: Submission) -> bool:
    return any(use.is_own_work and use.path not in submission.home.unopened for use in grade.files)


def _save_logs(logs: LogSet, name: str, options: BatchOptions) -> None:
    """Copy submitted logs into the folder `options.logs`, if it is set.

    They are saved as if they came from the first run of the program `name`.
    """
    for test, log in logs.logs.items() if options.logs else ():
        assert options.logs is not None
        (path := log_path(options.logs, name, test, 1)).parent.mkdir(parents=True, exist_ok=True)
        with log.open() as source, path.open("wb") as kept:
            shutil.copyfileobj(source, kept)


def _grade_by_logs(
    unbuilt: ProgramGrade, submission: Submission, logs: LogSet, options: BatchOptions
) -> ProgramGrade:
    graded = grade_log_set(logs, edition=options.edition)
    if graded.problem:
        return replace(unbuilt, kind=graded.kind or unbuilt.kind, doubt=graded.problem)
    _save_logs(logs.with_logs(graded.counted), unbuilt.name, options)
    points = min(graded.section.total, graded.section.max)
    uses = {use.path.removeprefix(f"{submission.name}/"): use for use in graded.files}
    doubt = unbuilt.doubt if _has_unused_sources(unbuilt, submission) else submission.doubt
    return replace(
        unbuilt,
        files=tuple(
            use if use.is_own_work else replace(uses.get(use.path, use), path=use.path)
            for use in unbuilt.files
        ),
        kind=graded.kind,
        built=True,
        reason="",
        error="",
        compiler=(),
        doubt=doubt if points < graded.section.max else "",
        passed=not graded.has_failed,
        verdict="fail" if graded.has_failed else "pass",
        max=graded.section.max,
        total=Spread.of([points]),
        totals=(points,),
        counted_run=1,
        points=points,
        checks=tuple(graded.section.checks),
        notes=(_BY_LOGS, *unbuilt.notes, *graded.notes),
    )
