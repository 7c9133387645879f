"""*Why?* looks like a page of its own, so the browser's Back and Forward treat it as one."""

import re
from contextlib import closing

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.conftest import LONG, Tabs
from tests.browser.diagnostics import serving
from tests.browser.workbench import expect_state, expect_tick, part

pytestmark = pytest.mark.slow

TEXT = "MAX_NNB: 3\nTICKS: 200\nAT 20 CREATE tea green\nAT 35 READ tea\n"
HAS_WHY = re.compile("why=")


def explanation(page: Page) -> Locator:
    return page.locator("[aria-labelledby=why-title]")


def ask_why(page: Page) -> None:
    """Open the explanation of the first operation, and wait until it has moved the cursor."""
    part(page, "events").locator("[data-transaction='1']").get_by_text("Why?").click()
    expect(explanation(page)).to_be_visible()
    expect(page).to_have_url(re.compile(r"tick=.*why="))


def expect_run(page: Page, tick: int) -> None:
    expect(explanation(page)).to_have_count(0)
    expect(page).not_to_have_url(HAS_WHY)
    expect_tick(page, tick)


def expect_back_to_lead_home(page: Page) -> None:
    page.go_back()
    expect(page.get_by_role("heading", name="Recent runs")).to_be_visible()


@pytest.fixture
def from_home(open_page, run_at) -> Page:
    """A run at tick 59 that was opened from the start page."""
    path = run_at(60, TEXT)
    page = open_page("/")
    page.locator(f'a[href="{path}"]').click()
    expect_tick(page, 59)
    return page


def test_back_and_forward_treat_why_as_a_page_and_closing_it_leaves_no_history_entry(from_home):
    page = from_home
    page.keyboard.press("ArrowLeft")
    expect_tick(page, 58)
    ask_why(page)
    page.go_back()
    expect_run(page, 58)
    page.go_forward()
    expect(explanation(page).locator("[data-what-happened]")).to_be_visible()
    page.keyboard.press("Escape")
    expect_run(page, 58)

    ask_why(page)
    page.get_by_role("button", name="Close the explanation").click()
    expect_run(page, 58)
    expect_back_to_lead_home(page)


@pytest.mark.release
def test_why_that_is_closed_in_the_frame_of_its_answer_returns_to_the_tick(from_home):
    page = from_home
    page.evaluate("""() => new Promise((resolve) => {
        const observer = new MutationObserver(() => {
            if (!document.querySelector("#why-steps [aria-current=step]")) return;
            observer.disconnect();
            dispatchEvent(new KeyboardEvent("keydown", { key: "Escape" }));
            requestAnimationFrame(() => requestAnimationFrame(resolve));
        });
        observer.observe(document.body, { childList: true, subtree: true });
        document.querySelector("[data-transaction='1'] > button:last-of-type").click();
    })""")
    expect_run(page, 59)


@pytest.mark.release
def test_why_that_is_closed_and_opened_at_once_has_one_history_entry(from_home):
    page = from_home
    ask_why(page)
    page.evaluate("""async () => {
        dispatchEvent(new KeyboardEvent("keydown", { key: "Escape" }));
        await Promise.resolve();
        document.querySelector("[data-transaction='1'] > button:last-of-type").click();
    }""")
    expect(explanation(page).locator("[data-what-happened]")).to_be_visible()
    expect(page).to_have_url(HAS_WHY)
    page.go_back()
    expect_run(page, 59)
    expect_back_to_lead_home(page)


@pytest.mark.release
@pytest.mark.parametrize("leave", [Page.go_back, lambda page: page.keyboard.press("Escape")])
def test_why_is_still_one_step_after_a_reload(from_home, leave):
    page = from_home
    ask_why(page)
    page.reload()
    expect(explanation(page)).to_be_visible()
    leave(page)
    expect(page).not_to_have_url(HAS_WHY)
    expect(part(page, "events")).to_be_visible()
    expect_back_to_lead_home(page)


@pytest.mark.release
def test_closing_why_that_a_link_has_opened_stays_in_the_run(open_page, run_at, address):
    path = run_at(60, TEXT)
    page = open_page("/")
    page.goto(f"{address}{path}?why=operation%3D1")
    page.get_by_role("button", name="Close the explanation").click()
    expect(page).not_to_have_url(HAS_WHY)
    expect(part(page, "events")).to_be_visible()
    expect_back_to_lead_home(page)


@pytest.mark.release
def test_back_from_why_resumes_the_run_that_it_has_paused(open_page, post):
    run = post("/runs", {"text": LONG, "tick": 80, "speed": 1})
    page = open_page(f"/runs/{run['id']}")
    ask_why(page)
    expect_state(page, "paused")
    page.go_back()
    expect_state(page, "running")


@pytest.mark.release
def test_why_in_a_frame_leaves_the_history_of_the_outer_page_alone(browser, tmp_path):
    with (
        serving(tmp_path / "instance", "--embed-from", "*") as address,
        closing(Tabs(browser, address)) as tabs,
    ):
        page = tabs.open("/")
        fields = {"text": TEXT, "tick": 60, "paused": True}
        run = page.request.post(f"{address}/api/runs", data=fields).json()
        outer = f'<iframe src="/runs/{run["id"]}" width="1400" height="850"></iframe>'
        page.route("**/outer", lambda route: route.fulfill(content_type="text/html", body=outer))
        page.goto(f"{address}/outer")
        frame = page.frame_locator("iframe")
        frame.locator("[data-transaction='1']").get_by_text("Why?").click()
        page.evaluate("history.pushState(null, '', '#later')")
        frame.get_by_role("button", name="Close the explanation").click()
        expect(frame.locator("[data-tick]")).to_have_attribute("data-tick", "59")
        expect(page).to_have_url(re.compile("#later$"))
