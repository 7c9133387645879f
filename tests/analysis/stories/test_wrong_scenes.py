"""Stories name wrong answers, and the mistakes of a log with their points."""

import re
from collections.abc import Sequence
from pathlib import Path

import pytest
from tests.checking.history.runs import STALE_READ, run_of

from ringscope.analysis.lessons.forms import LessonStep
from ringscope.analysis.lessons.lesson_file import read_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.analysis.stories.build import build_log_story, build_story, story_to_toml
from ringscope.checking.course.official import read_log
from ringscope.grading.advice.explain import explain_section
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.submissions.logs.logged_run import reconstruct_run
from ringscope.grading.submissions.logs.official_grade import grade_official
from ringscope.simulation.scenario import load_scenario, shipped


def test_a_stale_read_is_marked_as_wrong_in_the_story(tmp_path: Path) -> None:
    *_, story = build_story(run_of(STALE_READ))
    [wrong] = [step for step in story.steps if step.wrong]
    assert "It gets `old`. That is wrong: `new` had been confirmed at tick 26." in wrong.text
    assert "no message gets through from peer 3 to peer 1" in wrong.text
    assert story.steps[-1].text.endswith("No copy is missing. One answer was wrong.")
    assert [answer.peer for answer in wrong.asked[0].answers] == [1, 2, 4], "1 and 2 had `old`"
    file = tmp_path / "stale.toml"
    file.write_text(story_to_toml(story))
    assert [step.tick for step in resolve_lesson(read_lesson(file)).steps if step.wrong] == [30]


def test_a_violation_unseen_by_clients_is_marked_as_wrong_in_the_story() -> None:
    text = "MAX_NNB: 1\nTICKS: 60\nAT 20 CREATE tea hot\nAT 30 FAIL 1\nAT 40 RESTART 1\n"
    *_, story = build_story(run_of(text))
    [wrong] = [step for step in story.steps if step.wrong]
    assert wrong.tick == 41
    assert "The property durability is violated for `tea`." in wrong.text


def log_story(test: str, pattern: str = "^$", replacement: str = "") -> Sequence[LessonStep]:
    """Return the story of a log with full marks, after an edit."""
    text = (Path(__file__).parents[2] / "golden" / f"{test}.log").read_text()
    log = CourseLog(test, read_log(re.sub(pattern, replacement, text)))
    grade = explain_section(grade_official(log, load_scenario(shipped()[test])), log)
    run = reconstruct_run(log)
    return build_log_story(run.events, run.replicas, test, grade.checks).steps


@pytest.mark.parametrize("test", ["create", "delete", "read", "update", "multifailure"])
def test_a_log_with_full_marks_has_no_mistake(test: str) -> None:
    assert not any(step.wrong for step in log_story(test))


@pytest.mark.parametrize(
    ("pattern", "replacement", "caption"),
    [
        (
            r"(\[17\d\] coordinator: read) success(.*), value=.*",
            r"\1 fail\2",
            "Two replicas reported success, but the client was told that the request failed.\n\n"
            "This costs 9 points.",
        ),
        (
            r"(\[23\d\] coordinator: read) fail(.*)",
            r"\1 success\2, value=x",
            "Only one replica reported success, but the client was told that the request "
            "succeeded.\n\nThis costs 9 points.",
        ),
        (
            r"(\[17\d\] coordinator: read success.*value=).*",
            r"\1x",
            "It gets `x`. That is wrong: no client had written that value.\n\nThis costs 9 points.",
        ),
        (r".*\[23\d\] coordinator: read fail.*\n", "", "must fail”. This costs 9 points."),
    ],
)
def test_a_mistake_in_a_log_is_shown_with_the_points_lost(
    pattern: str, replacement: str, caption: str
) -> None:
    steps = log_story("read", pattern, replacement)
    [wrong] = [step for step in steps if step.wrong]
    assert caption in wrong.text
    assert steps[-1].text.startswith(
        "The log gets 31 of 40 points.\n\nThe log loses 9 points in “Read"
    )


def test_a_crash_that_nobody_notices_costs_points() -> None:
    [first, *_] = [step for step in log_story("singlefailure", r".*removed.*\n?") if step.wrong]
    assert "crashed peers are removed”. This costs 10 points." in first.text
