"""How the runs of a program become its points, its verdict and its notes."""

import pytest
from msgspec.structs import replace
from tests.grading.submissions.programs.submission_examples import (
    BUILT,
    NOT_BUILT,
    check_of,
    run_of,
    submission_of,
)

from ringscope.checking.course.report import Section
from ringscope.grading.advice import defects
from ringscope.grading.submissions.logs.grade import without_points
from ringscope.grading.submissions.programs.program_grade import (
    GradedPerson,
    ProgramResults,
    Spread,
    are_points_certain,
    check_rate,
    summarize_runs,
    summarize_submission,
    worst_verdict,
)
from ringscope.support.intake.trees import Student


def runs_of(**points):
    return {scenario: [run_of(earned) for earned in runs] for scenario, runs in points.items()}


def summarize(runs, count="median", submission=None, doubt="", **fields):
    results = replace(ProgramResults("mp2", BUILT, runs), **fields)
    planned = max(map(len, runs.values()), default=1) + results.skipped
    return summarize_submission(submission or submission_of(), results, planned, count, {}, doubt)


def crash_of(points=10, **fields):
    return run_of(points, ended="SIGSEGV", crashed=True, ended_well=False, **fields)


@pytest.mark.parametrize(("count", "points", "run"), [
    ("worst", 2, 2), ("median", 4, 4), ("best", 9, 3),
])  # fmt: skip
def test_counted_run_gives_the_points_and_checks_and_the_median_is_the_lower(count, points, run):
    grade = summarize(runs_of(read=[7, 2, 9, 4]), count)
    assert (grade.points, grade.counted, grade.counted_run) == (points, count, run)
    assert grade.checks == (check_of(points),)
    assert (grade.totals, grade.total) == ((7, 2, 9, 4), Spread(5.5, 2, 9))


def test_best_run_is_a_whole_round_and_not_the_best_of_each_scenario():
    grade = summarize(runs_of(read=[10, 1], update=[2, 10]), "best")
    assert (grade.points, grade.max) == (12, 20)


def test_skipped_runs_do_not_count_as_zero():
    grade = summarize(runs_of(read=[8, 8]), "worst", skipped=1)
    assert (grade.totals, grade.points) == ((8, 8), 8)


def test_scenario_that_was_given_up_shows_its_last_run():
    runs = runs_of(read=[1, 2, 9]) | {"update": [run_of(0, "first"), run_of(0, "second")]}
    grade = summarize(runs, "best")
    assert grade.totals == (1, 2, 9)
    assert [check.id for check in grade.checks] == ["read.1", "second"]


@pytest.mark.parametrize(("read", "update", "verdict"), [
    ([10, 10], [10, 10], "pass"),
    ([10, 10], [10, 9], "lucky"),
    ([10, 9], [9, 9], "fail"),
])  # fmt: skip
def test_program_passes_only_if_every_check_passes_in_every_run(read, update, verdict):
    grade = summarize(runs_of(read=read, update=update), "best")
    assert (grade.verdict, grade.passed) == (verdict, verdict == "pass")


@pytest.mark.parametrize(("verdicts", "worst"), [
    (["pass"], "pass"), (["pass", "lucky"], "lucky"), (["lucky", "fail", "pass"], "fail"),
])  # fmt: skip
def test_fail_is_worse_than_lucky_which_is_worse_than_pass(verdicts, worst):
    assert worst_verdict(verdicts) == worst


@pytest.mark.parametrize(("is_node", "runs", "verdict"), [
    (False, [crash_of(), crash_of()], "pass"),
    (True, [crash_of(), crash_of()], "fail"),
    (True, [crash_of(), run_of(10)], "lucky"),
    (True, [run_of(10), run_of(10)], "pass"),
    (True, [run_of(9), run_of(9)], "fail"),
])  # fmt: skip
def test_error_that_costs_no_points_fails_only_a_node(is_node, runs, verdict):
    grade = summarize({"read": runs}, submission=submission_of(is_node=is_node))
    assert (grade.verdict, grade.passed, grade.is_node) == (verdict, verdict == "pass", is_node)


