"""The edges of the exemptions, on made-up events. The tests of the search use runs."""

from unittest.mock import Mock

import pytest
from tests.checking.audit.made_up import (
    OffRing,
    OnRing,
    WithOwnLists,
    events_of,
    evidence_of,
    listed,
    operation,
    removed,
    stored,
    timeout,
    written,
)
from tests.checking.audit.stores import WithBoundedDelay, WithoutCrashes

import ringscope as rs
from ringscope.checking.audit.blame import find_dirty_read, find_late_lists, sort_violations
from ringscope.checking.audit.exemptions.key_risks import GivenUp
from ringscope.checking.audit.exemptions.table import (
    EXEMPTIONS,
    STORE_EXEMPTIONS,
    exemptions_of,
    with_exemption,
)
from ringscope.checking.audit.lost_state import find_excess_loss
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import PropertyChange, PropertySummary
from ringscope.events import CopyDropped, CopyStored, PeerStarted, TickEnded
from ringscope.peers.store.messages import make_repair_version

TEA = written(10)
ALL_DOWN = ["AT 40 FAIL 2", "AT 40 FAIL 3", "AT 40 FAIL 4"]


def since(name, violation, *parts, **options):
    """Return the tick from which the exemption `name` covers `violation`, or None."""
    return EXEMPTIONS[name].since(evidence_of(*parts, **options), violation)


def wrong(tick, name="consistency", **details):
    return Violation(name, tick, "", key="tea", **details)


def lists(*peers, kind="unlisted"):
    return Violation("completeness", 199, "", kind=kind, peers=peers)


def removal(tick, observer, member):
    return Violation("accuracy", tick, "", kind="removed-alive", peers=(observer, member))


@pytest.mark.parametrize(
    ("node", "has", "lacks"),
    [(None, "active-fault", "lost-newest"), (OffRing, "lost-newest", "active-fault")],
)
def test_each_kind_of_code_has_its_own_exemptions(node, has, lacks):
    names = exemptions_of(evidence_of(node=node).scenario)
    assert (has in names, lacks in names) == (True, False)


@pytest.mark.parametrize(
    ("node", "lines", "tick"),
    [
        (OffRing, ["AT 40 FAIL 2", "AT 50 RESTART 2", "AT 60 FAIL 2"], None),
        (OffRing, ["AT 40 FAIL 2", "AT 50 RESTART 2", "AT 60 FAIL 3"], 60),
        (OffRing, ["AT 40 FAIL 2", "AT 50 LEAVE 3"], None),
        (OffRing, ["AT 30 FAIL 1", *(f"AT 40 LEAVE {peer}" for peer in (2, 3, 4))], None),
        (OffRing, ["AT 30 FAIL 1", *(f"AT 40 LEAVE {peer}" for peer in (2, 3, 4, 5))], 42),
        (
            OffRing,
            ["AT 20 JOIN 6", "AT 30 FAIL 1", *(f"AT 40 LEAVE {n}" for n in (2, 3, 4, 5))],
            None,
        ),
        (None, [*ALL_DOWN, "AT 50 RESTART 2", "AT 60 RESTART 3"], 60),
        (None, [*ALL_DOWN, "AT 50 RESTART 2", "AT 60 RESTART 3 KEEP"], None),
    ],
)
def test_by_default_one_peer_may_lose_its_state(node, lines, tick):
    assert since("lost-newest", wrong(100), *lines, node=node) == tick


@pytest.mark.parametrize(("crash", "tick"), [(40, 40), (42, 42), (43, None)])
def test_state_that_is_lost_while_a_read_is_pending_exempts_its_answer(crash, tick):
    read_until_42 = operation(38, "read", "old", took=4)
    parts = TEA, "AT 30 FAIL 2", read_until_42, f"AT {crash} FAIL 3"
    assert since("lost-newest", wrong(42), *parts, node=OffRing) == tick


SPLIT = [TEA, removed(40, 2, by=[1])]
HEALED = [*SPLIT, listed(60, 2, by=[1])]


