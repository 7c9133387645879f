"""The main loop of the failure search: run many schedules, and shrink those with a violation.

Schedules run in batches, optionally in worker processes. A violating run is first repeated to
confirm it, then shrunk step by step, and finally explained. `hunt` yields the findings, and
`search` yields progress reports.
"""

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
from itertools import count
from math import inf
from typing import Any, NamedTuple, TypeVar

import msgspec
from msgspec.structs import replace

from ringscope.compat import same_release
from ringscope.course._subject import describe_subjects, subject_of
from ringscope.hunting.arguments import (
    Names,
    _as_whole,
    _read_non_negative,
    check_seconds,
    check_whole,
)
from ringscope.hunting.attempts import Violated, attempt, find_violation
from ringscope.hunting.coverage import Coverage, Reached, coverage_of, initial_coverage
from ringscope.hunting.finding import CUT_SHORT, Finding, make_finding
from ringscope.hunting.group_sizes import find_failing_size
from ringscope.hunting.guarantees import read_promise, shows_activity, violation_kind
from ringscope.hunting.need_trials import tried_needs, without_faults
from ringscope.hunting.node_schedules import SWARM
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.schedules import (
    RandomSchedules,
    Schedule,
    SchedulePlan,
    check_assumptions,
    quiet_scenario,
)
from ringscope.hunting.shrink import FindViolation, ShrinkState
from ringscope.hunting.survey import failing_sizes
from ringscope.hunting.swarm import Swarm
from ringscope.nodes.branches.recorder import exclusively
from ringscope.parallel.map import map_parallel
from ringscope.phrasing import pluralize, pre_html
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.determinism import check_played, find_nondeterminism, needs_recheck
from ringscope.simulation.play import deferred_gc
from ringscope.system.signals import result_of
from ringscope.time_limit import OutOfTimeError, now, until

T = TypeVar("T")

#: Returns a context manager in which runs are executed; see `within` in `hunt`.
RunContext = Callable[[], AbstractContextManager[Any]]

#: The number of schedules in a batch, and the number of batches that are submitted in advance. Both
#: are small, because shrinking has to wait for the queued batches.
BATCH = 8
AHEAD = 4 * (os.cpu_count() or 1)
#: The maximum number of violations that are shrunk for each pair of fault class and property.
MAX_ALIKE = 3
#: How long a search may exceed its time limit in order to shrink a violation.
GRACE_SECONDS = 2.0


