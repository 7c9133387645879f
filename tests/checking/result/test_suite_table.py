"""The table of tests and stores, and the JUnit reports of a table and of a grading."""

from types import SimpleNamespace
from xml.etree import ElementTree

import pytest
from msgspec.structs import replace
from tests.checking.result.reports import (
    BUILT_IN,
    EXPLANATION,
    MINE,
    OTHER,
    expectation,
    facts,
    graded,
    guarantee,
    report,
)

from ringscope.checking.course.report import LogEvidence, Score
from ringscope.checking.result import suite
from ringscope.checking.result.junit import Suite, grading_as_junit, junit, suite_as_junit
from ringscope.checking.result.suite import (
    SuiteStore,
    SuiteTable,
    SuiteTest,
    list_runs,
    name_stores,
    score_of,
)
from ringscope.simulation.scenario import ScenarioError, parse_scenario


def table_of(*entries):
    """Return the table of runs that are given as (test, subject, checks), from seed 1 upwards."""
    runs = []
    reports = []
    for seed, (test, subject, checks) in enumerate(entries, 1):
        runs.append(SimpleNamespace(name=test, seed=seed, run_id=f"id{seed}", conf=f"conf{seed}"))
        reports.append(report(*checks, seed=seed, subjects=[subject]))
    return SuiteTable.of(runs, reports)


def two_stores():
    return table_of(
        ("read", MINE, [graded(False, 4, tick=30)]),
        ("read", BUILT_IN, [graded(True), graded(True)]),
        ("crash", BUILT_IN, [guarantee("progress")]),
        ("crash", MINE, [guarantee("progress", None)]),
        ("update", MINE, [graded(True)]),
    )


def test_rows_and_columns_are_in_the_order_of_their_first_runs():
    table = two_stores()
    assert table.tests == [SuiteTest("read", 20), SuiteTest("crash", 0), SuiteTest("update", 10)]
    assert table.stores == [
        SuiteStore("mine.py", MINE, 14, 20, "failed"),
        SuiteStore("built-in", BUILT_IN, 20, 20, "passed"),
    ]
    assert [(cell.test, cell.store, cell.tick) for cell in table.cells] == [
        ("read", "mine.py", 30),
        ("read", "built-in", None),
        ("crash", "mine.py", None),
        ("crash", "built-in", None),
        ("update", "mine.py", None),
    ]
    assert table.verdict == "failed"
    assert table.summary.startswith("Failed. 1 of 2 stores passes every test. Tested code: ")


def test_the_text_rows_have_aligned_points_and_a_dash_for_what_is_missing():
    assert two_stores().as_text_rows() == [
        ["test", "points", "mine.py", "built-in"],
        ["read", "20", " 4 failed", "20 passed"],
        ["crash", "-", " - not decided", " - passed"],
        ["update", "10", "10 passed", "-"],
        ["total", "30", "14 of 20", "20 of 20"],
    ]


def test_the_points_are_as_wide_as_those_of_the_store_with_the_highest_maximum():
    table = table_of(("a", MINE, [graded(True)]), ("a", OTHER, [guarantee("progress")]))
    assert table.as_text_rows()[-1] == ["total", "10", "10 of 10", " 0 of 0"]


def test_a_cell_describes_the_worst_seed_and_has_the_fewest_points_of_any_seed():
    lost = graded(False, 7)
    skipped = guarantee("progress", False, applies=False)
    seeds = [graded(True)], [graded(None, 2)], [lost, skipped], [graded(True)]
    table = table_of(*(("read", MINE, checks) for checks in seeds), ("b", MINE, [graded(True)]))
    cell = table.cells[0]
    assert (cell.outcome, cell.points, cell.max) == ("failed", 2, 10)
    assert (cell.seed, cell.run_id, cell.conf) == (3, "id3", "conf3")
    assert (cell.check, cell.checks, cell.seeds, cell.passed_seeds) == (lost, [lost], 4, 2)
    assert "all 4 seeds" in table.summary


@pytest.mark.parametrize(
    ("seeds", "text"),
    [
        ([[graded(True), guarantee("code", False)]], "10 failed (crash)"),
        ([[graded(True), guarantee("progress", False)]], "10 failed (bug)"),
        ([[graded(True), guarantee("progress", None)]], "10 not decided"),
        ([[guarantee("code", False)]], "- failed"),
        ([[graded(True)], [graded(False)]], " 0 failed (1 of 2 seeds pass)"),
        ([[graded(False)]] * 2, " 0 failed"),
        ([[graded(True)]] * 2, "10 passed"),
    ],
)
def test_a_cell_explains_a_failure_with_all_points_and_counts_mixed_seeds(seeds, text):
    assert table_of(*(("read", MINE, checks) for checks in seeds)).as_text_rows()[1][2] == text


