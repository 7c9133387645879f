"""Two peers take turns by the clock, with too short a gap for a holder that is paused."""

import ringscope as rs

SCENARIO = "MAX_NNB: 2\nTICKS: 150"


class Token(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, delay=8, skew=0, crashes=0, peers=2)

    def start(self):
        self.inside = False

    def tick(self):
        self.inside = self.now // 10 % 2 == self.id - 1 and self.now % 10 < 8

    @staticmethod
    def invariant(nodes):
        """At most one peer is inside."""
        return sum(node.inside for node in nodes) <= 1
