"""The host calls a student's C++ in the order of the course's `Application`."""

import pytest

from ringscope.events import (
    MembersJoined,
    MessagesCounted,
    MessagesHeld,
    NodeFailed,
    NodePrinted,
    OperationEnded,
    PeerFailed,
    TickEnded,
)
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.process import ProcessEndedError
from ringscope.peers.cpp.wire import (
    CHECK_MESSAGES,
    CLIENT_CREATE,
    CONSTRUCT,
    CRASH,
    FINISH,
    NODE_LOOP,
    NODE_START,
    RECEIVE_MP1,
    RECEIVE_MP2,
    TAKE_MEMBERS,
    UPDATE_RING,
)
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.peers import Fail
from ringscope.simulation.rerun import ComputedTick
from ringscope.simulation.scenario import ScenarioError
from simulation.scripted_cpp import UnbuiltCode, crashed, script_of, sent, use_script
from simulation.tiny_runs import advance, only, tiny

#: With up to four peers, all start in tick 0, and the course starts the store 51 ticks later.
STORE_TICK = 51


@pytest.fixture
def start(monkeypatch):
    """Return a function that creates a cluster, and the list of the processes that it starts."""

    def start(*lines, parts=("MP1",), records=None, script=None, peers=2, ticks=8, code=None):
        replies = script or script_of(records or {})

        def join_and_reply(call):
            joined = [[wire.JOINED]] if call.step == NODE_START else []
            return [*joined, *(replies(call) or ())]

        processes = use_script(monkeypatch, join_and_reply)
        scenario = tiny(*lines, peers=peers, ticks=ticks, code=code or UnbuiltCode(*parts))
        return Cluster(scenario, seed=7), processes

    return start


@pytest.fixture
def start_store(start):
    return lambda *lines, ticks=56, **options: start(
        *lines, parts=("MP1", "MP2"), ticks=ticks, **options
    )


def test_peers_receive_in_ascending_order_and_run_in_descending_order(start):
    cluster, processes = start()
    advance(cluster, 2)
    [process] = processes
    assert process.calls_in(0) == [
        (CONSTRUCT, 1), (RECEIVE_MP1, 1), (CONSTRUCT, 2), (RECEIVE_MP1, 2),
        (NODE_START, 2), (NODE_START, 1),
    ]  # fmt: skip
    assert process.calls_in(1) == [
        (RECEIVE_MP1, 1), (RECEIVE_MP1, 2), (NODE_LOOP, 2), (NODE_LOOP, 1),
    ]  # fmt: skip
    assert (process.seed, process.requests[0].peers, process.requests[0].scale) == (7, 2, 1)


def test_the_store_runs_in_each_tick_from_its_start_and_clients_come_last(start_store):
    cluster, processes = start_store(f"AT {STORE_TICK} CREATE k v VIA 2")
    advance(cluster)
    membership = [(RECEIVE_MP1, 1), (RECEIVE_MP1, 2), (NODE_LOOP, 2), (NODE_LOOP, 1)]
    store = [
        (UPDATE_RING, 1), (UPDATE_RING, 2), (RECEIVE_MP2, 1), (RECEIVE_MP2, 2),
        (CHECK_MESSAGES, 2), (CHECK_MESSAGES, 1),
    ]  # fmt: skip
    assert processes[0].calls_in(STORE_TICK - 1) == membership
    assert processes[0].calls_in(STORE_TICK) == [*membership, *store, (CLIENT_CREATE, 2)]
    assert processes[0].calls_in(STORE_TICK + 1) == [*membership, *store]
    assert cluster.hosting.code.prepared_keys == ["k"]


def test_a_solution_without_a_store_never_gets_store_calls(start):
    cluster, processes = start(ticks=STORE_TICK + 2)
    advance(cluster)
    assert processes[0].calls_in(STORE_TICK + 1) == processes[0].calls_in(1)
    assert cluster.hosting.code.prepared_keys is None


def test_a_membership_message_arrives_once_in_the_next_tick_and_is_counted(start):
    cluster, processes = start(records={(2, NODE_LOOP, 1): [sent(2, b"ping")]})
    events = advance(cluster, 5)
    assert processes[0].payloads_of(RECEIVE_MP1) == [(3, 2, [b"ping"])]
    assert only(TickEnded, events)[2:4] == [TickEnded(2, 1, 0, 0), TickEnded(3, 0, 1, 0)]
    assert MessagesCounted(3, "membership", [0, 0], [0, 1]) in events


def test_a_message_to_a_crashed_peer_is_not_received(start):
    cluster, _ = start("AT 3 FAIL 2", records={(2, NODE_LOOP, 1): [sent(2, b"ping")]})
    assert TickEnded(3, 0, 0, 0) in advance(cluster, 4)


