"""What a node does with `members`, `replicas` and `disk` is declared or observed."""

from textwrap import dedent

import pytest

import ringscope as rs
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import load_node
from ringscope.simulation.scenario.node_capabilities import node_capabilities
from ringscope.simulation.scenario.with_node import parse_with_node, scenario_of
from ringscope.support.testcases import NODES_DIR

IN_A_HELPER = """
class Table:
    def __init__(self, node):
        self.node = node
        node.members = {node.id: node.now}
    def heard(self, p):
        self.node.members[p] = self.node.now
    def sweep(self):
        n = self.node
        for p in [p for p, t in n.members.items() if n.now - t >= 15]:
            del n.members[p]
class D(rs.Node):
    def start(self):
        self.table = Table(self)
    def tick(self):
        self.send(self.peers, "beat")
        self.table.sweep()
    def on_beat(self, sender):
        self.table.heard(sender)
"""
SHORT = "MAX_NNB: 4\nTICKS: 60\nAT 20 FAIL 2\n"


def code_of(source):
    return from_source("mine", "import ringscope as rs\n" + dedent(source))


def simulated(source, text=SHORT):
    return rs.run(parse_with_node(text, "mine", "mine.conf", code_of(source)))


def test_members_kept_by_a_helper_class_are_checked():
    verdicts = simulated(IN_A_HELPER).properties
    assert [*verdicts.name] == ["code", "completeness", "accuracy", "agreement"]
    assert {*verdicts.standing} == {"holds"}


def test_rules_7_do_not_check_members_kept_by_a_helper_class():
    old = simulated(IN_A_HELPER, SHORT + "RULES: 7")
    assert (old.scenario.membership, [*old.properties.name]) == ("NODE", ["code"])


@pytest.mark.parametrize(
    ("body", "features"),
    [
        ("def start(self): setattr(self, 'mem' + 'bers', set())", "keeps_members"),
        ("def start(self): self.after(20, Tool.save, self)", "uses_disk"),
        ("def read(self, client, key): Tool.place(self, key)", "uses_members uses_ring"),
        ("def start(self): self.size = Tool.members, Tool.replicas, Tool.disk", ""),
        ("def on_rare(self, sender): self.size = len(self.members)", "uses_members"),
        ("def tick(self): self.now > 99 and self.disk.clear()", "uses_disk"),
        ("def start(self): self.replicas = 3", ""),
        ("keeps_members = uses_disk = True", "keeps_members uses_disk"),
        ("uses_ring = True", "uses_members uses_ring"),
        ("uses_disk = False\n def on_rare(self, sender): self.disk.clear()", ""),
    ],
)
def test_use_of_members_ring_and_disk_is_detected_or_declared(body, features):
    code = code_of(
        "class Tool:\n members = replicas = disk = 3\n def save(node): node.disk['a'] = 1\n"
        f" def place(node, key): node.replicas(key)\nclass D(rs.Node):\n {body}"
    )
    assert (
        " ".join(name for name in code.features._fields[:4] if getattr(code.features, name))
        == features
    )


def test_members_that_are_set_unexpectedly_get_advice():
    late = "class D(rs.Node):\n def tick(self): self.now == 50 and setattr(self, 'members', {})"
    assert "write keeps_members = True in the node's class" in simulated(late).properties.text[0]


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted(NODES_DIR.rglob("*.py")), ids=lambda path: path.stem)
def test_an_example_has_the_same_capabilities_under_rules_7_and_9(path):
    code = scenario_of(load_node(path)).code
    assert node_capabilities(code, "NODE", rules=9) == node_capabilities(code, "NODE", rules=7)


@pytest.mark.parametrize(
    "kind",
    [
        "class K(str, enum.Enum): BEAT = 'beat'",
        "class K(enum.Enum): BEAT = 'beat'",
        "class K(enum.StrEnum): BEAT = enum.auto()",
        "class K(enum.IntEnum): BEAT = 1",
        "class K(str, enum.Enum): BEAT = 'BEAT'",
    ],
)
def test_an_enum_member_can_be_a_message_kind(kind):
    source = (
        f"import enum\n{kind}\nclass D(rs.Node):\n def start(self): self.send(1, K.BEAT)\n"
        " def on_beat(self, sender): self.beaten = True"
    )
    assert [*simulated(source).attributes["value"]] == [True]
    assert (
        "add on_beat(" in simulated(source.replace("on_beat", "other")).properties.text[0].lower()
    )
