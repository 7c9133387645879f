"""The story of a run: from the start page to the workbench and back, by keyboard."""

import re
from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect
from tests.browser.test_access import serious
from tests.history.runs import STALE_READ

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

STILL = {"reduced_motion": "reduce"}
#: Two of three replicas crash, and a client reads the key.
LOST = """MAX_NNB: 6
TICKS: 120
SEED: 1
AT 30 CREATE tea green VIA 1
AT 50 FAIL REPLICAS 2 tea
AT 51 READ tea VIA 1
"""


def test_a_story_from_play_to_the_workbench_and_back_by_keyboard(open_page: OpenPage) -> None:
    page = open_page("/", **STILL)
    card = page.get_by_role("button", name=re.compile("^read "))
    card.focus()
    page.keyboard.press("Enter")
    heading = page.get_by_role("heading", level=1)
    expect(heading).to_have_text("Ten peers have found each other.")
    chapters = page.get_by_role("navigation", name="Chapters").get_by_role("button")
    expect(chapters.last).to_have_text("The end")

    expect(page.get_by_text("A peer is a computer.")).to_be_visible()  # the scene has been played
    page.keyboard.press("Space")
    expect(heading).to_contain_text(re.compile("^A client saves"))
    page.keyboard.press("PageUp")
    expect(heading).to_contain_text("found each other")
    page.keyboard.press("3")
    expect(heading).to_contain_text("crash")
    expect(page.get_by_text("Nothing announces a crash.")).to_be_visible()

    page.keyboard.press("w")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "175")
    page.get_by_role("button", name="Story", exact=True).focus()
    page.keyboard.press("Enter")
    expect(heading).to_contain_text("crash")
    expect(page.get_by_text("tick 175", exact=True)).to_be_visible()


def test_try_it_yourself_then_crash_restart_and_back_to_the_story(open_page: OpenPage) -> None:
    page = open_page("/", **STILL)
    page.get_by_label("Search").fill("two-crashes")
    page.get_by_role("button", name=re.compile("^two-crashes ")).click()
    page.get_by_role("button", name="The end", exact=True).click()
    page.get_by_role("button", name="Try it yourself").click()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "50")
    peer, suggestion = page.locator('[data-peer="4"]'), page.locator("[data-suggestion]")
    suggestion.filter(has_text="Crash peer 4").click()
    expect(peer).to_have_attribute("data-status", re.compile("crashed|removed"))
    suggestion.filter(has_text="Restart peer 4").click()
    expect(peer).to_have_attribute("data-status", "alive")
    page.go_back()
    expect(page.get_by_role("heading", level=1)).to_contain_text("At the end six peers")


@pytest.mark.parametrize(
    "look",
    [
        {"color_scheme": "light"},
        {"color_scheme": "dark", "viewport": {"width": 390, "height": 844}, **STILL},
    ],
)
def test_axe_finds_nothing_serious_in_a_story(
    open_page: OpenPage, run_at: RunAt, look: dict[str, object]
) -> None:
    page = open_page(f"{run_at(0, LOST, 'lost')}?story=1", **look)
    expect(page.get_by_text("The end", exact=True)).to_have_count(1)  # the whole story is loaded
    page.keyboard.press("3")
    expect(page.get_by_text("One copy of tea is left.")).to_be_visible()
    assert serious(page) == []

    page.keyboard.press("g")
    page.keyboard.press("PageDown")
    expect(page.get_by_text("one alone could be out of date")).to_be_visible()
    page.keyboard.press("PageDown")
    expect(page.get_by_role("heading", level=1)).to_have_text("What answer will the client get?")
    assert serious(page) == []


def test_a_wrong_answer_has_the_colour_of_failure(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(f"{run_at(0, STALE_READ, 'stale')}?story=1", **STILL)
    expect(page.get_by_text("The end", exact=True)).to_have_count(1)
    page.keyboard.press("End")
    expect(page.get_by_text("One answer was wrong.")).to_be_visible()
    page.keyboard.press("PageUp")
    expect(page.get_by_text("No client had to ask for that.")).to_be_visible()
    page.keyboard.press("PageUp")
    expect(page.locator("h1 .wrong")).to_contain_text("It gets old. That is wrong")
    expect(page.locator(".result.bad")).to_have_text("= old")
    fills = "all => new Set(all.map(one => getComputedStyle(one).fill)).size"
    assert page.locator(".result, .seat.yes").evaluate_all(fills) == 1
    assert serious(page) == []
