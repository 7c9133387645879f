"""The messages of one layer: those sent last, and those held for a later tick.

Messages are columns of integers; nothing here depends on their content.  A *clogged* message has no
tick of arrival until its link is free.  A message whose target takes no turn when it arrives
*waits*.
"""

from typing import TypeAlias

import msgspec
import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.by_kind import Hits, apply_hits
from ringscope.emulnet.codes import PEER_MASK, Codes, copy_into
from ringscope.emulnet.effect import IN_FLIGHT
from ringscope.emulnet.fates import (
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
    Fates,
    Messages,
    clogged_mask,
    compile_effects,
    delay_messages,
    drop_messages,
)
from ringscope.kernel import kernel

PeerMask: TypeAlias = NDArray[np.bool_]

NO_CODES: Codes = np.empty(0, np.int64)
_NO_FATES: Fates = np.empty(0, np.int8)
_NO_PEERS: PeerMask = np.empty(0, np.bool_)
_NO_MESSAGES: Messages = np.empty((FIELDS, 0), np.int64)
_NO_EFFECTS = compile_effects([], NO_CODES)


class Delivery(msgspec.Struct, frozen=True, gc=False):
    """Held messages that change in a tick: those `delivered`, in order, and those that begin to
    wait.
    """

    delivered: Messages
    waiting: Messages

    def released(self, now: int) -> Messages:
        """Return the delivered messages whose tick of arrival had not been announced."""
        return self.delivered[:, self.delivered[ANNOUNCED] != now]


class LayerQueue:
    """The messages of one layer.

    codes: those sent last; in_flight: those of them that were not lost.
    fates: of all messages sent last, including copies that faults made, copies at the end.
    held: messages that arrive in another tick than the next.
    sent, lost: how many of those sent last are in flight, and how many were lost or cut.
    """

    def __init__(self, number: int) -> None:
        self.codes = self.in_flight = NO_CODES
        self.fates, self.held = _NO_FATES, _NO_MESSAGES
        self.sent = self.lost = 0
        self._number = number
        self._sent_in = -1  # tick of the messages sent last
        self._holds = False  # whether they are held
        self._sent = self.held  # the messages sent last, if they are held

    def send(
        self, now: int, codes: Codes, rules: CompiledEffects | None, hits: Hits | None = None
    ) -> None:
        """Send the messages `codes` and decide their fate; `hits`: of effects on their kinds."""
        self._sent_in, self.codes = now, codes
        self._holds = rules is not None and rules.may_delay and len(codes) > 0
        if hits:
            self._send_hit(now, rules or _NO_EFFECTS, hits)
        elif not len(codes):
            self.fates, self.in_flight = _NO_FATES, codes
        elif rules is None:
            self.fates, self.in_flight = np.zeros(len(codes), np.int8), codes
        elif not rules.may_delay:
            self.fates = np.empty(len(codes), np.int8)
            self.in_flight = drop_messages(
                codes, now, self._number, rules.rows, rules.ends, self.fates
            )
        else:
            self.fates, self._sent, self.in_flight, self.held = delay_messages(
                codes, now, self._number, rules.rows, rules.ends, self.held
            )
        self.sent = len(self.in_flight)
        self.lost = len(codes) - self.sent

    def _send_hit(self, now: int, rules: CompiledEffects, hits: Hits) -> None:
        codes, self._holds = self.codes, True
        fates, sent, _, _ = delay_messages(
            codes, now, self._number, rules.rows, rules.ends, _NO_MESSAGES
        )
        self.fates, self._sent = apply_hits(hits, fates, sent)
        self.in_flight, passing = codes, self._sent
        if 0 in passing[ANNOUNCED].tolist():
            passes = passing[ANNOUNCED] != 0
            self.in_flight, passing = codes[passes[: len(codes)]], passing[:, passes]
        self.held = np.ascontiguousarray(np.concatenate((self.held, passing), 1))

    def needs_delivery(self, resting: PeerMask | None) -> bool:
        """Whether `deliver` returns anything else than `in_flight` of the tick before."""
        some = len(self.codes) > 0 and (self._holds or resting is not None)
        return some or self.held.size > 0

    @property
    def copies(self) -> Codes:
        """For each copy that a fault made of a message sent last: the number of its original."""
        return self._sent[ORIGINAL, len(self.codes) :] if self._holds else NO_CODES

    def arrivals(self) -> list[int]:
        """Return the ticks in which the messages sent last arrive; see `events.MessagesSent`."""
        if self._holds:
            announced: list[int] = self._sent[ANNOUNCED].tolist()
            return announced
        next_tick = self._sent_in + 1
        if not self.lost:
            return [next_tick] * len(self.fates)
        return [next_tick if fate == IN_FLIGHT else 0 for fate in self.fates.tolist()]

    def deliver(
        self, now: int, resting: PeerMask | None, rules: CompiledEffects | None
    ) -> Delivery:
        """Return the messages that arrive in this tick.

        resting: peers (numbered from 0) that take no turn; None: none.  Their messages wait.

        Order: by tick of arrival, then messages that are not overtaken, then by sending order with
        each copy right after its original.
        """
        if self.held.size and np.count_nonzero(self.held[CLOGGED]):
            self._free(now, rules)
        codes, fates = (NO_CODES, _NO_FATES) if self._holds else (self.codes, self.fates)
        resting = _NO_PEERS if resting is None else resting
        taken, waiting, self.held = split_arrivals(self.held, codes, fates, now, resting)
        return Delivery(taken, waiting)

    def _free(self, now: int, rules: CompiledEffects | None) -> None:
        """Release the clogged messages whose links are free."""
        free = self.held[CLOGGED] > 0
        if rules is not None:
            free &= ~clogged_mask(self.held[CODE], now, rules.rows, rules.ends)
        self.held[DUE, free] = np.maximum(self.held[DUE, free], now)
        self.held[CLOGGED, free] = 0

    def drop_waiting(self, now: int, peer: int) -> None:
        """Drop the messages that reached `peer` (numbered from 0) before `now`: it has crashed."""
        messages = self.held
        if not messages.size:
            return
        there = (messages[DUE] < now) & (messages[CLOGGED] == 0)
        stays = ~(there & ((messages[CODE] & PEER_MASK) == peer))
        self.held = messages.compress(stays, axis=1)  # in C's order, as the kernels leave it


