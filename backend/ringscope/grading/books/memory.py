"""What a class's earlier gradings have shown to staff, and have sent to their platform.

Each grading starts with the memory of the last one. A doubt that follows from the memory is a state
of the grades, so it stays until staff decide, however often a command is repeated.
"""

from collections.abc import Iterable, Mapping, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.corrections import CURRENT_WORK, Correction
from ringscope.grading.books.sent_grade import SentGrade
from ringscope.grading.submissions.work_digest import (
    NO_WORK,
    STAMP_PREFIX,
    UNKNOWN_WORK,
    split_result,
)


class SeenWork(msgspec.Struct, frozen=True, omit_defaults=True):
    """One student's results for one assignment, as staff have seen them.

    Attributes:
        digest: The result of the last grading. It is "" if an older release did not record it.
        corrected: For the points of each correction, the results that they are for.
        earlier: The other results that staff have seen, oldest first.
        stamps: The gradings that have shown `digest`.
    """

    digest: str = ""
    corrected: Mapping[str, Sequence[str]] = {}
    earlier: Sequence[str] = ()
    stamps: Sequence[str] = ()

    def list_accepted(self, correction: Correction, current: str, stamp: str = "") -> list[str]:
        """Return the results that `correction` is for.

        `current` is the student's result in the grading that is being made, which has `stamp`.
        """
        known = self.corrected.get(str(correction.points), ())
        stamps = [name for name in correction.work if name.startswith(STAMP_PREFIX)]
        named = [name for name in correction.work if name not in stamps]
        named = [current if name == CURRENT_WORK else name for name in named]
        seen = []
        if not known:
            if stamp in stamps:
                seen = [current]
            elif set(stamps) & set(self.stamps):
                seen = [self.digest]
            elif not correction.work:
                seen = self._guess_seen(correction, current)
        shown = [*known, *self.earlier, self.digest, current]
        accepted = [_add_points(name, shown) for name in (*known, *named, *seen)]
        return list(dict.fromkeys(accepted)) or [UNKNOWN_WORK]

    def _guess_seen(self, correction: Correction, current: str) -> list[str]:
        """Return the last result for a new row whose table does not show its author's grading.

        The result is empty if the row would lower a grade that has risen. The row may be a penalty
        for the new work, or an old appeal from a colleague, and only staff can tell.
        """
        _, last_points = split_result(self.digest)
        if last_points is None or (correction.given or 0) >= last_points:
            return [self.digest or current]
        for result in self.earlier:
            _, points = split_result(result)
            is_for_no_work = result == NO_WORK and not correction.given
            if is_for_no_work or (points is not None and points < last_points):
                return []
        return [self.digest]

    def update(self, current: str, *corrections: Correction | None, stamp: str = "") -> "SeenWork":
        """Return the state after the grading `stamp`, which has the `current` result."""
        corrected = dict(self.corrected)
        for correction in corrections:
            if correction and current:
                corrected[str(correction.points)] = self.list_accepted(correction, current, stamp)
        if _add_points(self.digest, [current]) in ("", current):
            return SeenWork(current, corrected, self.earlier, self.stamps)
        return SeenWork(current, corrected, _join(self.earlier, [self.digest]))

    def merge(self, newer: "SeenWork") -> "SeenWork":
        """Return what both records show. Where they disagree, `newer` counts."""
        stamps = _join(self.stamps, newer.stamps) if self.digest == newer.digest else newer.stamps
        return replace(newer, corrected={**self.corrected, **newer.corrected}, stamps=stamps)

    def with_points(self, result: str) -> "SeenWork":
        """Return a copy with `result` in place of its digest, which release 0.14 recorded alone."""
        corrected = {
            points: [_add_points(name, [result]) for name in names]
            for points, names in self.corrected.items()
        }
        return replace(self, digest=_add_points(self.digest, [result]), corrected=corrected)


def _add_points(name: str, results: Iterable[str]) -> str:
    """If `name` is only a digest, return the first of `results` that is for this work."""
    for result in results:
        digest, points = split_result(result)
        if digest == name and points is not None:
            return result
    return name


def _join(first: Sequence[str], second: Sequence[str]) -> list[str]:
    return list(dict.fromkeys((*first, *second)))


class GradingMemory(msgspec.Struct, frozen=True, omit_defaults=True):
    """The facts of earlier gradings that decide about corrections and exports.

    Attributes:
        seen: By the result of `name_work`, the work under each of a student's names and ids.
        sent: By a key for the platform's column, the grade under each student's id.
        columns: The heading of the Canvas column that each assignment went into.
        former_names: For a name, login or group in lower case, all names and ids of each student
            whom it has meant. A correction may still use it after the roster has changed.
    """

    seen: Mapping[str, Mapping[str, SeenWork]] = {}
    sent: Mapping[str, Mapping[str, SentGrade]] = {}
    columns: Mapping[Assignment, str] = {}
    former_names: Mapping[str, Sequence[Sequence[str]]] = {}

    def get_seen(self, work_name: str, names: Sequence[str]) -> SeenWork:
        """Return what staff have seen of the student with `names`, the most reliable name first."""
        if work_name not in self.seen:
            return SeenWork()
        students = self.seen[work_name]
        for name in names:
            if name in students:
                return students[name]
        return SeenWork(NO_WORK)

    def is_new_result(self, row: Correction) -> bool:
        """Return whether `row` names a result that no correction with its points has been for."""
        named = {name for name in row.work if not name.startswith(STAMP_PREFIX)}
        for students in self.seen.values():
            for work in students.values():
                named.difference_update(work.corrected.get(str(row.points), ()))
        return bool(named)

    def with_stamp(self, stamp: str) -> "GradingMemory":
        """Return a copy which records that the grading `stamp` shows each student's last result."""
        seen = {
            work_name: {
                name: replace(work, stamps=_join(work.stamps, [stamp]))
                for name, work in students.items()
            }
            for work_name, students in self.seen.items()
        }
        return replace(self, seen=seen)

    def merge(self, newer: "GradingMemory") -> "GradingMemory":
        """Return both memories in one. Where they disagree, `newer` counts."""
        seen = {work_name: dict(students) for work_name, students in self.seen.items()}
        for work_name, students in newer.seen.items():
            merged = seen.setdefault(work_name, {})
            for name, work in students.items():
                merged[name] = merged[name].merge(work) if name in merged else work
        sent = dict(self.sent)
        for column, grades in newer.sent.items():
            sent[column] = {**sent.get(column, {}), **grades}
        columns = {**self.columns, **newer.columns}
        return GradingMemory(seen, sent, columns, {**self.former_names, **newer.former_names})


def name_work(form: str, kind: Assignment) -> str:
    """Return the key of `GradingMemory.seen` for "programs" or "logs", whose digests differ."""
    return f"{form} {kind}"
