"""Describe what students have submitted. The module `submissions` finds it."""

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from posixpath import basename
from typing import NamedTuple

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.assignment import Language
from ringscope.grading.submissions.inventory import Inventory
from ringscope.support.intake.files import UserFile
from ringscope.support.intake.trees import Student
from ringscope.support.phrasing import blank_unprintable, join_words

#: Files by their relative paths.
type Files = Mapping[str, UserFile]
#: The original files that a course gives to students, by assignment. The key is None if the
#: assignment cannot be determined from the files.
type Skeleton = Mapping[Assignment | None, Files]

#: The file that contains the student's solution for each assignment.
SOLUTION: Mapping[Assignment, str] = {"mp1": "MP1Node.cpp", "mp2": "MP2Node.cpp"}
MAKEFILES = ("GNUmakefile", "makefile", "Makefile")
LIKE_A_SOLUTION = re.compile(r"mp[12]node", re.IGNORECASE)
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

    @property
    def has_program(self) -> bool:
        """Whether this is a node, or has a Makefile or a solution's file in any folder."""
        sources = *MAKEFILES, *SOLUTION.values()
        return self.is_node or any(basename(path) in sources for path in self.files)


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
        return len({(work.student.name, work.student.id) for work in self.submissions})

    def with_roster(self, roster: Roster | None) -> "FoundClass":
        """Return a copy in which the students are matched with `roster`.

        The inventory of the copy lists the students who are missing or not on the roster.
        """
        handed_in = (work.student for work in self.submissions)
        inventory, known = self.inventory.with_roster(roster, handed_in)
        submissions = [work._replace(student=known[work.student]) for work in self.submissions]
        return FoundClass(submissions, inventory, roster)


def files_found(files: Files) -> str:
    """Return a phrase that lists `files` for an error message, such as "found: a.cpp and b.h"."""
    if not files:
        return "no file was found"
    names = sorted(files, key=lambda path: (not LIKE_A_SOLUTION.search(path), path))
    return blank_unprintable(f"found: {join_words(names, _MAX_FILES_LISTED)}")


def with_unique_names(found: Sequence[Submission]) -> list[Submission]:
    """Return the submissions, with a suffix on each name that an earlier one has too."""
    taken: set[str] = set()
    return [work._replace(name=unique_name(work.name, taken)) for work in found]


def assignment_of(files: Files) -> Assignment | None:
    """Infer a program's assignment from the names of its source files or its scenario files.

    Source files take precedence. Returns None if the names do not determine the assignment.
    """
    for kind in reversed(list(SOLUTION)):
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
    free = name
    number = 1
    while free.casefold() in taken:
        number += 1
        free = f"{name}-{number}"
    taken.add(free.casefold())
    return free
