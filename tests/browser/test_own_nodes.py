"""Users' nodes on the page: it speaks of what they have, and all its tools work on them."""

import json
import re
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Page, expect
from tests.browser.diagnostics import serving
from tests.browser.workbench import (
    action,
    expect_state,
    expect_text,
    injected,
    open_branches,
    open_scenario,
    status,
    visit,
)

from ringscope.benchmarks.browser import ask
from ringscope.support.testcases import NODES_DIR

from .test_access import serious
from .test_palette import open_palette, step

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

RAFT = """NODE: raft
MAX_NNB: 5
STARTS_PER_TICK: 5
OPERATION_TIMEOUT: 20
TICKS: 200
AT 50 CREATE coffee black
"""
WITHOUT_MAJORITY = RAFT + "AT 70 FAIL 1\nAT 70 FAIL 2\nAT 70 FAIL 3\nAT 75 READ coffee VIA 4\n"
OF_OUR_STORE = re.compile("replica|quorum|member|gossip|removed", re.IGNORECASE)


def test_raft_is_watched_explained_and_saved(
    open_page: OpenPage, run_at: RunAt, tmp_path: Path
) -> None:
    page = open_page(run_at(110, WITHOUT_MAJORITY, "raft") + "?tick=65&peer=4")
    expect(status(page)).to_contain_text(re.compile(r"Peer \d is leader in term \d"))
    expect(page.locator(".page")).not_to_contain_text(OF_OUR_STORE)
    page.get_by_label("Attribute on the ring").select_option("commit_index")
    page.get_by_label("Attribute on the ring").blur()
    expect(page.get_by_label(re.compile(r"leader, term \d, commit_index"))).to_be_visible()
    page.keyboard.press("a")
    roles = page.get_by_role("slider", name="role over time")
    roles.click(position={"x": 45, "y": 20})
    expect(status(page)).to_contain_text("No peer is leader.")
    assert serious(page) == []

    page.keyboard.press("End")
    page.get_by_role("button", name="Story").click()
    expect(page.get_by_role("button", name="Back")).to_be_enabled()  # not at the opening scene
    page.keyboard.press("w")
    page.keyboard.press("End")
    page.get_by_role("button", name=re.compile("^Why (did|was) it")).click()
    expect(page.locator("[aria-labelledby=why-title]")).to_contain_text("AT 70 FAIL")

    page.get_by_role("button", name="Share", exact=True).click()
    page.get_by_label("Include my code").check()
    with page.expect_download() as download:
        page.get_by_role("button", name="run.html").click()
    assert download.value.suggested_filename == "raft-run.html"
    download.value.save_as(tmp_path / "raft.html")
    page.goto((tmp_path / "raft.html").as_uri() + "#tick=65")
    page.get_by_role("tab", name="Attributes").click()
    expect(roles).to_have_attribute("aria-valuetext", re.compile("tick 65: leader at peer"))


@pytest.mark.release
def test_a_branch_without_the_leader_is_compared(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(120, RAFT, "raft") + "?tick=65")
    page.get_by_role("button", name=re.compile("alive, leader")).click()
    action(page, "Crash").click()
    expect(page.locator("[data-tolerance]")).to_contain_text("your crash of peer")
    open_branches(page)
    visit(page, f"{urlsplit(page.url).path}?tick=66")
    page.get_by_role("button", name="Compare with raft").click()
    expect_text(page, "No peer is leader.")
    page.get_by_role("button", name="Attributes").click()
    expect(page.get_by_role("slider", name="role over time")).to_have_count(2)


