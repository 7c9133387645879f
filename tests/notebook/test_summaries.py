"""Verdicts, grades, properties and findings are shown as short summaries with whole reasons."""

import pickle
import re
import sys
from html import escape
from pathlib import Path

import msgspec
import pandas as pd
import pytest

import ringscope as rs
from ringscope.notebook.tables import Table
from ringscope.support.summary import Summary

SMALL = "MAX_NNB: 4\nTICKS: 50\n"


@pytest.fixture(scope="module")
def extra_crash() -> rs.Run:
    return rs.run("singlefailure", timeline="AT 262 FAIL 9")


def headline(result: object) -> str:
    return repr(result).partition("\n")[0]


def test_verdict_leads_with_the_result_and_does_not_blame_correct_code(extra_crash):
    verdict = extra_crash.verdict
    assert (verdict.outcome, headline(verdict)) == ("passed", "Passed")
    for shown in repr(verdict), verdict._repr_html_():
        assert "expects exactly one crash" in shown
        assert "failed" not in shown.lower()


def test_verdict_of_a_run_without_faults_leads_with_the_outcome():
    assert headline(rs.run("create").verdict) == "Passed (3 of 3 points)"


def test_summary_of_a_verdict_is_not_compared_or_encoded(extra_crash):
    verdict = extra_crash.verdict
    copy = pickle.loads(pickle.dumps(verdict))
    assert (copy, msgspec.json.encode(copy)) == (verdict, msgspec.json.encode(verdict))
    assert headline(copy) == headline(verdict)


def test_grade_shows_the_result_the_total_and_whole_reasons(extra_crash):
    for grade in extra_crash.grade, rs.grade(extra_crash):
        assert headline(grade) == "Passed"
        assert f"{grade.points.sum()} of 30, 2 checks do not apply" in repr(grade)
        for text in extra_crash.verdict.answers[0].detail, *grade.query("points < max").reason:
            assert text in repr(grade)
            assert escape(text) in grade._repr_html_()


@pytest.mark.slow
def test_grading_with_several_seeds_counts_each_scenario_once():
    grade = rs.grade("create", "singlefailure", seeds=[1, -2])
    assert headline(grade) == "Passed with 2 of 2 seeds (30 + 3 of 30 + 3 points)"


@pytest.mark.slow
def test_grades_of_the_tutorials_first_store_say_what_to_fix_next(tmp_path):
    tutorial = (Path(__file__).parents[2] / "docs/tutorials/store.md").read_text("utf-8")
    store = tmp_path / "first.py"
    store.write_text(re.search(r"```python\n(.*?)```", tutorial, re.DOTALL)[1])
    for grade in rs.grade(store), rs.run("read", "AT 120 FAIL 3", node=store).grade:
        assert "Fix next: Lost copies are not replaced" in repr(grade).splitlines()[:4]
        assert "Fix next: Lost copies are not replaced" in grade._repr_html_()


@pytest.mark.slow
def test_correct_code_gets_no_advice_for_points_that_a_changed_test_costs():
    grade = rs.run("read", node="store", ticks=200).grade
    assert grade.points.sum() < 40
    assert "Fix next" not in repr(grade)


def test_empty_grade_says_why_it_is_empty():
    assert "CRUD_TEST" in repr(rs.run(SMALL).grade)
    assert "seeds=" in repr(rs.grade("create", seeds=[]))


def test_properties_show_a_count_and_whole_reasons(extra_crash):
    properties = extra_crash.properties
    held = sum(properties.standing == "holds")
    assert headline(properties).startswith(f"{held} of {len(properties)} properties hold")
    assert all(text in repr(properties) for text in properties.text)


@pytest.mark.slow
def test_every_summary_shows_the_exception_of_a_node():
    class Faulty(rs.Node):
        def tick(self):
            raise ValueError("<b>$5")

    run = rs.run("singlefailure", node=Faulty)
    for result in run.verdict, run.grade, run.properties, rs.grade(run):
        assert "ValueError: <b>$5" in repr(result)
        assert "<b>" not in result._repr_html_()


def test_summary_escapes_all_texts_and_turns_formulas_off():
    text = "<i>$a$\x1b"
    summary = Summary(text, [text], [text, text], [[text, text]], text)
    assert summary.as_html().count("&lt;i&gt;$a$") == 7
    assert summary.as_html().startswith('<div class="tex2jax_ignore mathjax_ignore">')
    assert "\x1b" not in summary.as_text()


def test_frames_made_from_a_grade_are_plain_data_frames(extra_crash):
    grade = extra_crash.grade
    unpickled = pickle.loads(pickle.dumps(grade))
    for derived in unpickled, grade[grade.passed], grade.head(1), pd.concat([grade, grade]):
        assert type(derived) is pd.DataFrame
    pd.testing.assert_frame_equal(grade, unpickled)
    pd.testing.assert_frame_equal(unpickled, grade)


def test_grade_that_is_changed_in_place_shows_no_total(extra_crash):
    edited, shortened = extra_crash.grade, extra_crash.grade
    edited.loc[0, "points"] = 0
    del shortened["max"]
    for grade in edited, shortened:
        assert "of 30" not in repr(grade) + grade._repr_html_()


def test_grade_without_pandas_is_a_table_with_the_same_summary(extra_crash, monkeypatch):
    expected = repr(extra_crash.grade)
    monkeypatch.setitem(sys.modules, "pandas", None)
    grade = extra_crash.grade
    assert isinstance(grade, Table)
    assert (repr(grade), pickle.loads(pickle.dumps(grade))) == (expected, grade)
    grade["points"][0] = 0
    assert "of 30" not in repr(grade)
    assert grade._repr_html_() is None


@pytest.mark.slow
def test_search_is_shown_with_its_findings_and_is_not_started_by_that():
    search = rs.hunt("MAX_NNB: 4\nTICKS: 200\nSTORE: CASE-1\n", faults=["none"], schedules=50)
    assert "list()" in repr(search)
    assert search.coverage.schedules == 0
    [finding] = search
    assert repr(finding) == f"{finding.summary}\n{finding.verdict.answers[0].text}\n"
    assert escape(finding.summary) in search._repr_html_()


@pytest.mark.slow
def test_long_comparison_is_folded(extra_crash):
    comparison = extra_crash.compare(rs.run(extra_crash, seed=3))
    shown, folded = comparison._repr_html_().split("<details>")
    assert shown.count("\n") < 12
    assert escape(repr(comparison).splitlines()[-1]) in folded


@pytest.mark.slow
def test_grade_takes_a_node_as_run_does():
    assert set(rs.grade("create", node="store")["scenario"]) == {"create"}
    graded = rs.grade(node="store")
    assert set(graded["scenario"]) >= {"create", "delete", "read", "update"}
    assert all("store.py" in subject for subject in graded["subject"])


@pytest.mark.slow
def test_advice_for_a_store_without_members_changed_says_that_it_is_missing(tmp_path):
    source = rs.load("store").code.sources.modules
    [text] = source.values()
    (tmp_path / "mine.py").write_text(text.replace("def members_changed", "def _unused"), "utf-8")
    shown = " ".join(repr(rs.grade("read", node=tmp_path / "mine.py")).split())
    assert "Your class has no method members_changed." in shown
    assert "is not called" not in shown
