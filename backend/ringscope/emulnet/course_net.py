"""The network for peers that run the course's own loop: both layers carry envelopes."""

from collections import defaultdict
from collections.abc import Sequence
from copy import copy
from typing import Any

import numpy as np

from ringscope.emulnet.codes import PEER_BITS, Codes
from ringscope.emulnet.effect import IN_FLIGHT
from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.fates import ORIGINAL, SENT
from ringscope.emulnet.layer_queue import Delivery, LayerQueue, PeerMask
from ringscope.emulnet.message import Envelope
from ringscope.emulnet.traffic import MessageColumns, store_traffic

Envelopes = list[Envelope[Any]]


class CourseNet(EmulNet):
    """An `EmulNet` whose membership messages are envelopes, too.

    In the course each peer updates its ring and then fetches its store messages, peer after peer.
    So what a peer sends before the store's turns reaches itself and the peers after it in the same
    tick.  Here it does, too, if no fault affects it.

    gossip_sent: all membership messages of the last tick.
    fetching: the peers that fetch messages in this tick, in ascending order; see `as_fetched`.
    Without any, messages stay in the order of their arrival.
    """

    def __init__(self, size: int) -> None:
        super().__init__(size, ())
        self.fetching: Sequence[int] = ()
        self.gossip_sent: Envelopes = []
        self._gossip: dict[int, Envelopes] = {}  # by tick, while some of them are held
        self._early: list[int] = []  # the numbers of the last store messages that came at once
        self._delivered: set[object] = set()  # early messages whose usual arrival is to be skipped

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        return super().state_for_hash(), self.gossip_sent, self._gossip, self._early

    def send_gossip(self, now: int, envelopes: Envelopes) -> None:
        """Send these membership messages."""
        self.gossip_sent = envelopes
        if self.tap:
            self.tap(envelopes)
        hits = self.hits["membership"] = self.kind_effects.hits_on(now, envelopes)
        self.membership.send(now, _ends(envelopes), self.rules, hits)

    def deliver_gossip(
        self, now: int, resting: PeerMask | None
    ) -> tuple[Delivery | None, Envelopes]:
        """Return the membership messages that arrive in this tick; no delivery if none was held."""
        queue, sent = self.membership, self.gossip_sent
        if not queue.needs_delivery(resting):
            fates = zip(sent, queue.fates.tolist(), strict=True) if queue.lost else None
            return None, [one for one, fate in fates if fate == IN_FLIGHT] if fates else sent
        self._gossip[now - 1] = sent
        arrival = self.deliver_membership(now, resting)
        taken = zip(*arrival.delivered[[SENT, ORIGINAL]].tolist(), strict=True)
        envelopes = [self._gossip[tick][number] for tick, number in taken]
        self._gossip = {tick: self._gossip[tick] for tick in sorted({*queue.held[SENT].tolist()})}
        return arrival, envelopes

    def with_early(self, now: int, arriving: Envelopes, resting: PeerMask | None) -> Envelopes:
        """Return the store messages `arriving`, and then those of this tick that come at once."""
        if self._delivered:
            arriving = [one for one in arriving if not self._is_delivered(one)]
        self._early = []
        if not (posted := self._posted):
            return self.as_fetched(arriving)
        trial, effects = LayerQueue(1), copy(self.kind_effects)  # no fate depends on later messages
        effects.counted, effects.spent = {**effects.counted}, []
        trial.send(now, _ends(posted), self.rules, effects.hits_on(now, posted))
        self._early = [
            number
            for number, ((source, target, _), fate) in enumerate(
                zip(posted, trial.fates.tolist(), strict=False)
            )
            if source <= target and fate == IN_FLIGHT
            if resting is None or not resting[target - 1]
        ]
        early = [posted[number] for number in self._early]
        self._delivered.update(early)
        return self.as_fetched([*arriving, *early])

    def as_fetched(self, arriving: Envelopes) -> Envelopes:
        """Return the messages so that each peer's are fetched from the last to the first.

        The course keeps all in one array.  A peer takes its own, newest first, and fills each gap
        with the last one of the array, which shuffles those of the peers after it.
        """
        if len(arriving) < 3 or not self.fetching:
            return arriving
        array, fetched = [*range(len(arriving))], list[int]()
        places, by_target = array.copy(), defaultdict[int, list[int]](list)
        for number, envelope in enumerate(arriving):
            by_target[envelope[1]].append(number)
        for peer in filter(by_target.__contains__, self.fetching):
            fetched += (own := sorted(by_target[peer], key=places.__getitem__, reverse=True))
            for number in own:
                place, last = places[number], array[-1]
                array[place], places[last] = last, place
                array.pop()
        return [arriving[number] for number in reversed(fetched + array)]

    def _is_delivered(self, envelope: Envelope[Any]) -> bool:
        """Return whether it has come early; a duplicate of it has not."""
        if is_delivered := envelope in self._delivered:
            self._delivered.remove(envelope)
        return is_delivered

    def sent_in(self, layer: str) -> Envelopes:
        """Return the envelopes of a layer that were sent in the last tick."""
        return self.store_sent if layer == "store" else self.gossip_sent

    def membership_traffic(self) -> MessageColumns:
        """Return all membership messages of the last tick, in sending order."""
        queue = self.membership
        columns = queue.fates.tolist(), queue.arrivals(), queue.copies.tolist()
        return store_traffic(self.gossip_sent, *columns)._replace(keys=[], transactions=[])

    def store_traffic(self) -> MessageColumns:
        """Return all store messages of the last tick, in sending order."""
        columns = super().store_traffic()
        for number in self._early:
            columns.arrivals[number] -= 1
        return columns


def _ends(envelopes: Sequence[Envelope[Any]]) -> Codes:
    ends = [((source - 1) << PEER_BITS) | (target - 1) for source, target, _ in envelopes]
    return np.array(ends, np.int64)
