"""Find the programs of a class in folders and archives, and determine who submitted each.

An input may be one submission, a folder of submissions, or a download from a learning platform.
`find_class` is the entry point. `_Layout` locates the programs in one input, and `Owners` assigns
them to students.
"""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path
from posixpath import basename, commonpath
from typing import NamedTuple

from ringscope.course.official import TESTS, Assignment
from ringscope.grader.assignment import Language as Language
from ringscope.grader.attempts import drop_repeated, identify_attempts
from ringscope.grader.inventory import Inventory
from ringscope.grader.programs.node_files import NodeFiles
from ringscope.intake import (
    DiskFile,
    FileTree,
    IntakeError,
    Roster,
    RosterIndex,
    Student,
    UserFile,
    by_student,
    read_roster,
)
from ringscope.intake.archives import ARCHIVE_ENDING
from ringscope.intake.folder_names import is_section, personal_part, without_extension
from ringscope.intake.owners import Owners, is_outside_tools
from ringscope.intake.students import group_inputs, open_input
from ringscope.intake.trees import parent_of, upwards
from ringscope.nodes.cpp.hand_in import SUBMITTED_FILES as SUBMITTED_FILES
from ringscope.phrasing import blank_unprintable, join_words

#: Files by their relative paths.
Files = Mapping[str, UserFile]
#: The original files that a course gives to students, by assignment. The key is None if the
#: assignment cannot be determined from the files.
Skeleton = Mapping[Assignment | None, Files]

#: The file that contains the student's solution for each assignment.
SOLUTION: Mapping[Assignment, str] = {"mp1": "MP1Node.cpp", "mp2": "MP2Node.cpp"}
MAKEFILES = ("GNUmakefile", "makefile", "Makefile")
#: The name of the subfolder that marks a folder as a grade book.
BOOK_STATE = ".ringscope-book"
#: Matches the name of a folder that contains one assignment of a student.
_ASSIGNMENT = re.compile(r"mp[12]\b|mp[12]_", re.IGNORECASE)
_LIKE_A_SOLUTION = re.compile(r"mp[12]node", re.IGNORECASE)
#: The maximum number of files that a message lists.
_MAX_FILES_LISTED = 8


class StudentFolder(NamedTuple):
    """Everything that a student submitted, whether or not it is part of a program.

    Attributes:
        unopened: Why an archive could not be opened, by its path.
        language: The accepted language. "auto" means that staff have not decided.
        is_named: Whether the command named the student, as an autograder does.
    """

    files: Mapping[str, UserFile] = {}
    unopened: Mapping[str, str] = {}
    language: Language = "any"
    is_named: bool = False

    def is_accepted(self, language: str) -> bool:
        """Return whether a program in `language`, "cpp" or "python", would be graded."""
        return self.language in ("auto", "any", language)


class Submission(NamedTuple):
    """The files that a student submitted for one assignment.

    Attributes:
        name: A name that is unique within the batch.
        folder: The location of the files, for messages. Archives are shown like folders.
        kind: The assignment, or None if neither the files nor the skeleton determine it.
        is_node: Whether this is a Python node. If so, the first of `files` defines the node.
        problem: Why the submission cannot be built, or "" if no reason is known yet.
        lent: The files that come from the staff. No report may quote them.
        doubt: Why the student may deserve more points than these files earn, such as an archive
            that cannot be opened.
        home: The student's whole folder. The programs in one folder share this object.
        digest: Identifies the work by its content, or "" if that has not been computed.
    """

    name: str
    folder: Path
    student: Student
    files: Files
    kind: Assignment | None = None
    is_node: bool = False
    notes: tuple[str, ...] = ()
    problem: str = ""
    lent: tuple[str, ...] = ()
    doubt: str = ""
    home: StudentFolder = StudentFolder()
    digest: str = ""


