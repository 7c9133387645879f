"""Uploaded programs: graded in a real worker process, where the operator allows that."""

import io
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from flask.testing import FlaskClient
from tests.cli.test_grade_program import BROKEN
from tests.grading.submissions.programs.conftest import GOLDEN, MAKEFILE, NEEDS_MAKE
from tests.server.conftest import application
from tests.waiting import PATIENCE, wait_until

from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.web.factory import Config
from ringscope.support.testcases import NODES_DIR

READ_LOG = (GOLDEN / "read.log").read_text()
CLASS = {
    "Ann/MP2Node.cpp": "",
    "Ann/Makefile": MAKEFILE,
    "Ann/program.sh": "#!/bin/sh\ncase $1 in *read*) cp golden dbg.log; esac",
    "Ann/golden": READ_LOG,
    "Bob/MP2Node.cpp": "",
    "Bob/Makefile": BROKEN,
}


def form(**fields: dict[str, str]) -> dict[str, Any]:
    return {
        field: [(io.BytesIO(text.encode()), name) for name, text in files.items()]
        for field, files in fields.items()
    }


@pytest.fixture
def client(tmp_path: Path) -> Iterator[FlaskClient]:
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    with application(Config(tmp_path, limits=limits)) as made:
        yield made


@pytest.mark.slow
def test_server_does_not_grade_programs_by_default(shared_client: FlaskClient) -> None:
    assert shared_client.get("/api/grade-program").json is False
    for address in "/api/grade-program", "/api/grade-program/junit.xml":
        answer = shared_client.post(address, data=form(file=CLASS))
        assert (answer.status_code, "--grade-programs" in answer.text) == (422, True)


@NEEDS_MAKE
@pytest.mark.slow
def test_one_request_grades_a_class_and_a_student_page_reveals_no_other_student(
    client: FlaskClient,
) -> None:
    answer = client.post("/api/grade-program/progress.jsonl?runs=1", data=form(file=CLASS))
    last = json.loads(answer.text.splitlines()[-1])
    assert (last["state"], last["done"]) == ("done", 2)
    assert [grade["points"] for grade in last["book"]["grades"]] == [40, 0]
    job = last["job"]
    for report in "junit.xml", "report.html", "grades.csv":
        assert "MP2Node.cpp:3: error" in client.get(f"/api/grade-program/{job}/{report}").text

    ann, _ = client.get(f"/api/grade-log/{job}").json["sets"]
    page = f"/api/grade-log/{ann['page']}"
    replay = next(log["replay"] for log in ann["logs"] if log["test"] == "read")
    for address in page, f"{page}/report.html", f"/api/runs/{replay}":
        seen = client.get(address)
        assert (seen.status_code, job in seen.text, "Bob" in seen.text) == (200, False, False)
    assert client.get(f"/api/grade-program/{ann['page']}").status_code == 404
    assert client.delete(page).status_code == 404
    client.delete(f"/api/grade-log/{job}")
    assert client.get(page).status_code == 404


@pytest.mark.slow
def test_uploaded_tests_cannot_name_a_file_of_the_server(
    client: FlaskClient, tmp_path: Path
) -> None:
    (conf := tmp_path / "own.conf").write_text("MAX_NNB: 9\nCRUD_TEST: READ\n")
    tests = {"tests.toml": f"[[test]]\nconf = '{conf}'\npoints = 1"}
    answer = client.post("/api/grade-program", data=form(file=CLASS, tests=tests))
    assert (answer.status_code, "is missing from the files" in answer.text) == (422, True)


