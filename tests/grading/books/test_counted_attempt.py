"""Which attempt counts after several hand-ins: "Attempts" in docs/reference/submissions.md."""

from collections import defaultdict

import pytest
from tests.grading.books.examples import (
    ANN,
    BOB,
    TEAM,
    graded,
    grades_of,
    points_of,
    sheet_of,
    unreadable,
    work_of,
)

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.counted_attempt import order_attempts
from ringscope.grading.books.hand_ins import ChangedGrade, HandIn
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.trees import Student

POINTS = {"good": 90, "bad": 58, "poor": 10, "fine": 90}


def attempts_of(*hand_ins):
    """Return Ann's graded attempts. In a hand-in, `good@2` is the work `good` with the date 2."""
    numbers = defaultdict(tuple)
    for number, words in enumerate(hand_ins, 1):
        for word in words.split():
            numbers[word] += (number,)
    attempts = []
    for word in numbers:
        work, _, date = word.partition("@")
        student = ANN._replace(attempt=date, hand_ins=numbers[word])
        attempts.append((student, graded(word, POINTS[work], work=work)))
    return attempts


def paths_of(grades):
    return " ".join(sorted(grade.path for grade in grades))


@pytest.mark.parametrize(("hand_ins", "current", "undone"), [
    pytest.param(["good", "bad"], "bad", "", id="later hand-in"),
    pytest.param(["good", "bad", ""], "bad", "", id="left out"),
    pytest.param(["good bad"], "bad good", "", id="one hand-in"),
    pytest.param(["good bad", "bad"], "bad good", "", id="part of a hand-in again"),
    pytest.param(["good bad", "poor"], "poor", "", id="new work replaces both"),
    pytest.param(["good", "bad", "good bad"], "bad good", "", id="both passed together"),
    pytest.param(["good@1 bad@2"], "bad@2", "", id="dates in one hand-in"),
    pytest.param(["bad@2", "good@1"], "bad@2", "", id="older download arrives later"),
    pytest.param(["good@1", "bad@2", "good@1"], "bad@2", "", id="older download again"),
    pytest.param(["good@1", "good@2"], "good@2", "", id="same work with a later date"),
    pytest.param(["good@1", "bad@2", "good@3"], "good@3", "", id="return with a date"),
    pytest.param(["bad@1", "good"], "good", "", id="mail after a download"),
    pytest.param(["bad@1", "good", "bad@1"], "good", "", id="same download after a mail"),
    pytest.param(["bad@1", "good", "poor@2"], "poor@2", "", id="new upload after a mail"),
    pytest.param(["bad@1", "good", "bad@2"], "bad@2", "good", id="same work anew after a mail"),
    pytest.param(["good", "bad", "good"], "good", "bad", id="return without a date"),
    pytest.param(["good", "bad", "good", "good"], "good", "bad", id="return, repeated"),
    pytest.param(["good", "bad", "good", "bad"], "bad", "good", id="second return"),
    pytest.param(["good", "bad", "good", "poor"], "poor", "", id="new work after a return"),
    pytest.param(["good@1", "bad@1", "good@1"], "good@1", "bad@1", id="edited download"),
])  # fmt: skip
def test_dates_decide_which_attempt_is_the_last_or_else_the_hand_ins_do(hand_ins, current, undone):
    attempts = attempts_of(*hand_ins)
    for listed in attempts, attempts[::-1]:
        order = order_attempts(listed, "last")
        assert (paths_of(order.current), paths_of(order.undone)) == (current, undone)
        assert len(order.current) + len(order.replaced) == len(attempts)


def test_best_attempt_may_be_in_any_hand_in():
    order = order_attempts(attempts_of("good@1", "bad@2", "poor", "good@1"), "best")
    assert (paths_of(order.current), order.replaced, order.undone) == ("bad@2 good@1 poor", [], [])


def test_dates_of_two_platforms_are_not_compared():
    [first, (student, grade)] = attempts_of("good@2", "bad@1")
    order = order_attempts([first, (student._replace(platform="Gradescope"), grade)], "last")
    assert paths_of(order.current) == "bad@1"


def in_hand_in(number, student=ANN):
    return student._replace(hand_ins=(number,))


def test_hand_in_of_mp2_replaces_no_attempt_at_mp1():
    sheet = sheet_of(
        work_of(in_hand_in(1), 30, "mp1", work="a"), work_of(in_hand_in(2), 60, work="b")
    )
    assert points_of(sheet) == {"mp1": 30, "mp2": 60}


