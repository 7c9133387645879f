"""Which violations of a made-up run count, at each of its ticks and in a search."""

import pytest
from tests.checking.audit.made_up import (
    ASSIGNMENT,
    MadeUpRun,
    OnRing,
    PromisesConsistency,
    WithOwnLists,
    added,
    evidence_of,
    intact,
    lost,
    operation,
    removed,
    status,
    timeout,
    written,
)

from ringscope.checking.audit.blame import find_late_lists, sort_violations
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import STORE_EXEMPTIONS
from ringscope.checking.audit.finding import describe_harm
from ringscope.checking.audit.run_blame import RunBlame
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import PropertyChange, PropertySummary
from ringscope.events import MembersRemoved, NodeFailed

ALL_DOWN = ["AT 40 FAIL 2", "AT 40 FAIL 3", "AT 40 FAIL 4"]
DIRTY = operation(20, "create", "green", "failure") + operation(60, "read", "green")
STUDENT = {"node": WithOwnLists, "is_course_test": True}
ERROR = NodeFailed(150, 5, "node.py", 4, "tick", "", "Error")


def wrong_answer(tick, value=None):
    details = {"kind": "wrong-answer", "key": "tea", "transaction": tick - 2}
    read = operation(tick - 2, "read", value, "success" if value else "failure")
    return read + status(tick, "consistency", **details)


def outline(violations):
    return [(found.property, found.tick, found.excuse_name) for found in violations]


def violations_at(run, tick):
    return outline(run.period(tick=tick).violations)


# --- in a search ----------------------------------------------------------------------------------


def sorted_out(*parts):
    run = MadeUpRun(*parts)
    evidence = Evidence(run.record.scenario, run.events)
    found = sort_violations(evidence, run.checked.properties_at(200), STORE_EXEMPTIONS)
    return tuple(map(outline, found))


@pytest.mark.parametrize(
    ("parts", "counted", "exempt"),
    [
        ([written(10), wrong_answer(60)], [60], []),
        ([written(10), *ALL_DOWN, wrong_answer(60)], [], [60]),
        ([written(10), wrong_answer(60), operation(80, "read", "junk")], [60], []),
        ([written(10), *ALL_DOWN, wrong_answer(60), operation(80, "read", "junk")], [82], []),
        ([DIRTY], [62], []),
        ([DIRTY[:2], operation(60, "delete", "green")], [], []),
        ([DIRTY[:2], operation(30, "update", "green"), DIRTY[2:]], [], []),
        (
            [operation(15, "read", "green", "failure"), operation(18, "update", "green"), DIRTY],
            [],
            [],
        ),
    ],
)
def test_a_search_counts_wrong_answers_without_an_exemption_and_reads_of_failed_writes(
    parts, counted, exempt
):
    ticks = [[tick for _, tick, _ in found] for found in sorted_out(*parts)]
    assert ticks == [counted, exempt]


def test_only_the_member_lists_have_deadlines_that_count_after_their_recovery():
    changes = [PropertyChange(90, name, "violated", "") for name in ("replicas", "agreement")]
    assert find_late_lists(evidence_of(), changes, STORE_EXEMPTIONS).property == "agreement"


# --- in one run -----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("node", "tick", "count"),
    [(None, 199, 0), (None, 200, 1), (PromisesConsistency, 200, 1), (OnRing, 200, 0)],
)
def test_a_read_of_a_failed_write_counts_at_the_end_unless_the_design_allows_it(node, tick, count):
    assert violations_at(MadeUpRun(DIRTY, node=node), tick) == [("consistency", 62, "")] * count


def test_an_error_of_the_workload_is_no_violation_of_the_peers():
    assert violations_at(MadeUpRun(status(50, "progress", kind="workload-error")), 200) == []


@pytest.mark.parametrize(("paused", "exemption"), [(89, "active-fault"), (90, "")])
def test_a_deadline_is_exempt_only_by_what_had_happened_until_then(paused, exemption):
    faults = "AT 40 FAIL 5", f"AT {paused} SKEW 4 BY 9"
    run = MadeUpRun(*faults, holding=None)
    summary = PropertySummary("completeness", "violated", "", 89, False)
    missed = run.checked.blame.find_missed_deadline(summary)
    assert (missed and missed.tick) == (None if exemption else 89)


def test_a_violation_that_has_stayed_exempt_is_no_bug_after_the_property_holds_again():
    run = MadeUpRun("AT 40 FAIL 5", removed(120, 5), holding=None)
    exempt = Violation("completeness", 89, "", "Exempt.", "active-fault")
    assert run.period().exempt_names == set()
    run.checked.blame._first_violations["completeness"] = exempt
    assert (run.period().exempt_names, run.period().violations) == ({"completeness"}, [])


def test_only_a_deadline_that_was_missed_without_a_group_waits_for_a_new_group():
    outage = [f"AT 40 FAIL {peer}" for peer in range(1, 6)]
    run = MadeUpRun(*outage, status(90, "completeness"))
    run.checked.blame._first_violations["completeness"] = Violation(
        "completeness", 90, "", "Exempt.", "active-fault"
    )
    assert violations_at(run, 100) == [("completeness", 90, "no-member")]


def test_a_later_removal_is_examined_although_the_earlier_ones_were_exempt():
    first = status(30, "accuracy", kind="removed-alive", peers=(1, 5))
    parts = "AT 10 PAUSE 5 UNTIL 40", removed(30, 5, by=[1]), first, removed(150, 3, by=[2])
    run = MadeUpRun(*parts, "AT 100 FAIL 4", removed(120, 4), node=WithOwnLists)
    counts = [len(violations_at(run, tick)) for tick in (100, 150, 151, 150, 200)]
    assert counts == [1, 1, 2, 1, 2]


