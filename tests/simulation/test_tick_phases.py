"""What the cluster does in a tick: starts, actions, turns and counts, alone or in a batch."""

import pytest

from ringscope.actions.operations import Read
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    CopyStored,
    FaultStruck,
    MembersJoined,
    MessagesCounted,
    MessagesSent,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
    TickEnded,
    _StoreMessagesCounted,
)
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.peers import Fail, Join
from ringscope.simulation.scenario.rules import NEWEST_RULES
from simulation.scripted_cpp import UnbuiltCode, use_script
from simulation.tiny_runs import advance, cluster_at, events_of, new_node, only, tiny

CREATE = "AT 10 CREATE k v VIA 1"
PINGING = """
    def start(self):
        self.after(7, self.ping)
    def ping(self):
        assert (self.id, self.now) != (3, 14)
        self.send(1, "ping")
        self.after(7, self.ping)
    def on_ping(self, sender):
        assert self.now < 29
    def members_changed(self):
        self.count = len(self.members)
    def read(self, client, key):
        assert key != "crash"
        self.reply(client, 1)
"""


def in_batches(scenario, **options):
    """Run `scenario` with `advance`. Return the cluster, the events and each batch's first tick."""
    cluster = Cluster(scenario, trace=False, **options)
    events = []
    firsts = []
    while not cluster.finished:
        firsts.append(cluster.tick)
        events += cluster.advance(cluster.ticks)
    return cluster, events, firsts


@pytest.mark.parametrize(
    "lines",
    [
        ["STARTS_PER_TICK: 1", "AT 20 FAIL 2"],
        [CREATE, "AT 15 FAIL 2", "AT 22 READ k", "AT 30 RESTART 2"],
        [CREATE, "AT 15 LEAVE 2", "AT 25 JOIN 5"],
        [CREATE, "AT 12 DROP 0.4 UNTIL 30", "AT 20 UPDATE k w"],
        [CREATE, "AT 15 PARTITION 1 | 2-4 UNTIL 33"],
        [CREATE, "AT 12 DELAY 1-3 UNTIL 20", "AT 25 DUPLICATE 0.5 UNTIL 28"],
        [CREATE, "AT 15 PAUSE 2 UNTIL 20", "AT 15 SLOW 3 EVERY 3 UNTIL 30"],
        [CREATE, "AT 15 CHURN EVERY 8 UNTIL 26"],
        [CREATE, "AT 5 DROP MESSAGE reply", "AT 20 SKEW 1 BY 4", "AT 25 READ k VIA 1"],
        ["AT 10 FLAP 2 DOWN 3 UP 4"],
    ],
    ids=" / ".join,
)
def test_batches_give_the_same_events_and_state_as_single_ticks(lines):
    scenario = tiny("T_FAIL: 3", "T_CLEANUP: 6", *lines, peers=4)
    batched, events, _ = in_batches(scenario)
    single = Cluster(scenario, trace=False)
    assert events == advance(single)
    assert state_hash(batched) == state_hash(single) == state_hash(cluster_at(scenario, 40))


def test_batches_give_the_same_events_for_a_node_whose_code_crashes():
    lines = "MEMBERSHIP: GOSSIP", "T_FAIL: 3", "T_CLEANUP: 6", "AT 25 READ crash VIA 2"
    scenario = tiny(*lines, peers=4, code=new_node(PINGING))
    _, events, firsts = in_batches(scenario)
    assert events == advance(Cluster(scenario, trace=False))
    assert len(firsts) < 30


@pytest.mark.parametrize(
    ("lines", "firsts"),
    [
        ([], [0, 1]),
        (["STARTS_PER_TICK: 1"], [0, 1, 2, 3]),
        (["AT 20 FAIL 2"], [0, 1, 20]),
        ([CREATE, "AT 20 READ k"], [0, 1, 10]),
        (["AT 20 DROP 1 UNTIL 25"], [0, 1, 20, 21, 25]),
        (["AT 20 PAUSE 2 UNTIL 23"], [0, 1, 20, 21, 22, 23, 24]),
    ],
)
def test_a_batch_lasts_until_something_can_affect_the_member_lists(lines, firsts):
    assert in_batches(tiny(*lines))[2] == firsts


