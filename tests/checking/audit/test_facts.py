"""The numbers in the evidence, and the limits of the assignment."""

import pytest
from tests.checking.audit.conftest import report_on, verdict_on
from tests.checking.audit.made_up import (
    ASSIGNMENT,
    MadeUpRun,
    OnRing,
    added,
    intact,
    operation,
    removed,
    status,
    stored,
    timeout,
    written,
)
from tests.peers.cpp.conftest import SOLUTION, compiler, edited  # noqa: F401

from ringscope.events import NodeFailed, OperationAnsweredLate, OperationEnded

needs_cpp = pytest.mark.posix("C++")
#: The key "tea" is on peers 2, 3 and 4. Without peer 2, peer 5 becomes a replica.
LOSS = [written(10), "AT 40 FAIL 2", removed(60, 2)]
THREE_DOWN = ["AT 40 FAIL 1", "AT 40 FAIL 4", "AT 40 FAIL 5"]


@pytest.mark.parametrize(
    ("parts", "clause"),
    [
        ([*LOSS, stored(61, "green", [5], cause="stabilisation")], "1 lost copy restored"),
        ([*LOSS[:2], "AT 45 RESTART 2 KEEP", stored(45, "green", [2])], "repair not tested"),
        ([*LOSS[:2], "AT 45 RESTART 2", stored(45, "green", [2])], "1 lost copy restored"),
        (LOSS, "1 key has fewer than 3 copies"),
        ([*LOSS, operation(100, "delete")], "repair not tested"),
        ([*LOSS, written(100, "red", [3, 4, 5], kind="update")], "repair not tested"),
        ([written(10), "AT 40 FAIL 5"], "repair not tested (no copy was lost)"),
        ([written(10, peers=[2, 3, 4, 5]), "AT 40 FAIL 5"], "repair not tested (no copy was lost)"),
    ],
)
def test_only_a_lost_copy_that_the_store_has_replaced_is_restored(parts, clause):
    assert f"intact, {clause}, no wrong answer" in MadeUpRun(*parts).report().evidence


def test_a_survived_fault_does_not_hide_that_a_key_lacks_a_copy_later():
    run = MadeUpRun(written(10), added("AT 20 DROP 0.1 UNTIL 25"), "AT 100 FAIL 2", node=OnRing)
    assert "a copy" not in run.report(99).evidence
    assert "1 key lacks a copy" in run.report(101).evidence


@pytest.mark.parametrize("whose", [added, str])
def test_each_removal_is_timed_from_its_own_crash(whose):
    faults = map(whose, ["AT 20 FAIL 5", "AT 80 RESTART 5", "AT 140 FAIL 5"])
    run = MadeUpRun(*faults, removed(44, 5), removed(163, 5))
    assert run.report().evidence.startswith("removed by all in 24 ticks")


def test_a_peer_that_restarts_before_the_last_removal_was_not_removed_by_all():
    lists = status(20, "completeness", "open") + status(50, "completeness", "holds")
    run = MadeUpRun("AT 20 FAIL 5", removed(41, 5, by=[1]), "AT 42 RESTART 5", lists)
    assert run.report().evidence.startswith("all member lists correct")


@pytest.mark.parametrize(
    ("logged", "later", "sentence"),
    [
        ("", [], "got no answer by tick 60."),
        ("fail", [], "was logged as failed at tick 60."),
        ("unclear", [], "got no clear answer by tick 60."),
        (
            "",
            [OperationAnsweredLate(63, 50, "failure", "")],
            "timed out at tick 60, and was answered at tick 63.",
        ),
    ],
)
def test_only_a_silence_is_called_no_answer(logged, later, sentence):
    end = OperationEnded(60, 50, "read", "tea", None, 1, "timeout", 0, 0, logged)
    ending = MadeUpRun("AT 20 FAIL 5", [timeout(50)[0], end], later, node=OnRing).report().ending
    assert ending.harms[0].text == f"“read tea” through peer 1 {sentence}"


@pytest.mark.parametrize(("is_late_in_control", "doubts"), [(True, 0), (False, 1)])
def test_a_late_answer_that_the_unchanged_test_has_too_is_no_doubt(is_late_in_control, doubts):
    late = [*timeout(150), OperationAnsweredLate(161, 150, "failure", "")]
    control = [late] if is_late_in_control else []
    run = MadeUpRun(added("AT 20 DROP 0.1 UNTIL 25"), late, control=control, **ASSIGNMENT)
    assert len(run.report().ending.doubts) == doubts


