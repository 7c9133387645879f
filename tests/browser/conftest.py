"""Fixtures: a server on a free port, a Chromium, and pages whose errors fail the test."""

import json
import os
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, ConsoleMessage, Page, expect
from tests.browser.workbench import visit

from ringscope.benchmarks.browser import CannotMeasureError, ask, browsing, serving
from ringscope.site.build import build_site

ROOT = Path(__file__).parents[2]
BUILT = ROOT / "backend/ringscope/server/static/index.html"
SMALL = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 400\nSEED: 7\n"
#: Does not come to its end while it plays, however slow the browser is.
LONG = "MAX_NNB: 10\nTICKS: 10000\nSEED: 7\nAT 60 CREATE coffee black\n"

LAPTOP = {"width": 1440, "height": 900}

#: Seconds until a test gives up.  Each test with a broken selector waits that long.
TIMEOUT = int(os.environ.get("RINGSCOPE_TEST_TIMEOUT", 20))
#: The same for tests with the fixture `patience`.
LONG_TIMEOUT = 180
#: An engine of the site ends too soon to gain by it when V8 optimizes most of its WebAssembly.
OPTIMIZE_LATE = "--js-flags=--wasm-tiering-budget=200000000"

expect.set_options(timeout=TIMEOUT * 1000)


@pytest.fixture
def patience() -> Iterator[None]:
    """Wait long: the test awaits a search, a build, the site's engine or a run at its real pace."""
    expect.set_options(timeout=LONG_TIMEOUT * 1000)
    yield
    expect.set_options(timeout=TIMEOUT * 1000)


@pytest.fixture(scope="session")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Address of a server for the tests, with its own instance folder."""
    if not BUILT.is_file():
        pytest.fail("The page has not been built: run `make setup` first.", pytrace=False)
    with serving(tmp_path_factory.mktemp("instance")) as found:
        yield found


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
        with browsing(OPTIMIZE_LATE) as started:
            yield started
    except CannotMeasureError as error:
        pytest.fail(str(error), pytrace=False)


@pytest.fixture(scope="session")
def static_site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The static site, in a sub-folder of a host."""
    build_site(folder := tmp_path_factory.mktemp("host") / "course", demos=["read"])
    return folder


class Tabs:
    """Pages of the server, each in a context of its own, and the errors that they have had."""

    def __init__(self, browser: Browser, address: str, timeout: int = TIMEOUT) -> None:
        self._browser, self._address, self._timeout = browser, address, timeout
        self._contexts: list[BrowserContext] = []
        self._errors: list[str] = []

    def open(self, path: str = "/", **options: Any) -> Page:
        context = self._browser.new_context(**{"viewport": LAPTOP, **options})
        context.set_default_timeout(self._timeout * 1000)
        self._contexts.append(context)
        page = context.new_page()
        page.on("pageerror", lambda error: self._errors.append(str(error)))
        page.on("console", self._note_refusal)
        page.goto(self._address + path)
        return page

    def _note_refusal(self, message: ConsoleMessage) -> None:
        if message.type == "error" and "Content Security" in message.text:
            self._errors.append(message.text)

    def take_errors(self) -> list[str]:
        errors, self._errors = self._errors, []
        return errors

    def close(self) -> None:
        while self._contexts:
            self._contexts.pop().close()


@pytest.fixture
def open_page(
    browser: Browser, address: str, request: pytest.FixtureRequest
) -> Iterator[Callable[..., Page]]:
    """Open a path of the server in a new context; errors on the page fail the test."""
    timeout = LONG_TIMEOUT if "patience" in request.fixturenames else TIMEOUT
    with closing(Tabs(browser, address, timeout)) as tabs:
        yield tabs.open
    assert tabs.take_errors() == []


@pytest.fixture(scope="module")
def shared_tab(browser: Browser, address: str) -> Iterator[tuple[Tabs, Page]]:
    with closing(Tabs(browser, address)) as tabs:
        yield tabs, tabs.open("/nowhere")


@pytest.fixture
def page(shared_tab: tuple[Tabs, Page]) -> Iterator[Page]:
    """A page for `visit`.  The tests of a file share it: a new context costs more than most do."""
    tabs, page = shared_tab
    yield page
    page.unroute_all()
    visit(page, "/nowhere")
    page.evaluate("localStorage.clear(); sessionStorage.clear()")
    page.reload()  # notes and other state of the page must not reach the next test
    page.set_viewport_size(LAPTOP)
    page.mouse.move(0, 0)
    assert tabs.take_errors() == []
