"""SWIM: in each period a peer pings one member, and news of members ride on pings and acks.

After Das, Gupta and Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group
Membership Protocol" (2002).  Unlike there, a message carries all news, and the dead may come back.
"""

from math import ceil, log

from ringscope import Node

SCENARIO = """
# Indirect pings get around a cut link. A paused peer refutes its suspicion; a crashed one cannot.
MAX_NNB: 10
TICKS: 350
T_CLEANUP: 100  # how long the properties wait for a removal
AT 40 CUT BETWEEN 2 AND 3 UNTIL 130
AT 140 PAUSE 5 UNTIL 165
AT 220 FAIL 8
"""

ALIVE, SUSPECT, DEAD = range(3)  # within an incarnation, the higher status overrides the lower


class Swim(Node):
    INTRODUCER = 1
    ROUND_TRIP = 2  # ticks
    PERIOD = 3 * ROUND_TRIP  # one for a ping, two for an indirect one
    K = 3  # members that are asked to ping indirectly

    def start(self):
        self.members, self.suspects = set(), set()
        self.states = {}  # by peer, (incarnation, status)
        self.news = {}  # by peer, how often its state has been passed on
        self.queue, self.target, self.incarnation = [], None, 0
        self.learn({self.id: (self.incarnation, ALIVE)})
        self.probe()

    def spread(self):
        """Return the number of periods in which news reach all members, almost surely."""
        return 3 * ceil(log(len(self.members) + 1))

    # --- failure detection ---

    def probe(self):
        if self.target:  # no ack in a whole period
            self.suspect(self.target)
        self.queue = [peer for peer in self.queue if peer in self.members] or self.shuffled()
        self.target = self.queue.pop() if self.queue else None
        if self.target:
            self.tell(self.target, "ping", origin=self.id)
        self.seek()
        self.after(self.ROUND_TRIP, self.probe_indirectly)
        self.after(self.PERIOD, self.probe)

    def shuffled(self):
        others = sorted(self.members - {self.id})
        return self.random.sample(others, len(others))

    def probe_indirectly(self):
        if self.target:
            for helper in [peer for peer in self.shuffled() if peer != self.target][: self.K]:
                self.tell(helper, "ping_req", target=self.target)

    def on_ping_req(self, sender, target, news):
        self.learn(news)
        self.tell(target, "ping", origin=sender)

    def on_ping(self, sender, origin, news):
        self.learn(news)
        self.tell(sender, "ack", origin=origin, target=self.id)

    def on_ack(self, sender, origin, target, news):
        self.learn(news)
        if origin != self.id:
            self.tell(origin, "ack", origin=origin, target=target)
        elif target == self.target:
            self.target = None

    def suspect(self, peer):
        self.learn({peer: (self.states[peer][0], SUSPECT)})

    def confirm(self, peer, incarnation):
        self.learn({peer: (incarnation, DEAD)})  # old news if the suspect has refuted

    # --- dissemination ---

    def tell(self, to, kind, **fields):
        """Send a message with the news, and with the states of both ends, which heals old gaps."""
        about = {self.id, to, *self.news} & self.states.keys()
        self.send(to, kind, **fields, news={peer: self.states[peer] for peer in sorted(about)})
        self.news = {peer: sent + 1 for peer, sent in self.news.items() if sent < self.spread()}

    def learn(self, news):
        for peer, (incarnation, status) in news.items():
            if peer in self.states and (incarnation, status) <= self.states[peer]:
                continue
            if peer == self.id:  # refute: only a peer itself raises its incarnation
                incarnation, status = incarnation + 1, ALIVE
                self.incarnation = incarnation
            elif peer not in self.members:  # a newcomer is probed in this round already
                self.queue.insert(self.random.randint(0, len(self.queue)), peer)
            self.states[peer], self.news[peer] = (incarnation, status), 0
            self.members = {one for one, state in self.states.items() if state[1] != DEAD}
            self.suspects = {one for one, state in self.states.items() if state[1] == SUSPECT}
            if status == SUSPECT:
                self.after(self.spread() * self.PERIOD, self.confirm, peer, incarnation)

    # --- joining ---

    def seek(self):
        if self.members == {self.id} and self.id != self.INTRODUCER:
            self.tell(self.INTRODUCER, "join")
        if (peer := self.random.choice(self.peers)) not in self.members:
            self.tell(peer, "join")  # it may have restarted, or a partition may have healed

    def on_join(self, sender, news):
        self.learn(news)
        # Not the dead: after a partition, they are the sender's own side.
        about = sorted(self.members | {sender})
        self.send(sender, "welcome", news={peer: self.states[peer] for peer in about})

    def on_welcome(self, sender, news):
        self.learn(news)
