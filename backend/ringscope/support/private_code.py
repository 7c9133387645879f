"""Remove source lines and local paths from what leaves for other people.

Messages quote a user's code, which helps its author, but must not reach a visitor or an export.
Every message puts such a quote in backticks, with `quote_code`. So the places where data leaves
need to know neither the messages nor the code:

    MP2Node.cpp:41: `delete ht;` frees memory twice; see /home/ann/mp2/dbg.log
    MP2Node.cpp:41: `…` frees memory twice; see dbg.log

Text in backticks stays only if it is known to be no code, such as a name or a command. We do not
search for the lines of the actual code: a visitor could then guess them from what disappears.
"""

import os
import re
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from typing import Any

import msgspec

from ringscope.support.lazy import lazy_pattern
from ringscope.support.phrasing import blank_unprintable

_HIDDEN = "`…`"
#: A message that was shortened may lack the closing backtick.
_QUOTE = lazy_pattern(r"(?m)(?<!\w)`([^`\n]*)(?:`|$)")
_NOT_CODE = lazy_pattern(
    r"[\w.@:-]+(/[\w.-]+)*/?|\W{0,2}"  # A name or an operator.
    r"|(ringscope|curl|make|xcode-select|GET|POST|PATCH|DELETE|AT|EXPECT|[A-Z_]+:) .*"
    r"|[A-Z]+( [\w.-]+)+|--?[A-Za-z][\w-]*( [^;]*)?"  # An action or an option.
    # Ringscope's advice suggests this code.
    r"|\+\+it|erase\(it\)|it = items\.erase\(it\);|from ringscope import Node|form = \"story\""
    r"|node=|def \w+\(self, client, [\w, ]*\)"
)
#: The lines in which a compiler or a traceback of Python shows code.
_EXCERPT = lazy_pattern(r'(?m)^( *\d+ \| ).*|(File "[^"\n]*", line \d.{0,200}\n {4,})\S.*')
_LETTER = r"""[^\s/\\"'`<>|:,;()]"""
#: A folder's name may have a few spaces, but it does not go on after a file name or into an option.
_FOLDER = rf"(?:{_LETTER}+|[\w-]+(?: (?!-)(?:{_LETTER}|[()])+){{1,4}})"
#: The server's addresses begin like absolute paths.
_ADDRESSES = {"api", "grade", "learn", "manual", "openapi", "runs"}
#: These fields of JSON have only what users have typed, and clients send them back.
_TYPED_FIELDS = {
    "actions", "choices", "conf", "corrections", "key", "keys", "label", "other_run", "value",
    "values", "without",
}  # fmt: skip
#: Only the gaps in a search's coverage have this field. Their `text` is code, without a message.
_FIELD_OF_GAP = "last_line"
_TEXT_IN_MARKUP = lazy_pattern(r'(?<=>)[^<]+|(?<==")[^"]+|(?<=<!--).+(?=-->)')


def quote_code(code: str) -> str:
    """Return a piece of a user's code for a message, in a form that `hide_code` removes."""
    return "`" + blank_unprintable(code).replace("`", "'") + "`"


def hide_code(text: str) -> str:
    """Return `text` without quoted code, and with only the last part of each absolute path."""
    text = _folders().sub("", text)
    text = _EXCERPT.sub(lambda found: f"{found[1] or found[2]}…", text)
    return _QUOTE.sub(lambda found: found[0] if _NOT_CODE.fullmatch(found[1]) else _HIDDEN, text)


def hide_code_in_json(encoded: bytes) -> bytes:
    """Apply `hide_code` to the strings of a JSON value. Most values are returned without a copy."""
    if not _may_have_code(encoded):
        return encoded
    value = msgspec.json.decode(encoded)
    hidden = _hide_in_value(value)
    return encoded if hidden == value else msgspec.json.encode(hidden)


def hide_code_in_file(content: bytes, media_type: str) -> bytes:
    """Apply `hide_code` to the texts in a file, or in whole lines of it, and keep its form."""
    if not _may_have_code(content):
        return content
    if media_type.endswith(("jsonl", "ndjson")):
        return b"\n".join(map(hide_code_in_json, content.split(b"\n")))
    if media_type.endswith("json"):
        return hide_code_in_json(content)
    text = content.decode(errors="surrogateescape")
    if media_type.endswith(("xml", "html")):
        text = _TEXT_IN_MARKUP.sub(_hide_in_match, text)
    elif media_type.endswith("csv"):
        delimiter = max(",;\t", key=text.partition("\n")[0].count)
        text = re.sub(rf'"((?:[^"]|"")*)"|[^{delimiter}\r\n]+', _hide_in_cell, text)
    else:
        text = hide_code(text)
    return text.encode(errors="surrogateescape")


def _hide_in_match(found: re.Match[str]) -> str:
    return hide_code(found[0])


def _hide_in_cell(cell: re.Match[str]) -> str:
    return hide_code(cell[0]) if cell[1] is None else f'"{hide_code(cell[1])}"'


def _hide_in_value(value: Any) -> Any:
    if isinstance(value, str):
        return hide_code(value) if _may_have_code(value.encode()) else value
    if isinstance(value, list):
        return [_hide_in_value(item) for item in value]
    if not isinstance(value, dict):
        return value
    fields = {
        name: item if name in _TYPED_FIELDS else _hide_in_value(item)
        for name, item in value.items()
    }
    if _FIELD_OF_GAP in fields and "text" in fields:
        fields["text"] = "…"
    return fields


def _may_have_code(content: bytes) -> bool:
    """Return whether `content` is worth decoding. This must be fast, because it sees each frame."""
    if b"`" in content or b"\\" in content or b"|" in content or _FIELD_OF_GAP.encode() in content:
        return True
    return b"/" in content and _search_root()(content) is not None


@cache
def _roots() -> str:
    """Return a pattern for the folders at the top of this machine's file system."""
    names = {"home", "Users"}
    with suppress(OSError):
        names.update(os.listdir("/"))
    return "|".join(map(re.escape, sorted(names - _ADDRESSES)))


@cache
def _search_root() -> Callable[[bytes], object]:
    return re.compile(os.fsencode(rf"/(?:{_roots()})/|~/|:/")).search


@cache
def _folders() -> re.Pattern[str]:
    """Return a pattern for an absolute path, without its last part."""
    start = rf"/(?:{_roots()})|~|[A-Za-z]:|\\\\[\w.$-]+"
    return re.compile(rf"(?<![\w./<])(?:{start})(?:[/\\]+{_FOLDER})*[/\\]+(?={_LETTER})")
