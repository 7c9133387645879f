"""Find the programs of a class in folders and archives, and determine who submitted each.

An input may be one submission, a folder of submissions, or a download from a learning platform.
`find_class` is the entry point. `Layout` locates the programs in one input, and `Owners` assigns
them to students.
"""

from collections.abc import Sequence
from pathlib import Path

from ringscope.grading.students.earlier_rosters import with_earlier
from ringscope.grading.students.folder_names import without_extension
from ringscope.grading.students.folders import group_inputs, open_input
from ringscope.grading.students.roll_call import RosterIndex
from ringscope.grading.students.roster import EarlierEntry, Roster, read_roster
from ringscope.grading.submissions.assignment import Language
from ringscope.grading.submissions.attempts import drop_repeated, identify_attempts
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.programs.layout import Layout
from ringscope.grading.submissions.programs.submission import (
    MAKEFILES,
    FoundClass,
    Skeleton,
    StudentFolder,
    Submission,
    assignment_of,
    with_unique_names,
)
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES
from ringscope.support.intake.archives import ARCHIVE_ENDING
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import FileTree, Student

#: The name of the subfolder that marks a folder as a grade book.
BOOK_STATE = ".ringscope-book"


class NoProgramError(IntakeError):
    """An input has no program. A skeleton may reveal one."""


def find_class(
    folders: Sequence[Path],
    skeleton: Path | None,
    student: str | None = None,
    language: Language = "auto",
    roster: Path | None = None,
    earlier: Sequence[EarlierEntry] = (),
) -> FoundClass:
    """Find the submissions in `folders`, and the student who submitted each.

    A student whose folder has nothing to build still gets a `Submission`. The students are not yet
    matched with the roster; `FoundClass.with_roster` does that.

    Args:
        folders: Folders or archives, each with one submission or with those of a class.
        skeleton: The assignment's original files, for submissions that do not include them.
        student: The student who submitted everything. If given, even an empty folder counts.
        language: Which kinds of submission the course accepts.
        roster: The table of the enrolled students.
        earlier: The entries of the class's earlier rosters.

    Raises:
        IntakeError: The skeleton or the roster is invalid, or no folder has a submission.
    """
    given = read_skeleton(skeleton)
    enrolled = with_earlier(read_roster(roster), earlier) if roster else None
    index = RosterIndex(enrolled)
    tables = [roster] if roster else []
    inputs = group_inputs(folders, tables)
    if not inputs:
        raise IntakeError("you passed only the roster; pass the submissions too")
    found: list[tuple[Path, Submission]] = []
    inventory = Inventory()
    errors: list[IntakeError] = []
    for folder, only in inputs.items():
        try:
            layout = Layout(_open(folder, only, tables), given, student)
            here = layout.find_class(folder, language, index)
            if not (student or layout.programs[""] or _is_one_archive(folder, here)):
                errors.append(_refuse_empty(folder, given))
        except IntakeError as error:
            if ARCHIVE_ENDING.search(folder.name):
                # One student's broken archive must not stop the grading of the others.
                here = FoundClass([_unopened_submission(folder, student, str(error))])
            else:
                # A stray file or folder can be an input if the user writes `class/*`.
                here = FoundClass([], Inventory(unassigned=[folder.name]))
                errors.append(error)
        # The inputs of a named student are parts of one attempt.
        origin = Path() if student else folder
        found += [(origin, submission) for submission in here.submissions]
        inventory = inventory.plus(here.inventory)
    if len(errors) == len(inputs):
        raise errors[0]
    return _reconcile(found, inventory, enrolled)


def _unopened_submission(archive: Path, student: str | None, why: str) -> Submission:
    name = without_extension(archive.name)
    who = Student(student or name, "", "")
    home = StudentFolder(unopened={archive.name: why})
    return Submission(name, archive, who, {}, problem=why, doubt=why, home=home)


def _reconcile(
    found: Sequence[tuple[Path, Submission]], inventory: Inventory, roster: Roster | None
) -> FoundClass:
    """Combine the submissions of all inputs into one class. Each comes with its input's path."""
    kinds = [(origin, work.student, _kind_of_attempt(work)) for origin, work in found]
    students = identify_attempts(kinds)
    submissions = [work._replace(student=students[origin, work.student]) for origin, work in found]
    submissions = drop_repeated(submissions, lambda work: (work.student, work.files, work.doubt))
    return FoundClass(with_unique_names(submissions), inventory, roster)


def _kind_of_attempt(work: Submission) -> str | None:
    # With a skeleton, `work.kind` is the assignment that staff want, whatever was submitted.
    if work.student.platform:
        return "node" if work.is_node else assignment_of(work.files)
    if work.kind:
        return work.kind
    return "node" if work.is_node else None


def is_whole_class(submissions: Sequence[Submission]) -> bool:
    """Return whether staff are grading: there are several students, a download or a roster."""
    students = {work.student for work in submissions}
    return len(students) > 1 or any(student.platform or student.members for student in students)


def _is_one_archive(path: Path, found: FoundClass) -> bool:
    return found.students == 1 and ARCHIVE_ENDING.search(path.name) is not None


def read_skeleton(path: Path | None) -> Skeleton:
    """Read the assignment's original files from a folder or archive.

    There may be a subfolder for each assignment. The result is empty if `path` is None. Raises
    `IntakeError` if there is no Makefile, or if several folders are for the same assignment.
    """
    if path is None:
        return {}
    layout = Layout(_open(path), {}, "the staff")
    folders = [program for program in layout.programs[""] if program not in layout.tree.files]
    found = [layout.files(folder) for folder in folders]
    skeleton = {assignment_of(files): files for files in found}
    if not found or len(skeleton) < len(found):
        problem = "several folders for one assignment" if found else "no Makefile"
        raise IntakeError(
            f"{path}: has {problem}; pass the assignment's original folder to --skeleton"
        )
    return skeleton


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
    layout = Layout(tree, skeleton, student)
    if student is None and not layout.programs[""]:
        raise _refuse_empty(origin, skeleton)
    submissions, inventory, _ = layout.find_class(origin, language, RosterIndex(roster))
    return _reconcile([(origin, submission) for submission in submissions], inventory, roster)


def _refuse_empty(origin: Path, skeleton: Skeleton) -> IntakeError:
    wanted = "an MP1Node.cpp or MP2Node.cpp" if skeleton else "a Makefile"
    hint = "" if skeleton else " (--skeleton adds the assignment's own files)"
    return NoProgramError(
        f"{origin}: cannot find {wanted} or a Python node here or in any subfolder; pass a "
        f"submission's folder, or a folder of submissions{hint}; for a class that submits only "
        "logs, use `ringscope grade-log`"
    )


def _open(path: Path, only: Sequence[str] = (), tables: Sequence[Path] = ()) -> FileTree:
    try:
        tree = open_input(path, only, tables)
    except IntakeError as error:
        raise IntakeError(f"{path}: {error}") from None
    is_source = path.name in SUBMITTED_FILES or path.suffix == ".py"
    if path.is_file() and list(tree.files) == [path.name] and not is_source:
        raise IntakeError(f"{path}: is neither a folder nor a zip")
    # Skip grade books, unless they have sources: a student's folder may have been used as a book.
    for book in path.glob(f"*/{BOOK_STATE}"):
        names = (entry.name for entry in book.parent.rglob("*"))
        if not any(name.endswith((*MAKEFILES, *SUBMITTED_FILES, ".py")) for name in names):
            tree.discard(book.parent.name)
    return tree
