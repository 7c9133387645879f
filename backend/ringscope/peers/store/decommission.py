"""Graceful leaving: a peer passes its copies on before it announces that it has left.

Once it has left, no new replica would fetch its data. So it first stops answering requests, and
sends each copy to the replicas that the key will have after all leaving peers are gone.

Suppose peers 1, 2 and 3 hold a key and all leave at tick 40. The key could be lost if they passed
it only to each other.
"""

from collections import defaultdict
from collections.abc import Mapping

from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER, RESEND_TICKS
from ringscope.peers.store.messages import Copy, LeaveReply, LeaveTransfer, SendMessage


class Decommission:
    """Sends the copies of a leaving peer to the peers that stay, until they are confirmed.

    Before the tick `deadline`, each copy must be confirmed by all its new replicas. From then on,
    one is enough. `is_done` becomes true when the peer may leave, which is at once if no member
    stays. The `copies` must not change meanwhile.
    """

    def __init__(
        self, peer: int, copies: Mapping[str, Copy], knows_group: bool, now: int, deadline: int
    ) -> None:
        self.is_done = not copies and not knows_group
        self._knows_group = knows_group
        #: Whether a peer that stays has replied.
        self._has_successor = False
        self._copies = dict(copies)
        self._since = self._send_at = now
        self._deadline = deadline
        #: This peer, then the others that have replied that they leave.
        self._leaving = [peer]
        #: For each key, the peers that have confirmed its copy.
        self._stored: dict[str, list[int]] = {key: [] for key in copies}

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        # The names are listed so that a new attribute, such as a setting, changes no stored hash.
        names = (
            "is_done", "_knows_group", "_has_successor", "_copies", "_since", "_send_at",
            "_deadline", "_leaving", "_stored",
        )  # fmt: skip
        return {name: getattr(self, name) for name in names}

    def on_reply(self, now: int, source: int, reply: LeaveReply) -> None:
        """Record which copies `source` has stored, or that `source` is leaving too."""
        if reply.since != self._since:
            return
        for key in reply.keys:
            self._stored[key].append(source)
        if not reply.is_leaving:
            self._has_successor = True
            self._leaving = [peer for peer in self._leaving if peer != source]
        elif source not in self._leaving:
            self._leaving.append(source)
            self._send_at = now

    def run_due(self, now: int, ring: Ring, send: SendMessage) -> int:
        """Send this peer's copies to the new replicas that have not acknowledged them, if due.

        Updates `is_done`. Returns the tick of the next attempt, or `NEVER` when done.
        """
        if self.is_done:
            return NEVER
        # A peer that was removed may come back, but without its copies and no longer leaving.
        for peers in (self._leaving, *self._stored.values()):
            peers[:] = filter(ring.listed.__contains__, peers)
        staying = ring.without(self._leaving)
        missing: dict[int, list[tuple[str, Copy]]] = defaultdict(list)
        for key, stored in self._stored.items():
            replicas = staying.replicas(key)
            lacking = [peer for peer in replicas if peer not in stored]
            is_nowhere = len(lacking) == len(replicas)
            if now < self._deadline or is_nowhere:
                for peer in lacking:
                    missing[peer].append((key, self._copies[key]))
        if not missing and not self._has_successor:
            missing = {peer: [] for replicas in staying.sets[:1] for peer in replicas}
        self.is_done = not missing
        if missing and now >= self._send_at:
            # Contact the other leaving peers again. One may have left and rejoined unnoticed.
            missing |= {peer: [] for peer in self._leaving[1:]}
            self._send_at = now + RESEND_TICKS
            group = ring.members if self._knows_group else ()
            for peer, copies in missing.items():
                send(peer, LeaveTransfer(self._since, group, tuple(copies)))
        return self._send_at if missing else NEVER
