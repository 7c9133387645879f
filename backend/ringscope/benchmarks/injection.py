"""Measure whether the time for injected actions grows in proportion to their number."""

from functools import partial
from time import sleep

from ringscope.benchmarks.browser import ask, serving, start_run
from ringscope.benchmarks.measure import Bench, in_turns
from ringscope.server.limits import ServerLimits

_FEW_ACTIONS = 100
#: This is the most that a server allows in one run.
_MANY_ACTIONS = 1_000


def injection(bench: Bench) -> None:
    """Post 100 and 1,000 creates to paused runs of a real server, one request for each."""
    counts = _FEW_ACTIONS, _MANY_ACTIONS
    with serving(bench.folder("injection")) as address:
        sides = [partial(_time_actions, bench, address, count) for count in counts]
        _time_actions(bench, address, 1)  # The first action makes the server import modules.
        few, many = in_turns(sides, bench.scale.waits)
    for count, seconds in zip(counts, (few, many), strict=True):
        bench.add(f"injection.{count}", "s", seconds, f"{count:,} requests with one action each")
    ratios = [
        (long / _MANY_ACTIONS) / (short / _FEW_ACTIONS)
        for short, long in zip(few, many, strict=True)
    ]
    note = f"time for each of {_MANY_ACTIONS:,} actions, relative to each of {_FEW_ACTIONS}"
    bench.add("injection.growth", "times", ratios, note)


def _time_actions(bench: Bench, address: str, count: int) -> float:
    run = start_run(address, 10, 700, tick=50, paused=True)
    seconds = 0.0
    for number in range(count):
        # The server delays a client that is faster than this, which would hide any growth.
        sleep(1 / ServerLimits().rate)
        body = {"line": f"CREATE k{number} v"}
        seconds += bench.time(partial(ask, f"{address}/api/runs/{run}/actions", body))
    return seconds
