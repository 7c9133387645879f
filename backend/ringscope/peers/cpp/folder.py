"""Find the source files of a C++ solution in a folder or zip file, guided by its Makefile."""

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from posixpath import basename, dirname, join, normpath, splitext

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.cpp.text import FRAMEWORK, without_comments
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.intake.decoding import decode
from ringscope.support.intake.files import IntakeError, UserFile
from ringscope.support.intake.trees import open_tree, upwards
from ringscope.support.phrasing import join_words
from ringscope.support.testcases import CPP_FILES, CPP_MAIN, CPP_STORE, solutions_among

#: The files of the course's framework that Ringscope's driver replaces.
REPLACED = ("Application", "EmulNet", "Log")
#: The maximum total size of a solution's source files, in bytes.
MAX_BYTES = 900_000
_UNITS = (".cpp", ".cc", ".cxx")
#: The names of build files. The Makefiles are in the order in which make looks for them.
BUILD_FILES = ("GNUmakefile", "makefile", "Makefile", "CMakeLists.txt")
_MAKE_INCLUDE = re.compile(r"^-?include[ \t]+(\S+)", re.MULTILINE)
#: Matches a wildcard for all source files, in a list of sources or in a call of the compiler. Other
#: wildcards, such as `zip *.cpp`, do not say what is built.
_ALL_SOURCES = re.compile(
    r"(?:wildcard|GLOB|shell|\+\+|\$[({]C(?:C|XX)[)}]).*\*\.c|aux_source_directory", re.IGNORECASE
)
_INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*["<]([^">\n]+)[">]', re.MULTILINE)
_NODES = ("MP1Node.", "MP2Node.")
_OWN_FRAMEWORK = re.compile(r"\b(?:class|struct)\s+EmulNet\s*[{:]")
_MAIN = re.compile(r"\bint\s+main\s*\(")


def read_solution(path: Path, looked_at: set[Path], more: Sequence[str] = ()) -> NodeSources:
    """Read the files needed to build the C++ solution in the folder or zip file `path`.

    Args:
        looked_at: An output parameter. If `path` is a folder, each file that was read is added to
            this set with its folder, so that the caller can watch them for changes.
        more: The names of extra source files to include if they are next to the main file.

    Raises:
        ScenarioError: If `path` is unreadable, or has no usable solution or two for one assignment.
    """
    try:
        files = open_tree(path).files
    except (IntakeError, OSError) as error:
        raise ScenarioError(f"{path}: {getattr(error, 'strerror', None) or error}") from None
    main = _main_file(path, files)
    reader = _SourceReader(path, files, looked_at)
    build_files = _find_build_files(dirname(main), reader)
    recipe = strip_makefile_comments("".join(map(reader.read, build_files)))
    if _is_copied_over_mp1(main, recipe, reader):
        recipe = ""  # With MP1's Makefile, the solution would be graded as MP1.
    units = [main, *_find_units(dirname(main), recipe, more, reader)]
    needed = {file for unit in units for file in included(unit, files, reader.read)}
    if all(basename(file).startswith(_NODES) for file in needed):
        _check_includes(path, {file: reader.read(file) for file in sorted(needed)})
    needed.update(build_files)
    # Strip the common folder, so that a zip file of the solution has the same digest.
    top = _common_folder(dirname(build_files[0] if build_files else main), needed)
    start = len(f"{top}/") if top else 0
    return NodeSources(main[start:], {name[start:]: reader.read(name) for name in needed})


class _SourceReader:
    """Reads each of the `files` in the folder or zip file `path` once, up to `MAX_BYTES` in all."""

    def __init__(self, path: Path, files: Mapping[str, UserFile], looked_at: set[Path]) -> None:
        self.files = files
        self._path = path
        self._looked_at = looked_at
        self._texts: dict[str, str] = {}
        self._bytes_left = MAX_BYTES

    def read(self, name: str) -> str:
        if name not in self._texts:
            file_path = self._path / name
            if self._path.is_dir():
                self._looked_at.update((file_path, file_path.parent))
            self._bytes_left -= self.files[name].size
            if self._bytes_left < 0:
                raise ScenarioError(
                    f"{self._path}: the source files are larger than the limit of "
                    f"{MAX_BYTES:,} bytes"
                )
            self._texts[name] = _text(self.files[name], file_path)
        return self._texts[name]


def _find_build_files(home: str, reader: _SourceReader) -> list[str]:
    """Return the nearest build file in or above `home`, followed by the files that it includes."""
    candidates = (join(folder, name) for folder in upwards(home) for name in BUILD_FILES)
    nearest = next((name for name in candidates if name in reader.files), None)
    if nearest is None:
        return []
    parts = _MAKE_INCLUDE.findall(reader.read(nearest))
    paths = (normpath(join(dirname(nearest), part)) for part in parts)
    return [nearest, *(path for path in paths if path in reader.files)]


def _is_copied_over_mp1(main: str, recipe: str, reader: _SourceReader) -> bool:
    """Return whether the solution is MP2, in a folder that still has the Makefile of MP1."""
    home = dirname(main)
    if join(home, CPP_STORE) not in reader.files or not is_for_mp1(recipe):
        return False
    if main.endswith(CPP_STORE):
        return True
    for name in ("Application.h", "Application.cpp"):
        driver = join(home, name)
        if driver in reader.files and "MP2Node" in without_comments(reader.read(driver)):
            return True
    return False


def _find_units(home: str, recipe: str, more: Sequence[str], reader: _SourceReader) -> list[str]:
    """Return the files in `home` that `recipe` builds and that have no `main`, and `more`."""
    built = (name for name in reader.files if dirname(name) == home and _is_built(name, recipe))
    units = [name for name in built if not _MAIN.search(without_comments(reader.read(name)))]
    extra = (join(home, name) for name in more)
    return units + [name for name in extra if name in reader.files]


def _common_folder(start: str, names: Collection[str]) -> str:
    """Return the nearest folder, from `start` upwards, that contains all the files `names`."""
    chains = [list(upwards(name)) for name in names]
    return next(folder for folder in upwards(start) if all(folder in chain for chain in chains))


def _check_includes(path: Path, texts: Mapping[str, str]) -> None:
    """Raise `ScenarioError` if a file in `texts` has an `#include` of a missing course file."""
    if any(_OWN_FRAMEWORK.search(without_comments(text)) for text in texts.values()):
        # The solution has its own framework. An unused include may remain in a comment or behind
        # `#if`.
        return
    names = list(map(basename, texts))
    missing = set(map(basename, _INCLUDE.findall("\n".join(texts.values())))) - set(names)
    missing_nodes = sorted(name for name in missing if name.startswith(_NODES))
    if missing_nodes or any(FRAMEWORK.fullmatch(splitext(name)[0]) for name in missing):
        lacking = join_words([*missing_nodes, "the course's framework"])
        raise ScenarioError(
            f"{path}: has only {join_words(names)}; add {lacking}, or pass the assignment's whole "
            "folder"
        )


def included(unit: str, files: Mapping[str, object], read: Callable[[str], str]) -> Iterator[str]:
    """Yield the source file `unit`, and every file that it `#include`s directly or indirectly.

    Only paths in `files` are followed. `read` returns the text of a path.
    """
    found = {unit}
    waiting = [unit]
    while waiting:
        name = waiting.pop()
        yield name
        for header in _INCLUDE.findall(read(name)):
            path = _find_header(header, (name, unit), files)
            if path and path not in found:
                found.add(path)
                waiting.append(path)


def _find_header(header: str, includers: Sequence[str], files: Mapping[str, object]) -> str | None:
    """Return the path of `header` next to one of `includers`, or else anywhere among `files`."""
    for includer in includers:
        path = normpath(join(dirname(includer), header))
        if path in files:
            return path
    if "." not in header:  # A name such as `vector` belongs to the standard library.
        return None
    return next((file for file in files if f"/{file}".endswith(f"/{header}")), None)


def units_of(sources: NodeSources) -> list[str]:
    """Return the source files to compile, leaving out any that another file includes."""
    texts = sources.modules
    inner = {basename(header) for text in texts.values() for header in _INCLUDE.findall(text)}
    return sorted(name for name in texts if name.endswith(_UNITS) and basename(name) not in inner)


def folder_of(sources: NodeSources, path: Path) -> Path | None:
    """Return the folder on disk to which the paths in `sources` are relative.

    `path` is where `sources` was loaded from. Returns None if `path` is not a folder, or if the
    source files have changed since.
    """
    with suppress(ScenarioError):
        if path.is_dir() and read_solution(path, set()) == sources:
            main = path / _main_file(path, open_tree(path).files)
            return main.parents[sources.main.count("/")]
    return None


def files_of(sources: NodeSources, path: Path) -> dict[str, UserFile]:
    """Return the files in the solution's folder, compiled or not, except hidden ones.

    `path` is the folder or zip file that `sources` was loaded from. The keys are relative to the
    same folder as the paths in `sources`.

    Raises:
        IntakeError, OSError, ScenarioError: If `path` can no longer be read.
    """
    files = open_tree(path).files
    top = _main_file(path, files).removesuffix(sources.main)
    return {name.removeprefix(top): file for name, file in files.items() if name.startswith(top)}


def _main_file(path: Path, files: Mapping[str, UserFile]) -> str:
    """Return the path of the solution's main file. If there are both MP1 and MP2, choose MP2.

    Raises `ScenarioError` if there is no solution, or several for the same assignment.
    """
    detectors, stores = solutions_among(files)
    if len(detectors) > 1 or len(stores) > 1:
        first, second, *_ = max(detectors, stores, key=len)
        raise ScenarioError(
            f"{path}: has several solutions, such as {first} and {second}; pass the folder of one "
            "solution, or use `ringscope grade-program` to grade a whole class"
        )
    if found := stores or detectors:
        candidates = (join(found[0], name) for name in CPP_FILES)
        return next(candidate for candidate in candidates if candidate in files)
    if any(name.endswith(".c") for name in files):
        raise ScenarioError(
            f"{path}: is written for the course's old C framework, which Ringscope cannot "
            "simulate; use `ringscope grade-program` to grade it"
        )
    raise ScenarioError(
        f"{path}: has no {CPP_MAIN}; pass the folder with your C++ files, or use `ringscope "
        "grade-log` for logs"
    )


def _is_built(name: str, recipe: str) -> bool:
    """Return whether the file `name` should be compiled, given the Makefile text `recipe`.

    If the Makefile lists its source files, any other file, such as a backup copy, is left out.
    """
    stem, ending = splitext(basename(name))
    if ending not in _UNITS or stem in REPLACED:
        return False
    names_files = "MP1Node" in recipe and not _ALL_SOURCES.search(recipe)
    return not names_files or bool(re.search(rf"(?<![\w-]){re.escape(stem)}\.[oc]", recipe))


def is_for_mp1(recipe: str) -> bool:
    """Return whether the Makefile text `recipe` clearly builds only the first assignment, MP1."""
    text = strip_makefile_comments(recipe)
    may_build_more = re.search(r"MP2Node|\*\.c", text) or _MAKE_INCLUDE.search(text)
    return "MP1Node" in text and not may_build_more


def strip_makefile_comments(recipe: str) -> str:
    """Return the Makefile text `recipe` without its comments."""
    return re.sub(r"#.*", "", recipe)


def _text(file: UserFile, path: Path) -> str:
    try:
        with file.open() as opened:
            content = opened.read()
        return re.sub(r"\r\n?", "\n", decode(content).text) if content else ""
    except (IntakeError, OSError) as error:
        raise ScenarioError(f"{path}: {getattr(error, 'strerror', None) or error}") from None
