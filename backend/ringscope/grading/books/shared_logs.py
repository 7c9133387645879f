"""Find the students of a class who have submitted identical logs."""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from ringscope.grading.students.roll_call import label_of
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.support.intake.trees import Student
from ringscope.support.phrasing import join_words

_MAX_NAMES = 10


def find_shared_logs(graded: Iterable[tuple[Student, GradedLogSet]]) -> list[tuple[str, ...]]:
    """Return the names in each set of students who have a graded log in common."""
    owners: dict[str, list[Student]] = defaultdict(list)
    for student, grade in graded:
        for digest in grade.digests:
            owners[digest].append(student)
    shared = set()
    for students in owners.values():
        # It is no copy if one person took part in all of these submissions.
        in_all = set.intersection(*(set(student.key) for student in students))
        if not in_all:
            names = {label_of(who) for student in students for who in student.people}
            shared.add(tuple(sorted(names)))
    return sorted(shared)


def describe_shared_logs(shared: Sequence[Sequence[str]]) -> list[str]:
    """Return a single note on the result of `find_shared_logs`, or none if that is empty."""
    names = "; ".join(join_words(students, _MAX_NAMES) for students in shared)
    note = f"These students have submitted an identical log, which may be a copy: {names}."
    return [note] if shared else []
