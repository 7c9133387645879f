"""Grade a student's key-value store (MP2) on the staff's membership protocol (MP1).

A store gets its peers from MP1, so a missing or broken MP1 makes even a correct store fail. This
module detects a missing MP1, substitutes the staff's files, and selects the better of the two
grades. It also keeps the staff's code out of the student's report.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from posixpath import join

from msgspec.structs import replace

from ringscope.grading.advice import defects
from ringscope.grading.submissions.logs.grade import without_points
from ringscope.grading.submissions.programs.own_tests import HIDDEN
from ringscope.grading.submissions.programs.program import Build, ProgramRun
from ringscope.grading.submissions.programs.program_grade import ProgramGrade, ProgramResults
from ringscope.grading.submissions.programs.submission import Files, Submission
from ringscope.grading.submissions.programs.workspace import (
    describe_missing,
    included_files,
    source_text,
)
from ringscope.peers.cpp.hand_in import is_framework_file
from ringscope.peers.cpp.text import methods, without_comments
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import open_tree
from ringscope.support.phrasing import pluralize
from ringscope.support.testcases import CPP_MAIN, solutions_among

_MP1_FILES = (CPP_MAIN, "MP1Node.h")
#: The methods that students must write. `_EMPTY_BODY` matches such a method in the template, once
#: whitespace is removed.
_TO_WRITE = {"MP1Node::recvCallBack", "MP1Node::nodeLoopOps"}
_EMPTY_BODY = re.compile(r"[^{]*\{(return\w*;)?\}")
#: The size in bytes above which a file is assumed not to be the template, without reading it.
_MAX_TEMPLATE = 50_000
_SUGGESTED_FIX = (
    "The store gets its member list from MP1, so submit your finished MP1Node.cpp and MP1Node.h "
    "too."
)


def home_of_mp1(path: Path) -> Path:
    """Return the parent folder if `path` is MP1Node.cpp or MP1Node.h, and otherwise `path`."""
    return path.parent if path.name in _MP1_FILES else path


def read_staff_mp1(path: Path | None) -> Files:
    """Return the staff's `MP1Node` files from a folder or archive, with the headers they include.

    The course's framework files are omitted. The result is empty if `path` is None. Raises
    `IntakeError` if the MP1 is missing, ambiguous or still the blank template.
    """
    if path is None:
        return {}
    try:
        tree = open_tree(home_of_mp1(path)).files
    except IntakeError as error:
        raise IntakeError(f"the staff's MP1: {error}") from None
    detectors, stores = solutions_among(tree)
    homes = stores or detectors
    if len(homes) > 1:
        raise IntakeError(
            f"both {homes[0]} and {homes[1]} could be the staff's MP1; pass only one folder"
        )
    top = join(homes[0], "") if homes else ""
    files = {name.removeprefix(top): file for name, file in tree.items() if name.startswith(top)}
    for name in _MP1_FILES:
        if name not in files:
            raise IntakeError(
                f"the staff's MP1 has no {name}; pass a folder or zip with both MP1Node files"
            )
    if has_blank_mp1(files):
        raise IntakeError("the staff's MP1 is the blank template; pass a finished MP1")
    return _select_mp1_files(files)


def _select_mp1_files(files: Files) -> Files:
    """Return the MP1Node files and their includes, without the framework and the store."""
    written = {
        name: file
        for name, file in files.items()
        if not (is_framework_file(name) or "MP2Node" in name)
    }
    needed = (name for root in _MP1_FILES for name in included_files(root, written))
    return {name: written[name] for name in needed}


def has_blank_mp1(files: Files) -> bool:
    """Return whether MP1Node.cpp is still the blank template, or false if the file is missing.

    It is blank if the two methods that students must write are empty and it never logs a join.
    """
    if CPP_MAIN not in files or files[CPP_MAIN].size > _MAX_TEMPLATE:
        return False
    code = without_comments(source_text(files[CPP_MAIN]))
    empty = (name for name, _, whole in methods(code) if _EMPTY_BODY.fullmatch(whole))
    return "logNodeAdd" not in code and _TO_WRITE.issubset(empty)


def name_with_staff_mp1(name: str) -> str:
    """Return the name that the submission `name` has when it runs on the staff's MP1.

    The logs of those runs are saved under this name.
    """
    return f"{name}/staff-mp1"


def with_staff_mp1(store: Submission, staff: Files) -> Submission:
    """Return a copy of the submission `store` in which the staff's MP1 replaces the student's."""
    name = name_with_staff_mp1(store.name)
    return store._replace(name=name, files={**store.files, **staff}, lent=tuple(staff))


def account_for_mp1(store: Submission, files: Files, found: ProgramResults) -> ProgramResults:
    """Prepare a store's results `found` for the report, given the membership code (MP1) it used.

    If MP1 is missing or blank in the built `files`, that is named as the cause of lost points. If
    the staff's MP1 was used, its source lines and warnings are hidden from the student.
    """
    built = found.build
    missing = describe_missing(CPP_MAIN, store.home.files)
    if store.lent:
        return replace(found, build=_hide_files(built, store.lent))
    if CPP_MAIN not in files and "MP1Node." in built.error:
        checks = without_points(found.unbuilt, defects.AN_MP1, missing, [_SUGGESTED_FIX]).checks
        built = built._replace(reason=f"{missing}, and a store needs an MP1", error="")
        return replace(found, build=built, unbuilt=checks, lacks_mp1=True)
    if not has_blank_mp1(files):
        return found
    seen = "the MP1 is the blank template" if CPP_MAIN in store.files else missing
    runs = {
        name: [_blame_missing_mp1(run, seen) for run in done] for name, done in found.runs.items()
    }
    notes = [f"The store has no MP1: {seen}. {_SUGGESTED_FIX}", *found.notes]
    built = _hide_files(built, _MP1_FILES)
    return replace(found, build=built, runs=runs, notes=notes, lacks_mp1=True)


def _hide_files(built: Build, names: Collection[str]) -> Build:
    """Return a copy of the build without warnings about the files `names` or quotes from them."""
    warnings = tuple(line for line in built.warnings if not _is_about(line, names))
    slips = tuple(line for line in built.slips if not _is_about(line, names))
    lines = tuple(_without_quotes(built.last_lines, names))
    return built._replace(warnings=warnings, slips=slips, last_lines=lines)


def _blame_missing_mp1(run: ProgramRun, seen: str) -> ProgramRun:
    blamed = without_points(run.section.checks, defects.AN_MP1, seen, [_SUGGESTED_FIX]).checks
    checks = [
        old if old.points >= old.max else replace(new, points=old.points)
        for old, new in zip(run.section.checks, blamed, strict=True)
    ]
    return run._replace(section=replace(run.section, checks=checks), last_lines=())


def _is_about(line: str, names: Collection[str]) -> bool:
    return line.removeprefix("./").partition(":")[0] in names


def _without_quotes(lines: Sequence[str], secret: Collection[str]) -> Iterator[str]:
    """Yield the compiler's output, except for source lines that it quotes from `secret` files."""
    is_secret = False
    for line in lines:
        # The compiler indents the quotes that follow a message.
        is_quote = line.startswith(" ")
        is_secret = _is_about(line, secret) or (is_secret and is_quote)
        if not (is_secret and is_quote):
            yield line