@pytest.mark.parametrize(("number", "points"), [(1, 60), (3, None)])
def test_unreadable_attempt_is_a_doubt_only_if_it_is_the_last(number, points):
    broken = in_hand_in(number), unreadable("ann.rar", work="broken")
    sheet = sheet_of(work_of(in_hand_in(2), 60, work="old"), broken)
    assert list(points_of(sheet).values()) == [points]


def test_member_who_has_left_a_group_keeps_its_work():
    sheet = sheet_of(
        work_of(in_hand_in(1, TEAM), 90, work="a"), work_of(in_hand_in(2), 60, work="b")
    )
    assert (points_of(sheet), points_of(sheet, BOB)) == ({"mp2": 60}, {"mp2": 90})


@pytest.mark.parametrize(("mailed", "teammate"), [(90, None), (58, 58)])
def test_work_that_one_member_has_mailed_may_be_that_of_the_group(mailed, teammate):
    by_mail = Student("ann", "", "", members=ANN.people, hand_ins=(2,))
    sheet = sheet_of(work_of(in_hand_in(1, TEAM), 58, work="a"), work_of(by_mail, mailed, work="b"))
    assert (points_of(sheet), points_of(sheet, BOB)) == ({"mp2": mailed}, {"mp2": teammate})


@pytest.mark.parametrize(("group", "teammate"), [("Team 1", None), ("Team 2", 58)])
def test_group_whose_members_have_their_own_copies_is_known_from_the_roster(group, teammate):
    roster = Roster(
        [Enrolled("Ann", "1", group="Team 1"), Enrolled("Bob", "2", group=group)], "Canvas"
    )
    by_mail = Student("ann", "", "", members=ANN.people, hand_ins=(2,))
    sheet = MarkSheet.of_logs(
        [
            (in_hand_in(1), graded("ann", 58, work="a")),
            (in_hand_in(1, BOB), graded("bob", 58, work="a")),
            (by_mail, graded("mail", 90, work="b")),
        ],
        roster,
    )
    assert (points_of(sheet), points_of(sheet, BOB)) == ({"mp2": 90}, {"mp2": teammate})


def test_hand_in_names_the_students_whose_work_is_older_than_that_in_the_book():
    attempts = attempts_of("good@2", "bad@1", "poor@3")
    hand_ins = MarkSheet.of_logs(attempts, None, hand_ins=list(map(HandIn, (1, 2, 3)))).hand_ins
    assert [hand_in.outdated for hand_in in hand_ins] == [[], ["Ann (1)"], []]


def test_return_to_an_earlier_version_is_in_doubt_unless_both_earn_the_same():
    final = grades_of(sheet_of(*attempts_of("good", "bad", "good")))["mp2"]
    assert final.points is None
    assert "They earn 90 and 58 points" in final.doubt
    assert points_of(sheet_of(*attempts_of("good", "fine", "good"))) == {"mp2": 90}


@pytest.mark.parametrize(("entered_after", "points"), [(1, None), (2, None), (3, 80)])
def test_only_a_correction_from_after_the_return_settles_it(entered_after, points):
    hand_ins = ["good", "bad", "good"]
    rows = [Correction("Ann", 80, "seen")]
    seen = sheet_of(*attempts_of(*hand_ins[:entered_after]))
    corrected = sheet_of(*attempts_of(*hand_ins[:entered_after]), corrections=rows, after=seen)
    sheet = sheet_of(*attempts_of(*hand_ins), corrections=rows, after=corrected)
    assert points_of(sheet) == {"mp2": points}


def test_each_hand_in_reports_the_grades_that_it_has_changed():
    attempts = [*attempts_of("good", "bad", "bad", "good"), work_of(in_hand_in(2, BOB), 10)]
    hand_ins = [HandIn(number, name="class.zip") for number in (1, 2, 3, 4)]
    first, second, third, fourth = MarkSheet.of_logs(attempts, None, hand_ins=hand_ins).hand_ins
    assert first.changes == [ChangedGrade("Ann (1)", "mp2", None, 90)]
    assert second.describe() == (
        "Hand-in 2 (class.zip) has the first work of Bob (2). "
        "It has changed 1 grade: Ann (1) from 90 to 58 in MP2."
    )
    assert third.describe() == "Hand-in 3 (class.zip) has changed no grade."
    assert fourth.changes == [ChangedGrade("Ann (1)", "mp2", 58, "in doubt")]
