"""Click random faults on correct and wrong stores, and check every fact in every interface.

`tests/facts` has the checks. CONTRIBUTING.md says how to play more runs.
"""

import json
import os
import re
from collections import Counter
from contextlib import closing, contextmanager
from functools import partial
from random import Random
from unittest.mock import Mock

import msgspec
import pytest
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import false_facts
from tests.browser.conftest import Tabs, ask
from tests.browser.diagnostics import serving
from tests.browser.workbench import part, sentences, status, visit
from tests.facts.cases import BY_NAME, STORES, as_parameters
from tests.facts.interfaces import (
    Shown,
    find_word,
    grade_in_shell,
    in_one_line,
    list_differences,
    show_run_grade,
)
from tests.facts.page import list_false_statements_of_page
from tests.facts.trial import Trial, read_seeds
from tests.grading.submissions.official_runs.test_confirmation import store_with_framework
from tests.peers.cpp.conftest import compiler  # noqa: F401

from ringscope.analysis.why.explanation import Explanation
from ringscope.simulation.inputs import RunInputs

pytestmark = pytest.mark.slow

#: The page needs more time for a run than all other interfaces together.
PAGE_SHARE = float(os.environ.get("RINGSCOPE_PAGE_SHARE", "1"))


def list_stores_of_course_page():
    """Return one store for each way to a result, or all stores in a longer run."""
    if "RINGSCOPE_FAULT_RUNS" in os.environ:
        # The course page cannot plant a bug in the built-in store.
        return [store for store in STORES if not store.bugs]
    names = (
        "Python",
        "Python with its own table",
        "Python that raises",
        "C++ that repairs some keys",
    )
    return [BY_NAME[name] for name in names]


def find_total(text):
    """Return the points and the maximum in a text of the page, or None if it has no total."""
    match = re.search(r"(\d+(?: \+ \d+)?) of (\d+(?: \+ \d+)?) points", in_one_line(text))
    return match and tuple(sum(map(int, terms.split("+"))) for terms in match.groups())


def check_page(page, run_id, case, grade, run):
    """Yield what is false on the page of a finished run, or differs from REST's `grade`."""
    # A tick soon after a click has the most sentences that the end of the run does not have.
    if case.clicks:
        random = Random(case.conf)
        tick = min(random.choice(case.clicks).tick + random.choice([3, 15, 40]), run.tick - 1)
        yield from list_false_statements_of_page(page, run_id, run.at(tick))
    yield from list_false_statements_of_page(page, run_id, run)
    banner = sentences(page, "lead").first.inner_text()
    shown = {"REST": show_run_grade(grade), "the banner": Shown(find_word(banner))}
    for total in part(page, "grade").locator("[data-total]").all_inner_texts():
        shown["the Grade panel"] = Shown(find_word(total) or None, find_total(total))
    yield from check_why(page, case)

    visit(page, "/")
    listed = page.locator(f"a[href$='/runs/{run_id}'] [data-outcome]").inner_text()
    shown["the list of runs"] = Shown(find_word(listed), find_total(listed))
    yield from list_differences(shown)


def check_why(page, case):
    """Follow the banner's link to Why?, if it has one, and yield the false facts of the answer."""
    button = status(page).get_by_role("button", name=re.compile(r"^Why\?"))
    if not button.count():
        return
    with page.expect_response(re.compile(r"/why\?")) as answer:
        button.first.click()
    if not answer.value.ok:
        yield f"The banner's Why? gets no answer: {answer.value.text()}"
        return
    explanation = msgspec.json.decode(answer.value.body(), type=Explanation)
    shown = page.get_by_role("dialog").locator("p.answer.sentence").inner_text()
    if in_one_line(shown).replace("`", "") != explanation.headline.replace("`", ""):
        yield f"Why? shows {shown!r}, but its headline is {explanation.headline!r}."
    run = SimulatedRun(RunInputs.of(case.scenario, actions=case.clicks))
    if not case.store.is_correct or case.store.hides_copies:
        # `tests/analysis/why` checks which defect the advice names. Here, any defect may be named.
        run.defects = Mock(__contains__=lambda self, title: True)
    yield from false_facts(explanation, run, Counter())


@contextmanager
def opening(browser, folder, code):
    """Serve `code`, and yield the server's address and a page. Errors on the page fail the test."""
    with (
        serving(folder / "instance", *([str(code)] if code else [])) as address,
        closing(Tabs(browser, address)) as tabs,
    ):
        yield address, tabs.open()
        assert tabs.take_errors() == []


@pytest.mark.parametrize("store", as_parameters(STORES))
def test_each_statement_is_true_and_all_interfaces_give_one_result(
    browser, tmp_path, record_property, store
):
    code = store.write(tmp_path)
    with opening(browser, tmp_path, code) as (address, page):
        trial = Trial(store, code, tmp_path, lambda path, body: ask(f"{address}/api{path}", body))
        for seed in read_seeds(store, 3):
            is_on_page = Random(f"page {store.name} {seed}").random() < PAGE_SHARE
            trial.play(seed, partial(check_page, page) if is_on_page else None)
        record_property("trial", json.dumps(trial.summarize()))
        if trial.problems:
            pytest.fail("\n\n".join(trial.problems), pytrace=False)


@pytest.mark.parametrize("store", as_parameters(list_stores_of_course_page()))
@pytest.mark.release
def test_course_page_gives_the_result_of_ringscope_grade(browser, tmp_path, store):
    code = store.write(tmp_path)
    if store.is_cpp:
        code = store_with_framework(code)
    with opening(browser, tmp_path, code) as (_, page):
        visit(page, f"/course?node={code.stem}" if code else "/course")
        headline = page.locator("h1[data-outcome]").inner_text()
    shell = grade_in_shell(*([code] if code else []))
    shown = {
        "the course page": Shown(find_word(headline), find_total(headline)),
        "ringscope grade": Shown(shell.word, find_total(shell.text), is_success=shell.is_success),
    }
    assert shown["ringscope grade"].total
    assert list(list_differences(shown)) == []
    assert shell.is_success or not store.is_correct or store.hides_copies
