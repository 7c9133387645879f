"""Which checks decide a run; `tests/test_matrix.py` takes the verdict through every door."""

import json
from pathlib import Path

import pytest
from tests.cli.conftest import invoke as invoke

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.course.official import GRADED_PEERS
from ringscope.simulation.inputs import RunInputs

LATE_CRASH = "MAX_NNB: 6\nTICKS: 60\nAT 57 FAIL 3\n"
TEST = "MAX_NNB: 10\nTICKS: 150\nSINGLE_FAILURE: 1\n"


@pytest.mark.parametrize(
    ("text", "outcome", "check"),
    [
        ("MAX_NNB: 6\nTICKS: 90\nAT 30 FAIL 3\n", "passed", None),
        (LATE_CRASH, "undecided", "scenario.completeness"),
        (TEST, "passed", None),
        (TEST.replace("150", "105"), "undecided", "single.completeness"),
        # With a line of its own, the properties count besides the points.
        (f"{TEST}AT 149 JOIN 11\n", "undecided", "scenario.completeness"),
    ],
)
def test_verdict_names_the_deciding_check(text, outcome, check):
    verdict = (run := rs.run(text)).verdict
    assert verdict.outcome == outcome
    assert (verdict.check and verdict.check.id) == check
    assert verdict.summary.startswith(verdict.answers[0].headline)
    assert f", {verdict.answers[0].headline.partition(' (')[0].lower()}: " in repr(run)


def test_injected_action_affects_the_verdict_like_a_scenario_line():
    scenario = rs.load(TEST)
    inputs = RunInputs.of(scenario, actions=[rs.parse_action("JOIN 11", 149, 10, 150)])
    (engine := RunEngine(inputs, "run")).finish()
    assert engine.grade(149, True).verdict is None
    assert engine.grade(150, True).verdict == rs.run(inputs.conf).verdict
    assert rs.run(inputs.conf).verdict.outcome != "passed"


def test_a_click_without_effect_gives_the_same_result_as_its_line_in_a_file():
    scenario = rs.load("create", keys=5, ticks=150)
    inputs = RunInputs.of(scenario, actions=[rs.parse_action("HEAL", 140, 10, 150)])
    (engine := RunEngine(inputs, "run")).finish()
    verdicts = engine.grade(150, True).verdict, rs.run(inputs.conf).verdict
    assert [verdict.outcome for verdict in verdicts] == ["undecided", "undecided"]


@pytest.mark.parametrize(
    ("settings", "outcome"),
    [
        ("TICKS: 200", "passed"),
        ("TICKS: 110", "undecided"),
        ("TICKS: 200\nT_FAIL: 2\nT_CLEANUP: 4", "failed"),
    ],
)
def test_a_large_group_gets_its_verdict_without_a_whole_log(settings, outcome, invoke):
    Path("large.conf").write_text(f"MAX_NNB: {GRADED_PEERS + 1}\n{settings}\nSINGLE_FAILURE: 1")
    graded = json.loads(invoke("grade", "large.conf", "--json").stdout)
    assert rs.run("large.conf").verdict.outcome == graded["verdict"] == outcome


@pytest.mark.parametrize("options", ["--properties", "--properties --seeds 1-2"])
def test_undecided_run_exits_with_1_only_with_the_properties_option(options, invoke):
    Path("late.conf").write_text(LATE_CRASH)
    result = invoke("run", "late.conf", *options.split())
    assert (result.exit_code, "\nNot decided" in result.stdout) == (1, True)
    assert invoke("run", "late.conf").exit_code == 0


def test_properties_option_exits_with_the_result_that_it_prints(invoke):
    Path("slow.conf").write_text("MAX_NNB: 4\nKEYS: 5\nTICKS: 120\nCRUD_TEST: CREATE\nREPLICAS: 2")
    checked = invoke("run", "slow.conf", "--properties", "--json")
    verdict = json.loads(checked.stdout)[0]["verdict"]
    assert (checked.exit_code, verdict["outcome"], verdict["cause"]) == (1, "failed", "points")


def test_properties_option_asks_for_a_guarantee_that_the_faults_explain(invoke):
    Path("pause.conf").write_text("MAX_NNB: 4\nTICKS: 160\nAT 30 PAUSE 3 UNTIL 70")
    checked = invoke("run", "pause.conf", "--properties", "--json")
    verdict = json.loads(checked.stdout)[0]["verdict"]
    assert (checked.exit_code, verdict["cause"]) == (1, "guarantee")
    assert verdict["check"]["guarantee"] == "accuracy"
    assert "--properties" in verdict["answers"][0]["advice"]
    assert invoke("grade", "pause.conf").exit_code == 0
