"""The host of Python nodes gives them their peers, constants and ring, and watches them."""

import pytest

from ringscope.events import (
    FaultEnded,
    FaultStruck,
    InvariantsUnchanged,
    InvariantViolated,
    NodeFailed,
    NodePrinted,
    OperationEnded,
    OperationForwarded,
    OperationStarted,
    PeerFailed,
)
from ringscope.peers.ring import Ring
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from simulation.tiny_runs import advance, cluster_at, events_of, new_node, only, tiny


def scenario(body, *lines, ticks=8, **options):
    return tiny(*lines, ticks=ticks, code=new_node(body), **options)


def test_a_peer_that_joins_is_added_to_the_peers_of_every_node():
    host = cluster_at(scenario("pass", "AT 2 FAIL 3", "AT 3 JOIN 4"), 5).hosting
    assert {node.id: list(node.peers) for node in host.running_nodes()} == {
        peer: [1, 2, 3, 4] for peer in (1, 2, 4)
    }
    assert host.running_peers() == [1, 2, 4]


def test_a_constant_of_the_scenario_affects_only_its_own_run():
    changed = scenario("PERIOD = 3\ndef start(self):\n    self.seen = self.PERIOD", "PERIOD: 5")
    for run, seen in (changed, "5"), (changed.with_(period=None), "3"):
        assert cluster_at(run, 1).snapshot().attributes == [{"seen": seen}] * 3


@pytest.mark.parametrize(("keep", "starts"), [("KEEP", 2), ("", 1)])
def test_a_restarted_node_gets_its_disk_only_with_keep(keep, starts):
    body = "def start(self):\n    self.disk['starts'] = self.disk.get('starts', 0) + 1"
    cluster = cluster_at(scenario(body, "AT 2 FAIL 1", f"AT 4 RESTART 1 {keep}"), 3)
    with_disk = state_hash(cluster)
    cluster.disks[1]["other"] = object
    assert state_hash(cluster) != with_disk
    advance(cluster)
    assert cluster.hosting.running_nodes()[0].disk["starts"] == starts


def test_an_exception_crashes_only_its_peer():
    events = advance(Cluster(scenario("def tick(self):\n    assert (self.id, self.now) != (2, 3)")))
    assert [(event.tick, event.peer, event.line) for event in only(NodeFailed, events)] == [
        (3, 2, 4)
    ]
    assert only(PeerFailed, events) == [PeerFailed(3, 2, False)]


def test_an_operation_that_no_node_answers_times_out():
    silent = scenario(
        "def read(self, client, key):\n    pass", "OPERATION_TIMEOUT: 3", "AT 2 READ k"
    )
    assert [(end.tick, end.outcome) for end in events_of(silent, OperationEnded)] == [
        (5, "timeout")
    ]


@pytest.mark.parametrize(("reports_prints", "peers"), [(True, [1, 2, 3]), (False, [])])
def test_printed_text_becomes_events_only_for_the_dashboard(reports_prints, peers):
    cluster = Cluster(scenario("def start(self):\n    print('up')"))
    cluster.hosting.reports_prints = reports_prints
    assert only(NodePrinted, advance(cluster)) == [NodePrinted(0, peer, "up") for peer in peers]


def test_handlers_are_recorded_only_on_request():
    body = "def start(self):\n    self.send(1, 'a')\n"
    body += "def on_a(self, sender):\n    pass\ndef on_b(self, sender):\n    pass"
    recorded, plain = Cluster(scenario(body)), Cluster(scenario(body))
    recorded.hosting.record_handlers()
    assert only(PeerFailed, advance(recorded) + advance(plain)) == []
    assert recorded.hosting.called_handlers() == ["start", "on_a"]
    assert set(recorded.hosting.taken_branches()) == {0, 1, 2, 3}
    assert (plain.hosting.called_handlers(), plain.hosting.taken_branches()) == ([], {})


READING = "def read(self, client, key):\n    self.reply(client, self.replicas(key))"


@pytest.mark.parametrize(
    ("line", "members", "quorum"),
    [("", [1, 2, 3, 4], 0), ("MEMBERSHIP: GOSSIP", [1, 2, 3], 2), ("RULES: 9", [1, 2, 3], 2)],
)
def test_a_fixed_ring_keeps_crashed_peers_and_has_no_quorum(line, members, quorum):
    lines = line, "AT 5 FAIL 4", "AT 6 READ k"
    cluster = Cluster(scenario(f"uses_members = False\n{READING}", *lines, peers=4))
    [started] = only(OperationStarted, advance(cluster))
    assert (list(cluster.hosting.ring_members()), started.quorum) == (members, quorum)
    for key in "abcd":
        assert list(cluster.replicas(key)) == [
            peer for peer in Ring(members, 3, 1).replicas(key) if peer != 4
        ]