@pytest.mark.parametrize(
    ("parts", "tick", "expected"),
    [
        (SPLIT, 39, None),
        (SPLIT, 40, 40),
        ([TEA, removed(40, 5, by=[1])], 50, None),  # Peer 5 has nothing to do with the key.
        ([TEA, stored(20, "green", [5]), removed(40, 5, by=[1])], 50, 40),
        ([TEA, removed(20, 2, by=[1])], 50, None),  # Peer 2 started only T_CLEANUP ago.
        ([TEA, removed(21, 2, by=[1])], 50, 21),
        ([TEA, "AT 30 FAIL 2", removed(40, 2)], 50, None),
        (HEALED, 60, 40),
        (HEALED, 61, None),
        ([*SPLIT, "AT 60 FAIL 2"], 61, None),
        ([*HEALED, operation(59, "read", "green", took=6)], 150, 40),
        ([*HEALED, operation(50, "read"), written(70, "red", kind="update")], 73, None),
        ([*HEALED, operation(50, "read"), written(60, "red", kind="update")], 150, 40),
        ([*HEALED, operation(50, "read"), timeout(70, "update", "red")], 150, 40),
        ([*HEALED, operation(50, "read"), operation(70, "read", "green")], 150, 40),
    ],
)
def test_a_split_covers_a_key_until_it_ends_or_until_a_write_if_the_key_was_used(
    parts, tick, expected
):
    assert since("split", wrong(tick), *parts) == expected


@pytest.mark.parametrize(
    ("settings", "expected"),
    [("", 40), ("READ_QUORUM: 3", 40), ("READ_QUORUM: 3\nWRITE_QUORUM: 3", None)],
)
def test_a_split_does_not_cover_a_coordinator_that_lowers_its_quorum(settings, expected):
    assert since("split", wrong(50), *SPLIT, settings=settings) == expected


NEWER = written(20, "red", [2, 3], kind="update")
TWO_DOWN = ALL_DOWN[:2]


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([TEA, *TWO_DOWN], None),
        ([TEA, NEWER, *TWO_DOWN], 40),
        ([TEA, timeout(20, "update", "red"), stored(21, "red", [2, 3]), *TWO_DOWN], None),
        ([TEA, stored(21, "red", [2, 3]), operation(30, "read", "red"), *TWO_DOWN], 40),
        ([TEA, stored(21, None, [2, 3]), operation(30, "read", None, "failure"), *TWO_DOWN], 40),
        ([stored(21, "red", [2, 3]), operation(30, "create", "x", "failure"), *TWO_DOWN], 40),
        ([stored(21, "red", [2, 3]), operation(30, "read", None, "failure"), *TWO_DOWN], None),
        ([TEA, [CopyDropped(30, peer, "tea") for peer in (2, 3, 4)]], None),
        ([TEA, [CopyDropped(30, 4, "tea")], *TWO_DOWN], 40),
        # The store must wait for the peers that crashed within T_FAIL ticks of the last one.
        ([TEA, *ALL_DOWN, "AT 45 FAIL 1", "AT 50 FAIL 5"], None),
        ([TEA, *ALL_DOWN, "AT 45 FAIL 1", "AT 51 FAIL 5"], 40),
        ([TEA, "AT 35 FAIL 1", *ALL_DOWN, operation(38, "read", "green"), "AT 45 FAIL 5"], 40),
        ([TEA, "AT 35 FAIL 1", *ALL_DOWN, operation(37, "read", "green"), "AT 45 FAIL 5"], None),
    ],
)
def test_a_key_is_lost_if_the_newest_version_that_a_client_saw_is_only_on_crashed_peers(
    parts, expected
):
    assert since("lost-replicas", wrong(100), *parts) == expected


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([TEA, *ALL_DOWN], 40),
        ([TEA, *TWO_DOWN], None),
        (ALL_DOWN, None),
        ([TEA, [CopyDropped(30, peer, "tea") for peer in (2, 3, 4)], *ALL_DOWN], None),
        ([operation(10, "create", "x"), *ALL_DOWN, "AT 50 FAIL 1", "AT 60 FAIL 5"], 60),
    ],
)
def test_a_students_key_is_lost_with_its_last_holder_or_with_the_last_peer(parts, expected):
    assert since("lost-holders", wrong(100), *parts) == expected


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        (["AT 53 DROP 0.5 UNTIL 60"], 50),
        (["AT 54 DROP 0.5 UNTIL 60"], None),
        (["AT 40 DROP 0.5 UNTIL 48"], 50),
        (["AT 40 DROP 0.5 UNTIL 47"], None),
        (["AT 20 FAIL 5", removed(47, 5)], 50),
        (["AT 20 FAIL 5", removed(46, 5)], None),
        ([stored(53, "x", key="jam", cause="stabilisation")], 50),
        ([stored(54, "x", key="jam", cause="stabilisation")], None),
        (["AT 70 DROP 0.5 UNTIL 75", stored(72, "x", cause="stabilisation")], 72),
        (["AT 20 DROP 0.5 UNTIL 25", stored(22, "x", cause="stabilisation")], None),
        (["AT 70 PAUSE 5 UNTIL 75", removed(90, 5)], 90),
        ([removed(90, 5)], None),
        (["AT 70 DROP 0.5 UNTIL 75", operation(72, "read"), written(73, key="jam")], None),
    ],
)
def test_a_replica_may_miss_a_write_within_three_ticks_of_a_fault_or_a_repair(parts, expected):
    assert since("missed-write", wrong(199, "replicas"), written(50), *parts) == expected


