"""What releases store since 0.8: nodes, lectures, lessons, grade books, links with code."""

import base64
import csv
import gzip
import json
import shutil
import zlib
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.commands.test_classes import listed
from tests.server.conftest import application
from tests.server.jobs.test_continued_classes import LIMITS, Staff
from tests.server.jobs.test_hand_ins import folders, list_changes
from tests.stored.releases import RELEASES
from tests.stored.store import PHONES, write_class
from tests.stored.test_stored import since_0_8, since_0_9
from tests.stored.test_stored_server import as_then, check_folder, seen

from ringscope.cli import main
from ringscope.server.web.factory import Config

SINCE_0_15 = RELEASES[[release.name for release in RELEASES].index("0.15") :]


@pytest.fixture
def folder(release, tmp_path):
    return Path(shutil.copytree(release.folder / "instance", tmp_path / "instance"))


@pytest.mark.slow
@since_0_8
def test_old_folder_opens_and_the_runs_added_by_its_release_have_equal_histories(release, folder):
    """Each release stores the runs of the one before it, and then runs with its new features."""
    earlier = RELEASES[RELEASES.index(release) - 1]
    first_run = min(len(earlier.expected["runs"]), len(release.expected["runs"]) - 1)
    check_folder(folder, release.expected, first_run)


@pytest.mark.release
@since_0_8
def test_old_runs_open_with_equal_histories_even_if_their_node_is_not_served(release, folder):
    assert len([*folder.glob("ringscope.nodes/mine@*.py")]) == 2
    check_folder(folder, release.expected)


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
    # These fields compared the class with other classes.
    assert not then.pop("omitted", None)
    assert not (then["book"].get("settings") or {}).pop("changed", None)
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


@pytest.mark.release
@NEEDS_MAKE
@pytest.mark.parametrize("release", SINCE_0_15, ids=lambda release: release.folder.name)
def test_old_class_of_programs_takes_late_work_and_can_withdraw_it(release, folder, tmp_path):
    first = write_class(tmp_path / "class") / "first"
    work = {path.name: path.read_bytes() for path in first.iterdir()}
    with application(Config(folder, limits=LIMITS)) as client:
        staff = Staff(client, "grade-program")
        staff.id = release.expected["programs"]["job"]
        then = list_grades(staff.read())
        table = f"/api/grade-program/{staff.id}/grades.csv"
        grading = staff.upload({"mailed.zip": folders(late=work, second=work)})
        # The correction to 15 was for other work.
        assert points(client.get(table).text) == {"first": "40", "second": "", "late": "40"}
        grading = staff.withdraw(grading["hand_in"])
        assert points(client.get(table).text) == {"first": "40", "second": "15"}
        assert (list_grades(grading), grading["problems"]) == (then, [])


@pytest.mark.slow
def test_class_of_logs_of_release_0_15_takes_late_work_and_can_withdraw_it(tmp_path):
    """Release 0.15 got three uploads for this class, and a correction of Ann's grade to 20.

    Everybody has the golden read.log. Bob's delete.log came alone in the second upload, and that
    release added it to his folder. Cy's folder was replaced by one with both logs in the third.
    """
    stored = Path(__file__).with_name("class-of-logs-0.15.sqlite.gz").read_bytes()
    (tmp_path / "ringscope.sqlite").write_bytes(gzip.decompress(stored))
    with application(Config(tmp_path)) as client:
        staff = Staff(client, "grade-log")
        [staff.id] = listed(client)
        then = list_grades(staff.read())
        assert [total for _, total, _ in then] == [20, 50, 50, 43]
        grading = staff.upload({"late.zip": folders(dee=staff.good, eve=staff.weak)})
        assert [total for _, total, _ in list_grades(grading)] == [20, 50, 50, 50, 43]
        grading = staff.withdraw(2)
        assert (list_grades(grading), grading["problems"]) == (then, [])
        grading = staff.upload({"first.zip": folders(ann=staff.weak, cy=staff.weak)})
        assert list_changes(grading)[3] == [(50, "in doubt")]


def list_grades(grading):
    return [(row["path"], row["official"]["total"], row["page"]) for row in grading["sets"]]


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
