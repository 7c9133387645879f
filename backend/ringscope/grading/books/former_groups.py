"""Put a grade in doubt if it comes from the work of a group that the student has since left.

A book keeps earlier work. Only staff know whether the student took part in it, or was a member by
mistake. Canvas needs no such rule, because its files get their owners from the newest roster.
"""

from collections import defaultdict
from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.students.roster import Roster
from ringscope.grading.students.tables import plain_key
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.support.intake.trees import Member, Student

type _Graded = Sequence[tuple[Student, GradedLogSet]]


class FormerGroups:
    """What the hand-ins in `graded` and the class's rosters show about changes of groups."""

    def __init__(self, graded: _Graded, roster: Roster | None) -> None:
        #: For the id of each Gradescope submission, its owners as the hand-ins have listed them.
        self._owners: dict[str, list[Student]] = defaultdict(list)
        for student, _ in graded:
            if student.platform == "Gradescope" and student.hand_ins:
                self._owners[student.attempt].append(student)
        self._former_groups: dict[str, set[str]] = defaultdict(set)
        if roster and roster.platform == "Moodle":
            groups = {student.id: plain_key(student.group) for student in roster.students}
            for entry in roster.earlier:
                group = plain_key(entry.group)
                if entry.platform == "Moodle" and group not in ("", groups.get(entry.id, group)):
                    self._former_groups[entry.id].add(group)

    def with_doubts(self, mark: PersonMark, attempts: _Graded) -> PersonMark:
        """Return `mark` with a doubt about counted work of a former group, among its `attempts`."""
        owners = {grade.path: student for student, grade in attempts}
        counted = {}
        for kind, work in mark.counted.items():
            owner = owners[work.path]
            reason = work.unclear_return
            if not reason and owner.platform == "Gradescope":
                reason = self._describe_removed_partner(mark.who, owner)
            elif not reason and owner.platform == "Moodle":
                reason = self._describe_former_group(owner)
            counted[kind] = replace(work, unclear_return=reason)
        return replace(mark, counted=counted)

    def _describe_removed_partner(self, who: Member, owner: Student) -> str:
        """Return a doubt if a later export lists the submission of `owner` without `who`, or "".

        The doubt stays if another export lists `who` again, because that may be the old one.
        """
        for other in self._owners[owner.attempt]:
            if who.key not in other.key and other.hand_ins[-1] > owner.hand_ins[0]:
                return f"hand-in {other.hand_ins[-1]} has the same submission without this student"
        return ""

    def _describe_former_group(self, owner: Student) -> str:
        """Return a doubt if the folder of `owner` names a group that the student left, or ""."""
        # Moodle names each member's folder like "Team A-Ann Lee". Both parts may have hyphens.
        parts = owner.name.split("-")
        prefixes = {plain_key("".join(parts[:count])) for count in range(1, len(parts))}
        if prefixes & self._former_groups[owner.id]:
            return "this is a group's work, but the roster no longer has the student in that group"
        return ""
