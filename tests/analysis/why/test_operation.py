"""Why operations ended as they did."""

from dataclasses import replace
from itertools import count

import pytest
from tests.checking.history.runs import root_text, run_of

import ringscope as rs
from ringscope.analysis.why import operation
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.facts.counterfactuals import WithMoreTime
from ringscope.analysis.why.facts.store import RoundTally, WriteState
from ringscope.analysis.why.operation import WhyOperation
from ringscope.checking.history.message_tracker import parse_id
from ringscope.peers.ring import Ring
from ringscope.simulation.rerun import QueryError
from ringscope.simulation.scenario import load_scenario, shipped

SIX = "MAX_NNB: 6\nTICKS: 130\nSTARTS_PER_TICK: 6\n"
#: The replicas of "tea" when all peers are up, primary first, and the other peers.
TEA = Ring(range(1, 7), 3).replicas("tea")
REST = [peer for peer in range(1, 7) if peer not in TEA]


def explain(lines: str, transaction: int, until: int | None = None) -> Explanation:
    return WhyOperation(transaction).answer(run_of(SIX + lines, until=until))


def roots(explanation: Explanation) -> list[str]:
    return [step.text for step in explanation.steps if step.part == "root"]


def missing(explanation: Explanation) -> list[str]:
    return [step.text for step in explanation.steps if step.part == "missing"]


def test_write_is_explained_by_its_query_round_and_write_round() -> None:
    explanation = explain(f"AT 30 CREATE tea hot VIA {REST[0]}\n", 1)
    assert explanation.question.endswith("succeed?")
    assert explanation.answer == (
        "In the write round, all 3 replicas confirmed the new copy, and the quorum is 2. The "
        "operation succeeded at tick 34."
    )
    assert [(step.tick, step.text.split(":")[0]) for step in explanation.steps] == [
        (
            30,
            f"A client asked peer {REST[0]} to create key tea. In the query round, peer {REST[0]} "
            "asked the replicas (peers 4, 5 and 2) for their copies. The quorum is 2.",
        ),
        (31, "Peers 4, 5 and 2 replied"),
        (32, "Write round"),
        (33, "Peers 4, 5 and 2 confirmed the copy."),
        (34, "The client was told that the operation had succeeded."),
    ]
    assert [len(step.messages) for step in explanation.steps] == [3, 3, 3, 3, 0]
    assert [step.part for step in explanation.steps] == [
        "root",
        "cause",
        "cause",
        "cause",
        "effect",
    ]


def test_a_read_has_one_round_if_the_copies_are_equal() -> None:
    explanation = explain("AT 30 CREATE tea hot\nAT 40 READ tea\n", 2)
    assert explanation.answer == (
        "All 3 replicas replied with the same copy, and the quorum is 2. The operation "
        "succeeded at tick 42."
    )


def test_a_read_has_a_write_round_if_the_copies_differ() -> None:
    via, (first, second, third) = REST[0], TEA
    missed = f"AT 35 CUT FROM {via} TO {third} UNTIL 42\nAT 35 UPDATE tea warm VIA {via}\n"
    explanation = explain(
        f"AT 30 CREATE tea hot\n{missed}AT 41 FAIL {second}\nAT 42 READ tea VIA {via}\n", 3
    )
    assert explanation.answer.startswith(
        "The newest copy needed a repair: in the write round, 2 of 3 replicas confirmed the "
        "newest copy, and the quorum is 2. The operation succeeded at tick 46."
    )
    texts = [step.text for step in explanation.steps]
    assert f"Peer {first} replied: warm." in texts
    assert f"Peer {third} replied: hot." in texts
    assert f"Peer {third} confirmed the copy." in texts


