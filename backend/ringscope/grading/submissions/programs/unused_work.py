"""Keep a misnamed or misplaced source from silently costing points.

If a program lost points while some of the student's own work was not used, the student gets a note.
If that work may be the solution, the grade is in doubt. We never guess which files were meant.
"""

import re
from collections.abc import Iterator, Sequence
from posixpath import basename

from msgspec.structs import replace

from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.programs.file_account import REPLACED, FileAccount
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.source_files import SourceFile
from ringscope.grading.submissions.programs.submission import MAKEFILES, SOLUTION
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES, is_framework_file
from ringscope.support.phrasing import blank_unprintable, join_words, verb

#: The files in which learning platforms and browsers save a link or a typed text.
_LINK = re.compile(r"(?i)(link|text|onlinetext)\.html|.*\.(url|webloc|lnk)")
_MAX_FILES_LISTED = 8


def account_for_files(account: FileAccount, *, is_class: bool, is_kind_fixed: bool) -> ProgramGrade:
    """Return the account's grade with its `files`, and with notes and a doubt about unused work.

    Args:
        is_class: Whether staff are grading. Students who grade their own work can act on a note.
        is_kind_fixed: Whether only this grade's assignment is graded.
    """
    grade = account.grade
    files = tuple(account.uses.values())
    if is_class and not is_kind_fixed:
        ungraded = _find_ungraded_solutions(account)
        if ungraded and not grade.unread:
            grade = replace(grade, unread=_describe_doubt(account, ungraded))
    if grade.built and grade.points >= grade.max:
        return replace(grade, files=files)
    if main := _find_main_source(account):
        grade = replace(grade, is_starter_code=account.is_starter_code(main))
    rivals = _list_possible_solutions(account)
    notes = [*grade.notes, *_describe_unused_work(account, rivals)]
    doubt = _find_doubt(account, rivals)
    if doubt and not is_class and not _is_doubt_outside_class(account, rivals):
        notes.append(f"{doubt}.")
        doubt = ""
    return replace(grade, files=files, notes=tuple(notes), doubt=grade.doubt or doubt)


def _find_main_source(account: FileAccount) -> SourceFile | None:
    kind = account.grade.kind
    return account.find_source(SOLUTION[kind]) if kind else None


def _describe_unused_work(account: FileAccount, rivals: Sequence[str]) -> Iterator[str]:
    own_work = [use for path, use in account.uses.items() if use.is_own_work or path in rivals]
    unused = [use.path for use in own_work if use.reason != REPLACED]
    replaced = [use.path for use in own_work if use.reason == REPLACED]
    if unused:
        yield f"These files were not used for this grade: {join_words(unused, _MAX_FILES_LISTED)}."
    if replaced:
        yield (
            "These changed files were replaced by the skeleton's versions: "
            f"{join_words(replaced, _MAX_FILES_LISTED)}."
        )


def _find_doubt(account: FileAccount, rivals: Sequence[str]) -> str:
    """Return why the student may deserve more points, or "". `rivals` may be the solution."""
    if rivals:
        return _describe_doubt(account, rivals)
    return _describe_link(account) or _describe_wrong_case(account)


def _is_doubt_outside_class(account: FileAccount, rivals: Sequence[str]) -> bool:
    """Return whether one of the files `rivals` is obviously a misnamed solution.

    Nothing else is a doubt if a student grades their own work. An autograder always scores.
    """
    if account.work.home.is_named:
        return False
    for name in SOLUTION.values():
        is_graded = account.used and name in account.work.files
        stem = name.removesuffix(".cpp").lower()
        if not is_graded and any(stem in basename(path).lower() for path in rivals):
            return True
    return False


def doubt_better_node(node: ProgramGrade, programs: Sequence[ProgramGrade]) -> ProgramGrade:
    """Put the grade of a node in doubt if it beats the same student's C++ `programs`.

    Anyone can get a perfect node from `ringscope new --example`, so staff must allow nodes.
    """
    points = [grade.points for grade in programs if grade.kind == node.kind]
    if node.kind and any(basename(use.path) == SOLUTION[node.kind] for use in node.files):
        points.append(0)  # A C++ solution that was not graded has earned nothing.
    if not points or node.points <= max(points):
        return node
    doubt = (
        "this Python node earns more points than the student's C++ program; use --language cpp to "
        "grade only C++, or --language any to accept nodes"
    )
    return replace(node, doubt=doubt)


