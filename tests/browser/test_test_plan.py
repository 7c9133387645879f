"""The dashboard shows what is tested, what has caused an event, and what each mark means."""

import re

import pytest
from playwright.sync_api import expect
from tests.browser.workbench import expect_tick, open_step, part, status, visit

from ringscope.simulation.scenario import shipped

pytestmark = pytest.mark.slow

LAPTOP, PHONE = {"width": 1366, "height": 768}, {"width": 360, "height": 740}
#: A write that loses against a newer timestamp: all replicas confirm it, and none stores it.
CONFIRMED = """NODE: cassandra
MAX_NNB: 5
TICKS: 80
SEED: 1
AT 40 WRITE tea hot ALL VIA 1
AT 55 SKEW 3 BY -50
AT 60 WRITE tea mint ALL VIA 3
"""


def conf(name):
    return shipped()[name].read_text("utf-8")


def test_all_checks_are_listed_from_the_first_tick_and_a_click_runs_to_a_check(page, run_at):
    page.set_viewport_size(LAPTOP)
    visit(page, run_at(1, conf("read")))
    rows = part(page, "grade").locator("[data-verdict=pending]")
    expect(rows).to_have_count(6)
    expect(rows.last).to_be_in_viewport(ratio=0.99)
    expect(rows.first).to_have_attribute("aria-current", "step")
    expect(rows.first).to_contain_text(re.compile(r"Read a key\s+tick 150\s+3"))
    assert page.evaluate("document.documentElement.scrollHeight <= innerHeight")

    page.locator('[data-check="read.2"]').click()
    expect_tick(page, 175)
    expect(page.locator("[data-verdict=passed]")).to_have_count(1)
    expect(part(page, "grade").locator("[aria-current]")).to_contain_text("1 replica down")


def test_clicking_a_check_shows_its_result_and_the_total_of_the_rows(page, run_at):
    visit(page, run_at(300, conf("read")))
    for check, tick, total in ("read.3.1", 235, 21), ("read.1", 152, 3), ("read.2", 177, 12):
        page.locator(f'[data-check="{check}"]').click()
        expect_tick(page, tick)
        expect(page.locator("[data-total]")).to_have_text(f"{total} points so far")


def test_a_second_crash_is_announced_and_makes_two_checks_grey(page, run_at):
    visit(page, run_at(130, conf("singlefailure")))
    crash, premise = page.get_by_role("button", name="Crash a peer"), "expects exactly one crash"
    expect(crash).to_have_attribute("title", re.compile(f"{premise}.* will turn grey"))
    crash.click()
    rows = page.locator("[data-verdict=inapplicable] [data-check]")
    expect(rows).to_contain_text(["does not apply", "does not apply"])
    expect(rows.first).to_have_attribute("title", re.compile(premise))
    expect(page.locator("[data-total]")).to_have_text("10 of 30 points")
    expect(part(page, "grade").locator(".bad, .failed")).to_have_count(0)
    expect(crash).not_to_have_attribute("title", re.compile("grey"))


@pytest.mark.release
def test_recovering_guarantee_shows_its_deadline(page, run_at):
    visit(page, run_at(56, "MAX_NNB: 6\nTICKS: 200\nSEED: 1\nAT 50 FAIL 3\n"))
    row = page.locator("[data-property=completeness]")
    expect(row).to_have_attribute("aria-current", "step")
    expect(row).to_contain_text("due by 100")
    row.get_by_role("button").click()
    expect_tick(page, 100)
    expect(row).to_contain_text("holds")


@pytest.mark.release
@pytest.mark.parametrize("viewport", [LAPTOP, PHONE], ids=["laptop", "phone"])
def test_events_panel_keeps_faults_visible_and_counts_hidden_events(page, post, run_at, viewport):
    page.set_viewport_size(viewport)
    path = run_at(140, conf("singlefailure"))
    post(f"{path}/actions", {"line": "PARTITION HALVES"})
    for peer in 2, 4, 6:  # The suspicions after these crashes fill the list.
        post(f"{path}/step", {"ticks": 100})
        post(f"{path}/actions", {"line": f"FAIL {peer}"})
    post(f"{path}/step", {"ticks": 260})
    visit(page, path)
    events = part(page, "events")
    more = events.get_by_role("button", name=re.compile(r"^\d+ more events?$"))
    more.scroll_into_view_if_needed()
    for cause in "You: From now on, the network is split", "Peer 10 crashes":
        expect(events.get_by_role("listitem").filter(has_text=cause)).to_be_in_viewport()
    total = events.get_by_role("listitem").count() + int(more.inner_text().split()[0])
    more.click()
    expect(page.get_by_role("list", name="Events").get_by_role("listitem")).to_have_count(total)


