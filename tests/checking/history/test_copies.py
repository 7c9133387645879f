"""The member lists and the copies of keys, as the trackers derive them from events."""

import pytest
from tests.checking.history.made_up import (
    answer,
    crash,
    feed,
    group,
    request,
    start,
    stored,
    with_ticks,
    write,
)

from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.damage import DamageChange, DamageTracker, list_damaged_keys
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.written_keys import WrittenKeys
from ringscope.events import (
    CopyDropped,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    PeerLeaving,
    PeerLeft,
)
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.peers.ring import Placement, Ring


def trackers(*events, peers=4, placement=Placement()):  # noqa: B008
    matrix = MembershipMatrix()
    copies = CopyTracker(matrix, placement)
    written = WrittenKeys(copies, has_versions=True)
    feed([matrix, copies, written], [*group(peers), *events])
    return matrix, copies, written


@pytest.mark.parametrize(
    ("events", "is_up", "is_member", "is_live"),
    [
        ([], True, True, True),
        ([PeerLeaving(5, 4)], True, True, False),
        ([PeerLeaving(5, 4), PeerLeft(6, 4)], False, False, False),
        ([crash(5, 4), start(6, 4)], True, False, False),
        ([PeerLeaving(5, 4), crash(5, 4), start(6, 4), MembersJoined(7, [4], [1])],
         True, True, True),
    ],
)  # fmt: skip
def test_live_member_is_up_has_joined_and_is_not_leaving(events, is_up, is_member, is_live):
    matrix, _, _ = trackers(*events)
    assert (matrix.is_up(4), matrix.is_member(4)) == (is_up, is_member)
    assert matrix.live_members().tolist() == [True, True, True, is_live]
    assert (matrix.is_up(5), matrix.is_member(5)) == (False, False)


def test_removal_ends_a_suspicion_and_a_crash_empties_the_list():
    suspicions = MembersSuspected(5, [1, 2, 3], [4, 4, 4])
    matrix, _, _ = trackers(suspicions, MembersRemoved(6, [1], [4]), crash(7, 2))
    assert matrix.counts() == (3, 2 + 3 + 3, 1)
    feed([matrix], [MembersRemoved(8, [3], [4])])
    assert matrix.unlisted_members().tolist() == [False, False, False, True]


@pytest.mark.parametrize("count", [1, 50])
def test_matrix_grows_for_a_member_that_has_not_started(count):
    matrix, _, _ = trackers(MembersJoined(5, [1] * count, [6] * count))
    assert matrix.listed.shape == (6, 6)
    assert matrix.listed[0].tolist() == [False, True, True, True, False, True]


@pytest.mark.parametrize(
    ("events", "is_right"),
    [
        ([], {0: True, 1: True, 2: True}),
        ([MembersJoined(5, [1], [2])], {0: True, 1: True, 2: True}),
        ([crash(5, 3), MembersRemoved(6, [2], [3])], {0: False, 1: True}),
        ([crash(5, 3), start(6, 3), MembersJoined(7, [3], [1])], {0: True, 1: True, 2: False}),
        ([crash(5, 3), start(6, 3), MembersJoined(7, [3, 3], [1, 2])], {0: True, 1: True, 2: True}),
    ],
)
def test_view_of_the_ring_is_right_if_it_has_exactly_the_live_members(events, is_right):
    members, numbers, expected = trackers(*events, peers=3)[0].rings()
    assert dict(zip(members, (number == expected for number in numbers), strict=True)) == is_right


@pytest.mark.parametrize("placement", [Placement(3, 1), Placement(2, 4), Placement(5, 2)])
def test_replica_set_follows_the_ring_of_the_live_members(placement):
    matrix, copies, _ = trackers(placement=placement)
    for members, event in ([1, 2, 3, 4], crash(5, 2)), ([1, 3, 4], crash(6, 1)):
        ring = Ring(members, *placement)
        for key in "abcdefghijkl":
            assert copies.replica_set(key) == tuple(ring.replicas(key))
        feed([matrix, copies], [event])


