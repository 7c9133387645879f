"""Which timeouts violate progress, for the built-in store and for a node, tick by tick."""

import pytest
from tests.checking.properties.scripts import HARD, STRICT, check, node, store

import ringscope as rs
from ringscope.checking.properties import node_progress
from ringscope.checking.properties.property import DueRecord
from ringscope.events import OperationEnded
from ringscope.peers.python.assumptions import Recovery
from ringscope.workloads.declared import DeclaredWorkload

# --- the built-in store ---------------------------------------------------------------------------

TIMEOUT = "100-110 read k timeout"


def replaced(tick):
    """Return the steps in which peer 4 crashes and all others notice it."""
    return f"{tick} crash 4; {tick} unlist 1,2,3 4"


#: For each reason, a script in which it just applies, and one in which it just does not.
REASONS = {
    "another write was answered": (f"98-100 update k b; {TIMEOUT}", f"97-99 update k b; {TIMEOUT}"),
    "a read is no rival": (f"102-104 update k b; {TIMEOUT}", f"102-104 read k b; {TIMEOUT}"),
    "a quiet read needs four ticks": ("100-103 read k timeout", "100-104 read k timeout"),
    "other operations need six ticks": ("84-89 read k timeout", "84-90 read k timeout"),
    "a key is quiet after 85 ticks": (
        "16-18 create k a; 100-104 read k timeout",
        "15-17 create k a; 100-104 read k timeout",
    ),
    "a group is quiet after 85 ticks": (
        f"{replaced(16)}; 100-104 read k timeout",
        f"{replaced(15)}; 100-104 read k timeout",
    ),
    "a rival's lease lasts four ticks": (
        "85-87 update k b; 100-109 read k timeout",
        "84-87 update k b; 100-109 read k timeout",
    ),
    "a write is not its own rival": ("100-105 update k b timeout", "100-106 update k b timeout"),
    "keys are moving": (f"{replaced(56)}; {TIMEOUT}", f"{replaced(55)}; {TIMEOUT}"),
    "keys are moving through a relay": (
        f"{replaced(53)}; 60 begin CUT BETWEEN 2 AND 3; {TIMEOUT}",
        f"{replaced(52)}; 60 begin CUT BETWEEN 2 AND 3; {TIMEOUT}",
    ),
    "a fault has held up the keys": (
        f"{replaced(10)}; 20 begin DROP 0.5; 56 end; {TIMEOUT}",
        f"{replaced(10)}; 20 begin DROP 0.5; 55 end; {TIMEOUT}",
    ),
    "the keys had not moved before a fault": (
        f"{replaced(10)}; 54 begin DROP 0.5; 90 end; {TIMEOUT}",
        f"{replaced(10)}; 55 begin DROP 0.5; 90 end; {TIMEOUT}",
    ),
    "a list is wrong": (f"10 unlist 3 4; {TIMEOUT}", f"10 unlist 3 4; 11 list 3 4; {TIMEOUT}"),
    "a list was wrong": (
        f"10 unlist 3 4; 56 list 3 4; {TIMEOUT}",
        f"10 unlist 3 4; 55 list 3 4; {TIMEOUT}",
    ),
    "a peer is leaving": (
        f"10 leaving 4; 10 unlist 1,2,3 4; {TIMEOUT}",
        f"10 leaving 4; 10 unlist 1,2,3 4; 12 left 4; {TIMEOUT}",
    ),
    "no quorum is reachable": (
        f"90 begin CUT FROM 1 TO 2,3; {TIMEOUT}",
        f"90 begin CUT FROM 1 TO 2,4; {TIMEOUT}",
    ),
    "no quorum was reachable": (
        f"90 begin CUT FROM 2,3 TO 1; 101 end; {TIMEOUT}",
        f"90 begin CUT FROM 2,3 TO 1; 100 end; {TIMEOUT}",
    ),
    "a fault holds up a rival": (
        f"90 begin CUT BETWEEN 2 AND 3; 92- update k b via 2; {TIMEOUT}",
        f"90 begin CUT BETWEEN 2 AND 3; 92- update k b via 1; {TIMEOUT}",
    ),
    "a fault holds up an old rival": (
        f"50 begin CUT BETWEEN 2 AND 3; 40- update k b via 2; {TIMEOUT}",
        f"50 begin CUT BETWEEN 2 AND 3; 39- update k b via 2; {TIMEOUT}",
    ),
}


