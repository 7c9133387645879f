"""The claims of Chord (Stoica and others, 2001), measured on the example `chord`."""

from collections import Counter
from math import log2
from statistics import mean

import numpy as np
import pytest

import ringscope as rs
from ringscope.peers.python.loading.code import from_source
from ringscope.support.testcases import NODES_DIR

SOURCE = (NODES_DIR / "chord.py").read_text("utf-8")
FORMED = "FOUNDERS = 4", "FOUNDERS = 1000"
NO_FINGERS = "FINGERS = True", "FINGERS = False"


def chord(*changes, ring=0):
    """Return the example with these texts replaced; each `ring` has other positions."""
    source = SOURCE.replace("str(name)", f"f'{ring}/{{name}}'") if ring else SOURCE
    for old, new in changes:
        assert source.count(old) == 1
        source = source.replace(old, new)
    return from_source("chord", source).reference


def started(node, peers, ticks, lines=()):
    text = f"NODE: {node}\nMAX_NNB: {peers}\nTICKS: {ticks}\nOPERATION_TIMEOUT: 70\n"
    return rs.Cluster(rs.load(text + "\n".join(lines)))


def simulated(*scenario):
    """Return the cluster at its end, and its `hops`."""
    cluster = started(*scenario)
    hops = rs.measures.hops(cluster.scenario)
    while not cluster.finished:
        for event in cluster.step():
            hops.on_event(event)
    return cluster, hops.result()["hops"]


def path_length(peers, *changes, wait=90, more=20):
    """The paper counts the hops to the peer before the key, which are one fewer than `hops`."""
    reads = [f"AT {wait} READ k{number}" for number in range(300)]
    return simulated(chord(FORMED, *changes), peers, wait + more, reads)[1] - 1


@pytest.mark.slow
@pytest.mark.parametrize("peers", [16, pytest.param(128, marks=pytest.mark.release)])
def test_a_lookup_takes_half_of_log2_n_hops(peers):
    assert path_length(peers) == pytest.approx(log2(peers) / 2, abs=0.5)


@pytest.mark.slow
def test_a_lookup_without_fingers_passes_half_of_the_peers():
    assert path_length(32, NO_FINGERS, wait=1, more=40) == pytest.approx(32 / 2, abs=2)


def tables(cluster):
    return [
        (runner.node.successors, runner.node.predecessor, runner.node.fingers)
        for runner in cluster.nodes
    ]


@pytest.mark.slow
def test_peers_that_join_get_the_tables_of_a_ring_that_starts_formed():
    assert tables(simulated(chord(), 20, 300)[0]) == tables(simulated(chord(FORMED), 20, 90)[0])


def moves(ring, *changes, peers=10, keys=100):
    """Return the peers to which keys move when one more joins, with their numbers."""
    lines = [*(f"AT 1 WRITE k{number} v" for number in range(keys)), f"AT 15 JOIN {peers + 1}"]
    cluster = started(chord(FORMED, NO_FINGERS, *changes, ring=ring), peers, 50, lines)

    def holders_at(tick):
        while cluster.tick < tick:
            cluster.step()
        return {key.key: tuple(key.holders) for key in cluster.key_views()}

    before, after = holders_at(15), holders_at(50)
    assert len(before) == len(after) == keys
    return Counter(after[key] for key in before if after[key] != before[key])


@pytest.mark.release
def test_a_join_moves_about_k_over_n_keys_all_to_the_newcomer():
    """One newcomer's share varies as much as its mean, so 30 rings leave 1.6 keys of error."""
    found = [moves(ring) for ring in range(1, 31)]
    assert {holders for counts in found for holders in counts} == {(11,)}
    assert mean(counts.total() for counts in found) == pytest.approx(100 / 11, abs=4)


def test_the_newcomer_gets_all_keys_that_move():
    assert {*moves(1)} == {(11,)}


@pytest.mark.slow
def test_a_successor_that_hands_over_too_much_moves_keys_to_others():
    too_much = (
        "self.reach(self.ring.key(key)) <= start]",
        "self.predecessor == 11 or self.id == 11]",
    )
    assert {*moves(1, too_much)} - {(11,)}


def percentiles(positions_of):
    """Return the 1st and 99th percentile of the shares of 10,000 peers, as in Figure 9."""
    positions = np.array([positions_of(peer) for peer in range(1, 10_001)], float) / 2**64
    order = np.argsort(positions, axis=None)
    around = positions.ravel()[order]
    arcs = np.diff(around, prepend=around[-1] - 1)
    keys = np.random.default_rng(1).multinomial(
        10**6, np.bincount(order // positions.shape[1], arcs)
    )
    return [*np.percentile(keys / keys.mean(), [1, 99])]


@pytest.mark.parametrize(("count", "printed"), [(1, [0, 4.8]), (20, [0.5, 1.6])])
def test_virtual_nodes_even_out_the_keys(count, printed):
    found = percentiles(lambda peer: rs.ring.peer_positions(peer, count))
    assert found == pytest.approx(printed, rel=0.06, abs=0.03)


@pytest.mark.slow
def test_adjacent_virtual_nodes_do_not_even_out_the_keys():
    first = rs.ring.peer_positions
    assert percentiles(lambda peer: [first(peer)[0] + 2**20 * n for n in range(20)])[1] > 4
