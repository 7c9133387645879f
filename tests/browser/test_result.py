"""A finished run has one result, and the page shows the same result as REST."""

import re
from contextlib import closing

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import ROOT, Tabs
from tests.browser.diagnostics import serving
from tests.browser.main_job import READ_CONF
from tests.browser.test_access import serious_in_both_themes
from tests.browser.workbench import (
    expect_tick,
    fetch_grade,
    info,
    read_result_word,
    sentences,
    status,
    visit,
)

from ringscope.analysis.runs.saved_page import whole_page
from ringscope.simulation.inputs import RunInputs

pytestmark = pytest.mark.slow

LAPTOP = {"width": 1366, "height": 768}
#: The lines to add to `read.conf`, and the outcome, word and tone that they lead to.
RESULTS = {
    "pause": ("AT 350 PAUSE 6 UNTIL 380", "passed", "Passed", "good"),
    "three-replicas": ("AT 120 FAIL 2\nAT 120 FAIL 5\nAT 120 FAIL 10", "failed", "Failed", "bad"),
    "endless-split": ("AT 350 PARTITION HALVES", "undecided", "Not decided", "doubtful"),
}
CRASHING_NODE = """
import ringscope as rs

class Crashing(rs.Node):
    def tick(self):
        if self.now == 20:
            raise ValueError("a *long* message " * 12 + "with an end")
"""


@pytest.mark.parametrize(("lines", "outcome", "word", "tone"), RESULTS.values(), ids=RESULTS)
def test_page_and_rest_give_the_same_result(page, run_at, lines, outcome, word, tone):
    path = run_at(700, f"{READ_CONF}\n{lines}\n", "read")

    assert read_result_word(page, path.removeprefix("/runs/")) == word

    verdict = fetch_grade(page)["verdict"]
    result = verdict["answers"][0]
    bar = status(page)
    assert verdict["outcome"] == outcome
    expect(bar).to_have_attribute("data-outcome", outcome)
    expect(bar).to_have_attribute("data-tone", tone)
    page.set_viewport_size(LAPTOP)
    # After a pass, a button is the next step.
    next_step = "Now make it fail" if outcome == "passed" else result["advice"]
    expect(bar).to_contain_text(f"{word}. {result['detail']}")
    expect(bar).to_contain_text(next_step.replace("`", ""))
    expect(bar).to_contain_text(verdict["subject"]["text"], ignore_case=True)
    expect(bar.locator("[data-sentence]").filter(visible=False)).to_have_count(0)
    expect(page.locator("[data-narrator]")).to_contain_text(f"{word}. {result['detail']}")
    assert serious_in_both_themes(page, "section.status") == []

    visit(page, "/")
    expect(page.locator(f'a[href="{path}"] [data-outcome={outcome}]')).to_contain_text(word)


@pytest.mark.release
def test_answers_for_faults_are_among_the_details_and_undo_stays_in_the_bar(page, run_at):
    visit(page, run_at(700, f"{READ_CONF}\nAT 145 FAIL REPLICAS 2 banut\nAT 400 FAIL 3\n", "read"))
    bar = status(page)
    expect(bar).to_have_attribute("data-outcome", "passed")
    expect(bar.locator("[data-answer]")).to_have_count(0)
    expect(bar.get_by_role("button", name="Why?")).to_be_visible()

    bar.get_by_role("button", name="Details").click()
    result = fetch_grade(page)["verdict"]["answers"][0]
    # The first two parts are the answers for the faults, which have their own lines.
    others = result["parts"][2:]
    expect(bar.locator("[data-result-part]")).to_have_text([result["advice"], *others])
    expect(bar.locator("[data-answer]")).to_have_count(2)
    bar.get_by_role("button", name="Details").click()

    bar.get_by_role("button", name="Undo").click()
    expect_tick(page, 399)
    assert re.findall(r"(?m)^AT \d+", info(page)["conf"]) == ["AT 145"]
    expect(bar).not_to_have_attribute("data-outcome", re.compile("."))


