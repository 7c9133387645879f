"""A command that may continue a book or begin another hand-in asks. A clear command does not."""

import re
import shlex
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.grading.books.terms.course import (
    IDS,
    correct,
    download,
    export_roster,
    grade,
    read_cells,
    snapshot,
    solution,
)
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.support.intake.forms import written

from ringscope.cli import main

pytestmark = [NEEDS_MAKE, pytest.mark.slow, pytest.mark.usefixtures("in_course")]
BOOK = "submissions-grades"
PERFECT, WEAK = solution("mp2"), solution("mp2", 2)
LATER = dict.fromkeys(IDS, 1)


def ask(*words):
    """Check that the command stops and writes nothing. Return the commands that it offers."""
    before = snapshot(".")
    result = grade(*words)
    assert (result[:2], snapshot(".") == before) == ((2, None), True)
    return [shlex.split(line) for line in re.findall(r"(?m)^  ringscope (.*)", result.stderr)]


def answer(command):
    CliRunner().invoke(main, command, catch_exceptions=False)
    return read_cells(Path(command[-1], "canvas.csv").read_text("utf-8"))


def grade_checkpoint(name="submissions.zip"):
    export_roster(titles=["Checkpoint (7)", "Final (8)"])
    words = download(name, ann=WEAK, bob=WEAK, cyd=WEAK), "--skeleton=mp2", "--column=Checkpoint"
    book = grade(*words).book
    correct("ann,,excused,Ill", table=f"{book}/corrections.csv")
    assert grade(*words).cells == {"ann": "EX", "bob": "10", "cyd": "10"}


@pytest.mark.parametrize("column", [["--column=Final"], []])
def test_nothing_of_a_checkpoint_reaches_the_final_hand_in(column):
    grade_checkpoint()
    checkpoint = snapshot(BOOK)
    final = download(uploads=LATER, ann=PERFECT, bob=WEAK), "--skeleton=mp2", *column
    assert len(ask(*final, "--format=canvas")) == 2
    continued, begun = ask(*final)
    assert (continued[-1], answer(begun)) == (BOOK, {"ann": "90", "bob": "10"})
    assert "Checkpoint" not in Path(begun[-1], "canvas.csv").read_text("utf-8")
    result = grade(*final)
    assert (result.book, result.warnings, snapshot(BOOK)) == (begun[-1], [], checkpoint)


def test_late_work_asks_for_one_of_two_hand_ins_unless_its_column_shows_it():
    grade_checkpoint()
    final = download(uploads=LATER, ann=PERFECT, bob=WEAK), "--skeleton=mp2", "--column=Final"
    grade(*final, "--book=submissions-mp2-grades")
    assert len(ask(download(dan=PERFECT))) == 3
    assert grade("submissions.zip", "--column=Final").book == "submissions-mp2-grades"


def test_wrong_column_is_changed_by_repeating_the_command():
    grade_checkpoint()
    result = grade("submissions.zip", "--column=Final")
    assert (result.book, result.cells["ann"]) == (BOOK, "EX")


def test_same_column_continues_with_a_newer_download():
    grade_checkpoint()
    name = download(uploads={"bob": 1}, ann=WEAK, bob=PERFECT, cyd=WEAK)
    assert grade(name, "--column=7").cells == {"ann": "EX", "bob": "90", "cyd": "10"}


@pytest.mark.parametrize("name", ["final.zip", "submissions (1).zip"])
def test_hand_in_with_its_own_name_and_column_gets_its_own_book(name):
    grade_checkpoint()
    result = grade(download(name, LATER, ann=PERFECT, bob=WEAK), "--skeleton=mp2", "--column=Final")
    assert (result.cells, result.warnings) == ({"ann": "90", "bob": "10"}, [])


def test_script_grades_hand_ins_with_different_names():
    for name, others in ("week1.zip", {"cyd": WEAK}), ("week2.zip", {"uploads": {"bob": 1}}):
        result = grade(download(name, ann=PERFECT, bob=WEAK, **others), "--skeleton=mp2")
        assert result.book == name.replace(".zip", "-grades")


def test_download_that_the_browser_has_numbered_asks():
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2", "--book=mine")
    name = download("submissions (1).zip", {"bob": 1}, ann=PERFECT, bob=PERFECT)
    continued, begun = ask(name, "--skeleton=mp2")
    assert (continued[-1], begun[-1]) == ("mine", "submissions (1)-grades")
    assert answer(continued) == {"ann": "90", "bob": "90"}


def test_renamed_download_asks_if_a_new_book_would_lack_mailed_work():
    written(Path("mailed/cyd"), PERFECT)
    grade(download(ann=PERFECT, bob=WEAK), "mailed", "--skeleton=mp2")
    continued, _ = ask(download("friday.zip", ann=PERFECT, bob=WEAK), "--skeleton=mp2")
    assert answer(continued)["cyd"] == "90"


def test_class_in_which_every_upload_is_new_asks():
    everybody = dict.fromkeys(IDS, WEAK)
    grade(download(**everybody), "--skeleton=mp2")
    assert len(ask(download(uploads=LATER, **everybody))) == 2
    assert grade(download(uploads=LATER | {"ann": 0}, **everybody)).book == BOOK


def test_folder_in_which_everybody_has_changed_overnight_continues_its_book():
    for work in WEAK, PERFECT:
        for student in IDS:
            written(Path("repos", student), work)
        assert grade("repos", "--skeleton=mp2").book == "repos-grades"


def test_question_offers_the_book_that_has_these_uploads():
    grade_checkpoint()
    final = {"uploads": LATER, "ann": PERFECT, "bob": WEAK}
    grade(download("submissions (1).zip", **final), "--skeleton=mp2", "--book=final")
    for name, books in ("submissions (2).zip", ["final"]), ("submissions.zip", [BOOK, "final"]):
        *continued, _ = ask(download(name, **final), "--skeleton=mp2")
        assert [command[-1] for command in continued] == books


def test_download_with_its_own_name_and_only_new_uploads_gets_its_own_book():
    grade_checkpoint()
    result = grade(download("final.zip", LATER, ann=PERFECT, bob=WEAK), "--skeleton=mp2")
    assert (result.book, result.cells) == ("final-grades", {"ann": "90", "bob": "10"})
