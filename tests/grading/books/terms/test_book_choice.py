"""A command with new work continues a grade book only if `--book` names it."""

import re
import shlex
import shutil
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


def grade_checkpoint():
    export_roster(titles=["Checkpoint (7)", "Final (8)"])
    words = download(ann=WEAK, bob=WEAK, cyd=WEAK), "--skeleton=mp2", "--column=Checkpoint"
    assert f"pass --book {BOOK}." in grade(*words).stderr
    correct("ann,,excused,Ill")


def test_nothing_of_a_checkpoint_reaches_the_final_hand_in():
    grade_checkpoint()
    checkpoint = snapshot(BOOK)
    final = download(uploads=LATER, ann=PERFECT, bob=WEAK), "--skeleton=mp2", "--column=Final"
    assert len(ask(*final, "--format=canvas")) == 2
    continued, begun = ask(*final)
    assert (continued[-1], answer(begun)) == (BOOK, {"ann": "90", "bob": "10"})
    assert "Checkpoint" not in Path(begun[-1], "canvas.csv").read_text("utf-8")
    result = grade(*final)
    assert (result.book, result.warnings, snapshot(BOOK)) == (begun[-1], [], checkpoint)
    late = ask(download(dan=PERFECT))
    assert [command[-1] for command in late] == [BOOK, begun[-1], "submissions-mp2-2-grades"]


def test_wrong_column_is_changed_by_repeating_the_command():
    grade_checkpoint()
    result = grade("submissions.zip", "--column=Final")
    assert (result.book, result.cells["ann"]) == (BOOK, "EX")


def test_offered_command_adds_a_newer_download_to_the_book():
    grade_checkpoint()
    continued, _ = ask(download(uploads={"bob": 1}, ann=WEAK, bob=PERFECT))
    assert answer(continued) == {"ann": "EX", "bob": "90", "cyd": "10"}


def test_download_with_another_name_begins_a_book_and_says_so():
    grade_checkpoint()
    result = grade(download("submissions (1).zip", ann=WEAK, bob=WEAK), "--skeleton=mp2")
    assert (result.book, result.cells) == ("submissions (1)-grades", {"ann": "10", "bob": "10"})
    assert "This grade book is new" in result.stderr


def test_second_hand_in_in_folders_neither_replaces_nor_completes_the_first():
    for student in "ann", "bob", "cyd":
        written(Path("class", student), WEAK)
    grade("class", "--skeleton=mp2")
    checkpoint = snapshot("class-grades")
    shutil.rmtree("class/cyd")
    for student in "ann", "bob":
        written(Path("class", student), PERFECT)
    _, begun = ask("class", "--skeleton=mp2")
    assert answer(begun) == {"ann": "90", "bob": "90"}
    assert snapshot("class-grades") == checkpoint