@pytest.mark.parametrize("reason", REASONS)
def test_timeout_of_the_store_needs_a_reason(reason):
    inside, outside = REASONS[reason]
    assert check("progress", inside, store(peers=4)).violated_at is None
    assert check("progress", outside, store(peers=4)).status == "violated"


def test_first_unexplained_timeout_of_the_store_stays_the_violation():
    checked = check(
        "progress", "50-52 read j a; 100-110 read k timeout via 2; 150-160 read j timeout"
    )
    assert checked.statuses == {0: "unchecked", 52: "holds", 110: "violated"}
    assert (checked.subject, checked.last.checked) == (("timeout", "k", (2,), 2), 2)


def test_progress_of_the_store_counts_only_answers_as_evidence():
    script = "10-12 read k lost; 20-22 read k timeout; 30-32 read k failure; 40-42 create k a"
    checked = check("progress", script)
    assert (checked.statuses, checked.last.checked) == ({0: "unchecked", 32: "holds"}, 2)


@pytest.mark.parametrize(
    ("script", "violated_at"),
    [
        ("24-34 read k timeout", None),
        ("25-35 read k timeout", 35),
    ],
)
def test_store_waits_t_cleanup_ticks_for_a_third_founder(script, violated_at):
    two_founders = "0 start 1,2; 0 list 1,2 1,2; 5- read j"
    checked = check("progress", f"{two_founders}; {script}", is_formed=False)
    assert checked.violated_at == violated_at


def test_progress_is_undecided_while_the_store_in_use_lacks_a_quorum():
    checked = check("progress", "40 crash 2,3; 50-52 read k lost; 90 restart 2")
    assert checked.statuses == {0: "unchecked", 50: "open", 90: "unchecked"}
    verdict = checked.at(50)
    assert (verdict.kind, verdict.peers) == ("wait", (2, 3))
    assert verdict.cures[0].lines == ("RESTART 2 KEEP", "RESTART 3 KEEP")
    assert verdict.text == f"{verdict.brief} {verdict.advice}"


@pytest.mark.parametrize(
    ("faults", "operation", "needed"),
    [
        # A round is two messages, and each takes one tick and its delay.
        ("50 begin DELAY 4", "read k", None),
        ("50 begin DELAY 5", "read k", 12),
        ("50 begin DELAY 5", "update k a", 24),
        ("50 begin DELAY 5 BETWEEN 1 AND 2,3", "update k a", 24),
        ("50 begin DELAY 5 BETWEEN 1 AND 3", "update k a", None),
        ("50 begin DELAY 5; 95 end", "update k a", None),
        ("50 begin DELAY 5; 105 end", "update k a", 12),
        ("50 begin SLOW 1 EVERY 6", "read k", 12),
        ("50 begin SLOW 2 EVERY 6; 50 begin SLOW 3 EVERY 8", "update k a", 14),
        # After a loss, a replica may have an old version, which costs up to three rounds.
        ("5 begin DROP 0.5; 6 end; 50 begin DELAY 5", "read k", 36),
        ("5 begin DROP 0.5; 6 end; 50 begin DELAY 5; 65- update k a", "read k", 12),
        ("5 begin DROP 0.5; 6 end; 50 begin DELAY 5; 64- update k a", "read k", 36),
        ("50 begin DELAY 5; 50 begin CUT FROM 1 TO 2,3", "read k", None),
        ("50 begin DELAY 5; 90 unlist 1 2", "read k", None),
        ("50 begin DELAY 5; 90 unlist 1 2; 91 list 1 2", "read k", None),
        ("50 begin DELAY 5; 90 boot 4", "read k", None),
    ],
)
def test_needed_timeout_is_the_time_for_the_rounds_of_an_operation(faults, operation, needed):
    checked = check("progress", f"{faults}; 100-110 {operation} timeout")
    assert checked.last.needed_timeout == needed
    if needed:
        assert checked.at(99 + needed).needed_timeout is None
        assert checked.at(100 + needed).needed_timeout == needed


def test_needed_timeout_suffices_for_the_slowest_operation():
    script = "20 begin DELAY 5; 30-40 update k a timeout; 100-110 read j timeout"
    verdict = check("progress", script).last
    assert verdict.needed_timeout == 24
    assert verdict.advice.startswith("2 operations ")
    assert verdict.advice.endswith("OPERATION_TIMEOUT: 24.")


# --- a user's node --------------------------------------------------------------------------------

ANSWER = "5-6 create first a"
RIVALS = "30-40 update k a timeout; 39-49 update k b timeout; 48-58 update k c timeout"


