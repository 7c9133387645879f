"""The fault palette: forms, their timeline lines, and active faults on the ring."""

import re
from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Locator, Page, expect
from tests.browser.workbench import injected, open_scenario, option, status, visit

from .conftest import LONG
from .test_access import serious_in_both_themes, tab_to

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]
Post = Callable[[str, dict[str, Any]], dict[str, Any]]

#: Name of a fault, entered values, and the resulting line. Those that choose victims come last.
FORMS: list[tuple[str, dict[str, str], str]] = [
    ("crash", {"Peer": "4"}, "FAIL 4"),
    ("pause", {"Peer": "5", "Until tick": "8000"}, "PAUSE 5 UNTIL 8000"),
    ("loss", {"Probability": "0.25"}, "DROP 0.25"),
    (
        "one-way-cut",
        {"From": "3", "To": "5", "Until tick": "9000"},
        "CUT FROM 3 TO 5 UNTIL 9000",
    ),
    ("cut-link", {"Between": "1, 2", "And": "others"}, "CUT BETWEEN 1,2 AND OTHERS"),
    ("partition-by-hand", {"Groups": "1-5|6-10"}, "PARTITION 1-5 | 6-10"),
    ("jitter", {"Extra ticks": "1 - 4"}, "DELAY 1-4"),
    ("flapping-peer", {"Peer": "2", "Down (ticks)": "5"}, "FLAP 2 DOWN 5 UP 8"),
    ("crash-of-replicas", {"Key": "my key"}, 'FAIL REPLICAS 2 "my key"'),
]


def open_palette(page: Page) -> Locator:
    """Open the palette, and return its button that shows all faults."""
    page.get_by_role("button", name="More faults", exact=True).press("Enter")
    show_all = page.get_by_role("button", name=re.compile(r"^\d+ more faults"))
    expect(show_all).to_be_visible()
    return show_all


def chosen(page: Page, name: str) -> Locator:
    """Open the palette at the form of a fault."""
    open_palette(page).press("Enter")
    page.locator(f'[data-fault="{name}"]').click()
    return page.locator(f'[data-form="{name}"]')


def expect_injected(page: Page, line: str) -> None:
    """Wait until the palette has closed, which it does once the server has taken the line."""
    expect(page.get_by_role("region", name="Faults", exact=True)).to_have_count(0)
    assert injected(page)[-1].split(maxsplit=2)[2] == line


def step(page: Page) -> None:
    """Compute one tick and wait for its snapshot."""
    now = int(page.locator("[data-tick]").get_attribute("data-tick") or 0)
    page.locator("[data-tick]").press("ArrowRight")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", str(now + 1))


@pytest.fixture
def page(open_page: OpenPage, run_at: RunAt) -> Page:
    """A long run of ten peers, paused at tick 130."""
    return open_page(run_at(130, LONG, "long"), reduced_motion="reduce")


def test_each_fault_form_shows_and_injects_its_line(page: Page, post: Post) -> None:
    # The run plays after each fault. At full speed, it may end before a slow page has paused it.
    post(f"{urlsplit(page.url).path}/speed", {"speed": 5})
    for name, entries, line in FORMS:
        form = chosen(page, name)
        for label, text in entries.items():
            form.get_by_label(label, exact=True).fill(text)
        expect(form.locator("code")).to_have_text(re.compile(rf"^AT \d+ {re.escape(line)}$"))
        form.get_by_role("button", name="Inject").click()
        expect_injected(page, line)


def test_fault_forms_can_be_reached_and_validate_their_input(page: Page) -> None:
    run = urlsplit(page.url).path
    for tries in (
        the_list_is_one_tab_stop_with_arrow_keys,
        an_invalid_value_is_reported_at_its_field_and_not_sent,
        a_rejected_fault_is_reported_in_its_form,
        a_peer_opens_the_forms_of_its_faults,
        there_are_at_least_fifteen_kinds_each_with_a_demo,
    ):
        visit(page, run)
        tries(page)


def there_are_at_least_fifteen_kinds_each_with_a_demo(page: Page) -> None:
    faults = page.locator("[data-fault]")
    show_all = open_palette(page)
    expect(faults).to_have_count(6)
    show_all.click()
    assert faults.count() >= 15
    assert {"Peers", "Network"} <= set(page.locator("[aria-label=Faults] h3").all_text_contents())
    page.locator("[data-fault=loss]").click()
    form = page.locator("[data-form]")
    expect(form).to_contain_text("wireless")
    form.get_by_role("button", name="Run the demo").click()
    expect(page).to_have_title(re.compile("lossy-writes"))


