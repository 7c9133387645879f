"""No request pays for the scenarios of other runs, and guests' runs are limited by their size."""

import re
import sqlite3
import sys
import tracemalloc
from contextlib import closing

import pytest
from tests.server.conftest import SMALL, application
from tests.server.test_access import GUEST, OTHER, STAFF, ids, start

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario import Scenario
from ringscope.support.yielding import yielding

pytestmark = pytest.mark.slow


def text_of(kilobytes):
    return SMALL + ("# " + "é" * 499 + "\n") * kilobytes


def limited(folder, each=25_000, total=38_000):
    limits = ServerLimits(guest_run_bytes=each, all_guest_run_bytes=total)
    return application(Config(folder, token="secret", limits=limits))


def test_listing_starting_and_deleting_read_no_other_scenario(tmp_path):
    def peak_bytes(client):
        tracemalloc.start()
        assert ids(client, GUEST) >= {*runs}
        assert ids(client, GUEST, f"/api/runs/{runs[0]}/family") == {runs[0]}
        assert start(client, GUEST)["state"] == "paused"
        assert client.delete(f"/api/runs/{runs.pop()}", headers=GUEST).status_code == 204
        peak = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
        return peak

    long = SMALL + ("#" * 999 + "\n") * 950
    with application(Config(tmp_path, token="secret")) as client:
        runs = [start(client, who, long)["id"] for who in (STAFF, GUEST, GUEST)]
        peak_bytes(client)  # The first requests also import modules.
    with application(Config(tmp_path, token="secret")) as client:
        assert peak_bytes(client) < len(long)


@pytest.mark.parametrize(
    "change",
    ["SELECT 1", "DELETE FROM run_summaries", "UPDATE run_summaries SET version = '0', info = ''"],
)
def test_the_list_after_a_restart_equals_the_list_of_the_open_runs(tmp_path, change):
    with application(Config(tmp_path)) as client:
        root = f"/api/runs/{start(client, {})['id']}"
        client.post(f"{root}/step", json={"ticks": 9})
        branch = client.post(f"{root}/branches", json={"tick": 5}).headers["Location"]
        client.post(f"{branch}/actions", json={"line": ["FAIL 2", "FAIL 3"]})
        client.post(f"{branch}/undo")
        client.post(f"{branch}/step")
        client.patch(branch, json={"label": "mine"})
        client.delete(root)
        [before] = client.get("/api/runs").json
    assert (before["actions"], before["tick"], before["parent"]) == (["AT 5 FAIL 2"], 6, None)
    with closing(sqlite3.connect(tmp_path / "ringscope.sqlite")) as file, file:
        file.execute(change)
    with application(Config(tmp_path)) as client:
        assert client.get("/api/runs").json == client.get("/api/runs").json == [before]


def test_the_guest_with_the_most_bytes_loses_the_oldest_run_and_staff_lose_none(tmp_path):
    with limited(tmp_path) as client:
        of_staff = start(client, STAFF, text_of(50))["id"]
        small = {start(client, OTHER)["id"] for _ in range(3)}
        large = [start(client, GUEST, text_of(10))["id"] for _ in range(3)]
        assert ids(client, GUEST) == {of_staff, *large[1:]}
        newest = start(client, OTHER, text_of(18))["id"]
        assert ids(client, GUEST) == {of_staff, large[2]}
        assert ids(client, OTHER) == {of_staff, newest, *small}


def test_a_run_or_action_that_cannot_fit_is_refused_and_deletes_nothing(tmp_path):
    with limited(tmp_path) as client:
        first, second = (start(client, GUEST, text_of(size))["id"] for size in (1, 20))
        assert start(client, GUEST, text_of(30))["status"] == 429
        action = {"line": "CREATE key " + "v" * 3000}
        assert (
            client.post(f"/api/runs/{second}/actions", json=action, headers=GUEST).status_code
            == 429
        )
        assert ids(client, GUEST) == {first, second}
        assert client.get(f"/api/runs/{second}").json["actions"] == []


def test_runs_that_were_stored_above_the_limit_only_give_way_to_new_ones(tmp_path):
    with limited(tmp_path, 10**6, 10**6) as client:
        old = [start(client, GUEST, text_of(10))["id"] for _ in range(6)]
    with limited(tmp_path) as client:
        new = start(client, GUEST)["id"]
        assert ids(client, GUEST) == {*old[1:], new}


@pytest.mark.parametrize("line", ["\n", "#\n", "AT 9 DROP 0.1\n", "AT 9 CREATE tea green\n"])
def test_the_parser_matches_only_a_few_patterns_between_two_yields(line):
    calls = [0]

    def count(frame, event, argument):
        calls[-1] += event == "c_call" and isinstance(argument.__self__, re.Pattern)

    text = SMALL + line * 2000
    sys.setprofile(count)
    try:
        with yielding(lambda: calls.append(0)):
            ServerLimits().check_text(text, "long")
            Scenario(text)
    finally:
        sys.setprofile(None)
    assert max(calls) < 200 < 2000 < sum(calls)
