"""Measure the speed of the failure search, and of nodes that are written in Python.

The search generates, runs and checks random scenarios, called schedules. Most have ten peers, 200
ticks, 50 operations by competing clients, and some random faults.
"""

import os
import time
from collections.abc import Callable
from concurrent.futures import Executor
from functools import partial

from ringscope.analysis.search.schedules import RandomSchedules, quiet_scenario
from ringscope.analysis.search.search import search as search_failures
from ringscope.benchmarks.measure import Bench
from ringscope.events import AnyEvent, TickEnded
from ringscope.peers.python.loading.files import find_node
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.parallel.pool import ProcessPool


def search(bench: Bench) -> None:
    """Measure how many random scenarios the failure search runs per second, on one core and all."""
    count = bench.scale.schedules
    repeats = bench.scale.repeats
    cores = os.cpu_count() or 1
    sent = _count_messages(count)
    _run_search(count, None)
    seconds = [_processor_time(partial(_run_search, count, None)) for _ in range(repeats)]
    note = f"all properties checked; one process, {sent / count:,.0f} messages per schedule"
    bench.add("search", "schedule/s", [count / duration for duration in seconds], note)
    bench.add("search.messages", "message/s", [sent / duration for duration in seconds])
    with ProcessPool(cores) as pool:
        _run_search(20 * cores, pool)  # Make sure that all workers have started.
        seconds = bench.times(partial(_run_search, 4 * count, pool), repeats)
    rates = [4 * count / duration for duration in seconds]
    bench.add("search.cores", "schedule/s", rates, f"the same search in {cores} processes")


def nodes(bench: Bench) -> None:
    """Measure how fast the example Python nodes run, in ticks per second with ten peers.

    For the example `store`, this also measures the speed of the failure search.
    """
    count = bench.scale.schedules
    repeats = range(bench.scale.repeats)
    for name in ("store", "raft", "gossip"):
        scenario = scenario_of(find_node(name)).with_(peers=10, ticks=700)
        run_scenario = RunInputs.of(scenario).run
        run_scenario()
        rates = [scenario.ticks / _processor_time(run_scenario) for _ in repeats]
        bench.add(f"node.{name}", "tick/s", rates, "10 peers, processor time")
    plan = RandomSchedules(quiet_scenario().with_(node="store"))
    rates = [count / _processor_time(partial(_run_search, count, None, plan)) for _ in repeats]
    bench.add("node.search", "schedule/s", rates, "searching the example store; one process")


def _run_search(count: int, executor: Executor | None, plan: RandomSchedules | None = None) -> None:
    plan = plan or RandomSchedules(quiet_scenario())
    for _ in search_failures(plan, schedules=count, findings=0, executor=executor):
        pass


def _count_messages(count: int) -> int:
    """Return how many messages are sent in the first `count` runs of a default failure search."""
    listener = _MessageCounter()
    plan = RandomSchedules(quiet_scenario())
    for number in range(count):
        schedule = plan.schedule(number)
        RunInputs.of(schedule.scenario, schedule.seed).run([listener])
    return listener.sent


class _MessageCounter:
    """Counts the messages that are sent in a run, including lost ones."""

    def __init__(self) -> None:
        self.sent = 0
        self.handlers = {TickEnded: self.on_event}

    def on_event(self, event: AnyEvent) -> None:
        assert isinstance(event, TickEnded)
        self.sent += event.sent + event.lost


def _processor_time(work: Callable[[], object]) -> float:
    """Call `work`, and return the CPU time that this process spent on it, in seconds."""
    began = time.process_time()
    work()
    return time.process_time() - began
