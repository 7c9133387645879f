"""Watching a run: start a scenario, move in time, see the grade."""

import re
from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Page, expect
from tests.browser.conftest import LONG
from tests.browser.workbench import (
    expect_state,
    expect_text,
    expect_tick,
    open_share,
    option,
    status,
    view_field,
    visit,
)

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]
Post = Callable[[str, dict[str, Any]], dict[str, Any]]

READ = "MAX_NNB: 10\nCRUD_TEST: READ\n"


def peers(page: Page) -> list[str]:
    """Return the accessible names of the ring's peers."""
    labels = page.locator("[data-peer]").evaluate_all("all => all.map(e => e.ariaLabel)")
    return [str(label) for label in labels]


TICK = "+document.querySelector('[data-tick]').dataset.tick"


def tick(page: Page) -> int:
    return int(page.locator("[data-tick]").get_attribute("data-tick") or -1)


def expect_snapshot(page: Page, wanted: int) -> None:
    """Wait until the cursor is at a tick and its snapshot is drawn."""
    expect_tick(page, wanted)
    expect(page.get_by_role("group", name=f"Ring at tick {wanted}", exact=True)).to_be_visible()


@pytest.mark.release
def test_a_finished_run_can_be_rewound_or_run_again(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(30, "MAX_NNB: 3\nTICKS: 30\nSEED: 7\n", "short"))
    expect_text(page, "Press Play or add an action to continue.")
    before = page.url
    option(page, "Time", "Rewind").click()
    expect_snapshot(page, 0)
    expect(page.get_by_text("Press Play or add an action to continue.")).to_have_count(0)
    page.locator("body").press("End")
    option(page, "Time", "Run again").click()
    expect(page).not_to_have_url(re.compile(re.escape(before.split("?")[0])))
    open_share(page)
    expect(page.get_by_label("Seed", exact=True)).to_have_value("7")


def test_clicking_a_check_shows_its_evidence_and_moves_the_cursor(
    page: Page, run_at: RunAt
) -> None:
    run = run_at(300, READ, "read")
    visit(page, run)
    check = page.locator('[data-check="read.3.1"]')
    expect(check).to_contain_text("9/9")
    check.click()
    expect(page.locator("[data-banner=past]")).to_be_visible()
    first = page.locator("li", has=check).locator("button.line").first
    expect(first).to_contain_text("READ OPERATION")
    before = tick(page)
    first.click()
    page.wait_for_function(f"before => {TICK} !== before", arg=before)
    seen = tick(page)
    assert 0 < seen < 300
    expect_snapshot(page, seen)
    # All rows are as of that tick. The open row shows the log lines so far.
    expect(page.locator("[data-total]")).to_contain_text("12 points so far")
    expect(page.locator("li", has=check)).to_have_attribute("data-verdict", "pending")
    expect(first).to_contain_text("READ OPERATION")


def test_the_cursor_is_dragged_to_the_past_and_back(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(300))
    expect_snapshot(page, 299)
    slider = page.get_by_role("slider", name="Tick")
    box = slider.bounding_box()
    assert box is not None
    page.mouse.move(box["x"] + box["width"] * 0.6, box["y"] + 20)
    page.mouse.down()
    page.mouse.move(box["x"] + box["width"] * 0.25, box["y"] + 20, steps=6)
    page.mouse.up()
    page.wait_for_function(f"() => 90 < {TICK} && {TICK} < 110")  # drawn with the next frame
    seen = tick(page)
    expect_snapshot(page, seen)
    expect(page).to_have_url(re.compile(f"tick={seen}"))
    page.get_by_role("button", name="Back to live").click()
    expect_snapshot(page, 299)


def test_the_past_can_be_replayed(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(400) + "?tick=390")
    expect_snapshot(page, 390)
    page.get_by_role("button", name="Play from here").click()
    expect_snapshot(page, 399)
    expect(page.locator("[data-banner=past]")).to_have_count(0)


@pytest.mark.release
def test_two_pages_show_the_same_run(open_page: OpenPage, run_at: RunAt, post: Post) -> None:
    run = run_at(100, LONG, "long")
    post(f"{run}/speed", {"speed": 5})
    first, second = open_page(run), open_page(run)
    first.get_by_role("button", name="Play", exact=True).click()
    expect_state(second, "running")
    second.wait_for_function("() => +document.querySelector('[data-tick]').dataset.tick > 110")
    second.get_by_role("region", name="Timeline").get_by_role("button", name="Pause").click()
    expect_state(first, "paused")
    # the last frame may arrive after the state "paused": get the tick from the server
    at = first.evaluate("run => fetch('/api' + run).then((r) => r.json()).then((i) => i.tick)", run)
    expect_snapshot(first, at - 1)
    expect_snapshot(second, at - 1)
    assert peers(first) == peers(second)


