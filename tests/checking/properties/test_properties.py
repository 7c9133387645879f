"""Properties: their verdicts, compared with the state of the cluster and in known scenarios."""

from collections.abc import Iterator

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import ringscope as rs
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.marks import Mark
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.run_history import History, HistoryBuilder
from ringscope.checking.properties import (
    PROPERTIES,
    Property,
    PropertyChange,
    PropertyMonitor,
    PropertySummary,
    Verdict,
    judge_run,
    summarize_properties,
)
from ringscope.checking.properties.property import recovery_limits
from ringscope.events import AnyEvent, PeerFailed, RunStarted, TickEnded
from ringscope.peers.membership.lists import MEMBER
from ringscope.peers.ring import Ring
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.scenario import (
    COURSE_SCENARIOS,
    Scenario,
    load_scenario,
    parse_scenario,
    shipped,
)
from shortcuts import run

# --- against a simple recomputation from the state of the cluster -----------------------------


class MonitoredCluster:
    """A cluster with a monitor, and what its verdicts should be according to its state."""

    def __init__(self, text: str) -> None:
        self.scenario = parse_scenario(text, "drawn")
        self.cluster = Cluster(self.scenario, trace=False)
        self.membership = MembershipMatrix()
        self.marks: list[Mark] = []
        self.copies = CopyTracker(self.membership, self.scenario.placement)
        self.monitor = PropertyMonitor(self.membership, self.copies, self.marks)
        self.ever_wrong = False

    def step(self) -> None:
        before = [set(self.listed(peer)) for peer in range(1, self.cluster.size + 1)]
        for event in self.cluster.step():
            self.membership.on_event(event)
            self.copies.on_event(event)
            self.monitor.on_event(event)
        self.ever_wrong |= any(self.wrong_removals(before))

    def listed(self, peer: int) -> list[int]:
        seen = self.cluster.group.last_seen[peer - 1]
        return [j + 1 for j in range(self.cluster.size) if seen[j] >= 0]

    def complete(self) -> bool:
        members = self.cluster.live_members()
        states = [self.cluster.state_of(peer + 1) for peer in range(self.cluster.size)]
        if "joining" in states and states.count("joining") + len(members) > 1:
            return False
        return all(set(self.listed(peer)) | {peer} == set(members) for peer in members)

    def agreed(self) -> bool:
        rings = {frozenset(self.listed(peer)) | {peer} for peer in self.cluster.live_members()}
        return len(rings) <= 1

    def placed(self) -> bool:
        # A peer that leaves is on the snapshot's ring until its goodbye, but no longer a replica.
        ring = Ring(self.cluster.live_members(), self.scenario.replicas)
        return all(
            sorted(key.holders) == sorted(ring.replicas(key.key)) and not key.stale
            for key in self.cluster.snapshot(ages=False).keys or ()
        )

    def wrong_removals(self, before: list[set[int]]) -> Iterator[bool]:
        cluster, now = self.cluster, self.cluster.tick - 1
        for observer, listed in enumerate(before, start=1):
            if cluster.since[observer - 1] == now:
                continue  # it has restarted
            for member in listed - set(self.listed(observer)) - {observer}:
                alive = cluster.group.state[member - 1] == MEMBER
                yield alive and now - cluster.since[member - 1] > self.scenario.t_cleanup


PEER = st.integers(1, 6)
KEY = st.sampled_from(["a", "b"])
LINE = st.one_of(
    PEER.map("FAIL {}".format),
    PEER.map("RESTART {}".format),
    PEER.map("RESTART {} KEEP".format),
    PEER.map("LEAVE {}".format),
    PEER.map("PAUSE {}".format),
    PEER.map("RESUME {}".format),
    KEY.map("FAIL REPLICAS 2 {}".format),
    KEY.map("FAIL REPLICAS 3 {}".format),
    KEY.map("CREATE {} x".format),
    KEY.map("CREATE {} y".format),
    KEY.map("UPDATE {} z".format),
    KEY.map("DELETE {}".format),
    st.just("PARTITION 1-3 | 4-6 UNTIL 200"),
    st.just("DROP 0.5"),
    st.just("DROP 0"),
    st.just("HEAL"),
)


