"""Benchmarks of live runs: building frames, serving viewers, seeking, and drawing in a browser.

All except `frames` start a real server on a free port, in its own process and folder.
"""

import json
import os
import random
import re
import select
import shutil
import signal
import socket
import subprocess
import urllib.request
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from ringscope.analysis.runs.saved_page import STATIC_DIR
from ringscope.benchmarks.measure import Bench, frozen_gc, in_turns
from ringscope.benchmarks.whole_runs import SEED, create
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.server.runs.frames import FrameBuilder
from ringscope.simulation.cluster import Cluster
from ringscope.support.parallel.start import python_command

#: The timeout for a response from the server, in seconds.
_TIMEOUT_SECONDS = 60


class CannotMeasureError(Exception):
    """A benchmark cannot run, for example because there is no browser. The message says why."""


def frames(bench: Bench) -> None:
    """Measure how many dashboard frames the server can build and encode per second.

    This includes adding each tick's events to the history, but not simulating the tick.
    """
    ticks = 50  # Ticks per sample. The first sample is a warm-up.
    for peers in bench.scale.drawn:
        scenario = create(peers, f"STARTS_PER_TICK: {peers}\n")
        cluster = Cluster(scenario, seed=SEED, trace=False)
        history = HistoryBuilder(scenario.placement)
        frame_builder = FrameBuilder("bench", cluster, history)
        encode = msgspec.json.Encoder().encode
        rates = []
        size = 0
        with frozen_gc():
            for sample in range(bench.scale.repeats + 1):
                seconds = 0.0
                for tick in range(ticks):
                    events = cluster.step()
                    began = bench.clock()
                    for event in events:
                        history.on_event(event)
                    frame = encode(frame_builder.changes("running", (sample * ticks + tick) / 25))
                    seconds += bench.clock() - began
                    size = max(size, len(frame)) if sample else 0
                rates.append(ticks / seconds)
        note = f"the largest frame has {size / 1e3:.1f} KB of JSON"
        bench.add(f"frames.{peers}", "frame/s", rates[1:], note)


# --- A server -------------------------------------------------------------------------------------


@contextmanager
def serving(instance: Path, *options: str, of: Path | None = None) -> Iterator[str]:
    """Run a server on a free port during the `with` block, and yield its URL.

    `instance` is the server's data folder, and `options` go to `ringscope serve`. `of` is the path
    of another installation's `ringscope` command, to run instead of this one.
    """
    with started(instance, *options, of=of) as (address, _):
        yield address


@contextmanager
def started(instance: Path, *options: str, of: Path | None = None) -> Iterator[tuple[str, int]]:
    """Run a server during the `with` block, and yield its URL and process id.

    `instance` is its data folder, and `options` go to `ringscope serve`. `of` is the `ringscope`
    command of another installation to use. Raises `CannotMeasureError` if the start fails.
    """
    command = [str(of)] if of else python_command("ringscope.cli")
    process = subprocess.Popen(
        [*command, "serve", "--port", "0", "--instance", str(instance), *options],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        env={**os.environ, "PYTHONUNBUFFERED": "1"},
    )
    assert process.stdout is not None
    output = ""
    try:
        while (found := re.search(r"http://127\.0\.0\.1:\d+", output)) is None:
            if not (line := process.stdout.readline()):
                raise CannotMeasureError(f"the server did not start: {output}")
            output += line
        yield found.group(), process.pid
    finally:
        process.send_signal(signal.SIGINT)
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
        process.stdout.close()


def _servers(bench: Bench, name: str) -> Iterator[AbstractContextManager[str]]:
    """Yield a context manager that runs a server, for each Ringscope installation to measure.

    This installation comes first, then `bench.other` if it is set. `name` names the data folders.
    """
    yield serving(bench.folder(name))
    if bench.other:
        yield serving(bench.folder(f"{name}-other"), of=bench.other)


