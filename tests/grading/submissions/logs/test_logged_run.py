"""Runs reconstructed from logs that are incomplete, mixed up or too large."""

import pytest

from ringscope.checking.course.official import read_log
from ringscope.checking.history.operations import OperationView
from ringscope.events import AnyEvent, MembersJoined, PeerStarted, TickEnded
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.submissions.logs.logged_run import LIMITS, LoggedRun, reconstruct_run
from ringscope.grading.submissions.logs.replay import Replay
from ringscope.simulation.snapshot import NOT_LISTED
from ringscope.support.intake.files import IntakeError

ASK = " 2.0.0.0:0 [5] CREATE OPERATION KEY: k VALUE: v at time: 5"


def log_of(*lines: str) -> CourseLog:
    return CourseLog("read", read_log("\n".join(lines)))


def reconstruct(*lines: str) -> LoggedRun:
    return reconstruct_run(log_of(*lines))


def started(run: LoggedRun) -> dict[int, int]:
    """Return the tick in which each peer started."""
    return {event.peer: event.tick for event in run.events if isinstance(event, PeerStarted)}


def operations(*lines: str) -> list[OperationView]:
    return list(Replay(reconstruct(*lines)).history.operations)


def answer(role: str, peer: int, tick: int, what: str = "create success", number: str = "7") -> str:
    transaction = f" transID={number}," if number else ""
    return f" {peer}.0.0.0:0 [{tick}] {role}: {what} at time {tick},{transaction} key=k, value=v"


# --- peers ----------------------------------------------------------------------------------------


def test_peer_starts_at_its_first_log_line_or_first_mention() -> None:
    run = reconstruct(
        " 1.0.0.0:0 [0] APP",
        " 2.0.0.0:0 [0] APP",
        " 1.0.0.0:0 [3] Starting up group...",
        " 1.0.0.0:0 [6] Node 2.0.0.0:0 joined at time 6",
        " 2.0.0.0:0 [9] Trying to join...",
    )
    assert started(run) == {1: 3, 2: 6}
    assert Replay(run).snapshot(1).peers[0].state == "waiting"


def test_removal_without_a_join_implies_that_the_member_was_listed_from_the_start() -> None:
    run = reconstruct(
        " 1.0.0.0:0 [6] Node 2.0.0.0:0 joined at time 6",
        " 3.0.0.0:0 [7] Trying to join...",
        " 3.0.0.0:0 [90] Node 2.0.0.0:0 removed at time 90",
    )
    joined = [event for event in run.events if isinstance(event, MembersJoined)]
    assert [(e.tick, *e.observers, *e.members) for e in joined] == [(6, 1, 2), (7, 3, 2)]
    assert any("shows these members in the member lists" in note for note in run.notes)
    ages = Replay(run).snapshot(90).ages
    assert ages
    assert [ages[2 * 3 + 1], ages[0 * 3 + 2]] == [0, NOT_LISTED]


def test_a_peer_that_failed_stays_down_until_it_starts_again() -> None:
    lines = [
        " 1.0.0.0:0 [1] Starting up group...",
        " 1.0.0.0:0 [5] Node failed at time=5",
        " 1.0.0.0:0 [6] Node 2.0.0.0:0 joined at time 6",
        " 2.0.0.0:0 [8] Node 1.0.0.0:0 joined at time 8",
    ]
    run = reconstruct(*lines)
    assert Replay(run).snapshot(run.ticks).peers[0].state == "failed"
    assert any("had already failed" in note for note in run.notes)
    again = reconstruct(*lines, " 1.0.0.0:0 [9] Starting up group...")
    assert Replay(again).snapshot(again.ticks).peers[0].state == "member"


def test_lines_are_sorted_by_tick() -> None:
    run = reconstruct(
        " 1.0.0.0:0 [9] Node 2.0.0.0:0 joined at time 9",
        " 1.0.0.0:0 [4] Starting up group...",
    )
    assert started(run) == {1: 4, 2: 9}
    assert any("jumps back to an earlier tick 1 time;" in note for note in run.notes)
    ticks = [event.tick for event in run.events]
    assert ticks == sorted(ticks)
    assert sum(isinstance(event, TickEnded) for event in run.events) == run.ticks == 10


@pytest.mark.parametrize(
    "line",
    [
        " 255.255.255.255:0 [5] Trying to join...",
        " 1.0.0.0:0 [5] Node 0.0.0.0:0 joined at time 5",
        " 1.0.0.0:0 [999999999] Node failed at time=999999999",
        " [5] Node 2.0.0.0:0 removed at time 5",
    ],
)
def test_impossible_lines_are_left_out_and_counted(line: str) -> None:
    run = reconstruct(" 1.0.0.0:0 [1] Starting up group...", line)
    assert (run.peers, run.ticks) == (1, 2)
    assert any("the replay skips such lines" in note for note in run.notes)


