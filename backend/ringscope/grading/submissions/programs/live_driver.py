"""Run a student's C++ in the tests that the course's framework cannot run.

These tests need Ringscope's driver (`peers.cpp`). Reading the Makefile, compiling and running all
execute the student's code, so they happen in sandboxes:

1. The grader copies the sources into a new sandbox with `write_solution`.
2. There, `build_solution` links them with the driver. This sandbox has no test.
3. Each run gets a copy of that folder, and `load_solution` uses the program that is in it.
"""

import re
import shutil
from collections.abc import Sequence
from pathlib import Path
from posixpath import basename

from ringscope.checking.course.official import Assignment
from ringscope.grading.submissions.programs.submission import SOLUTION, Files
from ringscope.grading.submissions.programs.workspace import write_files
from ringscope.peers.cpp.build import Built
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.folder import read_solution
from ringscope.peers.cpp.lines import Lines
from ringscope.peers.python.loading.code import reference_of
from ringscope.peers.python.loading.sources import NodeSources

#: The folder with the student's files. It is also the name of the code in messages.
_FOLDER = "solution"
#: The files that the build leaves: the executable, and the sources as one text.
_PROGRAM = "peers"
_SOURCES = "sources.txt"
#: The file that lists the sources which come from the staff, one name per line.
_LENT = "lent.txt"


def write_solution(files: Files, kind: Assignment, lent: Sequence[str], work: Path) -> None:
    """Write the `files` of a solution for the assignment `kind` into the sandbox folder `work`.

    `lent` has the names of the files that come from the staff. No message will quote them.
    """
    used = dict(files)
    for path in files:
        name = basename(path)
        is_backup = name in SOLUTION.values() and name in files and path != name
        # A solution of MP1 may come with a store that is not written yet.
        is_unused_store = kind == "mp1" and name == SOLUTION["mp2"]
        if is_backup or is_unused_store:
            del used[path]
    write_files(used, work / _FOLDER)
    (work / _LENT).write_text("\n".join(lent), "utf-8")


def build_solution() -> None:
    """Build the solution in the current folder. Call this only inside a sandbox.

    Raises `ScenarioError` if the solution does not build with Ringscope's driver.
    """
    sources = read_solution(Path(_FOLDER), set())
    shutil.copy(new_code(sources).program(), _PROGRAM)
    Path(_SOURCES).write_text(sources.text, "utf-8")
    shutil.rmtree(_FOLDER)


def load_solution() -> CppCode:
    """Return the solution that `build_solution` has built. Call this only inside a sandbox."""
    sources = NodeSources.of(_FOLDER, Path(_SOURCES).read_text("utf-8"))
    Path(_SOURCES).unlink()  # The program must not find the staff's sources in the sandbox.
    code = new_code(sources)
    texts = dict(sources.modules)
    for name in texts.keys() & Path(_LENT).read_text("utf-8").splitlines():
        texts[name] = re.sub(".+", "(the staff's code)", texts[name])
    code.lines = Lines(NodeSources(sources.main, texts), code.program)
    code._built = Built(Path(_PROGRAM).resolve(), "", {}, [], [])
    return code


def new_code(sources: NodeSources) -> CppCode:
    """Return the code of a C++ solution. Nothing is compiled or executed yet."""
    return CppCode(reference_of(_FOLDER, sources.text), sources)
