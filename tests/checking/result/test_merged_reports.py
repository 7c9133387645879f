"""How reports on single scenarios are merged and split, and which code runs which scenario."""

from functools import cache

import pytest
from msgspec.structs import replace
from tests.checking.result.reports import MINE, OTHER, check, facts, graded, guarantee, report
from tests.peers.cpp.conftest import SOLUTION

from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.result.campaign import (
    GradedScenario,
    find_refusal,
    grade_seed,
    is_solution,
    list_runs_to_grade,
    list_scenarios_to_grade,
    merge_reports,
    needs_confirmation,
    report_without_run,
    split_report,
)
from ringscope.checking.result.decision import Result
from ringscope.notebook.run import load_quietly
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.run_id import run_id
from ringscope.support.testcases import shipped

OWN = parse_scenario("MAX_NNB: 3\nTICKS: 20", "own")
READ = parse_scenario("MAX_NNB: 10\nCRUD_TEST: READ", "read")
UPDATE = parse_scenario("MAX_NNB: 10\nCRUD_TEST: UPDATE", "update")


def load(text, node):
    return load_quietly(text, "", {"node": node}).scenario


def merge(*reports, scenarios=(READ, UPDATE, OWN)):
    return merge_reports(list(map(GradedScenario, scenarios, reports, strict=False)), 7)


def test_a_merged_report_has_each_subject_and_each_check_of_the_code_once():
    build = check("build", True, owner=MINE.reference)
    other_build = replace(build, owner=OTHER.reference)
    merged = merge(
        report(build, graded(True), subjects=[MINE], official_runs={"a": "A"}),
        report(build, graded(True, name="update.1"), subjects=[MINE], changed_scenarios=["update"]),
        report(other_build, subjects=[OTHER], official_runs={"b": "B"}),
    )
    assert (merged.properties, merged.subjects) == ([build, other_build], [MINE, OTHER])
    assert (merged.official_runs, merged.changed_scenarios) == ({"a": "A", "b": "B"}, ["update"])
    assert (merged.seed, [found.title for found in merged.mp2.checks]) == (7, ["Reads", "Reads"])


@pytest.mark.parametrize(("count", "is_one_of_several"), [(1, False), (2, True)])
def test_the_facts_of_a_run_say_whether_others_were_graded_with_it(count, is_one_of_several):
    merged = merge(*[report(facts())] * count)
    assert [found.is_one_of_several for found in merged.facts] == [is_one_of_several] * count


def test_scenarios_with_one_name_share_the_first_of_their_worst_answers_on_faults():
    results = "survived", "broken", "broken"
    answers = [ToleranceReport(result, str(index), "") for index, result in enumerate(results)]
    merged = merge(*(report(tolerance={"own": answer}) for answer in answers))
    assert merged.tolerance == {"own": answers[1]}


@pytest.mark.parametrize(
    ("scenario", "in_other", "subject", "is_exercised"),
    [
        (READ, [], MINE, True),
        (READ, ["a"], MINE, False),
        (READ, [], OTHER, False),
        (OWN, [], MINE, False),  # The user can extend this scenario.
    ],
)
def test_an_invariant_that_a_course_test_leaves_idle_may_be_exercised_by_another_run(
    scenario, in_other, subject, is_exercised
):
    checks = [guarantee("progress"), guarantee("invariant", None)]
    idle = report(*checks, unchanged=["a"], subjects=[MINE])
    merged = merge(idle, report(unchanged=in_other, subjects=[subject]), scenarios=[scenario, OWN])
    assert merged.properties == (checks[:1] if is_exercised else checks)
    assert merged.unchanged == ([] if is_exercised else ["a"])


def test_each_part_of_a_report_has_the_facts_of_its_run_and_the_checks_of_its_code():
    with_code = load("MAX_NNB: 3", "store")
    build = check("build", True, owner=with_code.code.reference)
    run = facts(run=run_id(OWN, 1), scenario="own")
    twice = [replace(run, is_one_of_several=True)] * 2
    own, coded = split_report([OWN, with_code], report(build, *twice))
    assert (own.properties, own.facts, own.tolerance) == ([], [run], {"own": run.tolerance})
    assert (coded.properties, coded.facts, coded.tolerance) == ([build], [], {})
    assert split_report([OWN], report(run))[0].facts == [run]
    assert split_report([with_code], report(build))[0].properties == [build]


# --- running a scenario ---------------------------------------------------------------------------

CREATE = "MAX_NNB: 3\nTICKS: 110\nCRUD_TEST: CREATE\nKEYS: 1\n"


@pytest.mark.parametrize(
    ("lines", "is_audited"),
    [("", False), ("T_FAIL: 9", True), ("NODE: store", True), ("AT 105 READ k", True)],
)
def test_only_a_plain_test_of_the_built_in_store_is_graded_without_an_audit(lines, is_audited):
    found = grade_seed([parse_scenario(CREATE + lines, "test")], 1)
    assert found.mp2.total == found.mp2.max > 0
    assert any(run.tolerance for run in found.facts) == is_audited