@st.composite
def timelines(draw: st.DrawFn) -> list[tuple[int, str]]:
    ticks = draw(st.lists(st.integers(8, 150), max_size=14))
    return [(tick, draw(LINE)) for tick in sorted(ticks)]


@pytest.mark.slow
@settings(max_examples=12)
@given(timelines(), st.integers(0, 5))
def test_verdicts_agree_with_the_state_of_the_cluster(
    timeline: list[tuple[int, str]], seed: int
) -> None:
    text = f"MAX_NNB: 6\nTICKS: 230\nT_FAIL: 5\nT_CLEANUP: 10\nSEED: {seed}\n"
    monitored = MonitoredCluster(text)
    due = list(timeline)
    for tick in range(230):
        while due and due[0][0] == tick:
            monitored.cluster.inject(parse_action(due.pop(0)[1], tick, 6))
        monitored.step()
        status = monitored.monitor.status
        now = {verdict.name: verdict for verdict in summarize_properties(monitored.monitor.changes)}
        is_true = {
            name: verdict.standing == "holds" or verdict.is_unchecked
            for name, verdict in now.items()
        }
        assert is_true["completeness"] == monitored.complete(), tick
        assert is_true["agreement"] == monitored.agreed(), tick
        assert is_true["replicas"] == monitored.placed(), tick
        assert (status("accuracy") == "violated") == monitored.ever_wrong, tick


# --- scenarios ------------------------------------------------------------------------------------


def history_of(scenario: Scenario) -> History:
    builder = HistoryBuilder(scenario.placement)
    run(scenario, observers=[builder], trace=False)
    return builder.full()


def changes(text: str) -> tuple[PropertyChange, ...]:
    scenario = parse_scenario(text, "made up")
    return tuple(history_of(scenario).properties)


def check_properties(text: str) -> dict[str, PropertySummary]:
    return {verdict.name: verdict for verdict in summarize_properties(changes(text))}


@pytest.mark.parametrize("name", COURSE_SCENARIOS)
def test_all_properties_hold_in_the_scenarios_of_the_course(name: str) -> None:
    scenario = load_scenario(shipped()[name])
    history = history_of(scenario)
    found = summarize_properties(history.properties)
    assert all(verdict.standing == "holds" or verdict.is_unchecked for verdict in found)
    unasked = {"consistency"} if {op.kind for op in history.operations} == {"create"} else set()
    if not history.operations:
        unasked = {"replicas", "durability", "consistency", "progress"}
    shipped_ones = {
        verdict.name: verdict for verdict in found[:7]
    }  # a contributor's may need other operations
    assert {name for name, verdict in shipped_ones.items() if verdict.is_unchecked} == unasked
    assert not [mark for mark in history.marks if mark.lane == "property"]


#: Properties that these scenarios violate at some time, because they demonstrate that.  The demos
#: of single faults state theirs in a remark, which `test_shown_faults` checks.
VIOLATED: dict[str, set[str]] = {
    "churn": set(),
    "double-booking": {"accuracy", "agreement", "completeness"},
    "fanout-one": set(),
    "large-group": set(),
    "lossy-writes": set(),
    "partition": {"accuracy", "agreement", "completeness", "consistency"},
    "small-group": set(),
    "two-crashes": set(),
}


@pytest.mark.parametrize("name", VIOLATED)
@pytest.mark.slow
def test_other_shipped_scenarios_violate_what_they_demonstrate_and_recover(name: str) -> None:
    scenario = load_scenario(shipped()[name])
    found = summarize_properties(history_of(scenario).properties)
    assert {verdict.name for verdict in found if verdict.violated_at is not None} == VIOLATED[name]
    others = [verdict for verdict in found if verdict.violated_at is None]
    undecided = [
        verdict.name
        for verdict in others
        if verdict.standing != "holds" and not verdict.is_unchecked
    ]
    assert undecided == (["durability"] if name == "large-group" else [])  # its victims stay down


