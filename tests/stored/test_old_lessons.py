"""Lessons and stories of earlier releases still open after a verdict was corrected.

The expected ticks are those that the release in question gave for the same file.
"""

import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.server.conftest import application

from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.forms import Lesson
from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.analysis.lessons.old_rules import NOTE_PREFIX
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.analysis.lessons.stored import resolve_stored_lesson
from ringscope.cli import main
from ringscope.server.web.factory import Config

CRASH_OF_ALL_REPLICAS = "AT 30 CREATE tea green\nAT 50 FAIL REPLICAS 3 tea"


def step(wait: str, text: str = "Look.", more: str = "") -> str:
    return f'[[steps]]\nwait = "{wait}"\ntext = "{text}"\n{more}\n'


def question(*predictions: str) -> str:
    choices = (
        f'[[steps.question.choices]]\ntext = "{when}"\nwhen = "{when}"\nbecause = "So it is."\n'
        for when in predictions
    )
    return '[steps.question]\nask = "What happens?"\n' + "".join(choices)


def lesson_text(*steps: str, rules: int = 9, timeline: str = CRASH_OF_ALL_REPLICAS) -> str:
    scenario = f"MAX_NNB: 8\nTICKS: 120\nRULES: {rules}\n{timeline}\n"
    head = (
        f'title = "Old"\nsummary = "Old."\nminutes = 3\nseed = 425\nscenario = """\n{scenario}"""\n'
    )
    return head + "".join(steps)


def resolve(text: str) -> Lesson:
    return resolve_lesson(parse_lesson(text, "old"))


LOST_STEPS = step("operation 1 succeeds"), step("property durability is violated")
LOST = lesson_text(*LOST_STEPS)
#: No release had this verdict here. It stands for a change that is not reproduced.
UNKNOWN_CHANGE = lesson_text(
    step("operation 1 succeeds", more=question("property accuracy is violated", "message lost")),
    step("property consistency is violated"),
    step("tick 100"),
)


def test_lesson_waits_for_the_durability_of_release_0_10_and_notes_todays_verdict():
    first, second = resolve(LOST).steps
    assert (first.tick, second.tick) == (35, 51)
    assert first.text == "Look."
    assert second.text.startswith(f"Look.\n\n{NOTE_PREFIX}")
    assert "durability is not yet decided" in second.text


def test_lesson_command_plays_an_old_lesson_with_a_warning(tmp_path):
    (tmp_path / "lost.toml").write_text(LOST)
    result = CliRunner().invoke(main, ["lesson", str(tmp_path / "lost.toml")])
    assert result.exit_code == 0
    assert "2. tick   51  Look.\n" in result.stdout
    assert f"lost.toml, step 2: {NOTE_PREFIX}" in result.stderr


def test_prediction_keeps_the_right_choice_of_release_0_10():
    choices = question("property durability is violated", "property accuracy is violated")
    [only] = resolve(lesson_text(step("operation 1 succeeds", more=choices))).steps
    assert [choice.right for choice in only.question.choices] == [True, False]
    assert NOTE_PREFIX in only.text


def test_unchecked_property_holds_in_a_lesson_of_release_0_9():
    text = lesson_text(step("tick 20 and property consistency holds"), rules=8, timeline="")
    [only] = resolve(text).steps
    assert only.tick == 20
    assert "consistency is not checked" in only.text


def test_old_lesson_that_fits_todays_verdicts_gets_no_note():
    [only] = resolve(lesson_text(step("tick 40 and property durability is open"))).steps
    assert (only.tick, only.text) == (51, "Look.")


@pytest.mark.parametrize("text", [lesson_text(*LOST_STEPS, rules=10), UNKNOWN_CHANGE])
def test_lesson_that_fits_no_release_with_its_rules_is_refused(text):
    with pytest.raises(LessonError, match="is never true"):
        resolve(text)


def test_story_caption_about_a_corrected_verdict_gets_todays_verdict():
    caption = "Something has gone wrong. The property durability is violated for `tea`."
    [only] = resolve(lesson_text(step("tick 51", caption, "wrong = true"))).steps
    assert only.text.startswith(f"{caption}\n\n{NOTE_PREFIX}")
    assert "durability is not yet decided" in only.text


def test_story_caption_that_is_still_right_is_unchanged():
    caption = "Something has gone wrong. The property accuracy is violated."
    scene = step("tick 110", caption, "wrong = true")
    [only] = resolve(lesson_text(scene, timeline="AT 30 PARTITION 1-4 | 5-8")).steps
    assert only.text == caption


def test_stored_lesson_opens_without_the_parts_that_fit_no_release():
    first, second, third = resolve_stored_lesson(parse_lesson(UNKNOWN_CHANGE, "old")).steps
    assert (first.tick, second.tick, third.tick) == (35, 35, 100)
    assert first.question is None
    assert "question is left out" in first.text
    assert "no longer happens" in second.text
    assert third.text == "Look."


def test_stored_lesson_that_tests_no_property_is_still_checked():
    with pytest.raises(LessonError, match="is never true"):
        resolve_stored_lesson(parse_lesson(lesson_text(step("members 99")), "old"))


@pytest.mark.slow
def test_server_opens_old_lessons_by_short_address_and_by_link(tmp_path):
    folder = shutil.copytree(Path(__file__).parent / "stored-0.10" / "instance", tmp_path / "old")
    [file] = (path for path in folder.iterdir() if path.suffix in (".db", ".sqlite", ".sqlite3"))
    with closing(sqlite3.connect(file)) as database, database:
        rows = [("lost", "lost", LOST), ("changed", "changed", UNKNOWN_CHANGE)]
        database.executemany("INSERT INTO lessons VALUES (?, ?, ?)", rows)
    with application(Config(folder)) as client:
        shared = client.get("/api/lessons/lost").json
        assert [scene["tick"] for scene in shared["steps"]] == [35, 51]
        assert client.post("/api/lessons", json={"text": LOST, "name": "lost"}).json == shared
        assert client.get("/api/lessons/changed").status_code == 200
        assert client.post("/api/lessons/edit", json={"name": "changed"}).status_code == 200
        # Only a lesson that was stored before gets the last resort.
        again = {"text": UNKNOWN_CHANGE, "name": "changed"}
        assert client.post("/api/shared-lessons", json=again).status_code == 422
