"""A folder of C++ plays as the peers of a run."""

import os
import pickle
import shutil
from pathlib import Path

import pytest
from tests.peers.cpp.conftest import SOLUTION, edited, events_of, line_of, scenario_of

import ringscope as rs
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import WhyOperation
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.history.message_tracker import MessageQuery
from ringscope.checking.result.campaign import grade_seed
from ringscope.events import (
    ActionRejected,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    MessagesSent,
    NodeFailed,
    NodePrinted,
    NodeSaid,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerLogged,
    ReplicaAnswered,
)
from ringscope.peers.cpp import process
from ringscope.peers.python.loading.code import LOADED
from ringscope.simulation import cpp_memory
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cpp_memory import examine_memory
from ringscope.simulation.determinism import check_determinism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import shipped
from ringscope.simulation.scenario.recorded import load_run
from ringscope.simulation.scenario.with_node import node_code

pytestmark = pytest.mark.slow

CREATE = "AT 55 CREATE coffee black\n"


def test_operations_get_the_results_that_the_solution_logs() -> None:
    timeline = CREATE + "AT 60 UPDATE coffee white\nAT 65 READ coffee\nAT 70 READ tea"
    ended = events_of(scenario_of(SOLUTION, timeline), OperationEnded)
    assert [(event.tick, event.outcome, event.value) for event in ended] == [
        (57, "success", "black"),
        (62, "success", "white"),
        (67, "success", "white"),
        (72, "failure", None),
    ]


def test_fail_for_lack_of_a_quorum_counts_as_a_timeout() -> None:
    timeline = CREATE + "AT 60 FAIL REPLICAS 2 coffee\nAT 61 READ coffee"
    assert events_of(scenario_of(SOLUTION, timeline), OperationEnded)[-1].outcome == "timeout"


def test_reported_replicas_match_the_ring_of_the_solution() -> None:
    timeline = "".join(f"AT 55 CREATE key{number} v\n" for number in range(30))
    scenario = scenario_of(SOLUTION, timeline, 60, peers=10)
    events = events_of(scenario, OperationStarted, ReplicaAnswered, CopyStored)
    for started in events[:30]:
        for kind in ReplicaAnswered, CopyStored:
            peers = {
                event.peer for event in events if type(event) is kind and event.key == started.key
            }
            assert peers == {*started.replicas}
    keys = RunInputs.of(scenario).run().snapshot().keys
    assert len(keys) == 30
    assert all(sorted(key.replicas) == key.holders for key in keys)


def test_operations_are_rejected_before_the_course_starts_the_store() -> None:
    scenario = scenario_of(SOLUTION, "AT 52 CREATE a 1\nAT 53 CREATE b 2", 60, peers=10)
    rejected, ended = events_of(scenario, ActionRejected, OperationEnded)
    assert rejected.reason == "The course's framework does not start the store until tick 53."
    assert (ended.key, ended.outcome) == ("b", "success")


def test_messages_have_the_names_of_the_enums_and_gossip_has_its_own_layer() -> None:
    sent = events_of(scenario_of(SOLUTION, CREATE, 60), MessagesSent, trace=True)
    assert {(batch.layer, kind) for batch in sent for kind in batch.kinds} == {
        ("membership", "JOINREQ"),
        ("membership", "GOSSIP"),
        ("store", "CREATE"),
        ("store", "REPLY"),
    }


@pytest.mark.parametrize(
    "fault",
    [
        "",
        "AT 70 DELAY 0-2",
        "AT 70 DUPLICATE 0.5",
        "AT 70 DROP MESSAGES CREATE CHANCE 0.3",
    ],
)
def test_messages_from_update_ring_reach_later_peers_in_the_same_tick(fault: str) -> None:
    scenario = scenario_of(SOLUTION, f"{CREATE}AT 60 FAIL REPLICAS 1 coffee\n{fault}", 100)
    rerun = RunInputs.of(scenario).rerun()
    window = MessageQuery(70, 100, "store").answer(rerun)
    columns = window.ids, window.sources, window.targets, window.fates, window.arrivals
    plain = [row for row in zip(*columns, strict=True) if row[3] == 0 and "+" not in row[0]]
    assert len(plain) >= 2
    for name, source, target, _, arrival in plain:
        assert arrival == int(name.partition("s")[0]) + (source > target)
        explanation = WhyMessage(name).answer(rerun)
        assert (explanation.facts[1].tick, explanation.facts[1].peers) == (arrival, (target,))
        assert f"Peer {target} ran checkMessages" in explanation.answer
        assert "updateRing → stabilizationProtocol → send, MP2Node.cpp:8" in explanation.answer


