import ringscope as rs


class Steady(rs.Node):
    """Peer 1 never crashes, and the other peers follow it."""

    assumes = rs.Assumptions(reliable=[1])

    def start(self):
        self.leader = None

    def tick(self):
        if self.id == 1:
            self.send(self.peers, "follow")

    def on_follow(self, sender):
        self.leader = sender

    @staticmethod
    def eventually_always(nodes):
        """All peers follow peer 1."""
        return all(node.leader == 1 for node in nodes)
