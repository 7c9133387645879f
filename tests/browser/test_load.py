"""The switch *Busy clients* lets a visitor see what a crash does to clients."""

import re

import pytest
from playwright.sync_api import expect
from tests.browser.workbench import expect_tick, info, visit

import ringscope as rs

pytestmark = pytest.mark.slow

QUIET = "MAX_NNB: 10\nTICKS: 200\n"


def test_switch_starts_a_load_whose_count_shows_the_timeouts_after_a_crash(page, run_at, post):
    visit(page, run_at(60, QUIET + "AT 100 FAIL RANDOM 4\n", "quiet"))
    switch = page.get_by_role("switch", name="Busy clients")
    expect(switch).not_to_be_checked()
    switch.press("Space")
    expect(switch).to_be_checked()
    post(f"/runs/{info(page)['id']}/step", {"ticks": 200})
    outcomes = rs.run(QUIET + "AT 100 FAIL RANDOM 4\nAT 60 LOAD\n").operations.outcome
    answered = outcomes.isin(["success", "failure"]).sum()
    assert 0 < answered < 140
    expect(page.locator("[data-answered]")).to_have_text(f"{answered} of 140 answered")


@pytest.mark.release
def test_switch_stops_the_load_of_a_scenario_at_the_cursor(page, run_at):
    visit(page, run_at(80, QUIET + "AT 60 LOAD\n", "busy"))
    switch = page.get_by_role("switch", name="Busy clients")
    switch.click()
    expect(switch).not_to_be_checked()
    expect_tick(page, 79)
    assert info(page)["loads"] == [[60, 80]]


@pytest.mark.release
def test_typed_operation_with_every_continues_in_a_branch(page, run_at):
    visit(page, run_at(60, QUIET, "quiet"))
    address = page.url
    page.get_by_label("Operation to send").fill("read tea every 5")
    page.keyboard.press("Enter")
    expect(page).not_to_have_url(address)
    assert re.findall(r"(?m)^AT .*", info(page)["conf"]) == ["AT 60 READ tea EVERY 5"]
