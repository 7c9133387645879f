"""The files of a grade book: "Read the grade book" in docs/how-to/grade-a-class.md."""

import pytest
from tests.grading.books.examples import ANN, BOB, program_of

from ringscope.grading.books import book_folder
from ringscope.grading.books.book_folder import BookFolder
from ringscope.grading.books.grade_book import GradeBook
from ringscope.support.intake.files import IntakeError


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Return a function that writes the book of some students, with empty HTML pages."""
    monkeypatch.setattr(book_folder, "write_book_page", lambda *arguments, **options: None)

    def write(*students):
        folder = BookFolder(tmp_path)
        try:
            folder.write(GradeBook("2015", 1, "best", [program_of(who, 60) for who in students]))
        finally:
            folder.close()

    return write


def test_new_grading_replaces_the_reports_and_keeps_the_corrections(write, tmp_path):
    write(ANN, BOB)
    corrections = tmp_path / "corrections.csv"
    assert corrections.read_text() == "student,assignment,points,reason\n"
    corrections.write_text("edited")
    write(ANN)
    assert corrections.read_text() == "edited"
    assert (tmp_path / "canvas.csv").read_text().splitlines()[1:] == ["Ann,1,,60"]
    assert [path.name for path in (tmp_path / "gradescope").iterdir()] == ["Ann_1"]


def test_edited_report_is_not_overwritten(write, tmp_path):
    write(ANN)
    (tmp_path / "grades.csv").write_text("edited")
    with pytest.raises(IntakeError, match="Someone has edited this file"):
        BookFolder(tmp_path)


def test_regrading_forgets_the_results_but_not_the_record(tmp_path):
    folder = BookFolder(tmp_path)
    for name in "grading.json", "roster", "result":
        (folder.results / name).touch()
    folder.forget()
    folder.close()
    assert (folder.results / "grading.json").exists()
    assert (folder.results / "roster").exists()
    assert not (folder.results / "result").exists()
