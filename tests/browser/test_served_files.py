"""A learner with the page and an editor: save and see, and an exercise."""

import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect
from tests.analysis.lessons.test_exercises import STEPS, solved
from tests.browser.diagnostics import serving
from tests.browser.test_access import serious
from tests.browser.workbench import expect_text, open_scenario

from ringscope.benchmarks.browser import ask
from ringscope.simulation.scenario.run_id import run_link

OpenPage = Callable[..., Page]


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("learner") / "store.py"
    path.write_text(solved("store", 0), "utf-8")
    return path


@pytest.fixture(scope="module")
def address(file: Path) -> Iterator[str]:
    with serving(file.parent / "instance", str(file)) as found:
        yield found


def test_page_reruns_a_saved_file_and_stays_at_the_same_tick(
    open_page: OpenPage, address: str, file: Path
) -> None:
    file.write_text(solved("store", 0), "utf-8")
    run = json.loads(ask(f"{address}/api/runs", {"scenario": "store", "tick": 200}))["id"]
    page = open_page(f"/runs/{run}?tick=75")
    ring = page.get_by_role("group", name="Ring at tick 75")
    expect(ring).to_be_visible()

    alerts = page.get_by_role("alert")  # the advice repeats their words, sooner or later
    file.write_text("class Store(", "utf-8")
    expect(alerts.filter(has_text="store.py:1: SyntaxError")).to_be_visible()
    assert run in page.url

    open_scenario(page)
    editor = page.get_by_role("textbox", name="Scenario as text")
    editor.press("ControlOrMeta+Home")
    page.keyboard.type("# not saved yet\n")

    file.write_text(solved("store", 2), "utf-8")
    expect(page).not_to_have_url(re.compile(run))
    expect(ring).to_be_visible()
    expect(editor).to_contain_text("# not saved yet")
    expect_text(page, "edited: 1 line differs")
    expect(page.get_by_text("SyntaxError")).to_have_count(0)

    page.go_back()
    expect_text(page, "uses an earlier version of store.py")

    chance = "    def start(self):\n        import random\n        self.luck = random.random()\n"
    file.write_text(solved("store", 2) + chance, "utf-8")
    expect(
        alerts.filter(has_text="uses randomness that does not come from the run's seed")
    ).to_be_visible()


@pytest.mark.release
def test_link_to_another_version_of_a_served_node_offers_the_current_code(
    open_page: OpenPage, file: Path
) -> None:
    file.write_text(solved("store", 0), "utf-8")
    conf = "MAX_NNB: 3\nTICKS: 20\nNODE: store@0123456789ab\nRULES: 10\n"
    page = open_page(run_link("old", conf, 5, "0" * 16))
    page.get_by_role("button", name="Run it with the current code").click()
    expect(page.get_by_role("group", name="Ring at tick 5")).to_be_visible()


@pytest.mark.release
def test_store_exercise_can_be_completed_step_by_step(open_page: OpenPage, file: Path) -> None:
    file.write_text(solved("store", 0), "utf-8")
    page = open_page("/learn")
    page.get_by_role("link", name="Write a store").click()
    card = page.get_by_role("region", name="Lesson")
    expect(card.get_by_role("status")).to_contain_text("got no answer, but it should succeed")
    assert serious(page, ".exercise") == []
    for number, step in enumerate(STEPS["store"][:-1], start=1):
        expect(card.get_by_role("heading", name=step.title)).to_be_visible()
        expect(card.get_by_role("status")).to_contain_text("Not yet")
        file.write_text(solved("store", number), "utf-8")
        card.get_by_role("button", name="Next").click()
    expect(card).to_contain_text("Your store has full marks")
    card.get_by_role("link", name="All lessons").click()
    expect(page.get_by_role("link", name="Write a store")).to_contain_text("done")


@pytest.mark.release
def test_exercise_without_its_file_shows_the_serve_command(open_page: OpenPage) -> None:
    page = open_page("/learn/write-raft")
    expect(page.get_by_label("Start a server with the file")).to_have_value(
        "ringscope serve raft.py"
    )
