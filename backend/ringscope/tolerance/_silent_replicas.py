"""Find out why replicas of the built-in store did not reply, by looking at their state.

*Why?* and the answer after a fault both use `explain_silence`, so that they give the same reason.
"""

from collections.abc import Callable
from contextlib import closing
from typing import Literal, NamedTuple

from ringscope.phrasing import peer_set
from ringscope.scenario.rules import HAND_OVER
from ringscope.simulation.cluster import Cluster
from ringscope.tolerance._experiments import Steps, advance
from ringscope.tolerance.unanswered import Limit, Unanswered


class Silence(NamedTuple):
    """Why a replica does not reply. `why.facts.store.NoReplyReason` describes the fields."""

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


def measure_limit(timeout: Unanswered, new_copy: Callable[[], Cluster]) -> Steps[Limit | None]:
    """Return the limit that kept an operation's replicas silent, or None if none is seen."""
    operation = timeout.operation
    asked = tuple(operation.replicas)
    with closing(new_copy()) as copy:
        # A shorter silence would have left enough time for the answer.
        halfway = (operation.tick + timeout.tick) // 2
        yield from advance(copy, halfway + 1, lambda events: None)
        running = [peer for peer in asked if copy.state_of(peer) != "failed"]
        return _find_limit({p: explain_silence(copy, p, operation.key, asked) for p in running})


def _find_limit(silences: dict[int, Silence]) -> Limit | None:
    for peer, silence in silences.items():
        if silence.why == "outage":
            awaited = peer_set(silence.named)
            return Limit("awaited-peers", f"peer {peer} waited for {awaited}, which may have data")
        if silence.why == "group":
            return Limit("awaited-peers", f"peer {peer} waited for contact with the group")
        if silence.why == "hand-over":
            awaited = peer_set(silence.named)
            return Limit("hand-over", f"peer {peer} waited for a hand-over from {awaited}")
        if silence.why == "not-replica":
            return Limit("hand-over", f"peer {peer} did not count itself as a replica of the key")
    return None
