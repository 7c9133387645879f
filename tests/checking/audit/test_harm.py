"""What counts as harm, and who is blamed for it. The rules are those of fault-tolerance.md."""

import pytest
from tests.checking.audit.made_up import (
    ASSIGNMENT,
    MadeUpRun,
    OnRing,
    PromisesConsistency,
    WithOwnLists,
    added,
    intact,
    listed,
    lost,
    operation,
    removed,
    status,
    stored,
    timeout,
    written,
)

from ringscope.checking.audit import record
from ringscope.checking.audit.attribution import attribute
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.key_audit import Audit
from ringscope.checking.audit.report import KeyCounts
from ringscope.checking.audit.unanswered import Limit
from ringscope.checking.audit.violation import Violation
from ringscope.events import CopyDropped, NodeFailed

TWO_DOWN = ["AT 40 FAIL 2", "AT 40 FAIL 3"]
ALL_DOWN = [*TWO_DOWN, "AT 40 FAIL 4"]
ERROR = NodeFailed(250, 1, "node.py", 4, "read", "", "KeyError")
NOT_READ = {0: Audit(0, KeyCounts(unchecked=1))}


def outline(period):
    return [(found.result, found.limit and found.limit.name) for found in period.findings]


def wrong_answer(tick):
    """Return a read that is refused in `tick`, and the violation that it causes."""
    violation = status(tick, "consistency", kind="wrong-answer", key="tea", transaction=tick - 2)
    return operation(tick - 2, "read", outcome="failure") + violation


def false_removal(tick, observer, member):
    violation = status(tick, "accuracy", kind="removed-alive", peers=(observer, member))
    return removed(tick, member, by=[observer]) + violation


def test_findings_are_ordered_from_bugs_over_limits_to_the_unexplained():
    run = MadeUpRun(timeout(20), status(150, "invariant"), audits={0: lost("tea")})
    expected = [("broken", None), ("beyond_limits", "lost-replicas"), ("unchecked", None)]
    assert outline(run.period()) == expected


@pytest.mark.parametrize(("since", "count"), [(None, 1), (60, 1), (61, 0)])
def test_an_exempt_answer_is_harm_only_in_the_period_in_which_it_was_given(since, count):
    period = MadeUpRun(written(10), *ALL_DOWN, wrong_answer(60)).period(since)
    assert outline(period) == [("beyond_limits", "lost-replicas")] * count
    assert period.exempt_names == {"consistency"}


def test_a_bug_counts_in_every_later_period():
    period = MadeUpRun(written(10), wrong_answer(60)).period(since=100)
    [bug] = period.findings
    assert (bug.result, bug.guarantee, bug.tick, bug.key) == ("broken", "consistency", 60, "tea")
    assert (bug.transaction, period.exempt_names) == (58, set())


@pytest.mark.parametrize(
    ("since", "exemption", "count"),
    [(50, "split", 1), (61, "split", 0), (None, "split", 0), (50, "", 0)],
)
def test_an_episode_gets_its_exempt_answers_from_the_audit(since, exemption, count):
    answer = Violation("consistency", 60, "", exemption, exemption)
    run = MadeUpRun(audits={0: intact(wrong_answers=[answer])})
    assert outline(run.period(since)) == [("beyond_limits", "split")] * count


def test_an_exempt_removal_is_no_harm():
    period = MadeUpRun("AT 40 PAUSE 5 UNTIL 70", false_removal(60, 1, 5)).period()
    assert (period.findings, period.exempt_names) == ([], {"accuracy"})


def test_a_property_with_an_exempt_violation_and_a_bug_is_not_exempt():
    run = MadeUpRun("AT 10 PAUSE 5 UNTIL 40", false_removal(30, 1, 5), removed(150, 3, by=[2]))
    assert [(bug.result, bug.tick) for bug in run.period().findings] == [("broken", 150)]
    assert run.period().exempt_names == set()
    assert run.period(tick=150).exempt_names == {"accuracy"}


