"""Check whether a solution would build with its own `make`, and after it is handed in.

Ringscope's own build adds a prelude of standard headers, which hides a missing `#include`. So the
student's files are compiled once more without the prelude, with the course's framework restored.

A missing `#include <stdint.h>` is only a suspected obstacle to submission, because older libraries
do not need it.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from posixpath import basename
from typing import NamedTuple

from ringscope.peers.cpp import cache
from ringscope.peers.cpp.build import Built, include_flags
from ringscope.peers.cpp.compiler import find_compiler
from ringscope.peers.cpp.compiler_errors import Diagnostic, errors_in
from ringscope.peers.cpp.compiler_warnings import suspects
from ringscope.peers.cpp.folder import BUILD_FILES, REPLACED, included, is_for_mp1, units_of
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES, is_framework_file
from ringscope.peers.cpp.jobs import CompilerError, Job, run_jobs
from ringscope.peers.cpp.makefile import COURSE_STANDARD, forces_headers, make_flags
from ringscope.peers.cpp.restoring import Edit, Restored, restore_framework
from ringscope.peers.cpp.text import is_student_file
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.phrasing import join_words
from ringscope.support.scratch import ScratchFolder
from ringscope.support.testcases import CPP_STORE

_SUBMITS = "The course takes only your MP1Node and MP2Node files"
_MAX_NAMED_EDITS = 4


class Obstacle(NamedTuple):
    """A reason why the course would not give the points that the student's folder earns.

    A proven obstacle was seen in a build of the submitted files. Any other is only suspected.
    """

    diagnostic: Diagnostic
    is_proven: bool


class Review(NamedTuple):
    """The problems that could cost points in the course, although the solution runs in Ringscope.

    Attributes:
        errors: The errors with which the student's own `make` fails.
        hand_in: Reasons why the build fails, or may fail, with the course's framework or
            standard library. The kind of a proven one is "error".
        changes: Changes to framework files that Ringscope could not test the solution without.
        suspects: Hints to show if points are lost: most compiler warnings, plus typos like `=` for
            `==`.
    """

    errors: Sequence[Diagnostic] = ()
    hand_in: Sequence[Diagnostic] = ()
    changes: Sequence[Diagnostic] = ()
    suspects: Sequence[Diagnostic] = ()

    @property
    def main_obstacle(self) -> Obstacle | None:
        """The obstacle in `hand_in` or `changes` that decides the verdict, or None."""
        found = (Obstacle(issue, issue.kind == "error") for issue in (*self.hand_in, *self.changes))
        return max(found, key=lambda obstacle: obstacle.is_proven, default=None)

    def is_used_by_live_runs(self, obstacle: Obstacle) -> bool:
        """Return whether `obstacle` is a change in a file that Ringscope's driver keeps."""
        name = basename(obstacle.diagnostic.file)
        is_replaced = name.endswith(".conf") or name.removesuffix(".cpp") in REPLACED
        return obstacle.diagnostic in self.changes and not is_replaced

    @property
    def obstacles(self) -> list[str]:
        """Messages on why the solution may not build, or may behave differently, once handed in."""
        problems = [f"`make` fails, so it would earn 0 points. {issue}" for issue in self.errors]
        for issue in self.hand_in:
            verb = "does" if issue.kind == "error" else "may"
            problems.append(f"{verb} not build after you submit it. {issue}")
        for issue in self.changes:
            problems.append(f"may behave differently after you submit it. {issue}")
        return [f"Your code runs in Ringscope, but {problem}" for problem in problems]


def review(sources: NodeSources, built: Built | None) -> Review:
    """Check a solution for build and hand-in problems. Files that compiled before are skipped.

    `built` is None if the solution does not fit Ringscope's driver. There are no suspects then.
    """
    result = _review_build(sources)
    result = result._replace(errors=[*result.errors, *_unbuilt_store(sources)])
    if built is None:
        return result
    return result._replace(suspects=suspects([*built.warnings, *built.slips], sources.modules))


def _review_build(sources: NodeSources) -> Review:
    """Compile the solution as the course would. If that fails, vary the build to find out why."""
    restored = restore_framework(sources)
    errors = _compile(restored.sources)
    changes = describe_untested_edits(restored.remaining)
    if not errors:
        return Review(errors=[], hand_in=[], changes=changes)

    # A failure must not depend on the library of this machine.
    errors_with_stdint = _compile(restored.sources, has_stdint=True)
    if not errors_with_stdint:
        return Review(errors=[], hand_in=[_describe_missing_stdint(errors[0])], changes=changes)

    has_edited_framework = restored.sources != sources
    if has_edited_framework:
        errors_with_edits = _compile(sources, has_stdint=True)
        if not errors_with_edits:
            return _review_needed_edits(errors_with_stdint[0], restored, changes)
    return Review(errors=errors, hand_in=[], changes=changes)


