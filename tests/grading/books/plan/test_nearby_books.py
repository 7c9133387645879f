"""Further cases of how books, receipts and corrections of a term are found."""

import os
from pathlib import Path

import pytest
from tests.grading.books.examples import DEE, sheet_of, work_of
from tests.grading.books.plan.examples import (
    ANN,
    BOB,
    BOTH,
    CY,
    MP1,
    MP2,
    save_book,
    with_corrections,
    write,
    write_table,
)

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.nearby_books import NearbyBooks, check_same_assignment, preview_class
from ringscope.grading.books.stored_book import RECORD_FILE
from ringscope.grading.submissions.programs.submission import FoundClass, Submission
from ringscope.support.intake.files import DiskFile, IntakeError

pytestmark = pytest.mark.usefixtures("in_course")

UNKNOWN = preview_class(FoundClass([Submission("ann", Path("ann"), ANN, {})]), [])
FOR_MP1 = Correction("ann", 70, "late", "mp1", 90)
FOR_MP2 = Correction("ann", 70, "late", "mp2", 90)


def nearby():
    return NearbyBooks([Path("class.zip")])


def list_others(sheet):
    return [book.folder.name for book in nearby().list_others(None, sheet)]


def list_receipts():
    return sorted(path.name for path in Path(".ringscope-grading").iterdir())


def test_ungraded_class_is_for_the_chosen_assignment_or_that_of_most_files():
    file = DiskFile(write("source"))
    names = {ANN: "MP2Node.cpp", BOB: "notes.txt", CY: "notes.txt"}
    found = FoundClass([Submission(who.name, Path(), who, {names[who]: file}) for who in names])
    assert preview_class(found, []).assignments == ["mp2"]
    assert preview_class(found, ["mp1"]).assignments == ["mp1"]


@pytest.mark.parametrize(("source", "kind"), [("def read(self): ...", "mp2"), ("pass", "mp1")])
def test_ungraded_node_is_a_store_if_it_can_read(source, kind):
    files = {"node.py": DiskFile(write("node.py", source))}
    found = FoundClass([Submission("ann", Path(), ANN, files, is_node=True)])
    assert preview_class(found, []).assignments == [kind]


def test_class_of_an_unknown_assignment_fits_any_book_and_gets_all_of_its_rows():
    book = save_book("class-grades", MP2, "ann,mp2,70,seen")
    check_same_assignment(book, UNKNOWN)
    assert [row.points for row in nearby().collect_corrections(book, None, UNKNOWN)] == [70]


def test_books_that_are_named_after_an_input_are_listed_shortest_first():
    names = [".late-grades", "class-grades", "class-mp2-grades", "class-new-2-grades",
             "class-mp1-mp2-grades"]  # fmt: skip
    for name in *reversed(names), "class-2-grades", "my-class-grades":
        Path(name).mkdir()
    named = NearbyBooks([Path("class.zip"), Path(".late")]).named
    assert [book.folder.name for book in named] == names


def test_new_book_gets_a_number_if_the_other_names_are_taken():
    save_book("class-grades", MP1)
    save_book("class-mp2-grades", sheet_of(work_of(CY, 60)))
    assert nearby().choose(MP2).folder == Path("class-mp2-2-grades")


def test_each_graded_book_is_listed_once_and_those_of_the_assignment_come_first():
    save_book("class-grades", MP1)
    save_book("term/older", MP2)
    save_book("term/too/deep", MP2)
    Path("class-new-grades").mkdir()
    assert list_others(MP2) == ["older", "class-grades"]


def test_only_books_that_are_not_beside_the_download_are_noted_there():
    nearby().save_location(save_book("class-grades", MP2))
    assert not Path(".ringscope-grading").exists()
    nearby().save_location(save_book("../far/first", MP2))
    nearby().save_location(save_book("../far/second", MP2))
    assert list_others(MP2) == ["class-grades", "first", "second"]


