"""Compare two runs, computing both again to find the first tick in which their states differ.

Any two runs can be compared. An operation is compared with the operation of the other run that has
the same tick, kind and key.
"""

from collections.abc import Callable, Sequence
from threading import Lock

from ringscope.analysis.runs.engine import RunGrade
from ringscope.checking.history.comparison import (
    ComparedRun,
    Comparison,
    changed_settings,
    compare,
    divergence_ticks,
)
from ringscope.checking.history.measures import Numbers
from ringscope.checking.history.run_history import History
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import WorkerDiedError
from ringscope.server.limits import is_large
from ringscope.server.problems import conflict, too_many
from ringscope.server.runs.session import Session
from ringscope.server.runs.tasks import hashes_at, measure, outcome_at
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.run_id import all_actions

#: How long a comparison waits for the previous comparison to finish, in seconds.
_MAX_WAIT_SECONDS = 20.0


class Comparer:
    """Compares runs. Calls of `compare` are expensive, so only one executes at a time."""

    def __init__(self, workers: WorkerPool) -> None:
        self._workers = workers
        self._busy = Lock()

    def compare(self, a: Session, b: Session, wanted: Callable[[], bool]) -> Comparison:
        """Compare two runs up to the last tick that both have reached.

        The comparison is aborted when `wanted()` returns False. Raises `ProblemError` if the wait
        for another comparison times out, or if a worker process dies.
        """
        until = min(a.tick, b.tick)
        # Read the sessions first, because a large run may be unloaded during the slow part below.
        side_a = _side(a, until)
        side_b = _side(b, until)
        both = a.inputs.truncated(until), b.inputs.truncated(until)
        settings = changed_settings(*((inputs.scenario, inputs.seed) for inputs in both))
        ticks = range(until + 1) if settings else _candidate_ticks(*both, until)
        if not self._busy.acquire(timeout=_MAX_WAIT_SECONDS):
            raise too_many("the server is busy comparing two other runs; try again later")
        try:
            differ_at = self._first_difference(both, ticks, wanted)
            numbers_a, numbers_b = (self._measure(inputs, until, wanted) for inputs in both)
        except WorkerDiedError as error:
            raise conflict(
                f"the runs cannot be compared now: {error.reason}", "not-computable"
            ) from None
        finally:
            self._busy.release()
        return compare(
            side_a._replace(numbers=numbers_a),
            side_b._replace(numbers=numbers_b),
            until,
            differ_at,
            settings,
        )

    def without_actions(
        self, session: Session, since: int, until: int, wanted: Callable[[], bool]
    ) -> Comparison:
        """Show the effect of the actions that were injected into a run in tick `since` or later.

        Side `a` of the result is the run without these actions, and side `b` is the actual run,
        both up to tick `until`. Unlike `compare`, this computes no measurements and no state
        hashes. The runs are assumed to differ from the tick after the first of these actions.
        """
        side_b = _side(session, until)
        other = session.inputs.truncated(since)
        [(history, grade)] = session.run_query(outcome_at(other, until), wanted)
        side_a = _compared("", other, history, grade)
        ticks = _candidate_ticks(other, session.inputs, until)
        return compare(side_a, side_b, until, min(ticks, default=None))

    def _measure(self, inputs: RunInputs, until: int, wanted: Callable[[], bool]) -> Numbers:
        task = measure(inputs, until)
        [numbers] = self._workers.results(task, small=not is_large(inputs), wanted=wanted)
        return numbers

    def _first_difference(
        self,
        both: tuple[RunInputs, RunInputs],
        ticks: Sequence[int],
        wanted: Callable[[], bool],
    ) -> int | None:
        """Return the first of `ticks` at which the two runs have different states, or None."""
        if not ticks:
            return None
        a_hashes, b_hashes = (
            self._workers.results(
                hashes_at(inputs, ticks), small=not is_large(inputs), wanted=wanted
            )
            for inputs in both
        )
        try:
            hashes = zip(ticks, a_hashes, b_hashes, strict=False)
            return next((tick for tick, a, b in hashes if a != b), None)
        finally:
            a_hashes.close()
            b_hashes.close()


def _candidate_ticks(a: RunInputs, b: RunInputs, until: int) -> list[int]:
    """Return the ticks at which the states of two runs with equal settings may first differ.

    Runs are deterministic, so they can only diverge right after a tick in which their actions
    differ.
    """
    actions = (all_actions(inputs.scenario, inputs.actions) for inputs in (a, b))
    return [tick + 1 for tick in divergence_ticks(*actions) if tick < until]


def _side(session: Session, until: int) -> ComparedRun:
    return _compared(session.id, session.inputs, session.history, session.grade(until))


def _compared(run: str, inputs: RunInputs, history: History, grade: RunGrade) -> ComparedRun:
    points = {
        (section, check.id): (check.points, check.max)
        for section, graded in (("mp1", grade.mp1), ("mp2", grade.mp2))
        for check in graded.checks
    }
    return ComparedRun(run, all_actions(inputs.scenario, inputs.actions), history, points)
