"""Tell staff what they should know about a class's grades, although it needs no decision."""

from collections.abc import Iterator, Mapping, Sequence

from ringscope.course.official import Assignment
from ringscope.grader.reports.final_grade import FinalGrade
from ringscope.grader.reports.person_mark import PersonMark
from ringscope.grader.reports.shared_logs import describe_shared_logs
from ringscope.intake import Member, label_of
from ringscope.phrasing import join_words

_FinalGrades = Mapping[Member, Mapping[Assignment | None, FinalGrade]]
_MAX_FILES_LISTED = 8


def list_remarks(
    marks: Sequence[PersonMark],
    final_grades: _FinalGrades,
    assignments: Sequence[Assignment],
    shared_logs: Sequence[Sequence[str]],
) -> list[str]:
    """Return notes about applied corrections, logs that may be copies, and unused work."""
    remarks = (
        f"{label_of(who)}{f', {kind.upper()}' if final.correction.assignment else ''}. "
        f"{final.notes[0]}"
        for who, grades in final_grades.items()
        for kind, final in grades.items()
        if kind and final.correction
    )
    warnings = (
        f"Warning: {label_of(mark.who)} has identical logs for different scenarios. They are "
        "graded, but one may be a copy."
        for mark in marks
        if mark.has_identical_logs
    )
    return [
        *dict.fromkeys(remarks),
        *warnings,
        *describe_shared_logs(shared_logs),
        *_describe_other_assignments(final_grades, assignments),
        *_describe_unused_work(marks, final_grades),
    ]


def _describe_other_assignments(
    final_grades: _FinalGrades, assignments: Sequence[Assignment]
) -> Iterator[str]:
    for kind in assignments if len(assignments) == 1 else ():
        if names := [label_of(who) for who, finals in final_grades.items() if kind not in finals]:
            yield (
                f"These students have no grade for {kind.upper()}, because their work looks "
                f"like the other assignment: {'; '.join(names)}. If that is wrong, use "
                f"--kind {kind}, name any logs after their scenarios, or enter a correction."
            )


def _describe_unused_work(marks: Sequence[PersonMark], final_grades: _FinalGrades) -> Iterator[str]:
    for mark in marks:
        for final in final_grades.get(mark.who, {}).values():
            work = mark.counted.get(final.source[1] or "")
            if work is None or final.earned is None or final.correction:
                continue
            if work.other:
                title = f", {final.kind.upper()}" if final.kind else ""
                yield f"{label_of(mark.who)}{title}. {work.other.describe(final.earned)}"
            if work.unused and final.earned < final.max:
                yield (
                    f"Warning: {label_of(mark.who)} has {final.earned} of {final.max} points, "
                    "and some of this student's own work was not used: "
                    f"{join_words(work.unused, _MAX_FILES_LISTED)}. If it should count, enter "
                    "a correction."
                )
