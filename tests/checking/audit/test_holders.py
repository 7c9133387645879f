"""When the faults explain the damage to one key of a user's store, on made-up events."""

import pytest
from tests.checking.audit.made_up import (
    OffRing,
    OnRing,
    evidence_of,
    listed,
    operation,
    removed,
    scenario_of,
    stored,
    timeout,
    written,
)

from ringscope.checking.audit.exemptions.holders import (
    find_loss_of_holders,
    find_loss_of_state,
    find_missed_write,
    find_race,
    find_split,
)
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties.fault_free import recovery_ticks

#: The time that a store on the ring has to replace a copy.
REPAIR = 73
#: The key is written to peers 2, 3 and 4, in a store that shows or hides its copies.
SHOWN = written(10)
HIDDEN = operation(10, "create", "green")


class OnDisk(OnRing):
    def on_set(self, sender, key, value):
        self.disk[key] = value


class OffRingWithMembers(OffRing):
    def tick(self):
        self.send(self.members, "set", key="a", value="b")


def since(find, *parts, tick=190, node=OnRing, settings="", key="tea", transaction=None):
    """Return the tick from which `find` exempts a wrong answer in `tick`, or None."""
    wrong = Violation("consistency", tick, "", key=key, transaction=transaction)
    return find(evidence_of(*parts, node=node, settings=settings), wrong)


def crashes(tick, *peers):
    return [f"AT {tick} FAIL {peer}" for peer in peers]


def cut(began, until, peers="1 AND 4"):
    return f"AT {began} CUT BETWEEN {peers} UNTIL {until}"


def update(tick, outcome="success", **details):
    return operation(tick, "update", "red", outcome, **details)


# --- the last copy --------------------------------------------------------------------------------

TWO_DOWN = crashes(40, 2, 3)
ALL_DOWN = crashes(40, 2, 3, 4)


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        (ALL_DOWN, 40),
        (crashes(40, 1, 2, 3, 5), None),
        ([*TWO_DOWN, "AT 50 LEAVE 4"], 52),
        ([*TWO_DOWN, f"AT {40 + REPAIR - 1} FAIL 4"], 40 + REPAIR - 1),
        ([*TWO_DOWN, f"AT {40 + REPAIR} FAIL 4"], None),
        ([*TWO_DOWN, *crashes(150, 4, 5, 1)], 150),
        (["AT 5 FAIL 2", *crashes(40, 3, 4)], 40),
        ([operation(20, "delete"), *ALL_DOWN], None),
        ([*ALL_DOWN, update(60, replicas=(1, 5))], None),
        ([*ALL_DOWN, update(60, replicas=(1, 5)), *crashes(70, 1, 5)], 70),
        ([*ALL_DOWN, update(60, replicas=()), *crashes(70, 1, 5)], 70),
        ([*ALL_DOWN, update(188, replicas=(1, 5))], 40),  # The client has asked before its end.
        ([*ALL_DOWN, update(60, "failure")], 40),
        ([*ALL_DOWN, update(60, key="jam")], 40),
        ([*ALL_DOWN, operation(60, "read")], 40),
    ],
)
def test_a_key_is_lost_from_the_stop_of_its_last_holder_until_the_next_write(parts, expected):
    assert since(find_loss_of_holders, HIDDEN, *parts) == expected


