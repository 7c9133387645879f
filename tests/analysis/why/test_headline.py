"""An explanation begins with one short sentence, cause first, and its print fits a screen."""

import pytest
from click.testing import CliRunner

from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import SCREEN_WORDS, words_in
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.cli import main
from ringscope.simulation.inputs import RunInputs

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
    assert explain(text, query).headline.startswith(headline)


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