def test_wrong_lists_are_no_harm_while_a_fault_prevents_their_repair():
    wrong = status(100, "completeness", kind="unlisted", peers=(1, 5))
    period = MadeUpRun("AT 40 PAUSE 5", wrong).period()
    assert (period.findings, period.exempt_names) == ([], {"completeness"})


def test_an_error_in_the_reads_of_the_audit_is_a_bug_of_the_code():
    [bug] = MadeUpRun(audits={0: intact(error=ERROR)}).period(tick=100).findings
    assert (bug.result, bug.guarantee, bug.tick) == ("broken", "code", 99)


def test_damage_has_the_number_of_keys_and_the_last_tick_before_the_audit():
    [damage] = MadeUpRun(audits={0: lost("jam", "tea")}).period(tick=100).findings
    assert (damage.cases, damage.key, damage.tick) == (2, "jam", 99)


@pytest.mark.parametrize(
    ("is_invented", "expected"), [(False, ("beyond_limits", "outside")), (True, ("broken", None))]
)
def test_a_broken_assumption_explains_any_damage_but_an_invented_value(is_invented, expected):
    audit = lost("tea", limit=None, is_invented=is_invented)
    run = MadeUpRun(status(40, "assumptions", "open", kind="outside"), audits={0: audit})
    assert outline(run.period()) == [expected]


def test_a_guarantee_that_fails_outside_the_assumptions_is_beyond_the_limits():
    outside = [status(40, name, "open", kind="outside") for name in ("assumptions", "invariant")]
    [found] = MadeUpRun(*outside).period().findings
    assert (found.result, found.limit.name) == ("beyond_limits", "outside")
    assert found.guarantee == "invariant"


def test_a_violation_in_a_run_with_too_many_events_is_unchecked(monkeypatch):
    monkeypatch.setattr(record, "MAX_EVENTS", 10)
    run = MadeUpRun(written(10), wrong_answer(60), status(60, "replicas", "open"))
    assert [(found.result, found.guarantee) for found in run.period().findings] == [
        ("unchecked", "consistency")
    ]


@pytest.mark.parametrize(
    ("holders", "audits", "count"), [((2, 3), NOT_READ, 1), ((2,), NOT_READ, 0), ((2, 3), {}, 0)]
)
def test_a_write_on_a_quorum_of_crashed_peers_is_harm_unless_an_audit_reads_it(
    holders, audits, count
):
    missing = status(40, "durability", "open", kind="missing-write", key="tea", peers=holders)
    run = MadeUpRun(written(10, peers=holders), *TWO_DOWN, missing, audits=audits)
    assert outline(run.period()) == [("beyond_limits", "lost-replicas")] * count


@pytest.mark.parametrize(
    ("loss", "count"),
    [(ALL_DOWN, 1), (TWO_DOWN, 0), ([[CopyDropped(40, peer, "tea") for peer in (2, 3, 4)]], 0)],
)
def test_a_node_loses_a_key_to_a_limit_only_if_its_last_holder_crashes(loss, count):
    run = MadeUpRun(written(10), *loss, node=OnRing, audits=NOT_READ)
    assert outline(run.period()) == [("beyond_limits", "lost-holders")] * count


@pytest.mark.parametrize(
    ("since", "tick", "cases"), [(60, 81, [2]), (61, 81, [1]), (60, 80, [1]), (61, 80, [])]
)
def test_a_timeout_belongs_to_the_period_in_which_it_ends(since, tick, cases):
    period = MadeUpRun(*TWO_DOWN, timeout(50), timeout(70)).period(since, tick)
    assert [found.cases for found in period.findings] == cases


def test_the_example_of_a_timeout_is_one_that_the_users_fault_explains():
    parts = timeout(20), *TWO_DOWN, timeout(50), timeout(70, via=5), added("AT 75 FAIL 5")
    run = MadeUpRun(*parts, node=OnRing)
    examples = [run.period(tick=tick).findings[0] for tick in (40, 70, 90)]
    assert [(found.transaction, found.tick, found.result) for found in examples] == [
        (20, 30, "unchecked"),
        (50, 60, "beyond_limits"),
        (70, 80, "beyond_limits"),
    ]


