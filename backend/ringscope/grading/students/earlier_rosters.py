"""Complete a new roster with the groups and the former names from a class's earlier rosters.

Staff export the roster before each grading, but Canvas exports groups and grades in separate files.
The work in a grade book must keep its owners, whichever of these files came last.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.grading.students.roll_call import RosterIndex
from ringscope.grading.students.roster import EarlierEntry, Roster


def list_entries(roster: Roster | None) -> list[EarlierEntry]:
    """Return what `roster` and the rosters before it say about each student, newest first."""
    if roster is None:
        return []
    entries = [
        EarlierEntry(student.name, student.id, roster.platform, student.group)
        for student in roster.students
    ]
    return list(dict.fromkeys((*entries, *roster.earlier)))


def with_earlier(roster: Roster, entries: Sequence[EarlierEntry]) -> Roster:
    """Return `roster` with the earlier `entries`, and with their groups unless it has its own."""
    roster = replace(roster, earlier=entries)
    if any(student.group for student in roster.students):
        return roster
    roster_index = RosterIndex(roster)
    groups: dict[int, str] = {}
    for entry in entries:
        # If an id is gone, a student with the same name may be another person.
        if entry.id:
            indexes = roster_index.by_id(entry.who)
        else:
            indexes = roster_index.find_by_name(entry.name)
        if len(indexes) == 1:
            groups.setdefault(indexes[0], entry.group)
    students = [
        replace(student, group=groups.get(index, ""))
        for index, student in enumerate(roster.students)
    ]
    return replace(roster, students=students)
