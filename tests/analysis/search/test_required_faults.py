"""What a finding needs is tried before it is said."""

from dataclasses import replace

import pytest

import ringscope as rs
from ringscope.analysis.search import need_trials
from ringscope.analysis.search.attempts import Violated
from ringscope.analysis.search.finding import make_finding
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules

RELIABLE = rs.Assumptions(loss=False, duplication=False, reordering=False, crashes=0)
pytestmark = pytest.mark.slow


class Letters(rs.Node):
    """Peer 1 sends peer 2 a number in each tick."""

    SCENARIO = "MAX_NNB: 2\nTICKS: 40"

    def start(self):
        self.sent, self.is_right, self.expected = 0, True, 0

    def tick(self):
        if self.id == 1:
            self.send(2, "number", number=self.sent)
            self.sent += 1

    def on_number(self, sender, number):
        self.is_right &= number == self.expected
        self.expected += 1

    @staticmethod
    def invariant(nodes):
        """Peer 2 gets 0, 1, 2 and so on."""
        return all(node.is_right for node in nodes)


class Unlucky(Letters):
    """With one seed in 20 it skips a number by itself, later than a loss shows."""

    def tick(self):
        super().tick()
        self.sent += self.now == 12 and self.random.randrange(20) == 0


NEEDS_LOSS = "This violation needs a lost message."


def found_in(base, assumed, **options):
    [finding] = rs.hunt(type(base.__name__, (base,), {"assumes": assumed}), **options)
    return finding


def test_a_finding_names_its_fault_and_recommends_no_assumption():
    finding = found_in(Letters, replace(RELIABLE, loss=True))
    assert finding.needs == ["loss"]
    assert finding.advice == [NEEDS_LOSS]


def test_a_finding_names_no_fault_that_its_violation_does_not_need():
    finding = found_in(Letters, replace(RELIABLE, loss=True, reordering=True), faults="loss")
    assert (finding.needs, finding.advice) == ([], [])


def test_bug_that_needs_no_fault_is_reported_without_faults():
    finding = found_in(Unlucky, replace(RELIABLE, loss=True), faults="loss")
    assert (finding.actions, finding.needs, finding.advice) == ([], [], [])
    scenario = rs.load(finding.conf)
    assert first_violation(scenario, scenario.seed) == finding.broken


def test_dropped_assumption_is_blamed_only_if_a_search_within_assumptions_passes():
    finding = found_in(Letters, RELIABLE, allow="loss", faults="loss")
    assert finding.needs == ["loss"]
    assert finding.advice[1].endswith(
        "Within the node's assumptions, the search tried 30 schedules without a violation."
    )
    finding = found_in(Letters, replace(RELIABLE, duplication=True), allow="loss", faults="loss")
    assert finding.needs == []
    assert finding.advice[0].endswith("the same property within the node's assumptions.")


def test_an_error_in_the_trial_of_an_assumption_does_not_lose_the_finding(monkeypatch):
    def refuse(*_):
        raise rs.ScenarioError("no run is possible")

    monkeypatch.setattr(need_trials, "attempt", refuse)
    finding = found_in(Letters, replace(RELIABLE, loss=True))
    assert finding.advice == [NEEDS_LOSS]


@pytest.mark.parametrize(("is_fragile", "needs"), [(False, ["peers"]), (True, [])])
def test_small_group_is_blamed_only_if_the_search_passes_in_a_larger_group(is_fragile, needs):
    class Crowded(rs.Node):
        SCENARIO = "MAX_NNB: 3\nTICKS: 40"

        def start(self):
            self.is_right = len(self.peers) > 2 and not (is_fragile and self.now)

        @staticmethod
        def invariant(nodes):
            return all(node.is_right for node in nodes)

    [finding] = rs.hunt("MAX_NNB: 2\nTICKS: 40", node=Crowded, faults="none")
    assert finding.needs == needs
    sentence = "This violation needs a group of fewer than 3 peers."
    assert finding.advice == ([sentence] if needs else [])


@pytest.mark.parametrize("needs_loss", [True, False])
def test_lost_disk_is_blamed_only_if_the_run_passes_with_the_disk_kept(needs_loss):
    class Keeper(rs.Node):
        def start(self):
            self.is_right = self.now == 0 or (needs_loss and "seen" in self.disk)
            self.disk["seen"] = True

        @staticmethod
        def invariant(nodes):
            return all(node.is_right for node in nodes)

    scenario = rs.load("MAX_NNB: 1\nTICKS: 20\nAT 5 FAIL 1\nAT 6 RESTART 1", node=Keeper)
    finding = make_finding(Violated(0, "", first_violation(scenario, 1), scenario, 1))
    assert any("without its disk" in line for line in finding.advice) == needs_loss


def test_supposed_and_declared_assumptions_give_the_same_schedules():
    declared = RandomSchedules(rs.load(type("Letters", (Letters,), {"assumes": RELIABLE})))
    supposed = RandomSchedules(rs.load(Letters).supposing(RELIABLE))
    for number in range(5):
        assert supposed.schedule(number)[0].timeline == declared.schedule(number)[0].timeline
