"""A faster network, built on plain lists, for the failure search on nodes that users write.

Such a run sends about two messages per tick. At that rate, the numpy arrays of `EmulNet` cost three
times as much as lists. This network behaves like `EmulNet`, but has no membership layer and keeps
nothing for traces, hashes or explanations. Tests compare the two networks, and the search repeats
each failing run on `EmulNet`. Only this network can resend old messages (see
`analysis.search.replays`).
"""

from collections import defaultdict
from collections.abc import Sequence
from functools import partial
from operator import itemgetter
from typing import Any

from ringscope.emulnet.by_kind import Hit, Hits
from ringscope.emulnet.delivery import Column
from ringscope.emulnet.effect import Effect
from ringscope.emulnet.emulnet import EmulNet, MessageTest
from ringscope.emulnet.layer_queue import PeerMask
from ringscope.emulnet.message import Envelope
from ringscope.support.randomness import draw_in_python

#: A message in transit, as (arrival tick, is overtaken, sending tick, index in that tick,
#: envelope). These tuples sort in delivery order.
type Held = tuple[int, bool, int, int, Envelope[Any]]
#: An effect, after the key of its random stream.
type _Rule = tuple[int, Effect]

_LAYER = 1  # The number of the store layer, which is part of each random draw.
_ENVELOPE = itemgetter(4)


class _LinkRules(dict[tuple[int, int], Sequence[_Rule]]):
    """Maps a link (source, target) to the fault effects on it. Entries are computed on demand."""

    def __init__(self, rules: Sequence[_Rule]) -> None:
        self.rules = rules

    def __missing__(self, link: tuple[int, int]) -> Sequence[_Rule]:
        found = self[link] = [rule for rule in self.rules if _touches(rule[1], *link)]
        return found


def _touches(effect: Effect, source: int, target: int) -> bool:
    if source == target:
        return False
    if effect.positions is None:
        return effect.links is None or effect.links.connects(source, target)
    apart = abs(int(effect.positions[source - 1]) - int(effect.positions[target - 1]))
    return min(apart, effect.circle - apart) > effect.reach


def _applies(key: int, effect: Effect, now: int, number: int) -> bool:
    """Return whether `effect` hits the message with index `number` in tick `now`.

    `key` seeds the random decision. The caller must have checked that the effect covers the
    message's link.
    """
    if effect.rhythm[2] != 1 and not effect.is_active(now):
        return False
    if effect.probability >= 1:
        return True
    word = _LAYER + 2 if effect.late[1] else _LAYER
    return draw_in_python(key, now, number, word) < int(effect.probability * (1 << 32))


