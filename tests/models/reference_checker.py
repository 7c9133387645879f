"""A second judge of the store's guarantees, which reads nothing but raw events.

It shares no code with the properties or with `analysis.search.guarantees`; only the scenarios are
those of the search.  `cd tests && python -m models.reference_checker 5000` compares the last two
rules, and checks the `invariants` of the last ones in every tick.
"""

import argparse
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from math import inf

from models.invariants import InvariantChecker
from ringscope import events
from ringscope.analysis.search.aimed import AIMED
from ringscope.analysis.search.schedules import RandomSchedules, quiet_scenario
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES
from shortcuts import run

#: Ticks without a fault or a change of members after which a group counts as healthy.
HEALTHY_TICKS = 50
#: Older than any version.
NO_VERSION = (-1, 0, 0)


@dataclass
class Operation:
    """What a client saw.  `answered`: the tick of its success or failure."""

    kind: str
    value: str | None
    started: int
    answered: float = inf
    outcome: str = "pending"

    def fits(self, value: str | None) -> bool:
        """Return whether it can take its turn when the single copy has this value."""
        is_allowed = (value is None) == (self.kind == "create")
        if self.outcome == "failure":
            return not is_allowed
        return is_allowed and (self.kind != "read" or value == self.value)

    @property
    def writes(self) -> bool:
        return self.kind != "read" and self.outcome != "failure"


def is_linearizable(operations: Sequence[Operation]) -> bool:
    """Search all orders for one in which a single copy gives every answer.

    A write without an answer takes effect at any time after its start, or never.
    """
    read = {op.value for op in operations if op.kind == "read" and op.answered < inf}
    # An unanswered update that no client read explains nothing: the key exists before and after.
    calls = [
        op
        for op in operations
        if op.answered < inf or (op.writes and (op.kind != "update" or op.value in read))
    ]
    stack: list[tuple[frozenset[int], str | None]] = [(frozenset(range(len(calls))), None)]
    seen = set(stack)
    while stack:
        rest, value = stack.pop()
        due = min((calls[i].answered for i in rest), default=inf)
        if due == inf:
            return True
        ready = [i for i in rest if calls[i].started <= due and calls[i].fits(value)]
        looks = {i for i in ready if not calls[i].writes}  # taking these at once loses no order
        steps = {(rest - looks, value)} if looks else {(rest - {i}, calls[i].value) for i in ready}
        stack += steps - seen
        seen |= steps
    return False


class Key:
    """One key.

    vanished: the tick in which a crash took its newest copy.
    given_up: the same, unless it is on one of the `awaited` disks of a total outage.
    """

    def __init__(self) -> None:
        self.operations: dict[int, Operation] = {}
        self.held: dict[int, tuple[int, int, int]] = {}
        self.confirmed = self.crashed = NO_VERSION
        self.disks: dict[int, tuple[int, int, int]] = {}
        self.awaited: set[int] = set()
        self.vanished = self.given_up = self.lost = inf
        self.tombstones: set[tuple[int, int, int]] = set()

    def look(self, now: int) -> None:
        newest = max(self.held.values(), default=NO_VERSION)
        if newest < self.crashed:
            self.vanished = min(self.vanished, now)
            if all(self.disks[peer] < self.crashed for peer in self.awaited):
                self.given_up = min(self.given_up, now)
        if newest < self.confirmed and (self.held or self.confirmed not in self.tombstones):
            self.lost = min(self.lost, now)

    def before(self, tick: float) -> list[Operation]:
        """Return the operations as clients knew them before `tick`."""
        return [
            op if op.answered < tick else Operation(op.kind, op.value, op.started)
            for op in self.operations.values()
            if op.started < tick
        ]


