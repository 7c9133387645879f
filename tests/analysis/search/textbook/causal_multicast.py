"""Causal multicast: a message waits until its vector timestamp shows that it is the next one."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 100\n"


class Causal(rs.Node):
    assumes = rs.Assumptions(loss=False, duplication=False, crashes=0)

    def start(self):
        self.clock, self.waiting, self.delivered = dict.fromkeys(self.peers, 0), [], []
        for _ in range(3):
            self.after(self.random.randint(1, 30), self.multicast, _)

    def multicast(self, _):
        self.clock[self.id] += 1
        name, past = (self.id, self.clock[self.id]), {earlier for earlier, _ in self.delivered}
        self.delivered.append((name, past))
        others = [peer for peer in self.peers if peer != self.id]
        self.send(others, "data", stamp=self.clock, name=name, past=past)

    def on_data(self, sender, stamp, name, past):
        self.waiting.append((sender, stamp, name, past))
        while ready := [message for message in self.waiting if self.is_next(*message[:2])]:
            self.waiting.remove(ready[0])
            self.clock[ready[0][0]] += 1
            self.delivered.append(ready[0][2:])

    def is_next(self, sender, stamp):
        knows_past = all(stamp[peer] <= self.clock[peer] for peer in stamp if peer != sender)
        return stamp[sender] == self.clock[sender] + 1 and knows_past

    @staticmethod
    def invariant(nodes):
        """A message is delivered after all that its sender had delivered."""
        return all(
            past <= {name for name, _ in node.delivered[:index]}
            for node in nodes
            for index, (_, past) in enumerate(node.delivered)
        )
