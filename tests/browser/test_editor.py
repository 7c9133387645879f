"""The editor of a scenario: it follows the run, and checks, runs, saves and downloads the text."""

import re
from collections.abc import Callable

import pytest
from playwright.sync_api import Locator, Page, Route, expect
from tests.browser.workbench import action, expect_text, open_scenario, visit

from ringscope.simulation.scenario.rules import NEWEST_RULES

from .test_access import serious_in_both_themes, tab_to

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

CONF = """# Ten peers, of which two crash.
MAX_NNB: 10
TICKS: 300
SEED: 7
AT 120 FAIL 3
AT 200 CREATE "my key" value VIA 1
"""
#: The text of its run, which also names the version of the rules.
RUN_CONF = f"{CONF}RULES: {NEWEST_RULES}\n"


def open_text(page: Page) -> Locator:
    """Open the panel with the scenario and wait for the editor."""
    open_scenario(page)
    text = page.get_by_role("textbox", name="Scenario as text")
    expect(text).to_be_visible()
    return text


def line(page: Page, words: str) -> Locator:
    return page.locator(".cm-line", has_text=words)


def append(page: Page, text: Locator, words: str) -> None:
    """Type at the end of the text."""
    text.focus()
    page.keyboard.press("ControlOrMeta+End")
    page.keyboard.type(words)
    text.blur()  # closes the completion
    text.focus()


@pytest.fixture
def text(page: Page, run_at: RunAt) -> Locator:
    """The editor of a new run of the text above, paused at tick 130."""
    visit(page, run_at(130, CONF, "mine"))
    return open_text(page)


@pytest.mark.release
def test_editor_is_loaded_only_when_opened(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(130, CONF, "mine"))
    loaded = "performance.getEntriesByType('resource').some(one => /codeEditor/.test(one.name))"
    expect(page.locator("[data-peer]")).to_have_count(10)
    assert not page.evaluate(loaded)
    open_text(page)
    assert page.evaluate(loaded)


def test_editor_follows_the_tick_and_the_injected_actions_of_its_run(
    page: Page, text: Locator
) -> None:
    expect_text(page, "not edited")
    expect(line(page, "# Ten peers, of which two crash.")).to_be_visible()
    expect(line(page, "AT 200 CREATE")).to_have_attribute("data-here", re.compile("tick 129"))
    expect_text(page, "No problems: 10 peers, 300 ticks, seed 7")

    page.locator('[data-peer="5"]').click()
    action(page, "Crash").click()
    expect(line(page, "AT 130 FAIL 5")).to_have_class(re.compile("cm-fresh"))
    expect_text(page, "not edited")


def test_a_problem_prevents_a_run_and_has_a_link_to_its_line(page: Page, text: Locator) -> None:
    append(page, text, "AT 140 FAIL 99")
    verdict = page.locator(".verdict")
    expect(verdict).to_contain_text("1 problem")
    expect(verdict).to_contain_text("FAIL needs a peer from 1 to 10")
    expect(page.locator(".cm-lintRange-error")).to_have_text("AT 140 FAIL 99")
    expect_text(page, "edited: 1 line differs")
    page.get_by_role("button", name="Run", exact=True).first.click()
    expect(page.get_by_role("alert")).to_contain_text("FAIL needs a peer from 1 to 10")
    page.get_by_label("Speed").focus()
    verdict.get_by_role("button", name="Line 8").click()
    expect(text).to_be_focused()
    page.keyboard.press("ControlOrMeta+a")
    page.keyboard.press("Delete")
    expect(verdict).to_contain_text("MAX_NNB")
    page.get_by_role("button", name="Revert").click()
    expect(verdict).to_contain_text("No problems")
    expect(line(page, "AT 140")).to_have_count(0)
    expect_text(page, "not edited")

    append(page, text, "AT 140 FAIL REPLICAS 4 tea")
    expect(page.locator(".verdict")).to_contain_text("Line 8: a key has only 3 replicas")


def test_editor_can_be_left_and_undoes_and_completes_by_keyboard(page: Page, text: Locator) -> None:
    append(page, text, "# mine")
    expect(line(page, "# mine")).to_be_visible()
    page.keyboard.press("ControlOrMeta+z")
    expect(line(page, "# mine")).to_have_count(0)
    expect_text(page, "not edited")
    page.keyboard.press("Tab")
    expect(text).not_to_be_focused()
    tab_to(page, page.get_by_role("button", name="Download"), most=10)

    text.focus()
    page.keyboard.press("ControlOrMeta+End")
    page.keyboard.type("AT 140 PAU")
    completions = page.locator(".cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)")
    expect(completions).to_contain_text("PAUSE")
    expect(page.locator(".cm-completionInfo")).to_be_visible()
    # The editor ignores keys right after a completion has appeared, so we move its clock forward.
    page.evaluate("() => { const now = Date.now; Date.now = () => now() + 1000; }")
    page.keyboard.press("Enter")
    page.keyboard.type("5")
    expect(line(page, "AT 140 PAUSE 5")).to_be_visible()
    expect(page.locator(".verdict")).to_contain_text("No problems")


