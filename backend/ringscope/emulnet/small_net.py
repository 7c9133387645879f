"""The network of the failure search in users' nodes: the rules of `EmulNet`, on plain lists.

Such a run sends about two messages a tick, for which arrays and kernels cost three times as much.
This network has no membership layer, and keeps nothing for traces, hashes or explanations.  Tests
compare the two, and the search plays each finding again on `EmulNet`.
"""

from collections import defaultdict
from collections.abc import Sequence
from functools import partial
from operator import itemgetter
from typing import Any, TypeAlias

from ringscope.emulnet.by_kind import Hit, Hits
from ringscope.emulnet.effect import Effect
from ringscope.emulnet.emulnet import EmulNet, MessageTest
from ringscope.emulnet.fates import Column
from ringscope.emulnet.layer_queue import PeerMask
from ringscope.emulnet.message import Envelope
from ringscope.randomness import draw_in_python

#: Tick of arrival, whether it is overtaken, tick of sending, number in that tick, and the message.
#: Their order is that of delivery.
Held: TypeAlias = tuple[int, bool, int, int, Envelope[Any]]
#: The key of a random stream, and its effect.
_Rule: TypeAlias = tuple[int, Effect]

_LAYER = 1  # the store's number in draws
_ENVELOPE = itemgetter(4)


class _LinkRules(dict[tuple[int, int], Sequence[_Rule]]):
    """By source and target, the effects on that link."""

    def __init__(self, rules: Sequence[_Rule]) -> None:
        self.rules = rules

    def __missing__(self, link: tuple[int, int]) -> Sequence[_Rule]:
        found = self[link] = [rule for rule in self.rules if _touches(rule[1], *link)]
        return found


def _touches(effect: Effect, source: int, target: int) -> bool:
    if source == target:
        return False
    if effect.places is None:
        return effect.links is None or effect.links.connects(source, target)
    apart = abs(int(effect.places[source - 1]) - int(effect.places[target - 1]))
    return min(apart, effect.circle - apart) > effect.reach


def _applies(key: int, effect: Effect, now: int, number: int) -> bool:
    """Return whether an effect on its link applies to a message, by time and by chance."""
    if effect.rhythm[2] != 1 and not effect.is_active(now):
        return False
    if effect.probability >= 1:
        return True
    word = _LAYER + 2 if effect.late[1] else _LAYER
    return draw_in_python(key, now, number, word) < int(effect.probability * (1 << 32))


class SmallNet(EmulNet):
    """The store layer of a network that nobody watches."""

    layers = (_LAYER,)

    def __init__(self, size: int) -> None:
        super().__init__(size, ())
        self._links = _LinkRules(())
        self._by_arrival: dict[int, list[Held]] = defaultdict(list)
        self._clogged: list[Held] = []
        self._may_free = True  # a clog has ended, or comes and goes
        self._waiting: list[Held] = []  # for a peer that rests
        self._arrived: list[Held] = []
        self._due: dict[tuple[int, int], int] = {}  # by tick and number, if an effect has met it

    def set_effects(self, effects: Sequence[_Rule], peers: Column) -> None:
        """See `EmulNet.set_effects`."""
        self._links, self._may_free = _LinkRules(effects), True

    @property
    def has_store_traffic(self) -> bool:
        """See `EmulNet.has_store_traffic`."""
        held = self._by_arrival or self._clogged or self._waiting
        return bool(held or self.store_sent or self._posted)

    def send_store(self, now: int) -> None:
        """See `EmulNet.send_store`."""
        if self.tap:
            self.tap(self._posted)
        if not (self._posted or self.store_sent):
            return
        self.store_sent = posted = self._posted.copy()
        self._posted.clear()
        hits: Hits = self.kind_effects.hits_on(now, posted) if self.kind_effects.by_kind else {}
        self.hits["store"], self.store.lost = hits, 0
        links, places = self._links, len(posted)
        has_rules, in_time = bool(links.rules), []
        for number, envelope in enumerate(posted):
            rules = links[envelope[:2]] if has_rules else ()
            if rules or number in hits:
                places += self._send(now, number, envelope, rules, hits.get(number, ()), places)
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
        place: int,
    ) -> int:
        """Decide the fate of a message; return how many copies `rules` make, from `place` on."""
        copies, overtaken, clogged, delays = 0, False, False, []
        for key, effect in rules:
            if not _applies(key, effect, now, number):
                continue
            if effect.fate:
                self.store.lost += 1
                return 0
            copies += effect.copies
            overtaken |= effect.overtaken
            clogged |= effect.clogged
            if effect.late[1]:
                delays.append((key, *effect.late))
        first = now + 1
        for hit in hits:
            if hit.effect.fate:
                self.store.lost += 1
                return copies
            first += 0 if hit.effect.copies else hit.ticks
        for one in (number, *range(place, place + copies)) if copies else (number,):
            due = first
            for key, least, most in delays:
                due += least + (draw_in_python(key, now, one, _LAYER) * (most - least + 1) >> 32)
            arrivals = [due]
            if one == number:
                self._due[now, number] = due
                arrivals += [due + hit.ticks for hit in hits if hit.effect.copies]
            for due in arrivals:
                queue = self._clogged if clogged else self._by_arrival[due]
                queue.append((due, overtaken, now, number, envelope))
        return copies

    def message_test(self, key: int, effect: Effect, peers: Column) -> MessageTest:
        """See `EmulNet.message_test`."""
        return partial(self._meets_any, key, effect, _LinkRules([(key, effect)]))

    def _meets_any(self, key: int, effect: Effect, links: _LinkRules, _: int, now: int) -> bool:
        held = [one[4] for one in self._clogged] if effect.clogged else []
        for number, (source, target, _message) in enumerate(self.store_sent + held):
            if links[source, target] and _applies(key, effect, now, number):
                return True
        return False

    def receive_store(self, now: int, resting: PeerMask | None) -> tuple[None, list[Envelope[Any]]]:
        """See `EmulNet.receive_store`."""
        if self._clogged and self._may_free:
            self._free(now)
        due = self._by_arrival.pop(now, [])
        if self._waiting or resting is not None:
            arrived, due, self._waiting = self._waiting + due, [], []
            for one in arrived:
                rests = resting is not None and resting[one[4][1] - 1]
                (self._waiting if rests else due).append(one)
        due.sort()
        self._arrived = due
        return None, [*map(_ENVELOPE, due)]

    def take_arrived(self) -> list[Held]:
        """Return the messages that have arrived last, but only once."""
        arrived, self._arrived = self._arrived, []
        return arrived

    def repeat(self, arrived: Held, tick: int) -> int:
        """Let a message arrive again in `tick`, as if it had been duplicated when it was sent.

        Returns the ticks between the original and this copy; 0: there can be no such copy.
        """
        _, overtaken, sent, number, envelope = arrived
        if after := max(0, tick - self._due.get((sent, number), sent + 1)):
            self._by_arrival[tick].append((tick, overtaken, sent, number, envelope))
        return after

    def _free(self, now: int) -> None:
        """Release the clogged messages whose links are free."""
        clogged, self._clogged = self._clogged, []
        self._may_free = any(rule.rhythm[2] != 1 for _, rule in self._links.rules)
        for one in clogged:
            if any(rule.clogged and rule.is_active(now) for _, rule in self._links[one[4][:2]]):
                self._clogged.append(one)
            else:
                due = max(one[0], now)
                self._by_arrival[due].append((due, *one[1:]))

    def drop_waiting(self, now: int, peer: int) -> None:
        """See `EmulNet.drop_waiting`."""
        self._waiting = [one for one in self._waiting if one[0] >= now or one[4][1] != peer]
