"""Cassandra: each request says how many replicas must answer it, and the last write wins.

After Lakshman and Malik, "Cassandra - A Decentralized Structured Storage System" (2009), which has
the timestamps, the read repair, and a ring on which a peer that is down keeps its keys.  Hints are
from Dynamo.  As in later Cassandra, the levels have names, a hint stays with the coordinator and
counts for no level, and a read waits for its repair.

There are no Merkle trees, so only a hint heals a key that nobody reads.  It is therefore stored
before the write is sent, and never expires.  No keys move to a peer that joins or has lost its
disk: restart peers with `KEEP`.
"""

from math import inf
from types import SimpleNamespace
from typing import Literal

from ringscope import Assumptions, Cell, Look, Node
from ringscope.workloads import LinKv

SCENARIO = """
# A replica misses a write, so a read at ONE is stale. A hint heals it, and later a read at QUORUM.
MAX_NNB: 5
TICKS: 150
AT 10 WRITE tea green ALL VIA 1
AT 25 FAIL 2
AT 30 WRITE tea black QUORUM VIA 1
AT 52 RESTART 2 KEEP
AT 54 READ tea ONE VIA 3
AT 80 CUT FROM 1 TO 2 UNTIL 130
AT 85 WRITE tea white QUORUM VIA 1
AT 100 READ tea QUORUM VIA 3
AT 115 READ tea ONE VIA 3
"""

Level = Literal["ONE", "QUORUM", "ALL"]
NOTHING = ()  # a copy is (timestamp, value), so the greater one wins, and any wins against this


def overlap(one, other):
    """Return whether two operations must meet at a replica, however many replicas there are."""
    levels = {one.arguments[-1] or "QUORUM", other.arguments[-1] or "QUORUM"}
    return "ALL" in levels or levels == {"QUORUM"}


def sources(operation):
    """Return the writes that the value of an operation may be from."""
    if operation.kind == "write":
        return [operation]
    writes = [one for one in operation.history if one.kind == "write"]
    return [one for one in writes if one.arguments[0] == operation.answer]


class Levels(LinKv):
    """If R + W > N, no read is stale. A client that names no level expects what QUORUM gives."""

    cas = None  # to compare and set takes consensus

    def write(self, value: str, level: Level | None = None) -> None: ...

    def read(self, level: Level | None = None): ...

    def draw(self, random, number):
        level = random.choice([["ONE"], ["QUORUM"], ["ALL"], [], []])
        return random.choice([["write", f"v{number}"], ["read"]]) + level

    def judge(self, read):
        if read.kind != "read":
            return None
        if not (writes := sources(read)) and read.answer is not None:
            return "No client has written that."
        # A write without an answer may take effect at any time, so nothing is surely newer.
        written = max((one.ended if one.is_answered else inf for one in writes), default=-1)
        for seen in reversed(read.history):
            is_due = seen.outcome == "success" and seen.ended < read.started and overlap(seen, read)
            if is_due and all(one.started > written for one in sources(seen)):
                did = "confirmed" if seen.kind == "write" else f"returned {seen.text} for"
                told = f"peer {seen.peer} had {did} “{seen.request}” at tick {seen.ended}"
                found = "That value was out of date, since" if writes else "It found no value, but"
                return f"{found} {told}.", seen
        return None


