"""Totally ordered multicast as in ISIS: receivers propose priorities, and the highest counts."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 100\n"


class Isis(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, crashes=0)

    def start(self):
        self.highest, self.proposals, self.delivered = 0, [], []
        self.queue = {}  # by sender, the priority of its message and whether that is agreed
        self.after(self.random.randint(1, 12), self.multicast)

    def multicast(self):
        self.send(self.peers, "data")

    def on_data(self, sender):
        self.highest += 1
        self.queue[sender] = (self.highest, self.id), False
        self.send(sender, "proposal", priority=(self.highest, self.id))

    def on_proposal(self, sender, priority):
        self.proposals.append(priority)
        if len(self.proposals) == len(self.peers):
            self.send(self.peers, "agreed", priority=max(self.proposals))

    def on_agreed(self, sender, priority):
        self.highest, self.queue[sender] = max(self.highest, priority[0]), (priority, True)
        for name in sorted(self.queue, key=self.queue.get):
            if not self.queue[name][1]:
                break
            self.delivered.append(name)
            del self.queue[name]

    @staticmethod
    def invariant(nodes):
        """All peers deliver in the same order."""
        longest = max((node.delivered for node in nodes), key=len)
        return all(node.delivered == longest[: len(node.delivered)] for node in nodes)
