"""A failure detector by gossip: in each tick, each peer tells three others the heartbeats it knows.

After van Renesse, Minsky and Hayden, "A Gossip-Style Failure Detection Service" (1998).  There a
peer tells one other, and forgets the heartbeat of a member that it removes.  Here it keeps that
heartbeat, so that not even a very late message brings a crashed peer back.

The switches can wait for a second reading.  `MODE` is from Demers and others, "Epidemic Algorithms
for Replicated Database Maintenance" (1987).  `PHI` is the accrual detector of the Cassandra paper
(2009), with a moving average in place of its window of gaps.
"""

from typing import Literal

from ringscope import Assumptions, Look, Node

SCENARIO = """
# The introducer crashes. All suspect it, then remove it, and find it again after its restart.
MAX_NNB: 10
TICKS: 200
AT 50 FAIL 1
AT 120 RESTART 1
"""

LN_10 = 2.302585
FIRST_GAP = 2  # what phi expects of a member until it has measured a gap


class Gossip(Node):
    INTRODUCER = 1  # the peer that a newcomer asks to join
    FANOUT = 3  # members that a peer gossips with in each tick
    T_FAIL = 10  # ticks without a newer heartbeat until a member is suspected
    T_CLEANUP = 20  # ticks without a newer heartbeat until a member is removed

    MODE: Literal["push", "pull", "both"] = "push"  # whether a peer tells others, or asks them
    FORGET = False  # forget the heartbeat of a removed member, as the paper does
    GHOST = False  # forget a member as soon as it is suspected, without a cleanup period
    PHI = 0.0  # suspect a member when its phi exceeds this; 0 uses T_FAIL instead

    assumes = Assumptions()  # nothing: any fault may happen

    def start(self):
        self.members = {self.id: self.now}  # by peer, the tick in which its heartbeat last rose
        self.suspects = set()
        self.heartbeats = {self.id: self.now}  # from 0, it would be old news after a restart
        self.askers = set()  # the peers that have pulled in this tick
        self.gaps = {}  # by peer, the mean ticks between two rises of its heartbeat

    def tick(self):
        self.heartbeats[self.id] += 1
        self.members[self.id] = self.now
        for peer in self.overdue() if self.GHOST else self.silent_for(self.T_CLEANUP):
            del self.members[peer]
            if self.GHOST or self.FORGET:
                del self.heartbeats[peer]  # so old gossip about it looks like news
        self.suspects = self.overdue()

        if others := [peer for peer in self.members if peer != self.id]:
            partners = self.random.sample(others, min(self.FANOUT, len(others)))
            if self.MODE != "pull":
                self.gossip(partners)
            if self.MODE != "push":
                self.send(partners, "pull")
        elif self.id != self.INTRODUCER:
            self.send(self.INTRODUCER, "join")  # in each tick, for a request may be lost
        if (peer := self.random.choice(self.peers)) not in self.members:
            self.send(peer, "join")  # it may have restarted, or a partition may have healed
        if self.askers:  # only now, so that the answer has all the news of this tick
            self.gossip(sorted(self.askers))
            self.askers = set()

    def silent_for(self, ticks):
        return {peer for peer, heard in self.members.items() if self.now - heard > ticks}

    def overdue(self):
        if self.PHI:
            return {peer for peer in self.members if self.phi(peer) > self.PHI}
        return self.silent_for(self.T_FAIL)

    def phi(self, peer):
        """Return -log10 of the chance that a live peer is this silent, if gaps are exponential."""
        return (self.now - self.members[peer]) / (self.gaps.get(peer, FIRST_GAP) * LN_10)

    def gossip(self, to):
        fresh = {peer: self.heartbeats[peer] for peer in self.members if peer not in self.suspects}
        self.send(to, "gossip", heartbeats=fresh)

    def on_join(self, sender):
        self.gossip(sender)

    def on_pull(self, sender):
        self.askers.add(sender)

    def on_gossip(self, sender, heartbeats):
        for peer, heartbeat in heartbeats.items():
            if peer not in self.heartbeats or heartbeat > self.heartbeats[peer]:
                if self.PHI and (gap := self.now - self.members.get(peer, self.now)) > 0:
                    self.gaps[peer] = 0.95 * self.gaps.get(peer, FIRST_GAP) + 0.05 * gap
                self.heartbeats[peer], self.members[peer] = heartbeat, self.now

    def _look_(self):
        beat = f"beat {self.heartbeats[self.id]}"
        if not self.suspects:
            return Look(f"{beat}\nlists {len(self.members)}")
        suspects = ",".join(map(str, sorted(self.suspects)))
        return Look(f"{beat}\nsuspects {suspects}", "orange", arrow=self.suspects)