@pytest.mark.release
def test_continued_run_has_the_same_points_and_word_in_rest_and_in_its_shared_link(page, post):
    run = post("/runs", {"scenario": "singlefailure", "tick": 700, "paused": True})
    assert read_result_word(page, run["id"]) == "Passed"
    expect(page.locator("[data-total]")).to_have_text("30 of 30 points")
    page.get_by_role("button", name="Crash a peer").click()
    expect(page).not_to_have_url(re.compile(run["id"]))
    expect(status(page)).to_have_attribute("data-tolerance", "survived")
    page.get_by_role("button", name="Skip to the end").click()

    def expect_the_runs_own_grade():
        expect(status(page)).to_have_attribute("data-outcome", "passed")
        # The test expects exactly one crash, so two of its checks no longer apply.
        expect(page.locator("[data-total]")).to_have_text("10 of 30 points")
        grade = fetch_grade(page)
        assert (grade["mp1"]["total"], grade["verdict"]["outcome"]) == (10, "passed")

    expect_the_runs_own_grade()
    continued = info(page)["id"]
    page.get_by_role("button", name="Share", exact=True).click()
    link = page.get_by_label(re.compile("^Link that contains the run")).input_value()
    visit(page, "/nowhere")
    # Without the original, the link has to compute a copy.
    page.evaluate("id => fetch(`/api/runs/${id}`, { method: 'DELETE' })", continued)
    visit(page, link)
    expect_tick(page, 1199)
    assert info(page)["id"] != continued
    expect_the_runs_own_grade()


def test_saved_page_shows_the_result(open_page, tmp_path):
    text = "MAX_NNB: 4\nTICKS: 60\nAT 30 PARTITION HALVES\n"
    file = tmp_path / "run.html"
    file.write_text(whole_page(RunInputs("split", text, 1)), "utf-8")
    page = open_page()
    page.goto(file.as_uri())
    expect(status(page)).to_have_attribute("data-outcome", "undecided")
    expect(status(page).get_by_role("button", name="Undo")).to_have_count(0)


def test_crash_of_the_code_is_shown_in_full_and_missed_harm_is_shown_beside_full_points(
    browser, tmp_path
):
    (tmp_path / "crashing.py").write_text(CRASHING_NODE)
    # This store repairs only the keys that the course's tests read and update.
    store = (ROOT / "testcases/nodes/store.py").read_text("utf-8")
    repair = 'self.send(self.replicas(key), "copy"'
    partial = store.replace(repair, f'if key in ("banut", "batuv"): {repair}')
    (tmp_path / "partial.py").write_text(partial, "utf-8")
    files = str(tmp_path / "crashing.py"), str(tmp_path / "partial.py")
    with serving(tmp_path / "instance", *files) as address, closing(Tabs(browser, address)) as tabs:
        page = tabs.open()
        fields = {"text": "NODE: crashing\nMAX_NNB: 3\nTICKS: 30\n", "tick": 30}
        run = page.request.post(f"{address}/api/runs", data=fields).json()
        assert read_result_word(page, run["id"]) == "Failed"
        cause = sentences(page, "detail")
        expect(cause).to_contain_text(re.compile(r"crashing\.py:7.*\*long\*.*with an end"))
        expect(cause).to_be_in_viewport(ratio=0.99)

        fields = {"scenario": "read", "node": "partial", "tick": 700}
        run = page.request.post(f"{address}/api/runs", data=fields).json()
        assert read_result_word(page, run["id"]) == "Failed"
        page.get_by_role("button", name="Grade my node").click()
        expect(page.get_by_role("heading", level=1)).to_have_attribute("data-outcome", "failed")
        missed = page.locator("[data-scenario=read]")
        expect(missed).to_have_attribute("data-cause", "bug")
        expect(missed).to_be_visible()
        expect(page.locator("[data-scenario=create]")).to_have_count(0)
        assert tabs.take_errors() == []
