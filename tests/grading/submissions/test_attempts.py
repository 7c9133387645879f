"""An attempt is graded whole, by one rule for logs and programs."""

import pytest
from tests.grading.books.relations.classes import Work, files_of
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.support.intake.forms import golden, written, zipped

from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.logs.grade import grade_log_set
from ringscope.grading.submissions.logs.log_sets import find_log_class, uploaded_log_class
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from shortcuts import find_matched_class

pytestmark = pytest.mark.slow

#: The scenarios are worth 3, 7, 40 and 40 points.
STORE = "create", "delete", "read", "update"
PREFIXES = {
    "Canvas": "{name}_{id}_{serial}_",
    "Blackboard": "MP_{name}_attempt_2026-10-0{day}-10-00-00_",
    "Brightspace": "{id}-77 - {name} - Oct {day}, 2026 1000 AM - ",
    "Gradescope": "submission_{serial}/",
    "Moodle": "{name}_{id}_assignsubmission_file/",
    "German Brightspace": "{id}-77 - {name} - {day} Okt 2026 1000 - ",
    "folders": "{name}/",
}
ORDERED = "Canvas", "Blackboard", "Brightspace", "Gradescope"


def logs(*tests, folder=""):
    return {f"{folder}{test}.log": golden(test) for test in tests}


def download(platform, day, ann):
    """Return a download with Ann's files of that day, and with Bob's only attempt."""
    files, index = {}, ""
    for name, number, when, work in ("ann", 101, day, ann), ("bob", 102, 1, {"a.txt": ""}):
        serial = 60_000 * when + number  # The second day has more digits.
        prefix = PREFIXES[platform].format(name=name, id=number, day=when, serial=serial)
        files |= {prefix + path: content for path, content in work.items()}
        index += f"submission_{serial}:\n  :submitters:\n  - :name: {name}\n    :sid: {number}\n"
    return files | ({"submission_metadata.yml": index} if platform == "Gradescope" else {})


def sheet_of(found, settings=None):
    graded = [(log_set.student, grade_log_set(log_set)) for log_set in found.sets]
    return MarkSheet.of_logs(graded, found.roster, settings=settings)


def ann_in(sheet, kind="mp2"):
    [mark] = (mark for mark in sheet.marks if mark.name == "ann")
    return sheet.final_grades[mark.who][kind].points, mark.counted.get(kind)


@pytest.fixture
def grade(tmp_path):
    def grade_downloads(*downloads, attempt="last"):
        roster = written(tmp_path, {"roster.txt": "ann\nbob\n"}) / "roster.txt"
        paths = [written(tmp_path / f"d{n}", files) for n, files in enumerate(downloads)]
        settings = AssignmentSettings("logs", attempt=attempt)
        return sheet_of(find_log_class(paths, None, roster, None, settings), settings)

    return grade_downloads


@pytest.mark.parametrize(
    ("platform", "order"), [*((name, -1) for name in PREFIXES), ("Canvas", 1), ("Moodle", 1)]
)
def test_last_attempt_counts_whole_or_the_best_if_the_order_is_unknown(grade, platform, order):
    first, second = logs("create", "delete", "read"), logs("create", "update")
    downloads = [download(platform, 1, first), download(platform, 2, second)][::order]
    points, work = ann_in(sheet := grade(*downloads))
    expected = (43, 50, True) if platform in ORDERED else (50, 43, False)
    assert (points, work.other.points, work.other.is_earlier) == expected
    assert sum("ann" in note for note in sheet.staff_notes) == 1
    points, work = ann_in(grade(*downloads, attempt="best"))
    assert (points, work.other) == (50, None)


@pytest.mark.parametrize(("platform", "attempt", "points"), [
    ("Blackboard", "last", 10), ("Blackboard", "best", 43), ("Brightspace", "best", 43),
    ("German Brightspace", "last", 43),
])  # fmt: skip
def test_attempts_in_one_download_do_not_add_up(grade, platform, attempt, points):
    files = download(platform, 1, logs("read")) | download(platform, 2, logs("delete"))
    assert ann_in(grade(files, attempt=attempt))[0] == points


def test_two_uploaded_downloads_are_two_attempts_and_all_files_are_listed(tmp_path):
    files = {
        "b.zip": zipped(download("Canvas", 1, logs("read"))),
        "a.zip": zipped(download("Canvas", 2, logs("delete"))),
    }
    written(tmp_path, files)
    found = uploaded_log_class({name: tmp_path / name for name in files})
    ann, _ = sheet_of(found).list_final_sets(map(grade_log_set, found.sets))
    assert ann.section.total == 10
    assert {file.path: file.is_used for file in ann.files} == {
        "delete.log": True,
        "read.log": False,
    }


