"""A shopping cart as in Dynamo: a sloppy quorum, hinted hand-off, and siblings with dots."""

import ringscope as rs

SCENARIO = """
MAX_NNB: 5
TICKS: 250
AT 10 ADD tea VIA 4
AT 20 PARTITION 1,2 UNTIL 60
AT 30 ADD milk VIA 5
AT 150 READ VIA 1
"""
QUORUM = 2


def covers(version, dot):
    return dot in version["seen"]


def merge(one, other):
    both = {**other, **one}
    return {
        dot: version
        for dot, version in both.items()
        if not any(covers(rival, dot) for name, rival in both.items() if name != dot)
    }


class Cart(rs.Node):
    workload = "g-set"
    tolerates = 0

    def start(self):
        self.homes, self.stand_ins = sorted(self.peers)[:3], sorted(self.peers)[3:]
        self.disk.setdefault("siblings", {})
        self.hints = self.disk.setdefault("hints", {})
        self.books = self.disk
        self.context, self.gets, self.puts = {}, {}, {}
        self.pulse()

    def add(self, client, element):
        self.books["count"] = self.books.get("count", 0) + 1
        items = {element}.union(*(version["items"] for version in self.context.values()))
        seen = set(self.context).union(*(version["seen"] for version in self.context.values()))
        self.put(client, {(self.id, self.books["count"]): {"items": items, "seen": seen}}, None)

    def read(self, client):
        self.gets[client] = {}
        self.send(self.homes, "get", client=client)

    def on_get(self, sender, client):
        self.send(sender, "got", client=client, siblings=self.disk["siblings"])

    def on_got(self, sender, client, siblings):
        if client in self.gets:
            self.gets[client][sender] = siblings
            if len(self.gets[client]) == QUORUM:
                found = merge(*self.gets.pop(client).values())
                self.put(
                    client, found, set().union(*(version["items"] for version in found.values()))
                )

    def put(self, client, siblings, answer):
        self.puts[client] = {
            "siblings": siblings,
            "answer": answer,
            "acks": set(),
            "since": self.now,
        }
        for home in self.homes:
            self.send(home, "put", client=client, siblings=siblings, home=home)

    def pulse(self):
        self.after(3, self.pulse)
        for client, put in list(self.puts.items()):
            if self.now - put["since"] > 10:
                del self.puts[client]
            elif self.now - put["since"] >= 3:
                silent = [home for home in self.homes if home not in put["acks"]]
                for home, stand_in in zip(silent, self.stand_ins, strict=False):
                    self.send(stand_in, "put", client=client, siblings=put["siblings"], home=home)
        for home, siblings in list(self.hints.items()):
            self.send(home, "hand_off", siblings=siblings)

    def on_put(self, sender, client, siblings, home):
        if home == self.id:
            self.disk["siblings"] = merge(self.disk["siblings"], siblings)
        else:
            self.hints[home] = merge(self.hints.get(home, {}), siblings)
        self.send(sender, "stored", client=client, home=home)

    def on_stored(self, sender, client, home):
        if put := self.puts.get(client):
            put["acks"].add(home)
            if len(put["acks"]) == QUORUM:
                del self.puts[client]
                self.context = merge(self.context, put["siblings"])
                self.reply(client, put["answer"])

    def on_hand_off(self, sender, siblings):
        self.disk["siblings"] = merge(self.disk["siblings"], siblings)
        self.send(sender, "handed_off", dots=set(siblings))

    def on_handed_off(self, sender, dots):
        if set(self.hints.get(sender, ())) <= dots:
            self.hints.pop(sender, None)
