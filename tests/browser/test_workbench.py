"""The workbench on a small laptop: all parts around a large ring, and a run without an end."""

from collections.abc import Callable
from typing import Any

from playwright.sync_api import Page, expect
from tests.browser.workbench import action, expect_state, expect_text, part, status

OpenPage = Callable[..., Page]
Post = Callable[[str, dict[str, Any]], dict[str, Any]]

#: Of the circle through the peers.
DIAMETER = """peer => {
    const [a, b] = [peer, peer.ownerSVGElement].map(one => one.getBoundingClientRect());
    return Math.hypot(a.left + a.right - b.left - b.right, a.top + a.bottom - b.top - b.bottom);
}"""


def test_a_finished_run_is_summed_up_zoomed_and_goes_on(open_page: OpenPage, post: Post) -> None:
    run = post("/runs", {"scenario": "read", "paused": True, "tick": 700, "speed": 5})["id"]
    page = open_page(
        f"/runs/{run}",
        viewport={"width": 1280, "height": 720},
        has_touch=True,
        reduced_motion="reduce",
    )
    peer = page.locator('[data-peer="8"]')
    expect(status(page)).to_contain_text("well: Passed: 40 of 40 points.")
    expect(part(page, "operations").get_by_title("2 failed as expected")).to_be_visible()
    for name in "members", "events", "grade", "guarantees", "operations":
        expect(part(page, name)).to_be_in_viewport(ratio=0.99)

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
    expect_text(page, "The graded part ended at tick 699.")
    expect(page.locator("[data-score]")).to_have_text("40/40 points")
    assert peer.locator(".target").evaluate(DIAMETER) >= 340

    page.get_by_role("button", name="More faults", exact=True).click()
    page.locator("[data-fault=restart-memory-kept]").click()
    page.locator("[data-form]").get_by_label("Peer", exact=True).fill("8")
    expect_state(page, "paused")
    page.locator("[data-form]").get_by_role("button", name="Inject").click()
    expect(peer).to_have_attribute("data-status", "alive")
    page.go_back()
    expect(status(page)).to_contain_text("Passed: 40 of 40")