def test_a_test_is_not_audited_after_a_limit_has_ended_its_log(monkeypatch):
    monkeypatch.setattr(DebugLog, "has_ended", True)
    found = grade_seed([parse_scenario(f"{CREATE}T_FAIL: 9", "test")], 1)
    assert (found.mp2.total, found.facts[0].tolerance) == (0, None)


def test_a_refused_test_of_cpp_has_no_points_and_is_undecided(monkeypatch):
    scenario = load(READ.text, SOLUTION)
    monkeypatch.setattr(type(scenario.code), "_find_refusal", lambda code: "REFUSAL")
    assert (find_refusal(scenario), find_refusal(load(OWN.text, SOLUTION))) == ("REFUSAL", "")
    assert find_refusal(READ) == ""
    found = grade_seed([scenario], 1)
    assert (found.mp2.total, Result.of([found]).cause) == (0, "unconfirmed")
    assert found.properties == report_without_run(scenario, 1, "REFUSAL").properties


def test_a_test_of_cpp_with_an_expectation_needs_no_confirmation():
    assert not needs_confirmation(load(f"{READ.text}\nEXPECT members 6", SOLUTION))


# --- choosing the scenarios -----------------------------------------------------------------------

MEMBERSHIP_TESTS = ["singlefailure", "multifailure", "msgdropsinglefailure"]
DETECTOR = """
from ringscope import Node

class Detector(Node):
    def start(self):
        self.members = set()
"""
IDLE = """
from ringscope import Node

class Idle(Node):
    def tick(self):
        pass
"""
WITH_SCENARIO = f'{DETECTOR}\nSCENARIO = "MAX_NNB: 4\\nTICKS: 50"'


@pytest.fixture(scope="module")
def name_of(tmp_path_factory):
    """Return the `RunName` of one of our nodes or scenarios, or of a shipped one."""
    folder = tmp_path_factory.mktemp("given")
    test = shipped()["singlefailure"].read_text("utf-8")
    files = {
        "detector.py": DETECTOR,
        "idle.py": IDLE,
        "tested.py": WITH_SCENARIO,
        "own.conf": OWN.text,
        "coded.conf": f"{OWN.text}\nNODE: gossip",
        "stated.conf": f"{test}\nEXPECT members 9",
    }
    for file, text in files.items():
        (folder / file).write_text(text, "utf-8")
    return cache(lambda word: RunName.parse(folder / word if word in files else word))


def membership_tests(code):
    return [(test, code) for test in MEMBERSHIP_TESTS]


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        (["own.conf"], [("own", None)]),
        (["idle.py"], [("idle", "idle")]),
        (["tested.py"], [*membership_tests("tested"), ("tested", "tested")]),
        (["idle.py", "own.conf"], [("idle", "idle"), ("own", "idle")]),
        (["idle.py", "coded.conf"], [("idle", "idle"), ("coded", "gossip")]),
        (
            ["counter", "own.conf"],
            [("counter", "counter"), ("own", None)],
        ),  # An example is not the user's.
        (
            ["detector.py", "idle.py", "singlefailure"],
            [*membership_tests("detector"), ("idle", "idle")],
        ),
        (["detector.py", "stated.conf"], [*membership_tests("detector"), ("stated", "detector")]),
    ],
)
def test_a_scenario_without_code_is_run_by_the_users_nodes_that_are_given_with_it(
    name_of, given, expected
):
    names = list(map(name_of, given))
    scenarios = list_scenarios_to_grade([name.scenario for name in names])
    assert [(found.name, found.code and found.code.name) for found in scenarios] == expected
    assert [run_id(run.scenario, 1) for run in list_runs_to_grade(names)] == [
        run_id(found, 1) for found in scenarios
    ]


def test_a_scenario_that_asks_for_the_built_in_store_keeps_it_beside_a_users_node(name_of):
    names = [name_of("idle.py"), RunName(OWN, is_built_in=True)]
    assert list_runs_to_grade(names) == names


def test_other_code_for_a_nodes_scenario_gets_the_tests_but_not_that_scenario(name_of):
    name = RunName(name_of("tested.py").source, name_of("detector.py").source)
    runs = [run.scenario for run in list_runs_to_grade([name])]
    assert [(found.name, found.code.name) for found in runs] == membership_tests("detector")


def test_only_the_default_scenario_of_a_users_node_stands_for_it(name_of):
    default = name_of("idle.py").scenario
    others = OWN, RunName(OWN, default.code).scenario, name_of("counter").scenario
    assert (is_solution(default), any(map(is_solution, others))) == (True, False)
