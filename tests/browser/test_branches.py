"""Branches: created at the cursor, shown as a tree, and compared."""

import re
from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Page, expect
from tests.browser.test_access import serious_in_both_themes
from tests.browser.workbench import (
    action,
    expect_text,
    expect_tick,
    injected,
    open_branches,
    selected,
    visit,
)

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]
Post = Callable[[str, dict[str, Any]], dict[str, Any]]

STORY = "MAX_NNB: 10\nTICKS: 300\nSEED: 7\nAT 60 CREATE coffee black\nAT 150 READ coffee VIA 5\n"


def branches(page: Page) -> list[str]:
    """Return the names of all branches, top to bottom."""
    found = page.get_by_role("region", name="Branches").locator("a[data-branch]")
    return [text.split(",")[0].strip() for text in found.all_inner_texts()]


@pytest.fixture
def family(run_at: RunAt, post: Post) -> tuple[str, str]:
    """Addresses of a run at tick 200 and of a branch from tick 100, in which peer 3 failed."""
    parent = run_at(200, STORY, "story")
    branch = post(f"{parent}/branches", {"tick": 100, "line": "FAIL 3"})
    post(f"/runs/{branch['id']}/step", {"ticks": 80})
    return parent, f"/runs/{branch['id']}"


def test_an_action_in_the_past_creates_a_branch_with_the_same_view(
    page: Page, run_at: RunAt
) -> None:
    run = run_at(200, STORY, "story")
    visit(page, f"{run}?tick=100&peer=3&tab=members")
    expect_tick(page, 100)
    expect(action(page, "Crash")).to_be_visible()  # in the card, since no ring is in sight
    page.locator("body").press("f")
    expect(page).to_have_url(re.compile(r"/runs/(?!" + run[6:] + r")\w+\?tab=members"))
    expect(page.get_by_role("tab", name="Membership")).to_have_attribute("aria-selected", "true")
    expect(page.locator("[data-tolerance]")).to_contain_text("your crash of peer 3")
    assert injected(page) == ["AT 101 FAIL 3"]
    page.go_back()
    expect(page).to_have_url(re.compile(re.escape(f"{run}?tick=100")))
    expect_tick(page, 100)
    expect(page.locator("[data-tolerance]")).to_have_count(0)


def test_the_tree_opens_a_branch_at_the_same_tick(page: Page, family: tuple[str, str]) -> None:
    parent, branch = family
    visit(page, f"{parent}?tick=140&peer=3")
    open_branches(page)
    assert serious_in_both_themes(page, ".bottom") == []
    assert branches(page) == ["story", "crashed peer 3"]
    page.locator(f'[data-branch="{branch[6:]}"]').click()
    expect(page).to_have_url(re.compile(re.escape(f"{branch}?tick=140&peer=3")))
    expect(selected(page)).to_contain_text("Crashed at tick 100")
    page.go_back()
    expect_tick(page, 140)
    expect(selected(page)).not_to_contain_text("Crashed at tick")
    page.locator("body").press("End")
    page.locator(f'[data-branch="{branch[6:]}"]').click()
    expect_tick(page, 179)


def test_branch_can_be_renamed_deleted_and_restored(page: Page, family: tuple[str, str]) -> None:
    parent, branch = family
    visit(page, branch)
    open_branches(page)
    page.get_by_role("button", name="Rename").click()
    field = page.get_by_label("Name of the branch")
    field.fill("without three")
    field.press("Enter")
    expect(page.get_by_role("link", name=re.compile("^without three"))).to_be_focused()
    page.reload()
    expect(page.get_by_role("link", name=re.compile("^without three"))).to_be_visible()

    page.get_by_role("button", name="Delete").click()
    expect(page).to_have_url(re.compile(parent))
    expect(page.get_by_role("region", name="Branches")).to_have_count(0)
    page.get_by_role("button", name="Undo").click()
    expect(page.get_by_role("link", name=re.compile("^without three"))).to_have_attribute(
        "aria-current", "page"
    )
    expect_tick(page, 179)


@pytest.mark.release
def test_new_branch_name_is_saved_when_the_field_loses_focus(
    page: Page, family: tuple[str, str]
) -> None:
    visit(page, family[1])
    open_branches(page)
    page.get_by_role("button", name="Rename").click()
    page.get_by_label("Name of the branch").fill("another name")
    elsewhere = page.get_by_label("Operation to send")
    elsewhere.click()
    expect(page.get_by_role("link", name=re.compile("^another name"))).to_be_visible()
    expect(elsewhere).to_be_focused()


@pytest.mark.release
def test_two_branches_are_compared_side_by_side_also_on_a_phone(
    open_page: OpenPage, family: tuple[str, str]
) -> None:
    parent, branch = family
    page = open_page(f"{branch}?tick=99")
    open_branches(page)
    page.get_by_role("button", name="Compare with story").click()
    expect(page).to_have_url(re.compile(f"/compare/{parent[6:]}/{branch[6:]}"))
    left = page.get_by_role("region", name="Run A")
    right = page.get_by_role("region", name="Run B")
    expect(left.get_by_role("group", name="Ring at tick 99", exact=True)).to_be_visible()
    expect(right.get_by_role("group", name="Ring at tick 99", exact=True)).to_be_visible()
    expect_text(page, "Identical up to tick 99. The first difference is at tick 100.")
    expect(page.get_by_role("button", name="AT 100 FAIL 3")).to_be_visible()
    expect_text(page, "All peers and keys are the same in both runs.")

    page.get_by_role("button", name="First difference: 100").click()
    expect(left.get_by_role("group", name="Ring at tick 100", exact=True)).to_be_visible()
    expect(right.locator('[data-peer="3"][data-status="crashed"]')).to_be_visible()
    expect(page.get_by_role("row", name="Peer 3 member crashed")).to_be_visible()
    expect_text(page, "Peer 3 crashes")
    assert serious_in_both_themes(page) == []
    page.locator("body").press("End")
    expect_tick(page, 199)
    expect(right.get_by_text("This run ends at tick 179.")).to_be_visible()
    right.get_by_role("button", name="Compute up to 199").click()
    expect(right.get_by_role("group", name="Ring at tick 199", exact=True)).to_be_visible()
    expect(page).to_have_url(re.compile(r"\?tick=199$"))
    page.reload()
    expect_tick(page, 199)

    page.set_viewport_size({"width": 360, "height": 740})
    visit(page, f"/compare/{parent[6:]}/{branch[6:]}?tick=120")
    expect(page.locator("[data-peer]")).to_have_count(20)
    assert page.evaluate("document.documentElement.scrollWidth") <= 360


@pytest.mark.release
def test_operation_sent_while_a_branch_opens_is_refused_with_a_message(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(300, STORY, "story"))
    field = page.get_by_label("Operation to send")
    field.fill("read coffee")
    page.locator("button.play").evaluate(
        "(play, field) => { play.click(); field.form.requestSubmit(); }", field.element_handle()
    )
    message = (
        "“read coffee” was not added, because Ringscope was still opening a branch. Try again."
    )
    expect(page.get_by_text(message)).to_be_visible()
