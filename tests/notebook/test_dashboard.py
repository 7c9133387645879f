"""The live dashboard: a server that belongs to the process that asked for it."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest
import requests
from tests.server.conftest import PATIENCE

import ringscope as rs
from ringscope.notebook.serving.process import _base_url

#: What a kernel does, which is interrupted, and then killed.
KERNEL = """
import os, signal, sys
import ringscope as rs
from ringscope.notebook.serving import process

os.environ.update(http_proxy="none:/", no_proxy="")  # any use of it is an error
first = rs.serve("read", seed=7, timeline="AT 120 FAIL 3")
try:
    os.killpg(0, signal.SIGINT)
    signal.pause()
except KeyboardInterrupt:
    print(first.url, rs.serve().url, process._server._process.pid, flush=True)
sys.stdin.read()
os.kill(os.getpid(), signal.SIGKILL)
"""


@pytest.mark.slow
@pytest.mark.posix("SIGKILL")
def test_serve_shows_a_run_and_stops_when_its_parent_process_is_killed(tmp_path: Path) -> None:
    with subprocess.Popen(
        [sys.executable, "-c", KERNEL],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True,
        env=os.environ | {"TMPDIR": str(tmp_path)},
    ) as kernel:  # fmt: skip
        assert kernel.stdin is not None
        assert kernel.stdout is not None
        run, start, server = kernel.stdout.readline().split()
        assert run.startswith(f"{start}runs/"), "the same server"
        page = requests.get(run, timeout=PATIENCE)
        assert "frame-ancestors" not in page.headers["Content-Security-Policy"]
        found = requests.get(run.replace("/runs/", "/api/runs/"), timeout=PATIENCE).json()
        assert (found["name"], found["seed"]) == ("read", 7)
        assert "AT 120 FAIL 3" in found["conf"]
        process = psutil.Process(int(server))
    assert kernel.returncode == -signal.SIGKILL
    process.wait(PATIENCE)  # The server ends, too.
    assert [*tmp_path.iterdir()] == [], "nothing is left of it"


def test_serve_behind_jupyterhub_suggests_jupyter_server_proxy(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("JUPYTERHUB_SERVICE_PREFIX", "/user/ann/")
    with pytest.raises(ValueError, match="install jupyter-server-proxy"):
        rs.serve()


@pytest.mark.parametrize(
    ("path", "hub_prefix", "base"),
    [
        ("", None, "/"),
        ("/lab?token=abc", None, "/"),
        ("/lab/tree/notebooks/my%20tour.ipynb#Plot", None, "/"),
        ("/my/base/lab/workspaces/auto-x/tree/a.ipynb", None, "/my/base/"),
        ("/my/base/", None, "/my/base/"),
        ("/notebooks/a.ipynb", None, "/"),
        ("/", "/user/ann/", "/user/ann/"),
        ("/user/ann/lab/tree/a.ipynb", "/user/ann/", "/user/ann/"),
    ],
)
def test_hub_may_be_any_address_that_the_browser_shows(path, hub_prefix, base):
    assert _base_url(f"https://hub.example{path}", hub_prefix) == f"https://hub.example{base}"


#: A cell that defines a node, which prints more than a pipe holds.
CELL = """
import requests, ringscope as rs

for mood in ("calm", "cheerful"):
    class Mood(rs.Node):
        def start(self):
            self.mood = mood
            print(20_000 * ".")

    run = rs.serve(Mood).url.replace("/runs/", "/api/runs/")
    requests.post(f"{run}/step")
    assert mood in requests.get(f"{run}/snapshot").text
"""


@pytest.mark.slow
def test_serve_runs_each_new_version_of_a_class() -> None:
    done = subprocess.run([sys.executable, "-c", CELL], capture_output=True, timeout=PATIENCE)
    assert done.returncode == 0, done.stderr.decode()


ON_A_PORT = """
import socket, requests, ringscope as rs
from contextlib import suppress

with socket.create_server(("127.0.0.1", 0)) as taken:
    port = taken.getsockname()[1]
    try:
        rs.serve(port=port)
        raise AssertionError("the port is taken")
    except ValueError as error:
        assert "another port" in str(error), error
assert rs.serve(port=port).url == rs.serve().url == f"http://127.0.0.1:{port}/"
with socket.create_server(("127.0.0.1", 0)) as taken, suppress(ValueError):
    rs.serve(port=taken.getsockname()[1])
assert requests.get(f"http://127.0.0.1:{port}/healthz").ok, "a mistake must not end the server"
assert rs.serve(port=port, public_url="https://own.example/").url == "https://own.example/"
assert requests.get(f"http://127.0.0.1:{port}/api/health", headers={"Host": "own.example"}).ok
"""


@pytest.mark.release
def test_serve_uses_the_given_port_and_imports_nothing_from_the_working_folder(
    tmp_path: Path,
) -> None:
    (tmp_path / "queue.py").write_text("raise SystemExit('a file that nobody named')")
    command = [sys.executable, "-P", "-c", ON_A_PORT]
    done = subprocess.run(command, capture_output=True, timeout=PATIENCE, cwd=tmp_path)
    assert done.returncode == 0, done.stderr.decode()


def test_serve_in_colab_suggests_proxy_port(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "google.colab", object())
    with pytest.raises(ValueError, match="proxyPort"):
        rs.serve()
