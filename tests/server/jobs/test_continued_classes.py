"""An upload that continues a class keeps its work, files, options, corrections and links."""

import gzip
import io
import json
from operator import itemgetter

import pytest
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import application
from tests.server.jobs.test_class_settings import (
    DELETE,
    LATE,
    LOGS,
    MP1,
    READ,
    ROSTER,
    SKELETON,
    SOLUTION,
    change,
    points_in,
    zipped,
)
from tests.waiting import PATIENCE

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

pytestmark = pytest.mark.slow
LIMITS = ServerLimits(grades_programs=True, program_isolation=False)
IDS = {"ashann": 101, "baybob": 102, "coxcy": 103}
#: Work that earns 43 and 50 points, by the route that grades it.
WORK = {
    "grade-log": (LOGS, LOGS | {"delete.log": DELETE}),
    "grade-program": (SOLUTION | {"MP2Node.cpp": "// read"}, SOLUTION),
}


def download(upload=1, **works):
    """Return a Canvas download. Only Bob's work is from the later `upload`."""
    files = {}
    for name, work in works.items():
        number = upload if name == "baybob" else 1
        files[f"{name}_{IDS[name]}_{number}0{IDS[name]}_work.zip"] = zipped(work)
    return files


def in_folder(folder, files):
    return {f"{folder}/{name}": content for name, content in files.items()}


def check_rows(client, grading):
    """Each row's checks add up to its total, its link shows that row, and its logs open."""
    for row in grading["sets"]:
        section = row["official"]
        if section and not is_corrected(row):
            assert sum(check["points"] for check in section["checks"]) == section["total"]
        assert row in client.get(f"/api/grade-log/{row['page']}").json["sets"]
        for log in list_logs(row):
            assert client.get(f"/api/logs/{log}/lines?to=1").status_code == 200


def is_corrected(row):
    return row["verdict"] and row["verdict"]["id"] == "correction"


def list_logs(row):
    return [log["replay"] for log in row["logs"] if log["replay"]]


class Staff:
    """Sends uploads to one route. Each continues the class of the first."""

    def __init__(self, client, route):
        self.client = client
        self.route = route
        self.server = client.application.extensions["ringscope"]
        self.weak, self.good = WORK[route]
        self.id = None

    def post(self, archives, headers=None, **fields):
        is_programs = self.route == "grade-program"
        if self.id:
            fields.setdefault("class", self.id)
        elif is_programs:
            fields |= {"skeleton": SKELETON, "runs": "1"}
        form = {"wait": PATIENCE} if is_programs else {}
        for field, value in fields.items():
            if isinstance(value, dict):
                value = zipped(value)
            form[field] = (io.BytesIO(value), field) if isinstance(value, bytes) else value
        files = [(io.BytesIO(zipped(files)), name) for name, files in archives.items()]
        form["file" if is_programs else "log"] = files
        return self.client.post(f"/api/{self.route}", data=form, headers=headers)

    def upload(self, archives, **fields):
        answer = self.post(archives, **fields)
        assert answer.status_code == 200, answer.text
        assert answer.json.get("state", "done") == "done", answer.json
        self.id = answer.json.get("grading") or answer.json["id"]
        grading = self.read()
        assert answer.json["hand_in"] == grading["hand_in"]
        check_rows(self.client, grading)
        return grading

    def withdraw(self, number):
        grading = change(self.client, {"id": self.id}, "withdraw", hand_in=number)
        check_rows(self.client, grading)
        return grading

    def upload_class(self, **fields):
        files = download(ashann=self.weak, baybob=self.weak)
        return self.upload({"submissions.zip": files}, **{"roster": ROSTER, **fields})

    def read(self):
        return self.client.get(f"/api/grade-log/{self.id}").json

    def export(self):
        return self.client.get(f"/api/{self.route}/{self.id}/canvas.csv").text

    def points(self):
        return points_in(self.export())


@pytest.fixture(params=["grade-log", pytest.param("grade-program", marks=NEEDS_MAKE)])
def staff(request, tmp_path):
    with application(Config(instance=tmp_path, limits=LIMITS)) as client:
        yield Staff(client, request.param)


#: Each upload of programs starts a process, so rules that do not depend on the work use logs.
only_logs = pytest.mark.parametrize("staff", ["grade-log"], indirect=True)
only_programs = pytest.mark.parametrize(
    "staff", [pytest.param("grade-program", marks=NEEDS_MAKE)], indirect=True
)

#: For rare cases in which the two routes differ.
programs_at_release = pytest.mark.parametrize(
    "staff",
    ["grade-log", pytest.param("grade-program", marks=[NEEDS_MAKE, pytest.mark.release])],
    indirect=True,
)


