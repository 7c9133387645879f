"""Why peers were suspected and removed."""

import pytest
from tests.checking.history.runs import events_of, root_text, run_of

from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.facts.membership import DetectionVerb
from ringscope.events import MembersRemoved, MembersSuspected
from ringscope.simulation.rerun import QueryError, Rerun

SIX = "MAX_NNB: 6\nTICKS: 130\nSTARTS_PER_TICK: 6\n"


def explain(
    lines: str, verb: DetectionVerb = "suspect", observer: int = 1, member: int = 3
) -> Explanation:
    return WhyDetection(verb, observer, member).answer(run_of(SIX + lines))


def roots(explanation: Explanation) -> list[str]:
    return [step.text for step in explanation.steps if step.part == "root"]


def first_of(rerun: Rerun, kind: type) -> tuple[int, int, int]:
    """The tick, observer and member of the first fact of this kind."""
    event = next(event for event in events_of(rerun) if isinstance(event, kind))
    assert isinstance(event, MembersSuspected | MembersRemoved)
    return event.tick, int(event.observers[0]), int(event.members[0])


def test_suspicion_is_explained_by_the_crash_and_the_number_of_silent_ticks() -> None:
    explanation = explain("AT 40 FAIL 3\n")
    assert roots(explanation) == ["Peer 3 crashed at tick 40 (AT 40 FAIL 3)."]
    assert "was correct." in explanation.answer
    assert "because of AT 40 FAIL 3." in explanation.answer
    effect = explanation.steps[-1]
    assert effect.part == "effect"
    assert effect.text == (
        f"Peer 1 suspected peer 3 after {effect.tick} - {effect.tick - 11} = 11 ticks without a "
        "newer heartbeat. That is longer than T_fail = 10."
    )


def test_steps_are_in_order_of_time_and_refer_to_messages() -> None:
    explanation = explain("AT 40 FAIL 3\n", "remove")
    ticks = [step.tick for step in explanation.steps]
    assert ticks == sorted(ticks)
    [carried] = [step.messages for step in explanation.steps if step.messages]
    assert carried[0].source == 3
    assert carried[-1].target == 1
    assert [step.text for step in explanation.steps if "Peer 1 suspected peer 3 after" in step.text]


def test_the_last_detection_before_a_tick_is_explained() -> None:
    lines = SIX + "AT 40 PAUSE 3 UNTIL 55\nAT 80 FAIL 3\n"
    rerun = run_of(lines)
    first = WhyDetection("suspect", 1, 3, before=70).answer(rerun)
    last = WhyDetection("suspect", 1, 3).answer(rerun)
    assert first.steps[-1].tick < 70 < last.steps[-1].tick
    assert "was wrong: peer" in first.answer
    assert "was correct." in last.answer


def test_a_goodbye_explains_a_removal() -> None:
    explanation = explain("AT 40 LEAVE 3\n", "remove")
    assert roots(explanation) == ["Peer 3 began to leave at tick 40 (AT 40 LEAVE 3)."]
    assert "goodbye" in explanation.answer
    assert explanation.steps[-1].tick == 41


def test_an_earlier_crash_does_not_explain_the_removal_of_a_peer_that_left() -> None:
    explanation = explain("AT 30 FAIL 3\nAT 60 RESTART 3\nAT 90 LEAVE 3\n", "remove")
    assert roots(explanation) == ["Peer 3 began to leave at tick 90 (AT 90 LEAVE 3)."]


def test_a_fault_before_the_crash_is_the_root_cause() -> None:
    explanation = explain("AT 40 PARTITION 1,2 | 3-6 UNTIL 90\nAT 48 FAIL 3\n")
    assert roots(explanation) == [root_text("AT 40 PARTITION 1,2 | 3-6 UNTIL 90")]
    assert explanation.answer.endswith(
        "The suspicion was correct anyway: peer 3 crashed at tick 48 (AT 48 FAIL 3)."
    )


def test_suspected_peer_gets_no_gossip_and_suspects_the_others() -> None:
    """All others suspect a peer that cannot reach them, and then send it no gossip."""
    line = "AT 40 CUT FROM 3 TO OTHERS UNTIL 120"
    explanation = explain(f"{line}\n", observer=3, member=1)
    assert "was wrong: peer" in explanation.answer
    assert "These peers sent no gossip to" in repr(explanation)
    assert roots(explanation) == [root_text(line)]


def test_a_partition_explains_missing_heartbeats() -> None:
    explanation = explain("AT 40 PARTITION 1-2 | 3-6 UNTIL 90\n")
    line = "AT 40 PARTITION 1,2 | 3-6 UNTIL 90"
    assert roots(explanation) == [root_text(line)]
    [missing] = [step for step in explanation.steps if step.part == "missing"]
    assert missing.text.endswith(
        f"all {len(missing.messages)} messages were cut off (AT 40 PARTITION 1,2 | 3-6 UNTIL 90)."
    )
    assert "was wrong: peer" in explanation.answer


