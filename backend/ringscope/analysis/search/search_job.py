"""The settings of a failure search, and a way to run its tasks in other processes."""

from collections.abc import Callable, Collection, Iterator
from concurrent.futures import Executor
from contextlib import AbstractContextManager, contextmanager
from math import inf
from typing import Any, NamedTuple

from ringscope.analysis.search.schedules import SchedulePlan
from ringscope.peers.python.branches.recorder import exclusively
from ringscope.simulation.scenario import Scenario
from ringscope.support.parallel.map import Task
from ringscope.support.time_limit import until

#: Returns a context manager in which runs are executed; see `within` in `rs.hunt`.
type RunContext = Callable[[], AbstractContextManager[Any]]

#: How long a search may exceed its time limit in order to shrink a violation.
GRACE_SECONDS = 2.0


class SearchJob(NamedTuple):
    """The settings of a search that are passed to each of its worker tasks.

    Attributes:
        sample: A representative scenario, which determines the kind of peer.
        first: The number of the first schedule.
        end: The number after that of the last schedule, or None if there is no last one.
        deadline: The time at which the search ends, on the clock of `time_limit.now`.
    """

    plan: SchedulePlan
    sample: Scenario
    promise: Collection[str]
    within: RunContext
    first: int
    end: int | None
    deadline: float = inf

    @contextmanager
    def extra_runs(self, grace: float = GRACE_SECONDS) -> Iterator[None]:
        """Set up the time limit and the user's context for the extra runs that analyse a bug.

        These runs may continue for `grace` seconds after the deadline of the search.
        """
        with until(self.deadline + grace), exclusively(self.sample.code), self.within():
            yield


def call[T](executor: Executor | None, work: Callable[..., T], *arguments: object) -> T:
    """Return `work(*arguments)`, computed by `executor`, or in this process if that is None."""
    return work(*arguments) if executor is None else Task(executor, work, *arguments).result()
