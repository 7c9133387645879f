"""Which submissions are attempts at the same task, and which are copies of one attempt."""

from pathlib import Path

import pytest
from tests.grading.books.examples import ANN, BOB, CY

from ringscope.grading.submissions.attempts import drop_repeated, identify_attempts
from ringscope.support.intake.files import DiskFile
from ringscope.support.intake.trees import Student

FIRST = Path("first")
SECOND = Path("second")
THIRD = Path("third")


def tasks_of(*found):
    return [student.task for student in identify_attempts(found).values()]


def list_kept(*works):
    """Return the homes of the `works` that stay. Each is a student, files and a problem."""
    return [student.home for student, _, _ in drop_repeated(works, lambda work: work)]


def test_task_of_a_download_is_the_last_assignment_that_most_students_submitted():
    assert tasks_of((FIRST, ANN, "mp2"), (FIRST, ANN, "mp1")) == ["mp2"]
    assert tasks_of((FIRST, ANN, "mp1"), (FIRST, BOB, "mp1"), (FIRST, CY, "mp2")) == ["mp1"] * 3


def test_each_input_folder_and_platform_is_a_download_with_its_own_task():
    assert tasks_of((FIRST, ANN, "mp1"), (SECOND, ANN, "mp2")) == ["mp1", "mp2"]
    in_a = ANN._replace(home="a/ann")
    in_b = BOB._replace(home="b/bob")
    assert tasks_of((FIRST, in_a, "mp1"), (FIRST, in_b, "mp2")) == ["mp1", "mp2"]
    in_moodle = BOB._replace(platform="Moodle")
    assert tasks_of((FIRST, ANN, "mp1"), (FIRST, in_moodle, "mp2")) == ["mp1", "mp2"]


def test_students_in_one_folder_or_with_one_title_are_in_one_download():
    ann = ANN._replace(home="a/ann")
    bob = BOB._replace(home="a/bob")
    assert tasks_of((FIRST, ann, "mp1"), (FIRST, bob, "mp2")) == ["mp2", "mp2"]
    titled = ANN._replace(task="Homework")
    assert tasks_of((FIRST, titled, "mp1"), (SECOND, titled, "mp2")) == ["mp2", "mp2"]


@pytest.mark.parametrize("kind", [None, "node"])
def test_download_of_no_known_assignment_joins_the_others_only_if_they_agree(kind):
    unknown = (FIRST, ANN._replace(task="Homework"), kind)
    assert tasks_of(unknown) == ["Homework"]
    assert tasks_of(unknown, (SECOND, ANN, "mp1")) == ["mp1", "mp1"]
    assert tasks_of(unknown, (SECOND, ANN, "mp1"), (THIRD, ANN, "mp2"))[0] == "Homework"


def test_only_an_attempt_from_a_platform_gets_a_task_and_a_home_in_its_input():
    ann = ANN._replace(home="ann")
    bob = Student("bob", "", "")
    students = identify_attempts([(FIRST, ann, "mp2"), (FIRST, bob, "mp2")])
    assert students[FIRST, ann] == ann._replace(task="mp2", home="first/ann")
    assert students[FIRST, bob] == bob


def test_copy_of_an_attempt_in_another_download_is_dropped_whole():
    homes = ["b", "b", "a", "a", "c", "c"]
    assert list_kept(*[(ANN._replace(home=home), {}, "") for home in homes]) == ["a", "a"]
    assert list_kept(*[(ANN._replace(home=home), {}, "") for home in "ab"]) == ["a"]


@pytest.mark.parametrize(("student", "problem"), [
    (BOB, ""), (ANN._replace(attempt="2"), ""), (ANN._replace(task="mp1"), ""), (ANN, "unreadable"),
])  # fmt: skip
def test_other_student_attempt_task_or_problem_is_no_copy(student, problem):
    first = (ANN._replace(home="a"), {}, "")
    assert list_kept(first, (student._replace(home="b"), {}, problem)) == ["a", "b"]


def test_plain_folders_are_never_copies():
    works = [(Student("ann", "", "", home=home), {}, "") for home in "ab"]
    assert list_kept(*works) == ["a", "b"]


def test_attempt_is_a_copy_only_if_names_and_contents_of_its_files_are_the_same(tmp_path):
    works = []
    for home, name, text in ("a", "x", "1"), ("b", "x", "2"), ("c", "y", "1"), ("d", "x", "2"):
        (tmp_path / home).write_text(text)
        works.append((ANN._replace(home=home), {name: DiskFile(tmp_path / home)}, ""))
    assert list_kept(*works) == ["a", "b", "c"]
