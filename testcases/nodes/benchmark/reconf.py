"""Raft whose voters change one at a time, as in chapter 4 of Ongaro's thesis."""

import ringscope as rs

SCENARIO = """
MAX_NNB: 4
TICKS: 250
AT 40 PUT 1 VIA 2
AT 50 TOGGLE 4 VIA 2
AT 70 TOGGLE 4 VIA 1
AT 90 GET VIA 3
"""


class Register(rs.Workload):
    """One register could have given all answers."""

    value = 0
    reads = ["get"]

    def get(self):
        return self.value

    def put(self, value: int) -> None:
        self.value = value

    def toggle(self, peer: int) -> None:
        """Add the peer to the voters, or remove it."""

    def draw(self, random, number):
        return random.choice([("get",), ("put", number), ("toggle", random.randint(1, 4))])


class Raft(rs.Node):
    workload = Register
    recovers_within = 100

    def start(self):
        self.disk.setdefault("term", 0)
        self.disk.setdefault("voted", None)
        self.disk.setdefault("log", [[0, "voters", sorted(self.peers), None, None]])
        self.role, self.leader, self.applied, self.value, self.done = "follower", None, [], 0, set()
        self.wait()
        self.pulse()

    def others(self):
        return [peer for peer in self.peers if peer != self.id]

    def last_change(self):
        return max(i for i, entry in enumerate(self.disk["log"]) if entry[1] == "voters")

    def voters(self):
        return self.disk["log"][self.last_change()][2]

    def is_quorum(self, peers):
        voters = self.voters()
        return 2 * sum(peer in peers for peer in voters) > len(voters)

    def wait(self):
        self.after(self.random.randint(12, 24), self.campaign)

    def see(self, term):
        if term > self.disk["term"]:
            self.disk.update(term=term, voted=None)
            self.role, self.leader = "follower", None
        return term == self.disk["term"]

    def campaign(self):
        self.wait()
        if self.role != "leader":
            self.disk.update(term=self.disk["term"] + 1, voted=None)
            self.role, self.votes = "candidate", set()
            self.send(
                self.peers,
                "ask_vote",
                term=self.disk["term"],
                last=[self.disk["log"][-1][0], len(self.disk["log"])],
            )

    def on_ask_vote(self, sender, term, last):
        log = self.disk["log"]
        if (
            self.see(term)
            and self.disk["voted"] in (None, sender)
            and last >= [log[-1][0], len(log)]
        ):
            self.disk["voted"] = sender
            self.wait()
            self.send(sender, "vote", term=term)

    def on_vote(self, sender, term):
        if self.see(term) and self.role == "candidate":
            self.votes.add(sender)
            if self.is_quorum(self.votes):
                self.role, self.leader = "leader", self.id
                self.next = dict.fromkeys(self.others(), len(self.disk["log"]))
                self.match = dict.fromkeys(self.others(), 0)
                self.propose("noop", None, None, None)

    def get(self, client):
        self.submit(client, "get", None)

    def put(self, client, value):
        self.submit(client, "put", value)

    def toggle(self, client, peer):
        self.submit(client, "toggle", peer)

    def submit(self, client, kind, value):
        if self.leader:
            self.send(self.leader, "request", client=client, kind=kind, value=value)

    def on_request(self, sender, client, kind, value):
        log = self.disk["log"]
        if self.role != "leader" or any(entry[3] == client for entry in log):
            return
        if kind != "toggle":
            self.propose(kind, value, client, sender)
            return
        voters = sorted(set(self.voters()) ^ {value})
        if value not in self.peers or len(voters) < 2:
            self.propose("noop", None, client, sender)
            return
        is_settled = self.last_change() < len(self.applied)
        has_committed = bool(self.applied) and self.applied[-1][0] == self.disk["term"]
        if is_settled and has_committed:
            self.propose("voters", voters, client, sender)

    def on_result(self, sender, client, value):
        self.reply(client, value)

    def propose(self, kind, value, client, origin):
        self.disk["log"].append([self.disk["term"], kind, value, client, origin])
        self.replicate()

    def pulse(self):
        self.after(4, self.pulse)
        if self.role == "leader":
            self.replicate()

    def replicate(self):
        log = self.disk["log"]
        for peer, have in self.next.items():
            self.send(
                peer,
                "append",
                term=self.disk["term"],
                before=have,
                before_term=log[have - 1][0],
                entries=log[have:],
                commit=len(self.applied),
            )

    def on_append(self, sender, term, before, before_term, entries, commit):
        log = self.disk["log"]
        if not self.see(term):
            self.send(sender, "appended", term=self.disk["term"], ok=False, length=1)
            return
        self.role, self.leader = "follower", sender
        self.wait()
        if before > len(log) or log[before - 1][0] != before_term:
            self.send(sender, "appended", term=term, ok=False, length=max(1, len(self.applied)))
            return
        for index, entry in enumerate(entries, before):
            if index >= len(log) or log[index][0] != entry[0]:
                log[index:] = [entry]
        self.send(sender, "appended", term=term, ok=True, length=before + len(entries))
        self.apply(min(commit, before + len(entries)))

    def on_appended(self, sender, term, ok, length):
        if not self.see(term) or self.role != "leader":
            return
        log = self.disk["log"]
        if ok:
            self.match[sender] = max(self.match[sender], length)
        self.next[sender] = min(len(log), max(self.match[sender], length))
        for count in range(len(log), len(self.applied), -1):
            holders = {self.id} | {peer for peer, have in self.match.items() if have >= count}
            if log[count - 1][0] == term and self.is_quorum(holders):
                self.apply(count)
                return

    def apply(self, count):
        for term, kind, value, client, origin in self.disk["log"][len(self.applied) : count]:
            self.applied.append((term, client))
            if kind == "put":
                self.value = value
            if client is not None and self.role == "leader":
                self.send(
                    origin, "result", client=client, value=self.value if kind == "get" else None
                )

    @staticmethod
    def invariant(nodes):
        """All peers apply the same entries in the same order."""
        longest = max((node.applied for node in nodes), key=len, default=[])
        return all(node.applied == longest[: len(node.applied)] for node in nodes)
