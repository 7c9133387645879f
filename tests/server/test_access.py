"""What guests may do on a server with a token."""

from collections.abc import Iterator
from io import BytesIO
from pathlib import Path
from typing import Any

import pytest
from flask.testing import FlaskClient
from tests.server.conftest import SMALL, application

from ringscope.server.commands.table import EVENTS, ROUTES
from ringscope.server.limits import ServerLimits
from ringscope.server.storage.log_storage import GradedUpload
from ringscope.server.web.factory import Config

STAFF = {"Authorization": "Bearer secret"}
GUEST, OTHER = ({"Ringscope-Guest": letter * 16} for letter in "ab")
NODE = "MAX_NNB: 3\nTICKS: 20\nNODE: raft\n"


def lesson(scenario: str = SMALL) -> str:
    head = f'title = "Mine"\nsummary = "S"\nminutes = 1\nseed = 1\nscenario = """{scenario}"""\n'
    return head + '[[steps]]\nwait = "tick 5"\ntext = "Look."\n'


@pytest.fixture
def client(tmp_path: Path) -> Iterator[FlaskClient]:
    with application(Config(tmp_path, token="secret", limits=ServerLimits(stored_runs=3))) as made:
        yield made


def start(client: FlaskClient, who: dict[str, str], text: str = SMALL) -> Any:
    return client.post("/api/runs", json={"text": text, "paused": True}, headers=who).json


def ids(client: FlaskClient, who: dict[str, str], path: str = "/api/runs") -> set[str]:
    return {run["id"] for run in client.get(path, headers=who).json}


def test_only_the_listed_commands_change_state_without_a_token_or_ownership() -> None:
    commands = [*(route.command for route in ROUTES if route.method != "GET"), *EVENTS.values()]
    unrestricted = [command for command in commands if command.open_to in ("guests", "anyone")]
    assert {command.function.__name__ for command in unrestricted} == {
        "start", "branch", "check_conf", "play_lesson", "grade_logs", "start_hunt", "cancel_hunt",
        "grade_programs", "cancel_program_grading",
        "run_experiment", "vote", "watch", "unwatch", "seek", "follow_files", "edit_lesson",
        "recognize_file", "preview", "propose_grading",
    }  # fmt: skip


@pytest.mark.slow
def test_only_the_owner_and_the_token_holder_control_a_run_even_after_a_restart(
    tmp_path: Path,
) -> None:
    with application(Config(tmp_path, token="secret")) as client:
        run, of_staff = start(client, GUEST)["id"], start(client, STAFF)["id"]
    with application(Config(tmp_path, token="secret")) as client:
        for who, status in (GUEST, 200), (STAFF, 200), (OTHER, 401), ({}, 401):
            assert client.post(f"/api/runs/{run}/step", headers=who).status_code == status
        refused = client.delete(f"/api/runs/{of_staff}", headers=GUEST)
        assert refused.json["type"].endswith(":not-yours")
        assert client.delete(f"/api/runs/{run}", headers=GUEST).status_code == 204
        assert client.delete(f"/api/runs/{run}", headers=GUEST).status_code == 404


@pytest.mark.slow
def test_branch_belongs_to_its_creator_and_others_see_it_only_by_its_link(
    client: FlaskClient,
) -> None:
    root = start(client, STAFF)["id"]
    branch = client.post(f"/api/runs/{root}/branches", json={"tick": 0}, headers=GUEST).json["id"]
    assert client.post(f"/api/runs/{branch}/step", headers=GUEST).status_code == 200
    for path in "/api/runs", f"/api/runs/{root}/family":
        assert (ids(client, GUEST, path), ids(client, OTHER, path)) == ({root, branch}, {root})
    assert ids(client, OTHER, f"/api/runs/{branch}/family") == {root, branch}


@pytest.mark.slow
def test_only_the_token_holder_can_list_the_runs_of_all_guests(client: FlaskClient) -> None:
    start(client, STAFF)
    of_guests = {start(client, who)["id"] for who in (GUEST, OTHER)}
    assert ids(client, STAFF, "/api/runs?guests=true") == of_guests
    assert client.get("/api/runs?guests=true", headers=GUEST).status_code == 401


@pytest.mark.slow
def test_a_busy_guest_displaces_only_their_own_runs(client: FlaskClient) -> None:
    kept = {start(client, who)["id"] for who in (STAFF, STAFF, STAFF, OTHER)}
    many = [start(client, GUEST)["id"] for _ in range(5)]
    assert ids(client, OTHER) == kept
    assert ids(client, GUEST) - kept == {*many[-2:]}


@pytest.mark.slow
def test_logs_of_guests_never_displace_those_of_staff(client: FlaskClient) -> None:
    logs = client.application.extensions["ringscope"].storage.logs
    owners = {"class": "", "first": "guest", "second": "guest"}
    for name, owner in owners.items():
        logs.save(GradedUpload(name, b"x"), [], 1, 1000, owner)
    assert [name for name in owners if logs.owner(name) is not None] == ["class", "second"]


@pytest.mark.slow
def test_guest_can_upload_a_log_for_grading_and_delete_the_grading(client: FlaskClient) -> None:
    log = client.get(f"/api/runs/{start(client, GUEST)['id']}/dbg.log").data
    form = {"log": (BytesIO(log), "singlefailure.log")}
    grading = client.post("/api/grade-log", data=form, headers=GUEST).location
    assert [client.delete(grading, headers=who).status_code for who in (OTHER, GUEST)] == [401, 204]


@pytest.mark.slow
def test_guests_cannot_run_nodes_or_save_shared_data(client: FlaskClient) -> None:
    for path, body in {
        "runs": {"text": NODE},
        f"runs/{start(client, STAFF, NODE)['id']}/branches": {"tick": 0},
        "hunts": {"text": NODE},
        "experiments": {"text": NODE, "vary": {}},
        "lessons": {"text": lesson(NODE)},
        "scenarios": {"name": "mine", "text": SMALL},
        "shared-lessons": {"text": lesson()},
        "lectures": {"title": "Mine"},
    }.items():
        assert client.post(f"/api/{path}", json=body, headers=GUEST).status_code == 401, path


@pytest.mark.slow
def test_short_guest_key_or_wrong_token_is_unauthorized(client: FlaskClient) -> None:
    for who in {"Ringscope-Guest": "me"}, GUEST | {"Authorization": "Bearer wrong"}:
        assert start(client, who)["status"] == 401


@pytest.mark.slow
def test_an_operator_can_refuse_guests(tmp_path: Path) -> None:
    with application(Config(tmp_path, token="secret", guests=False)) as client:
        assert start(client, GUEST)["status"] == 401
        assert {start(client, STAFF)["id"]} == ids(client, GUEST)
