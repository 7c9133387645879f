"""A store that refuses every operation after a restart."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 200"


class Refuses(rs.Node):
    properties = ("progress",)

    def start(self):
        self.broken = "started" in self.disk
        self.disk["started"] = True

    def create(self, client, key, value):
        if self.broken:
            self.refuse(client)
        else:
            self.store[key] = value
            self.reply(client)

    def read(self, client, key):
        self.refuse(client) if self.broken else self.reply(client, self.store.get(key))