def test_a_lean_cluster_has_the_same_events():
    code = new_node("def tick(self):\n    self.send(1, 'a')\ndef on_a(self, sender):\n    pass")
    scenario = tiny("AT 2 DELAY 2", ticks=8, code=code)
    assert in_batches(scenario, is_lean=True)[1] == in_batches(scenario)[1]


def test_the_first_event_describes_the_run():
    scenario = tiny()
    first = Cluster(scenario, seed=5).step()[0]
    assert first == RunStarted(0, "tiny", scenario.text, 5, 3, 40, f"rules {NEWEST_RULES}", False)


@pytest.mark.parametrize("counted", ["membership", "store"])
def test_a_counted_layer_has_the_counts_of_a_traced_run(counted):
    scenario = tiny(CREATE, ticks=20)
    traced = [
        event
        for event in events_of(scenario, MessagesCounted)
        if event.layer == counted and (counted == "membership" or any(event.sent + event.received))
    ]
    assert only(MessagesCounted, in_batches(scenario, counted=counted)[1]) == traced != []


def test_the_totals_of_a_tick_add_up_both_layers():
    scenario = tiny(CREATE, "AT 8 DROP 0.3", "AT 12 FAIL 3", "EXPECT members 2", ticks=20)
    cluster = Cluster(scenario)
    while not cluster.finished:
        events = cluster.step()
        gossip, store = only(MessagesSent, events)
        [end] = only(TickEnded, events)
        assert end.sent + end.lost == len(gossip.kinds) + len(store.kinds)
        assert end.sent == sum(sum(event.sent) for event in only(MessagesCounted, events))
        assert end.received == sum(sum(event.received) for event in only(MessagesCounted, events))
        assert _StoreMessagesCounted(end.tick, len(store.kinds)) in events


def test_faults_and_injected_operations_are_reported_as_applied_but_written_operations_are_not():
    injected = [Read(12, "k"), Fail(12, 2)]
    applied = events_of(tiny(CREATE, "AT 12 FAIL 3", ticks=13), ActionApplied, actions=injected)
    assert applied == [
        ActionApplied(12, Fail(12, 3), False),
        ActionApplied(12, Read(12, "k"), True),
        ActionApplied(12, Fail(12, 2), True),
    ]


def test_an_operation_after_a_fault_in_the_same_tick_avoids_the_crashed_peers():
    lines = "AT 10 READ a", "AT 10 FAIL 1", "AT 10 FAIL 3", *["AT 10 READ b"] * 5
    starts = events_of(tiny(*lines, ticks=11), OperationStarted)
    assert [start.coordinator for start in starts[1:]] == [2] * 5
    assert [start.transaction for start in starts] == [1, 2, 3, 4, 5, 6]


def test_reads_and_writes_get_their_own_quorum():
    scenario = tiny("READ_QUORUM: 1", "WRITE_QUORUM: 3", CREATE, "AT 10 READ k", ticks=11)
    assert [start.quorum for start in events_of(scenario, OperationStarted)] == [3, 1]


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        (["AT 5 PAUSE 1", "AT 6 READ k VIA 1"], "it is paused"),
        (["AT 0 READ k VIA 2"], "not a running member"),
        (["AT 5 FAIL 1", "AT 5 FAIL 2", "AT 6 READ k"], "no live member"),
    ],
)
def test_an_operation_without_a_coordinator_is_rejected(lines, reason):
    [rejected] = events_of(tiny(*lines, peers=2, ticks=7), ActionRejected)
    assert reason in rejected.reason


def test_an_operation_of_the_store_is_rejected_by_a_workload():
    code = new_node("workload = 'lin-kv'\ndef read(self, client, key):\n    self.reply(client, 1)")
    [rejected] = events_of(tiny(ticks=2, code=code), ActionRejected, actions=[Read(1, "k")])
    assert "another workload" in rejected.reason


