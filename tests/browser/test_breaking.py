"""Injecting faults and operations into a run, and files that are dropped on the page."""

import re
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from playwright.sync_api import Page, expect
from tests.browser.workbench import section, selected

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]
Post = Callable[[str, dict[str, Any]], dict[str, Any]]

DROP = """([name, text]) => {
    const transfer = new DataTransfer();
    transfer.items.add(new File([text], name, { type: "text/plain" }));
    for (const kind of ["dragover", "drop"])
        document.body.dispatchEvent(
            new DragEvent(kind, { dataTransfer: transfer, bubbles: true, cancelable: true }));
}"""


def drop(page: Page, name: str, text: str) -> None:
    """Drop a file on the page."""
    page.evaluate(DROP, [name, text])


def step(page: Page, tens: int) -> None:
    """Compute ten ticks at a time by keyboard, waiting for each snapshot."""
    for _ in range(tens):
        now = int(page.locator("[data-tick]").get_attribute("data-tick") or 0)
        page.keyboard.press("Shift+ArrowRight")
        expect(page.locator("[data-tick]")).to_have_attribute("data-tick", str(now + 10))


def test_a_crashed_peer_is_suspected_and_removed_and_its_keys_are_replicated_again(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(130))
    expect(page.get_by_text("All well: 10 members, 100 keys.")).to_be_visible()
    victim = page.locator('[data-peer="3"]')
    victim.click()
    selected(page).get_by_role("button", name="Crash").click()
    status = page.get_by_role("region", name="Status")
    expect(status).to_contain_text("planned for tick 130: FAIL 3")
    page.keyboard.press("Escape")

    step(page, 1)
    expect(victim).to_have_attribute("data-status", "crashed")
    expect(status).to_contain_text("Peer 3 is down; no peer has noticed.")
    step(page, 1)
    expect(victim).to_have_attribute("aria-label", re.compile("suspected by 9/9"))
    step(page, 2)
    expect(victim).to_have_attribute("data-status", "removed")
    step(page, 1)
    expect(status).to_contain_text("Peer 3 is down; all others have removed it.")
    expect(page.locator("[data-narrator]")).to_contain_text("peer 3")


def test_escape_returns_to_the_peer_whose_button_was_disabled_meanwhile(
    open_page: OpenPage, run_at: RunAt, post: Post
) -> None:
    run = run_at(20, "MAX_NNB: 3\nTICKS: 30\nAT 20 FAIL 2\n", "ending")
    page = open_page(run)
    page.locator('[data-peer="2"]').press("Enter")
    crash = selected(page).get_by_role("button", name="Crash")
    expect(crash).to_be_focused()
    post(f"{run}/step", {"ticks": 1})
    expect(crash).to_be_disabled()
    expect(crash).not_to_be_focused()
    page.keyboard.press("Escape")
    expect(page.locator('[data-peer="2"]')).to_be_focused()


def test_the_replicas_of_a_key_change_after_a_crash(
    open_page: OpenPage, run_at: RunAt, post: Post
) -> None:
    run = run_at(130)
    page = open_page(run)
    rim = page.get_by_role("button", name=re.compile("^100 keys"))
    rim.focus()
    page.keyboard.press("ArrowRight")
    panel = page.get_by_label("Selected", exact=True)
    expect(panel).to_contain_text("All 3 replicas have the newest version")
    primary = int((panel.locator("ol button").first.text_content() or "").split()[-1])
    post(f"{run}/actions", {"line": f"FAIL {primary}"})
    page.locator("[data-tick]").click()
    step(page, 1)
    expect(panel).to_contain_text("2 of 3 replicas have the newest version")
    step(page, 5)
    expect(panel).to_contain_text("All 3 replicas have the newest version")
    expect(panel.locator("ol")).not_to_contain_text(re.compile(rf"Peer {primary}\b"))


