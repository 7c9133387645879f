"""A grade book keeps its assignment, and corrections stay with that assignment and its maximum."""

import csv
import re
import tomllib
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from tests.grading.books.terms.course import (
    POINTS,
    correct,
    download,
    grade,
    make_book_old,
    read_cells,
    snapshot,
    solution,
)
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.support.intake.forms import golden, zipped

from ringscope.cli import main

pytestmark = [NEEDS_MAKE, pytest.mark.slow, pytest.mark.usefixtures("in_course")]
BOOK = Path("submissions-grades")
IN_BOOK = f"--book={BOOK}"
MP1, PERFECT, WEAK = solution("mp1"), solution("mp2"), solution("mp2", 2)


def grade_mp1(*words):
    return grade(download(ann=MP1, bob=MP1), "--skeleton=mp1", *words)


def grade_mp2(*words, name="submissions.zip"):
    return grade(download(name, ann=PERFECT, bob=WEAK), "--skeleton=mp2", *words)


def forget_assignment():
    """Leave only the files that a book of release 0.12 has."""
    for name in "assignment.toml", "files.csv", ".ringscope-book/grading.json":
        (BOOK / name).unlink()


@pytest.mark.parametrize("is_old", [False, True])
def test_next_assignment_gets_its_own_book_without_the_corrections(is_old):
    grade_mp1()
    if is_old:
        forget_assignment()
    correct("ann,,40,Late", "bob,,excused,Ill")
    before = snapshot(BOOK)
    assert grade_mp2()[1:3] == ({"ann": "90", "bob": "10"}, "submissions-mp2-grades")
    assert grade_mp2(IN_BOOK)[:2] == (2, None)
    assert snapshot(BOOK) == before
    assert grade_mp1()[1:3] == ({"ann": "40", "bob": "EX"}, BOOK.name)


@pytest.mark.parametrize("files", [PERFECT, PERFECT | solution("mp1", 1)])
def test_next_download_with_the_old_options_does_not_overwrite_the_book(files):
    grade_mp1()
    before, command = snapshot(BOOK), (download(ann=files, bob=files), "--skeleton=mp1")
    for more in (), [IN_BOOK], ["--format=canvas"]:
        assert grade(*command, *more)[:2] == (2, None)
    assert snapshot(BOOK) == before
    assert grade(*command, IN_BOOK, "--regrade").book == grade(*command).book == BOOK.name


@pytest.mark.parametrize("release", ["0.12", "0.13"])
def test_points_that_differ_from_an_older_book_are_reported(release):
    grade(download(ann=PERFECT, bob=PERFECT), "--skeleton=mp2")
    make_book_old(release)
    notes = grade_mp2(IN_BOOK).stderr
    assert re.findall(r"\((\d+)\) from (\d+) to (\d+) in MP2", notes) == [("102", "90", "10")]


def test_sections_with_one_roster_keep_their_own_corrections():
    for section, student in ("a", "ann"), ("b", "bob"):
        grade(download(f"{section}.zip", **{student: WEAK}), "--skeleton=mp2")
        correct(f"{student},,70,Appeal", table=f"{section}-grades/corrections.csv")
    assert [grade(name).cells for name in ("a.zip", "b.zip")] == [{"ann": "70"}, {"bob": "70"}]
    assert grade("a.zip", "b.zip")[:2] == (2, None)
    both = grade("b.zip", "--book=a-grades", "--corrections=b-grades/corrections.csv")
    assert both.cells == {"ann": "70", "bob": "70"}


def test_damaged_download_leaves_the_book_unchanged():
    grade_mp2()
    before, archive = snapshot(BOOK), Path("submissions.zip")
    archive.write_bytes(archive.read_bytes()[:200])
    for words in [], [IN_BOOK], [IN_BOOK, "--regrade"]:
        assert grade(archive.name, *words)[:2] == (2, None)
    assert snapshot(BOOK) == before


def test_own_table_of_corrections_does_not_reach_the_next_assignment():
    correct("ann,,40,Late", table="fixes.csv")
    assert grade_mp1("--corrections=fixes.csv").cells["ann"] == "40"
    assert grade_mp1().cells["ann"] == "40"
    assert grade_mp2("--corrections=fixes.csv")[:2] == (2, {"ann": "90", "bob": "10"})


def test_export_applies_the_books_corrections_and_changes_only_its_hidden_record():
    grade_mp2()
    correct("bob,mp2,70,Appeal")
    before = snapshot(BOOK)
    assert grade("submissions.zip", "--format=canvas").cells == {"ann": "90", "bob": "70"}
    changed = [path.name for path, content in snapshot(BOOK).items() if before.get(path) != content]
    assert changed == ["grading.json"]


@pytest.mark.parametrize("is_old", [False, True])
def test_correction_is_in_doubt_until_it_is_entered_for_the_new_maximum(is_old):
    grade_mp2()
    if is_old:
        forget_assignment()
    correct("bob,,90,Full marks")
    assert grade_mp2("--tests=mp2.toml")[:2] == (2, {"ann": "67.5"})
    correct("bob,mp2,90,Another reason")
    assert grade_mp2("--regrade")[:2] == (2, {"ann": "67.5"})
    correct("bob,,90 of 120,As before")
    assert grade_mp2()[:2] == (1, {"ann": "67.5", "bob": "67.5"})


