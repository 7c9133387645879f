"""The cursor: by mouse, keyboard and presenter."""

import re
from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect
from tests.browser.workbench import expect_tick, part, visit

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

#: Peer 3 crashes between a create and a read.
STORY = """MAX_NNB: 10
TICKS: 300
SEED: 7
AT 60 CREATE coffee black
AT 100 FAIL 3
AT 150 READ coffee VIA 5
"""
READ = "MAX_NNB: 10\nCRUD_TEST: READ\n"


def test_number_keys_jump_to_timeline_marks_by_kind(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(200, STORY, "story") + "?tick=0")
    expect_tick(page, 0)
    expect(page.locator("[data-peer]")).to_have_count(10)
    body = page.locator("body")
    body.press("1")
    expect_tick(page, 100)
    body.press("3")
    expect_tick(page, 150)
    body.press("Shift+3")
    expect_tick(page, 60)
    body.press("2")
    expect(page.locator("[data-tick]")).not_to_have_attribute("data-tick", "60")
    found = int(page.locator("[data-tick]").get_attribute("data-tick") or 0)
    assert 100 < found < 150, "peer 3 is suspected some ticks after it fails"
    page.get_by_role("button", name="Time options").click()
    page.get_by_label("Jump to").select_option("operations")
    page.get_by_role("button", name="Next mark").click()
    expect_tick(page, 150)
    page.get_by_role("button", name="Time options").click()
    page.get_by_role("button", name="Previous mark").click()
    expect_tick(page, 60)


@pytest.mark.release
def test_the_keys_of_a_presenter_jump_to_marks(
    page: Page, run_at: RunAt, post: Callable[..., object]
) -> None:
    run = run_at(300, STORY, "story")
    post(f"{run}/speed", {"speed": 0.1})  # The replay must not end before it is paused.
    visit(page, f"{run}?tick=60")
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.locator("body").press("PageDown")
    expect_tick(page, 100)
    page.locator("body").press("PageUp")
    expect_tick(page, 60)
    page.locator("body").press(".")
    expect(page.locator("button.play")).to_have_accessible_name("Pause")
    page.locator("body").press("b")
    expect(page.locator("button.play")).to_have_accessible_name("Play from here")


@pytest.mark.release
def test_every_key_press_counts_even_before_the_server_answers(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(10))
    speed = page.get_by_label("Speed")
    expect(speed).to_have_value("0")
    page.evaluate("""() => {
        const press = () => new KeyboardEvent("keydown", { key: "-", bubbles: true });
        for (let i = 0; i < 3; i++) document.body.dispatchEvent(press());
    }""")
    expect(speed).to_have_value("5")


@pytest.mark.release
def test_the_back_button_returns_to_the_previous_tick(open_page: OpenPage, run_at: RunAt) -> None:
    first, second = run_at(50), run_at(60)
    page = open_page(f"{first}?tick=20&peer=4&tab=operations&find=create")
    expect_tick(page, 20)
    page.get_by_role("link", name="Ringscope").click()
    expect(page).to_have_url(re.compile("/$"))
    page.locator(f'a[href="{second}"]').first.click()
    expect_tick(page, 59)
    page.go_back()
    page.go_back()
    expect_tick(page, 20)
    expect(page.get_by_role("heading", name="Peer 4")).to_be_visible()
    expect(page.get_by_label("Filter operations")).to_have_value("create")


def test_a_span_shows_its_answer_and_leads_to_its_tick(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(300, READ + "AT 112 FAIL 10\n", "read") + "?tick=236")
    tests = page.get_by_role("group", name="Tests").get_by_role("button")
    faults = page.get_by_role("group", name="Test faults").locator("[data-span]")
    yours = page.get_by_role("group", name="Yours").locator("[data-span]")
    expect(yours).to_have_attribute("data-span", "over")
    expect(faults).to_have_count(3)
    for index, state in enumerate(("over", "active", "ahead")):
        expect(faults.nth(index)).to_have_attribute("data-span", state)

    faults.first.click()
    expect_tick(page, 175)
    expect(faults.first).to_have_attribute("data-span", "active")
    expect(page.locator(".tip")).to_contain_text(re.compile(r"First suspected at tick 18\d"))

    tests.first.focus()
    page.keyboard.press("ArrowRight")
    expect(page.locator(".tip")).to_contain_text("Test 1: Read a key. It has full points.")
    expect_tick(page, 175)
    page.keyboard.press("Enter")
    expect_tick(page, 150)

    faults.first.drag_to(tests.first)
    page.wait_for_function("() => document.querySelector('[data-tick]').dataset.tick < 150")


@pytest.mark.release
def test_a_phone_repeats_the_score_only_while_grade_is_out_of_sight(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(160, READ, "read"), viewport={"width": 360, "height": 640})
    score = page.get_by_role("region", name="Timeline").locator("[data-score]")
    expect(score).to_be_visible()
    part(page, "grade").locator("[data-total]").evaluate("total => total.scrollIntoView()")
    expect(score).to_be_hidden()
