"""Each reader gives one value for all its spellings, and refuses what has two meanings."""

import unicodedata
from collections.abc import Callable
from contextlib import suppress

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ringscope.support.intake import values
from ringscope.support.intake.values import UnreadableError

quick = settings(max_examples=30, derandomize=True)
around = st.sampled_from(["{}", " {} ", '"{}"', "“{}”", "'{}'", "{};", "{},", "\u200b{}\xa0"])
signs = st.sampled_from(["-", " - ", "–", "—", "..", "…", " to "])


@quick
@given(st.integers(-(2**63), 2**63), around)
def test_whole_numbers_are_read_in_all_spellings(number: int, frame: str) -> None:
    grouped = [f"{number:,}".replace(",", sign) for sign in ",_'’ \xa0\u202f"]
    wide = "".join(chr(ord(sign) + 0xFEE0) for sign in str(number))
    for text in (*grouped, wide, f"{number:+}", f"{number}.0", f"{number:021}"):
        assert values.read_whole(frame.format(text), number, number) == number
    with pytest.raises(UnreadableError):
        values.read_whole(str(number), high=number - 1)


@quick
@given(st.integers(0, 1000), around)
def test_all_spellings_of_a_probability_give_exactly_the_same_float(
    thousandths: int, frame: str
) -> None:
    number, percent = thousandths / 1000, thousandths / 10
    for text in (f"{number}", f"{percent}%", f"{percent} %", f"{thousandths}/1000", f"{number:E}"):
        assert values.read_probability(frame.format(text)) == number
        assert values.read_probability(frame.format(text.replace(".", ","))) == number


@quick
@given(st.integers(0, 10**6), around)
def test_decimals_are_read_with_a_point_or_a_comma(hundredths: int, frame: str) -> None:
    for sign in ".,":
        text = f"{hundredths / 100:.2f}".replace(".", sign)
        assert values.read_number(frame.format(text)) == hundredths / 100


@quick
@given(st.lists(st.tuples(st.integers(1, 999), st.integers(0, 99)), min_size=1), signs, around)
def test_ranges_peers_and_lists_are_read_in_all_spellings(
    spans: list[tuple[int, int]], sign: str, frame: str
) -> None:
    texts = [f"{first}{sign}{first + more}" for first, more in spans]
    assert values.read_range(frame.format(texts[0])) == (spans[0][0], sum(spans[0]))
    peers = values.read_peers(frame.format(", ".join(texts)), 2000)
    assert [(some.start, len(some) - 1) for some in peers] == spans
    numbers = [str(first) for first, _ in spans]
    assert values.read_list(frame.format(",".join(numbers))) == numbers


@quick
@given(st.sampled_from([str.upper, str.lower, str.title]), around)
def test_flags_and_choices_are_read_in_any_case(case: Callable[[str], str], frame: str) -> None:
    for pair in ("0 1", "no yes", "false true", "off on"):
        assert [values.read_flag(frame.format(word)) for word in case(pair).split()] == [
            False,
            True,
        ]
    assert values.read_choice(frame.format(case("all to-all")), ["ALL_TO_ALL"]) == "ALL_TO_ALL"


@quick
@given(st.text("aé 한ñ", min_size=1), st.sampled_from(sorted(values.QUOTES)))
def test_quoted_word_is_unquoted_and_normalized(word: str, mark: str) -> None:
    typed = mark + unicodedata.normalize("NFD", word) + values.QUOTES[mark][0]
    assert values.read_word(typed) == word


@quick
@given(st.text("0159.,-e%/x ²"))
def test_readers_never_return_a_value_out_of_bounds(text: str) -> None:
    with suppress(UnreadableError):
        assert 0 <= values.read_probability(text) <= 1
    with suppress(UnreadableError):
        first, last = values.read_range(text, 1, 100)
        assert 1 <= first <= last <= 100


@pytest.mark.parametrize(
    ("reader", "text", "end"),
    [
        (values.read_whole, "1.000", "that can mean 1 or 1000"),
        (values.read_number, "1,500", "that can mean 1.5 or 1500"),
        (values.read_range, "1,200", "that can mean 1200 or 1 and 200"),
        (values.read_list, "500,1,000", "that can mean 1000 or 1 and 0"),
        (values.read_range, "5-1", "did you mean 1-5?"),
        (values.read_probability, "10", "did you mean 0.1?"),
        (values.read_whole, "1,5", "found '1,5'"),
        (values.read_whole, "1.23457E+11", "found '1.23457E+11'"),
    ],
)
def test_unreadable_value_is_refused_with_a_reason(
    reader: Callable[[str], object], text: str, end: str
) -> None:
    with pytest.raises(UnreadableError) as caught:
        reader(text)
    assert str(caught.value).endswith(end)


def test_correction_is_suggested_only_for_a_likely_typo() -> None:
    meant = {"FIAL": "FAIL", "cutt": "CUT", "PUT": "", "DEAD": "", "MAIL": "", "RAED": "READ"}
    assert {word: values.suggest(word, ["FAIL", "CUT", "READ"]) for word in meant} == meant
