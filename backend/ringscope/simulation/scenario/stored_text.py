"""Keep the meaning of scenario texts that were stored by releases before 0.8.

Those releases did not correct loosely written lines. For example, they ignored `SEED=7` after the
course's settings, and treated curly quotes as part of a key. Such a text is rewritten with explicit
comments and quotes, so that it still gives the same run.
"""

import re
from contextlib import suppress

from ringscope.actions.line_parser import ScenarioError
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario.conf_syntax import ErrorCollector, normalize_text, parse_entries
from ringscope.simulation.scenario.settings import SETTINGS
from ringscope.simulation.scenario.spelling import respell
from ringscope.support.intake.decoding import NotedText
from ringscope.support.lazy import lazy_pattern

#: Matches the end of a file that `run_to_conf` wrote under rules 6 or 7.
_SAVED = lazy_pattern(r"^RULES: [67]\n(# by hand\n(AT .*\n)+)?\Z", re.MULTILINE)


def as_stored(text: str) -> str:
    """Rewrite a `.conf` text from an old release, so that today's parser reads it the same way.

    Text that was ignored becomes a comment, and ambiguous keys get quotes. Most texts need no
    change and are returned as they are.
    """
    with suppress(ScenarioError):
        if respell(text, ErrorCollector("")) == text:
            return text
    plain = normalize_text(text)
    lines = []
    end = 0
    try:
        for entry in parse_entries(plain, ErrorCollector(""), SETTINGS):
            lines += _comments(plain[end : entry.key_start])
            lines.append(f"{entry.key}: {entry.value}" if entry.key else stored_line(entry.value))
            end = entry.end
    except ScenarioError:  # An invalid text cannot be a stored run.
        return text
    return "\n".join([*lines, *_comments(plain[end:])]) + "\n"


def stored_line(line: str) -> str:
    """Return a stored `AT` line with quotes added where a key or value could be misread."""
    plain = str(parse_line(line))
    if '"' not in plain:
        return line
    comment = re.fullmatch(r'(?>(?:"(?>(?:[^"\\]|\\.)*)"|[^\s"#][^\s"]*+|\s)*)(#.*)', line)
    return f"{plain} {comment[1]}" if comment else plain


def as_saved(text: str) -> NotedText:
    """Return the `.conf` `text`, converted to today's syntax if a release before 0.8 saved it.

    Such a file is recognised by its line `RULES: 6` or `RULES: 7`. If the text changes, the result
    has a note about it.
    """
    plain = normalize_text(text)
    is_saved = _SAVED.search(plain) and re.search(r"\bSEED\s*:", plain)
    if not is_saved:
        return NotedText(text)
    stored = as_stored(text)
    if stored == text:
        return NotedText(text)
    note = (
        "is a run saved by an older release, so its keys and comments are read exactly as "
        "written; remove the RULES line to read it with the current syntax"
    )
    return NotedText(stored, (note,))


def _comments(text: str) -> list[str]:
    lines = filter(None, map(str.strip, text.split("\n")))
    return [line if line.startswith("#") else f"# {line}" for line in lines]