@pytest.mark.parametrize(("transaction", "expected"), [(72, 72), (90, None)])
def test_a_read_during_a_fault_may_fail_but_a_later_read_may_not(transaction, expected):
    parts = TEA, "AT 70 DROP 0.5 UNTIL 75", timeout(72), timeout(90)
    violation = wrong(transaction + 10, "progress", transaction=transaction)
    assert since("replicas-disagree", violation, *parts) == expected


PAUSED = ["AT 30 PAUSE 5 UNTIL 60", removed(50, 5, by=[1])]


@pytest.mark.parametrize(
    ("parts", "violation", "expected"),
    [
        (PAUSED, lists(1, 5), 50),
        (PAUSED, lists(2, 3), None),
        (PAUSED, lists(2, 3, kind="different-lists"), 50),
        (PAUSED, wrong(49, "progress"), None),
        (PAUSED, wrong(49, "replicas"), 50),  # The copies count as they are at the end.
        ([*PAUSED, listed(70, 5, by=[1])], lists(1, 5), None),
        ([*PAUSED, removed(55, 5, by=[2])], lists(1, 5), 50),
        ([*PAUSED, removed(55, 5, by=[2])], lists(kind="different-lists"), 50),
        ([removed(50, 5, by=[1])], lists(1, 5), None),
        (["AT 20 FAIL 5", "AT 30 DROP 0.5", removed(50, 5)], lists(1, 5), None),
    ],
)
def test_a_student_need_not_take_back_a_live_peer_that_was_removed_after_a_fault(
    parts, violation, expected
):
    assert since("removed-for-good", violation, *parts) == expected


RETURNED = [TEA, "AT 30 FAIL 2", "AT 40 RESTART 2"]
LISTS_OTHERS = [listed(50, peer, by=[2]) for peer in (1, 3, 4, 5)]


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([TEA, "AT 30 FAIL 2"], None),
        (RETURNED, 40),
        ([*RETURNED, *LISTS_OTHERS], 40),  # Peer 2 has no copy yet.
        ([*RETURNED, *LISTS_OTHERS, stored(60, "green")], None),
        ([*RETURNED, *LISTS_OTHERS, stored(60, "green", [2])], 40),
        ([*RETURNED, *LISTS_OTHERS[1:], stored(60, "green")], 40),
        ([*RETURNED, *LISTS_OTHERS, stored(60, "green"), removed(70, 2, by=[1])], 70),
        ([TEA, removed(70, 2, by=[1])], None),  # Peer 2 has never been away.
        ([TEA, "AT 30 FAIL 1", "AT 40 RESTART 1"], None),
        ([TEA, "AT 30 FAIL 1", "AT 40 RESTART 1", operation(60, "read")], 60),
        ([TEA, "AT 40 LEAVE 2", stored(60, "green", [3, 4, 5])], 40),
        ([TEA, "AT 40 LEAVE 2", removed(50, 2), stored(60, "green", [3, 4, 5])], None),
    ],
)
def test_a_peer_that_leaves_or_returns_covers_its_keys_until_lists_and_copies_are_right(
    parts, expected
):
    assert since("left-or-returned", wrong(199, "replicas"), *parts) == expected


