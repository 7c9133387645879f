"""Build the error messages about shared state, the real clock and unseeded randomness."""

import ast
import linecache
from collections.abc import Iterable, Iterator

from ringscope.peers.python.inspection.containers import Label, MutableObject
from ringscope.peers.python.inspection.outside import OutsideCall, only_prints
from ringscope.peers.python.loading.code import NodeCode
from ringscope.support.phrasing import join_words
from ringscope.support.user_classes import parse_or_empty


def outside_complaint(
    code: NodeCode, calls: Iterable[OutsideCall], *, trusts_names: bool = False
) -> str | None:
    """Return an error message about the first use of the real clock or of unseeded randomness.

    Calls whose result is only printed are harmless. Returns None if all `calls` are harmless. The
    message also lists up to five lines with similar calls. `trusts_names` is as in `only_prints`.
    """
    used = [call for call in calls if not _only_prints(code, call, trusts_names=trusts_names)]
    if not used:
        return None
    first = used[0]
    same_kind = (call for call in used if bool(call.clock) == bool(first.clock))
    lines = {call.line for call in same_kind if call.file == first.file}
    others = [str(line) for line in sorted(lines - {first.line})][:5]
    also = ""
    if others:
        noun = "lines" if len(others) > 1 else "line"
        also = f" (also in {noun} {join_words(others)})"
    where = f"{code.file_name(first.file)}:{first.line}"
    if first.clock:
        return f"{where}: {first.clock} reads the real clock{also}; count ticks with self.now"
    return (
        f"{where}: this line uses randomness that does not come from the run's seed{also}; use "
        "self.random"
    )


def sharing_complaint(code: NodeCode, label: Label, change: tuple[str, int] | None) -> str:
    """Return a message saying that the node modifies an object which all peers share.

    `change` is the file and line that modifies the object, or None if that is unknown.
    """
    file = code.shared.files.get(label.module, "")
    line = _definition(_source(code, file), label) if file else None
    defined = f"{code.file_name(file)}:{line}" if line else ""
    if change:
        changing_file, changing_line = change
        where = f"{code.file_name(changing_file)}:{changing_line}"
        subject = "this line"
    else:
        where = defined or code.name
        subject = "the node"
    name = label.name
    if defined and defined != where:
        name += f" (from {defined})"
    return (
        f"{where}: {subject} changes {name}, which all peers share; "
        "keep state in attributes of self that you set in start(), and send messages to inform "
        "other peers"
    )


def class_state_warnings(code: NodeCode, changed: Iterable[MutableObject]) -> Iterator[str]:
    """Yield a warning for each changed object that is a class attribute of the node or workload."""
    classes = tuple(f"{cls.__name__}." for cls in (*code.cls.__mro__, *code.model_classes))
    for mutable in changed:
        name = mutable.label_of_change(code.shared.initial[mutable]).name
        if name.startswith(classes) and not hasattr(mutable.holder, "cache_info"):
            yield (
                f"{code.name}: {name} changes during a run, but all peers and runs share this "
                "attribute; set the attribute in the method start() instead"
            )


def _only_prints(code: NodeCode, call: OutsideCall, *, trusts_names: bool) -> bool:
    files = code.sources.modules if code.sources else {}
    others = "\n".join(text for file, text in files.items() if file != call.file)
    return only_prints(_source(code, call.file), call.line, others, trusts_names=trusts_names)


def _definition(source: str, label: Label) -> int | None:
    """Return the number of the line in `source` that defines the name `label.word`, or None.

    Among several, choose the nearest to line `label.near`, or the least indented if that is 0.
    """
    found = []
    for node in ast.walk(parse_or_empty(source)):
        match node:
            case (
                ast.Name(id=word, ctx=ast.Store()) | ast.arg(arg=word) | ast.FunctionDef(name=word)
            ):
                if word == label.word:
                    distance = abs(node.lineno - label.near) if label.near else node.col_offset
                    found.append((distance, node.lineno))
    return min(found)[1] if found else None


def _source(code: NodeCode, file: str) -> str:
    if code.sources and file in code.sources.modules:
        return code.sources.modules[file]
    return "".join(linecache.getlines(file))
