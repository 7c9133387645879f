"""A correction belongs to the work that staff saw. Other work is in doubt until they decide."""

import csv
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.grading.books.terms.course import (
    DRIVER,
    Result,
    correct,
    download,
    grade,
    make_book_old,
    read_cells,
    solution,
    starter,
)
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.support.intake.forms import golden, written

from ringscope.cli import main
from ringscope.grading.books.corrections import read_corrections

pytestmark = [NEEDS_MAKE, pytest.mark.slow, pytest.mark.usefixtures("in_course")]
PERFECT, WEAK = solution("mp2"), solution("mp2", 2)
LATER = {"bob": 1, "cyd": 1}


def grade_class(*words, name="submissions.zip", uploads=(), **students):
    """Add a download to the usual book, unless `words` name another one."""
    name = download(name, uploads, ann=PERFECT, **students)
    return grade(name, "--skeleton=mp2", "--book=submissions-grades", *words)


@pytest.mark.parametrize(
    ("points", "is_graded_between"), [("0", False), ("excused", True), ("dropped", False)]
)
def test_work_that_arrives_after_a_correction_stays_in_doubt(points, is_graded_between):
    grade_class(bob=WEAK)
    correct(f"cyd,,{points},No submission")
    if is_graded_between:
        assert grade_class(bob=WEAK).exit_code == 1
    for words in [], ["--regrade"]:
        result = grade_class(*words, bob=WEAK, cyd=PERFECT)
        assert result[:2] == (2, {"ann": "90", "bob": "10"})
        assert [*result.confirmations] == ["cyd"]


@pytest.mark.parametrize(
    ("row", "cell"),
    [
        ("bob,,{confirmed},Late", "5"),
        ("bob,,80 for {result},Late", "80"),
        ("bob,,80,Late", None),
        ("", "90"),
        ("bob,,5,Another reason", None),
        ("102,mp2,5.0,Late", None),
        ("bob,,5,Late\nbob,,5,Late", None),
    ],
)
def test_one_edit_confirms_changes_or_deletes_the_correction(row, cell):
    grade_class(bob=WEAK)
    correct("bob,,5,Late")
    grade_class(bob=WEAK)
    confirmed = grade_class(uploads=LATER, bob=PERFECT).confirmations["bob"]
    correct(row.format(confirmed=confirmed, result=confirmed.split()[-1]))
    for words in ["--format=canvas"], [], []:
        result = grade("submissions.zip", *words)
        assert (result.cells.get("bob"), bool(result.warnings)) == (cell, cell is None)


def test_confirmation_does_not_cover_the_next_resubmission():
    grade_class(bob=WEAK)
    correct("bob,,5,Late")
    correct(f"bob,,{grade_class(uploads=LATER, bob=PERFECT).confirmations['bob']},Late")
    assert grade_class(uploads=LATER, bob=PERFECT).cells["bob"] == "5"
    assert "bob" not in grade_class(uploads={"bob": 2}, bob=solution("mp2", 3)).cells


def test_same_sources_with_other_line_ends_folders_and_extra_files_change_nothing():
    files = {f"project/{name}": text.replace("\n", "\r\n") for name, text in WEAK.items()}
    files |= {"report.pdf": "%PDF-1.4", "project/dbg.log": "131\n", "project/MP2Node.o": "\0"}
    grade_class(bob=WEAK)
    correct("bob,,70,Appeal")
    result = grade_class(name="new.zip", uploads=LATER, bob=files)
    assert (result.cells["bob"], result.warnings) == ("70", [])


def test_correction_keeps_its_work_in_a_new_book():
    grade_class(bob=WEAK)
    correct("cyd,,0,No submission", "bob,,70,Appeal")
    table = "--corrections=submissions-grades/corrections.csv"
    result = grade_class(table, "--book=new", bob=WEAK, cyd=PERFECT)
    assert result[:3] == (2, {"ann": "90", "bob": "70"}, "new")


