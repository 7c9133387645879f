"""The page of a server that still compiles, and the page of the REST interface."""

import pytest
from playwright.sync_api import expect
from tests.browser.main_job import BEFORE_THE_READ, SMALL_LAPTOP

pytestmark = pytest.mark.slow


@pytest.mark.release
def test_the_page_shows_the_progress_of_compiling_and_keeps_its_controls_in_sight(open_page, post):
    health = {"compiling": {"kernel": 7, "kernels": 57, "max_peers": 20}}
    page = open_page(f"/runs/{post('/runs', BEFORE_THE_READ)['id']}", viewport=SMALL_LAPTOP)
    page.route("**/api/health", lambda route: route.fulfill(json=health | {"status": "ok"}))
    page.reload()
    banner = page.locator("[data-panel=build]")
    expect(banner.get_by_role("progressbar")).to_have_js_property("value", 7)
    expect(page.get_by_label("Speed")).to_be_in_viewport(ratio=1)
    assert page.evaluate("document.documentElement.scrollHeight <= innerHeight")
    health.clear()
    expect(banner).to_have_count(0)
