"""Measure how soon a confirmed write is on all three replicas while the network loses messages.

`cd tests && python -m models.third_copy 200 --first 50000` compares the last two rules.
"""

import argparse
from collections import defaultdict
from collections.abc import Iterable, Sequence
from math import inf
from types import SimpleNamespace

from ringscope.events import CopyStored, OperationEnded
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES
from shortcuts import run

KEYS, FIRST_TICK = 50, 30


def lags_of(conf: str) -> list[float]:
    """Return, for each confirmed write, the ticks until three peers have stored its value.

    Each write of the scenario `conf` must have its own value.
    """
    stored: list[CopyStored] = []
    ended: list[OperationEnded] = []
    observer = SimpleNamespace(handlers={CopyStored: stored.append, OperationEnded: ended.append})
    scenario = parse_scenario(conf, "third copy")
    run(scenario, scenario.seed, [observer], trace=False)
    first_stored: dict[tuple[str, str | None], dict[int, int]] = defaultdict(dict)
    for copy in stored:
        first_stored[copy.key, copy.value].setdefault(copy.peer, copy.tick)
    return [
        max(0, sorted([*first_stored[end.key, end.value].values(), inf, inf, inf])[2] - end.tick)
        for end in ended
        if end.outcome == "success" and end.kind != "read"
    ]


def measure(seeds: Iterable[int], rules: int, loss: float = 0.1) -> list[float]:
    """Return the lags of `KEYS` creates for each seed, among ten peers that lose messages."""
    creates = [f"AT {FIRST_TICK + number} CREATE k{{0}}n{number} v" for number in range(KEYS)]
    settings = ["MAX_NNB: 10", "TICKS: 200", "SEED: {0}", f"RULES: {rules}", f"AT 20 DROP {loss}"]
    conf = "\n".join(settings + creates)
    return [lag for seed in seeds for lag in lags_of(conf.format(seed))]


def share_within(lags: Sequence[float], ticks: int) -> float:
    return sum(lag <= ticks for lag in lags) / len(lags)


def main(words: Sequence[str] | None = None) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", type=int)
    parser.add_argument("--first", type=int, default=0, help="the seed of the first run")
    parser.add_argument("--loss", type=float, default=0.1)
    parser.add_argument("--rules", type=int, nargs="+", default=[NEWEST_RULES - 1, NEWEST_RULES])
    given = parser.parse_args(words)
    for rules in given.rules:
        lags = measure(range(given.first, given.first + given.runs), rules, given.loss)
        shares = (f"{share_within(lags, ticks):.2%} within {ticks}," for ticks in (0, 3, 6, 12))
        print(f"rules {rules}: {len(lags)} confirmed;", *shares, f"all within {max(lags)} ticks")


if __name__ == "__main__":
    main()
