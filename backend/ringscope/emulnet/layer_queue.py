"""The message queue of one network layer: the last tick's messages, and the delayed ones.

Messages are stored as columns of integers, without their content. A *clogged* message is held on a
blocked link, and has no arrival tick until the link is free. A message *waits* if it has arrived at
a peer that skips its turn.
"""

import msgspec
import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.by_kind import Hits, apply_hits
from ringscope.emulnet.codes import PEER_MASK, Codes, copy_into
from ringscope.emulnet.delivery import (
    ANNOUNCED,
    CLOGGED,
    CODE,
    DUE,
    FIELDS,
    NUMBER,
    ORIGINAL,
    OVERTAKEN,
    SENT,
    UNKNOWN,
    Column,
    CompiledEffects,
    Messages,
    Outcomes,
    clogged_mask,
    compile_effects,
    delay_messages,
    drop_messages,
)
from ringscope.emulnet.effect import IN_FLIGHT
from ringscope.support.kernel import kernel

type PeerMask = NDArray[np.bool_]

NO_CODES: Codes = np.empty(0, np.int64)
_NO_OUTCOMES: Outcomes = np.empty(0, np.int8)
_NO_PEERS: PeerMask = np.empty(0, np.bool_)
_NO_MESSAGES: Messages = np.empty((FIELDS, 0), np.int64)
_NO_EFFECTS = compile_effects([], NO_CODES)


class Delivery(msgspec.Struct, frozen=True, gc=False):
    """The messages that reach their targets in one tick.

    Attributes:
        delivered: The messages that their targets receive, in order of delivery.
        waiting: The messages that start to wait, because their target skips its turn.
    """

    delivered: Messages
    waiting: Messages

    def released(self, now: int) -> Messages:
        """Return the messages delivered in tick `now` after being held for an unknown time.

        These were on a blocked link, or waited for a paused or slowed peer.
        """
        return self.delivered[:, self.delivered[ANNOUNCED] != now]


class LayerQueue:
    """The messages in transit on one network layer: membership (`number` 0) or the store (1).

    Attributes:
        codes: The messages sent in the last tick, as packed integers.
        in_flight: The `codes` that no fault dropped.
        outcomes: The delivery outcome of each of the `codes`, and then of each duplicate.
        held: The messages queued for later delivery. While a fault can delay messages, every
            message that is not dropped goes through this queue.
        sent: The length of `in_flight`.
        lost: The number of `codes` that faults dropped.
    """

    def __init__(self, number: int) -> None:
        self.codes = self.in_flight = NO_CODES
        self.outcomes = _NO_OUTCOMES
        self.held = _NO_MESSAGES
        self.sent = self.lost = 0
        self._number = number
        self._sent_in = -1  # The tick in which `codes` were sent.
        self._holds = False  # Whether `codes` were queued in `held`.
        self._sent = self.held  # The full table of the last messages, valid if `_holds`.

    def send(
        self, now: int, codes: Codes, rules: CompiledEffects | None, hits: Hits | None = None
    ) -> None:
        """Send the messages `codes` (packed as integers) in tick `now`, and apply faults to them.

        Args:
            rules: The effects of the faults that apply to all kinds of messages, if there are any.
            hits: By message index, the effects of faults that are limited to one kind of message.
        """
        self._sent_in = now
        self.codes = codes
        self._holds = rules is not None and rules.may_delay and len(codes) > 0
        if hits:
            self._send_with_hits(now, rules or _NO_EFFECTS, hits)
        elif not len(codes):
            self.outcomes = _NO_OUTCOMES
            self.in_flight = codes
        elif rules is None:
            self.outcomes = np.zeros(len(codes), np.int8)
            self.in_flight = codes
        elif not rules.may_delay:
            self.outcomes = np.empty(len(codes), np.int8)
            self.in_flight = drop_messages(
                codes, now, self._number, rules.rows, rules.ends, self.outcomes
            )
        else:
            self.outcomes, self._sent, self.in_flight, self.held = delay_messages(
                codes, now, self._number, rules.rows, rules.ends, self.held
            )
        self.sent = len(self.in_flight)
        self.lost = len(codes) - self.sent

    def _send_with_hits(self, now: int, rules: CompiledEffects, hits: Hits) -> None:
        codes = self.codes
        self._holds = True
        outcomes, sent, _, _ = delay_messages(
            codes, now, self._number, rules.rows, rules.ends, _NO_MESSAGES
        )
        self.outcomes, self._sent = apply_hits(hits, outcomes, sent)
        self.in_flight = codes
        passing = self._sent
        if 0 in passing[ANNOUNCED].tolist():
            passes = passing[ANNOUNCED] != 0
            self.in_flight = codes[passes[: len(codes)]]
            passing = passing[:, passes]
        self.held = np.ascontiguousarray(np.concatenate((self.held, passing), 1))

    def needs_delivery(self, paused_or_slowed: PeerMask | None) -> bool:
        """Return whether the caller must use `deliver` to find out which messages arrive now.

        If not, nothing is delayed, and the last tick's messages arrive unless they were dropped.
        `paused_or_slowed` marks the peers that skip this tick and so cannot receive, or is None.
        """
        may_be_held = len(self.codes) > 0 and (self._holds or paused_or_slowed is not None)
        return may_be_held or self.held.size > 0

    @property
    def copies(self) -> Codes:
        """For each duplicate that a fault made in the last tick, the index of its original."""
        return self._sent[ORIGINAL, len(self.codes) :] if self._holds else NO_CODES

    def arrivals(self) -> list[int]:
        """Return when each message of the latest `send` will arrive, as a tick number.

        A dropped message has 0. A message that is held until a fault ends has `UNKNOWN`.
        """
        if self._holds:
            announced: list[int] = self._sent[ANNOUNCED].tolist()
            return announced
        next_tick = self._sent_in + 1
        if not self.lost:
            return [next_tick] * len(self.outcomes)
        return [next_tick if outcome == IN_FLIGHT else 0 for outcome in self.outcomes.tolist()]

    def deliver(
        self, now: int, paused_or_slowed: PeerMask | None, rules: CompiledEffects | None
    ) -> Delivery:
        """Remove and return the messages that arrive in tick `now`.

        They are ordered by the tick in which they were due, and then by sending order. A duplicate
        follows its original. Messages that a fault reorders come last among those due in their
        tick.

        Args:
            paused_or_slowed: Marks the peers (numbered from 0) that skip this tick, or None if no
                peer does. Their messages wait.
            rules: The effects of the active faults, which decide whether a link is still blocked.
        """
        if self.held.size and np.count_nonzero(self.held[CLOGGED]):
            self._free(now, rules)
        codes, outcomes = (NO_CODES, _NO_OUTCOMES) if self._holds else (self.codes, self.outcomes)
        paused_or_slowed = _NO_PEERS if paused_or_slowed is None else paused_or_slowed
        taken, waiting, self.held = split_arrivals(
            self.held, codes, outcomes, now, paused_or_slowed
        )
        return Delivery(taken, waiting)

    def _free(self, now: int, rules: CompiledEffects | None) -> None:
        """Release the held messages whose links are no longer blocked."""
        free = self.held[CLOGGED] > 0
        if rules is not None:
            free &= ~clogged_mask(self.held[CODE], now, rules.rows, rules.ends)
        self.held[DUE, free] = np.maximum(self.held[DUE, free], now)
        self.held[CLOGGED, free] = 0

    def drop_waiting(self, now: int, peer: int) -> None:
        """Drop the messages that reached a crashed `peer` (numbered from 0) before tick `now`."""
        messages = self.held
        if not messages.size:
            return
        has_arrived = (messages[DUE] < now) & (messages[CLOGGED] == 0)
        stays = ~(has_arrived & ((messages[CODE] & PEER_MASK) == peer))
        # `compress` keeps the C memory layout that the kernels are compiled for.
        self.held = messages.compress(stays, axis=1)