@pytest.mark.release
def test_every_fault_of_the_palette_can_be_injected_into_raft(
    open_page: OpenPage, run_at: RunAt, post: Callable[..., object]
) -> None:
    text = RAFT.replace("MAX_NNB: 5", "MAX_NNB: 16") + "AT 55 FAIL 15\n"
    run = run_at(60, text, "raft")
    page = open_page(run, reduced_motion="reduce")
    open_palette(page).click()
    faults = page.locator("[data-fault]").evaluate_all("all => all.map(one => one.dataset.fault)")
    form = page.locator("[data-form]")
    assert len(faults) >= 29
    for fault in faults:
        page.locator(f"[data-fault={fault}]").press("Enter")
        if fault == "slow-peer":  # the suggested one is paused
            form.get_by_label("Peer", exact=True).fill("17")
            page.locator(f"[data-fault={fault}]").focus()  # a field would take the arrow key
        expect(form.get_by_role("button", name="Inject")).to_be_enabled()
        # Through REST: the button would let time run, and what the next form suggests would vary.
        post(f"{run}/actions", {"line": form.locator("code").inner_text().split(maxsplit=2)[2]})
        step(page)
    assert len(injected(page)) == len(faults)
    expect_state(page, "paused")


@pytest.mark.release
def test_mistakes_in_raft_are_shown_and_found(open_page: OpenPage, tmp_path: Path) -> None:
    source = (NODES_DIR / "raft.py").read_text(encoding="utf-8")
    for name, mistake in ("raising", '{}["<b>x</b>"]'), ("forgetful", "pass"):
        wrong = source.replace('self.disk["voted_for"] = sender', mistake)
        (tmp_path / f"{name}.py").write_text(wrong, encoding="utf-8")
    page = open_page()
    with serving(tmp_path / "instance", "--nodes", str(tmp_path)) as address:

        def play(node: str) -> None:
            body = {"name": node, "text": RAFT.replace("raft", node), "paused": True, "tick": 40}
            page.goto(f"{address}/runs/{json.loads(ask(f'{address}/api/runs', body))['id']}")

        play("raising")
        error = re.search(
            r"raising.py:\d+: KeyError: '<b>x</b>'. Peer (\d) crashed in on_request_vote at tick "
            r"(\d+), while it handled request_vote",
            status(page).inner_text(),
        )
        assert error is not None
        status(page).get_by_role("button", name="Show").click()
        expect(page).to_have_url(re.compile(f"tick={error[2]}&peer={error[1]}"))

        play("forgetful")
        open_scenario(page)
        page.get_by_role("button", name="Find a failure").click()
        page.get_by_role("button", name=re.compile(r"two leaders.*See tick")).first.click()
        expect(status(page)).to_contain_text("“No term has two leaders” is false")


@pytest.mark.release
def test_search_dialog_stays_usable_when_a_tablet_is_rotated(
    open_page: OpenPage, tmp_path: Path
) -> None:
    (tmp_path / "mine.py").write_bytes((NODES_DIR / "raft.py").read_bytes())
    page, sizes = open_page(), [{"width": 1180, "height": 820}, {"width": 820, "height": 1180}]
    with serving(tmp_path / "instance", "--nodes", str(tmp_path)) as address:
        body = {"name": "mine", "text": RAFT.replace("raft", "mine"), "paused": True}
        page.goto(f"{address}/runs/{json.loads(ask(f'{address}/api/runs', body))['id']}")
        for before, after in sizes, sizes[::-1]:
            page.set_viewport_size(before)
            page.get_by_role("button", name="Find a failure").click()
            page.set_viewport_size(after)
            page.get_by_role("dialog").get_by_role("button", name="Close").click()
            expect(page.locator("dialog")).to_have_count(0)


