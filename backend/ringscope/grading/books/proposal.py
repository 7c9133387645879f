"""Propose the settings of an assignment from uploaded files, for staff to confirm.

In a shell, the command and its options say how to grade. A drop on the page does not. The proposal
uses the finders of both commands, and runs no student code.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Literal

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.earlier_grading import EarlierGrading
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.assignment import AssignmentSettings, list_common_kinds
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.logs.log_sets import NO_LOGS, uploaded_log_class
from ringscope.grading.submissions.programs.discovery import class_in
from ringscope.grading.submissions.programs.submission import (
    MAKEFILES,
    FoundClass,
    Skeleton,
    Submission,
)
from ringscope.support.intake.archives import ZipLimits
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import FileTree, uploaded_tree

#: With any skeleton, even this empty one, the finder accepts solutions without a Makefile.
_EMPTY_SKELETON: Skeleton = {None: {}}


class Proposal(msgspec.Struct, frozen=True):
    """The settings that an upload suggests, and the facts behind them.

    Attributes:
        is_class: Whether staff should confirm the settings. It is false for a student's own work.
        programs: The number of students who submitted a program.
        logs: The number of students who submitted any log, even one that a run left behind.
        needs_skeleton: Whether a program has no Makefile, so that only a skeleton can build it.
        classes: The stored classes that the upload may continue, newest first. The id of each has
            what its students submit.
    """

    settings: AssignmentSettings
    is_class: bool
    programs: int
    logs: int
    needs_skeleton: bool
    classes: Mapping[str, Literal["programs", "logs"]] = {}


def propose_settings(
    files: Mapping[str, Path],
    limits: ZipLimits | None = None,
    roster: Roster | None = None,
    classes: Mapping[str, MarkSheet] | None = None,
) -> Proposal:
    """Return the proposal for `files`, which maps each uploaded name to the stored file.

    `classes` are the uploader's stored classes, by their ids.

    Raises `IntakeError` for an unsafe or repeated name, or if the upload is one bad archive.
    """
    log_class = uploaded_log_class(files, None, limits, roster)
    logs = [log_set for log_set in log_class.sets if log_set.problem != NO_LOGS]
    found = max(
        _find_classes(uploaded_tree(files, limits), roster),
        key=_count_students_with_program,
        default=FoundClass([]),
    )
    programs = [work for work in found.submissions if work.has_program]
    with_program = _kinds_by_student(programs)
    with_logs = _kinds_by_student(logs)
    is_class = len(with_program) > 1 or log_class.inventory is not None
    if is_class:
        # Projects often contain logs, so logs prevail only if most of their owners have no program.
        is_by_logs = not programs or len(with_logs) > 2 * len(with_program)
    else:
        # A student who has named logs after their scenarios has saved them for grading.
        is_by_logs = not programs or any(map(_has_named_log, logs))
    kinds = list_common_kinds((with_logs if is_by_logs else with_program).values())
    submitted: Sequence[Submission | LogSet] = logs if is_by_logs else programs
    ungraded = ((work.student, GradedLogSet("", None)) for work in submitted)
    preview = MarkSheet.of_logs(ungraded, roster, StaffChoices(kinds))
    return Proposal(
        AssignmentSettings("logs" if is_by_logs else "programs", kinds),
        is_class,
        programs=len(with_program),
        logs=len(with_logs),
        needs_skeleton=any(map(_lacks_makefile, programs)),
        classes={
            grading: sheet.settings.work
            for grading, sheet in (classes or {}).items()
            if sheet.settings and _may_continue(preview, sheet)
        },
    )


def _may_continue(preview: MarkSheet, stored: MarkSheet) -> bool:
    is_other_assignment = set(preview.assignments).isdisjoint(stored.assignments)
    if not preview.marks or (preview.assignments and is_other_assignment):
        return False
    return EarlierGrading.of(stored).is_same_class(preview)


def _find_classes(tree: FileTree, roster: Roster | None) -> Iterator[FoundClass]:
    """Yield the submissions that are found without a skeleton, and then those found with one."""
    for skeleton in {}, _EMPTY_SKELETON:
        with suppress(IntakeError):  # There is no program.
            found = class_in(tree, Path("upload"), skeleton, None, "any", roster)
            yield found.with_roster(roster)


def _count_students_with_program(found: FoundClass) -> int:
    return len({work.student.key for work in found.submissions if work.has_program})


def _lacks_makefile(work: Submission) -> bool:
    return not work.is_node and work.files.keys().isdisjoint(MAKEFILES)


def _has_named_log(log_set: LogSet) -> bool:
    return any(log.rank for evidence in log_set.evidence.values() for log in evidence.logs)


def _kinds_by_student(submitted: Iterable[Submission | LogSet]) -> dict[object, set[Assignment]]:
    kinds: dict[object, set[Assignment]] = defaultdict(set)
    for work in submitted:
        kinds[work.student.key].update([work.kind] if work.kind else [])
    return kinds
