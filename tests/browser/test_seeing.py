"""The ring follows a key, a split looks like one, and *Why?* shows the deciding moment."""

import re
from urllib.parse import urlencode

import pytest
from playwright.sync_api import Page, expect
from tests.browser.in_sight import expect_little_in_sight
from tests.browser.test_main_job import findings
from tests.browser.workbench import (
    expect_state,
    expect_text,
    expect_tick,
    injected,
    open_steps,
    status,
    visit,
)
from tests.waiting import wait_until

COFFEE = "MAX_NNB: 10\nTICKS: 300\nAT 60 CREATE coffee black\n"
SPLIT = f"""{COFFEE}AT 100 PARTITION 1-5 | 6-10 UNTIL 180
AT 140 UPDATE coffee white VIA 9
AT 150 READ coffee VIA 1
"""
#: What a browser's translation does to the texts that allow it.
TRANSLATE = """() => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), texts = [];
    while (walker.nextNode()) texts.push(walker.currentNode);
    for (const text of texts.filter(one => one.data.trim() && one.parentElement.translate))
        text.replaceWith(Object.assign(document.createElement("font"), { textContent: text.data }));
}"""


@pytest.fixture(scope="module")
def split(run_at) -> str:
    return run_at(260, SPLIT, "split")


def copies(page: Page, state: str):
    return page.locator(f"[data-copy][data-state={state}]")


@pytest.mark.parametrize("node", ["", "NODE: store\n"])
def test_ring_shows_a_missing_copy_its_repair_and_the_loss_of_the_key(page, run_at, node):
    run = run_at(160, f"{node}{COFFEE}AT 100 FAIL 6\nAT 150 FAIL REPLICAS 3 coffee\n", "coffee")
    visit(page, f"{run}?tick=115")
    caption = page.locator("[data-caption]")
    expect(caption).to_contain_text("only 2 of 3 copies")
    expect(copies(page, "newest")).to_have_text(["black"] * 2)
    expect(copies(page, "missing")).to_have_attribute("data-copy", "4")
    for tick in range(116, 130):
        page.keyboard.press("ArrowRight")
        expect(page.get_by_role("group", name=f"Ring at tick {tick}")).to_be_visible()
        if page.locator("[data-repair]").count():
            break
    expect(page.locator('[data-repair="4"]')).to_have_text("black")
    page.keyboard.press("End")
    expect(caption).to_contain_text("missing")
    expect(copies(page, "newest")).to_have_count(0)


@pytest.mark.release
def test_ring_marks_the_keys_on_no_running_peer_until_they_are_back(page, run_at):
    crashes = "AT 120 FAIL 10\nAT 120 FAIL 5\nAT 120 FAIL 2\nAT 145 RESTART 2 KEEP\n"
    run = run_at(147, f"MAX_NNB: 10\nCRUD_TEST: READ\n{crashes}")
    visit(page, f"{run}?tick=144")
    expect(page.locator("[data-label=key-missing]")).to_have_text("13 keys on no running peer")
    expect(page.locator("[data-caption=bad]")).to_contain_text("peers 2, 5 and 10")
    expect(copies(page, "gone")).to_have_count(3)
    page.keyboard.press("ArrowRight")
    expect(page.locator("[data-label=key-restored]")).to_have_text("13 keys are back")
    expect(page.locator("[data-damage=key-missing]")).to_have_count(0)


def test_each_side_of_a_partition_has_its_own_ring_until_healed(page, split):
    visit(page, f"{split}?tick=110")
    left, right = page.locator('[data-side="0"]'), page.locator('[data-side="1"]')
    expect(left.locator("[data-remote]")).to_have_count(5)
    visit(page, f"{split}?tick=153")
    expect(left).to_contain_text("Peers 1–5: a separate ring")
    expect(left.locator("[data-caption=wrong]")).to_contain_text("✕ black")
    expect(left.locator("[data-state=stale]")).to_have_text(["old: black"] * 3)
    expect(right.locator("[data-state=newest]")).to_have_text(["white"] * 3)
    expect(page.locator("[data-peer]")).to_have_count(10)
    assert findings(page) == []
    page.keyboard.press("End")
    expect(left).to_have_count(0)
    expect(page.locator("[data-copy]")).to_have_text(["white"] * 3)
    expect(status(page)).to_contain_text("answers about coffee that contradict each other")


@pytest.mark.release
def test_why_shows_the_run_beside_the_run_without_the_cause(page, split):
    visit(page, f"{split}?tick=200")
    opener = page.locator("[data-transaction][data-tone=bad]").get_by_role("button", name="Why?")
    opener.press("Enter")
    happened, other = page.locator("[data-what-happened]"), page.locator("[data-other-run]")
    expect(happened.locator("[data-caption=wrong]")).to_contain_text("✕ black")
    expect(other.locator("[data-caption=good]")).to_contain_text("✓ white")
    expect_tick(page, 152)
    assert findings(page) == []
    page.keyboard.press("Escape")
    expect_tick(page, 200)
    expect(opener).to_be_focused()
    opener.press("Enter")
    open_steps(page).locator("li.root").first.get_by_role("button").first.click()
    expect(other).to_contain_text("tick 100")
    expect(happened).to_have_attribute("aria-busy", "false")
    page.keyboard.press("Escape")
    expect_tick(page, 200)
    expect(page.get_by_role("main")).to_be_focused()  # at tick 100 the opener did not exist
    opener.press("Enter")
    other.get_by_role("button", name="Open this run").click()
    expect(page).not_to_have_url(re.compile(split))
    expect(page.locator("[data-copy]")).to_have_text(["white"] * 3)


