"""Branches: runs that equal their parent up to a tick."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from flask.testing import FlaskClient
from tests.server.conftest import SMALL, application

from ringscope.server.web.factory import Config
from ringscope.simulation.scenario.rules import NEWEST_RULES

Json = dict[str, Any]


def post(client: FlaskClient, path: str, body: Json, status: int = 201) -> Json:
    answer = client.post(path, json=body)
    assert answer.status_code == status, answer.json
    assert answer.json is not None
    return answer.json


def read(client: FlaskClient, path: str) -> Any:
    answer = client.get(path)
    assert answer.status_code == 200, answer.json
    return answer.json


@pytest.fixture
def parent(client: FlaskClient) -> Json:
    """A run at tick 30, in which peer 2 failed at tick 10 and peer 3 at tick 20."""
    run = post(client, "/api/runs", {"text": SMALL, "seed": 5, "paused": True})
    for line in ("FAIL 2", "FAIL 3", None):
        post(client, f"/api/runs/{run['id']}/step", {"ticks": 10}, 200)
        if line:
            post(client, f"/api/runs/{run['id']}/actions", {"line": line}, 200)
    return dict(read(client, f"/api/runs/{run['id']}"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("door", "more", "status"), [("actions", {}, 200), ("branches", {"tick": 30}, 201)]
)
def test_several_action_lines_are_injected_atomically(
    client: FlaskClient, parent: Json, door: str, more: Json, status: int
) -> None:
    path, runs = f"/api/runs/{parent['id']}/{door}", read(client, "/api/runs")
    post(client, path, {"line": ["RESTART 2 KEEP", "RESTART 2 KEEP"], **more}, 422)
    post(client, path, {"line": [], **more}, 400)
    assert read(client, "/api/runs") == runs
    run = post(client, path, {"line": ["RESTART 2 KEEP", "RESTART 3 KEEP"], **more}, status)
    assert run["actions"][2:] == ["AT 30 RESTART 2 KEEP", "AT 30 RESTART 3 KEEP"]


def test_a_branch_equals_its_parent_up_to_its_tick(client: FlaskClient, parent: Json) -> None:
    answer = client.post(
        f"/api/runs/{parent['id']}/branches", json={"tick": 20, "label": "what if"}
    )
    branch = answer.json
    assert branch is not None
    assert answer.headers["Location"] == f"/api/runs/{branch['id']}"
    assert (branch["tick"], branch["state"], branch["seed"]) == (20, "paused", 5)
    assert branch["actions"] == ["AT 10 FAIL 2"], "without the action of tick 20"
    assert (branch["parent"], branch["forked_at"]) == (parent["id"], 20)
    assert branch["label"] == "what if"
    then = read(client, f"/api/runs/{parent['id']}/snapshot?tick=20")
    assert read(client, f"/api/runs/{branch['id']}/snapshot") == then


def test_extended_branch_continues_past_the_end_of_its_parent(client: FlaskClient) -> None:
    text = "MAX_NNB: 4\nTICKS: 30\nAT 20 DROP 0.3\nAT 28 CREATE tea green\n"
    ended = post(client, "/api/runs", {"text": text, "tick": 30})
    path = f"/api/runs/{ended['id']}"
    branch = post(client, f"{path}/branches", {"tick": 30, "ticks": 80, "line": "FAIL 2"})
    assert (branch["ticks"], branch["state"]) == (80, "paused")
    assert read(client, f"/api/runs/{branch['id']}/snapshot") == read(client, f"{path}/snapshot")
    assert post(client, "/api/runs", {"text": branch["conf"]})["run_id"] == branch["run_id"]
    assert read(client, path) == ended
    assert post(client, f"{path}/branches", {"tick": 5, "ticks": 10})["ticks"] == 30
    refusal = post(client, f"{path}/branches", {"tick": 30, "ticks": 10**9}, 422)
    assert "can last at most" in refusal["detail"]


@pytest.mark.slow
def test_branch_action_takes_effect_in_the_fork_tick(client: FlaskClient, parent: Json) -> None:
    branch = post(client, f"/api/runs/{parent['id']}/branches", {"tick": 20, "line": "restart 2"})
    assert branch["actions"] == ["AT 10 FAIL 2", "AT 20 RESTART 2"]
    assert branch["tick"] == 20
    assert read(client, f"/api/runs/{parent['id']}") == parent, "the parent stays as it is"


def test_an_invalid_action_leaves_no_branch(client: FlaskClient, parent: Json) -> None:
    problem = post(
        client, f"/api/runs/{parent['id']}/branches", {"tick": 15, "line": "FAIL 2"}, 422
    )
    assert "peer 2 failed at tick 10 (by hand)" in problem["detail"].lower()
    assert len(read(client, "/api/runs")) == 1


@pytest.mark.parametrize("tick", [31, 60, 61])
def test_a_branch_cannot_begin_after_the_live_tick(
    client: FlaskClient, parent: Json, tick: int
) -> None:
    problem = post(client, f"/api/runs/{parent['id']}/branches", {"tick": tick}, 422)
    assert "between 0 and 30, the latest tick" in problem["detail"]


@pytest.mark.slow
def test_equal_actions_give_the_same_run_id(client: FlaskClient, parent: Json) -> None:
    same = post(client, f"/api/runs/{parent['id']}/branches", {"tick": 30})
    assert same["id"] != parent["id"]
    assert same["run_id"] == parent["run_id"]
    other = post(client, f"/api/runs/{parent['id']}/branches", {"tick": 20})
    assert other["run_id"] != parent["run_id"]


@pytest.mark.slow
def test_exported_conf_reproduces_the_run(client: FlaskClient, parent: Json) -> None:
    conf = client.get(f"/api/runs/{parent['id']}/run.conf")
    assert conf.content_type == "text/plain; charset=utf-8"
    lines = f"SEED: 5\nRULES: {NEWEST_RULES}\n# by hand\nAT 10 FAIL 2\nAT 20 FAIL 3\n"
    assert conf.text == SMALL + lines == parent["conf"]
    again = post(client, "/api/runs", {"text": conf.text, "paused": True, "tick": 30})
    assert again["run_id"] == parent["run_id"]
    here, there = (read(client, f"/api/runs/{run['id']}/snapshot") for run in (again, parent))
    assert here == there


def test_a_run_may_start_at_a_later_tick(client: FlaskClient) -> None:
    run = post(client, "/api/runs", {"text": SMALL, "paused": True, "tick": 25, "label": " later "})
    assert (run["tick"], run["state"], run["label"]) == (25, "paused", "later")
    assert len(read(client, f"/api/runs/{run['id']}/history")["series"]["sent"]) == 25
    ended = post(client, "/api/runs", {"text": SMALL, "tick": 60})
    assert (ended["tick"], ended["state"]) == (60, "finished")
    problem = post(client, "/api/runs", {"text": SMALL, "tick": 61}, 422)
    assert "tick 61 is not between 0 and 60" in problem["detail"].lower()


def test_a_run_of_an_edited_scenario_can_be_a_branch(client: FlaskClient, parent: Json) -> None:
    text = SMALL + "AT 12 LEAVE 2\n"
    location = {"parent": parent["id"], "forked_at": 12}
    branch = post(client, "/api/runs", {"text": text, "paused": True, "tick": 12} | location)
    assert (branch["parent"], branch["forked_at"]) == (parent["id"], 12)
    family = read(client, f"/api/runs/{branch['id']}/family")
    assert [run["id"] for run in family] == [parent["id"], branch["id"]]
    for wrong, status in (
        ({"parent": parent["id"]}, 422),
        ({"forked_at": 3}, 422),
        ({"parent": "nobody", "forked_at": 3}, 404),
        ({"parent": parent["id"], "forked_at": 31}, 422),
    ):
        post(client, "/api/runs", {"text": text} | wrong, status)


# --- families ------------------------------------------------------------------------------------


def branch_of(client: FlaskClient, run: str, tick: int) -> str:
    return str(post(client, f"/api/runs/{run}/branches", {"tick": tick})["id"])


def family_of(client: FlaskClient, run: str) -> list[tuple[str, str | None, int | None]]:
    members = read(client, f"/api/runs/{run}/family")
    assert all(member["conf"] == member["scenario"] == "" for member in members)
    return [(member["id"], member["parent"], member["forked_at"]) for member in members]


@pytest.mark.slow
def test_a_family_is_listed_by_age_with_its_root_first(client: FlaskClient, parent: Json) -> None:
    root = parent["id"]
    post(client, "/api/runs", {"text": SMALL, "paused": True})  # a stranger
    first = branch_of(client, root, 20)
    second = branch_of(client, root, 10)
    child = branch_of(client, first, 15)
    expected = [(root, None, None), (first, root, 20), (second, root, 10), (child, first, 15)]
    assert [family_of(client, run) for run in (root, first, second, child)] == [expected] * 4


@pytest.mark.slow
def test_branch_is_attached_to_its_grandparent_when_its_parent_is_deleted(
    client: FlaskClient, parent: Json
) -> None:
    root = parent["id"]
    middle = branch_of(client, root, 20)
    early, late = branch_of(client, middle, 15), branch_of(client, middle, 20)
    client.delete(f"/api/runs/{middle}")
    assert family_of(client, early) == [(root, None, None), (early, root, 15), (late, root, 20)]
    client.delete(f"/api/runs/{root}")
    assert family_of(client, early) == [(early, None, None)]


@pytest.mark.slow
def test_reattached_branch_forks_at_the_earlier_of_the_two_fork_ticks(
    client: FlaskClient, parent: Json
) -> None:
    middle = branch_of(client, parent["id"], 10)
    post(client, f"/api/runs/{middle}/step", {"ticks": 15}, 200)
    late = branch_of(client, middle, 22)
    client.delete(f"/api/runs/{middle}")
    assert family_of(client, late)[1:] == [(late, parent["id"], 10)]


@pytest.mark.slow
def test_branches_are_restored_after_a_restart(tmp_path: Path) -> None:
    config = Config(tmp_path, static=tmp_path / "static")
    with application(config) as client:
        run = post(client, "/api/runs", {"text": SMALL, "paused": True, "tick": 9})["id"]
        body = {"tick": 5, "line": "FAIL 2", "label": "é"}
        branch = post(client, f"/api/runs/{run}/branches", body)
        [_, snapshot] = [
            read(client, f"/api/runs/{run_id}/snapshot") for run_id in (run, branch["id"])
        ]
    with application(config) as client:
        assert read(client, f"/api/runs/{branch['id']}") == branch
        assert read(client, f"/api/runs/{branch['id']}/snapshot") == snapshot
        assert read(client, "/api/runs")[0] == branch | {"scenario": "", "conf": ""}


# --- labels --------------------------------------------------------------------------------------


def test_a_run_can_be_labelled(client: FlaskClient, parent: Json) -> None:
    path = f"/api/runs/{parent['id']}"
    answer = client.patch(path, json={"label": "  two crashes, 1 % loss  "})
    assert answer.json == parent | {"label": "two crashes, 1 % loss"}
    assert read(client, path) == answer.json
    assert client.patch(path, json={"label": ""}).json == parent


@pytest.mark.slow
def test_lesson_flag_of_a_run_is_set_by_the_request_and_cleared_by_a_new_label(
    client: FlaskClient,
) -> None:
    body = {"text": SMALL, "paused": True, "label": "Lesson: gossip"}
    assert post(client, "/api/runs", body)["of_lesson"] is False
    path = f"/api/runs/{post(client, '/api/runs', body | {'of_lesson': True})['id']}"
    assert [run["of_lesson"] for run in read(client, "/api/runs")] == [True, False]
    assert post(client, f"{path}/branches", {"tick": 0})["of_lesson"] is False
    client.patch(path, json={"label": "mine"})
    assert read(client, path)["of_lesson"] is False


@pytest.mark.slow
@pytest.mark.parametrize("label", ["x" * 81, "two\nlines", "\x00", "\u202ebackwards"])
def test_a_label_is_short_and_printable(client: FlaskClient, parent: Json, label: str) -> None:
    answer = client.patch(f"/api/runs/{parent['id']}", json={"label": label})
    assert answer.status_code in (400, 422)
    assert answer.json is not None
    assert "characters" in answer.json["detail"] or "80" in answer.json["detail"]


# --- without branches ----------------------------------------------------------------------------


@pytest.mark.parametrize("run", ["nobody", "log-nobody"])
def test_branch_requests_for_an_unknown_run_return_404(client: FlaskClient, run: str) -> None:
    assert client.get(f"/api/runs/{run}/family").status_code == 404
    assert client.post(f"/api/runs/{run}/branches", json={"tick": 0}).status_code == 404
    assert client.patch(f"/api/runs/{run}", json={"label": "x"}).status_code == 404


@pytest.fixture
def crowded(tmp_path: Path) -> Iterator[FlaskClient]:
    from ringscope.server.limits import ServerLimits

    limits = ServerLimits(stored_runs=1)
    with application(Config(tmp_path, static=tmp_path / "static", limits=limits)) as made:
        yield made


@pytest.mark.slow
def test_storing_a_branch_never_evicts_its_parent(crowded: FlaskClient) -> None:
    old = post(crowded, "/api/runs", {"text": SMALL, "paused": True})["id"]
    branch = branch_of(crowded, old, 0)
    assert [run["id"] for run in read(crowded, "/api/runs")] == [branch, old]


# --- lines with EVERY or LOAD ---------------------------------------------------------------------


def test_load_needs_a_branch_which_keeps_the_past_and_the_waiting_actions(client, parent):
    path = f"/api/runs/{parent['id']}"
    post(client, f"{path}/actions", {"line": "RESTART 2"}, 200)
    assert post(client, f"{path}/actions", {"line": "load"}, 409)["type"].endswith("needs-branch")
    body = {"tick": 30, "ticks": 100, "line": ["load keys 3", "RESTART 3"]}
    busy = post(client, f"{path}/branches", body)
    assert busy["scenario"].endswith("AT 30 LOAD KEYS 3\n")
    assert busy["actions"] == ["AT 10 FAIL 2", "AT 20 FAIL 3", "AT 30 RESTART 2", "AT 30 RESTART 3"]
    assert (busy["tick"], busy["loads"]) == (30, [[30, 90]])


def test_switching_a_load_in_the_past_replaces_the_later_loads(client):
    text = "MAX_NNB: 3\nTICKS: 60\nAT 5 LOAD\nAT 20 LOAD 2\n"
    run = post(client, "/api/runs", {"text": text, "paused": True, "tick": 10})
    idle = post(client, f"/api/runs/{run['id']}/branches", {"tick": 10, "line": "LOAD 0"})
    assert (run["loads"], idle["loads"]) == ([[5, 20], [20, 50]], [[5, 10]])


def test_several_random_crashes_are_injected_without_a_branch(client):
    run = post(client, "/api/runs", {"text": SMALL, "paused": True, "tick": 10})
    changed = post(client, f"/api/runs/{run['id']}/actions", {"line": "fail random 2"}, 200)
    assert changed["actions"] == ["AT 10 FAIL RANDOM"] * 2


def test_server_counts_the_operations_that_a_series_stands_for(client):
    text = "MAX_NNB: 3\nTICKS: 60\n"
    problem = post(client, "/api/runs", {"text": f"{text}AT 9 LOAD 400"}, 422)
    assert "12,420 actions" in problem["detail"]
    run = post(client, "/api/runs", {"text": text, "paused": True, "tick": 9})
    branches = f"/api/runs/{run['id']}/branches"
    assert post(client, branches, {"tick": 9, "line": "LOAD 400"}, 422)["type"].endswith(
        "too-large"
    )
    assert len(read(client, "/api/runs")) == 1
