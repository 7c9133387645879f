"""Ricart and Agrawala's mutual exclusion: the request with the earlier Lamport time goes first."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150\n"


class Mutex(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, crashes=0)

    def start(self):
        self.state, self.clock, self.stamp = "released", 0, None
        self.missing, self.deferred = set(), []
        self.after(self.random.randint(1, 20), self.want)

    def want(self):
        self.clock += 1
        self.state, self.stamp, self.missing = "wanted", self.clock, set(self.peers)
        self.send(self.peers, "request", stamp=self.stamp)

    def on_request(self, sender, stamp):
        self.clock = max(self.clock, stamp)
        is_earlier = self.state == "wanted" and (self.stamp, self.id) < (stamp, sender)
        if self.state == "held" or is_earlier:
            self.deferred.append(sender)
        else:
            self.send(sender, "okay")

    def on_okay(self, sender):
        self.missing.discard(sender)
        if not self.missing:
            self.state = "held"
            self.after(3, self.give_up)

    def give_up(self):
        self.send(self.deferred, "okay")
        self.state, self.deferred = "released", []
        self.after(self.random.randint(1, 20), self.want)

    @staticmethod
    def invariant(nodes):
        """At most one peer is in the critical section."""
        return sum(node.state == "held" for node in nodes) <= 1
