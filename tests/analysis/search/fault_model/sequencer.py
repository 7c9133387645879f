"""Total order by a sequencer. It is correct if peer 1, the sequencer, never crashes."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150"


class Sequencer(rs.Node):
    assumes = rs.Assumptions(
        loss=False, duplication=False, reordering=False, crashes=1, restarts=False
    )
    tolerates = 1

    def start(self):
        self.log = []
        self.after(self.random.randint(1, 20), self.multicast)

    def multicast(self):
        self.send(1, "order")

    def on_order(self, sender):
        self.send(self.peers, "deliver", origin=sender)

    def on_deliver(self, sender, origin):
        self.log.append(origin)

    @staticmethod
    def eventually(nodes):
        """Every running peer has delivered the message of every running peer."""
        return all(sender.id in node.log for sender in nodes for node in nodes)
