"""Find a student's solution in the current folder, when a grading has not tested it."""

__lazy_modules__ = ["ringscope.peers.python.loading.files", "ringscope.simulation.scenario"]

from contextlib import suppress
from itertools import islice
from pathlib import Path

from ringscope.peers.python.loading.files import has_node
from ringscope.simulation.scenario import ScenarioError
from ringscope.support.testcases import CPP_FILES, assignments_in

#: A folder with more Python files than this is hardly a solution, and reading them takes time.
_MAX_PYTHON_FILES = 50
_MAX_BYTES_READ = 100_000


def find_solution() -> str | None:
    """Return the argument with which `ringscope grade` tests the user's code here, or None.

    No file is executed.
    """
    with suppress(OSError):
        return _find_cpp_solution() or _find_python_node()
    return None


def _find_cpp_solution() -> str | None:
    for depth in range(3):
        files = (file for name in CPP_FILES for file in Path().glob(f"{'*/' * depth}{name}"))
        folders = sorted({file.parent for file in files})
        if not folders:
            continue
        if depth == 0 or len(assignments_in(Path())) > 1:
            return "."
        return f"./{folders[0].as_posix()}"
    return None


def _find_python_node() -> str | None:
    for path in sorted(islice(Path().glob("[!.-]*.py"), _MAX_PYTHON_FILES)):
        if path.is_file() and _is_node(path):
            return path.name
    return None


def _is_node(path: Path) -> bool:
    with path.open("rb") as file:
        start = file.read(_MAX_BYTES_READ).replace(b"\0", b"")  # UTF-16 has zero bytes.
    # Most files are ruled out here, which saves importing the loader of nodes.
    if b"ringscope" not in start or not (b"Node" in start or b"Program" in start):
        return False
    try:
        return has_node(path)
    except ScenarioError:  # An unfinished solution still needs the hint.
        return True
