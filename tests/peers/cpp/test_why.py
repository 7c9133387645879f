"""Why a student's C++ loses a check: in its own words, and down to its lines."""

from collections import Counter

import pytest
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import check_facts, false_facts
from tests.peers.cpp.conftest import edited, line_of

from ringscope.analysis.why.check import explain_check
from ringscope.analysis.why.facts.clients import NoCopySent
from ringscope.analysis.why.facts.membership import ListChanged
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.grading.submissions.current_grade import causes_of_check
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import node_code, parse_with_node

pytestmark = pytest.mark.slow


def run_of(folder, test, ticks):
    text = f"MAX_NNB: 10\n{test}\nTICKS: {ticks}\n"
    return SimulatedRun(RunInputs.of(parse_with_node(text, "test", "test", node_code(folder))))


def checked(explanation, run):
    assert not [*false_facts(explanation, run, Counter())]
    return explanation


@pytest.mark.release
def test_no_answer_about_a_random_run_has_a_false_fact():
    assert [false for some in check_facts("C++", 0, Counter()) for false in some] == []


def test_why_names_the_replicas_that_lack_the_key_and_the_defect_to_fix(tmp_path):
    folder = edited(tmp_path / "mp2", old="  stabilizationProtocol();\n")
    run = run_of(folder, "CRUD_TEST: READ\nKEYS: 3", 300)
    run.defects = ["Lost copies are not replaced"]
    explanation = explain_check(run.inputs, "read.3.2", 300, advise=causes_of_check)
    behind, defect, *_ = checked(explanation, run).facts
    assert (len(behind.detail.agreed), len(behind.detail.lacking)) == (1, 2)
    assert defect.title in run.defects
    assert any(isinstance(step.fact, NoCopySent) for step in explanation.steps)
    later = checked(explain_check(run.inputs, "read.4", 300, advise=causes_of_check), run)
    handled = {
        run.messages[message.id].transaction for step in later.steps for message in step.messages
    }
    assert explanation.transaction not in handled  # an earlier read is no attempt at a repair
    (cause,) = causes_of_check(run.inputs, "read.4")  # `invalidKey` is read in the same tick
    assert cause.peer in later.facts[0].detail.agreed  # It should have sent the copies.
    explanation = checked(WhyOperation(explanation.transaction).answer(run.inputs.rerun()), run)
    assert explanation.facts[0].lacking
    assert (explanation.question.endswith("not succeed?"), explanation.steps[-1].fact.logged) == (
        True,
        "fail",
    )


def test_why_names_the_line_that_adds_a_dead_peer_back_from_gossip(tmp_path):
    removal = "log->logNodeRemove("
    folder = edited(
        tmp_path / "mp1", "MP1Node.cpp", removal, f"heartbeats.erase(list[i].id); {removal}"
    )
    run = run_of(folder, "SINGLE_FAILURE: 0", 170)
    explanation = checked(WhyProperty("completeness").answer(run.inputs.rerun()), run)
    assert explanation.without == ("AT 100 FAIL HALF",)
    again = [step.fact for step in explanation.steps if isinstance(step.fact, ListChanged)][-1]
    assert again.trigger.startswith("handled GOSSIP")
    assert again.place.endswith(f"MP1Node.cpp:{line_of(folder, 'logNodeAdd', 'MP1Node.cpp')}")


def test_an_introducer_that_does_not_answer_is_shown_with_the_request(tmp_path):
    folder = edited(tmp_path / "mp1", "MP1Node.cpp", "send(gossip->sender, GOSSIP)", "")
    edited(folder, "MP1Node.cpp", "i < par->FANOUT", "i < 0")
    run = run_of(folder, "CRUD_TEST: CREATE\nKEYS: 1", 110)
    end = checked(WhyProperty("completeness").answer(run.inputs.rerun()), run).facts[1]
    assert (end.peers, end.trigger.message[:7], end.sent_nothing) == ((1,), "JOINREQ", True)
    explanation = checked(WhyOperation(1).answer(run.inputs.rerun()), run)
    assert "did not run any code" not in explanation.answer
    assert "refuse" not in explanation.answer
