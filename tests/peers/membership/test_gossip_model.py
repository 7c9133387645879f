"""The kernels of the membership protocol against a model of the gossip paper.

Hundreds of small random clusters crash, leave, come back, stand still, lose messages, delay and
repeat them and fall apart; in every tick the kernels must say and send what the model does.  A
difference is reported with the scenario that shows it, without the lines that it does not need.
"""

from collections import Counter
from collections.abc import Iterator
from itertools import dropwhile, islice

import numpy as np
import pytest

from models.gossip import Arrival, GossipModel, Message
from ringscope.emulnet.codes import decode
from ringscope.emulnet.layer_queue import CODE, SENT, PeerMask
from ringscope.emulnet.layer_queue import Delivery as Delivered
from ringscope.events import (
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    MessagesSent,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
)
from ringscope.peers.membership.gossip import PROTOCOL
from ringscope.peers.membership.lists import LEAVING
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.support.randomness import RandomStream

FACTS = {
    MembersJoined: "joined",
    MembersTrusted: "trusted",
    MembersSuspected: "suspected",
    MembersRemoved: "removed",
}
Fact = tuple[str, int, int]

#: What must have happened in every `SHARE` clusters, and how often at least.
SHARE = 300
EXPECTED = {
    "start": 600,
    "crash": 150,
    "crash of the introducer": 50,
    "restart": 50,
    "restart of the introducer": 20,
    "leave": 60,
    "left": 60,
    "return of one who left": 10,
    "new peer": 50,
    "message lost": 8000,
    "message cut": 1500,
    "message late": 500,
    "turn skipped": 120,
    "goodbye": 150,
    "goodbye lost or cut": 30,
    "there after its goodbye": 200,
    "request ignored": 25,
    "answered by another than the introducer": 35,
    "founding anew": 3,
    "request of a member that seeks the group": 20,
    "suspected": 2000,
    "trusted": 1000,
    "removed": 1000,
    "false removal": 800,
    "false removal taken back": 300,
    "reconnect gossip": 1000,
    "separation ended by reconnect gossip": 60,
    "choice among more than the fan-out": 12_000,
    "everybody gossiped to": 10_000,
    "nobody else there": 700,
    **{f"fan-out {fanout}": 20 for fanout in range(1, 6)},
    **{f"T_fail {t_fail}": 20 for t_fail in range(1, 7)},
}
#: From rules 12 on, only leaving peers ignore a request, and there is no random reconnect gossip.
EXPECTED_IN_12 = EXPECTED | {
    "request ignored": 0,
    "there after its goodbye": 100,
    "reconnect gossip": 0,
    "separation ended by reconnect gossip": 0,
    "search for a missing peer": 1000,
    "request of a member that suspects many": 100,
}


# --- random scenarios -----------------------------------------------------------------------------


