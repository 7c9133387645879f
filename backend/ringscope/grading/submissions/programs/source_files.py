"""Recognise source code by its content, because students give their files any name."""

from functools import cached_property
from posixpath import basename

from ringscope.grading.submissions.programs.staff_mp1 import has_blank_mp1
from ringscope.peers.cpp.text import without_comments
from ringscope.support.intake.decoding import decode_leniently
from ringscope.support.intake.files import UserFile, format_of, head_of
from ringscope.support.lazy import lazy_pattern

_HEADER_ENDINGS = {".h", ".hh", ".hpp", ".hxx", ".inc", ".inl", ".ipp", ".tpp"}
_UNIT_ENDINGS = {".c", ".cc", ".cpp", ".cxx"}
_PYTHON_ENDINGS = {".py", ".ipynb"}
#: How much of a file is read to recognise its language, and to compare it with other files.
_START_BYTES = 1 << 13
_COMPARED_BYTES = 1 << 20
_CPP = lazy_pattern(r"(?m)\A\s*/[/*]|^#(include|ifndef|define|pragma)\b|(\)|\}|= \w+);\r?$")
_PYTHON = lazy_pattern(r"(?m)^((from [\w.]+ )?import \w|(def|class) \w.*:\r?$|[A-Z_]+ = \d)")
#: In a notebook, the lines of code are inside JSON strings.
_SUBCLASS = lazy_pattern(
    r'(?m)(^|"|\\n)class \w+\((?!object\b|Exception\b|(unittest\.)?TestCase\b)'
)
_METHOD = lazy_pattern(r"\b(MP[12]Node)::\w+\s*\([^;{}]{0,500}\{")
_CLASS = lazy_pattern(r"\bclass\s+(MP[12]Node)\b[^;{}]{0,500}\{")
_SOLUTION_NAME = lazy_pattern(r"(?i)mp([12])[-_ ]?node")
#: The course's template of a store has these two methods, with nothing in them.
_EMPTY_STORE_METHOD = lazy_pattern(
    r"MP2Node::(clientCreate|createKeyValue)\([^()]*\)\s*\{\s*(?:return ?\w*;\s*)?\}"
)


class SourceFile:
    """A submitted file that may be source code. It is read only when necessary."""

    def __init__(self, path: str, file: UserFile) -> None:
        self.path = path
        self.file = file
        self.name = basename(path)
        self._endings = [f".{part}" for part in self.name.lower().split(".")[1:]]

    @cached_property
    def text(self) -> str:
        """The content, or "" if the file cannot be read."""
        return decode_leniently(head_of(self.file, _COMPARED_BYTES))

    @cached_property
    def content(self) -> str:
        """The text without whitespace, which editors change. It is equal for copies of a file."""
        return "".join(self.text.split())

    @cached_property
    def code(self) -> str:
        """The C++ code, without comments and literals."""
        return without_comments(self.text).strip()

    @cached_property
    def language(self) -> str:
        """Either "cpp" or "python", or "" if this is not source code."""
        last = self._endings[-1] if self._endings else ""
        if last in _PYTHON_ENDINGS:
            return "python"
        if last in _HEADER_ENDINGS or last in _UNIT_ENDINGS:
            return "cpp"
        return self._recognise_language()

    def _recognise_language(self) -> str:
        """Return the `language` of a file whose name does not end like source code."""
        head = head_of(self.file, _START_BYTES)
        if found := format_of(head):
            is_document = found in ("a PDF", "an office document", "rich text (RTF)")
            return "cpp" if is_document and _SOLUTION_NAME.match(self.name) else ""
        start = decode_leniently(head)
        if "\0" in start or "\n```" in start:  # A report may quote code.
            return ""
        if ".py" in self._endings or _PYTHON.search(start):
            return "python"
        looks_like_cpp = _CPP.search(start) and not start.startswith("#!")
        is_named_like_cpp = self.ending and ".o" not in self._endings
        return "cpp" if looks_like_cpp or is_named_like_cpp else ""

    @property
    def ending(self) -> str:
        """Either ".h" or ".cpp" if the name shows which type of C++ file this is, or else ""."""
        if _HEADER_ENDINGS.intersection(self._endings):
            return ".h"
        return ".cpp" if _UNIT_ENDINGS.intersection(self._endings) else ""

    @cached_property
    def defined(self) -> set[str]:
        """The solution files, such as MP2Node.h, whose class or methods this file defines."""
        units = {f"{name}.cpp" for name in _METHOD.findall(self.code)}
        return units | {f"{name}.h" for name in _CLASS.findall(self.code)}

    @cached_property
    def roles(self) -> set[str]:
        """The solution files that this file may be a version of, by content or else by name."""
        if self.language != "cpp":
            return set()
        named = _SOLUTION_NAME.search(self.name)
        if self.defined or not named or "main(" in self.content:
            return self.defined
        endings = [self.ending] if self.ending else [".cpp", ".h"]
        return {f"MP{named[1]}Node{ending}" for ending in endings}

    @property
    def is_like_node(self) -> bool:
        """Whether this is Python code with a class that may be a node."""
        return self.language == "python" and _SUBCLASS.search(self.text) is not None

    @cached_property
    def is_blank(self) -> bool:
        """Whether the file is empty, or is any edition's template of a solution."""
        if not self.content:
            return bool(self.text) or not self.file.size
        if "Node::" not in self.content:
            return False
        if "MP1Node::recvCallBack" in self.content and "MP2Node::" not in self.content:
            return has_blank_mp1({"MP1Node.cpp": self.file})
        return len(_EMPTY_STORE_METHOD.findall(self.code)) == 2 and "log->log" not in self.code
