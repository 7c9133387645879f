"""The grade of a log set: missing and damaged logs, notes, and both rubrics."""

import time
from io import BytesIO
from typing import BinaryIO

import msgspec
import pytest
from tests.checking.conftest import Lines
from tests.waiting import PATIENCE

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.checking.course.report import Section
from ringscope.checking.course.rubric import RULES
from ringscope.grading.submissions.logs import grade as log_grade
from ringscope.grading.submissions.logs.evidence import Evidence, LogSet
from ringscope.grading.submissions.logs.grade import GradedLogSet, Rubric, grade_log_set
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.support.intake.files import IntakeError, UserFile
from ringscope.support.phrasing import escape_undecoded


class MemoryLog:
    """A log in memory; an exception instead of bytes is raised when it is opened."""

    def __init__(self, data: bytes | Exception) -> None:
        self.data = data
        self.size = len(data) if isinstance(data, bytes) else 0

    def open(self) -> BinaryIO:
        if isinstance(self.data, Exception):
            raise self.data
        return BytesIO(self.data)


def log_set(kind: Assignment, logs: dict[str, bytes | Exception]) -> LogSet:
    files: dict[str, UserFile] = {name: MemoryLog(data) for name, data in logs.items()}
    return LogSet("ann", kind, dict.fromkeys(TESTS[kind], Evidence())).with_logs(files)


def written(perfect: dict[str, Lines], kind: Assignment) -> dict[str, bytes | Exception]:
    return {name: "\n".join(perfect[name]).encode() for name in TESTS[kind]}


def points(grade: GradedLogSet) -> dict[str, int]:
    return {check.id: check.points for check in grade.section.checks if check.points}


@pytest.mark.parametrize("kind", ["mp1", "mp2"])
def test_perfect_logs_get_ninety_points_in_the_official_order(
    kind: Assignment, perfect: dict[str, Lines]
) -> None:
    grade = grade_log_set(log_set(kind, written(perfect, kind)))
    assert (grade.section.total, grade.section.max, grade.full_marks) == (90, 90, True)
    ids = [check.id for check in grade.section.checks]
    assert ids == [name for name in RULES if name in ids]
    assert (grade.strict, grade.missing, grade.notes) == (None, (), ())


@pytest.mark.parametrize("empty", [{}, {"create": b"", "read": b"", "multifailure": b""}])
def test_empty_and_missing_logs_get_the_points_that_the_courses_graders_give(
    empty: dict[str, bytes],
) -> None:
    store = {name: data for name, data in empty.items() if name in TESTS["mp2"]}
    members = {name: data for name, data in empty.items() if name in TESTS["mp1"]}
    assert points(grade_log_set(log_set("mp2", {**store}))) == {"create.1": 3}
    assert points(grade_log_set(log_set("mp1", {**members}))) == {}


def test_a_missing_log_loses_its_points_and_is_named(perfect: dict[str, Lines]) -> None:
    logs = written(perfect, "mp2")
    del logs["read"]
    grade = grade_log_set(log_set("mp2", logs))
    assert (grade.section.total, grade.section.max) == (50, 90)
    assert grade.missing == ("read",)
    assert grade.notes == ("read: there is no log, so it is graded like an empty log",)
    assert not grade.full_marks


def test_log_set_with_a_single_scenario_has_only_the_points_of_that_scenario(
    perfect: dict[str, Lines],
) -> None:
    logs = written(perfect, "mp2")
    grade = grade_log_set(LogSet("ann", "mp2").with_logs({"read": MemoryLog(logs["read"])}))
    assert (grade.section.total, grade.section.max) == (40, 40)


def test_the_rules_are_scaled_to_the_number_of_peers(scenarios: dict[str, Scenario]) -> None:
    scenario = parse_scenario("MAX_NNB: 2\nSINGLE_FAILURE: 1\nDROP_MSG: 0\n", "two")
    log = (
        b" 1.0.0.0:0 [1] Node 2.0.0.0:0 joined at time 1\n"
        b" 2.0.0.0:0 [1] Node 1.0.0.0:0 joined at time 1\n"
        b" 2.0.0.0:0 [100] Node failed at time=100\n"
        b" 1.0.0.0:0 [120] Node 2.0.0.0:0 removed at time 120\n"
    )
    two_peers = LogSet("ann", "mp1", scenario=scenario).with_logs({"two": MemoryLog(log)})
    grade = grade_log_set(two_peers, "both")
    assert points(grade) == {"single.join": 10, "single.completeness": 10, "single.accuracy": 10}
    assert grade.strict is not None
    assert grade.strict.checks[0].id == "strict.single.join"
    assert grade.strict.checks[0].passed


def test_official_and_strict_rubrics_have_separate_sections(perfect: dict[str, Lines]) -> None:
    def graded(rubric: Rubric) -> GradedLogSet:
        return grade_log_set(log_set("mp2", written(perfect, "mp2")), rubric)

    both, strict = graded("both"), graded("strict")
    assert both.section is both.official
    assert strict.section is strict.strict
    assert strict.official is None
    assert both.strict == strict.strict
    assert isinstance(both.strict, Section)
    assert both.strict.max == 90


def test_full_marks_mean_no_lost_points_in_any_requested_rubric(perfect: dict[str, Lines]) -> None:
    logs = written(perfect, "mp1")
    bracket = b" 3.0.0.0:0 [650] Node 7.0.0.0:0 removed at time 650"
    assert isinstance(logs["msgdropsinglefailure"], bytes)
    logs["msgdropsinglefailure"] += b"\n" + bracket
    assert grade_log_set(log_set("mp1", logs)).full_marks  # the official rules do not look
    assert not grade_log_set(log_set("mp1", logs), "both").full_marks


