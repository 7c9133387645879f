"""Failure searches, in a real worker process."""

from collections.abc import Callable, Iterator
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest
from flask.testing import FlaskClient
from tests.server.conftest import application
from tests.waiting import ENDLESS_SECONDS, PATIENCE, wait_until

from ringscope.analysis.search.guarantees import first_violation
from ringscope.server.jobs.hunts import HuntJobs, hunt_failures
from ringscope.server.jobs.task import TaskContext
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config
from ringscope.server.wire.hunts import Hunt
from ringscope.simulation.scenario import parse_scenario

QUIET = "MAX_NNB: 3\nTICKS: 40\n"


@pytest.fixture
def hurried(tmp_path: Path) -> Iterator[FlaskClient]:
    """A server that cancels a search when its state has not been requested for a second."""
    with application(
        Config(tmp_path, limits=ServerLimits(hunt_alone=1.0, hunt_peers=50))
    ) as client:
        yield client


@pytest.fixture
def client(tmp_path: Path) -> Iterator[FlaskClient]:
    """A server whose time limits end no search before the test does."""
    limits = ServerLimits(hunt_seconds=ENDLESS_SECONDS, hunt_alone=ENDLESS_SECONDS)
    with application(Config(tmp_path, limits=limits)) as client:
        yield client


def poll(condition: Callable[[Hunt], bool], client: FlaskClient, job: str) -> Hunt:
    """Request the state of a search until it fulfils a condition."""

    def read_if_fulfilled() -> Hunt | None:
        hunt = msgspec.convert(client.get(f"/api/hunts/{job}").json, Hunt)
        return hunt if condition(hunt) else None

    return wait_until(read_if_fulfilled, "the search fulfils the condition")


def has_ended(hunt: Hunt) -> bool:
    return hunt.state != "running"


def start(client: FlaskClient, **more: object) -> Hunt:
    body = {"text": QUIET, "name": "quiet", "seconds": ENDLESS_SECONDS, **more}
    answer = client.post("/api/hunts", json=body)
    assert answer.status_code == 202
    hunt = msgspec.convert(answer.json, Hunt)
    assert answer.headers["Location"] == f"/api/hunts/{hunt.job}"
    assert (hunt.state, hunt.scenario) == ("running", "quiet")
    return hunt


@pytest.mark.slow
def test_a_search_reports_its_progress_and_can_be_cancelled(client: FlaskClient) -> None:
    job = start(client).job
    assert poll(lambda hunt: hunt.tried >= 16, client, job).seconds > 0
    again = client.post("/api/hunts", json={"text": QUIET})
    assert again.status_code == 429
    assert "1 failure search is already running" in again.text
    assert client.delete(f"/api/hunts/{job}").status_code == 204
    assert poll(has_ended, client, job).state == "cancelled"
    assert client.delete(f"/api/hunts/{job}").status_code == 204


@pytest.mark.slow
def test_cancelling_keeps_the_run_that_is_being_shrunk() -> None:
    first = Hunt("job", "running", "quiet")
    text = "MAX_NNB: 10\nTICKS: 200\n"
    task = hunt_failures(first, text, 0, ["stranded"], ["durability"], PATIENCE)
    jobs = HuntJobs(Mock(), ServerLimits(), Mock(now=lambda: 0.0, spawn=lambda follow: follow()))

    def cancelled_while_shrinking() -> Iterator[Hunt]:
        for state in task.results(TaskContext(lambda: 0.0)):
            yield state
            if state.shrinking:
                assert not jobs.find("job").findings
                jobs.cancel("job")
                return

    jobs._launch(first, cancelled_while_shrinking(), lambda: None)
    [finding] = jobs.find("job").findings
    assert "Ringscope stopped shrinking this scenario early" in finding.conf
    scenario = parse_scenario(finding.conf, "finding")
    assert first_violation(scenario, scenario.seed, ["durability"]) == finding.broken


@pytest.mark.slow
def test_search_of_a_node_needs_no_scenario_and_starts_with_nothing_checked(client) -> None:
    started = client.post("/api/hunts", json={"node": "paxos", "seconds": 0.1}).json
    assert started["lacking"] == ["code", "invariant", "consistency", "progress"]
    assert poll(has_ended, client, started["job"]).tried > 0


@pytest.mark.slow
def test_search_uses_the_requested_rules_version(client: FlaskClient) -> None:
    job = start(client, rules=6, faults=["growth"]).job
    found = poll(lambda hunt: bool(hunt.findings), client, job).findings[0]
    client.delete(f"/api/hunts/{job}")
    assert "RULES: 6\n" in found.conf


@pytest.mark.slow
def test_search_reports_its_coverage_and_the_unchecked_properties(client: FlaskClient) -> None:
    outside = "NODE: chord\nMAX_NNB: 4\nTICKS: 40\nAT 0 DROP 0.5\n"
    hunt = poll(has_ended, client, start(client, text=outside, seconds=0.1).job)
    assert "eventually" in hunt.lacking
    assert any(line.startswith("eventually: due in 0 of") for line in hunt.coverage)


@pytest.mark.slow
def test_search_ends_at_its_time_limit(client: FlaskClient) -> None:
    job = start(client, seconds=0.1).job
    assert poll(has_ended, client, job).state == "done"


@pytest.mark.slow
def test_search_is_cancelled_when_no_client_requests_its_state(hurried: FlaskClient) -> None:
    job = start(hurried).job
    # A request for its state would keep the search alive.
    running = hurried.application.extensions["ringscope"].hunts._running
    wait_until(lambda: job not in running, "the search has ended")
    ended = poll(has_ended, hurried, job)
    assert (ended.state, ended.error) == (
        "cancelled",
        "The job was cancelled, because no client asked for its status for 1 seconds.",
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ({"text": "MAX_NNB: ten\n"}, "MAX_NNB must be a whole number"),
        ({"text": "MAX_NNB: 51\n"}, "at most 50 peers, not 51"),
        ({"text": QUIET, "faults": ["storm"]}, "no fault class 'storm'"),
        ({"text": QUIET, "promise": ["luck"]}, "no property 'luck'"),
        ({"text": QUIET, "rules": 5}, "RULES must be a whole number from 6"),
        ({"text": QUIET, "seconds": 0}, "Seconds: expected"),
    ],
)
def test_an_invalid_search_is_rejected(
    hurried: FlaskClient, body: dict[str, object], reason: str
) -> None:
    answer = hurried.post("/api/hunts", json=body)
    assert answer.status_code in (400, 422)
    assert reason in answer.text


def test_an_unknown_search_is_not_found(client: FlaskClient) -> None:
    assert client.get("/api/hunts/nothing").status_code == 404
