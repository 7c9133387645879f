"""Paxos for a single value: an acceptor keeps its promise and its vote on the disk."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150\n"


class Synod(rs.Node):
    def start(self):
        self.promised, self.accepted = self.disk.get("promised", (0, 0)), self.disk.get("accepted")
        self.ballot, self.decision = None, None
        self.after(self.random.randint(1, 10), self.propose)

    def propose(self):
        self.disk["round"] = max(self.disk.get("round", 0), self.promised[0]) + 1
        self.ballot, self.promises, self.votes = (self.disk["round"], self.id), {}, set()
        self.value = None
        self.send(self.peers, "prepare", ballot=self.ballot)
        self.after(self.random.randint(8, 16), self.propose)

    def on_prepare(self, sender, ballot):
        if ballot >= self.promised:
            self.promised = self.disk["promised"] = ballot
            self.send(sender, "promise", ballot=ballot, accepted=self.accepted)

    def on_promise(self, sender, ballot, accepted):
        if ballot == self.ballot and self.value is None:
            self.promises[sender] = accepted
            if 2 * len(self.promises) > len(self.peers):
                self.value = max(filter(None, self.promises.values()), default=(0, self.id))[1]
                self.send(self.peers, "accept", ballot=ballot, value=self.value)

    def on_accept(self, sender, ballot, value):
        if ballot >= self.promised:
            self.promised, self.accepted = ballot, (ballot, value)
            self.disk.update(promised=ballot, accepted=self.accepted)
            self.send(sender, "accepted", ballot=ballot)

    def on_accepted(self, sender, ballot):
        if ballot == self.ballot:
            self.votes.add(sender)
            if 2 * len(self.votes) > len(self.peers):
                self.decision = self.value
                self.cancel(self.propose)

    @staticmethod
    def invariant(nodes, crashed):
        """No two peers decide differently."""
        return len({node.decision for node in nodes + crashed} - {None}) <= 1
