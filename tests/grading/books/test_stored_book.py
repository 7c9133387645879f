"""What a book stores, and which book is continued: "Grade through a term" in the manual."""

from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import ANN, BOB, CY, sheet_of, work_of

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.nearby_books import NearbyBooks, check_same_assignment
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


def nearby():
    return NearbyBooks([Path("class.zip")])


def with_corrections(sheet, *corrections):
    return replace(sheet, choices=replace(sheet.choices, corrections=corrections))


def test_book_is_continued_only_for_its_own_assignment_and_class():
    book = save("class-grades", MP1)
    assert nearby().choose(MP1).folder == Path("class-grades")
    assert nearby().choose(MP2).folder == Path("class-mp2-grades")
    assert nearby().choose(sheet_of(work_of(CY, 60, "mp1"))).folder == Path("class-mp1-grades")
    check_same_assignment(book, BOTH)
    with pytest.raises(IntakeError, match="is the grade book of MP1"):
        check_same_assignment(book, MP2)


def test_book_of_one_assignment_is_preferred_to_a_book_of_both():
    save("class-grades", BOTH)
    assert nearby().choose(MP2).folder == Path("class-grades")
    save("class-mp2-grades", MP2)
    assert nearby().choose(MP2).folder == Path("class-mp2-grades")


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
    rows = nearby().collect_corrections(book, None, larger)
    assert rows == [Correction("Ann", 70, "seen", "mp2", 90)]


@pytest.mark.parametrize(("row", "maximum"), [
    ("ann,,70,other words", 90), ("Ann,,75,seen", 120), ("Ann,,70 of 120,seen", 120),
])  # fmt: skip
def test_row_keeps_its_maximum_until_its_points_are_entered_again(row, maximum):
    larger = replace(MP2, maxima={"mp2": 120})
    book = save(
        "class-grades", with_corrections(larger, Correction("Ann", 70, "x", "mp2", 90)), row
    )
    [correction] = nearby().collect_corrections(book, None, larger)
    assert correction.max == maximum


def test_book_of_both_assignments_applies_only_the_rows_of_the_graded_one():
    book = save("class-grades", BOTH, "Ann,mp1,10,seen\nAnn,mp2,20,seen")
    assert [row.points for row in nearby().collect_corrections(book, None, MP2)] == [20]


def test_book_of_both_assignments_gets_the_rows_of_the_named_book_of_one():
    save("class-grades", MP1, "Ann,,10,seen")
    save("other-grades", MP2, "Ann,,20,seen")
    rows = nearby().collect_corrections(StoredBook(Path("new")), None, BOTH)
    assert rows == [Correction("Ann", 10, "seen", "mp1", 90)]
    assert nearby().collect_corrections(StoredBook(Path("new")), None, MP1) == []


@pytest.mark.parametrize(("is_given", "points"), [(True, [10, 20]), (False, [20, 10])])
def test_table_overrides_the_book_only_if_the_command_names_it(is_given, points):
    book = save("class-grades", MP2, "Ann,,10,seen")
    table = Path("fixes.csv")
    table.write_text(HEADING + "Ann,,20,seen")
    rows = nearby().collect_corrections(book, table, MP2, is_given=is_given)
    assert [row.points for row in rows] == points


def test_row_in_a_table_for_the_whole_term_serves_only_its_assignment():
    save("class-grades", with_corrections(MP1, Correction("Ann", 10, "seen", "mp1")))
    table = Path("fixes.csv")
    table.write_text(HEADING + "Ann,mp1,10,seen\nBob,mp1,20,new")
    assert [row.student for row in nearby().collect_corrections(None, table, MP2)] == ["Bob"]
    assert len(nearby().collect_corrections(None, table, MP1)) == 2


def test_corrections_in_a_book_with_another_name_are_reported_but_not_applied():
    book = save("older-grades", MP2, "Ann,,70,seen")
    assert nearby().collect_corrections(None, None, MP2) == []
    other, [row] = nearby().find_omitted(None, MP2)
    assert (other.folder, row.points) == (book.folder, 70)
    assert nearby().find_omitted(book, MP2) is None
    assert nearby().find_omitted(None, MP1) is None
    [warning] = nearby().list_warnings(None, with_corrections(MP2, Correction("Ann", 75, "x")))
    assert "is 75 here, but 70 in the grade book older-grades" in warning