@pytest.mark.parametrize(
    ("checks", "start"),
    [
        (
            [graded(True), graded(True), graded(None)],
            "Not decided. 2 of 3 tests pass, for 20 of 30 points.",
        ),
        ([guarantee("progress")], "Passed. 1 of 1 test passes."),
    ],
)
def test_the_summary_of_one_store_counts_its_tests_and_points(checks, start):
    table = table_of(*((f"test{n}", MINE, [check]) for n, check in enumerate(checks)))
    assert table.summary == f"{start} Tested code: {MINE.text}."


def test_the_score_is_that_of_the_expectations_or_else_that_of_both_assignments():
    assert score_of(report(graded(False, 4), facts(), mp1=[graded(True)])) == Score(14, 20)
    assert score_of(report(graded(True), expectation(False), facts(score=Score(0, 5)))) == Score(
        0, 5
    )


def test_stores_with_the_same_name_are_numbered():
    twin = replace(MINE, reference="mine@3")
    names = name_stores([MINE, BUILT_IN, twin, MINE])
    assert names == {MINE: "mine.py (1)", BUILT_IN: "built-in", twin: "mine.py (2)"}


def test_each_test_runs_once_with_each_seed_and_two_tests_cannot_share_a_name():
    first = parse_scenario("MAX_NNB: 3\nSEED: 9", "a")
    runs = list_runs([first, parse_scenario("MAX_NNB: 4\nSEED: 8", "b"), first], [None, 2])
    assert [(run.name, run.seed) for run in runs] == [("a", 9), ("a", 2), ("b", 8), ("b", 2)]
    with pytest.raises(ScenarioError, match="two different tests"):
        list_runs([first, parse_scenario("MAX_NNB: 4", "a")], [None])


def test_the_report_for_a_cell_keeps_no_log_lines(monkeypatch):
    quoting = graded(False, evidence=[LogEvidence(1, 2, "")], explanation=EXPLANATION)
    monkeypatch.setattr(suite, "grade_seed", lambda *_: report(quoting, mp1=[quoting]))
    run = SimpleNamespace(scenario=None, seed=1)
    assert suite.grade_run(run) == report(graded(False), mp1=[graded(False)])


# --- JUnit ----------------------------------------------------------------------------------------


def properties_of(element):
    return [(found.get("name"), found.get("value")) for found in element.iter("property")]


def test_junit_has_a_suite_for_each_store_in_which_an_undecided_test_fails():
    root = ElementTree.fromstring(suite_as_junit(two_stores()))
    assert root.get("verdict") == "failed"
    assert [element.attrib for element in root] == [
        {"name": "mine.py", "tests": "3", "failures": "2", "errors": "0"},
        {"name": "built-in", "tests": "2", "failures": "0", "errors": "0"},
    ]
    assert properties_of(root[1]) == [
        ("subject", BUILT_IN.text),
        ("subject.kind", "built-in"),
        ("points", "20"),
        ("max_points", "20"),
    ]
    assert root[0].findtext("system-out").startswith("read: 4 of 10 points\n")
    assert (
        ElementTree.fromstring(suite_as_junit(two_stores(), for_jenkins=True)).get("verdict")
        is None
    )


def test_junit_of_a_grading_has_a_suite_for_each_seed_that_names_what_was_tested():
    tested = {"subjects": [MINE], "changed_scenarios": ["read"], "replaced_scenarios": ["update"]}
    skipped = guarantee("progress", False, applies=False)
    reports = [report(graded(False), seed=3), report(graded(True), skipped, seed=4, **tested)]
    root = ElementTree.fromstring(grading_as_junit(reports))
    assert [element.get("name") for element in root] == ["seed 3", "seed 4"]
    assert [element.findtext("system-out")[:6] for element in root] == ["Failed", "Passed"]
    assert [len(element.findall("*/skipped")) for element in root] == [0, 1]
    assert root[0].find("properties") is None
    assert properties_of(root[1]) == [
        ("subject", MINE.text),
        ("subject.kind", "user"),
        ("subject.reference", MINE.reference),
        ("changed_scenario", "read"),
        ("replaced_scenario", "update"),
    ]


def test_the_heading_of_a_junit_report_is_a_comment_without_two_hyphens_in_a_row():
    suites = [Suite("mine", [graded(True)])]
    assert "<!-- use - -properties -->" in junit("class", suites, heading="use --properties")
    assert "<!--" not in junit("class", suites)
