"""Every statement of an explanation is a fact, and the events of its run confirm it."""

from collections import Counter
from typing import get_args

import msgspec
import pytest
from msgspec.structs import replace
from tests.analysis.why.fact_checks import check
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import NODES, check_facts, simulated
from tests.checking.history.runs import STALE_READ

from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.fact import Fact
from ringscope.analysis.why.facts.incidents import NoFaultYet
from ringscope.analysis.why.operation import WhyOperation
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario


def false_facts(kind, seed):
    return [false for some in check_facts(kind, seed, Counter()) for false in some]


def test_every_fact_class_is_in_the_any_fact_union_and_has_a_check():
    assert {*Fact.__subclasses__()} == {*get_args(AnyFact)} == {*check.registry} - {object}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "seed"),
    [
        ("course", 0),
        *(pytest.param("C++", n, marks=pytest.mark.posix("C++")) for n in range(2)),
        ("graded", 1),
        ("planted", 1),
        ("planted", 20),
        *(("store", n) for n in range(4)),
        *(("Python", n) for n in range(len(NODES))),
    ],
)
def test_no_answer_about_a_random_run_has_a_false_fact(kind, seed):
    assert false_facts(kind, seed) == []


def tally_of(run, transaction):
    return WhyOperation(transaction).answer(run.inputs.rerun()).facts[0]


@pytest.mark.slow
def test_a_reply_that_declines_a_repair_counts_in_the_tally():
    run = simulated("store", 52581)
    tally = tally_of(run, 9)
    assert (tally.round, tally.replied, tally.outcome) == ("query", (5,), "timeout")
    check(tally, run)


@pytest.mark.parametrize(("seed", "transactions"), [(50032, [3, 5, 9]), (50302, [4, 5, 6, 7])])
def test_success_before_any_confirmation_is_reported_as_lacking_a_quorum(seed, transactions):
    run = simulated("odd", seed)
    for tally in (tally_of(run, number) for number in transactions):
        assert (tally.round, tally.replied, tally.outcome) == ("write", (), "success")
        assert "had no quorum" in tally.text
        assert "in time" not in tally.text
        check(tally, run)
        with pytest.raises(AssertionError):
            check(replace(tally, replied=tally.peers[:1], quorum=2), run)


def test_fact_checks_reject_a_success_without_a_quorum_on_the_correct_store():
    run = SimulatedRun(
        RunInputs.of(parse_scenario("MAX_NNB: 3\nTICKS: 40\nAT 20 CREATE k a", "test"))
    )
    tally = tally_of(run, 1)
    check(tally, run)
    with pytest.raises(AssertionError):
        check(replace(tally, quorum=4), run)


def test_fact_checks_reject_a_wrong_tick_and_a_false_no_fault_statement():
    run = SimulatedRun(RunInputs.of(parse_scenario(STALE_READ, "test")))
    explanation = WhyOperation(3).answer(run.inputs.rerun())
    facts = [
        *explanation.facts,
        *(step.fact for step in explanation.steps if step.part != "missing"),
    ]
    for fact in (*(replace(fact, tick=fact.tick + 7) for fact in facts), NoFaultYet(30, ())):
        with pytest.raises(AssertionError):
            check(fact, run)


def test_explanation_survives_a_json_round_trip_with_its_facts():
    explanation = WhyOperation(3).answer(RunInputs.of(parse_scenario(STALE_READ, "test")).rerun())
    sent = msgspec.json.encode(explanation)
    assert msgspec.json.decode(sent)["facts"][0]["kind"] == "wrong-result"
    assert repr(msgspec.json.decode(sent, type=Explanation)) == repr(explanation)


def test_fact_checks_distinguish_two_equal_requests_if_either_is_rejected():
    text = "MAX_NNB: 4\nTICKS: 60\nAT 20 CREATE k a\nAT 31 DELETE k VIA 2\nAT 31 DELETE k VIA 3\n"
    run = SimulatedRun(RunInputs("test", text, 425, ("AT 30 FAIL 2",)))
    without = run.other(("AT 30 FAIL 2",))
    assert run.end_in(without, 2).coordinator == 3
    assert (without.end_in(run, 2), without.end_in(run, 3).coordinator) == (None, 3)