@pytest.mark.parametrize(
    ("script", "changes"),
    [
        ("19-29 read k timeout", {29: "open"}),
        ("19-29 read k timeout; 40-41 read k a", {29: "open", 41: "holds"}),
        ("19-29 read k timeout; 40-41 read j a", {29: "open"}),
        ("20-30 read k timeout", {30: "violated"}),
        ("20-30 read k timeout; 40-41 read k failure", {30: "violated", 41: "holds"}),
        ("20-30 read k lost", {}),
        ("19-20 read k a via 2; 20-30 read k timeout", {}),
        ("18-19 read k a via 2; 20-30 read k timeout", {30: "violated"}),
        ("10 begin PAUSE 3; 15 end; 34-44 read k timeout", {10: "unchecked", 44: "open"}),
        ("10 begin PAUSE 3; 15 end; 35-45 read k timeout", {10: "unchecked", 45: "violated"}),
        ("10 crash 3; 50-60 read k timeout", {10: "unchecked", 60: "open"}),
        ("6 crash 3", {}),
        ("25-30 update k a lost; 30-40 read k timeout", {40: "open"}),
        ("25-29 update k a lost; 30-40 read k timeout", {40: "violated"}),
        (f"{RIVALS}; 49-59 update k d timeout", {40: "open"}),
        (f"{RIVALS}; 50-60 update k d timeout", {40: "open", 60: "violated"}),
        ("150- read k", {199: "open"}),
    ],
)
def test_node_must_answer_an_operation_that_begins_after_its_recovery_time(script, changes):
    checked = check("progress", f"{ANSWER}; {script}", node())
    assert checked.statuses == {0: "unchecked", 6: "holds", **changes}


@pytest.mark.parametrize(
    ("script", "subject", "cases"),
    [
        ("20-30 read k timeout via 2", ("never-answered", "k", (2,), 1), 1),
        (f"{ANSWER}; 20-30 read k timeout via 2", ("timeout", "k", (2,), 2), 2),
        (f"{ANSWER}; 150- read k via 3", ("waiting-client", "k", (3,), 2), 1),
        ("5-6 read k failure", ("unchecked", None, (), None), 0),
    ],
)
def test_progress_of_a_node_names_the_operation_without_an_answer(script, subject, cases):
    checked = check("progress", script, node())
    assert (checked.subject, checked.last.checked) == (subject, cases)


def test_later_answer_does_not_undo_a_missed_hard_deadline():
    script = "20-30 read k timeout; 40-41 read k a"
    assert check("progress", script, node(recovery=HARD)).status == "violated"


@pytest.mark.parametrize(("logged", "status"), [("fail", "violated"), ("unclear", "open")])
def test_unclear_line_of_a_log_is_not_held_against_the_node(logged, status):
    end = OperationEnded(30, 1, "read", "k", None, 1, "timeout", 0, 0, logged)
    checked = check("progress", "20- read k", node(), [end])
    assert checked.status == status
    assert ("was logged as failed" in checked.last.text) == (logged == "fail")


@pytest.mark.parametrize(
    ("timeouts", "may_block", "status"),
    [
        ("read via 2, read via 2, delete via 2", False, "violated"),
        ("read via 2, read via 2, read via 2", False, "holds"),
        ("read via 2, delete via 2", False, "open"),
        ("read via 2, read via 3, delete via 2", False, "open"),
        ("create via 2, update via 3, update via 2", False, "violated"),
        ("update via 2, update via 3, update via 2", False, "open"),
        ("update via 1, update via 1, update via 1", False, "violated"),
        ("update via 1, update via 1, update via 1", True, "open"),
        ("update via 1, update via 1", False, "open"),
    ],
)
def test_three_timeouts_starve_a_peer_all_writes_or_a_kind(timeouts, may_block, status):
    steps = []
    for tick, timeout in zip((30, 50, 70), timeouts.split(", "), strict=False):
        kind, via = timeout.split(" ", 1)
        # Peer 1 answers a read meanwhile, so the key itself is not starved.
        steps += [f"{tick}-{tick + 10} {kind} k timeout {via}", f"{tick + 2}-{tick + 3} read k a"]
    assert check("progress", "; ".join(steps), node(may_block=may_block)).status == status


