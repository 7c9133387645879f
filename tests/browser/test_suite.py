"""Dropped tests give a table of tests by stores, and each cell opens its run."""

import re
from contextlib import closing

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import Tabs
from tests.browser.diagnostics import serving
from tests.browser.test_expectations import row
from tests.browser.test_logs import drop
from tests.browser.workbench import visit
from tests.server.teachers_suite import TESTS, write_stores, zip_of

pytestmark = pytest.mark.slow

CONFS = {f"{name}.conf": text for name, text in TESTS.items()}
CREATED = "MAX_NNB: 4\nTICKS: 60\nAT 30 CREATE tea black\n"


@pytest.fixture(scope="module")
def served(browser, tmp_path_factory):
    folder = tmp_path_factory.mktemp("suite")
    with (
        serving(folder / "instance", *write_stores(folder)) as address,
        closing(Tabs(browser, address)) as tabs,
    ):
        yield tabs.open()
        assert [error for error in tabs.take_errors() if "422" not in error] == []


@pytest.fixture
def start(served):
    visit(served, "/")
    served.reload()
    expect(served.get_by_role("link", name="Test with a suite")).to_be_visible()
    return served


def test_dropped_tests_give_a_table_whose_failed_cell_opens_its_check(start):
    drop(start, CONFS)
    totals = ["100 of 100 Passed", "100 of 100 Passed", "80 of 100 Failed"]
    expect(start.locator("[data-total-of]")).to_have_text(totals)
    start.reload()
    expect(start.locator("[data-total-of]")).to_have_text(totals)
    with start.expect_download() as report:
        start.get_by_role("link", name="JUnit report").click()
    assert 'verdict="failed"' in report.value.path().read_text()

    start.locator("td[data-outcome=failed]").get_by_role("link").press("Enter")
    expect(start.locator("[data-code]")).to_contain_text("hasty.py")
    expect(row(start, 6)).to_have_attribute("data-verdict", "failed")
    expect(row(start, 6)).to_be_in_viewport()

    start.go_back()
    start.get_by_role("checkbox", name="hasty.py").uncheck()
    start.get_by_role("button", name="Grade these 6 tests").click()
    expect(start.locator("[data-total-of]")).to_have_text(totals[:2])


def test_cells_of_a_zip_with_two_tests_of_one_run_open_their_own_checks(start):
    right = CREATED + "AT 40 READ tea EXPECT value black\n"
    drop(
        start,
        {"t.zip": zip_of({"a.conf": right, "b.conf": right.replace("value black", "value red")})},
    )
    for test, state in ("a", "passed"), ("b", "failed"):
        start.locator(f"[data-test={test}]").first.get_by_role("link").click()
        expect(row(start, 4)).to_have_attribute("data-verdict", state)
        start.go_back()


@pytest.mark.release
def test_a_mistake_in_a_chosen_test_is_shown_with_its_file_and_line(start):
    start.get_by_role("link", name="Test with a suite").press("Enter")
    text = CREATED + "AT 40 READ tea EXPECT black\n"
    file = {"name": "typo.conf", "mimeType": "text/plain", "buffer": text.encode()}
    start.get_by_label("Files of tests").set_input_files(file)
    expect(start.get_by_role("alert")).to_contain_text(re.compile(r"typo\.conf, line 4"))