@pytest.mark.release
def test_events_panel_shows_more_lines_in_a_taller_window(page, run_at):
    page.set_viewport_size(LAPTOP)
    visit(page, run_at(400, conf("read")))
    more = part(page, "events").get_by_role("button", name="more events")
    expect(more).to_be_in_viewport()
    page.set_viewport_size({"width": 1366, "height": 1400})
    expect(more).to_have_count(0)
    expect(
        part(page, "events").get_by_text("All running peers list each other")
    ).to_be_in_viewport()


#: Step back through the whole run, and return the ticks that show a failure or an amber headline.
RED_TICKS = """async (ticks) => {
    const red = [];
    for (const tick of ticks) {
        history.replaceState(null, "", `${location.pathname}?tick=${tick}`);
        dispatchEvent(new PopStateEvent("popstate"));
        do await new Promise(requestAnimationFrame);
        while (!document.querySelector(`[aria-label="Ring at tick ${tick}"]`));
        if (document.querySelector("[data-tone=bad], [data-caption=bad], [data-verdict=failed]")
            || document.querySelector(".status[data-tone=doubtful]"))
            red.push(tick);
    }
    return red;
}"""


@pytest.mark.parametrize("name", ["msgdropsinglefailure", "multifailure", "delete", "update"])
def test_unmodified_course_scenario_never_shows_a_failure(page, run_at, name):
    visit(page, run_at(700, conf(name)))
    expect(status(page)).to_contain_text("Passed")
    # A headline about an operation lasts ten ticks, and nothing happens after tick 320.
    assert page.evaluate(RED_TICKS, [*range(0, 330, 4)]) == []


@pytest.mark.release
def test_a_membership_test_shows_who_has_noticed_the_crash(page, run_at):
    path = run_at(140, conf("singlefailure"))
    visit(page, f"{path}?tick=106")
    expect(status(page)).to_contain_text("Peer 10 is down for the test.")
    expect(page.locator("[data-followed]")).to_have_count(0)
    caption = page.locator("[data-caption]")
    expect(caption).to_contain_text(re.compile(r"9 of 9\s*still list it"))
    visit(page, f"{path}?tick=118")
    expect(page.get_by_role("button", name="alive, suspects 10")).to_have_count(9)
    visit(page, path)
    expect(caption).to_contain_text(re.compile(r"9 of 9\s*have removed it"))


@pytest.mark.release
@pytest.mark.parametrize(("crash", "captions"), [(1, 0), (30, 1)])
def test_removal_caption_is_omitted_for_a_peer_that_crashed_while_joining(
    page, run_at, crash, captions
):
    visit(page, run_at(80, f"MAX_NNB: 10\nTICKS: 100\nAT {crash} FAIL 3\n"))
    expect(page.locator("[data-picture=ring]")).to_be_visible()
    expect(page.locator("[data-caption]", has_text="have removed it")).to_have_count(captions)


@pytest.mark.release
def test_replicas_that_confirm_a_write_without_storing_are_drawn_as_replied(page, run_at):
    visit(page, run_at(63, CONFIRMED))
    expect(page.locator("[data-mark=vote][data-legend=replied]")).to_have_count(3)
    expect(page.locator("[data-cells]").get_by_text("mint @10")).to_have_count(3)
    expect(page.locator("[data-property=assumptions]")).to_contain_text("not met")


def expect_all_marks_in_the_legend(page):
    """Wait until each mark of a ring that names an entry of the legend has that entry."""
    page.wait_for_function("""() => {
        const marks = [...document.querySelectorAll("[data-legend]")];
        const isDrawn = (mark) => mark.getBBox().width > 0;
        const hasEntry = ({ dataset }) =>
            document.querySelector(`[data-entry="${dataset.legend}"]`);
        return marks.filter(isDrawn).length > 5 && marks.filter(isDrawn).every(hasEntry);
    }""")


def test_the_legend_is_read_by_keyboard(page, run_at):
    visit(page, run_at(230, conf("read")))
    button = page.get_by_role("button", name="Legend")
    button.press("Enter")
    expect_all_marks_in_the_legend(page)
    page.keyboard.press("Tab")
    legend = page.get_by_role("list", name="Legend")
    expect(legend).to_be_focused()
    expect(legend).to_contain_text("This peer has stopped without telling")
    page.keyboard.press("Escape")
    expect(legend).to_have_count(0)
    expect(button).to_be_focused()


