"""The server keeps a class until it is deleted, and lists it only to its staff."""

import shutil
from io import BytesIO
from pathlib import Path
from typing import Any

import pytest
from flask.testing import FlaskClient
from tests.server.conftest import application
from tests.server.test_access import GUEST, OTHER, STAFF
from tests.stored.releases import RELEASES, Release
from tests.stored.test_stored_server import change
from tests.support.intake.forms import zipped

from ringscope.server.jobs import log_grader
from ringscope.server.limits import ServerLimits
from ringscope.server.web.auth import Site
from ringscope.server.web.factory import Config

pytestmark = pytest.mark.slow

LOG = " 1.0.0.0:0 [100] CREATE OPERATION KEY: k VALUE: v at time: 100\n"
CLASS = zipped({"ann/create.log": LOG, "bob/create.log": LOG.replace("k", "j")})
SINGLE = zipped({"create.log": LOG})
CORRECTION = {
    "corrections": [{"student": "ann", "assignment": "mp2", "points": 2, "reason": "Late"}]
}


def upload(client: FlaskClient, content: bytes = CLASS, who: dict[str, str] = STAFF) -> Any:
    data = {"log": (BytesIO(content), "fall.zip")}
    return client.post("/api/grade-log", data=data, headers=who).json


def listed(client: FlaskClient, who: dict[str, str] = STAFF, query: str = "") -> list[str]:
    return [row["id"] for row in client.get(f"/api/classes{query}", headers=who).json["classes"]]


def exists(client: FlaskClient, grading: str) -> bool:
    return client.get(f"/api/grade-log/{grading}").status_code == 200


@pytest.mark.parametrize("limits", [ServerLimits(log_gradings=1), ServerLimits(log_capacity=1)])
def test_single_logs_displace_each_other_but_no_class(tmp_path: Path, limits: ServerLimits) -> None:
    with application(Config(tmp_path, limits=limits)) as client:
        graded = upload(client)
        client.post(f"/api/grade-log/{graded['id']}/choices", json=CORRECTION)
        singles = [upload(client, SINGLE)["id"] for _ in range(2)]
        assert [exists(client, single) for single in singles] == [False, True]
        assert exists(client, page := graded["sets"][0]["page"])
        answer = client.get("/api/classes")
        assert answer.headers["Cache-Control"] == "no-store"
        [row] = answer.json["classes"]
        assert row.pop("bytes") > 0
        assert row == {
            "id": graded["id"], "created": graded["created"], "name": "fall.zip",
            "assignments": ["mp2"], "students": 2, "corrections": 1,
        }  # fmt: skip
        client.delete(f"/api/grade-log/{graded['id']}")
        assert (listed(client), exists(client, page)) == ([], False)


def test_a_full_server_refuses_only_new_classes(tmp_path: Path) -> None:
    limits = ServerLimits(class_capacity=1, guest_class_capacity=1)
    with application(Config(tmp_path, token="secret", limits=limits)) as client:
        assert "id" in upload(client, who=GUEST)
        assert upload(client, who=OTHER)["status"] == 409
        path = f"/api/grade-log/{upload(client)['id']}"
        with pytest.MonkeyPatch.context() as patch:
            patch.delattr(log_grader, "grade_log_set")  # The refusal comes before the grading.
            assert upload(client)["type"].endswith(":classes-full")
        assert "id" in upload(client, SINGLE)
        assert client.post(f"{path}/choices", json=CORRECTION, headers=STAFF).status_code == 200
        client.delete(path, headers=STAFF)
        assert "id" in upload(client)


@pytest.mark.posix("grading programs")
def test_a_full_server_starts_no_job_for_a_class_of_programs(tmp_path: Path) -> None:
    limits = ServerLimits(class_capacity=0, grades_programs=True, program_isolation=False)
    files = {f"{who}/{name}": who for who in ("ann", "bob") for name in ("Makefile", "MP2Node.cpp")}
    with application(Config(tmp_path, limits=limits)) as client:
        answer = client.post("/api/grade-program", data={"file": (BytesIO(zipped(files)), "c.zip")})
        assert answer.json["type"].endswith(":classes-full")


def test_guests_list_only_their_own_classes(tmp_path: Path) -> None:
    with application(Config(tmp_path, token="secret")) as client:
        of_staff, of_guest = (
            upload(client, who=STAFF | OTHER)["id"],
            upload(client, who=GUEST)["id"],
        )
        lists = [listed(client, who) for who in (STAFF, GUEST, STAFF | GUEST, OTHER, {})]
        assert lists == [[of_staff], [of_guest], [of_guest, of_staff], [], []]
        assert listed(client, STAFF, "?guests=true") == [of_guest]
        assert client.get("/api/classes?guests=true", headers=GUEST).status_code == 401
        assert client.get("/api/classes", headers={"Authorization": "Bearer x"}).status_code == 401


@pytest.mark.parametrize(
    ("options", "headers"),
    [
        ({"public": Site("https://course.example")}, {}),
        ({"host": "0.0.0.0"}, {}),
        ({}, {"X-Forwarded-For": "127.0.0.1"}),
        ({}, {"Authorization": "Basic YTpi"}),
    ],
)
def test_a_shared_server_without_a_token_lists_classes_by_browser(
    tmp_path: Path, options: dict[str, Any], headers: dict[str, str]
) -> None:
    with application(Config(tmp_path, **options)) as client:
        upload(client, who=headers)
        of_browser = upload(client, who=headers | GUEST)["id"]
        lists = [listed(client, who | headers) for who in (GUEST, OTHER, STAFF, {})]
        assert lists == [[of_browser], [], [], []]


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_classes_of_old_releases_are_listed_and_kept(tmp_path: Path, release: Release) -> None:
    folder = shutil.copytree(release.folder / "instance", tmp_path / "instance")
    with application(Config(folder, limits=ServerLimits(log_gradings=1))) as client:
        upload(client, SINGLE)
        rows = client.get("/api/classes").json["classes"]
        # Each release stored one student's logs, and from 0.8 on also a class of programs.
        assert [row["students"] for row in rows] == ([] if release.name == "0.6" else [2])
        assert all(exists(client, row["id"]) for row in rows)


def test_migration_keeps_origins_nodes_of_lessons_and_unreadable_gradings(tmp_path: Path) -> None:
    release = next(release for release in RELEASES if release.name == "0.12")
    folder = shutil.copytree(release.folder / "instance", tmp_path / "instance")
    change(folder, "CREATE TABLE origins (name TEXT PRIMARY KEY, file TEXT NOT NULL)")
    change(folder, "INSERT INTO origins VALUES ('a-b', 'a b.conf')")
    change(folder, "INSERT INTO lessons VALUES ('c', 'n', ?)", "x\n# ringscope:shared-with mine@1")
    change(folder, "UPDATE log_gradings SET grading = x'00'")
    with application(Config(folder)) as client:
        storage = client.application.extensions["ringscope"].storage
        assert storage.find_origin("a-b") == "a b.conf"
        assert (storage.lessons.find("c"), storage.lessons.find_node("c")) == (("x", "n"), "mine@1")
        assert len(listed(client)) == 2