@pytest.mark.parametrize(
    ("staff", "form"),
    [
        *(("grade-log", form) for form in ("two files", "dropped together", "one folder", "later")),
        pytest.param("grade-program", "one folder", marks=NEEDS_MAKE),
    ],
    indirect=["staff"],
)
def test_mailed_work_counts_after_the_next_download(staff, form):
    first = download(ashann=staff.weak, baybob=staff.weak)
    mailed = in_folder("101", staff.good) | in_folder("103", staff.good)
    together = {"submissions.zip": zipped(first)} | in_folder("mailed", mailed)
    uploads = {
        "two files": [{"submissions.zip": first, "mailed.zip": mailed}],
        "dropped together": [{"dropped.zip": together}],
        "one folder": [{"submissions.zip": together}],
        "later": [{"submissions.zip": first}, {"mailed.zip": mailed}],
    }
    for archives in uploads[form]:
        staff.upload(archives, roster=ROSTER)
    assert sorted(staff.points()) == ["43", "50", "50"]
    grading = staff.upload({"submissions.zip": download(2, ashann=staff.weak, baybob=staff.good)})
    assert (staff.points(), grading["problems"], grading["warnings"]) == (["50"] * 3, [], [])
    assert len(staff.client.get("/api/classes").json["classes"]) == 1


@only_logs
def test_older_download_does_not_replace_newer_work(staff):
    staff.upload_class()
    staff.upload({"new.zip": download(2, ashann=staff.weak, baybob=staff.good)})
    staff.upload_class()
    assert staff.points() == ["43", "50"]


@only_logs
def test_class_without_a_roster_knows_its_students_with_and_without_other_files(staff):
    files = in_folder("ann", staff.weak) | in_folder("bob", staff.weak)
    staff.upload({"class.zip": files, "late.zip": in_folder("cy", staff.good)})
    grading = staff.upload({"class.zip": files | in_folder("bob", staff.good)})
    totals = sorted(grade["official"]["total"] for grade in grading["sets"])
    assert totals == [43, 50, 50]


def test_links_stay_and_show_the_new_grades_and_logs(staff):
    ann, bob = staff.upload_class()["sets"]
    staff.upload({"new.zip": download(2, baybob=staff.good, coxcy=staff.good)})
    [ann_now] = staff.client.get(f"/api/grade-log/{ann['page']}").json["sets"]
    [bob_now] = staff.client.get(f"/api/grade-log/{bob['page']}").json["sets"]
    assert (ann_now["official"]["total"], bob_now["official"]["total"]) == (43, 50)
    assert list_logs(ann_now) == list_logs(ann) != []
    for logs, status in (list_logs(ann) + list_logs(bob_now), 200), (list_logs(bob), 404):
        answers = [staff.client.get(f"/api/logs/{log}/lines?to=1") for log in logs]
        assert {answer.status_code for answer in answers} == {status}


@only_logs
def test_corrections_stay_and_only_new_work_needs_a_decision(staff):
    rows = [LATE, LATE | {"student": "102"}, LATE | {"student": "103", "points": 0}]
    change(staff.client, staff.upload_class(), "choices", corrections=rows)
    grading = staff.upload({"new.zip": download(2, ashann=staff.weak, baybob=staff.good)})
    doubts = [work["is_unconfirmed"] for work in grading["corrected_work"]]
    assert (doubts, staff.points()) == ([False, True, False], ["20", "0"])


@only_logs
def test_correction_counts_only_if_its_author_has_seen_the_newest_upload(staff):
    def correct(points, **body):
        row = {"student": "102", "points": points, "reason": "Appeal"}
        path = f"/api/grade-log/{staff.id}/choices"
        return staff.client.post(path, json={"corrections": [row], **body}).status_code

    before = staff.upload_class()["sheet"]["choices"]
    staff.upload({"new.zip": download(2, baybob=staff.good)})
    assert (correct(45, previous=before), sorted(staff.points())) == (409, ["43", "50"])
    assert (correct(45), staff.points()) == (200, ["43"])
    assert correct(46, previous=staff.read()["sheet"]["choices"]) == 200
    assert sorted(staff.points()) == ["43", "46"]


