"""Effects on the messages of one kind, or on a single message.

The kernels of `fates` know only the two ends of a message.  These effects change what the kernels
have decided.  Their draws depend on tick and link, and not on messages of other kinds or links.
"""

from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import Any, TypeAlias

import msgspec
import numpy as np

from ringscope.emulnet.effect import CUT, HELD, IN_FLIGHT, LOST, Effect
from ringscope.emulnet.fates import ANNOUNCED, CLOGGED, DUE, NUMBER, ORIGINAL, Fates, Messages
from ringscope.emulnet.message import Envelope
from ringscope.randomness import draw_below

_CERTAIN = 1 << 31


class Hit(msgspec.Struct, frozen=True):
    """The `effect` of a `fault` has met a message, and has drawn these extra `ticks`."""

    fault: Hashable
    effect: Effect
    ticks: int


#: By number of a message in its tick and layer.
Hits: TypeAlias = Mapping[int, Sequence[Hit]]


class KindEffects:
    """The active effects that name a kind of message.

    by_kind: each with its fault, and the key of its random stream.
    counted: by fault for a single message, how many it has seen of its kind on its links.
    spent: the faults whose single message has been sent.
    """

    def __init__(self) -> None:
        self.by_kind: dict[str, list[tuple[Hashable, int, Effect]]] = {}
        self.counted: dict[Hashable, int] = {}
        self.spent: list[Hashable] = []

    def add(self, fault: Hashable, key: int, effect: Effect) -> None:
        """Add the effect of a fault that begins."""
        self.by_kind.setdefault(effect.kind, []).append((fault, key, effect))
        if effect.only:
            self.counted.setdefault(fault, 0)

    def remove(self, faults: Sequence[Hashable]) -> None:
        """Remove the effects of these faults, which must be the very objects that were added."""
        ended = {*map(id, faults)}
        for kind, effects in [*self.by_kind.items()]:
            self.by_kind[kind] = [one for one in effects if id(one[0]) not in ended]
            if not self.by_kind[kind]:
                del self.by_kind[kind]
        for fault in faults:
            self.counted.pop(fault, None)
        self.spent = [fault for fault in self.spent if fault in self.counted]

    def hits_on(self, now: int, envelopes: Sequence[Envelope[Any]]) -> Hits:
        """Return the `hits` on these messages."""
        for envelope in envelopes if self.by_kind else ():
            if envelope[2].kind in self.by_kind:
                return self.hits(now, [(one, to, what.kind) for one, to, what in envelopes])
        return {}

    def hits(self, now: int, messages: Iterable[tuple[int, int, str]]) -> Hits:
        """Return what befalls the messages of a layer and tick, each as source, target and kind."""
        found: dict[int, list[Hit]] = {}
        alike: dict[tuple[int, int, str], int] = {}
        for number, message in enumerate(messages):
            source, target, kind = message
            if source == target or kind not in self.by_kind:
                continue
            place = alike[message] = alike.get(message, -2) + 2  # each takes two draws
            link = (source << 16) ^ target
            for fault, key, effect in self.by_kind[kind]:
                if effect.links and not effect.links.connects(source, target):
                    continue
                if effect.only and not self._is_the_one(fault, effect.only):
                    continue
                chance = effect.probability * _CERTAIN
                if chance < _CERTAIN and draw_below(_CERTAIN, key, now, link, place) >= chance:
                    continue
                ticks, most = effect.late
                if most > ticks:
                    ticks += draw_below(most - ticks + 1, key, now, link, place + 1)
                found.setdefault(number, []).append(Hit(fault, effect, ticks))
        return found

    def _is_the_one(self, fault: Hashable, only: int) -> bool:
        self.counted[fault] += 1
        if self.counted[fault] == only:
            self.spent.append(fault)
        return self.counted[fault] == only


def apply_hits(hits: Hits, fates: Fates, sent: Messages) -> tuple[Fates, Messages]:
    """Return the fates and messages of a tick after these hits; further copies come last."""
    messages, outcomes = sent.T.tolist(), fates.tolist()
    for place in range(len(messages)):
        message = messages[place]
        if not (met := hits.get(message[ORIGINAL])) or outcomes[place] in (LOST, CUT):
            continue
        if any(hit.effect.fate for hit in met):
            outcomes[place], message[ANNOUNCED] = LOST, 0
            continue
        for hit in met:
            if hit.ticks and not hit.effect.copies:
                outcomes[place] = HELD
                _postpone(message, hit.ticks)
        for hit in met:
            if hit.effect.copies and place == message[ORIGINAL]:
                copy = message.copy()
                copy[NUMBER] = len(messages)
                _postpone(copy, hit.ticks)
                messages.append(copy)
                outcomes.append(HELD if hit.ticks or outcomes[place] else IN_FLIGHT)
    return np.array(outcomes, np.int8), np.array(messages, np.int64).T


def _postpone(message: list[int], ticks: int) -> None:
    message[DUE] += ticks
    if not message[CLOGGED]:
        message[ANNOUNCED] = message[DUE]
