"""Identify the attempts of each student, in the same way for logs and programs.

All attempts are graded, so that staff can be told if an earlier one was better. Afterwards,
`grading.books.counted_attempt` decides which one counts.
"""

from collections import defaultdict
from collections.abc import Callable, Hashable, Mapping, Sequence
from hashlib import sha256
from pathlib import Path

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.dbg_log.log_runs import MAX_RESTORED
from ringscope.grading.students.owners import separate_namesakes
from ringscope.grading.submissions.assignment import list_common_kinds
from ringscope.support.intake.files import UserFile, head_of
from ringscope.support.intake.trees import Student, parent_of


def identify_attempts(
    found: Sequence[tuple[Path, Student, object]],
) -> dict[tuple[Path, Student], Student]:
    """Map each (input path, student) to a `Student` that stands for this one attempt.

    `found` has the input path, the student and the assignment of each submission.

    A download for MP2 often contains MP1 too, but that is not a new attempt at MP1. So the `task`
    of a download becomes the last assignment that most of its students have submitted.
    """
    kinds: dict[object, dict[object, set[Assignment]]] = defaultdict(lambda: defaultdict(set))
    for origin, student, kind in found:
        kinds[_download_of(origin, student)][student.key].update(TESTS.keys() & {kind})
    tasks = {
        download: max(list_common_kinds(by_student.values()), default="")
        for download, by_student in kinds.items()
    }
    # A download with nothing to grade, such as one broken archive, goes with the other downloads.
    known = set(tasks.values()) - {""}
    only_task = known.pop() if len(known) == 1 else ""
    students = separate_namesakes(found)
    for (origin, student), renamed in students.items():
        if student.platform:
            task = tasks[_download_of(origin, student)] or only_task or student.task
            home = (origin / student.home).as_posix()
            students[origin, student] = renamed._replace(task=task, home=home)
    return students


def _download_of(origin: Path, student: Student) -> object:
    return student.platform, student.task or (origin, parent_of(student.home))


def drop_repeated[Work](
    works: Sequence[Work],
    describe: Callable[[Work], tuple[Student, Mapping[str, UserFile], object]],
) -> list[Work]:
    """Return `works` without the attempts that are in another download too, with the same files.

    `describe` returns the student from `identify_attempts`, the files, and what could not be read.
    """
    homes: dict[Hashable, dict[str, list[Work]]] = defaultdict(lambda: defaultdict(list))
    for work in works:
        student, *_ = describe(work)
        if student.platform:
            homes[student.key, student.task, student.attempt][student.home].append(work)
    repeated = set[int]()
    for copies in (copies for copies in homes.values() if len(copies) > 1):
        seen = []
        for home in sorted(copies):
            content = [(_digest(files), unread) for _, files, unread in map(describe, copies[home])]
            if content in seen:
                repeated.update(map(id, copies[home]))
            seen.append(content)
    return [work for work in works if id(work) not in repeated]


def _digest(files: Mapping[str, UserFile]) -> dict[str, tuple[int, bytes]]:
    return {
        path: (file.size, sha256(head_of(file, MAX_RESTORED)).digest())
        for path, file in files.items()
    }
