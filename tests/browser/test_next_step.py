"""Each save of served code renews its points and the advice, which one click shows happening."""

import json
import re
from pathlib import Path

import pytest
from playwright.sync_api import expect
from tests.browser.diagnostics import serving
from tests.grading.submissions.test_current_grade import DETECTOR, SENDS

from ringscope.benchmarks.browser import ask

from .test_access import serious


@pytest.mark.release
def test_advice_updates_on_each_save_and_opens_the_run_at_the_relevant_tick(
    open_page, tmp_path: Path
) -> None:
    (file := tmp_path / "mine.py").write_text(DETECTOR, encoding="utf-8")
    page = open_page(viewport={"width": 1280, "height": 720})
    with serving(tmp_path / "instance", str(file)) as address:
        body = {"scenario": "mine", "paused": True, "tick": 20}
        page.goto(f"{address}/runs/{json.loads(ask(f'{address}/api/runs', body))['id']}")
        advice = page.get_by_role("region", name="Your progress")
        expect(advice).to_contain_text(re.compile(r"0 of 90 points\)\s+First step"))
        assert serious(page) == []

        file.write_text(SENDS, encoding="utf-8")
        expect(advice).to_contain_text(re.compile(r"Fix next.*in on_alive", re.DOTALL))
        advice.get_by_role("button", name="Show it in singlefailure").click()
        expect(page.get_by_role("button", name="Scenario: singlefailure")).to_be_visible()
        expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "1")
        expect(page).to_have_url(re.compile(r"peer=1"))
        expect(advice).to_be_visible()
        expect(page.get_by_role("region", name="Selected")).to_contain_text("Peer 1")
        expect(page.get_by_role("group", name="Actions for peer 1")).to_have_count(0)
        page.set_viewport_size({"width": 360, "height": 720})
        expect(page.get_by_role("button", name="Find a failure")).to_be_in_viewport(ratio=0.99)
