"""The harm and the doubts with which a made-up run ends. They decide its result."""

import pytest
from tests.checking.audit.made_up import (
    ASSIGNMENT,
    MadeUpRun,
    OffRing,
    OnRing,
    WithOwnLists,
    added,
    intact,
    lost,
    operation,
    removed,
    status,
    stored,
    timeout,
    written,
)

from ringscope.checking.audit import record
from ringscope.checking.audit.ending import FinalHarm
from ringscope.checking.audit.key_audit import Audit
from ringscope.checking.audit.recovery import Doubt
from ringscope.checking.audit.report import KeyCounts
from ringscope.events import NodeFailed, OperationEnded

CRASH = "AT 40 FAIL 5"
TWO_DOWN = ["AT 40 FAIL 2", "AT 40 FAIL 3"]
ALL_DOWN = [*TWO_DOWN, "AT 40 FAIL 4"]
UNREADABLE = lost("tea")._replace(keys=KeyCounts(unanswered=1), damaged={"tea": "unanswered"})
REFUSED = operation(58, "read", outcome="failure") + status(
    60, "consistency", kind="wrong-answer", key="tea", transaction=58
)
OUTSIDE = [status(40, name, "open", kind="outside") for name in ("assumptions", "invariant")]


def ending_of(*parts, audit=None, **options):
    return MadeUpRun(*parts, audits={0: audit or intact()}, **options).report().ending


def test_a_run_has_an_ending_only_after_its_last_tick():
    run = MadeUpRun(CRASH)
    assert (run.report(199).ending, run.report(200).ending.faults) == (None, "the crash of peer 5")


@pytest.mark.parametrize(
    ("parts", "faults", "has_evidence"),
    [
        ([], "", False),
        ([CRASH], "the crash of peer 5", True),
        (["AT 30 FAIL 4", added(CRASH)], "your crash of peer 5", True),
        (["AT 40 PAUSE 5"], "the pause of peer 5", False),
    ],
)
def test_an_ending_names_the_faults_and_has_evidence_unless_there_is_a_doubt(
    parts, faults, has_evidence
):
    ending = ending_of(*parts)
    assert (ending.faults, bool(ending.evidence)) == (faults, has_evidence)


@pytest.mark.parametrize(
    ("parts", "audit", "harms"),
    [
        ([status(50, "code")], None, [("code", True)]),
        ([], intact(error=NodeFailed(250, 1, "a.py", 4, "read", "", "E")), [("code", True)]),
        ([status(50, "invariant")], None, [("guarantee", True)]),
        ([status(150, "agreement")], None, [("lists", True)]),
        ([], lost("tea"), [("data", False)]),
        ([], UNREADABLE, [("unreadable", False)]),
        ([timeout(50), timeout(70)], None, [("timeout", False)]),
        ([written(10), REFUSED], lost("tea"), [("wrong-answer", True), ("data", False)]),
        (
            [written(10), *ALL_DOWN, REFUSED],
            lost("tea"),
            [("data", False), ("wrong-answer", False)],
        ),
        (OUTSIDE, None, []),
        (OUTSIDE, lost("tea", limit=None), [("data", False)]),
    ],
)
def test_the_harms_have_a_kind_and_bugs_come_before_damaged_keys_and_the_rest(parts, audit, harms):
    ending = ending_of(CRASH, *parts, audit=audit)
    assert [(harm.kind, harm.is_bug) for harm in ending.harms] == harms


def test_a_harm_has_its_limit_and_its_example():
    [harm] = ending_of(written(10), *ALL_DOWN, REFUSED).harms
    limit = "all replicas that had key tea had crashed"
    text = "A client got a wrong answer about key tea."
    assert harm == FinalHarm("wrong-answer", text, False, limit, "consistency", "tea", 60, 58)


@pytest.mark.parametrize(("node", "count"), [(None, 0), (OnRing, 1)])
def test_without_faults_only_a_users_code_is_audited(node, count):
    assert len(ending_of(audit=lost("tea", limit=None), node=node).harms) == count


