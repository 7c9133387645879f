"""The rules under "What a grade book keeps" in docs/reference/submissions.md."""

import pytest
from tests.grading.books.examples import ANN, BOB, TEAM, program_of, roster_of

from ringscope.grading.books.kept_work import Attempt, KeptWork
from ringscope.grading.books.newest_work import find_newest_work
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.programs.submission import FoundClass, StudentFolder, Submission
from ringscope.support.intake.files import DiskFile
from ringscope.support.intake.trees import Student

FIRST = ANN._replace(attempt="1")
SECOND = ANN._replace(attempt="2")
IN_FOLDER = Student("ann", "", "")


@pytest.fixture
def grade(tmp_path):
    """Return a function that grades one input in the same book, and lists the work in the class.

    An input is a download or a folder, with pairs of a student and a word for the work's content.
    """
    store = KeptWork(tmp_path / "state")
    store.folder.mkdir(parents=True)

    def grade(name, *works, rule="last", kind="mp2", files=None, roster=None):
        source = tmp_path / name
        if not source.suffix:
            source.mkdir(exist_ok=True)
        submissions = [
            Submission(
                student.name,
                source / student.name,
                student,
                files or {},
                kind,
                home=StudentFolder(files or {}),
                digest=content,
            )
            for student, content in works
        ]
        found = FoundClass(submissions, roster=roster)
        newest = find_newest_work(found, [source], store, [kind] if kind else [], rule)
        store.save(newest.attempts, [], newest.obsolete)
        grade.submissions = newest.found.submissions
        return [work.digest for work in newest.found.submissions]

    return grade


def test_book_grades_its_copy_of_work_that_is_left_out(grade):
    grade("a.zip", (ANN, "ann"))
    assert grade("b.zip", (BOB, "bob")) == ["bob", "ann"]
    assert grade("a.zip", (ANN, "ann")) == ["ann", "bob"]


def test_later_attempt_is_newer_if_the_platform_numbers_them(grade):
    grade("a.zip", (FIRST, "old"))
    assert grade("b.zip", (SECOND, "new")) == ["new"]
    assert grade("a.zip", (FIRST, "old")) == ["new"]


@pytest.mark.parametrize("content", ["old", "new"])
def test_earlier_attempt_that_arrives_later_replaces_nothing(grade, content):
    grade("b.zip", (SECOND, "new"))
    assert grade("a.zip", (FIRST, content)) == [content, "new"]


def test_all_numbered_attempts_stay_if_the_best_counts(grade):
    grade("a.zip", (FIRST, "old"), rule="best")
    assert grade("b.zip", (SECOND, "new"), rule="best") == ["new", "old"]


@pytest.mark.parametrize("second", ["a.zip", "b.zip"])
def test_work_that_the_book_has_never_seen_is_newer(grade, second):
    grade("a.zip", (ANN, "old"))
    assert grade(second, (ANN, "new")) == ["new"]
    assert grade("a.zip", (ANN, "old")) == ["new"]


def test_edited_folder_counts_as_it_is_now(grade):
    for content in "old", "new", "old":
        assert grade("class", (IN_FOLDER, content)) == [content]


def test_work_by_mail_is_another_attempt_beside_the_download(grade):
    grade("a.zip", (ANN, "download"))
    by_mail = Student("ann", "", "", members=ANN.people)
    assert grade("mailed", (by_mail, "mail")) == ["mail", "download"]


def test_renamed_folder_is_not_graded_twice(grade):
    grade("class", (IN_FOLDER, "work"), (Student("bob", "", ""), "bob"))
    assert grade("class", (Student("ann lee", "", ""), "work")) == ["work", "bob"]


def test_member_who_has_left_a_group_keeps_its_work(grade):
    grade("a.zip", (TEAM, "old"))
    assert grade("a.zip", (TEAM._replace(members=ANN.people), "new")) == ["new", "old"]


def test_book_keeps_mp1_while_only_mp2_is_graded(grade):
    grade("a.zip", (ANN, "membership"), kind="mp1")
    assert grade("a.zip", (ANN, "store")) == ["store"]
    assert grade("a.zip", kind="mp1") == ["membership"]


def test_copy_leaves_out_files_above_64_kb_that_cannot_earn_points(grade, tmp_path):
    sizes = {"MP2Node.cpp": 65537, "notes.txt": 65536, "video.mp4": 65537}
    for name, size in sizes.items():
        (tmp_path / name).write_bytes(b"x" * size)
    grade("a.zip", (ANN, "work"), files={name: DiskFile(tmp_path / name) for name in sizes})
    grade("b.zip")
    [work] = grade.submissions
    assert {name: file.size for name, file in work.files.items()} == {
        "MP2Node.cpp": 65537,
        "notes.txt": 65536,
    }


