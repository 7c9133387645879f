"""Injecting faults and operations into a run, and files that are dropped on the page."""

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Page, expect
from tests.browser.conftest import LONG
from tests.browser.workbench import (
    action,
    expect_state,
    expect_text,
    injected,
    open_branches,
    open_scenario,
    part,
    selected,
    status,
    view_field,
    visit,
)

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


def test_a_crash_is_watched_until_the_group_has_recovered_and_is_undone(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(130, LONG, "long"))
    expect(status(page)).to_contain_text("10 members are running, with 1 key.")
    victim = page.locator('[data-peer="3"]')
    victim.click()
    action(page, "Crash").click()
    expect(selected(page)).to_have_count(0)
    expect(status(page)).to_contain_text("Survived your crash of peer 3. Removed by all")
    expect_state(page, "paused")
    expect(victim).to_have_attribute("data-status", "removed")
    status(page).get_by_role("button", name="Details").click()
    expect(status(page)).to_contain_text("Peer 3 is down; no peer lists it.")
    expect(page.locator("[data-narrator]")).to_contain_text("peer 3")

    visit(page, f"{urlsplit(page.url).path}?tick=139")
    expect(victim).to_have_attribute("data-status", "crashed")
    expect(status(page)).to_contain_text("Peer 3 is down, but still listed by 9 peers.")
    expect(page.locator("[data-tolerance=unchecked]")).to_contain_text("You crashed peer 3.")
    step(page, 1)
    expect(victim).to_have_attribute("aria-label", re.compile("suspected by 9/9"))

    page.keyboard.press("ControlOrMeta+z")
    open_branches(page)
    expect(page.get_by_role("link", name=re.compile("^without FAIL 3"))).to_be_visible()
    expect(victim).to_have_attribute("data-status", "alive")


def test_selecting_a_peer_pauses_the_run_until_escape(
    page: Page, run_at: RunAt, post: Post
) -> None:
    run = run_at(130, LONG, "long")
    post(f"{run}/speed", {"speed": 5})
    visit(page, run)
    page.get_by_role("button", name="Play", exact=True).click()
    expect_state(page, "running")
    page.locator('[data-peer="3"]').click()
    expect_state(page, "paused")
    expect_text(page, "The run is paused while you choose.")
    page.keyboard.press("Escape")
    expect_state(page, "running")


@pytest.mark.release
def test_escape_focuses_the_peer_after_the_focused_action_disappears(
    page: Page, run_at: RunAt, post: Post
) -> None:
    run = run_at(20, "MAX_NNB: 3\nTICKS: 30\nAT 20 FAIL 2\n", "ending")
    visit(page, run)
    page.locator('[data-peer="2"]').press("Enter")
    crash = action(page, "Crash")
    expect(crash).to_be_focused()
    post(f"{run}/step", {"ticks": 1})
    expect(crash).to_have_count(0)
    expect(action(page, "Restart")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator('[data-peer="2"]')).to_be_focused()


@pytest.mark.release
def test_the_replicas_of_a_key_change_after_a_crash(page: Page, run_at: RunAt, post: Post) -> None:
    run = run_at(130)
    visit(page, run)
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


@pytest.mark.release
def test_a_click_on_the_rim_selects_the_key_there(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(130))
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


def test_an_operation_is_sent(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(120, LONG, "long"))
    operations, field = part(page, "events"), page.get_by_label("Operation to send")
    field.fill("make tea")
    field.press("Enter")
    expect(operations.get_by_role("alert")).to_contain_text("Begin with create, read, update")
    field.fill('create "my key" "my value" via 4')
    page.get_by_role("button", name="Send", exact=True).click()
    row = operations.get_by_role("listitem").filter(has_text="my key")
    expect(row).to_contain_text("succeeds")
    expect(field).to_have_value("")
    expect_state(page, "paused")
    assert injected(page) == ['AT 120 CREATE "my key" "my value" VIA 4']
    row.get_by_role("button", name=re.compile(r"^\d+ You: Create")).click()
    expect(selected(page)).to_contain_text("my value")