@pytest.mark.slow
@pytest.mark.parametrize(
    "line",
    [
        "PAUSE 3 UNTIL 80",
        "CUT FROM 3 TO OTHERS UNTIL 90",
        "FLAP 3 DOWN 40 UP 5 UNTIL 90",
        "CLOG FROM 3 TO OTHERS UNTIL 90",
        "DELAY 30 FROM 3 TO OTHERS UNTIL 90",
        "DROP 1 FROM 3 TO OTHERS UNTIL 90",
    ],
)
def test_every_fault_that_silences_a_peer_is_found(line: str) -> None:
    explanation = explain(f"AT 40 {line}\n")
    assert "was wrong: peer" in explanation.answer
    assert root_text(f"AT 40 {line}") in roots(explanation)
    assert line in explanation.answer


def test_two_faults_with_the_same_verb_and_tick_are_distinguished() -> None:
    links, all_ = "AT 40 DROP 1 FROM 3 TO OTHERS UNTIL 90", "AT 40 DROP 0.9 UNTIL 60"
    explanation = explain(f"{links}\n{all_}\nAT 100 CUT FROM 3 TO OTHERS UNTIL 125\n")
    assert roots(explanation) == [root_text("AT 100 CUT FROM 3 TO OTHERS UNTIL 125")]
    first = WhyDetection("suspect", 1, 3).answer(run_of(f"{SIX}{links}\n{all_}\n"))
    assert roots(first) == [root_text(links)]


def test_a_crash_before_a_restart_is_a_root_cause() -> None:
    cut = "AT 50 CUT BETWEEN 3 AND OTHERS UNTIL 90"
    explanation = explain(f"AT 40 FAIL 3\nAT 50 RESTART 3\n{cut}\n")
    assert roots(explanation) == [
        "Peer 3 crashed at tick 40 (AT 40 FAIL 3).",
        root_text(cut),
    ]
    assert "up again since tick 50" in explanation.answer


def test_churn_is_named_if_it_crashed_the_member() -> None:
    rerun = run_of(SIX + "AT 40 CHURN EVERY 60\n")
    tick, observer, member = first_of(rerun, MembersSuspected)
    explanation = WhyDetection("suspect", observer, member, tick + 1).answer(rerun)
    assert roots(explanation) == [f"Peer {member} crashed at tick 40 (AT 40 CHURN EVERY 60)."]


def test_a_network_fault_is_not_named_as_the_cause_of_a_crash() -> None:
    cuts = "AT 30 CUT FROM 4 TO 5 UNTIL 60\nAT 40 CUT FROM 5 TO 4 UNTIL 60\n"
    rerun = run_of(f"{SIX}{cuts}AT 40 CHURN EVERY 60\n")
    tick, observer, member = first_of(rerun, MembersSuspected)
    explanation = WhyDetection("suspect", observer, member, tick + 1).answer(rerun)
    assert roots(explanation) == [f"Peer {member} crashed at tick 40 (AT 40 CHURN EVERY 60)."]


def test_a_suspicion_without_a_fault_is_explained_by_chance() -> None:
    """With a fan-out of 1 a peer may get no gossip for a while."""
    for seed in range(200):
        rerun = run_of("MAX_NNB: 10\nTICKS: 200\nSTARTS_PER_TICK: 10\nFANOUT: 1\n", seed)
        try:
            tick, observer, member = first_of(rerun, MembersSuspected)
        except StopIteration:
            continue
        explanation = WhyDetection("suspect", observer, member, tick + 1).answer(rerun)
        assert "was wrong: peer" in explanation.answer
        assert "(FANOUT: 1)" in repr(explanation)
        return
    pytest.fail("there was no such suspicion in 200 runs")


def test_suspected_observer_gets_no_heartbeats_of_third_peers() -> None:
    explanation = explain("AT 40 CUT FROM 1 TO OTHERS UNTIL 110\n", "suspect", observer=1, member=3)
    assert "suspected peer 1 or did not have it in their member lists" in repr(explanation)
    assert root_text("AT 40 CUT FROM 1 TO OTHERS UNTIL 110") in roots(explanation)


@pytest.mark.parametrize(
    ("observer", "member", "complaint"),
    [
        (1, 3, "peer 1 did not suspect peer 3 before tick 130"),
        (1, 9, "there is no peer 9; peers are numbered from 1 to 6"),
        (9, 1, "there is no peer 9"),
        (2, 2, "a peer never suspects itself"),
    ],
)
def test_a_detection_that_never_happened_is_an_error(
    observer: int, member: int, complaint: str
) -> None:
    with pytest.raises(QueryError, match=complaint):
        explain("", "suspect", observer, member)