def ask(
    address: str, body: dict[str, Any] | None = None, headers: dict[str, str] | None = None
) -> bytes:
    """Send a GET request to `address`, or POST `body` as JSON, and return the response body."""
    data = None if body is None else json.dumps(body).encode()
    headers = {"Content-Type": "application/json", **(headers or {})}
    request = urllib.request.Request(address, data, headers)
    with urllib.request.urlopen(request, timeout=_TIMEOUT_SECONDS) as answer:
        return bytes(answer.read())


def start_run(address: str, peers: int, ticks: int, **options: Any) -> str:
    """Start the course's READ test on the server at `address`, and return the id of the run.

    `options`, such as `paused=True`, are added to the body of the request.
    """
    text = f"MAX_NNB: {peers}\nTICKS: {ticks}\nCRUD_TEST: READ\nSTARTS_PER_TICK: {peers}\n"
    answer = ask(f"{address}/api/runs", {"text": text, "name": "bench", **options})
    return str(json.loads(answer)["id"])


def rewind(bench: Bench) -> None:
    """Measure how long the server takes to return the state at a random tick of a finished run.

    The random ticks come from a fixed seed. This also measures the size of the HTML export of the
    run with the fewest peers.
    """
    ticks = bench.scale.ticks
    with ExitStack() as servers:
        addresses = [servers.enter_context(server) for server in _servers(bench, "rewind")]
        for peers in bench.scale.drawn:
            runs = [
                f"{address}/api/runs/{start_run(address, peers, ticks, tick=ticks, paused=True)}"
                for address in addresses
            ]
            waited = in_turns([_seek_timer(bench, run) for run in runs], 30)
            note = (
                f"time to get the state at a random tick of a run with {ticks} ticks and {peers} "
                "peers"
            )
            bench.add_sides(f"rewind.{peers}", "ms", waited, note)
            if peers == min(bench.scale.drawn):
                size = len(ask(f"{runs[0]}/run.html")) / 1000
                note = f"{peers} peers and {ticks} ticks as one HTML file"
                bench.add(f"rewind.{peers}.saved", "kB", [size], note)


def _seek_timer(bench: Bench, run: str) -> Callable[[], float]:
    """Return a function that times a request for the state at a random tick, in milliseconds.

    `run` is the URL of the run.
    """
    ticks = bench.scale.ticks
    order = random.Random(7)
    ask(f"{run}/snapshot?tick={ticks - 1}")  # The first request may have to start a process.
    return lambda: 1000 * bench.time(partial(ask, f"{run}/snapshot?tick={order.randrange(ticks)}"))


# --- Viewers --------------------------------------------------------------------------------------

TICKS_PER_SECOND = 20
_WARM_UP_TICKS = 20


class Viewer:
    """A minimal Socket.IO client, so that benchmarks measure the server and not the client."""

    def __init__(self, address: str, connected: socket.socket | None = None) -> None:
        try:
            from websocket import create_connection
        except ImportError:
            raise CannotMeasureError(
                "the Socket.IO client is not installed; it is one of the test dependencies"
            ) from None
        url = address.replace("http", "ws", 1) + "/socket.io/?EIO=4&transport=websocket"
        # The library's UTF-8 validation is written in Python, and would take most of the time.
        self.socket = create_connection(
            url, timeout=_TIMEOUT_SECONDS, skip_utf8_validation=True, socket=connected
        )
        self.receive("0")
        self.socket.send("40")
        self.receive("40")

    def send(self, name: str, **payload: Any) -> None:
        """Send an event and request an acknowledgement."""
        self.socket.send("420" + json.dumps([name, payload]))

    def receive(self, beginning: str = "") -> str:
        """Return the next message that starts with `beginning`. Earlier messages are discarded."""
        while True:
            text = str(self.socket.recv())
            if text == "2":  # Answer the server's ping.
                self.socket.send("3")
            if text.startswith(beginning):
                return text


class _Snapshot(msgspec.Struct):
    tick: int


class _Frame(msgspec.Struct):
    snapshot: _Snapshot


_decode = msgspec.json.Decoder(tuple[str, _Frame]).decode


