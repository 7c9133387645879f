"""An experiment, from a run to its curves and on to one of its runs."""

import csv
import re

import pytest
from playwright.sync_api import expect

from ringscope.checking.history.measures import messages
from ringscope.notebook.sweep import sweep_rows

from .test_access import OpenPage, RunAt, serious
from .workbench import open_scenario, visit

CRASH = "MAX_NNB: 6\nTICKS: 70\nAT 30 FAIL 3\n"
ANSWERS = [
    ("prevent false alarms", r"\(T_FAIL\), false suspicions fall .* first suspicion rise"),
    ("gossip to more peers", r"\(FANOUT\), .* last removal fall .* messages sent rise"),
    ("more copies", r"\(REPLICAS\), operations that timed out fall from 1 to 0"),
]


@pytest.mark.release
def test_preset_experiment_runs_with_one_click(open_page: OpenPage) -> None:
    page = open_page("/experiment")
    options = page.get_by_label("Vary").get_by_role("option")
    expect(options.first).to_have_text("Peers (MAX_NNB)")
    without_plain_words = [text for text in options.all_inner_texts() if "(" not in text]
    assert without_plain_words == []
    for question, answer in ANSWERS:
        visit(page, "/experiment")
        page.get_by_role("button", name=question).click()
        conclusion = page.get_by_role("region", name="Results").get_by_role("status")
        expect(conclusion).to_contain_text(re.compile(answer))
        expect(conclusion).to_be_in_viewport()


@pytest.mark.release
def test_varying_a_setting_without_effect_shows_a_note(open_page: OpenPage) -> None:
    page = open_page("/experiment")
    page.get_by_label("Vary").select_option("KEYS")
    page.get_by_label("Values").fill("5, 10")
    page.get_by_role("combobox", name="Scenario").select_option("crash")
    page.get_by_label("Seeds").fill("1")
    page.keyboard.press("Enter")
    expect(page.get_by_role("region", name="Results")).to_contain_text(
        "has no effect without CRUD_TEST"
    )


def test_a_point_opens_the_run_that_was_measured(
    open_page: OpenPage, run_at: RunAt, address: str
) -> None:
    page = open_page(run_at(10, CRASH, "crash"))
    open_scenario(page)
    page.get_by_role("link", name="Experiment").click()
    page.get_by_label("Values").fill("9 to 3")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("is not a valid range")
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
    _, [[_, measured, _]] = sweep_rows(run["conf"], [messages], [run["seed"]], {})
    assert (len(sent), sent["5", "2", run["seed"]]) == (18, measured)


@pytest.mark.release
def test_the_constants_of_a_node_are_varied_as_other_settings_are(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(10, CRASH + "NODE: gossip\n", "crash"))
    open_scenario(page)
    page.get_by_role("link", name="Experiment").click()
    page.get_by_label("Vary").select_option("MODE")
    expect(page.get_by_label("Values")).to_have_value("push, pull, both")
    page.get_by_label("Seeds").fill("5")
    page.keyboard.press("Enter")
    conclusion = page.get_by_role("region", name="Results").get_by_role("status")
    expect(conclusion).to_contain_text(re.compile("both instead of push for MODE, .*sent rise"))
    page.get_by_role("combobox", name="Scenario").select_option("crash")
    expect(page.get_by_label("Vary")).to_have_value("T_FAIL")


@pytest.mark.release
def test_names_of_an_edited_scenario_are_varied_and_stay_in_the_link(
    open_page: OpenPage, run_at: RunAt, address: str
) -> None:
    page = open_page(run_at(10, CRASH, "crash"))
    open_scenario(page)
    page.get_by_role("textbox", name="Scenario as text").fill(CRASH + "AT 20 DROP $loss\n")
    page.get_by_role("link", name="try several numbers in an experiment").click()
    expect(page.get_by_label("Vary")).to_have_value("$loss")
    page.get_by_role("textbox", name="Scenario as text").fill(CRASH + "AT $start DROP $loss\n")
    page.get_by_label("Value of $start").fill("10")
    page.get_by_label("Values").fill("0, 50%")
    page.get_by_label("Seeds").fill("1")
    page.keyboard.press("Enter")
    expect(page).to_have_url(re.compile("seeds=1"))
    assert serious(page) == []

    page.reload()
    expect(page.get_by_role("heading", name="2 runs of crash", exact=True)).to_be_visible()
    with page.expect_download() as saved:
        page.get_by_role("button", name="Download").click()
    rows = csv.DictReader(saved.value.path().read_text().splitlines())
    assert [row["loss"] for row in rows] == ["0", "0.5"]
    page.locator("[data-chart] [data-point]").nth(1).click()
    expect(page.get_by_role("banner")).to_contain_text("$loss 50%, seed 1")
    run = page.request.get(page.url.split("?")[0].replace(address, f"{address}/api")).json()
    assert "AT 10 DROP 0.5\n" in run["conf"]


@pytest.mark.release
def test_availability_from_a_tick_and_recovery_are_shown(open_page: OpenPage) -> None:
    page = open_page("/experiment?scenario=two-crashes&x=T_CLEANUP&x-values=15,30")
    page.get_by_label("Seeds").fill("2")
    page.get_by_label("availability from tick").fill("50")
    with page.expect_request("**/api/experiments") as sent:
        page.keyboard.press("Enter")
    assert sent.value.post_data_json["since"] == 50
    chart = "[data-chart='Ticks from a crash until all keys have their copies'] [data-point]"
    expect(page.locator(chart)).to_have_count(2)
    expect(page.get_by_role("region", name="Results")).to_contain_text("(availability)")
    expect(page).to_have_url(re.compile("since=50"))
