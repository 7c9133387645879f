"""Uniform reliable multicast: a peer relays a message before it delivers it."""

import ringscope as rs

SCENARIO = "MAX_NNB: 4\nTICKS: 150\n"


class Uniform(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, crashes=2, restarts=False)
    tolerates = 2

    def start(self):
        self.delivered = set()
        self.after(5 * self.id, self.multicast, self.id)

    def multicast(self, name):
        self.send(self.peers, "data", name=name)

    def on_data(self, sender, name):
        if name not in self.delivered:
            self.multicast(name)
            self.delivered.add(name)

    @staticmethod
    def eventually(nodes, crashed):
        """What any peer has delivered, all correct peers deliver."""
        return all(peer.delivered <= node.delivered for peer in nodes + crashed for node in nodes)