@pytest.mark.release
def test_the_menu_moves_no_panel_and_closes_on_a_click_outside(page: Page) -> None:
    panels = [page.get_by_role("region", name=name) for name in ("Events", "Membership")]
    boxes = [panel.bounding_box() for panel in panels]
    expect(chosen(page, "cut-link")).to_be_visible()
    assert [panel.bounding_box() for panel in panels] == boxes
    page.get_by_label("Operation to send").click()
    expect(page.get_by_role("region", name="Faults", exact=True)).to_have_count(0)
    expect(page.get_by_label("Operation to send")).to_be_focused()


def test_faults_are_injected_by_keyboard(page: Page) -> None:
    opener = page.get_by_role("button", name="More faults", exact=True)
    expect(opener).to_be_visible()
    tab_to(page, opener)
    for words, line in [
        ("pause", "PAUSE 3"),
        ("one-way cut", "CUT FROM 3 TO OTHERS"),
    ]:
        expect(opener).to_be_focused()
        tab_to(page, open_palette(page), most=10)
        page.keyboard.press("Enter")
        expect(page.get_by_label("Find a fault")).to_be_focused()
        page.keyboard.type(words)
        page.keyboard.press("Enter")
        do = page.locator("form[data-form]").get_by_role("button", name="Inject")
        tab_to(page, do, most=10)
        page.keyboard.press("Enter")
        expect_injected(page, line)


def the_list_is_one_tab_stop_with_arrow_keys(page: Page) -> None:
    open_palette(page).click()
    expect(page.get_by_label("Find a fault")).to_be_focused()
    page.keyboard.press("Tab")
    expect(page.locator('[data-fault="crash"]')).to_be_focused()
    page.keyboard.press("ArrowDown")
    expect(page.locator('[data-fault="crash-at-random"]')).to_be_focused()
    page.keyboard.press("ArrowUp")
    page.keyboard.press("ArrowUp")
    expect(page.locator("[data-fault]").last).to_be_focused()


def an_invalid_value_is_reported_at_its_field_and_not_sent(page: Page) -> None:
    form = chosen(page, "cut-link")
    do = form.get_by_role("button", name="Inject")
    form.get_by_label("Between", exact=True).fill("99")
    expect(form.get_by_text("Peers from 1 to 10, such as 1,4-6")).to_be_visible()
    expect(form.get_by_label("Between")).to_have_attribute("aria-invalid", "true")
    expect(do).to_be_disabled()
    form.get_by_label("Between").fill("1-3")
    expect(do).to_be_enabled()
    form.get_by_label("Until tick").fill("130")
    expect(form.get_by_text("A tick after 130, up to 10000")).to_be_visible()
    expect(do).to_be_disabled()


def a_rejected_fault_is_reported_in_its_form(page: Page) -> None:
    form = chosen(page, "one-way-cut")
    form.get_by_label("From").fill("3")
    form.get_by_label("To").fill("3")
    form.get_by_role("button", name="Inject").click()
    expect(form.get_by_role("alert")).to_contain_text("both sides")
    form.get_by_label("To").fill("4")
    expect(form.get_by_role("alert")).to_have_count(0)


@pytest.mark.release
def test_a_one_way_cut_is_on_the_ring_in_the_list_and_in_the_text(page: Page) -> None:
    form = chosen(page, "one-way-cut")
    form.get_by_label("From").fill("3")
    form.get_by_label("To").fill("5")
    form.get_by_role("button", name="Inject").click()
    expect(page.locator('svg [data-does="cuts"]')).to_have_count(1)
    expect(page.get_by_role("list", name="Active faults")).to_contain_text(
        "no message gets through from peer 3 to peer 5"
    )
    expect(page.locator("[data-label=cuts]")).to_have_text("cut link")
    active = page.get_by_role("region", name="Active faults")
    expect(active).to_contain_text("no message gets through from peer 3 to peer 5")
    open_scenario(page)
    expect(page.locator(".cm-line", has_text="AT 130 CUT FROM 3 TO 5")).to_have_class(
        re.compile("cm-fresh")
    )
    page.get_by_role("button", name="Close: Scenario").click()
    active.get_by_role("button", name=re.compile("^End")).click()
    expect(page.locator("svg [data-does]")).to_have_count(0)
    expect(active).to_have_count(0)
    assert "HEAL" in injected(page)[-1]


@pytest.mark.release
def test_loss_and_a_partition_are_shown_together_and_ended_together(page: Page) -> None:
    page.get_by_role("button", name="Lose messages").click()
    expect(page.get_by_role("button", name="Stop the loss")).to_be_visible()
    split = chosen(page, "partition-by-hand")
    split.get_by_label("Groups").fill("1-3")
    split.get_by_role("button", name="In halves").click()
    expect(split.get_by_label("Groups")).to_have_value("1-5 | 6-10")
    split.get_by_role("button", name="Inject").click()
    expect(page.locator("[data-side]")).to_have_count(2)
    status(page).get_by_role("button", name="Details").click()
    expect(status(page)).to_contain_text("30 % of the messages are lost")
    expect(status(page)).to_contain_text("The network is split: 1-5 | 6-10")
    page.get_by_role("button", name="Heal: end all").click()
    expect(page.get_by_role("region", name="Active faults")).to_have_count(0)
    expect(page.locator("[data-side]")).to_have_count(0)
    expect(status(page)).not_to_contain_text(re.compile("messages are lost|network is split"))


