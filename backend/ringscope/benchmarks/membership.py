"""Time and memory of a tick of a settled cluster, membership only, by its size.

Each cluster is timed in a process of its own, which also measures its memory.

**Lower bound by memory bandwidth.**  Full-table gossip moves rows.  Per tick each of N peers must
at least read and write its row of heartbeats and its row of the ticks in which they last grew (4
rows), write the row that it sends (1), and read the row of each message it receives (`fanout` on
average), at two bytes a cell.  A peer's own rows stay in the nearest cache meanwhile; rows of other
peers come from memory once the cluster is too large for the caches.  Computation, and anything that
grows with N only, is not counted.  The bound is that many bytes at the best speed at which all
cores together moved bytes in a triad, a = b + s * c, counted as STREAM counts: two read, one
written.
"""

import os
import re
import resource
import time
from collections.abc import Callable
from concurrent.futures import BrokenExecutor, ThreadPoolExecutor
from itertools import pairwise
from math import log
from pathlib import Path
from statistics import linear_regression
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from ringscope.benchmarks.measure import Bench
from ringscope.events import MembersRemoved, MembersSuspected
from ringscope.kernel import COMPILED, kernel
from ringscope.parallel.pool import ProcessPool
from ringscope.scenario import parse_scenario
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.member_lists import memory_needed

DEFAULT_FANOUT = 3
#: Ticks that the settled cluster seems to have run.
_START = 100
_WARM_UP_TICKS = 3
#: Least duration of a sample in seconds, or one tick.
_SAMPLE_SECONDS = 0.05


class Settled(NamedTuple):
    """A settled cluster.

    seconds: per tick, for each sample; memory: bytes needed for it; suspicions: events of
    suspecting or removing a member, of which there should be none.
    """

    peers: int
    fanout: int
    seconds: list[float]
    memory: int
    suspicions: int


def membership(bench: Bench) -> None:
    """Measure every size at the default fan-out and at 1; growth, memory and bandwidth."""
    settled = []
    for peers in bench.scale.groups:
        settled.append(_point(bench, peers, DEFAULT_FANOUT, bench.scale.repeats))
        _point(bench, peers, 1, bench.scale.repeats)
    if peers := bench.scale.huge:  # not every machine has the memory for it
        needed, free = memory_needed(peers, 20_000) * 5 / 4, free_memory()
        if needed <= free:
            _point(bench, peers, DEFAULT_FANOUT, 2)
        else:
            why = f"needs {needed / 1e9:.1f} GB of memory; {free / 1e9:.1f} are free"
            bench.miss(f"membership.{peers}.default", why)
    points = [one for one in settled if one is not None]
    _growth(bench, [one for one in points if one.peers >= 100])  # there the rows decide
    if points:
        _bound(bench, points[-1])


def _point(bench: Bench, peers: int, fanout: int, samples: int) -> Settled | None:
    name = f"membership.{peers}.{'default' if fanout == DEFAULT_FANOUT else f'fanout{fanout}'}"
    point = in_a_process(peers, fanout, samples)
    if point is None:
        bench.miss(name, "the process that measured it ended without an answer")
        return None
    note = f"a tick, fan-out {fanout}"
    if point.suspicions:
        note += f"; not settled: {point.suspicions} false suspicions"
    bench.add(name, "ms", [1000 * seconds for seconds in point.seconds], note)
    if fanout == DEFAULT_FANOUT and peers >= 1000:
        note = f"at its peak; {point.memory / peers**2:.1f} bytes per N²"
        bench.add(f"membership.{peers}.memory", "GB", [point.memory / 1e9], note)
    return point


def _growth(bench: Bench, points: list[Settled]) -> None:
    """Fit how the cost of a tick grows with N: the slope in a plot of logarithms."""
    if len(points) < 2:
        bench.miss("membership.growth", "needs at least two sizes of 100 peers and more")
        return
    sizes = [log(point.peers) for point in points]
    slopes = [
        linear_regression(sizes, [log(seconds) for seconds in sample]).slope
        for sample in zip(*(point.seconds for point in points), strict=True)
    ]
    note = f"exponent of N, from {points[0].peers} to {points[-1].peers} peers; N² is 2"
    bench.add("membership.growth", "exponent", slopes, note)


def _bound(bench: Bench, point: Settled) -> None:
    """Compare the largest group with the time that moving its rows must take."""
    if not COMPILED:
        bench.miss("memory.bandwidth", "without a compiler it would be Python's speed")
        return
    speeds = bandwidth(bench, bench.scale.triad)
    note = "triad on all cores; the best one is the bound's"
    bench.add("memory.bandwidth", "GB/s", [speed / 1e9 for speed in speeds], note)
    moved = bytes_per_tick(point.peers, point.fanout)
    bound = moved / max(speeds)
    note = f"must move {moved / 1e9:.3g} GB a tick, which takes {1000 * bound:.3g} ms at best"
    values = [seconds / bound for seconds in point.seconds]
    bench.add(f"membership.{point.peers}.bound", "x bound", values, note)


