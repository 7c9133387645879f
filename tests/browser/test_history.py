"""The history of a key: it shows which answer was inconsistent, and why."""

import re
from collections.abc import Callable

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.test_access import serious, serious_in_both_themes
from tests.browser.workbench import expect_text, option, visit

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

#: Each side of a partition removes the other one, continues alone and writes.
SPLIT = """MAX_NNB: 6
TICKS: 260
SEED: 7
AT 40 CREATE colour green VIA 1
AT 45 CREATE shape round VIA 1
AT 60 PARTITION 1-3 | 4-6 UNTIL 240
AT 150 UPDATE colour red VIA 1
AT 160 UPDATE colour blue VIA 4
AT 180 READ colour VIA 1
AT 230 READ shape VIA 1
"""


@pytest.fixture(scope="module")
def split(run_at: RunAt) -> str:
    return run_at(235, SPLIT, "split")


def bar(page: Page, words: str) -> Locator:
    return page.locator("[data-operation]").and_(page.get_by_role("button", name=words))


def test_history_opens_on_the_inconsistent_answer(page: Page, split: str) -> None:
    visit(page, f"{split}?tab=history")
    expect_text(page, re.compile("^Peer 1 read 'red' at .* 'blue' was conf"))
    expect(bar(page, "read → red")).to_have_accessible_name(re.compile("part of the contradiction"))
    expect(bar(page, "create green")).to_have_accessible_name(re.compile("number 1 in the order"))
    fault = page.locator("#view text", has_text="the network is split: 1-3 | 4-6")
    expect(fault).to_be_visible()
    assert serious_in_both_themes(page, "#view") == []


@pytest.mark.release
def test_operation_clicked_in_the_history_is_selected_in_all_panels(page: Page, split: str) -> None:
    visit(page, split)
    page.locator('[data-property="consistency"] button').first.click()
    expect(page).to_have_url(re.compile(r"tick=182&key=colour&tab=history"))
    bar(page, "update blue").click()
    expect(page).to_have_url(re.compile(r"key=colour&operation=4"))
    expect(page.locator("[data-transaction].chosen")).to_have_count(1)
    expect(page.get_by_role("heading", name="Key colour")).to_be_visible()
    expect_text(page, "Linearizable up to this tick")
    page.get_by_role("button", name=re.compile("^Go to tick")).click()
    page.get_by_role("button", name="Why? this read").click()
    expect(page.get_by_role("dialog", name=re.compile("^Why did operation 5"))).to_be_visible()


def test_the_history_is_used_by_keyboard_and_has_a_table(page: Page, split: str) -> None:
    page.set_viewport_size({"width": 360, "height": 740})
    visit(page, split)
    expect(page.locator("[data-peer]")).to_have_count(6)
    page.locator("body").press("h")
    bar(page, "create green").focus()
    page.keyboard.press("ArrowRight")
    expect(bar(page, "update red")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page).to_have_url(re.compile("operation=3"))
    page.get_by_role("combobox", name="Key", exact=True).select_option("shape")
    expect_text(page, "the same as if the operations had run one at a time on a single copy")
    option(page, "View", "Show as").click()
    table = page.get_by_role("region", name="Operations on shape as a table")
    expect(table.get_by_role("row")).to_have_count(2)
    assert serious(page, "#view") == []
