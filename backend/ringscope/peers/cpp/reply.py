"""Match the records in a reply of the C++ driver with the calls and messages that caused them.

A reply is a flat list of records (see `wire`). It refers to a call and to a message only by their
positions in the request. The first item of each record is its kind.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ringscope.emulnet.message import Envelope
from ringscope.events import AnyEvent
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.messages import CppMessage


@dataclass(slots=True)
class CppCall:
    """One call of a student's function, or the part of a call that handled one message.

    Attributes:
        step: The function that was called, such as `wire.NODE_LOOP`.
        handled: The message that was handled, if any.
        receive_index: The index of `handled` in the order of receiving, or -1 if there is no
            message.
        transaction: The client operation that caused the call or the message, or 0 for none.
        records: The records that follow the `CALL` record.
        sent: The messages that the call sent. The host fills this in only for a watched call.
        events: The events that the call caused, also only for a watched call.
    """

    tick: int
    step: int
    peer: int
    handled: Envelope[CppMessage] | None
    receive_index: int
    transaction: int
    records: list[wire.Record]
    sent: list[Envelope[CppMessage]]
    events: list[AnyEvent]

    @property
    def name(self) -> str:
        """The name of the function that was called."""
        return wire.FUNCTIONS[self.step]


def payloads_of(inbox: Sequence[Envelope[CppMessage]]) -> list[bytes]:
    """Return the payloads in the order of receiving, which is the reverse of the inbox's order."""
    if not inbox:  # This is a shortcut for speed, since many inboxes are empty.
        return []
    return [message.payload for _, _, message in reversed(inbox)]


def split_reply(
    tick: int,
    records: Sequence[wire.Record],
    calls: Sequence[wire.Call],
    inboxes: Mapping[int, Sequence[Envelope[CppMessage]]],
    operations: Mapping[int, int],
) -> list[CppCall]:
    """Return a `CppCall` for each `CALL` record in the reply to a request of `tick`.

    Args:
        records: The reply.
        calls: The calls of the request.
        inboxes: The inbox of each peer, as it was passed to `payloads_of`.
        operations: Maps the index of each call that starts a client operation to its number.
    """
    reports = []
    call_records: list[wire.Record] = []
    for record in records:
        if record[0] != wire.CALL:
            call_records.append(record)
            continue
        _, call_index, receive_index = record
        step, peer, _, _ = calls[call_index]
        if receive_index >= 0:
            handled = inboxes[peer][-1 - receive_index]  # `payloads_of` has reversed the inbox.
            _, _, message = handled
            transaction = message.transaction
        else:
            handled = None
            transaction = operations.get(call_index, 0)
        call_records = []
        reports.append(
            CppCall(tick, step, peer, handled, receive_index, transaction, call_records, [], [])
        )
    return reports


def only_crashes(records: Sequence[wire.Record]) -> list[wire.Record]:
    """Return a reply that has the same calls as `records`, but reports only their crashes."""
    return [record for record in records if record[0] in (wire.CALL, wire.CRASHED)]


def find_answer(records: Sequence[wire.Record]) -> list[int] | None:
    """Return the numbers that a call such as `findNodes` has returned, or None if it did not."""
    for kind, *fields in records:
        if kind == wire.ANSWER:
            numbers: list[int] = fields[0]
            return numbers
    return None
