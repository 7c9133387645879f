"""All runs of a server: what stays in memory, what comes back from storage."""

from collections.abc import Callable, Iterator
from cProfile import Profile
from pathlib import Path
from threading import Thread
from unittest.mock import ANY, Mock, call

import msgspec
import pytest
from tests.server.conftest import SMALL, FewProcesses, VirtualTime, seen, stored
from tests.waiting import PATIENCE

from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runs.manager import RunManager
from ringscope.server.runs.session import Session
from ringscope.server.runtime import SLICE_SECONDS
from ringscope.server.storage.database import StorageFullError
from ringscope.server.storage.storage import Storage
from ringscope.server.storage.stored_run import new_run
from ringscope.server.wire.common import Problem
from ringscope.simulation.inputs import RunInputs

Open = Callable[..., RunManager]


@pytest.fixture
def open_runs(tmp_path: Path, time: VirtualTime) -> Iterator[Open]:
    """Open the same instance folder as often as asked, as a restarted server would."""
    opened: list[Storage] = []

    def open_again(**limits: int) -> RunManager:
        for before in opened:
            before.close()
        storage = Storage(tmp_path)
        opened[:] = [storage]
        bounds = ServerLimits(**limits)
        return RunManager(storage, FewProcesses(bounds, time.runtime), bounds, time.runtime)

    yield open_again
    for storage in opened:
        storage.close()


def start(runs: RunManager, name: str, text: str, paused: bool = False) -> Session:
    inputs = RunInputs(name, text, seed=1)
    return runs.start(new_run(inputs, speed=20.0), paused)


def test_runs_are_listed_newest_first(open_runs: Open) -> None:
    runs = open_runs()
    for name in ("old", "new"):
        start(runs, name, SMALL, paused=True)
    assert [run.name for run in runs.all()] == ["new", "old"]


def test_listing_runs_yields_to_other_requests(open_runs: Open, time: VirtualTime) -> None:
    """A list can have a thousand runs."""
    runs = open_runs()
    for name in ("one", "two", "three"):
        start(runs, name, SMALL, paused=True)
    time.cost, time.sleeps = 1.5 * SLICE_SECONDS, []
    assert len(open_runs().all()) == 3
    assert time.sleeps == [0, 0, 0]


def test_after_a_restart_a_finished_run_has_its_expectations(open_runs: Open) -> None:
    text = "MAX_NNB: 4\nTICKS: 30\nAT 20 EXPECT members 4\nEXPECT members 3\n"
    session = start(open_runs(), "test", text, paused=True)
    session.step(30)

    restarted = open_runs()
    for tick, results in (None, [True, False]), (25, [True, None]):
        checks = restarted.grade(session.id, tick).expectations.checks
        assert [check.passed for check in checks] == results


def test_after_a_restart_a_run_is_at_the_tick_it_had_reached(open_runs: Open) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL, paused=True)
    session.step(20)
    runs.act(session, "FAIL 3")
    session.step(5)
    snapshot = session.snapshot()

    restarted = open_runs()
    [listed] = restarted.all()
    assert (listed.tick, listed.state, listed.actions) == (25, "paused", ["AT 20 FAIL 3"])
    back = restarted.find(session.id)
    assert back.snapshot() == snapshot
    back.step()


def test_restoring_a_run_does_not_delay_others(open_runs: Open, time: VirtualTime) -> None:
    runs = open_runs()
    large, small = (start(runs, name, SMALL, paused=True) for name in ("large", "small"))
    for session in (large, small):
        session.step(30)

    restarted = open_runs()
    found: list[int] = []

    def find_the_small_one() -> None:
        asking = Thread(target=lambda: found.append(restarted.find(small.id).tick), daemon=True)
        asking.start()
        asking.join(PATIENCE)
        found.append(-1)

    time.cost = 0.001
    time.at(time.seconds, find_the_small_one)
    assert restarted.find(large.id).tick == 30
    assert found == [30, -1], "the small one was there first"


