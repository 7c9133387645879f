"""Restore a dbg.log that was changed by copying it through a terminal, email or spreadsheet.

The official grader splits lines at single spaces, so a prefix such as a line number would cost all
points. But a line that the student's program logs wrongly must still cost points. So a repair is
judged by the lines that the course's framework writes, whose format is the same for all students.
It is kept only if it restores some of those lines.
"""

import csv
import quopri
import re
from collections import Counter
from collections.abc import Callable

from ringscope.support.intake.decoding import NotedText
from ringscope.support.intake.unwrapping import (
    OTHER_BREAK,
    TERMINAL_CODES,
    describe_removal,
    without_cell_quotes,
)
from ringscope.support.intake.values import INVISIBLE
from ringscope.support.lazy import lazy_pattern

_ADDRESS = r"-?\d{1,3}(?:\.-?\d{1,3}){3}:\d{1,5}"
_MEMBERSHIP = rf"APP(?: MP2)?|Node (?:{_ADDRESS} (?:joined|removed)|failed) at time[ =]{{1,3}}\d+"
_OPERATION = r"[A-Z]+ OPERATION KEY: \w+(?: VALUE: \w+)? at time: \d+"
_RESULT = r"(?:server|coordinator): \w+ \w+ at time \d+, transID=-?\d+, key="
#: A record exactly as the framework writes it. The key and value of a result come from the
#: student's program, so they are not checked.
_INTACT = lazy_pattern(
    rf"^ {_ADDRESS} \[\d+\] (?:{_MEMBERSHIP}|{_OPERATION}|{_RESULT}.*)\r?$",
    re.MULTILINE,
)
#: The end of a line that has a complete record.
_COMPLETE_RECORD = lazy_pattern(
    rf"\] (?:{_MEMBERSHIP}|{_OPERATION}|{_RESULT}\w+(?:, value=\w+)?) *+$"
)
#: The address and tick that start a record, anywhere in a line. The first record of a log has no
#: address.
HEAD = lazy_pattern(rf"(?<![\d.]){_ADDRESS}\s{{1,20}}\[\d+\]|\[0\](?=\s{{1,20}}APP)")
_OTHER_LINE = lazy_pattern(rf"\n(?! {_ADDRESS} \[\d+\] | \[0\] |\r?\n|\Z)")
_BEFORE_END = lazy_pattern(rf"\] (?:{_MEMBERSHIP}|{_OPERATION})(.*)")
_SPACES = lazy_pattern("[\t\xa0\udca0\u2000-\u200a\u202f\u3000]|&nbsp;")
_BETWEEN_FIELDS = lazy_pattern(r'(?:"?[,;|]"? ?| )(?=(?:transID|key|value)=)')
_COLUMNS = lazy_pattern(rf"(?:[,;]?{_ADDRESS})?([,;])\[\d+\]\1")
#: Phrases that the framework logs, even if the spaces in them have been changed.
_FRAMEWORK_WORDS = lazy_pattern(r"joined\W{1,3}at\W{1,3}time|OPERATION\W{1,3}KEY")
#: The maximum length of a margin (text that was added before or after each record), in characters.
_MAX_MARGIN_CHARS = 200


def restore_log(text: str) -> NotedText:
    """Undo the changes that copying has made to a dbg.log, such as line numbers or wrapped lines.

    A note in the result lists what was removed. If no repair helps, the text is returned unchanged.
    It then gets a warning note if it looks like a log but has no valid record.
    """
    if _is_plain(text):
        return NotedText(text)
    log = text.replace("\r\n", "\n")
    removed = []
    for description, clean in _STEPS:
        if (cleaned := clean(log)) != log:
            log = cleaned
            removed.append(description)
    if _WRAPS in removed or (removed and _count_intact_records(log) > _count_intact_records(text)):
        return NotedText(log, (describe_removal(removed),))
    if _FRAMEWORK_WORDS.search(text) and not _INTACT.search(text):
        note = (
            "has no line in the format that the course's program writes; if you copied this text "
            "from a log, use the original dbg.log instead"
        )
        return NotedText(text, (note,))
    return NotedText(text)


def _is_plain(text: str) -> bool:
    """Return whether `text` looks just as the program wrote it, so that it needs no repair."""
    begins_well = re.search(rf"\n {_ADDRESS} \[0\] APP\r?\n", text[:200])
    is_odd = not text.isascii() or "\x1b" in text or "\t" in text or "; key=" in text
    return bool(begins_well) and not is_odd and not _OTHER_LINE.search(text)


def _count_intact_records(text: str) -> int:
    return sum(1 for _ in _INTACT.finditer(text))


def _find_record_head(line: str) -> re.Match[str] | None:
    return HEAD.search(line, 0, _MAX_MARGIN_CHARS)


def _without_escapes(log: str) -> str:
    # Undo the quoted-printable encoding of emails, and then the backslash escapes of Markdown.
    if "transID=3D" in log:
        log = quopri.decodestring(log.encode(errors="surrogateescape")).decode(errors="replace")
    return re.sub(r"\\([][_*.])", r"\1", log) if r"\[0\]" in log else log


def _with_line_ends(log: str) -> str:
    if not log.count("\n", 0, -1):
        log = OTHER_BREAK.sub("\n", log)
    if log.count("\r") > log.count("\n") // 2:
        log = re.sub(r"\r\n?", "\n", log)
    if log.count("\n") < 3 < len(HEAD.findall(log, 0, 1000)):  # A web form has joined all lines.
        return re.sub(rf"(?:\\r)?(?:\\n)? {{0,3}}({HEAD.pattern})", r"\n \1", log)
    return log


