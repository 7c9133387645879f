"""Each upload is a hand-in of its class: the later one counts, and staff can withdraw it."""

import csv
import http.client
import io
import json
import urllib.request
from contextlib import closing
from urllib.parse import urlsplit

import pytest
from tests.server.conftest import application
from tests.server.jobs.test_class_settings import DELETE, LATE, LOGS, ROSTER, change, zipped
from tests.server.jobs.test_continued_classes import (
    Staff,
    download,
    in_folder,
    list_logs,
    only_logs,
    only_programs,
    programs_at_release,
    read_totals,
)
from tests.server.jobs.test_continued_classes import staff as staff
from tests.server.jobs.test_log_gradings import multipart
from tests.server.test_access import GUEST, OTHER, STAFF
from tests.waiting import PATIENCE, wait_until

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

pytestmark = pytest.mark.slow


def folders(**works):
    return {f"{who}/{name}": data for who, work in works.items() for name, data in work.items()}


def list_totals(grading):
    return sorted(row["official"]["total"] for row in grading["sets"] if row["official"])


def list_changes(grading):
    """Return the points before and after each change, for each hand-in that counts."""
    return {
        hand_in["number"]: [(change["before"], change["after"]) for change in hand_in["changes"]]
        for hand_in in grading["sheet"]["hand_ins"]
        if not hand_in["is_withdrawn"]
    }


def read_logs(staff, row):
    """Return the text of each log of `row` that is not empty."""
    logs = [staff.client.get(f"/api/runs/{log}/dbg.log").data for log in list_logs(row)]
    return [log for log in logs if log]


@only_logs
def test_resubmission_has_its_own_checks_and_logs(staff):
    staff.upload({"class.zip": folders(ann=staff.good, carl=staff.weak)})
    grading = staff.upload({"class (1).zip": folders(ann=staff.good, carl=staff.good)})
    ann, carl = grading["sets"]
    assert (carl["official"], carl["missing"]) == (ann["official"], ann["missing"])
    assert DELETE in read_logs(staff, carl)
    table = staff.client.get(f"/api/grade-log/{staff.id}/grades.csv").text
    assert [row["delete.2"] for row in csv.DictReader(table.splitlines())] == ["4", "4"]


@only_logs
@pytest.mark.parametrize("name", ["class.zip", "class (2).zip", "a.zip", "dropped.zip"])
def test_later_work_counts_whatever_its_zip_is_called(staff, name):
    staff.upload({"class.zip": folders(ann=staff.good, bob=staff.good)})
    worse = staff.good | {"delete.log": "131\n"}
    grading = staff.upload({name: folders(ann=staff.good, bob=worse)})
    assert (list_totals(grading), grading["problems"]) == ([43, 50], [])
    assert list_changes(grading) == {1: [(None, 50), (None, 50)], 2: [(50, 43)]}


@only_logs
def test_warning_about_changed_points_stays_if_the_upload_is_repeated(staff):
    staff.upload({"class.zip": folders(ann=staff.good, bob=staff.weak)})
    staff.upload({"late.zip": folders(bob=staff.good, cy=staff.good)})
    warnings = staff.withdraw(2)["warnings"]
    assert "bob from 50 to 43" in warnings[0]
    repeated = staff.upload({"class.zip": folders(ann=staff.good, bob=staff.weak)})
    assert repeated["warnings"] == warnings


@only_logs
def test_groups_stay_when_the_exported_grades_become_the_roster(staff):
    groups = b"name,canvas_user_id,group_name\nAnn Ash,101,Red\nBob Bay,102,Red\n"
    staff.upload({"a.zip": {"red_101_70101_work.zip": zipped(staff.weak)}}, roster=groups)
    staff.upload({"b.zip": {"red_102_70202_work.zip": zipped(staff.good)}}, roster=ROSTER)
    assert (staff.points(), staff.read()["problems"]) == (["50", "50"], [])


