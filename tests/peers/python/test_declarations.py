"""What a node class declares: assumptions, constants, a ring layout and its use of features."""

import pytest

import ringscope as rs
from ringscope.peers.python.constants import Constant
from ringscope.peers.python.inspection.feature_use import FeatureUse
from ringscope.peers.ranges import FULL_CIRCLE


@pytest.mark.parametrize(
    ("name", "valid", "invalid"),
    [
        ("loss", [True, False], [0, None]),
        ("partial_steps", [False], ["no"]),
        ("delay", [None, 0], [-1, 1.5, False]),
        ("skew", [0, 3], [-1, "minority"]),
        ("crashes", [None, 0, "minority"], [-1, "majority"]),
        ("peers", [1, (1, 1), (3, None)], [0, (0, 3), (3, 2), (None, 3), [3, 5], (1, 2, 3)]),
        ("reliable", [[], {1}, range(1, 3)], [1, None, True, [1, 0], ["1"]]),
    ],
)
def test_assumption_accepts_only_its_documented_values(name, valid, invalid):
    for value in valid:
        rs.Assumptions(**{name: value})
    for value in invalid:
        with pytest.raises(ValueError, match=f"assumption {name} must be"):
            rs.Assumptions(**{name: value})


def test_assumptions_are_shown_as_the_code_that_declares_them():
    assumed = rs.Assumptions(reliable=[8, 1, 8], crashes="minority", loss=True)
    assert repr(assumed) == 'rs.Assumptions(crashes="minority", reliable=[1, 8])'
    assert assumed in {rs.Assumptions(reliable=(1, 8), crashes="minority")}


@pytest.mark.parametrize(
    ("name", "value", "words"),
    [
        ("delay", 0, "is late"),
        ("delay", 2, "more than 2 ticks"),
        ("crashes", 0, "no peer"),
        ("crashes", 1, "1 peer is"),
        ("crashes", 2, "2 peers are"),
        ("crashes", "minority", "only a minority"),
        ("skew", 0, "all clocks"),
        ("skew", 3, "more than 3 ticks"),
        ("peers", 3, "has 3 peers"),
        ("peers", (3, None), "at least 3"),
        ("peers", (3, 5), "3 to 5"),
        ("reliable", [2], "peer 2 never crashes"),
    ],
)
def test_assumption_is_described_with_its_value(name, value, words):
    assert words in rs.Assumptions(**{name: value}).describe(name)


NO_LOSS = "rs.Assumptions(loss=False)"


@pytest.mark.parametrize(
    ("body", "after", "declared", "notes"),
    [
        (f"model = {NO_LOSS}", "", ["loss"], 0),
        (f"other = rs.Assumptions(skew=0)\nassumes = {NO_LOSS}", "", ["loss"], 0),
        (f"def start(self): self.assumes = {NO_LOSS}", "", [], 1),
        ("pass", f"assumes = {NO_LOSS}", [], 1),
        ("assumes = 'no loss'", "", [], 1),
        ("assumes = 1\ndef start(self): print(self.assumes)", "", [], 0),
    ],
)
def test_assumptions_take_effect_only_as_a_class_attribute(load, body, after, declared, notes):
    code = load(body, after)
    assert (code.assumptions.declared, len(code.notes)) == (declared, notes)


def test_constants_are_upper_case_numbers_booleans_and_single_words(load):
    code = load("""
        from typing import Literal
        WAIT = 5  # ticks between pings
        MODE: Literal["push", "pull"] = "push"
        RATE = 0.5
        IS_FAST = True
        LEADER = "leader"
        TITLE = "two words"
        UNKNOWN = float("nan")
        PAIR = 1, 2
        lower = 1
        def tick(self): self.WAIT, getattr(self, "MODE"), Mine.RATE
    """)
    assert [*code.constants.values()] == [
        Constant("WAIT", 5, "ticks between pings"),
        Constant("MODE", "push", choices=("push", "pull")),
        Constant("RATE", 0.5, bypass="mine.py:13"),
        Constant("IS_FAST", True, is_read=False),
    ]
    assert {"push", "pull"} <= code.constants.words


FORMULAS = """
    A = 1
    B = 2 * A
    C = max(B, 5)
    D = 3 * A
    D = 7
    E = [A]
    F = len([A])
"""


@pytest.mark.parametrize(
    ("given", "changes"),
    [
        ({}, {}),
        ({"A": 1}, {}),
        ({"A": 2}, {"A": 2, "B": 4}),
        ({"A": 3}, {"A": 3, "B": 6, "C": 6}),
        ({"A": 3, "B": 2}, {"A": 3}),
    ],
)
def test_derived_constants_follow_the_given_ones(load, given, changes):
    constants = load(FORMULAS).constants
    subset = constants.only(lambda constant: constant.name == "A")
    assert constants.changes(given) == subset.changes(given) == changes
    assert [*subset] == ["A"]