def test_an_operation_before_the_start_of_a_cpp_store_is_rejected(monkeypatch):
    use_script(monkeypatch)
    scenario = tiny("AT 50 READ k", ticks=51, code=UnbuiltCode("MP1", "MP2"))
    [rejected] = events_of(scenario, ActionRejected)
    assert "until tick 51" in rejected.reason


def test_a_wrong_clock_gives_a_write_its_version():
    events = advance(Cluster(tiny("AT 5 SKEW 1 BY 100", CREATE, ticks=16)))
    assert {event.version for event in only(CopyStored, events)} == {(110, 1, 1)}
    assert [event.tick for event in only(FaultStruck, events)] == [10]


@pytest.mark.parametrize(("rules", "is_uncounted"), [(13, True), (12, False)])
def test_an_added_operation_does_not_count_in_a_course_test_from_rules_13(rules, is_uncounted):
    test = tiny("CRUD_TEST: CREATE", "KEYS: 8", f"RULES: {rules}", ticks=101)
    plain = only(OperationStarted, in_batches(test)[1])
    added, *own = only(OperationStarted, in_batches(test, actions=[Read(90, "other")])[1])
    assert [start.is_uncounted for start in (added, *own)] == [is_uncounted] + [False] * 8
    coordinators = [[start.coordinator for start in starts] for starts in (plain, own)]
    assert (coordinators[0] == coordinators[1]) == is_uncounted


def test_uncounted_operations_are_marked_without_changing_other_events_of_their_tick():
    test = tiny("CRUD_TEST: CREATE", "KEYS: 1", ticks=101)
    events = in_batches(test, actions=[Fail(90, 3), Read(90, "a"), Read(90, "b")])[1]
    starts = [(start.key, start.is_uncounted) for start in only(OperationStarted, events)]
    assert starts[:-1] == [("a", True), ("b", True)]
    assert [crash.peer for crash in only(PeerFailed, events)] == [3]


# --- starting and stopping ------------------------------------------------------------------------


def test_a_peer_goes_through_its_states_and_each_has_its_first_tick():
    lines = "STARTS_PER_TICK: 1", "AT 10 FAIL 3", "AT 12 RESTART 3", CREATE, "AT 20 LEAVE 3"
    cluster = Cluster(tiny(*lines))
    history = {}
    events = []
    while not cluster.finished:
        events += cluster.step()
        view = cluster.snapshot().peers[2]
        history[view.state, view.since] = None
    [left] = only(PeerLeft, events)
    assert list(history) == [
        ("waiting", 0), ("joining", 2), ("member", 2), ("failed", 10),
        ("member", 12), ("leaving", 20), ("left", left.tick),
    ]  # fmt: skip
    assert only(PeerLeaving, events) == [PeerLeaving(20, 3)]


def test_a_leaving_peer_is_no_live_member():
    assert cluster_at(tiny(CREATE, "AT 20 LEAVE 3"), 21).live_members() == [1, 2]


def test_a_leaving_peer_that_is_never_idle_stops_after_two_cleanup_periods():
    settings = "T_FAIL: 3", "T_CLEANUP: 6", "OPERATION_TIMEOUT: 99"
    lines = CREATE, "AT 19 DROP MESSAGES read", "AT 19 READ k VIA 3", "AT 20 LEAVE 3"
    assert events_of(tiny(*settings, *lines), PeerLeft) == [PeerLeft(20 + 2 * 6, 3)]


