"""A failure detector that lists every removed peer again each 40 ticks."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 400\nAT 50 FAIL 3"


class Ghost(rs.Node):
    assumes = rs.Assumptions(loss=False, delay=2, restarts=False, skew=0)

    def start(self):
        self.members = {self.id: self.now}

    def tick(self):
        self.send(self.peers, "beat")
        if self.now % 40 == 0:
            self.members = dict.fromkeys(self.peers, self.now) | self.members
        self.members = {p: t for p, t in self.members.items() if self.now - t < 20}

    def on_beat(self, sender):
        self.members[sender] = self.now
