"""Tiny submissions, options and grade books in the current folder. No program is built."""

from pathlib import Path

from msgspec.structs import replace
from tests.grading.books.examples import sheet_of, work_of

from ringscope.grading.books.command_options import CommandOptions
from ringscope.grading.books.stored_book import StoredBook
from ringscope.support.intake.trees import Student

#: These students are known only by the names of their folders.
ANN = Student("ann", "", "")
BOB = Student("bob", "", "")
CY = Student("cy", "", "")
MP1 = sheet_of(work_of(ANN, 60, "mp1"), work_of(BOB, 60, "mp1"))
MP2 = sheet_of(work_of(ANN, 60), work_of(BOB, 60))
BOTH = sheet_of(
    work_of(ANN, 60, "mp1"), work_of(ANN, 60), work_of(BOB, 60, "mp1"), work_of(BOB, 60)
)
_DEFAULTS = {
    "kind": "auto",
    "skeleton": None,
    "staff_mp1": None,
    "tests": None,
    "edition": "2023",
    "runs": 5,
    "count": "median",
    "seconds": 30,
    "memory": 1024,
    "output": 64,
    "processes": 32,
}


def command_of(**options):
    return CommandOptions(**{**_DEFAULTS, **options})


def write(name, text=""):
    path = Path(name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return path


def write_program(folder, kind="mp2"):
    write(f"{folder}/Makefile", "all:\n")
    write(f"{folder}/{kind.upper()}Node.cpp", f"// {folder}\n")
    return Path(folder)


def write_staff_mp1():
    write("solution/MP1Node.cpp", "int members;\n")
    write("solution/MP1Node.h")
    return Path("solution")


def write_tests(*fields):
    """Write a file with one test of MP2, which is worth 10 points and has further `fields`."""
    write("secret/twenty.conf", "MAX_NNB: 20\nCRUD_TEST: READ\n")
    lines = ["[[test]]", 'conf = "twenty.conf"', "points = 10", *fields]
    return write("secret/tests.toml", "\n".join(lines))


def write_table(*rows, name="fixes.csv"):
    return write(name, "\n".join(["student,assignment,points,reason", *rows]))


def save_book(name, sheet, *rows, **options):
    """Return a book that has graded `sheet`, and whose table of corrections has `rows`."""
    book = StoredBook(Path(name))
    book.save_record(sheet)
    if options:
        book.save_assignment(sheet, options, given=options)
    if rows:
        write_table(*rows, name=book.corrections)
    return StoredBook(book.folder)


def with_corrections(sheet, *corrections):
    return replace(sheet, choices=replace(sheet.choices, corrections=corrections))
