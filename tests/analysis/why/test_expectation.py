"""*Why?* for an `EXPECT` line states what was expected and seen, and explains its subject."""

from collections import Counter
from pathlib import Path

import pytest
from tests.analysis.why.fact_checks import check
from tests.analysis.why.observed import SimulatedRun

from ringscope.analysis.runs.info import run_info
from ringscope.analysis.runs.saved_page import save_run
from ringscope.analysis.why.check import explain_check
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.facts.verdicts import MessagesByKind
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.with_node import node_code, parse_with_node
from ringscope.support.testcases import NODES_DIR

SOLUTION = Path(__file__).parents[2] / "peers/cpp/solution"
CONF = """MAX_NNB: 6
TICKS: 100
AT 30 CREATE tea black EXPECT success
AT 40 FAIL REPLICAS 2 tea
AT 41 READ tea EXPECT value black
AT 41 EXPECT key tea has 3 copies WITHIN 5
AT 41 EXPECT all list each other
AT 99 READ tea EXPECT success
EXPECT at most 5 store messages
POINTS: 5
"""


def why(check_id: str, text: str = CONF, until: int = 100) -> Explanation:
    return explain_check(RunInputs.of(parse_scenario(text, "mine")), check_id, until)


def kinds_in(explanation: Explanation) -> Counter[str]:
    facts = [*explanation.facts, *(step.fact for step in explanation.steps)]
    return Counter(type(fact).__name__ for fact in facts)


def test_failed_answer_states_expected_and_seen_and_then_the_cause_of_the_timeout() -> None:
    found = why("line-5")
    assert found.question == "Why did line 5 (AT 41 READ tea EXPECT value black) fail?"
    assert found.headline.startswith(
        "Expected: value black. Seen at tick 51: The read of “tea” timed out."
    )
    assert (found.tick, found.transaction) == (51, 2)
    assert found.without == ("AT 40 FAIL REPLICAS 2 tea",)


@pytest.mark.parametrize(
    ("check_id", "ending", "kind"),
    [
        ("mine.line-3", "pass?", "ClientGot"),
        ("line-6", "fail?", "CopiesNow"),
        ("line-7", "fail?", "ListState"),
        ("line-8", "not decided?", "RoundTally"),
    ],
)
def test_expectation_is_explained_by_its_subject_with_true_facts(
    check_id: str, ending: str, kind: str
) -> None:
    found = why(check_id)
    assert found.question.endswith(ending)
    assert kinds_in(found)[kind]
    run = SimulatedRun(RunInputs.of(parse_scenario(CONF, "mine")))
    for fact in found.facts:
        check(fact, run)


@pytest.mark.parametrize(
    ("lines", "kind"),
    [
        ("AT 30 FAIL 3\nAT 30 EXPECT peer 3 removed by all WITHIN 50", "MemberDetected"),
        ("AT 30 FAIL 3\nAT 30 EXPECT peer 3 suspected by any WITHIN 50", "MemberDetected"),
        ("AT 30 FAIL 3\nAT 31 EXPECT peer 3 removed by all", "ListState"),
        ("AT 30 PAUSE 3\nEXPECT property accuracy holds", "PropertyViolated"),
        ("AT 30 FAIL 3\nEXPECT members 6", "PeersChanged"),
    ],
)
def test_expectation_about_members_shows_the_removal_or_its_absence(lines: str, kind: str) -> None:
    assert kinds_in(why("line-4", f"MAX_NNB: 6\nTICKS: 100\n{lines}\n"))[kind]


def test_counts_by_kind_add_up_to_the_messages_that_were_seen() -> None:
    text = f"{CONF}AT 0 DUPLICATE 0.5\nAT 0 DROP 0.1\n"
    judged, counted = why("line-9", text).facts
    assert isinstance(counted, MessagesByKind)
    assert f"have sent {sum(counted.counts.values())} store messages" in judged.text
    check(counted, SimulatedRun(RunInputs.of(parse_scenario(text, "mine"))))


def test_pending_expectation_reports_nothing_as_seen() -> None:
    found = why("line-5", until=45)
    assert found.headline == "Expected: value black. There is no result after tick 44 yet."


@pytest.mark.parametrize("check_id", ["line-4", "other.line-5"])
def test_unknown_check_is_refused_with_the_lines_that_have_one(check_id: str) -> None:
    with pytest.raises(QueryError, match="its checks are line-3, line-5, line-6, "):
        why(check_id)


@pytest.mark.slow
@pytest.mark.parametrize(
    "node", [NODES_DIR / "store.py", pytest.param(SOLUTION, marks=pytest.mark.posix("C++"))]
)
def test_expectations_of_a_users_store_are_explained(node: Path) -> None:
    text = CONF.replace("AT 30", "AT 60").replace("AT 4", "AT 7")  # C++ starts its store late.
    inputs = RunInputs.of(parse_with_node(text, "mine", "mine.conf", node_code(node)))
    read, copies, budget = (explain_check(inputs, f"line-{line}", 100) for line in (5, 6, 9))
    assert read.transaction == 2
    assert read.steps
    assert kinds_in(copies)["CopiesNow"]
    assert kinds_in(budget)["MessagesByKind"]


@pytest.mark.slow
def test_saved_page_has_the_explanation_of_each_expectation() -> None:
    inputs = RunInputs.of(parse_scenario(CONF, "mine"))
    saved = save_run(inputs, run_info(inputs, "run", inputs.ticks, "finished"))
    for line in 3, 5, 6, 7, 8, 9:
        assert saved.why[f"check=line-{line}"].headline == why(f"line-{line}").headline
