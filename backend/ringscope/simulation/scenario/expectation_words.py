"""List what an editor can offer after `EXPECT` and `LOAD`, from what the parser accepts."""

import re

from ringscope.simulation.faults.palette import ConfWord
from ringscope.simulation.scenario.conditions import CONDITION_FORMS
from ringscope.simulation.scenario.expectations import ANSWER_FORMS
from ringscope.simulation.scenario.series import LOAD_EXAMPLE


def series_words() -> list[ConfWord]:
    """Return the words of a `LOAD` line that no other line has."""
    load = "Clients create many keys, and then keep reading and updating them."
    rate = "PER TICK follows the number of operations in each tick. The default is 1."
    reads = "The share of reads in a load. The other operations are updates. The default is 0.5."
    return [
        ConfWord("LOAD", "verb", f"LOAD or {LOAD_EXAMPLE}", load),
        ConfWord("PER", "keyword", "LOAD 2 PER TICK", rate),
        ConfWord("READS", "keyword", "LOAD READS 0.9", reads),
    ]


def expectation_words() -> list[ConfWord]:
    """Return the keywords, answers and conditions of `EXPECT` lines."""
    expect = "States what is right: the answer to the operation before it, or else a condition."
    within = "The condition must become true within this many ticks."
    words = [
        ConfWord("EXPECT", "keyword", "READ tea EXPECT value black", expect),
        ConfWord("WITHIN", "keyword", "EXPECT all list each other WITHIN 40", within),
    ]
    words += [ConfWord(form.example, "answer", form.example, form.meaning) for form in ANSWER_FORMS]
    for form in CONDITION_FORMS:
        without_alternatives = re.sub(r" \(.*?\)", "", form.example)
        words.append(ConfWord(without_alternatives, "condition", form.example, form.meaning))
    return words
