"""Text for people: lists, counts, verbs, peers by name, and text that is safe to show."""

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from ringscope.lazy import lazy_pattern

#: `name_peers` names at most this many peers and counts more.
NAMED = 5
#: Longest text that `escape_undecoded` returns, in characters.
MAX_TEXT = 1_000


# --- lists and counts -----------------------------------------------------------------------------


def join_words(things: Iterable[object], most: int | None = None, last: str = "and") -> str:
    """Return `1`, `1 and 2`, or `1, 2 and 3`; if there are more than `most`: `1, 2 and 7 more`."""
    named = [*things]
    if most is not None and len(named) > most:
        named[most - 1 :] = [f"{len(named) - most + 1} more"]
    texts = [*map(str, named)]
    return f" {last} ".join(filter(None, (", ".join(texts[:-1]), *texts[-1:])))


def quoted(sentences: Iterable[str]) -> str:
    """Return an author's sentences in quotation marks, as parts of another sentence."""
    return join_words([f"“{one.removesuffix('.')}”" for one in sentences])


def quote_names(*names: str | None) -> str:
    """Return keys or values in backticks, so that they are not read as words of the sentence."""
    return join_words([f"`{name}`" for name in names])


#: Numbers that are read faster as words.
_NUMBERS = ("no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten")


def number_word(n: int) -> str:
    """Return a number as in running text: `two`, or `1,000`."""
    return _NUMBERS[n] if 0 <= n < len(_NUMBERS) else f"{n:,}"


def count(n: int, one: str, many: str = "") -> str:
    """Return `one copy` or, with `many`, `two copies`; `many` is `one` with an s by default."""
    return f"{number_word(n)} {one if n == 1 else many or f'{one}s'}"


def pluralize(n: float, noun: str) -> str:
    """Return `1 line` or `3 lines`."""
    return f"{n} {noun}" if n == 1 else f"{n} {noun}s"


def verb(n: int, singular: str = "has", plural: str = "have") -> str:
    """Return the form of a verb for `n` subjects."""
    return singular if n == 1 else plural


def were_checked(n: int, noun: str) -> str:
    """Return the sentence `1 answer was checked.` or `1,200 answers were checked.`"""
    return f"1 {noun} was checked." if n == 1 else f"{n:,} {noun}s were checked."


def capitalize(text: str) -> str:
    """Return `text` with a capital first letter; the others stay as they are."""
    return text[:1].upper() + text[1:]


# --- outcomes -------------------------------------------------------------------------------------


class OutcomeWords(NamedTuple):
    """How an operation ends: it did `fail`, it `fails`, it `failed`, it has `failed`."""

    infinitive: str
    present: str
    past: str
    participle: str


#: By outcome.  `refusal` is the outcome `failure` of a user's node, which calls `refuse` for it.
OUTCOME_WORDS = {
    "success": OutcomeWords("succeed", "succeeds", "succeeded", "succeeded"),
    "failure": OutcomeWords("fail", "fails", "failed", "failed"),
    "refusal": OutcomeWords("be refused", "is refused", "was refused", "been refused"),
    "timeout": OutcomeWords("time out", "times out", "timed out", "timed out"),
    "lost": OutcomeWords("be lost", "is lost", "was lost", "been lost"),
}


# --- peers ----------------------------------------------------------------------------------------


def as_sentence(clause: str) -> str:
    """Return a clause with a capital and, unless it is a question, a full stop."""
    return capitalize(clause) + ("" if clause.endswith("?") else ".")


def peer_list(numbers: Sequence[int], most: int | None = None) -> str:
    """Return `peer 1`, `peers 1 and 2`, or `no peer`; `most` as in `join_words`."""
    if not numbers:
        return "no peer"
    return f"peer{'s' if len(numbers) > 1 else ''} {join_words(numbers, most)}"


def peer_set(numbers: Iterable[int], most: int = 6) -> str:
    """Return `peer_list` of different peers in ascending order."""
    return peer_list(sorted(set(numbers)), most)


def name_peers(peers: Sequence[int]) -> str:
    """Return `peers 1 and 2`, or for more than `NAMED` peers their number: `seven peers`."""
    return peer_list(sorted(peers)) if len(peers) <= NAMED else count(len(peers), "peer")


def name_peers_again(peers: Sequence[int]) -> str:
    """Return `name_peers` of peers that the text has named before: `the seven peers`."""
    return name_peers(peers) if len(peers) <= NAMED else f"the {name_peers(peers)}"


def name_span(peers: Sequence[int]) -> str:
    """Return `peers 3 to 7` for consecutive peers, otherwise `name_peers`."""
    if len(peers) > 2 and [*peers] == [*range(peers[0], peers[-1] + 1)]:
        return f"peers {peers[0]} to {peers[-1]}"
    return name_peers(peers)


def pronoun(peers: Sequence[int]) -> str:
    """Return `it` or `them`."""
    return "it" if len(peers) == 1 else "them"


# --- text that is safe to show --------------------------------------------------------------------


def escape_undecoded(text: str) -> str:
    """Return `text` with bytes that are not UTF-8 as `\\x9d`, cut off after `MAX_TEXT` characters.

    The result can be encoded; it may contain control characters.
    """
    raw = text.encode(errors="surrogateescape") if not text.isascii() else b""
    shown = raw.decode(errors="backslashreplace") if raw else text
    return shown if len(shown) <= MAX_TEXT else shown[:MAX_TEXT] + "…"


def escape_unprintable(text: str) -> str:
    """Return `text` on one line, with unprintable characters as escapes.

    So a log cannot move a terminal's cursor, change the direction of writing, or break XML.
    """
    if text.isprintable():
        return text
    return "".join(
        sign if sign.isprintable() else sign.encode("unicode_escape").decode() for sign in text
    )


def blank_unprintable(text: str) -> str:
    """Return `text` with a space for each unprintable character, and none at the end."""
    return "".join(sign if sign.isprintable() else " " for sign in text).rstrip()


def pre_html(text: str) -> str:
    """Return HTML that shows lines in a notebook; long ones are wrapped."""
    from html import escape

    return f'<pre style="white-space: pre-wrap">{escape(text)}</pre>'


# --- the time of a program ------------------------------------------------------------------------

_TIME = lazy_pattern(r"\b[Tt]ick (\d+)\b(?! \([\d.]+ s\))|\b(\d[\d,]*) ticks\b(?! \([\d.]+ s\))")


def seconds_of(ticks: int, tick_ms: int) -> str:
    """Return so many ticks as in `2.5 s`."""
    return f"{ticks * tick_ms / 1000:g} s"


def with_seconds(text: str, tick_ms: int | None) -> str:
    """Return `text` with the seconds after each tick that it names: `at tick 25 (2.5 s)`.

    tick_ms: None for peers whose clocks count ticks; the text then stays as it is.
    """

    def timed(found: re.Match[str]) -> str:
        ticks = int((found[1] or found[2]).replace(",", ""))
        return f"{found[0]} ({seconds_of(ticks, tick_ms or 0)})"

    return _TIME.sub(timed, text) if tick_ms else text
