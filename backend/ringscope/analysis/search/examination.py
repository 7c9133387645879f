"""Turn a run that violated a guarantee into a finding.

1. Repeat the run, to confirm the violation.
2. Shrink it step by step; see `shrink`. If the run's result is a bug, it has to stay one.
3. Confirm the shrunk run, and explain which faults it needs.

If any of this fails or time runs out, the finding has a warning instead of the explanation.
"""

from collections.abc import Iterator
from concurrent.futures import Executor
from contextlib import suppress
from functools import partial
from math import inf

from msgspec.structs import replace

from ringscope.analysis.search.assignment import ASSIGNMENT
from ringscope.analysis.search.attempts import Violated, find_violation
from ringscope.analysis.search.finding import CUT_SHORT, Finding, as_saved, make_finding
from ringscope.analysis.search.need_trials import tried_needs, without_faults
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.results import (
    check_run,
    find_bug_within_assignment,
    find_if_bug,
    is_bug,
)
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search_job import SearchJob, call
from ringscope.analysis.search.shrink import FindViolation, ShrinkState
from ringscope.simulation.scenario import ScenarioError
from ringscope.support.time_limit import OutOfTimeError


class _NotRepeatedError(Exception):
    """Raised if a violation does not recur.

    Attributes:
        run: The run to report.
        caveat: The warning for that report.
    """

    def __init__(self, run: Violated, caveat: str) -> None:
        super().__init__(run, caveat)  # Pickle needs these to send the error from a worker.
        self.run = run
        self.caveat = caveat


#: The errors that end an examination early. The violation was seen, so it is still reported.
EXAMINATION_ERRORS = (OutOfTimeError, _NotRepeatedError, ScenarioError)


class Examination:
    """Confirms, shrinks and explains the failing run `violated`.

    Iterate over `shrink`, and then call `explain`. If either raises one of `EXAMINATION_ERRORS`,
    call `report_despite` instead.
    """

    def __init__(self, job: SearchJob, violated: Violated, executor: Executor | None) -> None:
        self._job = job
        self._violated = violated
        self._executor = executor
        self._smallest = _start_shrinking(violated, _violation_finder_of(job, violated))
        self._report: tuple[tuple[str, int], Finding] | None = None

    def cut_short(self) -> Finding:
        """Report the smallest run so far, without an explanation.

        This works in the calling process, because the workers may be busy. The report is kept
        until the run changes, since the server asks for it after each step.
        """
        state = self._smallest
        run = state.scenario.text, state.seed
        if self._report is None or self._report[0] != run:
            self._report = run, _cut_short(self._job, self._violated, state)
        return self._report[1]

    def shrink(self) -> Iterator[ShrinkState]:
        """Yield the smallest run so far: at the start, and again after each shrinking step."""
        yield self._smallest
        call(self._executor, _check_repeats, self._job, self._violated, "again")
        finder = call(self._executor, _choose_finder, self._job, self._violated)
        state: ShrinkState | None = _start_shrinking(self._violated, finder)
        while state is not None:
            while state.steps:
                state = call(self._executor, _shrink_step, self._job, state)
                self._smallest = state
                yield state
            # If another seed shows the violation without any faults, we start again from that run.
            state = call(self._executor, _without_faults, self._job, state, finder)

    def explain(self) -> Finding:
        """Return the full report on the smallest run."""
        job = self._job
        finding = call(self._executor, _finish, job, self._violated, self._smallest)
        # Sets of strings are ordered differently here than in the worker, so this reveals code that
        # depends on their order.
        if self._executor and profile_of(job.sample).is_unknown_code:
            with suppress(OutOfTimeError):
                _check_repeats(job, _shrunk(self._violated, self._smallest), "in another process")
        return finding

    def report_despite(self, error: Exception) -> Finding:
        """Return a report without an analysis, which warns that `error` ended the examination."""
        job = self._job
        if isinstance(error, OutOfTimeError):
            return call(self._executor, _cut_short, job, self._violated, self._smallest)
        if isinstance(error, _NotRepeatedError):
            return replace(_report(job, error.run, error.caveat), is_repeatable=False)
        # For example, a program behaved differently from its recording.
        shrunk = _shrunk(self._violated, self._smallest)
        return _report(job, shrunk, f"{CUT_SHORT} The reason: {error}")


