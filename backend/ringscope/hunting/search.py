"""The failure search: runs many schedules and shrinks those that violate a guarantee."""

import os
import sys
from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterator, Sequence
from concurrent.futures import Executor
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext, redirect_stdout
from functools import partial
from itertools import count
from time import monotonic
from typing import Any, NamedTuple, TypeVar

import msgspec

from ringscope.compat import same_release
from ringscope.hunting.arguments import Names, check_seconds, check_whole
from ringscope.hunting.coverage import Coverage, CoverageWatcher, Reached, coverage_of
from ringscope.hunting.finding import Finding, make_finding
from ringscope.hunting.guarantees import (
    first_violation,
    play_unwatched,
    read_promise,
    violation_kind,
)
from ringscope.hunting.node_schedules import SWARM
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.schedules import (
    RandomSchedules,
    Schedule,
    SchedulePlan,
    check_assumptions,
    quiet_scenario,
)
from ringscope.hunting.shrink import ShrinkState
from ringscope.hunting.swarm import Swarm
from ringscope.hunting.violation import Violation
from ringscope.nodes.branches.recorder import exclusively
from ringscope.parallel.map import map_parallel
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.determinism import ADVICE, check_played, find_nondeterminism, gives_cause
from ringscope.simulation.play import EventDispatcher, deferred_gc, play

T = TypeVar("T")

#: Returns a context manager around each run; see `hunt`.
RunContext = Callable[[], AbstractContextManager[Any]]

#: Schedules given to a process at a time, and how many such batches are computed ahead:
#: few, since shrinking waits behind them.
BATCH = 8
AHEAD = 4 * (os.cpu_count() or 1)
#: How many violations of one property by one class of faults are shrunk.
MAX_ALIKE = 3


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

    @property
    def coverage(self) -> Coverage:
        """What the schedules so far have reached, and what not."""
        return self._tried.coverage

    def send(self, value: None) -> Finding:
        """Return the next finding."""
        while self._yielded == len(self._tried.findings):
            try:
                self._tried = next(self._searching)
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
    `schedules` or `seconds`, whichever comes first.
    promise: names of properties that must hold whatever happens; by default the guarantees of the
    store count, see `ringscope.hunting.guarantees`.  A violation of the same kind as an earlier one
    is not yielded.
    executor: any of `concurrent.futures`; without one this process does the work, with the same
    findings.
    within: returns a context manager around each run, for example one that plants a bug; worker
    processes must be able to import it.
    Afterwards the `coverage` of the result tells what the search has reached.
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
    check_whole("findings", findings, 0)
    check_whole("first", first, 0, plan.count - 1 if plan.count else None)
    if schedules is not None:
        check_whole("schedules", schedules, 1)
    if seconds is not None:
        check_seconds(seconds)
    check_assumptions(plan)
    ends = [first + schedules if schedules is not None else None, plan.count]
    end = min((end for end in ends if end is not None), default=None)
    with _silently(within):
        sample = plan.schedule(first).scenario
    promise = read_promise(promise, sample)
    return _searching(plan, sample, findings, first, end, seconds, promise, executor, within)