class ReferenceChecker:
    """Runs a scenario.

    `void` is the tick from which the group is split, or a peer has left without an heir.
    With `invariants`, it also has these checked after every tick.
    """

    def __init__(
        self,
        scenario: Scenario,
        seed: int | None = None,
        invariants: InvariantChecker | None = None,
    ) -> None:
        self.scenario, self.void = scenario, inf
        self.keys: dict[str, Key] = defaultdict(Key)
        self._running: dict[int, int] = {}  # since when; without leavers
        self._admitted: set[int] = set()  # by the founder, or by a peer that was
        self._empty: set[int] = set()  # they last started without a disk, in a store in use
        self._versions: dict[int, tuple[int, int, int]] = {}  # by transaction
        self._leaving: set[int] = set()
        self._lists: dict[int, set[int]] = defaultdict(set)  # by peer, its member list
        self._crashed: dict[int, int] = {}  # since when; without those that are forgotten
        self._faults: list[object] = []
        self._named: dict[int, Sequence[int]] = {}  # by peer, whom it says that it waits for
        self._now = self._healthy_from = self.named_waits = 0
        self._is_alone = False  # an operation has got by with less than a quorum
        self._starved: list[tuple[Key, int, int]] = []  # timeouts in a healthy group: from, to
        self._invariants = invariants
        if invariants is None:
            run(scenario, seed, [self], trace=False)
            return
        cluster = Cluster(scenario, seed=seed, trace=False)
        while not cluster.finished:
            happened = cluster.step()
            for event in happened:
                self.on_event(event)
            invariants.on_tick(cluster, happened, self._is_within_assumptions)

    def _is_within_assumptions(self, key: str) -> bool:
        return self.void == inf and self.keys[key].given_up == inf

    def on_event(self, event: events.AnyEvent) -> None:
        if isinstance(event, events.TickEnded):
            return
        self._now = event.tick
        self._on_store(event)
        if self._on_group(event):
            self._healthy_from = event.tick + HEALTHY_TICKS

    def _on_group(self, event: events.AnyEvent) -> bool:
        """Follow who belongs to the group; return whether `event` disturbs it."""
        now, running, admitted = event.tick, self._running, self._admitted
        match event:
            case events.PeerStarted(peer=peer):
                is_first = not now or admitted.isdisjoint(running)
                running[peer] = now
                is_empty = self.keys and not event.keeps_store
                (self._empty.add if is_empty else self._empty.discard)(peer)
                self._crashed.pop(peer, None)
                (admitted.add if event.starts_group and is_first else admitted.discard)(peer)
                return bool(self.keys)
            case events.MembersJoined():
                pairs = zip(event.observers, event.members, strict=True)
                is_gone = admitted.isdisjoint(running)
                new = {a for a, b in pairs if b in admitted or (is_gone and a != b)} - admitted
                if self._splits_group(new):
                    self.void = min(self.void, now)
                admitted |= new
                for observer, other in zip(event.observers, event.members, strict=True):
                    self._lists[observer].add(other)
                return bool(self.keys)
            case events.MembersRemoved():
                for observer, other in zip(event.observers, event.members, strict=True):
                    self._lists[observer].discard(other)
                    is_alive = running.get(other, inf) + self.scenario.t_cleanup < now
                    if is_alive and {observer, other} <= admitted:
                        self.void = min(self.void, now)
            case events.PeerFailed() | events.PeerLeaving() | events.PeerLeft():
                self._on_stop(event)
            case events.FaultBegan():
                self._faults.append(event.fault)
            case events.FaultEnded():
                self._faults.remove(event.fault)
            case events.ActionApplied(action=action) if action.verb() == "FORGET":
                self._crashed.pop(action.peer)
                self._drop_disk(now, action.peer)
            case events.WaitChanged():
                self._named[event.peer] = event.awaited
                return False
            case _:
                return False
        return True

    def _splits_group(self, new: set[int]) -> bool:
        """Return whether empty peers make a quorum with a survivor, and a fault hides others."""
        inside = self._admitted & self._running.keys()
        is_quorum_now = 0 < len(inside) < self._quorum(min) <= len(inside | new)
        outside = self._running.keys() - inside - new - self._empty
        has_price = self.scenario.rules >= 10 and is_quorum_now and new <= self._empty
        return has_price and bool(outside and self._faults)

    def _on_stop(self, event: events.AnyEvent) -> None:
        now, peer, running = event.tick, event.peer, self._running
        running.pop(peer, None)
        self._named.pop(peer, None)
        is_leaving = isinstance(event, events.PeerLeaving)
        (self._leaving.add if is_leaving else self._leaving.discard)(peer)
        if isinstance(event, events.PeerFailed):
            self._crashed[peer] = now
        if not is_leaving:
            self._lists.pop(peer, None)
        if self._leaving and self._admitted.isdisjoint(running):
            self.void = min(self.void, now)
        if not running:  # nobody has had the time to give up the peers that crashed last
            recent = now - self.scenario.t_fail
            for key in self.keys.values():
                key.awaited |= {
                    peer for peer in key.disks if self._crashed.get(peer, -inf) >= recent
                }
                answers = (op.answered for op in key.operations.values() if op.answered < inf)
                if key.given_up >= max(recent, max(answers, default=-1) + 1):
                    key.given_up = inf
                    key.look(now)

    def _drop_disk(self, now: int, peer: int, keeps: bool = False) -> None:
        for key in self.keys.values():
            if keeps and peer in key.disks:
                key.held[peer] = key.disks[peer]
            key.disks.pop(peer, None)
            key.awaited.discard(peer)
            key.look(now)

    def _on_store(self, event: events.AnyEvent) -> None:
        match event:
            case events.OperationStarted():
                value = None if event.kind == "delete" else event.value
                operation = Operation(event.kind, value, event.tick)
                self._is_alone |= event.quorum < self._quorum(min)
                self.keys[event.key].operations[event.transaction] = operation
            case events.OperationEnded():
                self._on_end(event, self.keys[event.key])
            case events.CopyStored():
                self.keys[event.key].held[event.peer] = event.version
                if event.cause == "write":
                    self._versions[event.version[1]] = event.version
                if event.value is None:
                    self.keys[event.key].tombstones.add(event.version)
            case events.CopyDropped():
                self.keys[event.key].held.pop(event.peer)
                self.keys[event.key].look(event.tick)
            case events.PeerStarted():
                self._drop_disk(event.tick, event.peer, event.keeps_store)
            case events.PeerFailed() | events.PeerLeft():
                for key in self.keys.values():
                    version = key.held.pop(event.peer, NO_VERSION)
                    if isinstance(event, events.PeerFailed):
                        key.crashed, key.disks[event.peer] = max(key.crashed, version), version
                    elif version != NO_VERSION and not self._lists[event.peer] & {*self._running}:
                        self.void = min(self.void, event.tick)
                    key.look(event.tick)

    def _on_end(self, event: events.OperationEnded, key: Key) -> None:
        operation = key.operations[event.transaction]
        operation.outcome = event.outcome
        if event.outcome in ("success", "failure"):
            operation.answered = event.tick
            if event.kind == "read":
                operation.value = event.value
            elif event.outcome == "success":
                key.confirmed = max(
                    key.confirmed, self._versions.get(event.transaction, NO_VERSION)
                )
                key.look(event.tick)
        elif event.outcome == "timeout" and self._is_healthy(operation, event.tick):
            if any(peer in self._crashed for some in self._named.values() for peer in some):
                self.named_waits += 1
            else:
                self._starved.append((key, operation.started, event.tick))

    def _quorum(self, choose: Callable[[int, int], int]) -> int:
        """Return the smaller or greater quorum, unless there are fewer peers, up or crashed."""
        unstarted = sum(
            self.scenario.start_tick(p + 1) > self._now for p in range(self.scenario.peers)
        )
        size = len(self._running) + len(self._leaving) + len(self._crashed) + unstarted
        return min(choose(self.scenario.read_quorum, self.scenario.write_quorum), size)

    def _is_healthy(self, operation: Operation, now: int) -> bool:
        """Return whether all has long been calm, and any coordinator can reach a quorum."""
        quorum, running = self._quorum(max), len(self._running)
        if self._faults:  # one link may stay cut if a replica can be spared
            is_link = re.fullmatch(r"CUT (FROM \d+ TO|BETWEEN \d+ AND) \d+", self._faults[0].text)
            if (
                len(self._faults) > 1
                or not is_link
                or min(running, self.scenario.replicas) <= max(quorum, 2)
            ):
                return False
        # Only a read of a key that nobody has touched for long is sure to need just two rounds.
        is_quiet = operation.kind == "read" and operation.started >= self._healthy_from + 40
        has_time = now - operation.started >= (4 if is_quiet else 6)
        return has_time and operation.started >= self._healthy_from and running >= quorum

    def broken(self) -> set[str]:
        """Return the names of the promises that the run broke."""
        scenario = self.scenario
        found = {*self._invariants.violated} if self._invariants else set()
        smaller = min(scenario.read_quorum, scenario.write_quorum)
        overlap = smaller + scenario.write_quorum > scenario.replicas
        for key in self.keys.values():
            operations, void = key.operations.values(), inf if self._is_alone else self.void
            read = {o.value for o in operations if (o.kind, o.outcome) == ("read", "success")}
            if read - {op.value for op in operations if op.writes}:
                found.add("dirty read")
            if overlap and not is_linearizable(key.before(min(void, key.given_up))):
                found.add("consistency")
            if key.lost < min(self.void, key.vanished):
                found.add("durability")
        for key, first, last in self._starved:
            writers = (op for op in key.operations.values() if op.kind != "read")
            if not any(first <= op.answered <= last for op in writers):
                found.add("progress")
        return found

    def counts(self) -> Counter[str]:
        """Count the operations, the answers, and those of them that the promise covers."""
        counts = Counter(waits=self.named_waits)
        for key in self.keys.values():
            ticks = [op.answered for op in key.operations.values() if op.answered < inf]
            covered = sum(tick < min(self.void, key.given_up) for tick in ticks)
            counts.update(operations=len(key.operations), answers=len(ticks), covered=covered)
        return counts


