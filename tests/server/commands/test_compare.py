"""Comparing two runs: since when they differ, and in what."""

from typing import Any

import pytest
from flask.testing import FlaskClient
from tests.server.commands.test_branches import Json, post, read

STORE = (
    "MAX_NNB: 8\nTICKS: 120\nSEED: 3\nAT 30 CREATE k v\nAT 60 READ k VIA 2\nAT 90 READ k VIA 3\n"
)


def start(client: FlaskClient, text: str = STORE, tick: int = 120, **more: Any) -> str:
    body = {"text": text, "paused": True, "tick": tick} | more
    return str(post(client, "/api/runs", body)["id"])


def branch(client: FlaskClient, run: str, tick: int, line: str, until: int = 120) -> str:
    made = post(client, f"/api/runs/{run}/branches", {"tick": tick, "line": line})["id"]
    if until > tick:
        post(client, f"/api/runs/{made}/step", {"ticks": until - tick}, 200)
    return str(made)


def compare(client: FlaskClient, a: str, b: str) -> Json:
    return dict(read(client, f"/api/runs/{a}/compare/{b}"))


def state(client: FlaskClient, run: str, tick: int) -> str:
    found = read(client, f"/api/runs/{run}/hash?tick={tick}")
    assert found["tick"] == tick
    return str(found["hash"])


def test_equal_runs_do_not_differ(client: FlaskClient) -> None:
    a, b = start(client), start(client, "# the same run\n" + STORE)
    found = compare(client, a, b)
    numbers = {number["name"]: number for number in found.pop("numbers")}
    assert numbers["success"] == {"name": "success", "a": 3, "b": 3}
    assert all(number["a"] == number["b"] for number in numbers.values())
    assert found == {
        "a": a, "b": b, "until": 120, "differ_at": None, "actions_a": [], "actions_b": [],
        "operations": [], "checks": [], "marks_a": [], "marks_b": [], "settings": [],
        "ticks_a": [], "ticks_b": [],
    }  # fmt: skip
    assert compare(client, a, a)["differ_at"] is None


@pytest.mark.slow
def test_a_branch_differs_after_the_tick_of_its_action(client: FlaskClient) -> None:
    a = start(client)
    b = branch(client, a, 50, "FAIL 2")
    found = compare(client, a, b)
    assert (found["differ_at"], found["until"]) == (51, 120)
    assert (found["actions_a"], found["actions_b"]) == ([], ["AT 50 FAIL 2"])
    for tick in (0, 20, 50):
        assert state(client, a, tick) == state(client, b, tick)
    assert state(client, a, 51) != state(client, b, 51)
    [lost] = found["operations"]
    assert (lost["a"]["key"], lost["a"]["started"], lost["a"]["outcome"]) == ("k", 60, "success")
    assert lost["b"] is None, "peer 2, its coordinator, had crashed"
    assert any("2" in mark["text"] and mark["tick"] == 50 for mark in found["marks_b"])
    assert all(mark["tick"] != 50 for mark in found["marks_a"])


@pytest.mark.slow
def test_a_comparison_is_symmetric(client: FlaskClient) -> None:
    a = start(client)
    b = branch(client, a, 50, "FAIL 2")
    forward, backward = compare(client, a, b), compare(client, b, a)
    assert forward["differ_at"] == backward["differ_at"]
    assert (forward["actions_a"], forward["marks_a"]) == (
        backward["actions_b"],
        backward["marks_b"],
    )
    assert forward["operations"][0]["a"] == backward["operations"][0]["b"]


@pytest.mark.slow
def test_runs_are_compared_up_to_the_last_common_tick(client: FlaskClient) -> None:
    a = start(client)
    b = branch(client, a, 50, "FAIL 2", until=55)
    found = compare(client, a, b)
    assert found["until"] == 55
    assert found["operations"] == []
    assert all(mark["tick"] < 55 for mark in found["marks_a"] + found["marks_b"])


@pytest.mark.slow
def test_an_action_without_effect_makes_no_difference(client: FlaskClient) -> None:
    a = start(client)
    b = branch(client, a, 50, "HEAL")
    found = compare(client, a, b)
    assert found["differ_at"] is None
    assert found["actions_b"] == ["AT 50 HEAL"]