@pytest.mark.slow
def test_uploaded_suite_warns_staff_first_and_stays_hidden_from_students(
    client: FlaskClient,
) -> None:
    start = "MAX_NNB: 4\nTICKS: 60\nPOINTS: 5\nAT 20 CREATE tea black\nAT 30 READ tea EXPECT value "
    tests = {
        "a.conf": f"{start}black",
        "b.conf": f"{start}purple",
        "tests.toml": "official = false",
    }
    work = {"Ann/store.py": (NODES_DIR / "store.py").read_text()}
    started = client.post("/api/grade-program?runs=1", data=form(file=work, tests=tests)).json
    assert started is not None
    [warning] = started["warnings"]
    assert (started["done"], "purple" in warning) == (0, True)
    path = f"/api/grade-program/{started['job']}"
    wait_until(lambda: client.get(path).get_json()["state"] != "running", "the grading ends")
    [grade] = client.get(path).get_json()["book"]["grades"]
    assert (grade["points"], grade["max"]) == (5, 10)
    grading = client.get(f"/api/grade-log/{started['grading']}").get_json()
    assert warning in grading["remarks"]
    page = client.get(f"/api/grade-log/{grading['sets'][0]['page']}")
    assert (page.status_code, "purple" in page.text) == (200, False)


GUEST = {"Ringscope-Guest": "a" * 16}


@pytest.mark.slow
def test_guest_cannot_grade_programs_by_default(tmp_path: Path) -> None:
    limits = ServerLimits(grades_programs=True)
    with application(Config(tmp_path, token="secret", limits=limits)) as client:
        answer = client.post("/api/grade-program", data=form(file=CLASS), headers=GUEST)
    assert (answer.status_code, "need the server's token" in answer.text) == (401, True)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["programs", "logs", "hunts"])
def test_staff_get_a_worker_when_guests_occupy_all_slots(tmp_path: Path, kind: str) -> None:
    limits = ServerLimits(program_jobs=1, log_jobs=1, log_wait=0)
    with application(Config(tmp_path, limits=limits)) as client:
        workers = client.application.extensions["ringscope"].workers
        workers.start(kind, for_guest=True)
        workers.start(kind)
        with pytest.raises(ProblemError, match="which is this server's limit"):
            workers.start(kind)


@NEEDS_MAKE
@pytest.mark.slow
def test_canvas_download_is_matched_to_the_roster_and_exported_as_canvas_csv(
    client: FlaskClient,
) -> None:
    files = {"bob_102_902_Makefile": BROKEN, "bob_102_903_MP2Node.cpp": "", "notes.txt": ""}
    files["dan_104_link.html"] = ""
    roster = {"grades.csv": "Student,ID,Section\nBob,102,A\nCy,103,A\n"}
    sent = form(file=files, roster=roster)
    job = client.post(f"/api/grade-program?wait={PATIENCE}", data=sent).json["job"]
    grading = client.get(f"/api/grade-log/{job}").json
    output = " ".join(grading["remarks"] + grading["problems"])
    assert all(part in output for part in ("from Canvas", "Cy (103)", "notes.txt", "dan (104)"))
    assert grading["tables"] == ["excel.csv", "canvas.csv"]
    table = client.get(f"/api/grade-program/{job}/canvas.csv").text
    assert table == "Student,ID,Section,MP2\nBob,102,A,0\n"
    assert client.get(f"/api/grade-program/{job}/moodle.csv").status_code == 422
    assert "Cy" not in client.get(f"/api/grade-log/{grading['sets'][0]['page']}").text


@NEEDS_MAKE
@pytest.mark.slow
def test_grades_of_programs_logs_and_corrections_are_merged_into_one_table(
    client: FlaskClient,
) -> None:
    files = {"bob_102_902_Makefile": BROKEN, "bob_102_903_MP2Node.cpp": ""}
    files["cy_103_904_read.log"] = READ_LOG
    table = "Student,ID,Section,Store (7)\nPoints Possible,,,90\nBob,102,A,\nCy,103,A,12\n"
    roster = {"grades.csv": table}
    sent = form(file=files, roster=roster, corrections={"c.csv": "id,points,reason\n102,30,oral"})
    done = client.post(f"/api/grade-program?wait={PATIENCE}&column=Store&logs=true", data=sent).json
    [withheld] = done["exports"][0]["kept"]
    assert (withheld["before"], withheld["after"]) == ("12", "40")
    table = f"/api/grade-program/{done['job']}/canvas.csv"
    assert client.get(table).text.splitlines()[1:] == ["Bob,102,A,30"]
    choices = {"columns": ["7"], "replaces_grades": True}
    client.post(f"/api/grade-log/{done['job']}/choices", json=choices)
    assert client.get(table).text.splitlines()[1:] == ["Bob,102,A,0", "Cy,103,A,40"]


