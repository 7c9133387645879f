"""Raft's election: a peer has one vote in each term, and it is on the disk before it is sent."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150\n"


class Election(rs.Node):
    def start(self):
        self.votes, self.won = set(), set()
        self.after(self.random.randint(5, 10), self.stand)

    def stand(self):
        term, _ = self.disk.get("vote", (0, None))
        self.disk["vote"], self.votes = (term + 1, self.id), {self.id}
        self.send([peer for peer in self.peers if peer != self.id], "ask", term=term + 1)
        self.after(self.random.randint(5, 10), self.stand)

    def on_ask(self, sender, term):
        own = self.disk.get("vote", (0, None))
        if term > own[0] or own == (term, sender):
            self.disk["vote"] = term, sender
            self.send(sender, "grant", term=term)

    def on_grant(self, sender, term):
        if self.disk.get("vote") == (term, self.id):
            self.votes.add(sender)
            if 2 * len(self.votes) > len(self.peers):
                self.won.add(term)

    @staticmethod
    def invariant(nodes, crashed):
        """No term has two leaders."""
        leaders = {(term, node.id) for node in nodes + crashed for term in node.won}
        return len(leaders) == len(dict(leaders))