def _describe_missing_stdint(error: Diagnostic) -> Diagnostic:
    advice = (
        "`make` fails on this machine, because the code needs #include <stdint.h>. Only older "
        "C++ libraries include this header automatically."
    )
    return error._replace(kind="hand-in", text=f"{error.text} {advice}")


def _review_needed_edits(
    error: Diagnostic, restored: Restored, changes: Sequence[Diagnostic]
) -> Review:
    """Review a solution that builds with its edits to the framework, but gives `error` without."""
    edits = [*restored.remaining, *restored.undone]
    if basename(error.file) not in SUBMITTED_FILES:
        # The restored framework itself does not compile here, which proves nothing.
        return Review(errors=[], hand_in=[], changes=changes or describe_untested_edits(edits))
    # A submitted file is compiled with the headers and flags, but not with other `.cpp` files.
    visible_edits = [edit for edit in edits if not edit.file.endswith(".cpp")]
    obstacle = describe_needed_edits(error, visible_edits or edits)
    return Review(errors=[], hand_in=[obstacle], changes=changes)


def describe_needed_edits(error: Diagnostic, edits: Sequence[Edit]) -> Diagnostic:
    """Return the proven obstacle that the build gives `error` as soon as `edits` are undone."""
    advice = "Move the #include or the code that you need into the submitted files."
    if all(basename(edit.file) in BUILD_FILES for edit in edits):
        advice = f"Write code that builds with {COURSE_STANDARD} and no other flag."
    text = (
        f"{_SUBMITS}. They do not build without your changes in {name_edits(edits)}. {advice} "
        f"The error is: {error.text}"
    )
    return error._replace(kind="error", text=text)


def describe_untested_edits(edits: Sequence[Edit]) -> list[Diagnostic]:
    """Return one suspected obstacle for all `edits`, or none if there are no edits."""
    if not edits:
        return []
    files = list(dict.fromkeys(edit.file for edit in edits))
    # There is no count, because `edits` may lack the files that were not compared, or are restored.
    if len(files) > _MAX_NAMED_EDITS:
        files[_MAX_NAMED_EDITS - 1 :] = ["other files"]
    text = (
        f"Your folder differs in {join_words(files)} from every edition of the course that "
        f"Ringscope knows. {_SUBMITS}, and Ringscope could not test them without this difference. "
        "Copy them into a fresh template, and grade that folder."
    )
    return [Diagnostic(edits[0].file, edits[0].line, "hand-in", text)]


def name_edits(edits: Sequence[Edit]) -> str:
    """Return the locations of the first few `edits`, as part of a sentence."""
    names = (str(edit) if is_framework_file(edit.file) else edit.file for edit in edits)
    return join_words(dict.fromkeys(names), _MAX_NAMED_EDITS)


def _unbuilt_store(sources: NodeSources) -> Iterator[Diagnostic]:
    """Yield an error if the solution has `MP2Node.cpp`, but still uses the Makefile of MP1."""
    has_store = CPP_STORE in map(basename, units_of(sources))
    for path, text in sources.modules.items():
        if has_store and basename(path) in BUILD_FILES and is_for_mp1(text):
            advice = (
                f"This file does not build {CPP_STORE}. Replace this file with the version from "
                "the MP2 template."
            )
            yield Diagnostic(path, 1, "error", advice)


def compiles_without_prelude(sources: NodeSources, errors: Sequence[Diagnostic]) -> bool:
    """Return whether the `errors` of Ringscope's build are absent from the student's own build."""
    # `_compile` also finds no errors in the files that it skips.
    is_checked = not forces_headers(sources) and basename(errors[0].file) in SUBMITTED_FILES
    return is_checked and not _compile(sources, has_stdint=True)


def _compile(sources: NodeSources, *, has_stdint: bool = False) -> list[Diagnostic]:
    """Compile the student's files as their own `make` would, and return the errors.

    Returns an empty list if the check is not possible. `has_stdint` adds `<stdint.h>` to each file.
    """
    if forces_headers(sources):
        return []
    compiler = find_compiler()
    texts = sources.modules
    lenient_flags = compiler.flags
    if not has_stdint:  # Ringscope's flags add this header, but the student's `make` does not.
        lenient_flags = " ".join(lenient_flags).replace("-include stdint.h", "").split()

    def make_check_job(unit: str, flags: list[str]) -> Job:
        arguments = [*flags, *include_flags(sources), *lenient_flags, "-fsyntax-only", unit]
        inputs = sorted((path, texts[path]) for path in included(unit, texts, texts.__getitem__))
        cache_entry = cache.entry(compiler, arguments, inputs)
        return Job(cache_entry / "checked", [*compiler.command, *arguments])

    student_units = filter(is_student_file, units_of(sources))
    try:
        with suppress(OSError), ScratchFolder() as folder:
            sources.write(folder)
            flags = make_flags(sources, folder)
            run_jobs([make_check_job(unit, flags[unit]) for unit in student_units], folder)
    except CompilerError as error:
        return errors_in(str(error), sources)
    return []
