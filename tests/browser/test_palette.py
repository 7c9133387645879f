"""The fault palette: forms, their timeline lines, and active faults on the ring."""

import re
from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.workbench import option, section, selected

from .test_access import serious, tab_to

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]
Post = Callable[[str, dict[str, Any]], dict[str, Any]]

#: Name of a fault, entered values, and the resulting timeline line at tick 130.
FORMS: list[tuple[str, dict[str, str], str]] = [
    ("crash", {"Peer": "4"}, "FAIL 4"),
    ("crash-of-replicas", {"Key": "my key"}, 'FAIL REPLICAS 2 "my key"'),
    ("join", {}, "JOIN 11"),
    ("pause", {"Peer": "5", "Until tick": "160"}, "PAUSE 5 UNTIL 160"),
    ("slow-peer", {"Peer": "6", "Every (ticks)": "3"}, "SLOW 6 EVERY 3"),
    ("churn", {"Every (ticks)": "30"}, "CHURN EVERY 30"),
    ("loss", {"Probability": "0.25"}, "DROP 0.25"),
    (
        "one-way-cut",
        {"From": "3", "To": "5", "Until tick": "280"},
        "CUT FROM 3 TO 5 UNTIL 280",
    ),
    ("cut-link", {"Between": "1, 2", "And": "others"}, "CUT BETWEEN 1,2 AND OTHERS"),
    ("partition-by-hand", {"Groups": "1-5|6-10"}, "PARTITION 1-5 | 6-10"),
    ("bridge", {}, "PARTITION BRIDGE"),
    ("jitter", {"Ticks longer": "1 - 4"}, "DELAY 1-4"),
    ("duplication", {"Probability": "1"}, "DUPLICATE 1"),
    ("clogged-link", {"From": "7", "To": "10"}, "CLOG FROM 7 TO 10"),
    ("flapping-peer", {"Peer": "2", "Down (ticks)": "5"}, "FLAP 2 DOWN 5 UP 8"),
]


def chosen(page: Page, name: str) -> Locator:
    """Open the form of a fault."""
    if not page.locator(f'[data-fault="{name}"]').count():
        page.get_by_role("button", name="more faults").click()
    page.locator(f'[data-fault="{name}"]').click()
    return page.locator(f'[data-form="{name}"]')


def step(page: Page) -> None:
    """Compute one tick and wait for its snapshot."""
    now = int(page.locator("[data-tick]").get_attribute("data-tick") or 0)
    page.locator("[data-tick]").press("ArrowRight")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", str(now + 1))


@pytest.fixture
def broken(open_page: OpenPage, run_at: RunAt) -> Page:
    """A run of ten peers, paused at tick 130."""
    page = open_page(run_at(130))
    expect(page.locator('[data-fault="crash"]')).to_be_visible()
    return page


def test_each_form_shows_and_injects_its_line(broken: Page) -> None:
    for name, entries, line in FORMS:
        form = chosen(broken, name)
        for label, text in entries.items():
            form.get_by_label(label, exact=True).fill(text)
        expect(form.locator("code")).to_have_text(f"AT 130 {line}")
        form.get_by_role("button", name="Inject").click()
        expect(broken.get_by_role("region", name="Status")).to_contain_text(line)


def test_there_are_at_least_fifteen_kinds_each_with_a_demo(broken: Page) -> None:
    faults = broken.locator("[data-fault]")
    expect(faults).to_have_count(6)
    broken.get_by_role("button", name="more faults").click()
    assert faults.count() >= 15
    assert {"Peers", "Network"} <= set(broken.locator(".sidebar h3").all_text_contents())
    form = chosen(broken, "loss")
    expect(form).to_contain_text("wireless")
    form.get_by_role("button", name="Play the demo").click()
    expect(broken).to_have_title(re.compile("lossy-writes"))


def test_five_faults_are_injected_by_keyboard(broken: Page) -> None:
    tab_to(broken, broken.get_by_role("button", name="more faults"))
    broken.keyboard.press("Enter")
    search = broken.get_by_label("Find a fault")
    expect(search).to_be_focused()
    for words, line in [
        ("pause", "PAUSE 3"),
        ("reordering", "REORDER 0.3"),
        ("one-way cut", "CUT FROM 3 TO OTHERS"),
        ("jitter", "DELAY 1-4"),
        ("duplication", "DUPLICATE 0.3"),
    ]:
        search.focus()
        broken.keyboard.press("Control+A")
        broken.keyboard.type(words)
        broken.keyboard.press("Enter")
        do = broken.locator("form[data-form]").get_by_role("button", name="Inject")
        tab_to(broken, do, most=10)
        broken.keyboard.press("Enter")
        expect(broken.get_by_role("region", name="Status")).to_contain_text(line)


