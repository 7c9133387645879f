"""Why? names the repair that renewed an old value, and the operation that made it necessary."""

import pytest
from tests.analysis.why.fact_checks import check
from tests.analysis.why.observed import SimulatedRun
from tests.simulation.test_changes import load
from tests.simulation.test_specification import EXAMPLES

from ringscope.analysis.why.facts.store import CopyRepaired
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

UNASKED = "a new version, in a repair that no client asked for."
CASES = {
    "rules 10": (
        load("refused-create", rules=10),
        f"{UNASKED} Operation 2 (create tea, refused) had reserved the key. The repair "
        "overrode that reservation.",
    ),
    "beside a promise on the other side": (
        load("refused-before-delete", rules=10),
        f"{UNASKED} Operation 3 (create tea, refused) had reserved the key. The repair "
        "overrode that reservation.",
    ),
    "today": (
        parse_scenario(EXAMPLES[0], "limit"),
        f"{UNASKED} Operation 2 (create tea, refused) had reserved the key. The repair "
        "overrode that reservation.",
    ),
}


@pytest.mark.parametrize("violated", ["consistency", "durability"])
@pytest.mark.parametrize("case", CASES)
def test_violation_blames_the_repair_for_a_refused_create_and_not_a_read_repair(case, violated):
    (scenario, sentence), question = CASES[case], WhyProperty(violated)
    run = SimulatedRun(RunInputs.of(scenario))
    explanation = question.answer(run.inputs.rerun())
    assert sentence in repr(explanation)
    assert "read repair" not in explanation.in_full()
    texts = [step.text for step in explanation.steps]
    assert len(texts) == len(set(texts))
    [repair] = [step.fact for step in explanation.steps if isinstance(step.fact, CopyRepaired)]
    check(repair, run)


def test_read_repair_is_named_if_it_hides_a_write_that_was_never_stored():
    rerun = RunInputs.of(load("repair-from-fast-clock", rules=10)).rerun()
    explanation = repr(WhyProperty("durability").answer(rerun))
    assert "in a repair for operation 3 (read tea43)" in explanation


def test_a_second_query_round_is_explained_by_the_missing_promise():
    text = """MAX_NNB: 3
        TICKS: 40
        AT 20 CREATE tea hot VIA 1
        AT 22 CUT FROM 1 TO 2 UNTIL 26
        AT 26 FAIL 3
        AT 26 UPDATE tea cold VIA 1"""
    explanation = WhyOperation(2).answer(RunInputs.of(parse_scenario(text, "stale")).rerun())
    assert "too few replicas had reserved the key for this write" in explanation.in_full()
