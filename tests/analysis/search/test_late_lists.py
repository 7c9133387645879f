"""The search finds member lists of the built-in store that miss their deadline."""

import pytest

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import ExhaustiveSchedules, RandomSchedules
from ringscope.simulation.scenario import parse_scenario

LONE_PAIR = "".join(f"AT 40 FAIL {peer}\n" for peer in range(3, 11))


def ten_peers(rules, lines="", ticks=200):
    return parse_scenario(f"MAX_NNB: 10\nTICKS: {ticks}\nRULES: {rules}\n{lines}", "late")


@pytest.mark.parametrize(
    ("lines", "seed", "tick"),
    [("AT 1 FAIL 1", 1, 55), (f"{LONE_PAIR}AT 80 CUT BETWEEN 1 AND 2 UNTIL 120", 38, 173)],
    ids=["introducer", "lone pair"],
)
def test_a_missed_deadline_counts_although_the_lists_recover_later(lines, seed, tick):
    old, new = (ten_peers(rules, lines, ticks=400) for rules in (11, 12))
    final = {verdict.name: verdict.standing for verdict in rs.judge_run(old, seed)}
    assert final["completeness"] == "holds"
    violation = first_violation(old, seed)
    assert (violation.property, violation.tick) == ("completeness", tick)
    assert first_violation(new, seed) is None


def test_a_deadline_that_passes_during_a_partition_is_exempt_but_a_later_one_is_not():
    partition = "AT 20 PARTITION 1-5 | 6-10 UNTIL 150\n"
    assert first_violation(ten_peers(11, partition, 250), 1) is None
    lone_pair = f"{LONE_PAIR}AT 45 CUT BETWEEN 1 AND 2 UNTIL 120"
    assert first_violation(ten_peers(11, lone_pair, 400), 38).tick == 173


@pytest.mark.slow
def test_a_node_is_not_blamed_for_the_late_lists_of_the_built_in_protocol():
    scenario = ten_peers(11, "NODE: store\nMEMBERSHIP: GOSSIP\nAT 1 FAIL 1")
    assert first_violation(scenario, 1) is None


@pytest.mark.slow
@pytest.mark.parametrize("faults", ["startup", "collapse"])
def test_the_search_finds_a_missed_deadline_under_rules_11_but_not_under_rules_12(faults):
    plan = RandomSchedules(ten_peers(11), faults=[faults])
    for number in range(60):
        scenario, seed, _ = plan.schedule(number)
        if violation := first_violation(scenario, seed):
            assert violation.property == "completeness"
            assert first_violation(scenario.with_(rules=12), seed) is None
            return
    pytest.fail("not found")


@pytest.mark.slow
def test_finding_of_a_missed_deadline_shows_the_violation_when_run():
    [finding] = hunt(ExhaustiveSchedules(ten_peers(11), "FAIL", 0, 2))
    assert finding.broken.property == "completeness"
    verdicts = rs.judge_run(parse_scenario(finding.conf, "finding"))
    assert "completeness" in [verdict.name for verdict in verdicts if not verdict.kept]


def test_the_default_search_includes_startup_and_collapse_from_rules_12_on():
    def classes(rules):
        return {RandomSchedules(ten_peers(rules)).schedule(number).faults for number in range(30)}

    assert classes(12) - classes(11) == {"startup", "collapse"}
