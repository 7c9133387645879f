"""A second judge of durability, which looks at the disks and memories of the peers after each tick.

Of the events it reads only what clients see, and it shares no code with the property.
`cd tests && python -m models.disks 1 3000` compares the two in the stories of these seeds.
"""

import sys
from collections import Counter
from dataclasses import dataclass
from math import inf
from random import Random

import msgspec

from ringscope.checking.properties import new_monitor
from ringscope.emulnet.delivery import ORIGINAL, SENT
from ringscope.events import FaultBegan, FaultEnded, OperationEnded, OperationStarted
from ringscope.peers.store.messages import Copy
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES

#: Ticks without a fault after which a loss has to be reported, besides `OPERATION_TIMEOUT`.
GRACE_TICKS = 20


@dataclass
class Write:
    """A client's write.

    is_real: it was confirmed, or some peer has had it.
    left: the tick since which no running peer has had it; gone: nor has any disk.
    """

    key: str
    value: str | None
    started: int
    ended: float = inf
    is_confirmed: bool = False
    is_real: bool = False
    left: int | None = None
    gone: int | None = None


class Disks:
    """Plays a run.  crashed_holders: by key, who has a write that no running peer has."""

    def __init__(self, scenario: Scenario, seed: int | None = None) -> None:
        self.cluster = Cluster(scenario, seed=seed, trace=False)
        self.writes: dict[int, Write] = {}
        self.crashed_holders: dict[str, set[int]] = {}
        self._starts: dict[int, int] = {}  # of all operations, by transaction
        self._deleted: dict[str, int] = {}  # when a peer was last seen to get a tombstone
        self._tombstones: set[tuple[int, str, Copy]] = set()

    @property
    def gone(self) -> list[Write]:
        """The confirmed writes that are on no disk."""
        return [write for write in self.writes.values() if write.gone is not None]

    def step(self) -> list:
        """Play a tick, look around, and return its events."""
        now, events = self.cluster.tick, self.cluster.step()
        for event in events:
            self._listen_to_clients(event)
        running = {peer: node.copies for peer, node in enumerate(self.cluster.nodes, 1)}
        self._note_copies(now, running)
        self.crashed_holders = {}
        for write in self.writes.values():
            if write.is_confirmed:
                self._look_for(now, write, running)
        return events

    def _listen_to_clients(self, event) -> None:
        if isinstance(event, OperationStarted):
            self._starts[event.transaction] = event.tick
            if event.kind != "read":
                value = None if event.kind == "delete" else event.value
                self.writes[event.transaction] = Write(event.key, value, event.tick)
        elif isinstance(event, OperationEnded) and (write := self.writes.get(event.transaction)):
            if event.outcome == "failure":
                del self.writes[event.transaction]
            elif event.outcome == "success":
                write.ended, write.is_confirmed, write.is_real = event.tick, True, True
                if write.value is None:
                    self._deleted[write.key] = event.tick

    def _note_copies(self, now: int, running) -> None:
        copies = {(peer, *item) for peer, held in running.items() for item in held.items()}
        for peer, key, copy in copies:
            write = self.writes.get(copy.version[1])
            if write and write.value == copy.value:
                write.is_real = True
            if copy.value is None and (peer, key, copy) not in self._tombstones:
                self._deleted[key] = now
        self._tombstones = {entry for entry in copies if entry[2].value is None}

    def _heirs(self, write: Write) -> set[str | None]:
        """Return the values of `write` and of the writes that may follow it."""
        others = (
            other for other in self.writes.values() if other.key == write.key and other.is_real
        )
        return {other.value for other in others if other.ended >= write.started}

    def _look_for(self, now: int, write: Write, running) -> None:
        key, heirs = write.key, self._heirs(write)
        copies = [held[key] for held in running.values() if key in held]
        if write.gone is not None:  # what clients ask after a loss does not undo it
            copies = [
                copy for copy in copies if self._starts.get(copy.version[1], inf) <= write.left
            ]
        values = {copy.value for copy in copies}
        is_deleted = not values and None in heirs and self._deleted.get(key, -1) >= write.started
        if values & heirs or (is_deleted and write.gone is None):
            write.left = write.gone = None
            return
        write.left = now if write.left is None else write.left
        disks = self.cluster.disks.items()
        if holders := {peer for peer, disk in disks if key in disk and disk[key].value in heirs}:
            self.crashed_holders[key] = holders & self.crashed_holders.get(key, holders)
        elif write.gone is None:
            write.gone = now

    def is_under_way(self, write: Write) -> bool:
        """Return whether a message, a coordinator or a parked request has the value of `write`."""
        network, nodes = self.cluster.network, self.cluster.nodes
        held = network.store.held
        locations = [
            network.store_in_flight,
            [self._envelope(message) for message in held.T],
            [[*node.coordinator.pending.values(), node._parked] for node in nodes],
        ]
        alike = (copy for copy in _copies_in(locations) if copy.value == write.value)
        return any(copy.value or self.writes.get(copy.version[1]) is write for copy in alike)

    def _envelope(self, message):
        network = self.cluster.network
        return network.envelopes.get(message[SENT], network.store_sent)[message[ORIGINAL]]


def _copies_in(value):
    if isinstance(value, Copy):
        yield value
    elif isinstance(value, msgspec.Struct):
        yield from _copies_in(msgspec.structs.astuple(value))
    elif isinstance(value, dict | list | tuple):
        for part in value.values() if isinstance(value, dict) else value:
            yield from _copies_in(part)


