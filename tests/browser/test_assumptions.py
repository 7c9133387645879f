"""One click in the failure search drops an assumption of the node."""

import json
import re
from pathlib import Path

import pytest
from playwright.sync_api import expect
from tests.browser.diagnostics import serving
from tests.browser.workbench import status

from ringscope.benchmarks.browser import ask

SNAPSHOT = Path(__file__).parents[1] / "analysis/search" / "textbook" / "snapshot.py"


@pytest.mark.release
def test_unticking_an_assumption_makes_the_search_find_a_violation(open_page, tmp_path):
    page = open_page(viewport={"width": 1280, "height": 720})
    with serving(tmp_path / "instance", str(SNAPSHOT)) as address:
        body = {"scenario": "snapshot", "paused": True}
        page.goto(f"{address}/runs/{json.loads(ask(f'{address}/api/runs', body))['id']}")
        page.get_by_role("button", name="Find a failure").click()
        order = page.get_by_role(
            "checkbox", name="Messages from one peer to another arrive in order"
        )
        order.uncheck()
        finding = page.get_by_role(
            "button", name=re.compile("arrive in the wrong order.*See tick")
        ).first
        expect(finding).to_be_visible()
        expect(order).to_be_focused()
        expect(page.get_by_role("checkbox", name="No message is lost")).to_be_checked()
        finding.click()
        expect(status(page)).to_have_attribute("data-tone", "bad")