def test_a_fault_can_name_a_kind_of_gossip() -> None:
    scenario = scenario_of(SOLUTION, "AT 0 DROP MESSAGES JOINREQ UNTIL 9", 20)
    joined = events_of(scenario, MembersJoined)
    assert min(event.tick for event in joined if event.observers != event.members) == 10


def test_why_names_the_functions_and_lines() -> None:
    scenario = scenario_of(SOLUTION, CREATE + "AT 58 FAIL 4", 90)
    rerun = RunInputs.of(scenario).rerun()
    steps = " ".join(step.text for step in WhyOperation(1).answer(rerun).steps)
    assert "clientCreate → ask → send, MP2Node.cpp:8" in steps
    line = line_of(SOLUTION, "ENsend", "MP1Node.cpp")
    assert f"nodeLoop → send, MP1Node.cpp:{line}" in WhyMessage("20m0").answer(rerun).answer
    removal = events_of(scenario, MembersRemoved)[0]
    answer = WhyDetection("remove", removal.observers[0], 4).answer(rerun).answer
    assert "AT 58 FAIL 4" in answer
    assert "when it ran nodeLoop" in answer


def test_the_course_crashes_the_replicas_that_find_nodes_names(tmp_path: Path) -> None:
    """One that never removes a peer loses all three copies, though the true ring has new ones."""
    slow = edited(tmp_path / "slow", "MP1Node.cpp", "TREMOVE = 20", "TREMOVE = 200")
    scenario = load_run(shipped()["read"], slow).with_(ticks=230)
    events = events_of(scenario, OperationStarted, PeerFailed)
    crashed = {event.peer for event in events if isinstance(event, PeerFailed)}
    assert crashed == {*events[100].replicas}


def test_the_course_crashes_a_peer_after_its_turn() -> None:
    scenario = load_run(shipped()["singlefailure"], SOLUTION).with_(ticks=103)
    events = events_of(scenario, PeerFailed, MessagesSent, trace=True)
    [crash] = [event for event in events if isinstance(event, PeerFailed)]
    sent = [event.tick for event in events if event is not crash and crash.peer in event.sources]
    assert crash.tick == max(sent) == 100


@pytest.mark.parametrize(
    ("rules", "greeted"), [(9, [(1, 4), (2, 5)]), (10, [(1, 4), (2, 5), (3, 9)])]
)
def test_a_message_waits_for_a_peer_that_starts_later(tmp_path: Path, rules, greeted) -> None:
    greets = "== 1;\n  if (member->inGroup) for (int id : {4, 5, 9}) send(id, GOSSIP);"
    folder = edited(tmp_path / "mine", "MP1Node.cpp", "== 1;", greets)
    edited(folder, "MP1Node.cpp", "free(gossip);", 'if (!gossip->count) puts("hello");')
    scenario = scenario_of(folder, f"RULES: {rules}", ticks=6, peers=9)
    assert [(event.tick, event.peer) for event in events_of(scenario, NodePrinted)] == greeted
    answer = WhyMessage("0m2").answer(RunInputs.of(scenario).rerun()).answer
    assert ("Peer 9 ran nodeLoop" if rules == 10 else "had not started") in answer


@pytest.mark.parametrize(("rules", "order"), [(9, "321321"), (10, "321312")])
def test_receiving_reorders_the_next_peers_messages_from_rules_10_on(
    tmp_path, rules, order
) -> None:
    sends = "== 1;\n  if (member->inGroup) for (int n : {1, 2, 3}) for (int id : {2, 3}) "
    sends += "send(id, MsgTypes(10 + n));"
    folder = edited(tmp_path / "mine", "MP1Node.cpp", "== 1;", sends)
    edited(folder, "MP1Node.cpp", "free(gossip);", 'printf("%d\\n", gossip->type - 10);')
    printed = events_of(scenario_of(folder, f"RULES: {rules}", ticks=2, peers=3), NodePrinted)
    assert "".join(event.text for event in sorted(printed, key=lambda event: event.peer)) == order


def test_a_peer_can_crash_in_the_tick_of_its_leave() -> None:
    scenario = scenario_of(SOLUTION, "AT 70 LEAVE 4\nAT 70 FAIL 4")
    assert events_of(scenario, PeerFailed, PeerLeft, NodeFailed) == [PeerFailed(70, 4, False)]


