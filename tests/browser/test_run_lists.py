"""Lists of runs give each run's result, and their links open the moment that they name."""

import re

import pytest
from playwright.sync_api import expect
from tests.browser.main_job import READ_CONF
from tests.browser.workbench import (
    expect_check_in_sight,
    open_branches,
    read_check_links,
    status,
    visit,
)

pytestmark = pytest.mark.slow


def test_each_row_of_the_course_grade_opens_its_check_as_passed(page):
    visit(page, "/course")
    expect(page.locator("[data-run-of] [data-listed-outcome=passed]")).to_have_count(7)
    links = read_check_links(page)
    assert len(links) == 23
    for link in links:
        visit(page, link.path)
        expect_check_in_sight(page, link.check, "passed")
        expect(status(page)).to_contain_text(re.compile(f"{re.escape(link.title)}|all checks"))
        expect(status(page)).to_have_attribute("data-tone", re.compile("plain|good"))


def test_branches_and_comparison_give_the_results_of_finished_runs(page, run_at, post):
    parent = run_at(700, READ_CONF, "read")
    crashes = [f"FAIL {peer}" for peer in range(1, 11)]
    branch = post(f"{parent}/branches", {"tick": 120, "line": crashes})["id"]
    post(f"/runs/{branch}/step", {"ticks": 580})
    post(f"{parent}/branches", {"tick": 100})
    words = page.locator("[data-listed-outcome]")

    visit(page, parent)
    open_branches(page)
    expect(words).to_have_text(["Passed", "Failed"])
    visit(page, f"/compare/{parent.removeprefix('/runs/')}/{branch}")
    expect(words).to_have_text(["Passed", "Failed"])
    expect(page.get_by_role("table", name="Points")).to_contain_text(
        re.compile(r"Read a key\s*3\s*0\s*3")
    )
    page.get_by_role("button", name="Curves").click()
    expect(words).to_have_text(["Passed", "Failed"])
