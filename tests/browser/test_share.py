"""Sharing: a link to a tick, a link that contains the run, and a file that needs no server."""

import base64
import json
import re
import zlib
from collections.abc import Callable
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect
from tests.browser.test_access import serious
from tests.browser.workbench import action, expect_state, expect_text, expect_tick, selected, visit

from ringscope.analysis.runs.saved_page import whole_page
from ringscope.simulation.inputs import RunInputs

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

STORY = "MAX_NNB: 10\nTICKS: 300\nSEED: 7\nAT 60 CREATE coffee black\nAT 100 FAIL 3\n"
#: Keys and values that contain markup.
HOSTILE = (
    "MAX_NNB: 10\nTICKS: 300\nSEED: 7\n"
    'AT 60 CREATE "</script><img src=x onerror=boom()>" "<!--<script>boom()"\n'
    'AT 100 FAIL 3\nAT 150 READ "</script><img src=x onerror=boom()>" VIA 5\n'
)


def link(page: Page, label: str) -> str:
    return page.get_by_label(re.compile(label)).input_value()


@pytest.mark.release
def test_shared_link_opens_the_same_tick_and_recreates_a_deleted_run(
    open_page: OpenPage, run_at: RunAt, address: str
) -> None:
    run = run_at(200, STORY, "story")
    page = open_page(f"{run}?tick=105&peer=3", permissions=["clipboard-read", "clipboard-write"])
    expect_tick(page, 105)
    page.get_by_role("button", name="Share", exact=True).click()
    expect(page.get_by_role("dialog", name="Share tick 105 of story")).to_be_visible()
    expect(page.get_by_role("dialog").get_by_role("textbox")).to_have_count(1)
    usual = page.get_by_role("dialog").get_by_role("link")
    expect(usual).to_have_text(["run.conf", "run.html", "dbg.log"])
    page.get_by_text("More links and files").click()
    assert link(page, "^Link to this tick") == f"{address}{run}?tick=105&peer=3"
    page.get_by_role("button", name="Copy the link to this tick").click()
    expect_text(page, "Copied", exact=True)
    assert page.evaluate("navigator.clipboard.readText()") == f"{address}{run}?tick=105&peer=3"
    for name in ("run.conf", "run.html", "dbg.log", "events.jsonl", "messages.csv", "trace.json"):
        expect(page.get_by_role("dialog").get_by_role("link", name=name)).to_be_visible()
    assert serious(page, "dialog") == []

    packed = link(page, "^Link that contains the run")
    path = "/play#" + packed.split("#")[1]

    other = open_page(path)
    expect_tick(other, 105)
    expect(other).to_have_url(re.compile(r"/runs/\w+\?tick=105&peer=3"))
    expect(other.get_by_role("heading", name="Peer 3")).to_be_visible()

    for known in page.evaluate("fetch('/api/runs').then(a => a.json())"):
        if known["name"] == "story":
            page.evaluate(f"fetch('/api/runs/{known['id']}', {{method: 'DELETE'}})")
    anew = open_page(path)
    expect_tick(anew, 105)
    expect(selected(anew)).to_contain_text("Crashed at tick 100")
    expect_state(anew, "paused")


def packed(**shared: str) -> str:
    """Return a link as another version might create it."""
    text = json.dumps({"name": "story", "conf": STORY, "view": "", **shared}).encode()
    letters = base64.urlsafe_b64encode(zlib.compress(text, wbits=-15)).decode()
    return f"/play#{letters.rstrip('=')}"


def test_a_link_from_another_version_warns_that_the_run_may_differ(page: Page) -> None:
    visit(page, packed(run_id="of other rules"))
    expect_text(page, "This run may differ from the original")
    visit(page, packed(conf=f"{STORY}AT 120 METEOR 3\n"))
    expect(page.get_by_role("alert")).to_contain_text("story.conf, line 6: unknown verb 'METEOR'")
    expect(page.get_by_role("alert")).to_contain_text("may come from another version of Ringscope")


@pytest.mark.release
def test_a_run_too_long_for_a_link_is_reported(page: Page, run_at: RunAt) -> None:
    noise = "\n".join(f"# {hash_of(n)}" for n in range(700))
    visit(page, run_at(10, f"{STORY}{noise}\n", "long"))
    page.get_by_role("button", name="Share", exact=True).click()
    expect_text(page, "The run is too large to fit in a link")


