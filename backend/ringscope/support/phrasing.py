"""Helpers for English text: lists, counts, names of peers, and escaping of untrusted text."""

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from ringscope.support.lazy import lazy_pattern

#: `name_peers` lists at most this many peers by number. For more, it gives only their count.
NAMED = 5
#: The number of characters after which `escape_undecoded` cuts off its result.
MAX_TEXT = 1_000


# --- lists and counts -----------------------------------------------------------------------------


def join_words(things: Iterable[object], most: int | None = None, last: str = "and") -> str:
    """Join `things` into an English list: `1`, `1 and 2`, or `1, 2 and 3`.

    A list of more than `most` items is shortened, as in `1, 2 and 7 more`. `last` replaces "and".
    """
    named = list(things)
    if most is not None and len(named) > most:
        named[most - 1 :] = [f"{len(named) - most + 1:,} more"]
    texts = list(map(str, named))
    parts = [", ".join(texts[:-1]), *texts[-1:]]
    return f" {last} ".join(filter(None, parts))


def quoted(sentences: Iterable[str]) -> str:
    """Join sentences into an English list such as `“A” and “B”`, dropping their full stops."""
    return join_words([f"“{sentence.removesuffix('.')}”" for sentence in sentences])


def quote_names(*names: str | None) -> str:
    """Put each of `names` in backticks, and join them into an English list like "a, b and c"."""
    return join_words([f"`{name}`" for name in names])


#: Numbers that are read faster as words.
_NUMBERS = ("no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten")


def number_word(n: int) -> str:
    """Return `n` as a word if it is from 0 to 10, and otherwise in digits, as in `1,000`.

    The word for 0 is `no`.
    """
    return _NUMBERS[n] if 0 <= n < len(_NUMBERS) else f"{n:,}"


def count(n: int, noun: str, many: str = "") -> str:
    """Return `n` with a noun, such as `one copy` or `two copies`. Numbers up to ten are words.

    `many` is the plural. It defaults to the singular with an "s".
    """
    if n != 1:
        noun = many or f"{noun}s"
    return f"{number_word(n)} {noun}"


def pluralize(n: float, noun: str) -> str:
    """Return `n` in digits with `noun` in singular or plural, as in `1 line` or `1,200 lines`."""
    return f"{n} {noun}" if n == 1 else f"{n:,} {noun}s"


def verb(n: int, singular: str = "has", plural: str = "have") -> str:
    """Return `singular` if `n` is 1, and otherwise `plural`."""
    return singular if n == 1 else plural


def were_checked(n: int, noun: str) -> str:
    """Return a sentence such as `1,200 answers were checked.`, where `noun` is "answer"."""
    return f"1 {noun} was checked." if n == 1 else f"{n:,} {noun}s were checked."


def capitalize(text: str) -> str:
    """Return `text` with its first letter in upper case, and all other letters unchanged.

    A location at its start, such as `store.py:78`, keeps the spelling of its file.
    """
    if re.match(r"\S+\.\w+:\d", text):
        return text
    return text[:1].upper() + text[1:]


# --- outcomes -------------------------------------------------------------------------------------


class OutcomeWords(NamedTuple):
    """The forms of the verb that describes an operation's outcome, such as "to time out"."""

    infinitive: str
    present: str
    past: str
    participle: str


#: The verb forms for each outcome. `refusal` is the `failure` of a user's node that called
#: `refuse`.
OUTCOME_WORDS = {
    "success": OutcomeWords("succeed", "succeeds", "succeeded", "succeeded"),
    "failure": OutcomeWords("fail", "fails", "failed", "failed"),
    "refusal": OutcomeWords("be refused", "is refused", "was refused", "been refused"),
    "timeout": OutcomeWords("time out", "times out", "timed out", "timed out"),
    "lost": OutcomeWords("be lost", "is lost", "was lost", "been lost"),
}


# --- peers ----------------------------------------------------------------------------------------


def as_sentence(clause: str) -> str:
    """Capitalise `clause`, and add a full stop unless it ends with a question mark."""
    return capitalize(clause) + ("" if clause.endswith("?") else ".")


def clause_of(sentence: str) -> str:
    """Return `sentence` with a lower-case first letter, and without its full stop."""
    return sentence[0].lower() + sentence[1:-1]