@pytest.mark.slow
def test_staff_choose_the_column_and_correct_a_class_of_logs(client: FlaskClient) -> None:
    logs = {"bob_102_902_read.log": READ_LOG, "cy_103_904_read.log": READ_LOG}
    roster = "Student,ID,Section,MP2 (7),Key-Value Store (8)\nPoints Possible,,,90,90\n"
    roster += "Bob,102,A,,5\nCy,103,A,,EX\n"
    grading = client.post("/api/grade-log", data=form(log=logs, roster={"g.csv": roster})).json
    address, page = (
        f"/api/grade-log/{name}" for name in (grading["id"], grading["sets"][0]["page"])
    )
    assert (len(grading["problems"]), client.get(f"{address}/canvas.csv").status_code) == (1, 422)

    correction = {"student": "Bob (102)", "points": 77, "reason": "on appeal"}
    choices = {"columns": ["mp2=Key-Value Store"], "corrections": [correction]}
    assert client.post(f"{address}/choices", json=choices).json["problems"] == []
    assert client.get(f"{address}/canvas.csv").text.splitlines() == [
        "Student,ID,Section,Key-Value Store (8)", "Bob,102,A,77",
    ]  # fmt: skip
    own = client.get(page)
    assert (own.json["sets"][0]["official"]["total"], "on appeal" in own.text) == (77, True)
    assert "Cy" not in own.text
    assert client.post(f"{page}/choices", json=choices).status_code == 422, "a student cannot"

    assert client.post(f"{address}/choices", json={"columns": ["Quiz"]}).status_code == 422
    client.post(f"{address}/choices", json={})
    assert client.get(page).json["sets"] == grading["sets"][:1]


@pytest.mark.slow
@pytest.mark.posix("the sandbox")
def test_server_removes_the_uploads_left_by_a_killed_server(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    config = Config(tmp_path / "instance", limits=ServerLimits(grades_programs=True))
    with application(config) as client:
        prefix = client.application.extensions["ringscope"].program_gradings._prefix
    for name in f"{prefix}left", "ringscope-of-another":
        (tmp_path / name).mkdir()
    with application(config):
        assert [path.name for path in tmp_path.glob("ringscope-*")] == ["ringscope-of-another"]


@NEEDS_MAKE
@pytest.mark.slow
def test_submission_without_mp1_is_graded_with_the_staff_mp1(client: FlaskClient) -> None:
    own = {name: text for name, text in CLASS.items() if name.startswith("Ann")}
    own["Ann/Makefile"] = MAKEFILE.replace("all:", "all: MP1Node.cpp")
    address, staff = (
        f"/api/grade-program?runs=1&wait={PATIENCE}",
        {"MP1Node.cpp": "", "MP1Node.h": ""},
    )
    done = client.post(address, data=form(file=own, staff_mp1=staff)).json
    assert [(grade["points"], grade["staff_mp1"]) for grade in done["book"]["grades"]] == [
        (40, True)
    ]
    [shown] = client.get(f"/api/grade-log/{done['job']}").json["sets"]
    assert shown["logs"]
    refused = client.post(address, data=form(file=own, staff_mp1={"MP1Node.cpp": ""}))
    assert (refused.status_code, "has no MP1Node.h" in refused.text) == (422, True)
