"""Why an answer was wrong."""

import re

import pytest
from tests.analysis.why.answer_checker import root_lines
from tests.checking.history.runs import STALE_READ, run_of

from ringscope.analysis.why.operation import WhyOperation, explain_each
from ringscope.analysis.why.store.key_messages import KeyMessages
from ringscope.analysis.why.violation import WhyProperty


def test_a_stale_read_is_followed_back_to_the_fault() -> None:
    explanation = WhyOperation(3).answer(run_of(f"{STALE_READ}AT 5 SKEW 4 BY 2\n"))
    assert (
        explanation.question
        == "Why did operation 3 (read coffee through peer 3) get a wrong answer?"
    )
    assert explanation.answer.startswith(
        "Peer 3 answered “read coffee” with 'old' at tick 29. This answer is wrong: 'new' had "
        "been confirmed at tick 26. Without "
    )
    assert {step.text for step in explanation.steps} >= {
        "Operation 2 wrote 'new' to peers 3 and 4.",
        "Peer 3 did not send 'new' to peer 2. According to its member list, the key belonged to "
        "peers 1, 3 and 4.",
        "Peer 1 missed 'new': the message was cut off (AT 22 CUT FROM 3 TO 1 UNTIL 25).",
        "Peer 2 copied 'old' from peer 1 at tick 26.",
    }
    assert root_lines(explanation) == {
        "AT 16 LEAVE 2",
        "AT 22 CUT FROM 3 TO 1 UNTIL 25",
        "AT 22 JOIN 2",
    }
    [[transfer]] = [step.messages for step in explanation.steps if "copied" in step.text]
    assert (transfer.source, transfer.target) == (1, 2)


def test_exactly_the_inconsistent_answers_are_labelled_wrong() -> None:
    split = "MAX_NNB: 6\nTICKS: 150\nAT 20 CREATE tea hot\nAT 30 PARTITION 1-3 | 4-6\n"
    reads = "AT 120 READ tea VIA 6\nAT 125 READ tea VIA 1\nAT 130 READ tea VIA 5\n"
    rerun = run_of(f"{split}AT 110 UPDATE tea cold VIA 1\n{reads}")
    answers = {number: WhyOperation(number).answer(rerun) for number in range(1, 6)}
    assert [
        number for number, explanation in answers.items() if "wrong" in explanation.question
    ] == [3, 5]
    assert root_lines(answers[5]) == {"AT 30 PARTITION 1-3 | 4-6"}


def test_stale_read_is_explained_by_quorums_that_need_not_overlap() -> None:
    text = "MAX_NNB: 3\nTICKS: 60\nREAD_QUORUM: 1\nAT 20 CREATE tea hot\nAT 30 PARTITION 3\n"
    rerun = run_of(f"{text}AT 30 UPDATE tea cold VIA 1\nAT 36 READ tea VIA 3\n")
    assert (
        "The quorum sizes are 2 and 1. Two such quorums do not always have a replica in common."
    ) in repr(WhyOperation(3).answer(rerun))


def test_explanation_shows_that_a_buggy_store_decided_without_replies() -> None:
    text = "MAX_NNB: 3\nTICKS: 60\nSTORE: CASE-1\nAT 20 CREATE tea hot\nAT 30 DELETE tea\n"
    explanation = WhyOperation(3).answer(run_of(f"{text}AT 40 UPDATE tea cold VIA 1\n"))
    assert "Peer 1 decided the outcome with only 0 of the 2 replies that it needed." in repr(
        explanation
    )


ALONE_WITH_A_NEWCOMER = {
    "behind a partition": (
        "AT 50 PARTITION 2-4\nAT 100 UPDATE tea cold VIA 2\n",
        "Only peers 2, 3 and 4 had 'cold'. But peer 1 had continued without peers 2, 3 and 4. "
        "The store does not",
    ),
    "while all holders are down": (
        "AT 60 FAIL 2\nAT 60 FAIL 3\nAT 60 FAIL 4\n",
        "Only peers 2, 3 and 4 had 'hot' on their disks. But peer 1 had continued without peers "
        "2, 3 and 4.",
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", ALONE_WITH_A_NEWCOMER)
def test_wrong_answer_is_explained_by_a_lone_peer_that_continued_with_a_new_peer(case: str) -> None:
    lines, note = ALONE_WITH_A_NEWCOMER[case]
    head = "MAX_NNB: 4\nTICKS: 220\nAT 30 CREATE tea hot\n"
    rerun = run_of(f"{head}{lines}AT 120 JOIN 5\nAT 200 READ tea VIA 1\n")
    for question in WhyOperation(2 + lines.count("UPDATE")), WhyProperty("consistency"):
        explanation = question.answer(rerun)
        assert explanation.notes[0].startswith(note)
        steps = " ".join(step.text for step in explanation.steps)
        assert re.findall(r"did not send '\w+' to (peers? [^.]+)", steps) == ["peer 1"]


def test_explanation_does_not_report_a_listed_copy_holder_as_abandoned() -> None:
    assert "continued without" not in repr(WhyOperation(3).answer(run_of(STALE_READ)))


@pytest.mark.slow
def test_wrong_answers_share_one_rerun_and_are_explained_as_if_alone(monkeypatch) -> None:
    text = (
        "MAX_NNB: 6\nTICKS: 150\nAT 20 LOAD KEYS 8\nAT 40 PARTITION 1-3 | 4-6\n"
        "AT 45 SLOW 2 EVERY 4\n"
    )
    transactions = range(60, 115)
    reruns = []
    trace = KeyMessages._trace
    monkeypatch.setattr(KeyMessages, "_trace", lambda *call: reruns.append(trace(*call)))
    together = list(explain_each(run_of(text), transactions))
    wrong = [explanation for explanation in together if "wrong" in explanation.question]
    assert (len(wrong) > 3, len(reruns)) == (True, 1)
    for explanation in wrong[:4]:
        assert explanation.steps == WhyOperation(explanation.transaction).answer(run_of(text)).steps
