"""Measure whether the time for a run's result stays in proportion to the run as faults are added.

Each added fault gets its own audit and, after harm, its own control. Both need a copy of the run.
"""

import time
from collections.abc import Callable

from ringscope.benchmarks.measure import Bench
from ringscope.notebook.run import run

_FIRST_FAULT_TICK = 150
_TICKS_PER_FAULT = 120


def _split(number: int, tick: int) -> str:
    return f"PARTITION HALVES UNTIL {tick + 40}"


def _crash_or_restart(number: int, tick: int) -> str:
    peer = 2 + number // 2 % 9
    return f"RESTART {peer}" if number % 2 else f"FAIL {peer}"


def with_faults(count: int, fault: Callable[[int, int], str], other_lines: str = "") -> str:
    """Return the course's test `create` with `count` added faults, which do not overlap.

    `fault` gets the number of a fault and its tick, and returns its action.
    """
    ticks = [_FIRST_FAULT_TICK + number * _TICKS_PER_FAULT for number in range(count)]
    faults = "".join(f"AT {tick} {fault(number, tick)}\n" for number, tick in enumerate(ticks))
    end = 2 * _FIRST_FAULT_TICK + count * _TICKS_PER_FAULT
    return f"MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: {end}\n{other_lines}{faults}"


#: The description, the fault and the other lines of each kind of run. Clients that work during a
#: split get timeouts and wrong answers, so the last kind needs a control for each fault.
_KINDS = {
    "splits": ("splits", _split, ""),
    "crashes": ("crashes and restarts", _crash_or_restart, ""),
    "load": ("splits under load", _split, "AT 110 LOAD\n"),
}


def results(bench: Bench) -> None:
    """Measure the processor time of a verdict, divided by that of its run.

    The *growth* compares this ratio for the most faults with that for the fewest. It is 1 if the
    time for the result is in proportion to the run.
    """
    counts = bench.scale.faults
    for name, (description, fault, other_lines) in _KINDS.items():
        _measure_ratio(with_faults(1, fault, other_lines), seed=0)  # This loads the modules.
        ratios: dict[int, list[float]] = {count: [] for count in counts}
        for seed in range(1, bench.scale.waits + 1):
            for count in counts:
                ratios[count].append(_measure_ratio(with_faults(count, fault, other_lines), seed))
        for count in counts:
            note = f"time for the result of {count} {description}, relative to the run"
            bench.add(f"result.{name}.{count}", "times", ratios[count], note)
        pairs = zip(ratios[counts[0]], ratios[counts[-1]], strict=True)
        note = f"that ratio for {counts[-1]} {description}, relative to {counts[0]}"
        bench.add(f"result.{name}.growth", "times", [many / few for few, many in pairs], note)


def _measure_ratio(text: str, seed: int) -> float:
    began = time.process_time()
    finished = run(text, seed=seed)
    _ = finished.history
    run_seconds = time.process_time() - began
    _ = finished.verdict
    return (time.process_time() - began - run_seconds) / run_seconds