@pytest.mark.release
def test_focus_stays_in_the_page_if_a_step_arrives_after_why_is_closed(page, split):
    visit(page, f"{split}?tick=200")
    opener = page.locator("[data-transaction][data-tone=bad]").get_by_role("button", name="Why?")
    opener.press("Enter")
    expect(page.locator("[data-what-happened]")).to_contain_text("· tick 152")
    # The page shows a past snapshot together with its grade, so this holds back the snapshots.
    held = []
    page.route("**/grade?tick=*", lambda route: held.append(route))

    def release_snapshot():
        # Playwright calls the handler of a route only during a call to the page.
        wait_until(lambda: page.evaluate("true") and held, "the page requests a grade")
        held.pop().continue_()

    open_steps(page).locator("li.root").first.get_by_role("button").first.click()
    expect_tick(page, 100)
    page.keyboard.press("Escape")
    expect(opener).to_be_focused()
    release_snapshot()
    expect(opener).to_have_count(0)  # At tick 100, the read has not started.
    release_snapshot()
    expect(opener).to_be_visible()
    expect(page.get_by_role("main")).to_be_focused()


def test_why_shows_its_headline_and_pictures_and_folds_the_proof_and_the_steps(page, split):
    explanation = page.request.get(
        page.url.replace("/nowhere", f"/api{split}/why?operation=3")
    ).json()
    visit(page, f"{split}?why=operation%3D3")
    why = page.locator("[aria-labelledby=why-title]")
    expect(why.get_by_role("status").first).to_have_text(explanation["headline"])
    expect(why.locator("[data-other-run] [data-caption]")).to_be_in_viewport()
    proof, steps = (
        why.get_by_text(explanation["answer"]),
        why.locator("ol > li:visible"),
    )
    expect(proof).to_be_hidden()
    expect(steps).to_have_count(0)
    page.keyboard.press("ArrowUp")
    expect(proof).to_be_visible()
    expect(steps).to_have_count(len(explanation["steps"]))
    expect(why.locator("[aria-current=step]")).to_be_focused()


#: Puts the second side below the first, as a narrower card does. Returns by how many pixels its
#: label leaves the card, in the worst moment of that move.
LABEL_OVERFLOW = """(side) => {
    side.getAnimations().forEach(move => move.finish());
    side.getBoundingClientRect();
    Object.assign(side.style, { left: "0%", top: "50%", width: "100%", height: "50%" });
    const moves = side.getAnimations(), card = side.closest("figure").getBoundingClientRect();
    return Math.max(...[0, 100, 200, 300, 400].map(time => {
        for (const move of moves) move.currentTime = time;
        return side.querySelector(":scope > p").getBoundingClientRect().bottom - card.bottom;
    }));
}"""


@pytest.mark.release
def test_label_of_a_split_stays_in_its_card_while_the_rings_move(open_page, split):
    page = open_page(viewport={"width": 1280, "height": 800}, reduced_motion="no-preference")
    visit(page, f"{split}?why=operation%3D3")
    expect(page.locator("[data-other-run] [data-caption]")).to_be_visible()
    assert page.locator("[data-what-happened] [data-side='1']").evaluate(LABEL_OVERFLOW) <= 0


@pytest.mark.release
def test_an_explanation_without_a_headline_shows_its_answer_and_notes_are_not_folded(page, split):
    explanation = {"question": "Why?", "answer": "Because.", "steps": [], "notes": ["Mend it."]}
    page.route("**/why?*", lambda route: route.fulfill(json=explanation))
    visit(page, f"{split}?why=operation%3D3")
    expect(page.get_by_text("Because.")).to_be_visible()
    expect(page.get_by_text("Mend it.")).to_be_in_viewport()


@pytest.mark.release
@pytest.mark.parametrize("size", [(1280, 720), (390, 844)])
def test_each_step_of_a_short_explanation_is_shown_whole(open_page, split, size):
    viewport = dict(zip(("width", "height"), size, strict=True))
    page = open_page(f"{split}?why=violated%3Dconsistency", viewport=viewport)
    expect(page.locator("[data-other-run] [data-caption]")).to_be_attached()
    steps = open_steps(page)
    expect(steps).to_have_attribute("data-fold", re.compile("whole|tight"))
    steps.scroll_into_view_if_needed()
    expect(steps.locator("[aria-current=step]")).to_be_in_viewport(ratio=1)