def viewers(bench: Bench) -> None:
    """Measure how long many viewers of a live run wait for the dashboard update of each tick.

    The run is paused and advanced one step at a time, so that we know when each tick was requested.
    Each delay includes that request, so it is an upper bound. All viewers share one thread.
    """
    viewer_count = bench.scale.viewers
    seconds = bench.scale.seconds
    with serving(bench.folder("viewers")) as address:
        run = start_run(address, 10, 2000, paused=True)
        driver, *watching = (Viewer(address) for _ in range(viewer_count + 1))
        for viewer in watching:
            viewer.send("watch", run=run)
            viewer.receive("430")
        delays = _measure_delays(bench.clock, driver, watching, run, seconds)
        for viewer in (driver, *watching):
            viewer.socket.close()
    report(
        bench, [delay for tick, seen in delays.items() if tick > _WARM_UP_TICKS for delay in seen]
    )


def _measure_delays(
    clock: Callable[[], float], driver: Viewer, watching: list[Viewer], run: str, seconds: float
) -> dict[int, list[float]]:
    """Advance `run` tick by tick for about `seconds`, and time the updates that the viewers get.

    `driver` requests the ticks at a constant rate. The result maps each tick to the seconds from
    its request until each viewer in `watching` received it.
    """
    by_socket: dict[Any, Viewer] = {viewer.socket.sock: viewer for viewer in (driver, *watching)}
    began: dict[int, float] = {}
    delays: dict[int, list[float]] = defaultdict(list)
    first = clock()
    last = _WARM_UP_TICKS + int(seconds * TICKS_PER_SECOND)
    for tick in range(1, last + 2):
        until = first + tick / TICKS_PER_SECOND if tick <= last else clock() + 1
        while (left := until - clock()) > 0:
            for sock in select.select(by_socket, [], [], left)[0]:
                text = by_socket[sock].receive()
                if text.startswith('42["frame"'):
                    shown = _decode(text.removeprefix("42"))[1].snapshot.tick
                    if shown in began:
                        delays[shown].append(clock() - began[shown])
        if tick <= last:
            began[tick] = clock()
            driver.send("control", run=run, command="step", value=1)
    return delays


def report(bench: Bench, delays: list[float]) -> None:
    """Record in `bench` the median and 95th percentile of `delays`, and the viewers' frame rate.

    `delays` has the seconds that a viewer waited, for each frame that a viewer received.
    """
    if not delays:
        bench.miss("viewers", "no frame arrived")
        return
    viewer_count = bench.scale.viewers
    waited = sorted(1000 * delay for delay in delays)
    note = (
        f"time from requesting a tick to receiving its frame, {viewer_count} viewers, "
        f"{TICKS_PER_SECOND} ticks/s"
    )
    for name, share in ("p50", 0.5), ("p95", 0.95):
        bench.add(f"viewers.{name}", "ms", [waited[int(share * (len(waited) - 1))]], note)
    rate = len(waited) / viewer_count / bench.scale.seconds
    bench.add("viewers.rate", "frame/s", [rate], f"for each of {viewer_count} viewers")


# --- A browser ------------------------------------------------------------------------------------

#: Chromium flags that disable unneeded features and all requests to other hosts.
FLAGS = (
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-background-networking",
    "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1 , EXCLUDE localhost",
    # The first two features are hidden pages for the address bar. Each new window loads them, which
    # takes nearly as long as our page. The rest repeat Playwright's own list, because Chromium only
    # reads the last --disable-features.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,"
    "AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,MediaRouter,OptimizationHints,PaintHolding,"
    "ThirdPartyStoragePartitioning",
)
_CHROMIUM_NAMES = (
    "chromium-headless-shell",  # It has no browser window, and takes 25% less time.
    "chromium",
    "chromium-browser",
    "google-chrome",
    "google-chrome-stable",
    "chrome",
)
#: On Windows, browsers are not on the PATH. They are in the folders that these variables name.
_WINDOWS_FOLDERS = ("PROGRAMFILES", "PROGRAMFILES(X86)", "LOCALAPPDATA")
_WINDOWS_BROWSERS = (
    "Google/Chrome/Application/chrome.exe",
    "Microsoft/Edge/Application/msedge.exe",
)


