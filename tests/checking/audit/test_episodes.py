"""Each added fault has its own answer, which blames it only for the harm that it has added."""

import pytest
from tests.checking.audit.conftest import report_on

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.audit import episodes
from ringscope.checking.audit.report import KeyCounts
from ringscope.checking.properties import judge_run
from ringscope.checking.result.run_verdict import RunChecker
from ringscope.simulation.inputs import RunInputs

#: Peers 4, 7 and 8 are the replicas of the key.
TEA = "MAX_NNB: 10\nTICKS: 200\nAT 30 CREATE tea green VIA 1\n"


def outline(report):
    return [(fault.began, fault.result, fault.blame) for fault in report.faults]


def test_only_overlapping_faults_share_an_answer():
    report = report_on(TEA, "AT 40 FAIL 4\nAT 50 FAIL 2\nAT 120 FAIL 7")
    lines = [fault.lines for fault in report.faults]
    assert lines == [("AT 40 FAIL 4", "AT 50 FAIL 2"), ("AT 120 FAIL 7",)]
    assert 50 + 20 < report.faults[0].closed < 50 + 30  # T_CLEANUP is 20.


def test_the_last_possible_episode_takes_in_all_later_faults(monkeypatch):
    monkeypatch.setattr(episodes, "MAX_EPISODES", 2)
    report = report_on(TEA, "AT 40 FAIL 4\nAT 80 FAIL 2\nAT 120 FAIL 7")
    assert [(len(fault.lines), fault.result) for fault in report.faults] == [
        (1, "survived"),
        (2, "survived"),
    ]


def test_a_fault_is_not_blamed_for_earlier_or_later_harm():
    report = report_on(TEA, "AT 40 FAIL 2\nAT 80 FAIL REPLICAS 3 tea\nAT 140 FAIL 3")
    assert outline(report) == [
        (40, "survived", ""),
        (80, "beyond_limits", "added"),
        (140, "beyond_limits", "other"),
    ]
    assert report.headline == report.faults[1].headline


@pytest.mark.slow
def test_the_crashes_of_the_test_do_not_take_an_answer_back():
    engine = RunEngine(RunInputs.of(rs.load("read", "AT 112 FAIL 10")), "")
    engine.finish()
    reports = [engine.grade(tick, False).tolerance for tick in range(140, 701, 7)]
    assert {(report.result, report.faults) for report in reports} == {
        ("survived", reports[0].faults)
    }


@pytest.mark.parametrize("tick", [45, 120])
@pytest.mark.parametrize(("disk", "restored"), [("KEEP", 1), ("", 0)])
def test_a_restart_with_the_disk_brings_a_lost_key_back(tick, disk, restored):
    report = report_on(TEA, f"AT 40 FAIL REPLICAS 3 tea\nAT {tick} RESTART 4 {disk}")
    assert report.restored == report.faults[-1].restored == restored
    assert report.keys == KeyCounts(intact=restored, lost=1 - restored)
    assert report.result == ("survived" if restored else "beyond_limits")


def test_a_restart_does_not_bring_back_a_key_that_a_client_has_deleted():
    text = "MAX_NNB: 3\nTICKS: 260\nAT 10 CREATE tea green\nAT 30 DELETE tea"
    report = report_on(text, "AT 40 FAIL REPLICAS 2 tea\nAT 120 RESTART 1 KEEP")
    assert [fault.keys.unanswered for fault in report.faults] == [1, 0]
    assert (report.result, report.restored, report.faults[-1].restored) == ("survived", 0, 0)


def test_harm_by_the_scenario_is_shown_as_such():
    report = report_on("clogged-link", "AT 23 FAIL 3")
    assert (report.result, report.blame) == ("beyond_limits", "other")
    assert outline(report) == [(23, "survived", "")]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["small-group", "crash"])
def test_only_the_clicks_in_a_shipped_scenario_are_the_users(name):
    assert report_on(name).faults == ()
    saved = RunInputs("upload", rs.load(name).text, 425, ("AT 20 DUPLICATE 0.5 UNTIL 25",)).conf
    assert [fault.began for fault in report_on(saved).faults] == [20]


def test_the_loss_in_a_test_does_not_hide_the_timeout_of_an_added_operation():
    test = "MAX_NNB: 10\nSINGLE_FAILURE: 1\nDROP_MSG: 1\nMSG_DROP_PROB: 0.1\nTICKS: 350\n"
    report = report_on(
        test, "AT 140 CREATE tea hot\nAT 200 FAIL REPLICAS 2 tea\nAT 203 READ tea VIA 1"
    )
    assert (report.result, report.blame, report.tick) == ("beyond_limits", "added", 213)


@pytest.mark.slow
def test_the_loss_in_a_test_does_not_hide_the_timeouts_that_a_fault_adds():
    test = "MAX_NNB: 10\nCRUD_TEST: CREATE\nDROP_MSG: 1\nMSG_DROP_PROB: 0.1\nTICKS: 400\n"
    report = report_on(test, "AT 99 PARTITION HALVES UNTIL 112")
    assert outline(report) == [(99, "beyond_limits", "added")]
    assert report.result == "beyond_limits"


@pytest.mark.slow
def test_the_reason_for_a_timeout_agrees_with_why():
    run = rs.run(
        "MAX_NNB: 6\nTICKS: 330\nAT 0 PARTITION 1-3 | 4-6 UNTIL 120\n"
        "AT 60 CREATE a x VIA 1\nAT 65 CREATE b y VIA 6\n"
    )
    report = run.verdict.tolerance
    assert report.limit == "awaited-peers"
    assert "for peers 1, 2 and 3" in report.evidence
    assert "for peers 1, 2 and 3" in str(run.why(report.transaction))


def test_a_judge_that_only_observes_the_run_gives_the_same_answer():
    scenario = rs.load(TEA, "AT 40 FAIL REPLICAS 3 tea", seed=7)
    checker = RunChecker(RunInputs.of(scenario))
    verdict = checker.verdict(judge_run(scenario, observers=checker.observers))
    assert verdict.tolerance == report_on(scenario) == rs.run(scenario).verdict.tolerance
