"""Marks and verdicts carry their facts as fields."""

from typing import get_args

from tests.checking.history.runs import HEAD, STALE_READ

from ringscope.checking.history.marks import SENTENCES, MarkKind
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario


def history_of(text, *injected):
    builder = HistoryBuilder()
    RunInputs.of(parse_scenario(text, "test"), None, [*map(parse_line, injected)]).run([builder])
    return builder.full()


def marks_of(history, kind):
    return [mark for mark in history.marks if mark.kind == kind]


def test_each_mark_kind_has_a_sentence():
    assert {*SENTENCES} == {*get_args(MarkKind)} - {""}


def test_crash_mark_records_whether_the_crash_was_injected():
    history = history_of(f"{HEAD}AT 30 FAIL 2\n", "AT 30 FAIL 3")
    crashes = {(mark.peer, mark.injected) for mark in marks_of(history, "crashed")}
    assert crashes == {(2, False), (3, True)}
    assert {mark.peer for mark in marks_of(history, "removed")} == {2, 3}


def test_false_removal_names_both_peers_and_links_to_a_why_query():
    history = history_of(f"{HEAD}AT 20 PAUSE 4\n")
    verdict = next(change for change in history.properties if change.kind == "removed-alive")
    observer, member = verdict.peers
    mark = next(mark for mark in marks_of(history, "violated") if mark.detail == "accuracy")
    assert (member, mark.why) == (4, f"removed=4&by={observer}&tick={verdict.tick}")
    assert [mark.peer for mark in marks_of(history, "wrongly-suspected")] == [4]


def test_a_wrong_answer_names_its_operation():
    history = history_of(STALE_READ)
    verdict = next(change for change in history.properties if change.kind == "wrong-answer")
    assert (verdict.key, verdict.transaction, verdict.peers) == ("coffee", 3, (3,))
    mark = next(mark for mark in marks_of(history, "violated") if mark.detail == "consistency")
    assert mark.why == "operation=3"


def test_wait_verdict_has_separate_fields_for_summary_and_advice():
    history = history_of("MAX_NNB: 3\nTICKS: 40\nAT 15 CREATE k v\nAT 30 FAIL 2\nAT 30 FAIL 3\n")
    wait = next(change for change in history.properties if change.kind == "wait")
    assert wait.peers == (2, 3)
    assert wait.text == f"{wait.brief} {wait.advice}"
