import ringscope as rs

SCENARIO = """MAX_NNB: 4
TICKS: 80
AT 20 CREATE tea green
AT 30 FAIL 2
AT 40 RESTART 2
AT 60 READ tea
"""


class Mine(rs.Node):
    def start(self):
        self.after(self.random.randint(1, 3), self.spread)

    def spread(self):
        for key, value in self.store.items():
            self.send(self.random.choice(self.peers), "copy", key=key, value=value)
        self.after(3, self.spread)

    def on_copy(self, sender, key, value):
        self.store[key] = self.disk[key] = value

    def create(self, client, key, value):
        self.store[key] = value
        self.reply(client, value)

    def read(self, client, key):
        self.reply(client, self.store[key]) if key in self.store else self.refuse(client)
