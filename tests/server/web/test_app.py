"""Starting and stopping a server."""

import os
import re
import signal
import socket
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest
import requests
from tests.server.conftest import PATIENCE, Server, serving

from ringscope.server.storage.storage import Storage
from ringscope.server.web.app import _check_protection
from ringscope.server.web.auth import IS_CONNECTED, Environ, StartResponse
from ringscope.server.web.eventlet_server import with_connection_info


def serve(folder: Path, *options: str) -> subprocess.CompletedProcess[str]:
    """Run a server that is expected to exit with an error."""
    code = (
        "import sys, pathlib\n"
        "from ringscope.server.web.app import serve\n"
        "host, port, *token, folder = sys.argv[1:]\n"
        "folder, token = pathlib.Path(folder), ''.join(token) or None\n"
        "serve(host=host, port=int(port), instance=folder, token=token)\n"
    )
    return subprocess.run(
        [sys.executable, "-c", code, *options, str(folder)],
        capture_output=True,
        text=True,
        timeout=PATIENCE,
    )


@pytest.mark.slow
def test_port_in_use_gives_a_one_sentence_error(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        ended = serve(tmp_path, "127.0.0.1", str(port))
    assert ended.returncode == 2
    assert ended.stderr == (
        f"ringscope: port {port} is already in use; stop the program that uses it, or add --port "
        f"{port + 1}\n"
    )
    assert os.listdir(tmp_path) == [], "nothing was made"


@pytest.mark.slow
def test_folder_in_use_gives_a_one_sentence_error(server: Server) -> None:
    ended = serve(server.instance, "127.0.0.1", "0")
    assert ended.returncode == 2
    assert ended.stderr == (
        f"ringscope: another server is using the folder {server.instance}; stop that server or "
        "add --instance FOLDER\n"
    )


@pytest.mark.release
@pytest.mark.slow
def test_unusable_folder_gives_a_one_sentence_error(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with pytest.raises(FileExistsError) as refused:
        (tmp_path / "file").mkdir()
    ended = serve(tmp_path / "file", "127.0.0.1", "0")
    assert ended.returncode == 2
    assert ended.stderr == (
        f"ringscope: the folder {tmp_path / 'file'} cannot be written ({refused.value.strerror}); "
        "allow the server to write there or add --instance FOLDER\n"
    )


@pytest.mark.parametrize(
    ("host", "token", "reason"),
    [
        *((host, None, "needs a token") for host in ("0.0.0.0", "::", "192.0.2.1")),
        *(("127.0.0.1", token, "plain ASCII") for token in ("gehe\u00efm", " secret", "a\nb")),
    ],
)
def test_open_address_needs_a_token_that_a_header_can_carry(
    host: str, token: str | None, reason: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as ended:
        _check_protection(host, token, None)
    assert ended.value.code == 2
    assert reason in capsys.readouterr().err


@pytest.mark.slow
def test_server_checks_its_protection_before_it_makes_anything(tmp_path: Path) -> None:
    ended = serve(tmp_path, "127.0.0.1", "0", " secret")
    assert ended.returncode == 2
    assert ended.stderr.startswith("ringscope: the token must be plain ASCII")
    assert os.listdir(tmp_path) == [], "nothing was made"


@pytest.mark.slow
@pytest.mark.posix("a signal to another process")
def test_server_plays_its_demo_and_stops_cleanly_on_sigterm(tmp_path: Path) -> None:
    with serving(tmp_path / "instance", "--demo", "read") as server:
        [run] = requests.get(f"{server.url}/api/runs", timeout=PATIENCE).json()
        assert (run["name"], run["state"] == "paused") == ("read", False)
        assert f"/runs/{run['id']}" in server.greeting
        assert server.stop(signal.SIGTERM) == 0
    assert (tmp_path / "instance.stderr").read_text() == ""


@pytest.mark.slow
@pytest.mark.posix("a signal to another process")
def test_server_stops_cleanly_while_a_run_advances(tmp_path: Path) -> None:
    with serving(tmp_path / "instance") as server:
        body = {"text": "MAX_NNB: 100\nTICKS: 10000\n", "speed": 0}
        run = requests.post(f"{server.url}/api/runs", json=body, timeout=PATIENCE).json()["id"]
        while requests.get(f"{server.url}/api/runs/{run}", timeout=PATIENCE).json()["tick"] < 20:
            pass
        assert server.stop(signal.SIGINT) == 0
    assert (tmp_path / "instance.stderr").read_text() == ""
    storage = Storage(tmp_path / "instance")
    stored = storage.run(run)
    storage.close()
    assert stored is not None
    assert stored.tick >= 20
    # If this process was held up, the run may have ended before the signal.
    assert stored.state == ("paused" if stored.tick < 10000 else "finished")


@pytest.mark.release
@pytest.mark.slow
def test_a_demo_starts_with_the_server_and_resumes_after_a_restart(tmp_path: Path) -> None:
    def plays(server: Server) -> str:
        found = re.search(r"/runs/(\w+)", server.greeting)
        assert found
        # At this speed the demo does not end during the test.
        speed = f"{server.url}/api/runs/{found[1]}/speed"
        answer = requests.post(speed, json={"speed": 0.1}, timeout=PATIENCE).json()
        assert answer["name"] == "read"
        assert answer["state"] != "paused"
        return found[1]

    with serving(tmp_path / "instance", "--demo", "read") as server:
        first = plays(server)
        branch = f"{server.url}/api/runs/{first}/branches"
        requests.post(branch, json={"tick": 0}, timeout=PATIENCE).raise_for_status()
        server.stop()
    with serving(tmp_path / "instance", "--demo", "read") as server:
        assert plays(server) == first
        click = f"{server.url}/api/runs/{first}/actions"
        requests.post(click, json={"line": "DROP 1%"}, timeout=PATIENCE).raise_for_status()
        server.stop()
    with serving(tmp_path / "instance", "--demo", "read") as server:
        assert plays(server) != first, "the tutorial's run has no earlier clicks"


def test_an_unknown_host_name_is_rejected(server: Server) -> None:
    answer = requests.get(f"{server.url}/", headers={"Host": "evil.example"}, timeout=PATIENCE)
    assert answer.status_code == 421
    assert answer.headers["Content-Type"] == "application/problem+json"


def test_the_page_of_another_site_cannot_change_anything(server: Server) -> None:
    answer = requests.post(
        f"{server.url}/api/runs",
        json={"scenario": "read"},
        headers={"Origin": "http://evil.example"},
        timeout=PATIENCE,
    )
    assert answer.status_code == 403
    assert (
        requests.post(
            f"{server.url}/api/runs",
            json={"scenario": "read", "paused": True},
            headers={"Origin": server.url},
            timeout=PATIENCE,
        ).status_code
        == 201
    )


def test_an_application_can_check_whether_a_client_is_connected() -> None:
    client, ours = socket.socketpair()
    ours.setblocking(False)
    found: list[Callable[[], bool]] = []

    def app(environ: Environ, start_response: StartResponse) -> list[bytes]:
        found.append(environ[IS_CONNECTED])
        return []

    connection = SimpleNamespace(get_socket=lambda: SimpleNamespace(fd=ours))
    with_connection_info(app)({"eventlet.input": connection}, lambda *_: None)
    [waits] = found
    assert waits()
    client.send(b"the next request")
    assert waits()
    ours.recv(99)
    client.close()
    assert not waits()
    ours.close()


@pytest.mark.slow
def test_a_syntax_error_at_the_start_waits_for_a_save(tmp_path: Path) -> None:
    node = tmp_path / "mine.py"
    node.write_text("from ringscope import Node\nclass Mine(Node)\n")
    with serving(tmp_path / "instance", str(node)) as server:
        assert "mine.py:2: SyntaxError" in server.log.read_text()
        node.write_text("from ringscope import Node\nclass Mine(Node):\n  def tick(self): pass\n")
        [file] = requests.get(f"{server.url}/api/files", timeout=PATIENCE).json()["files"]
        assert file["error"] is None
