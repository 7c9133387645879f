"""The wheel on Windows' own CPython, under Wine: the main job, workers, and the same bytes."""

import json
import os
import re
import select
import signal
import socket
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

import pytest
import requests
from tests.browser import main_job, test_learn
from tests.browser.conftest import Tabs
from tests.test_package import wheel  # noqa: F401

import ringscope as rs
from ringscope.benchmarks.browser import browsing
from ringscope.support.system.files import cache_folders
from ringscope.support.testcases import shipped_nodes

from .wine import PATIENCE, ROOT, VERSION, output_of, require_wine, windows_path, wine_with

pytestmark = pytest.mark.release

#: Less than the search of `Server.keep_busy` takes.
SECONDS_TO_END = 60
#: A store with a bug, as an editor of Windows saves it.
NODE = shipped_nodes()["store"].read_bytes().replace(b"\n", b"\r\n")
LOG = (ROOT / "tests/golden/read.log").read_bytes()


@pytest.fixture(scope="module")
def wine(request):
    require_wine()
    folder = cache_folders(shared=True)[0] / f"wine-{VERSION}"
    with wine_with(request.getfixturevalue("wheel"), folder) as ready:
        yield ready


def awkward_folder(parent: Path) -> Path:
    (folder := parent / "Zoë's Пример 1").mkdir()
    return folder


@pytest.fixture
def folder(tmp_path):
    folder = awkward_folder(tmp_path)
    (folder / "mine.py").write_bytes(NODE)
    return folder


def on_linux(*words, **options):
    return output_of(sys.executable, "-m", "ringscope.cli", *words, **options)


# --- The server -----------------------------------------------------------------------------------


class Server:
    def __init__(self, program) -> None:
        self.program = program
        greeting = program.process.stdout.readline()
        found = re.search(r"http://[^/\s]+", greeting)
        assert found, greeting
        self.url = found[0]

    def ask(self, method, path, **request):
        answer = requests.request(method, f"{self.url}/api{path}", timeout=PATIENCE, **request)
        assert answer.ok, answer.text
        return answer

    def get(self, path):
        return self.ask("GET", path).json()

    def post(self, path, **body):
        return self.ask("POST", path, json=body).json()

    def search_until(self, is_enough, **body):
        hunt = self.post("/hunts", **body)
        while hunt["state"] == "running" and not is_enough(hunt):
            hunt = self.get(f"/hunts/{hunt['job']}")
        assert is_enough(hunt), hunt
        return hunt

    def keep_busy(self):
        """Have a worker compute."""
        self.search_until(lambda hunt: hunt["tried"], text="MAX_NNB: 5", seconds=120)
        assert self.program.processes("ringscope.server.jobs.worker")


@contextmanager
def serving(wine, folder):
    command = wine.ringscope, "serve", "--port", "0", "--nodes", windows_path(folder)
    with wine.started(*command, cwd=folder) as program, ThreadPoolExecutor(1) as thread:
        errors = thread.submit(program.process.stderr.read)
        try:
            yield Server(program)
        finally:
            program.kill()
            assert errors.result(PATIENCE) == ""


@pytest.fixture(scope="module")
def server(wine, tmp_path_factory):
    with serving(wine, awkward_folder(tmp_path_factory.mktemp("windows"))) as running:
        yield running


def test_main_job_why_and_a_lesson_work_in_a_browser(server):
    def visit():
        still = {"viewport": main_job.SMALL_LAPTOP, "reduced_motion": "reduce"}
        with browsing() as browser, closing(Tabs(browser, server.url, PATIENCE)) as tabs:
            main_job.drops_a_conf_and_sees_it_pass(tabs.open("/", **still))
            run = server.post("/runs", **main_job.BEFORE_THE_READ)["id"]
            main_job.crashes_two_replicas_and_asks_why(tabs.open(f"/runs/{run}", **still))
            test_learn.test_lesson_can_be_completed_left_for_the_workbench_and_resumed(tabs.open)
            assert tabs.take_errors() == []

    # A thread has room for one Playwright, and this one may hold that of tests/browser.
    with ThreadPoolExecutor(1) as thread:
        thread.submit(visit).result()


def test_uploaded_scenario_with_crlf_gives_the_same_log_as_on_linux(server, tmp_path):
    file = {"file": ("read.conf", main_job.READ_CONF.replace("\n", "\r\n"))}
    run = server.ask("POST", "/runs", files=file, data={"tick": 700}).json()["id"]
    rs.run(main_job.READ_CONF).save(tmp_path)
    assert server.ask("GET", f"/runs/{run}/dbg.log").content == (tmp_path / "dbg.log").read_bytes()


def test_a_worker_grades_an_uploaded_log(server):
    [graded] = server.ask("POST", "/grade-log", files={"log": ("read.log", LOG)}).json()["sets"]
    assert graded["official"]["total"] == 40


