"""Lasting faults begin, take effect and end at their ticks, and are described for the dashboard."""

import numpy as np
import pytest

from ringscope.emulnet.effect import Effect
from ringscope.events import ActionRejected, FaultBegan, FaultEnded, FaultStruck, MessagesSent
from ringscope.peers.store.coordinator import NEVER
from ringscope.simulation.active_faults import FaultView, LinkGroup, affected_links
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import Drop
from ringscope.simulation.faults.registry import parse_line
from simulation.tiny_runs import advance, cluster_at, events_of, new_node, only, tiny


def faults_after(*lines, tick=11, peers=4):
    """Return the active faults before `tick`, if all `lines` begin in tick 10."""
    scenario = tiny(*(f"AT 10 {line}" for line in lines), peers=peers)
    return cluster_at(scenario, tick, trace=False).active_faults


def test_each_fault_ends_at_its_own_tick():
    lines = "AT 5 DELAY 1 UNTIL 9", "AT 6 PAUSE 2 UNTIL 8", "AT 7 DROP MESSAGES read UNTIL 12"
    events = advance(Cluster(tiny(*lines, "AT 7 DROP MESSAGES write UNTIL 8", ticks=14)))
    assert [(event.tick, event.live) for event in only(FaultBegan, events)] == [
        (tick, [1, 2, 3]) for tick in (5, 6, 7, 7)
    ]
    assert [(event.tick, event.fault.tick) for event in only(FaultEnded, events)] == [
        (8, 6), (8, 7), (9, 5), (12, 7),
    ]  # fmt: skip


@pytest.mark.parametrize(("until", "is_rejected"), [(5, True), (6, False)])
def test_a_fault_whose_end_has_passed_is_rejected(until, is_rejected):
    rejections = events_of(tiny(ticks=6), ActionRejected, actions=[Drop(5, 0.5, until=until)])
    assert bool(rejections) == is_rejected


def test_two_equal_faults_draw_their_own_random_numbers():
    def outcomes(*lines):
        return [event.fates for event in events_of(tiny(*lines, ticks=15), MessagesSent)]

    line = "AT 5 DROP 0.5 FROM 1 TO OTHERS"
    assert outcomes(line) == outcomes(line) != outcomes(line, line)


@pytest.mark.parametrize(
    ("line", "struck"),
    [
        ("CUT FROM 1 TO 2", [5]),
        ("DROP MESSAGES create", [10]),
        ("DROP MESSAGES delete", []),
        ("CUT FROM 3 TO 2", []),
        ("SKEW 2 BY 3", []),
    ],
)
def test_a_fault_takes_effect_once_when_it_first_affects_something(line, struck):
    lines = "AT 4 FAIL 3", f"AT 5 {line}", "AT 10 CREATE k v VIA 1", "AT 12 JOIN 4"
    assert [event.tick for event in events_of(tiny(*lines, ticks=16), FaultStruck)] == struck


def test_a_fault_that_has_ended_no_longer_takes_effect():
    lines = "AT 4 FAIL 3", "AT 5 CUT FROM 3 TO 1 UNTIL 7", "AT 8 RESTART 3"
    assert events_of(tiny(*lines, ticks=12), FaultStruck) == []


@pytest.mark.parametrize(("statement", "struck"), [("self.seen = self.now", [2]), ("pass", [])])
def test_a_wrong_clock_takes_effect_only_on_code_that_reads_the_time(statement, struck):
    scenario = tiny("AT 2 SKEW 2 BY 3", ticks=5, code=new_node(f"def tick(self):\n    {statement}"))
    assert [event.tick for event in events_of(scenario, FaultStruck)] == struck


def test_a_skew_shifts_only_its_peers_clock_and_never_below_zero():
    faults = faults_after("SKEW 1 BY 5", "SKEW 2 BY -10", "SKEW 3 BY -12")
    assert [faults.clock(peer) for peer in (1, 2, 3, 4)] == [16, 1, 0, 11]


