"""Keep a misnamed or misplaced source from silently costing points.

If a program lost points while some of the student's own work was not used, the student gets a note.
If that work may be the solution, the grade is in doubt. We never guess which files were meant.
"""

import re
from collections.abc import Iterator, Sequence
from posixpath import basename

from msgspec.structs import replace

from ringscope.grader.programs.file_account import REPLACED, FileAccount
from ringscope.grader.programs.program_grade import ProgramGrade
from ringscope.grader.programs.source_files import SourceFile
from ringscope.grader.programs.submissions import MAKEFILES, SOLUTION, SUBMITTED_FILES
from ringscope.nodes.cpp.hand_in import is_framework_file
from ringscope.phrasing import blank_unprintable, join_words, verb

#: The files in which learning platforms and browsers save a link or a typed text.
_LINK = re.compile(r"(?i)(link|text|onlinetext)\.html|.*\.(url|webloc|lnk)")
_MAX_FILES_LISTED = 8


def account_for_files(account: FileAccount, *, is_class: bool, is_kind_fixed: bool) -> ProgramGrade:
    """Return the account's grade with its `files`, and with notes and a doubt about unused work.

    Args:
        is_class: Whether staff are grading. Students who grade their own work can act on a note.
        is_kind_fixed: Whether only this grade's assignment is graded.
    """
    grade, uses = account.grade, account.uses
    if is_class and not is_kind_fixed and (ungraded := _find_ungraded_solutions(account)):
        grade = replace(grade, unread=grade.unread or _describe_doubt(account, ungraded))
    if grade.built and grade.points >= grade.max:
        return replace(grade, files=(*uses.values(),))
    if grade.kind and (main := account.find_source(SOLUTION[grade.kind])):
        grade = replace(grade, is_starter_code=account.is_starter_code(main))
    rivals = [*_list_possible_solutions(account)]
    own_work = [use for path, use in uses.items() if use.is_own_work or path in rivals]
    notes = [
        f"{sentence}: {join_words(paths, _MAX_FILES_LISTED)}."
        for sentence, is_replaced in (
            ("These files were not used for this grade", False),
            ("These changed files were replaced by the skeleton's versions", True),
        )
        if (paths := [use.path for use in own_work if (use.reason == REPLACED) == is_replaced])
    ]
    doubt = _describe_doubt(account, rivals) if rivals else _describe_link(account)
    doubt = doubt or _describe_wrong_case(account)
    # Outside a class, only an obviously misnamed solution is a doubt. An autograder always scores.
    is_obvious = any(
        name.removesuffix(".cpp").lower() in basename(path).lower()
        for name in SOLUTION.values()
        if not (account.used and name in account.work.files)
        for path in rivals
    )
    if doubt and not is_class and (account.work.home.is_named or not is_obvious):
        notes, doubt = [*notes, f"{doubt}."], ""
    return replace(
        grade, files=(*uses.values(),), notes=(*grade.notes, *notes), doubt=grade.doubt or doubt
    )


def doubt_better_node(node: ProgramGrade, programs: Sequence[ProgramGrade]) -> ProgramGrade:
    """Put the grade of a node in doubt if it beats the same student's C++ `programs`.

    Anyone can get a perfect node from `ringscope new --example`, so staff must allow nodes.
    """
    points = [grade.points for grade in programs if grade.kind == node.kind]
    points += (0 for use in node.files if node.kind and basename(use.path) == SOLUTION[node.kind])
    if not points or node.points <= max(points):
        return node
    doubt = (
        "this Python node earns more points than the student's C++ program; use --language cpp to "
        "grade only C++, or --language any to accept nodes"
    )
    return replace(node, doubt=doubt)


def _list_possible_solutions(account: FileAccount) -> Iterator[str]:
    """Yield the paths of the unused files that may be the solution, or a part of it."""
    work, kind = account.work, account.grade.kind
    expected = [name for name in SUBMITTED_FILES if kind != "mp1" or name.startswith("MP1")]
    main = account.find_source(SOLUTION[kind]) if kind else None
    is_solved = bool(account.used) and (
        work.is_node or (main is not None and not account.is_starter_code(main))
    )
    if not (main or work.is_node) and any(
        other.kind and kind in (None, other.kind) and SOLUTION[other.kind] in other.files
        for other in account.others
    ):
        return  # The same files are checked for the folder that has the solution.
    if not is_solved:
        yield from work.home.unopened
    gaps = {name for name in expected if not work.is_node and _is_unwritten(account, name)}
    for path, use in account.uses.items():
        source = account.sources.get(path)
        if not (source and source.language) or path in account.used:
            continue
        if not work.home.is_accepted(source.language):
            continue
        if account.is_starter_code(source):  # Even the template earns points if it is built.
            mains = [SOLUTION[kind]] if kind else SOLUTION.values()
            is_possible = not (account.used or source.roles.isdisjoint(mains))
        elif use.is_own_work:
            is_possible = _can_be_solution(account, source, expected, gaps)
        elif source.language == "python":
            is_possible = work.is_node and bool(account.not_found)
        elif path in account.used_by_others or account.is_for_other_assignment(source):
            # A solution may be split over two folders, each of which looks like a program.
            lacking = gaps - work.files.keys() if path in account.used_by_others else gaps
            if account.grade.built and (account.grade.staff_mp1 or "MP1Node.cpp" not in lacking):
                lacking = set()
            is_needed = bool(lacking & source.roles) or source.name in account.not_found
            is_possible = is_solved and is_needed
        else:  # A copy of a used file matters only if it stands for a missing file.
            lacking = gaps - work.files.keys()
            is_possible = any(_can_fill(account, source, name) for name in lacking)
        if is_possible:
            yield path


def _can_be_solution(
    account: FileAccount, source: SourceFile, expected: Sequence[str], gaps: set[str]
) -> bool:
    """Return whether unused own work may be the solution.

    `gaps` are those of the `expected` solution files that are missing or still starter code.
    """
    work, grade = account.work, account.grade
    if source.language == "python":
        if work.is_node:
            # Beside a node, tests and notebooks are the student's tools for working on it.
            is_tool = source.name.startswith("test_") or source.name.endswith(".ipynb")
            return bool(account.not_found) or (source.is_like_node and not is_tool)
        return "ringscope" in source.text
    if account.find_source(source.name) is source and source.name in SUBMITTED_FILES:
        # This file is in the right place, so something else kept the program from being built.
        return not account.skeleton or not source.text or bool(source.roles - {source.name})
    if roles := source.roles.intersection(expected):
        # A second header alone is no rival to a program that builds, unless it lies in its folder.
        is_beside = account.find_source(source.name) is source
        return is_beside or not grade.built or not roles.isdisjoint({*gaps, *SOLUTION.values()})
    if account.not_found and source.name not in account.given:
        return True
    return any(_can_fill(account, source, name) for name in gaps)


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
    wanted = {
        SOLUTION[kind]
        for kind in account.skeleton or [*SOLUTION][1:]
        if kind and kind not in graded
    }
    return [
        path
        for path, source in account.sources.items()
        if wanted and path in account.uses and path not in account.used
        if source.roles & wanted and account.work.home.is_accepted("cpp")
        if not account.is_starter_code(source)
    ]


def _describe_doubt(account: FileAccount, paths: Sequence[str]) -> str:
    work, kind = account.work, account.grade.kind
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
    names = {*map(basename, (*account.work.files, *account.given))}
    by_lowercase = {name.lower(): name for name in sorted(names)}
    for wanted in re.findall(r"[\w.-]+", account.not_found):
        if "." in wanted and wanted not in names and (name := by_lowercase.get(wanted.lower())):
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
