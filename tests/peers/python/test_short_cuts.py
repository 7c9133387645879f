"""What makes users' nodes fast changes no result."""

from collections import deque
from types import SimpleNamespace
from unittest.mock import patch

import pytest
from hypothesis import given
from hypothesis import strategies as st

import ringscope as rs
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.values import SetText, as_text, describe, short_text, shorten
from ringscope.simulation import determinism
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.node_lists import NodeLists
from ringscope.simulation.scenario.with_node import parse_with_node

SCALARS = st.none() | st.booleans() | st.integers() | st.text(max_size=70)
KEYS = SCALARS | st.tuples(SCALARS, SCALARS)
VALUES = st.recursive(
    KEYS | st.sets(KEYS, max_size=30),
    lambda inner: (
        st.lists(inner)
        | st.lists(inner).map(deque)
        | st.dictionaries(KEYS, inner)
        | inner.map(lambda value: SimpleNamespace(first=value, second=value))
    ),
    max_leaves=30,
)


@pytest.mark.slow
@given(VALUES)
def test_short_text_equals_the_shortened_full_text(value):
    assert short_text(value) == shorten(as_text(value))


@pytest.mark.slow
@given(st.lists(st.tuples(st.sets(KEYS, max_size=60), st.integers(0, 3)), max_size=6))
def test_the_text_of_a_set_follows_its_changes(changes):
    text, value = SetText(), set()
    for added, removed in changes:
        value |= added
        value -= {*sorted(value, key=repr)[:removed]}
        assert text.of(value) == short_text(value)


def test_a_set_is_described_with_its_shortest_elements_first():
    assert describe({10, "b", 9, "a"}) == "{9, 10, 'a', 'b'}"
    assert describe({(10,), (9,), None}) == "{(9), (10), None}"


@pytest.mark.slow
@pytest.mark.parametrize("node", ["gossip", "swim"])
def test_the_fast_path_for_unchanged_member_lists_changes_no_result(node, monkeypatch):
    scenario = rs.load(node, "AT 20 SKEW 2 BY 7 UNTIL 30\nAT 35 DROP 0.6 UNTIL 45")

    def simulated():
        cluster = Cluster(scenario, trace=False)
        return [(cluster.step(), cluster.snapshot()) for _ in range(100)]

    quickly = simulated()
    monkeypatch.setattr(NodeLists, "_take_unchanged", lambda *_: False)
    assert quickly == simulated()


def test_a_passed_check_of_determinism_is_remembered_for_the_same_code(tmp_path):
    def is_simulated(head="", body="pass", ticks=5, folder=tmp_path):
        source = f"import ringscope\n{head}\nclass N(ringscope.Node):\n def tick(self): {body}"
        text = f"MAX_NNB: 2\nTICKS: {ticks}"
        scenario = parse_with_node(text, "n", "n.conf", from_source("n", source))
        determinism._known.pop(scenario.code, None)  # as in a new process
        with patch.object(determinism, "_examine", wraps=determinism._examine) as simulated:
            determinism.check_determinism(scenario, folder)
        return simulated.called

    for change in ({}, {"body": "self.x = 1"}, {"ticks": 6}, {"head": "from math import inf"}):
        assert [is_simulated(**change), is_simulated(**change)] == [True, False]
    (tmp_path / "file").touch()
    for never in ({"head": "import time"}, {"head": "from os import path"},
                  {"folder": tmp_path / "file"}, {"folder": None}):  # fmt: skip
        assert [is_simulated(**never), is_simulated(**never)] == [True, True]
    for _ in range(2):
        with pytest.raises(rs.ScenarioError, match="changes TURNS"):
            is_simulated("TURNS = []", "TURNS.append(1); self.turns = len(TURNS)")


def test_advance_batches_idle_ticks_and_gives_the_same_events_as_step():
    class Sleeper(rs.Node):
        def start(self):
            self.after(20 + 9 * self.id, self.wake)

        def wake(self):
            self.send(self.members, "news")
            assert self.id != 2, "it crashes while the others sleep"

        def on_news(self, sender):
            self.heard = sender

        def members_changed(self):
            self.count = len(self.members)

        def read(self, client, key):
            pass

    scenario = rs.load("MAX_NNB: 5\nTICKS: 150\nAT 70 READ k\nAT 90 RESTART 2", node=Sleeper)
    stepped, leaping, leaps = Cluster(scenario, trace=False), Cluster(scenario, trace=False), 0
    while not leaping.finished:
        events, leaps = leaping.advance(150), leaps + 1
        assert events == [e for _ in range(leaping.tick - stepped.tick) for e in stepped.step()]
        assert state_hash(leaping) == state_hash(stepped)
    assert leaps < 60
    assert leaping.state_of(2) == "failed"
