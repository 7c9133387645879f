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
    snapshot,
    solution,
)
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.grading.submissions.programs.test_script_edition import IGNORES_CRASH
from tests.support.intake.forms import written, zipped

pytestmark = [NEEDS_MAKE, pytest.mark.slow, pytest.mark.usefixtures("in_course")]
BOOK = Path("submissions-grades")
IN_BOOK = f"--book={BOOK}"
WORK = BOOK / ".ringscope-book" / "work"
PERFECT, WEAK = solution("mp2"), solution("mp2", 2)
ALL = {"ann": "90", "bob": "10", "cyd": "90"}


def delete_option(name):
    path = BOOK / "assignment.toml"
    path.write_text(re.sub(rf"(?m)^{name} = .*", "", path.read_text("utf-8")), "utf-8")


def read_header():
    return (BOOK / "canvas.csv").read_text("utf-8").splitlines()[0].split(",")[3:]


@pytest.mark.release
def test_staff_mp1_counts_until_its_line_is_deleted_and_then_the_warning_stays():
    written(Path("mp2"), {"MP1Node.cpp": "", "MP1Node.h": ""})
    name = download(ann=PERFECT, bob=PERFECT | BROKEN_MP1)
    assert grade(name, "--skeleton=mp2", "--staff-mp1=staff").cells["bob"] == "90"
    assert grade(name).cells["bob"] == "90"
    delete_option("staff_mp1")
    first = grade(name)
    assert (first.cells["bob"], len(first.warnings)) == ("3", 1)
    assert "bob (102) from 90 to 3" in first.warnings[0]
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


def test_forgotten_folder_is_graded_from_the_book():
    written(Path("mailed/cyd"), PERFECT)
    name = download(ann=PERFECT, bob=WEAK)
    assert grade(name, "mailed", "--skeleton=mp2").cells == ALL
    shutil.rmtree("mailed")
    for words in ["--format=canvas"], ["--regrade"], []:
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
    assert grade("late", "--student=cyd", IN_BOOK, roster=()).cells == ALL
    assert len([*(BOOK / "students").iterdir()]) == 3


def test_older_download_does_not_replace_newer_work_until_staff_withdraw_that():
    old = download("old.zip", ann=PERFECT, bob=PERFECT)
    grade(old, "--skeleton=mp2", IN_BOOK)
    new = grade(download("new.zip", {"bob": 1}, ann=PERFECT, bob=WEAK, cyd=PERFECT), IN_BOOK)
    assert "Hand-in 2 (new.zip) has the first work of cyd (103)" in new.stderr
    assert "bob (102) from 90 to 10" in new.stderr
    assert new.cells == grade(old, IN_BOOK).cells == grade(IN_BOOK).cells == ALL
    withdrawn = grade(IN_BOOK, "--withdraw=2")
    assert "bob (102) from 10 to 90" in withdrawn.stderr
    assert withdrawn.cells == grade(IN_BOOK).cells == {"ann": "90", "bob": "90"}
    assert len(list((BOOK / "students").iterdir())) == 2
    before = snapshot(BOOK)
    for numbers in ["--withdraw=4"], ["--withdraw=1", "--withdraw=3"]:
        assert grade(IN_BOOK, *numbers)[:2] == (2, None)
    assert snapshot(BOOK) == before


@pytest.mark.parametrize("name", ["class.zip", "class"])
def test_return_to_an_earlier_version_is_in_doubt_until_staff_decide(name):
    def hand_in(bob):
        files = {f"ann/{path}": text for path, text in PERFECT.items()}
        files |= {f"bob/{path}": text for path, text in bob.items()}
        written(Path(), {"class.zip": zipped(files)})
        written(Path("class"), files)
        return grade(name, "--skeleton=mp2", IN_BOOK)

    assert [hand_in(work).cells["bob"] for work in (PERFECT, WEAK)] == ["90", "10"]
    for _ in range(2):
        assert hand_in(PERFECT)[:2] == (2, {"ann": "90"})
    shutil.copytree(BOOK, "copy")
    assert grade("--book=copy", "--withdraw=3")[:2] == (1, {"ann": "90", "bob": "10"})
    correct("bob,,90,He has returned to the first version")
    assert grade(IN_BOOK)[:2] == (0, {"ann": "90", "bob": "90"})


def test_imported_grade_of_withdrawn_work_is_a_problem_until_canvas_is_cleared():
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2")
    written(Path("mailed/dan"), PERFECT)
    grade("mailed", f"--book={BOOK}")
    export_roster(ann="90", bob="10", dan="90")
    result = grade(f"--book={BOOK}", "--withdraw=2")
    assert result.exit_code == 2
    assert "is withdrawn, or that belongs to a former group: dan (104) has 90" in result.stderr
    export_roster(ann="90", bob="10")
    assert grade(f"--book={BOOK}").exit_code == 1