def test_key_has_changed_after_a_write_or_a_change_of_the_ring():
    matrix, copies, _ = trackers(stored(1, 1, "v", key="a"), stored(1, 1, "v", key="b"))
    for event, changed in [
        (MembersSuspected(2, [1], [2]), ["a", "b"]),
        (MembersSuspected(3, [1], [3]), []),
        (stored(4, 1, "w", 2, "a"), ["a"]),
        (crash(5, 4), ["a", "b"]),
        (CopyDropped(6, 1, "b"), ["b"]),
    ]:
        assert sorted(feed([matrix, copies], [event]).changes()) == changed


TWO = [stored(1, 1, "v"), stored(1, 2, "v")]


@pytest.mark.parametrize(
    ("events", "counts", "existing", "lost", "newest", "holders"),
    [
        ([], (2, 1), 1, 0, 1, [1, 2]),
        ([stored(2, 3, "v"), stored(2, 4, "v")], (4, 0), 1, 0, 1, [1, 2, 3, 4]),
        ([stored(2, 2, "w", 2)], (2, 1), 1, 0, 2, [2]),
        ([stored(2, 2, None, 2)], (1, 0), 0, 0, 2, []),
        ([stored(2, 2, None, 0)], (1, 2), 1, 0, 1, [1]),
        ([stored(2, 2, None, 0), stored(3, 2, "v")], (2, 1), 1, 0, 1, [1, 2]),
        ([stored(2, 1, "w", 3), stored(2, 2, None, 2), stored(3, 1, "v")], (1, 0), 0, 0, 2, []),
        ([crash(2, 1), PeerLeft(2, 2)], (0, 2), 0, 1, None, []),
        ([CopyDropped(2, 1, "k"), CopyDropped(2, 2, "k"), crash(3, 2)], (0, 0), 0, 0, None, []),
        ([crash(2, 1), stored(3, 2, None, 2), crash(4, 2)], (0, 0), 0, 0, None, []),
        ([crash(2, 1), crash(2, 2), stored(3, 3, "v")], (1, 1), 1, 0, 1, [3]),
    ],
)
def test_key_exists_if_its_newest_copy_has_a_value_and_is_lost_only_by_a_crash(
    events, counts, existing, lost, newest, holders
):
    _, copies, written = trackers(*TWO, *events)
    assert (copies.counts(), copies.stored(), copies.lost()) == (counts, existing, lost)
    assert copies.newest("k") == (newest and ((newest, newest, 1), bool(holders)))
    assert written.list_holders("k") == holders


def test_key_is_written_from_a_successful_write_until_a_delete_starts():
    _, _, written = trackers(
        answer(1, 1, "create", key="a"), answer(1, 2, "update", key="b"),
        answer(1, 3, "read", key="c"), answer(1, 4, "create", "timeout", key="d"),
        answer(1, 5, "create", key="e"), request(2, 6, "delete", key="e"),
        request(2, 7, "read", key="a"),
    )  # fmt: skip
    assert list(written.keys) == ["a", "b"]


def damage_of(*events):
    return feed([DamageTracker(Placement())], with_ticks([*write(2, 1, "old"), *events])).changes


def spread(tick, value, *peers):
    return [stored(tick, peer, value, cause="stabilisation") for peer in peers]


