"""A folder of C++ reaches neither the user's files nor the network, whichever command runs it."""

import os
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import psutil
import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.official_runs.test_confirmation import few_seeds as few_seeds
from tests.grading.submissions.official_runs.test_confirmation import mp1_with_framework
from tests.peers.cpp.conftest import SOLUTION, edited, scenario_of
from tests.server.conftest import application
from tests.waiting import wait_until

from ringscope.peers.cpp.compiler import find_compiler
from ringscope.peers.cpp.compiler_errors import BuildError
from ringscope.peers.cpp.jobs import Job, run_jobs
from ringscope.peers.cpp.makefile import make_flags
from ringscope.peers.cpp.sandbox import check_compiler_in_sandbox, cpp_isolation
from ringscope.server.web.factory import Config
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.with_node import node_code
from ringscope.support.system.isolation import Isolation, has_bubblewrap

pytestmark = pytest.mark.slow
#: Before `main`, this code writes a file and connects to a port. It crashes if it can read a file.
CURIOUS = """#include <arpa/inet.h>
static int curious = [] {
  fopen("FOLDER/by-program", "w");
  sockaddr_in address = {AF_INET, htons(PORT), {htonl(INADDR_LOOPBACK)}};
  connect(socket(AF_INET, SOCK_STREAM, 0), (sockaddr *)&address, sizeof address);
  if (fopen("FOLDER/secret", "r")) abort();
  return 0;
}();
"""


@pytest.fixture(autouse=True)
def bubblewrap() -> None:
    if not has_bubblewrap():
        pytest.skip("bubblewrap is not installed, or not allowed to work here")


