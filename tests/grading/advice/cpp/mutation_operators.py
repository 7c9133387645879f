"""Find small changes to a student's C++ that imitate mistakes.

The operators work on a copy of the source in which comments, strings and preprocessor lines are
blank. They do not parse C++ fully, so some of their changes do not compile. No change moves a line.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

_COMMENT_OR_LITERAL = re.compile(
    r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.DOTALL
)
_DIRECTIVE = re.compile(r"^[ \t]*#(?:.*\\\r?\n)*.*", re.MULTILINE)
_FUNCTION_START = re.compile(r"(~?\w+)\s*\([^(){};]*\)\s*(?:const\s*)?(?::[^{};]*)?\{")
_CONTROL = re.compile(r"(if|while|for|switch|catch)\s*\(")
_BETWEEN_STATEMENTS = re.compile(
    r"(?:[\s{};]|(?:else|do|try)\b|default\s*:|case\b(?:::|[^:])*:(?!:))*"
)
_DECLARATION = re.compile(
    r"(?!(?:return|delete|throw|goto)\b)[\w:]+(?:\s*<[^;=]*>[\w:]*)?[\s*&]+[A-Za-z_]"
)
_PRINT = re.compile(
    r"(?:std::)?(?:cout|cerr|clog|f?printf|puts|perror|fflush|print\w*)\b|[\w>.-]*\bLOG\s*\("
)
_FREE = re.compile(r"free\s*\(|delete\b")
_INTEGER = re.compile(r"(?<![\w.])(?:0|[1-9]\d*)(?![\w.])")
_NAMED_CONSTANT = re.compile(
    r"^[ \t]*(?:#[ \t]*define[ \t]+\w+[ \t]|(?:static\s+)?const(?:expr)?\s[^;(){}]*=)[^;\n]*",
    re.MULTILINE,
)
_POINTER_FIELD = re.compile(r"^\s*\w+\s*\*\s*(\w+)\s*(?:=[^;]*)?;", re.MULTILINE)


@dataclass(frozen=True)
class Mutation:
    """The replacement of a piece of text in a file.

    Attributes:
        operator: A key of `OPERATORS`.
        file: The name of the file in the solution's folder.
        line: The line on which the change begins, from 1.
        offset: The number of characters before the change.
        old: The text to replace; empty for an insertion.
        new: The text to put there.
        moved_to: A file that is not submitted, to which `old` is added; or "".
    """

    operator: str
    file: str
    line: int
    offset: int
    old: str
    new: str
    moved_to: str = ""

    def apply(self, text: str) -> str:
        """Return the changed text of the file."""
        return text[: self.offset] + self.new + text[self.offset + len(self.old) :]

    def describe(self) -> str:
        """Return the location and the change, on a single line."""
        old, new = (" ".join(text.split()) for text in (self.old, self.new))
        return f"{self.file}:{self.line}: {self.operator}: `{old}` -> `{new}`"


class _Span(NamedTuple):
    """A simple statement, or the text in the parentheses after a keyword such as `if`."""

    start: int
    end: int
    keyword: str = ""


#: The start and the end of the text to replace, and the new text.
_Edit = tuple[int, int, str]


def _blank(found: re.Match[str]) -> str:
    return re.sub(r"[^\n]", " ", found[0])


def _skip_to(code: str, start: int, stop_characters: str) -> int:
    """Return the offset of the first stop character outside brackets, or else of the end."""
    depth = 0
    for offset in range(start, len(code)):
        if depth == 0 and code[offset] in stop_characters:
            return offset
        depth += (code[offset] in "([{") - (code[offset] in ")]}")
    return len(code)


class _Source:
    """A file of C++, split into functions and statements.

    Attributes:
        without_comments: The text with blanks in place of comments and strings.
        code: The same, also with blanks in place of preprocessor lines.
        header: The text of the header that declares the file's class.
    """

    def __init__(self, text: str, header: str = "") -> None:
        self.text, self.header = text, header
        self.without_comments = _COMMENT_OR_LITERAL.sub(_blank, text)
        self.code = _DIRECTIVE.sub(_blank, self.without_comments)

    def functions(self) -> Iterator[tuple[str, int, int]]:
        """Yield the name of each function, and the start and end of the text in its braces."""
        end = 0
        while found := _FUNCTION_START.search(self.code, end):
            end = _skip_to(self.code, found.end(), "}")
            yield found[1], found.end(), end

    def split(self, start: int, end: int) -> Iterator[_Span]:
        """Yield the statements and conditions between two offsets, including nested ones."""
        while (start := _BETWEEN_STATEMENTS.match(self.code, start).end()) < end:
            if control := _CONTROL.match(self.code, start):
                span = _Span(control.end(), _skip_to(self.code, control.end(), ")"), control[1])
                start = span.end + 1
            else:
                span = _Span(start, _skip_to(self.code, start, ";}") + 1)
                start = span.end
            yield span

    def mutable_spans(self) -> Iterator[_Span]:
        """Yield the statements and conditions of all functions, except those that only print."""
        for name, start, end in self.functions():
            if not name.startswith("print"):
                yield from (span for span in self.split(start, end) if not self._only_prints(span))

    def _only_prints(self, span: _Span) -> bool:
        if not span.keyword:
            return bool(_PRINT.match(self.code, span.start))
        start = len(self.code) - len(self.code[span.end + 1 :].lstrip())
        is_block = self.code.startswith("{", start)
        end = _skip_to(self.code, start + is_block, "}" if is_block else ";")
        if self.code[end + 1 :].lstrip().startswith("else"):
            return False
        statements = [inner for inner in self.split(start, end) if not inner.keyword]
        return bool(statements) and all(map(self._only_prints, statements))


def _delete_statements(source: _Source) -> Iterator[_Edit]:
    for start, end, keyword in source.mutable_spans():
        # The code would hardly ever compile without a declaration.
        if not keyword and not _DECLARATION.match(source.code, start):
            yield start, end, ";" + "".join(re.findall(r"\r?\n", source.text[start:end]))


def _flip_conditions(source: _Source) -> Iterator[_Edit]:
    for start, end, keyword in source.mutable_spans():
        if keyword == "for" and source.code.count(";", start, end) == 2:
            start, end = source.code.index(";", start) + 1, source.code.rindex(";", start, end)
        elif keyword not in ("if", "while"):
            continue
        if source.code[start:end].strip():
            yield start, end, f"!({source.text[start:end]})"


def _change_numbers(code: str, start: int, end: int) -> Iterator[_Edit]:
    for found in _INTEGER.finditer(code, start, end):
        number = int(found[0])
        # Small numbers are mostly indexes and flags, where a real mistake is off by one.
        changed = {number + 1, abs(number - 1)} if number < 2 else {number // 2, number + 1}
        changed |= {number * 10} if number >= 2 else set()
        yield from ((*found.span(), str(value)) for value in sorted(changed))


def _change_named_constants(source: _Source) -> Iterator[_Edit]:
    for found in _NAMED_CONSTANT.finditer(source.without_comments):
        yield from _change_numbers(source.without_comments, *found.span())


def _change_constants(source: _Source) -> Iterator[_Edit]:
    yield from _change_named_constants(source)
    for start, end, _ in source.mutable_spans():
        yield from _change_numbers(source.code, start, end)


def _delete_fields_at_shutdown(source: _Source) -> Iterator[_Edit]:
    """Delete a pointer field as the last action of `finishUpThisNode` or of a destructor."""
    fields = _POINTER_FIELD.findall(_Source(source.header).code)
    for name, start, end in source.functions():
        if name == "finishUpThisNode" or re.fullmatch(r"~MP\dNode", name):
            last_return = re.search(r"(?:^|[;}])\s*(return\b[^;]*;)\s*$", source.code[start:end])
            offset = start + last_return.start(1) if last_return else end
            yield from ((offset, offset, f"delete {field}; ") for field in fields)


def _free_twice(source: _Source) -> Iterator[_Edit]:
    for start, end, keyword in source.mutable_spans():
        if not keyword and _FREE.match(source.code, start):
            # The braces keep both statements under an `if` that has none.
            repeated = " ".join(source.code[start:end].split())
            yield start, end, f"{{ {source.text[start:end]} {repeated} }}"
    yield from _delete_fields_at_shutdown(source)


_FindEdits = Callable[[_Source], Iterator[_Edit]]
#: For each operator, its edits of a .cpp file, and those of a header (None if there are none).
OPERATORS: dict[str, tuple[_FindEdits, _FindEdits | None]] = {
    "delete-statement": (_delete_statements, None),
    "flip-condition": (_flip_conditions, None),
    "change-constant": (_change_constants, _change_named_constants),
    "free-twice": (_free_twice, _delete_fields_at_shutdown),
}
#: The operators that change files which the course does not take from the student.
FRAMEWORK_OPERATORS = ("edit-framework", "move-to-framework")
_MOVABLE = re.compile(
    r"^(?:#include <|#define \w+ +\d|(?:static )?const int \w+ =).*", re.MULTILINE
)


def is_submitted(file: str) -> bool:
    """Return whether the course's script takes this file from the student."""
    return file.startswith(("MP1Node.", "MP2Node."))


