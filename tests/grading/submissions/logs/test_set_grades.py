"""The grade of a log set, the doubts that only a class has, and the summary of a class."""

import dataclasses

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import check_of, graded
from tests.grading.submissions.logs.examples import (
    CREATE,
    EMPTY,
    MULTI,
    OTHER_SINGLE,
    PDF,
    SINGLE,
    TEXT,
    FailingFile,
    MemoryFile,
    failure,
    line,
    log_of,
    runs_of,
)

from ringscope.checking.course.report import Section
from ringscope.grading.advice import defects
from ringscope.grading.submissions.logs import grade as grade_module
from ringscope.grading.submissions.logs.evidence import Evidence, LogSet
from ringscope.grading.submissions.logs.grade import (
    Bin,
    ClassSummary,
    GradedLogSet,
    LostCheckCount,
    grade_log_set,
    summarize_class,
    without_points,
)
from ringscope.grading.submissions.logs.log_sets import log_sets_among
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.support.intake.trees import Student

REMOVALS = [line(120, "Node 1.0.0.0:0 removed at time 120", peer) for peer in range(2, 11)]
#: As singlefailure, it earns 10 points each for completeness and accuracy. `SINGLE` earns none.
DETECTED = log_of(failure(), *REMOVALS)


def grade(files, *, owner="", tests=("singlefailure",), **options):
    """Grade only `tests`, because each further scenario takes time."""
    [log_set] = log_sets_among(files, owner)
    evidence = {test: log_set.evidence.get(test, Evidence()) for test in tests}
    return grade_log_set(replace(log_set, evidence=evidence), **options)


def uses_of(result):
    return {file.path: (file.is_used, file.is_own_work) for file in result.files}


@pytest.mark.parametrize(("best", "worst"), [("a", "b"), ("b", "a")])
def test_best_log_counts_for_own_work(best, worst):
    best_path = f"{best}/singlefailure.log"
    worst_path = f"{worst}/singlefailure.log"
    result = grade({best_path: DETECTED, worst_path: SINGLE, "notes.txt": TEXT})
    assert result.section.total == 20
    assert result.counted == {"singlefailure": DETECTED}
    assert uses_of(result) == {
        best_path: (True, False),
        worst_path: (False, False),
        "notes.txt": (False, False),
    }
    assert ["at least as many" in file.reason for file in result.files].count(True) == 1
    assert [best_path in note for note in result.notes] == [True]
    assert result.digests == ()


def test_logs_with_different_points_are_a_doubt_in_a_class():
    result = grade({"a/singlefailure.log": DETECTED, "b/singlefailure.log": SINGLE}, owner="ann")
    assert "different points" in result.problem
    assert (result.owner, result.kind, result.sections) == ("ann", "mp1", {})
    assert list(uses_of(result).values()) == [(False, True), (False, True)]
    assert all("doubt" in file.reason for file in result.files)


def test_logs_with_equal_points_are_no_doubt_in_a_class():
    result = grade(
        {"a/singlefailure.log": SINGLE, "b/singlefailure.log": OTHER_SINGLE}, owner="ann"
    )
    assert (result.problem, result.owner) == (None, "ann")


def test_log_with_a_less_exact_name_is_a_doubt_only_in_a_class_and_if_it_is_better():
    better = {"singlefailure.log": SINGLE, "single_fixed.log": DETECTED}
    assert grade(better, owner="ann").problem
    own_grade = grade(better)
    assert (own_grade.problem, own_grade.section.total, own_grade.counted) == (None, 0, {})
    assert uses_of(own_grade) == {
        "singlefailure.log": (True, False),
        "single_fixed.log": (False, True),
    }
    worse = {"singlefailure.log": DETECTED, "single_fixed.log": SINGLE}
    assert grade(worse, owner="ann").section.total == 20


def test_misnamed_log_is_a_doubt_only_in_a_class_and_if_it_would_earn_more():
    tests = ("singlefailure", "multifailure")
    swapped = {"singlefailure.log": MULTI, "multifailure.log": DETECTED}
    assert "multifailure.log looks like" in grade(swapped, owner="ann", tests=tests).problem
    assert grade(swapped, tests=tests).problem is None
    equal = {"singlefailure.log": DETECTED, "multifailure.log": DETECTED}
    assert grade(equal, owner="ann", tests=tests).problem is None


def test_log_with_one_failure_is_not_misnamed_if_the_other_such_test_has_no_log():
    tests = ("singlefailure", "msgdropsinglefailure")
    result = grade({"singlefailure.log": DETECTED}, owner="ann", tests=tests)
    assert (result.problem, result.missing) == (None, ("msgdropsinglefailure",))


