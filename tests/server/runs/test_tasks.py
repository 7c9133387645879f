"""Tasks about the past of a run, in the server process and in worker processes."""

from collections.abc import Iterator
from typing import Any

import msgspec
import pytest
from tests.server.conftest import RecordingListener, VirtualTime, kill, session_of, stored

from ringscope.analysis.exports.formats import FORMATS
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import WhyOperation
from ringscope.checking.history.message_tracker import MessageQuery
from ringscope.server.jobs.task import Task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runs.explanations import answer_query
from ringscope.server.runs.exports import export, list_events, write_log
from ringscope.server.runs.session import Session
from ringscope.server.runs.tasks import hashes_at, snapshot_at
from ringscope.server.runtime import ClientDisconnectedError

TEXT = """MAX_NNB: 8
TICKS: 90
CRUD_TEST: CREATE
STARTS_PER_TICK: 8
AT 20 CREATE k v
AT 30 FAIL 3
AT 40 READ k VIA 2
"""


def run_of(time: VirtualTime) -> Session:
    session = session_of(stored(TEXT), time.runtime, RecordingListener())
    session.step(55)
    session.act("FAIL 4", ServerLimits())
    session.step(10)
    return session


@pytest.fixture
def small(time: VirtualTime) -> Session:
    return run_of(time)


@pytest.fixture
def large(time: VirtualTime, monkeypatch: pytest.MonkeyPatch) -> Iterator[Session]:
    monkeypatch.setattr("ringscope.server.limits.MAX_LOCAL_PEERS", 5)
    session = run_of(time)
    assert session.large
    yield session
    session.close()
    session._workers.close()


def answer(session: Session, task: Task[bytes]) -> bytes:
    return b"".join(session.run_query(task))


def page(session: Session, first: int, until: int, trace: bool, **limits: int) -> Task[bytes]:
    return list_events(session.inputs, first, until, trace, ServerLimits(**limits))


@pytest.mark.slow
@pytest.mark.release
def test_tasks_have_the_same_results_in_a_worker_process(small: Session, large: Session) -> None:
    inputs = small.inputs
    all_tasks: list[Task[bytes]] = [
        snapshot_at(inputs, 33),
        write_log(inputs, 65),
        *(export(inputs, form, 0, 65, 65) for form in FORMATS),
        page(small, 0, 50, True),
        page(small, 30, 45, False),
        page(small, 50, 50, True),
    ]
    for query in (
        MessageQuery(20, 30),
        MessageQuery(10, 12, layer="membership"),
        WhyDetection("remove", 1, 3),
        WhyOperation(2),
        WhyMessage("40m0"),
    ):
        all_tasks.append(answer_query(inputs, query, 65))
    for task in all_tasks:
        assert answer(small, task) == answer(large, task) != b""
    hashes = hashes_at(inputs, [5, 6, 60])
    assert list(small.run_query(hashes)) == list(large.run_query(hashes))


@pytest.mark.slow
def test_tasks_have_the_same_errors_in_a_worker_process(small: Session, large: Session) -> None:
    for session in (small, large):
        with pytest.raises(ProblemError, match="There is no operation 9"):
            answer(session, answer_query(session.inputs, WhyOperation(9), 60))
        with pytest.raises(ProblemError, match=r"Tick \d+ has .* at most 3; download events.jsonl"):
            answer(session, page(session, 0, 50, True, facts=3))


def test_events_come_in_pages_of_whole_ticks(small: Session) -> None:
    first: int | None = 0
    ticks: list[int] = []
    while first is not None:
        found: Any = msgspec.json.decode(
            answer(small, page(small, first, 50, False, events=20, facts=60))
        )
        assert found["from"] == first
        ticks += [event["tick"] for event in found["events"]]
        first = found["next"]
    assert sorted(set(ticks)) == list(range(50))
    assert ticks.count(0) == ticks.index(1), "no tick came twice"


@pytest.mark.slow
def test_a_task_ends_when_its_client_disconnects(
    small: Session, large: Session, time: VirtualTime
) -> None:
    time.cost = 0.001
    for session in (small, large):
        task = answer_query(session.inputs, WhyOperation(1), 65)
        with pytest.raises(ClientDisconnectedError):
            list(session.run_query(task, lambda: False))
    assert large._workers._open() == [large._engine]


@pytest.mark.slow
def test_a_process_that_dies_is_replaced_for_the_next_task(large: Session) -> None:
    task = answer_query(large.inputs, WhyOperation(1), 65)
    assert answer(large, task)
    [worker] = [worker for worker in large._workers._open() if worker.topic]
    kill(worker.process)
    with pytest.raises(ProblemError, match="ended with signal 9"):
        answer(large, task)
    assert answer(large, task)
