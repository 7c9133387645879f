"""The buttons of a leaving peer work until it has stopped."""

from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect

from .workbench import action

LEAVE = "MAX_NNB: 6\nTICKS: 200\nAT 40 CREATE a 1\nAT 100 LEAVE 3\n"


@pytest.mark.release
def test_a_leaving_peer_can_be_crashed(
    open_page: Callable[..., Page], run_at: Callable[..., str]
) -> None:
    run = run_at(101, LEAVE, "leaving")
    page = open_page(f"{run}?peer=3")
    action(page, "Crash").click()
    expect(page.get_by_role("list", name="Events")).to_contain_text("You crash peer 3")
