"""The store answers whenever it safely can, and otherwise says whom it waits for."""

from itertools import combinations

import pytest
from tests.simulation.test_changes import load, results, scenario

from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.stories.build import build_story
from ringscope.analysis.why.operation import WhyOperation
from ringscope.checking.properties import judge_run
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError
from shortcuts import run

#: The result of the last operation, and the state at the end as release 0.8 computed it.
SILENT_UNDER_RULES_7 = {
    "first-peer-crashes": ("b", "6c6e77c076941f46"),
    "leave-while-waiting": ("a", "7599ab54c7c2bce0"),
    "one-cut-one-crash": ("a", "7de81c24af855495"),
    "two-of-three-back": ("a", "7a2bd75426627154"),
    "replies-cut-off": ("a", "261d75bcbcf99caf"),
    "calm-read-times-out": ("v18", "7ef5d0c878a13e70"),
}


@pytest.mark.parametrize("name", SILENT_UNDER_RULES_7)
def test_operations_unanswered_under_rules_7_are_answered_under_the_newest_rules(name):
    assert "timeout" not in results(load(name))[-5 if name.startswith("calm") else -1 :]
    assert results(load(name))[-1] == SILENT_UNDER_RULES_7[name][0]
    assert first_violation(load(name), load(name).seed) is None


@pytest.mark.parametrize("name", SILENT_UNDER_RULES_7)
def test_rules_7_keep_their_recorded_state_hashes_and_violate_progress(name):
    old = load(name, rules=7)
    assert state_hash(run(old, trace=False)) == SILENT_UNDER_RULES_7[name][1]
    assert progress(old).standing == "violated"


def test_a_peer_restarting_while_cut_off_does_not_serve_alone():
    assert results(load("lone-peer-reboots")) == ["a", "b", "timeout", "timeout", "timeout", "b"]
    assert first_violation(load("lone-peer-reboots", rules=7), 425).property == "consistency"


@pytest.mark.slow
@pytest.mark.parametrize("peers", [4, 10])
def test_the_store_survives_two_crashes_in_the_first_ticks(peers):
    for pair in combinations(range(1, 5), 2):
        for first, second in ((1, 1), (1, 3), (2, 4), (3, 3), (4, 6)):
            lines = [f"{first} FAIL {pair[0]}", f"{second} FAIL {pair[1]}"]
            early = scenario(peers, "0 CREATE k a", *lines, "180 CREATE j b")
            assert results(early)[-1] == "b", lines


def progress(scenario):
    return next(verdict for verdict in judge_run(scenario) if verdict.name == "progress")


def outage(peers, back, *more, **settings):
    """All peers crash at tick 60, those of `back` restart at 70, and a client reads at 180."""
    lines = ["30 CREATE k a", *(f"60 FAIL {peer}" for peer in range(1, peers + 1))]
    lines += [f"70 RESTART {peer} KEEP" for peer in back]
    return scenario(peers, *lines, *more, "180 READ k", **settings)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenario", "awaited"),
    [
        (outage(3, (1, 2)), ""),
        (outage(3, (1, 2), "90 JOIN 4"), ""),
        (outage(5, (1, 2, 3, 4)), ""),
        (outage(5, (1, 2, 3)), "peers 4 and 5"),
        (outage(5, (1, 2, 3), "100 RESTART 4 KEEP"), ""),
        (outage(5, (1, 2, 3), "100 RESTART 4"), "peer 5"),
        (outage(5, (1, 2, 3), "100 FORGET 4"), "peer 5"),
        (outage(5, (1, 2, 3), "100 FORGET 4", "100 FORGET 5"), ""),
        (outage(5, (1, 2, 3), "90 LEAVE 3", "120 RESTART 4 KEEP", "120 RESTART 5 KEEP"), ""),
        (outage(3, (1, 2), read_quorum=1, write_quorum=3), "peer 3"),
        (outage(3, (1,), "100 FORGET 2", "110 FORGET 3"), ""),
        (scenario(3, "30 CREATE k a", "60 FAIL 2", "60 FAIL 3", "180 READ k"), "peers 2 and 3"),
        (scenario(3, "30 CREATE k a", "60 LEAVE 2", "60 LEAVE 3", "180 READ k"), ""),
    ],
)
def test_the_store_serves_after_an_outage_or_names_the_awaited_peers(scenario, awaited):
    verdict = progress(scenario)
    assert results(scenario) == ["a", "timeout" if awaited else "a"]
    assert verdict.standing == ("open" if awaited else "holds")
    if awaited:
        message = f"The store waits for {awaited}"
        rerun = RunInputs.of(scenario).rerun()
        *_, story = build_story(rerun)
        end = story.steps[-1].text
        assert [step.suggest[0].split()[0] for step in story.steps if step.suggest][-1] == "RESTART"
        for text in (verdict.text, WhyOperation(2).answer(rerun).notes[-1], end):
            assert message in text
            assert "(RESTART " in text
            assert "(FORGET " in text
        assert "No copy is missing" not in end


def test_after_an_outage_the_store_waits_for_the_peers_with_the_latest_write():
    lines = ["20 CREATE k a", *(f"40 FAIL {peer}" for peer in (1, 3, 5)), "90 CREATE j b"]
    lines += ["100 FAIL 2", "100 FAIL 4", *(f"110 RESTART {peer} KEEP" for peer in (1, 3, 5))]
    lines += ["170 READ j", "185 RESTART 4 KEEP", "240 READ j"]
    assert results(scenario(5, *lines, ticks=260)) == ["a", "b", "timeout", "b"]


def test_a_restarted_last_survivor_does_not_serve_after_missing_a_write():
    lines = ["20 CREATE k a", "40 FAIL 2", "40 FAIL 3", "80 FAIL 1", "85 RESTART 2 KEEP"]
    lines += ["85 RESTART 3 KEEP", "130 UPDATE k b", "140 FAIL 2", "140 FAIL 3"]
    lines += ["150 RESTART 1 KEEP", "150 JOIN 4", "220 READ k"]
    assert results(scenario(3, *lines, ticks=240)) == ["a", "b", "timeout"]


def test_a_blocked_hand_over_names_the_awaited_peer_and_suggests_a_fix():
    lines = ["30 CREATE k a", "40 CUT FROM 3 TO 2,5", "40 CUT FROM 1 TO 2", "50 FAIL 4"]
    verdict = progress(scenario(5, *lines))
    assert verdict.standing == "open"
    assert verdict.text.startswith("The store waits for peer 2 to hand over keys. Heal the network")


def test_only_a_crashed_peer_can_be_forgotten():
    with pytest.raises(ScenarioError, match="peer 2 has not failed by tick 9, so it cannot be"):
        scenario(3, "9 FORGET 2")