def _violation_finder_of(job: SearchJob, run: Violated, *, is_lean: bool = True) -> FindViolation:
    """Return the function that has found the violation of `run`."""
    if run.faults == ASSIGNMENT:
        return find_bug_within_assignment
    return partial(find_violation, promise=job.promise, is_lean=is_lean)


def _start_shrinking(violated: Violated, finder: FindViolation) -> ShrinkState:
    return ShrinkState(violated.scenario, violated.seed, violated.broken, finder)


def _report(job: SearchJob, run: Violated, caveat: str) -> Finding:
    with job.extra_runs(grace=inf):
        return make_finding(run, caveat=caveat)


def _shrunk(violated: Violated, state: ShrinkState) -> Violated:
    return violated._replace(broken=state.broken, scenario=state.scenario, seed=state.seed)


# --- tasks for worker processes -------------------------------------------------------------------


def _choose_finder(job: SearchJob, run: Violated) -> FindViolation:
    """Return the function that checks the variants of `run`.

    A variant with the same violation may be beyond the limits, for example in a smaller group.
    """
    finder = _violation_finder_of(job, run)
    if run.faults == ASSIGNMENT:
        return finder
    with job.extra_runs():
        verdict, _ = check_run(run.scenario, run.seed)
    return partial(find_if_bug, finder) if is_bug(run.scenario, verdict) else finder


def _shrink_step(job: SearchJob, state: ShrinkState) -> ShrinkState:
    # On a timeout we keep the partial result. A later task then raises `OutOfTimeError`.
    with job.extra_runs(), suppress(OutOfTimeError):
        state.take_step()
    return state


def _without_faults(
    job: SearchJob, state: ShrinkState, finder: FindViolation
) -> ShrinkState | None:
    with suppress(OutOfTimeError), job.extra_runs(grace=0):
        return without_faults(state, finder)
    return None


def _cut_short(job: SearchJob, violated: Violated, state: ShrinkState) -> Finding:
    """Stop simplifying the failing run `violated`, and report its smallest form so far."""
    with job.extra_runs(grace=inf), suppress(ScenarioError):
        state = state.cut_short()
    return _report(job, _shrunk(violated, state), CUT_SHORT)


def _finish(job: SearchJob, violated: Violated, state: ShrinkState) -> Finding:
    """Check that the shrunk run also fails as a saved file, and return the full report on it."""
    shrunk = _shrunk(violated, state)
    saved = shrunk._replace(scenario=as_saved(shrunk))
    _check_repeats(job, saved, "again after shrinking", violated)
    if shrunk.faults == ASSIGNMENT:  # The assignment has no assumptions to try.
        with job.extra_runs():
            return make_finding(shrunk)
    plan = job.plan
    if not isinstance(plan, RandomSchedules):
        plan = RandomSchedules(getattr(plan, "scenario", shrunk.scenario))
    with job.extra_runs():
        needs = profile_of(shrunk.scenario).needs(shrunk.seed, shrunk.broken)
        needs = tried_needs(needs, shrunk, plan, job.promise, job.deadline)
        return make_finding(shrunk, needs)


def _check_repeats(
    job: SearchJob, run: Violated, how: str, instead: Violated | None = None
) -> None:
    """Simulate `run` again, and raise `_NotRepeatedError` unless the same violation occurs.

    Args:
        how: Words for the error message that describe the repetition, such as "again".
        instead: The run to report in the error. The default is `run`.
    """
    with job.extra_runs():
        again = _violation_finder_of(job, run, is_lean=False)(run.scenario, run.seed)
    if again == run.broken:
        return
    result = "nothing"
    if again:
        result = f"the property {again.property} in another way, at tick {again.tick}"
    fix = "Please report this as a bug in Ringscope."
    if advice := profile_of(run.scenario).repeat_advice():
        fix = (
            f"The code may be nondeterministic; {advice}. If the code is deterministic, "
            f"{fix[0].lower()}{fix[1:]}"
        )
    raise _NotRepeatedError(
        instead or run,
        f"This violation could not be reproduced: when schedule {run.number} was run {how}, it "
        f"violated {result}. So running these scenario lines may not show the violation. {fix}",
    )
