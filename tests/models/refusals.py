"""Two relations that refused and read-only operations must not disturb, on random partitions.

A case has one key, short cuts that leave replicas stale, and one long partition.  All its faults
are exact, so that removing an operation changes nothing else in the run.

`cd tests && python -m models.refusals 2000` compares the last two rules.
"""

import argparse
import random
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace

from ringscope.events import CopyStored, OperationEnded
from ringscope.peers.ring import Ring
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES

KEY = "tea"
#: The first tick of the partition, and the ticks from its end to the end of the run.
SPLIT_TICK, FAULT_FREE_TICKS = 70, 110


@dataclass(frozen=True)
class Operation:
    tick: int
    kind: str
    coordinator: int

    @property
    def line(self) -> str:
        value = f" v{self.tick}" if self.kind in ("CREATE", "UPDATE") else ""
        return f"AT {self.tick} {self.kind} {KEY}{value} VIA {self.coordinator}"


@dataclass(frozen=True)
class Case:
    """A scenario in which `side` is cut off from the other peers until tick `healed`."""

    peers: int
    side: frozenset[int]
    healed: int
    faults: tuple[str, ...]
    operations: tuple[Operation, ...]

    def scenario(self, rules: int) -> Scenario:
        side = ",".join(map(str, sorted(self.side)))
        lines = [
            f"MAX_NNB: {self.peers}",
            f"TICKS: {self.healed + FAULT_FREE_TICKS}",
            f"RULES: {rules}",
            f"AT {SPLIT_TICK} PARTITION {side} UNTIL {self.healed}",
            *self.faults,
            *(operation.line for operation in self.operations),
        ]
        return parse_scenario("\n".join(lines), "refusals")


def draw_case(number: int) -> Case:
    """Return the random case with this number."""
    dice = random.Random(f"refusals {number}")
    peers = range(1, dice.randint(4, 8) + 1)
    replicas = Ring(list(peers), *Scenario(f"MAX_NNB: {len(peers)}", "").placement).replicas(KEY)
    side = frozenset(dice.sample(peers, dice.randint(2, len(peers) - 2)))
    healed = SPLIT_TICK + dice.choice([12, 22, 26, 40, 70, 90])
    ticks = sorted(dice.sample(range(21, healed), dice.randint(3, 9)))
    kinds = ["CREATE"] * 4 + ["READ"] * 3 + ["UPDATE"] * 2 + ["DELETE"]
    operations = [Operation(tick, dice.choice(kinds), dice.choice(peers)) for tick in ticks]
    operations.insert(0, Operation(20, "CREATE", dice.choice(peers)))
    faults = []
    for operation in operations:
        if dice.random() < 0.3:
            start = operation.tick + dice.choice([0, 2])
            cut = f"CUT FROM OTHERS TO {dice.choice(replicas)}"
            faults.append(f"AT {start} {cut} UNTIL {start + dice.randint(1, 4)}")
    if dice.random() < 0.25:
        faults.append(f"AT 15 SKEW {dice.choice(peers)} BY {dice.choice([-30, 5, 40])}")
    return Case(len(peers), side, healed, tuple(faults), tuple(operations))


class Outcome:
    """What happened in a case.

    Attributes:
        results: By operation, its outcome.
        ended: By operation, the tick of that outcome.
        written: By operation whose write some replica stored, the value (None: a tombstone).
        values: The values that the peers hold at the end; one, if they agree.
    """

    def __init__(self, case: Case, rules: int) -> None:
        cluster = Cluster(case.scenario(rules), trace=False)
        self.results: dict[Operation, str] = {}
        self.ended: dict[Operation, int] = {}
        self.written: dict[Operation, str | None] = {}
        while not cluster.finished:
            for event in cluster.advance(cluster.ticks):
                if isinstance(event, OperationEnded):
                    operation = case.operations[event.transaction - 1]
                    self.results[operation], self.ended[operation] = event.outcome, event.tick
                elif isinstance(event, CopyStored) and event.cause == "write":
                    self.written[case.operations[event.version[1] - 1]] = event.value
        copies = (node.copies.get(KEY) for node in cluster.nodes)
        self.values = {copy.value for copy in copies if copy}

    @property
    def confirmed(self) -> list[Operation]:
        """The writes that succeeded, in the order of their starts."""
        writes = (op for op, result in self.results.items() if result == "success")
        return sorted((op for op in writes if op.kind != "READ"), key=lambda op: op.tick)


def check(case: Case, rules: int) -> Counter[str]:
    """Count the relations that apply to `case`, and those that it breaks."""
    counts: Counter[str] = Counter()
    outcome = Outcome(case, rules)
    # A write that timed out may take effect or not, and a read can decide that.
    if outcome.written.keys() != {*outcome.confirmed}:
        return Counter(skipped_for_timeout=1)
    kept = [
        operation
        for operation in case.operations
        if operation.kind != "READ" and outcome.results[operation] != "failure"
    ]
    without = Outcome(replace(case, operations=tuple(kept)), rules)
    if without.written != outcome.written:
        # A write-back can refresh a stale replica, and so decide if its side allows a later write.
        counts.update(skipped_for_other_writes=1)
    elif len(kept) < len(case.operations):
        counts.update(removals=1, changed=int(without.values != outcome.values))
    # A write that began just before the partition may have reached only one side, too.
    late = [write for write in outcome.confirmed if write.tick > SPLIT_TICK - 10]
    has_one_side = len({write.coordinator in case.side for write in late}) == 1
    if has_one_side and not any("SKEW" in fault for fault in case.faults):
        # Of writes that overlap in time, any may be the last.
        last = [write for write in outcome.confirmed if outcome.ended[write] >= late[-1].tick]
        has_survived = outcome.values in ({outcome.written[write]} for write in last)
        counts.update(one_sided=1, lost=int(not has_survived))
    return counts


def main(words: Sequence[str] | None = None) -> int:
    """Print the counts for each of the rules; return 1 unless the last keep both relations."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", type=int)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--rules", type=int, nargs="+", default=[NEWEST_RULES - 1, NEWEST_RULES])
    parser.add_argument("--show", action="store_true", help="print the scenario of this number")
    given = parser.parse_args(words)
    if given.show:
        print(draw_case(given.cases).scenario(given.rules[-1]).text)
        return 0
    broken: list[int] = []
    total: Counter[str] = Counter()
    for rules in given.rules:
        numbers = range(given.first, given.first + given.cases)
        counts = {number: check(draw_case(number), rules) for number in numbers}
        broken = [number for number, found in counts.items() if found["changed"] or found["lost"]]
        total = sum(counts.values(), Counter[str]())
        print(f"rules {rules}:", dict(total), *broken[:20])
    was_checked = total["removals"] > 0 and total["one_sided"] > 0
    return int(bool(broken) or not was_checked)


if __name__ == "__main__":
    raise SystemExit(main())