def find_chromium() -> str | None:
    """Return the path of a Chromium browser, or None if there is none.

    If `RINGSCOPE_CHROMIUM` is set, only that browser is considered. Otherwise a system browser is
    preferred to Playwright's. Raises `CannotMeasureError` if Playwright is not installed.
    """
    try:
        from playwright.sync_api import sync_playwright
    except ImportError:
        raise CannotMeasureError(
            "Playwright is not installed; it is one of the test dependencies"
        ) from None
    if chosen := os.environ.get("RINGSCOPE_CHROMIUM"):
        return shutil.which(chosen)
    folders = [os.environ[name] for name in _WINDOWS_FOLDERS if name in os.environ]
    windows_paths = [str(Path(folder, file)) for file in _WINDOWS_BROWSERS for folder in folders]
    for candidate in (*_CHROMIUM_NAMES, *windows_paths):
        if found := shutil.which(candidate):
            return found
    with sync_playwright() as playwright:
        bundled: str = playwright.chromium.executable_path
    return bundled if Path(bundled).is_file() else None


@contextmanager
def browsing(*flags: str) -> Iterator[Any]:
    """Launch Chromium with the extra `flags`, and yield it as a Playwright `Browser`.

    Raises `CannotMeasureError` if Chromium or Playwright is missing.
    """
    if (path := find_chromium()) is None:
        raise CannotMeasureError(
            "no Chromium browser was found; set RINGSCOPE_CHROMIUM to its path"
        )
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=path, args=[*FLAGS, *flags])
        try:
            yield browser
        finally:
            browser.close()


#: JavaScript that measures the browser's frames per second, and the distinct ticks shown per
#: second.
_COUNT_FRAMES_JS = """milliseconds => new Promise(done => {
  const began = performance.now(), ticks = new Set();
  let frames = 0;
  const look = () => {
    frames += 1;
    ticks.add(document.querySelector('[data-tick]')?.dataset.tick);
    const passed = performance.now() - began;
    if (passed < milliseconds) requestAnimationFrame(look);
    else done([frames / passed * 1000, ticks.size / passed * 1000]);
  };
  requestAnimationFrame(look);
})"""


def frame_rates(window: Any, seconds: float) -> list[float]:
    """Watch the Playwright page `window` for `seconds`, and return two rates per second.

    They are the frames that the browser drew, and the different ticks that the page showed.
    """
    return list(window.evaluate(_COUNT_FRAMES_JS, 1000 * seconds))


def check_built() -> None:
    """Raise `CannotMeasureError` if the dashboard's frontend has not been built."""
    if not (STATIC_DIR / "index.html").is_file():
        raise CannotMeasureError("the dashboard has not been built; run `make setup` to build it")


def page(bench: Bench) -> None:
    """Measure the frame rate of the ring and matrix views for a large cluster in a real browser."""
    check_built()
    # The speed, in ticks/s, is the server's frame rate.
    peers = bench.scale.page_peers
    speed = 25
    views = {"ring": "r", "matrix": "l"}
    # For each view, the samples of each installation.
    samples: dict[str, list[list[list[float]]]] = {name: [] for name in views}
    # The servers run one after the other, because a run keeps a core busy.
    for server in _servers(bench, "page"):
        with browsing() as browser, server as address:
            run = start_run(address, peers, 5000, speed=speed)
            window = browser.new_page(viewport={"width": 1440, "height": 900})
            window.goto(f"{address}/runs/{run}")
            window.wait_for_selector("[data-tick]")
            for name, key in views.items():
                window.keyboard.press(key)
                window.wait_for_timeout(1_500)
                seconds = bench.scale.seconds / 3
                samples[name].append([frame_rates(window, seconds) for _ in range(3)])
    for name, sides in samples.items():
        drawn, shown = ([[float(rates[n]) for rates in side] for side in sides] for n in (0, 1))
        bench.add_sides(f"page.{name}", "frame/s", drawn, f"drawn by the browser, {peers} peers")
        note = f"different ticks shown, {peers} peers, at {speed} ticks/s"
        bench.add(f"page.{name}.ticks", "tick/s", shown[0], note)
