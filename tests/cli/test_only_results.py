"""A command runs only what was named, and its standard output has only its results."""

import csv
import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
from tests.waiting import PATIENCE

from ringscope.server.jobs import worker_process
from ringscope.server.jobs.gradings import grade_seeds
from ringscope.server.jobs.task_kinds import task_kinds
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError
from ringscope.server.limits import ServerLimits

NODE = """
import pprint, sys
import ringscope as rs
print("NOISE when loaded")

class Noisy(rs.Node):
    def start(self):
        print("NOISE", self.id)
        sys.stdout.write("NOISE\\n")
        pprint.pprint("NOISE")

    def create(self, client, key, value):
        print("NOISE")

SCENARIO = "MAX_NNB: 2\\nTICKS: 40\\nAT 5 CREATE a b"
"""
pytestmark = pytest.mark.slow


def json_lines(text):
    return [*map(json.loads, text.splitlines())]


def table(text):
    rows = [*csv.reader(text.splitlines())]
    return len({*map(len, rows)}) == 1


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """The working folder, with a node, and with files that are named like Python's modules."""
    (tmp_path / "noisy.py").write_text(NODE)
    (tmp_path / "small.conf").write_text("MAX_NNB: 2\nTICKS: 40\nAT 5 CREATE a b\n")
    for name in ("random", "token", "types", "queue", "select", "pickle"):
        (tmp_path / f"{name}.py").write_text("raise SystemExit('a file that nobody named')")
    monkeypatch.chdir(tmp_path)
    return tmp_path


def ringscope(words, **options):
    command = [Path(sys.executable).with_name("ringscope"), *words.split()]
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | options
    return subprocess.run(command, text=True, check=False, timeout=PATIENCE, **options)


@pytest.mark.parametrize(
    ("words", "read"),
    [
        ("grade small.conf --json", json_lines),
        ("run small.conf --properties --json", json.loads),
        ("why small.conf --operation 1 --json", json_lines),
        ("sweep small.conf --measure outcomes --seeds 1-2", table),
        ("export small.conf --format jsonl", json_lines),
        ("export small.conf --format operations-csv", table),
        ("export small.conf --format html", lambda text: text.lower().startswith("<!doctype")),
    ],
)
def test_node_output_goes_to_standard_error(folder, invoke, words, read):
    result = invoke(*words.split(), "--node", "noisy.py")
    assert read(result.stdout), result.stderr
    assert not re.search("(?m)^'?NOISE", result.stdout)
    assert "NOISE" in result.stderr


def test_parallel_runs_keep_stdout_clean_and_import_nothing_from_the_working_folder(folder):
    done = ringscope("run noisy.py --properties --json --seeds 1-40 --jobs 2")
    assert len(json_lines(done.stdout)) == 40, done.stderr[-500:]
    assert "nobody named" not in done.stderr


def test_verify_imports_nothing_from_the_working_folder(folder):
    assert ringscope("verify small.conf").returncode == 0


def grade_in_a_worker():
    worker = Worker(task_kinds(ServerLimits())["gradings"])
    try:
        return worker.run(grade_seeds([("small", "MAX_NNB: 2\nTICKS: 9\n")], 1, 1))
    finally:
        worker.close()


def test_server_worker_imports_nothing_from_the_working_folder(folder):
    assert grade_in_a_worker().seed == 1


def test_a_worker_that_cannot_start_says_why(monkeypatch):
    command = [sys.executable, "-c", "import no_such_module"]
    monkeypatch.setattr(worker_process, "python_command", lambda module: command)
    with pytest.raises(WorkerDiedError, match="No module named 'no_such_module'"):
        grade_in_a_worker()


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs a device that is always full")
@pytest.mark.parametrize(
    "words", ["grade small.conf --json", "sweep small.conf --measure outcomes --seeds 1"]
)
def test_full_disk_prints_one_line_and_exits_with_2(folder, words):
    with Path("/dev/full").open("w") as full:
        done = ringscope(words, stdout=full)
    assert done.returncode == 2
    [sentence] = done.stderr.splitlines()
    assert "free some disk space" in sentence