@pytest.mark.parametrize(
    ("name", "clause"),
    [
        ("code", ("the code has no error", "the code has an error too")),
        (
            "invariant",
            ("the guarantee “invariant” holds", "the guarantee “invariant” is violated too"),
        ),
    ],
)
@pytest.mark.parametrize("is_in_control", [False, True])
def test_a_violation_is_followed_by_its_state_in_the_control(name, clause, is_in_control):
    control = status(50, name, "violated" if is_in_control else "holds")
    [harm] = ending_of(added(CRASH), status(50, name), control=[control]).harms
    assert harm.text == f"Text. Without your fault, {clause[is_in_control]}."


def test_only_the_answer_on_faults_compares_timeouts_with_the_control():
    parts = *map(added, TWO_DOWN), timeout(42)
    report = MadeUpRun(*parts, control=[timeout(42)]).report()
    assert "Without your faults, from tick 40 to 52, 1 operation" in report.faults[0].evidence
    assert "Without" not in report.ending.harms[0].text


# --- bugs that no longer show ---------------------------------------------------------------------

FOR_A_WHILE = {41: lost("tea", limit=None), 150: intact()}


def test_a_bug_that_only_the_audit_of_an_added_fault_has_seen_is_dated():
    report = MadeUpRun(added(CRASH), audits=FOR_A_WHILE).report()
    [harm] = report.ending.harms
    assert (report.result, harm.is_bug, harm.text[:24]) == (
        "broken",
        True,
        "At tick 52, 1 of 1 key i",
    )


@pytest.mark.parametrize(
    ("later", "audits", "is_found"),
    [
        (written(150, kind="update"), FOR_A_WHILE, True),
        (operation(30, "update", "red"), FOR_A_WHILE, False),  # The last audit sees as much.
        (operation(150, "read", "green"), FOR_A_WHILE, False),
        (written(150, kind="update"), {41: lost("tea"), 150: intact()}, False),
    ],
)
def test_a_write_does_not_hide_the_damage_after_a_fault_of_the_scenario(later, audits, is_found):
    parts = written(10), CRASH, removed(60, 5), later
    report = MadeUpRun(*parts, node=OnRing, settings=CRASH, audits=audits).report()
    assert [harm.is_bug for harm in report.ending.harms] == [True] * is_found
    if is_found:
        assert (report.result, report.key, report.guarantee) == ("broken", "tea", "durability")
        assert report.headline == "A key was damaged for a while"


@pytest.mark.parametrize(("removal", "result"), [(180, "survived"), (195, "broken")])
def test_member_lists_that_recover_only_after_twice_their_time_are_a_bug(removal, result):
    report = MadeUpRun(CRASH, removed(removal, 5), settings=CRASH, holding=None).report()
    assert report.result == result
    assert [harm.kind for harm in report.ending.harms] == ["lists"] * (result == "broken")


# --- doubts ---------------------------------------------------------------------------------------

UNMATCHED = [
    timeout(50)[0],
    OperationEnded(60, 50, "read", "tea", None, 1, "timeout", 0, 0, line="LINE"),
]
VALUES = intact(doubt=Doubt("a doubt.", kind="values"))
SUSPICION = intact(doubt=Doubt("a doubt.", kind="suspicion"))
REMOVAL = status(56, "accuracy", kind="removed-alive", peers=(1, 5))
NODE = {"node": OnRing}
OFF_RING = {"node": OffRing}