def test_run_is_paused_while_an_explanation_is_open(page, post):
    text = COFFEE.replace("300", "10000")
    run = post("/runs", {"text": text, "tick": 70, "speed": 1})["id"]
    visit(page, f"/runs/{run}")
    page.get_by_role("button", name=re.compile(r"^Why\? ?Create of")).click()
    expect_state(page, "paused")
    page.keyboard.press("Escape")
    expect_state(page, "running")
    post(f"/runs/{run}/pause", {})


@pytest.mark.release
def test_a_suggested_crash_in_the_past_pauses_at_the_timeout_that_it_causes(page, post):
    # The run is long, so that it does not end before a slow page has paused it.
    text = "MAX_NNB: 10\nCRUD_TEST: READ\nTICKS: 10000\n"
    run = post("/runs", {"text": text, "tick": 320, "speed": 80, "paused": True})["id"]
    visit(page, f"/runs/{run}")
    expect(status(page)).to_contain_text("The built-in store has 40 of 40 points so far.")
    suggestion = {"try": "FAIL REPLICAS 2 banut", "say": "Crash 2 of the 3 replicas of banut"}
    visit(page, f"/runs/{run}?tick=144&{urlencode(suggestion)}")
    expect_tick(page, 144)
    expect(copies(page, "newest")).to_have_count(3)
    page.get_by_label("Speed").select_option("normal")
    page.get_by_role("button", name="Crash 2 of the 3 replicas of banut").click()
    expect_text(page, "The run paused at the failure.")
    expect_tick(page, 160)
    expect(page.locator("[data-caption=doubtful]")).to_contain_text("1 answered, 2 needed")
    expect(status(page)).to_have_attribute("data-tolerance", "beyond_limits")
    expect(page.locator("[data-verdict=inapplicable]")).to_contain_text("Read a key")
    expect_little_in_sight(page, extra_words=18)  # The evidence has this many words.

    page.keyboard.press("ArrowRight")
    expect(page.get_by_role("group", name="Ring at tick 161")).to_be_visible()
    expect(status(page)).to_have_attribute("data-tolerance", "beyond_limits")
    expect(page.locator("[data-verdict=inapplicable]")).to_contain_text("Read a key")

    page.keyboard.press("ArrowLeft")
    page.keyboard.press("ArrowLeft")
    expect(page.locator("[data-total]")).to_have_text("40 points possible")
    expect(page.locator("[data-part=events]")).to_contain_text("Read of banut waits")
    expect(status(page)).to_have_attribute("data-tolerance", "unchecked")


def test_injected_crash_is_not_blamed_for_failures_caused_by_the_scenario(page, run_at, post):
    run = run_at(100, f"{COFFEE}AT 110 FAIL 1\nAT 110 FAIL 6\nAT 112 READ coffee VIA 3\n", "by")
    post(f"{run}/actions", {"line": "FAIL 5"})
    post(f"{run}/step", {"ticks": 80})
    visit(page, run)
    expect(status(page)).to_have_attribute("data-tolerance", "beyond_limits")
    expect(status(page).locator("[data-heading]")).to_have_text("Survived your crash of peer 5.")
    status(page).get_by_role("button", name="Details").click()
    expect(status(page)).to_contain_text("peers 1 and 6")


@pytest.mark.release
def test_space_after_a_click_pauses_without_pressing_the_button_again(page, run_at, post):
    run = run_at(70, COFFEE.replace("300", "10000"), "long")
    post(f"{run}/speed", {"speed": 0.1})  # The page pauses by itself when the crash is over.
    visit(page, run)
    page.get_by_role("button", name="Crash a peer").click()
    expect_state(page, "running")
    page.keyboard.press("Space")
    expect_state(page, "paused")
    assert injected(page) == ["AT 70 FAIL 9"]


@pytest.mark.release
def test_page_keeps_updating_after_browser_translation(open_page, split):
    page = open_page(f"{split}?tick=2")
    expect(status(page)).to_contain_text("joining")
    page.evaluate(TRANSLATE)
    expect(status(page).locator("font")).to_contain_text("joining")
    page.keyboard.press("End")
    expect(status(page)).to_contain_text("contradict each other")
    expect(page.locator("[data-tick] strong")).to_have_text("259")


@pytest.mark.release
def test_a_lookup_hops_across_the_ring_and_a_peer_shows_its_fingers(page: Page, run_at) -> None:
    text = "NODE: chord\nMAX_NNB: 15\nTICKS: 120\nAT 80 WRITE pie apple VIA 12\n"
    hops = page.locator(".path [data-link]")
    visit(page, run_at(82, text))
    expect(hops).to_have_count(2)
    visit(page, run_at(87, text))
    expect(page.locator(".path text")).to_have_text(["1", "2", "3", "4", "5"])
    expect(page.locator("[data-caption]")).to_contain_text("5 hops")
    expect(copies(page, "newest")).to_have_count(1)
    expect(copies(page, "missing")).to_have_count(0)
    expect(page.locator(".pointers text")).to_have_count(0)
    page.locator('[data-peer="7"]').first.press("Enter")
    expect(page.locator(".pointers text")).to_have_count(3)
    expect(page.locator('.pointers [data-link="7 8"]')).to_be_attached()
