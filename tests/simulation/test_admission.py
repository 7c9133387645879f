"""A last survivor goes on with whoever comes, and what that costs.  Rules 9 waited instead."""

import pytest
from tests.simulation.test_availability import progress
from tests.simulation.test_changes import results, scenario
from tests.simulation.test_terms import LEFT_ALONE

from models.reference_checker import ReferenceChecker
from ringscope.analysis.search.guarantees import first_violation


@pytest.mark.parametrize(
    ("lines", "by_rules_9"),
    [
        (["100 RESTART 2 KEEP"], "a"),
        (["100 RESTART 2"], "timeout"),
        (["100 JOIN 4"], "timeout"),
        (["100 JOIN 4", "100 JOIN 5", "103 LEAVE 1"], "timeout"),
        (["100 RESTART 2", "100 RESTART 3"], "a"),
        (["100 JOIN 4", "120 FORGET 2", "120 FORGET 3"], "a"),
        (["100 FORGET 2", "110 RESTART 2 KEEP"], "timeout"),
    ],
)
def test_a_last_survivor_serves_again_with_any_second_peer_from_rules_10(lines, by_rules_9):
    setup = scenario(3, *LEFT_ALONE, *lines, "180 READ k")
    for rules, answer in {9: by_rules_9, 10: "a"}.items():
        assert results(setup.with_(rules=rules)) == ["a", answer]
        status = progress(setup.with_(rules=rules)).standing
        assert status == ("open" if answer == "timeout" else "holds")


@pytest.mark.parametrize(("outage", "answer"), [(42, "timeout"), (110, "a")])
def test_a_restarted_survivor_serves_with_a_newcomer_only_if_active_after_a_forget(outage, answer):
    lines = ["20 CREATE k a", "40 FAIL 3", "41 FORGET 3", f"{outage} FAIL 1", f"{outage} FAIL 2"]
    setup = scenario(3, *lines, "120 RESTART 1 KEEP", "130 JOIN 4", "180 READ k")
    assert results(setup) == ["a", answer]
    assert results(setup.with_(rules=9)) == ["a", "timeout"]
    assert first_violation(setup, setup.seed) is None


def test_by_rules_9_the_last_of_two_peers_goes_on_with_a_newcomer():
    setup = scenario(2, "20 CREATE k a", "40 FAIL 2", "100 JOIN 3", "130 READ k", rules=9)
    assert results(setup) == ["a", "a"]


def test_under_rules_9_an_admitted_newcomer_lets_a_last_survivor_serve_again():
    lines = ["20 CREATE k a", "30 JOIN 4", *(f"90 FAIL {peer}" for peer in (2, 3, 4))]
    assert results(scenario(3, *lines, "130 RESTART 4 KEEP", "180 READ k", rules=9)) == ["a", "a"]


def behind_a_cut(back, **settings):
    """Peers 2 and 3 restart out of the reach of peer 1 and go on; then newcomers join peer 1."""
    lines = [*LEFT_ALONE, "40 CUT BETWEEN 2,3 AND OTHERS UNTIL 220"]
    lines += [f"{back} RESTART 2 KEEP", f"{back} RESTART 3 KEEP", "130 UPDATE k b VIA 2"]
    lines += ["140 JOIN 4", "140 JOIN 5", "200 READ k VIA 1", "290 READ k VIA 1"]
    return scenario(3, *lines, ticks=300, **settings)


@pytest.mark.parametrize("back", [41, 45, 90])
def test_a_survivor_behind_a_cut_serves_its_old_value_with_newcomers_until_the_cut_heals(back):
    assert results(behind_a_cut(back)) == ["a", "b", "a", "b"]
    assert results(behind_a_cut(back, rules=9)) == ["a", "b", "timeout", "b"]


@pytest.mark.parametrize("back", [41, 45, 90])
def test_a_stale_read_behind_a_cut_violates_consistency_but_is_exempt(back):
    scenario = behind_a_cut(back)
    wrong = first_violation(scenario, scenario.seed, ["consistency"])
    assert (wrong.tick, wrong.excuse_name) == (202, "second-quorum")
    assert first_violation(scenario, scenario.seed) is None
    assert 140 < ReferenceChecker(scenario).void < 150


def test_a_key_is_missing_while_all_its_holders_are_down_and_returns_with_a_holder():
    lines = ["30 CREATE tea hot", *(f"60 FAIL {peer}" for peer in (2, 3, 4)), "100 JOIN 5"]
    setup = scenario(4, *lines, "130 READ tea", "150 RESTART 3 KEEP", "180 READ tea")
    assert results(setup) == ["hot", "failure", "hot"]
    wrong = first_violation(setup, setup.seed, ["consistency"])
    assert (wrong.tick, wrong.excuse_name) == (132, "lost-replicas")


@pytest.mark.parametrize("comer", [["JOIN 4"], ["FAIL 3", "RESTART 3"]])
@pytest.mark.parametrize("paused", [45, 75])
@pytest.mark.parametrize("tick", [140, 169, 171])
def test_a_paused_survivor_serves_no_old_value_with_a_newcomer(comer, paused, tick):
    lines = ["20 CREATE k a", "46 FAIL 2", "46 FAIL 3", f"{paused} PAUSE 1 UNTIL 170"]
    lines += [f"{paused + 2} RESTART {peer} KEEP" for peer in (2, 3)] + ["125 UPDATE k b VIA 2"]
    lines += [f"{tick + later} {line}" for later, line in enumerate(comer)]
    lines += [f"{read} READ k VIA 1" for read in range(170, 220, 2)]
    _, written, *reads = results(scenario(3, *lines, ticks=235))
    assert written == reads[-1] == "b"
    assert "a" not in reads
