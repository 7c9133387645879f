"""Which scenes, chapters and suggestions a story has, and how it becomes a lesson file."""

from itertools import islice
from pathlib import Path

import pytest
from tests.checking.history.runs import run_of

from ringscope.analysis.lessons.lesson_file import read_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.analysis.stories.build import build_story, story_to_toml


def test_a_story_can_be_edited_as_a_lesson(tmp_path: Path) -> None:
    text = "RULES: 7\nMAX_NNB: 6\nTICKS: 110\nSEED: 1\nAT 30 CREATE tea green VIA 1\n"
    *_, story = build_story(run_of(f"{text}AT 50 FAIL REPLICAS 2 tea\nAT 51 READ tea VIA 1\n"))
    file = tmp_path / "test.toml"
    file.write_text(story_to_toml(story).replace("crash at the same moment", "are gone"))
    lesson = resolve_lesson(read_lesson(file))
    assert [step.text.replace("are gone", "crash at the same moment") for step in lesson.steps] == [
        step.text for step in story.steps
    ]
    assert [step.asked for step in lesson.steps] == [step.asked for step in story.steps]
    assert [step.question for step in lesson.steps] == [step.question for step in story.steps]
    for edited, step in zip(lesson.steps, story.steps, strict=True):
        assert [*edited.suggest] == [*step.suggest]
        assert {*edited.values} >= {*step.values}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "tick", "actions"),
    [
        ("", 35, ("FAIL 8", "RESTART 8 KEEP")),
        ("AT 40 FAIL 2\nAT 50 FAIL 7\nAT 50 FAIL 8\n", 51, ("FAIL 4", "RESTART 4 KEEP")),
        ("AT 50 PARTITION 1-4 | 5-8\n", 51, ("HEAL",)),
    ],
)
def test_the_turning_point_suggests_an_action(lines: str, tick: int, actions: tuple[str]) -> None:
    text = "MAX_NNB: 8\nTICKS: 70\nAT 30 CREATE dinner pizza VIA 1\n"  # on peers 4, 7 and 8
    _, story = islice(build_story(run_of(f"{text}{lines}AT 52 READ dinner VIA 1\n")), 2)
    assert [(step.tick, step.suggest) for step in story.steps if step.suggest] == [(tick, actions)]


def test_an_interrupted_chapter_is_continued_later() -> None:
    text = "MAX_NNB: 6\nTICKS: 110\nSEED: 1\nAT 30 FAIL 5\nAT 32 CREATE tea green VIA 1\n"
    *_, story = build_story(run_of(text))
    chapters = [step.chapter for step in story.steps if step.chapter]
    assert chapters == ["The group", "Crash of 5", "A key", "Crash of 5, continued", "The end"]
    continued = next(step for step in story.steps if step.chapter == chapters[3])
    assert "after the crash, all five other peers suspect peer 5" in continued.text


def captions_of(text: str) -> list[str]:
    *_, story = build_story(run_of(text))
    return [step.text.replace("\n\n", " ") for step in story.steps]


@pytest.mark.parametrize("last", ["30 FAIL", "35 FAIL", "35 LEAVE"])
def test_the_story_reports_an_empty_group_when_all_peers_are_gone(last: str) -> None:
    *_, gone, end = texts = captions_of(f"MAX_NNB: 2\nTICKS: 60\nAT 30 FAIL 1\nAT {last} 2\n")
    assert gone.endswith("No peer is left in the group.")
    assert end == "At the end, no peer is left in the group."
    assert not any("no peer lists" in text for text in texts)


@pytest.mark.parametrize(
    ("line", "caption"),
    [
        ("AT 125 CREATE tea early VIA 1", "The newest value wins: `late` replaces `early`."),
        ("AT 50 SKEW 1 BY 3", "The newest value wins: `late` replaces `early`."),
        ("AT 50 SKEW 1 BY 50", "and the clock of peer 1 is 50 ticks ahead."),
        ("AT 50 SKEW 6 BY -50", "and the clock of peer 6 is 50 ticks behind."),
    ],
)
def test_the_story_gives_the_true_reason_for_the_winning_value_after_a_split(
    line: str, caption: str
) -> None:
    split = "MAX_NNB: 6\nTICKS: 200\nAT 20 CREATE tea old\nAT 30 PARTITION 1-3 | 4-6 UNTIL 140\n"
    writes = "AT 105 UPDATE tea early VIA 1\nAT 115 UPDATE tea late VIA 6\n"
    [winner] = [text for text in captions_of(f"{split}{writes}{line}\n") if " win" in text]
    assert caption in winner


def test_a_paused_peer_crashes_in_the_same_scene_as_other_peers() -> None:
    texts = captions_of("MAX_NNB: 6\nTICKS: 60\nAT 49 PAUSE 4\nAT 54 FAIL 4\nAT 54 FAIL 2\n")
    assert any(text.startswith("Peers 2 and 4 crash at the same moment.") for text in texts)


def test_the_story_claims_no_mutual_suspicion_if_a_peer_restarted_during_the_split() -> None:
    lines = "AT 10 FAIL 6\nAT 45 PARTITION 1-3 | 4-6\nAT 46 RESTART 6\n"
    assert not any(
        "suspects all" in text for text in captions_of(f"MAX_NNB: 6\nTICKS: 80\n{lines}")
    )


def test_a_replaced_partition_is_not_reported_as_healed() -> None:
    lines = "AT 45 PARTITION 1-2 | 3-6\nAT 45 PARTITION HALVES\n"
    assert not any(
        "connected again" in text for text in captions_of(f"MAX_NNB: 6\nTICKS: 80\n{lines}")
    )
