"""A setting without effect gets a note, unless its value is only a usual default."""

import pytest

from simulation.tiny_runs import new_node, tiny

KEEPS_LIST = "def start(self):\n    self.members = {self.id}"
ASSUMING = "assumes = rs.Assumptions(loss=False)"
LAYOUT = "ring = rs.RingLayout(size=8, peer=lambda peer: peer, key=len)"


@pytest.mark.parametrize(
    ("body", "lines", "notes"),
    [
        (None, ["KEYS: 5"], ["KEYS, which has no effect without CRUD_TEST"]),
        (None, ["KEYS: 100"], []),
        (None, ["MSG_DROP_PROB: 0.1"], ["without DROP_MSG: 1"]),
        (None, ["MSG_DROP_PROB: 0.1", "DROP_MSG: 0"], []),
        (None, ["MSG_DROP_PROB: 0.2", "DROP_MSG: 0"], ["without DROP_MSG: 1"]),
        (None, ["FANOUT: 1", "MEMBERSHIP: ALL_TO_ALL"], ["only affects gossip"]),
        (None, ["AT 5 FAIL REPLICAS 3 k"], []),
        (
            None,
            ["AT 9 FAIL REPLICAS 3 k", "AT 5 FAIL REPLICAS 3 j", "REPLICAS: 2"],
            ["line 4: a key"],
        ),
        (None, ["AT 5 READ k value7", "AT 6 DELETE k v"], ["line 4: the value 'v'"]),
        (
            "pass",
            ["REPLICAS: 5", "READ_QUORUM: 3", "WRITE_QUORUM: 4"],
            ["REPLICAS", "WRITE_QUORUM"],
        ),
        ("pass", ["REPLICAS: 5", "FANOUT: 3", "AT 5 FAIL BYSTANDER k"], []),
        ("pass", ["REPLICAS: 5", "KEYS: 5", "CRUD_TEST: UPDATE"], []),
        ("pass", ["REPLICAS: 5", "CRUD_TEST: DELETE"], ["REPLICAS"]),
        ("pass", ["T_CLEANUP: 30"], ["T_CLEANUP, which tiny never reads"]),
        ("pass", ["ALLOW: loss"], ["declares no assumptions"]),
        (LAYOUT, ["REPLICAS: 1"], []),
        ("PERIOD = 3", ["PERIOD: 3"], ["PERIOD, which tiny never reads"]),
        (
            "PERIOD = 3\ndef tick(self):\n    self.seen = Tiny.PERIOD",
            ["PERIOD: 4"],
            ["self.PERIOD"],
        ),
        (ASSUMING, ["ALLOW: loss"], []),
        (ASSUMING, ["ALLOW: all"], []),
        (ASSUMING, ["ALLOW: loss,skew"], ["no assumption about skew"]),
        (KEEPS_LIST, ["T_CLEANUP: 21"], []),
        (KEEPS_LIST, ["T_CLEANUP: 19"], ["only changes the time limits"]),
        (KEEPS_LIST, ["T_CLEANUP: 21", "T_FAIL: 10"], ["only changes the time limits"]),
    ],
)
def test_a_chosen_value_without_effect_gets_a_note(body, lines, notes):
    found = tiny(*lines, code=body and new_node(body)).idle_words
    assert len(found) == len(notes)
    assert all(part in note for part, note in zip(notes, found, strict=True))


@pytest.mark.parametrize(
    ("above", "line", "definition"),
    [
        ("\nTFAIL = 5\n", "T_FAIL: 5", "tiny.py:3 defines its own TFAIL"),
        ("T_CLEANUP = 5\n", "T_CLEANUP: 30", "tiny.py:2 defines its own T_CLEANUP"),
        ("T_CLEANUP = 5\nSCENARIO = 'MAX_NNB: 3\\nT_CLEANUP: 30\\n'\n", "T_CLEANUP: 30", None),
    ],
)
def test_the_note_names_the_nodes_own_constant_for_the_setting(above, line, definition):
    found = tiny(line, code=new_node(KEEPS_LIST, above)).idle_words
    assert [note.endswith(definition) for note in found] == ([True] if definition else [])
