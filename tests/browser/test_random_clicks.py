"""Whatever a person clicks or presses, the page raises no exception and asks nothing impossible.

`RINGSCOPE_CLICKS=7:500 pytest tests/browser/test_random_clicks.py` makes 500 moves with seed 7.
"""

import os
import re
from random import Random

import pytest
from playwright.sync_api import Page, Response, expect
from tests.browser.workbench import expect_tick, open_branches, open_scenario

SEED, MOVES = map(int, os.environ.get("RINGSCOPE_CLICKS", "1:60").split(":"))

UPDATES = "".join(f"AT {50 + 8 * n} UPDATE tea v{n}\n" for n in range(40))
#: By name: the text of a run, and the tick at which the clicking begins.
RUNS = {
    "course": ("MAX_NNB: 10\nCRUD_TEST: READ\nSEED: 425\n", 240),
    "history": (f"MAX_NNB: 10\nTICKS: 400\nAT 40 CREATE tea v\n{UPDATES}", 400),
    "node": ("NODE: raft\nMAX_NNB: 5\nTICKS: 300\nAT 60 CREATE tea hot\nAT 90 READ tea\n", 100),
}
KEYS = (
    *("Control+z", "Escape", "Home", "End", "ArrowLeft", "Shift+ArrowRight", "ArrowUp", "Shift+B"),
    *"nphrmf.",
)

#: Returns the name of an enabled control that nothing covers, and a point in it.  `share` chooses
#: it, among those that match `wanted` if there are any.  Links that leave the runs are left out.
FIND_CONTROL = """([share, across, wanted]) => {
    const all = document.querySelectorAll(`button:enabled, summary, a[href^="/runs/"]:not([target]),
        input:enabled, [role=button], [role=slider], [role=application], [data-peer]`);
    const found = [...all].flatMap(one => {
        const box = one.getBoundingClientRect();
        const [x, y] = [box.x + box.width * across, box.y + box.height / 2];
        const name = (one.ariaLabel ?? one.textContent).trim().slice(0, 50);
        return one.contains(document.elementFromPoint(x, y)) ? [{ name, x, y }] : [];
    });
    const preferred = found.filter(({ name }) => new RegExp(wanted).test(name));
    const some = preferred.length ? preferred : found;
    return some[Math.floor(share * some.length)];
}"""
#: Few of the controls change the run or ask about it, so these get more than their share.
PREFERRED = ("", "", "", "^Why", "^(Crash|Split|Undo)")


def refusals_of(page: Page) -> list[str]:
    """Return a list that collects the requests which the server refuses from now on."""
    found: list[str] = []

    def note(response: Response) -> None:
        if response.status >= 400:
            found.append(f"{response.status} {response.request.method} {response.url}")

    page.on("response", note)
    return found


def move(page: Page, chance: Random) -> str:
    """Press a key or click a control, and say which."""
    is_key, key = chance.random() < 0.3, chance.choice(KEYS)
    draws = [chance.random(), chance.uniform(0.2, 0.8), chance.choice(PREFERRED)]
    if page.evaluate("document.activeElement.matches('textarea, [contenteditable]')"):
        key = "Escape"  # others would change a text, which the server may rightly refuse
    if is_key or not (control := page.evaluate(FIND_CONTROL, draws)):
        page.keyboard.press(key)
        return f"press {key}"
    page.mouse.click(control["x"], control["y"])
    return f"click {control['name']!r}"


@pytest.mark.parametrize("name", RUNS)
def test_random_clicks_raise_no_exception_and_get_no_refusal(open_page, run_at, name):
    text, tick = RUNS[name]
    page = open_page(run_at(tick, text, name))
    expect_tick(page, tick - 1)
    problems, chance, moves = refusals_of(page), Random(f"{SEED} {name}"), []
    page.on("pageerror", lambda error: problems.append(error.stack))
    page.on("filechooser", lambda _: None)  # with a listener, the browser opens no dialog
    while len(moves) < MOVES and not problems:
        if "/runs/" not in page.url:
            page.go_back()
        moves.append(move(page, chance))
        page.evaluate("new Promise(requestAnimationFrame)")
    assert not problems, f"{problems} with seed {SEED}, move {len(moves)}, after {moves[-12:]}"


