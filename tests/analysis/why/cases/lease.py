"""A lock with leases: peer 1 grants it, and the others take turns.

A holder counts its lease from its request, the server from its grant; both by timers.
"""

import ringscope as rs

SCENARIO = """
MAX_NNB: 4
STARTS_PER_TICK: 5
TICKS: 200
"""
LEASE = 15


class Lock(rs.Node):
    def start(self):
        self.disk["boots"] = self.disk.get("boots", 0) + 1
        self.role, self.asked, self.count = "waiting", None, 0
        if self.id == 1:
            self.role, self.owner = "server", "unknown"  # a lease from before the crash may run
            self.after(LEASE + 1, self.expire)
        else:
            self.after(self.random.randint(1, 8), self.acquire)

    def acquire(self):
        self.count += 1
        self.asked = self.id, self.disk["boots"], self.count
        self.send(1, "acquire", ticket=self.asked)
        self.after(LEASE, self.give_up)

    def give_up(self):
        self.role, self.asked = "waiting", None
        self.after(self.random.randint(1, 8), self.acquire)

    def on_granted(self, sender, ticket):
        if ticket == self.asked:
            self.role = "holder"
            self.after(self.random.randint(3, 2 * LEASE), self.release, ticket)

    def on_busy(self, sender, ticket):
        if ticket == self.asked and self.role != "holder":
            self.cancel(self.give_up)
            self.give_up()

    def release(self, ticket):
        if ticket == self.asked:
            self.send(1, "release", ticket=ticket)
            self.cancel(self.give_up)
            self.give_up()

    def on_acquire(self, sender, ticket):
        if self.owner is None:
            self.owner = ticket
            self.after(LEASE + 1, self.expire)
        self.send(sender, "granted" if self.owner == ticket else "busy", ticket=ticket)

    def on_release(self, sender, ticket):
        if ticket == self.owner:
            self.owner = None

    def expire(self):
        self.owner = None

    @staticmethod
    def invariant(nodes):
        """At most one peer holds the lock."""
        return sum(node.role == "holder" for node in nodes) <= 1