class FoundClass(NamedTuple):
    """The submissions that were found for one or more students.

    `inventory` lists the files and people that could not be matched with a submission or student.
    """

    submissions: list[Submission]
    inventory: Inventory = Inventory()
    roster: Roster | None = None

    @property
    def students(self) -> int:
        """The number of students who submitted work. A group counts as one."""
        return len({work.student[:2] for work in self.submissions})

    def with_roster(self, roster: Roster | None) -> "FoundClass":
        """Return a copy in which the students are matched with `roster`.

        The inventory of the copy lists the students who are missing or not on the roster.
        """
        handed_in = (work.student for work in self.submissions)
        inventory, known = self.inventory.with_roster(roster, handed_in)
        submissions = [work._replace(student=known[work.student]) for work in self.submissions]
        return FoundClass(submissions, inventory, roster)


def find_class(
    folders: Sequence[Path],
    skeleton: Path | None,
    student: str | None = None,
    language: Language = "auto",
    roster: Path | None = None,
) -> FoundClass:
    """Find the submissions in `folders`, and the student who submitted each.

    A student whose folder has nothing to build still gets a `Submission`.

    Args:
        folders: Folders or archives, each with one submission or with those of a class.
        skeleton: The assignment's original files, for submissions that do not include them.
        student: The student who submitted everything. If given, even an empty folder counts.
        language: Which kinds of submission the course accepts.
        roster: The table of the enrolled students.

    Raises:
        IntakeError: The skeleton or the roster is invalid, or no folder has a submission.
    """
    found = find_unmatched_class(folders, skeleton, student, language, roster)
    return found.with_roster(found.roster)


def find_unmatched_class(
    folders: Sequence[Path],
    skeleton: Path | None,
    student: str | None,
    language: Language,
    roster: Path | None,
) -> FoundClass:
    """Like `find_class`, but leave it to the caller to match the students with the roster."""
    given, enrolled = read_skeleton(skeleton), read_roster(roster) if roster else None
    index, tables = RosterIndex(enrolled), [roster] if roster else []
    found, inventory, errors = list[tuple[Path, Submission]](), Inventory(), list[IntakeError]()
    inputs = group_inputs(folders, tables)
    for folder, only in inputs.items():
        try:
            layout = _Layout(_open(folder, only, tables), given, student)
            here = layout.find_class(folder, language, index)
            if not (student or layout.programs[""] or _is_one_archive(folder, here)):
                errors.append(_refuse_empty(folder, given))
        except IntakeError as error:
            # A stray file or folder can be an input if the user writes `class/*`.
            here = FoundClass([], Inventory(unassigned=[folder.name]))
            # This is one student's broken archive, which must not stop the grading of the others.
            if ARCHIVE_ENDING.search(folder.name):
                name, why = without_extension(folder.name), str(error)
                who = Student(student or name, "", "")
                home = StudentFolder(unopened={folder.name: why})
                here = FoundClass(
                    [Submission(name, folder, who, {}, problem=why, doubt=why, home=home)]
                )
            else:
                errors.append(error)
        found += ((folder, submission) for submission in here.submissions)
        inventory = inventory.plus(here.inventory)
    if len(errors) == len(inputs):
        raise (
            errors[0]
            if errors
            else IntakeError("you passed only the roster; pass the submissions too")
        )
    return _reconcile(
        [(Path() if student else at, work) for at, work in found], inventory, enrolled
    )


def _reconcile(
    found: Sequence[tuple[Path, Submission]], inventory: Inventory, roster: Roster | None
) -> FoundClass:
    # With a skeleton, `work.kind` is the assignment that staff want, whatever was submitted.
    kinds = [
        (at, work.student, "node" if work.is_node else assignment_of(work.files))
        if work.student.platform
        else (at, work.student, work.kind or ("node" if work.is_node else None))
        for at, work in found
    ]
    students = identify_attempts(kinds)
    submissions = [work._replace(student=students[at, work.student]) for at, work in found]
    submissions = drop_repeated(submissions, lambda work: (work.student, work.files, work.doubt))
    return FoundClass(_with_unique_names(submissions), inventory, roster)


