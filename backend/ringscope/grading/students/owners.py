"""Find out which student owns each file of a class, in the same way for logs and programs.

A wrong owner means a wrong grade, so the most reliable evidence is used first:

1. A learning platform has named the file (see `by_student`).
2. A folder is named after a student or a group on the roster.
3. The layout: a folder with `mp1` and `mp2` in it belongs to one student. A folder with `ann/mp1`
   and `bob/mp1` does not, because it has MP1 twice.

A student's folder includes its subfolders, whatever they are called.

If a group's folder has a subfolder with the name of a group member, the group's folder is listed as
unassigned.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from pathlib import Path
from posixpath import basename, commonpath

from ringscope.grading.students.folder_names import is_section, personal_part, without_extension
from ringscope.grading.students.roll_call import RosterIndex
from ringscope.support.intake.archives import ARCHIVE_ENDING
from ringscope.support.intake.trees import FileTree, Student, parent_of, upwards

#: Folders that tools create or use. They are never submissions.
_IGNORED = {"testcases", "__pycache__", "site-packages", "node_modules"}
_ASSIGNMENT = re.compile(r"(?i)mp[12]")
#: The start of a folder name for one part of a student's work, such as `mp1` or `test2`.
_PART = re.compile(r"(?i)mp[12](\b|_)|(test|run|part|case|scenario|log)s?[-_ ]?\d$")
_SOLUTION = re.compile(r"MP[12]Node\.(cpp|h)$")


def count_names(paths: Sequence[str]) -> int:
    """Count the different personal names among the entries just below the paths' common folder.

    For example, `class/ann/a.log` and `class/bob/b.log` give 2. Generic names are not counted.
    """
    common = commonpath(paths) if paths else ""
    depth = len(common.split("/")) if common else 0
    names = {name for path in paths for name in path.split("/")[depth : depth + 1]}
    return len({personal_part(name) for name in names if not _PART.match(name)} - {""})


def is_outside_tools(path: str) -> bool:
    """Return whether no part of a path is a tool's folder, such as `__pycache__`."""
    return _IGNORED.isdisjoint(path.split("/"))


def _personal_names(folders: Sequence[str], *, with_dates: bool = True) -> set[str]:
    return {personal_part(basename(folder), with_dates=with_dates) for folder in folders} - {""}


def _name_below(top: str, folder: str) -> str:
    """Return the path from `top` to `folder`, without extensions and parents such as `mp1`."""
    *parents, last = map(without_extension, folder[len(top) :].lstrip("/").split("/"))
    named_parents = [parent for parent in parents if not _ASSIGNMENT.fullmatch(parent)]
    return "/".join([*named_parents, last])


