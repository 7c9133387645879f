"""Worker processes: how many run, for how long, and when they end."""

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import closing

import pytest
from tests.server.conftest import SMALL, VirtualTime

from ringscope.checking.history.message_tracker import MessageQuery
from ringscope.server.jobs.gradings import grade_seeds
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runs.explanations import answer_query
from ringscope.server.runs.exports import write_log
from ringscope.simulation.inputs import RunInputs

INPUTS = RunInputs("small", SMALL, 1)
LOG = write_log(INPUTS, 60)
QUERY = answer_query(INPUTS, MessageQuery(0, 9), 60)


@pytest.fixture
def pool(time: VirtualTime) -> Iterator[Callable[..., WorkerPool]]:
    """Makes a pool with some limits."""
    made: list[WorkerPool] = []

    def make(**limits: float) -> WorkerPool:
        made.append(WorkerPool(ServerLimits(**limits), time.runtime))
        return made[-1]

    yield make
    for workers in made:
        workers.close()


@pytest.mark.slow
def test_the_number_of_concurrent_tasks_is_limited(pool: Callable[..., WorkerPool]) -> None:
    workers = pool(transcripts=1)
    reading = workers.results(LOG)
    first = next(reading)
    with pytest.raises(ProblemError, match="1 logs of large runs are already being written"):
        next(workers.results(LOG))
    assert first + b"".join(reading) == b"".join(workers.results(LOG)), "there is room again"
    assert workers._open() == []


@pytest.mark.slow
def test_a_task_whose_results_are_not_read_is_ended(pool: Callable[..., WorkerPool]) -> None:
    workers = pool(transcripts=1)
    for _ in range(3):
        reading = workers.results(LOG)
        next(reading)
        reading.close()
        assert workers._open() == []


@pytest.mark.slow
def test_an_idle_process_ends_after_a_while(
    pool: Callable[..., WorkerPool], time: VirtualTime
) -> None:
    workers = pool(idle=30.0)
    [_] = workers.results(QUERY, "run")
    [worker] = workers._open()
    time.seconds += 29
    workers.cleanup()
    worker.check()
    time.seconds += 1
    workers.cleanup()
    assert workers._open() == []
    assert worker._process is not None
    assert worker._process.poll() is not None


def test_node_grading_process_stays_alive_between_saves(
    pool: Callable[..., WorkerPool], time: VirtualTime
) -> None:
    workers = pool(idle=30.0)
    grader = workers.start("standings")
    grader.users, grader.used = 0, time.seconds
    for seconds, is_closed in (600, False), (3600, True):
        time.seconds += seconds
        workers.cleanup()
        assert grader.closed == is_closed


@pytest.mark.slow
def test_a_prepared_process_gets_the_next_task(
    pool: Callable[..., WorkerPool], time: VirtualTime
) -> None:
    workers = pool(idle=30.0)
    workers.prepare()
    assert workers._spare is not None
    prepared = workers._spare.process
    with closing(workers.start("standings")) as grader:  # the spare is for the picture
        grader.run(QUERY)
    [_] = workers.results(QUERY, "run")
    [worker] = workers._open()
    assert worker.process == prepared.pid
    workers.prepare()
    unused = workers._spare.process
    time.seconds += 30
    workers.cleanup()
    assert unused.poll() is not None


@pytest.mark.slow
def test_the_processor_time_of_a_process_is_limited() -> None:
    endless = grade_seeds([("x", SMALL)], 1, 2**40)
    worker = Worker(TaskKind("graded", 1, "", seconds=3))
    with pytest.raises(WorkerDiedError, match="graded took more than 3 seconds of processor"):
        deque(worker.results(endless), maxlen=0)
