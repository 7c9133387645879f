"""A highlight that would change nothing is reported to the author, and the lesson still plays."""

import json

import pytest
from click.testing import CliRunner

from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.analysis.lessons.resolve import get_lesson, lesson_files, resolve_lesson
from ringscope.cli.group import main

STORE = "MAX_NNB: 4\nTICKS: 50\nAT 20 CREATE tea hot\nAT 40 CREATE milk cold"
RAFT = "NODE: raft\nRULES: 10\nMAX_NNB: 3\nTICKS: 40"


def lesson(highlights, scenario=STORE, form="workbench"):
    return f"""
        title = "A lesson"
        summary = "One step."
        minutes = 1
        seed = 1
        form = "{form}"
        scenario = {json.dumps(scenario)}
        [[steps]]
        wait = "tick 30"
        text = "Look."
        highlight = {json.dumps(highlights)}
    """


def warnings(*arguments, **options):
    return resolve_lesson(parse_lesson(lesson(*arguments, **options), "mine")).steps[0].warnings


@pytest.mark.parametrize(
    ("highlights", "options", "ignored", "reason"),
    [
        (["operation 2"], {}, "operation 2", "has not started yet"),
        (["key milk"], {}, "key milk", "no client has used the key yet"),
        (["view members", "key tea"], {}, "key tea", "cannot highlight any key"),
        (["view counts", "peer 1"], {}, "peer 1", "cannot highlight any peer"),
        (["view members", "view counts"], {}, "view counts", "only one view"),
        (["observer 1", "operation 1"], {}, "operation 1", "an observer's view of the ring"),
        (["view attributes"], {}, "view attributes", "does not have that view"),
        (["panel selected"], {}, "panel selected", "nothing is selected"),
        (["observer 1"], {"form": "story"}, "observer 1", "a story shows only the ring"),
        (["observer 1"], {"scenario": RAFT}, "observer 1", "no member lists"),
        (["property accuracy"], {"scenario": RAFT}, "property accuracy", "does not check"),
    ],
)
@pytest.mark.slow
def test_a_highlight_without_effect_gets_a_single_warning(highlights, options, ignored, reason):
    [warning] = warnings(highlights, **options)
    assert warning.startswith(f"The highlight '{ignored}' has no effect: ")
    assert reason in warning


@pytest.mark.slow
@pytest.mark.parametrize("name", lesson_files())
def test_every_highlight_of_a_shipped_lesson_has_an_effect(name):
    assert [warning for step in get_lesson(name).steps for warning in step.warnings] == []


def test_the_lesson_command_prints_a_highlight_warning_and_accepts_the_lesson(tmp_path):
    (path := tmp_path / "mine.toml").write_text(lesson(["operation 2"]))
    result = CliRunner().invoke(main, ["lesson", str(path)])
    assert result.exit_code == 0
    assert "mine.toml, step 1: The highlight 'operation 2' has no effect" in result.stderr