def better_grade(own: ProgramGrade, lent: ProgramGrade) -> ProgramGrade:
    """Return the better of a store's two grades, with a note that explains the choice.

    `own` is the grade with the student's MP1, and `lent` is the grade with the staff's MP1.
    """
    is_better = (lent.points, lent.built) > (own.points, own.built)
    if is_better or (own.lacks_mp1 and lent.points == own.points):
        note = f"Graded with the staff's MP1, because {_describe_own(own)}."
        return replace(lent, name=own.name, notes=(note, *lent.notes))
    if not own.built:
        return own
    note = "The store does not earn more points with the staff's MP1, so it is graded as submitted."
    if not lent.built:
        note = f"The store does not build with the staff's MP1 ({lent.error or lent.reason})."
    return replace(own, notes=(note, *own.notes))


def _describe_own(own: ProgramGrade) -> str:
    if own.lacks_mp1:
        return "the submission has no MP1 of its own"
    if not own.built:
        return "the store does not build with the submitted MP1"
    has_hidden = any(check.id.startswith(HIDDEN) for check in own.checks)
    points = "fewer points" if has_hidden else pluralize(own.points, "point")
    return f"the store earns {points} with the submitted MP1"


def flag_staff_build_error(grade: ProgramGrade, lent: ProgramGrade, staff: Files) -> ProgramGrade:
    """Return `grade`, with its `doubt` set if the staff's membership code (MP1) did not compile.

    Args:
        lent: The grade that the same submission got when it was built with the staff's MP1.
        staff: The files of the staff's MP1.
    """
    if grade.doubt or not _is_about(lent.error, staff):
        return grade
    doubt = f"the staff's MP1 does not build with the unchanged framework ({lent.error})"
    return replace(grade, doubt=doubt)
