"""The page speaks of the operations of a node's workload."""

from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect
from tests.browser.workbench import injected, part

from .test_access import serious

COUNTER = "NODE: counter\nMAX_NNB: 3\nTICKS: 200\nAT 10 ADD 3 VIA 1\nAT 30 READ VIA 2\n"


def test_counter_operations_can_be_sent_and_appear_in_the_history(
    open_page: Callable[..., Page], run_at: Callable[..., str]
) -> None:
    page = open_page(run_at(50, COUNTER, "counter"))
    field = page.get_by_label("Operation to send")
    expect(field).to_have_attribute("placeholder", "add 1 ↵")
    field.fill("create tea hot")
    field.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("Begin with add or read")
    field.fill("add 4 via 3")
    field.press("Enter")
    expect(part(page, "events").get_by_title("through peer 3 at tick 50").first).to_be_visible()
    assert injected(page) == ["AT 50 ADD 4 VIA 3"]
    page.get_by_role("tab", name="History").click()
    expect(page.locator(".history")).to_contain_text(
        "No read was required to show an earlier write"
    )
    expect(page.locator(".history")).to_contain_text("read → 3")
    assert serious(page) == []


@pytest.mark.release
def test_consistency_level_is_chosen_by_mouse_and_keyboard(
    open_page: Callable[..., Page], run_at: Callable[..., str]
) -> None:
    page = open_page(run_at(20, "NODE: cassandra\nMAX_NNB: 5\nTICKS: 200\n", "levels"))
    field, levels = page.get_by_label("Operation to send"), page.get_by_label("Choices for")
    expect(field).to_have_attribute("placeholder", "read x ↵")
    expect(levels.get_by_role("button", pressed=True)).to_have_count(0)
    field.fill("read tea two")
    field.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("READ needs ONE, QUORUM or ALL as its level")
    field.fill("write tea green via 3")
    levels.get_by_role("button", name="ALL").click()
    expect(levels.get_by_role("button", pressed=True)).to_have_text("ALL")
    assert serious(page) == []
    page.keyboard.press("Enter")
    expect(field).to_have_value("")
    field.fill("read tea via 1")
    for key in ("Tab", "Tab", "Tab", "Space", "Enter"):
        page.keyboard.press(key)
    expect(field).to_have_value("")
    sent = [line.split(maxsplit=2)[2] for line in injected(page)]
    assert sent == ["WRITE tea green ALL VIA 3", "READ tea QUORUM VIA 1"]
