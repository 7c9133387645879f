"""The verdict and points of C++ after its official runs; see "Confirmation" in the manual."""

import pytest
from msgspec.structs import replace
from tests.grading.submissions.programs.submission_examples import check_of, run_of

from ringscope.checking.course.report import Cause, Report, Section
from ringscope.checking.result.decision import Result
from ringscope.checking.result.text import describe_result
from ringscope.grading.advice import defects
from ringscope.grading.submissions.current_grade import (
    GradingResult,
    ScenarioPoints,
    Standing,
    with_obstacle,
)
from ringscope.grading.submissions.official_runs import reports
from ringscope.grading.submissions.official_runs.evidence import Evidence
from ringscope.grading.submissions.official_runs.limits import LimitedRun
from ringscope.grading.submissions.official_runs.result import Confirmation
from ringscope.grading.submissions.official_runs.runs import OfficialRuns, has_passed, pad_seeds
from ringscope.peers.cpp.compiler_errors import Diagnostic
from ringscope.peers.cpp.review import Review
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.run_id import run_id

ERROR = Diagnostic("MP2Node.cpp", 7, "error", "no such member")
SUSPICION = Diagnostic("Log.h", 0, "hand-in", "changed")
DEFECT = Cause("Lost reply", "No reply came.")
# The evidence is made up, so any code can stand for C++, and nothing has to be compiled.
READ = parse_scenario("MAX_NNB: 10\nCRUD_TEST: READ\nNODE: store\n", "read")


def official_of(**points):
    """Return official runs with the given points of 10 in each scenario, from seed 1 upwards."""
    official = OfficialRuns()
    for name, runs in points.items():
        official.runs[name] = {seed: run_of(earned) for seed, earned in enumerate(runs, 1)}
    return official


def current_grade_of(**fields):
    scenarios = [ScenarioPoints("create", 3, 3, ""), ScenarioPoints("read", 4, 10, "")]
    return Standing("mine", 1, scenarios, **fields)


@pytest.fixture(autouse=True)
def confirm_any_code(monkeypatch):
    monkeypatch.setattr(reports, "needs_confirmation", lambda scenario: True)


def with_evidence(live, review=Review(), **fields):  # noqa: B008 (It is immutable.)
    return reports.with_evidence(live, [READ], READ.code, Evidence(review, **fields))


def decide(live, review=Review(), **fields):  # noqa: B008
    result = Result.of(with_evidence([live], review, **fields))
    return result.outcome, result.cause


def report_of(seed, points, properties=()):
    live = replace(check_of(points), reason="live")
    return Report(seed, Section.of([]), Section.of([live]), properties)


@pytest.mark.parametrize(("review", "points", "why_not_run", "outcome", "cause"), [
    (Review(), [10, 10], "", "passed", "course"),
    (Review(suspects=[SUSPICION]), [10], "", "passed", "course"),
    (Review(errors=[ERROR]), [10], "", "failed", "build"),
    (Review(hand_in=[ERROR]), [10], "", "failed", "build"),
    (Review(), [10, 9], "", "failed", "points"),
    (Review(changes=[SUSPICION]), [10, 9], "disk full", "failed", "points"),
    (Review(changes=[SUSPICION]), [10], "", "undecided", "unconfirmed"),
    (Review(), [], "disk full", "undecided", "unconfirmed"),
    (Review(), [], "", "undecided", "unconfirmed"),
])  # fmt: skip
def test_solution_passes_only_with_perfect_official_runs_and_no_obstacle(
    review, points, why_not_run, outcome, cause
):
    official = official_of(read=points) if points else OfficialRuns()
    result = decide(report_of(1, 10), review, official=official, why_not_run=why_not_run)
    assert result == (outcome, cause)


@pytest.mark.parametrize("live_points", [10, 4])
def test_result_says_once_why_there_are_no_official_runs(live_points):
    decided = with_evidence([report_of(1, live_points)], why_not_run="the disk is full")
    assert describe_result(decided).text.count("the disk is full") == 1


def test_limit_of_the_sandbox_also_excuses_the_points_of_the_live_run():
    limited = LimitedRun("read", "time")
    assert decide(report_of(1, 4), limited=limited) == ("undecided", "unconfirmed")