def test_an_operation_times_out_if_too_many_listed_replicas_are_down() -> None:
    first, second = TEA[1], TEA[2]
    lines = f"AT 30 CREATE tea hot\nAT 50 FAIL {first}\nAT 50 FAIL {second}\n"
    explanation = explain(f"{lines}AT 52 READ tea VIA {REST[0]}\n", 2)
    crashes = [f"Peer {peer} crashed at tick 50 (AT 50 FAIL {peer})." for peer in (first, second)]
    assert roots(explanation) == crashes
    assert explanation.answer == (
        "In the query round, only 1 of 3 replicas replied in time, and the quorum is 2. The "
        f"operation timed out at tick 62. Without AT 50 FAIL {first} and AT 50 FAIL {second}, the "
        "operation would have succeeded at tick 54."
    )
    assert (explanation.tick, explanation.key, explanation.transaction) == (62, "tea", 2)
    assert explanation.without == (f"AT 50 FAIL {first}", f"AT 50 FAIL {second}")
    [absent] = [step for step in explanation.steps if step.part == "missing"]
    assert f"no reply from peers {first} and {second}: they were down" in absent.text
    assert "T_cleanup = 20" in absent.text
    assert [parse_id(message.id)[0] for message in absent.messages] == 2 * [52, 55, 58, 61]


def test_failed_read_is_explained_by_a_key_that_was_never_written() -> None:
    explanation = explain("AT 30 READ tea\n", 1)
    assert explanation.answer.startswith(
        "The operation failed at tick 32: a quorum of replies showed that key"
    )
    assert roots(explanation) == ["No client had ever written key tea."]


def test_failed_read_names_the_operation_that_deleted_the_key() -> None:
    explanation = explain("AT 30 CREATE tea hot\nAT 35 DELETE tea\nAT 40 READ tea\n", 3)
    assert roots(explanation) == ["The key did not exist: operation 2 had deleted it at tick 38."]


def test_failed_create_is_explained_by_the_existing_key() -> None:
    explanation = explain("AT 30 CREATE tea hot\nAT 35 UPDATE tea warm\nAT 40 CREATE tea cold\n", 3)
    assert (
        explanation.answer == "The operation failed at tick 42: key tea existed after operation 1."
    )
    assert explanation.notes == ("Nothing was written.",)


def test_a_write_that_times_out_in_its_write_round_may_have_been_stored() -> None:
    first, second = TEA[1], TEA[2]
    crashes = f"AT 42 FAIL {first}\nAT 42 FAIL {second}\n"
    explanation = explain(
        f"AT 30 CREATE tea hot\nAT 40 UPDATE tea cold VIA {REST[0]}\n{crashes}", 2
    )
    assert explanation.answer.startswith("In the write round, only 1 of 3 replicas confirmed")
    assert explanation.notes == (f"Peer {TEA[0]} stored the write. It may still take effect.",)
    [absent] = [step.text for step in explanation.steps if step.part == "missing"]
    assert f"no reply from peers {first} and {second}: they went down before" in absent


def test_a_write_that_timed_out_may_have_been_replaced_already() -> None:
    text = load_scenario(shipped()["jitter"]).text
    explanation = WhyOperation(2).answer(run_of(f"RULES: 6\n{text}"))
    assert "rejected the copy: it had already received the query of a newer write" in repr(
        explanation
    )
    assert "Peer 8 stored the write, but no peer has it any more." in explanation.notes


def test_a_write_that_times_out_in_its_query_round_has_no_effect() -> None:
    line = f"AT 40 PARTITION {REST[0]} UNTIL 60\n"
    explanation = explain(f"AT 30 CREATE tea hot\n{line}AT 41 UPDATE tea cold VIA {REST[0]}\n", 2)
    assert (
        "In the query round, no replica replied in time, and the quorum is 2" in explanation.answer
    )
    assert "Nothing was written." in explanation.notes


def test_a_copy_may_be_stored_long_after_the_timeout() -> None:
    via = REST[0]
    line = f"AT 42 CLOG FROM {via} TO OTHERS UNTIL 80\n"
    explanation = explain(f"AT 30 CREATE tea hot\nAT 40 UPDATE tea cold VIA {via}\n{line}", 2)
    assert (
        "No peer had stored the write yet, but it was on its way. It may still"
        in explanation.notes[0]
    )


# --- replicas that do not reply -------------------------------------------------------------------


