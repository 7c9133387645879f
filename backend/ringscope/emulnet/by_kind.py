"""Apply the faults that affect only one kind of message, or only a single message.

The compiled code in `delivery` decides what happens to a message from its source and target alone.
This module then adjusts that outcome for faults that depend on the message's kind. Its random draws
depend on the tick and the link, but not on messages of other kinds or on other links.
"""

from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import Any

import msgspec
import numpy as np

from ringscope.emulnet.delivery import ANNOUNCED, CLOGGED, DUE, NUMBER, ORIGINAL, Messages, Outcomes
from ringscope.emulnet.effect import CUT, HELD, IN_FLIGHT, LOST, Effect
from ringscope.emulnet.message import Envelope
from ringscope.support.randomness import draw_below

#: A probability of 1, on the scale of the random draws.
_CERTAIN = 1 << 31


class Hit(msgspec.Struct, frozen=True):
    """Records that a `fault` affects one message with `effect`. `ticks` is the delay, or 0."""

    fault: Hashable
    effect: Effect
    ticks: int


#: The hits on each message, by the index of the message within its tick and layer.
type Hits = Mapping[int, Sequence[Hit]]


class KindEffects:
    """The active faults that affect only one kind of message, with what each of them does.

    Attributes:
        by_kind: For each kind, a list of (fault, key for its random numbers, effect).
        counted: For each fault that targets only the n-th matching message, the number of matching
            messages so far.
        spent: The faults in `counted` that have reached their n-th message.
    """

    def __init__(self) -> None:
        self.by_kind: dict[str, list[tuple[Hashable, int, Effect]]] = {}
        self.counted: dict[Hashable, int] = {}
        self.spent: list[Hashable] = []

    def add(self, fault: Hashable, key: int, effect: Effect) -> None:
        """Activate the `effect` of `fault`. `key` seeds the fault's random decisions."""
        self.by_kind.setdefault(effect.kind, []).append((fault, key, effect))
        if effect.only:
            self.counted.setdefault(fault, 0)

    def remove(self, faults: Sequence[Hashable]) -> None:
        """Deactivate the effects of `faults`, which are compared by identity."""
        ended = set(map(id, faults))
        for kind, effects in list(self.by_kind.items()):
            self.by_kind[kind] = [entry for entry in effects if id(entry[0]) not in ended]
            if not self.by_kind[kind]:
                del self.by_kind[kind]
        for fault in faults:
            self.counted.pop(fault, None)
        self.spent = [fault for fault in self.spent if fault in self.counted]

    def hits_on(self, now: int, envelopes: Sequence[Envelope[Any]]) -> Hits:
        """Return the effects that apply to the `envelopes` sent in tick `now`, by message index.

        The call also counts the messages for faults that target the n-th message, so make it only
        once for the same messages.
        """
        if not self.by_kind:
            return {}
        for envelope in envelopes:
            if envelope[2].kind in self.by_kind:
                return self.hits(
                    now, [(source, to, message.kind) for source, to, message in envelopes]
                )
        return {}

    def hits(self, now: int, messages: Iterable[tuple[int, int, str]]) -> Hits:
        """Return the effects that apply to the `messages` sent in tick `now`, by message index.

        Each message is (source, target, kind). The call also counts the messages for faults that
        target the n-th message, so make it only once for the same messages.
        """
        found: dict[int, list[Hit]] = {}
        last_draw: dict[tuple[int, int, str], int] = {}
        for number, message in enumerate(messages):
            source, target, kind = message
            if source == target or kind not in self.by_kind:
                continue
            # Each message uses two random draws: one for the probability and one for the delay.
            draw_index = last_draw[message] = last_draw.get(message, -2) + 2
            link = (source << 16) ^ target
            for fault, key, effect in self.by_kind[kind]:
                if effect.links and not effect.links.connects(source, target):
                    continue
                if effect.only and not self._count_and_match(fault, effect.only):
                    continue
                chance = effect.probability * _CERTAIN
                if chance < _CERTAIN and draw_below(_CERTAIN, key, now, link, draw_index) >= chance:
                    continue
                ticks, most = effect.late
                if most > ticks:
                    ticks += draw_below(most - ticks + 1, key, now, link, draw_index + 1)
                found.setdefault(number, []).append(Hit(fault, effect, ticks))
        return found

    def _count_and_match(self, fault: Hashable, only: int) -> bool:
        """Count a message that matches `fault`, and return whether the count now equals `only`."""
        self.counted[fault] += 1
        if self.counted[fault] == only:
            self.spent.append(fault)
        return self.counted[fault] == only


def apply_hits(
    hits: Hits, delivery_outcomes: Outcomes, sent: Messages
) -> tuple[Outcomes, Messages]:
    """Apply the losses, delays and duplications in `hits` to the messages `sent` in one tick.

    `delivery_outcomes` has the delivery outcome of each message so far. Returns updated copies of
    `delivery_outcomes` and `sent`, with any new duplicates at the end.
    """
    messages = sent.T.tolist()
    outcomes = delivery_outcomes.tolist()
    for index in range(len(messages)):
        message = messages[index]
        if not (own_hits := hits.get(message[ORIGINAL])) or outcomes[index] in (LOST, CUT):
            continue
        if any(hit.effect.outcome for hit in own_hits):
            outcomes[index] = LOST
            message[ANNOUNCED] = 0
            continue
        for hit in own_hits:
            if hit.ticks and not hit.effect.copies:
                outcomes[index] = HELD
                _postpone(message, hit.ticks)
        for hit in own_hits:
            if hit.effect.copies and index == message[ORIGINAL]:
                copy = message.copy()
                copy[NUMBER] = len(messages)
                _postpone(copy, hit.ticks)
                messages.append(copy)
                outcomes.append(HELD if hit.ticks or outcomes[index] else IN_FLIGHT)
    return np.array(outcomes, np.int8), np.array(messages, np.int64).T


def _postpone(message: list[int], ticks: int) -> None:
    message[DUE] += ticks
    if not message[CLOGGED]:
        message[ANNOUNCED] = message[DUE]