@pytest.mark.parametrize(
    ("parts", "options", "kinds"),
    [
        ([], {}, []),
        ([], {"settings": "AT 40 DROP MESSAGE reply"}, ["no-effect"]),
        ([added("AT 40 DROP MESSAGE reply NUMBER 999")], {}, ["no-effect"]),
        ([added("AT 40 READ tea")], {}, []),
        ([], {"audit": VALUES, **NODE}, ["values"]),
        ([], {"audit": SUSPICION, **NODE}, []),
        ([UNMATCHED], NODE, ["unmatched"]),
        ([*TWO_DOWN, UNMATCHED], NODE, []),
        ([CRASH, timeout(50)], NODE, ["timeout"]),
        ([*TWO_DOWN, timeout(50)], NODE, []),
        ([*TWO_DOWN, timeout(20), timeout(50)], NODE, ["timeout"]),
        (["AT 40 PAUSE 5"], {"audit": SUSPICION}, ["active-fault", "suspicion"]),
        (["AT 40 PAUSE 5", "AT 50 PAUSE 5"], {}, ["active-fault"]),
        ([CRASH, *OUTSIDE], {}, ["outside", "too-early"]),
        ([CRASH, status(40, "replicas", "open")], {}, ["too-early"]),
        ([CRASH, status(40, "durability", "open", kind="wait")], {}, ["unchecked"]),
        ([CRASH, status(150, "completeness")], {}, []),  # More time would not help.
        ([CRASH, status(40, "convergence", "open")], OFF_RING, ["too-many-down"]),
        ([CRASH, status(40, "detection", "open")], OFF_RING, ["too-early"]),
        (["AT 40 PAUSE 5 UNTIL 45", status(40, "convergence", "open")], OFF_RING, ["too-early"]),
        ([*ALL_DOWN, status(40, "convergence", "open")], {}, ["too-early"]),
        (["AT 40 DROP 0.5 UNTIL 70", REMOVAL], {"node": WithOwnLists}, ["removal"]),
        (
            [CRASH],
            {"audit": lost("tea")._replace(damage=lost("tea").damage._replace(result="unchecked"))},
            ["suspicion"],
        ),
    ],
)
def test_each_kind_of_missing_evidence_is_a_doubt_and_an_active_fault_comes_first(
    parts, options, kinds
):
    assert [doubt.kind for doubt in ending_of(*parts, **options).doubts] == kinds


def test_a_violation_in_a_run_with_too_many_events_is_a_doubt(monkeypatch):
    monkeypatch.setattr(record, "MAX_EVENTS", 10)
    assert [doubt.kind for doubt in ending_of(CRASH, REFUSED).doubts] == ["too-large"]


@pytest.mark.parametrize(("audit", "texts"), [(SUSPICION, ["At tick 52, a doubt."]), (VALUES, [])])
def test_the_last_audit_makes_up_for_an_earlier_doubt_but_not_for_a_suspicion(audit, texts):
    ending = MadeUpRun(added(CRASH), audits={0: audit, 100: intact()}).report().ending
    assert [doubt.text for doubt in ending.doubts] == texts


COMPUTED = Audit(0, KeyCounts(unchecked=1), computes_values=True)


@pytest.mark.parametrize(
    ("fault", "audit", "is_too_early"),
    [
        ("AT 190 FAIL 5", intact(), False),
        ("AT 191 FAIL 5", intact(), True),
        ("AT 190 FAIL 5", Audit(0), True),
        ("AT 190 FAIL 5", COMPUTED, False),
        ("AT 190 FAIL 5", COMPUTED._replace(differing=1), True),
        ("AT 170 DROP 0.1", intact(), True),
    ],
)
def test_a_clean_audit_stands_in_for_the_recovery_from_a_fault_that_is_one_timeout_old(
    fault, audit, is_too_early
):
    ending = ending_of(fault, audit=audit, holding=["convergence"], **OFF_RING)
    assert [doubt.kind for doubt in ending.doubts] == ["too-early"] * is_too_early


@pytest.mark.parametrize(
    ("parts", "is_too_early"),
    [
        ([removed(185, 2), stored(186, "green", [5])], False),
        ([removed(185, 2)], True),
        ([stored(186, "green", [5])], True),
    ],
)
def test_a_clean_audit_does_not_stand_in_for_a_repair_that_is_going_on(parts, is_too_early):
    ending = ending_of(written(10), "AT 170 FAIL 2", *parts, holding=["progress"], **NODE)
    assert [doubt.kind for doubt in ending.doubts] == ["too-early"] * is_too_early


@pytest.mark.parametrize(("audit", "result"), [(intact(), "survived"), (Audit(0), "unchecked")])
def test_a_student_with_hidden_copies_needs_a_clean_audit_in_their_place(audit, result):
    parts = written(10, peers=[]), CRASH, status(40, "replicas", "open")
    assert MadeUpRun(*parts, audits={0: audit}, **ASSIGNMENT).report().result == result