def test_stored_options_apply_until_staff_delete_them():
    grade_mp2("--tests=mp2.toml")
    text = (BOOK / "assignment.toml").read_text("utf-8")
    stored = tomllib.loads(text)
    assert (stored["maximum"], stored["options"]["skeleton"]) == ({"mp2": 120}, "../mp2")
    assert grade("submissions.zip").cells["ann"] == "67.5"
    Path("mp2.toml").unlink()
    assert grade("submissions.zip")[:2] == (2, None)
    (BOOK / "assignment.toml").write_text(text.replace("tests =", "test ="), "utf-8")
    assert grade("submissions.zip")[:2] == (2, None)
    (BOOK / "assignment.toml").write_text(text.replace("tests =", "#"), "utf-16", newline="\r\n")
    assert grade("submissions.zip").cells["ann"] == "90"


def test_corrections_without_a_book_keep_their_assignment_and_maximum():
    correct("ann,,40,Late", table="fixes.csv")
    export = "--format=canvas", "--corrections=fixes.csv"
    assert grade_mp1(*export).cells["ann"] == "40"
    assert grade_mp1(*export, "--tests=mp1.toml")[:2] == (2, {"bob": "67.5"})
    assert grade_mp2(*export)[:2] == (2, {"ann": "90", "bob": "10"})


def test_grade_log_remembers_the_corrections_of_each_assignment():
    def grade_logs(kind, *words):
        name = download(ann={f"{test}.log": golden(test) for test in POINTS[kind]})
        return CliRunner().invoke(main, ["grade-log", name, "--format=canvas", *words])

    correct("ann,,40,Late", table="fixes.csv")
    assert read_cells(grade_logs("mp1", "--corrections=fixes.csv").stdout) == {"ann": "40"}
    result = grade_logs("mp2", "--corrections=fixes.csv")
    assert (result.exit_code, read_cells(result.stdout)) == (2, {"ann": "90"})


def test_older_book_warns_of_a_changed_maximum_and_of_students_who_are_left_out():
    grade_mp2("--tests=mp2.toml")
    forget_assignment()
    assert "from 120 to 90" in grade_mp2().stderr
    make_book_old("0.13")
    assert "no work now: ann and bob" in grade(download(cyd=PERFECT), IN_BOOK).stderr


@pytest.mark.parametrize("file", ["report.pdf", "MP2Node.h", "MP2Node.cpp"])
def test_later_upload_of_a_single_file_is_no_certain_zero(file):
    Path("late.zip").write_bytes(zipped({f"ann_101_800000_{file}": PERFECT.get(file, "%PDF-1.4")}))
    assert grade_mp2("late.zip")[:2] == (2, {"bob": "10"})


@pytest.mark.parametrize(("good", "bad", "cell"), [("", "_old", "43"), ("_fixed", "", None)])
def test_log_with_a_longer_name_is_a_doubt_only_if_it_earns_more(good, bad, cell):
    spoiled = golden("read").replace("success", "lost")
    name = download(ann={f"read{good}.log": golden("read"), f"read{bad}.log": spoiled})
    result = CliRunner().invoke(main, ["grade-log", name, "--format=canvas"])
    assert (read_cells(result.stdout).get("ann"), result.exit_code) == (cell, 1 if cell else 2)


def test_logs_with_swapped_names_are_a_doubt():
    swapped = {"read.log": golden("update"), "update.log": golden("read")}
    name = download(ann=swapped, bob={"read.log": golden("read"), "update.log": golden("read")})
    result = CliRunner().invoke(main, ["grade-log", name, "--format=canvas"])
    assert (read_cells(result.stdout), result.exit_code) == ({"bob": "43"}, 2)


def test_old_book_warns_of_the_corrections_that_came_from_another_table():
    correct("bob,,70,Appeal", table="fixes.csv")
    grade_mp2("--corrections=fixes.csv")
    forget_assignment()
    assert "102 (70)" in grade_mp2("--format=canvas").stderr
    assert "102 (70)" not in grade_mp2("--corrections=fixes.csv").stderr


def test_class_reports_begin_with_the_assignment():
    line = grade_mp2().stdout.splitlines()[0]
    assert line.startswith("Assignment: MP2 (90 points).")
    for name in "index.html", "junit.xml":
        assert line in (BOOK / name).read_text("utf-8")
    assert ElementTree.parse(BOOK / "junit.xml").getroot().get("errors") == "0"
    assert grade_mp2("--format=csv").stderr.startswith(line)
    for _ in range(2):  # Ringscope must recognise its own report to replace it.
        assert grade_mp2("--format=markdown", "--out=report.md").exit_code == 1
    assert Path("report.md").read_text("utf-8").splitlines()[2].startswith("Assignment: MP2")


def test_book_lists_every_file():
    grade(download(ann=PERFECT | {"=notes.txt": "Hello"}), "--skeleton=mp2")
    rows = csv.DictReader((BOOK / "files.csv").read_text("utf-8").splitlines())
    assert {Path(row["file"]).name: row["used"] for row in rows if row["reason"]} == {
        "MP2Node.cpp": "yes",
        "MP2Node.h": "yes",
        "=notes.txt": "no",
    }


def test_correction_for_a_group_applies_to_each_member():
    Path("roster.csv").write_text(
        "Student,ID,SIS Login ID,Section,Group,MP2 (501)\nPoints Possible,,,,,90\n"
        "ann,101,ann,A,Otters,\nbob,102,bob,A,Owls,\ncyd,103,cyd,A,Owls,\n"
    )
    correct("Owls,mp2,70,Appeal")
    assert grade_mp2().cells == {"ann": "90", "bob": "70", "cyd": "70"}
