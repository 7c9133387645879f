"""The emulated network: a message sent in one tick arrives in the next, unless a fault affects it.

When a message is sent, the effects of all active faults decide its delivery outcome. Without
faults, messages arrive in sending order. Network faults spare a message from a peer to itself.
There is no limit on the number or size of messages.

The network has two layers, which obey the same effects. Membership messages travel as packed
integers (see `codes`), because there can be millions of them. Store messages travel as envelopes:
tuples (source, target, message).

As long as faults only drop messages, all others arrive in the next tick and need no queue. If
messages may be delayed, or their target skips its turn, they are held in a `LayerQueue` until
`deliver_membership` or `deliver_store` returns them.
"""

from collections.abc import Callable, Sequence
from functools import partial
from itertools import compress
from typing import Any, ClassVar

import numpy as np

from ringscope.emulnet.by_kind import Hits, KindEffects
from ringscope.emulnet.codes import PEER_BITS, PEER_MASK, Codes, decode
from ringscope.emulnet.delivery import (
    CLOGGED,
    CLOGS,
    CODE,
    ORIGINAL,
    SENT,
    Column,
    CompiledEffects,
    compile_effects,
    drop_messages,
)
from ringscope.emulnet.effect import IN_FLIGHT, LOST, Effect
from ringscope.emulnet.layer_queue import NO_CODES, Delivery, LayerQueue, PeerMask
from ringscope.emulnet.message import Envelope
from ringscope.emulnet.traffic import MessageColumns, list_traffic

#: Takes a layer number and the tick. Returns whether an effect applies to a message just sent.
type MessageTest = Callable[[int, int], bool]


