"""Decommission: a peer that leaves passes its copies on first, and says goodbye last.

Once it is off the member lists nobody waits for its hand-over.  So, while it is still on them, it
stops serving and sends each copy to the replica set that the key has without the peers that leave.
Even without copies it waits for the reply of one peer that stays.

Say peers 1, 2 and 3 hold a key and all leave at tick 40.  If each sent its copy to the replica set
without itself alone, or counted the confirmation of another leaver, the key could leave with them.
"""

from collections import defaultdict
from collections.abc import Mapping

from ringscope.protocol.ring import Ring
from ringscope.protocol.store.coordinator import NEVER, RESEND_TICKS
from ringscope.protocol.store.messages import Copy, LeaveReply, LeaveTransfer, SendMessage


class Decommission:
    """The copies that a leaving peer has yet to pass on; they do not change any more.

    deadline: from this tick on one receiver of each copy is enough, instead of all.
    is_done: the peer may say goodbye.
    """

    def __init__(
        self, peer: int, copies: Mapping[str, Copy], knows_group: bool, now: int, deadline: int
    ) -> None:
        self.is_done = not copies and not knows_group
        self._knows_group = knows_group
        #: Whether a peer that stays has replied, and so knows the group.
        self._has_successor = False
        self._copies = dict(copies)
        self._since = self._send_at = now
        self._deadline = deadline
        #: This peer, then the others that have replied that they leave.
        self._leaving = [peer]
        #: By key: the peers that have stored its copy.
        self._stored: dict[str, list[int]] = {key: [] for key in copies}

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        return vars(self)

    @property
    def heirs(self) -> int:
        """The fewest peers that have stored one of its copies."""
        return min(map(len, self._stored.values()), default=NEVER)

    def on_reply(self, now: int, source: int, reply: LeaveReply) -> None:
        """Record which copies `source` has stored, or that it leaves, too."""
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
        """Send the copies that are not confirmed yet; return the tick to do so again."""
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
            # Ask the other leavers again: one may have left and joined without being removed.
            missing |= {peer: [] for peer in self._leaving[1:]}
            self._send_at = now + RESEND_TICKS
            group = ring.members if self._knows_group else ()
            for peer, copies in missing.items():
                send(peer, LeaveTransfer(self._since, group, tuple(copies)))
        return self._send_at if missing else NEVER