def compare(scenario: Scenario, seed: int | None = None) -> tuple[set[str], str]:
    """Return the verdicts that a run has had, and the first disagreement; empty: there is none."""
    oracle, seen = Disks(scenario, seed), set()
    monitor, observers = new_monitor(scenario, only="durability")
    dispatcher, faults, fault_free_since = EventDispatcher(observers), 0, 0
    while not oracle.cluster.finished:
        now, events = oracle.cluster.tick, oracle.step()
        dispatcher.dispatch(events)
        faults += sum(
            isinstance(event, FaultBegan) - isinstance(event, FaultEnded) for event in events
        )
        fault_free_since = now if faults else fault_free_since
        verdict = next(
            change for change in reversed(monitor.changes) if change.name == "durability"
        )
        reported = {"lost-write": "violated", "missing-write": "open"}.get(verdict.kind, "holds")
        reported = "in doubt" if reported == "open" and not verdict.peers else reported
        gone = [write for write in oracle.gone if write.key == verdict.key]
        if reported == "violated":
            is_right = any(not oracle.is_under_way(write) for write in gone)
        elif reported == "in doubt":
            since = min((write.gone for write in oracle.gone), default=-inf)
            due = max(since, fault_free_since) + scenario.operation_timeout + GRACE_TICKS
            is_right = bool(gone) and now <= due
        elif reported == "open":
            is_right = not oracle.gone and {*verdict.peers} == oracle.crashed_holders.get(
                verdict.key
            )
        else:
            is_right = not (oracle.gone or oracle.crashed_holders)
        if not is_right or ("violated" in seen and reported != "violated"):
            return seen, f"tick {now}: {verdict.text} But: {oracle.gone}, {oracle.crashed_holders}"
        seen.add(reported)
    return seen, ""


def story(seed: int) -> Scenario:
    """Return a small group whose peers come and go, mostly together, while clients write."""
    dice = Random(seed)
    while True:
        try:
            return parse_scenario(_draw_story(dice), f"story-{seed}")
        except ScenarioError:  # such as a pause of a peer that is down by then
            continue


def _draw_story(dice: Random) -> str:
    size = dice.randint(2, 6)
    rules = dice.choice([NEWEST_RULES, dice.randint(6, NEWEST_RULES)])
    text = f"MAX_NNB: {size}\nTICKS: 240\nSEED: {dice.randrange(999)}\nRULES: {rules}\n"
    text += "T_FAIL: 5\nT_CLEANUP: 10\n" * dice.randint(0, 1)
    text += f"REPLICAS: {dice.randint(1, 2)}\n" * (dice.random() < 0.3)
    text += f"STORE: CASE-{dice.randint(1, 10)}\n" * (dice.random() < 0.25)
    lines = [(15, "CREATE a first"), (16, "CREATE b second")]
    for number in range(dice.randint(2, 25)):
        verb, key = dice.choice(["CREATE", "DELETE", "READ", *["UPDATE"] * 3]), dice.choice("aab")
        value = f" v{number}" if verb in ("CREATE", "UPDATE") else ""
        lines.append((dice.randint(17, 190), f"{verb} {key}{value}"))
    lines += _draw_absences(dice, size, can_forget=rules > 7)
    for _ in range(dice.randint(0, 3)):
        tick, peer, other = dice.randint(17, 150), *dice.sample(range(1, size + 1), 2)
        half = ",".join(map(str, range(1, size // 2 + 1)))
        rest = ",".join(map(str, range(size // 2 + 1, size + 1)))
        faults = [
            *[f"PARTITION {half} | {rest}", f"SKEW {peer} BY {dice.choice([-40, 30, 90])}"] * 3,
            "DROP 0.3", "DELAY 1-4", f"DELAY 7 FROM {peer} TO OTHERS", "DUPLICATE 0.5",
            f"CLOG FROM {peer} TO {other}", f"PAUSE {peer}", f"SLOW {peer} EVERY 4",
            "DELAY MESSAGES write BY 12", "DUPLICATE MESSAGES write AFTER 20",
        ]  # fmt: skip
        lines.append((tick, f"{dice.choice(faults)} UNTIL {tick + dice.randint(3, 80)}"))
    return text + "".join(f"AT {tick} {line}\n" for tick, line in sorted(lines, key=lambda x: x[0]))


def _draw_absences(dice: Random, size: int, can_forget: bool) -> list[tuple[int, str]]:
    lines, tick, up = [], 17, [*range(1, size + 1)]
    for _ in range(dice.randint(0, 3)):
        tick += dice.randint(1, 50)
        spread, pause = dice.choice([0, 0, 3]), dice.choice([1, 4, 30])
        for peer in dice.sample(up, min(len(up), dice.choice([1, size - 1, size, size]))):
            stop, leaves = tick + dice.randint(0, spread), dice.random() < 0.15
            back = stop + dice.randint(1, pause)
            lines.append((stop, f"{'LEAVE' if leaves else 'FAIL'} {peer}"))
            if not leaves and can_forget and dice.random() < 0.15:
                lines.append((back, f"FORGET {peer}"))
            if leaves or dice.random() < 0.15:
                up.remove(peer)
            else:
                lines.append((back, f"RESTART {peer}{' KEEP' * (dice.random() < 0.5)}"))
        tick += spread + pause
    return [line for line in lines if line[0] < 230]


def main(first: int, count: int) -> int:
    """Print each disagreement, and how many stories had each verdict; return 1 if there is one."""
    counts = Counter()
    for seed in range(first, first + count):
        seen, disagreement = compare(story(seed))
        counts.update([*seen, "disagreed" if disagreement else "agreed"])
        if disagreement:
            print(f"seed {seed}, {disagreement}", flush=True)
    print(dict(counts))
    return int("disagreed" in counts)


if __name__ == "__main__":
    raise SystemExit(main(*map(int, sys.argv[1:])))
