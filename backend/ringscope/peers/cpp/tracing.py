"""Record which statements of a solution run, and the values in its conditions.

A copy of the student's files gets *probes*: calls that write an event to a trace file. This line::

    if (now - entry.timestamp > TREMOVE) erase(entry);

gets one probe for each of its two statements, one for the outcome of the comparison, and one for
each of its operands. No line moves, and the student's own files do not change.
"""

import re
import struct
from collections.abc import Iterable, Iterator
from pathlib import Path
from posixpath import dirname, join
from typing import Literal, NamedTuple

from ringscope.peers.cpp.build import DRIVER
from ringscope.peers.cpp.statements import (
    Span,
    Statement,
    find_closing,
    mask_non_code,
    parse_functions,
)
from ringscope.peers.python.loading.sources import NodeSources

#: The layouts of `Trace` and `Event` in `driver/probe.cpp`.
_HEADER = struct.Struct("iiiiiq")
_EVENT = struct.Struct("idii")
_MAX_EVENTS = 1_000_000
_PROBE_HEADER = "ringscope_probe.h"

_LOGICAL = re.compile(r"&&|\|\||\b(?:and|or)\b")
_COMPARISON = re.compile(r"[=!<>]=|(?<![<>-])[<>](?![<>])")
#: Operators that bind more weakly than `&&`, and than a comparison.
_BELOW_LOGICAL = re.compile(r"[?,]|(?<![=!<>])=(?!=)")
_BELOW_COMPARISON = re.compile(r"[&|^]")
_DECLARATION = re.compile(r"\s*(?:const\s+)?[\w:<>]+[\s*&]+\w+\s*(?:=(?!=)|\{)")
#: A probe around `0` or `NULL` would turn a null pointer into a number.
_LITERAL = re.compile(r"[\s(-]*(?:\d[\w.]*|NULL|nullptr|true|false)[\s)]*")


class Probe(NamedTuple):
    """A call inserted into the student's code, which records an event whenever it runs.

    Attributes:
        kind: For `if (a < b && c)`, a "statement" probe records that the `if` starts. Two "test"
            probes record the outcomes of `a < b` and `c`. Two "value" probes record `a` and `b`.
        text: The source text of a test or a value.
    """

    kind: Literal["statement", "test", "value"]
    statement: Statement
    text: str = ""


class TraceEvent(NamedTuple):
    """One execution of a tracing call (a `Probe`) in the student's code.

    `value` is the value of an operand, or the outcome of a test as 1 or 0. It is 0 for a statement.
    `message` is the index in the inbox of the message that the peer was handling, or -1.
    """

    probe: Probe
    value: float
    tick: int = 0
    message: int = -1


