"""The failure search: runs many schedules and shrinks those that violate a guarantee."""

import logging
import os
import sys
from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterator, Sequence
from concurrent.futures import Executor
from contextlib import (
    AbstractContextManager,
    closing,
    contextmanager,
    nullcontext,
    redirect_stdout,
    suppress,
)
from functools import partial
from itertools import count, takewhile
from math import inf
from typing import Any, NamedTuple, TypeVar

import msgspec
from msgspec.structs import replace

from ringscope.compat import same_release
from ringscope.hunting.arguments import (
    Names,
    _as_whole,
    _read_from_zero,
    check_seconds,
    check_whole,
)
from ringscope.hunting.attempts import Violated, attempt, find_violation
from ringscope.hunting.coverage import Coverage, Reached, coverage_of
from ringscope.hunting.finding import CUT_SHORT, Finding, make_finding
from ringscope.hunting.guarantees import read_promise, violation_kind
from ringscope.hunting.need_trials import tried_needs, without_faults
from ringscope.hunting.node_schedules import SWARM
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.schedules import (
    RandomSchedules,
    SchedulePlan,
    check_assumptions,
    quiet_scenario,
)
from ringscope.hunting.shrink import FindViolation, ShrinkState
from ringscope.hunting.survey import failing_sizes
from ringscope.hunting.swarm import Swarm
from ringscope.nodes.branches.recorder import exclusively
from ringscope.parallel.map import map_parallel
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.determinism import check_played, find_nondeterminism, gives_cause
from ringscope.simulation.play import deferred_gc
from ringscope.system.signals import result_of
from ringscope.time_limit import OutOfTimeError, now, until

T = TypeVar("T")

#: Returns a context manager around each run; see `hunt`.
RunContext = Callable[[], AbstractContextManager[Any]]

#: Schedules given to a process at a time, and how many such batches are computed ahead:
#: few, since shrinking waits behind them.
BATCH = 8
AHEAD = 4 * (os.cpu_count() or 1)
#: How many violations of one property by one class of faults are shrunk.
MAX_ALIKE = 3
#: By so much a search may exceed its time to shrink a violation.
GRACE_SECONDS = 2.0


class SearchProgress(msgspec.Struct):
    """Progress of a search, after `seconds` without those spent on shrinking.

    schedules: number tried, by class of faults.
    broken: numbers of those that violated a guarantee, by class and property.
    shrinking: whether one of them is being shrunk; it has `lines` left, after so many `variants`.
    coverage: what they have reached.
    smallest: while it is `shrinking`, returns the smallest run so far as a finding.
    """

    schedules: Counter[str] = msgspec.field(default_factory=Counter)
    broken: dict[tuple[str, str], list[int]] = msgspec.field(default_factory=dict)
    findings: list[Finding] = msgspec.field(default_factory=list)
    seconds: float = 0.0
    shrinking: bool = False
    lines: int = 0
    variants: int = 0
    coverage: Coverage = Coverage()
    smallest: Callable[[], Finding] | None = None


class Findings(Generator[Finding, None, None]):
    """The findings of a search, which goes on whenever the next one is asked for."""

    def __init__(self, searching: Generator[SearchProgress, None, None]) -> None:
        self._searching, self._tried, self._yielded = searching, SearchProgress(), 0
        self._has_warned = False

    @property
    def coverage(self) -> Coverage:
        """What the schedules so far have reached, and what not."""
        return self._tried.coverage

    def send(self, value: None) -> Finding:
        """Return the next finding."""
        while self._yielded == len(self._tried.findings):
            try:
                self._tried = next(self._searching)
            except StopIteration:
                if self.coverage.lacking and not (self._tried.broken or self._has_warned):
                    self._has_warned = True
                    logging.getLogger("ringscope").warning(self.coverage.lacking_text)
                raise
            except KeyboardInterrupt as stop:
                # A caller that was collecting the findings in a list has lost them.
                for finding in self._tried.findings:
                    stop.add_note(f"Found before Ctrl-C:\n{finding.conf}")
                raise
        self._yielded += 1
        return self._tried.findings[self._yielded - 1]

    def throw(self, *error: Any) -> Finding:
        """End the search with an exception, as `close` does."""
        self._yielded = len(self._tried.findings)
        self._searching.throw(*error)
        return next(self)


