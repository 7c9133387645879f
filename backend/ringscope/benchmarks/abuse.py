"""Measure response times and data loss for ordinary users while other clients flood the server.

Each user starts a run, watches it and sends actions. Meanwhile, another process floods the server
over Socket.IO and HTTP, sends scenarios that are slow to parse, and holds idle connections. The
flood comes from other loopback addresses. For part of the time, the disk is also full.
"""

import json
import random
import resource
import select
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection
from threading import Thread
from typing import IO, Any
from urllib.error import HTTPError
from urllib.parse import urlsplit

from ringscope.benchmarks.browser import Viewer, ask, start_run, started
from ringscope.benchmarks.measure import Bench
from ringscope.support.parallel.start import package_folders

_FLOOD_ADDRESS = "127.0.0.2"
_SECOND_FLOOD_ADDRESS = "127.0.0.3"
#: The number of threads for each of the two kinds of HTTP flood.
_FLOOD_THREADS = 20
#: The average time between two clicks of a user, in seconds.
PAUSE = 1.0
_DISK_FULL_STATUS = 507


# --- ordinary users -------------------------------------------------------------------------------


@dataclass
class User:
    """A simulated user who starts a run, watches it and sends actions.

    Attributes:
        number: Identifies the user, and seeds the user's random choices.
        waited: The response time of each request, in seconds.
        saved: The action lines that the server has confirmed.
        refused: The number of requests that the server refused because its disk was full.
    """

    address: str
    number: int
    waited: list[float] = field(default_factory=list)
    run: str = ""
    saved: list[str] = field(default_factory=list)
    refused: int = 0

    def work(self, clicks: int, pause: float = PAUSE) -> "User":
        """Start a run, send `clicks` actions about `pause` seconds apart, and return `self`."""
        rng = random.Random(self.number)
        time.sleep(rng.uniform(0, 2 * pause))  # Users do not all start at once.
        while not self.run:
            with self._refusable():
                self.run = self._timed(start_run, self.address, 10, 10_000, seed=self.number)
        viewer = Viewer(self.address)
        self._timed(_send_and_wait, viewer, "watch", run=self.run)
        for _ in range(clicks):
            _drain_messages(viewer, rng.uniform(0, 2 * pause))
            line = f"CREATE mine{len(self.saved) + self.refused} {self.number}"
            info = self._timed(_send_and_wait, viewer, "act", run=self.run, line=line)
            if info.get("status") == _DISK_FULL_STATUS:
                self.refused += 1
            else:
                self.saved.append(info["actions"][-1])
            self._timed(_send_and_wait, viewer, "seek", run=self.run, tick=1)
            self._timed(ask, f"{self.address}/api/runs/{self.run}")
        viewer.socket.close()
        return self

    def _timed[T](self, work: Callable[..., T], *args: Any, **kwargs: Any) -> T:
        began = time.perf_counter()
        try:
            return work(*args, **kwargs)
        finally:
            self.waited.append(time.perf_counter() - began)

    @contextmanager
    def _refusable(self) -> Iterator[None]:
        try:
            yield
        except HTTPError as error:
            if error.code != _DISK_FULL_STATUS:
                raise
            self.refused += 1
            time.sleep(PAUSE / 4)


def _send_and_wait(viewer: Viewer, event: str, **payload: Any) -> dict[str, Any]:
    viewer.send(event, **payload)
    answer: dict[str, Any] = json.loads(viewer.receive("430")[3:])[0]
    return answer


def _drain_messages(viewer: Viewer, seconds: float) -> None:
    until = time.perf_counter() + seconds
    while (left := until - time.perf_counter()) > 0:
        if select.select([viewer.socket], [], [], left)[0]:
            viewer.receive()


# --- misuse ---------------------------------------------------------------------------------------


@contextmanager
def misused(address: str, idle: int, hasty: int = _FLOOD_THREADS) -> Iterator[IO[bytes]]:
    """Flood the server at `address` from a child process while the `with` block runs.

    Args:
        idle: The number of idle connections to hold open.
        hasty: The number of threads for each of the two kinds of HTTP flood.

    Yields:
        The child's output, which has a line for each time that its Socket.IO client was
        disconnected.
    """
    program = (
        f"import sys; sys.path += {package_folders()!r}; from ringscope.benchmarks import abuse; "
        f"abuse.misuse({address!r}, {idle}, {hasty})"
    )
    process = subprocess.Popen([sys.executable, "-P", "-c", program], stdout=subprocess.PIPE)
    assert process.stdout is not None
    try:
        process.stdout.readline()
        yield process.stdout
    finally:
        process.kill()
        process.wait()
        process.stdout.close()