@only_logs
def test_repeated_table_adds_no_row_and_does_not_undo_a_newer_correction(staff):
    table = b"student,points,reason\n101,20,Late\n102,30,Late\n"
    grading = staff.upload_class(corrections=table)
    _, bob = grading["sheet"]["choices"]["corrections"]
    assert len(staff.upload_class(corrections=table)["sheet"]["choices"]["corrections"]) == 2
    change(staff.client, grading, "choices", corrections=[LATE | {"points": 25}, bob])
    for _ in range(2):
        staff.upload_class(corrections=table)
        assert staff.points() == ["25", "30"]
    change(staff.client, grading, "choices", corrections=[])
    staff.upload_class(corrections=table)
    assert staff.points() == ["43", "43"]


@only_logs
def test_column_stays_until_an_upload_without_new_work_names_another(staff):
    roster = b"Student,ID,Section,Checkpoint (7),Final (8)\nPoints Possible,,,90,90\n"
    roster += b"Ann,101,A,,\nBob,102,A,,\n"
    staff.upload_class(roster=roster, column="Checkpoint")
    staff.upload_class(roster=roster)
    assert "Checkpoint (7)" in staff.export()
    newer = {"submissions.zip": download(2, baybob=staff.good)}
    assert staff.post(newer, column="8").status_code == 422
    staff.upload(newer)
    staff.upload(newer, column="8")
    assert ("Final (8)" in staff.export(), sorted(staff.points())) == (True, ["43", "50"])


@only_logs
def test_new_roster_may_rename_a_student_and_the_column(staff):
    def export_roster(name, column):
        rows = f'Points Possible,,,90,90\n"{name}, Ann",101,A,,\n"Bay, Bob",102,A,,\n'
        return f"Student,ID,Section,MP2 (5),{column}\n{rows}".encode()

    grading = staff.upload_class(roster=export_roster("Ash", "Project (7)"), column="Project")
    change(
        staff.client,
        grading,
        "choices",
        columns=["Project"],
        corrections=[LATE | {"student": "Ash, Ann (101)"}],
    )
    staff.upload_class(roster=export_roster("Elm", "Store (7)"))
    assert (staff.points(), "Store (7)" in staff.export()) == (["20", "43"], True)
    files = {"new.zip": download(ashann=staff.weak)}
    assert staff.post(files, roster=export_roster("Elm", "Quiz (8)")).status_code == 422


def test_options_stay_until_an_upload_names_others(staff):
    staff.upload_class(attempt="best", edition="2014")
    for fields, attempt in ({}, "best"), ({"attempt": "last"}, "last"):
        settings = staff.upload_class(**fields)["assignment"]
        assert (settings["attempt"], settings["edition"]) == (attempt, "2014")


@programs_at_release
def test_class_without_its_files_needs_all_of_them_once(staff):
    mailed = {"mailed.zip": in_folder("102", staff.good)}
    staff.upload_class()
    change(staff.client, staff.upload(mailed), "choices", corrections=[LATE])
    staff.server.storage.database.write("DELETE FROM class_books")
    files = {"submissions.zip": download(ashann=staff.weak, baybob=staff.weak)}
    skeleton = {"skeleton": SKELETON} if staff.route == "grade-program" else {}
    assert staff.post(files, **skeleton).status_code == 422
    if skeleton:
        assert staff.post(files | mailed).status_code == 422
    staff.upload(files | mailed, **skeleton)
    staff.upload(files)
    assert staff.points() == ["20", "50"]


def test_upload_for_no_class_or_for_another_assignment_changes_nothing(staff):
    before = staff.upload_class()
    files = {"new.zip": download(2, ashann=staff.good, baybob=staff.good)}
    for name, status in ("", 400), ("missing", 404), (before["sets"][0]["page"], 404):
        assert staff.post(files, **{"class": name}).status_code == status
    mp1 = {"singlefailure.log": MP1, "MP1Node.cpp": "", "MP1Node.h": ""}
    assert staff.post({"mp1.zip": download(2, ashann=mp1, baybob=mp1)}).status_code == 422
    [staff.route] = WORK.keys() - {staff.route}
    assert (staff.post(files).status_code, staff.read()) == (422, before)


@programs_at_release
def test_proposal_offers_the_classes_of_the_same_students(staff):
    def propose(files):
        form = {"file": (io.BytesIO(zipped(files)), "new.zip")}
        return [*staff.client.post("/api/grade-proposal", data=form).json["classes"]]

    staff.upload_class()
    assert propose(download(2, ashann=staff.good, baybob=staff.good)) == [staff.id]
    assert propose(in_folder("eve", staff.good) | in_folder("fay", staff.good)) == []


