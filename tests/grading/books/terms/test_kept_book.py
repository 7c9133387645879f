"""A later command drops no option, student or newer work, unless staff ask for that."""

import re
import shutil
from pathlib import Path

import pytest
from tests.grading.books.terms.course import (
    BROKEN_MP1,
    DRIVER,
    correct,
    download,
    export_roster,
    grade,
    make_book_old,
    solution,
)
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.grading.submissions.programs.test_script_edition import IGNORES_CRASH
from tests.support.intake.forms import written, zipped

pytestmark = [NEEDS_MAKE, pytest.mark.slow, pytest.mark.usefixtures("in_course")]
BOOK = Path("submissions-grades")
WORK = BOOK / ".ringscope-book" / "work"
PERFECT, WEAK = solution("mp2"), solution("mp2", 2)
ALL = {"ann": "90", "bob": "10", "cyd": "90"}


def delete_option(name):
    path = BOOK / "assignment.toml"
    path.write_text(re.sub(rf"(?m)^{name} = .*", "", path.read_text("utf-8")), "utf-8")


def read_header():
    return (BOOK / "canvas.csv").read_text("utf-8").splitlines()[0].split(",")[3:]


def test_staff_mp1_counts_until_its_line_is_deleted_and_then_the_warning_stays():
    written(Path("mp2"), {"MP1Node.cpp": "", "MP1Node.h": ""})
    name = download(ann=PERFECT, bob=PERFECT | BROKEN_MP1)
    assert grade(name, "--skeleton=mp2", "--staff-mp1=staff").cells["bob"] == "90"
    for _ in range(2):
        assert grade(name).cells["bob"] == "90"
    delete_option("staff_mp1")
    first = grade(name)
    assert (first.cells["bob"], len(first.warnings)) == ("3", 1)
    correct("ann,,80,Late")
    assert grade(name).warnings == grade(name).warnings == first.warnings


def test_every_option_that_affects_points_is_stored():
    options = "--count=worst", "--time=7", "--memory=900", "--output=9", "--processes=11"
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2", "--attempt=best", *options)
    before = (BOOK / "assignment.toml").read_text("utf-8")
    for option in options:
        name, value = option.removeprefix("--").split("=")
        assert re.search(rf'(?m)^{name} = "?{value}', before)
    result = grade("submissions.zip", roster=())
    assert (BOOK / "assignment.toml").read_text("utf-8") == before
    assert "reused the runs of 2" in result.stderr


def test_roster_and_column_stay_even_if_the_file_is_deleted_or_the_column_renamed():
    export_roster(worth=45, titles=["Project (7)", "MP2 (501)"])
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2", "--column=Project")
    Path("roster.csv").unlink()
    for _ in range(2):
        assert grade("submissions.zip", roster=()).cells == {"ann": "45", "bob": "5"}
        assert read_header() == ["Project (7)"]
    export_roster(titles=["Store (7)", "MP2 (501)"])
    assert (grade("submissions.zip").cells["ann"], read_header()) == ("90", ["Store (7)"])
    export_roster()
    assert grade("submissions.zip")[:2] == (2, None)


def test_new_column_is_used_once_canvas_has_created_it():
    export_roster(titles=["Quiz (6)", "Exam (7)"])
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2", "--column=new")
    export_roster(titles=["Quiz (6)", "MP2 (8)"])
    for _ in range(2):
        grade("submissions.zip")
        assert read_header() == ["MP2 (8)"]


@pytest.mark.parametrize("words", [[], ["--regrade"], ["--format=canvas"]])
def test_forgotten_folder_is_graded_from_the_book(words):
    written(Path("mailed/cyd"), PERFECT)
    name = download(ann=PERFECT, bob=WEAK)
    assert grade(name, "mailed", "--skeleton=mp2").cells == ALL
    shutil.rmtree("mailed")
    for _ in range(2):
        result = grade(name, *words)
        assert (result.cells, result.warnings) == (ALL, [])
    assert grade(name, "--tests=mp2.toml").cells["cyd"] == "67.5"


def test_mailed_work_of_a_student_in_the_download_is_kept():
    written(Path("mailed/bob"), PERFECT)
    name = download(ann=PERFECT, bob=WEAK)
    grade(name, "mailed", "--skeleton=mp2")
    assert grade(name).cells["bob"] == grade(name).cells["bob"] == "90"


def test_grading_one_student_keeps_the_others_and_their_pages():
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2")
    written(Path("late"), PERFECT)
    assert grade("late", "--student=cyd", f"--book={BOOK}", roster=()).cells == ALL
    assert len([*(BOOK / "students").iterdir()]) == 3


@pytest.mark.parametrize("was_graded", [False, True])
def test_older_download_does_not_replace_newer_work_until_staff_delete_it(was_graded):
    old = download("old.zip", ann=PERFECT, bob=PERFECT)
    if was_graded:
        grade(old, "--skeleton=mp2", f"--book={BOOK}")
    new = download("new.zip", {"bob": 1}, ann=PERFECT, bob=WEAK, cyd=PERFECT)
    assert grade(new, "--skeleton=mp2", f"--book={BOOK}").cells == ALL
    for name in old, old, new, old:
        assert grade(name, f"--book={BOOK}").cells == ALL
    [path] = WORK.glob("cyd-*")
    path.unlink()
    assert grade(old, f"--book={BOOK}").cells == {"ann": "90", "bob": "10"}
    shutil.rmtree(WORK)
    assert grade(old, f"--book={BOOK}").cells == {"ann": "90", "bob": "90"}


