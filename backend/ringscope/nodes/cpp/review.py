"""Check whether a solution would build with its own `make`, and after it is handed in.

Ringscope's own build adds a prelude of standard headers, which hides a missing `#include`. So the
student's files are compiled once more without the prelude.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from posixpath import basename
from typing import NamedTuple

from ringscope.nodes.cpp import cache
from ringscope.nodes.cpp.build import Built, include_flags
from ringscope.nodes.cpp.compiler import find_compiler
from ringscope.nodes.cpp.compiler_errors import Diagnostic, errors_in
from ringscope.nodes.cpp.compiler_warnings import suspects
from ringscope.nodes.cpp.folder import BUILD_FILES, included, is_for_mp1, units_of
from ringscope.nodes.cpp.hand_in import lost_changes, lost_parts, with_course_includes
from ringscope.nodes.cpp.jobs import CompilerError, Job, run_jobs
from ringscope.nodes.cpp.makefile import forces_headers, make_flags
from ringscope.nodes.cpp.text import FRAMEWORK
from ringscope.nodes.loading.sources import NodeSources
from ringscope.nodes.scratch import ScratchFolder
from ringscope.testcases import CPP_STORE


class Review(NamedTuple):
    """The problems that could cost points in the course, although the solution runs in Ringscope.

    Attributes:
        errors: The errors with which the student's own `make` fails.
        hand_in: Reasons why the build may fail with the course's framework or standard library.
        warnings: Compiler warnings about code that may fail on another machine.
        changes: Changes to framework files, which are lost when handing in.
        suspects: Hints to show if points are lost: most `warnings`, plus typos like `=` for `==`.
    """

    errors: Sequence[Diagnostic] = ()
    hand_in: Sequence[Diagnostic] = ()
    warnings: Sequence[Diagnostic] = ()
    changes: Sequence[Diagnostic] = ()
    suspects: Sequence[Diagnostic] = ()

    @property
    def obstacles(self) -> list[str]:
        """Messages on why the solution may not build, or may behave differently, once handed in."""
        return [
            *(
                f"Your code runs in Ringscope, but `make` fails, so it would earn 0 points. {issue}"
                for issue in self.errors
            ),
            *(
                f"Your code runs in Ringscope, but may not build after you submit it. {issue}"
                for issue in self.hand_in
            ),
            *(
                (
                    "Your code runs in Ringscope, but may behave differently after you submit it. "
                    f"{issue}"
                )
                for issue in self.changes
            ),
        ]


def review(sources: NodeSources, built: Built) -> Review:
    """Check a solution for build and hand-in problems. Files that compiled before are skipped."""
    errors, hand_in = _errors(sources), [*lost_parts(sources)]
    if errors and not _errors(sources, has_stdint=True):
        # The verdict must not depend on the library of this machine.
        advice = (
            "`make` fails on this machine, because the code needs #include <stdint.h>. Only older "
            "C++ libraries include this header automatically."
        )
        errors, hand_in = [], [*hand_in, *_as_hand_in(errors, advice)]
    elif not errors and (handed_in := with_course_includes(sources)) != sources:
        advice = (
            "This code needs an #include that you added to one of the course's files, but that "
            "file is not submitted. Add the #include to your own files."
        )
        hand_in += _as_hand_in(_errors(handed_in), advice)
    errors += _unbuilt_store(sources)
    suspected = suspects([*built.warnings, *built.slips], sources.modules)
    return Review(errors, hand_in, built.warnings, [*lost_changes(sources)], suspected)


def _as_hand_in(errors: Sequence[Diagnostic], advice: str) -> list[Diagnostic]:
    """Turn the first of `errors` into a warning about the course's build, ending with `advice`.

    The errors come from a missing `#include`, so the first one is enough.
    """
    return [error._replace(kind="hand-in", text=f"{error.text} {advice}") for error in errors[:1]]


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


def _errors(sources: NodeSources, has_stdint: bool = False) -> list[Diagnostic]:
    """Compile the student's files as their own `make` would, and return the errors.

    Returns an empty list if the check is not possible. `has_stdint` adds `<stdint.h>` to each file.
    """
    if forces_headers(sources):
        return []
    compiler, texts = find_compiler(), sources.modules
    tolerance = compiler.flags
    if not has_stdint:  # Ringscope's flags add this header, but the student's `make` does not.
        tolerance = " ".join(tolerance).replace("-include stdint.h", "").split()

    def check(unit: str, flags: list[str]) -> Job:
        words = [*flags, *include_flags(sources), *tolerance, "-fsyntax-only", unit]
        read = sorted((path, texts[path]) for path in included(unit, texts, texts.__getitem__))
        return Job(cache.entry(compiler, words, read) / "checked", [*compiler.command, *words])

    student_units = (
        unit for unit in units_of(sources) if not FRAMEWORK.fullmatch(basename(unit).split(".")[0])
    )
    try:
        with suppress(OSError), ScratchFolder() as folder:
            sources.write(folder)
            flags = make_flags(sources, folder)
            run_jobs([check(unit, flags[unit]) for unit in student_units], folder)
    except CompilerError as error:
        return errors_in(str(error), sources)
    return []