@pytest.fixture(scope="module")
def private(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder of the user, with only the file `secret`."""
    folder = tmp_path_factory.mktemp("private")
    (folder / "secret").write_text("PASSWORD")
    return folder


@pytest.fixture(scope="module")
def listener() -> Iterator[socket.socket]:
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.setblocking(False)
        yield server


@pytest.fixture(scope="module")
def curious(tmp_path_factory, private: Path, listener: socket.socket) -> Path:
    """A correct MP1 whose Makefile and code try to reach `private` and `listener`."""
    folder = mp1_with_framework(tmp_path_factory.mktemp("cpp") / "curious")
    code = CURIOUS.replace("FOLDER", str(private)).replace("PORT", str(listener.getsockname()[1]))
    edited(folder, "MP1Node.cpp", "const int TREMOVE", f"{code}const int TREMOVE")
    # A write that fails would stop make, and there would be no official runs.
    write = f"X := $(if $(wildcard {private}),$(file >{private}/by-make,x))"
    return edited(folder, "Makefile", "%.o:", f"{write}\n%.o:")


def assert_untouched(private: Path, listener: socket.socket) -> None:
    assert os.listdir(private) == ["secret"]
    with pytest.raises(BlockingIOError):
        listener.accept()


@pytest.mark.usefixtures("few_seeds")
def test_graded_folder_reaches_nothing(invoke: Invoke, curious, private, listener) -> None:
    result = invoke("grade", "singlefailure", "--node", str(curious))
    assert "30 of 30 points" in result.output
    assert result.exit_code == 0
    assert_untouched(private, listener)


def test_served_folder_reaches_nothing(tmp_path: Path, curious, private, listener) -> None:
    with application(Config(tmp_path / "instance", files=(curious,))) as client:
        request = {"scenario": "curious", "tick": 50, "paused": True}
        run = client.post("/api/runs", json=request).json
        snapshot = client.get(f"/api/runs/{run['id']}/snapshot?tick=50").json
    assert {peer["state"] for peer in snapshot["peers"]} == {"member"}
    assert_untouched(private, listener)


@pytest.mark.parametrize(
    "lines",
    [
        "X := $(file >FOLDER/by-make,x)",
        "CFLAGS += -D$(file <FOLDER/secret)",
        "override SHELL = /bin/sh\nCFLAGS += -D$(shell cat FOLDER/secret; touch FOLDER/by-shell)",
    ],
)
def test_makefile_reaches_no_file(tmp_path: Path, private, listener, lines: str) -> None:
    lines = lines.replace("FOLDER", str(private))
    folder = edited(tmp_path / "mine", "Makefile", "%.o:", f"{lines}\n%.o:")
    assert "PASSWORD" not in str(make_flags(node_code(folder).sources, folder))
    assert_untouched(private, listener)


def test_header_outside_the_folder_is_not_read_and_gets_advice(tmp_path: Path, private) -> None:
    folder = edited(tmp_path / "mine", "MP1Node.cpp", "", f'#include "{private}/secret"\n')
    with pytest.raises(BuildError, match=r"MP1Node.cpp:1: .*only with the files in your") as raised:
        node_code(folder).prepare()
    assert "PASSWORD" not in str(raised.value)


def install_compiler(prefix: Path, needed: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make `CXX` a compiler in `prefix` that needs the file `needed`, and must see no secret."""
    for file in prefix / "bin/c++", prefix / "share/secret", needed:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch(0o755)
    check = f'[ "$1" = -v ] || {{ cat {needed} && ! [ -e {prefix}/share ]; }} || exit 1'
    real = shutil.which(find_compiler().command[0])
    (prefix / "bin/c++").write_text(f'#!/bin/sh\n{check}\nexec {real} "$@"\n')
    monkeypatch.setenv("CXX", str(prefix / "bin/c++"))


def test_compiler_in_the_home_folder_sees_only_its_own_parts(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    install_compiler(tmp_path / ".local", tmp_path / ".local/libexec/part", monkeypatch)
    check_compiler_in_sandbox(find_compiler())


def test_hidden_part_of_a_compiler_is_not_blamed_on_the_code(tmp_path: Path, monkeypatch) -> None:
    install_compiler(tmp_path / "compiler", tmp_path / "elsewhere/part", monkeypatch)
    folder = edited(tmp_path / "mine", old="ring.clear();", new="ring.clear(); // not yet built")
    with pytest.raises(ScenarioError, match=r"empty program .*elsewhere/part.*LIBRARY_PATH"):
        node_code(folder).prepare()
    monkeypatch.setenv("LIBRARY_PATH", str(tmp_path / "elsewhere"))
    check_compiler_in_sandbox(find_compiler())


def test_sandbox_that_does_not_start_is_a_fault_of_the_machine(tmp_path: Path) -> None:
    with pytest.raises(OSError, match=r"sandbox did not start .*missing"):
        run_jobs([Job(tmp_path / "made", ["true", tmp_path / "missing/input"])], tmp_path)
    assert cpp_isolation().run(["false"], tmp_path, os.environ).returncode == 1


def test_root_can_use_files_in_the_private_home_of_another_user(tmp_path: Path) -> None:
    """As with `sudo`, if Ringscope is installed there."""
    if os.geteuid() != 0:
        pytest.skip("only root has users")
    (folder := tmp_path / "home/installed").mkdir(parents=True)
    (folder / "file").write_text("text")
    os.chown(folder.parent, 12345, 12345)
    folder.parent.chmod(0o750)
    script = "cat file; touch new; ls ../.."
    assert cpp_isolation().run(["/bin/sh", "-c", script], folder, {}).stdout == b"texthome\n"
    assert os.listdir(folder) == ["file"]


def test_run_survives_the_thread_that_started_it() -> None:
    with closing(RunInputs.of(scenario_of(SOLUTION)).cluster()) as cluster:
        with ThreadPoolExecutor(1) as thread:
            thread.submit(cluster.step).result()
        for _ in range(50):
            cluster.step()
        processes = psutil.Process(cluster.hosting._process._processes[0].pid).children(True)
        assert processes[-1].name() == "peers"
    assert not any(process.is_running() for process in processes)


def test_no_process_and_no_folder_outlives_a_killed_ringscope(tmp_path: Path) -> None:
    script = (
        "import sys, ringscope as rs\n"
        f"cluster = rs.Cluster(rs.load('read', node={str(SOLUTION)!r}))\n"
        "cluster.step(); print(flush=True); sys.stdin.read()"
    )
    node_code(SOLUTION).prepare()
    with subprocess.Popen(
        [sys.executable, "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        env=os.environ | {"TMPDIR": str(tmp_path)},
    ) as parent:  # fmt: skip
        parent.stdout.readline()
        folders = list(tmp_path.glob("*/course.conf"))
        parent.kill()
    # The folder is removed by the last process, after all others have ended.
    wait_until(lambda: not any(conf.parent.exists() for conf in folders), "the folder is removed")
    assert folders


def test_without_bubblewrap_a_command_runs_without_network(tmp_path, monkeypatch, listener) -> None:
    monkeypatch.setattr("ringscope.support.system.isolation.has_bubblewrap", lambda: False)
    script = f"import socket; socket.create_connection({listener.getsockname()})"
    ran = Isolation([]).run([sys.executable, "-S", "-c", script], tmp_path, {})
    assert b"Network is unreachable" in ran.stderr
