"""From a run to a failure of the same cluster, and to the tick in which it happens."""

import re
from collections.abc import Callable

import pytest
from playwright.sync_api import Page, Route, expect
from tests.browser.test_access import serious
from tests.browser.workbench import open_scenario

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]


def test_a_failure_is_found_opened_and_explained(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(10, "MAX_NNB: 4\nTICKS: 150\n", "four"))
    open_scenario(page)
    page.get_by_role("button", name="Find a failure").click()
    dialog = page.get_by_role("dialog", name="Find a failure in four")
    expect(dialog.get_by_text(re.compile(r"\d runs? tried"))).to_be_visible()
    finding = dialog.get_by_role("button", name=re.compile(r"See tick \d+")).first
    expect(finding).to_contain_text("CREATE")
    expect(finding).to_contain_text("A client got a wrong answer")
    expect(finding).to_contain_text(re.compile(r"Failed\..*beyond the limits"))
    assert serious(page, "dialog") == []
    label = re.search(r"See tick (\d+)", finding.inner_text())
    assert label is not None
    finding.click()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", label[1])
    expect(page.locator("[data-panel=properties]")).to_contain_text("violated")


@pytest.mark.release
def test_search_without_a_finding_shows_its_coverage(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(10, "MAX_NNB: 3\nTICKS: 60\nNODE: counter\n", "calm"))
    open_scenario(page)
    page.get_by_role("button", name="Find a failure").first.click()
    dialog = page.get_by_role("dialog", name=re.compile("Find a failure"))
    reached = dialog.get_by_role("list", name="What the search covered")
    expect(reached).to_contain_text("Handlers reached: add")
    dialog.get_by_role("button", name="Stop").click()
    expect(dialog).to_contain_text("This does not prove that the code is correct")


def test_failed_search_shows_its_error_instead_of_nothing_found(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(10, "MAX_NNB: 3\nTICKS: 60\nNODE: counter\n", "calm"))

    def without_time(route: Route) -> None:
        answer = route.fetch().json() | {"state": "failed", "error": "the time was over"}
        # The page takes the search for ended, and the server runs only one at a time.
        assert route.fetch(method="DELETE").ok
        route.fulfill(json=answer)

    page.route("**/api/hunts/*", without_time)
    open_scenario(page)
    page.get_by_role("button", name="Find a failure").first.click()
    dialog = page.get_by_role("dialog", name=re.compile("Find a failure"))
    expect(dialog.get_by_role("alert")).to_have_text("The time was over")
    expect(dialog).not_to_contain_text("No failure was found")
    page.unroute("**/api/hunts/*")