@only_logs
def test_removed_partner_is_in_doubt_even_after_the_old_export_is_uploaded_again(staff):
    def export(*names):
        people = "".join(f"  - :name: {name}\n    :sid: {name}1\n" for name in names)
        index = f"submission_50:\n  :submitters:\n{people}"
        return in_folder("submission_50", staff.good) | {"submission_metadata.yml": index}

    assert staff.upload({"old.zip": export("Ann", "Bob")})["problems"] == []
    for files in export("Ann"), export("Ann", "Bob"):
        [problem] = staff.upload({"export.zip": files})["problems"]
        assert problem.startswith("Bob (Bob1)")
        assert "hand-in 2 has the same submission without this student" in problem


@only_logs
def test_repeated_upload_adds_no_hand_in(staff):
    assert [staff.upload_class()["hand_in"] for _ in range(2)] == [1, 0]
    assert list(list_changes(staff.read())) == [1]


@only_logs
def test_return_to_earlier_work_is_in_doubt_until_staff_withdraw_a_hand_in(staff):
    for work in staff.weak, staff.good, staff.weak:
        files = in_folder("101", staff.weak) | in_folder("102", work)
        grading = staff.upload({"class.zip": files}, roster=ROSTER)
    assert (staff.points(), list_changes(grading)[3]) == (["43"], [(50, "in doubt")])
    assert (staff.withdraw(3)["problems"], staff.points()) == ([], ["43", "50"])


def test_withdrawal_brings_back_the_earlier_grades_and_logs_under_the_same_links(staff):
    first = staff.upload_class()
    ann, bob = first["sets"]
    logs = read_logs(staff, bob)
    second = staff.upload({"new.zip": download(2, baybob=staff.good, coxcy=staff.good)})
    [cy] = [row for row in second["sets"] if row["page"] not in (ann["page"], bob["page"])]
    assert list_changes(second)[2] == [(43, 50), (None, 50)]

    grading = staff.withdraw(2)
    assert (staff.points(), list_changes(grading)) == (["43", "43"], list_changes(first))
    assert [read_totals(staff, row["page"]) for row in (ann, bob, cy)] == [[43], [43], [None]]
    assert grading["sets"][1] | {"logs": []} == bob | {"logs": []}
    assert (grading["sets"][0], read_logs(staff, grading["sets"][1])) == (ann, logs)
    assert staff.client.get(f"/api/runs/{list_logs(cy)[0]}").status_code == 404
    assert "Bay, Bob (102) from 50 to 43" in grading["warnings"][0]

    again = staff.upload({"new.zip": download(2, baybob=staff.good, coxcy=staff.good)})
    assert (again["hand_in"], again["problems"], read_totals(staff, cy["page"])) == (3, [], [50])


@only_logs
def test_withdrawal_of_an_earlier_hand_in_keeps_the_later_ones(staff):
    staff.upload({"a.zip": folders(ann=staff.weak, bob=staff.weak)})
    staff.upload({"b.zip": folders(bob=staff.good, cy=staff.good)})
    grading = staff.withdraw(1)
    assert [row["path"] for row in grading["sets"]] == ["bob", "cy"]
    assert list_changes(grading) == {2: [(None, 50), (None, 50)]}


@only_logs
def test_correction_stays_with_its_work_through_a_withdrawal(staff):
    change(staff.client, staff.upload_class(), "choices", corrections=[LATE])
    grading = staff.upload({"new.zip": folders(**{"101": staff.good, "102": staff.good})})
    rows = [*grading["sheet"]["choices"]["corrections"], LATE | {"student": "102", "points": 49}]
    change(staff.client, grading, "choices", corrections=rows, uploads=1)
    assert staff.points() == ["49"]
    grading = staff.withdraw(2)
    assert [work["is_unconfirmed"] for work in grading["corrected_work"]] == [False, True]
    assert staff.points() == ["20"]


@only_logs
def test_only_hand_in_cannot_be_withdrawn(staff):
    before = staff.upload_class()
    answer = staff.client.post(f"/api/grade-log/{staff.id}/withdraw", json={"hand_in": 1})
    assert (answer.status_code, "only one" in answer.text, staff.read()) == (422, True, before)


