"""The main job on a server: load a .conf, watch it live, break it, see pass or fail."""

import json
import re

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import ROOT
from tests.browser.diagnostics import serving
from tests.browser.workbench import expect_text, info, sentences, visit

from ringscope.benchmarks.browser import ask

from . import main_job
from .test_access import AXE

STILL = {"viewport": main_job.SMALL_LAPTOP, "reduced_motion": "reduce"}
SEVEN = "singlefailure multifailure msgdropsinglefailure create delete read update"
ALL_FINDINGS = """async () => (await axe.run({ resultTypes: ["violations"], preload: false }))
    .violations.map(one => `${one.id}: ${one.nodes.map(node => node.target)}`)"""
HOLD_EARLY_GRADES = """() => {
    const fetchNow = window.fetch;
    window.asked = Promise.withResolvers();
    window.released = Promise.withResolvers();
    window.fetch = async (url, init) => {
        if (!String(url).endsWith("/grade")) return fetchNow(url, init);
        const early = await (await fetchNow(`${url}?tick=0`, init)).json();
        asked.resolve();
        await released.promise;
        return { ok: true, status: 200, json: async () => early };
    };
}"""
DELIVER_THEM = """async () => {
    await asked.promise;
    released.resolve();
    await new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)));
}"""

COURSE_PASSED = "Passed (90 + 90 of 90 + 90 points)"


def status(page):
    return page.get_by_role("region", name="Status")


def findings(page):
    page.evaluate(AXE.read_text(encoding="utf-8"))
    return page.evaluate(ALL_FINDINGS)


def test_dropped_conf_runs_to_its_verdict(open_page):
    main_job.drops_a_conf_and_sees_it_pass(open_page("/", **STILL))


@pytest.mark.slow
@pytest.mark.release
def test_an_early_grade_that_arrives_late_does_not_replace_the_verdict(open_page):
    page = open_page("/", **STILL)
    page.evaluate(HOLD_EARLY_GRADES)
    main_job.drops_a_conf_and_sees_it_pass(page)

    page.evaluate(DELIVER_THEM)

    expect(status(page)).to_contain_text("Passed all 6 checks.")


@pytest.mark.release
@pytest.mark.slow
def test_run_reaches_its_verdict_without_input_and_continues_after_a_crash(open_page):
    page = open_page("/", **STILL)
    main_job.drops_a_conf_and_sees_it_pass(page, hurry=False)

    page.locator('[data-peer="9"]').click()
    page.get_by_role("button", name="Crash", exact=True).click()
    expect(status(page)).to_contain_text("Survived your crash of peer 9. Removed by all")
    expect_text(page, "paused", exact=True)
    expect(page.locator("[data-total]")).to_have_text("40 of 40 points")
    assert findings(page) == []

    page.get_by_role("link", name="Ringscope").click()
    expect(page.get_by_role("link", name=re.compile("^read Passed 40")).first).to_be_visible()
    expect(
        page.get_by_role("link", name=re.compile("^read you crashed peer 9")).first
    ).to_be_visible()


@pytest.mark.slow
def test_first_crash_is_survived_at_once_at_the_end_and_after_a_rewind(page, post):
    run = post("/runs", {"scenario": "singlefailure", "tick": 262, "paused": True, "speed": 30})
    visit(page, f"/runs/{run['id']}")
    page.get_by_role("button", name="Crash a peer").click()
    expect_text(page, "Your action has taken effect.")
    expect(status(page)).to_have_attribute("data-tolerance", "survived")

    page.get_by_role("button", name="Skip to the end").click()
    expect(page.locator("[data-finished]")).to_be_visible()
    expect(page.locator("[data-total]")).to_have_text("10 of 30 points")
    expect(status(page)).to_have_attribute("data-outcome", "passed")
    status(page).get_by_role("button", name="Details").click()
    expect(status(page).locator("[data-answer]")).to_have_attribute("data-answer", "survived")
    expect(page.locator("[data-tone=bad], [data-verdict=failed], [data-span=bad]")).to_have_count(0)

    for tick, result in (261, None), (262, "unchecked"), (400, "survived"):
        visit(page, f"/runs/{run['id']}?tick={tick}")
        expect(page.get_by_role("group", name=f"Ring at tick {tick}")).to_be_visible()
        # The answer must arrive with the ring, so this does not wait.
        assert status(page).get_attribute("data-tolerance") == result


