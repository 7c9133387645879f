"""An experiment, from a run to its curves and on to one of its runs."""

import csv

from playwright.sync_api import expect

from ringscope.history.measures import messages
from ringscope.notebook.sweep import sweep_rows

from .test_access import OpenPage, RunAt, serious
from .workbench import section

CRASH = "MAX_NNB: 6\nTICKS: 70\nAT 30 FAIL 3\n"


def test_a_point_opens_the_run_that_was_measured(
    open_page: OpenPage, run_at: RunAt, address: str
) -> None:
    page = open_page(run_at(10, CRASH, "crash"))
    section(page, "scenario").click()
    page.get_by_role("link", name="Experiment").click()
    page.get_by_label("Values").fill("9 to 3")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("is no range")
    page.get_by_label("Values").fill("5, 10")
    page.get_by_label("A curve for each").select_option("FANOUT")
    page.get_by_label("Seeds").fill("3")
    page.get_by_role("button", name="Run the experiment").click()
    expect(page.get_by_role("heading", name="18 runs of crash", exact=True)).to_be_visible()
    points = page.locator("[data-chart='Messages sent'] [data-point]")
    expect(points).to_have_count(6)
    assert serious(page) == []

    points.nth(2).click()
    expect(page.locator("[data-peer]")).to_have_count(6)
    expect(page.get_by_role("banner")).to_contain_text("T_FAIL 5, FANOUT 2, seed")
    run = page.request.get(page.url.split("?")[0].replace(address, f"{address}/api")).json()
    assert (run["t_fail"], run["fanout"]) == (5, 2)

    page.go_back()
    with page.expect_download() as saved:
        page.get_by_role("button", name="Download").click()
    rows = csv.DictReader(saved.value.path().read_text().splitlines())
    sent = {(row["T_FAIL"], row["FANOUT"], int(row["seed"])): int(row["messages"]) for row in rows}
    _, [[_, measured, _]] = sweep_rows(run["conf"], [messages], [run["seed"]], {}, None, None)
    assert (len(sent), sent["5", "2", run["seed"]]) == (18, measured)