@pytest.mark.parametrize(("seeds", "counted", "suggests_more"), [
    ({"read": 29}, "(29 seeds)", False),
    ({"read": 28, "update": 28}, "(28 seeds for each scenario)", True),
    ({"read": 29, "update": 8}, "(29 seeds for read; 8 seeds for update)", True),
])  # fmt: skip
def test_pass_suggests_more_seeds_if_a_scenario_had_fewer_than_29(seeds, counted, suggests_more):
    official = official_of(**{name: [10] * count for name, count in seeds.items()})
    summary = Evidence(Review(), official).describe()
    assert (counted in summary, "--seeds" in summary) == (True, suggests_more)


def test_failures_are_counted_for_each_scenario():
    official = official_of(create=[10, 10], delete=[0, 0], read=[10, 9, 8], update=[0, 0])
    official.runs["update"][1] = run_of(0, crashed=True)
    official.runs["big"] = {1: run_of(0, crashed=True)}
    assert official.describe_failures().split("; ") == [
        "delete and update fail in every run",
        "read fails in 2 of 3 runs (for example with seed 2)",
        "big crashes in every run",
    ]
    assert [name for name in official.runs if official.is_unreliable(name)] == ["read"]
    official.skipped = 1
    assert "skipped" in official.describe_failures()


def test_run_passes_only_if_all_its_checks_pass():
    assert has_passed(Section.of([check_of(10), check_of(10)]))
    assert not has_passed(Section.of([check_of(10), check_of(9)]))


@pytest.mark.parametrize(("count", "seeds"), [(1, [9, 4]), (2, [9, 4]), (4, [9, 4, 5, 6])])
def test_seeds_are_extended_by_counting_up_from_the_last(count, seeds):
    assert pad_seeds([9, 4], count) == seeds


def test_worst_seed_loses_most_in_total_and_the_first_seed_fills_its_gaps():
    official = official_of(create=[9, 10], read=[10, 4, 6], update=[10, 10, 6])
    sections = official.worst_sections([1, 2, 3])
    totals = {name: section.total for name, section in sections.items()}
    assert totals == {"create": 9, "read": 6, "update": 6}


def test_failed_check_that_costs_no_points_makes_a_seed_the_worst():
    official = official_of(read=[10, 10], update=[10, 10])
    failed = Section.of([replace(check_of(10), passed=False)])
    official.runs["read"][2] = run_of(10, section=failed)
    assert official.worst_sections([1, 2])["read"] == failed


@pytest.mark.parametrize(("official", "points"), [
    ([9, 10, 10], [9, 10]), ([10, 9, 4], [10, 4]), ([2, 4, 9], [2, 4]), ([], [7, 7]),
])  # fmt: skip
def test_each_seed_gets_its_official_points_and_the_last_also_those_of_later_seeds(
    official, points
):
    live = [report_of(1, 7), report_of(2, 7)]
    decided = with_evidence(live, official=official_of(read=official))
    assert [report.mp2.total for report in decided] == points


def test_live_run_is_shown_if_the_official_run_has_the_same_results():
    [report] = with_evidence([report_of(1, 7)], official=official_of(read=[7]))
    assert report.mp2.checks[0].reason == "live"


@pytest.mark.parametrize(("kind", "live_points", "unlike_live", "outcome"), [
    ("code", 7, [], "failed"),
    ("code", 7, ["update"], "failed"),
    ("code", 7, ["read"], "passed"),
    ("survival", 7, [], "failed"),
    ("survival", 10, ["read"], "failed"),
    ("survival", 7, ["read"], "passed"),
])  # fmt: skip
def test_live_failure_survives_perfect_official_runs_unless_our_driver_may_have_caused_it(
    kind, live_points, unlike_live, outcome
):
    failed = replace(check_of(0, name=f"read.{kind}"), max=0, kind=kind, owner=run_id(READ, 1))
    official = OfficialRuns()
    official.runs["read"][1] = run_of(10)._replace(ended_well=True)
    live = [report_of(1, live_points, [failed])]
    decided = with_evidence(live, official=official, unlike_live=unlike_live)
    assert (Result.of(decided).outcome, decided[0].mp2.total) == (outcome, 10)


