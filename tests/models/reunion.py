"""Check from `dbg.log` alone that live peers form one group in time, whichever peers crash.

A random run has 3 to 100 peers. They crash from tick 0 on, until as few as two are left. Some runs
also have restarts, or a network fault that ends. From the manual's deadline on, every live peer
must list exactly the live peers. Nothing here uses the properties or the exemptions of the product.

In runs without a network fault, all live peers now and then create the same key in the same tick.
At most one of them may succeed, even if they have not found each other yet.

`cd tests && python -m models.reunion 2000 --first 50000` compares the last two rules.
"""

import argparse
import re
from collections import Counter
from collections.abc import Iterable, Sequence
from math import ceil, log, log2
from random import Random
from typing import NamedTuple

from ringscope.checking.course.debug_log import DebugLog
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES
from shortcuts import run

T_CLEANUP, OPERATION_TIMEOUT = 20, 10
#: The ticks after the deadline in which the lists must stay correct.
WATCHED_TICKS = 30
RECORD = re.compile(
    r" (?P<peer>\d+)\.0\.0\.0:0 \[(?P<tick>\d+)\] (?:Node (?P<member>\d+)\.0\.0\.0:0 )?"
    r"(?P<what>joined|removed|Node failed|coordinator: create success)(?:.*key=(?P<key>\w+))?"
)


def allowed_ticks(peers: int, membership: str) -> int:
    """Return the time that the manual gives member lists to recover: 52 ticks for ten peers."""
    spread = 2 * ceil(log2(peers) + log(peers)) if membership == "GOSSIP" else 20
    return T_CLEANUP + spread + 20