def hunt(
    plan: SchedulePlan | None = None,
    *,
    findings: int = 1,
    schedules: int | None = 2000,
    seconds: float | None = None,
    first: int = 0,
    promise: Names = (),
    executor: Executor | None = None,
    within: RunContext = nullcontext,
) -> Findings:
    """Search for runs that violate a guarantee, and yield each after shrinking it.

    plan: the schedules to run: `RandomSchedules` (the default, from a quiet scenario) or
    `ExhaustiveSchedules`.  The search starts with schedule `first` and ends after `findings`,
    `schedules` or `seconds`, whichever comes first.  A run that is being shrunk when the time is
    over is yielded as it is.  The first schedule is always finished.
    promise: names of properties that must hold whatever happens, in addition to the guarantees in
    `ringscope.hunting.guarantees`.  A violation of the same kind as an earlier one is not yielded.
    executor: any of `concurrent.futures`; without one this process does the work, with the same
    findings.
    within: returns a context manager around each run, for example one that plants a bug; worker
    processes must be able to import it.
    Afterwards the `coverage` of the result tells what the search has reached and checked.  If its
    `lacking` names a property, the search has not passed, and a warning is logged.
    After Ctrl-C during shrinking, the smallest run so far is yielded before `KeyboardInterrupt`.
    Raises `ScenarioError` for an unknown name or an impossible number, and for a user's node that
    does not play the same run twice.

    Examples:
        >>> from ringscope.hunting import RandomSchedules, hunt, quiet_scenario
        >>> plan = RandomSchedules(quiet_scenario(), faults=["loss", "crash"])
        >>> for finding in hunt(plan, findings=3, seconds=60):
        ...     print(finding.broken.text, finding.conf, sep="\n")
    """
    plan = RandomSchedules(quiet_scenario()) if plan is None else plan
    return Findings(search(plan, findings, schedules, seconds, first, promise, executor, within))


def search(
    plan: SchedulePlan,
    findings: int = 1,
    schedules: int | None = 2000,
    seconds: float | None = None,
    first: int = 0,
    promise: Names = (),
    executor: Executor | None = None,
    within: RunContext = nullcontext,
) -> Generator[SearchProgress, None, None]:
    """Like `hunt`, but yield the progress repeatedly.

    findings: with 0, violations are only counted.
    """
    findings = _as_whole(inf if findings is None else findings)
    check_whole("findings", findings, 0)
    first = _read_from_zero("first", first, plan.count - 1 if plan.count else None)
    if schedules is not None:
        check_whole("schedules", schedules, 1)
    deadline = _deadline_after(seconds)
    check_assumptions(plan)
    with _silently(within):
        sample = _sample(plan, first)
    promise = read_promise(promise, sample)
    ends = [first + schedules if schedules is not None else None, plan.count]
    end = min((end for end in ends if end is not None), default=None)
    job = _Job(plan, sample, promise, within, first)
    return _searching(job, findings, end, deadline - now(), executor)


@contextmanager
def preparing(seconds: float | None) -> Iterator[Callable[[], float | None]]:
    """Return a context for work before the first schedule, which counts towards `seconds`.

    Its function returns the seconds that are left.
    """
    deadline = _deadline_after(seconds)
    yield lambda: None if seconds is None else max(0.0, deadline - now())


def _deadline_after(seconds: float | None) -> float:
    if seconds is None:
        return inf
    check_seconds(seconds)
    return now() + max(0.0, float(seconds))


def _sample(plan: SchedulePlan, first: int) -> Scenario:
    """Return a scenario of `plan`; to make a schedule, the swarm has to play it."""
    if isinstance(plan, RandomSchedules) and profile_of(plan.scenario).run_cost > 1:
        return plan.scenario
    return plan.schedule(first).scenario


class _Job(NamedTuple):
    """What each task of a search knows; `deadline`: as for `until`."""

    plan: SchedulePlan
    sample: Scenario
    promise: Collection[str]
    within: RunContext
    first: int
    deadline: float = inf

    @property
    def judge(self) -> FindViolation:
        """Judges the variants of a run."""
        return partial(find_violation, promise=self.promise, is_lean=True)

    @contextmanager
    def playing(self, grace: float = GRACE_SECONDS) -> Iterator[None]:
        """Return the context for the runs of a finding."""
        with until(self.deadline + grace), exclusively(self.sample.code), self.within():
            yield


