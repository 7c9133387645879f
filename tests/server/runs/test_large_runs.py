"""Large runs, which worker processes compute: they behave like small ones."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from math import inf
from pathlib import Path
from socket import socketpair
from threading import Thread
from typing import Any

import msgspec
import pytest
import requests
from tests.server.conftest import (
    PATIENCE,
    RecordingListener,
    VirtualTime,
    kill,
    seen,
    session_of,
    stored,
)

from ringscope.events import AnyEvent
from ringscope.server.jobs import worker
from ringscope.server.jobs.channel import Channel
from ringscope.server.jobs.task import TaskContext
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runs import engine
from ringscope.server.runs.session import Session
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs

STORE = "MAX_NNB: 8\nTICKS: 90\nSTARTS_PER_TICK: 8\nAT 20 CREATE k v\nAT 60 READ k VIA 2\n"


@pytest.fixture(autouse=True)
def six_peers_are_large(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let runs of more than five peers count as large, which is quicker to test."""
    monkeypatch.setattr("ringscope.server.limits.MAX_LOCAL_PEERS", 5)


@pytest.fixture
def session(time: VirtualTime, listener: RecordingListener) -> Iterator[Session]:
    made = session_of(stored(STORE), time.runtime, listener)
    yield made
    made.close()
    made._workers.close()


def engine_of(session: Session) -> Worker:
    assert isinstance(session._engine, Worker)
    return session._engine


def past_worker(session: Session) -> Worker:
    """The process that reads the past of a run."""
    [found] = [worker for worker in session._workers._open() if worker.topic == session.id]
    return found


# --- the same as here ----------------------------------------------------------------------------


@pytest.mark.slow
def test_a_worker_process_computes_the_same_as_the_server(time: VirtualTime) -> None:
    far, near = WorkerPool(ServerLimits(), time.runtime).start("runs"), TaskContext(time.now)
    encode = msgspec.json.encode
    for target in (far, near):
        target.run(engine.begin(RunInputs("small", STORE, 1), "run"))
    tick = 0
    for ticks in (1, 6, 18, 15, 50):
        lines = ["AT 25 FAIL 3"] if tick == 25 else []
        tick += ticks
        assert {tick.run(engine.advance(ticks, inf, lines)).tick for tick in (far, near)} == {tick}
        there, here = (tick.run(engine.draw("running", whole=True)) for tick in (far, near))
        assert (there.changes, there.whole) == (here.changes, here.whole)
        assert far.run(engine.draw("running")).changes == b"", "nothing has changed since"
        grade = engine.grade_so_far(tick, injected=tick > 25)
        for question in (engine.snapshot(), engine.current_state_hash(), engine.history(), grade):
            assert encode(far.run(question)) == encode(near.run(question))
    far.close()


@pytest.mark.slow
def test_a_large_session_behaves_like_a_small_one(
    session: Session, time: VirtualTime, listener: RecordingListener
) -> None:
    assert session.large
    session.step(10)
    session.act("fail 3", ServerLimits())
    session.step()
    assert listener.lines == [(0, "AT 10 FAIL 3")]
    session.set_speed(0)
    session.resume()
    time.run()
    assert (session.state, session.tick, session.info().tick) == ("finished", 90, 90)
    assert (seen(session, 11).tick, seen(session, 11).peers[2].state) == (11, "failed")
    assert seen(session, 10).peers[2].state == "member"
    assert len(session.history.series.sent) == 90
    assert session.grade().final


@pytest.mark.slow
def test_a_paused_run_stays_at_its_tick(session: Session, time: VirtualTime) -> None:
    session.set_speed(20)
    time.at(1.0, session.pause)
    session.resume()
    time.run()
    assert session.state == "paused"
    assert 0 < session.tick < 20
    assert seen(session).tick == session.tick


@pytest.mark.slow
def test_restored_large_run_equals_the_original(
    session: Session, time: VirtualTime, listener: RecordingListener
) -> None:
    session.step(15)
    session.act("FAIL 2", ServerLimits())
    session.step(15)
    again = session_of(stored(STORE, actions=session.info().actions), time.runtime, listener)
    again.restore(30)
    assert again.snapshot() == session.snapshot()
    assert again.history == session.history
    again.close()


# --- going back ----------------------------------------------------------------------------------


@pytest.mark.slow
def test_reading_the_past_does_not_move_the_run_and_its_process_ends_later(
    session: Session, time: VirtualTime
) -> None:
    session.step(30)
    then = session.snapshot(20)
    back = past_worker(session)
    assert back.process != engine_of(session).process
    session.step(10)
    assert session.snapshot(20) == then
    session._workers.cleanup()
    back.check()
    time.seconds += 61
    session._workers.cleanup()
    with pytest.raises(WorkerDiedError):
        back.check()
    assert session.snapshot(20) == then, "another look takes another process"