@only_logs
def test_mailed_log_that_may_complete_an_earlier_upload_puts_the_grade_in_doubt(staff):
    staff.upload({"class.zip": in_folder("101", LOGS) | in_folder("102", LOGS)}, roster=ROSTER)
    grading = staff.upload({"102.zip": {"delete.log": DELETE}})
    [changed] = grading["sheet"]["hand_ins"][1]["changes"]
    assert (changed["before"], changed["after"], sorted(staff.points())) == (43, "in doubt", ["43"])


@only_logs
def test_kept_logs_get_the_same_grades_and_doubts(staff):
    works = {
        "ann/dbg.log": DELETE + READ,
        "bob/read/dbg.log": READ.decode().encode("utf-16"),
        "cy/work.rar": b"Rar!\x1a\x07",
        "dee/read.pdf": b"%PDF-1.4",
        "eve_read.log": READ,
    }
    before = staff.upload({"class.zip": works}, rubric="official")["sets"]
    after = staff.upload({"late.zip": in_folder("fay", LOGS)})["sets"]
    kept = [grade for grade in after if "fay" not in grade["path"]]
    assert sorted(kept, key=itemgetter("path")) == sorted(before, key=itemgetter("path"))


@only_programs
def test_unchanged_programs_do_not_run_again_until_the_skeleton_changes(staff):
    def read_logs(grading):
        return [grade["logs"] for grade in grading["sets"]]

    tests = {
        "tests.toml": '[[test]]\nconf = "a"\npoints = 10\ntext = "MAX_NNB: 10\\nCRUD_TEST: READ"'
    }
    first = staff.upload_class(tests=tests)
    again = staff.upload_class(skeleton=SKELETON)
    assert (read_logs(again), again["assignment"]["maxima"]) == (read_logs(first), {"mp2": 100})
    staff.upload({"new.zip": download(ashann=staff.weak)}, skeleton=SKELETON | {"read.b64": ""})
    assert [grade["official"]["total"] for grade in staff.read()["sets"]] == [3, 3]


@only_programs
def test_class_takes_one_upload_at_a_time_and_keeps_a_correction_that_is_made_meanwhile(staff):
    grading = staff.upload_class()
    files = {"new.zip": download(2, baybob=staff.good)}
    job = staff.post(files, wait=0).json["job"]
    assert staff.post(files).status_code == 409
    change(staff.client, grading, "choices", corrections=[LATE, LATE | {"student": "102"}])
    assert staff.server.program_gradings.wait(job, PATIENCE, lambda: True).state == "done"
    assert points_in(staff.client.get(f"/api/grade-program/{job}/canvas.csv").text) == ["20"]
    assert staff.client.get(f"/api/grade-program/{staff.id}-unknown").status_code == 404


def test_guest_may_continue_only_their_own_class(tmp_path):
    with application(Config(instance=tmp_path, token="secret", guests=True)) as client:
        staff = Staff(client, "grade-log")
        files = {"submissions.zip": download(ashann=LOGS, baybob=LOGS)}
        staff.id = staff.post(files, {"Ringscope-Guest": "a" * 32}).json["id"]
        for key, status in ("b" * 32, 401), ("a" * 32, 200):
            assert staff.post(files, {"Ringscope-Guest": key}).status_code == status


@only_logs
def test_student_who_has_left_keeps_the_link(staff):
    ann, _ = staff.upload_class()["sets"]
    roster = b'Student,ID,Section\n"Bay, Bob",102,A\n'
    staff.upload({"new.zip": download(baybob=staff.weak)}, roster=roster)
    [grade] = staff.client.get(f"/api/grade-log/{ann['page']}").json["sets"]
    assert grade["official"]["total"] == 43


@only_logs
def test_corrections_of_students_who_have_left_are_no_problem(staff):
    rows = [LATE | {"student": "Ash, Ann (101)"}, LATE | {"student": "103", "points": "excused"}]
    ann, *_ = change(staff.client, staff.upload_class(), "choices", corrections=rows)["sets"]
    roster = b'Student,ID,Section\n"Bay, Bob",102,A\n'
    for _ in range(2):
        grading = staff.upload({"new.zip": download(baybob=staff.weak)}, roster=roster)
        assert (grading["problems"], staff.points()) == ([], ["43"])
    [grade] = staff.client.get(f"/api/grade-log/{ann['page']}").json["sets"]
    assert grade["official"]["total"] == 20


def read_totals(staff, page):
    answer = staff.client.get(f"/api/grade-log/{page}")
    assert (answer.status_code, answer.json["links"]) == (200, {})
    return [grade["official"] and grade["official"]["total"] for grade in answer.json["sets"]]


def overwrite(staff, grading):
    content = gzip.compress(json.dumps(grading).encode())
    staff.server.storage.database.write("UPDATE log_gradings SET grading = ?", content)