def test_the_list_is_one_tab_stop_with_arrow_keys(broken: Page) -> None:
    broken.get_by_role("button", name="more faults").click()
    expect(broken.get_by_label("Find a fault")).to_be_focused()
    broken.keyboard.press("Tab")
    expect(broken.locator('[data-fault="crash"]')).to_be_focused()
    broken.keyboard.press("ArrowDown")
    expect(broken.locator('[data-fault="crash-at-random"]')).to_be_focused()
    broken.keyboard.press("ArrowUp")
    broken.keyboard.press("ArrowUp")
    expect(broken.locator('[data-fault="heal"]')).to_be_focused()


def test_an_invalid_value_is_reported_at_its_field_and_not_sent(broken: Page) -> None:
    form = chosen(broken, "cut-link")
    do = form.get_by_role("button", name="Inject")
    form.get_by_label("Between", exact=True).fill("99")
    expect(form.get_by_text("Peers from 1 to 10, such as 1,4-6")).to_be_visible()
    expect(form.get_by_label("Between")).to_have_attribute("aria-invalid", "true")
    expect(do).to_be_disabled()
    form.get_by_label("Between").fill("1-3")
    expect(do).to_be_enabled()
    form.get_by_label("Until tick").fill("130")
    expect(form.get_by_text("A tick after 130, up to 400")).to_be_visible()
    expect(do).to_be_disabled()


def test_a_rejected_fault_is_reported_in_its_form(broken: Page) -> None:
    form = chosen(broken, "one-way-cut")
    form.get_by_label("From").fill("3")
    form.get_by_label("To").fill("3")
    form.get_by_role("button", name="Inject").click()
    expect(form.get_by_role("alert")).to_contain_text("both sides")
    form.get_by_label("To").fill("4")
    expect(form.get_by_role("alert")).to_have_count(0)


def test_a_one_way_cut_is_on_the_ring_in_the_list_and_in_the_text(broken: Page) -> None:
    form = chosen(broken, "one-way-cut")
    form.get_by_label("From").fill("3")
    form.get_by_label("To").fill("5")
    form.get_by_role("button", name="Inject").click()
    section(broken, "scenario").click()
    line = broken.locator(".cm-line", has_text="AT 130 CUT FROM 3 TO 5")
    expect(line).to_have_class(re.compile("cm-fresh"))
    broken.locator("[data-tick]").click()  # so that the arrow keys move the cursor again
    step(broken)
    expect(broken.locator('svg [data-does="cuts"]')).to_have_count(1)
    expect(broken.get_by_role("list", name="Active faults")).to_contain_text(
        "no message gets through from peer 3 to peer 5"
    )
    expect(broken.get_by_role("list", name="Legend")).to_contain_text("cut")
    active = broken.get_by_role("region", name="Active faults")
    expect(active).to_contain_text("no message gets through from peer 3 to peer 5")
    active.get_by_role("button", name=re.compile("^End")).click()
    expect(broken.get_by_role("region", name="Status")).to_contain_text("HEAL")
    step(broken)
    expect(broken.locator("svg [data-does]")).to_have_count(0)
    expect(active).to_have_count(0)


def test_loss_and_a_partition_are_shown_together_and_ended_together(broken: Page) -> None:
    loss = chosen(broken, "loss")
    loss.get_by_label("Probability").fill("0.25")
    loss.get_by_role("button", name="Inject").click()
    status = broken.get_by_role("region", name="Status")
    expect(status).to_contain_text("planned for tick 130: DROP 0.25")
    split = chosen(broken, "partition-by-hand")
    split.get_by_label("Groups").fill("1-3")
    split.get_by_role("button", name="In halves").click()
    expect(split.get_by_label("Groups")).to_have_value("1-5 | 6-10")
    split.get_by_role("button", name="Inject").click()
    step(broken)
    expect(broken.locator("svg circle.side")).to_have_count(2)
    status.get_by_role("button", name="and 1 more").click()
    expect(status).to_contain_text("25 % of the messages are lost")
    expect(status).to_contain_text("The network is split: 1-5 | 6-10")
    broken.get_by_role("button", name="Heal: end all").click()
    step(broken)
    expect(status).to_contain_text("All well")