@pytest.mark.release
def test_marks_of_an_explanation_are_looked_up_by_touch(open_page, run_at):
    path = f"{run_at(300, conf('read'))}?why=operation%3D103"
    page = open_page(path, viewport=PHONE, has_touch=True)
    expect(page.locator("[data-other-run] [data-caption]")).to_be_visible()
    page.locator("[data-what-happened] [data-legend=client]").tap()
    expect(page.get_by_text("The client has sent its request to this peer")).to_be_visible()
    page.get_by_role("button", name="Legend").tap()
    expect_all_marks_in_the_legend(page)
    expect(page.locator("[data-entry=waiting]")).to_contain_text("has not replied")


@pytest.mark.release
def test_the_run_without_the_cause_shows_how_its_operation_ends(page, post, run_at):
    path = run_at(158, conf("read"))
    post(f"{path}/actions", {"line": "PARTITION HALVES"})
    post(f"{path}/step", {"ticks": 542})
    visit(page, f"{path}?why=check%3Dread.3.1")
    other = page.locator("[data-other-run] [data-caption]")
    expect(other).to_contain_text(re.compile("timed out.*later, at tick 235", re.DOTALL))


@pytest.mark.release
def test_fault_forms_can_be_submitted_with_their_default_values(page, run_at):
    warnings = []
    page.on("console", lambda message: message.type == "warning" and warnings.append(message.text))
    visit(page, f"{run_at(121, conf('read'))}?panel=faults")
    page.get_by_role("button", name="more faults …").click()
    for fault in "Crash of replicas", "Crash of a bystander":
        page.get_by_role("button", name=fault).click()
        expect(page.get_by_role("form", name=fault)).to_contain_text("banut")
        expect(page.get_by_role("button", name="Inject")).to_be_enabled()
    page.get_by_role("button", name="Join", exact=True).click()
    page.get_by_role("button", name="Inject").click()
    expect(status(page)).to_contain_text("your addition of peer 11")
    assert warnings == []


@pytest.mark.release
def test_gossip_lesson_marks_a_crashed_but_listed_peer_and_names_the_gossip(open_page):
    page = open_page("/learn/paper-gossip", reduced_motion="reduce")
    open_step(page, "paper-gossip", 3)
    expect(page.locator('[data-ghost="1 4"]')).to_be_visible()
    expect(page.locator('[data-ghost="2 4"]')).to_have_count(0)
    expect(page.locator('[data-row="1"]')).to_be_visible()
    expect(page.locator('[data-column="4"]')).to_be_visible()
    expect(page.locator("[data-bow]")).to_be_visible()
    expect(page.locator("[data-carrier]")).to_contain_text("“gossip” from peer 3")


@pytest.mark.release
def test_the_cassandra_lesson_shows_the_stale_read_and_the_losing_timestamp(open_page):
    page = open_page("/learn/paper-cassandra", reduced_motion="reduce")
    picture = page.locator("section.picture")
    open_step(page, "paper-cassandra", 3)
    expect(picture).to_contain_text(re.compile(r'= "iced"\s*an old value'))
    expect(picture.locator('[data-link="6 2"]')).to_be_visible()
    open_step(page, "paper-cassandra", 6)
    expect(page.get_by_role("button", name="alive, answered")).to_have_count(3)
    expect(picture.get_by_text("mint @70")).to_have_count(3)
    expect(picture.locator("[data-mark=skews]")).to_have_text("-50")


@pytest.mark.release
def test_new_lecture_restarts_a_finished_lesson_but_a_reload_does_not(open_page):
    page = open_page("/learn/joining", reduced_motion="reduce")
    open_step(page, "joining", 5)
    heading = page.get_by_role("heading", level=1)
    expect(heading).to_have_text("Gossip has told everybody.")
    page.get_by_role("button", name="Invite the class").click()
    page.get_by_role("button", name="Start", exact=True).click()
    expect(heading).to_have_text("Peer 1 starts a group.")
    page.keyboard.press("End")
    expect(heading).to_have_text("Gossip has told everybody.")
    page.reload()
    expect(page.get_by_role("region", name="Class")).to_be_visible()
    expect(heading).to_have_text("Gossip has told everybody.")
