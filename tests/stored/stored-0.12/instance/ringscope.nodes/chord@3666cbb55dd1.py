"""Chord: a key belongs to the next peer clockwise, and a lookup finds it in O(log N) hops.

Based on Stoica, Morris, Karger, Kaashoek and Balakrishnan, "Chord: A Scalable Peer-to-peer Lookup
Service for Internet Applications" (2001), with lookups in the recursive style (section 6.1).
The published protocol can break the ring permanently (Zave, "Reasoning about Identifier Spaces: How
to Make Chord Correct", 2017). So this version makes three changes. The first `FOUNDERS` peers start
as a ring. A new peer copies a whole list of successors. A peer becomes the successor only after it
has answered.

This store is not consistent. Each key has only one copy, so a crash loses it, and a read may miss a
key that is moving to a new peer. A lookup is lost if it is sent to a crashed finger. A partition,
or many quick restarts, can split the ring permanently.
"""

from bisect import bisect_left
from functools import cache
from hashlib import sha1

from ringscope import Assumptions, Look, Node, RingLayout

SCENARIO = """
# Lookups hop across the ring. A newcomer takes over a key, and the ring closes around a crash.
MAX_NNB: 15
TICKS: 240
AT 80 WRITE tea green VIA 1
AT 92 WRITE milk cold VIA 9
AT 104 WRITE pie apple VIA 13
AT 120 READ pie VIA 12
AT 135 JOIN 16
AT 165 READ pie VIA 12
AT 180 FAIL 1
AT 220 READ pie VIA 12
"""

BITS = 32
SIZE = 2**BITS


@cache
def identifier(name):
    return int.from_bytes(sha1(str(name).encode()).digest()) % SIZE