def test_a_store_message_arrives_through_the_second_network(start_store):
    message = sent(2, b"put", wire.MP2)
    cluster, processes = start_store(records={(52, CHECK_MESSAGES, 1): [message]})
    advance(cluster)
    assert processes[0].payloads_of(RECEIVE_MP2) == [(53, 2, [b"put"])]
    assert processes[0].payloads_of(RECEIVE_MP1) == []


@pytest.mark.parametrize(("rules", "arrivals"), [(10, [(3, 3, [b"early"])]), (9, [])])
def test_a_message_waits_for_the_tick_after_its_receivers_start_from_rules_10(
    start, rules, arrivals
):
    early = {(0, NODE_START, 1): [sent(3, b"early")]}
    cluster, processes = start("STARTS_PER_TICK: 1", f"RULES: {rules}", peers=3, records=early)
    advance(cluster)
    assert processes[0].payloads_of(RECEIVE_MP1) == arrivals


def test_a_paused_peer_gets_no_calls_and_its_messages_wait(start):
    ping = {(2, NODE_LOOP, 1): [sent(2, b"ping")]}
    cluster, processes = start("AT 3 PAUSE 2 UNTIL 5", records=ping)
    events = advance(cluster)
    assert processes[0].calls_in(3) == [(RECEIVE_MP1, 1), (NODE_LOOP, 1)]
    assert processes[0].payloads_of(RECEIVE_MP1) == [(5, 2, [b"ping"])]
    assert [event.tick for event in only(MessagesHeld, events)] == [3]


def test_calls_carry_the_time_of_the_peers_own_clock(start):
    cluster, processes = start("AT 1 SKEW 2 BY 10")
    advance(cluster, 3)
    assert {call[1:3] for call in processes[0].requests[-1].calls} == {(1, 2), (2, 12)}


def test_a_slow_coordinator_starts_an_operation_in_its_next_turn(start_store):
    cluster, processes = start_store("AT 51 SLOW 2 EVERY 3", "AT 52 CREATE k v VIA 2")
    advance(cluster)
    assert processes[0].payloads_of(CLIENT_CREATE) == [(54, 2, [b"k\0", b"v\0"])]


def test_a_crash_cancels_only_the_queued_operations_of_the_crashed_peer(start_store):
    lines = "AT 52 CREATE a v VIA 1", "AT 52 CREATE b v VIA 2", "AT 52 FAIL 2", "AT 53 RESTART 2"
    cluster, processes = start_store(*lines)
    advance(cluster)
    assert processes[0].payloads_of(CLIENT_CREATE) == [(52, 1, [b"a\0", b"v\0"])]


def test_an_operation_that_nobody_logs_times_out(start_store):
    cluster, _ = start_store("OPERATION_TIMEOUT: 2", "AT 51 CREATE k v VIA 1")
    ends = only(OperationEnded, advance(cluster))
    assert [(end.tick, end.outcome) for end in ends] == [(53, "timeout")]


def test_clients_can_wait_as_long_as_the_courses_test_does(start_store):
    cluster, _ = start_store("AT 51 CREATE k v VIA 1", ticks=103)
    cluster.hosting.await_slow_answers()
    assert [end.tick for end in only(OperationEnded, advance(cluster))] == [51 + 50]


def test_messages_of_a_client_call_belong_to_its_operation(start_store):
    request = {(52, CLIENT_CREATE, 1): [sent(2, b"put", wire.MP2)]}
    cluster, _ = start_store("AT 52 CREATE k v VIA 1", records=request)
    advance(cluster, 53)
    assert [message.transaction for _, _, message in cluster.network.store_sent] == [1]


def test_the_process_is_told_of_a_crash_once(start):
    cluster, processes = start("AT 3 FAIL 2")
    advance(cluster)
    assert processes[0].calls_in(3) == [(CRASH, 2), (RECEIVE_MP1, 1), (NODE_LOOP, 1)]
    assert processes[0].calls_in(4) == [(RECEIVE_MP1, 1), (NODE_LOOP, 1)]


@pytest.mark.parametrize(("keep", "arguments"), [("KEEP", [(5, 2, [b""])]), ("", [])])
def test_a_restarted_peer_keeps_its_hash_table_only_with_keep(start, keep, arguments):
    cluster, processes = start("AT 3 FAIL 2", f"AT 5 RESTART 2 {keep}")
    advance(cluster)
    assert (NODE_START, 2) in processes[0].calls_in(5)
    assert processes[0].payloads_of(CONSTRUCT) == arguments


def test_a_leaving_peer_finishes_instead_of_looping(start):
    cluster, processes = start("AT 3 LEAVE 2")
    advance(cluster)
    assert processes[0].calls_in(3)[2:] == [(FINISH, 2), (NODE_LOOP, 1)]
    assert cluster.state_of(2) == "left"


