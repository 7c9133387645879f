"""Which functions of a node are conditions, and when an invariant has been exercised."""

from types import SimpleNamespace

import pytest

from ringscope.peers.python.assumptions import Recovery
from ringscope.peers.python.conditions import NodeCondition, recovery_of
from ringscope.peers.python.vacuity import VacuityTracker

STATIC = "@staticmethod\ndef "
CHECK = "return len(nodes) > 1"
SIGNATURE = "define it with @staticmethod"


@pytest.mark.parametrize(
    ("body", "invariants", "forms", "note"),
    [
        (f"{STATIC}invariant_x(nodes): {CHECK}", 1, [], None),
        (f"{STATIC}promise(nodes): {CHECK}", 1, [], None),
        (f"@classmethod\ndef invariant(cls, nodes): {CHECK}", 1, [], None),
        (f"{STATIC}invariant(nodes, paused, crashed, other=1): {CHECK}", 1, [], None),
        (f"{STATIC}invariant(nodes): assert nodes", 1, [], None),
        (f"{STATIC}eventually_x(nodes): {CHECK}", 0, ["eventually"], None),
        (f"{STATIC}eventually_x(nodes): assert nodes", 0, ["eventually"], None),
        (f"{STATIC}eventually_always_x(nodes): {CHECK}", 0, ["eventually_always"], None),
        (f"{STATIC}always_eventually_x(nodes): {CHECK}", 0, ["always_eventually"], None),
        (f"{STATIC}invariant(nodes): return True", 1, [], "The function invariant"),
        (f"{STATIC}invariant(nodes): nodes", 1, [], "can never be false"),
        (f"{STATIC}eventually(nodes): nodes", 0, [], "returns nothing"),
        (f"{STATIC}invariant(nodes, other): {CHECK}", 0, [], SIGNATURE),
        ("def invariant(self): return self.id > 1", 0, [], SIGNATURE),
        ("@property\ndef invariant(self): return self.id > 1", 0, [], SIGNATURE),
        ("invariant = 'one leader'", 0, [], SIGNATURE),
        (f"{STATIC}invarient(nodes): {CHECK}", 0, [], "has to begin with invariant"),
        (f"{STATIC}checkInvariant(nodes): {CHECK}", 0, [], "has to begin with invariant"),
        (f"{STATIC}is_safe(nodes): {CHECK}", 0, [], "has to begin with invariant"),
        (f"{STATIC}liveness(nodes): {CHECK}", 0, [], "has to begin with eventually"),
        (f"{STATIC}one_leader(nodes): {CHECK}", 0, [], "rename it to invariant_one_leader"),
        (f"@classmethod\ndef agree(cls, nodes): {CHECK}", 0, [], "rename it to invariant_agree"),
        ("invariant = None", 0, [], None),
        ("def promise(self, ballot): return ballot > 1", 0, [], None),
        ("def on_invariant(self, sender): return sender > 1", 0, [], None),
        ("def invariant_log(self): print(self.id)", 0, [], None),
        (f"def is_safe(self, nodes): {CHECK}", 0, [], None),
        (f"{STATIC}is_safe(ballot): return ballot > 1", 0, [], None),
        (f"{STATIC}_count(nodes): {CHECK}", 0, [], None),
    ],
)
def test_condition_is_checked_or_else_gets_advice(load, body, invariants, forms, note):
    code = load(body)
    assert (len(code.invariants), code.liveness_forms) == (invariants, forms)
    assert len(code.eventualities) == len(forms)
    assert [note.lower() in text.lower() for text in code.notes] == ([True] if note else [])


@pytest.mark.parametrize(
    ("definition", "checked", "notes"),
    [
        (f"{STATIC}invariant(group): return len(group) > 1", 1, 0),
        (f"{STATIC}eventually(nodes): {CHECK}", 1, 0),
        (f"{STATIC}eventually(group): return len(group) > 1", 0, 0),
        (f"{STATIC}eventually_always(nodes): {CHECK}", 0, 1),
        (f"{STATIC}eventually_always(group): return len(group) > 1", 0, 0),
        ("def invariant(self): return self.id > 1", 0, 0),
        ("invariant = 5", 0, 0),
        (f"{STATIC}count(nodes): {CHECK}", 0, 0),
    ],
)
def test_function_that_the_node_uses_itself_may_be_a_helper(load, definition, checked, notes):
    uses = "self.invariant, self.eventually, self.eventually_always, self.count"
    code = load(f"{definition}\ndef tick(self): {uses}")
    assert (len(code.invariants + code.eventualities), len(code.notes)) == (checked, notes)