def test_book_among_the_submissions_is_ignored():
    save("class/ann", MP2, "Ann,,90,forged")
    assert NearbyBooks([Path("class")]).list_others(None, MP2) == []


def test_command_without_a_book_warns_if_its_corrections_are_forgotten():
    nearby().save_receipt(with_corrections(MP2, Correction("Ann", 70, "seen")))
    nearby().save_receipt(MP2, has_table=False)
    [warning] = nearby().list_warnings(None, MP2)
    assert "They were for Ann (70)." in warning
    assert list(nearby().list_warnings(None, MP1)) == []


def test_row_that_was_copied_from_the_book_of_another_assignment_is_found():
    save("class-grades", with_corrections(MP1, Correction("Ann", 70, "late")))
    book = save("class-mp2-grades", MP2, "Ann,,70,late\nBob,,70,late\nAnn,mp2,70,late")
    assert nearby().list_copied(book, MP2) == [Correction("Ann", 70, "late")]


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


def test_book_of_another_class_is_ignored():
    save("other-grades", MP2, "Ann,,70,seen")
    assert nearby().list_others(None, sheet_of(work_of(CY, 60))) == []


def test_book_elsewhere_is_found_by_a_note_beside_the_download():
    book = save("../elsewhere/grades", MP2)
    assert nearby().list_others(None, MP2) == []
    nearby().save_location(book)
    assert [other.folder for other in nearby().list_others(None, MP2)] == [book.folder.resolve()]


def test_memory_of_a_class_comes_from_its_books_and_from_commands_without_a_book():
    assert nearby().recall(None, MP2) == GradingMemory()
    nearby().save_receipt(MP1)
    from_mp1 = nearby().recall(None, MP2)
    assert (list(from_mp1.sent), from_mp1.seen) == (["canvas mp1"], {})
    book = save("class-grades", MP2)
    for own_book in book, None:
        memory = nearby().recall(own_book, MP2)
        assert (sorted(memory.sent), list(memory.seen)) == (["canvas mp1", "canvas mp2"], [" mp2"])


def test_receipt_gets_new_corrections_only_from_a_table_but_always_the_exports():
    nearby().save_receipt(MP2)
    nearby().save_receipt(with_corrections(MP2, Correction("Ann", 70, "seen")))
    assert len(list(nearby().list_warnings(None, MP2))) == 1
    nearby().save_receipt(sheet_of(work_of(ANN, 50), work_of(BOB, 60)), has_table=False)
    assert nearby().recall(None, MP2).sent["canvas mp2"]["1"].cell == "50"


def test_new_row_in_the_books_own_table_belongs_to_its_last_grading():
    table = Path("fixes.csv")
    table.write_text(HEADING + "Ann,,70,seen")
    book = save("class-grades", MP2, corrections=table)
    assert nearby().collect_corrections(book, table, MP2) == [
        Correction("Ann", 70, "seen", "mp2", 90)
    ]


def test_book_of_both_assignments_keeps_its_record_of_mp1_while_mp2_is_graded():
    rows = Correction("Ann", 10, "seen", "mp1", 90), Correction("Ann", 20, "seen", "mp2", 90)
    save("class-grades", with_corrections(BOTH, *rows))
    book = save("class-grades", MP2)
    assert (book.kinds, book.grading.corrections) == ({"mp1", "mp2"}, [rows[0]])


def test_warning_about_a_deleted_correction_stays_if_the_command_is_repeated():
    correction = Correction("Ann", 70, "seen", "mp2", 90)
    book = save("class-grades", with_corrections(MP2, correction))
    assert book.find_baseline(MP2).list_deleted(MP2) == [correction]
    assert save("class-grades", MP2).find_baseline(MP2).list_deleted(MP2) == [correction]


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


def test_book_that_has_no_grading_yet_is_continued():
    Path("class-grades").mkdir()
    assert nearby().choose(MP2).folder == Path("class-grades")
    check_same_assignment(StoredBook(Path("class-grades")), MP2)