@pytest.mark.parametrize(
    ("setting", "fault", "is_postponed"),
    [
        ("DROP_MSG: 1", "FAIL HALF", True),
        ("", "FAIL HALF", False),
        ("DROP_MSG: 1", "FAIL 1", False),
    ],
)
def test_a_random_victim_gets_a_last_turn_only_in_the_courses_schedule(
    start, setting, fault, is_postponed
):
    cluster, processes = start(setting, f"AT 3 {fault}")
    events = advance(cluster, 4)
    assert only(PeerFailed, events) == [PeerFailed(3, 1, fault == "FAIL HALF")]
    assert ((NODE_LOOP, 1) in processes[0].calls_in(3)) == is_postponed
    assert list(cluster.crashed_late) == ([1] if is_postponed else [])
    assert ComputedTick(cluster, 3, events).peers_up[0] == is_postponed
    assert only(PeerFailed, advance(cluster)) == []


def test_a_peer_whose_crash_is_postponed_cannot_be_chosen_again(start):
    cluster, _ = start("DROP_MSG: 1", "AT 3 FAIL HALF", "AT 3 FAIL RANDOM")
    assert [event.peer for event in only(PeerFailed, advance(cluster))] == [1, 2]


def test_a_crash_in_the_code_is_reported_once_and_stops_only_its_peer(start):
    crashes = {(2, RECEIVE_MP1, 2): [crashed()], (2, NODE_LOOP, 2): [crashed()]}
    cluster, _ = start(records=crashes)
    events = advance(cluster)
    assert [(event.tick, event.peer) for event in only(NodeFailed, events)] == [(2, 2)]
    assert only(PeerFailed, events) == [PeerFailed(2, 2, False)]
    assert not cluster.hosting.code.has_run_away


def test_an_endless_loop_marks_the_code_as_a_runaway(start):
    cluster, _ = start(records={(2, NODE_LOOP, 2): [[wire.CRASHED, b"", []]]})
    advance(cluster)
    assert cluster.hosting.code.has_run_away


def test_an_exceeded_limit_stops_all_peers_and_discards_their_last_messages(start):
    last = [sent(2, b"late"), [wire.STOPPED, wire.NO_TIME, 1, []]]
    cluster, processes = start(records={(2, NODE_LOOP, 1): last})
    events = advance(cluster)
    failures = [(event.tick, event.peer, event.limit) for event in only(NodeFailed, events)]
    assert failures == [(2, 1, "time"), (2, 2, "time")]
    assert TickEnded(2, 0, 0, 0) in events
    assert processes[0].requests[-1].tick == 2
    assert cluster.hosting.code.has_run_away


def test_all_peers_crash_if_the_process_ends_and_a_restart_gets_a_new_process(start):
    def script(call):
        if call.tick == 2:
            raise ProcessEndedError("has exited")

    cluster, processes = start("AT 4 RESTART 1", script=script)
    events = advance(cluster, 5)
    assert only(PeerFailed, events) == [PeerFailed(2, 1, False), PeerFailed(2, 2, False)]
    assert [process.is_closed for process in processes] == [True, False]


@pytest.mark.parametrize("ends_with_run", [True, False])
def test_the_process_ends_after_the_last_tick_unless_it_is_kept(start, ends_with_run):
    cluster, processes = start()
    cluster.hosting.ends_with_run = ends_with_run
    advance(cluster, 7)
    assert not processes[0].is_closed
    advance(cluster)
    assert processes[0].is_closed == ends_with_run


def test_a_closed_host_takes_no_more_turns(start):
    cluster, _ = start()
    cluster.step()
    cluster.close()
    with pytest.raises(RuntimeError):
        cluster.step()


def test_a_reported_member_list_becomes_events(start):
    cluster, _ = start(records={(2, NODE_LOOP, 1): [[wire.LISTED, [1, 2]]]})
    assert only(MembersJoined, advance(cluster))[-1] == MembersJoined(2, [1], [2])


def test_printed_text_without_a_newline_is_reported_at_the_end_of_its_tick(start):
    cluster, _ = start(records={(2, NODE_LOOP, 1): [[wire.PRINTED, b"hello"]]})
    cluster.hosting.reports_prints = True
    assert only(NodePrinted, advance(cluster)) == [NodePrinted(2, 1, "hello")]


USUAL = wire.HAS_FINE_CLOCK | wire.TELLS_LISTS