def test_peers_can_restart_with_their_keys_pause_leave_and_join() -> None:
    timeline = (
        "AT 58 FAIL 2\nAT 59 RESTART 2 KEEP\nAT 60 PAUSE 3 UNTIL 65\nAT 70 LEAVE 4\nAT 71 JOIN 6"
    )
    keys = "".join(f"AT 55 CREATE key{number} v\n" for number in range(9))
    events = events_of(scenario_of(SOLUTION, keys + timeline), CopyStored, PeerLeft, NodeFailed)
    before, after = (
        {
            event.key
            for event in events
            if type(event) is CopyStored and (event.peer, event.tick) == (2, tick)
        }
        for tick in (56, 59)
    )
    assert before == after != set()
    assert [event for event in events if type(event) is not CopyStored] == [PeerLeft(70, 4)]


def test_removals_are_read_from_the_member_list_if_not_logged(tmp_path: Path) -> None:
    silent = edited(tmp_path / "silent", "MP1Node.cpp", "log->logNodeRemove", "// ")
    removed = events_of(scenario_of(silent, "AT 20 FAIL 4", 50), MembersRemoved)
    assert sorted((*event.observers, *event.members) for event in removed) == [
        (n, 4) for n in (1, 2, 3, 5)
    ]


def test_a_built_in_protocol_takes_the_place_of_a_broken_mp1(tmp_path: Path) -> None:
    broken = edited(tmp_path / "broken", "MP1Node.cpp", "member->inited = true", "exit(1)")
    timeline = f"MEMBERSHIP: GOSSIP\n{CREATE}AT 58 FAIL 2\nAT 110 RESTART 2"
    scenario = scenario_of(broken, timeline, 140)
    assert not events_of(scenario, NodeFailed)
    [key] = RunInputs.of(scenario).run().snapshot().keys
    assert {*key.replicas} <= {*key.holders}


# --- mistakes ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("key", "line", "error"),
    [
        ("null", '"null"', "uses an invalid pointer, index or iterator"),
        ("library", '"library"', "uses an invalid pointer, index or iterator"),
        ("recursion", "int deeper", "uses an invalid pointer, index or iterator"),
        ("nobody", '"nobody"', "uses an invalid pointer, index or iterator"),
        ("throw", '"throw"', "throws std::invalid_argument (stoi"),
        ("assert", '"assert"', "fails the assertion `zero > 0`"),
        ("exit", '"exit"', "calls exit(3)"),
        ("loop", '"loop"', "never ends"),
    ],
)
def test_a_mistake_crashes_its_peer_and_quotes_the_line(faulty, key, line, error) -> None:
    scenario = scenario_of(faulty, f"AT 55 READ {key} VIA 2\nAT 60 CREATE a 1 VIA 1")
    failure, crash, lost, later = events_of(scenario, NodeFailed, PeerFailed, OperationEnded)
    assert (failure.file, failure.line) == ("MP2Node.cpp", line_of(faulty, line))
    assert line in failure.error
    assert error in failure.error
    assert failure.handled == f"operation 1, a read of {key}"
    assert (crash.tick, crash.peer, lost.outcome, later.outcome) == (55, 2, "lost", "success")


def test_log_ends_at_the_first_crash_as_in_the_course(faulty: Path) -> None:
    scenario = scenario_of(faulty, "AT 55 READ null\nAT 60 CREATE a 1")
    RunInputs.of(scenario).run([log := DebugLog(store=True)])
    assert "READ OPERATION KEY: null" in log.lines[-1].text
    assert log.text().count("Node 1.0.0.0:0 joined") == 5  # each line once, by the solution


def test_the_end_of_the_process_crashes_all_peers(faulty: Path) -> None:
    scenario = scenario_of(faulty, "AT 55 READ quit\nAT 60 RESTART 1")
    failures = events_of(scenario, NodeFailed)
    assert [(failure.tick, failure.peer) for failure in failures] == [
        (55, peer) for peer in range(1, 6)
    ]
    assert "the process that runs all peers has ended" in failures[0].text


def test_output_is_reported_by_peer_and_tick(faulty: Path) -> None:
    scenario = scenario_of(faulty, "AT 55 READ print VIA 2\nAT 56 READ large VIA 3", 60)
    reported = [event for event in events_of(scenario, NodePrinted, NodeSaid) if event.tick >= 55]
    assert reported[:2] == [NodePrinted(55, 2, "one line"), NodePrinted(55, 2, "and a half")]
    assert reported[2].text.startswith("The message sent at MP2Node.cpp:8 is lost: it has 4,0")


