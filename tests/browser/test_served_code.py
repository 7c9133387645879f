"""While code is served, the start page and the course's grade are about that code."""

import re
from contextlib import closing
from hashlib import sha256
from urllib.parse import urljoin

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import Tabs
from tests.browser.diagnostics import serving
from tests.browser.workbench import expect_check_in_sight, expect_tick, read_check_links, visit

#: Lists all peers for ever, so it earns the points for joining only.
NODE = """
import ringscope as rs

class Trusting(rs.Node):
    def start(self):
        self.members = {self.id, *self.peers}
"""
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def served(browser, tmp_path_factory):
    folder = tmp_path_factory.mktemp("served")
    (folder / "mine.py").write_text(NODE)
    with (
        serving(folder / "instance", str(folder / "mine.py")) as address,
        closing(Tabs(browser, address)) as tabs,
    ):
        yield tabs.open()
        assert tabs.take_errors() == []


@pytest.fixture
def start(served):
    visit(served, "/")
    served.get_by_role("radio", name="mine.py").check()
    expect(served.get_by_role("heading", level=1)).to_have_text("Watch mine.py run")
    return served


def test_scenario_tile_and_uploaded_scenario_run_the_served_code(start):
    expect(start.get_by_role("region", name=re.compile("Assignment"))).to_have_count(1)
    start.get_by_role("button", name="multifailure").first.click()
    expect(start.locator("[data-code]")).to_contain_text("mine.py")

    visit(start, "/")
    file = {"name": "own.conf", "mimeType": "text/plain", "buffer": b"MAX_NNB: 3\nTICKS: 20\n"}
    start.get_by_label("Choose a file", exact=True).set_input_files(file)
    expect(start.locator("[data-code]")).to_contain_text("mine.py")


def test_served_code_is_graded_and_a_failed_check_links_to_its_explanation(start):
    start.get_by_role("link", name="Grade mine.py").click()
    expect(start.get_by_role("heading", level=1)).to_have_text("Failed (35 of 90 points)")
    lost = start.locator("[data-check='single.completeness']")
    expect(lost).to_have_attribute("href", re.compile(r"[?&]why=check%3Dsingle.completeness$"))


@pytest.mark.release
def test_each_row_of_the_grade_opens_its_check_with_the_same_result(start):
    start.get_by_role("link", name="Grade mine.py").click()
    expect(start.locator("[data-run-of] [data-listed-outcome=failed]")).to_have_count(3)
    for link in read_check_links(start):
        visit(start, link.path)
        has_failed = "why=" in link.path
        if has_failed:
            start.get_by_role("button", name="Close the explanation").click()
        expect_check_in_sight(start, link.check, "failed" if has_failed else "passed")


def test_the_built_in_store_can_be_chosen_and_is_named(start):
    start.get_by_role("radio", name="the built-in store").check()
    start.get_by_role("link", name="Grade all seven").click()
    expect(start.get_by_role("heading", level=1)).to_contain_text("Passed")
    expect(start.locator("[data-course-result]")).to_contain_text("the built-in store")


@pytest.mark.release
def test_fault_demo_is_labelled_as_using_the_built_in_store(start):
    start.get_by_role("radio", name="the built-in store").check()
    start.get_by_role("button", name=re.compile(r"^read\b")).first.click()
    start.get_by_role("button", name="More faults").click()
    start.locator("[data-fault]").first.click()
    expect(start.get_by_role("button", name="the demo with the built-in store")).to_be_visible()


def test_grade_warns_if_an_upload_replaces_a_course_scenario(start):
    def with_upload(route):
        route.fulfill(
            json=[entry | {"shipped": entry["name"] != "read"} for entry in route.fetch().json()]
        )

    start.route("**/api/scenarios", with_upload)
    start.get_by_role("radio", name="the built-in store").check()
    start.get_by_role("link", name="Grade all seven").click()
    expect(start.get_by_text("This is not the course's grade")).to_contain_text("read.conf")
    start.unroute_all(behavior="wait")


@pytest.mark.release
def test_the_result_names_the_version_and_says_when_the_file_no_longer_loads(browser, tmp_path):
    (file := tmp_path / "mine.py").write_text(NODE)
    reference = f"mine@{sha256(NODE.encode()).hexdigest()[:12]}"
    with (
        serving(tmp_path / "instance", str(file)) as address,
        closing(Tabs(browser, address)) as tabs,
    ):
        page = tabs.open()
        fields = {"scenario": "singlefailure", "node": "mine", "tick": 700}
        run = page.request.post(f"{address}/api/runs", data=fields).json()
        visit(page, f"/runs/{run['id']}")
        expect(page.get_by_role("region", name="Status")).to_contain_text(reference)
        file.write_text("class Trusting(:")
        expect(page.get_by_role("alert")).to_contain_text("mine.py:1")
        expect(page.get_by_role("alert")).to_contain_text("earlier version")
        assert tabs.take_errors() == []


@pytest.mark.release
def test_fastest_takes_effect_while_the_start_of_a_served_run_is_replayed(served):
    """`ringscope serve` opens its run with `?play`, which replays the ticks computed so far."""
    api = urljoin(served.url, "/api")
    fields = {"scenario": "singlefailure", "node": "mine", "tick": 50, "speed": 0.01}
    run = served.request.post(f"{api}/runs", data=fields).json()
    visit(served, f"/runs/{run['id']}?play")
    expect_tick(served, 0)
    served.get_by_label("Speed").select_option("fastest")
    expect_tick(served, 699)
