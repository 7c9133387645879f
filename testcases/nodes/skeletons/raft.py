"""My Raft.

`ringscope serve raft.py` runs this file again whenever you save it. On the page that it serves,
open the lesson "Write Raft" under Learn. It explains and checks each step.
"""

from ringscope import Node

SCENARIO = """
MAX_NNB: 5
TICKS: 300
OPERATION_TIMEOUT: 40
AT 60 CREATE coffee black
AT 100 PARTITION 1,2 UNTIL 200
AT 160 UPDATE coffee white VIA 3
AT 250 READ coffee VIA 1
"""


class Raft(Node):
    tolerates = "minority"  # While a minority is down, the others must elect a leader.

    def start(self):
        self.disk.setdefault("term", 0)
        self.disk.setdefault("voted_for", None)
        self.disk.setdefault("log", [])  # Each entry is (term, request).
        self.role, self.leader, self.applied = "follower", None, 0
        self.others = [peer for peer in self.peers if peer != self.id]
        self.majority = len(self.peers) // 2 + 1
        self.wait()

    def wait(self):
        """Restart the election timer."""
        # Begin here: self.after(ticks, self.stand) calls self.stand after that many ticks.

    def stand(self):
        """Start an election, because no message from a leader has arrived in time."""

    def see(self, term):
        """Become a follower if `term` is later than ours. Call this first for each message."""
        if term > self.disk["term"]:
            self.disk["term"], self.disk["voted_for"] = term, None
            self.role, self.leader = "follower", None

    @staticmethod
    def invariant(nodes):
        """No term has two leaders."""
        terms = [node.disk["term"] for node in nodes if node.role == "leader"]
        return len(terms) == len(set(terms))

    @staticmethod
    def eventually_always(nodes):
        """Once elections have begun, all peers follow one running leader."""
        if all(node.disk["term"] == 0 for node in nodes):
            return True
        return any(all(node.leader == leader.id for node in nodes) for leader in nodes)

    # --- clients ---

    def on_request(self, sender, request):
        """Handle a request that a client has sent to the peer `sender`."""

    def create(self, client, key, value):
        self.on_request(self.id, (client, "create", key, value))

    def read(self, client, key):
        self.on_request(self.id, (client, "read", key, None))

    def update(self, client, key, value):
        self.on_request(self.id, (client, "update", key, value))

    def delete(self, client, key):
        self.on_request(self.id, (client, "delete", key, None))

    def apply(self, count):
        """Execute the log up to entry number `count`, and answer the clients.

        Entries that were already executed are skipped.
        """
        for _, (client, what, key, value) in self.disk["log"][self.applied : count]:
            self.applied += 1
            if (key in self.store) == (what == "create"):
                self.refuse(client)
                continue
            if what == "delete":
                del self.store[key]
            elif what != "read":
                self.store[key] = value
            self.reply(client, self.store.get(key))