def test_the_planned_timeout_of_the_course_is_no_harm_but_that_of_an_added_read_is():
    parts = *TWO_DOWN, timeout(50), added("AT 70 READ tea"), timeout(70)
    run = MadeUpRun(*parts, is_course_test=True)
    assert [found.transaction for found in run.period().findings] == [70]
    in_episode = {found.transaction: found.is_planned for found in run.period(30).findings}
    assert in_episode == {50: True, 70: False}


@pytest.mark.parametrize(("crash", "count"), [("AT 55 FAIL 1", 0), (added("AT 55 FAIL 1"), 1)])
def test_a_coordinator_that_the_course_crashes_is_no_harm_in_an_episode(crash, count):
    assert len(MadeUpRun(crash, timeout(50), is_course_test=True).period(30).findings) == count


# --- the course's assignment ----------------------------------------------------------------------

STUDENT = {"node": WithOwnLists, "is_course_test": True}
NO_PROGRESS = status(150, "progress")


@pytest.mark.parametrize(
    ("parts", "result"),
    [
        (["AT 40 FAIL 1", NO_PROGRESS], "broken"),
        (["AT 40 FAIL 1", "AT 150 RESTART 1", NO_PROGRESS], "beyond_limits"),
        (["AT 40 FAIL 1", "AT 151 RESTART 1", NO_PROGRESS], "broken"),
        (["AT 40 FAIL 1", "AT 39 JOIN 6", NO_PROGRESS], "beyond_limits"),
        (["AT 40 FAIL 1", "AT 38 JOIN 6", NO_PROGRESS], "broken"),
        (["AT 40 FAIL 2", "AT 50 JOIN 6", NO_PROGRESS], "broken"),
        (["AT 40 FAIL 1", "AT 50 RESTART 1", status(150, "code")], "broken"),
    ],
)
def test_a_student_need_not_recover_without_the_introducer(parts, result):
    limit = "no-introducer" if result == "beyond_limits" else None
    assert outline(MadeUpRun(*parts, **STUDENT).period()) == [(result, limit)]


@pytest.mark.parametrize("options", [ASSIGNMENT, {"node": WithOwnLists}])
def test_other_code_must_recover_after_a_restart_of_the_introducer(options):
    run = MadeUpRun("AT 40 FAIL 1", "AT 50 RESTART 1", NO_PROGRESS, **options)
    assert outline(run.period()) == [("broken", None)]


@pytest.mark.parametrize(
    ("member", "options", "result"),
    [(5, STUDENT, "beyond_limits"), (4, STUDENT, "broken"), (5, {"node": WithOwnLists}, "broken")],
)
def test_a_student_may_remove_a_peer_that_has_restarted(member, options, result):
    run = MadeUpRun("AT 40 FAIL 5", "AT 50 RESTART 5", false_removal(150, 2, member), **options)
    limit = "left-or-returned" if result == "beyond_limits" else None
    assert outline(run.period()) == [(result, limit)]


def test_a_students_peer_that_has_restarted_may_remove_another_peer():
    run = MadeUpRun("AT 40 FAIL 5", "AT 50 RESTART 5", false_removal(150, 5, 2), **STUDENT)
    assert outline(run.period()) == [("beyond_limits", "left-or-returned")]


@pytest.mark.parametrize(
    ("exemption", "removal_at", "result"),
    [
        ("removed-for-good", 99, "beyond_limits"),
        ("left-or-returned", 99, "beyond_limits"),
        ("removed-for-good", 100, "broken"),
        ("active-fault", 99, "broken"),
    ],
)
def test_a_removal_is_beyond_limits_after_a_fault_has_divided_the_group(
    exemption, removal_at, result
):
    period = MadeUpRun().period()
    period.violations = [
        Violation("accuracy", removal_at, "", "Exempt.", "silence"),
        Violation("completeness", 150, "", "Exempt.", exemption),
        Violation("accuracy", 100, ""),
    ]
    assert [found.result for found in period.findings if found.kind == "accuracy"] == [result]


