"""The words of a `.conf`: all of them, explained, and as the documents have them."""

from pathlib import Path

import pytest

from ringscope.simulation.faults.palette import ConfWord
from ringscope.simulation.faults.registry import VERBS
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.scenario import conf_words
from ringscope.simulation.scenario.settings import SETTINGS

WORDS = conf_words()
DOCS = Path(__file__).parents[3] / "docs/reference"
PAGES = "scenarios.md", "faults.md", "expectations.md"


def words(kind: str) -> list[ConfWord]:
    return [word for word in WORDS if word.kind == kind]


def test_conf_words_lists_every_setting_and_verb_once() -> None:
    assert {word.word for word in words("key")} == set(SETTINGS)
    assert {word.word for word in words("verb")} == {verb.split()[0] for verb in [*VERBS, "LOAD"]}
    assert len({word.word for word in WORDS}) == len(WORDS)


@pytest.mark.parametrize("but", ["STORE", "NODE"])  # one takes the place of the other
def test_the_examples_of_all_keys_make_a_scenario(but: str) -> None:
    text = "\n".join(word.example for word in words("key") if word.word != but)
    assert parse_scenario(text, "all").peers == 10


@pytest.mark.parametrize("word", words("keyword"), ids=lambda word: word.word)
def test_the_example_of_a_keyword_contains_the_keyword_and_parses(word: ConfWord) -> None:
    assert word.word in word.example.split()
    line = word.example if word.word == "AT" else f"AT 120 {word.example}"
    # Only a class crashes within a step.
    node = "NODE: raft\n" if word.word in ("SENDING", "BEFORE", "REPLY") else ""
    text = f"MAX_NNB: 10\nSINGLE_FAILURE: 1\n{node}{line}\n"
    scenario = parse_scenario(text, "one")
    assert len(scenario.series or scenario.timeline or scenario.expectations) == 1


@pytest.mark.parametrize("word", words("answer") + words("condition"), ids=lambda word: word.word)
def test_each_offered_answer_and_condition_can_follow_expect(word: ConfWord) -> None:
    reads = "AT 20 READ coffee\nAT 30 READ coffee\nAT 40 READ coffee"
    separator = " " if word.kind == "answer" else "\n"
    text = f"MAX_NNB: 10\n{reads}{separator}EXPECT {word.word}\n"
    assert len(parse_scenario(text, "one").expectations) == 1


@pytest.mark.parametrize("word", WORDS, ids=lambda word: word.word)
def test_each_conf_word_appears_in_the_reference_documentation(word: ConfWord) -> None:
    is_example = word.kind in ("answer", "condition")  # The manual may use another key or number.
    assert is_example or any(word.word in (DOCS / page).read_text("utf-8") for page in PAGES)
    assert word.meaning.endswith(".")
