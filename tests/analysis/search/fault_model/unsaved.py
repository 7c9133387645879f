"""A store that uses its disk for a counter, but not for confirmed writes."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 100"


class Unsaved(rs.Node):
    properties = ("durability",)

    def start(self):
        self.disk["boots"] = self.disk.get("boots", 0) + 1

    def create(self, client, key, value):
        self.store[key] = value
        self.reply(client)

    def read(self, client, key):
        self.reply(client, self.store.get(key))
