"""Workers and the grading of logs keep their limits, on whichever system these tests run."""

import re
import signal
import socket
import sys
from contextlib import closing
from importlib import import_module

import pytest

from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError
from ringscope.server.problems import ProblemError
from ringscope.server.web import app
from ringscope.support import system
from ringscope.support.system import limits
from ringscope.support.system.signals import TimeLimitError, time_limit

TASKS = """
import time
from collections.abc import Iterator
from ringscope.server.jobs.task import TaskContext, task

@task()
def compute(context: TaskContext, seconds: float, megabytes: int) -> Iterator[str]:
    kept = [b"x" * 1_000_000 for _ in range(megabytes)]
    end = time.process_time() + seconds
    while time.process_time() < end:
        pass
    print("no code page has \\u2192 and \\u65e5")
    yield f"kept {len(kept)} MB"
"""
#: Processor seconds that leave a worker time to start, on a slow machine too.
ENOUGH = 300


@pytest.fixture
def compute(tmp_path, monkeypatch):
    """Lets a real worker with some limits use processor time and memory."""
    (tmp_path / "greedy_tasks.py").write_text(TASKS)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setenv("OPENBLAS_NUM_THREADS", "1")

    def run(used, megabytes, **allowed):
        with closing(Worker(TaskKind("computed it", 1, "", **allowed))) as worker:
            return worker.run(import_module("greedy_tasks").compute(used, megabytes))

    yield run
    sys.modules.pop("greedy_tasks", None)


@pytest.mark.slow
def test_a_worker_within_its_limits_answers(compute):
    assert compute(0.3, 100, seconds=ENOUGH, memory=1_000_000_000) == "kept 100 MB"


@pytest.mark.slow
def test_a_worker_ends_when_its_processor_time_is_used_up(compute):
    with pytest.raises(WorkerDiedError, match="took more than 2 seconds of processor time"):
        compute(ENOUGH, 0, seconds=2)


@pytest.mark.slow
@pytest.mark.skipif(system.IS_MAC, reason="macOS does not limit memory")
def test_worker_cannot_exceed_its_memory_limit(compute):
    with pytest.raises(ProblemError, match=r"more memory than the server allows|more than 1 GB"):
        compute(ENOUGH, 1500, memory=1_000_000_000)


def test_a_time_limit_interrupts_an_endless_regular_expression():
    handlers = [*map(signal.getsignal, signal.valid_signals())]
    with pytest.raises(TimeLimitError), time_limit(0.1):
        re.match("(a*)*(a*)*b", "a" * 60)
    assert [*map(signal.getsignal, signal.valid_signals())] == handlers


def test_time_limit_does_not_count_waiting():
    with time_limit(0.2), closing(socket.create_server(("127.0.0.1", 0))) as silent:
        silent.settimeout(0.4)
        with pytest.raises(TimeoutError):
            silent.accept()


@pytest.mark.parametrize("others", [{"host": "192.0.2.1"}, {"public_url": "https://a.example"}])
def test_a_server_without_hard_limits_is_for_this_machine_only(others, monkeypatch, capsys):
    monkeypatch.setattr(app, "lacks_hard_limits", lambda: True)
    with pytest.raises(SystemExit, match="2"):
        app.serve(token="secret", **others)
    assert "must not be open to other machines" in capsys.readouterr().err


def test_the_memory_of_the_machine_is_known():
    assert 1e8 < limits.physical_memory() < 1e14


@pytest.mark.posix("a limit on open files")
@pytest.mark.parametrize(("hard_limit", "allowed"), [(4096, 10), (16, 8)])
def test_raising_the_file_limit_allows_no_more_connections_than_wanted(
    hard_limit, allowed, monkeypatch
):
    monkeypatch.setattr("resource.getrlimit", lambda _: (16, hard_limit))
    monkeypatch.setattr("resource.setrlimit", lambda *_: None)
    assert limits.allowed_connections(10, other_files=200) == allowed