class Chord(Node):
    ring = RingLayout(size=SIZE, peer=identifier, key=identifier)
    workload = "lin-kv"
    properties = ("progress",)
    # A silent peer must really have crashed, and one peer in each list of successors must survive.
    assumes = Assumptions(loss=False, delay=2, crashes=2, restarts=False, peers=(4, None))
    tolerates = 2
    recovers_within = 150
    FINGERS = True  # whether lookups use fingers; otherwise they visit each peer on the way
    SUCCESSORS = 3  # the number of peers in a list of successors
    FOUNDERS = 4  # the number of peers that form the first ring, without fingers; the others join
    PERIOD = 6  # ticks between two stabilisations, and the time that a successor has to answer

    def start(self):
        self.position = self.ring.peer(self.id)
        self.successors, self.predecessor, self.fingers = [], None, {}
        self.awaited, self.next_finger = None, 0
        if self.id <= self.FOUNDERS:
            self.follow(sorted(self.peers[: self.FOUNDERS], key=self.distance))
        self.stabilise()

    def reach(self, position):
        """Return the clockwise distance to `position`. Our own position is a full circle away."""
        return (position - self.position) % SIZE or SIZE

    def distance(self, peer):
        return self.reach(self.ring.peer(peer))

    # --- lookups ---

    def look_up(self, position, kind, **fields):
        """Route a message to the owner of `position`, which is the first peer at or after it."""
        if not self.successors:
            return
        reach, known = self.reach(position), {self.successors[0], *self.fingers.values()}
        if reach <= self.distance(self.successors[0]):
            self.send(self.successors[0], kind, **fields)
        else:
            _, closest = max((far, peer) for peer in known if (far := self.distance(peer)) < reach)
            self.send(closest, "lookup", position=position, kind=kind, fields=fields)

    def on_lookup(self, sender, position, kind, fields):
        self.look_up(position, kind, **fields)

    def write(self, client, key, value):
        self.look_up(self.ring.key(key), "put", client=client, key=key, value=value)

    def read(self, client, key):
        self.look_up(self.ring.key(key), "get", client=client, key=key)

    def on_put(self, sender, client, key, value):
        self.store[key] = value
        self.reply(client)

    def on_get(self, sender, client, key):
        self.reply(client, self.store.get(key))

    # --- joining: a newcomer asks a founder for the owner of its own position ---

    def on_join(self, sender):
        self.look_up(self.ring.peer(sender), "admit", newcomer=sender)

    def on_admit(self, sender, newcomer):
        if self.successors:
            self.send(newcomer, "welcome", successors=self.successors)

    def on_welcome(self, sender, successors):
        if not self.successors:
            self.follow([sender, *successors])
            self.say(f"I join the ring, with peer {sender} as my successor.")

    # --- stabilisation ---

    def follow(self, peers):
        """Use the first few of `peers` as successors, skipping any that are out of ring order."""
        self.successors = peers[:1]
        for peer in peers[1 : self.SUCCESSORS]:
            if self.distance(peer) > self.distance(self.successors[-1]):
                self.successors.append(peer)

    def stabilise(self):
        if self.awaited:
            self.say(f"Peer {self.awaited} is silent, so I remove it from my successors.")
            self.successors.remove(self.awaited)
        self.awaited = self.successors[0] if self.successors else None
        if self.successors:
            self.send(self.successors[0], "notify")
            self.fix_finger()
        else:
            self.send(self.random.choice(self.peers[: self.FOUNDERS]), "join")
        self.after(self.PERIOD, self.stabilise)

    def on_notify(self, sender):
        """Make the sender our predecessor, unless the current predecessor is closer.

        A peer sends "notify" to the peer that it considers its successor.
        """
        if not self.successors:
            return
        old = self.predecessor or self.id
        if old == self.id or self.distance(old) <= self.distance(sender) < SIZE:
            self.predecessor = sender
            self.after(2 * self.PERIOD, self.forget_predecessor)
            self.hand_over()
        self.send(sender, "neighbours", predecessor=self.predecessor, successors=self.successors)

    def forget_predecessor(self):
        self.predecessor = None

    def on_neighbours(self, sender, predecessor, successors):
        if self.successors and self.distance(sender) <= self.distance(self.successors[0]):
            self.awaited = None
            self.follow([sender, *successors])
            if self.distance(predecessor) < self.distance(sender):
                self.send(predecessor, "notify")  # If it answers, it becomes our successor.

    def hand_over(self):
        """Send our predecessor the keys that do not lie between its position and ours."""
        start = self.distance(self.predecessor) % SIZE
        if keys := [key for key in self.store if self.reach(self.ring.key(key)) <= start]:
            self.say(f"Peer {self.predecessor} is now before me, and gets {len(keys)} of my keys.")
            self.send(self.predecessor, "keys", values={key: self.store.pop(key) for key in keys})

    def on_keys(self, sender, values):
        self.store.update(values | self.store)  # A value that a client wrote here is newer.

    # --- fingers: finger i is the owner of the position at distance 2**i ---

    def far_fingers(self):
        """Return the numbers of the fingers that point beyond our successor."""
        return range(self.distance(self.successors[0]).bit_length(), BITS if self.FINGERS else 0)

    def fix_finger(self):
        far = self.far_fingers()
        self.fingers = {i: peer for i, peer in self.fingers.items() if i in far}
        if far:
            i = self.next_finger if self.next_finger in far else far[0]
            self.look_up((self.position + 2**i) % SIZE, "find", asker=self.id, i=i)
            self.next_finger = i + 1

    def on_find(self, sender, asker, i):
        self.send(asker, "finger", i=i)

    def on_finger(self, sender, i):
        while i < BITS and 2**i <= self.distance(
            sender
        ):  # The sender may also be the next fingers.
            self.fingers[i] = sender
            self.next_finger = i = i + 1

    # --- guarantees ---

    @staticmethod
    def eventually_always(nodes):
        """All successors, predecessors and fingers are right, and each key is at its owner."""
        count, places = len(nodes), sorted((node.position, node.id) for node in nodes)

        def owner(position, further=0):
            return places[(bisect_left(places, (position % SIZE, 0)) + further) % count][1]

        return all(
            node.successors == [owner(node.position, n + 1) for n in range(node.SUCCESSORS)][:count]
            and node.predecessor == owner(node.position, -1)
            and node.fingers == {i: owner(node.position + 2**i) for i in node.far_fingers()}
            and all(owner(node.ring.key(key)) == node.id for key in node.store)
            for node in nodes
        )

    # --- on the page ---

    def _look_(self):
        if not self.successors:
            return Look("joining", "orange")
        far = {f"+1/{SIZE >> i}": self.fingers[i] for i in sorted(self.fingers)}
        return Look(pointers={"next": self.successors[0]} | far)
