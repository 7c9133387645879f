"""Two-phase commit: every peer holds every key, and a write commits on all of them or on none.

It is linearizable if the group is fixed and no disk is lost, but it blocks: a participant that has
voted yes keeps its lock until the coordinator decides.  The client of an aborted write times out.
"""

from ringscope import Node

SCENARIO = """
# The coordinator crashes between the phases. Four peers are up, yet none can read until it is back.
MAX_NNB: 5
TICKS: 200
AT 20 CREATE coffee black VIA 1
AT 50 UPDATE coffee white VIA 1
AT 52 FAIL 1
AT 80 READ coffee VIA 3
AT 120 RESTART 1 KEEP
AT 140 READ coffee VIA 3
AT 160 UPDATE coffee sweet VIA 2
AT 180 READ coffee VIA 1
"""


class TwoPhaseCommit(Node):
    TIMEOUT = 8  # ticks

    def start(self):
        self.store = self.disk.setdefault("store", {})
        self.disk.setdefault("locks", {})  # by key, (client, coordinator, new value)
        self.disk.setdefault("decisions", {})  # by client, "commit" or "abort"
        self.votes = {}  # by client, the peers that have voted
        for key in self.locks:
            self.inquire(key)

    @property
    def locks(self):
        return self.disk["locks"]

    @property
    def decisions(self):
        return self.disk["decisions"]

    # --- the coordinator: the peer that the client asks ---

    def create(self, client, key, value):
        self.begin(client, "create", key, value)

    def read(self, client, key):
        self.begin(client, "read", key, None)

    def update(self, client, key, value):
        self.begin(client, "update", key, value)

    def delete(self, client, key):
        self.begin(client, "delete", key, None)

    def begin(self, client, kind, key, value):
        if key in self.locks:  # only an unlocked copy is surely the newest
            self.after(2, self.begin, client, kind, key, value)
        elif key in self.store if kind == "create" else key not in self.store:
            self.refuse(client)
        elif kind == "read":
            self.reply(client, self.store[key])
        else:
            self.on_prepare(self.id, client, key, value)  # at once, while the check is still true
            self.send(set(self.peers) - {self.id}, "prepare", client=client, key=key, value=value)

    def on_vote(self, sender, client, key, yes):
        if client in self.decisions:
            return
        self.votes.setdefault(client, set()).add(sender)
        if not yes:
            self.decide(client, key, "abort")
        elif len(self.votes[client]) == len(self.peers):
            self.decide(client, key, "commit")
            self.reply(client)

    def on_inquiry(self, sender, client, key):
        if client in self.decisions:
            self.send(sender, "decision", client=client, key=key, decision=self.decisions[client])
        else:  # a vote is overdue, or was forgotten in a crash
            self.decide(client, key, "abort")

    def decide(self, client, key, decision):
        self.decisions[client] = decision  # the point of no return
        self.votes.pop(client, None)
        self.send(self.peers, "decision", client=client, key=key, decision=decision)

    # --- a participant: every peer, the coordinator too ---

    def on_prepare(self, sender, client, key, value):
        if client in self.decisions:
            return
        if key not in self.locks:
            self.locks[key] = client, sender, value
            self.after(self.TIMEOUT, self.inquire, key)
        self.send(sender, "vote", client=client, key=key, yes=self.locks[key][0] == client)

    def inquire(self, key):
        """Ask for the decision; giving up is no option, for others may have committed."""
        client, coordinator, _ = self.locks[key]
        self.after(self.TIMEOUT, self.inquire, key)
        self.send(coordinator, "inquiry", client=client, key=key)

    def on_decision(self, sender, client, key, decision):
        self.decisions[client] = decision
        if key in self.locks and self.locks[key][0] == client:
            _, _, value = self.locks.pop(key)
            self.cancel(self.inquire, key)
            if decision == "commit" and value is None:
                self.store.pop(key, None)
            elif decision == "commit":
                self.store[key] = value

    @staticmethod
    def invariant_atomicity(nodes):
        """No write is committed by one peer and aborted by another."""
        decisions = {decision for node in nodes for decision in node.decisions.items()}
        return len(decisions) == len({client for client, _ in decisions})
