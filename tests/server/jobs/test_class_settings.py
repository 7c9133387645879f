"""A class's settings on the server: proposed, stored, and with corrections that are not lost."""

import base64
import csv
import io
import zipfile

import pytest
from tests.grading.submissions.programs.conftest import GOLDEN, NEEDS_MAKE
from tests.grading.submissions.programs.test_script_edition import IGNORES_CRASH
from tests.server.conftest import application
from tests.waiting import PATIENCE

from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

pytestmark = pytest.mark.slow

READ, DELETE, MP1 = (
    (GOLDEN / f"{name}.log").read_bytes() for name in ("read", "delete", "singlefailure")
)
#: Its program prints a perfect log for each scenario that MP2Node.cpp names: 40 points for `read`,
#: and 7 for `delete`. The course gives 3 more for an empty log of `create`.
SKELETON = {
    "Makefile": "Application:\n\tcp MP2Node.cpp solved\n\tinstall driver.sh Application\n",
    "driver.sh": "#!/bin/sh\ntest=$(basename $1 .conf)\n"
    "if grep -qw $test solved; then base64 -d < $test.b64; fi > dbg.log\n",
    "read.b64": base64.encodebytes(READ).decode(),
    "delete.b64": base64.encodebytes(DELETE).decode(),
    "MP2Node.cpp": "",
    "MP2Node.h": "",
}
#: Its program crashes after it has written the log, which its grading script does not notice.
OLD_SKELETON = SKELETON | {
    "driver.sh": SKELETON["driver.sh"] + "kill -SEGV $$\n",
    "KVStoreGrader.sh": IGNORES_CRASH,
}
SOLUTION = {"MP2Node.cpp": "// read delete", "MP2Node.h": "// mine"}
PROJECT = SKELETON | SOLUTION | {"dbg.log": READ}
LOGS = {"read.log": READ}
ROSTER = b'Student,ID,Section\n"Ash, Ann",101,A\n"Bay, Bob",102,A\n"Cox, Cy",103,A\n'
NODE = "import ringscope as rs\nclass Store(rs.Node):\n    pass\n"
LATE = {"student": "101", "points": 20, "reason": "Late"}