@pytest.mark.parametrize(
    ("fault", "violation", "expected"),
    [
        ("AT 30 SKEW 5 BY 9", lists(1, 2), 30),
        ("AT 30 PAUSE 5", lists(1, 2), None),
        ("AT 30 PAUSE 5", lists(1, 2, kind="different-lists"), 30),
        ("AT 30 PAUSE 1", lists(2, kind="outsider"), 30),
        ("AT 30 CUT BETWEEN 3 AND 4", lists(2, kind="outsider"), None),
        ("AT 30 PAUSE 5", wrong(199, "replicas"), 30),  # It has a spare copy.
        ("AT 30 PAUSE 1", wrong(199, "replicas"), None),
    ],
)
def test_an_active_fault_covers_only_what_it_can_hinder(fault, violation, expected):
    assert since("active-fault", violation, written(10, peers=[2, 5]), fault) == expected


@pytest.mark.parametrize(
    ("node", "kind", "expected"),
    [
        (None, "unlisted", 50),
        (None, "no-group", None),
        (OnRing, "no-group", 50),
        (WithOwnLists, "unlisted", None),
    ],
)
def test_a_group_without_members_covers_only_the_lists_that_ringscope_keeps(node, kind, expected):
    outage = [f"AT 40 FAIL {peer}" for peer in range(1, 6)]
    assert since("no-member", lists(kind=kind), *outage, "AT 50 RESTART 1", node=node) == expected


@pytest.mark.parametrize(
    ("parts", "node", "expected"),
    [
        ([removed(50, 5, by=[1])], WithOwnLists, 30),  # Peer 2 may have heard it from peer 1.
        ([removed(51, 5, by=[1])], WithOwnLists, None),
        ([removed(50, 5, by=[1])], None, None),
        (["AT 35 CUT BETWEEN 5 AND 3"], None, 35),
        (["AT 35 CUT BETWEEN 2 AND 3,4"], None, 35),
        (["AT 35 PAUSE 3"], None, None),
    ],
)
def test_a_cut_between_1_and_5_lets_peer_2_remove_5_only_for_a_further_reason(
    parts, node, expected
):
    cut = "AT 30 CUT BETWEEN 1 AND 5"
    assert since("silence", removal(50, 2, 5), cut, *parts, node=node) == expected


@pytest.mark.parametrize(
    ("parts", "options", "expected"),
    [
        (["AT 50 FAIL 4"], {}, 50),
        (["AT 51 FAIL 4"], {}, None),
        (["AT 40 FAIL 4"], {"settings": "FANOUT: 4"}, None),  # Each peer gossips to all others.
        (["AT 40 FAIL 4"], {"node": WithOwnLists}, None),
        (["AT 30 FAIL 4", "AT 40 FAIL 3"], {}, 30),
        ([], {"settings": "FANOUT: 2"}, 0),
        ([], {"settings": "T_CLEANUP: 19"}, 0),
    ],
)
def test_chance_explains_a_removal_if_gossip_can_miss_a_peer(parts, options, expected):
    assert since("not-promised", removal(50, 1, 2), *parts, **options) == expected


@pytest.mark.parametrize(("chosen", "counts"), [((), (0, 1)), (["consistency"], (1, 0))])
def test_a_promised_property_counts_although_it_is_exempt(chosen, counts):
    violated = PropertySummary("consistency", "violated", "", 100, False, "wrong-answer", "tea")
    recovered = PropertySummary("agreement", "holds", "", 50, True)
    found = sort_violations(
        evidence_of(TEA, *ALL_DOWN), [violated, recovered], STORE_EXEMPTIONS, chosen
    )
    assert tuple(map(len, found)) == counts


