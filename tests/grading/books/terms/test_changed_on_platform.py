"""An export replaces our earlier grades, but no other grade without a decision."""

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
    return grade(name, "--skeleton=mp2", "--book=submissions-grades", *words).cells.get("bob")


@pytest.mark.parametrize("changed", ["70.00", "0"])
def test_changed_grade_is_left_out_until_staff_decide_even_if_ours_changes(changed):
    assert [export(), export(has="10.00"), export(has=changed)] == ["10", None, None]
    notes = grade("submissions.zip", "--format=canvas").stderr
    assert f"bob (102) has {changed}, not 10" in notes
    assert export(has=changed, bob=PERFECT) is None
    assert grade("submissions.zip", "--format=canvas", "--replace-grades").cells == {"bob": "90"}
    assert export(has=changed, bob=PERFECT) == "90"
    assert export(has="71", bob=PERFECT) is None


def test_our_earlier_grades_are_replaced_until_the_platform_has_the_last_one():
    export()
    for points in "20", "30":
        correct(f"bob,,{points},Appeal")
        assert export() == points
    assert [export(has=existing) for existing in ("10", "20", "30", "20")] == [
        "30",
        "30",
        None,
        None,
    ]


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


def test_grade_from_another_book_is_replaced_only_after_a_decision():
    assert export("--book=mistake", bob=PERFECT) == "90"
    assert [export(has="90"), export("--replace-grades", has="90")] == [None, "10"]


def test_staff_are_told_if_the_roster_is_that_of_the_last_grading():
    def is_told(**roster):
        return "roster is the same" in grade("submissions.zip", **roster).stderr

    export()
    assert (is_told(), is_told(roster=())) == (True, True)
    export_roster(ann="90", bob="10")
    assert not is_told()


@pytest.mark.parametrize("release", ["0.12", "0.13"])
@pytest.mark.parametrize(("existing", "cell"), [("70", None), ("10", "90")])
def test_older_book_knows_its_last_table(release, existing, cell):
    export()
    make_book_old(release)
    assert export(has=existing, bob=PERFECT) == cell


def test_grade_log_replaces_a_grade_only_after_a_decision():
    logs = {"read.log": golden("read")}
    line = ["grade-log", download(ann=logs, bob=logs), "--roster=roster.csv", "--format=canvas"]
    assert read_cells(CliRunner().invoke(main, line).stdout) == {"ann": "43", "bob": "43"}
    export_roster(ann="43", bob="70")
    assert read_cells(CliRunner().invoke(main, line).stdout) == {}
    assert read_cells(CliRunner().invoke(main, [*line, "--replace-grades"]).stdout) == {"bob": "43"}
