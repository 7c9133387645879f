"""Map the addresses in a C++ call stack to lines of the student's code."""

import re
from array import array
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import takewhile
from pathlib import Path
from posixpath import basename

from ringscope.peers.cpp.compiler import tool_environment
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.sandbox import cpp_isolation
from ringscope.peers.cpp.text import is_student_file, loop_around, without_comments
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.private_code import quote_code
from ringscope.support.system import TOOLCHAIN

#: The address at which macOS loads a program if addresses are not randomised.
_MAC_BASE = 1 << 32
_MAC_LINE = re.compile(r"(.*) \(in .*\) \((.*:\d+)\)")
_HEAD_OF_CLASS = re.compile(r"\s*(typedef\s+)?(struct|class)\b[\w\s:,<>]*(\{[^()]*)?")
#: The `++` or `--` of an iterator of the standard library, as `addr2line` and `atos` print it.
_ADVANCES = re.compile(r"std::[\w:]*[iI]terator\w*<.*>::operator(\+\+|--)\(.*")
_QUOTED = 160
#: The error of a crash for which `Lines.is_advancing_iterator` is true.
ADVANCES_INVALID_ITERATOR = "advances an invalid iterator"


class Lines:
    """Looks up and quotes the source lines of a C++ solution.

    `program` is a function that returns the path of the solution's executable.
    """

    def __init__(self, sources: NodeSources, program: Callable[[], Path]) -> None:
        self._texts = sources.modules
        self._program = program
        self._student_files = {
            basename(path): path for path in filter(is_student_file, self._texts)
        }
        self._known: dict[int, CodeLocation | None] = {}
        self._advancing: set[int] = set()

    def of(self, stack: bytes) -> list[CodeLocation]:
        """Return the locations in `stack` that are in the student's own code, innermost first.

        The result is empty if `addr2line` (or `atos` on macOS) is not installed.
        """
        addresses = array("I", stack)
        self._look_up(addresses)
        return [location for address in addresses if (location := self._known[address])]

    def is_advancing_iterator(self, stack: bytes) -> bool:
        """Return whether the student's innermost line in `stack` is advancing an iterator."""
        addresses = array("I", stack)
        self._look_up(addresses)
        in_library = takewhile(lambda address: self._known[address] is None, addresses)
        return not self._advancing.isdisjoint(in_library)

    def origin(self, stack: bytes) -> str:
        """Format a stack like `updateRing → stabilize, MP2Node.cpp:41`, or "" if unknown."""
        if not (locations := self.of(stack)):
            return ""
        functions = dict.fromkeys(caller.function for caller in reversed(locations))
        return f"{' → '.join(functions)}, {locations[0]}"

    def own(self, file: str, line: int) -> CodeLocation | None:
        """Return the location of `file` and `line`, or None if it is not the student's code."""
        path = self._student_files.get(basename(file))
        is_there = path is not None and 0 < line <= self._texts[path].count("\n") + 1
        return CodeLocation(path, line, "") if path and is_there else None

    def quote(self, location: CodeLocation) -> str:
        """Return the source line at `location` in backticks, shortened for use in a message."""
        text = self._texts[location.file].split("\n")[location.line - 1]
        return quote_code(" ".join(text.split())[:_QUOTED])

    def text(self, file: str, line: int) -> str:
        """Return a source line of any file, including the framework, or "" if it does not exist."""
        texts = (text for path, text in self._texts.items() if basename(path) == basename(file))
        return "".join(next(texts, "").split("\n")[line - 1 : line])

    def before(self, location: CodeLocation) -> str:
        """Return the source of the enclosing method, up to and including the line `location`."""
        text = "\n".join(self._texts[location.file].split("\n")[: location.line])
        return text[max(0, text.rfind(f"::{location.function}")) :]

    def endless_loop(self, samples: Sequence[bytes]) -> CodeLocation | None:
        """Return the first line of the loop in which the student's code is stuck.

        `samples` has call stacks taken while the code was stuck, and the innermost loop around all
        of them is chosen. Without such a loop, return a sampled line of the student's code, or else
        None.
        """
        self._look_up(array("I", b"".join(samples)))
        stacks = [locations[::-1] for locations in map(self.of, samples) if locations]
        found: CodeLocation | None = None
        for level in zip(*stacks, strict=False):
            locations: Sequence[CodeLocation] = level
            first = min(locations)
            last = max(locations)
            if (first.file, first.function) != (last.file, last.function):
                break
            if line := loop_around(self._texts[first.file], first.line, last.line):
                found = first._replace(line=line)
            if first != last:
                return found or first
        return found or (stacks[0][0] if stacks else None)

    def _look_up(self, addresses: Iterable[int]) -> None:
        unknown = (address for address in addresses if address not in self._known)
        new = list(dict.fromkeys(unknown))
        if not new:
            return
        found = dict[int, CodeLocation | None].fromkeys(new)
        with suppress(OSError):
            # A return address points after its call, so it may belong to the next line.
            answers = _symbols(self._program(), [address - 1 for address in new])
            for address, (function, where) in zip(new, answers, strict=False):
                if _ADVANCES.fullmatch(function):
                    self._advancing.add(address)
                found[address] = self._find_location(function, where)
        self._known |= found

    def _find_location(self, function: str, where: str) -> CodeLocation | None:
        """Convert a result of `_symbols`. Return None if the student did not write that code."""
        file, _, line = where.partition(" (")[0].rpartition(":")
        location = self.own(file, int(line)) if line.isdecimal() else None
        if location is None:
            return None
        # Skip compiler-generated methods, whose location is the first line of their class.
        if _HEAD_OF_CLASS.fullmatch(without_comments(self.text(file, location.line))):
            return None
        qualified_name = re.sub(r"[(\[<].*", "", function)
        name = qualified_name.rpartition("::")[2].rpartition(" ")[2]
        return location._replace(function=name)


def _symbols(program: Path, addresses: Sequence[int]) -> Iterator[tuple[str, str]]:
    """Yield the function name and `file:line` of each address, using `addr2line` or `atos`."""
    if TOOLCHAIN.has_dwarf_file:
        words = [hex(_MAC_BASE + address) for address in addresses]
        for line in _output(program.parent, "atos", "-o", program.with_suffix(".dwarf"), *words):
            found = _MAC_LINE.fullmatch(line)
            yield (found[1], found[2]) if found else ("", "")
    else:
        lines = _output(
            program.parent, "addr2line", "-f", "-C", "-e", program, *map(hex, addresses)
        )
        yield from zip(lines[::2], lines[1::2], strict=False)


def _output(folder: Path, *command: str | Path) -> list[str]:
    ran = cpp_isolation().run(command, folder, tool_environment())
    return ran.stdout.decode(errors="replace").splitlines()