def test_a_rejected_action_is_explained(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(120) + "?peer=99")
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.keyboard.press("f")
    expect(page.get_by_role("status").filter(has_text="Not done")).to_contain_text("99")


def test_a_planned_action_is_undone_or_resumed(page: Page, run_at: RunAt, post: Post) -> None:
    run = run_at(120)
    post(f"{run}/actions", {"line": "FAIL 3"})
    visit(page, run)
    note = page.get_by_text("planned for tick 120: FAIL 3")
    expect(note).to_be_visible()
    page.keyboard.press("ControlOrMeta+z")
    expect(note).to_have_count(0)
    post(f"{run}/actions", {"line": "FAIL 3"})
    expect(note).to_be_visible()
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "alive")
    page.get_by_role("button", name="Resume").click()
    expect(page.locator('[data-peer="3"]')).not_to_have_attribute("data-status", "alive")
    expect(note).to_have_count(0)


@pytest.mark.release
def test_held_keyboard_shortcut_acts_only_once(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(120, LONG, "long") + "?peer=3")
    expect(action(page, "Crash")).to_be_visible()
    # In one go: the answer to the first would deselect the peer.
    page.evaluate("""() => {
        for (const repeat of [false, true, true])
            document.body.dispatchEvent(
                new KeyboardEvent("keydown", { key: "f", repeat, bubbles: true }));
    }""")
    expect(page.locator("[data-tolerance]")).to_be_visible()
    assert injected(page) == ["AT 120 FAIL 3"]


def test_a_local_view_is_separate_from_the_actual_state(page: Page, run_at: RunAt) -> None:
    run = run_at(133, "MAX_NNB: 6\nTICKS: 300\nAT 120 FAIL 3\n", "six")
    visit(page, run)
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "crashed")
    view_field(page, "Seen by").select_option("2")
    expect_text(page, "Local view of peer 2, not the actual state")
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "suspected")
    page.get_by_role("button", name="Show the actual state").click()
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "crashed")


@pytest.mark.release
def test_a_dropped_conf_plays_and_is_run_again_from_the_panel(open_page: OpenPage) -> None:
    page = open_page("/")
    an_invalid_seed_is_reported_at_its_field(page)
    drop(page, "read.conf", "MAX_NNB: 6\nTICKS: 12\n")  # named like a scenario of the course
    expect(page).to_have_url(re.compile(r"/runs/\w+"))
    expect(page.locator("[data-peer]")).to_have_count(6)
    expect(page).to_have_title(re.compile("read"))
    expect_state(page, "finished")
    first = page.url.split("?")[0]
    open_scenario(page)
    expect(page.get_by_role("combobox", name="Scenario")).to_have_value("")
    page.get_by_role("button", name="Start", exact=True).click()
    expect(page).not_to_have_url(re.compile(re.escape(first)))
    expect(page.locator("[data-peer]")).to_have_count(6)


def test_a_corrected_file_can_be_chosen_again(open_page: OpenPage, tmp_path: Path) -> None:
    page = open_page("/")
    mine = tmp_path / "my own (1).conf"
    chooser = page.get_by_label("Choose a file", exact=True)
    mine.write_text("MAX_NNB: 7\nTICKS: soon\n")
    chooser.set_input_files(mine)
    editor = page.get_by_role("dialog", name="Correct my own (1).conf to run it")
    editor.get_by_role("button", name="Close").click()
    expect(editor).to_have_count(0)
    expect(chooser).to_have_value("")
    mine.write_text("MAX_NNB: 7\nTICKS: 60\n")
    chooser.set_input_files(mine)
    expect(page.locator("[data-peer]")).to_have_count(7)
    an_invalid_conf_opens_in_the_editor_with_all_its_mistakes(page)


def an_invalid_seed_is_reported_at_its_field(page: Page) -> None:
    scenarios = page.get_by_role("region", name="All scenarios")
    seed = scenarios.get_by_label("Seed")
    seed.fill("-3")
    scenarios.get_by_label("Search").fill("read")
    scenarios.get_by_role("button", name=re.compile("^read ")).click()
    expect(seed).to_be_focused()
    expect(page).to_have_url(re.compile(r"/$"))
    expect(page.get_by_role("alert")).to_have_count(0)


