"""The static site, in a sub-folder of a host that only has files.

One visitor does everything, since each start of the engine takes seconds.
"""

import json
import re
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, Route, expect
from tests.browser.workbench import expect_text

from ringscope.benchmarks.site import READY, ask_engine, differences, static_host
from ringscope.checking.course.debug_log import DebugLog
from ringscope.server.static_site.prepared import empty_server
from ringscope.simulation.scenario import load_scenario, shipped
from ringscope.support.testcases import NODES_DIR
from shortcuts import run

from . import main_job
from .test_logs import drop

DOWN = "[data-peer]:is([data-status=crashed], [data-status=removed])"
#: Calls every kernel of a protocol.
STORMY = """MAX_NNB: 6
TICKS: 300
AT 20 CREATE käse "a value"
AT 30 DROP 0.2 UNTIL 50
AT 55 FAIL 3
AT 90 RESTART 3
AT 100 JOIN 7
AT 120 LEAVE 2
AT 250 DELAY 1-3 UNTIL 270
AT 250 DUPLICATE 0.5 UNTIL 270
AT 252 CLOG FROM 1 TO 4 UNTIL 265
AT 255 PAUSE 5 UNTIL 260
AT 256 READ käse
"""
NODE = """from ringscope import Node
SCENARIO = "MAX_NNB: 3\\nTICKS: 3"
class Mine(Node):
    def start(self):
        self.role = {}
"""
#: Tries the test's own host and the site's storage; its role says what was refused.
CURIOUS = (
    NODE.format("f'{len(refused)} refused'")
    + """
import js
from pyodide.ffi import JsException
def request(url):
    one = js.XMLHttpRequest.new(); one.open("GET", url, False); one.send()
refused = []
for attempt in (
    lambda: request("PROBE"),
    lambda: js.caches.keys(),
    lambda: js.indexedDB.open("probe"),
    lambda: js.localStorage.clear(),
):
    try:
        attempt()
    except (JsException, AttributeError) as error:
        refused.append(error)
js.WorkerGlobalScope.prototype.fetch.call(js.self, "PROBE").catch(lambda error: None)
js.FontFace.new("probe", "url(PROBE)").load().catch(lambda error: None)
js.WebSocket.new("PROBE".replace("http", "ws"))
js.Worker.new("data:text/javascript,Promise.allSettled([import('PROBE'), fetch('PROBE')])")
"""
)


@pytest.mark.release
def test_static_site_works_without_a_server(
    browser: Browser, static_site: Path, tmp_path: Path
) -> None:
    is_told_why_nothing_starts(browser, static_site)
    size = {"width": 1280, "height": 720}
    with browser.new_context(viewport=size, reduced_motion="reduce") as context:
        page, errors, requests = context.new_page(), [], []
        page.on("pageerror", lambda error: errors.append(error))
        context.on("request", lambda request: requests.append(request.url))
        with static_host(static_site) as (address, asked):
            plays_a_scenario_before_the_engine(page, address)
            branch = asks_why_and_crashes_a_peer(page)
            has_a_log_graded(page)
            does_the_main_job(page)
            gets_the_runs_of_a_server(page, tmp_path)
            link = writes_a_node(page, CURIOUS.replace("PROBE", f"{address}probe"))
            sees_what_a_search_has_left_out(page)
            survives_an_endless_loop(page)
            opens_a_link_with_code(page, link)
            assert [path for path in asked if "probe" in path] == []
            page.evaluate("navigator.serviceWorker.ready")
        finds_everything_again_offline(page, branch)
    assert errors == []
    assert [url for url in requests if not url.startswith((address, "blob:", "data:"))] == []


@pytest.mark.release
def test_course_page_of_the_static_site_grades_a_node(browser: Browser, static_site: Path) -> None:
    gossip = (NODES_DIR / "gossip.py").read_text("utf-8")
    with static_host(static_site) as (address, _), browser.new_context() as context:
        page = context.new_page()
        page.goto(address)
        expect(page.locator(READY)).to_be_attached()
        drop(page, {"mine.py": f"{gossip}# This is my own version.\n"})
        press(page, "Grade my node")
        expect(page.locator("h1[data-outcome]")).to_contain_text("Passed (90 of 90 points)")


