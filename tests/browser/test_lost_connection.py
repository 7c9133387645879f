"""Without a connection, the page refuses commands at once, and does not send them later."""

import re

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import LONG
from tests.browser.workbench import expect_text, expect_tick, info, status

pytestmark = pytest.mark.slow

NO_CONNECTION = re.compile("no connection to the server")


def test_commands_without_a_connection_are_refused_and_never_applied(open_page, run_at, post):
    path = run_at(120, LONG)
    post(f"{path}/actions", {"line": "DROP 0.1"})
    post(f"{path}/step", {"ticks": 5})
    page = open_page(path)
    undo = status(page).get_by_role("button", name="Undo")
    expect(undo).to_be_enabled()
    before = info(page)

    page.context.set_offline(True)
    expect_text(page, "The connection was lost")
    split = page.get_by_role("button", name="Split network")
    for control in split, undo, page.get_by_label("Operation to send"):
        expect(control).to_be_disabled()
        expect(control).to_have_accessible_description(NO_CONNECTION)
    page.get_by_label("Speed").select_option("slow")
    expect_text(page, NO_CONNECTION)
    expect(page.get_by_label("Speed")).to_have_value("0")
    page.get_by_role("button", name="Play", exact=True).click()
    page.get_by_role("button", name="Skip to the end").click()
    page.keyboard.press("ControlOrMeta+z")

    page.context.set_offline(False)
    expect(split).to_be_enabled()
    # The server handles commands in order, so any earlier command would come before this step.
    page.get_by_role("button", name="One tick forward").click()
    expect_tick(page, 125)
    assert info(page) == before | {"tick": 126}
