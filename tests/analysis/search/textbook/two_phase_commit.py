"""Two-phase commit: a peer that has voted yes asks the others until it learns the outcome."""

import ringscope as rs

SCENARIO = "MAX_NNB: 4\nTICKS: 80\n"


class Commit(rs.Node):
    assumes = rs.Assumptions(
        loss=False, duplication=False, delay=0, skew=0, crashes=1, restarts=False
    )

    def start(self):
        self.outcome, self.votes = None, set()
        if self.id == 1:
            self.after(10, self.prepare)

    def prepare(self):
        self.send(self.peers[1:], "prepare")
        self.after(4, self.decide)

    def on_prepare(self, sender):
        self.send(sender, "yes")
        self.after(10, self.doubt)

    def on_yes(self, sender):
        self.votes.add(sender)

    def decide(self):
        self.outcome = "commit" if self.votes == set(self.peers[1:]) else "abort"
        self.send(self.peers[1:], "outcome", outcome=self.outcome)

    def on_outcome(self, sender, outcome):
        self.outcome = outcome
        self.cancel(self.doubt)

    def doubt(self):
        self.send(self.peers, "query")
        self.after(10, self.doubt)

    def on_query(self, sender):
        if self.outcome:
            self.send(sender, "outcome", outcome=self.outcome)

    @staticmethod
    def invariant(nodes, crashed):
        """No peer commits while another aborts."""
        return len({node.outcome for node in nodes + crashed} - {None}) <= 1
