"""A store runs on an MP1.  This tells whether it has one, and lends it that of the staff."""

import re
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from posixpath import join

from msgspec.structs import replace

from ringscope.grader.causes import defects
from ringscope.grader.logs.grade import without_points
from ringscope.grader.programs.own_tests import HIDDEN
from ringscope.grader.programs.program import Build, ProgramRun
from ringscope.grader.programs.program_grade import ProgramGrade, ProgramResults
from ringscope.grader.programs.submissions import Files, Submission
from ringscope.grader.programs.workspace import included_files, source_text
from ringscope.intake import IntakeError, open_tree
from ringscope.nodes.cpp.hand_in import is_of_course
from ringscope.nodes.cpp.text import methods, without_comments
from ringscope.phrasing import pluralize
from ringscope.testcases import CPP_MAIN, solutions_among

_MP1_FILES = (CPP_MAIN, "MP1Node.h")
#: The methods that the template leaves to the student, and their bodies there, without blanks.
_TO_WRITE = {"MP1Node::recvCallBack", "MP1Node::nodeLoopOps"}
_EMPTY_BODY = re.compile(r"[^{]*\{(return\w*;)?\}")
#: A larger file, in bytes, is not read to find out whether it is the template.
_MAX_TEMPLATE = 50_000
_NOT_HANDED_IN = f"{CPP_MAIN} was not handed in"
_CURE = "A store learns its peers from MP1, so hand in your finished MP1Node.cpp and MP1Node.h."


def home_of_mp1(path: Path) -> Path:
    """Return the folder or archive that the staff have named, perhaps by one of its files."""
    return path.parent if path.name in _MP1_FILES else path


def read_staff_mp1(path: Path | None) -> Files:
    """Return the `MP1Node` files at `path`, with their own headers; raises `IntakeError`."""
    if path is None:
        return {}
    try:
        tree = open_tree(home_of_mp1(path)).files
    except IntakeError as error:
        raise IntakeError(f"the staff's MP1: {error}") from None
    detectors, stores = solutions_among(tree)
    if len(homes := stores or detectors) > 1:
        raise IntakeError(
            f"the staff's MP1 may be that in {homes[0]} or in {homes[1]}; name only one folder"
        )
    top = join(homes[0], "") if homes else ""
    files = {name.removeprefix(top): one for name, one in tree.items() if name.startswith(top)}
    for name in _MP1_FILES:
        if name not in files:
            raise IntakeError(
                f"the staff's MP1 has no {name}; name a folder or zip with both MP1Node files"
            )
    if is_blank(files):
        raise IntakeError("the staff's MP1 is the blank template; name a finished one")
    own = {
        name: one for name, one in files.items() if not (is_of_course(name) or "MP2Node" in name)
    }
    needed = (name for root in _MP1_FILES for name in included_files(root, own))
    return {name: own[name] for name in needed}


def is_blank(files: Files) -> bool:
    """Return whether they have an MP1 that handles no message, sends none and logs no member."""
    if CPP_MAIN not in files or files[CPP_MAIN].size > _MAX_TEMPLATE:
        return False
    code = without_comments(source_text(files[CPP_MAIN]))
    empty = (name for name, _, whole in methods(code) if _EMPTY_BODY.fullmatch(whole))
    return "logNodeAdd" not in code and _TO_WRITE.issubset(empty)


def name_with_staff_mp1(name: str) -> str:
    """Return the name under which the logs of a submission's runs on the staff's MP1 are kept."""
    return f"{name}/staff-mp1"


def with_staff_mp1(store: Submission, staff: Files) -> Submission:
    """Return a submission with the staff's MP1 in place of its own."""
    name = name_with_staff_mp1(store.name)
    return store._replace(name=name, files={**store.files, **staff}, lent=tuple(staff))


def explained(store: Submission, files: Files, found: ProgramResults) -> ProgramResults:
    """Return the results of a store that was built from `files`, with the part of MP1 in them.

    Without an MP1 it fails in its own code or in the course's, which is not to blame.
    """
    built = found.build
    if store.lent:
        return replace(found, build=_silent_about(built, store.lent))
    if CPP_MAIN not in files and "MP1Node." in built.error:
        checks = without_points(found.unbuilt, defects.AN_MP1, _NOT_HANDED_IN, [_CURE]).checks
        built = built._replace(reason=f"{_NOT_HANDED_IN}, and a store needs an MP1", error="")
        return replace(found, build=built, unbuilt=checks, lacks_mp1=True)
    if not is_blank(files):
        return found
    seen = "the MP1 is the blank template" if CPP_MAIN in store.files else _NOT_HANDED_IN
    runs = {name: [_blaming(one, seen) for one in done] for name, done in found.runs.items()}
    notes = [f"The store has no MP1: {seen}. {_CURE}", *found.notes]
    built = _silent_about(built, _MP1_FILES)
    return replace(found, build=built, runs=runs, notes=notes, lacks_mp1=True)


def _silent_about(built: Build, names: Collection[str]) -> Build:
    """Return a build without warnings about files that the student has not written, or quotes."""
    warnings, slips = (
        tuple(one for one in told if not _is_about(one, names))
        for told in (built.warnings, built.slips)
    )
    lines = tuple(_without_quotes(built.last_lines, names))
    return built._replace(warnings=warnings, slips=slips, last_lines=lines)


def _blaming(run: ProgramRun, seen: str) -> ProgramRun:
    blamed = without_points(run.section.checks, defects.AN_MP1, seen, [_CURE]).checks
    checks = [
        old if old.points >= old.max else replace(new, points=old.points)
        for old, new in zip(run.section.checks, blamed, strict=True)
    ]
    return run._replace(section=replace(run.section, checks=checks), last_lines=())


def _is_about(line: str, names: Collection[str]) -> bool:
    return line.removeprefix("./").partition(":")[0] in names


def _without_quotes(lines: Sequence[str], secret: Collection[str]) -> Iterator[str]:
    """Yield a compiler's output without the lines that it quotes from these files."""
    is_secret = False
    for line in lines:
        is_secret = _is_about(line, secret) or (is_secret and line.startswith(" "))
        if not (is_secret and line.startswith(" ")):
            yield line


def better_grade(own: ProgramGrade, lent: ProgramGrade) -> ProgramGrade:
    """Return the grade that counts, of a store as it was handed in and on the staff's MP1."""
    is_better = (lent.points, lent.built) > (own.points, own.built)
    if is_better or (own.lacks_mp1 and lent.points == own.points):
        note = f"Graded on the staff's MP1, since it has {_describe_own(own)}."
        return replace(lent, name=own.name, notes=(note, *lent.notes))
    if not own.built:
        return own
    note = "It earns no more on the staff's MP1, so it counts as it was handed in."
    if not lent.built:
        note = f"It does not build with the staff's MP1 ({lent.error or lent.reason})."
    return replace(own, notes=(note, *own.notes))


def _describe_own(own: ProgramGrade) -> str:
    if own.lacks_mp1:
        return "none of its own"
    if not own.built:
        return "one that does not build"
    has_hidden = any(check.id.startswith(HIDDEN) for check in own.checks)
    return f"{'fewer points' if has_hidden else pluralize(own.points, 'point')} on its own"


def doubted(grade: ProgramGrade, lent: ProgramGrade, staff: Files) -> ProgramGrade:
    """Return `grade`, in doubt if the build on the staff's MP1 has failed in their files."""
    if grade.doubt or not _is_about(lent.error, staff):
        return grade
    doubt = f"the staff's MP1 must build with the unchanged framework, and does not ({lent.error})"
    return replace(grade, doubt=doubt)
