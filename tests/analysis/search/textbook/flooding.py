"""Consensus in a synchronous system: f + 1 rounds of flooding, and then the least value."""

import ringscope as rs

SCENARIO = "MAX_NNB: 4\nTICKS: 60\n"
F = 2


class Flooding(rs.Node):
    assumes = rs.Assumptions(
        loss=False, duplication=False, delay=0, skew=0, crashes=F, restarts=False
    )

    def start(self):
        self.known, self.decision = {self.id}, None
        self.after(10, self.round, 1)

    def round(self, number):
        if number > F + 1:
            self.decision = min(self.known)
            return
        self.send([peer for peer in self.peers if peer != self.id], "values", values=self.known)
        self.after(2, self.round, number + 1)

    def on_values(self, sender, values):
        self.known |= values

    @staticmethod
    def invariant(nodes):
        """No two correct peers decide differently."""
        return len({node.decision for node in nodes} - {None}) <= 1
