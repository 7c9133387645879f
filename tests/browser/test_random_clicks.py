"""Whatever a person clicks or presses, the page raises no exception and asks nothing impossible.

`RINGSCOPE_CLICKS=7:500 pytest tests/browser/test_random_clicks.py` makes 500 moves with seed 7, and
`7-20:500` does so for each seed from 7 to 20.  A failure shows its seed, every move, the console,
the failed requests and the server's log.  The seed fixes the random choices, but the controls to
choose from depend on which answers have arrived, so a race may need several attempts.
"""

import os
import re
from random import Random

import pytest
from playwright.sync_api import Page, Response, Route, expect
from tests.browser.diagnostics import RECORDER
from tests.browser.workbench import expect_tick, injected, open_branches, open_scenario
from tests.waiting import wait_until

THIS_FILE = "tests/browser/test_random_clicks.py"
*_SEED_RANGE, MOVES = map(int, re.split("[-:]", os.environ.get("RINGSCOPE_CLICKS", "1:60")))
SEEDS = range(_SEED_RANGE[0], _SEED_RANGE[-1] + 1)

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

#: Writes each toast about a failure to the console, since a refusal on the socket leaves no other
#: trace.  A toast that matches the argument is logged as an error.
LOG_TOASTS = """pattern => {
    const logged = new WeakSet();
    new MutationObserver(() => {
        for (const toast of document.querySelectorAll(".toast.bad")) {
            if (logged.has(toast)) continue;
            logged.add(toast);
            const text = toast.textContent.trim();
            console[new RegExp(pattern).test(text) ? "error" : "info"](`toast: ${text}`);
        }
    }).observe(document.body, { subtree: true, childList: true });
}"""
#: Refusals that the user gets only when the page loses a race with the server.
RACE_TOASTS = (
    "has finished; start it again|is waiting to take effect|did not answer in time|"
    "There is no run|deleted this run"
)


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
    return f"click {control['name']!r} at ({control['x']:.0f}, {control['y']:.0f})"


def watch_for_problems(page: Page) -> list[str]:
    """Return a list that collects exceptions, console errors and refusals from now on."""
    problems = refusals_of(page)
    page.on("pageerror", lambda error: problems.append(error.stack or error.message))
    page.on("console", lambda message: message.type == "error" and problems.append(message.text))
    page.evaluate(LOG_TOASTS, RACE_TOASTS)
    return problems


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", RUNS)
@pytest.mark.release
def test_random_clicks_raise_no_exception_and_get_no_refusal(open_page, run_at, name, seed):
    # Pytest shows what is printed for every kind of failure, also for one in a fixture.
    print(f"To repeat: RINGSCOPE_CLICKS={seed}:{MOVES} pytest {THIS_FILE} -k {name}-{seed}")
    text, tick = RUNS[name]
    page = open_page(run_at(tick, text, name))
    expect_tick(page, tick - 1)
    problems, chance = watch_for_problems(page), Random(f"{seed} {name}")
    page.on("filechooser", lambda _: None)  # with a listener, the browser opens no dialog
    for number in range(1, MOVES + 1):
        if "/runs/" not in page.url:
            page.go_back()
        url = page.url
        line = f"move {number}: {move(page, chance)} on {url}"
        print(line)
        RECORDER.note(line)
        page.evaluate("new Promise(requestAnimationFrame)")
        assert not problems, f"seed {seed}, {line}"


@pytest.mark.release
def test_undo_closes_the_explanation_of_an_undone_operation(open_page, post, run_at):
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


@pytest.mark.release
def test_search_closed_before_starting_does_not_block_the_next_search(open_page, run_at):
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


@pytest.mark.release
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


@pytest.mark.release
def test_deleting_a_branch_opens_its_parent_at_an_existing_tick(open_page, run_at):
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


@pytest.mark.release
def test_crash_target_is_chosen_at_the_cursor_and_not_from_a_stale_snapshot(open_page, run_at):
    run = run_at(60, "MAX_NNB: 10\nTICKS: 200\n")
    page = open_page(f"{run}?peer=10")  # it has not started at tick 0
    expect_tick(page, 59)
    refusals = refusals_of(page)
    page.get_by_role("button", name="Crash a peer").evaluate("""button => {
        button.dispatchEvent(new KeyboardEvent("keydown", { key: "Home", bubbles: true }));
        button.click();
    }""")
    expect(page.locator("[data-tolerance]")).to_contain_text("your crash")
    assert refusals == []


@pytest.mark.release
def test_crash_shortcut_reports_that_the_selected_peer_is_not_running(open_page, run_at):
    run = run_at(60, "MAX_NNB: 10\nTICKS: 200\n")
    page = open_page(f"{run}?peer=10")
    expect_tick(page, 59)
    refusals = refusals_of(page)
    page.keyboard.press("Home")
    page.keyboard.press("f")
    expect(page.get_by_text("Peer 10 is not running at tick 0.")).to_be_visible()
    assert refusals == []


