"""The page tells the refusals of a proxy from those of the server. The proxy is a mock."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, Route, expect


@pytest.fixture
def tab(browser: Browser) -> Iterator[Page]:
    with browser.new_context() as context:
        yield context.new_page()


def refuse(route: Route, status: int) -> None:
    route.fulfill(status=status, content_type="text/html", body=f"<h1>{status}</h1>nginx")


@pytest.mark.release
def test_upload_refused_by_a_proxy_is_reported_as_too_large(tab: Page, address: str) -> None:
    tab.route("**/api/grade-*", lambda route: refuse(route, 413))
    tab.goto(address)
    with tab.expect_file_chooser() as chooser:
        tab.get_by_text("Choose logs or a zip").first.click()
    chooser.value.set_files(Path(__file__).parents[1] / "golden/create.log")
    expect(tab.get_by_text("too large for a proxy")).to_be_visible()


def test_proxy_login_is_not_reported_as_a_wrong_token(tab: Page, address: str) -> None:
    def check_login(route: Route) -> None:
        if "authorization" in route.request.headers:
            refuse(route, 401)
        else:
            route.continue_()

    tab.route("**/api/**", check_login)
    tab.goto(f"{address}/#token=secret")
    expect(tab.get_by_text("cannot send both this login and the token").first).to_be_visible()
    expect(tab.get_by_text("That token is wrong")).to_have_count(0)
    tab.reload()
    expect(tab.get_by_role("button", name="read ").first).to_be_visible()