#: The replicas of "tea" are 3, 4 and 5 once peer 2 is down.
ONE_DOWN = [written(10), "AT 40 FAIL 2", removed(60, 2)]


@pytest.mark.parametrize(
    ("repair", "tick", "options", "findings"),
    [
        ([], 40 + 73, ASSIGNMENT, []),
        ([], 40 + 74, ASSIGNMENT, [("broken", "replicas", "tea")]),
        ([], 200, {"node": OnRing}, []),
        (stored(70, "green", [1, 5], cause="stabilisation"), 200, ASSIGNMENT, []),
    ],
)
def test_the_assignment_requires_new_copies_within_the_recovery_time(
    repair, tick, options, findings
):
    period = MadeUpRun(*ONE_DOWN, repair, **options).period(tick=tick)
    assert [(found.result, found.guarantee, found.key) for found in period.findings] == findings


@pytest.mark.parametrize(
    ("crashes", "expected"),
    [
        (TWO_DOWN, ("broken", None)),
        (["AT 40 FAIL 2", added("AT 40 FAIL 5")], ("broken", None)),
        (["AT 40 FAIL 2", added("AT 40 FAIL 3")], ("beyond_limits", "lost-newest")),
        ([*TWO_DOWN, added("AT 61 FAIL 4")], ("broken", None)),
        (ALL_DOWN, ("beyond_limits", "lost-holders")),
    ],
)
def test_a_store_must_survive_the_crashes_of_the_course_whatever_it_tolerates(crashes, expected):
    run = MadeUpRun(written(10), *crashes, wrong_answer(60), **ASSIGNMENT)
    assert outline(run.period(tick=70)) == [expected]


@pytest.mark.parametrize(
    ("options", "value", "expected"),
    [
        (ASSIGNMENT, "green", ("beyond_limits", "missed-write")),
        (ASSIGNMENT, "junk", ("broken", None)),
        ({"node": OnRing}, "green", ("beyond_limits", "missed-write")),
        ({"node": PromisesConsistency}, "green", ("broken", None)),
    ],
)
def test_the_assignment_allows_an_outdated_answer_after_a_missed_write(options, value, expected):
    missed = "AT 20 DROP 0.5 UNTIL 30", written(25, "black", [2], kind="update")
    wrong = status(62, "consistency", kind="wrong-answer", key="tea", transaction=60)
    run = MadeUpRun(written(10), *missed, operation(60, "read", value), wrong, **options)
    assert outline(run.period(tick=70)) == [expected]


# --- deadlines and hidden violations, with the real properties ------------------------------------


def test_peers_that_miss_a_deadline_are_broken_until_they_recover():
    run = MadeUpRun("AT 40 FAIL 5", removed(120, 5), holding=None)
    results = [run.report(tick).result for tick in (80, 100, 200)]
    assert results == ["unchecked", "broken", "survived"]
    assert "removed by all in 80 ticks" in run.report().evidence


def test_a_new_fault_does_not_hide_a_missed_deadline():
    run = MadeUpRun("AT 40 FAIL 5", "AT 100 PAUSE 4", holding=None)
    report = run.report(110)
    assert (report.result, report.guarantee, report.tick) == ("broken", "completeness", 89)


def test_an_exempt_key_hides_the_bug_of_another_key_only_until_the_end_of_the_run():
    refusal = operation(80, "read", outcome="failure", key="jam")
    jam = written(12, "red", [1, 5], key="jam"), refusal
    run = MadeUpRun(written(10), *ALL_DOWN, wrong_answer(60), *jam)
    assert [found.key for found in run.period(tick=199).findings] == ["tea"]
    at_end = [(found.key, found.result) for found in run.period().findings]
    assert at_end == [("jam", "broken"), ("tea", "beyond_limits")]


