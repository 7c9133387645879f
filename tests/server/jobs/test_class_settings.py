"""A class's settings on the server: proposed, stored, and independent of other classes."""

import base64
import csv
import io
import zipfile

import pytest
from tests.grading.submissions.programs.conftest import GOLDEN, NEEDS_MAKE
from tests.grading.submissions.programs.test_script_edition import IGNORES_CRASH
from tests.server.conftest import application
from tests.waiting import PATIENCE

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


def export(client, grading):
    """Return the points in the table for Canvas."""
    return points_in(client.get(f"/api/grade-log/{grading['id']}/canvas.csv").text)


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


def test_upload_without_a_class_takes_nothing_from_another_class(client):
    first = post(client, "grade-log?edition=2023&attempt=best", log=canvas(LOGS, LOGS)).json
    first = change(client, first, "choices", corrections=[LATE])
    again = upload(client)
    assert (again["assignment"]["edition"], again["assignment"]["attempt"]) == ("2015", "last")
    assert (export(client, again), again["problems"], again["warnings"]) == (["43", "43"], [], [])
    assert client.get(f"/api/grade-log/{first['id']}").json == first


def test_correction_stays_when_a_first_roster_changes_the_names(client):
    row = LATE | {"student": "ashann (101)"}
    first = change(client, upload(client), "choices", corrections=[row])
    again = post(client, f"grade-log?class={first['id']}", log=canvas(LOGS, LOGS), roster=ROSTER)
    assert export(client, again.json) == ["20", "43"]


@pytest.mark.parametrize(
    "mistake", [{"points": 900}, {"points": 181}, {"reason": "  "}, {"reason": "\t\n"}]
)
def test_correction_far_above_the_maximum_or_without_a_reason_is_refused(shared_client, mistake):
    grading = upload(shared_client)
    path = f"/api/grade-log/{grading['id']}"
    answer = shared_client.post(f"{path}/choices", json={"corrections": [LATE | mistake]})
    assert (answer.status_code, shared_client.get(path).json) == (422, grading)


def test_uploaded_correction_may_give_a_bonus_but_not_ten_times_the_maximum(shared_client):
    table = b"student,points,reason\n101,900,Typo\n102,95,Bonus\n"
    grading = upload(shared_client, corrections=table)
    [problem] = grading["problems"]
    assert ("900 of 90" in problem, export(shared_client, grading)) == (True, ["95"])
    # The wrong row must not prevent a change of another row.
    ann, _ = grading["sheet"]["choices"]["corrections"]
    assert export(shared_client, change(shared_client, grading, "choices", corrections=[ann])) == [
        "43"
    ]


@pytest.mark.parametrize(("assignment", "points"), [("mp1", "43"), ("mp2", "20")])
def test_correction_counts_only_for_its_assignment(shared_client, assignment, points):
    table = f"student,assignment,points,reason\n101,{assignment},20,Late\n"
    grading = upload(shared_client, corrections=table.encode())
    assert export(shared_client, grading) == [points, "43"]


@NEEDS_MAKE
def test_edition_comes_from_the_script_unless_staff_choose_one(tmp_path):
    def grade(query, **fields):
        path = f"grade-program?runs=1&wait={PATIENCE}&{query}"
        job = post(client, path, file=canvas(SOLUTION, SOLUTION), **fields).json
        return client.get(f"/api/grade-log/{job['grading']}").json

    limits = ServerLimits(grades_programs=True, program_isolation=False)
    with application(Config(tmp_path, limits=limits)) as client:
        grading = grade("", skeleton=OLD_SKELETON)
        assert (export(client, grading), grading["warnings"]) == (["50", "50"], [])
        assert "Edition: 2015, as in the skeleton's script." in grading["heading"]
        grading = grade(f"class={grading['id']}&edition=2023")
        assert export(client, grading) == ["0", "0"]
        assert "Edition: 2023, although the skeleton's script is like 2015." in grading["heading"]
        [warning] = grading["warnings"]
        assert "ashann (101) from 50 to 0" in warning
