"""Reliable multicast: whoever gets a new message relays it, since its sender may have crashed."""

import ringscope as rs

SCENARIO = "MAX_NNB: 4\nTICKS: 150\n"


class Reliable(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, crashes=2, restarts=False)
    tolerates = 2

    def start(self):
        self.delivered = set()
        self.after(5 * self.id, self.multicast, self.id)

    def multicast(self, name):
        for peer in self.peers:
            self.send(peer, "data", name=name)

    def on_data(self, sender, name):
        if name not in self.delivered:
            self.delivered.add(name)
            self.multicast(name)

    @staticmethod
    def eventually(nodes):
        """All correct peers deliver the same messages."""
        return all(node.delivered == nodes[0].delivered for node in nodes)
