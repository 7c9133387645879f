"""Lessons from their TOML files, and the error messages for their authors."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.forms import Highlight, Lesson, button_labels
from ringscope.analysis.lessons.lesson_file import VIEWS, read_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.simulation.scenario import parse_scenario

HEAD = '''\
title = "Crash"
summary = "A crash."
minutes = 2
seed = 3
scenario = """
MAX_NNB: 5
TICKS: 100
AT 30 CREATE k v VIA 1
AT 40 FAIL 4
"""
'''
STEP = """
[[steps]]
name = "crash"
wait = "peer 4 is down and tick 40"
text = "It crashed at tick 40, and now it is tick {tick}. `k` is at {replicas of k}."
highlight = ["peer 4", "key k", "view members", "panel grade"]
"""
QUESTION = """
[steps.question]
ask = "When will it be removed?"
[[steps.question.choices]]
text = "soon"
when = "peer 4 removed by all after 1-10 ticks"
because = "No."
[[steps.question.choices]]
text = "late"
when = "peer 4 removed by all after 11-59 ticks"
because = "Yes, at tick {tick}."
"""
LAST = """
[[steps]]
wait = "peer 4 removed by all"
text = "After {since crash} ticks; the crash was seen at {crash}."
"""


HUNT = """
[[steps]]
hunt = "CASE-3"
text = "Find a failure."
[steps.question]
ask = "Which rule?"
rules = ["write back", "quorum"]
"""

ResolveText = Callable[[str], Lesson]


@pytest.fixture
def resolve(tmp_path: Path) -> ResolveText:
    def write(text: str) -> Lesson:
        path = tmp_path / "mine.toml"
        path.write_text(text, encoding="utf-8")
        return resolve_lesson(read_lesson(path))

    return write


def test_the_run_decides_ticks_choices_and_placeholders(resolve: ResolveText) -> None:
    resolved = resolve(HEAD + STEP + QUESTION + LAST)
    crash, gone = resolved.steps
    assert crash.tick == 41
    assert "now it is tick 40. `k` is at " in crash.text
    assert gone.text == f"After {gone.tick - 41} ticks; the crash was seen at 40."
    assert crash.highlights[0] == Highlight("peer", "4")
    assert crash.question is not None
    assert [choice.right for choice in crash.question.choices] == [False, True]
    assert crash.question.choices[1].because == f"Yes, at tick {gone.tick - 1}."
    assert "SEED: 3" in resolved.conf
    assert resolved.name == "mine"


def test_the_right_choice_of_a_hunt_is_the_rule_that_its_store_lacks(resolve: ResolveText) -> None:
    [crash, hunt] = resolve(HEAD + STEP + HUNT).steps
    assert hunt.tick == crash.tick
    assert hunt.hunt is not None
    assert parse_scenario(hunt.hunt, "hunt").store == "CASE-3"
    assert hunt.question is not None
    back, quorum = hunt.question.choices
    assert (back.right, quorum.right) == (False, True)
    assert back.because.startswith("This store follows that rule.")


def test_a_lesson_can_use_a_shipped_scenario(resolve: ResolveText) -> None:
    head = 'title = "t"\nsummary = "s"\nminutes = 1\nscenario = "read"\nseed = 5\n'
    resolved = resolve(head + '[[steps]]\nwait = "tick 10"\ntext = "Now."\n')
    assert resolved.conf.endswith("CRUD_TEST: READ\nSEED: 5\nRULES: 6\n")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("title = Crash", "mine.toml: line 1 cannot be read (Invalid value): title = Crash\n"),
        (HEAD.replace("minutes = 2\n", ""), "mine.toml: missing field `minutes`"),
        (HEAD.replace("2", '"few"', 1), "mine.toml: minutes: expected a number, found a text"),
        (HEAD + "steps = []\n", "mine.toml: the lesson has no steps; add a [[steps]] table"),
        (HEAD + STEP.replace("wait", "weight"),
         "mine.toml: line 12, step 1: there is no field `weight`; the fields are text, wait, name"),
        (HEAD + STEP + QUESTION.replace("because", "why", 1), "question, choice 1: there is no"),
        (HEAD + STEP.replace('"peer 4 is down', '"peer 4 is dead'), "step 1: 'peer 4 is dead"),
        (HEAD + STEP.replace("tick 40\"", "key k is there\""),
         "'key k is there' is not a condition; use a form such as key coffee has 3 copies"),
        (HEAD + STEP.replace('"peer 4",', '"pier 4",'), "step 1: 'pier 4' cannot be highlighted"),
        (HEAD + STEP.replace('"peer 4",', '"peer 9",'), "step 1: there is no peer 9 in this run"),
        (HEAD + STEP.replace('"key k"', '"key q"'), "step 1: there is no key 'q' in this run"),
        (HEAD + STEP.replace("{tick}", "{tock}"), "step 1: the placeholder {tock} is unknown; use"),
        (HEAD + STEP.replace("at tick 40", "at tick 39"),
         "step 1: the text mentions 'tick 39', but the scenario has no"),
        (HEAD + STEP + LAST.replace("removed", "suspected") + LAST.replace("peer 4", "peer 1"),
         "step 3: 'peer 1 removed by all' is never true at tick "),
        (HEAD + STEP + QUESTION.replace("after 11-59", "after 5-59").replace("1-10", "1-80") + LAST,
         "exactly one choice must become true between this step and the end of the run "
         "(ticks 41 to 100). Choices that become true: 'soon' and 'late'"),
        (HEAD + STEP + QUESTION.replace("11-59", "50-59") + LAST,
         "become true: none. Conditions: 'peer 4 removed by all' becomes true after 2"),
        (HEAD + STEP + QUESTION.replace("peer 4 removed by all after 11-59 ticks", "tick 41"),
         "'tick 41' is already true at this step (tick 41)"),
        (HEAD + HUNT.replace("CASE-3", "CASE-0"), "step 1: hunt: there is no store 'CASE-0'"),
        (HEAD + HUNT.replace("write back", "right back"),
         "there is no rule 'right back'; choose from"),
        (HEAD + HUNT.replace(', "quorum"', ""),
         "must include the rule that the store CASE-3 breaks"),
        (HEAD + STEP.replace("wait", "hunt"), "there is no store 'peer 4 is down and tick 40'"),
        (HEAD + STEP + QUESTION.split("[[")[0] + 'rules = ["quorum"]',
         "only if its step has the field `hunt`"),
        (HEAD.replace("seed = 3\n", "") + STEP, "mine.toml: the scenario has no seed; add a line"),
        (HEAD.replace("FAIL 4", "FALL 4") + STEP, "mine.toml: scenario, line 4"),
    ],
)  # fmt: skip
def test_error_messages_name_the_mistake_and_its_location(
    resolve: ResolveText, text: str, message: str
) -> None:
    with pytest.raises(LessonError) as error:
        resolve(text)
    assert message in str(error.value)


def test_unreadable_files_are_named(tmp_path: Path) -> None:
    with pytest.raises(LessonError, match=r"none\.toml: cannot be read"):
        read_lesson(tmp_path / "none.toml")
    (tmp_path / "binary.toml").write_bytes(b"\xff\0")
    with pytest.raises(LessonError, match="is not plain text"):
        read_lesson(tmp_path / "binary.toml")


def test_the_example_in_the_manual_is_valid(tmp_path: Path) -> None:
    manual = (Path(__file__).parents[3] / "docs/how-to/teach.md").read_text(encoding="utf-8")
    path = tmp_path / "my-lesson.toml"
    path.write_text(manual.split("```toml\n")[1].split("```")[0], encoding="utf-8")
    resolved = resolve_lesson(read_lesson(path))
    assert resolved.steps[0].tick == 41
    assert "ticks after the crash" in resolved.steps[-1].text


def test_every_highlightable_view_exists_in_the_frontend() -> None:
    views = Path(__file__).parents[3] / "frontend" / "src" / "views" / "index.ts"
    assert {*re.findall(r'\bname: "(\w+)"', views.read_text(encoding="utf-8"))} >= {*VIEWS}


def test_a_suggestion_button_has_a_worded_label_or_the_raw_line() -> None:
    lines = ["FAIL 3", "FAIL REPLICAS 2 tea", "SKEW 1 BY 3", "WRITE x 1"]
    assert button_labels(lines) == ["Crash peer 3", "Crash 2 replicas of tea", *lines[2:]]
