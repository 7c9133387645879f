"""What a book stores, and where corrections come from: "Grade through a term" in the manual."""

from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import ANN, BOB, CY, sheet_of, work_of

from ringscope.grading.books.book_choice import (
    check_same_assignment,
    find_new_folder,
    list_named_books,
)
from ringscope.grading.books.correction_sources import CorrectionSources
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.books.stored_columns import complete_columns, list_columns_to_store
from ringscope.grading.students.roster import Roster
from ringscope.support.intake.files import IntakeError

MP1 = sheet_of(work_of(ANN, 60, "mp1"), work_of(BOB, 60, "mp1"))
MP2 = sheet_of(work_of(ANN, 60), work_of(BOB, 60))
BOTH = sheet_of(work_of(ANN, 60, "mp1"), work_of(ANN, 60))
HEADING = "student,assignment,points,reason\n"


@pytest.fixture(autouse=True)
def in_course(tmp_path, monkeypatch):
    (tmp_path / "course").mkdir()
    monkeypatch.chdir(tmp_path / "course")


def save(name, sheet, rows="", **options):
    book = StoredBook(Path(name))
    book.save_record(sheet)
    book.save_assignment(sheet, options)
    book.corrections.write_text(HEADING + rows)
    return StoredBook(Path(name))


def write_table(rows):
    Path("fixes.csv").write_text(HEADING + rows)
    return Path("fixes.csv")


def with_corrections(sheet, *corrections):
    return replace(sheet, choices=replace(sheet.choices, corrections=corrections))


def test_book_accepts_only_its_own_assignment():
    book = save("class-grades", MP1)
    check_same_assignment(book, ["mp1", "mp2"])
    check_same_assignment(book, [])
    with pytest.raises(IntakeError, match="is the grade book of MP1"):
        check_same_assignment(book, ["mp2"])


def test_new_book_gets_the_first_free_name_and_is_found_by_that_name():
    names = ["class-grades", "class-mp2-grades", "class-mp2-2-grades"]
    for name in names:
        assert find_new_folder(Path("class.zip"), ["mp2"]) == Path(name)
        save(name, MP2)
    for name in "class-2-grades", "class (1)-grades", "class/class-grades":
        save(name, MP2)
    assert [book.folder.name for book in list_named_books([Path("class.zip")])] == names


def test_book_supplies_the_options_that_are_left_out():
    book = save("class-grades", MP2, edition="2015", logs=False, language="auto", runs=5)
    assert book.get_missing_options([]) == {"edition": "2015", "logs": False}
    assert book.get_missing_options(["edition"]) == {"logs": False}
    book.save_assignment(MP2, {"runs": 3, "memory": 9}, given=["runs"])
    assert StoredBook(book.folder).options == {"runs": 3}


def test_book_has_a_copy_of_the_roster_but_not_of_the_skeleton():
    roster = Path("roster.csv")
    roster.write_text("Ann")
    book = save("class-grades", MP2, roster=roster, skeleton=Path("mp2"))
    assert book.has_roster(roster)
    roster.unlink()
    assert book.get_missing_options(["skeleton"])["roster"].read_text() == "Ann"
    with pytest.raises(IntakeError, match="pass its new path with --skeleton"):
        book.get_missing_options([])


def test_new_row_belongs_to_the_assignment_and_maximum_of_the_last_grading():
    book = save("class-grades", MP2, "Ann,,70,seen")
    larger = replace(MP2, maxima={"mp2": 120})
    rows = CorrectionSources(book, None).read_rows(larger)
    assert rows == [Correction("Ann", 70, "seen", "mp2", 90)]


@pytest.mark.parametrize(("row", "maximum"), [
    ("ann,,70,other words", 90), ("Ann,,75,seen", 120), ("Ann,,70 of 120,seen", 120),
])  # fmt: skip
def test_row_keeps_its_maximum_until_its_points_are_entered_again(row, maximum):
    larger = replace(MP2, maxima={"mp2": 120})
    book = save(
        "class-grades", with_corrections(larger, Correction("Ann", 70, "x", "mp2", 90)), row
    )
    [correction] = CorrectionSources(book, None).read_rows(larger)
    assert correction.max == maximum


def test_book_of_both_assignments_applies_only_the_rows_of_the_graded_one():
    book = save("class-grades", BOTH, "Ann,mp1,10,seen\nAnn,mp2,20,seen")
    assert [row.points for row in CorrectionSources(book, None).read_rows(MP2)] == [20]