def test_log_with_full_marks_is_not_misnamed():
    log_set = LogSet(
        "ann", "mp2", dict.fromkeys(("create", "singlefailure"), Evidence()), owner="ann"
    ).with_logs({"create": DETECTED})
    assert grade_log_set(log_set).problem is None


def test_work_in_a_class_is_identified_by_the_content_of_its_logs():
    first = grade({"singlefailure.log": SINGLE}, owner="ann")
    assert len(first.digests) == 1
    assert grade({"a/single.log": SINGLE}, owner="bob").work == first.work
    assert grade({"singlefailure.log": OTHER_SINGLE}, owner="ann").work != first.work
    assert grade({"singlefailure.log": MemoryFile(b"131\n")}, owner="ann").digests == ()


def test_work_without_a_graded_log_is_identified_by_its_paths_and_attempt():
    [log_set] = log_sets_among({"read.pdf": PDF}, "ann")
    [renamed] = log_sets_among({"update.pdf": PDF}, "ann")
    later = replace(log_set, student=Student("", "", "", attempt="2"))
    assert len({grade_log_set(upload).work for upload in (log_set, renamed, later)}) == 3


@pytest.mark.parametrize(("edition", "points", "notes"), [("2015", 3, 1), ("2023", 0, 0)])
def test_missing_log_of_the_store_counts_as_empty_except_in_the_edition_2023(
    edition, points, notes
):
    result = grade({"read.log": EMPTY}, tests=("create",), edition=edition)
    assert (result.section.total, len(result.notes), result.maximum) == (points, notes, 90)
    assert not result.checks[0].passed


def test_edition_2023_grades_an_empty_log_and_a_missing_log_of_mp1_as_usual():
    assert grade({"create.log": EMPTY}, tests=("create",), edition="2023").section.total == 3
    assert len(grade({"multifailure.log": EMPTY}, edition="2023").notes) == 1


def test_create_check_passes_only_if_the_log_shows_creates():
    results = [
        line(152, f"{role}: create success at time 152, transID=1, key=a, value=b")
        for role in ("server", "server", "server", "coordinator")
    ]
    created = log_of(line(151, "CREATE OPERATION KEY: a VALUE: b at time: 151"), *results)
    assert grade({"create.log": created}, tests=("create",)).checks[0].passed
    [empty] = grade({"create.log": EMPTY}, tests=("create",)).checks
    assert (empty.points, empty.passed, empty.explanation.seen) == (3, False, "none")
    [failed] = grade({"create.log": CREATE}, tests=("create",)).checks
    assert failed.explanation.seen != "none"


def test_strict_rubric_decides_if_it_is_the_only_rubric():
    files = {"a/singlefailure.log": DETECTED, "b/singlefailure.log": SINGLE}
    strict = grade(files, rubric="strict")
    assert list(strict.sections) == ["strict"]
    assert strict.section is strict.strict
    both = grade(files, rubric="both")
    assert both.section is both.official
    assert both.maximum == 90


def test_custom_scenario_is_the_whole_assignment(scenarios):
    log_set = LogSet("ann", "mp1", scenario=scenarios["singlefailure"]).with_logs(
        {"singlefailure": EMPTY}
    )
    assert grade_log_set(log_set).maximum == 90
    custom = dataclasses.replace(scenarios["singlefailure"], name="mine")
    assert (
        grade_log_set(LogSet("ann", "mp1", scenario=custom).with_logs({"mine": EMPTY})).maximum
        == 30
    )


def test_repair_of_a_log_is_noted_with_the_points_of_the_unchanged_file():
    result = grade({"singlefailure.log": MemoryFile(DETECTED.data.decode().encode("utf-16"))})
    assert result.section.total == 20
    assert ["UTF-16" in note.upper() for note in result.notes] == [True, False]
    assert "would give 0" in result.notes[1]
    same = grade({"singlefailure.log": runs_of(SINGLE, OTHER_SINGLE)})
    assert not any("would give" in note for note in same.notes)


def test_log_is_explained_up_to_the_limit_of_lines(monkeypatch):
    files = {"singlefailure.log": SINGLE}
    usual = grade(files)
    [log_set] = log_sets_among(files)
    log, _ = grade_module.open_log(log_set, "singlefailure")
    monkeypatch.setattr(grade_module, "MAX_EXPLAINED", len(log.lines))
    assert grade(files) == usual
    monkeypatch.setattr(grade_module, "MAX_EXPLAINED", len(log.lines) - 1)
    too_long = grade(files)
    assert len(too_long.notes) == 1
    assert too_long.checks != usual.checks