def check_with_invariants(scenario: Scenario, seed: int | None = None) -> ReferenceChecker:
    """Run `scenario`; the invariants are checked if it has the rules that they specify."""
    return ReferenceChecker(scenario, seed, InvariantChecker() if scenario.rules >= 11 else None)


def report(plan: RandomSchedules, scenarios: int) -> Counter[str]:
    """Print a line for each class of faults, with its first broken schedules; return the sums."""
    counts: dict[str, Counter[str]] = defaultdict(Counter)
    broken: dict[str, list[str]] = defaultdict(list)
    for number in range(scenarios):
        scenario, seed, faults = plan.schedule(number)
        checker = check_with_invariants(scenario, seed)
        promises = sorted(checker.broken())
        counts[faults].update(checker.counts(), scenarios=1, broken=int(bool(promises)))
        broken[faults] += [f"{number} {name}" for name in promises]
    counts["all"] = sum(counts.values(), Counter())
    columns = "scenarios", "operations", "answers", "covered", "waits", "broken"
    print(f"rules {plan.scenario.rules:<4}", *(f"{name:>10}" for name in columns))
    for faults, row in counts.items():
        print(f"{faults:10}", *(f"{row[n]:10}" for n in columns), "", ", ".join(broken[faults][:4]))
    return counts["all"]


def main(words: Sequence[str] | None = None) -> int:
    """Return 1 if the last of the rules broke a promise."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenarios", type=int)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--faults", default=",".join(AIMED), help="classes, as for the search")
    parser.add_argument("--rules", type=int, nargs="+", default=[NEWEST_RULES - 1, NEWEST_RULES])
    parser.add_argument("--show", action="store_true", help="print the scenario of this number")
    given = parser.parse_args(words)
    plans = [
        RandomSchedules(quiet_scenario().with_(rules=rules), given.seed, given.faults.split(","))
        for rules in dict.fromkeys(given.rules)
    ]
    if given.show:
        scenario, seed, _ = plans[-1].schedule(given.scenarios)
        print(scenario.with_(seed=seed).text)
        return 0
    sums = [report(plan, given.scenarios) for plan in plans]
    if len(sums) > 1 and sums[0]["answers"]:
        print(f"answers: {sums[-1]['answers'] / sums[0]['answers'] - 1:+.1%}")
    return int(sums[-1]["broken"] > 0)


if __name__ == "__main__":
    raise SystemExit(main())