def test_paused_and_slow_peers_are_visible_and_end_separately(
    page: Page, run_at: RunAt, post: Post
) -> None:
    run = run_at(130, LONG, "long")
    for line in ("PAUSE 4", "SLOW 6 EVERY 4", "FLAP 2 DOWN 12 UP 8"):
        post(f"{run}/actions", {"line": line})
    post(f"{run}/step", {"ticks": 2})
    visit(page, run)
    paused, slow = page.locator('[data-peer="4"]'), page.locator('[data-peer="6"]')
    expect(paused).to_have_attribute("data-pace", "0")
    expect(paused).to_have_attribute("aria-label", re.compile("paused"))
    expect(slow).to_have_attribute("data-pace", "4")
    expect(page.locator("[data-picture=ring] .labels")).to_contain_text("paused")
    expect(page.locator('[data-of="2"][data-mark="cuts"]')).to_have_count(1)
    page.get_by_role("button", name=re.compile("^End: peer 4 is paused")).click()
    expect(paused).to_have_attribute("data-pace", "1")
    assert injected(page)[-1] == "AT 132 RESUME 4"
    expect(slow).to_have_attribute("data-pace", "4")
    option(page, "View", "Show as").click()
    table = page.get_by_role("table", name=re.compile("^Active faults"))
    expect(table).to_contain_text("AT 130 SLOW 6 EVERY 4")


@pytest.mark.release
def test_many_cut_links_collapse_into_a_badge_that_highlights_their_peers(
    page: Page, run_at: RunAt, post: Post
) -> None:
    run = run_at(40, "MAX_NNB: 160\nTICKS: 100\n", "crowd")
    post(f"{run}/actions", {"line": "CUT BETWEEN 1-20 AND 41-160"})
    post(f"{run}/step", {"ticks": 1})
    visit(page, run)
    badge = page.locator('svg [data-does="cuts"]')
    expect(badge).to_have_count(1)
    expect(badge).to_have_text("cuts 2,400 links")
    badge.hover()
    expect(page.locator(".tip")).to_contain_text("CUT BETWEEN 1-20 AND 41-160")
    expect(page.locator("svg circle.mark")).to_have_count(140)


def a_peer_opens_the_forms_of_its_faults(page: Page) -> None:
    page.locator('[data-peer="7"]').click()
    page.get_by_label("More faults for peer 7").select_option("Flapping peer")
    form = page.locator('[data-form="flapping-peer"]')
    expect(form.get_by_label("Peer", exact=True)).to_be_focused()
    expect(form.locator("code")).to_have_text("AT 130 FLAP 7 DOWN 12 UP 8")


@pytest.mark.release
def test_a_fault_in_the_past_creates_a_branch(page: Page, run_at: RunAt) -> None:
    visit(page, run_at(130) + "?tick=60")
    expect(page.locator("[data-banner=past]")).to_be_visible()
    before = page.url.split("?")[0]
    warnings: list[str] = []
    page.on("console", lambda message: message.type == "warning" and warnings.append(message.text))
    form = chosen(page, "pause")
    expect(form.locator("code")).to_have_text("AT 61 PAUSE 3")
    form.get_by_role("button", name="Inject here: new branch").click()
    expect(page).not_to_have_url(re.compile(re.escape(before)))
    expect(page.locator("[data-tolerance]")).to_contain_text("You paused peer 3.")
    assert warnings == []


@pytest.mark.release
def test_faults_are_accessible_also_on_a_phone(
    open_page: OpenPage, run_at: RunAt, post: Post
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
    page = open_page(run)
    expect(page.get_by_role("region", name="Active faults")).to_be_visible()
    assert serious_in_both_themes(page, "main") == []
    form = chosen(page, "cut-link")
    form.get_by_label("Between").fill("99")
    expect(form.locator(".wrong")).to_be_visible()
    assert serious_in_both_themes(page, "[aria-label=Faults]") == []

    page.set_viewport_size({"width": 360, "height": 740})
    page.locator("[data-fault=flapping-peer]").click()
    expect(page.locator("[data-form=flapping-peer]")).to_be_visible()
    expect(page.get_by_role("region", name="Active faults")).to_be_visible()
    page.wait_for_function("document.documentElement.scrollWidth <= 360")
