"""My failure detector.

`ringscope serve detector.py` runs this file again whenever you save it. On the page that it
serves, open the lesson "Write a failure detector" under Learn. It explains and checks each step.
"""

from ringscope import Node

SCENARIO = """
MAX_NNB: 10
TICKS: 200
AT 100 FAIL 4
"""


class Detector(Node):
    def start(self):
        self.members = {self.id: self.now}  # For each peer, the tick when we last heard of it.

    def tick(self):
        self.members[self.id] = self.now
        # Begin here: send a heartbeat to all peers with self.send(self.peers, "alive").

    def on_alive(self, sender):
        """Called when the message "alive" arrives from the peer `sender`."""
