"""Name a line of a C++ solution."""

from typing import NamedTuple


class CodeLocation(NamedTuple):
    """A location in the student's code. `function` is the name without its class."""

    file: str
    line: int
    function: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}"