def hash_of(number: int) -> str:
    """Return text that does not compress."""
    return f"{(number + 1) * 0x9E3779B97F4A7C15 % 2**128:032x}"


@pytest.fixture
def saved(open_page: OpenPage, run_at: RunAt, tmp_path: Path) -> str:
    """Address of a saved run on disk."""
    page = open_page(run_at(200, HOSTILE, "story"))
    page.get_by_role("button", name="Share", exact=True).click()
    with page.expect_download() as download:
        page.get_by_role("link", name="run.html").click()
    assert download.value.suggested_filename == "story-run.html"
    path = tmp_path / "story.html"
    download.value.save_as(path)
    return path.as_uri()


@pytest.mark.release
def test_a_saved_run_shows_the_run_without_the_cause(open_page: OpenPage, tmp_path: Path) -> None:
    text = "MAX_NNB: 3\nTICKS: 50\nAT 20 CREATE a one\nAT 30 FAIL 2\nAT 30 FAIL 3\nAT 32 READ a\n"
    (file := tmp_path / "run.html").write_text(whole_page(RunInputs("x", text, 1)), "utf-8")
    page = open_page()
    page.goto(file.as_uri())
    page.get_by_role("button", name=re.compile("^Why (did|was) it")).click()
    expect(page.locator("[data-what-happened] [data-caption]")).to_contain_text("timed out")
    expect(page.locator("[data-other-run] [data-caption=good]")).to_contain_text("✓ one")
    expect(page.get_by_role("button", name="Open this run")).to_have_count(0)


def test_a_saved_run_opens_without_a_network(browser: Browser, saved: str, tmp_path: Path) -> None:
    assert (tmp_path / "story.html").stat().st_size < 1_000_000
    context = browser.new_context(offline=True, viewport={"width": 1440, "height": 900})
    page = context.new_page()
    errors: list[str] = []
    page.on("console", lambda message: errors.append(message.text))
    page.on("pageerror", lambda error: errors.append(str(error)))
    page.on("request", lambda request: errors.append(request.url) if request.url != saved else 0)
    page.goto(saved)
    expect_tick(page, 299)
    expect_text(page, "A saved run.")
    page.locator("body").press("1")
    page.locator("body").press("p")
    for tick in (0, 60, 100, 101, 150, 199):
        page.goto(f"{saved}#tick={tick}")
        expect(page.get_by_role("group", name=f"Ring at tick {tick}", exact=True)).to_be_visible()
    failed = page.locator('[data-peer="3"]')
    expect(failed).to_have_attribute("aria-label", re.compile("removed by all"))
    failed.click()
    expect(
        page.get_by_role("button", name=re.compile("^(Crash|Restart|More faults|Send)"))
    ).to_have_count(0)
    page.get_by_role("button", name="Enlarge Membership").click()
    expect(page.locator("#view canvas")).to_be_visible()
    page.get_by_role("tab", name="History").click()
    expect_text(page, "the same as if the operations had run one at a time on a single copy")
    page.get_by_role("tab", name="Counts").click()
    expect(
        page.get_by_role("figure", name="Messages per tick").get_by_text("received")
    ).to_be_visible()
    expect(page.locator("[data-transaction]")).to_have_count(2)
    expect(page.get_by_role("heading", name="Guarantees")).to_be_visible()
    page.locator("body").press("Home")
    expect_tick(page, 0)
    assert serious(page) == []
    assert errors == []
    context.close()


def test_clicked_crash_is_saved_as_a_test_with_one_click(
    open_page: OpenPage, run_at: RunAt
) -> None:
    run = run_at(80, "MAX_NNB: 10\nTICKS: 300\nAT 60 CREATE tea black\nAT 290 READ tea\n", "tea")
    page = open_page(f"{run}?peer=3")
    action(page, "Crash").click()
    with page.expect_download() as download:
        page.get_by_role("button", name="Save as test").click()
    assert download.value.suggested_filename == "tea-test.conf"
    test = download.value.path().read_text("utf-8")
    assert "AT 60 CREATE tea black EXPECT success\n" in test
    assert re.search(r"AT 80 FAIL (REPLICAS 1|BYSTANDER) tea\n", test)

    page = open_page(run_at(20, "MAX_NNB: 10\n", "empty"))
    page.get_by_role("button", name="Share", exact=True).click()
    page.get_by_role("dialog").get_by_role("button", name="Save as test").click()
    expect_text(page, "the run has no operation and no fault before tick 21")