def test_default_argument_bypasses_its_constant_and_those_that_it_is_derived_from(load):
    code = load("""
        A = 1
        B = 2 * A
        C = 2 * B
        D = 2 * C
        def wait(self, ticks=C): pass
        def rest(self, ticks=C): D
    """)
    assert [constant.bypass for constant in code.constants.values()] == [*["mine.py:7"] * 3, ""]


@pytest.mark.parametrize(
    ("fields", "error"),
    [({"size": 0}, ValueError), ({"size": 8.0}, ValueError), ({"key": 3}, TypeError)],
)
def test_ring_layout_needs_a_positive_size_and_two_functions(fields, error):
    valid = {"size": 1, "peer": abs, "key": len}
    assert rs.RingLayout(**valid).size == 1
    with pytest.raises(error):
        rs.RingLayout(**valid | fields)


def test_layout_positions_from_0_to_below_the_size_are_scaled_to_the_full_circle(load):
    layout = load("ring = rs.RingLayout(size=4, peer=lambda peer, n: peer + n, key=int)").layout
    assert [layout.of_key(key) for key in "03"] == [0, FULL_CIRCLE // 4 * 3]
    assert layout.of_peer(1, 2) == (FULL_CIRCLE // 4, FULL_CIRCLE // 2)
    for key in "-1", "4":
        with pytest.raises(rs.ScenarioError, match="from 0 to 3"):
            layout.of_key(key)


USE_DISK = "getattr(self, 'di' + 'sk')"


@pytest.mark.parametrize(
    "body",
    [
        f"def __init__(self): {USE_DISK}",
        f"def leave(self): {USE_DISK}",
        f"def members_changed(self): {USE_DISK}",
        f"def tick(self): self.now == 39 and {USE_DISK}",
        f"def update(self, client, key, value): value + 1; {USE_DISK}",
        f"def start(self): self.after(39, self.ring)\ndef ring(self): {USE_DISK}",
        f"def start(self): self.send([2], 'a', n=1)\ndef on_a(self, sender, n): {USE_DISK}",
        "def start(self): setattr(self, 'di' + 'sk', {})",
        "def unreached(self): self.disk",
        "def tick(self): self.now > 99 and self.disk",
    ],
)
def test_trial_run_or_unreached_code_shows_that_a_node_uses_its_disk(load, body):
    assert load(body).features.uses_disk


@pytest.mark.parametrize(
    "body",
    [
        "def start(self):\n    Other.disk",
        f"def start(self): self.after(1, self.a); self.cancel(self.a)\ndef a(self): {USE_DISK}",
        f"def start(self): self.send(2, 'a')\ndef on_a(self, sender): self.id != 2 and {USE_DISK}",
        f"def tick(self): self.id == 5 and self.now >= 10 and {USE_DISK}",
        "uses_disk = False\ndef start(self): self.disk",
    ],
)
def test_node_uses_no_disk_if_the_trial_run_or_a_declaration_shows_otherwise(load, body):
    assert not load(body, "class Other: disk = 1").features.uses_disk


@pytest.mark.parametrize(
    ("body", "features"),
    [
        ("def start(self): self.members = {1}", {"keeps_members"}),
        ("def start(self): self.members = {1: 0}", {"keeps_members", "leaves_suspicion"}),
        ("def start(self): self.members = {1: 0}; self.suspects = []", {"keeps_members"}),
        ("def start(self): setattr(self, 'members', {1: 0})",
         {"keeps_members", "leaves_suspicion"}),
        ("def start(self): self.members", {"uses_members"}),
        ("def members_changed(self): pass", {"uses_members"}),
        ("def start(self): self.replicas('k')", {"uses_members", "uses_ring"}),
        ("uses_members = False\nuses_ring = True", {"uses_ring", "has_fixed_ring"}),
        ("uses_members = False\nuses_ring = True\nkeeps_members = True",
         {"uses_ring", "uses_members", "keeps_members"}),
        ("uses_disk = 1", set()),
        ("uses_disk = True\ndef start(self): self.uses_disk", set()),
    ],
)  # fmt: skip
def test_features_follow_from_how_a_node_treats_its_members(load, body, features):
    found = load(body).features
    assert {name for name in FeatureUse._fields if getattr(found, name)} == {
        "are_observed", *features,
    }  # fmt: skip


@pytest.mark.parametrize(
    ("body", "uses", "leaves_suspicion"),
    [
        ("def start(self): self.members = {}; self.members", ["members="], True),
        ("def start(self): self.members = self.suspects", ["members="], False),
        ("def start(self): helper(self)", ["replicas"], False),
        ("def start(self, other): other.members = 1", ["members"], False),
        ("disk = {}", ["disk"], False),
    ],
)
def test_features_for_old_rules_are_guessed_from_names(load, body, uses, leaves_suspicion):
    expected = FeatureUse.of(uses, are_observed=False)._replace(leaves_suspicion=leaves_suspicion)
    assert load(body, "def helper(node): node.replicas").assumed_features == expected
