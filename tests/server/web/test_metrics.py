"""What an operator sees: health, figures and logs."""

import io
import json
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
import requests
from flask.testing import FlaskClient
from prometheus_client.parser import text_string_to_metric_families
from tests.server.conftest import PATIENCE, SMALL, VirtualTime, full_disk, serving

from ringscope.server.limits import ServerLimits
from ringscope.server.services import create_services


def figures(client: FlaskClient) -> dict[tuple[str, str], float]:
    """The figures by name and label."""
    families = text_string_to_metric_families(client.get("/metrics").text)
    samples = [sample for family in families for sample in family.samples]
    return {(sample.name, "".join(sample.labels.values())): sample.value for sample in samples}


@pytest.mark.slow
def test_metrics_are_in_the_format_of_prometheus(client: FlaskClient) -> None:
    run = client.post("/api/runs", json={"text": SMALL, "paused": True}).json["id"]  # type: ignore[index]
    client.post(f"/api/runs/{run}/step", json={"ticks": 20})
    client.get("/api/runs/unknown")
    seen = figures(client)
    assert seen["ringscope_runs", "paused"] == 1
    assert seen["ringscope_ticks_total", ""] == 20
    assert (seen["ringscope_answers_total", "404"], seen["ringscope_viewers", ""]) == (1, 0)
    if sys.platform == "linux":  # Prometheus reads it from /proc
        assert seen["process_resident_memory_bytes", ""] > 1e6
    client.delete(f"/api/runs/{run}")
    assert figures(client)["ringscope_ticks_total", ""] == 20, "it only ever grows"


@pytest.mark.slow
@pytest.mark.parametrize("address", ["/healthz", "/api/health"])
@pytest.mark.posix("a limit on the size of files")
def test_a_full_disk_is_reported(client: FlaskClient, address: str) -> None:
    with full_disk():
        started = client.post("/api/runs", json={"text": SMALL})
        graded = client.post("/api/grade-log", data={"log": (io.BytesIO(b"x"), "read.log")})
        for refused in (started, graded):
            assert (refused.status_code, "this was not saved" in refused.text) == (507, True)
        assert client.get(address).json["status"] != "ok"  # type: ignore[index]
        assert figures(client)["ringscope_storage_writable", ""] == 0
    assert client.get("/api/runs").json == []
    assert client.post("/api/runs", json={"text": SMALL, "paused": True}).status_code == 201
    assert client.get(address).json["status"] == "ok"  # type: ignore[index]


def test_an_error_in_one_maintenance_task_is_logged_and_does_not_stop_the_others(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    server = create_services(tmp_path, ServerLimits(), VirtualTime().runtime, Mock())
    monkeypatch.setattr(
        server.runs, "cleanup", Mock(side_effect=KeyError, __qualname__="RunManager.cleanup")
    )
    server.run_maintenance(server.storage.close)
    assert [record.getMessage() for record in caplog.records] == ["RunManager.cleanup failed"]


@pytest.mark.slow
def test_a_database_that_was_set_aside_and_each_request_are_logged_as_json(tmp_path: Path) -> None:
    instance = tmp_path / "instance"
    instance.mkdir()
    (instance / "ringscope.sqlite.damaged-1").write_bytes(b"no database" * 1000)
    with serving(instance, "--log-format", "json", "--log-level", "info") as server:
        requests.get(f"{server.url}/api/runs/unknown/hash?tick=12345", timeout=PATIENCE)
        server.stop()
    lines = [json.loads(line) for line in (tmp_path / "instance.stderr").read_text().splitlines()]
    assert "ringscope.sqlite.damaged-1" in lines[0]["message"]
    [asked] = [line for line in lines if line.get("path") == "/api/runs/unknown/hash"]
    assert (asked["method"], asked["status"], asked["client"]) == ("GET", 404, "127.0.0.1")
    assert "12345" not in json.dumps(lines)
