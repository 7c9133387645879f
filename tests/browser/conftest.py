"""Fixtures: a server on a free port, a Chromium, and pages whose errors fail the test."""

import json
from collections import Counter
from collections.abc import Callable, Generator, Iterator
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

import pytest
import requests
from filelock import FileLock
from playwright.sync_api import (
    Browser,
    BrowserContext,
    ConsoleMessage,
    Error,
    Page,
    Request,
    expect,
)
from tests.browser.diagnostics import RECORDER, serving
from tests.browser.workbench import visit
from tests.waiting import PATIENCE

from ringscope.benchmarks.browser import CannotMeasureError, ask, browsing
from ringscope.server.static_site.build import build_site

ROOT = Path(__file__).parents[2]
BUILT = ROOT / "backend/ringscope/server/static/index.html"
SMALL = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 400\nSEED: 7\n"
#: Does not come to its end while it plays, however slow the browser is.
LONG = "MAX_NNB: 10\nTICKS: 10000\nSEED: 7\nAT 60 CREATE coffee black\n"

LAPTOP = {"width": 1440, "height": 900}

#: An engine of the site ends too soon to gain by it when V8 optimizes most of its WebAssembly.
OPTIMIZE_LATE = "--js-flags=--wasm-tiering-budget=200000000"
#: The pages of one context then share a process, and with it the compiled JavaScript.
SHARE_PROCESSES = "--process-per-site"
#: A page can set these options by itself. Any other option needs a new context.
MEDIA_OPTIONS = {"color_scheme", "contrast", "forced_colors", "reduced_motion"}

expect.set_options(timeout=PATIENCE * 1000)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    """Record each test from the start of its fixtures."""
    RECORDER.begin_test()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Save screenshots, the console and the server's log of a failure, and report them."""
    report = yield
    if report.failed:
        report.sections += RECORDER.save_failure(item.nodeid)
    return report


@pytest.fixture(scope="session")
def shared_address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Address of the server that most tests share."""
    if not BUILT.is_file():
        pytest.fail("The page has not been built: run `make setup` first.", pytrace=False)
    with serving(tmp_path_factory.mktemp("server") / "instance") as found:
        yield found


@pytest.fixture(scope="session")
def address(shared_address: str) -> str:
    """Address of the server under test. A module with its own server overrides this fixture."""
    return shared_address


@pytest.fixture(scope="session")
def post(address: str) -> Callable[[str, dict[str, Any]], dict[str, Any]]:
    """Send a REST request to the server."""

    return lambda path, body: dict(json.loads(ask(f"{address}/api{path}", body)))


@pytest.fixture(scope="session")
def run_at(post: Callable[[str, dict[str, Any]], dict[str, Any]]) -> Callable[..., str]:
    """Start a run, compute `tick` ticks, pause it, and return its path."""

    def start(tick: int, text: str = SMALL, name: str = "small") -> str:
        run = post("/runs", {"text": text, "name": name, "paused": True, "speed": 0})
        if tick:
            post(f"/runs/{run['id']}/step", {"ticks": tick})
        return f"/runs/{run['id']}"

    return start


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    try:
        with browsing(OPTIMIZE_LATE, SHARE_PROCESSES) as started:
            RECORDER.watch_browser(started)
            yield started
    except CannotMeasureError as error:
        pytest.fail(str(error), pytrace=False)


@pytest.fixture(scope="session")
def static_site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The static site, in a sub-folder of a host."""
    folder = tmp_path_factory.mktemp("host") / "course"
    # Vite refuses to build while another worker of pytest is building.
    with FileLock(ROOT / "build/locks/site"):
        build_site(folder, demos=["read"])
    return folder


