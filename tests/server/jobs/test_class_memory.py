"""A later upload of a class knows what each correction is for, and what was exported."""

import pytest
from tests.server.jobs.test_class_settings import (
    DELETE,
    LATE,
    LOGS,
    ROSTER,
    canvas,
    change,
    points_in,
    post,
)

pytestmark = pytest.mark.slow
BETTER = LOGS | {"delete.log": DELETE}
HEADER = b"student,assignment,points,reason\n"


def upload(client, *works, **tables):
    return post(client, "grade-log", log=canvas(*works), **({"roster": ROSTER} | tables)).json


def export(client, grading):
    return points_in(client.get(f"/api/grade-log/{grading['id']}/canvas.csv").text)


def list_doubts(grading):
    return [work["is_unconfirmed"] for work in grading["corrected_work"]]


def test_late_work_puts_a_zero_in_doubt_until_staff_delete_it(client):
    zero = {"student": "103", "points": 0, "reason": "No submission"}
    first = change(client, upload(client, LOGS, LOGS), "choices", corrections=[zero])
    assert export(client, first) == ["43", "43", "0"]
    for _ in range(2):
        again = change(client, upload(client, LOGS, LOGS, BETTER), "omitted", decision="apply")
        assert (list_doubts(again), len(again["problems"])) == ([True], 1)
        assert export(client, again) == ["43", "43"]
    assert export(client, change(client, again, "choices", corrections=[])) == ["43", "43", "50"]


def test_confirmed_correction_stays_confirmed_in_later_uploads(client):
    table = HEADER + b"101,,20,Late\n"
    upload(client, LOGS, LOGS, corrections=table)
    assert list_doubts(upload(client, LOGS, BETTER, corrections=table)) == [False]
    again = upload(client, BETTER, LOGS, corrections=table)
    assert list_doubts(change(client, again, "choices", corrections=[LATE])) == [True]
    again = change(client, again, "choices", corrections=[LATE | {"work": ["current"]}])
    assert (again["problems"], export(client, again)) == ([], ["20", "43"])
    assert export(client, upload(client, BETTER, LOGS, corrections=table)) == ["20", "43"]


def test_correction_on_an_earlier_upload_is_for_the_work_of_that_upload(client):
    first = upload(client, LOGS, LOGS)
    second = upload(client, BETTER, LOGS)
    change(client, first, "choices", corrections=[LATE | {"work": ["current"]}])
    assert list_doubts(change(client, second, "omitted", decision="apply")) == [True]


@pytest.mark.parametrize(("work", "doubts"), [(LOGS, [False]), (BETTER, [True])])
def test_saved_table_names_the_work_even_if_its_class_is_deleted(client, work, doubts):
    first = change(client, upload(client, LOGS, LOGS), "choices", corrections=[LATE])
    [digest] = first["corrected_work"][0]["digests"]
    client.delete(f"/api/grade-log/{first['id']}")
    table = HEADER + f"101,mp2,20 of 90 for {digest},Late\n".encode()
    assert list_doubts(upload(client, work, LOGS, corrections=table)) == doubts


def test_grade_that_was_changed_in_canvas_is_left_out_until_ours_changes(client):
    def export_roster(ann, bob):
        rows = f'"Ash, Ann",101,A,{ann}\n"Bay, Bob",102,A,{bob}\n'
        return f"Student,ID,Section,MP2 (5)\nPoints Possible,,,90\n{rows}".encode()

    upload(client, LOGS, LOGS, roster=export_roster("", ""))
    for _ in range(2):
        again = upload(client, LOGS, BETTER, roster=export_roster(70, 43))
        [kept] = again["exports"][0]["kept"]
        assert (kept["before"], kept["after"], export(client, again)) == ("70", "43", ["50"])
    assert export(client, change(client, again, "choices", corrections=[LATE])) == ["20", "50"]
