"""Make small edits to a copy of a student's C++, to test whether a memory error costs points.

There are three kinds of edits:

- A `delete` or a `free` is removed.
- An *oversized copy* is corrected, such as `memcpy(buffer, &node->timeOutCounter, sizeof(long))`
  for an `int`. The other four bytes belong to the same object, so no memory checker reports it.
- A read of the field `success` gets a value for a READREPLY, where the course leaves it unset.

Types are looked up by name, without a compiler. So a line is only a suspect, until the edited
program behaves differently.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.statements import (
    Span,
    Statement,
    find_closing,
    mask_non_code,
    parse_functions,
)

_BYTES_BY_TYPE = {
    "bool": 1, "char": 1, "short": 2, "int": 4, "unsigned": 4, "long": 8, "size_t": 8, "time_t": 8,
    **{f"{sign}int{8 * size}_t": size for sign in ("", "u") for size in (1, 2, 4, 8)},
}  # fmt: skip
_MAX_INTEGER_BYTES = 8
#: Matches an integer type. The group is the word that decides its size, as in `unsigned long int`.
_TYPE = rf"\b(?:unsigned\s+)?({'|'.join(_BYTES_BY_TYPE)})(?:\s+(?:long|int))*"
_CALL = re.compile(r"(?:\bstd)?(?:::)?\b(memcpy|memmove)\s*\(")
#: Matches `&a->b[i].c`, with an optional cast and parentheses. The group is the variable.
_ADDRESS = re.compile(r"(?:\([\w\s]+\*\s*\))?[\s(]*&[\s(]*((?:\w|\.|->|\[\w+\]|\(\))*\w)[\s)]*")
#: Matches `reply->success` unless it is assigned. The groups are `reply->` and `reply`.
_READS_SUCCESS = re.compile(r"(?<![\w.>])((\w+)(?:\.|->))success\b(?!\s*=[^=])")
_FREES = re.compile(r"(?:delete\b|(?:(?:std)?::)?free\s*\()[^;]*;")


class Repair(NamedTuple):
    """An edit that replaces the characters `span` of `file` with `text`."""

    file: str
    span: Span
    text: str


class OversizedCopy(NamedTuple):
    """A call of `memcpy` or `memmove` that reads or writes past the end of an integer variable.

    Attributes:
        does: What the call does wrong, such as "reads 8 bytes from `count`, which has only 4".
        repair: An edit after which the call copies only the variable's value.
    """

    location: CodeLocation
    does: str
    repair: Repair


class SuccessRead(NamedTuple):
    """A read of the field `success` of the course's `Message`.

    Attributes:
        is_for_read_reply: Whether the code around it seems to handle a READREPLY.
        repair: An edit after which a READREPLY counts as a success if it has a value.
    """

    location: CodeLocation
    is_for_read_reply: bool
    repair: Repair


def apply_repairs(texts: Mapping[str, str], repairs: Iterable[Repair]) -> dict[str, str]:
    """Return the new texts of the files that `repairs` change. `texts` has all files by path."""
    edited: dict[str, str] = {}
    for file, span, replacement in sorted(repairs, reverse=True):
        text = edited.get(file, texts[file])
        edited[file] = text[: span.start] + replacement + text[span.end :]
    return edited


def find_removal_of_free(texts: Mapping[str, str], location: CodeLocation) -> Repair | None:
    """Return an edit that removes the `delete` or `free` at `location`, if there is one."""
    for statement in _walk(texts, [location.file]):
        if statement.covers(str(location)) and _FREES.fullmatch(statement.code.strip()):
            return Repair(location.file, statement.span, ";")
    return None


def find_oversized_copies(texts: Mapping[str, str], files: Iterable[str]) -> list[OversizedCopy]:
    """Return the oversized copies in `files`. `texts` has all source files by path."""
    all_code = "\n".join(map(mask_non_code, texts.values()))
    statements = _walk(texts, files)
    return [copy for statement in statements for copy in _examine_copy(statement, all_code)]


def find_success_reads(texts: Mapping[str, str], files: Iterable[str]) -> Iterator[SuccessRead]:
    """Yield the reads of `success` in `files`. `texts` has all source files by path."""
    for statement in _walk(texts, files):
        for found in _READS_SUCCESS.finditer(statement.code):
            message, variable = found.groups()
            if not re.search(rf"\bMessage\b[\s*&]*{variable}\b", texts[statement.file]):
                continue
            line = statement.line + statement.code.count("\n", 0, found.start())
            start = statement.span.start
            value = f"({message}type == READREPLY ? !{message}value.empty() : {message}success)"
            yield SuccessRead(
                CodeLocation(statement.file, line, statement.function),
                _handles_read_reply(statement),
                Repair(statement.file, Span(start + found.start(), start + found.end()), value),
            )


def _walk(texts: Mapping[str, str], files: Iterable[str]) -> Iterator[Statement]:
    for file in files:
        for body in parse_functions(file, texts[file]):
            yield from body.walk()


def _handles_read_reply(statement: Statement) -> bool:
    outer = set(statement.ancestors())
    guards = (s for s in statement.predecessors() if s.kind == "label" or s in outer)
    has_guard = any(re.search(r"\bREAD(?:REPLY)?\b", guard.code) for guard in guards)
    return has_guard or "read" in statement.function.lower()


def _examine_copy(statement: Statement, all_code: str) -> Iterator[OversizedCopy]:
    call = _CALL.search(statement.code)
    arguments = statement.arguments_of(call[1]) if call else []
    if call is None or len(arguments) != 3:
        return
    target, source, length = arguments
    copied = _evaluate_length(length, statement, all_code)
    if copied is None or copied > _MAX_INTEGER_BYTES:
        return
    start = statement.span.start
    span = Span(start + call.start(), start + find_closing(statement.code, call.end() - 1))
    for argument in target, source:
        address = _ADDRESS.fullmatch(argument)
        size = _find_size(address[1], statement, all_code) if address else None
        if address is None or size is None or size >= copied:
            continue
        variable = address[1]
        if argument is target:
            does = f"writes {copied} bytes to `{variable}`, which has only {size}"
            corrected = f"memcpy({target}, {source}, sizeof({variable}))"
        else:
            does = f"reads {copied} bytes from `{variable}`, which has only {size}"
            # The temporary lives until the end of the statement, so its address is valid.
            widened = f"&static_cast<const long long &>({variable} + 0LL)"
            corrected = f"memcpy({target}, {widened}, {length})"
        location = CodeLocation(statement.file, statement.line, statement.function)
        yield OversizedCopy(location, does, Repair(statement.file, span, corrected))
        return


def _evaluate_length(length: str, statement: Statement, all_code: str) -> int | None:
    """Return the value of a number or of the `sizeof` of an integer, or None for anything else."""
    if re.fullmatch("[0-9]{1,9}", length):
        return int(length)
    operand = re.fullmatch(r"sizeof\s*\(\s*([\w\s.>-]*\w)\s*\)", length)
    if operand is None:
        return None
    if integer_type := re.fullmatch(_TYPE, operand[1]):
        return _BYTES_BY_TYPE[integer_type[1]]
    return _find_size(operand[1], statement, all_code)


def _find_size(variable: str, statement: Statement, all_code: str) -> int | None:
    """Return the bytes of an integer `variable`, or None if its declarations do not agree."""
    name = re.split(r"\W", variable)[-1]
    declaration = re.compile(rf"{_TYPE}\s+(?:\w+\s*(?:=[^,;()]*)?,\s*)*{name}\s*[;,=){{]")
    if name == variable:
        for earlier in statement.predecessors():
            if local := declaration.search(earlier.code):
                return _BYTES_BY_TYPE[local[1]]
    sizes = {_BYTES_BY_TYPE[word] for word in declaration.findall(all_code)}
    return sizes.pop() if len(sizes) == 1 else None
