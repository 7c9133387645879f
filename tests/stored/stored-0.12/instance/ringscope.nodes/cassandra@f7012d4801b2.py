"""Cassandra: each request says how many replicas must answer it, and the last write wins.

Based on Lakshman and Malik, "Cassandra - A Decentralized Structured Storage System" (2009). The
paper describes the timestamps, read repair, and a ring on which a peer keeps its keys while it is
down. Hints come from Dynamo. As in later versions of Cassandra, the levels have names, and a hint
stays on the coordinator and does not count as an answer. A read waits until the replicas whose
answers it used are repaired. Replicas that answer later are repaired in the background.

There are no Merkle trees, so only a hint can repair a key that nobody reads. A hint is therefore
stored before the write is sent, and never expires. Keys are not moved to a peer that joins or has
lost its disk, so restart peers with `KEEP`.
"""

from math import inf
from types import SimpleNamespace
from typing import Literal

from ringscope import Assumptions, Cell, Look, Node
from ringscope.workloads import LinKv

SCENARIO = """
# A replica misses two writes. A read at ONE is stale, but not at QUORUM. Both repair the replica.
MAX_NNB: 5
TICKS: 150
AT 10 WRITE tea hot ALL VIA 1
AT 25 FAIL 2
AT 30 WRITE tea iced QUORUM VIA 1
AT 52 RESTART 2 KEEP
AT 54 READ tea ONE VIA 3
AT 80 CUT FROM 1 TO 2 UNTIL 130
AT 85 WRITE tea sweet QUORUM VIA 1
AT 100 READ tea QUORUM VIA 3
AT 115 READ tea ONE VIA 3
"""

Level = Literal["ONE", "QUORUM", "ALL"]
NOTHING = ()  # A copy is (timestamp, value). The greater copy wins, and every copy beats NOTHING.


def overlap(one, other):
    """Return whether two operations always share a replica, for any number of replicas."""
    levels = {one.arguments[-1] or "QUORUM", other.arguments[-1] or "QUORUM"}
    return "ALL" in levels or levels == {"QUORUM"}


def sources(operation):
    """Return the writes that may have produced the value of an operation."""
    if operation.kind == "write":
        return [operation]
    writes = [one for one in operation.history if one.kind == "write"]
    return [one for one in writes if one.arguments[0] == operation.answer]


class Levels(LinKv):
    """If R + W > N, no read is stale. A request without a level is checked as if it used QUORUM."""

    cas = None  # Compare-and-set would need consensus.

    def write(self, value: str, level: Level | None = None) -> None: ...

    def read(self, level: Level | None = None): ...

    def draw(self, random, number):
        level = random.choice([["ONE"], ["QUORUM"], ["ALL"], [], []])
        return random.choice([["write", f"v{number}"], ["read"]]) + level

    def judge(self, read):
        if read.kind != "read":
            return None
        if not (writes := sources(read)) and read.answer is not None:
            return "No client has written that value."
        # An unanswered write may take effect at any time, so no other write is certainly newer.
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
    assumes = Assumptions(skew=1)  # A write takes two ticks, so the next gets a later timestamp.
    uses_members = False  # all peers are on the ring, whether they are up or not

    LEVEL: Level = "QUORUM"  # the level of a request that does not specify a level
    HINTS = True  # whether a coordinator later resends a write to a replica that missed it
    READ_REPAIR = True  # whether a read brings the replicas that answered it up to date
    RETRY = 10  # the ticks after which a coordinator sends its hints again
    TIMEOUT = 20  # the ticks after which a coordinator gives up on a request

    def start(self):
        self.store = self.disk.setdefault("copies", {})
        self.hints = self.disk.setdefault("hints", {})  # Maps (replica, key) to a copy to resend.
        self.calls = {}  # For each waiting client, the state of its request.
        self.heard = {}  # For each client of a recent read, the copy that each replica sent.
        self.ignored = {}  # For each key, the last write that was too old. Only used for drawing.
        self.hand_off()

    # --- the coordinator: the peer that the client asks ---

    def begin(self, client, kind, key, level, copy=None):
        """Start a request, and store its state in `self.calls`.

        Once the call has a `copy`, its `answers` contain only the replicas that hold this copy.
        """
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
            if not self.hints:  # Otherwise the timer is already running.
                self.after(self.RETRY, self.hand_off)
            for peer in self.replicas(key):
                self.hints[peer, key] = max(copy, self.hints.get((peer, key), NOTHING))
        self.send(self.replicas(key), "put", client=client, key=key, copy=copy)

    def read(self, client, key, level):
        self.begin(client, "read", key, level)
        self.heard[client] = {}
        self.send(self.replicas(key), "get", client=client, key=key)

    def on_copy(self, sender, client, key, copy):
        if client not in self.heard:
            return
        self.heard[client][sender] = copy
        call = self.calls.get(client)
        if not call or call.copy:
            self.repair_in_background(key, self.heard[client])
            return
        call.answers[sender] = copy
        if len(call.answers) < call.needed:
            return
        call.copy = max(call.answers.values())
        stale = [peer for peer in call.answers if call.answers[peer] < call.copy]
        if stale and self.READ_REPAIR:  # Repair first, or the next read could miss this copy.
            self.say(f"The copies of {key} differ. I repair them with the newest, {call.copy[1]}.")
            self.heard[client] = dict.fromkeys(call.answers, call.copy)
            call.answers = {peer: call.copy for peer in call.answers if peer not in stale}
            self.send(stale, "put", client=client, key=key, copy=call.copy)
        else:
            self.finish(client)

    def repair_in_background(self, key, heard):
        """Repair the stale replicas that are found after a read already has enough answers."""
        newest = max(heard.values())
        for peer in heard if self.READ_REPAIR else ():
            if heard[peer] < newest:
                self.say(f"Peer {peer} has an old copy of {key}. I repair it with {newest[1]}.")
                self.send(peer, "repair", key=key, copy=newest)
                heard[peer] = newest

    def on_ack(self, sender, client, key, copy):
        if self.hints.get((sender, key)) == copy:
            del self.hints[sender, key]
        if call := self.calls.get(client):
            call.answers[sender] = copy
            if len(call.answers) == call.needed:
                self.finish(client)

    def finish(self, client):
        call = self.calls.pop(client)
        self.reply(client, call.copy[1] if call.kind == "read" and call.copy else None)

    def forget(self, client):
        self.calls.pop(client, None)  # Nothing is undone: a timed-out write may still win.
        self.heard.pop(client, None)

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
            self.ignored.pop(key, None)
        elif copy < self.store[key]:
            self.ignored[key] = copy
        self.send(sender, "ack", client=client, key=key, copy=copy)

    def on_repair(self, sender, key, copy):
        self.on_put(sender, None, key, copy)

    def on_hint(self, sender, key, copy):
        if copy > self.store.get(key, NOTHING):
            self.say(f"I missed the write of {copy[1]}, and get it as a hint from peer {sender}.")
        self.on_put(sender, None, key, copy)

    # --- on the page ---

    def _look_(self):
        look = Look(cells={}, title="Copies and hints")
        for key, (time, value) in self.store.items():
            look.cells[key] = Cell(f"{value} @{time}", time)
        for key, (time, value) in self.ignored.items():
            look.cells[f"{key}: too old"] = Cell(f"{value} @{time}", "red", hollow=True)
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