def an_invalid_conf_opens_in_the_editor_with_all_its_mistakes(page: Page) -> None:
    drop(page, "wrong", "MAX_NNB: 7\nSEED: soon\nCOLOUR: red\nAT 5 FAIL 9\n")
    editor = page.get_by_role("dialog", name="Correct wrong to run it")
    expect(editor.get_by_role("listitem")).to_contain_text(["SEED", "COLOUR", "9"])
    editor.get_by_role("textbox", name="Scenario as text").fill("MAX_NNB: 5\nTICKS: 60\n")
    editor.get_by_role("button", name="Run", exact=True).click()
    expect(editor).to_have_count(0)
    expect(page.locator("[data-peer]")).to_have_count(5)


@pytest.mark.release
def test_page_survives_a_lost_connection_and_a_deleted_run(
    open_page: OpenPage, run_at: RunAt, address: str
) -> None:
    run = run_at(120)
    page = open_page(run)
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.context.set_offline(True)
    expect(page.get_by_role("alert")).to_contain_text("The connection was lost")
    expect(page.locator("[data-peer]")).to_have_count(10)
    page.context.set_offline(False)
    expect(page.get_by_role("alert")).to_have_count(0)
    page.request.delete(f"{address}/api{run}")
    expect(page.get_by_role("link", name="Choose a scenario or another run")).to_be_visible()


def timeline(peers: int, *lines: str) -> str:
    return f"MAX_NNB: {peers}\nTICKS: 600\n" + "".join(f"AT {line}\n" for line in lines)


OUTAGE = timeline(
    5,
    "20 CREATE tea green",
    *(f"40 FAIL {peer}" for peer in range(1, 6)),
    *(f"45 RESTART {peer} KEEP" for peer in (1, 2, 3)),
)


@pytest.mark.parametrize("back", ["", "?tick=79"], ids=["now", "in a branch"])
def test_blocked_store_names_the_awaited_peers_and_one_click_restarts_them(
    page: Page, run_at: RunAt, back: str
) -> None:
    visit(page, run_at(90, OUTAGE, "outage") + back)
    expect(status(page)).to_contain_text("The store waits for peers 4 and 5, which may have newer")
    page.get_by_role("button", name="Restart peers 4 and 5").click()
    expect(page.locator("[data-property=progress]")).to_contain_text("holds")
    tick = 80 if back else 90
    assert injected(page) == [f"AT {tick} RESTART 4 KEEP", f"AT {tick} RESTART 5 KEEP"]


def test_continuing_without_the_awaited_peers_first_warns_of_the_risk(
    page: Page, run_at: RunAt
) -> None:
    visit(page, run_at(90, OUTAGE, "outage"))
    page.get_by_role("button", name="Continue without peers 4 and 5").click()
    expect(status(page)).to_contain_text("Any write that is stored only on peers 4 and 5 is lost.")
    assert injected(page) == []
    page.get_by_role("button", name="Continue anyway").click()
    expect(page.locator("[data-property=progress]")).to_contain_text("holds")


@pytest.mark.parametrize(
    ("first", "choices", "choice", "line"),
    [
        ("20 CREATE tea green", 2, "Restart", "RESTART 3 KEEP"),
        ("20 CREATE tea green", 2, "Restart without disk", "RESTART 3"),
        ("20 JOIN 5", 1, "Restart", "RESTART 3 KEEP"),
    ],
)
def test_restart_keeps_the_disk_and_offers_disk_loss_only_with_a_store(
    page: Page, run_at: RunAt, first: str, choices: int, choice: str, line: str
) -> None:
    visit(page, run_at(50, timeline(4, first, "40 FAIL 3")))
    page.locator('[data-peer="3"]').click()
    expect(action(page, "Restart")).to_have_count(choices)
    action(page, choice).first.click()
    expect(page.locator('[data-peer="3"]')).to_have_attribute("data-status", "alive")
    assert injected(page) == [f"AT 50 {line}"]
