"""Similar solutions."""

from itertools import combinations
from random import Random

import pytest

from ringscope.grading.submissions.programs.similarity import (
    SIMILAR,
    SimilarPair,
    fingerprint,
    similar_pairs,
)


def code(seed: int, lines: int = 60) -> str:
    random = Random(seed)
    terms = (" age ".join(random.choices("+-*%<>&|", k=8)) for _ in range(lines))
    return "".join(f'if (age {term} 1) note("old");\n' for term in terms)


TEMPLATE = code(0, 300)


def test_names_comments_braces_and_layout_do_not_hide_a_copy() -> None:
    copy = code(1).replace("age", "this->t /* mine */\r\n").replace("1)", "20) { // why\n")
    assert fingerprint(copy.replace('note("old");', 'say("a // b"); }')) == fingerprint(code(1))


@pytest.mark.slow
def test_similarity_ignores_template_code_even_if_no_template_is_given() -> None:
    own = {"a": code(1), "b": code(2), "c": code(1) + code(3), "d": "", "e": ""}
    solutions = {name: fingerprint(TEMPLATE + text) for name, text in own.items()}
    for template in fingerprint(TEMPLATE), frozenset[int]():
        assert similar_pairs(solutions, template) == [SimilarPair("a", "c", 1.0)]


def test_similar_pairs_match_a_brute_force_comparison() -> None:
    random = Random(1)
    sets = {f"{n:02}": frozenset(random.sample(range(500), 230 + 2 * n)) for n in range(40)}
    wanted = {
        (short, long)
        for short, long in combinations(sets, 2)
        if len(sets[short] & sets[long]) / len(sets[short]) > SIMILAR
    }
    assert 20 < len(wanted) < 700
    assert {(pair.first, pair.second) for pair in similar_pairs(sets, frozenset([-1]))} == wanted


def test_unclosed_comments_and_literals_are_scanned_in_linear_time() -> None:
    assert fingerprint("/* " * 100_000) == fingerprint('"\\' * 100_000) == frozenset()