def bytes_per_tick(peers: int, fanout: int) -> int:
    """Return how many bytes the membership of a settled group must move in a tick."""
    return (5 + fanout) * peers * peers * 2


@kernel
def _triad(
    target: NDArray[np.float64], one: NDArray[np.float64], other: NDArray[np.float64],
    factor: float, first: int, end: int,
) -> None:  # fmt: skip
    for place in range(first, end):
        target[place] = one[place] + factor * other[place]


def bandwidth(bench: Bench, size: int) -> list[float]:
    """Return the bytes per second of some triads over arrays of `size` bytes, on all cores."""
    cells, cores = size // 8, os.cpu_count() or 1
    target, one, other = (np.full(cells, value, np.float64) for value in (0.0, 1.0, 2.0))
    edges = [cells * part // cores for part in range(cores + 1)]
    with ThreadPoolExecutor(cores) as pool:

        def on_all_cores() -> None:
            parts = [
                pool.submit(_triad, target, one, other, 3.0, *part) for part in pairwise(edges)
            ]
            for part in parts:
                part.result()

        on_all_cores()
        return [
            3 * cells * 8 / seconds for seconds in bench.times(on_all_cores, bench.scale.repeats)
        ]


# --- A group in a process of its own --------------------------------------------------------------


def in_a_process(peers: int, fanout: int, samples: int) -> Settled | None:
    """Measure in a process of its own; None if it fails."""
    with ProcessPool(1) as process:
        try:
            settled: Settled = process.submit(measure_settled, peers, fanout, samples).result()
        except BrokenExecutor:
            return None
    return settled


def measure_settled(
    peers: int, fanout: int, samples: int, clock: Callable[[], float] = time.perf_counter
) -> Settled:
    """Time the ticks of a settled group."""
    _steps(settled_cluster(min(peers, 64), fanout), _WARM_UP_TICKS)  # compiles or loads the kernels
    before = peak_memory()
    cluster = settled_cluster(peers, fanout)
    suspicions = _steps(cluster, _WARM_UP_TICKS - 1)
    began = clock()
    suspicions += _steps(cluster, 1)
    ticks = max(1, int(_SAMPLE_SECONDS / max(clock() - began, 1e-6)))
    seconds = []
    for _ in range(samples):
        began = clock()
        suspicions += _steps(cluster, ticks)
        seconds.append((clock() - began) / ticks)
    return Settled(peers, fanout, seconds, peak_memory() - before, suspicions)


def settled_cluster(peers: int, fanout: int) -> Cluster:
    """Return a cluster in which all member lists are complete; joining would take long.

    T_FAIL is so long that with a fan-out of 1 no peer is suspected in the largest cluster either:
    gossip takes about log2 N + ln N ticks to reach everyone, and a cluster with false suspicions is
    not settled.
    """
    text = (
        f"MAX_NNB: {peers}\nSTARTS_PER_TICK: {peers}\nFANOUT: {fanout}\n"
        "T_FAIL: 100\nT_CLEANUP: 200\nTICKS: 20000\n"
    )
    cluster = Cluster(parse_scenario(text, "settled"), seed=425, trace=False)
    cluster.tick = _START
    cluster.group.settle(_START - 1)
    return cluster


def _steps(cluster: Cluster, ticks: int) -> int:
    events = (event for _ in range(ticks) for event in cluster.step())
    return sum(isinstance(event, MembersSuspected | MembersRemoved) for event in events)


def peak_memory() -> int:
    """Return the largest memory use of this process so far, in bytes.

    Linux resets it for each program; `getrusage` would start from the value of the parent process.
    """
    kilobytes = _field("/proc/self/status", "VmHWM")
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss  # in bytes on a Mac
    return peak if kilobytes is None else kilobytes * 1024


def free_memory() -> int:
    """Return the bytes available without swapping; half of all memory if unknown."""
    kilobytes = _field("/proc/meminfo", "MemAvailable")
    return total_memory() // 2 if kilobytes is None else kilobytes * 1024


def total_memory() -> int:
    """Return the bytes of memory of this machine."""
    return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")


def _field(file: str, name: str) -> int | None:
    try:
        found = re.search(rf"^{name}:\s+(\d+) kB", Path(file).read_text(), re.MULTILINE)
    except OSError:
        return None
    return int(found[1]) if found else None
