"""The story of a run that the course's rules cover ends on its grade."""

from itertools import islice

import pytest
from tests.checking.history.runs import run_of

from ringscope.analysis.stories.build import build_story
from ringscope.checking.course.official import GRADED_PEERS, TESTS
from ringscope.support.testcases import TESTCASES_DIR

POINTS = {"create": 3, "delete": 7, "read": 40, "update": 40}
READ = "MAX_NNB: 10\nCRUD_TEST: READ\nTICKS: 320\n"


def ending(text: str, until: int | None = None) -> list[str]:
    """The paragraphs of the last scene, as soon as there is one."""
    _, story = islice(build_story(run_of(text, until=until)), 2)
    return story.steps[-1].text.split("\n\n")


@pytest.mark.parametrize("name", [*TESTS["mp1"], *TESTS["mp2"]])
def test_stories_of_course_scenarios_end_on_full_marks(name: str) -> None:
    points = POINTS.get(name, 30)
    grade, verdict, summary = ending((TESTCASES_DIR / f"{name}.conf").read_text())
    assert grade == f"The run gets {points} of {points} points."
    assert verdict == "It passes every check of the course."
    assert summary.startswith("At the end")


def test_the_grade_scene_names_the_check_that_loses_points() -> None:
    grade, verdict, _ = ending(f"{READ}READ_QUORUM: 3\n")
    assert grade == "The run gets 31 of 40 points."
    assert verdict == "The run loses 9 points in “Read, 1 replica down”."


def test_the_grade_scene_of_an_unfinished_run_reports_undecided_checks() -> None:
    grade, verdict, _ = ending(READ, until=180)
    assert grade == "So far the run has 3 of 40 points."
    assert verdict == "Five checks are not decided yet."


@pytest.mark.parametrize(
    "text", ["MAX_NNB: 4\n", f"MAX_NNB: {GRADED_PEERS + 1}\nSINGLE_FAILURE: 1\n"]
)
def test_the_story_of_an_ungraded_run_ends_with_the_group_summary(text: str) -> None:
    assert ending(f"{text}TICKS: 110\n")[0].startswith("At the end")