def error_in(file, tick, peer=2):
    error = NodeFailed(tick, peer, file, 1, "handler", "", "fails")
    return [error, *status(tick, "code")]


@pytest.mark.parametrize(
    ("parts", "options", "is_bug"),
    [
        ([*THREE_DOWN, error_in("MP2Node.cpp", 80)], ASSIGNMENT, False),
        ([*THREE_DOWN[:2], error_in("MP2Node.cpp", 80)], ASSIGNMENT, True),
        ([*THREE_DOWN, error_in("MP2Node.cpp", 39)], ASSIGNMENT, True),
        ([*THREE_DOWN, error_in("MP1Node.cpp", 80)], ASSIGNMENT, True),
        ([*THREE_DOWN, error_in("store.py", 80)], {"node": OnRing}, True),
    ],
)
def test_a_students_store_may_crash_only_in_a_ring_of_under_three(parts, options, is_bug):
    [harm] = MadeUpRun(*parts, audits={0: intact()}, **options).report().ending.harms
    assert (harm.kind, harm.is_bug) == ("code", is_bug)
    assert harm.limit.startswith("fewer than three peers were running") != is_bug


def test_a_run_that_lacks_evidence_in_a_small_ring_names_that_limit_first():
    unanswered = timeout(100, "create", "green", via=2, replicas=(2, 3))
    unchecked = status(1, "consistency", "open", kind="too-hard")
    ending = MadeUpRun(*THREE_DOWN, unanswered, unchecked, **ASSIGNMENT).report().ending
    assert "beyond the limits: fewer than three peers were running" in ending.doubts[0].text


@pytest.mark.slow
@needs_cpp
@pytest.mark.usefixtures("compiler")
@pytest.mark.parametrize(
    ("peers", "faults"),
    [
        (2, ""),
        (3, "AT 120 FAIL 2"),
        (4, "AT 120 LEAVE 2\nAT 170 LEAVE 3"),
        (6, "AT 120 PARTITION 1-4 | 5,6 UNTIL 220\nAT 200 READ a VIA 5"),
    ],
)
def test_cpp_is_not_accused_in_a_ring_of_under_three(tmp_path, peers, faults):
    text = f"MAX_NNB: {peers}\nTICKS: 400\nAT 100 CREATE a one\nAT 300 READ a\n{faults}"
    indexing = edited(
        tmp_path / "index", old="  pending[++", new="  findNodes(key).at(0);\npending[++"
    )
    for node in SOLUTION, indexing:
        verdict = verdict_on(text, node=node)
        assert not any(harm.is_bug for harm in verdict.tolerance.ending.harms)
        assert "beyond the limits: " in verdict.summary
    assert (verdict.cause, verdict.tolerance.limit) == ("code", "small-ring")


@pytest.mark.slow
@needs_cpp
@pytest.mark.usefixtures("compiler")
@pytest.mark.parametrize(
    ("test", "line"), [("read", "AT 120 PAUSE 9 UNTIL 125"), ("delete", "AT 120 CREATE tea green")]
)
def test_an_unrelated_line_does_not_make_a_late_answer_of_the_test_count(tmp_path, test, line):
    folder = edited(tmp_path / "late", old="TIMEOUT = 10", new="TIMEOUT = 11")
    edited(folder, old="if (!pending.count(id))", new="if (!ok || !pending.count(id))")
    assert verdict_on(test, line, node=folder).outcome == "passed"


@pytest.mark.slow
@needs_cpp
@pytest.mark.usefixtures("compiler")
def test_cpp_that_keeps_only_its_primary_copies_in_ht_lacks_no_copy(tmp_path):
    folder = edited(
        tmp_path / "tables", "MP2Node.h", "*ht = new", "*own = new HashTable, *ht = new"
    )
    is_primary = (
        "ht->hashTable.count(key) || findNodes(key)[0].nodeAddress.id() == member->addr.id()"
    )
    edited(folder, old="&table = ht->", new=f"&table = ({is_primary} ? ht : own)->")
    assert report_on("create", node=folder).ending.harms == ()
