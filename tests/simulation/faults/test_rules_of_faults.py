"""Whom a fault hits, when it is rejected, and what it replaces or explains."""

from types import SimpleNamespace

import pytest

from ringscope.emulnet.effect import CUT, HELD, LOST
from ringscope.events import ActionRejected, PeerFailed
from ringscope.simulation.faults.network import find_selective_heal
from ringscope.simulation.faults.peers import cuts_power, disturbs_leaving_peer
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.faults.steps import REPLY, Countdown
from simulation.tiny_runs import events_of, new_node, tiny


def fault(line):
    return parse_action(line, 10)


@pytest.mark.parametrize(
    ("line", "live", "draw", "victims"),
    [
        ("FAIL RANDOM", [2, 4, 6], 2, [6]),
        ("FAIL RANDOM", [], 0, []),
        ("FAIL HALF", [1, 2, 3, 4, 5, 6], 1, [1, 2, 3]),
        ("FAIL HALF", [1, 2, 3, 4, 5, 6], 5, [3, 4, 5]),
        ("FAIL HALF", [2, 4, 6], 2, [4]),
        ("FAIL HALF", [2], 0, []),
        ("FAIL REPLICAS 2 k", [1, 2, 3, 4], 0, [3, 1]),
        ("FAIL REPLICAS 3 k", [1, 3, 4], 0, [3, 1]),
        ("FAIL BYSTANDER k", [1, 2, 3, 4, 5], 0, [2]),
    ],
)
def test_a_crash_chooses_its_victims_among_the_live_members(line, live, draw, victims):
    failed = []
    cluster = SimpleNamespace(
        live_members=lambda: live,
        randbelow=lambda bound: draw if bound == len(live) else None,
        replicas=lambda key: (4, 1, 3),
        fail=lambda peer, group_failure: failed.append((peer, group_failure)),
    )
    reason = fault(line).apply(cluster)
    assert failed == [(peer, line == "FAIL HALF") for peer in victims]
    assert (reason is None) == bool(victims)


@pytest.mark.parametrize(("peers", "ticks"), [(1, []), (2, [10])])
def test_churn_never_crashes_the_last_member(peers, ticks):
    crashes = events_of(tiny("AT 10 CHURN EVERY 9", peers=peers, ticks=12), PeerFailed)
    assert [crash.tick for crash in crashes] == ticks


@pytest.mark.parametrize(
    ("lines", "peers", "reason"),
    [
        (["PARTITION HALVES"], 1, "at least 2"),
        (["PARTITION HALVES"], 2, None),
        (["PARTITION MAJORITY"], 2, "at least 3"),
        (["PARTITION BRIDGE"], 2, "at least 3"),
        (["PARTITION BRIDGE"], 3, None),
        (["PARTITION RING"], 3, "at least 4"),
        (["CUT FROM 1 TO 4"], 3, "no peer 4"),
        (["DROP MESSAGES read FROM 1 TO 4"], 3, "no peer 4"),
        (["DROP MESSAGES nothing"], 3, "no kind of message"),
        (["FAIL 3", "CUT FROM 1 TO 3"], 3, None),
        (["FAIL 3", "PAUSE 3"], 3, "not running"),
        (["PAUSE 2", "RESUME 3"], 3, "neither paused nor slow"),
        (["SKEW 3 BY 1", "RESUME 3"], 3, "neither paused nor slow"),
        (["FORGET 3"], 3, "has not crashed"),
        (["FORGET 4"], 3, "has not crashed"),
        (["FAIL 1", "FORGET 1", "FAIL 3", "FORGET 3"], 3, None),
        (["FAIL AFTER REPLY FROM 1"], 3, "only if its node is a Python class"),
    ],
)
def test_a_fault_is_rejected_if_the_cluster_cannot_have_it(lines, peers, reason):
    rejections = events_of(tiny(peers=peers, ticks=11), ActionRejected, actions=map(fault, lines))
    assert [reason in event.reason for event in rejections] == ([True] if reason else [])


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        (["FAIL AFTER SENDING vote FROM 1"], None),
        (["FAIL AFTER REPLY FROM 1"], None),
        (["FAIL AFTER SENDING other FROM 1"], "no kind of message"),
        (["FAIL AFTER SENDING vote FROM 1 TO 4"], "no peer 4"),
        (["FAIL 1", "FAIL BEFORE SENDING vote FROM 1"], "not running"),
    ],
)
def test_a_crash_at_a_send_needs_a_running_sender_and_a_known_kind(lines, reason):
    scenario = tiny(ticks=11, code=new_node("def on_vote(self, sender):\n    pass"))
    rejections = events_of(scenario, ActionRejected, actions=map(fault, lines))
    assert [reason in event.reason for event in rejections] == ([True] if reason else [])


@pytest.mark.parametrize(
    ("line", "sends", "receivers"),
    [
        ("AFTER SENDING a FROM 1", [("b", [2]), (REPLY, []), ("a", [2, 3])], [2, 3]),
        ("BEFORE SENDING a FROM 1 NUMBER 2", [("a", [2, 3]), ("a", [2])], ()),
        ("AFTER SENDING a FROM 1 TO 2,4", [("a", [2]), ("a", [2, 3]), ("a", [3, 4, 5])], [4]),
        ("AFTER SENDING a FROM 1 TO 2 NUMBER 2", [("a", [2, 2]), ("a", [2])], [2]),
        ("AFTER REPLY FROM 1", [("a", [2]), (REPLY, [])], []),
    ],
)
def test_a_countdown_crashes_the_peer_at_the_last_of_these_sends(line, sends, receivers):
    crash = fault(f"FAIL {line}")
    effects = []
    countdown = Countdown(crash, effects.append)
    results = [countdown(1, kind, targets) for kind, targets in sends]
    assert (results, effects) == ([None] * (len(sends) - 1) + [receivers], [crash])


