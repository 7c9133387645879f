"""Each of the four answers, with its evidence, for small runs of the built-in store."""

import pytest
from tests.checking.audit.conftest import COURSE, report_on, verdict_on
from tests.checking.audit.stores import store_variant

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.audit import record
from ringscope.events import MembersRemoved
from ringscope.simulation.inputs import RunInputs

#: Peers 4, 7 and 8 are the replicas of the key.
TEA = "MAX_NNB: 10\nTICKS: 200\nAT 30 CREATE tea green VIA 1\n"
READ = "AT 62 READ tea VIA 1"
OUTAGE = "".join(f"AT 40 FAIL {peer}\n" for peer in range(1, 11))


def test_an_extra_crash_is_survived_although_the_course_test_loses_points():
    scenario = rs.load("singlefailure", "AT 262 FAIL 9", ticks=300)
    cluster = RunInputs.of(scenario).cluster()
    events = [event for _ in range(300) for event in cluster.step()]
    took = max(event.tick for event in events if isinstance(event, MembersRemoved)) - 262
    verdict = verdict_on(scenario)
    assert (verdict.outcome, verdict.fault_tolerance) == ("passed", "survived")
    assert f" {took} ticks" in verdict.tolerance.evidence


@pytest.mark.parametrize("name", COURSE)
def test_a_course_scenario_survives_its_own_faults_if_it_has_any(name):
    expected = "unchecked" if name in ("create", "delete") else "survived"
    assert report_on(name, ticks=350).result == expected


@pytest.mark.parametrize("fault", ["PAUSE 4", "PARTITION HALVES", "CUT FROM 4 TO OTHERS"])
def test_removing_an_unreachable_peer_is_correct_once_it_is_taken_back(fault):
    ended, lasting = report_on(TEA, f"AT 60 {fault} UNTIL 90"), report_on(TEA, f"AT 60 {fault}")
    assert (ended.result, ended.exempt) == ("survived", ("accuracy",))
    assert (lasting.result, lasting.is_recovering) == ("unchecked", True)


@pytest.mark.parametrize(
    ("timeline", "limit"),
    [
        (f"AT 60 FAIL 4\nAT 60 FAIL 7\n{READ}", "no-quorum"),
        (f"AT 60 CUT BETWEEN 1 AND 4,7 UNTIL 80\n{READ}", "no-quorum"),
        ("AT 0 CUT BETWEEN 1 AND OTHERS UNTIL 60", "no-quorum"),
        (f"{READ}\nAT 63 FAIL 1", "coordinator-down"),
        ("AT 60 FAIL REPLICAS 3 tea", "lost-replicas"),
        ("AT 60 PARTITION 4,7,8 | 1-3,5,6,9,10 UNTIL 150\nAT 130 READ tea VIA 1", "split"),
    ],
)
def test_harm_beyond_a_limit_names_the_limit(timeline, limit):
    report = report_on(TEA, timeline)
    assert (report.result, report.limit, report.key) == ("beyond_limits", limit, "tea")


def test_a_store_that_waits_for_crashed_peers_names_that_limit():
    assert report_on("gone-for-good").limit == "awaited-peers"


@pytest.mark.parametrize("timeline", [f"AT 60 FAIL 4\n{READ}", "AT 60 FAIL 4\nAT 60 FAIL 7"])
def test_crashes_that_harm_nobody_are_survived(timeline):
    assert report_on(TEA, timeline).result == "survived"


@pytest.mark.parametrize(
    ("timeline", "is_recovering"),
    [
        ("", False),
        ("AT 60 DROP MESSAGE reply", False),
        ("AT 190 FAIL 4", True),
        ("AT 195 DROP 0.9", True),
        ("AT 190 PAUSE 4 UNTIL 198", True),
        ("AT 60 FAIL 4\nAT 199 READ tea", True),
    ],
)
def test_too_little_evidence_is_unchecked(timeline, is_recovering):
    report = report_on(TEA, timeline)
    assert (report.result, report.is_recovering) == ("unchecked", is_recovering)


def test_a_group_without_peers_has_not_survived():
    assert report_on("MAX_NNB: 10\nTICKS: 200\n", OUTAGE).result == "unchecked"


def test_a_run_that_is_too_large_gets_neither_blame_nor_an_exemption(monkeypatch):
    monkeypatch.setattr(record, "MAX_EVENTS", 100)
    assert report_on(TEA, "AT 60 PAUSE 4 UNTIL 90").result == "unchecked"
    assert report_on(TEA, "AT 60 FAIL 4").result == "survived"


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["FAIL 4", "PARTITION HALVES UNTIL 130", "FAIL REPLICAS 3 tea"])
def test_the_answer_at_a_tick_is_the_same_live_and_after_a_rewind(fault):
    engine, live = RunEngine(RunInputs.of(rs.load(TEA)), ""), {}
    for tick in range(1, 201):
        if tick == 61:
            engine.inject(f"AT 60 {fault}")
        engine.advance(tick)
        live[tick] = engine.grade(tick, True).tolerance
    assert {tick: engine.grade(tick, True).tolerance for tick in reversed(live)} == live
    assert [tick for tick, report in live.items() if report] == [*range(61, 201)]
    assert all(live[tick].result != "survived" for tick in range(61, 81))
    assert live[200].result == report_on(TEA, f"AT 60 {fault}").result


@pytest.mark.slow
def test_a_group_that_forms_late_without_its_introducer_is_never_broken():
    engine = RunEngine(RunInputs.of(rs.load("multifailure", "AT 0 FAIL 1", ticks=250)), "")
    engine.finish()
    results = {engine.grade(tick, False).tolerance.result for tick in range(1, 251)}
    assert results == {"unchecked", "survived"}


def test_a_key_whose_replicas_leave_after_a_write_is_lost_with_their_state(tmp_path):
    text = "MAX_NNB: 9\nTICKS: 40\nAT 26 CREATE coffee old VIA 8\nAT 29 READ coffee VIA 8\n"
    text += "".join(f"AT 28 LEAVE {peer}\n" for peer in (1, 6, 9))
    report = report_on(text, node=store_variant(tmp_path, "correct"))
    assert (report.result, report.limit) == ("beyond_limits", "lost-newest")
