"""Locate the programs in one folder or archive, and make a `Submission` of each."""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path
from posixpath import basename, commonpath

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.students.folder_names import is_section, personal_part, without_extension
from ringscope.grading.students.folders import by_student
from ringscope.grading.students.owners import Owners, is_outside_tools
from ringscope.grading.students.roll_call import RosterIndex
from ringscope.grading.submissions.assignment import Language
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.programs.node_files import NodeFiles
from ringscope.grading.submissions.programs.submission import (
    LIKE_A_SOLUTION,
    MAKEFILES,
    SOLUTION,
    Files,
    FoundClass,
    Skeleton,
    StudentFolder,
    Submission,
    assignment_of,
    files_found,
    with_unique_names,
)
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES
from ringscope.support.intake.archives import ARCHIVE_ENDING
from ringscope.support.intake.files import DiskFile
from ringscope.support.intake.trees import FileTree, Student, parent_of, upwards
from ringscope.support.phrasing import blank_unprintable, join_words

#: Matches the name of a folder that contains one assignment of a student.
_ASSIGNMENT = re.compile(r"mp[12]\b|mp[12]_", re.IGNORECASE)


class Layout:
    """Locates the students' programs in a file tree.

    A program is a Python node, or an outermost folder with a Makefile. If starter code is given as
    `skeleton`, the folder needs a file such as MP1Node.cpp instead of a Makefile. If `student` is
    given, all programs belong to that student.

    Attributes:
        programs: For each folder, the programs in it at any depth. The top folder is "".
    """

    def __init__(self, files: FileTree, skeleton: Skeleton, student: str | None) -> None:
        tree = by_student(files, keep_attempts=student is None)
        self.tree = tree
        self._skeleton = skeleton
        self._student = student
        self._paths = {id(file): path for path, file in tree.files.items()}
        self._above_students = {up for home in tree.students for up in upwards(parent_of(home))}
        #: For each folder, the files in it at any depth.
        self._files: dict[str, list[str]] = defaultdict(list)
        for path in tree.files:
            for folder in upwards(parent_of(path)):
                self._files[folder].append(path)
        paths = list(filter(is_outside_tools, tree.files))
        self._nodes = NodeFiles(tree, paths)
        #: For each folder, its direct subfolders and nodes.
        self._children: dict[str, list[str]] = defaultdict(list)
        for path in sorted(self._nodes.mains.union(filter(is_outside_tools, tree.folders))):
            self._children[parent_of(path)].append(path)
        self.programs: dict[str, list[str]] = defaultdict(list)
        for path in self._find_programs(paths):
            for folder in upwards(path):
                self.programs[folder].append(path)

    def files(self, path: str) -> Files:
        """Return all files below the folder `path`, by their paths relative to that folder."""
        return {_relative(name, path): self.tree.files[name] for name in self._files[path]}

    # --- Where the programs are -------------------------------------------------------------------

    def _find_programs(self, paths: Sequence[str]) -> list[str]:
        """Return the sorted paths of the nodes and of the programs' folders, given all files."""
        markers = SUBMITTED_FILES if self._skeleton else MAKEFILES
        marked = {parent_of(path) for path in paths if basename(path) in markers}
        folders = {folder for folder in marked if not self._nodes.is_only_python(folder)}
        candidates = self._nodes.mains | folders
        # A stray source file in a class's folder must not turn that folder into one submission.
        if self._student is None:
            candidates -= self._find_class_folders(candidates, paths)
        outermost = [
            path for path in candidates if len(candidates.intersection(upwards(path))) == 1
        ]
        return sorted(outermost)

    def _find_class_folders(self, candidates: set[str], paths: Sequence[str]) -> set[str]:
        with_solution = {parent_of(path) for path in paths if basename(path) in SOLUTION.values()}
        solved = candidates & (self._nodes.mains | with_solution)
        holding = {above for path in solved for above in upwards(path)}
        return {path for path in candidates if self._holds_students(path, path in solved, holding)}

    def _holds_students(self, folder: str, is_solved: bool, holding: set[str]) -> bool:
        """Return whether `folder` is a class's folder, with a subfolder for each student.

        Args:
            is_solved: Whether `folder` itself directly contains a solution.
            holding: All folders that contain a solution at any depth.
        """
        if not self.tree.students.keys().isdisjoint(upwards(folder)):
            return False
        if folder in self._above_students:
            return True
        children = [child for child in self._children[folder] if child in self.tree.folders]
        names = {child: personal_part(basename(child), with_dates=False) for child in children}
        solvers = {names[child] for child in children if child in holding} - {""}
        people = solvers if is_solved else set(names.values()) - {""}
        if not solvers or len(people) < 2:
            return False
        _, *above = upwards(folder)
        is_top = all(len(self._children[up]) == 1 for up in above)
        return is_top or is_section(basename(folder))

    # --- Whose they are ---------------------------------------------------------------------------

    def find_class(self, origin: Path, language: Language, roster: RosterIndex) -> FoundClass:
        """Return a submission for each program, and one for each student without a program.

        `origin` is the folder or archive that the file tree was read from.
        """
        if language == "auto" and self._skeleton:
            language = "cpp"
        owners = self._find_owners(origin, roster)
        label = without_extension(origin.resolve().name)
        found: list[Submission] = []
        for folder, owner in owners.items():
            student = owner._replace(
                name=blank_unprintable(owner.name), id=blank_unprintable(owner.id)
            )
            paths = self._list_programs(folder, language)
            submitted = [self._make_submission(path, origin, student, folder) for path in paths]
            home = self._read_home(folder, submitted, language, is_alone=len(owners) == 1)
            named = [work._replace(name=work.name or label, home=home) for work in submitted]
            accepted = _in_language(named, language)
            found += _for_skeleton(accepted, self._skeleton) if self._skeleton else accepted
        inventory = Inventory.of(self.tree, self._list_owned(list(owners), found))
        return FoundClass(with_unique_names(found), inventory)

    def _find_owners(self, origin: Path, roster: RosterIndex) -> Mapping[str, Student]:
        """Return the students, by the folder or file that each has submitted."""
        if self._student:
            return {"": Student(self._student, "", "")}
        owners = Owners(self.tree, self.programs[""], self._have_distinct_kinds, origin, roster)
        return owners.find()

    def _have_distinct_kinds(self, programs: Sequence[str]) -> bool:
        return len(set(map(self._likely_kind, programs))) == len(programs)

    def _likely_kind(self, program: str) -> str | None:
        if program in self.tree.files:
            return self._nodes.likely_kind(program)
        if kind := assignment_of(self.files(program)):
            return kind
        named = _ASSIGNMENT.match(basename(program))
        return named[0][:3].lower() if named else None

    def _list_programs(self, home: str, language: Language) -> list[str]:
        """Return the programs in a student's folder `home`, or that folder if there are none."""
        paths = self.programs[home] or [home]
        if language == "python":  # Also accept a node inside a folder of C++.
            return sorted({*paths, *self._nodes.mains.intersection(self._files[home])})
        return paths

    def _read_home(
        self, folder: str, found: Sequence[Submission], language: Language, *, is_alone: bool
    ) -> StudentFolder:
        """Collect the files of the student who owns `folder`, which has the programs `found`."""
        paths = list(self._files[folder])
        if is_alone:
            paths += self._list_owned([folder], found)
        for work in found:
            paths += [self._paths[id(file)] for file in work.files.values()]
        files = {path: self.tree.files[path] for path in paths if path in self.tree.files}
        folders = {parent_of(path) for path in files}
        if folder not in files:
            folders.add(folder)
        top = commonpath(list(folders))
        unopened = {
            _relative(path, top) or basename(path): why
            for path, why in self.tree.problems.items()
            if folder in upwards(path)
        }
        files = {_relative(path, top): file for path, file in files.items()}
        return StudentFolder(files, unopened, language, is_named=bool(self._student))

    def _list_owned(self, homes: Sequence[str], found: Sequence[Submission]) -> list[str]:
        """Return the paths that belong to some student, and so are not reported as unassigned.

        `homes` has each student's folder or file. The result adds the files of the Python nodes in
        `found`. For a single student, it also adds stray files that do not look like another
        person's work.
        """
        used = {id(file) for work in found if work.is_node for file in work.files.values()}
        owned = list(homes)
        owned += [path for path, file in self.tree.files.items() if id(file) in used]
        if len(homes) == 1 and not self.tree.downloads:
            owned += self._list_stray_files(homes[0])
        return owned

    def _list_stray_files(self, home: str) -> list[str]:
        folder = parent_of(home) if home in self.tree.files else home
        is_named = bool(personal_part(basename(folder)))
        paths = []
        for path in self.tree.files:
            if LIKE_A_SOLUTION.search(basename(path)):
                continue
            is_outside = folder not in upwards(path)
            names_another_person = is_outside and is_named and personal_part(Path(path).stem)
            if not names_another_person:
                paths.append(path)
        return paths

    # --- One submission ---------------------------------------------------------------------------

    def _make_submission(self, path: str, origin: Path, student: Student, home: str) -> Submission:
        """Create the `Submission` for the program at `path`, within the student's folder `home`."""
        shown = self._find_shown_path(path, origin)
        is_node = path in self.tree.files
        notes = self.tree.notes_on(path)
        if is_node:
            files: Files = self._nodes.files(path, home)
            notes = notes + self._nodes.notes(path)
        else:
            files = self.files(path)
        unread = self._describe_unopened(path, files, home)
        # Only staff who grade several students need a doubt. A student sees the failed build.
        if not self._student and len(self.programs[""]) > len(self.programs[home]):
            unread += _describe_outside_links(files)
        return Submission(
            name=without_extension(shown),
            folder=origin if origin.name == path and origin.is_file() else origin / shown,
            student=student,
            files=files,
            kind=None if is_node else assignment_of(files),
            is_node=is_node,
            notes=tuple(map(blank_unprintable, notes)),
            problem="" if self.programs[path] else "; ".join(unread),
            doubt=blank_unprintable("; ".join(unread)),
        )

    def _find_shown_path(self, program: str, origin: Path) -> str:
        """Return the innermost archive that holds only this program, or else its own path."""
        for folder in upwards(program):
            is_archive = ARCHIVE_ENDING.search(folder or origin.name)
            if is_archive and self.programs[folder] == [program]:
                return folder
        return program

    def _describe_unopened(self, program: str, files: Files, home: str) -> list[str]:
        """Describe the unopened archives in `home` that may hold work for this program."""
        is_project = files.keys() & SOLUTION.values() and files.keys() & MAKEFILES
        lines = []
        for archive, why in self.tree.problems.items():
            if home not in upwards(archive):
                continue
            # An archive inside a complete project is not treated as another submission.
            is_in_project = is_project and program in upwards(archive)
            if basename(archive) in SUBMITTED_FILES or not is_in_project:
                lines.append(f"{basename(archive)} was not opened: {why}")
        return lines


