"""Virtual time for sessions, an application without a network, and a real server."""

import heapq
import itertools
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path
from unittest.mock import patch

import msgspec
import pytest
from flask.testing import FlaskClient
from tests.waiting import PATIENCE

from ringscope.server.jobs.channel import decode_task, encode_task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker
from ringscope.server.limits import ServerLimits
from ringscope.server.runs.session import Session, SessionListener
from ringscope.server.runtime import Runtime
from ringscope.server.services import Services, create_services
from ringscope.server.static_site.browser.workers import InlineWorkerPool
from ringscope.server.storage.stored_run import StoredRun
from ringscope.server.web import factory
from ringscope.server.web.factory import Config
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.snapshot import Snapshot
from ringscope.support.system import IS_WINDOWS

SMALL = "MAX_NNB: 4\nTICKS: 60\n"
#: Ends a process without its having a say.
KILL = signal.SIGTERM if IS_WINDOWS else signal.SIGKILL


class VirtualTime:
    """A clock that only `sleep` advances; reading it takes `cost` seconds.

    `run` runs the background tasks, one after the other. `at` schedules a call during a sleep.
    """

    def __init__(self, cost: float = 0.0) -> None:
        self.seconds = 0.0
        self.cost = cost
        self.sleeps: list[float] = []
        self._scheduled: list[tuple[float, int, Callable[[], object]]] = []
        self._order = itertools.count()
        self.tasks: list[Callable[[], None]] = []
        # Without locks: a scheduled call may wait for another thread that sleeps, too.
        self.runtime = Runtime(self.now, self.sleep, self.tasks.append, *3 * [nullcontext()])

    def now(self) -> float:
        self.seconds += self.cost
        return self.seconds

    def sleep(self, seconds: float) -> None:
        self.sleeps.append(seconds)
        assert len(self.sleeps) < 100_000, "this would never end"
        self.seconds += seconds
        while self._scheduled and self._scheduled[0][0] <= self.seconds:
            heapq.heappop(self._scheduled)[2]()

    def at(self, seconds: float, call: Callable[[], object]) -> None:
        heapq.heappush(self._scheduled, (seconds, next(self._order), call))

    def run(self) -> None:
        while self.tasks:
            self.tasks.pop(0)()


class RecordingListener:
    """Records the calls of sessions."""

    def __init__(self) -> None:
        self.states: list[str] = []
        self.lines: list[tuple[int, str]] = []
        self.progress: list[int] = []

    def on_progress(self, session: Session) -> None:
        self.progress.append(session.tick)

    def on_change(self, session: Session) -> None:
        self.states.append(session.state)

    def on_actions(self, session: Session, number: int, actions) -> None:
        self.lines += enumerate(map(str, actions), start=number)

    def on_undo(self, session: Session, number: int) -> None:
        assert self.lines.pop()[0] == number


def stored(scenario: str = SMALL, **fields: object) -> StoredRun:
    inputs = RunInputs(
        str(fields.pop("name", "small")),
        scenario,
        fields.pop("seed", 1),  # type: ignore[arg-type]
        tuple(fields.pop("actions", ())),  # type: ignore[arg-type]
    )
    values: dict[str, object] = {
        "id": "run",
        "inputs": inputs,
        "tick": 0,
        "state": "paused",
        "speed": 20.0,
        "created": "2024-01-01T00:00:00+00:00",
    }
    return StoredRun(**(values | fields))  # type: ignore[arg-type]


def session_of(run: StoredRun, runtime: Runtime, listener: SessionListener) -> Session:
    """The session of a stored run, at its first tick."""
    return Session(run, WorkerPool(ServerLimits(), runtime), runtime, listener)


def seen(session: Session, tick: int | None = None) -> Snapshot:
    """The state of a run, as the page reads it."""
    return msgspec.json.decode(session.snapshot(tick), type=Snapshot)