def test_new_work_for_another_column_is_refused_but_the_column_alone_can_change():
    export_roster(titles=["Checkpoint (7)", "Final (8)"])
    grade(download(ann=WEAK, bob=WEAK), "--skeleton=mp2", "--column=Checkpoint")
    final = download(uploads={"ann": 1}, ann=PERFECT)
    assert grade(final, f"--book={BOOK}", "--column=Final")[:2] == (2, None)
    assert grade(f"--book={BOOK}", "--column=Final").cells == {"ann": "10", "bob": "10"}


def test_damaged_copy_in_the_book_is_a_doubt_until_the_work_is_passed_again():
    written(Path("mailed/cyd"), PERFECT)
    name = download(ann=PERFECT, bob=WEAK)
    grade(name, "mailed", "--skeleton=mp2")
    for path in WORK.glob("*.zip"):
        path.write_bytes(path.read_bytes()[:100])
    assert grade(name)[:2] == grade(IN_BOOK)[:2] == (2, {"ann": "90", "bob": "10"})
    grade(name, "mailed")
    assert grade(name).cells == ALL


@pytest.mark.parametrize("release", ["0.12", "0.13"])
def test_older_book_keeps_its_edition_and_its_counted_run(release):
    name = download(ann=PERFECT, bob=WEAK)
    first = grade(name, "--skeleton=mp2", "--edition=2014", "--count=worst")
    make_book_old(release)
    result = grade(name, "--skeleton=mp2", IN_BOOK)
    assert (result.cells, result.warnings) == (first.cells, [])
    options = (BOOK / "assignment.toml").read_text("utf-8").splitlines()
    assert {'edition = "2014"', 'count = "worst"'} <= {*options}


def test_book_keeps_its_edition_after_its_options_are_deleted():
    name = download(ann=PERFECT)
    grade(name, "--skeleton=mp2", "--edition=2014")
    (BOOK / "assignment.toml").unlink()
    grade(name, "--skeleton=mp2")
    assert 'edition = "2014"' in (BOOK / "assignment.toml").read_text("utf-8").splitlines()


@pytest.mark.release
def test_new_book_takes_the_edition_from_the_script_and_an_existing_book_keeps_its_own():
    name = download(ann=PERFECT, bob=WEAK)
    written(Path("mp2"), {"driver.sh": DRIVER + "kill -SEGV $$\n"})
    crashed = {"ann": "0", "bob": "0"}
    assert grade(name, "--skeleton=mp2").cells == crashed
    written(Path("mp2"), {"KVStoreGrader.sh": IGNORES_CRASH})
    assert grade(name, "--skeleton=mp2").cells == crashed
    assert grade(name, "--skeleton=mp2", "--book=new").cells == {"ann": "90", "bob": "10"}


def test_late_and_missing_work_is_named_until_it_has_a_correction():
    def list_named(result):
        return re.findall(r"(\w+) \(10\d\)", result.stderr)

    files = {"ann_101_501_work.zip": zipped(PERFECT), "bob_LATE_102_502_work.zip": zipped(WEAK)}
    Path("submissions.zip").write_bytes(zipped(files))
    assert list_named(grade("submissions.zip", "--skeleton=mp2")) == ["cyd", "dan", "bob"]
    correct("bob,,5,Late", "cyd,,0,No submission")
    assert list_named(grade("submissions.zip")) == ["dan"]


@pytest.mark.parametrize("is_of_release_0_15", [False, True])
def test_groups_stay_when_the_exported_grades_become_the_roster(is_of_release_0_15):
    groups = "name,canvas_user_id,group_name\nann,101,Red\nbob,102,Red\n"
    written(Path(), {"groups.csv": groups})
    Path("submissions.zip").write_bytes(zipped({"red_101_700101_work.zip": zipped(PERFECT)}))
    without_groups = grade("submissions.zip", "--skeleton=mp2")
    assert (without_groups.exit_code, without_groups.cells) == (2, {"ann": "90"})
    assert "the roster has no groups: red" in without_groups.warnings[0]
    assert grade(IN_BOOK, roster=["--roster=groups.csv"]).cells == {"ann": "90", "bob": "90"}
    if is_of_release_0_15:
        record = BOOK / ".ringscope-book" / "grading.json"
        text, count = re.subn(r',"roster_entries":\[.*?]', "", record.read_text("utf-8"))
        assert count == 1
        record.write_text(text, "utf-8")

    Path("new.zip").write_bytes(zipped({"red_102_701102_work.zip": zipped(WEAK)}))
    for _ in range(2):
        result = grade("new.zip", IN_BOOK)
        assert (result.cells, result.warnings) == ({"ann": "10", "bob": "10"}, [])