OUTAGE = [crash(20, 3), crash(20, 1), PeerLeft(20, 2)]
DROPS = [CopyDropped(20, peer, "k") for peer in (1, 2, 3)]
NEW = write(10, 2, "new", (1, 2))
DELETED = write(10, 2, None, (1, 2))
RETURNED = [*DELETED, *spread(20, "old", 1)]


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        (OUTAGE[:2], []),
        (OUTAGE, [(20, "unheld", 1)]),
        ([*OUTAGE, *spread(30, "old", 4)], [(20, "unheld", 1), (30, "unheld", 0)]),
        (DROPS, [(25, "unheld", 1)]),
        ([*DROPS, crash(22, 1), *spread(25, "old", 4)], []),
        ([*DROPS, *spread(23, "old", 4), CopyDropped(30, 4, "k")], [(35, "unheld", 1)]),
        ([request(19, 2, "delete"), *DROPS], []),
        ([request(19, 2, "read"), *DROPS], [(25, "unheld", 1)]),
        ([request(19, 2, "delete", request="delete k"), *DROPS], [(25, "unheld", 1)]),
        ([*write(19, 2, None, (), outcome="timeout"), *DROPS], []),
        ([*write(28, 2, None, (), outcome="failure")[:1], *OUTAGE], [(20, "unheld", 1)]),
        ([*write(19, 2, None, (), outcome="failure"), *DROPS], [(26, "unheld", 1)]),
        ([*OUTAGE, *write(30, 2, None, (4,), outcome="timeout")], [(20, "unheld", 1)]),
        ([*OUTAGE, *write(30, 2, None, (4,))], [(20, "unheld", 1), (32, "unheld", 0)]),
        (write(10, 2, "hidden", (), key="other"), []),
        ([*NEW, crash(20, 1)], []),
        ([*NEW, *OUTAGE[1:]], [(20, "wrong", 1)]),
        ([*NEW, *OUTAGE[1:], crash(30, 3)],
         [(20, "wrong", 1), (30, "unheld", 1), (30, "wrong", 0)]),
        ([*NEW, *spread(15, "encoded", 4), *OUTAGE[1:]], []),
        ([*NEW, request(15, 3, "update", "old"), *OUTAGE[1:]], []),
        ([*write(4, 2, "new", (1, 2)), *OUTAGE[1:]], []),
        ([*write(5, 2, "new", (1, 2)), *OUTAGE[1:]], [(20, "wrong", 1)]),
        ([*DELETED, *OUTAGE], []),
        (write(10, 2, None, (1,)), []),
        ([*write(10, 2, None, (1,)), *spread(12, "old", 2)], []),
        ([*write(10, 2, None, (1,)), *spread(20, None, 1)], []),
        (RETURNED, [(25, "returned", 1)]),
        ([*RETURNED, *spread(20, None, 4)], []),
        ([*DELETED, crash(15, 1), crash(15, 2), *spread(20, "old", 3)], []),
        ([*RETURNED, crash(30, 1)], [(25, "returned", 1)]),
        ([*RETURNED, *spread(30, None, 1, 3)], [(25, "returned", 1), (30, "returned", 0)]),
        ([*NEW, request(15, 3, "delete"), *spread(20, "old", 1, 2)], []),
    ],
)  # fmt: skip
def test_key_is_damaged_while_its_copies_contradict_the_confirmed_writes(events, expected):
    assert [(change.tick, change.kind, change.count) for change in damage_of(*events)] == expected


@pytest.mark.parametrize(
    ("first", "last", "expected"), [("new", None, [(25, "returned")]), (None, "new", [])]
)
def test_key_can_return_only_if_the_last_of_two_overlapping_writes_deleted_it(
    first, last, expected
):
    writes = *write(10, 2, first, (1, 2)), *write(11, 3, last, (1, 2))
    changes = damage_of(*writes, *spread(20, "old", 1, 2))
    assert [(change.tick, change.kind) for change in changes] == expected


def test_damage_names_the_keys_their_positions_and_their_last_holders():
    changes = damage_of(
        crash(6, 3), *spread(8, "old", 4), crash(20, 4), *OUTAGE[1:],
        *write(30, 2, "v", (5,), "other"), *write(35, 3, "w", (5,), "other"), *spread(40, "old", 5),
    )  # fmt: skip
    position = Placement().positions.of_key("k") / FULL_CIRCLE
    assert changes == [
        DamageChange(20, "unheld", ["k"], [], [position], 1, 1, [(4, 1, 2)]),
        DamageChange(32, "unheld", [], [], [], 1, 2, []),
        DamageChange(40, "unheld", [], ["k"], [], 0, 2, []),
    ]


def test_damaged_keys_after_a_number_of_ticks_follow_the_changes():
    changes = damage_of(*NEW, *OUTAGE[1:], crash(30, 3), *spread(40, "new", 4))
    damage = [list_damaged_keys(changes, ticks).get("k") for ticks in (20, 21, 30, 31, 40, 41)]
    assert damage == [None, "wrong", "wrong", "unheld", "unheld", None]
