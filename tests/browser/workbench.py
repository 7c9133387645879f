"""Ways to the parts of the workbench."""

import re
from typing import Any, NamedTuple

from playwright.sync_api import Locator, Page, expect

#: By way of an address without a page, so that no view keeps its state.
VISIT = """async path => {
    for (const one of ["/nowhere", path]) {
        history.replaceState(null, "", one);
        dispatchEvent(new PopStateEvent("popstate"));
        await new Promise(requestAnimationFrame);
    }
}"""


def visit(page: Page, path: str) -> None:
    """Open a path as the back button does: loading the page anew costs more than most tests."""
    page.evaluate(VISIT, path)


def status(page: Page) -> Locator:
    """Return the banner."""
    return page.get_by_role("region", name="Status")


def sentences(page: Page, role: str) -> Locator:
    """Return the banner's sentences that have a role: lead, detail, advice, tested or test."""
    return status(page).locator(f"[data-sentence={role}]")


def read_result_word(page: Page, run_id: str) -> str:
    """Open a finished run, and return the word that its banner begins with.

    For a result, that is "Passed", "Failed" or "Not decided". `page` must already show any path of
    the run's server, as the fixture `page` does.
    """
    visit(page, f"/runs/{run_id}")
    expect(status(page)).to_have_attribute("data-outcome", re.compile("."))
    first_line = sentences(page, "lead").first.inner_text()
    return re.findall(r"Not decided|\w+", first_line)[0]


def part(page: Page, name: str) -> Locator:
    """Return a part beside the ring: members, events, grade, or guarantees in its place."""
    return page.locator(f"[data-part={name}]")


def open_step(page: Page, lesson: str, index: int) -> None:
    """Go to a step of the lesson that is open, without answering the questions before it."""
    expect(page.locator(".story:not(.moving) .picture")).to_be_visible()
    page.evaluate(
        """([key, step]) => {
            localStorage[key] = JSON.stringify({ ...JSON.parse(localStorage[key]), step });
        }""",
        [f"lesson.{lesson}", index],
    )
    visit(page, f"/learn/{lesson}")
    expect(page.locator(".story:not(.moving) .picture")).to_be_visible()


def open_share(page: Page) -> None:
    """Open *Share*, and what it folds."""
    page.get_by_role("button", name="Share", exact=True).click()
    page.get_by_text("More links and files").click()


def selected(page: Page) -> Locator:
    """Return the card of the selected peer or key."""
    return page.get_by_role("region", name="Selected")


def action(page: Page, name: str) -> Locator:
    """Return a button among the actions of the selected peer."""
    return page.get_by_role("group", name="Actions for peer").get_by_role("button", name=name)


def option(page: Page, menu: str, name: str) -> Locator:
    """Open the menu "View" or "Time", and return one of its buttons."""
    page.get_by_role("button", name=f"{menu} options").click()
    return page.get_by_role("group", name=f"{menu} options").get_by_role("button", name=name)


def view_field(page: Page, label: str) -> Locator:
    """Open the menu "View", and return one of its fields."""
    page.get_by_role("button", name="View options").click()
    return page.get_by_label(label)


def open_scenario(page: Page) -> None:
    """Open the panel with the editor."""
    page.get_by_role("button", name=re.compile("^Scenario: ")).click()


def open_branches(page: Page) -> None:
    """Open the list of branches, which stays open from then on."""
    page.get_by_role("button", name=re.compile(r"^Branches \d"), expanded=False).click()


def open_steps(page: Page) -> Locator:
    """Unfold the steps of the explanation on the stage, and return their list."""
    page.get_by_role("button", name=re.compile(r"^\d+ steps?$"), expanded=False).click()
    return page.get_by_role("list", name="Steps")


def expect_text(page: Page, text: str | re.Pattern[str], exact: bool = False) -> None:
    """Wait until the page shows a text, once or more often.

    Playwright fails on a locator with two elements.  A part of the page that arrives later may
    repeat a text, so a plain locator would pass or fail by the machine's speed.
    """
    shown = page.get_by_text(text, exact=exact).filter(visible=True)
    expect(shown.first).to_be_visible()


def expect_tick(page: Page, wanted: int) -> None:
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", str(wanted))


def expect_state(page: Page, word: str) -> None:
    """Wait until the header says that the run is running, paused or finished."""
    expect(page.get_by_role("banner").get_by_text(word, exact=True)).to_be_visible()


def info(page: Page) -> Any:
    """Return what the server knows of the open run."""
    return page.request.get(page.url.split("?")[0].replace("/runs/", "/api/runs/")).json()


def fetch_grade(page: Page) -> Any:
    """Return the grade that REST gives to the open run."""
    url = page.url.split("?")[0].replace("/runs/", "/api/runs/")
    return page.request.get(f"{url}/grade").json()


def injected(page: Page) -> list[str]:
    """Return the lines that were injected into the open run."""
    return list(info(page)["actions"])


class CheckLink(NamedTuple):
    """A row of the page that grades the course's scenarios."""

    check: str
    title: str
    path: str


def read_check_links(page: Page) -> list[CheckLink]:
    rows = page.locator("a[data-check]").evaluate_all(
        "all => all.map(a => [a.dataset.check, a.children[1].innerText, a.getAttribute('href')])"
    )
    return [CheckLink(*row) for row in rows]


def expect_check_in_sight(page: Page, check: str, state: str) -> None:
    """Wait until the grade panel shows the check with the id `check` in this state."""
    row = part(page, "grade").locator(f"[data-verdict={state}]:has([data-check='{check}'])")
    expect(row).to_be_visible()
