"""A C++ folder that a notebook serves is confirmed with the course's driver, as in the shell."""

import pytest
import requests
from tests.grading.submissions.official_runs.test_confirmation import mp1_with_framework
from tests.waiting import PATIENCE, wait_until

import ringscope as rs

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("notebook_server")]


def read(url):
    return requests.get(url, timeout=PATIENCE).json()


@pytest.mark.release
def test_a_served_folder_is_confirmed(tmp_path):
    live = rs.serve("singlefailure", node=mp1_with_framework(tmp_path / "mine"), paused=True)
    root, _, run = live.url.partition("/runs/")
    subject = read(f"{root}/api/runs/{run}")["subject"]
    address = f"{root}/api/nodes/{subject['reference']}/standing"
    wait_until(lambda: read(address)["confirmation"]["state"] != "pending", "it is confirmed")
    assert (subject["name"], read(address)["confirmation"]["state"]) == ("mine/", "passed")
    assert read(address)["subject"] == subject


def test_a_served_example_is_not_called_the_users_code():
    live = rs.serve("store", paused=True)
    assert read(live.url.replace("/runs/", "/api/runs/"))["subject"]["kind"] == "example"
