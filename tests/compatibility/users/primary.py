"""A store whose peer 1 decides everything, on the built-in membership."""

import ringscope as rs


class Primary(rs.Node):
    served = []  # each peer gets its own copy

    def create(self, client, key, value):
        self.send(1, "write", client=client, key=key, value=value)

    update = create

    def read(self, client, key):
        self.send(1, "fetch", client=client, key=key)

    def on_write(self, sender, client, key, value):
        self.served.append(key)
        self.store[key] = self.disk[key] = value
        self.send(sender, "answer", client=client, value=None)

    def on_fetch(self, sender, client, key):
        self.send(sender, "answer", client=client, value=self.store.get(key))

    def on_answer(self, sender, client, value):
        self.reply(client, value)

    @staticmethod
    def invariant(nodes):
        """Only peer 1 writes."""
        return not any(node.served for node in nodes if node.id != 1)
