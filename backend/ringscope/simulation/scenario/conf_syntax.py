"""Parse the strict ("plain") syntax of a `.conf` into `KEY: value` pairs and `AT` lines.

The course's program reads its five settings with `fscanf`-style scans, so we accept the same
layouts. Any white space or none may follow the colon, a value may be on the next line, and
`MAX_NNB: 10CRUD_TEST: READ` is two pairs. We also accept settings in any order, `#` comments, blank
lines, a byte order mark, and timeline lines, which begin with `AT` or `EXPECT`.

The course's program ignores everything after the value of `CRUD_TEST`. We allow more settings
there. But if a file has only the course's settings, in the course's order, we too ignore trailing
text that looks like neither a setting nor an `AT` line.

Stored runs depend on this syntax, so do not extend it. Add new ways to write a line to `spelling`.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.simulation.scenario.settings import RESERVED_SETTINGS, SETTINGS, Setting
from ringscope.support.intake.values import folded, shown, suggest
from ringscope.support.lazy import lazy_pattern
from ringscope.support.yielding import in_slices, yield_hook

#: The course's settings, in the order in which its program reads them.
COURSE_KEYS = ("MAX_NNB", "SINGLE_FAILURE", "DROP_MSG", "MSG_DROP_PROB", "CRUD_TEST")
#: Other common names of settings, for "did you mean" hints. The first is in the assignment's text.
_SYNONYMS = {
    "MSGDROP": "MSG_DROP_PROB", "LOSS": "MSG_DROP_PROB", "NODES": "MAX_NNB", "NUMNODES": "MAX_NNB",
    "MAXNODES": "MAX_NNB", "R": "READ_QUORUM", "W": "WRITE_QUORUM", "RF": "REPLICAS",
    "TREMOVE": "T_CLEANUP", "DURATION": "TICKS", "TOTALRUNNINGTIME": "TICKS",
    "VNODES": "VIRTUAL_NODES", "RANDOMSEED": "SEED",
}  # fmt: skip
#: Words that can stand for either of two settings.
_AMBIGUOUS = {
    "N": ("MAX_NNB", "REPLICAS"),
    "QUORUM": ("READ_QUORUM", "WRITE_QUORUM"),
    "TIMEOUT": ("OPERATION_TIMEOUT", "T_FAIL"),
}
#: Settings whose names may occur in the free text of files that were written before they existed.
LATER_KEYS = {"RULES", "NODE", *(SETTINGS.keys() - RESERVED_SETTINGS.keys())}
#: Parsing stops after this many errors in one file.
MAX_ERRORS = 100

_NAMES = "|".join(sorted(SETTINGS, key=len, reverse=True))
_KEY = lazy_pattern(rf"({_NAMES}|[A-Z][A-Z0-9_]*)\s*:")
_VALUE = lazy_pattern(rf"\S+?(?=(?:{_NAMES})\s*:)|\S+")
#: The bound lets `_skip_gap` yield within a long run of comments.
_GAP = lazy_pattern(r"(?:\s+|#[^\n]*){1,1000}")
_KEYLIKE = lazy_pattern(r"([^\s:]{1,60}(?:[ \t]+[^\s:]{1,60}){0,3})[ \t]*:")
_TIMELINE = lazy_pattern(r"(?:AT(?=\s|$)|EXPECT(?=\s|$)(?![ \t]*:)|[Aa][Tt](?=[ \t]+\d))[^\n]*")
_WORD = lazy_pattern(r"\S+")


class ErrorCollector:
    """Collects the errors and notes from parsing the file named `source`.

    If `keep` is False, the first error is raised. Otherwise up to `MAX_ERRORS` are stored in
    `errors`, and the next one is raised.

    Attributes:
        notes: Maps a line number to a note on how that line was interpreted. Line 0 stands for the
            whole file. A note is shown after the file's name.
    """

    def __init__(self, source: str, keep: bool = False) -> None:
        self.errors: list[ScenarioError] = []
        self.notes: dict[int, str] = {}
        self._source = source
        self._keep = keep

    def add(self, complaint: ScenarioError, line: int | None = None) -> None:
        """Add the file name and `line` to an error, and then store or raise it."""
        located = complaint.with_location(self._source, line)
        if not self._keep or len(self.errors) == MAX_ERRORS:
            raise located from None
        self.errors.append(located)

    def note(self, assumption: str, line: int = 0) -> None:
        """Record `assumption`, a note on how `line` was interpreted. Line 0 means the whole file.

        Only the first note for each line is kept.
        """
        self.notes.setdefault(line, f"line {line}: {assumption}" if line else assumption)

    def at_line(self, line: int) -> "_AtLine":
        """Return a context manager that collects any `ScenarioError` as an error of `line`."""
        yield_hook.get()()
        return _AtLine(self, line)


class _AtLine(msgspec.Struct):
    """The context manager of `ErrorCollector.at_line`.

    It is entered three times per line, and `contextlib.contextmanager` is four times slower.
    """

    complaints: ErrorCollector
    line: int

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> bool:
        if not isinstance(error, ScenarioError):
            return False
        self.complaints.add(error, self.line)
        return True


class ConfEntry(msgspec.Struct, frozen=True, gc=False):
    """One `KEY: value` pair or one `AT` line of a `.conf`.

    Attributes:
        key: The name of the setting, or None for an `AT` or `EXPECT` line.
        value: The value of the setting, or that whole line.
        line: The line number, counted from 1.
        start: The offset of the value in the result of `normalize_text`.
        end: The offset just after the value.
        key_start: The offset at which the whole entry begins.
    """

    key: str | None
    value: str
    line: int
    start: int
    end: int
    key_start: int


def normalize_text(text: str) -> str:
    """Return `text` without its byte order mark and with Unix line ends."""
    return text.removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n")


def parse_entries(
    text: str, complaints: ErrorCollector, settings: Mapping[str, Setting] | None = None
) -> Iterator[ConfEntry]:
    """Split the text of a `.conf` into its `KEY: value` pairs and `AT` lines, in file order.

    Unrecognised text, settings without a value and duplicate settings are reported to `complaints`.
    If that does not raise, parsing continues after the pair or on the next line.

    `settings` are the allowed settings. If it is None, any upper-case key is accepted, because it
    may be a constant of a node. Use that only for text that is known to be valid.
    """
    known = settings or SETTINGS
    text = normalize_text(text)
    first_lines: dict[str, int] = {}
    course_style = True
    position = 0
    line = 1
    while True:
        before = position
        position = _skip_gap(text, position)
        line += text.count("\n", before, position)
        if position == len(text):
            return
        if timeline := _TIMELINE.match(text, position):
            course_style = False
            yield ConfEntry(None, timeline[0].rstrip(), line, *timeline.span(), position)
            position = timeline.end()
        elif (key := _KEY.match(text, position)) and (not settings or key[1] in settings):
            name = key[1]
            value = _value(text, key, known)
            end = value.end() if value else key.end()
            if name in first_lines:
                complaints.add(_given_twice(name, first_lines[name]), line)
            elif value is None:
                complaints.add(_without_value(name, known), line)
            else:
                yield ConfEntry(name, value[0], line, *value.span(), position)
            course_style = course_style and _comes_next(name, first_lines)
            first_lines.setdefault(name, line)
            line += text.count("\n", position, end)
            position = end
        elif course_style and "CRUD_TEST" in first_lines and _is_free_text(text, position):
            free_text = text[position : position + 41].partition("\n")[0]
            complaints.note(f"{shown(free_text)} is treated as a comment", line)
            position = _end_of_word(text, position)
        else:
            complaints.add(_stray_text_error(text, position, known), line)
            position = _end_of_line(text, position)


def suggest_key(name: str, settings: Mapping[str, Setting] = SETTINGS) -> str:
    """Return the setting that was probably meant by `name`, or an empty string.

    For an ambiguous name, the result names both candidates, as in "MAX_NNB or REPLICAS".
    """
    return " or ".join(_meant_keys(name, settings))


def _meant_keys(name: str, settings: Mapping[str, Setting]) -> Sequence[str]:
    meant = suggest(name, settings, _SYNONYMS)
    return _AMBIGUOUS.get(folded(name), [meant] if meant else [])


def unknown_key(name: str, settings: Mapping[str, Setting] = SETTINGS) -> ScenarioError:
    """Return the error for a setting that does not exist."""
    meant = suggest_key(name, settings)
    advice = f"did you mean {meant}?" if meant else f"the keys are {', '.join(settings)}"
    if not meant and _KEY.fullmatch(f"{name}:"):
        advice = (
            "remove this key, or, if it is a constant of a Python node, pass that node with "
            f"--node; {advice}"
        )
    return ScenarioError(f"unknown key {shown(name)}; {advice}", keys=_meant_keys(name, settings))


def _skip_gap(text: str, position: int) -> int:
    while gap := _GAP.match(text, position):
        position = gap.end()
        if text.startswith(("#", "\n"), position):
            yield_hook.get()()
    return position


def _end_of_word(text: str, position: int) -> int:
    word = _WORD.match(text, position)
    return word.end() if word else position


def _end_of_line(text: str, position: int) -> int:
    end = text.find("\n", position)
    return len(text) if end < 0 else end


def _value(text: str, key: re.Match[str], known: Mapping[str, Setting]) -> re.Match[str] | None:
    position = _skip_gap(text, key.end())
    next_key = _KEY.match(text, position)
    is_missing = (next_key and next_key[1] in known) or _TIMELINE.match(text, position)
    return None if is_missing else _VALUE.match(text, position)


def _comes_next(name: str, seen: dict[str, int]) -> bool:
    """Return whether the setting `name` may follow all `seen` ones in the course's fixed order."""
    if name not in COURSE_KEYS:
        return False
    return all(COURSE_KEYS.index(name) > COURSE_KEYS.index(key) for key in seen)


