"""Banks that pay each other, and count their money by Chandy and Lamport's snapshots."""

import ringscope as rs

SCENARIO = """
MAX_NNB: 3
TICKS: 200
AT 10 PAY 5 VIA 1
AT 20 AUDIT VIA 2
"""


class Money(rs.Workload):
    """An audit finds that no money is missing, and none too much."""

    reads = ("audit",)

    def pay(self, amount: int) -> None: ...

    def audit(self):
        return 0


class Bank(rs.Node):
    workload = Money
    assumes = rs.Assumptions(loss=False, duplication=False, reordering=False, crashes=0)

    def start(self):
        self.disk.setdefault("balance", 0)
        self.cuts = self.disk.setdefault("cuts", {})
        self.reports = {}

    def others(self):
        return [peer for peer in self.peers if peer != self.id]

    def pay(self, client, amount):
        self.disk["balance"] -= amount
        self.send([self.random.choice(self.others() or [self.id])], "money", amount=amount)
        self.reply(client)

    def on_money(self, sender, amount):
        self.disk["balance"] += amount
        for cut in self.cuts.values():
            if sender in cut["open"]:
                cut["total"] += amount

    def audit(self, client):
        self.reports[client] = []
        self.record(client, self.id)

    def record(self, name, origin):
        self.cuts[name] = {"total": self.disk["balance"], "open": set(self.others())}
        self.send(self.others(), "marker", name=name, origin=origin)

    def on_marker(self, sender, name, origin):
        if name not in self.cuts:
            self.record(name, origin)
        self.cuts[name]["open"].discard(sender)
        if not self.cuts[name]["open"]:
            self.send([origin], "report", name=name, total=self.cuts.pop(name)["total"])

    def on_report(self, sender, name, total):
        if name in self.reports:
            self.reports[name].append(total)
            if len(self.reports[name]) == len(self.peers):
                self.reply(name, sum(self.reports.pop(name)))
