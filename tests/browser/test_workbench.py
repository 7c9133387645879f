"""The workbench on a small laptop: all parts around a large ring, and a run without an end."""

from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Page, expect
from tests.browser.in_sight import expect_little_in_sight
from tests.browser.workbench import (
    action,
    expect_state,
    expect_text,
    expect_tick,
    part,
    status,
    visit,
)

OpenPage = Callable[..., Page]
Post = Callable[[str, dict[str, Any]], dict[str, Any]]

#: Of the circle through the peers.
DIAMETER = """peer => {
    const [a, b] = [peer, peer.ownerSVGElement].map(one => one.getBoundingClientRect());
    return Math.hypot(a.left + a.right - b.left - b.right, a.top + a.bottom - b.top - b.bottom);
}"""


@pytest.mark.release
def test_finished_run_is_summarized_and_can_be_zoomed_and_continued(
    open_page: OpenPage, post: Post
) -> None:
    run = post("/runs", {"scenario": "read", "paused": True, "tick": 700, "speed": 5})["id"]
    page = open_page(
        f"/runs/{run}",
        viewport={"width": 1280, "height": 720},
        has_touch=True,
        reduced_motion="reduce",
    )
    peer = page.locator('[data-peer="8"]')
    expect(status(page)).to_contain_text("good: Passed all 6 checks.")
    expect(part(page, "events")).to_contain_text("Read of banut succeeds")
    for name in "members", "events", "grade":
        expect(part(page, name)).to_be_in_viewport(ratio=0.99)
    page.keyboard.press("e")
    expect(page.get_by_role("main")).to_contain_text("fails, as the test requires: no such key")

    page.keyboard.press("c")
    timeline = page.get_by_role("slider", name="Tick")
    first_tick = page.locator("[data-chart] text.x").first
    expect(first_tick).to_have_text("0")

    def pinch() -> None:
        box = timeline.bounding_box()
        assert box is not None
        screen = page.context.new_cdp_session(page)
        for kind, xs in ("Start", (880, 920)), ("Move", (800, 1000)), ("End", ()):
            fingers = [
                {"x": x, "y": box["y"] + box["height"] / 2, "id": i} for i, x in enumerate(xs)
            ]
            touch = {"type": f"touch{kind}", "touchPoints": fingers}
            screen.send("Input.dispatchTouchEvent", touch)

    timeline.hover()
    for zoom in lambda: page.mouse.wheel(0, -400), lambda: page.keyboard.press("z"), pinch:
        zoom()
        expect(first_tick).not_to_have_text("0")
        expect(timeline).to_have_attribute("aria-valuenow", "699")
        page.keyboard.press("0")
        expect(first_tick).to_have_text("0")
    page.keyboard.press("r")

    peer.click()
    action(page, "Crash").click()
    expect(peer).not_to_have_attribute("data-status", "alive")
    expect_text(page, "Your action has taken effect.")
    expect(page.locator("[data-total]")).to_have_text("40 of 40 points")
    assert peer.locator(".target").evaluate(DIAMETER) >= 340

    page.get_by_role("button", name="More faults", exact=True).click()
    page.locator("[data-fault=restart-memory-kept]").click()
    page.locator("[data-form]").get_by_label("Peer", exact=True).fill("8")
    expect_state(page, "paused")
    page.locator("[data-form]").get_by_role("button", name="Inject").click()
    expect(peer).to_have_attribute("data-status", "alive")
    page.go_back()
    expect(status(page)).to_contain_text("Passed all 6 checks")


def read_at(post: Post, tick: int) -> str:
    return "/runs/" + post("/runs", {"scenario": "read", "paused": True, "tick": tick + 1})["id"]


@pytest.mark.parametrize("tick", [236, 699])
def test_workbench_limits_how_much_is_visible_at_once(page: Page, post: Post, tick: int) -> None:
    visit(page, read_at(post, tick))
    expect(page.locator("[data-total]")).to_be_visible()
    expect(part(page, "events")).to_contain_text("Read of banut")
    expect_little_in_sight(page)


@pytest.mark.release
def test_all_panels_fit_into_a_notebook_cell(page: Page, post: Post) -> None:
    page.set_viewport_size({"width": 900, "height": 640})
    visit(page, read_at(post, 236))
    for name in "members", "events", "grade":
        expect(part(page, name)).to_be_in_viewport(ratio=0.99)


@pytest.mark.release
@pytest.mark.parametrize(
    ("tab", "key", "title", "text"),
    [("operations", "o", "Events", "Read of banut"), ("guarantees", "u", "Grade", "Durability")],
)
def test_operations_and_guarantees_open_by_url_and_by_shortcut(
    page: Page, post: Post, tab: str, key: str, title: str, text: str
) -> None:
    visit(page, f"{read_at(post, 236)}?tick=160&tab={tab}")
    expect_tick(page, 160)
    view = page.get_by_role("tabpanel", name=title)
    expect(view).to_contain_text(text)
    page.keyboard.press("r")
    expect(view).to_have_count(0)
    page.keyboard.press(key)
    expect(view).to_contain_text(text)


@pytest.mark.release
def test_filter_lists_grouped_operations_individually(page: Page, post: Post) -> None:
    visit(page, f"{read_at(post, 160)}?tab=operations&find=create")
    expect(page.locator("[data-transaction]")).to_have_count(100)


@pytest.mark.release
def test_split_button_is_disabled_with_fewer_than_two_members(page: Page, post: Post) -> None:
    visit(page, f"{read_at(post, 20)}?tick=0")
    split = page.get_by_role("button", name="Split network")
    expect(split).to_be_disabled()
    expect(split).to_have_attribute(
        "title", "This fault needs at least 2 live members, but the group has 1."
    )
    page.keyboard.press("End")
    expect(split).to_be_enabled()