def test_program_that_does_not_build_fails_with_zero_points():
    build = NOT_BUILT._replace(error="no semicolon", last_lines=("first", "second"))
    grade = summarize({}, build=build, max=90)
    assert (grade.points, grade.max, grade.verdict, grade.passed) == (0, 90, "fail", False)
    assert (grade.built, grade.reason, grade.error) == (False, "make failed", "no semicolon")
    assert (grade.compiler, grade.build_seconds) == (("first", "second"), 0.5)


def test_checks_of_an_unbuilt_program_give_the_maximum():
    grade = summarize({}, build=NOT_BUILT, unbuilt=[check_of(0)], max=90)
    assert (grade.checks, grade.max) == ((check_of(0),), 10)


@pytest.mark.parametrize(("points", "given", "of_results", "of_files", "doubt"), [
    (9, "machine", "results", "files", "machine"),
    (9, "", "results", "files", "results"),
    (9, "", "", "files", "files"),
    (9, "", "", "", ""),
    (10, "machine", "results", "files", ""),
])  # fmt: skip
def test_only_lost_points_can_be_in_doubt(points, given, of_results, of_files, doubt):
    results = ProgramResults("mp2", BUILT, runs_of(read=[points]), doubt=of_results)
    grade = summarize_submission(submission_of(doubt=of_files), results, 1, "median", {}, given)
    assert (grade.doubt, grade.unread) == (doubt, of_files)


@pytest.mark.parametrize(("points", "notes"), [
    (9, ("files", "results", "slip", "warning")), (10, ("files", "results", "warning")),
])  # fmt: skip
def test_likely_typing_mistakes_are_shown_only_if_points_are_lost(points, notes):
    build = BUILT._replace(warnings=("warning",), slips=("slip",))
    submission = submission_of(notes=("files",))
    grade = summarize(runs_of(read=[points]), submission=submission, build=build, notes=["results"])
    assert grade.notes == notes


def test_compiler_is_recorded_and_named_in_a_note():
    grade = summarize(runs_of(read=[10]), build=BUILT._replace(compiler="g++ 12"))
    [note] = grade.notes
    assert (grade.built_with, "g++ 12" in note) == ("g++ 12", True)


@pytest.mark.parametrize(("name", "is_revealed"), [("own.big", True), ("hidden.big", False)])
def test_points_of_each_run_are_listed_unless_a_test_is_hidden(name, is_revealed):
    runs = runs_of(read=[10, 10]) | {"big": [run_of(7, name), run_of(3, name)]}
    [note] = summarize(runs).notes
    assert ("17 and 13" in note, "run 2" in note) == (is_revealed, is_revealed)


def test_runs_with_equal_points_need_no_note():
    assert summarize(runs_of(read=[7, 7])).notes == ()


def test_equal_crashes_share_a_note_with_the_last_two_lines_of_output():
    crash = crash_of(last_lines=("early", "late", "last"))
    [note] = summarize({"read": [run_of(10), crash], "update": [crash, crash]}).notes
    assert "read (1 of 2 runs) and update (2 of 2 runs)" in note
    assert note.endswith("SIGSEGV. late last")


def test_known_line_of_a_crash_replaces_the_output_in_its_note():
    crash = crash_of(last_lines=("output",))
    runs = {"read": [crash], "update": [crash]}
    located, unlocated = summarize(runs, crashes={"read": "In line 7."}).notes
    assert located.endswith("SIGSEGV. In line 7.")
    assert unlocated.endswith("SIGSEGV. output")


def test_crash_in_a_hidden_test_gets_no_note():
    assert summarize({"big": [crash_of(name="hidden.big")]}).notes == ()


@pytest.mark.parametrize("has_crashed", [True, False])
def test_line_of_a_crash_explains_only_the_checks_of_a_crashed_run(has_crashed):
    [check] = without_points([check_of(0)], defects.A_READABLE_LOG, "no log").checks
    explanation = replace(check.explanation, defects=[defects.CRASHES.cause("", kind="crash")])
    section = Section.of([replace(check, explanation=explanation)])
    run = run_of(0, section=section, crashed=has_crashed)
    [shown] = summarize({"read": [run]}, crashes={"read": "In line 7."}).checks
    assert ("In line 7." in shown.explanation.defects[0].finding) == has_crashed


