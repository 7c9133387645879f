"""The probes of Docker and load balancers work, and a deployment's secrets stay out of git."""

import json
import os
import re
import socket
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import requests
from tests.waiting import PATIENCE

ROOT = Path(__file__).parents[3]
pytestmark = pytest.mark.slow


@pytest.mark.parametrize("host", ["", "Host: balancer.example:5000\r\n"])
@pytest.mark.release
def test_the_health_probe_needs_no_known_host(server, host):
    with socket.create_connection(("127.0.0.1", urlsplit(server.url).port), PATIENCE) as probe:
        probe.sendall(f"GET /healthz HTTP/1.0\r\n{host}\r\n".encode())
        with probe.makefile() as answer:
            assert answer.read().split()[1] == "200"


@pytest.mark.parametrize(("path", "code"), [("/healthz", 0), ("/missing", 1)])
def test_dockers_health_check_ignores_a_proxy(server, path, code):
    dockerfile = (ROOT / "Dockerfile").read_text().replace("\\\n", "")
    program = json.loads(re.search(r"(?m)^HEALTHCHECK .* CMD (.*)", dockerfile)[1])[-1]
    program = program.replace("5000", str(urlsplit(server.url).port)).replace("/healthz", path)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        proxy = {"http_proxy": f"http://127.0.0.1:{closed.getsockname()[1]}", "no_proxy": ""}
        assert subprocess.call([sys.executable, "-c", program], env=os.environ | proxy) == code


def test_an_address_that_is_too_long_gets_the_usual_error_format(server):
    answer = requests.get(f"{server.url}/api/runs?text={'x' * 9000}", timeout=PATIENCE)
    assert answer.status_code == answer.json()["status"] == 414
    assert answer.headers["Content-Type"] == "application/problem+json"


def test_git_ignores_the_files_that_the_manual_creates_for_a_server():
    assert {"/.env", "/token", "/data/"} <= {*(ROOT / ".gitignore").read_text().split()}
