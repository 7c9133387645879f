"""In a small window, the banner, the ring, all checks and Play are in sight together."""

import json
from itertools import pairwise

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import ROOT
from tests.browser.diagnostics import serving
from tests.browser.workbench import expect_tick, part, selected, status, visit

from ringscope.benchmarks.browser import ask

pytestmark = pytest.mark.slow

WINDOWS = [(1366, 650), (1024, 730), (914, 640)]
COURSE = ["singlefailure", "create", "update"]

#: A new size takes one frame to move the panels, and another to redraw their contents.
SETTLE = "async () => { for (const _ of [1, 2, 3]) await new Promise(requestAnimationFrame); }"


def resize(page, width, height):
    page.set_viewport_size({"width": width, "height": height})
    page.evaluate(SETTLE)


def guarantees(page):
    return part(page, "grade").get_by_text("Guarantees", exact=True)


def open_run(page, post, scenario, fault=None, query=""):
    path = "/runs/" + post("/runs", {"scenario": scenario, "paused": True, "tick": 90})["id"]
    if fault:
        post(f"{path}/actions", {"line": fault})
    post(f"{path}/step", {"ticks": 610})
    visit(page, path + query)
    expect(guarantees(page)).to_be_attached()


def measure_ring(page):
    page.evaluate(SETTLE)
    return page.locator("[data-picture=ring] circle.track").bounding_box()


def expect_main_parts_in_sight(page, min_diameter):
    for element in (
        status(page),
        page.locator("[data-picture=ring]"),
        page.locator("[data-total]"),
        page.locator("[data-check]").last,
        guarantees(page),
        page.locator("button.play"),
    ):
        expect(element).to_be_in_viewport(ratio=0.99)
    assert measure_ring(page)["width"] >= min_diameter
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


@pytest.mark.parametrize("scenario", COURSE)
def test_course_scenario_fits_with_a_fault_and_a_selected_peer(page, post, scenario):
    open_run(page, post, scenario, "DROP 0.6", "?peer=3")
    for window in WINDOWS:
        resize(page, *window)
        expect_main_parts_in_sight(page, min_diameter=250)
        expect(selected(page).get_by_role("heading").first).to_be_in_viewport()
    resize(page, 860, 640)
    expect_main_parts_in_sight(page, min_diameter=250)


@pytest.mark.release
def test_rings_of_a_split_get_the_width_of_the_left_column(page, post):
    open_run(page, post, "update", "PARTITION HALVES")
    for window in WINDOWS:
        resize(page, *window)
        expect(guarantees(page)).to_be_in_viewport(ratio=0.99)
        assert page.locator("[data-picture=ring]").bounding_box()["width"] >= 560


@pytest.mark.release
def test_served_node_fits_with_its_advice_and_output(open_page, tmp_path):
    source = (ROOT / "testcases/nodes/gossip.py").read_text(encoding="utf-8")
    file = tmp_path / "mine.py"
    file.write_text(source.replace("del self.members[peer]", "print(peer)"), encoding="utf-8")
    page = open_page("/nowhere")
    with serving(tmp_path / "instance", str(file)) as address:
        conf = (ROOT / "testcases/singlefailure.conf").read_text(encoding="utf-8")
        body = {"text": f"NODE: mine\n{conf}", "paused": True, "tick": 200}
        page.goto(f"{address}/runs/{json.loads(ask(f'{address}/api/runs', body))['id']}")
        expect(page.get_by_role("region", name="Your progress")).to_be_visible()
        for window in WINDOWS:
            resize(page, *window)
            expect_main_parts_in_sight(page, min_diameter=220)


@pytest.mark.release
def test_events_fill_their_column_and_matrix_labels_keep_apart(page, post):
    open_run(page, post, "read")
    for window in WINDOWS:
        resize(page, *window)
        desk = page.get_by_role("main").bounding_box()
        assert part(page, "events").bounding_box()["height"] >= desk["height"] - 2
        labels = [text.bounding_box() for text in part(page, "members").locator(".column").all()]
        assert min(b["x"] - a["x"] - a["width"] for a, b in pairwise(labels)) >= 5


@pytest.mark.release
def test_ring_keeps_its_size_and_place_during_a_run(page, post):
    resize(page, *WINDOWS[-1])
    path = "/runs/" + post("/runs", {"scenario": "read", "paused": True, "tick": 5})["id"]
    visit(page, path)
    expect_tick(page, 4)
    first = measure_ring(page)
    for before, tick in pairwise([4, 103, 152, 230, 290, 699]):
        if before == 152:
            post(f"{path}/actions", {"line": "DROP 0.3"})
        post(f"{path}/step", {"ticks": tick - before})
        expect_tick(page, tick)
        assert measure_ring(page) == first, tick
    post(f"{path}/branches", {"tick": 100})
    visit(page, f"{path}?tick=200")
    expect(page.get_by_role("region", name="Branches")).to_be_visible()
    assert measure_ring(page) == first


@pytest.mark.release
def test_legend_opens_over_the_ring_and_moves_nothing(page, post):
    resize(page, 914, 640)
    open_run(page, post, "read", query="?tick=230")
    ring = measure_ring(page)
    legend = page.get_by_role("list", name="Legend")
    expect(legend).to_have_count(0)
    page.get_by_role("button", name="Legend").click()
    expect(legend).to_be_in_viewport(ratio=0.99)
    assert measure_ring(page) == ring
    status(page).click(position={"x": 2, "y": 2})
    expect(legend).to_have_count(0)


def test_tab_key_goes_from_left_to_right_and_stops_at_one_event(page, post):
    open_run(page, post, "read")
    lines = part(page, "events").get_by_role("listitem")
    lines.first.get_by_role("button").first.focus()
    page.keyboard.press("ArrowDown")
    expect(lines.nth(1).get_by_role("button").first).to_be_focused()
    stops = []
    while "members" not in stops:
        page.keyboard.press("Tab")
        stops.append(page.evaluate("document.activeElement.closest('[data-part]')?.dataset.part"))
    assert stops == sorted(stops, key=["events", None, "grade", "members"].index)
    assert stops.count("events") <= 2  # These are the line's "Why?" and "more events".


def test_phone_keeps_the_score_of_the_cursor_in_sight(page, post):
    resize(page, 360, 640)
    open_run(page, post, "read", query="?tick=200")
    score = page.locator("[data-score]")
    expect(score).to_contain_text("12/40")
    expect(score).to_be_in_viewport(ratio=0.99)
    part(page, "members").scroll_into_view_if_needed()
    page.keyboard.press("End")
    expect(score).to_contain_text("40/40")
    expect(score).to_be_in_viewport(ratio=0.99)
