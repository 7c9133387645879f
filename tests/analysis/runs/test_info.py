"""The page gets each action in parts, so that it need not parse lines."""

import pytest

import ringscope as rs
from ringscope.analysis.runs.info import _node_info, run_info
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.registry import VERBS
from ringscope.simulation.inputs import RunInputs

TEXT = "MAX_NNB: 6\nAT 10 CREATE a b\nAT 20 PAUSE 2 UNTIL 25\n"


@pytest.mark.parametrize(
    ("text", "verb", "peers", "words", "deed", "is_fault"),
    [
        ("FAIL 3", "FAIL", (3,), "crashed peer 3", "crashed", True),
        ("PARTITION HALVES", "PARTITION HALVES", (), "split the network", "", True),
        ("CUT BETWEEN 2 AND OTHERS", "CUT", (2,), "cut off peer 2", "cut off", True),
        ("FAIL REPLICAS 2 a", "FAIL REPLICAS", (), "crashed 2 of the replicas of a", "", True),
        ("READ a VIA 4", "READ", (4,), "sent READ a VIA 4", "", False),
    ],
)
def test_run_info_splits_an_injected_action_into_fields(text, verb, peers, words, deed, is_fault):
    [action] = run_info(RunInputs("x", TEXT, 1, (f"AT 30 {text}",)), "run", 31, "paused").injected
    assert (action.tick, action.verb, action.peers, action.text) == (30, verb, peers, text)
    assert (action.words, action.deed, action.is_fault) == (words, deed, is_fault)


def test_each_shipped_fault_has_a_description_for_injection():
    faults = [cls for cls in VERBS.values() if issubclass(cls, Fault)]
    assert len(faults) > 20
    assert [cls for cls in faults if not cls.deed] == []


def test_run_info_includes_scenario_faults_only_together_with_the_text():
    inputs = RunInputs("x", TEXT, 1)
    [pause] = run_info(inputs, "run", 0, "paused").faults
    assert (pause.tick, pause.verb, pause.peers, pause.until) == (20, "PAUSE", (2,), 25)
    assert not run_info(inputs, "run", 0, "paused", with_text=False).faults


@pytest.mark.parametrize(
    ("lines", "key"),
    [
        ("", None),
        ("AT 9 CREATE a 1\nAT 9 CREATE b 1", "a"),
        ("AT 9 READ a\nAT 9 READ b\nAT 9 READ b", "b"),
    ],
)
def test_the_tested_key_is_the_most_used_key_of_the_scenario(lines, key):
    assert run_info(RunInputs("x", f"MAX_NNB: 6\n{lines}", 1), "run", 0, "paused").tested_key == key


def test_the_tested_key_of_a_course_scenario_is_known_before_the_run():
    assert RunInputs("read", "MAX_NNB: 10\nCRUD_TEST: READ", 425).tested_key == "banut"


@pytest.mark.parametrize(("node", "can"), [("store", True), ("swim", True), ("counter", False)])
def test_only_nodes_with_a_course_scenario_can_be_graded(node, can):
    assert _node_info(rs.load(node)).can_be_graded == can
