"""Name the limit behind a timeout of the built-in store, by looking at its replicas in a replay."""

from collections.abc import Callable
from contextlib import closing

from ringscope.phrasing import peer_set
from ringscope.simulation._silence import Silence, explain_silence
from ringscope.simulation.cluster import Cluster
from ringscope.tolerance._experiments import Steps, advance
from ringscope.tolerance.unanswered import Limit, Unanswered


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
