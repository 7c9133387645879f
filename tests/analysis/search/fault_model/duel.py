"""Raft's election, with a heartbeat that is slower than the election timeout."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 300"


class Duel(rs.Node):
    HEARTBEAT = 25
    tolerates = "minority"

    def start(self):
        self.disk.setdefault("term", 0)
        self.role, self.leader = "follower", None
        self.wait()

    def wait(self):
        self.after(self.random.randint(10, 20), self.campaign)

    def campaign(self):
        self.wait()
        if self.role != "leader":
            self.disk["term"] += 1  # a peer votes only when it enters a term
            self.role, self.leader, self.votes = "candidate", None, set()
            self.send([p for p in self.peers if p != self.id], "ask", term=self.disk["term"])
            self.on_vote(self.id, self.disk["term"])

    def on_ask(self, sender, term):
        if term > self.disk["term"]:
            self.disk["term"], self.role, self.leader = term, "follower", None
            self.wait()
            self.send(sender, "vote", term=term)

    def on_vote(self, sender, term):
        if self.role == "candidate" and term == self.disk["term"]:
            self.votes.add(sender)
            if 2 * len(self.votes) > len(self.peers):
                self.role, self.leader = "leader", self.id
                self.beat()

    def beat(self):
        if self.role == "leader":
            self.send([p for p in self.peers if p != self.id], "beat", term=self.disk["term"])
            self.after(self.HEARTBEAT, self.beat)

    def on_beat(self, sender, term):
        if term >= self.disk["term"]:
            self.disk["term"], self.role, self.leader = term, "follower", sender
            self.wait()

    @staticmethod
    def eventually_always(nodes):
        """All peers follow one running leader."""
        return any(all(n.leader == leader.id for n in nodes) for leader in nodes)
