"""The functions of `nodes.cpp.hand_in` in release 0.12. Today, `restore_framework` finds edits."""

import re
from collections.abc import Iterator
from posixpath import basename, splitext

from ringscope.nodes.cpp.compiler_errors import Diagnostic
from ringscope.nodes.cpp.folder import BUILD_FILES, REPLACED
from ringscope.nodes.cpp.hand_in import is_framework_file
from ringscope.nodes.cpp.restoring import Edit, restore_framework
from ringscope.nodes.cpp.text import methods
from ringscope.nodes.loading.sources import NodeSources

_LOST = "This code is lost: the course's script submits only the MP1Node and MP2Node files."


def lost_parts(sources: NodeSources) -> Iterator[Diagnostic]:
    """Yield diagnostics for the files and declarations that are lost on submission."""
    for edit in _list_edits(sources):
        if edit.file.endswith(".h") or not is_framework_file(edit.file):
            yield Diagnostic(edit.file, edit.line, "hand-in", _LOST)


def lost_changes(sources: NodeSources) -> Iterator[Diagnostic]:
    """Yield diagnostics for the changes to the framework's methods, except the driver's."""
    for edit in _list_edits(sources):
        if edit.file.endswith(".cpp") and is_framework_file(edit.file) and not _controls_run(edit):
            yield Diagnostic(edit.file, edit.line, "hand-in", _LOST)


def changes_to_run_control(sources: NodeSources) -> Iterator[tuple[str, int, str]]:
    """Yield `(file, line, name)` for the changed methods and macros of the driver and `Params`."""
    for file, line, _ in filter(_controls_run, _list_edits(sources)):
        text = sources.modules[file]
        names = [basename(file), *(name for name, first, _ in methods(text) if first <= line)]
        names += re.findall(r"#\s*define\s+(\w+)", text.split("\n")[line - 1])
        yield file, line, names[-1]


def _controls_run(edit: Edit) -> bool:
    return splitext(basename(edit.file))[0] in (*REPLACED, "Params")


def _list_edits(sources: NodeSources) -> list[Edit]:
    _, undone, remaining = restore_framework(sources)
    return [
        edit
        for edit in (*undone, *remaining)
        if edit.can_change_runs or not is_framework_file(edit.file)
        if basename(edit.file) not in BUILD_FILES
    ]
