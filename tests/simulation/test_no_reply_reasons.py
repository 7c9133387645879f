"""`explain_silence` gives the first reason that keeps a replica from answering."""

from types import SimpleNamespace

import pytest

from ringscope.simulation.silence import NoReplyReason, explain_silence

REPLICAS = (1, 2, 3)


def explain(
    *,
    replica=2,
    asked=REPLICAS,
    rules=7,
    state="member",
    is_leaving=False,
    has_ring=True,
    can_answer=False,
    awaited=(),
    missing=(),
):
    ring = SimpleNamespace(replicas=lambda key: REPLICAS) if has_ring else None
    node = SimpleNamespace(
        decommission=is_leaving,
        stabiliser=SimpleNamespace(ring=ring),
        can_answer=lambda key, asked: can_answer,
        replica=SimpleNamespace(lease_holder=lambda key: 9),
        hand_over=SimpleNamespace(awaited=lambda key: awaited, missing=lambda: missing),
    )
    cluster = SimpleNamespace(
        store_node=lambda peer: node,
        state_of=lambda peer: state,
        scenario=SimpleNamespace(rules=rules),
    )
    return explain_silence(cluster, replica, "k", asked)


@pytest.mark.parametrize(
    ("facts", "reason"),
    [
        ({"is_leaving": True, "can_answer": True}, NoReplyReason("leaving")),
        ({"state": "left", "has_ring": False}, NoReplyReason("leaving")),
        ({"has_ring": False}, NoReplyReason("outside")),
        ({"can_answer": True, "missing": [5]}, NoReplyReason("lease", writer=9)),
        ({"replica": 4, "asked": (1, 4)}, NoReplyReason("not-replica", REPLICAS, asked=(1, 4))),
        ({"rules": 6, "asked": (2, 4)}, NoReplyReason("not-replica", REPLICAS, asked=(2, 4))),
        ({"rules": 6}, NoReplyReason("incomplete")),
        ({"awaited": [4], "missing": [5]}, NoReplyReason("hand-over", (4,))),
        ({"missing": [5]}, NoReplyReason("outage", (5,))),
        ({"asked": (2, 4)}, NoReplyReason("group")),
    ],
)
def test_the_reason_for_silence_follows_from_the_state_of_the_replica(facts, reason):
    assert explain(**facts) == reason
