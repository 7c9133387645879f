"""What the assignment and the course's framework do not ask of C++, on made-up events."""

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import (
    ASSIGNMENT,
    CPP,
    MadeUpRun,
    OnRing,
    added,
    evidence_of,
    intact,
    lost,
    operation,
    removed,
    status,
    stored,
    timeout,
    written,
)

from ringscope.checking.audit.assignment import (
    exempt_outdated_answer,
    find_required_replicas,
    find_small_ring,
)
from ringscope.checking.audit.unanswered import Limit
from ringscope.checking.audit.unsupported import describe_unsupported
from ringscope.checking.audit.violation import Violation
from ringscope.events import NodeFailed, OperationAnsweredLate, OperationEnded

CREATED = operation(100, "create", "green")
NO_PROGRESS = [timeout(140), status(150, "progress", transaction=140, key="tea")]


@pytest.mark.parametrize(
    ("parts", "fact"),
    [
        ([CREATED, operation(110, "update", "red"), operation(120, "read")], None),
        ([CREATED, operation(110, "delete"), operation(120, "create", "red")], None),
        ([CREATED, operation(120, "create", "red")], "may already exist"),
        ([CREATED, timeout(110, "delete"), operation(130, "create", "red")], "may already exist"),
        ([CREATED, operation(120, "create", "a:b")], "colons"),
        ([operation(149, "update", "")], "empty value"),
        ([operation(150, "update", "")], None),
        ([added("AT 5 READ tea")], "does not start the store"),
        ([added("AT 5 FAIL 2"), added("AT 100 READ tea")], None),
    ],
)
def test_an_operation_that_the_framework_cannot_handle_is_named_with_its_limit(parts, fact):
    text = describe_unsupported(MadeUpRun(*parts, node=CPP).record, 150)
    assert text is None if fact is None else fact in text


def test_after_an_unsupported_operation_no_harm_of_cpp_is_evidence():
    parts = added("AT 5 READ tea"), status(150, "code")
    run = MadeUpRun(*parts, node=CPP)
    assert (describe_unsupported(run.record, 5), run.report(199).ending) == (None, None)
    ending = run.report().ending
    assert (ending.harms, [doubt.kind for doubt in ending.doubts]) == ((), ["unsupported"])
    assert MadeUpRun(*parts, node=OnRing).report().result == "broken"


# --- late answers ---------------------------------------------------------------------------------

LATE_END = OperationEnded(155, 140, "read", "tea", None, 1, "failure", 0, 0)


def with_late_answer(*parts, late=LATE_END, **options):
    run = MadeUpRun(*parts, **options)
    run.checked.find_late_answer = lambda transaction, tick: late
    return run


@pytest.mark.parametrize(
    ("node", "late", "logged", "is_bug"),
    [
        (CPP, LATE_END, "", False),
        (CPP, None, "", True),
        (CPP, LATE_END, "fail", True),
        (OnRing, LATE_END, "", True),
    ],
)
def test_cpp_that_only_misses_our_timeout_has_no_bug(node, late, logged, is_bug):
    start, end = timeout(140)
    parts = [start, replace(end, logged=logged)], NO_PROGRESS[1]
    ending = with_late_answer(*parts, late=late, node=node).report().ending
    assert any(harm.is_bug for harm in ending.harms) == is_bug
    assert [doubt.kind for doubt in ending.doubts] == ([] if is_bug else ["timeout"])


@pytest.mark.parametrize(
    ("is_course_test", "outcome", "tick", "is_harm"),
    [
        (True, "failure", 156, False),
        (True, "failure", 155, True),
        (True, "timeout", 156, True),
        (False, "failure", 156, True),
    ],
)
def test_a_late_answer_in_an_unchanged_test_is_left_to_the_courses_rules(
    is_course_test, outcome, tick, is_harm
):
    late = [OperationAnsweredLate(155, 140, outcome, "")]
    run = with_late_answer(*NO_PROGRESS, late, node=CPP, is_course_test=is_course_test)
    assert len(run.period(tick=tick).findings) == (2 if is_harm else 0)


# --- wrong answers --------------------------------------------------------------------------------

WRONG = Violation("consistency", 152, "", kind="wrong-answer", key="tea", transaction=150)
DURING_READ = "AT 145 DROP 0.5 UNTIL 155"


@pytest.mark.parametrize(
    ("parts", "violation", "node", "exemption"),
    [
        ([], WRONG, CPP, ""),
        ([DURING_READ], WRONG, CPP, "replicas-disagree"),
        ([DURING_READ], WRONG, OnRing, ""),
        ([DURING_READ], replace(WRONG, kind="lost-write"), CPP, ""),
        ([DURING_READ], replace(WRONG, excuse="Split.", excuse_name="split"), CPP, "split"),
        (["AT 98 DROP 0.5 UNTIL 105"], WRONG, CPP, ""),
        (["AT 120 FAIL 1", "AT 130 RESTART 1"], WRONG, CPP, "left-or-returned"),
        (["AT 120 LEAVE 2"], WRONG, CPP, ""),
    ],
)
def test_cpp_may_give_an_outdated_answer_during_a_fault_or_after_a_restart(
    parts, violation, node, exemption
):
    run = evidence_of(CREATED, operation(150, "read", "green"), *parts, node=node)
    found = exempt_outdated_answer(violation, run)
    assert (found.property, found.excuse_name) == ("consistency", exemption)


