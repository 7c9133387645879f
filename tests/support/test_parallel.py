"""One map and one pool of spawned processes, which never outlive their use."""

import os
import re
import signal
import subprocess
import sys
from concurrent.futures import BrokenExecutor, Executor, Future
from itertools import count, islice
from multiprocessing import get_context
from pathlib import Path

import pytest
from tests.waiting import PATIENCE

import ringscope
from ringscope.support.parallel import pool as pools
from ringscope.support.parallel.map import map_parallel
from ringscope.support.parallel.pool import ProcessPool, reused_pool


class Immediate(Executor):
    tasks = 0

    def submit(self, work, *arguments):
        self.tasks += 1
        future = Future()
        future.set_result(work(*arguments))
        return future


@pytest.mark.parametrize("max_ahead", [None, 1, 8])
@pytest.mark.parametrize("batch", [1, 3, 99])
def test_parallel_map_keeps_the_order(batch, max_ahead):
    assert [*map_parallel(str, range(20), Immediate(), batch, max_ahead)] == [*map(str, range(20))]


def test_parallel_map_stays_a_bounded_number_of_batches_ahead():
    results = map_parallel(str, count(), executor := Immediate(), max_ahead=8)
    assert (next(results), executor.tasks) == ("0", 2)
    assert ([*islice(results, 50)][-1], executor.tasks) == ("50", 50 + 8)


@pytest.mark.slow
def test_pool_terminates_only_its_own_processes() -> None:
    """A Dask cluster would start its workers anew, and wait for them when it is closed."""
    context = get_context("spawn")
    done = context.Event()
    other = context.Process(target=done.wait)
    other.start()
    with ProcessPool(1) as executor:
        assert executor.submit(abs, -1).result() == 1
    done.set()
    other.join()
    assert other.exitcode == 0


@pytest.mark.slow
def test_pool_is_reused_until_idle_or_broken():
    def process():
        with reused_pool() as pool:
            return pool.submit(os.getpid).result()

    first = process()
    assert process() == first
    [(pool, _)] = pools._idle.values()
    [worker] = pool._workers
    worker.kill()
    worker.wait()
    assert process() != first
    [(pool, timer)] = pools._idle.values()
    timer.function(*timer.args)
    assert not pool.is_intact


#: As people write it: without `if __name__ == "__main__"`.
SCRIPT = """
import sys, ringscope as rs
print("once", flush=True)

class Mistake(Exception): pass
class Number(int): pass
class own(rs.Measure):
    def on_event(self, event): pass
    def result(self): return {"own": RESULT()}

def sweep(seeds):
    return rs.sweep("MAX_NNB: 2\\nTICKS: 5", own, seeds=range(seeds))
"""


def start(tmp_path, lines):
    (tmp_path / "script.py").write_text(SCRIPT + lines)
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    return subprocess.Popen(
        [sys.executable, "script.py"], cwd=tmp_path, start_new_session=True, **pipes
    )


@pytest.mark.slow
def test_code_results_and_errors_of_a_script_are_pickled_by_value(tmp_path):
    lines = """
def RESULT(): return Number(2)
print(sum(sweep(21)["own"]))
def RESULT(): raise Mistake("mine")
try: sweep(21)
except Mistake as error: print(error)
"""
    assert start(tmp_path, lines).communicate() == ("once\n42\nmine\n", "")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("how", "last"),
    [
        pytest.param(
            "Ctrl-C", "stopped\n", marks=pytest.mark.posix("a signal to a group of processes")
        ),
        ("kill", ""),
    ],
)
def test_a_sweep_that_is_stopped_leaves_no_process(tmp_path, how, last):
    lines = """
import threading
def RESULT():
    print("busy", flush=True)
    threading.Event().wait()
try: sweep(100)
except KeyboardInterrupt: print("stopped")
"""
    script = start(tmp_path, lines)
    assert (script.stdout.readline(), script.stderr.readline()[:4]) == ("once\n", "busy")
    if how == "kill":
        script.kill()
    else:
        os.killpg(script.pid, signal.SIGINT)
    printed, errors = script.communicate(timeout=PATIENCE)  # waits for all that hold the pipes
    assert printed == last
    assert "Traceback" not in errors


#: Ends a pool while tasks and results that are far larger than a pipe are on their way.
LARGE = """
from ringscope.support.parallel.map import map_parallel
from ringscope.support.parallel.pool import ProcessPool
for wanted in (0, 1, 5):
    with ProcessPool(2) as pool:
        futures = [pool.submit(bytes, bytes(3_000_000)) for _ in range(40)]
        assert all(len(one.result()) == 3_000_000 for one in futures[:wanted])
    assert all(one.done() for one in futures)
print("ended")
"""


@pytest.mark.slow
def test_a_pool_ends_at_once_whatever_the_size_of_its_tasks(tmp_path):
    assert start(tmp_path, LARGE).communicate(timeout=PATIENCE) == ("once\nended\n", "")


@pytest.mark.slow
@pytest.mark.posix("a signal that kills")
def test_dead_worker_fails_the_tasks_with_its_cause_of_death():
    with ProcessPool(1) as pool:
        futures = [pool.submit(signal.raise_signal, signal.SIGKILL), pool.submit(int)]
        for future in futures:
            with pytest.raises(BrokenExecutor, match="signal 9"):
                future.result()


#: Kills a worker in the middle of a result, as the system does when memory runs out.
KILLED_WHILE_SENDING = """
import os, signal
from ringscope.support.parallel.pool import ProcessPool

def work():
    def die_after_first_write(frame, event, function):
        if event == "c_return" and function.__name__ == "write":
            if frame.f_code.co_name == "send":
                frame.f_locals["pipe"].flush()
                os.kill(os.getpid(), signal.SIGKILL)
    sys.setprofile(die_after_first_write)

with ProcessPool(2) as pool:
    print(type(pool.submit(work).exception()).__name__)
"""


@pytest.mark.slow
@pytest.mark.posix("a signal that kills")
def test_worker_that_dies_while_it_sends_a_result_does_not_hang_the_pool(tmp_path):
    script = start(tmp_path, KILLED_WHILE_SENDING)
    assert script.communicate(timeout=PATIENCE) == ("once\nBrokenExecutor\n", "")


@pytest.mark.slow
def test_every_python_is_started_without_the_working_folder_on_its_path():
    starts = r'sys\.executable, "-[mc]"|(import|from) multiprocessing|ProcessPoolExecutor'
    sources = Path(ringscope.__file__).parent.rglob("*.py")
    assert [path.name for path in sources if re.search(starts, path.read_text("utf-8"))] == []


SCRIPT_WITH_OWN_CODE = """
import functools
from concurrent.futures import ProcessPoolExecutor
from ringscope.support.parallel.map import map_parallel

class Number(int): ...
class TooLarge(Exception): ...

@functools.cache
def factorial(n):
    if n > 4:
        raise TooLarge(n)
    return Number(n * factorial(n - 1) if n else 1)

with ProcessPoolExecutor(1) as executor:
    try:
        for found in map_parallel(factorial, map(Number, [3, 4, 5]), executor):
            print(found, type(found) is Number)
    except TooLarge as error:
        print(error)
"""


@pytest.mark.slow
def test_standard_process_pool_gets_and_returns_the_code_of_a_script():
    printed = subprocess.check_output([sys.executable, "-c", SCRIPT_WITH_OWN_CODE], text=True)
    assert printed.splitlines() == ["6 True", "24 True", "5"]
