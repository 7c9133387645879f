"""A branch can leave out one of the user's faults, and keeps all other actions."""

import pytest
from tests.server.commands.test_branches import post, read

HEAD = "MAX_NNB: 5\nTICKS: 200\n"


def start(client, text=HEAD, injected=()):
    run = post(client, "/api/runs", {"text": text, "paused": True, "tick": 20})["id"]
    for line in (*injected, None):
        if line:
            post(client, f"/api/runs/{run}/actions", {"line": line}, 200)
        post(client, f"/api/runs/{run}/step", {"ticks": 10}, 200)
    return run


def at_lines(info):
    return [line for line in info["conf"].splitlines() if line.upper().startswith("AT ")]


@pytest.mark.parametrize(
    ("injected", "tick", "without", "kept"),
    [
        (["FAIL 2", "FAIL 3"], 30, "AT 30 FAIL 3", ["AT 20 FAIL 2"]),
        (["FAIL 2", "FAIL 3"], 20, "AT 20 FAIL 2", ["AT 30 FAIL 3"]),
        (["FAIL 2", "READ tea", "RESTART 2"], 20, "AT 20 FAIL 2", ["AT 30 READ tea"]),
        (["DROP 0.5", "HEAL"], 20, "AT 20 DROP 0.5", []),
        (["DROP 0.5", "HEAL", "DROP 0.1", "HEAL"], 20, "AT 20 DROP 0.5",
         ["AT 40 DROP 0.1", "AT 50 HEAL"]),
        (["PAUSE 2", "DROP 0.5", "HEAL"], 30, "AT 30 DROP 0.5", ["AT 20 PAUSE 2", "AT 40 HEAL"]),
        (["DROP 0.5", "FAIL 2", "HEAL"], 30, "AT 30 FAIL 2", ["AT 20 DROP 0.5", "AT 40 HEAL"]),
        (["DROP 0.5", "FAIL 2", "HEAL"], 20, "AT 20 DROP 0.5", ["AT 30 FAIL 2"]),
        (["PAUSE 2", "DROP 0.5", "HEAL DROP"], 30, "AT 30 DROP 0.5", ["AT 20 PAUSE 2"]),
        (["PAUSE 2", "RESUME 2"], 20, "AT 20 PAUSE 2", []),
    ],
)  # fmt: skip
def test_only_the_fault_and_what_depends_on_it_is_removed(client, injected, tick, without, kept):
    run = start(client, injected=injected)
    branch = post(client, f"/api/runs/{run}/branches", {"tick": tick, "without": [without]})
    assert at_lines(branch) == kept
    hashes = [read(client, f"/api/runs/{id}/hash?tick={tick}") for id in (run, branch["id"])]
    assert hashes[0]["hash"] == hashes[1]["hash"]


def test_an_earlier_action_of_the_same_tick_waits_in_the_branch(client):
    run = start(client, injected=[["FAIL 2", "FAIL 3"]])
    branch = post(client, f"/api/runs/{run}/branches", {"tick": 20, "without": ["AT 20 FAIL 3"]})
    assert branch["actions"] == ["AT 20 FAIL 2"]
    assert post(client, f"/api/runs/{branch['id']}/undo", {}, 200)["actions"] == []


@pytest.mark.parametrize("count", [1, 2, 3])
def test_equal_lines_are_removed_as_often_as_they_are_named(client, count):
    line = "AT 22 FAIL RANDOM"
    run = start(client, HEAD + f"{line}\n" * 2)
    branch = post(client, f"/api/runs/{run}/branches", {"tick": 22, "without": [line] * count})
    assert at_lines(branch) == [line] * (2 - count)


def test_a_line_of_the_scenario_is_removed_however_it_was_typed(client):
    run = start(client, f"{HEAD}at 22  fail 3  # first\r\nAT 25 FAIL 4\r\n")
    branch = post(client, f"/api/runs/{run}/branches", {"tick": 22, "without": ["AT 22 FAIL 3"]})
    assert at_lines(branch) == ["AT 25 FAIL 4"]


@pytest.mark.parametrize(("tick", "line"), [(20, "AT 20 FAIL 3"), (25, "AT 20 FAIL 2")])
def test_a_line_that_is_not_in_the_future_of_the_branch_is_refused(client, tick, line):
    run = start(client, injected=["FAIL 2"])
    post(client, f"/api/runs/{run}/branches", {"tick": tick, "without": [line]}, 422)
