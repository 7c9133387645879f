"""A store that is correct while one of its three peers keeps its memory."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 150"
NOTHING = (0, 0), None


class ThreeCopies(rs.Node):
    workload = "lin-kv"
    properties = ("consistency",)

    def start(self):
        self.calls = {}

    def write(self, client, key, value):
        self.calls[client] = {"key": key, "value": value, "copies": {}, "acks": set()}
        self.send(self.peers, "get", client=client, key=key)

    def read(self, client, key):
        self.write(client, key, None)

    def on_get(self, sender, client, key):
        self.send(sender, "copy", client=client, copy=self.store.get(key, NOTHING))

    def on_copy(self, sender, client, copy):
        call = self.calls.get(client)
        if call and sender not in call["copies"]:
            call["copies"][sender] = copy
            if len(call["copies"]) == len(self.peers):
                tag, value = max(call["copies"].values(), key=lambda tagged: tagged[0])
                if call["value"] is not None:
                    tag, value = (tag[0] + 1, client), call["value"]
                call["result"] = value if call["value"] is None else None
                self.send(self.peers, "put", client=client, key=call["key"], copy=(tag, value))

    def on_put(self, sender, client, key, copy):
        if copy[0] > self.store.get(key, NOTHING)[0]:
            self.store[key] = copy
        self.send(sender, "ack", client=client)

    def on_ack(self, sender, client):
        if call := self.calls.get(client):
            call["acks"].add(sender)
            if len(call["acks"]) == len(self.peers):
                self.reply(client, self.calls.pop(client)["result"])