class RandomScenario:
    """Draws the text of a scenario whose lines do not contradict each other."""

    def __init__(self, number: int, rules: int) -> None:
        self._chance = RandomStream(number, "model")
        # Under rules 12, a peer founds a group only if it reaches nobody at all.
        self._starts_silent = rules >= 12 and number % 10 == 0
        self.size = 1 + self._below(8)
        self.up = set(range(1, self.size + 1))
        self.failed: set[int] = set()
        self.left: set[int] = set()
        self._still_until: dict[int, int] = {}
        t_fail = 1 + self._below(6)
        self._settings = [
            f"MAX_NNB: {self.size}",
            f"STARTS_PER_TICK: {1 + self._below(self.size)}",
            f"FANOUT: {1 + self._below(5)}",
            f"T_FAIL: {t_fail}",
            f"T_CLEANUP: {t_fail + 1 + self._below(8)}",
            f"SEED: {number}",
            f"RULES: {rules}",
        ]

    def lines(self) -> list[str]:
        tick = 2 + self._below(12)
        timeline = []
        if self._starts_silent:
            timeline.append("AT 0 DROP 1 UNTIL 30")
            tick += 30
        elif self._below(3) == 0:
            timeline.append(f"AT 0 DROP 0.{1 + self._below(6)}")
        if self._below(2) == 0:  # who holds keys stays for a while after its goodbye
            timeline += [f"AT {self.size + 3} CREATE key{number} value" for number in range(3)]
        for _ in range(self._below(10)):
            timeline.append(f"AT {tick} {self._deed(tick)}")
            tick += self._below(10)
        return [*self._settings, f"TICKS: {tick + 20 + self._below(20)}", *timeline]

    def _deed(self, tick: int) -> str:
        kind = self._below(8)
        if kind in (0, 1) and self.up and tick >= self.size:
            return self._fall("FAIL", self.failed)
        if kind == 2 and self.up and tick >= self.size:
            return self._fall("LEAVE", self.left)
        if kind in (3, 4) and self.failed:
            return self._rise("RESTART", self.failed)
        if kind == 5 and self.left:
            return self._rise("JOIN", self.left)
        if kind == 5 and self.size < 10:
            self.size += 1
            self.up.add(self.size)
            return f"JOIN {self.size}"
        if kind == 6 and self.size > 1:
            return self._partition()
        if self.up and tick >= self.size and self._below(3) == 0:
            return self._disturbance(tick)
        return "HEAL" if self._below(2) else f"DROP 0.{1 + self._below(9)}"

    def _disturbance(self, tick: int) -> str:
        """Something that makes messages late or lets a peer skip turns."""
        peer, end = self._one_of(self.up), tick + 2 + self._below(25)
        until = f"UNTIL {end}"
        if self._still_until.get(peer, 0) > tick:
            return f"DUPLICATE 0.{1 + self._below(9)} {until}"
        self._still_until[peer] = end
        return [
            f"PAUSE {peer} {until}",
            f"SLOW {peer} EVERY {2 + self._below(4)} {until}",
            f"DELAY 1-{2 + self._below(12)} FROM {peer} TO ALL",
            f"DUPLICATE 0.{1 + self._below(9)}",
            f"REORDER 0.{1 + self._below(9)}",
            f"CLOG FROM ALL TO {peer} {until}",
        ][self._below(6)]

    def _fall(self, verb: str, down: set[int]) -> str:
        peer = self._one_of(self.up)
        self.up.remove(peer)
        down.add(peer)
        return f"{verb} {peer}"

    def _rise(self, verb: str, down: set[int]) -> str:
        peer = self._one_of(down)
        down.remove(peer)
        self.up.add(peer)
        return f"{verb} {peer}"

    def _partition(self) -> str:
        alone = self._below(3) == 0
        side = [peer == 1 if alone else self._below(2) == 0 for peer in range(1, self.size + 1)]
        here = [str(peer) for peer in range(1, self.size + 1) if side[peer - 1]] or ["1"]
        there = [str(peer) for peer in range(1, self.size + 1) if str(peer) not in here]
        return f"PARTITION {','.join(here)}" + (f" | {','.join(there)}" if there else "")

    def _one_of(self, peers: set[int]) -> int:
        """Any of them, but the introducer more often than its share."""
        if 1 in peers and self._below(4) == 0:
            return 1
        return sorted(peers)[self._below(len(peers))]

    def _below(self, bound: int) -> int:
        return self._chance.randbelow(bound)


# --- both side by side ----------------------------------------------------------------------------


def difference(lines: list[str], seen: Counter[str]) -> str | None:
    """Run a scenario beside the model; return how they differ first, None if they agree."""
    scenario = parse_scenario("\n".join(lines), "model")
    cluster = Cluster(scenario)
    model = GossipModel(scenario.t_fail, scenario.t_cleanup, scenario.fanout, scenario.rules)
    tally = Tally(seen, scenario.fanout, scenario.peers)
    watched = Watched(cluster)
    while not cluster.finished:
        now = cluster.tick
        events = cluster.step()
        feed_model(model, events, now, scenario)
        for peer in watched.leaving:
            model.leave(peer)
        model.tick(now, cluster.size, watched.arriving, watched.paused_or_slowed)
        # When a peer has left, the cluster admits a joining peer that is now the only one.
        after_leaving = [*dropwhile(lambda event: not isinstance(event, PeerLeft), events)]
        reported = sorted(facts(events[: len(events) - len(after_leaving)]))
        if reported != sorted(model.facts):
            return f"tick {now}: the kernels say {reported}, the model {sorted(model.facts)}"
        sent = sent_by_peer(events)
        if set(sent) - set(model.due):
            return f"tick {now}: peers {sorted(set(sent) - set(model.due))} are down and send"
        for peer, due in model.due.items():
            if not due.is_met_by(sent.get(peer, [])):
                return f"tick {now}: peer {peer} sent {sent.get(peer, [])}, expected {due}"
        tally.see(events, model, [message for _, message in watched.arriving])
        seen["turn skipped"] += len(watched.paused_or_slowed & model.peers.keys())
        seen["message late"] += sum(sent < now - 1 for sent, _ in watched.arriving)
        watched.sent(now, [message for message, outcome in messages(events) if outcome == 0])
        for event in after_leaving:
            if isinstance(event, PeerLeft):
                model.stop(event.peer)
            elif isinstance(event, MembersJoined):
                model.peers[event.observers[0]].group = True
    seen[f"fan-out {scenario.fanout}"] += 1
    seen[f"T_fail {scenario.t_fail}"] += 1
    return None