def test_points_for_an_unreadable_archive_do_not_cover_the_readable_one():
    grade_class(bob={"work.rar": "Rar!\x1a\x07"})
    correct("bob,,45,Graded by hand")
    assert grade_class(bob={"work.rar": "Rar!\x1a\x07"}).cells["bob"] == "45"
    for number, files in enumerate([{"work.rar": "Rar!\x1a\x07 again"}, PERFECT], 1):
        assert [*grade_class(uploads={"bob": number}, bob=files).confirmations] == ["bob"]


@pytest.mark.parametrize("release", ["0.12", "0.13"])
def test_corrections_of_an_older_book_bind_at_its_next_grading(release):
    correct("bob,,70,Appeal", "cyd,,0,No submission")
    grade_class(bob=WEAK)
    make_book_old(release)
    result = grade_class(bob=WEAK, cyd=PERFECT)
    assert (result.cells["bob"], [*result.confirmations]) == ("70", ["cyd"])
    result = grade_class(uploads=LATER, bob=PERFECT, cyd=PERFECT)
    assert [*result.confirmations] == ["bob", "cyd"]


def test_correction_of_submitted_logs_belongs_to_those_logs():
    def grade_logs(*tests):
        logs = {f"{test}.log": golden(test) for test in tests}
        name = download(ann={"read.log": golden("read")}, bob=logs)
        line = ["grade-log", name, "--format=canvas", "--corrections=fixes.csv"]
        done = CliRunner().invoke(main, line, catch_exceptions=False)
        return Result(done.exit_code, read_cells(done.stdout), None, done.stdout, done.stderr)

    correct("bob,mp2,5,Late", table="fixes.csv")
    assert grade_logs("read").cells["bob"] == "5"
    for _ in range(2):
        result = grade_logs("read", "update")
        assert (result.exit_code, "bob" in result.cells) == (2, False)
    Path("fixes.csv").write_text(f"student,points,reason\nbob,{result.confirmations['bob']},Late")
    assert grade_logs("read", "update").cells["bob"] == "5"


def add_row(row, book="submissions-grades"):
    with open(f"{book}/corrections.csv", "a", encoding="utf-8") as table:
        table.write(f"{row}\n")


@pytest.mark.parametrize(("is_graded_between", "release"), [(True, "0.14"), (False, "today")])
def test_correction_is_in_doubt_if_the_same_work_earns_other_points(is_graded_between, release):
    written(Path("mp2"), {"driver.sh": DRIVER.replace("if grep", "if [ $test != read ] && grep")})
    assert grade_class(bob=PERFECT).cells["bob"] == "50"
    add_row("bob,,45,Late")
    if is_graded_between:
        assert grade_class(bob=PERFECT).cells["bob"] == "45"
    if release == "0.14":
        make_book_old(release)
    written(Path("mp2"), {"driver.sh": DRIVER})
    for _ in range(2):
        result = grade_class(bob=PERFECT)
        assert (result.cells, [*result.confirmations]) == ({"ann": "90"}, ["bob"])


@pytest.mark.parametrize(
    ("points", "gradings_in_copy", "is_passed"),
    [(95, 0, True), ("excused", 1, False), (60, 2, False)],
)
def test_colleagues_row_is_for_the_grading_in_their_copy(points, gradings_in_copy, is_passed):
    grade_class(bob=WEAK)
    shutil.copytree("submissions-grades", "far/away/copy")
    add_row(f"bob,,{points},Appeal\nann,,81,Late", "far/away/copy")
    for work in [{"bob": WEAK}, {"bob": PERFECT, "uploads": LATER}][:gradings_in_copy]:
        grade_class("--book=far/away/copy", **work)
    shutil.move("far/away/copy/corrections.csv", "sent.csv")
    shutil.rmtree("far")
    assert grade_class(uploads=LATER, bob=PERFECT).cells["bob"] == "90"
    if not is_passed:
        shutil.move("sent.csv", "submissions-grades/corrections.csv")
    result = grade_class(*["--corrections=sent.csv"] * is_passed, uploads=LATER, bob=PERFECT)
    assert (result.cells, [*result.confirmations]) == ({"ann": "81"}, ["bob"])


