"""Grades the scenarios of a student's C++ on several cores.

Threads suffice, since the peers of each run compute in a process of their own.
"""

import os
from collections.abc import Sequence
from concurrent.futures import CancelledError, ThreadPoolExecutor
from threading import Event

from ringscope.course.campaign import grade_seed
from ringscope.course.report import Report
from ringscope.scenario import Scenario
from ringscope.simulation.play import deferred_gc

#: As many as an assignment has scenarios; more threads than cores would only hinder each other.
_THREADS = min(4, os.cpu_count() or 1)


def grade_at_once(scenarios: Sequence[Scenario], seed: int) -> Report:
    """Return what `grade_seed` does; only for scenarios whose peers are remote."""
    is_given_up = Event()

    def check() -> None:
        if is_given_up.is_set():
            raise CancelledError

    with deferred_gc(), ThreadPoolExecutor(_THREADS) as threads:
        try:
            return grade_seed(scenarios, seed, threads.map, check)
        finally:  # after an error or Ctrl-C, nobody waits for the other runs
            is_given_up.set()
