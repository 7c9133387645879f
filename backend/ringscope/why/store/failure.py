"""Explain why the store refused an operation: the state of its key did not allow it."""

from typing import NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.history.incidents import STARTS, Incident
from ringscope.protocol.store.messages import Copy, WriteRequest
from ringscope.why.causes import last_memory_loss
from ringscope.why.facts.clients import KeyInTheWay, KeyState, NeverWritten
from ringscope.why.facts.store import ReplicasEmpty
from ringscope.why.traced_operation import TracedOperation


class FailureReason(NamedTuple):
    """One reason why the store refused a client operation, such as an earlier delete of the key.

    If a replica had no copy because its memory was empty, `incident` is the crash, leave or start
    that emptied it.
    """

    fact: KeyInTheWay | NeverWritten | ReplicasEmpty
    incident: Incident | None = None


def failure_reasons(traced: TracedOperation) -> list[FailureReason]:
    """Return the reasons why the store refused an operation.

    Usually there is one: an earlier write, such as a delete before a read, or a key that was never
    written. If the key should have existed, there is one for each replica that had no copy.
    """
    started = traced.started
    last = traced.rounds[-1]
    if isinstance(last.message, WriteRequest):
        return [_written_before(traced, last.message.copy)]
    replies = last.counted_replies()
    allows = OPERATIONS[started.kind].allows
    preventing = {
        replica: reply.reply.copy
        for replica, reply in replies.items()
        if not allows(_value(reply.reply.copy), started.operands)
    }
    copies = [copy for copy in preventing.values() if copy is not None]
    if copies:
        return [_written_before(traced, max(copies, key=lambda copy: copy.version))]
    if not any(event.value is not None for event in traced.stored):
        return [FailureReason(NeverWritten(started.tick, (), started.key))]
    newest = max(traced.stored, key=lambda event: event.version)
    if newest.value is None:  # The key was deleted, even if no tombstone is left.
        return [_written_before(traced, Copy(newest.version, None))]
    return [_no_copy(traced, replica, replies[replica].message.tick) for replica in preventing]


def _value(copy: Copy | None) -> str | None:
    return copy.value if copy else None


def _written_before(traced: TracedOperation, copy: Copy) -> FailureReason:
    """Blame a refused operation on the earlier write, such as a delete, that produced `copy`."""
    started = traced.started
    value = copy.value
    state: KeyState = "absent" if value is None else "differs"
    if value is not None and not OPERATIONS[started.kind].compares:
        state = "exists"
        created = traced.stored_by_end(traced.run.created[started.key])
        creates = (
            Copy(event.version, event.value) for event in created if event.version <= copy.version
        )
        copy = max(creates, key=lambda create: create.version, default=copy)
    transaction, kind, tick = traced.writer(copy) or (0, "", started.tick)
    return FailureReason(KeyInTheWay(tick, (), started.key, state, value, transaction, kind))


def _no_copy(traced: TracedOperation, replica: int, tick: int) -> FailureReason:
    """Return why a replica that replied in `tick` had no copy, although the key was written."""
    copies = traced.copies[tick - 1].items()
    holders = tuple(sorted(peer for peer, copy in copies if copy.value is not None))
    about = tick, (replica,), traced.started.key, holders
    restart = traced.incidents.last(replica, tick, *STARTS)
    if restart is not None and restart.began >= min(event.tick for event in traced.stored):
        loss = last_memory_loss(traced.incidents, replica, restart.began)
        return FailureReason(ReplicasEmpty(*about, restart.began), loss)
    return FailureReason(ReplicasEmpty(*about))
