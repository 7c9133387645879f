"""Lessons: by keyboard, left and resumed, presented, edited, and on a phone."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect
from tests.browser.test_access import serious
from tests.browser.workbench import expect_text, open_share

OpenPage = Callable[..., Page]

STILL = {"reduced_motion": "reduce"}
SMALL = "MAX_NNB: 4\nTICKS: 40\nSEED: 1\n"


def arrive(page: Page, headline: str) -> None:
    """Wait until the stage stands still under a headline."""
    expect(page.locator(".story:not(.moving) h1")).to_contain_text(headline)


def go_on(page: Page, headline: str) -> None:
    page.keyboard.press("PageDown")
    arrive(page, headline)


def press(page: Page, button: str) -> None:
    page.get_by_role("button", name=button, exact=True).click()


def test_lesson_can_be_completed_left_for_the_workbench_and_resumed(open_page: OpenPage) -> None:
    page = open_page("/learn", **STILL)
    link = page.get_by_role("link", name=re.compile("A quorum is lost"))
    expect(link).to_be_visible()
    assert serious(page) == []
    link.press("Enter")
    arrive(page, "Three peers keep milk.")
    assert page.locator("button, a, input, select").count() <= 12
    go_on(page, "Two replicas crash.")
    go_on(page, "What will happen?")
    page.keyboard.press("1")
    reason = page.get_by_role("main").get_by_role("status")
    expect(reason).to_contain_text("Wrong. One answer is not enough")
    expect(page.get_by_role("button", name="(right)")).to_contain_text("It times out")
    expect(page.locator(".result")).to_have_text("timed out")  # the run has played first
    assert serious(page) == []

    go_on(page, "The read times out.")
    press(page, "Why did it time out?")
    page.locator("li.root").first.get_by_role("button").first.click()
    press(page, "Return to this scene")  # that step has moved to the crash
    expect(page.locator(".when b")).to_have_text("tick 62")

    page.keyboard.press("p")  # for an audience a choice is marked, and the next press reveals
    go_on(page, "the client tries once more")
    page.keyboard.press("2")
    expect(page.locator(".quiz [aria-pressed=true]")).to_contain_text("It succeeds")
    expect(reason).to_have_count(0)
    page.keyboard.press("PageDown")
    expect(reason).to_contain_text("Right.")
    expect(page.locator(".when b")).to_have_text("tick 102")  # the answer lies two steps ahead
    go_on(page, "One copy becomes three.")
    expect(page.locator(".when")).to_contain_text("once more, step by step")
    page.keyboard.press("p")

    go_on(page, "The next read succeeds.")
    press(page, "Try it yourself")
    expect(page.locator("[data-suggestion]")).to_contain_text("Crash")
    page.get_by_role("link", name="Back to the lesson").click()
    arrive(page, "The next read succeeds.")
    press(page, "Open the workbench here")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "102")
    page.go_back()
    expect(page.get_by_role("link", name="Next lesson")).to_be_visible()
    page.goto(page.url.replace("/quorum-lost", ""))
    expect(page.get_by_role("link", name=re.compile("A quorum is lost.*done"))).to_be_visible()


@pytest.mark.release
def test_a_split_ring_and_a_question_fit_a_dark_phone(open_page: OpenPage) -> None:
    page = open_page("/learn", viewport={"width": 360, "height": 740}, color_scheme="dark")
    link = page.get_by_role("link", name=re.compile("A partition"))
    expect(link).to_be_visible()
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    assert serious(page) == []
    link.click()
    arrive(page, "Three peers hold one key.")
    go_on(page, "Two sides, two readers.")
    go_on(page, "Which of the two reads")
    page.get_by_role("button", name="Both").click()
    expect(page.get_by_role("main").get_by_role("status")).to_be_in_viewport()
    heights = page.locator(".world").evaluate_all("all => all.map(one => one.clientHeight)")
    assert [height > 200 for height in heights] == [True, True]
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    assert serious(page) == []


@pytest.mark.release
def test_properties_follow_the_cursor_and_link_to_their_first_violation(
    open_page: OpenPage, post: Callable[..., dict[str, str]]
) -> None:
    text = "MAX_NNB: 10\nTICKS: 300\nSEED: 2\nAT 60 PARTITION 1-5 | 6-10 UNTIL 200\n"
    run = post("/runs", {"text": text, "name": "split", "paused": True, "tick": 190})
    page = open_page(f"/runs/{run['id']}", **STILL)
    row = page.locator('[data-property="accuracy"]')
    expect(row).to_contain_text("violated")
    expect(row).to_contain_text(re.compile(r"although peer \d+ was alive"))
    row.get_by_role("button").first.click()
    expect(page.locator('[data-property="agreement"]')).to_contain_text("not yet decided")
    page.keyboard.press("Home")
    page.keyboard.press("Shift+ArrowRight")
    page.keyboard.press("Shift+ArrowRight")
    expect(row).to_contain_text("holds")


@pytest.mark.release
def test_detective_lesson_finds_and_shows_the_violated_guarantee(
    open_page: OpenPage,
) -> None:
    page = open_page("/", **STILL)
    page.get_by_role("link", name=re.compile("Learn")).first.click()
    page.get_by_role("link", name=re.compile("Detective")).click()
    arrive(page, "Without faults, everything works")
    go_on(page, "The first case.")
    press(page, "Find a failure")
    page.get_by_role("dialog").get_by_role("button", name=re.compile("See tick")).first.click()

    properties = page.locator("[data-panel=properties]")
    expect(properties).to_contain_text("violated")
    arrive(page, "The first case.")
    go_on(page, "Which rule")
    page.keyboard.press("2")
    reason = page.get_by_role("main").get_by_role("status")
    expect(reason).to_contain_text("Right.")
    page.keyboard.press("PageDown")
    expect(properties).to_have_count(0)
    arrive(page, "The second case.")
    page.keyboard.press("PageUp")
    expect(properties).to_contain_text("violated")
    arrive(page, "The first case.")
    go_on(page, "Which rule")
    expect(reason).to_contain_text("Right.")


@pytest.mark.release
def test_custom_story_can_be_loaded_from_a_file_and_shared_as_a_link(
    open_page: OpenPage, run_at: Callable[..., str], address: str, tmp_path: Path
) -> None:
    page = open_page(f"{run_at(0, SMALL, 'small')}?story=1", **STILL)
    open_share(page)
    with page.expect_download() as download:
        page.get_by_role("link", name="lesson.toml").click()
    text = download.value.path().read_text(encoding="utf-8")
    file = tmp_path / "monday.toml"
    file.write_text(text.replace("Four peers have found each other.", "Good morning."), "utf-8")

    page.goto(f"{address}/learn")
    page.get_by_label("Choose a lesson's .toml file").set_input_files(file)
    caption = page.get_by_role("heading", level=1)
    expect(caption).to_have_text("Good morning.")
    link = page.url
    page.goto(address)
    page.goto(link)
    expect(caption).to_have_text("Good morning.")

    file.write_text("title = 7", "utf-8")
    page.goto(f"{address}/learn")
    page.get_by_label("Choose a lesson's .toml file").set_input_files(file)
    expect_text(page, "monday.toml")


@pytest.mark.release
def test_lesson_step_shows_its_highlighted_panels(open_page: OpenPage, tmp_path: Path) -> None:
    file = tmp_path / "panels.toml"
    file.write_text(
        f'title = "Panels"\nsummary = "All."\nminutes = 1\nscenario = """{SMALL}"""\n'
        '[[steps]]\nwait = "tick 20"\ntext = "Crash it."\n'
        'highlight = ["peer 3", "panel selected", "panel faults", "panel timeline"]\n'
    )
    page = open_page("/learn", **STILL)
    page.get_by_label("Choose a lesson's .toml file").set_input_files(file)
    arrive(page, "Crash it.")
    expect(page.get_by_role("heading", name="Faults", exact=True)).to_be_visible()
    expect(page.get_by_role("slider").first).to_be_visible()
    card = page.get_by_role("region", name="Selected")
    expect(card.get_by_role("button", name="Crash")).to_be_enabled()


@pytest.mark.release
def test_story_can_be_edited_in_place_and_shared(
    open_page: OpenPage, run_at: Callable[..., str]
) -> None:
    page = open_page(f"{run_at(0, f'{SMALL}AT 20 CREATE tea hot', 'small')}?story=1", **STILL)
    arrive(page, "Four peers")
    page.get_by_role("heading", level=1).click()
    caption = page.get_by_role("textbox", name="Caption")
    expect(caption).to_be_focused()
    caption.fill("Good {morning}.")
    page.reload()
    press(page, "Edit draft")  # even a caption with a mistake is kept
    expect(caption).to_have_value("Good {morning}.")
    expect(page.get_by_role("main").get_by_role("alert")).to_contain_text(
        "Scene 1: the placeholder {morning}"
    )
    caption.fill("Good morning.")

    press(page, "Add a question")
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Right if").last.fill("operation 1 ends")
    press(page, "Check and save")
    expect(dialog.get_by_role("alert")).to_contain_text("exactly one choice must become true")
    assert serious(page, "dialog") == []
    press(page, "Remove answer 3")
    press(page, "Check and save")
    expect(page.get_by_role("region", name="Question")).to_contain_text(
        "right:The operation succeeded"
    )

    arrive(page, "Edit scene 1")
    go_on(page, "Edit scene 2")
    press(page, "Delete this scene")
    expect(caption).to_have_value(re.compile("^At the end"))
    expect(page.locator(".when b")).to_have_text("tick 39")

    press(page, "Text")
    text = page.get_by_role("textbox", name="The lesson as text")
    expect(text).to_be_focused()
    page.keyboard.insert_text("oops\n")
    press(page, "Close")
    press(page, "Text")
    press(page, "Apply")
    expect(dialog.get_by_role("alert")).to_contain_text(re.compile(r"line \d+ cannot be.*oops"))
    assert page.evaluate("getSelection().anchorNode.textContent").startswith("oops")
    press(page, "Revert")
    press(page, "Apply")
    press(page, "Done")
    page.wait_for_url(re.compile("/learn#"))

    page = open_page(f"/learn#{page.url.partition('#')[2]}", **STILL)  # another browser
    arrive(page, "Good morning.")
    go_on(page, "What answer will the client get?")
    page.keyboard.press("PageDown")
    expect(page.get_by_role("button", name="(right)")).to_be_visible()
    go_on(page, "At the end")
