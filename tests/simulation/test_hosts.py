"""A cluster knows its peers only through their host, so a host that it has never seen works."""

import pytest

from ringscope.events import ActionRejected, OperationEnded, OperationStarted, PeerFailed
from ringscope.peers.store.coordinator import NEVER
from ringscope.peers.store.messages import Copy
from ringscope.simulation.checkpoints import Checkpoints, state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.host import LocalHost
from ringscope.simulation.member_lists import MemberLists
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.capabilities import STORE_CAPABILITIES


class Mirror:
    """What is known of a peer that lives elsewhere."""

    is_idle = may_say_goodbye = True

    def __init__(self):
        self.copies = self.disk = {}

    def state_for_hash(self):
        return self.copies

    def abort_pending(self, now):
        pass


class Broadcast(LocalHost):
    """Plays the turns of a tick at once.  A create goes to all; the value `boom` crashes peer 2."""

    def __init__(self, scenario, seed, ports):
        offered = STORE_CAPABILITIES._replace(name="all", operations=["create"], may_crash=True)
        super().__init__(offered, MemberLists(scenario.peers, scenario, scenario.ticks, seed))
        self.ports, self.exchanges, self.crashed = ports, [], []

    def _new_node(self, now, peer):
        return Mirror()

    def start_operation(self, now, coordinator, request, shown, quorum):
        what = request.transaction, request.kind, request.key, shown, coordinator
        self.ports.emit(OperationStarted(now, *what, (), 0))
        for peer in range(1, len(self.nodes) + 1):
            self.ports.post((coordinator, peer, request))
        self.ports.emit(OperationEnded(now, *what, "success", 0, 0))
        return NEVER

    def turns(self, now, inboxes):
        self.exchanges.append((now, [*inboxes]))
        for peer, inbox in inboxes.items():
            for _, _, request in inbox:
                self.nodes[peer - 1].copies[request.key] = Copy(request.version, request.value)
                self.crashed += [peer] if (peer, request.value) == (2, "boom") else []
        return []

    def end_tick(self, now):
        crashed, self.crashed = self.crashed, []
        return crashed


@pytest.fixture
def simulate(monkeypatch):
    monkeypatch.setattr("ringscope.simulation.cluster.host_class", lambda scenario: Broadcast)

    def simulate(*lines, until=80):
        text = "\n".join(["MAX_NNB: 4", "TICKS: 80", *lines])
        cluster, events = Cluster(parse_scenario(text, "hosts"), trace=False), []
        while cluster.tick < until:
            events += cluster.advance(until)
        return cluster, events

    return simulate


def test_a_host_gets_the_turns_of_a_tick_in_one_call_and_faults_apply_to_its_messages(simulate):
    cluster, _ = simulate("AT 29 CUT FROM 1 TO 3 UNTIL 33", "AT 30 CREATE k v VIA 1")
    assert [call for call in cluster.hosting.exchanges if call[0] > 30] == [(31, [1, 2, 4])]
    [key] = cluster.snapshot().keys
    assert (key.key, key.value, key.holders) == ("k", "v", [1, 2, 4])


def test_an_operation_not_declared_by_the_host_is_rejected(simulate):
    _, events = simulate("AT 30 READ k")
    assert [event.reason for event in events if isinstance(event, ActionRejected)] == [
        "The node all has no handler for the operation read."
    ]


def test_a_peer_reported_as_crashed_by_the_host_fails_in_the_same_tick(simulate):
    cluster, events = simulate("AT 30 CREATE k boom VIA 1")
    assert [(event.tick, event.peer) for event in events if isinstance(event, PeerFailed)] == [
        (31, 2)
    ]
    assert [peer.known_by for peer in cluster.snapshot().peers] == [2, 0, 2, 2]


@pytest.mark.parametrize("can_be_copied", [True, False])
def test_checkpoints_are_made_only_if_the_host_can_be_copied(simulate, can_be_copied):
    cluster, checkpoints = simulate("AT 30 CREATE k v", until=50)[0], Checkpoints()
    cluster.capabilities = cluster.capabilities._replace(can_be_copied=can_be_copied)
    checkpoints.save(cluster)
    assert checkpoints.latest_until(50) == (50 if can_be_copied else None)
    if can_be_copied:
        assert state_hash(checkpoints.restore(50)) == state_hash(cluster)