@pytest.mark.parametrize(("points", "fields", "lacks_mp1", "command"), [
    ({"create": [10, 10], "read": [10, 9], "update": [0, 0]}, {}, False, "ringscope serve . read"),
    ({"read": [9]}, {}, True, "ringscope serve . read --membership gossip"),
    ({"read": [9]}, {"lent": ("a.h",)}, False, "ringscope serve . read --membership gossip"),
    ({"read": [9]}, {"is_node": True}, False, ""),
    ({"read": [10], "secret": [0]}, {}, False, ""),
])  # fmt: skip
def test_live_command_shows_the_first_public_scenario_in_which_cpp_lost_points(
    points, fields, lacks_mp1, command
):
    grade = summarize(runs_of(**points), submission=submission_of(**fields), lacks_mp1=lacks_mp1)
    assert (grade.live, grade.lacks_mp1, grade.staff_mp1) == (command, lacks_mp1, "lent" in fields)


def test_grade_identifies_the_student_and_the_attempt():
    members = Student("Bob", "2", "Moodle").people
    student = Student("Team", "7", "Canvas", True, members, attempt="003", task="Store")
    grade = summarize(runs_of(read=[10]), submission=submission_of(student=student))
    assert (grade.path, grade.name, grade.kind) == ("folder", "ann", "mp2")
    assert (grade.student, grade.student_id, grade.platform) == ("Team", "7", "Canvas")
    assert (grade.is_late, grade.attempt, grade.task) == (True, "003", "Store")
    assert grade.members == (GradedPerson("Bob", "2", "Moodle"),)


@pytest.mark.parametrize(("points", "planned", "count", "is_certain"), [
    ([10, 10], 3, "median", True),
    ([5, 5], 3, "median", True),
    ([5, 6], 3, "median", False),
    ([5, 6], 2, "median", True),
    ([10], 3, "median", False),
    ([0], 3, "median", False),
    ([0], 3, "worst", True),
    ([1], 2, "worst", False),
    ([10], 3, "best", True),
    ([9], 2, "best", False),
])  # fmt: skip
def test_runs_are_skipped_only_if_they_cannot_change_the_points(points, planned, count, is_certain):
    runs = runs_of(read=points, update=points)
    assert are_points_certain(runs, len(points), planned, count) == is_certain


def test_summary_of_a_scenario_counts_endings_and_different_logs():
    runs = [
        crash_of(0, seconds=0.1234, last_lines=("worst",)),
        run_of(10, digest="a", seconds=2.0),
        run_of(4, digest="a", seconds=2.0),
        run_of(10, digest="b", seconds=3.0),
    ]
    rates = summarize_runs("read", runs)
    assert (rates.name, rates.runs, rates.max, rates.distinct_logs) == ("read", 4, 10, 2)
    assert list(rates.ended.items()) == [("exit code 0", 3), ("SIGSEGV", 1)]
    assert (rates.points, rates.seconds) == (Spread(7, 0, 10), Spread(2.0, 0.123, 3.0))
    assert rates.said == ("worst",)


def test_output_is_not_shown_if_the_worst_run_exited_normally():
    runs = [crash_of(10, last_lines=("best",)), run_of(3, last_lines=("worst",))]
    assert summarize_runs("read", runs).said == ()


def test_rate_of_a_check_names_its_first_failure():
    rate = check_rate([check_of(10), check_of(4), check_of(2)])
    assert (rate.id, rate.title, rate.max) == ("read.1", "Reads", 10)
    assert (rate.passed, rate.runs, rate.verdict, rate.points) == (1, 3, "lucky", Spread(4, 2, 10))
    assert (rate.lost_in, rate.reason) == (2, check_of(4).reason)
    assert 0 < rate.low < 1 / 3 < rate.high < 1


def test_check_that_always_passes_has_no_failure():
    rate = check_rate([check_of(10), check_of(10)])
    assert (rate.passed, rate.verdict, rate.lost_in, rate.reason) == (2, "pass", None, "")