@pytest.mark.parametrize(
    ("names", "count"), [(["assumptions"], 0), (["assumptions", "consistency"], 1)]
)
def test_a_run_outside_the_assumptions_is_exempt_only_if_a_guarantee_failed(names, count):
    verdicts = [PropertySummary(name, "open", "", None, True, "outside") for name in names]
    counted, exempt = sort_violations(evidence_of(), verdicts, STORE_EXEMPTIONS)
    assert (counted, [found.excuse_name for found in exempt]) == ([], ["outside"] * count)


@pytest.mark.parametrize(
    ("fault", "statuses", "missed"),
    [
        ("AT 90 PAUSE 5", ["violated", "holds"], 89),
        ("AT 89 PAUSE 5", ["violated", "holds"], None),
        ("AT 30 PAUSE 5 UNTIL 95", ["violated", "violated"], None),
        ("AT 30 PAUSE 5 UNTIL 95", ["violated", "holds", "violated"], 109),
    ],
)
def test_late_member_lists_count_unless_they_were_exempt_at_their_deadline(fault, statuses, missed):
    changes = [
        PropertyChange(90 + 10 * index, "completeness", status, "")
        for index, status in enumerate(statuses)
    ]
    late = find_late_lists(evidence_of(fault), changes, STORE_EXEMPTIONS)
    assert (late and late.tick) == missed


@pytest.mark.parametrize(("crashes", "tick"), [(0, 40), (1, 50), (2, 60), (3, None)])
def test_declared_crashes_are_the_number_of_peers_that_may_lose_their_state(crashes, tick):
    scenario = Mock(peers=5, assumptions=rs.Assumptions(crashes=crashes))
    scenario.capabilities.uses_disk = False
    events = events_of("AT 40 FAIL 1", "AT 50 FAIL 2", "AT 60 FAIL 3")
    assert find_excess_loss(scenario, events) == tick


def test_a_read_of_a_failed_write_is_no_bug_after_a_broken_assumption():
    dirty = operation(20, "create", "green", "failure"), operation(60, "read", "green")
    runs = (evidence_of(*dirty, f"AT {tick} FAIL 5", node=WithoutCrashes) for tick in (62, 63))
    assert [bool(find_dirty_read(run)) for run in runs] == [False, True]


def test_the_replicas_of_an_operation_may_disagree_from_the_earliest_cause_on():
    parts = written(50), "AT 48 DROP 0.5 UNTIL 75", timeout(72)
    assert since("replicas-disagree", wrong(82, "progress", transaction=72), *parts) == 50


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([NEWER, operation(50, "read")], 50),
        ([NEWER, operation(50, "read", key="jam")], None),
        ([operation(50, "read"), operation(51, "read")], None),
        ([operation(50, "read"), operation(51, "update", "red")], 51),
        ([written(50, "red", kind="update")], None),
    ],
)
def test_quorums_that_do_not_overlap_cover_a_key_whose_copies_may_differ(parts, expected):
    assert since("quorum-gap", wrong(52), TEA, *parts, settings="READ_QUORUM: 1") == expected


@pytest.mark.parametrize(
    ("parts", "expected"),
    [([TEA, "AT 40 LEAVE 5"], 40), ([TEA], None), (["AT 40 LEAVE 5"], None)],
)
def test_a_used_key_is_at_risk_when_the_last_member_leaves(parts, expected):
    others = [f"AT 30 FAIL {peer}" for peer in (1, 2, 3, 4)]
    assert since("all-leaving", wrong(100), *others, *parts) == expected


@pytest.mark.parametrize(("listed_again", "is_split"), [([1, 3], False), ([1], True)])
def test_a_split_lasts_until_every_member_lists_all_others(listed_again, is_split):
    parts = removed(10, 2, by=[3]), removed(40, 2, by=[1]), listed(60, 2, by=listed_again)
    assert evidence_of(*parts).group.is_split == is_split


