"""A new roster keeps the groups and the former names that the class's work was matched by."""

from functools import reduce

import pytest

from ringscope.grading.students.earlier_rosters import list_entries, with_earlier
from ringscope.grading.students.roll_call import call_roll
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.trees import Student


def canvas(**groups):
    ids = {"ann": "1", "bob": "2", "cyd": "3"}
    students = [
        Enrolled(name, ids[name], [name, ids[name]], group) for name, group in groups.items()
    ]
    return Roster(students, "Canvas")


def follow(*rosters):
    return reduce(lambda last, new: with_earlier(new, list_entries(last)), rosters)


def list_groups(*rosters):
    return [student.group for student in follow(*rosters).students]


GROUPS = canvas(ann="red", bob="red", cyd="blue")
GRADES = canvas(ann="", bob="", cyd="")


@pytest.mark.parametrize(
    ("between", "groups"),
    [
        ([], ["red", "red", "blue"]),
        ([GRADES, GRADES], ["red", "red", "blue"]),
        ([canvas(cyd="")], ["red", "red", "blue"]),
        ([canvas(ann="red", bob="blue", cyd="")], ["red", "blue", ""]),
    ],
    ids=["next", "repeated", "one section", "new groups"],
)
def test_roster_without_groups_has_the_last_known_group_of_each_student(between, groups):
    assert list_groups(GROUPS, *between, GRADES) == groups


def test_groups_of_a_plain_table_are_found_by_login_or_name():
    table = Roster([Enrolled("A. Lee", "ann", ["ann"], "red"), Enrolled("Bob", group="blue")])
    assert list_groups(table, GRADES) == ["red", "blue", ""]


def test_student_does_not_get_the_group_of_a_namesake_who_has_left():
    left = Enrolled("Wei Chen", "wc1", ["wc1"], "red")
    stays = Enrolled("Wei Chen", "wc2", ["wc2"], "blue")
    assert list_groups(Roster([left, stays]), Roster([Enrolled("Wei Chen", "wc2", ["wc2"])])) == [
        "blue"
    ]


@pytest.mark.parametrize("platform", ["", "Canvas"])
def test_namesake_who_joins_later_gets_no_group(platform):
    before = Roster([Enrolled("Wei Chen", "wc1", ["wc1"], "red")])
    assert list_groups(before, Roster([Enrolled("Wei Chen", "7", ["wc2"])], platform)) == [""]


def test_moodle_folder_with_a_former_name_stays_with_its_student():
    rosters = [Roster([Enrolled(name, "102")], "Moodle") for name in ("Wei Chen", "Vi Chen")]
    old, group = Student("Wei Chen", "102", "Moodle"), Student("Team 4", "102", "Moodle")
    call = call_roll(follow(*rosters, rosters[-1]), [old, group])
    assert (call.known[old].people[0].name, call.unknown) == ("Vi Chen", ["Team 4 (102)"])


@pytest.mark.parametrize(
    ("names", "roster", "groups"),
    [
        (["red", "blue"], GRADES, ["blue", "red"]),
        (["team1", "team3"], GRADES, ["team1", "team3"]),
        (["red", "blue"], GROUPS, []),
        (["leeann", "formername"], GRADES, []),
        (["1", "3"], GRADES, []),
    ],
)
def test_canvas_download_of_groups_needs_a_roster_with_groups(names, roster, groups):
    students = [Student(name, number, "Canvas") for name, number in zip(names, "13", strict=True)]
    assert call_roll(roster, students).groups == groups