def _relative(path: str, folder: str) -> str:
    return path[len(folder) :].lstrip("/")


def _describe_outside_links(files: Files) -> list[str]:
    lines = []
    for name in SUBMITTED_FILES:
        file = files.get(name)
        if isinstance(file, DiskFile) and file.is_outside:
            lines.append(
                f"{name} is a link to a file outside the folder; replace the link with its target"
            )
    return lines


def _in_language(submitted: Sequence[Submission], language: Language) -> list[Submission]:
    """Filter one student's submissions, keeping those in the `language` that the course accepts.

    If none is left, return the first submission with its `problem` set to the reason.
    """
    if language in ("auto", "any"):
        return list(submitted)
    wants_nodes = language == "python"
    accepted = [work for work in submitted if work.is_node == wants_nodes]
    if len(accepted) == len(submitted):
        return accepted
    wanted = "Python nodes" if wants_nodes else "C++ programs"
    if accepted:
        left_out = join_words(work.name for work in submitted if work not in accepted)
        note = f"Not graded, because the course accepts only {wanted}: {left_out}."
        return [work._replace(notes=(*work.notes, note)) for work in accepted]
    files = {path: file for work in submitted for path, file in work.files.items()}
    problem = submitted[0].problem or f"the course accepts only {wanted}; {files_found(files)}"
    return [submitted[0]._replace(problem=problem)]


