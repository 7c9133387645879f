"""Grading jobs, in real worker processes."""

import io
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import msgspec
import pytest
from flask.testing import FlaskClient
from tests.server.conftest import PATIENCE, VirtualTime, application
from tests.waiting import wait_until

from ringscope.server.jobs.gradings import GradingJobs
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import ServerLimits
from ringscope.server.storage.library import ScenarioLibrary
from ringscope.server.storage.storage import Storage
from ringscope.server.web.factory import Config
from ringscope.server.wire.gradings import Grading

CREATE = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 120\n"


@pytest.fixture
def one_job(tmp_path: Path) -> Iterator[FlaskClient]:
    """A server that makes every grading a job, and runs one at a time."""
    limits = ServerLimits(at_once=0, jobs=1)
    with application(Config(tmp_path, limits=limits)) as client:
        yield client


def ended(client: FlaskClient, job: str) -> Grading:
    def read_if_ended() -> Grading | None:
        grading = msgspec.convert(client.get(f"/api/grade/{job}").json, Grading)
        return None if grading.state == "running" else grading

    return wait_until(read_if_ended, "the grading has ended")


def conf(name: str, text: str = CREATE) -> dict[str, Any]:
    return {"name": name, "text": text}


@pytest.mark.slow
def test_all_seven_course_scenarios_are_graded_within_one_request(client: FlaskClient) -> None:
    answer = client.post(f"/api/grade?wait={PATIENCE}")
    assert answer.status_code == 200
    grading = msgspec.convert(answer.json, Grading)
    assert (grading.state, grading.done, grading.total) == ("done", 7, 7)
    [report] = grading.reports
    assert (report.mp1.total, report.mp1.max, report.mp2.total, report.mp2.max) == (90, 90, 90, 90)
    assert all(check.reason for check in report.mp2.checks)


@pytest.mark.slow
def test_uploaded_files_are_graded_for_a_range_of_seeds(client: FlaskClient) -> None:
    files = {"file": [(io.BytesIO(CREATE.encode()), f"{name}.conf") for name in ("one", "two")]}
    answer = client.post(f"/api/grade?seeds=3-5&wait={PATIENCE}", data=files)
    grading = msgspec.convert(answer.json, Grading)
    assert grading.scenarios == ["one", "two"]
    assert [report.seed for report in grading.reports] == [3, 4, 5]
    assert [report.mp2.total for report in grading.reports] == [6, 6, 6]


@pytest.mark.parametrize(
    ("conf", "seeds", "graded"),
    [
        (CREATE, None, "425-425"),
        (CREATE + "SEED: 9\n", None, "9-9"),
        (CREATE + "SEED: 9\n", "7", "7-7"),
        (CREATE, "7-8", "7-8"),
    ],
)
def test_grading_uses_the_scenario_seed_by_default(
    time: VirtualTime, tmp_path: Path, conf: str, seeds: str | None, graded: str
) -> None:
    storage = Storage(tmp_path)
    library = ScenarioLibrary(storage, ServerLimits())
    workers = WorkerPool(ServerLimits(), time.runtime)
    gradings = GradingJobs(storage, library, workers, ServerLimits(), time.runtime)
    assert gradings.start([[("x", conf)]], seeds).seeds == graded
    storage.close()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ({"scenarios": [conf("x"), conf("x")]}, "same name"),
        ({"scenarios": [conf("a?b")]}, "cannot be the name"),
        ({"scenarios": [conf(f"x{n}") for n in range(201)]}, "at most 200 scenarios"),
        ({"node": [f"n{n}" for n in range(21)]}, "at most 20 nodes"),
    ],
)
def test_an_invalid_grading_is_rejected(
    client: FlaskClient, body: dict[str, Any], reason: str
) -> None:
    answer = client.post("/api/grade", json=body)
    assert answer.status_code in (400, 422)
    assert reason in answer.text


@pytest.mark.slow
def test_a_long_grading_is_a_job_with_progress(one_job: FlaskClient) -> None:
    answer = one_job.post("/api/grade?seeds=1-3", json={"scenarios": [conf("x")]})
    assert answer.status_code == 202
    started = msgspec.convert(answer.json, Grading)
    assert (started.state, started.total) == ("running", 3)
    assert answer.headers["Location"] == f"/api/grade/{started.job}"
    grading = ended(one_job, started.job)
    assert (grading.state, grading.done, len(grading.reports)) == ("done", 3, 3)


