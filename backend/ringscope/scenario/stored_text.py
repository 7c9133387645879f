"""Scenarios that releases before 0.8 stored stay the runs that they were.

Those releases knew the plain syntax only: below a file of the course they passed over `SEED=7`, and
curly quotes were part of a key.  Such a text is rewritten to say so.
"""

import re
from contextlib import suppress

from ringscope.actions.line_parser import ScenarioError
from ringscope.faults.registry import parse_line
from ringscope.intake import NotedText
from ringscope.lazy import lazy_pattern
from ringscope.scenario.conf_syntax import ErrorCollector, normalize_text, parse_entries
from ringscope.scenario.settings import SETTINGS
from ringscope.scenario.spelling import respell

#: How `run_to_conf` ends a file.
_SAVED = lazy_pattern(r"^RULES: [67]\n(# by hand\n(AT .*\n)+)?\Z", re.MULTILINE)


def as_stored(text: str) -> str:
    """Return a text that means today what `text` means in the plain syntax, mostly itself."""
    with suppress(ScenarioError):
        if respell(text, ErrorCollector("")) == text:
            return text
    plain, lines, end = normalize_text(text), [], 0
    try:
        for entry in parse_entries(plain, ErrorCollector(""), SETTINGS):
            lines += _comments(plain[end : entry.key_start])
            lines.append(f"{entry.key}: {entry.value}" if entry.key else stored_line(entry.value))
            end = entry.end
    except ScenarioError:  # then it never was a run
        return text
    return "\n".join([*lines, *_comments(plain[end:])]) + "\n"


def stored_line(line: str) -> str:
    """Return an `AT` line with quotes around each key and value that needs them today."""
    plain = str(parse_line(line))
    if '"' not in plain:
        return line
    comment = re.fullmatch(r'(?>(?:"(?>(?:[^"\\]|\\.)*)"|[^\s"#][^\s"]*+|\s)*)(#.*)', line)
    return f"{plain} {comment[1]}" if comment else plain


def as_saved(text: str) -> NotedText:
    """Return `as_stored` of a file that Ringscope saved as a run, and any other text as it is."""
    plain = normalize_text(text)
    is_saved = _SAVED.search(plain) and re.search(r"\bSEED\s*:", plain)
    if not is_saved or (stored := as_stored(text)) == text:
        return NotedText(text)
    note = "is a saved run, so its keys and remarks count as written; remove RULES to read it anew"
    return NotedText(stored, (note,))


def _comments(text: str) -> list[str]:
    lines = filter(None, map(str.strip, text.split("\n")))
    return [line if line.startswith("#") else f"# {line}" for line in lines]
