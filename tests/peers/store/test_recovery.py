"""Who belongs to the store, and for whom restarted peers wait after all peers were down."""

import pytest

from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER, StoreConfig
from ringscope.peers.store.messages import GroupView
from ringscope.peers.store.recovery import OutageRecovery, OutageWait
from ringscope.peers.store.roster import PeerRoster

PATIENCE = 20


def ring(*peers):
    return Ring(peers, 3)


def founded(size, **config):
    roster = PeerRoster(size, StoreConfig(**config))
    roster.is_founded = True
    return roster


def view(*members, tick=100, **fields):
    """Return the disk of a peer that served with `members` until `tick`."""
    return GroupView(tick, ring(*members), **{"whole_at": tick} | fields)


def recovering(roster, *views):
    """Return the recovery of peer 1, given the disks of the peers 1, 2, ... that are back."""
    recovery = OutageRecovery(1, views[0], roster, PATIENCE)
    for peer, saved in enumerate(views[1:], 2):
        recovery.hear(peer, saved)
    return recovery


def test_the_roster_records_when_writes_may_have_too_few_holders():
    roster, members = founded(1, write_quorum=3), ring(1)
    roster.add(5, 1)
    assert (roster.smallest_group, roster.thinned, roster.count_absent(members)) == (1, -NEVER, 0)
    roster.add(10, 7)  # The quorum grows.
    roster.add(20, 2)
    assert (roster.smallest_group, roster.thinned, roster.count_absent(members)) == (2, 10, 2)
    roster.remove(30, 7)
    assert (roster.highest, roster.thinned, roster.count_absent(members)) == (7, 30, 1)
    assert roster.count_absent(ring(1, 2)) == 0


def test_removing_a_peer_before_the_store_starts_endangers_no_write():
    roster = PeerRoster(3, StoreConfig())
    roster.remove(5, 3)
    assert roster.thinned == -NEVER


PAIR, TRIO, WIPED = view(1, 2), view(1, 2, 3), GroupView(is_wiped=True, is_witness=False)


@pytest.mark.parametrize(
    ("views", "missing"),
    [
        pytest.param([PAIR, PAIR], [], id="the last group is back"),
        pytest.param([PAIR, view(1, 2, 3, tick=81)], [3], id="a recent list"),
        pytest.param([PAIR, view(1, 2, 3, tick=80)], [], id="an old list"),
        pytest.param([view(1, 2, met={3: 80, 4: 81}), PAIR], [4], id="a recent hand-over"),
        pytest.param([view(1, 3, tick=50, ring_term=9), PAIR], [3], id="a later term"),
        pytest.param([view(1), view(2)], [3, 4, 5], id="no list has a quorum"),
        pytest.param([view(1), PAIR], [], id="one list has a quorum"),
        pytest.param([PAIR, WIPED], [3, 4, 5], id="a lost disk"),
        pytest.param([PAIR, view(1, 2, is_witness=False)], [3, 4, 5], id="a forgotten peer"),
        pytest.param([PAIR, GroupView(is_witness=False)], [], id="a newcomer"),
        pytest.param([PAIR, view(1, 2, 9)], [3, 4, 5], id="a removed member"),
    ],
)
def test_two_of_five_peers_wait_for_all_that_may_have_served_last(views, missing):
    recovery = recovering(founded(5), *views)
    wait = recovery.wait(ring(1, 2), 200)
    assert ([*wait.missing], wait.ends_at) == (missing, None)
    assert [*wait.wiped] == ([2] if WIPED in views else [])
    assert recovery.looks_lasting(ring(1, 2)) == bool(missing)


@pytest.mark.parametrize(
    ("size", "views", "ends"),
    [
        pytest.param(3, [TRIO, TRIO], True, id="one peer is absent"),
        pytest.param(4, [TRIO, TRIO], False, id="a quorum is absent"),
        pytest.param(2, [PAIR], False, id="no quorum is back"),
        pytest.param(3, [view(1, 3), WIPED], False, id="a disk is lost too"),
        pytest.param(3, [view(1, 3), GroupView()], True, id="a newcomer needs no data"),
        pytest.param(3, [GroupView(), GroupView()], False, id="only newcomers"),
        pytest.param(3, [view(1, 3), view(2, tick=50)], False, id="too few have all data"),
        pytest.param(4, [TRIO, TRIO, view(3, 4, whole_at=50)], False, id="a member lacks data"),
        pytest.param(
            4, [PAIR, view(2, 4), view(3, tick=50)], True, id="a former member lacks data"
        ),
    ],
)
def test_a_wait_ends_only_if_every_confirmed_write_is_on_a_disk_that_is_back(size, views, ends):
    roster = founded(size)
    roster.thinned = 50
    wait = recovering(roster, *views).wait(ring(*range(1, len(views) + 1)), 200)
    assert wait.missing
    assert wait.ends_at == (200 + PATIENCE if ends else None)


@pytest.mark.parametrize(("size", "resumes"), [(3, True), (4, False)])
def test_a_single_absent_peer_is_left_behind_by_a_term_that_all_members_began(size, resumes):
    recovery, back = recovering(founded(size), TRIO, TRIO), ring(1, 2)
    assert recovery.looks_lasting(back) != resumes
    recovery.note_all_replied()
    assert recovery.wait(back, 200).missing == [3]
    recovery.term = 220
    recovery.note_all_replied()
    assert (recovery.wait(back, 220) == OutageWait()) == resumes
    recovery.note_new_members()
    assert recovery.wait(back, 220).missing == [3]


def test_the_wait_follows_each_reply_hand_over_and_change_of_the_roster():
    recovery, back = recovering(roster := founded(5), PAIR), ring(1, 2)
    for change, missing in [
        (lambda: recovery.hear(2, TRIO), [3]),
        (lambda: recovery.hear(2, None), []),
        (lambda: recovery.hear(2, TRIO), [3]),
        (recovery.begin_round, []),
        (lambda: recovery.note_hand_over(150, 4), [4]),
        (lambda: roster.remove(160, 4), [3, 5]),
        (lambda: recovery.note_ring(190, back, is_whole=True), []),
    ]:
        change()
        assert [*recovery.wait(back, 200).missing] == missing
    assert [recovery.report(other).met for other in (back, ring(1, 4))] == [{4: 150}, {}]


@pytest.mark.parametrize(
    ("members", "is_whole", "whole_at", "is_wiped"),
    [
        ((1, 2), True, 100, False),
        ((1, 2), False, -1, True),
        ((1,), True, -1, True),
        ((1, 9), True, -1, False),
    ],
)
def test_a_disk_is_complete_only_with_all_data_and_a_quorum_of_peers_in_service(
    members, is_whole, whole_at, is_wiped
):
    recovery = recovering(founded(2), GroupView(is_wiped=True, is_witness=False, term=7))
    recovery.note_ring(100, ring(*members), is_whole)
    assert recovery.view() == view(
        *members, whole_at=whole_at, is_wiped=is_wiped, term=7, ring_term=7
    )
