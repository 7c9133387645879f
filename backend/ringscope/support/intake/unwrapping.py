"""Remove the decoration that text picks up when it is copied from a terminal, chat or email."""

import re
from collections.abc import Callable, Sequence
from functools import partial
from itertools import takewhile

from ringscope.support.intake.decoding import NotedText
from ringscope.support.intake.values import ZERO_WIDTH
from ringscope.support.lazy import lazy_pattern
from ringscope.support.phrasing import join_words
from ringscope.support.yielding import in_slices

#: Terminal escape codes for colours (also as a pager shows them), cursor moves and window titles.
TERMINAL_CODES = lazy_pattern(
    r"\x1b(\[[0-9;:?]{0,40}[A-Za-z]|\][^\x07\x1b\n]{0,200}\x07|\(B)|(\^\[|ESC|␛)\[[0-9;]{0,40}[mK]"
)
#: The line breaks of Word, web pages and mainframes.
OTHER_BREAK = lazy_pattern("[\v\x85\u2028\u2029]")
#: A code fence from a chat or forum, or a line of the frame that the `bat` command draws.
_FENCE = lazy_pattern(
    r"\s*+((```|~~~)[`~]*+ ?\w*|\{(code(:\w+)?|noformat)\}|\[/?code\]|(</?(pre|code)>)+"
    r"|[─┬┼┴]+|│ File: .*)\s*"
)
#: A shell prompt, optionally with a command that shows or writes a file. It also matches the extra
#: lines that such commands print.
_PROMPT = lazy_pattern(
    r"(?P<prompt>(\(\S+\) )?([$%\u276f]|\[?[\w.-]+@[\w.-]++[^$#%]*[$#%]|(PS |[A-Z]:\\)[^>]*>"
    r"|[\w-]++:\S++ \w++\$|(ba)?sh-[\d.]++[$#]|➜ ++\S++( git:\S++)?( ✗)?))"
    r"\s*+((?i:cat|type|more|less|head|tail|nl|bat|grep|gc|get-content) .*|exit)?"
    r"|[^\s@]++@\S++ MINGW\d\d .*|Script (started|done) on .*|==> \S+ <==|%%writefile .*"
    r"|cat ?[<>].*|EOF"
)
#: The `%` that zsh prints after output without a final newline. A likely percentage does not match.
_ZSH_MARK = lazy_pattern(r"(?:[A-Za-z]|\b0(?:\.\d+)?) ?(%)\s*$")
_INVISIBLE = lazy_pattern(f"^[{ZERO_WIDTH}\u200e\u200f\u202a-\u202e]+")
_FILE_NAME = lazy_pattern(r"[\w./\\-]+\.(?i:conf|toml|txt):")
_ADDED = lazy_pattern(r"\+")
_LINE_END = lazy_pattern(r"(\^M\$?|\$)$")
_NUMBER = lazy_pattern(r"\s*\[?(\d{1,7})(\t|:|\] ?| *[|│] ?|[.)]? |[.)]?$)")
_QUOTE = lazy_pattern(r" ?(> ?)+")
_TIME = lazy_pattern(
    r"\[?(\d{4}-\d\d-\d\d[T ]|[A-Z][a-z]{2} [ \d]\d )?\d\d:\d\d:\d\d[\d.,:+Z-]*\]? ?"
)
_CELL = lazy_pattern(r'"((?>(?:[^"]|"")*))"[,;\t]*')


def unwrap(text: str) -> NotedText:
    """Remove decoration such as colour codes, prompts, code fences and line numbers from a text.

    Removed lines are left blank, so that the other lines keep their positions. A visible prefix is
    removed only if all non-blank lines have it. A code fence or prompt is removed only at the start
    or the end. A note in the result lists what was removed.
    """
    text_alone = text.removeprefix("\ufeff")
    plain = TERMINAL_CODES.sub("", text_alone)
    removed = ["colour codes"] if plain != text_alone else []
    if len(OTHER_BREAK.findall(plain)) > max(plain.count("\n"), plain.count("\r")):
        plain = OTHER_BREAK.sub("\n", plain)
        removed.append("changed line endings")
    lines = re.split(r"\r{0,2}\n|\r", plain)
    non_blank = list(filter(str.strip, lines))
    # Two passes, since wrappers can nest in any order.
    for description, clean in in_slices(2 * _WRAPPERS):
        if non_blank and (cleaned := clean(non_blank)) != non_blank:
            indexes = [index for index, line in enumerate(lines) if line.strip()]
            non_blank = list(filter(str.strip, cleaned))
            removed.append(description)
            for index, line in zip(indexes, cleaned, strict=True):
                lines[index] = line
    return NotedText("\n".join(lines), (describe_removal(removed),)) if removed else NotedText(text)