def _without_line_quotes(log: str) -> str:
    return "\n".join(map(without_cell_quotes, log.split("\n"))) if '"' in log else log


def _without_columns(log: str) -> str:
    """Join the cells of records that a spreadsheet has split at their spaces."""

    def joined(line: str) -> str:
        if len(line) >= 10_000 or "\r" in line:
            return line
        found = _COLUMNS.match(line)
        if not found:
            return line
        cells = next(csv.reader([line], delimiter=found[1]))
        return " ".join(["", *cells])

    return "\n".join(map(joined, log.split("\n")))


def _without_margin(log: str) -> str:
    """Remove text that was added before each log record, such as line numbers or timestamps.

    Similar text is also removed from lines that are not records.
    """
    lines = log.split("\n")
    heads = [_find_record_head(line) for line in lines]
    margins = [head.string[: head.start()].strip() for head in heads if head]
    if not any(margins):
        return log
    similar_margin = _compile_similar(margins[len(margins) // 2])
    cleaned = []
    for line, head in zip(lines, heads, strict=True):
        if head:
            cleaned.append(" " + line[head.start() :])
        else:
            cleaned.append(similar_margin.sub("", line, 1))
    return "\n".join(cleaned)


def _compile_similar(margin: str) -> re.Pattern[str]:
    """Return a pattern for `margin` at the start of a line, with any numbers and spacing."""
    shape = ""
    for part in re.findall(r"\d+|\S", margin):
        shape += r"\s*+"
        shape += r"\d++" if part.isdigit() else re.escape(part)
    return re.compile(rf"^{shape}\s?" if shape else "^")


def _without_right_margin(log: str) -> str:
    """Remove text that copying added at the ends of the lines, such as the `$` of `cat -A`."""
    ends = Counter(re.sub(r"\d+", "0", end.strip()) for end in _BEFORE_END.findall(log))
    end = max(ends, key=ends.__getitem__, default="")
    if not end or len(end) > _MAX_MARGIN_CHARS:
        return log
    shape = re.escape(end).replace("0", r"\d{1,20}") if end.strip(',;"') else '[,;"]{1,40}'
    return re.sub(rf" ?{shape} ?$", "", log, flags=re.MULTILINE)


def _with_single_blanks(log: str) -> str:
    def spaced(line: str) -> str:
        line = " " + " ".join(filter(None, line.split(" ")))
        return _BETWEEN_FIELDS.sub(", ", line) if "transID=" in line else line

    return "\n".join(spaced(line) if _find_record_head(line) else line for line in log.split("\n"))


def _without_wraps(log: str) -> str:
    """Join lines that were wrapped by a terminal or an email program.

    Three ways of joining are tried, and the one that gives the most complete records is used.
    """
    lines = log.split("\n")
    are_records = [bool(_find_record_head(line)) for line in lines]
    record_indexes = [index for index, is_record in enumerate(are_records) if is_record]
    if not record_indexes:
        return log
    width = max(map(len, lines[record_indexes[0] : record_indexes[-1] + 1]))
    groups: list[list[str]] = []
    for line, is_record in zip(lines, are_records, strict=True):
        word = "" if is_record else line.strip().partition(" ")[0]
        if word and groups and len(groups[-1][-1]) + 1 + len(word) >= width:
            groups[-1].append(line)
        else:
            groups.append([line])

    def at_edge(group: list[str]) -> str:
        return "".join(f"{part} " if len(part) < width else part for part in group[:-1]) + group[-1]

    def between_words(group: list[str]) -> str:
        return " ".join([group[0].rstrip(), *map(str.strip, group[1:])])

    def at_mark(group: list[str]) -> str:
        return "".join(part.removesuffix("\\") for part in group)

    wrapped = [group for group in groups if len(group) > 1]
    complete_counts = {
        join: sum(bool(_COMPLETE_RECORD.search(join(group))) for group in wrapped)
        for join in (at_edge, between_words, at_mark)
    }
    join = max(complete_counts, key=complete_counts.__getitem__)
    # If only the last record seems to be wrapped, the next line may be unrelated, such as a
    # greeting.
    may_be_chance = not wrapped or wrapped[0][0] is lines[record_indexes[-1]]
    needed_records = 2 if may_be_chance else 1
    if complete_counts[join] < needed_records:
        return log
    return "\n".join(_join_if_wrapped(group, join) for group in groups)


def _join_if_wrapped(group: list[str], join: Callable[[list[str]], str]) -> str:
    """Join the lines of `group`, unless that would spoil a record that is complete already."""
    if len(group) > 1:
        joined = join(group)
        if _COMPLETE_RECORD.search(joined) or not _COMPLETE_RECORD.search(group[0]):
            return joined
    return "\n".join(group)


_WRAPS = "breaks in long lines"
_STEPS: tuple[tuple[str, Callable[[str], str]], ...] = (
    ("colour codes", lambda log: TERMINAL_CODES.sub("", log)),
    ("invisible characters", lambda log: log if log.isascii() else INVISIBLE.sub("", log)),
    ("escapes", _without_escapes),
    ("changed line endings", _with_line_ends),
    (_WRAPS, _without_wraps),
    ("quotes around lines", _without_line_quotes),
    ("columns", _without_columns),
    ("left margin (such as line numbers or time stamps)", _without_margin),
    ("changed spaces", lambda log: _SPACES.sub(" ", log)),
    (_WRAPS, _without_wraps),  # These lines were wrapped before the margin was added.
    ("changed spaces", _with_single_blanks),
    ("marks at the ends of lines", _without_right_margin),
)