def test_the_correct_removal_of_a_crashed_peer_does_not_hide_a_wrong_one_in_the_same_event():
    first = status(30, "accuracy", kind="removed-alive", peers=(1, 5))
    both = [MembersRemoved(150, [2, 2], [4, 3])]
    parts = "AT 10 PAUSE 5 UNTIL 40", removed(30, 5, by=[1]), first, "AT 130 FAIL 4", both
    assert violations_at(MadeUpRun(*parts, node=WithOwnLists), 200)[-1] == ("accuracy", 150, "")


@pytest.mark.parametrize(
    ("same_until", "is_final", "is_adopted"),
    [(61, False, True), (60, False, False), (61, True, False)],
)
def test_a_control_adopts_the_exemption_of_an_answer_in_the_past_that_it_shares(
    same_until, is_final, is_adopted
):
    tick = 200 if is_final else 100
    original = MadeUpRun(written(10), *ALL_DOWN, wrong_answer(60))
    violations_at(original, tick)
    # This control has no crashes, so an exemption can only have come from the original.
    control = MadeUpRun(written(10), wrong_answer(60))
    control.checked.blame.adopt(original.checked.blame, same_until)
    assert violations_at(control, tick) == [
        ("consistency", 60, "lost-replicas" if is_adopted else "")
    ]


@pytest.mark.parametrize(("same_until", "is_adopted"), [(90, True), (89, False)])
def test_a_control_adopts_a_missed_deadline_in_the_past_that_it_shares(same_until, is_adopted):
    summary = PropertySummary("completeness", "violated", "", 89, False)
    original = MadeUpRun("AT 40 FAIL 5").checked.blame
    missed = original.find_missed_deadline(summary)
    control = RunBlame(MadeUpRun().record)
    control.adopt(original, same_until)
    assert missed.tick == 89
    assert control.find_missed_deadline(summary) == (missed if is_adopted else None)


# --- a simpler run has the same bug ---------------------------------------------------------------

BUG = lost("tea", limit=None)
STOP = NodeFailed(150, 1, "node.py", 4, "tick", "", "Error", limit="time")


@pytest.mark.parametrize(
    ("parts", "node", "damage", "in_control", "result"),
    [
        ([added("AT 40 FAIL 5")], OnRing, lost("tea"), BUG, "broken"),
        ([added("AT 40 FAIL 5")], OnRing, lost("tea", "jam"), BUG, "beyond_limits"),
        ([added("AT 40 FAIL 5")], OnRing, lost("tea"), lost("tea"), "beyond_limits"),
        ([added("AT 40 FAIL 5")], OnRing, lost("tea"), intact(error=ERROR), "beyond_limits"),
        ([added("AT 40 FAIL 5")], None, lost("tea"), BUG, "beyond_limits"),
        ([added("AT 40 FAIL 5"), [STOP]], OnRing, lost("tea"), BUG, "beyond_limits"),
        ([], OnRing, lost("tea"), BUG, "beyond_limits"),
    ],
)
def test_a_limit_does_not_excuse_as_much_damage_as_a_bug_does_without_the_faults(
    parts, node, damage, in_control, result
):
    run = MadeUpRun(*parts, node=node, audits={0: damage}, control_audits={0: in_control})
    [finding] = run.period().findings
    assert (finding.result, finding.limit is None) == (result, result == "broken")


# --- restarts, which the assignment does not have -------------------------------------------------


@pytest.mark.parametrize(
    ("violation", "restarted", "text"),
    [
        (status(150, "agreement"), 5, describe_harm("agreement", None)),
        (status(150, "agreement"), 2, describe_harm("agreement", None)),
        ([ERROR, *status(150, "code")], 5, "Text."),
        ([ERROR, *status(150, "code")], 4, None),
        (status(150, "invariant"), 5, None),
    ],
)
def test_a_restart_explains_a_students_lists_and_crashes_that_concern_that_peer(
    violation, restarted, text
):
    faults = f"AT 40 FAIL {restarted}", f"AT 50 RESTART {restarted}"
    [finding] = MadeUpRun(*faults, violation, **STUDENT).period().findings
    assert (finding.result, finding.text) == (
        ("beyond_limits", text) if text else ("broken", "Text.")
    )


@pytest.mark.parametrize(("holders", "is_harm"), [([], False), ([2], True)])
def test_a_student_lacks_copies_only_if_the_peers_show_some(holders, is_harm):
    parts = written(10, peers=holders), status(150, "replicas", kind="misplaced")
    assert bool(MadeUpRun(*parts, **ASSIGNMENT).period().findings) == is_harm


def test_timeouts_are_planned_only_if_the_tests_faults_explain_all_of_them():
    parts = timeout(20), "AT 40 FAIL 2", "AT 40 FAIL 3", timeout(50)
    run = MadeUpRun(*parts, is_course_test=True)
    assert [run.period(since).findings[0].is_planned for since in (10, 35)] == [False, True]


def test_a_small_ring_explains_only_the_operation_that_the_violation_names():
    earlier = timeout(100, replicas=(1, 2)), timeout(120), timeout(140, replicas=(1, 2))
    parts = added("AT 30 CUT BETWEEN 3 AND 5"), *earlier, status(130, "progress", transaction=120)
    assert MadeUpRun(*parts, **ASSIGNMENT).period().findings[0].result == "broken"


def test_keys_that_went_down_with_their_peers_are_counted():
    parts = written(10), written(15, key="jam", peers=[1, 5]), *ALL_DOWN
    run = MadeUpRun(*parts, node=OnRing, audits={0: intact(0)})
    [finding] = run.period().findings
    assert (finding.key, finding.text[:11]) == ("tea", "1 of 2 keys")