@pytest.mark.parametrize("platform", [*ORDERED, "Moodle"])
def test_same_attempt_in_two_downloads_is_one_attempt(grade, platform):
    files = download(platform, 1, logs("delete"))
    points, work = ann_in(grade(files, files))
    assert (points, work.submissions) == (10, 1)


def test_folders_that_complete_each_other_are_one_attempt(grade):
    sheet = grade(download("folders", 1, logs("read")), download("folders", 2, logs("delete")))
    assert ann_in(sheet)[0] == 50


def test_download_of_mp2_replaces_no_attempt_at_mp1(grade):
    mp1 = download("Canvas", 1, logs("singlefailure", "multifailure"))
    sheet = grade(mp1, download("Canvas", 2, logs("singlefailure", "delete")))
    assert (ann_in(sheet, "mp1")[0], ann_in(sheet)[0]) == (60, 10)


@pytest.mark.parametrize(("day", "tests", "points"), [(1, ["delete"], 10), (3, STORE, None)])
def test_unreadable_attempt_is_a_doubt_only_if_it_is_the_last(grade, day, tests, points):
    broken = download("Canvas", day, {"work.rar": b"Rar!\x1a\x07\0"})
    assert ann_in(grade(broken, download("Canvas", 2, logs(*tests))))[0] == points


@NEEDS_MAKE
@pytest.mark.parametrize(("platform", "last"), [("Canvas", 10), ("Moodle", 90)])
def test_programs_follow_the_same_rule_for_attempts(tmp_path, platform, last):
    paths = []
    for day, passed in (2, STORE[:2]), (1, STORE):
        work = Work("ann", "mp2", tuple((test, test in passed) for test in STORE), "")
        files = download(platform, day, files_of(work, "programs"))
        paths.append(written(tmp_path / f"d{day}", files))
    submissions = find_matched_class(paths, None).submissions
    assert sorted(work.student.name for work in submissions) == ["ann", "ann", "bob"]
    options = BatchOptions.of(None, 1, None, None)
    grades = [*Batch(submissions, options, 1).grades()]
    for attempt, points in ("last", last), ("best", 90):
        settings = AssignmentSettings("programs", attempt=attempt)
        assert ann_in(GradeBook.of(grades, submissions, options, settings).sheet)[0] == points


def canvas_files(*uploads):
    """Return one folder with Ann's `uploads`: pairs of the middle and the end of a file's name."""
    files = {"bob_102_60500_read.log": golden("read")}
    for middle, name in uploads:
        test = name.partition("-")[0].partition(".")[0]
        files[f"ann_{middle}_{name}"] = golden(test)
    return files


@pytest.mark.parametrize(("uploads", "points", "count"), [
    ([("101_90001", "read.log"), ("101_90002", "update.log"), ("101_120001", "read-1.log")], 43, 2),
    ([("101_90001", "read.log"), ("101_120001", "update.log"), ("101_120002", "read.log")], 83, 2),
    ([("101_90001", "read.log"), ("LATE_101_120001", "delete.log")], 10, 2),
    ([("101_90001", "read.log"), ("101_120001", "update.log")], 83, 1),
])  # fmt: skip
def test_canvas_attempts_in_one_folder_keep_their_order(grade, uploads, points, count):
    earned, counted = ann_in(grade(canvas_files(*uploads)))
    assert (earned, counted.submissions, counted.is_last) == (points, count, count > 1)


def test_later_of_two_canvas_archives_in_one_folder_counts(grade):
    first = {"ann_101_90001_work.zip": zipped(logs(*STORE))}
    second = {"ann_101_120001_work-1.zip": zipped(logs("delete"))}
    folder = canvas_files() | first | second
    assert (ann_in(grade(folder))[0], ann_in(grade(folder, attempt="best"))[0]) == (10, 90)


def test_numbered_copies_of_dbg_log_are_one_canvas_attempt(grade):
    names = "dbg.log", "dbg-1.log", "dbg-2.log", "dbg-3.log"
    pairs = enumerate(zip(names, STORE, strict=True))
    files = {f"ann_101_9000{number}_{name}": golden(test) for number, (name, test) in pairs}
    assert ann_in(grade(canvas_files() | files))[1].submissions == 1