@pytest.mark.parametrize(
    ("body", "after", "has_note"),
    [
        ("pass", f"def invariant_x(nodes): {CHECK}", True),
        ("pass", "invariant_x = 1", False),
        ("pass", "from textwrap import dedent as invariant_x", False),
        ("def tick(self): invariant_x([])", f"def invariant_x(nodes): {CHECK}", False),
        (f"{STATIC}invariant(nodes): {CHECK}", f"def invariant_x(nodes): {CHECK}", False),
    ],
)
def test_only_invariant_outside_the_class_gets_advice(load, body, after, has_note):
    notes = load(body, after).notes
    assert ["move it into the class Mine" in note for note in notes] == [True] * has_note


def test_condition_is_named_by_its_docstring_or_else_its_name(load):
    code = load(f'''
        @staticmethod
        def invariant(nodes):
            """Two
            lines."""
            {CHECK}
        @staticmethod
        def invariant_never_happens_x(nodes): assert nodes
    ''')
    assert [(found.text, found.never_happens, found.only_asserts) for found in code.invariants] == [
        ("Two lines.", False, False), ("invariant_never_happens_x", True, True),
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("function", "extras"),
    [
        (lambda paused: 0, {}),
        (lambda nodes, paused: 0, {"paused": {2}}),
        (lambda nodes, crashed, paused=(): 0, {"crashed": ["node"]}),
    ],
)
def test_condition_gets_only_the_extra_arguments_that_it_requires(function, extras):
    condition = NodeCondition("", function)
    assert condition.extras([2], ("node",)) == extras
    assert condition.sees_pauses == ("paused" in extras)
    assert condition.sees_crashes == ("crashed" in extras)


@pytest.mark.parametrize(
    ("members", "recovery", "warnings"),
    [
        ({}, Recovery(0, None), 0),
        ({"tolerates": 0, "recovers_within": 1}, Recovery(0, 1), 0),
        ({"tolerates": "minority"}, Recovery("minority"), 0),
        ({"tolerates": -1, "recovers_within": 0}, Recovery(), 2),
        ({"tolerates": True, "recovers_within": 2.5}, Recovery(), 2),
        ({"tolerates": "most"}, Recovery(), 1),
        ({"tolerates": property()}, Recovery(), 0),
    ],
)
def test_invalid_terms_of_recovery_are_ignored_with_a_warning(members, recovery, warnings):
    notes = []
    assert recovery_of("mine", members, notes) == recovery
    assert len(notes) == warnings


class Tracked:
    """Tracks the first invariant of a node at two peers, and calls `check` once."""

    def __init__(self, code, exercised=()):
        self.code = code
        self.exercised = set(exercised)
        self.tracker = VacuityTracker(code, self.exercised)
        self.runners = [self.start(1), self.start(2)]
        self.node = self.runners[1].node
        self.was_reported = self.check()

    def start(self, peer):
        node = self.code.cls()
        node.id = peer
        node.now = 0
        node.disk = {"term": 1}
        node.term = 1
        node.log = [1]
        node.votes = {"a": {"count": 1}, "b": 1}
        node.best = SimpleNamespace(id=1, age=1)
        return SimpleNamespace(node=node, peer=peer)

    def check(self, paused=(), crashed=()):
        return self.tracker.check(list(self.runners), paused, crashed)


def invariant(expression, parameters="nodes", nodes="nodes"):
    return f"""
        @staticmethod
        def invariant({parameters}): return all({expression} for n in {nodes})
        def is_first(self): return self.term == 1
        @property
        def last(self): return self.log[-1]
    """


