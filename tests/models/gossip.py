"""A simple, slow model of the gossip protocol, made of dictionaries.

Input of each tick: the messages that arrive, when they were sent, and the peers that take no turn.
It computes every member list and the messages that each peer must send; only random targets are
left open.  The facts of a tick are the differences between a peer's list and that of its last turn.
Peers are numbered from 1.
"""

from dataclasses import dataclass, field

JOIN_RETRY_TICKS = 5
RECONNECT_TICKS = 10
#: From rules 12 on: how long a peer counts as starting, and the limit of its stretch.
STARTING_TICKS, MAX_CONTACTS = 25, 251

Message = tuple[str, int, int]  # kind, source, target
Arrival = tuple[int, Message]  # tick in which it was sent, message


@dataclass
class Peer:
    number: int
    heartbeat: int
    group: bool
    since: int
    last: int  # tick of its last turn
    seeks: bool  # it has restarted or is new, and has not asked all peers yet
    has_run_before: bool
    leaving: bool = False
    listed: dict[int, tuple[int, int]] = field(default_factory=dict)  # member: (heartbeat, seen)
    removed: dict[int, int] = field(default_factory=dict)  # member: last heartbeat
    states: dict[int, str] = field(default_factory=dict)  # of others after its last turn


@dataclass
class Due:
    """The messages that a peer must send in a tick.

    exactly: these, in order; some: number of gossip messages to different `trusted` members.
    reconnect: removed members, one of which gets gossip too, if there are any.
    requests: the messages of a peer that seeks the group; they come last.
    """

    exactly: list[Message] = field(default_factory=list)
    trusted: set[int] = field(default_factory=set)
    some: int = 0
    reconnect: set[int] = field(default_factory=set)
    requests: list[Message] = field(default_factory=list)

    def is_met_by(self, sent: list[Message]) -> bool:
        end, last = len(self.exactly), len(sent) - len(self.requests)
        sent, requests = sent[:last], sent[last:]
        chosen = [target for _, _, target in sent[end : end + self.some]]
        reconnected = [target for _, _, target in sent[end + self.some :]]
        return (
            sent[:end] == self.exactly
            and requests == self.requests
            and all(kind == "gossip" for kind, _, _ in sent[end:])
            and len(chosen) == len(set(chosen)) == self.some
            and self.trusted.issuperset(chosen)
            and len(reconnected) == bool(self.reconnect)
            and self.reconnect.issuperset(reconnected)
        )


