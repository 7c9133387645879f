"""Record how the heartbeats of one member spread from peer to peer."""

from collections import defaultdict
from collections.abc import Iterable

import numpy as np

from ringscope.history.message_tracker import TracedMessage
from ringscope.protocol.membership.lists import UNLISTED, MembershipProtocol, Row
from ringscope.simulation.rerun import ComputedTick

_NO_PEERS: Row = np.empty(0, np.int64)


class HeartbeatHistory:
    """Records, for each tick, which heartbeat of `member` each peer knew and would have gossiped.

    Pass every tick of the run to `on_tick`, starting with tick 0.
    """

    def __init__(self, member: int, protocol: MembershipProtocol) -> None:
        self.member = member
        self._lists = {kind.name for kind in protocol.kinds if kind.is_list}
        self._known: list[Row] = []
        self._reported: list[Row] = []

    def on_tick(self, tick: ComputedTick) -> None:
        """Record the heartbeats that peers know after `tick`, and the heartbeats sent in it."""
        group = tick.cluster.group
        column = self.member - 1
        exists = self.member <= group.size  # The member may join only later.
        self._known.append(group.heartbeat[:, column].copy() if exists else _NO_PEERS)
        self._reported.append(group.reports(tick.number)[:, column].copy() if exists else _NO_PEERS)

    def peers(self, tick: int) -> int:
        """Return the number of peers in `tick`, or 0 if `self.member` did not exist yet."""
        return len(self._known[tick])

    def known(self, peer: int, tick: int) -> int:
        """Return the newest heartbeat of `self.member` that `peer` had at the end of `tick`.

        The result is negative if it had none.
        """
        return _cell(self._known, peer, tick)

    def known_since(self, peer: int, tick: int) -> int:
        """Return when `peer` received the heartbeat of `self.member` that it has after `tick`."""
        value = self.known(peer, tick)
        while tick > 0 and self.known(peer, tick - 1) == value:
            tick -= 1
        return tick

    def reported(self, peer: int, tick: int) -> int:
        """Return the heartbeat of `self.member` that gossip sent by `peer` in `tick` would contain.

        The result is negative if `peer` suspected the member or did not list it.
        """
        return _cell(self._reported, peer, tick)

    def carried(self, message: TracedMessage) -> int:
        """Return the heartbeat of `self.member` that `message` contains, negative if none."""
        if message.source != self.member and message.kind not in self._lists:
            return UNLISTED
        return self.reported(message.source, message.tick)

    def reached(self, value: int) -> int:
        """Return the first tick in which the heartbeat of `self.member` was at least `value`.

        If that never happened, return the tick after the last recorded tick.
        """
        for tick, _ in enumerate(self._known):
            if self.known(self.member, tick) >= value:
                return tick
        return len(self._known)

    def route(self, messages: Iterable[TracedMessage], peer: int, tick: int) -> list[TracedMessage]:
        """Return the chain of messages that brought a heartbeat of `self.member` to `peer`.

        It is the newest heartbeat that `peer` has at the end of `tick`. The chain may be incomplete
        unless `messages` goes back to the tick in which that heartbeat was created.
        """
        value = self.known(peer, tick)
        carriers: dict[int, list[TracedMessage]] = defaultdict(list)
        for message in messages:
            if message.arrival is not None and self.carried(message) == value:
                carriers[message.target].append(message)
        route: list[TracedMessage] = []
        while peer != self.member:
            since = self.known_since(peer, tick)
            in_time = [carrier for carrier in carriers[peer] if (carrier.arrival or 0) <= since]
            if not in_time:
                break
            latest = max(
                in_time, key=lambda carrier: (carrier.arrival, -carrier.tick, -carrier.number)
            )
            route.append(latest)
            peer = latest.source
            tick = latest.tick
        return route[::-1]


def _cell(columns: list[Row], peer: int, tick: int) -> int:
    column = columns[tick] if 0 <= tick < len(columns) else _NO_PEERS
    return int(column[peer - 1]) if peer <= len(column) else UNLISTED
