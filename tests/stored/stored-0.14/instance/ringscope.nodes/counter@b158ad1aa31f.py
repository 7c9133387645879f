"""A grow-only counter, the simplest CRDT: clients `ADD` to it, and `READ` it at any peer.

Each peer counts in its own slot. When it receives the slots of another peer, it keeps the higher
count of each slot. So messages may be lost, late or duplicated. Every peer answers at once, even in
a partition. A read may return an old total, but in the end all peers have the same total.
"""

from ringscope import Cell, Look, Node

SCENARIO = """
# Both sides of a partition go on counting. They read 3 and 8, and after it has healed both read 10.
MAX_NNB: 5
TICKS: 180
AT 20 ADD 1 VIA 1
AT 50 PARTITION 1,2 | 3-5 UNTIL 110
AT 60 ADD 2 VIA 2
AT 60 ADD 3 VIA 4
AT 65 ADD 4 VIA 5
AT 100 READ VIA 1
AT 100 READ VIA 3
AT 160 READ VIA 1
AT 160 READ VIA 3
"""


class Counter(Node):
    workload = "g-counter"

    def start(self):
        # A peer that has lost its disk takes a new slot. Other peers still have a higher count for
        # its old slot, which would overwrite the new additions.
        if not self.disk:
            self.disk.update(slot=(self.id, self.now), counts={})
        self.merge(self.disk["counts"])
        self.gossip()

    def count(self, slot):
        return self.disk["counts"].get(slot, 0)

    def add(self, client, delta):
        slot = self.disk["slot"]
        self.merge({slot: self.count(slot) + delta})
        self.say(f"I add {delta} to my own slot, and now count {self.total}.")
        self.reply(client)

    def read(self, client):
        self.reply(client, self.total)

    def gossip(self):
        if others := [peer for peer in self.peers if peer != self.id]:
            self.send(self.random.choice(others), "gossip", counts=self.disk["counts"])
        self.after(2, self.gossip)

    def on_gossip(self, sender, counts):
        before = self.total
        self.merge(counts)
        if self.total > before:
            self.say(f"I take the higher count of each slot, and now count {self.total}.")

    def merge(self, counts):
        for slot, count in counts.items():
            self.disk["counts"][slot] = max(count, self.count(slot))
        self.total = sum(self.disk["counts"].values())

    def _look_(self):
        cells = {peer: Cell(0) for peer in self.peers}  # a cell is the sum of that peer's slots
        for (owner, _), count in self.disk["counts"].items():
            cells[owner] = Cell(cells[owner].text + count, owner, hollow=owner != self.id)
        title = "Counts: a row for each peer, with its own slot filled"
        return Look(f"total {self.total}", self.total, cells=cells, title=title)

    @staticmethod
    def invariant(nodes):
        """No peer has a higher count in a slot than its owner."""
        owners = {node.disk["slot"]: node for node in nodes}
        return all(
            count <= owners[slot].count(slot)
            for node in nodes
            for slot, count in node.disk["counts"].items()
            if slot in owners
        )