@only_logs
def test_withdrawal_needs_a_class_and_one_of_its_hand_ins(staff):
    single = staff.client.post("/api/grade-log", data={"log": (io.BytesIO(DELETE), "delete.log")})
    staff.upload_class()
    before = staff.upload({"new.zip": download(2, baybob=staff.good)})
    for grading, number, status in [
        (staff.id, 3, 422),
        (staff.id, 0, 400),
        (staff.id, "two", 400),
        (single.json["id"], 1, 422),
        (before["sets"][0]["page"], 2, 404),
        ("missing", 2, 404),
    ]:
        answer = staff.client.post(f"/api/grade-log/{grading}/withdraw", json={"hand_in": number})
        assert answer.status_code == status, answer.text
    assert staff.read() == before
    # A client may repeat a request whose response was lost.
    assert staff.withdraw(2)["sets"] == staff.withdraw(2)["sets"]


@programs_at_release
def test_restarted_server_without_space_can_withdraw(staff, tmp_path):
    staff.upload_class()
    staff.upload({"new.zip": download(2, baybob=staff.good)})
    staff.server.close()
    limits = ServerLimits(grades_programs=True, program_isolation=False, class_capacity=1)
    with application(Config(tmp_path, limits=limits)) as staff.client:
        staff.withdraw(2)
        assert staff.points() == ["43", "43"]


@pytest.mark.release
@only_programs
def test_server_that_runs_no_programs_explains_why_it_cannot_withdraw(staff, tmp_path):
    staff.upload_class()
    staff.server.close()
    with application(Config(tmp_path)) as client:
        answer = client.post(f"/api/grade-log/{staff.id}/withdraw", json={"hand_in": 1})
    assert (answer.status_code, "--grade-programs" in answer.text) == (409, True)


@only_programs
def test_cancelled_upload_of_programs_changes_nothing(staff):
    before = staff.upload_class()
    job = staff.post({"new.zip": download(2, baybob=staff.good)}, wait=0).json["job"]
    staff.client.delete(f"/api/grade-program/{job}")
    assert staff.client.get(f"/api/grade-program/{job}").json["state"] == "cancelled"
    assert staff.read() == before


@pytest.mark.parametrize(
    ("owner", "statuses"), [(GUEST, [401, 401, 200, 200]), (STAFF, [401, 401, 401, 200])]
)
def test_only_the_owner_of_a_class_and_staff_may_withdraw(tmp_path, owner, statuses):
    with application(Config(tmp_path, token="secret", guests=True)) as client:
        staff = Staff(client, "grade-log")
        staff.id = staff.post({"a.zip": download(ashann=LOGS, baybob=LOGS)}, owner).json["id"]
        staff.post({"b.zip": download(coxcy=LOGS)}, owner)
        path = f"/api/grade-log/{staff.id}/withdraw"
        answers = [
            client.post(path, json={"hand_in": 2}, headers=who) for who in ({}, OTHER, GUEST, STAFF)
        ]
    assert [answer.status_code for answer in answers] == statuses


def test_upload_whose_connection_closes_changes_nothing(server):
    def encode(files, **fields):
        body, kind = multipart(("class.zip", zipped(files)), **fields)
        return body, {"Content-Type": kind}

    def fetch(path, *arguments):
        request = urllib.request.Request(f"{server.url}/api/{path}", *arguments)
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return json.load(answer)

    def is_grading():
        return any((server.instance / "ringscope.uploads").iterdir())

    before = fetch("grade-log", *encode(folders(ann=LOGS, bob=LOGS)))
    late = {f"late{number}": LOGS for number in range(8)}
    with closing(http.client.HTTPConnection(urlsplit(server.url).netloc)) as connection:
        connection.request("POST", f"/api/grade-log?class={before['id']}", *encode(folders(**late)))
        wait_until(is_grading, "the grading begins")
    wait_until(lambda: not is_grading(), "the grading ends")
    # If the closed upload were still being stored, this one would fail, or be the third hand-in.
    after = fetch(f"grade-log?class={before['id']}", *encode(folders(bob=LOGS, cy=LOGS)))
    assert (after["hand_in"], len(after["sets"])) == (2, 3)
