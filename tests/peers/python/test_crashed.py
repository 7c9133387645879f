"""Claims see what crashed peers had decided, if they ask for it."""

import pytest

import ringscope as rs


class Hasty(rs.Node):
    """Peer 1 decides at tick 3, and the others decide otherwise at tick 10."""

    def start(self):
        self.decided = self.disk.setdefault("decided", [])
        self.after(3 if self.id == 1 else 10, self.decide)

    def decide(self):
        self.decided[:] = ["a" if self.id == 1 and self.now < 5 else "b"]

    @staticmethod
    def invariant(nodes, crashed):
        """No two peers decide differently, whether they crash or not."""
        return len({value for node in nodes + crashed for value in node.decided}) <= 1


class Lenient(Hasty):
    @staticmethod
    def invariant(nodes):
        """No two running peers decide differently."""
        return len({value for node in nodes for value in node.decided}) <= 1


def simulated(node, *lines):
    return rs.run("\n".join(["MAX_NNB: 3", "TICKS: 20", *lines]), node=node)


def status_of(node, *lines):
    return simulated(node, *lines).properties.set_index("name").standing["invariant"]


@pytest.mark.parametrize(
    ("node", "lines", "expected"),
    [
        (Hasty, ["AT 5 FAIL 1"], "violated"),
        (Hasty, ["AT 2 FAIL 1"], "holds"),
        (Lenient, ["AT 5 FAIL 1"], "holds"),
        # Its next life changes the list on its disk, which is also that of the life before.
        (Hasty, ["AT 5 FAIL 1", "AT 5 FAIL 2", "AT 5 FAIL 3", "AT 6 RESTART 1 KEEP"], "violated"),
    ],
)
def test_an_invariant_with_a_crashed_parameter_sees_decisions_of_crashed_peers(
    node, lines, expected
):
    assert status_of(node, *lines) == expected


def test_why_distinguishes_values_of_crashed_peers_from_values_of_running_peers():
    text = str(simulated(Hasty, "AT 5 FAIL 1", "AT 19 RESTART 1").why(violated="invariant"))
    assert "Peer 1 crashed with decided = ['a']." in text
    assert "has decided = ['b']." in text
