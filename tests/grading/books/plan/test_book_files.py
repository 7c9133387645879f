"""Further cases of what a book stores in `assignment.toml`, and recovers from old grades."""

import json
import tomllib
from pathlib import Path

import pytest
from tests.grading.books.plan.examples import MP1, MP2, save_book, write

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.stored_book import StoredBook
from ringscope.support.intake.files import IntakeError

pytestmark = pytest.mark.usefixtures("in_course")

BOOK = Path("grades")


def read_options(*lines):
    write(BOOK / "assignment.toml", "\n".join(["[options]", *lines]))
    return StoredBook(BOOK).options


def recover(*lines):
    """Return a book of release 0.12, whose grades are of MP2 unless the `lines` say otherwise."""
    defaults = {"kind": "mp2", "max": 90, "student": "ann", "student_id": "", "points": 60}
    write(BOOK / "grades.jsonl", "\n".join(json.dumps(defaults | line) for line in lines))
    return StoredBook(BOOK)


def test_file_has_the_names_of_the_shell_and_paths_that_start_in_the_book():
    book = save_book(BOOK, MP2, seconds=2, columns=("Prüfung 🎓",), skeleton=Path("mp2"))
    content = tomllib.loads(book.assignment.read_text("utf-8"))
    assert (content["assignments"], content["maximum"]) == (["mp2"], {"mp2": 90})
    skeleton = str(Path("../mp2"))
    assert content["options"] == {"time": 2, "column": ["Prüfung 🎓"], "skeleton": skeleton}


def test_staff_may_write_one_column_and_an_empty_path_and_the_lowest_limits():
    options = read_options('column = "Store"', 'tests = ""', "runs = 1", "memory = 0", "output = 1")
    assert options == {"columns": ("Store",), "runs": 1, "memory": 0, "output": 1}


def test_invalid_option_is_an_error_that_names_the_file():
    for line in "runs = 0", "runs = 1001", "colour = 1", "runs =":
        with pytest.raises(IntakeError, match=r"assignment\.toml: .*correct the file"):
            read_options(line)


def test_book_keeps_the_staffs_mp1_while_only_mp1_is_graded():
    save_book(BOOK, MP2, staff_mp1=Path("first"))
    assert save_book(BOOK, MP1, kind="mp1").options["staff_mp1"].name == "first"
    assert save_book(BOOK, MP2, staff_mp1=Path("second")).options["staff_mp1"].name == "second"


def test_book_keeps_the_path_of_the_roster_while_it_uses_its_copy():
    roster = write("roster.txt", "ann")
    book = save_book(BOOK, MP2, roster=roster)
    assert not book.has_roster(write("other.txt", "bob"))
    roster.unlink()
    assert (
        save_book(BOOK, MP2, **book.get_missing_options([])).options["roster"] == roster.resolve()
    )


def test_lost_roster_without_a_copy_is_an_error():
    book = save_book(BOOK, MP2, roster=Path("lost.txt"))
    with pytest.raises(IntakeError, match=r"lost\.txt does not exist any more"):
        book.get_missing_options([])


def test_old_book_knows_the_members_of_a_group_and_ignores_superseded_points():
    group = {"student": "class/team", "members": [{"name": "ann", "id": "1", "platform": "Canvas"}]}
    grading = recover(group, group | {"points": 10, "is_superseded": True}).grading
    assert (grading.students, grading.earned) == ([("team", "ann", "1")], [{"mp2": 60}])


def test_old_book_has_the_highest_maximum_of_each_known_assignment():
    unknown = {"kind": None, "reason": "the archive cannot be opened"}
    grading = recover({"max": 0}, {}, {"kind": "mp1", "max": 80}, unknown).grading
    assert (grading.maxima, grading.absent) == ({"mp1": 80, "mp2": 90}, 0)
    assert recover({}, {"kind": "mp1", "max": 100}).grading.maxima == {"mp1": 100, "mp2": 90}


def test_old_correction_names_a_student_without_an_id_and_may_lack_a_maximum():
    book = recover({"max": 0, "notes": ["Corrected by staff"]})
    assert book.grading.corrections == [Correction("ann", 60, "Corrected by staff", "mp2")]