def _list_possible_solutions(account: FileAccount) -> list[str]:
    """Return the paths of the unused files that may be the solution, or a part of it."""
    has_solution = _find_main_source(account) or account.work.is_node
    if not has_solution and _is_solved_in_other_folder(account):
        return []  # The same files are checked for the folder that has the solution.
    solution = _GradedSolution(account)
    paths = [] if solution.is_written else list(account.work.home.unopened)
    for path, use in account.uses.items():
        source = account.sources.get(path)
        if not (source and source.language) or path in account.used:
            continue
        if account.work.home.is_accepted(source.language) and solution.may_include(source, use):
            paths.append(path)
    return paths


def _is_solved_in_other_folder(account: FileAccount) -> bool:
    for other in account.others:
        if other.kind and account.grade.kind in (None, other.kind):
            if SOLUTION[other.kind] in other.files:
                return True
    return False


class _GradedSolution:
    """What the graded program has and lacks. This decides whether an unused file matters.

    Attributes:
        is_written: Whether the graded files contain a solution that is not the starter code.
    """

    def __init__(self, account: FileAccount) -> None:
        self._account = account
        self.is_written = _is_solved(account)
        #: The names of the files that make up a solution of this assignment.
        self._expected = list(SUBMITTED_FILES)
        if account.grade.kind == "mp1":
            self._expected = [name for name in SUBMITTED_FILES if name.startswith("MP1")]
        #: The expected files that are missing, or are still starter code.
        self._gaps: set[str] = set()
        if not account.work.is_node:
            self._gaps = {name for name in self._expected if _is_unwritten(account, name)}
        self._missing = self._gaps - account.work.files.keys()

    def may_include(self, source: SourceFile, use: FileUse) -> bool:
        """Return whether the student may have meant the unused `source` as part of the solution."""
        account = self._account
        if account.is_starter_code(source):
            return self._may_include_starter_code(source)
        if use.is_own_work and source.language == "python":
            return self._may_include_own_python(source)
        if use.is_own_work:
            return self._may_include_own_cpp(source)
        if source.language == "python":
            return account.work.is_node and bool(account.not_found)
        # A solution may be split over two folders, each of which looks like a program.
        if source.path in account.used_by_others:
            return self._needs_from_other_program(source, self._missing)
        if account.is_for_other_assignment(source):
            return self._needs_from_other_program(source, self._gaps)
        # A copy of a used file matters only if it stands for a missing file.
        return any(_can_fill(account, source, name) for name in self._missing)

    def _may_include_starter_code(self, source: SourceFile) -> bool:
        # Even the template earns points if it is built.
        kind = self._account.grade.kind
        mains = [SOLUTION[kind]] if kind else SOLUTION.values()
        return not self._account.used and not source.roles.isdisjoint(mains)

    def _may_include_own_python(self, source: SourceFile) -> bool:
        if not self._account.work.is_node:
            return "ringscope" in source.text
        if self._account.not_found:
            return True
        # Beside a node, tests and notebooks are the student's tools for working on it.
        is_tool = source.name.startswith("test_") or source.name.endswith(".ipynb")
        return source.is_like_node and not is_tool

    def _may_include_own_cpp(self, source: SourceFile) -> bool:
        account = self._account
        is_in_graded_folder = account.find_source(source.name) is source
        if is_in_graded_folder and source.name in SUBMITTED_FILES:
            # This file is in the right place, so something else kept the program from being built.
            return not account.skeleton or not source.text or bool(source.roles - {source.name})
        if roles := source.roles.intersection(self._expected):
            if is_in_graded_folder or not account.grade.built:
                return True
            # A second header alone is no rival to a program that builds.
            return not roles.isdisjoint({*self._gaps, *SOLUTION.values()})
        if account.not_found and source.name not in account.given:
            return True
        return any(_can_fill(account, source, name) for name in self._gaps)

    def _needs_from_other_program(self, source: SourceFile, lacking: set[str]) -> bool:
        """Return whether the build misses `source`, or it is one of the `lacking` files."""
        if not self.is_written:
            return False
        if source.name in self._account.not_found:
            return True
        grade = self._account.grade
        has_mp1 = grade.staff_mp1 or "MP1Node.cpp" not in lacking
        if grade.built and has_mp1:
            return False
        return bool(lacking & source.roles)


