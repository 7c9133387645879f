"""Exceptions, invariants and liveness conditions of a node, tick by tick."""

import pytest
from tests.checking.properties.scripts import HARD, STRICT, check, events_of, node

from ringscope import events
from ringscope.checking.properties import check_events
from ringscope.checking.properties.activity import ActivityWatcher
from ringscope.checking.properties.property import DueRecord
from ringscope.peers.python.assumptions import Recovery

WITH_INVARIANTS = node(invariants=["One leader", "Terms grow."])


@pytest.mark.parametrize(
    ("event", "membership", "is_active"),
    [
        (events.NodeChanged(5, 1, {}), "NODE", False),
        (events.NodeChanged(6, 1, {}), "NODE", True),
        (events.CopyStored(5, 1, "k", "a", (0, 0, 0), "disk"), "NODE", False),
        (events.CopyStored(5, 2, "k", "a", (0, 0, 0), "write"), "NODE", True),
        (events.OperationEnded(9, 1, "read", "k", None, 1, "success", 0, 0), "NODE", True),
        (events.OperationEnded(9, 1, "read", "k", None, 1, "failure", 0, 0), "NODE", True),
        (events.OperationEnded(9, 1, "read", "k", None, 1, "timeout", 0, 0), "NODE", False),
        (events.TickEnded(9, sent=1, received=0, lost=0), "NODE", True),
        (events.TickEnded(9, sent=0, received=0, lost=1), "NODE", True),
        (events.TickEnded(9, sent=0, received=0, lost=0), "NODE", False),
        (events.TickEnded(9, sent=1, received=0, lost=0), "GOSSIP", False),
    ],
)
def test_node_is_active_once_it_sends_answers_or_changes_after_its_start(
    event, membership, is_active
):
    watcher = ActivityWatcher(node(membership=membership))
    assert not watcher.shows_activity(events.PeerStarted(5, 1, True))
    assert watcher.shows_activity(event) == is_active


@pytest.mark.parametrize("name", ["code", "invariant"])
def test_property_of_each_tick_holds_once_the_node_acts_and_counts_all_ticks(name):
    checked = check(name, "5 act", WITH_INVARIANTS)
    assert checked.statuses == {0: "unchecked", 5: "holds"}
    assert (checked.last.tick, checked.last.checked) == (200, 200)
    assert checked.last.text.endswith(" 200 ticks were checked.")
    assert not checked.monitor.seems_idle
    assert check(name, "", WITH_INVARIANTS).monitor.seems_idle


def test_first_exception_stays_the_violation_of_code():
    errors = [events.NodeFailed(9 + peer, peer, "a.py", 7, "tick", "", "Error") for peer in (2, 3)]
    checked = check("code", "5 act", node(), errors)
    assert (checked.violated_at, checked.subject) == (11, ("exception", None, (2,), None))
    assert (checked.last.place, checked.last.checked) == ("a.py:7", 12)
    [mark] = checked.marks
    assert (mark.tick, mark.kind, mark.detail, mark.why) == (11, "violated", "code", "")
    assert errors[0].brief in mark.brief


def test_first_false_invariant_stays_the_violation():
    false = [events.InvariantViolated(8, "Terms grow."), events.InvariantViolated(9, "One leader")]
    checked = check("invariant", "5 act", WITH_INVARIANTS, false)
    assert (checked.violated_at, checked.last.kind) == (8, "false-claim")
    assert checked.last.claim == "Terms grow."
    assert [mark.why for mark in checked.marks] == ["violated=invariant"]


def test_invariant_is_unchecked_while_its_values_have_not_changed():
    unchanged = events.InvariantsUnchanged(0, (1,))
    checked = check("invariant", "5 act", WITH_INVARIANTS, [unchanged])
    assert (checked.status, checked.last.unchanged) == ("unchecked", ("Terms grow.",))
    assert checked.monitor.status("invariant") == "holds"
    changed = events.InvariantsUnchanged(30, ())
    checked = check("invariant", "5 act", WITH_INVARIANTS, [unchanged, changed])
    assert checked.statuses == {0: "unchecked", 30: "holds"}
    assert checked.last.text.startswith("One leader. Terms grow. ")


@pytest.mark.parametrize("name", ["invariant", "eventually", "completeness"])
def test_flawed_condition_is_unchecked_and_gives_its_fix(name):
    checked = check(name, "5 act", node(flawed_conditions={name: "Fix it."}))
    assert (checked.statuses, checked.last.text) == ({0: "unchecked"}, "Fix it.")


@pytest.mark.parametrize(
    ("script", "status"),
    [
        ("", "unchecked"),
        ("30-31 read k other", "unchecked"),
        ("30-31 read j a", "unchecked"),
        ("30-31 read k a", "holds"),
    ],
)
def test_code_and_progress_are_unchecked_until_a_wrong_node_shows_a_write(script, status):
    scenario = node(properties=["consistency", "progress"])
    run = events_of(f"10-12 create k a; 20-21 read k failure; {script}", scenario)
    found = {
        summary.name: "unchecked" if summary.is_unchecked else summary.standing
        for summary in check_events(scenario, run)
    }
    assert found == {"code": status, "consistency": "violated", "progress": status}