@pytest.mark.parametrize(
    ("has_own_crash", "outcomes"), [(True, ["passed", "failed"]), (False, ["passed", "passed"])]
)
def test_official_crash_with_full_points_fails_its_seed_if_it_is_the_students(
    has_own_crash, outcomes
):
    official = official_of(read=[10, 10])
    official.runs["read"][3] = run_of(10, crashed=True)
    live = [report_of(1, 10), report_of(2, 10)]
    decided = with_evidence(live, official=official, has_own_crash=has_own_crash)
    assert [Result.of([report]).outcome for report in decided] == outcomes


@pytest.mark.parametrize(("review", "defect", "location"), [
    (Review(errors=[ERROR], hand_in=[SUSPICION]), defects.MAKE_FAILS, "MP2Node.cpp:7"),
    (Review(hand_in=[SUSPICION, ERROR]), defects.WILL_NOT_BUILD, "MP2Node.cpp:7"),
    (Review(hand_in=[SUSPICION]), defects.MAY_NOT_BUILD, ""),
    (Review(changes=[SUSPICION]), defects.CHANGED_FRAMEWORK, ""),
])  # fmt: skip
@pytest.mark.parametrize("earlier", [None, replace(DEFECT, kind="build")])
def test_obstacle_is_the_advice_if_there_is_no_other_defect(review, defect, location, earlier):
    current_grade = with_obstacle(current_grade_of(next=earlier, scenario="read"), review)
    cause = current_grade.next
    assert (cause.id, cause.place, cause.kind, current_grade.scenario) == (
        defect.id,
        location,
        "build",
        "",
    )


def test_obstacle_beside_another_defect_is_a_warning_that_replaces_the_earlier_obstacle():
    warning = Cause("Unused variable", "")
    live = current_grade_of(next=DEFECT, warnings=[warning, replace(DEFECT, kind="build")])
    current_grade = with_obstacle(live, Review(hand_in=[ERROR]))
    assert current_grade.next == DEFECT
    assert [cause.id for cause in current_grade.warnings] == [defects.WILL_NOT_BUILD.id, warning.id]
    assert with_obstacle(live, Review()) == live


@pytest.mark.parametrize(("cause", "state", "runs", "words"), [
    (None, "pending", 0, "has 7 of 13 points in live runs"),
    (DEFECT, "pending", 5, "has 7 of 13 points in live runs"),
    (None, "unconfirmed", 0, "has 7 of 13 points in live runs"),
    (replace(DEFECT, kind="build"), "failed", 0, "has 7 of 13 points in live runs"),
    (replace(DEFECT, kind="stop"), "failed", 8, "earns 7 of 13 points (create 3/3, read 4/10)."),
    (replace(DEFECT, kind="start"), "pending", 0, "early stage"),
])  # fmt: skip
def test_heading_claims_a_grade_only_after_official_runs(cause, state, runs, words):
    result = None if state == "pending" else GradingResult.of(report_of(1, 4))
    confirmation = Confirmation(state, done=runs)
    assert words in current_grade_of(next=cause, confirmation=confirmation, result=result).heading


@pytest.mark.parametrize(("review", "expected"), [
    (Review(), []),
    (Review(suspects=[SUSPICION]), []),
    (Review(errors=[ERROR], hand_in=[ERROR]), [("build", False)]),
    (Review(hand_in=[ERROR]), [("hand-in", False)]),
    (Review(changes=[SUSPICION]), [("hand-in", None)]),
])  # fmt: skip
def test_obstacle_adds_one_check_and_keeps_the_others(review, expected):
    of_other_solution = replace(check_of(0, name="other.hand-in"), owner="other@5678")
    live = report_of(1, 10, [of_other_solution])
    [report] = with_evidence([live], review, official=official_of(read=[10]))
    *added, kept = report.properties
    assert ([(check.kind, check.passed) for check in added], kept) == (expected, of_other_solution)
    assert all(check.owner == READ.code.reference for check in added)
