"""A claim that is nearly right, or returns no truth value, gets its cure."""

import numpy as np
import pytest
from tests.checking.history.verdicts import verdicts

import ringscope as rs

NODE = """import ringscope as rs

class Peer(rs.Node):
    def tick(self):
        self.count = self.now
"""


def check_property(tmp_path, more, name="invariant"):
    (path := tmp_path / "peer.py").write_text(NODE + more)
    return verdicts("", str(path), ticks=60).get(name)


@pytest.mark.parametrize(
    ("more", "fix"),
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
def test_misdeclared_invariant_or_liveness_condition_is_unchecked_and_suggests_a_fix(
    tmp_path, more, fix
):
    found = check_property(tmp_path, more, "eventually" if "event" in more else "invariant")
    assert found.is_unchecked
    assert fix in found.text


@pytest.mark.parametrize(
    "body",
    [
        "assert nodes[0].count < 99",
        "return nodes[0].count < 99",
        "return nodes[0].count < 99 or None",
        "if nodes[0].count > 99: return False",
        "for node in nodes: node.check()\n    def check(self): assert self.count < 99",
    ],
)
def test_an_invariant_may_assert_or_return(tmp_path, body):
    more = f"    @staticmethod\n    def invariant(nodes):\n        {body}"
    assert check_property(tmp_path, more).standing == "holds"


@pytest.mark.parametrize(
    ("body", "status"),
    [
        ("assert all(one.count > 5 for one in nodes)", "holds"),
        ("assert all(one.count > 500 for one in nodes)", "violated"),
        ("if all(one.count > 5 for one in nodes): return True", "holds"),
        ("if all(one.count > 500 for one in nodes): return True", "violated"),
    ],
)
def test_liveness_condition_may_assert_or_return(tmp_path, body, status):
    more = f"    @staticmethod\n    def eventually(nodes):\n        {body}"
    assert check_property(tmp_path, more, "eventually").standing == status


@pytest.mark.parametrize(("name", "status"), [("invariant", "violated"), ("eventually", "holds")])
def test_liveness_condition_may_return_a_node_but_an_invariant_may_not(tmp_path, name, status):
    body = "return next((one for one in nodes if one.count > 5), None)"
    found = check_property(tmp_path, f"    @staticmethod\n    def {name}(nodes): {body}", name)
    assert found.standing == status
    assert found.kept or "the node of peer 1; return True or False" in found.text


def test_variable_used_by_the_node_is_not_taken_for_an_invariant(tmp_path):
    assert (
        check_property(tmp_path, "        self.invariant_checks += 1\n    invariant_checks = 0")
        is None
    )


def test_helper_called_by_the_node_is_not_taken_for_an_invariant(tmp_path):
    more = "        self.check_invariants()\n    def check_invariants(self): assert self.id"
    assert check_property(tmp_path, more) is None


@pytest.mark.parametrize("name", ["invariant", "eventually"])
@pytest.mark.parametrize("result", ["two leaders", [1], 2, np.True_])
def test_non_boolean_result_of_an_invariant_or_liveness_condition_is_a_violation(name, result):
    def tick(self):
        self.count = self.now

    node = type("Peer", (rs.Node,), {"tick": tick, name: staticmethod(lambda nodes: result)})
    found = verdicts("", node, ticks=60)[name]
    if result is np.True_:
        assert found.status == ("holds" if name == "eventually" else "never at stake")
    else:
        assert found.standing == "violated"
        assert "return True or False" in found.text


# --- conditions that are always true ---

HELPERS = """
    def is_fine(self): return self.count >= 0
    def with_reason(self): return self.count >= 0, "negative"
    def check(self): assert (self.count >= 0, "negative")
    def verify(self): assert self.count >= 0
    def checked(self): assert self.count >= 0; return True
    @property
    def fine(self): return self.count >= 0
def is_sorted(nodes): return nodes[0].count <= nodes[-1].count + 9
"""


def check_condition(tmp_path, body, name="invariant"):
    more = f"    @staticmethod\n    def {name}(nodes):\n        one = nodes[0]\n        {body}"
    return check_property(tmp_path, more + HELPERS, name)


@pytest.mark.filterwarnings("ignore::SyntaxWarning")
@pytest.mark.parametrize(
    ("body", "fix"),
    [
        ("assert (one.count < 0, 'text')", "peer.py:9 that is always true, since it is a tuple"),
        ("assert one.count >= 0; assert (one.count < 0, 'text')", "it is a tuple"),
        ("assert one.count >= 0; assert 'one.count < 0'", "is a string"),
        ("assert one.count >= 0 and (one.count < 0, 'text')", "it is a tuple"),
        ("assert f'{one.count} is negative'", "is a string"),
        ("assert one.count < 0 or 'text'", "'text' is a string"),
        ("assert one.count == 1 or 2", "2 is a constant"),
        ("assert lambda: one.count < 0", "remove the lambda"),
        ("assert one.is_fine", "one.is_fine is not called"),
        ("assert is_sorted", "is_sorted is not called"),
        ("assert (n.count < 0 for n in nodes)", "a generator; wrap it in all"),
        ("assert [n.count < 0 for n in nodes]", "wrap it in all"),
        ("assert map(Peer.is_fine, nodes)", "an iterator"),
        ("assert one.with_reason()", "it is a tuple"),
        ("ok = one.count < 0, 'text'; assert ok", "it is a tuple"),
        ("one.check()", "it is a tuple"),
        ("if not (one.count < 0, 'text'): return False", "it is a tuple"),
        ("return one.count < 0 or True", "True is a constant"),
        ("return all(n.is_fine for n in nodes)", "n.is_fine is not called"),
        ("return all((n.count < 0, 'text') for n in nodes)", "it is a tuple"),
        ("return len([n for n in nodes if n.count]) >= 0", "a length is never negative"),
    ],
)
def test_a_condition_that_is_always_true_is_not_checked(tmp_path, body, fix):
    found = check_condition(tmp_path, body)
    assert (found.status, fix in found.text) == ("not checked", True), found.text


@pytest.mark.filterwarnings("ignore::SyntaxWarning")
@pytest.mark.parametrize(
    "body",
    [
        "assert one.count >= 0, 'text'",
        "return all(n.verify() or True for n in nodes)",
        "assert one.count >= 0 and 'text'",
        "assert one.is_fine() and one.fine and is_sorted(nodes)",
        "assert one.checked()",
        "assert [n for n in nodes if n.count >= 0]",
        "assert (*[n.count for n in nodes],)",
        "left = [one.count, 1]; left.pop(); assert left",
        "ok = True\n        if one.count < 0: ok = False\n        assert ok",
        "return one.count >= 0 or 'negative'",
        "if one.count < 0: return False\n        return True",
    ],
)
def test_a_condition_that_can_be_false_is_checked(tmp_path, body):
    assert check_condition(tmp_path, body).standing == "holds"


@pytest.mark.filterwarnings("ignore::SyntaxWarning")
@pytest.mark.parametrize("name", ["invariant", "eventually"])
def test_real_assertion_beside_a_vacuous_assertion_can_still_be_violated(tmp_path, name):
    body = "assert (one.count < 0, 'text'); assert one.count < {}"
    assert check_condition(tmp_path, body.format(999), name).is_unchecked
    assert check_condition(tmp_path, body.format(5), name).standing == "violated"


def test_workload_with_a_vacuous_assertion_is_unchecked_but_still_finds_violations():
    class Small(rs.Workload):
        def take(self): ...

        def judge(self, operation):
            assert operation.answer < 0 or "not negative"  # noqa: SIM222
            return "Too large." if operation.answer > 2 else None

    class Echo(rs.Node):
        workload = Small

        def take(self, client):
            self.reply(client, self.id)

    found = verdicts("10 TAKE VIA 1; 20 TAKE VIA 2", Echo)["consistency"]
    assert (found.status, "judge() has a condition" in found.text) == ("not checked", True)
    assert verdicts("10 TAKE VIA 3", Echo)["consistency"].standing == "violated"


@pytest.mark.slow
def test_hunt_does_not_pass_a_node_whose_invariant_cannot_be_checked(tmp_path):
    condition = "    @staticmethod\n    def invariant(nodes): {}\n"
    (path := tmp_path / "peer.py").write_text(
        NODE + condition.format("assert len(nodes) < 99 or 'no'")
    )
    with pytest.raises(ValueError, match="no violation was found, but peer has not passed"):
        [*rs.hunt(path, schedules=2)]
    path.write_text(NODE + condition.format("return len(nodes) < 99"))
    assert not [*rs.hunt(path, schedules=2)]
