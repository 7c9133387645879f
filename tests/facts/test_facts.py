"""The generated test without a browser and a server, and tests of its checks."""

import ast
import json
import re
from pathlib import Path

import pytest
from tests.facts import truth
from tests.facts.cases import BY_NAME, draw_case, read_test, write_case
from tests.facts.interfaces import Shown, click, list_differences
from tests.facts.sentences import Patterns, list_false_statements
from tests.facts.trial import grade_in_process, list_problems
from tests.facts.truth import Truth
from tests.server.conftest import client  # noqa: F401

THREE_KEYS = "MAX_NNB: 3\nTICKS: 200\n" + "".join(f"AT 40 CREATE {key} a\n" for key in "xyz")


def check(case):
    return list(list_problems(case, grade_in_process(case), Truth(case.scenario, case.clicks)))


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("name", ["built-in", "built-in with a bug", "Python without repair"])
def test_each_statement_of_a_result_is_true(tmp_path, name, seed):
    store = BY_NAME[name]
    case = draw_case(store, store.write(tmp_path), seed)
    assert check(case) == [], str(case)


def test_a_click_in_a_live_test_of_the_course_counts_for_the_result(client):  # noqa: F811
    def request(path, body):
        return client.open(f"/api{path}", method="POST" if body else "GET", json=body).data

    case = write_case(BY_NAME["built-in"], None, read_test("singlefailure"), ["AT 200 FAIL 2"])
    verdict = json.loads(request(f"/runs/{click(request, case)}/grade", None))["verdict"]
    assert verdict["cause"] == "survived"
    assert verdict["summary"] == grade_in_process(case)["verdict"]["summary"]


def test_evidence_that_an_earlier_fault_lacked_does_not_keep_a_run_undecided():
    # Peer 2 waits for peer 1 until the churn restarts it.
    text = "MAX_NNB: 2\nTICKS: 300\nSEED: 300002\nAT 60 CREATE tea first\n"
    lines = ["AT 69 CHURN EVERY 25 UNTIL 77", "AT 110 PARTITION HALVES UNTIL 118", "AT 130 LEAVE 2"]
    clicked = write_case(BY_NAME["built-in"], None, text, lines)
    written = write_case(BY_NAME["built-in"], None, clicked.conf, [])
    outcomes = [grade_in_process(case)["verdict"]["outcome"] for case in (clicked, written)]
    assert outcomes == ["passed", "passed"]
    assert check(clicked) == []


@pytest.mark.slow
@pytest.mark.parametrize("is_clicked", [True, False])
def test_a_later_write_does_not_hide_the_damage_after_a_fault(tmp_path, is_clicked):
    # The repair brings "green" back, until the client writes "white".
    store = BY_NAME["Python that repairs old values"]
    text = "MAX_NNB: 6\nTICKS: 350\nAT 60 CREATE tea green\nAT 80 UPDATE tea black\n"
    text += "AT 250 UPDATE tea white\n"
    crash = "AT 120 FAIL REPLICAS 1 tea"
    if is_clicked:
        case = write_case(store, store.write(tmp_path), text, [crash])
    else:
        case = write_case(store, store.write(tmp_path), f"{text}{crash}\n", [])
    verdict = grade_in_process(case)["verdict"]
    assert (verdict["cause"], verdict["fault_tolerance"]) == ("bug", "broken")
    assert verdict["harm"]["key"] == "tea"
    assert 120 < verdict["harm"]["tick"] < 250
    assert check(case) == []


@pytest.mark.slow
def test_a_later_fault_does_not_hide_a_missed_repair():
    # The store does not repair the crash, but the leave makes it copy all keys.
    clicked = draw_case(BY_NAME["built-in with a bug"], None, 600032)
    assert list(map(str, clicked.clicks)) == ["AT 47 FAIL 7", "AT 227 LEAVE 8"]
    for case in clicked, write_case(clicked.store, None, clicked.conf, []):
        verdict = grade_in_process(case)["verdict"]
        assert (verdict["cause"], verdict["harm"]["guarantee"]) == ("bug", "replicas")
        assert verdict["fault_tolerance"] == "broken"
        assert check(case) == []


def test_truth_shares_no_code_with_the_checks_of_the_product():
    nodes = ast.walk(ast.parse(Path(truth.__file__).read_bytes()))
    modules = [node.module for node in nodes if isinstance(node, ast.ImportFrom)]
    assert not [name for name in modules if re.match(r"ringscope\.(checking|analysis)", name)]


@pytest.fixture(scope="module")
def survival():
    """A run in which each of three keys loses one of its three copies, and gets a new one."""
    lines = ["AT 60 JOIN 4", "AT 61 FAIL 2"]
    case = write_case(BY_NAME["built-in"], None, THREE_KEYS, lines)
    return case, grade_in_process(case), Truth(case.scenario, case.clicks)


@pytest.mark.parametrize(
    "lines", [["AT 60 FAIL 1", "AT 60 FAIL 2", "AT 60 FAIL 3"], ["AT 60 JOIN 4", "AT 61 FAIL 2"]]
)
def test_a_changed_number_makes_a_true_result_false(lines):
    case = write_case(BY_NAME["built-in"], None, THREE_KEYS, lines)
    run = Truth(case.scenario, case.clicks)
    told = {"case": case, "grade": grade_in_process(case)}
    text = told["grade"]["verdict"]["summary"]
    assert list_false_statements(text, run, dict(told)) == []
    numbers = list(re.finditer(r"\d+", text))
    assert len(numbers) > 3
    for number in numbers:
        changed = f"{text[: number.start()]}{int(number[0]) + 1}{text[number.end() :]}"
        assert list_false_statements(changed, run, dict(told)), changed


def test_an_unknown_sentence_fails(survival):
    _, _, run = survival
    [message] = list_false_statements("No code has to change.", run)
    assert message.startswith("No check")


def test_a_cause_needs_a_repeated_run_and_advice_needs_an_instruction():
    patterns = Patterns("example")
    with pytest.raises(AssertionError, match="names a cause"):
        patterns.fact("The key is lost, because peer 3 has crashed")
    with pytest.raises(AssertionError, match="no instruction"):
        patterns.advice("Your code is right.")


def test_wrong_points_and_a_false_accusation_are_found(survival):
    case, grade, run = survival
    accused = grade | {"verdict": grade["verdict"] | {"cause": "bug"}}
    assert "accused" in next(list_problems(case, accused, run))
    with_points = grade | {"mp2": grade["mp2"] | {"total": 3}}
    assert "add up" in next(list_problems(case, with_points, run))


@pytest.mark.parametrize(
    "other", [Shown("Failed"), Shown(total=(2, 3)), Shown(text="b"), Shown(is_success=False)]
)
def test_two_results_are_found(other):
    first = Shown("Passed", (3, 3), "a")
    assert not list(list_differences({"first": first, "second": first}))
    assert list(list_differences({"first": first, "second": other}))