SETTLED = "MAX_NNB: 10\nTICKS: 400\nSEED: 3\nAT 50 CREATE k v VIA 1\n"


def test_completeness_text_is_updated_as_member_lists_catch_up() -> None:
    texts = [c.text for c in changes(f"{SETTLED}AT 100 FAIL 4\n") if c.name == "completeness"]
    wrong = [text for text in texts if "peer 4, which is down" in text]
    assert "(9 lists are wrong)" in wrong[0]
    assert len(wrong) > 1


def test_completeness_is_open_until_a_crash_is_detected() -> None:
    text = f"{SETTLED}AT 100 FAIL 4\n"
    statuses = [(c.tick, c.standing) for c in changes(text) if c.name == "completeness"]
    later = statuses[statuses.index((101, "open")) :]
    decided = next(at for at, status in later if status != "open")
    assert (decided, "holds") in later
    assert decided <= 101 + recovery_limits(parse_scenario(text, "x")).members
    assert any("lists peer 4, which is down" in c.text for c in changes(text))


def test_an_overwritten_value_is_not_lost() -> None:
    text = f"{SETTLED}AT 60 UPDATE k w VIA 1\nAT 80 DELETE k VIA 2\nAT 100 FAIL REPLICAS 3 k\n"
    assert check_properties(text)["durability"].standing == "holds"


def test_removing_a_paused_peer_violates_accuracy() -> None:
    accuracy = check_properties(f"{SETTLED}AT 100 PAUSE 3\n")["accuracy"]
    assert accuracy.standing == "violated"
    assert "peer 3" in accuracy.text
    assert "PAUSE 3" in accuracy.text


def test_peers_that_leave_or_restart_may_be_removed() -> None:
    text = f"{SETTLED}AT 100 LEAVE 3\nAT 200 FAIL 5\nAT 215 RESTART 5\n"
    found = check_properties(text)
    assert {found[name].standing for name in ("completeness", "accuracy", "agreement")} == {"holds"}


def test_a_replica_that_is_paused_for_too_long_violates_replicas() -> None:
    text = "MAX_NNB: 4\nTICKS: 400\nAT 50 CREATE k v VIA 1\nAT 100 PAUSE 1\nAT 100 PAUSE 2\n"
    text += "AT 110 UPDATE k w VIA 3\n"
    replicas = check_properties(text)["replicas"]
    assert replicas.standing == "violated"
    assert replicas.text.startswith("Key k belongs to peers ")
    assert not replicas.kept


def test_a_slow_network_gives_recovery_more_time() -> None:
    text = "MAX_NNB: 6\nTICKS: 300\nT_FAIL: 20\nT_CLEANUP: 40\n"
    found = check_properties(f"{text}AT 50 DELAY 15 UNTIL 299\nAT 150 FAIL 6\n")["completeness"]
    assert (found.standing, found.violated_at) == ("holds", None)


@pytest.mark.parametrize(
    ("fault", "ticks"),
    [
        ("DUPLICATE 0.5", 52),
        ("CUT FROM 1 TO 2", 52),
        ("DELAY 1-2", 52 + 20 * 2),
        ("SLOW 2 EVERY 3", 52 + 20 * 2),
        ("DELAY 5 UNTIL 98", 3 + 52),
        ("DROP 0.5", 52 * 4),
        ("DROP 0.5 UNTIL 98", 52),
    ],
)
def test_recovery_deadline_depends_on_the_active_faults(fault: str, ticks: int) -> None:
    found = check_properties(f"MAX_NNB: 10\nTICKS: 102\nAT 90 {fault}\nAT 100 FAIL 4\n")
    assert found["completeness"].text.endswith(f"until tick {100 + ticks} to recover.")


