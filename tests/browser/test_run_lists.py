"""Lists of runs give each run's result, and their links open the moment that they name."""

import re

import pytest
from playwright.sync_api import expect
from tests.browser.main_job import READ_CONF
from tests.browser.test_access import serious
from tests.browser.workbench import (
    expect_check_in_sight,
    expect_tick,
    injected,
    open_branches,
    read_check_links,
    status,
    visit,
)

pytestmark = pytest.mark.slow


@pytest.mark.release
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


def test_an_old_run_is_reached_labelled_and_deleted_by_keyboard(page, run_at):
    oldest = run_at(5, name="buried")
    for _ in range(30):
        run_at(0)
    visit(page, "/")
    runs = page.get_by_role("region", name="Recent runs")
    link = runs.locator(f'a[href="{oldest}"]')
    runs.get_by_role("button", name="Show older runs").press("Enter")
    expect(link).to_be_focused()
    expect(link).to_contain_text("paused at tick 4")

    runs.get_by_role("searchbox").fill("BURIED")
    expect(runs.get_by_role("listitem")).to_have_count(1)
    runs.get_by_role("button", name="Label buried").press("Enter")
    page.keyboard.type("Lecture 7\n")
    expect(link).to_contain_text("Lecture 7")
    expect(link).to_be_focused()
    assert serious(page, "[aria-labelledby=recent]") == []
    runs.get_by_role("button", name="Delete buried").press("Enter")
    page.get_by_role("button", name="Delete the run").press("Enter")
    expect(runs).to_contain_text("No run matches")
    expect(runs.get_by_role("heading")).to_be_focused()


@pytest.mark.release
def test_a_list_that_cannot_be_loaded_offers_another_try(page, run_at):
    run_at(0)
    page.route("**/api/runs", lambda route: route.abort(), times=1)
    visit(page, "/")
    runs = page.get_by_role("region", name="Recent runs")
    runs.get_by_role("button", name="Try again").click()
    expect(runs.get_by_role("link").first).to_be_focused()


@pytest.mark.release
def test_a_double_click_acts_once_except_on_a_button_for_steps(page, run_at):
    visit(page, run_at(120))
    page.get_by_role("button", name="One tick back").dblclick()
    expect_tick(page, 117)

    visit(page, run_at(120))
    split = page.get_by_role("button", name="Split network")
    split.hover()
    page.mouse.down()
    page.mouse.up()
    expect(split).to_have_count(0)  # The button that heals the split is now under the pointer.
    page.mouse.down(click_count=2)
    page.mouse.up(click_count=2)
    page.get_by_role("button", name="Share").click()
    assert len(injected(page)) == 1
