"""Find the shipped scenarios and example nodes, and resolve the file names that users type.

A name such as `read` can mean a shipped scenario or a user's own file. `look_up` decides which.

This module imports nothing from Ringscope, so that `ringscope serve` can list the names without
loading the simulation.
"""

import os
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from os import PathLike
from pathlib import Path, PurePosixPath
from typing import NamedTuple

#: The seven scenarios of the course, in the order of its graders.
COURSE_SCENARIOS = (
    "singlefailure",
    "multifailure",
    "msgdropsinglefailure",
    "create",
    "delete",
    "read",
    "update",
)
#: This folder is next to this file in an installed package, and at the top level in the repository.
TESTCASES_DIR = next(
    folder
    for folder in (Path(__file__).parents[1] / "testcases", Path(__file__).parents[3] / "testcases")
    if folder.is_dir()
)
#: The files by which a folder of C++ is recognised: that of MP1, and that of MP2.
CPP_FILES = CPP_MAIN, CPP_STORE = "MP1Node.cpp", "MP2Node.cpp"
#: This file marks a folder as a solution in C. Ringscope recognises it, but cannot run it.
_IN_C = "mp1_node.c"
_CPP_ENDINGS = (".cpp", ".cc", ".cxx", ".c", ".h", ".hpp")
#: The folder of the example nodes.
NODES_DIR = TESTCASES_DIR / "nodes"
#: The earlier versions of the examples, as `NAME@DIGEST.py`. Stored runs and links need them.
LEGACY_NODES_DIR = NODES_DIR / "legacy"
#: The tests that come with Ringscope. The name of this folder stands for them in commands.
SUITE_DIR = TESTCASES_DIR / "suite"
#: The name of the built-in store, wherever a user names the code that the peers run.
BUILT_IN = "built-in"
#: The file with the settings of a folder of tests.
_SETTINGS_FILE = "tests.toml"


def shipped() -> dict[str, Path]:
    """Return the file of each shipped scenario by name.

    The course's scenarios come first, and the demonstrations of single faults come last.
    """
    files = sorted(TESTCASES_DIR.glob("*.conf"), key=lambda path: _course_first(path.stem))
    return {path.stem: path for path in (*files, *sorted(TESTCASES_DIR.glob("faults/*.conf")))}


def shipped_nodes() -> dict[str, Path]:
    """Return the file of each shipped example node by name."""
    return {path.stem: path for path in sorted(NODES_DIR.glob("*.py"))}


def list_tests(folder: Path) -> list[Path]:
    """Return the scenario files directly in `folder`, sorted so that t2 comes before t10."""
    tests = (path for path in folder.iterdir() if is_test_name(path.name))
    return sorted(tests, key=lambda path: rank_test(path.name))


def rank_test(name: str) -> list[str]:
    """Return the key by which the file `name` is sorted among the tests of a suite."""
    parts = re.split(r"(\d+)", name.casefold())
    return [part.zfill(20) if part.isdecimal() else part for part in parts]


def is_test_name(name: str) -> bool:
    """Return whether the file `name` is a scenario."""
    return _has_ending(name, ".conf")


def is_toml_name(name: str) -> bool:
    """Return whether the file `name` is a TOML file."""
    return _has_ending(name, ".toml")


def is_settings_name(name: str) -> bool:
    """Return whether the file `name` is the `tests.toml` of a folder of tests."""
    return _intended_name(name) == _SETTINGS_FILE


def list_settings_files(folder: Path) -> list[Path]:
    """Return the files in `folder` that stand for its `tests.toml`. More than one is a mistake."""
    paths = (path for path in folder.iterdir() if is_settings_name(path.name))
    return sorted(path for path in paths if path.is_file())


def _has_ending(name: str, ending: str) -> bool:
    """The hidden copies that macOS and editors add do not count."""
    return _intended_name(name).endswith(ending) and not name.startswith((".", "~"))


def _intended_name(name: str) -> str:
    """Return `name` in lower case, without the ending that Notepad adds."""
    return name.lower().removesuffix(".txt")


