"""Why a check failed: the explanation names the actions without which it passes."""

import re
from collections import Counter

import pytest
from tests.analysis.why.random_questions import false_facts, simulated

from ringscope.analysis.why.check import explain_check
from ringscope.analysis.why.explanation import new_explanation
from ringscope.analysis.why.facts.clients import NoCopySent
from ringscope.analysis.why.facts.code import PeerWaits
from ringscope.analysis.why.facts.counterfactuals import CheckOtherwise
from ringscope.analysis.why.facts.incidents import PeersChanged
from ringscope.analysis.why.facts.membership import LastHeartbeat, LastNews, MemberDetected
from ringscope.analysis.why.facts.verdicts import CheckOutgrown, DefectFound
from ringscope.analysis.why.incident import WhyIncident
from ringscope.analysis.why.operation import WhyOperation
from ringscope.grading.submissions.current_grade import causes_of_check
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError

READ = "MAX_NNB: 10\nCRUD_TEST: READ\nTICKS: 320\n"
#: With seed 425, peers 5, 8 and 10 are the replicas of the key that is read at tick 150.
TWO_REPLICAS = ("AT 140 FAIL 8", "AT 144 FAIL 10")


def explained(check, lines=(), text=READ, until=320, is_final=False):
    inputs = RunInputs("read", text, 425, tuple(lines))
    return explain_check(inputs, check, until, is_final)


def roots(explanation):
    return [step.text for step in explanation.steps if step.part == "root"]


@pytest.mark.slow
def test_failed_check_blames_exactly_the_injected_actions_that_cost_the_points():
    found = explained("read.1", [*TWO_REPLICAS, "AT 155 CREATE tea green", "AT 160 FAIL 7"])
    assert roots(found) == [
        "You crashed peer 8 at tick 140 (AT 140 FAIL 8).",
        "You crashed peer 10 at tick 144 (AT 144 FAIL 10).",
    ]
    behind, otherwise = found.facts
    assert (behind.asked, behind.detail.replied, behind.detail.quorum) == ("read banut", (5,), 2)
    assert otherwise.lines == found.without == TWO_REPLICAS
    assert "got no reply from peers 8 and 10: they were down" in found.in_full()
    assert (found.tick, found.key, found.steps[-1].fact.lost) == (160, "banut", 3)
    assert [step.tick for step in found.steps] == sorted(step.tick for step in found.steps)
    assert found.steps[-1].tick == found.tick
    assert (
        found.steps[-1].text == "The check passes only if this read succeeds. That cost 3 points."
    )


def test_had_you_not_sentence_uses_the_past_participle():
    lines = ("AT 30 FAIL 3", "AT 40 FORGET 3")
    rerun = RunInputs("read", READ, 425, lines).rerun()
    explanation = new_explanation(rerun, "Why?", [CheckOtherwise(50, (), lines[1:], "read.1")], [])
    assert explanation.answer.startswith("If you had not given up on peer 3 at tick 40,")


@pytest.mark.slow
def test_injected_action_is_worded_with_you_and_a_scenario_line_is_quoted():
    click = "AT 140 FAIL REPLICAS 2 banut"
    found = explained("read.1", [click])
    assert roots(found)[0].startswith("You crashed peers 5 and 10, two replicas of banut, at")
    assert (
        "If you had not crashed 2 of the replicas of banut at tick 140, the check" in found.answer
    )
    both = RunInputs("read", READ + TWO_REPLICAS[0], 425, TWO_REPLICAS[1:])
    mixed = WhyOperation(101).answer(both.rerun())
    assert (
        "Without AT 140 FAIL 8, and if you had not crashed peer 10 at tick 144, the operation"
        in mixed.answer
    )


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(
    ("planted", "check", "mechanism"),
    [
        (1, "read.3.2", NoCopySent),
        (2, "read.2", PeerWaits),
        (3, "single.completeness", LastNews),
        (4, "single.accuracy", MemberDetected),
    ],
)
def test_failed_check_of_a_python_node_names_the_mechanism_and_the_defect(
    planted, check, mechanism
):
    run = simulated("graded", planted)
    found = explain_check(run.inputs, check, run.scenario.ticks, advise=causes_of_check)
    assert isinstance(found.facts[1], DefectFound)
    assert any(isinstance(step.fact, mechanism) for step in found.steps)
    assert not [*false_facts(found, run, Counter())]
    if found.key:
        assert any(isinstance(step.fact, PeersChanged) for step in found.steps)
        assert {*re.findall(r"key='(\w+)'", found.in_full())} == {found.key}


