"""What breaks a guarantee and what has an excuse, for the search and for the second judge."""

from math import inf

import pytest

import ringscope as rs
from models.reference_checker import Operation, ReferenceChecker, is_linearizable, main
from ringscope.analysis.search.aimed import AIMED
from ringscope.analysis.search.attempts import Violated
from ringscope.analysis.search.finding import make_finding
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules, quiet_scenario
from ringscope.analysis.search.search import search
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.scenario import Scenario, parse_scenario

RULES_6 = quiet_scenario().with_(rules=6)


#: The number of a schedule in which many peers join, and a read of rules 6 misses its key.
GROWTH = 17


def scenario_of(lines: str) -> Scenario:
    return parse_scenario("TICKS: 130\nRULES: 6\n" + lines.replace("; ", "\n"), "made up")


@pytest.mark.parametrize(
    ("lines", "exemption"),
    [
        (  # peers 1 and 2 found a group of their own, and are then removed by peer 3
            "MAX_NNB: 3; AT 10 CREATE k v; AT 30 DELAY 4 FROM 1,2 TO 3 UNTIL 40; "
            "AT 40 FAIL 1; AT 40 FAIL 2; "
            "AT 40 CUT BETWEEN 3 AND OTHERS; AT 41 RESTART 1; AT 41 RESTART 2; AT 90 READ k VIA 1",
            "",
        ),
        (
            "MAX_NNB: 4; AT 20 PARTITION 1,2; AT 70 CREATE k v VIA 1; AT 90 READ k VIA 3",
            "Live peers had removed each other",
        ),
        (  # the only replica crashes while its confirmation is on its way
            "MAX_NNB: 2; REPLICAS: 1; AT 20 CREATE tea v VIA 1; AT 24 FAIL 2; AT 90 READ tea",
            "All replicas that had key tea had crashed",
        ),
        (
            "MAX_NNB: 3; READ_QUORUM: 1; AT 20 CUT FROM 2 TO 1 UNTIL 26; AT 20 CREATE k v VIA 2; "
            "AT 25 READ k VIA 1",
            "The quorums do not overlap",
        ),
        (
            "MAX_NNB: 3; READ_QUORUM: 3; WRITE_QUORUM: 1; AT 20 PARTITION 1 UNTIL 26; "
            "AT 20 CREATE k v VIA 1; AT 20 CREATE k w VIA 2",
            "The quorums do not overlap",
        ),
    ],
)
def test_wrong_answer_violates_a_guarantee_unless_exempt(lines: str, exemption: str) -> None:
    scenario = scenario_of(lines)
    wrong = first_violation(scenario, scenario.seed, ["consistency"])
    assert wrong is not None
    assert wrong.excuse.startswith(exemption)
    assert first_violation(scenario, scenario.seed) == (None if exemption else wrong)
    assert ReferenceChecker(scenario).broken() == (set() if exemption else {"consistency"})
    note = make_finding(Violated(0, "", wrong, scenario, scenario.seed)).conf.replace("\n# ", " ")
    assert ("R + W > N and 2 W > N" in note) == ("QUORUM" in lines)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("faults", "message"),
    [
        ("rejoin", "read 'v"),
        ("crowd", "timed out"),
        ("exodus", "did not find the key"),
        ("growth", "did not find the key"),
        ("stranded", "did not find the key"),
    ],
)
def test_the_default_search_finds_each_flaw_of_rules_6(faults: str, message: str) -> None:
    plan = RandomSchedules(RULES_6)
    for number in range(plan.faults.index(faults), 2000, len(plan.faults)):
        scenario, seed, _ = plan.schedule(number)
        if (broken := first_violation(scenario, seed)) and message in broken.text:
            assert broken.property in ReferenceChecker(scenario, seed).broken()
            return
    pytest.fail("not found")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("faults", "name", "verbs"),
    [
        ("founding", "progress", {"FAIL"}),
        ("outage", "progress", {"FAIL", "RESTART"}),
        ("outage", "progress", {"FAIL", "RESTART", "LEAVE"}),
        ("severed", "progress", {"FAIL", "CUT"}),
        ("severed", "consistency", {"FAIL", "RESTART", "CUT"}),
        ("haste", "progress", {"FAIL", "RESTART"}),
    ],
)
def test_the_default_search_finds_each_flaw_of_rules_7(faults, name, verbs) -> None:
    plan = RandomSchedules(quiet_scenario().with_(rules=7))
    for number in range(plan.faults.index(faults), 2000, len(plan.faults)):
        scenario, seed, _ = plan.schedule(number)
        has_verbs = verbs == {line.verb() for line in scenario.timeline if isinstance(line, Fault)}
        if has_verbs and (broken := first_violation(scenario, seed)) and broken.property == name:
            assert first_violation(scenario.with_(rules=8), seed) is None
            return
    pytest.fail("not found")


