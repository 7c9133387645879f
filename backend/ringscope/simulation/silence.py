"""Find out why a replica of the built-in store does not reply, by looking at its state.

*Why?* and the answer after a fault both use `explain_silence`, so that they give the same reason.
"""

from typing import Literal

import msgspec

from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario.rules import HAND_OVER


class NoReplyReason(msgspec.Struct, frozen=True):
    """Why a replica did not reply to a request that it had received.

    Attributes:
        why: A code for the reason. It determines the meaning of the other fields.
        named: For "not-replica", the key's replicas according to this replica's own member list.
            Otherwise the peers that it awaited, to get keys ("hand-over") or after crashes
            ("outage").
        writer: For "lease", the operation for which the replica had reserved the key.
        asked: For "not-replica", the key's replicas according to the request.
    """

    why: Literal[
        "leaving", "outside", "lease", "not-replica", "incomplete", "hand-over", "outage", "group"
    ]
    named: tuple[int, ...] = ()
    writer: int = 0
    asked: tuple[int, ...] = ()


def explain_silence(
    cluster: Cluster, replica: int, key: str, asked: tuple[int, ...]
) -> NoReplyReason:
    """Return why `replica` does not reply to a request for `key` that went to the peers `asked`.

    The reason is "lease" for a replica that is ready, because nothing else can keep it silent.
    """
    node = cluster.store_node(replica)
    ring = node.stabiliser.ring
    hands_over = cluster.scenario.rules >= HAND_OVER
    if node.decommission or cluster.state_of(replica) == "left":
        return NoReplyReason("leaving")
    if ring is None:
        return NoReplyReason("outside")
    replicas = ring.replicas(key)
    if node.can_answer(key, asked):
        return NoReplyReason("lease", writer=node.replica.lease_holder(key))
    if replica not in replicas or (replicas != asked and not hands_over):
        return NoReplyReason("not-replica", tuple(replicas), asked=tuple(asked))
    if not hands_over:
        return NoReplyReason("incomplete")
    if awaited := node.hand_over.awaited(key):
        return NoReplyReason("hand-over", tuple(awaited))
    if missing := node.hand_over.missing():
        return NoReplyReason("outage", tuple(missing))
    return NoReplyReason("group")
