"""Turn compiler and linker output into short error messages that point to the student's code."""

import re
from collections.abc import Mapping, Sequence
from posixpath import basename
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.lazy import lazy_pattern
from ringscope.support.phrasing import blank_unprintable
from ringscope.support.private_code import quote_code

_ERROR = lazy_pattern(r"^(.+?):(\d+):(?:\d+:)? (?:fatal )?error: (.*)", re.MULTILINE)
_LOCATION = lazy_pattern(r"([\w+.-]+):(\d+)\b")
#: Matches an undefined symbol in the output of the Linux and macOS linkers.
_UNDEFINED = lazy_pattern(
    r"^(.*)undefined (?:reference to [`']|symbol: )([^'\n]+)|^( +)\"(.+)\", referenced from",
    re.MULTILINE,
)
_TWICE = lazy_pattern(r"^(.*)(?:multiple definition of [`']|duplicate symbol:? '?)([^'\n]+)", re.M)
_REPLACED_CLASS = lazy_pattern(r"(Application|EmulNet|Log)::")
#: Matches the g++ and clang errors for a function that the driver defines but `Log.h` lacks.
_OTHER_LOG = lazy_pattern(r"matches 'void Log::(log\w+)|definition of '(log\w+)' does not match")
#: Matches the g++ and clang errors for a header that is missing, and is outside the folder.
_OUTSIDE_HEADER = lazy_pattern(r"'?(?:\.\.)?/.*(?:: No such file|' file not found)")
#: Suggested fixes that the compiler does not give itself, by the start of the error message.
_SUGGESTED_FIXES = dict.fromkeys(
    ("assigning to an array from an initializer list", "array type '"),
    "; assign its elements one by one, or make it a std::array or a vector",
)
_QUOTED = 300
_MAX_ERRORS = 20


class _Location(NamedTuple):
    file: str
    line: int


class Diagnostic(NamedTuple):
    """An error or warning about a line of the student's code.

    `kind` is "error", "hand-in" (a problem after submission), or the name of a compiler warning.
    """

    file: str
    line: int
    kind: str
    text: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: {self.text}" if self.line else self.text


class BuildError(ScenarioError):
    """Raised when a C++ solution fails to compile or link.

    `errors` lists the errors that have a source line. The message includes the first 20 of them.

    Attributes:
        _refusal: If only Ringscope's driver may be the cause, sentences that say why. The solution
            may then still build with the course's driver. Otherwise it is "".
        _may_be_prelude: Whether the errors involve the header that Ringscope adds to each file.
    """

    name = ""
    errors: Sequence[Diagnostic] = ()
    _refusal = ""
    _may_be_prelude = False


def errors_in(printed: str, sources: NodeSources) -> list[Diagnostic]:
    """Parse the compiler output `printed` into at most one error per line of student code."""
    files = {basename(path): path for path in sources.modules}
    found: dict[_Location, Diagnostic] = {}
    previous_end = 0
    for error in _ERROR.finditer(printed):
        # For an error inside a library template, the student's line is printed before or after it.
        before = printed[previous_end : error.start()]
        after = printed[error.end() :].partition("error: ")[0]
        previous_end = error.end()
        required = "\n".join(re.findall(r".*required from here", before)[-1:])
        near = required + after + ("" if found else before)
        if where := _find_location(error[0], files) or _find_location(near, files):
            message = error[3]
            text = _quote(message) + _advice(message, after)
            found.setdefault(where, _error_at(where, text, sources))
    return list(found.values())


def _advice(message: str, notes: str) -> str:
    """Return the fixes to append to the compiler's error `message`, which `notes` follow."""
    advice = ""
    include = re.search(r"#include <[\w./]+>(?='|$)", notes, re.MULTILINE)
    if include and "did you forget" in notes:
        advice = f"; add {include[0]}"
    for beginning, fix in _SUGGESTED_FIXES.items():
        if message.startswith(beginning):
            advice += fix
    if _OUTSIDE_HEADER.match(message):
        advice += "; Ringscope builds only with the files in your folder, so include a copy there"
    return advice


def build_error(name: str, printed: str, sources: NodeSources) -> BuildError:
    """Return a `BuildError` that explains the compiler or linker output `printed`."""
    student_output, glue_output = _split_glue_output(printed)
    if errors := errors_in(student_output, sources):
        return _list_errors(name, errors)
    if errors := _outdated_log_errors(glue_output, sources):
        error = _list_errors(name, errors)
        error._refusal = str(errors[0])
        return error
    if first := _ERROR.search(student_output):
        return BuildError(f"{name}: {_quote(first[3])}")
    if first := _ERROR.search(glue_output):
        return refuse(name, f"The code has changed the course's framework ({_quote(first[3])}).")
    return _explain_linker(name, printed, sources)


def _list_errors(name: str, errors: Sequence[Diagnostic]) -> BuildError:
    lines = [str(diagnostic) for diagnostic in errors[:_MAX_ERRORS]]
    if len(errors) > _MAX_ERRORS:
        lines.append(f"… and {len(errors) - _MAX_ERRORS} more")
    error = BuildError("\n".join(lines))
    error.name = name
    error.errors = errors
    return error


