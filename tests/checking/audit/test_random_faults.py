"""Click 1 to 6 random faults on unusual stores, and compare with `simple_checker`.

`tests/facts` covers the stores on the ring with the course's settings.
For a longer check, set `RINGSCOPE_FAULT_RUNS` to the number of runs for each store.
"""

import os
from contextlib import suppress
from random import Random

import pytest
from tests.checking.audit.simple_checker import Clients
from tests.checking.audit.stores import Mirror, OneCopy

import ringscope as rs
from ringscope.checking.result.run_verdict import RunChecker
from ringscope.simulation.inputs import RunInputs
from ringscope.support.testcases import shipped
from shortcuts import parse_injected

pytestmark = pytest.mark.slow

RUNS = int(os.environ.get("RINGSCOPE_FAULT_RUNS", "3"))
TESTS = ["create", "delete", "read", "update"]
OFF_RING = "MAX_NNB: 5\nTICKS: 700\n" + "".join(
    f"AT {60 + 25 * number} CREATE key{number} value{number}\n" for number in range(12)
)


def draw_clicks(scenario, random):
    clicks, down = [], []
    for tick in sorted(random.sample(range(60, 480), random.randint(1, 6))):
        peer = random.randint(1, scenario.peers)
        until = f"UNTIL {tick + random.choice([8, 30, 60])}"
        lines = [f"FAIL {peer}"] * 4 + [f"PARTITION HALVES {until}", f"DROP 0.3 {until}"]
        lines += [f"PAUSE {peer} {until}", f"CUT BETWEEN {peer} AND OTHERS {until}"]
        lines += [f"RESTART {crashed} KEEP" for crashed in down] * 2
        line = random.choice(lines)
        with suppress(rs.ScenarioError):  # The page refuses to crash a peer twice, too.
            clicks.append(parse_injected(line, tick, scenario, clicks))
            if line.startswith("FAIL"):
                down.append(peer)
    return clicks


def answer_for(scenario, clicks):
    checker = RunChecker(RunInputs.of(scenario, actions=clicks))
    return checker.verdict(checker.run()).tolerance


def count_damaged(keys):
    return keys.lost + keys.wrong + keys.returned + keys.unanswered if keys else 0


def check_counts(answer, clients, story):
    damaged = len(clients.damaged_keys())
    unchecked = answer.keys.unchecked if answer.keys else 0
    assert answer.result != "survived" or not damaged, story
    # After a wrong answer to a client, the two judges may differ on what that key must be.
    may_differ = unchecked + len(
        {result[0] for result in clients.results() if result and result[1] == "failure"}
        - {"invalidKey"}
    )
    assert abs(count_damaged(answer.keys) - damaged) <= may_differ, story


def run_and_compare(name, scenarios, **settings):
    """Return the answer for each random run, after checking it against the simple judge."""
    answers = []
    for number in range(RUNS):
        random = Random(f"{name} {number}")
        scenario = rs.load(random.choice(scenarios), seed=number, **settings)
        clicks = draw_clicks(scenario, random)
        whole = answer_for(scenario, clicks)
        story = f"{scenario.name} {number} {list(map(str, clicks))}: {whole.text}"
        check_counts(whole, Clients(scenario, clicks, scenario.ticks), story)
        assert [line for fault in whole.faults for line in fault.lines] == list(map(str, clicks))
        for fault in whole.faults:
            if fault.closed is None or fault.keys is None:
                continue
            clients = Clients(scenario, clicks, fault.closed + 1)
            check_counts(fault, clients, f"{story} | {fault.text}")
            # The simple judge sees only what clients get, and not the lists or the copies.
            if fault.blame == "added" and fault.guarantee in ("", "consistency"):
                others = [click for click in clicks if str(click) not in fault.lines]
                control = Clients(scenario, others, fault.closed + 1)
                has_more_damage = len(clients.damaged_keys()) > len(control.damaged_keys())
                assert has_more_damage or clients.results() != control.results(), story
        answers.append((whole, story))
    return answers


def test_a_correct_store_off_the_ring_is_never_broken():
    answers = run_and_compare("correct", [OFF_RING], node="raft")
    assert [story for answer, story in answers if answer.result == "broken"] == []
    assert any(fault.result == "survived" for answer, _ in answers for fault in answer.faults)


def assert_damage_was_found(answers):
    assert any(count_damaged(answer.keys) for answer, _ in answers)


@pytest.mark.parametrize("node", [Mirror, OneCopy])
def test_a_wrong_store_off_the_ring_never_survives_damage(node):
    assert_damage_was_found(run_and_compare("off", [OFF_RING], node=node))


def test_a_built_in_store_with_one_replica_never_survives_damage():
    assert_damage_was_found(run_and_compare("built-in", TESTS, replicas=1))


@pytest.mark.release
def test_a_harmless_fault_is_never_blamed_for_the_harm_in_a_demonstration():
    harmed = 0
    for name, path in shipped().items():
        scenario = rs.load(name)
        if path.parent.name != "faults" and name != "lossy-writes":
            continue
        # The store ignores duplicates, but they change the random draws of the network.
        tick = Random(name).choice(scenario.timeline).tick
        click = parse_injected(f"DUPLICATE 0.3 UNTIL {tick + 5}", tick, scenario)
        whole = answer_for(scenario, [click])
        assert "added" not in (whole.blame, whole.faults[0].blame), name
        harmed += whole.result == "beyond_limits"
    assert harmed > 5
