"""Catch-up, which brings a write to the replicas that missed it, after the client has its answer.

A client is answered as soon as a quorum has stored its write. If the message to the third replica
was lost, the key has only two copies, and two crashes can lose it. Stabilisation would notice that
about 20 ticks later. So the coordinator keeps sending the write to the replicas that have not
confirmed it.

For a replica, this is the same as a late or duplicated message. So catch-up needs no new rule to be
safe, and a coordinator that crashes just leaves the work to stabilisation.
"""

import msgspec

from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER, RESEND_TICKS, PendingOperation
from ringscope.peers.store.messages import Copy, Relay, Reply, SendMessage, Transfer
from ringscope.peers.store.stabilisation import SWEEP_TICKS

#: How often a write is repeated. After that, stabilisation compares the replicas anyway.
_MAX_RESENDS = SWEEP_TICKS // RESEND_TICKS


class _PartialWrite(msgspec.Struct, gc=False):
    """A finished `operation` whose `copy` the replicas in `missing` have not confirmed."""

    operation: PendingOperation
    copy: Copy
    missing: set[int]
    last_sent: int
    resends: int = 0

    def state_for_hash(self) -> object:
        return self.operation, sorted(self.missing), self.last_sent, self.resends


class CatchUp:
    """Resends the writes of one coordinator until all replicas have confirmed them.

    Attributes:
        writes: The writes that some replica has not confirmed, by transaction number.
    """

    __slots__ = ("_peer", "writes")

    def __init__(self, peer: int) -> None:
        self.writes: dict[int, _PartialWrite] = {}
        self._peer = peer

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        return [write.state_for_hash() for write in self.writes.values()]

    def add(self, operation: PendingOperation, copy: Copy) -> None:
        """Follow the finished `operation`, if some but not all replicas have confirmed its `copy`.

        A write without a quorum is not repeated, because its client has been told of a timeout.
        """
        request = operation.request
        held = operation.held
        if operation.quorum <= len(held) < len(request.replicas):
            missing = set(request.replicas).difference(held)
            write = _PartialWrite(operation, copy, missing, operation.last_sent)
            self.writes[request.transaction] = write

    def on_reply(self, source: int, reply: Reply) -> None:
        """Stop sending a write to `source`, if `reply` shows that it has this or a newer copy."""
        write = self.writes.get(reply.transaction)
        if write and reply.copy and reply.copy.version >= write.copy.version:
            write.missing.discard(source)
            if not write.missing:
                del self.writes[reply.transaction]

    def run_due(self, now: int, ring: Ring, send: SendMessage) -> int:
        """Resend the writes that are due. Return the tick of the next call, or `NEVER`."""
        due = NEVER
        for transaction, write in list(self.writes.items()):
            if now - write.last_sent >= RESEND_TICKS:
                # A new replica gets the copy in its hand-over, and a former one does not need it.
                write.missing.intersection_update(ring.replicas(write.operation.request.key))
                self._resend(write, send)
                write.last_sent = now
                write.resends = write.resends + 1
            if write.missing and write.resends < _MAX_RESENDS:
                due = min(due, write.last_sent + RESEND_TICKS)
            else:
                del self.writes[transaction]
        return due

    def _resend(self, write: _PartialWrite, send: SendMessage) -> None:
        """Send the write again. From the second time on, another replica also forwards the copy.

        The forwarded copy passes a cut link. It is also stored if the replica declines the write.
        """
        operation = write.operation
        holders = [peer for peer in operation.held if peer != self._peer]
        transfer = Transfer(((operation.request.key, write.copy),))
        for replica in sorted(write.missing):
            send(replica, operation.write_request(write.copy))
            if write.resends and holders:
                send(holders[write.resends % len(holders)], Relay(self._peer, replica, transfer))