def _list_framework_mutations(folder: Path, operator: str) -> Iterator[Mutation]:
    for path in sorted([*folder.glob("*.cpp"), *folder.glob("*.h")]):
        text, edits, target = read_source(path), set[_Edit](), ""
        if operator == "move-to-framework" and is_submitted(path.name):
            edits, target = {(*m.span(), "") for m in _MOVABLE.finditer(text)}, "stdincludes.h"
        elif operator == "edit-framework" and not is_submitted(path.name):
            finders = filter(None, (pair[path.suffix == ".h"] for pair in OPERATORS.values()))
            edits = {edit for find_edits in finders for edit in find_edits(_Source(text, ""))}
        for start, end, new in sorted(edits):
            line = text.count("\n", 0, start) + 1
            yield Mutation(operator, path.name, line, start, text[start:end], new, target)


def read_source(path: Path) -> str:
    """Return a file's text such that `write_source` restores its bytes, including line endings."""
    return path.read_bytes().decode(errors="surrogateescape")


def write_source(path: Path, text: str) -> None:
    """Write text that `read_source` has returned."""
    path.write_bytes(text.encode(errors="surrogateescape"))


def list_mutations(folder: Path, operator: str) -> list[Mutation]:
    """Return all changes that an operator can make to the student's files, in a fixed order."""
    if operator in FRAMEWORK_OPERATORS:
        return [*_list_framework_mutations(folder, operator)]
    mutations = []
    for code_file in sorted(folder.glob("MP[12]Node.cpp")):
        header_file = code_file.with_suffix(".h")
        header = read_source(header_file)
        for path, find_edits in zip((code_file, header_file), OPERATORS[operator], strict=True):
            text = read_source(path)
            for start, end, new in sorted(
                {*find_edits(_Source(text, header))} if find_edits else ()
            ):
                line = text.count("\n", 0, start) + 1
                mutations.append(Mutation(operator, path.name, line, start, text[start:end], new))
    return mutations
