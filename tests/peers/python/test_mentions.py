"""Which features of `Node` a class uses, judging by its bytecode alone."""

from textwrap import dedent, indent

import pytest

from ringscope.peers.python.inspection.mentions import Mentions
from ringscope.peers.python.node import Node


def mentions_of(body, above="", base="Node"):
    source = f"{dedent(above)}\nclass Tiny({base}):\n{indent(dedent(body).strip(), '    ')}"
    names = {"Node": Node, "__name__": "tiny", "foreign": foreign}
    exec(source.strip(), names)
    return Mentions(names["Tiny"], vars(names["Tiny"]))


def foreign(node):
    return node.disk


@pytest.mark.parametrize(
    ("body", "uses"),
    [
        ("def tick(self): self.count = 1", set()),
        ("def tick(self): return self.members", {"members"}),
        ("def tick(self): return self.replicas('k'), self.disk", {"replicas", "disk"}),
        ("def tick(self): self.members = set()", {"members="}),
        ("def adopt(self, alive): self.members = alive", {"members="}),
        ("def adopt(me, alive): me.members = alive", {"members="}),
        ("def tick(self):\n  def inner(): self.members = set()", {"members="}),
        ("def share(self, other): other.members = self", {"members"}),
        ("def tick(self): self.members = self.members | {1}", {"members="}),
        ("def tick(self): self.disk = {}", {"disk"}),
        ("def tick(self): self.replicas = [1]; return self.replicas", set()),
        ("def replicas(self, key): pass\ndef tick(self): self.replicas('k')", set()),
        ("members = ()", {"members="}),
        ("def members_changed(self): pass", {"members"}),
        ("def tick(self, disk): return disk, 'replicas', self.members", {"members"}),
        ("@property\ndef size(self): return len(self.members)", {"members"}),
        ("@staticmethod\ndef size(node): return len(node.members)", {"members"}),
        ("class Inner:\n  def size(self): return self.members", set()),
        ("def tick(self): foreign(self)", set()),
    ],
)
def test_feature_is_used_if_the_class_reads_assigns_or_defines_its_name(body, uses):
    assert mentions_of(body).uses() == uses


HELPERS = """
    def save(node): return save(node) or node.disk
    def unused(node): return node.members
    def logged(method): return lambda self: method(self)
    class Base(Node):
        def find(self): return self.replicas("k")
"""


@pytest.mark.parametrize(
    ("body", "base", "uses"),
    [
        ("def tick(self): save(self)", "Node", {"disk"}),
        ("def tick(self): return lambda: save(self)", "Node", {"disk"}),
        ("@logged\ndef tick(self): return self.disk", "Node", {"disk"}),
        ("pass", "Base", {"replicas"}),
    ],
)
def test_search_follows_helpers_decorators_and_base_classes(body, base, uses):
    assert mentions_of(body, HELPERS, base).uses() == uses


TICK = """
    def tick(self, other):
        other.disk
        other.is_ready and self.replicas("k")
        self.members = set()
        return self.members
"""


@pytest.mark.parametrize(
    ("lines", "uses"),
    [
        ([], {"disk", "replicas", "members="}),
        ([3], {"replicas", "members="}),
        ([4], {"disk", "replicas", "members="}),
        ([5], {"disk", "replicas"}),
    ],
)
def test_executed_line_is_skipped_unless_only_a_part_of_it_may_have_run(lines, uses):
    mentions = mentions_of(TICK)
    [code] = mentions.codes
    assert mentions.uses({(code, line) for line in lines}) == uses


def test_names_and_functions_of_the_node_can_be_looked_up():
    mentions = mentions_of("def tick(self): self.disk\ndef start(self): self.count = 0")
    assert {code.co_name: mentions.is_in(code) for code in mentions.codes} == {
        "tick": True,
        "start": False,
    }
    assert list(map(mentions.has_name, ("disk", "count", "_runner"))) == [True, True, False]