def misuse(address: str, idle: int, hasty: int) -> None:
    """Flood the server at `address` with requests until this process is killed.

    `idle` is the number of unused connections to hold open, and must be at least 1. `hasty` is the
    number of threads for each kind of HTTP flood. A line is printed once the flood has started.
    """
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    port = urlsplit(address).port or 80
    held = [_connect(port) for _ in range(idle)]
    for flood in (_flood_socket, *[_flood_requests, _flood_texts] * hasty):
        Thread(target=flood, args=(address, port), daemon=True).start()
    print("begun", flush=True)
    while held:
        time.sleep(1)


def _connect(port: int) -> socket.socket:
    return socket.create_connection(("127.0.0.1", port), 60, (_FLOOD_ADDRESS, 0))


def _flood_socket(address: str, port: int) -> None:
    """Send Socket.IO commands forever, without waiting for replies."""
    while True:
        with suppress(Exception):
            viewer = Viewer(address, _connect(port))
            try:
                while True:
                    viewer.send("act", run="unknown", line="FAIL 1")
            finally:
                print("disconnected", flush=True)


def _flood_requests(_: str, port: int) -> None:
    while True:
        with suppress(Exception):
            connection = HTTPConnection("127.0.0.1", port, source_address=(_FLOOD_ADDRESS, 0))
            while True:
                connection.request("GET", "/api/scenarios")
                connection.getresponse().read()


def _flood_texts(_: str, port: int) -> None:
    """Send long scenarios for the server to validate, forever."""
    lines = "".join(f"AT {tick} DROP 0.1 FROM 1-24 TO 25-48\n" for tick in range(1, 1990))
    while True:
        with suppress(Exception):
            connection = HTTPConnection(
                "127.0.0.1", port, source_address=(_SECOND_FLOOD_ADDRESS, 0)
            )
            while True:
                text = f"MAX_NNB: 5000\nTICKS: 2000\nSEED: {random.randrange(10**9)}\n{lines}"
                body = json.dumps({"text": text})
                kind = {"Content-Type": "application/json"}
                connection.request("POST", "/api/scenarios/check", body, kind)
                connection.getresponse().read()


@contextmanager
def full_disk(process: int) -> Iterator[None]:
    """Simulate a full disk for the process with this id, by setting its file size limit to 0."""
    before = resource.prlimit(process, resource.RLIMIT_FSIZE)
    resource.prlimit(process, resource.RLIMIT_FSIZE, (0, before[1]))
    try:
        yield
    finally:
        resource.prlimit(process, resource.RLIMIT_FSIZE, before)


# --- what comes of it -----------------------------------------------------------------------------


def abuse(bench: Bench) -> None:
    """Measure ordinary users' response times and lost actions while the server is being flooded."""
    user_count = bench.scale.users
    seconds = bench.scale.seconds
    with started(bench.folder("abuse")) as (address, process), misused(address, 40 * user_count):
        with ThreadPoolExecutor(user_count) as pool:
            clicks = int(seconds / PAUSE)
            users = [User(address, index) for index in range(user_count)]
            futures = [pool.submit(user.work, clicks) for user in users]
            time.sleep(seconds / 3)
            with full_disk(process):
                time.sleep(seconds / 3)
            for future in futures:
                future.result()
        lost = sum(len(missing(user)) for user in users)
    waited = sorted(1000 * duration for user in users for duration in user.waited)
    note = f"{user_count} users while the server is flooded with requests, {len(waited)} responses"
    for name, share in ("p50", 0.5), ("p95", 0.95), ("longest", 1.0):
        bench.add(f"abuse.{name}", "ms", [waited[int(share * (len(waited) - 1))]], note)
    refused = sum(user.refused for user in users)
    saved = sum(len(user.saved) for user in users)
    note = (
        f"out of {saved} saved clicks; {refused} other clicks were refused while the disk was full"
    )
    bench.add("abuse.lost", "click", [lost], note)


def missing(user: User) -> set[str]:
    """Return the user's actions that the server confirmed, but that are no longer in the run."""
    info = json.loads(ask(f"{user.address}/api/runs/{user.run}"))
    return set(user.saved) - set(info["actions"])