@pytest.mark.parametrize(
    ("last", "options", "status"),
    [
        ("70-71 create c a failure via 3", {}, "violated"),
        ("70-71 create b a failure via 3", {}, "violated"),
        ("19-71 create c a failure via 3", {}, "holds"),
        ("70-71 create c a failure via 2", {}, "holds"),
        ("70-71 create first a failure via 3", {}, "holds"),
        ("70-71 update c a failure via 3", {}, "holds"),
        ("60-61 update first b; 70-71 create c a failure via 3", {}, "holds"),
        ("60-61 read first a; 70-71 create c a failure via 3", {}, "violated"),
        ("70-72 create c a failure via 3; 71-73 create c a", {}, "holds"),
        ("69-70 create c a failure; 69-71 create c a failure via 3", {}, "holds"),
        ("40 begin PAUSE 1; 41 end; 70-71 create c a failure via 3", {}, "holds"),
        ("70-71 create c a failure via 3", {"properties": ["progress", "consistency"]}, "holds"),
        ("70-71 create c a failure via 3", {"recovery": Recovery(ticks=20)}, "holds"),
    ],
)
def test_progress_is_violated_if_every_peer_refuses_a_write_to_a_new_key(last, options, status):
    script = f"{ANSWER}; 30-31 create a a failure via 1; 32-33 create b a failure via 2; {last}"
    assert check("progress", script, node(**{"recovery": STRICT} | options)).status == status


@pytest.mark.parametrize(
    ("script", "record"),
    [
        ("19-21 read k a", DueRecord(False, False)),
        ("20-21 read k a", DueRecord(True, False)),
        ("20-21 read k lost", DueRecord(False, False)),
        ("5 crash 3; 25-26 read k a; 30 start 3; 60-61 read k a", DueRecord(True, True)),
    ],
)
def test_progress_was_due_if_an_operation_began_after_the_recovery_time(script, record):
    scenario = node(recovery=Recovery(tolerates=1, ticks=20))
    assert check("progress", script, scenario).due_record == record


class Lock(rs.Workload):
    """One client at a time holds the lock."""

    is_taken = False

    def take(self):
        if self.is_taken:
            self.refuse()
        self.is_taken = True

    def give(self):
        self.is_taken = False


WAITER = "5-6 take; 30-40 take timeout"


@pytest.mark.parametrize(
    ("script", "changes"),
    [
        (WAITER, {}),
        ("5-6 take; 150- take", {}),
        ("5-6 give; 150- take", {199: "open"}),
        ("5-6 give; 30-40 take timeout", {40: "violated"}),
        # If the lock is free in the second half of the wait, the recovery time begins there.
        (f"{WAITER}; 33-34 give", {40: "open", 55: "violated"}),
        (f"{WAITER}; 36-37 give", {}),
        ("5-6 take; 30-41 take timeout; 33-34 give", {41: "open", 56: "violated"}),
        (f"{WAITER}; 33-34 give; 49-50 give", {40: "open", 60: "violated"}),
        (f"{WAITER}; 33-34 give; 49-50 take", {40: "open", 60: "holds"}),
        (f"{WAITER}; 33-34 give; 50 late 2", {40: "open", 50: "holds"}),
        (f"{WAITER}; 33-34 give; 50 crash 3", {40: "open", 50: "unchecked"}),
        (f"{WAITER}; 36-37 give; 57 late 2", {}),
        (f"{WAITER}; 36-37 give; 58 late 2", {58: "violated"}),
    ],
)
def test_request_may_wait_only_while_the_model_would_refuse_it(script, changes, monkeypatch):
    waiting = frozenset({"take"})
    monkeypatch.setattr(node_progress, "waiting_kinds", lambda scenario: waiting)
    scenario = node(workload=DeclaredWorkload(Lock, ["take", "give"]), waiting=waiting)
    assert check("progress", script, scenario).statuses == {0: "unchecked", 6: "holds", **changes}


@pytest.mark.parametrize(
    ("faults", "has_quorum"),
    [
        ("97 crash 3", True),
        ("97 crash 3; 150 crash 2", True),
        ("97 crash 2,3", False),
        ("97 crash 3; 105 crash 2", False),
        ("97 crash 2,3; 105 restart 2", False),
        ("97 crash 3; 90 begin CUT FROM 2 TO 1; 101 end", False),
        ("97 crash 3; 90 begin CUT FROM 2 TO 1; 100 end", True),
    ],
)
def test_crash_is_not_said_to_allow_a_timeout_if_a_quorum_was_left(faults, has_quorum):
    # The replicas are peers 1, 2 and 3, and the coordinator is peer 1.
    verdict = check("progress", f"{faults}; {TIMEOUT}", node(uses_ring=True)).last
    assert verdict.standing == "open"
    assert ("quorum of its replicas (peers 1 and 2)" in verdict.text) == has_quorum
    assert ("does not have to hold" in verdict.text) != has_quorum
