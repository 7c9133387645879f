"""A job exists at once, and waits in the background for the compilation and for its turn."""

from collections.abc import Iterator
from io import BytesIO
from pathlib import Path

import pytest
from flask.testing import FlaskClient
from tests.server.conftest import VirtualTime, application
from tests.server.jobs.test_log_gradings import correct_log, upload
from tests.waiting import wait_until

from ringscope.server.jobs.compilation import CompileProgress
from ringscope.server.jobs.gradings import grade_seeds
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.static_site.browser.workers import InlineWorkerPool
from ringscope.server.web.factory import Config

CREATE = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 120\n"


def workers_of(client: FlaskClient) -> WorkerPool:
    return client.application.extensions["ringscope"].workers


@pytest.fixture
def compiling(tmp_path: Path) -> Iterator[FlaskClient]:
    """A server whose compilation lasts until the test sets its `progress` to None."""
    with application(Config(tmp_path, limits=ServerLimits(grades_programs=True))) as client:
        workers_of(client).compilation.progress = CompileProgress()
        yield client


def ended(client: FlaskClient, location: str) -> dict:
    wait_until(lambda: client.get(location).json["state"] != "running", "the job has ended")
    return client.get(location).json


@pytest.mark.slow
def test_grading_is_a_job_during_the_compilation_and_ends_after_it(compiling: FlaskClient) -> None:
    answer = compiling.post("/api/grade?wait=0.05", json={"text": CREATE})
    assert (answer.status_code, answer.json["state"], answer.json["done"]) == (202, "running", 0)
    assert workers_of(compiling).active_counts()["gradings"] == 0
    workers_of(compiling).compilation.progress = None
    assert ended(compiling, answer.headers["Location"])["state"] == "done"


@pytest.mark.slow
@pytest.mark.parametrize("path", ["/api/grade?wait=0", "/api/hunts", "/api/grade-program"])
def test_job_can_be_started_and_cancelled_during_the_compilation(
    compiling: FlaskClient, path: str, tmp_path: Path
) -> None:
    (tmp_path / "create.conf").write_text(CREATE)
    answer = compiling.post(path, data={"file": (tmp_path / "create.conf").open("rb")})
    assert answer.status_code == 202
    assert compiling.delete(answer.headers["Location"]).status_code == 204
    assert compiling.get(answer.headers["Location"]).json["state"] == "cancelled"
    assert workers_of(compiling)._open() == []


@pytest.mark.slow
def test_logs_are_graded_during_the_compilation(compiling: FlaskClient) -> None:
    assert upload(compiling, ("dbg.log", correct_log("create"))).status_code == 200


@pytest.mark.slow
def test_invalid_upload_of_programs_fails_as_a_job_during_the_compilation(
    compiling: FlaskClient,
) -> None:
    answer = compiling.post("/api/grade-program", data={"file": (BytesIO(b"?"), "notes.txt")})
    assert (answer.status_code, answer.json["total"]) == (202, 0)
    workers_of(compiling).compilation.progress = None
    assert ended(compiling, answer.headers["Location"])["state"] == "failed"


def test_queued_gradings_start_in_the_order_of_their_requests(time: VirtualTime) -> None:
    workers = InlineWorkerPool(ServerLimits(jobs=1), time.runtime)
    first, second, third = (workers.reserve("gradings") for _ in range(3))
    time.at(1, first.close)
    time.at(2, second.close)
    assert [*workers.results_in_turn(third, grade_seeds([], 1, 0))] == []
    assert second.closed


def test_the_queue_of_gradings_is_bounded(time: VirtualTime) -> None:
    workers = WorkerPool(ServerLimits(jobs=2), time.runtime)
    reserved = [workers.reserve("gradings") for _ in range(2 + 20)]
    with pytest.raises(ProblemError) as refusal:
        workers.reserve("gradings")
    assert refusal.value.problem.status == 429
    reserved[-1].close()
    assert not workers.reserve("gradings").closed