def _is_free_text(text: str, position: int) -> bool:
    """Return whether the text at `position` is clearly free text, and not a mistyped setting."""
    keylike = _KEYLIKE.match(text, position)
    # We avoid `suggest_key`, because improving its hints must never invalidate a stored text.
    if keylike:
        name = re.sub(r"[\s-]+", "_", keylike[1]).upper()
        from difflib import get_close_matches

        if keylike[1].isupper():
            return False
        closest = get_close_matches(name, SETTINGS, n=1, cutoff=0.7)
        if not LATER_KEYS.issuperset(closest):
            return False
    word = _WORD.match(text, position)
    return word is None or word[0].strip(":").upper() not in SETTINGS.keys() - LATER_KEYS


def _given_twice(name: str, first_line: int) -> ScenarioError:
    return ScenarioError(
        f"{name} was already given on line {first_line}; each key may appear only once, so remove "
        "one of the two",
        keys=[name],
    )


def _without_value(name: str, settings: Mapping[str, Setting]) -> ScenarioError:
    example = settings[name].example if name in settings else 1
    return ScenarioError(
        f"{name} has no value; write it after the colon, as in {name}: {example}", keys=[name]
    )


def _stray_text_error(text: str, position: int, settings: Mapping[str, Setting]) -> ScenarioError:
    """Return the error for text that is neither a known `KEY: value` nor an `AT` line."""
    keylike = _KEYLIKE.match(text, position)
    word = text[position : _end_of_word(text, position)]
    if word in settings and not (keylike and suggest_key(keylike[1], settings)):
        return ScenarioError(
            f"{word} has no colon; write a key and its value as in "
            f"{word}: {settings[word].example}",
            keys=[word],
        )
    if keylike is None:
        return ScenarioError(
            f"expected KEY: value or AT <tick> ..., found {shown(word)}; a comment must begin "
            "with #"
        )
    name = keylike[1]
    *earlier_words, last_word = name.split()
    if name not in settings and earlier_words and last_word in settings:
        return ScenarioError(
            f"expected a key, found {shown(word)} before {last_word}; give each key one "
            "value and begin comments with #"
        )
    if name.upper() in settings:
        return ScenarioError(
            f"{name} needs exactly one value; a comment must begin with #", keys=[name]
        )
    return unknown_key(name, settings)


