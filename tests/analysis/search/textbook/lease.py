"""Leases: peer 1 grants one until a time, and waits longer, since clocks may be wrong."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150\n"
TERM, SKEW = 10, 2


class Lease(rs.Node):
    assumes = rs.Assumptions(skew=SKEW)

    def start(self):
        self.until, self.holds = 0, False

    def tick(self):
        self.holds = self.holds and self.now < self.until
        if self.id != 1 and not self.holds and self.random.random() < 0.5:
            self.send(1, "ask")

    def on_ask(self, sender):
        if self.now >= self.disk.get("until", 0) + 2 * SKEW:
            self.disk["until"] = self.now + TERM
            self.send(sender, "grant", until=self.disk["until"])

    def on_grant(self, sender, until):
        self.until, self.holds = max(self.until, until), True

    @staticmethod
    def invariant(nodes):
        """At most one peer holds the lease."""
        return sum(node.holds for node in nodes) <= 1