def graded(logs: dict[str, bytes | Exception]) -> GradedLogSet:
    return grade_log_set(log_set("mp2", logs), "both")


@pytest.mark.slow
def test_lost_points_are_explained(perfect: dict[str, Lines]) -> None:
    logs = written(perfect, "mp2")
    assert isinstance(logs["read"], bytes)
    logs["read"] = logs["read"][: logs["read"].index(b" [275] ")]
    for section in (graded(logs).official, graded(logs).strict):
        checks = section.checks if section is not None else ()
        lost = [check for check in checks if not check.passed]
        assert lost
        assert all(check.explanation is not None and check.explanation.rule for check in lost)


def test_a_log_with_too_many_lines_is_graded_without_causes(
    perfect: dict[str, Lines], monkeypatch: pytest.MonkeyPatch
) -> None:
    logs = written(perfect, "mp2")
    assert isinstance(logs["read"], bytes)
    logs["read"] = logs["read"][: logs["read"].index(b" [275] ")]
    explained = grade_log_set(log_set("mp2", logs))
    monkeypatch.setattr(log_grade, "MAX_EXPLAINED", 100)
    plain = grade_log_set(log_set("mp2", logs))
    assert points(plain) == points(explained)
    assert plain.lost
    assert all(check.explanation and not check.explanation.causes for check in plain.lost)
    assert any(
        "read: " in note and "too long for Ringscope to explain" in note for note in plain.notes
    )


# --- what cannot be graded ------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("error", "problem"),
    [
        (
            PermissionError(13, "Permission denied"),
            "read: the log cannot be read: Permission denied",
        ),
        (
            IntakeError("read.log is a folder, not a file"),
            "read: read.log is a folder, not a file",
        ),
    ],
)
def test_unreadable_log_is_reported_as_a_problem_of_the_log_set(
    error: Exception, problem: str
) -> None:
    grade = grade_log_set(log_set("mp2", {"read": error}))
    assert (grade.problem, grade.kind, grade.official) == (problem, "mp2", None)
    assert not grade.full_marks


def test_an_exception_in_the_grader_is_reported_as_a_bug() -> None:
    grade = grade_log_set(log_set("mp2", {"read": ZeroDivisionError("oops")}))
    assert grade.problem == "this is a bug in Ringscope (ZeroDivisionError: oops)"


def test_problem_of_a_log_set_is_passed_on_to_the_grade() -> None:
    grade = grade_log_set(LogSet("bob", None, problem="there are no logs in it"))
    assert (grade.path, grade.kind, grade.problem) == ("bob", None, "there are no logs in it")


@pytest.mark.slow
def test_key_that_causes_endless_regex_backtracking_exceeds_the_time_limit() -> None:
    key = "\\(a*\\)*\\(a*\\)*b"
    create = f" 1.0.0.0:0 [9] CREATE OPERATION KEY: {key} VALUE: v at time: 9\n"
    success = " 1.0.0.0:0 [9] server: create success key=" + "a" * 60 + "\n"
    logs: dict[str, bytes | Exception] = {"create": (create + success).encode()}
    grade = grade_log_set(log_set("mp2", logs), seconds=0.3)
    assert grade.problem == "grading the logs took longer than 0.3 seconds"


@pytest.mark.slow
def test_the_time_limit_is_processor_time(
    perfect: dict[str, Lines], monkeypatch: pytest.MonkeyPatch
) -> None:
    read = MemoryLog("\n".join(perfect["read"]).encode())
    logs = LogSet("ann", "mp2").with_logs({"read": read})
    # The real work is done beforehand, so that only the waiting happens under the short limit.
    result = grade_log_set(logs, seconds=PATIENCE)

    def wait_longer_than_the_limit(*_: object) -> GradedLogSet:
        time.sleep(0.6)
        return result

    monkeypatch.setattr(log_grade._SetGrader, "grade", wait_longer_than_the_limit)
    grade = grade_log_set(logs, seconds=0.5)
    assert grade.problem is None
    assert grade.full_marks


# --- text that can be written anywhere ----------------------------------------------------------


def test_bytes_that_are_not_utf_8_are_escaped(perfect: dict[str, Lines]) -> None:
    logs = written(perfect, "mp2")
    assert isinstance(logs["read"], bytes)
    key = b" 5.0.0.0:0 [150] READ OPERATION KEY: \xff\xfe VALUE: \x9d\0 at time: 150\n"
    logs["read"] = key + logs["read"]
    grade = grade_log_set(log_set("mp2", logs), "both")
    assert b"\\\\xff\\\\xfe" in msgspec.json.encode(grade)


def test_long_lines_are_shortened() -> None:
    assert escape_undecoded("x" * 5000) == "x" * 1000 + "…"
    assert escape_undecoded("na\u00efve \udcff") == "na\u00efve \\xff"
    assert log_grade.TIME_LIMIT <= 60


def test_histogram_has_no_empty_ranges_if_full_marks_are_few_points() -> None:
    summary = log_grade.ClassSummary("mp2", "official", 3, [3, 0], [])
    ranges = [(bucket.low, bucket.high, bucket.sets) for bucket in summary.bins]
    assert ranges == [(0, 0, 1), (1, 1, 0), (2, 2, 0), (3, 3, 1)]
