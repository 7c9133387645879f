"""A failure detector that never removes a crashed peer, on a network with constant loss."""

import ringscope as rs

SCENARIO = "MAX_NNB: 4\nTICKS: 300\nAT 0 DROP 0.05"


class Keeps(rs.Node):
    assumes = rs.Assumptions(peers=4)

    def start(self):
        self.members = {self.id: self.now}

    def tick(self):
        self.send(self.peers, "alive")

    def on_alive(self, sender):
        self.members[sender] = self.now
