"""Messages, causes and exports over REST."""

import json

import pytest
from flask.testing import FlaskClient

from ringscope.analysis.exports.formats import FORMATS

TEXT = (
    "MAX_NNB: 6\nTICKS: 80\nSTARTS_PER_TICK: 6\nAT 20 CREATE tea hot\nAT 25 FAIL 3\n"
    "AT 30 READ milk\n"
)


def start(client: FlaskClient) -> str:
    """The address of a run that has come to tick 60."""
    answer = client.post("/api/runs", json={"text": TEXT, "paused": True, "tick": 60})
    assert answer.status_code == 201
    return f"/api/runs/{answer.json['id']}"  # type: ignore[index]


@pytest.fixture(scope="module")
def run(shared_client: FlaskClient) -> str:
    return start(shared_client)


@pytest.mark.slow
def test_messages_are_filtered_by_tick_layer_and_key(shared_client: FlaskClient, run: str) -> None:
    found = shared_client.get(f"{run}/messages?from=20&to=22&layer=store&key=tea").json
    assert found is not None
    assert (found["first"], found["until"], found["every"]) == (20, 22, 1)
    assert found["total"] == len(found["ids"]) == sum(found["counts"]) == 6
    assert found["keys"] == [["tea"]] * 6
    everything = shared_client.get(f"{run}/messages").json
    assert everything is not None
    assert everything["until"] == 60
    assert 0 < len(everything["ids"]) <= 5000


@pytest.mark.parametrize(
    ("query", "reason"),
    [
        ("suspect=3&by=1", "because of AT 25 FAIL 3"),
        ("removed=3&by=1", "because of AT 25 FAIL 3"),
        ("operation=1", "succeeded at tick 24"),
        ("operation=2", "key milk did not exist"),
        (
            "listed=3&by=1",
            "Peer 1 removed peer 3 at tick 46, and has not added it since then. Peer 3 is down.",
        ),
        ("message=40m0", "gossip with the heartbeats of"),
    ],
)
def test_why_endpoint_explains_detections_operations_lists_and_messages(
    shared_client: FlaskClient, run: str, query: str, reason: str
) -> None:
    explanation = shared_client.get(f"{run}/why?{query}").json
    assert explanation is not None
    assert reason in explanation["answer"]
    assert explanation["steps"]


@pytest.mark.slow
def test_consistency_endpoint_returns_key_histories_and_disturbances(
    shared_client: FlaskClient, run: str
) -> None:
    found = shared_client.get(f"{run}/consistency?tick=30&key=tea").json
    assert found is not None
    [tea] = found["keys"]
    assert (tea["key"], tea["operations"], tea["order"]) == ("tea", 1, [1])
    assert (tea["standing"], tea["checked"]) == ("open", 0)  # one confirmation shows nothing
    assert [disturbance["says"] for disturbance in found["disturbances"]] == ["peer 3 is down"]
    now = shared_client.get(f"{run}/consistency?key=milk").json
    assert now is not None
    assert [history["key"] for history in now["keys"]] == ["milk", "tea"]


@pytest.mark.parametrize(
    ("query", "status", "detail"),
    [
        ("messages?from=9&to=3", 422, "must not be greater than"),
        (
            "messages?from=61",
            422,
            "Tick 61 has not been computed yet; the run has only reached tick 60.",
        ),
        ("messages?layer=both", 400, "Layer"),
        ("messages?limit=50001", 400, "Limit"),
        ("messages?colour=red", 400, "Colour"),
        ("messages?peer=0", 400, "Peer"),
        (f"messages?peer={'9' * 400}", 400, "Peer"),
        (f"messages?from={'9' * 400}", 400, "From"),
        (f"why?suspect={'9' * 20}&by=1", 400, "Suspect"),
        ("consistency?tick=61", 422, "Tick 61 is not between 0 and 60, the run's latest tick."),
        ("why", 422, "Pass exactly one of these parameters: `suspect`"),
        ("why?suspect=3&removed=3&by=1", 422, "Pass exactly one of these parameters: `suspect`"),
        ("why?suspect=3", 422, "The parameter `by` is missing"),
        (
            "why?operation=1&by=2",
            422,
            "The parameter `by` can only be used with `suspect`, `removed` or `listed`",
        ),
        ("why?operation=9", 422, "There is no operation 9"),
        ("why?suspect=3&by=1&tick=20", 422, "Peer 1 did not suspect peer 3"),
        ("why?message=40x1", 422, "is not a message id"),
        ("trace.json?from=9&to=3", 422, "must not be greater than"),
        ("shiviz.log?from=99", 422, "has not been computed yet"),
    ],
)
def test_invalid_query_is_rejected_with_an_explanation(
    shared_client: FlaskClient, run: str, query: str, status: int, detail: str
) -> None:
    answer = shared_client.get(f"{run}/{query}")
    assert answer.status_code == status, answer.text
    assert answer.content_type == "application/problem+json"
    assert detail in answer.json["detail"]  # type: ignore[index]


def test_messages_and_why_of_an_unknown_run_return_404(shared_client: FlaskClient) -> None:
    assert shared_client.get("/api/runs/nobody/messages").status_code == 404
    assert shared_client.get("/api/runs/log-nobody/why?operation=1").status_code == 404


@pytest.mark.slow
def test_exports_have_the_right_media_type_and_tick_range(
    shared_client: FlaskClient, run: str
) -> None:
    for file, kind in (
        ("messages.csv", "text/csv"),
        ("operations.csv", "text/csv"),
        ("series.csv", "text/csv"),
        ("shiviz.log", "text/plain"),
        ("trace.json", "application/json"),
    ):
        answer = shared_client.get(f"{run}/{file}")
        assert answer.status_code == 200
        assert answer.mimetype == kind
        assert answer.text.endswith("\n")
    json.loads(shared_client.get(f"{run}/trace.json?from=20&to=25").text)
    rows = shared_client.get(f"{run}/messages.csv?from=20&to=21").text.splitlines()[1:]
    assert {row.split(",")[1] for row in rows} == {"20"}
    assert all(row.split(",")[7] == "21" for row in rows), "each arrives in the next tick"


@pytest.mark.slow
def test_an_injected_action_can_be_a_root_cause(client: FlaskClient) -> None:
    run = start(client)
    client.get(f"{run}/messages?from=50")
    client.post(f"{run}/actions", json={"line": "FAIL 5"})
    client.post(f"{run}/step", json={"ticks": 15})
    explanation = client.get(f"{run}/why?suspect=5&by=1").json
    assert explanation is not None
    assert explanation["without"] == ["AT 60 FAIL 5"]
    assert explanation["steps"][0]["fact"]["kind"] == "peers-changed"
    assert "MAX_NNB" in explanation["other_run"]
    assert "FAIL 5" not in explanation["other_run"]


@pytest.mark.parametrize("file", ["dbg.log", *(export.file for export in FORMATS.values())])
@pytest.mark.slow
def test_export_of_an_unfinished_run_covers_the_whole_run(
    shared_client: FlaskClient, file: str
) -> None:
    def exported(tick: int, query: str = "") -> str:
        run = shared_client.post("/api/runs", json={"text": TEXT, "paused": True, "tick": tick})
        text = shared_client.get(f"{run.location}/{file}{query}").text
        assert shared_client.get(run.location).json["tick"] == tick, "the run stays where it is"
        return text

    assert exported(6) == exported(80) != exported(6, "?to=80") == exported(6, "?to=6")
