"""An election that promises a new leader within 20 ticks of a crash, and needs 28."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150"


class Slow(rs.Node):
    assumes = rs.Assumptions(loss=False, delay=0, skew=0, crashes=1, restarts=False)
    tolerates = 1
    recovers_within = 20
    TIMEOUT = 28

    def start(self):
        self.heard, self.leader = dict.fromkeys(self.peers, 0), 1

    def tick(self):
        self.send(self.peers, "alive")
        self.leader = min(p for p, t in self.heard.items() if self.now - t < self.TIMEOUT)

    def on_alive(self, sender):
        self.heard[sender] = self.now

    @staticmethod
    def eventually(nodes):
        """All follow the lowest running peer."""
        return all(node.leader == nodes[0].id for node in nodes)