def test_row_of_unknown_origin_is_in_doubt_only_if_it_lowers_a_grade_that_has_risen():
    grade_class(bob=WEAK)
    work = {"uploads": LATER, "bob": PERFECT, "cyd": PERFECT}
    grade_class(**work)
    correct("ann,,81,Late", "bob,,60,Appeal", "cyd,,81,Late", table="typed.csv")
    result = grade_class("--corrections=typed.csv", **work)
    assert (result.cells, [*result.confirmations]) == ({"ann": "81", "cyd": "81"}, ["bob"])


def test_book_adds_the_new_rows_of_each_colleague_to_its_table():
    work = {"bob": WEAK, "cyd": WEAK, "dan": WEAK}
    table = Path("submissions-grades/corrections.csv")
    grade_class(**work)
    add_row("ann,,81,Late")
    grade_class(**work)
    for name, rows in ("a.csv", 'bob,,60,"Très bien, merci"'), ("b.csv", "cyd,,30 of 90,Appeal"):
        Path(name).write_text(f"{table.read_text('utf-8')}{rows}\n", "utf-8")
    text = table.read_text("utf-8").replace(",81,", ",85,").replace(",", ";")
    table.write_text(f"{text}dan;;55;Appeal", "utf-16")
    grade_class(**work)
    for name in "a.csv", "a.csv", "b.csv":
        grade_class(f"--corrections={name}", **work)
    Path("a.csv").unlink()
    Path("b.csv").unlink()
    result = grade_class(**work)
    cells = {"ann": "85", "bob": "60", "cyd": "30", "dan": "55"}
    assert (result.cells, result.warnings) == (cells, [])
    reasons = [row.reason for row in read_corrections(table)]
    assert reasons == ["Late", "Appeal", "Très bien, merci", "Appeal"]


def test_colleagues_table_does_not_bring_back_a_deleted_row():
    table = Path("submissions-grades/corrections.csv")
    grade_class(bob=WEAK)
    add_row("ann,,81,Late")
    grade_class(bob=WEAK)
    heading, row = table.read_text("utf-8").splitlines()
    Path("sent.csv").write_text(f"{heading}\n{row}\nbob,,60,Appeal\n")
    for cells in {"ann": "90", "bob": "60"}, {"ann": "90", "bob": "10"}:
        table.write_text(f"{heading}\n")
        grade_class(bob=WEAK)
        assert grade_class("--corrections=sent.csv", bob=WEAK).cells == cells


@pytest.mark.parametrize("command", [["grade-log"], ["grade-program", "--logs", "--kind=mp2"]])
def test_own_table_keeps_its_work_if_each_download_has_its_own_folder(command, monkeypatch):
    def grade_week(week, *tests):
        Path(week).mkdir()
        with monkeypatch.context() as patch:
            patch.chdir(week)
            logs = {f"{test}.log": golden(test) for test in tests}
            name = download(
                ann=starter("mp2") | PERFECT, bob=logs, cyd={"read.log": golden("read")}
            )
            line = [*command, name, "--format=canvas", "--corrections=../fixes.csv"]
            return read_cells(CliRunner().invoke(main, line, catch_exceptions=False).stdout)

    correct("bob,mp2,5,Late", "cyd,mp2,6,Late", table="fixes.csv")
    assert grade_week("week1", "read")["bob"] == "5"
    cells = grade_week("week2", "read", "update")
    assert (cells.get("bob"), cells["cyd"]) == (None, "6")


def remove_from_roster(*logins):
    rows = Path("roster.csv").read_text("utf-8").splitlines(keepends=True)
    Path("roster.csv").write_text("".join(row for row in rows if not row.startswith(logins)))


def give_bob_a_login():
    roster = Path("roster.csv")
    roster.write_text(roster.read_text("utf-8").replace("102,bob", "102,bb7"))


def read_total(student_id):
    with open("submissions-grades/grades.csv", encoding="utf-8") as table:
        return {row["id"]: row["total"] for row in csv.DictReader(table)}[student_id]


