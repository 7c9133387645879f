"""The verdict and points of C++ after its official runs; see "Confirmation" in the manual."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tests.grading.submissions.programs.submission_examples import check_of, run_of

from ringscope.checking.course.report import Cause, Report, Section
from ringscope.grading.advice import defects
from ringscope.grading.submissions.current_grade import ScenarioPoints, Standing, with_obstacle
from ringscope.grading.submissions.official_runs import confirm
from ringscope.grading.submissions.official_runs.confirm import Confirmer
from ringscope.grading.submissions.official_runs.reports import with_official_points
from ringscope.grading.submissions.official_runs.result import Confirmation
from ringscope.grading.submissions.official_runs.runs import OfficialRuns, has_passed, pad_seeds
from ringscope.grading.submissions.official_runs.verdict import Evidence, decide_verdict
from ringscope.peers.cpp.compiler_errors import Diagnostic
from ringscope.peers.cpp.review import Review
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.run_id import run_id

ERROR = Diagnostic("MP2Node.cpp", 7, "error", "no such member")
SUSPICION = Diagnostic("Log.h", 0, "hand-in", "changed")
DEFECT = Cause("Lost reply", "No reply came.")
READ = parse_scenario("MAX_NNB: 10\nCRUD_TEST: READ\n", "read")
SOLUTION = "mine@1234"


def official_of(**points):
    """Return official runs with the given points of 10 in each scenario, from seed 1 upwards."""
    official = OfficialRuns()
    for name, runs in points.items():
        official.runs[name] = {seed: run_of(earned) for seed, earned in enumerate(runs, 1)}
    return official


def current_grade_of(**fields):
    scenarios = [ScenarioPoints("create", 3, 3, ""), ScenarioPoints("read", 4, 10, "")]
    return Standing("mine", 1, scenarios, **fields)


def confirmer_of(review):
    """Return a `Confirmer` for a stub of a solution, so that nothing has to be compiled."""
    sources = NodeSources("MP2Node.cpp", {"MP2Node.cpp": ""})
    scenario = SimpleNamespace(
        name="read",
        crud_test="READ",
        single_failure=None,
        code=SimpleNamespace(reference=SOLUTION, review=review, sources=sources),
        capabilities=SimpleNamespace(name="mine"),
    )
    return Confirmer(current_grade_of(), [scenario], [1], explains=False, jobs=1)


def report_of(seed, points, properties=()):
    live = replace(check_of(points), reason="live")
    return Report(seed, Section.of([]), Section.of([live]), properties)


@pytest.mark.parametrize(("review", "points", "why_not_run", "state"), [
    (Review(), [10, 10], "", "passed"),
    (Review(suspects=[SUSPICION]), [10], "", "passed"),
    (Review(errors=[ERROR]), [10], "", "failed"),
    (Review(hand_in=[ERROR]), [10], "", "failed"),
    (Review(), [10, 9], "", "failed"),
    (Review(changes=[SUSPICION]), [10, 9], "disk full", "failed"),
    (Review(changes=[SUSPICION]), [10], "", "unconfirmed"),
    (Review(), [10], "disk full", "unconfirmed"),
    (Review(), [], "", "unconfirmed"),
])  # fmt: skip
def test_solution_passes_only_with_perfect_official_runs_and_no_obstacle(
    review, points, why_not_run, state
):
    verdict = decide_verdict(Evidence(review, official_of(read=points), why_not_run, ["hint"]))
    assert (verdict.state, verdict.notes) == (state, ["hint"])
    assert (verdict.done, verdict.total) == (len(points), len(points))
    assert verdict.live_runs_decide == (state == "unconfirmed" and not review.changes)


@pytest.mark.parametrize(("seeds", "counted", "suggests_more"), [
    ({"read": 29}, "(29 seeds)", False),
    ({"read": 28, "update": 28}, "(28 seeds for each scenario)", True),
    ({"read": 29, "update": 8}, "(29 seeds for read; 8 seeds for update)", True),
])  # fmt: skip
def test_pass_suggests_more_seeds_if_a_scenario_had_fewer_than_29(seeds, counted, suggests_more):
    official = official_of(**{name: [10] * count for name, count in seeds.items()})
    summary = decide_verdict(Evidence(Review(), official)).summary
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
    reports = [report_of(1, 7), report_of(2, 7)]
    decided = with_official_points(reports, [READ], READ.code, official_of(read=official))
    assert [report.mp2.total for report in decided] == points


def test_live_run_is_shown_if_the_official_run_has_the_same_results():
    [report] = with_official_points([report_of(1, 7)], [READ], READ.code, official_of(read=[7]))
    assert report.mp2.checks[0].reason == "live"


@pytest.mark.parametrize(("points", "code", "total", "kept"), [
    (10, READ.code, 10, ["read.progress"]),
    (9, READ.code, 9, ["read.code", "read.progress"]),
    (10, "another solution", 7, ["read.code", "read.progress"]),
])  # fmt: skip
def test_live_crash_is_overruled_if_all_official_runs_of_that_solution_pass(
    points, code, total, kept
):
    crash = replace(check_of(0, name="read.code"), kind="code", owner=run_id(READ, 1))
    live = report_of(1, 7, [crash, check_of(0, name="read.progress")])
    [report] = with_official_points([live], [READ], code, official_of(read=[points]))
    assert (report.mp2.total, [check.id for check in report.properties]) == (total, kept)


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


@pytest.mark.parametrize(("cause", "state", "words"), [
    (None, "pending", "provisional."),
    (None, "passed", "earns 7 of 13 points (create 3/3, read 4/10)."),
    (DEFECT, "pending", "earns 7 of 13 points (create 3/3, read 4/10)."),
    (replace(DEFECT, kind="start"), "pending", "early stage"),
    (replace(DEFECT, kind="build"), "failed", "would earn 7 of 13"),
    (replace(DEFECT, kind="stop"), "failed", "before it is stopped"),
    (defects.CHANGED_FRAMEWORK.cause("", kind="build"), "unconfirmed", "points in Ringscope"),
])  # fmt: skip
def test_heading_says_how_far_the_points_can_be_trusted(cause, state, words):
    heading = current_grade_of(next=cause, confirmation=Confirmation(state)).heading
    assert words in heading
    assert ("provisional" in heading) == ("provisional" in words)


@pytest.mark.parametrize(("review", "expected"), [
    (Review(), []),
    (Review(suspects=[SUSPICION]), []),
    (Review(errors=[ERROR], hand_in=[ERROR]), [("build", False, SOLUTION)]),
    (Review(hand_in=[ERROR]), [("hand-in", False, SOLUTION)]),
    (Review(changes=[SUSPICION]), [("hand-in", None, SOLUTION)]),
])  # fmt: skip
def test_obstacle_check_replaces_only_the_earlier_check_of_the_same_solution(review, expected):
    stale = replace(check_of(0, name="mine.hand-in"), owner=SOLUTION)
    of_run = replace(check_of(0, name="read.progress"), owner=run_id(READ, 1))
    of_other_solution = replace(check_of(0, name="other.hand-in"), owner="other@5678")
    live = report_of(1, 7, [of_run, stale, of_other_solution])
    report = confirmer_of(review).with_obstacle_check(live)
    assert report.properties[-2:] == [of_run, of_other_solution]
    assert [(check.kind, check.passed, check.owner) for check in report.properties[:-2]] == expected
    assert report.mp2 == live.mp2


@pytest.mark.parametrize(("review", "error", "results", "live_runs_decide"), [
    (Review(), OSError("disk full"), [], True),
    (Review(), ScenarioError("a file is half written"), [None], False),
    (Review(errors=[ERROR]), ScenarioError("a file is half written"), [False], False),
])  # fmt: skip
def test_save_during_the_grading_prevents_a_pass_but_a_failure_of_the_machine_does_not(
    monkeypatch, review, error, results, live_runs_decide
):
    def read_files(*_):
        raise error

    monkeypatch.setattr(confirm, "_read_files", read_files)
    confirmer = confirmer_of(review)
    [confirmed] = confirmer.run(None)
    assert confirmed.official is None
    assert confirmed.current_grade.confirmation.live_runs_decide == live_runs_decide
    report = confirmer.with_obstacle_check(report_of(1, 10))
    assert [check.passed for check in report.properties] == results