def _is_solved(account: FileAccount) -> bool:
    if not account.used:
        return False
    if account.work.is_node:
        return True
    main = _find_main_source(account)
    return main is not None and not account.is_starter_code(main)


def _is_unwritten(account: FileAccount, name: str) -> bool:
    source = account.find_source(name)
    if source is None:
        return name in account.given or not account.grade.built
    return account.is_starter_code(source) or not (account.skeleton or source.code)


def _can_fill(account: FileAccount, source: SourceFile, name: str) -> bool:
    """Return whether `source` may be meant as the solution file `name`, which is not written."""
    if source.roles or source.name in account.given or is_framework_file(source.name):
        return name in source.roles
    if not account.used:
        return True
    # If the template defines the course's class, then so does every solution, and it has `roles`.
    template = account.find_source(name) or account.given.get(name)
    if template is None:
        return not account.skeleton
    return not template.defined and (name.endswith(source.ending) or not account.grade.built)


def _find_ungraded_solutions(account: FileAccount) -> list[str]:
    """Return the unused solutions of an assignment for which the student has no grade at all."""
    graded = {account.grade.kind, *(other.kind for other in account.others)}
    # Without a skeleton, an unused MP1 is more likely a part of a store than an assignment.
    kinds = list(account.skeleton) or ["mp2"]
    wanted = {SOLUTION[kind] for kind in kinds if kind and kind not in graded}
    if not wanted or not account.work.home.is_accepted("cpp"):
        return []
    paths = []
    for path, source in account.sources.items():
        is_unused = path in account.uses and path not in account.used
        if is_unused and source.roles & wanted and not account.is_starter_code(source):
            paths.append(path)
    return paths


def _describe_doubt(account: FileAccount, paths: Sequence[str]) -> str:
    work = account.work
    kind = account.grade.kind
    sources = [account.sources[path] for path in paths if path in account.sources]
    if not sources:
        advice = "unpack the files into the submission's folder"
    elif all(source.language == "python" for source in sources):
        advice = (
            "a node must be a .py file outside any C++ project, with its modules where it imports "
            "them from; rename, move or remove the unused files"
        )
    elif not (account.skeleton or any(name in work.files for name in MAKEFILES)):
        return "there are source files but no Makefile; use --skeleton to add the course's Makefile"
    else:
        roles = sorted({role for source in sources for role in source.roles})
        names = join_words(roles) if roles else f"{SOLUTION[kind or 'mp2']} or an included header"
        advice = (
            f"put the version that counts directly into the graded folder, as {names}, and remove "
            "any other version"
        )
    unused = f"{join_words(paths, _MAX_FILES_LISTED)} {verb(len(paths), 'is', 'are')} not graded"
    return blank_unprintable(f"{unused}, but may belong to the solution; {advice}")


def _describe_wrong_case(account: FileAccount) -> str:
    """Return a doubt if the build lacks a file that macOS and Windows would have found."""
    names = set(map(basename, (*account.work.files, *account.given)))
    by_lowercase = {name.lower(): name for name in sorted(names)}
    for wanted in re.findall(r"[\w.-]+", account.not_found):
        is_missing_file = "." in wanted and wanted not in names
        name = by_lowercase.get(wanted.lower())
        if is_missing_file and name:
            return (
                f"the build needs {wanted}, but the file is called {name}; this works only on "
                "systems that ignore capital letters, so write the name in the same way everywhere"
            )
    return ""


def _describe_link(account: FileAccount) -> str:
    """Return a doubt if the student submitted a link or a typed text, and no program."""
    links = [use.path for use in account.uses.values() if _LINK.fullmatch(basename(use.path))]
    if account.used or account.used_by_others or not links:
        return ""
    return (
        f"{links[0]} is a link or a typed text, not a program; open it, and add the student's "
        "files to the submissions"
    )
