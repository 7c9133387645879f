"""An explanation begins with one short sentence, cause first, and its print fits a screen."""

import re
import shutil
from collections import Counter

import pytest
from click.testing import CliRunner
from msgspec.structs import replace
from tests.analysis.why.fact_checks import check_headline
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import SOLUTION, edited_node, false_facts

from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import SCREEN_WORDS, words_in
from ringscope.analysis.why.facts.code import ReplicasLogged
from ringscope.analysis.why.facts.headline import Headline
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.cli import main
from ringscope.events import OperationEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.with_node import node_code, parse_with_node

needs_cpp = pytest.mark.posix("C++")
TEN = "MAX_NNB: 10\nTICKS: 120\n"
COFFEE = f"{TEN}AT 50 CREATE coffee black\n"


def explain(text, query, *clicks):
    return query.answer(RunInputs("test", text, 425, clicks).rerun())


@pytest.mark.parametrize(
    ("text", "query", "headline"),
    [
        (
            f"{COFFEE}AT 60 DELETE coffee\nAT 70 READ coffee",
            WhyOperation(3),
            "Operation 2 deleted coffee at tick 63, so the read found nothing.",
        ),
        (
            f"{TEN}AT 70 READ tea",
            WhyOperation(1),
            "The read found nothing. No client had ever written key tea.",
        ),
        (
            f"{COFFEE}AT 69 FAIL REPLICAS 2 coffee\nAT 70 READ coffee",
            WhyOperation(2),
            "Peers 6 and 9 crashed, so the read got 1 answer and needed 2.",
        ),
        (
            f"{TEN}AT 40 PAUSE 3 UNTIL 90",
            WhyProperty("accuracy"),
            "The scenario paused peer 3, so peer",
        ),
        (
            f"{TEN}AT 40 CREATE k v\nAT 45 PARTITION 1-5 UNTIL 119\nAT 90 DELETE k VIA 6\n"
            "AT 100 READ k VIA 1",
            WhyOperation(3),
            "The scenario split the network, so peer 1 wrongly answered “read k” with 'v' after a "
            "confirmed delete.",
        ),
    ],
)
def test_headline_starts_with_the_cause(text, query, headline):
    explanation = explain(text, query)
    assert explanation.headline.startswith(headline)
    check_headline(explanation, SimulatedRun(RunInputs("test", text, 425)))


def checked(text, query, code=None):
    """Return an explanation, after checking its headline and all its facts."""
    scenario = parse_with_node(text, "test", "test", code) if code else parse_scenario(text, "test")
    run = SimulatedRun(RunInputs.of(scenario))
    explanation = query.answer(run.inputs.rerun())
    assert list(false_facts(explanation, run, Counter())) == []
    return explanation


def test_no_replica_is_said_to_miss_a_write_that_all_replicas_had():
    text = f"{COFFEE}AT 60 FAIL REPLICAS 3 coffee\nAT 110 READ coffee"
    explanation = checked(text, WhyOperation(2))
    assert explanation.headline.startswith("Peers 1, 6 and 9 crashed, so peer ")
    assert "missed" not in explanation.in_full()


def test_count_that_reaches_the_quorum_has_no_cause():
    # The read is slow without peer 1 and with an old copy on peer 6, but it succeeds either way.
    text = f"{COFFEE}AT 60 CUT FROM 2 TO 6 UNTIL 67\nAT 60 UPDATE coffee white VIA 2\n"
    explanation = checked(f"{text}AT 66 FAIL 1\nAT 67 READ coffee VIA 2", WhyOperation(3))
    assert explanation.without
    assert explanation.headline == "The read got 2 confirmations and needed 2, and it succeeded."


def test_exception_stands_beside_the_effect_because_no_run_can_leave_it_out():
    code = edited_node(
        "store.py", "def on_request(", "def on_request(self, *_, **__): 1 / 0\n    def unused("
    )
    explanation = checked(f"{TEN}AT 50 CREATE coffee black VIA 2", WhyOperation(1), code)
    assert explanation.headline.startswith("The create got no answer in time. Peers ")


def edited_solution(tmp_path, old, new):
    folder = shutil.copytree(SOLUTION, tmp_path / "store")
    source = (folder / "MP2Node.cpp").read_text("utf-8")
    assert old in source
    (folder / "MP2Node.cpp").write_text(source.replace(old, new), "utf-8")
    return node_code(folder)


@needs_cpp
@pytest.mark.slow
def test_late_failure_of_cpp_is_named_and_the_right_count_gets_no_cause(tmp_path):
    code = edited_solution(tmp_path, "TIMEOUT = 10", "TIMEOUT = 14")
    text = "MAX_NNB: 10\nTICKS: 200\nAT 100 CREATE a one\n"
    text += "AT 150 FAIL REPLICAS 2 a\nAT 152 READ a VIA 2"
    explanation = checked(text, WhyOperation(2), code)
    assert explanation.headline == "Peers 5 and 7 crashed, so the read got no answer in time."
    assert "The code reported a failure at tick 16" in repr(explanation)