@pytest.mark.release
def test_an_unknown_run_or_address_is_reported_with_a_link(open_page: OpenPage) -> None:
    page = open_page("/runs/%E0%A4%A")
    expect(page.get_by_role("heading", name="Page not found")).to_be_visible()
    page.get_by_role("link", name="Choose a scenario or a run").click()
    expect(page.get_by_role("heading", name="All scenarios")).to_be_visible()
    visit(page, "/runs/nosuchrun")
    expect_text(page, "nosuchrun")
    page.get_by_role("link", name="Choose a scenario or another run").click()
    expect(page.get_by_role("heading", name="All scenarios")).to_be_visible()


@pytest.mark.release
def test_invalid_parameters_of_an_address_are_ignored(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(120) + "?tab=matrix&view=55")
    expect_snapshot(page, 119)
    expect(page.get_by_role("tab", name="Ring")).to_have_attribute("aria-selected", "true")
    expect(view_field(page, "Seen by")).to_have_value("0")


def test_counts_are_plotted(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(200) + "?tab=counts")
    expect(page.locator("[data-chart]")).to_contain_text(["lost 0", "listed 90", "copies 300"])
    option(page, "View", "Show as").click()
    expect(page.get_by_role("row", name=re.compile("^199 "))).to_be_visible()


def test_the_matrix_shows_every_local_view(page: Page, run_at: RunAt) -> None:
    run = run_at(150, "MAX_NNB: 5\nTICKS: 300\nAT 120 FAIL 3\n", "five")
    visit(page, f"{run}?tick=133&tab=members")
    matrix = page.get_by_role("application", name=re.compile("Membership matrix"))
    matrix.focus()
    for key in ("ArrowDown", "ArrowRight", "ArrowRight"):
        page.keyboard.press(key)
    # From the first cell to observer 2, member 3.
    tooltip = page.locator(".tip")
    expect(tooltip).to_contain_text("Peer 2's view of peer 3")
    expect(tooltip).to_contain_text(re.compile(r"more than T_fail = 10, so peer 2 suspects peer 3"))
    option(page, "View", "Show as").click()
    expect(page.get_by_role("row", name=re.compile("^2 "))).to_contain_text("suspected")


LARGE = "MAX_NNB: 1500\nSTARTS_PER_TICK: 1500\nTICKS: 60\nAT 25 FAIL 700\n"


@pytest.mark.release
def test_a_large_cluster_is_usable(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(40, LARGE, "large"))
    expect_snapshot(page, 39)
    expect(status(page)).to_contain_text("Peer 700 is down")
    assert page.evaluate("document.querySelectorAll('*').length") < 1500, "not one element per peer"
    page.locator('[data-peer][tabindex="0"]').focus()
    page.keyboard.press("ArrowRight")
    reached = page.locator("[data-peer]:focus")
    expect(reached).to_have_attribute("aria-label", re.compile(r"^Peer \d+, alive, 0 copies"))
    number = reached.get_attribute("data-peer")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name=f"Peer {number}")).to_be_visible()
    page.keyboard.press("Escape")
    view_field(page, "Select a peer or a key").fill("700")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name=re.compile("Peer 700"))).to_contain_text("crashed")
    page.keyboard.press("Escape")
    page.get_by_role("button", name="One tick forward").click()
    expect_snapshot(page, 40)
    the_matrix_of_a_large_cluster_explains_its_cells(page)


def the_matrix_of_a_large_cluster_explains_its_cells(page: Page) -> None:
    page.get_by_role("button", name="Enlarge Membership").click()
    expect_text(page, "Each cell covers 2 observers and 2 members, and shows the oldest heartbeat")
    matrix = page.get_by_role("application", name=re.compile("1500 observers by 1500 members"))
    matrix.focus()
    for key in ("ArrowDown", "ArrowRight", "ArrowRight"):
        page.keyboard.press(key)
    tooltip = page.locator(".tip")
    expect(tooltip).to_contain_text("Oldest of 2 × 2 heartbeats")
    expect(tooltip).to_contain_text("Peers 3 to 4 about peers 5 to 6: the oldest heartbeat is")
    expect(option(page, "View", "Ring order")).to_have_count(0)
