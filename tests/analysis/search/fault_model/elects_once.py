"""An election that never replaces a crashed leader."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150"


class Once(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, delay=2, crashes=1, restarts=False)
    tolerates = 1

    def start(self):
        self.role = "follower"
        self.after(3, self.elect)

    def elect(self):
        if self.id == max(self.peers):
            self.role = "leader"
            self.send(self.peers, "leader")

    def on_leader(self, sender):
        self.leader = sender

    @staticmethod
    def eventually_always(nodes):
        """There is a leader."""
        return any(n.role == "leader" for n in nodes)
