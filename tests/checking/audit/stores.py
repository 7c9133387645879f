"""Small stores with one known flaw each."""

import ringscope as rs
from ringscope.support.testcases import NODES_DIR

#: Edits of the example `store`.
WRONG_VALUE = '"copy", key=key, value=value', '"copy", key=key, value=max(self.store.values())'
NO_REPAIR = "self.store.setdefault(key, value)", "pass"
_START = "    def start(self):\n"
_REPAIR = "for key, value in self.store.items():"
_ASK = "        self.answers[client] = {}\n"
#: Variants of the example `store`, each as a list of edits.
STORE_VARIANTS = {
    "correct": [],
    "own-table": [("self.store", "self.table"), (_START, f"{_START}        self.table = {{}}\n")],
    "no-repair": [NO_REPAIR],
    "own-table-no-repair": [
        NO_REPAIR,
        ("self.store", "self.table"),
        (_START, f"{_START}        self.table = {{}}\n"),
    ],
    "repairs-eight-keys": [(_REPAIR, "for key, value in list(self.store.items())[:8]:")],
    "repairs-first-value": [
        (_START, f"{_START}        self.first = {{}}\n"),
        ("        elif ok:\n", "        elif ok:\n            self.first.setdefault(key, value)\n"),
        (_REPAIR, "for key, value in self.first.items():"),
        ("self.store.setdefault(key, value)", "self.store[key] = value"),
    ],
    "repairs-in-capitals": [("setdefault(key, value)", "setdefault(key, value.upper())")],
    "raises-in-repair": [("self.store.setdefault(key, value)", "self.store[key].strip()")],
    "needs-all-peers": [
        (_ASK, f"        if len(self.members) < len(self.peers):\n            return\n{_ASK}")
    ],
    "ignores-updates": [("        elif ok:\n", '        elif ok and kind != "update":\n')],
    "confuses-reads": [
        (_START, f"{_START}        self.values = []\n"),
        (
            "        self.answers[client][sender] = ok, value\n",
            "        self.answers[client][sender] = ok, value\n        self.values.append(value)\n",
        ),
        ("self.reply(client, value)", "self.reply(client, self.values[0])"),
        (_ASK, f"        self.values = []\n{_ASK}"),
    ],
    "confirms-early": [
        (
            '        self.ask(client, "update", key, value)\n',
            '        self.ask(client, "update", key, value)\n'
            "        del self.answers[client]\n"
            "        self.reply(client, value)\n",
        )
    ],
}


def edited_node(folder, name, old, new):
    text = (NODES_DIR / f"{name}.py").read_text("utf-8")
    assert old in text
    (path := folder / "wrong.py").write_text(text.replace(old, new), "utf-8")
    return path


def store_variant(folder, name):
    """Write a variant of the example `store` into `folder`, and return the file's path."""
    text = (NODES_DIR / "store.py").read_text("utf-8")
    for old, new in STORE_VARIANTS[name]:
        assert old in text
        text = text.replace(old, new)
    (path := folder / f"{name}.py").write_text(f"{text}\n# The variant {name}.\n", "utf-8")
    return path


class Mirror(rs.Node):
    """Each peer has all keys outside `store`. A peer that misses a write never catches up."""

    def start(self):
        self.data = {}

    def create(self, client, key, value):
        self.data[key] = value
        self.send(self.peers, "set", key=key, value=value)
        self.reply(client)

    def read(self, client, key):
        if key in self.data:
            self.reply(client, self.data[key])
        else:
            self.refuse(client)

    def on_set(self, sender, key, value):
        self.data[key] = value


class OneCopy(rs.Node):
    """Only peer 1 has the keys, and the others ask it."""

    def create(self, client, key, value):
        self.send(1, "ask", client=client, key=key, value=value)

    def read(self, client, key):
        self.send(1, "ask", client=client, key=key, value=None)

    def on_ask(self, sender, client, key, value):
        if value is not None:
            self.store[key] = value
        self.send(sender, "answer", client=client, value=self.store.get(key))

    def on_answer(self, sender, client, value):
        if value is None:
            self.refuse(client)
        else:
            self.reply(client, value)


class WithoutCrashes(Mirror):
    assumes = rs.Assumptions(crashes=0)


class WithoutRead(rs.Node):
    def create(self, client, key, value):
        self.reply(client)


class WithoutClients(rs.Node):
    def tick(self):
        pass


class Broadcaster(rs.Node):
    workload = "broadcast"

    def broadcast(self, client, message):
        self.reply(client)

    def read(self, client):
        self.reply(client, [])


class WithBoundedDelay(rs.Node):
    assumes = rs.Assumptions(delay=6)

    def tick(self):
        self.members = set(self.peers)
