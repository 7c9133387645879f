"""Find out why a replica of the built-in store does not reply, by looking at its state.

*Why?* and the answer after a fault both use `explain_silence`, so that they give the same reason.
"""

from typing import Literal, NamedTuple

from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario.rules import HAND_OVER


class Silence(NamedTuple):
    """Why a replica does not reply. `NoReplyReason` in `analysis.why` describes the fields."""

    why: Literal[
        "leaving", "outside", "lease", "not-replica", "incomplete", "hand-over", "outage", "group"
    ]
    named: tuple[int, ...] = ()
    writer: int = 0
    asked: tuple[int, ...] = ()


def explain_silence(cluster: Cluster, replica: int, key: str, asked: tuple[int, ...]) -> Silence:
    """Return why `replica` does not reply to a request for `key` that went to the peers `asked`.

    The reason is "lease" for a replica that is ready, because nothing else can keep it silent.
    """
    node = cluster.store_node(replica)
    ring = node.stabiliser.ring
    hands_over = cluster.scenario.rules >= HAND_OVER
    if node.decommission or cluster.state_of(replica) == "left":
        return Silence("leaving")
    if ring is None:
        return Silence("outside")
    replicas = ring.replicas(key)
    if node.can_answer(key, asked):
        return Silence("lease", writer=node.replica.lease_holder(key))
    if replica not in replicas or (replicas != asked and not hands_over):
        return Silence("not-replica", tuple(replicas), asked=tuple(asked))
    if not hands_over:
        return Silence("incomplete")
    if awaited := node.hand_over.awaited(key):
        return Silence("hand-over", tuple(awaited))
    if missing := node.hand_over.missing():
        return Silence("outage", tuple(missing))
    return Silence("group")