def test_a_click_on_the_rim_selects_the_key_there(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(130))
    rim = page.get_by_role("button", name=re.compile("^100 keys"))
    rim.focus()
    page.keyboard.press("ArrowRight")
    panel = page.get_by_label("Selected", exact=True).get_by_role(
        "heading", name=re.compile("^Key")
    )
    wanted = panel.text_content() or ""
    position = page.locator("svg .key.chosen").bounding_box()
    page.keyboard.press("ArrowRight")
    expect(panel).not_to_have_text(wanted)
    assert position is not None
    page.mouse.click(position["x"] + position["width"] / 2, position["y"] + position["height"] / 2)
    expect(panel).to_have_text(wanted)


def test_an_operation_is_injected(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(120))
    page.get_by_text("New operation").click()
    page.get_by_label("Operation", exact=True).select_option("create")
    page.get_by_label("Key", exact=True).fill("my key")
    page.get_by_label("Value", exact=True).fill("my value")
    page.get_by_label("Via peer").fill("4")
    page.get_by_role("button", name="Inject").click()
    expect(page.get_by_text('CREATE "my key" "my value" VIA 4', exact=True)).to_be_visible()
    page.locator("[data-tick]").click()
    step(page, 1)
    operations = page.get_by_role("region", name=re.compile("^Operations"))
    expect(operations.get_by_role("row", name=re.compile("my key"))).to_contain_text("success")
    expect(page.get_by_label("Selected", exact=True)).to_contain_text("my value")


def test_a_rejected_action_is_explained(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(120) + "?peer=99")
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.keyboard.press("f")
    expect(page.get_by_role("status")).to_contain_text("Not done")
    expect(page.get_by_role("status")).to_contain_text("99")


def test_an_injected_action_can_be_undone_before_and_after_its_tick(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(120) + "?peer=3")
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.locator("body").press("f")
    note = page.get_by_text("planned for tick 120: FAIL 3")
    expect(note).to_be_visible()
    page.keyboard.press("Control+z")
    expect(note).to_have_count(0)
    page.keyboard.press("f")
    expect(note).to_be_visible()
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "alive")
    page.get_by_role("button", name="Resume").click()
    expect(page.locator('[data-peer="3"]')).not_to_have_attribute("data-status", "alive")
    expect(note).to_have_count(0)
    page.keyboard.press("Control+z")
    expect(page.get_by_role("link", name=re.compile("^without FAIL 3"))).to_be_visible()
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "alive")


def test_a_key_held_down_acts_once(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(120) + "?peer=3")
    expect(page.locator("[data-peer]")).to_have_count(10)
    for _ in range(3):
        page.keyboard.down("f")
    page.keyboard.up("f")
    section(page, "scenario").click()
    expect(page.locator(".cm-line", has_text="AT 120 FAIL 3")).to_have_count(1)


def test_the_page_of_a_deleted_run_links_to_the_start_page(
    open_page: OpenPage, run_at: RunAt, address: str
) -> None:
    run = run_at(120)
    page = open_page(run)
    expect(page.locator("[data-peer]")).to_have_count(10)
    request = urllib.request.Request(f"{address}/api{run}", method="DELETE")
    with urllib.request.urlopen(request, timeout=30):
        pass
    expect(page.get_by_role("link", name="Choose a scenario or another run")).to_be_visible()


def test_the_card_says_that_an_action_in_the_past_creates_a_branch(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(120) + "?tick=60")
    expect(page.get_by_text("The past: acting starts a branch.")).to_be_visible()
    page.locator('[data-peer="5"]').click()
    card = selected(page)
    expect(card).to_contain_text("AT 61 FAIL 5, in a branch")
    card.get_by_role("button", name="Crash").click()
    expect(page.get_by_role("status")).to_contain_text("New branch at tick 61")