def test_archive_without_an_order_is_older_if_the_book_has_replaced_its_work():
    def grade_archive(bob):
        files = {f"ann/{name}": text for name, text in PERFECT.items()}
        files |= {f"bob/{name}": text for name, text in bob.items()}
        Path("class.zip").write_bytes(zipped(files))
        return grade("class.zip", "--skeleton=mp2").cells["bob"]

    assert [*map(grade_archive, (PERFECT, WEAK, PERFECT, PERFECT))] == ["90", "10", "10", "10"]


def test_folder_that_staff_edit_counts_as_it_is_now():
    written(Path("class/ann"), PERFECT)
    for files, cell in (WEAK, "10"), (PERFECT, "90"), (WEAK, "10"):
        written(Path("class/bob"), files)
        assert grade("class", "--skeleton=mp2").cells["bob"] == cell


@pytest.mark.parametrize("roster", [(), ("--roster", "roster.csv")])
def test_renamed_folder_leaves_no_second_student(roster):
    written(Path("class/ann"), PERFECT)
    written(Path("class/bbo"), WEAK)
    grade("class", "--skeleton=mp2", roster=roster)
    Path("class/bbo").rename("class/bob")
    assert grade("class", roster=roster).exit_code == 1
    assert len([*Path("class-grades/students").iterdir()]) == 2


def test_damaged_copy_in_the_book_is_a_warning_until_the_work_is_passed_again():
    written(Path("mailed/cyd"), PERFECT)
    name = download(ann=PERFECT, bob=WEAK)
    grade(name, "mailed", "--skeleton=mp2")
    for path in WORK.iterdir():
        path.write_bytes(path.read_bytes()[:100])
    assert len(grade(name).warnings) == len(grade(name).warnings) == 1
    grade(name, "mailed")
    assert grade(name).cells == ALL


@pytest.mark.parametrize("release", ["0.12", "0.13"])
def test_older_book_keeps_its_edition_and_its_counted_run(release):
    name = download(ann=PERFECT, bob=WEAK)
    first = grade(name, "--skeleton=mp2", "--edition=2014", "--count=worst")
    make_book_old(release)
    result = grade(name, "--skeleton=mp2")
    assert (result.cells, result.warnings) == (first.cells, [])
    options = (BOOK / "assignment.toml").read_text("utf-8").splitlines()
    assert {'edition = "2014"', 'count = "worst"'} <= {*options}


def test_book_keeps_its_edition_after_its_options_are_deleted():
    name = download(ann=PERFECT)
    grade(name, "--skeleton=mp2", "--edition=2014")
    (BOOK / "assignment.toml").unlink()
    grade(name, "--skeleton=mp2")
    assert 'edition = "2014"' in (BOOK / "assignment.toml").read_text("utf-8").splitlines()


def test_new_book_takes_the_edition_from_the_script_and_an_existing_book_keeps_its_own():
    name = download(ann=PERFECT, bob=WEAK)
    written(Path("mp2"), {"driver.sh": DRIVER + "kill -SEGV $$\n"})
    crashed = {"ann": "0", "bob": "0"}
    assert grade(name, "--skeleton=mp2").cells == crashed
    written(Path("mp2"), {"KVStoreGrader.sh": IGNORES_CRASH})
    assert grade(name, "--skeleton=mp2").cells == crashed
    assert grade(name, "--skeleton=mp2", "--book=new").cells == {"ann": "90", "bob": "10"}


def test_notes_do_not_grow_with_the_number_of_corrections_and_resubmissions():
    def count_lines(result):
        return len(result.stderr.splitlines())

    first = grade(download(ann=WEAK, bob=WEAK, cyd=WEAK), "--skeleton=mp2")
    correct("cyd,,70,Appeal", "dan,,0,No submission")
    export_roster(ann="10", bob="10", cyd="10")
    later = grade(download(uploads={"ann": 1, "bob": 1}, ann=PERFECT, bob=PERFECT, cyd=WEAK))
    assert later.cells == {"ann": "90", "bob": "90", "cyd": "70", "dan": "0"}
    assert count_lines(later) <= count_lines(first)


def test_warning_stays_while_staff_settle_the_doubt_of_another_student():
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2")
    correct("bob,,70,Appeal")
    name = download(uploads={"ann": 1, "bob": 1}, ann=WEAK, bob=PERFECT)
    [_, fallen] = grade(name).warnings
    correct()
    assert grade(name).warnings == [fallen]


def test_better_points_in_a_new_book_are_a_warning_because_the_download_may_be_wrong():
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2")
    other = download("submissions (1).zip", {"bob": 1}, ann=PERFECT, bob=PERFECT)
    assert len(grade(other, "--skeleton=mp2").warnings) == 1
    assert grade(other, f"--book={BOOK}").warnings == []


def test_late_and_missing_work_is_named_until_it_has_a_correction():
    def list_named(result):
        return re.findall(r"(\w+) \(10\d\)", result.stderr)

    files = {"ann_101_501_work.zip": zipped(PERFECT), "bob_LATE_102_502_work.zip": zipped(WEAK)}
    Path("submissions.zip").write_bytes(zipped(files))
    assert list_named(grade("submissions.zip", "--skeleton=mp2")) == ["cyd", "dan", "bob"]
    correct("bob,,5,Late", "cyd,,0,No submission")
    assert list_named(grade("submissions.zip")) == ["dan"]