@kernel
def split_arrivals(
    held: Messages, codes: Codes, outcomes: Outcomes, now: int, paused_or_slowed: PeerMask
) -> tuple[Messages, Messages, Messages]:
    """Sort the messages in transit by what happens to them in tick `now`, into three tables.

    The tables are the delivered messages in delivery order, the messages that start to wait for
    their target, and all messages that stay queued, including the waiting ones.

    Args:
        held: The messages that are already queued.
        codes: Further messages, sent in the last tick and packed as integers.
        outcomes: The delivery outcome of each of the `codes`.
        paused_or_slowed: Marks the peers that skip this tick. It is empty if no peer does.
    """
    before = held.shape[1]
    capacity = held.shape[1] + len(codes)
    messages = np.zeros((FIELDS, capacity), np.int64)
    for field in range(FIELDS):
        copy_into(messages[field], held[field])
    count = before
    for number in range(len(codes)):
        if outcomes[number] == IN_FLIGHT:
            messages[CODE, count] = codes[number]
            messages[SENT, count] = now - 1
            messages[NUMBER, count] = messages[ORIGINAL, count] = number
            messages[DUE, count] = messages[ANNOUNCED, count] = now
            count += 1
    taken = np.empty(count, np.int64)
    waiting = taken.copy()
    staying = taken.copy()
    takes = waits = stays = 0
    for index in range(count):
        due = messages[DUE, index] <= now and not messages[CLOGGED, index]
        if due and not (
            len(paused_or_slowed) and paused_or_slowed[messages[CODE, index] & PEER_MASK]
        ):
            taken[takes] = index
            takes += 1
            continue
        staying[stays] = index
        stays += 1
        if due and messages[ANNOUNCED, index] == now:
            messages[ANNOUNCED, index] = UNKNOWN
            waiting[waits] = index
            waits += 1
    taken = taken[:takes]
    if not is_in_delivery_order(messages, taken):
        # The sort is stable, so the last field is the most significant.
        for field in (NUMBER, ORIGINAL, SENT, OVERTAKEN, DUE):
            taken = taken[np.argsort(messages[field][taken], kind="mergesort")]
    return messages[:, taken], messages[:, waiting[:waits]], messages[:, staying[:stays]]


@kernel
def is_in_delivery_order(messages: Messages, indexes: Column) -> bool:
    """Return whether the messages at these `indexes` are already in delivery order."""
    for index in range(1, len(indexes)):
        for field in (DUE, OVERTAKEN, SENT, ORIGINAL, NUMBER):
            difference = messages[field, indexes[index - 1]] - messages[field, indexes[index]]
            if difference > 0:
                return False
            if difference < 0:
                break
    return True
