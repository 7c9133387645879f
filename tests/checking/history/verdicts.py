"""Verdicts on small nodes."""

import ringscope as rs
from ringscope.notebook.run import load_quietly


def verdicts(timeline, node=None, peers=3, ticks=200, head=""):
    """Return the verdicts by name; `timeline`: lines without `AT`, with semicolons between them."""
    lines = "".join(f"AT {line.strip()}\n" for line in timeline.split(";") if line.strip())
    text = f"MAX_NNB: {peers}\nTICKS: {ticks}\n{head}{lines}"
    # `rs.load` would also test the node's determinism, which takes longer than the run itself.
    scenario = load_quietly(text, "", {"node": node}).scenario
    return {verdict.name: verdict for verdict in rs.judge_run(scenario, 1)}


def status(name, *arguments, **options):
    """Return `holds`, `not checked`, `not yet decided` or `violated`."""
    return verdicts(*arguments, **options)[name].status


class Chatty(rs.Node):
    """Sends in every tick, so that faults of the network strike at once."""

    def tick(self):
        self.send(self.peers, "ping")

    def on_ping(self, sender):
        pass


def chatty(node):
    return type(node.__name__, (Chatty, node), {})


class Flood(rs.Node):
    """Sends each message once, so it is right if nothing is lost."""

    workload = "broadcast"

    def start(self):
        self.seen = set()

    def broadcast(self, client, message):
        self.seen.add(message)
        self.send(self.peers, "pass_on", message=message)
        self.reply(client)

    def on_pass_on(self, sender, message):
        self.seen.add(message)

    def read(self, client):
        self.reply(client, self.seen)


class Forgetful(rs.Node):
    """Confirms everything and keeps nothing."""

    workload = "broadcast"

    def broadcast(self, client, message):
        self.reply(client)

    def read(self, client):
        self.reply(client, [])