@pytest.mark.release
def test_static_site_grades_dropped_tests(browser: Browser, static_site: Path) -> None:
    test = "MAX_NNB: 4\nTICKS: 60\nAT 30 CREATE tea black\nAT 40 READ tea EXPECT value {}\n"
    with static_host(static_site) as (address, _), browser.new_context() as context:
        page = context.new_page()
        page.goto(address)
        expect(page.locator(READY)).to_be_attached()
        drop(page, {"a.conf": test.format("black"), "b.conf": test.format("red")})
        expect(page.locator("[data-total-of]")).to_have_text("1 of 2 Failed")
        page.locator("td[data-outcome=failed]").get_by_role("link").click()
        expect(page.locator("[data-expectation]")).to_have_attribute("data-verdict", "failed")


def is_told_why_nothing_starts(browser: Browser, site: Path) -> None:
    with browser.new_context() as context, static_host(site) as (address, _):
        page = context.new_page()
        page.goto((site / "index.html").as_uri())
        expect(page.get_by_role("alert")).to_contain_text("cannot start from a disk")
        for scripts in ("**/assets/mountSite-*.js", "**/*.js"):
            page.route(scripts, lambda route: route.fulfill(body="", content_type="text/plain"))
            page.goto(address)
            expect(page.get_by_role("alert")).to_contain_text(".js as text/javascript")


def press(page: Page, name: str) -> None:
    page.get_by_role("button", name=name, exact=True).click()


def save(page: Page, source: str) -> None:
    page.get_by_role("textbox", name="mine.py").press("ControlOrMeta+a")
    page.keyboard.insert_text(source)
    page.keyboard.press("ControlOrMeta+s")


def expect_role(page: Page, role: str) -> None:
    expect(page.locator("[data-peer='1']")).to_have_attribute("aria-label", re.compile(role))


def plays_a_scenario_before_the_engine(page: Page, address: str) -> None:
    held: list[Route] = []
    page.route("**/packages-*", lambda route: held.append(route), times=1)
    page.goto(address)
    page.get_by_role("button", name=re.compile("^read ")).click()
    expect(page.get_by_role("button", name="Pause", exact=True)).to_be_visible()
    page.keyboard.press("Home")
    expect(page.locator("[data-total]")).to_have_text("40 points possible")
    page.keyboard.press("End")
    expect(page.get_by_role("region", name="Status")).to_contain_text("Passed all 6 checks.")
    press(page, "Story")
    expect(page.locator(".story [data-peer]").first).to_be_visible()
    expect(page.get_by_role("progressbar", name="Loading the engine")).to_be_visible()
    held[0].continue_()
    expect(page.locator(READY)).to_be_attached()


def asks_why_and_crashes_a_peer(page: Page) -> str:
    page.keyboard.press("w")
    page.get_by_role("slider", name="Tick").press("End")
    press(page, "Enlarge Events")
    page.get_by_role("button", name="Why did it time out?").click()
    expect(page.locator("[aria-labelledby=why-title]")).to_contain_text("FAIL")
    for key in ("Escape", "r", "End"):
        page.keyboard.press(key)
    press(page, "Crash a peer")
    expect(page).not_to_have_url(re.compile("demo-"))
    expect(page.locator("[data-tolerance=survived]")).to_be_visible()
    expect_text(page, "paused", exact=True)
    expect(page.locator(DOWN)).to_have_count(5)
    return page.url


def does_the_main_job(page: Page) -> None:
    ask_engine(page, "/api/runs", {**main_job.BEFORE_THE_READ, "label": "to be broken"})
    page.get_by_role("link", name="Ringscope").click()
    page.get_by_role("link", name="to be broken").click()
    main_job.crashes_two_replicas_and_asks_why(page)
    page.get_by_role("link", name="Ringscope").click()
    main_job.drops_a_conf_and_sees_it_pass(page)


def has_a_log_graded(page: Page) -> None:
    press(page, "Share")
    with page.expect_download() as download:
        page.get_by_role("dialog").get_by_role("link", name="dbg.log").click()
    assert download.value.path().read_text().count("Node failed") == 5
    page.keyboard.press("Escape")
    log = DebugLog(store=False)
    run(load_scenario(shipped()["singlefailure"]), observers=[log], trace=False)
    drop(page, {"dbg.log": log.text()})
    expect(page.get_by_role("main")).to_contain_text(re.compile(r"30\s*(/|of)\s*30"))


