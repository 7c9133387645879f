"""The example `gossip` does what its papers claim, and a wrong variant of it does not.

Spread: Demers and others (1987), section 1.3.  Cleanup and loss: van Renesse, Minsky and Hayden
(1998).  Phi: Lakshman and Malik, "Cassandra" (2009), section 5.3.1.
"""

from functools import cache
from math import log, log2

import numpy as np
import pytest

import ringscope as rs
from ringscope.analysis.stories.build import build_story
from ringscope.simulation.inputs import RunInputs

Gossip = rs.load("gossip").code.cls
#: As in the papers, a peer has one partner in a round.  All start together.
GROUP = "MAX_NNB: 10\nSTARTS_PER_TICK: 100\nFANOUT: 1\n"


class Secretive(Gossip):
    """Tells only its own heartbeat, once it knows all peers."""

    def gossip(self, to):
        if self.now < 20:
            return super().gossip(to)
        return self.send(to, "gossip", heartbeats={self.id: self.heartbeats[self.id]})


class Hasty(Gossip):
    """Answers a pull before it has read the other messages of the tick."""

    def on_pull(self, sender):
        self.gossip(sender)


class Natural(Gossip):
    """Takes phi for a natural logarithm."""

    def phi(self, peer):
        return super().phi(peer) * log(10)


# --- spread ---


@cache
def lags(mode: str, peers: int, loss: float = 0, node: type = Gossip, ticks: int = 40):
    """Return by tick, peer and observer how many rounds old the observer's news of the peer is.

    Each heartbeat is a rumour: after r rounds, those with a lag above r have not heard it.
    """
    text = f"{GROUP}T_FAIL: 100\nT_CLEANUP: 200\nAT 20 DROP {loss}\n"
    cluster = rs.Cluster(rs.load(text, node=node, mode=mode, peers=peers, seed=1), trace=False)
    found = []
    while cluster.tick < 40 + ticks:
        cluster.step()
        if cluster.tick > 40:
            known = [runner.node.heartbeats for runner in cluster.nodes]
            beats = np.array([[table[peer + 1] for table in known] for peer in range(peers)])
            found.append(beats.diagonal()[:, None] - beats)
    return np.array(found)


def rounds(*arguments, **more) -> float:
    """Return the mean number of rounds until all peers have heard a heartbeat."""
    return lags(*arguments, **more).max(axis=2).mean()


@pytest.mark.slow
@pytest.mark.parametrize("peers", [32, pytest.param(128, marks=pytest.mark.release)])
def test_push_takes_about_log2_n_plus_ln_n_plus_1_rounds(peers: int) -> None:
    assert rounds("push", peers) == pytest.approx(log2(peers) + log(peers) + 1, abs=0.6)


@pytest.mark.slow
def test_push_is_much_slower_if_peers_do_not_forward_heartbeats() -> None:
    assert rounds("push", 8, node=Secretive) > 2 * (log2(8) + log(8) + 1)


@pytest.mark.slow
def test_pull_is_faster_than_push_and_push_pull_is_fastest() -> None:
    assert rounds("both", 32) + 2 < rounds("pull", 32) < rounds("push", 32) - 1


#: The share p of n peers that has not heard a rumour, one round later.  For a large n, these are
#: p squared, and p / e once p is small; here a peer never chooses itself.
NEXT_SHARE = {
    "pull": lambda p, n: p * (p * n - 1) / (n - 1),
    "push": lambda p, n: p * (1 - 1 / (n - 1)) ** (n * (1 - p)),
    "both": lambda p, n: NEXT_SHARE["pull"](p, n) * NEXT_SHARE["push"](p, n) / p,
}


def against(formula: str, found: np.ndarray) -> float:
    """Return the peers left uninformed by a round with p <= 1/2, as a multiple of the formula's."""
    ages = np.arange(found.max())[:, None, None, None]
    before, after = (found[:-1] > ages).mean(axis=3), (found[1:] > ages + 1).mean(axis=3)
    late = (before > 0) & (before <= 0.5)
    return after[late].sum() / NEXT_SHARE[formula](before[late], found.shape[1]).sum()


@pytest.mark.parametrize("mode", NEXT_SHARE)
def test_the_uninformed_share_follows_the_formula_of_its_mode_and_no_other(mode: str) -> None:
    fitting = [formula for formula in NEXT_SHARE if abs(against(formula, lags(mode, 32)) - 1) < 0.1]
    assert fitting == [mode]


@pytest.mark.slow
def test_answering_a_pull_immediately_spreads_slower_than_the_formula() -> None:
    assert against("pull", lags("pull", 32, node=Hasty)) > 1.3


@pytest.mark.slow
def test_loss_slows_push_as_mildly_as_in_figure_4_and_pull_more() -> None:
    """T_fail has to cover the spread.  The figure has 98.5 s without loss, and 131.5 s at 25 %."""

    def slowdown(mode: str) -> float:
        return rounds(mode, 32, 0.25, ticks=120) / rounds(mode, 32, ticks=120)

    paper = pytest.approx(131.5 / 98.5, rel=0.05)
    assert slowdown("push") == paper
    assert slowdown("pull") != paper  # it needs a request and an answer to arrive


# --- the ghost ---