def test_finding_explains_the_wrong_answer_and_not_another_answer_of_the_same_tick() -> None:
    scenario = scenario_of(
        "MAX_NNB: 4; AT 16 LEAVE 2; AT 16 CREATE coffee old VIA 3; AT 22 CUT FROM 3 TO 1 UNTIL 25; "
        "AT 22 UPDATE coffee new VIA 3; AT 22 JOIN 2; AT 27 READ coffee VIA 3; AT 27 READ x VIA 4"
    )
    broken = first_violation(scenario, scenario.seed)
    assert broken is not None
    assert (
        "Peer 2 copied 'old' from peer 1"
        in make_finding(Violated(0, "", broken, scenario, scenario.seed)).conf
    )


@pytest.mark.slow
def test_hunt_under_rules_6_shrinks_a_finding_with_many_joins_to_two_joins() -> None:
    [found] = rs.hunt(rules=6, first=GROWTH, schedules=1)
    assert "RULES: 6\n" in found.conf
    verbs = [action.verb() for action in parse_scenario(found.conf, "found").timeline]
    assert verbs == ["CREATE", "JOIN", "JOIN", "READ"]
    with pytest.raises(ValueError, match="the argument rules= cannot be used with a plan"):
        rs.hunt(RandomSchedules(RULES_6), rules=6)


def test_buggy_store_is_not_blamed_for_violations_shared_with_the_correct_store() -> None:
    plan = RandomSchedules(RULES_6.with_(store="CASE-1"))
    assert first_violation(*plan.schedule(GROWTH)[:2]) is not None
    *_, tried = search(plan, first=GROWTH, schedules=1)
    assert tried.broken == {}


# --- the second judge -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("history", "expected"),
    [
        ("update b 5 9 success, read a 9 11 success", True),
        ("update b 5 9 success, read a 10 12 success", False),
        ("update b 5 9 failure", False),
        ("create b 5 9 success", False),
        ("create b 5 9 failure, read b 10 12 success", False),
        ("update b 5 - timeout, read a 20 22 success, read b 30 32 success", True),
        ("update b 5 - timeout, read b 20 22 success, read a 30 32 success", False),
        ("delete - 5 - timeout, read - 20 22 failure, create b 30 34 success", True),
        ("read - 5 7 failure, delete - 8 - timeout", False),
    ],
)
def test_reference_checker_decides_linearizability_of_small_histories(
    history: str, expected: bool
) -> None:
    calls = map(str.split, f"create a 0 4 success, {history}".split(", "))
    operations = [
        Operation(kind, value.strip("-") or None, int(start), float(end.strip("-") or inf), outcome)
        for kind, value, start, end, outcome in calls
    ]
    assert is_linearizable(operations) == expected


def test_reference_checker_detects_a_write_lost_with_a_leaving_peer() -> None:
    scenario = scenario_of(
        "MAX_NNB: 2; REPLICAS: 1; AT 8 CREATE tea old; AT 11 LEAVE 2; AT 11 JOIN 3; "
        "AT 11 DELAY 2 BETWEEN 2 AND OTHERS UNTIL 14; AT 27 DELETE tea VIA 3"
    )
    assert ReferenceChecker(scenario).broken() == {"durability"}


@pytest.mark.slow
def test_reference_checker_finds_violations_under_rules_6(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["44", "--rules", "6"]) == 1
    _, *rows = map(str.split, capsys.readouterr().out.splitlines())
    assert [row[0] for row in rows] == [*AIMED, "all"]
    scenarios, operations, answers, covered, _, broken = map(int, rows[-1][1:])
    assert operations > answers > covered > scenarios == 44 > broken > 0


@pytest.mark.slow
def test_reference_checker_finds_no_violation_under_the_newest_rules() -> None:
    assert main(["33", "--rules", str(quiet_scenario().rules)]) == 0