class RandomRun:
    """The scenario of a seed.

    Attributes:
        fault_free_from: The last tick in which a peer starts or crashes, or a network fault ends.
        has_network_fault: Whether any message may be lost or late, or a peer is paused.
    """

    def __init__(self, seed: int, membership: str = "GOSSIP", most_peers: int = 100) -> None:
        self._dice = dice = Random(f"reunion {seed}")
        self.seed, self.membership = seed, membership
        self.peers = dice.randint(3, min(most_peers, dice.choice([10, 30, 100, 100])))
        self._starts_per_tick = dice.choice([1, 4, 4, 4, self.peers])
        self.fault_free_from = self._start_of(self.peers)
        self._lines: list[str] = []
        self._crashes: dict[int, int] = {}  # The tick in which each peer crashes.
        self._add_crashes()
        if dice.random() < 0.2:
            for peer in dice.sample(sorted(self._crashes), min(3, len(self._crashes))):
                self._add(self._crashes[peer] + dice.randint(1, 60), f"RESTART {peer}")
        self.has_network_fault = dice.random() < 0.5
        if self.has_network_fault:
            self._add_network_fault()
        else:
            self._add_creates()
        self.deadline = self.fault_free_from + allowed_ticks(self.peers, membership)

    def conf(self, rules: int) -> str:
        settings = {
            "MAX_NNB": self.peers, "STARTS_PER_TICK": self._starts_per_tick,
            "MEMBERSHIP": self.membership, "TICKS": self.deadline + WATCHED_TICKS,
            "SEED": self.seed, "RULES": rules,
        }  # fmt: skip
        return "\n".join([*(f"{name}: {value}" for name, value in settings.items()), *self._lines])

    def _start_of(self, peer: int) -> int:
        return (peer - 1) // self._starts_per_tick

    def _add(self, tick: int, line: str) -> None:
        self._lines.append(f"AT {tick} {line}")
        self.fault_free_from = max(self.fault_free_from, tick)

    def _add_crashes(self) -> None:
        dice, everyone = self._dice, range(1, self.peers + 1)
        left = dice.choice([2, 2, 3, 4, dice.randint(2, 12), dice.randint(2, 100), self.peers - 1])
        count = self.peers - min(left, self.peers - 1)
        victims = dice.choice([everyone[:count], everyone[-count:], dice.sample(everyone, count)])
        first = dice.choice([0, 0, 1, 2, dice.randint(0, 30), self.fault_free_from + 15])
        duration = dice.choice([0, 0, 0, 3, 15, 60])
        for peer in victims:
            self._crashes[peer] = max(self._start_of(peer), first + dice.randint(0, duration))
            self._add(self._crashes[peer], f"FAIL {peer}")

    def _add_network_fault(self) -> None:
        dice = self._dice
        survivors = sorted({*range(1, self.peers + 1)} - self._crashes.keys())
        side = sorted(dice.sample(survivors, dice.choice([1, len(survivors) // 2])))
        listed = ",".join(map(str, side))
        first = dice.choice([0, dice.randint(0, self.fault_free_from + 40)])
        fault = dice.choice([
            f"PARTITION {listed}", f"PARTITION {listed}", f"CUT FROM {listed} TO OTHERS",
            f"DROP {dice.choice([0.1, 0.5, 0.9, 1])}", f"PAUSE {side[0]}",
        ])  # fmt: skip
        first = max(first, self._start_of(side[0])) if fault.startswith("PAUSE") else first
        until = first + dice.randint(5, 70)
        self._add(first, f"{fault} UNTIL {until}")
        self.fault_free_from = max(self.fault_free_from, until)

    def _add_creates(self) -> None:
        """Add competing creates, except where a crash could lose the first successful one."""
        survivors = sorted({*range(1, self.peers + 1)} - self._crashes.keys())
        for tick in range(self._dice.randint(0, 20), self.fault_free_from + 40, 3):
            if not any(0 < crash - tick <= OPERATION_TIMEOUT for crash in self._crashes.values()):
                started = [peer for peer in survivors if self._start_of(peer) <= tick]
                for peer in self._dice.sample(started, min(6, len(started))):
                    self._lines.append(f"AT {tick} CREATE k{tick} v{peer} VIA {peer}")


class Outcome(NamedTuple):
    """What the log of a run shows.

    Attributes:
        wrong_until: The last tick after which some live peer's list was wrong.
        removed_alive: The number of removals of peers that never crashed.
        created: For each key, the number of successful creates.
    """

    wrong_until: int
    removed_alive: int
    created: Counter[str]


def read_log(lines: Iterable[str], ticks: int) -> Outcome:
    """Rebuild the member lists from the `lines` of the log of a run with `ticks` ticks."""
    by_tick: dict[int, list[re.Match[str]]] = {}
    for record in filter(None, map(RECORD.match, lines)):
        by_tick.setdefault(int(record["tick"]), []).append(record)
    lists: dict[str, set[str]] = {}  # Only running peers have a list.
    crashed, removed, created = set(), [], Counter()
    wrong_until, is_wrong = -1, False
    for tick in range(ticks):
        for record in by_tick.get(tick, ()):
            peer, member = record["peer"], record["member"]
            if record["what"] == "joined":
                lists.setdefault(peer, set()).add(member)
            elif record["what"] == "removed":
                lists[peer].remove(member)
                removed.append(member)
            elif record["what"] == "Node failed":
                del lists[peer]
                crashed.add(peer)
            else:
                created[record["key"]] += 1
        if tick in by_tick:
            is_wrong = any(listed != lists.keys() for listed in lists.values())
        wrong_until = tick if is_wrong else wrong_until
    assert len(lists) >= 2, "the log does not show the live peers"
    return Outcome(wrong_until, sum(member not in crashed for member in removed), created)


def outcome_of(conf: str) -> Outcome:
    scenario, debug_log = parse_scenario(conf, "reunion"), DebugLog(store=True)
    run(scenario, scenario.seed, [debug_log], trace=False)
    return read_log(debug_log.text().splitlines(), scenario.ticks)


class Report(NamedTuple):
    """The seeds of the runs with each kind of problem, and two figures about all runs.

    Attributes:
        inaccurate: A live peer was removed although the network had no fault.
        slowest: The greatest share of the allowed time that a run has needed.
        created: The number of keys that competing clients have created.
    """

    late: list[int]
    inaccurate: list[int]
    conflicting: list[int]
    slowest: float
    created: int


def check_runs(runs: Iterable[RandomRun], rules: int) -> Report:
    late, inaccurate, conflicting, slowest, created = [], [], [], 0.0, 0
    for drawn in runs:
        outcome = outcome_of(drawn.conf(rules))
        if outcome.wrong_until >= drawn.deadline:
            late.append(drawn.seed)
        if outcome.removed_alive and not drawn.has_network_fault:
            inaccurate.append(drawn.seed)
        if max(outcome.created.values(), default=0) > 1:
            conflicting.append(drawn.seed)
        needed = outcome.wrong_until + 1 - drawn.fault_free_from
        slowest = max(slowest, needed / (drawn.deadline - drawn.fault_free_from))
        created += len(outcome.created)
    return Report(late, inaccurate, conflicting, slowest, created)


def main(words: Sequence[str] | None = None) -> int:
    """Print a line for each of the rules. Return 1 if the last rules are late or conflict."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", type=int)
    parser.add_argument("--first", type=int, default=0, help="the seed of the first run")
    parser.add_argument("--membership", default="GOSSIP")
    parser.add_argument("--rules", type=int, nargs="+", default=[NEWEST_RULES - 1, NEWEST_RULES])
    parser.add_argument("--show", action="store_true", help="print the scenario of this seed")
    given = parser.parse_args(words)
    if given.show:
        print(RandomRun(given.runs, given.membership).conf(given.rules[-1]))
        return 0
    seeds = range(given.first, given.first + given.runs)
    for rules in given.rules:
        report = check_runs((RandomRun(seed, given.membership) for seed in seeds), rules)
        problems = zip(report._fields[:3], report[:3], strict=True)
        print(
            f"rules {rules}:",
            *(f"{len(found)} {name} {found[:5]};" for name, found in problems),
            f"slowest: {report.slowest:.0%} of the time allowed; {report.created} keys created",
        )
    return int(bool(report.late or report.conflicting))


if __name__ == "__main__":
    raise SystemExit(main())
