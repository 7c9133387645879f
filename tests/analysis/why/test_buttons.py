"""Whatever a fault button costs in a course's scenario, *Why?* names click and mechanism."""

import random
from pathlib import Path

import pytest
from tests.analysis.why.fact_checks import check, check_headline
from tests.analysis.why.observed import SimulatedRun

from ringscope.analysis.why.check import explain_check
from ringscope.analysis.why.explanation import SCREEN_WORDS, words_in
from ringscope.analysis.why.facts.verdicts import CheckJudged, CheckOutgrown
from ringscope.simulation.inputs import RunInputs

COURSE = [
    "singlefailure",
    "multifailure",
    "msgdropsinglefailure",
    "create",
    "delete",
    "read",
    "update",
]
#: The line of each button on the page, and how a headline begins that blames it.
BUTTONS = {
    "FAIL {}": "You crashed ",
    "PARTITION HALVES": "You split the network, so ",
    "DROP 0.3": "You let messages get lost, so ",
    "PAUSE {}": "You paused peer {}, so ",
    "CUT BETWEEN {} AND OTHERS": "You cut off peer {}, so ",
    "LEAVE {}": "You shut down ",
}
TICKS = ((10, 100), (100, 150), (150, 290))


def course_run(name, *lines):
    text = (Path(__file__).parents[3] / "testcases" / f"{name}.conf").read_text()
    return RunInputs(name, text, 425, lines)


def lost_checks(simulated):
    inputs, lost = (
        simulated.inputs,
        [result.id for result in simulated.checks.values() if not result.passed],
    )
    return [explain_check(inputs, check_id, inputs.ticks) for check_id in lost]


def names_a_mechanism(explanation):
    first = explanation.facts[0]
    return first.how if isinstance(first, CheckOutgrown) else not isinstance(first, CheckJudged)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["singlefailure", "msgdropsinglefailure", "create", "read"])
def test_lost_check_names_the_clicked_fault_button_and_the_mechanism(name):
    """Each button is clicked in each scenario, and from one to the next in another of `TICKS`."""
    draw, explained = random.Random(f"{name} 0"), 0
    assert (
        lost_checks(SimulatedRun(course_run(name))) == []
    )  # which proves that the click is the cause
    for turn, (button, deed) in enumerate(BUTTONS.items(), COURSE.index(name)):
        peer = draw.randint(1, 10)
        line = f"AT {draw.randrange(*TICKS[turn % len(TICKS)])} {button.format(peer)}"
        simulated = SimulatedRun(course_run(name, line))
        for explanation in lost_checks(simulated):
            explained += 1
            assert explanation.without == (line,)
            assert explanation.headline.startswith(deed.format(peer)), (line, explanation.headline)
            assert names_a_mechanism(explanation), (line, explanation.question)
            check(explanation.facts[0], simulated)
            check_headline(explanation, simulated)
            assert len(explanation.headline.split()) <= 28, explanation.headline
            assert words_in(repr(explanation)) <= SCREEN_WORDS + 10
    assert explained


@pytest.mark.slow
def test_read_that_should_fail_in_a_partition_is_explained_by_the_new_replica():
    inputs = course_run("read", "AT 158 PARTITION HALVES")
    explanation = explain_check(inputs, "read.3.1", 320)
    assert explanation.headline == (
        "You split the network, so peer 6 took over the key, and the read still had a quorum, "
        "although the test requires it to fail."
    )
    assert "tick  183  Peer 6 stored 'value96' for key banut." in repr(explanation)
    assert explanation.steps[-1].text.startswith(
        "The read succeeded, but the test requires it to fail."
    )


@pytest.mark.slow
def test_headline_says_it_takes_both_only_if_both_crashes_are_needed():
    def headline(*lines):
        return explain_check(course_run("read", *lines), "read.1", 200).headline

    assert headline("AT 140 FAIL 8", "AT 144 FAIL 10") == (
        "You crashed peers 8 and 10 (the problem needs both causes), so the check failed. The "
        "read got 1 answer and needed 2."
    )
    assert "the problem needs" not in headline("AT 140 FAIL 8", "AT 142 FAIL 5", "AT 144 FAIL 10")