def forget_links(staff):
    """Store the class like release 0.14, which recorded no owners of links."""
    grading = staff.read()
    del grading["links"]
    overwrite(staff, grading)


@only_logs
def test_correction_that_release_0_15_had_offered_is_named_until_staff_enter_it(staff):
    overwrite(staff, staff.upload_class() | {"omitted": [LATE]})
    grading = staff.upload_class()
    assert ("101: 20 (Late)" in str(grading["remarks"]), staff.points()) == (True, ["43", "43"])
    grading = change(staff.client, grading, "choices", corrections=[LATE])
    assert "101: 20 (Late)" not in str(grading["remarks"])


@only_logs
@pytest.mark.parametrize("is_old", [False, True])
@pytest.mark.parametrize("roster", [ROSTER, b"name,id\nashann,a1\nbaybob,b2\nCox Cy,c3\n"])
def test_link_of_a_student_without_work_shows_the_first_submission(staff, roster, is_old):
    row = {"student": "Cox Cy", "points": 0, "reason": "Nothing"}
    grading = change(staff.client, staff.upload_class(roster=roster), "choices", corrections=[row])
    page = grading["sets"][-1]["page"]
    if is_old:
        forget_links(staff)
    grading = staff.upload({"late.zip": download(coxcy=staff.good)})
    assert read_totals(staff, page) == [None]
    grading = change(staff.client, grading, "choices", corrections=[])
    assert read_totals(staff, page) == [50]
    assert page in [grade["page"] for grade in grading["sets"]]


@only_logs
def test_link_of_a_student_without_work_outlives_the_name_and_the_correction(staff):
    row = {"student": "103", "points": 5, "reason": "Oral exam"}
    grading = change(staff.client, staff.upload_class(), "choices", corrections=[row])
    page = grading["sets"][-1]["page"]
    grading = staff.upload_class(roster=ROSTER.replace(b"Cox", b"Elm"))
    assert read_totals(staff, page) == [5]
    change(staff.client, grading, "choices", corrections=[])
    staff.upload_class(roster=ROSTER.replace(b'"Cox, Cy",103', b'"Cox, Cy",104'))
    assert read_totals(staff, page) == [None]
    staff.upload({"late.zip": download(coxcy=staff.good)}, roster=ROSTER)
    assert read_totals(staff, page) == [50]


@only_logs
def test_links_of_a_group_outlive_its_work_and_its_members(staff):
    roster = b"name,id,group\nAnn,1,red\nBob,2,red\nCy,3,blue\n"
    files = in_folder("red", staff.weak) | in_folder("blue", staff.good)
    grading = staff.upload({"class.zip": files}, roster=roster)
    pages = {grade["page"] for grade in grading["sets"]}
    grading = change(staff.client, grading, "choices", corrections=[LATE | {"student": "Ann"}])
    [ann] = [grade["page"] for grade in grading["sets"] if "Ann" in grade["path"]]
    pages |= {grade["page"] for grade in grading["sets"]}
    change(staff.client, grading, "choices", corrections=[])
    assert read_totals(staff, ann) == [43]
    staff.upload({"late.zip": in_folder("1", staff.good)})
    assert read_totals(staff, ann) == [50]
    staff.upload({"class.zip": files}, roster=roster.replace(b"2,red", b"2,blue"))
    assert all(len(read_totals(staff, page)) == 1 for page in pages)


@only_logs
def test_doubt_is_in_the_header_of_a_report_until_a_later_correction_replaces_its_row(staff):
    def list_notes():
        answer = staff.client.get(f"/api/{staff.route}/{staff.id}/canvas.csv")
        return answer.headers.getlist("Ringscope-Note")

    change(staff.client, staff.upload_class(), "choices", corrections=[LATE | {"student": "102"}])
    grading = staff.upload({"new.zip": download(2, baybob=staff.good)})
    hand_in, left_out, problem = list_notes()
    assert (
        hand_in == "Hand-in 2 (new.zip) has changed 1 grade: Bay, Bob (102) from 43 to 50 in MP2."
    )
    assert left_out == "The table has no grade for 1 student: Bay, Bob."
    assert "Bay, Bob" in problem
    newer = LATE | {"student": "Bay, Bob (102)", "points": 45, "work": ["current"]}
    rows = [*grading["sheet"]["choices"]["corrections"], newer]
    grading = change(staff.client, grading, "choices", corrections=rows)
    assert [work["is_replaced"] for work in grading["corrected_work"]] == [True, False]
    assert list_notes() == [hand_in]
