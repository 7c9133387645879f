"""What macOS and Git for Windows do differently, imitated here; see also tests/windows."""

import os
import re
import shutil
import socket
import subprocess
import sys
from pathlib import Path

import pytest
import requests
from packaging.requirements import Requirement
from tests.server.conftest import PATIENCE, serving

from ringscope.benchmarks.browser import find_chromium

ROOT = Path(__file__).parents[1]
#: Python runs this first, also in the server's workers.
LIKE_MACOS = """
import os, resource, select

def refuse(kind, limits, allowed=resource.setrlimit):
    if kind in (resource.RLIMIT_DATA, resource.RLIMIT_AS, resource.RLIMIT_NOFILE):
        raise ValueError("current limit exceeds maximum limit")
    allowed(kind, limits)

resource.setrlimit(resource.RLIMIT_NOFILE, (256, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
resource.setrlimit = refuse
for name in ("prlimit", "sched_getaffinity", "waitid", "pidfd_open", "memfd_create", "pipe2"):
    vars(resource).pop(name, None), vars(os).pop(name, None)
os.environ["EVENTLET_HUB"] = "poll"
"""


@pytest.mark.slow
@pytest.mark.posix("the limits of macOS")
def test_server_grades_even_if_the_system_refuses_resource_limits(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "sitecustomize.py").write_text(LIKE_MACOS)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    with serving(tmp_path / "instance") as server:
        log = {"log": ("read.log", (ROOT / "tests/golden/read.log").read_bytes())}
        answer = requests.post(f"{server.url}/api/grade-log", files=log, timeout=PATIENCE)
    assert answer.ok, answer.text
    assert (tmp_path / "instance.stderr").read_text() == ""


#: Serves with the argument as the first of the usual ports, and stops at once.
USUAL_PORT = """
import sys
from ringscope.server.web import app
app.USUAL_PORTS = range(int(sys.argv[1]), int(sys.argv[1]) + 20)
app._wait_for_signal = lambda: None
app.serve(token=sys.argv[2] or None)
"""


@pytest.mark.slow
def test_server_picks_another_port_if_the_default_is_busy_unless_a_token_is_set(
    tmp_path: Path,
) -> None:
    with socket.create_server(("127.0.0.1", 0)) as airplay:
        port = airplay.getsockname()[1]
        own, shared = (
            subprocess.run(
                [sys.executable, "-c", USUAL_PORT, str(port), token],
                cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE,
            )
            for token in ("", "secret")
        )  # fmt: skip
    [taken] = re.findall(rf"port {port} is in use, so this server uses port (\d+)", own.stderr)
    assert re.search(rf"Ringscope is at http://127.0.0.1:{taken}\b", own.stdout)
    assert (shared.returncode, f"port {port} is already in use" in shared.stderr) == (2, True)


def test_the_makefile_names_the_tools_of_the_environment_by_their_path() -> None:
    """The make of macOS seeks a simple command on its own PATH, not on the one that it exports."""
    tools = {*os.listdir(Path(sys.executable).parent), "node", "npm", "npx"}
    recipes = re.findall(r"(?m)^(?:\t@?|[A-Z]+ := )([\w-]+) ", (ROOT / "Makefile").read_text())
    assert "echo" in recipes
    assert tools.intersection(recipes) == set()


@pytest.mark.parametrize(
    "pins", ["requirements.txt", "tests/requirements.txt", "docs/notebooks/requirements.txt"]
)
def test_an_intel_mac_gets_no_numba_because_none_is_built_for_it(pins: str) -> None:
    mac = {"sys_platform": "darwin", "platform_machine": "x86_64"}
    lines = re.findall(r"(?m)^((?:numba|llvmlite)==.*) \\$", (ROOT / pins).read_text())
    assert [Requirement(line).marker.evaluate(mac) for line in lines] == [False, False]


@pytest.mark.skipif(not shutil.which("git"), reason="git is not installed")
def test_git_for_windows_does_not_convert_line_endings(tmp_path: Path) -> None:
    shutil.copy(ROOT / ".gitattributes", tmp_path)
    (tmp_path / "script").write_bytes(b"true\n")
    for command in ("init", "add .", "checkout-index --prefix=copy/ script"):
        git = ["git", "-c", "core.autocrlf=true", *command.split()]
        subprocess.run(git, cwd=tmp_path, check=True, capture_output=True)
    assert (tmp_path / "copy/script").read_bytes() == b"true\n"


def test_edge_is_found_where_windows_has_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (edge := tmp_path / "Microsoft/Edge/Application/msedge.exe").parent.mkdir(parents=True)
    edge.touch(0o755)
    for name in "PATH", "PROGRAMFILES", "PROGRAMFILES(X86)", "LOCALAPPDATA":
        monkeypatch.setenv(name, str(tmp_path if "X86" in name else tmp_path / "nothing"))
    monkeypatch.delenv("RINGSCOPE_CHROMIUM", raising=False)
    assert find_chromium() == str(edge)