def peer_list(numbers: Sequence[int], most: int | None = None) -> str:
    """Return `peer 1`, `peers 1 and 2`, or `no peer`.

    A list of more than `most` peers is shortened, as in `peers 1, 2 and 7 more`.
    """
    if not numbers:
        return "no peer"
    noun = "peers" if len(numbers) > 1 else "peer"
    return f"{noun} {join_words(numbers, most)}"


def peer_set(numbers: Iterable[int], most: int = 6) -> str:
    """Return a phrase such as `peers 1 and 2`, with the numbers sorted and without duplicates.

    A list of more than `most` peers is shortened, as in `peers 1, 2 and 7 more`.
    """
    return peer_list(sorted(set(numbers)), most)


def name_peers(peers: Sequence[int]) -> str:
    """Return a phrase such as `peers 1 and 2`. Above five peers, give a count: `seven peers`."""
    return peer_list(sorted(peers)) if len(peers) <= NAMED else count(len(peers), "peer")


def name_peers_again(peers: Sequence[int]) -> str:
    """Return a phrase for peers that a text has already mentioned, such as `peers 1 and 2`.

    Above five peers, the phrase has only their count, as in `the seven peers`.
    """
    return name_peers(peers) if len(peers) <= NAMED else f"the {name_peers(peers)}"


def name_span(peers: Sequence[int]) -> str:
    """Return a phrase such as `peers 3 to 7` for three or more consecutive peers.

    Other peers are listed or counted, as in `peers 1 and 4` or `seven peers`.
    """
    if len(peers) > 2 and list(peers) == list(range(peers[0], peers[-1] + 1)):
        return f"peers {peers[0]} to {peers[-1]}"
    return name_peers(peers)


def pronoun(peers: Sequence[int]) -> str:
    """Return `it` for one peer, and otherwise `them`."""
    return "it" if len(peers) == 1 else "them"


# --- text that is safe to show --------------------------------------------------------------------


def clip(text: str, width: int) -> str:
    """Cut `text` to `width` characters, ending with an ellipsis if it was longer."""
    return text if len(text) <= width else text[: width - 1] + "…"


def first_paragraph(text: str) -> str:
    """Return the text before the first empty line, on one line."""
    return " ".join(text.strip().partition("\n\n")[0].split())


def escape_undecoded(text: str) -> str:
    r"""Replace undecodable bytes in `text` with escapes like `\x9d`, and shorten a long result.

    Such bytes come from decoding with "surrogateescape". The result is cut after `MAX_TEXT`
    characters. It can be encoded as UTF-8, but may still contain control characters.
    """
    raw = text.encode(errors="surrogateescape") if not text.isascii() else b""
    shown = raw.decode(errors="backslashreplace") if raw else text
    return shown if len(shown) <= MAX_TEXT else shown[:MAX_TEXT] + "…"


def escape_unprintable(text: str) -> str:
    """Return `text` on one line, with unprintable characters replaced by escapes.

    This keeps a log from moving the terminal's cursor, changing the text direction, or breaking
    XML.
    """
    if text.isprintable():
        return text
    return "".join(
        char if char.isprintable() else char.encode("unicode_escape").decode() for char in text
    )


def blank_unprintable(text: str) -> str:
    """Replace each unprintable character in `text` with a space, and strip trailing spaces."""
    if text.isprintable():
        return text.rstrip()
    return "".join(char if char.isprintable() else " " for char in text).rstrip()


def pre_html(text: str) -> str:
    """Return `text` as an HTML `<pre>` block that wraps long lines, for display in a notebook."""
    from html import escape

    return f'<pre style="white-space: pre-wrap">{escape(text)}</pre>'


# --- the time of a program ------------------------------------------------------------------------

_TIME = lazy_pattern(r"\b[Tt]ick (\d+)\b(?! \([\d.]+ s\))|\b(\d[\d,]*) ticks\b(?! \([\d.]+ s\))")


def seconds_of(ticks: int, tick_ms: int) -> str:
    """Format `ticks` as seconds, such as `2.5 s`, given the milliseconds per tick."""
    return f"{ticks * tick_ms / 1000:g} s"


def with_seconds(text: str, tick_ms: int | None) -> str:
    """Add the time in seconds after each mention of ticks in `text`, as in `at tick 25 (2.5 s)`.

    `tick_ms` is the length of a tick in milliseconds. If it is None, `text` is returned unchanged.
    """

    def timed(found: re.Match[str]) -> str:
        ticks = int((found[1] or found[2]).replace(",", ""))
        return f"{found[0]} ({seconds_of(ticks, tick_ms or 0)})"

    return _TIME.sub(timed, text) if tick_ms else text
