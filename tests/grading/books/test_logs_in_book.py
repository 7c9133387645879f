"""The rules under "If students submit logs" in docs/how-to/grade-a-class.md."""

from pathlib import Path

import pytest
from tests.grading.books.examples import ANN, graded, program_of

from ringscope.grading.books import logs_in_book
from ringscope.grading.books.logs_in_book import counting_logs
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.log_sets import NO_LOGS
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.own_tests import OwnTests
from ringscope.grading.submissions.programs.submission import StudentFolder, Submission
from ringscope.support.intake.files import DiskFile
from ringscope.support.intake.trees import Student

OPTIONS = BatchOptions.of(None, 1, None, None)
LOG = DiskFile(Path("unread.log"))
OWN_SOURCE = FileUse("store.cpp", False, "no Makefile", is_own_work=True)


@pytest.fixture
def found(monkeypatch):
    """The log sets in a student's folder. Each log in a set earns 45 points."""
    sets = [LogSet("ann", "mp2").with_logs({"read": LOG})]

    def grade_log_set(logs, edition):
        uses = [FileUse(f"ann/None/{name}.log", True, "a log") for name in logs.logs]
        return graded(logs.path, 45 * len(logs.logs), logs.kind, problem=logs.problem, files=uses)

    monkeypatch.setattr(logs_in_book, "log_sets_among", lambda files, *_: sets if files else [])
    monkeypatch.setattr(logs_in_book, "grade_log_set", grade_log_set)
    return sets


def count(logs, *, options=OPTIONS, student=ANN, uses=(), **fields):
    grade = program_of(student, 0, None, built=False, files=uses)
    submission = Submission(grade.name, Path(), student, {"read.log": LOG})._replace(**fields)
    return list(counting_logs([grade], [submission], options, logs))


@pytest.mark.parametrize(("logs", "points", "is_in_doubt"), [
    (None, 0, True), (True, 45, False), (False, 0, False),
])  # fmt: skip
def test_logs_in_place_of_a_program_are_in_doubt_until_staff_choose(
    found, logs, points, is_in_doubt
):
    [grade] = count(logs)
    assert (grade.points, bool(grade.doubt)) == (points, is_in_doubt)


def test_logs_of_a_single_student_are_no_doubt(found):
    [grade] = count(None, student=Student("Ann", "", ""))
    assert (grade.points, grade.doubt) == (0, "")


@pytest.mark.parametrize("case", [
    {"options": OPTIONS._replace(tests=OwnTests(test=("any test",)))},
    {"options": OPTIONS._replace(kind="mp1")},
    {"options": OPTIONS._replace(skeleton=Path("mp1")), "kind": "mp1"},
    {"files": {"src/Makefile": LOG}},
    {"files": {"MP2Node.cpp": LOG, "read.log": LOG}},
    {"is_node": True},
    {"uses": (OWN_SOURCE,)},
])  # fmt: skip
def test_logs_never_count_with_own_tests_another_assignment_or_a_program(found, case):
    [grade] = count(True, **case)
    assert (grade.points, grade.built) == (0, False)


def test_folder_without_logs_keeps_its_grade(found):
    found[:] = [LogSet("ann", None, {}, problem=NO_LOGS)]
    assert count(None)[0].doubt == ""


def test_log_that_cannot_be_read_is_a_doubt(found):
    found[:] = [LogSet("ann", "mp2", {}, problem="the log cannot be read")]
    [grade] = count(True)
    assert (grade.kind, grade.doubt) == ("mp2", "the log cannot be read")


def test_each_assignment_gets_the_grade_of_its_logs(found):
    found.append(LogSet("ann", "mp1").with_logs({"singlefailure": LOG, "multifailure": LOG}))
    partial, full = count(True, doubt="an archive cannot be opened")
    assert (partial.kind, partial.points, partial.max, partial.built) == ("mp2", 45, 90, True)
    assert (partial.passed, partial.verdict, bool(partial.doubt)) == (False, "fail", True)
    assert (full.kind, full.points, full.passed, full.verdict) == ("mp1", 90, True, "pass")
    assert full.doubt == ""


def test_several_logs_count_beside_unused_sources(found):
    found[:] = [LogSet("ann", "mp2").with_logs({"read": LOG, "update": LOG})]
    assert count(True, uses=(OWN_SOURCE,))[0].points == 90


def test_logs_of_the_chosen_assignment_count(found):
    assert count(True, options=OPTIONS._replace(kind="mp2"))[0].points == 45
    assert count(True, kind="mp1")[0].points == 45  # Only a skeleton makes the kind certain.


def test_graded_log_is_listed_as_used(found):
    report = FileUse("report.pdf", False, "no source")
    [grade] = count(True, uses=(FileUse("read.log", False, "no source"), report))
    assert grade.files == (FileUse("read.log", True, "a log"), report)


def test_graded_log_is_saved_like_the_log_of_a_run(found, tmp_path):
    (tmp_path / "read.log").write_text("the log")
    found[:] = [LogSet("ann", "mp2").with_logs({"read": DiskFile(tmp_path / "read.log")})]
    count(True, options=OPTIONS._replace(logs=tmp_path / "saved"))
    assert [path.read_text() for path in (tmp_path / "saved").rglob("*.log")] == ["the log"]


def test_one_log_counts_beside_an_archive_that_cannot_be_opened(found):
    home = StudentFolder(unopened={"more.zip": "it is encrypted"})
    archive = FileUse("more.zip", False, "it is encrypted", is_own_work=True)
    assert count(True, uses=(archive,), home=home)[0].points == 45
