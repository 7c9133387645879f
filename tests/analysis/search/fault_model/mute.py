"""A store that answers nobody, so consistency is never checked."""

import ringscope as rs

SCENARIO = "MAX_NNB: 3\nTICKS: 100"


class Mute(rs.Node):
    properties = ("consistency",)

    def create(self, client, key, value):
        self.send(self.peers, "put", key=key, value=value)

    def read(self, client, key):
        pass

    def on_put(self, sender, key, value):
        self.store[key] = value
