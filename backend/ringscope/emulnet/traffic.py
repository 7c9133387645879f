"""Convert the messages of one tick into parallel lists, for events and snapshots."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from ringscope.emulnet.delivery import NUMBER, SENT, Messages
from ringscope.emulnet.layer_queue import Delivery, LayerQueue
from ringscope.emulnet.message import Envelope
from ringscope.events import Layer, MessagesHeld, MessagesReleased

type Keys = tuple[str, ...]


class MessageColumns(NamedTuple):
    """The messages of one tick as parallel lists, with the same fields as `events.MessagesSent`.

    `outcomes` has the delivery outcomes, and `arrivals` the ticks of arrival. Duplicates come last,
    and `copies` has the index of each one's original.
    """

    kinds: list[str]
    sources: list[int]
    targets: list[int]
    outcomes: list[int]
    arrivals: list[int]
    keys: list[Keys]
    transactions: list[int]
    copies: list[int]


def list_traffic(sent: Sequence[Envelope[Any]], queue: LayerQueue) -> MessageColumns:
    """Convert the messages that `queue` has `sent` last into lists, and append their duplicates."""
    if not sent:
        return MessageColumns([], [], [], [], [], [], [], [])
    copies = queue.copies.tolist()
    everything = [*sent, *(sent[original] for original in copies)] if copies else sent
    sources, targets, messages = map(list, zip(*everything, strict=True))
    kinds = [message.kind for message in messages]
    outcomes = queue.outcomes.tolist()
    arrivals = queue.arrivals()
    keys = [message.keys for message in messages]
    transactions = [message.transaction for message in messages]
    return MessageColumns(kinds, sources, targets, outcomes, arrivals, keys, transactions, copies)


def hold_events(
    now: int, layer: Layer, arrival: Delivery
) -> Iterator[MessagesHeld | MessagesReleased]:
    """Yield events for the messages that start or stop waiting in `arrival`, at tick `now`.

    `MessagesHeld` lists messages that start to wait for a paused or slowed peer. `MessagesReleased`
    lists messages that are delivered after waiting for such a peer, or for a blocked link.
    """
    if arrival.waiting.size:
        yield MessagesHeld(now, layer, *_identify(arrival.waiting))
    released = arrival.released(now)
    if released.size:
        yield MessagesReleased(now, layer, *_identify(released))


def _identify(messages: Messages) -> tuple[list[int], list[int]]:
    return messages[SENT].tolist(), messages[NUMBER].tolist()
