"""Paxos: the peers choose one value for each key, and nothing can change that choice.

After Lamport, "Paxos Made Simple" (2001).  `CREATE` proposes a value, and is refused if another is
chosen.  It is linearizable if the group is fixed and no disk is lost: restart peers with `KEEP`.
"""

from types import SimpleNamespace

from ringscope import Cell, Look, Node

SCENARIO = """
# A majority accepts coffee, then its proposer crashes. Peer 5 wants tea, but has to propose coffee.
MAX_NNB: 5
STARTS_PER_TICK: 5
OPERATION_TIMEOUT: 40
TICKS: 120
AT 15 CUT FROM 1 TO 4,5 UNTIL 24
AT 20 CREATE drink coffee VIA 1
AT 24 FAIL 1
AT 50 CREATE drink tea VIA 5
AT 80 RESTART 1 KEEP
AT 100 READ drink VIA 3
"""

NO_BALLOT = 0, 0  # a ballot is (round, proposer), so no two proposers have the same


def text(ballot):
    return "{}.{}".format(*ballot)


class Paxos(Node):
    RETRY = 6, 16  # ticks; at random, so that two proposers do not outbid each other for ever
    tolerates = "minority"

    def start(self):
        # All by key.  A proposal is (client, value): two clients may want the same value.
        self.disk.setdefault("promised", {})  # the highest ballot
        self.disk.setdefault("accepted", {})  # (ballot, proposal)
        self.chosen = {}  # the proposal
        self.attempts = {}  # by client, the latest of this proposer

    @property
    def promised(self):
        return self.disk["promised"]

    @property
    def accepted(self):
        return self.disk["accepted"]

    def is_majority(self, peers):
        return len(peers) == len(self.peers) // 2 + 1  # true once, for the last one needed

    # --- the proposer: the peer that the client asks ---

    def create(self, client, key, value):
        self.propose(client, key, (client, value))

    def read(self, client, key):
        self.propose(client, key, None)

    def propose(self, client, key, wish):
        if key in self.chosen:
            self.answer(client, key, wish)
            return
        ballot = self.promised.get(key, NO_BALLOT)[0] + 1, self.id
        self.attempts[client] = SimpleNamespace(wish=wish, ballot=ballot, promises={}, votes=set())
        self.say(f"In phase 1, I ask all to promise ballot {text(ballot)}.")
        self.on_prepare(self.id, client, key, ballot)  # at once, so that it never uses it again
        self.send(set(self.peers) - {self.id}, "prepare", client=client, key=key, ballot=ballot)
        self.after(self.random.randint(*self.RETRY), self.propose, client, key, wish)

    def on_promise(self, sender, client, key, ballot, accepted):
        attempt = self.attempts.get(client)
        if not attempt or attempt.ballot != ballot or sender in attempt.promises:
            return
        attempt.promises[sender] = accepted
        if not self.is_majority(attempt.promises):
            return
        if earlier := [one for one in attempt.promises.values() if one]:
            _, proposal = max(earlier)  # it may be chosen already
            self.say(f"A promise names {proposal[1]}, so in phase 2 I must propose that.")
        elif proposal := attempt.wish:
            self.say(f"No promise names a value, so in phase 2 I propose {proposal[1]}.")
        else:  # a read, and nothing is chosen
            self.answer(client, key, None)
            return
        self.send(self.peers, "accept", client=client, key=key, ballot=ballot, proposal=proposal)

    def on_accepted(self, sender, client, key, ballot, proposal):
        attempt = self.attempts.get(client)
        if attempt and attempt.ballot == ballot:
            attempt.votes.add(sender)
            if self.is_majority(attempt.votes):
                self.say(f"A majority has accepted ballot {text(ballot)}: {proposal[1]} is chosen.")
                self.on_chosen(self.id, key, proposal)
                self.send(set(self.peers) - {self.id}, "chosen", key=key, proposal=proposal)
                self.answer(client, key, attempt.wish)

    def on_reject(self, sender, key, ballot):
        self.promised[key] = max(ballot, self.promised.get(key, NO_BALLOT))  # to outbid it next

    def answer(self, client, key, wish):
        self.attempts.pop(client, None)
        self.cancel(self.propose, client, key, wish)
        if key in self.chosen and wish in (None, self.chosen[key]):
            self.reply(client, self.store[key])
        else:
            self.refuse(client)

    # --- an acceptor and learner: every peer ---

    def on_prepare(self, sender, client, key, ballot):
        if ballot <= self.promised.get(key, NO_BALLOT):
            self.send(sender, "reject", key=key, ballot=self.promised[key])
            return
        self.promised[key], accepted = ballot, self.accepted.get(key)
        if sender != self.id:
            before = f", but I have accepted {accepted[1][1]}" if accepted else ""
            self.say(f"I promise to ignore all ballots below {text(ballot)}{before}.")
        self.send(sender, "promise", client=client, key=key, ballot=ballot, accepted=accepted)

    def on_accept(self, sender, client, key, ballot, proposal):
        if ballot < self.promised.get(key, NO_BALLOT):
            self.send(sender, "reject", key=key, ballot=self.promised[key])
            return
        self.promised[key], self.accepted[key] = ballot, (ballot, proposal)
        self.say(f"I accept {proposal[1]} in ballot {text(ballot)}.")
        self.send(sender, "accepted", client=client, key=key, ballot=ballot, proposal=proposal)

    def on_chosen(self, sender, key, proposal):
        self.chosen[key], self.store[key] = proposal, proposal[1]

    # --- on the page ---

    def _look_(self):
        key = min(self.promised, default=None)
        look = Look("acceptor", "gray", title=f"Ballots for {key or 'a key'}, as round.proposer")
        look.cells = dict.fromkeys(["promised", "accepted"], Cell(""))
        if ballot := self.promised.get(key):
            look.cells["promised"] = Cell(text(ballot), sum(ballot), hollow=True)
        if key in self.accepted:
            ballot, (_, value) = self.accepted[key]
            look.cells["accepted"] = Cell(f"{text(ballot)} {value}", sum(ballot))
        if key in self.chosen:
            look.label, look.color = f"chosen:\n{self.store[key]}", "green"
        for attempt in self.attempts.values():
            phase = 1 if len(attempt.promises) <= len(self.peers) // 2 else 2
            look.label = f"proposer\nballot {text(attempt.ballot)}\nphase {phase}"
            look.color, look.timer = "blue", self.propose
        return look

    @staticmethod
    def invariant(nodes):
        """No two peers learn different values for a key."""
        chosen = {one for node in nodes for one in node.chosen.items()}
        return len(chosen) == len({key for key, _ in chosen})
