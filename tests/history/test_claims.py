"""A claim that is nearly right, or returns no truth value, gets its cure."""

import numpy as np
import pytest

import ringscope as rs
from history.verdicts import verdicts

NODE = """import ringscope as rs

class Peer(rs.Node):
    def tick(self):
        self.count = self.now
"""


def judged(tmp_path, more, name="invariant"):
    (path := tmp_path / "peer.py").write_text(NODE + more)
    return verdicts("", str(path), ticks=60).get(name)


@pytest.mark.parametrize(
    ("more", "cure"),
    [
        ("def invariant(nodes): return False", "move it into the class Peer"),
        (
            "    @staticmethod\n    def check_invariants(nodes): return False",
            "begin with invariant",
        ),
        ("    @staticmethod\n    def invarient(nodes): return False", "begin with invariant"),
        ("    def invariant(self, nodes): return False", "@staticmethod"),
        ("    def invariant(self): return False", "@staticmethod"),
        ("    @property\n    def invariant(self): return False", "@staticmethod"),
        ("    @staticmethod\n    def invariant(): return False", "invariant(nodes)"),
        ("    @staticmethod\n    def invariant(nodes): len(nodes) > 9", "can never be false"),
        (
            "    @staticmethod\n    def invariant(nodes):\n        if nodes: return True",
            "never be false",
        ),
        ("def eventually(nodes): return False", "move it into the class Peer"),
        ("    def eventually(self, nodes): return False", "@staticmethod"),
        ("    @staticmethod\n    def eventualy(nodes): return False", "begin with eventually"),
        ("    invariants = [lambda nodes: False]", "def invariant(nodes)"),
        ("    invariant = 'len(leaders) <= 1'", "def invariant(nodes)"),
        ("    @staticmethod\n    def safety(nodes): return False", "begin with invariant"),
        ("    @staticmethod\n    def eventually(nodes): len(nodes) > 9", "returns nothing"),
        ("    @staticmethod\n    def eventually(nodes): return True", "can never be false"),
    ],
)
def test_a_claim_that_is_nearly_right_is_not_checked_and_says_why(tmp_path, more, cure):
    found = judged(tmp_path, more, "eventually" if "event" in more else "invariant")
    assert found.is_unchecked
    assert cure in found.text


@pytest.mark.parametrize(
    "body",
    [
        "assert nodes",
        "return len(nodes) > 0",
        "return len(nodes) > 0 or None",
        "if not nodes: return False",
        "for node in nodes: node.check()\n    def check(self): assert self.id",
    ],
)
def test_an_invariant_may_assert_or_return(tmp_path, body):
    more = f"    @staticmethod\n    def invariant(nodes):\n        {body}"
    assert judged(tmp_path, more).standing == "holds"


@pytest.mark.parametrize(
    ("body", "standing"),
    [
        ("assert all(one.count > 5 for one in nodes)", "holds"),
        ("assert all(one.count > 500 for one in nodes)", "violated"),
        ("if all(one.count > 5 for one in nodes): return True", "holds"),
        ("if all(one.count > 500 for one in nodes): return True", "violated"),
    ],
)
def test_an_eventuality_may_assert_or_return(tmp_path, body, standing):
    more = f"    @staticmethod\n    def eventually(nodes):\n        {body}"
    assert judged(tmp_path, more, "eventually").standing == standing


@pytest.mark.parametrize(("name", "standing"), [("invariant", "violated"), ("eventually", "holds")])
def test_only_an_eventuality_may_return_a_node(tmp_path, name, standing):
    body = "return next((one for one in nodes if one.count > 5), None)"
    found = judged(tmp_path, f"    @staticmethod\n    def {name}(nodes): {body}", name)
    assert found.standing == standing
    assert found.kept or "the node of peer 1; return True or False" in found.text


def test_a_variable_that_the_node_uses_is_no_claim(tmp_path):
    assert judged(tmp_path, "        self.invariant_checks += 1\n    invariant_checks = 0") is None


def test_a_helper_that_the_node_calls_is_no_claim(tmp_path):
    more = "        self.check_invariants()\n    def check_invariants(self): assert self.id"
    assert judged(tmp_path, more) is None


@pytest.mark.parametrize("name", ["invariant", "eventually"])
@pytest.mark.parametrize("result", ["two leaders", [1], 2, np.True_])
def test_a_result_that_is_no_truth_value_is_refused(name, result):
    def tick(self):
        self.count = self.now

    node = type("Peer", (rs.Node,), {"tick": tick, name: staticmethod(lambda nodes: result)})
    found = verdicts("", node, ticks=60)[name]
    if result is np.True_:
        assert found.standing == "holds"
    else:
        assert found.standing == "violated"
        assert "return True or False" in found.text
