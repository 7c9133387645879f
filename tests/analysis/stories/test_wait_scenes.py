"""A story shows when the store waits for missing peers, and how to end the wait."""

from types import SimpleNamespace

import pytest

from ringscope.analysis.stories.group_scenes import describe_final_wait, wait_scenes
from ringscope.analysis.stories.scene import MAJOR
from ringscope.checking.properties import Cure, PropertyChange

RESTART = Cure.of("Restart them", ["RESTART 2 KEEP", "RESTART 3 KEEP"])
FORGET = Cure.of("Continue without them", ["FORGET 2", "FORGET 3"])


def waits(tick, brief="The store waits."):
    suggested_fixes = (RESTART, FORGET)
    return PropertyChange(
        tick, "progress", "open", "", cures=suggested_fixes, brief=brief, advice="Restart."
    )


def holds(tick, name="progress"):
    return PropertyChange(tick, name, "holds", "")


def facts_of(*changes, forgotten=()):
    return SimpleNamespace(properties=SimpleNamespace(changes=changes), forgotten=forgotten)


def scenes_of(facts):
    return list(wait_scenes(SimpleNamespace(run=facts)))


def test_wait_until_the_end_of_the_run_gets_a_scene_that_suggests_the_first_fix():
    [scene] = scenes_of(facts_of(holds(0), waits(30)))
    assert (scene.since, scene.tick, scene.weight) == (30, 30, MAJOR)
    assert (scene.title, scene.note) == ("The store waits.", "Restart.")
    assert scene.suggest == ("RESTART 2 KEEP", "RESTART 3 KEEP")


@pytest.mark.parametrize(("changes", "ticks"), [
    pytest.param([waits(30), holds(49)], [], id="19 ticks"),
    pytest.param([waits(30), holds(50)], [30], id="20 ticks"),
    pytest.param([waits(30), waits(35)], [35], id="replaced by another wait"),
    pytest.param([waits(30), holds(60), waits(70)], [30, 70], id="two waits"),
    pytest.param([waits(30), holds(31, "accuracy"), holds(50)], [30], id="another property"),
    pytest.param([], [], id="no changes"),
])  # fmt: skip
def test_wait_that_ends_gets_a_scene_only_if_it_lasts_20_ticks(changes, ticks):
    assert [scene.tick for scene in scenes_of(facts_of(*changes))] == ticks


def test_peers_that_are_forgotten_in_one_tick_share_a_scene():
    pair, single = scenes_of(facts_of(forgotten=[(40, 2), (40, 3), (55, 5)]))
    assert (pair.since, pair.tick, pair.highlights) == (40, 41, (("peer", 2), ("peer", 3)))
    assert (single.since, single.tick, single.highlights) == (55, 56, (("peer", 5),))
    assert "without peers 2 and 3" in pair.title
    assert "these peers" in pair.note
    assert "this peer" in single.note


@pytest.mark.parametrize(("changes", "description"), [
    ([waits(30), waits(40, "3 is down."), holds(45, "accuracy")], "3 is down. Restart."),
    ([waits(30), holds(90)], ""),
    ([], ""),
])  # fmt: skip
def test_final_wait_is_described_only_if_the_store_still_waits(changes, description):
    assert describe_final_wait(facts_of(*changes)) == description


def test_run_without_checked_properties_has_no_wait():
    facts = SimpleNamespace(properties=None, forgotten=[])
    assert scenes_of(facts) == []
    assert describe_final_wait(facts) == ""
