"""A key-value store: three replicas hold each key, and two equal answers are a quorum.

It earns full marks in the course, and it is not linearizable.  Its copies have no versions, so
replicas that get two writes in different orders differ, and a replica that missed a delete brings
the key back.  `ringscope hunt store` finds such a run.
"""

from ringscope import Node

SCENARIO = """
# A read survives the crash of one replica, but not of two. Stabilisation then restores the copies.
MAX_NNB: 10
TICKS: 250
AT 40 CREATE coffee black
AT 60 UPDATE coffee white
AT 80 FAIL REPLICAS 1 coffee
AT 85 READ coffee
AT 140 FAIL REPLICAS 2 coffee
AT 145 READ coffee
AT 200 READ coffee
"""


class Store(Node):
    QUORUM = 2

    def start(self):
        self.answers = {}  # by client without a quorum, then by replica: a duplicate counts once

    # --- the coordinator ---

    def create(self, client, key, value):
        self.ask(client, "create", key, value)

    def read(self, client, key):
        self.ask(client, "read", key)

    def update(self, client, key, value):
        self.ask(client, "update", key, value)

    def delete(self, client, key):
        self.ask(client, "delete", key)

    def ask(self, client, kind, key, value=None):
        self.answers[client] = {}
        self.send(self.replicas(key), "request", client=client, kind=kind, key=key, value=value)

    def on_answer(self, sender, client, ok, value):
        if client not in self.answers:
            return
        self.answers[client][sender] = ok, value
        if list(self.answers[client].values()).count((ok, value)) == self.QUORUM:
            del self.answers[client]
            if ok:
                self.reply(client, value)
            else:
                self.refuse(client)

    # --- a replica ---

    def on_request(self, sender, client, kind, key, value):
        ok = key not in self.store if kind == "create" else key in self.store
        if ok and kind == "read":
            value = self.store[key]
        elif ok and kind == "delete":
            del self.store[key]
        elif ok:
            self.store[key] = value
        self.send(sender, "answer", client=client, ok=ok, value=value)

    # --- stabilisation ---

    def members_changed(self):
        for key, value in self.store.items():
            self.send(self.replicas(key), "copy", key=key, value=value)

    def on_copy(self, sender, key, value):
        self.store.setdefault(key, value)