@pytest.mark.parametrize(
    ("peers", "lines", "is_founder"),
    [
        (1, ["AT 8 FAIL 1", "AT 30 RESTART 1"], True),
        (2, ["AT 8 FAIL 1", "AT 30 RESTART 1 KEEP"], False),
        (2, ["AT 5 FAIL 2", "AT 20 FAIL 1", "AT 30 RESTART 1 KEEP"], True),
        (2, ["AT 5 FAIL 2", "AT 20 FAIL 1", "AT 30 RESTART 1"], False),
        (2, ["AT 5 FAIL 2", "AT 5 FAIL 1", "AT 6 FORGET 2", "AT 30 RESTART 1"], True),
    ],
)
def test_a_restarted_peer_founds_the_group_only_if_no_other_peer_can_admit_it(
    peers, lines, is_founder
):
    scenario = tiny("T_FAIL: 3", "T_CLEANUP: 6", *lines, peers=peers, ticks=31)
    assert events_of(scenario, PeerStarted)[-1] == PeerStarted(
        30, 1, is_founder, "KEEP" in lines[-1]
    )


def test_a_joining_peer_becomes_a_member_when_all_other_peers_are_forgotten():
    lines = "AT 5 FAIL 1", "AT 5 FAIL 2", "AT 6 RESTART 2", "AT 8 FORGET 1", "AT 9 FORGET 1"
    cluster = cluster_at(tiny(*lines, peers=2), 8)
    assert cluster.live_members() == []
    assert MembersJoined(8, [2], [2]) in cluster.step()
    assert cluster.live_members() == [2]
    assert "already been forgotten" in only(ActionRejected, cluster.step())[0].reason


def test_only_the_built_in_store_can_forget_a_peer():
    scenario = tiny("AT 1 FAIL 2", "AT 2 FORGET 2", ticks=3, code=new_node("pass"))
    assert "cannot forget" in events_of(scenario, ActionRejected)[0].reason


def test_a_node_without_member_lists_is_a_member_from_its_start():
    cluster = Cluster(tiny(peers=2, code=new_node("pass")))
    joins = only(MembersJoined, cluster.step())
    assert [list(event.members) for event in joins] == [[1], [2], [2]]
    assert cluster.live_members() == [1, 2]


def test_a_fault_that_is_active_also_affects_a_peer_that_joins_later():
    cluster = cluster_at(tiny("AT 5 CUT FROM OTHERS TO 1", "AT 6 JOIN 4"), 6)
    sent = only(MessagesSent, cluster.step())[0]
    to_1 = zip(sent.sources, sent.targets, sent.fates, strict=True)
    outcomes = {source: outcome for source, target, outcome in to_1 if target == 1}
    assert outcomes[4] == outcomes[2]
    assert cluster.size == 4


# --- the schedule ---------------------------------------------------------------------------------


def test_injected_actions_are_listed_by_tick_and_can_be_cancelled():
    cluster = cluster_at(tiny("AT 5 FAIL 1"), 5, actions=[Join(9, 4)])
    assert cluster.inject(Fail(0, 2)) == Fail(5, 2)
    assert cluster.injected() == [Fail(5, 2), Join(9, 4)]
    cluster.cancel_later_actions()
    advance(cluster, 10)
    assert cluster.live_members() == [1, 2, 3]


@pytest.mark.parametrize(
    ("ticks", "has_fault"), [(range(12), False), (range(13), True), (range(13, 40), False)]
)
def test_has_fault_in_ignores_operations(ticks, has_fault):
    assert Cluster(tiny(CREATE, "AT 12 FAIL 1")).has_fault_in(ticks) == has_fault


def test_a_cluster_needs_a_parsed_scenario():
    with pytest.raises(TypeError, match="expected a Scenario, found str"):
        Cluster("create")


def test_a_traced_cluster_never_computes_a_batch():
    cluster = cluster_at(tiny(), 5)
    cluster.advance(40)
    assert cluster.tick == 6


@pytest.mark.parametrize(("rules", "saved"), [(6, []), (7, [2])])
def test_a_peer_that_has_met_the_group_saves_its_list_from_rules_7(rules, saved):
    scenario = tiny(f"RULES: {rules}", "AT 0 FAIL 3", "AT 5 FAIL 2")
    assert list(cluster_at(scenario, 6).group.saved) == saved
