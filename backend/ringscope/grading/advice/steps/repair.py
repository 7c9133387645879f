"""Check the repair step: after a replica fails, its keys are copied to a new replica."""

from collections.abc import Sequence

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import Sent
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.journey import OperationTrace
from ringscope.grading.advice.steps.messages import find_refusal, is_readable
from ringscope.grading.advice.steps.placement import diagnose_stale_ring
from ringscope.grading.advice.wording import OfCpp
from ringscope.support.phrasing import peer_set

#: A failed peer should have left the ring after this many ticks.
_RING_UPDATE_TICKS = 40


def find_repair_defect(trace: OperationTrace, peer: int, lacks: str) -> LossCause | None:
    """Return why the replica `peer` does not have the operation's key, or None if unknown.

    `lacks` is a sentence that reports the missing key. The diagnosis begins with it.
    """
    run = trace.live
    changes = [copy for copy in trace.changes_at(peer) if copy.tick <= trace.tick]
    if changes:
        tick = changes[-1].tick
        finding = f"{lacks} This peer had the key earlier, but erased it at tick {tick}."
        location = run.function("stabilise").location
        return peer_cause(defects.COPY_ERASED, finding, peer, tick, location)
    failed_at = run.log.group.first_failure
    if failed_at is None or failed_at >= trace.tick:
        location = run.function("serve").location
        return peer_cause(defects.KEY_MISSING, lacks, peer, trace.tick + 1, location)
    return _Repair(trace, peer, lacks, failed_at).diagnose()


class _Repair:
    """What the store did between a failure and an operation for which `peer` lacks the key.

    Attributes:
        holders: The live peers that have the key.
        sent: The store's messages in these ticks that belong to no client operation.
    """

    def __init__(self, trace: OperationTrace, peer: int, lacks: str, failed_at: int) -> None:
        self.trace = trace
        self.run = trace.live
        self.peer = peer
        self.lacks = lacks
        self.failed_at = failed_at
        self.ticks = range(failed_at + 1, trace.tick)
        group = self.run.log.group
        alive = [member for member in group.members if group.is_alive(member, trace.tick)]
        self.holders = [
            member for member in alive if trace.value_at(member, trace.tick) is not None
        ]
        of_clients = {operation.transaction for operation in self.run.operations}
        self.sent = [
            message
            for message in self.run.store_messages
            if message.tick in self.ticks and message.transaction not in of_clients
        ]

    def diagnose(self) -> LossCause | None:
        """Return why no copy of the key was stored at the peer, or None if that is unknown."""
        if refused := find_refusal(self.run, self.ticks):
            return refused
        key = self.trace.key.encode()
        if copies := [message for message in self.sent if key in message.payload]:
            return self._diagnose_sent_copies(copies)
        for holder in self.holders:
            if failed := self._overdue_in_ring(holder):
                symptom = f"{self.lacks} Peer {holder} has the key."
                return diagnose_stale_ring(self.run, holder, failed[0], self.trace.tick, symptom)
        if all(is_readable(message) for message in self.sent):
            return self._diagnose_unsent_copy()
        # A message with a pointer may have carried the key, so we cannot tell which step failed.
        return peer_cause(
            defects.KEY_MISSING,
            f"{self.lacks} This peer has not stored a copy since the failure at tick "
            f"{self.failed_at}.",
            self.peer,
            self.trace.tick + 1,
            self.run.function("stabilise").location,
        )

    def _diagnose_sent_copies(self, copies: Sequence[Sent]) -> LossCause:
        run = self.run
        if given := next((message for message in copies if message.target == self.peer), None):
            return peer_cause(
                defects.COPY_NOT_KEPT,
                f"{self.lacks} This peer got {given.name} with that key from peer {given.source} "
                f"at tick {given.arrival} (sent in {run.sender(given)}), but did not store the "
                "key.",
                self.peer,
                given.arrival,
                run.function("serve").location,
            )
        return peer_cause(
            defects.COPIES_ASTRAY,
            f"{self.lacks} Since the failure at tick {self.failed_at}, a copy of the key has been "
            f"sent only to {peer_set(message.target for message in copies)}.",
            self.peer,
            self.trace.tick + 1,
            run.sender(copies[-1]),
        )

    def _overdue_in_ring(self, holder: int) -> list[int]:
        """Return the failed peers that should have left the ring of `holder` by now."""
        group = self.run.log.group
        ring = self.run.ring(self.trace.tick - 1, holder) or ()
        deadline = self.trace.tick - _RING_UPDATE_TICKS
        crashed = [member for member in ring if member in group.failed]
        return [member for member in crashed if not group.is_alive(member, deadline)]

    def _diagnose_unsent_copy(self) -> LossCause:
        function = self.run.function("stabilise")
        if self.sent:
            seen = "no message has contained the key, except perhaps messages for client operations"
            when = "for every change of the ring"
        else:
            seen = "the store has sent messages only for client operations"
            when = "when the ring changes"
        finding = self.lacks
        if self.holders:
            have = "has" if len(self.holders) == 1 else "have"
            finding += f" Only {peer_set(self.holders)} still {have} the key."
        finding += f" Since the failure at tick {self.failed_at}, {seen}."
        if function.is_empty:
            finding += f" {function.name} is empty."
            reasons: list[str] = []
        elif not (function.location or self.run.names.is_cpp):
            finding += f" Your class has no method {function.name}."
            reasons = []
        else:
            reasons = [
                OfCpp(f"{function.name} is not called {when}"),
                f"{function.name} does not detect that this key needs a new replica",
            ]
        return LossCause(
            defects.NOT_REPLACED,
            finding,
            reasons,
            peers=self.holders or [self.peer],
            location=function.location,
            tick=self.trace.tick + 1,
        )