class GossipModel:
    def __init__(self, t_fail: int, t_cleanup: int, fanout: int, rules: int) -> None:
        self.has_one_search = rules >= 12
        self.t_fail, self.t_cleanup, self.fanout = t_fail, t_cleanup, fanout
        self.peers: dict[int, Peer] = {}
        self.started: set[int] = set()
        self.facts: list[tuple[str, int, int]] = []
        self.rows: dict[tuple[int, int], dict[int, int]] = {}  # what was sent, by tick and peer
        self.due: dict[int, Due] = {}

    def start(self, peer: int, now: int, founder: bool, seeks: bool, size: int) -> None:
        has_run_before = peer in self.started
        self.started.add(peer)
        known = {1: -1} if peer > 1 else {}  # it knows the introducer
        if has_run_before and self.has_one_search:
            known = {other: -1 for other in range(1, size + 1) if other != peer}
        listed = {peer: (now - 1, now)}
        self.peers[peer] = Peer(
            peer,
            now - 1,
            founder,
            now,
            now - 1,
            seeks,
            has_run_before,
            listed=listed,
            removed=known,
        )

    def stop(self, peer: int) -> None:
        self.peers.pop(peer, None)

    def leave(self, peer: int) -> None:
        self.peers[peer].leaving = True

    def tick(
        self,
        now: int,
        size: int,
        arriving: list[Arrival],
        paused_or_slowed: frozenset[int] = frozenset(),
    ) -> None:
        self.facts, self.due = [], {}
        inboxes: dict[int, list[tuple[int, str, int]]] = {number: [] for number in self.peers}
        for sent, (kind, source, target) in arriving:
            inboxes.get(target, []).append((sent, kind, source))
        for peer in [self.peers[number] for number in sorted(self.peers.keys() - paused_or_slowed)]:
            due = self.due[peer.number] = Due()
            for sent, kind, source in inboxes[peer.number]:
                self._receive(peer, kind, source, self.rows[sent, source], now, due)
            peer.heartbeat += 1
            if peer.number in peer.listed:
                peer.listed[peer.number] = (peer.heartbeat, now)
            self._remove_silent(peer, now)
            row = self.rows[now, peer.number] = {
                member: heartbeat
                for member, (heartbeat, seen) in peer.listed.items()
                if now - seen <= self.t_fail
            }
            self._record_changes(peer, row)
            self._send(peer, now, size, row, due)
            if self.has_one_search:
                due.requests = [] if peer.leaving else self._search(peer, now, size, row)
            elif peer.seeks and not peer.leaving and _is_time_to_ask(peer, now):
                self._seek_group(peer, (now - peer.since) // JOIN_RETRY_TICKS, size, due)
            peer.last = now

    def _send(self, peer: Peer, now: int, size: int, row: dict[int, int], due: Due) -> None:
        number = peer.number
        if peer.leaving:
            if number in peer.listed:
                others = sorted(set(peer.listed) - {number})
                due.exactly += [("goodbye", number, member) for member in others]
                del peer.listed[number]
        elif peer.group:
            due.trusted = set(row) - {number}
            due.some = min(self.fanout, len(due.trusted))
            is_due = _passed(RECONNECT_TICKS, peer.last + number - 1, now + number - 1)
            if is_due and not self.has_one_search:
                due.reconnect = set(peer.removed)
        elif not (peer.seeks or self.has_one_search) and _is_time_to_ask(peer, now):
            self._request_join(peer, (now - peer.since) // JOIN_RETRY_TICKS, size, due)

    def _search(self, peer: Peer, now: int, size: int, row: dict[int, int]) -> list[Message]:
        """Return the messages of the table in docs/explanation/protocol.md, "Finding the group"."""
        number, age = peer.number, now - peer.since
        suspected = len(peer.listed) - len(row)
        if 4 * suspected > len(peer.listed) and suspected > 2 * self.fanout:
            if _passed(2, peer.last - peer.since, age):
                stretch = _stretch(number, size, {*row}, now // 2, overlap=64)
                return [("join-request", number, other) for other in stretch if other != number]
        turns = peer.heartbeat - peer.since + 1
        if not (peer.group or peer.seeks) and turns > STARTING_TICKS:
            peer.group = True
            self.facts.append(("joined", number, number))
        is_starting = age < STARTING_TICKS
        period = JOIN_RETRY_TICKS if is_starting or not peer.group else RECONNECT_TICKS
        if not _passed(period, peer.last - peer.since, age):
            return []
        stretch = _stretch(number, size, {*row}, 0 if is_starting else now // period)
        if is_starting:
            attempt = age // period + peer.has_run_before
            stretch = stretch[: 4**attempt if attempt else 0]
        if not peer.group:
            targets = dict.fromkeys([1, *stretch])
            return [("join-request", number, other) for other in targets if other != number]
        missing = peer.removed or {*range(1, number)} - peer.listed.keys()
        if not missing:
            return []
        return [("gossip", number, other) for other in stretch if other not in peer.listed]

    def _request_join(self, peer: Peer, attempt: int, size: int, due: Due) -> None:
        """Request to join from the introducer, and every second time from another peer in turn."""
        if peer.number == 1 and attempt < size - 1:
            target = attempt + 2  # the introducer tries all others, one by one
        elif peer.number > 1 and attempt < 2 * size - 1:
            target = 1 if attempt % 2 == 0 else (peer.number + attempt // 2) % size + 1
        else:
            peer.group = True  # no reply: it starts a group
            self.facts.append(("joined", peer.number, peer.number))
            self._remove_unknown(peer, size)
            return
        due.exactly.append(("join-request", peer.number, target))

    def _seek_group(self, peer: Peer, attempt: int, size: int, due: Due) -> None:
        """Ask the introducer, and each time four times as many of the next peers, unless listed."""
        count = 4**attempt if attempt or peer.number == 1 else 0
        following = [*range(peer.number + 1, size + 1), *range(1, peer.number)]
        targets = {1, *following[:count]} - peer.listed.keys()
        due.requests = [("join-request", peer.number, target) for target in sorted(targets)]
        if peer.group and count >= size:
            peer.seeks = False
            self._remove_unknown(peer, size)

    def _remove_unknown(self, peer: Peer, size: int) -> None:
        for member in range(1, size + 1):
            if member not in peer.listed:
                peer.removed.setdefault(member, -1)

    def _receive(
        self, peer: Peer, kind: str, source: int, row: dict[int, int], now: int, due: Due
    ) -> None:
        if kind == "goodbye":
            heartbeat = row.get(source, -1)
            if heartbeat < self._known(peer, source):
                return  # it has restarted since
            peer.listed.pop(source, None)
            peer.removed[source] = heartbeat
            return
        if kind == "join-request":
            if not (peer.group or peer.seeks or self.has_one_search) or peer.leaving:
                return
            due.exactly.append(("join-reply", peer.number, source))
            if self.has_one_search:
                row = {source: row[source]}
        peer.group = True
        for member, heartbeat in row.items():
            if heartbeat > self._known(peer, member):
                peer.listed[member] = (heartbeat, now)
                peer.removed.pop(member, None)

    def _known(self, peer: Peer, member: int) -> int:
        if member == peer.number:
            return peer.heartbeat
        if member in peer.listed:
            return peer.listed[member][0]
        return peer.removed.get(member, -1)

    def _remove_silent(self, peer: Peer, now: int) -> None:
        for member, (heartbeat, seen) in list(peer.listed.items()):
            if now - seen > self.t_cleanup:
                del peer.listed[member]
                peer.removed[member] = heartbeat

    def _record_changes(self, peer: Peer, row: dict[int, int]) -> None:
        before = peer.states
        peer.states = {
            member: "trusted" if member in row else "suspected"
            for member in peer.listed
            if member != peer.number
        }
        for member in before.keys() | peer.states.keys():
            old, new = before.get(member), peer.states.get(member, "removed")
            if new != old:
                fact = "joined" if old is None and new == "trusted" else new
                self.facts.append((fact, peer.number, member))


def _stretch(number: int, size: int, trusted: set[int], search: int, overlap: int = 1) -> list[int]:
    """Return the peers below `number`, down to the `overlap`-th trusted one, after turning."""
    circle = [*range(number - 1, 0, -1), *range(size, number - 1, -1)]
    ends = [index + 1 for index, peer in enumerate(circle) if peer in trusted]
    turn = search * MAX_CONTACTS % size
    return (circle[turn:] + circle[:turn])[: min(ends[:overlap][-1], MAX_CONTACTS)]


def _is_time_to_ask(peer: Peer, now: int) -> bool:
    return _passed(JOIN_RETRY_TICKS, peer.last - peer.since, now - peer.since)


def _passed(period: int, last: int, now: int) -> bool:
    """Return whether a multiple of `period` lies after `last`, up to `now`."""
    return any(tick % period == 0 for tick in range(last + 1, now + 1))