def gets_the_runs_of_a_server(page: Page, tmp_path: Path) -> None:
    with empty_server(tmp_path / "instance") as server:
        assert differences(page, server, STORMY, ["dbg.log", "grade", "hash", "history"]) == []


def writes_a_node(page: Page, source: str) -> str:
    editor = page.get_by_role("complementary", name="Your node", exact=True)
    drop(page, {"mine.py": NODE.format("= 1")})
    press(page, "Save and run")
    expect(editor.get_by_role("alert")).to_contain_text("mine.py:5: SyntaxError")
    save(page, NODE.format("1 / 0"))
    expect(editor.get_by_role("alert")).to_contain_text("ZeroDivisionError")
    expect(editor.locator(".cm-line:has(.cm-lintRange-error)")).to_contain_text("1 / 0")
    expect(page.get_by_text("ZeroDivisionError")).to_have_count(1)
    page.set_viewport_size({"width": 390, "height": 844})
    expect(editor).to_be_hidden()
    page.get_by_role("tab", name="mine.py").click()
    expect(editor.get_by_role("button", name="Grade my node")).to_be_in_viewport()
    page.set_viewport_size({"width": 1280, "height": 720})
    save(page, NODE.format("str(len(SEEN)); SEEN.append(1)") + "SEEN = []")
    expect(page.get_by_text("mine.py:5: this line changes SEEN")).to_have_count(1)
    save(page, NODE.format("str(time.time() > 0)") + "import time")
    expect(page.get_by_text("mine.py:5: time.time() reads the real clock")).to_have_count(1)
    save(page, source)
    expect_role(page, "4 refused")
    expect(editor.get_by_role("alert")).to_have_count(0)
    press(page, "More options for mine.py")
    editor.get_by_label("Your name").fill("<b>the author")
    press(page, "Share")
    link = page.get_by_role("dialog").get_by_role("textbox").first
    expect(link).to_have_value(re.compile("/course/play/#"))
    without_code = link.input_value()
    page.get_by_label("Include my code").check()
    expect(link).not_to_have_value(without_code)
    found = link.input_value()
    page.keyboard.press("Escape")
    return found


def sees_what_a_search_has_left_out(page: Page) -> None:
    editor = page.get_by_role("complementary", name="Your node", exact=True)
    save(page, NODE.format("'calm'") + "        if self.id > 99:\n            self.role = 'odd'\n")
    expect_role(page, "calm")
    editor.get_by_role("button", name="Find a failure").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_text("Lines reached: 2 of 3.").click()
    expect(dialog).to_contain_text("mine.py:7, never reached: self.role = 'odd'")
    page.keyboard.press("Escape")
    expect(editor.locator("[data-note='never reached']")).to_contain_text("'odd'")
    expect(editor.locator("[data-note='always false: self.id > 99']")).to_contain_text("if self")
    page.get_by_role("textbox", name="mine.py").press("Enter")
    expect(editor.locator("[data-note]")).to_have_count(0)


def survives_an_endless_loop(page: Page) -> None:
    save(page, NODE.format("any(iter(int, 1))"))
    expect(page.get_by_role("button", name="Restart the engine")).to_be_visible()
    save(page, NODE.format("'mended'"))
    expect_role(page, "mended")


def opens_a_link_with_code(page: Page, link: str) -> None:
    page.goto(link)
    expect(page.get_by_role("main")).to_contain_text("<b>the author wrote mine.py")
    press(page, "Run this code")
    expect_role(page, "4 refused")
    assert len(json.loads(ask_engine(page, "/api/runs"))) == 1, "none of the visitor's"
    save(page, NODE.format("'foreign'"))
    expect_role(page, "foreign")


def finds_everything_again_offline(page: Page, branch: str) -> None:
    page.context.new_cdp_session(page).send("Network.clearBrowserCache")
    press(page, "Back to your own work")
    page.get_by_role("link", name="Write your own node").click()
    page.get_by_role("link", name="mine.py").click()
    expect(page.get_by_role("textbox", name="mine.py")).to_contain_text("mended")
    page.goto(branch)
    expect(page.locator(DOWN)).to_have_count(5)
