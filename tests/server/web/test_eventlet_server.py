"""Where eventlet by itself would stop serving, or hold an answer back."""

import json
import subprocess
import sys
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import pytest
from tests.server.conftest import PATIENCE, Server, serving

pytestmark = pytest.mark.slow

#: The first `accept` fails with the error that the argument names.
FAILING = """
import errno, os, sys
from ringscope.server.web.eventlet_server import EventletServer
server = EventletServer()
from eventlet.greenio import GreenSocket
accept, errors = GreenSocket.accept, [getattr(errno, sys.argv[1])]

def failing(listener):
    if errors:
        raise OSError(errors[0], os.strerror(errors.pop()))
    return accept(listener)

GreenSocket.accept = failing
"""
#: Prints the first line of an answer that never ends.
STREAM = """
import http.client, threading

def app(environ, start_response):
    start_response("200 OK", [])
    yield b"draft\\n"
    threading.Event().wait()

client = http.client.HTTPConnection("127.0.0.1", server.listen("127.0.0.1", 0))
server.start(app, 10)
client.request("GET", "/")
print(client.getresponse().readline().decode(), end="")
"""


def simulate(program: str, error: str, folder: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-c", FAILING + program, error]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=PATIENCE)


@pytest.mark.release
def test_server_survives_too_many_open_files_and_streams_short_lines_at_once(
    tmp_path: Path,
) -> None:
    done = simulate(STREAM, "EMFILE", tmp_path)
    assert done.stdout == "draft\n"
    assert "could not be accepted: Too many open files" in done.stderr


@pytest.mark.parametrize("error", ["EBADF", pytest.param("EINVAL", marks=pytest.mark.release)])
@pytest.mark.release
def test_process_exits_when_the_server_stops_accepting_connections(
    tmp_path: Path, error: str
) -> None:
    done = simulate("from ringscope.server.web.app import serve; serve(port=0)", error, tmp_path)
    assert done.returncode == 2
    assert "ringscope: the server no longer accepts connections" in done.stderr


@pytest.mark.release
def test_large_cookies_are_accepted_up_to_the_limit(tmp_path: Path) -> None:
    with serving(tmp_path / "instance") as server:
        for size, status in (9_000, 200), (65_000, 200), (66_000, 431), (150_000, 431):
            address = server.url.removeprefix("http://")
            with closing(HTTPConnection(address, timeout=PATIENCE)) as client:
                client.request("GET", "/api/health", headers={"Cookie": "a=" + "x" * size})
                answer = client.getresponse()
                assert answer.status == status
                assert status == 200 or "65536 bytes" in json.load(answer)["detail"]


@pytest.mark.parametrize(("headers", "status"), [({}, 200), ({"Content-Type": "text/plain"}, 422)])
def test_grading_without_a_body_is_not_taken_for_an_empty_file(
    server: Server, headers: dict[str, str], status: int
) -> None:
    with closing(HTTPConnection(server.url.removeprefix("http://"), timeout=PATIENCE)) as client:
        client.request("POST", "/api/grade", headers=headers)
        assert client.getresponse().status == status
