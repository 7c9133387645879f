"""Split the functions in a C++ file into statements, without a compiler.

To explain a failure, Ringscope needs to know which conditions and jumps decide whether a line runs.
The nesting of statements is enough for that, so expressions, declarations and lambdas are not
parsed. Macros are not expanded, and both sides of an `#if` are read. If unusual code confuses this
parser, the explanation just names no branch.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

StatementKind = Literal["block", "if", "loop", "switch", "label", "jump", "simple"]

_NOT_CODE = re.compile(
    r"""//[^\n]*|/\*.*?\*/|^[ \t]*\#(?:\\\n|[^\n])*"""
    r"""|(?P<literal>"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+')""",
    re.DOTALL | re.MULTILINE,
)
_BRACKET_OR_END = re.compile(r"[][(){};]")
_WORD = re.compile(r"\s*(\w*)")
_LABEL = re.compile(r"(?:case\b(?:::|[^:;{}])*|\w+\s*):(?!:)")
_FUNCTION_HEAD = re.compile(
    r"[^(]*?(\w+|operator\s*\S+?)\s*\(.*[)}](?:\s*(?:const|noexcept|override|final))*\s*", re.DOTALL
)
_SCOPE_HEAD = re.compile(r"(?!.*\benum\b)[^(=]*\b(?:class|struct|namespace)\b[^(=]*", re.DOTALL)
_JUMPS = ("break", "continue", "return", "goto", "throw")
_DEPTH_CHANGES = dict.fromkeys("([{", 1) | dict.fromkeys(")]}", -1)
_CONTROL_KINDS: dict[str, StatementKind] = {
    "if": "if",
    "for": "loop",
    "while": "loop",
    "switch": "switch",
}


class Span(NamedTuple):
    """A range of characters in a file. `end` is exclusive."""

    start: int
    end: int


@dataclass(eq=False)
class Statement:
    """A statement in the body of a C++ function.

    Attributes:
        function: The name of the function, without its class.
        code: The statement's text, with comments and quoted literals masked. For an `if`, a loop or
            a `switch` it is only the head, such as `if (x > 0)`. Blocks, `do` and `try` have "".
        condition: The expression that an `if`, `for`, `while` or `switch` tests, if it has one.
        parent: The enclosing statement, or None for the body of the function.
        children: The statements that are nested directly in this one.
        parameters: The names of the function's parameters. Only its body has them.
    """

    kind: StatementKind
    file: str
    function: str
    line: int
    span: Span
    code: str = ""
    condition: Span | None = None
    parent: "Statement | None" = None
    children: "list[Statement]" = field(default_factory=list)
    parameters: tuple[str, ...] = ()

    @property
    def location(self) -> str:
        """The location as `file:line`."""
        return f"{self.file}:{self.line}"

    @property
    def body(self) -> "Statement":
        """The body of the function that contains this statement."""
        return self.parent.body if self.parent else self

    def covers(self, location: str) -> bool:
        """Return whether the `file:line` in `location` is one of the lines of `code`."""
        lines = range(self.line, self.line + self.code.count("\n") + 1)
        return any(location == f"{self.file}:{line}" for line in lines)

    def arguments_of(self, function: str) -> list[str]:
        """Return the arguments of this statement's first call of `function`, or [] if none."""
        call = re.search(rf"\b{re.escape(function)}\s*\(", self.code)
        return _split_list(self.code, call.end() - 1) if call else []

    def predecessors(self) -> "Iterator[Statement]":
        """Yield the enclosing statements and the earlier ones in their blocks, the nearest first.

        In a `switch`, the statements before this statement's `case` are left out.
        """
        if parent := self.parent:
            siblings = parent.children if parent.kind == "block" else [self]
            for earlier in reversed(siblings[: siblings.index(self)]):
                yield earlier
                if earlier.kind == "label":
                    break
            yield parent
            yield from parent.predecessors()

    def walk(self) -> "Iterator[Statement]":
        """Yield this statement and all statements nested in it, in source order."""
        yield self
        for child in self.children:
            yield from child.walk()

    def ancestors(self) -> "Iterator[Statement]":
        """Yield the statements that contain this one, the innermost first."""
        if self.parent:
            yield self.parent
            yield from self.parent.ancestors()


def mask_non_code(text: str) -> str:
    """Replace comments and preprocessor directives with spaces, and quoted literals with zeros.

    Every character keeps its offset and its line.
    """
    return _NOT_CODE.sub(
        lambda found: re.sub(r"[^\n]", "0" if found["literal"] else " ", found[0]), text
    )


def find_closing(code: str, start: int) -> int:
    """Return the offset after the bracket that matches `code[start]`, or `len(code)` if none."""
    depth = 0
    for token in _BRACKET_OR_END.finditer(code, start):
        depth += _DEPTH_CHANGES.get(token[0], 0)
        if depth <= 0:
            return token.end()
    return len(code)