def test_an_invented_value_is_a_bug_at_once_although_an_earlier_answer_was_exempt():
    run = MadeUpRun(written(10), *ALL_DOWN, wrong_answer(60), operation(80, "read", "junk"))
    results = [run.period(tick=tick).findings[0].result for tick in (82, 83)]
    assert results == ["beyond_limits", "broken"]


@pytest.mark.parametrize(
    ("writes", "expected"),
    [
        (operation(20, "update", "black", "failure"), [(62, "")]),
        (timeout(20, "update", "black"), []),
        (operation(20, "update", "black") + operation(30, "create", "black", "failure"), []),
    ],
)
def test_a_read_of_a_value_whose_writes_have_all_failed_is_a_bug(writes, expected):
    reads = operation(60, "read", "black") + operation(70, "read", "black")
    violations = MadeUpRun(written(10), writes, reads).period().violations
    assert [(found.tick, found.excuse) for found in violations] == expected


def test_a_removed_peer_that_is_taken_back_leaves_no_finding():
    run = MadeUpRun("AT 40 PAUSE 5 UNTIL 70", removed(60, 5), listed(75, 5), holding=None)
    assert (run.report().result, run.report().exempt) == ("survived", ("accuracy",))


# --- blame ----------------------------------------------------------------------------------------


def blame_of(run):
    [harm] = attribute(run.period(since=30), [])
    return harm.blame


def keys(count):
    return lost(*"abcdefghijklmnop"[:count]) if count else intact()


@pytest.mark.parametrize(
    ("fault", "damaged", "without", "blame"),
    [
        ("AT 40 FAIL 5", 2, 0, "added"),
        ("AT 40 FAIL 5", 2, 1, "added"),
        ("AT 40 FAIL 5", 2, 2, "other"),
        ("AT 40 FAIL 5", 2, 3, "other"),
        ("AT 40 PAUSE 5", 2, 1, "added"),
        ("AT 40 DROP 0.5", 2, 1, "uncertain"),
        ("AT 40 DROP 0.5", 2, 0, "added"),
        ("AT 40 DROP 0.5", 12, 4, "uncertain"),  # 8 more is two standard deviations.
        ("AT 40 DROP 0.5", 13, 4, "added"),
        ("AT 10 DROP 0.5 UNTIL 31", 2, 1, "uncertain"),
        ("AT 10 DROP 0.5 UNTIL 30", 2, 1, "added"),
    ],
)
def test_more_damage_than_in_the_control_is_the_users_unless_loss_may_explain_it(
    fault, damaged, without, blame
):
    run = MadeUpRun(
        fault, audits={0: keys(damaged)}, control=[fault], control_audits={0: keys(without)}
    )
    assert blame_of(run) == blame


@pytest.mark.parametrize(("limit", "blame"), [(None, "other"), ("lost-replicas", "added")])
def test_a_bug_is_compared_only_with_a_bug_in_the_control(limit, blame):
    audits = {0: lost("tea", limit=None)}
    run = MadeUpRun(audits=audits, control_audits={0: lost("tea", limit=limit)})
    assert blame_of(run) == blame


def test_harm_is_compared_only_with_harm_of_the_same_kind():
    run = MadeUpRun(audits={0: lost("tea")}, control=[*TWO_DOWN, timeout(50)])
    assert blame_of(run) == "added"


@pytest.mark.parametrize(
    ("faults", "blame"),
    [
        (["AT 40 DROP 0.5", added("AT 40 FAIL 5")], "uncertain"),
        (["AT 40 DROP 0.5", added("AT 75 FAIL 1")], "added"),
        (["AT 40 FAIL 2", added("AT 40 FAIL 3")], "added"),
    ],
)
def test_more_timeouts_may_be_chance_only_if_the_scenario_alone_explains_them_all(faults, blame):
    assert blame_of(MadeUpRun(*faults, timeout(50), timeout(70))) == blame


@pytest.mark.parametrize(("limit", "blame"), [("time", ""), (None, "added")])
def test_a_run_that_was_stopped_gets_no_control(limit, blame):
    stop = NodeFailed(50, 1, "node.py", 4, "tick", "", "Error", limit=limit)
    assert blame_of(MadeUpRun([stop], status(50, "code"))) == blame


