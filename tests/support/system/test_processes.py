"""A child process is connected to its parent, knows it, and notices its end."""

import os
import subprocess
import sys
import threading
from _thread import interrupt_main
from concurrent.futures import Future

import pytest

from ringscope.support.system import signals
from ringscope.support.system.processes import describe_exit, start, start_connected
from ringscope.support.system.signals import result_of

ECHO = """
import os, sys
from ringscope.support.system.processes import parent
parent().connection.sendall(repr((parent().process, os.getpid(), sys.prefix)).encode())
parent().connection.recv(1)
"""
ORPHAN = """
from ringscope.support.system.processes import parent, wait_for_parent
parent()
print("waiting", flush=True)
wait_for_parent()
print("alone")
"""
PARENT = f"""
import sys
from ringscope.support.system.processes import start_connected
child, connection = start_connected([sys.executable, "-c", {ORPHAN!r}], stdout=1, stderr=1)
child.wait()
"""


def test_child_is_the_python_process_and_not_a_launcher():
    child, connection = start_connected([sys.executable, "-c", ECHO])
    with child, connection:
        assert connection.recv(1000).decode() == repr((os.getpid(), child.pid, sys.prefix))
    assert child.returncode == 0, "it has noticed that the socket was closed"


def test_a_child_notices_that_its_parent_was_killed():
    with start([sys.executable, "-c", PARENT], stdout=subprocess.PIPE) as parent:
        assert parent.stdout.readline().strip() == b"waiting"
        parent.kill()
        assert parent.stdout.read().strip() == b"alone"


def test_ctrl_c_ends_the_wait_for_a_result(monkeypatch):
    """Like Ctrl-C on Windows, `interrupt_main` wakes nobody who waits for a lock."""
    monkeypatch.setattr(signals, "IS_WINDOWS", True)

    def wait():
        threading.Timer(0.05, interrupt_main).start()
        result_of(Future())

    with pytest.raises(KeyboardInterrupt):
        wait()


def test_timeout_raised_by_a_task_is_propagated(monkeypatch):
    monkeypatch.setattr(signals, "IS_WINDOWS", True)
    failed = Future()
    failed.set_exception(TimeoutError("of the work"))
    with pytest.raises(TimeoutError, match="of the work"):
        result_of(failed)


def test_exit_code_and_windows_crash_status_are_described():
    assert describe_exit(3) == "ended with exit code 3"
    assert describe_exit(3221225477) == "crashed with status 0xC0000005"