def is_suite(path: Path) -> bool:
    """Return whether `path` is a folder with scenario files, and not itself a C++ solution."""
    with suppress(OSError, ValueError):
        return path.is_dir() and not _has_sources(path) and bool(list_tests(path))
    return False


def locate_old_version(path: Path) -> Path:
    """Return `path`, unless it names a `NAME@DIGEST.py` that is now in the subfolder `legacy`."""
    moved = path.parent / LEGACY_NODES_DIR.name / path.name
    has_moved = "@" in path.name and not os.path.exists(path) and os.path.isfile(moved)
    return moved if has_moved else path


def is_node_file(path: Path) -> bool:
    """Return whether `path` is code for peers: a Python file, a zip, or a folder with C++.

    This reads the disk, so use it only for paths from the local user.
    """
    return is_node_name(path.name) or is_solution(path)


def is_node_name(name: str) -> bool:
    """Return whether `name` ends in `.py`. This reads no file, so it is safe for remote input."""
    return Path(name).suffix.lower() == ".py"


def is_solution(path: Path) -> bool:
    """Return whether `path` is a zip, or a folder with a student's C++ at most two levels down."""
    if path.suffix.lower() == ".zip":
        return True
    with suppress(OSError, ValueError):
        return path.is_dir() and any(any(_below(path, name)) for name in (*CPP_FILES, _IN_C))
    return False


def _below(folder: Path, name: str) -> Iterator[Path]:
    return (match for depth in range(3) for match in folder.glob(f"{'*/' * depth}{name}"))


def solutions_among(paths: Iterable[str], needs_mp1: bool = True) -> list[list[str]]:
    """Given the `paths` of all files, find the folders with C++ solutions of MP1 and of MP2.

    An MP1 folder has `MP1Node.cpp`. An MP2 folder also has `MP2Node.cpp`. If there are several
    folders of a kind, the least deeply nested ones are returned.

    If there is no such MP2 folder, a folder with just `MP2Node.cpp` is accepted in its place. With
    `needs_mp1`, this happens only if there is no MP1 folder either.

    Returns:
        Two sorted lists: the MP1 folders and the MP2 folders.
    """
    files = set(map(PurePosixPath, paths))
    homes = {file.parent for file in files if file.name == CPP_MAIN}
    homes = {home for home in homes if homes.isdisjoint(home.parents)}
    stores = {file.parent for file in files if file.name == CPP_STORE}
    if homes.isdisjoint(stores) and not (needs_mp1 and homes):
        homes |= stores
    found = []
    for has_store in False, True:
        matches = [home for home in homes if (home in stores) == has_store]
        depth = min((len(home.parts) for home in matches), default=0)
        found.append(sorted("/".join(home.parts) for home in matches if len(home.parts) == depth))
    return found


def assignments_in(path: Path, needs_mp1: bool = True) -> list[Path]:
    """Split a student's repository into its two assignments: return `[MP1 folder, MP2 folder]`.

    Returns `[path]` if either folder is missing or ambiguous. If `needs_mp1` is true, an MP2 folder
    counts only if it has its own `MP1Node.cpp`.
    """
    with suppress(OSError, ValueError):
        files = (file for name in CPP_FILES for file in _below(path, name))
        found = solutions_among((file.relative_to(path).as_posix() for file in files), needs_mp1)
        if list(map(len, found)) == [1, 1]:
            return [path / folder for [folder] in found]
    return [path]


class Named(NamedTuple):
    """The file or folder that a name or path from the user refers to. `look_up` returns this.

    Pass this object on instead of the name, so that the name is resolved only once.

    Attributes:
        word: The text that refers to this file on a command line.
        note: A note for the user on which file was chosen, if the name was ambiguous.
    """

    path: Path
    word: str
    note: str = ""

    def each_assignment(self, has_mp1: bool = True) -> "list[Named]":
        """Split a student's repository into its assignments: return its MP1 and MP2 folders.

        With `has_mp1=False`, the MP1 folder is left out. Returns `[self]` if this is not a
        repository with both assignments.
        """
        found = assignments_in(self.path, has_mp1)
        if len(found) == 1:
            return [self]
        folders = found if has_mp1 else found[1:]
        return [look_up(folder)._replace(note=self.note) for folder in folders]


