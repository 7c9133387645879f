"""A failure detector by gossip: in each tick, each peer tells three others the heartbeats it knows.

After van Renesse, Minsky and Hayden, "A Gossip-Style Failure Detection Service" (1998).
"""

from ringscope import Node

SCENARIO = """
# The introducer crashes. All suspect it, then remove it, and find it again after its restart.
MAX_NNB: 10
TICKS: 200
AT 50 FAIL 1
AT 120 RESTART 1
"""


class Gossip(Node):
    INTRODUCER = 1
    FANOUT = 3
    T_FAIL = 10  # ticks without a newer heartbeat until a member is suspected
    T_CLEANUP = 20  # ... and until it is removed

    def start(self):
        self.members = {self.id: self.now}  # by peer, the tick in which its heartbeat last rose
        self.suspects = set()
        self.heartbeats = {self.id: self.now}  # from 0, it would be old news after a restart

    def tick(self):
        self.heartbeats[self.id] += 1
        self.members[self.id] = self.now
        for peer in self.silent_for(self.T_CLEANUP):
            del self.members[peer]  # its heartbeat stays, so old gossip cannot bring it back
        self.suspects = self.silent_for(self.T_FAIL)

        if others := [peer for peer in self.members if peer != self.id]:
            self.gossip(self.random.sample(others, min(self.FANOUT, len(others))))
        elif self.id != self.INTRODUCER:
            self.send(self.INTRODUCER, "join")  # in each tick, for a request may be lost
        if (peer := self.random.choice(self.peers)) not in self.members:
            self.send(peer, "join")  # it may have restarted, or a partition may have healed

    def silent_for(self, ticks):
        return {peer for peer, heard in self.members.items() if self.now - heard > ticks}

    def gossip(self, to):
        fresh = {peer: self.heartbeats[peer] for peer in self.members if peer not in self.suspects}
        self.send(to, "gossip", heartbeats=fresh)

    def on_join(self, sender):
        self.gossip(sender)

    def on_gossip(self, sender, heartbeats):
        for peer, heartbeat in heartbeats.items():
            if peer not in self.heartbeats or heartbeat > self.heartbeats[peer]:
                self.heartbeats[peer], self.members[peer] = heartbeat, self.now
