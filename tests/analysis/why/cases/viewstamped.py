# Bug: a late start_view of the current view replaces a log that has grown since.
"""Viewstamped Replication, with the view and the log on the disk."""

import ringscope as rs

SCENARIO = """
MAX_NNB: 3
TICKS: 250
AT 10 WRITE x 1 VIA 2
AT 30 FAIL 1
AT 70 CAS x 1 2 VIA 3
AT 90 RESTART 1 KEEP
AT 120 READ x VIA 1
"""


class Replica(rs.Node):
    workload = "lin-kv"
    tolerates = "minority"
    recovers_within = 80

    def start(self):
        self.disk.setdefault("view", 0)
        self.disk.setdefault("normal", 0)  # the last view in which its status was normal
        self.disk.setdefault("log", [])
        self.applied, self.values, self.results, self.waiting = [], {}, {}, {}
        self.acked, self.starters, self.offers = {}, set(), {}
        self.settle()
        self.pulse()

    def primary(self):
        return sorted(self.peers)[self.disk["view"] % len(self.peers)]

    def others(self):
        return [peer for peer in self.peers if peer != self.id]

    def settle(self):
        if self.disk["view"] != self.disk["normal"]:
            self.status = "changing"
        else:
            self.status = "primary" if self.primary() == self.id else "backup"
        self.after(self.random.randint(12, 20), self.suspect)

    # Clients

    def read(self, client, key):
        self.submit([client, self.id, "read", key, None, None])

    def write(self, client, key, value):
        self.submit([client, self.id, "write", key, None, value])

    def cas(self, client, key, old, new):
        self.submit([client, self.id, "cas", key, old, new])

    def submit(self, entry):
        self.waiting[entry[0]] = entry, self.now
        self.send(self.primary(), "request", entry=entry)

    def pulse(self):
        self.after(4, self.pulse)
        self.waiting = {c: w for c, w in self.waiting.items() if self.now - w[1] < 10}
        for entry, _ in self.waiting.values():
            self.send(self.primary(), "request", entry=entry)
        if self.status == "primary":
            self.send(
                self.others(),
                "commit",
                view=self.disk["view"],
                length=len(self.disk["log"]),
                commit=len(self.applied),
            )

    # Normal operation

    def on_request(self, sender, entry):
        log = self.disk["log"]
        if self.status == "primary" and all(old[0] != entry[0] for old in log):
            log.append(entry)
            self.send(
                self.others(),
                "prepare",
                view=self.disk["view"],
                number=len(log),
                entry=entry,
                commit=len(self.applied),
            )
            self.count()

    def follows(self, sender, view):
        if view < self.disk["view"]:
            return False
        if view > self.disk["view"] or self.status == "changing":
            self.send(sender, "get_state", view=view, have=len(self.applied))
            return False
        self.settle()
        return True

    def on_prepare(self, sender, view, number, entry, commit):
        if self.follows(sender, view):
            if number == len(self.disk["log"]) + 1:
                self.disk["log"].append(entry)
            self.on_commit(sender, view, number, commit)

    def on_commit(self, sender, view, length, commit):
        if self.follows(sender, view):
            if length > len(self.disk["log"]):
                self.send(sender, "get_state", view=view, have=len(self.disk["log"]))
            self.confirm(commit)

    def confirm(self, commit):
        self.send(
            self.primary(), "prepare_ok", view=self.disk["view"], number=len(self.disk["log"])
        )
        self.execute(commit)

    def on_prepare_ok(self, sender, view, number):
        if self.status == "primary" and view == self.disk["view"]:
            self.acked[sender] = max(number, self.acked.get(sender, 0))
            self.count()

    def count(self):
        have = [len(self.disk["log"])] + [self.acked.get(peer, 0) for peer in self.others()]
        self.execute(sorted(have, reverse=True)[len(self.peers) // 2])

    def execute(self, commit):
        for entry in self.disk["log"][len(self.applied) : commit]:
            client, origin, kind, key, old, new = entry
            self.applied.append(client)
            value = self.values.get(key)
            ok = kind == "write" or (value is not None and (kind == "read" or value == old))
            if ok and kind != "read":
                self.values[key] = new
            if self.status == "primary":
                self.send(
                    origin, "result", client=client, ok=ok, value=value if kind == "read" else None
                )

    def on_result(self, sender, client, ok, value):
        if self.waiting.pop(client, None):
            self.reply(client, value) if ok else self.refuse(client)

    # State transfer

    def on_get_state(self, sender, view, have):
        if self.status == "primary" and view == self.disk["view"]:
            self.send(
                sender,
                "new_state",
                view=view,
                first=have,
                entries=self.disk["log"][have:],
                commit=len(self.applied),
            )

    def on_new_state(self, sender, view, first, entries, commit):
        if view < self.disk["view"] or first > len(self.disk["log"]):
            return
        if view > self.disk["normal"] or first + len(entries) > len(self.disk["log"]):
            self.enter(view, self.disk["log"][:first] + entries)
            self.confirm(commit)

    # View change

    def suspect(self):
        if self.status != "primary":
            self.change(self.disk["view"] + 1)

    def change(self, view):
        self.disk["view"] = view
        self.starters, self.offers = set(), {}
        self.settle()
        self.send(self.peers, "start_view_change", view=view)

    def on_start_view_change(self, sender, view):
        if view > self.disk["view"]:
            self.change(view)
        if view == self.disk["view"] and self.status == "changing" and sender not in self.starters:
            self.starters.add(sender)
            if len(self.starters) == len(self.peers) // 2 + 1:
                self.send(
                    self.primary(),
                    "do_view_change",
                    view=view,
                    normal=self.disk["normal"],
                    log=self.disk["log"],
                )

    def on_do_view_change(self, sender, view, normal, log):
        if view > self.disk["view"]:
            self.change(view)
        if view == self.disk["view"] and self.status == "changing":
            self.offers[sender] = normal, log
            if len(self.offers) > len(self.peers) // 2:
                _, best = max(self.offers.values(), key=lambda offer: (offer[0], len(offer[1])))
                self.enter(view, best)
                self.send(self.others(), "start_view", view=view, log=best)

    def on_start_view(self, sender, view, log):
        if view >= self.disk["view"]:
            self.enter(view, log)
            self.confirm(0)

    def enter(self, view, log):
        self.disk.update(view=view, normal=view, log=log)
        self.acked = {}
        self.settle()

    @staticmethod
    def invariant(nodes):
        """All replicas execute the same operations in the same order."""
        longest = max((node.applied for node in nodes), key=len, default=[])
        return all(node.applied == longest[: len(node.applied)] for node in nodes)