def is_whole_class(submissions: Sequence[Submission]) -> bool:
    """Return whether staff are grading: there are several students, a download or a roster."""
    students = {work.student for work in submissions}
    return len(students) > 1 or any(student.platform or student.members for student in students)


def _is_one_archive(path: Path, found: FoundClass) -> bool:
    return found.students == 1 and ARCHIVE_ENDING.search(path.name) is not None


def find_submissions(
    folders: Sequence[Path], skeleton: Path | None, student: str | None = None
) -> list[Submission]:
    """Return only the list of submissions that `find_class` finds in `folders`."""
    return find_class(folders, skeleton, student).submissions


def read_skeleton(path: Path | None) -> Skeleton:
    """Read the assignment's original files from a folder or archive.

    There may be a subfolder for each assignment. The result is empty if `path` is None. Raises
    `IntakeError` if there is no Makefile, or if several folders are for the same assignment.
    """
    if path is None:
        return {}
    layout = _Layout(_open(path), {}, "the staff")
    found = [
        layout.files(program) for program in layout.programs[""] if program not in layout.tree.files
    ]
    skeleton = {assignment_of(files): files for files in found}
    if not found or len(skeleton) < len(found):
        problem = "several folders for one assignment" if found else "no Makefile"
        raise IntakeError(
            f"{path}: has {problem}; pass the assignment's original folder to --skeleton"
        )
    return skeleton


def submissions_in(
    tree: FileTree, origin: Path, skeleton: Skeleton, student: str | None = None
) -> list[Submission]:
    """Return the students' submissions in `tree`, the files read from the path `origin`."""
    return class_in(tree, origin, skeleton, student).submissions


def class_in(
    tree: FileTree,
    origin: Path,
    skeleton: Skeleton,
    student: str | None = None,
    language: Language = "auto",
    roster: Roster | None = None,
) -> FoundClass:
    """Find all submissions in `tree`, and the student who submitted each.

    `tree` holds the files that were read from the path `origin`. The other arguments mean the same
    as in `find_class`.
    """
    layout = _Layout(tree, skeleton, student)
    if student is None and not layout.programs[""]:
        raise _refuse_empty(origin, skeleton)
    submissions, inventory, _ = layout.find_class(origin, language, RosterIndex(roster))
    found = _reconcile([(origin, submission) for submission in submissions], inventory, roster)
    return found.with_roster(roster)


def _refuse_empty(origin: Path, skeleton: Skeleton) -> IntakeError:
    hint = "" if skeleton else " (--skeleton adds the assignment's own files)"
    return IntakeError(
        f"{origin}: cannot find {'an MP1Node.cpp or MP2Node.cpp' if skeleton else 'a Makefile'} "
        "or a Python node here or in any subfolder; pass a submission's folder, or a folder of "
        f"submissions{hint}; for a class that submits only logs, use `ringscope grade-log`"
    )


def files_found(files: Files) -> str:
    """Return a phrase that lists `files` for an error message, such as "found: a.cpp and b.h"."""
    if not files:
        return "no file was found"
    names = sorted(files, key=lambda path: (not _LIKE_A_SOLUTION.search(path), path))
    return blank_unprintable(f"found: {join_words(names, _MAX_FILES_LISTED)}")


def _in_language(submitted: Sequence[Submission], language: Language) -> list[Submission]:
    """Filter one student's submissions, keeping those in the `language` that the course accepts.

    If none is left, return the first submission with its `problem` set to the reason.
    """
    accepted = [
        work
        for work in submitted
        if language in ("auto", "any") or work.is_node == (language == "python")
    ]
    if len(accepted) == len(submitted):
        return accepted
    wanted = "Python nodes" if language == "python" else "C++ programs"
    if accepted:
        left_out = join_words(work.name for work in submitted if work not in accepted)
        note = f"Not graded, because the course accepts only {wanted}: {left_out}."
        return [work._replace(notes=(*work.notes, note)) for work in accepted]
    files = {path: file for work in submitted for path, file in work.files.items()}
    problem = submitted[0].problem or f"the course accepts only {wanted}; {files_found(files)}"
    return [submitted[0]._replace(problem=problem)]


