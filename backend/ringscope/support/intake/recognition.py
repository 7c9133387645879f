"""Detect the kind of a file from its content, or from its name if the content is inconclusive."""

import re
import unicodedata
from typing import Literal

from ringscope.support.intake.decoding import decode_leniently
from ringscope.support.intake.files import ARCHIVE_FORMATS, format_of
from ringscope.support.intake.unwrapping import TERMINAL_CODES
from ringscope.support.intake.values import INVISIBLE
from ringscope.support.lazy import lazy_pattern

FileKind = Literal["scenario", "lesson", "recording", "node", "log", "counts", "archive", "unknown"]
#: How many bytes at the start of a file are examined to detect its kind.
KIND_BYTES = 1 << 16
KIND_NAMES: dict[FileKind, str] = {
    "scenario": "a scenario",
    "lesson": "a lesson",
    "recording": "the recording of a run",
    "node": "Python code",
    "log": "a log",
    "counts": "a msgcount.log",
}

#: A pattern for the content of each kind. The order matters, because recordings, nodes and lessons
#: may contain a scenario.
_CONTENT_PATTERNS: dict[FileKind, str] = {
    "recording": r'\A\ufeff?(?>([`/#$].*\n)*)[\s\[]*+\{\s*+.*?"event": ?"',
    "node": r"^(from [\w.]++ import |import [\w.]++\r?$|class \w++[(:]|def \w++\()",
    "lesson": r"^[^#\n]{0,20}\[\[ ?steps ?\]\]|^scenario ?= ?[\"']",
    "counts": r"^node ++\d++ ++(\( *+\d+, *+\d+\)|sent_total)",
    "scenario": r"(?i)\bMAX_NNB\b|\bCRUD_TEST\b|\bSINGLE_FAILURE\b|^NODES ?:|^AT \d++ [a-z]",
}
_EXTENSIONS: dict[FileKind, str] = {
    "scenario": "conf|cfg|config",
    "lesson": "toml",
    "recording": "jsonl",
    "node": "py",
    "log": "log",
}
_TEXT_ENDINGS = f"{_EXTENSIONS['scenario']}|toml|txt"
#: Characters that are not allowed in a name: those that are special in paths, URLs or lists of
#: names, control characters, and invisible characters.
_UNSAFE_CHARACTERS = lazy_pattern(
    r"[\0-\x1f!-&*,/:-@\[-^`{-\xa0\u200b\u2028-\u202e\u2060-\u206f\ud800-\udfff\ufeff\ufffe\uffff]+"
)
_RECORD = lazy_pattern(r"\d\]\s{1,20}(APP\b|Node\s|[A-Z]+\s+OPERATION|server:|coordinator:)")


def kind_of(data: bytes, name: str = "") -> FileKind:
    """Detect the kind of a file from its first bytes, falling back to the extension of `name`."""
    if found := format_of(data):
        return "archive" if found in ARCHIVE_FORMATS else _kind_by_name(name)
    text = _sample(data)
    signs = (
        kind for kind, sign in _CONTENT_PATTERNS.items() if re.search(sign, text, re.MULTILINE)
    )
    return "log" if is_log(data) else next(signs, _kind_by_name(name))


def is_log(data: bytes) -> bool:
    """Return whether `data` is the start of a dbg.log, and not just text with a few log lines."""
    if format_of(data):
        return False
    text = _sample(data)
    if not _RECORD.search(text):
        return False
    lines = [line for line in text.splitlines() if line.strip()]
    from ringscope.support.intake.log_copies import HEAD

    records = [HEAD.search(line) is not None and not line.startswith("#") for line in lines]
    return 3 * sum(records) >= len(lines) or sum(records[:20]) >= 10


def is_recording(text: str) -> bool:
    """Return whether `text` starts like the recording of a run, which is JSON with events."""
    return re.match(_CONTENT_PATTERNS["recording"], text) is not None


def describe_if_code(text: str) -> str | None:
    """Return an error message if `text` is Python code, a notebook or a list of tests.

    The message is worded to follow the file's name. Returns None for any other text.
    """
    if re.match(r"\ufeff?\s*+\{", text) and re.search(r'"cell_type"\s*:|"nbformat"\s*:', text):
        return (
            "is a Jupyter notebook, not a scenario; save the cell that defines your node as a .py "
            "file"
        )
    if re.search(_CONTENT_PATTERNS["node"], text, re.MULTILINE):
        return "is Python code, not a scenario; to run it, give the file a name that ends in .py"
    if re.search(r"^[ \t]*+\[\[ ?test ?\]\]", text, re.MULTILINE):
        return "is a list of tests, not a scenario; pass it to `ringscope grade-program --tests`"
    return None


def file_stem(name: str) -> str:
    """Return a file name without its folders and text extensions such as `.conf`, in NFC form."""
    base = unicodedata.normalize("NFC", re.split(r"[/\\]", name)[-1])
    return re.sub(rf"(?i)(\.({_TEXT_ENDINGS})){{1,3}}\Z", "", base)


def clean_name(name: str) -> str:
    """Derive a valid name for a scenario or lesson from the file name `name`.

    Folders and text extensions are removed, unsafe characters become `-`, and the result is cut to
    64 characters. It may use any alphabet, but no character that Windows forbids in a folder name.
    """
    kept = _UNSAFE_CHARACTERS.sub("-", file_stem(name)).lstrip(" .-")[:64].rstrip(" .")
    # If the name still had such an extension, it would be shortened again or be mistaken for code.
    return re.sub(rf"(?i)\.(?=({_TEXT_ENDINGS}|py)$)", "-", kept) or "unnamed"


def _sample(data: bytes) -> str:
    text = TERMINAL_CODES.sub("", decode_leniently(data[:KIND_BYTES]))
    return INVISIBLE.sub("", text).replace("\udca0", " ")


def _kind_by_name(name: str) -> FileKind:
    ending = name.lower().removesuffix(".txt").rpartition(".")[2]
    return next(
        (kind for kind, known in _EXTENSIONS.items() if ending in known.split("|")), "unknown"
    )