def test_cpp_has_the_exemptions_of_the_assignment():
    assert "missed-write" in exemptions_of(Mock(capabilities=Mock(kind="C++")))


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        (operation(69, "read", "red", took=3), None),
        (operation(71, "read", "red"), None),
        (operation(69, "create", "x", "failure", took=3), 40),
        (operation(71, "create", "x", "failure"), 40),
    ],
)
def test_a_write_does_not_end_a_split_if_it_overlaps_a_create(other, expected):
    parts = *HEALED, operation(50, "read"), written(70, "red", kind="update"), other
    assert since("split", wrong(150), *parts) == expected


@pytest.mark.parametrize(("began", "expected"), [(39, None), (40, 40), (60, 40), (61, None)])
def test_a_repair_that_began_in_a_split_may_bring_an_old_value_back_later(began, expected):
    repair = [CopyStored(80, 3, "tea", "green", (began, 1, 0), "repair")]
    assert since("split", wrong(150), *HEALED, repair, settings="RULES: 8") == expected


@pytest.mark.parametrize(("tick", "expected"), [(40 + 20 + 6, 30), (40 + 20 + 7, None)])
def test_a_declared_delay_explains_a_removal_only_soon_after_a_restart(tick, expected):
    parts = "AT 30 DELAY 5", "AT 35 FAIL 5", "AT 40 RESTART 5"
    assert since("silence", removal(tick, 1, 5), *parts, node=WithBoundedDelay) == expected


def test_a_leaving_peer_still_knows_the_members_that_can_take_its_keys():
    assert since("all-leaving", wrong(100), TEA, "AT 40 LEAVE 2") is None


def test_the_first_of_several_returned_peers_starts_the_exemption_of_the_lists():
    back = "AT 30 FAIL 2", "AT 30 FAIL 3", "AT 40 RESTART 2", "AT 45 RESTART 3"
    parts = *back, removed(70, 2), removed(70, 3)
    assert since("left-or-returned", lists(kind="different-lists"), *parts) == 40


@pytest.mark.parametrize(("until", "expected"), [(78, 30), (77, None)])
def test_a_wrong_clock_explains_a_removal_until_the_recovery_time_is_over(until, expected):
    assert since("silence", removal(150, 1, 5), f"AT 30 SKEW 5 BY 9 UNTIL {until}") == expected


def test_a_split_that_returns_needs_a_write_after_its_second_end():
    first = *HEALED, operation(50, "read")
    second = removed(70, 2, by=[1]), written(75, "red", kind="update"), listed(90, 2, by=[1])
    assert since("split", wrong(150), *first, *second) == 40


def test_a_returned_peer_covers_a_key_of_which_it_has_a_spare_copy():
    parts = TEA, stored(20, "green", [5]), "AT 30 FAIL 5", "AT 40 RESTART 5"
    assert since("left-or-returned", wrong(199, "replicas"), *parts) == 40


def test_a_read_that_timed_out_has_not_seen_a_failed_write():
    events = operation(20, "create", "green", "failure"), timeout(60, "read", "green")
    assert find_dirty_read(evidence_of(*events)) is None


@pytest.mark.parametrize(
    ("parts", "expected"),
    [(["AT 30 FAIL 2", removed(40, 2)], set()), ([removed(40, 2, by=[1])], {2})],
)
def test_only_a_removed_live_member_is_taken_for_dead(parts, expected):
    group = evidence_of(*parts).group
    assert group.is_split == bool(expected)
    assert set(filter(group.is_taken_for_dead, range(1, 6))) == expected


