"""A class knows what each correction is for, and which grades on the platform are its own."""

import pytest
from tests.server.jobs.test_class_settings import (
    DELETE,
    LATE,
    LOGS,
    ROSTER,
    canvas,
    change,
    export,
    post,
)

pytestmark = pytest.mark.slow
BETTER = LOGS | {"delete.log": DELETE}
HEADER = b"student,assignment,points,reason\n"


def upload(client, *works, into=None, **tables):
    """Begin a class, or continue the class `into`."""
    path = f"grade-log?class={into['id']}" if into else "grade-log"
    return post(client, path, log=canvas(*works), **({"roster": ROSTER} | tables)).json


def list_doubts(grading):
    return [work["is_unconfirmed"] for work in grading["corrected_work"]]


def export_roster(ann, bob):
    rows = f'"Ash, Ann",101,A,{ann}\n"Bay, Bob",102,A,{bob}\n'
    return f"Student,ID,Section,MP2 (5)\nPoints Possible,,,90\n{rows}".encode()


def list_withheld(grading):
    return [(kept["before"], kept["after"]) for kept in grading["exports"][0]["kept"]]


def test_late_work_puts_a_zero_in_doubt_until_staff_delete_it(client):
    zero = {"student": "103", "points": 0, "reason": "No submission"}
    first = change(client, upload(client, LOGS, LOGS), "choices", corrections=[zero])
    assert export(client, first) == ["43", "43", "0"]
    for _ in range(2):
        again = upload(client, LOGS, LOGS, BETTER, into=first)
        assert (list_doubts(again), len(again["problems"])) == ([True], 1)
        assert export(client, again) == ["43", "43"]
    assert export(client, change(client, again, "choices", corrections=[])) == ["43", "43", "50"]


def test_confirmed_correction_stays_confirmed_in_later_uploads(client):
    table = HEADER + b"101,,20,Late\n"
    first = upload(client, LOGS, LOGS, corrections=table)
    assert list_doubts(upload(client, LOGS, BETTER, into=first, corrections=table)) == [False]
    again = upload(client, BETTER, BETTER, into=first, corrections=table)
    assert list_doubts(change(client, again, "choices", corrections=[LATE])) == [True]
    again = change(client, again, "choices", corrections=[LATE | {"work": ["current"]}])
    assert (again["problems"], export(client, again)) == ([], ["20", "50"])
    again = upload(client, BETTER, BETTER, into=first, corrections=table)
    assert export(client, again) == ["20", "50"]


@pytest.mark.parametrize(("work", "doubts"), [(LOGS, [False]), (BETTER, [True])])
def test_saved_table_names_the_work_even_if_its_class_is_deleted(client, work, doubts):
    first = change(client, upload(client, LOGS, LOGS), "choices", corrections=[LATE])
    [digest] = first["corrected_work"][0]["digests"]
    client.delete(f"/api/grade-log/{first['id']}")
    table = HEADER + f"101,mp2,20 of 90 for {digest},Late\n".encode()
    assert list_doubts(upload(client, work, LOGS, corrections=table)) == doubts


def test_grade_that_was_changed_in_canvas_is_left_out_until_staff_correct_it(client):
    first = upload(client, LOGS, LOGS, roster=export_roster("", ""))
    for _ in range(2):
        again = upload(client, LOGS, BETTER, into=first, roster=export_roster(70, 43))
        assert (list_withheld(again), export(client, again)) == ([("70", "43")], ["50"])
    assert export(client, change(client, again, "choices", corrections=[LATE])) == ["20", "50"]


def test_consent_to_replace_grades_holds_only_for_the_grades_that_staff_have_seen(client):
    first = upload(client, LOGS, LOGS, roster=export_roster(70, 43))
    table = client.get(f"/api/grade-log/{first['id']}/canvas.csv")
    assert (list_withheld(first), export(client, first)) == ([("70", "43")], [])
    assert "Ash, Ann" in str(table.headers.getlist("Ringscope-Note"))

    agreed = change(client, first, "choices", replaces_grades=True)
    assert (list_withheld(agreed), export(client, agreed)) == ([], ["43"])
    # The page sends the choices back with each change.
    assert export(client, change(client, first, "choices", **agreed["sheet"]["choices"])) == ["43"]
    again = upload(client, LOGS, LOGS, into=first, roster=export_roster(70, 80))
    assert (list_withheld(again), export(client, again)) == ([("80", "43")], ["43"])


def test_table_takes_back_the_grade_of_a_withdrawn_hand_in(client):
    first = upload(client, LOGS, LOGS, roster=export_roster(43, 43))
    again = upload(client, LOGS, BETTER, into=first, roster=export_roster(43, 43))
    assert export(client, again) == ["50"]
    assert export(client, change(client, first, "withdraw", hand_in=2)) == ["43"]