@pytest.mark.parametrize(("gap", "expected"), [(49, 89), (50, None)])
def test_a_test_of_the_course_leaves_fifty_ticks_for_a_repair(gap, expected):
    parts = HIDDEN, *TWO_DOWN, f"AT {40 + gap} FAIL 4"
    assert since(find_loss_of_holders, *parts, settings="CRUD_TEST: READ") == expected


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([cut(12, 15), *TWO_DOWN], 40),
        ([cut(13, 15), *TWO_DOWN], None),
        ([cut(5, 11), *TWO_DOWN], 40),
        ([cut(5, 10), *TWO_DOWN], None),
        ([cut(5, 15, "1 AND 5"), *TWO_DOWN], None),
        ([cut(5, 15), "AT 40 FAIL 2"], None),
        (["AT 20 FAIL 2", cut(30, 35, "3 AND 5"), "AT 150 FAIL 3"], 150),
        (["AT 20 FAIL 2", cut(30, 35, "1 AND 5"), "AT 150 FAIL 3"], None),
        ([cut(5, 15), "AT 20 FAIL 2", *crashes(150, 3, 4)], None),  # A repair has followed.
        (["AT 20 FAIL 2", "AT 25 RESTART 2", "AT 150 FAIL 3"], 150),
        (["AT 20 FAIL 2", removed(22, 2, by=[3]), "AT 25 RESTART 2", "AT 150 FAIL 3"], 150),
        (["AT 20 FAIL 2", removed(22, 2), "AT 25 RESTART 2", "AT 150 FAIL 3"], None),
        (["AT 20 FAIL 2", "AT 25 RESTART 2", "AT 100 FAIL 5", "AT 180 FAIL 3"], None),
    ],
)
def test_a_hindered_write_or_repair_may_have_missed_one_replica(parts, expected):
    assert since(find_loss_of_holders, HIDDEN, *parts) == expected


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([SHOWN, *ALL_DOWN], 40),
        ([written(10, peers=[2, 3, 4, 5]), *ALL_DOWN], None),
        ([written(10, peers=[2, 3]), *TWO_DOWN], None),
        ([written(10, peers=[2]), cut(5, 15), "AT 40 FAIL 2"], 40),
        ([SHOWN, cut(5, 15), *TWO_DOWN], None),
    ],
)
def test_visible_copies_must_have_vanished_and_a_correct_store_must_have_lost_them_too(
    parts, expected
):
    assert since(find_loss_of_holders, *parts) == expected


@pytest.mark.parametrize(
    ("node", "disk", "expected"), [(OnDisk, "KEEP", None), (OnDisk, "", 40), (OnRing, "KEEP", 40)]
)
def test_a_holder_that_returns_with_its_disk_has_the_key_again(node, disk, expected):
    parts = HIDDEN, "AT 20 FAIL 2", f"AT 25 RESTART 2 {disk}", *crashes(40, 3, 4)
    assert since(find_loss_of_holders, *parts, node=node) == expected


@pytest.mark.parametrize("find", [find_loss_of_holders, find_missed_write, find_split, find_race])
def test_these_exemptions_need_a_key_and_a_store_on_the_ring(find):
    parts = HIDDEN, update(11), cut(5, 15), removed(30, 2, by=[1]), *ALL_DOWN
    assert since(find, *parts, tick=50) is not None
    assert since(find, *parts, tick=50, node=OffRing) is None
    assert since(find, *parts, tick=50, key=None) is None


# --- more losses than the node tolerates ----------------------------------------------------------


@pytest.mark.parametrize(
    ("parts", "tick", "expected"),
    [
        (TWO_DOWN, 40 + REPAIR - 1, 40),
        (TWO_DOWN, 40 + REPAIR, None),
        (crashes(40, 1, 2, 5), 50, None),
        (["AT 20 FAIL 2", f"AT {20 + REPAIR} FAIL 3"], 100, None),
        ([*TWO_DOWN, update(60, replicas=(1, 4, 5))], 190, 40),
        ([*TWO_DOWN, update(60, replicas=(1, 4, 5)), update(150, replicas=(1, 4, 5))], 190, None),
        ([update(20), *TWO_DOWN], 190, None),
        (["AT 20 FAIL 2", update(30, replicas=(3, 4, 5)), "AT 40 FAIL 3"], 50, None),
    ],
)
def test_two_lost_replicas_weaken_a_key_until_its_repair_or_a_write_after_that(
    parts, tick, expected
):
    assert since(find_loss_of_state, HIDDEN, *parts, tick=tick) == expected


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        (["AT 20 FAIL 1", "AT 190 FAIL 2"], 190),
        (["AT 20 FAIL 1", "AT 191 FAIL 2"], None),
        ([stored(11, "green", [2]), *crashes(40, 1, 2)], 40),
        ([stored(11, "green", [5]), *crashes(40, 1, 2)], None),
        ([stored(11, "green", [5], key="jam"), *crashes(40, 1, 2)], 40),
    ],
)
def test_off_the_ring_two_crashes_count_unless_the_key_is_seen_to_be_elsewhere(parts, expected):
    assert since(find_loss_of_state, *parts, node=OffRing) == expected


@pytest.mark.parametrize(
    ("early_by", "between", "is_exempt"),
    [(1, [], True), (0, [], False), (0, ["AT 25 RESTART 1"], True), (0, [cut(25, 30)], True)],
)
def test_a_store_with_member_lists_must_repair_between_two_undisturbed_crashes(
    early_by, between, is_exempt
):
    second = 20 + recovery_ticks(scenario_of(OffRingWithMembers)) - early_by
    if "AT 25 RESTART 1" in between:
        second += 5
    parts = "AT 20 FAIL 1", *between, f"AT {second} FAIL 2"
    found = since(find_loss_of_state, *parts, node=OffRingWithMembers)
    assert found == (second if is_exempt else None)


