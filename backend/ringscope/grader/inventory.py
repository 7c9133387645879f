"""What became of the files and the people of a class, beside the rows of its grades."""

from collections.abc import Collection, Iterable, Iterator, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.intake import FileTree, Roster, Student, call_roll, parent_of, upwards
from ringscope.phrasing import blank_unprintable, join_words, verb

#: Files that Windows puts into any folder.
_OF_THE_SYSTEM = ("thumbs.db", "desktop.ini")


class Inventory(msgspec.Struct, frozen=True):
    """The account of a class.

    platforms: those whose downloads it was taken for; none: folders name the students.
    unassigned: files that belong to no row; a folder stands for all in it.
    missing: students of the roster who handed in nothing.
    unknown: those who handed in, and are not on the roster.
    left: those of them whom the platform's id shows to be nobody on it; they are not `unknown`.
    """

    platforms: Sequence[str] = ()
    unassigned: Sequence[str] = ()
    missing: Sequence[str] = ()
    unknown: Sequence[str] = ()
    left: Sequence[str] = ()

    @classmethod
    def of(cls, tree: FileTree, rows: Collection[str]) -> "Inventory":
        """Return the inventory of a tree in which the paths `rows` have a row."""
        platforms = [*dict.fromkeys(tree.downloads.values())]
        return cls(platforms, [*map(blank_unprintable, _outside(tree, {*rows}))])

    def plus(self, other: "Inventory") -> "Inventory":
        """Return the inventory of two parts of a class."""
        platforms = [*dict.fromkeys((*self.platforms, *other.platforms))]
        return Inventory(platforms, [*self.unassigned, *other.unassigned])

    def with_roster(
        self, roster: Roster | None, students: Iterable[Student]
    ) -> tuple["Inventory", dict[Student, Student]]:
        """Return it with the missing and the unknown, and the students as the roster has them."""
        if roster is None:
            return self, {one: one for one in students}
        known, missing, unknown, left = call_roll(roster, students)
        missing = [*map(blank_unprintable, missing)]
        return replace(self, missing=missing, unknown=unknown, left=left), known

    def without(self, settled: Collection[str]) -> "Inventory":
        """Return it without the people about whom staff have decided."""
        return replace(self, unknown=[one for one in self.unknown if one not in settled])

    @property
    def is_notable(self) -> bool:
        """Whether there is more to say than that folders name the students."""
        return any(msgspec.structs.astuple(self))

    @property
    def remarks(self) -> list[str]:
        """What was assumed, and who is missing, in sentences."""
        remarks = ["Folders and files name the students; no platform's download was recognised."]
        if self.platforms:
            remarks = [f"This was read as a download from {join_words(self.platforms)}."]
        if self.missing:
            remarks.append(f"On the roster, without a submission: {'; '.join(self.missing)}.")
        if self.left:
            remarks.append(f"Handed in, but no longer on the roster: {'; '.join(self.left)}.")
        return remarks

    @property
    def problems(self) -> list[str]:
        """What staff have to settle before the grades are complete, in sentences."""
        problems = []
        if count := len(self.unassigned):
            problems.append(
                f"Unassigned, since {verb(count, 'it belongs', 'they belong')} to no student: "
                f"{'; '.join(self.unassigned)}. Move each into its student's folder, or away."
            )
        if self.unknown:
            problems.append(
                f"Not on the roster, or more than once: {'; '.join(self.unknown)}. Add each to it, "
                "name the folder by the student's id, or enter `dropped` in the corrections."
            )
        return problems


def _outside(tree: FileTree, rows: set[str]) -> Iterator[str]:
    """Yield the files and closed archives outside of `rows`, or the folders that have only such."""
    above_rows = {"", *(above for row in rows for above in upwards(parent_of(row)))}
    found = set()
    for path in (*tree.files, *tree.problems):
        if rows.isdisjoint(upwards(path)) and path.lower().rpartition("/")[2] not in _OF_THE_SYSTEM:
            found.add([above for above in upwards(path) if above not in above_rows][-1])
    for path in sorted(found):
        yield f"{path}/" if path in tree.folders and path not in tree.problems else path
