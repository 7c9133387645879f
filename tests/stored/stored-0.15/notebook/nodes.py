"""Print the reference and the run id of nodes that are classes in a script, as JSON."""

import json

import ringscope as rs
from ringscope import Look, Node
from ringscope.workloads import LinKv

SCENARIO = "MAX_NNB: 3\nTICKS: 20\nRULES: 13\n"


class Plain(Node):
    def tick(self):
        self.send(self.peers, "hello")

    def on_hello(self, sender):
        self.last = sender


class Derived(Plain):
    def tick(self):
        super().tick()


class Assuming(rs.Node):
    assumes = rs.Assumptions(loss=False, crashes=1, reliable=[1])


class Drawn(rs.Node):
    def _look_(self):
        return Look("up", "orange", cells=[rs.Cell("a")])


class OwnRing(rs.Node):
    ring = rs.RingLayout(size=64, peer=lambda n: 11 * n % 64, key=lambda key: len(key) % 64)


class BuiltInRing(rs.Node):
    ring = rs.RingLayout(size=2**64, peer=lambda n: n << 60, key=rs.ring.key_position)


class Queue(rs.Workload):
    def start(self):
        self.items = []

    def enqueue(self, item):
        self.items.append(item)


class OwnWorkload(rs.Node):
    workload = Queue

    def enqueue(self, client, item):
        self.reply(client)


class Levels(LinKv):
    def read(self, level="ONE"):
        return super().read()


class Reader(rs.Node):
    def read(self, client, key, level="ONE"):
        self.refuse(client)


class DerivedWorkload(Reader):
    workload = Levels


class NamedWorkload(Reader):
    workload = "lin-kv"


class DerivedExample(rs.load("gossip").code.cls):
    FANOUT = 1


class Register(Reader):
    workload = LinKv


class InheritedWorkload(Register):
    QUORUM = 2


class DerivedCassandra(rs.load("cassandra").code.cls):
    HINTS = 0


def enclosing(look):
    class Enclosing(rs.Node):
        def _look_(self):
            return look("up")

    return Enclosing


NODES = [Plain, Derived, Assuming, Drawn, OwnRing, BuiltInRing, OwnWorkload, DerivedWorkload]
NODES += [NamedWorkload, DerivedExample, InheritedWorkload, DerivedCassandra, enclosing(rs.Look)]
HANDLERS = {
    "read": lambda self, client, key=None: self.refuse(client),
    "generate": lambda self, client: self.reply(client, self.id),
}
for name in "Store", "LinKv", "GCounter", "GSet", "Broadcast", "UniqueIds":
    NODES.append(type(name, (rs.Node,), {"workload": getattr(rs.workloads, name), **HANDLERS}))

if __name__ == "__main__":
    runs = {node.__name__: rs.run(SCENARIO, node=node) for node in NODES}
    print(json.dumps({name: f"{run.scenario.node} {run.id}" for name, run in runs.items()}, indent=1))