# --- old copies -----------------------------------------------------------------------------------

HINDERED = [cut(45, 55), update(50)]
#: Peer 5 replaces peer 2 as a replica for a while.
REPLACED = ["AT 20 FAIL 2", removed(40, 2), "AT 60 RESTART 2", listed(61, 1, by=[2])]


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        (HINDERED, 50),
        ([cut(52, 55), update(50)], 50),
        ([cut(45, 55), update(50)[:1]], 50),
        ([cut(45, 55, "1 AND 5"), update(50)], None),
        ([cut(45, 55), update(50, key="jam"), operation(51, "read")], None),
        ([*HINDERED, update(100)], None),
        ([*HINDERED, timeout(100, "update", "red")], 50),
        (["AT 20 FAIL 5", update(50), removed(53, 5)], 53),
        (["AT 20 FAIL 5", update(50), removed(54, 5)], None),
        (["AT 20 FAIL 5", removed(47, 5), update(50)], 50),
        (["AT 20 FAIL 5", removed(46, 5), update(50)], None),
        (["AT 20 FAIL 5", update(50, replicas=(1, 2, 3))], 50),
        (["AT 20 FAIL 5", update(50, replicas=())], None),
        ([*REPLACED[:2], update(100, replicas=(3, 4, 5))], None),
        ([*REPLACED, update(100)], 100),
        ([*REPLACED, written(100, kind="update")], None),
        ([*REPLACED, stored(45, "green", [5]), written(100, kind="update")], 100),
        ([cut(45, 55), operation(50, "delete"), update(100), update(110)], 50),
        ([cut(45, 55), operation(50, "delete"), operation(100, "create", "red")], None),
        ([cut(45, 55), timeout(50, "delete"), update(100)], None),
    ],
)
def test_an_old_copy_may_win_from_a_write_that_missed_it_until_one_that_reached_all(
    parts, expected
):
    assert since(find_missed_write, HIDDEN, *parts) == expected


SPLIT = [removed(40, 2, by=[1])]
HEALED = [*SPLIT, listed(60, 2, by=[1])]


@pytest.mark.parametrize(
    ("parts", "tick", "expected"),
    [
        ([SHOWN, *SPLIT], 190, 40),
        ([SHOWN, removed(40, 5, by=[1])], 190, None),
        ([SHOWN, *HEALED], 60 + REPAIR - 1, 40),
        ([SHOWN, *HEALED], 60 + REPAIR, None),
        ([SHOWN, *HEALED, written(50, kind="update")], 190, 40),
        ([SHOWN, *HEALED, written(50, kind="update"), written(100, kind="update")], 190, None),
        # A hidden copy from the split may be on a peer that no later write reaches.
        ([HIDDEN, *HEALED, update(60 + REPAIR - 1)], 190, 60 + REPAIR - 1),
        ([HIDDEN, *HEALED, update(60 + REPAIR)], 190, None),
        ([*HEALED, operation(100, "create", "red")], 190, None),
        ([SHOWN, *SPLIT, written(50, kind="update"), written(100, kind="update")], 190, 40),
        ([SHOWN, *HEALED, written(100, kind="update"), written(188, kind="update")], 190, None),
        ([SHOWN, *HEALED, "AT 120 FAIL 5"], 60 + REPAIR, None),
    ],
)
def test_a_split_of_the_replicas_lasts_until_their_repair_or_until_a_write_that_reaches_all(
    parts, tick, expected
):
    assert since(find_split, *parts, tick=tick) == expected


@pytest.mark.parametrize(
    ("parts", "transaction", "expected"),
    [
        ([update(50), update(51)], None, 51),
        ([update(50), update(52)], None, None),
        ([update(50), update(51, key="jam")], None, None),
        ([update(189), update(190)], None, 190),
        ([update(190), update(191)], None, None),
        ([update(50), update(51), update(60)], None, None),
        ([update(50), update(51), update(60, "failure"), operation(70, "read")], None, 51),
        ([update(50), operation(51, "read")], None, None),
        ([update(50), operation(51, "read")], 51, 51),
        ([operation(50, "read"), update(51)], 50, 51),
        ([operation(50, "read"), operation(51, "read")], 51, None),
    ],
)
def test_overlapping_writes_race_until_the_next_write_and_a_read_only_while_it_runs(
    parts, transaction, expected
):
    assert since(find_race, *parts, transaction=transaction) == expected