@pytest.mark.slow
def test_grading_request_can_wait_for_the_result(one_job: FlaskClient) -> None:
    answer = one_job.post(f"/api/grade?seeds=1-3&wait={PATIENCE}", json={"scenarios": [conf("x")]})
    assert answer.status_code == 200
    assert (answer.json["state"], len(answer.json["reports"])) == ("done", 3)  # type: ignore[index]


#: The only holder of a key comes back without its disk, so what was written is lost.
LOSS = "MAX_NNB: 1\nTICKS: 120\nAT 60 CREATE milk fresh\nAT 80 FAIL 1\nAT 90 RESTART 1\n"


@pytest.mark.slow
def test_scenarios_without_a_course_test_are_graded_by_the_properties(client: FlaskClient) -> None:
    files = [(io.BytesIO(text.encode()), name) for name, text in (("a", CREATE), ("b", LOSS))]
    answer = client.post("/api/grade/junit.xml?seed=7", data={"file": files})
    assert (answer.status_code, answer.mimetype) == (200, "text/xml"), answer.text
    root = ElementTree.fromstring(answer.text)
    assert (root.get("tests"), root.get("failures")) == ("8", "1")
    [[failed]] = [[*case] for case in root.iter("testcase") if case.find("failure") is not None]
    assert "milk" in str(failed.get("message"))
    names = [str(case.get("name")) for case in root.iter("testcase")]
    assert names[0] == "create.1"
    assert "b.durability" in names


@pytest.mark.slow
def test_an_incomplete_grading_has_no_junit_report(one_job: FlaskClient) -> None:
    answer = one_job.post("/api/grade/junit.xml?seeds=1-900&wait=0")
    assert answer.status_code == 409
    assert "of 6300 runs" in answer.text


@pytest.mark.slow
@pytest.mark.usefixtures("all_processes")
def test_a_cancelled_job_makes_room_for_another(one_job: FlaskClient) -> None:
    started = one_job.post("/api/grade?seeds=1-900")
    assert started.status_code == 202
    job = started.json["job"]  # type: ignore[index]
    queued = one_job.post("/api/grade", json={"scenarios": [conf("x")]})
    assert queued.status_code == 202
    assert one_job.delete(f"/api/grade/{job}").status_code == 204
    assert ended(one_job, job).state == "cancelled"
    assert one_job.delete(f"/api/grade/{job}").status_code == 204
    assert ended(one_job, queued.json["job"]).state == "done"  # type: ignore[index]


def test_grading_is_marked_as_failed_after_its_server_was_killed(
    time: VirtualTime, tmp_path: Path
) -> None:
    def opened() -> tuple[Storage, GradingJobs]:
        storage = Storage(tmp_path)
        library = ScenarioLibrary(storage, ServerLimits())
        workers = WorkerPool(ServerLimits(), time.runtime)
        return storage, GradingJobs(storage, library, workers, ServerLimits(), time.runtime)

    storage, gradings = opened()
    job = gradings.start([[("x", CREATE)]], "1-9").job  # virtual time never runs it
    storage.close()
    storage, gradings = opened()
    found = gradings.find(job)
    assert (found.state, found.done, found.total) == ("failed", 0, 9)
    assert "Start the grading again" in str(found.error)
    storage.close()


@pytest.mark.slow
@pytest.mark.usefixtures("all_processes")
def test_a_grading_fails_when_its_worker_dies(
    one_job: FlaskClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sys.executable", "/nowhere/python")
    job = one_job.post("/api/grade", json={"scenarios": [conf("x")]}).json
    assert job is not None
    grading = ended(one_job, job["job"])
    assert (grading.state, grading.reports) == ("failed", [])
    assert "/nowhere/python" in str(grading.error)


@pytest.mark.slow
def test_junit_case_names_are_unique_for_two_scenarios_of_the_same_test(
    one_job: FlaskClient,
) -> None:
    answer = one_job.post("/api/grade/junit.xml", json={"scenarios": [conf("ann"), conf("bob")]})
    names = [case.attrib["name"] for case in ElementTree.fromstring(answer.text).iter("testcase")]
    assert len({*names}) == len(names)
    assert {name.split()[-1] for name in names} == {"ann", "bob"}


def test_server_that_allows_no_grading_refuses_it_instead_of_queueing_it(tmp_path):
    with application(Config(tmp_path, limits=ServerLimits(jobs=0))) as client:
        assert client.post("/api/grade?wait=0", json={"scenario": "read"}).status_code == 429