@pytest.mark.release
@pytest.mark.slow
def test_an_own_key_and_a_crash_cost_no_points_and_the_key_of_the_test_has_a_warning(page, post):
    run = post("/runs", {"scenario": "read", "tick": 112, "paused": True, "speed": 30})
    visit(page, f"/runs/{run['id']}")
    field, warning = page.get_by_label("Operation to send"), page.locator("[data-premise]")
    field.fill("read banut")
    expect(warning).to_contain_text("expects no extra operation")
    for line, event in ("create coffee black", "Create"), ("read coffee", "Read"):
        field.fill(line)
        expect(warning).to_have_count(0)
        field.press("Enter")
        events = page.get_by_role("region", name="Events")
        expect(events).to_contain_text(f"{event} of coffee succeeds")
        expect_text(page, "paused", exact=True)
    page.locator('[data-peer="3"]').click()
    page.get_by_role("button", name="Crash", exact=True).click()
    expect(status(page)).to_contain_text("Survived your crash of peer 3")

    page.get_by_role("button", name="Skip to the end").click()
    expect(page.locator("[data-total]")).to_have_text("40 of 40 points")
    expect(status(page)).to_contain_text(re.compile("survived.* 101 of 101 keys intact"))


@pytest.mark.slow
def test_first_crash_breaks_a_detector_that_never_removes_a_peer(open_page, tmp_path):
    source = (ROOT / "testcases/nodes/gossip.py").read_text(encoding="utf-8")
    file = tmp_path / "mine.py"
    file.write_text(source.replace("self.silent_for(self.T_CLEANUP)", "()"), encoding="utf-8")
    page = open_page(**STILL)
    with serving(tmp_path / "instance", str(file)) as address:
        # The run is long, so that it does not end before a slow page has paused it.
        text = "NODE: mine\nMAX_NNB: 6\nTICKS: 10000\n"
        run = ask(f"{address}/api/runs", {"text": text, "tick": 30, "paused": True, "speed": 30})
        page.goto(f"{address}/runs/{json.loads(run)['id']}")
        page.get_by_role("button", name="Crash a peer").click()
        expect_text(page, "The run paused at the failure.")
        expect(status(page)).to_have_attribute("data-tolerance", "broken")
        expect(status(page)).to_have_attribute("data-tone", "bad")
        status(page).get_by_role("button", name="Why?").click()
        expect(page).to_have_url(re.compile("why=violated%3Dcompleteness"))


@pytest.mark.release
@pytest.mark.slow
def test_lost_keys_lead_until_they_are_back_and_undo_removes_the_restart(page, run_at):
    crashes = "AT 120 FAIL 10\nAT 120 FAIL 5\nAT 120 FAIL 2\n"
    visit(page, run_at(149, f"{main_job.READ_CONF}\n{crashes}"))
    expect(sentences(page, "lead")).to_contain_text("your crash of peers 2, 5 and 10")
    expect(sentences(page, "detail").first).to_contain_text("13 of 100 keys are lost")
    expect(sentences(page, "test")).to_contain_text("first test starts at tick 150")
    status(page).get_by_role("button", name="Restart peer 2").click()
    page.get_by_role("button", name="Skip to the end").click()
    expect(status(page)).to_have_attribute("data-outcome", "passed")
    expect(status(page)).not_to_contain_text("no running peer")
    assert page.get_by_text(re.compile(r"\b40 ?(of|/) ?40\b")).filter(visible=True).count() == 1

    status(page).get_by_role("button", name="Details").click()
    expect(status(page).locator("[data-answer]").first).to_contain_text("brought 13 keys back")
    assert findings(page) == []
    status(page).get_by_role("button", name="Undo").click()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "148")
    assert re.findall(r"(?m)^AT .*", info(page)["conf"]) == crashes.splitlines()


