"""The shipped lessons, resolved by their runs."""

import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.checking.history.runs import events_of, run_of

from ringscope.analysis.lessons import resolve
from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.forms import (
    ChoiceSource,
    Lesson,
    LessonSource,
    QuestionSource,
    StepSource,
    format_source,
)
from ringscope.analysis.lessons.lesson_file import parse_lesson, parse_source
from ringscope.analysis.lessons.resolve import ORDER, get_lesson, lesson_files, lesson_infos
from ringscope.events import OperationEnded
from ringscope.peers.store.buggy_stores import BUGGY_STORES
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario

#: Lessons with predictions: all but the one that has hunts.
PREDICTING = [name for name in lesson_files() if name != "detective"]


@pytest.fixture(params=PREDICTING)
def lesson(request: pytest.FixtureRequest) -> Lesson:
    return get_lesson(request.param)


def test_the_lessons_are_listed_in_the_recommended_order() -> None:
    assert tuple(lesson_files()) == ORDER
    assert [info.name for info in lesson_infos()] == list(ORDER)


@pytest.mark.slow
def test_the_steps_of_a_lesson_have_increasing_ticks_within_the_run(lesson: Lesson) -> None:
    ticks = [step.tick for step in lesson.steps]
    assert ticks == sorted(ticks)
    assert len(set(ticks)) == len(ticks)
    assert ticks[-1] <= Cluster(parse_scenario(lesson.conf, lesson.name)).ticks


def test_a_lesson_has_questions_with_a_single_right_choice_each(lesson: Lesson) -> None:
    questions = [step.question for step in lesson.steps if step.question]
    assert len(questions) >= 2
    for question in questions:
        assert sum(choice.right for choice in question.choices) == 1
        assert all(choice.because for choice in question.choices)
    assert lesson.steps[-1].question is None


def test_a_question_records_the_tick_of_its_answer() -> None:
    _, crash, timeout, _, read = get_lesson("quorum-lost").steps
    assert crash.question.decided is None  # at the next step
    assert timeout.question.decided == read.tick


def test_a_never_prediction_is_decided_at_the_end_of_the_run() -> None:
    choices = [
        ChoiceSource(when, when, "So.") for when in ("peer 2 is down", "never peer 2 is down")
    ]
    step = StepSource("Wait.", "tick 9", question=QuestionSource("Does it crash?", choices))
    source = LessonSource("Calm", "Calm.", 1, "MAX_NNB: 3\nTICKS: 30\n", [step], seed=1)
    [step] = resolve.resolve_lesson(parse_lesson(format_source(source), "calm")).steps
    assert step.question.decided == 30


def test_a_lesson_can_wait_for_workload_answers_of_an_example_node() -> None:
    scenario = "NODE: abd\nMAX_NNB: 3\nTICKS: 50\nAT 10 WRITE tea black\nAT 30 READ tea\n"
    step = StepSource(
        "It is black.", "operation 2 returns black and property consistency holds",
        highlight=["operation 2", "property code"], suggest=["WRITE tea green"],
    )  # fmt: skip
    text = format_source(LessonSource("Tea", "Tea.", 1, scenario, [step], seed=1))
    [step] = resolve.resolve_lesson(parse_lesson(text, "tea")).steps
    assert step.tick > 30
    assert step.asked[0].messages
    with pytest.raises(LessonError, match="is never true"):
        resolve.resolve_lesson(parse_lesson(text.replace("returns black", "returns red"), "tea"))


def test_the_right_choice_is_not_always_at_the_same_position() -> None:
    locations = {
        [choice.right for choice in step.question.choices].index(True)
        for name in PREDICTING
        for step in get_lesson(name).steps
        if step.question
    }
    assert locations >= {0, 1, 2}


def test_a_lesson_is_short_and_has_no_placeholder_left(lesson: Lesson) -> None:
    assert 3 <= lesson.minutes <= 6
    for step in lesson.steps:
        assert "{" not in step.text
        assert len(step.text.split()) <= 130, step.text
    assert 5 <= len(lesson.steps) <= 8
    assert "*Remember:*" in lesson.steps[-1].text
    assert "*Try it:*" in lesson.steps[-1].text


def test_a_lesson_has_short_headlines_and_a_single_step_with_suggestions(lesson: Lesson) -> None:
    assert all(len(step.text.partition("\n\n")[0]) <= 40 for step in lesson.steps)
    assert sum(bool(step.suggest) for step in lesson.steps) == 1


@pytest.mark.parametrize(("name", "last"), [("quorum", "timeout"), ("quorum-lost", "failure")])
def test_a_suggested_crash_has_the_effect_that_the_lesson_promises(name: str, last: str) -> None:
    lesson = get_lesson(name)
    [line] = [f"AT {step.tick} {action}" for step in lesson.steps for action in step.suggest]
    events = events_of(run_of(f"{lesson.conf}\n{line}"))
    assert [event.outcome for event in events if isinstance(event, OperationEnded)][-1] == last


def test_an_invalid_suggested_action_is_refused() -> None:
    text = lesson_files()["crash"].read_text(encoding="utf-8").replace("RESTART 4", "RESTART 44")
    with pytest.raises(
        LessonError, match="step 2: the suggested action 'RESTART 44 KEEP' is not valid"
    ):
        resolve.resolve_lesson(parse_lesson(text, "crash"))


@pytest.mark.slow
@given(st.text('n\\"\n\r\t\x7f é'))
def test_any_caption_survives_formatting_and_parsing(text: str) -> None:
    source = LessonSource("", "", 1, "read", [StepSource(text)])
    assert parse_source(format_source(source)).steps[0].text == text


def test_the_scenario_of_a_lesson_has_a_seed(lesson: Lesson) -> None:
    assert re.search(r"^SEED: \d+$", lesson.conf, re.MULTILINE)


def test_the_detective_has_a_case_for_each_rule_and_its_text_does_not_name_the_rule() -> None:
    hunts = [step for step in get_lesson("detective").steps if step.hunt and step.question]
    assert [parse_scenario(step.hunt or "", "hunt").store for step in hunts] == list(BUGGY_STORES)
    for step, case in zip(hunts, BUGGY_STORES.values(), strict=True):
        assert step.question is not None
        assert [choice.text for choice in step.question.choices if choice.right] == [case.rule_text]
        assert case.rule not in step.text


@pytest.mark.parametrize("name", ["quorum-lost", "two-rounds"])
def test_lessons_with_a_timeout_point_to_its_explanation(name: str) -> None:
    texts = [step.text for step in get_lesson(name).steps]
    assert any("Press *Why did it time out?*" in text for text in texts)


def test_a_lesson_with_a_mistake_is_listed_with_the_message_until_its_file_is_corrected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    text = lesson_files()["crash"].read_text(encoding="utf-8")
    monkeypatch.setattr(resolve, "_FOLDER", tmp_path)
    (tmp_path / "crash.toml").write_text(text, encoding="utf-8")
    mine = tmp_path / "mine.toml"
    mine.write_text(text.replace("minutes", "hours"), encoding="utf-8")
    crash, broken = lesson_infos()
    assert crash.title == "A crash is detected"
    assert (broken.title, broken.steps) == ("mine", 0)
    assert "there is no field `hours`" in broken.summary
    mine.write_text(text.replace("A crash is detected", "My own"), encoding="utf-8")
    assert [info.title for info in lesson_infos()] == ["A crash is detected", "My own"]
    assert get_lesson("mine").title == "My own"
