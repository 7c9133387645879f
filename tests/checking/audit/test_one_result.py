"""The shell, REST, the page's messages and the library show the same result of a run."""

import json
import sys

import msgspec
import pytest
from click.testing import CliRunner
from tests.checking.audit.conftest import verdict_on
from tests.checking.audit.stores import store_variant
from tests.server.conftest import (
    RecordingListener,
    VirtualTime,
    client,  # noqa: F401
    session_of,
    stored,
)

import ringscope as rs
from ringscope.checking.result.campaign import grade_seed
from ringscope.cli import main
from ringscope.server.limits import ServerLimits

SECOND_CRASH = "MAX_NNB: 10\nSINGLE_FAILURE: 1\nTICKS: 330\nAT 262 FAIL 9\n"
TEA = "MAX_NNB: 5\nTICKS: 160\nAT 10 CREATE tea green VIA 2\n"


def changed_checks(section):
    return [check["id"] for check in section["checks"] if check["changed_premise"]]


@pytest.mark.slow
def test_all_interfaces_give_the_same_answers_and_changed_premises(client, tmp_path):  # noqa: F811
    (path := tmp_path / "mine.conf").write_text(SECOND_CRASH)
    verdict = rs.run(path).verdict
    assert [line.label for line in verdict.answers] == ["", "Faults", "Course points"]
    assert (verdict.outcome, verdict.cause) == ("passed", "survived")

    client.post("/api/scenarios", json={"name": "mine", "text": SECOND_CRASH})
    graded = client.post("/api/grade?wait=60", json={"scenario": "mine"}).json
    run = client.post("/api/runs", json={"scenario": "mine", "tick": 330}).json
    live = client.get(f"/api/runs/{run['id']}/grade").json
    answers = json.loads(msgspec.json.encode(verdict.answers))
    assert graded["answers"] == live["verdict"]["answers"] == answers

    for command in ["grade"], ["run", "--properties", "--out", str(tmp_path)]:
        result = CliRunner().invoke(main, [*command, str(path)])
        assert result.exit_code == 0
        assert verdict.answers[0].text in result.output

    printed = json.loads(CliRunner().invoke(main, ["grade", str(path), "--json"]).stdout)
    for report in printed, graded["reports"][0], live:
        assert changed_checks(report["mp1"]) == ["single.completeness", "single.accuracy"]


def test_python_can_assert_a_pass():
    lost = rs.load(TEA, "AT 40 FAIL REPLICAS 3 tea")
    too_late = rs.load(TEA, "AT 158 FAIL 4")
    for scenario, has_passed in (
        (rs.load(TEA, "AT 40 FAIL 4"), True),
        (lost, False),
        (too_late, False),
    ):
        verdict = rs.run(scenario).verdict
        table = rs.grade(scenario)
        assert [bool(verdict), verdict.has_passed] == [has_passed] * 2
        assert [table.has_passed, table.passed.all()] == [has_passed] * 2


def test_a_failed_grading_is_false_without_pandas(monkeypatch):
    monkeypatch.setitem(sys.modules, "pandas", None)
    assert rs.grade(rs.load(TEA, "AT 40 FAIL 4"))
    assert not rs.grade(rs.load(TEA, "AT 40 FAIL REPLICAS 3 tea"))


@pytest.mark.slow
def test_grade_fails_for_damage_that_an_unchanged_test_misses(tmp_path):
    path = str(store_variant(tmp_path, "repairs-eight-keys"))
    result = CliRunner().invoke(main, ["grade", "read", "--node", path, "--json"])
    printed = json.loads(result.stdout)
    assert (result.exit_code, printed["verdict"], printed["cause"]) == (1, "failed", "bug")
    assert printed["tolerance"]["read"]["keys"]["lost"] > 0
    assert not rs.grade(rs.load("read", node=path)).has_passed


def test_a_test_of_message_loss_says_if_no_message_could_be_lost():
    text = "MAX_NNB: 3\nSINGLE_FAILURE: 1\nDROP_MSG: 1\nTICKS: 200"
    assert "MSG_DROP_PROB" in verdict_on(text).summary


def test_a_viewer_gets_the_progress_of_an_audit_and_a_request_waits_for_its_result():
    time = VirtualTime(cost=0.0005)
    session = session_of(stored(TEA), time.runtime, RecordingListener())
    session.step(20)
    session.act("FAIL 4", ServerLimits())
    session.step(100)
    pending = session.grade_so_far()
    assert (pending.audit_progress, pending.tolerance.result) == (0, "unchecked")

    pauses = len(time.sleeps)
    time.run()
    assert len(time.sleeps) > pauses + 3, "the audit lets other greenlets run"
    done = session.grade_so_far()
    assert (done.audit_progress, done.tolerance.faults[0].keys.intact) == (None, 1)
    assert session.grade() == done


def grade_as_json(*arguments):
    return json.loads(CliRunner().invoke(main, ["grade", *map(str, arguments), "--json"]).stdout)


def test_two_scenarios_with_one_name_each_have_their_run_and_their_answer(tmp_path):
    paths = []
    for folder, fault in ("a", "FAIL REPLICAS 3 tea"), ("b", "FAIL 4"):
        (tmp_path / folder).mkdir()
        paths.append(tmp_path / folder / "case.conf")
        paths[-1].write_text(f"{TEA}AT 40 {fault}\n")
    printed = grade_as_json(*paths)
    assert list(printed["runs"].values()) == [rs.run(path).id for path in paths]
    results = {name: answer["result"] for name, answer in printed["tolerance"].items()}
    assert results == {"case": "beyond_limits", "case (2)": "survived"}


@pytest.mark.slow
def test_a_copy_that_a_fault_has_kept_from_a_replica_is_not_blamed_on_the_code(tmp_path):
    # The first read finds a quorum. The second one fails, because one of the two copies is gone.
    node = store_variant(tmp_path, "correct")
    scenario = rs.load("read", "AT 100 PARTITION HALVES UNTIL 105", node=node, keys=20, ticks=450)
    report = grade_seed([scenario], scenario.seed)
    first, second, *_ = report.mp2.checks
    assert (first.passed, second.passed, second.applies) == (True, False, False)