class Cassandra(Node):
    workload = Levels
    properties = ("consistency", "progress", "convergence")
    assumes = Assumptions(skew=1)  # a write takes two ticks, so the next has a later timestamp
    uses_members = False  # all peers are on the ring, whether they are up or not

    LEVEL: Level = "QUORUM"  # the level of a request that names none
    HINTS = True  # whether a coordinator hands a write later to a replica that has missed it
    READ_REPAIR = True  # whether a read brings the replicas that answered it up to date
    RETRY = 10  # the ticks after which a coordinator sends its hints again
    TIMEOUT = 20  # the ticks after which a coordinator gives up on a request

    def start(self):
        self.store = self.disk.setdefault("copies", {})
        self.hints = self.disk.setdefault("hints", {})  # copies, by replica and key
        self.calls = {}  # by client that waits here
        self.hand_off()

    # --- the coordinator: the peer that the client asks ---

    def begin(self, client, kind, key, level, copy=None):
        """Once a call has a `copy`, its `answers` are those of the replicas that hold it."""
        level, n = level or self.LEVEL, len(self.replicas(key))
        needed = {"ONE": 1, "QUORUM": n // 2 + 1, "ALL": n}[level]
        self.say(f"I {kind} {key} at {level}, so I wait for {needed} of its {n} replicas.")
        self.calls[client] = SimpleNamespace(
            kind=kind, key=key, level=level, needed=needed, copy=copy, answers={}
        )
        self.after(self.TIMEOUT, self.forget, client)

    def write(self, client, key, value, level):
        copy = self.now, value
        self.begin(client, "write", key, level, copy)
        if self.HINTS:
            if not self.hints:  # else that timer is running
                self.after(self.RETRY, self.hand_off)
            for peer in self.replicas(key):
                self.hints[peer, key] = max(copy, self.hints.get((peer, key), NOTHING))
        self.send(self.replicas(key), "put", client=client, key=key, copy=copy)

    def read(self, client, key, level):
        self.begin(client, "read", key, level)
        self.send(self.replicas(key), "get", client=client, key=key)

    def on_copy(self, sender, client, key, copy):
        call = self.calls.get(client)
        if not call or call.copy:
            return
        call.answers[sender] = copy
        if len(call.answers) < call.needed:
            return
        call.copy = max(call.answers.values())
        stale = [peer for peer in call.answers if call.answers[peer] < call.copy]
        if stale and self.READ_REPAIR:  # before the answer, or the next read could miss this copy
            self.say(f"The copies of {key} differ. I repair them with the newest, {call.copy[1]}.")
            call.answers = {peer: call.copy for peer in call.answers if peer not in stale}
            self.send(stale, "put", client=client, key=key, copy=call.copy)
        else:
            self.finish(client)

    def on_ack(self, sender, client, key, copy):
        if self.hints.get((sender, key)) == copy:
            del self.hints[sender, key]
        if call := self.calls.get(client):
            call.answers[sender] = copy
            if len(call.answers) == call.needed:
                self.finish(client)

    def finish(self, client):
        call = self.calls.pop(client)
        self.cancel(self.forget, client)
        self.reply(client, call.copy[1] if call.kind == "read" and call.copy else None)

    def forget(self, client):
        del self.calls[client]  # nothing is undone: a write that timed out may still win

    def hand_off(self):
        for (peer, key), copy in self.hints.items():
            self.send(peer, "hint", key=key, copy=copy)
        if self.hints:
            self.after(self.RETRY, self.hand_off)

    # --- a replica ---

    def on_get(self, sender, client, key):
        self.send(sender, "copy", client=client, key=key, copy=self.store.get(key, NOTHING))

    def on_put(self, sender, client, key, copy):
        if copy > self.store.get(key, NOTHING):
            self.store[key] = copy
        self.send(sender, "ack", client=client, key=key, copy=copy)

    def on_hint(self, sender, key, copy):
        if copy > self.store.get(key, NOTHING):
            self.say(f"I had missed {copy[1]}, and get it from a hint of peer {sender}.")
        self.on_put(sender, None, key, copy)

    # --- on the page ---

    def _look_(self):
        look = Look(cells={}, title="Copies and hints")
        for key, (time, value) in self.store.items():
            look.cells[key] = Cell(f"{value} @{time}", time)
        late = {to: copy for to, copy in self.hints.items() if self.now >= copy[0] + 2}
        for (peer, key), (time, value) in late.items():
            look.cells[f"{key} for {peer}"] = Cell(f"{value} @{time}", time, hollow=True)
        if late:
            look.label, look.color = f"{len(late)} hint{'s' * (len(late) > 1)}", "orange"
            look.arrow, look.timer = {peer for peer, _ in late}, self.hand_off
        for call in self.calls.values():
            look.label = f"{call.kind}\n{call.level}\n{len(call.answers)} of {call.needed}"
            look.color = "blue"
        return look