class EmulNet:
    """The emulated network between `size` peers, with a membership layer and a store layer.

    `kinds` has the names of the kinds of membership messages.

    Attributes:
        rules: The effects of the faults that apply to all kinds of messages, or None.
        kind_effects: The effects of the faults that apply to only one kind of message.
        hits: For each layer, how `kind_effects` affected the messages of the last tick.
        tap: An optional callback that receives each batch of store messages before it is sent.
        store_sent: All store messages of the last tick.
        store_in_flight: The messages of `store_sent` that were neither dropped nor delayed.
        envelopes: The contents of delayed store messages, by the tick in which they were sent.
        layers: The layers that this class simulates: 0 is membership, and 1 is the store.
    """

    layers: ClassVar[Sequence[int]] = 0, 1

    def __init__(self, size: int, kinds: Sequence[str]) -> None:
        self.rules: CompiledEffects | None = None
        self.kind_effects = KindEffects()
        self.tap: Callable[[Sequence[Envelope[Any]]], None] | None = None
        self.hits: dict[str, Hits] = {"membership": {}, "store": {}}
        self.membership = LayerQueue(0)
        self.store = LayerQueue(1)
        self.store_in_flight: list[Envelope[Any]] = []
        self.envelopes: dict[int, list[Envelope[Any]]] = {}
        self._size = size
        self._kinds = kinds
        self._posted: list[Envelope[Any]] = []
        #: Queues a store message for sending at the end of this tick. Peers are numbered from 1.
        self.post: Callable[[Envelope[Any]], None] = self._posted.append
        self.store_sent: list[Envelope[Any]] = []

    def grow(self, size: int) -> None:
        """Increase the number of peers to `size`."""
        self._size = size

    def set_effects(self, effects: Sequence[tuple[int, Effect]], peers: Column) -> None:
        """Replace the active fault effects, except those that are limited to one kind of message.

        Each item of `effects` is (key for its random numbers, effect). `peers` has all peer
        numbers.
        """
        self.rules = compile_effects(effects, peers) if effects else None

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        queues = [
            (queue.codes, queue.outcomes, queue.held, queue.needs_delivery(None))
            for queue in (self.membership, self.store)
        ]
        counted = [list(counts.values())] if (counts := self.kind_effects.counted) else []
        return queues, self.store_sent, self.envelopes, *counted

    # --- sending ----------------------------------------------------------------------------

    def send_membership(self, now: int, codes: Codes) -> None:
        """Send all membership messages of tick `now`, each packed into an integer."""
        hits: Hits = {}
        if (named := self.kind_effects.by_kind) and not named.keys().isdisjoint(self._kinds):
            sent = zip(*(column.tolist() for column in decode(codes)), strict=True)
            messages = ((source + 1, to + 1, self._kinds[kind]) for kind, source, to in sent)
            hits = self.kind_effects.hits(now, messages)
        self.hits["membership"] = hits
        self.membership.send(now, codes, self.rules, hits)

    def send_store(self, now: int) -> None:
        """Send the store messages queued by `post` in this tick. Call `send_membership` first."""
        if self.tap:
            self.tap(self._posted)
        if not (self._posted or self.store_sent):
            return
        self.store_sent = posted = self._posted.copy()
        self._posted.clear()
        hits = self.hits["store"] = self.kind_effects.hits_on(now, posted)
        self.store.send(now, endpoint_codes(posted), self.rules, hits)
        self.store_in_flight = posted
        if self.store.sent < len(posted):
            arriving = (self.store.outcomes == IN_FLIGHT).tolist()
            self.store_in_flight = list(compress(posted, arriving))

    # --- arriving ---------------------------------------------------------------------------

    def deliver_membership(self, now: int, paused_or_slowed: PeerMask | None) -> Delivery:
        """Return the membership messages that reach their targets in tick `now`.

        `paused_or_slowed` marks the peers that skip this tick. Their messages are listed as waiting
        instead of delivered.
        """
        return self.membership.deliver(now, paused_or_slowed, self.rules)

    def add_same_tick_messages(
        self, now: int, arriving: list[Envelope[Any]], paused_or_slowed: PeerMask | None
    ) -> list[Envelope[Any]]:
        """Return `arriving` unchanged, because every message takes at least one tick here.

        `CourseNet` overrides this to add messages that are sent and received in the same tick.
        """
        return arriving

    def receive_store(
        self, now: int, paused_or_slowed: PeerMask | None
    ) -> tuple[Delivery | None, list[Envelope[Any]]]:
        """Return (delivery record, store messages that arrive in tick `now`).

        `paused_or_slowed` marks the peers that skip this tick, and their messages stay in the
        network. The record is None in the simple case in which no message has to be held back.
        """
        if self.store.needs_delivery(paused_or_slowed):
            return self.deliver_store(now, paused_or_slowed)
        return None, self.store_in_flight

    def deliver_store(
        self, now: int, paused_or_slowed: PeerMask | None
    ) -> tuple[Delivery, list[Envelope[Any]]]:
        """Return the store messages that arrive in tick `now`, as the second item of a pair.

        The first item records which messages were delivered and which must wait. A message waits if
        `paused_or_slowed` marks its target as skipping this tick.
        """
        by_tick = self.envelopes
        by_tick[now - 1] = self.store_sent
        arrival = self.store.deliver(now, paused_or_slowed, self.rules)
        ticks = arrival.delivered[SENT].tolist()
        numbers = arrival.delivered[ORIGINAL].tolist()
        envelopes = [by_tick[sent][number] for sent, number in zip(ticks, numbers)]  # noqa: B905
        self.envelopes = {}
        if self.store.held.size:
            needed = set(self.store.held[SENT].tolist())
            self.envelopes = {tick: sent for tick, sent in by_tick.items() if tick in needed}
        return arrival, envelopes

    def drop_waiting(self, now: int, peer: int) -> None:
        """Drop the unread messages of a `peer` that crashes at tick `now`. Peers count from 1."""
        for queue in (self.membership, self.store):
            queue.drop_waiting(now, peer - 1)

    @property
    def has_store_traffic(self) -> bool:
        """Whether a store message is about to be sent, was sent in the last tick, or is delayed."""
        return bool(self._posted or self.store_sent) or self.store.held.size > 0

    # --- the messages of the last tick ------------------------------------------------------

    @property
    def sent(self) -> int:
        """Number of messages sent in the last tick and not lost."""
        return self.membership.sent + self.store.sent

    @property
    def lost(self) -> int:
        """The number of messages that faults dropped in the last tick."""
        return self.membership.lost + self.store.lost

    def message_test(self, key: int, effect: Effect, peers: Column) -> MessageTest:
        """Return a function `test(layer, tick)` that detects whether a fault has hit a message.

        It is true if `effect` applies to at least one message just sent on `layer` (0 for
        membership, 1 for the store). `effect` must not be limited to one kind of message. `key`
        seeds its random decisions, and `peers` has all peer numbers.
        """
        return partial(
            self._loses_any, compile_effects([(key, effect._replace(outcome=LOST))], peers)
        )

    def _loses_any(self, effect: CompiledEffects, layer: int, now: int) -> bool:
        queue = self.store if layer else self.membership
        codes = queue.codes
        # A clog also applies to the messages that an earlier clog has held.
        if effect.may_delay and effect.rows[0, CLOGS]:
            codes = np.concatenate((codes, queue.held[CODE, queue.held[CLOGGED] > 0]))
        if not len(codes):
            return False
        outcomes = np.empty(len(codes), np.int8)
        return len(drop_messages(codes, now, layer, effect.rows, effect.ends, outcomes)) < len(
            codes
        )

    def sent_in(self, layer: str) -> list[Envelope[Any]]:
        """Return the envelopes that `layer` sent in the last tick.

        The list is empty for "membership", whose messages are packed integers in this network.
        """
        return self.store_sent if layer == "store" else []

    def membership_traffic(self) -> MessageColumns:
        """Return all membership messages of the last tick, in sending order."""
        queue = self.membership
        codes = queue.codes
        copies = queue.copies
        if len(copies):
            codes = np.concatenate((codes, codes[copies]))
        kinds, sources, targets = decode(codes)
        return MessageColumns(
            [self._kinds[kind] for kind in kinds.tolist()],
            (sources + 1).tolist(),
            (targets + 1).tolist(),
            queue.outcomes.tolist(),
            queue.arrivals(),
            [],
            [],
            copies.tolist(),
        )

    def store_traffic(self) -> MessageColumns:
        """Return all store messages of the last tick, in sending order."""
        return list_traffic(self.store_sent, self.store)

    def sent_by_peer(self, queue: LayerQueue) -> list[int]:
        """Return how many messages each peer sent through `queue` in the last tick.

        Messages that a fault dropped are not counted.
        """
        if not len(queue.in_flight):
            return [0] * self._size
        sources = (queue.in_flight >> PEER_BITS) & PEER_MASK
        by_peer: list[int] = np.bincount(sources, minlength=self._size).tolist()
        return by_peer


def endpoint_codes(envelopes: Sequence[Envelope[Any]]) -> Codes:
    """Pack the source and the target of each of the `envelopes` into an integer."""
    ends = [((source - 1) << PEER_BITS) | (target - 1) for source, target, _ in envelopes]
    return np.array(ends, np.int64) if ends else NO_CODES