def test_idle_connections_beyond_the_limit_are_closed_to_serve_a_request(server):
    """Else it would be answered only when they time out, and so all of them would be closed."""
    address = "127.0.0.1", int(server.url.rpartition(":")[2])
    with ExitStack() as stack:
        silent = [stack.enter_context(socket.create_connection(address)) for _ in range(300)]
        assert server.get("/health")["status"] == "ok"
        closed = select.select(silent, [], [], 0)[0]
    assert 100 <= len(closed) <= 110


def test_a_search_of_the_server_finds_the_bug_of_a_python_node(wine, folder):
    with serving(wine, folder) as server:  # of its own: the page has other words if there are nodes
        finding = server.search_until(lambda hunt: hunt["findings"], scenario="mine")["findings"][0]
        assert finding["broken"]["property"] == "consistency"
        end = int(re.search(r"TICKS: (\d+)", finding["conf"])[1])
        run = server.post("/runs", text=finding["conf"], tick=end)["id"]
        assert server.get(f"/runs/{run}/grade")["verdict"]["outcome"] == "failed"


def test_workers_end_with_a_killed_server_and_a_restarted_server_ends_at_ctrl_c(wine, folder):
    with serving(wine, folder) as killed:
        run = killed.post("/runs", scenario="read", tick=150, paused=True)["id"]
        killed.post(f"/runs/{run}/actions", line="FAIL 3")
        before = killed.get(f"/runs/{run}/snapshot")
        killed.keep_busy()
        killed.program.kill("--port")
        assert killed.program.has_ended(SECONDS_TO_END)

    with serving(wine, folder) as server:
        assert server.get(f"/runs/{run}/snapshot") == before
        server.keep_busy()
        process = server.program.process
        os.killpg(process.pid, signal.SIGINT)  # which Wine hands on as the event of Ctrl-C
        assert server.program.has_ended(SECONDS_TO_END)
        assert (process.stdout.read(), process.wait()) == ("Stopped.\n", 0)


# --- The command line and the library -------------------------------------------------------------


def files_in(folder):
    files = filter(Path.is_file, folder.rglob("*"))
    return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}


def test_run_writes_the_same_bytes_and_ids_as_on_linux(wine, folder):
    command = "run", "read", "mine.py", "--jobs", "1", "--out"
    output = wine.run(wine.ringscope, *command, "windows", cwd=folder)
    ids = re.findall(r"run (\w{16})", on_linux(*command, "linux", cwd=folder))
    assert len(ids) == 2
    assert re.findall(r"run (\w{16})", output) == ids
    assert "read/dbg.log" in files_in(folder / "linux")
    assert files_in(folder / "windows") == files_in(folder / "linux")


def test_grade_gives_full_marks(wine):
    assert "Passed (90 + 90 of" in wine.run(wine.ringscope, "grade", "--jobs", "1")


def test_sweep_on_two_workers_writes_the_same_table_as_on_linux(wine, folder):
    command = "sweep", "singlefailure", "--measure", "detection", "--seeds", "1-4", "--jobs", "2"
    wine.run(wine.ringscope, *command, "--out", "windows.csv", cwd=folder)
    assert (folder / "windows.csv").read_bytes() == on_linux(*command).encode()


def test_search_on_two_workers_gives_the_same_finding_as_on_linux(wine, folder):
    command = "hunt", "mine.py", "--jobs", "2", "--out"
    wine.run(wine.ringscope, *command, "windows", cwd=folder, code=1)
    on_linux(*command, "linux", cwd=folder, code=1)
    assert len(files_in(folder / "linux")) == 1
    assert files_in(folder / "windows") == files_in(folder / "linux")


NOTEBOOK = """
import json, sys, urllib.request
import ringscope as rs

run = rs.run("read")
dashboard = rs.serve("read")
page = urllib.request.urlopen(dashboard.url).read().decode()
print(json.dumps([run.id, run._repr_html_()[:7], "<script" in page]))
"""


def test_library_runs_and_its_dashboard_ends_with_the_script(wine, folder):
    (folder / "notebook.py").write_text(NOTEBOOK)
    with wine.started(wine.python, "notebook.py", cwd=folder) as notebook:
        output, errors = notebook.process.communicate("", PATIENCE)
        assert notebook.process.returncode == 0, errors
        assert json.loads(output) == [rs.run("read").id, "<iframe", True]
        assert notebook.has_ended(SECONDS_TO_END)


def test_system_tests_pass_on_windows(wine, folder):
    scratch = f"--basetemp={windows_path(folder / 'tests')}"
    pytest_ = "-B", "-m", "pytest", "-p", "no:cacheprovider", scratch
    wine.run(wine.python, *pytest_, "tests/support/system", cwd=ROOT)