def _split_list(code: str, opening: int) -> list[str]:
    """Split the text in the brackets that open at `code[opening]` at its outermost commas."""
    items = [""]
    depth = 0
    for character in code[opening + 1 : find_closing(code, opening) - 1]:
        depth += _DEPTH_CHANGES.get(character, 0)
        if character == "," and not depth:
            items.append("")
        else:
            items[-1] += character
    return [item.strip() for item in items]


def _parameter_names(head: str) -> tuple[str, ...]:
    head = re.sub(r"<[^()<>]*>", " ", head)  # The comma in `map<int, int>` separates no parameters.
    declarations = (item.partition("=")[0] for item in _split_list(head, head.index("(")))
    return tuple("".join(re.findall(r"\w+", text)[-1:]) for text in declarations if text)


def parse_functions(file: str, text: str) -> list[Statement]:
    """Parse the body of each function defined in `text`, including methods inside classes.

    `constexpr` functions are left out.
    """
    code = mask_non_code(text)
    bodies = []
    head_start = 0
    position = 0
    while token := _BRACKET_OR_END.search(code, position):
        head = code[head_start : token.start()]
        position = token.end()
        if token[0] in "([":
            position = find_closing(code, token.start())
        elif token[0] != "{" or _SCOPE_HEAD.fullmatch(head):
            head_start = position
        elif function := _FUNCTION_HEAD.fullmatch(head):
            body = _Parser(file, function[1], code).parse(token.start())
            body.parameters = _parameter_names(head)
            if "constexpr" not in head:  # A probe would not compile in such a function.
                bodies.append(body)
            head_start = position = body.span.end
        else:  # The braces belong to an enum or an initializer.
            position = find_closing(code, token.start())
    return bodies


class _Parser:
    def __init__(self, file: str, function: str, code: str) -> None:
        self._file = file
        self._function = function
        self._code = code
        self._counted_to = 0
        self._line = 1

    def parse(self, position: int) -> Statement:
        code = self._code
        word, start = self._word_at(position)
        self._line += code.count("\n", self._counted_to, start)
        self._counted_to = start
        statement = Statement("simple", self._file, self._function, self._line, Span(start, start))
        if code.startswith("{", start):
            end = self._parse_block(statement)
        elif word in _CONTROL_KINDS:
            end = self._parse_control(statement, word)
        elif word == "do":
            statement.kind = "loop"
            end = self._find_end(self._add_child(statement, start + len(word)))
        elif word == "try":
            end = self._parse_try(statement)
        elif label := _LABEL.match(code, start):
            statement.kind = "label"
            statement.code = label[0]
            end = label.end()
        else:
            end = max(self._find_end(start), start + 1)
            statement.kind = "jump" if word in _JUMPS else "simple"
            statement.code = code[start:end]
        statement.span = Span(start, end)
        return statement

    def _parse_block(self, block: Statement) -> int:
        block.kind = "block"
        position = block.span.start + 1
        while (position := self._word_at(position)[1]) < len(self._code):
            if self._code[position] == "}":
                break
            position = self._add_child(block, position)
        return position + 1

    def _parse_control(self, statement: Statement, keyword: str) -> int:
        code = self._code
        start = statement.span.start
        opening = max(code.find("(", start), start)
        closing = find_closing(code, opening)
        statement.kind = _CONTROL_KINDS[keyword]
        statement.code = code[start:closing]
        statement.condition = self._find_condition(keyword, Span(opening + 1, closing - 1))
        end = self._add_child(statement, closing)
        word, after = self._word_at(end)
        if keyword == "if" and word == "else":
            end = self._add_child(statement, after + len(word))
        return end

    def _find_condition(self, keyword: str, head: Span) -> Span | None:
        """Return the tested expression in `head`, the text in the parentheses after `keyword`."""
        parts = self._code[head.start : head.end].split(";")
        if keyword == "for" and len(parts) == 3:
            initializer, tested, _ = parts
            start = head.start + len(initializer) + 1
        elif keyword != "for" and len(parts) == 1:
            [tested] = parts
            start = head.start
        else:
            return None
        return Span(start, start + len(tested)) if tested.strip() else None

    def _parse_try(self, statement: Statement) -> int:
        end = self._add_child(statement, statement.span.start + len("try"))
        while (following := self._word_at(end))[0] == "catch":
            opening = max(self._code.find("(", following[1]), end)
            end = self._add_child(statement, find_closing(self._code, opening))
        return end

    def _add_child(self, parent: Statement, position: int) -> int:
        child = self.parse(position)
        child.parent = parent
        parent.children.append(child)
        return child.span.end

    def _word_at(self, position: int) -> tuple[str, int]:
        """Skip whitespace at `position`, and return the next word (or "") and its offset."""
        found = _WORD.match(self._code, min(position, len(self._code)))
        assert found is not None
        return found[1], found.start(1)

    def _find_end(self, position: int) -> int:
        while token := _BRACKET_OR_END.search(self._code, position):
            if token[0] not in "([{":
                return token.end() if token[0] == ";" else token.start()
            position = find_closing(self._code, token.start())
        return len(self._code)