def test_paused_peers_skip_every_tick_and_slow_peers_all_but_every_nth():
    faults = faults_after("PAUSE 1", "SLOW 3 EVERY 3")
    assert [faults.paused_or_slowed_peers(now) for now in (11, 12, 13)] == [[1, 3], [1, 3], [1]]
    assert faults.paused_or_slowed(11).tolist() == [True, False, True, False]
    assert ([faults.pace(peer) for peer in (1, 2, 3)], faults.paused()) == ([0, 1, 3], {1})
    assert faults_after("SLOW 3 EVERY 3").paused_or_slowed(13) is None


def test_a_crash_ends_the_pause_of_its_peer_but_no_other_fault():
    faults = faults_after("PAUSE 1", "PAUSE 2", "SKEW 2 BY 1", "FAIL 2")
    assert [view.line for view in faults.views(10)] == ["AT 10 PAUSE 1", "AT 10 SKEW 2 BY 1"]


@pytest.mark.parametrize(
    ("lines", "tick"),
    [
        ([], NEVER),
        (["DROP 1 UNTIL 30", "SKEW 1 BY 1 UNTIL 20"], 20),
        (["DELAY 1"], 12),
        (["PAUSE 1"], 12),
        (["CHURN EVERY 9"], 12),
        (["DROP MESSAGES read"], 12),
        (["FAIL 4", "CUT FROM 4 TO 1"], 12),
    ],
)
def test_faults_are_quiet_while_they_can_only_drop_messages(lines, tick):
    assert faults_after(*lines).quiet_until(11) == tick


def test_a_scheduled_restart_ends_the_quiet_ticks():
    assert faults_after("CHURN EVERY 9 UNTIL 12", tick=13).quiet_until(13) == 19


def test_the_view_of_a_fault_has_its_peers_its_ticks_and_its_end():
    slow, loss = faults_after("SLOW 2 EVERY 3 UNTIL 20", "DROP 0.3").views(10)
    says = "peer 2 takes a turn only every 3 ticks"
    line = "AT 10 SLOW 2 EVERY 3 UNTIL 20"
    assert slow == FaultView(line, "Slow peer", says, "1/3", "slows", [2], [], 10, 20, "RESUME 2")
    assert (loss.label, loss.peers, loss.until, loss.ends) == ("30 %", [], None, "HEAL DROP")


@pytest.mark.parametrize(
    ("line", "links"),
    [
        ("DROP 0.3", [([], [])]),
        ("CUT FROM 1 TO 2", [([1], [2])]),
        ("CUT BETWEEN 1 AND 2", [([1], [2]), ([2], [1])]),
        ("CUT FROM 1 TO OTHERS", [([1], [])]),
        ("CUT FROM 1,2 TO OTHERS", [([1, 2], [3, 4])]),
        ("PARTITION 1 | 2", [([1], [2, 3, 4]), ([2], [1, 3, 4]), ([3, 4], [1, 2])]),
        ("PARTITION BRIDGE", [([1, 2], [4]), ([4], [1, 2])]),
        ("PARTITION RING", [([1], [3]), ([2], [4]), ([3], [1]), ([4], [2])]),
    ],
)
def test_the_view_of_a_network_fault_groups_its_links(line, links):
    [view] = faults_after(line).views(10)
    assert view.links == [LinkGroup(*group) for group in links]


def test_a_flapping_peer_shows_its_links_only_while_it_is_cut_off():
    faults = faults_after("FLAP 2 DOWN 2 UP 1")
    assert [bool(faults.views(now)[0].links) for now in range(10, 14)] == [True, True, False, True]


@pytest.mark.parametrize(("peers", "groups"), [(100, 100), (101, 0)])
def test_links_are_not_listed_for_more_than_100_positions(peers, groups):
    numbers = np.arange(1, peers + 1)
    assert len(affected_links(Effect(positions=numbers), numbers)) == groups


def test_links_to_nobody_are_not_listed():
    effect = Effect(links=parse_line("AT 1 CUT FROM 1,2 TO OTHERS").links)
    assert affected_links(effect, np.arange(1, 3)) == []