def _searching(
    plan: SchedulePlan,
    sample: Scenario,
    findings: int,
    first: int,
    end: int | None,
    seconds: float | None,
    promise: Collection[str],
    executor: Executor | None,
    within: RunContext,
) -> Generator[SearchProgress, None, None]:
    """Do the work of `search`, which is no generator so that it refuses bad arguments at once."""
    begun, shrinking, tried = monotonic(), 0.0, SearchProgress()
    kinds: set[object] = set()
    if is_unknown_code := profile_of(sample).is_unknown_code:
        if difference := find_nondeterminism(sample):
            raise ScenarioError(difference)
        within = partial(_silently, within)
    probed, within = partial(_probing, sample, within), partial(_playing, sample, within)
    work, reached = partial(_run_batch, plan, promise, probed), Reached()
    judge = partial(_find_violation, promise=promise, is_lean=True)
    with closing(map_parallel(work, _batches(first, end), executor, max_ahead=AHEAD)) as batches:
        for batch in batches:
            worth_shrinking = _count(batch, tried)
            reached.add(batch.reached)
            numbers = range(first, first + tried.schedules.total())
            tried.coverage = coverage_of(sample, reached, numbers)
            tried.seconds = monotonic() - begun - shrinking
            for violated in worth_shrinking:
                if len(tried.findings) >= findings:
                    break
                tried.shrinking, since = True, monotonic()
                small = ShrinkState(violated.scenario, violated.seed, violated.broken, judge)
                try:
                    for small in _shrinking(small, violated, promise, within, executor):  # noqa: B020
                        tried.lines, tried.variants = len(small.actions), small.runs
                        tried.smallest = partial(_cut_short, within, violated, small)
                        yield tried
                    finding = _call(executor, _finish, promise, within, violated, small)
                    # In this process a node's sets of texts have another order than in the worker.
                    if executor and is_unknown_code:
                        with within():
                            _check_repeats(finding, promise)
                except KeyboardInterrupt:
                    tried.findings.append(_cut_short(within, violated, small))
                    yield tried
                    raise
                tried.shrinking, tried.smallest = False, None
                shrinking += monotonic() - since
                kind = violation_kind(small.broken), tuple(one.verb() for one in small.actions)
                if kind not in kinds:
                    kinds.add(kind)
                    tried.findings.append(finding)
            yield tried
            if findings and len(tried.findings) >= findings:
                return
            if seconds is not None and monotonic() - begun >= seconds:
                return


def _count(batch: "_Batch", tried: SearchProgress) -> "list[_Violated]":
    """Add a batch to what has been `tried`; return its violations of which few are alike."""
    tried.schedules.update(batch.faults)
    rare = []
    for violated in batch.broken:
        alike = tried.broken.setdefault((violated.faults, violated.broken.property), [])
        alike.append(violated.number)
        # The swarm is most of a search, so it stands for several classes.
        if len(alike) <= MAX_ALIKE * (3 if violated.faults == SWARM else 1):
            rare.append(violated)
    return rare


def _shrinking(
    small: ShrinkState,
    violated: "_Violated",
    promise: Collection[str],
    within: RunContext,
    executor: Executor | None,
) -> Iterator[ShrinkState]:
    """Yield the smallest run so far, before the first step of shrinking and after each."""
    yield small
    if profile_of(small.scenario).is_unknown_code:
        _call(executor, _check_again, promise, within, violated)
    while small.steps:
        small = _call(executor, _shrink_step, within, small)
        yield small


def _cut_short(within: RunContext, violated: "_Violated", small: ShrinkState) -> Finding:
    """Return the smallest run so far as a finding, without the workers, which are busy."""
    with within():
        small = small.cut_short()
        origin = violated.number, violated.faults
        return make_finding(small.scenario, small.seed, small.broken, *origin, is_cut_short=True)


def _call(executor: Executor | None, work: Callable[..., T], *arguments: object) -> T:
    task = partial(work, *arguments)
    return task() if executor is None else executor.submit(same_release(task)).result()


# --- in worker processes --------------------------------------------------------------------------


class _Violated(NamedTuple):
    """A violation in schedule `number`."""

    number: int
    faults: str
    broken: Violation
    scenario: Scenario
    seed: int


class _Batch(NamedTuple):
    """Classes of some schedules, those of them with a violation, and what they have reached."""

    faults: Sequence[str]
    broken: Sequence[_Violated]
    reached: Reached


def _batches(first: int, end: int | None) -> Iterator[range]:
    """Yield the numbers of the schedules from `first` on, before `end`; None: without end."""
    for start in count(first, BATCH) if end is None else range(first, end, BATCH):
        yield range(start, start + BATCH if end is None else min(start + BATCH, end))


def _find_violation(
    scenario: Scenario,
    seed: int,
    promise: Collection[str],
    drive: Callable[[Cluster, EventDispatcher], object] = play_unwatched,
    reached: Reached | None = None,
    is_lean: bool = False,
) -> Violation | None:
    """Return the first violation of a run; that of a buggy store only if its bug is the cause.

    reached: counts the run if it is excused or too hard to judge.
    is_lean: see `first_violation`; `_check_repeats` confirms each finding.
    """
    unjudged, excused, unchecked = reached.notes if reached else (None, None, None)
    broken = first_violation(scenario, seed, promise, drive, unjudged, excused, unchecked, is_lean)
    if broken is None or promise or scenario.store == Scenario.store:
        return broken
    return None if first_violation(scenario.with_(store=None), seed) else broken


