"""A message writes all of its counts in one way: with separators, as in "1,000 of 1,000 keys"."""

import ast
import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import pytest

import ringscope as rs
from ringscope.support.phrasing import join_words, pluralize

WITH_SEPARATORS = re.compile(r"\{(count|number_word|pluralize)\(|:,[.\w]*\}")
COUNT_IN_DIGITS = re.compile(r"\{pluralize\(|:,\}")


def find_mixed_counts(source: str) -> Iterator[int]:
    """Yield the line of each f-string with "X of Y" in which only Y has separators."""
    strings = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.JoinedStr))
    for string in strings:
        for (part, words), (_, whole) in pairwise(pairwise(string.values)):
            if getattr(words, "value", None) not in (" of ", " of the "):
                continue
            is_whole_separated = COUNT_IN_DIGITS.search(ast.unparse(whole))
            if is_whole_separated and not WITH_SEPARATORS.search(ast.unparse(part)):
                yield string.lineno


@pytest.mark.parametrize(
    ("source", "lines"),
    [
        ("""f"{good} of {pluralize(total, 'key')}" """, [1]),
        ("""f"{good} of the {total:,} keys" """, [1]),
        ("""f"{good:,} of {pluralize(total, 'key')} at tick {tick}" """, []),
    ],
)
def test_mixed_counts_are_found(source: str, lines: list[int]) -> None:
    assert list(find_mixed_counts(source)) == lines


@pytest.mark.slow
def test_no_message_mixes_counts_with_and_without_separators() -> None:
    files = Path(rs.__file__).parent.rglob("*.py")
    mixed = [(file, line) for file in files for line in find_mixed_counts(file.read_text("utf-8"))]
    assert mixed == []


def test_helpers_write_counts_with_separators() -> None:
    assert pluralize(1200, "key") == "1,200 keys"
    assert join_words(range(1001, 3001), 2) == "1001 and 1,999 more"


@pytest.mark.slow
def test_the_result_counts_intact_keys_with_separators() -> None:
    run = rs.run("MAX_NNB: 10\nCRUD_TEST: READ\nKEYS: 1000\nAT 120 FAIL 3")
    assert "1,000 of 1,000 keys intact" in run.verdict.summary