@pytest.mark.parametrize(("options", "is_named"), [(ASSIGNMENT, True), ({"node": OnRing}, False)])
def test_a_limit_says_if_it_is_outside_the_assignment(options, is_named):
    wrong = status(152, "consistency", kind="wrong-answer", key="tea", transaction=150)
    parts = "AT 98 DROP 0.5 UNTIL 105", CREATED, operation(150, "read", outcome="failure"), wrong
    [finding] = MadeUpRun(*parts, **options).period().findings
    assert (finding.limit.name, "assignment" in finding.limit.clause) == ("missed-write", is_named)


@pytest.mark.parametrize(
    ("node", "accepted", "is_hidden"), [(CPP, 2, True), (CPP, 1, False), (OnRing, 2, False)]
)
def test_cpp_that_confirms_more_copies_than_it_shows_has_other_tables(node, accepted, is_hidden):
    start, end = CREATED
    parts = [start, replace(end, accepted=accepted)], stored(101, "green", [2])
    copies = MadeUpRun(*parts, node=node).record.copies_before(200)
    assert (copies.is_hidden, copies.incomplete) == (is_hidden, int(not is_hidden))


@pytest.mark.parametrize(
    ("parts", "tick", "expected"),
    [
        ([written(10)], 200, ("holds", None, True)),
        ([written(10, peers=[2])], 12 + 73, ("open", None, True)),
        ([written(10, peers=[2])], 12 + 74, ("violated", 12 + 73, False)),
        ([written(10, peers=[2]), "AT 40 PAUSE 1 UNTIL 50"], 200, ("violated", 50 + 73, False)),
    ],
)
def test_the_time_for_missing_copies_begins_after_their_loss_and_the_last_fault(
    parts, tick, expected
):
    found = find_required_replicas(MadeUpRun(*parts, **ASSIGNMENT).record, tick)
    assert (found.standing, found.violated_at, found.kept) == expected


# --- small rings ----------------------------------------------------------------------------------

THREE_DOWN = ["AT 40 FAIL 3", "AT 40 FAIL 4", "AT 40 FAIL 5"]
ERROR = NodeFailed(100, 1, "MP2Node.cpp", 4, "read", "", "Error")
TWO_REPLICAS = operation(100, "read", replicas=(1, 2))[0]
ADDED_CUT = added("AT 30 CUT BETWEEN 1 AND OTHERS")


def dropped_by_1(*peers):
    return [*(removed(60, peer, by=[1]) for peer in peers), [ERROR]]


@pytest.mark.parametrize(
    ("parts", "subject", "is_small"),
    [
        (THREE_DOWN, None, True),
        ([*THREE_DOWN[:2], "AT 100 FAIL 5"], None, True),
        ([*THREE_DOWN[:2], "AT 101 FAIL 5"], None, False),
        ([*THREE_DOWN, "AT 50 RESTART 5", operation(49, "read")], None, True),
        ([*THREE_DOWN, "AT 50 RESTART 5", operation(50, "read")], None, False),
        ([ADDED_CUT], TWO_REPLICAS, True),
        ([ADDED_CUT], operation(100, "read")[0], False),
        (["AT 30 FAIL 5"], TWO_REPLICAS, False),  # The test's own crash leaves enough peers.
        ([], TWO_REPLICAS, False),
        ([ADDED_CUT, *dropped_by_1(3, 4, 5)], ERROR, True),
        ([ADDED_CUT, *dropped_by_1(4, 5)], ERROR, False),
    ],
)
def test_a_ring_is_too_small_if_the_group_was_or_an_added_fault_has_shrunk_one_list(
    parts, subject, is_small
):
    limit = find_small_ring(MadeUpRun(*parts, **ASSIGNMENT).record, 100, subject)
    assert (limit and limit.name) == ("small-ring" if is_small else None)


@pytest.mark.parametrize(
    ("parts", "audit", "results"),
    [
        ([*THREE_DOWN, status(150, "progress")], intact(), ["beyond_limits"]),
        ([*THREE_DOWN, status(150, "invariant")], intact(), ["broken"]),
        ([*THREE_DOWN, [replace(ERROR, limit="time")], status(100, "code")], intact(), ["broken"]),
        (
            [ADDED_CUT, timeout(140, replicas=(1, 2)), NO_PROGRESS[1]],
            intact(),
            ["beyond_limits"] * 2,
        ),
        (THREE_DOWN, lost("tea", limit=None), ["beyond_limits"]),
        (THREE_DOWN, lost("tea", limit=None, is_invented=True), ["broken"]),
        (THREE_DOWN, intact(error=ERROR), ["broken"]),
        ([], intact(error=ERROR, error_limit=Limit("small-ring", "")), ["beyond_limits"]),
    ],
)
def test_a_small_ring_explains_only_harm_that_needs_three_replicas(parts, audit, results):
    findings = MadeUpRun(*parts, audits={0: audit}, **ASSIGNMENT).period().findings
    assert [finding.result for finding in findings] == results
