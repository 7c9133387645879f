"""A lesson with a mistake that earlier releases accepted still opens, and its author is warned."""

import pytest

from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.forms import (
    ChoiceSource,
    LessonSource,
    QuestionSource,
    StepSource,
    format_source,
)
from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson

SCENARIO = "MAX_NNB: 3\nTICKS: 16\nAT 8 CREATE tea hot\nAT 14 JOIN 4\n"


def last_step(*steps):
    source = LessonSource("Title", "Summary.", 1, SCENARIO, steps, seed=1)
    return resolve_lesson(parse_lesson(format_source(source), "lesson")).steps[-1]


@pytest.mark.parametrize(
    ("wait", "missing"),
    [
        ("peer 99 removed by all", "peer 99"),
        ("tick 3 and not Node 5 is up", "peer 5"),
        ("not peer 1 suspected by peer 99", "peer 99"),
        ("tick 9 and not peer 0 is up and peer 0 listed by nobody", "peer 0"),
        ("not operation 2 ends", "operation 2"),
        ("key milk has 0 copies", "key milk"),
    ],
)
def test_a_condition_about_something_that_the_run_lacks_gets_a_warning(wait, missing):
    [warning] = last_step(StepSource("Text.", wait)).warnings
    assert missing in warning


@pytest.mark.parametrize(
    "wait",
    [
        "not peer 4 is up",
        "not peer 1 listed by 9 peers",
        'key "tea" has 0 copies',
        "operation 1 ends",
    ],
)
def test_a_condition_about_something_that_appears_later_gets_no_warning(wait):
    assert not last_step(StepSource("Text.", wait)).warnings


def test_a_choice_about_a_missing_peer_gets_a_warning():
    choices = [ChoiceSource(when, when, "So.") for when in ("peer 4 is up", "peer 99 is down")]
    step = last_step(StepSource("Text.", "tick 3", question=QuestionSource("Which?", choices)))
    [warning] = step.warnings
    assert "peer 99" in warning


@pytest.mark.parametrize("wait", ["peer 0 is up", "peer 0 listed by any", "peer 99 is down"])
def test_a_step_that_waits_for_ever_for_a_missing_peer_is_refused(wait):
    with pytest.raises(LessonError, match=f"no peer {wait.split()[1]}"):
        last_step(StepSource("Text.", wait))


def hunt_step(ask):
    question = QuestionSource(ask, rules=["quorum", "ask first", "tombstones"])
    first = StepSource("Text.", "tick 10", name="start")
    return last_step(first, StepSource("Text.", hunt="CASE-1", question=question))


def test_the_placeholders_in_the_question_of_a_hunt_are_filled():
    step = hunt_step("{tick}, {since start}?")
    assert (step.question.ask, step.warnings) == ("9, 0?", [])


def test_other_braces_in_the_question_of_a_hunt_stay_and_get_a_warning():
    step = hunt_step("{1, 2} at {tick}?")
    [warning] = step.warnings
    assert step.question.ask == "{1, 2} at 9?"
    assert "{1, 2}" in warning