# --- writing --------------------------------------------------------------------------------------


def with_value(text: str, key: str, value: str | None) -> str:
    """Return the `.conf` text with `key` set to `value`, replacing it in place or appending it.

    A `value` of None removes the setting. `text` must be valid. The result has Unix line ends and
    no byte order mark.
    """
    entries = in_slices(parse_entries(text, ErrorCollector("")))
    found = next((entry for entry in entries if entry.key == key), None)
    text = normalize_text(text)
    if found is None:
        added = "" if value is None else f"{key}: {value}\n"
        return with_final_newline(text) + added
    if value is None:
        return with_final_newline(text[: found.key_start] + text[found.end :])
    return with_final_newline(text[: found.start] + value + text[found.end :])


def with_timeline(text: str, lines: Iterable[str]) -> str:
    """Return the `.conf` text with `lines` in place of its `AT` and `EXPECT` lines.

    `text` must be valid.
    """
    old = [entry for entry in parse_entries(text, ErrorCollector("")) if entry.key is None]
    text = normalize_text(text)
    starts = [0, *(entry.end + 1 for entry in old)]
    ends = [*(entry.start for entry in old), len(text)]
    text = "".join(text[start:end] for start, end in zip(starts, ends, strict=True))
    return with_final_newline(text) + "".join(f"{line}\n" for line in lines)


def with_final_newline(text: str) -> str:
    """Return `text` with a newline added if it is not empty and does not end with one."""
    return text + "\n" if text and not text.endswith("\n") else text
