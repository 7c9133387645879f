"""List everybody in a class, whether they submitted work or are only on the roster.

A correction or a folder may call a person by any name, id, login or email address. `ClassList`
finds the person by each of them.
"""

from collections.abc import Sequence
from functools import cached_property
from posixpath import basename
from typing import NamedTuple

from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.students.roll_call import RosterIndex, label_of
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.grading.submissions.inventory import Inventory


class Person(NamedTuple):
    """A person's mark and roster entry. The entry has no name if the person is not enrolled."""

    mark: PersonMark
    enrolled: Enrolled

    def list_roster_names(self) -> list[str]:
        """Return the names, ids and logins that only the roster may give this person."""
        entry = self.enrolled
        logins = [alias.partition("@")[0] for alias in entry.aliases]
        names = dict.fromkeys((entry.name, entry.id, label_of(entry), *entry.aliases, *logins))
        return [name for name in names if name]


class ClassList:
    """The people of a class.

    Attributes:
        people: The owners of `marks`, followed by the enrolled students without a submission.
    """

    def __init__(
        self, marks: Sequence[PersonMark], roster: Roster | None, inventory: Inventory
    ) -> None:
        self.people = _list_people(marks, roster or Roster(()), inventory)
        self._platform = roster.platform if roster else ""

    def find(self, name: str) -> list[PersonMark]:
        """Return the people with this name, id or login, or else this folder or email address."""
        indexes = (
            self._by_name.find_by_name(name)
            or self._by_folder.find_by_name(name)
            or self._by_name.find_by_email(name)
        )
        return [self.people[index].mark for index in indexes]

    def list_group(self, name: str) -> list[PersonMark]:
        """Return the members of the roster's group `name`, or [] if a student has that name."""
        if self._by_name.find_by_name(name):
            return []
        return [self.people[index].mark for index in self._by_name.group(name)]

    def list_enrolled_in_name(self, folder: str) -> list[PersonMark]:
        """Return the enrolled students whom the start or end of a folder's name identifies."""
        indexes = self._by_name.list_mentioned_in(folder)
        indexes += self._by_folder.list_mentioned_in(folder)
        mentioned = [self.people[index] for index in indexes]
        return [person.mark for person in mentioned if person.enrolled.name]

    def find_again(self, names: Sequence[str]) -> PersonMark | None:
        """Return the person who had the `names` and ids in an earlier grading, if that is clear."""
        ids = [name for name in names if name.isdecimal()]
        found = {}
        for name in names:
            marks = self._by_own_name.get(name, [])
            # A name that several students share, such as their group's, identifies nobody.
            if len(marks) == 1:
                [mark] = marks
                is_namesake = ids and mark.id.isdecimal() and mark.id not in ids
                if not is_namesake:
                    found[mark.who] = mark
        return found.popitem()[1] if len(found) == 1 else None

    def has_left(self, names: Sequence[str]) -> bool:
        """Return whether the platform's id among the earlier `names` shows that a person is gone.

        Without such an id, the person may only have been renamed.
        """
        has_id = bool(self._platform) and any(name.isdecimal() for name in names)
        return has_id and self._by_own_name.keys().isdisjoint(names)

    @cached_property
    def _by_own_name(self) -> dict[str, list[PersonMark]]:
        marks: dict[str, list[PersonMark]] = {}
        for mark, _ in self.people:
            for name in mark.names:
                marks.setdefault(name, []).append(mark)
        return marks

    @cached_property
    def _by_name(self) -> RosterIndex:
        entries = []
        for mark, enrolled in self.people:
            aliases = [mark.id, label_of(mark.who), label_of(enrolled), *enrolled.aliases]
            name = enrolled.name or mark.name
            entries.append(Enrolled(name, aliases=aliases, group=enrolled.group))
        return RosterIndex(Roster(entries))

    @cached_property
    def _by_folder(self) -> RosterIndex:
        entries = []
        for mark, _ in self.people:
            paths = [mark.name, *mark.folders, *mark.paths]
            entries.append(Enrolled("", aliases=[basename(path) for path in paths]))
        return RosterIndex(Roster(entries))


def _list_people(marks: Sequence[PersonMark], roster: Roster, inventory: Inventory) -> list[Person]:
    roster_index = RosterIndex(roster)
    not_enrolled = {*inventory.unknown, *inventory.left}
    people = []
    submitters = set()
    for mark in marks:
        indexes = roster_index.by_id(mark.who) or roster_index.find_indexes(mark.who)
        entries = [roster.students[index] for index in indexes]
        # A roster may list a student twice, for example in two sections.
        students = {(entry.name, entry.id) for entry in entries}
        if len(students) == 1 and label_of(mark.who) not in not_enrolled:
            people.append(Person(mark, entries[0]))
            submitters |= students
        else:
            people.append(Person(mark, Enrolled("")))
    for entry in roster.students:
        if (entry.name, entry.id) not in submitters:
            people.append(Person(PersonMark(entry.name, entry.id, roster.platform), entry))
    return people