def test_a_run_deleted_while_it_is_restored_stays_deleted(
    open_runs: Open, time: VirtualTime
) -> None:
    session = start(open_runs(), "small", SMALL, paused=True)
    session.step(30)
    restarted = open_runs()
    time.cost = 0.001
    time.at(time.seconds, lambda: restarted.delete(session.id))
    with pytest.raises(ProblemError, match="may have been deleted"):
        restarted.find(session.id)
    assert restarted.all() == []


def test_an_action_is_stored_before_it_takes_effect(open_runs: Open) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL, paused=True)
    runs.act(session, "FAIL 3")
    back = open_runs().find(session.id)
    back.step()
    assert seen(back).peers[2].state == "failed"
    assert back.info().actions == ["AT 0 FAIL 3"]


def test_a_final_grade_is_stored(open_runs: Open) -> None:
    runs = open_runs()
    create = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 120\n"
    session = start(runs, "create", create, paused=True)
    session.step(120)
    grade = open_runs().grade(session.id)
    assert (grade.final, grade.mp2.total) == (True, 3)
    assert msgspec.json.encode(grade) == msgspec.json.encode(session.grade())


def test_unwatched_run_is_paused_when_too_many_runs_are_running(open_runs: Open) -> None:
    runs = open_runs(running=2)
    runs.publisher = publisher = FakePublisher()
    watched, forgotten = start(runs, "watched", SMALL), start(runs, "forgotten", SMALL)
    publisher.watched = {watched.id}
    third = start(runs, "third", SMALL)
    assert [session.state for session in (watched, forgotten, third)] == [
        "running",
        "paused",
        "running",
    ]
    assert "it had no viewers" in str(forgotten.info().error)
    publisher.watched |= {third.id}
    with pytest.raises(ProblemError, match="2 runs are already running"):
        start(runs, "fourth", SMALL)
    with pytest.raises(ProblemError, match="2 runs are already running"):
        runs.resume(forgotten)
    assert [run.name for run in runs.all()] == ["third", "forgotten", "watched"]
    third.pause()
    runs.resume(forgotten)
    assert (forgotten.state, forgotten.info().error) == ("running", None)


def test_runs_that_start_concurrently_respect_the_limit(open_runs: Open, time: VirtualTime) -> None:
    runs = open_runs(running=1)
    time.cost = 0.001
    for _ in range(5):
        time.at(time.seconds, lambda: start(runs, "meanwhile", SMALL))
    runs.start(new_run(RunInputs("small", SMALL, 1), tick=30))
    assert [run.state for run in runs.all()].count("running") == 1
    assert len(runs.all()) == 6


def test_oldest_run_of_the_client_with_the_most_runs_is_evicted(open_runs: Open) -> None:
    runs = open_runs(stored_runs=4)
    for client in ("one", "greedy", "greedy", "other", "greedy", "greedy"):
        runs.start(new_run(RunInputs(client, SMALL, 1)), paused=True, client=client)
    assert [run.name for run in runs.all()] == ["greedy", "greedy", "other", "one"]


def test_a_run_that_is_stepped_counts_as_advancing(open_runs: Open, time: VirtualTime) -> None:
    runs = open_runs(running=1, live=1)
    stepped = start(runs, "small", SMALL, paused=True)
    other = start(runs, "small", SMALL, paused=True)
    stepped = runs.find(stepped.id)
    refused: list[str] = []

    def try_others() -> None:
        for ask in (runs.resume, runs.step):
            with pytest.raises(ProblemError, match="1 runs are already running"):
                ask(other)
            refused.append(ask.__name__)
        runs.find(other.id)  # there is room in memory for one, and it is not idle

    time.cost = 0.001
    time.at(time.seconds, try_others)
    runs.step(stepped, 30)
    assert refused == ["resume", "step"]
    assert [run.tick for run in runs.all()] == [0, 30]
    runs.step(runs.find(other.id))


def test_a_run_deleted_while_it_is_stepped_stops_and_stays_deleted(
    open_runs: Open, time: VirtualTime
) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL, paused=True)
    time.cost = 0.001
    time.at(0.0, lambda: runs.delete(session.id))
    runs.step(session, 60)
    assert session.tick < 10
    assert runs.all() == []


def test_a_run_deleted_in_its_last_tick_leaves_no_grade(open_runs: Open) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL, paused=True)
    runs.delete(session.id)
    session.step(60)
    assert session.state == "finished"