def test_a_local_view_is_separate_from_the_actual_state(open_page: OpenPage, run_at: RunAt) -> None:
    run = run_at(133, "MAX_NNB: 6\nTICKS: 300\nAT 120 FAIL 3\n", "six")
    page = open_page(run)
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "crashed")
    page.get_by_label("Seen by").select_option("2")
    expect(page.get_by_text("Local view of peer 2, not the actual state")).to_be_visible()
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "suspected")
    page.get_by_role("button", name="Show the actual state").click()
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "crashed")


def test_a_conf_dropped_on_the_page_runs(open_page: OpenPage) -> None:
    page = open_page("/")
    expect(page.get_by_role("button", name=re.compile("^read "))).to_be_visible()
    drop(page, "seven.conf", "MAX_NNB: 7\nTICKS: 60\n")
    expect(page).to_have_url(re.compile(r"/runs/\w+"))
    expect(page.locator("[data-peer]")).to_have_count(7)
    expect(page).to_have_title(re.compile("seven"))


def test_a_conf_of_the_course_is_run_and_run_again_from_the_panel(open_page: OpenPage) -> None:
    page = open_page("/")
    expect(page.get_by_role("button", name=re.compile("^read "))).to_be_visible()
    drop(page, "read.conf", "MAX_NNB: 6\nTICKS: 60\n")
    expect(page.locator("[data-peer]")).to_have_count(6)
    first = page.url.split("?")[0]
    page.get_by_role("button", name="Open the workbench here").click()
    section(page, "scenario").click()
    expect(page.get_by_role("combobox", name="Scenario")).to_have_value("")
    page.get_by_role("button", name="Start", exact=True).click()
    expect(page).not_to_have_url(re.compile(re.escape(first)))
    expect(page.locator("[data-peer]")).to_have_count(6)


def test_a_corrected_file_can_be_chosen_again(open_page: OpenPage, tmp_path: Path) -> None:
    page = open_page("/")
    mine = tmp_path / "my own (1).conf"
    chooser = page.get_by_label("Choose a .conf file")
    mine.write_text("MAX_NNB: 7\nTICKS: soon\n")
    chooser.set_input_files(mine)
    editor = page.get_by_role("dialog", name="Correct my own (1).conf to run it")
    editor.get_by_role("button", name="Close").click()
    expect(editor).to_have_count(0)
    expect(chooser).to_have_value("")
    mine.write_text("MAX_NNB: 7\nTICKS: 60\n")
    chooser.set_input_files(mine)
    expect(page.locator("[data-peer]")).to_have_count(7)


def test_an_invalid_seed_is_reported_at_its_field(open_page: OpenPage) -> None:
    page = open_page("/")
    seed = page.get_by_label("Seed")
    seed.fill("-3")
    page.get_by_role("button", name=re.compile("^read ")).click()
    expect(seed).to_be_focused()
    expect(page).to_have_url(re.compile(r"/$"))
    expect(page.get_by_role("alert")).to_have_count(0)


def test_an_invalid_conf_opens_in_the_editor_with_all_its_mistakes(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(20))
    expect(page.locator("[data-peer]")).to_have_count(10)
    drop(page, "wrong", "MAX_NNB: 7\nSEED: soon\nCOLOUR: red\nAT 5 FAIL 9\n")
    editor = page.get_by_role("dialog", name="Correct wrong to run it")
    expect(editor.get_by_role("listitem")).to_contain_text(["SEED", "COLOUR", "9"])
    editor.get_by_role("textbox", name="Scenario as text").fill("MAX_NNB: 7\nTICKS: 60\n")
    editor.get_by_role("button", name="Run", exact=True).click()
    expect(editor).to_have_count(0)
    expect(page.locator("[data-peer]")).to_have_count(7)


def test_a_lost_connection_keeps_the_last_snapshot_and_reconnects(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(120))
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.context.set_offline(True)
    expect(page.get_by_role("alert")).to_contain_text("The connection is lost")
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.context.set_offline(False)
    expect(page.get_by_role("alert")).to_have_count(0)
