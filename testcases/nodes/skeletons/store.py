"""My key-value store.

`ringscope serve store.py` runs this file again whenever you save it. On the page that it serves,
open the lesson "Write a store" under Learn. It explains and checks each step.
"""

from ringscope import Node

SCENARIO = """
MAX_NNB: 10
TICKS: 200
AT 40 CREATE coffee black VIA 1
AT 60 READ coffee VIA 1
AT 80 UPDATE coffee white
AT 100 FAIL REPLICAS 1 coffee
AT 160 READ coffee
AT 180 DELETE coffee
"""


class Store(Node):
    def create(self, client, key, value):
        self.ask(client, "create", key, value)

    def read(self, client, key):
        self.ask(client, "read", key)

    def update(self, client, key, value):
        self.ask(client, "update", key, value)

    def delete(self, client, key):
        self.ask(client, "delete", key)

    def ask(self, client, what, key, value=None):
        """Handle a request. Answer with self.reply(client, value) or self.refuse(client)."""
        # Begin here: store the keys and their values in the dict self.store.