#: Peer 1 cannot reach the holder 2, and has removed everybody.
ALONE = ["AT 30 CUT BETWEEN 1 AND 2", *(removed(60, peer, by=[1]) for peer in (2, 3, 4, 5))]
NEW_PEER = ["AT 70 JOIN 6", listed(80, 6, by=[1])]


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([TEA, *ALONE, *NEW_PEER], 80),
        ([TEA, *ALONE], None),
        ([TEA, *ALONE[1:], *NEW_PEER], None),
        ([TEA, *ALONE[:-1], *NEW_PEER], None),  # With peer 5, it has a quorum anyway.
        ([TEA, *ALONE, "AT 65 FAIL 2", *NEW_PEER], None),
        ([TEA, *ALONE, "AT 65 FAIL 2", "AT 70 RESTART 2 KEEP", *NEW_PEER], 80),
        ([TEA, *ALONE, "AT 65 FAIL 2", "AT 71 RESTART 2 KEEP", *NEW_PEER], None),
        ([TEA, *ALONE, "AT 65 FAIL 5", "AT 70 RESTART 5", listed(80, 5, by=[1])], 80),
        ([TEA, *ALONE, "AT 65 FAIL 5", "AT 70 RESTART 5 KEEP", listed(80, 5, by=[1])], None),
        ([operation(10, "read", outcome="failure", via=2), *ALONE, *NEW_PEER], 80),
        ([timeout(10, via=2), *ALONE, *NEW_PEER], None),
    ],
)
def test_a_peer_that_is_cut_off_from_a_key_may_form_a_second_quorum_with_an_empty_peer(
    parts, expected
):
    assert since("second-quorum", wrong(100), *parts) == expected


@pytest.mark.parametrize(("dropped", "expected"), [((1, 3, 4, 5), 42), ((1, 3, 4), None)])
def test_a_holder_that_lists_no_member_may_take_its_key_along(dropped, expected):
    removals = [removed(30, peer, by=[2]) for peer in dropped]
    assert since("all-leaving", wrong(42), TEA, *removals, "AT 40 LEAVE 2") == expected


@pytest.mark.parametrize(("holders", "expected"), [([1], 40), ([1, 5], None)])
def test_a_lost_key_is_safe_again_once_a_write_quorum_has_its_newest_version(holders, expected):
    copies = [CopyStored(60, peer, "tea", "green", (11, 10, 0), "disk") for peer in holders]
    assert since("lost-replicas", wrong(100), TEA, *ALL_DOWN, copies) == expected


@pytest.mark.parametrize(("disk", "expected"), [("KEEP", False), ("", True)])
def test_a_version_has_vanished_unless_a_holder_returns_with_its_disk(disk, expected):
    run = evidence_of(TEA, *ALL_DOWN, f"AT 50 RESTART 2 {disk}")
    assert run.show(GivenUp(run.scenario, "tea")).copies.has_vanished == expected


@pytest.mark.parametrize(("write", "expected"), [([], 40), (written(60, peers=[1]), None)])
def test_a_students_key_stays_lost_until_it_is_written_again(write, expected):
    assert since("lost-holders", wrong(100), TEA, *ALL_DOWN, write) == expected


@pytest.mark.parametrize(("lost_by", "expected"), [(3, None), (2, 35)])
def test_a_promise_about_delays_does_not_cover_lost_messages(lost_by, expected):
    parts = "AT 30 DELAY 5", f"AT 35 CUT BETWEEN 1 AND {lost_by}"
    assert since("silence", removal(50, 1, 2), *parts, node=WithBoundedDelay) == expected


@pytest.mark.parametrize(
    ("parts", "tick", "expected"),
    [
        (["AT 30 CUT BETWEEN 3 AND 4 UNTIL 40"], 29, None),
        (["AT 30 CUT BETWEEN 3 AND 4 UNTIL 40"], 30, 30),
        (["AT 30 CUT BETWEEN 3 AND 4 UNTIL 40"], 40 + 72, 30),
        (["AT 30 CUT BETWEEN 3 AND 4 UNTIL 40"], 40 + 73, None),
        (["AT 10 FAIL 2", "AT 100 RESTART 2"], 100 + 72, 100),
        (["AT 10 FAIL 2", "AT 100 RESTART 2"], 100 + 73, None),
    ],
)
def test_chance_explains_a_removal_only_within_the_time_to_recover(parts, tick, expected):
    assert since("not-promised", removal(tick, 1, 2), *parts) == expected