@pytest.mark.parametrize(("is_given", "points"), [(True, [10, 20]), (False, [20, 10])])
def test_table_overrides_the_book_only_if_the_command_names_it(is_given, points):
    book = save("class-grades", MP2, "Ann,,10,seen")
    sources = CorrectionSources(book, write_table("Ann,,20,seen"))
    rows = sources.read_rows(MP2, is_table_given=is_given)
    assert [row.points for row in rows] == points


def test_row_in_a_table_for_the_whole_term_serves_only_its_assignment():
    table = write_table("Ann,mp1,10,seen\nBob,mp1,20,new")
    graded = with_corrections(MP1, Correction("Ann", 10, "seen", "mp1"))
    CorrectionSources(None, table).save_receipt(graded)
    sources = CorrectionSources(None, table)
    assert [row.student for row in sources.read_rows(MP2)] == ["Bob"]
    assert len(sources.read_rows(MP1)) == 2


def test_book_supplies_the_column_of_each_assignment():
    book = save("class-grades", BOTH, columns=("mp1=Gossip", "mp2=Store"))
    sheet = replace(BOTH, roster=Roster([], "Canvas", {"Gossip (4)": "90", "Store (5)": "90"}))
    assert complete_columns(book, ["mp1=new"], sheet) == ["mp1=new", "mp2=Store"]
    assert complete_columns(book, ["Other"], sheet) == ["Other"]
    chosen = sheet_of(work_of(ANN, 60), columns=["Other"])
    assert list_columns_to_store(book, chosen) == ("mp1=Gossip", "mp2=Other")
    with pytest.raises(IntakeError, match="Pass another --column"):
        complete_columns(book, [], BOTH)


def test_new_column_is_created_only_once():
    Path("roster.csv").write_text("Student,ID,Section,MP2 (3)\nPoints Possible,,,90\nAnn,1,A,\n")
    book = save("class-grades", MP2, columns=("new",), roster=Path("roster.csv"))
    assert complete_columns(book, [], MP2) == ["mp2=new"]
    roster = Roster([], "Canvas", {"MP2 (3)": "90", "Quiz (4)": "90", "MP2 (5)": "90"})
    assert complete_columns(book, [], replace(MP2, roster=roster)) == ["mp2=MP2 (5)"]


def test_command_remembers_only_the_exports_of_its_own_book_or_else_of_its_table():
    table = write_table("")
    CorrectionSources(None, table).save_receipt(MP1)
    book = save("class-grades", MP2)
    assert CorrectionSources(None, None).recall(MP2) == GradingMemory()
    assert list(CorrectionSources(None, table).recall(MP2).sent) == ["canvas mp1"]
    assert list(CorrectionSources(book, table).recall(MP2).sent) == ["canvas mp2"]


def test_receipt_of_another_class_is_ignored():
    table = write_table("")
    CorrectionSources(None, table).save_receipt(MP2)
    assert CorrectionSources(None, table).recall(sheet_of(work_of(CY, 60))) == GradingMemory()


def test_new_row_in_the_books_own_table_belongs_to_its_last_grading():
    table = write_table("Ann,,70,seen")
    book = save("class-grades", MP2, corrections=table)
    assert CorrectionSources(book, table).read_rows(MP2) == [
        Correction("Ann", 70, "seen", "mp2", 90)
    ]


def test_book_of_both_assignments_keeps_its_record_of_mp1_while_mp2_is_graded():
    rows = Correction("Ann", 10, "seen", "mp1", 90), Correction("Ann", 20, "seen", "mp2", 90)
    save("class-grades", with_corrections(BOTH, *rows))
    book = save("class-grades", MP2)
    assert (book.kinds, book.grading.corrections) == ({"mp1", "mp2"}, [rows[0]])


def test_book_prefers_a_changed_roster_to_its_copy():
    roster = Path("roster.csv")
    roster.write_text("Ann")
    assert not StoredBook(Path("class-grades")).has_roster(roster)
    book = save("class-grades", MP2, roster=roster)
    roster.write_text("Abe")
    assert not book.has_roster(roster)
    assert book.get_missing_options([]) == {"roster": roster.resolve()}


def test_stored_limit_stays_if_a_later_command_leaves_it_out():
    save("class-grades", MP2).save_assignment(MP2, {"runs": 3}, given=["runs"])
    assert save("class-grades", MP2, runs=3).options == {"runs": 3}


def test_book_without_a_column_supplies_none():
    assert complete_columns(save("class-grades", MP2), [], MP2) == []
    book = save("class-grades", MP2, columns=("Store",))
    assert list_columns_to_store(book, MP2) == ()


def test_folder_of_an_interrupted_grading_is_used_for_the_new_book():
    Path("class-grades").mkdir()
    assert list_named_books([Path("class.zip")]) == []
    assert find_new_folder(Path("class.zip"), ["mp2"]) == Path("class-grades")
