"""Convert loosely typed actions to the exact spelling that the parser accepts.

For example, `fail peer 3;` becomes `fail 3`. A correctly spelled line stays unchanged. Most
mistakes are also left as they are, so that the parser can report them.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError, quote_word, tokenize
from ringscope.actions.operations import OPERATIONS
from ringscope.actions.param_types import TextType
from ringscope.actions.request import Request
from ringscope.support.intake.values import QUOTES, ZERO_WIDTH, normalize, read_word, shown
from ringscope.support.lazy import lazy_pattern
from ringscope.support.yielding import in_slices

_VERB = lazy_pattern(rf"\s*([A-Za-z][A-Za-z{ZERO_WIDTH}]*)([:,;.]?)")
#: The verb of a workload's operation. It is a method name, so digits and underscores are allowed.
_WORKLOAD_VERB = lazy_pattern(rf"\s*([A-Za-z][\w{ZERO_WIDTH}]*)([:,;.]?)")
_QUOTED = "|".join(
    rf"{opening}(?:[^{closing}{opening}]|(?<=\w)['’](?=\w))*[{closing}]"
    for opening, closing in QUOTES.items()
)
_WORD = lazy_pattern(
    rf'(?P<comment>#.*)|(?:(?P<exact>"(?:[^"\\]|\\.)*")|(?P<quoted>{_QUOTED}))(?:[:.]|[,;]*+)(?!\S)|\S+',
    re.DOTALL,
)
_NOUN = lazy_pattern(
    r"\b(?:peers?|nodes?) ?(?=\d)|(?<=until )tick (?=\d)|(?<=\d) ?ticks?\b", re.IGNORECASE
)
#: At the end of a key, these characters are normally punctuation and not part of the key.
_PUNCTUATION = ",;:"
#: A longer line is not read as a row of a spreadsheet.
_MAX_ROW_CHARACTERS = 20_000
#: Separators that people type between a key and its value.
_KEY_VALUE_SEPARATORS = ("=", ":", "->", "=>", "→")
#: Fault verbs that a workload may also use as the name of an operation. These faults are newer than
#: workloads, so the operation takes precedence.
SHARED_VERBS = frozenset({"KILL"})
_ONE_PEER = lazy_pattern(r"(?i)\s*(?:(?:peer|node)\s+)?\d+\s*(?:[,;.]\s*)?(?:(?:#|//).*)?")


class FileStyle(NamedTuple):
    """How the author of a scenario file uses punctuation.

    We use this to decide whether a trailing character, as in `coffee,`, is part of a key or value.

    Attributes:
        created: The keys as they are spelled in the lines that create them.
        asked: The keys as they are spelled in the lines that read or delete them.
        line_end: The punctuation characters that the author puts at the end of lines.
    """

    created: frozenset[str] = frozenset()
    asked: frozenset[str] = frozenset()
    line_end: str = ""

    @classmethod
    def of(cls, lines: Iterable[str]) -> "FileStyle":
        """Infer the punctuation habits of a scenario file from its `lines`."""
        created = set()
        asked = set()
        last_words = set()
        kinds = {kind.verb(): kind for kind in OPERATIONS.values()}
        operation = re.compile(rf"(?ai)\d\W{{1,40}}({'|'.join(kinds)})\s+(\S+)")
        for line in in_slices(lines):
            found = operation.search(line)
            kind = kinds[found[1].upper()] if found else None
            if found and kind and not line.lstrip().startswith("#"):
                if not kind.needs_key:
                    created.add(normalize(found[2]))
                elif not kind.stores:
                    asked.add(normalize(found[2]))
            ends_in_value = kind is not None and kind.stores
            if not ends_in_value and "#" not in line:
                last_words.update(line.split()[-1:])
        ends = {word[-1] for word in last_words - created}
        line_end = "".join(sign for sign in ",;" if sign in ends)
        return cls(frozenset(created), frozenset(asked), line_end)

    def key(self, word: str) -> str:
        """Return the key that `word` means, for example `coffee` for `coffee,`.

        Trailing punctuation is kept if the file's other lines show that it is part of the key.
        """
        bare = word.rstrip(_PUNCTUATION)
        if word in self.created:
            return word if word in self.asked or bare in self.created else bare or word
        return word[:-1] if word.endswith(".") and word[:-1] in self.created else bare or word


def respell_action(
    line: str, verbs: Mapping[str, type[Action]], style: FileStyle | None = None
) -> str:
    """Convert `line`, an action without its tick, to the spelling that the parser accepts.

    For example, `fail peer 3;` becomes `fail 3`. `verbs` maps each verb to its action class, and
    `style` describes the punctuation of the file that contains the line.
    """
    parts = _split_verb(line, verbs)
    if parts is None:
        return line
    verb, rest = parts
    style = style or FileStyle()
    action = _find_action(verb, rest, verbs)
    if action is None or (verb.upper() in SHARED_VERBS and not _ONE_PEER.fullmatch(rest)):
        return verb + _respell_arguments(rest, style)
    first = action.verb().count(" ")
    texts = {
        index: parameter.is_optional
        for index, parameter in enumerate(action.parameters(), first)
        if isinstance(parameter.kind, TextType)
    }
    if texts:
        return verb + _respell_texts(rest, texts, action, style)
    return verb + _respell_numbers(rest, action)


def split_expectation(line: str) -> tuple[str, str]:
    """Split `line` before its keyword `EXPECT`. Without the keyword, the second part is empty."""
    if "expect" not in line.lower():
        return line, ""
    words = [word for word in in_slices(_WORD.finditer(line)) if not word["comment"]]
    for word, following in pairwise(words):
        if word[0] == "//":
            break
        if word[0].upper() in ("EXPECT", "EXPECT:") and following[0].upper() != "VIA":
            return line[: word.start()], line[word.start() :]
    return line, ""


def _split_verb(line: str, verbs: Mapping[str, type[Action]]) -> tuple[str, str] | None:
    """Return the first word of `line` and the text after it, or None if there is no clear verb."""
    found = _VERB.match(line)
    if found and (normalize(found[1]).upper() not in verbs or line.startswith("_", found.end(1))):
        found = _WORKLOAD_VERB.match(line)
    if found is None:
        return None
    verb = normalize(found[1])
    punctuation = found[2]
    rest = line[found.end() :]
    is_separated = not rest[:1].strip()
    if is_separated:
        return verb, rest
    if punctuation in (",", ";") and rest.isprintable() and len(rest) < _MAX_ROW_CHARACTERS:
        return verb, _respell_row(rest, punctuation)
    # These are the forms `FAIL:3` and `FAIL3`.
    if punctuation == ":" or (not punctuation and rest[0].isdecimal()):
        return verb, f" {rest}"
    return None


def _respell_row(row: str, delimiter: str) -> str:
    """Convert the cells of a spreadsheet's row to words, each after a space."""
    import csv

    cells = next(csv.reader([row], delimiter=delimiter))
    words = [cell if cell.isalnum() else quote_word(cell) for cell in cells if cell]
    return "".join(f" {word}" for word in words)


