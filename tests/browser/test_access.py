"""Accessibility: keyboard, screen reader, phone, both themes."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.conftest import LONG
from tests.browser.workbench import (
    action,
    expect_state,
    expect_text,
    expect_tick,
    info,
    open_branches,
    option,
    status,
    view_field,
    visit,
)

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

AXE = Path(__file__).parents[2] / "frontend/node_modules/axe-core/axe.min.js"
AUDIT = """async ([where, runOnly]) => {
    const options = { resultTypes: ["violations"], preload: false };
    const found = await axe.run(where, runOnly ? { ...options, runOnly } : options);
    return found.violations
        .filter(v => v.impact === "serious" || v.impact === "critical")
        .map(v => v.id + ": " + v.nodes.map(n => n.target + " " + n.failureSummary).join(" | "));
}"""
#: Texts smaller than 13 pixels on the screen; drawings may be scaled.
SMALL = """where => {
    const small = new Set();
    const scaled = element => {
        const scale = element.getScreenCTM?.();
        return scale ? Math.hypot(scale.a, scale.b) : 1;
    };
    const texts = document.createTreeWalker(document.querySelector(where), NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
        const [text, element] = [texts.currentNode.data.trim(), texts.currentNode.parentElement];
        const hidden = !element.checkVisibility() || element.closest(".visually-hidden, style");
        if (!text || hidden) continue;
        const size = parseFloat(getComputedStyle(element).fontSize) * scaled(element);
        if (size > 0 && size < 12.99) small.add(`${size.toFixed(1)} px: ${text.slice(0, 40)}`);
    }
    return [...small];
}"""
#: Canvases and components learn of a new theme with the next frame; colours may fade.
REPAINTED = """async () => {
    for (const _ of [1, 2]) await new Promise(requestAnimationFrame);
    for (const one of document.getAnimations()) if (one instanceof CSSTransition) one.finish();
}"""
TROUBLED = "MAX_NNB: 10\nCRUD_TEST: READ\nSEED: 7\nKEYS: 12\nAT 180 DROP 0.2 UNTIL 300\n"


def serious(page: Page, where: str = "html") -> list[str]:
    """Return serious findings of axe in a part of the page, and texts that are too small.

    The themes differ only in their colours, so the dark one is checked for contrast only.
    """
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE.read_text(encoding="utf-8"))
    dark = page.evaluate("matchMedia('(prefers-color-scheme: dark)').matches")
    found = page.evaluate(AUDIT, [where, ["color-contrast"] if dark else None])
    return [*found, *page.evaluate(SMALL, where)]


def serious_in_both_themes(page: Page, where: str = "html") -> list[str]:
    found = []
    for theme in "dark", "light":
        page.emulate_media(color_scheme=theme)  # type: ignore[arg-type]
        page.evaluate(REPAINTED)
        found += serious(page, where)
    return found


def test_workbench_has_no_serious_accessibility_violations(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(f"{run_at(240, TROUBLED, 'troubled')}?tick=191&peer=4")
    expect(action(page, "Crash")).to_be_visible()
    page.locator("[data-check]").first.click()
    assert serious_in_both_themes(page) == []
    option(page, "View", "Show as").click()
    expect(page.get_by_role("region", name="Ring as tables")).to_be_visible()
    assert serious_in_both_themes(page, "#view") == []
    page.get_by_role("button", name="Enlarge Membership").click()
    assert serious_in_both_themes(page, "#view") == []
    option(page, "View", "Show as").click()
    assert serious_in_both_themes(page, "#view") == []
    for name in "Events", "Grade":
        page.get_by_role("button", name=f"Enlarge {name}").click()
        expect(page.get_by_role("tabpanel", name=name)).to_be_visible()
        assert serious_in_both_themes(page, "#view") == []
    page.get_by_role("tab", name="Counts").click()
    expect(page.locator("[data-chart] .drawing svg").first).to_be_visible()
    assert serious_in_both_themes(page, "#view") == []
    page.get_by_role("tab", name="Ring").click()
    page.keyboard.press("Escape")
    page.locator('[data-peer="2"]').click()
    expect(page.get_by_role("heading", name="Peer 2")).to_be_visible()
    assert serious_in_both_themes(page, ".selected") == []
    page.get_by_role("button", name=re.compile("^Help")).click()
    expect(page.get_by_role("dialog", name="Keyboard and glossary")).to_be_visible()
    assert serious_in_both_themes(page, "dialog") == []


#: Pages that no other test audits, with a text by which to recognize them.
PAGES = [
    ("/", "Beyond the course"),
    ("/learn", "Learn by watching"),
    ("/learn/nowhere", "no lesson"),
    ("/runs/nowhere", "no run"),
    ("/compare/nowhere/nothing", "no run"),
    ("/nowhere", "Page not found"),
]


def test_other_pages_have_no_serious_accessibility_violations(open_page: OpenPage) -> None:
    page = open_page("/nowhere")
    for path, text in PAGES:
        visit(page, path)
        expect_text(page, text)
        assert serious_in_both_themes(page) == [], path


@pytest.mark.release
def test_the_preference_for_more_contrast_is_respected(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(f"{run_at(240, TROUBLED, 'troubled')}?tick=240&peer=4", contrast="more")
    expect(page.locator("[data-peer]")).to_have_count(10)
    quiet = page.locator(".quiet").first
    assert serious(page) == []
    assert quiet.evaluate("element => getComputedStyle(element).color") == "rgb(43, 54, 51)"


@pytest.mark.release
def test_canvases_are_drawn_with_forced_colours(open_page: OpenPage, run_at: RunAt) -> None:
    run = run_at(150)
    page = open_page("/nowhere", forced_colors="active")
    for tab in ("members", "messages"):
        visit(page, f"{run}?tick=120&tab={tab}")
        canvas = page.locator(f"[data-picture={tab}] canvas")
        expect(canvas).to_be_visible()
        page.wait_for_function(
            """tab => {
                const canvas = document.querySelector(`[data-picture=${tab}] canvas`);
                const { data } = canvas
                    .getContext("2d")
                    .getImageData(0, 0, canvas.width, canvas.height);
                const colours = new Uint32Array(data.buffer);
                return new Set(colours).size > 3;
            }""",
            arg=tab,
        )


def test_focus_is_restored_when_a_panel_or_a_peer_menu_closes(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(70, LONG, "long") + "?panel=scenario")
    main, panel = page.get_by_role("main"), page.get_by_role("region", name="Scenario")
    panel.press("Escape")
    expect(panel).to_have_count(0)
    expect(main).to_be_focused()
    opener = page.get_by_role("button", name="More faults", exact=True)
    opener.press("Enter")
    expect(page.get_by_role("region", name="Faults")).to_be_focused()
    page.keyboard.press("Escape")
    expect(opener).to_be_focused()
    view_field(page, "Select a peer or a key").fill("4")
    page.keyboard.press("Enter")
    action(page, "Crash").press("Enter")
    expect(main).to_be_focused()


@pytest.mark.release
def test_a_new_page_is_focused_and_announced(page: Page, run_at: RunAt) -> None:
    visit(page, f"{run_at(150)}?tick=100")
    expect(page.locator("[data-peer]")).to_have_count(10)
    before = page.url.split("?")[0]
    announced = page.locator("[data-narrator]")
    page.locator("body").press("ArrowLeft")
    expect(announced).to_contain_text("Looking at tick 99.")
    page.keyboard.press("Shift+B")
    expect(page).not_to_have_url(re.compile(re.escape(before)))
    expect(page.get_by_role("main")).to_be_focused()
    expect(page.get_by_role("status").filter(has_text="New branch at tick 100")).to_be_visible()


@pytest.mark.release
def test_main_region_gets_the_focus_when_its_content_is_replaced(page: Page, run_at: RunAt) -> None:
    visit(page, f"{run_at(150)}?story=1")
    main = page.get_by_role("main")
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.get_by_role("button", name="Open the workbench here").press("Enter")
    expect(main).to_be_focused()
    page.get_by_role("button", name="Story", exact=True).press("Enter")
    expect(main).to_be_focused()
    page.keyboard.press("w")
    option(page, "Time", "Branch from here").press("Enter")
    open_branches(page)
    page.get_by_role("button", name="Compare with small").press("Enter")
    expect(page.get_by_role("heading", name="Two runs compared")).to_have_count(1)
    expect(main).to_be_focused()


def test_a_phone_shows_everything_without_horizontal_scrolling(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page("/", viewport={"width": 360, "height": 740})
    expect_text(page, "Beyond the course")
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    run = run_at(150)
    for tab in "ring", "members", "counts", "events", "grade", "guarantees", "operations":
        visit(page, f"{run}?tick=120&tab={tab}")
        expect(status(page)).to_contain_text("The built-in store has 3 of 3 points")
        assert page.evaluate("document.documentElement.scrollWidth") <= 360, tab
        box = page.get_by_role("region", name="Timeline").bounding_box()
        assert box is not None
        assert round(box["y"] + box["height"]) == 740, tab


def tab_to(page: Page, wanted: Locator, most: int = 60) -> None:
    """Press Tab until the element has the focus."""
    for _ in range(most):
        page.keyboard.press("Tab")
        if wanted.evaluate("element => element === document.activeElement"):
            return
    pytest.fail(f"{wanted} cannot be reached by the Tab key")


def test_a_run_is_started_and_controlled_by_keyboard(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page("/")
    card = page.get_by_role("button", name=re.compile("^read "))
    expect(card).to_be_visible()
    tab_to(page, card)
    page.keyboard.press("Enter")
    expect(page.locator("[data-peer]")).to_have_count(10)
    expect(page.get_by_role("main")).to_be_focused()

    visit(page, run_at(70, LONG, "long"))
    expect_state(page, "paused")
    for _ in range(3):  # At the lowest speed the run cannot end before it is paused.
        page.keyboard.press("-")
    expect(page.get_by_label("Speed")).to_have_value("5")
    page.keyboard.press("Space")
    page.wait_for_function("() => +document.querySelector('[data-tick]').dataset.tick > 70")
    page.keyboard.press("Space")
    expect_state(page, "paused")
    for _ in range(2):
        page.keyboard.press("+")
    expect(page.get_by_label("Speed")).to_have_value("80")

    tab_to(page, page.locator('[data-peer][tabindex="0"]'))
    page.keyboard.press("ArrowRight")
    page.keyboard.press("Enter")
    crash, peer = action(page, "Crash"), page.locator("[data-peer]:focus")
    expect(crash).to_be_focused()
    page.keyboard.press("Escape")
    expect(crash).to_have_count(0)
    expect(peer).to_have_attribute("data-status", "alive")
    page.keyboard.press("Enter")
    expect(crash).to_be_focused()
    page.keyboard.press("Enter")
    expect(peer).to_have_attribute("data-status", "removed")
    expect_state(page, "paused")

    peer.blur()  # at a peer the arrow keys move around the ring
    cursor, body = page.locator("[data-tick]"), page.locator("body")
    live = info(page)["tick"]
    expect_tick(page, live - 1)
    body.press("ArrowRight")
    expect_tick(page, live)
    body.press("Home")
    expect_tick(page, 0)
    expect(page.locator("[data-banner=past]")).to_be_visible()
    body.press("n")
    expect(cursor).not_to_have_attribute("data-tick", "0")
    body.press("?")
    expect(page.get_by_role("dialog", name="Keyboard and glossary")).to_be_visible()
    page.keyboard.press("Escape")
    body.press("End")
    expect_tick(page, live)


def test_the_theme_is_kept(open_page: OpenPage) -> None:
    page = open_page("/", color_scheme="light")
    background = "getComputedStyle(document.body).backgroundColor"
    light = page.evaluate(background)
    page.get_by_role("button", name="Help").click()
    for name in ("system", "light"):
        page.get_by_role("button", name=f"Theme: {name}. Change it").click()
    dark = page.evaluate(background)
    assert dark != light
    page.reload()
    page.get_by_role("button", name="Help").click()
    expect(page.get_by_role("button", name="Theme: dark. Change it")).to_be_visible()
    assert page.evaluate(background) == dark