class Tabs:
    """Pages of the server that do not share their storage, and the errors that they have had.

    Args:
        warm_context: A context that outlives these pages. It is used for at most one of them.
    """

    def __init__(
        self,
        browser: Browser,
        address: str,
        timeout: int = PATIENCE,
        warm_context: BrowserContext | None = None,
    ) -> None:
        self._browser, self._address, self._timeout = browser, address, timeout
        self._warm_context = warm_context
        self._to_close: list[Page | BrowserContext] = []
        self._errors: list[str] = []
        self._search_requests: list[Request] = []

    def open(self, path: str = "/", **options: Any) -> Page:
        page = self._new_page(**options)
        page.context.set_default_timeout(self._timeout * 1000)
        page.on("pageerror", lambda error: self._errors.append(str(error)))
        page.on("console", self._note_refusal)
        page.on("request", self._note_search)
        page.goto(self._address + path)
        return page

    def _new_page(self, viewport: Any = LAPTOP, **options: Any) -> Page:
        if self._warm_context and options.keys() <= MEDIA_OPTIONS:
            page, self._warm_context = self._warm_context.new_page(), None
            self._to_close.append(page)
            page.set_viewport_size(viewport)
            page.emulate_media(**options)
            return page
        context = self._browser.new_context(viewport=viewport, **options)
        self._to_close.append(context)
        return context.new_page()

    def _note_refusal(self, message: ConsoleMessage) -> None:
        if message.type == "error" and "Content Security" in message.text:
            self._errors.append(message.text)

    def _note_search(self, request: Request) -> None:
        if (request.method, request.url) == ("POST", f"{self._address}/api/hunts"):
            self._search_requests.append(request)

    def cancel_searches(self) -> None:
        """End the failure searches of the pages, since the shared server runs only one at a time.

        Otherwise the next test would be refused, unless it began half a minute later.
        """
        while self._search_requests:
            with suppress(Error):  # The test may have closed the page.
                response = self._search_requests.pop().response()
                if response and response.ok:
                    requests.delete(self._address + response.headers["location"], timeout=PATIENCE)

    def take_errors(self) -> list[str]:
        errors, self._errors = self._errors, []
        return errors

    def close(self) -> None:
        self.cancel_searches()
        while self._to_close:
            self._to_close.pop().close()


def pause_runs(address: str) -> None:
    """Pause the runs that a test has left playing, which would slow down all later tests."""
    for run in requests.get(f"{address}/api/runs", timeout=PATIENCE).json():
        if run["state"] == "running":
            requests.post(f"{address}/api/runs/{run['id']}/pause", timeout=PATIENCE)


@pytest.fixture(scope="session")
def idle_tab(browser: Browser, shared_address: str) -> Page:
    """A tab that keeps its context and process alive, because the page loads slowly in new ones."""
    tab = browser.new_context(viewport=LAPTOP).new_page()
    tab.goto(f"{shared_address}/api/health")
    return tab


@pytest.fixture
def warm_context(idle_tab: Page, shared_address: str) -> Iterator[BrowserContext]:
    """The context of `idle_tab`, which is reset after each test.

    Local storage is cleared only for the shared server. Any other server has its own origin.
    """
    context = idle_tab.context
    yield context
    for page in context.pages[1:]:
        page.close()
    context.set_offline(False)
    context.clear_cookies()
    idle_tab.evaluate("localStorage.clear()")
    pause_runs(shared_address)


@pytest.fixture
def open_page(
    browser: Browser, address: str, warm_context: BrowserContext
) -> Iterator[Callable[..., Page]]:
    """Open a path of the server in a new page; errors on the page fail the test."""
    with closing(Tabs(browser, address, warm_context=warm_context)) as tabs:
        yield tabs.open
        assert tabs.take_errors() == []  # Here the pages are still open for a screenshot.
    assert tabs.take_errors() == []


@pytest.fixture(scope="session")
def shared_tab(browser: Browser, shared_address: str) -> Iterator[tuple[Tabs, Page]]:
    """The tab of `page`. A module that uses `page` with its own server overrides this fixture."""
    with closing(Tabs(browser, shared_address)) as tabs:
        yield tabs, tabs.open("/nowhere")


@pytest.fixture
def page(shared_tab: tuple[Tabs, Page], address: str) -> Iterator[Page]:
    """A page for `visit`.  All tests share it: a new context costs more than most do."""
    tabs, page = shared_tab
    yield page
    page.unroute_all()
    tabs.cancel_searches()
    visit(page, "/nowhere")
    page.evaluate("localStorage.clear(); sessionStorage.clear()")
    page.reload()  # notes and other state of the page must not reach the next test
    page.set_viewport_size(LAPTOP)
    page.emulate_media(color_scheme="light")
    page.mouse.move(0, 0)
    pause_runs(address)
    assert tabs.take_errors() == []


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Add up the numbers of the generated test, whose stores may have run in several workers."""
    reports = [*terminalreporter.stats.get("passed", ()), *terminalreporter.stats.get("failed", ())]
    trials = [
        json.loads(value) for r in reports for name, value in r.user_properties if name == "trial"
    ]
    if not trials:
        return
    counts = sum((Counter(trial["counts"]) for trial in trials), Counter())
    met = sum((Counter(trial["met"]) for trial in trials), Counter())
    terminalreporter.section("facts")
    terminalreporter.line(", ".join(f"{name}: {count}" for name, count in counts.most_common()))
    terminalreporter.line(f"Checked {met.total()} sentences and clauses of {len(met)} kinds.")
    problems = sum(trial["problems"] for trial in trials)
    terminalreporter.line(f"Runs with a false statement or two results: {problems}")
