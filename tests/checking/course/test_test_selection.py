"""Which of the course's tests grades a scenario."""

import pytest
from tests.simulation.tiny_runs import tiny

from ringscope.checking.course.official import course_test, grading_note

LOSS = "DROP_MSG: 1\nMSG_DROP_PROB: 0.1"


@pytest.mark.parametrize(
    ("settings", "test", "has_note"),
    [
        ("", None, True),
        (LOSS, None, True),
        ("SINGLE_FAILURE: 0", "multifailure", False),
        (f"SINGLE_FAILURE: 0\n{LOSS}", "multifailure", False),
        ("SINGLE_FAILURE: 1", "singlefailure", False),
        ("SINGLE_FAILURE: 1\nDROP_MSG: 0", "singlefailure", False),
        (f"SINGLE_FAILURE: 1\n{LOSS}", "msgdropsinglefailure", False),
        ("CRUD_TEST: UPDATE", "update", False),
        (f"CRUD_TEST: READ\n{LOSS}", "read", False),
        ("SINGLE_FAILURE: 0\nCRUD_TEST: READ", "multifailure", True),
    ],
)
def test_failure_setting_selects_the_test_and_otherwise_the_crud_test(settings, test, has_note):
    scenario = tiny(settings, peers=10, ticks=700)
    assert (course_test(scenario), bool(grading_note(scenario))) == (test, has_note)