class Owners:
    """Finds the folder of each student in one input folder or archive.

    Args:
        tree: The files, as returned by `by_student`.
        work: The paths of everything that can be graded, such as programs or folders with logs.
        can_be_one_students: A function that returns whether several paths from `work` can belong to
            one student, because no part of the assignment occurs twice in them.
        origin: The folder or archive that the tree was read from.
        roster: The enrolled students. It may be empty.
    """

    def __init__(
        self,
        tree: FileTree,
        work: Collection[str],
        can_be_one_students: Callable[[Sequence[str]], bool],
        origin: Path,
        roster: RosterIndex,
    ) -> None:
        self._tree = tree
        self._work = work
        self._fits = can_be_one_students
        self._origin = origin
        self._roster = roster
        self._label = without_extension(origin.resolve().name)
        self._above_students = {
            ancestor for path in tree.students for ancestor in upwards(parent_of(path))
        }
        self._work_in: dict[str, list[str]] = defaultdict(list)
        for path in sorted(work):
            for folder in upwards(path):
                self._work_in[folder].append(path)
        self._children: dict[str, list[str]] = defaultdict(list)
        for path in sorted({*self._work_in, *filter(is_outside_tools, tree.folders)} - {""}):
            self._children[parent_of(path)].append(path)

    def find(self) -> dict[str, Student]:
        """Map the path of each submitted folder to the student who owns it.

        Files outside these folders have no owner.
        """
        names = {folder: name for folder, name in self._search("") if self._is_submission(folder)}
        if len(names) == 1:  # If the folder has a generic name such as `src`, try its parents.
            [folder] = names
            names[folder] = self._find_name_upwards(folder)
        # A Python node that is given as a single file lacks the other files in its folder, so it
        # does not count as the work of that folder's owner.
        is_node = self._origin.suffix == ".py"
        fallback = self._label if is_node else name_owner(self._origin, self._label, self._roster)
        return {
            folder: self._tree.students.get(folder) or Student(name or fallback, "", "")
            for folder, name in names.items()
        }

    def _find_name_upwards(self, folder: str) -> str:
        """Return the name of the nearest folder that is named after a person, or else ""."""
        for ancestor in upwards(folder):
            name = without_extension(basename(ancestor))
            if personal_part(name) or self._roster.find_by_name(name):
                return name
        return ""

    def _search(self, top: str) -> Iterator[tuple[str, str]]:
        """Yield (folder, student's name) for each possible submission at or below `top`."""
        children = self._children[top]
        is_named = top in self._tree.students or self._is_enrolled(top) or self._is_group(top)
        if is_named or self._work_in[top] == [top] or not children:
            yield top, without_extension(basename(top))
        elif len(children) == 1 and top not in self._work:
            for folder, name in self._search(children[0]):
                if _ASSIGNMENT.fullmatch(name):
                    yield top, basename(top)
                else:
                    yield folder, name
        elif self._is_student(top, is_top=True) and (
            top in self._work or self._has_single_owner(top)
        ):
            yield top, basename(top)
        else:
            if top in self._work:
                yield top, basename(top)
            for child in children:
                for folder in self._students_below(child):
                    yield folder, _name_below(top, folder)

    def _students_below(self, folder: str) -> Iterator[str]:
        if self._is_student(folder):
            yield folder
            return
        if folder in self._work:
            yield folder
        for child in self._children[folder]:
            yield from self._students_below(child)

    def _is_student(self, folder: str, is_top: bool = False) -> bool:
        if folder in self._tree.students or folder in self._above_students:
            return folder in self._tree.students
        if self._is_enrolled(folder) or self._is_group(folder):
            return True
        if self._find_other_students(folder):
            return False
        with_work = self._list_children_with_work(folder)
        has_section_name = is_section(self._name(folder))
        children = with_work or self._children[folder]
        names = _personal_names(children, with_dates=is_top or has_section_name)
        if names and has_section_name and not (is_top and with_work):
            return False
        if self._fits(self._work_in[folder]):
            return True
        return len(names) < 2 and all(map(self._is_student, with_work))

    def _list_children_with_work(self, folder: str) -> list[str]:
        return [child for child in self._children[folder] if self._work_in[child]]

    def _has_single_owner(self, top: str) -> bool:
        """Return whether the subfolders of `top` belong to one student, and not to several."""
        with_work = self._list_children_with_work(top)
        if len(with_work) == 1 and with_work == self._work_in[top]:
            return not self._has_other_students_beside(with_work[0], top)
        names = _personal_names(with_work)
        if not names:
            return True
        # Folders such as `test1` and `test2` are parts of one student's work. So are `mp1_ann` and
        # `mp2_ann`, but not `mp1_ann` and `mp2_bob`.
        folder_names = [basename(child) for child in with_work]
        if not all(_PART.match(name) for name in folder_names):
            return False
        return len(names) < 2 or not any(_ASSIGNMENT.match(name) for name in folder_names)

    def _has_other_students_beside(self, work: str, top: str) -> bool:
        """Return whether `top` seems to hold other submissions beside its only gradable `work`."""
        others = [child for child in self._children[top] if child != work]
        names = _personal_names([work])
        if names and _personal_names(others) - names:
            return True
        others += (path for path in self._tree.files if work not in upwards(path))
        return any(_SOLUTION.search(path) or ARCHIVE_ENDING.search(path) for path in others)

    def _is_submission(self, folder: str) -> bool:
        """Return whether a candidate folder is a student's submission, and not other material."""
        if folder in self._tree.students:
            return True
        others = len(self._find_other_students(folder))
        if (others > 1 and self._is_enrolled(folder)) or (others and self._is_group(folder)):
            return False  # The folder could also be a section, so staff have to decide.
        if self._work_in[folder] == self._work_in[""]:
            return True
        is_named = bool(personal_part(basename(folder))) or folder in self._tree.problems
        if self._tree.downloads:  # Next to a download, this may be work that was sent by email.
            return is_named and bool(self._work_in[folder]) and folder not in self._tree.files
        return bool(self._work_in[folder]) or (is_named and not is_section(basename(folder)))

    def _is_enrolled(self, folder: str) -> bool:
        """Return whether a folder is named after one student, perhaps as in `kv-store-ann`."""
        name = self._name(folder)
        others = len(self._find_other_students(folder))
        if folder in self._above_students:
            return False
        if len(self._roster.find_by_name(name)) == 1:
            return bool(folder) or others < 2  # The root folder may match a student by chance.
        return others < 2 and self._roster.is_mentioned_in(name)

    def _is_group(self, folder: str) -> bool:
        """Return whether `folder` holds the work of a group on the roster, and is named after it.

        A roster may also list whole sections of the class as groups. A section's folder does not
        count, because it has separate solutions from several students.
        """
        if folder in self._above_students or not self._roster.group(self._name(folder)):
            return False
        return len(self._find_other_students(folder)) < 2 or self._fits(self._work_in[folder])

    def _find_other_students(self, folder: str) -> set[int]:
        """Return the roster indexes of the students after whom subfolders of `folder` are named.

        A student after whom `folder` itself is named is left out.
        """
        found: set[int] = set()
        for child in self._children[folder]:
            if self._work_in[child] or not self._work_in[folder]:
                found.update(
                    self._roster.find_by_name(self._name(child)) or self._find_other_students(child)
                )
        return found.difference(self._roster.find_by_name(self._name(folder)))

    def _name(self, folder: str) -> str:
        return without_extension(basename(folder)) or self._label