@pytest.mark.parametrize(
    ("new", "old", "replaces"),
    [
        ("DROP 0.1", "DROP 0.2", True),
        ("DROP 0.1 FROM 1 TO 2", "DROP 0.2 FROM 1 TO 2", False),
        ("DROP 0.1", "DROP 0.2 FROM 1 TO 2", False),
        ("PARTITION HALVES", "PARTITION 1 | 2", True),
        ("PAUSE 1", "SLOW 1 EVERY 2", True),
        ("PAUSE 1", "PAUSE 2", False),
        ("PAUSE 1", "SKEW 1 BY 2", False),
        ("SKEW 1 BY 1", "SKEW 1 BY 2", True),
        ("SKEW 1 BY 1", "SKEW 2 BY 2", False),
        ("FLAP 1 DOWN 1 UP 1", "FLAP 1 DOWN 2 UP 2", True),
        ("FLAP 1 DOWN 1 UP 1", "FLAP 2 DOWN 2 UP 2", False),
        ("CHURN EVERY 5", "CHURN EVERY 6", True),
        ("FAIL AFTER REPLY FROM 1", "FAIL BEFORE SENDING a FROM 1", True),
        ("FAIL AFTER REPLY FROM 1", "FAIL AFTER REPLY FROM 2", False),
        ("DELAY 1", "DELAY 2", False),
    ],
)
def test_a_fault_replaces_only_a_fault_that_cannot_be_active_with_it(new, old, replaces):
    assert fault(new).replaces(fault(old)) == replaces


@pytest.mark.parametrize(
    ("line", "outcome", "source", "target", "explains"),
    [
        ("DROP 0.1 FROM 1 TO 2", LOST, 1, 2, True),
        ("DROP 0.1 FROM 1 TO 2", LOST, 2, 1, False),
        ("DROP 0.1 FROM 1 TO 2", CUT, 1, 2, False),
        ("DROP 0.1", HELD, 1, 2, False),
        ("DELAY 2", HELD, 1, 9, True),
        ("DELAY 2", LOST, 1, 2, False),
        ("PARTITION HALVES", CUT, 2, 3, True),
        ("PARTITION HALVES", CUT, 3, 5, False),
        ("PARTITION MAJORITY", CUT, 3, 4, True),
        ("PARTITION MAJORITY", CUT, 1, 3, False),
        ("PARTITION MAJORITY", CUT, 4, 5, False),
        ("FLAP 2 DOWN 3 UP 1", CUT, 1, 2, True),
        ("FLAP 2 DOWN 2 UP 1", CUT, 1, 2, False),
    ],
)
def test_a_network_fault_explains_only_its_own_outcome_on_its_own_links(
    line, outcome, source, target, explains
):
    assert fault(line).can_explain(outcome, source, target, 12, [1, 2, 3, 4, 5]) == explains


@pytest.mark.parametrize(
    ("lines", "heal"),
    [
        (["DROP 0.1"], None),
        (["DROP 0.1", "DELAY 1"], "HEAL DROP"),
        (["PARTITION HALVES", "DROP 0.1"], "HEAL PARTITION"),
        (["DELAY 1", "DROP 0.1"], None),
    ],
)
def test_a_selective_heal_ends_only_the_first_of_these_faults(lines, heal):
    faults = list(map(fault, lines))
    assert find_selective_heal(faults[0], faults) == heal


def test_only_a_crash_of_the_whole_machine_cuts_the_power():
    lines = "FAIL 1", "FAIL HALF", "CHURN EVERY 5", "KILL 1", "FAIL AFTER REPLY FROM 1", "LEAVE 1"
    lines += "DROP 1", "READ k"
    assert tuple(line for line in lines if cuts_power(fault(line))) == lines[:3]


@pytest.mark.parametrize(
    ("lines", "disturbs"),
    [
        (["FAIL 1"], True),
        (["PAUSE 1"], True),
        (["RESUME 1"], True),
        (["RESTART 1"], True),
        (["FAIL AFTER REPLY FROM 1"], True),
        (["JOIN 1", "JOIN 1"], True),
        (["FAIL 2", "FAIL AFTER REPLY FROM 2", "SKEW 1 BY 2", "JOIN 9"], False),
        (["JOIN 1", "FAIL 1"], False),
    ],
)
def test_a_line_disturbs_a_leaving_peer_if_it_needs_the_peer_after_its_leave(lines, disturbs):
    assert disturbs_leaving_peer(map(fault, ["LEAVE 1", *lines])) == disturbs


@pytest.mark.parametrize(
    ("line", "label"),
    [
        ("FAIL 3", "Crash peer 3"),
        ("DELAY 2", "DELAY 2"),
        ("DROP 0.3", "Lose 3 in 10 messages"),
        ("DROP 0.3 UNTIL 20", "DROP 0.3 UNTIL 20"),
        ("DROP 0.3 FROM 1 TO 2", "DROP 0.3 FROM 1 TO 2"),
        ("FAIL REPLICAS 1 k", "Crash a replica of k"),
        ("FAIL REPLICAS 2 k", "Crash 2 replicas of k"),
        ("RESTART 3", "Restart peer 3 without disk"),
        ("RESTART 3 KEEP", "Restart peer 3"),
    ],
)
def test_a_button_has_a_short_label_only_if_that_hides_no_argument(line, label):
    assert fault(line).button_label() == label
