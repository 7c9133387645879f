"""Raft: the peers elect a leader, and all apply its log of commands in the same order.

After figure 2 of Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm"
(2014).  It is linearizable if the group is fixed and no disk is lost: restart peers with `KEEP`.
"""

from itertools import pairwise

from ringscope import Node

SCENARIO = """
# The leader crashes (with this seed, peer 5). An update waits for the next; the old one catches up.
MAX_NNB: 5
STARTS_PER_TICK: 5
OPERATION_TIMEOUT: 40
TICKS: 300
SEED: 425
AT 60 CREATE coffee black
AT 80 READ coffee
AT 100 FAIL 5
AT 105 UPDATE coffee white
AT 200 RESTART 5 KEEP
AT 250 READ coffee VIA 5
"""


class Raft(Node):
    HEARTBEAT = 3  # ticks
    ELECTION_TIMEOUT = 10, 20

    def start(self):
        if not self.disk:  # an entry is (term, command), and the first real one has index 1
            self.disk.update(term=0, voted_for=None, log=[(0, None)])
        self.role, self.leader, self.commit_index = "follower", None, 0
        self.reset_election_timer()

    @property
    def term(self):
        return self.disk["term"]

    @property
    def log(self):
        return self.disk["log"]

    def others(self):
        return [peer for peer in self.peers if peer != self.id]

    def observe(self, term):
        """A message of a later term makes any peer a follower."""
        if term > self.term:
            self.disk.update(term=term, voted_for=None)
            self.role, self.leader = "follower", None

    # --- leader election ---

    def reset_election_timer(self):
        self.after(self.random.randint(*self.ELECTION_TIMEOUT), self.start_election)

    def start_election(self):
        self.reset_election_timer()
        if self.role != "leader":
            self.disk.update(term=self.term + 1, voted_for=self.id)
            self.role, self.leader, self.votes = "candidate", None, set()
            self.send(self.others(), "request_vote", term=self.term, last=self.last_entry())
            self.on_vote(self.id, self.term, granted=True)

    def last_entry(self):
        """Return its term and index: the greater pair belongs to the more up-to-date log."""
        return self.log[-1][0], len(self.log) - 1

    def on_request_vote(self, sender, term, last):
        self.observe(term)
        is_free = self.disk["voted_for"] in (None, sender)
        granted = term == self.term and is_free and last >= self.last_entry()
        if granted:
            self.disk["voted_for"] = sender
            self.reset_election_timer()
        self.send(sender, "vote", term=self.term, granted=granted)

    def on_vote(self, sender, term, granted):
        self.observe(term)
        if self.role == "candidate" and term == self.term and granted:
            self.votes.add(sender)
            if len(self.votes) > len(self.peers) // 2:
                self.role, self.leader = "leader", self.id
                self.next_index, self.match_index = {}, {}
                self.log.append((term, None))  # a no-op, which commits the entries before it
                self.heartbeat()

    # --- log replication ---

    def heartbeat(self):
        if self.role == "leader":
            self.replicate()
            self.after(self.HEARTBEAT, self.heartbeat)

    def replicate(self):
        for peer in self.others():
            index = self.next_index.setdefault(peer, len(self.log) - 1)
            self.send(
                peer,
                "append_entries",
                term=self.term,
                index=index,
                prev_term=self.log[index - 1][0],
                entries=self.log[index:],
                commit=self.commit_index,
            )
        self.advance_commit()  # a single peer is its own majority

    def on_append_entries(self, sender, term, index, prev_term, entries, commit):
        self.observe(term)
        if term == self.term:
            self.role, self.leader = "follower", sender
            self.reset_election_timer()
        ok = term == self.term and index <= len(self.log) and self.log[index - 1][0] == prev_term
        match = index + len(entries) - 1 if ok else self.commit_index  # the logs agree up to here
        if ok:
            if self.log[index : match + 1] != entries:  # a late message must not shorten the log
                self.log[index:] = entries
            self.commit(min(commit, match))
        self.send(sender, "appended", term=self.term, match=match)

    def on_appended(self, sender, term, match):
        self.observe(term)
        if self.role == "leader" and term == self.term:
            self.next_index[sender] = match + 1
            self.match_index[sender] = max(match, self.match_index.get(sender, 0))
            self.advance_commit()

    def advance_commit(self):
        matches = [len(self.log) - 1, *(self.match_index.get(peer, 0) for peer in self.others())]
        index = sorted(matches, reverse=True)[len(self.peers) // 2]  # a majority has this entry
        if self.log[index][0] == self.term:  # an older one could still be overwritten (figure 8)
            self.commit(index)

    def commit(self, index):
        while self.commit_index < index:
            self.commit_index += 1
            if command := self.log[self.commit_index][1]:
                self.cancel(self.submit, *command)
                self.apply(*command)

    # --- clients and the state machine ---

    def create(self, client, key, value):
        self.submit(client, "create", key, value)

    def read(self, client, key):
        self.submit(client, "read", key, None)  # by the log, for a leader may have been deposed

    def update(self, client, key, value):
        self.submit(client, "update", key, value)

    def delete(self, client, key):
        self.submit(client, "delete", key, None)

    def submit(self, *command):
        """Send a command to the leader, again and again until it is committed."""
        if self.leader:
            self.send(self.leader, "command", command=command)
        self.after(3 * self.HEARTBEAT, self.submit, *command)

    def on_command(self, sender, command):
        is_new = all(command != logged for _, logged in self.log)
        if self.role == "leader" and is_new:
            self.log.append((self.term, command))
            self.replicate()

    def apply(self, client, kind, key, value):
        ok = key not in self.store if kind == "create" else key in self.store
        if not ok:
            self.refuse(client)
            return
        if kind == "delete":
            del self.store[key]
        elif kind != "read":
            self.store[key] = value
        self.reply(client, self.store.get(key))  # the first answer counts, which is the leader's

    # --- safety (figure 3) ---

    @staticmethod
    def invariant_election_safety(nodes):
        """No term has two leaders."""
        terms = [node.term for node in nodes if node.role == "leader"]
        return len(terms) == len(set(terms))

    @staticmethod
    def invariant_state_machine_safety(nodes):
        """All peers commit the same entries in the same order."""
        logs = sorted((node.log[: node.commit_index + 1] for node in nodes), key=len)
        return all(longer[: len(shorter)] == shorter for shorter, longer in pairwise(logs))
