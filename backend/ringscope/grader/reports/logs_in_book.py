"""Grades the students of a class of programs who have handed in logs instead."""

import shutil
from collections.abc import Iterable, Iterator, Sequence
from posixpath import basename

from msgspec.structs import replace

from ringscope.grader.logs.grade import GradedLogSet, grade_log_set
from ringscope.grader.logs.log_sets import LogSet, log_sets_among
from ringscope.grader.programs.batch import BatchOptions, log_path
from ringscope.grader.programs.program_grade import ProgramGrade, Spread
from ringscope.grader.programs.submissions import MAKEFILES, SOLUTION, Submission
from ringscope.grader.reports.formats import capped

_BY_LOGS = "Graded by the logs that were handed in; no program was run."
_UNDECIDED = "there are logs, and no program; --logs counts the logs, and --no-logs does not"


def counting_logs(
    grades: Iterable[ProgramGrade],
    submissions: Sequence[Submission],
    options: BatchOptions,
    logs: bool | None = None,
) -> Iterator[ProgramGrade]:
    """Yield the grades, with those of their logs for students without any program.

    logs: whether they count.  Anybody can copy a log, so None counts them only in a class without
    a skeleton; with one, their grade is in doubt.  They never pass a course's own tests.
    """
    by_name = {one.name: one for one in submissions}
    with_program = {one.student for one in submissions if _has_program(one)}
    is_class = len({one.student for one in submissions}) > 1
    may_count = (is_class if logs is None else logs) and not options.tests.test
    for grade in grades:
        submission, sets = by_name[grade.name], []
        if may_count and submission.student not in with_program:
            found = log_sets_among(submission.files)
            only = options.kind or (submission.kind if options.skeleton else None)
            sets = [one for one in found if one.kind and only in (None, one.kind)]
        if sets and logs is None and options.skeleton:
            notes = *grade.notes, f"This grade is in doubt: {_UNDECIDED}."
            yield replace(grade, doubt=_UNDECIDED, notes=notes)
            continue
        graded = [(one, grade_log_set(one, edition=options.edition)) for one in sets]
        usable = [(one, result) for one, result in graded if not result.problem]
        for one, result in usable:
            _keep(one, grade.name, options)
            yield _of_logs(grade, result)
        if not usable:
            yield grade


def _has_program(submission: Submission) -> bool:
    sources = *MAKEFILES, *SOLUTION.values()
    return submission.is_node or any(basename(path) in sources for path in submission.files)


def _keep(logs: LogSet, name: str, options: BatchOptions) -> None:
    """Put the logs where those of a first run would be."""
    for test, log in logs.logs.items() if options.logs else ():
        assert options.logs is not None
        (path := log_path(options.logs, name, test, 1)).parent.mkdir(parents=True, exist_ok=True)
        with log.open() as source, path.open("wb") as kept:
            shutil.copyfileobj(source, kept)


def _of_logs(unbuilt: ProgramGrade, graded: GradedLogSet) -> ProgramGrade:
    points = capped(graded)
    return replace(
        unbuilt,
        kind=graded.kind,
        built=True,
        reason="",
        error="",
        compiler=(),
        passed=graded.full_marks,
        verdict="pass" if graded.full_marks else "fail",
        max=graded.section.max,
        total=Spread.of([points]),
        totals=(points,),
        counted_run=1,
        points=points,
        checks=tuple(graded.section.checks),
        notes=(_BY_LOGS, *unbuilt.notes, *graded.notes),
    )