def _for_skeleton(submitted: Sequence[Submission], skeleton: Skeleton) -> list[Submission]:
    """Keep one student's submissions for the assignments whose starter code is in `skeleton`.

    A folder with MP1Node.cpp and MP2Node.cpp may be used twice. If nothing matches, all are kept.
    """
    first_kind = next(iter(skeleton))
    node_kind = first_kind if len(skeleton) == 1 else None
    found = [work._replace(kind=node_kind) for work in submitted if work.is_node]
    for kind in TESTS:
        if kind in skeleton:
            found += _for_assignment(submitted, kind, skeleton)
    if found:
        return found
    return [work._replace(kind=first_kind or work.kind) for work in submitted]


def _for_assignment(
    submitted: Sequence[Submission], kind: Assignment, skeleton: Skeleton
) -> list[Submission]:
    """Return the programs for the assignment `kind`, or else those that contain its solution."""
    with_solution = [work for work in submitted if SOLUTION[kind] in work.files]
    if exact := [work for work in with_solution if work.kind == kind]:
        return exact
    found = []
    for work in with_solution:
        # The folder needs a second name if it is graded for its own assignment too.
        name = f"{work.name}/{kind}" if work.kind in skeleton else work.name
        found.append(work._replace(kind=kind, name=name))
    return found
