"""An export replaces our earlier grades, but not a grade that staff changed on the platform."""

import pytest
from click.testing import CliRunner
from tests.grading.books.terms.course import (
    correct,
    download,
    export_roster,
    grade,
    make_book_old,
    read_cells,
    solution,
)
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.support.intake.forms import golden

from ringscope.cli import main

pytestmark = [NEEDS_MAKE, pytest.mark.slow, pytest.mark.usefixtures("in_course")]
PERFECT, WEAK = solution("mp2"), solution("mp2", 2)


def export(*words, bob=WEAK, has="", ann="90", worth=90):
    """Grade the class while Canvas `has` this grade for Bob, and return his cell in our table."""
    export_roster(worth=worth, ann=ann, bob=has)
    name = download(uploads={"bob": bob is PERFECT}, ann=PERFECT, bob=bob)
    return grade(name, "--skeleton=mp2", *words).cells.get("bob")


@pytest.mark.parametrize("words", [[], ["--format=canvas"]])
@pytest.mark.parametrize("changed", ["70.00", "0", ""])
def test_changed_grade_is_left_out_until_ours_changes(words, changed):
    assert [export(*words), export(*words, has="10.00")] == ["10", "10"]
    for existing in changed, changed, "10.00", changed:
        assert export(*words, has=existing) is None
    notes = grade("submissions.zip", "--skeleton=mp2", *words).stderr
    assert f"bob (102) has {changed or 'no grade'}, not 10" in notes
    for _ in range(2):
        assert export(*words, has=changed, bob=PERFECT) == "90"


def test_grade_that_was_there_first_is_replaced_however_often_staff_grade():
    assert [export(has="40"), export(has="40")] == ["10", "10"]


def test_our_earlier_grades_are_replaced_until_the_platform_has_the_last_one():
    export()
    for points in "20", "30":
        correct(f"bob,,{points},Appeal")
        assert export() == points
    assert [export(has=existing) for existing in ("10", "20", "30", "20")] == ["30"] * 3 + [None]


def test_correction_replaces_the_changed_grade_and_undoing_it_does_not():
    export()
    assert export(has="70") is None
    correct("bob,,10,The change in Canvas was a mistake")
    assert export(has="70") == "10"
    correct()
    assert export(has="70") is None


def test_student_who_is_excused_after_a_correction_stays_excused():
    export()
    correct("bob,,5,Late")
    assert [export(), export(has="EX")] == ["5", None]


def test_new_maximum_of_the_column_rescales_only_our_grades():
    export()
    assert export(has="10", worth=180) == "20"
    assert [export(has="70", worth=180), export(has="70", worth=45)] == [None, None]


def test_column_that_was_cleared_for_everybody_is_filled_again():
    assert [export(), export(has="10"), export(ann="")] == ["10"] * 3


@pytest.mark.parametrize(("ann", "cell"), [("90", None), ("55", "10")])
def test_table_for_an_unknown_column_counts_only_where_it_was_imported(ann, cell):
    grade(download(ann=PERFECT, bob=WEAK), "--skeleton=mp2", roster=())
    assert export(has="70", ann=ann) == cell


def test_grades_that_another_book_sent_by_mistake_are_replaced():
    export()
    export("--book=mistake", bob=solution("mp2", 3), has="10")
    assert export(has="50") == "10"


def test_grades_of_the_other_assignment_in_our_column_are_replaced():
    export()
    mp1 = download("mp1.zip", ann=solution("mp1"), bob=solution("mp1", 1))
    assert grade(mp1, "--skeleton=mp1", "--column=501").cells["bob"] == "30"
    assert export(has="30") == "10"


def test_staff_are_told_if_the_roster_is_that_of_the_last_grading():
    def is_told(**roster):
        return "roster is the same" in grade("submissions.zip", **roster).stderr

    export()
    assert (is_told(), is_told(roster=())) == (True, True)
    export_roster(ann="90", bob="10")
    assert not is_told()


def test_new_book_of_the_class_knows_what_the_first_book_has_exported():
    export()
    assert export("--book=second", has="70") is None


@pytest.mark.parametrize("release", ["0.12", "0.13"])
@pytest.mark.parametrize(("before", "after", "cell"), [("", "70", None), ("40", "40", "10")])
def test_older_book_knows_its_last_table(release, before, after, cell):
    export(has=before)
    make_book_old(release)
    assert export(has=after) == cell


def test_grade_log_leaves_out_a_changed_grade():
    logs = {"read.log": golden("read")}
    line = ["grade-log", download(ann=logs, bob=logs), "--roster=roster.csv", "--format=canvas"]
    assert read_cells(CliRunner().invoke(main, line).stdout) == {"ann": "43", "bob": "43"}
    export_roster(ann="43", bob="70")
    for _ in range(2):
        assert read_cells(CliRunner().invoke(main, line).stdout) == {"ann": "43"}


def test_grade_log_warns_of_forgotten_corrections_after_a_resubmission():
    def is_warned(*words):
        line = ["grade-log", "submissions.zip", "--roster=roster.csv", "--format=canvas", *words]
        return "leaves out. They were for bob (80)" in CliRunner().invoke(main, line).stderr

    logs = {"read.log": golden("read")}
    download(ann=logs, bob=logs)
    correct("bob,mp2,80,Appeal", table="fixes.csv")
    assert not is_warned("--corrections=fixes.csv")
    download(uploads={"bob": 1}, ann=logs, bob=logs | {"create.log": golden("create")})
    assert is_warned()
    correct(table="fixes.csv")
    assert not is_warned("--corrections=fixes.csv")