def look_up(given: PathLike[str] | str) -> Named:
    """Resolve a name or path from the local user to the file or folder that it means.

    - A bare word such as `read` can mean a scenario, example or suite that comes with Ringscope.
    - So can `Path("read")`, if the user has no such file. The result then has a note about it.
    - A C++ source file resolves to the folder of the solution that it belongs to.
    """
    path = locate_old_version(Path(given))
    if given == "":
        return Named(path, "", "The name is empty, so Ringscope uses the current folder.")
    if given == SUITE_DIR.name and not (path.is_file() or is_suite(path) or is_solution(path)):
        return Named(SUITE_DIR, SUITE_DIR.name)
    if not isinstance(given, str) and (found := _find_shipped_for_path(path)):
        return found
    word = given if isinstance(given, str) and not given.startswith("-") else _word_for(path)
    if word == path.name and (shipped_file := (shipped_nodes() | shipped()).get(word)):
        return _prefer_users_file(word, shipped_file)
    if (path.suffix in _CPP_ENDINGS or path.name == "Makefile") and path.is_file():
        folders = path.absolute().parents[:2]  # A header may be in a subfolder.
        path = next((folder.resolve() for folder in folders if _has_sources(folder)), path)
    # Resolve "." and "..", because a C++ solution is named after its folder.
    elif word and path.name in ("", "..") and is_solution(path):
        path = path.resolve()
    return Named(path, word)


def shipped_scenario(name: str) -> Named:
    """Return the shipped scenario `name`, even if the user has a file with the same name."""
    path = shipped()[name]
    return Named(path, name if look_up(name).path == path else str(path))


def _find_shipped_for_path(path: Path) -> Named | None:
    """Resolve a path such as `Path("read")` to the shipped scenario or example of that name.

    Returns None if there is no such shipped file, or if the path points to the user's own work.
    """
    word = str(path)
    is_bare_word = word == path.name == path.stem
    if not is_bare_word:
        return None
    shipped_file = (shipped_nodes() | shipped()).get(word)
    if shipped_file is None or path.is_file() or is_solution(path):
        return None
    if path.is_dir() and is_node_file(shipped_file):
        return None  # A student's unfinished folder must not get the points of our example.
    found = _prefer_users_file(word, shipped_file)
    note = f"There is no file {word}, so Ringscope uses its built-in {word}."
    return found._replace(note=found.note or note)


def _prefer_users_file(word: str, shipped_file: Path) -> Named:
    """Resolve `word` to the user's own file or solution if there is one, or else to `shipped_file`.

    For example, a student's folder `store` must not be mistaken for the shipped example.
    """
    plain = Path(word)
    file = Path(shipped_file.name)
    has_file = file.is_file() and not file.samefile(shipped_file)
    noun = "example" if is_node_file(shipped_file) else "scenario"
    description = f"the {noun} that comes with Ringscope"
    for candidate, is_meant in (
        (plain, plain.is_file()),
        (file, has_file and is_node_file(file)),
        (plain, is_solution(plain)),
    ):
        if is_meant:
            return Named(
                candidate,
                _word_for(candidate),
                f"Using your {_word_for(candidate)} for {word}, not {description}.",
            )
    if has_file or plain.is_dir():
        other = _word_for(file if has_file else plain)
        return Named(
            shipped_file, word, f"Using {description} for {word}; to use your own, pass {other}"
        )
    return Named(shipped_file, word)


def _word_for(path: Path) -> str:
    """Format `path` as an unambiguous command-line argument.

    For example, `read` becomes `./read`, so that it is not taken for the shipped scenario. A path
    that looks like an option gets the same prefix.
    """
    word = f"{path}/" if os.path.isdir(path) else str(path)
    return f"./{word}" if word.startswith("-") or word == path.stem else word


def _has_sources(folder: Path) -> bool:
    homes = (folder, folder / "src")
    return any((home / name).exists() for home in homes for name in (*CPP_FILES, _IN_C))


def _course_first(name: str) -> tuple[int, str]:
    if name in COURSE_SCENARIOS:
        return COURSE_SCENARIOS.index(name), name
    return len(COURSE_SCENARIOS), name
