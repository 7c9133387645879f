"""Which attempt counts: the rules under "Attempts" in docs/reference/submissions.md."""

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import ANN, UNREADABLE, check_of, graded, unreadable

from ringscope.checking.course.report import Section
from ringscope.grading.books.counted_attempt import OtherAttempt
from ringscope.grading.books.person_mark import CountedWork, PersonMark
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.logs.evidence import IDENTICAL_LOGS
from ringscope.grading.submissions.work_digest import NO_WORK

FIRST = ANN._replace(attempt="1")
SECOND = ANN._replace(attempt="2")


def mark_of(*attempts, rule="last"):
    return PersonMark.of(ANN.people[0], attempts, rule)


def test_last_attempt_counts_if_the_platform_shows_the_order():
    mark = mark_of((SECOND, graded("new", 40)), (FIRST, graded("old", 70)))
    work = mark.counted["mp2"]
    assert mark.points == {"mp2": 40}
    assert (work.path, work.max, work.doubt) == ("new", 90, "")
    assert (work.submissions, work.is_last) == (2, True)
    assert mark.paths == ["new", "old"]


def test_best_attempt_counts_on_every_platform_if_staff_choose_so():
    mark = mark_of((FIRST, graded("old", 70)), (SECOND, graded("new", 40)), rule="best")
    work = mark.counted["mp2"]
    assert mark.points == {"mp2": 70}
    assert (work.path, work.submissions, work.is_last, work.other) == ("old", 2, False, None)


@pytest.mark.parametrize(("better", "worse"), [
    pytest.param(ANN, ANN, id="no order"),
    pytest.param(ANN, SECOND, id="only one is numbered"),
    pytest.param(FIRST, FIRST, id="the same number"),
    pytest.param(FIRST, SECOND._replace(platform="Gradescope"), id="two platforms"),
    pytest.param(FIRST, SECOND._replace(task="other"), id="two tasks"),
])  # fmt: skip
def test_best_attempt_counts_if_the_order_is_unknown(better, worse):
    mark = mark_of((better, graded("a", 70)), (worse, graded("b", 40)))
    assert mark.points == {"mp2": 70}
    assert not mark.counted["mp2"].is_last
    assert mark.counted["mp2"].other == OtherAttempt("b", 40, is_earlier=False)


def test_best_of_the_remaining_attempts_counts():
    mark = mark_of(
        (FIRST, graded("old", 90)), (SECOND, graded("new", 40)), (ANN, graded("mail", 50))
    )
    work = mark.counted["mp2"]
    assert (work.path, work.submissions, work.is_last) == ("mail", 3, False)
    assert work.other == OtherAttempt("old", 90, is_earlier=True)


@pytest.mark.parametrize("task", ["", "hand-in"])
def test_attempt_for_mp2_does_not_replace_one_for_mp1(task):
    mark = mark_of(
        (FIRST._replace(task=task), graded("a", 70, "mp1")),
        (SECOND._replace(task=task), graded("b", 40)),
    )
    assert mark.points == {"mp1": 70, "mp2": 40}


def test_replaced_attempt_belongs_only_to_its_own_assignment():
    mark = mark_of(
        (FIRST, graded("old", 70)), (SECOND, graded("new", 40)), (ANN, graded("a", 9, "mp1"))
    )
    assert (mark.counted["mp1"].submissions, mark.counted["mp1"].other) == (1, None)


@pytest.mark.parametrize(("task", "points"), [("hand-in", {}), ("", {"mp2": 70})])
def test_unreadable_attempt_replaces_an_earlier_one_of_the_same_task(task, points):
    mark = mark_of(
        (FIRST._replace(task=task), graded("old", 70)),
        (SECOND._replace(task=task), unreadable("new.zip")),
    )
    assert mark.points == points
    assert mark.counted[""].doubt == UNREADABLE
    assert mark.counted[""].submissions == (2 if task else 1)


def test_later_attempt_of_the_same_task_replaces_an_unreadable_one():
    mark = mark_of(
        (FIRST._replace(task="hand-in"), unreadable("old.zip")),
        (SECOND._replace(task="hand-in"), graded("new", 40)),
    )
    assert (list(mark.counted), mark.is_certain) == (["mp2"], True)
    assert mark.counted["mp2"].submissions == 2


@pytest.mark.parametrize(("earlier", "other"), [
    (39, None), (40, None), (41, OtherAttempt("old", 41, True)),
    (95, OtherAttempt("old", 90, True)),
])  # fmt: skip
def test_earlier_attempt_is_noted_only_if_it_would_earn_more(earlier, other):
    mark = mark_of((FIRST, graded("old", earlier)), (SECOND, graded("new", 40)))
    assert mark.counted["mp2"].other == other


@pytest.mark.parametrize(("earlier", "is_in_doubt"), [(0, False), (1, True)])
def test_last_attempt_that_does_not_build_is_in_doubt_if_an_earlier_one_earns_points(
    earlier, is_in_doubt
):
    mark = mark_of((FIRST, graded("old", earlier)), (SECOND, graded("new", 0, problem="no build")))
    assert bool(mark.counted["mp2"].doubt) == is_in_doubt