@pytest.mark.release
def test_a_line_has_a_link_to_its_tick(page: Page, text: Locator) -> None:
    page.locator(".cm-ways span", has_text="▸").first.click()
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "120")
    expect(line(page, "AT 200 CREATE")).to_have_attribute("data-here", re.compile("tick 120"))
    text.focus()
    page.keyboard.press("ControlOrMeta+End")
    page.keyboard.type("AT 60 FAIL 2")
    page.keyboard.press("Alt+Enter")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "60")


def test_edits_survive_injected_actions_and_can_be_merged_with_them(
    page: Page, text: Locator
) -> None:
    append(page, text, "AT 250 FAIL 2")
    page.locator('[data-peer="5"]').click()
    action(page, "Crash").click()
    note = page.get_by_role("status").filter(has_text="Your edits are kept")
    expect(note).to_contain_text("AT 130 FAIL 5")
    expect(line(page, "AT 250 FAIL 2")).to_be_visible()
    note.get_by_role("button", name="Add to my text").click()
    expect(note).to_have_count(0)
    expect(line(page, "AT 130 FAIL 5")).to_be_visible()
    expect(line(page, "AT 250 FAIL 2")).to_be_visible()


@pytest.mark.release
def test_an_edited_text_runs_to_the_tick_of_the_cursor(page: Page, text: Locator) -> None:
    before = page.url.split("?")[0]
    append(page, text, "AT 125 FAIL 8")
    page.get_by_role("button", name="Run to tick 129").click()
    expect(page).not_to_have_url(re.compile(re.escape(before)))
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "129")
    expect(page.locator('[data-peer="8"]')).to_have_attribute("data-status", "crashed")


def test_an_edited_text_becomes_a_branch_where_it_diverges_from_the_run(
    page: Page, text: Locator
) -> None:
    page.evaluate("localStorage['fold.branches'] = 'open'")
    append(page, text, "AT 100 FAIL 8")
    page.get_by_role("button", name="Run", exact=True).first.click()
    note = page.get_by_role("status").filter(has_text="New branch at tick 100")
    expect(note).to_contain_text("FAIL 8")
    branch = page.get_by_role("link", name=re.compile("^FAIL 8.*branch of mine at tick 100"))
    expect(branch).to_have_attribute("aria-current", "page")
    expect_text(page, "not edited")
    note.get_by_role("button", name="Back to mine").click()
    expect_text(page, "edited: 1 line differs")


def test_edits_survive_a_reload(page: Page, text: Locator) -> None:
    append(page, text, "AT 250 FAIL 2")
    expect_text(page, "edited: 1 line differs")
    expect(page).to_have_url(re.compile("panel=scenario"))
    page.reload()
    expect(line(page, "AT 250 FAIL 2")).to_be_visible()
    page.get_by_role("button", name="Revert").click()
    page.reload()
    expect_text(page, "not edited")


def test_a_text_is_saved_under_a_name_and_downloaded(page: Page, text: Locator) -> None:
    append(page, text, "AT 250 FAIL 2")
    page.get_by_role("button", name="Save …").click()
    name = page.get_by_label("Name", exact=True)
    expect(name).to_be_focused()
    page.keyboard.type("Zoë - 副本")
    page.get_by_role("button", name="Save", exact=True).click()
    expect(page.get_by_role("status").filter(has_text="Saved")).to_contain_text("Zoë - 副本.conf")
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    assert download.value.suggested_filename == "Zoë - 副本.conf"
    assert download.value.path().read_text(encoding="utf-8") == RUN_CONF + "AT 250 FAIL 2"
    stored = page.request.get(page.url.split("/runs")[0] + "/api/scenarios/Zoë - 副本")
    assert stored.json()["text"] == RUN_CONF + "AT 250 FAIL 2"


@pytest.mark.release
def test_a_text_can_be_saved_once_a_free_name_is_known(page: Page, text: Locator) -> None:
    save = page.get_by_role("button", name="Save", exact=True)
    offered: list[int] = []

    def answer(route: Route) -> None:
        offered.append(save.count())
        route.continue_()

    page.route("**/api/scenarios", answer)
    page.get_by_role("button", name="Save …").click()
    expect(save).to_be_visible()
    assert offered == [0]
    page.unroute("**/api/scenarios")


