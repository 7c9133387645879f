"""A snapshot, compared with what an obviously simple look at the same cluster finds."""

import pytest

from ringscope.peers.membership.lists import DOWN
from ringscope.simulation import snapshot as snapshots
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.snapshot import NOT_LISTED

EVENTFUL = """MAX_NNB: {peers}
STARTS_PER_TICK: 9
TICKS: 110
AT 50 FAIL 3
AT 52 FAIL 5
AT 52 FAIL 6
AT 60 LEAVE 2
AT 80 RESTART 3
"""


def moments(peers: int) -> list[Cluster]:
    """The same run at some of its ticks."""
    found = []
    for until in (0, 1, 4, 30, 62, 66, 75, 90, 109):
        cluster = Cluster(parse_scenario(EVENTFUL.format(peers=peers), "eventful"), trace=False)
        while cluster.tick < until:
            cluster.step()
        found.append(cluster)
    return found


def age(cluster: Cluster, observer: int, member: int) -> int:
    seen = int(cluster.group.last_seen[observer, member])
    if cluster.group.state[observer] == DOWN or seen < 0:
        return NOT_LISTED
    return min(NOT_LISTED - 1, max(0, cluster.tick - 1 - seen))


def worst(cluster: Cluster, observers: range, members: range) -> int:
    up = [peer for peer in observers if cluster.group.state[peer] != DOWN]
    ages = [age(cluster, peer, other) for peer in up for other in members if peer != other]
    return max(ages, default=0) if up else NOT_LISTED


@pytest.mark.parametrize("peers", [1, 12, 70])
def test_a_snapshot_counts_the_peers_listing_and_suspecting_each_peer(peers: int) -> None:
    for cluster in moments(max(peers, 6)):
        everyone = range(cluster.size)
        for member, view in enumerate(cluster.snapshot().peers):
            ages = [age(cluster, other, member) for other in everyone if other != member]
            listed = [ticks for ticks in ages if ticks != NOT_LISTED]
            assert view.known_by == len(listed)
            assert view.suspected_by == sum(ticks > cluster.scenario.t_fail for ticks in listed)


@pytest.mark.parametrize(
    ("peers", "most", "side"), [(12, 12, 12), (12, 5, 4), (13, 4, 4), (70, 30, 24)]
)
@pytest.mark.slow
def test_each_cell_of_the_age_matrix_shows_the_oldest_heartbeat_in_its_block(
    peers: int, most: int, side: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(snapshots, "AGES_SIDE", most)
    for cluster in moments(peers):
        view = cluster.snapshot()
        block = -(-peers // side)
        parts = [range(first, min(peers, first + block)) for first in range(0, peers, block)]
        assert view.ages is not None
        assert (view.ages_side, len(parts)) == (side, side)
        for row, observers in enumerate(parts):
            for column, members in enumerate(parts):
                cell = view.ages[row * side + column]
                assert cell == worst(cluster, observers, members), (cluster.tick, row, column)


def test_a_snapshot_samples_gossip_messages_above_the_limit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(snapshots, "GOSSIP_SHOWN", 10)
    cluster = moments(12)[3]
    messages = cluster.snapshot().messages
    everything = cluster.network.membership_traffic()
    assert len(everything.kinds) == 36
    assert messages.every == 4
    assert list(messages.sources) == everything.sources[::4]
    assert len(messages.kinds) == len(messages.targets) == len(messages.fates) == 9


def test_the_member_list_of_a_paused_peer_does_not_age() -> None:
    cluster = Cluster(parse_scenario("MAX_NNB: 6\nAT 50 FAIL 4\nAT 53 PAUSE 3", "paused"))
    before = after = cluster.snapshot()
    while cluster.tick < 59:
        cluster.step()
        before = cluster.snapshot() if cluster.tick == 53 else before
    after = cluster.snapshot()
    assert before.ages is not None
    assert after.ages is not None
    assert after.ages[12:18] == before.ages[12:18]
    assert after.ages[6:12] != before.ages[6:12]
    while cluster.tick < 63:
        cluster.step()
    assert cluster.snapshot().peers[3].suspected_by == 4  # all but the one that stands still
    assert [view.pace for view in cluster.snapshot().peers] == [1, 1, 0, 1, 1, 1]


@pytest.mark.parametrize(("virtual_nodes", "positions"), [(1, 0), (4, 4)])
def test_a_snapshot_lists_the_positions_of_virtual_nodes(
    virtual_nodes: int, positions: int
) -> None:
    text = f"MAX_NNB: 10\nVIRTUAL_NODES: {virtual_nodes}\n"
    seen = Cluster(parse_scenario(text, "places"), trace=False).snapshot()
    assert seen.places is not None
    assert [len(positions) for positions in seen.places] == [positions] * 10 * (positions > 0)
    for peer, (first, *_) in zip(seen.peers, seen.places, strict=False):
        assert first == pytest.approx(peer.position, abs=1e-4)


def test_a_snapshot_omits_positions_when_there_are_too_many_virtual_nodes() -> None:
    text = "MAX_NNB: 10\nVIRTUAL_NODES: 256\n"
    assert Cluster(parse_scenario(text, "places"), trace=False).snapshot().places is None


def snapshots_of(lines: str, ticks: int) -> list[snapshots.Snapshot]:
    text = f"MAX_NNB: 10\nAT 60 CREATE coffee black\n{lines}"
    cluster, found = Cluster(parse_scenario(text, "coffee"), trace=False), []
    while cluster.tick < ticks:
        cluster.step()
        found.append(cluster.snapshot())
    return found


def test_a_snapshot_shows_the_values_of_stale_copies() -> None:
    lines = "AT 100 PARTITION 1-5 | 6-10\nAT 140 UPDATE coffee white VIA 9"
    [key] = snapshots_of(lines, 150)[-1].keys
    assert (key.value, key.stale, key.stale_values) == ("white", [1, 4, 5], ("black",) * 3)


def test_a_snapshot_shows_repairs_from_holder_to_new_replica_but_not_for_writes() -> None:
    all_ticks = snapshots_of("AT 70 UPDATE coffee white VIA 1\nAT 100 FAIL 6", 140)
    repairs = {repair for snapshot in all_ticks for repair in snapshot.repairs}
    assert {(repair.key, repair.target) for repair in repairs} == {("coffee", 4)}
    assert {repair.source for repair in repairs} <= {1, 9}
    assert not any(snapshot.repairs for snapshot in all_ticks[:100])