def _searching(
    job: _Job, findings: int, end: int | None, seconds: float, executor: Executor | None
) -> Generator[SearchProgress, None, None]:
    """Do the work of `search`, which is no generator so that it refuses bad arguments at once."""
    begun, shrinking, tried, reached = now(), 0.0, SearchProgress(), Reached()
    job = job._replace(deadline=begun + seconds)
    kinds: set[object] = set()
    if profile_of(job.sample).is_unknown_code:
        if difference := find_nondeterminism(job.sample):
            raise ScenarioError(difference)
        job = job._replace(within=partial(_silently, job.within))
    # After the deadline the batches that have begun are still awaited: they may have violations.
    batches = map_parallel(partial(_run_batch, job), _batches(job, end), executor, max_ahead=AHEAD)
    with closing(batches):
        for batch in batches:
            worth_shrinking = _count(job, batch, tried, reached)
            tried.seconds = now() - begun - shrinking
            for violated in worth_shrinking:
                if len(tried.findings) >= (findings if now() < job.deadline else min(findings, 1)):
                    break
                tried.shrinking, since = True, now()
                finding = yield from _examine(job, violated, tried, executor)
                tried.shrinking, tried.smallest = False, None
                shrinking += now() - since
                if (kind := _kind_of(finding)) not in kinds:
                    kinds.add(kind)
                    tried.findings.append(finding)
            if batch.faults:
                yield tried
            if batch.error:
                raise batch.error
            if findings and len(tried.findings) >= findings:
                return
    if not tried.schedules:
        raise ScenarioError(
            "no schedule was tried, so nothing has passed; give the plan at least one"
        )
    if not tried.broken:
        profile_of(job.sample).check_judged()


def _count(job: _Job, batch: "_Batch", tried: SearchProgress, reached: Reached) -> list[Violated]:
    """Add a batch to what has been `tried`; return its violations of which few are alike."""
    if not batch.faults:
        return []
    # The deadline leaves gaps between the batches.
    gap, states = batch.first - job.first - tried.schedules.total(), batch.reached.states
    states.update({state: number - gap for state, number in states.items()})
    tried.schedules.update(batch.faults)
    reached.add(batch.reached)
    numbers = range(job.first, job.first + tried.schedules.total())
    tried.coverage = coverage_of(job.sample, reached, numbers, job.promise)
    rare = []
    for violated in batch.broken:
        alike = tried.broken.setdefault((violated.faults, violated.broken.property), [])
        alike.append(violated.number)
        # The swarm is most of a search, so it stands for several classes.
        if len(alike) <= MAX_ALIKE * (3 if violated.faults == SWARM else 1):
            rare.append(violated)
    return rare


def _kind_of(finding: Finding) -> object:
    """Return what findings share that would tell the user nothing new."""
    if not finding.is_repeatable:
        return violation_kind(finding.broken)
    verbs = [one.verb() for one in parse_scenario(finding.conf, "finding").timeline]
    return violation_kind(finding.broken), *verbs


def _examine(
    job: _Job, violated: Violated, tried: SearchProgress, executor: Executor | None
) -> Generator[SearchProgress, None, Finding]:
    """Shrink a violation, and return its finding, whatever goes wrong on the way."""
    small = ShrinkState(violated.scenario, violated.seed, violated.broken, job.judge)
    try:
        for small in _shrinking(job, small, violated, executor):  # noqa: B020
            tried.lines, tried.variants = len(small.actions), small.runs
            tried.smallest = partial(_cut_short, job, violated, small)
            yield tried
        finding = _call(executor, _finish, job, violated, small)
        # In this process a node's sets of texts have another order than in the worker.
        if executor and profile_of(job.sample).is_unknown_code:
            with suppress(OutOfTimeError):
                _check_repeats(job, _shrunk(violated, small), "in another process")
    except KeyboardInterrupt:
        tried.findings.append(_cut_short(job, violated, small))  # the workers are busy
        yield tried
        raise
    except OutOfTimeError:
        return _call(executor, _cut_short, job, violated, small)
    except _NotRepeatedError as error:
        run, caveat = error.args
        return replace(_unexplained(run, caveat), is_repeatable=False)
    except ScenarioError as error:  # such as of a program that differs from its tape
        return _unexplained(_shrunk(violated, small), f"{CUT_SHORT} The reason: {error}")
    return finding


def _shrinking(
    job: _Job, small: ShrinkState, violated: Violated, executor: Executor | None
) -> Iterator[ShrinkState]:
    """Yield the smallest run so far, before the first step of shrinking and after each."""
    yield small
    _call(executor, _check_repeats, job, violated, "again")
    while True:
        while small.steps:
            yield (small := _call(executor, _shrink_step, job, small))
        if not (simpler := _call(executor, _without_faults, job, small)):
            return
        small = simpler


def _shrunk(violated: Violated, small: ShrinkState) -> Violated:
    return violated._replace(broken=small.broken, scenario=small.scenario, seed=small.seed)


def _unexplained(run: Violated, caveat: str) -> Finding:
    """Return a finding for which nothing is played."""
    return make_finding(run.scenario, run.seed, run.broken, run.number, run.faults, (), caveat)


def _call(executor: Executor | None, work: Callable[..., T], *arguments: object) -> T:
    task = partial(work, *arguments)
    return task() if executor is None else result_of(executor.submit(same_release(task)))