def test_unexpected_error_is_raised_only_if_a_traceback_is_requested(monkeypatch):
    broken = LogSet("ann", "mp2").with_logs({"read": FailingFile(KeyError("x"))})
    monkeypatch.delenv("RINGSCOPE_TRACEBACK", raising=False)
    assert "KeyError" in grade_log_set(broken).problem
    monkeypatch.setenv("RINGSCOPE_TRACEBACK", "1")
    with pytest.raises(KeyError):
        grade_log_set(broken)
    too_large = LogSet("ann", "mp2").with_logs({"read": FailingFile(MemoryError())})
    assert "memory" in grade_log_set(too_large).problem


@pytest.mark.parametrize("causes", [(), ("It crashed.",)])
def test_run_without_points_keeps_its_maximum_and_names_the_cause(causes):
    [check] = without_points([check_of(90)], defects.A_LOG, "it is gone", causes).checks
    assert (check.id, check.points, check.max, check.passed) == ("read.1", 0, 90, False)
    assert (check.explanation.seen, check.explanation.specific) == ("it is gone", bool(causes))


def test_checks_of_a_scenario_are_found_by_the_prefix_of_their_ids():
    checks = [check_of(1, name="drop.join"), check_of(2, name="read.1")]
    result = GradedLogSet("ann", "mp1", Section.of(checks))
    totals = [result.official_of(test).total for test in ("msgdropsinglefailure", "read", "mine")]
    assert totals == [1, 2, 3]


def test_verdict_overrules_the_checks():
    passed = check_of(90)
    failed = check_of(0, name="read.2")
    result = GradedLogSet("ann", "mp2", Section.of([passed, failed]))
    assert result.has_failed
    assert result.lost == [failed]
    assert replace(result, verdict=passed).deciding_checks == [passed, passed]
    assert not replace(result, verdict=passed).has_failed
    assert replace(result, verdict=failed).deciding_checks == [passed, failed, failed]


def test_set_with_a_problem_has_failed_and_has_no_full_marks():
    result = GradedLogSet("ann", "mp2", problem="damaged")
    assert (result.has_failed, result.full_marks, result.section.max) == (True, False, 0)


def test_class_is_summarized_by_assignment_and_maximum():
    grades = [graded("a", 90), graded("b", 5), graded("c", 9, full_marks=9), graded("d", 1, "mp1")]
    summaries = summarize_class([*grades, graded("e", 1, None)])
    assert [(summary.kind, summary.max, summary.totals) for summary in summaries] == [
        ("mp1", 90, [1]),
        ("mp2", 9, [9]),
        ("mp2", 90, [90, 5]),
    ]
    assert summaries[1].lost == []
    assert summaries[2].lost == [LostCheckCount("read.1", "Reads", 1, 2)]


def test_most_often_failed_check_comes_first():
    sections = [Section.of([check_of(points), check_of(0, name="read.2")]) for points in (0, 90)]
    [summary] = summarize_class(GradedLogSet("a", "mp2", section) for section in sections)
    assert [(count.check, count.sets) for count in summary.lost] == [("read.2", 2), ("read.1", 1)]


def test_histogram_has_nine_bins_and_a_bin_for_full_marks_or_more():
    summary = ClassSummary("mp2", "official", 90, [0, 9.5, 10, 89, 90, 95], [])
    assert summary.bins[:2] == [Bin(0, 9, 2), Bin(10, 19, 1)]
    assert summary.bins[8:] == [Bin(80, 89, 1), Bin(90, 95, 2)]
    assert summary._replace(totals=[0]).bins[-1] == Bin(90, 90, 0)
    assert summary.statistics.startswith("6 log sets, 2 with full marks")


def test_rival_logs_are_compared_by_the_rubric_that_decides():
    strict = grade({"singlefailure.log": DETECTED}, rubric="strict")
    assert strict.maximum == compute_maxima("2015", is_strict=True)["mp1"]
    files = {"a/singlefailure.log": DETECTED, "b/singlefailure.log": SINGLE}
    for rubric, points in (("strict", strict.section.total), ("both", 20)):
        problem = grade(files, owner="ann", rubric=rubric).problem
        assert f"a/singlefailure.log earns {points:g} " in problem


def test_only_the_create_test_is_said_to_lack_creates():
    result = grade({"delete.log": EMPTY}, tests=("delete", "read"))
    assert not any("create operations" in check.reason for check in result.checks)
