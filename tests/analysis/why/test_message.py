"""What one message carried and changed."""

import re
from pathlib import Path
from typing import get_args

import pytest
from tests.checking.history.runs import run_of

from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.message import WhyMessage
from ringscope.checking.history.message_tracker import MessageQuery
from ringscope.peers.store.messages import StoreMessage
from ringscope.simulation.rerun import QueryError, Rerun

SIX = "MAX_NNB: 6\nTICKS: 90\nSTARTS_PER_TICK: 6\nAT 30 CREATE tea hot VIA 1\n"


def ids(rerun: Rerun, **query: object) -> list[str]:
    query_ = MessageQuery(**({"first": 0, "until": rerun.until} | query))  # type: ignore[arg-type]
    return list(query_.answer(rerun).ids)


def text_of(explanation: Explanation) -> str:
    """The answer, and the further effects that follow the steps of its sending and arrival."""
    return " ".join([explanation.answer, *(step.text for step in explanation.steps[2:])])


def test_gossip_carries_newer_heartbeats() -> None:
    rerun = run_of(SIX)
    [first, *_] = ids(rerun, first=40, until=41, kind="gossip", source=2)
    explanation = WhyMessage(first).answer(rerun)
    assert "gossip with the heartbeats of 6 members" in explanation.answer
    assert "got newer heartbeats of" in explanation.answer
    assert explanation.steps[0].messages[0].id == first


def test_the_two_rounds_of_a_write_are_followed_message_by_message() -> None:
    rerun = run_of(SIX)
    query, reply, write, confirmation = (
        text_of(WhyMessage(ids(rerun, **wanted)[0]).answer(rerun))
        for wanted in (
            {"kind": "create"},
            {"first": 31, "kind": "reply"},
            {"kind": "write"},
            {"first": 33, "kind": "reply"},
        )
    )
    assert query == (
        "Peer 1 sent peer 4 a query for the receiver's copy of key tea, for operation 1 "
        "(create). Peer 4 replied: no copy."
    )
    assert reply == (
        "Peer 2 sent peer 1 its reply to operation 1 on key tea: no copy. "
        "Peer 1 had a quorum of replies, and began the write round."
    )
    assert write == (
        "Peer 1 sent peer 4 the new copy of key tea (hot), in the write round of operation 1. "
        "Peer 4 stored 'hot' for key tea. Peer 4 confirmed the copy."
    )
    assert confirmation == (
        "Peer 2 sent peer 1 its reply to operation 1 on key tea: hot. Operation 1 ended with the "
        "outcome “success”."
    )


def test_a_replica_does_not_reply_while_another_writer_has_a_lease() -> None:
    rerun = run_of(f"{SIX}AT 30 CREATE tea cold VIA 3\n")
    [query, *_] = ids(rerun, kind="create", transaction=2)
    explanation = WhyMessage(query).answer(rerun)
    assert explanation.answer.endswith("did not reply: operation 1 had a lease on the key.")


def test_a_message_that_did_not_arrive_changed_nothing() -> None:
    faults = "AT 40 DROP 1 UNTIL 42\nAT 42 CUT FROM 2 TO OTHERS UNTIL 44\nAT 50 FAIL 3\n"
    rerun = run_of(SIX + faults)
    lost = WhyMessage(ids(rerun, first=40, until=41, source=2)[0]).answer(rerun)
    assert lost.answer.endswith(
        "lost. Starting at tick 40, 100 % of the messages are lost (AT 40 DROP 1 UNTIL 42)."
    )
    assert lost.steps[-1].part == "missing"
    cut = WhyMessage(ids(rerun, first=42, until=43, source=2)[0]).answer(rerun)
    assert "The message was cut off. Starting at tick 42, no message gets through" in cut.answer
    unheard = WhyMessage(ids(rerun, first=51, until=56, target=3)[0]).answer(rerun)
    assert "The receiver was down: peer 3 crashed at tick 50" in unheard.answer


def test_a_message_may_still_be_in_flight() -> None:
    rerun = run_of(SIX, until=41)
    last = ids(rerun, first=40)[0]
    assert "The message is still on its way" in WhyMessage(last).answer(rerun).answer


@pytest.mark.parametrize("message", ["nonsense", "40m9999", "4000m0", "40s0"])
def test_an_unknown_message_is_an_error(message: str) -> None:
    with pytest.raises(QueryError, match=r"is not a message id|there is no message"):
        WhyMessage(message).answer(run_of(SIX))


def test_lost_message_names_only_the_drop_fault_that_hit_it() -> None:
    rerun = run_of(f"{SIX}AT 40 DROP 0.001\nAT 40 DROP 1 FROM 2 TO OTHERS\n")
    answer = WhyMessage(ids(rerun, first=41, source=2)[0]).answer(rerun).answer
    assert "(AT 40 DROP 1 FROM 2 TO OTHERS)" in answer
    assert "DROP 0.001" not in answer


@pytest.mark.parametrize("line", ["AT 40 DELAY 3", "AT 40 PAUSE 2 UNTIL 50"])
def test_a_late_message_names_the_fault_that_held_it(line: str) -> None:
    rerun = run_of(f"{SIX}{line}\n")
    held = WhyMessage(ids(rerun, first=41, target=2)[0]).answer(rerun).steps[1].text
    assert held.startswith("The message was held back. Starting")
    assert held.endswith(f"({line}).")


def test_message_waiting_for_a_paused_peer_is_lost_when_the_peer_crashes() -> None:
    rerun = run_of(f"{SIX}AT 40 PAUSE 2\nAT 50 FAIL 2\n")
    answer = WhyMessage(ids(rerun, first=41, target=2)[0]).answer(rerun).answer
    assert answer.endswith("The message never arrived: peer 2 crashed at tick 50 (AT 50 FAIL 2).")


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("leave-transfer", "copies of key tea, to hand them over before it leaves the group."),
        ("leave-reply", "Peer 4 no longer had to wait to send its goodbye message."),
        (
            "hand-over-request",
            "handed over the part of the ring for which the two peers' member lists agree.",
        ),
        ("hand-over", "was no longer waiting for a hand-over of that range of the ring."),
    ],
)
def test_the_messages_of_a_leave_are_explained(kind: str, text: str) -> None:
    rerun = run_of(f"{SIX}AT 40 LEAVE 4\n")
    assert text in WhyMessage(ids(rerun, kind=kind)[-1]).answer(rerun).answer


def test_frontend_knows_the_role_of_every_store_message() -> None:
    roles = Path(__file__).parents[3] / "frontend" / "src" / "run" / "messages.ts"
    known = re.findall(r'([\w-]+)"?: "\w+",', roles.read_text(encoding="utf-8"))
    assert {cls.kind for cls in get_args(StoreMessage) if isinstance(cls.kind, str)} <= {*known}
