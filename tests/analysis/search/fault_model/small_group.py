"""A barrier that is declared to work with three peers, but waits for four greetings."""

import ringscope as rs

SCENARIO = "MAX_NNB: 5\nTICKS: 100"


class Barrier(rs.Node):
    assumes = rs.Assumptions(loss=False, crashes=0, peers=(3, 7))

    def start(self):
        self.greeted, self.ready = set(), False
        self.send(self.peers, "hello")

    def on_hello(self, sender):
        self.greeted.add(sender)
        self.ready = len(self.greeted) >= 4

    @staticmethod
    def eventually(nodes):
        """All are ready."""
        return all(node.ready for node in nodes)