@kernel
def split_arrivals(
    held: Messages, codes: Codes, fates: Fates, now: int, resting: PeerMask
) -> tuple[Messages, Messages, Messages]:
    """Return the messages delivered, in order, those that begin to wait, and all that remain held.

    codes, fates: messages sent in the last tick, if they simply arrive.
    """
    before, most = held.shape[1], held.shape[1] + len(codes)
    messages = np.zeros((FIELDS, most), np.int64)
    for field in range(FIELDS):
        copy_into(messages[field], held[field])
    count = before
    for number in range(len(codes)):
        if fates[number] == IN_FLIGHT:
            messages[CODE, count], messages[SENT, count] = codes[number], now - 1
            messages[NUMBER, count] = messages[ORIGINAL, count] = number
            messages[DUE, count] = messages[ANNOUNCED, count] = now
            count += 1
    taken = np.empty(count, np.int64)
    waiting, staying = taken.copy(), taken.copy()
    takes = waits = stays = 0
    for place in range(count):
        due = messages[DUE, place] <= now and not messages[CLOGGED, place]
        if due and not (len(resting) and resting[messages[CODE, place] & PEER_MASK]):
            taken[takes] = place
            takes += 1
            continue
        staying[stays] = place
        stays += 1
        if due and messages[ANNOUNCED, place] == now:
            messages[ANNOUNCED, place] = UNKNOWN
            waiting[waits] = place
            waits += 1
    taken = taken[:takes]
    if not is_sorted(messages, taken):
        for field in (NUMBER, ORIGINAL, SENT, OVERTAKEN, DUE):  # each keeps the order before it
            taken = taken[np.argsort(messages[field][taken], kind="mergesort")]
    return messages[:, taken], messages[:, waiting[:waits]], messages[:, staying[:stays]]


@kernel
def is_sorted(messages: Messages, places: Column) -> bool:
    """Return whether the messages at these places are in order of delivery."""
    for place in range(1, len(places)):
        for field in (DUE, OVERTAKEN, SENT, ORIGINAL, NUMBER):
            less = messages[field, places[place - 1]] - messages[field, places[place]]
            if less > 0:
                return False
            if less < 0:
                break
    return True
