"""Make a skeleton from a student's own folder, if staff have passed none.

The framework writes the log that earns the points, so a student's edits of it must not count.
`peers.cpp.restoring` undoes them, as it does for `grade`. The result is used like a `--skeleton`.
If that is impossible, nothing runs, and the grade is in doubt.
"""

from collections.abc import Sequence
from posixpath import basename
from typing import NamedTuple

from ringscope.checking.course.official import Assignment
from ringscope.grading.submissions.programs.submission import SOLUTION, Files
from ringscope.grading.submissions.programs.workspace import MemoryFile, files_to_build
from ringscope.peers.cpp.folder import MAX_BYTES, REPLACED
from ringscope.peers.cpp.hand_in import is_framework_file
from ringscope.peers.cpp.restoring import Edit, restore_framework, write_makefile
from ringscope.peers.cpp.review import name_edits
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.intake.decoding import decode
from ringscope.support.intake.files import IntakeError, UserFile, head_of
from ringscope.support.phrasing import join_words

_HEADERS = "stdincludes.h"
_DRIVER_FILES = tuple(f"{stem}.cpp" for stem in REPLACED)


class UnrestorableError(IntakeError):
    """The course's framework cannot be restored. `reason` completes the word "because"."""

    def __init__(self, reason: str) -> None:
        super().__init__(
            f"the course's framework cannot be restored, because {reason}; pass the course's "
            "starter code with --skeleton, or correct the grade"
        )


class RestoredFolder(NamedTuple):
    """A student's solution with the course's framework and a standard Makefile.

    `undone` has the student's edits of the framework that `files` no longer have.
    """

    files: Files
    undone: Sequence[Edit]

    @property
    def notes(self) -> list[str]:
        """A sentence about the undone edits that could have changed a run, if there are any."""
        edits = [edit for edit in self.undone if edit.can_change_runs]
        if not edits:
            return []
        return [
            f"The program was built without the changes in {name_edits(edits)}, because the "
            "course takes only the MP1Node and MP2Node files."
        ]


def restore_folder(
    own: Files, kind: Assignment, *, allows_own_framework: bool
) -> RestoredFolder | None:
    """Combine the solution in a student's files `own` with the course's framework.

    Returns None if the folder is built as it is. This is so for a program without a framework, such
    as one in another language.

    Args:
        allows_own_framework: Whether a folder with a framework that is not the course's is built as
            it is, as in `grade`.

    Raises:
        UnrestorableError: The folder has a framework, but the course's cannot be made from it.
        IncompleteError: The solution is missing.
    """
    if not _has_framework(own):
        return None
    needed = (_HEADERS, *_DRIVER_FILES)
    if missing := [name for name in needed if name not in own]:
        if _HEADERS in missing and allows_own_framework:
            return None
        raise UnrestorableError(f"the folder has no {join_words(missing, last='or')}")
    texts = _read_framework(own, kind)
    sources, undone, remaining = restore_framework(NodeSources(SOLUTION[kind], texts))
    if remaining:
        raise UnrestorableError(f"code in {name_edits(remaining)} was deleted or rewritten")
    restored = dict(sources.modules)
    driver = restored.get("Application.cpp", "") + restored.get("Application.h", "")
    if kind == "mp2" and "MP2Node" not in driver:
        raise UnrestorableError("Application.cpp is the one of MP1")
    # The student's Makefile is never used, because any of its commands can change the program.
    units = {name for name in (*restored, SOLUTION["mp1"]) if name.endswith(".cpp")}
    restored["Makefile"] = write_makefile(sorted(name.removesuffix(".cpp") for name in units))
    skeleton = {name: MemoryFile(text.encode()) for name, text in restored.items()}
    return RestoredFolder(files_to_build(own, kind, {kind: skeleton}), undone)


def _has_framework(own: Files) -> bool:
    names = set(map(basename, own))
    # A program that is written from scratch may have a Log.cpp too, but it has no MP1Node.
    has_solution = not names.isdisjoint(SOLUTION.values())
    return _HEADERS in names or (has_solution and not names.isdisjoint(_DRIVER_FILES))


def _read_framework(own: Files, kind: Assignment) -> dict[str, str]:
    names = [name for name in own if _is_framework_source(name)]
    if sum(own[name].size for name in names) > MAX_BYTES:
        raise UnrestorableError(f"its files have more than {MAX_BYTES:,} bytes")
    texts = {name: _read_text(name, own[name]) for name in names}
    # Only the name of the solution matters. It shows which assignment the framework is for.
    texts[SOLUTION[kind]] = ""
    return texts


def _is_framework_source(path: str) -> bool:
    return "/" not in path and path.endswith((".cpp", ".h")) and is_framework_file(path)


def _read_text(name: str, file: UserFile) -> str:
    content = head_of(file, file.size)
    try:
        text = decode(content).text if content else ""
    except IntakeError:
        raise UnrestorableError(f"{name} is not a text file") from None
    return text.replace("\r\n", "\n").replace("\r", "\n")
