"""Parse numbers, ranges, flags and choices in the many ways that people type them.

Scenarios, options, queries and lessons all use these functions, so a spelling means the same
everywhere. An ambiguous spelling, such as the whole number `1.000`, raises `UnreadableError` with
both meanings.
"""

import re
import unicodedata
from collections.abc import Iterable, Mapping
from contextlib import suppress
from math import isfinite

from ringscope.support.lazy import lazy_pattern

#: The closing quotation marks that match each opening mark, in various languages.
QUOTES = {
    '"': '"”“', "'": "'’", "`": "`", "“": '”“"', "”": "”", "„": '“”"', "‘": "’‘'", "’": "’",
    "‚": "‘’", "«": "»", "»": "«", "「": "」",
}  # fmt: skip
#: Invisible characters that are often copied from web pages.
ZERO_WIDTH = "\u200b\u2060\ufeff\xad"
#: Invisible characters that are safe to remove. Joiners and direction marks matter in emoji and
#: some scripts, so they only match if there is no non-ASCII character next to them.
INVISIBLE = lazy_pattern(
    f"[{ZERO_WIDTH}]|(?<![^\0-\x7f])[\u200c-\u200f\u202a-\u202e\u2066-\u2069]++(?![^\0-\x7f])"
)
#: The separator in a range, as in `1-5`, `1..5` or `1 to 5`.
RANGE_SIGN = r"(?:--?|[‐‑‒–—−－~…]|\.{2,3}|(?i:to|through))"

_ASCII = {
    **dict.fromkeys(map(ord, "‐‑‒–—−"), "-"),
    **{code: chr(code - 0xFEE0) for code in range(0xFF01, 0xFF5F)},  # Full-width characters.
}
#: The maximum length of a number, in characters.
_MAX_NUMBER_CHARS = 400
_GROUPS = r"[+-]?[1-9]\d{0,2}([,.'’ ])\d{3}(?:\1\d{3})*"
_GROUPED = lazy_pattern(_GROUPS)
_GROUPED_DECIMAL = lazy_pattern(_GROUPS + r"([.,])\d+")
_DECIMAL = lazy_pattern(r"[+-]?(?:\d+(?:[.,]\d*)?|[.,]\d+)(?:[eE][+-]?\d{1,4})?")
_FLAGS = {
    **dict.fromkeys(("yes", "y", "true", "on"), True),
    **dict.fromkeys(("no", "n", "false", "off"), False),
}


class UnreadableError(ValueError):
    """A text cannot be parsed as the expected kind of value.

    Attributes:
        expected: A description of valid values, such as "a whole number from 1 to 10".
        meant: Suggestions: one value that was probably intended, the two meanings of an ambiguous
            text, or an empty tuple.
    """

    def __init__(self, expected: str, text: str, *meant: object) -> None:
        super().__init__(expected, text, *meant)
        self.expected = expected
        self.text = text
        self.meant = meant

    @property
    def advice(self) -> str:
        """A hint such as "did you mean 0.1?", or "" if there is no suggestion."""
        if len(self.meant) == 2:
            return "that can mean {} or {}".format(*self.meant)
        return f"did you mean {self.meant[0]}?" if self.meant else ""

    def __str__(self) -> str:
        """Return a message such as "must be a number, found 'x'", to follow the setting's name."""
        found = f"must be {self.expected}, found {shown(self.text)}"
        return f"{found}; {self.advice}" if self.meant else found


def shown(text: str) -> str:
    """Quote a user's input for an error message, cutting it after 40 characters."""
    return repr(text if len(text) <= 40 else text[:40] + "…")


# --- words ----------------------------------------------------------------------------------------


def normalize(text: str) -> str:
    """Remove invisible characters and compose accents (NFC), so that look-alike texts match."""
    return text if text.isascii() else unicodedata.normalize("NFC", INVISIBLE.sub("", text))


def read_word(text: str) -> str:
    """Return a key, value or name in normalised form, without surrounding whitespace and quotes."""
    text = normalize(text).strip()
    return text[1:-1] if len(text) > 1 and text[-1] in QUOTES.get(text[0], "") else text


