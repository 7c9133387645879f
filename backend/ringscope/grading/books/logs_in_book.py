"""Grade the students who submitted logs instead of a program."""

import shutil
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.grade import grade_log_set
from ringscope.grading.submissions.logs.log_sets import NO_LOGS, log_sets_among
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.discovery import is_whole_class
from ringscope.grading.submissions.programs.program_grade import ProgramGrade, Spread
from ringscope.grading.submissions.programs.saved_logs import log_path
from ringscope.grading.submissions.programs.submission import Submission
from ringscope.support.intake.files import UserFile
from ringscope.support.intake.trees import Student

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
    submitted_logs = _SubmittedLogs(submissions, options)
    may_count = _may_logs_count(logs, submitted_logs.is_class, options)
    for grade in grades:
        submission = by_name[grade.name]
        sets = submitted_logs.take(submission) if may_count else []
        if _has_unused_sources(grade, submission):
            # Every run leaves one log behind, which the student did not mean to submit.
            sets = [log_set for log_set in sets if len(log_set.logs) > 1]
        if not sets:
            yield grade
        elif logs is None:
            doubt = f"{grade.doubt}; {_UNDECIDED}" if grade.doubt else _UNDECIDED
            yield replace(grade, doubt=doubt)
        else:
            for log_set in sets:
                yield _grade_by_logs(grade, submission, log_set, options)


def _may_logs_count(choice: bool | None, is_class: bool, options: BatchOptions) -> bool:
    """Logs never count if staff have added tests. Only a class waits for the staff's `choice`."""
    if options.tests.test:
        return False
    return is_class if choice is None else choice


class _SubmittedLogs:
    """Finds the logs of the students who have submitted no program."""

    def __init__(self, submissions: Sequence[Submission], options: BatchOptions) -> None:
        self.is_class = is_whole_class(submissions)
        self._options = options
        self._with_program = {work.student for work in submissions if work.has_program}
        # The files of each attempt, from all of its folders.
        self._files: dict[Student, dict[str, UserFile]] = defaultdict(dict)
        for work in submissions:
            for path, file in work.files.items():
                self._files[work.student][f"{work.name}/{path}"] = file

    def take(self, submission: Submission) -> list[LogSet]:
        """Return the logs of the submission's attempt. Its other folders will get none."""
        if submission.student in self._with_program:
            return []
        only_kind = self._options.kind
        if not only_kind and self._options.skeleton:
            only_kind = submission.kind
        files = self._files.pop(submission.student, {})
        owner = submission.name if self.is_class else ""
        sets = []
        for log_set in log_sets_among(files, owner, only_kind):
            is_other_assignment = only_kind and log_set.kind not in (only_kind, None)
            if log_set.problem != NO_LOGS and not is_other_assignment:
                sets.append(log_set)
        return sets


def _has_unused_sources(grade: ProgramGrade, submission: Submission) -> bool:
    return any(use.is_own_work and use.path not in submission.home.unopened for use in grade.files)


def _save_logs(logs: LogSet, name: str, options: BatchOptions) -> None:
    """Copy submitted logs into the folder `options.logs`, if it is set.

    They are saved as if they came from the first run of the program `name`.
    """
    if options.logs is None:
        return
    for test, log in logs.logs.items():
        path = log_path(options.logs, name, test, 1)
        path.parent.mkdir(parents=True, exist_ok=True)
        with log.open() as source, path.open("wb") as kept:
            shutil.copyfileobj(source, kept)


def _merge_file_uses(
    as_program: Sequence[FileUse], as_logs: Sequence[FileUse], folder: str
) -> tuple[FileUse, ...]:
    """Give each file the role that it has among the logs, unless it is the student's own source."""
    log_uses = {use.path.removeprefix(f"{folder}/"): use for use in as_logs}
    merged = []
    for use in as_program:
        if use.path in log_uses and not use.is_own_work:
            merged.append(replace(log_uses[use.path], path=use.path))
        else:
            merged.append(use)
    return tuple(merged)


def _grade_by_logs(
    unbuilt: ProgramGrade, submission: Submission, logs: LogSet, options: BatchOptions
) -> ProgramGrade:
    graded = grade_log_set(logs, edition=options.edition)
    if graded.problem:
        return replace(unbuilt, kind=graded.kind or unbuilt.kind, doubt=graded.problem)
    _save_logs(logs.with_logs(graded.counted), unbuilt.name, options)
    points = graded.points
    doubt = unbuilt.doubt if _has_unused_sources(unbuilt, submission) else submission.doubt
    return replace(
        unbuilt,
        files=_merge_file_uses(unbuilt.files, graded.files, submission.name),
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