@pytest.mark.parametrize("is_watched", [True, False])
def test_a_node_with_a_layout_reports_the_route_of_a_running_operation(is_watched):
    body = """
        ring = rs.RingLayout(size=8, peer=lambda peer: peer, key=len)
        def start(self):
            self.send(1, "other")
        def read(self, client, key):
            self.send([1, 2], "find", client=client)
        def on_find(self, sender, client):
            if self.id == 2:
                self.send(3, "other")
        def on_other(self, sender):
            pass
    """
    cluster = Cluster(scenario(body, "AT 3 READ k VIA 1"))
    cluster.hosting.is_watched = is_watched
    route = [OperationForwarded(3, 1, 1, 2), OperationForwarded(4, 1, 2, 3)]
    assert only(OperationForwarded, advance(cluster)) == (route if is_watched else [])


# --- invariants -----------------------------------------------------------------------------------

COUNTING = """
    def start(self):
        self.count = self.fixed = 0
        self.after(3, self.step)
    def step(self):
        self.count += 1
    @staticmethod
    def invariant_small(nodes):
        return all(node.count < 9 for node in nodes)
    @staticmethod
    def invariant_fixed(nodes):
        return all(node.fixed < 9 for node in nodes)
"""


@pytest.mark.parametrize("is_watched", [True, False])
def test_an_invariant_is_exercised_once_a_value_that_it_reads_changes(is_watched):
    cluster = Cluster(scenario(COUNTING))
    cluster.hosting.is_watched = is_watched
    cluster.hosting.record_exercised(exercised := set())
    reports = only(InvariantsUnchanged, advance(cluster))
    assert exercised == {0}
    assert reports[-1:] == ([InvariantsUnchanged(3, (1,))] if is_watched else [])


def test_an_invariant_sees_a_crashed_node_even_if_no_peer_runs():
    body = """
        def start(self):
            self.value = 7
        @staticmethod
        def invariant(nodes, crashed):
            return [node.value for node in crashed] != [7]
    """
    violations = events_of(scenario(body, "AT 4 FAIL 1", peers=1), InvariantViolated)
    assert violations == [InvariantViolated(4, "invariant")]


def test_a_violation_that_a_pause_causes_is_exempt():
    body = COUNTING.replace(
        "all(node.count < 9 for node in nodes)", "len({node.count for node in nodes}) == 1"
    )
    cluster = Cluster(scenario(body, "AT 2 PAUSE 2 UNTIL 5"))
    assert not cluster.hosting.has_exempted_pause()
    assert only(InvariantViolated, advance(cluster)) == []
    assert cluster.hosting.has_exempted_pause()


# --- crashes in the middle of a handler -----------------------------------------------------------

VOTING = """
    def start(self):
        self.votes = self.rounds = 0
    def tick(self):
        if self.id == 1:
            self.send([2, 3], "vote")
            self.rounds += 1
    def on_vote(self, sender):
        self.votes += 1
    @staticmethod
    def invariant(nodes, crashed):
        return all(node.rounds != 3 for node in crashed)
"""


@pytest.mark.parametrize(
    ("fault", "tick", "votes"),
    [
        ("AFTER SENDING vote FROM 1", 3, [4, 4]),
        ("BEFORE SENDING vote FROM 1", 3, [3, 3]),
        ("AFTER SENDING vote FROM 1 TO 3", 3, [3, 4]),
        ("AFTER SENDING vote FROM 1 NUMBER 2", 4, [5, 5]),
    ],
)
def test_a_crash_at_a_send_stops_the_handler_and_its_remaining_messages(fault, tick, votes):
    cluster = Cluster(scenario(VOTING, f"AT 3 FAIL {fault}"))
    events = advance(cluster)
    [crash] = only(PeerFailed, events)
    assert (crash.tick, crash.peer, crash.within.handler) == (tick, 1, "tick")
    assert [node.votes for node in cluster.hosting.running_nodes()] == votes
    assert [event.tick for event in only(FaultStruck | FaultEnded, events)] == [tick, tick]
    assert len(only(InvariantViolated, events)) == (1 if tick == 3 else 0)


@pytest.mark.parametrize("lines", [["AT 3 HEAL"], ["AT 3 FAIL 1", "AT 4 RESTART 1"]])
def test_a_planned_crash_is_cancelled_by_a_heal_or_another_crash(lines):
    planned = scenario(VOTING, "AT 2 FAIL AFTER SENDING vote FROM 1 NUMBER 3", *lines)
    assert cluster_at(planned, 8).live_members() == [1, 2, 3]


@pytest.mark.parametrize(
    ("statement", "has_row"), [("self.disk['log'] = 1", True), ("pass", False)]
)
def test_a_crashed_node_keeps_its_row_in_the_table_only_if_it_has_a_disk(statement, has_row):
    body = (
        f"def start(self):\n    {statement}\ndef _look_(self):\n    return rs.Look('up', cells=[1])"
    )
    cluster = cluster_at(scenario(body, "AT 2 FAIL 2", "AT 4 RESTART 2"), 3)
    up, down, _ = cluster.snapshot().looks
    assert (down.row == up.row, down == up) == (has_row, False)
    advance(cluster)
    assert cluster.snapshot().looks == [up] * 3