def test_a_log_without_records_is_a_run_without_peers() -> None:
    run = reconstruct("hello", "")
    assert (run.peers, run.ticks) == (0, 0)
    assert Replay(run).snapshot(0).peers == []


# --- operations -----------------------------------------------------------------------------------


def test_an_operation_without_an_answer_stays_open() -> None:
    [asked] = operations(ASK, answer("server", 3, 6), " 1.0.0.0:0 [90] Trying to join...")
    assert (asked.ended, asked.outcome) == (None, None)
    assert [(a.peer, a.ok) for a in asked.answers] == [(3, True)]


def test_an_operation_whose_coordinator_fails_is_lost() -> None:
    [asked] = operations(ASK, " 2.0.0.0:0 [6] Node failed at time=6")
    assert (asked.ended, asked.outcome) == (6, "lost")
    [asked] = operations(ASK, " 2.0.0.0:0 [60] Node failed at time=60")
    assert asked.outcome is None, "it had enough time, so the result is missing in the log"


@pytest.mark.parametrize("number", ["", "-4", "0", "99999999999999999999"])
def test_answers_with_unusual_transaction_ids_belong_to_their_operation(number: str) -> None:
    [asked] = operations(
        ASK,
        *(answer("server", peer, 6, number=number) for peer in (3, 4, 5)),
        answer("coordinator", 2, 7, number=number),
    )
    assert asked.transaction == 1
    assert [a.peer for a in asked.answers] == [3, 4, 5]
    assert (asked.ended, asked.outcome) == (7, "success")


def test_a_result_with_another_transaction_belongs_to_the_operation_of_its_coordinator() -> None:
    [asked] = operations(ASK, answer("server", 3, 6), answer("coordinator", 2, 7, number="8"))
    assert asked.outcome == "success"


def test_second_attempt_is_a_separate_operation() -> None:
    first, second = operations(
        ASK,
        answer("server", 3, 6, number="1"),
        ASK.replace("[5]", "[90]").replace("time: 5", "time: 90"),
        answer("server", 4, 91, number="2"),
        answer("coordinator", 2, 92, "create fail", number="2"),
    )
    assert (first.outcome, second.outcome) == (None, "failure")
    assert [a.peer for a in second.answers] == [4]


def test_late_copy_is_attributed_to_stabilisation() -> None:
    run = reconstruct(ASK, answer("server", 3, 6), answer("server", 4, 40, number="70"))
    [asked] = Replay(run).history.operations
    assert [a.peer for a in asked.answers] == [3]
    [key] = Replay(run).snapshot(run.ticks).keys or []
    assert list(key.holders) == [3, 4]


def test_a_replica_that_answers_an_old_value_is_stale() -> None:
    run = reconstruct(
        ASK,
        answer("server", 3, 6),
        " 2.0.0.0:0 [9] READ OPERATION KEY: k VALUE: v at time: 9",
        answer("server", 4, 10, "read success", "8").replace("value=v", "value=old"),
    )
    [key] = Replay(run).snapshot(run.ticks).keys or []
    assert (key.value, list(key.holders), list(key.stale)) == ("v", [3], [4])


def test_bytes_that_are_not_utf_8_are_escaped() -> None:
    run = reconstruct(ASK.replace("KEY: k", "KEY: \udc9d\udcff"))
    [asked] = Replay(run).history.operations
    assert asked.key == "\\x9d\\xff"


# --- size -----------------------------------------------------------------------------------------


def test_too_many_records_are_an_error() -> None:
    with pytest.raises(IntakeError, match="at most 3"):
        reconstruct_run(log_of(*[ASK] * 4), limits=LIMITS._replace(records=3))


def test_log_that_exceeds_the_replay_work_limit_is_an_error() -> None:
    lines = [f" 1.0.0.0:0 [{t}] Node {1 + t % 2}.3.0.0:0 joined at time {t}" for t in range(900)]
    with pytest.raises(IntakeError, match="too many joins, removals and copies for a replay"):
        reconstruct_run(log_of(*lines), limits=LIMITS._replace(work=100_000))


@pytest.mark.slow
def test_snapshots_are_computed_from_checkpoints() -> None:
    """Only the events since the last checkpoint are needed."""
    lines = [
        f" {1 + n % 9}.0.0.0:0 [{n // 20}] Node {1 + (n // 9) % 9}.0.0.0:0 "
        f"{('joined', 'removed')[n // 81 % 2]} at time {n // 20}"
        for n in range(9_000)
    ]
    run = reconstruct(*lines)
    replay = Replay(run)
    plain: list[AnyEvent] = [event for event in run.events if event.tick < 440]
    assert replay.snapshot(440) == Replay(_of(run, plain, 440)).snapshot(440)


def _of(run: LoggedRun, events: list[AnyEvent], ticks: int) -> LoggedRun:
    return LoggedRun("x", run.peers, ticks, 3, 2, 2, events, ())
