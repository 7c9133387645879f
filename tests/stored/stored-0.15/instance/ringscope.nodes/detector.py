"""A failure detector in which every peer calls all others."""

from ringscope import Node


class Detector(Node):
    PATIENCE = 15

    def start(self):
        self.members = {self.id: self.now}

    def tick(self):
        self.members[self.id] = self.now
        self.send([peer for peer in self.peers if peer != self.id], "here")
        for peer, heard in [*self.members.items()]:
            if self.now - heard > self.PATIENCE:
                del self.members[peer]

    def on_here(self, sender):
        self.members[sender] = self.now
