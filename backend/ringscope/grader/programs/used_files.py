"""Determine which of a student's files became part of a program."""

import re
from collections.abc import Iterator, Mapping
from fnmatch import fnmatchcase
from posixpath import basename, splitext

from ringscope.grader.programs.source_files import SourceFile
from ringscope.grader.programs.submissions import MAKEFILES, SUBMITTED_FILES, Skeleton, Submission
from ringscope.grader.programs.workspace import files_to_build, files_to_copy
from ringscope.intake import IntakeError
from ringscope.nodes.cpp.folder import included
from ringscope.nodes.cpp.hand_in import is_framework_file


def find_used_files(work: Submission, skeleton: Skeleton, *, is_built: bool) -> dict[str, str]:
    """Return the role of each file that the program uses, by its path in `work.files`."""
    if work.problem:
        return {}
    try:
        files = work.files if work.is_node else files_to_build(work.files, work.kind, skeleton)
        files = files_to_copy({n: file for n, file in files.items() if file is work.files.get(n)})
    except IntakeError:
        return {}
    sources = {name: SourceFile(name, file) for name, file in files.items()}
    if work.is_node:
        code = {name for name in files if name.endswith(".py")}
    elif skeleton:
        code = {*files}
    else:
        code = set()
        unread = {**sources}

        def read_once(name: str) -> str:
            return unread.pop(name).text if name in unread else ""

        for unit in _list_compiled(sources, is_built=is_built):
            code.update(included(unit, files, read_once))
    return {
        name: "part of the program" if name in code else "copied with the program"
        for name, source in sources.items()
        if name in code or not (source.language == "cpp" or source.is_like_node)
    }


def list_makefile_words(sources: Mapping[str, SourceFile]) -> set[str]:
    """Return the words in a project's Makefile, which include the names of the files it builds."""
    text = "\n".join(sources[name].text for name in MAKEFILES if name in sources)
    return {word.removeprefix("./") for word in re.findall(r"[\w./*+-]+", re.sub("#.*", "", text))}


def _list_compiled(sources: Mapping[str, SourceFile], *, is_built: bool) -> Iterator[str]:
    """Yield the files that the student's own Makefile seems to use."""
    words = list_makefile_words(sources)
    names = {*map(basename, words)}
    patterns = {"*.c", "*.cc", "*.cpp", "*.cxx"} & names
    taken = set[str]()
    for path in sorted(
        sources, key=lambda path: (basename(path) not in SUBMITTED_FILES, len(path))
    ):
        source = sources[path]
        is_used = path in words or path in SUBMITTED_FILES
        is_used |= path == source.name and is_framework_file(path)
        # Variables and wildcards hide paths. But a program that builds has each file only once.
        if is_built and not is_used and source.ending:
            is_named = source.name in names or f"{splitext(source.name)[0]}.o" in names
            is_named |= any(fnmatchcase(source.name, pattern) for pattern in patterns)
            is_used = is_named and taken.isdisjoint({source.name, *source.roles})
        if is_used and (path in MAKEFILES or source.language):
            taken.add(source.name)
            yield path