def _find_action(verb: str, rest: str, verbs: Mapping[str, type[Action]]) -> type[Action] | None:
    """Return the action with the longest verb that fits. A verb has up to three words."""
    words = [verb, *rest.split(maxsplit=2)[:2]]
    for count in 3, 2, 1:
        if action := verbs.get(" ".join(words[:count]).upper()):
            return action
    return None


def _respell_numbers(text: str, action: type[Action]) -> str:
    """Remove punctuation and filler words such as "peer" from `text`, the arguments of `action`.

    `text` must not contain a store key or value, because those would be altered too.
    """
    code, *comment = re.split(r"#|//|/\*", text, maxsplit=1)
    keywords = {word for parameter in action.parameters() for word in parameter.leading_words}
    typed = " ".join(code.split())
    if '"' in typed:
        return text
    plain = _NOUN.sub(
        lambda noun: noun[0] if noun[0].strip().upper() in keywords else "", normalize(typed)
    )
    plain = re.sub(r"(?<=[A-Za-z]) ?[:=] ?", " ", plain).replace(" percent", "%")
    plain = re.sub(r",(?= [A-Za-z])|(?<=\d) (?=%)", "", plain).rstrip(",;. ")
    if plain == typed and (not comment or (text[len(code)] == "#" and code[-1:].isspace())):
        return text
    return f" {plain}".rstrip() + "".join(f" #{comment_text}" for comment_text in comment)


