"""What holds however fast the machine is, while the server is misused in every way at once."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ringscope.benchmarks.abuse import User, full_disk, missing, misused
from ringscope.benchmarks.browser import started

#: More than the server has room for.
IDLE = 2_100


@pytest.mark.release
def test_overloaded_server_serves_all_users_loses_nothing_and_drops_flooding_clients(
    tmp_path: Path,
) -> None:
    with (
        started(tmp_path / "instance") as (address, process),
        misused(address, IDLE, hasty=2) as misuse,
        ThreadPoolExecutor(3) as pool,
    ):
        users = [User(address, number) for number in range(3)]
        before = list(pool.map(lambda user: user.work(clicks=2, pause=0), users))
        with full_disk(process):
            during = list(pool.map(lambda user: user.work(clicks=1, pause=0), users))
        after = list(pool.map(lambda user: user.work(clicks=1, pause=0), users))
        assert before == during == after
        assert [(len(user.saved), user.refused) for user in users] == [(3, 1)] * 3
        assert [missing(user) for user in users] == [set()] * 3
        assert misuse.readline() == b"disconnected\n"
    assert os.listdir(tmp_path) == ["instance"]