class SearchProgress(msgspec.Struct):
    """The current state of a failure search, which `search` updates in place.

    Attributes:
        schedules: The number of generated scenarios tried, by their kind of faults, such as "loss".
        broken: The numbers of the scenarios with a violation, by (kind of faults, property).
        seconds: The time spent so far, not counting shrinking.
        shrinking: Whether the search is simplifying (*shrinking*) a scenario with a violation.
        lines: While shrinking, the number of actions left in the scenario.
        variants: While shrinking, the number of simpler scenarios tried so far.
        coverage: What the runs have exercised so far.
        smallest: While shrinking, a function that returns a report on the smallest scenario so far.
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
    """An iterator over the bugs that a search finds. Iterating over it drives the search."""

    def __init__(
        self, searching: Generator[SearchProgress, None, None], plan: SchedulePlan | None = None
    ) -> None:
        self._searching = searching
        self._progress = SearchProgress()
        self._yielded = 0
        self._tested = ""
        if plan is not None:
            scenario = getattr(plan, "scenario", None) or plan.schedule(0).scenario
            self._tested = describe_subjects([subject_of(scenario)])
            self._progress.coverage = initial_coverage(scenario)
        self._has_warned = False

    def __repr__(self) -> str:
        """Describe what the search has found so far, without continuing it."""
        tried = self._progress.schedules.total()
        found = self._progress.findings
        if not tried:
            return "This search has not tried a schedule yet. To run it, use list() or a for loop."
        violating = sum(map(len, self._progress.broken.values()))
        headline = (
            f"{pluralize(len(found), 'finding')}: {violating:,} of "
            f"{pluralize(tried, 'schedule')} violated a guarantee."
        )
        lacking = "" if violating else self.coverage.lacking_text
        return "\n".join(filter(None, [headline, self._tested, lacking, *map(repr, found)]))

    def _repr_html_(self) -> str:
        return pre_html(repr(self))

    @property
    def coverage(self) -> Coverage:
        """A report on the code, states and properties that the search has exercised so far."""
        return self._progress.coverage

    def send(self, value: None) -> Finding:
        """Continue the search and return the next finding, or raise `StopIteration` at the end."""
        while self._yielded == len(self._progress.findings):
            try:
                self._progress = next(self._searching)
            except StopIteration:
                if self.coverage.lacking and not (self._progress.broken or self._has_warned):
                    self._has_warned = True
                    logging.getLogger("ringscope").warning(self.coverage.lacking_text)
                raise
            except KeyboardInterrupt as stop:
                # A caller that runs `list(hunt())` would otherwise lose the findings so far.
                for finding in self._progress.findings:
                    stop.add_note(f"Found before Ctrl-C:\n{finding.conf}")
                raise
        self._yielded += 1
        return self._progress.findings[self._yielded - 1]

    def throw(self, *error: Any) -> Finding:
        """Raise an exception inside the search to end it. `close` calls this method."""
        self._yielded = len(self._progress.findings)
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
    r"""Search for runs that violate a guarantee, and yield each one after shrinking it.

    The search ends at the first limit that it reaches: `findings`, `schedules` or `seconds`. A
    finding is skipped if an earlier one has the same kinds of violation and actions. If time runs
    out during shrinking, the smallest run so far is yielded. The same happens on Ctrl-C, before
    `KeyboardInterrupt` is raised.

    Args:
        plan: The schedules to run, usually `RandomSchedules` or `ExhaustiveSchedules`. The default
            is random schedules for the built-in store.
        findings: The number of findings after which to stop.
        schedules: The maximum number of schedules, or None for no limit.
        seconds: The time limit, or None. The first schedule is always finished.
        first: The number of the first schedule.
        promise: The names of properties that must hold even under extreme faults, beyond the
            guarantees in `ringscope.hunting.guarantees`.
        executor: Any `concurrent.futures` executor, or None to work in this process. Without a time
            limit, the findings are the same either way.
        within: Returns a context manager in which runs are executed, for example to plant a bug.
            Worker processes must be able to import it.

    Returns:
        An iterator over the findings. Its `coverage` shows what the search has reached and checked.
        If `coverage.lacking` names a property, the search has not passed, and a warning is logged.

    Raises:
        ScenarioError: If a name is unknown, a number is invalid, or a user's node is not
            deterministic.

    Examples:
        >>> from ringscope.hunting import RandomSchedules, hunt, quiet_scenario
        >>> plan = RandomSchedules(quiet_scenario(), faults=["loss", "crash"])
        >>> for finding in hunt(plan, findings=3, seconds=60):
        ...     print(finding.broken.text, finding.conf, sep="\n")
    """
    plan = RandomSchedules(quiet_scenario()) if plan is None else plan
    searching = search(plan, findings, schedules, seconds, first, promise, executor, within)
    return Findings(searching, plan)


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
    """Run a failure search, and yield its progress after each batch and each shrinking step.

    The arguments are those of `hunt`. With `findings=0`, violations are counted but not shrunk.
    """
    findings = _as_whole(inf if findings is None else findings)
    check_whole("findings", findings, 0)
    first = _read_non_negative("first", first, plan.count - 1 if plan.count else None)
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
    """Time the preparation of a search, so that it counts towards the limit of `seconds`.

    The context yields a function that returns the remaining seconds, or None if there is no limit.
    """
    deadline = _deadline_after(seconds)
    yield lambda: None if seconds is None else max(0.0, deadline - now())


def _deadline_after(seconds: float | None) -> float:
    if seconds is None:
        return inf
    check_seconds(seconds)
    return now() + max(0.0, float(seconds))


def _sample(plan: SchedulePlan, first: int) -> Scenario:
    """Return a typical test scenario of `plan`, normally the one with the number `first`.

    For slow peers we use `plan.scenario`, since some faults are generated by simulating the run.
    """
    if isinstance(plan, RandomSchedules) and profile_of(plan.scenario).run_cost > 1:
        return plan.scenario
    return plan.schedule(first).scenario


class _Job(NamedTuple):
    """The settings of a search that are passed to each of its worker tasks.

    Attributes:
        sample: A representative scenario, which determines the kind of peer.
        deadline: The time at which the search ends, on the clock of `time_limit.now`.
    """

    plan: SchedulePlan
    sample: Scenario
    promise: Collection[str]
    within: RunContext
    first: int
    deadline: float = inf

    @property
    def judge(self) -> FindViolation:
        """A function that runs a scenario with a seed, and returns its violation or None."""
        return partial(find_violation, promise=self.promise, is_lean=True)

    @contextmanager
    def playing(self, grace: float = GRACE_SECONDS) -> Iterator[None]:
        """Set up the time limit and the user's context for the extra runs that analyse a bug.

        These runs may continue for `grace` seconds after the deadline of the search.
        """
        with until(self.deadline + grace), exclusively(self.sample.code), self.within():
            yield


def _searching(
    job: _Job, findings: int, end: int | None, seconds: float, executor: Executor | None
) -> Generator[SearchProgress, None, None]:
    """Run test scenarios up to number `end`, until `findings` bugs are found or time runs out.

    This generator is separate from `search`, so that `search` can reject bad arguments at once.
    """
    begun = now()
    shrinking = 0.0
    progress = SearchProgress()
    reached = Reached()
    job = job._replace(deadline=begun + seconds)
    kinds: set[object] = set()
    if profile_of(job.sample).is_unknown_code:
        if difference := find_nondeterminism(job.sample):
            raise ScenarioError(difference)
        job = job._replace(within=partial(_silently, job.within))
    # Batches that started before the deadline are still awaited, since they may contain violations.
    batches = map_parallel(partial(_run_batch, job), _batches(job, end), executor, max_ahead=AHEAD)
    with closing(batches):
        for batch in batches:
            if not (reached.checks.has_activity or batch.reached.checks.has_activity):
                numbers = range(batch.first, batch.first + len(batch.faults))
                reached.checks.has_activity = _call(executor, _has_activity, job, numbers)
            worth_shrinking = _record_batch(job, batch, progress, reached)
            progress.seconds = now() - begun - shrinking
            for violated in worth_shrinking:
                # After the deadline, we shrink only if the search would otherwise have no finding.
                wanted = findings if now() < job.deadline else min(findings, 1)
                if len(progress.findings) >= wanted:
                    break
                progress.shrinking = True
                since = now()
                finding = yield from _examine(job, violated, progress, executor)
                progress.shrinking = False
                progress.smallest = None
                shrinking += now() - since
                kind = _kind_of(finding)
                if kind not in kinds:
                    kinds.add(kind)
                    progress.findings.append(finding)
            if batch.faults:
                yield progress
            if batch.error:
                raise batch.error
            if findings and len(progress.findings) >= findings:
                return
    if not progress.schedules:
        raise ScenarioError(
            "no schedule was tried, so nothing has passed; the search plan needs at least one "
            "schedule"
        )
    if not progress.broken:
        profile_of(job.sample).check_judged()


def _record_batch(
    job: _Job, batch: "_Batch", progress: SearchProgress, reached: Reached
) -> list[Violated]:
    """Add `batch` to the progress and the coverage, and return the violations worth shrinking.

    A violation is skipped if several earlier ones had the same property and kind of faults.
    """
    if not batch.faults:
        return []
    # The deadline can cut a batch short, so we renumber the states to close the gap.
    gap = batch.first - job.first - progress.schedules.total()
    states = batch.reached.states
    states.update({state: number - gap for state, number in states.items()})
    progress.schedules.update(batch.faults)
    reached.add(batch.reached)
    numbers = range(job.first, job.first + progress.schedules.total())
    progress.coverage = coverage_of(job.sample, reached, numbers, job.promise)
    worth_shrinking = []
    for violated in batch.broken:
        alike = progress.broken.setdefault((violated.faults, violated.broken.property), [])
        alike.append(violated.number)
        # The swarm makes up most schedules, so it gets the allowance of three classes.
        if len(alike) <= MAX_ALIKE * (3 if violated.faults == SWARM else 1):
            worth_shrinking.append(violated)
    return worth_shrinking


def _kind_of(finding: Finding) -> object:
    """Return a key that is equal for findings that are duplicates of each other."""
    if not finding.is_repeatable:
        return violation_kind(finding.broken)
    verbs = [action.verb() for action in parse_scenario(finding.conf, "finding").timeline]
    return violation_kind(finding.broken), *verbs


def _examine(
    job: _Job, violated: Violated, progress: SearchProgress, executor: Executor | None
) -> Generator[SearchProgress, None, Finding]:
    """Simplify the failing run `violated` while yielding progress, and return a report on it.

    If that fails or time runs out, the report has the smallest run so far. On Ctrl-C, that report
    is added to the progress and yielded before the exception is raised again.
    """
    state = ShrinkState(violated.scenario, violated.seed, violated.broken, job.judge)
    try:
        for state in _shrinking(job, state, violated, executor):  # noqa: B020
            progress.lines = len(state.actions)
            progress.variants = state.runs
            progress.smallest = partial(_cut_short, job, violated, state)
            yield progress
        finding = _call(executor, _finish, job, violated, state)
        # Sets of strings are ordered differently here than in the worker, so this reveals code that
        # depends on their order.
        if executor and profile_of(job.sample).is_unknown_code:
            with suppress(OutOfTimeError):
                _check_repeats(job, _shrunk(violated, state), "in another process")
    except KeyboardInterrupt:
        # We do this in the current process, because the workers are busy.
        progress.findings.append(_cut_short(job, violated, state))
        yield progress
        raise
    except OutOfTimeError:
        return _call(executor, _cut_short, job, violated, state)
    except _NotRepeatedError as error:
        run, caveat = error.args
        return replace(_unexplained(run, caveat), is_repeatable=False)
    except ScenarioError as error:  # For example, a program behaved differently from its recording.
        return _unexplained(_shrunk(violated, state), f"{CUT_SHORT} The reason: {error}")
    return finding


def _shrinking(
    job: _Job, state: ShrinkState, violated: Violated, executor: Executor | None
) -> Iterator[ShrinkState]:
    """Shrink `state` step by step. Yield it at the start and again after each step."""
    yield state
    _call(executor, _check_repeats, job, violated, "again")
    while True:
        while state.steps:
            state = _call(executor, _shrink_step, job, state)
            yield state
        simpler = _call(executor, _without_faults, job, state)
        if not simpler:
            return
        state = simpler


def _shrunk(violated: Violated, state: ShrinkState) -> Violated:
    return violated._replace(broken=state.broken, scenario=state.scenario, seed=state.seed)


def _unexplained(run: Violated, caveat: str) -> Finding:
    """Return a quick report on the failing `run`, with the warning `caveat` and no analysis."""
    return make_finding(run.scenario, run.seed, run.broken, run.number, run.faults, (), caveat)


def _call(executor: Executor | None, work: Callable[..., T], *arguments: object) -> T:
    task = partial(work, *arguments)
    return task() if executor is None else result_of(executor.submit(same_release(task)))


def _batches(job: _Job, end: int | None) -> Iterator[range]:
    """Yield ranges of schedule numbers, until number `end` or the deadline is reached.

    If `end` is None, only the deadline applies. The first range is yielded even after the deadline.
    """
    size = max(1, BATCH // profile_of(job.sample).run_cost)
    starts = count(job.first, size) if end is None else range(job.first, end, size)
    for start in starts:
        is_in_time = start == job.first or now() < job.deadline
        if not is_in_time:
            return
        stop = start + size if end is None else min(start + size, end)
        yield range(start, stop)


# --- in worker processes --------------------------------------------------------------------------


class _Batch(NamedTuple):
    """The results of running consecutive test scenarios, starting with number `first`.

    Attributes:
        faults: For each completed run, the kind of faults that it had, such as "loss".
        broken: The runs that violated a guarantee.
        reached: The coverage of the runs.
        error: The error that ended the batch early, if any. It also ends the search.
    """

    first: int
    faults: Sequence[str]
    broken: Sequence[Violated]
    reached: Reached
    error: ScenarioError | None = None


class _NotRepeatedError(Exception):
    """Raised if a violation does not recur. Its `args` are the run to report and an explanation."""


def _run_batch(job: _Job, numbers: range) -> _Batch:
    """Run the schedules with these `numbers`, stopping early at the deadline or on an error."""
    plan = job.plan
    faults = list[str]()
    found = list[Violated]()
    reached = Reached()
    batch = _Batch(numbers[0], faults, found, reached)
    with profile_of(job.sample).probing(), job.within(), suppress(OutOfTimeError):
        for number in numbers:
            try:
                instead = _try_sizes(job, reached) if number == 0 else None
                # The first schedule is always finished, so that no search ends without a result.
                with until(inf if number == job.first else job.deadline), deferred_gc():
                    drawn, violated = attempt(plan, number, job.promise, reached, instead)
                if needs_recheck(drawn.scenario):
                    if isinstance(drawn, Swarm):
                        check_played(drawn.played, number)
                    else:
                        check_played(drawn.scenario, drawn.seed)
            except ScenarioError as error:
                return batch._replace(error=error)
            faults.append(SWARM if isinstance(drawn, Swarm) else drawn.faults)
            if violated:
                found.append(violated)
            if isinstance(drawn, Swarm) and isinstance(plan, RandomSchedules):
                reached.failing_sizes.update(failing_sizes(plan.scenario))
    return batch


def _try_sizes(job: _Job, reached: Reached) -> Schedule | None:
    with suppress(OutOfTimeError), until(job.deadline):
        return find_failing_size(job.plan, job.promise, reached.tried_sizes)
    return None


def _has_activity(job: _Job, numbers: range) -> bool:
    """Repeat the schedules in which the peers seemed idle, until one shows that they are not."""
    with suppress(OutOfTimeError), job.playing():
        for number in numbers:
            schedule = job.plan.schedule(number)
            if shows_activity(schedule.scenario, schedule.seed):
                return True
    return False


def _shrink_step(job: _Job, state: ShrinkState) -> ShrinkState:
    # On a timeout we keep the partial result. The next task then raises `OutOfTimeError`.
    with job.playing(), suppress(OutOfTimeError):
        state.take_step()
    return state


def _without_faults(job: _Job, state: ShrinkState) -> ShrinkState | None:
    with suppress(OutOfTimeError), job.playing(grace=0):
        return without_faults(state, job.judge)
    return None


def _cut_short(job: _Job, violated: Violated, state: ShrinkState) -> Finding:
    """Stop simplifying the failing run `violated`, and report its smallest form so far."""
    with job.playing(grace=inf), suppress(ScenarioError):
        state = state.cut_short()
    return _unexplained(_shrunk(violated, state), CUT_SHORT)


def _finish(job: _Job, violated: Violated, state: ShrinkState) -> Finding:
    shrunk = _shrunk(violated, state)
    number, faults, broken, scenario, seed = shrunk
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
    """Simulate `run` again, and raise `_NotRepeatedError` unless the same violation occurs.

    Args:
        how: Words for the error message that describe the repetition, such as "again".
        instead: The run to report in the error. The default is `run`.
    """
    with job.playing():
        again = find_violation(run.scenario, run.seed, job.promise)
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


@contextmanager
def _silently(within: RunContext) -> Iterator[None]:
    """Enter `within()` and discard stdout, so that the nodes' prints do not bury the findings."""
    # If stdout is None, another thread is in this block. Redirecting again could leave it None
    # permanently.
    is_first = sys.stdout is not None
    with within(), redirect_stdout(None) if is_first else nullcontext():
        yield
