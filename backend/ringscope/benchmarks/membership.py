"""Measure the time and memory of one tick of gossip, for clusters of different sizes.

The clusters are *settled*: every peer already has a complete member list. Each cluster is measured
in its own process, so that its peak memory can be read.

The time is also compared with the minimum that memory bandwidth allows. With N peers, a member list
is a row of N two-byte cells. In every tick, each peer must:

1. Read and write its row of heartbeats and its row of update times (4 rows).
2. Write the row that it sends (1 row).
3. Read the row of each message that it receives (`fanout` rows on average).

We count each row once, because a peer's rows stay in the cache during its turn. We do not count
computation, or work that is linear in N. The bandwidth is the best speed that all cores reach for a
= b + s * c on large arrays. As in the STREAM benchmark, this counts as two reads and one write.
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
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.member_lists import memory_needed
from ringscope.simulation.scenario import parse_scenario
from ringscope.support.kernel import kernel, uncompiled_notice
from ringscope.support.parallel.pool import ProcessPool

DEFAULT_FANOUT = 3
#: The tick at which a settled cluster starts.
_START_TICK = 100
_WARM_UP_TICKS = 3
#: The target duration of a sample, in seconds. A sample has at least one tick.
_SAMPLE_SECONDS = 0.05


class Settled(NamedTuple):
    """The measurements of a settled cluster, which is one whose member lists are all complete.

    Attributes:
        seconds: The time per tick in each sample.
        memory: The peak memory of the cluster, in bytes.
        suspicions: The number of events that suspect or remove a member. It should be 0.
    """

    peers: int
    fanout: int
    seconds: list[float]
    memory: int
    suspicions: int


def membership(bench: Bench) -> None:
    """Measure the time of one tick of gossip for each cluster size, with fan-outs of 3 and 1.

    This also reports the memory use of large clusters, how the time grows with size, and how it
    compares with the minimum time that memory bandwidth allows.
    """
    settled = []
    for peers in bench.scale.groups:
        settled.append(_measure_size(bench, peers, DEFAULT_FANOUT, bench.scale.repeats))
        _measure_size(bench, peers, 1, bench.scale.repeats)
    if peers := bench.scale.huge:  # Not every machine has enough memory for this size.
        needed = memory_needed(peers, 20_000) * 5 / 4
        free = free_memory()
        if needed <= free:
            _measure_size(bench, peers, DEFAULT_FANOUT, 2)
        else:
            why = f"needs {needed / 1e9:.1f} GB of memory, but only {free / 1e9:.1f} GB are free"
            bench.miss(f"membership.{peers}.default", why)
    points = [point for point in settled if point is not None]
    # From 100 peers on, moving the table rows dominates the time.
    _report_growth(bench, [point for point in points if point.peers >= 100])
    if points:
        _report_bound(bench, points[-1])


def _measure_size(bench: Bench, peers: int, fanout: int, samples: int) -> Settled | None:
    variant = "default" if fanout == DEFAULT_FANOUT else f"fanout{fanout}"
    name = f"membership.{peers}.{variant}"
    point = in_a_process(peers, fanout, samples)
    if point is None:
        bench.miss(name, "the measuring process ended without a result")
        return None
    note = f"time per tick, fan-out {fanout}"
    if point.suspicions:
        note += f"; the group was not stable: {point.suspicions} false suspicions"
    bench.add(name, "ms", [1000 * seconds for seconds in point.seconds], note)
    if fanout == DEFAULT_FANOUT and peers >= 1000:
        note = f"peak memory; {point.memory / peers**2:.1f} bytes per N²"
        bench.add(f"membership.{peers}.memory", "GB", [point.memory / 1e9], note)
    return point


def _report_growth(bench: Bench, points: list[Settled]) -> None:
    """Fit "time per tick = c * peers**k" to `points`, and record the exponent k in `bench`."""
    if len(points) < 2:
        bench.miss("membership.growth", "needs at least two group sizes of 100 peers or more")
        return
    sizes = [log(point.peers) for point in points]
    slopes = [
        linear_regression(sizes, [log(seconds) for seconds in sample]).slope
        for sample in zip(*(point.seconds for point in points), strict=True)
    ]
    note = (
        f"exponent of N, from {points[0].peers} to {points[-1].peers} peers; 2 means quadratic "
        "growth"
    )
    bench.add("membership.growth", "exponent", slopes, note)


def _report_bound(bench: Bench, point: Settled) -> None:
    """Report the time per tick as a multiple of the minimum that memory bandwidth allows."""
    if uncompiled_notice():
        bench.miss(
            "memory.bandwidth",
            "the kernels are not compiled, so this would only measure Python's speed",
        )
        return
    speeds = bandwidth(bench, bench.scale.triad)
    note = "triad test on all cores; the best sample is used for the lower bound on a tick's time"
    bench.add("memory.bandwidth", "GB/s", [speed / 1e9 for speed in speeds], note)
    moved = bytes_per_tick(point.peers, point.fanout)
    bound = moved / max(speeds)
    note = f"each tick must move {moved / 1e9:.3g} GB, which takes at least {1000 * bound:.3g} ms"
    values = [seconds / bound for seconds in point.seconds]
    bench.add(f"membership.{point.peers}.bound", "x bound", values, note)


def bytes_per_tick(peers: int, fanout: int) -> int:
    """Return the minimum number of bytes that gossip reads and writes in one tick."""
    return (5 + fanout) * peers * peers * 2


@kernel
def _triad(
    target: NDArray[np.float64], addend: NDArray[np.float64], other: NDArray[np.float64],
    factor: float, first: int, end: int,
) -> None:  # fmt: skip
    for index in range(first, end):
        target[index] = addend[index] + factor * other[index]


def bandwidth(bench: Bench, size: int) -> list[float]:
    """Measure the memory bandwidth of all cores together, and return samples in bytes per second.

    Each sample computes a = b + s * c (the STREAM triad) on arrays of `size` bytes.
    """
    cells = size // 8
    cores = os.cpu_count() or 1
    target, addend, other = (np.full(cells, value, np.float64) for value in (0.0, 1.0, 2.0))
    edges = [cells * part // cores for part in range(cores + 1)]
    with ThreadPoolExecutor(cores) as pool:

        def on_all_cores() -> None:
            parts = [
                pool.submit(_triad, target, addend, other, 3.0, *part) for part in pairwise(edges)
            ]
            for part in parts:
                part.result()

        on_all_cores()
        return [
            3 * cells * 8 / seconds for seconds in bench.times(on_all_cores, bench.scale.repeats)
        ]


# --- A group in a process of its own --------------------------------------------------------------


def in_a_process(peers: int, fanout: int, samples: int) -> Settled | None:
    """Measure a cluster's time per tick and peak memory in a new process, with `measure_settled`.

    Returns None if that process dies.
    """
    with ProcessPool(1) as process:
        try:
            settled: Settled = process.submit(measure_settled, peers, fanout, samples).result()
        except BrokenExecutor:
            return None
    return settled


def measure_settled(
    peers: int, fanout: int, samples: int, clock: Callable[[], float] = time.perf_counter
) -> Settled:
    """Measure the time per tick and the peak memory of a cluster with complete member lists."""
    _steps(settled_cluster(min(peers, 64), fanout), _WARM_UP_TICKS)  # Compile or load the kernels.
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
    """Return a cluster whose member lists are already complete, which skips the slow join phase.

    Its failure timeout (T_FAIL) is 100 ticks, to avoid false suspicions even in large clusters.
    Gossip needs about log2 N + ln N ticks to reach N peers with a fan-out of 1.
    """
    text = (
        f"MAX_NNB: {peers}\nSTARTS_PER_TICK: {peers}\nFANOUT: {fanout}\n"
        "T_FAIL: 100\nT_CLEANUP: 200\nTICKS: 20000\n"
    )
    cluster = Cluster(parse_scenario(text, "settled"), seed=425, trace=False)
    cluster.tick = _START_TICK
    cluster.group.settle(_START_TICK - 1)
    return cluster


def _steps(cluster: Cluster, ticks: int) -> int:
    """Advance the cluster, and return the number of events that suspect or remove a member."""
    events = (event for _ in range(ticks) for event in cluster.step())
    return sum(isinstance(event, MembersSuspected | MembersRemoved) for event in events)


def peak_memory() -> int:
    """Return the peak resident memory of this process so far, in bytes.

    On Linux this reads /proc, because `getrusage` would include the parent process's peak.
    """
    kilobytes = _read_proc_kilobytes("/proc/self/status", "VmHWM")
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss  # On macOS, this is in bytes.
    return peak if kilobytes is None else kilobytes * 1024


def free_memory() -> int:
    """Return the bytes of memory available without swapping, or half of the total if unknown."""
    kilobytes = _read_proc_kilobytes("/proc/meminfo", "MemAvailable")
    return total_memory() // 2 if kilobytes is None else kilobytes * 1024


def total_memory() -> int:
    """Return the physical memory of this machine, in bytes."""
    return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")


def _read_proc_kilobytes(file: str, name: str) -> int | None:
    try:
        found = re.search(rf"^{name}:\s+(\d+) kB", Path(file).read_text(), re.MULTILINE)
    except OSError:
        return None
    return int(found[1]) if found else None