def describe_removal(wrappers: Sequence[str]) -> str:
    """Return a note that lists the removed decoration, as in "was read without its code fence"."""
    return f"was read without its {join_words(dict.fromkeys(wrappers))}"


def without_cell_quotes(line: str) -> str:
    """Remove the CSV quoting from a line that is one quoted cell. Other lines are unchanged."""
    cell = _CELL.fullmatch(line)
    return cell[1].replace('""', '"') if cell else line


def _without_frame(frame: re.Pattern[str], lines: list[str]) -> list[str]:
    """Blank out the leading and trailing lines that match `frame`, such as code fences.

    Nothing changes if all lines match.
    """
    above, below = (
        len(list(takewhile(frame.fullmatch, side))) for side in (lines, reversed(lines))
    )
    if above == len(lines):
        return lines
    return [""] * above + lines[above : len(lines) - below] + [""] * below


def _without_prompts(lines: list[str]) -> list[str]:
    """Remove the shell prompts before and after pasted output, even if stuck to its last line."""
    *rest, last = lines
    if rest and (first := _PROMPT.fullmatch(rest[0])) and len(first["prompt"] or "") > 1:
        last = last.rstrip().removesuffix(first["prompt"])
    is_zsh = _PROMPT.fullmatch(lines[-1]) and lines[-1].rstrip().endswith("%")
    if rest and is_zsh and (mark := _ZSH_MARK.search(rest[-1])):
        rest[-1] = rest[-1][: mark.start(1)]
    return _without_frame(_PROMPT, [*rest, last or lines[-1]])


def _without_end_marks(lines: list[str]) -> list[str]:
    """Remove the `$` or `^M$` that `cat -A` prints at the end of each line."""
    is_marked = len(lines) > 1 and all(map(_LINE_END.search, lines))
    return [_LINE_END.sub("", line) for line in in_slices(lines)] if is_marked else lines


def _without_margin(margin: re.Pattern[str], lines: list[str]) -> list[str]:
    has_margin = all(map(margin.match, in_slices(lines)))
    return [margin.sub("", line, 1) for line in in_slices(lines)] if has_margin else lines


def _without_numbers(lines: list[str]) -> list[str]:
    if not all(map(_NUMBER.match, in_slices(lines))):
        return lines
    # Numbers that do not count from 1 upwards may be ticks.
    numbers = [int(found[1]) for found in map(_NUMBER.match, lines) if found]
    are_line_numbers = (
        numbers[:1] == [1] and numbers == sorted(set(numbers)) and numbers[-1] < 2 * len(lines)
    )
    return _without_margin(_NUMBER, lines) if are_line_numbers else lines


def _without_cells(lines: list[str]) -> list[str]:
    return list(map(without_cell_quotes, lines)) if all(map(_CELL.fullmatch, lines)) else lines


_WRAPPERS: tuple[tuple[str, Callable[[list[str]], list[str]]], ...] = (
    ("invisible characters", lambda lines: [_INVISIBLE.sub("", line) for line in in_slices(lines)]),
    ("code fence", partial(_without_frame, _FENCE)),
    ("shell prompt", _without_prompts),
    ("marks at the ends of lines", _without_end_marks),
    ("file names", partial(_without_margin, _FILE_NAME)),
    ("diff markers", partial(_without_margin, _ADDED)),
    ("quote marks", partial(_without_margin, _QUOTE)),
    ("time stamps", partial(_without_margin, _TIME)),
    ("line numbers", _without_numbers),
    ("quotes around lines", _without_cells),
)
