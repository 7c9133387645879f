"""Further cases of "What a grade book keeps" in docs/reference/submissions.md."""

from pathlib import Path

import pytest
from tests.grading.books.examples import ANN, BOB, CY

from ringscope.grading.books.kept_work import Attempt
from ringscope.grading.books.newest_work import find_newest_work
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.programs.submission import FoundClass, Submission
from ringscope.support.intake.trees import Student

IN_FOLDER = Student("ann", "", "")
FIRST = ANN._replace(attempt="1")
SECOND = ANN._replace(attempt="2")


class WorkInMemory:
    """Has the methods of `KeptWork`, but needs no zips. An attempt's file is its content."""

    def __init__(self, works):
        self._works = works

    def list_attempts(self):
        return [Attempt([work], file=Path(work.digest)) for work in self._works]

    def load(self, attempt):
        return attempt


def work_in(path, student, content, **fields):
    return Submission(student.name, Path(path).resolve(), student, {}, digest=content, **fields)


def merge(inputs, given, stored, **notes):
    found = FoundClass(given, Inventory(**notes))
    return find_newest_work(
        found, [Path(name) for name in inputs], WorkInMemory(stored), [], "last"
    )


def contents_of(newest):
    return [work.digest for work in newest.found.submissions]


def test_class_has_the_platforms_of_kept_work_and_the_stray_files_of_the_inputs():
    students = ANN, BOB._replace(platform="Moodle"), CY._replace(platform="Moodle"), IN_FOLDER
    stored = [work_in("a.zip", student, student.name) for student in students]
    newest = merge(["b.zip"], [], stored, platforms=["Canvas"], unassigned=["notes.txt"])
    assert newest.found.inventory == Inventory(["Canvas", "Moodle"], ["notes.txt"])


def test_kept_work_gets_another_name_if_a_given_submission_has_its_name():
    given = [work_in("b.zip", SECOND, "new")._replace(name="Work")]
    stored = [work_in("a.zip", BOB, "bob")._replace(name="work")]
    newest = merge(["b.zip"], given, stored)
    assert [work.name for work in newest.found.submissions] == ["Work", "work-2"]
    assert [attempt.student for attempt in newest.kept] == [BOB]


@pytest.mark.parametrize(("student", "content", "is_obsolete", "count"), [
    (ANN._replace(attempt="3"), "other", True, 1), (FIRST, "other", False, 0),
    (SECOND, "same", True, 0), (ANN, "same", True, 0),
])  # fmt: skip
def test_attempt_remembers_only_other_work_that_it_replaces(student, content, is_obsolete, count):
    newest = merge(
        ["b.zip"], [work_in("b.zip", student, content)], [work_in("a.zip", SECOND, "same")]
    )
    assert (newest.obsolete == [Path("same")]) == is_obsolete
    assert len(newest.attempts[0].replaced) == count


@pytest.mark.parametrize(("path", "doubt", "kept"), [
    ("class.zip", "cannot be opened", []), ("class.zip", "", ["old"]),
    ("class.zip/ann", "cannot be opened", ["old"]),
])  # fmt: skip
def test_broken_download_is_forgotten_once_it_can_be_opened(path, doubt, kept):
    stored = [work_in(path, Student("class", "", ""), "old", doubt=doubt)]
    assert contents_of(merge(["class.zip"], [], stored)) == kept


def test_later_attempt_that_the_book_has_already_does_not_replace_an_earlier_one():
    stored = [work_in("a.zip", FIRST, "first"), work_in("b.zip", SECOND, "second")]
    assert contents_of(merge(["b.zip"], stored[1:], stored)) == ["second", "first"]


@pytest.mark.parametrize("content", ["first", "a new text", "some new text"])
def test_third_attempt_replaces_both_earlier_ones_whatever_its_content(content):
    stored = [work_in("a.zip", FIRST, "first"), work_in("b.zip", SECOND, "second")]
    third = work_in("c.zip", ANN._replace(attempt="3"), content)
    assert contents_of(merge(["c.zip"], [third], stored)) == [content]


@pytest.mark.parametrize(("name", "kept"), [("class", []), ("a.zip", ["old"]), ("z.zip", ["old"])])
def test_work_that_is_missing_from_a_given_folder_was_moved_but_not_from_a_download(
    in_course, name, kept
):
    Path("class").mkdir()
    given = [work_in("late/ann", IN_FOLDER, "new")]
    stored = [work_in(f"{name}/ann", IN_FOLDER, "old")]
    assert contents_of(merge([name, "late"], given, stored)) == ["new", *kept]


def test_edit_in_one_folder_does_not_replace_the_work_of_a_folder_that_is_left_out():
    stored = [work_in("class/ann", IN_FOLDER, "on time"), work_in("late/ann", IN_FOLDER, "late")]
    given = [work_in("late/ann", IN_FOLDER, "edited")]
    assert contents_of(merge(["late"], given, stored)) == ["edited", "on time"]


def test_work_for_mp2_does_not_replace_work_for_mp1():
    given = [work_in("a.zip", SECOND, "store", kind="mp2")]
    stored = [work_in("a.zip", FIRST, "membership", kind="mp1")]
    assert contents_of(merge(["a.zip"], given, stored)) == ["store", "membership"]
