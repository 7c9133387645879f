"""The story of a run: from its address to the workbench and back, by keyboard."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect
from tests.browser.test_access import serious
from tests.browser.workbench import expect_text
from tests.checking.history.runs import STALE_READ

from ringscope.benchmarks.lecture import press_until
from ringscope.simulation.scenario import shipped

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

STILL = {"reduced_motion": "reduce"}
READ = "MAX_NNB: 10\nCRUD_TEST: READ\nTICKS: 320\n"
#: Two of three replicas crash, and a client reads the key.
LOST = """MAX_NNB: 6
TICKS: 120
SEED: 1
AT 30 CREATE tea green VIA 1
AT 50 FAIL REPLICAS 2 tea
AT 51 READ tea VIA 1
"""


def test_keyboard_switches_between_story_and_workbench_at_the_same_tick(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(f"{run_at(0, READ, 'read')}?story=1", **STILL)
    heading = page.get_by_role("heading", level=1)
    expect(heading).to_have_text("Ten peers have found each other.")
    chapters = page.get_by_role("navigation", name="Chapters").get_by_role("button")
    expect(chapters.last).to_have_text("The end")

    expect_text(page, "A peer is a computer.")  # the scene has been played
    page.keyboard.press("Space")
    expect(heading).to_contain_text(re.compile("^A client saves"))
    page.keyboard.press("PageUp")
    expect(heading).to_contain_text("found each other")
    page.keyboard.press("3")
    expect(heading).to_contain_text("crash")
    expect_text(page, "The other peers are not told about a crash.")

    page.keyboard.press("w")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "175")
    page.get_by_role("button", name="Story", exact=True).focus()
    page.keyboard.press("Enter")
    expect(heading).to_contain_text("crash")
    expect_text(page, "tick 175", exact=True)


@pytest.mark.release
def test_suggested_crash_and_restart_work_and_back_returns_to_the_story(
    open_page: OpenPage, run_at: RunAt
) -> None:
    text = shipped()["two-crashes"].read_text()
    page = open_page(f"{run_at(0, text, 'two-crashes')}?story=1", **STILL)
    page.get_by_role("button", name="The end", exact=True).click()
    page.get_by_role("button", name="Try it yourself").click()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "50")
    peer, suggestion = page.locator('[data-peer="4"]'), page.locator("[data-suggestion]")
    suggestion.filter(has_text="Crash peer 4").click()
    expect(peer).to_have_attribute("data-status", re.compile("crashed|removed"))
    suggestion.filter(has_text="Restart peer 4").click()
    expect(peer).to_have_attribute("data-status", "alive")
    page.go_back()
    expect(page.get_by_role("heading", level=1)).to_contain_text("At the end, six peers")


@pytest.mark.release
def test_a_graded_story_ends_on_its_grade_also_in_its_html_file(
    open_page: OpenPage, run_at: RunAt, address: str, tmp_path: Path
) -> None:
    run = run_at(320, f"{READ}READ_QUORUM: 3\n", "read")
    page = open_page(f"{run}?story=1", **STILL)
    file = tmp_path / "read.html"
    file.write_bytes(page.request.get(f"{address}/api{run}/run.html").body())
    for url in page.url, f"{file.as_uri()}#story=1":
        page.goto(url)
        page.get_by_role("button", name="The end", exact=True).click()
        expect(page.get_by_role("heading", level=1)).to_have_text("The run gets 31 of 40 points.")
        expect_text(page, "9 points in “Read, 1 replica down”")


#: Texts in the picture that cross its edge or are shortened.
CUT_OFF = """() => [...document.querySelectorAll(".picture svg text")].filter((text) => {
    const [box, all] = [text, text.ownerSVGElement].map((one) => one.getBoundingClientRect());
    return box.left < all.left || box.right > all.right || box.top < all.top
        || box.bottom > all.bottom || text.textContent.includes("…");
}).map((text) => text.textContent)"""


@pytest.mark.release
@pytest.mark.parametrize("font", ["DejaVu Sans", "monospace"])
def test_labels_stay_inside_the_picture(open_page: OpenPage, run_at: RunAt, font: str) -> None:
    page = open_page("/learn", **STILL)
    page.add_init_script(f"""addEventListener("DOMContentLoaded", () =>
        document.documentElement.style.setProperty("--sans", "{font}"))""")
    page.goto(page.url.replace("/learn", f"{run_at(0, READ, 'read')}?story=9"))
    expect(page.locator(".story:not(.moving) .labels")).to_contain_text("coordinator")
    for size in (360, 740), (700, 900), (1024, 768), (1280, 720), (1440, 900), (2560, 1440):
        page.set_viewport_size({"width": size[0], "height": size[1]})
        page.wait_for_function("""() => [...document.querySelectorAll(".picture svg")]
            .every((svg) => svg.viewBox.baseVal.width === svg.clientWidth)""")
        assert page.evaluate(CUT_OFF) == [], size


@pytest.mark.release
def test_story_shows_the_outcome_before_marking_the_right_answer(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(f"{run_at(0, LOST, 'lost')}?story=1")
    expect(page.get_by_text("The end", exact=True)).to_have_count(1)
    page.keyboard.press("g")
    press_until(page, ".quiz")
    expect(page.locator(".result")).to_have_text("1 answered, 2 needed")
    page.keyboard.press("1")
    seen = page.wait_for_function("""() => document.querySelector(".quiz .right")
        && [document.querySelector(".result")?.textContent]""")
    assert seen.json_value() == ["timed out"]


@pytest.mark.parametrize(
    "look",
    [
        {"color_scheme": "light"},
        {"color_scheme": "dark", "viewport": {"width": 390, "height": 844}, **STILL},
    ],
)
@pytest.mark.release
def test_story_has_no_serious_accessibility_violations(
    open_page: OpenPage, run_at: RunAt, look: dict[str, object]
) -> None:
    page = open_page(f"{run_at(0, LOST, 'lost')}?story=1", **look)
    expect(page.get_by_text("The end", exact=True)).to_have_count(1)  # the whole story is loaded
    page.keyboard.press("3")
    expect_text(page, "One copy of tea is left.")
    assert serious(page) == []

    page.keyboard.press("g")
    page.keyboard.press("PageDown")
    expect_text(page, "a single peer could be out of date")
    page.keyboard.press("PageDown")
    expect(page.get_by_role("heading", level=1)).to_have_text("What answer will the client get?")
    assert serious(page) == []


@pytest.mark.release
def test_a_wrong_answer_has_the_colour_of_failure(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(f"{run_at(0, STALE_READ, 'stale')}?story=1", **STILL)
    expect(page.get_by_text("The end", exact=True)).to_have_count(1)
    page.keyboard.press("End")
    expect_text(page, "One answer was wrong.")
    page.keyboard.press("PageUp")
    expect_text(page, "The peers did this without a request from a client.")
    page.keyboard.press("PageUp")
    expect(page.locator("h1 .wrong")).to_contain_text("It gets old. That is wrong")
    expect(page.locator(".result.bad")).to_have_text("= old")
    fills = "all => new Set(all.map(one => getComputedStyle(one).fill)).size"
    assert page.locator(".result, .seat.yes").evaluate_all(fills) == 1
    assert serious(page) == []
