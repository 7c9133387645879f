"""The page of a scenario with `EXPECT` lines: its rows in Grade, *Why?*, and the editor."""

import re

import pytest
from playwright.sync_api import expect
from tests.browser.in_sight import expect_little_in_sight
from tests.browser.workbench import expect_tick, part, status, visit

from ringscope.analysis.runs.saved_page import whole_page
from ringscope.simulation.inputs import RunInputs

from .test_access import serious_in_both_themes
from .test_editor import open_text

pytestmark = pytest.mark.slow

LAPTOP = {"width": 1366, "height": 768}
PHONE = {"width": 360, "height": 740}
FAILING = """MAX_NNB: 6
TICKS: 100
POINTS: 20
AT 30 CREATE tea black EXPECT success
AT 40 FAIL REPLICAS 2 tea
AT 41 READ tea EXPECT value black
AT 99 READ tea EXPECT success
"""
LOSING_A_KEY = """MAX_NNB: 6
TICKS: 140
POINTS: 20
AT 30 CREATE tea black EXPECT success
AT 40 FAIL REPLICAS 3 tea
AT 120 READ tea EXPECT no success
"""


def row(page, line):
    return page.locator(f'[data-expectation="{line}"]')


def expect_states(page, *states):
    for line, state in zip((4, 6, 7), states, strict=True):
        expect(row(page, line)).to_have_attribute("data-verdict", state)


def test_expectations_light_up_follow_the_cursor_and_explain_a_failure(page, run_at, post):
    page.set_viewport_size(LAPTOP)
    path = run_at(35, FAILING)
    visit(page, path)
    expect_states(page, "passed", "pending", "pending")
    expect(page.locator("[data-total]")).to_have_text("20 points possible")
    expect(status(page)).to_contain_text("has met 1 of 3 expectations so far")
    post(f"{path}/step", {"ticks": 10})
    expect_states(page, "passed", "running", "pending")
    post(f"{path}/step", {"ticks": 55})
    expect_states(page, "passed", "failed", "undecided")
    expect(page.locator("[data-total]")).to_have_text("0 of 20 points")
    evidence = r"Line 6, tick 51\.\s+Expected: value black\.\s+Seen: The read of “tea” timed out"
    expect(row(page, 6)).to_contain_text(re.compile(evidence))
    expect_little_in_sight(page)
    assert not serious_in_both_themes(page)

    row(page, 4).get_by_role("button").first.click()
    expect_tick(page, 34)
    expect_states(page, "passed", "pending", "pending")
    row(page, 6).get_by_role("button").first.click()
    expect_tick(page, 51)
    expect(status(page)).to_contain_text("The expectation in line 6 has failed.")

    row(page, 6).get_by_role("button", name="Why?").click()
    expect(page.get_by_role("dialog")).to_contain_text("Expected: value black. Seen at tick 51:")
    expect(page.locator("[data-other-run] [data-caption=good]")).to_contain_text("black")


def test_damage_that_the_test_expects_does_not_look_like_a_failure(page, run_at):
    path = run_at(140, LOSING_A_KEY)
    for view, tone in ("", "good"), ("?tick=130", "doubtful"), ("?tick=130&tab=grade", "doubtful"):
        visit(page, path + view)
        expect(status(page)).to_have_attribute("data-tone", tone)
        expect(page.locator("[data-total]")).to_have_text("20 of 20 points")
        expect(page.locator("[data-result-row=Keys]")).to_have_attribute("data-state", "doubtful")
        expect(page.locator(".grade :is(.bad, .failed), [data-part=events] .bad")).to_have_count(0)


@pytest.mark.release
def test_a_phone_shows_the_expectations_without_scrolling(page, run_at):
    page.set_viewport_size(PHONE)
    visit(page, run_at(1, FAILING))
    expect(row(page, 7)).to_be_in_viewport()
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


@pytest.mark.release
def test_a_saved_page_has_the_expectations_and_their_explanations(open_page, tmp_path):
    file = tmp_path / "run.html"
    file.write_text(whole_page(RunInputs("x", FAILING, 1)), "utf-8")
    page = open_page()
    page.goto(file.as_uri())
    expect_states(page, "passed", "failed", "undecided")
    expect(part(page, "grade")).to_be_in_viewport()
    row(page, 6).get_by_role("button", name="Why?").click()
    expect(page.get_by_role("dialog")).to_contain_text("Expected: value black.")


@pytest.mark.release
def test_editor_completes_a_condition_and_marks_the_line_of_a_wrong_one(page, run_at):
    visit(page, run_at(1, FAILING))
    open_text(page).focus()
    page.keyboard.press("ControlOrMeta+End")
    page.keyboard.type("EXPECT all li")
    expect(page.locator(".cm-completionInfo")).to_contain_text("lists exactly the other")
    page.get_by_role("option", name="all list each other").click()
    page.keyboard.type(" always")
    expect(page.locator(".cm-line:has(.cm-lintRange-error)")).to_have_text(
        "EXPECT all list each other always"
    )
