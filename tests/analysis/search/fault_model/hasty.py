"""A failure detector that allows heartbeats to be 6 ticks late, but waits for only 3."""

import ringscope as rs

SCENARIO = "MAX_NNB: 4\nTICKS: 150"


class Hasty(rs.Node):
    assumes = rs.Assumptions(loss=False, delay=6, skew=0, restarts=False)
    TIMEOUT = 3

    def start(self):
        self.members = {self.id: self.now}

    def tick(self):
        self.send(self.peers, "alive")
        self.members[self.id] = self.now
        self.members = {p: t for p, t in self.members.items() if self.now - t <= self.TIMEOUT}

    def on_alive(self, sender):
        self.members[sender] = self.now
