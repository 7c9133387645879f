"""Takes off what a terminal, a chat, a mail or a spreadsheet has put around a text."""

import re
from collections.abc import Callable, Sequence
from functools import partial
from itertools import takewhile

from ringscope.intake.decoding import NotedText
from ringscope.phrasing import join_words

#: Colours, movements of the cursor, and titles of the window.
TERMINAL_CODES = re.compile(r"\x1b(\[[0-9;?]{0,40}[A-Za-z]|\][^\x07\x1b\n]{0,200}\x07|\(B)")
_FENCE = re.compile(r"\s*(```|~~~)[`~]*+ ?\w*\s*")
#: A prompt alone, or with a command that shows a file.
_PROMPT = re.compile(
    r"(\(\S+\) )?([$%\u276f]|\[?[\w.-]+@[\w.-]++[^$#%]*[$#%]|(PS |[A-Z]:\\)[^>]*>)"
    r"\s*+((?i:cat|type|more|less|head|tail|nl|bat|grep|gc|get-content) .*)?"
)
_NUMBER = re.compile(r"\s*(\d{1,7})(\t|:| *[|│] ?|[.)]? |[.)]?$)")
_QUOTE = re.compile(r" ?(> ?)+")
_TIME = re.compile(r"\[?(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d[\d.,:+Z-]*\]? ?")
_CELL = re.compile(r'"((?:[^"]|"")*+)"[,;\t]*')


def unwrap(text: str) -> NotedText:
    """Return the text within a copy; each line keeps its number.  Other texts stay as they are.

    A margin is taken off only if all lines have it, a fence or prompt only above and below them.
    """
    plain = TERMINAL_CODES.sub("", text)
    taken = ["colour codes"] if plain != text else []
    lines = re.split(r"\r{0,2}\n|\r", plain)
    written = [*filter(str.strip, lines)]
    for what, take_off in 2 * _WRAPPERS:  # they come in any order
        if written and (within := take_off(written)) != written:
            places = [place for place, line in enumerate(lines) if line.strip()]
            written = [*filter(str.strip, within)]
            taken.append(what)
            for place, line in zip(places, within, strict=True):
                lines[place] = line
    return NotedText("\n".join(lines), (taken_off(taken),)) if taken else NotedText(text)


def taken_off(wrappers: Sequence[str]) -> str:
    """Return the note about a file that was read without these."""
    return f"was read without its {join_words(dict.fromkeys(wrappers))}"


def without_cell_quotes(line: str) -> str:
    """Return a line that a spreadsheet has saved as one cell; any other as it is."""
    cell = _CELL.fullmatch(line)
    return cell[1].replace('""', '"') if cell else line


def _without_frame(frame: re.Pattern[str], lines: list[str]) -> list[str]:
    above, below = (len([*takewhile(frame.fullmatch, side)]) for side in (lines, reversed(lines)))
    if above == len(lines):
        return lines
    return [""] * above + lines[above : len(lines) - below] + [""] * below


def _without_margin(margin: re.Pattern[str], lines: list[str]) -> list[str]:
    return [margin.sub("", line, 1) for line in lines] if all(map(margin.match, lines)) else lines


def _without_numbers(lines: list[str]) -> list[str]:
    if not all(map(_NUMBER.match, lines)):
        return lines
    # Numbers that do not count from 1 upwards may be ticks.
    numbers = [int(found[1]) for found in map(_NUMBER.match, lines) if found]
    counts = numbers[:1] == [1] and numbers == sorted(set(numbers)) and numbers[-1] < 2 * len(lines)
    return _without_margin(_NUMBER, lines) if counts else lines


def _without_cells(lines: list[str]) -> list[str]:
    return [*map(without_cell_quotes, lines)] if all(map(_CELL.fullmatch, lines)) else lines


_WRAPPERS: tuple[tuple[str, Callable[[list[str]], list[str]]], ...] = (
    ("code fence", partial(_without_frame, _FENCE)),
    ("shell prompt", partial(_without_frame, _PROMPT)),
    ("quote marks", partial(_without_margin, _QUOTE)),
    ("time stamps", partial(_without_margin, _TIME)),
    ("line numbers", _without_numbers),
    ("quotes around lines", _without_cells),
)