class SmallNet(EmulNet):
    """A fast `EmulNet` for few messages. It has only the store layer, and records no traces."""

    layers = (_LAYER,)

    def __init__(self, size: int) -> None:
        super().__init__(size, ())
        self._links = _LinkRules(())
        self._by_arrival: dict[int, list[Held]] = defaultdict(list)
        self._clogged: list[Held] = []
        self._may_free = True  # Whether a blocked link may have become free.
        self._waiting: list[Held] = []  # Messages for peers that are paused or slowed.
        self._arrived: list[Held] = []
        # The arrival ticks of messages on faulty links, by (sending tick, index).
        self._due: dict[tuple[int, int], int] = {}

    def set_effects(self, effects: Sequence[_Rule], peers: Column) -> None:
        """Replace the effects that apply to all kinds of messages. `peers` is not used."""
        self._links = _LinkRules(effects)
        self._may_free = True

    @property
    def has_store_traffic(self) -> bool:
        """Whether any store message is queued, was sent in the last tick, or is held."""
        held = self._by_arrival or self._clogged or self._waiting
        return bool(held or self.store_sent or self._posted)

    def send_store(self, now: int) -> None:
        """Send the store messages queued by `post` in this tick."""
        if self.tap:
            self.tap(self._posted)
        if not (self._posted or self.store_sent):
            return
        self.store_sent = posted = self._posted.copy()
        self._posted.clear()
        hits: Hits = self.kind_effects.hits_on(now, posted) if self.kind_effects.by_kind else {}
        self.hits["store"] = hits
        self.store.lost = 0
        links = self._links
        total = len(posted)
        has_rules = bool(links.rules)
        in_time = []
        for number, envelope in enumerate(posted):
            rules = links[envelope[:2]] if has_rules else ()
            if rules or number in hits:
                total += self._send(now, number, envelope, rules, hits.get(number, ()), total)
            else:
                in_time.append((now + 1, False, now, number, envelope))
        if in_time:
            self._by_arrival[now + 1] += in_time
        self.store.sent = len(posted) - self.store.lost

    def _send(
        self,
        now: int,
        number: int,
        envelope: Envelope[Any],
        rules: Sequence[_Rule],
        hits: Sequence[Hit],
        first_copy: int,
    ) -> int:
        """Drop or queue message `number` of tick `now`. Return how many duplicates `rules` make.

        `rules` are the effects of the faults on its link. `hits` are the effects of faults that
        target its kind of message. The duplicates are numbered from `first_copy`.
        """
        copies = 0
        overtaken = False
        clogged = False
        delays = []
        for key, effect in rules:
            if not _applies(key, effect, now, number):
                continue
            if effect.outcome:
                self.store.lost += 1
                return 0
            copies += effect.copies
            overtaken |= effect.overtaken
            clogged |= effect.clogged
            if effect.late[1]:
                delays.append((key, *effect.late))
        first = now + 1
        for hit in hits:
            if hit.effect.outcome:
                self.store.lost += 1
                return copies
            first += 0 if hit.effect.copies else hit.ticks
        indexes = [number]
        if copies:
            indexes += range(first_copy, first_copy + copies)
        for index in indexes:
            due = first
            for key, least, most in delays:
                due += least + (draw_in_python(key, now, index, _LAYER) * (most - least + 1) >> 32)
            arrivals = [due]
            if index == number:
                self._due[now, number] = due
                arrivals += [due + hit.ticks for hit in hits if hit.effect.copies]
            for due in arrivals:
                queue = self._clogged if clogged else self._by_arrival[due]
                queue.append((due, overtaken, now, number, envelope))
        return copies

    def message_test(self, key: int, effect: Effect, peers: Column) -> MessageTest:
        """Return a function `test(layer, tick)`: did `effect` hit at least one message just sent?

        `key` seeds the effect's random decisions. `layer` and `peers` are not used here.
        """
        return partial(self._meets_any, key, effect, _LinkRules([(key, effect)]))

    def _meets_any(self, key: int, effect: Effect, links: _LinkRules, _: int, now: int) -> bool:
        held = [message[4] for message in self._clogged] if effect.clogged else []
        for number, (source, target, _message) in enumerate(self.store_sent + held):
            if links[source, target] and _applies(key, effect, now, number):
                return True
        return False

    def receive_store(
        self, now: int, paused_or_slowed: PeerMask | None
    ) -> tuple[None, list[Envelope[Any]]]:
        """Return `(None, messages)`, with the store messages that arrive in tick `now`.

        Messages wait if `paused_or_slowed` marks their target as skipping this tick. In place of
        None, `EmulNet` returns delivery details for traces, which this network does not record.
        """
        if self._clogged and self._may_free:
            self._free(now)
        due = self._by_arrival.pop(now, [])
        if self._waiting or paused_or_slowed is not None:
            arrived = self._waiting + due
            due = []
            self._waiting = []
            for held in arrived:
                must_wait = paused_or_slowed is not None and paused_or_slowed[held[4][1] - 1]
                (self._waiting if must_wait else due).append(held)
        due.sort()
        self._arrived = due
        return None, list(map(_ENVELOPE, due))

    def take_arrived(self) -> list[Held]:
        """Return the messages that `receive_store` delivered last, and clear that list."""
        arrived = self._arrived
        self._arrived = []
        return arrived

    def repeat(self, arrived: Held, tick: int) -> int:
        """Deliver a message again in `tick`, as if it had been duplicated when it was sent.

        Returns the number of ticks by which the duplicate follows the original. If `tick` is not
        after the original's arrival, nothing is queued and the result is 0.
        """
        _, overtaken, sent, number, envelope = arrived
        if after := max(0, tick - self._due.get((sent, number), sent + 1)):
            self._by_arrival[tick].append((tick, overtaken, sent, number, envelope))
        return after

    def _free(self, now: int) -> None:
        """Release the held messages whose links are no longer blocked."""
        clogged = self._clogged
        self._clogged = []
        self._may_free = any(rule.rhythm[2] != 1 for _, rule in self._links.rules)
        for held in clogged:
            if any(rule.clogged and rule.is_active(now) for _, rule in self._links[held[4][:2]]):
                self._clogged.append(held)
            else:
                due = max(held[0], now)
                self._by_arrival[due].append((due, *held[1:]))

    def drop_waiting(self, now: int, peer: int) -> None:
        """Drop the unread messages that reached `peer` (from 1) before it stops at tick `now`."""
        self._waiting = [held for held in self._waiting if held[0] >= now or held[4][1] != peer]
