"""A grow-only counter, the simplest CRDT: each `UPDATE key` counts one, whatever its value.

Each peer counts in a slot of its own, and merges the slots of others by their maximum, so messages
may be lost, late or duplicated.  Every peer answers at once, even in a partition; a read may be
behind, but all peers converge.
"""

from ringscope import Node

SCENARIO = """
# Both sides of a partition go on counting. They read 2 and 3, and after it has healed both read 4.
MAX_NNB: 5
TICKS: 160
AT 20 UPDATE likes ada VIA 1
AT 50 PARTITION 1,2 | 3-5 UNTIL 110
AT 60 UPDATE likes bob VIA 2
AT 60 UPDATE likes cy VIA 4
AT 65 UPDATE likes di VIA 5
AT 100 READ likes VIA 1
AT 100 READ likes VIA 3
AT 140 READ likes VIA 1
AT 140 READ likes VIA 3
"""


class Counter(Node):
    def start(self):
        if not self.disk:  # a new slot: in its old one, a higher count would hide the new updates
            self.disk.update(slot=(self.id, self.now), counts={})  # by key, then by slot
        self.merge(self.disk["counts"])
        self.gossip()

    def count(self, key, slot):
        return self.disk["counts"].get(key, {}).get(slot, 0)

    def update(self, client, key, value):
        slot = self.disk["slot"]
        self.merge({key: {slot: self.count(key, slot) + 1}})
        self.reply(client)

    def read(self, client, key):
        self.reply(client, self.store.get(key, 0))

    def gossip(self):
        if others := [peer for peer in self.peers if peer != self.id]:
            self.send(self.random.choice(others), "gossip", counts=self.disk["counts"])
        self.after(2, self.gossip)

    def on_gossip(self, sender, counts):
        self.merge(counts)

    def merge(self, counts):
        for key, theirs in counts.items():
            ours = self.disk["counts"].setdefault(key, {})
            for slot, count in theirs.items():
                ours[slot] = max(count, ours.get(slot, 0))
            self.store[key] = sum(ours.values())

    @staticmethod
    def invariant(nodes):
        """No peer has a higher count in a slot than its owner."""
        owners = {node.disk["slot"]: node for node in nodes}
        return all(
            count <= owners[slot].count(key, slot)
            for node in nodes
            for key, counts in node.disk["counts"].items()
            for slot, count in counts.items()
            if slot in owners
        )