@pytest.mark.release
def test_scroll_event_on_a_closed_diagram_raises_no_error(open_page, run_at):
    text, tick = RUNS["history"]
    page = open_page(f"{run_at(tick, text)}?tab=history")
    diagram = page.locator("[data-picture=history]").element_handle()
    page.keyboard.press("r")
    expect(page.locator("[data-picture=history]")).to_have_count(0)
    diagram.evaluate("one => one.dispatchEvent(new Event('scroll'))")


@pytest.mark.release
def test_a_double_click_deletes_a_branch_without_an_error(open_page, run_at):
    parent = run_at(30, "MAX_NNB: 3\nTICKS: 200\n")
    page = open_page(parent)
    expect_tick(page, 29)
    page.keyboard.press("Shift+B")
    open_branches(page)
    problems = watch_for_problems(page)
    page.get_by_role("button", name="Delete").evaluate("one => { one.click(); one.click(); }")
    expect(page).to_have_url(re.compile(parent))
    expect_tick(page, 29)
    assert problems == []


def start_search(page: Page) -> None:
    """Start a search that finds nothing, and wait until the server has accepted it."""
    open_scenario(page)
    with page.expect_response("**/api/hunts") as started:
        page.get_by_role("button", name="Find a failure").first.click()
    assert started.value.status == 202
    expect(page.get_by_role("dialog").get_by_role("button", name="Stop")).to_be_visible()


@pytest.mark.release
def test_stopping_a_search_that_has_just_ended_shows_no_error(open_page, run_at):
    page = open_page(run_at(10, "MAX_NNB: 3\nTICKS: 60\nNODE: counter\n"))
    start_search(page)
    problems = watch_for_problems(page)

    def end_the_search_first(route: Route) -> None:
        if route.request.method == "DELETE":
            route.fetch()
        route.continue_()

    page.route("**/api/hunts/*", end_the_search_first)
    page.get_by_role("dialog").get_by_role("button", name="Stop").click()
    expect(page.get_by_role("button", name="Search again")).to_be_visible()
    assert problems == []


@pytest.mark.release
def test_a_reload_during_a_search_does_not_block_the_next_search(open_page, run_at):
    page = open_page(run_at(10, "MAX_NNB: 3\nTICKS: 60\nNODE: counter\n"))
    with page.expect_response("**/api/hunts/*") as polled:
        start_search(page)
    page.reload()

    # These requests keep the search alive, so only the page can have cancelled it.
    def read_state() -> str:
        return page.request.get(polled.value.url).json()["state"]

    wait_until(lambda: read_state() != "running", "the search has ended")
    assert read_state() == "cancelled"


@pytest.mark.release
def test_crash_a_peer_avoids_a_peer_that_the_scenario_crashes_in_the_same_tick(open_page, run_at):
    run = run_at(60, "MAX_NNB: 5\nTICKS: 200\nAT 30 FAIL 5\n")
    page = open_page(f"{run}?tick=29")
    expect_tick(page, 29)
    with page.expect_response("**/branches") as branched:
        page.get_by_role("button", name="Crash a peer").click()
    assert (branched.value.status, branched.value.json().get("actions")) == (201, ["AT 30 FAIL 4"])


@pytest.mark.release
def test_crash_a_peer_avoids_a_peer_whose_crash_is_still_pending(open_page, post, run_at):
    run = run_at(30, "MAX_NNB: 5\nTICKS: 200\n")
    post(f"{run}/actions", {"line": "FAIL 5"})
    page = open_page(run)
    expect_tick(page, 29)
    page.get_by_role("button", name="Crash a peer").click()
    expect(page.locator(".toast.bad, [data-peer='4']:not([data-status=alive])")).to_be_visible()
    assert injected(page) == ["AT 30 FAIL 5", "AT 30 FAIL 4"]


@pytest.mark.release
def test_story_editor_shows_no_error_after_the_story_is_left(open_page, run_at):
    page = open_page(run_at(30, "MAX_NNB: 3\nTICKS: 60\n") + "?story=1")
    # The request for the text of the story fails when the test says so.
    page.evaluate("""() => {
        const send = fetch;
        window.fetch = (url, init) => String(url).endsWith("lesson.toml")
            ? new Promise((_, reject) => { window.failRequest = reject; })
            : send(url, init);
    }""")
    page.get_by_role("button", name="Edit", exact=True).click()
    page.wait_for_function("() => 'failRequest' in window")
    page.keyboard.press("w")
    expect(page.get_by_role("button", name="Crash a peer")).to_be_visible()
    page.evaluate("() => { failRequest(); return new Promise(requestAnimationFrame); }")
    assert page.locator(".toast.bad").all_inner_texts() == []
