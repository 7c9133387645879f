"""An explanation names every cause that is needed, and blames no old crash alone."""

import re
from pathlib import Path

import pytest
from tests.analysis.why.answer_checker import root_lines
from tests.analysis.why.test_roots import crash
from tests.checking.history.runs import run_of

import ringscope as rs
from ringscope.analysis.stories.build import build_story
from ringscope.analysis.why.minimal_causes import all_causes
from ringscope.analysis.why.operation import WhyOperation
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import find_node
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import parse_with_node

CASES = Path(__file__).with_name("cases")


def case(name):
    return run_of((CASES / f"{name}.conf").read_text("utf-8"))


def story(rerun):
    return "\n".join(step.text for step in [*build_story(rerun)][-1].steps)


def test_all_causes_finds_needed_faults_that_are_missing_from_the_trace():
    every = [crash(tick) for tick in range(10, 90)]
    needed = [every[2], every[40], every[79]]
    actions = {incident.action for incident in needed}
    assert all_causes(lambda missing: not missing & actions, [every[40]], [], every).roots == needed


def test_active_faults_are_root_causes_even_if_each_alone_is_sufficient():
    old, a, b = every = [crash(tick) for tick in (10, 20, 30)]

    def happens(missing):
        return old.action not in missing and not missing >= {a.action, b.action}

    assert all_causes(happens, [old], [a, b], every).roots == every


@pytest.mark.slow
def test_a_cut_that_still_blocks_a_hand_over_is_named():
    rerun = case("why-omits-cut")
    explanation = WhyOperation(2).answer(rerun)
    assert {"AT 40 CUT FROM 2 TO 4,5", "AT 50 FAIL 4", "AT 150 FAIL 5"} <= root_lines(explanation)
    assert (
        "Several faults caused the timeout, but only AT 40 CUT FROM 2 TO 4,5 was still active."
        in explanation.notes
    )
    assert "came back; no message gets through from peer 2 to peers 4 and 5. Without" in story(
        rerun
    )


@pytest.mark.slow
def test_a_crash_that_is_long_over_is_not_blamed_alone():
    answer = WhyOperation(36).answer(case("calm-read-times-out")).in_full()
    assert "these faults had ended by tick 157" in answer
    assert (
        "After 4 ticks, a round had to begin again. There was not enough time left to finish it "
        "within OPERATION_TIMEOUT"
    ) in answer
    assert "A replica rejected the repair" in answer


@pytest.mark.slow
def test_peers_that_were_down_are_not_said_to_have_kept_their_lists():
    assert "never removed" not in story(case("leave-while-waiting"))
    quick = "MAX_NNB: 4\nTICKS: 60\nAT 30 FAIL 2\nAT 44 RESTART 2"
    assert "The others had never removed it" in story(run_of(quick))


@pytest.mark.slow
def test_all_crashes_that_lose_a_raft_log_are_root_causes_and_the_loss_is_shown():
    source = find_node("raft@97b464ce2191").source
    start = "        self.role, self.leader, self.commit_index ="
    source = source.replace(start, f'        self.disk["log"] = [(0, None)]\n{start}')
    text = "MAX_NNB: 4\nTICKS: 50\nOPERATION_TIMEOUT: 40\nRULES: 7\nAT 16 CREATE coffee old VIA 3\n"
    text += "".join(f"AT 22 FAIL {peer}\n" for peer in (1, 3, 4))
    text += "".join(f"AT 22 RESTART {peer} KEEP\n" for peer in (4, 3, 1))
    scenario = parse_with_node(text + "AT 22 READ coffee VIA 3", "", "", from_source("a", source))
    explanation = WhyOperation(2).answer(RunInputs.of(scenario).rerun())
    assert root_lines(explanation) == {"AT 22 FAIL 1", "AT 22 FAIL 3", "AT 22 FAIL 4"}
    assert re.search("ran start after the restart.*lost .*'old'", explanation.in_full())


def test_a_timeout_that_is_too_short_is_named():
    class Leisurely(rs.Node):
        def read(self, client, key):
            self.after(14, self.reply, client)

    answer = rs.run("MAX_NNB: 2\nTICKS: 40\nAT 5 READ k", node=Leisurely).why(1).notes[-1]
    assert answer.endswith(
        "OPERATION_TIMEOUT: 14 instead of 10, the operation gets an answer after 14 ticks."
    )


@pytest.mark.slow
def test_crash_that_only_changes_the_coordinator_is_not_a_root_cause():
    class Echo(rs.Node):
        def read(self, client, key):
            self.send(1, "ask", client=client)

        def on_ask(self, sender, client):
            self.reply(client)

    text = "MAX_NNB: 4\nTICKS: 30\nAT 3 FAIL 2\nAT 4 CUT FROM 3 TO 1\nAT 5 READ k\nSEED: "
    runs = (rs.run(f"{text}{seed}", node=Echo) for seed in range(30))
    explanation = [run.why(1) for run in runs if run.history.operations[0].outcome == "timeout"]
    assert {line for why in explanation for line in root_lines(why)} == {"AT 4 CUT FROM 3 TO 1"}
    assert any(
        "also disappears without AT 3 FAIL 2. But that may be a coincidence" in why.in_full()
        for why in explanation
    )