CRASH = f"{GROUP}TICKS: 90\nAT 30 FAIL 4\n"


class Returns(rs.Measure):
    """How often a peer adds the crashed one after it had removed it."""

    returns = 0

    def on_event(self, event):
        if isinstance(event, rs.events.MembersJoined) and event.tick > 30:
            self.returns += [*event.members].count(4)

    def result(self):
        return {"returns": self.returns}


def measure(scenario: rs.Scenario, kind: type[rs.Measure]) -> dict:
    cluster, found = rs.Cluster(scenario, trace=False), kind(scenario)
    while not cluster.finished:
        for event in cluster.step():
            found.on_event(event)
    return found.result()


def haunted(seeds: int, **values) -> int:
    """Return the number of runs in which the crashed peer returns to a list."""
    runs = (rs.load(CRASH, node="gossip", seed=seed, ticks=65, **values) for seed in range(seeds))
    return sum(measure(scenario, Returns)["returns"] > 0 for scenario in runs)


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [2, pytest.param(20, marks=pytest.mark.release)])
def test_a_crashed_peer_reappears_if_forgotten_at_t_fail_but_rarely_at_twice_t_fail(
    seeds: int,
) -> None:
    assert haunted(seeds, ghost=True, t_fail=10) == seeds
    assert haunted(seeds, forget=True, t_fail=10, t_cleanup=20) <= seeds // 20


@pytest.mark.slow
def test_early_cleanup_lets_a_crashed_peer_reappear_only_with_forget() -> None:
    assert haunted(2, forget=True, t_fail=10, t_cleanup=11) == 2
    assert haunted(2, t_fail=10, t_cleanup=11) == 0


@pytest.mark.slow
def test_verdict_explanation_and_story_report_a_reappearing_crashed_peer() -> None:
    run = rs.run(CRASH, node="gossip", ghost=True, fanout=3, seed=1)
    changes = run.members.query("member == 4 and tick > 30")
    first, *later = changes.query("change == 'joined'").itertuples()
    removed = changes.query(f"observer == {first.observer}").tick.min()

    assert [*run.properties.query("standing == 'violated'").name] == ["completeness"]
    assert "removed it and later added it again" in str(run.why(violated="completeness"))
    *_, story = build_story(RunInputs.of(run.scenario).rerun(90))
    assert [step.text for step in story.steps if "again" in step.text] == [
        f"Peer {first.observer} adds peer 4 again, although peer 4 is down.\n\nPeer "
        f"{first.observer} had removed peer 4 at tick {removed}. After this, peer 4 is added to a "
        f"member list {len(later)} more times. The last time is at tick {later[-1].tick}."
    ]
    assert "Peer 4 is down, but still in a member list." in story.steps[-1].text


def test_the_story_does_not_report_a_restarted_peer_as_down() -> None:
    scenario = rs.load(CRASH, "AT 70 RESTART 4", node="gossip", fanout=3)
    *_, story = build_story(RunInputs.of(scenario).rerun(90))
    assert not any("is down" in step.text for step in story.steps)


# --- phi ---


@pytest.mark.parametrize("phi", [2, 5])
def test_phi_suspects_after_phi_times_ln_10_mean_gaps(phi: int) -> None:
    """Two peers hear of each other in each tick, so the mean gap is 1."""

    def silence(node: type) -> int:
        scenario = rs.load("MAX_NNB: 2\nTICKS: 140\nAT 120 FAIL 2", node=node, phi=phi)
        return measure(scenario, rs.measures.detection)["suspected"]

    assert silence(Gossip) == int(phi * log(10)) + 1 != silence(Natural)


def mistakes(timeline: str = "", node: type = Gossip, **values) -> int:
    text = f"{GROUP}TICKS: 300\nT_CLEANUP: 200\n{timeline}"
    scenario = rs.load(text, node=node, seed=1, **values)
    return measure(scenario, rs.measures.false_alarms)["false_suspicions"]


@pytest.mark.slow
def test_phi_1_2_and_3_bound_false_suspicions_by_the_matching_power_of_ten() -> None:
    """They err less, since long gaps are rarer here than exponential ones would be."""
    rises = np.diff(lags("push", 10, ticks=300), axis=0) < 1
    gaps = rises.sum() - 10 * len(rises)  # without a peer's own heartbeat
    shares = [mistakes(phi=phi) / gaps for phi in (1, 2, 3)]
    assert 0.1 > shares[0] > 0.01 > shares[1]
    assert shares[2] < 0.001
    assert mistakes(phi=1, node=Natural) / gaps > 0.1


@pytest.mark.release
def test_phi_adapts_to_a_network_that_gets_worse_and_a_timeout_does_not() -> None:
    def suspected(timeline: str, **values) -> float:
        text = f"{GROUP}TICKS: 260\nT_CLEANUP: 200\n{timeline}\nAT 200 FAIL 4"
        return measure(rs.load(text, node="gossip", **values), rs.measures.detection)["suspected"]

    worse = "AT 100 DROP 0.5"
    assert suspected("", phi=2) == pytest.approx(suspected("", t_fail=11), abs=1)
    assert mistakes(worse, phi=2) < mistakes(worse, t_fail=11) / 5
    assert suspected(worse, phi=2) > 1.5 * suspected("", phi=2)  # the price
