"""Raft with snapshots and client sessions; the leader reads by itself while it has a lease."""

import ringscope as rs

SCENARIO = """
MAX_NNB: 3
TICKS: 250
AT 40 WRITE x 1 VIA 2
AT 50 FAIL 1
AT 90 CAS x 1 2 VIA 3
AT 95 WRITE x 3 VIA 3
AT 100 WRITE x 4 VIA 2
AT 110 RESTART 1 KEEP
AT 140 READ x VIA 1
"""
LEASE, QUIET, COMPACT = 10, 12, 3


class Raft(rs.Node):
    workload = "lin-kv"
    tolerates = "minority"
    recovers_within = 80
    assumes = rs.Assumptions(skew=0)  # a clock that stands or jumps back prolongs a lease

    def start(self):
        self.disk.setdefault("term", 0)
        self.disk.setdefault("voted", None)
        self.disk.setdefault("log", [])
        self.disk.setdefault("snapshot", {"index": 0, "term": 0, "values": {}, "done": []})
        self.role, self.leader, self.waiting = "follower", None, {}
        self.heard = self.now  # it may have promised a lease just before it went down
        self.restore()
        self.wait()
        self.pulse()

    def restore(self):
        snapshot = self.disk["snapshot"]
        self.commit, self.values, self.done = (
            snapshot["index"],
            dict(snapshot["values"]),
            list(snapshot["done"]),
        )

    def others(self):
        return [peer for peer in self.peers if peer != self.id]

    def base(self):
        return self.disk["snapshot"]["index"]

    def last(self):
        return self.base() + len(self.disk["log"])

    def term_at(self, index):
        return (
            self.disk["log"][index - self.base() - 1][0]
            if index > self.base()
            else self.disk["snapshot"]["term"]
        )

    def wait(self):
        self.after(self.random.randint(QUIET + 1, 2 * QUIET), self.campaign)

    def see(self, term):
        if term > self.disk["term"]:
            self.disk.update(term=term, voted=None)
            self.role, self.leader = "follower", None
        return term == self.disk["term"]

    # Elections

    def campaign(self):
        self.wait()
        if self.role != "leader":
            self.disk.update(term=self.disk["term"] + 1, voted=self.id)
            self.role, self.votes = "candidate", {self.id}
            self.send(
                self.others(),
                "ask_vote",
                term=self.disk["term"],
                last=[self.term_at(self.last()), self.last()],
            )

    def on_ask_vote(self, sender, term, last):
        if self.now - self.heard < QUIET:
            return
        if (
            self.see(term)
            and self.disk["voted"] in (None, sender)
            and last >= [self.term_at(self.last()), self.last()]
        ):
            self.disk["voted"] = sender
            self.wait()
            self.send(sender, "vote", term=term)

    def on_vote(self, sender, term):
        if self.see(term) and self.role == "candidate":
            self.votes.add(sender)
            if len(self.votes) > len(self.peers) // 2:
                self.role, self.leader = "leader", self.id
                self.next = dict.fromkeys(self.others(), self.last() + 1)
                self.match, self.renewed = (
                    dict.fromkeys(self.others(), 0),
                    dict.fromkeys(self.others(), -99),
                )
                self.disk["log"].append([term, None])
                self.replicate()

    # Clients

    def read(self, client, key):
        self.submit([client, self.id, "read", key, None, None])

    def write(self, client, key, value):
        self.submit([client, self.id, "write", key, None, value])

    def cas(self, client, key, old, new):
        self.submit([client, self.id, "cas", key, old, new])

    def submit(self, command):
        self.waiting[command[0]] = command, self.now
        if self.leader:
            self.send(self.leader, "request", command=command)

    def pulse(self):
        self.after(4, self.pulse)
        self.waiting = {c: w for c, w in self.waiting.items() if self.now - w[1] < 10}
        for command, since in self.waiting.values():
            if self.leader and self.now - since >= 4:
                self.send(self.leader, "request", command=command)
        if self.role == "leader":
            self.replicate()

    def has_lease(self):
        since = sorted([self.now, *self.renewed.values()], reverse=True)[len(self.peers) // 2]
        return self.now < since + LEASE and self.term_at(self.commit) == self.disk["term"]

    def on_request(self, sender, command):
        client, origin, kind, key, _, _ = command
        if self.role != "leader":
            return
        if kind == "read" and self.has_lease():
            self.send(
                origin, "result", client=client, ok=key in self.values, value=self.values.get(key)
            )
        else:
            self.disk["log"].append([self.disk["term"], command])
            self.replicate()

    def on_result(self, sender, client, ok, value):
        if self.waiting.pop(client, None):
            self.reply(client, value) if ok else self.refuse(client)

    # Replication

    def replicate(self):
        self.heard = self.now
        for peer, following in self.next.items():
            if following <= self.base():
                self.send(
                    peer,
                    "install",
                    term=self.disk["term"],
                    snapshot=self.disk["snapshot"],
                    sent=self.now,
                )
            else:
                self.send(
                    peer,
                    "append",
                    term=self.disk["term"],
                    before=following - 1,
                    before_term=self.term_at(following - 1),
                    commit=self.commit,
                    sent=self.now,
                    entries=self.disk["log"][following - 1 - self.base() :],
                )

    def obeys(self, sender, term):
        if not self.see(term):
            self.send(sender, "appended", term=self.disk["term"], ok=False, index=0, sent=-99)
            return False
        self.role, self.leader, self.heard = "follower", sender, self.now
        self.wait()
        return True

    def on_append(self, sender, term, before, before_term, entries, commit, sent):
        if not self.obeys(sender, term):
            return
        if before > self.last() or (before >= self.base() and self.term_at(before) != before_term):
            self.send(sender, "appended", term=term, ok=False, index=self.commit, sent=sent)
            return
        for index, entry in enumerate(entries, before + 1):
            if index > self.base() and (index > self.last() or self.term_at(index) != entry[0]):
                self.disk["log"] = [*self.disk["log"][: index - self.base() - 1], entry]
        self.send(sender, "appended", term=term, ok=True, index=before + len(entries), sent=sent)
        self.apply(min(commit, before + len(entries)))

    def on_install(self, sender, term, snapshot, sent):
        if not self.obeys(sender, term):
            return
        index = snapshot["index"]
        if index > self.commit:
            fits = index <= self.last() and self.term_at(index) == snapshot["term"]
            self.disk.update(
                log=self.disk["log"][index - self.base() :] if fits else [], snapshot=snapshot
            )
            self.restore()
        self.send(sender, "appended", term=term, ok=True, index=index, sent=sent)

    def on_appended(self, sender, term, ok, index, sent):
        if not self.see(term) or self.role != "leader":
            return
        self.renewed[sender] = max(self.renewed[sender], sent)
        if ok:
            self.match[sender] = max(self.match[sender], index)
        self.next[sender] = max(self.match[sender], index) + 1
        safe = sorted([self.last(), *self.match.values()], reverse=True)[len(self.peers) // 2]
        if safe > self.commit and self.term_at(safe) == term:
            self.apply(safe)

    def apply(self, commit):
        while self.commit < commit:
            self.commit += 1
            command = self.disk["log"][self.commit - self.base() - 1][1]
            if command and command[0] not in self.done:
                client, origin, kind, key, old, new = command
                self.done.append(client)
                value = self.values.get(key)
                ok = kind == "write" or (value is not None and (kind == "read" or value == old))
                if ok and kind != "read":
                    self.values[key] = new
                if self.role == "leader":
                    self.send(
                        origin,
                        "result",
                        client=client,
                        ok=ok,
                        value=value if kind == "read" else None,
                    )
        if self.commit - self.base() >= COMPACT:
            snapshot = {
                "index": self.commit,
                "term": self.term_at(self.commit),
                "values": dict(self.values),
                "done": list(self.done),
            }
            self.disk.update(log=self.disk["log"][self.commit - self.base() :], snapshot=snapshot)

    @staticmethod
    def invariant(nodes):
        """Peers that have applied equally many entries have the same values."""
        seen = {}
        return all(seen.setdefault(node.commit, node.values) == node.values for node in nodes)