def test_the_oldest_idle_run_is_deleted_to_make_room(open_runs: Open) -> None:
    runs = open_runs(stored_runs=2)
    busy = start(runs, "busy", SMALL)
    old = start(runs, "old", SMALL, paused=True)
    new = start(runs, "new", SMALL, paused=True)
    assert [run.id for run in runs.all()] == [new.id, busy.id]
    with pytest.raises(ProblemError, match="There is no run"):
        runs.find(old.id)


def test_idle_runs_leave_memory_and_are_restored(open_runs: Open) -> None:
    runs = open_runs(live=2)
    first = start(runs, "first", SMALL, paused=True)
    first.step(9)
    for _ in range(3):
        start(runs, "more", SMALL, paused=True)
    back = runs.find(first.id)
    assert back is not first
    assert (back.tick, back.snapshot()) == (9, first.snapshot())


def test_a_deleted_run_cannot_be_found(open_runs: Open) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL)
    runs.delete(session.id)
    assert session.state == "paused"
    assert runs.all() == []
    with pytest.raises(ProblemError):
        runs.delete(session.id)


def test_a_run_whose_text_is_not_valid_any_more_is_listed_but_not_opened(
    open_runs: Open, tmp_path: Path
) -> None:
    storage = Storage(tmp_path)
    storage.add_run(stored("NOT_A_KEY: 3\n"))
    storage.close()
    runs = open_runs()
    assert [run.id for run in runs.all()] == ["run"]
    with pytest.raises(ProblemError, match="cannot be computed again"):
        runs.find("run")


# --- large runs ----------------------------------------------------------------------------------


