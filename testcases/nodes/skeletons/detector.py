"""My failure detector.

`ringscope serve detector.py` plays it anew whenever you save.  On that page, under Learn, the
lesson "Write a failure detector" leads through the steps and checks each.
"""

from ringscope import Node

SCENARIO = """
MAX_NNB: 10
TICKS: 200
AT 100 FAIL 4
"""


class Detector(Node):
    def start(self):
        self.members = {self.id: self.now}  # the tick in which it last heard of each peer

    def tick(self):
        self.members[self.id] = self.now
        # Begin here: tell the others with self.send(self.peers, "alive").

    def on_alive(self, sender):
        """The message "alive" has arrived from the peer `sender`."""
