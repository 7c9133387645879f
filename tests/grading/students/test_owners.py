"""Which folders of a class belong to which student."""

from pathlib import Path
from posixpath import basename

import pytest

from ringscope.grading.students.owners import Owners, count_names, name_owner, separate_namesakes
from ringscope.grading.students.roll_call import RosterIndex
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.files import DiskFile
from ringscope.support.intake.trees import FileTree, Student, parent_of

STUDENTS = [
    Enrolled("ann", group="red"),
    Enrolled("bob", group="red"),
    Enrolled("cy"),
    Enrolled("Master"),
]
ROSTER = RosterIndex(Roster(STUDENTS))
NO_ROSTER = RosterIndex(None)


def find_owners(paths, roster=NO_ROSTER, origin="input", **fields):
    """Return the owners' names by folder. A file called `1` or `2` is the work for MP1 or MP2."""
    tree = FileTree(**fields)
    work = {}
    for path in paths.split():
        tree.add(path, DiskFile(Path(path)))
        if basename(path) in ("1", "2"):
            work[parent_of(path)] = basename(path)
    for path in tree.problems:
        tree.add(path)

    def has_no_assignment_twice(folders):
        return len({work[folder] for folder in folders}) == len(folders)

    owners = Owners(tree, work, has_no_assignment_twice, Path(origin), roster).find()
    return {folder: student.name for folder, student in owners.items()}


def named(*folders):
    return {folder: folder for folder in folders}


def test_layout_decides_without_a_roster():
    cases = [
        ("1", {"": "input"}),
        ("1 docs/x", {"": "input"}),
        ("1 ann/2", {"": "input"}),
        ("1 ann/1 bob/1", {"": "input", "ann": "ann", "bob": "bob"}),
        ("mp1/1 mp2/2", {"": "input"}),
        ("ann/mp1/1", named("ann")),
        ("ann/src/1", {"ann/src": "ann"}),
        ("src/1", {"src": "input"}),
        ("ann/1 bob/2", named("ann", "bob")),
        ("x/ann/1 x/bob/1", {"x/ann": "ann", "x/bob": "bob"}),
        ("ann/mp1/1 ann/mp2/2 bob/1", named("ann", "bob")),
        ("ann/old/1 ann/new/1 bob/1", named("ann", "bob")),
        ("ann/2024-01-02/1 ann/2024-01-03/1 bob/1", named("ann", "bob")),
        ("2024-01-02/1 2024-01-03/1", named("2024-01-02", "2024-01-03")),
        ("x/ann/1 x/bob/1 cy/1", named("x/ann", "x/bob", "cy")),
        ("x/1 x/ann/1 x/bob/1 cy/1", named("x", "x/ann", "x/bob", "cy")),
        ("x/old/ann/1 x/old/bob/1 x/new/1 cy/1", named("x/old/ann", "x/old/bob", "x/new", "cy")),
        ("mp1/ann/1 mp1/bob/1 cy/1", {"mp1/ann": "ann", "mp1/bob": "bob", "cy": "cy"}),
        ("late/ann/1 bob/1", named("late/ann", "bob")),
        ("late/2024-01-02/1 bob/1", named("late/2024-01-02", "bob")),
        ("late/src/1 bob/1", named("late", "bob")),
        ("late/src/1 late/ann/x bob/1", named("late", "bob")),
        ("ann/gossip/1 ann/ring/2 bob/1", named("ann", "bob")),
        ("late/ann/x bob/1 cy/1", named("late/ann", "bob", "cy")),
        ("test1/1 test2/2", {"": "input"}),
        ("test1/1 bob/2", named("test1", "bob")),
        ("mp1_ann/1 mp2_ann/2", {"": "input"}),
        ("mp1_ann/1 mp2_bob/2", named("mp1_ann", "mp2_bob")),
        ("mp1_ann/1 test2/2", named("mp1_ann", "test2")),
        ("ann/1 bob/x", named("ann", "bob")),
        ("ann/1 ann_report/x", {"": "input"}),
        ("src/1 bob/x", {"": "input"}),
        ("ann/1 ann/MP1Node.cpp docs/x", {"": "input"}),
        ("ann/1 docs/MP1Node.cpp", named("ann")),
        ("ann/1 docs/bob.rar", named("ann")),
        ("ann/1 bob/1 cy/x docs/x late/x node_modules/x", named("ann", "bob", "cy")),
    ]
    for paths, owners in cases:
        assert find_owners(paths) == owners