@pytest.fixture
def small_is_large(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let every run count as large."""
    monkeypatch.setattr("ringscope.server.limits.MAX_LOCAL_PEERS", 0)


class FakePublisher:
    """`watched`: the runs that have viewers."""

    def __init__(self) -> None:
        self.watched: set[str] = set()

    def run_changed(self, session: Session) -> None: ...
    def run_ended(self, run: str, reason: Problem) -> None: ...
    def has_viewers(self, run: str) -> bool:
        return run in self.watched


@pytest.mark.usefixtures("small_is_large")
def test_only_a_few_large_runs_are_in_memory(open_runs: Open) -> None:
    runs = open_runs(large=2)
    runs.publisher = publisher = FakePublisher()
    first, second = (start(runs, name, SMALL, paused=True) for name in ("first", "second"))
    first.step(9)
    publisher.watched = {second.id}
    third = start(runs, "third", SMALL, paused=True)  # the first leaves
    publisher.watched |= {third.id}
    with pytest.raises(ProblemError, match="2 large runs are already open"):
        runs.find(first.id)
    with pytest.raises(ProblemError, match="2 large runs are already open"):
        start(runs, "fourth", SMALL, paused=True)
    assert len(runs.all()) == 3, "the fourth was not stored"
    runs.delete(third.id)
    assert (runs.find(first.id).tick, runs.find(first.id).state) == (9, "paused")
    runs.close()


@pytest.mark.usefixtures("small_is_large")
def test_a_large_run_that_is_unloaded_for_another_is_reported_as_paused(open_runs: Open) -> None:
    runs = open_runs(large=1)
    first = start(runs, "first", SMALL, paused=False)
    assert runs.info(first.id).state == "running"
    start(runs, "second", SMALL, paused=True)
    info = runs.info(first.id)
    assert info.state == "paused"
    assert "too many large runs" in str(info.error)
    runs.close()


def test_reading_the_info_of_a_run_does_not_restore_it(open_runs: Open) -> None:
    session = start(open_runs(), "small", SMALL, paused=True)
    session.step(20)
    restarted = open_runs()
    assert restarted.info(session.id) == session.info()
    assert restarted.states() == []
    with pytest.raises(ProblemError, match="may have been deleted"):
        restarted.info("unknown")


@pytest.mark.usefixtures("small_is_large")
def test_idle_large_runs_leave_memory_after_a_while(open_runs: Open, time: VirtualTime) -> None:
    runs = open_runs(idle=60)
    runs.publisher = publisher = FakePublisher()
    watched, idle = (start(runs, name, SMALL, paused=True) for name in ("watched", "idle"))
    idle.step(5)
    publisher.watched = {watched.id}
    runs.cleanup()
    time.seconds += 59
    runs.cleanup()
    assert runs.find(idle.id) is idle
    time.seconds += 1
    runs.cleanup()
    assert runs.find(idle.id) is not idle
    assert runs.find(watched.id) is watched
    assert runs.find(idle.id).tick == 5
    runs.close()


@pytest.mark.usefixtures("small_is_large")
def test_a_large_run_deleted_while_it_is_restored_leaves_no_process(
    open_runs: Open, time: VirtualTime, monkeypatch: pytest.MonkeyPatch
) -> None:
    session = start(open_runs(), "small", SMALL, paused=True)
    session.step(30)
    session.close()
    restarted = open_runs()
    ended: list[tuple[str, bool]] = []
    close = Session.close

    def ends(self: Session) -> None:
        ended.append((self.id, self.tick < 30))
        close(self)

    monkeypatch.setattr(Session, "close", ends)
    time.at(time.seconds, lambda: restarted.delete(session.id))
    with pytest.raises(ProblemError, match="may have been deleted"):
        restarted.find(session.id)
    assert ended == [(session.id, True)], "and it was not computed to the end"


@pytest.mark.usefixtures("small_is_large")
def test_a_run_whose_worker_has_died_continues_with_its_actions(open_runs: Open) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL, paused=True)
    session.step(5)
    runs.act(session, "FAIL 3")
    session._engine.close("killed")
    session.step(10)
    assert (runs.info(session.id).state, session.tick) == ("broken", 5)

    revived = runs.find(session.id)
    runs.step(revived)
    assert (revived.state, revived.error, revived.tick) == ("paused", None, 6)
    assert seen(revived).peers[2].state == "failed"
    revived._engine.close("killed while it was paused")
    runs.step(runs.find(session.id))
    assert runs.info(session.id).tick == 7


@pytest.mark.usefixtures("small_is_large")
def test_a_worker_that_dies_while_a_run_is_restored_costs_no_progress(
    open_runs: Open, time: VirtualTime
) -> None:
    session = start(open_runs(), "small", SMALL, paused=True)
    session.step(30)
    runs = open_runs()
    time.at(time.seconds, lambda: runs._workers._open()[0].close("killed"))
    with pytest.raises(ProblemError, match="killed"):
        runs.find(session.id)
    assert runs.find(session.id).tick == 30


# --- branches, guests and notifications ----------------------------------------------------------


def test_a_branch_keeps_only_the_actions_before_its_tick(open_runs: Open) -> None:
    runs = open_runs()
    parent = runs.start(new_run(RunInputs("small", SMALL, 1), of_lesson=True), paused=True)
    for line in ("FAIL 2", "FAIL 3"):
        parent.step(5)
        runs.act(parent, line)
    parent.step(50)
    branch = runs.branch(parent.id, 10, "FAIL 4", " other ", owner="ann", ticks=70).stored
    assert branch.inputs.lines == ("AT 5 FAIL 2", "AT 10 FAIL 4")
    assert (branch.tick, branch.state, branch.inputs.ticks) == (10, "paused", 70)
    assert (branch.parent, branch.forked_at) == (parent.id, 10)
    assert (branch.label, branch.owner, branch.of_lesson) == ("other", "ann", False)
    assert [run.id for run in runs.family(parent.id, "ann")] == [parent.id, branch.id]
    assert [run.id for run in runs.family(parent.id, "bob")] == [parent.id]


def test_an_invalid_branch_leaves_no_run_behind(open_runs: Open) -> None:
    runs = open_runs(ticks=80)
    parent = start(runs, "small", SMALL, paused=True)
    parent.restore(5)  # The database is behind the session, as it is for a running run.
    for wrong in ({"tick": -1}, {"tick": 6}, {"ticks": 81}, {"line": "EXPLODE"}):
        with pytest.raises(ProblemError):
            runs.branch(parent.id, **{"tick": 5} | wrong)
    for tick in (6, None):
        with pytest.raises(ProblemError):
            runs.start(new_run(parent.inputs, parent=parent.id, forked_at=tick))
    assert len(runs.all()) == 1
    assert runs.branch(parent.id, 5, ticks=80).ticks == 80


def test_viewers_are_notified_of_a_step_a_label_and_a_deleted_parent(open_runs: Open) -> None:
    runs = open_runs()
    root = start(runs, "small", SMALL, paused=True)
    parent = runs.branch(root.id, 0)
    branch = runs.branch(parent.id, 0)
    runs.publisher = publisher = Mock()
    runs.step(branch)
    assert runs.relabel(branch.id, " new ").label == "new"
    runs.delete(parent.id)
    parent.step()
    assert branch.stored.parent == root.id
    assert publisher.run_changed.mock_calls == [call(branch)] * 3
    publisher.run_ended.assert_called_once_with(parent.id, ANY)


def test_guests_neither_see_each_other_nor_displace_runs_of_the_owner(open_runs: Open) -> None:
    runs = open_runs(stored_runs=3)
    for owner in ("", "ann", "bob", "bob", "eve"):
        runs.start(new_run(RunInputs(owner or "token", SMALL, 1), owner=owner), paused=True)
    assert [(run.name, run.scenario) for run in runs.all()] == [("token", "")]
    for guest in ("ann", "bob"):
        assert [run.name for run in runs.all(guest)] == [guest, "token"]


def test_a_guest_can_neither_start_nor_branch_a_run_with_code(open_runs: Open) -> None:
    runs, inputs = open_runs(), RunInputs("node", f"{SMALL}NODE: gossip\n", 1)
    parent = runs.start(new_run(inputs), paused=True)
    with pytest.raises(ProblemError, match="token"):
        runs.start(new_run(inputs, owner="ann"))
    with pytest.raises(ProblemError, match="token"):
        runs.branch(parent.id, 0, owner="ann")


def make_runs_with_work(runs: RunManager) -> set[str]:
    """Return the ids of a run with a label, one with an action, one with a branch, and that."""
    labelled = start(runs, "labelled", SMALL, paused=True)
    runs.relabel(labelled.id, "Lecture 7")
    crashed = start(runs, "crashed", SMALL, paused=True)
    runs.act(crashed, "FAIL 3")
    parent = start(runs, "parent", SMALL, paused=True)
    return {labelled.id, crashed.id, parent.id, runs.branch(parent.id, 0).id}


def test_runs_with_work_are_neither_deleted_nor_counted_at_the_limit(open_runs: Open) -> None:
    kept = make_runs_with_work(open_runs(stored_runs=1))
    runs = open_runs(stored_runs=1)
    of_lesson = new_run(RunInputs("small", SMALL, 1), label="Lesson: Quorums", of_lesson=True)
    runs.start(of_lesson, paused=True)
    newest = start(runs, "plain", SMALL, paused=True)
    assert {run.id for run in runs.all()} == {*kept, newest.id}


def test_a_new_run_is_refused_while_runs_with_work_fill_the_space(open_runs: Open) -> None:
    long = SMALL + "#" * 900 + "\n"
    runs = open_runs()
    kept = make_runs_with_work(runs)
    plain = start(runs, "plain", long, paused=True)
    runs = open_runs(run_bytes=runs._storage.index.count_bytes(""))
    replacement = start(runs, "plain", long, paused=True)
    assert {run.id for run in runs.all()} == {*kept, replacement.id} != {*kept, plain.id}

    runs.relabel(replacement.id, "mine")
    for ask in (lambda: start(runs, "plain", long), lambda: runs.branch(replacement.id, 0)):
        with pytest.raises(ProblemError) as refusal:
            ask()
        assert refusal.value.problem.type.endswith(":runs-full")
    assert len(runs.all()) == 5
    runs.delete(replacement.id)
    start(runs, "plain", long, paused=True)


def test_a_guests_runs_with_work_stay_and_do_not_use_the_space_of_others(open_runs: Open) -> None:
    runs = open_runs(guest_run_bytes=15_000)
    inputs = RunInputs("long", SMALL + ("#" * 999 + "\n") * 10, 1)
    kept = runs.start(new_run(inputs, label="mine", owner="ann"), paused=True)
    with pytest.raises(ProblemError, match="runs of one guest"):
        runs.start(new_run(inputs, owner="ann"), paused=True)
    other = runs.start(new_run(inputs, owner="bob"), paused=True)
    runs.start(new_run(inputs), paused=True)
    assert [run.id for run in runs.list_of_guests()] == [other.id, kept.id]


def test_closing_saves_the_progress_but_no_undone_action_or_early_grade(open_runs: Open) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL)
    runs.act(session, ["FAIL 2", "FAIL 3"])
    session.undo()
    session.restore(5)
    assert runs.info(session.id).tick == runs.ticks == 5
    runs.close()
    restarted = open_runs()
    assert restarted.info(session.id).actions == ["AT 0 FAIL 2"]
    assert restarted.grade(session.id).tick == 5


def test_only_the_final_grade_is_read_without_restoring_the_run(open_runs: Open) -> None:
    session = start(open_runs(), "small", SMALL, paused=True)
    session.step(60)
    restarted = open_runs()
    assert (restarted.grade(session.id).tick, restarted.states()) == (60, [])
    assert (restarted.grade(session.id, 0).tick, restarted.states()) == (0, ["finished"])


def test_a_grade_stored_without_a_verdict_gets_one(open_runs: Open) -> None:
    runs = open_runs()
    session = runs.start(new_run(RunInputs("small", SMALL, 1), tick=60))
    runs._storage.save_grade(msgspec.structs.replace(session.grade(), verdict=None, note="old"))
    restarted = open_runs()
    assert restarted.info(session.id).state == "finished"
    grade = restarted.grade(session.id)
    assert (grade.note, grade.verdict.outcome) == ("old", session.grade().verdict.outcome)


@pytest.mark.parametrize("outcome", ["passed", "failed"])
def test_a_verdict_stored_without_an_audit_gets_it_and_keeps_its_outcome(
    open_runs: Open, outcome: str
) -> None:
    runs, replace = open_runs(), msgspec.structs.replace
    text = "MAX_NNB: 4\nTICKS: 60\nAT 20 FAIL 3\n"
    grade = runs.start(new_run(RunInputs("crash", text, 1), tick=60)).grade()
    old = replace(grade.verdict, outcome=outcome, fault_tolerance="unchecked", answers=())
    old = replace(old, subject=None, cause=None, revision=0)
    runs._storage.save_grade(replace(grade, verdict=old))
    verdict = open_runs().grade(grade.run).verdict
    assert (verdict.outcome, verdict.fault_tolerance) == (outcome, "survived")
    assert verdict.subject.kind == "built-in"


@pytest.mark.parametrize(("outcome", "applies"), [("passed", False), ("failed", True)])
def test_a_check_in_a_grade_of_release_0_14_applies_if_it_has_failed_the_run(
    open_runs: Open, outcome: str, applies: bool
) -> None:
    runs, replace = open_runs(), msgspec.structs.replace
    text = "MAX_NNB: 6\nCRUD_TEST: CREATE\nKEYS: 20\nTICKS: 200\nAT 99 FAIL 3\n"
    today = runs.start(new_run(RunInputs("crash", text, 1), tick=200)).grade()
    [check] = today.mp2.checks
    assert (today.verdict.outcome, check.applies) == ("passed", False)
    counted = replace(today.mp2, checks=[replace(check, applies=True)])
    given = replace(today.verdict, outcome=outcome, answers=(), cause=None, revision=0)
    runs._storage.save_grade(replace(today, mp2=counted, verdict=given))
    grade = open_runs().grade(today.run)
    assert (grade.verdict.outcome, grade.mp2.checks[0].applies) == (outcome, applies)


def test_a_grade_of_release_0_14_stays_as_it_was_given_when_its_run_is_opened(
    open_runs: Open,
) -> None:
    runs, replace = open_runs(), msgspec.structs.replace
    text = "MAX_NNB: 4\nTICKS: 160\nAT 30 PAUSE 3 UNTIL 70\n"
    today = runs.start(new_run(RunInputs("pause", text, 1), tick=160)).grade()
    assert today.verdict.outcome == "passed"
    given = replace(today.verdict, outcome="failed", summary="Failed.", answers=(), cause=None)
    runs._storage.save_grade(replace(today, verdict=replace(given, revision=0)))

    restarted = open_runs()
    unopened = restarted.grade(today.run)
    session = restarted.find(today.run)
    restarted.on_change(session)
    stored = restarted._storage.grade(today.run)
    for grade in unopened, session.grade(), session.grade_so_far(), stored:
        assert (grade.verdict.outcome, grade.verdict.summary) == ("failed", "Failed.")
    assert unopened.note == session.grade().note
    assert "Passed" in unopened.note


@pytest.mark.parametrize("outcome", ["passed", "failed"])
def test_a_grade_of_release_0_15_keeps_its_outcome_but_not_its_advice(
    open_runs: Open, outcome: str
) -> None:
    runs, replace = open_runs(), msgspec.structs.replace
    text = "MAX_NNB: 4\nTICKS: 60\nAT 20 FAIL 3\n"
    today = runs.start(new_run(RunInputs("crash", text, 1), tick=60)).grade()
    words = replace(today.verdict.answers[0], advice="No code has to change.")
    given = replace(today.verdict, outcome=outcome, answers=(words,), revision=0)
    runs._storage.save_grade(replace(today, verdict=given))
    verdict = open_runs().grade(today.run).verdict
    assert verdict.outcome == outcome
    assert "No code" not in verdict.answers[0].text
    assert ("“Passed”" in verdict.answers[0].advice) == (outcome == "failed")


def test_a_full_database_refuses_new_runs_but_lets_a_run_finish(
    open_runs: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    runs = open_runs()
    session = start(runs, "small", SMALL, paused=True)
    runs._storage.add_run = runs._storage.save_grade = Mock(side_effect=StorageFullError("full"))
    monkeypatch.setattr(Session, "close", close := Mock())
    with pytest.raises(StorageFullError):
        start(runs, "other", SMALL)
    session.step(60)
    assert (runs.states(), close.call_count) == (["finished"], 1)


def test_the_least_recently_used_run_leaves_memory_first(open_runs: Open) -> None:
    runs = open_runs(live=2)
    first, _ = (start(runs, name, SMALL, paused=True) for name in ("first", "second"))
    runs.find(first.id)
    start(runs, "third", SMALL, paused=True)
    assert runs.find(first.id) is first


@pytest.mark.parametrize("method", ["info", "family", "find", "get_viewable", "grade", "delete"])
def test_an_unknown_run_is_not_found(open_runs: Open, method: str) -> None:
    with pytest.raises(ProblemError) as raised:
        getattr(open_runs(), method)("unknown")
    assert raised.value.problem.status == 404


def test_an_unloaded_session_cannot_overwrite_the_progress_of_its_run(open_runs: Open) -> None:
    runs = open_runs()
    unloaded = start(runs, "small", SMALL, paused=True)
    runs.close()
    runs.find(unloaded.id).step(5)
    runs.on_progress(unloaded)
    assert open_runs().info(unloaded.id).tick == 5


@pytest.mark.parametrize("owner", ["", "guest"])
def test_a_later_action_makes_no_more_calls_than_an_early_one(open_runs: Open, owner: str) -> None:
    runs = open_runs()
    session = runs.start(new_run(RunInputs("run", SMALL, seed=1), owner=owner), paused=True)
    lines = ["CREATE key value", "DROP 0.1", "HEAL"]

    def count_calls() -> int:
        with Profile(builtins=False) as profile:
            runs.act(session, lines)
            session.info()
        return sum(entry.callcount for entry in profile.getstats())

    count_calls()  # The first actions fill caches.
    early = count_calls()
    runs.act(session, lines * 50)
    count_calls()
    assert count_calls() <= early


def test_injected_actions_count_towards_the_size_of_a_run(open_runs: Open) -> None:
    runs = open_runs()
    session = start(runs, "run", SMALL, paused=True)
    runs.act(session, [f"CREATE key{number} välue" for number in range(20)])
    session.undo()
    runs.act(session, "FAIL 2")
    listed = msgspec.json.encode(runs.all()[0])
    assert runs._storage.index.find(session.id).size == len(SMALL) + len(listed)