@pytest.mark.parametrize(
    ("restarted", "message"),
    [
        (range(1, 21), "20 peers are running, but they have formed no group."),
        ([7], "Peer 7 is running, but has not joined the group."),
    ],
)
def test_running_peers_outside_the_group_violate_completeness(
    restarted: list[int], message: str
) -> None:
    text = "MAX_NNB: 20\nTICKS: 130\nRULES: 6\nAT 30 CUT BETWEEN 7 AND OTHERS\n"
    text += "".join(f"AT 30 FAIL {peer}\nAT 60 RESTART {peer}\n" for peer in restarted)
    found = check_properties(text)["completeness"]
    assert found.standing == "violated"
    assert found.text.startswith(message)


def test_only_the_first_violation_of_a_property_is_marked() -> None:
    text = f"{SETTLED}AT 100 PARTITION 1-5 | 6-10 UNTIL 190\nAT 250 PARTITION 1-5 | 6-10\n"
    scenario = parse_scenario(text, "twice")
    marks = [mark for mark in history_of(scenario).marks if mark.lane == "property"]
    violated = [mark.text.split()[0] for mark in marks]
    assert violated == ["Accuracy", "Completeness", "Agreement", "Replicas"]
    assert marks == sorted(marks, key=lambda mark: mark.tick)


def test_judge_run_gives_the_same_verdicts_as_the_history() -> None:
    scenario = parse_scenario(SETTLED, "x")
    crashes = [parse_action("FAIL REPLICAS 3 k", 100)]
    builder = HistoryBuilder(scenario.placement)
    run(scenario, 7, [builder], crashes)
    found = judge_run(scenario, 7, crashes)
    assert found == summarize_properties(builder.full().properties)
    assert [verdict.name for verdict in found if verdict.passed is None and verdict.checked] == [
        "durability"
    ]


def test_log_without_a_scenario_has_no_property_verdicts() -> None:
    builder = HistoryBuilder()
    builder.on_event(RunStarted(0, "a log", "", 0, 10, 700, "log"))
    builder.on_event(TickEnded(0, 0, 0, 0))
    assert builder.full().properties == ()


def test_each_property_change_is_returned_once() -> None:
    scenario = parse_scenario(f"{SETTLED}AT 100 FAIL 4\n", "x")
    builder, cluster = HistoryBuilder(), Cluster(scenario, trace=False)
    found: list[PropertyChange] = []
    while not cluster.finished:
        for event in cluster.step():
            builder.on_event(event)
        found += builder.changes().properties
    assert tuple(found) == builder.full().properties


def test_new_property_can_be_added_as_a_single_class(monkeypatch: pytest.MonkeyPatch) -> None:
    class Calm(Property):
        """No peer ever crashes."""

        crashed = False

        def on_event(self, event: AnyEvent) -> None:
            self.crashed |= isinstance(event, PeerFailed)

        def check(self, now: int) -> Verdict:
            return (
                Verdict("violated", "One did.") if self.crashed else Verdict("holds", "None did.")
            )

    monkeypatch.setattr("ringscope.checking.properties.PROPERTIES", (*PROPERTIES, Calm))
    calm = check_properties(f"{SETTLED}AT 100 FAIL 4\n")["calm"]
    assert (Calm.rule, calm.text, calm.violated_at) == ("No peer ever crashes.", "One did.", 100)


class Forgets(rs.Node):
    """It lists every peer, also a crashed one, except for a moment in ticks 90 to 94."""

    def tick(self):
        self.send(self.peers, "ping")
        self.members = {1, 2} if 90 <= self.now < 95 else {1, 2, 3}

    def on_ping(self, sender):
        pass


def test_the_text_of_a_later_violation_names_the_tick_of_the_first():
    scenario = rs.load("MAX_NNB: 3\nTICKS: 200\nAT 10 FAIL 3", node=Forgets)
    [found] = [summary for summary in rs.judge_run(scenario) if summary.name == "completeness"]
    assert 10 < found.violated_at < 90
    assert found.text.endswith(f"An earlier violation began at tick {found.violated_at}.")
