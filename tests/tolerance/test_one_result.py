"""The shell, REST, the page's messages and the library show the same result of a run."""

import json

import msgspec
import pytest
from click.testing import CliRunner
from tests.server.conftest import (
    RecordingListener,
    VirtualTime,
    client,  # noqa: F401
    session_of,
    stored,
)
from tests.tolerance.conftest import verdict_on

import ringscope as rs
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
    assert [line.label for line in verdict.answers] == ["Faults", "Course points"]
    assert verdict.summary.split()[0] == "Failed"
    assert verdict.check.changed_premise

    client.post("/api/scenarios", json={"name": "mine", "text": SECOND_CRASH})
    graded = client.post("/api/grade?wait=60", json={"scenario": "mine"}).json
    run = client.post("/api/runs", json={"scenario": "mine", "tick": 330}).json
    live = client.get(f"/api/runs/{run['id']}/grade").json
    answers = json.loads(msgspec.json.encode(verdict.answers))
    assert graded["answers"] == live["verdict"]["answers"] == answers

    for command in ["grade"], ["run", "--properties", "--out", str(tmp_path)]:
        lines = CliRunner().invoke(main, [*command, str(path)]).output.splitlines()
        assert lines[-3:-1] == [line.text for line in verdict.answers]
        assert lines[-1].startswith("Exit code ")

    printed = json.loads(CliRunner().invoke(main, ["grade", str(path), "--json"]).stdout)
    for report in printed, graded["reports"][0], live:
        assert changed_checks(report["mp1"]) == ["single.completeness", "single.accuracy"]


@pytest.mark.slow
def test_full_points_with_a_violated_property_are_not_summarised_as_failed_points():
    verdict = verdict_on("create", "AT 200 PARTITION HALVES UNTIL 240", keys=5, ticks=400)
    assert (verdict.outcome, verdict.summary.split()[0]) == ("failed", "Failed")
    assert "Failed (3 of 3" not in verdict.summary
    assert verdict.answers[1].headline == "3 of 3"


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