@pytest.mark.parametrize(
    ("line", "attributes", "options"),
    [
        ("", {}, USUAL),
        ("RULES: 9", {}, USUAL),
        ("RULES: 8", {}, wire.TELLS_LISTS),
        ("", {"reports_prints": True}, USUAL | wire.TELLS_PRINTS),
        ("", {"watched": [0]}, USUAL | wire.TELLS_ALL),
        ("", {"watched": [0], "splits_mp1": False}, USUAL),
        ("", {"watched": [1], "reports_variables": True}, USUAL),
        (
            "",
            {"watched": [0], "reports_variables": True},
            USUAL | wire.TELLS_ALL | wire.TELLS_VARIABLES,
        ),
    ],
)
def test_the_options_of_a_request_follow_the_rules_and_the_host(start, line, attributes, options):
    cluster, processes = start(line)
    vars(cluster.hosting).update(attributes)
    cluster.step()
    assert processes[0].requests[0].options == options


def test_code_that_logs_joins_and_removals_need_not_report_its_lists(start):
    cluster, processes = start(code=UnbuiltCode("MP1", source="a.logNodeAdd; a.logNodeRemove;"))
    cluster.step()
    assert processes[0].requests[0].options == wire.HAS_FINE_CLOCK


def test_a_watched_store_request_always_reports_each_message(start_store):
    cluster, processes = start_store()
    vars(cluster.hosting).update(watched=[52], splits_mp1=False)
    advance(cluster, 53)
    options = [request.options for request in processes[0].requests[-2:]]
    assert options == [USUAL, USUAL | wire.TELLS_ALL]


def test_the_code_sees_dropmsg_in_ticks_51_to_300(start):
    cluster, processes = start("DROP_MSG: 1", peers=1, ticks=303)
    advance(cluster)
    lossy = [request.tick for request in processes[0].requests if request.options & wire.IS_LOSSY]
    assert lossy == list(range(51, 301))


def test_the_watcher_gets_each_call_of_a_watched_tick_with_its_effects(start):
    effects = [sent(2, b"ping"), [wire.LISTED, [2]]]
    cluster, _ = start(records={(2, NODE_LOOP, 1): effects})
    calls = []
    vars(cluster.hosting).update(watched=[2], watcher=calls.append)
    advance(cluster)
    assert [(call.tick, len(call.sent)) for call in calls] == [(2, 0), (2, 0), (2, 0), (2, 1)]
    assert calls[-1].events == [MembersJoined(2, [1], [2])]


@pytest.mark.parametrize(("setting", "asks_the_code"), [("CRUD_TEST: CREATE", True), ("", False)])
def test_only_a_store_test_asks_the_code_for_the_replicas_of_a_key(
    start_store, setting, asks_the_code
):
    def script(call):
        return [[wire.ANSWER, [3, 9, 3, 1]]] if call.step == wire.FIND_NODES else ()

    cluster, _ = start_store(setting, script=script, peers=3)
    advance(cluster, 2)
    replicas = list(cluster.replicas("k"))
    assert replicas == [3, 1] if asks_the_code else sorted(replicas) == [1, 2, 3]


def test_only_a_running_peer_of_a_running_process_has_variables(start):
    def script(call):
        return [[wire.ANSWER, [1, 40 + call.peer]]] if call.step == wire.SHOW_MEMBER else ()

    cluster, _ = start(script=script, peers=3)
    host = cluster.hosting
    assert host.variables(0, 1) is None
    cluster.step()
    cluster.inject(Fail(1, 2))
    cluster.step()
    host.nodes[2].table["k"] = "v"
    variables = [host.variables(2, peer) for peer in (1, 3)]
    assert [(found.heartbeat, found.key_count) for found in variables] == [(41, 0), (43, 1)]
    assert [host.variables(2, peer) for peer in (2, 4)] == [None, None]
    cluster.close()
    assert host.variables(2, 1) is None


def test_a_store_without_mp1_is_refused_unless_a_built_in_protocol_runs(start):
    with pytest.raises(ScenarioError, match=r"no MP1Node\.cpp"):
        start(parts=["MP2"])


def test_a_built_in_protocol_fills_the_member_lists_of_a_store(start):
    cluster, processes = start("MEMBERSHIP: GOSSIP", "AT 53 FAIL 2", parts=["MP2"], ticks=55)
    advance(cluster)
    [process] = processes
    assert process.calls_in(STORE_TICK) == [
        (CONSTRUCT, 1), (TAKE_MEMBERS, 1), (UPDATE_RING, 1),
        (CONSTRUCT, 2), (TAKE_MEMBERS, 2), (UPDATE_RING, 2),
        (RECEIVE_MP2, 1), (RECEIVE_MP2, 2), (CHECK_MESSAGES, 2), (CHECK_MESSAGES, 1),
    ]  # fmt: skip
    assert (STORE_TICK, 1, [b"\1\0\0\0\2\0\0\0"]) in process.payloads_of(TAKE_MEMBERS)
    assert [(CRASH, 2) in process.calls_in(tick) for tick in (53, 54)] == [True, False]
    assert process.requests[-1].options == USUAL | wire.WITHOUT_MP1
    assert cluster.hosting.code.takes_members
