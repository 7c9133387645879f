"""The bully election: a peer leads if no higher one answers it in time."""

import ringscope as rs

SCENARIO = "MAX_NNB: 4\nTICKS: 150\n"
DELAY = 2
ONE_WAY = 1 + DELAY


class Bully(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, delay=DELAY, crashes=2, restarts=False)
    tolerates = 2

    def start(self):
        self.leader = None
        self.after(self.random.randint(1, 10), self.elect)

    def elect(self):
        self.send([peer for peer in self.peers if peer > self.id], "election")
        self.after(2 * ONE_WAY + DELAY + 1, self.win)  # a peer may also stand still for DELAY

    def on_election(self, sender):
        self.send(sender, "okay")
        if self.leader == self.id:
            self.send(sender, "coordinator")

    def on_okay(self, sender):
        self.cancel(self.win)
        self.after(10, self.elect)  # which also notices a crash of the leader

    def win(self):
        self.leader = self.id
        self.send([peer for peer in self.peers if peer < self.id], "coordinator")

    def on_coordinator(self, sender):
        self.leader = sender

    @staticmethod
    def invariant(nodes):
        """At most one peer takes itself for the leader."""
        return sum(node.leader == node.id for node in nodes) <= 1

    @staticmethod
    def eventually(nodes):
        """All correct peers follow the highest one."""
        return all(node.leader == nodes[-1].id for node in nodes)