def test_attempt_that_does_not_build_is_no_doubt_if_the_order_is_unknown():
    mark = mark_of((ANN, graded("a", 3, problem="no build")), (ANN, graded("b", 0)))
    assert mark.counted["mp2"].doubt == ""


def test_unreadable_last_attempt_keeps_its_own_reason_for_doubt():
    mark = mark_of((FIRST, graded("old", 70)), (SECOND, unreadable("new.zip", "mp2")))
    assert (mark.points, mark.counted["mp2"].doubt) == ({}, UNREADABLE)


def test_unreadable_attempt_beside_a_graded_one_is_named_in_the_doubt():
    mark = mark_of((ANN, unreadable("z.zip", "mp2")), (ANN, graded("a", 0, problem="no build")))
    work = mark.counted["mp2"]
    assert (work.path, work.doubt, work.other) == ("a", f"z.zip: {UNREADABLE}", None)
    assert not mark.is_certain


def test_doubt_of_two_unreadable_attempts_is_about_the_one_that_counts():
    mark = mark_of((ANN, unreadable("a.zip")), (ANN, unreadable("b.zip")))
    assert (mark.counted[""].path, mark.counted[""].doubt) == ("b.zip", UNREADABLE)


def test_of_two_attempts_with_equal_points_the_one_that_passes_counts():
    failed = graded("z", 90, verdict=check_of(0))
    assert mark_of((ANN, graded("a", 90)), (ANN, failed)).counted["mp2"].path == "a"


@pytest.mark.parametrize(("total", "points"), [(89, 89), (90, 90), (91, 90)])
def test_submission_never_gets_more_than_full_marks(total, points):
    grade = replace(graded("a", 0), official=Section(total, 90, ()))
    assert mark_of((ANN, grade)).points == {"mp2": points}


def test_work_that_fits_no_assignment_earns_nothing():
    mark = mark_of((ANN, graded("essay", 0, None)))
    assert (mark.points, mark.has_other, mark.is_certain) == ({}, True, True)
    assert not mark_of((ANN, graded("a", 0)), (ANN, unreadable("b.zip"))).has_other


@pytest.mark.parametrize(("late_points", "is_late"), [(39, False), (41, True)])
def test_mark_is_late_only_if_the_counted_attempt_is(late_points, is_late):
    late = ANN._replace(is_late=True), graded("late", late_points)
    assert mark_of((ANN, graded("in time", 40)), late).counted["mp2"].is_late == is_late


def test_only_own_work_that_was_not_used_is_listed_as_unused():
    files = [
        FileUse("MP2Node.cpp", True, "solution", is_own_work=True),
        FileUse("Log.h", False, "replaced", is_own_work=True),
        FileUse("report.pdf", False, "no source"),
    ]
    assert mark_of((ANN, graded("a", 40, files=files))).counted["mp2"].unused == ["Log.h"]


@pytest.mark.parametrize(("note", "expected"), [(f"{IDENTICAL_LOGS} a", True), ("Other.", False)])
def test_identical_logs_of_two_scenarios_are_marked(note, expected):
    assert mark_of((ANN, graded("a", 40, notes=[note]))).has_identical_logs == expected


def digest_of(*grades):
    return mark_of(*[(ANN, grade) for grade in grades]).compute_digest("mp2")


def test_digest_covers_all_work_that_may_count_for_the_assignment():
    store = graded("a", 40, work="store")
    assert digest_of(store, graded("b", 30, work="second store")) != digest_of(store)
    assert digest_of(store, unreadable("b.zip", work="archive")) != digest_of(store)
    assert digest_of(store, graded("b", 30, "mp1", work="membership")) == digest_of(store)
    assert digest_of(store, graded("b", 0, None, work="essay")) == digest_of(store)
    assert digest_of(graded("b", 0, None, work="essay")) not in ("", NO_WORK)


def test_digest_tells_missing_work_from_work_of_unknown_content():
    assert digest_of() == NO_WORK
    assert digest_of(graded("a", 40)) == ""
    assert PersonMark("Ann", "1", "", {"mp2": 40}).compute_digest("mp2") == ""
    assert PersonMark("Ann", "1", "", has_other=True).compute_digest("mp2") == ""


def test_person_is_recognised_by_id_name_and_folder():
    assert PersonMark("Ann", "1", "", folders=["class/al", "Ann"]).names == ["1", "Ann", "al"]
    assert PersonMark("Ann", "", "").names == ["Ann"]


def test_digest_is_unknown_for_a_mark_of_release_0_13():
    mark = PersonMark("Ann", "1", "", {"mp2": 40}, counted={"mp2": CountedWork("a")})
    assert mark.compute_digest("mp2") == ""


def test_unreadable_attempt_is_not_noted_as_an_attempt_with_other_points():
    mark = mark_of((ANN, graded("a", 40)), (ANN, unreadable("b.zip", "mp2")))
    assert mark.counted["mp2"].other is None


def test_only_attempt_has_replaced_nothing():
    work = mark_of((FIRST, graded("a", 40))).counted["mp2"]
    assert (work.submissions, work.is_last) == (1, False)