def test_writer_waits_for_the_lease_of_another_writer() -> None:
    lines = f"AT 30 CREATE tea hot VIA {REST[0]}\nAT 30 CREATE tea cold VIA {REST[1]}\n"
    explanation = explain(lines, 2)
    assert (
        explanation.answer == "The operation failed at tick 34: key tea existed after operation 1."
    )
    lease = "Peers 4, 5 and 2 did not reply at first: operation 1 had a lease on the key."
    assert lease in missing(explanation)


def test_slow_write_is_explained_by_the_leases_of_other_writers() -> None:
    lines = "".join(f"AT 40 UPDATE tea {peer} VIA {peer}\n" for peer in REST)
    explanation = explain(f"RULES: 6\nAT 30 CREATE tea hot\n{lines}", 4)
    assert explanation.answer == "The operation took 8 ticks instead of the usual 4."
    assert missing(explanation) == [
        "Peers 4, 5 and 2 did not reply at first: operations 2 and 3 had a lease on the key."
    ]


def test_missing_reply_is_explained_by_a_replica_that_may_lack_copies() -> None:
    first, second = TEA[1], TEA[2]
    crashes = "".join(f"AT 50 FAIL {peer}\nAT 51 RESTART {peer}\n" for peer in (first, second))
    explanation = explain(
        f"RULES: 6\nAT 30 CREATE tea hot\n{crashes}AT 52 READ tea VIA {REST[0]}\n", 2
    )
    assert (
        f"Peers {first} and {second} did not reply at first: a copy of the key might not have "
        "reached the replica yet."
    ) in missing(explanation)
    assert f"Peer {first} crashed at tick 50 (AT 50 FAIL {first})." in roots(explanation)


def test_missing_reply_is_explained_by_a_member_list_with_other_replicas() -> None:
    """For a few ticks only some peers have removed one that crashed."""
    reads = "".join(f"AT {tick} READ tea VIA {REST[0]}\n" for tick in range(60, 68))
    lines = f"RULES: 6\nAT 30 CREATE tea hot\nAT 40 FAIL {TEA[0]}\n{reads}"
    slow = [
        explanation
        for explanation in (explain(lines, 2 + read) for read in range(8))
        if "instead of the usual" in explanation.answer
    ]
    assert any(
        "did not reply: according to the replica's member list, the key belongs to" in repr(answer)
        for answer in slow
    )
    assert {root for answer in slow for root in roots(answer)} == {
        f"Peer {TEA[0]} crashed at tick 40 (AT 40 FAIL {TEA[0]})."
    }


def test_a_new_replica_names_the_peer_whose_hand_over_it_waits_for() -> None:
    lines = "AT 30 CREATE tea hot\nAT 50 FAIL 2\nAT 50 FAIL 5\nAT 51 RESTART 5\n"
    explanation = explain(f"{lines}AT 56 READ tea VIA 1\n", 2)
    assert "Peer 5 did not reply: it was waiting for peer 2 to hand the key over." in missing(
        explanation
    )
    assert "Peer 2 crashed at tick 50 (AT 50 FAIL 2)." in roots(explanation)


def test_missing_reply_is_explained_by_a_leaving_replica() -> None:
    lines = "AT 30 CREATE tea hot\nAT 50 LEAVE 2\nAT 50 LEAVE 5\nAT 50 READ tea VIA 1\n"
    assert "Peers 5 and 2 did not reply: they were leaving the group." in missing(explain(lines, 2))


@pytest.mark.slow
def test_restarted_peers_wait_for_the_rest_of_their_group() -> None:
    down = "".join(f"AT 40 FAIL {peer}\n" for peer in range(1, 7))
    back = "".join(f"AT 45 RESTART {peer} KEEP\n" for peer in range(1, 5))
    answer = explain(f"AT 30 CREATE tea hot\n{down}{back}AT 110 READ tea VIA 1\n", 2)
    waiting = "for peers 5 and 6, which may have newer copies"
    assert f"did not reply: they were waiting {waiting} from earlier" in answer.in_full()
    assert f"The store waits {waiting}." in repr(answer)