def name_owner(origin: Path, name: str, roster: RosterIndex) -> str:
    """Guess which student owns the folder or file `origin`, such as `ann` for the path ann/mp2.

    `name` is the name of `origin` itself. It is returned if it looks like a person's name.
    Otherwise the two parent folders are looked up on the roster. For a folder called `mp1` or
    `mp2`, the parent's name is used even without a match.
    """
    if personal_part(name) or roster.find_by_name(name):
        return name
    if _ASSIGNMENT.fullmatch(name) and origin.is_dir():
        name = origin.resolve().parent.name
    for folder in origin.parents[:2]:
        if roster.find_by_name(folder.name):
            return folder.name
    return name


def separate_namesakes(
    found: Sequence[tuple[Path, Student, object]],
) -> dict[tuple[Path, Student], Student]:
    """Keep students with the same name apart when several folders or archives are graded together.

    If a name without an id occurs in two inputs, it may belong to two people. It then gets the
    input's path as a prefix.

    Args:
        found: An (input path, student, assignment) tuple for each submission. The assignment None
            matches any assignment.

    Returns:
        Maps each (input path, student) to that student, renamed if necessary.
    """
    origins = defaultdict(set)
    for origin, student, kind in found:
        origins[student, kind].add(origin)
    namesakes = {
        student
        for (student, _), inputs in origins.items()
        if len(inputs | origins.get((student, None), set())) > 1
    }

    def rename(origin: Path, student: Student) -> Student:
        folder = origin.parent if origin.name == student.name else origin
        is_unclear = student in namesakes and not student.id
        return student._replace(name=(folder / student.name).as_posix()) if is_unclear else student

    return {(origin, student): rename(origin, student) for origin, student, _ in found}
