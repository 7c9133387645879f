"""The kernel's side of its server: requests, the choice of an address, and the process."""

import socket
import subprocess
import sys
from http.client import HTTPException
from io import BytesIO
from pathlib import Path
from unittest.mock import Mock

import pytest

from ringscope.notebook.serving import client, process
from ringscope.notebook.serving.client import Client, RefusedError
from ringscope.notebook.serving.process import ServerProcess, get_server

FREE_PORT = 4000
HUB = "https://hub.example"


# --- requests -------------------------------------------------------------------------------------


@pytest.fixture
def connection(monkeypatch):
    """The connection that each `Client` gets. `respond` sets its response."""
    monkeypatch.setattr(client, "HTTPConnection", Mock())
    return client.HTTPConnection.return_value


def respond(connection, status, body):
    connection.getresponse.return_value = Mock(status=status, read=lambda: body)


def test_a_client_sends_and_receives_json_and_closes_its_connection(connection):
    respond(connection, 201, b'{"tick": 3}')
    assert Client(5000).post("/step", ticks=3) == {"tick": 3}
    assert Client(5000).get("/info") == {"tick": 3}
    headers = {"Content-Type": "application/json"}
    assert [call.args for call in connection.request.call_args_list] == [
        ("POST", "/step", '{"ticks": 3}', headers),
        ("GET", "/info", None, headers),
    ]
    client.HTTPConnection.assert_called_with("127.0.0.1", 5000)
    assert connection.close.call_count == 2


@pytest.mark.parametrize("status", [400, 409, 500])
def test_a_refusal_has_the_detail_and_the_kind_of_the_problem(connection, status):
    respond(connection, status, b'{"type": "urn:ringscope:ended", "detail": "It is over."}')
    with pytest.raises(RefusedError) as raised:
        Client(5000).get("/info")
    assert (str(raised.value), raised.value.kind) == ("It is over.", "ended")


@pytest.mark.parametrize("error", [OSError(), HTTPException()])
def test_a_broken_connection_advises_to_serve_again(connection, error):
    connection.getresponse.side_effect = error
    with pytest.raises(ConnectionError, match=r"call rs\.serve again"):
        Client(5000).get("/info")


# --- the process ----------------------------------------------------------------------------------


class FakeChild:
    """Acts as the server's process, and as the socket that keeps it alive."""

    def __init__(self, command, output=b'"nodes"\nready\n'):
        self.command = command
        self.stdout = BytesIO(output)
        self.exit_code = None
        self.is_closed = False
        self.ignores_stop = False

    def poll(self):
        return self.exit_code

    def fileno(self):
        return -1 if self.is_closed else 3

    def close(self):
        self.is_closed = True

    def communicate(self, timeout=None):
        if self.exit_code is not None:
            return
        if self.ignores_stop or not self.is_closed:
            raise subprocess.TimeoutExpired(self.command, timeout)
        self.exit_code = 0


@pytest.fixture
def children(monkeypatch, connection):
    """The server processes that have been started, none of which is real."""
    started = []

    def start_connected(command, **_):
        started.append(FakeChild(command))
        return started[-1], started[-1]

    respond(connection, 200, b"{}")
    monkeypatch.delenv("JUPYTERHUB_SERVICE_PREFIX", raising=False)
    monkeypatch.setattr(process, "_server", None)
    monkeypatch.setattr(process, "start_connected", start_connected)
    monkeypatch.setattr(process, "kill_group", lambda child: setattr(child, "exit_code", -9))
    monkeypatch.setattr(process, "_free_port", lambda wanted: FREE_PORT if wanted == 0 else wanted)
    return started


@pytest.mark.parametrize(
    ("hub", "port", "public_url", "url"),
    [
        (None, None, None, "http://127.0.0.1:4000"),
        (None, 5000, None, "http://127.0.0.1:5000"),
        (HUB, None, None, "https://hub.example/proxy/4000"),
        (HUB, 5000, None, "https://hub.example/proxy/5000"),
        (None, 5000, "https://own.example/", "https://own.example"),
    ],
)
def test_later_calls_share_the_server_at_the_first_address(children, hub, port, public_url, url):
    server = get_server(hub, port, public_url)
    assert (server.url, server.folder) == (url, Path("nodes"))
    assert get_server(hub, port, public_url) is get_server(None, None, None) is server
    [child] = children
    assert child.command[-2:] == [str(port or FREE_PORT), server.public_url or ""]


@pytest.mark.parametrize(
    ("hub", "port", "url"),
    [(None, 6000, "http://127.0.0.1:6000"), (HUB, None, "https://hub.example/proxy/5000")],
)
def test_another_address_replaces_the_server(children, hub, port, url):
    get_server(None, 5000, None)
    assert get_server(hub, port, None).url == url
    assert [child.exit_code for child in children] == [0, None]


def test_the_port_of_the_running_server_does_not_have_to_be_free(children, monkeypatch):
    server = get_server(None, 5000, None)
    monkeypatch.setattr(process, "_free_port", Mock(side_effect=ValueError))
    assert get_server(None, 5000, None) is server


def test_a_server_that_has_exited_is_started_again(children):
    first = get_server(None, None, None)
    children[0].exit_code = 1
    assert get_server(None, None, None) is not first


@pytest.mark.parametrize(
    ("hub", "port", "public_url"),
    [(None, None, HUB), (HUB, 5000, HUB), ("localhost", None, None), (None, 5000, "localhost")],
)
def test_an_invalid_address_keeps_the_running_server(children, hub, port, public_url):
    server = get_server(None, None, None)
    with pytest.raises(ValueError, match=r"must also pass port=|localhost"):
        get_server(hub, port, public_url)
    assert server.is_running()


def test_a_hub_and_colab_work_with_their_arguments(children, monkeypatch):
    monkeypatch.setenv("JUPYTERHUB_SERVICE_PREFIX", "/user/ann/")
    assert get_server(HUB, None, None).url == "https://hub.example/user/ann/proxy/4000"
    monkeypatch.setitem(sys.modules, "google.colab", object())
    assert get_server(None, 5000, "https://own.example").url == "https://own.example"


def test_a_server_that_does_not_stop_is_killed(children):
    server = get_server(None, None, None)
    children[0].ignores_stop = True
    server.stop()
    assert (children[0].exit_code, server.is_running()) == (-9, False)


def test_a_server_that_fails_to_start_is_stopped_and_its_error_is_raised(monkeypatch):
    child = FakeChild([], output=b'"nodes"\n')

    def start_connected(command, stdout, stderr):
        stderr.write(b"the port is taken\n")
        return child, child

    monkeypatch.setattr(process, "start_connected", start_connected)
    with pytest.raises(RuntimeError, match=r"^the port is taken\Z"):
        ServerProcess(5000, None)
    assert child.exit_code == 0


def test_the_user_is_told_while_the_server_compiles(children, connection, capsys):
    get_server(None, None, None)
    assert capsys.readouterr().err == ""
    respond(connection, 200, b'{"compiling": {"max_peers": 30}}')
    get_server(None, None, None)
    assert "more than 30 peers" in capsys.readouterr().err


def test_a_port_that_is_taken_is_refused():
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        with pytest.raises(ValueError, match=f"port {port} cannot be used"):
            process._free_port(port)
    assert process._free_port(0) > 0