def test_crashing_two_replicas_exceeds_a_limit_and_why_names_the_crashes(open_page, post):
    page = open_page(f"/runs/{post('/runs', main_job.BEFORE_THE_READ)['id']}", **STILL)
    expect(page.locator("[data-total]")).to_have_text("40 points possible")
    main_job.crashes_two_replicas_and_asks_why(page)
    assert findings(page) == []


@pytest.mark.slow
@pytest.mark.release
def test_events_link_to_their_tick_and_cause(open_page, post):
    run = post("/runs", {"scenario": "read", "tick": 260, "paused": True})["id"]
    page = open_page(f"/runs/{run}", color_scheme="dark", **STILL)
    expect(page.locator("[data-total]")).to_have_text("21 points so far")
    assert findings(page) == []
    page.get_by_role("button", name="Enlarge Events").click()

    events, why = page.get_by_role("tabpanel"), page.locator("[aria-labelledby=why-title]")
    for line, cause in [
        ("All members have removed peers 2 and 10", "FAIL REPLICAS 2"),
        ("Read of banut times out, as the test requires", "FAIL REPLICAS 2"),
        ("Peer 5 is suspected", "FAIL REPLICAS 1"),
        ("Peer 5 crashes", "FAIL REPLICAS 1"),
    ]:
        events.get_by_role("listitem").filter(has_text=line).get_by_text("Why?").click()
        expect(why.locator("li.root").first).to_contain_text(cause)
        page.get_by_role("button", name="Close the explanation").click()
        expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "259")
    events.get_by_role("button", name="104 100 creates succeed").click()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "104")


@pytest.mark.release
@pytest.mark.slow
def test_finished_run_opened_with_play_is_replayed_from_the_start(open_page, post):
    run = post("/runs", {"scenario": "read", "tick": 700, "speed": 0.1})["id"]
    page = open_page(f"/runs/{run}?play", **STILL)
    expect(page.locator("[data-total]")).to_have_text("40 points possible")
    expect(page.get_by_role("button", name="Pause", exact=True)).to_be_visible()


@pytest.mark.parametrize("screen", [main_job.SMALL_LAPTOP, {"width": 390, "height": 844}])
@pytest.mark.slow
def test_the_first_screen_offers_a_file_and_the_seven_scenarios(open_page, screen):
    page = open_page("/", viewport=screen)
    for name in "Load a .conf", *(re.compile(rf"^{name}\b") for name in SEVEN.split()):
        expect(page.get_by_role("button", name=name)).to_be_in_viewport(ratio=0.99)
    assert findings(page) == []


@pytest.mark.slow
def test_one_click_grades_all_course_scenarios_and_a_row_opens_its_run(open_page):
    page = open_page("/", **STILL)
    page.get_by_role("link", name="Grade all seven").click()
    expect(page.get_by_role("heading", level=1)).to_have_text(COURSE_PASSED)
    expect(page.locator("[data-check]")).to_have_count(23)
    assert findings(page) == []
    page.locator('[data-check="update.3.1"]').click()
    expect(status(page)).to_contain_text("timed out at tick 235, as the test requires.")
    page.go_back()
    expect(page.get_by_role("heading", level=1)).to_have_text(COURSE_PASSED)


@pytest.mark.release
@pytest.mark.slow
def test_every_file_chooser_accepts_a_scenario(open_page):
    page = open_page("/", **STILL)
    file = {"name": "read.conf", "mimeType": "text/plain", "buffer": main_job.READ_CONF.encode()}
    page.get_by_label("Choose logs or a zip").set_input_files(file)
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.get_by_label("Choose a file", exact=True).set_input_files(file | {"buffer": b"MAX_NNB: 4"})
    expect(page.locator("[data-peer]")).to_have_count(4)