@pytest.mark.release
def test_the_wide_editor_keeps_text_and_history(page: Page, text: Locator) -> None:
    append(page, text, "# one")
    opener = page.get_by_role("button", name="Edit in a wide window")
    opener.click()
    dialog = page.get_by_role("dialog", name="mine as text")
    expect(dialog.locator(".cm-line", has_text="# one")).to_be_visible()
    expect(dialog.get_by_role("textbox", name="Scenario as text")).to_be_focused()
    page.keyboard.press("ControlOrMeta+z")
    expect(dialog.locator(".cm-line", has_text="# one")).to_have_count(0)
    page.keyboard.press("ControlOrMeta+End")
    page.keyboard.type("# two")
    dialog.get_by_role("button", name="Close").click()
    expect(dialog).to_have_count(0)
    expect(opener).to_be_focused()
    expect(line(page, "# two")).to_be_visible()


@pytest.mark.release
def test_the_wide_editor_shows_results_and_problems(page: Page, text: Locator) -> None:
    append(page, text, "AT 140 FAIL 9")
    page.get_by_role("button", name="Edit in a wide window").click()
    dialog = page.get_by_role("dialog", name="mine as text")
    dialog.get_by_role("button", name="Save …").click()
    dialog.get_by_role("button", name="Save", exact=True).click()
    expect(dialog.get_by_role("status").filter(has_text="mine.conf")).to_be_visible()
    text.press("ControlOrMeta+End")
    text.press_sequentially("9")
    dialog.get_by_role("button", name="Run", exact=True).click()
    expect(dialog.get_by_role("alert")).to_contain_text("FAIL needs a peer from 1 to 10")
    expect(dialog.get_by_role("alert")).to_be_focused()


@pytest.mark.release
def test_a_new_scenario_is_written_and_run(open_page: OpenPage) -> None:
    page = open_page("/")
    page.get_by_role("button", name="Write one").click()
    dialog = page.get_by_role("dialog", name="A new scenario")
    expect(dialog).to_contain_text("No problems: 10 peers, 300 ticks, seed 1")
    dialog.get_by_role("button", name="Run", exact=True).click()
    expect(page).to_have_url(re.compile(r"/runs/\w+"))
    expect(page).to_have_title(re.compile("my-scenario"))
    expect(dialog).to_have_count(0)


@pytest.mark.release
def test_the_editor_is_accessible_also_on_a_phone(open_page: OpenPage, run_at: RunAt) -> None:
    page = open_page(run_at(130, CONF, "mine"))
    append(page, open_text(page), "AT 140 FAIL 99 # why not\n")
    expect(page.locator(".verdict")).to_contain_text("1 problem")
    page.get_by_role("button", name="Run", exact=True).first.hover()
    assert serious_in_both_themes(page, "section[aria-label=Scenario]") == []
    page.set_viewport_size({"width": 360, "height": 740})
    page.wait_for_function("document.documentElement.scrollWidth <= 360")
    page.get_by_role("button", name="Edit in a wide window").click()
    expect(page.get_by_role("dialog").get_by_role("textbox")).to_be_focused()
    assert serious_in_both_themes(page, "dialog") == []
    box = page.get_by_role("dialog").bounding_box()
    assert box is not None
    assert box["x"] >= 0
    assert box["x"] + box["width"] <= 360


@pytest.mark.release
def test_form_for_node_constants_writes_lines_into_the_scenario(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(10, "MAX_NNB: 5\nTICKS: 60\nNODE: gossip\n"))
    text, t_fail = open_text(page), page.get_by_label("T_FAIL", exact=True)
    page.get_by_text("Settings of the node").click()
    expect(t_fail).to_have_value("10")
    expect(t_fail).to_have_accessible_description(re.compile("suspected"))
    t_fail.fill("soon")
    t_fail.press("Enter")
    expect(page.get_by_text("T_FAIL must be a whole number")).to_be_visible()
    page.get_by_role("button", name="Revert").click()
    expect(t_fail).to_have_value("10")
    t_fail.fill("7")
    t_fail.press("Tab")
    page.get_by_label("MODE", exact=True).select_option("pull")
    page.get_by_label("GHOST", exact=True).check()
    expect(text).to_contain_text(re.compile("GHOST: 1.*MODE: pull.*T_FAIL: 7", re.DOTALL))
    assert serious_in_both_themes(page) == []
    before = page.url
    page.get_by_role("button", name="Run", exact=True).click()
    expect(page).not_to_have_url(before)
    expect(open_text(page)).to_contain_text("MODE: pull")
    expect(page.get_by_text("not edited")).to_be_visible()
    expect(page.get_by_label("GHOST", exact=True)).to_be_checked()