def test_undo_closes_an_explanation_of_what_it_takes_back(open_page, post, run_at):
    run = run_at(30, "MAX_NNB: 3\nTICKS: 200\nAT 20 CREATE a one\nAT 35 READ a\n")
    post(f"{run}/actions", {"line": "FAIL REPLICAS 2 a"})
    post(f"{run}/step", {"ticks": 30})
    page = open_page(f"{run}?key=a&operation=2&why=operation%3D2")
    refusals, why = refusals_of(page), page.locator("[aria-labelledby=why-title]")
    expect(why).to_contain_text("operation 2")
    page.keyboard.press("Control+z")
    expect(page).to_have_url(re.compile(rf"^(?!.*{run}).*\?key=a$"))
    expect_tick(page, 29)
    expect(why).to_have_count(0)
    assert refusals == []


def test_a_search_that_is_closed_before_it_has_begun_does_not_block_the_next(open_page, run_at):
    page = open_page(run_at(10, "MAX_NNB: 3\nTICKS: 60\nNODE: counter\n"))
    open_scenario(page)
    refusals, find = refusals_of(page), page.get_by_role("button", name="Find a failure").first
    # Between the steps of this script the page is drawn, but no answer of the server arrives.
    find.evaluate("""async find => {
        const close = () => document.querySelector("dialog").dispatchEvent(new Event("cancel"));
        for (const move of [() => find.click(), close, () => find.click()]) {
            move();
            for (let step = 0; step < 20; step++) await null;
        }
    }""")
    page.get_by_role("dialog").get_by_role("button", name="Stop").click()
    expect(page.get_by_role("button", name="Search again")).to_be_visible()
    assert refusals == []


def test_a_branch_that_is_being_deleted_is_not_branched_from(open_page, run_at):
    page = open_page(run_at(30, "MAX_NNB: 3\nTICKS: 200\n"))
    expect_tick(page, 29)
    parent = page.url.partition("?")[0]
    page.keyboard.press("Shift+B")
    open_branches(page)
    asked = []
    page.on("request", lambda request: asked.append(request.method))
    page.get_by_role("button", name="Delete").evaluate("""button => {
        button.click();
        const press = { key: "B", shiftKey: true, bubbles: true };
        button.dispatchEvent(new KeyboardEvent("keydown", press));
    }""")
    expect(page).to_have_url(re.compile(parent))
    assert "DELETE" in asked
    assert "POST" not in asked


def test_a_deleted_branch_leads_to_a_tick_that_its_parent_has(open_page, run_at):
    parent = run_at(30, "MAX_NNB: 3\nTICKS: 200\n")
    page = open_page(parent)
    expect_tick(page, 29)
    page.keyboard.press("Shift+B")
    open_branches(page)
    page.get_by_role("button", name="Skip to the end").click()
    expect_tick(page, 199)
    refusals = refusals_of(page)
    with page.expect_response(re.compile(f"{parent}/grade$")):
        page.get_by_role("button", name="Delete").click()
    expect_tick(page, 29)
    assert refusals == []


def test_a_fault_is_chosen_for_the_cursor_and_not_for_the_picture_before_it(open_page, run_at):
    run = run_at(60, "MAX_NNB: 10\nTICKS: 200\n")
    page = open_page(f"{run}?peer=10")  # it has not started at tick 0
    expect_tick(page, 59)
    refusals = refusals_of(page)
    page.get_by_role("button", name="Crash a peer").evaluate("""button => {
        button.dispatchEvent(new KeyboardEvent("keydown", { key: "Home", bubbles: true }));
        button.click();
    }""")
    expect(page.locator("[data-aftermath]")).to_contain_text("You crashed")
    assert refusals == []


def test_the_key_that_crashes_says_so_if_its_peer_is_not_running(open_page, run_at):
    run = run_at(60, "MAX_NNB: 10\nTICKS: 200\n")
    page = open_page(f"{run}?peer=10")
    expect_tick(page, 59)
    refusals = refusals_of(page)
    page.keyboard.press("Home")
    page.keyboard.press("f")
    expect(page.get_by_text("Peer 10 is not running at tick 0.")).to_be_visible()
    assert refusals == []


def test_a_diagram_may_be_closed_before_it_learns_that_it_has_scrolled(open_page, run_at):
    text, tick = RUNS["history"]
    page = open_page(f"{run_at(tick, text)}?tab=history")
    diagram = page.locator("[data-picture=history]").element_handle()
    page.keyboard.press("r")
    expect(page.locator("[data-picture=history]")).to_have_count(0)
    diagram.evaluate("one => one.dispatchEvent(new Event('scroll'))")
