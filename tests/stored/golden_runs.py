"""Generate runs with contention and faults, and compute their digests.

The release that introduces a rules number records these in `golden-runs.txt`; see `record.py`. Each
line has a seed, and a digest for each part of the run. No wording is hashed.
"""

import json
from collections.abc import Iterator
from hashlib import sha256
from random import Random

from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario

#: `make test` repeats the short runs, and the other lanes the long ones.
SHORT_SEEDS, LONG_SEEDS = range(8), range(100, 130)
PARTS = "answers", "copies", "members", "messages"
#: For each type of event, its part and the fields that are hashed.
HASHED = {
    "OperationStarted": ("answers", "transaction coordinator replicas quorum"),
    "OperationEnded": ("answers", "transaction key kind outcome value"),
    "ReplicaAnswered": ("answers", "transaction peer ok value"),
    "CopyStored": ("copies", "peer key value version"),
    "CopyDropped": ("copies", "peer key"),
    "PeerStarted": ("members", "peer starts_group"),
    "PeerLeft": ("members", "peer"),
    "MembersJoined": ("members", "observers members"),
    "MembersSuspected": ("members", "observers members"),
    "MembersRemoved": ("members", "observers members"),
    "MessagesSent": ("messages", "sources targets arrivals"),
    "TickEnded": ("messages", "sent received lost"),
}


def make_conf(seed: int, rules: int) -> str:
    """Return a scenario in which clients compete for two keys while the group changes."""
    random = Random(seed)
    rounds = 1 if seed in SHORT_SEEDS else 3
    peers = random.randint(4, 6)
    lines = [
        f"MAX_NNB: {peers}\nTICKS: {40 + 120 * rounds}\nSEED: {seed}",
        f"OPERATION_TIMEOUT: {random.choice([10, 25, 25])}",
        f"VIRTUAL_NODES: {random.choice([1, 1, 4])}",
    ]
    if seed % 7 == 6:
        lines.append("MEMBERSHIP: ALL_TO_ALL")
    if seed >= 122:
        lines.append(f"STORE: CASE-{seed - 121}")
    lines += (f"AT 20 CREATE still{number} v" for number in range(4))
    for number in range(rounds):
        start = 30 + 120 * number
        lines += list_faults(random, start, peers + number, (seed + number) % 4, rules)
        for tick in range(start - 5, start + 110, 2):
            form = random.choice(["READ {}", "UPDATE {} v{}"] * 2 + ["CREATE {} v{}", "DELETE {}"])
            lines.append(f"AT {tick} {form.format(f'k{seed}{random.randrange(2)}', tick)}")
    return "\n".join(lines)


def list_faults(random: Random, start: int, peers: int, theme: int, rules: int) -> Iterator[str]:
    """Yield the faults of 120 ticks: loss, delay, a new peer, and one of four themes."""

    def at(earliest: int, latest: int) -> str:
        return f"AT {start + random.randint(earliest, latest)}"

    first, second, third = random.sample(range(1, peers + 1), 3)
    until = f"UNTIL {start + 90}"
    yield f"AT {start} DROP {random.choice([0.05, 0.1, 0.3])} {until}"
    yield f"AT {start} DELAY 1-3 {until}"
    yield f"{at(20, 60)} JOIN {peers + 1}"
    if theme == 0:  # A peer restarts, and another one leaves.
        yield f"AT {start} DUPLICATE 0.2 {until}"
        yield f"{at(10, 15)} FAIL {first}"
        yield f"{at(17, 50)} RESTART {first}{random.choice(['', ' KEEP'])}"
        yield f"{at(50, 70)} LEAVE {second}"
        yield f"{at(110, 115)} JOIN {second}"
    elif theme == 1:  # A partition lasts long enough for removals.
        shape = random.choice(["HALVES", "MAJORITY", "BRIDGE"])
        yield f"{at(5, 20)} PARTITION {shape} UNTIL {start + random.randint(50, 70)}"
    elif theme == 2:  # Three peers crash, and some of them lose their disks.
        for peer in first, second, third:
            yield f"{at(10, 18)} FAIL {peer}"
        yield f"{at(20, 55)} RESTART {first} KEEP"
        yield f"{at(20, 55)} RESTART {second}{random.choice(['', ' KEEP'])}"
        if rules >= 8:  # These rules introduced FORGET.
            yield f"{at(60, 70)} FORGET {third}"
        yield f"{at(85, 100)} RESTART {third}{random.choice(['', ' KEEP'])}"
    else:  # Peers disagree about the time, and about who is alive.
        yield f"AT {start} REORDER 0.3 {until}"
        yield f"AT {start} SKEW {first} BY {random.choice([-20, 20])} {until}"
        yield f"{at(5, 30)} PAUSE {second} UNTIL {start + 45}"
        yield f"{at(45, 70)} CUT FROM {third} TO OTHERS {until}"


def digest_run(conf: str) -> dict[str, str]:
    """Run a scenario, and return a digest for each of the `PARTS`."""
    cluster = Cluster(parse_scenario(conf, "golden"), trace=True)
    rows: dict[str, list[object]] = {part: [] for part in PARTS}
    while not cluster.finished:
        for event in cluster.step():
            if (name := type(event).__name__) in HASHED:
                part, fields = HASHED[name]
                rows[part].append([name, event.tick, *(getattr(event, f) for f in fields.split())])
    texts = {part: json.dumps(rows[part], default=lambda array: array.tolist()) for part in PARTS}
    return {part: sha256(text.encode()).hexdigest()[:10] for part, text in texts.items()}


def list_digests(rules: int) -> str:
    """Return the text of `golden-runs.txt` for the newest rules, which have the number `rules`."""
    seeds = *SHORT_SEEDS, *LONG_SEEDS
    return "".join(
        f"{seed} {' '.join(digest_run(make_conf(seed, rules)).values())}\n" for seed in seeds
    )