@contextmanager
def full_disk() -> Iterator[None]:
    """A context in which no file of this process can grow."""
    import resource  # Windows has none

    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)


def kill(process: int) -> None:
    """Kill a child process and wait for its end, without telling `subprocess`."""
    os.kill(process, KILL)
    if IS_WINDOWS:
        from ringscope.support.system.win32 import wait_for_process

        wait_for_process(process)
    else:
        os.waitid(os.P_PID, process, os.WEXITED | os.WNOWAIT)


@pytest.fixture
def time() -> VirtualTime:
    return VirtualTime()


@pytest.fixture
def listener() -> RecordingListener:
    return RecordingListener()


class FewProcesses(InlineWorkerPool):
    """Runs tasks in the test's process, as the static site does, since starting one takes seconds.

    Tasks and results are encoded all the same.  A process is left to those that only its end stops,
    and to those that run the code of users.
    """

    def _new_worker(self, kind, topic):
        if any(kind is self._kinds[name] for name in ("hunts", "checks", "programs")):
            return Worker(kind, topic)
        worker = super()._new_worker(kind, topic)
        results = worker.results
        worker.results = lambda task, *more: results(decode_task(encode_task(task)), *more)
        return worker


@pytest.fixture
def all_processes(monkeypatch: pytest.MonkeyPatch) -> None:
    """For tests whose subject is the process of a task."""
    monkeypatch.setattr(FewProcesses, "_new_worker", WorkerPool._new_worker)


@contextmanager
def application(config: Config) -> Iterator[FlaskClient]:
    with patch.object(factory, "create_services", partial(create_services, pool=FewProcesses)):
        app = factory.create_app(config)
    try:
        yield app.test_client()
    finally:
        services: Services = app.extensions["ringscope"]
        services.close()


@pytest.fixture
def client(tmp_path: Path) -> Iterator[FlaskClient]:
    with application(Config(tmp_path, static=tmp_path / "static")) as made:
        yield made


@pytest.fixture(scope="module")
def shared_client(tmp_path_factory: pytest.TempPathFactory) -> Iterator[FlaskClient]:
    """For tests that change nothing but add runs and gradings."""
    with application(Config(tmp_path_factory.mktemp("looked-at"))) as made:
        yield made


class Server:
    """``ringscope serve`` as a process of its own, on a port that was free."""

    def __init__(self, instance: Path, *options: str, python: str = sys.executable) -> None:
        self.instance = instance
        command = [python, "-m", "ringscope.cli", "serve", "--port", "0"]
        self.log = instance.parent / f"{instance.name}.stderr"
        with self.log.open("wb") as stderr:
            self.process = subprocess.Popen(
                [*command, "--instance", str(instance), *options],
                stdout=subprocess.PIPE,
                stderr=stderr,
                env=os.environ | {"PYTHONUNBUFFERED": "1"},
            )
        assert self.process.stdout is not None
        self.greeting = self.process.stdout.readline().decode()
        found = re.search(r"http://[^/\s]+", self.greeting)
        assert found, f"{self.greeting} {self.log.read_text()}"
        self.url = found[0]

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int:
        if self.process.poll() is None:
            self.process.send_signal(how)
        code = self.process.wait(PATIENCE)
        assert self.process.stdout is not None
        self.process.stdout.close()
        return code


@contextmanager
def serving(instance: Path, *options: str, python: str = sys.executable) -> Iterator[Server]:
    server = Server(instance, *options, python=python)
    try:
        yield server
    finally:
        server.stop(KILL)


@pytest.fixture(scope="session")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    folder = tmp_path_factory.mktemp("server")
    with serving(folder / "instance") as running:
        yield running
    # The terminal names the option for a proxy when a test sends a foreign Host or Origin.
    logged = (folder / "instance.stderr").read_text().splitlines()
    unexpected = [line for line in logged if "--public-url http://evil.example" not in line]
    assert unexpected == [], "no request caused an unexpected error"
