"""A run has one banner, which keeps its size, and a grade panel that agrees with it."""

import re

import pytest
from playwright.sync_api import expect
from tests.browser.legible import expect_legible
from tests.browser.main_job import READ_CONF
from tests.browser.workbench import (
    expect_text,
    expect_tick,
    fetch_grade,
    part,
    sentences,
    status,
    visit,
)

pytestmark = pytest.mark.slow

LAPTOP = {"width": 1366, "height": 768}
WINDOWS = [
    {"width": 360, "height": 740},
    {"width": 768, "height": 1024},
    LAPTOP,
    {"width": 1920, "height": 1080},
]
CREATE_CONF = "MAX_NNB: 10\nCRUD_TEST: CREATE\n"
#: A scenario, the lines to add to it, and the outcome.
FAULTS = {
    "crash": (READ_CONF, "AT 120 FAIL 3", "passed"),
    "loss-and-crash": (READ_CONF, "AT 120 DROP 0.3\nAT 160 FAIL 3", "passed"),
    "split-and-crash": (READ_CONF, "AT 120 PARTITION HALVES\nAT 140 FAIL 3", "undecided"),
    "all-replicas": (CREATE_CONF, "AT 130 FAIL 5\nAT 130 FAIL 8\nAT 130 FAIL 10", "failed"),
}
#: Before any fault, during the recovery, after the answers, and at the end.
TICKS = [110, 135, 220, 370, 699]


def open_tick(page, path, tick):
    """Open a tick of a finished run, and wait for its grade."""
    visit(page, path if tick == TICKS[-1] else f"{path}?tick={tick}")
    expect_tick(page, tick)
    expect(page.locator("[data-grade-tick]")).to_have_attribute("data-grade-tick", str(tick + 1))


@pytest.mark.parametrize(("scenario", "lines", "outcome"), FAULTS.values(), ids=FAULTS)
@pytest.mark.release
def test_banner_and_grade_are_legible_and_the_ring_does_not_move(
    page, run_at, scenario, lines, outcome
):
    path = run_at(700, f"{scenario}\n{lines}\n", "read")
    ring_boxes = {window["width"]: [] for window in WINDOWS}
    for tick in TICKS:
        open_tick(page, path, tick)
        for window in WINDOWS:
            page.set_viewport_size(window)
            expect_legible(status(page))
            expect_legible(part(page, "grade"))
            box = page.locator("[data-picture=ring]").bounding_box()
            ring_boxes[window["width"]].append((round(box["y"]), round(box["height"])))
    assert {width: len(set(boxes)) for width, boxes in ring_boxes.items()} == dict.fromkeys(
        ring_boxes, 1
    ), ring_boxes

    page.set_viewport_size(LAPTOP)
    expect(status(page)).to_have_attribute("data-outcome", outcome)
    cause = fetch_grade(page)["verdict"]["answers"][0]["detail"]
    expect(sentences(page, "detail").filter(visible=False)).to_have_count(0)
    assert " ".join(sentences(page, "detail").all_inner_texts()) == cause


@pytest.mark.parametrize(("scenario", "lines", "outcome"), FAULTS.values(), ids=FAULTS)
@pytest.mark.release
def test_grade_panel_agrees_with_the_result(page, run_at, scenario, lines, outcome):
    open_tick(page, run_at(700, f"{scenario}\n{lines}\n", "read"), 699)
    panel = part(page, "grade")
    states = panel.locator("li").evaluate_all(
        "rows => rows.map(({ dataset }) => dataset.state ?? dataset.verdict)"
    )
    worst = next(state for state in ("failed", "doubtful", "passed") if state in states)
    assert worst == {"undecided": "doubtful"}.get(outcome, outcome)

    grade = fetch_grade(page)
    total = grade["mp2"]["total"]
    expect(panel.locator("[data-total]")).to_contain_text(
        f"{total} of {grade['mp2']['max']} points"
    )
    is_all_good = outcome == "passed" and total == grade["mp2"]["max"]
    expect(panel.locator("[data-total] .good")).to_have_count(int(is_all_good))
    keys = grade["verdict"]["tolerance"]["keys"]
    count = keys["lost"] or keys["intact"]
    expect(panel.locator("[data-result-row=Keys]")).to_contain_text(f"{count} of 100")


def test_lost_keys_have_a_why_in_the_banner_the_events_and_the_grade(page, run_at):
    scenario, lines, _ = FAULTS["all-replicas"]
    path = run_at(700, f"{scenario}\n{lines}\n", "create")
    red_event = part(page, "events").get_by_role("listitem").filter(has_text="on no running peer")
    for place in status(page), red_event, page.locator("[data-result-row=Keys]"):
        open_tick(page, path, 699)
        place.get_by_role("button", name="Why?").click()
        expect(page).to_have_url(re.compile("why=key%3D"))
        expect_text(page, re.compile(r"crashed.*, so key \w+ is lost\."))


@pytest.mark.release
def test_details_have_the_sentences_that_do_not_fit_on_a_phone(page, run_at):
    scenario, lines, _ = FAULTS["all-replicas"]
    page.set_viewport_size(WINDOWS[0])
    open_tick(page, run_at(700, f"{scenario}\n{lines}\n", "read"), 699)
    expect(sentences(page, "advice").last).to_be_hidden()
    status(page).get_by_role("button", name="Details").click()
    advice = fetch_grade(page)["verdict"]["answers"][0]["advice"]
    expect(status(page).locator("[data-full-text]")).to_contain_text(advice.replace("`", ""))


@pytest.mark.release
def test_both_sides_of_a_split_are_in_sight_on_a_phone(page, run_at):
    page.set_viewport_size(WINDOWS[0])
    open_tick(page, run_at(700, f"{READ_CONF}\nAT 120 PARTITION HALVES\n", "read"), 220)
    timeline = page.get_by_role("region", name="Timeline").bounding_box()
    captions = page.locator("[data-side] > p")
    expect(captions).to_have_count(2)
    upper, lower = (caption.bounding_box() for caption in captions.all())
    assert upper["y"] < lower["y"]
    assert lower["y"] + lower["height"] <= timeline["y"] + 1


@pytest.mark.parametrize(("scenario", "tick"), [("read", 400), ("singlefailure", 700)])
def test_now_make_it_fail_ends_in_failed(page, post, scenario, tick):
    run = post("/runs", {"scenario": scenario, "tick": tick, "paused": True, "speed": 500})
    visit(page, f"/runs/{run['id']}")
    status(page).get_by_role("button", name="Now make it fail").click()
    status(page).locator("[data-suggestion]").click()
    expect(status(page)).to_have_attribute("data-outcome", "failed")
    assert fetch_grade(page)["verdict"]["outcome"] == "failed"


def test_a_run_that_no_fault_is_certain_to_fail_offers_no_challenge(page, post):
    run = post("/runs", {"scenario": "multifailure", "tick": 700, "paused": True})
    visit(page, f"/runs/{run['id']}")
    expect(status(page)).to_have_attribute("data-outcome", "passed")
    expect(status(page).get_by_role("button", name="Now make it fail")).to_have_count(0)
    expect(page.locator("[data-result-row=Keys]")).to_have_count(0)