def _with_unique_names(found: Sequence[Submission]) -> list[Submission]:
    taken: set[str] = set()
    return [work._replace(name=unique_name(work.name, taken)) for work in found]


def assignment_of(files: Files) -> Assignment | None:
    """Infer a program's assignment from the names of its source files or its scenario files.

    Source files take precedence. Returns None if the names do not determine the assignment.
    """
    for kind in reversed([*SOLUTION]):
        if SOLUTION[kind] in files or SOLUTION[kind].replace(".cpp", ".h") in files:
            return kind
    kinds = [
        kind
        for kind, tests in TESTS.items()
        if any(f"testcases/{name}.conf" in files for name in tests)
    ]
    return kinds[0] if len(kinds) == 1 else None


def unique_name(name: str, taken: set[str]) -> str:
    """Return `name`, with a suffix such as "-2" if it is in `taken`, ignoring case.

    The case-folded result is added to `taken`.
    """
    free, number = name, 1
    while free.casefold() in taken:
        number += 1
        free = f"{name}-{number}"
    taken.add(free.casefold())
    return free


class _Layout:
    """Locates the students' programs in a file tree.

    A program is a Python node, or an outermost folder with a Makefile. If starter code is given as
    `skeleton`, the folder needs a file such as MP1Node.cpp instead of a Makefile. If `student` is
    given, all programs belong to that student.
    """

    def __init__(self, files: FileTree, skeleton: Skeleton, student: str | None) -> None:
        self.tree = tree = by_student(files, keep_attempts=student is None)
        self._skeleton, self._student = skeleton, student
        self._paths = {id(file): path for path, file in tree.files.items()}
        markers = SUBMITTED_FILES if skeleton else MAKEFILES
        #: For each folder, the programs in it at any depth. `_files` lists its files in the same
        #: way, and `_children` lists its direct subfolders and nodes.
        self.programs: dict[str, list[str]] = defaultdict(list)
        self._files: dict[str, list[str]] = defaultdict(list)
        self._children: dict[str, list[str]] = defaultdict(list)
        self._above_students = {up for home in tree.students for up in upwards(parent_of(home))}
        for path in tree.files:
            for folder in upwards(parent_of(path)):
                self._files[folder].append(path)
        paths = list(filter(is_outside_tools, tree.files))
        self._nodes = NodeFiles(tree, paths)
        nodes = self._nodes.mains
        marked = {parent_of(path) for path in paths if basename(path) in markers}
        marked = nodes | {folder for folder in marked if not self._nodes.is_only_python(folder)}
        for path in sorted(nodes.union(filter(is_outside_tools, tree.folders))):
            self._children[parent_of(path)].append(path)
        solving = nodes | {path for path in paths if basename(path) in SOLUTION.values()}
        solved = marked & {path if path in nodes else parent_of(path) for path in solving}
        # A stray source file in a class's folder must not turn that folder into one submission.
        if student is None:
            holding = {above for path in solved for above in upwards(path)}
            marked -= {
                path for path in marked if self._holds_students(path, path in solved, holding)
            }
        for path in sorted(marked):
            if len(marked.intersection(upwards(path))) == 1:
                for folder in upwards(path):
                    self.programs[folder].append(path)

    def _holds_students(self, folder: str, is_solved: bool, holding: set[str]) -> bool:
        """Return whether `folder` is a class's folder, with a subfolder for each student.

        Args:
            is_solved: Whether `folder` itself directly contains a solution.
            holding: All folders that contain a solution at any depth.
        """
        if not self.tree.students.keys().isdisjoint(upwards(folder)):
            return False
        children = [child for child in self._children[folder] if child in self.tree.folders]
        names = {child: personal_part(basename(child), with_dates=False) for child in children}
        solvers = {names[child] for child in children if child in holding} - {""}
        others = solvers if is_solved else {*names.values()} - {""}
        is_top = all(len(self._children[up]) == 1 for up in [*upwards(folder)][1:])
        is_class = bool(solvers) and len(others) > 1 and (is_top or is_section(basename(folder)))
        return is_class or folder in self._above_students

    def find_class(self, origin: Path, language: Language, roster: RosterIndex) -> FoundClass:
        """Return a submission for each program, and one for each student without a program."""
        if language == "auto" and self._skeleton:
            language = "cpp"
        owners = {"": Student(self._student, "", "")} if self._student else {}
        owners = (
            owners
            or Owners(
                self.tree, self.programs[""], self._have_distinct_kinds, origin, roster
            ).find()
        )
        label, found = without_extension(origin.resolve().name), list[Submission]()
        for folder, student in owners.items():
            student = student._replace(
                name=blank_unprintable(student.name), id=blank_unprintable(student.id)
            )
            paths = self.programs[folder] or [folder]
            if language == "python":  # Also accept a node inside a folder of C++.
                paths = sorted({*paths, *self._nodes.mains.intersection(self._files[folder])})
            submitted = [self.submission(path, origin, student, folder) for path in paths]
            home = self._read_home(folder, submitted, language, is_alone=len(owners) == 1)
            submitted = _in_language(
                [work._replace(name=work.name or label, home=home) for work in submitted], language
            )
            found += _for_skeleton(submitted, self._skeleton) if self._skeleton else submitted
        inventory = Inventory.of(self.tree, self.owned([*owners], found))
        return FoundClass(_with_unique_names(found), inventory)

    def _read_home(
        self, folder: str, found: Sequence[Submission], language: Language, *, is_alone: bool
    ) -> StudentFolder:
        """Collect the files of the student who owns `folder`, which has the programs `found`."""
        paths = [*self._files[folder], *(self.owned([folder], found) if is_alone else ())]
        paths += (self._paths[id(file)] for work in found for file in work.files.values())
        files = {path: self.tree.files[path] for path in paths if path in self.tree.files}
        top = commonpath([*{*map(parent_of, files), *([] if folder in files else [folder])}])
        unopened = {
            path[len(top) :].lstrip("/") or basename(path): why
            for path, why in self.tree.problems.items()
            if folder in upwards(path)
        }
        files = {path[len(top) :].lstrip("/"): file for path, file in files.items()}
        return StudentFolder(files, unopened, language, is_named=bool(self._student))

    def owned(self, rows: Sequence[str], found: Sequence[Submission]) -> list[str]:
        """Return the paths that belong to some student, and so are not reported as unassigned.

        `rows` has each student's folder or file. The result adds the files of the Python nodes in
        `found`. For a single student, it also adds stray files that do not look like another
        person's work.
        """
        used = {id(file) for work in found if work.is_node for file in work.files.values()}
        owned = [*rows, *(path for path, file in self.tree.files.items() if id(file) in used)]
        if len(rows) != 1 or self.tree.downloads:
            return owned
        home = parent_of(rows[0]) if rows[0] in self.tree.files else rows[0]
        is_named = bool(personal_part(basename(home)))
        return owned + [
            path
            for path in self.tree.files
            if not _LIKE_A_SOLUTION.search(basename(path))
            if home in upwards(path) or not (is_named and personal_part(Path(path).stem))
        ]

    def files(self, path: str) -> Files:
        """Return all files below the folder `path`, by their paths relative to that folder."""
        return {name[len(path) :].lstrip("/"): self.tree.files[name] for name in self._files[path]}

    def _have_distinct_kinds(self, programs: Sequence[str]) -> bool:
        return len({*map(self._likely_kind, programs)}) == len(programs)

    def _likely_kind(self, program: str) -> str | None:
        if program in self.tree.files:
            return self._nodes.likely_kind(program)
        named = _ASSIGNMENT.match(basename(program))
        return assignment_of(self.files(program)) or (named[0][:3].lower() if named else None)

    def submission(self, path: str, origin: Path, student: Student, home: str) -> Submission:
        """Create the `Submission` for the program at `path`, within the student's folder `home`.

        `origin` is the folder or archive that the file tree was read from.
        """
        archives = (up for up in upwards(path) if ARCHIVE_ENDING.search(up or origin.name))
        shown = next((up for up in archives if self.programs[up] == [path]), path)
        files, notes = self.files(path), self.tree.notes_on(path)
        if is_node := path in self.tree.files:
            files, notes = self._nodes.files(path, home), notes + self._nodes.notes(path)
        # An archive inside a complete project is not treated as another submission.
        is_project = files.keys() & SOLUTION.values() and files.keys() & MAKEFILES
        closed = [
            f"{basename(archive)} was not opened: {why}"
            for archive, why in self.tree.problems.items()
            if home in upwards(archive)
            if basename(archive) in SUBMITTED_FILES or not (is_project and path in upwards(archive))
        ]
        # Only staff who grade several students need a doubt. A student sees the failed build.
        if not self._student and len(self.programs[""]) > len(self.programs[home]):
            closed += (
                f"{name} is a link to a file outside the folder; replace the link with its target"
                for name in SUBMITTED_FILES
                if isinstance(file := files.get(name), DiskFile) and file.is_outside
            )
        return Submission(
            name=without_extension(shown),
            folder=origin if origin.name == path and origin.is_file() else origin / shown,
            student=student,
            files=files,
            kind=None if is_node else assignment_of(files),
            is_node=is_node,
            notes=tuple(map(blank_unprintable, notes)),
            problem="" if self.programs[path] else "; ".join(closed),
            doubt=blank_unprintable("; ".join(closed)),
        )