@pytest.mark.slow
def test_first_difference_is_reported_even_if_the_runs_converge_again(client: FlaskClient) -> None:
    quiet = "MAX_NNB: 1\nTICKS: 60\n"
    a = start(client, quiet, 60)
    b = branch(client, a, 20, "DROP 0.5 UNTIL 25", until=60)
    assert compare(client, a, b)["differ_at"] == 21


@pytest.mark.slow
def test_a_comparison_lists_different_settings(
    client: FlaskClient,
) -> None:
    a = start(client)
    seed, rule = start(client, seed=4), start(client, STORE + "T_FAIL: 5\n")
    other = compare(client, a, seed)
    assert other["settings"] == [{"name": "SEED", "a": "3", "b": "4"}]
    assert 0 < other["differ_at"] < 10, "from the first random draw on"
    assert compare(client, a, rule)["settings"] == [{"name": "T_FAIL", "a": "10", "b": "5"}]


@pytest.mark.slow
def test_runs_with_different_settings_are_compared_at_every_tick(client: FlaskClient) -> None:
    """The first visible difference is a removal after 12 ticks instead of 20."""
    text = STORE + "AT 50 FAIL 2\nT_CLEANUP: "
    a, b = start(client, text + "20\n"), start(client, text + "12\n")
    differ_at = compare(client, a, b)["differ_at"]
    assert 50 + 12 < differ_at < 50 + 20
    assert state(client, a, differ_at - 1) == state(client, b, differ_at - 1)
    assert state(client, a, differ_at) != state(client, b, differ_at)


@pytest.mark.slow
def test_checks_with_different_points_are_listed(client: FlaskClient) -> None:
    course = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 130\n"
    a = start(client, course, 130)
    b = branch(client, a, 98, "DROP 0.9 UNTIL 110", until=130)
    [check] = compare(client, a, b)["checks"]
    assert (check["section"], check["b"]) == ("mp2", 0)
    assert check["a"] == check["most"] == 3


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.usefixtures("all_processes")
def test_large_runs_are_compared_in_worker_processes(
    client: FlaskClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("ringscope.server.limits.MAX_LOCAL_PEERS", 5)
    a = start(client)
    b = branch(client, a, 50, "FAIL 2")
    assert state(client, b, 51) != state(client, a, 51)
    assert compare(client, a, b)["differ_at"] == 51
    monkeypatch.undo()
    small = start(client)
    assert state(client, small, 70) == state(client, a, 70)


@pytest.mark.parametrize("what", ["compare/nobody", "hash", "run.conf"])
def test_an_unknown_run_is_not_found(client: FlaskClient, what: str) -> None:
    assert client.get(f"/api/runs/nobody/{what}").status_code == 404


@pytest.mark.slow
def test_only_reached_ticks_have_a_hash(client: FlaskClient) -> None:
    run = start(client, tick=10)
    assert client.get(f"/api/runs/{run}/hash?tick=11").status_code == 422
    assert read(client, f"/api/runs/{run}/hash") == {"tick": 10, "hash": state(client, run, 10)}


@pytest.mark.slow
def test_run_can_be_compared_with_a_rerun_without_its_latest_injected_actions(
    client: FlaskClient,
) -> None:
    text = "MAX_NNB: 6\nTICKS: 90\nAT 30 CREATE a b\nAT 50 READ a\n"
    run = client.post("/api/runs", json={"text": text, "tick": 20, "paused": True}).json["id"]
    for line in ("FAIL 6", "FAIL REPLICAS 2 a"):
        client.post(f"/api/runs/{run}/actions", json={"line": line})
        client.post(f"/api/runs/{run}/step", json={"ticks": 30})
    found = client.get(f"/api/runs/{run}/without?since=50").json
    assert (found["actions_a"], found["actions_b"]) == ([], ["AT 50 FAIL REPLICAS 2 a"])
    [read] = found["operations"]
    assert read["a"]["outcome"] == "success" != read["b"]["outcome"]
    assert client.get(f"/api/runs/{run}/without?since=51").json["differ_at"] is None


@pytest.mark.slow
def test_preview_matches_a_real_run_and_stores_no_run(client: FlaskClient) -> None:
    frame = client.post("/api/preview", json={"scenario": "crash", "tick": 90}).json
    assert client.get("/api/runs").json == []
    run = client.post("/api/runs", json={"scenario": "crash", "tick": 90, "paused": True}).json
    for part in ("snapshot", "history"):
        assert frame[part] == client.get(f"/api/runs/{run['id']}/{part}").json