def test_an_invariant_that_holds_again_is_no_finding():
    assert (
        MadeUpRun(status(50, "eventually"), status(60, "eventually", "open")).period().findings
        == []
    )


def test_a_wrong_answer_in_the_audit_is_compared_with_an_audit_of_the_control():
    audits = {0: intact(wrong_answers=[Violation("consistency", 60, "", "Exempt.", "split")])}
    assert blame_of(MadeUpRun(audits=audits, control_audits=audits)) == "other"


def test_a_coordinator_that_the_scenario_crashes_is_harm():
    assert outline(MadeUpRun("AT 55 FAIL 1", timeout(50)).period()) == [
        ("beyond_limits", "coordinator-down")
    ]


@pytest.mark.parametrize(("tick", "results"), [(120 + 48, []), (120 + 49, ["broken"])])
def test_a_group_that_forms_again_gets_its_own_time_for_its_lists(tick, results):
    outage = [f"AT 40 FAIL {peer}" for peer in range(1, 6)]
    new_group = "AT 110 RESTART 1", "AT 110 RESTART 2", listed(120, 1, by=[2])
    run = MadeUpRun(*outage, *new_group, status(90, "completeness"))
    without_group = Violation("completeness", 90, "", "Exempt.", "no-member")
    run.checked.blame._first_violations["completeness"] = without_group
    assert [found.result for found in run.period(tick=tick).findings] == results


def test_a_removal_in_the_tick_of_an_exempt_removal_can_be_a_bug():
    removals = false_removal(60, 1, 5), removed(60, 3, by=[2])
    run = MadeUpRun("AT 40 PAUSE 5 UNTIL 70", *removals, node=WithOwnLists)
    assert outline(run.period()) == [("broken", None)]


def test_an_error_in_the_audit_is_compared_with_an_audit_of_the_control():
    audits = {0: intact(error=ERROR)}
    assert blame_of(MadeUpRun(audits=audits, control_audits=audits)) == "other"


def test_an_error_in_the_audit_is_beyond_limits_after_a_restart_of_the_introducer():
    run = MadeUpRun("AT 40 FAIL 1", "AT 50 RESTART 1", audits={0: intact(error=ERROR)}, **STUDENT)
    assert outline(run.period()) == [("beyond_limits", "no-introducer")]


def test_a_read_of_a_failed_write_is_not_examined_in_a_run_with_too_many_events(monkeypatch):
    monkeypatch.setattr(record, "MAX_EVENTS", 150)
    dirty = operation(20, "create", "green", "failure"), operation(30, "read", "green")
    assert MadeUpRun(*dirty).period().violations == []


def test_an_earlier_clean_audit_does_not_hide_a_later_loss():
    run = MadeUpRun(written(10), *ALL_DOWN, node=OnRing)
    period = Period(run.checked, None, 50, intact()._replace(tick=30))
    assert outline(period) == [("beyond_limits", "lost-holders")]


def test_the_measured_limit_replaces_the_time_to_recover():
    run = MadeUpRun("AT 40 FAIL 5", timeout(50))
    assert run.report().limit == "recovery-time"
    run.checked.measure_limit = lambda timeout: Limit("hand-over", "a peer waited")
    assert run.report().limit == "hand-over"


def test_spare_copies_are_exempt_under_the_assignment():
    spare = written(10, peers=[1, 2, 3, 4]), status(150, "replicas", kind="misplaced")
    period = MadeUpRun(*spare, **ASSIGNMENT).period()
    assert (period.findings, period.exempt_names) == ([], {"replicas"})


def test_the_exemption_of_wrong_lists_ends_with_its_fault():
    wrong = status(100, "completeness", kind="unlisted", peers=(1, 5))
    run = MadeUpRun("AT 40 PAUSE 5 UNTIL 120", wrong)
    assert [len(run.period(tick=tick).findings) for tick in (110, 130)] == [0, 1]