@pytest.mark.release
def test_served_node_is_drawn_with_its_output_and_graded(
    open_page: OpenPage, tmp_path: Path
) -> None:
    source = (NODES_DIR / "gossip.py").read_text(encoding="utf-8")
    source = source.replace("del self.members[peer]", "pass")
    source += """
    def _look_(self):
        return Look("<b>mine", "pink", timer=self.wake, arrow=1, cells=[self.id], title="Ids")

    def on_join(self, sender):
        self.say(f"I suspect peer {sender}.")
        print("<i>join", sender)
        self.after(100, self.wake)
        self.gossip(sender)

    def wake(self):
        pass
"""
    (tmp_path / "mine.py").write_text(source, encoding="utf-8")
    page = open_page(viewport={"width": 1280, "height": 720})
    with serving(tmp_path / "instance", str(tmp_path / "mine.py")) as address:
        body = {"scenario": "mine", "paused": True, "tick": 20}
        page.goto(f"{address}/runs/{json.loads(ask(f'{address}/api/runs', body))['id']}")
        expect(page.get_by_role("button", name="Peer 2, alive, <b>mine")).to_be_visible()
        expect(page.get_by_role("group", name="Ids").get_by_role("row").last).to_contain_text("10")
        expect(page.locator("[data-peer='1'] [data-timer]")).to_be_attached()
        expect(page.locator("[data-arrow]")).to_have_count(9)
        expect(page.get_by_role("region", name="Output")).to_contain_text("<i>join 2")
        expect(page.get_by_role("region", name="Events")).to_contain_text("Peer 1: I suspect peer")
        assert serious(page) == []

        open_scenario(page)
        page.get_by_role("combobox", name="Scenario").select_option("singlefailure")
        page.get_by_role("button", name="Start", exact=True).click()
        expect(page.get_by_role("button", name="Scenario: singlefailure")).to_be_visible()
        expect(page.locator("[data-code]")).to_contain_text("your node mine.py")
        page.get_by_role("button", name="Grade my node").click()
        expect(grade := page.get_by_role("heading", level=1)).to_contain_text("points")
        assert grade.inner_text() == "Failed (35 of 90 points)"


@pytest.mark.release
def test_failure_detector_shows_no_keys_and_dropping_a_py_file_gives_advice(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(40, "NODE: gossip\nMAX_NNB: 4\nTICKS: 50\n", "detector"))
    expect(status(page)).to_contain_text("4 members are running.")
    expect(page.locator(".page")).not_to_contain_text(re.compile("key|Operations|History"))
    page.evaluate("""() => {
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File(["pass"], "mine.py"));
        dispatchEvent(new DragEvent("drop", { dataTransfer }));
    }""")
    expect_text(page, "ringscope serve mine.py")


@pytest.mark.release
def test_a_violated_invariant_shows_its_values_also_in_a_saved_run(
    open_page: OpenPage, run_at: RunAt, tmp_path: Path
) -> None:
    lost_disks = "".join(f"AT 70 FAIL {n}\nAT 71 RESTART {n}\n" for n in (1, 2, 3))
    text = RAFT + lost_disks + "AT 70 PARTITION 1-3 | 4,5\nAT 110 CREATE tea green VIA 1\n"
    page = open_page(run_at(160, text, "raft"))
    why = page.locator("[aria-labelledby=why-title]")
    page.locator("[data-property=invariant]").get_by_role("button", name="Why?").click()
    expect(why).to_contain_text(re.compile(r"is false at tick \d+\."))
    expect(why).to_contain_text(re.compile(r"Peers \d and \d have role = 'leader' and term = 1"))
    why.get_by_role("button", name=re.compile(r"^\d+ steps")).click()
    main_steps = why.locator("ol > li").count()
    open_step = why.locator(".chosen .text").inner_text()
    why.get_by_role("button", name=re.compile(r"Show \d+ more step")).click()
    expect(why.locator("ol > li").nth(main_steps)).to_be_attached()
    expect(why.locator(".chosen .text")).to_have_text(open_step)

    page.get_by_role("button", name="Share", exact=True).click()
    with page.expect_download() as download:
        page.get_by_role("link", name="run.html").click()
    download.value.save_as(tmp_path / "raft.html")
    page.goto((tmp_path / "raft.html").as_uri() + "#tick=150")
    page.locator("[data-property=invariant]").get_by_role("button", name="Why?").click()
    expect(why).to_contain_text("the property would not have been violated")