def _respell_texts(
    text: str, texts: Mapping[int, bool], action: type[Action], style: FileStyle
) -> str:
    """Normalise quotes and punctuation in `text`, the arguments of an action with a key or value.

    `texts` has an entry for each key or value parameter: its word index, and whether it is
    optional.
    """
    words = list(in_slices(_WORD.finditer(text)))
    key = min(texts)
    # After the key of a read, a sign such as `->` separates nothing, and looks like an answer.
    needs_value = texts.get(key + 1) is False
    separator = words.pop(key + 1) if needs_value and _has_separator(words, key) else None
    plain = ""
    end = 0
    for index, word in enumerate(words[: max(texts) + 1]):
        is_last = index == len(words) - 1
        if _ends_texts(word, is_optional=texts.get(index, False), is_last=is_last):
            break
        if index == key + 1 and word[0].endswith(",") and words[key][0].endswith(","):
            style = style._replace(line_end=",")
        spelled = _respell_word(word, index == key, style) if index in texts else word[0]
        plain += text[end : word.start()] + spelled
        end = separator.end() if separator and index == key else word.end()
    return plain + _respell_numbers(text[end:], action)


def _has_separator(words: Sequence[re.Match[str]], key: int) -> bool:
    """Return whether the word at the index `key` is followed by a sign such as `=`, and a value."""
    following = [word[0].upper() for word in words[key + 1 : key + 3] if not word["comment"]]
    return len(following) == 2 and following[0] in _KEY_VALUE_SEPARATORS and following[1] != "VIA"


def _ends_texts(word: re.Match[str], *, is_optional: bool, is_last: bool) -> bool:
    """Return whether `word` begins a comment or `VIA`, instead of being a key or a value."""
    if word["comment"]:
        return True
    if not is_optional:
        return bool(re.fullmatch("(?i)via", word[0]))
    if word[0] == "//" and not is_last:
        return True
    return bool(re.fullmatch(r"(?i)via([:=]\d*)?", word[0]))


def _respell_arguments(text: str, style: FileStyle) -> str:
    """Normalise quotes and punctuation in `text`, the arguments of a user-defined operation.

    Each word before the keyword `VIA` is cleaned up in the same way as a store key.
    """
    plain = ""
    end = 0
    for word in in_slices(_WORD.finditer(text)):
        if word["comment"] or re.fullmatch(r"(?i)via([:=]\d*)?|//", word[0]):
            break
        plain += text[end : word.start()] + _respell_word(word, is_key=True, style=style)
        end = word.end()
    return plain + _respell_numbers(text[end:], Request)


def _respell_word(word: re.Match[str], is_key: bool, style: FileStyle) -> str:
    if exact := word["exact"]:
        [token] = tokenize(exact)
        is_plain = normalize(token.text) == token.text or exact == quote_word(token.text)
        return exact if is_plain else quote_word(normalize(token.text), is_key)
    if word["quoted"]:
        meant = read_word(word["quoted"])
        return quote_word(meant.strip() if word[0][0] == "«" else meant, is_key)
    if '"' in word[0]:
        return word[0]
    seen = normalize(word[0])
    if seen[:1] in ("“", "„") and not re.search("[”“]", word.string[word.start() + 1 :]):
        raise ScenarioError(
            f"the quotation mark in {shown(seen)} is not closed; add a closing mark, or remove "
            "the opening mark"
        )
    if not seen:
        return ""
    if is_key:
        meant = style.key(seen)
    else:
        meant = seen.rstrip(style.line_end) or seen
    # If only other lines show that the punctuation is part of the key, we quote the key, because
    # those lines may be edited later.
    is_plain = meant == word[0] and not (is_key and meant[-1] in _PUNCTUATION)
    return meant if is_plain else quote_word(meant, is_key)
