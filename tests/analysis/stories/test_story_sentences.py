"""Every sentence of a story is checked against the events of its run."""

import re
from itertools import islice

import pytest
from hypothesis import given, settings
from tests.analysis.stories.story_case import Case
from tests.analysis.stories.story_sentences import check
from tests.checking.history.runs import HEAD, run_of, scenarios

from ringscope.analysis.lessons.forms import Lesson
from ringscope.analysis.stories.build import build_story

#: Together they have each form of sentence that 200 random scenarios had.
VARIED = [
    (
        "ALL_TO_ALL",
        "17 CHURN EVERY 20 UNTIL 38; 42 CREATE k1 v; 55 HEAL; 63 PARTITION RING UNTIL 79",
    ),
    (
        "ALL_TO_ALL",
        "17 UPDATE k2 w; 19 CHURN EVERY 20 UNTIL 22; 34 PARTITION 1-3 | 4-6 UNTIL 51; "
        "62 RESTART 4 KEEP; 66 PARTITION 1-3 | 4-6 UNTIL 97",
    ),
    (
        "GOSSIP",
        "27 DELAY 12 FROM 4 TO OTHERS UNTIL 42; 47 DELAY 12 FROM 6 TO OTHERS UNTIL 71; "
        "47 DELAY 12 FROM 6 TO OTHERS UNTIL 71; 53 READ k3; 68 DUPLICATE 0.5 UNTIL 88",
    ),
    ("ALL_TO_ALL", "15 FLAP 1 DOWN 12 UP 8 UNTIL 36"),
    (
        "ALL_TO_ALL",
        "15 DELETE k1; 18 PAUSE 3 UNTIL 53; 24 DUPLICATE 0.5 UNTIL 58; "
        "35 CUT BETWEEN 1 AND 2 UNTIL 74; 35 CUT BETWEEN 1 AND 2 UNTIL 74; 69 DROP 0.4 UNTIL 95",
    ),
    (
        "ALL_TO_ALL",
        "15 DELETE k1; 16 FAIL RANDOM; 18 PAUSE 3 UNTIL 53; 24 DUPLICATE 0.5 UNTIL 58; "
        "35 CUT BETWEEN 1 AND 2 UNTIL 74; 58 PARTITION RING UNTIL 67; 69 DROP 0.4 UNTIL 95",
    ),
    ("GOSSIP", "17 LEAVE 1"),
    ("GOSSIP", "15 SLOW 5 EVERY 4 UNTIL 39; 58 SLOW 5 EVERY 4 UNTIL 82"),
    ("ALL_TO_ALL", "43 CREATE k6 v; 43 DELAY 1-6 UNTIL 82; 46 DELAY 1-6 UNTIL 55"),
    ("GOSSIP", "24 CLOG FROM 5 TO OTHERS UNTIL 58; 31 FLAP 4 DOWN 12 UP 8 UNTIL 60; 60 HEAL"),
    (
        "ALL_TO_ALL",
        "15 DELAY 12 FROM 4 TO OTHERS UNTIL 55; 15 UPDATE k5 w; 26 FAIL RANDOM; "
        "26 FAIL RANDOM; 44 SLOW 1 EVERY 4 UNTIL 76; 45 FAIL 6",
    ),
]


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "lines"), VARIED, ids=range(len(VARIED)))
def test_rare_story_sentences_agree_with_the_events(protocol: str, lines: str) -> None:
    timeline = "".join(f"AT {line}\n" for line in ("12 CREATE k1 v", *lines.split("; ")))
    check_story(f"{HEAD}MEMBERSHIP: {protocol}\n{timeline}")


@pytest.mark.slow
@settings(max_examples=15)
@given(text=scenarios)
def test_every_story_sentence_agrees_with_the_events(text: str) -> None:
    check_story(text)


def check_story(text: str) -> None:
    rerun = run_of(text)
    story: Lesson
    *_, story = islice(build_story(rerun), 2)  # reasons, which come third, are tested with `why`
    ticks = [step.tick for step in story.steps]
    assert ticks == sorted(ticks)
    case = Case(rerun)
    for case.step in story.steps:
        for sentence in re.split(r"(?<=[.]) (?=[A-Z\d])|\n\n", case.step.text):
            check(case, sentence)