# --- repeating --------------------------------------------------------------------------------


def test_random_numbers_and_clocks_are_determined_by_the_seed(faulty: Path) -> None:
    scenario = scenario_of(faulty, "AT 20 DROP 0.1\nAT 55 READ chance VIA 1", 60)
    first, again, other = (events_of(scenario, seed=seed, trace=True) for seed in (1, 1, 2))
    assert first == again
    drawn = [
        next(
            event for event in events if type(event) is PeerLogged and event.tick == 55
        ).text.split()
        for events in (first, other)
    ]
    assert all(left != right for left, right in zip(*drawn, strict=True))
    assert len({state_hash(RunInputs.of(scenario).run(until=57)) for _ in range(2)}) == 1


@pytest.mark.parametrize(("rules", "readings"), [(8, 1), (9, 2)])
def test_peers_read_different_precise_times_in_one_tick_from_rules_9_on(
    faulty, rules, readings
) -> None:
    """Else all that seed `rand` from it would gossip to the same members."""
    timeline = f"RULES: {rules}\nAT 55 READ chance VIA 1\nAT 55 READ chance VIA 2"
    logged = events_of(scenario_of(faulty, timeline, 56), PeerLogged)
    assert len({event.text.split()[-1] for event in logged if event.tick == 55}) == readings


def test_uninitialised_bytes_in_a_message_are_no_finding() -> None:
    assert examine_memory(scenario_of(SOLUTION, CREATE, 60)) is None


def test_memory_check_ignores_differences_that_cannot_change_a_grade(faulty: Path) -> None:
    """A printed address, and the `replica` that the course's own `Message` leaves unset."""
    assert examine_memory(scenario_of(faulty, "AT 55 READ address\nAT 56 READ replica", 60)) is None


@pytest.mark.parametrize("has_tool", [False, True])
def test_a_read_of_uninitialised_memory_is_a_finding(faulty, has_tool, monkeypatch) -> None:
    if not has_tool:
        monkeypatch.setattr(cpp_memory.shutil, "which", lambda name: None)
    elif not shutil.which("valgrind"):
        pytest.skip("needs valgrind")
    finding = examine_memory(
        scenario_of(faulty, "AT 54 READ replica\nAT 55 READ garbage VIA 2", 60)
    )
    assert "at tick 55 peer 2 sends peer" in finding
    assert "The field transID differs." in finding
    line = line_of(faulty, "unset[900]")
    assert (f"MP2Node.cpp:{line}: `if (key == " in finding) == has_tool


def test_nondeterministic_solution_runs_with_a_warning(faulty: Path) -> None:
    """As one that depends on addresses does in a container."""
    check_determinism(scenario := scenario_of(faulty, "AT 55 READ process", 60))
    assert examine_memory(scenario).startswith(
        "faulty behaves differently when the same run is repeated on this machine"
    )


# --- tidiness ---------------------------------------------------------------------------------


def test_no_process_outlives_its_run(monkeypatch: pytest.MonkeyPatch) -> None:
    scenario = scenario_of(SOLUTION, CREATE + "AT 58 FAIL 4")
    inputs, started, start = RunInputs.of(scenario), [], process.subprocess.Popen

    def watched(command, **options):
        started.append((start(command, **options), options.get("cwd")))
        return started[-1][0]

    monkeypatch.setattr(process.subprocess, "Popen", watched)
    kept = [inputs.run(), inputs.run(until=10)]
    rerun = inputs.rerun()
    for tick in 30, 20:
        with rerun.cluster_at(tick) as cluster:
            kept.append(cluster)
    next(rerun.ticks_without(scenario.timeline, 0))
    del rerun
    assert len(started) >= 4
    assert all(
        child.poll() is not None and not os.path.exists(folder or "") for child, folder in started
    )


def test_cpp_code_can_be_pickled_for_workers() -> None:
    code = node_code(SOLUTION)
    packed = pickle.dumps(code)
    del LOADED[code.reference]
    assert pickle.loads(packed).program() == code.program()


def test_restarted_introducer_that_begins_a_new_group_is_no_bug_of_the_store() -> None:
    # With this seed, the second read goes through peer 1, which is alone in its new group.
    timeline = "AT 40 FAIL 1\nAT 90 RESTART 1"
    scenario = rs.load("read", timeline, node=SOLUTION, seed=6, ticks=450)
    first, second, *_ = grade_seed([scenario], scenario.seed).mp2.checks
    assert (first.passed, second.passed, second.applies) == (True, False, False)