# --- faults ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "line",
    [
        "PARTITION {via} | {rest} UNTIL 70",
        "DROP 1 FROM {via} TO OTHERS UNTIL 70",
        "CUT FROM OTHERS TO {via} UNTIL 70",
        "DELAY 15 UNTIL 70",
        "CLOG FROM {via} TO OTHERS UNTIL 70",
    ],
)
def test_late_messages_are_explained_by_the_fault(line: str) -> None:
    via = REST[0]
    rest = ",".join(str(peer) for peer in range(1, 7) if peer != via)
    line = line.format(via=via, rest=rest)
    explanation = explain(f"AT 30 CREATE tea hot\nAT 40 {line}\nAT 41 READ tea VIA {via}\n", 2)
    assert "timed out at tick 51" in explanation.answer
    assert roots(explanation) == [root_text(f"AT 40 {line}")]


def test_a_lost_reply_is_not_called_a_lost_request() -> None:
    via = REST[0]
    line = f"AT 40 DROP 1 FROM OTHERS TO {via} UNTIL 70\n"
    explanation = explain(f"AT 30 CREATE tea hot\n{line}AT 41 READ tea VIA {via}\n", 2)
    [absent] = [step.text for step in explanation.steps if step.part == "missing"]
    assert absent.startswith(f"Peer {via} got no reply from peers")
    assert absent.endswith(f"messages were lost ({line.strip()}).")


def test_an_operation_is_lost_with_its_coordinator() -> None:
    via = REST[0]
    explanation = explain(f"AT 30 CREATE tea hot VIA {via}\nAT 31 FAIL {via}\n", 1)
    assert explanation.question.endswith("lost?")
    assert roots(explanation) == [f"Peer {via} crashed at tick 31 (AT 31 FAIL {via})."]


def test_a_slow_success_names_the_fault_that_delayed_it() -> None:
    via = REST[0]
    lines = f"AT 30 DROP 1 UNTIL 32\nAT 30 CREATE tea hot VIA {via}\n"
    explanation = explain(lines, 1)
    assert explanation.answer.endswith(
        "The operation took 7 ticks instead of the usual 4. Without AT 30 DROP 1 UNTIL 32, the "
        "operation would have taken 4 ticks."
    )


def test_a_running_operation_has_no_outcome() -> None:
    explanation = explain("AT 30 CREATE tea hot\n", 1, until=31)
    assert explanation.answer == (
        "The operation is still running: in the query round, no replica replied so far, and the "
        "quorum is 2."
    )
    assert len(explanation.steps) == 1


@pytest.mark.parametrize(
    ("lines", "complaint"),
    [
        (
            "",
            "there is no operation 5 in the first 130 ticks; there are no operations in these "
            "ticks",
        ),
        ("AT 30 CREATE tea hot\n", "the operations are numbered from 1 to 1"),
    ],
)
def test_an_unknown_operation_is_an_error(lines: str, complaint: str) -> None:
    with pytest.raises(QueryError, match=complaint):
        explain(lines, 5)


def test_a_fault_that_delayed_a_success_is_its_root_cause() -> None:
    via = REST[0]
    line = f"AT 41 PAUSE {via} UNTIL 60"
    explanation = explain(f"AT 30 CREATE tea hot\nAT 40 READ tea VIA {via}\n{line}\n", 2)
    assert explanation.answer.endswith(f"Without {line}, the operation would have taken 2 ticks.")
    assert roots(explanation) == [root_text(line)]


def test_only_the_last_crash_before_a_restart_is_a_root_cause() -> None:
    first = f"AT 40 FAIL {TEA[0]}\nAT 44 RESTART {TEA[0]}\n"
    crash = "".join(f"AT 90 FAIL {peer}\n" for peer in TEA)
    again = "".join(f"AT 93 RESTART {peer}\n" for peer in TEA)
    explanation = explain(
        f"AT 30 CREATE tea hot\n{first}{crash}{again}AT 104 READ tea VIA {REST[0]}\n", 2
    )
    assert sorted(roots(explanation)) == [
        f"Peer {peer} crashed at tick 90 (AT 90 FAIL {peer})." for peer in sorted(TEA)
    ]
    assert "Peers 2, 4 and 5 crashed while holding 'hot' at tick 90." in missing(explanation)