def test_folder_of_an_enrolled_student_or_group_includes_its_subfolders():
    cases = [
        ("ann/x/1 ann/y/1 bob/1", named("ann", "bob")),
        ("ann/x/1 ann/y/1", named("ann")),
        ("kv-ann/x/1 kv-ann/y/1 bob/1", named("kv-ann", "bob")),
        ("ann/ann/1 ann/bob/1 cy/1", named("ann", "cy")),
        ("ann/bob/1 ann/cy/1 dee/1", named("dee")),
        ("ann/1 ann/bob/x ann/cy/x dee/1", named("ann", "dee")),
        ("kv-ann/bob/1 dee/1", named("kv-ann", "dee")),
        ("kv-ann/bob/1 kv-ann/cy/2 dee/1", named("kv-ann/bob", "kv-ann/cy", "dee")),
        ("x/y/ann/1 bob/1", named("x/y/ann", "bob")),
        ("x/ann/z bob/1 cy/1", named("x/ann", "bob", "cy")),
        ("red/x/1 red/y/1 cy/1", named("red", "cy")),
        ("red/x/1 red/y/1", named("red")),
        ("red/ann/1 cy/1", named("cy")),
        ("red/ann/1 red/x/1 cy/1", named("cy")),
        ("red/ann/1 red/bob/2 cy/1", named("cy")),
        ("red/ann/1 red/bob/1 cy/1", named("red/ann", "red/bob", "cy")),
        ("master/1", named("master")),
    ]
    for paths, owners in cases:
        assert find_owners(paths, ROSTER) == owners


def test_input_with_a_students_name_is_a_class_if_it_has_two_other_students():
    assert find_owners("bob/1 x/1", ROSTER, "ann") == {"": "ann"}
    assert find_owners("bob/1 cy/1", ROSTER, "ann") == named("bob", "cy")


def test_input_with_a_sections_name_may_hold_the_work_of_one_student():
    assert find_owners("mp1_ann/1 mp2_ann/2", origin="late") == {"": "late"}
    assert find_owners("ann/x bob/x", origin="late") == named("ann", "bob")


@pytest.mark.parametrize("top", ["download", "ann", "red"])
def test_platform_names_the_owner_whatever_the_folders_are_called(top):
    students = {
        f"{top}/src": Student("Dee", "4", "Canvas"),
        f"{top}/docs": Student("Eve", "5", "Canvas"),
    }
    paths = f"{top}/src/x/1 {top}/src/y/1 {top}/docs/x"
    assert find_owners(paths, ROSTER, students=students) == {
        f"{top}/src": "Dee",
        f"{top}/docs": "Eve",
    }


def test_only_named_work_beside_a_download_is_a_submission():
    fields = {"students": {"a": Student("Ann", "1", "Canvas")}, "downloads": {"": "Canvas"}}
    assert find_owners("a/1 bob/1 cy/x solution/1", **fields) == {"a": "Ann", "bob": "bob"}


def test_archive_that_was_not_opened_is_a_submission_under_any_name():
    assert find_owners("ann/1 bob/1", problems={"src": "damaged"}) == named("ann", "bob", "src")


def test_single_python_node_does_not_belong_to_the_owner_of_its_folder():
    assert find_owners("1", ROSTER, "ann/solution") == {"": "ann"}
    assert find_owners("1", ROSTER, "ann/solution.py") == {"": "solution"}


def test_generic_name_is_replaced_by_a_student_in_the_two_parent_folders():
    cases = [
        ("ann/dee", "dee"),
        ("ann/master", "master"),
        ("ann/x/src", "ann"),
        ("ann/x/y/src", "src"),
    ]
    for origin, owner in cases:
        assert name_owner(Path(origin), basename(origin), ROSTER) == owner


def test_folder_of_an_assignment_belongs_to_its_parent_even_without_a_roster(tmp_path):
    (tmp_path / "dee/mp1").mkdir(parents=True)
    (tmp_path / "dee/src").mkdir()
    names = [name_owner(tmp_path / "dee" / name, name, NO_ROSTER) for name in ("mp1", "mp2", "src")]
    assert names == ["dee", "mp2", "src"]


def test_personal_names_are_counted_just_below_the_common_folder():
    assert count_names([]) == 0
    assert count_names(["x/y/ann/a", "x/y/ann_old/b", "x/y/bob/c", "x/y/src", "x/y/test1"]) == 2
    assert count_names(["ann/a", "bob/a"]) == 2


def test_name_without_an_id_may_be_two_people_if_both_submit_one_assignment():
    cases = [
        ("", "mp1", ["a/ann", "b/ann"]),
        ("", None, ["a/ann", "b/ann"]),
        ("", "mp2", ["ann", "ann"]),
        ("1", "mp1", ["ann", "ann"]),
    ]
    for student_id, second_kind, names in cases:
        ann = Student("ann", student_id, "")
        renamed = separate_namesakes([(Path("a"), ann, "mp1"), (Path("b/ann"), ann, second_kind)])
        assert [student.name for student in renamed.values()] == names


def test_name_that_fits_two_students_does_not_claim_a_folder():
    roster = RosterIndex(Roster([Enrolled("ann"), Enrolled("ann")]))
    assert find_owners("ann/x/1 ann/y/1 bob/1", roster) == named("ann/x", "ann/y", "bob")


def test_input_without_work_or_folders_is_one_submission():
    assert find_owners("notes") == {"": "input"}