@pytest.mark.parametrize("release", ["0.14", None])
def test_correction_stays_with_a_student_who_leaves_the_roster(release):
    give_bob_a_login()
    grade_class(bob=WEAK, cyd=PERFECT)
    correct("bb7,,70,Appeal", "dan,,excused,Ill")
    grade_class(bob=WEAK, cyd=PERFECT)
    if release:
        make_book_old(release)
    remove_from_roster("bob", "dan")
    for _ in range(2):
        result = grade_class(bob=WEAK, cyd=PERFECT)
        assert (result.exit_code, result.warnings, read_total("102")) == (0, [], "70")
        assert result.cells == {"ann": "90", "cyd": "90"}


def test_student_who_has_left_can_be_dropped_by_login():
    give_bob_a_login()
    grade_class(bob=WEAK)
    remove_from_roster("bob")
    assert grade_class(bob=WEAK).exit_code == 0
    correct("bb7,,dropped,Left")
    assert (grade_class(bob=WEAK).exit_code, read_total("102")) == (0, "")


def test_correction_does_not_pass_to_a_new_student_of_the_same_name():
    roster = Path("roster.csv")
    roster.write_text(roster.read_text("utf-8").replace("104,dan", "104,dd7"))
    grade_class(bob=WEAK)
    correct("dd7,,45,Oral exam")
    grade_class(bob=WEAK)
    roster.write_text(roster.read_text("utf-8").replace("104,dd7", "105,dd8"))
    assert grade_class(bob=WEAK)[:2] == (2, {"ann": "90", "bob": "10"})


def test_grade_log_keeps_the_correction_of_a_student_who_leaves_the_roster():
    give_bob_a_login()
    logs = {f"{test}.log": golden(test) for test in ("create", "delete", "read", "update")}
    name = download(ann=logs, bob={"read.log": golden("read")})
    correct("bb7,mp2,70,Appeal", table="fixes.csv")
    line = ["grade-log", name, "--roster=roster.csv", "--corrections=fixes.csv"]
    line += ["--rubric=official", "--format=csv"]
    before = CliRunner().invoke(main, line)
    remove_from_roster("bob")
    for _ in range(2):
        after = CliRunner().invoke(main, line)
        assert (before.exit_code, after.exit_code, after.stdout) == (1, 0, before.stdout)


def test_table_in_the_shell_has_no_points_for_excused_and_dropped_students():
    grade_class(bob=WEAK)
    correct("ann,,dropped,Left", "bob,,excused,Ill", "cyd,,excused,Ill")
    lines = grade_class(bob=WEAK).stdout.splitlines()
    rows = [line.replace("│", " ").split() for line in lines if line.startswith("│")]
    assert [row[1:] for row in rows[-3:]] == [["dropped", "-"], ["excused", "-"], ["excused", "-"]]


def test_advice_restores_a_deleted_row_that_a_backup_does_not():
    table = Path("submissions-grades/corrections.csv")
    grade_class(bob=WEAK)
    add_row("bob,,70,Appeal")
    grade_class(bob=WEAK)
    shutil.copy(table, "backup.csv")
    heading, row = table.read_text("utf-8").splitlines()
    table.write_text(f"{heading}\n")
    result = grade_class("--corrections=backup.csv", bob=WEAK)
    assert "bob (70) in backup.csv are not added" in result.stderr
    assert [str(table) in warning for warning in result.warnings] == [True]
    add_row(row)
    assert grade_class(bob=WEAK).cells["bob"] == "70"


def test_one_edit_confirms_a_correction_for_other_work_and_another_maximum():
    grade_class(bob=WEAK)
    correct("bob,,45,Appeal")
    grade_class(bob=WEAK)
    work = {"uploads": LATER, "bob": PERFECT}
    cell = grade_class("--tests=mp2.toml", **work).confirmations["bob"]
    [path] = Path("submissions-grades/students").glob("bob*")
    page = path.read_text("utf-8")
    assert ("other work" in page, cell in page) == (True, False)
    correct(f"bob,,{cell},Appeal")
    assert (grade_class(**work).cells["bob"], read_total("102")) == ("45", "60")
    assert "Hidden tests" in path.read_text("utf-8")
