"""Comparing the values of a setting: curves and measures of several runs."""

import re
from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect

from ringscope.simulation.scenario.rules import NEWEST_RULES

from .test_access import serious

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]

CRASH = "MAX_NNB: 10\nTICKS: 150\nSEED: 7\nAT 60 FAIL 3\n"


def figures(page: Page, measure: str) -> list[str]:
    """Return a measure of all runs."""
    row = page.get_by_role("table", name="Measures").get_by_role("row", name=measure)
    expect(row).to_be_visible()
    return row.get_by_role("cell").all_inner_texts()


def test_three_runs_are_compared_by_curves_and_measures(
    open_page: OpenPage, post: Callable[..., dict[str, str]]
) -> None:
    how = {"name": "crash", "paused": True, "tick": 150}
    runs = [
        post("/runs", how | {"text": f"{CRASH}T_FAIL: {value}\n", "label": f"T_FAIL {value}"})
        for value in (5, 10, 15)
    ]
    page = open_page("/compare/" + "/".join(run["id"] for run in runs))
    plots = page.get_by_role("region", name="Curves").locator("[data-chart]")
    for letter, value in (("A", 5), ("B", 10), ("C", 15)):
        expect(plots.first).to_contain_text(f"{letter}: T_FAIL {value}")
    noticed = [int(ticks) for ticks in figures(page, "Ticks from a crash to the first suspicion")]
    assert noticed == sorted(set(noticed)), "the longer they wait, the later they suspect"
    assert len(figures(page, "False suspicions")) == len(figures(page, "Messages sent")) == 3
    page.reload()
    expect(plots.first).to_contain_text("C: T_FAIL 15")
    assert serious(page) == []
    page.get_by_role("link", name="T_FAIL 15").click()
    expect(page.get_by_role("banner")).to_contain_text("crash")


@pytest.mark.release
def test_two_recent_runs_are_ticked_and_compared(open_page: OpenPage, run_at: RunAt) -> None:
    runs = [run_at(150, CRASH + f"FANOUT: {fanout}\n", f"gossip-{fanout}") for fanout in (1, 3)]
    page = open_page("/")
    for name in ("gossip-1", "gossip-3"):
        page.get_by_role("checkbox", name=f"Compare {name}").first.check()
    page.get_by_role("link", name="Compare the two").click()
    expect(page).to_have_url(re.compile("/compare/" + "/".join(run[6:] for run in runs)))
    few, many = (int(sent.replace(",", "")) for sent in figures(page, "Messages sent"))
    assert many > 2 * few
    page.get_by_role("button", name="Curves").click()
    expect(page.get_by_role("region", name="Run B")).to_be_visible()


#: By rules 6, the read returns the old value.
REJOIN = (
    "MAX_NNB: 4\nTICKS: 40\nAT 12 CREATE coffee old VIA 3\nAT 16 LEAVE 2\n"
    "AT 22 CUT FROM 3 TO 1 UNTIL 25\nAT 22 UPDATE coffee new VIA 3\nAT 22 JOIN 2\n"
    "AT 27 READ coffee VIA 3\n"
)


@pytest.mark.release
def test_run_under_older_rules_offers_a_comparison_with_the_newest_rules(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(40, REJOIN + "RULES: 6\n", "rejoin"))
    page.route("**/consistency?*", lambda _: None)
    offer = page.get_by_role("button", name=re.compile("rules 6.*compare with newest"))
    offer.click()
    read = page.get_by_role("row", name="27 read coffee")
    expect(read.get_by_role("cell").first).to_have_text("success: old (not checked yet)")
    page.unroute("**/consistency?*")  # sends the requests that were held back
    expect(read.get_by_role("cell")).to_have_text(["success: old (wrong)", "success: new"])
    page.get_by_role("link", name=f"rejoin, rules {NEWEST_RULES}").click()
    expect(page.get_by_role("banner")).to_contain_text("rejoin")
    expect(page.get_by_role("banner")).not_to_contain_text("rules")
