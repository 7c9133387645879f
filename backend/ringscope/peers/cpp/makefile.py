"""Find the flags with which a plain `make` would compile each file of a solution.

The flags come from `make --dry-run`. Its shell is replaced by `true`, so that an ordinary Makefile
executes no commands. A Makefile can override the shell or write files, so make runs in the sandbox.
"""

import re
import shlex
import shutil
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from posixpath import basename, dirname

from ringscope.peers.cpp.compiler import DEFAULT_STANDARD
from ringscope.peers.cpp.folder import BUILD_FILES, strip_makefile_comments, units_of
from ringscope.peers.cpp.sandbox import cpp_isolation
from ringscope.peers.python.loading.sources import NodeSources

#: The course's C++ standard, which is used for a folder without a Makefile.
COURSE_STANDARD = "-std=c++11"
_MAX_SECONDS = 20
#: The flags to keep. The standard library's macros are dropped, because they change types that the
#: driver shares with the solution.
_KEPT = re.compile(r"-[DU](?!_GLIBCXX|_LIBCPP)[A-Za-z_].*|-fpermissive", re.DOTALL)
_STANDARD = re.compile(r"--?std=((?:c|gnu)\+\+\w\w)")
#: Matches the assignments that apply to all targets.
_ASSIGNMENT = re.compile(r"^(?:\w+ *[:+?]?=|\s*(?:set|add_\w+|target_\w+) *\()(.*)", re.MULTILINE)
#: At the start of a line, `-include` is a make directive and not a compiler flag.
_FORCED_HEADER = re.compile(r'[ \t="]-include\b|precompile_headers')
#: A fallback rule, so that make does not fail on the missing files that the driver replaces.
_ANY_FILE = b".DEFAULT:\n\t@:\n"


def make_flags(
    sources: NodeSources, folder: Path, standard: str = DEFAULT_STANDARD
) -> dict[str, list[str]]:
    """Return the Makefile's `-std`, `-D`, `-U` and `-fpermissive` flags for each source file.

    Args:
        folder: A folder that holds a copy of `sources`.
        standard: The `-std` flag to use if there is a Makefile, but it gives none for a file.

    Raises:
        OSError: If make or its sandbox cannot be started.
    """
    units = units_of(sources)
    recipe = next((name for name in sources.modules if basename(name) in BUILD_FILES), None)
    if recipe is None:
        return {unit: [COURSE_STANDARD] for unit in units}
    commands = _dry_run(folder, recipe)

    def compiling(unit: str) -> list[str]:
        return next((words for words in commands if basename(unit) in map(basename, words)), [])

    default_command = compiling(sources.main) or _assigned(sources.modules[recipe])
    return {unit: _flags(compiling(unit) or default_command, standard) for unit in units}


def forces_headers(sources: NodeSources) -> bool:
    """Return whether the build file makes the compiler add a header, as `-include` does."""
    recipes = (text for name, text in sources.modules.items() if basename(name) in BUILD_FILES)
    return any(_FORCED_HEADER.search(strip_makefile_comments(recipe)) for recipe in recipes)


def _dry_run(folder: Path, recipe: str) -> list[list[str]]:
    """Return the commands that `make` would run, split into words, or [] if make cannot be used."""
    make = shutil.which("make")
    no_shell = shutil.which("true")
    if basename(recipe) == "CMakeLists.txt" or not (make and no_shell):
        return []
    command = [make, "--dry-run", "--keep-going", "--no-print-directory"]
    command += ["-C", f"./{dirname(recipe)}", "-f", basename(recipe), "-f", "-"]
    with suppress(subprocess.TimeoutExpired):
        ran = cpp_isolation().run(
            [*command, f"SHELL={no_shell}"], folder, {}, _ANY_FILE, _MAX_SECONDS
        )
        printed = ran.stdout.decode(errors="replace")
        commands = map(_words, printed.replace("\\\n", " ").splitlines())
        return [words for words in commands if words and words[0] not in ("echo", "printf", ":")]
    return []


def _assigned(recipe: str) -> list[str]:
    """Return the words in a Makefile's variable assignments, or in a CMake file's settings."""
    text = re.sub(r"CMAKE_CXX_STANDARD\s+", "-std=gnu++", strip_makefile_comments(recipe))
    values = _ASSIGNMENT.findall(text.replace("\\\n", " "))
    return [word for value in values for word in re.split(r'[\s")]+', value)]


def _words(command: str) -> list[str]:
    try:
        return shlex.split(re.sub(r"(?<!\S)(-[DU]) +", r"\1", command))
    except ValueError:
        return []


def _flags(words: Sequence[str], standard: str) -> list[str]:
    standards = [f"-std={found[1]}" for found in map(_STANDARD.fullmatch, words) if found]
    return [(standards or [standard])[-1], *filter(_KEPT.fullmatch, words)]