@pytest.mark.slow
def test_repeated_reads_of_the_past_share_a_process(session: Session) -> None:
    session.step(60)
    pictures = {tick: session.snapshot(tick) for tick in (50, 20)}
    process = past_worker(session).process
    session.act("fail 3", ServerLimits())
    session.step(10)
    for tick in (50, 20, 50):
        assert session.snapshot(tick) == pictures[tick]
    assert seen(session, 61).peers[2].state == "failed", "what was done meanwhile is there"
    assert past_worker(session).process == process


# --- what goes wrong -----------------------------------------------------------------------------


@pytest.mark.slow
def test_a_killed_process_breaks_only_its_run(
    session: Session, time: VirtualTime, listener: RecordingListener
) -> None:
    session.step(5)
    kill(engine_of(session).process)
    with pytest.raises(ProblemError, match=r"signal 9 .*it may have run out of memory"):
        session.draw()
    assert (session.state, listener.states[-1]) == ("broken", "broken")
    assert session.info().tick == 5
    for ask in (session.resume, session.step, session.snapshot, session.draw):
        with pytest.raises(ProblemError, match="ended with signal 9"):
            ask()


@pytest.mark.slow
def test_a_process_killed_while_it_computes_breaks_its_run(
    session: Session, time: VirtualTime
) -> None:
    time.at(1.0, lambda: kill(engine_of(session).process))
    session.resume()
    time.run()
    assert session.state == "broken"
    assert "ended with signal 9" in str(session.error)


@pytest.mark.slow
def test_the_past_can_be_read_again_after_its_process_was_killed(session: Session) -> None:
    session.step(30)
    then = session.snapshot(20)
    kill(past_worker(session).process)
    with pytest.raises(ProblemError, match="Earlier ticks cannot be shown now"):
        session.snapshot(25)
    assert session.snapshot(20) == then
    assert session.state == "paused"


def test_a_tick_that_fails_in_a_worker_breaks_the_run_with_a_reason(
    time: VirtualTime,
    listener: RecordingListener,
    monkeypatch: pytest.MonkeyPatch,
    caplog: pytest.LogCaptureFixture,
) -> None:
    ours, theirs = socketpair()

    def worked() -> None:
        with pytest.raises(EOFError):
            worker.work(Channel(theirs))
        theirs.close()

    thread = Thread(target=worked)
    thread.start()
    monkeypatch.setattr(Worker, "_ensure_started", lambda _: Channel(ours))
    advance = Cluster.advance

    def advance_until_the_third(cluster: Cluster, until: int) -> list[AnyEvent]:
        return advance(cluster, until) if cluster.tick < 3 else [1 / 0]  # type: ignore[list-item]

    monkeypatch.setattr(Cluster, "advance", advance_until_the_third)
    session = session_of(stored(STORE), time.runtime, listener)
    session.step(5)
    assert session.state == "broken"
    assert "tick 3 failed with ZeroDivisionError" in str(session.error)
    assert session.tick == 3, "not the tick that was ordered"
    assert "ZeroDivisionError" in caplog.text
    session.close()
    ours.close()
    thread.join()


def test_a_large_run_cannot_start_without_a_process(
    time: VirtualTime, listener: RecordingListener, monkeypatch: pytest.MonkeyPatch
) -> None:
    def start(*_: object, **__: object) -> None:
        raise OSError("out of memory")

    monkeypatch.setattr("subprocess.Popen", start)
    with pytest.raises(
        WorkerDiedError, match="he worker process could not be started: out of memory"
    ):
        session_of(stored(STORE), time.runtime, listener)


# --- with the server -----------------------------------------------------------------------------


@pytest.mark.slow
def test_worker_processes_end_when_the_server_is_killed(tmp_path: Path) -> None:
    command = [sys.executable, "-m", "ringscope.cli", "serve", "--port", "0"]
    with subprocess.Popen(
        [*command, "--instance", str(tmp_path)],
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=os.environ | {"PYTHONUNBUFFERED": "1"},
    ) as server:  # fmt: skip
        try:
            assert server.stdout is not None
            found = re.search(r"http://[^/\s]+", server.stdout.readline().decode())
            assert found
            api = f"{found[0]}/api/runs"
            body: dict[str, Any] = {"text": "MAX_NNB: 300\nSTARTS_PER_TICK: 100\n", "speed": 0}
            run = requests.post(api, json=body, timeout=PATIENCE).json()
            snapshot = requests.get(f"{api}/{run['id']}/snapshot", timeout=PATIENCE).json()
            assert len(snapshot["peers"]) == 300
        finally:
            server.kill()
        # its processes have inherited stderr: it is closed when the last of them has ended
        assert server.stderr is not None
        assert server.stderr.read() == b""
