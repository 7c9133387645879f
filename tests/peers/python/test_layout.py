"""A node says where its peers and keys sit on the ring, and which peers it points to."""

import pickle
from functools import cache, partial

import pytest

import ringscope as rs
from ringscope.notebook.ring_svg import ring
from ringscope.peers.python.loading.code import from_class, from_source

POSITIONS = {1: 40, 2: 8, 3: 24, 4: 56}
FOUR = "MAX_NNB: 4\nSTARTS_PER_TICK: 4\nTICKS: 60\n"


class Walker(rs.Node):
    """It passes a write on by the peers' numbers, for ever, and peer 3 keeps it."""

    ring = rs.RingLayout(size=64, peer=lambda peer: POSITIONS[peer], key=lambda key: int(key))

    def create(self, client, key, value):
        self.on_walk(self.id, client, key, value)

    def on_walk(self, sender, client, key, value):
        if self.id == 3:
            self.store[key] = value
            self.reply(client)
        self.send(self.id % 4 + 1, "walk", client=client, key=key, value=value)

    def _look_(self):
        return rs.Look(pointers={"next": self.id % 4 + 1, "same": self.id % 4 + 1, "none": None})


class Replicated(rs.Node):
    ring = rs.RingLayout(size=64, peer=lambda peer, n: POSITIONS[peer] + 5 * n, key=int)

    def create(self, client, key, value):
        self.send(self.replicas(key), "copy", client=client, key=key, value=value)

    def on_copy(self, sender, client, key, value):
        self.store[key] = value
        self.reply(client)


def walk(*lines):
    return rs.run(FOUR + "AT 10 CREATE 20 x VIA 4\n" + "\n".join(lines), node=Walker)


def test_peers_and_keys_are_drawn_at_layout_positions_without_member_lists():
    run = walk()
    shown = run.at(20).snapshot
    assert [peer.position * 64 for peer in shown.peers] == [40, 8, 24, 56]
    assert [key.position * 64 for key in shown.keys] == [20]
    assert shown.looks[0].pointers == {2: "next"}
    assert not run.scenario.capabilities.has_member_lists


def test_a_node_without_replicas_has_a_single_owner_per_key_and_no_missing_copies():
    run = walk("AT 30 FAIL REPLICAS 1 20")
    assert "lack" not in run.at(20).ring().svg
    assert run.series.missing[:30].max() == 0
    assert [peer.peer for peer in run.at(40).snapshot.peers if peer.state == "failed"] == [3]


def test_the_path_of_an_operation_ends_at_the_answering_peer():
    run = walk()
    [operation] = run.history.operations
    assert [(hop.tick, hop.source, hop.target) for hop in operation.path] == [
        (10, 4, 1), (11, 1, 2), (12, 2, 3),
    ]  # fmt: skip
    assert ring(run.at(20).snapshot, "", operation).svg.count("url(#outside)") == 3
    assert "OperationForwarded" not in {*run.events.event}


@pytest.mark.parametrize(("count", "replicas"), [(1, (3, 1)), (2, (2, 3))])
def test_replicas_follow_a_custom_layout_with_virtual_nodes(count, replicas):
    run = rs.run(FOUR + "AT 30 CREATE 10 x", node=Replicated, replicas=2, virtual_nodes=count)
    shown = run.at(40).snapshot
    assert (shown.keys[0].replicas, shown.keys[0].holders) == (replicas, sorted(replicas))
    assert [[round(64 * at) for at in row] for row in shown.places[:1]] == [[40, 45]][: count - 1]


def test_peers_at_the_same_position_are_ordered_by_number():
    class Crowded(Replicated):
        ring = rs.RingLayout(size=64, peer=lambda peer: 7, key=int)

    run = rs.run(FOUR + "AT 30 CREATE 10 x", node=Crowded)
    assert run.at(40).snapshot.keys[0].holders == [1, 2, 3]


def test_a_ring_with_a_custom_layout_can_be_pickled():
    original = rs.ring.Ring([1, 2, 3], *rs.load(FOUR, node=Walker).placement)
    assert pickle.loads(pickle.dumps(original)).replicas("20") == (3,)


@pytest.mark.slow
def test_a_sweep_uses_the_custom_layout():
    text = FOUR + "REPLICAS: 1\nAT 30 CREATE 10 x\nAT 30 CREATE 20 x"
    assert {*rs.sweep(text, "balance", node=Replicated, seeds=range(4)).most} == {4}


@pytest.mark.parametrize(
    "make",
    [
        lambda n: lambda peer: peer + n,
        lambda n: cache(lambda peer: peer + n),
        lambda n: partial(max, n),
        lambda n: {1: n}.get,
    ],
)
def test_different_layout_positions_give_a_different_code_reference(make):
    def code(n):
        class Same(rs.Node):
            ring = rs.RingLayout(size=64, peer=make(n), key=len)

        return from_class(Same).reference

    assert code(1) == code(1) != code(2)


def test_a_ring_attribute_of_another_type_is_not_used_as_a_layout():
    class Own(rs.Node):
        ring = (3, 1, 2)

    assert rs.load(FOUR, node=Own).placement == (3, 1)


FILE = """import ringscope as rs
class Placed(rs.Node):
    ring = rs.RingLayout(
        size={size},
        peer=lambda peer: {peer},
        key=lambda key: {key},
    )
    def create(self, client, key, value):
        self.store[key] = value
"""


def placed(size=8, peer="peer", key="0"):
    node = from_source("placed", FILE.format(size=size, peer=peer, key=key)).reference
    return rs.run(FOUR + f"NODE: {node}\nAT 10 CREATE tea x")


@pytest.mark.parametrize(
    ("mistake", "sentence"),
    [
        (
            {"size": 0},
            "placed.py:3: ValueError: the size of a ring must be a positive whole number such as "
            "64",
        ),
        ({"peer": "2 * peer"}, "placed.py:5: the position of peer 4 must be .* 0 to 7, found 8"),
        ({"peer": "peer / 2"}, "placed.py:5: the position of peer 1 must be a whole .* found 0.5"),
        (
            {"peer": "[0][peer]"},
            "placed.py:5: the position of peer 1 cannot be computed: IndexError",
        ),
        (
            {"key": "int(key)"},
            "placed.py:6: the position of key 'tea' cannot be computed: ValueError",
        ),
    ],
)
def test_an_invalid_layout_is_reported_with_its_line(mistake, sentence):
    with pytest.raises(rs.ScenarioError, match=sentence):
        placed(**mistake).at(20)


def test_storing_a_key_without_a_layout_position_crashes_the_peer():
    source = FILE.format(size=8, peer="peer", key="int(key)").replace("[key]", "['own']")
    run = rs.run(FOUR + f"NODE: {from_source('placed', source).reference}\nAT 10 CREATE 1 x")
    assert "the position of key 'own' cannot be computed" in run.properties.text[0]
    assert not run.at(20).snapshot.keys


def test_a_layout_outside_the_class_gets_a_note():
    source = "import ringscope as rs\nR = rs.RingLayout(size=1, peer=id, key=id)\n"
    [note] = from_source("lost", source + "class Lost(rs.Node): pass").notes
    assert "is in the wrong place, so it has no effect" in note