@pytest.mark.parametrize(
    ("expression", "unread_change", "read_change"),
    [
        ("n.term > 0", "n.log.append(2)", "n.term = 2"),
        ("n.term > 0 and n.now >= 0", "n.now = 5", "del n.term"),
        ("n.is_first()", "n.log = []", "n.term = 2"),
        ("n.last", "n.log = [1]", "n.log.append(2)"),
        ("n.disk['term']", "n.disk['vote'] = 1", "n.disk['term'] = 2"),
        ("n.votes['a']['count']", "n.votes['a']['x'] = 1", "n.votes['a']['count'] = 2"),
        ("n.votes.get('c', 1)", "n.votes['b'] = 2", "n.votes['c'] = 1"),
        ("'c' not in n.votes and 'b' in n.votes", "n.votes['d'] = 1", "n.votes['c'] = 1"),
        ("len(n.votes)", "n.term = 2", "n.votes['b'] = 2"),
        ("n.votes.keys()", "n.term = 2", "n.votes['c'] = 2"),
        ("n.votes == nodes[0].votes", "n.term = 2", "n.votes['b'] = 2"),
        ("n.best.id", "n.best.age = 2", "n.best.id = 2"),
        ("n.best is not None", "n.best.id = 2", "n.best = None"),
        ("isinstance(n.votes, dict)", "n.votes.clear()", "n.votes = []"),
        ("not hasattr(n, 'leader')", "n.other = 1", "n.leader = 1"),
        ("n.now < 5 or n.term", "n.term = 2", "n.now = 5"),
        ("n.id == 2 or n.term", "n.term = 2", "first.term = 2"),
    ],
)
def test_invariant_is_exercised_once_a_value_that_it_reads_changes(
    load, expression, unread_change, read_change
):
    tracked = Tracked(load(invariant(expression)))
    names = {"n": tracked.node, "first": tracked.runners[0].node}
    assert tracked.was_reported
    exec(unread_change, names)
    assert (tracked.check(), tracked.exercised) == (False, set())
    exec(read_change, names)
    assert (tracked.check(), tracked.exercised, tracked.tracker.unchanged) == (True, {0}, {})
    assert not tracked.check()


@pytest.mark.parametrize(
    ("body", "is_exercised"),
    [
        (invariant("n.term == 2"), True),
        (invariant("n.term / 0"), True),
        (f"{STATIC}invariant_never_happens(nodes): assert nodes[0].term", True),
        (f"{STATIC}invariant(nodes): assert nodes[0].term", False),
    ],
)
def test_invariant_that_fails_or_says_that_something_never_happens_counts_as_exercised(
    load, body, is_exercised
):
    assert bool(Tracked(load(body)).exercised) == is_exercised


def test_invariant_that_an_earlier_run_has_exercised_is_not_tracked(load):
    tracked = Tracked(load(invariant("n.term")), exercised={0})
    assert (tracked.was_reported, tracked.tracker.unchanged) == (False, {})


@pytest.mark.parametrize(
    ("parameters", "history"),
    [
        ("nodes", "SEEN"),
        ("nodes", "Notes.seen"),
        ("nodes, seen=[]", "seen"),
        ("nodes, *, seen=[]", "seen"),
    ],
)
def test_invariant_that_keeps_a_history_counts_as_exercised(load, parameters, history):
    body = invariant(f"not {history}.append(n.id)", parameters)
    tracked = Tracked(load(body, "SEEN = []\nclass Notes: seen = []"))
    tracked.check()
    assert tracked.exercised == {0}


def test_invariant_reads_other_values_when_other_peers_are_paused(load):
    tracked = Tracked(load(invariant("n.id not in paused or n.term", "nodes, paused")))
    tracked.node.term = 2
    assert [tracked.check(paused) for paused in ([], [1], [2])] == [False, False, True]


def test_invariant_reads_the_nodes_that_have_crashed(load):
    tracked = Tracked(load(invariant("n.term", "nodes, crashed", "crashed")))
    tracked.node.term = 2
    tracked.runners = []
    assert not tracked.check()
    assert tracked.check(crashed=[tracked.node])


def test_new_peer_gets_its_own_baseline_but_a_restarted_peer_keeps_the_first(load):
    tracked = Tracked(load(invariant("n.term")))
    tracked.runners.append(tracked.start(3))
    tracked.runners[2].node.term = 7
    assert not tracked.check()
    tracked.runners[1] = tracked.start(2)
    tracked.runners[1].node.term = 7
    assert tracked.check()


@pytest.mark.parametrize(("value", "is_exercised"), [("Entry()", False), ("(n for n in [])", True)])
def test_object_is_compared_by_content_unless_it_cannot_be_copied(load, value, is_exercised):
    body = invariant("n.held") + f"    def __init__(self): self.held = [{value}]"
    tracked = Tracked(load(body, "class Entry: pass"))
    assert bool(tracked.exercised) == is_exercised
