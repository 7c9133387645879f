"""Faults of one kind of message, or of a single one, change those messages and no others."""

from itertools import product
from typing import NamedTuple

import numpy as np
import pytest

import ringscope as rs
from ringscope.analysis.why.message import WhyMessage
from ringscope.emulnet.delivery import applies_to_link, compile_effects
from ringscope.events import ActionRejected, FaultEnded, MessagesSent, OperationEnded
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.faults.fault import Peers
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, load_scenario, parse_scenario, shipped


class Chatter(rs.Node):
    """Peer 1 sends two pings and a pong to all, in each of the ticks 5 to 24."""

    def start(self):
        self.heard = []

    def tick(self):
        if self.id == 1 and 5 <= self.now < 25:
            for kind, number in ("ping", 1), ("pong", 1), ("ping", 2):
                self.send(self.peers, kind, sent=self.now, number=number)

    def on_ping(self, sender, sent, number):
        self.heard.append(Heard("ping", self.id, sent, number, self.now - sent - 1))

    def on_pong(self, sender, sent, number):
        self.heard.append(Heard("pong", self.id, sent, number, self.now - sent - 1))


class Heard(NamedTuple):
    kind: str
    target: int
    sent: int
    number: int
    late: int


class Events(list):
    on_event = list.append


def inputs(*lines):
    text = "MAX_NNB: 3\nTICKS: 60\n" + "".join(f"AT {line}\n" for line in lines)
    return RunInputs.of(rs.load(text, node=Chatter))


def changes(*lines):
    """What is heard only without these lines, and what only with them."""
    fault_free, other = (
        [tuple(heard) for runner in inputs(*some).run().nodes for heard in runner.node.heard]
        for some in ((), lines)
    )
    missing = [heard for heard in fault_free if heard not in other or other.remove(heard)]
    return missing, other


@pytest.mark.parametrize(
    ("line", "missing", "added"),
    [
        ("0 DROP MESSAGE ping", [("ping", 2, 5, 1, 0)], []),
        ("9 DROP MESSAGE ping NUMBER 2 FROM 1 TO 3", [("ping", 3, 9, 2, 0)], []),
        ("9 DROP MESSAGE pong NUMBER 4 BETWEEN 3 AND OTHERS", [("pong", 3, 12, 1, 0)], []),
        ("9 DELAY MESSAGE pong BY 30 FROM 1 TO 3", [("pong", 3, 9, 1, 0)], [("pong", 3, 9, 1, 30)]),
        ("9 DUPLICATE MESSAGE pong", [], [("pong", 2, 9, 1, 0)]),
        ("9 DUPLICATE MESSAGE pong AFTER 7", [], [("pong", 2, 9, 1, 7)]),
        ("9 DROP MESSAGE ping FROM 2 TO 1", [], []),
    ],
)
def test_single_message_fault_affects_only_the_chosen_message(line, missing, added):
    assert changes(line) == (missing, added)


def test_fault_on_a_kind_affects_messages_while_active_except_self_messages():
    missing, added = changes("10 DELAY MESSAGES pong BY 2-4 UNTIL 20")
    assert missing == [("pong", to, sent, 1, 0) for to in (2, 3) for sent in range(10, 20)]
    assert sorted(heard[:4] for heard in added) == [heard[:4] for heard in missing]
    assert {heard[4] for heard in added} == {2, 3, 4}


def test_fault_chance_is_drawn_per_message_regardless_of_links_and_duration():
    lost, _ = changes("0 DROP MESSAGES ping CHANCE 0.5")
    assert 25 <= len(lost) <= 55
    narrower, _ = changes("0 DROP MESSAGES ping CHANCE 0.5 FROM 1 TO 2 UNTIL 15")
    assert narrower == [heard for heard in lost if heard[1] == 2 and heard[2] < 15]


def test_several_faults_on_one_message_combine():
    lines = "9 DELAY 2 UNTIL 10", "9 DELAY MESSAGE pong BY 3", "9 DUPLICATE MESSAGE pong AFTER 4"
    assert [heard[4] for heard in changes(*lines)[1] if heard[:2] == ("pong", 2)] == [5, 9]
    assert changes("9 DUPLICATE MESSAGE pong", "9 DROP MESSAGE pong") == changes(
        "9 DROP MESSAGE pong"
    )