def liveness(*forms, **options):
    return node(eventualities=["First", "Second"][: len(forms)], liveness_forms=forms, **options)


@pytest.mark.parametrize(
    ("form", "script", "changes"),
    [
        ("eventually", "10 false 0", {10: "open", 30: "violated"}),
        ("eventually", "10 false 0; 30 true 0", {10: "open", 30: "holds"}),
        ("eventually", "10 false 0; 31 true 0", {10: "open", 30: "violated", 31: "holds"}),
        ("eventually", "10 false 0; 20-25 read k", {10: "open", 45: "violated"}),
        ("eventually", "10 false 0; 20 begin PAUSE 1; 50 end", {10: "open", 70: "violated"}),
        ("eventually", "10 false 0; 20 arm DROP 0.5", {10: "open", 30: "violated"}),
        ("eventually", "10 false 0; 20 crash 1", {10: "open"}),
        ("eventually_always", "10 false 0; 21 true 0", {10: "open", 20: "violated"}),
        ("eventually_always", "10 false 0; 20 true 0", {10: "open", 20: "holds"}),
        ("eventually_always", "50 false 0; 51 true 0", {50: "violated"}),
        ("eventually_always", "40-45 read k; 50 false 0", {50: "open", 65: "violated"}),
        ("always_eventually", "19 false 0", {19: "open", 39: "violated"}),
        ("always_eventually", "20 false 0; 41 true 0", {40: "violated"}),
        ("always_eventually", "20 false 0; 40 true 0; 190 false 0", {}),
        ("always_eventually", "5 false 0; 6 true 0; 7 false 0; 8 true 0", {5: "open", 6: "holds"}),
        (
            "always_eventually",
            "5 false 0; 6 true 0; 7-7 read k; 8 false 0",
            {5: "open", 6: "holds", 8: "open", 28: "violated"},
        ),
    ],
)
def test_form_of_a_liveness_condition_decides_how_long_it_may_be_false(form, script, changes):
    checked = check("eventually", f"1 act; {script}", liveness(form))
    assert checked.statuses == {0: "unchecked", 1: "holds", **changes}


def test_liveness_condition_has_no_deadline_until_all_peers_have_started():
    script = "0 start 1,2; 1 false 0; 100 start 3"
    assert check("eventually", script, liveness("eventually"), is_formed=False).violated_at == 120


def test_liveness_condition_that_misses_a_hard_deadline_stays_violated():
    scenario = liveness("eventually", recovery=HARD)
    assert check("eventually", "10 false 0; 31 true 0", scenario).status == "violated"


@pytest.mark.parametrize(
    ("script", "kind", "claim", "tick"),
    [
        ("5 false 0; 10 false 1", "false-claim", "Second", 20),
        ("5 false 0; 10 false 1; 11 true 1", "false-claim", "First", 25),
        ("45 false 0; 50 false 1", "relapse", "Second", 50),
    ],
)
def test_liveness_condition_with_the_earliest_deadline_decides(script, kind, claim, tick):
    checked = check("eventually", script, liveness("eventually", "eventually_always"))
    assert (checked.last.kind, checked.last.claim, checked.violated_at) == (kind, claim, tick)


@pytest.mark.parametrize(
    ("tick", "recovery", "is_warned"),
    [(19, STRICT, False), (20, STRICT, True), (20, Recovery(ticks=20), False)],
)
def test_plain_liveness_condition_that_relapses_gets_a_warning(tick, recovery, is_warned):
    scenario = liveness("eventually", recovery=recovery)
    checked = check("eventually", f"{tick} false 0; 25 true 0", scenario)
    assert (checked.status, bool(checked.last.advice)) == ("holds", is_warned)
    assert checked.due_record.has_relapsed == is_warned
    assert "true since tick 25." in checked.last.text


@pytest.mark.parametrize(
    ("script", "record"),
    [
        ("", DueRecord(True, False)),
        ("20 begin PAUSE 1", DueRecord(False, False)),
        ("21 begin PAUSE 1", DueRecord(True, False)),
        ("5 begin PAUSE 1; 179 end", DueRecord(True, False)),
        ("5 begin PAUSE 1; 180 end", DueRecord(False, False)),
        ("5 begin PAUSE 1; 170 end; 179-180 read k", DueRecord(False, False)),
        ("5 crash 3", DueRecord(True, True)),
        ("5 crash 3; 10 start 3", DueRecord(True, False)),
        ("5 crash 3; 50 start 3", DueRecord(True, True)),
    ],
)
def test_liveness_condition_was_due_if_the_run_was_quiet_for_long_enough(script, record):
    scenario = liveness("eventually", recovery=Recovery(tolerates=1, ticks=20))
    assert check("eventually", script, scenario).due_record == record