@pytest.mark.parametrize(("began", "expected"), [(39, None), (60, 40), (61, None), (None, None)])
def test_the_version_of_a_repair_says_whether_it_began_in_the_split(began, expected):
    version = (50, 10, 0) if began is None else make_repair_version((11, 10, 0), began, 1)
    repair = [CopyStored(80, 3, "tea", "green", version, "repair")]
    assert since("split", wrong(150), *HEALED, repair) == expected


@pytest.mark.parametrize(("time", "expected"), [(11, None), (12, 40)])
def test_a_repair_that_outranks_a_lost_version_keeps_the_key_at_risk(time, expected):
    repair = [CopyStored(60, peer, "tea", "green", (time, 10, 0), "repair") for peer in (1, 5)]
    assert since("lost-replicas", wrong(100), TEA, *ALL_DOWN, repair) == expected


@pytest.mark.parametrize(
    ("fault", "violation", "expected"),
    [
        ("AT 30 DUPLICATE 0.5", lists(1, 2), None),
        ("AT 30 CUT BETWEEN 2 AND 4", lists(1, 2), 30),
        ("AT 30 CUT BETWEEN 2 AND 4 UNTIL 199", lists(1, 2), None),
    ],
)
def test_an_active_fault_must_block_one_link_of_a_peer_at_the_end(fault, violation, expected):
    assert since("active-fault", violation, fault) == expected


@pytest.mark.parametrize(
    ("fault", "expected"),
    [("AT 30 SKEW 2 BY 9", 30), ("AT 30 SKEW 3 BY 9", None), ("AT 30 SLOW 2 EVERY 3", None)],
)
def test_a_declared_delay_leaves_only_the_clocks_of_the_two_peers_as_a_reason(fault, expected):
    assert since("silence", removal(50, 1, 2), fault, node=WithBoundedDelay) == expected


@pytest.mark.parametrize(("peers", "expected"), [((1, 2), 40), ((1, 3), None)])
def test_a_returned_peer_covers_only_the_list_entries_about_itself(peers, expected):
    assert since("left-or-returned", lists(*peers), *RETURNED, removed(70, 2)) == expected


@pytest.mark.parametrize(("down", "members"), [((5,), {1, 2, 3, 4}), (range(1, 6), {5})])
def test_a_peer_that_starts_a_group_is_a_member_only_if_the_first_group_is_gone(down, members):
    crashes = [f"AT 40 FAIL {peer}" for peer in down]
    assert evidence_of(*crashes, [PeerStarted(50, 5, True)]).group.members == members


def test_a_write_is_lost_in_the_ticks_from_its_last_running_holder_to_its_last_disk():
    wiped = [f"AT {tick} RESTART {peer}" for tick, peer in ((50, 2), (55, 3), (60, 4))]
    run = evidence_of(TEA, *ALL_DOWN, *wiped, [TickEnded(tick, 0, 0, 0) for tick in range(200)])
    assert run.critical_ticks(wrong(150, "durability", kind="lost-write")) == (40, 60)


@pytest.mark.parametrize(("value", "exemption"), [("green", "lost-replicas"), ("junk", "")])
def test_no_exemption_covers_a_value_that_nobody_wrote(value, exemption):
    run = evidence_of(TEA, *ALL_DOWN, operation(60, "read", value))
    violation = wrong(62, kind="wrong-answer", transaction=60)
    assert with_exemption(violation, run, STORE_EXEMPTIONS).excuse_name == exemption


@pytest.mark.parametrize(("cut", "peers"), [([], {2}), (["AT 55 CUT BETWEEN 3 AND 5"], {2, 3})])
def test_a_restarted_member_takes_an_unlisted_peer_for_dead_only_across_a_fault(cut, peers):
    back = "AT 45 FAIL 5", "AT 50 RESTART 5", listed(51, 1, by=[5])
    group = evidence_of(*SPLIT, *back, *cut).group
    assert set(filter(group.is_taken_for_dead, range(1, 6))) == peers