class Instrumented:
    """A copy of a solution with tracing calls (probes) inserted into the given `files`.

    Attributes:
        statements: The statements of these files' functions, except `constexpr` ones, in order.
        sources: The instrumented copy, ready to build.
    """

    def __init__(self, sources: NodeSources, files: Iterable[str]) -> None:
        self._texts = sources.modules
        self._probes: list[Probe] = []
        self.statements: list[Statement] = []
        home = dirname(sources.main)
        modules = dict(sources.modules)
        for file in files:
            if bodies := parse_functions(file, modules[file]):
                self.statements += (statement for body in bodies for statement in body.walk())
                modules[file] = self._add_probes(modules[file], bodies)
        modules[join(home, _PROBE_HEADER)] = (DRIVER / "probe.h").read_text("utf-8")
        modules[join(home, "ringscope_probe.cpp")] = (DRIVER / "probe.cpp").read_text("utf-8")
        self.sources = NodeSources(sources.main, modules)

    def text_of(self, statement: Statement, span: Span) -> str:
        """Return the text at `span` in the statement's file, on one line without comments."""
        text = self._texts[statement.file][span.start : span.end]
        return " ".join(re.sub(r"(?s)//[^\n\"]*(?:\n|$)|/\*.*?\*/", " ", text).split())

    def read_trace(self, path: Path) -> list[TraceEvent] | None:
        """Return the events in a trace file, or None if the file overflowed or is corrupt."""
        with path.open("rb") as file:
            *_, capacity, count = _HEADER.unpack(file.read(_HEADER.size))
            if not 0 <= count <= capacity:
                return None
            events = list(_EVENT.iter_unpack(file.read(count * _EVENT.size)))
        if not all(0 <= number < len(self._probes) for number, *_ in events):
            return None  # The student's code has written over the trace.
        return [TraceEvent(self._probes[number], *fields) for number, *fields in events]

    def _add_probes(self, text: str, bodies: Iterable[Statement]) -> str:
        code = mask_non_code(text)
        parts = list[str]()
        copied_to = 0
        insertions = [insertion for body in bodies for insertion in self._probe(body, code)]
        for offset, inserted in sorted(insertions, key=lambda insertion: insertion[0]):
            parts += text[copied_to:offset], inserted
            copied_to = offset
        return f'#include "{_PROBE_HEADER}"\n#line 1\n{"".join(parts)}{text[copied_to:]}'

    def _probe(self, statement: Statement, code: str) -> Iterator[tuple[int, str]]:
        """Yield the `(offset, text)` insertions that add probes to `statement` and its children.

        Insertions at the same offset must be applied in the order in which they are yielded.
        """
        start, end = statement.span
        is_probed = statement.kind not in ("block", "label")
        needs_braces = is_probed and statement.parent and statement.parent.kind != "block"
        if is_probed:
            number = self._register(Probe("statement", statement))
            yield start, f"{'{' if needs_braces else ''}ringscope_record({number}, 0);"
        elif statement.kind == "block":
            yield (
                start + 1,
                f"ringscope_record({self._register(Probe('statement', statement))}, 0);",
            )
        tested = statement.condition
        is_boolean = statement.kind != "switch" and "constexpr" not in statement.code
        if tested and is_boolean and not _DECLARATION.match(code, *tested):
            for test in _split_tests(code, tested):
                yield from self._probe_test(statement, code, test)
        for child in statement.children:
            yield from self._probe(child, code)
        if needs_braces:
            yield end, "}"

    def _probe_test(self, statement: Statement, code: str, test: Span) -> Iterator[tuple[int, str]]:
        number = self._register(Probe("test", statement, self.text_of(statement, test)))
        yield test.start, f" ringscope_test({number}, ("
        for operand in _split_operands(code, test):
            if not _LITERAL.fullmatch(code, *operand):
                number = self._register(Probe("value", statement, self.text_of(statement, operand)))
                yield operand.start, f"ringscope_value({number}, ("
                yield operand.end, "))"
        yield test.end, ") ? true : false) "

    def _register(self, probe: Probe) -> int:
        self._probes.append(probe)
        return len(self._probes) - 1


def create_trace(path: Path, peer: int, ticks: range, *, only_messages: bool) -> None:
    """Create an empty trace file, in which an instrumented program records `peer` during `ticks`.

    Args:
        only_messages: Record only while the peer handles messages from its queue.
    """
    with path.open("wb") as file:
        file.write(_HEADER.pack(peer, ticks.start, ticks.stop, only_messages, _MAX_EVENTS, 0))
        file.truncate(_HEADER.size + _MAX_EVENTS * _EVENT.size)


def _outside_brackets(code: str, span: Span) -> str:
    """Return the text of `span`, with underscores in place of brackets and their contents."""
    text = code[span.start : span.end]
    while opening := re.search(r"[(\[{]", text):
        end = find_closing(text, opening.start())
        text = text[: opening.start()] + "_" * (end - opening.start()) + text[end:]
    return text


def _split_tests(code: str, span: Span) -> Iterator[Span]:
    outer = _outside_brackets(code, span)
    text = code[span.start : span.end]
    opening = span.start + len(text) - len(text.lstrip())
    closing = span.start + len(text.rstrip())
    if code.startswith("(", opening) and find_closing(code, opening) == closing:
        yield from _split_tests(code, Span(opening + 1, closing - 1))
    elif (operator := _LOGICAL.search(outer)) and not _BELOW_LOGICAL.search(outer):
        yield from _split_tests(code, Span(span.start, span.start + operator.start()))
        yield from _split_tests(code, Span(span.start + operator.end(), span.end))
    else:
        yield span


def _split_operands(code: str, test: Span) -> list[Span]:
    """Return the spans of both operands if `test` is clearly one comparison, and [] otherwise."""
    outer = _outside_brackets(code, test)
    operators = list(_COMPARISON.finditer(outer))
    if len(operators) != 1 or _BELOW_LOGICAL.search(outer) or _BELOW_COMPARISON.search(outer):
        return []
    middle_start, middle_end = (test.start + offset for offset in operators[0].span())
    return [Span(test.start, middle_start), Span(middle_end, test.end)]