def read_choice(text: str, choices: Iterable[str]) -> str:
    """Return the item of `choices` that matches `text`, ignoring case, `-`, `_` and spaces.

    An exact match wins. Otherwise, raises `UnreadableError` if no item or several items match.
    """
    known = list(choices)
    if text in known:
        return text
    wanted = folded(_clean_word(text).removesuffix("."))
    matches = [choice for choice in known if folded(choice) == wanted]
    if len(matches) == 1:
        return matches[0]
    meant = matches[:2] or filter(None, [suggest(text, known)])
    raise UnreadableError(f"one of {', '.join(known)}", text, *meant)


def folded(name: str) -> str:
    """Normalise a name for comparison, so that `max-nnb` and `MAX_NNB` both become `MAXNNB`."""
    return re.sub(r"[\s_-]|\\_", "", name).upper()


def suggest(text: str, known: Iterable[str], synonyms: Mapping[str, str] | None = None) -> str:
    """Return the `known` name that `text` is probably a typo or synonym of, or "" if there is none.

    The keys of `synonyms` must be normalised by `folded`. A short word with a different first
    letter is not treated as a typo, so `PUT` does not suggest `CUT`.
    """
    word = folded(text[:80])
    names = {folded(name): name for name in known}
    if synonyms and word in synonyms:
        return synonyms[word]
    from difflib import get_close_matches

    for close in get_close_matches(word, names, cutoff=0.66):
        if sorted(word) == sorted(close):
            return names[close]
        begins_alike = word[0] == close[0] or len(word) > 4
        if begins_alike and get_close_matches(word, [close], cutoff=0.75):
            return names[close]
    return ""


def read_flag(text: str) -> bool:
    """Parse `yes`, `y`, `true`, `on` or `1` as True, and their opposites as False."""
    with suppress(UnreadableError):
        return bool(read_whole(text, 0, 1))
    if (flag := _FLAGS.get(_clean_word(text).lower().removesuffix("."))) is None:
        raise UnreadableError("0 (no) or 1 (yes)", text)
    return flag


# --- numbers --------------------------------------------------------------------------------------


def read_whole(text: str, low: int | None = None, high: int | None = None) -> int:
    """Parse a whole number such as `1000`, `1,000`, `1 000`, `1000.0` or `1e3`.

    Raises `UnreadableError` if it is invalid, ambiguous, or outside the inclusive bounds.
    """
    numbers = _whole_meanings(text)
    in_bounds = [n for n in numbers if (low is None or low <= n) and (high is None or n <= high)]
    if len(numbers) == len(in_bounds) == 1:
        return int(numbers[0])
    meant = numbers if len(numbers) == 2 else ()
    raise UnreadableError(f"a whole number{_bounds(low, high)}", text, *meant)


