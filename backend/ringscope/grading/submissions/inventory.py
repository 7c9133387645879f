"""Track the files and students of a class that could not be matched with a grade."""

from collections.abc import Collection, Iterable, Iterator, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.grading.students.roll_call import call_roll
from ringscope.grading.students.roster import Roster
from ringscope.support.intake.trees import FileTree, Student, parent_of, upwards
from ringscope.support.phrasing import blank_unprintable, join_words, verb

#: Files that Windows may create in any folder. They are ignored.
_SYSTEM_FILES = ("thumbs.db", "desktop.ini")


class Inventory(msgspec.Struct, frozen=True):
    """Notes for staff from reading a class's submissions, such as stray files or missing work.

    Attributes:
        platforms: The learning platforms, such as Canvas, whose downloads were recognised. If this
            is empty, the students are named after their folders.
        unassigned: The files that belong to no student. A folder stands for all files in it.
        missing: The students on the roster who submitted nothing.
        unknown: The students who submitted work but could not be matched with the roster.
        left: The students who submitted work but have left the course, as their platform id is not
            on the roster. They are not listed in `unknown`.
        groups: The groups that submitted work, if the roster does not show their members.
    """

    platforms: Sequence[str] = ()
    unassigned: Sequence[str] = ()
    missing: Sequence[str] = ()
    unknown: Sequence[str] = ()
    left: Sequence[str] = ()
    groups: Sequence[str] = ()

    @classmethod
    def of(cls, tree: FileTree, rows: Collection[str]) -> "Inventory":
        """Return the inventory of the submitted files in `tree`.

        `rows` are the paths that belong to students. Files outside them are listed as unassigned,
        except for system files such as `Thumbs.db`.
        """
        platforms = list(dict.fromkeys(tree.downloads.values()))
        return cls(platforms, list(map(blank_unprintable, _unassigned_paths(tree, set(rows)))))

    def plus(self, other: "Inventory") -> "Inventory":
        """Merge the notes on two sets of submissions, dropping any comparison with a roster."""
        platforms = list(dict.fromkeys((*self.platforms, *other.platforms)))
        return Inventory(platforms, [*self.unassigned, *other.unassigned])

    def with_roster(
        self, roster: Roster | None, students: Iterable[Student]
    ) -> tuple["Inventory", dict[Student, Student]]:
        """Compare the `students` who submitted work with the class list `roster`, if there is one.

        Returns a pair. The first item is a copy of these notes that also lists who submitted
        nothing, and who is not on the roster. The second maps each student to the same student with
        the details from the roster.
        """
        if roster is None:
            return self, {student: student for student in students}
        known, missing, unknown, left, groups = call_roll(roster, students)
        missing = list(map(blank_unprintable, missing))
        return replace(self, missing=missing, unknown=unknown, left=left, groups=groups), known

    def without(self, settled: Collection[str]) -> "Inventory":
        """Return a copy with the names in `settled` removed from the list of `unknown` students."""
        return replace(self, unknown=[name for name in self.unknown if name not in settled])

    @property
    def is_notable(self) -> bool:
        """Whether the inventory is worth reporting, because at least one field is not empty."""
        return any(msgspec.structs.astuple(self))

    @property
    def staff_notes(self) -> list[str]:
        """Sentences for staff on how students were identified, and who is missing or has left."""
        notes = [
            (
                "Students are identified by folder and file names, because this does not look "
                "like a download from a known platform."
            )
        ]
        if self.platforms:
            notes = [f"The submissions were read as a download from {join_words(self.platforms)}."]
        if self.missing:
            notes.append(describe_missing(self.missing))
        if self.left:
            notes.append(
                "These students have a submission, but are no longer on the roster: "
                f"{'; '.join(self.left)}."
            )
        return notes

    @property
    def problems(self) -> list[str]:
        """Sentences about unassigned files and unknown students, which staff must resolve."""
        problems = []
        if count := len(self.unassigned):
            problems.append(
                f"{verb(count, 'This file or folder belongs', 'These files or folders belong')} "
                f"to no student: {'; '.join(self.unassigned)}. Move each one into its student's "
                "folder, or out of the submissions."
            )
        if self.unknown:
            problems.append(
                "These students are not on the roster, or are on it more than once: "
                f"{'; '.join(self.unknown)}. Add each student to the roster, rename the folder to "
                "the student's id, or enter `dropped` in the corrections."
            )
        if self.groups:
            problems.append(
                "These submissions are named after groups, but the roster has no groups: "
                f"{blank_unprintable('; '.join(self.groups))}. So only one member gets each grade. "
                "Use Canvas's export of the group set as the roster. A grade book keeps its groups."
            )
        return problems


def _unassigned_paths(tree: FileTree, rows: set[str]) -> Iterator[str]:
    """Yield the files and unopened archives that are not inside any of the paths in `rows`.

    If a folder contains none of `rows`, the folder is yielded instead of its files.
    """
    above_rows = {"", *(above for row in rows for above in upwards(parent_of(row)))}
    found = set()
    for path in (*tree.files, *tree.problems):
        if rows.isdisjoint(upwards(path)) and path.lower().rpartition("/")[2] not in _SYSTEM_FILES:
            found.add([above for above in upwards(path) if above not in above_rows][-1])
    for path in sorted(found):
        yield f"{path}/" if path in tree.folders and path not in tree.problems else path


def describe_missing(labels: Sequence[str]) -> str:
    """Return a sentence that names the enrolled students who have submitted nothing."""
    return f"These students are on the roster, but have no submission: {'; '.join(labels)}."
