"""What releases store since 0.8: nodes, lectures, lessons, grade books, links with code."""

import base64
import csv
import json
import shutil
import zlib
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import application
from tests.stored.releases import RELEASES
from tests.stored.store import PHONES, write_class
from tests.stored.test_stored import since_0_8, since_0_9
from tests.stored.test_stored_server import as_then, check_all, seen

from ringscope.cli import main
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

SINCE_0_15 = RELEASES[[release.name for release in RELEASES].index("0.15") :]


@pytest.fixture
def folder(release, tmp_path):
    return Path(shutil.copytree(release.folder / "instance", tmp_path / "instance"))


@pytest.mark.slow
@since_0_8
def test_old_runs_open_with_equal_histories_even_if_their_node_is_not_served(release, folder):
    assert len([*folder.glob("ringscope.nodes/mine@*.py")]) == 2
    check_all(folder, release.expected)


@pytest.mark.skipif(not any(map(shutil.which, ("g++", "clang++"))), reason="needs a C++ compiler")
@pytest.mark.slow
@since_0_9
@pytest.mark.posix("C++")
def test_a_run_of_cpp_opens_with_an_equal_history(release, folder):
    then = release.expected["cpp"]
    with application(Config(folder)) as client:
        assert {run: seen(client, run) for run in then} == then


@since_0_8
def test_a_lecture_keeps_its_votes_and_each_phone_its_score(release, folder):
    lecture = f"/api/lectures/{release.expected['lecture']['code']}"
    with application(Config(folder)) as client:
        results = client.get(lecture).json["results"]
        ballot = client.get(f"{lecture}/ballot", headers=PHONES[1]).json
    assert (
        as_then(results, release.expected["lecture"]["results"])
        == release.expected["lecture"]["results"]
    )
    assert results[0]["votes"] == [1, 2]
    for field in ("poll", "choice", "because", "score"):
        assert (
            as_then(ballot[field], release.expected["ballot"][field])
            == release.expected["ballot"][field]
        )


def played_lesson(release):
    """Return the stored lesson, with today's label for a restart that loses the disk."""
    text = json.dumps(release.expected["lesson"]["played"])
    if "RESTART 6 KEEP" in text:
        return json.loads(text)
    return json.loads(text.replace('"Restart peer 6"', '"Restart peer 6 without disk"'))


@pytest.mark.slow
@since_0_8
def test_old_shared_lesson_keeps_its_address_and_its_scenes(release, folder):
    code, then = release.expected["lesson"]["code"], played_lesson(release)
    with application(Config(folder)) as client:
        assert as_then(client.get(f"/api/lessons/{code}").json, then) == then
        assert code in [lesson["code"] for lesson in client.get("/api/shared-lessons").json]


def points(book):
    return {row["student"]: row["total"] for row in csv.DictReader(book.splitlines())}


@since_0_8
def test_a_server_keeps_the_grades_of_a_class(release, folder):
    then = release.expected["programs"]
    with application(Config(folder)) as client:
        grading = f"/api/grade-program/{then['job']}"
        assert as_then(client.get(grading).json, then) == then
        expected = {"first": "40", "second": "0"} | release.expected.get("corrected", {})
        assert points(client.get(f"{grading}/grades.csv").text) == expected


@pytest.mark.slow
@NEEDS_MAKE
@since_0_8
def test_old_grade_book_can_be_continued(release, tmp_path):
    book = shutil.copytree(release.folder / "book", tmp_path / "book")
    students = write_class(tmp_path / "class")
    shutil.copytree(students / "first", students / "late")
    done = CliRunner().invoke(main, ["grade-program", str(students), "--runs=1", f"--book={book}"])
    then = points((release.folder / "book/grades.csv").read_text("utf-8-sig"))
    assert points((book / "grades.csv").read_text("utf-8-sig")) == then | {"late": "40"}, (
        done.output
    )


@pytest.mark.slow
@NEEDS_MAKE
@pytest.mark.parametrize("release", SINCE_0_15, ids=lambda release: release.folder.name)
def test_old_class_on_a_server_can_be_continued_with_only_the_late_work(release, folder, tmp_path):
    students = write_class(tmp_path / "class")
    shutil.copytree(students / "first", tmp_path / "mailed/late")
    archive = Path(shutil.make_archive(str(tmp_path / "mailed"), "zip", tmp_path / "mailed"))
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    with application(Config(folder, limits=limits)) as client, archive.open("rb") as file:
        form = {"class": release.expected["programs"]["job"], "file": (file, archive.name)}
        table = client.post("/api/grade-program/grades.csv", data=form)
    assert table.status_code == 200, table.text
    assert points(table.text) == {"first": "40", "second": "15", "late": "40"}


def unpacked(link):
    return json.loads(zlib.decompress(base64.urlsafe_b64decode(link.split("#")[1] + "==="), -15))


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["run", "node"])
@since_0_8
def test_a_link_of_the_static_site_is_the_same_run_on_a_server(release, kind, tmp_path):
    then, shared, files = release.links[kind], unpacked(release.links[kind]["link"]), ()
    if kind == "node":
        files = (tmp_path / f"{shared['node']}.py",)
        files[0].write_text(shared["source"])
    body = {"text": shared["conf"], "run_id": shared["run_id"], "tick": then["tick"]}
    with application(Config(tmp_path / "instance", files=files)) as client:
        run = client.post("/api/runs", json=body | {"paused": True}).json
        assert run["run_id"] == then["run_id"]
        assert client.get(f"/api/runs/{run['id']}/hash").json["hash"] == then["hash"]


@pytest.mark.slow
@since_0_8
def test_a_link_of_the_static_site_is_the_same_lesson_on_a_server(release, tmp_path):
    shared, then = unpacked(release.links["lesson"]["link"]), played_lesson(release)
    with application(Config(tmp_path)) as client:
        lesson = client.post("/api/lessons", json={"text": shared["toml"], "name": "coffee"}).json
    assert as_then(lesson["steps"], then["steps"]) == then["steps"]