def test_each_set_of_assignments_has_one_receipt():
    for sheet in MP1, BOTH, MP2, MP2:
        nearby().save_receipt(sheet, has_table=False)
    assert list_receipts() == ["mp1-1", "mp1-mp2-1", "mp2-1"]


def test_newest_book_knows_what_the_platform_has():
    ann = ANN._replace(id="1", platform="Canvas")
    newer = save_book("a-grades", sheet_of(work_of(ann, 10)))
    older = save_book("b-grades", sheet_of(work_of(ann, 20)))
    for book, seconds in (older, 1_000_000_000), (newer, 1_000_000_100):
        os.utime(book.results / RECORD_FILE, (seconds, seconds))
    assert nearby().recall(older, MP2).sent["canvas mp2"]["1"].cell == "10"


def test_row_in_a_table_of_the_staff_keeps_the_assignment_that_a_receipt_has_recorded():
    nearby().save_receipt(with_corrections(MP1, FOR_MP1))
    table = write_table("ann,,70,late")
    assert nearby().collect_corrections(None, table, MP2) == [FOR_MP1]
    save_book("term/older", with_corrections(MP1, FOR_MP1))
    nearby().save_receipt(with_corrections(MP2, FOR_MP2))
    assert nearby().collect_corrections(None, table, MP2) == [FOR_MP2]


def test_new_row_in_a_table_that_the_book_has_not_seen_has_no_maximum_yet():
    book = save_book("class-grades", MP2)
    rows = nearby().collect_corrections(book, write_table("ann,,70,late"), MP2)
    assert rows == [Correction("ann", 70, "late")]


@pytest.mark.parametrize(("recorded", "sheet", "count"), [
    (MP1, MP2, 0), (MP1, UNKNOWN, 1), (MP1, BOTH, 1), (BOTH, MP2, 1),
])  # fmt: skip
def test_row_is_left_out_only_if_it_has_served_a_book_of_another_assignment(recorded, sheet, count):
    save_book("older-grades", with_corrections(recorded, FOR_MP1))
    table = write_table("ann,mp1,70,late")
    assert len(nearby().collect_corrections(None, table, sheet)) == count


def test_row_that_was_recorded_for_the_wrong_assignment_has_not_served_it():
    save_book("older-grades", with_corrections(MP1, FOR_MP2))
    table = write_table("ann,mp2,70,late")
    assert nearby().collect_corrections(None, table, MP2) == [FOR_MP2]


def test_other_points_in_the_book_of_another_assignment_are_no_contradiction():
    save_book("older-grades", MP1, "ann,mp2,10,seen")
    assert list(nearby().list_warnings(None, with_corrections(MP2, FOR_MP2))) == []


def test_row_is_no_copy_if_the_other_book_has_it_for_the_same_assignment():
    save_book("older-grades", with_corrections(MP2, FOR_MP2))
    assert nearby().list_copied(save_book("class-grades", MP2, "ann,,70,late"), MP2) == []


def test_book_without_a_table_has_no_copied_rows():
    save_book("older-grades", with_corrections(MP1, FOR_MP1))
    assert nearby().list_copied(save_book("class-grades", MP2), MP2) == []


def test_invalid_table_of_another_book_is_an_error_only_for_its_assignment():
    save_book("older-grades", MP1, "ann,,many,seen")
    assert nearby().find_omitted(None, MP2) is None
    with pytest.raises(IntakeError, match="in the grade book older-grades"):
        nearby().find_omitted(None, MP1)


def test_download_continues_the_book_that_has_most_of_its_students():
    save_book("class-grades", sheet_of(work_of(ANN, 60), work_of(BOB, 60)))
    save_book("class-mp2-grades", sheet_of(work_of(CY, 60), work_of(DEE, 60)))
    after_move = sheet_of(work_of(BOB, 60), work_of(CY, 60), work_of(DEE, 60))
    assert nearby().choose(after_move).folder == Path("class-mp2-grades")
