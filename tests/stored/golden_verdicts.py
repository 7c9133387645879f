"""Record the verdicts on the golden runs, and on shipped scenarios with an added fault.

    python -m tests.stored.golden_verdicts > tests/golden/verdicts.txt

Unlike a released run, a verdict may be corrected. Renew the record then, and commit it only if you
can explain every changed line. The record shows that a verdict has changed, not that it is right.
"""

from typing import NamedTuple

import msgspec
from tests.stored.golden_runs import LONG_SEEDS, SHORT_SEEDS, make_conf

from ringscope.checking.result.run_verdict import RunChecker
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import parse_scenario

RULES = 13


class GoldenRun(NamedTuple):
    """The run of `golden_runs.py` with the seed `seed`."""

    seed: int

    def __str__(self):
        return f"golden run {self.seed}"

    def inputs(self):
        conf = make_conf(self.seed, RULES)
        return RunInputs.of(parse_scenario(conf, "golden", rules=RULES))


class Shipped(NamedTuple):
    """A shipped scenario or node, with the actions that a user has added, separated by `;`."""

    name: str
    added: str = ""
    node: str | None = None

    def __str__(self):
        return " + ".join(filter(None, [self.name, self.node, self.added]))

    def inputs(self):
        inputs = RunName.parse(self.name, self.node, rules=RULES).inputs
        lines = tuple(self.added.split("; ")) if self.added else ()
        return msgspec.structs.replace(inputs, lines=lines)


QUICK_RUNS = [
    *(GoldenRun(seed) for seed in SHORT_SEEDS[:4]),
    Shipped("singlefailure", "AT 262 FAIL 9"),
    Shipped("singlefailure", "AT 150 PARTITION HALVES UNTIL 200"),
    Shipped("create", "AT 120 FAIL 2"),
    Shipped("delete", "AT 99 DROP 0.5 UNTIL 160"),
    Shipped("read", "AT 120 FAIL 1; AT 120 FAIL 2; AT 120 FAIL 3; AT 120 FAIL 4; AT 120 FAIL 5"),
]
SLOW_RUNS = [
    *(GoldenRun(seed) for seed in (*SHORT_SEEDS[4:], *LONG_SEEDS)),
    Shipped("singlefailure"),
    Shipped("singlefailure", "AT 50 LEAVE 4"),
    Shipped("singlefailure", "AT 690 FAIL 4"),
    Shipped("singlefailure", "AT 200 PAUSE 4 UNTIL 260"),
    Shipped("singlefailure", "AT 200 JOIN 11"),
    Shipped("multifailure", "AT 30 FAIL 1; AT 60 RESTART 1"),
    Shipped("msgdropsinglefailure", "AT 120 DROP 0.9 UNTIL 200"),
    Shipped("create", "AT 95 PARTITION HALVES"),
    Shipped("create", "AT 150 CREATE tea green"),
    Shipped("delete", "AT 130 PARTITION MAJORITY UNTIL 200"),
    Shipped("read"),
    Shipped("read", "AT 500 FAIL 3"),
    Shipped("read", "AT 140 DELAY 5-9 UNTIL 400"),
    Shipped("update", "AT 120 FAIL 3; AT 125 RESTART 3 KEEP"),
    Shipped("update", "AT 120 CUT FROM 3 TO OTHERS"),
    Shipped("partition"),
    Shipped("two-crashes"),
    Shipped("lossy-writes"),
    Shipped("stale-read"),
    Shipped("double-booking"),
    Shipped("singlefailure", "AT 262 FAIL 9", node="gossip"),
    Shipped("create", "AT 120 FAIL 2", node="store"),
    Shipped("raft", "AT 60 FAIL 1"),
    Shipped("raft", "AT 60 FAIL 1; AT 60 FAIL 2; AT 60 FAIL 3"),
    Shipped("two-phase-commit", "AT 40 FAIL 1"),
]


def describe_verdict(run):
    """Return the fields of the verdict on `run` as text. Empty fields and wording are left out."""
    checker = RunChecker(run.inputs())
    verdict = checker.verdict(checker.run())
    checks = [check for section in checker.points(checker.results()) for check in section.checks]
    tolerance = verdict.tolerance
    key_counts = msgspec.structs.asdict(tolerance.keys) if tolerance.keys else {}
    fields = {
        "outcome": [verdict.outcome],
        "check": [verdict.check and verdict.check.id],
        "points": [str(check.points) for check in checks],
        "changed-premises": [check.id for check in checks if check.changed_premise],
        "tolerance": [verdict.fault_tolerance],
        "limit": [tolerance.limit],
        "guarantee": [tolerance.guarantee],
        "exempt": tolerance.exempt,
        "blame": [tolerance.blame],
        "keys": [f"{state}:{count}" for state, count in key_counts.items() if count],
        "faults": [answer.result for answer in tolerance.faults],
    }
    return " ".join(f"{name}={','.join(words)}" for name, words in fields.items() if any(words))


if __name__ == "__main__":
    for run in *QUICK_RUNS, *SLOW_RUNS:
        print(run, "=>", describe_verdict(run))
