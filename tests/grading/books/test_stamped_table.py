"""A book records in its table what each row's author has seen, and leaves the other cells alone."""

import re

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import ANN, BOB, points_of, sheet_of, work_of

from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.stamped_table import stamp_table

HEADING = "student,assignment,points,reason"


def grade(table, points=50, work="old"):
    """Grade with `table` in a new book, which remembers nothing, and stamp the table."""
    works = work_of(ANN, points, work=work), work_of(BOB, 10, work="bob")
    sheet = sheet_of(*works, corrections=read_corrections(table))
    stamp_table(table, sheet)
    return sheet


@pytest.fixture
def table(tmp_path):
    return tmp_path / "corrections.csv"


@pytest.mark.parametrize(("text", "encoding"), [
    (f"{HEADING}\nAnn,,45,Late\n", "utf-8"),
    (f"\ufeff{HEADING}\r\nAnn,,45,Très tard", "utf-8"),
    (f"{HEADING}\nAnn,,45,Late, très\n", "cp1252"),
    (f"{HEADING}\nAnn,,45,迟交\n", "gbk"),
    (f'{HEADING}\nAnn,,45,"Late,\n""very"""\n', "utf-8"),
    ("\ufeffstudent\tpoints\treason\r\nAnn\t45\tTrès tard\r\n", "utf-16-le"),
    ("sep=;\nMP2\n\nstudent;reason;points;assignment\nAnn;Late;45,0\n", "utf-8"),
    ('id,points,reason,ticket\n="1",45,Late\n', "utf-8"),
])  # fmt: skip
def test_table_keeps_its_cells_and_carries_what_its_author_saw(table, text, encoding):
    table.write_bytes(text.encode(encoding))
    typed = read_corrections(table)
    assert points_of(grade(table)) == {"mp2": 45}
    stamped = table.read_bytes()
    assert re.sub(r"[,;\t]+seen: [^\r\n]*", "", stamped.decode(encoding)) == text
    assert [replace(row, work=()) for row in read_corrections(table)] == typed
    assert (points_of(grade(table)), table.read_bytes()) == ({"mp2": 45}, stamped)
    assert points_of(grade(table, work="new")) == points_of(grade(table, 90)) == {"mp2": None}


@pytest.mark.parametrize(
    ("row", "correction"),
    [
        ("Ann,,45,Late, very", Correction("Ann", 45, "Late, very")),
        ("Ann,,45,Late,", Correction("Ann", 45, "Late")),
        ("Ann,,45,5,Late", Correction("Ann", 45.5, "Late")),
    ],
)
def test_new_row_is_read_as_in_a_table_without_the_column(table, row, correction):
    table.write_text(f"{HEADING}\n")
    sheet = grade(table)
    table.write_text(f"{table.read_text()}{row}\n")
    assert read_corrections(table) == [replace(correction, work=(sheet._stamp,))]


def test_changed_points_are_for_the_last_grading(table):
    table.write_text(f"{HEADING}\nAnn,,45,Late\n")
    grade(table)
    grade(table, 90)
    table.write_text(table.read_text().replace(",45,", ",81,"))
    assert points_of(grade(table, 90)) == {"mp2": 81}


def test_row_that_matches_nobody_keeps_its_grading_until_its_name_is_fixed(table):
    table.write_text(f"{HEADING}\n")
    grade(table)
    table.write_text(f"{table.read_text()}Anne,,45,Late\n")
    grade(table, 90, "new")
    table.write_text(table.read_text().replace("Anne", "Ann"))
    assert points_of(grade(table, 90, "new")) == {"mp2": None}


def test_table_that_became_invalid_during_the_grading_stays_as_it_is(table):
    table.write_text(text := f"{HEADING}\nAnn,,many,Late\n")
    stamp_table(table, sheet_of(work_of(ANN, 50)))
    assert table.read_text() == text
