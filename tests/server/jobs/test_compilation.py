"""A server without machine code answers at once, and its runs do not change when that arrives."""

import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlsplit

import psutil
import pytest
import requests
from tests.server.conftest import serving
from tests.waiting import PATIENCE, wait_until

import ringscope
from ringscope.notebook.serving.client import Client
from ringscope.notebook.serving.process import _report_compilation
from ringscope.support.kernel import extension
from ringscope.support.system.files import holding_lock
from ringscope.support.testcases import TESTCASES_DIR

pytestmark = [
    pytest.mark.slow,
    pytest.mark.posix("symbolic links"),
    pytest.mark.skipif(extension.installed() is None, reason="no extension can be built here"),
]
FAULTS = "MAX_NNB: 8\nTICKS: 150\nCRUD_TEST: READ\nKEYS: 9\nAT 20 DROP 0.1\nAT 30 FAIL 2\n"


@pytest.fixture
def new_server(tmp_path, monkeypatch):
    """A server whose compiler waits until the test calls `server.let_compile()`."""
    package = tmp_path / "backend/ringscope"
    built = shutil.ignore_patterns("_built*", "kernels", "static", "*.pyc.*")
    shutil.copytree(Path(ringscope.__file__).parent, package, ignore=built)
    (tmp_path / "testcases").symlink_to(TESTCASES_DIR)
    monkeypatch.setenv("PYTHONPATH", str(package.parent))
    with ExitStack() as lock:
        lock.enter_context(holding_lock(package / "support/kernel", ""))
        with serving(tmp_path / "instance") as server:
            server.let_compile = lock.close
            wait_until(lambda: "Waiting" in server.log.read_text(), "the compiler has started")
            yield server


def call(server, path, **body):
    method = "POST" if body else "GET"
    answer = requests.request(
        method, f"{server.url}/api{path}", json=body or None, timeout=PATIENCE
    )
    assert answer.ok, answer.text
    return answer


def start(server, text=FAULTS, tick=110):
    return "/runs/" + call(server, "/runs", text=text, tick=tick, paused=True).json()["id"]


def results(server, run):
    parts = "hash", "snapshot", "history", "dbg.log", "events.jsonl"
    return [call(server, f"{run}/{part}").content for part in parts]


def is_compiling(server):
    return "compiling" in call(server, "/health").json()


@pytest.mark.release
def test_a_small_run_starts_at_once_and_a_large_one_after_compiling(server, new_server):
    with ThreadPoolExecutor() as pool:
        large = [pool.submit(start, new_server, f"MAX_NNB: {size}\n", 1) for size in (21, 300)]
        runs = (server, start(server)), (new_server, start(new_server))
        before = [results(*run) for run in runs]
        waits = [is_compiling(new_server), *(not run.done() for run in large)]
        new_server.let_compile()
        assert all(run.result() for run in large)
    assert waits == [True, True, True]
    assert before[0] == before[1]
    for host, run in runs:
        call(host, f"{run}/step", ticks=40)
    assert results(*runs[0]) == results(*runs[1])
    assert not is_compiling(new_server)
    assert "could not" not in new_server.log.read_text()


def test_jobs_and_notebooks_wait_for_the_compiler_and_ctrl_c_ends_it(server, new_server, capsys):
    [compiler] = psutil.Process(new_server.process.pid).children()
    assert call(new_server, "/grade?wait=0.1", scenario="create").status_code == 202
    assert call(new_server, "/hunts", scenario="create").status_code == 202
    for host in server, new_server:
        _report_compilation(SimpleNamespace(client=Client(urlsplit(host.url).port)))
        assert ("compiling" in capsys.readouterr().err) == (host is new_server)

    log = new_server.log.read_text()
    assert new_server.stop(signal.SIGINT) == 0
    assert (compiler.is_running(), new_server.log.read_text()) == (False, log)


@pytest.mark.release
def test_the_server_continues_uncompiled_if_the_compiler_dies(new_server):
    [compiler] = psutil.Process(new_server.process.pid).children()
    compiler.kill()
    wait_until(lambda: not is_compiling(new_server), "the server has noticed")
    assert call(new_server, start(new_server, "MAX_NNB: 21\n", 5)).json()["tick"] == 5
    assert "`ringscope compile`" in new_server.log.read_text()
