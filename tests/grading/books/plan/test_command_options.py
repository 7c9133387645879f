"""The settings that follow from the options of `grade-program`, and the maximum points."""

from pathlib import Path

import pytest
from tests.grading.books.plan.examples import (
    command_of,
    write,
    write_program,
    write_staff_mp1,
    write_tests,
)

from ringscope.grading.books.command_options import OptionConflictError, list_assignments
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.grading.submissions.programs.own_tests import OwnTest, OwnTests

MEGABYTE = 1 << 20


@pytest.mark.parametrize(("kind", "graded", "assignments"), [
    ("auto", None, []), ("both", None, ["mp1", "mp2"]), ("mp1", "mp1", ["mp1"]),
    ("mp2", "mp2", ["mp2"]),
])  # fmt: skip
def test_batch_has_a_kind_only_if_staff_choose_one_assignment(kind, graded, assignments):
    assert command_of(kind=kind).make_batch_options().kind == graded
    assert list_assignments(kind, None) == assignments


def test_each_option_reaches_the_batch():
    command = command_of(
        runs=3, count="best", edition="2015", seconds=2, memory=100, output=7, processes=9,
        skeleton=Path("starter"), keep=Path("logs"),
    )  # fmt: skip
    options = command.make_batch_options()
    assert (options.runs, options.counted, options.edition) == (3, "best", "2015")
    assert (options.skeleton, options.keep) == (Path("starter"), Path("logs"))
    assert (options.tests, options.secrets, options.staff_mp1) == (OwnTests(), (), None)
    limits = options.limits
    assert (limits.cpu, limits.processes) == (2, 9)
    assert (limits.memory, limits.output) == (100 * MEGABYTE, 7 * MEGABYTE)


def test_own_tests_and_their_scenarios_are_secret(in_course):
    tests = write_tests()
    options = command_of(tests=tests).make_batch_options()
    assert [test.name for test in options.tests.test] == ["twenty"]
    assert options.secrets == (tests, Path("secret/twenty.conf"))


def test_staffs_mp1_is_refused_if_only_mp1_is_graded(in_course):
    solution = write_staff_mp1()
    for kind in "auto", "both", "mp2":
        assert command_of(kind=kind, staff_mp1=solution).make_batch_options().staff_mp1 == solution
    for options in {"kind": "mp1"}, {"skeleton": write_program("starter", "mp1")}:
        with pytest.raises(OptionConflictError, match="--staff-mp1"):
            command_of(staff_mp1=solution, **options).make_batch_options()


@pytest.mark.parametrize("kind", ["mp1", "mp2"])
def test_skeleton_of_one_assignment_chooses_it_and_cannot_grade_both(in_course, kind):
    skeleton = write_program("starter", kind)
    assert list_assignments("auto", skeleton) == [kind]
    with pytest.raises(OptionConflictError, match="--kind both"):
        list_assignments("both", skeleton)


def test_skeleton_with_a_folder_for_each_assignment_grades_both_unless_staff_choose(in_course):
    write_program("starter/mp1", "mp1")
    write_program("starter/mp2")
    assert list_assignments("auto", Path("starter")) == ["mp1", "mp2"]
    assert list_assignments("both", Path("starter")) == ["mp1", "mp2"]
    assert list_assignments("mp2", Path("starter")) == ["mp2"]


def test_skeleton_whose_files_show_no_assignment_chooses_none(in_course):
    write("starter/Makefile")
    assert list_assignments("auto", Path("starter")) == []


def test_only_stored_options_with_another_value_are_differences():
    assert command_of(runs=3).list_differences({"runs": 3, "count": "best"}) == ["count"]


@pytest.mark.parametrize(("edition", "mp1"), [("2023", 90), ("2015-accuracy", 100), ("2014", 80)])
def test_edition_decides_the_maximum_of_mp1(edition, mp1):
    assert compute_maxima(edition) == {"mp1": mp1, "mp2": 90}


def test_strict_rubric_has_90_points_in_every_edition():
    assert compute_maxima("2014", is_strict=True) == {"mp1": 90, "mp2": 90}


@pytest.mark.parametrize(("official", "maxima"), [
    (True, {"mp1": 95, "mp2": 100}), (False, {"mp1": 5, "mp2": 10}),
])  # fmt: skip
def test_own_tests_add_to_their_assignment_or_replace_the_official_tests(official, maxima):
    tests = OwnTest("a.conf", 10, assignment="mp2"), OwnTest("b.conf", 5, assignment="mp1")
    assert compute_maxima("2023", OwnTests(tests, official)) == maxima
