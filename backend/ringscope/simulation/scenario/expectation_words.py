"""List what an editor can offer in an `EXPECT` line, from the forms that the parser accepts."""

import re

from ringscope.simulation.faults.palette import ConfWord
from ringscope.simulation.scenario.conditions import CONDITION_FORMS
from ringscope.simulation.scenario.expectations import ANSWER_FORMS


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
