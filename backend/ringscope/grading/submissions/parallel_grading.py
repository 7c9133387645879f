"""Grade the scenarios of a student's C++ solution in parallel.

Threads are sufficient, because the C++ peers of each run execute in a separate process.
"""

import os
from collections.abc import Sequence
from concurrent.futures import CancelledError, ThreadPoolExecutor
from threading import Event

from ringscope.checking.course.report import Report
from ringscope.checking.result.campaign import grade_seed, needs_confirmation
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import Scenario

#: The number of threads. An assignment has at most four scenarios, and more threads than cores
#: would only slow each other down.
_THREADS = min(4, os.cpu_count() or 1)


def grade_at_once(scenarios: Sequence[Scenario], seed: int) -> Report:
    """Run the scenarios in parallel threads with `seed`, and return one report for all of them.

    The result is the same as if they ran one after another. Use this only for C++ solutions, whose
    peers run in a separate process. If unchanged code has passed the course's tests before, the
    report is recalled.
    """
    code = scenarios[0].code
    is_one_solution = all(test.code is code and needs_confirmation(test) for test in scenarios)
    if code is None or not is_one_solution or code._find_refusal():
        return _run_in_threads(scenarios, seed)
    from ringscope.grading.submissions.remembered import LiveRuns  # Only C++ needs this import.

    live = LiveRuns(scenarios, seed)
    report = live.recall()
    if report is None:
        report = _run_in_threads(scenarios, seed)
        live.remember(report)
    return report


def _run_in_threads(scenarios: Sequence[Scenario], seed: int) -> Report:
    cancelled = Event()

    def raise_if_cancelled() -> None:
        if cancelled.is_set():
            raise CancelledError

    with deferred_gc(), ThreadPoolExecutor(_THREADS) as threads:
        try:
            return grade_seed(scenarios, seed, threads.map, raise_if_cancelled)
        finally:  # Cancel the remaining runs after an error or Ctrl-C.
            cancelled.set()