def test_paused_and_slow_peers_are_visible_and_end_separately(
    open_page: OpenPage, run_at: RunAt, post: Post
) -> None:
    run = run_at(130)
    for line in ("PAUSE 4", "SLOW 6 EVERY 4", "FLAP 2 DOWN 12 UP 8"):
        post(f"{run}/actions", {"line": line})
    post(f"{run}/step", {"ticks": 2})
    page = open_page(run)
    paused, slow = page.locator('[data-peer="4"]'), page.locator('[data-peer="6"]')
    expect(paused).to_have_attribute("data-pace", "0")
    expect(paused).to_have_attribute("aria-label", re.compile("paused"))
    expect(slow).to_have_attribute("data-pace", "4")
    expect(page.get_by_role("list", name="Legend")).to_contain_text("paused")
    expect(page.locator('[data-of="2"][data-mark="cuts"]')).to_have_count(1)
    page.get_by_role("button", name=re.compile("^End: peer 4 stands still")).click()
    expect(page.get_by_role("region", name="Status")).to_contain_text("RESUME 4")
    step(page)
    expect(paused).to_have_attribute("data-pace", "1")
    expect(slow).to_have_attribute("data-pace", "4")
    option(page, "View", "Show as").click()
    table = page.get_by_role("table", name=re.compile("^Active faults"))
    expect(table).to_contain_text("AT 130 SLOW 6 EVERY 4")


def test_many_cut_links_are_a_badge_that_marks_their_peers(
    open_page: OpenPage, run_at: RunAt, post: Post
) -> None:
    run = run_at(40, "MAX_NNB: 160\nTICKS: 100\n", "crowd")
    post(f"{run}/actions", {"line": "CUT BETWEEN 1-20 AND 41-160"})
    post(f"{run}/step", {"ticks": 1})
    page = open_page(run)
    badge = page.locator('svg [data-does="cuts"]')
    expect(badge).to_have_count(1)
    expect(badge).to_have_text("cuts 2,400 links")
    badge.hover()
    expect(page.locator(".tip")).to_contain_text("CUT BETWEEN 1-20 AND 41-160")
    expect(page.locator("svg circle.mark")).to_have_count(140)


def test_the_card_of_a_peer_opens_the_forms_of_its_faults(broken: Page) -> None:
    broken.locator('[data-peer="7"]').click()
    card = selected(broken)
    card.get_by_label("More faults for peer 7").select_option("Flapping peer")
    form = broken.locator('[data-form="flapping-peer"]')
    expect(form.get_by_label("Peer", exact=True)).to_be_focused()
    expect(form.locator("code")).to_have_text("AT 130 FLAP 7 DOWN 12 UP 8")


def test_a_fault_in_the_past_creates_a_branch(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(130) + "?tick=60")
    expect(page.locator("[data-banner=past]")).to_be_visible()
    before = page.url.split("?")[0]
    form = chosen(page, "pause")
    expect(form.locator("code")).to_have_text("AT 61 PAUSE 3")
    form.get_by_role("button", name="Inject here: new branch").click()
    expect(page).not_to_have_url(re.compile(re.escape(before)))
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "60")


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_axe_finds_nothing_serious(
    open_page: OpenPage, run_at: RunAt, post: Post, theme: str
) -> None:
    run = run_at(130)
    lines = (
        "CUT FROM 3 TO 5",
        "DROP 0.4 BETWEEN 1 AND 9",
        "PAUSE 4",
        "FLAP 2 DOWN 9 UP 9",
        "DELAY 2",
    )
    for line in lines:
        post(f"{run}/actions", {"line": line})
    post(f"{run}/step", {"ticks": 2})
    page = open_page(run, color_scheme=theme)
    form = chosen(page, "cut-link")
    form.get_by_label("Between").fill("99")
    expect(form.locator(".wrong")).to_be_visible()
    assert serious(page, ".sidebar") == []
    assert serious(page, "#view") == []


def test_a_phone_shows_the_palette_without_horizontal_scrolling(
    open_page: OpenPage, run_at: RunAt, post: Post
) -> None:
    run = run_at(130)
    post(f"{run}/actions", {"line": "CUT BETWEEN 3 AND OTHERS"})
    post(f"{run}/step", {"ticks": 1})
    page = open_page(run, viewport={"width": 360, "height": 740})
    expect(chosen(page, "flapping-peer")).to_be_visible()
    expect(page.get_by_role("region", name="Active faults")).to_be_visible()
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
