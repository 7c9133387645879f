"""What a class's earlier gradings have shown to staff, and have sent to their platform.

Each grading starts with the memory of the last one. A doubt that follows from the memory is a state
of the grades, so it stays until staff decide, however often a command is repeated.
"""

from collections.abc import Mapping, Sequence

import msgspec

from ringscope.course.official import Assignment
from ringscope.grader._work_digest import NO_WORK
from ringscope.grader.reports._sent_grade import SentGrade
from ringscope.grader.reports.corrections import CURRENT_WORK, Correction


class SeenWork(msgspec.Struct, frozen=True, omit_defaults=True):
    """One student's work for one assignment, as staff have seen it.

    Attributes:
        digest: The work of the last grading. It is "" if an older release did not record it.
        corrected: For the points of each correction, the digests of the work that they are for.
    """

    digest: str = ""
    corrected: Mapping[str, Sequence[str]] = {}

    def list_accepted(self, correction: Correction, current: str) -> list[str]:
        """Return the digests of the work that `correction` is for, given the `current` work."""
        named = [current if digest == CURRENT_WORK else digest for digest in correction.work]
        if known := self.corrected.get(str(correction.points)):
            return list(dict.fromkeys((*known, *named)))
        # The row is new, so staff entered it while they looked at the last grading. If they have
        # only changed its points, it still names the work of the old points.
        is_edited = any(set(named) <= set(digests) for digests in self.corrected.values())
        if named and not is_edited:
            return named
        return list(dict.fromkeys((*named, self.digest or current)))

    def update(self, current: str, *corrections: Correction | None) -> "SeenWork":
        """Return the state after a grading of the `current` work, with its `corrections`."""
        corrected = dict(self.corrected)
        for correction in corrections:
            if correction and current:
                corrected[str(correction.points)] = self.list_accepted(correction, current)
        return SeenWork(current, corrected)


class GradingMemory(msgspec.Struct, frozen=True, omit_defaults=True):
    """The facts of earlier gradings that decide about corrections and exports.

    Attributes:
        seen: By the result of `name_work`, the work under each of a student's names and ids.
        sent: By a key for the platform's column, the grade under each student's id.
        columns: The heading of the Canvas column that each assignment went into.
    """

    seen: Mapping[str, Mapping[str, SeenWork]] = {}
    sent: Mapping[str, Mapping[str, SentGrade]] = {}
    columns: Mapping[Assignment, str] = {}

    def get_seen(self, work_name: str, names: Sequence[str]) -> SeenWork:
        """Return what staff have seen of the student with `names`, the most reliable name first."""
        if work_name not in self.seen:
            return SeenWork()
        students = self.seen[work_name]
        for name in names:
            if name in students:
                return students[name]
        return SeenWork(NO_WORK)

    def merge(self, newer: "GradingMemory") -> "GradingMemory":
        """Return both memories in one. Where they disagree, `newer` counts."""
        seen = {work_name: dict(students) for work_name, students in self.seen.items()}
        for work_name, students in newer.seen.items():
            merged = seen.setdefault(work_name, {})
            for name, work in students.items():
                older = merged.get(name, work)
                merged[name] = SeenWork(work.digest, {**older.corrected, **work.corrected})
        sent = dict(self.sent)
        for column, grades in newer.sent.items():
            sent[column] = {**sent.get(column, {}), **grades}
        return GradingMemory(seen, sent, {**self.columns, **newer.columns})


def name_work(form: str, kind: Assignment) -> str:
    """Return the key of `GradingMemory.seen` for "programs" or "logs", whose digests differ."""
    return f"{form} {kind}"