def zipped(files):
    with zipfile.ZipFile(content := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return content.getvalue()


def canvas(*works):
    """Return the files of a download in which each student has submitted one zip."""
    names = "ashann_101_501", "baybob_102_502", "coxcy_103_503"
    return {f"{name}_work.zip": zipped(work) for name, work in zip(names, works, strict=False)}


def post(client, path, headers=None, **fields):
    data = {
        field: (io.BytesIO(files), f"{field}.csv")
        if isinstance(files, bytes)
        else (io.BytesIO(zipped(files)), f"{field}.zip")
        for field, files in fields.items()
    }
    return client.post(f"/api/{path}", data=data, headers=headers)


def upload(client, work=LOGS, **more):
    return post(client, "grade-log", log=canvas(work, work), **more).json


def change(client, grading, part, headers=None, **body):
    answer = client.post(f"/api/grade-log/{grading['id']}/{part}", json=body, headers=headers)
    assert answer.status_code == 200, answer.text
    return answer.json


def points_in(table):
    return [row[-1] for row in csv.reader(table.splitlines()) if row[1].isdigit()]


@pytest.mark.parametrize(
    ("files", "work", "is_class", "needs_skeleton"),
    [
        (canvas(PROJECT, PROJECT, PROJECT), "programs", True, False),
        (canvas(PROJECT, PROJECT | LOGS), "programs", True, False),
        (canvas(PROJECT, LOGS), "programs", True, False),
        (canvas(SOLUTION, SOLUTION), "programs", True, True),
        (canvas(SOLUTION, SOLUTION, LOGS), "programs", True, True),
        ({"ann/MP2Node.cpp": "", "bob/MP2Node.cpp": ""}, "programs", True, True),
        (canvas(LOGS, LOGS, PROJECT), "logs", True, False),
        ({"ann/MP2Node.cpp": "", "bob/read.log": READ}, "programs", True, True),
        ({"store.py": NODE, "runs/read/dbg.log": READ}, "logs", False, False),
        ({"src/Makefile": "", "src/MP2Node.cpp": "", "logs/read.log": READ}, "logs", False, False),
        (PROJECT, "programs", False, False),
        (PROJECT | LOGS, "logs", False, False),
        ({"old/read.log": READ, "new/read.log": READ}, "logs", False, False),
    ],
)
def test_settings_are_proposed(shared_client, files, work, is_class, needs_skeleton):
    proposal = post(shared_client, "grade-proposal", file=files).json
    assert (proposal["settings"]["work"], proposal["settings"]["kinds"]) == (work, ["mp2"])
    assert (proposal["is_class"], proposal["needs_skeleton"]) == (is_class, needs_skeleton)


@pytest.mark.parametrize(("name", "kind"), [("read.log", "mp2"), ("dbg.log", None)])
def test_empty_log_is_proposed_as_it_is_graded(shared_client, name, kind):
    """A program that crashes early leaves an empty log. Only its name can show the assignment."""
    proposal = shared_client.post("/api/grade-proposal", data={"file": (io.BytesIO(), name)}).json
    [graded] = shared_client.post("/api/grade-log", data={"log": (io.BytesIO(), name)}).json["sets"]
    assert (proposal["logs"], proposal["programs"], proposal["is_class"]) == (1, 0, False)
    assert proposal["settings"]["kinds"] == ([kind] if kind else [])
    assert (graded["kind"], graded["needs_scenario"]) == (kind, kind is None)


def test_class_of_logs_keeps_its_settings_and_files(client):
    grading = post(client, "grade-log?attempt=best", log=canvas(LOGS | {"a.txt": "x"}, LOGS)).json
    grading = change(client, grading, "choices", corrections=[LATE])
    settings = grading["assignment"]
    assert (settings["work"], settings["maxima"], settings["attempt"]) == (
        "logs",
        {"mp2": 90},
        "best",
    )
    [stored] = grading["sheet"]["choices"]["corrections"]
    assert stored == LATE | {"assignment": "mp2", "max": 90, "work": []}
    for report in "report.html", "junit.xml":
        assert "MP2 (90 points)" in client.get(f"/api/grade-log/{grading['id']}/{report}").text
    used = {file["path"].split("/")[-1]: file["is_used"] for file in grading["sets"][0]["files"]}
    assert used == {"read.log": True, "a.txt": False}


@pytest.mark.parametrize(("decision", "points"), [("apply", "20"), ("decline", "43")])
def test_class_uploaded_again_has_no_table_until_staff_decide(client, decision, points):
    change(client, upload(client), "choices", corrections=[LATE])
    assert post(client, "grade-log/canvas.csv", log=canvas(LOGS, LOGS, LOGS)).status_code == 409
    again = upload(client)
    table = f"/api/grade-log/{again['id']}/canvas.csv"
    assert (len(again["problems"]), client.get(table).status_code) == (1, 409)
    assert "Late" not in client.get(f"/api/grade-log/{again['sets'][1]['page']}").text
    assert change(client, again, "choices", assignments=["mp2"])["omitted"]
    assert change(client, again, "omitted", decision=decision)["problems"] == []
    assert points_in(client.get(table).text) == [points, "43"]
    assert bool(upload(client)["omitted"]) == (decision == "apply")


def test_only_the_newest_decision_about_a_grade_is_offered(client):
    change(client, upload(client), "choices", corrections=[LATE])
    second = change(client, upload(client), "choices", corrections=[LATE | {"points": 30}])
    assert second["omitted"] == []
    third = upload(client)
    assert [row["points"] for row in third["omitted"]] == [30]
    change(client, change(client, third, "omitted", decision="apply"), "choices", corrections=[])
    assert upload(client)["omitted"] == []


@pytest.mark.parametrize(
    ("student", "before", "after"),
    [("Ash, Ann (101)", {"roster": ROSTER}, {}), ("ashann (101)", {}, {"roster": ROSTER})],
)
def test_correction_is_found_when_a_roster_changes_the_names(client, student, before, after):
    change(client, upload(client, **before), "choices", corrections=[LATE | {"student": student}])
    again = change(client, upload(client, **after), "omitted", decision="apply")
    assert points_in(client.get(f"/api/grade-log/{again['id']}/canvas.csv").text)[0] == "20"


@pytest.mark.parametrize(("decision", "points"), [("apply", "30"), ("decline", "20")])
def test_old_table_does_not_undo_a_newer_correction(client, decision, points):
    table = b"student,assignment,points,reason\n101,,20,Late\n"
    first = upload(client, corrections=table)
    change(client, first, "choices", corrections=[LATE | {"points": 30}])
    for _ in range(2):
        again = upload(client, corrections=table)
        assert [row["points"] for row in again["omitted"]] == [30]
    change(client, again, "omitted", decision=decision)
    assert points_in(client.get(f"/api/grade-log/{again['id']}/canvas.csv").text)[0] == points
    assert bool(upload(client, corrections=table)["omitted"]) == (decision == "apply")


def test_upload_warns_if_the_settings_of_its_assignment_have_changed(client):
    assert post(client, "grade-log?attempt=best", log=canvas(LOGS, LOGS)).json["warnings"] == []
    assert upload(client, {"singlefailure.log": MP1})["warnings"] == []
    for _ in range(2):
        again = upload(client)
        assert (again["assignment"]["changed"], len(again["warnings"])) == (["attempt"], 1)


def test_forgotten_roster_is_reported_until_it_is_back(client):
    upload(client, roster=ROSTER)
    for work in LOGS, LOGS | {"delete.log": DELETE}:
        assert upload(client, work)["assignment"]["changed"] == ["roster"]
    assert upload(client, work, roster=ROSTER)["warnings"] == []


def test_upload_reports_the_points_that_have_changed_even_if_it_is_repeated(client):
    upload(client, LOGS | {"delete.log": DELETE})
    for _ in range(2):
        again = post(client, "grade-log", log=canvas(LOGS, LOGS | {"delete.log": DELETE})).json
        [changed] = again["changed_grades"]
        assert (changed["student"], changed["before"], changed["after"]) == ("ashann (101)", 50, 43)
        assert len(again["warnings"]) == 1


def test_correction_of_an_earlier_upload_is_offered_to_the_later_ones(client):
    def list_omitted(grading):
        stored = client.get(f"/api/grade-log/{grading['id']}").json
        return [row["points"] for row in stored["omitted"]]

    first, second = upload(client), upload(client)
    other_assignment = upload(client, {"singlefailure.log": MP1})
    change(client, first, "choices", corrections=[LATE])
    assert (list_omitted(second), list_omitted(other_assignment)) == ([20], [])
    change(client, first, "choices", corrections=[])
    assert list_omitted(second) == []
    change(client, second, "choices", corrections=[LATE | {"points": 30}])
    change(client, first, "choices", corrections=[LATE])
    assert (list_omitted(first), list_omitted(second)) == ([], [20])
    change(client, second, "omitted", decision="apply")
    assert points_in(client.get(f"/api/grade-log/{second['id']}/canvas.csv").text) == ["20", "43"]
    assert list_omitted(upload(client)) == [20]


def test_corrections_do_not_reach_another_assignment(client):
    excused = {"student": "102", "points": "excused", "reason": "Ill"}
    first = upload(client, {"singlefailure.log": MP1})
    change(client, first, "choices", corrections=[LATE, excused])
    table = post(client, "grade-log/canvas.csv", log=canvas(LOGS, LOGS))
    assert points_in(table.text) == ["43", "43"]


@pytest.mark.parametrize(("assignment", "points"), [("", "43"), ("mp2", "20")])
def test_reused_table_of_corrections_keeps_its_assignment(client, assignment, points):
    table = "student,assignment,points,reason\n101,{},20,Late\n"
    upload(client, {"singlefailure.log": MP1}, corrections=table.format("").encode())
    second = upload(client, corrections=table.format(assignment).encode())
    assert bool(second["problems"]) == (not assignment)
    assert points_in(client.get(f"/api/grade-log/{second['id']}/canvas.csv").text)[0] == points


def test_corrections_are_not_offered_to_another_user_of_a_shared_server(client):
    staff, student = ({"Via": "proxy", "Ringscope-Guest": key * 16} for key in "ab")
    change(client, upload(client, headers=staff), "choices", staff, corrections=[LATE])
    assert upload(client, headers=student)["omitted"] == []
    assert upload(client, headers=staff)["omitted"]


@pytest.mark.parametrize("key", [{}, {"Ringscope-Guest": "a" * 16}], ids=["script", "browser"])
def test_shared_server_warns_of_corrections_that_it_cannot_show(client, key):
    script, uploader = {"Via": "proxy"}, {"Via": "proxy", **key}
    first = upload(client, headers=uploader)
    assert upload(client, headers=script)["warnings"] == []
    change(client, first, "choices", uploader, corrections=[LATE])
    again = change(client, upload(client, headers=script), "choices", script, assignments=["mp2"])
    assert (again["has_hidden_corrections"], again["omitted"]) == (True, [])
    table = post(client, "grade-log/canvas.csv", script, log=canvas(LOGS, LOGS))
    assert [table.headers["Ringscope-Note"]] == again["warnings"]
    assert upload(client, {"singlefailure.log": MP1}, headers=script)["warnings"] == []
    assert upload(client, headers=uploader)["has_hidden_corrections"] == (not key)
    assert not upload(client)["has_hidden_corrections"]


@NEEDS_MAKE
def test_class_of_programs_keeps_its_settings_and_corrections(tmp_path):
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    path, files = f"grade-program?runs=1&wait={PATIENCE}", canvas(PROJECT, PROJECT)
    with application(Config(tmp_path, limits=limits)) as client:
        report = post(client, "grade-program/canvas.csv?runs=1", file=files)
        assert "--skeleton" in report.headers["Ringscope-Note"]
        first = {"id": post(client, path, file=files).json["job"]}
        assert change(client, first, "choices", corrections=[LATE])["warnings"]
        job = post(client, path, file=files, skeleton=SKELETON).json
        table = f"/api/grade-program/{job['job']}/canvas.csv"
        assert (len(job["omitted"]), client.get(table).status_code) == (1, 409)
        again = change(client, {"id": job["job"]}, "omitted", decision="apply")
        assert (again["assignment"]["skeleton"], again["assignment"]["changed"]) == (
            "skeleton.zip",
            ["skeleton"],
        )
        assert len(again["warnings"]) == 1
        assert points_in(client.get(table).text) == ["20", "50"]


@pytest.fixture
def grade_class(tmp_path):
    """Grade a class whose programs crash late, and return the stored grading and its points."""
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    with application(Config(tmp_path, limits=limits)) as client:

        def grade(query="", **fields):
            fields = {"file": canvas(SOLUTION, SOLUTION), "skeleton": OLD_SKELETON} | fields
            fields = {field: files for field, files in fields.items() if files}
            job = post(client, f"grade-program?runs=1&wait={PATIENCE}&{query}", **fields).json
            grading = client.get(f"/api/grade-log/{job['job']}").json
            assert grading["assignment"]["edition"] == job["book"]["edition"]
            return grading, [grade["points"] for grade in job["book"]["grades"]]

        yield grade


@NEEDS_MAKE
def test_edition_comes_from_the_script_unless_staff_choose_one(grade_class):
    grading, points = grade_class()
    assert (grading["assignment"]["edition"], points, grading["warnings"]) == ("2015", [50, 50], [])
    assert "Edition: 2015, as in the skeleton's script." in grading["heading"]
    grading, points = grade_class("edition=2023&count=best")
    assert (grading["assignment"]["changed"], points) == (["edition", "count"], [0, 0])
    assert "Edition: 2023, although the skeleton's script is like 2015." in grading["heading"]


@NEEDS_MAKE
def test_script_counts_for_a_class_whose_skeleton_was_forgotten(grade_class):
    crashing = OLD_SKELETON | SOLUTION
    grading, points = grade_class(file=canvas(crashing, crashing), skeleton=None)
    assert (grading["assignment"]["edition"], points) == ("2023", [0, 0])
    grading, points = grade_class()
    assert (grading["assignment"]["changed"], points) == (["skeleton", "edition"], [50, 50])


@NEEDS_MAKE
def test_next_upload_of_programs_keeps_the_edition_that_staff_chose(grade_class):
    grade_class("edition=2023")
    grading, points = grade_class()
    assert (grading["assignment"]["edition"], points, grading["warnings"]) == ("2023", [0, 0], [])


def test_upload_of_logs_warns_if_the_edition_has_changed(client):
    first = post(client, "grade-log?edition=2023", log=canvas(LOGS, LOGS)).json
    assert first["assignment"]["edition"] == "2023"
    again = upload(client)["assignment"]
    assert (again["edition"], again["changed"]) == ("2015", ["edition"])


def test_setting_that_an_older_release_did_not_store_is_no_change():
    older = AssignmentSettings("programs")
    plain = AssignmentSettings("programs", edition="2023", count="median", has_staff_mp1=False)
    other = AssignmentSettings("programs", edition="2015", count="best", has_staff_mp1=True)
    assert other.list_changes(older) == []
    assert other.list_changes(plain) == ["edition", "count", "staff MP1"]