def test_a_partition_explains_replicas_without_a_copy() -> None:
    second = ",".join(str(peer) for peer in REST[:2])
    others = ",".join(str(peer) for peer in sorted([*TEA, REST[2]]))
    lines = f"AT 30 CREATE tea hot\nAT 40 PARTITION {second} | {others} UNTIL 120\n"
    explanation = explain(f"{lines}AT 90 READ tea VIA {REST[0]}\n", 2)
    assert "did not send 'hot' to peers 1 and 3. According to its" in explanation.in_full()
    assert roots(explanation) == [root_text(f"AT 40 PARTITION {second} | {others} UNTIL 120")]


def test_late_replies_are_not_counted() -> None:
    via = REST[0]
    explanation = explain(
        f"AT 30 CREATE tea hot\nAT 40 DELAY 6 UNTIL 70\nAT 41 READ tea VIA {via}\n", 2
    )
    assert "In the query round, no replica replied in time" in explanation.answer


def test_a_fault_without_influence_on_the_outcome_is_no_root_cause() -> None:
    """The replica that was down had the key, like the others."""
    explanation = explain(f"AT 30 CREATE tea hot\nAT 40 FAIL {TEA[0]}\nAT 41 CREATE tea cold\n", 2)
    assert roots(explanation) == ["The key already existed: operation 1 had created it at tick 33."]


def test_a_fault_that_has_ended_can_explain_late_replies() -> None:
    """When the partition ends, the requests get through, but no time is left for replies."""
    via = REST[0]
    line = f"AT 40 PARTITION {via} UNTIL 50"
    explanation = explain(f"AT 30 CREATE tea hot\n{line}\nAT 41 READ tea VIA {via}\n", 2)
    assert roots(explanation) == [root_text(line)]


def test_crash_after_a_checkpoint_is_a_root_cause_of_an_earlier_started_operation() -> None:
    """The checkpoints of the run lie in between, at ticks 25, 50, 75 and so on."""
    via = REST[0]
    lines = f"AT 30 CREATE tea hot\nAT 44 PARTITION {via} UNTIL 53\nAT 48 READ tea VIA {via}\n"
    explanation = explain(f"{lines}AT 52 FAIL {via}\n", 2)
    assert roots(explanation) == [
        root_text(f"AT 44 PARTITION {via} UNTIL 53"),
        f"Peer {via} crashed at tick 52 (AT 52 FAIL {via}).",
    ]


def test_a_concurrent_delete_is_named() -> None:
    explanation = explain("AT 30 CREATE tea hot\nAT 40 DELETE tea\nAT 40 UPDATE tea cold\n", 3)
    assert roots(explanation) == ["The key did not exist: operation 2 had deleted it at tick 43."]


def test_crash_caused_by_two_redundant_lines_is_not_a_root_cause() -> None:
    first, second = TEA[1], TEA[2]
    both = f"AT 50 FAIL REPLICAS 2 tea\nAT 50 FAIL {first}\nAT 50 FAIL {second}\n"
    explanation = explain(f"AT 30 CREATE tea hot\n{both}AT 52 READ tea VIA {REST[0]}\n", 2)
    assert roots(explanation) == []
    assert any("they were down" in step.text for step in explanation.steps)


def test_slowness_and_crash_of_a_coordinator_explain_a_lost_operation() -> None:
    """Without the crash it would have ended, though later than other operations time out."""
    via = REST[0]
    lines = f"AT 30 CREATE tea hot\nAT 40 SLOW {via} EVERY 30 UNTIL 120\nAT 41 READ tea VIA {via}\n"
    explanation = explain(f"{lines}AT 45 FAIL {via}\n", 2)
    assert roots(explanation) == [
        root_text(f"AT 40 SLOW {via} EVERY 30 UNTIL 120"),
        f"Peer {via} crashed at tick 45 (AT 45 FAIL {via}).",
    ]


# --- proven or silent -----------------------------------------------------------------------------


