"""The shortcuts of the search change no event and no verdict: the lean network, and properties that
are judged only when they cannot wait.
"""

from pathlib import Path

import pytest
from msgspec.structs import replace

import ringscope as rs
from ringscope.analysis.search.schedules import CLASSES, RandomSchedules, quiet_scenario
from ringscope.benchmarks.planted import BUGS, planted_scenario
from ringscope.checking.properties import check_events, new_monitor, summarize_properties
from ringscope.checking.properties.nodes import Code
from ringscope.emulnet.small_net import SmallNet
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario.with_node import parse_with_node


def events_of(scenario, seed, is_lean):
    cluster, events, sent = Cluster(scenario, seed=seed, trace=False, is_lean=is_lean), [], []
    assert isinstance(cluster.network, SmallNet) == (is_lean and scenario.membership == "NODE")
    cluster.hosting.is_watched = False
    while not cluster.finished:
        events += cluster.step()
        sent.append(
            [(source, to, message.kind) for source, to, message in cluster.network.store_sent]
        )
    return events, sent


def settled(summaries):
    """Return them without the counts of open verdicts, which the search does not read."""
    return [replace(item, checked=None) if item.standing == "open" else item for item in summaries]


def compare(scenario, seed):
    """Assert that both ways agree; return the properties with how they have ever been wrong."""
    events, sent = events_of(scenario, seed, is_lean=False)
    if scenario.membership == "NODE":
        assert events_of(scenario, seed, is_lean=True) == (events, sent)
    monitor, observers = new_monitor(scenario)
    EventDispatcher(observers).dispatch(events)
    summaries = summarize_properties(monitor.changes)
    assert settled(check_events(scenario, events)) == settled(summaries)
    violated = (item for item in summaries if item.violated_at is not None)
    return {(item.name, "recovered" if item.kept else "violated") for item in violated} | {
        (item.name, "outside") for item in summaries if item.kind == "outside"
    }


def compare_schedules(scenario, count, **options):
    plan = RandomSchedules(scenario, **options)
    return set().union(*(compare(*plan.schedule(number)[:2]) for number in range(count)))


class Moody(rs.Node):
    """It sulks for a while after a restart, and gets all kinds of things wrong."""

    def start(self):
        self.awake, self.beats = 130 if self.now > 9 else 0, 0

    def tick(self):
        if self.now % 5 == 0:
            self.send(self.peers, "beat", sent=self.now)

    def on_beat(self, sender, sent):
        self.beats += 1
        assert self.now - sent < 40

    def create(self, client, key, value):
        if self.now >= self.awake:
            self.store[key] = value
            self.reply(client)

    def read(self, client, key):
        if self.now >= self.awake:
            self.reply(client, self.store.get(key))

    @staticmethod
    def invariant(nodes):
        return not nodes or nodes[0].beats < 125

    @staticmethod
    def eventually(nodes):
        return all(node.now >= node.awake for node in nodes)


class Assuming(Moody):
    assumes = rs.Assumptions(loss=False)


SULKS = "AT 5 FAIL 2\nAT 10 RESTART 2\nAT 70 READ tea VIA 2\n"
CHEERS_UP = "AT 140 READ tea VIA 2\n"
LOSS = "AT 100 DROP 1 UNTIL 103\n"


@pytest.mark.parametrize(
    ("node", "ticks", "lines", "expected"),
    [
        (Moody, 120, SULKS, {("progress", "violated"), ("eventually", "violated")}),
        (Moody, 160, SULKS + CHEERS_UP, {("progress", "recovered"), ("eventually", "recovered")}),
        (Moody, 90, "AT 5 CREATE tea 1 VIA 1\nAT 9 READ tea VIA 2", {("consistency", "violated")}),
        (Moody, 90, "AT 5 DELAY 45 UNTIL 20", {("code", "violated")}),
        (Moody, 240, "", {("invariant", "violated")}),
        (Assuming, 120, SULKS + LOSS, {("progress", "violated")}),
        (Assuming, 120, "AT 1 DROP 1 UNTIL 8\n" + SULKS, {("progress", "outside")}),
        (Assuming, 160, "AT 1 DROP 1 UNTIL 8\n" + SULKS + CHEERS_UP, {("assumptions", "outside")}),
    ],
)
def test_search_shortcuts_keep_verdicts_for_each_kind_of_violation_and_recovery(
    node, ticks, lines, expected
):
    assert expected <= compare(rs.load(f"MAX_NNB: 3\nTICKS: {ticks}\n{lines}", node=node), 1)


@pytest.mark.slow
def test_search_shortcuts_keep_verdicts_under_faults_of_every_class():
    scenario = rs.load("MAX_NNB: 3\nTICKS: 160", node=Moody)
    seen = compare_schedules(scenario, 10) | compare_schedules(scenario, 20, faults=[*CLASSES])
    assert len(seen) > 1


@pytest.mark.slow
def test_search_shortcuts_keep_verdicts_for_each_planted_bug():
    for bug in BUGS:
        text = (Path(__file__).parent / "shown" / f"{bug}.conf").read_text(encoding="utf-8")
        scenario = parse_with_node(text, bug, bug, planted_scenario(bug).code)
        assert compare(scenario, scenario.seed), bug


@pytest.mark.slow
@pytest.mark.parametrize("node", ["raft", "counter", "swim", "store", None])
def test_search_shortcuts_keep_verdicts_for_the_examples_and_the_store(node):
    compare_schedules(rs.load(node) if node else quiet_scenario(), 3)


def test_property_that_overrides_judge_does_not_inherit_can_wait():
    class Stricter(Code):
        def check(self, now):
            return super().check(now)

    assert Code(None).can_wait()
    assert not Stricter(None).can_wait()