class Watched:
    """What the network gives out in a tick, which has a model of its own, and who takes no turn.

    leaving: the peers that may say goodbye, which the store decides.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.arriving: list[Arrival] = []
        self.paused_or_slowed: frozenset[int] = frozenset()
        self.leaving: list[int] = []
        self._group = cluster.group
        self._deliver = cluster.network.deliver_membership
        self._rest = cluster.group.set_paused_or_slowed
        cluster.network.deliver_membership = self._delivers  # type: ignore[method-assign]
        cluster.group.set_paused_or_slowed = self._set_paused_or_slowed  # type: ignore[method-assign]

    def sent(self, now: int, messages: list[Message]) -> None:
        """Expect these in the next tick, unless the network takes another way."""
        self.arriving = [(now, message) for message in messages]

    def _delivers(self, now: int, paused_or_slowed: PeerMask | None) -> Delivered:
        delivered = self._deliver(now, paused_or_slowed)
        kinds, sources, targets = (column.tolist() for column in decode(delivered.delivered[CODE]))
        self.arriving = [
            (sent, (PROTOCOL.kinds[kind].name, source + 1, target + 1))
            for sent, kind, source, target in zip(
                delivered.delivered[SENT].tolist(), kinds, sources, targets, strict=True
            )
        ]
        return delivered

    def _set_paused_or_slowed(self, paused_or_slowed: PeerMask | None) -> None:
        still = (
            np.flatnonzero(paused_or_slowed)
            if paused_or_slowed is not None
            else np.empty(0, np.int64)
        )
        self.paused_or_slowed = frozenset((still + 1).tolist())
        self.leaving = (np.flatnonzero(self._group.state == LEAVING) + 1).tolist()
        self._rest(paused_or_slowed)


def feed_model(model: GossipModel, events: list[AnyEvent], now: int, scenario: Scenario) -> None:
    """Let the model know what was done to the peers in this tick."""
    for event in events:
        if isinstance(event, PeerStarted):
            is_late = event.peer > scenario.peers or event.peer in model.started
            seeks = is_late and scenario.rules > 6
            size = max(scenario.peers, event.peer, *model.started)
            model.start(event.peer, now, event.starts_group, seeks, size)
        elif isinstance(event, PeerFailed):
            model.stop(event.peer)


def facts(events: list[AnyEvent]) -> Iterator[Fact]:
    """What the kernels said; that a peer lists itself when it starts is not theirs."""
    started = [event.peer for event in events if isinstance(event, PeerStarted)]
    for event in events:
        if type(event) in FACTS:
            for observer, member in zip(event.observers, event.members, strict=True):
                if observer == member and observer in started:
                    started.remove(observer)
                else:
                    yield FACTS[type(event)], observer, member


def messages(events: list[AnyEvent]) -> Iterator[tuple[Message, int]]:
    for event in events:
        if isinstance(event, MessagesSent) and event.layer == "membership":
            columns = zip(event.kinds, event.sources, event.targets, event.fates, strict=True)
            originals = islice(columns, len(event.kinds) - len(event.copies))
            yield from (
                ((kind, source, target), outcome) for kind, source, target, outcome in originals
            )


def sent_by_peer(events: list[AnyEvent]) -> dict[int, list[Message]]:
    sent: dict[int, list[Message]] = {}
    for message, _ in messages(events):
        sent.setdefault(message[1], []).append(message)
    return sent


class Tally:
    """Counts what happens, so that the test knows that it tests something."""

    def __init__(self, seen: Counter[str], fanout: int, first_peers: int) -> None:
        self.seen, self.fanout, self.first_peers = seen, fanout, first_peers
        self.gone: dict[int, str] = {}
        self.false: set[tuple[int, int]] = set()
        self.called: set[tuple[int, int]] = set()  # (whom, by whom) in the last tick, by chance

    def see(self, events: list[AnyEvent], model: GossipModel, arriving: list[Message]) -> None:
        for event in events:
            if isinstance(event, PeerStarted | PeerFailed | PeerLeaving | PeerLeft):
                self._peer(event)
        for kind, observer, member in model.facts:
            self._fact(kind, observer, member, model)
        self.called.clear()
        requests = Counter(target for kind, _, target in arriving if kind == "join-request")
        for (kind, _, _), outcome in messages(events):
            self.seen["goodbye"] += kind == "goodbye"
            self.seen["message lost"] += outcome == 1
            self.seen["message cut"] += outcome == 2
            self.seen["goodbye lost or cut"] += kind == "goodbye" and outcome > 0
        for peer, due in model.due.items():
            replies = sum(kind == "join-reply" for kind, _, _ in due.exactly)
            self.seen["request ignored"] += requests[peer] - replies
            self.seen["answered by another than the introducer"] += replies * (peer > 1)
            self.seen["choice among more than the fan-out"] += len(due.trusted) > due.some
            self.seen["everybody gossiped to"] += 0 < len(due.trusted) == due.some
            if model.peers[peer].group:
                self.seen["request of a member that seeks the group"] += len(due.requests)
                kinds = Counter(kind for kind, _, _ in due.requests)
                self.seen["search for a missing peer"] += kinds["gossip"]
                self.seen["request of a member that suspects many"] += kinds["join-request"]
            if due.reconnect:
                self.seen["reconnect gossip"] += 1
                self.called.add((sent_by_peer(events)[peer][-1 - len(due.requests)][2], peer))
        for peer in model.peers.values():
            self.seen["there after its goodbye"] += peer.leaving and peer.number not in peer.listed
        self.seen["nobody else there"] += len(model.peers) == 1

    def _peer(self, event: PeerStarted | PeerFailed | PeerLeaving | PeerLeft) -> None:
        if isinstance(event, PeerStarted):
            came = self.gone.pop(event.peer, None)
            if came is None:
                came = "start" if event.peer <= self.first_peers else "new peer"
            self._count(came, event.peer)
        elif isinstance(event, PeerFailed):
            self.gone[event.peer] = "restart"
            self._count("crash", event.peer)
        elif isinstance(event, PeerLeaving):
            self._count("leave", event.peer)
        else:
            self.gone[event.peer] = "return of one who left"
            self._count("left", event.peer)
        self.false = {pair for pair in self.false if event.peer not in pair}

    def _fact(self, kind: str, observer: int, member: int, model: GossipModel) -> None:
        alive = member in model.peers and not model.peers[member].leaving
        if observer == member:
            self.seen["founding anew"] += 1
            return
        self.seen[kind] += 1
        if kind == "joined" and (observer, member) in self.called:
            self.seen["separation ended by reconnect gossip"] += 1
        if kind == "removed" and alive:
            self.seen["false removal"] += 1
            self.false.add((observer, member))
        elif kind == "joined" and (observer, member) in self.false:
            self.seen["false removal taken back"] += 1
            self.false.remove((observer, member))

    def _count(self, what: str, peer: int) -> None:
        self.seen[what] += 1
        if peer == 1:
            self.seen[f"{what} of the introducer"] += 1


def without_needless_lines(lines: list[str]) -> list[str]:
    """The scenario without the ``AT`` lines that its difference does not need."""
    for line in [line for line in lines if line.startswith("AT")]:
        fewer = [other for other in lines if other is not line]
        try:
            if difference(fewer, Counter()):
                lines = fewer
        except ValueError:
            continue  # others refer to it
    return lines


@pytest.mark.parametrize(
    "numbers", [range(150), pytest.param(range(150, 500), marks=pytest.mark.release)]
)
@pytest.mark.parametrize(
    ("all_rules", "expected"),
    [
        # In the quick tests, the golden runs protect the old rules.
        pytest.param((6, 7, 7), EXPECTED, id="6-7", marks=pytest.mark.slow),
        pytest.param((12,), EXPECTED_IN_12, id="12"),
    ],
)
def test_gossip_kernels_produce_the_same_events_and_messages_as_the_model(
    numbers, all_rules, expected
):
    seen: Counter[str] = Counter()
    for number in numbers:
        lines = RandomScenario(number, all_rules[number % len(all_rules)]).lines()
        if difference(lines, seen):
            lines = without_needless_lines(lines)
            pytest.fail("\n".join([str(difference(lines, Counter())), *lines]))
    shares = len(numbers) / SHARE
    rare = {what: seen[what] for what, least in expected.items() if seen[what] < least * shares}
    assert not rare, f"these clusters hardly reach {rare}"
