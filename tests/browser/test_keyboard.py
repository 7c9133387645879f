"""From a run to a shared branch without a mouse."""

import re
from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect
from tests.browser.test_access import tab_to
from tests.browser.workbench import action, expect_tick

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]


@pytest.mark.release
def test_a_branch_is_created_compared_and_shared_by_keyboard(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(50, "MAX_NNB: 10\nTICKS: 100\n", "short"))
    expect_tick(page, 49)
    page.keyboard.press("Home")
    for _ in range(3):
        page.keyboard.press("Shift+ArrowRight")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "30")

    tab_to(page, page.get_by_role("button", name="View options"))
    page.keyboard.press("Enter")
    tab_to(page, page.get_by_label("Select a peer or a key"))
    page.keyboard.type("4")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name="Peer 4")).to_be_visible()
    tab_to(page, action(page, "Crash"))
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Branches 2").press("Enter")
    name = re.compile("^crashed peer 4.*branch of short at tick 31")
    branch = page.get_by_role("link", name=name)
    expect(branch).to_have_attribute("aria-current", "page")

    branch.focus()
    page.keyboard.press("F2")
    expect(page.get_by_label("Name of the branch")).to_be_focused()
    page.keyboard.type("what if")
    page.keyboard.press("Enter")
    renamed = page.get_by_role("link", name=re.compile("^what if"))
    expect(renamed).to_be_focused()
    page.keyboard.press("ArrowUp")
    expect(page.get_by_role("link", name=re.compile("^short"))).to_be_focused()

    compare = page.get_by_role("button", name="Compare with short")
    compare.focus()
    page.keyboard.press("Enter")
    expect(page.get_by_role("region", name="Run B")).to_be_visible()
    page.go_back()  # the browser's own key, which pages do not receive
    expect(renamed).to_be_visible()

    share = page.get_by_role("button", name="Share", exact=True)
    share.focus()
    page.keyboard.press("Enter")
    dialog = page.get_by_role("dialog", name=re.compile("^Share tick"))
    expect(dialog).to_be_visible()
    tab_to(page, dialog.get_by_role("button", name="Copy the link that contains the run"))
    page.keyboard.press("Escape")
    expect(dialog).to_have_count(0)
    expect(share).to_be_focused()