def _whole_meanings(text: str) -> list[float]:
    """Return the numbers that `text` may mean: none if it is invalid, two if it is ambiguous."""
    if len(text) > _MAX_NUMBER_CHARS:
        return []
    if text.isdecimal():
        return [int(text)]
    word = _clean_word(text)
    with suppress(ValueError):
        return [int(word)]
    if grouped := _GROUPED.fullmatch(word):
        number = int(word.replace(grouped[1], ""))
        if word.count(".") != 1:
            return [number]
        return [number / 1000 if number % 1000 else number // 1000, number]
    if re.fullmatch(r"[1-9]\d{0,2}((,\d{3})+\.|(\.\d{3})+,)00?", word):  # For example, 1,200.00.
        return [int(re.sub(r"[.,]0+$|[.,]", "", word))]
    # We allow at most two decimals before an exponent. More suggest a long number that a
    # spreadsheet has rounded.
    if re.fullmatch(r"[+-]?(\d+(\.0*|,00?)|\d+([.,]\d\d?)?[eE]\+?\d\d?)", word):
        from decimal import Decimal

        exact = Decimal(word.replace(",", "."))
        return [int(exact)] if exact == int(exact) else []
    return []


def read_number(text: str) -> float:
    """Parse a number with a decimal point or comma, and optional thousands separators.

    Raises `UnreadableError` if it is invalid or ambiguous, as `1,000` is.
    """
    word = _clean_word(text)
    if (both := _GROUPED_DECIMAL.fullmatch(word)) and both[1] != both[2]:
        word = word.replace(both[1], "").replace(",", ".")
    elif (grouped := _GROUPED.fullmatch(word)) and word.count(".") != 1:
        whole = word.replace(grouped[1], "")
        if word.count(",") == 1:
            raise UnreadableError("a number", text, f"{float(word.replace(',', '.')):g}", whole)
        word = whole
    with suppress(ValueError):
        if isfinite(number := float(word.replace(",", "."))) or word.lower().startswith("inf"):
            return number
    raise UnreadableError("a number", text)


def read_probability(text: str) -> float:
    """Parse a probability from 0 to 1, such as `0.1`, `0,1`, `10 %` or `1/10`."""
    word = _clean_word(text).removesuffix(".")
    number = -1.0
    share = re.sub(r" ?(%|per ?cent)$", "", word, flags=re.IGNORECASE)
    if _DECIMAL.fullmatch(share) and len(share) <= _MAX_NUMBER_CHARS:
        from decimal import Decimal

        exact = Decimal(share.replace(",", "."))
        number = float(exact if share == word else exact / 100)
        if share == word and 2 <= number <= 100:
            raise UnreadableError("a probability from 0 to 1", text, f"{number / 100:g}")
    elif fraction := re.fullmatch(r"(\d{1,18}) ?/ ?([1-9]\d{0,17})", word):
        number = int(fraction[1]) / int(fraction[2])
    elif "0x" in word.lower():  # The course's program accepts hexadecimal numbers.
        with suppress(ValueError, OverflowError):
            number = float.fromhex(word)
    if not 0 <= number <= 1:
        raise UnreadableError("a probability from 0 to 1", text)
    return number


def read_range(text: str, low: int = 0, high: int | None = None) -> tuple[int, int]:
    """Parse a range such as `1-5`, `1..5` or `1 to 5`, and return its first and last number.

    A single number is returned as both ends. The ends must lie between `low` and `high`.
    """
    expected = f"a number or a range such as 1-20{_bounds(low, high, ',')}"
    word = _clean_word(text)
    if listed := re.fullmatch(r"([1-9]\d{0,2}),([1-9]\d\d)", word):
        raise UnreadableError(expected, text, word.replace(",", ""), " and ".join(listed.groups()))
    try:
        ends = [read_whole(end, low, high) for end in re.split(RANGE_SIGN, word, maxsplit=1)]
    except UnreadableError as error:
        raise UnreadableError(expected, error.text if error.meant else text, *error.meant) from None
    if ends[0] > ends[-1]:
        raise UnreadableError("a range with the smaller number first", text, f"{ends[1]}-{ends[0]}")
    return ends[0], ends[-1]


def read_peers(text: str, highest: int) -> list[range]:
    """Parse a list of peers such as `1,2,5-8` or `[1,2]`, and return a range for each item.

    Raises `UnreadableError` if the list is invalid, or a peer is not between 1 and `highest`.
    """
    word = _clean_word(text)
    if word[:1] + word[-1:] in ("()", "[]", "{}"):
        word = word[1:-1]
    peers = []
    for part in map(str.strip, word.split(",")):
        # Commas separate peers here, so a peer's number must consist of digits only.
        if not re.fullmatch(rf"\+?\d+( ?{RANGE_SIGN} ?\+?\d+)?", part):
            raise UnreadableError("peers such as 1,2,5-8", part)
        first, last = read_range(part, 1, highest)
        peers.append(range(first, last + 1))
    return peers


def read_list(text: str) -> list[str]:
    """Split a list such as `1,2,3` into its items. If the list contains `;`, split there instead.

    A comma before three digits that start with 0 may be a thousands separator. So `1,000, 2,000`
    gives two items, and `1,000` alone raises `UnreadableError`. But `1,500` gives "1" and "500".
    """
    word = _clean_word(text).removeprefix("[").removesuffix("]")
    if ";" in word:
        return [part.strip() for part in word.split(";")]
    if thousands := re.search(r"(?<![\d.])(\d{1,3}),(0\d\d)\b", word):
        if ", " in word:
            return word.split(", ")
        as_one = "".join(thousands.groups())
        as_two = f"{thousands[1]} and {int(thousands[2])}"
        raise UnreadableError("a list such as 1,2,3", thousands[0], as_one, as_two)
    return [part.strip() for part in word.split(",")]


def _clean_word(text: str) -> str:
    """Strip quotes and a trailing `,` or `;`, and normalise spaces, dashes and full-width forms."""
    return " ".join(read_word(text.translate(_ASCII).strip().rstrip(",;")).split())


def _bounds(low: int | None, high: int | None, before: str = "") -> str:
    if high is None:
        return "" if low is None else f" ({low} or more)"
    return f"{before} up to {high}" if low is None else f"{before} from {low} to {high}"
