"""One Undo takes back one step, whether it is the button in the banner or Ctrl+Z."""

import re

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.main_job import READ_CONF
from tests.browser.workbench import expect_tick, info, status, visit

pytestmark = pytest.mark.slow


def undo_button(page: Page) -> Locator:
    return status(page).get_by_role("button", name="Undo", exact=True)


def click_undo(page: Page) -> None:
    undo_button(page).click()


def press_undo(page: Page) -> None:
    expect(undo_button(page)).to_be_visible()
    page.keyboard.press("ControlOrMeta+z")


def at_lines(page: Page) -> list[str]:
    return re.findall(r"(?m)^AT .*", info(page)["conf"])


@pytest.fixture
def clicked_run(run_at, post):
    """Return the path of a run of `read` with one action every ten ticks, from tick 107."""

    def start(*lines):
        path = run_at(107, READ_CONF, "read")
        for line in lines:
            post(f"{path}/actions", {"line": line})
            post(f"{path}/step", {"ticks": 10})
        return path

    return start


def test_undo_removes_one_of_two_overlapping_faults_at_a_time(page, clicked_run):
    visit(page, clicked_run("FAIL 10", "DROP 0.3"))
    click_undo(page)
    expect_tick(page, 116)
    assert at_lines(page) == ["AT 107 FAIL 10"]
    press_undo(page)
    expect_tick(page, 106)
    assert at_lines(page) == []
    expect(undo_button(page)).to_have_count(0)


def test_undo_in_the_past_removes_the_fault_at_the_cursor_and_keeps_later_actions(
    page, clicked_run
):
    visit(page, clicked_run("FAIL 10", "FAIL 3", "READ tea") + "?tick=110")
    expect(undo_button(page)).to_have_accessible_description(re.compile("FAIL 10"))
    press_undo(page)
    expect_tick(page, 106)
    assert at_lines(page) == ["AT 117 FAIL 3", "AT 127 READ tea"]


@pytest.mark.release
def test_undo_removes_one_of_two_clicks_in_the_same_tick(page, clicked_run, post):
    path = clicked_run()
    post(f"{path}/actions", {"line": "FAIL 10"})
    post(f"{path}/actions", {"line": "FAIL 3"})
    post(f"{path}/step", {"ticks": 5})
    visit(page, path)
    click_undo(page)
    expect_tick(page, 106)
    assert info(page)["actions"] == ["AT 107 FAIL 10"]


@pytest.mark.release
def test_undo_removes_one_line_that_the_user_has_added_to_the_text(page, run_at):
    visit(page, run_at(130, f"{READ_CONF}\nAT 115 FAIL 3\nAT 120 DROP 0.3\n", "read"))
    click_undo(page)
    expect_tick(page, 119)
    assert at_lines(page) == ["AT 115 FAIL 3"]


@pytest.mark.release
def test_branch_without_a_fault_is_listed_with_the_name_of_its_scenario(page, clicked_run):
    visit(page, clicked_run("DROP 0.3"))
    click_undo(page)
    expect_tick(page, 106)
    branch = info(page)
    visit(page, f"/compare/{branch['parent']}/{branch['id']}")
    expect(page.get_by_role("region", name="Run B")).to_contain_text("read, without DROP 0.3")
    visit(page, "/")
    expect(page.locator(f'a[href="/runs/{branch["id"]}"]')).to_contain_text(
        "read, without DROP 0.3"
    )
