"""The page below a path, in a frame of another site, with a token, and without WebSockets."""

import re
from collections.abc import Callable, Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import pytest
from playwright.sync_api import Browser, Page, expect
from tests.browser.diagnostics import serving
from tests.browser.workbench import action, expect_text

import ringscope as rs


@pytest.fixture
def site(tmp_path: Path) -> Iterator[str]:
    """Another site, which serves the files in ``tmp_path / "site"``."""
    (tmp_path / "site").mkdir()
    files = partial(SimpleHTTPRequestHandler, directory=str(tmp_path / "site"))
    with ThreadingHTTPServer(("127.0.0.1", 0), files) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://localhost:{server.server_port}"
        server.shutdown()


def test_page_asks_for_the_token_and_removes_the_token_from_the_url(
    browser: Browser, site: str, tmp_path: Path
) -> None:
    (tmp_path / "token").write_text("secret")
    options = "--public-url", "http://host/ring", "--embed-from", site, "--no-guests"
    with serving(tmp_path / "instance", *options, f"--token-file={tmp_path}/token") as address:
        frame = f"<iframe src='{address}/ring/' width=900 height=700></iframe>"
        (tmp_path / "site/index.html").write_text(frame)
        page = browser.new_context().new_page()
        page.goto(site)
        inside = page.frame_locator("iframe")
        inside.get_by_role("button", name=re.compile("^read ")).click()
        inside.get_by_role("textbox", name="Token").fill("wrong")
        inside.get_by_role("button", name="Continue").click()
        expect(inside.get_by_text("That token is wrong")).to_be_visible()
        inside.get_by_role("textbox", name="Token").fill("secret")
        inside.get_by_role("button", name="Continue").click()
        expect(inside.locator("[data-peer]")).to_have_count(10)
        run = page.frames[1].url
        assert run.startswith(f"{address}/ring/runs/")

        page.goto(f"{run}#token=secret")
        expect(page.locator("[data-peer]")).to_have_count(10)
        assert "secret" not in page.url
        assert page.evaluate("sessionStorage.getItem('token')") == "secret"

        page.evaluate("sessionStorage.clear()")
        page.goto(f"{run.split('?')[0]}?peer=2")
        crash = action(page, "Crash")
        crash.press("Enter")
        page.get_by_role("textbox", name="Token").fill("secret")
        page.keyboard.press("Enter")
        expect(page.locator("[data-tolerance]")).to_contain_text("your crash of peer 2")
        expect(page.locator("main:focus-within")).to_be_visible()
        page.context.close()


@pytest.mark.release
def test_page_polls_if_websockets_are_blocked(
    open_page: Callable[..., Page], run_at: Callable[..., str], address: str
) -> None:
    page = open_page()
    page.add_init_script(
        "WebSocket = class extends WebSocket {"
        " constructor(url) { super(url.replace('socket.io', 'blocked')) } }"
    )
    with page.expect_response(re.compile("transport=polling.*sid=")):
        page.goto(address + run_at(50))
    expect(page.locator("[data-peer]")).to_have_count(10)


def test_notebook_output_shows_advice_if_its_frame_is_removed(browser: Browser) -> None:
    html = rs.run("MAX_NNB: 2\nTICKS: 9\n")._repr_html_()
    with browser.new_context() as context:
        page = context.new_page()
        page.set_content(html)
        expect(page.get_by_text("Trust this notebook")).to_be_hidden()
        page.set_content(re.sub("<iframe.*</iframe>", "", html))
        expect_text(page, "Trust this notebook")
