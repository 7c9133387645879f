"""Warnings if a grading of programs or logs lacks something that a book of its class has."""

from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import roster_of, sheet_of, work_of
from tests.grading.books.plan.examples import (
    ANN,
    BOB,
    MP1,
    MP2,
    command_of,
    save_book,
    with_corrections,
    write_table,
)

from ringscope.grading.books.book_comparison import BookComparison, join_options
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.log_books import LogBooks, describe_omitted, describe_unbound
from ringscope.grading.books.stored_book import StoredBook

pytestmark = pytest.mark.usefixtures("in_course")

OLD_WORK = sheet_of(work_of(ANN, 60, work="old"), work_of(BOB, 60))
BETTER_WORK = sheet_of(work_of(ANN, 70, work="new"), work_of(BOB, 60))
CORRECTED = with_corrections(MP2, Correction("ann", 70, "seen", "mp2", 90))
WITH_ROSTER = replace(MP2, roster=roster_of(ANN, BOB))


def list_warnings(book, others, sheet, **typed):
    return list(BookComparison(book, others, sheet).list_warnings(command_of(**typed), typed))


def log_books(table=None):
    return LogBooks([Path("class.zip")], table)


def test_options_are_named_as_in_the_shell():
    assert join_options(["seconds", "staff_mp1"]) == "--time and --staff-mp1"


def test_more_points_for_new_work_are_routine_in_the_same_book():
    other = save_book("older-grades", MP2)
    comparison = BookComparison(save_book("class-grades", OLD_WORK), [other], BETTER_WORK)
    assert list(comparison.describe_changes()) == []
    assert len(comparison.describe_improvements()) == 1


def test_no_change_is_routine_for_a_new_book():
    other = save_book("older-grades", OLD_WORK)
    for book in None, StoredBook(Path("class-grades")):
        comparison = BookComparison(book, [other], BETTER_WORK)
        [warning] = comparison.describe_changes()
        assert "older-grades: ann from 60 to 70" in warning
        assert comparison.describe_improvements() == []


def test_changed_maximum_is_a_warning_only_for_a_graded_assignment():
    book = save_book("class-grades", MP2)
    assert list_warnings(book, [], MP2) == []
    assert list_warnings(book, [], replace(MP1, maxima={"mp1": 80})) == []
    for points in 80, 120:
        [warning] = list_warnings(book, [], replace(MP2, maxima={"mp2": points}))
        assert f"MP2 has changed from 90 to {points}" in warning


def test_option_of_another_book_is_missed_unless_staff_or_this_book_decide_it():
    options = {"count": "best", "attempt": "best", "runs": 5, "kind": "mp2"}
    other = save_book("older-grades", MP2, corrections=Path("fixes.csv"), **options)
    [warning] = list_warnings(None, [other], MP2)
    assert "leaves out --attempt and --count, with which older-grades" in warning
    book = save_book("class-grades", MP2, attempt="last")
    assert list_warnings(book, [other], MP2, count="median") == []
    assert list_warnings(None, [other], MP1) == []


def test_deleted_correction_is_a_warning():
    book = save_book("class-grades", CORRECTED)
    assert list_warnings(book, [], CORRECTED) == []
    [warning] = list_warnings(book, [], MP2)
    assert "were for ann (70)" in warning


def test_logs_get_the_rows_of_the_table_and_the_memory_of_a_book():
    book = save_book("class-grades", MP2, "ann,,70,seen")
    sheet = log_books(write_table("bob,,10,late")).complete(MP2)
    assert [row.student for row in sheet.choices.corrections] == ["bob"]
    assert sheet.memory.seen == book.memory.seen != {}
    [warning] = log_books().list_warnings(sheet)
    assert "class-grades has corrections" in warning
    assert list(log_books().list_warnings(CORRECTED)) == []


@pytest.mark.parametrize(("table", "is_export", "sheet", "has_receipt"), [
    (Path("fixes.csv"), False, MP2, True), (None, True, WITH_ROSTER, True),
    (None, False, WITH_ROSTER, False), (None, True, MP2, False),
])  # fmt: skip
def test_logs_leave_a_receipt_of_a_table_or_an_export(table, is_export, sheet, has_receipt):
    log_books(table).save_receipt(sheet, is_export=is_export)
    assert Path(".ringscope-grading").exists() == has_receipt


def test_only_a_table_changes_the_corrections_in_the_receipt_of_logs():
    table = Path("fixes.csv")
    log_books(table).save_receipt(MP2, is_export=False)
    log_books(table).save_receipt(CORRECTED, is_export=False)
    log_books().save_receipt(WITH_ROSTER, is_export=True)
    [warning] = log_books().list_warnings(MP2)
    assert "They were for ann (70)" in warning


def test_student_with_two_omitted_corrections_is_named_once():
    rows = [Correction(name, 1, "seen") for name in ("ann", "bob", "ann")]
    assert describe_omitted(StoredBook(Path("grades")), rows).endswith("for ann and bob.")


def test_correction_without_an_assignment_is_a_warning_unless_the_student_has_dropped():
    clear = Correction("ann", 70, "seen", "mp2"), Correction("bob", "dropped", "left")
    assert list(describe_unbound(with_corrections(MP2, *clear))) == []
    unclear = Correction("cy", 70, "seen"), Correction("dee", "excused", "ill")
    [warning] = describe_unbound(with_corrections(MP2, *clear, *unclear))
    assert "for cy and dee name no assignment" in warning