def _outdated_log_errors(glue_output: str, sources: NodeSources) -> list[Diagnostic]:
    """Return an error if the student's `Log` class does not match the current MP2 template.

    `glue_output` is the compiler's output for `glue.cpp`, where Ringscope implements that class.
    The usual cause is a `Log.h` from MP1, or from an early version of MP2.
    """
    if (found := _OTHER_LOG.search(glue_output)) is None:
        return []
    function = found[1] or found[2]
    declared = _find_mention(f"Log::{function}", sources, r"void\s+{}\b")
    where = declared or _find_mention("Log::Log", sources, r"class\s+{}\s*\{{")
    if not where:
        return []
    text = (
        "This Log class differs from the current MP2 template: it "
        f"{'has different arguments for' if declared else 'lacks'} {function}. The course's "
        "graders read the lines that the template's Log writes. Copy Log.h and Log.cpp from the "
        "current MP2 template, and call the log functions with address, isCoordinator, transID "
        "and key."
    )
    return [Diagnostic(*where, "error", text)]


def _split_glue_output(printed: str) -> tuple[str, str]:
    """Split compiler output into the parts about the student's files and about `glue.cpp`."""
    found = re.search(r"^.*glue\.cpp:", printed, re.MULTILINE)
    return (printed[: found.start()], printed[found.start() :]) if found else (printed, "")


def _error_at(where: _Location, text: str, sources: NodeSources) -> Diagnostic:
    file, line = where
    source = "".join(sources.modules[file].split("\n")[line - 1 : line])
    quoted = f", in {quote_code(_quote(source))}" if source.strip() else ""
    return Diagnostic(file, line, "error", f"{text}{quoted}.")


def _explain_linker(name: str, printed: str, sources: NodeSources) -> BuildError:
    if missing := _UNDEFINED.search(printed):
        symbol = re.sub(r"\[abi:\w+\]|\(.*", "", missing[2] or missing[4])
        if _may_be_in_replaced_file(symbol, sources):
            return refuse(
                name,
                f"The code uses {_quote(symbol)}, which is not defined with Ringscope's driver.",
            )
        near = missing[1] or ""
        mistake = "is declared, but never defined; write its body"
    elif twice := _TWICE.search(printed):
        symbol = re.sub(r"\[abi:\w+\]|\(.*", "", twice[2]).removeprefix("_")
        near = twice[1]
        mistake = "is defined in two files; define it in only one .cpp file"
    else:
        return BuildError(f"{name} cannot be built: {_quote(printed)}")
    files = {basename(path): path for path in sources.modules}
    where = _find_location(near, files) or _find_mention(symbol, sources)
    text = f"{_quote(symbol)} {mistake}"
    if where is None:
        return BuildError(f"{name}: {text}")
    return _list_errors(name, [_error_at(where, text, sources)])


def _may_be_in_replaced_file(symbol: str, sources: NodeSources) -> bool:
    """Return whether one of the files that Ringscope's driver replaces may define `symbol`."""
    if "::" in symbol:
        return bool(_REPLACED_CLASS.match(symbol))
    name = symbol.removeprefix("_")  # The linker of macOS adds this prefix to a variable.
    if _find_mention(name, sources, r"\bextern\b[^;(){{}}]*\b{}\b"):
        return True
    declared = _find_mention(name, sources)
    return declared is not None and not basename(declared.file).startswith(("MP1Node", "MP2Node"))


def refuse(name: str, reason: str) -> BuildError:
    """Return the error for a solution that does not fit Ringscope's driver, for this `reason`."""
    error = BuildError(
        f"Ringscope cannot simulate the peers of {name}. {reason} To get the grade of your MP1Node "
        "and MP2Node files, run `ringscope grade` on the folder. If your course takes the whole "
        "folder, use `ringscope grade-program . --skeleton .`"
    )
    error._refusal = reason
    return error


def _find_location(text: str, files: Mapping[str, str]) -> _Location | None:
    """Return the first `file:line` in `text` whose file name is a key of `files`, or None."""
    for file, line in _LOCATION.findall(text):
        if file in files:
            return _Location(files[file], int(line))
    return None


def _find_mention(
    symbol: str, sources: NodeSources, use: str = r"(?<!\w){}\s*[(;=]"
) -> _Location | None:
    """Return the first location in `sources` that mentions the C++ `symbol`, or None.

    `use` is the regular expression to search for, with `{}` for the name without its class. Files
    named after the class are searched first, and headers before other files.
    """
    owner, _, word = symbol.rpartition("::")
    for path in sorted(
        sources.modules, key=lambda file: (owner not in file, ".h" not in file, file)
    ):
        text = sources.modules[path]
        if found := re.search(use.format(re.escape(word)), text):
            return _Location(path, text.count("\n", 0, found.start()) + 1)
    return None


def _quote(text: str) -> str:
    # In a message, a backtick begins a quote of code.
    return blank_unprintable(" ".join(text.split())[:_QUOTED]).replace("`", "'")