def _for_skeleton(submitted: Sequence[Submission], skeleton: Skeleton) -> list[Submission]:
    """Keep one student's submissions for the assignments whose starter code is in `skeleton`.

    A folder with MP1Node.cpp and MP2Node.cpp may be used twice. If nothing matches, all are kept.
    """
    only = next(iter(skeleton)) if len(skeleton) == 1 else None
    found = [work._replace(kind=only) for work in submitted if work.is_node]
    for kind in (kind for kind in TESTS if kind in skeleton):
        having = [work for work in submitted if SOLUTION[kind] in work.files]
        found += [work for work in having if work.kind == kind] or [
            work._replace(
                kind=kind, name=f"{work.name}/{kind}" if work.kind in skeleton else work.name
            )
            for work in having
        ]
    return found or [work._replace(kind=next(iter(skeleton)) or work.kind) for work in submitted]


def _open(path: Path, only: Sequence[str] = (), tables: Sequence[Path] = ()) -> FileTree:
    try:
        tree = open_input(path, only, tables)
    except IntakeError as error:
        raise IntakeError(f"{path}: {error}") from None
    is_source = path.name in SUBMITTED_FILES or path.suffix == ".py"
    if path.is_file() and [*tree.files] == [path.name] and not is_source:
        raise IntakeError(f"{path}: is neither a folder nor a zip")
    # Skip grade books, unless they have sources: a student's folder may have been used as a book.
    for book in path.glob(f"*/{BOOK_STATE}"):
        names = (entry.name for entry in book.parent.rglob("*"))
        if not any(name.endswith((*MAKEFILES, *SUBMITTED_FILES, ".py")) for name in names):
            tree.discard(book.parent.name)
    return tree
