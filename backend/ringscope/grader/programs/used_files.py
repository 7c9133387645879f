"""Determine which of a student's files became part of a program."""

import re
from collections.abc import Iterator, Mapping
from fnmatch import fnmatchcase
from posixpath import basename, splitext

from ringscope.grader.programs._submission import MAKEFILES, Skeleton, Submission
from ringscope.grader.programs.source_files import SourceFile
from ringscope.grader.programs.workspace import files_to_build, files_to_copy
from ringscope.intake.files import IntakeError
from ringscope.nodes.cpp.folder import included
from ringscope.nodes.cpp.hand_in import SUBMITTED_FILES, is_framework_file

_WILDCARDS = {"*.c", "*.cc", "*.cpp", "*.cxx"}


def find_used_files(work: Submission, skeleton: Skeleton, *, is_built: bool) -> dict[str, str]:
    """Return the role of each file that the program uses, by its path in `work.files`."""
    if work.problem:
        return {}
    try:
        built = work.files if work.is_node else files_to_build(work.files, work.kind, skeleton)
        submitted = {name: file for name, file in built.items() if file is work.files.get(name)}
        files = files_to_copy(submitted)
    except IntakeError:
        return {}
    sources = {name: SourceFile(name, file) for name, file in files.items()}
    if work.is_node:
        code = {name for name in files if name.endswith(".py")}
    elif skeleton:
        code = set(files)
    else:
        code = _find_code_of_makefile(sources, is_built=is_built)
    roles = {}
    for name, source in sources.items():
        if name in code:
            roles[name] = "part of the program"
        elif source.language != "cpp" and not source.is_like_node:
            roles[name] = "copied with the program"
    return roles


def _find_code_of_makefile(sources: Mapping[str, SourceFile], *, is_built: bool) -> set[str]:
    """Return the files that the student's own Makefile seems to compile, and their includes."""
    unread = dict(sources)

    def read_once(name: str) -> str:
        return unread.pop(name).text if name in unread else ""

    code: set[str] = set()
    for unit in _list_compiled(sources, is_built=is_built):
        code.update(included(unit, sources, read_once))
    return code


def list_makefile_words(sources: Mapping[str, SourceFile]) -> set[str]:
    """Return the words in a project's Makefile, which include the names of the files it builds."""
    text = "\n".join(sources[name].text for name in MAKEFILES if name in sources)
    without_comments = re.sub("#.*", "", text)
    return {word.removeprefix("./") for word in re.findall(r"[\w./*+-]+", without_comments)}


def _list_compiled(sources: Mapping[str, SourceFile], *, is_built: bool) -> Iterator[str]:
    """Yield the files that the student's own Makefile seems to use."""
    words = list_makefile_words(sources)
    names = {basename(word) for word in words}
    taken: set[str] = set()
    for path in sorted(sources, key=_rank_solutions_first):
        source = sources[path]
        is_framework = path == source.name and is_framework_file(path)
        is_used = path in words or path in SUBMITTED_FILES or is_framework
        # Variables and wildcards hide paths. But a program that builds has each file only once.
        if is_built and not is_used and source.ending and _is_named(source.name, names):
            is_used = taken.isdisjoint({source.name, *source.roles})
        if is_used and (path in MAKEFILES or source.language):
            taken.add(source.name)
            yield path


def _rank_solutions_first(path: str) -> tuple[bool, int]:
    return basename(path) not in SUBMITTED_FILES, len(path)


def _is_named(file_name: str, names: set[str]) -> bool:
    """Return whether the `names` in a Makefile include the file, its object file or a wildcard."""
    if file_name in names or f"{splitext(file_name)[0]}.o" in names:
        return True
    return any(fnmatchcase(file_name, pattern) for pattern in _WILDCARDS & names)