@pytest.mark.parametrize(("agreed", "is_named"), [([1], False), ([1, 5], True)])
def test_quorum_that_has_logged_success_stands_beside_the_missing_answer(agreed, is_named):
    logged = ReplicasLogged(133, (10,), 2, "pen", agreed, (), (), (4,), quorum=2)
    ended = OperationEnded(133, 2, "delete", "pen", None, 10, "timeout", 0, 0)
    text = Headline([logged], [], [], {}, ended=ended).text
    assert ("quorum of the replicas (peers 1 and 5)" in text) == is_named


@needs_cpp
@pytest.mark.slow
def test_cpp_whose_message_is_too_large_is_not_said_to_send_nothing(tmp_path):
    code = edited_solution(tmp_path, '"::" + second)', '"::" + second + string(5000, 32))')
    text = "MAX_NNB: 5\nTICKS: 120\nAT 101 CREATE a one VIA 1\nAT 102 CREATE b two VIA 1"
    shown = checked(text, WhyOperation(2), code).in_full()
    assert re.search("tried to send 3 messages of up to 5,0.. bytes, which the course's", shown)
    assert "sent nothing" not in shown


@pytest.mark.parametrize(
    "headline",
    [
        "The scenario paused peer 2, so the read got 1 answer and needed 2.",
        "Peers 6 and 9 crashed, so the read got 2 answers and needed 2.",
        "Peers 6 and 9 crashed, so a replica missed a write.",
        "Peers 3 and 9 crashed, so the read got 1 answer and needed 2.",
    ],
)
def test_check_rejects_a_false_or_unknown_headline(headline):
    pause = "AT 20 PAUSE 2 UNTIL 22"
    text = f"{COFFEE}{pause}\nAT 69 FAIL REPLICAS 2 coffee\nAT 70 READ coffee"
    explanation = replace(explain(text, WhyOperation(2)), headline=headline)
    if "paused" in headline:
        explanation = replace(explanation, without=(pause,))
    with pytest.raises(AssertionError):
        check_headline(explanation, SimulatedRun(RunInputs("test", text, 425)))


@pytest.mark.parametrize(
    ("verb", "did"), [("suspect", "suspected it after 11"), ("remove", "removed it after 21")]
)
def test_detection_headline_gives_the_silent_ticks_and_names_the_member_once(verb, did):
    found = explain(TEN, WhyDetection(verb, 1, 3), "AT 40 FAIL 3")
    assert found.headline == f"You crashed peer 3, so peer 1 {did} ticks without a new heartbeat."


def test_long_explanation_prints_root_causes_effect_and_fix_and_counts_the_rest():
    crashes = "".join(f"AT 60 FAIL {peer}\n" for peer in range(1, 6))
    text = f"MAX_NNB: 5\nTICKS: 160\nAT 40 CREATE k v\n{crashes}"
    text += "".join(f"AT 80 RESTART {peer} KEEP\n" for peer in (1, 2, 3)) + "AT 130 READ k\n"
    found = explain(text, WhyOperation(2))
    *shown, rest = repr(found).splitlines()
    assert words_in(" ".join(shown)) <= SCREEN_WORDS < words_in(found.in_full())
    assert {step.line for step in found.steps if step.part in ("root", "effect")} <= {*shown}
    assert found.notes[-1] in shown
    assert rest.startswith(
        f"(to see {len(found.steps) + len(found.notes) + 2 - len(shown)} more line"
    )


@pytest.mark.slow
def test_why_command_prints_the_proof_and_the_messages_only_with_full():
    def printed(*more):
        return CliRunner().invoke(main, ["why", "read", "--operation", "103", *more]).output

    for rest in ("Without AT 225 FAIL REPLICAS 2 banut, the operation would", "[message"):
        assert rest in printed("--full")
        assert rest not in printed()


@pytest.mark.parametrize(
    ("lines", "steps"),
    [
        (
            "AT 12 LEAVE 1\nAT 12 CREATE k a VIA 2\nAT 13 DELETE k VIA 2\nAT 13 JOIN 1\n"
            "AT 16 READ k VIA 2",
            ["Peer 2 ran delete(key='k')"],
        ),
        (
            "AT 12 CREATE k a VIA 2\nAT 15 CUT FROM 3 TO 1 UNTIL 16\nAT 15 DELETE k VIA 3\n"
            "AT 18 LEAVE 2\nAT 25 READ k VIA 3",
            ["Peer 3 ran delete(key='k')", "was cut off (AT 15 CUT FROM 3 TO 1 UNTIL 16)"],
        ),
    ],
)
def test_short_form_shows_the_request_that_the_cause_has_disturbed(lines, steps):
    code = edited_node("store.py", "", "")
    explanation = checked(f"MAX_NNB: 3\nTICKS: 30\n{lines}", WhyProperty("consistency"), code)
    assert explanation.without
    assert [step for step in steps if step not in repr(explanation)] == []