@pytest.mark.parametrize(("before", "after"), [(None, "mp2"), ("mp2", None)])
def test_work_for_an_unknown_assignment_may_be_for_any(grade, before, after):
    grade("a.zip", (ANN, "old"), (BOB, "bob"), kind=before)
    assert grade("a.zip", (ANN, "new"), kind=after) == ["new", "bob"]


def test_folder_of_a_stranger_is_forgotten_if_staff_take_it_out(grade):
    stranger = Student("notes", "", "")
    grade("class", (stranger, "notes"), roster=roster_of(ANN))
    assert grade("other", roster=roster_of(ANN)) == ["notes"]
    assert grade("class", roster=roster_of(ANN)) == []


def test_numbered_and_unnumbered_attempts_have_no_order(grade):
    grade("a.zip", (SECOND, "old"))
    assert grade("b.zip", (ANN, "new")) == ["new"]


def test_download_still_counts_after_work_by_mail(grade):
    grade("a.zip", (ANN, "download"))
    by_mail = Student("ann", "", "", members=ANN.people)
    grade("mailed", (by_mail, "mail"))
    assert grade("a.zip", (ANN, "download")) == ["download", "mail"]


def test_student_may_submit_the_first_work_again_as_a_third_attempt(grade):
    grade("a.zip", (FIRST, "old"))
    grade("a.zip", (SECOND, "new"))
    assert grade("a.zip", (ANN._replace(attempt="3"), "old")) == ["old"]


def test_older_download_counts_again_if_staff_choose_the_best_attempt(grade):
    grade("a.zip", (FIRST, "old"))
    grade("b.zip", (SECOND, "new"))
    assert grade("a.zip", (FIRST, "old"), rule="best") == ["old", "new"]


def test_same_work_in_a_later_attempt_replaces_its_copy(grade):
    grade("a.zip", (FIRST, "same"))
    assert grade("b.zip", (SECOND, "same")) == ["same"]


def test_same_upload_counts_as_it_is_now_if_staff_edit_the_download(grade):
    for content in "old", "new", "old":
        assert grade("a.zip", (FIRST, content)) == [content]


def test_attempts_on_two_platforms_have_no_order(grade):
    grade("a.zip", (FIRST, "old"))
    elsewhere = Student("Ann", "9", "Gradescope", members=ANN.people, attempt="2")
    assert grade("b.zip", (elsewhere, "new")) == ["new", "old"]


def test_older_folder_does_not_replace_a_newer_one(grade):
    grade("class", (IN_FOLDER, "old"))
    assert grade("late", (IN_FOLDER, "new")) == ["new"]
    assert grade("class", (IN_FOLDER, "old")) == ["new"]


def test_student_of_a_platform_is_not_taken_for_a_renamed_folder(grade):
    grade("a.zip", (BOB, "bob"))
    assert grade("a.zip", (Student("ann", "", ""), "bob")) == ["bob", "bob"]


@pytest.mark.parametrize(("use", "is_kept"), [
    (FileUse("data.bin", True, "included"), True),
    (FileUse("data.bin", False, "misnamed", is_own_work=True), True),
    (FileUse("data.bin", False, "no source"), False),
])  # fmt: skip
def test_copy_has_a_large_file_if_it_may_earn_points(tmp_path, use, is_kept):
    (tmp_path / "data.bin").write_bytes(b"x" * 65537)
    files = {"data.bin": DiskFile(tmp_path / "data.bin")}
    work = Submission("ann/mp2", tmp_path, ANN, files, home=StudentFolder(files))
    store = KeptWork(tmp_path)
    store.save([Attempt([work])], [program_of(ANN, 60, files=(use,))], [])
    [attempt] = store.list_attempts()
    assert ("data.bin" in store.load(attempt).works[0].files) == is_kept


def test_both_attempts_are_graded_if_staff_pass_both(grade):
    grade("a.zip", (FIRST, "old"))
    grade("b.zip", (SECOND, "new"))
    assert grade("c.zip", (FIRST, "old"), (SECOND, "new")) == ["old", "new"]


def test_folder_that_the_book_has_seen_does_not_replace_work_that_is_left_out(grade):
    grade("class", (IN_FOLDER, "first"), (IN_FOLDER, "second"))
    assert grade("copy", (IN_FOLDER, "first")) == ["first", "second"]