def _batches(job: _Job, end: int | None) -> Iterator[range]:
    """Yield the numbers of the schedules before `end`, while there is time; None: without end."""
    size = max(1, BATCH // profile_of(job.sample).run_cost)
    starts = count(job.first, size) if end is None else range(job.first, end, size)
    for start in takewhile(lambda start: start == job.first or now() < job.deadline, starts):
        yield range(start, start + size if end is None else min(start + size, end))


# --- in worker processes --------------------------------------------------------------------------


class _Batch(NamedTuple):
    """Classes of the schedules from `first` on, those with a violation, and what they have reached.

    error: what has ended the batch, and ends the search.
    """

    first: int
    faults: Sequence[str]
    broken: Sequence[Violated]
    reached: Reached
    error: ScenarioError | None = None


class _NotRepeatedError(Exception):
    """Its arguments are the run to report, and the sentences on it."""


def _run_batch(job: _Job, numbers: range) -> _Batch:
    """Run the schedules with these `numbers`, as far as there is time."""
    plan, faults, found, reached = job.plan, list[str](), list[Violated](), Reached()
    batch = _Batch(numbers[0], faults, found, reached)
    with profile_of(job.sample).probing(), job.within(), suppress(OutOfTimeError):
        for number in numbers:
            try:
                # The first schedule is always finished, so that no search ends without a result.
                with until(inf if number == job.first else job.deadline), deferred_gc():
                    drawn, violated = attempt(plan, number, job.promise, reached)
                if gives_cause(drawn.scenario):
                    run = (drawn.played, number) if isinstance(drawn, Swarm) else drawn[:2]
                    check_played(*run)
            except ScenarioError as error:
                return batch._replace(error=error)
            faults.append(SWARM if isinstance(drawn, Swarm) else drawn.faults)
            found += [violated] if violated else []
            if isinstance(drawn, Swarm) and isinstance(plan, RandomSchedules):
                reached.failing_sizes.update(failing_sizes(plan.scenario))
    return batch


def _shrink_step(job: _Job, small: ShrinkState) -> ShrinkState:
    # What the step has achieved is kept; the next task finds that the time is over.
    with job.playing(), suppress(OutOfTimeError):
        small.take_step()
    return small


def _without_faults(job: _Job, small: ShrinkState) -> ShrinkState | None:
    with suppress(OutOfTimeError), job.playing(grace=0):
        return without_faults(small, job.judge)
    return None


def _cut_short(job: _Job, violated: Violated, small: ShrinkState) -> Finding:
    """Return the smallest run so far as a finding."""
    with job.playing(grace=inf), suppress(ScenarioError):
        small = small.cut_short()
    return _unexplained(_shrunk(violated, small), CUT_SHORT)


def _finish(job: _Job, violated: Violated, small: ShrinkState) -> Finding:
    number, faults, broken, scenario, seed = shrunk = _shrunk(violated, small)
    saved = parse_scenario(_unexplained(shrunk, CUT_SHORT).conf, "finding")
    _check_repeats(job, shrunk._replace(scenario=saved), "again after shrinking", violated)
    plan = job.plan
    if not isinstance(plan, RandomSchedules):
        plan = RandomSchedules(getattr(plan, "scenario", scenario))
    with job.playing():
        needs = profile_of(scenario).needs(seed, broken)
        needs = tried_needs(needs, shrunk, plan, job.promise, job.deadline)
        return make_finding(scenario, seed, broken, number, faults, needs)


def _check_repeats(job: _Job, run: Violated, how: str, instead: Violated | None = None) -> None:
    """Raise `_NotRepeatedError` unless a run that is played in full shows its violation.

    how: it is played, in words.  instead: the run to report then.
    """
    with job.playing():
        again = find_violation(run.scenario, run.seed, job.promise)
    if again == run.broken:
        return
    result = "nothing"
    if again:
        result = f"the property {again.property} in another way, at tick {again.tick}"
    cure = "Please report this as a bug of Ringscope."
    if advice := profile_of(run.scenario).repeat_advice():
        cure = f"The code may depend on chance; {advice}. If not, {cure[0].lower()}{cure[1:]}"
    raise _NotRepeatedError(
        instead or run,
        f"This did not repeat: when schedule {run.number} was played {how}, it violated {result}. "
        f"So these lines may not show it. {cure}",
    )


@contextmanager
def _silently(within: RunContext) -> Iterator[None]:
    """Drop what a node prints; thousands of runs would bury the findings."""
    # Threads share one stdout, and would restore each other's.
    is_first = sys.stdout is not None
    with within(), redirect_stdout(None) if is_first else nullcontext():
        yield