@pytest.mark.slow
def test_scenario_lines_can_be_root_causes_of_a_failed_check():
    found = explained("read.1", text=READ + "\n".join(TWO_REPLICAS))
    assert len(roots(found)) == 2


@pytest.mark.slow
def test_a_check_that_fails_without_added_actions_does_not_clear_the_tests_crashes():
    found = explained("read.3.2", text=f"{READ}T_CLEANUP: 100\n")
    assert "No fault" not in found.headline


def test_an_operation_that_confuses_the_grader_is_named():
    found = explained("read.2", ["AT 130 READ banut"])
    [root] = roots(found)
    assert root.startswith("A client sent an extra operation (AT 130 READ banut).")


@pytest.mark.slow
def test_injected_action_is_not_blamed_for_a_check_that_fails_anyway():
    found = explained("read.2", ["AT 120 CREATE tea green"], READ + "READ_QUORUM: 3\n")
    assert roots(found) == []
    assert "also fails without" in found.answer


@pytest.mark.slow
def test_cause_of_a_failed_check_is_unknown_if_the_scenario_has_too_many_lines():
    lines = "".join(f"AT {110 + n % 5} CREATE k{n} v\n" for n in range(50))
    found = explained("read.2", text=READ + "READ_QUORUM: 3\n" + lines)
    assert "The cause is not known" in found.answer


@pytest.mark.slow
def test_explanation_reports_a_passed_or_undecided_check():
    assert explained("read.1").question == "Why did “Read a key” pass?"
    assert explained("read.4", until=200).answer == "Not decided before tick 296."
    assert explained("read.4", until=200, is_final=True).question.endswith("fail?")


def test_error_for_an_unknown_check_lists_the_known_checks():
    with pytest.raises(QueryError, match=r"no check 'read\.9'; its checks are read\.1, read\.2"):
        explained("read.9")


def test_why_incident_explains_a_crash_and_the_end_of_a_fault():
    inputs = RunInputs("read", READ + "AT 20 DROP 0.1 UNTIL 30\n", 425)
    rerun = inputs.rerun()
    assert "Peers 2 and 10, two replicas of banut, crashed at" in repr(
        WhyIncident(225).answer(rerun)
    )
    assert (
        WhyIncident(30)
        .answer(rerun)
        .steps[0]
        .text.endswith("UNTIL 30). This fault ended at tick 30.")
    )
    with pytest.raises(QueryError, match="in tick 31"):
        WhyIncident(31).answer(rerun)


def test_second_crash_is_explained_as_more_than_the_accuracy_check_allows():
    text = "MAX_NNB: 10\nSINGLE_FAILURE: 1\nTICKS: 200\n"
    outgrown, otherwise = explained("single.accuracy", ["AT 140 FAIL 3"], text, 200).facts[:2]
    assert isinstance(outgrown, CheckOutgrown)
    assert otherwise.lines == ("AT 140 FAIL 3",)


def test_failed_accuracy_check_is_traced_to_the_heartbeats_of_the_removed_live_peer():
    text = "MAX_NNB: 10\nSINGLE_FAILURE: 1\nTICKS: 200\n"
    found = explained("single.accuracy", ["AT 140 PAUSE 3 UNTIL 180"], text, 200)
    assert not any(isinstance(fact, CheckOutgrown) for fact in found.facts)
    assert any(isinstance(step.fact, LastHeartbeat) for step in found.steps)