def test_unrelated_crash_is_not_blamed_for_contention_between_writers() -> None:
    text = "MAX_NNB: 4\nTICKS: 60\nRULES: 6\nAT 20 CREATE tea a VIA 1\nAT 29 FAIL 3\n"
    crowd = "".join(f"AT 30 UPDATE tea {value} VIA 1\n" for value in "bcdefgh")
    explanation = WhyOperation(7).answer(run_of(text + crowd))
    assert roots(explanation) == []
    assert "Peers 4 and 2 did not reply: operations 2, 3, 5 and 6" in repr(explanation)
    assert [type(fact) for fact in explanation.facts] == [RoundTally, WriteState, WithMoreTime]


def test_a_delete_is_named_when_all_its_tombstones_are_gone() -> None:
    text = "MAX_NNB: 10\nTICKS: 300\nAT 60 CREATE k a VIA 1\nAT 80 DELETE k VIA 1\n"
    rerun = run_of(f"{text}AT 120 FAIL REPLICAS 3 k\nAT 200 READ k VIA 1\n")
    assert WhyOperation(3).answer(rerun).answer == (
        "The operation failed at tick 202: operation 2 had deleted key k."
    )
    decided = operation.outcome_causes(rerun, [3])[3].decided
    assert decided == ["The key did not exist: a client had deleted it."]


def test_a_slow_success_does_not_blame_a_fault_without_which_it_fails() -> None:
    no_delete = "AT 40 DELETE tea VIA 1\nAT 41 FAIL 1\n"
    lines = f"AT 30 CREATE tea hot\n{no_delete}AT 50 DELAY 1\nAT 50 READ tea VIA 3\n"
    explanation = explain(lines, 3)
    assert roots(explanation) == [root_text("AT 50 DELAY 1")]
    assert explanation.answer.endswith(
        "Without AT 50 DELAY 1, the operation would have taken 2 ticks."
    )
    crowd = "AT 90 UPDATE tea a VIA 3\nAT 90 DELETE tea VIA 6\n"
    explanation = explain(f"AT 30 CREATE tea hot\n{no_delete}{crowd}", 4)
    assert "ticks instead of the usual 4." in explanation.answer
    assert roots(explanation) == []


# --- many operations ------------------------------------------------------------------------------

MANY = f"{SIX}AT 20 CREATE tea hot\nAT 30 DELAY 6\n" + "".join(
    f"AT {tick} READ tea VIA 1\n" for tick in range(31, 111)
)


@pytest.mark.slow
def test_explanations_of_many_operations_share_their_reruns() -> None:
    ticks = count()
    rerun = replace(run_of(MANY), yield_now=lambda: next(ticks))
    answers = operation.explain(rerun, range(2, 82))
    assert next(ticks) < 5 * rerun.until
    assert [roots(answer) for answer in answers.values()] == 80 * [[root_text("AT 30 DELAY 6")]]
    assert answers[40] == WhyOperation(40).answer(rerun)


def test_rerun_without_a_fault_starts_shortly_before_the_fault() -> None:
    ticks = count()
    text = "MAX_NNB: 3\nTICKS: 600\nAT 20 CREATE tea hot\nAT 560 PARTITION 1\nAT 565 READ tea VIA 1"
    rerun = replace(rs.run(text)._inputs.rerun(), yield_now=lambda: next(ticks))
    assert "AT 560 PARTITION 1" in WhyOperation(2).answer(rerun).answer
    assert next(ticks) < 2.2 * rerun.until  # to find the operation, and to follow it


def test_explanation_is_omitted_if_its_reruns_exceed_the_work_limit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(operation, "_SHARED_WORK", 1)
    monkeypatch.setattr(operation, "_SHARED_RUNS", 0)
    assert [*operation.explain(run_of(MANY), [2, 70, 1])] == [2, 1]


def test_a_failure_without_a_quorum_is_not_blamed_on_the_key() -> None:
    lines = "AT 20 CREATE tea old VIA 1\nAT 22 CUT FROM 1 TO OTHERS UNTIL 35"
    answer = rs.run("MAX_NNB: 3\nTICKS: 40\nSTORE: CASE-2", lines).why(1).answer
    assert answer.startswith("The operation had no quorum by tick 30")
