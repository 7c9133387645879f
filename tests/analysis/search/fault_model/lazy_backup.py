"""A primary that confirms a write at once, and sends it to its backup later."""

import ringscope as rs

SCENARIO = "MAX_NNB: 2\nTICKS: 100"


class Lazy(rs.Node):
    properties = ("consistency",)
    assumes = rs.Assumptions(
        loss=False,
        duplication=False,
        reordering=False,
        delay=0,
        skew=0,
        crashes=1,
        restarts=False,
        peers=2,
    )
    tolerates = 1

    def start(self):
        self.role = "primary" if self.id == 1 else "backup"
        self.ship()

    def ship(self):
        if self.id == 1:
            self.send(2, "copy", data=dict(self.store))
            self.after(5, self.ship)
        else:
            self.after(8, self.take_over)

    def on_copy(self, sender, data):
        self.store.update(data)
        self.after(8, self.take_over)

    def take_over(self):
        self.role = "primary"

    def create(self, client, key, value):
        if self.role == "primary" and key in self.store:
            self.refuse(client)
        elif self.role == "primary":
            self.store[key] = value
            self.reply(client)

    def read(self, client, key):
        if self.role == "primary":
            self.reply(client, self.store.get(key))