def _run_batch(
    plan: SchedulePlan, promise: Collection[str], within: RunContext, numbers: range
) -> _Batch:
    """Run the schedules with these `numbers`."""
    faults, found, reached = [], [], Reached()
    with within(), deferred_gc():
        for number in numbers:
            drawn = plan.draw(number) if type(plan) is RandomSchedules else plan.schedule(number)
            faults.append(SWARM if isinstance(drawn, Swarm) else drawn.faults)
            if violated := _run(drawn, number, promise, reached):
                found.append(violated)
            if gives_cause(drawn.scenario):
                check_played(*(drawn.played, number) if isinstance(drawn, Swarm) else drawn[:2])
    return _Batch(faults, found, reached)


def _run(
    drawn: Schedule | Swarm, number: int, promise: Collection[str], reached: Reached
) -> _Violated | None:
    """Play schedule `number`, add to what has been `reached`, and return its violation."""

    def drive(cluster: Cluster, observers: EventDispatcher) -> None:
        watcher = CoverageWatcher(cluster, reached)
        if isinstance(drawn, Swarm):
            drawn.play(cluster, observers, watcher)
        else:
            play(cluster, observers)
        watcher.report(number)

    if isinstance(drawn, Schedule):
        broken = _find_violation(drawn.scenario, drawn.seed, promise, drive, reached, is_lean=True)
        return _Violated(number, drawn.faults, broken, *drawn[:2]) if broken else None
    seen = first_violation(drawn.scenario, number, promise, drive, *reached.notes, is_lean=True)
    if seen is None:
        return None
    # What counts is the run of the swarm's text.  It differs from the played one only if the swarm
    # has contradicted the user's lines, or if a node does not repeat itself (see `_check_again`).
    # Besides, the lines of replays may put off the tick from which liveness is due.
    scenario = drawn.played
    must_repeat = profile_of(scenario).is_unknown_code and not (
        drawn.scenario.timeline or drawn.replayed
    )
    broken = _find_violation(scenario, number, promise) or (seen if must_repeat else None)
    return _Violated(number, SWARM, broken, scenario, number) if broken else None


def _check_again(promise: Collection[str], within: RunContext, violated: _Violated) -> None:
    number, _, broken, scenario, seed = violated
    with within():
        if _find_violation(scenario, seed, promise) != broken:
            raise _not_repeated(scenario, number, broken)


def _shrink_step(within: RunContext, small: ShrinkState) -> ShrinkState:
    with within():
        small.take_step()
    return small


def _finish(
    promise: Collection[str], within: RunContext, violated: _Violated, small: ShrinkState
) -> Finding:
    number, faults = violated.number, violated.faults
    with within():
        finding = make_finding(small.scenario, small.seed, small.broken, number, faults)
        _check_repeats(finding, promise)
    return finding


def _check_repeats(finding: Finding, promise: Collection[str]) -> None:
    """Raise `ScenarioError` unless the text of a finding shows its violation."""
    scenario = parse_scenario(finding.conf, "finding")
    if _find_violation(scenario, scenario.seed, promise) != finding.broken:
        raise _not_repeated(scenario, finding.schedule, finding.broken)


def _not_repeated(scenario: Scenario, number: int, broken: Violation) -> ScenarioError:
    is_unknown_code = profile_of(scenario).is_unknown_code
    advice = ADVICE if is_unknown_code else "please report this as a bug of Ringscope"
    return ScenarioError(
        f"schedule {number} violated the property {broken.property} at tick {broken.tick}, but "
        f"not in the same way when it was played again; {advice}"
    )


@contextmanager
def _probing(sample: Scenario, within: RunContext) -> Iterator[None]:
    with profile_of(sample).probing(), within():
        yield


@contextmanager
def _playing(sample: Scenario, within: RunContext) -> Iterator[None]:
    with exclusively(sample.code), within():
        yield


@contextmanager
def _silently(within: RunContext) -> Iterator[None]:
    """Drop what a node prints; thousands of runs would bury the findings."""
    # Threads share one stdout, and would restore each other's.
    is_first = sys.stdout is not None
    with within(), redirect_stdout(None) if is_first else nullcontext():
        yield