def test_single_message_fault_ends_after_its_message():
    inputs("0 DROP MESSAGE ping").run([events := Events()])
    assert [event.tick for event in events if isinstance(event, FaultEnded)] == [6]


@pytest.mark.parametrize(
    "links", ["FROM 1,2 TO 2,3", "BETWEEN 1 AND OTHERS", "FROM OTHERS TO 2,4", "FROM ALL TO 3"]
)
def test_message_faults_select_the_same_links_as_other_faults(links):
    peers = np.arange(1, 5)
    effect = parse_action(f"CUT {links}", 0).effect(Peers(peers, peers))
    rows, ends, _ = compile_effects([(0, effect)], peers)
    for source, target in (pair for pair in product(range(4), repeat=2) if pair[0] != pair[1]):
        expected = applies_to_link(rows, ends, 0, source, target, 0)
        assert effect.links.connects(source + 1, target + 1) == expected


def test_unknown_message_kind_is_refused():
    with pytest.raises(ScenarioError, match="kind of message called 'pingg'; did you mean ping"):
        inputs("9 DROP MESSAGE pingg")
    cluster = inputs().cluster()
    cluster.inject(parse_action("DROP MESSAGES vote", 0))
    [rejected] = [event for event in cluster.step() if isinstance(event, ActionRejected)]
    assert rejected.reason == "There is no kind of message called 'vote'; the kinds are ping, pong."


def test_all_kinds_that_the_store_sends_can_be_named():
    lines = "20 CREATE tea a", "30 JOIN 5", "45 LEAVE 2", "50 FAIL 3", "60 UPDATE tea b"
    scenario = parse_scenario("MAX_NNB: 4\nTICKS: 120\nAT " + "\nAT ".join(lines), "all")
    RunInputs.of(scenario).run([events := Events()], trace=True)
    sent = {kind for event in events if isinstance(event, MessagesSent) for kind in event.kinds}
    assert len(sent) > 8
    assert sent <= {*scenario.message_kinds}


def test_a_run_is_the_same_tick_by_tick_and_in_one_go():
    lines = "0 DROP MESSAGE join-reply", "20 DELAY MESSAGES gossip BY 1-9 CHANCE 0.5 UNTIL 40"
    lines += ("45 DUPLICATE MESSAGE gossip AFTER 3 NUMBER 30",)
    run = RunInputs.of(parse_scenario("MAX_NNB: 4\nTICKS: 70\nAT " + "\nAT ".join(lines), "lists"))
    whole = run.run([at_once := Events()])
    stepped = run.run([by_tick := Events()], yield_now=lambda: None)
    assert [*map(repr, at_once)] == [*map(repr, by_tick)]
    assert state_hash(whole) == state_hash(stepped)
    run.run([traced := Events()], trace=True)
    sent = [event for event in traced if isinstance(event, MessagesSent)]
    hit = {
        (kind, outcome)
        for batch in sent
        for kind, outcome in zip(batch.kinds, batch.fates, strict=True)
    }
    assert {pair for pair in hit if pair[1]} == {("join-reply", 1), ("gossip", 3)}


def test_message_explanation_offers_faults_for_the_message_and_names_an_applied_fault():
    offered = WhyMessage("9s8").answer(inputs().rerun()).faults
    assert offered[0] == "DROP MESSAGE ping NUMBER 2 FROM 1 TO 3"
    assert [changes(f"9 {line}") for line in offered] == [
        ([("ping", 3, 9, 2, 0)], []),
        ([("ping", 3, 9, 2, 0)], [("ping", 3, 9, 2, 10)]),
        ([], [("ping", 3, 9, 2, 10)]),
    ]
    lost = WhyMessage("9s8").answer(inputs(f"9 {offered[0]}").rerun())
    assert f"(AT 9 {offered[0]})" in lost.answer
    assert not lost.faults


def test_single_messages_demo_has_the_outcomes_described_in_its_comment():
    RunInputs.of(load_scenario(shipped()["single-messages"])).run([events := Events()])
    ended = [event for event in events if isinstance(event, OperationEnded)]
    assert [(event.outcome, event.value) for event in ended] == [
        *(("success", value) for value in ("green", "black", "white", "white")),
        ("timeout", None),
        ("success", "white"),
    ]
    assert ended[3].tick == 65
